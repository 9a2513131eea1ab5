// The overview: the cluster's health, and its problems by urgency.
import type { ListProvidersResponse } from "../../api/schema";
import { session } from "../../api/session";
import { useCell } from "../../live/cell";
import { alerts, hosts, operations, useFullHosts, vms } from "../../live/cluster";
import { asOf, cluster, missing, trust } from "../../live/known";
import { useRows } from "../../live/rows";
import { text } from "../../text";
import { useAsked } from "../../ui/asked";
import { Command, novacron } from "../../ui/command";
import { Heading } from "../../ui/heading";
import { Outdated, age } from "../../ui/outdated";
import { Sign } from "../../ui/state";
import { ago, clockTime, now } from "../../ui/time";
import { isZone } from "../hosts/load";
import { OperationLine } from "../operations/line";
import { useFound } from "./found";
import { Capacity, HostMap, Nodes, Phases } from "./parts";
import { ProblemRow } from "./problem";

const t = text.overview;
const LATELY = 6;

export function Overview() {
  const whole = !useCell(session)?.project;
  const known = useCell(cluster);
  const machines = useFullHosts();
  const guests = useRows(vms);
  const running = useRows(operations);
  const raised = useRows(alerts);
  const providers = useAsked<ListProvidersResponse>(whole ? "/v1/providers" : undefined, { kinds: ["provider"] }).value?.providers ?? [];
  const state = useCell(trust);
  useCell(now);
  const frozen = state === "frozen";
  const { ready, problems: found } = useFound();
  const gone = missing(known?.nodes);

  const own = machines.filter((host) => !isZone(host));
  const dealt = raised.filter(({ state, acknowledgedBy, silence }) => state === "firing" && (acknowledgedBy || silence)).length;
  const lately = running.filter(({ parent }) => !parent).sort((a, b) => ((a.createdAt ?? "") < (b.createdAt ?? "") ? 1 : -1));
  const silent = state === "silent" || state === "deaf";
  const [verdict, level, sign] = frozen
    ? [t.frozen, "critical", "critical"]
    : silent
      ? [t.unknown, "warning", "unknown"]
      : !ready
        ? [t.looking, "", ""]
        : found.length
          ? [t.wrong(found.length), found[0]?.level ?? "", found[0]?.level ?? "warning"]
          : [t.well, "well", "done"];
  return (
    <div class="overview">
      <div class={`verdict ${level}`}>
        {sign && <Sign state={sign} />}
        <Heading title={verdict} dated>
          {frozen ? (
            <p>
              {known?.nodes && t.unreachable(gone.length, known.nodes.length)} · <b>{t.guests}</b> · {t.from(asOf() ? clockTime(asOf()) : "", asOf() ? ago(new Date(asOf()).toISOString()) : "")}
            </p>
          ) : silent ? (
            <p>
              {state === "silent" ? text.known.silent : text.known.deaf} {age(asOf())}
            </p>
          ) : (
            whole && known && hosts.complete && <p>{t.sum(known.leader ?? "", known.fromLeader ? (known.losable ?? 0) : undefined, own.filter(({ status }) => status === "ready").length, own.length)}</p>
          )}
        </Heading>
      </div>
      {!frozen && !silent && <Outdated />}
      {found.length > 0 && (
        <ul class="problems" aria-label={t.problems}>
          {found.map((problem) => (
            <ProblemRow key={problem.id} problem={problem} />
          ))}
        </ul>
      )}
      {dealt > 0 && !frozen && (
        <p class="hint">
          <a href="/alerts">{t.dealt(dealt)}</a>
        </p>
      )}
      <div class="ledger">
        <div>
          {vms.complete && <Phases vms={guests} />}
          {whole && hosts.complete && <HostMap hosts={own} />}
          {whole && known && <Nodes cluster={known} />}
        </div>
        <div>
          {whole && hosts.complete && <Capacity hosts={machines} providers={providers} />}
          {operations.complete && (
            <section>
              <h2>
                <a href="/operations">{t.lately}</a>
              </h2>
              <ul class="lately">
                {lately.slice(0, LATELY).map((operation) => (
                  <li key={operation.id}>
                    <OperationLine operation={operation} />
                  </li>
                ))}
                {!lately.length && <li class="hint">{t.nothing}</li>}
              </ul>
            </section>
          )}
        </div>
      </div>
      {frozen && <Command line={novacron("cluster status")} />}
    </div>
  );
}
