// Tracks how current the dashboard's data is, and whether the cluster has a majority.
import { ApiError, poll, noQuorum } from "../api/call";
import type { Cluster, ListOperationsResponse, ListUseResponse, Node } from "../api/schema";
import { Cell } from "./cell";

/**
 * `waiting`: no data yet. `current`: recently confirmed by a majority. `frozen`: a node responds, but there is no majority.
 * `silent`: no node responds. `stalled`: nodes respond, but no events arrive.
 */
export type Freshness = "waiting" | "current" | "frozen" | "silent" | "stalled";

export const freshness = new Cell<Freshness>("waiting");
export const cluster = new Cell<Cluster | undefined>(undefined);

/** Polling intervals while the data is current, and otherwise. */
const POLL_INTERVAL_MS = 4000;
const FAST_POLL_INTERVAL_MS = 1000;
/** Timeouts for a read through a majority, and for one from a single node, which waits up to 3 s for its peers. */
const QUORUM_TIMEOUT_MS = 3000;
const NODE_TIMEOUT_MS = 4000;
const STALE = "freshness.stale=true";
/** Data older than this is shown as outdated. The event stream's keep-alive bookmarks arrive every 5 s. */
const OUTDATED_MS = 12_000;

/** Key of the last confirmation time in the tab's storage, so that a reload does not reset it. */
const STORAGE_KEY = "novacron-confirmed";
let confirmedAt = Number(sessionStorage.getItem(STORAGE_KEY) ?? 0);
const startedAt = Date.now();
let respondedAt = startedAt;
let lastEventAt = startedAt;
/** Creation time of the newest operation on a node without a majority. */
let newest = 0;
/** Names of the nodes that the responding node cannot reach. */
let unreachable = new Set<string>();
/** When each node was last known to run, by its name. */
const lastSeenAt = new Map<string, number>();

/** When the data was last confirmed, Unix ms; at least the time of the newest operation. 0 if unknown. */
export const asOf = () => (freshness.get() === "stalled" ? lastEventAt : Math.max(confirmedAt, newest));

/** Records that the event stream is alive. */
export function markStreamAlive(): void {
  lastEventAt = Date.now();
  if (freshness.get() === "stalled") updateFreshness();
}

/** The unreachable nodes, each with the time when it was last known to run. */
export const unreachableSince = (nodes: Node[] = []) => nodes.filter(({ name }) => unreachable.has(name)).map((node) => ({ node, since: lastSeenAt.get(node.name) }));

/** Whether too few voters are reachable for a majority. */
function isMinority({ nodes = [] }: Cluster): boolean {
  const voters = nodes.filter(({ role }) => role === "leader" || role === "voter");
  return voters.length > 0 && 2 * unreachableSince(voters).length >= voters.length;
}

let wake: () => void = () => undefined;
/** Polls the cluster at once, after a failure. */
export const pollNow = () => wake();

/** Polls the cluster's status for as long as the page is open. */
export async function monitorCluster(): Promise<void> {
  document.addEventListener("visibilitychange", pollNow);
  for (;;) {
    if (!document.hidden) updateFreshness(await pollCluster());
    await new Promise<void>((next) => {
      wake = next;
      setTimeout(next, freshness.get() === "current" ? POLL_INTERVAL_MS : FAST_POLL_INTERVAL_MS);
    });
  }
}

/** Polls once. Returns a single node's stale view if no majority responds. */
async function pollCluster(): Promise<Cluster | undefined> {
  try {
    const now = await poll<Cluster>("/v1/cluster", QUORUM_TIMEOUT_MS);
    confirmedAt = respondedAt = Date.now();
    sessionStorage.setItem(STORAGE_KEY, String(confirmedAt));
    for (const { name, role, silentMs } of now.nodes ?? []) if (role === "leader" || silentMs) lastSeenAt.set(name, confirmedAt - Number(silentMs ?? 0));
    unreachable = new Set();
    cluster.set(now);
    return undefined;
  } catch (error) {
    // A client error concerns only this request, not the cluster's health.
    if (error instanceof ApiError && error.status < 500) return undefined;
  }
  try {
    const staleView = await poll<Cluster>(`/v1/cluster?${STALE}`, NODE_TIMEOUT_MS);
    respondedAt = Date.now();
    // For host usage a node queries its peers, and so lists the unreachable ones.
    unreachable = new Set((await poll<ListUseResponse>(`/v1/use/hosts?${STALE}`, NODE_TIMEOUT_MS).catch((): ListUseResponse => ({}))).silent);
    if (!confirmedAt && !newest) {
      const { operations } = await poll<ListOperationsResponse>(`/v1/operations?page.pageSize=1&page.orderBy=created_at%20desc&${STALE}`, NODE_TIMEOUT_MS);
      newest = Date.parse(operations?.[0]?.createdAt ?? "") || 0;
    }
    return staleView;
  } catch {
    return undefined;
  }
}

/** Updates `freshness` from the times of the last responses, and from the view of a node without a majority. */
function updateFreshness(staleView?: Cluster): void {
  const old = (at: number) => Date.now() - at > OUTDATED_MS;
  if (staleView) {
    const leader = staleView.nodes?.find(({ name }) => name === staleView.leader);
    const leads = leader && !unreachable.has(leader.name);
    // Ignore a leader that is only slow. Show one that is unreachable, even if another is elected within seconds.
    if (!leads || !cluster.get() || old(confirmedAt)) cluster.set({ ...staleView, leader: leads ? staleView.leader : "" });
  }
  const frozen = staleView ? isMinority(staleView) || old(Math.max(confirmedAt, startedAt)) : freshness.get() === "frozen" && old(confirmedAt);
  freshness.set(old(respondedAt) ? "silent" : frozen ? "frozen" : old(lastEventAt) ? "stalled" : cluster.get() ? "current" : "waiting");
  noQuorum.set(freshness.get() === "frozen");
}
