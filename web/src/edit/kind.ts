// The description of a kind of object, which api/kinds.ts has for each. A path is the names of nested fields, with dots.

export interface Call {
  method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** With `{FIELD}` for fields of the request. */
  path: string;
  /** The attribute for each field of the request that identifies the object. */
  key: Record<string, string>;
  /** Fields of the request that are always true. */
  options?: string[];
  hasMask?: boolean;
  hasEtag?: boolean;
  hasCreateOnly?: boolean;
}

/** A value that users set. An object is one input for each of its fields. See `Input` in field.proto. */
export interface Input {
  path: string;
  type: "text" | "bytes" | "bool" | "number" | "object";
  /** With `optional`, 0 differs from no value. */
  label?: "optional" | "repeated" | "map";
  change: "LIVE" | "NEXT_START" | "NEVER" | "GROWS";
  /** Its path in the object. Absent if it cannot be read back. */
  read?: string;
  /** Its path in the request that creates the object, unless it is part of the key. */
  create?: string;
  /** Its path in the update. Absent if it cannot change, or only by the call `by`. */
  update?: string;
  /** The update's field for removed entries. `update` then gets only the new ones. */
  remove?: string;
  by?: string;
  /** Whether the update keeps the old value unless it has a new one. */
  keptIfAbsent?: boolean;
  /** The path of the object around it, if that may be absent. */
  within?: string;
  required?: boolean;
  default?: string | number | boolean;
  choices?: string[];
  secret?: boolean;
  refers?: string;
}

export interface Kind {
  inProject?: boolean;
  key: string[];
  /** The path of the spec, without which an object does not exist. */
  spec?: string;
  list?: { path: string; rows: string };
  get: Call;
  create: Call;
  update?: Call;
  delete: Call;
  inputs: Input[];
}

export type Json = Record<string, unknown>;

export const steps = (path = "") => (path ? path.split(".") : []);

export const valueAt = (object: unknown, path: string[]) => path.reduce((outer, step) => (outer && Object.hasOwn(outer, step) ? (outer as Json)[step] : undefined), object);

/** Sets a nested value, and creates the objects around it. */
export function setAt(object: Json, [step = "", ...rest]: string[], value: unknown): void {
  if (rest.length) setAt((object[step] ??= {}) as Json, rest, value);
  else object[step] = value;
}

/** Returns the object around an input, as an input. */
export function parentOf({ path, change, read, create, update, within = "" }: Input): Input {
  const above = (place?: string) => place?.slice(0, within.length - path.length);
  return { path: within, type: "object", change, read: above(read), create: above(create), update: above(update) };
}
