import {
  $,
  A,
  ActionDialog,
  ActionGroup,
  ApiError,
  Bar,
  COLUMNS,
  Candidates,
  Cell,
  Choices,
  Command,
  Dialog,
  Dialogs,
  Events,
  Facts,
  Field,
  Filter,
  Heading,
  HostName,
  J,
  Labels,
  Meter,
  OperationActions,
  OperationLine,
  OperationState,
  Operations,
  Outdated,
  Progress,
  State,
  StateIcon,
  Subject,
  Table,
  Tabs,
  Time,
  USAGE_VMS_MAX,
  a,
  acknowledge,
  age,
  ago,
  alerts,
  allProjects,
  appearance,
  asOf,
  bytes,
  change,
  clockTime,
  closeDialog,
  cluster,
  codeRejected,
  count,
  decimal,
  errorMessage,
  followLinks,
  formatDuration,
  formatMessage,
  freshness,
  fromLines,
  groupBy,
  hasRole,
  hostNamed,
  hostState,
  hosts,
  inProject,
  initSession,
  isUnfenced,
  isZone,
  issuers,
  load,
  matchesFilter,
  mib,
  monthName,
  monthly,
  navigate,
  notice,
  novacron,
  now,
  openDialog,
  operationName,
  operationState,
  operations,
  parse,
  perHour,
  perMonth,
  percent,
  placeholderText,
  problemCount,
  problems,
  recheckSession,
  redirectToIssuer,
  retry,
  roundMoney,
  roundTrips,
  route,
  s,
  searchData,
  selector,
  send,
  session,
  sessionEnded,
  setQuery,
  showExactTimes,
  showNotice,
  signIn,
  signInError,
  signOut,
  start,
  terms,
  text,
  toLines,
  toggle,
  unreachableNodes,
  unreachableSince,
  urlPath,
  usageByVm,
  useCandidates,
  useCell,
  useCosts,
  useFetch,
  useHostsWithAllocation,
  useQuery,
  useRows,
  useSources,
  vms,
  withUsage,
  y
} from "./chunk.js";

// src/nav/pages.ts
var NAV_ENTRIES = [
  [
    { id: "overview", path: "/", key: "o" },
    { id: "vms", path: "/vms", key: "v" },
    { id: "hosts", path: "/hosts", key: "h", clusterWide: true }
  ],
  [
    { id: "operations", path: "/operations", key: "p" },
    { id: "alerts", path: "/alerts", key: "a" },
    { id: "events", path: "/events", key: "e" }
  ],
  [
    { id: "cost", path: "/cost", key: "m" },
    { id: "backups", path: "/backups", key: "b" }
  ],
  [
    { id: "images", path: "/images", key: "i" },
    { id: "volumes", path: "/volumes", key: "d" },
    { id: "pools", path: "/pools", clusterWide: true },
    { id: "providers", path: "/providers", key: "r", clusterWide: true },
    { id: "policies", path: "/policies", clusterWide: true }
  ],
  [
    { id: "projects", path: "/projects", key: "j" },
    { id: "access", path: "/access", key: "c" },
    { id: "settings", path: "/settings", key: "s", clusterWide: true }
  ]
];
var navEntries = () => NAV_ENTRIES.map((group) => group.filter(({ clusterWide }) => !clusterWide || !session.get()?.project)).filter((group) => group.length);
function find(pages, path3) {
  const parts = path3.split("/");
  for (const page of pages) {
    const pattern = page.path.split("/");
    if (pattern.length !== parts.length || !pattern.every((part, index) => part === "*" || part === parts[index])) continue;
    return { page, names: parts.filter((_, index) => pattern[index] === "*").map(decodeURIComponent) };
  }
  return void 0;
}

// src/act/host.tsx
var t = text.hosts;
var path = (host) => urlPath`/v1/hosts/${host.name}`;
async function send2(action, host) {
  const { operation } = await change("POST", `${path(host)}:${action}`);
  showNotice(t.asked(text.hostVerbs[action] ?? action, host.name ?? ""), operation);
}
var reopen = (action, host) => void send2(action, host).catch((error) => showNotice(error.message));
var probe = (host) => void change("POST", "/v1/operations:probe", { hosts: [host.name] }).then(
  ({ operation }) => navigate(urlPath`/operations/${operation}`),
  (error) => showNotice(error.message)
);
function cordon(host) {
  openDialog(
    a(ActionDialog, { title: t.cordonTitle(host.name ?? ""), verb: t.cordon, command: () => novacron("host cordon", [host.name]), run: () => send2("cordon", host), children: a("p", { children: t.cordonEffect }) })
  );
}
var drain = (host) => openDialog(a(Drain, { host }));
function Drain({ host }) {
  const { value } = useFetch(`${path(host)}:previewDrain`);
  const vms2 = value?.vms ?? [];
  const stay = vms2.filter(({ fate }) => fate === "stays");
  return a(ActionDialog, { title: t.drainTitle(host.name ?? ""), verb: t.drain, command: () => novacron("host drain", [host.name]), run: () => send2("drain", host), children: [
    a("p", { children: value ? t.drainEffect(vms2.length - stay.length, stay.length) : text.footer.connecting }),
    vms2.length > 0 && a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t.preview, children: a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: text.columns.name }),
        a("th", { children: t.goesTo })
      ] }) }),
      a("tbody", { children: [...stay, ...vms2.filter(({ fate }) => fate !== "stays")].map((row) => a("tr", { children: [
        a("td", { children: row.vm }),
        a("td", { class: row.fate === "stays" ? "wrong" : "", children: row.fate === "stays" ? `${t.stays}: ${row.reason}` : row.host || row.reason })
      ] }, `${row.project}/${row.vm}`)) })
    ] }) })
  ] });
}
function confirmDead(host) {
  const name = host.name ?? "";
  openDialog(
    a(ActionDialog, { title: t.confirmTitle(name), verb: t.confirm, danger: true, confirm: name, command: () => novacron("host confirm-dead", [name]), run: () => send2("confirmDead", host), children: a("p", { children: t.confirmEffect }) })
  );
}
function removeHost(host) {
  const name = host.name ?? "";
  const run = async () => {
    await change("DELETE", path(host));
    navigate("/hosts");
  };
  openDialog(
    a(ActionDialog, { title: t.removeTitle(name), verb: t.remove, danger: true, confirm: name, command: () => novacron("host remove", [name]), run, children: a("p", { children: t.removeEffect }) })
  );
}
function labelHost(host) {
  const before = host.labels ?? {};
  const parts = (typed) => {
    const set = fromLines(typed);
    return { set, remove: Object.keys(before).filter((key) => !(key in set)) };
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: t.labelTitle(host.name ?? ""),
        verb: text.form.save,
        fields: [{ name: "labels", label: text.columns.labels, hint: t.labelHint, kind: "area", value: toLines(before), path: "set" }],
        command: ({ labels }) => {
          const { set, remove: remove2 } = parts(labels);
          return novacron("host label", [host.name, ...Object.entries(set).map(([key, value]) => `${key}=${value}`), ...remove2.map((key) => `${key}-`)]);
        },
        run: ({ labels }) => change("POST", `${path(host)}:label`, parts(labels))
      }
    )
  );
}

// src/ui/chart.tsx
var WIDTH = 600;
var HEIGHT = 56;
function Chart({ label, samples, value, format, from, until, step, top }) {
  const values = samples.map(value);
  const most = Math.max(0, ...values);
  const scale = Math.max(top ?? 0, most) || 1;
  const x = (at) => WIDTH * (at - from) / Math.max(1, until - from);
  const points = samples.map((sample, index) => ({ at: Number(sample.at), x: x(Number(sample.at)), y: HEIGHT - 2 - (HEIGHT - 6) * (values[index] ?? 0) / scale }));
  const lines = [];
  for (const point of points) {
    const line = lines.at(-1);
    const before = line?.at(-1);
    if (line && before && point.at - before.at <= 2.5 * step) line.push(point);
    else lines.push([point]);
  }
  const path3 = (line) => line.map((point, index) => `${index ? "L" : "M"}${point.x.toFixed(1)} ${point.y.toFixed(1)}`).join("") + (line.length === 1 ? "h0" : "");
  const current = points.length > 0 && until - (points.at(-1)?.at ?? 0) <= 3 * step;
  const last = current ? values.at(-1) : void 0;
  return a("figure", { class: "chart", children: [
    a("figcaption", { children: [
      a("span", { children: label }),
      a("b", { children: last === void 0 ? "–" : format(last) }),
      top ? a("small", { children: text.use.of(format(top)) }) : null,
      a("small", { class: "most", children: most ? text.use.most(format(most)) : "" })
    ] }),
    a("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true", children: lines.map((line) => a("g", { children: [
      a("path", { class: "area", d: `${path3(line)}L${line.at(-1)?.x.toFixed(1)} ${HEIGHT}L${line[0]?.x.toFixed(1)} ${HEIGHT}Z` }),
      a("path", { class: "line", d: path3(line) })
    ] }, line[0]?.at)) })
  ] });
}

