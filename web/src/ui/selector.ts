// Translates a table's filter to a selector for the API and the CLI, if one matches the same rows.
import type { Term } from "../pages/vms/filter";

/** For each filter field: its API name, or a function that translates a value to terms. */
export type Names = Record<string, string | ((value: string) => string)>;

type Row = Record<string, unknown>;

/** A comparison. The API takes a value with punctuation or spaces only in quotes. */
const compared = (key: string, sign: string, value: string): string => `${key}${sign}${/^[\w.-]+$/.test(value) ? value : JSON.stringify(value)}`;

/** Translates one part, if possible. Selectors have neither OR nor `*`, and search for words only in names. */
function term({ not, field, label, values, compare }: Term, names: Names): string | undefined {
  const [value = ""] = values;
  if (compare || values.length !== 1 || value.includes("*") || value.includes(" AND ")) return undefined;
  if (label) return compared(`labels.${label}`, not ? "!=" : "=", value);
  if (!field) return not ? undefined : compared("name", ":", value);
  const name = names[field];
  const lower = value.toLowerCase();
  if (typeof name === "function") return not ? undefined : name(lower);
  // The API has no such phase.
  if (name === "phase" && lower === "suspended") return `suspended${not ? "!=" : "="}true`;
  return name && compared(name, not ? "!=" : "=", lower);
}

/** A field's value as the API compares it: as text, and empty if absent. */
function textAt(row: Row, path: string): string {
  const steps = path.startsWith("labels.") ? [...("labels" in row || !("spec" in row) ? [] : ["spec"]), "labels", path.slice(7)] : path.split(".");
  const found = steps.reduce<unknown>((at, step) => (at as Row | undefined)?.[step], row);
  return found === undefined || found === null ? "" : String(found);
}

function matchesTerm(row: Row, term: string): boolean {
  const [, path = "", sign, written = ""] = /^([^=!:]+)(!=|=|:)(.*)$/.exec(term) ?? [];
  const value = written.startsWith('"') ? (JSON.parse(written) as string) : written;
  const text = textAt(row, path);
  return sign === ":" ? text.includes(value) : (text === value) === (sign === "=");
}

/** Translates each part of a filter to the API's terms; `undefined` for a part that cannot be translated. */
export const terms = (parts: Term[], names: Names) => parts.map((part) => term(part, names)?.split(" AND "));

/** The selector that picks exactly `shown` from `all`. Empty if there is no filter; `undefined` if no selector fits. */
export function selector<T extends object>(parts: Term[], names: Names, all: T[], shown: T[]): string | undefined {
  if (!parts.length) return "";
  const found = terms(parts, names);
  if (found.includes(undefined)) return undefined;
  const flat = found.flatMap((term) => term ?? []);
  const passes = (row: T) => flat.every((term) => matchesTerm(row as Row, term));
  return shown.every(passes) && all.filter(passes).length === shown.length ? flat.join(" AND ") : undefined;
}
