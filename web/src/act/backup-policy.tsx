// Creates, changes and deletes policies for backups, replicas and scheduled snapshots.
import { change } from "../api/call";
import type { BackupPolicy } from "../api/schema";
import { edit } from "../edit/dialog";
import { urlPath } from "../nav/route";
import type { Setup } from "../pages/backups/data";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import { durationInput } from "../ui/time";

const t = text.backupPolicies;
const path = (name?: string) => urlPath`/v1/backup-policies/${name}`;

export const PERIODS = Object.keys(t.keep) as (keyof typeof t.keep)[];

/** Formats seconds as they are typed: `1d`. Empty for 0. */
export const interval = (seconds = 0) => (seconds ? durationInput(seconds * 1000) : "");

/** The only inputs that apply to replicas. */
const OF_REPLICAS = ["name", "project", "labels", "everySeconds", "paused", "maxAgeSeconds", "bandwidthMibPerSecond"];

/** Opens the dialog to change a policy for replicas, or to create one. */
export function setReplicaPolicy(policy?: BackupPolicy): void {
  edit({
    kind: "backup-policy",
    object: policy,
    title: policy ? t.change(policy.name ?? "") : text.replicas.addPolicy,
    only: (path) => OF_REPLICAS.includes(path) && (path !== "paused" || policy !== undefined),
    adjust: { everySeconds: { required: true }, maxAgeSeconds: { label: text.replicas.maxAge, hint: text.replicas.maxAgeHint } },
    initial: { everySeconds: "1m" },
    fixed: { replica: true },
    children: <p>{text.replicas.policyEffect}</p>,
  });
}

/** Opens the dialog to change a policy, or to create one. A policy never becomes one for replicas. */
export function setPolicy({ stores = [] }: Setup, policy?: BackupPolicy): void {
  if (policy?.replica) return setReplicaPolicy(policy);

  edit({
    kind: "backup-policy",
    object: policy,
    title: policy ? t.change(policy.name ?? "") : t.add,
    only: (path) => path !== "replica" && (path !== "paused" || policy !== undefined),
    adjust: { everySeconds: { required: true } },
    initial: { store: stores[0]?.name ?? "", everySeconds: "1d", timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone },
    children: <p>{policy ? t.changeEffect : t.addEffect}</p>,
  });
}

export function deletePolicy({ name = "", replica }: BackupPolicy): void {
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("backup-policy delete", [name])} run={() => change("DELETE", path(name))}>
      <p>{replica ? text.replicas.deleteEffect : t.deleteEffect}</p>
    </ActionDialog>,
  );
}
