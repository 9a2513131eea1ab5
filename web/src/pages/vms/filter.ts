// Table filters as users type them: words, `state:running`, `image:debian*`, `tier=gold`, `cpus>8`, and `!` to negate.
import { toMs } from "../../ui/time";
import { toMib } from "../../ui/units";

/** A row's searchable data. */
export interface SearchData {
  /** The text of all columns in lower case. Each plain word must occur in it. */
  words: string;
  /** The values for `name:value` terms. For an array, any element may match. */
  fields: Record<string, string | string[] | undefined>;
  labels?: Record<string, string>;
  /** Ids in lower case. Only long words are looked for there, because `db` occurs in every ninth id. */
  ids?: string;
}

/** Returns a row's value for a field that is computed on demand: a number for comparisons, or the values of `has`. */
export type Computed = (field: string) => number | string[] | undefined;

export interface Term {
  /** Whether rows that match are left out. */
  not: boolean;
  field?: string;
  label?: string;
  /** The values as typed. Any of them may match. */
  values: string[];
  matches: (value: string) => boolean;
  /** The test of a comparison such as `cpus>8`. */
  compare?: (value: number) => boolean;
}

const ID_WORD_MIN = 8;
/** Reads the limit of a comparison in the unit of its field: MiB, ms, or else a plain number. */
const LIMITS = new Map([["memory", toMib], ["disk", toMib], ["age", toMs]]);

function comparison(field: string, sign: string, typed: string): (value: number) => boolean {
  const limit = (LIMITS.get(field) ?? parseFloat)(typed);
  return (value) => (sign.startsWith(">") ? value > limit : value < limit) || (sign.endsWith("=") && value === limit);
}

/** Ignores letter case; `*` stands for anything. */
function matcher(values: string[]): (value: string) => boolean {
  const wanted = values.map((value) => value.toLowerCase());
  const patterns = wanted.filter((value) => value.includes("*")).map((value) => new RegExp(`^${value.split("*").map(escaped).join(".*")}$`, "s"));
  return (value) => wanted.includes(value.toLowerCase()) || patterns.some((pattern) => pattern.test(value.toLowerCase()));
}

const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");

/** Splits a typed filter into its terms. A term without a value, such as `image:`, is ignored. */
export function parse(filter: string): Term[] {
  return filter
    .split(/\s+/)
    .filter((typed) => typed && !/^[!-]?[a-z]+(:|[<>]=?)$/i.test(typed))
    .map((typed): Term => {
      const not = typed.length > 1 && "!-".includes(typed[0] ?? "");
      const part = not ? typed.slice(1) : typed;
      const [, name = "", sign, rest = ""] = /^([^:=<>]+)([:=]|[<>]=?)(.+)$/.exec(part) ?? [];
      const values = sign === ":" ? rest.split(",") : [sign ? rest : part];
      const [term, field] = [{ not, values, matches: matcher(values) }, name.toLowerCase()];
      if (!sign) return term;
      if (sign === "=") return { ...term, label: name };
      if (sign !== ":") return { ...term, field, compare: comparison(field, sign, rest) };
      return field === "no" ? { ...term, field: "has", not: !not } : { ...term, field };
    });
}

/** Tests one term. `name:value` with an unknown field is treated as a plain word, because names may contain colons. */
function matchesTerm({ field, label, values, matches, compare }: Term, data: SearchData, computed?: Computed): boolean {
  if (label !== undefined) return Object.hasOwn(data.labels ?? {}, label) && matches(data.labels?.[label] ?? "");
  const value = field === undefined ? undefined : Object.hasOwn(data.fields, field) ? (data.fields[field] ?? "") : computed?.(field);
  if (compare) return typeof value === "number" && compare(value);
  if (value !== undefined) return [value].flat().map(String).some(matches);
  const word = (field === undefined ? (values[0] ?? "") : `${field}:${values.join(",")}`).toLowerCase();
  return data.words.includes(word) || (word.length >= ID_WORD_MIN && Boolean(data.ids?.includes(word)));
}

export const matchesFilter = (parts: Term[], data: SearchData, computed?: Computed): boolean => parts.every((part) => matchesTerm(part, data, computed) !== part.not);

/** Adds or replaces a field's term in the filter, or removes it if it is already there. */
export function toggle(filter: string, field: string, value: string): string {
  const others = filter.split(/\s+/).filter((part) => part && !part.startsWith(`${field}:`));
  const present = filter.split(/\s+/).includes(`${field}:${value}`);
  return [...others, ...(present || !value ? [] : [`${field}:${value}`])].join(" ");
}