// src/ui/usage.tsx
var t2 = text.use;
var PERIODS = [
  ["3600", t2.hour, 1e4],
  ["86400", t2.day, 6e4],
  ["2592000", t2.month, 6e5]
];
var disk = (sample) => (sample.diskReadBytesPerSecond ?? 0) + (sample.diskWrittenBytesPerSecond ?? 0);
var network = (sample) => (sample.receivedBytesPerSecond ?? 0) + (sample.sentBytesPerSecond ?? 0);
var rate = (value) => `${bytes(Math.round(value))}/s`;
function UsageCharts({ path: path3, cpus, memoryBytes }) {
  const period = useQuery("period") || "3600";
  const [, name = "", pollMs] = PERIODS.find(([seconds]) => seconds === period) ?? [];
  const { value, error } = useFetch(`${path3}/metrics?sinceSeconds=${period}`, { pollMs, showsError: true });
  const samples = value?.samples ?? [];
  const until = Number(value?.until ?? 0);
  const time = { samples, from: until - Number(period), until, step: value?.stepSeconds ?? 10 };
  return a("section", { class: "use", children: [
    a("header", { children: [
      a("h2", { children: t2.title }),
      a(Choices, { name: t2.period, current: period, choices: PERIODS.map(([value2, label]) => ({ value: value2, label })), choose: (period2) => setQuery({ period: period2 === "3600" ? "" : period2 }) })
    ] }),
    samples.length ? a($, { children: [
      a(Chart, { ...time, label: t2.cpus, value: ({ cpus: cpus2 = 0 }) => cpus2, format: decimal, top: cpus }),
      a(Chart, { ...time, label: t2.memory, value: ({ memoryBytes: memoryBytes2 = 0 }) => memoryBytes2, format: bytes, top: memoryBytes }),
      a(Chart, { ...time, label: t2.disk, value: disk, format: rate }),
      a(Chart, { ...time, label: t2.network, value: network, format: rate }),
      a("p", { class: "axis", "aria-hidden": "true", children: [
        a("span", { children: t2.ago(name) }),
        a("span", { children: t2.now })
      ] })
    ] }) : a("p", { class: "hint", children: value ? value.silent?.length ? "" : t2.nothing : error ? errorMessage(error) : text.footer.connecting }),
    value?.silent?.length ? a("p", { class: "hint", children: t2.silent(value.silent) }) : null
  ] });
}

// src/pages/hosts/unmanaged.tsx
var t3 = text.hosts;
function remove(host, orphan, done) {
  const name = orphan.name || orphan.orphan || "";
  openDialog(
    a(
      ActionDialog,
      {
        title: t3.deleteOrphan(name),
        verb: text.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("host delete-orphan", [host, orphan.orphan], { "end-guest": orphan.running }),
        run: async () => {
          await send("DELETE", `${urlPath`/v1/hosts/${host}/orphans/${orphan.orphan}`}${orphan.running ? "?endGuest=true" : ""}`);
          done();
        },
        children: a("p", { children: t3.deleteOrphanEffect(bytes(orphan.sizeBytes)) })
      }
    )
  );
}
function Unmanaged({ host }) {
  const reached = host.status === "ready" ? host.name : void 0;
  const { value, refetch } = useFetch(reached && urlPath`/v1/hosts/${reached}/orphans`);
  const orphans = value?.orphans ?? [];
  const foreign = useFetch(reached && host.foreign ? urlPath`/v1/hosts/${reached}/foreign` : void 0).value?.vms ?? [];
  return a($, { children: [
    orphans.length > 0 && a("section", { children: [
      a("h2", { children: t3.orphans }),
      a("p", { class: "hint", children: t3.orphansHint }),
      a("table", { class: "plain", children: a("tbody", { children: orphans.map((orphan) => a("tr", { children: [
        a("td", { children: orphan.name || orphan.orphan }),
        a("td", { children: bytes(orphan.sizeBytes) }),
        a("td", { children: orphan.reason }),
        a("td", { children: hasRole("admin", "cluster") && a("button", { type: "button", class: "small danger-text", onClick: () => remove(host.name ?? "", orphan, refetch), children: text.form.delete }) })
      ] }, orphan.orphan)) }) })
    ] }),
    foreign.length > 0 && a("section", { children: [
      a("h2", { children: t3.foreign }),
      a("p", { class: "hint", children: t3.foreignHint }),
      a("table", { class: "plain", children: a("tbody", { children: foreign.map((vm) => a("tr", { children: [
        a("td", { children: vm.name }),
        a("td", { children: a(State, { state: vm.running ? "running" : "stopped" }) })
      ] }, vm.uuid)) }) }),
      a(Command, { line: `${novacron("vm adopt", [host.name, foreign[0]?.name])} --dry-run` })
    ] })
  ] });
}

// src/pages/hosts/detail.tsx
var t4 = text.hosts;
var o = text.overview;
function HostPage({ names: [name = ""] }) {
  const host = useHostsWithAllocation().find((row) => row.name === name);
  const guests = useRows(vms).filter((vm) => vm.host === name);
  const within = [text.pages.hosts ?? "", "/hosts"];
  if (!host) return a(Heading, { title: name, within, children: hosts.complete ? t4.missing : text.footer.connecting });
  const state = hostState(host);
  const cpus = [Number(host.usedCpuMillicores ?? 0) / 1e3, Number(host.cpuMillicores ?? 0) / 1e3];
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions, { host }), children: [
      a(State, { state }),
      a("span", { children: t4.vms(guests.length) })
    ] }),
    t4.meaning[state] && a("p", { class: `message ${state === "drained" ? "fine" : ""}`, children: t4.meaning[state] }),
    a("div", { class: "two", children: [
      a(UsageCharts, { path: urlPath`/v1/hosts/${name}`, cpus: cpus[1], memoryBytes: Number(host.memoryMib ?? 0) * 1024 * 1024 }),
      a("section", { children: [
        a("h2", { children: t4.allocated }),
        a(Meter, { label: o.cpus, part: cpus[0], whole: cpus[1], caption: o.of(decimal(cpus[0]), decimal(cpus[1])) }),
        a(Meter, { label: o.memory, part: Number(host.usedMemoryMib ?? 0), whole: Number(host.memoryMib ?? 0), caption: o.of(mib(host.usedMemoryMib), mib(host.memoryMib)) }),
        a(Meter, { label: o.disk, part: Number(host.usedDiskMib ?? 0), whole: Number(host.diskMib ?? 0), caption: o.of(mib(host.usedDiskMib), mib(host.diskMib)) }),
        a(
          Facts,
          {
            of: [
              [t4.node, host.node],
              [t4.driver, host.driver],
              [t4.cpu, host.cpu],
              [t4.free, host.freeDiskMib && mib(host.freeDiskMib)],
              [t4.pools, host.pools?.join(", ")],
              [text.columns.labels, Object.keys(host.labels ?? {}).length > 0 && a(Labels, { labels: host.labels })],
              [t4.fencing, t4.fencings[host.fencing ?? ""] ?? host.fencing],
              [t4.ended, host.ended && (host.ended === "guard" ? t4.guarded(guests.filter(({ spec }) => (spec?.failover || "stay") === "stay").length) : t4.endedBy[host.ended])],
              [t4.can, host.capabilities?.join(", ")]
            ]
          }
        ),
        a(Command, { line: novacron("host get", [name]) })
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: text.pages.vms }),
      a(Table, { name: text.pages.vms ?? "", columns: COLUMNS.filter(({ id: id2 }) => id2 !== "host"), rows: guests, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t4.empty }) })
    ] }),
    a(Unmanaged, { host })
  ] });
}
function Actions({ host }) {
  const lost = host.status === "lost";
  const closed = host.schedule !== "open" && host.schedule !== void 0;
  return a($, { children: [
    isUnfenced(host) && a("button", { type: "button", class: "main", onClick: () => confirmDead(host), children: t4.confirm }),
    closed && a("button", { type: "button", onClick: () => reopen("uncordon", host), children: t4.uncordon }),
    (host.schedule === "drained" || host.schedule === "draining") && a("button", { type: "button", onClick: () => reopen("restore", host), title: t4.restoreHint, children: t4.restore }),
    !closed && a("button", { type: "button", onClick: () => cordon(host), children: t4.cordon }),
    !lost && host.schedule !== "drained" && host.schedule !== "draining" && a("button", { type: "button", onClick: () => drain(host), children: t4.drain }),
    !lost && a("button", { type: "button", onClick: () => probe(host), title: t4.probeHint, children: t4.probe }),
    a("button", { type: "button", onClick: () => labelHost(host), children: text.columns.labels }),
    lost && !host.vms && a("button", { type: "button", class: "danger-text", onClick: () => removeHost(host), children: t4.remove })
  ] });
}

