// Objects that have every input between them, and an edit for each input that can change.
//
// `values` are the inputs by their paths in src/api/kinds.ts. `calls` set those that need a call of their own.
// `dialog` is the page, the text of the row if there is one, and the button.
// An edit is the input's path, what is typed, and the new value if that differs from the text. `null` is no value.
// A fourth item is the value after the CLI's command, if that differs again.
import { rootCertificates } from "node:tls";

const DAY_MS = 86_400_000;
const inDays = (days) => `${new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10)}T00:00:00.000Z`;
const prefixed = (prefix, values) => Object.fromEntries(Object.entries(values).map(([path, value]) => [prefix + path, value]));

const SECRET = "#cloud-config\npassword: hunter2\n";
/** Values that a careless form would split, trim or drop. */
const LABELS = { owner: "Sales, EMEA", "app.kubernetes.io/Name": "a=b", note: " with spaces ", quoted: '"x"', empty: "" };
const LABEL_LINES = 'owner=Sales, EMEA\napp.kubernetes.io/Name=a=b\nnote=" with spaces "\nquoted="\\"x\\""\nempty=';
const LABEL_EDIT = ["labels", `${LABEL_LINES.replace("\nempty=", "")}\nteam=Ops, 東京`, { ...LABELS, empty: undefined, team: "Ops, 東京" }];

const SPEC = {
  image: "os",
  vcpus: 1,
  memoryMib: 64,
  rootDiskMib: 64,
  disks: [{ sizeMib: 16 }],
  nics: [{ network: "lab", bandwidthMbit: 10 }],
  userData: SECRET,
  networkConfig: "version: 2",
  runPolicy: "always",
  labels: LABELS,
  failover: "stay",
  failoverPriority: 0,
  failoverAfter: ["other"],
  startDelaySeconds: 1,
  "placement.hostLabels": { rack: "a" },
  "placement.near": { app: "none" },
  "placement.apartFrom": { app: "db" },
  "placement.preferApartFrom": { app: "cache" },
  "placement.domain": "rack",
  "placement.scoring": "pack",
  "placement.countries": ["DE"],
  "placement.attested": ["soc2"],
  "placement.latencyMs": { berlin: 30 },
  cpu: "x86-64-v3",
  firmware: "uefi",
  tpm: true,
  diskBus: "sata",
  "diskLimits.iops": 500,
  "diskLimits.bandwidthMibPerSecond": 50,
  description: 'Ünïcode "text",\n  on two lines',
  encrypt: true,
  hardwareVersion: 2,
  cdroms: ["none"],
};

const SPEC_EDITS = [
  LABEL_EDIT,
  ["vcpus", "2", 2],
  ["memoryMib", "128", 128],
  ["rootDiskMib", "1G", 1024],
  ["disks", "32M", [{ sizeMib: 32 }]],
  ["nics", "lab,bandwidth=100mbit", [{ network: "lab", bandwidthMbit: 100 }]],
  ["runPolicy", "manual"],
  ["failoverPriority", "80", 80],
  ["startDelaySeconds", "2s", 2],
  ["startDelaySeconds", "0s", null],
  ["failoverAfter", "", null],
  ["placement.hostLabels", "", null],
  ["placement.near", "app=other", { app: "other" }],
  ["placement.apartFrom", "tier=gold", { tier: "gold" }],
  ["placement.preferApartFrom", "", null],
  ["placement.domain", "", null],
  ["placement.scoring", "spread"],
  ["placement.countries", "AT DE", ["AT", "DE"]],
  ["placement.attested", "", null],
  ["placement.latencyMs", "berlin=40", { berlin: 40 }],
  ["cpu", "x86-64-v2"],
  ["tpm", false, null],
  ["firmware", "uefi-secure"],
  ["diskBus", "virtio"],
  ["diskLimits.iops", "", null],
  ["diskLimits.bandwidthMibPerSecond", "80", 80],
  ["description", "", null],
  ["cdroms", "none none", ["none", "none"]],
];

const RENTED = {
  image: "os",
  vcpus: 1,
  memoryMib: 64,
  hardwareVersion: 1,
  "rent.priceMaxMicrosPerHour": "50000",
  "rent.provider": "cloud",
  "rent.region": "north",
  "rent.zone": "north-a",
  "rent.machine": "medium-2",
  "rent.sharedCpus": true,
  "rent.spot": true,
  "rent.nested": true,
};

