// All networks, and the projects that still use their hosts' NAT.
import { addVlan, convertNat, createNetwork } from "../../act/network";
import type { Network, Project, Vm } from "../../api/schema";
import { hasRole, session } from "../../api/session";
import { hosts, vms } from "../../live/cluster";
import { groupBy } from "../../live/group";
import { useRows } from "../../live/rows";
import { useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Command, allProjects, novacron } from "../../ui/command";
import { Filter } from "../../ui/filter";
import { type Names, selector } from "../../ui/selector";
import { type Column, Table } from "../../ui/table";
import { count } from "../../ui/units";
import { SHOWN, Tasks } from "../backups/tasks";
import { matchesFilter, parse } from "../vms/filter";
import { keyOf } from "../vms/matching";
import { nameIn, networkPage, useNetworks, useProjects } from "./data";
import { Head } from "./head";

const t = text.networks;
const c = text.columns;
const NAMES: Names = { project: "project", kind: "kind" };

const prefixes = ({ vlan, prefixes = [] }: Network) => (vlan ? t.vlanOn(vlan.id, vlan.bridge) : prefixes.join(", "));
const joined = ({ project, joined = [] }: Network) => joined.map((other) => nameIn(project, other)).join(", ");

const COLUMNS: Column<Network>[] = [
  { id: "name", name: c.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ project, name }) => <a href={networkPage(project, name)}>{name}</a> },
  { id: "project", name: c.project, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "kind", name: t.kind, share: 0.7, wide: true, sortKey: ({ kind }) => kind, cell: ({ kind }) => t.kinds[kind] },
  { id: "prefixes", name: t.prefixes, share: 2, sortKey: prefixes, cell: (row) => <span title={prefixes(row)}>{prefixes(row)}</span> },
  { id: "joined", name: t.joined, share: 1.6, wide: true, cell: (row) => <span title={joined(row)}>{joined(row)}</span> },
  { id: "vms", name: text.pages.vms ?? "", share: 0.6, number: true, descending: true, sortKey: ({ vms }) => vms?.count ?? 0, cell: ({ vms }) => count(vms?.count) },
];

export function Networks() {
  const [all, projects] = [useNetworks(), useProjects()];
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter((row) =>
    matchesFilter(parts, { words: [row.name, row.project, row.kind, prefixes(row), row.ipv6, ...(row.routed ?? []), joined(row)].join(" ").toLowerCase(), fields: { project: row.project, kind: row.kind } }),
  );
  const selected = selector(parts, NAMES, all ?? [], rows);
  const actions = hasRole("operator") && (
    <>
      {hasRole("admin", "cluster") && (
        <button type="button" onClick={() => addVlan()}>
          {t.addVlan}
        </button>
      )}
      <button type="button" class="main" data-key="c" onClick={() => createNetwork()}>
        {t.add}
      </button>
    </>
  );
  return (
    <>
      <Head tab="networks" about={t.what} actions={actions} />
      <Conversions projects={projects ?? []} />
      <div class="toolbar">
        <Filter label={t.filter} />
        {selected !== undefined && <Command line={novacron(allProjects("network list"), [], { selector: selected })} />}
      </div>
      <Table name={t.parts.networks} columns={COLUMNS} rows={rows} id={keyOf} order="name" empty={<p>{!all ? text.vms.loading : all.length ? text.vms.none : t.none}</p>} />
    </>
  );
}

/** Whether a conversion could move the VM. One that may be rented always stays on its host's NAT. */
const isOnHostNat = ({ spec, nicAddresses = [] }: Vm) => !spec.rent && Boolean(spec.nics?.some(({ network }, position) => network === "nat" && !nicAddresses.some(({ nic = 0 }) => nic === position)));

/** Offers the conversion for the projects with the most VMs on their hosts' NAT. */
function Conversions({ projects }: { projects: Project[] }) {
  const byProject = groupBy(useRows(vms).filter(isOnHostNat), ({ project }) => project);
  // A project's members do not see hosts. Their preview says if no host can connect networks.
  const isPossible = useRows(hosts).some(({ link }) => link) || session.get()?.project;
  const found = projects.map(({ name, natSpansHosts }) => ({ name, natSpansHosts, left: byProject.get(name)?.length ?? 0 })).filter(({ natSpansHosts, left }) => isPossible && (left || !natSpansHosts));
  const tasks = found.sort((a, b) => b.left - a.left).slice(0, SHOWN).map(({ name, natSpansHosts, left }) => ({
    title: natSpansHosts ? text.conversion.rest(name, left) : text.conversion.title(name),
    level: "info" as const,
    effect: text.conversion.effect,
    actions: hasRole("admin") && (
      <button type="button" onClick={() => convertNat(name)}>
        {text.conversion.verb}
      </button>
    ),
  }));
  return <Tasks tasks={tasks} />;
}
