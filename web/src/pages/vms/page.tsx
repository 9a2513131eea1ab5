// All VMs in a live table, with filter, sorting and bulk actions.
import { useMemo, useState } from "preact/hooks";
import { VM_ACTIONS, actOnMany, isAvailable } from "../../act/vm";
import type { ListUseResponse, ListVmsResponse, Vm } from "../../api/schema";
import { hasRole } from "../../api/session";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { setQuery, useQuery } from "../../nav/route";
import { text } from "../../text";
import { useFetch } from "../../ui/fetch";
import { Command, allProjects, novacron } from "../../ui/command";
import { Choices, Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { State } from "../../ui/state";
import { ActionGroup } from "../../ui/outdated";
import { type Names, selector, terms } from "../../ui/selector";
import { Table } from "../../ui/table";
import { count } from "../../ui/units";
import { COLUMNS, USAGE_VMS_MAX, searchData, usageByVm, withUsage } from "./columns";
import { type Term, parse, matchesFilter, toggle } from "./filter";

const t = text.vms;
const id = ({ id = "" }: Vm) => id;
/** The API's name for each filter field. */
const NAMES: Names = { name: "name", state: "phase", host: "host", project: "project", image: "spec.image" };

/** Builds a server-side search from the words and the terms that the API supports. */
function search(parts: Term[]): string {
  const words = parts.filter(({ field, label, not }) => !field && !label && !not);
  const found = terms(parts.filter((part) => !words.includes(part)), NAMES).flatMap((term) => term ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}

const matching = (vms: Vm[], parts: Term[]) => (parts.length ? vms.filter((vm) => matchesFilter(parts, searchData(vm))) : vms);

export function Vms() {
  const cached = useRows(vms);
  const filter = useQuery("q");
  const parts = useMemo(() => parse(filter), [filter]);
  // If the cache does not hold all VMs, search on the server.
  const searched = useFetch<ListVmsResponse>(vms.truncated && parts.length ? search(parts) : undefined, { pollMs: 10_000 }).value?.vms;
  const rows = useMemo(() => matching(searched ?? cached, parts), [cached, parts, searched]);
  const selected = useMemo(() => (vms.truncated && parts.length ? undefined : selector(parts, NAMES, cached, rows)), [cached, parts, rows]);
  const showsUsage = cached.length <= USAGE_VMS_MAX;
  const use = useFetch<ListUseResponse>(vms.complete && showsUsage ? "/v1/use/vms" : undefined, { pollMs: 10_000 }).value?.uses;
  const columns = useMemo(() => (showsUsage ? withUsage(usageByVm(use)) : COLUMNS), [showsUsage, use]);
  const [chosen, choose] = useState<Set<string>>(new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  return (
    <>
      <Heading title={text.pages.vms ?? ""} actions={hasRole("operator") && <NewVm />}>
        <span>{vms.truncated ? t.truncated(vms.size) : vms.complete && t.count(rows.length, cached.length)}</span>
        <a href="/vms/deleted">{t.deleted}</a>
      </Heading>
      <div class={`toolbar ${picked.length ? "selecting" : ""}`}>
        <Filter label={t.filter} />
        {picked.length ? <Selected vms={picked} clear={() => choose(new Set())} /> : <States vms={cached} filter={filter} />}
        {selected !== undefined && <Command line={novacron(allProjects("vm list"), [], { selector: selected })} />}
      </div>
      <Table
        name={text.pages.vms ?? ""}
        columns={columns}
        rows={rows}
        id={id}
        order="name"
        selection={hasRole("operator") ? { chosen, choose } : undefined}
        empty={vms.complete ? <EmptyState filtered={cached.length > 0} /> : <p>{t.loading}</p>}
      />
    </>
  );
}

const NewVm = () => (
  <a class="button main" href="/vms/new" data-key="c">
    {text.create.title}
  </a>
);

function EmptyState({ filtered }: { filtered: boolean }) {
  if (!filtered) return <a href="/vms/new">{text.create.first}</a>;
  return (
    <p>
      {t.none}{" "}
      <button type="button" class="quiet" onClick={() => setQuery({ q: "" })}>
        {t.all}
      </button>
    </p>
  );
}

/** A button for each phase, with the number of its VMs that match the rest of the filter. */
function States({ vms, filter }: { vms: Vm[]; filter: string }) {
  const rest = toggle(filter, "state", "");
  const counts = useMemo(() => {
    const counts = new Map<string, number>();
    for (const vm of matching(vms, parse(rest))) counts.set(vm.phase ?? "", (counts.get(vm.phase ?? "") ?? 0) + 1);
    return [...counts].sort(([, a], [, b]) => b - a);
  }, [vms, rest]);
  const current = /(?:^|\s)state:(\S+)/.exec(filter)?.[1] ?? "";
  const choices = counts.map(([phase, part]) => ({
    value: phase,
    label: (
      <>
        <State state={phase} /> <b>{count(part)}</b>
      </>
    ),
  }));
  return <Choices name={text.columns.state} choices={choices} current={current} choose={(phase) => setQuery({ q: toggle(filter, "state", phase) })} />;
}

function Selected({ vms, clear }: { vms: Vm[]; clear: () => void }) {
  return (
    <ActionGroup class="selected" label={t.selected(vms.length)}>
      <b>{t.selected(vms.length)}</b>
      {VM_ACTIONS.filter((action) => vms.some((vm) => isAvailable(action, vm))).map((action) => (
        <button key={action} type="button" class={action === "delete" ? "danger-text" : ""} onClick={() => actOnMany(action, vms, clear)}>
          {text.vmActions.verbs[action]}
        </button>
      ))}
      <button type="button" class="quiet" onClick={clear}>
        {t.clear}
      </button>
    </ActionGroup>
  );
}
