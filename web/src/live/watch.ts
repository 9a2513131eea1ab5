// Watches events, and resumes from the last revision after a lost connection.
import { ApiError, renewal, lastSeen, messages, stream } from "../api/call";
import type { Event, WatchResponse } from "../api/schema";
import { pollNow, markStreamAlive } from "./freshness";

/** The cluster sends a bookmark every 5 s, so after this silence the node counts as unreachable. */
const IDLE_TIMEOUT_MS = 12_000;
/** How long a hidden tab keeps watching. */
const HIDDEN_TIMEOUT_MS = 60_000;

/** Watches for as long as the page is open. Calls `relist` when missed events are no longer available. */
export async function watch(onEvent: (event: Event) => void, relist: () => Promise<void>): Promise<void> {
  for (let failures = 0; ; ) {
    if (document.hidden) {
      await untilVisible();
      // The watch was off on purpose, so do not count that time as silence.
      markStreamAlive();
    }
    const error = await follow((event) => {
      // Only a message resets the backoff: a connection to a hung node can last long too.
      failures = 0;
      if (event) onEvent(event);
    }).catch((reason: unknown) => reason);
    if (document.hidden) continue;
    pollNow();
    if (error instanceof ApiError && error.status === 401) await renewal.ask();
    else if (error instanceof ApiError && error.status >= 400 && error.status < 500) await relist().catch(() => undefined);
    failures = Math.min(failures + 1, 6);
    await new Promise((wake) => setTimeout(wake, 100 * 2 ** failures * (0.5 + Math.random())));
  }
}

/** Calls `onMessage` for each message, without an event for a bookmark. */
async function follow(onMessage: (event?: Event) => void): Promise<void> {
  const end = new AbortController();
  let idleTimer = setTimeout(() => end.abort(), IDLE_TIMEOUT_MS);
  let hidden: ReturnType<typeof setTimeout> | undefined;
  const onVisibilityChange = () => {
    clearTimeout(hidden);
    if (document.hidden) hidden = setTimeout(() => end.abort(), HIDDEN_TIMEOUT_MS);
  };
  document.addEventListener("visibilitychange", onVisibilityChange, { signal: end.signal });
  onVisibilityChange();
  try {
    const body = await stream(`/v1/events:watch?sinceRevision=${lastSeen.revision}`, end.signal);
    for await (const { event, bookmark } of messages<WatchResponse>(body)) {
      markStreamAlive();
      clearTimeout(idleTimer);
      idleTimer = setTimeout(() => end.abort(), IDLE_TIMEOUT_MS);
      onMessage(event);
      lastSeen.revision = event?.revision ?? bookmark ?? lastSeen.revision;
    }
  } finally {
    clearTimeout(idleTimer);
    clearTimeout(hidden);
    end.abort();
  }
}

function untilVisible(): Promise<void> {
  if (!document.hidden) return Promise.resolve();
  return new Promise((wake) => {
    const onVisibilityChange = () => {
      if (document.hidden) return;
      document.removeEventListener("visibilitychange", onVisibilityChange);
      wake();
    };
    document.addEventListener("visibilitychange", onVisibilityChange);
  });
}
