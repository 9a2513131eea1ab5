// The tables of the view of all clusters.
import type { ComponentChildren } from "preact";
import type { Alert, Host, Vm } from "../../api/schema";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { Labels } from "../../ui/facts";
import { State, vmState } from "../../ui/state";
import type { Column } from "../../ui/table";
import { Time } from "../../ui/time";
import { mib } from "../../ui/units";
import { alertState } from "../alerts/state";
import { hostState } from "../hosts/load";
import { HOST_COLUMNS, hostSearchData } from "../hosts/page";
import type { SearchData } from "../vms/filter";
import { searchData } from "../vms/matching";

const c = text.columns;

export type Row<T> = T & { cluster: string };

export interface List<T> {
  id: "vms" | "hosts" | "alerts";
  command: string;
  columns: Column<Row<T>>[];
  search: (row: T) => SearchData;
}

/** A link to a page of one cluster's own dashboard. With a target, the router leaves it to the browser. */
export const ClusterLink = ({ cluster, path = "/", children }: { cluster: string; path?: string; children: ComponentChildren }) => (
  <a href={`/v1/open?${new URLSearchParams({ cluster, path })}`} target="_self">
    {children}
  </a>
);

const plain = <T,>(id: string, name: string, value: (row: T) => string | undefined, share = 1): Column<T> => ({ id, name, share, wide: true, sortKey: (row) => value(row) ?? "", cell: value });

function firstColumns<T extends { name?: string }>(path: (row: T) => string, state: (row: T) => string): Column<Row<T>>[] {
  const link = (row: Row<T>) => (
    <ClusterLink cluster={row.cluster} path={path(row)}>
      {row.name || row.cluster}
    </ClusterLink>
  );
  return [
    { id: "name", name: c.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: link },
    { id: "cluster", name: text.everywhere.cluster, sortKey: ({ cluster }) => cluster, cell: ({ cluster }) => cluster },
    { id: "state", name: c.state, share: 1.2, sortKey: state, cell: (row) => <State state={state(row)} /> },
  ];
}

export const VMS: List<Vm> = {
  id: "vms",
  command: "vm list -A",
  search: searchData,
  columns: [
    ...firstColumns<Vm>(({ project, name }) => urlPath`/vms/${project}/${name}`, vmState),
    plain("host", c.host, ({ host }) => host, 1.4),
    plain("project", c.project, ({ project }) => project),
    { id: "cpus", name: c.cpus, share: 0.6, wide: true, number: true, sortKey: ({ spec }) => spec.vcpus, cell: ({ spec }) => spec.vcpus },
    { id: "memory", name: c.memory, share: 0.8, wide: true, number: true, sortKey: ({ spec }) => spec.memoryMib, cell: ({ spec }) => mib(spec.memoryMib) },
    plain("image", c.image, ({ spec }) => spec.image, 1.3),
    plain("address", c.address, ({ addresses }) => addresses?.join(", "), 1.4),
  ],
};

export const HOSTS: List<Host> = {
  id: "hosts",
  command: "host list",
  search: hostSearchData,
  columns: [
    ...firstColumns<Host>(({ name }) => urlPath`/hosts/${name}`, hostState),
    ...HOST_COLUMNS.filter(({ id }) => ["cpu", "memory", "disk"].includes(id)).map((column) => ({ ...column, wide: true })),
    { id: "vms", name: text.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms = 0 }) => vms, cell: ({ vms = 0 }) => vms },
    { id: "labels", name: c.labels, share: 1.6, wide: true, cell: ({ labels }) => <Labels labels={labels} /> },
  ],
};

export const ALERTS: List<Alert> = {
  id: "alerts",
  command: "alert list",
  search: (alert) => ({
    words: [alert.name, alert.summary, alert.rule].join(" ").toLowerCase(),
    fields: { state: alertState(alert), severity: alert.severity, rule: alert.rule },
  }),
  columns: [
    ...firstColumns<Alert>(({ name }) => urlPath`/alerts?q=${name}`, alertState),
    plain("severity", text.everywhere.severity, ({ severity }) => severity),
    plain("summary", text.alerts.summary, ({ summary, rule }) => summary || rule, 4),
    { id: "since", name: text.alerts.since, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => <Time at={beganAt} /> },
  ],
};
