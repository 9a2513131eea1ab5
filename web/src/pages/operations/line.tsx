// A one-line summary of an operation: kind, subject and progress.
import type { Operation } from "../../api/schema";
import { hasRole } from "../../api/session";
import { operations } from "../../live/cluster";
import { urlPath } from "../../nav/route";
import { text } from "../../text";
import { HostName } from "../../ui/host-name";
import { StateIcon, State } from "../../ui/state";
import { Time } from "../../ui/time";
import { percent } from "../../ui/units";

/** Maps `running` to `underway`, because a running VM has another icon. */
export const operationState = ({ status }: Operation) => (status === "running" ? "underway" : (status ?? ""));

/** Whether the operation is stuck and can continue. One that consists of others cannot: its parts are retried. */
export const canRetry = ({ status, kind }: Operation) => status === "stuck" && !["batch", "drain", "restore"].includes(kind);

export const isClusterWide = ({ kind }: Operation) => ["maintain", "rotate_ca", "shut_down"].includes(kind);

/** Whether the user may retry, resume or cancel the operation. */
export const maySteer = (operation: Operation) => (isClusterWide(operation) ? hasRole("admin", "cluster") : hasRole("operator"));

/** The operation's kind. A batch is named after its parts, if one of them is cached. */
export function kindName({ id, kind }: Operation): string {
  const part = kind === "batch" ? operations.list().find(({ parent }) => parent === id) : undefined;
  return part ? text.operations.batch(kindName(part)) : (text.kinds[kind] ?? kind);
}

/** The operation's kind and subject. */
export const operationName = (operation: Operation) => [kindName(operation), operation.vm || operation.host || operation.volume || operation.store].filter(Boolean).join(" ");

/** The operation's VM, store or host, as a link if the user may open it. */
export function Subject({ operation }: { operation: Operation }) {
  if (operation.vm) return <a href={urlPath`/vms/${operation.project}/${operation.vm}`}>{operation.vm}</a>;
  if (operation.store) return <a href="/backups/stores">{operation.store}</a>;
  return operation.host ? <HostName name={operation.host} /> : null;
}

/** How much a migration, backup or restore has copied. */
export function Progress({ operation: { done, progress } }: { operation: Operation }) {
  const total = Number(progress?.totalBytes ?? 0);
  return done || !total ? null : <span>{text.operations.copied(percent(total - Number(progress?.remainingBytes ?? 0), total))}</span>;
}

export const OperationLine = ({ operation }: { operation: Operation }) => (
  <span class="operation-line">
    <StateIcon state={operationState(operation)} />
    <a href={urlPath`/operations/${operation.id}`}>{kindName(operation)}</a>
    <Subject operation={operation} />
    <small>
      {text.states[operationState(operation)]} <Progress operation={operation} /> <Time at={operation.endedAt || operation.createdAt} />
    </small>
  </span>
);

export const OperationState = ({ operation }: { operation: Operation }) => <State state={operationState(operation)} />;
