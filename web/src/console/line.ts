// Keeps a WebSocket to a guest open. Reconnects with a new ticket, for example after a migration.
import { Refusal, question } from "../api/call";
import type { Ticket } from "../api/schema";
import type { Guest } from "./guest";

export type Port = "console" | "screen";
export type State = "connecting" | "open" | "waiting" | "apart";

/** Delays between attempts. Together they are long enough for a reboot. */
const PAUSES_MS = [300, 1000, 2000, 4000, 8000, 15_000, 15_000, 15_000, 15_000, 15_000, 15_000, 15_000];
/** How long a connection must last to count as a success. */
const STEADY_MS = 10_000;
/** Retries after the relay reports the guest as unreachable. A guest that has just migrated is reachable a moment later. */
const REFUSED_MAX = 3;
const UNREACHABLE = 1011;
/** The only reason for refusing a ticket that is worth a retry. */
const NOT_RUNNING = "NOT_RUNNING";

interface End {
  why: string;
  /** How many consecutive failures of this kind to retry. */
  worth: number;
  /** When the guest was reached, if it was. */
  openedAt?: number;
}

/** Connects and reconnects until the retries are used up. Reports each state to `tell`. */
export async function keep(vm: string, to: Port, guest: Guest, tell: (state: State, why?: string) => void, signal: AbortSignal): Promise<void> {
  for (let failures = 0; ; failures++) {
    tell("connecting");
    const end = await once(vm, to, guest, () => tell("open"), signal).catch(refused);
    if (signal.aborted) return;
    if (end.openedAt && Date.now() - end.openedAt > STEADY_MS) failures = 0;
    const pause = PAUSES_MS[failures];
    if (pause === undefined || failures >= end.worth) return tell("apart", end.why);
    tell("waiting", end.why);
    await new Promise((wake) => setTimeout(wake, pause * (0.5 + Math.random())));
  }
}

const refused = (error: Error): End => {
  const passes = error instanceof Refusal && (error.reason === NOT_RUNNING || error.status === 0 || error.status >= 500);
  return { why: error.message, worth: passes ? PAUSES_MS.length : 0 };
};

async function once(vm: string, to: Port, guest: Guest, open: () => void, signal: AbortSignal): Promise<End> {
  const { ticket = "" } = await question<Ticket>(`${vm}:ticket`, { to }, signal);
  const address = new URL(`/v1/relay?ticket=${ticket}`, location.href);
  address.protocol = address.protocol.replace("http", "ws");
  const socket = new WebSocket(address, "binary");
  socket.binaryType = "arraybuffer";
  let openedAt: number | undefined;
  const hear = async () => {
    openedAt = Date.now();
    await ready;
    if (socket.readyState === WebSocket.OPEN) open();
  };
  socket.addEventListener("message", hear, { once: true });
  const stop = () => socket.close();
  signal.addEventListener("abort", stop);
  const ended = new Promise<End>((done) =>
    socket.addEventListener("close", ({ code, reason }) => {
      signal.removeEventListener("abort", stop);
      done({ why: reason, worth: code === UNREACHABLE ? REFUSED_MAX : PAUSES_MS.length, openedAt });
    }),
  );
  const ready = guest.attach(socket);
  return ended;
}
