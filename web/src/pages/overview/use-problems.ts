// Collects the cluster's problems, for the overview and its badge in the navigation.
import type { ListBackupStatusesResponse, ListProvidersResponse, ListStoresResponse } from "../../api/schema";
import { session } from "../../api/session";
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
const BACKUPS_MIN_INTERVAL_MS = 10_000;

function useBackupStatuses(clusterWide: boolean): ListBackupStatusesResponse | undefined {
  const hasStore = useFetch<ListStoresResponse>(clusterWide ? "/v1/stores?page.pageSize=1" : undefined, { kinds: ["store"] }).value?.stores?.length;
  // A backup gets old without an event, but then an alert fires.
  const kinds = ["backup", "backup policy", "vm", "alert"];
  return useFetch<ListBackupStatusesResponse>(hasStore ? "/v1/projects/-/backup-statuses?page.pageSize=3" : undefined, { kinds, minIntervalMs: BACKUPS_MIN_INTERVAL_MS }).value;
}

export function useProblems(): ProblemList {
  const clusterWide = !useCell(session)?.project;
  const clusterInfo = useCell(cluster);
  const state = useCell(freshness);
  const rows = { hosts: useRows(hosts), vms: useRows(vms), operations: useRows(operations), alerts: useRows(alerts) };
  const fetched = useFetch<ListProvidersResponse>(clusterWide ? "/v1/providers" : undefined, { kinds: ["provider"] });
  const backups = useBackupStatuses(clusterWide);
  if (state === "frozen") return { ready: true, problems: majorityProblems(clusterInfo, unreachableSince(clusterInfo?.nodes)) };
  const ready = state === "current" && vms.complete && alerts.complete && operations.complete && hosts.complete;
  return { ready, problems: ready ? problems({ ...rows, backups, cluster: clusterWide ? clusterInfo : undefined, providers: fetched.value?.providers ?? [] }) : [] };
}
