// One VM: its state, actions and tabs.
import { DEEDS, actOn, fits } from "../../act/vm";
import type { Vm } from "../../api/schema";
import { may } from "../../api/session";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import type { PageProps } from "../../nav/pages";
import { to } from "../../nav/route";
import { text } from "../../text";
import { useAsked } from "../../ui/asked";
import { Heading } from "../../ui/heading";
import { HostName } from "../../ui/host-name";
import { absent } from "../../ui/problem";
import { said } from "../../ui/said";
import { State } from "../../ui/state";
import { Tabs } from "../../ui/tabs";
import { change } from "./change";
import { PARTS } from "./tabs";

const t = text.vm;

export function VmPage({ names: [project = "", name = "", part = "summary"] }: PageProps) {
  const live = useRows(vms).find((vm) => vm.name === name && vm.project === project);
  // The VM may be missing from the cache, whose size is limited.
  const asked = useAsked<Vm>(live || !vms.complete ? undefined : to`/v1/projects/${project}/vms/${name}`, { tells: true });
  const vm = live ?? asked.value;
  const within: [string, string] = [text.pages.vms ?? "", "/vms"];
  if (!vm) return <Heading title={name} within={within}>{absent(asked.error, t.missing(project))}</Heading>;

  const parts = PARTS.filter(({ allowed }) => allowed?.(vm) ?? true);
  const current = parts.find(({ id }) => id === part) ?? parts[0];
  const View = current?.view;
  return (
    <>
      <Heading title={name} within={within} actions={may("operator") && <Actions vm={vm} />}>
        <State state={vm.phase} />
        {vm.host && (
          <span>
            {t.on} <HostName name={vm.host} />
          </span>
        )}
        <span>
          {text.columns.project} <a href={to`/projects/${project}`}>{project}</a>
        </span>
      </Heading>
      {vm.message && <p class="message">{said(vm.message)}</p>}
      {vm.restartNeeded && <p class="message">{vm.phase === "stopped" ? t.startNeeded : t.restartNeeded}</p>}
      <Tabs label={name} base={to`/vms/${project}/${name}`} tabs={parts.map(({ id, name }) => [id, name])} current={current?.id ?? ""} />
      {View && <View vm={vm} />}
    </>
  );
}

/** The actions that fit the VM's phase. Delete comes last. */
function Actions({ vm }: { vm: Vm }) {
  return (
    <>
      {DEEDS.filter((deed) => deed !== "delete" && fits(deed, vm)).map((deed) => (
        <button key={deed} type="button" onClick={() => actOn(deed, vm)}>
          {text.vmActs.verbs[deed]}
        </button>
      ))}
      <button type="button" onClick={() => change(vm)}>
        {t.change}
      </button>
      <button type="button" class="danger-text" disabled={!fits("delete", vm)} onClick={() => actOn("delete", vm)}>
        {text.vmActs.verbs.delete}
      </button>
    </>
  );
}