// src/pages/hosts/page.tsx
var t5 = text.hosts;
var c = text.columns;
var share = (used = "0", all = "0") => Number(all) ? Number(used) / Number(all) : 0;
var AllocationBar = ({ host, share: share2, of }) => isZone(host) ? a("span", { class: "reason", children: "–" }) : a("span", { class: "full-of", title: of, children: [
  a(Bar, { share: share2 }),
  a("span", { children: percent(share2, 1) })
] });
var cpu = (host) => share(host.usedCpuMillicores, host.cpuMillicores);
var memory = (host) => share(host.usedMemoryMib, host.memoryMib);
var disk2 = (host) => share(host.usedDiskMib, host.diskMib);
var COLUMNS2 = [
  { id: "name", name: c.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/hosts/${name}`, children: name }) },
  { id: "state", name: c.state, share: 1.2, sortKey: hostState, cell: (row) => a(State, { state: hostState(row) }) },
  { id: "cpu", name: c.cpus, share: 1.2, sortKey: cpu, cell: (row) => a(AllocationBar, { host: row, share: cpu(row), of: t5.of(Number(row.usedCpuMillicores ?? 0) / 1e3, Number(row.cpuMillicores ?? 0) / 1e3) }) },
  { id: "memory", name: c.memory, share: 1.2, wide: true, sortKey: memory, cell: (row) => a(AllocationBar, { host: row, share: memory(row), of: text.overview.of(mib(row.usedMemoryMib), mib(row.memoryMib)) }) },
  { id: "disk", name: text.overview.disk, share: 1.2, wide: true, sortKey: disk2, cell: (row) => a(AllocationBar, { host: row, share: disk2(row), of: text.overview.of(mib(row.usedDiskMib), mib(row.diskMib)) }) },
  { id: "vms", name: text.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms: vms2 = 0 }) => vms2, cell: ({ vms: vms2 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`host:${name}`)}`, children: vms2 }) },
  { id: "node", name: t5.node, share: 0.8, wide: true, sortKey: ({ node = "" }) => node, cell: ({ node }) => node },
  { id: "fencing", name: t5.fencing, share: 0.9, wide: true, sortKey: ({ fencing = "" }) => fencing, cell: ({ fencing }) => t5.fencings[fencing ?? ""] ?? fencing },
  { id: "labels", name: c.labels, share: 1.6, wide: true, cell: ({ labels }) => a(Labels, { labels }) }
];
var STATES = (state) => state === "lost" || state === "unattended" ? `status=${state}` : `status=ready AND schedule=${state === "ready" ? "open" : state}`;
var NAMES = { state: STATES, node: "node", driver: "driver" };
function Hosts() {
  const all = useHostsWithAllocation();
  const parts = parse(useQuery("q"));
  const rows = all.filter(
    (host) => matchesFilter(parts, {
      words: [host.name, hostState(host), host.node, host.driver, t5.fencings[host.fencing ?? ""], ...Object.entries(host.labels ?? {}).map((pair) => pair.join("="))].join(" ").toLowerCase(),
      labels: host.labels,
      fields: { state: hostState(host), node: host.node, driver: host.driver }
    })
  );
  const selected = selector(parts, NAMES, all, rows);
  return a($, { children: [
    a(Heading, { title: text.pages.hosts ?? "", children: hosts.complete && t5.count(rows.length, all.length) }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t5.filter }),
      selected !== void 0 && a(Command, { line: novacron("host list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text.pages.hosts ?? "", columns: COLUMNS2, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: all.length ? text.vms.none : hosts.complete ? t5.none : text.vms.loading }) })
  ] });
}

// src/pages/lazy.tsx
var loaded = new Cell(void 0);
var failed = new Cell(false);
var requested = false;
function load2() {
  if (requested) return;
  requested = true;
  import("./more.js").then(
    (more) => loaded.set(more),
    () => failed.set(true)
  );
}
var changeVm = (vm) => import("./more.js").then(
  (more) => more.changeVm(vm),
  () => showNotice(`${text.lazy.failed}. ${text.lazy.why}`)
);
var Failed = () => a(
  Heading,
  {
    title: text.lazy.failed,
    actions: a("button", { type: "button", class: "main", onClick: () => location.reload(), children: text.lazy.reload }),
    children: text.lazy.why
  }
);
var lazy = (name) => function Later(props) {
  const Page = useCell(loaded)?.[name];
  const broken = useCell(failed);
  if (Page) return a(Page, { ...props });
  load2();
  return broken ? a(Failed, {}) : a(Heading, { title: text.footer.connecting });
};
var lazyTab = (name) => function Later({ vm }) {
  const Tab = useCell(loaded)?.[name];
  const broken = useCell(failed);
  if (Tab) return a(Tab, { vm });
  load2();
  return a("p", { class: "hint", children: broken ? `${text.lazy.failed}. ${text.lazy.why}` : text.vms.loading });
};

// src/pages/operations/steps.tsx
var Steps = ({ operation }) => a("article", { class: "operation", children: [
  a("h3", { children: [
    a("a", { href: urlPath`/operations/${operation.id}`, children: text.kinds[operation.kind ?? ""] ?? operation.kind }),
    " ",
    a(OperationState, { operation }),
    a("small", { children: a(Time, { at: operation.createdAt }) })
  ] }),
  a(StepList, { operation })
] });
function StepList({ operation }) {
  const time = useCell(now);
  const steps = operation.steps ?? [];
  const end = operation.endedAt ? Date.parse(operation.endedAt) : time;
  return a($, { children: [
    steps.length > 0 && a("ol", { class: "steps", children: steps.map((step, index) => a("li", { children: [
      a("span", { children: step.name?.replaceAll("_", " ") }),
      a("b", { children: formatDuration((steps[index + 1] ? Date.parse(steps[index + 1]?.begunAt ?? "") : end) - Date.parse(step.begunAt ?? "")) })
    ] }, index)) }),
    operation.message && a("p", { children: operation.message }),
    a(Progress, { operation })
  ] });
}

// src/pages/operations/detail.tsx
var t6 = text.operations;
function hostOf(project, name) {
  const vm = name && vms.list().find((vm2) => vm2.name === name && vm2.project === project);
  return vm && vm.host ? a(HostName, { name: vm.host }) : null;
}
var CHILD_COLUMNS = [
  { id: "of", name: t6.of, share: 2, sortKey: ({ vm, host }) => vm || host || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  { id: "took", name: t6.took, number: true, wide: true, cell: ({ createdAt = "", endedAt }) => endedAt && formatDuration(Date.parse(endedAt) - Date.parse(createdAt)) },
  { id: "host", name: t6.nowOn, wide: true, share: 1.5, cell: ({ project, vm }) => hostOf(project, vm) },
  { id: "message", name: t6.message, share: 3, cell: (row) => a("span", { class: "reason", children: row.message }) }
];
function OperationPage({ names: [id2 = ""] }) {
  const live = useRows(operations);
  const cached = live.find((row) => row.id === id2);
  const fetched = useFetch(cached ? void 0 : urlPath`/v1/operations/${id2}`, { showsError: true });
  const operation = cached ?? fetched.value;
  const earlier = useFetch(`/v1/operations?page.pageSize=1000&page.filter=parent%3D${encodeURIComponent(id2)}`).value?.operations ?? [];
  const within = [text.pages.operations ?? "", "/operations"];
  if (!operation) return a(Heading, { title: id2, within, children: placeholderText(fetched.error, t6.missing) });
  const latest = new Map([...earlier, ...live.filter(({ parent }) => parent === id2)].map((row) => [row.id, row]));
  return a($, { children: [
    a(Heading, { title: operationName(operation), within, actions: a(OperationActions, { operation }), children: [
      a(OperationState, { operation }),
      a(Subject, { operation })
    ] }),
    a("section", { children: a(StepList, { operation }) }),
    a(
      Facts,
      {
        of: [
          [text.columns.project, operation.project],
          [t6.class, operation.class],
          [t6.priority, operation.priority],
          [t6.failures, operation.failures],
          [t6.policy, operation.migrationPolicy],
          [t6.partOf, operation.parent && a("a", { href: urlPath`/operations/${operation.parent}`, children: operation.parent })],
          [t6.asked, a(Time, { at: operation.createdAt })],
          [t6.ended, operation.endedAt && a(Time, { at: operation.endedAt })],
          [t6.trace, operation.traceId && a("code", { children: operation.traceId })]
        ]
      }
    ),
    latest.size > 0 && a("section", { children: [
      a("h2", { children: t6.parts(latest.size) }),
      a(Table, { secondary: true, name: t6.parts(latest.size), columns: CHILD_COLUMNS, rows: [...latest.values()], id: ({ id: id3 = "" }) => id3, order: "of" })
    ] }),
    a(Command, { line: novacron("operation get", [operation.id]) })
  ] });
}

// src/pages/overview/majority.ts
var t7 = text.majority;
var RECOVERY = "https://github.com/novacron/novacron/blob/main/docs/backup.md#recover-from-a-lost-majority";
var about = ({ node, since }) => t7.about(node.name, node.apiAddress, since ? clockTime(since) : "");
function majorityProblems(cluster2, unreachable) {
  const voters = (cluster2?.nodes ?? []).filter(({ role }) => role === "leader" || role === "voter");
  const lost = unreachable.filter(({ node }) => voters.includes(node));
  if (!lost.length) return [{ id: "majority", level: "critical", title: t7.noQuorum, advice: t7.noQuorumAdvice, link: [text.problems.show, "/settings/nodes"] }];
  const needed = Math.floor(voters.length / 2) + 1 - (voters.length - lost.length);
  const names = lost.map(({ node }) => node.name);
  return [
    {
      id: "start",
      level: "critical",
      title: t7.start(names),
      advice: [t7.enough(needed, names.length), ...lost.map(about), t7.then].join(" "),
      copy: lost.map(({ node }) => `${node.name} ${node.apiAddress}`).join("\n")
    },
    { id: "recover", level: "warning", title: t7.never(names.length), advice: t7.alone(cluster2?.answeredBy ?? ""), link: [t7.how, RECOVERY] }
  ];
}

// src/pages/overview/use-problems.ts
var BACKUPS_MIN_INTERVAL_MS = 1e4;
function useBackupStatuses(clusterWide) {
  const hasStore = useFetch(clusterWide ? "/v1/stores?page.pageSize=1" : void 0, { kinds: ["store"] }).value?.stores?.length;
  const kinds = ["backup", "backup policy", "vm", "alert"];
  return useFetch(hasStore ? "/v1/projects/-/backup-statuses?page.pageSize=3" : void 0, { kinds, minIntervalMs: BACKUPS_MIN_INTERVAL_MS }).value;
}
function useProblems() {
  const clusterWide = !useCell(session)?.project;
  const clusterInfo = useCell(cluster);
  const state = useCell(freshness);
  const rows = { hosts: useRows(hosts), vms: useRows(vms), operations: useRows(operations), alerts: useRows(alerts) };
  const fetched = useFetch(clusterWide ? "/v1/providers" : void 0, { kinds: ["provider"] });
  const backups = useBackupStatuses(clusterWide);
  if (state === "frozen") return { ready: true, problems: majorityProblems(clusterInfo, unreachableSince(clusterInfo?.nodes)) };
  const ready = state === "current" && vms.complete && alerts.complete && operations.complete && hosts.complete;
  return { ready, problems: ready ? problems({ ...rows, backups, cluster: clusterWide ? clusterInfo : void 0, providers: fetched.value?.providers ?? [] }) : [] };
}

// src/pages/overview/sections.tsx
var t8 = text.overview;
var ORDER = ["running", "creating", "starting", "migrating", "restarting", "pausing", "paused", "stopping", "stopped", "deleting", "pending", "failed", "unknown"];
function Phases({ vms: vms2 }) {
  const counts = /* @__PURE__ */ new Map();
  for (const { phase = "" } of vms2) counts.set(phase, (counts.get(phase) ?? 0) + 1);
  const rows = [...counts].sort(([a2], [b]) => ORDER.indexOf(a2) - ORDER.indexOf(b));
  return a("section", { class: "phases", children: [
    a("h2", { children: a("a", { href: "/vms", children: t8.vms(vms2.length) }) }),
    a("div", { class: "stack", "aria-hidden": "true", children: rows.map(([phase, part]) => a("span", { class: appearance(phase)[0], style: { flexGrow: `${part}` } }, phase)) }),
    a("ul", { children: rows.map(([phase, part]) => a("li", { children: a("a", { href: `/vms?q=state:${phase}`, children: [
      a("b", { children: count(part) }),
      " ",
      a(State, { state: phase })
    ] }) }, phase)) }),
    !vms2.length && hasRole("operator") && a("a", { href: "/vms/new", children: text.create.first }),
    session.get()?.project && a(ExpectedCost, {})
  ] });
}
var sum = (hosts2, field) => hosts2.reduce((total, host) => total + Number(host[field] ?? 0), 0);
function Capacity({ hosts: hosts2, providers }) {
  const ready = hosts2.filter(({ status }) => status === "ready");
  const [cpu2, cpus] = [sum(ready, "usedCpuMillicores") / 1e3, sum(ready, "cpuMillicores") / 1e3];
  const [memory2, totalMemory] = [sum(ready, "usedMemoryMib"), sum(ready, "memoryMib")];
  const [disk3, disks] = [sum(ready, "usedDiskMib"), sum(ready, "diskMib")];
  const cost = providers.reduce((total, provider) => total + Number(provider.priceMicrosPerHour ?? 0), 0);
  const machines = providers.reduce((total, provider) => total + (provider.machines ?? 0), 0);
  return a("section", { children: [
    a("h2", { children: t8.capacity }),
    a(Meter, { label: t8.cpus, part: cpu2, whole: cpus, caption: t8.of(decimal(cpu2), decimal(cpus)) }),
    a(Meter, { label: t8.memory, part: memory2, whole: totalMemory, caption: t8.of(mib(memory2), mib(totalMemory)) }),
    a(Meter, { label: t8.disk, part: disk3, whole: disks, caption: t8.of(mib(disk3), mib(disks)) }),
    providers.length > 0 && a("p", { class: "rented", children: [
      a("a", { href: "/providers", children: t8.rented(machines) }),
      machines > 0 && a($, { children: [
        " ",
        perHour(cost),
        " ",
        a("small", { children: t8.month(perMonth(cost)) })
      ] })
    ] }),
    a(ExpectedCost, {})
  ] });
}
function ExpectedCost() {
  const costs = useCosts({ by: "provider" }, true).value;
  if (!costs?.expectedMicros) return null;
  return a("p", { class: "rented", children: a("a", { href: "/cost", children: t8.expected(roundMoney(costs.expectedMicros), monthName(costs.month)) }) });
}
var NAMED_MAX = 24;
function HostMap({ hosts: hosts2 }) {
  const sorted = [...hosts2].sort((a2, b) => (a2.name ?? "") < (b.name ?? "") ? -1 : 1);
  const named = hosts2.length <= NAMED_MAX;
  return a("section", { class: "host-map", children: [
    a("h2", { children: a("a", { href: "/hosts", children: t8.hosts(hosts2.length) }) }),
    a("ul", { class: named ? "named" : "many", children: sorted.map((host) => a("li", { children: a("a", { href: urlPath`/hosts/${host.name}`, title: t8.hostTitle(host.name ?? "", host.vms ?? 0, percent(load(host), 1)), children: [
      a(StateIcon, { state: hostState(host) }),
      a("span", { class: "name", children: host.name }),
      hostState(host) !== "ready" && a("span", { class: "unseen", children: text.states[hostState(host)] ?? hostState(host) }),
      a(Bar, { share: load(host) }),
      a("span", { class: "share", children: hostState(host) === "lost" ? text.states.lost : percent(load(host), 1) })
    ] }) }, host.id)) })
  ] });
}
function Nodes({ cluster: cluster2 }) {
  const unreachable = unreachableNodes(cluster2);
  const since = new Map(unreachableSince(cluster2.nodes).flatMap(({ node, since: since2 }) => since2 ? [[node, since2]] : []));
  return a("section", { children: [
    a("h2", { children: a("a", { href: "/settings/nodes", children: t8.nodes(cluster2.nodes?.length ?? 0) }) }),
    a("ul", { class: "nodes", children: cluster2.nodes?.map((node) => a("li", { children: [
      a(State, { state: unreachable.includes(node) ? "silent" : node.role, word: node.name }),
      a("span", { children: unreachable.includes(node) ? text.states.silent : cluster2.leader ? text.states[node.role ?? ""] : t8.answers }),
      a("small", { children: since.has(node) ? t8.since(clockTime(since.get(node) ?? 0)) : `${t8.disk} ${percent(node.diskUsedPercent ?? 0, 100)}` })
    ] }, node.id)) })
  ] });
}

// src/pages/overview/problem.tsx
function ProblemRow({ problem }) {
  const { title, advice, link, copy, level, confirm, stuck, alert } = problem;
  const [copied, setCopied] = s(false);
  return a("li", { class: `problem ${level}`, children: [
    a(StateIcon, { state: level }),
    a("div", { children: [
      a("h2", { children: title }),
      a("p", { children: formatMessage(advice) })
    ] }),
    a(ActionGroup, { children: [
      confirm && hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => confirmDead(confirm), children: text.hosts.confirm }),
      Boolean(stuck?.length) && hasRole("operator") && a("button", { type: "button", onClick: () => void retry(...stuck ?? []), children: text.operations.retry }),
      alert && hasRole("operator", "cluster") && a("button", { type: "button", onClick: () => acknowledge(alert), children: text.alerts.acknowledge }),
      link && a("a", { class: "button", href: link[1], children: link[0] })
    ] }),
    copy && a("button", { type: "button", onClick: () => void navigator.clipboard.writeText(copy).then(() => setCopied(true)), children: copied ? text.command.copied : text.majority.copy })
  ] });
}

// src/pages/overview/page.tsx
var t9 = text.overview;
var RECENT_MAX = 6;
function Overview() {
  const clusterWide = !useCell(session)?.project;
  const clusterInfo = useCell(cluster);
  const machines = useHostsWithAllocation();
  const guests = useRows(vms);
  const running = useRows(operations);
  const raised = useRows(alerts);
  const providers = useFetch(clusterWide ? "/v1/providers" : void 0, { kinds: ["provider"] }).value?.providers ?? [];
  const state = useCell(freshness);
  useCell(now);
  const frozen = state === "frozen";
  const { ready, problems: found } = useProblems();
  const unreachable = unreachableSince(clusterInfo?.nodes);
  const own = machines.filter((host) => !isZone(host));
  const handled = raised.filter(({ state: state2, acknowledgedBy, silence }) => state2 === "firing" && (acknowledgedBy || silence)).length;
  const recent = running.filter(({ parent }) => !parent).sort((a2, b) => (a2.createdAt ?? "") < (b.createdAt ?? "") ? 1 : -1);
  const disconnected = state === "silent" || state === "stalled";
  const [headline, level, sign] = frozen ? [t9.frozen, "critical", "critical"] : disconnected ? [t9.unknown, "warning", "unknown"] : !ready ? [t9.loading, "", ""] : found.length ? [t9.problemCount(found.length), found[0]?.level ?? "", found[0]?.level ?? "warning"] : [t9.healthy, "well", "done"];
  return a("div", { class: "overview", children: [
    a("div", { class: `verdict ${level}`, children: [
      sign && a(StateIcon, { state: sign }),
      a(Heading, { title: headline, showsAge: true, children: frozen ? a("p", { children: [
        clusterInfo?.nodes && t9.unreachable(unreachable.length, clusterInfo.nodes.length),
        " · ",
        a("b", { children: t9.guests }),
        " · ",
        t9.from(asOf() ? clockTime(asOf()) : "", asOf() ? ago(new Date(asOf()).toISOString()) : "")
      ] }) : disconnected ? a("p", { children: [
        state === "silent" ? text.freshness.silent : text.freshness.stalled,
        " ",
        age(asOf())
      ] }) : clusterWide && clusterInfo && hosts.complete && a("p", { children: t9.sum(clusterInfo.leader ?? "", clusterInfo.fromLeader ? clusterInfo.losable ?? 0 : void 0, own.filter(({ status }) => status === "ready").length, own.length) }) })
    ] }),
    !frozen && !disconnected && a(Outdated, {}),
    found.length > 0 && a("ul", { class: "problems", "aria-label": t9.problems, children: found.map((problem) => a(ProblemRow, { problem }, problem.id)) }),
    handled > 0 && !frozen && a("p", { class: "hint", children: a("a", { href: "/alerts", children: t9.handled(handled) }) }),
    a("div", { class: "ledger", children: [
      a("div", { children: [
        vms.complete && a(Phases, { vms: guests }),
        clusterWide && hosts.complete && a(HostMap, { hosts: own }),
        clusterWide && clusterInfo && a(Nodes, { cluster: clusterInfo })
      ] }),
      a("div", { children: [
        clusterWide && hosts.complete && a(Capacity, { hosts: machines, providers }),
        operations.complete && a("section", { children: [
          a("h2", { children: a("a", { href: "/operations", children: t9.recent }) }),
          a("ul", { class: "lately", children: [
            recent.slice(0, RECENT_MAX).map((operation) => a("li", { children: a(OperationLine, { operation }) }, operation.id)),
            !recent.length && a("li", { class: "hint", children: t9.nothing })
          ] })
        ] })
      ] })
    ] }),
    frozen && a(Command, { line: novacron("cluster status") })
  ] });
}

// src/act/vm.tsx
var VM_ACTIONS = ["start", "resume", "stop", "reboot", "pause", "migrate", "delete"];
var t10 = text.vmActions;
var ALLOWED_PHASES = {
  start: ["stopped", "failed"],
  resume: ["paused"],
  stop: ["running", "paused", "starting", "restarting", "unknown"],
  reboot: ["running"],
  pause: ["running"],
  migrate: ["running", "paused", "stopped"],
  delete: ["running", "paused", "stopped", "pending", "failed", "creating", "starting", "restarting", "unknown", "migrating"]
};
var REQUIRED_CAPABILITY = { migrate: "migrate", pause: "pause" };
function supports(vm, capability) {
  const host = hostNamed(vm.host);
  return host ? (host.capabilities ?? []).includes(capability) : !vm.rental;
}
function isAvailable(action, vm) {
  const needed = REQUIRED_CAPABILITY[action];
  return ALLOWED_PHASES[action].includes(vm.phase) && (!needed || supports(vm, needed));
}
var path2 = (vm) => urlPath`/v1/projects/${vm.project}/vms/${vm.name}`;
var force = { name: "force", label: t10.force, hint: t10.forceHint, kind: "check" };
var now2 = { name: "now", label: t10.now, hint: t10.nowHint, kind: "check" };
var isRetained = (vm) => Boolean(vm.host) && vm.phase !== "unknown" && supports(vm, "undelete");
async function send3(action, vm, body = {}) {
  const request = action === "delete" ? change("DELETE", `${path2(vm)}?etag=${vm.etag ?? 0}${body.now ? "&now=true" : ""}`) : change("POST", `${path2(vm)}:${action}`, body);
  showNotice(t10.asked(t10.verbs[action], vm.name ?? ""), (await request).operation);
}
var inFlight = /* @__PURE__ */ new Set();
var DEBOUNCE_MS = 1500;
function sendOnce(action, vm) {
  if (inFlight.has(vm.id)) return;
  inFlight.add(vm.id);
  void send3(action, vm).catch((error) => showNotice(error.message)).then(() => setTimeout(() => inFlight.delete(vm.id), DEBOUNCE_MS));
}
function actOn(action, vm) {
  if (action === "migrate") return openDialog(a(Migrate, { vm }));
  const interrupts = action !== "start" && action !== "resume";
  if (!interrupts) return sendOnce(action, vm);
  const name = vm.name ?? "";
  if (action === "delete" && vm.spec?.deletionProtection)
    return openDialog(
      a(ActionDialog, { title: t10.title(t10.verbs.delete, name), verb: t10.verbs.delete, children: a("p", { children: t10.protected }) })
    );
  const forced = action === "stop" || action === "reboot";
  const retained = action === "delete" && isRetained(vm);
  const flags = (values) => forced ? { force: values.force === "true" } : action === "delete" ? { now: values.now === "true" } : {};
  openDialog(
    a(
      ActionDialog,
      {
        title: t10.title(t10.verbs[action], name),
        verb: t10.verbs[action],
        danger: action === "delete",
        confirm: action === "delete" ? name : void 0,
        fields: forced ? [force] : retained ? [now2] : [],
        command: (values) => novacron(`vm ${action}`, [name], { project: inProject(vm.project), ...flags(values) }),
        run: async (values) => {
          await send3(action, vm, flags(values));
          if (action === "delete") navigate("/vms");
        },
        children: a("p", { children: retained ? t10.retained : t10.effects[action] })
      }
    )
  );
}
function Migrate({ vm }) {
  const clusterWide = !session.get()?.project;
  const { value } = useFetch(clusterWide ? `${path2(vm)}:explain` : void 0);
  const hosts2 = value?.hosts?.filter(({ fits, here }) => fits && !here) ?? [];
  const options = hosts2.map(({ host = "", freePpm = 0 }) => [host, t10.load(host, percent(1e6 - freePpm, 1e6))]);
  const fields = clusterWide ? [{ name: "host", label: t10.target, kind: "select", options: [["", t10.best], ...options] }] : [];
  return a(
    ActionDialog,
    {
      title: t10.title(t10.verbs.migrate, vm.name ?? ""),
      verb: t10.verbs.migrate,
      fields,
      command: ({ host }) => novacron("vm migrate", [vm.name], { project: inProject(vm.project), to: host }),
      run: ({ host }) => send3("migrate", vm, { host }),
      children: [
        a("p", { children: vm.phase === "stopped" ? t10.moveDisks : t10.effects.migrate }),
        value && !options.length && a("p", { class: "wrong", children: t10.noTarget })
      ]
    }
  );
}
var NAMES_SHOWN = 12;
var TYPED_CONFIRM_ABOVE = 50;
var BATCH_MAX = 1024;
function actOnMany(action, chosen, done) {
  const vms2 = chosen.filter((vm) => isAvailable(action, vm));
  const skipped = chosen.length - vms2.length;
  const many = t10.many(vms2.length);
  const retained = action === "delete" ? vms2.filter(isRetained).length : 0;
  openDialog(
    a(
      ActionDialog,
      {
        title: t10.title(t10.verbs[action], vms2.length === 1 ? vms2[0]?.name ?? "" : many),
        verb: t10.verbs[action],
        danger: action === "delete",
        confirm: action === "delete" ? many : vms2.length > TYPED_CONFIRM_ABOVE ? String(vms2.length) : void 0,
        fields: retained ? [now2] : [],
        command: vms2.length > TYPED_CONFIRM_ABOVE ? void 0 : (values) => [...groupBy(vms2, ({ project = "" }) => project)].map(([project, own]) => novacron(`vm ${action}`, own.map(({ name }) => name), { project: inProject(project), now: values.now === "true" })).join("\n"),
        run: async (values) => {
          for (let from = 0; from < vms2.length; from += BATCH_MAX) {
            const part = vms2.slice(from, from + BATCH_MAX).map(({ id: id2 }) => id2);
            const { operation } = await change("POST", "/v1/projects/-/vms:act", { action, vms: part, now: values.now === "true" || void 0 });
            showNotice(t10.asked(t10.verbs[action], many), operation);
          }
          done();
        },
        children: [
          a("p", { children: retained ? t10.retained : t10.effects[action] }),
          retained > 0 && retained < vms2.length && a("p", { children: t10.notRetained(vms2.length - retained) }),
          a("p", { class: "names", children: t10.names(vms2.slice(0, NAMES_SHOWN).map(({ name }) => name ?? ""), vms2.length - NAMES_SHOWN) }),
          skipped > 0 && a("p", { class: "hint", children: t10.left(skipped) })
        ]
      }
    )
  );
}

// src/pages/vm/guest.tsx
var t11 = text.vm;
var Guest = ({ vm: { name = "", project = "" }, to }) => {
  const address = `/console?${new URLSearchParams({ project, vm: name, to })}`;
  return a("section", { children: [
    a("iframe", { class: "guest", src: address, title: t11[to] }),
    a("p", { children: a("a", { href: address, target: "_blank", children: t11.window }) }),
    a(Command, { line: novacron(`vm ${to}`, [name], { project: inProject(project) }) })
  ] });
};
var Console = ({ vm }) => a(Guest, { vm, to: "console" });
var Screen = ({ vm }) => a(Guest, { vm, to: "screen" });

// src/pages/vm/history.tsx
function History({ vm }) {
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const path3 = `/v1/operations?page.pageSize=100&page.orderBy=created_at%20desc&page.filter=${filter}`;
  const { value } = useFetch(path3, { kinds: ["operation"] });
  const operations2 = value?.operations ?? [];
  return a("div", { class: "two", children: [
    a("section", { children: [
      a("h2", { children: text.pages.operations }),
      operations2.map((operation) => a(Steps, { operation }, operation.id)),
      value && !operations2.length && a("p", { class: "hint", children: text.overview.nothing }),
      !value?.nextPageToken && a(Command, { line: novacron("operation list", [], { selector: `vm=${vm.name} AND project=${vm.project}` }) })
    ] }),
    a("section", { children: [
      a("h2", { children: text.pages.events }),
      a(Events, { name: vm.name, kinds: ["vm"], project: vm.project, plain: true })
    ] })
  ] });
}

// src/pages/vm/placement.tsx
function Placement({ vm }) {
  const { value, error } = useFetch(urlPath`/v1/projects/${vm.project}/vms/${vm.name}` + ":explain", { kinds: ["host"], pollMs: 15e3, showsError: true });
  return a("section", { children: [
    a("p", { class: "hint", children: text.vm.placementHint }),
    error !== void 0 && !value && a("p", { class: "wrong", children: errorMessage(error) }),
    a(Candidates, { hosts: useCandidates(value?.hosts ?? [], Boolean(vm.spec?.rent)) }),
    hasRole("operator") && a(ActionGroup, { children: a("button", { type: "button", onClick: () => void changeVm(vm), children: text.vm.changeRules }) }),
    a(Command, { line: novacron("vm why", [vm.name], { project: inProject(vm.project) }) })
  ] });
}

// src/pages/vm/summary.tsx
var t12 = text.vm;
var f = text.create.fields;
var RECENT_MAX2 = 5;
function Summary({ vm }) {
  const spec = vm.spec ?? {};
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const fetched = useFetch(`/v1/operations?page.pageSize=${RECENT_MAX2}&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] });
  const recent = fetched.value?.operations;
  const rules = [...Object.entries(spec.placement?.hostLabels ?? {}), ...Object.entries(spec.placement?.near ?? {}), ...Object.entries(spec.placement?.apartFrom ?? {})];
  return a("div", { class: "two", children: [
    a(UsageCharts, { path: urlPath`/v1/projects/${vm.project}/vms/${vm.name}`, cpus: spec.vcpus, memoryBytes: (spec.memoryMib ?? 0) * 1024 * 1024 }),
    a("div", { children: [
      a("section", { children: [
        a("h2", { children: t12.what }),
        a(
          Facts,
          {
            of: [
              [f.vcpus, spec.vcpus],
              [f.memory, mib(spec.memoryMib)],
              [f.image, spec.image],
              [f.rootDisk, spec.rootDiskMib ? mib(spec.rootDiskMib) : ""],
              [f.disks, spec.disks?.map(({ sizeMib }) => mib(sizeMib)).join(", ")],
              [f.pool, spec.pool],
              [text.devices.firmware, text.devices.firmwares.find(([value]) => value === spec.firmware)?.[1]],
              [text.devices.diskBus, spec.diskBus],
              [text.devices.tpm, spec.tpm && t12.yes],
              [t12.addresses, vm.addresses?.join(", ")],
              [f.network, spec.nics?.map(({ network: network2 }, index) => `${network2} ${vm.macs?.[index] ?? ""}`).join(", ")],
              [f.labels, Object.keys(spec.labels ?? {}).length > 0 && a(Labels, { labels: spec.labels })],
              [t12.failover, text.create.failovers.find(([value]) => value === (spec.failover || "stay"))?.[1]],
              [t12.runPolicy, text.create.runPolicies.find(([value]) => value === (spec.runPolicy || "on_failure"))?.[1]],
              [t12.rules, rules.length > 0 && a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/placement`, children: rules.map(([key, value]) => `${key}=${value}`).join(", ") })],
              [f.countries, spec.placement?.countries?.join(", ")],
              [f.attested, spec.placement?.attested?.join(", ")],
              [f.latency, roundTrips(spec.placement?.latencyMs)],
              [t12.protected, spec.deletionProtection && t12.yes],
              [t12.rented, vm.rental && `${vm.rental.machine}, ${perHour(vm.rental.priceMicrosPerHour)}`],
              [t12.price, vm.costMicrosPerHour && `${perHour(vm.costMicrosPerHour)}, ${text.overview.month(monthly(vm.costMicrosPerHour))}`],
              [t12.until, spec.until && a(Time, { at: spec.until })],
              [text.columns.created, a(Time, { at: vm.createdAt })],
              [t12.id, a("code", { children: vm.id })]
            ]
          }
        )
      ] }),
      a("section", { children: [
        a("h2", { children: a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/history`, children: t12.recent }) }),
        a("ul", { class: "lately", children: [
          recent?.map((operation) => a("li", { children: a(OperationLine, { operation }) }, operation.id)),
          recent?.length === 0 && a("li", { class: "hint", children: text.overview.nothing })
        ] })
      ] }),
      a(Command, { line: novacron("vm describe", [vm.name], { project: inProject(vm.project) }) })
    ] })
  ] });
}

// src/pages/vm/tabs.ts
var TABS = [
  { id: "summary", name: text.vm.summary, view: Summary },
  { id: "console", name: text.vm.console, view: Console, allowed: () => hasRole("operator") },
  { id: "screen", name: text.vm.screen, view: Screen, allowed: (vm) => hasRole("operator") && supports(vm, "screen") },
  { id: "disks", name: text.vm.disks, view: lazyTab("Disks") },
  { id: "backups", name: text.pages.backups ?? "", view: lazyTab("VmBackups") },
  { id: "placement", name: text.vm.placement, view: Placement, allowed: () => !session.get()?.project },
  { id: "history", name: text.vm.history, view: History }
];

// src/pages/vm/page.tsx
var t13 = text.vm;
function VmPage({ names: [project = "", name = "", part = "summary"] }) {
  const live = useRows(vms).find((vm2) => vm2.name === name && vm2.project === project);
  const fetched = useFetch(live || !vms.complete ? void 0 : urlPath`/v1/projects/${project}/vms/${name}`, { showsError: true });
  const vm = live ?? fetched.value;
  const within = [text.pages.vms ?? "", "/vms"];
  if (!vm) return a(Heading, { title: name, within, children: placeholderText(fetched.error, t13.missing(project)) });
  const parts = TABS.filter(({ allowed }) => allowed?.(vm) ?? true);
  const current = parts.find(({ id: id2 }) => id2 === part) ?? parts[0];
  const View = current?.view;
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("operator") && a(Actions2, { vm }), children: [
      a(State, { state: vm.phase }),
      vm.host && a("span", { children: [
        t13.on,
        " ",
        a(HostName, { name: vm.host })
      ] }),
      a("span", { children: [
        text.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project}`, children: project })
      ] })
    ] }),
    vm.message && a("p", { class: "message", children: formatMessage(vm.message) }),
    vm.misplacement && a("p", { class: "message", children: t13.misplaced(vm.misplacement) }),
    vm.restartNeeded && a("p", { class: "message", children: vm.phase === "stopped" ? t13.startNeeded : t13.restartNeeded }),
    a(Tabs, { label: name, base: urlPath`/vms/${project}/${name}`, tabs: parts.map(({ id: id2, name: name2 }) => [id2, name2]), current: current?.id ?? "" }),
    View && a(View, { vm })
  ] });
}
function Actions2({ vm }) {
  return a($, { children: [
    VM_ACTIONS.filter((action) => action !== "delete" && isAvailable(action, vm)).map((action) => a("button", { type: "button", onClick: () => actOn(action, vm), children: text.vmActions.verbs[action] }, action)),
    a("button", { type: "button", onClick: () => void changeVm(vm), children: t13.change }),
    a("button", { type: "button", class: "danger-text", disabled: !isAvailable("delete", vm), onClick: () => actOn("delete", vm), children: text.vmActions.verbs.delete })
  ] });
}

