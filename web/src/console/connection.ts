// Keeps a WebSocket to a guest open. Reconnects with a new ticket, for example after a migration.
import { ApiError, post } from "../api/call";
import type { Ticket } from "../api/schema";
import type { Guest } from "./guest";

export type Port = "console" | "screen";
export type State = "connecting" | "open" | "waiting" | "disconnected";

/** Delays between attempts. Together they are long enough for a reboot. */
const RETRY_DELAYS_MS = [300, 1000, 2000, 4000, 8000, 15_000, 15_000, 15_000, 15_000, 15_000, 15_000, 15_000];
/** How long a connection must last to count as a success. */
const STABLE_MS = 10_000;
/** Retries after the relay reports the guest as unreachable. A guest that has just migrated is reachable a moment later. */
const REFUSED_MAX = 3;
const UNREACHABLE = 1011;
/** The only reason for refusing a ticket that is worth a retry. */
const NOT_RUNNING = "NOT_RUNNING";

interface Disconnect {
  reason: string;
  /** How many consecutive failures of this kind to retry. */
  retries: number;
  /** When the guest was reached, if it was. */
  openedAt?: number;
}

/** Connects and reconnects until the retries are used up. Reports each state to `onState`. */
export async function keepConnected(vm: string, to: Port, guest: Guest, onState: (state: State, reason?: string) => void, signal: AbortSignal): Promise<void> {
  for (let failures = 0; ; failures++) {
    onState("connecting");
    const end = await connect(vm, to, guest, () => onState("open"), signal).catch(toDisconnect);
    if (signal.aborted) return;
    if (end.openedAt && Date.now() - end.openedAt > STABLE_MS) failures = 0;
    const delay = RETRY_DELAYS_MS[failures];
    if (delay === undefined || failures >= end.retries) return onState("disconnected", end.reason);
    onState("waiting", end.reason);
    await new Promise((wake) => setTimeout(wake, delay * (0.5 + Math.random())));
  }
}

const toDisconnect = (error: Error): Disconnect => {
  const transient = error instanceof ApiError && (error.reason === NOT_RUNNING || error.status === 0 || error.status >= 500);
  return { reason: error.message, retries: transient ? RETRY_DELAYS_MS.length : 0 };
};

async function connect(vm: string, to: Port, guest: Guest, open: () => void, signal: AbortSignal): Promise<Disconnect> {
  const { ticket = "" } = await post<Ticket>(`${vm}:ticket`, { to }, signal);
  const address = new URL(`/v1/relay?ticket=${ticket}`, location.href);
  address.protocol = address.protocol.replace("http", "ws");
  const socket = new WebSocket(address, "binary");
  socket.binaryType = "arraybuffer";
  let openedAt: number | undefined;
  const onFirstMessage = async () => {
    openedAt = Date.now();
    await ready;
    if (socket.readyState === WebSocket.OPEN) open();
  };
  socket.addEventListener("message", onFirstMessage, { once: true });
  const stop = () => socket.close();
  signal.addEventListener("abort", stop);
  const ended = new Promise<Disconnect>((done) =>
    socket.addEventListener("close", ({ code, reason }) => {
      signal.removeEventListener("abort", stop);
      done({ reason, retries: code === UNREACHABLE ? REFUSED_MAX : RETRY_DELAYS_MS.length, openedAt });
    }),
  );
  const ready = guest.attach(socket);
  return ended;
}
