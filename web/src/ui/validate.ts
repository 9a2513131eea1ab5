// Client-side format checks for form fields.
import { text } from "../text";
import type { Values } from "./draft";
import type { FieldSpec } from "./field";
import { toMs } from "./time";
import { toMib } from "./units";

/** An OpenSSH public key, optionally preceded by options. */
const KEY = /(^|\s)(ssh-|ecdsa-|sk-)[\w.@-]+ [\w+/]{16,}={0,3}(\s|$)/;

/** Returns the error message for a value. Empty values pass, because `required` covers them. */
export function validationError({ kind, format }: FieldSpec, value = ""): string | undefined {
  if (!value.trim()) return undefined;
  if (format && !format[0].test(value.trim())) return format[1];
  if ((kind === "number" || kind === "price") && !Number.isFinite(Number(value))) return text.form.noNumber;
  if (kind === "size" && Number.isNaN(toMib(value))) return text.form.noSize;
  if (kind === "sizes" && value.split(/[\s,]+/).some((size) => size && Number.isNaN(toMib(size)))) return text.form.noSize;
  if (kind === "duration" && Number.isNaN(toMs(value))) return text.form.noTime;
  if (kind === "keys" && value.split("\n").some((line) => line.trim() && !KEY.test(line.trim()))) return text.form.noKey;
  return undefined;
}

export const allValid = (fields: FieldSpec[], values: Values) => fields.every((field) => !validationError(field, values[field.name]));