// src/pages/vms/page.tsx
var t14 = text.vms;
var id = ({ id: id2 = "" }) => id2;
var NAMES2 = { name: "name", state: "phase", host: "host", project: "project", image: "spec.image" };
function search(parts) {
  const words = parts.filter(({ field, label, not }) => !field && !label && !not);
  const found = terms(parts.filter((part) => !words.includes(part)), NAMES2).flatMap((term) => term ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}
var matching = (vms2, parts) => parts.length ? vms2.filter((vm) => matchesFilter(parts, searchData(vm))) : vms2;
function Vms() {
  const cached = useRows(vms);
  const filter = useQuery("q");
  const parts = A(() => parse(filter), [filter]);
  const searched = useFetch(vms.truncated && parts.length ? search(parts) : void 0, { pollMs: 1e4 }).value?.vms;
  const rows = A(() => matching(searched ?? cached, parts), [cached, parts, searched]);
  const selected = A(() => vms.truncated && parts.length ? void 0 : selector(parts, NAMES2, cached, rows), [cached, parts, rows]);
  const showsUsage = cached.length <= USAGE_VMS_MAX;
  const use = useFetch(vms.complete && showsUsage ? "/v1/use/vms" : void 0, { pollMs: 1e4 }).value?.uses;
  const columns = A(() => showsUsage ? withUsage(usageByVm(use)) : COLUMNS, [showsUsage, use]);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  return a($, { children: [
    a(Heading, { title: text.pages.vms ?? "", actions: hasRole("operator") && a(NewVm, {}), children: [
      a("span", { children: vms.truncated ? t14.truncated(vms.size) : vms.complete && t14.count(rows.length, cached.length) }),
      a("a", { href: "/vms/deleted", children: t14.deleted })
    ] }),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t14.filter }),
      picked.length ? a(Selected, { vms: picked, clear: () => choose(/* @__PURE__ */ new Set()) }) : a(States, { vms: cached, filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("vm list"), [], { selector: selected }) })
    ] }),
    a(
      Table,
      {
        name: text.pages.vms ?? "",
        columns,
        rows,
        id,
        order: "name",
        selection: hasRole("operator") ? { chosen, choose } : void 0,
        empty: vms.complete ? a(EmptyState, { filtered: cached.length > 0 }) : a("p", { children: t14.loading })
      }
    )
  ] });
}
var NewVm = () => a("a", { class: "button main", href: "/vms/new", "data-key": "c", children: text.create.title });
function EmptyState({ filtered }) {
  if (!filtered) return a("a", { href: "/vms/new", children: text.create.first });
  return a("p", { children: [
    t14.none,
    " ",
    a("button", { type: "button", class: "quiet", onClick: () => setQuery({ q: "" }), children: t14.all })
  ] });
}
function States({ vms: vms2, filter }) {
  const rest = toggle(filter, "state", "");
  const counts = A(() => {
    const counts2 = /* @__PURE__ */ new Map();
    for (const vm of matching(vms2, parse(rest))) counts2.set(vm.phase ?? "", (counts2.get(vm.phase ?? "") ?? 0) + 1);
    return [...counts2].sort(([, a2], [, b]) => b - a2);
  }, [vms2, rest]);
  const current = /(?:^|\s)state:(\S+)/.exec(filter)?.[1] ?? "";
  const choices = counts.map(([phase, part]) => ({
    value: phase,
    label: a($, { children: [
      a(State, { state: phase }),
      " ",
      a("b", { children: count(part) })
    ] })
  }));
  return a(Choices, { name: text.columns.state, choices, current, choose: (phase) => setQuery({ q: toggle(filter, "state", phase) }) });
}
function Selected({ vms: vms2, clear }) {
  return a(ActionGroup, { class: "selected", label: t14.selected(vms2.length), children: [
    a("b", { children: t14.selected(vms2.length) }),
    VM_ACTIONS.filter((action) => vms2.some((vm) => isAvailable(action, vm))).map((action) => a("button", { type: "button", class: action === "delete" ? "danger-text" : "", onClick: () => actOnMany(action, vms2, clear), children: text.vmActions.verbs[action] }, action)),
    a("button", { type: "button", class: "quiet", onClick: clear, children: t14.clear })
  ] });
}

