// Shows a state by shape, text and colour, so that users need not rely on any one of them.
import type { Alert, Host, Node, Operation, Token, Vm } from "../api/schema";
import { text } from "../text";

type Tone = "good" | "busy" | "still" | "warn" | "bad";
type Shape = "disc" | "check" | "half" | "ring" | "square" | "bars" | "triangle" | "cross" | "lock" | "moon";

type Appearance = readonly [Tone, Shape];

/** The API's states. A new one is a compile error until it is added to `API_STATES`. */
type ApiState = NonNullable<Vm["phase"] | Operation["status"] | Host["status"] | Host["schedule"] | Node["role"] | Alert["state"] | Alert["severity"] | Token["status"]>;

const API_STATES: Record<ApiState, Appearance> = {
  running: ["good", "disc"],
  pending: ["warn", "ring"],
  creating: ["busy", "half"],
  starting: ["busy", "half"],
  pausing: ["busy", "half"],
  paused: ["still", "bars"],
  stopping: ["busy", "half"],
  stopped: ["still", "square"],
  migrating: ["busy", "half"],
  restarting: ["warn", "half"],
  failed: ["bad", "cross"],
  unknown: ["bad", "triangle"],
  deleting: ["busy", "half"],
  passive: ["still", "ring"],
  queued: ["still", "ring"],
  unwinding: ["warn", "half"],
  done: ["good", "check"],
  rolled_back: ["warn", "cross"],
  stuck: ["bad", "triangle"],
  ready: ["good", "disc"],
  lost: ["bad", "triangle"],
  unattended: ["bad", "triangle"],
  asleep: ["still", "moon"],
  open: ["good", "disc"],
  cordoned: ["still", "lock"],
  draining: ["busy", "half"],
  drained: ["still", "lock"],
  leader: ["good", "disc"],
  voter: ["good", "disc"],
  learner: ["still", "ring"],
  joining: ["busy", "half"],
  critical: ["bad", "triangle"],
  warning: ["warn", "triangle"],
  info: ["still", "ring"],
  firing: ["bad", "triangle"],
  resolved: ["good", "check"],
  used: ["still", "check"],
  expired: ["still", "cross"],
};

/** States that exist only in the dashboard, or that the API's schema does not list. */
const OTHER_STATES: Record<string, Appearance> = {
  suspended: ["still", "moon"],
  memory: ["still", "moon"],
  underway: ["busy", "half"],
  emptying: ["busy", "half"],
  waking: ["busy", "half"],
  away: ["warn", "half"],
  silent: ["bad", "triangle"],
  stale: ["warn", "triangle"],
  refused: ["bad", "cross"],
  on_hold: ["warn", "bars"],
  known: ["still", "check"],
  silenced: ["still", "bars"],
  valid: ["good", "disc"],
  revoked: ["still", "cross"],
  missing: ["still", "ring"],
  locked: ["bad", "lock"],
  available: ["still", "ring"],
  attaching: ["busy", "half"],
  attached: ["good", "disc"],
  detaching: ["busy", "half"],
  restoring: ["busy", "half"],
  taking: ["busy", "half"],
  installing: ["busy", "half"],
  returning: ["busy", "half"],
  ended: ["still", "check"],
};

const SHAPES: Record<Shape, preact.JSX.Element> = {
  disc: <circle cx="6" cy="6" r="4" fill="currentColor" />,
  check: <path d="M2 6.5 5 9.5 10.5 3" />,
  half: (
    <>
      <circle cx="6" cy="6" r="4.2" />
      <path d="M6 1.8a4.2 4.2 0 0 1 0 8.4z" fill="currentColor" stroke="none" />
    </>
  ),
  ring: <circle cx="6" cy="6" r="4.2" stroke-dasharray="2 1.3" />,
  square: <rect x="2.3" y="2.3" width="7.4" height="7.4" rx="1" />,
  bars: <path d="M4 2v8M8 2v8" />,
  triangle: <path d="M6 1.2 11.2 10.6H.8z" fill="currentColor" stroke="none" />,
  cross: <path d="m2.5 2.5 7 7m0-7-7 7" />,
  moon: <path d="M5 1.5A4.6 4.6 0 1 0 10.5 7 4 4 0 0 1 5 1.5z" fill="currentColor" stroke="none" />,
  lock: <path d="M2.5 5.5h7v5h-7zM4 5.5V4a2 2 0 0 1 4 0v1.5" />,
};

/** Returns a state's colour and shape; neutral ones for an unknown state. */
export const appearance = (state: string): Appearance => (API_STATES as Record<string, Appearance>)[state] ?? OTHER_STATES[state] ?? ["still", "ring"];

/** A VM's phase, except that the API counts a suspended VM as stopped. */
export const vmState = ({ phase, suspended }: Pick<Vm, "phase" | "suspended">) => (suspended && phase === "stopped" ? "suspended" : phase);

/** The icon alone, for use next to the state's text. */
export function StateIcon({ state }: { state: string }) {
  const [tone, shape] = appearance(state);
  return (
    <svg class={`sign ${tone}`} viewBox="0 0 12 12" aria-hidden="true">
      {SHAPES[shape]}
    </svg>
  );
}

/** A state's icon and label. `word` replaces the label. */
export function State({ state, word }: { state?: string; word?: string }) {
  if (!state) return null;
  return (
    <span class={`state ${appearance(state)[0]}`}>
      <StateIcon state={state} />
      {word ?? text.states[state] ?? state}
    </span>
  );
}
