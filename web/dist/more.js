import {
  $,
  A,
  ActionDialog,
  ApiError,
  Bar,
  Candidates,
  Choices,
  Command,
  Dialog,
  Events,
  Facts,
  Field,
  Filter,
  Groups,
  Heading,
  Labels,
  Meter,
  State,
  StateIcon,
  Table,
  Tabs,
  Time,
  _,
  a,
  acknowledge,
  alertId,
  alertState,
  alerts,
  allProjects,
  allValid,
  attach,
  bytes,
  change,
  closeDialog,
  cluster,
  count,
  createVolume,
  deleteVolume,
  detach,
  durationInput,
  errorMessage,
  fieldError,
  filled,
  formatDuration,
  formatMessage,
  fromLines,
  get,
  groups,
  grow,
  hasRole,
  hosts,
  inProject,
  j,
  matchesFilter,
  mib,
  n,
  navigate,
  novacron,
  openDialog,
  parse,
  perHour,
  perMonth,
  percent,
  placeholderText,
  post,
  s,
  saveWithMerge,
  selector,
  session,
  setPriceCurrency,
  setQuery,
  showNotice,
  silence,
  sizeInput,
  text,
  toLines,
  toMib,
  toMs,
  toSpec,
  unreachableNodes,
  urlPath,
  useBlocker,
  useCandidates,
  useCell,
  useDraft,
  useFetch,
  useQuery,
  useRows,
  validationError,
  vms,
  y
} from "./chunk.js";

// src/text/more.ts
var own = {
  images: {
    filter: "Filter images",
    none: "No images yet. VMs boot from one.",
    all: "all",
    size: "Disk",
    copies: "Copies on",
    origin: "From",
    inUse: "VMs use it",
    add: "Add image",
    upload: "Upload",
    addEmpty: "Add without a disk",
    addHint: "Upload a disk from this machine, or run the command below: it also downloads cloud images such as debian:13, and converts disks of VMware and others.",
    disk: "Disk",
    diskHint: "qcow2 or raw. Without a disk, the image serves simulated hosts only.",
    sent: "Uploaded",
    projectHint: "The only project that may use it; empty for all.",
    empty: "no files: for simulated hosts",
    deleteTitle: (name) => `Delete the image ${name}?`,
    deleteEffect: "Its files are deleted on all nodes."
  },
  pools: {
    what: "Storage that several hosts reach. VMs with disks in a pool can start on any of these hosts.",
    used: "In use",
    free: "Free",
    size: "Size",
    allocated: "Allocated",
    allocatedHint: "The size of all disks. They take only what was written to them.",
    reached: "Reached by",
    hosts: (count2) => count2 === 1 ? "1 host:" : `${n(count2)} hosts:`,
    none: "No pools. They are named in the nodes' configuration."
  },
  policies: {
    what: "Limits for live migrations. The most specific policy applies to a VM.",
    add: "New policy",
    change: (name) => `Change the policy ${name}`,
    none: "No policies: migrations use all bandwidth, with a downtime of 300 ms.",
    all: "all projects",
    applies: "Applies to",
    unlimited: "unlimited",
    projectHint: "Empty for all projects.",
    bandwidth: "MiB/s",
    bandwidthHint: "The most a migration may use; empty for no limit.",
    downtime: "Downtime, ms",
    downtimeHint: "The longest pause of the guest at the end; empty for 300.",
    connections: "Parallel connections",
    whenUnresponsive: "If the guest shows no sign of life afterwards",
    unresponsiveOptions: [["stay", "Leave it on the new host"], ["return", "Migrate it back"]],
    neverSlowDown: "Never slow the guest down",
    delete: (name) => `Delete the policy ${name}?`,
    deleteEffect: "Migrations that were requested under it still follow it."
  },
  projects: {
    what: "A project keeps the VMs, images and credentials of a team apart.",
    add: "New project",
    missing: "There is no such project.",
    uses: "Uses",
    noLimit: (used2) => `${used2}, no limit`,
    limits: "Change limits",
    limitsTitle: (name) => `What ${name} may use`,
    emptyHint: "Empty fields have no limit. A limit below the current usage stops nothing.",
    offers: "May use",
    offersHint: "What its own credentials may choose, besides nat and the disks of hosts.",
    isolated: "Cut off from other projects on nat",
    bridges: "Bridges",
    hostLabels: "Host labels",
    wordsHint: "Names, with spaces between them.",
    renting: "Renting machines",
    rentVm: (provider) => `${provider}: a VM's machine, at most an hour`,
    rentAll: (provider) => `${provider}: all together, at most an hour`,
    rent: (provider, price2) => `${provider} up to ${price2}`,
    members: "Members",
    notEmpty: "It still has VMs",
    delete: (name) => `Delete the project ${name}?`,
    deleteEffect: "Its images, credentials and locks are deleted with it."
  },
  access: {
    credentials: "Credentials",
    none: "No credentials.",
    add: "New credential",
    role: "Role",
    roles: [["viewer", "Viewer: reads everything except secrets"], ["operator", "Operator: also manages VMs and images"], ["admin", "Admin: everything"]],
    days: "Valid for, days",
    whole: "whole cluster",
    expires: "Expires",
    never: "never",
    created: (name) => `The credential ${name}`,
    createdHint: (address2) => `Copy it now: the cluster keeps only a hash and cannot show it again. Its user signs in at ${address2} with it, or runs “novacron context add NAME FILE” with the file.`,
    own: "Your credential",
    revoke: "Revoke",
    revokeTitle: (name) => `Revoke ${name}?`,
    revokeEffect: "Its users lose access within seconds. This cannot be undone.",
    adminsOnly: "Only admins see this.",
    tokens: "Join tokens",
    noTokens: "No join tokens.",
    addToken: "Add a node",
    node: "Node",
    nodeHint: "The name that the new node must have; empty for any.",
    minutes: "Valid for, minutes",
    tokenCreated: "Run this on the new machine",
    tokenHint: "NovaCron must be installed there. The token works once and is not shown again."
  },
  providers: {
    none: "No providers. With one, VMs can run in rented machines when your own hosts are full.",
    missing: "There is no such provider.",
    kind: "Kind",
    kinds: [["aws", "AWS"], ["azure", "Azure"], ["google", "Google Cloud"], ["hetzner", "Hetzner Cloud"], ["openstack", "OpenStack"], ["proxmox", "Proxmox VE"], ["novacron", "Another NovaCron cluster"], ["simulator", "Simulator, which rents nothing"]],
    machines: "Machines",
    cost: "Cost now",
    hourly: "An hour",
    month: "A month",
    most: "At most",
    total: (hour, month) => `${hour} now, about ${month} a month`,
    key: { missing: "Credentials of clouds are stored encrypted, and there is no key yet.", locked: "The secrets are locked since the cluster was restored." },
    keyLink: "Go to Secrets",
    add: "Add provider",
    addEffect: "The credentials are tried first, then stored encrypted. Nothing is rented that a project and a VM do not allow.",
    credentials: "Credentials",
    credentialsHint: "The content of the file from the vendor: AWS credentials, clouds.yaml, openrc, or an access file.",
    profile: "Profile",
    profileHint: "If the file has several.",
    regions: "Regions",
    regionsHint: "Empty for the one in the credentials.",
    endpoint: "Endpoint",
    endpointHint: "Empty for the vendor's own.",
    vcpusMax: "CPUs, at most",
    priceMax: "Price an hour, at most",
    change: "Change",
    changeTitle: (name) => `Change ${name}`,
    changeEffect: "A limit below the current usage stops nothing: it keeps more from being rented.",
    adjust: "Adjust prices",
    adjustTitle: (name) => `List prices of ${name}`,
    percent: "Added to list prices, percent",
    percentHint: "Negative for a discount, 0 for the list prices.",
    setPrice: "Set price",
    priceTitle: (machine) => `What ${machine} costs`,
    price: "Price an hour",
    priceHint: "Empty for the list price.",
    currency: "Currency",
    currencyEffect: "All prices and limits are in it. Another one can be chosen only while there are no providers and no limits; its rate at any time.",
    code: "Code",
    codeHint: "By ISO 4217, such as EUR.",
    dollar: "A US dollar costs",
    dollarHint: "List prices are in US dollars.",
    map: "Map an image",
    mapTitle: (name) => `Name an image at ${name}`,
    called: "Its name or ID there",
    calledHint: "Empty to remove it.",
    confirm: "Release the hold",
    confirmTitle: (name) => `Does only this cluster use ${name}?`,
    confirmEffect: "The cluster was restored. If the old one still runs, both would rent and delete the same machines.",
    removed: (name) => `${name} was removed`,
    removeTitle: (name) => `Remove ${name}?`,
    removeEffect: "Its credentials are deleted, and its zones are no longer hosts.",
    inUse: "Machines are still rented there",
    limits: "Limits",
    account: "Account",
    foreign: "Machines of others",
    entered: "Credentials entered",
    zones: "Zones",
    zone: "Zone",
    region: "Region",
    types: "Machine types",
    priced: "Prices from",
    offers: "Offers",
    noOffers: "Nothing is that large.",
    machine: "Machine type",
    shared: "shared CPUs",
    unknown: "not known",
    gib: "GiB"
  },
  locks: {
    title: "Locks",
    owner: "Held by",
    left: "Time left",
    waiters: "Waiting",
    release: "Release",
    releaseTitle: (name) => `Release the lock ${name}?`,
    releaseEffect: (owner) => `${owner} may still be working under it. What the lock guards must refuse its old fence.`
  },
  settings: {
    filter: "Filter settings",
    parts: { settings: "Settings", nodes: "Nodes", secrets: "Secrets" },
    value: "Value",
    meaning: "Meaning",
    bounds: (min, max, usual) => `${min} to ${max}; ${usual} by default, also when empty.`
  },
  nodes: {
    behind: "Entries behind",
    address: "API address",
    version: "Version",
    silent: (time) => `unreachable for ${time}`,
    tolerance: (count2) => count2 === 1 ? "1 more node may fail without stopping changes." : count2 ? `${n(count2)} more nodes may fail without stopping changes.` : "If one more voter fails, nothing can be changed.",
    leaderless: "There is no leader, so it is not known which nodes keep up.",
    undrivenHost: (node, host, reason) => `${node} does not drive its host ${host}: ${reason}`,
    lead: "Make leader",
    leadTitle: (name) => `Make ${name} the leader?`,
    leadEffect: "Changes wait for a moment. VMs do not notice.",
    leads: (name) => `${name} leads`,
    remove: "Remove",
    removeTitle: (name) => `Remove ${name}?`,
    removeEffect: "The node stops. It can join again only as a new node.",
    join: "Add a node",
    backup: "Back up the cluster's state with the command below."
  },
  secrets: {
    what: "Credentials of clouds are stored encrypted with this key.",
    version: "Version",
    count: "Secrets",
    create: "Create key",
    createEffect: "Needed once, before the first secret.",
    rotate: "Replace key",
    rotateEffect: "All secrets are re-encrypted. Older backups still need the old recovery key.",
    unlock: "Unlock secrets",
    unlockEffect: "The cluster was restored from a backup. The recovery key makes its secrets usable.",
    recovery: "Recovery key",
    recoveryHint: "Keep it outside of the cluster: without it, the secrets in a backup cannot be used. It is not shown again."
  }
};
var text2 = { ...text, ...own };

