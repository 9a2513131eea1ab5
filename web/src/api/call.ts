// API requests, with timeouts, retries, request ids, dry runs and session renewal.
import { Cell } from "../live/cell";
import { text } from "../text";
import type { Outcome } from "./schema";
import { SECRET_READS } from "./secret-reads";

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

/** The user has seen what a change would do, and has not accepted it. */
export class Declined extends Error {
  constructor() {
    super(text.review.declined);
  }
}

/** The messages of a dry run that the user must accept before the change is sent. */
export interface Question {
  losses: string[];
  moreLosses: number;
  warnings: string[];
  answer: (isAccepted: boolean) => void;
}

/** The open questions, oldest first. */
export const questions = new Cell<Question[]>([]);

/** The losses and warnings of the last change that the user had not seen before it. */
export const unseenEffects = new Cell<Omit<Question, "answer"> | undefined>(undefined);

/** Whether the cluster has lost its majority. Reads then return one node's stale state. */
export const noQuorum = new Cell(false);
/** Pending reads. They are aborted and retried as stale reads as soon as the majority is lost. */
const reads = new Set<AbortController>();
noQuorum.listen(() => reads.forEach((read) => read.abort()));

/** Calls that have no `freshness` parameter, or that query a host. */
const NO_FRESHNESS = /^\/v1\/(session|search|version|events)|\/(foreign|orphans)\b|:(consoleLog|picture|previewDrain|usage)\b/;
const withFreshness = (path: string) => (noQuorum.get() && !NO_FRESHNESS.test(path) ? withQuery(path, "freshness.stale=true") : path);

const TIMEOUT_MS = 20_000;
const SLOW_TIMEOUT_MS = 6 * 3_600_000;
/** How long a change waits for background work. Its request id must stay valid. */
const BACKGROUND_TIMEOUT_MS = 300_000;
const RETRY_DELAYS_MS = [200, 600, 1500, 3000];
export const UI_HEADER = { "x-novacron-ui": "1" };

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

export interface Request {
  method: Method;
  path: string;
  body?: object;
}

const withQuery = (path: string, query: string) => `${path}${path.includes("?") ? "&" : "?"}${query}`;

/** Leaves secrets out of a response, since the audit log records each read of them. */
function withoutSecrets(path: string): string {
  const [bare = ""] = path.split("?");
  return SECRET_READS.some((pattern) => pattern.test(bare)) ? withQuery(path, "omitSecrets=true") : path;
}

/** Like `get`, for a page that shows or copies secrets such as user data. */
export async function getWithSecrets<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await (await send("GET", path, undefined, signal)).json()) as T;
}

/** Reads JSON, with the retries of `send`. */
export const get = <T>(path: string, signal?: AbortSignal) => getWithSecrets<T>(withoutSecrets(path), signal);

/** Reads with a short timeout and no retries, for polling. */
export async function poll<T>(path: string, timeoutMs: number): Promise<T> {
  const response = await fetchOnce("GET", path, undefined, AbortSignal.timeout(timeoutMs));
  if (response.status === 401) await renewal.ask();
  if (!response.ok) throw await toApiError(response);
  return (await response.json()) as T;
}

/** Sends a request with a `Mutation`. */
async function mutate({ method, path, body }: Request, fields: { requestId: string; fingerprint?: string } | { validateOnly: true }): Promise<Outcome & { outcome?: Outcome }> {
  // The request would wait for a majority, and could take effect long after the user has given up.
  if (noQuorum.get()) throw new ApiError(0, "");

  const mutation = { ...fields, sinceRevision: lastSeen.revision };
  const query = new URLSearchParams(Object.entries(mutation).map(([name, value]) => [`mutation.${name}`, String(value)]));
  const response = await afterBackgroundWork(() => (method === "DELETE" ? send(method, withQuery(path, query.toString())) : send(method, path, { ...body, mutation })));
  return (await response.json()) as Outcome;
}

/** Returns what a change would do, or throws its refusal. */
export async function dryRun(request: Request): Promise<Outcome> {
  const response = await mutate(request, { validateOnly: true });
  return response.outcome ?? response;
}

/** Warnings that only repeat what a dialog says, and are no reason to ask. */
const ROUTINE_WARNINGS = ["disks", "restart_needed"];

/** Whether a warning is no reason to ask. The dialog of a snapshot or an image says that it is deleted for good. */
const isRoutine = ({ kind, what }: { kind?: string; what: string }) => ROUTINE_WARNINGS.includes(what) || ((kind === "snapshot" || kind === "image") && what === "purge");