const RENTED_EDITS = [
  ["rent.priceMaxMicrosPerHour", "0.075", "75000"],
  ["rent.machine", "", null],
  ["rent.zone", "", null],
  ["rent.region", "", null],
  ["rent.provider", "", null],
  ["rent.sharedCpus", false, null],
  ["rent.spot", false, null],
  ["rent.nested", false, null],
];

const KERNEL = { image: "kernel", vcpus: 1, memoryMib: 64, hardwareVersion: 1, cmdline: "password=hunter2" };
const PLAIN = { image: "os", vcpus: 1, memoryMib: 64, hardwareVersion: 1 };
const WINDOWS = { ...PLAIN, hardwareVersion: 2, machineType: "pc-q35-7.2", os: "windows", timeZone: "Europe/Berlin", unattend: "<unattend>hunter2</unattend>" };
const WINDOWS_EDITS = [["unattend", "<unattend/>", "<unattend/>", '<?xml version="1.0" encoding="utf-8"?>\r\n<unattend/>'], ["timeZone", "Asia/Tokyo"]];
const TYPED = { ...PLAIN, hardwareVersion: 2, machineType: "pc-q35-7.2" };
const PLAIN_EDITS = [["failover", "rebuild"], ["hardwareVersion", "2", 2]];

const vm = (name, values, edits, calls) => ({ kind: "vm", values: { project: "default", name, ...values }, calls, dialog: [`/vms/default/${name}`, "", "Change"], edits });

const template = (name, values, edits) => ({
  kind: "vm-group",
  values: { project: "default", name, max: 2, ...prefixed("template.", values) },
  dialog: [`/groups/default/${name}`, "", "New template"],
  edits: edits.map(([path, ...rest]) => [`template.${path}`, ...rest]),
});

const OFFER = { provider: "cloud", vmPriceMaxMicrosPerHour: "9000", priceMaxMicrosPerHour: "90000", regions: { names: ["north"] } };

const PROJECT = {
  name: "red",
  ...prefixed("quota.", { vms: "0", vcpus: "8", memoryMib: "4096", diskMib: "1500", operations: "5", snapshots: "20" }),
  ...prefixed("offers.", { bridges: ["br0"], pools: ["shared"], hostLabels: ["rack"], providers: [OFFER], ports: "443" }),
  ...prefixed("advice.", { mode: "apply", window: "sat 4-6", timeZone: "Europe/Berlin", dailyPercent: 10, metered: true }),
  isolated: true,
  "budget.budgetMicros": "0",
  costLabel: "team",
  description: "one",
  requiresEncryption: true,
  "deviceQuota.kinds": { gpu: 1 },
  ...prefixed("diskLimits.", { iops: 5000, bandwidthMibPerSecond: 500 }),
};

const SELECTOR = { project: "default", labels: LABELS };
const SELECTOR_EDITS = [LABEL_EDIT, ["project", "", null]];

