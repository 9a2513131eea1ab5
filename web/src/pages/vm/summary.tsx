// A VM's usage, configuration and latest operations.
import { editVmNotes } from "../../act/notes";
import type { ListOperationsResponse, Vm } from "../../api/schema";
import { hasGrant, hasRole } from "../../api/session";
import { UsageCharts, useShowsForecast } from "../../chart/usage";
import { PageLink } from "../../nav/link";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { Command, inProject, novacron } from "../../ui/command";
import { Facts, Labels } from "../../ui/facts";
import { Notes } from "../../ui/notes";
import { Time, durationInput } from "../../ui/time";
import { mib, monthly, perHour, roundTrips } from "../../ui/units";
import { VmReplica } from "../backups/replicas";
import { Health } from "../groups/members";
import { OperationLine } from "../operations/line";

const t = text.vm;
const f = text.create.fields;
const RECENT_MAX = 5;

const StartOrder = ({ vm: { project, spec } }: { vm: Vm }) => (
  <>
    {spec.startDelaySeconds ? t.startsAfter(durationInput(spec.startDelaySeconds * 1000)) : t.after}{" "}
    {spec.failoverAfter?.map((name, index) => [index > 0 && ", ", <a href={urlPath`/vms/${project}/${name}`}>{name}</a>])}
    {!spec.startDelaySeconds && t.onlyFailovers}
  </>
);

export function Summary({ vm }: { vm: Vm }) {
  const spec = vm.spec ?? {};
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  // The cache has only the cluster's latest operations, which on a busy cluster cover a few minutes.
  const fetched = useFetch<ListOperationsResponse>(`/v1/operations?page.pageSize=${RECENT_MAX}&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] });
  const recent = fetched.value?.operations;
  const rules = [spec.placement?.hostLabels, spec.placement?.near, spec.placement?.apartFrom, spec.placement?.preferApartFrom].flatMap((labels = {}) => Object.entries(labels));
  const forecastCommand = novacron("vm forecast", [vm.name], { project: inProject(vm.project) });
  return (
    <div class={useShowsForecast() ? "" : "two"}>
      <UsageCharts path={urlPath`/v1/projects/${vm.project}/vms/${vm.id}`} id={vm.id} cpus={spec.vcpus} memoryBytes={(spec.memoryMib ?? 0) * 1024 * 1024} forecastCommand={forecastCommand} />
      <div>
        <Notes notes={spec.description} edit={hasRole("operator") ? () => editVmNotes(vm) : undefined} />
        {!hasGrant() && <VmReplica vm={vm} />}
        <section>
          <h2>{t.what}</h2>
          <Facts
            of={[
              [t.size, <a href={urlPath`/vms/${vm.project}/${vm.name}/hardware`}>{t.cpusAndMemory(spec.vcpus, mib(spec.memoryMib))}</a>],
              [f.image, spec.image],
              [t.addresses, vm.addresses?.join(", ")],
              [f.labels, Object.keys(spec.labels ?? {}).length > 0 && <Labels labels={spec.labels} />],
              [t.failover, text.create.failovers.find(([value]) => value === (spec.failover || "stay"))?.[1]],
              [t.runPolicy, text.create.runPolicies.find(([value]) => value === (spec.runPolicy || "on_failure"))?.[1]],
              [text.create.order, spec.failoverAfter && <StartOrder vm={vm} />],
              [t.rules, rules.length > 0 && <PageLink to={urlPath`/vms/${vm.project}/${vm.name}/placement`}>{rules.map(([key, value]) => `${key}=${value}`).join(", ")}</PageLink>],
              [f.countries, spec.placement?.countries?.join(", ")],
              [f.attested, spec.placement?.attested?.join(", ")],
              [f.latency, roundTrips(spec.placement?.latencyMs)],
              [t.protected, spec.deletionProtection && t.yes],
              [t.rented, vm.rental && `${vm.rental.machine}, ${perHour(vm.rental.priceMicrosPerHour)}`],
              [t.price, vm.costMicrosPerHour && `${perHour(vm.costMicrosPerHour)}, ${text.overview.month(monthly(vm.costMicrosPerHour))}`],
              [text.groups.health, vm.membership && <Health of={vm.membership} />],
              [text.vmSchedule.label, vm.schedule && `${vm.schedule.times} (${vm.schedule.timeZone ?? "UTC"})`],
              [t.until, spec.until && <Time at={spec.until} />],
              [text.columns.created, <Time at={vm.createdAt} />],
              [t.id, <code>{vm.id}</code>],
            ]}
          />
        </section>
        <section>
          <h2>
            <a href={urlPath`/vms/${vm.project}/${vm.name}/history`}>{t.recent}</a>
          </h2>
          <ul class="lately">
            {recent?.map((operation) => (
              <li key={operation.id}>
                <OperationLine operation={operation} />
              </li>
            ))}
            {recent?.length === 0 && <li class="hint">{text.overview.nothing}</li>}
          </ul>
        </section>
        <Command line={novacron("vm describe", [vm.name], { project: inProject(vm.project) })} />
      </div>
    </div>
  );
}
