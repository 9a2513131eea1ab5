// The fields of the form for a new VM, in groups. The first group is always open.
import { networkOptions } from "../../act/hardware/nic-fields";
import type { Host, Image, Network, Project, Provider, VmDefaults, VmSpec } from "../../api/schema";
import { text } from "../../text/more";
import type { Values } from "../../ui/draft";
import type { FieldSpec } from "../../ui/field";
import type { Group } from "../../ui/groups";
import { toMs } from "../../ui/time";
import { toMib } from "../../ui/units";
import { toDevices } from "../vm/devices";
import { EMPTY_IMAGE, hardwareDefaults, hardwareFields, isIso, toHardware } from "./hardware";
import { NICS, newNics } from "./nics";
import { delayField, delaySeconds } from "./order";
import { MILLISECONDS, fromLines, fromNumberPairs, words } from "./pairs";

const f = text.create.fields;
const HINTED_NETWORKS_MAX = 8;
/** The least that Windows 11 installs on. */
const EMPTY_DISK_SIZE = "64G";

export interface FormOptions {
  projects?: Pick<Project, "name">[];
  /** The images that the chosen project may use. */
  images?: Image[];
  hosts?: Host[];
  providers?: Provider[];
  /** The networks of the chosen project. */
  networks?: Network[];
  /** The bridges that the project may use, for a user who cannot see hosts. */
  bridges?: string[];
  /** Likewise its pools. */
  pools?: string[];
  /** The values that a new VM begins with, by the names of their fields. */
  initial?: Values;
}

/** The cluster's defaults as values of the form. Failover depends on what else was typed. */
export function defaultValues(defaults: VmDefaults, typed: Values, images: Image[]): Values {
  const hardware = hardwareDefaults(defaults, typed, images);
  const { pool, host, tpm, hardwareVersion } = { ...hardware, ...typed };
  return {
    ...hardware,
    rootDisk: typed.image === EMPTY_IMAGE ? EMPTY_DISK_SIZE : "",
    network: defaults.nics?.[0]?.network ?? "",
    failover: pool && !host && (!tpm || hardwareVersion !== "1") ? defaults.failoverInPool : "stay",
  };
}

const named = (rows: { name?: string }[]) => rows.map(({ name = "" }): [string, string] => [name, name]);
const allBridges = (hosts: Host[], offered: string[]) => [...new Set([...offered, ...hosts.flatMap((host) => host.bridges ?? [])])].sort();
const any: [string, string] = ["", text.create.any];

/** The hint, suggestions and format of a field with NICs. */
export function networkChoices({ hosts = [], networks = [], bridges = [] }: FormOptions): Partial<FieldSpec> {
  const names = [...new Set(["nat", ...networks.map(({ name }) => name)])];
  return { hint: f.networkHint(names.slice(0, HINTED_NETWORKS_MAX)), suggestions: [...names, ...allBridges(hosts, bridges).map((bridge) => `bridge:${bridge}`)], format: NICS };
}

/** Returns the form's fields in their groups. */
export function groups({ projects = [], images = [], hosts = [], providers = [], networks = [], bridges = [], pools: offeredPools = [], initial = {} }: FormOptions): Group[] {
  const pools = [...new Set([...offeredPools, ...hosts.flatMap((host) => host.pools ?? [])])].sort();
  const isos = named(images.filter(isIso));
  const disks = named(images.filter((image) => !isIso(image)));
  if (isos.length) disks.push([EMPTY_IMAGE, text.devices.emptyDisk]);
  const cdrom: FieldSpec = { name: "cdrom", label: text.devices.cdrom, kind: "select", options: [["", text.devices.noCd], ...isos], path: "cdroms" };
  return [
    {
      id: "what",
      title: "",
      fields: [
        { name: "name", label: text.columns.name, required: true, placeholder: "web" },
        { name: "project", label: text.columns.project, kind: "select", options: named(projects), value: initial.project },
        { name: "image", label: f.image, kind: "select", options: [["", text.create.choose], ...disks], required: true, value: initial.image },
        ...(isos.length ? [cdrom] : []),
        { name: "vcpus", label: f.vcpus, kind: "number", required: true, value: initial.vcpus },
        { name: "memory", label: f.memory, kind: "size", required: true, value: initial.memory, path: "memoryMib" },
        { name: "rootDisk", label: f.rootDisk, kind: "size", placeholder: f.rootDiskHint, value: initial.rootDisk, path: "rootDiskMib" },
        { name: "pool", label: f.pool, kind: "select", options: [["", f.noPool], ...pools.map((pool): [string, string] => [pool, pool])] },
        { name: "network", label: f.firstNetwork, kind: "select", options: [...networkOptions(networks, allBridges(hosts, bridges)), ["", f.noNetwork]], value: initial.network, path: "nics[0].network" },
        { name: "sshKeys", label: f.sshKeys, kind: "keys", hint: f.sshKeysHint, value: initial.sshKeys, path: "userData" },
      ],
    },
    {
      id: "order",
      title: text.create.order,
      fields: [
        { name: "startAfter", label: f.startAfter, hint: f.startAfterHint, path: "failoverAfter" },
        { ...delayField("startDelay", "startAfter"), path: "startDelaySeconds" },
      ],
    },
    {
      id: "more",
      title: text.create.more,
      fields: [
        { name: "address", label: text.hardware.address, placeholder: text.hardware.automatic, path: "nics[0].address" },
        { name: "nics", label: f.moreNics, ...networkChoices({ hosts, networks, bridges }) },
        { name: "publish", label: f.publish, hint: f.publishHint },
        { name: "disks", label: f.disks, kind: "sizes", hint: f.disksHint, placeholder: "100G" },
        { name: "diskIops", label: f.diskIops, kind: "number", hint: f.diskLimitsHint, path: "diskLimits.iops" },
        { name: "diskBandwidth", label: f.diskBandwidth, kind: "number", path: "diskLimits.bandwidthMibPerSecond" },
        { name: "encrypt", label: f.encrypt, kind: "check", path: "spec.encrypt" },
        ...hardwareFields(initial),
        { name: "labels", label: f.labels, kind: "pairs", hint: f.labelsHint, path: "spec.labels" },
        { name: "description", label: text.notes.title, kind: "prose" },
        { name: "userData", label: f.userData, kind: "area", hint: f.userDataHint },
        { name: "until", label: f.until, hint: f.untilHint, format: [/^(\d{1,6}(\.\d+)?[smhd]|\d{4}-.+)$/, text.form.noEnd] },
        { name: "protected", label: f.protected, kind: "check", path: "deletionProtection" },
        { name: "stopped", label: f.stopped, kind: "check" },
      ],
    },
    {
      id: "failing",
      title: text.create.failing,
      fields: [
        { name: "failover", label: f.failover, kind: "select", options: text.create.failovers, value: initial.failover },
        { name: "runPolicy", label: f.runPolicy, kind: "select", options: text.create.runPolicies, value: "on_failure" },
        { name: "priority", label: f.priority, kind: "number", hint: f.priorityHint, path: "failoverPriority" },
      ],
    },
    {
      id: "where",
      title: text.create.where,
      fields: [
        { name: "countries", label: f.countries, hint: f.countriesHint },
        { name: "attested", label: f.attested, hint: f.attestedHint },
        { name: "latency", label: f.latency, kind: "area", hint: f.latencyHint, format: MILLISECONDS, path: "latencyMs" },
        { name: "host", label: f.host, kind: "select", options: [any, ...named(hosts)], path: "spec.host" },
        { name: "hostLabels", label: f.hostLabels, kind: "pairs", hint: f.labelsHint },
        { name: "near", label: f.near, kind: "pairs", hint: f.labelsHint },
        { name: "apartFrom", label: f.apartFrom, kind: "pairs", hint: f.labelsHint },
        { name: "preferApartFrom", label: f.preferApartFrom, kind: "pairs", hint: f.labelsHint },
        { name: "domain", label: f.domain, hint: f.domainHint },
        { name: "scoring", label: f.scoring, kind: "select", options: text.create.scorings, value: "spread" },
      ],
    },
    {
      id: "rent",
      title: text.create.rent,
      fields: [
        { name: "price", label: f.price, kind: "number", hint: f.priceHint, path: "spec.rent" },
        { name: "provider", label: f.provider, kind: "select", options: [any, ...named(providers)] },
        { name: "region", label: f.region },
        { name: "spot", label: text.groupFields.spot, kind: "check" },
      ],
    },
  ];
}

