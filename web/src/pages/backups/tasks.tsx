// What to do about backups: a missing store or policy, stores with a problem, and VMs that are not safe.
import type { ComponentChildren } from "preact";
import { adopt, adoptable, backUp, exempt } from "../../act/backup";
import { setPolicy } from "../../act/backup-policy";
import { addStore, confirmStore, needsConfirmation } from "../../act/store";
import type { BackupStatus, DataKey, Store } from "../../api/schema";
import { hasRole, may } from "../../api/session";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { ActionGroup } from "../../ui/outdated";
import { StateIcon } from "../../ui/state";
import { type Setup, reason } from "./data";

const t = text.backupTasks;
const a = text.backupActions;
export const SHOWN = 3;

export interface Task {
  title: string;
  level: "critical" | "warning" | "info" | "done";
  effect: string;
  actions?: ComponentChildren;
}

export const button = (label: string, act: () => void) => (
  <button type="button" onClick={act}>
    {label}
  </button>
);

export const link = (label: string, address: string) => (
  <a class="button" href={address}>
    {label}
  </a>
);

const isAdmin = () => hasRole("admin", "cluster");
export const backupsOf = ({ project, vm }: BackupStatus) => urlPath`/vms/${project}/${vm}/backups`;

/** Whether the user can back up the VM. A project's members can use only the store of its policy. */
export const canBackUp = ({ policy }: BackupStatus, { stores }: Setup) => may("backup") && Boolean(policy || stores?.length);

const noStore = (hasKey: boolean): Task => ({
  title: t.noStore,
  level: "warning",
  effect: hasKey ? t.noStoreEffect : `${t.noStoreEffect} ${t.noKey}`,
  actions: isAdmin() && (hasKey ? button(text.stores.add, addStore) : link(t.openSecrets, "/settings/secrets")),
});

const noPolicy = (setup: Setup): Task => ({
  title: t.noPolicy,
  level: "warning",
  effect: t.noPolicyEffect,
  actions: isAdmin() && button(text.backupPolicies.add, () => setPolicy(setup)),
});

const aboutStore = (store: Store): Task => ({
  title: t.store(store.name ?? ""),
  level: store.damagedBackups ? "critical" : "warning",
  effect: reason(store.problem),
  actions: (
    <>
      {needsConfirmation(store) && isAdmin() && button(text.stores.confirm, () => confirmStore(store))}
      {link(t.showStores, "/backups/stores")}
    </>
  ),
});

/** Describes a VM's status. `inTab`: it is shown above the VM's backups, which have a button to make one. */
export function aboutVm(status: BackupStatus, setup: Setup, inTab = false): Task {
  const { project, vm: name = "", state = "", policy, message } = status;
  const vm = vms.list().find((vm) => vm.name === name && vm.project === project);
  // The disks of a rented VM cannot be read.
  const isReadable = !vm?.rental;
  const policies = vm && isReadable && !policy ? adoptable(vm, setup.policies) : [];
  const remedies = (
    <>
      {!inTab && isReadable && canBackUp(status, setup) && button(a.backUpNow, () => backUp(status, setup.stores))}
      {policies.length > 0 && button(policies.length === 1 ? a.adopt(policies[0]?.name ?? "") : a.adoptAny, () => adopt(status, policies))}
      {hasRole("operator") && button(a.exempt, () => exempt(status))}
    </>
  );
  return {
    title: t.states[state]?.(name) ?? name,
    level: state === "failed_test" || (state === "missing" && policy) ? "critical" : state === "missing" ? "warning" : "info",
    effect: reason(message),
    actions: state === "missing" ? may("backup") && remedies : !inTab && link(t.showBackups, backupsOf(status)),
  };
}

/** Returns the most urgent tasks. Without a store, adding one is the only task. */
export function useTasks(statuses: BackupStatus[], setup: Setup): Task[] {
  const { stores, policies } = setup;
  useRows(vms);
  const key = useFetch<DataKey>(stores?.length === 0 && isAdmin() ? "/v1/data-key" : undefined, { kinds: ["data key"] }).value;
  if (stores?.length === 0) return [noStore(!key || Boolean(key.version))];
  const unsafe = statuses.filter(({ state }) => state === "missing" || state === "failed_test");
  // A policy that fails is more urgent than a VM without one.
  unsafe.sort((first, second) => Number(!first.policy) - Number(!second.policy));
  return [
    ...(stores ?? []).filter(({ problem }) => problem).map(aboutStore),
    ...(stores && policies?.every(({ store }) => !store) ? [noPolicy(setup)] : []),
    ...unsafe.slice(0, SHOWN).map((status) => aboutVm(status, setup)),
  ].slice(0, SHOWN);
}

export const Tasks = ({ tasks, label = t.label }: { tasks: Task[]; label?: string }) =>
  tasks.length ? (
    <ul class="problems" aria-label={label}>
      {tasks.map(({ title, level, effect, actions }) => (
        <li key={title} class={`problem ${level}`}>
          <StateIcon state={level} />
          <div>
            <h2>{title}</h2>
            <p>{effect}</p>
          </div>
          <ActionGroup>{actions}</ActionGroup>
        </li>
      ))}
    </ul>
  ) : null;
