// The dialog to change a VM's spec.
import { useState } from "preact/hooks";
import { vmPath } from "../../act/vm";
import { change as send, get } from "../../api/call";
import type { ListProvidersResponse, Vm, VmSpec } from "../../api/schema";
import { session } from "../../api/session";
import { hosts } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { text } from "../../text";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { inProject, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import type { Values } from "../../ui/draft";
import type { Group } from "../../ui/groups";
import { saveWithMerge } from "../../ui/merge";
import { toMib, sizeInput } from "../../ui/units";
import { type FormOptions, groups, toSpec } from "../create/fields";
import { hardwareValues } from "../create/hardware";
import { nicText, toNics } from "../create/nics";
import { fromLines, toLines, words } from "../create/pairs";
import { useNetworks } from "../networks/data";

/** Fields that are immutable, or are changed elsewhere. */
const FIXED = ["name", "project", "image", "cdrom", "sshKeys", "disks", "userData", "stopped", "pool", "encrypt", "description"];

export const valuesOf = (spec: Partial<VmSpec>): Values => ({
  vcpus: String(spec.vcpus ?? 1),
  memory: sizeInput(spec.memoryMib),
  rootDisk: spec.rootDiskMib ? sizeInput(spec.rootDiskMib) : "",
  network: spec.nics?.map(nicText).join(" ") ?? "",
  publish: spec.publish?.join(" ") ?? "",
  firmware: spec.firmware || "bios",
  diskBus: spec.diskBus || "virtio",
  tpm: spec.tpm ? "true" : "",
  ...hardwareValues(spec),
  labels: toLines(spec.labels),
  protected: spec.deletionProtection ? "true" : "",
  failover: spec.failover || "stay",
  runPolicy: spec.runPolicy || "on_failure",
  priority: String(spec.failoverPriority ?? ""),
  host: spec.host ?? "",
  hostLabels: toLines(spec.placement?.hostLabels),
  near: toLines(spec.placement?.near),
  apartFrom: toLines(spec.placement?.apartFrom),
  preferApartFrom: toLines(spec.placement?.preferApartFrom),
  countries: spec.placement?.countries?.join(" ") ?? "",
  attested: spec.placement?.attested?.join(" ") ?? "",
  latency: toLines(spec.placement?.latencyMs),
  until: spec.until ?? "",
  domain: spec.placement?.domain ?? "",
  scoring: spec.placement?.scoring || "spread",
  price: spec.rent ? String(Number(spec.rent.priceMaxMicrosPerHour ?? 0) / 1e6) : "",
  provider: spec.rent?.provider ?? "",
  region: spec.rent?.region ?? "",
  spot: spec.rent?.spot ? "true" : "",
});

const HINTS: Record<string, string> = { vcpus: text.vm.nextStart, memory: text.vm.nextStart, rootDisk: text.vm.grows };

/** The groups of the form for a new VM, filled with this VM's values. */
function groupsOf(options: FormOptions, spec: Partial<VmSpec> = {}): Group[] {
  const values = valuesOf(spec);
  const all = groups(options).map((group) => ({
    ...group,
    fields: group.fields.filter(({ name }) => !FIXED.includes(name)).map((field) => ({ ...field, value: values[field.name], hint: HINTS[field.name] ?? field.hint })),
  }));
  return all.filter(({ fields }) => fields.length);
}

/** The fields of the dialog with the values of a spec. */
export const fieldsOf = (spec: Partial<VmSpec>) => groupsOf({}, spec).flatMap(({ fields }) => fields);

/** Merges the form into the spec. An update sends the whole spec, so fields that the form lacks must be kept. */
export function changed(spec: Partial<VmSpec>, values: Values): Partial<VmSpec> {
  const { image: _, pool: __, disks: ___, userData: ____, description: _____, encrypt: ______, cdroms: _______, nics, rent, ...own } = toSpec(values);
  // Without a version, the cluster would keep the present hardware.
  const hardwareVersion = own.hardwareVersion ?? (spec.hardwareVersion && 1);
  return { ...spec, ...own, hardwareVersion, nics: nics ?? [], rent: rent && { ...spec.rent, ...rent } };
}

/** Whether the spec has fields that an update removes only with `exact`. Older nodes refuse that flag. */
function needsExact({ until, placement, publish, nics }: Partial<VmSpec> = {}): true | undefined {
  const hasNicOptions = nics?.some((nic) => nicText(nic) !== nic.network);
  return until || publish || hasNicOptions || placement?.countries || placement?.attested || placement?.latencyMs || placement?.preferApartFrom ? true : undefined;
}

/** Labels as the CLI changes them: `KEY=VALUE` sets one, `KEY-` removes it. */
function labels(before: Record<string, string> = {}, typed?: string): string[] {
  const now = fromLines(typed);
  const set = Object.entries(now).filter(([key, value]) => before[key] !== value);
  return [...set.map(([key, value]) => `${key}=${value}`), ...Object.keys(before).filter((key) => !(key in now)).map((key) => `${key}-`)];
}

/** The CLI's options for the differences between a spec and the form. */
export function updateOptions(spec: Partial<VmSpec>, v: Values) {
  const before = valuesOf(spec);
  /** The value of a changed option; `undefined` if unchanged. A cleared field becomes the `none` argument. */
  const option = (name: string, none: string | null = null, value = v[name]) => (v[name] === before[name] ? undefined : value || none);
  const list = (name: string, items = words(v[name])) => (v[name] === before[name] ? undefined : v[name] ? items : "none");
  return {
    vcpus: option("vcpus"),
    memory: toMib(v.memory ?? "") === spec.memoryMib ? undefined : v.memory,
    "root-disk": option("rootDisk", "0"),
    nic: list("network", toNics(v.network).map(nicText)),
    publish: list("publish"),
    firmware: option("firmware"),
    "disk-bus": option("diskBus"),
    tpm: option("tpm", "false"),
    os: option("os"),
    "hardware-version": option("hardwareVersion"),
    cpu: option("cpu"),
    device: labels(fromLines(words(before.devices).join()), words(v.devices).join()).map((change) => change.replace(/-$/, "=0")),
    label: labels(spec.labels, v.labels),
    "deletion-protection": option("protected", "false"),
    failover: option("failover"),
    "run-policy": option("runPolicy"),
    "failover-priority": option("priority", "50"),
    host: option("host"),
    "host-label": labels(spec.placement?.hostLabels, v.hostLabels),
    near: labels(spec.placement?.near, v.near),
    "apart-from": labels(spec.placement?.apartFrom, v.apartFrom),
    "prefer-apart-from": labels(spec.placement?.preferApartFrom, v.preferApartFrom),
    where: list("countries"),
    attested: list("attested"),
    latency: labels(fromLines(before.latency), words(v.latency).join()),
    until: option("until", "none"),
    domain: option("domain"),
    scoring: option("scoring"),
    rent: option("price", "none", `${v.price}/h`.replace(/^\/h$/, "")),
    provider: v.price ? option("provider") : undefined,
    region: v.price ? option("region") : undefined,
    [`spot=${v.spot === "true"}`]: Boolean(v.price) && v.spot !== before.spot,
  };
}

const command = (vm: Vm, values: Values) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...updateOptions(vm.spec, values) });

