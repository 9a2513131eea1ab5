// A guest's console or screen. It is a separate document because the terminal needs inline styles, which other pages forbid.
import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { initSession } from "../api/session";
import { urlPath as path } from "../nav/route";
import { SignInGate } from "../shell/sign-in-gate";
import { console as text } from "../text/console";
import { StateIcon } from "../ui/state";
import type { Guest } from "./guest";
import { type Port, type State, keepConnected } from "./connection";

const ICONS: Record<State, string> = { connecting: "creating", open: "ready", waiting: "creating", disconnected: "revoked" };

/** Whether the guest may take the focus: not from a dialog or a field of the parent page. */
function mayFocus(): boolean {
  if (parent === window) return document.hasFocus();
  const outer = parent.document;
  return outer.hasFocus() && !outer.activeElement?.matches("dialog *, input, select, textarea");
}

function GuestView({ project, name, to }: { project: string; name: string; to: Port }) {
  const target = useRef<HTMLDivElement>(null);
  const bar = useRef<HTMLElement>(null);
  const guest = useRef<Promise<Guest>>(undefined);
  const [actions, setActions] = useState<Guest["actions"]>({});
  const [[state, reason], setStatus] = useState<[State, string?]>(["connecting"]);
  const [attempt, setAttempt] = useState(0);
  const vm = path`/v1/projects/${project}/vms/${name}`;

  useEffect(() => {
    document.title = `${name} · ${text.title[to]}`;
    const end = new AbortController();
    const leave = () => bar.current?.querySelector("button")?.focus();
    const options = { target: target.current as HTMLElement, vm, signal: end.signal, leave };
    guest.current = (to === "screen" ? import("./screen") : import("./terminal")).then(({ open }) => open(options));
    void guest.current.then(({ actions }) => setActions(actions));
    return () => end.abort();
  }, []);

  useEffect(() => {
    const end = new AbortController();
    const onState = (state: State, reason?: string) => {
      setStatus([state, reason]);
      if (state === "open" && mayFocus()) void guest.current?.then((guest) => guest.focus());
    };
    void guest.current?.then((guest) => keepConnected(vm, to, guest, onState, end.signal));
    return () => end.abort();
  }, [attempt]);

  return (
    <main class={`guest ${to}`}>
      <header ref={bar}>
        <h1>{name}</h1>
        <span role="status">
          <StateIcon state={ICONS[state]} /> {text.states[state]}
        </span>
        {state === "disconnected" && (
          <button type="button" class="small main" onClick={() => setAttempt(attempt + 1)}>
            {text.again}
          </button>
        )}
        <span class="deeds">
          <small>{text.leave}</small>
          {Object.entries(actions).map(([action, run]) => (
            <button key={action} type="button" class="small" disabled={state !== "open" && action !== "copy"} onClick={() => void run()}>
              {text.actions[action]}
            </button>
          ))}
        </span>
        {reason && (
          <p class="hint">
            {reason.replace(/`([^`]+)`/g, "“$1”")}. {state === "disconnected" && to === "console" && text.reads}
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
render(<SignInGate>{name ? <GuestView project={query.get("project") ?? "default"} name={name} to={to} /> : <p class="connecting">{text.unnamed}</p>}</SignInGate>, document.body);
void initSession();
