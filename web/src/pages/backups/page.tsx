// The page Backups: which VMs are not safe and what to do, then VMs, policies, stores and restores.
import type { BackupStatus } from "../../api/schema";
import { hasGrant, seesCluster, session } from "../../api/session";
import type { PageProps } from "../../nav/pages";
import { text } from "../../text/more";
import { Heading } from "../../ui/heading";
import { StateIcon } from "../../ui/state";
import { Tabs } from "../../ui/tabs";
import { bytes } from "../../ui/units";
import { type Setup, useSetup, useStatuses } from "./data";
import { Deleted } from "./deleted";
import { Policies } from "./policies";
import { Replicas } from "./replicas";
import { Restores } from "./restores";
import { Statuses } from "./statuses";
import { Stores } from "./stores";
import { Tasks, useTasks } from "./tasks";

const t = text.backups;
const TITLE = text.pages.backups ?? "";

export function BackupsPage({ names: [part] }: PageProps) {
  const tabs: (keyof typeof t.parts)[] = hasGrant() ? ["vms", "restores"] : session.get()?.project ? ["vms", "deleted", "replicas", "restores"] : ["vms", "deleted", "replicas", "policies", "stores", "restores"];
  const tab = tabs.find((id) => id === part) ?? "vms";
  const statuses = useStatuses();
  const setup = useSetup();
  const [title, sign] = statuses ? headline(statuses) : [TITLE];
  return (
    <>
      <div class="verdict">
        {sign && <StateIcon state={sign} />}
        <Heading title={title}>{statuses ? <p>{summary(statuses, setup)}</p> : text.footer.connecting}</Heading>
      </div>
      <Tasks tasks={useTasks(statuses ?? [], setup)} />
      <Tabs label={TITLE} base="/backups" current={tab} tabs={tabs.map((id) => [id, t.parts[id]])} />
      {tab === "vms" && statuses && <Statuses statuses={statuses} setup={setup} />}
      {tab === "deleted" && <Deleted />}
      {tab === "replicas" && <Replicas />}
      {tab === "policies" && <Policies setup={setup} />}
      {tab === "stores" && <Stores stores={setup.stores} />}
      {tab === "restores" && <Restores />}
    </>
  );
}

const countIn = (statuses: BackupStatus[], ...states: string[]) => statuses.filter(({ state = "" }) => states.includes(state)).length;

/** Counts the VMs in the worst state that occurs. */
function headline(statuses: BackupStatus[]): [title: string, sign?: string] {
  const [missing, failed, pending, recent] = ["missing", "failed_test", "pending", "recent"].map((state) => countIn(statuses, state));
  if (missing) return [t.missing(missing), "critical"];
  if (failed) return [t.failedTests(failed), "critical"];
  if (pending) return [t.pending(pending), "underway"];
  return recent ? [t.safe, "done"] : [t.nothing];
}

function summary(statuses: BackupStatus[], { stores = [] }: Setup): string {
  const exempt = countIn(statuses, "exempt");
  const needed = statuses.length - exempt;
  const parts = [
    needed && t.recent(countIn(statuses, "recent", "failed_test"), needed),
    needed && t.tested(statuses.filter(({ state, testedAt }) => testedAt && state !== "exempt").length),
    exempt && t.exempted(exempt),
    stores.length && t.stored(bytes(stores.reduce((sum, { usedBytes = 0 }) => sum + Number(usedBytes), 0)), stores.length),
    !seesCluster() && t.managed,
  ];
  return parts.filter(Boolean).join(" · ");
}