const ifFilled = <T,>(value: T, typed = "") => (typed.trim() ? value : undefined);

/** Builds cloud-init user data. SSH keys are written as JSON, which is valid YAML and escapes any content. */
function userData({ userData = "", sshKeys = "" }: Values): string | undefined {
  if (userData.trim()) return userData;
  const keys = sshKeys.split("\n").map((key) => key.trim()).filter(Boolean);
  return keys.length ? `#cloud-config\nssh_authorized_keys: ${JSON.stringify(keys)}\n` : undefined;
}

/** Converts a duration to the time at which it ends. A timestamp stays as it is. */
function until(typed = ""): string | undefined {
  const end = new Date(Date.now() + toMs(typed));
  return Number.isNaN(end.getTime()) ? typed.trim() || undefined : end.toISOString();
}

/** Converts the form's values to a spec. The cluster validates it. */
export function toSpec(v: Values): VmSpec {
  const spec = {
    vcpus: Number(v.vcpus) || 0,
    memoryMib: toMib(v.memory ?? "") || 0,
    image: v.image,
    rootDiskMib: ifFilled(toMib(v.rootDisk ?? ""), v.rootDisk),
    disks: ifFilled((v.disks ?? "").split(/[\s,]+/).filter(Boolean).map((size) => ({ sizeMib: toMib(size) || 0 })), v.disks),
    diskLimits: ifFilled({ iops: Number(v.diskIops) || undefined, bandwidthMibPerSecond: Number(v.diskBandwidth) || undefined }, v.diskIops || v.diskBandwidth),
    nics: ifFilled(newNics(v), v.network || v.nics),
    publish: ifFilled(words(v.publish), v.publish),
    ...toDevices(v),
    ...toHardware(v),
    cdroms: ifFilled([v.cdrom], v.cdrom),
    labels: fromLines(v.labels),
    userData: userData(v),
    description: v.description?.trim() || undefined,
    deletionProtection: v.protected === "true",
    failover: v.failover,
    runPolicy: v.runPolicy,
    failoverPriority: ifFilled(Number(v.priority), v.priority),
    failoverAfter: ifFilled(words(v.startAfter), v.startAfter),
    startDelaySeconds: ifFilled(delaySeconds(v.startDelay), v.startAfter),
    pool: v.pool,
    encrypt: v.encrypt === "true",
    host: v.host,
    until: until(v.until),
    placement: {
      hostLabels: fromLines(v.hostLabels),
      near: fromLines(v.near),
      apartFrom: fromLines(v.apartFrom),
      domain: v.domain,
      scoring: v.scoring,
      countries: words(v.countries),
      attested: words(v.attested),
      preferApartFrom: fromLines(v.preferApartFrom),
      latencyMs: fromNumberPairs(v.latency),
    },
    rent: ifFilled({ priceMaxMicrosPerHour: String(Math.round(Number(v.price) * 1e6)), provider: v.provider, region: v.region, spot: v.spot === "true" }, v.price),
  };
  return spec as VmSpec;
}
