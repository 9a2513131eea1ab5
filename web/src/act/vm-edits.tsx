// Changes of one property for one VM or many, and snapshots of many.
import type { Request } from "../api/call";
import type { Outcome, Vm } from "../api/schema";
import { patch, sendChange } from "../edit/request";
import { PAIRS, fromLines, toPairs, words } from "../pages/create/pairs";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { COMMANDS_MAX, inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { snapshotBody, snapshotCommand, snapshotFields } from "./disk";
import { forEach, reviewAll } from "./each";
import { Task, completion } from "./task";
import { Names, confirmationFor, vmPath } from "./vm";

const t = text.edits;

interface Edit {
  title: string;
  verb?: string;
  fields: FieldSpec[];
  command: (vm: Vm, values: Values) => string;
  request: (vm: Vm, values: Values) => Request;
  /** Whether there is nothing to do without an edit. */
  edits?: boolean;
}

function openEdit(vms: Vm[], { title, verb = text.form.save, fields, command, request, edits }: Edit): void {
  const run = async (values: Values) => {
    const apply = async (vm: Vm, accepted?: Set<string>) => completion(await sendChange<Outcome>(request(vm, values), accepted));
    if (vms.length === 1 && vms[0]) {
      // A single VM's error belongs in the dialog.
      await apply(vms[0]);
      return new Task(title).succeed();
    }

    const accepted = await reviewAll(vms.map((vm) => request(vm, values)));
    forEach(title, vms, (vm) => apply(vm, accepted));
  };
  openDialog(
    <ActionDialog title={title} verb={verb} edits={edits} fields={fields} confirm={confirmationFor(vms)} command={vms.length > COMMANDS_MAX ? undefined : (values) => vms.map((vm) => command(vm, values)).join("\n")} run={run}>
      {vms.length > 1 && <Names rows={vms} />}
    </ActionDialog>,
  );
}

const update = (vm: Vm, options: Record<string, string | string[] | undefined>) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...options });

export const editLabels = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.labels(text.verbs.vms(vms)),
    fields: [
      { name: "set", label: t.set, kind: "pairs", format: PAIRS, hint: text.create.fields.labelsHint, path: "labels" },
      { name: "remove", label: t.remove, hint: t.removeHint([...new Set(vms.flatMap(({ spec }) => Object.keys(spec.labels ?? {})))]) },
    ],
    command: (vm, { set, remove }) => update(vm, { label: [...words(remove).map((key) => `${key}-`), ...toPairs(fromLines(set))] }),
    request: (vm, { set, remove }) => patch("vm", vm, { labels: { ...Object.fromEntries(words(remove).map((key) => [key, undefined])), ...fromLines(set) } }),
    edits: true,
  });

export const editProtection = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.protection(text.verbs.vms(vms)),
    fields: [{ name: "on", label: text.vm.protected, kind: "select", options: [["true", text.merge.on], ["false", text.merge.off]], value: String(!vms.every(({ spec }) => spec.deletionProtection)) }],
    command: (vm, { on }) => update(vm, { "deletion-protection": on }),
    request: (vm, { on }) => patch("vm", vm, { deletionProtection: on === "true" }),
  });

export const editFailover = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.failover(text.verbs.vms(vms)),
    fields: [{ name: "failover", label: text.create.fields.failover, kind: "select", options: text.create.failovers, value: vms[0]?.spec.failover || "stay" }],
    command: (vm, { failover }) => update(vm, { failover }),
    request: (vm, { failover }) => patch("vm", vm, { failover }),
    edits: vms.length === 1,
  });

export const editSchedule = (vms: Vm[]) =>
  openEdit(vms, {
    title: text.vmSchedule.title(text.verbs.vms(vms)),
    fields: [
      { name: "times", label: text.vmSchedule.times, hint: text.vmSchedule.timesHint, value: vms[0]?.schedule?.times, path: "schedule" },
      { name: "timeZone", label: text.backupPolicies.timeZone, required: true, value: (vms[0]?.schedule ?? Intl.DateTimeFormat().resolvedOptions()).timeZone ?? "UTC" },
    ],
    command: (vm, { times, timeZone }) => novacron("vm schedule", [vm.name, times || "none"], { project: inProject(vm.project), "time-zone": times && timeZone }),
    request: (vm, { times, timeZone }) => ({ method: "POST", path: `${vmPath(vm)}:schedule`, body: { schedule: times?.trim() ? { times, timeZone } : undefined } }),
    edits: vms.length === 1,
  });

export const takeSnapshots = (vms: Vm[]) =>
  openEdit(vms, {
    title: t.snapshot(text.verbs.vms(vms)),
    verb: text.snapshots.take,
    fields: snapshotFields(vms),
    command: (vm, values) => snapshotCommand(vm, snapshotBody(vms, values)),
    request: (vm, values) => ({ method: "POST", path: `${vmPath(vm)}/snapshots`, body: snapshotBody(vms, values) }),
  });
