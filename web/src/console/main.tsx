// A guest's console or screen. It is a separate document because the terminal needs inline styles, which other pages forbid.
import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { begin } from "../api/session";
import { to as path } from "../nav/route";
import { Door } from "../shell/door";
import { console as text } from "../text/console";
import { Sign } from "../ui/state";
import type { Guest } from "./guest";
import { type Port, type State, keep } from "./line";

const SIGNS: Record<State, string> = { connecting: "creating", open: "ready", waiting: "creating", apart: "revoked" };

/** Whether the guest may take the focus: not from a dialog or a field of the parent page. */
function mayFocus(): boolean {
  if (parent === window) return document.hasFocus();
  const around = parent.document;
  return around.hasFocus() && !around.activeElement?.matches("dialog *, input, select, textarea");
}

function Line({ project, name, to }: { project: string; name: string; to: Port }) {
  const target = useRef<HTMLDivElement>(null);
  const bar = useRef<HTMLElement>(null);
  const guest = useRef<Promise<Guest>>(undefined);
  const [deeds, setDeeds] = useState<Guest["deeds"]>({});
  const [[state, why], tell] = useState<[State, string?]>(["connecting"]);
  const [attempt, setAttempt] = useState(0);
  const vm = path`/v1/projects/${project}/vms/${name}`;

  useEffect(() => {
    document.title = `${name} · ${text.title[to]}`;
    const end = new AbortController();
    const leave = () => bar.current?.querySelector("button")?.focus();
    const setting = { target: target.current as HTMLElement, vm, signal: end.signal, leave };
    guest.current = (to === "screen" ? import("./screen") : import("./terminal")).then(({ open }) => open(setting));
    void guest.current.then(({ deeds }) => setDeeds(deeds));
    return () => end.abort();
  }, []);

  useEffect(() => {
    const end = new AbortController();
    const tellAndFocus = (state: State, why?: string) => {
      tell([state, why]);
      if (state === "open" && mayFocus()) void guest.current?.then((guest) => guest.focus());
    };
    void guest.current?.then((guest) => keep(vm, to, guest, tellAndFocus, end.signal));
    return () => end.abort();
  }, [attempt]);

  return (
    <main class={`guest ${to}`}>
      <header ref={bar}>
        <h1>{name}</h1>
        <span role="status">
          <Sign state={SIGNS[state]} /> {text.states[state]}
        </span>
        {state === "apart" && (
          <button type="button" class="small main" onClick={() => setAttempt(attempt + 1)}>
            {text.again}
          </button>
        )}
        <span class="deeds">
          <small>{text.leave}</small>
          {Object.entries(deeds).map(([deed, run]) => (
            <button key={deed} type="button" class="small" disabled={state !== "open" && deed !== "copy"} onClick={() => void run()}>
              {text.deeds[deed]}
            </button>
          ))}
        </span>
        {why && (
          <p class="hint">
            {why.replace(/`([^`]+)`/g, "“$1”")}. {state === "apart" && to === "console" && text.reads}
          </p>
        )}
      </header>
      <div ref={target} class="shown" />
    </main>
  );
}

const query = new URLSearchParams(location.search);
const name = query.get("vm");
const to = query.get("to") === "screen" ? "screen" : "console";
render(<Door>{name ? <Line project={query.get("project") ?? "default"} name={name} to={to} /> : <p class="connecting">{text.unnamed}</p>}</Door>, document.body);
void begin();
