// Builds the requests that create and change an object, and sends them.
import { ApiError, type Request, change, get } from "../api/call";
import { KINDS, type KindName } from "../api/kinds";
import { type Call, type Input, type Json, setAt, steps, valueAt } from "./kind";

/** A new value for an input, or for one entry of a map. `undefined` removes the old one. */
export interface Edit {
  input: Input;
  entry?: string;
  before?: unknown;
  after: unknown;
}

const ZEROS: Json = { text: "", bytes: "", number: 0 };

const pathOf = (place: string | undefined, { entry }: Edit) => (entry === undefined ? steps(place) : [...steps(place), entry]);

/** The value that an edit replaces in this object. */
export const valueIn = (object: object, edit: Edit) => (edit.input.read ? valueAt(object, pathOf(edit.input.read, edit)) : undefined);

/** Returns a request with the object's key and the call's options. Ids are used where they exist, because names can change. */
function address({ method, path, key, options = [] }: Call, object: Json): Request & { body: Json } {
  const body: Json = Object.fromEntries(options.map((option) => [option, true]));
  for (const [field, attribute] of Object.entries(key)) {
    const value = (attribute === "name" && object.id) || object[attribute];
    if (path.includes(`{${field}}`)) path = path.replace(`{${field}}`, encodeURIComponent(String(value ?? "")));
    else body[field] = value;
  }
  return { method, path, body };
}

/** Reads the object with this key, without its secrets. */
export function readObject<T extends object>(kind: KindName, object: T): Promise<T> {
  const { path, body } = address(KINDS[kind].get, object as Json);
  const query = new URLSearchParams(Object.entries(body).flatMap(([field, value]) => (value ? [[field, String(value)]] : []))).toString();
  return get(query ? `${path}?${query}` : path);
}

/** Returns the request that creates an object with this key and these values. */
export function creation(kind: KindName, key: Json, edits: Edit[]): Request & { body: Json } {
  const { create } = KINDS[kind];
  const request = address(create, key);
  for (const edit of edits) {
    if (edit.input.create) setAt(request.body, pathOf(edit.input.create, edit), edit.after);
  }

  if (create.hasCreateOnly) request.body.createOnly = true;
  return request;
}

/** Whether a creation would replace an object with this key, because its call also updates and cannot tell the two apart. */
export async function wouldReplace(kind: KindName, key: Json): Promise<boolean> {
  const { create, update, spec } = KINDS[kind];
  if (create.hasCreateOnly || create.path !== update?.path) return false;

  try {
    return valueAt(await readObject(kind, key), steps(spec)) !== undefined;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return false;
    throw error;
  }
}

/** Returns the value to send. Some calls would keep the old value if they got none. */
function sentValue({ input, entry, after }: Edit): unknown {
  if (after !== undefined || entry !== undefined) return after;
  if (input.type === "bool") return false;
  return input.keptIfAbsent ? ZEROS[input.type] : input.type === "text" ? input.default : undefined;
}

/** Puts an edit into the fields for new and for removed entries. Returns the fields that it has set. */
function putDifference(body: Json, edit: Edit): string[] {
  const { update = "", remove = "" } = edit.input;
  if (edit.entry === undefined) {
    const before = (edit.before ?? []) as unknown[];
    const after = (edit.after ?? []) as unknown[];
    body[update] = after.filter((item) => !before.includes(item));
    body[remove] = before.filter((item) => !after.includes(item));
    return [update, remove];
  }

  // In one field for both, an empty value removes an entry.
  if (edit.after !== undefined || update === remove) {
    setAt(body, [update, edit.entry], edit.after ?? "");
    return [update];
  }

  body[remove] = [...((body[remove] ?? []) as string[]), edit.entry];
  return [remove];
}

/** Fills an update that replaces the whole object with the present values. */
function putUnchanged(body: Json, inputs: Input[], object: object): void {
  for (const { read, update, remove, keptIfAbsent } of inputs) {
    if (!read || !update || remove || keptIfAbsent) continue;

    // A body is copied as a whole, so that fields of a newer release survive too.
    const [field = "", ...inner] = steps(update);
    body[field] ??= structuredClone(valueAt(object, steps(read).slice(0, steps(read).length - inner.length)));
  }
}

/** Returns the request that applies the edits to an object, and changes nothing else. It has the object's etag, if that has one. */
export function update(kind: KindName, object: object, edits: Edit[]): Request & { body: Json } {
  const { update: call, inputs } = KINDS[kind];
  // An empty mask would replace everything.
  if (!call || !edits.length) throw new Error(`there is nothing to change in this ${kind}`);

  const request = address(call, object as Json);
  if (!call.hasMask) putUnchanged(request.body, inputs, object);

  const mask = new Set<string>();
  for (const edit of edits) {
    if (edit.input.remove) {
      putDifference(request.body, edit).forEach((field) => mask.add(field));
    } else {
      const path = pathOf(edit.input.update, edit);
      setAt(request.body, path, sentValue(edit));
      mask.add(path.join("."));
    }
  }

  if (call.hasMask) request.body.updateMask = [...mask].join();
  if (call.hasEtag) request.body.etag = (object as Json).etag;
  return request;
}

/** Returns the request that sets some inputs of an object whose update has a mask. For a map, only the given entries change. */
export function patch(kind: KindName, object: object, values: Json): Request {
  const edits = KINDS[kind].inputs.flatMap((input): Edit[] => {
    if (!(input.path in values)) return [];
    const after = values[input.path];
    return input.label === "map" ? Object.entries(after as Json).map(([entry, value]) => ({ input, entry, after: value })) : [{ input, after }];
  });
  return update(kind, { ...object, etag: undefined }, edits);
}

export const sendChange = <T = unknown>({ method, path, body }: Request, accepted?: Set<string>) => change<T>(method, path, body, accepted);
