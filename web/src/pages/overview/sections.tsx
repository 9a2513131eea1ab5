// The overview's sections: VM phases, capacity, hosts and nodes.
import type { Amounts, Cluster, ClusterCapacity, Host, Provider, Vm } from "../../api/schema";
import { hasGrant, hasRole, session } from "../../api/session";
import { unreachableSince } from "../../live/freshness";
import { urlPath } from "../../nav/route";
import { text } from "../../text";
import { Bar, Meter } from "../../ui/meter";
import { StateIcon, State, appearance, vmState } from "../../ui/state";
import { clockTime } from "../../ui/time";
import { count, decimal, mib, perHour, perMonth, percent, roundMoney } from "../../ui/units";
import { monthName, useCosts } from "../cost/use-costs";
import { hostState, load } from "../hosts/load";
import { nodeState, unreachableNodes } from "./problems";

const t = text.overview;

/** Display order, from running to not running. */
const ORDER = ["running", "creating", "starting", "migrating", "restarting", "pausing", "paused", "stopping", "suspended", "stopped", "passive", "deleting", "pending", "failed", "unknown"];

/** The number of VMs in each phase, as a stacked bar and as links. */
export function Phases({ vms }: { vms: Vm[] }) {
  const counts = new Map<string, number>();
  for (const phase of vms.map(vmState)) counts.set(phase, (counts.get(phase) ?? 0) + 1);
  const rows = [...counts].sort(([a], [b]) => ORDER.indexOf(a) - ORDER.indexOf(b));
  return (
    <section class="phases">
      <h2>
        <a href="/vms">{t.vms(vms.length)}</a>
      </h2>
      <div class="stack" aria-hidden="true">
        {rows.map(([phase, part]) => (
          <span key={phase} class={appearance(phase)[0]} style={{ flexGrow: `${part}` }} />
        ))}
      </div>
      <ul>
        {rows.map(([phase, part]) => (
          <li key={phase}>
            <a href={`/vms?q=state:${phase}`}>
              <b>{count(part)}</b> <State state={phase} />
            </a>
          </li>
        ))}
      </ul>
      {!vms.length && hasRole("operator") && <a href="/vms/new">{text.create.first}</a>}
      {!hasGrant() && session.get()?.project && <ExpectedCost />}
    </section>
  );
}

const RESOURCES: [label: string, field: keyof Amounts, format: (amount: number) => string][] = [
  [t.cpus, "cpuMillicores", (millicores) => decimal(millicores / 1000)],
  [t.memory, "memoryMib", mib],
  [t.disk, "diskMib", mib],
];

function OwnCapacity({ capacity: { physical, bookable, allocated, closedHosts = 0, reserveHosts = 0 } }: { capacity: ClusterCapacity }) {
  const [cpus = "", memory = "", disk = ""] = RESOURCES.map(([, field, format]) => format(Number(physical?.[field] ?? 0)));
  return (
    <>
      {RESOURCES.map(([label, field, format]) => {
        const [part, whole] = [Number(allocated?.[field] ?? 0), Number(bookable?.[field] ?? 0)];
        return <Meter key={field} label={label} part={part} whole={whole} caption={t.of(format(part), format(whole))} />;
      })}
      <p class="hint">
        {t.physical(cpus, memory, disk)} {t.bookable(closedHosts, reserveHosts)}
      </p>
    </>
  );
}

/** The capacity of the cluster's own hosts, and the cost of rented machines. */
export function Capacity({ capacity, providers }: { capacity?: ClusterCapacity; providers: Provider[] }) {
  const cost = providers.reduce((total, provider) => total + Number(provider.costMicrosPerHour ?? 0), 0);
  const machines = providers.reduce((total, provider) => total + (provider.machines ?? 0), 0);
  return (
    <section>
      <h2>{t.capacity}</h2>
      {capacity && <OwnCapacity capacity={capacity} />}
      {providers.length > 0 && (
        <p class="rented">
          <a href="/providers">{t.rented(machines)}</a>
          {machines > 0 && (
            <>
              {" "}
              {perHour(cost)} <small>{t.month(perMonth(cost))}</small>
            </>
          )}
        </p>
      )}
      <ExpectedCost />
    </section>
  );
}

/** The expected cost of this month, if there is any. */
function ExpectedCost() {
  const costs = useCosts({ by: "provider" }, true).value;
  if (!costs?.expectedMicros) return null;
  return (
    <p class="rented">
      <a href="/cost">{t.expected(roundMoney(costs.expectedMicros), monthName(costs.month))}</a>
    </p>
  );
}

/** Hosts up to this number have their names on the map. */
const NAMED_MAX = 24;

/** A tile for each host, with its state and load. */
export function HostMap({ hosts }: { hosts: Host[] }) {
  const sorted = [...hosts].sort((a, b) => ((a.name ?? "") < (b.name ?? "") ? -1 : 1));
  const named = hosts.length <= NAMED_MAX;
  return (
    <section class="host-map">
      <h2>
        <a href="/hosts">{t.hosts(hosts.length)}</a>
      </h2>
      <ul class={named ? "named" : "many"}>
        {sorted.map((host) => (
          <li key={host.id}>
            <a href={urlPath`/hosts/${host.name}`} title={t.hostTitle(host.name ?? "", host.vms ?? 0, percent(load(host), 1))}>
              <StateIcon state={hostState(host)} />
              <span class="name">{host.name}</span>
              {hostState(host) !== "ready" && <span class="unseen">{text.states[hostState(host)] ?? hostState(host)}</span>}
              <Bar share={load(host)} />
              <span class="share">{host.status === "lost" || host.status === "asleep" ? text.states[host.status] : percent(load(host), 1)}</span>
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}

export function Nodes({ cluster }: { cluster: Cluster }) {
  const unreachable = unreachableNodes(cluster);
  const since = new Map(unreachableSince(cluster.nodes).flatMap(({ node, since }) => (since ? [[node, since] as const] : [])));
  return (
    <section>
      <h2>
        <a href="/settings/nodes">{t.nodes(cluster.nodes?.length ?? 0)}</a>
      </h2>
      <ul class="nodes">
        {cluster.nodes?.map((node) => (
          <li key={node.id}>
            <State state={unreachable.includes(node) ? "silent" : nodeState(node)} word={node.name} />
            <span>{unreachable.includes(node) ? text.states.silent : cluster.leader ? text.states[nodeState(node)] : t.answers}</span>
            <small>{since.has(node) ? t.since(clockTime(since.get(node) ?? 0)) : `${t.disk} ${percent(node.diskUsedPercent ?? 0, 100)}`}</small>
          </li>
        ))}
      </ul>
    </section>
  );
}
