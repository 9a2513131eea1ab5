// The action buttons for an operation, depending on its status.
import { abandon, cancel, resume, retry } from "../../act/operation";
import type { Operation } from "../../api/schema";
import { text } from "../../text";
import { canRetry, isClusterWide, maySteer } from "./line";

const t = text.operations;

export function OperationActions({ operation, small }: { operation: Operation; small?: boolean }) {
  const stuck = operation.status === "stuck";
  // A stuck operation counts as done, but the user can still retry or abandon it.
  if (!maySteer(operation) || (operation.done && !stuck)) return null;
  // An operation on the whole cluster can be cancelled even when it is stuck.
  const givesUp = stuck && !isClusterWide(operation);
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
      {givesUp && (
        <button type="button" class={`danger-text ${style}`} onClick={() => abandon(operation)}>
          {t.abandon}
        </button>
      )}
      {!givesUp && operation.status !== "unwinding" && (
        <button type="button" class={style} onClick={() => cancel(operation)}>
          {t.cancel}
        </button>
      )}
    </span>
  );
}