// src/pages/all.ts
var PAGES = [
  { path: "/", page: Overview },
  { path: "/vms", page: Vms },
  { path: "/vms/new", page: lazy("CreateVm") },
  { path: "/vms/deleted", page: lazy("DeletedVmsPage") },
  { path: "/vms/*/*", page: VmPage },
  { path: "/vms/*/*/*", page: VmPage },
  { path: "/hosts", page: Hosts },
  { path: "/hosts/*", page: HostPage },
  { path: "/operations", page: Operations },
  { path: "/operations/*", page: OperationPage },
  { path: "/alerts", page: lazy("Alerts") },
  { path: "/events", page: lazy("EventsPage") },
  { path: "/cost", page: lazy("CostPage") },
  { path: "/cost/*", page: lazy("CostPage") },
  { path: "/backups", page: lazy("BackupsPage") },
  { path: "/backups/*", page: lazy("BackupsPage") },
  { path: "/images", page: lazy("Images") },
  { path: "/volumes", page: lazy("Volumes") },
  { path: "/pools", page: lazy("Pools") },
  { path: "/providers", page: lazy("Providers") },
  { path: "/providers/*", page: lazy("ProviderPage") },
  { path: "/policies", page: lazy("Policies") },
  { path: "/projects", page: lazy("Projects") },
  { path: "/projects/*", page: lazy("ProjectPage") },
  { path: "/access", page: lazy("Access") },
  { path: "/settings", page: lazy("Settings") },
  { path: "/settings/*", page: lazy("Settings") }
];

