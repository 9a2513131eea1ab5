// The footer: connection status, current operations and notices.
import { useState } from "preact/hooks";
import { useCell, useSources } from "../live/cell";
import { operations } from "../live/cluster";
import { cluster, trust } from "../live/known";
import { to } from "../nav/route";
import { OperationLine } from "../pages/operations/line";
import { text } from "../text";
import { Sign } from "../ui/state";
import { notice } from "./notice";

const SHOWN = 8;

export function Foot() {
  const [open, setOpen] = useState(false);
  const said = useCell(notice);
  useSources(operations);
  const all = operations.list().filter(({ parent }) => !parent);
  const running = all.filter(({ done }) => !done);
  const latest = (running.length ? running : all).reduce((a, b) => ((a?.createdAt ?? "") > (b.createdAt ?? "") ? a : b), all[0]);
  return (
    <footer>
      {open && (
        <section class="tasks" aria-label={text.pages.operations}>
          {[...all].sort(newestFirst).slice(0, SHOWN).map((operation) => (
            <OperationLine key={operation.id} operation={operation} />
          ))}
          {!all.length && <p class="hint">{operations.complete ? text.foot.nothing : text.foot.connecting}</p>}
          <a href="/operations">{text.foot.all}</a>
        </section>
      )}
      <div class="strip">
        <Connection />
        <button type="button" class="quiet small" aria-expanded={open} onClick={() => setOpen(!open)}>
          {operations.complete ? text.foot.running(running.length) : text.pages.operations}
        </button>
        <span class="latest">{latest && <OperationLine operation={latest} />}</span>
        <span role="status">{said?.operation ? <a href={to`/operations/${said.operation}`}>{said.what}</a> : said?.what}</span>
      </div>
    </footer>
  );
}

const newestFirst = (a: { createdAt?: string }, b: { createdAt?: string }) => ((a.createdAt ?? "") < (b.createdAt ?? "") ? 1 : -1);

function Connection() {
  const state = useCell(trust);
  const node = useCell(cluster)?.answeredBy;
  const words = { waiting: text.foot.connecting, current: text.foot.live, frozen: text.foot.frozen(node ?? ""), silent: text.foot.lost, deaf: text.foot.deaf };
  return (
    <span class="connection" title={node && text.foot.by(node)}>
      <Sign state={{ waiting: "creating", current: "ready" }[state as "waiting"] ?? "lost"} />
      {words[state]}
      {state === "silent" && <Others />}
    </span>
  );
}

/** Links to the other nodes if the page was opened directly on a node. A proxy or load balancer fails over by itself. */
function Others() {
  const nodes = cluster.get()?.nodes ?? [];
  if (!nodes.some(({ apiAddress }) => apiAddress === location.host)) return null;
  const others = nodes.filter(({ apiAddress }) => apiAddress !== location.host);
  return (
    <>
      {others.map(({ name, apiAddress }) => (
        <a key={name} href={`https://${apiAddress}${location.pathname}${location.search}`}>
          {text.foot.other(name ?? "")}
        </a>
      ))}
    </>
  );
}