// src/ui/secret.tsx
var Secret = ({ title, hint, secret, command: command2, file }) => a(Dialog, { title, onClose: closeDialog, children: [
  a("p", { children: hint }),
  a(Command, { line: secret, plain: !command2 }),
  file && a("div", { class: "file", children: a("a", { class: "button", download: file.name, href: `data:application/json,${encodeURIComponent(file.content)}`, children: text.form.download(file.name) }) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text.form.kept }) })
] });

// src/pages/access/credentials.tsx
var t = text2.access;
var DAY = 86400;
async function accessFile(bearer = "", project = "") {
  const { authority, clusterId } = await get("/v1/version");
  const endpoints = (cluster.get()?.nodes ?? []).map(({ apiAddress }) => apiAddress);
  return `${JSON.stringify({ endpoints, authority, server_name: `${clusterId}.novacron`, bearer, project: project || void 0 }, null, 2)}
`;
}
function address() {
  const node = cluster.get()?.nodes?.[0]?.apiAddress;
  return /^(127\.|localhost$)/.test(location.hostname) && node ? `https://${node}/` : `${location.origin}/`;
}
function NewCredential({ project: first }) {
  const { value } = useFetch("/v1/projects?page.pageSize=1000");
  const projects = (value?.projects ?? []).map(({ name = "" }) => [name, name]);
  const own2 = session.get()?.project;
  return a(
    ActionDialog,
    {
      title: t.add,
      verb: t.add,
      fields: [
        { name: "name", label: text2.columns.name, required: true },
        { name: "role", label: t.role, kind: "select", options: t.roles, value: "viewer" },
        { name: "project", label: text2.columns.project, kind: "select", options: own2 ? [[own2, own2]] : [["", t.whole], ...projects], value: first || own2 || "" },
        { name: "days", label: t.days, kind: "number", value: "90", path: "ttlSeconds" }
      ],
      command: ({ name, role, project, days }) => novacron("credential create", [name], { role, project, ttl: `${days || 90}d`, "access-out": `${name || "NAME"}.json` }),
      run: async ({ name, role, project, days }) => {
        const created = await change("POST", "/v1/credentials", { name, role, project, ttlSeconds: Number(days || 90) * DAY });
        const content = await accessFile(created.bearer, project).catch(() => "");
        return a(Secret, { title: t.created(name ?? ""), hint: t.createdHint(address()), secret: created.bearer ?? "", file: content ? { name: `${name}.json`, content } : void 0 });
      }
    }
  );
}
var createCredential = (project = "") => openDialog(a(NewCredential, { project }));
function revoke({ name = "", id, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t.revokeTitle(name),
        verb: t.revoke,
        danger: true,
        confirm: name,
        command: () => novacron("credential revoke", [name], { project }),
        run: () => change("POST", urlPath`/v1/credentials/${id}` + ":revoke"),
        children: a("p", { children: t.revokeEffect })
      }
    )
  );
}
var state = ({ revoked, expiresAt }) => revoked ? "revoked" : expiresAt && Date.parse(expiresAt) < Date.now() ? "expired" : "valid";
var COLUMNS = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, sortKey: state, cell: (row) => a(State, { state: state(row) }) },
  { id: "role", name: t.role, sortKey: ({ role = "" }) => role, cell: ({ role }) => role },
  { id: "project", name: text2.columns.project, share: 1.2, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t.whole },
  { id: "expires", name: t.expires, wide: true, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => expiresAt ? a(Time, { at: expiresAt }) : t.never },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => state(row) === "valid" && a("button", { type: "button", class: "small danger-text", onClick: () => revoke(row), children: t.revoke })
  }
];
var CredentialTable = ({ rows }) => a(Table, { secondary: true, name: t.credentials, columns: COLUMNS, rows, id: ({ id = "" }) => id, order: "name", empty: a("p", { children: t.none }) });

// src/pages/access/page.tsx
var t2 = text2.access;
function Access() {
  const { value, error } = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"], showsError: true });
  if (!hasRole("admin")) return a(Heading, { title: text2.pages.access ?? "", children: a(OwnCredential, {}) });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.access ?? "",
        actions: a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createCredential(), children: t2.add })
      }
    ),
    error !== void 0 && a("p", { class: "wrong", children: errorMessage(error) }),
    a("section", { children: [
      a("h2", { children: t2.credentials }),
      a(CredentialTable, { rows: value?.credentials ?? [] }),
      a(Command, { line: novacron("credential list") })
    ] }),
    hasRole("admin", "cluster") && a(Tokens, {})
  ] });
}
function OwnCredential() {
  const own2 = session.get();
  return a(
    Facts,
    {
      of: [
        [t2.own, own2?.credential],
        [t2.role, own2?.role],
        [text2.columns.project, own2?.project || t2.whole],
        [t2.expires, own2?.expiresAt ? a(Time, { at: own2.expiresAt }) : t2.never]
      ]
    }
  );
}
var TOKENS = [
  { id: "node", name: t2.node, sortKey: ({ node = "" }) => node, cell: ({ node }) => node || text2.create.any },
  { id: "state", name: text2.columns.state, sortKey: ({ status = "" }) => status, cell: ({ status }) => a(State, { state: status }) },
  { id: "expires", name: t2.expires, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => a(Time, { at: expiresAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: ({ id, status }) => status === "open" && a("button", { type: "button", class: "small", onClick: () => void change("DELETE", urlPath`/v1/tokens/${id}`).then(void 0, (error) => showNotice(error.message)), children: t2.revoke })
  }
];
function createToken() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t2.addToken,
        verb: t2.addToken,
        fields: [
          { name: "node", label: t2.node, hint: t2.nodeHint },
          { name: "minutes", label: t2.minutes, kind: "number", value: "15", path: "ttlSeconds" }
        ],
        command: ({ node, minutes }) => novacron("token create", [], { node, ttl: `${minutes || 15}m` }),
        run: async ({ node, minutes }) => {
          const created = await change("POST", "/v1/tokens", { node, ttlSeconds: Number(minutes || 15) * 60 });
          return a(Secret, { title: t2.tokenCreated, hint: t2.tokenHint, secret: novacron("join", [created.token]), command: true });
        }
      }
    )
  );
}
function Tokens() {
  const tokens = useFetch("/v1/tokens?page.pageSize=1000", { kinds: ["token"] }).value?.tokens ?? [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t2.tokens }),
      a("button", { type: "button", class: "small", onClick: createToken, children: t2.addToken })
    ] }),
    a(Table, { secondary: true, name: t2.tokens, columns: TOKENS, rows: tokens, id: ({ id = "" }) => id, order: "-expires", empty: a("p", { children: t2.noTokens }) })
  ] });
}

// src/act/alert-rule.tsx
var t3 = text.alerts;
var SIGNALS = "vm-down vm-running host-up silent-voters losable-voters stuck-operations queue-age-s disk-used-percent sync-ms certificate-days clock-skew-ms canary-failures provider-refused provider-on-hold zone-unattended".split(" ");
var fields = (rule) => [
  { name: "name", label: text.columns.name, required: true, value: rule.name, path: "alertRule" },
  { name: "signal", label: t3.signal, kind: "select", options: SIGNALS.map((signal) => [signal, signal]), value: rule.signal ?? "vm-down" },
  { name: "test", label: t3.test, kind: "select", options: t3.testNames, value: rule.test ?? "above" },
  { name: "value", label: t3.value, kind: "number", value: rule.value ?? "0" },
  { name: "within", label: t3.within, kind: "number", hint: t3.withinHint, value: String(Number(rule.withinMs ?? 36e5) / 1e3), path: "withinMs" },
  { name: "for", label: t3.forSeconds, kind: "number", value: String(Number(rule.forMs ?? 0) / 1e3), path: "forMs" },
  { name: "labels", label: text.columns.labels, kind: "area", hint: t3.labelsHint, value: toLines(rule.labels) },
  { name: "project", label: text.columns.project, value: rule.project },
  { name: "severity", label: t3.severity, kind: "select", options: ["info", "warning", "critical"].map((name) => [name, text.states[name] ?? name]), value: rule.severity || "warning" },
  { name: "summary", label: t3.summary, hint: t3.summaryHint, value: rule.summary }
];
function setRule(rule = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: rule.name ? t3.changeRule(rule.name) : t3.newRule,
        verb: text.form.save,
        fields: fields(rule),
        command: (v) => novacron("alert-rule set", [v.name, v.signal], {
          [v.test ?? ""]: v.test === "absent" ? true : v.value,
          within: v.test === "rises" ? v.within : "",
          for: v.for === "0" ? "" : v.for,
          label: (v.labels ?? "").split("\n").filter(Boolean),
          project: v.project,
          severity: v.severity,
          summary: v.summary
        }),
        run: (v) => change("PUT", urlPath`/v1/alert-rules/${v.name}`, {
          rule: {
            signal: v.signal,
            test: v.test,
            value: v.test === "absent" ? void 0 : v.value,
            withinMs: v.test === "rises" ? String(Number(v.within) * 1e3) : void 0,
            forMs: String(Number(v.for) * 1e3),
            labels: fromLines(v.labels),
            project: v.project,
            severity: v.severity,
            summary: v.summary
          }
        })
      }
    )
  );
}
function deleteRule({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t3.deleteRule(name), verb: text.form.delete, danger: true, confirm: name, command: () => novacron("alert-rule delete", [name]), run: () => change("DELETE", urlPath`/v1/alert-rules/${name}`), children: a("p", { children: t3.deleteRuleEffect }) })
  );
}
var deleteSilence = ({ name }) => void change("DELETE", urlPath`/v1/silences/${name}`).then(() => showNotice(t3.silenceEnded(name ?? "")), (error) => showNotice(error.message));

