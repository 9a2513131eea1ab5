// One host: its state, allocation, VMs and balancing.
import { HOST_VERBS } from "../../act/host-verbs";
import { hasVmMenu, openHostMenu, openVmMenu } from "../../act/menus";
import { editHostNotes } from "../../act/notes";
import { whyNot } from "../../act/verb";
import type { Host, Vm } from "../../api/schema";
import { hasRole } from "../../api/session";
import { UsageCharts, useShowsForecast } from "../../chart/usage";
import { hosts, useHostsWithAllocation, vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import type { PageProps } from "../../nav/pages";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { Command, novacron } from "../../ui/command";
import { linkedMessage } from "../../ui/error-text";
import { Facts, Labels } from "../../ui/facts";
import { Heading } from "../../ui/heading";
import { MenuButton } from "../../ui/menu";
import { Meter } from "../../ui/meter";
import { Notes } from "../../ui/notes";
import { Problems } from "../../ui/problems";
import { State } from "../../ui/state";
import { Table } from "../../ui/table";
import { Tabs } from "../../ui/tabs";
import { decimal, mib } from "../../ui/units";
import { DEFAULT_COLUMNS, columnsOf } from "../vms/columns";
import { Balancing } from "./balancing";
import { Devices } from "./devices";
import { Link } from "./link";
import { Unmanaged } from "./unmanaged";
import { hostState, isAwake, isZone, physicalSize } from "./load";

const t = text.hosts;
const o = text.overview;
const COLUMNS = columnsOf(DEFAULT_COLUMNS.filter((id) => id !== "host" && id !== "use"));
/** Verbs that only the menu has. */
const IN_MENU = ["maintain", "test-wake", "notes", "silence"];
const HINTS: Record<string, string> = { restore: t.restoreHint, check: t.probeHint };

export function HostPage({ names: [name = "", part] }: PageProps) {
  const host = useHostsWithAllocation().find((row) => row.name === name);
  const guests = useRows(vms).filter((vm) => vm.host === name);
  const within: [string, string] = [text.pages.hosts ?? "", "/hosts"];
  if (!host) return <Heading title={name} within={within}>{hosts.complete ? t.missing : text.footer.connecting}</Heading>;

  const state = hostState(host);
  const tab = part === "balancing" && !isZone(host) ? part : "summary";
  return (
    <>
      <Heading title={name} within={within} actions={hasRole("admin", "cluster") && <Actions host={host} />}>
        <State state={state} />
        <span>{t.vms(guests.length)}</span>
      </Heading>
      {t.meaning[state] && <p class={`message ${state === "drained" || !isAwake(host) ? "fine" : ""}`}>{t.meaning[state]}</p>}
      {host.powerFailure && <p class="message">{linkedMessage(host.powerFailure)}</p>}
      <Problems path={urlPath`/v1/hosts/${name}`} />
      {!isZone(host) && <Tabs label={name} base={urlPath`/hosts/${name}`} tabs={Object.entries(t.parts)} current={tab} />}
      {tab === "balancing" ? <Balancing host={name} /> : <Summary host={host} guests={guests} />}
    </>
  );
}

function Summary({ host, guests }: { host: Host; guests: Vm[] }) {
  const { name } = host;
  const showsForecast = useShowsForecast();
  const cpus = [Number(host.usedCpuMillicores ?? 0) / 1000, Number(host.cpuMillicores ?? 0) / 1000] as const;
  return (
    <>
      <div class={showsForecast ? "" : "two"}>
        <div>
          {host.status !== "asleep" && <UsageCharts path={urlPath`/v1/hosts/${name}`} id={host.id} {...physicalSize(host)} hasPressure={!isZone(host)} forecastCommand={novacron("host forecast", [name])} />}
          {!isZone(host) && <Link host={host} />}
        </div>
        <div>
          <Notes notes={host.description} edit={hasRole("admin", "cluster") ? () => editHostNotes(host) : undefined} />
          <section>
            <header>
              <h2>{t.allocated}</h2>
              <small>{t.allocatedHint}</small>
            </header>
            <Meter label={text.hardware.vcpus} part={cpus[0]} whole={cpus[1]} caption={o.of(decimal(cpus[0]), decimal(cpus[1]))} />
            <Meter label={o.memory} part={Number(host.usedMemoryMib ?? 0)} whole={Number(host.memoryMib ?? 0)} caption={o.of(mib(host.usedMemoryMib), mib(host.memoryMib))} />
            <Meter label={o.disk} part={Number(host.usedDiskMib ?? 0)} whole={Number(host.diskMib ?? 0)} caption={o.of(mib(host.usedDiskMib), mib(host.diskMib))} />
            <Facts
              of={[
                [t.node, host.node],
                [t.driver, host.driver],
                [t.cpu, host.cpu],
                [t.free, host.freeDiskMib && mib(host.freeDiskMib)],
                [text.projects.bridges, host.bridges?.join(", ")],
                [t.pools, host.pools?.join(", ")],
                [text.columns.labels, Object.keys(host.labels ?? {}).length > 0 && <Labels labels={host.labels} />],
                [t.fencing, host.far ? t.farFencing : (t.fencings[host.fencing ?? ""] ?? host.fencing)],
                [t.ended, host.ended && (host.ended === "guard" ? t.guarded(guests.filter(({ spec }) => (spec?.failover || "stay") === "stay").length) : t.endedBy[host.ended])],
                [text.power.reason, host.powerReason],
                [t.can, host.capabilities?.join(", ")],
              ]}
            />
            <Command line={novacron("host get", [name])} />
          </section>
        </div>
      </div>
      <section>
        <h2>{text.pages.vms}</h2>
        <Table name={text.pages.vms ?? ""} columns={COLUMNS} menu={hasVmMenu() ? openVmMenu : undefined} rows={guests} id={({ id = "" }) => id} order="name" empty={<p>{t.empty}</p>} />
      </section>
      {!isZone(host) && <Devices host={host} />}
      {host.status !== "asleep" && <Unmanaged host={host} />}
    </>
  );
}

const Actions = ({ host }: { host: Host }) => (
  <>
    {HOST_VERBS.filter((verb) => !IN_MENU.includes(verb.id) && !whyNot(verb, [host])).map((verb) => (
      <button key={verb.id} type="button" class={verb.id === "confirm" ? "main" : verb.danger ? "danger-text" : ""} title={HINTS[verb.id]} onClick={() => verb.run([host])}>
        {verb.label}
      </button>
    ))}
    <MenuButton name={host.name} open={(at) => openHostMenu([host], at)} />
  </>
);
