// Collects the cluster's problems, for the overview and its badge in the navigation.
import type { CapacityForecast, ListBackupStatusesResponse, ListProvidersResponse, ListStandbysResponse } from "../../api/schema";
import { hasGrant, seesCluster } from "../../api/session";
import { useCell } from "../../live/cell";
import { alerts, hosts, operations, vms } from "../../live/cluster";
import { cluster, unreachableSince, freshness } from "../../live/freshness";
import { useRows } from "../../live/rows";
import { useFetch } from "../../ui/fetch";
import { majorityProblems } from "./majority";
import { type Problem, problems } from "./problems";

interface ProblemList {
  /** Whether all data that could show a problem has been loaded. */
  ready: boolean;
  problems: Problem[];
}

/** A node reads all its VMs for the statuses, and every open page asks. */
const MIN_INTERVAL_MS = 10_000;
/** Capacity and the age of copies change without events. */
const POLL_MS = 60_000;

/** Fetches what the pages Backups, Capacity and Recovery judge. */
function useFindings(clusterWide: boolean) {
  // A backup gets old without an event, but then an alert fires.
  const kinds = ["backup", "backup policy", "vm", "alert"];
  const backups = useFetch<ListBackupStatusesResponse>("/v1/projects/-/backup-statuses?page.pageSize=3", { kinds, minIntervalMs: MIN_INTERVAL_MS });
  const capacity = useFetch<CapacityForecast>(clusterWide ? "/v1/capacity" : undefined, { pollMs: POLL_MS });
  const standbys = useFetch<ListStandbysResponse>(hasGrant() ? undefined : "/v1/standbys", { kinds: ["standby", "alert"], minIntervalMs: MIN_INTERVAL_MS, pollMs: POLL_MS });
  const isLoaded = [backups, ...(hasGrant() ? [] : [standbys]), ...(clusterWide ? [capacity] : [])].every(({ value, error }) => value || error);
  return { isLoaded, backups: backups.value, capacity: capacity.value, standbys: standbys.value?.standbys };
}

export function useProblems(): ProblemList {
  const clusterWide = seesCluster();
  const clusterInfo = useCell(cluster);
  const state = useCell(freshness);
  const rows = { hosts: useRows(hosts), vms: useRows(vms), operations: useRows(operations), alerts: useRows(alerts) };
  const fetched = useFetch<ListProvidersResponse>(clusterWide ? "/v1/providers" : undefined, { kinds: ["provider"] });
  const { isLoaded, ...findings } = useFindings(clusterWide);
  if (state === "frozen") return { ready: true, problems: majorityProblems(clusterInfo, unreachableSince(clusterInfo?.nodes)) };
  const ready = state === "current" && isLoaded && vms.complete && alerts.complete && operations.complete && hosts.complete;
  return { ready, problems: ready ? problems({ ...rows, ...findings, cluster: clusterWide ? clusterInfo : undefined, providers: fetched.value?.providers ?? [] }) : [] };
}
