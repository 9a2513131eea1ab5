// How well each VM is backed up, with a mark for each of the last 14 days.
import { useMemo } from "preact/hooks";
import { backUp } from "../../act/backup";
import { restore } from "../../act/restore";
import type { BackupStatus } from "../../api/schema";
import { may } from "../../api/session";
import { groupBy } from "../../live/group";
import { setQuery, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Command, allProjects, novacron } from "../../ui/command";
import { Choices, Filter } from "../../ui/filter";
import { State, StateIcon, appearance } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { Time } from "../../ui/time";
import { count } from "../../ui/units";
import { matchesFilter, parse, toggle } from "../vms/filter";
import { type Setup, reason } from "./data";
import { backupsOf, canBackUp } from "./tasks";

const t = text.backups;

/** The icon of each state that needs one. */
const SIGNS: Record<string, string> = { missing: "critical", failed_test: "failed", pending: "underway", exempt: "info" };

function Newest({ status: { state = "missing", newestAt, message } }: { status: BackupStatus }) {
  const sign = SIGNS[state];
  if (!sign) return <Time at={newestAt} />;
  return (
    <span class={`state ${appearance(sign)[0]}`} title={reason(message)}>
      <StateIcon state={sign} />
      {newestAt ? <Time at={newestAt} /> : t.states[state]}
      {newestAt && <span class="unseen">, {t.filters[state]}</span>}
    </span>
  );
}

function Marks({ days = [] }: { days?: string[] }) {
  const label = [...groupBy(days, (mark) => mark)].map(([mark, same]) => t.markCount(same.length, t.marks[mark] ?? mark)).join(", ");
  return (
    <span class="marks" role="img" aria-label={label} title={label}>
      {days.map((mark, day) => (
        <i key={day} class={mark} />
      ))}
    </span>
  );
}

const columns = (setup: Setup): Column<BackupStatus>[] => [
  { id: "vm", name: t.vm, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => <a href={backupsOf(row)}>{row.vm}</a> },
  { id: "project", name: text.columns.project, wide: true, share: 0.9, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "newest", name: t.newest, share: 1.2, sortKey: ({ newestAt = "" }) => newestAt, cell: (row) => <Newest status={row} /> },
  { id: "policy", name: t.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy || "–" },
  { id: "days", name: t.days, wide: true, share: 1.4, cell: ({ days }) => <Marks days={days} /> },
  { id: "tested", name: t.lastTested, wide: true, sortKey: ({ testedAt = "" }) => testedAt, cell: (row) => (row.testedAt ? <Time at={row.testedAt} /> : isUntested(row) ? t.never : "–") },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.3,
    cell: (row) => (
      <span class="actions">
        {row.newestBackup && may("restore") && (
          <button type="button" class="small" onClick={() => restore({ project: row.project, id: row.newestBackup })}>
            {text.restore.verb}
          </button>
        )}
        {canBackUp(row, setup) && (
          <button type="button" class="small" onClick={() => backUp(row, setup.stores)}>
            {text.backupActions.backUp}
          </button>
        )}
      </span>
    ),
  },
];

/** Whether the VM has a backup, but none has passed a boot test. */
const isUntested = ({ newestBackup, testedAt }: BackupStatus) => Boolean(newestBackup && !testedAt);

function matching(statuses: BackupStatus[], filter: string): BackupStatus[] {
  const parts = parse(filter);
  return statuses.filter((row) => {
    const { vm, project, policy, state } = row;
    return matchesFilter(parts, { words: [vm, project, policy].join(" "), fields: { vm, project, policy, state, tested: isUntested(row) ? "never" : "" } });
  });
}

/** Buttons for the values of a filter field, each with the number of VMs that it would show. */
function FieldChoices({ statuses, name, field, labels }: { statuses: BackupStatus[]; name: string; field: string; labels: Record<string, string> }) {
  const filter = useQuery("q");
  const current = parse(filter).find((part) => part.field === field && !part.not)?.values[0] ?? "";
  const choices = Object.entries(labels)
    .map(([value, label]) => ({ value, label, found: matching(statuses, `${toggle(filter, field, "")} ${field}:${value}`).length }))
    .filter(({ value, found }) => found || value === current)
    .map(({ value, label, found }) => ({
      value,
      label: (
        <>
          {SIGNS[value] ? <State state={SIGNS[value]} word={label} /> : label} <b>{count(found)}</b>
        </>
      ),
    }));
  return <Choices name={name} choices={choices} current={current} choose={(value) => setQuery({ q: toggle(filter, field, value) })} />;
}

/** `statuses` has the VMs that are not safe first. */
export function Statuses({ statuses, setup }: { statuses: BackupStatus[]; setup: Setup }) {
  const filter = useQuery("q");
  const rows = useMemo(() => matching(statuses, filter), [statuses, filter]);
  return (
    <>
      <div class="toolbar">
        <Filter label={text.vms.filter} />
        <FieldChoices statuses={statuses} name={text.columns.state} field="state" labels={t.filters} />
        <FieldChoices statuses={statuses} name={t.lastTested} field="tested" labels={{ never: t.untested }} />
      </div>
      <Table name={t.parts.vms} columns={columns(setup)} rows={rows} id={({ project, vm }) => `${project}/${vm}`} empty={<p>{statuses.length ? text.vms.none : t.noVms}</p>} />
      {rows.length > 0 && (
        <ul class="marks key wide">
          {Object.entries(t.marks).map(([mark, label]) => (
            <li key={mark}>
              <i class={mark} /> {label}
            </li>
          ))}
        </ul>
      )}
      {!filter && <Command line={novacron(allProjects("backup status"))} />}
    </>
  );
}
