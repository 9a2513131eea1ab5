// One VM: its state, actions and tabs.
import { useEffect, useRef } from "preact/hooks";
import { hasVmMenu, openVmMenu } from "../../act/menus";
import { makeTemplate } from "../../act/template";
import { VM_ACTIONS, actOn, activate, discardMemory, isAllowed, isAvailable } from "../../act/vm";
import { noSnapshot } from "../../act/vm-verbs";
import type { Vm } from "../../api/schema";
import { hasRole, may } from "../../api/session";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { PageLink } from "../../nav/link";
import type { PageProps } from "../../nav/pages";
import { replacePath, urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { linkedMessage, placeholderText } from "../../ui/error-text";
import { useFetch } from "../../ui/fetch";
import { Heading } from "../../ui/heading";
import { HostName } from "../../ui/host-name";
import { MenuButton } from "../../ui/menu";
import { Problems } from "../../ui/problems";
import { State, vmState } from "../../ui/state";
import { Tabs } from "../../ui/tabs";
import { groupPage } from "../groups/data";
import { changeVm } from "./change";
import { TABS } from "./tabs";

const t = text.vm;

export function VmPage({ names: [project = "", name = "", part = "summary"] }: PageProps) {
  const named = useRows(vms).find((vm) => vm.name === name && vm.project === project);
  // The page follows its VM through a rename, and to another project.
  const shownId = useRef("");
  const live = vms.get(shownId.current) ?? named;
  shownId.current = live?.id ?? "";
  useEffect(() => {
    if (live && (live.name !== name || live.project !== project)) replacePath(urlPath`/vms/${live.project}/${live.name}` + (part === "summary" ? "" : urlPath`/${part}`));
  }, [live?.name, live?.project]);
  // The VM may be missing from the cache, whose size is limited.
  const fetched = useFetch<Vm>(live || !vms.complete ? undefined : urlPath`/v1/projects/${project}/vms/${name}`, { showsError: true });
  const vm = live ?? fetched.value;
  const within: [string, string] = [text.pages.vms ?? "", "/vms"];
  if (!vm) return <Heading title={name} within={within}>{placeholderText(fetched.error, t.missing(project))}</Heading>;

  const parts = TABS.filter(({ allowed }) => allowed?.(vm) ?? true);
  const current = parts.find(({ id }) => id === part) ?? parts.find(({ standsFor }) => standsFor === part) ?? parts[0];
  const View = current?.view;
  return (
    <>
      <Heading title={name} within={within} actions={hasVmMenu() && <Actions vm={vm} />}>
        <State state={vmState(vm)} />
        {vm.host && (
          <span>
            {t.on} <HostName name={vm.host} />
          </span>
        )}
        {vm.group && (
          <span>
            {text.groups.group} <PageLink to={groupPage(project, vm.group)}>{vm.group}</PageLink>
          </span>
        )}
        <span>
          {text.columns.project} <PageLink to={urlPath`/projects/${project}`}>{project}</PageLink>
        </span>
      </Heading>
      {vm.message && <p class="message">{linkedMessage(vm.message)}</p>}
      <Problems path={urlPath`/v1/projects/${vm.project}/vms/${vm.id}`} />
      {vmState(vm) === "suspended" && <p class="message fine">{text.suspension.suspended}</p>}
      {vm.membership?.message && <p class="message">{linkedMessage(vm.membership.message)}</p>}
      {vm.misplacement && <p class="message">{t.misplaced(vm.misplacement)}</p>}
      {vm.restartNeeded && <p class="message">{vm.phase === "stopped" ? t.startNeeded : t.restartNeeded}</p>}
      <Tabs label={name} base={urlPath`/vms/${project}/${name}`} tabs={parts.map(({ id, name }) => [id, name])} current={current?.id ?? ""} />
      {View && <View vm={vm} />}
    </>
  );
}

/** The actions that fit the VM's phase. Delete comes last. */
function Actions({ vm }: { vm: Vm }) {
  return (
    <>
      {VM_ACTIONS.filter((action) => action !== "delete" && isAllowed(action) && isAvailable(action, vm)).map((action) => (
        <button key={action} type="button" onClick={() => actOn(action, vm)}>
          {text.vmActions.verbs[action]}
        </button>
      ))}
      {vmState(vm) === "suspended" && may("power") && (
        <button type="button" onClick={() => discardMemory(vm)}>
          {text.suspension.discard}
        </button>
      )}
      {hasRole("operator") && (
        <>
          {vm.phase === "passive" && (
            <button type="button" onClick={() => activate(vm)}>
              {text.activation.verb}
            </button>
          )}
          <button type="button" disabled={Boolean(noSnapshot(vm))} title={noSnapshot(vm) || undefined} onClick={() => makeTemplate(vm)}>
            {text.templates.verb}
          </button>
          <button type="button" onClick={() => changeVm(vm)}>
            {t.change}
          </button>
          <button type="button" class="danger-text" disabled={!isAvailable("delete", vm)} onClick={() => actOn("delete", vm)}>
            {text.vmActions.verbs.delete}
          </button>
        </>
      )}
      <MenuButton name={vm.name} open={(at) => openVmMenu([vm], at)} />
    </>
  );
}
