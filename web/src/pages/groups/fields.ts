// The forms of a VM group: its rules, and its template, which has the fields of a VM.
import type { VmGroup, VmGroupSpec, VmSpec } from "../../api/schema";
import { FILE, LINES } from "../../edit/codec";
import { type Adjustment, type Control, type FormSpec, formOf } from "../../edit/form";
import { text } from "../../text/more";
import type { Values } from "../../ui/draft";
import type { FieldSpec } from "../../ui/field";
import type { Group } from "../../ui/groups";
import { toMs } from "../../ui/time";
import type { FormOptions } from "../create/fields";
import { isIso } from "../create/hardware";
import { words } from "../create/pairs";
import { specFields, startDelay } from "../vm/change";

const t = text.groupFields;

export const COUNT: Pick<FieldSpec, "kind" | "format"> = { kind: "number", format: [/^\d{1,9}$/, t.noCount] };
/** A time needs its unit, because a plain number would be read as milliseconds. */
export const DURATION: Pick<FieldSpec, "format"> = { format: [/^\d{1,4}[smhd]$/, text.backupPolicies.noInterval] };

const toSeconds = (typed = "") => (typed.trim() ? toMs(typed) / 1000 : undefined);
const lines = (typed = "") => typed.split("\n").map((line) => line.trim()).filter(Boolean);
const targetOf = ({ follows, target = "" }: Values) => follows && `${follows}=${target.trim()}`;

const TARGET: Control<string> = {
  fields(value) {
    const [follows, target] = value?.split("=") ?? [];
    return [
      { name: "follows", label: text.groups.follows, kind: "select", options: t.targets, value: follows },
      { name: "target", label: t.target, kind: "price", hint: t.targetHint, value: target },
    ];
  },
  read: (values) => targetOf(values) || undefined,
};

/** Published ports belong to the group, although they are in its template. */
const isRule = (path: string) => path === "template.publish" || !path.startsWith("template.");

/** The form for everything that can change without replacing VMs. */
export const rulesForm = (group: object): FormSpec => ({ kind: "vm-group", object: group, only: isRule, adjust: { min: { placeholder: "0" }, target: { control: TARGET }, schedule: { codec: LINES } } });

/** The same fields for a new group, under the names that `toGroupSpec` reads. */
export const ruleGroups = (spec: Partial<VmGroupSpec>) => mapFields(formOf(rulesForm({ spec })).groups.map((group) => ({ ...group, id: `rules-${group.id}` })), ({ name }) => ({ name: name.replace("template.", "") }));

export const toGroupSpec = (template: VmSpec, v: Values): VmGroupSpec => ({
  template: { ...template, publish: words(v.publish) },
  min: Number(v.min),
  max: Number(v.max),
  notSpot: Number(v.notSpot),
  target: targetOf(v),
  schedule: lines(v.schedule),
  timeZone: lines(v.schedule).length ? v.timeZone?.trim() : undefined,
  healthCheck: v.healthCheck?.trim(),
  graceSeconds: toSeconds(v.graceSeconds),
  drainSeconds: toSeconds(v.drainSeconds),
});

const allRuleOptions = (v: Values): Record<string, string | string[] | undefined> => ({
  min: v.min || "0",
  max: v.max,
  "not-spot": v.notSpot || "0",
  target: targetOf(v) || "none",
  schedule: lines(v.schedule).length ? lines(v.schedule) : "none",
  "time-zone": lines(v.schedule).length ? v.timeZone || "UTC" : undefined,
  health: v.healthCheck || "none",
  grace: v.graceSeconds,
  publish: words(v.publish).length ? words(v.publish) : "none",
  drain: v.drainSeconds,
});

/** The CLI's options for the rules of a new group that are not empty. */
export function ruleOptions(values: Values) {
  const old: ReturnType<typeof allRuleOptions> = { ...allRuleOptions({}), min: undefined };
  return Object.fromEntries(Object.entries(allRuleOptions(values)).filter(([option, value]) => String(value) !== String(old[option])));
}

const without = (all: Group[], names: string[]) => all.map((group) => ({ ...group, fields: group.fields.filter(({ name }) => !names.includes(name)) }));
export const mapFields = (all: Group[], map: (field: FieldSpec) => Partial<FieldSpec>) => all.map((group) => ({ ...group, fields: group.fields.map((field) => ({ ...field, ...map(field) })) }));

/** Keeps the fields of a VM that a template has. Published ports are among the rules. */
export const forTemplate = (vmGroups: Group[]) =>
  mapFields(without(vmGroups, ["until", "stopped", "protected", "publish", "address"]), ({ name, path, hint }) => ({ path: path?.replace("spec.", "template."), hint: name === "nics" ? t.networkHint : hint }));

/** A group's VMs cannot expire or be protected from it. A field for text could not show binary user data. */
const NOT_IN_TEMPLATE = ["template.until", "template.deletionProtection", "template.userDataBytes"];

export function templateForm(group: Pick<VmGroup, "spec">, options: FormOptions = {}): FormSpec {
  const { images = [], hosts = [] } = options;
  const choices = (names: string[]) => [...new Set(names)].map((name): [string, string] => [name, name]);
  const shared = specFields(options);

  const fields: Record<string, Adjustment> = {
    ...shared,
    nics: { ...shared.nics, hint: t.networkHint },
    image: { options: choices(images.filter((image) => !isIso(image)).map(({ name }) => name)) },
    pool: { options: [["", text.create.fields.noPool], ...choices(hosts.flatMap((host) => host.pools ?? []))] },
    failover: { options: [["", t.usualFailover], ...text.create.failovers] },
    startDelaySeconds: { control: startDelay(group.spec?.template ?? {}, "template.") },
    userData: { codec: FILE },
    networkConfig: { codec: FILE },
  };
  const adjust = Object.fromEntries(Object.entries(fields).map(([path, field]) => [`template.${path}`, field]));
  return { kind: "vm-group", object: group, only: (path) => !isRule(path) && !NOT_IN_TEMPLATE.includes(path), adjust };
}