// src/pages/alerts/page.tsx
var t4 = text2.alerts;
var c = text2.columns;
function AlertSubject({ alert }) {
  const { of: of2, name, project, severity } = alert;
  const pages = { vm: urlPath`/vms/${project}/${name}`, host: urlPath`/hosts/${name}`, node: "/settings/nodes", provider: urlPath`/providers/${name}` };
  const address2 = pages[of2 ?? ""];
  return a($, { children: [
    a(StateIcon, { state: severity }),
    " ",
    a("span", { class: "unseen", children: text2.states[severity] }),
    address2 ? a("a", { href: address2, children: name }) : name,
    a("small", { class: "slim", children: text2.states[alertState(alert)] ?? alertState(alert) })
  ] });
}
var urgency = (alert) => `${alertState(alert)} ${alert.severity}`;
var ALERTS = [
  { id: "about", name: t4.about, share: 2.2, sortKey: ({ name = "" }) => name, cell: (row) => a(AlertSubject, { alert: row }) },
  { id: "summary", name: t4.summary, share: 3, cell: (row) => a("span", { class: "reason", title: row.summary, children: row.summary || row.rule }) },
  { id: "state", name: c.state, share: 1.2, wide: true, sortKey: urgency, cell: (row) => a(State, { state: alertState(row) }) },
  { id: "since", name: t4.since, share: 0.9, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => a(Time, { at: beganAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.5,
    cell: (row) => row.state !== "resolved" && hasRole("operator", "cluster") && a("span", { class: "actions", children: [
      !row.acknowledgedBy && row.state === "firing" && a("button", { type: "button", class: "small", onClick: () => acknowledge(row), children: t4.acknowledge }),
      !row.silence && a("button", { type: "button", class: "small wide", onClick: () => silence(row), children: t4.silence })
    ] })
  }
];
var NAMES = { state: "state", severity: "severity", rule: "rule" };
function Alerts() {
  const all = useRows(alerts);
  const parts = parse(useQuery("q"));
  const rows = all.filter(
    (row) => matchesFilter(parts, { words: [row.rule, row.name, row.summary, row.project, text2.states[alertState(row)] ?? alertState(row), row.severity].join(" ").toLowerCase(), fields: { state: alertState(row), severity: row.severity, rule: row.rule } })
  );
  const selected = selector(parts, NAMES, all, rows);
  const clusterWide = !session.get()?.project;
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.alerts ?? "",
        actions: hasRole("operator", "cluster") && a("button", { type: "button", onClick: () => silence(), children: t4.silence })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t4.filter }),
      selected !== void 0 && a(Command, { line: novacron("alert list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.alerts ?? "", columns: ALERTS, rows, id: alertId, order: "state", tall: true, empty: a("p", { children: all.length ? text2.vms.none : alerts.complete ? t4.none : text2.vms.loading }) }),
    clusterWide && a(Silences, {}),
    clusterWide && a(Rules, {})
  ] });
}
var SILENCES = [
  { id: "name", name: c.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "of", name: t4.about, share: 1.5, cell: ({ rule, of: of2, project }) => [rule, of2, project].filter(Boolean).join(" · ") || t4.everything },
  { id: "reason", name: t4.reason, share: 2, cell: ({ reason }) => a("span", { class: "reason", children: reason }) },
  { id: "author", name: t4.author, wide: true, cell: ({ author }) => author },
  { id: "until", name: t4.until, cell: ({ until }) => a(Time, { at: until }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator", "cluster") && a("button", { type: "button", class: "small", onClick: () => deleteSilence(row), children: t4.endSilence })
  }
];
function Silences() {
  const rows = useFetch("/v1/silences?page.pageSize=1000", { kinds: ["silence"] }).value?.silences ?? [];
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: t4.silences }),
    a(Table, { secondary: true, name: t4.silences, columns: SILENCES, rows, id: ({ name = "" }) => name })
  ] });
}
var condition = ({ signal, test, value, withinMs }) => `${signal} ${t4.tests[test ?? ""]?.(value ?? "0", formatDuration(Number(withinMs ?? 0))) ?? test}`;
var RULES = [
  { id: "name", name: t4.rule, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "condition", name: t4.condition, share: 2.6, wide: true, cell: (row) => a("span", { class: "reason", children: condition(row) }) },
  { id: "for", name: t4.lasts, share: 0.8, wide: true, cell: ({ forMs }) => Number(forMs ?? 0) ? formatDuration(Number(forMs)) : "" },
  { id: "labels", name: c.labels, wide: true, cell: ({ labels, project }) => a($, { children: [
    project,
    " ",
    a(Labels, { labels })
  ] }) },
  { id: "severity", name: t4.severity, share: 1, wide: true, sortKey: ({ severity = "" }) => severity, cell: ({ severity }) => a(State, { state: severity || "warning" }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.6,
    cell: (row) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => setRule(row), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteRule(row), children: text2.form.delete })
    ] })
  }
];
function Rules() {
  const rows = useFetch("/v1/alert-rules?page.pageSize=1000", { kinds: ["alert rule"] }).value?.alertRules ?? [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t4.rules }),
      hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setRule(), children: t4.newRule })
    ] }),
    a(Table, { secondary: true, name: t4.rules, columns: RULES, rows, id: ({ name = "" }) => name })
  ] });
}

// src/pages/create/command.ts
var lines = (typed = "") => typed.split(/[\n,]/).map((line) => line.trim()).filter(Boolean);
var words = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);
var unless = (defaultValue, value = "") => value === defaultValue ? "" : value;
var createCommand = (v) => novacron("vm create", [v.name], {
  project: inProject(v.project),
  image: v.image,
  vcpus: v.vcpus,
  memory: v.memory,
  "root-disk": v.rootDisk,
  disk: words(v.disks),
  nic: words(v.network),
  firmware: unless("bios", v.firmware),
  "disk-bus": unless("virtio", v.diskBus),
  tpm: v.tpm === "true",
  label: lines(v.labels),
  "user-data": v.userData || v.sshKeys ? "user-data.yaml" : "",
  "deletion-protection": v.protected,
  failover: unless("stay", v.failover),
  "run-policy": unless("on_failure", v.runPolicy),
  "failover-priority": v.priority,
  pool: v.pool,
  host: v.host,
  "host-label": lines(v.hostLabels),
  near: lines(v.near),
  "apart-from": lines(v.apartFrom),
  domain: v.domain,
  scoring: unless("spread", v.scoring),
  rent: v.price && `${v.price}/h`,
  provider: v.price && v.provider,
  region: v.price && v.region,
  stopped: v.stopped === "true"
});

