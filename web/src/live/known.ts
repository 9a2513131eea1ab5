// Tracks how current the dashboard's data is, and whether the cluster has a majority.
import { Refusal, glance, undecided } from "../api/call";
import type { Cluster, ListOperationsResponse, ListUseResponse, Node } from "../api/schema";
import { Cell } from "./cell";

/**
 * `waiting`: no data yet. `current`: recently confirmed by a majority. `frozen`: a node responds, but there is no majority.
 * `silent`: no node responds. `deaf`: nodes respond, but no events arrive.
 */
export type Trust = "waiting" | "current" | "frozen" | "silent" | "deaf";

export const trust = new Cell<Trust>("waiting");
export const cluster = new Cell<Cluster | undefined>(undefined);

/** Polling intervals while the data is current, and otherwise. */
const PAUSE_MS = 4000;
const SOON_MS = 1000;
/** Timeouts for a read through a majority, and for one from a single node, which waits up to 3 s for its peers. */
const MAJORITY_MS = 3000;
const NODE_MS = 4000;
const STALE = "freshness.stale=true";
/** Data older than this is shown as outdated. Bookmarks arrive every 5 s. */
const OLD_MS = 12_000;

/** Key of the last confirmation time in the tab's storage, so that a reload does not reset it. */
const KEPT = "novacron-confirmed";
let confirmed = Number(sessionStorage.getItem(KEPT) ?? 0);
const begun = Date.now();
let answered = begun;
let heard = begun;
/** Creation time of the newest operation on a node without a majority. */
let newest = 0;
/** Names of the nodes that the responding node cannot reach. */
let silent = new Set<string>();
/** When each node was last known to run, by its name. */
const ran = new Map<string, number>();

/** When the data was last confirmed, Unix ms; at least the time of the newest operation. 0 if unknown. */
export const asOf = () => (trust.get() === "deaf" ? heard : Math.max(confirmed, newest));

/** Records that the event stream is alive. */
export function hear(): void {
  heard = Date.now();
  if (trust.get() === "deaf") judge();
}

/** The unreachable nodes, each with the time when it was last known to run. */
export const missing = (nodes: Node[] = []) => nodes.filter(({ name }) => silent.has(name)).map((node) => ({ node, since: ran.get(node.name) }));

/** Whether too few voters are reachable for a majority. */
function isMinority({ nodes = [] }: Cluster): boolean {
  const voters = nodes.filter(({ role }) => role === "leader" || role === "voter");
  return voters.length > 0 && 2 * missing(voters).length >= voters.length;
}

let wake: () => void = () => undefined;
/** Polls the cluster at once, after a failure. */
export const askNow = () => wake();

/** Polls the cluster's status for as long as the page is open. */
export async function followCluster(): Promise<void> {
  document.addEventListener("visibilitychange", askNow);
  for (;;) {
    if (!document.hidden) judge(await ask());
    await new Promise<void>((next) => {
      wake = next;
      setTimeout(next, trust.get() === "current" ? PAUSE_MS : SOON_MS);
    });
  }
}

/** Polls once. Returns a single node's stale view if no majority responds. */
async function ask(): Promise<Cluster | undefined> {
  try {
    const now = await glance<Cluster>("/v1/cluster", MAJORITY_MS);
    confirmed = answered = Date.now();
    sessionStorage.setItem(KEPT, String(confirmed));
    for (const { name, role, silentMs } of now.nodes ?? []) if (role === "leader" || silentMs) ran.set(name, confirmed - Number(silentMs ?? 0));
    silent = new Set();
    cluster.set(now);
    return undefined;
  } catch (error) {
    // A client error concerns only this request, not the cluster's health.
    if (error instanceof Refusal && error.status < 500) return undefined;
  }
  try {
    const alone = await glance<Cluster>(`/v1/cluster?${STALE}`, NODE_MS);
    answered = Date.now();
    // For host usage a node queries its peers, and so lists the unreachable ones.
    silent = new Set((await glance<ListUseResponse>(`/v1/use/hosts?${STALE}`, NODE_MS).catch((): ListUseResponse => ({}))).silent);
    if (!confirmed && !newest) {
      const { operations } = await glance<ListOperationsResponse>(`/v1/operations?page.pageSize=1&page.orderBy=created_at%20desc&${STALE}`, NODE_MS);
      newest = Date.parse(operations?.[0]?.createdAt ?? "") || 0;
    }
    return alone;
  } catch {
    return undefined;
  }
}

/** Updates `trust` from the times of the last responses, and from the view of a node without a majority. */
function judge(alone?: Cluster): void {
  const old = (at: number) => Date.now() - at > OLD_MS;
  if (alone) {
    const leader = alone.nodes?.find(({ name }) => name === alone.leader);
    const leads = leader && !silent.has(leader.name);
    // Ignore a leader that is only slow. Show one that is unreachable, even if another is elected within seconds.
    if (!leads || !cluster.get() || old(confirmed)) cluster.set({ ...alone, leader: leads ? alone.leader : "" });
  }
  const frozen = alone ? isMinority(alone) || old(Math.max(confirmed, begun)) : trust.get() === "frozen" && old(confirmed);
  trust.set(old(answered) ? "silent" : frozen ? "frozen" : old(heard) ? "deaf" : cluster.get() ? "current" : "waiting");
  undecided.set(trust.get() === "frozen");
}