// src/pages/sign-in.tsx
function useIssuers() {
  const [names, setNames] = s([]);
  y(() => void issuers().then(setNames, () => void 0), []);
  return names;
}
var ErrorMessage = ({ error }) => error === void 0 ? null : a("p", { class: "wrong", role: "alert", children: errorMessage(error) });
function Providers({ names }) {
  const failure = useCell(signInError);
  const [project, setProject] = s("");
  const [busy, setBusy] = s(false);
  const leave = async (name) => {
    setBusy(true);
    await redirectToIssuer(name, project.trim()).catch((error) => {
      signInError.set(error);
      setBusy(false);
    });
  };
  const asksProject = failure instanceof ApiError && "project" in failure.fields;
  return a("div", { class: "providers", children: [
    a(ErrorMessage, { error: typeof failure === "string" ? text.signIn.refused(failure) : failure }),
    asksProject && a(Field, { name: "project", label: text.signIn.project, required: true, current: project, onChange: setProject, hint: text.signIn.projectHint }),
    names.map((name) => a("button", { type: "button", class: "main", disabled: busy, onClick: () => void leave(name), children: text.signIn.at(name) }, name)),
    names.length > 0 && a("p", { class: "hint", children: text.signIn.or })
  ] });
}
function Form() {
  const [bearer, setBearer] = s("");
  const [error, setError] = s();
  const [busy, setBusy] = s(false);
  const submit = async (event) => {
    event.preventDefault();
    setBusy(true);
    await signIn(secret(bearer)).catch(setError);
    setBusy(false);
  };
  return a("form", { onSubmit: submit, children: [
    a(Field, { name: "credential", label: text.signIn.credential, kind: "secret", required: true, current: bearer, onChange: setBearer, hint: text.signIn.hint }),
    a(ErrorMessage, { error }),
    a("button", { class: "main", disabled: busy || !bearer.trim(), children: busy ? text.form.busy : text.signIn.verb })
  ] });
}
function secret(typed) {
  const file = /"bearer"\s*:\s*"([^"]+)"/.exec(typed)?.[1];
  return file ?? typed.trim().replace(/^(authorization:\s*)?bearer\s+/i, "");
}
var SignIn = () => a("main", { class: "sign-in", children: [
  a("img", { src: "/icon.svg", alt: "", width: "36", height: "36" }),
  a("h1", { children: text.signIn.title }),
  useCell(codeRejected) && a("p", { class: "message", children: text.signIn.codeRejected }),
  a(Providers, { names: useIssuers() }),
  a(Form, {})
] });
function SignInAgain() {
  const names = useIssuers();
  y(() => {
    const onFocus = () => void recheckSession();
    addEventListener("focus", onFocus);
    return () => removeEventListener("focus", onFocus);
  }, []);
  return a(Dialog, { title: text.signIn.again, children: [
    a("p", { children: text.signIn.kept }),
    names.length > 0 && a("p", { children: a("a", { href: "/", target: "_blank", children: text.signIn.elsewhere }) }),
    a(Form, {})
  ] });
}

