// Actions on volumes and snapshots.
import { change, get } from "../api/call";
import type { DeletedVolume, Outcome, Snapshot, Vm, Volume } from "../api/schema";
import { edit } from "../edit/dialog";
import { urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { formatMessage } from "../ui/message";
import { mib } from "../ui/units";
import { follow } from "./task";
import { supports } from "./vm";

const t = text.volumes;
const s = text.snapshots;
const label = (kind: string, name = "") => `${text.kinds[kind] ?? kind} ${name}`;
const path = ({ project, id }: Volume) => urlPath`/v1/projects/${project}/volumes/${id}`;
const snapshots = ({ project, name }: Pick<Vm, "project" | "name">) => urlPath`/v1/projects/${project}/vms/${name}/snapshots`;

/** Returns the path of a snapshot, which has no id. Throws if its names have come to mean another one. */
async function snapshotPath({ project = "", vm = "", name, etag }: Snapshot): Promise<string> {
  const named = snapshots({ project, name: vm }) + urlPath`/${name}`;
  if ((await get<Snapshot>(named)).etag !== etag) throw new Error(s.changed);
  return named;
}

export function createVolume(pools: string[]): void {
  const options: FieldSpec["options"] = [["", t.noPool], ...pools.map((name): [string, string] => [name, name])];
  edit({ kind: "volume", title: t.add, verb: t.add, adjust: { pool: { options } }, initial: { sizeMib: "10G" }, children: <p>{t.what}</p> });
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

export const changeVolume = (volume: Volume) => edit({ kind: "volume", object: volume, title: t.changeTitle(volume.name ?? ""), adjust: { sizeMib: { hint: `${text.editing.changes.GROWS} ${t.growHint}` } } });

export function renameVolume(volume: Volume): void {
  const { name = "", project } = volume;
  openDialog(
    <ActionDialog
      title={t.renameTitle(name)}
      verb={text.verbs.rename}
      edits
      fields={[{ name: "newName", label: text.copies.newName, required: true, value: name }]}
      command={({ newName }) => novacron("volume rename", [name, newName], { project: inProject(project) })}
      run={({ newName }) => change("POST", `${path(volume)}:rename`, { newName })}
    >
      <p>{t.renameEffect}</p>
    </ActionDialog>,
  );
}

export function deleteVolume(volume: Volume): void {
  const { name = "", project, sizeMib } = volume;
  openDialog(
    <ActionDialog
      title={t.deleteTitle(name)}
      verb={text.form.delete}
      danger
      confirm={name}
      fields={[{ name: "now", label: t.now, hint: t.nowHint, kind: "check" }]}
      command={({ now }) => novacron("volume delete", [name], { project: inProject(project), now: now === "true" })}
      run={({ now }) => change("DELETE", `${path(volume)}${now ? "?now=true" : ""}`)}
    >
      <p>{t.deleteEffect(mib(sizeMib))}</p>
    </ActionDialog>,
  );
}

// By id, because several deleted volumes can have the same name.
const deletedPath = ({ project, id }: DeletedVolume) => urlPath`/v1/projects/${project}/deleted-volumes/${id}`;

export function undeleteVolume(volume: DeletedVolume): void {
  const { id, project, name: old = "" } = volume;
  const renamed = (name?: string) => (name === old ? undefined : name);
  openDialog(
    <ActionDialog
      title={text.deletedVms.undeleteTitle(old)}
      verb={text.deletedVms.undelete}
      fields={[{ name: "name", label: text.columns.name, required: true, value: old }]}
      command={({ name }) => novacron("volume undelete", [id], { project: inProject(project), name: renamed(name) })}
      run={({ name }) => change("POST", `${deletedPath(volume)}:undelete`, { name: renamed(name) })}
    >
      <p>{t.undeleteEffect}</p>
    </ActionDialog>,
  );
}

export function purgeVolume(volume: DeletedVolume): void {
  const { id, project, name = "", sizeMib } = volume;
  openDialog(
    <ActionDialog
      title={text.deletedVms.purgeTitle(name)}
      verb={text.deletedVms.purge}
      danger
      confirm={name}
      command={() => novacron("volume purge", [id], { project: inProject(project) })}
      run={() => change("DELETE", deletedPath(volume))}
    >
      <p>{t.purgeEffect(mib(sizeMib))}</p>
    </ActionDialog>,
  );
}

/** The default snapshot name, which sorts by time. */
const defaultName = () => new Date().toISOString().slice(0, 16).replace(/[T:]/g, "-");

const canSaveMemory = (vm: Vm) => vm.phase === "running" && supports(vm, "saved_memory");

/** The fields for a snapshot of each of these VMs. A guest whose memory is saved is not frozen. */
export const snapshotFields = (vms: Vm[]): FieldSpec[] => [
  { name: "name", label: text.columns.name, required: true, value: defaultName() },
  { name: "withMemory", label: s.withMemory, hint: s.withMemoryHint, kind: "check", when: () => vms.every(canSaveMemory) },
  { name: "mustFreeze", label: s.mustFreeze, hint: s.mustFreezeHint, kind: "check", when: ({ withMemory }) => !withMemory || !vms.every(canSaveMemory) },
];

/** The body of the request for a snapshot. A hidden field keeps its value, which must not count. */
export function snapshotBody(vms: Vm[], values: Values) {
  const withMemory = values.withMemory === "true" && vms.every(canSaveMemory);
  return { name: values.name, withMemory, mustFreeze: !withMemory && values.mustFreeze === "true" };
}

export const snapshotCommand = (vm: Vm, { name, withMemory, mustFreeze }: ReturnType<typeof snapshotBody>) =>
  novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), memory: withMemory, "must-freeze": mustFreeze });