// src/pages/create/plan.tsx
var t5 = text.create;
var DEBOUNCE_MS = 300;
var SHOWN = 12;
function toPlan(vm) {
  return vm?.violations?.length ? { error: new ApiError(400, vm.message ?? "", [{ fieldViolations: vm.violations }]) } : { vm };
}
function usePlan(values) {
  const [plan, setPlan] = s({});
  const wanted = JSON.stringify({ vms: [{ name: values.name || "new", project: values.project, spec: toSpec(values) }] });
  y(() => {
    if (!values.image) return setPlan({});
    const end = new AbortController();
    const timer = setTimeout(() => {
      post("/v1/vms:plan", JSON.parse(wanted), end.signal).then(
        ({ vms: vms2 }) => setPlan(toPlan(vms2?.[0])),
        (error) => end.signal.aborted || setPlan({ error })
      );
    }, DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  }, [wanted]);
  return plan;
}
function PlanPanel({ plan: { vm, error }, image, rents: rents2 }) {
  const hosts2 = useCandidates(vm?.hosts ?? [], rents2);
  return a("aside", { class: "plan", "aria-label": t5.plan, "aria-live": "polite", children: [
    a("h2", { children: t5.plan }),
    !image && a("p", { class: "hint", children: t5.planHint }),
    error !== void 0 && a("p", { class: "wrong", children: error instanceof ApiError && Object.keys(error.fields).length ? t5.planFields : errorMessage(error) }),
    vm && a(PlanResult, { vm }),
    a(LimitsLink, { message: [vm?.message ?? "", ...error instanceof ApiError ? Object.values(error.fields) : []].join(" ") }),
    a(Candidates, { hosts: hosts2.slice(0, SHOWN), chosen: vm?.host }),
    hosts2.length > SHOWN && a("p", { class: "hint", children: t5.moreHosts(hosts2.length - SHOWN) })
  ] });
}
function LimitsLink({ message }) {
  const project = /not offered to project ([a-z0-9-]+)/.exec(message)?.[1];
  if (!project || !hasRole("admin", "cluster")) return null;
  return a("p", { children: a("a", { href: urlPath`/projects/${project}`, children: t5.openProject(project) }) });
}
function PlanResult({ vm }) {
  if (vm.action === "refused") return a("p", { class: "wrong", children: formatMessage(vm.message) });
  if (vm.action !== "create") return a("p", { class: "wrong", children: t5.exists(vm.name ?? "") });
  const rental = vm.rental;
  return a("p", { class: "answer", children: [
    a(StateIcon, { state: vm.host || !vm.message ? "done" : "warning" }),
    a("span", { children: [
      vm.host ? t5.goesTo(vm.host) : formatMessage(vm.message) || t5.fine,
      rental && a("small", { children: text.candidates.rent(rental.machine ?? "", perHour(rental.priceMicrosPerHour), perMonth(rental.priceMicrosPerHour)) })
    ] })
  ] });
}

// src/pages/create/page.tsx
var t6 = text.create;
var ofProject = (images, project) => [...new Map(images.filter((image) => !image.project || image.project === project).map((image) => [image.name, image])).values()];
function CreateVm() {
  const scope = session.get()?.project;
  const requested = useQuery("project");
  const projects = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects;
  const images = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images ?? [];
  const providers = useFetch(scope ? void 0 : "/v1/providers").value?.providers ?? [];
  const machines = useRows(hosts);
  const { typed, set: set3, discard } = useDraft("create");
  const first = requested || scope || "default";
  const project = typed.project ?? first;
  const own2 = ofProject(images, project);
  const [defaultImage, setDefaultImage] = s("");
  const all = groups({ projects: projects ?? [{ name: first }], images: own2, hosts: machines, providers, project: first, image: defaultImage });
  const fields4 = all.flatMap((group) => group.fields);
  const values = filled(fields4, typed);
  const mostUsed = own2.reduce((a2, b) => (a2?.vms ?? -1) >= (b.vms ?? 0) ? a2 : b, void 0)?.name;
  y(() => {
    if (!images.length || own2.some(({ name }) => name === values.image)) return;
    setDefaultImage(mostUsed ?? "");
    set3({ name: "image" }, "");
  }, [mostUsed, project]);
  const plan = usePlan(values);
  const [submitError, setSubmitError] = s();
  const [busy, setBusy] = s(false);
  const blocker = useBlocker();
  const error = submitError ?? plan.error;
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields4, values)) return;
    setBusy(true);
    try {
      await change("POST", urlPath`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" });
      discard();
      navigate(urlPath`/vms/${values.project}/${values.name}`);
    } catch (reason) {
      setSubmitError(reason);
      setBusy(false);
    }
  };
  const update2 = (field, value) => {
    setSubmitError(void 0);
    set3(field, value);
  };
  const input = (field) => a(
    Field,
    {
      ...field,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => update2(field, value)
    },
    field.name
  );
  return a($, { children: [
    a(Heading, { title: t6.title, within: [text.pages.vms ?? "", "/vms"] }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: all, values, input }),
        submitError !== void 0 && a("p", { class: "wrong", role: "alert", children: errorMessage(submitError, fields4.map(({ name, path: path2 }) => path2 ?? name)) || t6.fixFields }),
        a("div", { class: "buttons", children: a("button", { class: "main", disabled: busy || blocker !== void 0, title: blocker, children: busy ? text.form.busy : t6.verb }) }),
        a(Command, { line: createCommand(values) })
      ] }),
      a("div", { children: [
        a(PlanPanel, { plan, image: values.image, rents: Boolean(values.price) }),
        a("section", { class: "import", children: [
          a("h2", { children: t6.import }),
          a("p", { class: "hint", children: t6.importHint }),
          a(Command, { line: "novacron vm import web.ova --dry-run" })
        ] })
      ] })
    ] })
  ] });
}

// src/pages/events/page.tsx
var t7 = text.events;
var KINDS = ["vm", "host", "node", "image", "project", "credential", "setting", "alert", "provider"];
function EventsPage() {
  const [kind, name, by] = [useQuery("kind"), useQuery("name"), useQuery("by")];
  const field = (id, label, value) => a("input", { type: "search", "aria-label": label, placeholder: label, value, onChange: (event) => setQuery({ [id]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: text.pages.events ?? "" }),
    a("div", { class: "toolbar", children: [
      field("name", t7.name, name),
      field("by", t7.by, by),
      a(Choices, { name: t7.kind, current: kind, choices: KINDS.map((value) => ({ value, label: value })), choose: (value) => setQuery({ kind: value === kind ? "" : value }) }),
      (kind || !name) && a(Command, { line: novacron("event list", [], { selector: name && `${kind}=${name}`, kind: name ? "" : kind, by, limit: 300 }) })
    ] }),
    a(Events, { name, by, kinds: kind ? [kind] : [], limit: 300 })
  ] });
}

// src/api/upload.ts
var CHUNK_BYTES = 256 * 1024;
var QCOW2 = "QFIû";
async function uploadDisk(disk, onProgress, signal) {
  const sizeBytes = String(disk.size);
  const upload = crypto.randomUUID();
  let holder;
  for (let offset = 0; ; offset += CHUNK_BYTES) {
    const data = await base64(disk.slice(offset, offset + CHUNK_BYTES));
    const response = await post("/v1/image-files", { upload, sizeBytes, offset: String(offset), data, holder }, signal);
    onProgress(Math.min(offset + CHUNK_BYTES, disk.size));
    holder = response.holder;
    if (response.sha256) {
      const part = await disk.slice(0, 4).arrayBuffer().then((head) => String.fromCharCode(...new Uint8Array(head))) === QCOW2 ? "qcow2" : "raw";
      return { holder, files: [{ part, sha256: response.sha256, sizeBytes }] };
    }
  }
}
function base64(chunk) {
  return new Promise((done, failed) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => failed(reader.error);
    reader.readAsDataURL(chunk);
  });
}

// src/pages/images/add.tsx
var t8 = text2.images;
function AddImage() {
  const id = j();
  const [disk, setDisk] = s();
  const [sent, setSent] = s();
  const end = _(new AbortController());
  y(() => () => end.current.abort(), []);
  return a(
    ActionDialog,
    {
      title: t8.add,
      verb: disk ? t8.upload : t8.addEmpty,
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "debian" },
        { name: "project", label: text2.columns.project, hint: t8.projectHint }
      ],
      command: ({ name, project }) => novacron("image create", [name], { ...disk ? { disk: disk.name } : { from: "debian:13" }, project }),
      run: async ({ name, project }) => {
        await post("/v1/images", { name, project, mutation: { validateOnly: true } });
        const uploaded = disk && await uploadDisk(disk, setSent, end.current.signal);
        await change("POST", "/v1/images", { name, project, origin: disk?.name ?? t8.empty, ...uploaded });
      },
      children: [
        a("p", { children: t8.addHint }),
        a("div", { class: "field", children: [
          a("label", { for: id, children: t8.disk }),
          a("input", { id, type: "file", "aria-describedby": `${id}-hint`, onChange: (event) => setDisk(event.currentTarget.files?.[0]) }),
          a("p", { class: "hint", id: `${id}-hint`, children: t8.diskHint })
        ] }),
        disk && sent !== void 0 && a(Meter, { label: t8.sent, part: sent, whole: disk.size, caption: text2.overview.of(bytes(sent), bytes(disk.size)) })
      ]
    }
  );
}

// src/pages/images/page.tsx
var t9 = text2.images;
var c2 = text2.columns;
function remove({ id, name, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t9.deleteTitle(name),
        verb: text2.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("image delete", [name], { project }),
        run: () => change("DELETE", urlPath`/v1/images/${id}`),
        children: a("p", { children: t9.deleteEffect })
      }
    )
  );
}
var COLUMNS2 = [
  { id: "name", name: c2.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c2.project, share: 1, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t9.all },
  { id: "size", name: t9.size, number: true, share: 0.8, sortKey: ({ diskMib = 0 }) => diskMib, cell: ({ diskMib }) => diskMib ? mib(diskMib) : "–" },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ vms: vms2 = 0 }) => vms2, cell: ({ vms: vms2 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`image:${name}`)}`, children: vms2 }) },
  { id: "copies", name: t9.copies, share: 1.2, wide: true, cell: ({ holders }) => holders?.join(", ") },
  { id: "origin", name: t9.origin, share: 2.4, wide: true, cell: ({ origin }) => a("span", { class: "reason", title: origin, children: origin }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.9,
    cell: (image) => hasRole("operator", image.project ? "anywhere" : "cluster") && a("button", { type: "button", class: "small danger-text", disabled: Boolean(image.vms), title: image.vms ? t9.inUse : void 0, onClick: () => remove(image), children: text2.form.delete })
  }
];
function Images() {
  const { value } = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image", "vm"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.images ?? []).filter((image) => matchesFilter(parts, { words: [image.name, image.project || t9.all, image.holders?.join(" "), image.origin, image.id].join(" ").toLowerCase(), fields: { project: image.project } }));
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.images ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => openDialog(a(AddImage, {})), children: t9.add })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t9.filter }),
      rows.length === value?.images?.length && a(Command, { line: novacron("image list") })
    ] }),
    a(Table, { name: text2.pages.images ?? "", columns: COLUMNS2, rows, id: ({ id = "" }) => id, order: "name", empty: value && a("p", { children: value.images?.length ? text2.vms.none : t9.none }) })
  ] });
}