// src/shell/sign-in-gate.tsx
function SignInGate({ children }) {
  const user = useCell(session);
  const expired = useCell(sessionEnded);
  if (user === void 0) return a("p", { class: "connecting", children: text.footer.connecting });
  if (user === null) return a(SignIn, {});
  return a($, { children: [
    children,
    a(Dialogs, {}),
    expired && a(SignInAgain, {})
  ] });
}

// src/shell/footer.tsx
var SHOWN = 8;
function Footer() {
  const [open, setOpen] = s(false);
  const message = useCell(notice);
  useSources(operations);
  const all = operations.list().filter(({ parent }) => !parent);
  const running = all.filter(({ done }) => !done);
  const latest = (running.length ? running : all).reduce((a2, b) => (a2?.createdAt ?? "") > (b.createdAt ?? "") ? a2 : b, all[0]);
  return a("footer", { children: [
    open && a("section", { class: "tasks", "aria-label": text.pages.operations, children: [
      [...all].sort(newestFirst).slice(0, SHOWN).map((operation) => a(OperationLine, { operation }, operation.id)),
      !all.length && a("p", { class: "hint", children: operations.complete ? text.footer.nothing : text.footer.connecting }),
      a("a", { href: "/operations", children: text.footer.all })
    ] }),
    a("div", { class: "strip", children: [
      a(Connection, {}),
      a("button", { type: "button", class: "quiet small", "aria-expanded": open, onClick: () => setOpen(!open), children: operations.complete ? text.footer.running(running.length) : text.pages.operations }),
      a("span", { class: "latest", children: latest && a(OperationLine, { operation: latest }) }),
      a("span", { role: "status", children: message?.operation ? a("a", { href: urlPath`/operations/${message.operation}`, children: message.what }) : message?.what })
    ] })
  ] });
}
var newestFirst = (a2, b) => (a2.createdAt ?? "") < (b.createdAt ?? "") ? 1 : -1;
function Connection() {
  const state = useCell(freshness);
  const node = useCell(cluster)?.answeredBy;
  const labels = { waiting: text.footer.connecting, current: text.footer.live, frozen: text.footer.frozen(node ?? ""), silent: text.footer.lost, stalled: text.footer.stalled };
  return a("span", { class: "connection", title: node && text.footer.by(node), children: [
    a(StateIcon, { state: { waiting: "creating", current: "ready" }[state] ?? "lost" }),
    labels[state],
    state === "silent" && a(OtherNodes, {})
  ] });
}
function OtherNodes() {
  const nodes = cluster.get()?.nodes ?? [];
  if (!nodes.some(({ apiAddress }) => apiAddress === location.host)) return null;
  const others = nodes.filter(({ apiAddress }) => apiAddress !== location.host);
  return a($, { children: others.map(({ name, apiAddress }) => a("a", { href: `https://${apiAddress}${location.pathname}${location.search}`, children: text.footer.other(name ?? "") }, name)) });
}

