// Turns events into the entries of a history: one for each operation, and one for each other change with its differences.
import type { Change, Event, Host, Vm } from "../../api/schema";
import { text } from "../../text/more";
import type { Values } from "../../ui/draft";
import { type FieldSpec, displayValue } from "../../ui/field";
import { mib, toMib } from "../../ui/units";
import { toLines } from "../create/pairs";
import { kindName } from "../operations/line";
import { fieldsOfSpec } from "../vm/change";

const t = text.history;
/** Most entries for an event. One log entry can change thousands of objects. */
const SHOWN = 4;

export interface Entry {
  key: string;
  /** When it began, RFC 3339. */
  at: string;
  /** For an operation, its latest change. */
  change: Change;
  by?: string;
  /** What a user changed, such as `Memory 1 GiB → 3 GiB`. */
  differences: string[];
  /** The values before that, for the dialog that changes a VM. */
  undo?: Values;
  /** What else is known: a migration's hosts, a snapshot's name, a new state. */
  detail?: string;
  /** The number of further changes in the same event. */
  more?: number;
}

/** A field's value on one line. */
export const shown = (field: FieldSpec) => (field.kind === "size" && field.value ? mib(toMib(field.value)) : displayValue(field).replaceAll("\n", ", "));
const differing = (rows: [label: string, before?: string, after?: string][]) =>
  rows.filter(([, before = "", after = ""]) => before !== after).map(([label, before, after]) => `${label} ${t.arrow(before || text.merge.nothing, after || text.merge.nothing)}`);
/** Names long or secret texts that differ, without their values. */
const edited = (rows: [label: string, before?: string, after?: string][]) => rows.filter(([, before, after]) => before !== after).map(([label]) => t.edited(label));

function vmDifferences(before: Vm, after: Vm): Pick<Entry, "differences" | "undo"> {
  const [a, b] = [before.spec, after.spec];
  const comparable = (spec: Vm["spec"]) => fieldsOfSpec(spec).filter(({ kind }) => kind !== "prose" && kind !== "secret" && kind !== "file");
  const now = JSON.stringify(a) === JSON.stringify(b) ? [] : comparable(b);
  const pairs = (now.length ? comparable(a) : []).flatMap((old) => now.filter(({ name, value }) => name === old.name && value !== old.value).map((field) => [old, field] as const));
  const f = text.create.fields;
  const differences = [
    ...differing([[text.columns.name, before.name, after.name], [f.image, a.image, b.image], [f.pool, a.pool, b.pool], [text.vmSchedule.label, before.schedule?.times, after.schedule?.times], ...pairs.map(([old, field]): [string, string, string] => [old.label, shown(old), shown(field)])]),
    ...edited([[text.notes.title, a.description, b.description]]),
  ];
  // Disks cannot shrink.
  const reversible = pairs.filter(([{ name }]) => name !== "rootDiskMib" && name !== "disks");
  return { differences, undo: reversible.length ? Object.fromEntries(reversible.map(([{ name, value = "" }]) => [name, value])) : undefined };
}

const labelsOf = ({ labels }: Host) => toLines(labels).replaceAll("\n", ", ");
const hostDifferences = (a: Host, b: Host) => [...differing([[text.columns.labels, labelsOf(a), labelsOf(b)]]), ...edited([[text.notes.title, a.description, b.description]])];

/** Compares a change with the object before it. Returns nothing if it only belongs to an operation, or shows no difference. */
function compare({ vm, vmBefore, host, hostBefore, kind, verb }: Change, inOperation: boolean): Pick<Entry, "differences" | "undo" | "detail"> | undefined {
  if (verb !== "changed" || (kind !== "vm" && kind !== "host")) return inOperation && verb === "created" ? undefined : { differences: [] };
  const found = vm && vmBefore ? vmDifferences(vmBefore, vm) : { differences: host && hostBefore ? hostDifferences(hostBefore, host) : [] };
  if (found.differences.length) return found;
  if (host && hostBefore) return { ...found, detail: [[hostBefore.status, host.status], [hostBefore.schedule, host.schedule]].flatMap(([a, b]) => (a === b ? [] : t.arrow(a, b))).join(", ") };
  if (inOperation) return undefined;
  if (!vm || !vmBefore) return found;
  return vm.phase === vmBefore.phase && vm.message === vmBefore.message ? undefined : { ...found, detail: [vm.phase, vm.message].filter(Boolean).join(": ") };
}

/** Returns the entries of these events, oldest first. */
export function entries(events: Event[] = []): Entry[] {
  const all: Entry[] = [];
  const operations = new Map<string | undefined, Entry>();
  for (const { revision, at, changes = [] } of events) {
    const added = new Map<string, Entry>();
    const add = (change: Change, rest: Partial<Entry> = {}) => {
      const entry = { key: `${revision} ${change.kind} ${change.object} ${change.verb}`, at, change, by: change.by, differences: [], ...rest };
      added.set(entry.key, entry);
      return entry;
    };
    // The entries of this event's operations, by the names of their VMs.
    const byVm = new Map<string, Entry>();
    for (const change of changes) {
      if (!change.operation) continue;
      const entry = operations.get(change.object) ?? add(change, { key: change.object, at: change.operation.createdAt });
      operations.set(change.object, Object.assign(entry, { change }));
      byVm.set(`${change.project}/${change.operation.vm}`, entry);
    }
    for (const change of changes.filter(({ kind }) => kind !== "operation")) {
      const { vm, vmBefore, kind, project, name } = change;
      const operation = kind === "vm" ? (byVm.get(`${project}/${name}`) ?? operations.get(vm?.operation)) : undefined;
      if (operation && vm?.host && vmBefore && vm.host !== vmBefore.host) operation.detail = vmBefore.host ? t.arrow(vmBefore.host, vm.host) : t.on(vm.host);
      const [only] = byVm.values();
      if (kind === "snapshot" && byVm.size === 1 && only?.change.operation?.kind === "snapshot") {
        only.detail = change.key;
        continue;
      }
      const found = compare(change, operation !== undefined || Boolean(vm?.operation));
      if (found) add(change, found);
    }
    all.push(...[...added.values()].slice(0, SHOWN).map((entry, index) => (index === SHOWN - 1 ? Object.assign(entry, { more: added.size - SHOWN }) : entry)));
  }
  return all;
}

/** Whether a user changed an object's settings, as opposed to something that happened to it. */
export const isEdit = ({ differences }: Entry) => differences.length > 0;

/** What happened, without the object's name. */
export function describe({ change: { operation, alert, verb }, differences, detail }: Entry): string {
  if (operation) return [kindName(operation), detail].filter(Boolean).join(" ");
  if (alert) return t.alert(alert.rule, alert.state);
  return differences.join("; ") || detail || verb;
}