function Change({ vm, preset }: { vm: Vm; preset?: Values }) {
  const clusterWide = !session.get()?.project;
  const machines = useRows(hosts);
  const providers = useFetch<ListProvidersResponse>(clusterWide ? "/v1/providers" : undefined).value?.providers ?? [];
  const options: FormOptions = { hosts: machines, providers, networks: useNetworks(vm.project) };
  const [first, ...more] = groupsOf(options, vm.spec);
  const path = vmPath(vm);
  // Created once, because it remembers concurrent changes between attempts.
  const [save] = useState(() =>
    saveWithMerge<Vm>({
      shown: vm,
      read: () => get<Vm>(path),
      fields: ({ spec }) => groupsOf(options, spec).flatMap(({ fields }) => fields),
      send: ({ spec, etag }, values) => send("PATCH", path, { spec: changed(spec ?? {}, values), etag, exact: needsExact(spec) }),
    }),
  );
  return <ActionDialog title={text.vm.changeTitle(vm.name ?? "")} verb={text.form.save} fields={first?.fields} groups={more} preset={preset} command={(values) => command(vm, values)} run={save} />;
}

/** Opens the dialog to change the VM's spec. `preset` has values to propose, by the names of their fields. */
export const changeVm = (vm: Vm, preset?: Values) => openDialog(<Change vm={vm} preset={preset} />);
