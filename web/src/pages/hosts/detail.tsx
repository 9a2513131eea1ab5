// One host: its state, allocation and VMs.
import { confirmDead, cordon, drain, labelHost, reopen, probe, removeHost } from "../../act/host";
import type { Host } from "../../api/schema";
import { hasRole } from "../../api/session";
import { hosts, useHostsWithAllocation, vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import type { PageProps } from "../../nav/pages";
import { urlPath } from "../../nav/route";
import { text } from "../../text";
import { Command, novacron } from "../../ui/command";
import { Facts, Labels } from "../../ui/facts";
import { Heading } from "../../ui/heading";
import { Meter } from "../../ui/meter";
import { State } from "../../ui/state";
import { Table } from "../../ui/table";
import { decimal, mib } from "../../ui/units";
import { UsageCharts } from "../../ui/usage";
import { COLUMNS } from "../vms/columns";
import { Unmanaged } from "./unmanaged";
import { hostState, isUnfenced } from "./load";

const t = text.hosts;
const o = text.overview;

export function HostPage({ names: [name = ""] }: PageProps) {
  const host = useHostsWithAllocation().find((row) => row.name === name);
  const guests = useRows(vms).filter((vm) => vm.host === name);
  const within: [string, string] = [text.pages.hosts ?? "", "/hosts"];
  if (!host) return <Heading title={name} within={within}>{hosts.complete ? t.missing : text.footer.connecting}</Heading>;
  const state = hostState(host);
  const cpus = [Number(host.usedCpuMillicores ?? 0) / 1000, Number(host.cpuMillicores ?? 0) / 1000] as const;
  return (
    <>
      <Heading title={name} within={within} actions={hasRole("admin", "cluster") && <Actions host={host} />}>
        <State state={state} />
        <span>{t.vms(guests.length)}</span>
      </Heading>
      {t.meaning[state] && <p class={`message ${state === "drained" ? "fine" : ""}`}>{t.meaning[state]}</p>}
      <div class="two">
        <UsageCharts path={urlPath`/v1/hosts/${name}`} cpus={cpus[1]} memoryBytes={Number(host.memoryMib ?? 0) * 1024 * 1024} />
        <section>
          <h2>{t.allocated}</h2>
          <Meter label={o.cpus} part={cpus[0]} whole={cpus[1]} caption={o.of(decimal(cpus[0]), decimal(cpus[1]))} />
          <Meter label={o.memory} part={Number(host.usedMemoryMib ?? 0)} whole={Number(host.memoryMib ?? 0)} caption={o.of(mib(host.usedMemoryMib), mib(host.memoryMib))} />
          <Meter label={o.disk} part={Number(host.usedDiskMib ?? 0)} whole={Number(host.diskMib ?? 0)} caption={o.of(mib(host.usedDiskMib), mib(host.diskMib))} />
          <Facts
            of={[
              [t.node, host.node],
              [t.driver, host.driver],
              [t.cpu, host.cpu],
              [t.free, host.freeDiskMib && mib(host.freeDiskMib)],
              [t.pools, host.pools?.join(", ")],
              [text.columns.labels, Object.keys(host.labels ?? {}).length > 0 && <Labels labels={host.labels} />],
              [t.fencing, t.fencings[host.fencing ?? ""] ?? host.fencing],
              [t.ended, host.ended && (host.ended === "guard" ? t.guarded(guests.filter(({ spec }) => (spec?.failover || "stay") === "stay").length) : t.endedBy[host.ended])],
              [t.can, host.capabilities?.join(", ")],
            ]}
          />
          <Command line={novacron("host get", [name])} />
        </section>
      </div>
      <section>
        <h2>{text.pages.vms}</h2>
        <Table name={text.pages.vms ?? ""} columns={COLUMNS.filter(({ id }) => id !== "host")} rows={guests} id={({ id = "" }) => id} order="name" empty={<p>{t.empty}</p>} />
      </section>
      <Unmanaged host={host} />
    </>
  );
}

function Actions({ host }: { host: Host }) {
  const lost = host.status === "lost";
  const closed = host.schedule !== "open" && host.schedule !== undefined;
  return (
    <>
      {isUnfenced(host) && (
        <button type="button" class="main" onClick={() => confirmDead(host)}>
          {t.confirm}
        </button>
      )}
      {closed && (
        <button type="button" onClick={() => reopen("uncordon", host)}>
          {t.uncordon}
        </button>
      )}
      {(host.schedule === "drained" || host.schedule === "draining") && (
        <button type="button" onClick={() => reopen("restore", host)} title={t.restoreHint}>
          {t.restore}
        </button>
      )}
      {!closed && (
        <button type="button" onClick={() => cordon(host)}>
          {t.cordon}
        </button>
      )}
      {!lost && host.schedule !== "drained" && host.schedule !== "draining" && (
        <button type="button" onClick={() => drain(host)}>
          {t.drain}
        </button>
      )}
      {!lost && (
        <button type="button" onClick={() => probe(host)} title={t.probeHint}>
          {t.probe}
        </button>
      )}
      <button type="button" onClick={() => labelHost(host)}>
        {text.columns.labels}
      </button>
      {lost && !host.vms && (
        <button type="button" class="danger-text" onClick={() => removeHost(host)}>
          {t.remove}
        </button>
      )}
    </>
  );
}
