// The form fields of a VM group: its rules, and its template, which has the fields of a VM.
import type { VmGroupSpec, VmSpec } from "../../api/schema";
import { text } from "../../text/more";
import type { Values } from "../../ui/draft";
import type { FieldSpec } from "../../ui/field";
import type { Group } from "../../ui/groups";
import { durationInput, toMs } from "../../ui/time";
import { sizeInput } from "../../ui/units";
import { type FormOptions, groups, toSpec } from "../create/fields";
import { words } from "../create/pairs";
import { changed, updateOptions, valuesOf } from "../vm/change";

const t = text.groupFields;

export const COUNT: Pick<FieldSpec, "kind" | "format"> = { kind: "number", format: [/^\d{1,9}$/, t.noCount] };
/** A time needs its unit, because a plain number would be read as milliseconds. */
export const DURATION: Pick<FieldSpec, "format"> = { format: [/^\d{1,4}[smhd]$/, text.backupPolicies.noInterval] };

const secondsInput = (seconds?: number) => (seconds === undefined ? "" : seconds ? durationInput(1000 * seconds) : "0s");
const toSeconds = (typed = "") => (typed.trim() ? toMs(typed) / 1000 : undefined);
const lines = (typed = "") => typed.split("\n").map((line) => line.trim()).filter(Boolean);
const targetOf = ({ follows, target = "" }: Values) => follows && `${follows}=${target.trim()}`;

export const flat = (all: Group[]) => all.flatMap(({ fields }) => fields);

/** The fields of everything that can change without replacing VMs. */
export function ruleGroups(spec: Partial<VmGroupSpec>): Group[] {
  const [follows, target] = spec.target?.split("=") ?? [];
  const size: FieldSpec[] = [
    { name: "min", label: t.min, ...COUNT, required: true, value: String(spec.min ?? 0) },
    { name: "max", label: t.max, ...COUNT, required: true, value: String(spec.max ?? 0) },
    { name: "notSpot", label: t.notSpot, ...COUNT, hint: t.notSpotHint, placeholder: "0", value: String(spec.notSpot ?? "") },
    { name: "follows", label: text.groups.follows, kind: "select", options: t.targets, value: follows },
    { name: "target", label: t.target, kind: "price", hint: t.targetHint, value: target },
  ];
  const schedule: FieldSpec[] = [
    { name: "schedule", label: t.counts, kind: "area", hint: t.countsHint, value: spec.schedule?.join("\n") },
    { name: "timeZone", label: text.backupPolicies.timeZone, placeholder: "UTC", value: spec.timeZone },
  ];
  const traffic: FieldSpec[] = [
    { name: "healthCheck", label: t.healthCheck, hint: t.healthCheckHint, value: spec.healthCheck },
    { name: "graceSeconds", label: t.grace, ...DURATION, value: secondsInput(spec.graceSeconds) },
    { name: "publish", label: text.create.fields.publish, hint: t.publishHint, value: spec.template?.publish?.join(" ") },
    { name: "drainSeconds", label: t.drain, ...DURATION, hint: t.drainHint, value: secondsInput(spec.drainSeconds) },
  ];
  return [{ id: "size", title: "", fields: size }, { id: "schedule", title: t.schedule, fields: schedule }, { id: "traffic", title: t.traffic, fields: traffic }];
}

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
  min: v.min,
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

/** The CLI's options for the rules that differ from `before`. */
export function ruleOptions(values: Values, before: Values = {}) {
  const old = allRuleOptions(before);
  return Object.fromEntries(Object.entries(allRuleOptions(values)).filter(([option, value]) => String(value) !== String(old[option])));
}

const without = (all: Group[], names: string[]) => all.map((group) => ({ ...group, fields: group.fields.filter(({ name }) => !names.includes(name)) }));
export const mapFields = (all: Group[], map: (field: FieldSpec) => Partial<FieldSpec>) => all.map((group) => ({ ...group, fields: group.fields.map((field) => ({ ...field, ...map(field) })) }));

/** Keeps the fields of a VM that a template has. Published ports are among the rules. */
export const forTemplate = (vmGroups: Group[]) =>
  mapFields(without(vmGroups, ["until", "stopped", "protected", "publish"]), ({ name, path, hint }) => ({ path: path?.replace("spec.", "template."), hint: name === "network" ? t.networkHint : hint }));

const templateValues = (spec: VmSpec): Values => ({
  ...valuesOf(spec),
  image: spec.image ?? "",
  // Without a value, the cluster chooses.
  failover: spec.failover ?? "",
  pool: spec.pool ?? "",
  disks: spec.disks?.map(({ sizeMib }) => sizeInput(sizeMib)).join(" ") ?? "",
  userData: spec.userData ?? "",
});

/** The fields of an existing template. Its SSH keys are part of its user data. */
export function templateGroups(spec: VmSpec, options: FormOptions = {}): Group[] {
  const values = templateValues(spec);
  const fields = without(forTemplate(groups(options)), ["name", "project", "cdrom", "sshKeys", "description"]);
  const chosenByCluster = ({ name, options = [] }: FieldSpec): Partial<FieldSpec> => (name === "failover" && !spec.failover ? { options: [["", t.usualFailover], ...options] } : {});
  return mapFields(fields, (field) => ({ ...chosenByCluster(field), value: values[field.name] }));
}

/** Merges the form into a template, and keeps what the form lacks. */
export function toTemplate(spec: VmSpec, values: Values): VmSpec {
  const before = templateValues(spec);
  const { image, pool, disks, userData, failover } = toSpec(values);
  return { ...spec, ...changed(spec, { ...before, ...values }), failover: values.failover ? failover : spec.failover, image, pool, userData, disks: values.disks === before.disks ? spec.disks : disks };
}

/** The CLI's options for the differences between a template and the form. */
export function templateOptions(spec: VmSpec, values: Values) {
  const before = templateValues(spec);
  const ifChanged = <T>(name: string, option: T) => (values[name] === before[name] ? undefined : option);
  return {
    image: ifChanged("image", values.image),
    pool: ifChanged("pool", values.pool || null),
    disk: ifChanged("disks", words(values.disks)),
    "user-data": ifChanged("userData", "user-data.yaml"),
    ...updateOptions(spec, { ...before, ...values }),
    failover: ifChanged("failover", values.failover),
  };
}
