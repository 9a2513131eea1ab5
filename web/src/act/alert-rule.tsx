// Actions to set and delete alert rules, and to end silences.
import { change } from "../api/call";
import type { AlertRule, Silence } from "../api/schema";
import { urlPath } from "../nav/route";
import { fromLines, toLines } from "../pages/create/pairs";
import { showNotice } from "../shell/notice";
import { text } from "../text";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";

const t = text.alerts;
const SIGNALS =
  "vm-down vm-running host-up silent-voters losable-voters stuck-operations queue-age-s disk-used-percent sync-ms certificate-days credential-days clock-skew-ms canary-failures provider-refused provider-on-hold zone-unattended pool-used-percent pool-silent-hosts host-disk-used-percent emergency-access budget-used-percent prices-doubted vm-misplaced host-network-problem unreachable-peers vm-group-short vm-group-rolled-back".split(" ");

const fields = (rule: AlertRule): FieldSpec[] => [
  { name: "name", label: text.columns.name, required: true, value: rule.name, path: "alertRule" },
  { name: "signal", label: t.signal, kind: "select", options: SIGNALS.map((signal) => [signal, signal]), value: rule.signal ?? "vm-down" },
  { name: "test", label: t.test, kind: "select", options: t.testNames, value: rule.test ?? "above" },
  { name: "value", label: t.value, kind: "number", value: rule.value ?? "0" },
  { name: "within", label: t.within, kind: "number", hint: t.withinHint, value: String(Number(rule.withinMs ?? 3_600_000) / 1000), path: "withinMs" },
  { name: "for", label: t.forSeconds, kind: "number", value: String(Number(rule.forMs ?? 0) / 1000), path: "forMs" },
  { name: "labels", label: text.columns.labels, kind: "area", hint: t.labelsHint, value: toLines(rule.labels) },
  { name: "project", label: text.columns.project, value: rule.project },
  { name: "severity", label: t.severity, kind: "select", options: ["info", "warning", "critical"].map((name) => [name, text.states[name] ?? name]), value: rule.severity || "warning" },
  { name: "summary", label: t.summary, hint: t.summaryHint, value: rule.summary },
];

/** Opens the dialog to edit a rule, or to create one if none is given. */
export function setRule(rule: AlertRule = {}): void {
  openDialog(
    <ActionDialog
      title={rule.name ? t.changeRule(rule.name) : t.newRule}
      verb={text.form.save}
      fields={fields(rule)}
      command={(v) =>
        novacron("alert-rule set", [v.name, v.signal], {
          [v.test ?? ""]: v.test === "absent" ? true : v.value,
          within: v.test === "rises" ? v.within : "",
          for: v.for === "0" ? "" : v.for,
          label: (v.labels ?? "").split("\n").filter(Boolean),
          project: v.project,
          severity: v.severity,
          summary: v.summary,
        })
      }
      run={(v) =>
        change("PUT", urlPath`/v1/alert-rules/${v.name}`, {
          rule: {
            signal: v.signal,
            test: v.test,
            value: v.test === "absent" ? undefined : v.value,
            withinMs: v.test === "rises" ? String(Number(v.within) * 1000) : undefined,
            forMs: String(Number(v.for) * 1000),
            labels: fromLines(v.labels),
            project: v.project,
            severity: v.severity,
            summary: v.summary,
          },
        })
      }
    />,
  );
}

export function deleteRule({ name = "" }: AlertRule): void {
  openDialog(
    <ActionDialog title={t.deleteRule(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("alert-rule delete", [name])} run={() => change("DELETE", urlPath`/v1/alert-rules/${name}`)}>
      <p>{t.deleteRuleEffect}</p>
    </ActionDialog>,
  );
}

/** Ends a silence at once, without confirmation. */
export const deleteSilence = ({ name }: Silence) => void change("DELETE", urlPath`/v1/silences/${name}`).then(() => showNotice(t.silenceEnded(name ?? "")), (error: Error) => showNotice(error.message));
