// The dashboard's cache of the cluster's objects: listed once, then updated by events.
import { useEffect } from "preact/hooks";
import { get, lastSeen } from "../api/call";
import { seesCluster, session } from "../api/session";
import type { Alert, Change, Currency, Event, Host, Operation, Project, Vm } from "../api/schema";
import { setPriceCurrency } from "../ui/units";
import { Cell } from "./cell";
import { monitorCluster, freshness } from "./freshness";
import { Rows, older, useRows } from "./rows";
import { watch } from "./watch";

export const alertId = (alert: Alert) => alert.id ?? "";

export const vms = new Rows<Vm>((vm) => vm.id ?? "");
const hostId = (host: Host) => host.id ?? "";
export const hosts = new Rows<Host>(hostId);
export const operations = new Rows<Operation>((operation) => operation.id ?? "");
export const alerts = new Rows<Alert>(alertId);

/** With more VMs than this, the table filters on the server. */
export const VMS_MAX = 20_000;
const PAGE = 1000;
/** Ended operations to keep, for the footer and the recent history. */
const ENDED_MAX = 1000;
/** Delay before a failed listing is retried. */
const RETRY_DELAY_MS = 2000;

let named: { of: Host[]; byName: Map<string, Host> } = { of: [], byName: new Map() };
/** Finds a cached host by name. The index is rebuilt when the hosts change. */
export function hostNamed(name = ""): Host | undefined {
  const all = hosts.list();
  if (named.of !== all) named = { of: all, byName: new Map(all.map((host) => [host.name ?? "", host])) };
  return named.byName.get(name);
}

/** Finds a cached VM by name. */
export const vmNamed = (project?: string, name?: string) => vms.list().find((vm) => vm.name === name && vm.project === project);

/** A change counter for each kind of object. Pages refetch when it changes. */
const changes = new Map<string, Cell<number>>();
/** Returns the counter that rises with each change to an object of this kind. */
export function changesOf(kind: string): Cell<number> {
  const known = changes.get(kind) ?? new Cell(0);
  changes.set(kind, known);
  return known;
}

/** Starts polling the cluster's status, and filling the cache from lists and events. */
export function start(): void {
  void monitorCluster();
  void follow();
  let before = freshness.get();
  freshness.listen(() => {
    // Refetch after an outage: pages have stale data.
    if (freshness.get() === "current" && before !== "waiting") invalidateAll();
    before = freshness.get();
  });
}

async function follow(): Promise<void> {
  while (!(await listAll().then(() => true, () => false))) await new Promise((again) => setTimeout(again, RETRY_DELAY_MS));
  await watch(applyEvent, listAll);
}

/** Makes all pages refetch their data. */
function invalidateAll(): void {
  for (const kind of changes.values()) kind.set(kind.get() + 1);
}

type Page<T> = { revision?: string; nextPageToken?: string } & Record<string, T[] | string | undefined>;

/** Reads all lists. The watch resumes from the oldest list's revision, and newer rows are kept. */
async function listAll(): Promise<void> {
  const project = session.get()?.project;
  const clusterWide = seesCluster();
  const open = "page.filter=done!%3Dtrue";
  const recent = "page.orderBy=created_at%20desc";
  // Operations that ran before an interruption may have ended since.
  operations.retain(({ done }) => Boolean(done));
  // The credential of a project may not read the currency, but its budget names it.
  const currency = project ? get<Project>(`/v1/projects/${project}`).then(({ budget }) => budget?.currency) : clusterWide ? get<Currency>("/v1/currency").then(({ code }) => code) : undefined;
  void currency?.then(setPriceCurrency, () => undefined);
  const revisions = await Promise.all([
    clusterWide ? list(hosts, "/v1/hosts", "hosts") : hosts.finish(false),
    list(alerts, "/v1/alerts", "alerts"),
    list(operations, "/v1/operations", "operations", open),
    list(operations, "/v1/operations", "operations", "page.filter=status%3Dstuck"),
    list(operations, "/v1/operations", "operations", recent, 200),
    list(vms, "/v1/projects/-/vms", "vms", "", VMS_MAX),
  ]);
  const known = revisions.filter((revision): revision is string => Boolean(revision));
  if (known.length) lastSeen.revision = known.reduce((a, b) => (older(b, a) ? b : a));
  // Data fetched before this revision may have changed without an event, so refetch it.
  invalidateAll();
}

