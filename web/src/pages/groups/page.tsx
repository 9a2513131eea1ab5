// All VM groups.
import type { VmGroup } from "../../api/schema";
import { hasRole } from "../../api/session";
import { setQuery, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Command, allProjects, novacron } from "../../ui/command";
import { Choices, Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { Bar } from "../../ui/meter";
import { type Names, selector } from "../../ui/selector";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { count, decimal, mib, perMonth, percent } from "../../ui/units";
import { listPath, useList } from "../backups/data";
import { CpuUse } from "../vms/columns";
import { matchesFilter, parse } from "../vms/filter";
import { ICONS, LIVE, groupPage } from "./data";
import { Problems } from "./problems";

const t = text.groups;
const c = text.columns;
const TITLE = text.pages.groups ?? "";
const NAMES: Names = { project: "project", state: "state" };
/** The filter that each button sets. */
const VIEWS = [["", t.views.all], ["state:growing,shrinking,replacing", t.views.changing], ["state:short", t.views.short]] as const;

function follows({ spec: { target = "", schedule = [], min = 0 } }: VmGroup): string {
  const [kind, value = ""] = target.split("=");
  const load = kind && (kind === "cpu" ? t.cpuAt(percent(Number(value), 100)) : t.loadOf(value));
  return [load, ...schedule].filter(Boolean).join(", ") || t.always(min);
}

const template = ({ spec: { template } }: VmGroup) => [template.image, text.forecast.cpus(count(template.vcpus)), mib(template.memoryMib)].join(", ");
const titled = (words: string) => <span title={words}>{words}</span>;

/** The number of healthy VMs as a bar up to the upper bound, with a mark at the lower one. */
const size = ({ counts: { healthy: vms = 0 }, desired = 0, spec: { min = 0, max = 0 } }: VmGroup) => (
  <span class="group-size">
    <b>{count(vms)}</b>
    <span class="wide">
      <Bar neutral share={vms / (max || 1)} />
      <i style={{ left: `${(100 * min) / (max || 1)}%` }} />
    </span>
    <small>{t.bounds(min, max) + (desired === vms ? "" : t.desired(desired))}</small>
  </span>
);

const COLUMNS: Column<VmGroup>[] = [
  { id: "name", name: c.name, share: 1.1, sortKey: ({ name }) => name, cell: ({ project, name }) => <a href={groupPage(project, name)}>{name}</a> },
  { id: "project", name: c.project, share: 0.8, wide: true, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "vms", name: t.healthyVms, share: 2.1, descending: true, sortKey: ({ counts }) => counts.healthy ?? 0, cell: size },
  { id: "follows", name: t.follows, share: 1.4, wide: true, cell: (row) => titled(follows(row)) },
  { id: "now", name: t.now, wide: true, cell: ({ load, spec }) => load !== undefined && (spec.target?.startsWith("cpu") ? <CpuUse share={load / 100} /> : decimal(load)) },
  { id: "template", name: t.parts.template, share: 2.6, wide: true, sortKey: template, cell: (row) => titled(template(row)) },
  { id: "cost", name: c.month, share: 0.9, wide: true, number: true, descending: true, sortKey: (row) => Number(row.costMicrosPerHour ?? -1), cell: (row) => row.costMicrosPerHour && perMonth(row.costMicrosPerHour) },
  { id: "state", name: c.state, share: 1.6, sortKey: ({ state }) => state, cell: ({ state, summary }) => <State state={ICONS[state]} word={summary} /> },
];

function matching(all: VmGroup[], filter: string): VmGroup[] {
  const parts = parse(filter);
  return all.filter((row) => matchesFilter(parts, { words: [row.name, row.project, row.summary, row.spec.template.image].join(" ").toLowerCase(), fields: { project: row.project, state: row.state } }));
}

export function VmGroups() {
  const fetched = useList<VmGroup>(listPath("-", "vm-groups"), "vmGroups", LIVE.kinds, LIVE.pollMs);
  const [all, filter] = [fetched ?? [], useQuery("q")];
  const rows = matching(all, filter);
  const selected = selector(parse(filter), NAMES, all, rows);
  const choices = VIEWS.map(([value, name]) => ({ value, label: <>{name} <b>{count(matching(all, value).length)}</b></> }));
  const create = hasRole("operator") && (
    <a class="button main" data-key="c" href="/groups/new">
      {text.groupActions.create}
    </a>
  );
  return (
    <>
      <Heading title={TITLE} actions={create}>
        {fetched && t.count(all.length, all.reduce((sum, { counts }) => sum + (counts.vms ?? 0), 0))}
      </Heading>
      <Problems groups={all} />
      <div class="toolbar">
        <Filter label={t.filter} />
        <Choices name={c.state} current={filter} choices={choices} choose={(q) => setQuery({ q })} />
        {selected !== undefined && <Command line={novacron(allProjects("vm-group list"), [], { selector: selected })} />}
      </div>
      <Table name={TITLE} columns={COLUMNS} rows={rows} id={({ id }) => id} order="name" empty={<p>{!fetched ? text.vms.loading : all.length ? text.vms.none : t.none}</p>} />
    </>
  );
}
