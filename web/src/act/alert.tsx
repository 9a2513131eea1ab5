// Actions on alerts: acknowledge and silence.
import { change, post } from "../api/call";
import type { Alert, Silence, TestReceiversResponse } from "../api/schema";
import { edit } from "../edit/dialog";
import { urlPath } from "../nav/route";
import { showNotice } from "../shell/notice";
import { text } from "../text/more";
import { WHOLE_CLUSTER } from "../ui/command";
import { Task } from "./task";

const t = text.alerts;

export const acknowledge = (alert: Alert) =>
  void change("POST", urlPath`/v1/alerts/${alert.rule}/${alert.name}` + ":acknowledge", { project: alert.project }).then(
    () => showNotice(t.acknowledged(alert.rule ?? "", alert.name ?? "")),
    (error: Error) => showNotice(error.message),
  );

/** Sends a test alert to the named receiver or to all, and shows which of them accepted it. */
export function testReceivers(receiver?: string): void {
  const task = new Task(receiver ? text.receivers.testing(receiver) : t.testReceivers);
  task.progress();
  post<TestReceiversResponse>("/v1/receivers:test", { receiver }).then(
    ({ accepted = [], failures = {} }) => {
      const reasons = Object.entries(failures).map((pair) => pair.join(": "));
      reasons.length ? task.fail(reasons.join("; ")) : task.succeed(t.tested(accepted));
    },
    (error: unknown) => task.failWith(error),
  );
}

/** Opens the dialog for a new silence, prefilled from the alert if one is given. */
export function silence({ rule = "", name = "", project = "" }: Partial<Alert> = {}): void {
  const initial = { name: [rule, name].filter(Boolean).join("-").toLowerCase(), until: "4h", rule, of: name, project };
  edit({ kind: "silence", title: t.silenceTitle(name), verb: t.silence, initial, adjust: { project: { moreOptions: [[WHOLE_CLUSTER, t.allAlerts]] } }, children: <p>{t.silenceEffect}</p> });
}

export const changeSilence = (object: Silence) => edit({ kind: "silence", object, title: t.changeSilence(object.name ?? "") });
