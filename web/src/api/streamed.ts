// Calls that respond with a stream of messages, and then end.
import { ApiError, type Request, UI_HEADER, messages, renewal, toApiError } from "./call";

/** These calls send a message at least every 5 s, so after this silence the stream counts as broken. */
const IDLE_TIMEOUT_MS = 60_000;

/**
 * Yields a call's messages. Throws an `ApiError` if the call is refused or fails, and does not retry it. A broken stream just ends,
 * so the caller must check that it has the last message.
 */
export async function* streamed<T>({ method, path, body }: Request, signal?: AbortSignal): AsyncGenerator<T> {
  const end = new AbortController();
  signal?.addEventListener("abort", () => end.abort(), { signal: end.signal });
  let idleTimer: ReturnType<typeof setTimeout> | undefined;
  const restartTimer = () => {
    clearTimeout(idleTimer);
    idleTimer = setTimeout(() => end.abort(), IDLE_TIMEOUT_MS);
  };
  const open = async (): Promise<ReadableStream<Uint8Array>> => {
    restartTimer();
    const headers = { ...UI_HEADER, accept: "text/event-stream", ...(body && { "content-type": "application/json" }) };
    const response = await fetch(path, { method, headers, body: body && JSON.stringify(body), signal: end.signal }).catch(() => undefined);
    if (response?.ok && response.body) return response.body;
    if (response?.status !== 401) throw response ? await toApiError(response) : new ApiError(0, "");

    clearTimeout(idleTimer);
    await renewal.ask();
    return open();
  };

  try {
    const all = messages<T>(await open());
    for (;;) {
      const next = await all.next().catch((error: unknown) => {
        if (error instanceof ApiError) throw error;
      });
      if (!next || next.done) return;
      restartTimer();
      yield next.value;
    }
  } finally {
    clearTimeout(idleTimer);
    end.abort();
  }
}
