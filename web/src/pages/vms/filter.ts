// Table filters as users type them: words, `state:running`, `image:debian*`, `tier=gold`, and `!` to negate.

/** A row's searchable data. */
export interface SearchData {
  /** The text of all columns in lower case. Each plain word must occur in it. */
  words: string;
  /** The values for `name:value` terms. For an array, any element may match. */
  fields: Record<string, string | string[] | undefined>;
  labels?: Record<string, string>;
}

export interface Term {
  /** Whether rows that match are left out. */
  not: boolean;
  field?: string;
  label?: string;
  /** The values as typed. Any of them may match. */
  values: string[];
  matches: (value: string) => boolean;
}

/** Ignores letter case; `*` stands for anything. */
function matcher(values: string[]): (value: string) => boolean {
  const wanted = values.map((value) => value.toLowerCase());
  const patterns = wanted.filter((value) => value.includes("*")).map((value) => new RegExp(`^${value.split("*").map(escaped).join(".*")}$`, "s"));
  return (value) => wanted.includes(value.toLowerCase()) || patterns.some((pattern) => pattern.test(value.toLowerCase()));
}

const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");

/** Splits a typed filter into its terms. */
export function parse(filter: string): Term[] {
  return filter
    .split(/\s+/)
    .filter(Boolean)
    .map((typed) => {
      const not = typed.length > 1 && "!-".includes(typed[0] ?? "");
      const part = not ? typed.slice(1) : typed;
      const [, name = "", sign, rest = ""] = /^([^:=]+)([:=])(.+)$/.exec(part) ?? [];
      const values = sign === ":" ? rest.split(",") : [sign ? rest : part];
      return { not, field: sign === ":" ? name.toLowerCase() : undefined, label: sign === "=" ? name : undefined, values, matches: matcher(values) };
    });
}

/** Tests one term. `name:value` with an unknown field is treated as a plain word, because names may contain colons. */
function matchesTerm({ field, label, values, matches }: Term, data: SearchData): boolean {
  if (label !== undefined) return label in (data.labels ?? {}) && matches(data.labels?.[label] ?? "");
  if (field !== undefined && field in data.fields) return [data.fields[field] ?? ""].flat().some(matches);
  return data.words.includes((field === undefined ? (values[0] ?? "") : `${field}:${values.join(",")}`).toLowerCase());
}

export const matchesFilter = (parts: Term[], data: SearchData): boolean => parts.every((part) => matchesTerm(part, data) !== part.not);

/** Adds or replaces a field's term in the filter, or removes it if it is already there. */
export function toggle(filter: string, field: string, value: string): string {
  const others = filter.split(/\s+/).filter((part) => part && !part.startsWith(`${field}:`));
  const present = filter.split(/\s+/).includes(`${field}:${value}`);
  return [...others, ...(present || !value ? [] : [`${field}:${value}`])].join(" ");
}
