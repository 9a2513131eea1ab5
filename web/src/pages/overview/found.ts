// Collects the cluster's problems, for the overview and its badge in the navigation.
import type { ListProvidersResponse } from "../../api/schema";
import { session } from "../../api/session";
import { useCell } from "../../live/cell";
import { alerts, hosts, operations, vms } from "../../live/cluster";
import { cluster, missing, trust } from "../../live/known";
import { useRows } from "../../live/rows";
import { useAsked } from "../../ui/asked";
import { majorityProblems } from "./majority";
import { type Problem, problems } from "./problems";

interface Found {
  /** Whether all data that could show a problem has been loaded. */
  ready: boolean;
  problems: Problem[];
}

export function useFound(): Found {
  const whole = !useCell(session)?.project;
  const known = useCell(cluster);
  const state = useCell(trust);
  const rows = { hosts: useRows(hosts), vms: useRows(vms), operations: useRows(operations), alerts: useRows(alerts) };
  const asked = useAsked<ListProvidersResponse>(whole ? "/v1/providers" : undefined, { kinds: ["provider"] });
  if (state === "frozen") return { ready: true, problems: majorityProblems(known, missing(known?.nodes)) };
  const ready = state === "current" && vms.complete && alerts.complete && operations.complete && hosts.complete;
  return { ready, problems: ready ? problems({ ...rows, cluster: whole ? known : undefined, providers: asked.value?.providers ?? [] }) : [] };
}
