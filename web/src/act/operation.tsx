// Actions on running and stuck operations.
import { change } from "../api/call";
import type { Operation } from "../api/schema";
import { to } from "../nav/route";
import { operationName } from "../pages/operations/line";
import { say } from "../shell/notice";
import { text } from "../text";
import { Act } from "../ui/act";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";

const t = text.operations;
const send = (deed: string, operation: Operation) => change("POST", to`/v1/operations/${operation.id}` + `:${deed}`);

/** Retries operations one at a time, because there may be thousands. */
export async function retry(...operations: Operation[]): Promise<void> {
  try {
    for (const operation of operations) await send("retry", operation);
    say(t.retried);
  } catch (error) {
    say((error as Error).message);
  }
}

export const resume = (operation: Operation) => void send("resume", operation).then(() => say(t.retried), (error: Error) => say(error.message));

export function cancel(operation: Operation): void {
  openDialog(
    <Act title={t.cancelTitle(operationName(operation))} verb={t.cancelVerb} dismiss={t.letRun} command={() => novacron("operation cancel", [operation.id])} run={() => send("cancel", operation)}>
      <p>{t.cancelEffect}</p>
    </Act>,
  );
}

export function abandon(operation: Operation): void {
  openDialog(
    <Act title={t.abandonTitle(operationName(operation))} verb={t.abandon} danger command={() => novacron("operation abandon", [operation.id])} run={() => send("abandon", operation)}>
      <p>{t.abandonEffect}</p>
    </Act>,
  );
}
