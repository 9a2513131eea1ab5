// All operations, live, and the queues.
import { useMemo } from "preact/hooks";
import type { ListOperationsResponse, ListQueuesResponse, Operation } from "../../api/schema";
import { seesCluster } from "../../api/session";
import { operations } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { setQuery, useQuery } from "../../nav/route";
import { urlPath } from "../../nav/route";
import { text } from "../../text";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { Choices, Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { type Names, selector } from "../../ui/selector";
import { type Column, Table } from "../../ui/table";
import { formatDuration, Time } from "../../ui/time";
import { count } from "../../ui/units";
import { parse, matchesFilter, toggle } from "../vms/filter";
import { OperationActions } from "./actions";
import { kindName, operationName, operationState, OperationState, Progress, Subject } from "./line";

const t = text.operations;
const STATES = ["underway", "queued", "stuck", "unwinding", "done", "rolled_back"];

const took = ({ createdAt = "", endedAt }: Operation) => (endedAt ? Date.parse(endedAt) - Date.parse(createdAt) : 0);

export const COLUMNS: Column<Operation>[] = [
  { id: "kind", name: t.kind, sortKey: ({ kind = "" }) => kind, cell: (row) => <a href={urlPath`/operations/${row.id}`}>{kindName(row)}</a> },
  { id: "of", name: t.of, share: 1.6, sortKey: ({ vm, host, store }) => vm || host || store || "", cell: (row) => <Subject operation={row} /> },
  { id: "state", name: text.columns.state, share: 1.2, sortKey: operationState, cell: (row) => <OperationState operation={row} /> },
  {
    id: "message",
    name: t.message,
    share: 2.4,
    wide: true,
    cell: (row) => (
      <span class="reason" title={row.message}>
        {row.message || <Progress operation={row} />}
      </span>
    ),
  },
  { id: "created", name: t.asked, share: 0.9, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => <Time at={createdAt} /> },
  { id: "took", name: t.took, share: 0.7, number: true, wide: true, sortKey: took, cell: (row) => (row.endedAt ? formatDuration(took(row)) : "") },
  { id: "actions", name: t.actions, share: 1.4, wide: true, cell: (row) => <OperationActions operation={row} small /> },
];

const NAMES: Names = { state: (state) => `status=${state === "underway" ? "running" : state}`, vm: "vm", host: "host", kind: "kind", project: "project" };

export function Operations() {
  const live = useRows(operations);
  const filter = useQuery("q");
  // Older operations, which the live cache does not keep.
  const older = useFetch<ListOperationsResponse>("/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc").value?.operations;
  const all = useMemo(() => {
    const known = new Set(live.map(({ id }) => id));
    return [...live, ...(older ?? []).filter(({ id }) => !known.has(id))];
  }, [live, older]);
  const parts = parse(filter);
  const state = parts.find(({ field }) => field === "state")?.values[0] ?? "";
  const matching = all.filter((row) =>
    matchesFilter(parts.filter(({ field }) => field !== "state"), {
      words: [row.kind, text.kinds[row.kind ?? ""], text.states[operationState(row)], row.vm, row.host, row.store, row.project, row.message, row.id].join(" ").toLowerCase(),
      fields: { vm: row.vm, host: row.host, kind: row.kind, project: row.project },
    }),
  );
  const states = parts.filter(({ field }) => field === "state");
  const rows = matching.filter((row) => matchesFilter(states, { words: "", fields: { state: operationState(row) } }));
  const selected = selector(parts, NAMES, all, rows);
  const choices = STATES.map((value) => ({ value, part: matching.filter((row) => operationState(row) === value).length }))
    .filter(({ part, value }) => part || value === state)
    .map(({ value, part }) => ({
      value,
      label: (
        <>
          {text.states[value]} <b>{count(part)}</b>
        </>
      ),
    }));
  return (
    <>
      <Heading title={text.pages.operations ?? ""} />
      <div class="toolbar">
        <Filter label={t.filter} />
        <Choices name={text.columns.state} current={state} choices={choices} choose={(value) => setQuery({ q: toggle(filter, "state", value) })} />
        {selected !== undefined && <Command line={novacron("operation list", [], { selector: selected })} />}
      </div>
      <Table name={text.pages.operations ?? ""} columns={COLUMNS} rows={rows} id={({ id = "" }) => id} order="-created" empty={<p>{operations.complete ? t.none : text.vms.loading}</p>} rowLabel={operationName} />
      {seesCluster() && <Queues />}
    </>
  );
}

/** How many operations wait for a worker, and how many can run at once. */
function Queues() {
  const queues = useFetch<ListQueuesResponse>("/v1/queues", { pollMs: 5000 }).value?.queues ?? [];
  return (
    <section>
      <h2>{t.queues}</h2>
      <table class="plain">
        <thead>
          <tr>
            <th>{t.class}</th>
            <th class="number">{t.running}</th>
            <th class="number">{t.waiting}</th>
            <th class="number">{t.workers}</th>
          </tr>
        </thead>
        <tbody>
          {queues.map((queue) => (
            <tr key={queue.class}>
              <td>{queue.class}</td>
              <td class="number">{count(queue.running)}</td>
              <td class="number">{count(queue.waiting)}</td>
              <td class="number">{count(queue.workers)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
