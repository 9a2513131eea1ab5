// A VM's snapshots.
import { deleteSnapshot, rollBack, takeSnapshot } from "../../act/disk";
import type { ListSnapshotsResponse, Snapshot, Vm } from "../../api/schema";
import { may } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { Command, inProject, novacron } from "../../ui/command";
import { formatMessage } from "../../ui/message";
import { ActionGroup } from "../../ui/outdated";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { formatDuration, Time } from "../../ui/time";

const s = text.snapshots;

function keptFor({ expiresInSeconds = "0", takenForBackup, takenForPolicy, takenForSuspend }: Snapshot): string {
  if (takenForSuspend) return s.untilStart;
  if (Number(expiresInSeconds)) return formatDuration(Number(expiresInSeconds) * 1000);
  return takenForBackup ? s.untilNextBackup : takenForPolicy ? s.byPolicy : s.always;
}

const purpose = ({ takenForBackup, takenForPolicy, takenForSuspend }: Snapshot) => (takenForSuspend ? s.forSuspend : takenForBackup ? s.forBackup : takenForPolicy && s.forPolicy(takenForPolicy));

const SNAPSHOTS: Column<Snapshot>[] = [
  { id: "name", name: text.columns.name, share: 2, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text.columns.state, cell: ({ state }) => <State state={state} /> },
  { id: "created", name: text.columns.created, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => <Time at={createdAt} /> },
  { id: "purpose", name: s.purpose, share: 1.2, wide: true, cell: purpose },
  { id: "memory", name: s.memory, share: 1.2, wide: true, cell: ({ hasMemory, memoryProblem }) => (memoryProblem ? <State state="warning" word={s.unusableMemory} /> : hasMemory && s.hasMemory) },
  { id: "frozen", name: s.frozen, share: 1.5, wide: true, cell: ({ frozen, hasMemory }) => !hasMemory && (frozen ? s.isFrozen : s.notFrozen) },
  { id: "kept", name: s.kept, share: 1.5, wide: true, cell: keptFor },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.7,
    cell: (row) =>
      // Start and "Discard memory" act on the snapshot of a suspended guest.
      row.state === "ready" &&
      !row.takenForSuspend && (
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

export function Snapshots({ vm }: { vm: Vm }) {
  const taken = useFetch<ListSnapshotsResponse>(urlPath`/v1/projects/${vm.project}/vms/${vm.name}/snapshots?page.pageSize=1000`, { kinds: ["snapshot", "vm", "volume"] }).value?.snapshots ?? [];
  return (
    <section>
      <div class="toolbar">
        {may("snapshot") && (
          <ActionGroup>
            <button type="button" class="main" onClick={() => takeSnapshot(vm)}>
              {s.take}
            </button>
          </ActionGroup>
        )}
        <Command line={novacron("snapshot list", [vm.name], { project: inProject(vm.project) })} />
      </div>
      {taken.map(({ name, memoryProblem }) => memoryProblem && <p key={name} class="message">{s.memoryProblem(name, formatMessage(memoryProblem))}</p>)}
      <Table secondary name={s.title} columns={SNAPSHOTS} rows={taken} id={({ name = "" }) => name} order="-created" empty={<p>{s.none}</p>} />
    </section>
  );
}
