// Saves a form despite concurrent changes: after an etag mismatch it reapplies the edits to the current object.
import { ApiError } from "../api/call";
import { text } from "../text";
import { type Values, filled } from "./draft";
import type { FieldSpec } from "./field";

interface Props<T> {
  /** The object as the form shows it. */
  shown: T;
  read: () => Promise<T>;
  fields: (row: T) => FieldSpec[];
  /** Sends the change, with the object's etag. */
  send: (row: T, values: Values) => Promise<unknown>;
}

/** A field's value as the form shows it. */
export const displayValue = ({ options, kind, value = "" }: FieldSpec, typed = value) =>
  kind === "check" ? (typed === "true" ? text.merge.on : text.merge.off) : (options?.find(([option]) => option === typed)?.[1] ?? (typed || text.merge.nothing));

/** Returns a dialog's `run` function. It fails if another change touched an edited field; running it again overwrites that. */
export function saveWithMerge<T>({ shown, read, fields, send }: Props<T>) {
  let base = shown;
  return async (_: Values, typed: Values): Promise<void> => {
    for (;;) {
      try {
        return void (await send(base, filled(fields(base), typed)));
      } catch (error) {
        if (!(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
      }
      const now = await read();
      const before = new Map(fields(base).map(({ name, value = "" }) => [name, value]));
      const conflicts = fields(now).filter(({ name, value = "" }) => name in typed && value !== before.get(name) && value !== typed[name]);
      base = now;
      if (conflicts.length) throw new Error([...conflicts.map((field) => text.merge.both(field.label, displayValue(field), displayValue(field, typed[field.name]))), text.merge.again].join(" "));
    }
  };
}
