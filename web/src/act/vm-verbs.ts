// The verbs for VMs, in the order of every menu.
import type { Vm } from "../api/schema";
import { hasRole, may } from "../api/session";
import { navigate, urlPath } from "../nav/route";
import { changeVm } from "../pages/vm/change";
import { text } from "../text/more";
import { silence } from "./alert";
import { takeSnapshot } from "./disk";
import { changeCd, hasCd, rescue } from "./hardware/cdrom";
import { moveDisks } from "./move";
import { editVmNotes } from "./notes";
import { moveToProject } from "./project-move";
import { makeTemplate } from "./template";
import { type Verb, one } from "./verb";
import { VM_ACTIONS, type VmAction, actOn, actOnMany, discardMemory, isAllowed, obstacle, supports } from "./vm";
import { clone, rebuild, rename } from "./vm-copy";
import { editFailover, editLabels, editProtection, editSchedule, takeSnapshots } from "./vm-edits";

const t = text.verbs;
const why = text.obstacles;
const allowed = () => hasRole("operator");

const power = (id: VmAction): Verb<Vm> => ({
  id,
  label: text.vmActions.verbs[id],
  allowed: () => isAllowed(id),
  many: true,
  danger: id === "delete",
  obstacle: (vm) => obstacle(id, vm),
  run: (vms) => (vms.length === 1 && vms[0] ? actOn(id, vms[0]) : actOnMany(id, vms)),
});

const needs = (capability: string) => (vm: Vm) => (!vm.host ? why.noHost : !supports(vm, capability) && why.unsupported(Boolean(vm.rental)));
const busy = ({ operation }: Vm) => Boolean(operation) && why.busy;
const inGroup = ({ group }: Vm) => Boolean(group) && text.groups.inGroup;
export const noSnapshot = (vm: Vm) => needs("disks")(vm) || busy(vm);

export const VM_VERBS: Verb<Vm>[] = [
  ...VM_ACTIONS.filter((id) => id !== "delete").map(power),
  { id: "discard-memory", label: text.suspension.discard, allowed: () => may("power"), obstacle: ({ suspended }) => !suspended && text.suspension.notSuspended, run: one(discardMemory) },
  { id: "console", label: text.vm.console, allowed: () => may("console"), obstacle: ({ host }) => !host && why.noHost, run: one((vm) => navigate(urlPath`/vms/${vm.project}/${vm.name}/console`)) },
  { id: "change", label: text.vm.change, allowed, run: one((vm) => changeVm(vm)) },
  { id: "cd", label: text.devices.changeCd, allowed, obstacle: (vm) => inGroup(vm) || needs("hardware")(vm), run: one((vm) => changeCd(vm)) },
  { id: "rescue", label: text.devices.rescue, allowed, obstacle: (vm) => obstacle("start", vm) || (!hasCd(vm) && text.devices.hasNoCd), run: one(rescue) },
  { id: "label", label: text.columns.labels, allowed, many: true, run: editLabels },
  { id: "notes", label: text.notes.title, allowed, run: one(editVmNotes) },
  { id: "protect", label: t.protect, allowed, many: true, obstacle: inGroup, run: editProtection },
  { id: "failover", label: text.vm.failover, allowed, many: true, obstacle: inGroup, run: editFailover },
  { id: "schedule", label: text.vmSchedule.label, allowed, many: true, obstacle: inGroup, run: editSchedule },
  { id: "snapshot", label: t.snapshot, allowed: () => may("snapshot"), many: true, obstacle: noSnapshot, run: (vms) => (vms.length === 1 && vms[0] ? takeSnapshot(vms[0]) : takeSnapshots(vms)) },
  { id: "silence", label: text.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name, project }) => silence({ name, project })) },
  { id: "move-disks", label: text.moves.disks, allowed, obstacle: (vm) => inGroup(vm) || noSnapshot(vm), run: one(moveDisks) },
  {
    id: "move-to-project",
    label: text.projectMove.verb,
    allowed: () => hasRole("operator", "cluster"),
    obstacle: (vm) => inGroup(vm) || (vm.suspended && why.state("suspended")) || (vm.phase !== "stopped" && text.projectMove.notStopped) || busy(vm),
    run: one(moveToProject),
  },
  { id: "rename", label: t.rename, allowed, obstacle: busy, run: one(rename) },
  { id: "clone", label: t.clone, allowed, obstacle: noSnapshot, run: one(clone) },
  { id: "template", label: text.templates.verb, allowed, obstacle: noSnapshot, run: one(makeTemplate) },
  {
    id: "rebuild",
    label: t.rebuild,
    allowed,
    danger: true,
    obstacle: (vm) => (vm.spec.deletionProtection && why.protected) || (vm.adopted && why.adopted) || inGroup(vm) || needs("rebuild")(vm) || busy(vm),
    run: one(rebuild),
  },
  power("delete"),
];
