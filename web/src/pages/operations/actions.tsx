// The action buttons for an operation, depending on its status.
import { abandon, cancel, resume, retry } from "../../act/operation";
import type { Operation } from "../../api/schema";
import { hasRole } from "../../api/session";
import { text } from "../../text";
import { canRetry } from "./line";

const t = text.operations;

export function OperationActions({ operation, small }: { operation: Operation; small?: boolean }) {
  const stuck = operation.status === "stuck";
  // A stuck operation counts as done, but the user can still retry or abandon it.
  if (!hasRole("operator") || (operation.done && !stuck)) return null;
  const style = small ? "small" : "";
  return (
    <span class="actions">
      {canRetry(operation) && (
        <>
          <button type="button" class={style} onClick={() => void retry(operation)}>
            {t.retry}
          </button>
          {!small && (
            <button type="button" class={style} onClick={() => resume(operation)}>
              {t.resume}
            </button>
          )}
        </>
      )}
      {stuck && (
        <button type="button" class={`danger-text ${style}`} onClick={() => abandon(operation)}>
          {t.abandon}
        </button>
      )}
      {!stuck && operation.status !== "unwinding" && (
        <button type="button" class={style} onClick={() => cancel(operation)}>
          {t.cancel}
        </button>
      )}
    </span>
  );
}
