// Suggests terms for the filter of VMs: first fields, then the values that VMs have.
import type { Vm } from "../../api/schema";
import { text } from "../../text/more";
import type { Suggestion } from "../../ui/filter";
import { PROPERTIES, searchData } from "./matching";

const SUGGESTIONS_MAX = 14;

/** Counts the values that start with the typed text, the most frequent first. */
function counted(vms: Vm[], valuesOf: (vm: Vm) => (string | undefined)[], start: string, typed: string): Suggestion[] {
  const counts = new Map<string, number>();
  for (const vm of vms) for (const value of new Set(valuesOf(vm))) if (value) counts.set(value, (counts.get(value) ?? 0) + 1);
  // A term cannot contain a space.
  const found = [...counts].filter(([value]) => value.toLowerCase().startsWith(typed.toLowerCase()) && !/\s/.test(value));
  return found.sort(([, a], [, b]) => b - a).map(([value, rows]) => ({ term: start + value, rows }));
}

export function labelKeys(vms: Vm[]): string[] {
  const keys = new Set<string>();
  for (const { spec } of vms) for (const key in spec.labels) keys.add(key);
  return [...keys].sort();
}

function candidates(vms: Vm[], term: string): Suggestion[] {
  const [, name = "", sign, typed = ""] = /^([^:=]+)([:=])(.*)$/.exec(term) ?? [];
  const field = name.toLowerCase();
  const starting = (terms: string[]) => terms.filter((other) => other.toLowerCase().startsWith(term.toLowerCase())).map((term) => ({ term }));
  if (!sign) return starting([...Object.keys(text.filters.examples), ...labelKeys(vms).map((key) => `${key}=`)]);
  if (field === "has" || field === "no") return starting(Object.keys(PROPERTIES).map((property) => `${field}:${property}`));
  const own = (values: object | undefined, key: string) => Object.entries(values ?? {}).flatMap(([other, value]: [string, string | string[] | undefined]) => (other === key ? value : []));
  return counted(vms, (vm) => (sign === "=" ? own(vm.spec.labels, name) : own(searchData(vm).fields, field)), name + sign, typed);
}

/** Returns the suggestions for a term among the VMs that the other terms leave. */
export const suggest = (vms: Vm[], term: string) => candidates(vms, term).slice(0, SUGGESTIONS_MAX);