// src/nav/palette.tsx
var HITS_MAX = 12;
function targets() {
  const pages = navEntries().flat().map(({ id: id2, path: path3 }) => ({ name: text.pages[id2] ?? id2, about: text.palette.page, address: path3 }));
  const tab = (base) => (id2) => ({ name: text.pages[id2] ?? id2, about: text.palette.page, address: `${base}/${id2}` });
  const parts = [tab("/cost")("prices"), tab("/backups")("stores"), ...["nodes", "secrets", "places"].map(tab("/settings"))];
  const otherPages = [{ name: text.create.title, about: text.palette.page, address: "/vms/new" }, { name: text.vms.deleted, about: text.palette.page, address: "/vms/deleted" }, tab("/cost")("budgets"), ...session.get()?.project ? [] : parts];
  const machines = hosts.list().map((host) => ({ name: host.name ?? "", about: text.palette.host, address: urlPath`/hosts/${host.name}`, state: host.status }));
  const guests = vms.list().map((vm) => ({ name: vm.name ?? "", about: text.palette.vm(vm.project), address: urlPath`/vms/${vm.project}/${vm.name}`, state: vm.phase }));
  return [...pages, ...otherPages, ...machines, ...guests];
}
function search2(all, typed) {
  const part = typed.trim().toLowerCase();
  const first = [];
  const others = [];
  for (const hit of all) {
    const at = hit.name.toLowerCase().indexOf(part);
    if (at === 0) first.push(hit);
    else if (at > 0) others.push(hit);
    if (first.length >= HITS_MAX) break;
  }
  return [...first, ...others].slice(0, HITS_MAX);
}
function Palette() {
  const [typed, setTyped] = s("");
  const [at, setAt] = s(0);
  const all = A(targets, []);
  const hits = search2(all, typed);
  const open = (hit) => {
    if (!hit) return;
    closeDialog();
    navigate(hit.address);
  };
  const press = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setAt((at + step + hits.length) % Math.max(1, hits.length));
    } else if (event.key === "Enter") open(hits[at]);
  };
  return a(Dialog, { title: text.palette.title, onClose: closeDialog, children: [
    a(
      "input",
      {
        type: "text",
        role: "combobox",
        "aria-label": text.palette.label,
        "aria-expanded": "true",
        "aria-controls": "hits",
        "aria-activedescendant": hits.length ? `hit-${at}` : void 0,
        placeholder: text.palette.label,
        value: typed,
        onInput: (event) => {
          setTyped(event.currentTarget.value);
          setAt(0);
        },
        onKeyDown: press
      }
    ),
    a("ul", { id: "hits", role: "listbox", "aria-label": text.palette.title, class: "hits", children: hits.map((hit, index) => a("li", { id: `hit-${index}`, role: "option", "aria-selected": index === at, onClick: () => open(hit), children: [
      hit.state ? a(StateIcon, { state: hit.state }) : a("span", { class: "sign" }),
      a("span", { children: hit.name }),
      a("small", { children: hit.about })
    ] }, hit.address)) }),
    !hits.length && a("p", { class: "hint", children: text.palette.none(typed) })
  ] });
}
function Help() {
  return a(Dialog, { title: text.keys.title, onClose: closeDialog, children: [
    a("dl", { class: "keys", children: [...text.keys.all, ...navEntries().flat().flatMap(({ id: id2, key }) => key ? [[`g ${key}`, text.pages[id2] ?? id2]] : [])].map(([keys, what]) => a("div", { children: [
      a("dt", { children: keys.split(" ").map((key) => a("kbd", { children: key }, key)) }),
      a("dd", { children: what })
    ] }, keys)) }),
    a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text.form.close }) })
  ] });
}

// src/shell/nav.tsx
function Nav() {
  const { path: path3 } = useCell(route);
  const [open, setOpen] = s(false);
  const here = (navEntry) => navEntry === "/" ? path3 === "/" : path3 === navEntry || path3.startsWith(`${navEntry}/`);
  return a("nav", { class: open ? "open" : "", "aria-label": text.nav.label, children: [
    a("header", { children: [
      a("a", { class: "brand", href: "/", children: [
        a("img", { src: "/icon.svg", alt: "", width: "22", height: "22" }),
        a(ClusterName, {})
      ] }),
      a("button", { type: "button", class: "quiet menu", "aria-expanded": open, onClick: () => setOpen(!open), children: text.nav.menu })
    ] }),
    a("div", { class: "spots", onClick: () => setOpen(false), children: [
      a("button", { type: "button", class: "find", onClick: () => openDialog(a(Palette, {})), children: [
        text.nav.find,
        a("kbd", { children: "Ctrl K" })
      ] }),
      navEntries().map((group) => a("ul", { children: group.map((navEntry) => a("li", { children: a("a", { href: navEntry.path, "aria-current": here(navEntry.path) ? "page" : void 0, children: [
        text.pages[navEntry.id],
        navEntry.id === "overview" && a(ProblemBadge, {})
      ] }) }, navEntry.id)) }, group[0]?.id)),
      a(CurrentUser, {})
    ] })
  ] });
}
var ClusterName = () => a("span", { children: useCell(cluster)?.name ?? "NovaCron" });
function ProblemBadge() {
  const count2 = useProblems().problems.length;
  y(() => problemCount.set(count2), [count2]);
  return count2 ? a("span", { class: "badge", title: text.overview.problemCount(count2), children: count2 }) : null;
}
function CurrentUser() {
  const user = useCell(session);
  return a("div", { class: "who", children: [
    a("span", { title: user?.project ? text.nav.scope(user.project) : void 0, children: [
      user?.credential,
      a("small", { children: user?.project ? `${user.role} · ${user.project}` : user?.role })
    ] }),
    a("button", { type: "button", class: "quiet small", onClick: signOut, children: text.nav.signOut })
  ] });
}

// src/app.tsx
var App = () => a(SignInGate, { children: a(Layout, {}) });
function Layout() {
  y(start, []);
  return a("div", { class: `frame ${["frozen", "silent", "stalled"].includes(useCell(freshness)) ? "stale" : ""}`, children: [
    a("a", { class: "skip", href: "#page", children: text.nav.skip }),
    a(Nav, {}),
    a("main", { id: "page", tabIndex: -1, children: a(CurrentPage, {}) }),
    a(Footer, {})
  ] });
}
function CurrentPage() {
  const { path: path3 } = useCell(route);
  const found = find(PAGES, path3);
  const project = session.get()?.project;
  const navEntry = NAV_ENTRIES.flat().find(({ path: at, clusterWide }) => clusterWide && (path3 === at || path3.startsWith(`${at}/`)));
  if (project && navEntry) return a(Heading, { title: text.pages[navEntry.id] ?? "", children: text.nav.scope(project) });
  if (!found) return a(Heading, { title: text.missing.title, children: text.missing.what(path3) });
  const Page = found.page.page;
  return a(Page, { names: found.names }, `${found.page.path} ${found.names.join(" ")}`);
}

// src/nav/keys.ts
var WAIT_MS = 1500;
function listenForKeys(palette, help) {
  let prefixPressedAt = 0;
  addEventListener("keydown", (event) => {
    const noDialog = !document.querySelector("dialog[open]");
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
      event.preventDefault();
      if (noDialog) openDialog(palette());
      return;
    }
    const typing = event.target.matches?.("input:not([type=checkbox]), textarea, select") || document.querySelector("iframe.guest");
    if (!noDialog || typing || event.ctrlKey || event.metaKey || event.altKey) return;
    if (Date.now() - prefixPressedAt < WAIT_MS) {
      prefixPressedAt = 0;
      const navEntry = navEntries().flat().find(({ key }) => key === event.key);
      if (navEntry) navigate(navEntry.path);
      return;
    }
    if (event.key === "g") prefixPressedAt = Date.now();
    else if (event.key === "t") showExactTimes.set(!showExactTimes.get());
    else if (event.key === "?") openDialog(help());
    else if (event.key === "/") {
      event.preventDefault();
      document.querySelector("main input[type=search]")?.focus();
    } else if (event.key === "c") document.querySelector("main [data-key=c]")?.click();
  });
}

// src/main.tsx
followLinks();
listenForKeys(
  () => a(Palette, {}),
  () => a(Help, {})
);
document.body.replaceChildren();
J(a(App, {}), document.body);
void initSession();
