// A VM's snapshots and volumes.
import { attach, deleteSnapshot, detach, rollBack, takeSnapshot } from "../../act/disk";
import { moveDisks } from "../../act/move";
import type { ListSnapshotsResponse, ListVolumesResponse, Snapshot, Vm, Volume } from "../../api/schema";
import { hasGrant, hasRole, may } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { Facts } from "../../ui/facts";
import { useFetch } from "../../ui/fetch";
import { Command, inProject, novacron } from "../../ui/command";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { formatDuration, Time } from "../../ui/time";
import { mib } from "../../ui/units";
import { VolumeName } from "../volumes/name";

const t = text.volumes;
const s = text.snapshots;

function keptFor({ expiresInSeconds = "0", takenForBackup, takenForPolicy }: Snapshot): string {
  if (Number(expiresInSeconds)) return formatDuration(Number(expiresInSeconds) * 1000);
  return takenForBackup ? s.untilNextBackup : takenForPolicy ? s.byPolicy : s.always;
}

const SNAPSHOTS: Column<Snapshot>[] = [
  { id: "name", name: text.columns.name, share: 2, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text.columns.state, cell: ({ state }) => <State state={state} /> },
  { id: "created", name: text.columns.created, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => <Time at={createdAt} /> },
  { id: "purpose", name: s.purpose, share: 1.2, wide: true, cell: ({ takenForBackup, takenForPolicy }) => (takenForBackup ? s.forBackup : takenForPolicy && s.forPolicy(takenForPolicy)) },
  { id: "frozen", name: s.frozen, share: 1.7, wide: true, cell: ({ frozen }) => (frozen ? s.isFrozen : s.notFrozen) },
  { id: "kept", name: s.kept, share: 1.5, wide: true, cell: keptFor },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.4,
    cell: (row) =>
      row.state === "ready" && (
        <span class="actions">
          {may("restore") && (
            <button type="button" class="small" onClick={() => rollBack(row)}>
              {s.rollBack}
            </button>
          )}
          {may("snapshot") && (
            <button type="button" class="small danger-text" onClick={() => deleteSnapshot(row)}>
              {text.form.delete}
            </button>
          )}
        </span>
      ),
  },
];

const VOLUMES: Column<Volume>[] = [
  { id: "name", name: text.columns.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: (row) => <VolumeName volume={row} /> },
  { id: "state", name: text.columns.state, share: 1.2, cell: ({ state }) => <State state={state} /> },
  { id: "size", name: t.size, number: true, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (row) =>
      hasRole("operator") && (
        <button type="button" class="small" onClick={() => detach(row)}>
          {t.detach}
        </button>
      ),
  },
];

export function Disks({ vm }: { vm: Vm }) {
  const taken = useFetch<ListSnapshotsResponse>(urlPath`/v1/projects/${vm.project}/vms/${vm.name}/snapshots?page.pageSize=1000`, { kinds: ["snapshot"] }).value?.snapshots ?? [];
  return (
    <>
      <OwnDisks vm={vm} />
      <section>
        <header>
          <h2>{s.title}</h2>
          {may("snapshot") && (
            <button type="button" class="small" onClick={() => takeSnapshot(vm)}>
              {s.take}
            </button>
          )}
        </header>
        <Table secondary name={s.title} columns={SNAPSHOTS} rows={taken} id={({ name = "" }) => name} order="-created" empty={<p>{s.none}</p>} />
        <Command line={novacron("snapshot list", [vm.name], { project: inProject(vm.project) })} />
      </section>
      {!hasGrant() && <Volumes vm={vm} />}
    </>
  );
}

function OwnDisks({ vm }: { vm: Vm }) {
  const { rootDiskMib, disks = [], pool, encrypt } = vm.spec;
  const f = text.create.fields;
  return (
    <section>
      <header>
        <h2>{text.moves.own}</h2>
        {hasRole("operator") && vm.host && !vm.group && !vm.rental && (
          <button type="button" class="small" onClick={() => moveDisks(vm)}>
            {text.moves.disks}
          </button>
        )}
      </header>
      <Facts
        of={[
          [f.rootDisk, rootDiskMib ? mib(rootDiskMib) : f.rootDiskHint],
          [f.disks, disks.map(({ sizeMib }) => mib(sizeMib)).join(", ")],
          [t.place, pool ? text.moves.pool(pool) : text.moves.host],
          [f.encrypt, encrypt && text.vm.yes],
        ]}
      />
    </section>
  );
}

function Volumes({ vm }: { vm: Vm }) {
  const volumes = useFetch<ListVolumesResponse>(urlPath`/v1/projects/${vm.project}/volumes?page.pageSize=1000`, { kinds: ["volume"] }).value?.volumes ?? [];
  const own = volumes.filter((volume) => volume.vm === vm.name);
  const free = volumes.filter((volume) => !volume.vm);
  return (
    <section>
      <header>
        <h2>{t.title}</h2>
        {hasRole("operator") && free.length > 0 && (
          <button type="button" class="small" onClick={() => attach(free, [vm])}>
            {t.attach}
          </button>
        )}
      </header>
      <Table secondary name={t.title} columns={VOLUMES} rows={own} id={({ id = "" }) => id} order="name" empty={<p>{t.noneHere}</p>} />
    </section>
  );
}