/** `stores` is a directory with a link `link` to `own`. `issuer` is the URL of an identity provider. */
export const examples = ({ stores, issuer, sink }) => [
  vm(
    "web",
    { ...SPEC, publish: ["8443:443"], deletionProtection: true, pool: "shared", "schedule.times": "daily 0-24", "schedule.timeZone": "Europe/Berlin" },
    [...SPEC_EDITS, ["publish", "53/udp", ["53/udp"]], ["deletionProtection", false, null]],
    [["POST", "/v1/projects/default/vms/web:schedule", { schedule: { times: "daily 0-24", timeZone: "Europe/Berlin" } }]],
  ),
  vm("rented", RENTED, [...RENTED_EDITS, ["rent.priceMaxMicrosPerHour", "", null]]),
  vm("booted", { ...KERNEL, host: "host-0001", userDataBytes: "H4sIAAAAAAAAA1NW1E/KzNMvzuACAB2d+wQKAAAA", power: "running" }, [["cmdline", "quiet"], ["host", "", null]]),
  vm("plain", { ...PLAIN, until: inDays(3) }, [...PLAIN_EDITS, ["until", inDays(5)], ["until", "", null]]),
  vm("desk", WINDOWS, WINDOWS_EDITS),
  vm("typed", TYPED, [["machineType", "", null], ["machineType", "pc-q35-7.2"], ["os", "windows"]]),
  template("full", { ...SPEC, failover: undefined, pool: "shared" }, [...SPEC_EDITS, ["userData", "#cloud-config\n"], ["networkConfig", "version: 2\n"], ["encrypt", false, null], ["pool", "", null]]),
  template("cheap", RENTED, RENTED_EDITS),
  template("kernels", { ...KERNEL, host: "host-0001", userDataBytes: "H4sIAAAAAAAAA1NW1E/KzNMvzuACAB2d+wQKAAAA" }, [["cmdline", "quiet"], ["host", "host-0002"]]),
  template("simple", { ...PLAIN, failover: "stay" }, [["image", "other"], ["hardwareVersion", "2", 2], ["failover", "", null]]),
  template("desks", WINDOWS, WINDOWS_EDITS),
  template("typed", TYPED, [["machineType", "", null], ["machineType", "pc-q35-7.2"], ["os", "windows"]]),
  {
    kind: "vm-group",
    values: {
      project: "default",
      name: "rules",
      ...prefixed("template.", { ...RENTED, userData: SECRET }),
      min: 1,
      max: 2,
      notSpot: 1,
      target: "cpu=90",
      schedule: ["mon-fri 7-20=1"],
      timeZone: "Europe/Berlin",
      healthCheck: "agent",
      graceSeconds: 60,
      drainSeconds: 0,
    },
    dialog: ["/groups/default/rules", "", "Change"],
    edits: [
      ["max", "3", 3],
      ["notSpot", "", null],
      ["min", "0", null],
      ["target", { follows: "load", target: "5" }, "load=5"],
      ["schedule", "sat 8-12=2", ["sat 8-12=2"]],
      ["timeZone", "Asia/Tokyo"],
      ["healthCheck", "", null],
      ["graceSeconds", "2m", 120],
      ["drainSeconds", "10s", 10],
    ],
  },
  {
    kind: "vm-group",
    values: { project: "default", name: "ports", max: 1, ...prefixed("template.", { ...PLAIN, nics: [{ network: "lab" }], publish: ["8080:80"] }) },
    dialog: ["/groups/default/ports", "", "Change"],
    edits: [["template.publish", "8081:80", ["8081:80"]]],
  },
  {
    kind: "volume",
    values: { project: "default", name: "data", sizeMib: 16, pool: "shared", deleteWithVm: true, encrypt: true, vm: "other" },
    calls: [["POST", "/v1/projects/default/volumes/data:attach", { vm: "other" }]],
    cleanUp: [["POST", "/v1/projects/default/volumes/data:detach", {}]],
    dialog: ["/volumes", "data", "Change"],
    edits: [["sizeMib", "1G", 1024], ["deleteWithVm", false, null]],
  },
  {
    kind: "project",
    values: PROJECT,
    dialog: ["/projects/red", "", "Change limits"],
    edits: [
      ["quota.vms", "", null],
      ["quota.vcpus", "0"],
      ["quota.memoryMib", "8G", "8192"],
      ["quota.diskMib", "1T", "1048576"],
      ["quota.operations", "6"],
      ["quota.snapshots", "21"],
      ["offers.bridges", "br0 br1", ["br0", "br1"]],
      ["offers.pools", "", null],
      ["offers.hostLabels", "row", ["row"]],
      ["offers.providers", { "all cloud": "2" }, [{ ...OFFER, priceMaxMicrosPerHour: "2000000" }]],
      ["offers.ports", "", "any"],
      ["isolated", false, null],
      ["budget.budgetMicros", "", null],
      ["costLabel", "", null],
      ["requiresEncryption", false, null],
      ["deviceQuota.kinds", "nic=2", { nic: 2 }],
      ["diskLimits.iops", "", null],
      ["diskLimits.bandwidthMibPerSecond", "800", 800],
    ],
  },
  {
    kind: "project",
    values: PROJECT,
    dialog: ["/projects/red", "", "Change policy"],
    edits: [["advice.dailyPercent", "20", 20], ["advice.window", "sun 4-6"], ["advice.timeZone", "Asia/Tokyo"], ["advice.mode", "off"], ["advice.metered", false, null]],
  },
  { kind: "project", values: PROJECT, dialog: ["/projects/red", "", "Edit notes"], edits: [["description", "two, three"]] },
  { kind: "setting", values: { name: "stop-grace-ms", value: "20000" }, dialog: ["/settings?q=stop-grace-ms", "stop-grace-ms", "Change"], edits: [["value", "40s", "40000"]] },
  {
    kind: "pool",
    values: { name: "fast", location: "/mnt/fast", onlyHosts: ["host-0001"] },
    dialog: ["/pools", "/mnt/fast", "Change"],
    edits: [["onlyHosts", "host-0001 host-0002", ["host-0001", "host-0002"]], ["onlyHosts", "", null]],
  },
  {
    kind: "alert-rule",
    values: { name: "climbs", signal: "sync-ms", test: "rises", value: "100", withinMs: "60000", forMs: "1000", severity: "info", summary: "one, two" },
    dialog: ["/alerts", "climbs", "Change"],
    edits: [["signal", "store-used-percent"], ["value", "5"], ["withinMs", "10m", "600000"], ["forMs", "", null], ["severity", "critical"], ["summary", "", null]],
  },
  { kind: "alert-rule", values: { name: "scoped", signal: "vm-running", test: "above", value: "1", ...SELECTOR }, dialog: ["/alerts", "scoped", "Change"], edits: [["test", "below"], ...SELECTOR_EDITS] },
  {
    kind: "receiver",
    values: { name: "postbox", kind: "mail", url: `smtp://${sink}`, from: "a@example.com", to: ["b@example.com"], user: "one", password: "hunter2", caPem: `${rootCertificates[0]}\n`, minSeverity: "critical" },
    dialog: ["/alerts", "postbox", "Change"],
    edits: [
      ["from", "c@example.com"],
      ["to", "b@example.com d@example.com", ["b@example.com", "d@example.com"]],
      ["password", "hunter3"],
      ["user", "two"],
      ["user", "", null],
      ["url", `smtps://${sink}`],
      ["caPem", `${rootCertificates[1]}\n`],
      ["caPem", "", null],
      ["minSeverity", "info"],
    ],
  },
  {
    kind: "receiver",
    values: { name: "chatroom", kind: "webhook", url: `http://${sink}/one`, bearerToken: "hunter2" },
    dialog: ["/alerts", "chatroom", "Change"],
    edits: [["url", `http://${sink}/two`], ["bearerToken", "hunter3"], ["bearerToken", { removesToken: true }]],
  },
  {
    kind: "silence",
    values: { name: "quiet", rule: "vm-down", project: "default", of: "web", until: inDays(2), reason: "one" },
    dialog: ["/alerts", "quiet", "Change"],
    edits: [["reason", "it's 'two'"], ["of", "db"], ["project", "", null], ["rule", "host-lost"], ["until", inDays(3)]],
  },
  {
    kind: "migration-policy",
    values: {
      name: "careful",
      ...SELECTOR,
      bandwidthMibPerSecond: 50,
      downtimeMs: 500,
      neverSlowDown: true,
      connections: 2,
      roundsMax: 10,
      stalledDowntimeMs: 1000,
      deadlineMs: "60000",
      deadlineMsPerGib: "0",
      whenSilent: "return",
    },
    dialog: ["/policies", "careful", "Change"],
    edits: [
      ["bandwidthMibPerSecond", "", null],
      ["downtimeMs", "600ms", 600],
      ["neverSlowDown", false, null],
      ["connections", "4", 4],
      ["roundsMax", "30", 30],
      ["stalledDowntimeMs", "2s", 2000],
      ["deadlineMs", "", null],
      ["deadlineMsPerGib", "1s", "1000"],
      ["whenSilent", "stay"],
      ...SELECTOR_EDITS,
    ],
  },
  {
    kind: "backup-policy",
    values: {
      name: "nightly",
      ...SELECTOR,
      store: "one",
      copyTo: "two",
      everySeconds: 3600,
      hours: "22:00-06:00",
      timeZone: "Europe/Berlin",
      ...prefixed("keep.", { last: 1, hours: 2, days: 3, weeks: 4, months: 5, years: 6 }),
      skipDisks: ["disk-0"],
      bandwidthMibPerSecond: 10,
      mustFreeze: true,
      maxAgeSeconds: 900_000,
      testEverySeconds: 604_800,
      testConsoleText: "up",
      testTimeoutSeconds: 60,
      paused: true,
      keepDeletedSeconds: 2_592_000,
    },
    dialog: ["/backups/policies", "nightly", "Change"],
    edits: [
      ["everySeconds", "2h", 7200],
      ["copyTo", "", null],
      ["store", "two"],
      ["hours", "", null],
      ["timeZone", "Asia/Tokyo"],
      ["keep.last", "", null],
      ...["hours", "days", "weeks", "months", "years"].map((period) => [`keep.${period}`, "9", 9]),
      ["skipDisks", "", null],
      ["bandwidthMibPerSecond", "20", 20],
      ["mustFreeze", false, null],
      ["maxAgeSeconds", "20d", 1_728_000],
      ["testEverySeconds", "1d", 86_400],
      ["testConsoleText", "ready"],
      ["testTimeoutSeconds", "2m", 120],
      ["keepDeletedSeconds", "90d", 7_776_000],
      LABEL_EDIT,
      ["project", "", null],
      ["paused", false, null],
    ],
  },
  { kind: "backup-policy", values: { name: "mirror", labels: { app: "none" }, replica: true, everySeconds: 120 }, dialog: ["/backups/policies", "mirror", "Change"], edits: [["everySeconds", "5m", 300]] },
  {
    kind: "store",
    values: { name: "own", url: `${stores}/own`, "secret.password": "hunter2", existing: false, appendOnly: true, labels: LABELS, clusterBackups: false, maxUploads: 1 },
    dialog: ["/backups/stores", "own", "Change"],
    edits: [LABEL_EDIT, ["maxUploads", "", null], ["url", `${stores}/link`], ["secret.password", "hunter2"], ["appendOnly", false, null], ["clusterBackups", true]],
  },
  {
    kind: "standby",
    values: {
      project: "green",
      to: "muc/default",
      "remote.keepSeconds": 3600,
      "remote.networks": { lan: "lan-muc" },
      "remote.pools": { shared: "" },
      bandwidthMibPerSecond: 10,
      rpoSeconds: 300,
      rtoSeconds: 600,
      check: "agent",
      checks: { db: "agent" },
      timeoutSeconds: 60,
      rehearsals: "sun 3-5",
      timeZone: "Europe/Berlin",
    },
    dialog: ["/recovery/green", "", "Change"],
    edits: [
      ["to", "muc", "muc/default"],
      ["remote.keepSeconds", "2h", 7200],
      ["remote.networks", "", null],
      ["remote.pools", "shared=shared", { shared: "shared" }],
      ["bandwidthMibPerSecond", "20", 20],
      ["rpoSeconds", "10m", 600],
      ["rtoSeconds", "20m", 1200],
      ["check", "tcp:22"],
      ["checks", "db=tcp:5432", { db: "tcp:5432" }],
      ["timeoutSeconds", "2m", 120],
      ["rehearsals", "sat 3-5"],
      ["timeZone", "Asia/Tokyo"],
    ],
  },
  {
    kind: "network",
    values: { project: "default", name: "tools", prefix: "10.9.0.0/24", routed: ["172.20.0.0/16"], joined: [{ project: "default", name: "lab" }] },
    calls: [["POST", "/v1/projects/default/networks/tools:join", { other: { name: "lab" } }]],
    dialog: ["/networks/default/tools", "", "Change"],
    edits: [["routed", "172.21.0.0/16", ["172.21.0.0/16"]]],
  },
  { kind: "network", values: { project: "default", name: "inner", private: true, ipv6: "fd00:1::/64" }, dialog: ["/networks/default/inner", "", "Change"], edits: [["routed", "172.22.0.0/16", ["172.22.0.0/16"]]] },
  { kind: "network", values: { project: "default", name: "office", "vlan.bridge": "br0", "vlan.id": 20 } },
  {
    kind: "firewall",
    values: { project: "default", name: "web", to: LABELS, "from.labels": { app: "db, main" }, fromPrefixes: ["10.0.0.0/8"], ports: ["22"] },
    dialog: ["/networks/firewalls", "", "Change"],
    edits: [["ports", "all", null], ["to", ...LABEL_EDIT.slice(1)], ["fromPrefixes", "192.0.2.0/24", ["192.0.2.0/24"]], ["from.labels", { from: "app=web" }, { app: "web" }]],
  },
  { kind: "address", values: { project: "default", name: "www", pool: "public", ip: "198.51.100.12", vm: "other" }, dialog: ["/networks/addresses", "www", "Move"], edits: [["vm", "", null]] },
  {
    kind: "address-pool",
    values: { name: "spare", first: "192.0.2.10", last: "192.0.2.20", quotas: { default: 2 } },
    dialog: ["/networks/addresses", "spare", "Change"],
    edits: [["first", "192.0.2.9"], ["last", "192.0.2.30"], ["quotas", "green=4", { green: 4 }]],
  },
  { kind: "territory", values: { name: "alps", countries: ["AT", "CH"] }, dialog: ["/settings/places", "alps", "Change"], edits: [["countries", "ch li", ["CH", "LI"]]] },
  {
    kind: "location",
    values: { name: "office", at: "50.1,8.7", address: "127.0.0.1:1", ms: { "host-0001": 5 } },
    dialog: ["/settings/places", "office", "Change"],
    edits: [["at", "48.1,11.6"], ["address", "", null], ["ms", "host-0002=7", { "host-0002": 7 }]],
  },
  {
    kind: "provider",
    values: { name: "burst", kind: "simulator", regions: ["south"], credentials: "b25l", vcpusMax: 4, priceMaxMicrosPerHour: "1000000", "budget.budgetMicros": "1000000", pricePercent: -10 },
    calls: [["POST", "/v1/providers/burst:adjustPrices", { percent: -10 }]],
    dialog: ["/providers/burst", "", "Change"],
    edits: [["vcpusMax", "0", null], ["priceMaxMicrosPerHour", "2.5", "2500000"], ["budget.budgetMicros", "", null], ["credentials", "two"], ["regions", "south west", ["south", "west"]]],
  },
  { kind: "mapped-image", values: { provider: "cloud", region: "north", image: "other", called: "first" }, dialog: ["/providers/cloud", "other", "Change"], edits: [["called", "second"]] },
  {
    kind: "commitment",
    values: { provider: "cloud", region: "north", family: "large", vcpus: 2, until: inDays(30).replace("T00", "T12") },
    dialog: ["/cost/prices", "cloud/north/large", "Change"],
    edits: [["vcpus", "4", 4], ["until", inDays(60).slice(0, 10), inDays(60)]],
  },
  {
    kind: "issuer",
    values: { name: "company", url: issuer, clientId: "one", clientSecret: "hunter2", groupsClaim: "roles", scopes: "email" },
    dialog: ["/access/sign-on", "company", "Change"],
    edits: [["clientId", "two"], ["clientSecret", "hunter3"], ["groupsClaim", "teams"], ["scopes", "", null]],
  },
  { kind: "member", values: { issuer: "idp", group: "ops/night", project: "-", role: "viewer" }, dialog: ["/access/sign-on", "ops/night", "Change"], edits: [["role", "operator"]] },
  {
    kind: "member",
    values: { issuer: "idp", user: "u-1", project: "green", only: "power", labels: LABELS },
    dialog: ["/access/sign-on", "u-1", "Change"],
    edits: [LABEL_EDIT, ["only", "power, console", "power,console"]],
  },
];

/** Inputs that no example has, because they need a real cloud, a server for backups, a third cluster or a host with devices. */
export const NEED_OTHER_SERVERS = {
  provider: ["endpoint", "options", "profile", "proxyPassword", "nodeRole"],
  store: ["accessKeyId", "secretAccessKey", "region", "caPem", "sshKey", "sshHostKeys"].map((name) => `secret.${name}`).concat("objectLock", "asOf"),
  standby: ["witness", "leaseSeconds"],
  vm: ["devices"],
  "vm-group": ["template.devices"],
};

/** Inputs that no example has, because the cluster refuses them in a template, or does not keep them. */
export const NOT_STORED = { vm: ["from.vm", "from.snapshot"], "vm-group": ["template.until", "template.deletionProtection"] };

/** Inputs that the API can change, but no form does. */
export const NOT_OFFERED = { "backup-policy": ["replica"], "vm-group": ["template.userDataBytes"] };