/** Returns the messages of these outcomes that are not in `accepted`. */
function effectsOf(outcomes: Outcome[], accepted: Set<string>): Omit<Question, "answer"> {
  const unseen = (all: { message?: string }[]) => [...new Set(all.map(({ message = "" }) => message))].filter((message) => !accepted.has(message));
  return {
    losses: unseen(outcomes.flatMap((outcome) => outcome.losses ?? [])),
    moreLosses: outcomes.reduce((sum, outcome) => sum + (outcome.moreLosses ?? 0), 0),
    warnings: unseen(outcomes.flatMap((outcome) => outcome.warnings ?? [])),
  };
}

/** Asks the user about the losses and warnings that are not yet in `accepted`, and adds them to it. Throws `Declined`. */
export async function review(outcomes: Outcome[], accepted: Set<string>): Promise<void> {
  const { losses, moreLosses, warnings } = effectsOf(outcomes, accepted);
  const serious = outcomes.flatMap((outcome) => outcome.warnings ?? []).filter((warning) => !isRoutine(warning) && !accepted.has(warning.message ?? ""));
  if (!losses.length && !serious.length) return;

  const isAccepted = await new Promise<boolean>((resolve) => {
    const answer = (isAccepted: boolean) => {
      questions.set(questions.get().filter((other) => other.answer !== answer));
      resolve(isAccepted);
    };
    questions.set([...questions.get(), { losses, moreLosses, warnings, answer }]);
  });
  if (!isAccepted) throw new Declined();

  for (const message of [...losses, ...warnings]) accepted.add(message);
}

/** Sends a change once the user has accepted what its dry run finds. Its request id makes it take effect only once, however often it is retried. */
export async function change<T = unknown>(method: Method, path: string, body: object = {}, accepted = new Set<string>()): Promise<T> {
  const request = { method, path, body };
  const checked = await dryRun(request);
  const acceptedBefore = accepted.size;
  await review([checked], accepted);

  // A question can stay open for long. The node then refuses other objects or losses than those that were shown.
  const isConfirmed = accepted.size > acceptedBefore || checked.losses?.some(({ needsAcceptance }) => needsAcceptance);
  const confirmed = isConfirmed && checked.fingerprint ? { fingerprint: checked.fingerprint } : {};
  const outcome = await mutate(request, { requestId: crypto.randomUUID(), ...confirmed });
  // Another change may have come between the two, and added losses.
  const effects = effectsOf([outcome], accepted);
  if (effects.losses.length || effects.warnings.length) unseenEffects.set(effects);
  return outcome as T;
}

/** Whether a change that has failed is certain not to take effect. After a timeout it still may. */
export const hadNoEffect = (error: unknown) => error instanceof Declined || (error instanceof ApiError && error.status >= 400 && error.status < 500);

/** Deletes an object that a dialog has just created for a step that failed. It asks nothing, and returns whether it has worked. */
export async function deleteUnused(path: string): Promise<boolean> {
  try {
    await mutate({ method: "DELETE", path }, { requestId: crypto.randomUUID() });
    return true;
  } catch {
    return false;
  }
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

/** Like `post`, for a call that responds only when its work is done, or that works only once. It is not retried. */
export async function postAndWait(path: string, body: object): Promise<Response> {
  const response = await fetchOnce("POST", path, body, undefined, SLOW_TIMEOUT_MS).catch(() => undefined);
  if (!response?.ok) throw response ? await toApiError(response) : new ApiError(0, "");
  return response;
}

/** Opens an event stream. */
export async function stream(path: string, signal: AbortSignal) {
  const response = await fetch(withoutSecrets(path), { headers: { ...UI_HEADER, accept: "text/event-stream" }, signal });
  if (!response.ok || !response.body) throw await toApiError(response);
  return response.body;
}

/** The messages of an event stream: `data:` lines, each a whole JSON text. Throws an `ApiError` at `event: error`. */
export async function* messages<T>(body: ReadableStream<Uint8Array>): AsyncGenerator<T> {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  let hasFailed = false;
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + decoder.decode(value, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      hasFailed ||= line === "event: error";
      if (!line.startsWith("data:")) continue;

      const data: unknown = JSON.parse(line.slice(5));
      if (hasFailed) throw new ApiError(400, (data as { message: string }).message);
      yield data as T;
    }
  }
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

function fetchOnce(method: Method, path: string, body?: object, signal?: AbortSignal, timeoutMs = TIMEOUT_MS): Promise<Response> {
  const limit = AbortSignal.timeout(timeoutMs);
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

export async function toApiError(response: Response): Promise<ApiError> {
  const body = (await response.json().catch(() => ({}))) as { message?: string; details?: Detail[] };
  return new ApiError(response.status, body.message ?? `${response.status} ${response.statusText}`, body.details);
}
