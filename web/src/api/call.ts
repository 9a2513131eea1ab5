// API requests, with timeouts, retries, request ids and session renewal.
import { Cell } from "../live/cell";
import type { Outcome } from "./schema";

export interface Violation {
  field?: string;
  description?: string;
}

interface Detail {
  reason?: string;
  metadata?: Record<string, string>;
  fieldViolations?: Violation[];
}

/** Converts a field name from its .proto form to its JSON form. */
const camel = (name: string) => name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());

/** An error response from the API. Status 0: there was no response, or the change was not sent. */
export class ApiError extends Error {
  readonly reason: string;
  /** Whether the obstacle is background work that ends by itself, such as a policy's backup. */
  readonly isBackground: boolean;
  /** Validation errors, by field name. */
  readonly fields: Record<string, string> = {};

  constructor(readonly status: number, message: string, details: Detail[] = []) {
    super(message);
    this.reason = details.find((detail) => detail.reason)?.reason ?? "";
    this.isBackground = details.some((detail) => detail.metadata?.background);
    for (const { field = "", description = "" } of details.flatMap((detail) => detail.fieldViolations ?? [])) this.fields[camel(field)] ??= description;
  }

  /** An error about one field that the page finds by itself. */
  static invalid = (field: string, description: string) => new ApiError(400, description, [{ fieldViolations: [{ field, description }] }]);
}

/** The newest revision that the page has seen. The cluster uses it to distinguish a late retry from a new request. */
export const lastSeen = { revision: "0" };

/** Shows the sign-in dialog, and resolves when there is a session again. */
export const renewal = { ask: async (): Promise<void> => undefined };

/** The outcome of the last change that has taken something away. */
export const lossyOutcome = new Cell<Outcome | undefined>(undefined);

/** Whether the cluster has lost its majority. Reads then return one node's stale state. */
export const noQuorum = new Cell(false);
/** Pending reads. They are aborted and retried as stale reads as soon as the majority is lost. */
const reads = new Set<AbortController>();
noQuorum.listen(() => reads.forEach((read) => read.abort()));

/** Calls that have no `freshness` parameter, or that query a host. */
const NO_FRESHNESS = /^\/v1\/(session|search|version|events)|\/(foreign|orphans)\b|:(consoleLog|picture|previewDrain|usage)\b/;
const withFreshness = (path: string) => (noQuorum.get() && !NO_FRESHNESS.test(path) ? `${path}${path.includes("?") ? "&" : "?"}freshness.stale=true` : path);

const TIMEOUT_MS = 20_000;
/** How long a change waits for background work. Its request id must stay valid. */
const BACKGROUND_TIMEOUT_MS = 300_000;
const RETRY_DELAYS_MS = [200, 600, 1500, 3000];
const UI_HEADER = { "x-novacron-ui": "1" };

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** Reads JSON, with the retries of `send`. */
export async function get<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await (await send("GET", path, undefined, signal)).json()) as T;
}

/** Reads with a short timeout and no retries, for polling. */
export async function poll<T>(path: string, timeoutMs: number): Promise<T> {
  const response = await fetchOnce("GET", path, undefined, AbortSignal.timeout(timeoutMs));
  if (response.status === 401) await renewal.ask();
  if (!response.ok) throw await toApiError(response);
  return (await response.json()) as T;
}

/** Sends a change. Its request id makes it take effect only once, however often it is retried. */
export async function change<T = unknown>(method: Method, path: string, body: object = {}): Promise<T> {
  // The request would wait for a majority, and could take effect long after the user has given up.
  if (noQuorum.get()) throw new ApiError(0, "");
  const mutation = { requestId: crypto.randomUUID(), sinceRevision: lastSeen.revision };
  const query = new URLSearchParams(Object.entries(mutation).map(([name, value]) => [`mutation.${name}`, value]));
  const response = await afterBackgroundWork(() => (method === "DELETE" ? send(method, `${path}${path.includes("?") ? "&" : "?"}${query}`) : send(method, path, { ...body, mutation })));
  const outcome = (await response.json()) as Outcome;
  if (outcome.losses?.length) lossyOutcome.set(outcome);
  return outcome as T;
}

/** Repeats a change while the cluster's own snapshot or backup blocks it. The node holds each attempt for some seconds. */
async function afterBackgroundWork(attempt: () => Promise<Response>): Promise<Response> {
  const deadline = performance.now() + BACKGROUND_TIMEOUT_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ApiError && error.isBackground) || performance.now() > deadline) throw error;
    }
    await new Promise((wake) => setTimeout(wake, 100 + 400 * Math.random()));
  }
}

/** Sends a POST without a request id, for calls such as a plan that do not change the cluster's state. */
export async function post<T>(path: string, body: object, signal?: AbortSignal): Promise<T> {
  return (await (await send("POST", path, body, signal)).json()) as T;
}

/** Opens an event stream. */
export async function stream(path: string, signal: AbortSignal): Promise<ReadableStream<Uint8Array>> {
  const response = await fetch(path, { headers: { ...UI_HEADER, accept: "text/event-stream" }, signal });
  if (!response.ok || !response.body) throw await toApiError(response);
  return response.body;
}

/** Sends a request. Retries transient failures, and waits for a new sign-in after a 401. Throws an `ApiError`. */
export async function send(method: Method, path: string, body?: object, signal?: AbortSignal): Promise<Response> {
  for (let attempt = 0; ; attempt++) {
    const response = await (method === "GET" ? read(path, signal) : fetchOnce(method, path, body, signal)).catch((error: unknown) => {
      if (signal?.aborted) throw error;
      return undefined;
    });
    if (response?.ok) return response;
    if (response?.status === 401 && !path.startsWith("/v1/session")) {
      await renewal.ask();
      continue;
    }
    const delay = RETRY_DELAYS_MS[attempt];
    const transient = !response || response.status === 502 || response.status === 503 || response.status === 504;
    if (!transient || delay === undefined) throw response ? await toApiError(response) : new ApiError(0, "");
    await new Promise((wake) => setTimeout(wake, delay * (0.5 + Math.random())));
  }
}

async function read(path: string, signal?: AbortSignal): Promise<Response> {
  const controller = new AbortController();
  reads.add(controller);
  try {
    return await fetchOnce("GET", withFreshness(path), undefined, signal ? anySignal(signal, controller.signal) : controller.signal);
  } finally {
    reads.delete(controller);
  }
}

function fetchOnce(method: Method, path: string, body?: object, signal?: AbortSignal): Promise<Response> {
  const limit = AbortSignal.timeout(TIMEOUT_MS);
  return fetch(path, {
    method,
    headers: body ? { ...UI_HEADER, "content-type": "application/json" } : UI_HEADER,
    body: body ? JSON.stringify(body) : undefined,
    signal: signal ? anySignal(signal, limit) : limit,
  });
}

/** Replaces `AbortSignal.any`, which some supported browsers lack. */
function anySignal(a: AbortSignal, b: AbortSignal): AbortSignal {
  const both = new AbortController();
  for (const signal of [a, b]) {
    if (signal.aborted) both.abort(signal.reason);
    signal.addEventListener("abort", () => both.abort(signal.reason), { signal: both.signal });
  }
  return both.signal;
}

async function toApiError(response: Response): Promise<ApiError> {
  const body = (await response.json().catch(() => ({}))) as { message?: string; details?: Detail[] };
  return new ApiError(response.status, body.message ?? `${response.status} ${response.statusText}`, body.details);
}
