// One problem, with its actions.
import { useState } from "preact/hooks";
import { hasRole } from "../../api/session";
import { isGranted } from "../../nav/pages";
import { text } from "../../text";
import { ActionGroup } from "../../ui/outdated";
import { formatMessage } from "../../ui/message";
import { StateIcon } from "../../ui/state";
import { withMore } from "../lazy";
import { maySteer } from "../operations/line";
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
          <button type="button" onClick={() => withMore((more) => more.confirmDead(confirm))}>
            {text.hosts.confirm}
          </button>
        )}
        {Boolean(stuck?.length) && stuck?.every(maySteer) && (
          <button type="button" onClick={() => withMore((more) => void more.retry(...(stuck ?? [])))}>
            {text.operations.retry}
          </button>
        )}
        {alert && hasRole("operator", "cluster") && (
          <button type="button" onClick={() => withMore((more) => more.acknowledge(alert))}>
            {text.alerts.acknowledge}
          </button>
        )}
        {link && (isGranted(link[1]) || !link[1].startsWith("/")) && (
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
