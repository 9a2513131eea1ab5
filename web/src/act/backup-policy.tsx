// Creates, changes and deletes policies for backups, replicas and scheduled snapshots.
import { ApiError, change } from "../api/call";
import type { BackupPolicy } from "../api/schema";
import { urlPath } from "../nav/route";
import type { Setup } from "../pages/backups/data";
import { fromLines, toLines, words } from "../pages/create/pairs";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import type { Group } from "../ui/groups";
import { durationInput, toMs } from "../ui/time";

const t = text.backupPolicies;
const DAY_S = 86_400;
const path = (name?: string) => urlPath`/v1/backup-policies/${name}`;

/** The fields of a retention, with their options in the CLI. */
const KEEP = { last: "keep-last", hours: "keep-hourly", days: "keep-daily", weeks: "keep-weekly", months: "keep-monthly", years: "keep-yearly" } as const;
export const PERIODS = Object.keys(KEEP) as (keyof typeof KEEP)[];

/** Formats seconds as they are typed: `1d`. Empty for 0. */
export const interval = (seconds = 0) => (seconds ? durationInput(seconds * 1000) : "");
const toSeconds = (typed = "") => toMs(typed) / 1000 || 0;
/** An interval needs its unit, because a plain number would be read as milliseconds. */
const intervalField = (name: string, label: string, seconds?: number, hint?: string): FieldSpec => ({ name, label, hint, value: interval(seconds), format: [/^\d+[smhd]$/, t.noInterval] });

type Options = [value: string, label: string][];

const fields = (policy: BackupPolicy, stores: Options): FieldSpec[] => [
  ...(policy.name ? [] : [{ name: "name", label: text.columns.name, required: true, path: "backupPolicy" }]),
  { name: "store", label: t.target, kind: "select", options: [...stores, ["", t.snapshots]], value: policy.store },
  { ...intervalField("everySeconds", t.every, policy.everySeconds), required: true },
  { name: "project", label: text.columns.project, value: policy.project, hint: text.policies.projectHint },
  { name: "labels", label: text.columns.labels, kind: "area", value: toLines(policy.labels), hint: t.labelsHint },
];

const bandwidthField = (policy: BackupPolicy): FieldSpec => ({ name: "bandwidthMibPerSecond", label: text.policies.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), placeholder: text.policies.unlimited });

const replicaFields = (policy: BackupPolicy): FieldSpec[] => [
  ...fields(policy, []).filter(({ name }) => name !== "store"),
  intervalField("maxAgeSeconds", text.replicas.maxAge, policy.maxAgeSeconds, text.replicas.maxAgeHint),
  bandwidthField(policy),
];

const groups = (policy: BackupPolicy, stores: Options): Group[] => [
  {
    id: "keep",
    title: t.keepGroup,
    fields: PERIODS.map((period) => ({ name: KEEP[period], label: t.keep[period], kind: "number", value: String(policy.keep?.[period] || ""), path: period === "last" ? "keep" : undefined })),
  },
  {
    id: "schedule",
    title: t.scheduleGroup,
    fields: [
      { name: "hours", label: t.hours, hint: t.hoursHint, value: policy.hours },
      { name: "timeZone", label: t.timeZone, value: policy.timeZone },
      intervalField("testEverySeconds", t.testEvery, policy.testEverySeconds, t.testEveryHint),
      { name: "testConsoleText", label: text.backupActions.consoleText, value: policy.testConsoleText, placeholder: "login:" },
      intervalField("maxAgeSeconds", t.maxAge, policy.maxAgeSeconds, t.maxAgeHint),
    ],
  },
  {
    id: "more",
    title: t.more,
    fields: [
      { name: "copyTo", label: t.copyTo, kind: "select", options: [["", t.noCopy], ...stores], value: policy.copyTo },
      bandwidthField(policy),
      { name: "skipDisks", label: t.skipDisks, hint: t.skipDisksHint, value: policy.skipDisks?.join(" ") },
      { name: "mustFreeze", label: text.snapshots.mustFreeze, kind: "check", value: policy.mustFreeze ? "true" : "" },
    ],
  },
];

const toPolicy = (before: BackupPolicy, v: Values): BackupPolicy => ({
  project: v.project,
  labels: fromLines(v.labels),
  store: v.store,
  replica: before.replica,
  copyTo: v.copyTo,
  everySeconds: toSeconds(v.everySeconds),
  hours: v.hours,
  timeZone: v.timeZone,
  keep: PERIODS.some((period) => v[KEEP[period]]) ? Object.fromEntries(PERIODS.map((period) => [period, Number(v[KEEP[period]])])) : undefined,
  skipDisks: words(v.skipDisks),
  bandwidthMibPerSecond: Number(v.bandwidthMibPerSecond),
  mustFreeze: v.mustFreeze === "true",
  maxAgeSeconds: toSeconds(v.maxAgeSeconds),
  testEverySeconds: toSeconds(v.testEverySeconds),
  testConsoleText: v.testConsoleText,
  testTimeoutSeconds: before.testTimeoutSeconds,
});

/** The command resets omitted options to their defaults, so it has them all. */
const command = (before: BackupPolicy, v: Values) =>
  novacron("backup-policy set", [before.name ?? v.name], {
    store: v.store,
    snapshots: !v.store && !before.replica,
    replica: before.replica,
    every: v.everySeconds,
    project: v.project,
    label: (v.labels ?? "").split("\n"),
    ...Object.fromEntries(Object.values(KEEP).map((option) => [option, v[option]])),
    hours: v.hours,
    "time-zone": v.timeZone,
    "test-every": v.testEverySeconds,
    "test-console-text": v.testConsoleText,
    "test-timeout": interval(before.testTimeoutSeconds),
    "max-age": v.maxAgeSeconds,
    "copy-to": v.copyTo,
    bandwidth: v.bandwidthMibPerSecond,
    "skip-disk": words(v.skipDisks),
    "must-freeze": v.mustFreeze === "true",
  });

/** Opens the dialog to change a policy, or to create one if it is absent or has no name. */
export function setPolicy({ stores = [], policies = [] }: Setup, existing?: BackupPolicy): void {
  const policy = existing ?? { store: stores[0]?.name, everySeconds: DAY_S, timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  const options: Options = stores.map(({ name = "" }) => [name, name]);
  openDialog(
    <ActionDialog
      title={policy.name ? t.change(policy.name) : policy.replica ? text.replicas.addPolicy : t.add}
      verb={text.form.save}
      fields={policy.replica ? replicaFields(policy) : fields(policy, options)}
      groups={policy.replica ? [] : groups(policy, options)}
      command={(values) => command(policy, values)}
      run={async (values) => {
        // The call would replace the other policy, and apply the new retention to its backups.
        if (policies.some(({ name }) => name === values.name)) throw ApiError.invalid("backupPolicy", t.exists);
        await change("PUT", path(policy.name ?? values.name), { policy: toPolicy(policy, values) });
      }}
    >
      <p>{policy.replica ? text.replicas.policyEffect : existing ? t.changeEffect : t.addEffect}</p>
    </ActionDialog>,
  );
}

export function deletePolicy({ name = "", replica }: BackupPolicy): void {
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("backup-policy delete", [name])} run={() => change("DELETE", path(name))}>
      <p>{replica ? text.replicas.deleteEffect : t.deleteEffect}</p>
    </ActionDialog>,
  );
}