export function takeSnapshot(vm: Vm): void {
  openDialog(
    <ActionDialog
      title={s.takeTitle(vm.name)}
      verb={s.take}
      fields={snapshotFields([vm])}
      command={(values) => snapshotCommand(vm, snapshotBody([vm], values))}
      run={async (values) => follow(s.named(values.name, vm.name), await change<Outcome>("POST", snapshots(vm), snapshotBody([vm], values)))}
    >
      <p>{s.takeEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to return a VM's disks to a snapshot. */
export function rollBack(snapshot: Snapshot): void {
  const { vm = "", name = "", project = "", skippedVolumes = [], hasMemory, memoryProblem } = snapshot;
  const discards = ({ discardMemory }: Values) => discardMemory === "true" || undefined;
  openDialog(
    <ActionDialog
      title={s.rollBackTitle(vm, name)}
      verb={s.rollBack}
      danger
      confirm={vm}
      fields={hasMemory ? [{ name: "discardMemory", label: s.discardMemory, hint: s.discardMemoryHint, kind: "check", value: memoryProblem ? "true" : "" }] : []}
      preview={(values) => <p role="status">{!hasMemory || discards(values) ? s.boots : memoryProblem ? s.cannotContinue : s.continues}</p>}
      command={(values) => novacron("vm rollback", [vm, name], { project: inProject(project), "discard-memory": discards(values) })}
      run={async (values) => follow(label("rollback", vm), await change<Outcome>("POST", `${await snapshotPath(snapshot)}:rollBack`, { discardMemory: discards(values) }))}
    >
      <p>{s.rollBackEffect}</p>
      {memoryProblem && <p class="message">{s.memoryProblem(name, formatMessage(memoryProblem))}</p>}
      {skippedVolumes.map((volume) => (
        <p key={volume.name}>
          <strong>{s.rollBackSkips(volume.name ?? "", volume.message ?? "")}</strong>
        </p>
      ))}
    </ActionDialog>,
  );
}

export function deleteSnapshot(snapshot: Snapshot): void {
  const { vm = "", name = "", project = "" } = snapshot;
  openDialog(
    <ActionDialog
      title={s.deleteTitle(name)}
      verb={text.form.delete}
      danger
      command={() => novacron("snapshot delete", [vm, name], { project: inProject(project) })}
      run={async () => change("DELETE", await snapshotPath(snapshot))}
    >
      <p>{s.deleteEffect}</p>
    </ActionDialog>,
  );
}
