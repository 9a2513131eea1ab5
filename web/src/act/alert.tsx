// Actions on alerts: acknowledge and silence.
import { change, post } from "../api/call";
import type { Alert, TestReceiversResponse } from "../api/schema";
import { urlPath } from "../nav/route";
import { showNotice } from "../shell/notice";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import { errorMessage } from "../ui/errors";
import { Task } from "./task";

const t = text.alerts;

export const acknowledge = (alert: Alert) =>
  void change("POST", urlPath`/v1/alerts/${alert.rule}/${alert.name}` + ":acknowledge", { project: alert.project }).then(
    () => showNotice(t.acknowledged(alert.rule ?? "", alert.name ?? "")),
    (error: Error) => showNotice(error.message),
  );

/** Sends a test alert to all receivers, and shows which of them accepted it. */
export function testReceivers(): void {
  const task = new Task(t.testReceivers);
  task.progress();
  post<TestReceiversResponse>("/v1/receivers:test", {}).then(
    ({ accepted = [], failures = {} }) => {
      const reasons = Object.entries(failures).map((pair) => pair.join(": "));
      reasons.length ? task.fail(reasons.join("; ")) : task.succeed(t.tested(accepted));
    },
    (error: unknown) => task.fail(errorMessage(error)),
  );
}

/** Opens the dialog for a new silence, prefilled from the alert if one is given. */
export function silence(alert: Partial<Alert> = {}): void {
  openDialog(
    <ActionDialog
      title={t.silenceTitle(alert.name ?? "")}
      verb={t.silence}
      fields={[
        { name: "name", label: text.columns.name, required: true, value: [alert.rule, alert.name].filter(Boolean).join("-").toLowerCase(), path: "silence" },
        { name: "reason", label: t.reason, hint: t.reasonHint, required: true },
        { name: "hours", label: t.hours, kind: "number", value: "4", required: true, path: "until" },
        { name: "rule", label: t.rule, hint: t.ruleHint, value: alert.rule },
        { name: "of", label: t.of, hint: t.ofHint, value: alert.name },
        { name: "project", label: text.columns.project, value: alert.project },
      ]}
      command={({ name, rule, of, project, hours, reason }) => novacron("silence set", [name], { rule, of, project, hours, reason })}
      run={({ name, rule, of, project, hours, reason }) => {
        const until = new Date(Date.now() + Number(hours) * 3_600_000).toISOString();
        return change("PUT", urlPath`/v1/silences/${name}`, { what: { rule, of, project, reason, until } });
      }}
    >
      <p>{t.silenceEffect}</p>
    </ActionDialog>,
  );
}
