// The overview: the cluster's health, and its problems by urgency.
import type { ListProvidersResponse } from "../../api/schema";
import { seesCluster } from "../../api/session";
import { useCell } from "../../live/cell";
import { alerts, hosts, operations, useHostsWithAllocation, vms } from "../../live/cluster";
import { asOf, cluster, unreachableSince, freshness } from "../../live/freshness";
import { useRows } from "../../live/rows";
import { text } from "../../text";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { Heading } from "../../ui/heading";
import { Outdated, age } from "../../ui/outdated";
import { StateIcon } from "../../ui/state";
import { ago, clockTime, now } from "../../ui/time";
import { isZone } from "../hosts/load";
import { OperationLine } from "../operations/line";
import { useProblems } from "./use-problems";
import { Capacity, HostMap, Nodes, Phases } from "./sections";
import { ProblemRow } from "./problem";

const t = text.overview;
const RECENT_MAX = 6;

export function Overview() {
  const clusterWide = seesCluster();
  const clusterInfo = useCell(cluster);
  const machines = useHostsWithAllocation();
  const guests = useRows(vms);
  const running = useRows(operations);
  const raised = useRows(alerts);
  const providers = useFetch<ListProvidersResponse>(clusterWide ? "/v1/providers" : undefined, { kinds: ["provider", "vm"], minIntervalMs: 4000 }).value?.providers ?? [];
  const state = useCell(freshness);
  useCell(now);
  const frozen = state === "frozen";
  const { ready, problems: found } = useProblems();
  const unreachable = unreachableSince(clusterInfo?.nodes);

  const own = machines.filter((host) => !isZone(host));
  const handled = raised.filter(({ state, acknowledgedBy, silence }) => state === "firing" && (acknowledgedBy || silence)).length;
  const recent = running.filter(({ parent }) => !parent).sort((a, b) => ((a.createdAt ?? "") < (b.createdAt ?? "") ? 1 : -1));
  const disconnected = state === "silent" || state === "stalled";
  const [headline, level, sign] = frozen
    ? [t.frozen, "critical", "critical"]
    : disconnected
      ? [t.unknown, "warning", "unknown"]
      : !ready
        ? [t.loading, "", ""]
        : found.length
          ? [t.problemCount(found.length), found[0]?.level ?? "", found[0]?.level ?? "warning"]
          : [t.healthy, "well", "done"];
  return (
    <div class="overview">
      <div class={`verdict ${level}`}>
        {sign && <StateIcon state={sign} />}
        <Heading title={headline} showsAge>
          {frozen ? (
            <p>
              {clusterInfo?.nodes && t.unreachable(unreachable.length, clusterInfo.nodes.length)} · <b>{t.guests}</b> · {t.from(asOf() ? clockTime(asOf()) : "", asOf() ? ago(new Date(asOf()).toISOString()) : "")}
            </p>
          ) : disconnected ? (
            <p>
              {state === "silent" ? text.freshness.silent : text.freshness.stalled} {age(asOf())}
            </p>
          ) : (
            clusterWide && clusterInfo && hosts.complete && <p>{t.sum(clusterInfo.leader ?? "", clusterInfo.fromLeader ? (clusterInfo.losable ?? 0) : undefined, own.filter(({ status }) => status === "ready").length, own.length, own.filter(({ status }) => status === "asleep").length)}</p>
          )}
        </Heading>
      </div>
      {!frozen && !disconnected && <Outdated />}
      {found.length > 0 && (
        <ul class="problems" aria-label={t.problems}>
          {found.map((problem) => (
            <ProblemRow key={problem.id} problem={problem} />
          ))}
        </ul>
      )}
      {handled > 0 && !frozen && (
        <p class="hint">
          <a href="/alerts">{t.handled(handled)}</a>
        </p>
      )}
      <div class="ledger">
        <div>
          {vms.complete && <Phases vms={guests} />}
          {clusterWide && hosts.complete && <HostMap hosts={own} />}
          {clusterWide && clusterInfo && <Nodes cluster={clusterInfo} />}
        </div>
        <div>
          {clusterWide && clusterInfo && <Capacity capacity={clusterInfo.capacity} providers={providers} />}
          {operations.complete && (
            <section>
              <h2>
                <a href="/operations">{t.recent}</a>
              </h2>
              <ul class="lately">
                {recent.slice(0, RECENT_MAX).map((operation) => (
                  <li key={operation.id}>
                    <OperationLine operation={operation} />
                  </li>
                ))}
                {!recent.length && <li class="hint">{t.nothing}</li>}
              </ul>
            </section>
          )}
        </div>
      </div>
      {frozen && <Command line={novacron("cluster status")} />}
    </div>
  );
}