// src/pages/policies/page.tsx
var t10 = text2.policies;
var fields2 = (policy) => [
  { name: "name", label: text2.columns.name, required: true, value: policy.name, path: "migrationPolicy" },
  { name: "project", label: text2.columns.project, value: policy.project, hint: t10.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: text2.create.fields.labelsHint },
  { name: "bandwidth", label: t10.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), hint: t10.bandwidthHint, path: "bandwidthMibPerSecond" },
  { name: "downtime", label: t10.downtime, kind: "number", value: String(policy.downtimeMs || ""), hint: t10.downtimeHint, path: "downtimeMs" },
  { name: "connections", label: t10.connections, kind: "number", value: String(policy.connections || "") },
  { name: "whenSilent", label: t10.whenUnresponsive, kind: "select", options: t10.unresponsiveOptions, value: policy.whenSilent || "stay" },
  { name: "neverSlowDown", label: t10.neverSlowDown, kind: "check", value: policy.neverSlowDown ? "true" : "" }
];
var seconds = (ms) => ms && Math.ceil(Number(ms) / 1e3);
function set(policy = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: policy.name ? t10.change(policy.name) : t10.add,
        verb: text2.form.save,
        fields: fields2(policy),
        command: (v) => novacron("migration-policy set", [v.name], {
          project: v.project,
          label: (v.labels ?? "").split("\n").filter(Boolean),
          bandwidth: v.bandwidth,
          downtime: v.downtime,
          connections: v.connections,
          "when-silent": v.whenSilent === "stay" ? "" : v.whenSilent,
          "never-slow-down": v.neverSlowDown === "true",
          // The command resets omitted options to their defaults, so pass them all.
          rounds: policy.roundsMax,
          "stalled-downtime": policy.stalledDowntimeMs || "",
          deadline: seconds(policy.deadlineMs),
          "deadline-per-gib": seconds(policy.deadlineMsPerGib)
        }),
        run: (v) => change("PUT", urlPath`/v1/migration-policies/${v.name}`, {
          // Keep the fields that the form does not show.
          policy: {
            ...policy,
            project: v.project,
            labels: fromLines(v.labels),
            bandwidthMibPerSecond: Number(v.bandwidth),
            downtimeMs: Number(v.downtime),
            connections: Number(v.connections),
            whenSilent: v.whenSilent,
            neverSlowDown: v.neverSlowDown === "true"
          }
        })
      }
    )
  );
}
function remove2({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t10.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("migration-policy delete", [name]), run: () => change("DELETE", urlPath`/v1/migration-policies/${name}`), children: a("p", { children: t10.deleteEffect }) })
  );
}
var COLUMNS3 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: t10.applies, share: 1.8, cell: ({ project, labels }) => a($, { children: [
    project || t10.all,
    " ",
    a(Labels, { labels })
  ] }) },
  { id: "bandwidth", name: t10.bandwidth, number: true, wide: true, cell: ({ bandwidthMibPerSecond }) => bandwidthMibPerSecond || t10.unlimited },
  { id: "downtime", name: t10.downtime, number: true, wide: true, cell: ({ downtimeMs }) => downtimeMs || 300 },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (policy) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => set(policy), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => remove2(policy), children: text2.form.delete })
    ] })
  }
];
function Policies() {
  const { value } = useFetch("/v1/migration-policies?page.pageSize=1000", { kinds: ["migration policy"] });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.policies ?? "",
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => set(), children: t10.add }),
        children: t10.what
      }
    ),
    a(Table, { name: text2.pages.policies ?? "", columns: COLUMNS3, rows: value?.migrationPolicies ?? [], id: ({ name = "" }) => name, order: "name", empty: value && a("p", { children: t10.none }) }),
    a(Command, { line: novacron("migration-policy list") })
  ] });
}

// src/pages/pools/page.tsx
var t11 = text2.pools;
var used = ({ sizeMib = "0", freeMib }) => freeMib === void 0 || !Number(sizeMib) ? void 0 : 1 - Number(freeMib) / Number(sizeMib);
var Used = ({ share }) => share === void 0 ? a($, { children: "–" }) : a("span", { class: "full-of", children: [
  a(Bar, { share }),
  a("span", { children: percent(share, 1) })
] });
var columns = (guests) => [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "used", name: t11.used, sortKey: (pool) => used(pool) ?? 0, cell: (pool) => a(Used, { share: used(pool) }) },
  { id: "free", name: t11.free, number: true, sortKey: ({ freeMib = "0" }) => Number(freeMib), cell: ({ freeMib }) => freeMib ? mib(freeMib) : "–" },
  { id: "size", name: t11.size, number: true, wide: true, sortKey: ({ sizeMib = "0" }) => Number(sizeMib), cell: ({ sizeMib }) => sizeMib ? mib(sizeMib) : "–" },
  { id: "booked", name: t11.allocated, number: true, wide: true, sortKey: ({ bookedMib = "0" }) => Number(bookedMib), cell: ({ bookedMib }) => a("span", { title: t11.allocatedHint, children: mib(bookedMib) }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ name }) => guests.get(name) ?? 0, cell: ({ name }) => guests.get(name) ?? 0 },
  {
    id: "hosts",
    name: t11.reached,
    share: 3,
    wide: true,
    sortKey: ({ hosts: hosts2 = [] }) => hosts2.length,
    cell: ({ hosts: hosts2 = [] }) => a("span", { class: "reason", title: hosts2.join(", "), children: [
      t11.hosts(hosts2.length),
      " ",
      hosts2.map((host) => a("a", { href: urlPath`/hosts/${host}`, children: [
        host,
        " "
      ] }, host))
    ] })
  }
];
function Pools() {
  const { value } = useFetch("/v1/pools?page.pageSize=1000", { kinds: ["pool", "host", "volume", "vm"], minIntervalMs: 5e3 });
  const guests = /* @__PURE__ */ new Map();
  for (const { spec } of useRows(vms)) if (spec.pool) guests.set(spec.pool, (guests.get(spec.pool) ?? 0) + 1);
  return a($, { children: [
    a(Heading, { title: text2.pages.pools ?? "", children: t11.what }),
    a(Table, { name: text2.pages.pools ?? "", columns: columns(guests), rows: value?.pools ?? [], id: ({ id }) => id, order: "name", empty: value && a("p", { children: t11.none }) }),
    a(Command, { line: novacron("pool list") })
  ] });
}

// src/pages/projects/limits.tsx
var t12 = text2.projects;
var words2 = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);
var size = (typed = "") => typed.trim() ? String(toMib(typed)) : void 0;
var price = (micros3) => Number(micros3 ?? 0) ? String(Number(micros3) / 1e6) : "";
var micros = (price2 = "") => String(Math.round(Number(price2) * 1e6));
var fields3 = ({ quota = {}, offers: offers2 = {}, isolated }) => [
  { name: "vms", label: text2.pages.vms ?? "", kind: "number", value: quota.vms },
  { name: "vcpus", label: text2.columns.cpus, kind: "number", value: quota.vcpus },
  { name: "memory", label: text2.columns.memory, kind: "size", value: quota.memoryMib && sizeInput(quota.memoryMib), path: "memoryMib" },
  { name: "disk", label: text2.overview.disk, kind: "size", value: quota.diskMib && sizeInput(quota.diskMib), path: "diskMib" },
  { name: "operations", label: text2.pages.operations ?? "", kind: "number", value: quota.operations },
  { name: "bridges", label: t12.bridges, value: offers2.bridges?.join(" "), hint: t12.wordsHint },
  { name: "pools", label: text2.pages.pools ?? "", value: offers2.pools?.join(" ") },
  { name: "hostLabels", label: t12.hostLabels, value: offers2.hostLabels?.join(" ") },
  { name: "isolated", label: t12.isolated, kind: "check", value: isolated ? "true" : "" }
];
var rentFields = (providers, { offers: offers2 = {} }) => providers.flatMap((provider) => {
  const offer = offers2.providers?.find((offer2) => offer2.provider === provider);
  return [
    { name: `vm ${provider}`, label: t12.rentVm(provider), kind: "price", value: price(offer?.vmPriceMaxMicrosPerHour) },
    { name: `all ${provider}`, label: t12.rentAll(provider), kind: "price", value: price(offer?.priceMaxMicrosPerHour) }
  ];
});
var rents = (providers, v) => providers.flatMap((provider) => {
  const [vm, all] = [v[`vm ${provider}`], v[`all ${provider}`]];
  return vm || all ? [{ provider, vmPriceMaxMicrosPerHour: micros(vm || all), priceMaxMicrosPerHour: micros(all || vm) }] : [];
});
var cli = ({ provider, vmPriceMaxMicrosPerHour, priceMaxMicrosPerHour }) => `${provider}=${price(vmPriceMaxMicrosPerHour)}/h,${price(priceMaxMicrosPerHour)}/h`;
var update = (providers, project, v) => change("PATCH", urlPath`/v1/projects/${project.name}`, {
  etag: project.etag,
  isolated: v.isolated === "true",
  quota: { vms: v.vms || void 0, vcpus: v.vcpus || void 0, memoryMib: size(v.memory), diskMib: size(v.disk), operations: v.operations || void 0 },
  offers: { bridges: words2(v.bridges), pools: words2(v.pools), hostLabels: words2(v.hostLabels), providers: rents(providers, v) }
});
function Limits({ project, providers }) {
  const name = project.name ?? "";
  const [save] = s(
    () => saveWithMerge({
      shown: project,
      read: () => get(urlPath`/v1/projects/${name}`),
      fields: (row) => [...fields3(row), ...rentFields(providers, row)],
      send: (row, values) => update(providers, row, values)
    })
  );
  return a(
    ActionDialog,
    {
      title: t12.limitsTitle(name),
      verb: text2.form.save,
      fields: fields3(project),
      groups: providers.length ? [{ id: "rent", title: t12.renting, fields: rentFields(providers, project) }] : [],
      command: (v) => novacron("project update", [name], {
        vms: v.vms || "unlimited",
        vcpus: v.vcpus || "unlimited",
        memory: v.memory || "unlimited",
        disk: v.disk || "unlimited",
        operations: v.operations || "unlimited",
        bridge: v.bridges ? words2(v.bridges) : "none",
        pool: v.pools ? words2(v.pools) : "none",
        "host-label": v.hostLabels ? words2(v.hostLabels) : "none",
        rent: rents(providers, v).length ? rents(providers, v).map(cli) : "none",
        isolated: String(v.isolated === "true")
      }),
      run: save,
      children: a("p", { children: t12.emptyHint })
    }
  );
}
function Loading({ project }) {
  const { value, error } = useFetch("/v1/providers?page.pageSize=1000");
  if (!value && error === void 0) return null;
  const offered = project.offers?.providers?.map(({ provider = "" }) => provider) ?? [];
  return a(Limits, { project, providers: [.../* @__PURE__ */ new Set([...(value?.providers ?? []).map(({ name = "" }) => name), ...offered])] });
}
var changeLimits = (project) => openDialog(a(Loading, { project }));