async function list<T extends { etag?: string }>(rows: Rows<T>, path: string, name: string, query = "", limit = 100_000): Promise<string | undefined> {
  const listed = new Set<T>();
  const size = Math.min(limit, PAGE);
  let first: string | undefined;
  let token = "";
  do {
    const page: Page<T> = await get(`${path}?page.pageSize=${size}&page.pageToken=${encodeURIComponent(token)}&${query}`);
    const found = (page[name] as T[] | undefined) ?? [];
    found.forEach((row) => listed.add(row));
    rows.put(found);
    first ??= page.revision;
    token = page.nextPageToken ?? "";
  } while (token && listed.size < limit);
  // Drop rows that are no longer listed. Filtered lists, such as those of operations, only add rows.
  if (!query) rows.retain((row) => listed.has(row) || older(first, row.etag));
  rows.finish(Boolean(token));
  return first;
}

function applyEvent(event: Event): void {
  for (const change of event.changes ?? []) {
    store(change);
    // Finished operations count too: capacity that a migration held is freed when it ends.
    outdated ||= change.kind === "vm" || change.kind === "volume" || Boolean(change.operation?.done);
    const kind = changesOf(change.kind ?? "");
    kind.set(kind.get() + 1);
  }
  // A VM's price changes with that of its host, without an event of its own.
  if (event.changes?.some(({ kind }) => kind === "host price" || kind === "power price")) void list(vms, "/v1/projects/-/vms", "vms", "", VMS_MAX).catch(() => undefined);
}

function store(change: Change): void {
  const id = change.object ?? "";
  if (change.vm) vms.put([change.vm]);
  else if (change.host) storeHost(change.host);
  else if (change.alert) alerts.put([change.alert]);
  else if (change.operation) storeOperation(change.operation);
  else if (change.deleted && change.kind === "vm") vms.remove(id);
  else if (change.deleted && change.kind === "host") hosts.remove(id);
  else if (change.deleted && change.kind === "alert") alerts.remove(id);
}

/** A VM's phase depends on its host's status, but only the host gets an event. So list its VMs again. */
function storeHost(host: Host): void {
  const before = hosts.get(host.id ?? "")?.status;
  hosts.put([host]);
  if (before === undefined || before === host.status) return;
  const filter = encodeURIComponent(`host=${host.name}`);
  void list(vms, "/v1/projects/-/vms", "vms", `page.filter=${filter}`, VMS_MAX).catch(() => undefined);
}

/** Whether hosts' allocations may have changed since the last listing. They follow from VMs and volumes, without host events. */
let outdated = false;
const ALLOCATION_POLL_MS = 5000;
/** Limits each tab to fetching 20 hosts a second on average. */
const POLL_MS_PER_HOST = 50;

/** Returns the hosts, and keeps their allocations current by polling. */
export function useHostsWithAllocation(): Host[] {
  const all = useRows(hosts);
  const interval = Math.max(ALLOCATION_POLL_MS, all.length * POLL_MS_PER_HOST);
  useEffect(() => {
    void refreshAllocations();
    const clock = setInterval(refreshAllocations, interval);
    return () => clearInterval(clock);
  }, [interval]);
  return all;
}

async function refreshAllocations(): Promise<void> {
  if (!outdated || document.hidden || !seesCluster()) return;
  outdated = false;
  const now = new Rows(hostId);
  await list(now, "/v1/hosts", "hosts").catch(() => (outdated = true));
  // Skip a host with a new etag: its event must see the old status to refresh the host's VMs.
  hosts.put(now.list().filter((host) => host.etag === hosts.get(hostId(host))?.etag));
}

function storeOperation(operation: Operation): void {
  operations.put([operation]);
  if (operations.size < 2 * ENDED_MAX) return;
  const ended = operations.list().filter((row) => row.done).sort((a, b) => ((a.endedAt ?? "") < (b.endedAt ?? "") ? 1 : -1));
  const kept = new Set(ended.slice(0, ENDED_MAX));
  operations.retain((row) => !row.done || row.status === "stuck" || kept.has(row));
}
