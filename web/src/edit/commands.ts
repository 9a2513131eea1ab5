// The CLI's command for each kind, and its option for each input.
import type { KindName } from "../api/kinds";
import type { FirewallSpec, Nic, RentOffer } from "../api/schema";
import { moneyInput } from "../pages/cost/money";
import { nicText } from "../pages/create/nics";
import { orderOption } from "../pages/create/order";
import { fromLines, toPairs, words } from "../pages/create/pairs";
import { type Options, WHOLE_CLUSTER, inProject, scopeOption } from "../ui/command";
import type { Values } from "../ui/draft";
import type { Edit } from "./request";

/** An input that a command must name. */
export interface Typed {
  path: string;
  text: string;
  value: unknown;
  edits: Edit[];
  /** The texts of the whole form. */
  values: Values;
  isNew: boolean;
}

/** Returns the options for an input; `undefined` if the CLI has none for this value. */
type Spelling = (typed: Typed) => Options | undefined;

interface Command {
  start: (key: Values, isNew: boolean, values: Values) => [verb: string, names: (string | undefined)[], options?: Options];
  /** Whether it resets the options that it does not get. */
  replaces?: boolean;
  /** Whether it needs some options each time, and keeps those that it does not get. */
  restates?: boolean;
  options: Record<string, Spelling>;
}

const orNone = (name: string, value: Options[string], none?: string | null) => (value !== undefined ? { [name]: value } : none === undefined ? undefined : { [name]: none });

/** `none` is the argument that removes the value. */
const option = (name: string, none?: string | null): Spelling => ({ text }) => orNone(name, text || undefined, none);
const list = (name: string, none?: string | null): Spelling => ({ value }) => orNone(name, value as string[] | undefined, none);
const hourly = (name: string, none?: string): Spelling => ({ text }) => orNone(name, text ? `${text}/h` : undefined, none);
const file = (name: string): Spelling => ({ value }) => orNone(name, value === undefined ? undefined : "FILE");
const flag = (name: string): Spelling => ({ value }) => (value ? { [name]: true } : undefined);
const toggle = (name: string): Spelling => ({ value }) => ({ [`${name}=${Boolean(value)}`]: true });
const pairs = (name: string): Spelling => ({ value }) => ({ [name]: toPairs(value as Values) });
/** `KEY=VALUE` sets an entry, and the key with `removal` after it removes one. */
const entries = (name: string, removal = "-"): Spelling => ({ edits }) => ({ [name]: edits.map(({ entry, after }) => (after === undefined ? entry + removal : `${entry}=${after}`)) });
/** A selector has a value with spaces or punctuation in double quotes. */
const term = (key: string, value: string) => `${key}=${/^[\w./:@+-]+$/.test(value) ? value : `"${value.replace(/["\\]/g, "\\$&")}"`}`;
const terms: Spelling = ({ value }) => ({ label: Object.entries(value as Values).map(([key, text]) => term(key, text ?? "")) });
const changedTerms: Spelling = ({ edits }) => ({ label: edits.map(({ entry = "", after }) => (after === undefined ? `${entry}-` : term(entry, String(after)))) });
/** The labels of a `set` replace the old ones, so the last ones must be removed by name. */
const selector: Spelling = (typed) => (Object.keys(typed.value ?? {}).length ? terms : changedTerms)(typed);
/** For an option that cannot remove a value. */
const unlessCleared = (spelling: Spelling): Spelling => (typed) => (typed.value === undefined ? undefined : spelling(typed));
const ifNew = (spelling: Spelling, otherwise?: Spelling): Spelling => (typed) => (typed.isNew ? spelling : otherwise)?.(typed);
/** For an input that `start` has named. */
const inStart: Spelling = () => ({});

const difference = (add: string, remove: string): Spelling => ({ edits: [edit] }) => {
  const before = (edit?.before ?? []) as string[];
  const after = (edit?.after ?? []) as string[];
  return { [add]: after.filter((item) => !before.includes(item)), [remove]: before.filter((item) => !after.includes(item)) };
};

const named = (create: string, update = create): Command["start"] => ({ name }, isNew) => [isNew ? create : update, [name]];
const ofProject = (create: string, update: string): Command["start"] => ({ name, project }, isNew) => [isNew ? create : update, [name], { project: inProject(project) }];

const DISK_LIMITS: Command["options"] = {
  "diskLimits.iops": option("disk-iops", "unlimited"),
  "diskLimits.bandwidthMibPerSecond": option("disk-bandwidth", "unlimited"),
};

