// API requests, with timeouts, retries, request ids and session renewal.
import { Cell } from "../live/cell";

export interface Violation {
  field?: string;
  description?: string;
}

interface Detail {
  reason?: string;
  fieldViolations?: Violation[];
}

/** Converts a field name from its .proto form to its JSON form. */
const camel = (name: string) => name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());

/** An error response from the API. Status 0: there was no response, or the change was not sent. */
export class Refusal extends Error {
  readonly reason: string;
  /** Validation errors, by field name. */
  readonly fields: Record<string, string> = {};

  constructor(readonly status: number, message: string, details: Detail[] = []) {
    super(message);
    this.reason = details.find((detail) => detail.reason)?.reason ?? "";
    for (const { field = "", description = "" } of details.flatMap((detail) => detail.fieldViolations ?? [])) this.fields[camel(field)] ??= description;
  }
}

/** The newest revision that the page has seen. The cluster uses it to distinguish a late retry from a new request. */
export const seen = { revision: "0" };

/** Shows the sign-in dialog, and resolves when there is a session again. */
export const renewal = { ask: async (): Promise<void> => undefined };

/** Whether the cluster has lost its majority. Reads then return one node's stale state. */
export const undecided = new Cell(false);
/** Pending reads. They are aborted and retried as stale reads as soon as the majority is lost. */
const reads = new Set<AbortController>();
undecided.listen(() => reads.forEach((read) => read.abort()));

/** Calls that have no `freshness` parameter, or that query a host. */
const AS_IT_IS = /^\/v1\/(session|search|version|events)|\/(foreign|orphans)\b|:(consoleLog|picture|previewDrain|usage)\b/;
const fresh = (path: string) => (undecided.get() && !AS_IT_IS.test(path) ? `${path}${path.includes("?") ? "&" : "?"}freshness.stale=true` : path);

const LIMIT_MS = 20_000;
const PAUSES_MS = [200, 600, 1500, 3000];
const OWN_HEADER = { "x-novacron-ui": "1" };

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

export async function get<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await (await send("GET", path, undefined, signal)).json()) as T;
}

/** Reads with a short timeout and no retries, for polling. */
export async function glance<T>(path: string, limitMs: number): Promise<T> {
  const answer = await once("GET", path, undefined, AbortSignal.timeout(limitMs));
  if (answer.status === 401) await renewal.ask();
  if (!answer.ok) throw await refusal(answer);
  return (await answer.json()) as T;
}

/** Sends a change. Its request id makes it take effect only once, however often it is retried. */
export async function change<T = unknown>(method: Method, path: string, body: object = {}): Promise<T> {
  // The request would wait for a majority, and could take effect long after the user has given up.
  if (undecided.get()) throw new Refusal(0, "");
  const mutation = { requestId: crypto.randomUUID(), sinceRevision: seen.revision };
  if (method === "DELETE") {
    const query = new URLSearchParams(Object.entries(mutation).map(([name, value]) => [`mutation.${name}`, value]));
    const joined = `${path}${path.includes("?") ? "&" : "?"}${query}`;
    return (await (await send(method, joined)).json()) as T;
  }
  return (await (await send(method, path, { ...body, mutation })).json()) as T;
}

/** Sends a POST without a request id, for calls such as a plan that do not change the cluster's state. */
export async function question<T>(path: string, body: object, signal?: AbortSignal): Promise<T> {
  return (await (await send("POST", path, body, signal)).json()) as T;
}

/** Opens an event stream. */
export async function stream(path: string, signal: AbortSignal): Promise<ReadableStream<Uint8Array>> {
  const answer = await fetch(path, { headers: { ...OWN_HEADER, accept: "text/event-stream" }, signal });
  if (!answer.ok || !answer.body) throw await refusal(answer);
  return answer.body;
}

export async function send(method: Method, path: string, body?: object, signal?: AbortSignal): Promise<Response> {
  for (let attempt = 0; ; attempt++) {
    const answer = await (method === "GET" ? read(path, signal) : once(method, path, body, signal)).catch((error: unknown) => {
      if (signal?.aborted) throw error;
      return undefined;
    });
    if (answer?.ok) return answer;
    if (answer?.status === 401 && !path.startsWith("/v1/session")) {
      await renewal.ask();
      continue;
    }
    const pause = PAUSES_MS[attempt];
    const passing = !answer || answer.status === 502 || answer.status === 503 || answer.status === 504;
    if (!passing || pause === undefined) throw answer ? await refusal(answer) : new Refusal(0, "");
    await new Promise((wake) => setTimeout(wake, pause * (0.5 + Math.random())));
  }
}

async function read(path: string, signal?: AbortSignal): Promise<Response> {
  const own = new AbortController();
  reads.add(own);
  try {
    return await once("GET", fresh(path), undefined, signal ? either(signal, own.signal) : own.signal);
  } finally {
    reads.delete(own);
  }
}

function once(method: Method, path: string, body?: object, signal?: AbortSignal): Promise<Response> {
  const limit = AbortSignal.timeout(LIMIT_MS);
  return fetch(path, {
    method,
    headers: body ? { ...OWN_HEADER, "content-type": "application/json" } : OWN_HEADER,
    body: body ? JSON.stringify(body) : undefined,
    signal: signal ? either(signal, limit) : limit,
  });
}

/** Replaces `AbortSignal.any`, which some supported browsers lack. */
function either(a: AbortSignal, b: AbortSignal): AbortSignal {
  const both = new AbortController();
  for (const signal of [a, b]) {
    if (signal.aborted) both.abort(signal.reason);
    signal.addEventListener("abort", () => both.abort(signal.reason), { signal: both.signal });
  }
  return both.signal;
}

async function refusal(answer: Response): Promise<Refusal> {
  const body = (await answer.json().catch(() => ({}))) as { message?: string; details?: Detail[] };
  return new Refusal(answer.status, body.message ?? `${answer.status} ${answer.statusText}`, body.details);
}
