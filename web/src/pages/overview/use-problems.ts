// Collects the cluster's problems, for the overview and its badge in the navigation.
import type { ListProvidersResponse } from "../../api/schema";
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

export function useProblems(): ProblemList {
  const clusterWide = !useCell(session)?.project;
  const clusterInfo = useCell(cluster);
  const state = useCell(freshness);
  const rows = { hosts: useRows(hosts), vms: useRows(vms), operations: useRows(operations), alerts: useRows(alerts) };
  const fetched = useFetch<ListProvidersResponse>(clusterWide ? "/v1/providers" : undefined, { kinds: ["provider"] });
  if (state === "frozen") return { ready: true, problems: majorityProblems(clusterInfo, unreachableSince(clusterInfo?.nodes)) };
  const ready = state === "current" && vms.complete && alerts.complete && operations.complete && hosts.complete;
  return { ready, problems: ready ? problems({ ...rows, cluster: clusterWide ? clusterInfo : undefined, providers: fetched.value?.providers ?? [] }) : [] };
}