const VM: Command["options"] = {
  vcpus: option("vcpus"),
  memoryMib: option("memory"),
  rootDiskMib: option("root-disk"),
  nics: ({ value }) => ({ nic: (value as Nic[] | undefined)?.map(nicText) ?? "none" }),
  publish: list("publish", "none"),
  os: option("os"),
  firmware: option("firmware"),
  diskBus: option("disk-bus"),
  ...DISK_LIMITS,
  tpm: toggle("tpm"),
  hardwareVersion: option("hardware-version"),
  machineType: option("qemu-machine"),
  cpu: option("cpu", null),
  devices: entries("device", "=0"),
  cdroms: list("cdrom", "off"),
  timeZone: option("clock-zone"),
  cmdline: ({ text }) => ({ cmdline: text ? "TEXT" : null }),
  unattend: file("unattend"),
  labels: entries("label"),
  description: option("description", null),
  until: option("until", "none"),
  deletionProtection: toggle("deletion-protection"),
  failover: option("failover"),
  runPolicy: option("run-policy"),
  failoverPriority: option("failover-priority", "50"),
  failoverAfter: (typed) => list(orderOption(typed.values[typed.path.replace("failoverAfter", "startDelaySeconds")]), null)(typed),
  // The CLI removes a delay only together with the order.
  startDelaySeconds: ({ path, text, value, values }) => (value ? { "start-delay": text || `${String(value)}s` } : values[path.replace("startDelaySeconds", "failoverAfter")]?.trim() ? undefined : {}),
  host: option("host", null),
  "placement.countries": list("where", "none"),
  "placement.attested": list("attested", "none"),
  "placement.latencyMs": entries("latency"),
  "placement.hostLabels": entries("host-label"),
  "placement.near": entries("near"),
  "placement.apartFrom": entries("apart-from"),
  "placement.preferApartFrom": entries("prefer-apart-from"),
  "placement.domain": option("domain", null),
  "placement.scoring": option("scoring"),
  rent: option("rent", "none"),
  "rent.priceMaxMicrosPerHour": hourly("rent"),
  "rent.provider": option("provider", null),
  "rent.region": option("region", null),
  "rent.zone": option("zone", null),
  "rent.machine": option("machine", null),
  "rent.sharedCpus": toggle("shared-cpus"),
  "rent.spot": toggle("spot"),
  "rent.nested": toggle("nested"),
};

const TEMPLATE: Command["options"] = {
  ...VM,
  image: option("image"),
  pool: option("pool", null),
  disks: ({ text }) => (text ? { disk: words(text) } : undefined),
  encrypt: toggle("encrypt"),
  userData: file("user-data"),
  networkConfig: file("network-config"),
};

const offer = ({ provider, regions, vmPriceMaxMicrosPerHour = "0", priceMaxMicrosPerHour = "0" }: RentOffer) =>
  `${provider}${regions?.names ? `/${regions.names.join()}` : ""}=${moneyInput(vmPriceMaxMicrosPerHour)}/h,${moneyInput(priceMaxMicrosPerHour)}/h`;

/** The option `--from` replaces both the VMs and the addresses. Like `--to`, it splits its argument at commas. */
const sources: Spelling = ({ values: { from, fromAll, fromPrefixes } }) => {
  if (from?.includes(",")) return undefined;

  const all = [...(fromAll ? ["project"] : toPairs(fromLines(from))), ...words(fromPrefixes).filter((word) => word.toLowerCase() !== "any")];
  return { from: all.length ? all : "any" };
};

const checks: Spelling = ({ values }) => ({ check: [values.check?.trim() ?? "", ...toPairs(fromLines(values.checks))] });
const range: Spelling = ({ values: { first, last } }) => ({ range: `${first || "FIRST"}-${last || "LAST"}` });
const adviceWindow: Spelling = ({ values }) => (values["advice.window"] ? { window: values["advice.window"], "time-zone": values["advice.timeZone"] || "UTC" } : { window: "none" });

/** Anything after a URL's port may be a secret, and so may a login. */
const SERVER_ONLY = /^[a-z+]+:\/\/[\w.-]+(:\d+)?\/?$/;
const URL_FILE = { "url-file": "URL_FILE" };

