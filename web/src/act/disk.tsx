// Actions on volumes and snapshots.
import { change, get } from "../api/call";
import type { Outcome, Snapshot, Vm, Volume } from "../api/schema";
import { to } from "../nav/route";
import { say } from "../shell/notice";
import { text } from "../text";
import { Act } from "../ui/act";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";
import { merging } from "../ui/merge";
import { mib, toMib, typed } from "../ui/units";

const t = text.volumes;
const s = text.snapshots;
const asked = (kind: string, name = "") => text.vmActs.asked(text.kinds[kind] ?? kind, name);
const path = ({ project, name }: Volume) => to`/v1/projects/${project}/volumes/${name}`;
const snapshots = ({ project, name }: Pick<Vm, "project" | "name">) => to`/v1/projects/${project}/vms/${name}/snapshots`;

export function createVolume(projects: string[], pools: string[]): void {
  openDialog(
    <Act
      title={t.add}
      verb={t.add}
      fields={[
        { name: "name", label: text.columns.name, required: true },
        { name: "project", label: text.columns.project, kind: "select", options: projects.map((name) => [name, name]), value: projects.includes("default") ? "default" : projects[0] },
        { name: "pool", label: t.pool, kind: "select", options: [["", t.noPool], ...pools.map((name): [string, string] => [name, name])] },
        { name: "size", label: t.size, kind: "size", required: true, value: "10G", path: "sizeMib" },
        { name: "deleteWithVm", label: t.deleteWithVm, kind: "check" },
      ]}
      command={(v) => novacron("volume create", [v.name], { project: inProject(v.project), size: v.size, pool: v.pool, "delete-with-vm": v.deleteWithVm === "true" })}
      run={(v) => change("POST", to`/v1/projects/${v.project}/volumes`, { name: v.name, sizeMib: toMib(v.size ?? ""), pool: v.pool, deleteWithVm: v.deleteWithVm === "true" })}
    >
      <p>{t.what}</p>
    </Act>,
  );
}

/** Opens the dialog to attach a volume to a VM. One list has a single entry, and the user chooses from the other. */
export function attach(volumes: Volume[], vms: Pick<Vm, "name">[]): void {
  const [volume, vm] = [volumes[0]?.name ?? "", vms[0]?.name ?? ""];
  const project = volumes[0]?.project;
  openDialog(
    <Act
      title={volumes.length === 1 ? t.attachTitle(volume) : t.attachTo(vm)}
      verb={t.attach}
      fields={[
        { name: "volume", label: t.volume, kind: "select", options: volumes.map(({ name = "" }) => [name, name]), value: volume },
        { name: "vm", label: "VM", kind: "select", options: vms.map(({ name = "" }) => [name, name]), value: vm },
      ]}
      command={({ vm, volume }) => novacron("vm attach", [vm, volume], { project: inProject(project) })}
      run={async ({ vm, volume }) => say(asked("attach", volume), (await change<Outcome>("POST", to`/v1/projects/${project}/volumes/${volume}` + ":attach", { vm })).operation)}
    >
      <p>{t.attachEffect}</p>
    </Act>,
  );
}

export function detach(volume: Volume): void {
  const { name = "", vm, project } = volume;
  openDialog(
    <Act
      title={t.detachTitle(name)}
      verb={t.detach}
      command={() => novacron("vm detach", [vm, name], { project: inProject(project) })}
      run={async () => say(asked("detach", name), (await change<Outcome>("POST", `${path(volume)}:detach`)).operation)}
    >
      <p>{t.detachEffect}</p>
    </Act>,
  );
}

export function grow(volume: Volume): void {
  const { name = "", project } = volume;
  const fields = ({ sizeMib }: Volume): FieldSpec[] => [{ name: "size", label: t.size, kind: "size", required: true, value: typed(sizeMib), path: "sizeMib" }];
  const read = () => get<Volume>(path(volume));
  openDialog(
    <Act
      title={t.growTitle(name)}
      verb={t.grow}
      fields={fields(volume)}
      command={({ size }) => novacron("volume resize", [name, size], { project: inProject(project) })}
      run={merging({ shown: volume, read, fields, send: ({ etag }, { size = "" }) => change("PATCH", path(volume), { sizeMib: toMib(size), etag }) })}
    >
      <p>{t.growHint}</p>
    </Act>,
  );
}

export function deleteVolume(volume: Volume): void {
  const { name = "", project, sizeMib } = volume;
  openDialog(
    <Act title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("volume delete", [name], { project: inProject(project) })} run={() => change("DELETE", path(volume))}>
      <p>{t.deleteEffect(mib(sizeMib))}</p>
    </Act>,
  );
}

/** The default snapshot name, which sorts by time. */
const usualName = () => new Date().toISOString().slice(0, 16).replace(/[T:]/g, "-");

export function takeSnapshot(vm: Vm): void {
  openDialog(
    <Act
      title={s.takeTitle(vm.name)}
      verb={s.take}
      fields={[
        { name: "name", label: text.columns.name, required: true, value: usualName() },
        { name: "mustFreeze", label: s.mustFreeze, hint: s.mustFreezeHint, kind: "check" },
      ]}
      command={({ name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" })}
      run={async ({ name, mustFreeze }) => say(asked("snapshot", vm.name), (await change<Outcome>("POST", snapshots(vm), { name, mustFreeze: mustFreeze === "true" })).operation)}
    >
      <p>{s.takeEffect}</p>
    </Act>,
  );
}

export function rollBack({ vm = "", name = "", project = "", skippedVolumes = [] }: Snapshot): void {
  openDialog(
    <Act
      title={s.rollBackTitle(vm, name)}
      verb={s.rollBack}
      danger
      confirm={vm}
      command={() => novacron("vm rollback", [vm, name], { project: inProject(project) })}
      run={async () => say(asked("rollback", vm), (await change<Outcome>("POST", `${snapshots({ project, name: vm })}${to`/${name}`}:rollBack`)).operation)}
    >
      <p>{s.rollBackEffect}</p>
      {skippedVolumes.map((volume) => (
        <p key={volume.name}>
          <strong>{s.rollBackSkips(volume.name ?? "", volume.message ?? "")}</strong>
        </p>
      ))}
    </Act>,
  );
}

export function deleteSnapshot({ vm = "", name = "", project = "" }: Snapshot): void {
  openDialog(
    <Act
      title={s.deleteTitle(name)}
      verb={text.form.delete}
      danger
      command={() => novacron("snapshot delete", [vm, name], { project: inProject(project) })}
      run={() => change("DELETE", `${snapshots({ project, name: vm })}${to`/${name}`}`)}
    >
      <p>{s.deleteEffect}</p>
    </Act>,
  );
}