// src/pages/projects/locks.tsx
var t13 = text2.locks;
function release({ name = "", project, fence, owner = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t13.releaseTitle(name),
        verb: t13.release,
        danger: true,
        command: () => novacron("lock release", [name, fence], { project: inProject(project) }),
        run: () => change("POST", urlPath`/v1/projects/${project}/locks/${name}` + ":release", { fence }),
        children: a("p", { children: t13.releaseEffect(owner) })
      }
    )
  );
}
var COLUMNS4 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "owner", name: t13.owner, sortKey: ({ owner = "" }) => owner, cell: ({ owner }) => owner },
  { id: "left", name: t13.left, cell: ({ leftMs }) => formatDuration(Number(leftMs ?? 0)) },
  { id: "waiters", name: t13.waiters, wide: true, cell: ({ waiters }) => waiters?.join(", ") },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (lock) => hasRole("operator") && a("button", { type: "button", class: "small danger-text", onClick: () => release(lock), children: t13.release })
  }
];
function Locks({ project }) {
  const locks = useFetch(urlPath`/v1/projects/${project}/locks` + "?page.pageSize=1000", { kinds: ["lock"] }).value?.locks ?? [];
  if (!locks.length) return null;
  return a("section", { children: [
    a("h2", { children: t13.title }),
    a(Table, { secondary: true, name: t13.title, columns: COLUMNS4, rows: locks, id: ({ name = "" }) => name, order: "name" })
  ] });
}

// src/pages/projects/detail.tsx
var t14 = text2.projects;
var KINDS2 = [
  ["vms", text2.pages.vms ?? "", count],
  ["vcpus", text2.columns.cpus, count],
  ["memoryMib", text2.columns.memory, mib],
  ["diskMib", text2.overview.disk, mib],
  ["operations", text2.pages.operations ?? "", count]
];
function remove3(name) {
  const run = async () => {
    await change("DELETE", urlPath`/v1/projects/${name}`);
    navigate("/projects");
  };
  openDialog(
    a(ActionDialog, { title: t14.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("project delete", [name]), run, children: a("p", { children: t14.deleteEffect }) })
  );
}
function ProjectPage({ names: [name = ""] }) {
  const { value: project, error } = useFetch(urlPath`/v1/projects/${name}`, { kinds: ["project", "vm"], showsError: true });
  const members = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"] });
  const within = [text2.pages.projects ?? "", "/projects"];
  if (!project) return a(Heading, { title: name, within, children: placeholderText(error, t14.missing) });
  const { usage = {}, quota = {}, offers: offers2 = {} } = project;
  const own2 = (members.value?.credentials ?? []).filter((credential) => credential.project === name);
  const actions = hasRole("admin", "cluster") && a($, { children: [
    a("button", { type: "button", onClick: () => changeLimits(project), children: t14.limits }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(project.vms), title: project.vms ? t14.notEmpty : void 0, onClick: () => remove3(name), children: text2.form.delete })
  ] });
  return a($, { children: [
    a(Heading, { title: name, within, actions, children: a("a", { href: `/vms?q=${encodeURIComponent(`project:${name}`)}`, children: text2.hosts.vms(project.vms ?? 0) }) }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t14.uses }),
        KINDS2.map(([field, label, format]) => a(Meter, { label, part: Number(usage[field] ?? 0), whole: Number(quota[field] ?? 0), caption: quota[field] ? text2.overview.of(format(usage[field]), format(quota[field])) : t14.noLimit(format(usage[field])) }, field))
      ] }),
      a("section", { children: [
        a("h2", { children: t14.offers }),
        a("p", { class: "hint", children: t14.offersHint }),
        a(
          Facts,
          {
            of: [
              [t14.isolated, project.isolated && text2.vm.yes],
              [t14.bridges, offers2.bridges?.join(", ")],
              [text2.pages.pools ?? "", offers2.pools?.join(", ")],
              [t14.hostLabels, offers2.hostLabels?.join(", ")],
              [text2.pages.providers ?? "", offers2.providers?.map((offer) => t14.rent(offer.provider ?? "", perHour(offer.priceMaxMicrosPerHour))).join(", ")]
            ]
          }
        )
      ] })
    ] }),
    hasRole("admin") && a("section", { children: [
      a("header", { children: [
        a("h2", { children: t14.members }),
        a("button", { type: "button", class: "small", onClick: () => createCredential(name), children: text2.access.add })
      ] }),
      a(CredentialTable, { rows: own2 })
    ] }),
    a(Locks, { project: name }),
    a(Command, { line: novacron("project get", [name]) })
  ] });
}

