// Actions on volumes and snapshots.
import { change, get } from "../api/call";
import type { Outcome, Snapshot, Vm, Volume } from "../api/schema";
import { urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";
import { saveWithMerge } from "../ui/merge";
import { mib, toMib, sizeInput } from "../ui/units";
import { follow } from "./task";

const t = text.volumes;
const s = text.snapshots;
const label = (kind: string, name = "") => `${text.kinds[kind] ?? kind} ${name}`;
const path = ({ project, name }: Volume) => urlPath`/v1/projects/${project}/volumes/${name}`;
const snapshots = ({ project, name }: Pick<Vm, "project" | "name">) => urlPath`/v1/projects/${project}/vms/${name}/snapshots`;

export function createVolume(projects: string[], pools: string[]): void {
  openDialog(
    <ActionDialog
      title={t.add}
      verb={t.add}
      fields={[
        { name: "name", label: text.columns.name, required: true },
        { name: "project", label: text.columns.project, kind: "select", options: projects.map((name) => [name, name]), value: projects.includes("default") ? "default" : projects[0] },
        { name: "pool", label: t.pool, kind: "select", options: [["", t.noPool], ...pools.map((name): [string, string] => [name, name])] },
        { name: "size", label: t.size, kind: "size", required: true, value: "10G", path: "sizeMib" },
        { name: "encrypt", label: t.encrypt, kind: "check" },
        { name: "deleteWithVm", label: t.deleteWithVm, kind: "check" },
      ]}
      command={(v) => novacron("volume create", [v.name], { project: inProject(v.project), size: v.size, pool: v.pool, encrypt: v.encrypt === "true", "delete-with-vm": v.deleteWithVm === "true" })}
      run={(v) => change("POST", urlPath`/v1/projects/${v.project}/volumes`, { name: v.name, sizeMib: toMib(v.size ?? ""), pool: v.pool, encrypt: v.encrypt === "true" || undefined, deleteWithVm: v.deleteWithVm === "true" })}
    >
      <p>{t.what}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to attach a volume to a VM. One list has a single entry, and the user chooses from the other. */
export function attach(volumes: Volume[], vms: Pick<Vm, "name">[]): void {
  const [volume, vm] = [volumes[0]?.name ?? "", vms[0]?.name ?? ""];
  const project = volumes[0]?.project;
  openDialog(
    <ActionDialog
      title={volumes.length === 1 ? t.attachTitle(volume) : t.attachTo(vm)}
      verb={t.attach}
      fields={[
        { name: "volume", label: t.volume, kind: "select", options: volumes.map(({ name = "" }) => [name, name]), value: volume },
        { name: "vm", label: "VM", kind: "select", options: vms.map(({ name = "" }) => [name, name]), value: vm },
      ]}
      command={({ vm, volume }) => novacron("vm attach", [vm, volume], { project: inProject(project) })}
      run={async ({ vm, volume }) => follow(label("attach", volume), await change<Outcome>("POST", urlPath`/v1/projects/${project}/volumes/${volume}` + ":attach", { vm }))}
    >
      <p>{t.attachEffect}</p>
    </ActionDialog>,
  );
}

export function detach(volume: Volume): void {
  const { name = "", vm, project } = volume;
  openDialog(
    <ActionDialog
      title={t.detachTitle(name)}
      verb={t.detach}
      command={() => novacron("vm detach", [vm, name], { project: inProject(project) })}
      run={async () => follow(label("detach", name), await change<Outcome>("POST", `${path(volume)}:detach`))}
    >
      <p>{t.detachEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to resize a volume. */
export function grow(volume: Volume): void {
  const { name = "", project } = volume;
  const fields = ({ sizeMib }: Volume): FieldSpec[] => [{ name: "size", label: t.size, kind: "size", required: true, value: sizeInput(sizeMib), path: "sizeMib" }];
  const read = () => get<Volume>(path(volume));
  openDialog(
    <ActionDialog
      title={t.growTitle(name)}
      verb={t.grow}
      fields={fields(volume)}
      command={({ size }) => novacron("volume resize", [name, size], { project: inProject(project) })}
      run={saveWithMerge({ shown: volume, read, fields, send: ({ etag }, { size = "" }) => change("PATCH", path(volume), { sizeMib: toMib(size), etag }) })}
    >
      <p>{t.growHint}</p>
    </ActionDialog>,
  );
}

export function deleteVolume(volume: Volume): void {
  const { name = "", project, sizeMib } = volume;
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("volume delete", [name], { project: inProject(project) })} run={() => change("DELETE", path(volume))}>
      <p>{t.deleteEffect(mib(sizeMib))}</p>
    </ActionDialog>,
  );
}

/** The default snapshot name, which sorts by time. */
const defaultName = () => new Date().toISOString().slice(0, 16).replace(/[T:]/g, "-");

export const snapshotFields = (): FieldSpec[] => [
  { name: "name", label: text.columns.name, required: true, value: defaultName() },
  { name: "mustFreeze", label: s.mustFreeze, hint: s.mustFreezeHint, kind: "check" },
];

export function takeSnapshot(vm: Vm): void {
  openDialog(
    <ActionDialog
      title={s.takeTitle(vm.name)}
      verb={s.take}
      fields={snapshotFields()}
      command={({ name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" })}
      run={async ({ name, mustFreeze }) => follow(s.named(name, vm.name), await change<Outcome>("POST", snapshots(vm), { name, mustFreeze: mustFreeze === "true" }))}
    >
      <p>{s.takeEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to return a VM's disks to a snapshot. */
export function rollBack({ vm = "", name = "", project = "", skippedVolumes = [] }: Snapshot): void {
  openDialog(
    <ActionDialog
      title={s.rollBackTitle(vm, name)}
      verb={s.rollBack}
      danger
      confirm={vm}
      command={() => novacron("vm rollback", [vm, name], { project: inProject(project) })}
      run={async () => follow(label("rollback", vm), await change<Outcome>("POST", `${snapshots({ project, name: vm })}${urlPath`/${name}`}:rollBack`))}
    >
      <p>{s.rollBackEffect}</p>
      {skippedVolumes.map((volume) => (
        <p key={volume.name}>
          <strong>{s.rollBackSkips(volume.name ?? "", volume.message ?? "")}</strong>
        </p>
      ))}
    </ActionDialog>,
  );
}

export function deleteSnapshot({ vm = "", name = "", project = "" }: Snapshot): void {
  openDialog(
    <ActionDialog
      title={s.deleteTitle(name)}
      verb={text.form.delete}
      danger
      command={() => novacron("snapshot delete", [vm, name], { project: inProject(project) })}
      run={() => change("DELETE", `${snapshots({ project, name: vm })}${urlPath`/${name}`}`)}
    >
      <p>{s.deleteEffect}</p>
    </ActionDialog>,
  );
}
