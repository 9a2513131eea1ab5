// The locks that are held in a project.
import { change } from "../../api/call";
import type { ListLocksResponse, Lock } from "../../api/schema";
import { hasRole } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { inProject, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { type Column, Table } from "../../ui/table";
import { formatDuration } from "../../ui/time";

const t = text.locks;

function release({ name = "", project, fence, owner = "" }: Lock): void {
  openDialog(
    <ActionDialog
      title={t.releaseTitle(name)}
      verb={t.release}
      danger
      command={() => novacron("lock release", [name, fence], { project: inProject(project) })}
      run={() => change("POST", urlPath`/v1/projects/${project}/locks/${name}` + ":release", { fence })}
    >
      <p>{t.releaseEffect(owner)}</p>
    </ActionDialog>,
  );
}

const COLUMNS: Column<Lock>[] = [
  { id: "name", name: text.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "owner", name: t.owner, sortKey: ({ owner = "" }) => owner, cell: ({ owner }) => owner },
  { id: "left", name: t.left, cell: ({ leftMs }) => formatDuration(Number(leftMs ?? 0)) },
  { id: "waiters", name: t.waiters, wide: true, cell: ({ waiters }) => waiters?.join(", ") },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (lock) =>
      hasRole("operator") && (
        <button type="button" class="small danger-text" onClick={() => release(lock)}>
          {t.release}
        </button>
      ),
  },
];

export function Locks({ project }: { project: string }) {
  const locks = useFetch<ListLocksResponse>(urlPath`/v1/projects/${project}/locks` + "?page.pageSize=1000", { kinds: ["lock"] }).value?.locks ?? [];
  if (!locks.length) return null;
  return (
    <section>
      <h2>{t.title}</h2>
      <Table secondary name={t.title} columns={COLUMNS} rows={locks} id={({ name = "" }) => name} order="name" />
    </section>
  );
}