// src/pages/projects/page.tsx
var t15 = text2.projects;
var of = (used2, limit) => limit ? text2.overview.of(used2, limit) : used2;
var COLUMNS5 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/projects/${name}`, children: name }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, sortKey: ({ vms: vms2 = 0 }) => vms2, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text2.columns.cpus, number: true, sortKey: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text2.columns.memory, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text2.overview.disk, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) }
];
function create() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t15.add,
        verb: t15.add,
        fields: [{ name: "name", label: text2.columns.name, required: true }],
        command: ({ name }) => novacron("project create", [name]),
        run: ({ name }) => change("POST", "/v1/projects", { name }),
        children: a("p", { children: t15.what })
      }
    )
  );
}
function Projects() {
  const { value } = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project", "vm"] });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.projects ?? "",
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: create, children: t15.add })
      }
    ),
    a(Table, { name: text2.pages.projects ?? "", columns: COLUMNS5, rows: value?.projects ?? [], id: ({ name = "" }) => name, order: "name" }),
    a(Command, { line: novacron("project list") })
  ] });
}

// src/act/provider.tsx
var t16 = text2.providers;
var path = (provider) => urlPath`/v1/providers/${provider.name}`;
var micros2 = (dollars2 = "") => String(Math.round(Number(dollars2) * 1e6));
var bytes2 = (typed = "") => btoa(String.fromCharCode(...new TextEncoder().encode(typed)));
var dollars = (micros3 = "0") => String(Number(micros3) / 1e6);
var limits = ({ vcpusMax, priceMaxMicrosPerHour }) => [
  { name: "vcpusMax", label: t16.vcpusMax, kind: "number", required: true, value: vcpusMax === void 0 ? "" : String(vcpusMax) },
  { name: "priceMax", label: t16.priceMax, kind: "number", required: true, value: priceMaxMicrosPerHour && dollars(priceMaxMicrosPerHour), path: "priceMaxMicrosPerHour" }
];
var credentials = [
  { name: "credentials", label: t16.credentials, kind: "file", hint: t16.credentialsHint },
  { name: "profile", label: t16.profile, hint: t16.profileHint }
];
var command = (verb, name, v, more = {}) => novacron(`provider ${verb}`, [name], { ...more, credentials: v.credentials && "FILE", profile: v.profile, "vcpus-max": v.vcpusMax, "price-max": v.priceMax && `${v.priceMax}/h` });
function addProvider() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t16.add,
        verb: t16.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "kind", label: t16.kind, kind: "select", options: t16.kinds, value: "aws" },
          ...credentials,
          { name: "regions", label: t16.regions, hint: t16.regionsHint },
          { name: "endpoint", label: t16.endpoint, hint: t16.endpointHint },
          ...limits({})
        ],
        command: (v) => command("create", v.name || "NAME", v, { kind: v.kind, region: v.regions?.split(/[\s,]+/).filter(Boolean), endpoint: v.endpoint }),
        run: (v) => change("POST", "/v1/providers", {
          name: v.name,
          kind: v.kind,
          credentials: bytes2(v.credentials),
          profile: v.profile,
          regions: v.regions?.split(/[\s,]+/).filter(Boolean),
          endpoint: v.endpoint,
          vcpusMax: Number(v.vcpusMax),
          priceMaxMicrosPerHour: micros2(v.priceMax)
        }),
        children: a("p", { children: t16.addEffect })
      }
    )
  );
}
function changeProvider(provider) {
  const name = provider.name ?? "";
  const fields4 = (row) => [...limits(row), ...credentials];
  const read = () => get(path(provider));
  openDialog(
    a(
      ActionDialog,
      {
        title: t16.changeTitle(name),
        verb: text2.form.save,
        fields: fields4(provider),
        command: (v) => command("update", name, v),
        run: saveWithMerge({
          shown: provider,
          read,
          fields: fields4,
          send: ({ etag }, v) => change("PATCH", path(provider), {
            etag,
            vcpusMax: Number(v.vcpusMax),
            priceMaxMicrosPerHour: micros2(v.priceMax),
            credentials: bytes2(v.credentials),
            profile: v.profile
          })
        }),
        children: a("p", { children: t16.changeEffect })
      }
    )
  );
}
function adjustPrices(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t16.adjustTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [{ name: "percent", label: t16.percent, kind: "number", required: true, value: String(provider.pricePercent ?? 0), hint: t16.percentHint }],
        command: ({ percent: percent2 }) => novacron("price adjust", [provider.name], { percent: percent2 }),
        run: ({ percent: percent2 }) => change("POST", `${path(provider)}:adjustPrices`, { percent: Number(percent2) })
      }
    )
  );
}
function setCurrency({ code, dollarMicros }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t16.currency,
        verb: text2.form.save,
        fields: [
          { name: "code", label: t16.code, required: true, value: code, hint: t16.codeHint },
          { name: "dollar", label: t16.dollar, kind: "number", required: true, value: dollars(dollarMicros), hint: t16.dollarHint, path: "dollarMicros" }
        ],
        command: ({ code: code2, dollar }) => novacron("price currency", [code2], { dollar }),
        run: async ({ code: code2 = "", dollar }) => {
          await change("POST", "/v1/currency", { code: code2, dollarMicros: micros2(dollar) });
          setPriceCurrency(code2.toUpperCase());
        },
        children: a("p", { children: t16.currencyEffect })
      }
    )
  );
}
function setPrice(provider, { region = "", machine = "", priceMicrosPerHour }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t16.priceTitle(machine),
        verb: text2.form.save,
        fields: [{ name: "price", label: t16.price, kind: "number", value: priceMicrosPerHour && dollars(priceMicrosPerHour), hint: t16.priceHint, path: "priceMicrosPerHour" }],
        command: ({ price: price2 }) => novacron("price set", [`${provider}/${region}/${machine}`, price2 ? `${price2}/h` : "none"]),
        run: ({ price: price2 }) => change("POST", urlPath`/v1/providers/${provider}` + ":setPrice", { region, machine, priceMicrosPerHour: micros2(price2) })
      }
    )
  );
}
function mapImage(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t16.mapTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [
          { name: "image", label: text2.columns.image, required: true },
          { name: "region", label: t16.region, required: true, value: provider.zones?.[0]?.region },
          { name: "called", label: t16.called, hint: t16.calledHint }
        ],
        command: ({ image, region, called }) => novacron("provider map-image", [provider.name, image], { region, id: called || "none" }),
        run: ({ image, region, called }) => change("POST", `${path(provider)}:mapImage`, { image, region, called })
      }
    )
  );
}
function confirmProvider(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t16.confirmTitle(name), verb: t16.confirm, danger: true, confirm: name, command: () => novacron("provider confirm", [name]), run: () => change("POST", `${path(provider)}:confirm`), children: a("p", { children: t16.confirmEffect }) })
  );
}
function removeProvider(provider) {
  const name = provider.name ?? "";
  const run = async () => {
    await change("DELETE", path(provider));
    showNotice(t16.removed(name));
    navigate("/providers");
  };
  openDialog(
    a(ActionDialog, { title: t16.removeTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("provider delete", [name]), run, children: a("p", { children: t16.removeEffect }) })
  );
}

// src/pages/providers/detail.tsx
var t17 = text2.providers;
var ZONES = [
  { id: "zone", name: t17.zone, sortKey: ({ zone = "" }) => zone, cell: ({ zone, host }) => a("a", { href: urlPath`/hosts/${host}`, children: zone }) },
  { id: "region", name: t17.region, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "state", name: text2.columns.state, cell: ({ status }) => a(State, { state: status }) },
  { id: "types", name: t17.types, number: true, wide: true, cell: ({ machineTypes }) => count(machineTypes) },
  { id: "priced", name: t17.priced, wide: true, cell: ({ pricedAt }) => a(Time, { at: pricedAt }) }
];
var offers = (provider) => [
  { id: "machine", name: t17.machine, share: 1.5, sortKey: ({ machine = "" }) => machine, cell: ({ machine, arm, shared }) => a($, { children: [
    machine,
    " ",
    a("small", { children: [arm && "ARM", shared && t17.shared].filter(Boolean).join(", ") })
  ] }) },
  { id: "region", name: t17.region, wide: true, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "cpus", name: text2.columns.cpus, number: true, share: 0.7, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus }) => vcpus },
  { id: "memory", name: text2.columns.memory, number: true, sortKey: ({ memoryMib = 0 }) => memoryMib, cell: ({ memoryMib }) => mib(memoryMib) },
  { id: "cost", name: t17.hourly, number: true, share: 1.3, sortKey: ({ priceMicrosPerHour }) => Number(priceMicrosPerHour ?? 0), cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perHour(priceMicrosPerHour) : t17.unknown },
  { id: "month", name: t17.month, number: true, wide: true, cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perMonth(priceMicrosPerHour) : "" },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (offer) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setPrice(provider, offer), children: t17.setPrice })
  }
];
function ProviderPage({ names: [name = ""] }) {
  const { value: provider, error } = useFetch(urlPath`/v1/providers/${name}`, { kinds: ["provider", "region", "vm"], showsError: true });
  const within = [text2.pages.providers ?? "", "/providers"];
  if (!provider) return a(Heading, { title: name, within, children: placeholderText(error, t17.missing) });
  const cost2 = Number(provider.priceMicrosPerHour ?? 0);
  const limit = Number(provider.priceMaxMicrosPerHour ?? 0);
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions, { provider }), children: [
      a(State, { state: provider.status }),
      a("span", { children: t17.total(perHour(cost2), perMonth(cost2)) })
    ] }),
    provider.message && a("p", { class: "message", children: provider.message }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t17.limits }),
        a(Meter, { label: t17.cost, part: cost2, whole: limit, caption: text2.overview.of(perHour(cost2), perHour(limit)) }),
        a(Meter, { label: text2.columns.cpus, part: provider.vcpus ?? 0, whole: provider.vcpusMax ?? 0, caption: text2.overview.of(count(provider.vcpus), count(provider.vcpusMax)) })
      ] }),
      a("section", { children: [
        a("h2", { children: t17.account }),
        a(
          Facts,
          {
            of: [
              [t17.kind, provider.kind],
              [text2.columns.name, provider.account],
              [t17.machines, count(provider.machines)],
              [t17.foreign, provider.foreign],
              [t17.endpoint, provider.endpoint],
              [t17.percent, provider.pricePercent && `${provider.pricePercent} %`],
              [t17.entered, a(Time, { at: provider.credentialsAt })],
              [text2.pages.images ?? "", provider.images?.map(({ image, called, region }) => `${image} = ${called} (${region})`).join(", ")]
            ]
          }
        )
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: t17.zones }),
      a(Table, { secondary: true, name: t17.zones, columns: ZONES, rows: provider.zones ?? [], id: ({ host = "" }) => host, order: "zone" })
    ] }),
    a(Offers, { name }),
    a(Command, { line: novacron("provider get", [name]) })
  ] });
}
function Actions({ provider }) {
  return a($, { children: [
    provider.status === "on_hold" && a("button", { type: "button", class: "main", onClick: () => confirmProvider(provider), children: t17.confirm }),
    a("button", { type: "button", onClick: () => changeProvider(provider), children: t17.change }),
    a("button", { type: "button", onClick: () => adjustPrices(provider), children: t17.adjust }),
    a("button", { type: "button", onClick: () => mapImage(provider), children: t17.map }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(provider.machines), title: provider.machines ? t17.inUse : void 0, onClick: () => removeProvider(provider), children: text2.form.delete })
  ] });
}
function Offers({ name }) {
  const [vcpus, setVcpus] = s("2");
  const [gib, setGib] = s("4");
  const query = `vcpus=${Math.floor(Number(vcpus)) || 0}&memoryMib=${Math.round(Number(gib) * 1024) || 0}`;
  const columns2 = A(() => offers(name), [name]);
  const { value } = useFetch(`${urlPath`/v1/providers/${name}/offers`}?${query}`, { kinds: ["provider", "region"] });
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t17.offers }),
      a("label", { children: [
        text2.columns.cpus,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: vcpus, onInput: (event) => setVcpus(event.currentTarget.value) })
      ] }),
      a("label", { children: [
        t17.gib,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: gib, onInput: (event) => setGib(event.currentTarget.value) })
      ] })
    ] }),
    a(Table, { secondary: true, name: t17.offers, columns: columns2, rows: value?.offers ?? [], id: ({ region, machine }) => `${region}/${machine}`, empty: value && a("p", { children: t17.noOffers }) })
  ] });
}

// src/pages/providers/page.tsx
var t18 = text2.providers;
var cost = ({ priceMicrosPerHour = "0" }) => Number(priceMicrosPerHour);
var COLUMNS6 = [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/providers/${name}`, children: name }) },
  { id: "state", name: text2.columns.state, sortKey: ({ status = "" }) => status, cell: ({ status }) => a(State, { state: status }) },
  { id: "kind", name: t18.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind }) => kind },
  { id: "machines", name: t18.machines, number: true, share: 0.8, sortKey: ({ machines = 0 }) => machines, cell: ({ machines }) => count(machines) },
  { id: "cpus", name: text2.columns.cpus, number: true, wide: true, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus, vcpusMax }) => text2.overview.of(count(vcpus), count(vcpusMax)) },
  { id: "cost", name: t18.cost, number: true, share: 1.2, sortKey: cost, cell: (row) => perHour(cost(row)) },
  { id: "month", name: t18.month, number: true, wide: true, cell: (row) => perMonth(cost(row)) },
  { id: "most", name: t18.most, number: true, wide: true, cell: ({ priceMaxMicrosPerHour }) => perHour(priceMaxMicrosPerHour) }
];
function Providers() {
  const { value } = useFetch("/v1/providers?page.pageSize=1000", { kinds: ["provider", "vm"] });
  const key = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"] }).value;
  const currency = useFetch("/v1/currency", { kinds: ["provider", "currency"] }).value;
  const rows = value?.providers ?? [];
  const total = rows.reduce((sum, row) => sum + cost(row), 0);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.providers ?? "",
        actions: hasRole("admin", "cluster") && a($, { children: [
          currency && a("button", { type: "button", onClick: () => setCurrency(currency), children: [
            t18.currency,
            ": ",
            currency.code
          ] }),
          a("button", { type: "button", class: "main", "data-key": "c", onClick: addProvider, children: t18.add })
        ] }),
        children: rows.length > 0 && t18.total(perHour(total), perMonth(total))
      }
    ),
    key && key.status !== "ready" && a("p", { class: "message", children: [
      t18.key[key.status ?? ""],
      " ",
      a("a", { href: "/settings/secrets", children: t18.keyLink })
    ] }),
    a(Table, { name: text2.pages.providers ?? "", columns: COLUMNS6, rows, id: ({ id = "" }) => id, order: "-cost", empty: value && a("p", { children: t18.none }) }),
    a(Command, { line: novacron("provider list") })
  ] });
}

