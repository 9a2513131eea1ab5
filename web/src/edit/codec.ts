// Converts the values of inputs to and from the text in a form. An input's type and the unit in its name choose how.
import { moneyField, moneyInput, toMicros } from "../pages/cost/money";
import { NUMBER_PAIRS, PAIRS, fromLines, fromNumberPairs, toLines, words } from "../pages/create/pairs";
import { text } from "../text/more";
import type { FieldSpec } from "../ui/field";
import { durationInput, toMs } from "../ui/time";
import { sizeInput, toMib } from "../ui/units";
import type { Input } from "./kind";

/** Neither function gets an absent value or an empty text. */
export interface Codec<T = never> {
  field?: Partial<FieldSpec>;
  show: (value: T) => string;
  parse: (typed: string) => unknown;
}

/** The API sends 64-bit numbers as strings. */
type Numeric = number | string;

const TEXT: Codec<string> = { show: String, parse: (typed) => typed.trim() };
const SECRET: Codec<string> = { field: { kind: "secret" }, show: String, parse: String };
const SWITCH: Codec<boolean> = { field: { kind: "check" }, show: (isOn) => (isOn ? "true" : ""), parse: () => true };
const COUNT: Codec<Numeric> = { field: { kind: "number", format: [/^-?\d{1,15}$/, text.groupFields.noCount] }, show: String, parse: Number };
const SIZE: Codec<Numeric> = { field: { kind: "size" }, show: sizeInput, parse: toMib };
const MONEY: Codec<Numeric> = { field: moneyField(), show: (micros) => moneyInput(String(micros)), parse: toMicros };
const WORDS: Codec<string[]> = { show: (items) => items.join(" "), parse: words };
const LABELS: Codec<Record<string, string>> = { field: { kind: "pairs", format: PAIRS }, show: toLines, parse: fromLines };
const COUNTS: Codec<Record<string, number>> = { field: { kind: "area", format: [NUMBER_PAIRS, text.form.noCounts] }, show: toLines, parse: fromNumberPairs };

export const FILE: Codec<string> = { ...SECRET, field: { kind: "file" } };

/** A list whose items have spaces. */
export const LINES: Codec<string[]> = {
  field: { kind: "area" },
  show: (items) => items.join("\n"),
  parse: (typed) => typed.split("\n").map((line) => line.trim()).filter(Boolean),
};

/** The API's JSON has bytes as Base64. */
const BYTES: Codec<string> = {
  field: { kind: "file" },
  show: () => "",
  parse: (typed) => btoa(Array.from(new TextEncoder().encode(typed), (byte) => String.fromCharCode(byte)).join("")),
};

/** A time needs its unit: a plain number could be seconds or milliseconds. */
const duration = (unitMs: number, format: [RegExp, string]): Codec<Numeric> => ({
  field: { kind: "duration", format },
  show: (value) => (Number(value) ? durationInput(Number(value) * unitMs) : "0s"),
  parse: (typed) => toMs(typed) / unitMs,
});
export const SECONDS = duration(1000, [/^(0|\d{1,9}[smhd])$/, text.backupPolicies.noInterval]);
const MILLISECONDS = duration(1, [/^(0|\d{1,9}(ms|[smhd]))$/, text.form.noTime]);

/** A timestamp, which can be typed as a time from now. */
const END: Codec<string> = {
  field: { format: [/^(\d{1,6}(\.\d+)?[smhd]|\d{4}-.+)$/, text.form.noEnd] },
  show: String,
  parse(typed) {
    const end = new Date(Date.now() + toMs(typed));
    return Number.isNaN(end.getTime()) ? typed.trim() : end.toISOString();
  },
};

function numberCodec(path: string): Codec {
  if (/Mib$/.test(path)) return SIZE;
  if (/Micros/.test(path)) return MONEY;
  if (/Seconds$/.test(path)) return SECONDS;
  return /Ms($|Per)/.test(path) ? MILLISECONDS : COUNT;
}

/** Returns the usual codec of an input. A list of objects has none. */
export function codecOf({ path, type, label, secret }: Input): Codec | undefined {
  if (type === "object") return undefined;
  if (label === "map") return type === "number" ? COUNTS : LABELS;
  if (label === "repeated") return WORDS;

  switch (type) {
    case "bool":
      return SWITCH;
    case "bytes":
      return BYTES;
    case "number":
      return numberCodec(path);
    case "text":
      return secret ? SECRET : path === "until" ? END : TEXT;
  }
}
