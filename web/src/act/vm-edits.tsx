// Changes of one property for one VM or many, and snapshots of many.
import { ApiError, change, get } from "../api/call";
import type { Outcome, Vm, VmSpec } from "../api/schema";
import { fromLines, words } from "../pages/create/pairs";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { COMMANDS_MAX, inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { snapshotFields } from "./disk";
import { forEach } from "./each";
import { Task, completion } from "./task";
import { Names, confirmationFor, vmPath } from "./vm";

const t = text.edits;
const ATTEMPTS_MAX = 3;

/** Edits a VM's spec. After a concurrent change it applies the edit to the new spec. */
export async function editSpec(shown: Vm, edit: (spec: VmSpec) => Partial<VmSpec>): Promise<void> {
  for (let vm = shown, attempt = 1; ; vm = await get<Vm>(vmPath(vm)), attempt++) {
    try {
      return void (await change("PATCH", vmPath(vm), { spec: { ...vm.spec, ...edit(vm.spec) }, etag: vm.etag }));
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
    }
  }
}

interface Edit {
  title: string;
  verb?: string;
  fields: FieldSpec[];
  command: (vm: Vm, values: Values) => string;
  apply: (vm: Vm, values: Values) => Promise<void>;
}

function openEdit(vms: Vm[], { title, verb = text.form.save, fields, command, apply }: Edit): void {
  const run = async (values: Values) => {
    if (vms.length > 1 || !vms[0]) return forEach(title, vms, (vm) => apply(vm, values));
    // A single VM's error belongs in the dialog.
    await apply(vms[0], values);
    new Task(title).succeed();
  };
  openDialog(
    <ActionDialog title={title} verb={verb} fields={fields} confirm={confirmationFor(vms)} command={vms.length > COMMANDS_MAX ? undefined : (values) => vms.map((vm) => command(vm, values)).join("\n")} run={run}>
      {vms.length > 1 && <Names rows={vms} />}
    </ActionDialog>,
  );
}

const update = (vm: Vm, options: Record<string, string | string[] | undefined>) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...options });

export const editLabels = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.labels(text.verbs.vms(vms)),
    fields: [
      { name: "set", label: t.set, kind: "area", hint: text.create.fields.labelsHint, path: "labels" },
      { name: "remove", label: t.remove, hint: t.removeHint([...new Set(vms.flatMap(({ spec }) => Object.keys(spec.labels ?? {})))]) },
    ],
    command: (vm, { set, remove }) => update(vm, { label: [...words(remove).map((key) => `${key}-`), ...Object.entries(fromLines(set)).map((pair) => pair.join("="))] }),
    apply: (vm, { set, remove }) =>
      editSpec(vm, ({ labels = {} }) => ({ labels: { ...Object.fromEntries(Object.entries(labels).filter(([key]) => !words(remove).includes(key))), ...fromLines(set) } })),
  });

export const editProtection = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.protection(text.verbs.vms(vms)),
    fields: [{ name: "on", label: text.vm.protected, kind: "select", options: [["true", text.merge.on], ["false", text.merge.off]], value: String(!vms.every(({ spec }) => spec.deletionProtection)) }],
    command: (vm, { on }) => update(vm, { "deletion-protection": on }),
    apply: (vm, { on }) => editSpec(vm, () => ({ deletionProtection: on === "true" })),
  });

export const editFailover = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.failover(text.verbs.vms(vms)),
    fields: [{ name: "failover", label: text.create.fields.failover, kind: "select", options: text.create.failovers, value: vms[0]?.spec.failover || "stay" }],
    command: (vm, { failover }) => update(vm, { failover }),
    apply: (vm, { failover }) => editSpec(vm, () => ({ failover: failover as VmSpec["failover"] })),
  });

export const editSchedule = (vms: Vm[]) =>
  openEdit(vms, {
    title: text.vmSchedule.title(text.verbs.vms(vms)),
    fields: [
      { name: "times", label: text.vmSchedule.times, hint: text.vmSchedule.timesHint, value: vms[0]?.schedule?.times, path: "schedule" },
      { name: "timeZone", label: text.backupPolicies.timeZone, required: true, value: (vms[0]?.schedule ?? Intl.DateTimeFormat().resolvedOptions()).timeZone ?? "UTC" },
    ],
    command: (vm, { times, timeZone }) => novacron("vm schedule", [vm.name, times || "none"], { project: inProject(vm.project), "time-zone": times && timeZone }),
    apply: (vm, { times, timeZone }) => change("POST", `${vmPath(vm)}:schedule`, { schedule: times?.trim() ? { times, timeZone } : undefined }),
  });

export const takeSnapshots = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.snapshot(text.verbs.vms(vms)),
    verb: text.snapshots.take,
    fields: snapshotFields(),
    command: (vm, { name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" }),
    apply: async (vm, { name, mustFreeze }) => completion(await change<Outcome>("POST", `${vmPath(vm)}/snapshots`, { name, mustFreeze: mustFreeze === "true" })),
  });