export const COMMANDS: Partial<Record<KindName, Command>> = {
  vm: { start: ofProject("vm create", "vm update"), options: VM },
  "vm-group": {
    start: ofProject("vm-group create", "vm-group update"),
    options: {
      ...Object.fromEntries(Object.entries(TEMPLATE).map(([path, spelling]) => [`template.${path}`, spelling])),
      min: option("min", "0"),
      max: option("max"),
      notSpot: option("not-spot", "0"),
      target: list("target", "none"),
      schedule: list("schedule", "none"),
      timeZone: option("time-zone", null),
      healthCheck: option("health", "none"),
      graceSeconds: option("grace"),
      drainSeconds: option("drain"),
    },
  },
  volume: {
    start: ({ name, project }, isNew, { sizeMib }) => [isNew ? "volume create" : "volume resize", isNew ? [name] : [name, sizeMib], { project: inProject(project) }],
    options: { sizeMib: ifNew(option("size"), inStart), pool: option("pool"), encrypt: flag("encrypt"), deleteWithVm: ifNew(flag("delete-with-vm")) },
  },
  pool: {
    start: ({ name }, isNew, { location }) => (isNew ? ["pool create", [name, location?.trim() || "LOCATION"]] : ["pool update", [name]]),
    options: { location: inStart, onlyHosts: ({ value }) => (value ? { "only-hosts": (value as string[]).join() } : { "all-hosts": true }) },
  },
  project: {
    start: named("project create", "project update"),
    options: {
      description: option("description", null),
      "quota.vms": option("vms", "unlimited"),
      "quota.vcpus": option("vcpus", "unlimited"),
      "quota.memoryMib": option("memory", "unlimited"),
      "quota.diskMib": option("disk", "unlimited"),
      "quota.operations": option("operations", "unlimited"),
      "quota.snapshots": option("snapshots", "unlimited"),
      "deviceQuota.kinds": entries("device", "=0"),
      ...DISK_LIMITS,
      "offers.bridges": list("bridge", "none"),
      "offers.pools": list("pool", "none"),
      "offers.hostLabels": list("host-label", "none"),
      "offers.ports": option("ports", "any"),
      "offers.providers": ({ value }) => ({ rent: (value as RentOffer[] | undefined)?.map(offer) ?? "none" }),
      isolated: toggle("isolated"),
      requiresEncryption: toggle("require-encryption"),
      "budget.budgetMicros": option("budget", "none"),
      costLabel: option("cost-label", "none"),
      "advice.mode": option("advice"),
      "advice.window": adviceWindow,
      "advice.timeZone": adviceWindow,
      "advice.dailyPercent": option("advice-share", "5"),
      "advice.metered": toggle("metered"),
    },
  },
  "alert-rule": {
    start: ({ name }, _, { signal, test = "", value }) => ["alert-rule set", [name, signal], { [test]: test === "absent" || value || "0" }],
    restates: true,
    options: { signal: inStart, test: inStart, value: inStart, withinMs: option("within"), forMs: option("for"), project: option("project", WHOLE_CLUSTER), labels: selector, severity: option("severity"), summary: option("summary") },
  },
  receiver: {
    start: ({ name }, isNew) => (isNew ? ["receiver create", [name], URL_FILE] : ["receiver update", [name]]),
    options: {
      kind: option("kind"),
      url: ({ text }) => (SERVER_ONLY.test(text) ? { url: text, "url-file": undefined } : URL_FILE),
      from: option("from"),
      to: list("to"),
      user: option("user", null),
      password: file("password-file"),
      bearerToken: ({ value }) => ({ "bearer-token-file": value ? "FILE" : "/dev/null" }),
      caPem: ({ value }) => ({ "ca-file": value ? "FILE" : null }),
      minSeverity: option("min-severity"),
    },
  },
  silence: {
    start: named("silence set"),
    restates: true,
    options: {
      rule: option("rule"),
      project: option("project", WHOLE_CLUSTER),
      of: option("of"),
      reason: option("reason"),
      until: ({ text }) => (/^\d+[smhd]$/.test(text) ? { for: text } : undefined),
    },
  },
  "migration-policy": {
    start: named("migration-policy set"),
    restates: true,
    options: {
      project: option("project", WHOLE_CLUSTER),
      labels: selector,
      bandwidthMibPerSecond: option("bandwidth"),
      downtimeMs: ({ value }) => ({ downtime: String(value) }),
      neverSlowDown: flag("never-slow-down"),
      connections: option("connections"),
      roundsMax: option("rounds"),
      stalledDowntimeMs: ({ value }) => ({ "stalled-downtime": String(value) }),
      deadlineMs: option("deadline"),
      deadlineMsPerGib: option("deadline-per-gib"),
      whenSilent: option("when-silent"),
    },
  },
  "backup-policy": {
    start: ({ name }, isNew, { store }) => [isNew ? "backup-policy set" : "backup-policy update", [name], isNew ? { snapshots: store === "", replica: store === undefined } : {}],
    options: {
      project: option("project", WHOLE_CLUSTER),
      labels: changedTerms,
      store: ifNew(option("store")),
      copyTo: option("copy-to", null),
      everySeconds: option("every"),
      hours: option("hours", null),
      timeZone: option("time-zone", "UTC"),
      "keep.last": option("keep-last", "0"),
      "keep.hours": option("keep-hourly", "0"),
      "keep.days": option("keep-daily", "0"),
      "keep.weeks": option("keep-weekly", "0"),
      "keep.months": option("keep-monthly", "0"),
      "keep.years": option("keep-yearly", "0"),
      keepDeletedSeconds: option("keep-deleted"),
      skipDisks: list("skip-disk", "none"),
      bandwidthMibPerSecond: option("bandwidth", "0"),
      mustFreeze: toggle("must-freeze"),
      maxAgeSeconds: option("max-age"),
      testEverySeconds: option("test-every"),
      testConsoleText: option("test-console-text"),
      testTimeoutSeconds: option("test-timeout"),
    },
  },
  store: {
    start: ({ name }, isNew, { url, noClusterBackups }) => (isNew ? ["store create", [name, url || "URL"], { "no-cluster-backups": Boolean(noClusterBackups) }] : ["store update", [name]]),
    options: {
      url: ifNew(inStart, option("url")),
      // The command asks for the password of a new store.
      "secret.password": ifNew(inStart, file("password-file")),
      "secret.accessKeyId": file("s3-keys"),
      "secret.secretAccessKey": file("s3-keys"),
      "secret.region": option("region"),
      "secret.caPem": file("ca-file"),
      "secret.sshKey": file("ssh-key"),
      "secret.sshHostKeys": file("ssh-host-keys"),
      existing: flag("existing"),
      appendOnly: ifNew(flag("append-only"), toggle("append-only")),
      objectLock: ifNew(flag("object-lock"), toggle("object-lock")),
      asOf: option("as-of", "none"),
      clusterBackups: toggle("cluster-backups"),
      maxUploads: option("max-uploads", "0"),
      labels: entries("label"),
    },
  },
  standby: {
    start: ({ project }) => ["standby set", [project]],
    restates: true,
    options: {
      to: option("to"),
      rpoSeconds: option("rpo"),
      rtoSeconds: option("rto"),
      check: unlessCleared(checks),
      checks: unlessCleared(checks),
      timeoutSeconds: option("check-timeout"),
      rehearsals: option("rehearse"),
      timeZone: option("time-zone"),
      witness: option("witness"),
      leaseSeconds: option("lease"),
      bandwidthMibPerSecond: option("bandwidth"),
      "remote.keepSeconds": option("keep"),
      "remote.networks": unlessCleared(pairs("map-network")),
      "remote.pools": unlessCleared(pairs("map-pool")),
    },
  },
  network: {
    start: ofProject("network create", "network update"),
    options: { prefix: option("prefix"), private: flag("private"), ipv6: option("ipv6"), routed: difference("routed", "remove-routed"), "vlan.bridge": option("on"), "vlan.id": option("vlan") },
  },
  firewall: {
    start: ({ name, project }, isNew, values) => [`firewall ${isNew ? "create" : "update"}`, [name], { project: inProject(project), ...(isNew && { to: "project", ...sources({ values } as Typed), port: "all" }) }],
    options: {
      to: ({ text }) => (text.includes(",") ? undefined : { to: text ? toPairs(fromLines(text)) : "project" }),
      from: sources,
      fromPrefixes: sources,
      ports: ({ value }) => ({ port: (value as FirewallSpec["ports"]) ?? "all" }),
    },
  },
  address: {
    start: ofProject("address create", "address update"),
    options: { pool: option("pool"), ip: option("ip"), vm: ({ text }) => (text ? { vm: text } : { "no-vm": true }) },
  },
  "address-pool": { start: named("address pool set"), options: { first: range, last: range, quotas: entries("quota") } },
  territory: { start: named("territory set"), options: { countries: difference("add", "remove") } },
  location: { start: named("location set"), options: { at: option("at", "none"), address: option("address", "none"), ms: entries("ms") } },
  provider: {
    start: named("provider create", "provider update"),
    options: {
      kind: option("kind"),
      credentials: file("credentials"),
      profile: option("profile"),
      nodeRole: flag("node-role"),
      regions: ifNew(list("region"), difference("add-region", "remove-region")),
      endpoint: option("endpoint"),
      vcpusMax: option("vcpus-max"),
      priceMaxMicrosPerHour: hourly("price-max"),
      "budget.budgetMicros": option("budget", "none"),
      options: entries("option", "="),
      proxyPassword: file("proxy-password-file"),
    },
  },
  "mapped-image": { start: ({ provider, image, region }) => ["provider map-image", [provider, image], { region }], options: { called: option("id") } },
  commitment: { start: ({ provider, region, family }) => ["commitment add", [`${provider}/${region}/${family}`]], replaces: true, options: { vcpus: option("vcpus"), until: ({ value }) => ({ until: String(value) }) } },
  issuer: {
    start: named("issuer create", "issuer update"),
    options: { url: option("url"), clientId: option("client-id"), clientSecret: file("client-secret-file"), groupsClaim: option("groups-claim", "groups"), scopes: option("scopes", null) },
  },
  member: {
    start: ({ issuer, user, group, project }) => ["member add", [], { issuer, user, group, ...scopeOption(project) }],
    replaces: true,
    options: { role: option("role"), only: list("only"), labels: terms },
  },
};
