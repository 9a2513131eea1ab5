// Actions on running and stuck operations.
import { change } from "../api/call";
import type { Operation } from "../api/schema";
import { urlPath } from "../nav/route";
import { operationName } from "../pages/operations/line";
import { showNotice } from "../shell/notice";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";

const t = text.operations;
const send = (action: string, operation: Operation) => change("POST", urlPath`/v1/operations/${operation.id}` + `:${action}`);

/** Retries operations one at a time, because there may be thousands. */
export async function retry(...operations: Operation[]): Promise<void> {
  try {
    for (const operation of operations) await send("retry", operation);
    showNotice(t.retried);
  } catch (error) {
    showNotice((error as Error).message);
  }
}

/** Resumes a stuck operation at the step where it stopped. `retry` starts from the first step. */
export const resume = (operation: Operation) => void send("resume", operation).then(() => showNotice(t.retried), (error: Error) => showNotice(error.message));

export function cancel(operation: Operation): void {
  openDialog(
    <ActionDialog title={t.cancelTitle(operationName(operation))} verb={t.cancelVerb} dismiss={t.letRun} command={() => novacron("operation cancel", [operation.id])} run={() => send("cancel", operation)}>
      <p>{operation.kind === "maintain" ? text.maintenance.cancelEffect : t.cancelEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to give up a stuck operation. */
export function abandon(operation: Operation): void {
  openDialog(
    <ActionDialog title={t.abandonTitle(operationName(operation))} verb={t.abandon} danger command={() => novacron("operation abandon", [operation.id])} run={() => send("abandon", operation)}>
      <p>{t.abandonEffect}</p>
    </ActionDialog>,
  );
}
