// One problem, with its actions.
import { useState } from "preact/hooks";
import { hasRole } from "../../api/session";
import { acknowledge } from "../../act/alert";
import { confirmDead } from "../../act/host";
import { retry } from "../../act/operation";
import { text } from "../../text";
import { ActionGroup } from "../../ui/outdated";
import { formatMessage } from "../../ui/message";
import { StateIcon } from "../../ui/state";
import type { Problem } from "./problems";

export function ProblemRow({ problem }: { problem: Problem }) {
  const { title, advice, link, copy, level, confirm, stuck, alert } = problem;
  const [copied, setCopied] = useState(false);
  return (
    <li class={`problem ${level}`}>
      <StateIcon state={level} />
      <div>
        <h2>{title}</h2>
        <p>{formatMessage(advice)}</p>
      </div>
      <ActionGroup>
        {confirm && hasRole("admin", "cluster") && (
          <button type="button" onClick={() => confirmDead(confirm)}>
            {text.hosts.confirm}
          </button>
        )}
        {Boolean(stuck?.length) && hasRole("operator") && (
          <button type="button" onClick={() => void retry(...(stuck ?? []))}>
            {text.operations.retry}
          </button>
        )}
        {alert && hasRole("operator", "cluster") && (
          <button type="button" onClick={() => acknowledge(alert)}>
            {text.alerts.acknowledge}
          </button>
        )}
        {link && (
          <a class="button" href={link[1]}>
            {link[0]}
          </a>
        )}
      </ActionGroup>
      {copy && (
        <button type="button" onClick={() => void navigator.clipboard.writeText(copy).then(() => setCopied(true))}>
          {copied ? text.command.copied : text.majority.copy}
        </button>
      )}
    </li>
  );
}
