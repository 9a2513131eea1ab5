// The deleted volumes that can be brought back.
import { purgeVolume, undeleteVolume } from "../../act/disk";
import type { DeletedVolume } from "../../api/schema";
import { hasRole } from "../../api/session";
import { text } from "../../text/more";
import { Command, allProjects, novacron } from "../../ui/command";
import { type Column, Table } from "../../ui/table";
import { Time, formatDuration } from "../../ui/time";
import { mib } from "../../ui/units";
import { listPath, useList } from "../backups/data";

const t = text.deletedVms;
const TITLE = text.volumes.deleted;
/** The time that is left shrinks without an event. */
const POLL_MS = 60_000;

const COLUMNS: Column<DeletedVolume>[] = [
  { id: "name", name: text.columns.name, share: 2, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: text.columns.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "size", name: text.volumes.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "deleted", name: t.deleted, wide: true, sortKey: ({ deletedAt = "" }) => deletedAt, cell: ({ deletedAt }) => <Time at={deletedAt} /> },
  { id: "kept", name: t.keptFor, wide: true, cell: ({ onHold, expiresInSeconds = 0 }) => (onHold ? t.onHold : formatDuration(Number(expiresInSeconds) * 1000)) },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.8,
    cell: (row) =>
      hasRole("operator") && (
        <span class="actions">
          <button type="button" class="small" onClick={() => undeleteVolume(row)}>
            {t.undelete}
          </button>
          <button type="button" class="small danger-text" onClick={() => purgeVolume(row)}>
            {t.purge}
          </button>
        </span>
      ),
  },
];

export function DeletedVolumes() {
  const rows = useList<DeletedVolume>(listPath("-", "deleted-volumes"), "deletedVolumes", ["volume", "deleted volume"], POLL_MS);
  if (!rows?.length) return null;

  return (
    <section class="below">
      <h2>{TITLE}</h2>
      <Table secondary name={TITLE} columns={COLUMNS} rows={rows} id={({ id = "" }) => id} order="-deleted" />
      <Command line={novacron(allProjects("volume list"), [], { deleted: true })} />
    </section>
  );
}
