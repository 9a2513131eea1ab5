// All VMs in a live table, with filter, sorting and bulk actions.
import { useMemo, useState } from "preact/hooks";
import { DEEDS, actOnMany, fits } from "../../act/vm";
import type { ListUseResponse, ListVmsResponse, Vm } from "../../api/schema";
import { may } from "../../api/session";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { setQuery, useQuery } from "../../nav/route";
import { text } from "../../text";
import { useAsked } from "../../ui/asked";
import { Command, everywhere, novacron } from "../../ui/command";
import { Choices, Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { State } from "../../ui/state";
import { Deeds } from "../../ui/outdated";
import { type Names, selector, terms } from "../../ui/selector";
import { Table } from "../../ui/table";
import { count } from "../../ui/units";
import { COLUMNS, facts, withUse } from "./columns";
import { type Part, parse, passes, toggle } from "./filter";

const t = text.vms;
/** The API returns the usage of all VMs at once, so with more VMs than this the table omits it. */
const USES_MAX = 2000;
const id = ({ id = "" }: Vm) => id;
/** The API's name for each filter field. */
const NAMES: Names = { name: "name", state: "phase", host: "host", project: "project", image: "spec.image" };

/** Builds a server-side search from the words and the terms that the API supports. */
function search(parts: Part[]): string {
  const words = parts.filter(({ field, label, not }) => !field && !label && !not);
  const found = terms(parts.filter((part) => !words.includes(part)), NAMES).flatMap((term) => term ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}

const matching = (vms: Vm[], parts: Part[]) => (parts.length ? vms.filter((vm) => passes(parts, facts(vm))) : vms);

export function Vms() {
  const known = useRows(vms);
  const filter = useQuery("q");
  const parts = useMemo(() => parse(filter), [filter]);
  // If the cache does not hold all VMs, search on the server.
  const asked = useAsked<ListVmsResponse>(vms.cut && parts.length ? search(parts) : undefined, { every: 10_000 }).value?.vms;
  const rows = useMemo(() => matching(asked ?? known, parts), [known, parts, asked]);
  const selected = useMemo(() => (vms.cut && parts.length ? undefined : selector(parts, NAMES, known, rows)), [known, parts, rows]);
  const used = known.length <= USES_MAX;
  const use = useAsked<ListUseResponse>(vms.complete && used ? "/v1/use/vms" : undefined, { every: 10_000 }).value?.uses;
  const columns = useMemo(() => (used ? withUse(new Map(use?.map(({ project, name, sample = {} }) => [`${project}/${name}`, sample]))) : COLUMNS), [used, use]);
  const [chosen, choose] = useState<Set<string>>(new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  return (
    <>
      <Heading title={text.pages.vms ?? ""} actions={may("operator") && <NewVm />}>
        {vms.cut ? t.cut(vms.size) : vms.complete && t.count(rows.length, known.length)}
      </Heading>
      <div class={`toolbar ${picked.length ? "selecting" : ""}`}>
        <Filter label={t.filter} />
        {picked.length ? <Selected vms={picked} clear={() => choose(new Set())} /> : <States vms={known} filter={filter} />}
        {selected !== undefined && <Command line={novacron(everywhere("vm list"), [], { selector: selected })} />}
      </div>
      <Table
        name={text.pages.vms ?? ""}
        columns={columns}
        rows={rows}
        id={id}
        order="name"
        selection={may("operator") ? { chosen, choose } : undefined}
        empty={vms.complete ? <Nothing filtered={known.length > 0} /> : <p>{t.loading}</p>}
      />
    </>
  );
}

const NewVm = () => (
  <a class="button main" href="/vms/new" data-key="c">
    {text.create.title}
  </a>
);

function Nothing({ filtered }: { filtered: boolean }) {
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
    <Deeds class="selected" label={t.selected(vms.length)}>
      <b>{t.selected(vms.length)}</b>
      {DEEDS.filter((deed) => vms.some((vm) => fits(deed, vm))).map((deed) => (
        <button key={deed} type="button" class={deed === "delete" ? "danger-text" : ""} onClick={() => actOnMany(deed, vms, clear)}>
          {text.vmActs.verbs[deed]}
        </button>
      ))}
      <button type="button" class="quiet" onClick={clear}>
        {t.clear}
      </button>
    </Deeds>
  );
}