// src/pages/settings/nodes.tsx
var t19 = text2.nodes;
function transferLeader({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t19.leadTitle(name),
        verb: t19.lead,
        command: () => novacron("cluster transfer-leader", [name]),
        run: async () => {
          const { leader } = await post("/v1/cluster:transferLeader", { node: name });
          showNotice(t19.leads(leader ?? name));
        },
        children: a("p", { children: t19.leadEffect })
      }
    )
  );
}
function remove4({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t19.removeTitle(name), verb: t19.remove, danger: true, confirm: name, command: () => novacron("cluster remove", [name]), run: () => change("DELETE", urlPath`/v1/cluster/nodes/${name}`), children: a("p", { children: t19.removeEffect }) })
  );
}
var isUnreachable = (node) => unreachableNodes(cluster.get()).includes(node);
var COLUMNS7 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.3, cell: (row) => isUnreachable(row) ? a(State, { state: "silent", word: row.silentMs && t19.silent(formatDuration(Number(row.silentMs))) }) : a(State, { state: row.role }) },
  { id: "behind", name: t19.behind, number: true, wide: true, cell: ({ behind }) => behind === void 0 ? "–" : count(behind) },
  { id: "disk", name: text2.overview.disk, number: true, share: 0.7, wide: true, cell: ({ diskUsedPercent }) => percent(diskUsedPercent ?? 0, 100) },
  { id: "address", name: t19.address, share: 1.5, wide: true, cell: ({ apiAddress }) => apiAddress },
  { id: "version", name: t19.version, share: 0.7, wide: true, cell: ({ version }) => version },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.6,
    cell: (row) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      row.role === "voter" && !isUnreachable(row) && a("button", { type: "button", class: "small", onClick: () => transferLeader(row), children: t19.lead }),
      row.role !== "leader" && a("button", { type: "button", class: "small danger-text", onClick: () => remove4(row), children: t19.remove })
    ] })
  }
];
function Nodes() {
  const clusterInfo = useCell(cluster);
  const undrivenHosts = (clusterInfo?.nodes ?? []).flatMap((node) => Object.entries(node.hostsNotTakenUp ?? {}).map(([host, reason]) => t19.undrivenHost(node.name ?? "", host, reason)));
  return a($, { children: [
    a("p", { class: "hint", children: clusterInfo?.fromLeader ? t19.tolerance(clusterInfo.losable ?? 0) : t19.leaderless }),
    undrivenHosts.map((line) => a("p", { class: "message", children: line }, line)),
    a(Table, { name: text2.settings.parts.nodes, columns: COLUMNS7, rows: clusterInfo?.nodes ?? [], id: ({ id = "" }) => id, order: "name" }),
    a(Command, { line: novacron("cluster status") }),
    a("p", { class: "hint", children: [
      t19.backup,
      " ",
      a("a", { href: "/access", children: t19.join })
    ] }),
    a(Command, { line: novacron("cluster backup", [], { out: "novacron.backup" }) })
  ] });
}

// src/pages/settings/secrets.tsx
var t20 = text2.secrets;
function create2(key) {
  const first = !key.version;
  openDialog(
    a(
      ActionDialog,
      {
        title: first ? t20.create : t20.rotate,
        verb: first ? t20.create : t20.rotate,
        command: () => novacron(first ? "secret init" : "secret rotate"),
        run: async () => {
          const created = await change("POST", "/v1/data-key", { replaces: key.version ?? 0 });
          return a(Secret, { title: t20.recovery, hint: t20.recoveryHint, secret: created.recoveryKey ?? "" });
        },
        children: a("p", { children: first ? t20.createEffect : t20.rotateEffect })
      }
    )
  );
}
function unlock() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t20.unlock,
        verb: t20.unlock,
        fields: [{ name: "recoveryKey", label: t20.recovery, kind: "secret", required: true }],
        command: () => novacron("secret unlock"),
        run: ({ recoveryKey }) => change("POST", "/v1/data-key:unlock", { recoveryKey }),
        children: a("p", { children: t20.unlockEffect })
      }
    )
  );
}
function Secrets() {
  const { value: key, error } = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"], showsError: true });
  if (!hasRole("admin", "cluster")) return a("p", { class: "hint", children: text2.access.adminsOnly });
  if (!key) return a("p", { class: "hint", children: error ? errorMessage(error) : text2.footer.connecting });
  return a("section", { children: [
    a("p", { class: "hint", children: t20.what }),
    a(
      Facts,
      {
        of: [
          [text2.columns.state, a(State, { state: key.status })],
          [t20.version, key.version],
          [t20.count, key.secrets],
          [text2.columns.created, a(Time, { at: key.createdAt })]
        ]
      }
    ),
    a("div", { class: "actions", children: [
      key.status === "locked" && a("button", { type: "button", class: "main", onClick: unlock, children: t20.unlock }),
      key.status !== "locked" && a("button", { type: "button", onClick: () => create2(key), children: key.version ? t20.rotate : t20.create })
    ] }),
    a(Command, { line: novacron("secret status") })
  ] });
}

// src/pages/settings/page.tsx
var t21 = text2.settings;
var TABS = { settings: SettingList, nodes: Nodes, secrets: Secrets };
function Settings({ names: [part = "settings"] }) {
  const current = part in TABS ? part : "settings";
  const View = TABS[current];
  return a($, { children: [
    a(Heading, { title: text2.pages.settings ?? "" }),
    a(Tabs, { label: text2.pages.settings ?? "", base: "/settings", current, tabs: Object.keys(TABS).map((id) => [id, t21.parts[id]]) }),
    a(View, {})
  ] });
}
var readable = ({ name = "", value = "0" }) => name.endsWith("-ms") ? formatDuration(Number(value)) : count(value);
var changed = ({ value = "0", defaultValue = "0" }) => value !== defaultValue;
function set2(setting) {
  const { name = "", value, defaultValue, min = "0", max = "0" } = setting;
  const isTime = name.endsWith("-ms");
  const shown = (value2 = "0") => isTime ? durationInput(Number(value2)) : value2;
  const sent = (typed = "") => isTime && typed ? String(toMs(typed)) : typed;
  const command2 = (typed = "") => typed ? novacron("setting set", [name, typed]) : novacron("setting reset", [name]);
  openDialog(
    a(
      ActionDialog,
      {
        title: name,
        verb: text2.form.save,
        fields: [{ name: "value", label: t21.value, kind: isTime ? "duration" : "number", value: shown(value), hint: t21.bounds(shown(min), shown(max), shown(defaultValue)) }],
        command: ({ value: value2 }) => command2(sent(value2)),
        run: ({ value: value2 }) => change("PUT", urlPath`/v1/settings/${name}`, value2 ? { value: sent(value2) } : {}),
        children: a("p", { children: setting.meaning })
      }
    )
  );
}
var COLUMNS8 = [
  { id: "name", name: text2.columns.name, share: 1.8, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "value", name: t21.value, number: true, share: 0.9, cell: (row) => changed(row) ? a("b", { title: t21.bounds(readable({ ...row, value: row.min }), readable({ ...row, value: row.max }), readable({ ...row, value: row.defaultValue })), children: readable(row) }) : readable(row) },
  { id: "meaning", name: t21.meaning, share: 4, wide: true, cell: ({ meaning }) => a("span", { class: "reason", title: meaning, children: meaning }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.8,
    cell: (row) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => set2(row), children: text2.vm.change })
  }
];
function SettingList() {
  const { value } = useFetch("/v1/settings", { kinds: ["setting"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.settings ?? []).filter((row) => matchesFilter(parts, { words: `${row.name} ${row.meaning}`.toLowerCase(), fields: {} }));
  return a($, { children: [
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t21.filter }),
      rows.length === value?.settings?.length && a(Command, { line: novacron("setting list") })
    ] }),
    a(Table, { name: text2.pages.settings ?? "", columns: COLUMNS8, rows, id: ({ name = "" }) => name, empty: value && a("p", { children: text2.vms.none }) })
  ] });
}

// src/pages/volumes/page.tsx
var t22 = text2.volumes;
var c3 = text2.columns;
var COLUMNS9 = [
  { id: "name", name: c3.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: c3.state, share: 1.1, sortKey: ({ state: state2 = "" }) => state2, cell: ({ state: state2 }) => a(State, { state: state2 }) },
  { id: "size", name: t22.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "vm", name: t22.vm, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ vm, project }) => vm && a("a", { href: urlPath`/vms/${project}/${vm}/disks`, children: vm }) },
  { id: "place", name: t22.place, wide: true, sortKey: ({ pool, host }) => pool || host || "", cell: ({ pool, host }) => pool || host },
  { id: "project", name: c3.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "actions", name: text2.operations.actions, share: 1.8, cell: (volume) => hasRole("operator") && a(Actions2, { volume }) }
];
function Actions2({ volume }) {
  const guests = vms.list().filter(({ project }) => project === volume.project);
  return a("span", { class: "actions", children: [
    volume.vm ? a("button", { type: "button", class: "small", onClick: () => detach(volume), children: t22.detach }) : a("button", { type: "button", class: "small", disabled: !guests.length, onClick: () => attach([volume], guests), children: t22.attach }),
    a("button", { type: "button", class: "small", onClick: () => grow(volume), children: t22.grow }),
    a("button", { type: "button", class: "small danger-text", disabled: Boolean(volume.vm), title: volume.vm ? t22.attached : void 0, onClick: () => deleteVolume(volume), children: text2.form.delete })
  ] });
}
var NAMES2 = { state: "state", vm: "vm", project: "project", host: "host", pool: "pool" };
function Volumes() {
  const { value } = useFetch("/v1/projects/-/volumes?page.pageSize=1000", { kinds: ["volume"] });
  const projects = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects ?? [];
  const pools = [...new Set(useRows(hosts).flatMap((host) => host.pools ?? []))].sort();
  const parts = parse(useQuery("q"));
  const rows = (value?.volumes ?? []).filter(
    (volume) => matchesFilter(parts, {
      words: [volume.name, volume.state, volume.vm, volume.pool || volume.host, volume.project, volume.id].join(" ").toLowerCase(),
      fields: { state: volume.state, vm: volume.vm, project: volume.project, host: volume.host, pool: volume.pool }
    })
  );
  const selected = selector(parts, NAMES2, value?.volumes ?? [], rows);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.volumes ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createVolume(projects.map(({ name = "" }) => name), pools), children: t22.add }),
        children: t22.what
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t22.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("volume list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.volumes ?? "", columns: COLUMNS9, rows, id: ({ id = "" }) => id, order: "name", empty: value && a("p", { children: value.volumes?.length ? text2.vms.none : t22.none }) })
  ] });
}
export {
  Access,
  Alerts,
  CreateVm,
  EventsPage,
  Images,
  Policies,
  Pools,
  ProjectPage,
  Projects,
  ProviderPage,
  Providers,
  Settings,
  Volumes
};
