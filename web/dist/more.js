import {
  $,
  A,
  ActionGroup,
  ApiError,
  Bar,
  COMMANDS_MAX,
  Cell,
  Command,
  Dialog,
  F,
  Field,
  Heading,
  HostName,
  Meter,
  OperationLine,
  OperationState,
  Progress,
  REFRESH,
  State,
  StateIcon,
  Subject,
  Time,
  VMS_MAX,
  _,
  a,
  alertId,
  alertState,
  alerts,
  allProjects,
  appearance,
  backgroundStatus,
  bytes,
  canRetry,
  change,
  clockTime,
  closeDialog,
  cluster,
  controlAt,
  count,
  d,
  decimal,
  durationInput,
  errorMessage,
  exactTime,
  fieldError,
  firstLine,
  formatDuration,
  formatMessage,
  get,
  groupBy,
  hasRole,
  hostNamed,
  hostState,
  hosts,
  inProject,
  isUnfenced,
  isZone,
  j,
  kindName,
  listed,
  mib,
  money,
  monthName,
  monthly,
  n,
  navEntries,
  navigate,
  newNoticeId,
  novacron,
  now,
  older,
  openDialog,
  operationName,
  operationState,
  operations,
  perHour,
  perMonth,
  percent,
  placeholderText,
  positionOf,
  post,
  r,
  removeNotice,
  replacePath,
  roundMoney,
  roundTrips,
  route,
  rowId,
  s,
  send,
  session,
  setNotice,
  setPriceCurrency,
  setQuery,
  showNotice,
  sizeInput,
  text,
  toMib,
  toMs,
  unitPrice,
  unreachableNodes,
  urlPath,
  useBlocker,
  useCell,
  useCosts,
  useFetch,
  useHostsWithAllocation,
  useQuery,
  useRows,
  useSources,
  vmNamed,
  vms,
  vms2,
  y
} from "./chunk.js";

// src/text/backups.ts
var have = (count2) => `${vms2(count2)} ${count2 === 1 ? "has" : "have"}`;
var backupTexts = {
  backups: {
    parts: { vms: "VMs", deleted: "Deleted VMs", policies: "Policies", stores: "Stores", restores: "Restores" },
    missing: (count2) => `${have(count2)} no recent backup.`,
    failedTests: (count2) => `${have(count2)} a backup that did not boot.`,
    pending: (count2) => count2 === 1 ? "1 VM waits for its first backup." : `${n(count2)} VMs wait for their first backup.`,
    safe: "Every VM that needs a backup has one.",
    nothing: "No VM needs a backup.",
    recent: (count2, all) => `${n(count2)} of ${n(all)} with a recent backup`,
    tested: (count2) => `${n(count2)} booted as a test`,
    exempted: (count2) => `${n(count2)} ${count2 === 1 ? "needs" : "need"} none`,
    stored: (size3, stores2) => `${size3} in ${stores2 === 1 ? "1 store" : `${n(stores2)} stores`}`,
    managed: "the cluster's admins set stores and policies",
    vm: "VM",
    newest: "Newest backup",
    policy: "Policy",
    days: "Last 14 days",
    lastTested: "Last tested",
    never: "never",
    states: { missing: "none", pending: "not yet", exempt: "not needed" },
    filters: { missing: "no recent backup", failed_test: "test failed", pending: "waiting", recent: "recent", exempt: "not needed" },
    untested: "never tested",
    marks: { backed_up: "backed up", tested: "booted as a test", failed: "failed", none: "no backup" },
    markCount: (days, mark) => `${mark} on ${days === 1 ? "1 day" : `${days} days`}`,
    noVms: "No VMs yet.",
    none: "No backups yet.",
    noRestores: "Nothing has been restored or tested yet.",
    taken: "Taken",
    size: "Size",
    added: "New data",
    test: "Boot test",
    notFrozen: "not frozen",
    byHand: "by hand",
    protected: "protected"
  },
  backupTasks: {
    label: "What to do",
    noStore: "The cluster has no store for backups",
    noStoreEffect: "A VM's data is lost with its disks. A store is a mounted directory, an S3 bucket or an SFTP server.",
    noKey: "Its password is stored encrypted, so create the cluster's data key first.",
    openSecrets: "Open Secrets",
    noPolicy: "No policy makes backups",
    noPolicyEffect: "A policy says which VMs are backed up, how often, and how long their backups are kept.",
    store: (name) => `Store ${name} needs attention`,
    showStores: "Show stores",
    states: {
      missing: (vm) => `${vm} has no recent backup`,
      failed_test: (vm) => `A backup of ${vm} did not boot`,
      pending: (vm) => `${vm} waits for its first backup`,
      exempt: (vm) => `${vm} needs no backup`
    },
    showBackups: "Show backups"
  },
  backupActions: {
    backUp: "Back up",
    backUpNow: "Back up now",
    backUpTitle: (vm) => `Back up ${vm}`,
    backUpEffect: "All its disks are copied to the store, and the guest keeps running. This backup stays until you delete it.",
    store: "Store",
    policyStore: "That of its policy",
    adopt: (policy) => `Use ${policy}`,
    adoptAny: "Use a policy",
    adoptTitle: (vm) => `Back up ${vm} by a policy`,
    adoptEffect: "The VM gets the policy's labels. Other policies and rules that select these labels then apply to it too.",
    exempt: "Needs no backup",
    exemptTitle: (vm) => `${vm} needs no backup`,
    exemptEffect: "No policy backs it up or takes snapshots of it any more. The reason is kept in its label no-backup; remove that label to undo this.",
    reason: "Reason",
    test: "Test",
    testTitle: (vm, time) => `Test the backup of ${vm} from ${time}`,
    testEffect: "A temporary VM without a network is restored from it. The test passes if its agent responds, or its console shows a text.",
    consoleText: "Text on the console",
    consoleTextHint: "Empty: that of the VM's policy, or “login:”.",
    protect: "Protect",
    unprotect: "Unprotect",
    unprotectTitle: (vm, time) => `End the protection of the backup of ${vm} from ${time}?`,
    unprotectEffect: "If a policy made it and no longer keeps it, it is deleted.",
    deleteTitle: (vm, time) => `Delete the backup of ${vm} from ${time}?`,
    deleteEffect: "It is removed from all stores that are not append-only. This cannot be undone."
  },
  restore: {
    verb: "Restore",
    title: (vm) => `Restore ${vm}`,
    when: "As it was",
    at: (day) => `On ${day} at`,
    booted: (time) => `${time}, tested`,
    notBooted: (time) => `${time}, test failed`,
    from: "From",
    anyStore: "Any store that has it",
    to: "To",
    targets: {
      newVm: ["A new VM", "Without a network, it cannot disturb any other VM. Look at it, then take its data or give it a network."],
      inPlace: ["This VM", "Its disks are overwritten. A running guest is powered off and started again. What the disks have now is kept as a snapshot for a day."],
      attach: ["Single files", "The backup's disks are attached to a VM as read-only volumes. Copy files in its guest, then detach and delete the volumes."]
    },
    network: "Give it the original's networks",
    networkHint: "For a replacement. It also gets the MAC addresses, if they are free.",
    attachTo: "Attach to",
    disks: "Disks",
    allDisks: "All"
  },
  backupPolicies: {
    none: "No policies yet. Without one, VMs are backed up only by hand.",
    add: "Create policy",
    change: (name) => `Change the policy ${name}`,
    changeEffect: "The numbers to keep also apply to what it has made so far. Older backups or snapshots are deleted.",
    exists: "is taken by another policy",
    target: "To",
    snapshots: "Snapshots, no store",
    schedule: "When",
    everyShort: (interval2) => `every ${interval2}`,
    every: "Every",
    noInterval: "must be a time such as 15m, 12h or 7d",
    hours: "Begin only between",
    hoursHint: "Such as 22:00-06:00.",
    timeZone: "Time zone",
    testEvery: "Boot a backup as a test every",
    testEveryHint: "Such as 7d. Empty: never.",
    tested: "Tested",
    keeps: "Keeps",
    keepGroup: "How many to keep",
    addEffect: "Unless you say how many to keep, it keeps 7 daily, 4 weekly and 6 monthly backups, or the last 7 snapshots.",
    labelsHint: "Only VMs with all these labels: KEY=VALUE, one a line.",
    scheduleGroup: "Hours, tests and alert",
    keep: { last: "Newest", hours: "Hourly", days: "Daily", weeks: "Weekly", months: "Monthly", years: "Yearly" },
    more: "Copies, disks and limits",
    copyTo: "Copy to",
    noCopy: "No second store",
    skipDisks: "Leave out disks",
    skipDisksHint: "root, disk-0 or names of volumes, with spaces between them.",
    maxAge: "Alert if the newest is older than",
    maxAgeHint: "Empty: twice the interval, plus the time outside its hours.",
    deleteTitle: (name) => `Delete the policy ${name}?`,
    deleteEffect: "It makes no more backups or snapshots. Those that exist stay until you delete them."
  },
  stores: {
    none: "No stores yet.",
    add: "Add store",
    addEffect: "A store is a restic repository. If the address has one already, it is opened and its backups are found.",
    url: "Address",
    urlHint: "A directory that every node has mounted, s3:https://HOST/BUCKET or sftp:USER@HOST:/PATH.",
    password: "Password",
    passwordHint: "Keep it outside the cluster too. Without it no backup can be read.",
    again: "Repeat the password",
    differs: "differs from the password",
    s3: "S3",
    accessKeyId: "Access key ID",
    secretAccessKey: "Secret access key",
    region: "Region",
    caPem: "Certificates to trust",
    sftp: "SFTP",
    sshKey: "Private key",
    sshHostKeys: "The server's public keys",
    sshHostKeysHint: "As ssh-keyscan prints them.",
    more: "More",
    existing: "Fail if the address has no repository",
    appendOnly: "Never delete anything in it",
    appendOnlyHint: "For credentials that can only add.",
    isAppendOnly: "append-only",
    clusterBackups: "Back up the cluster's state and images to it every day",
    labelsHint: "Its country and agreements, as on hosts: KEY=VALUE, one a line.",
    used: "Size",
    free: "Free",
    checked: "Last checked",
    problem: "problem",
    jobs: { scan: "scanning", check: "checking", prune: "pruning", cluster_backup: "backing up" },
    confirm: "Confirm",
    confirmTitle: (name) => `Does only this cluster use ${name}?`,
    confirmEffect: "This cluster then deletes the backups that its policies no longer keep, and frees their space. If another cluster still uses the store, that can destroy its backups.",
    check: "Check",
    checkTitle: (name) => `Check ${name}`,
    checkEffect: "Its structure is checked, and a random part of its data is read back. Damaged backups are marked.",
    readPercent: "Read back, %",
    scan: "Scan",
    remove: "Remove",
    removeTitle: (name) => `Remove the store ${name}?`,
    removeEffect: "The cluster forgets it, its password and its backups. The repository stays as it is; you need the password to add it again."
  },
  deletedVms: {
    kept: "Can be undeleted",
    keptHint: "A deleted VM's disks are kept for up to a day, unless their space is needed.",
    none: "No deleted VM is kept.",
    deleted: "Deleted",
    keptFor: "Kept for",
    onHold: "until purged",
    backups: "Backups of deleted VMs",
    noBackups: "No deleted VM has a backup.",
    undelete: "Undelete",
    undeleteTitle: (name) => `Undelete ${name}`,
    undeleteEffect: "It comes back with its disks, snapshots, volumes and MAC addresses. If it was running, it starts.",
    nameTaken: "Another VM has taken its name.",
    purge: "Purge",
    purgeTitle: (name) => `Purge ${name}?`,
    purgeEffect: (size3) => `Its disks of ${size3} and its snapshots are removed now. This cannot be undone. Its backups stay.`
  }
};

// src/text/cost.ts
var hosts2 = (count2) => count2 === 1 ? "1 host" : `${n(count2)} hosts`;
var costTexts = {
  cost: {
    parts: { summary: "Summary", budgets: "Budgets", prices: "Prices" },
    spent: (amount2, month) => `${amount2} in ${month}.`,
    free: (month) => `No costs in ${month}.`,
    soFar: (amount2) => `${amount2} so far`,
    before: (amount2, month) => `${amount2} in ${month}`,
    counted: "rented machines and your own hosts at their full cost",
    countedIn: (project) => `the rented machines of ${project} and its share of own hosts`,
    earlier: "Previous month",
    later: "Next month",
    current: "Show the current month",
    emptyAdmin: "Costs appear here once your own hosts have a price, or a VM runs on a rented machine.",
    emptyMember: "Costs appear here once a VM runs on a rented machine, or on a host that an admin has given a price.",
    emptyMonth: "Nothing was billed in this month.",
    days: "Each day",
    stack: "Stack by",
    groupings: { provider: "Provider", project: "Project", label: "Label" },
    groups: { provider: "Providers", project: "Projects", label: "Labels" },
    own: "Own hosts",
    unused: "Unused on own hosts",
    unlabelled: "Without a label",
    deleted: (name) => `${name} (deleted)`,
    others: (count2) => `${n(count2)} others`,
    labelHint: "No costs are split by a label. An admin chooses a project's cost label under Change limits.",
    dayAmount: (day, amount2, ahead) => `${day}: ${amount2}${ahead ? " expected" : ""}`,
    today: "today",
    on: (title2, day) => `${title2} on ${day}`,
    wholeMonth: "Show the whole month",
    columns: { soFar: "So far", cost: "Cost", expected: "Expected", total: "Total" },
    rentedOnly: "Budgets count only rented machines.",
    dearest: "Most expensive VMs",
    noVms: "No VM has a price now.",
    allVms: "All VMs by cost",
    download: "Download CSV"
  },
  decisions: {
    label: "What needs a decision",
    exceeded: (name) => `The budget of ${name} is exceeded`,
    taken: (name, share3) => `${share3} of the budget of ${name} is taken`,
    use: (taken2, budget, day) => `${taken2} of ${budget} are spent or reserved for rented machines until ${day}.`,
    useNext: (taken2, budget) => `The rented machines would take ${taken2} of ${budget} next month.`,
    nearly: "A VM whose machine does not fit into the rest waits. Nothing that runs is stopped.",
    over: "Prices rose, or the budget was lowered. Nothing more is rented, and nothing that runs is stopped.",
    showVms: "Show VMs",
    doubted: (provider) => `New prices of ${provider} are held back`,
    doubts: (reasons) => `${reasons.join("; ")}. The previous prices apply until you accept the new ones.`,
    unpriced: (count2) => `${hosts2(count2)} ${count2 === 1 ? "has" : "have"} no price`,
    unpricedEffect: "VMs on a host without a price appear in no bill.",
    showPrices: "Show prices"
  },
  budgets: {
    what: "A budget limits rented machines, with their disks and addresses, in each calendar month (UTC). A machine is rented only if it can be paid for until its VM ends or the next month is over. Own hosts and traffic do not count.",
    budget: "Budget",
    none: "no budget",
    spent: "Spent",
    taken: "Taken",
    next: "Next month",
    share: "Of the budget",
    bar: (spent2, taken2, budget) => `${spent2} spent and ${taken2} taken of ${budget}`,
    section: "Money for rented machines",
    until: (taken2, day) => `${taken2} until ${day}`,
    change: "Change budget",
    title: (name) => `The budget of ${name}`,
    effect: "A budget below what is taken stops nothing: it keeps more from being rented.",
    field: "Money a month",
    hint: "For rented machines. Empty for no limit.",
    format: "must be an amount for a month, such as 4000",
    label: "Cost label",
    labelHint: "A label of VMs, such as team. Bills are split by it from now on.",
    left: (project, amount2) => `${project} has ${amount2} left in its budget.`,
    price: (amount2) => `It costs about ${amount2} a month.`
  },
  prices: {
    format: "must be an amount such as 50 or 0.30",
    hosts: "Own hosts",
    hostsHint: "A host costs its purchase over the years, its power and the rest. VMs pay for their share: half by CPU, half by memory.",
    unpriced: "no price",
    purchase: "Purchase",
    over: (amount2, years) => `${amount2} over ${years === 1 ? "1 year" : `${years} years`}`,
    years: "Years",
    bought: "Bought on",
    boughtFormat: "must be a date such as 2026-03-01",
    watts: "Watts",
    monthly: "Other costs a month",
    monthlyHint: "Such as rack space.",
    example: "4 CPUs, 16 GiB",
    set: "Set price",
    setMany: (count2) => `Set the price of ${hosts2(count2)}`,
    setTitle: (names) => names.length === 1 ? `What ${names[0]} costs` : `What each of ${hosts2(names.length)} costs`,
    setEffect: "The price counts from now on. An empty field stays as it is.",
    remove: "Remove",
    removeTitle: (name) => `Remove the price of ${name}?`,
    removeEffect: "From now on the host appears in no bill. Past costs stay.",
    power: (price2) => price2 ? `Power: ${price2} a kWh` : "Set the price of power",
    powerTitle: "The price of power",
    kwh: "A kWh",
    kwhHint: "With cooling. Empty for no price.",
    tariffsHint: "Prices besides those of machine types, with your corrections. Bills leave out traffic.",
    adjusted: "List prices",
    disk: "Disk, a GiB a month",
    address: "Address, an hour",
    egress: "Egress, a GiB",
    corrected: "set by an admin",
    stopped: "Stopped machines",
    stoppedWords: { billed: "billed", free: "free", free_after_stop: "free after Stop" },
    correct: "Correct",
    correctTitle: (provider) => `Correct a price of ${provider}`,
    correctEffect: "It applies in all regions of the provider, also after new prices are read.",
    extra: "Price of",
    amount: "Amount",
    accept: "Accept prices",
    acceptTitle: (provider) => `Accept the new prices of ${provider}?`,
    acceptEffect: "Running machines are billed at the new prices, which may exceed budgets.",
    compare: "Compare",
    countries: "Countries",
    place: "Place",
    ownHosts: (names) => names.length > 2 ? `${names.length} own hosts` : listed(names),
    noQuotes: "No place has a price for such a VM.",
    omitted: "Places without a price"
  },
  places: {
    territories: "Territories",
    territoriesHint: "Sets of countries that a VM can be limited to. A host's country is its label country.",
    noTerritories: "No territories.",
    newTerritory: "New territory",
    changeTerritory: (name) => `Change the territory ${name}`,
    territoryEffect: "VMs in a country that you remove stay there, and raise an alert.",
    countries: "Countries",
    countriesHint: "Codes such as DE, with spaces between them.",
    locations: "Locations",
    locationsHint: "Places, such as an office, to which a VM can require a short round trip.",
    noLocations: "No locations.",
    newLocation: "New location",
    changeLocation: (name) => `Change the location ${name}`,
    at: "Latitude, longitude",
    atHint: "Such as 50.1,8.7. Round trips from providers' regions are estimated from it.",
    addressHint: "HOST:PORT of a TCP server there. The nodes of own hosts measure their round trip to it.",
    roundTrips: "Round trips",
    roundTrip: (from, ms, source) => `${from} ${n(ms)} ms (${source})`,
    overrides: "Known round trips",
    overridesHint: "HOST=MS or PROVIDER/REGION=MS, one a line. They replace measurements and estimates.",
    deleteTitle: (name) => `Delete ${name}?`,
    deleteEffect: "This is refused while a VM names it."
  }
};

// src/text/disks.ts
var disks = {
  volumes: {
    what: "Disks that outlive VMs. One VM at a time can have each.",
    filter: "Filter volumes",
    none: "No volumes yet.",
    noneHere: "No volumes are attached.",
    title: "Volumes",
    add: "Create volume",
    size: "Size",
    vm: "Attached to",
    place: "On",
    placeHint: "A host or a storage pool",
    pool: "Storage pool",
    noPool: "The host of its first VM",
    deleteWithVm: "Delete it with its VM",
    attach: "Attach",
    attachTitle: (name) => `Attach ${name}`,
    attachTo: (vm) => `Attach a volume to ${vm}`,
    volume: "Volume",
    attachEffect: "A running guest sees the disk at once.",
    detach: "Detach",
    detachTitle: (name) => `Detach ${name}?`,
    detachEffect: "Unmount its file systems in the guest first. The data stays on the volume.",
    grow: "Grow",
    growTitle: (name) => `Grow ${name}`,
    growHint: "It can only grow. A running guest sees the new size at once.",
    deleteTitle: (name) => `Delete the volume ${name}?`,
    deleteEffect: (size3) => `${size3} with all data on it are deleted. This cannot be undone.`,
    attached: "Detach it first",
    readOnly: "read-only"
  },
  snapshots: {
    title: "Snapshots",
    none: "No snapshots yet.",
    take: "Take snapshot",
    named: (name = "", vm) => `Snapshot ${name} of ${vm}`,
    takeTitle: (vm) => `Take a snapshot of ${vm}`,
    takeEffect: "All disks are kept as they are now. The guest keeps running.",
    mustFreeze: "Fail if the guest cannot freeze its file systems",
    mustFreezeHint: "Otherwise the snapshot is taken anyway, as after a power failure.",
    frozen: "File systems",
    isFrozen: "frozen",
    notFrozen: "as after a power failure",
    kept: "Kept for",
    purpose: "Taken for",
    forBackup: "a backup",
    forPolicy: (name) => `policy ${name}`,
    untilNextBackup: "until the next backup",
    byPolicy: "as its policy says",
    always: "until deleted",
    rollBack: "Roll back",
    rollBackTitle: (vm, name) => `Roll ${vm} back to ${name}?`,
    rollBackSkips: (volume, reason2) => `Volume ${volume} is not rolled back: ${reason2}.`,
    rollBackEffect: "Its disks return to that moment. A running guest is powered off and started again. What the disks have now is kept as a snapshot for a day.",
    deleteTitle: (name) => `Delete the snapshot ${name}?`,
    deleteEffect: "The VM keeps its data. It can no longer return to that moment."
  }
};

// src/text/find.ts
var examples = {
  "state:": "running, stopped…",
  "host:": "host-0001",
  "project:": "default",
  "image:": "debian*",
  "has:": "snapshot, notes…",
  "no:": "backup, address…",
  "cpu>": "80%",
  "cpus>": "8",
  "memory>=": "64G",
  "age<": "1d",
  "disk>": "100G",
  "network:": "nat",
  "address:": "10.200.0.5",
  "pool:": "shared",
  "failover:": "stay, restart…"
};
var findTexts = {
  search: {
    page: "page",
    view: "view",
    within: (kind, owner) => `${kind === "vm" ? "VM" : kind}${owner ? ` ${kind === "snapshot" ? "of" : "in"} ${owner}` : ""}`,
    none: (typed) => `Nothing was found for “${typed}”.`,
    help: "Begin with a verb to act: “reboot web-1”, “drain host-0003”. → opens the menu.",
    /** Other words for the ids of verbs. */
    synonyms: /* @__PURE__ */ new Map([["restart", "reboot"], ["shutdown", "stop"], ["edit", "change"], ["labels", "label"], ["note", "notes"], ["open", "uncordon"]])
  },
  filters: {
    examples,
    suggestions: "Suggestions",
    views: "Views",
    save: "Keep as a view",
    saveEffect: "The filter, the order and the columns get a place in the navigation of this browser. To share them, send the page's address.",
    remove: (name) => `Remove the view ${name}`,
    full: (most) => `there are ${most} views already; remove one first`,
    choose: "Choose columns",
    reset: "Usual columns",
    label: (key) => `Label ${key}`,
    columns: { memoryUse: "Memory usage", diskUse: "Disk traffic", networkUse: "Network traffic", disks: "Disks", backup: "Last backup" }
  }
};

// src/text/history.ts
var historyTexts = {
  history: {
    none: "No events match.",
    more: (count2) => ` and ${n(count2)} more`,
    name: "Name of a VM, host…",
    by: "Requested by",
    anybody: "By anybody",
    kind: "Kind",
    kinds: [["", "All"], ["changed", "Changed"], ["happened", "Happened"]],
    periods: [["1h", "1 h"], ["1d", "1 day"], ["7d", "7 days"], ["", "All"]],
    older: "Older events",
    keptSince: (time) => `Changes are known since ${time}.`,
    arrow: (before = "", after = "") => `${before} → ${after}`,
    on: (host) => `on ${host}`,
    edited: (label2) => `${label2} edited`,
    alert: (rule, state3) => `Alert ${rule} ${state3}`,
    changeBack: "Change back",
    createAgain: "Create again"
  },
  charts: {
    title: "Usage",
    ofVms: "Usage of VMs",
    period: "Period",
    hour: "1 h",
    day: "1 day",
    month: "30 days",
    between: (from, until2) => `${from} to ${until2}`,
    help: "Drag to zoom · ← → to read",
    cursor: "Time in the charts; Enter zooms in",
    highest: (value, time) => `highest ${value} at ${time}`,
    of: (whole) => `of ${whole}`,
    cpus: "CPUs",
    memory: "Memory",
    disk: "Disk",
    network: "Network",
    read: "read",
    written: "written",
    received: "received",
    sent: "sent",
    rest: (count2) => count2 === 1 ? "1 other" : `${n(count2)} others`,
    marks: "What happened",
    mark: (what, time) => `${what}, ${time}`,
    asTable: "Show as a table",
    meanFrom: "Mean from",
    nothing: "Nothing was measured in this period yet.",
    silent: (nodes) => `Without the values of ${nodes.join(", ")}, which did not answer.`
  }
};

// src/text/networks.ts
var networkTexts = {
  networks: {
    what: "VMs on a network reach each other on any host, and keep their addresses.",
    parts: { networks: "Networks", firewalls: "Firewalls", check: "Check a connection", addresses: "External addresses" },
    network: "Network",
    filter: "Filter networks",
    none: "No networks yet. A project's network nat appears with its first VM.",
    missing: (project) => `There is no such network in the project ${project}.`,
    kind: "Kind",
    kinds: { routed: "routed", private: "private", vlan: "VLAN" },
    meanings: {
      routed: "Its VMs reach each other, the VMs of joined networks, and the outside.",
      private: "Its VMs reach only each other. There is no way in or out.",
      vlan: "A part of the existing network. The cluster gives no addresses there, and firewalls do not apply."
    },
    vlanOn: (id2, bridge) => `VLAN ${id2} on ${bridge}`,
    prefixes: "Prefixes",
    prefix: "IPv4 prefix",
    prefixHint: "Such as 10.200.0.0/24. Empty: the cluster chooses one. It adds more when the network is full.",
    ipv4: "IPv4",
    ipv6: "IPv6",
    ipv6Prefix: "IPv6 prefix",
    ipv6Hint: "A /64, only for a private network. Empty: the cluster chooses one.",
    routed: "Routed prefixes",
    routedHint: "Further prefixes that NICs may be allowed, such as those of pods. Several with spaces.",
    mtu: "MTU",
    mac: "MAC address",
    gateway: "Gateway",
    add: "Create network",
    private: "Private: no way in or out",
    privateHint: "For rehearsals and restored VMs. Its prefixes may equal those of other networks.",
    more: "IPv6 and routed prefixes",
    addVlan: "Add VLAN",
    vlanId: "VLAN ID",
    bridge: "Bridge",
    bridgeHint: "It must exist on the hosts.",
    changeTitle: (name) => `Change the network ${name}`,
    deleteTitle: (name) => `Delete the network ${name}?`,
    deleteEffect: "Its prefixes become free, and joined networks are separated from it.",
    inUse: "VMs use it",
    joined: "Joined to",
    notJoined: "No other network. Its VMs do not reach those of other networks.",
    join: "Join",
    joinTitle: (name) => `Join ${name} to another network`,
    joinEffect: "The VMs of both networks reach each other, where their firewalls allow it. They do not reach each other's other networks.",
    other: "Other network",
    noOther: "There is no other routed network that it could be joined to.",
    leave: "Leave",
    leaveTitle: (name, other) => `Separate ${name} from ${other}?`,
    leaveEffect: "Their VMs no longer reach each other. Open connections between them end.",
    noVms: "No VM has a NIC on it."
  },
  conversion: {
    title: (project) => `The project ${project} uses the NAT of each host`,
    rest: (project, count2) => `${vms2(count2)} of the project ${project} ${count2 === 1 ? "is on its host's" : "are on their hosts'"} NAT`,
    effect: "There, VMs on different hosts do not reach each other, and firewalls do not apply.",
    verb: "Convert",
    dialog: (project) => `Convert nat in the project ${project}?`,
    what: "nat becomes a network that spans hosts. Each converted VM gets new IP addresses, and no longer reaches its host's own services. This cannot be undone.",
    noVms: "No VM changes. New VMs get the network.",
    separated: (count2, names) => `The converted VMs no longer reach those of ${names.length ? listed(names) : count2 === 1 ? "1 other project" : `${n(count2)} other projects`}.`,
    effects: {
      stays: (count2) => `${vms2(count2)} cannot be converted now, and will not reach the others`,
      at_restart: (count2) => `${vms2(count2)} must be stopped and started afterwards`,
      at_once: (count2) => `${vms2(count2)} will start on the network`
    },
    loses: (addresses) => `loses ${addresses.join(", ")}`,
    ownConfig: "its own network configuration may name old addresses"
  },
  firewalls: {
    what: "A VM that a firewall protects accepts only what one of its firewalls lists.",
    filter: "Filter firewalls",
    none: "No firewalls yet.",
    more: (count2) => `${n(count2)} more. Filter to find them.`,
    add: "Create firewall",
    changeTitle: (name) => `Change the firewall ${name}`,
    changeEffect: "It applies to new connections. Open ones continue.",
    deleteTitle: (name) => `Delete the firewall ${name}?`,
    deleteEffect: "VMs that no other firewall protects then accept everything that reaches them. The others no longer accept what it lists.",
    to: "Protect VMs labelled",
    toHint: "KEY=VALUE, one a line. Empty: all VMs of the project.",
    ports: "Ports",
    portsHint: "Such as 443, 53/udp, 8000-8100 or icmp, with spaces between them. Empty: everything.",
    from: "Let in VMs labelled",
    fromAll: "Let in all VMs of the project",
    notBoth: "must be empty to let in all VMs of the project",
    prefixes: "Let in addresses",
    prefixesHint: "Addresses and prefixes, of the outside or of other projects. Without VMs or addresses, it lets in every source.",
    /** The rule as a sentence. */
    rule: (to, ports, from, prefixes2) => {
      const sources = [...from ? [from.length ? `VMs with ${from.join(", ")}` : "all VMs of the project"] : [], ...prefixes2];
      const accepted = !ports.length ? "everything" : ports.join() === "icmp" ? "icmp" : `${ports.length === 1 ? "port" : "ports"} ${listed(ports)}`;
      return `${to.length ? `VMs with ${to.join(", ")}` : "All VMs of the project"} accept ${accepted} from ${listed(sources) || "any source"}.`;
    },
    preview: (protectedVms, sources) => `It protects ${vms2(protectedVms)} now${sources === void 0 ? "" : `, and lets in ${vms2(sources)}`}.`,
    protects: "Protects",
    letsIn: "Lets in",
    unprotected: "Cannot protect NICs on a bridge, a VLAN or a host's NAT:",
    noVm: "no VM",
    and: "and",
    moreVms: (count2) => `${n(count2)} more`,
    open: "Open to their network",
    openHint: "No firewall protects these VMs. They accept everything from their own and joined networks, at their published ports and at their external address.",
    noneOpen: "None.",
    vmOpen: "No firewall protects it. It accepts everything that reaches it."
  },
  connection: {
    what: "Can a VM or an outside client open a connection to a VM? The guests' own firewalls and services are not known.",
    from: "From",
    fromHint: "A VM, PROJECT/VM, or the IP address of an outside client.",
    to: "To the VM",
    port: "Port",
    portHint: "Such as 443 or 53/udp. Empty: ping.",
    ipv6: "Over IPv6",
    verb: "Check",
    result: "Result",
    answers: { yes: "Yes", unknown: "Not known", no: "No" },
    checks: "Checks",
    condition: "Condition",
    holds: "Holds",
    reason: "Reason"
  },
  addresses: {
    what: "An external address is an address of the existing network that leads to a VM, wherever it runs.",
    address: "External address",
    filter: "Filter addresses",
    none: "No external addresses yet.",
    ip: "IP address",
    ipHint: "Empty: the lowest free one.",
    vm: "Leads to the VM",
    vmHint: "Empty: to none.",
    pool: "Pool",
    add: "Create address",
    needsPool: "There is no address pool",
    move: "Move",
    moveTitle: (name) => `Move the address ${name}`,
    moveEffect: (ip) => `${ip} then leads to this VM, which also sends from it. Connections to the previous VM end.`,
    deleteTitle: (name) => `Delete the address ${name}?`,
    deleteEffect: (ip) => `${ip} returns to its pool, and another project may get it.`,
    pools: "Address pools",
    noPools: "No address pools yet. An admin of the cluster creates them, and offers them to projects.",
    addPool: "Create pool",
    poolEffect: "Nothing else in the existing network may use this range.",
    poolExists: "is taken by another pool",
    changePool: (name) => `Change the pool ${name}`,
    deletePool: (name) => `Delete the pool ${name}?`,
    poolInUse: "Addresses of it are taken",
    range: "Range",
    rangeOf: (first, last) => `${first} to ${last}`,
    first: "First address",
    last: "Last address",
    used: "Taken",
    quotas: "Offered to",
    quotasHint: "PROJECT=NUMBER, one a line: the most addresses that the project's members may take.",
    noQuotas: "must be pairs such as shop=4"
  },
  vmNetwork: {
    nic: (position) => `NIC ${position}`,
    none: "It has no NIC.",
    hostNat: "nat of its host",
    restartPending: "The guest stays on its host's NAT until it is stopped and started.",
    allowed: "Also allowed",
    bandwidth: "Bandwidth",
    mbit: (limit) => `${n(limit)} Mbit/s`,
    access: "Name and ways in",
    published: (outer, inner) => `${outer} of every host → ${inner}`,
    nothing: "none"
  },
  hostNetwork: {
    title: "Link to other hosts",
    none: "It cannot run VMs on networks that span hosts. “novacron doctor” on the host says why.",
    endpoint: "Endpoint",
    behindNat: "behind NAT",
    key: "Public key",
    unheard: (count2) => `No heartbeats arrive from ${count2 === 1 ? "1 other host" : `${n(count2)} other hosts`}. Its VMs may not reach theirs.`,
    silent: "No heartbeats from",
    lastHeard: "last one",
    neverHeard: "none so far"
  }
};

// src/text/verbs.ts
var verbTexts = {
  verbs: {
    vms: (rows) => rows.length === 1 && rows[0] ? rows[0].name : vms2(rows.length),
    hosts: (rows) => rows.length === 1 && rows[0] ? rows[0].name : `${n(rows.length)} hosts`,
    menuOf: (name) => `Actions for ${name}`,
    protect: "Protect",
    snapshot: "Snapshot",
    rename: "Rename",
    clone: "Clone",
    rebuild: "Rebuild"
  },
  obstacles: {
    state: (state3) => state3 === "unknown" ? "its state is unknown" : state3 === "failed" ? "it has failed" : `it is ${state3}`,
    unsupported: (rented) => rented ? "it is rented" : "its host cannot",
    noHost: "it has no host",
    busy: "it is busy",
    protected: "it is protected",
    adopted: "it was adopted",
    zone: "it is a provider's zone",
    hasVms: "it has VMs",
    blocked: "nothing can be changed"
  },
  notes: {
    title: "Notes",
    of: (name) => `Notes of ${name}`,
    add: "Add notes",
    edit: "Edit notes",
    hint: "Plain text, at most 4 KiB. Addresses with http or https become links. Viewers read it too: no passwords."
  },
  edits: {
    labels: (what) => `Labels of ${what}`,
    set: "Add or change",
    remove: "Remove",
    removeHint: (keys) => `Keys, with spaces between them${keys.length ? `: ${keys.slice(0, 20).join(" ")}` : "."}`,
    protection: (what) => `Protection of ${what}`,
    failover: (what) => `Failover of ${what}`,
    snapshot: (what) => `Snapshots of ${what}`
  },
  copies: {
    newName: "New name",
    renameEffect: "The guest keeps running, and keeps its host name.",
    cloneEffect: "The clone gets the disks as they are now, by a snapshot. It has its own MAC addresses, and no volumes.",
    cloneNetwork: "It uses DHCP: the original's network configuration may have fixed addresses.",
    cloneUserData: "It gets the same user data, with any host name or keys in them.",
    cloning: (original, clone2) => `Clone ${original} to ${clone2}`,
    takingSnapshot: "taking a snapshot",
    creating: "creating the clone",
    needsHost: "A clone starts on the original's host. Free capacity there, or give the clone another size, other labels or other rules with novacron vm clone",
    needsPool: "A clone needs a host with the original's pool. Free capacity there, or give the clone another size, other labels or other rules with novacron vm clone",
    leftover: (snapshot, reason2) => `The snapshot ${snapshot} is left: ${reason2}`,
    taken: "is the name of another VM in the project",
    rebuildEffect: "The guest is powered off, and its root disk gets the content of the image. Other disks, volumes and addresses stay. A snapshot keeps the old disks for a day.",
    again: (name) => `Create ${name} again?`,
    againEffect: "It gets its last configuration, and new disks from the image. To get its old disks back, look under Deleted VMs."
  },
  maintenance: {
    verb: "Maintain",
    title: (label2, count2) => `${label2}${count2 > 1 ? ", one after the other" : ""}?`,
    effect: "A host is drained, and you update and reboot it. When it is ready again, its VMs come back and the next host is drained. The first failure stops everything.",
    skipped: (count2) => `${n(count2)} of the selected hosts are skipped: only ready hosts of your own are maintained.`,
    keepOpen: "This tab leads the steps, so keep it open. If you close it or cancel, the current host stays closed until you restore it.",
    draining: (name) => `draining ${name}`,
    drained: (name) => `${name} is drained; reboot it now`,
    down: (name) => `waiting for ${name} to come back`,
    restoring: (name) => `bringing the VMs back to ${name}`,
    proceed: "Continue without a reboot",
    unexpected: (state3) => `the host is ${state3}`,
    timedOut: "it was not rebooted and ready within a day",
    stopped: (name, done, all, reason2) => `${n(done)} of ${n(all)} done, stopped at ${name}: ${reason2}`
  },
  results: {
    done: "done",
    of: (done, all) => `${n(done)} of ${n(all)}`,
    partly: (done, failed) => `${n(done)} done, ${n(failed)} failed`,
    failed: (state3, reason2) => reason2 ? `${state3}: ${reason2}` : state3,
    moved: (count2) => `${vms2(count2)} moved`,
    left: (time) => `${time} left`,
    unknown: "the result is not known; see Operations",
    cancelled: "cancelled",
    again: "Try again",
    dismiss: "Dismiss",
    notify: "Notify me"
  }
};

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
    currencyEffect: "All prices and limits are in it. Another one can be chosen only while there are no providers, limits, budgets or prices of hosts; its rate at any time.",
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
    parts: { settings: "Settings", nodes: "Nodes", secrets: "Secrets", places: "Places" },
    value: "Value",
    noPercent: "must be a percentage such as 150%",
    usual: (value) => `${value} by default.`,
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
    undrivenHost: (node, host, reason2) => `${node} does not drive its host ${host}: ${reason2}`,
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
var text2 = { ...text, ...own, ...costTexts, ...disks, ...backupTexts, ...findTexts, ...historyTexts, ...networkTexts, ...verbTexts };

// src/ui/menu.tsx
function below(element) {
  const { left = 0, bottom = 0 } = element?.getBoundingClientRect() ?? {};
  return { x: left, y: bottom + 2 };
}
function menuPoint(event) {
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return void 0;
  if (event instanceof KeyboardEvent) return event.key === "." ? below(event.target) : void 0;
  return event.shiftKey ? void 0 : { x: event.clientX, y: event.clientY };
}
var MenuButton = ({ name, open: open2 }) => a("button", { type: "button", class: "dots", "aria-haspopup": "menu", "aria-label": text2.verbs.menuOf(name), onClick: (event) => open2(below(event.currentTarget)), children: "⋯" });
function moveFocus(event) {
  const items = [...event.currentTarget.querySelectorAll("button")];
  const at = items.indexOf(event.target);
  const index = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
  const byLetter = () => [...items.slice(at + 1), ...items].find(({ textContent }) => textContent?.[0]?.toLowerCase() === event.key);
  const next = index === void 0 ? byLetter() : items.at(index);
  if (!next || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  next.focus();
}
function Menu({ title: title2, items, at }) {
  const first = items.find(({ reason: reason2 }) => !reason2) ?? items[0];
  const choose = ({ reason: reason2, act }) => {
    if (reason2) return;
    closeDialog();
    act();
  };
  return a(Dialog, { title: title2, at, onClose: closeDialog, children: a("div", { role: "menu", "aria-label": title2, onKeyDown: moveFocus, children: items.map((item) => a(
    "button",
    {
      type: "button",
      role: "menuitem",
      class: item.danger ? "danger-text" : "",
      tabIndex: item === first ? 0 : -1,
      autofocus: item === first,
      "aria-disabled": Boolean(item.reason),
      onClick: () => choose(item),
      children: [
        item.label,
        item.reason && a("small", { children: [
          " ",
          item.reason
        ] })
      ]
    },
    item.label
  )) }) });
}

// src/ui/validate.ts
var KEY = /(^|\s)(ssh-|ecdsa-|sk-)[\w.@-]+ [\w+/]{16,}={0,3}(\s|$)/;
function validationError({ kind, format: format2 }, value = "") {
  if (!value.trim()) return void 0;
  if (format2 && !format2[0].test(value.trim())) return format2[1];
  if ((kind === "number" || kind === "price") && !Number.isFinite(Number(value))) return text.form.noNumber;
  if (kind === "size" && Number.isNaN(toMib(value))) return text.form.noSize;
  if (kind === "duration" && Number.isNaN(toMs(value))) return text.form.noTime;
  if (kind === "keys" && value.split("\n").some((line) => line.trim() && !KEY.test(line.trim()))) return text.form.noKey;
  return void 0;
}
var allValid = (fields6, values) => fields6.every((field) => !validationError(field, values[field.name]));

// src/ui/draft.ts
var stored = (key) => JSON.parse(sessionStorage.getItem(key) ?? "{}");
var filled = (fields6, typed) => ({ ...Object.fromEntries(fields6.map(({ name, value = "" }) => [name, value])), ...typed });
function useDraft(form, preset) {
  const [key] = s(() => `draft:${location.pathname}${location.search} ${form}`);
  const [typed, setTyped] = s(() => preset ?? stored(key));
  const set3 = ({ name, kind, value: first = "" }, value) => {
    const put = ({ [name]: _2, ...others }) => value === first ? others : { ...others, [name]: value };
    setTyped(put);
    if (kind !== "secret" && kind !== "file") sessionStorage.setItem(key, JSON.stringify(put(stored(key))));
  };
  return { typed, set: set3, discard: () => sessionStorage.removeItem(key) };
}

// src/ui/groups.tsx
var isUsed = ({ name, value = "" }, values) => (values[name] ?? "") !== value;
var Groups = ({ groups: groups3, values, input }) => a($, { children: groups3.map(
  ({ id: id2, title: title2, fields: fields6 }) => title2 ? a("details", { open: fields6.some((field) => isUsed(field, values)) || void 0, children: [
    a("summary", { children: title2 }),
    a("div", { class: "fields", children: fields6.map(input) })
  ] }, id2) : a("div", { class: "fields", children: fields6.map(input) }, id2)
) });

// src/ui/action-dialog.tsx
function ActionDialog({ title: title2, verb, dismiss = text.form.cancel, danger, confirm, large, fields: first = [], groups: groups3 = [], preset, preview, command: command5, run, children }) {
  const fields6 = [...first, ...groups3.flatMap((group) => group.fields)];
  const { typed, set: set3, discard } = useDraft(title2, preset);
  const values = filled(fields6, typed);
  const [confirmation, setConfirmation] = s("");
  const [busy2, setBusy] = s(false);
  const [error, setError] = s();
  const blocker = useBlocker();
  const open2 = _(true);
  y(() => () => void (open2.current = false), []);
  const cancel2 = () => {
    discard();
    closeDialog();
  };
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields6, values)) return;
    setBusy(true);
    try {
      const next = await run?.(values, typed);
      discard();
      if (!open2.current) return;
      r(next) ? openDialog(next) : closeDialog();
    } catch (reason2) {
      setError(reason2);
      setBusy(false);
    }
  };
  const onlyChecks = fields6.every(({ kind }) => kind === "check");
  const direct = !danger && !confirm && onlyChecks;
  const paths = fields6.map(({ name, path: path9 }) => path9 ?? name);
  const input = (field) => a(
    Field,
    {
      ...field,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => set3(field, value)
    },
    field.name
  );
  return a(Dialog, { title: title2, large: large || groups3.length > 0, onClose: cancel2, children: a("form", { onSubmit: submit, children: [
    children,
    a(Groups, { groups: [{ id: "", title: "", fields: first }, ...groups3], values, input }),
    preview?.(values),
    confirm && a(Field, { name: "confirm", label: text.form.confirm(confirm), required: true, autofocus: onlyChecks, current: confirmation, onChange: setConfirmation }),
    error !== void 0 && a("p", { class: "wrong", role: "alert", children: errorMessage(error, paths) || text.create.fixFields }),
    run && blocker && a("p", { class: "wrong", children: blocker }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: cancel2, children: run ? dismiss : text.form.close }),
      run && a("button", { class: danger ? "danger" : "main", autofocus: direct, disabled: busy2 || blocker !== void 0 || confirm !== void 0 && confirmation !== confirm, children: busy2 ? text.form.busy : verb })
    ] }),
    command5 && a(Command, { line: command5(values) })
  ] }) });
}

// src/pages/backups/data.ts
var MIN_INTERVAL_MS = 3e3;
var STATUS_POLL_MS = 6e4;
async function readAll(path9, name, signal) {
  const rows = [];
  let token = "";
  do {
    const page2 = await get(`${path9}&page.pageToken=${encodeURIComponent(token)}`, signal);
    rows.push(...page2[name] ?? []);
    token = page2.nextPageToken ?? "";
  } while (token && rows.length < VMS_MAX);
  return rows;
}
var listPath = (project, list, filter = "") => urlPath`/v1/projects/${project}/${list}?page.pageSize=1000&page.filter=${filter}`;
var useList = (path9, name, kinds, pollMs = 0) => useFetch(path9, { kinds, pollMs, minIntervalMs: MIN_INTERVAL_MS, read: (path10, signal) => readAll(path10, name, signal) }).value;
var useStatuses = (project = "-", filter = "") => useList(listPath(project, "backup-statuses", filter), "statuses", ["backup", "backup policy", "store", "vm"], STATUS_POLL_MS);
var useBackups = (project, filter) => useList(listPath(project, "backups", filter), "backups", ["backup", "vm"]);
function useSetup() {
  const path9 = (list) => session.get()?.project ? void 0 : `/v1/${list}?page.pageSize=1000`;
  return {
    stores: useList(path9("stores"), "stores", ["store", "backup"]),
    policies: useList(path9("backup-policies"), "backupPolicies", ["backup policy", "vm"])
  };
}
var reason = (message = "") => message && `${formatMessage(message.replace(/; [^;`]*`novacron .*$/, ""))}.`;

// src/act/task.ts
var t = text2.results;
var POLL_MS = 2e3;
var READ_FAILURES_MAX = 30;
var LONG_MS = 6e4;
var OFFER_AFTER_MS = 1e4;
var Task = class {
  constructor(label2) {
    this.label = label2;
  }
  label;
  id = newNoticeId();
  begunAt = Date.now();
  progress(progress = "", { address: address2, buttons = [] } = {}) {
    const mayAsk = Date.now() - this.begunAt > OFFER_AFTER_MS && globalThis.Notification?.permission === "default";
    const ask = mayAsk ? [[t.notify, () => void Notification.requestPermission()]] : [];
    this.show({ what: this.label, state: "underway", progress, address: address2, buttons: [...buttons, ...ask] });
  }
  succeed(result = t.done, details2 = {}) {
    this.end({ what: `${this.label}: ${result}`, state: "done", ...details2 });
  }
  fail(result, { address: address2, buttons = [] } = {}) {
    this.end({ what: `${this.label}: ${result}`, state: "failed", address: address2, buttons: [...buttons, [t.dismiss, () => removeNotice(this.id)]] });
  }
  end(notice) {
    this.show(notice);
    if (!document.hidden || Date.now() - this.begunAt < LONG_MS || globalThis.Notification?.permission !== "granted") return;
    try {
      new Notification(notice.what);
    } catch {
    }
  }
  show(notice) {
    setNotice(this.id, notice);
    if (document.hidden) backgroundStatus.set([notice.what, notice.progress].filter(Boolean).join(": "));
  }
};
document.addEventListener("visibilitychange", () => backgroundStatus.set(""));
async function keepTabOpen(work) {
  const warn = (event) => event.preventDefault();
  addEventListener("beforeunload", warn);
  await work().finally(() => removeEventListener("beforeunload", warn));
}
var nextChange = () => new Promise((resolve) => {
  const wake = () => {
    clearTimeout(timer);
    unsubscribe();
    resolve();
  };
  const [timer, unsubscribe] = [setTimeout(wake, POLL_MS), operations.listen(wake)];
});
async function untilEnded({ operation: id2, revision }, onProgress) {
  let readAt = Date.now();
  for (let failures = 0; id2; await nextChange()) {
    const cached = operations.get(id2);
    let current = cached && !older(cached.etag, revision) ? cached : void 0;
    if (!current?.done && Date.now() - readAt >= POLL_MS) {
      readAt = Date.now();
      try {
        current = await get(urlPath`/v1/operations/${id2}`);
        failures = 0;
      } catch (error) {
        if (++failures >= READ_FAILURES_MAX || error instanceof ApiError && error.status === 404) throw new Error(t.unknown);
      }
    }
    if (current?.done) return current;
    if (current) onProgress?.(current);
  }
  return void 0;
}
var failureOf = ({ status, message }) => t.failed(text2.states[status] ?? status, message);
async function completion(outcome, onProgress) {
  const operation = await untilEnded(outcome, onProgress);
  if (operation && operation.status !== "done") throw new Error(failureOf(operation));
}
var childrenOf = (ids) => operations.list().filter(({ parent }) => parent && ids.includes(parent));
function progressMeter() {
  let first;
  return ({ id: id2, progress, message = "" }) => {
    const [total, remaining] = [Number(progress?.totalBytes ?? 0), Number(progress?.remainingBytes ?? 0)];
    const moved = childrenOf([id2]).filter(({ status }) => status === "done").length;
    if (!total) return [moved && t.moved(moved), message].filter(Boolean).join(", ");
    first ??= { at: Date.now(), remaining };
    const copied = first.remaining - remaining;
    const left = copied > 0 && t.left(formatDuration(Math.max(1e3, remaining * (Date.now() - first.at) / copied)));
    return [percent(total - remaining, total), left].filter(Boolean).join(", ");
  };
}
var addressOf = (id2) => id2 ? urlPath`/operations/${id2}` : void 0;
var retried = async ({ id: id2 }) => ({ ...await change("POST", urlPath`/v1/operations/${id2}:retry`), operation: id2 });
function follow(label2, outcome, result, task = new Task(label2)) {
  const address2 = addressOf(outcome.operation);
  const describe2 = progressMeter();
  const fail = (error) => task.fail(errorMessage(error), { address: address2 });
  const again = (stuck) => void retried(stuck).then((next) => follow(label2, next, result, task), fail);
  task.progress("", { address: address2 });
  untilEnded(outcome, (operation) => task.progress(describe2(operation), { address: address2 })).then((operation) => {
    if (!operation || operation.status === "done") task.succeed(result?.(), { address: address2 });
    else task.fail(failureOf(operation), { address: address2, buttons: canRetry(operation) ? [[t.again, () => again(operation)]] : [] });
  }, fail);
}
var failedParts = ({ id: id2 }) => readAll(urlPath`/v1/operations?page.pageSize=1000&page.filter=${`parent=${id2} AND status!=done`}`, "operations");
function followBatches(label2, outcomes, total, repeat2) {
  const task = new Task(label2);
  const ids = outcomes.map(({ operation }) => operation);
  const address2 = addressOf(ids[0]);
  const fail = (error) => task.fail(errorMessage(error), { address: address2 });
  const report = () => ids.every((id2 = "") => operations.get(id2)) && task.progress(t.of(total - childrenOf(ids).filter(({ done }) => !done).length, total), { address: address2 });
  task.progress("", { address: address2 });
  Promise.all(outcomes.map((outcome) => untilEnded(outcome, report))).then((ended) => {
    const failed = ended.flatMap((batch) => batch && batch.status !== "done" ? batch : []);
    const [first] = failed;
    if (!first) return task.succeed(t.done, { address: address2 });
    const parts = failed.reduce((sum2, { failures = 0 }) => sum2 + failures, 0);
    const stuck = failed.filter(({ status }) => status === "stuck");
    const again = () => {
      task.progress("", { address: address2 });
      Promise.all(stuck.map(failedParts)).then((parts2) => repeat2(parts2.flat(), task), fail);
    };
    task.fail(parts && stuck.length === failed.length ? t.partly(total - parts, parts) : failureOf(first), { address: addressOf(first.id), buttons: stuck.length ? [[t.again, again]] : [] });
  }, fail);
}

// src/act/alert.tsx
var t2 = text2.alerts;
var acknowledge = (alert) => void change("POST", urlPath`/v1/alerts/${alert.rule}/${alert.name}` + ":acknowledge", { project: alert.project }).then(
  () => showNotice(t2.acknowledged(alert.rule ?? "", alert.name ?? "")),
  (error) => showNotice(error.message)
);
function testReceivers() {
  const task = new Task(t2.testReceivers);
  task.progress();
  post("/v1/receivers:test", {}).then(
    ({ accepted = [], failures = {} }) => {
      const reasons = Object.entries(failures).map((pair) => pair.join(": "));
      reasons.length ? task.fail(reasons.join("; ")) : task.succeed(t2.tested(accepted));
    },
    (error) => task.fail(errorMessage(error))
  );
}
function silence(alert = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t2.silenceTitle(alert.name ?? ""),
        verb: t2.silence,
        fields: [
          { name: "name", label: text2.columns.name, required: true, value: [alert.rule, alert.name].filter(Boolean).join("-").toLowerCase(), path: "silence" },
          { name: "reason", label: t2.reason, hint: t2.reasonHint, required: true },
          { name: "hours", label: t2.hours, kind: "number", value: "4", required: true, path: "until" },
          { name: "rule", label: t2.rule, hint: t2.ruleHint, value: alert.rule },
          { name: "of", label: t2.of, hint: t2.ofHint, value: alert.name },
          { name: "project", label: text2.columns.project, value: alert.project }
        ],
        command: ({ name, rule, of: of2, project, hours, reason: reason2 }) => novacron("silence set", [name], { rule, of: of2, project, hours, reason: reason2 }),
        run: ({ name, rule, of: of2, project, hours, reason: reason2 }) => {
          const until2 = new Date(Date.now() + Number(hours) * 36e5).toISOString();
          return change("PUT", urlPath`/v1/silences/${name}`, { what: { rule, of: of2, project, reason: reason2, until: until2 } });
        },
        children: a("p", { children: t2.silenceEffect })
      }
    )
  );
}

// src/pages/create/pairs.ts
var words = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);
var toLines = (pairs3 = {}) => Object.entries(pairs3).map(([key, value]) => `${key}=${value}`).join("\n");
function fromLines(typed = "") {
  const lines2 = typed.split(/[\n,]/).filter((line) => line.trim());
  return Object.fromEntries(
    lines2.map((line) => {
      const [key = "", ...value] = line.split("=");
      return [key.trim(), value.join("=").trim()];
    })
  );
}
var NUMBER_PAIRS = /^([^\s,=]+=\d{1,9}([\s,]+|$))+$/;
var MILLISECONDS = [NUMBER_PAIRS, text.form.noMs];
var fromNumberPairs = (typed = "") => Object.fromEntries(Object.entries(fromLines(words(typed).join())).map(([name, number2]) => [name, Number(number2) || 0]));

// src/act/each.tsx
var t3 = text2.results;
var PARALLEL = 3;
var Failures = ({ title: title2, failures }) => a(Dialog, { title: title2, large: true, onClose: closeDialog, children: [
  a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": title2, children: a("table", { class: "plain", children: a("tbody", { children: failures.map(([name, reason2], index) => a("tr", { children: [
    a("td", { children: name }),
    a("td", { children: reason2 })
  ] }, index)) }) }) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text2.form.close }) })
] });
function forEach(label2, rows, act, task = new Task(label2)) {
  const waiting = [...rows];
  const failed = [];
  let ended = 0;
  const cancel2 = () => failed.push(...waiting.splice(0).map((row) => [row, t3.cancelled]));
  const work = async () => {
    for (let row = waiting.shift(); row; row = waiting.shift()) {
      task.progress(t3.of(ended, rows.length), { buttons: [[text2.form.cancel, cancel2]] });
      try {
        await act(row);
      } catch (error) {
        failed.push([row, errorMessage(error)]);
      }
      ended++;
    }
  };
  const show = () => openDialog(a(Failures, { title: label2, failures: failed.map(([{ name }, reason2]) => [name, reason2]) }));
  const again = () => forEach(label2, failed.map(([row]) => row), act, task);
  void keepTabOpen(async () => {
    await Promise.all(Array.from({ length: PARALLEL }, work));
    if (failed.length) task.fail(t3.partly(rows.length - failed.length, failed.length), { buttons: [[text2.problems.show, show], [t3.again, again]] });
    else task.succeed();
  });
}

// src/act/vm.tsx
var VM_ACTIONS = ["start", "resume", "stop", "reboot", "pause", "migrate", "delete"];
var t4 = text2.vmActions;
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
function obstacle(action, vm) {
  const needed = REQUIRED_CAPABILITY[action];
  if (!ALLOWED_PHASES[action].includes(vm.phase)) return text2.obstacles.state(vm.phase);
  return needed && !supports(vm, needed) ? text2.obstacles.unsupported(Boolean(vm.rental)) : void 0;
}
var isAvailable = (action, vm) => !obstacle(action, vm);
var vmPath = (vm) => urlPath`/v1/projects/${vm.project}/vms/${vm.id}`;
var force = { name: "force", label: t4.force, hint: t4.forceHint, kind: "check" };
var now2 = { name: "now", label: t4.now, hint: t4.nowHint, kind: "check" };
var isRetained = (vm) => Boolean(vm.host) && vm.phase !== "unknown" && supports(vm, "undelete");
var request = (action, vm, body) => action === "delete" ? change("DELETE", `${vmPath(vm)}?etag=${vm.etag ?? 0}${body.now ? "&now=true" : ""}`) : change("POST", `${vmPath(vm)}:${action}`, body);
async function send2(action, vm, body = {}) {
  const moved = () => {
    const host = vms.get(vm.id)?.host;
    return action === "migrate" && host !== vm.host ? text2.history.arrow(vm.host, host) : void 0;
  };
  follow(`${t4.verbs[action]} ${vm.name}`, await request(action, vm, body), moved);
}
var inFlight = /* @__PURE__ */ new Set();
var DEBOUNCE_MS = 1500;
function sendOnce(action, vm) {
  if (inFlight.has(vm.id)) return;
  inFlight.add(vm.id);
  void send2(action, vm).catch((error) => showNotice(error.message)).then(() => setTimeout(() => inFlight.delete(vm.id), DEBOUNCE_MS));
}
function actOn(action, vm) {
  if (action === "migrate") return openDialog(a(Migrate, { vm }));
  const interrupts = action !== "start" && action !== "resume";
  if (!interrupts) return sendOnce(action, vm);
  const name = vm.name ?? "";
  if (action === "delete" && vm.spec?.deletionProtection)
    return openDialog(
      a(ActionDialog, { title: t4.title(t4.verbs.delete, name), verb: t4.verbs.delete, children: a("p", { children: t4.protected }) })
    );
  const forced = action === "stop" || action === "reboot";
  const retained = action === "delete" && isRetained(vm);
  const flags = (values) => forced ? { force: values.force === "true" } : action === "delete" ? { now: values.now === "true" } : {};
  openDialog(
    a(
      ActionDialog,
      {
        title: t4.title(t4.verbs[action], name),
        verb: t4.verbs[action],
        danger: action === "delete",
        confirm: action === "delete" ? name : void 0,
        fields: forced ? [force] : retained ? [now2] : [],
        command: (values) => novacron(`vm ${action}`, [name], { project: inProject(vm.project), ...flags(values) }),
        run: async (values) => {
          await send2(action, vm, flags(values));
          if (action === "delete" && `${route.get().path}/`.startsWith(urlPath`/vms/${vm.project}/${name}/`)) navigate("/vms");
        },
        children: a("p", { children: retained ? t4.retained : t4.effects[action] })
      }
    )
  );
}
function Migrate({ vm }) {
  const clusterWide = !session.get()?.project;
  const { value } = useFetch(clusterWide ? `${vmPath(vm)}:explain` : void 0);
  const hosts3 = value?.hosts?.filter(({ fits, here }) => fits && !here) ?? [];
  const options2 = hosts3.map(({ host = "", freePpm = 0 }) => [host, t4.load(host, percent(1e6 - freePpm, 1e6))]);
  const fields6 = clusterWide ? [{ name: "host", label: t4.target, kind: "select", options: [["", t4.best], ...options2] }] : [];
  return a(
    ActionDialog,
    {
      title: t4.title(t4.verbs.migrate, vm.name ?? ""),
      verb: t4.verbs.migrate,
      fields: fields6,
      command: ({ host }) => novacron("vm migrate", [vm.name], { project: inProject(vm.project), to: host }),
      run: ({ host }) => send2("migrate", vm, { host }),
      children: [
        a("p", { children: vm.phase === "stopped" ? t4.moveDisks : t4.effects.migrate }),
        value && !options2.length && a("p", { class: "wrong", children: t4.noTarget })
      ]
    }
  );
}
var NAMES_SHOWN = 12;
var TYPED_CONFIRM_ABOVE = 50;
var BATCH_MAX = 1024;
var confirmationFor = (rows) => rows.length > TYPED_CONFIRM_ABOVE ? String(rows.length) : void 0;
var Names = ({ rows }) => a("p", { class: "names", children: t4.names(rows.slice(0, NAMES_SHOWN).map(({ name }) => name), rows.length - NAMES_SHOWN) });
var FORCED = { stop: "kill", reboot: "reset" };
function commands(action, vms3, selector2) {
  const byName2 = vms3.length <= TYPED_CONFIRM_ABOVE;
  const projects = [...groupBy(vms3, ({ project }) => project)];
  if (!byName2 && (!selector2 || projects.length > COMMANDS_MAX)) return void 0;
  const options2 = (project, { force: force2, now: now3 }) => ({ project: inProject(project), selector: byName2 ? void 0 : selector2, force: force2 === "true", now: now3 === "true" });
  return (values) => projects.map(([project, own2]) => novacron(`vm ${action}`, byName2 ? own2.map(({ name }) => name) : [], options2(project, values))).join("\n");
}
async function sendBatches(action, vms3, { force: force2, now: now3 }) {
  const outcomes = [];
  let sent = 0;
  try {
    while (sent < vms3.length) {
      const part = vms3.slice(sent, sent + BATCH_MAX).map(({ id: id2 }) => id2);
      outcomes.push(await change("POST", "/v1/projects/-/vms:act", { action: force2 === "true" ? FORCED[action] : action, vms: part, now: now3 === "true" || void 0 }));
      sent += part.length;
    }
  } catch (error) {
    if (!sent) throw error;
    new Task(`${t4.verbs[action]} ${text2.verbs.vms(vms3.slice(sent))}`).fail(errorMessage(error));
  }
  const options2 = { force: force2 === "true" || void 0, now: now3 === "true" || void 0 };
  followBatches(`${t4.verbs[action]} ${text2.verbs.vms(vms3.slice(0, sent))}`, outcomes, sent, (parts, task) => repeat(action, vms3, options2, parts, task));
}
function repeat(action, vms3, options2, parts, task) {
  const byName2 = new Map(parts.map((part) => [`${part.project}/${part.vm}`, part]));
  const partOf = ({ project, name }) => byName2.get(`${project}/${name}`);
  const act = async (vm) => {
    const part = partOf(vm);
    await completion(await (part?.status === "stuck" ? retried(part) : request(action, vms.get(vm.id) ?? vm, options2)));
  };
  forEach(task.label, vms3.filter(partOf), act, task);
}
function actOnMany(action, chosen, selector2) {
  const vms3 = chosen.filter((vm) => isAvailable(action, vm));
  const skipped = chosen.length - vms3.length;
  const retained = action === "delete" ? vms3.filter(isRetained).length : 0;
  openDialog(
    a(
      ActionDialog,
      {
        title: t4.title(t4.verbs[action], text2.verbs.vms(vms3)),
        verb: t4.verbs[action],
        danger: action === "delete",
        confirm: action === "delete" ? t4.many(vms3.length) : confirmationFor(vms3),
        fields: FORCED[action] ? [force] : retained ? [now2] : [],
        command: commands(action, vms3, skipped ? void 0 : selector2),
        run: (values) => sendBatches(action, vms3, values),
        children: [
          a("p", { children: retained ? t4.retained : t4.effects[action] }),
          retained > 0 && retained < vms3.length && a("p", { children: t4.notRetained(vms3.length - retained) }),
          a(Names, { rows: vms3 }),
          skipped > 0 && a("p", { class: "hint", children: t4.left(skipped) })
        ]
      }
    )
  );
}

// src/act/host.tsx
var t5 = text2.hosts;
var path = (host) => urlPath`/v1/hosts/${host.name}`;
async function send3(action, hosts3) {
  const label2 = `${text2.hostVerbs[action] ?? action} ${text2.verbs.hosts(hosts3)}`;
  const request2 = (host) => change("POST", `${path(host)}:${action}`);
  if (hosts3.length === 1 && hosts3[0]) follow(label2, await request2(hosts3[0]));
  else forEach(label2, hosts3, async (host) => completion(await request2(host)));
}
var reopen = (action, hosts3) => void send3(action, hosts3).catch((error) => showNotice(error.message));
var probe = (hosts3) => void change("POST", "/v1/operations:probe", { hosts: hosts3.map(({ name }) => name) }).then(
  ({ operation }) => navigate(urlPath`/operations/${operation}`),
  (error) => showNotice(error.message)
);
function cordon(hosts3) {
  const command5 = () => hosts3.map(({ name }) => novacron("host cordon", [name])).join("\n");
  openDialog(
    a(ActionDialog, { title: t5.cordonTitle(text2.verbs.hosts(hosts3)), verb: t5.cordon, command: hosts3.length > COMMANDS_MAX ? void 0 : command5, run: () => send3("cordon", hosts3), children: [
      a("p", { children: t5.cordonEffect }),
      hosts3.length > 1 && a(Names, { rows: hosts3 })
    ] })
  );
}
var drain = (host) => openDialog(a(Drain, { host }));
function Drain({ host }) {
  const { value } = useFetch(`${path(host)}:previewDrain`);
  const vms3 = value?.vms ?? [];
  const stay = vms3.filter(({ fate }) => fate === "stays");
  return a(ActionDialog, { title: t5.drainTitle(host.name ?? ""), verb: t5.drain, command: () => novacron("host drain", [host.name]), run: () => send3("drain", [host]), children: [
    a("p", { children: value ? t5.drainEffect(vms3.length - stay.length, stay.length) : text2.footer.connecting }),
    vms3.length > 0 && a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t5.preview, children: a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: text2.columns.name }),
        a("th", { children: t5.goesTo })
      ] }) }),
      a("tbody", { children: [...stay, ...vms3.filter(({ fate }) => fate !== "stays")].map((row) => a("tr", { children: [
        a("td", { children: row.vm }),
        a("td", { class: row.fate === "stays" ? "wrong" : "", children: row.fate === "stays" ? `${t5.stays}: ${row.reason}` : row.host || row.reason })
      ] }, `${row.project}/${row.vm}`)) })
    ] }) })
  ] });
}
function confirmDead(host) {
  const name = host.name ?? "";
  openDialog(
    a(ActionDialog, { title: t5.confirmTitle(name), verb: t5.confirm, danger: true, confirm: name, command: () => novacron("host confirm-dead", [name]), run: () => send3("confirmDead", [host]), children: a("p", { children: t5.confirmEffect }) })
  );
}
function removeHost(host) {
  const name = host.name ?? "";
  const run = async () => {
    await change("DELETE", path(host));
    navigate("/hosts");
  };
  openDialog(
    a(ActionDialog, { title: t5.removeTitle(name), verb: t5.remove, danger: true, confirm: name, command: () => novacron("host remove", [name]), run, children: a("p", { children: t5.removeEffect }) })
  );
}
function labelHost(host) {
  const before = host.labels ?? {};
  const parts = (typed) => {
    const set3 = fromLines(typed);
    return { set: set3, remove: Object.keys(before).filter((key) => !(key in set3)) };
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: t5.labelTitle(host.name ?? ""),
        verb: text2.form.save,
        fields: [{ name: "labels", label: text2.columns.labels, hint: t5.labelHint, kind: "area", value: toLines(before), path: "set" }],
        command: ({ labels: labels2 }) => {
          const { set: set3, remove: remove7 } = parts(labels2);
          return novacron("host label", [host.name, ...Object.entries(set3).map(([key, value]) => `${key}=${value}`), ...remove7.map((key) => `${key}-`)]);
        },
        run: ({ labels: labels2 }) => change("POST", `${path(host)}:label`, parts(labels2))
      }
    )
  );
}

// src/act/maintain.tsx
var t6 = text2.maintenance;
var POLL_MS2 = 2e3;
var WAIT_MAX_MS = 24 * 36e5;
var isUp = ({ status, awayMs }) => status === "ready" && !Number(awayMs ?? 0);
var Maintenance = class {
  constructor(names, label2) {
    this.names = names;
    this.task = new Task(label2);
  }
  names;
  task;
  done = 0;
  cancelled = false;
  async run() {
    for (const name of this.names) {
      try {
        await this.maintain(name);
        this.done++;
      } catch (error) {
        return this.task.fail(t6.stopped(name, this.done, this.names.length, errorMessage(error)), { address: urlPath`/hosts/${name}` });
      }
    }
    this.task.succeed();
  }
  async maintain(name) {
    const path9 = urlPath`/v1/hosts/${name}`;
    this.report(t6.draining(name));
    await this.expect(path9, "ready");
    await this.operate(`${path9}:drain`, t6.draining(name));
    await this.expect(path9, "drained");
    await this.awaitReboot(name, path9);
    this.report(t6.restoring(name));
    await this.operate(`${path9}:restore`, t6.restoring(name));
  }
  async operate(path9, step) {
    const describe2 = progressMeter();
    await completion(await change("POST", path9), (operation) => this.report([step, describe2(operation)].filter(Boolean).join(", ")));
  }
  async expect(path9, wanted) {
    const state3 = hostState(await get(path9));
    if (state3 !== wanted) throw new Error(t6.unexpected(state3));
  }
  /** Waits until the host was down and is up again, or is up and the user continues. Polls, because a hidden tab gets no events. */
  async awaitReboot(name, path9) {
    let [wasDown, confirmed] = [false, false];
    const proceed = () => void (confirmed = true);
    for (const end = Date.now() + WAIT_MAX_MS; Date.now() < end; await new Promise((wake) => setTimeout(wake, POLL_MS2))) {
      const host = await get(path9).catch(() => void 0);
      wasDown ||= host !== void 0 && !isUp(host);
      if (host && isUp(host) && (wasDown || confirmed)) return;
      this.report(wasDown ? t6.down(name) : t6.drained(name), wasDown ? [] : [[t6.proceed, proceed]]);
    }
    throw new Error(t6.timedOut);
  }
  /** Shows the current step. Throws if the user has cancelled, so that no further step begins; a running operation continues. */
  report(step, buttons = []) {
    if (this.cancelled) throw new Error(text2.results.cancelled);
    const cancel2 = () => void (this.cancelled = true);
    this.task.progress(`${text2.results.of(this.done + 1, this.names.length)}: ${step}`, { buttons: [...buttons, [text2.form.cancel, cancel2]] });
  }
};
function maintain(hosts3, selected) {
  const sorted2 = [...hosts3].sort((a4, b) => a4.name.localeCompare(b.name, void 0, { numeric: true }));
  const label2 = `${t6.verb} ${text2.verbs.hosts(hosts3)}`;
  const run = async () => void keepTabOpen(() => new Maintenance(sorted2.map(({ name }) => name), label2).run());
  openDialog(
    a(ActionDialog, { title: t6.title(label2, hosts3.length), verb: t6.verb, run, children: [
      a("p", { children: t6.effect }),
      a(Names, { rows: sorted2 }),
      selected > hosts3.length && a("p", { class: "hint", children: t6.skipped(selected - hosts3.length) }),
      a("p", { class: "hint", children: t6.keepOpen })
    ] })
  );
}

// src/ui/merge.ts
var displayValue = ({ options: options2, kind, value = "" }, typed = value) => kind === "check" ? typed === "true" ? text.merge.on : text.merge.off : options2?.find(([option]) => option === typed)?.[1] ?? (typed || text.merge.nothing);
function saveWithMerge({ shown: shown2, read: read2, fields: fields6, send: send5 }) {
  let base = shown2;
  return async (_2, typed) => {
    for (; ; ) {
      try {
        return void await send5(base, filled(fields6(base), typed));
      } catch (error) {
        if (!(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
      }
      const now3 = await read2();
      const before = new Map(fields6(base).map(({ name, value = "" }) => [name, value]));
      const conflicts = fields6(now3).filter(({ name, value = "" }) => name in typed && value !== before.get(name) && value !== typed[name]);
      base = now3;
      if (conflicts.length) throw new Error([...conflicts.map((field) => text.merge.both(field.label, displayValue(field), displayValue(field, typed[field.name]))), text.merge.again].join(" "));
    }
  };
}

// src/act/notes.tsx
var t7 = text2.notes;
function editNotes(shown2, { path: path9, notes, body, verb, project }) {
  const fields6 = (row) => [{ name: "description", label: t7.title, kind: "prose", hint: t7.hint, value: notes(row) ?? "" }];
  const send5 = (row, { description = "" }) => change("PATCH", path9, body(row, description.trim()));
  openDialog(
    a(
      ActionDialog,
      {
        title: t7.of(shown2.name),
        verb: text2.form.save,
        large: true,
        fields: fields6(shown2),
        command: ({ description = "" }) => novacron(verb, [shown2.name], { project, description: description.trim() || null }),
        run: saveWithMerge({ shown: shown2, read: () => get(path9), fields: fields6, send: send5 })
      }
    )
  );
}
var editVmNotes = (vm) => editNotes(vm, { path: vmPath(vm), notes: ({ spec }) => spec.description, body: ({ spec, etag }, description) => ({ spec: { ...spec, description }, etag, exact: true }), verb: "vm update", project: inProject(vm.project) });
var editHostNotes = (host) => editNotes(host, { path: urlPath`/v1/hosts/${host.name}`, notes: ({ description }) => description, body: (_2, description) => ({ description }), verb: "host update" });
var editProjectNotes = (project) => editNotes(project, { path: urlPath`/v1/projects/${project.name}`, notes: ({ description }) => description, body: ({ etag }, description) => ({ description, etag }), verb: "project update" });

// src/act/verb.ts
function whyNot({ obstacle: obstacle2 }, rows) {
  const reasons = rows.map((row) => obstacle2?.(row) || void 0);
  return reasons.includes(void 0) ? void 0 : reasons[0];
}
var one = (act) => ([row]) => row && act(row);

// src/act/host-verbs.ts
var t8 = text2.hosts;
var why = text2.obstacles;
var allowed = () => hasRole("admin", "cluster");
var unless = (test2) => (host) => !test2(host) && why.state(hostState(host));
var isOpen = ({ schedule }) => schedule === "open";
var isDrained = ({ schedule }) => schedule === "drained" || schedule === "draining";
var isLost = ({ status }) => status === "lost";
var notMaintainable = (host) => isZone(host) ? why.zone : unless((host2) => hostState(host2) === "ready")(host);
var HOST_VERBS = [
  { id: "confirm", label: t8.confirm, allowed, obstacle: unless(isUnfenced), run: one(confirmDead) },
  { id: "uncordon", label: t8.uncordon, allowed, many: true, obstacle: unless((host) => !isOpen(host)), run: (hosts3) => reopen("uncordon", hosts3.filter((host) => !isOpen(host))) },
  { id: "restore", label: t8.restore, allowed, obstacle: unless(isDrained), run: (hosts3) => reopen("restore", hosts3) },
  { id: "cordon", label: t8.cordon, allowed, many: true, obstacle: unless(isOpen), run: (hosts3) => cordon(hosts3.filter(isOpen)) },
  { id: "drain", label: t8.drain, allowed, obstacle: unless((host) => !isLost(host) && !isDrained(host)), run: one(drain) },
  { id: "maintain", label: text2.maintenance.verb, allowed, many: true, obstacle: notMaintainable, run: (hosts3) => maintain(hosts3.filter((host) => !notMaintainable(host)), hosts3.length) },
  { id: "check", label: t8.probe, allowed, many: true, obstacle: unless((host) => !isLost(host)), run: (hosts3) => probe(hosts3.filter((host) => !isLost(host))) },
  { id: "label", label: text2.columns.labels, allowed, run: one(labelHost) },
  { id: "notes", label: text2.notes.title, allowed, run: one(editHostNotes) },
  { id: "silence", label: text2.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name }) => silence({ name })) },
  { id: "remove", label: t8.remove, allowed, danger: true, obstacle: (host) => unless(isLost)(host) || Boolean(host.vms) && why.hasVms, run: one(removeHost) }
];

// src/pages/vm/devices.ts
var t9 = text.devices;
var deviceFields = ({ firmware, tpm, diskBus } = {}) => [
  { name: "firmware", label: t9.firmware, kind: "select", options: t9.firmwares, value: firmware || "bios" },
  { name: "diskBus", label: t9.diskBus, kind: "select", options: t9.buses, value: diskBus || "virtio" },
  { name: "tpm", label: t9.tpm, kind: "check", value: tpm ? "true" : "" }
];
var toDevices = ({ firmware, diskBus, tpm }) => ({ firmware, diskBus, tpm: tpm === "true" });

// src/pages/create/nics.ts
var NICS = [/^[^\s,=]+([\s,]+([^\s,=]+|(address|mac|allow)=[^\s,=]+|bandwidth=\d{1,6}[mg]bit))*[\s,]*$/, text.form.noNics];
var nicText = ({ network, address: address2, mac, allowed: allowed3 = [], bandwidthMbit }) => [network, address2 && `address=${address2}`, mac && `mac=${mac}`, ...allowed3.map((prefix) => `allow=${prefix}`), bandwidthMbit && `bandwidth=${bandwidthMbit}mbit`].filter(Boolean).join();
function toNics(typed) {
  const nics = [];
  for (const word of words(typed)) {
    const [[name, value], nic] = [word.split("="), nics.at(-1)];
    if (value === void 0 || !nic) nics.push({ network: word });
    else if (name === "allow") nic.allowed = [...nic.allowed ?? [], value];
    else if (name === "bandwidth") nic.bandwidthMbit = (parseInt(value) || 0) * (value.endsWith("gbit") ? 1e3 : 1);
    else if (name === "address" || name === "mac") nic[name] = value;
  }
  return nics;
}

// src/pages/create/fields.ts
var f = text2.create.fields;
var HINTED_NETWORKS_MAX = 8;
var defaultValues = ({ vcpus, memoryMib, nics, failoverInPool }, { pool, host, tpm }) => ({
  vcpus: String(vcpus),
  memory: sizeInput(memoryMib),
  network: nics?.map(({ network }) => network).join(" ") ?? "",
  failover: pool && !host && !tpm ? failoverInPool : "stay"
});
var named = (rows) => rows.map(({ name = "" }) => [name, name]);
var any = ["", text2.create.any];
function groups({ projects = [], images = [], hosts: hosts3 = [], providers = [], networks = [], bridges = [], initial = {} }) {
  const pools = [...new Set(hosts3.flatMap((host) => host.pools ?? []))].sort();
  const names = [.../* @__PURE__ */ new Set(["nat", ...networks.map(({ name }) => name)])];
  const suggestions = [...names, ...[.../* @__PURE__ */ new Set([...bridges, ...hosts3.flatMap((host) => host.bridges ?? [])])].sort().map((bridge) => `bridge:${bridge}`)];
  return [
    {
      id: "what",
      title: "",
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "web" },
        { name: "project", label: text2.columns.project, kind: "select", options: named(projects), value: initial.project },
        { name: "image", label: f.image, kind: "select", options: [["", text2.create.choose], ...named(images)], required: true, value: initial.image },
        { name: "vcpus", label: f.vcpus, kind: "number", required: true, value: initial.vcpus },
        { name: "memory", label: f.memory, kind: "size", required: true, value: initial.memory, path: "memoryMib" },
        { name: "rootDisk", label: f.rootDisk, kind: "size", placeholder: f.rootDiskHint, path: "rootDiskMib" },
        { name: "sshKeys", label: f.sshKeys, kind: "keys", hint: f.sshKeysHint, value: initial.sshKeys, path: "userData" },
        { name: "until", label: f.until, hint: f.untilHint, format: [/^(\d{1,6}(\.\d+)?[smhd]|\d{4}-.+)$/, text2.form.noEnd] }
      ]
    },
    {
      id: "more",
      title: text2.create.more,
      fields: [
        { name: "network", label: f.network, hint: f.networkHint(names.slice(0, HINTED_NETWORKS_MAX)), suggestions, format: NICS, value: initial.network, path: "nics" },
        { name: "publish", label: f.publish, hint: f.publishHint },
        { name: "disks", label: f.disks, hint: f.disksHint, placeholder: "100G" },
        ...deviceFields(),
        { name: "labels", label: f.labels, kind: "area", hint: f.labelsHint, path: "spec.labels" },
        { name: "description", label: text2.notes.title, kind: "prose" },
        { name: "userData", label: f.userData, kind: "area", hint: f.userDataHint },
        { name: "protected", label: f.protected, kind: "check", path: "deletionProtection" },
        { name: "stopped", label: f.stopped, kind: "check" }
      ]
    },
    {
      id: "failing",
      title: text2.create.failing,
      fields: [
        { name: "failover", label: f.failover, kind: "select", options: text2.create.failovers, value: initial.failover },
        { name: "runPolicy", label: f.runPolicy, kind: "select", options: text2.create.runPolicies, value: "on_failure" },
        { name: "priority", label: f.priority, kind: "number", hint: f.priorityHint, path: "failoverPriority" }
      ]
    },
    {
      id: "where",
      title: text2.create.where,
      fields: [
        { name: "countries", label: f.countries, hint: f.countriesHint },
        { name: "attested", label: f.attested, hint: f.attestedHint },
        { name: "latency", label: f.latency, kind: "area", hint: f.latencyHint, format: MILLISECONDS, path: "latencyMs" },
        { name: "pool", label: f.pool, kind: "select", options: [["", f.noPool], ...pools.map((pool) => [pool, pool])] },
        { name: "host", label: f.host, kind: "select", options: [any, ...named(hosts3)], path: "spec.host" },
        { name: "hostLabels", label: f.hostLabels, kind: "area", hint: f.labelsHint },
        { name: "near", label: f.near, kind: "area", hint: f.labelsHint },
        { name: "apartFrom", label: f.apartFrom, kind: "area", hint: f.labelsHint },
        { name: "preferApartFrom", label: f.preferApartFrom, kind: "area", hint: f.labelsHint },
        { name: "domain", label: f.domain, hint: f.domainHint },
        { name: "scoring", label: f.scoring, kind: "select", options: text2.create.scorings, value: "spread" }
      ]
    },
    {
      id: "rent",
      title: text2.create.rent,
      fields: [
        { name: "price", label: f.price, kind: "number", hint: f.priceHint, path: "spec.rent" },
        { name: "provider", label: f.provider, kind: "select", options: [any, ...named(providers)] },
        { name: "region", label: f.region }
      ]
    }
  ];
}
var ifFilled = (value, typed = "") => typed.trim() ? value : void 0;
function userData({ userData: userData2 = "", sshKeys = "" }) {
  if (userData2.trim()) return userData2;
  const keys = sshKeys.split("\n").map((key) => key.trim()).filter(Boolean);
  return keys.length ? `#cloud-config
ssh_authorized_keys: ${JSON.stringify(keys)}
` : void 0;
}
function until(typed = "") {
  const end = new Date(Date.now() + toMs(typed));
  return Number.isNaN(end.getTime()) ? typed.trim() || void 0 : end.toISOString();
}
function toSpec(v2) {
  const spec = {
    vcpus: Number(v2.vcpus) || 0,
    memoryMib: toMib(v2.memory ?? "") || 0,
    image: v2.image,
    rootDiskMib: ifFilled(toMib(v2.rootDisk ?? ""), v2.rootDisk),
    disks: ifFilled((v2.disks ?? "").split(/[\s,]+/).filter(Boolean).map((size3) => ({ sizeMib: toMib(size3) || 0 })), v2.disks),
    nics: ifFilled(toNics(v2.network), v2.network),
    publish: ifFilled(words(v2.publish), v2.publish),
    ...toDevices(v2),
    labels: fromLines(v2.labels),
    userData: userData(v2),
    description: v2.description?.trim() || void 0,
    deletionProtection: v2.protected === "true",
    failover: v2.failover,
    runPolicy: v2.runPolicy,
    failoverPriority: ifFilled(Number(v2.priority), v2.priority),
    pool: v2.pool,
    host: v2.host,
    until: until(v2.until),
    placement: {
      hostLabels: fromLines(v2.hostLabels),
      near: fromLines(v2.near),
      apartFrom: fromLines(v2.apartFrom),
      domain: v2.domain,
      scoring: v2.scoring,
      // During an upgrade, an older node refuses these fields even if they are empty.
      countries: ifFilled(words(v2.countries), v2.countries),
      attested: ifFilled(words(v2.attested), v2.attested),
      preferApartFrom: ifFilled(fromLines(v2.preferApartFrom), v2.preferApartFrom),
      latencyMs: ifFilled(fromNumberPairs(v2.latency), v2.latency)
    },
    rent: ifFilled({ priceMaxMicrosPerHour: String(Math.round(Number(v2.price) * 1e6)), provider: v2.provider, region: v2.region }, v2.price)
  };
  return spec;
}

// src/pages/networks/data.ts
var useNetworks = (project = "-") => useList(listPath(project, "networks"), "networks", ["network", "vm"]);
var useFirewalls = (project = "-") => useList(listPath(project, "firewalls"), "firewalls", ["firewall", "vm"]);
var useAddresses = (project = "-") => useList(listPath(project, "addresses"), "addresses", ["address", "vm"]);
var usePools = () => useList("/v1/address-pools?page.pageSize=1000", "pools", ["address pool", "address"]);
var useProjects = () => useList("/v1/projects?page.pageSize=1000", "projects", ["project"]);
var networkPage = (project, name) => urlPath`/networks/${project}/${name}`;
var namedIn = (tab, project = "", name = "") => urlPath`/networks/${tab}?q=${`project:${project} name:${name}`}`;
var nameIn = (project, other) => other.project === project ? other.name : `${other.project}/${other.name}`;
var pairs = (labels2 = {}) => Object.entries(labels2).map((pair) => pair.join("="));
var selects = (project, labels2 = {}, vm) => vm.project === project && Boolean(vm.nicAddresses) && Object.entries(labels2).every(([key, value]) => vm.spec.labels?.[key] === value);
var ruleText = ({ to, ports = [], from, fromPrefixes = [] }) => text2.firewalls.rule(pairs(to), ports, from && pairs(from.labels), fromPrefixes);
var connectedNames = (vms3, project) => [...new Set(vms3.filter((vm) => vm.nicAddresses && (!project || vm.project === project)).map(({ name }) => name))].sort();

// src/pages/vm/change.tsx
var FIXED = ["name", "project", "image", "sshKeys", "disks", "userData", "stopped", "pool", "description"];
var valuesOf = (spec) => ({
  vcpus: String(spec.vcpus ?? 1),
  memory: sizeInput(spec.memoryMib),
  rootDisk: spec.rootDiskMib ? sizeInput(spec.rootDiskMib) : "",
  network: spec.nics?.map(nicText).join(" ") ?? "",
  publish: spec.publish?.join(" ") ?? "",
  firmware: spec.firmware || "bios",
  diskBus: spec.diskBus || "virtio",
  tpm: spec.tpm ? "true" : "",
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
  region: spec.rent?.region ?? ""
});
var HINTS = { vcpus: text.vm.nextStart, memory: text.vm.nextStart, rootDisk: text.vm.grows };
function groupsOf(options2, spec = {}) {
  const values = valuesOf(spec);
  const all = groups(options2).map((group) => ({
    ...group,
    fields: group.fields.filter(({ name }) => !FIXED.includes(name)).map((field) => ({ ...field, value: values[field.name], hint: HINTS[field.name] ?? field.hint }))
  }));
  return all.filter(({ fields: fields6 }) => fields6.length);
}
var fieldsOf = (spec) => groupsOf({}, spec).flatMap(({ fields: fields6 }) => fields6);
function changed(spec, values) {
  const { image: _2, pool: __, disks: ___, userData: ____, description: _____, nics, rent, ...own2 } = toSpec(values);
  return { ...spec, ...own2, nics: nics ?? [], rent: rent && { ...spec.rent, ...rent } };
}
function needsExact({ until: until2, placement, publish, nics } = {}) {
  const hasNicOptions = nics?.some((nic) => nicText(nic) !== nic.network);
  return until2 || publish || hasNicOptions || placement?.countries || placement?.attested || placement?.latencyMs || placement?.preferApartFrom ? true : void 0;
}
function labels(before = {}, typed) {
  const now3 = fromLines(typed);
  const set3 = Object.entries(now3).filter(([key, value]) => before[key] !== value);
  return [...set3.map(([key, value]) => `${key}=${value}`), ...Object.keys(before).filter((key) => !(key in now3)).map((key) => `${key}-`)];
}
function command(vm, v2) {
  const spec = vm.spec ?? {};
  const before = valuesOf(spec);
  const option = (name, none = null, value = v2[name]) => v2[name] === before[name] ? void 0 : value || none;
  const list = (name, items = words(v2[name])) => v2[name] === before[name] ? void 0 : v2[name] ? items : "none";
  return novacron("vm update", [vm.name], {
    project: inProject(vm.project),
    vcpus: option("vcpus"),
    memory: toMib(v2.memory ?? "") === spec.memoryMib ? void 0 : v2.memory,
    "root-disk": option("rootDisk", "0"),
    nic: list("network", toNics(v2.network).map(nicText)),
    publish: list("publish"),
    firmware: option("firmware"),
    "disk-bus": option("diskBus"),
    tpm: option("tpm", "false"),
    label: labels(spec.labels, v2.labels),
    "deletion-protection": option("protected", "false"),
    failover: option("failover"),
    "run-policy": option("runPolicy"),
    "failover-priority": option("priority", "50"),
    host: option("host"),
    "host-label": labels(spec.placement?.hostLabels, v2.hostLabels),
    near: labels(spec.placement?.near, v2.near),
    "apart-from": labels(spec.placement?.apartFrom, v2.apartFrom),
    "prefer-apart-from": labels(spec.placement?.preferApartFrom, v2.preferApartFrom),
    where: list("countries"),
    attested: list("attested"),
    latency: labels(fromLines(before.latency), words(v2.latency).join()),
    until: option("until", "none"),
    domain: option("domain"),
    scoring: option("scoring"),
    rent: option("price", "none", `${v2.price}/h`.replace(/^\/h$/, "")),
    provider: v2.price ? option("provider") : void 0,
    region: v2.price ? option("region") : void 0
  });
}
function Change({ vm, preset }) {
  const clusterWide = !session.get()?.project;
  const machines = useRows(hosts);
  const providers = useFetch(clusterWide ? "/v1/providers" : void 0).value?.providers ?? [];
  const options2 = { hosts: machines, providers, networks: useNetworks(vm.project) };
  const [first, ...more] = groupsOf(options2, vm.spec);
  const path9 = vmPath(vm);
  const [save] = s(
    () => saveWithMerge({
      shown: vm,
      read: () => get(path9),
      fields: ({ spec }) => groupsOf(options2, spec).flatMap(({ fields: fields6 }) => fields6),
      send: ({ spec, etag }, values) => change("PATCH", path9, { spec: changed(spec ?? {}, values), etag, exact: needsExact(spec) })
    })
  );
  return a(ActionDialog, { title: text.vm.changeTitle(vm.name ?? ""), verb: text.form.save, fields: first?.fields, groups: more, preset, command: (values) => command(vm, values), run: save });
}
var changeVm = (vm, preset) => openDialog(a(Change, { vm, preset }));

// src/act/disk.tsx
var t10 = text2.volumes;
var s2 = text2.snapshots;
var label = (kind, name = "") => `${text2.kinds[kind] ?? kind} ${name}`;
var path2 = ({ project, name }) => urlPath`/v1/projects/${project}/volumes/${name}`;
var snapshots = ({ project, name }) => urlPath`/v1/projects/${project}/vms/${name}/snapshots`;
function createVolume(projects, pools) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t10.add,
        verb: t10.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "project", label: text2.columns.project, kind: "select", options: projects.map((name) => [name, name]), value: projects.includes("default") ? "default" : projects[0] },
          { name: "pool", label: t10.pool, kind: "select", options: [["", t10.noPool], ...pools.map((name) => [name, name])] },
          { name: "size", label: t10.size, kind: "size", required: true, value: "10G", path: "sizeMib" },
          { name: "deleteWithVm", label: t10.deleteWithVm, kind: "check" }
        ],
        command: (v2) => novacron("volume create", [v2.name], { project: inProject(v2.project), size: v2.size, pool: v2.pool, "delete-with-vm": v2.deleteWithVm === "true" }),
        run: (v2) => change("POST", urlPath`/v1/projects/${v2.project}/volumes`, { name: v2.name, sizeMib: toMib(v2.size ?? ""), pool: v2.pool, deleteWithVm: v2.deleteWithVm === "true" }),
        children: a("p", { children: t10.what })
      }
    )
  );
}
function attach(volumes, vms3) {
  const [volume, vm] = [volumes[0]?.name ?? "", vms3[0]?.name ?? ""];
  const project = volumes[0]?.project;
  openDialog(
    a(
      ActionDialog,
      {
        title: volumes.length === 1 ? t10.attachTitle(volume) : t10.attachTo(vm),
        verb: t10.attach,
        fields: [
          { name: "volume", label: t10.volume, kind: "select", options: volumes.map(({ name = "" }) => [name, name]), value: volume },
          { name: "vm", label: "VM", kind: "select", options: vms3.map(({ name = "" }) => [name, name]), value: vm }
        ],
        command: ({ vm: vm2, volume: volume2 }) => novacron("vm attach", [vm2, volume2], { project: inProject(project) }),
        run: async ({ vm: vm2, volume: volume2 }) => follow(label("attach", volume2), await change("POST", urlPath`/v1/projects/${project}/volumes/${volume2}` + ":attach", { vm: vm2 })),
        children: a("p", { children: t10.attachEffect })
      }
    )
  );
}
function detach(volume) {
  const { name = "", vm, project } = volume;
  openDialog(
    a(
      ActionDialog,
      {
        title: t10.detachTitle(name),
        verb: t10.detach,
        command: () => novacron("vm detach", [vm, name], { project: inProject(project) }),
        run: async () => follow(label("detach", name), await change("POST", `${path2(volume)}:detach`)),
        children: a("p", { children: t10.detachEffect })
      }
    )
  );
}
function grow(volume) {
  const { name = "", project } = volume;
  const fields6 = ({ sizeMib }) => [{ name: "size", label: t10.size, kind: "size", required: true, value: sizeInput(sizeMib), path: "sizeMib" }];
  const read2 = () => get(path2(volume));
  openDialog(
    a(
      ActionDialog,
      {
        title: t10.growTitle(name),
        verb: t10.grow,
        fields: fields6(volume),
        command: ({ size: size3 }) => novacron("volume resize", [name, size3], { project: inProject(project) }),
        run: saveWithMerge({ shown: volume, read: read2, fields: fields6, send: ({ etag }, { size: size3 = "" }) => change("PATCH", path2(volume), { sizeMib: toMib(size3), etag }) }),
        children: a("p", { children: t10.growHint })
      }
    )
  );
}
function deleteVolume(volume) {
  const { name = "", project, sizeMib } = volume;
  openDialog(
    a(ActionDialog, { title: t10.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("volume delete", [name], { project: inProject(project) }), run: () => change("DELETE", path2(volume)), children: a("p", { children: t10.deleteEffect(mib(sizeMib)) }) })
  );
}
var defaultName = () => (/* @__PURE__ */ new Date()).toISOString().slice(0, 16).replace(/[T:]/g, "-");
var snapshotFields = () => [
  { name: "name", label: text2.columns.name, required: true, value: defaultName() },
  { name: "mustFreeze", label: s2.mustFreeze, hint: s2.mustFreezeHint, kind: "check" }
];
function takeSnapshot(vm) {
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.takeTitle(vm.name),
        verb: s2.take,
        fields: snapshotFields(),
        command: ({ name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" }),
        run: async ({ name, mustFreeze }) => follow(s2.named(name, vm.name), await change("POST", snapshots(vm), { name, mustFreeze: mustFreeze === "true" })),
        children: a("p", { children: s2.takeEffect })
      }
    )
  );
}
function rollBack({ vm = "", name = "", project = "", skippedVolumes = [] }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.rollBackTitle(vm, name),
        verb: s2.rollBack,
        danger: true,
        confirm: vm,
        command: () => novacron("vm rollback", [vm, name], { project: inProject(project) }),
        run: async () => follow(label("rollback", vm), await change("POST", `${snapshots({ project, name: vm })}${urlPath`/${name}`}:rollBack`)),
        children: [
          a("p", { children: s2.rollBackEffect }),
          skippedVolumes.map((volume) => a("p", { children: a("strong", { children: s2.rollBackSkips(volume.name ?? "", volume.message ?? "") }) }, volume.name))
        ]
      }
    )
  );
}
function deleteSnapshot({ vm = "", name = "", project = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.deleteTitle(name),
        verb: text2.form.delete,
        danger: true,
        command: () => novacron("snapshot delete", [vm, name], { project: inProject(project) }),
        run: () => change("DELETE", `${snapshots({ project, name: vm })}${urlPath`/${name}`}`),
        children: a("p", { children: s2.deleteEffect })
      }
    )
  );
}

// src/act/vm-copy.tsx
var t11 = text2.copies;
var v = text2.verbs;
var title = text2.vmActions.title;
var METRICS_ADDRESS = "metrics-address";
var create = (project, body) => change("POST", urlPath`/v1/projects/${project}/vms`, body);
var plan = async (wanted) => (await post("/v1/vms:plan", { vms: [wanted] })).vms?.[0];
var stopped = { name: "stopped", label: text2.create.fields.stopped, kind: "check" };
function nextName({ project, name }) {
  const [, stem = `${name}-`, digits = "1"] = /^(.*\D)(\d{1,9})$/.exec(name) ?? [];
  for (let number2 = Number(digits) + 1; ; number2++) {
    const next = stem + String(number2).padStart(digits.length, "0");
    if (!vmNamed(project, next)) return next;
  }
}
function rename(vm) {
  const run = async ({ newName = "" }) => follow(`${v.rename} ${text2.history.arrow(vm.name, newName)}`, await change("POST", `${vmPath(vm)}:rename`, { newName }));
  openDialog(
    a(
      ActionDialog,
      {
        title: `${v.rename} ${vm.name}`,
        verb: v.rename,
        fields: [{ name: "newName", label: t11.newName, required: true, value: vm.name }],
        command: ({ newName }) => novacron("vm rename", [vm.name, newName], { project: inProject(vm.project) }),
        run,
        children: a("p", { children: t11.renameEffect })
      }
    )
  );
}
var mayHaveAddresses = ({ networkConfig = "" }) => networkConfig.includes("address");
function cloneSpec(spec) {
  const { [METRICS_ADDRESS]: _2, ...labels2 } = spec.labels ?? {};
  const nics = spec.nics?.map(({ network, bandwidthMbit }) => ({ network, bandwidthMbit }));
  return { ...spec, labels: labels2, nics, publish: void 0, deletionProtection: false, until: void 0, networkConfig: mayHaveAddresses(spec) ? void 0 : spec.networkConfig };
}
async function finishClone(vm, name, snapshot, taken2, isStopped) {
  const task = new Task(t11.cloning(vm.name, name));
  const errors = [];
  try {
    task.progress(t11.takingSnapshot);
    await completion(taken2);
    task.progress(t11.creating);
    const wanted = { name, spec: cloneSpec(vm.spec), from: { vm: vm.id, snapshot } };
    const planned = await plan({ ...wanted, project: vm.project });
    if (planned?.action === "create" && planned.message) errors.push(planned.message, vm.spec.pool ? t11.needsPool : t11.needsHost);
    else await completion(await create(vm.project, { ...wanted, stopped: isStopped }));
  } catch (error) {
    errors.push(errorMessage(error));
  }
  try {
    await completion(await change("DELETE", `${vmPath(vm)}/snapshots/${snapshot}`));
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 404)) errors.push(t11.leftover(snapshot, errorMessage(error)));
  }
  if (errors.length) task.fail(errors.join(". "), { address: urlPath`/vms/${vm.project}/${vm.name}/disks` });
  else task.succeed(void 0, { address: urlPath`/vms/${vm.project}/${name}` });
}
function clone(vm) {
  const run = async ({ name = "", stopped: stopped2 = "" }) => {
    await checkPlan(vm.project, name, cloneSpec(vm.spec));
    const snapshot = `clone-${Date.now()}`;
    const taken2 = await change("POST", `${vmPath(vm)}/snapshots`, { name: snapshot });
    void keepTabOpen(() => finishClone(vm, name, snapshot, taken2, stopped2 === "true"));
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: `${v.clone} ${vm.name}`,
        verb: v.clone,
        fields: [{ name: "name", label: t11.newName, required: true, value: nextName(vm) }, stopped],
        command: ({ name, stopped: stopped2 }) => novacron("vm clone", [vm.name, name], { project: inProject(vm.project), stopped: stopped2 === "true" }),
        run,
        children: a("p", { children: [t11.cloneEffect, mayHaveAddresses(vm.spec) && t11.cloneNetwork, vm.spec.userData && t11.cloneUserData].filter(Boolean).join(" ") })
      }
    )
  );
}
async function checkPlan(project, name, spec) {
  if (vmNamed(project, name)) throw ApiError.invalid("name", t11.taken);
  const planned = await plan({ name, project, spec });
  if (planned?.action === "refused") throw new ApiError(400, planned.message ?? "");
}
function Rebuild({ vm }) {
  const images = useFetch("/v1/images?page.pageSize=1000").value?.images ?? [];
  const names = new Set(images.filter(({ project }) => !project || project === vm.project).map(({ name }) => name));
  return a(
    ActionDialog,
    {
      title: title(v.rebuild, vm.name),
      verb: v.rebuild,
      danger: true,
      confirm: vm.name,
      fields: [{ name: "image", label: text2.create.fields.image, kind: "select", options: [...names].map((name) => [name, name]), value: vm.spec.image }],
      command: ({ image }) => novacron("vm rebuild", [vm.name], { project: inProject(vm.project), image }),
      run: async ({ image }) => follow(`${v.rebuild} ${vm.name}`, await change("POST", `${vmPath(vm)}:rebuild`, { image })),
      children: a("p", { children: t11.rebuildEffect })
    }
  );
}
var rebuild = (vm) => openDialog(a(Rebuild, { vm }));
function createAgain(last) {
  const run = async ({ name: name2 = "", stopped: stopped2 = "" }) => {
    follow(`${text2.create.verb} ${name2}`, await create(last.project, { name: name2, spec: { ...last.spec, until: void 0 }, stopped: stopped2 === "true" }));
    navigate(urlPath`/vms/${last.project}/${name2}`);
  };
  const name = vmNamed(last.project, last.name) ? nextName(last) : last.name;
  openDialog(
    a(ActionDialog, { title: t11.again(last.name), verb: text2.create.verb, fields: [{ name: "name", label: text2.columns.name, required: true, value: name }, stopped], run, children: a("p", { children: t11.againEffect }) })
  );
}

// src/act/vm-edits.tsx
var t12 = text2.edits;
var ATTEMPTS_MAX = 3;
async function editSpec(shown2, edit) {
  for (let vm = shown2, attempt = 1; ; vm = await get(vmPath(vm)), attempt++) {
    try {
      return void await change("PATCH", vmPath(vm), { spec: { ...vm.spec, ...edit(vm.spec) }, etag: vm.etag });
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
    }
  }
}
function openEdit(vms3, { title: title2, verb = text2.form.save, fields: fields6, command: command5, apply }) {
  const run = async (values) => {
    if (vms3.length > 1 || !vms3[0]) return forEach(title2, vms3, (vm) => apply(vm, values));
    await apply(vms3[0], values);
    new Task(title2).succeed();
  };
  openDialog(
    a(ActionDialog, { title: title2, verb, fields: fields6, confirm: confirmationFor(vms3), command: vms3.length > COMMANDS_MAX ? void 0 : (values) => vms3.map((vm) => command5(vm, values)).join("\n"), run, children: vms3.length > 1 && a(Names, { rows: vms3 }) })
  );
}
var update = (vm, options2) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...options2 });
var editLabels = (vms3) => openEdit(vms3, {
  title: t12.labels(text2.verbs.vms(vms3)),
  fields: [
    { name: "set", label: t12.set, kind: "area", hint: text2.create.fields.labelsHint, path: "labels" },
    { name: "remove", label: t12.remove, hint: t12.removeHint([...new Set(vms3.flatMap(({ spec }) => Object.keys(spec.labels ?? {})))]) }
  ],
  command: (vm, { set: set3, remove: remove7 }) => update(vm, { label: [...words(remove7).map((key) => `${key}-`), ...Object.entries(fromLines(set3)).map((pair) => pair.join("="))] }),
  apply: (vm, { set: set3, remove: remove7 }) => editSpec(vm, ({ labels: labels2 = {} }) => ({ labels: { ...Object.fromEntries(Object.entries(labels2).filter(([key]) => !words(remove7).includes(key))), ...fromLines(set3) } }))
});
var editProtection = (vms3) => openEdit(vms3, {
  title: t12.protection(text2.verbs.vms(vms3)),
  fields: [{ name: "on", label: text2.vm.protected, kind: "select", options: [["true", text2.merge.on], ["false", text2.merge.off]], value: String(!vms3.every(({ spec }) => spec.deletionProtection)) }],
  command: (vm, { on }) => update(vm, { "deletion-protection": on }),
  apply: (vm, { on }) => editSpec(vm, () => ({ deletionProtection: on === "true" }))
});
var editFailover = (vms3) => openEdit(vms3, {
  title: t12.failover(text2.verbs.vms(vms3)),
  fields: [{ name: "failover", label: text2.create.fields.failover, kind: "select", options: text2.create.failovers, value: vms3[0]?.spec.failover || "stay" }],
  command: (vm, { failover }) => update(vm, { failover }),
  apply: (vm, { failover }) => editSpec(vm, () => ({ failover }))
});
var takeSnapshots = (vms3) => openEdit(vms3, {
  title: t12.snapshot(text2.verbs.vms(vms3)),
  verb: text2.snapshots.take,
  fields: snapshotFields(),
  command: (vm, { name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" }),
  apply: async (vm, { name, mustFreeze }) => completion(await change("POST", `${vmPath(vm)}/snapshots`, { name, mustFreeze: mustFreeze === "true" }))
});

// src/act/vm-verbs.ts
var t13 = text2.verbs;
var why2 = text2.obstacles;
var allowed2 = () => hasRole("operator");
var power = (id2) => ({
  id: id2,
  label: text2.vmActions.verbs[id2],
  allowed: allowed2,
  many: true,
  danger: id2 === "delete",
  obstacle: (vm) => obstacle(id2, vm),
  run: (vms3) => vms3.length === 1 && vms3[0] ? actOn(id2, vms3[0]) : actOnMany(id2, vms3)
});
var needs = (capability) => (vm) => !vm.host ? why2.noHost : !supports(vm, capability) && why2.unsupported(Boolean(vm.rental));
var busy = ({ operation }) => Boolean(operation) && why2.busy;
var noSnapshot = (vm) => needs("disks")(vm) || busy(vm);
var VM_VERBS = [
  ...VM_ACTIONS.filter((id2) => id2 !== "delete").map(power),
  { id: "console", label: text2.vm.console, allowed: allowed2, obstacle: ({ host }) => !host && why2.noHost, run: one((vm) => navigate(urlPath`/vms/${vm.project}/${vm.name}/console`)) },
  { id: "change", label: text2.vm.change, allowed: allowed2, run: one((vm) => changeVm(vm)) },
  { id: "label", label: text2.columns.labels, allowed: allowed2, many: true, run: editLabels },
  { id: "notes", label: text2.notes.title, allowed: allowed2, run: one(editVmNotes) },
  { id: "protect", label: t13.protect, allowed: allowed2, many: true, run: editProtection },
  { id: "failover", label: text2.vm.failover, allowed: allowed2, many: true, run: editFailover },
  { id: "snapshot", label: t13.snapshot, allowed: allowed2, many: true, obstacle: noSnapshot, run: (vms3) => vms3.length === 1 && vms3[0] ? takeSnapshot(vms3[0]) : takeSnapshots(vms3) },
  { id: "silence", label: text2.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name, project }) => silence({ name, project })) },
  { id: "rename", label: t13.rename, allowed: allowed2, obstacle: busy, run: one(rename) },
  { id: "clone", label: t13.clone, allowed: allowed2, obstacle: noSnapshot, run: one(clone) },
  {
    id: "rebuild",
    label: t13.rebuild,
    allowed: allowed2,
    danger: true,
    obstacle: (vm) => vm.spec.deletionProtection && why2.protected || vm.adopted && why2.adopted || needs("rebuild")(vm) || busy(vm),
    run: one(rebuild)
  },
  power("delete")
];

// src/act/menus.tsx
function VerbMenu({ title: title2, verbs, rows: opened, cache: cache2, at }) {
  useSources(cache2);
  const blocker = useBlocker();
  const rows = opened.map((row) => cache2.get(row.id) ?? row);
  const offered = verbs.filter(({ allowed: allowed3, many }) => allowed3() && (many || rows.length === 1));
  const items = offered.map((verb) => ({ label: verb.label, danger: verb.danger, reason: blocker ? text2.obstacles.blocked : whyNot(verb, rows), act: () => verb.run(rows) }));
  return a(Menu, { title: title2, items, at });
}
var hasVmMenu = () => VM_VERBS.some(({ allowed: allowed3 }) => allowed3());
var hasHostMenu = () => HOST_VERBS.some(({ allowed: allowed3 }) => allowed3());
function openVmMenu(rows, at) {
  if (hasVmMenu()) openDialog(a(VerbMenu, { title: text2.verbs.vms(rows), verbs: VM_VERBS, rows, cache: vms, at }));
}
function openHostMenu(rows, at) {
  if (hasHostMenu()) openDialog(a(VerbMenu, { title: text2.verbs.hosts(rows), verbs: HOST_VERBS, rows, cache: hosts, at }));
}
function listenForMenus() {
  const open2 = (event) => {
    const link4 = event.target.closest?.("a");
    const at = link4?.origin === location.origin && menuPoint(event);
    if (!link4 || !at) return;
    const [, list, first, second, tab] = link4.pathname.split("/");
    const vm = list === "vms" && !tab && hasVmMenu() && vmNamed(first, second);
    const host = list === "hosts" && hasHostMenu() && hostNamed(first);
    if (vm) openVmMenu([vm], at);
    else if (host) openHostMenu([host], at);
    else return;
    event.preventDefault();
  };
  addEventListener("contextmenu", open2);
  addEventListener("keydown", open2);
}

// src/ui/stored.ts
var cells = /* @__PURE__ */ new Map();
function read(key, initial) {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "null") ?? initial;
  } catch {
    return initial;
  }
}
function stored2(name, initial) {
  const { issuer = "", project = "", credential = "" } = session.get() ?? {};
  const key = JSON.stringify(["novacron", issuer, project, credential, name]);
  const known = cells.get(key);
  if (known) return known;
  const cell = new Cell(read(key, initial));
  cell.listen(() => localStorage.setItem(key, JSON.stringify(cell.get())));
  addEventListener("storage", (event) => event.key === key && cell.set(read(key, initial)));
  cells.set(key, cell);
  return cell;
}

// src/nav/recent.ts
var RECENT_MAX = 8;
var OBJECT = /^\/(vms\/[^/]+|hosts|projects|providers)\/[^/]+/;
var recentPaths = () => stored2("recent", []);
function recordVisits() {
  const record = () => {
    const path9 = OBJECT.exec(route.get().path)?.[0];
    const recent2 = recentPaths();
    if (path9 && path9 !== recent2.get()[0]) recent2.set([path9, ...recent2.get().filter((other) => other !== path9)].slice(0, RECENT_MAX));
  };
  route.listen(record);
  record();
}

// src/ui/facts.tsx
function Facts({ of: of2 }) {
  return a("dl", { class: "facts", children: of2.filter(([, value]) => value !== void 0 && value !== null && value !== "" && value !== false).map(([name, value]) => a("div", { children: [
    a("dt", { children: name }),
    a("dd", { children: value })
  ] }, name)) });
}
function Labels({ labels: labels2 = {} }) {
  const pairs3 = Object.entries(labels2);
  if (!pairs3.length) return null;
  return a("span", { class: "labels", children: pairs3.map(([key, value]) => a("span", { children: value ? `${key}=${value}` : key }, key)) });
}

// src/ui/secret.tsx
var Secret = ({ title: title2, hint, secret, command: command5, file }) => a(Dialog, { title: title2, onClose: closeDialog, children: [
  a("p", { children: hint }),
  a(Command, { line: secret, plain: !command5 }),
  file && a("div", { class: "file", children: a("a", { class: "button", download: file.name, href: `data:application/json,${encodeURIComponent(file.content)}`, children: text.form.download(file.name) }) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text.form.kept }) })
] });

// src/ui/row-guard.ts
var REACTION_MS = 250;
function useRowGuard(ids, view) {
  const slots = _([]);
  const before = _(view);
  const pressed = _(void 0);
  d(() => {
    const moved = before.current === view ? performance.now() : -Infinity;
    slots.current = ids.map((id2, index) => {
      const slot = slots.current[index];
      return slot?.id === id2 ? slot : { id: id2, since: slot ? moved : -Infinity };
    });
    before.current = view;
  });
  return {
    onPointerDownCapture: ({ target }) => void (pressed.current = rowId(target)),
    onClickCapture: (event) => {
      const id2 = rowId(event.target);
      const slot = slots.current.find((slot2) => slot2.id === id2);
      const byKey = event.detail === 0;
      if (byKey || !slot || pressed.current === id2 && performance.now() - slot.since > REACTION_MS) return;
      event.preventDefault();
      event.stopPropagation();
    }
  };
}

// src/ui/window.ts
var ROW_PX = 34;
var STEP = 6;
function useWindow(table, rows) {
  const [first, setFirst] = s(0);
  const [height, setHeight] = s(900);
  const [rowPx, setRowPx] = s(ROW_PX);
  d(() => {
    const scroller = table.current?.closest("main");
    if (!scroller || !table.current) return;
    const measure = () => {
      const above = scroller.getBoundingClientRect().top - (table.current?.getBoundingClientRect().top ?? 0);
      const own2 = table.current?.querySelector("tr[data-row]")?.offsetHeight || ROW_PX;
      setRowPx(own2);
      setFirst(Math.max(0, Math.floor(above / own2 / STEP) * STEP - STEP));
      setHeight(scroller.clientHeight);
    };
    measure();
    scroller.addEventListener("scroll", measure, { passive: true });
    const size3 = new ResizeObserver(measure);
    size3.observe(scroller);
    return () => {
      scroller.removeEventListener("scroll", measure);
      size3.disconnect();
    };
  }, [rows > 0]);
  const start = Math.min(first, Math.max(0, rows - STEP));
  const most = Math.ceil(height / rowPx) + 3 * STEP;
  return [start, Math.min(rows, start + most), most, rowPx];
}

// src/ui/table.tsx
var natural = (key) => typeof key === "string" ? key.replace(/\d+/g, (digits) => digits.padStart(9, "0")) : key;
var compare = (a4, b) => a4 < b ? -1 : a4 > b ? 1 : 0;
var cellStyle = ({ number: number2, wide }) => `${number2 ? "number" : ""} ${wide ? "wide" : ""}`;
function sorted(rows, columns5, order) {
  const down = order.startsWith("-");
  const sortKey = columns5.find(({ id: id2 }) => id2 === order.replace("-", ""))?.sortKey;
  if (!sortKey) return rows;
  const keys = rows.map((row) => ({ row, key: natural(sortKey(row)) }));
  keys.sort((a4, b) => down ? compare(b.key, a4.key) : compare(a4.key, b.key));
  return keys.map(({ row }) => row);
}
function Table({ name, columns: columns5, rows, id: id2, selection, order = "", empty, tall, secondary, menu, corner, rowLabel = (row) => String(columns5[0]?.sortKey?.(row) ?? "") }) {
  const [own2, setOwn] = s("");
  const urlOrder = useQuery("order");
  const requested = secondary ? own2 : urlOrder;
  const sort = (order2) => secondary ? setOwn(order2) : setQuery({ order: order2 });
  const current = columns5.some((column) => column.id === requested.replace("-", "")) ? requested : order;
  const ordered = A(() => sorted(rows, columns5, current), [rows, columns5, current]);
  const table = _(null);
  const [first, end, poolSize, rowPx] = useWindow(table, ordered.length);
  const shown2 = ordered.slice(first, end);
  const guard = useRowGuard(shown2.map(id2), `${first} ${current} ${location.search}`);
  const onFocusIn = useFocusedRow(table);
  const last = _(void 0);
  const toggle2 = (index, event) => {
    if (!selection) return;
    const key = id2(ordered[index]);
    const chosen = new Set(selection.chosen);
    const on = !chosen.has(key);
    const anchor = event.shiftKey ? ordered.findIndex((row) => id2(row) === last.current) : -1;
    const from = anchor < 0 ? index : anchor;
    for (const row of ordered.slice(Math.min(from, index), Math.max(from, index) + 1)) on ? chosen.add(id2(row)) : chosen.delete(id2(row));
    last.current = key;
    selection.choose(chosen);
  };
  const openMenu2 = (row, at) => menu?.(selection?.chosen.has(id2(row)) ? ordered.filter((other) => selection.chosen.has(id2(other))) : [row], at);
  const onMenuEvent = (event) => {
    const [row, at] = [shown2.find((row2) => id2(row2) === rowId(event.target)), menuPoint(event)];
    if (!menu || !row || !at || isOtherLink(event.target)) return;
    event.preventDefault();
    openMenu2(row, at);
  };
  if (!rows.length && empty) return a("div", { class: "nothing", children: empty });
  const all = rows.length > 0 && rows.every((row) => selection?.chosen.has(id2(row)));
  const part = ({ id: id3, share: share3 = 1, wide }, narrow) => narrow && wide ? 0 : narrow && id3 === "actions" ? 1.4 * share3 : share3;
  const width = (column, narrow = false) => `${100 * part(column, narrow) / columns5.reduce((sum2, other) => sum2 + part(other, narrow), 0)}%`;
  const totals = columns5.some(({ total }) => total);
  const space = (count2) => count2 > 0 && a("tr", { "aria-hidden": "true", style: { height: `${count2 * rowPx}px` } });
  return a("table", { ref: table, class: `rows ${tall ? "tall" : ""}`, tabIndex: -1, "aria-label": name, "aria-rowcount": rows.length + (totals ? 2 : 1), onKeyDown: moveFocus2, onFocusIn, children: [
    a("colgroup", { children: [
      selection && a("col", { class: "pick" }),
      columns5.map((column) => a("col", { class: column.wide ? "wide" : "", style: { "--width": width(column), "--narrow": width(column, true) } }, column.id)),
      (menu || corner) && a("col", { class: "pick" })
    ] }),
    a("thead", { children: a("tr", { children: [
      selection && a("th", { class: "pick", children: a(
        "input",
        {
          type: "checkbox",
          "aria-label": text2.table.all,
          checked: all,
          onChange: () => selection.choose(all ? /* @__PURE__ */ new Set() : new Set(rows.map(id2)))
        }
      ) }),
      columns5.map((column) => a(Heading2, { column, order: current, sort }, column.id)),
      (menu || corner) && a("th", { class: "corner", children: corner ?? a("span", { class: "unseen", children: text2.operations.actions }) })
    ] }) }),
    a("tbody", { ...guard, onContextMenu: onMenuEvent, onKeyDown: onMenuEvent, children: [
      space(first),
      shown2.map((row, index) => {
        const key = id2(row);
        const chosen = selection?.chosen.has(key);
        return (
          // The key reuses the elements of rows that scroll out of view, which halves the rendering work.
          a("tr", { "data-row": key, class: chosen ? "chosen" : "", "aria-rowindex": first + index + 2, children: [
            selection && a("td", { class: "pick", children: a("input", { type: "checkbox", "aria-label": text2.table.pick(rowLabel(row)), checked: chosen, onClick: (event) => toggle2(first + index, event) }) }),
            columns5.map((column) => a("td", { class: `${cellStyle(column)} ${column.id === "actions" ? "deeds" : ""}`, children: column.id === "actions" ? a(ActionGroup, { class: "of-row", label: rowLabel(row), children: column.cell(row) }) : column.cell(row) }, column.id)),
            (menu || corner) && a("td", { class: "corner", children: menu && a(MenuButton, { name: rowLabel(row), open: (at) => openMenu2(row, at) }) })
          ] }, (first + index) % poolSize)
        );
      }),
      space(ordered.length - end)
    ] }),
    totals && a("tfoot", { children: a("tr", { "aria-rowindex": rows.length + 2, children: columns5.map((column) => a("td", { class: cellStyle(column), children: column.total }, column.id)) }) })
  ] });
}
function isOtherLink(element) {
  const link4 = element.closest("a");
  return link4 !== null && link4 !== element.closest("tr")?.querySelector("a");
}
function useFocusedRow(table) {
  const focused = _(void 0);
  d(() => {
    const [own2, position, active] = [table.current, focused.current, document.activeElement];
    if (!own2 || !position || !own2.contains(active)) return;
    const right = controlAt(own2, position) ?? own2;
    if (right !== active) right.focus({ preventScroll: true });
  });
  return ({ target }) => {
    if (target !== table.current) focused.current = positionOf(target);
  };
}
function Heading2({ column, order, sort }) {
  const on = order.replace("-", "") === column.id;
  const down = order.startsWith("-");
  const style = cellStyle(column);
  if (column.id === "actions") {
    return a("th", { class: `deeds ${column.wide ? "wide" : ""}`, children: a("span", { class: "unseen", children: column.name }) });
  }
  if (!column.sortKey) return a("th", { class: style, children: column.name });
  return a("th", { class: style, "aria-sort": on ? down ? "descending" : "ascending" : void 0, children: a("button", { type: "button", onClick: () => sort((on ? !down : column.descending) ? `-${column.id}` : column.id), children: [
    column.name,
    on && a("span", { class: "order", "aria-hidden": "true", children: down ? "↓" : "↑" })
  ] }) });
}
function moveFocus2(event) {
  const step = { ArrowDown: "nextElementSibling", ArrowUp: "previousElementSibling" }[event.key];
  const cell = event.target.closest("td");
  const row = cell?.parentElement?.[step ?? "nextElementSibling"];
  if (!step || !cell || !row) return;
  event.preventDefault();
  const index = [...cell.parentElement?.children ?? []].indexOf(cell);
  row.children[index]?.querySelector("a, input, button")?.focus();
}

// src/pages/access/credentials.tsx
var t14 = text2.access;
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
      title: t14.add,
      verb: t14.add,
      fields: [
        { name: "name", label: text2.columns.name, required: true },
        { name: "role", label: t14.role, kind: "select", options: t14.roles, value: "viewer" },
        { name: "project", label: text2.columns.project, kind: "select", options: own2 ? [[own2, own2]] : [["", t14.whole], ...projects], value: first || own2 || "" },
        { name: "days", label: t14.days, kind: "number", value: "90", path: "ttlSeconds" }
      ],
      command: ({ name, role, project, days }) => novacron("credential create", [name], { role, project, ttl: `${days || 90}d`, "access-out": `${name || "NAME"}.json` }),
      run: async ({ name, role, project, days }) => {
        const created = await change("POST", "/v1/credentials", { name, role, project, ttlSeconds: Number(days || 90) * DAY });
        const content = await accessFile(created.bearer, project).catch(() => "");
        return a(Secret, { title: t14.created(name ?? ""), hint: t14.createdHint(address()), secret: created.bearer ?? "", file: content ? { name: `${name}.json`, content } : void 0 });
      }
    }
  );
}
var createCredential = (project = "") => openDialog(a(NewCredential, { project }));
function revoke({ name = "", id: id2, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t14.revokeTitle(name),
        verb: t14.revoke,
        danger: true,
        confirm: name,
        command: () => novacron("credential revoke", [name], { project }),
        run: () => change("POST", urlPath`/v1/credentials/${id2}` + ":revoke"),
        children: a("p", { children: t14.revokeEffect })
      }
    )
  );
}
var state = ({ revoked, expiresAt }) => revoked ? "revoked" : expiresAt && Date.parse(expiresAt) < Date.now() ? "expired" : "valid";
var COLUMNS = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, sortKey: state, cell: (row) => a(State, { state: state(row) }) },
  { id: "role", name: t14.role, sortKey: ({ role = "" }) => role, cell: ({ role }) => role },
  { id: "project", name: text2.columns.project, share: 1.2, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t14.whole },
  { id: "expires", name: t14.expires, wide: true, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => expiresAt ? a(Time, { at: expiresAt }) : t14.never },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => state(row) === "valid" && a("button", { type: "button", class: "small danger-text", onClick: () => revoke(row), children: t14.revoke })
  }
];
var CredentialTable = ({ rows }) => a(Table, { secondary: true, name: t14.credentials, columns: COLUMNS, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t14.none }) });

// src/pages/access/page.tsx
var t15 = text2.access;
function Access() {
  const { value, error } = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"], showsError: true });
  if (!hasRole("admin")) return a(Heading, { title: text2.pages.access ?? "", children: a(OwnCredential, {}) });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.access ?? "",
        actions: a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createCredential(), children: t15.add })
      }
    ),
    error !== void 0 && a("p", { class: "wrong", children: errorMessage(error) }),
    a("section", { children: [
      a("h2", { children: t15.credentials }),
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
        [t15.own, own2?.credential],
        [t15.role, own2?.role],
        [text2.columns.project, own2?.project || t15.whole],
        [t15.expires, own2?.expiresAt ? a(Time, { at: own2.expiresAt }) : t15.never]
      ]
    }
  );
}
var TOKENS = [
  { id: "node", name: t15.node, sortKey: ({ node = "" }) => node, cell: ({ node }) => node || text2.create.any },
  { id: "state", name: text2.columns.state, sortKey: ({ status = "" }) => status, cell: ({ status }) => a(State, { state: status }) },
  { id: "expires", name: t15.expires, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => a(Time, { at: expiresAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: ({ id: id2, status }) => status === "open" && a("button", { type: "button", class: "small", onClick: () => void change("DELETE", urlPath`/v1/tokens/${id2}`).then(void 0, (error) => showNotice(error.message)), children: t15.revoke })
  }
];
function createToken() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t15.addToken,
        verb: t15.addToken,
        fields: [
          { name: "node", label: t15.node, hint: t15.nodeHint },
          { name: "minutes", label: t15.minutes, kind: "number", value: "15", path: "ttlSeconds" }
        ],
        command: ({ node, minutes }) => novacron("token create", [], { node, ttl: `${minutes || 15}m` }),
        run: async ({ node, minutes }) => {
          const created = await change("POST", "/v1/tokens", { node, ttlSeconds: Number(minutes || 15) * 60 });
          return a(Secret, { title: t15.tokenCreated, hint: t15.tokenHint, secret: novacron("join", [created.token]), command: true });
        }
      }
    )
  );
}
function Tokens() {
  const tokens = useFetch("/v1/tokens?page.pageSize=1000", { kinds: ["token"] }).value?.tokens ?? [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t15.tokens }),
      a("button", { type: "button", class: "small", onClick: createToken, children: t15.addToken })
    ] }),
    a(Table, { secondary: true, name: t15.tokens, columns: TOKENS, rows: tokens, id: ({ id: id2 = "" }) => id2, order: "-expires", empty: a("p", { children: t15.noTokens }) })
  ] });
}

// src/act/alert-rule.tsx
var t16 = text.alerts;
var SIGNALS = "vm-down vm-running host-up silent-voters losable-voters stuck-operations queue-age-s disk-used-percent sync-ms certificate-days credential-days clock-skew-ms canary-failures provider-refused provider-on-hold zone-unattended pool-used-percent host-disk-used-percent emergency-access budget-used-percent prices-doubted vm-misplaced host-network-problem unheard-peers".split(" ");
var fields = (rule) => [
  { name: "name", label: text.columns.name, required: true, value: rule.name, path: "alertRule" },
  { name: "signal", label: t16.signal, kind: "select", options: SIGNALS.map((signal) => [signal, signal]), value: rule.signal ?? "vm-down" },
  { name: "test", label: t16.test, kind: "select", options: t16.testNames, value: rule.test ?? "above" },
  { name: "value", label: t16.value, kind: "number", value: rule.value ?? "0" },
  { name: "within", label: t16.within, kind: "number", hint: t16.withinHint, value: String(Number(rule.withinMs ?? 36e5) / 1e3), path: "withinMs" },
  { name: "for", label: t16.forSeconds, kind: "number", value: String(Number(rule.forMs ?? 0) / 1e3), path: "forMs" },
  { name: "labels", label: text.columns.labels, kind: "area", hint: t16.labelsHint, value: toLines(rule.labels) },
  { name: "project", label: text.columns.project, value: rule.project },
  { name: "severity", label: t16.severity, kind: "select", options: ["info", "warning", "critical"].map((name) => [name, text.states[name] ?? name]), value: rule.severity || "warning" },
  { name: "summary", label: t16.summary, hint: t16.summaryHint, value: rule.summary }
];
function setRule(rule = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: rule.name ? t16.changeRule(rule.name) : t16.newRule,
        verb: text.form.save,
        fields: fields(rule),
        command: (v2) => novacron("alert-rule set", [v2.name, v2.signal], {
          [v2.test ?? ""]: v2.test === "absent" ? true : v2.value,
          within: v2.test === "rises" ? v2.within : "",
          for: v2.for === "0" ? "" : v2.for,
          label: (v2.labels ?? "").split("\n").filter(Boolean),
          project: v2.project,
          severity: v2.severity,
          summary: v2.summary
        }),
        run: (v2) => change("PUT", urlPath`/v1/alert-rules/${v2.name}`, {
          rule: {
            signal: v2.signal,
            test: v2.test,
            value: v2.test === "absent" ? void 0 : v2.value,
            withinMs: v2.test === "rises" ? String(Number(v2.within) * 1e3) : void 0,
            forMs: String(Number(v2.for) * 1e3),
            labels: fromLines(v2.labels),
            project: v2.project,
            severity: v2.severity,
            summary: v2.summary
          }
        })
      }
    )
  );
}
function deleteRule({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t16.deleteRule(name), verb: text.form.delete, danger: true, confirm: name, command: () => novacron("alert-rule delete", [name]), run: () => change("DELETE", urlPath`/v1/alert-rules/${name}`), children: a("p", { children: t16.deleteRuleEffect }) })
  );
}
var deleteSilence = ({ name }) => void change("DELETE", urlPath`/v1/silences/${name}`).then(() => showNotice(t16.silenceEnded(name ?? "")), (error) => showNotice(error.message));

// src/ui/filter.tsx
function Filter({ label: label2, suggest: suggest2 }) {
  const filter = useQuery("q");
  const id2 = j();
  const [open2, setOpen] = s(false);
  const [chosen, choose] = s();
  const [, before = "", not = "", term2 = ""] = /^(.*\s|)([!-]?)(\S*)$/.exec(filter) ?? [];
  const options2 = A(() => open2 && suggest2?.(term2, before).filter((option) => option.term !== term2) || [], [open2, filter, suggest2]);
  const at = options2.findIndex((option) => option.term === chosen);
  const type = (q, open3 = true) => {
    setQuery({ q });
    setOpen(open3);
    choose(void 0);
  };
  const accept = ({ term: term3, rows }) => type(`${before}${not}${term3}${rows === void 0 ? "" : " "}`, rows === void 0);
  const press = (event) => {
    const next = { ArrowDown: (at + 1) % options2.length, ArrowUp: Math.max(0, at) - 1 }[event.key];
    if (next !== void 0) open2 ? choose(options2.at(next)?.term) : setOpen(true);
    else if (event.key === "Enter") options2[at] ? accept(options2[at]) : setOpen(false);
    else if (event.key === "Escape") options2.length ? setOpen(false) : type("", false);
    else return;
    event.preventDefault();
  };
  const combobox = suggest2 && { role: "combobox", "aria-expanded": options2.length > 0, "aria-controls": id2, "aria-activedescendant": at < 0 ? void 0 : `${id2}-${at}` };
  return a("div", { class: "filter", children: [
    a(
      "input",
      {
        ...combobox,
        type: "search",
        autoComplete: "off",
        spellcheck: false,
        "aria-label": label2,
        placeholder: text2.table.filter,
        title: text2.table.filterHelp,
        value: filter,
        onInput: (event) => type(event.currentTarget.value, /\S$/.test(event.currentTarget.value)),
        onKeyDown: press,
        onClick: () => setOpen(true),
        onBlur: () => setOpen(false)
      }
    ),
    options2.length > 0 && // A press must not take the focus from the field, which would close the list before the click.
    a("ul", { id: id2, role: "listbox", class: "hits", "aria-label": text2.filters.suggestions, onMouseDown: (event) => event.preventDefault(), children: options2.map((option, index) => a("li", { id: `${id2}-${index}`, role: "option", "aria-selected": index === at, onClick: () => accept(option), children: [
      a("span", { children: option.term }),
      " ",
      a("small", { children: option.rows === void 0 ? text2.filters.examples[option.term] : count(option.rows) })
    ] }, option.term)) })
  ] });
}
function Choices({ name, choices, current, choose }) {
  return a("div", { class: "choices", role: "group", "aria-label": name, children: choices.map(({ value, label: label2 }) => a("button", { type: "button", "aria-pressed": value === current, onClick: () => choose(value), children: label2 }, value)) });
}

// src/ui/selector.ts
function term({ not, field, label: label2, values, compare: compare3 }, names) {
  const [value = ""] = values;
  if (compare3 || values.length !== 1 || value.includes("*")) return void 0;
  if (label2) return `labels.${label2}${not ? "!=" : "="}${value}`;
  if (!field) return not ? void 0 : `name:${value}`;
  const name = names[field];
  const lower = value.toLowerCase();
  if (typeof name === "function") return not ? void 0 : name(lower);
  return name && `${name}${not ? "!=" : "="}${lower}`;
}
function textAt(row, path9) {
  const steps = path9.startsWith("labels.") ? [..."labels" in row || !("spec" in row) ? [] : ["spec"], "labels", path9.slice(7)] : path9.split(".");
  const found = steps.reduce((at, step) => at?.[step], row);
  return found === void 0 || found === null ? "" : String(found);
}
function matchesTerm(row, term2) {
  const [, path9 = "", sign, value = ""] = /^([^=!:]+)(!=|=|:)(.*)$/.exec(term2) ?? [];
  const text3 = textAt(row, path9);
  return sign === ":" ? text3.includes(value) : text3 === value === (sign === "=");
}
var terms = (parts, names) => parts.map((part) => term(part, names)?.split(" AND "));
function selector(parts, names, all, shown2) {
  if (!parts.length) return "";
  const found = terms(parts, names);
  if (found.includes(void 0)) return void 0;
  const flat = found.flatMap((term2) => term2 ?? []);
  const passes = (row) => flat.every((term2) => matchesTerm(row, term2));
  return shown2.every(passes) && all.filter(passes).length === shown2.length ? flat.join(" AND ") : void 0;
}

// src/pages/vms/filter.ts
var ID_WORD_MIN = 8;
var LIMITS = /* @__PURE__ */ new Map([["memory", toMib], ["disk", toMib], ["age", toMs]]);
function comparison(field, sign, typed) {
  const limit = (LIMITS.get(field) ?? parseFloat)(typed);
  return (value) => (sign.startsWith(">") ? value > limit : value < limit) || sign.endsWith("=") && value === limit;
}
function matcher(values) {
  const wanted = values.map((value) => value.toLowerCase());
  const patterns = wanted.filter((value) => value.includes("*")).map((value) => new RegExp(`^${value.split("*").map(escaped).join(".*")}$`, "s"));
  return (value) => wanted.includes(value.toLowerCase()) || patterns.some((pattern) => pattern.test(value.toLowerCase()));
}
var escaped = (text3) => text3.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
function parse(filter) {
  return filter.split(/\s+/).filter((typed) => typed && !/^[!-]?[a-z]+(:|[<>]=?)$/i.test(typed)).map((typed) => {
    const not = typed.length > 1 && "!-".includes(typed[0] ?? "");
    const part = not ? typed.slice(1) : typed;
    const [, name = "", sign, rest = ""] = /^([^:=<>]+)([:=]|[<>]=?)(.+)$/.exec(part) ?? [];
    const values = sign === ":" ? rest.split(",") : [sign ? rest : part];
    const [term2, field] = [{ not, values, matches: matcher(values) }, name.toLowerCase()];
    if (!sign) return term2;
    if (sign === "=") return { ...term2, label: name };
    if (sign !== ":") return { ...term2, field, compare: comparison(field, sign, rest) };
    return field === "no" ? { ...term2, field: "has", not: !not } : { ...term2, field };
  });
}
function matchesTerm2({ field, label: label2, values, matches: matches2, compare: compare3 }, data, computed) {
  if (label2 !== void 0) return Object.hasOwn(data.labels ?? {}, label2) && matches2(data.labels?.[label2] ?? "");
  const value = field === void 0 ? void 0 : Object.hasOwn(data.fields, field) ? data.fields[field] ?? "" : computed?.(field);
  if (compare3) return typeof value === "number" && compare3(value);
  if (value !== void 0) return [value].flat().map(String).some(matches2);
  const word = (field === void 0 ? values[0] ?? "" : `${field}:${values.join(",")}`).toLowerCase();
  return data.words.includes(word) || word.length >= ID_WORD_MIN && Boolean(data.ids?.includes(word));
}
var matchesFilter = (parts, data, computed) => parts.every((part) => matchesTerm2(part, data, computed) !== part.not);
function toggle(filter, field, value) {
  const others = filter.split(/\s+/).filter((part) => part && !part.startsWith(`${field}:`));
  const present = filter.split(/\s+/).includes(`${field}:${value}`);
  return [...others, ...present || !value ? [] : [`${field}:${value}`]].join(" ");
}

// src/pages/alerts/page.tsx
var t17 = text2.alerts;
var c = text2.columns;
function AlertSubject({ alert }) {
  const { of: of2, name, project, severity } = alert;
  const pages3 = { project: urlPath`/projects/${name}`, vm: urlPath`/vms/${project}/${name}`, host: urlPath`/hosts/${name}`, node: "/settings/nodes", provider: urlPath`/providers/${name}` };
  const address2 = pages3[of2 ?? ""];
  return a($, { children: [
    a(StateIcon, { state: severity }),
    " ",
    a("span", { class: "unseen", children: text2.states[severity] }),
    address2 ? a("a", { href: address2, children: name }) : name,
    a("small", { class: "slim", children: text2.states[alertState(alert)] ?? alertState(alert) })
  ] });
}
var SEVERITY_ORDER = { critical: 0, warning: 1, info: 2 };
var urgency = (alert) => `${alertState(alert)} ${SEVERITY_ORDER[alert.severity]}`;
var ALERTS = [
  { id: "about", name: t17.about, share: 2.2, sortKey: ({ name = "" }) => name, cell: (row) => a(AlertSubject, { alert: row }) },
  { id: "summary", name: t17.summary, share: 3, cell: (row) => a("span", { class: "reason", title: row.summary, children: row.summary || row.rule }) },
  { id: "state", name: c.state, share: 1.2, wide: true, sortKey: urgency, cell: (row) => a(State, { state: alertState(row) }) },
  { id: "since", name: t17.since, share: 0.9, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => a(Time, { at: beganAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.5,
    cell: (row) => row.state !== "resolved" && hasRole("operator", "cluster") && a("span", { class: "actions", children: [
      !row.acknowledgedBy && row.state === "firing" && a("button", { type: "button", class: "small", onClick: () => acknowledge(row), children: t17.acknowledge }),
      !row.silence && a("button", { type: "button", class: "small wide", onClick: () => silence(row), children: t17.silence })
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
        actions: hasRole("operator", "cluster") && a($, { children: [
          a("button", { type: "button", onClick: testReceivers, children: t17.testReceivers }),
          a("button", { type: "button", onClick: () => silence(), children: t17.silence })
        ] })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t17.filter }),
      selected !== void 0 && a(Command, { line: novacron("alert list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.alerts ?? "", columns: ALERTS, rows, id: alertId, order: "state", tall: true, empty: a("p", { children: all.length ? text2.vms.none : alerts.complete ? t17.none : text2.vms.loading }) }),
    clusterWide && a(Silences, {}),
    clusterWide && a(Rules, {})
  ] });
}
var SILENCES = [
  { id: "name", name: c.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "of", name: t17.about, share: 1.5, cell: ({ rule, of: of2, project }) => [rule, of2, project].filter(Boolean).join(" · ") || t17.everything },
  { id: "reason", name: t17.reason, share: 2, cell: ({ reason: reason2 }) => a("span", { class: "reason", children: reason2 }) },
  { id: "author", name: t17.author, wide: true, cell: ({ author }) => author },
  { id: "until", name: t17.until, cell: ({ until: until2 }) => a(Time, { at: until2 }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator", "cluster") && a("button", { type: "button", class: "small", onClick: () => deleteSilence(row), children: t17.endSilence })
  }
];
function Silences() {
  const rows = useFetch("/v1/silences?page.pageSize=1000", { kinds: ["silence"] }).value?.silences ?? [];
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: t17.silences }),
    a(Table, { secondary: true, name: t17.silences, columns: SILENCES, rows, id: ({ name = "" }) => name })
  ] });
}
var condition = ({ signal, test: test2, value, withinMs }) => `${signal} ${t17.tests[test2 ?? ""]?.(value ?? "0", formatDuration(Number(withinMs ?? 0))) ?? test2}`;
var RULES = [
  { id: "name", name: t17.rule, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "condition", name: t17.condition, share: 2.6, wide: true, cell: (row) => a("span", { class: "reason", children: condition(row) }) },
  { id: "for", name: t17.lasts, share: 0.8, wide: true, cell: ({ forMs }) => Number(forMs ?? 0) ? formatDuration(Number(forMs)) : "" },
  { id: "labels", name: c.labels, wide: true, cell: ({ labels: labels2, project }) => a($, { children: [
    project,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "severity", name: t17.severity, share: 1, wide: true, sortKey: ({ severity }) => SEVERITY_ORDER[severity || "warning"], cell: ({ severity }) => a(State, { state: severity || "warning" }) },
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
      a("h2", { children: t17.rules }),
      hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setRule(), children: t17.newRule })
    ] }),
    a(Table, { secondary: true, name: t17.rules, columns: RULES, rows, id: ({ name = "" }) => name })
  ] });
}

// src/act/backup.tsx
var t18 = text2.backupActions;
var EXEMPT_LABEL = "no-backup";
var backupPath = ({ project, id: id2 }) => urlPath`/v1/projects/${project}/backups/${id2}`;
async function begin(verb, name, path9, body) {
  follow(`${verb} ${name}`, await change("POST", path9, body));
}
var reportFailure = (action) => void action.catch((error) => showNotice(errorMessage(error)));
function backUp({ project, vm = "", policy }, stores2 = []) {
  const options2 = [...policy ? [["", t18.policyStore]] : [], ...stores2.map(({ name }) => [name, name])];
  const choice = stores2.length > 1 ? [{ name: "store", label: t18.store, kind: "select", options: options2, value: options2[0]?.[0] }] : [];
  openDialog(
    a(
      ActionDialog,
      {
        title: t18.backUpTitle(vm),
        verb: t18.backUp,
        fields: [...choice, { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check" }],
        command: ({ store, mustFreeze }) => novacron("backup create", [vm], { project: inProject(project), store, "must-freeze": mustFreeze === "true" }),
        run: ({ store, mustFreeze }) => begin(t18.backUp, vm, urlPath`/v1/projects/${project}/backups`, { vm, store, mustFreeze: mustFreeze === "true" }),
        children: a("p", { children: t18.backUpEffect })
      }
    )
  );
}
var pairs2 = (labels2 = {}) => Object.entries(labels2).map(([key, value]) => `${key}=${value}`);
var labelCommand = ({ project, vm }, labels2) => novacron("vm update", [vm], { project: inProject(project), label: pairs2(labels2) });
async function addLabels({ project, vm }, labels2) {
  const path9 = urlPath`/v1/projects/${project}/vms/${vm}`;
  const { spec, etag } = await get(path9);
  await change("PATCH", path9, { spec: { ...spec, labels: { ...spec?.labels, ...labels2 } }, etag });
}
function adoptable({ project, spec }, policies = []) {
  const fits = (labels2 = {}) => Object.entries(labels2).every(([key, value]) => (spec?.labels?.[key] ?? value) === value);
  return policies.filter((policy) => policy.store && (policy.project || project) === project && pairs2(policy.labels).length && fits(policy.labels));
}
function adopt(status, policies) {
  const labelsOf2 = (chosen) => policies.find(({ name }) => name === chosen)?.labels;
  const options2 = policies.map(({ name = "", labels: labels2 }) => [name, `${name}: ${pairs2(labels2).join(", ")}`]);
  openDialog(
    a(
      ActionDialog,
      {
        title: t18.adoptTitle(status.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "policy", label: text2.backups.policy, kind: "select", options: options2, value: policies[0]?.name }],
        command: ({ policy }) => labelCommand(status, labelsOf2(policy)),
        run: ({ policy }) => addLabels(status, labelsOf2(policy)),
        children: a("p", { children: t18.adoptEffect })
      }
    )
  );
}
function exempt(status) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t18.exemptTitle(status.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "reason", label: t18.reason, required: true, path: EXEMPT_LABEL }],
        command: ({ reason: reason2 }) => labelCommand(status, { [EXEMPT_LABEL]: reason2 || "REASON" }),
        run: ({ reason: reason2 = "" }) => addLabels(status, { [EXEMPT_LABEL]: reason2 }),
        children: a("p", { children: t18.exemptEffect })
      }
    )
  );
}
var titled = (title2, { vm = "", takenAt = "" }) => title2(vm, exactTime(takenAt));
var command2 = (verb, { id: id2, project }, options2 = {}) => novacron(`backup ${verb}`, [id2], { project: inProject(project), ...options2 });
function testBackup(backup) {
  openDialog(
    a(
      ActionDialog,
      {
        title: titled(t18.testTitle, backup),
        verb: t18.test,
        fields: [{ name: "consoleText", label: t18.consoleText, hint: t18.consoleTextHint }],
        command: ({ consoleText }) => command2("test", backup, { "console-text": consoleText }),
        run: ({ consoleText }) => begin(t18.test, backup.vm, `${backupPath(backup)}:test`, { consoleText }),
        children: a("p", { children: t18.testEffect })
      }
    )
  );
}
function toggleProtection(backup) {
  const send5 = () => change("POST", `${backupPath(backup)}:protect`, { protected: !backup.protected });
  if (!backup.protected) return reportFailure(send5());
  openDialog(
    a(ActionDialog, { title: titled(t18.unprotectTitle, backup), verb: t18.unprotect, danger: true, command: () => command2("unprotect", backup), run: send5, children: a("p", { children: t18.unprotectEffect }) })
  );
}
function deleteBackup(backup) {
  openDialog(
    a(ActionDialog, { title: titled(t18.deleteTitle, backup), verb: text2.form.delete, danger: true, confirm: backup.vm, command: () => command2("delete", backup), run: () => change("DELETE", backupPath(backup)), children: a("p", { children: t18.deleteEffect }) })
  );
}

// src/act/restore.tsx
var t19 = text2.restore;
function restore(which) {
  const open2 = async () => {
    const chosen = await get(backupPath(which));
    const all = await readAll(listPath(chosen.project ?? "", "backups", `vm_id=${chosen.vmId} AND state=complete`), "backups");
    const backups = [chosen, ...all.filter(({ id: id2 }) => id2 !== chosen.id)].sort((a4, b) => takenMs(a4) - takenMs(b));
    openDialog(a(Restore, { backups, first: chosen }));
  };
  reportFailure(open2());
}
var takenMs = ({ takenAt = "" }) => Date.parse(takenAt);
var format = (backup, options2) => new Date(takenMs(backup)).toLocaleString(void 0, options2);
var dayOf = (backup) => format(backup, { dateStyle: "long" });
var namesIn = (project) => vms.list().filter((vm) => vm.project === project).map(({ name = "" }) => name).sort();
var asOptions = (names) => names.map((name = "") => [name, name]);
function freeName(project, name) {
  const taken2 = new Set(namesIn(project));
  let free = name;
  for (let attempt = 1; taken2.has(free); attempt++) free = `${name}-restored${attempt > 1 ? `-${attempt}` : ""}`;
  return free;
}
function fieldsOf2(target, { project, disks: disks2 = [] }, vm, newName) {
  if (target === "inPlace") return [];
  if (target === "newVm")
    return [
      { name: "name", label: text2.columns.name, required: true, value: newName, path: "newVm.name" },
      { name: "network", label: t19.network, hint: t19.networkHint, kind: "check" }
    ];
  const names = namesIn(project);
  return [
    { name: "vm", label: t19.attachTo, kind: "select", options: asOptions(names), value: names.includes(vm) ? vm : names[0] },
    { name: "disk", label: t19.disks, kind: "select", options: [["", t19.allDisks], ...asOptions(disks2.map(({ name }) => name))], path: "disks" }
  ];
}
function encode(target, { name, network, vm, disk: disk2 }) {
  if (target === "inPlace") return [{ inPlace: true }, { "in-place": true }];
  if (target === "attach") return [{ attach: { vm, disks: disk2 ? [disk2] : [] } }, { "attach-to": vm, disk: disk2 }];
  const newVm = { name, network: network === "true" };
  return [{ newVm }, newVm];
}
function Restore({ backups, first }) {
  const vm = vms.get(first.vmId ?? "")?.name ?? first.vm ?? "";
  const [newName] = s(() => freeName(first.project, vm));
  const [backup, choose] = s(first);
  const [wantedStore, setStore] = s("");
  const [target, setTarget] = s("newVm");
  const stores2 = (backup.copies ?? []).filter(({ state: state3 }) => state3 === "complete").map(({ store: store2 }) => store2);
  const store = stores2.includes(wantedStore) ? wantedStore : "";
  const targets = backup.vmExists ? ["newVm", "inPlace", "attach"] : namesIn(backup.project).length ? ["newVm", "attach"] : ["newVm"];
  return a(
    ActionDialog,
    {
      title: t19.title(vm),
      verb: t19.verb,
      large: true,
      danger: target === "inPlace",
      confirm: target === "inPlace" ? vm : void 0,
      fields: fieldsOf2(target, backup, vm, newName),
      command: (values) => novacron("backup restore", [backup.id], { project: inProject(backup.project), from: store, ...encode(target, values)[1] }),
      run: (values) => begin(t19.verb, vm, `${backupPath(backup)}:restore`, { store, ...encode(target, values)[0] }),
      children: [
        a(When, { backups, chosen: backup, choose, children: a(Field, { name: "store", label: t19.from, kind: "select", options: stores2.length > 1 ? [["", t19.anyStore], ...asOptions(stores2)] : [["", stores2[0] ?? ""]], current: store, onChange: setStore }) }),
        a("fieldset", { class: "targets", children: [
          a("legend", { children: t19.to }),
          targets.map((id2) => a(TargetOption, { target: id2, checked: id2 === target, choose: setTarget }, id2))
        ] })
      ]
    }
  );
}
function timeOption(backup) {
  const [time, result] = [format(backup, { timeStyle: "medium" }), backup.test?.result];
  return [backup.id ?? "", result === "passed" ? t19.booted(time) : result === "failed" ? t19.notBooted(time) : time];
}
function When({ backups, chosen, choose, children }) {
  const days = groupBy(backups, dayOf);
  const isThisYear = (backup) => new Date(takenMs(backup)).getFullYear() === (/* @__PURE__ */ new Date()).getFullYear();
  const newest = [...days].map(([day, same]) => ({ day, backup: same.at(-1) ?? chosen }));
  return a("fieldset", { class: "when", children: [
    a("legend", { children: t19.when }),
    a("div", { class: "calendar", children: newest.map(({ day, backup }) => a("button", { type: "button", title: day, "aria-pressed": day === dayOf(chosen), autofocus: day === dayOf(chosen), onClick: () => choose(backup), children: [
      a("b", { children: format(backup, { day: "numeric" }) }),
      " ",
      format(backup, { month: "short" }),
      " ",
      isThisYear(backup) || a("span", { children: format(backup, { year: "numeric" }) })
    ] }, day)) }),
    a("div", { class: "fields", children: [
      a(
        Field,
        {
          name: "backup",
          label: t19.at(dayOf(chosen)),
          kind: "select",
          options: (days.get(dayOf(chosen)) ?? []).map(timeOption).reverse(),
          current: chosen.id ?? "",
          onChange: (id2) => choose(backups.find((backup) => backup.id === id2) ?? chosen)
        }
      ),
      children
    ] })
  ] });
}
function TargetOption({ target, checked, choose }) {
  const id2 = j();
  const [label2, effect] = t19.targets[target];
  return a("div", { class: "field check", children: [
    a("input", { id: id2, type: "radio", name: "target", checked, "aria-describedby": `${id2}-hint`, onChange: () => choose(target) }),
    a("label", { for: id2, children: label2 }),
    a("p", { class: "hint", id: `${id2}-hint`, children: effect })
  ] });
}

// src/pages/backups/list.tsx
var t20 = text2.backups;
var a2 = text2.backupActions;
var STATE_SIGNS = { uploading: "underway", complete: "done", damaged: "critical" };
var TEST_SIGNS = { running: "underway", passed: "done", failed: "failed", inconclusive: "warning" };
function BackupState({ backup: { state: state3 = "failed", protected: isProtected } }) {
  return state3 === "complete" && isProtected ? a(State, { state: "cordoned", word: t20.protected }) : a(State, { state: STATE_SIGNS[state3] ?? state3, word: state3 });
}
function Copies({ backup: { copies = [], failure } }) {
  const stores2 = copies.map(({ store, state: state3 }) => state3 === "complete" || copies.length === 1 ? store : `${store} (${state3})`).join(", ");
  const shown2 = failure ? formatMessage(failure) : stores2;
  return a("span", { title: shown2, children: shown2 });
}
var Test = ({ backup: { test: test2 } }) => test2 ? a("span", { title: formatMessage(test2.message), children: a(State, { state: TEST_SIGNS[test2.result ?? ""], word: test2.result }) }) : null;
function Actions({ backup }) {
  const button2 = (label2, act, style = "") => a("button", { type: "button", class: `small ${style}`, onClick: () => act(backup), children: label2 });
  const isComplete = backup.state === "complete";
  return a("span", { class: "actions", children: [
    isComplete && button2(text2.restore.verb, restore),
    isComplete && button2(a2.test, testBackup, "wide"),
    (isComplete || backup.protected) && button2(backup.protected ? a2.unprotect : a2.protect, toggleProtection, "wide"),
    !backup.protected && backup.state !== "uploading" && backup.state !== "deleting" && button2(text2.form.delete, deleteBackup, "danger-text")
  ] });
}
var taken = { id: "taken", name: t20.taken, sortKey: ({ takenAt = "" }) => takenAt, cell: ({ takenAt }) => a(Time, { at: takenAt }) };
var state2 = { id: "state", name: text2.columns.state, share: 1.6, cell: (row) => a(BackupState, { backup: row }) };
var stores = { id: "stores", name: t20.parts.stores, wide: true, share: 1.2, cell: (row) => a(Copies, { backup: row }) };
var test = { id: "test", name: t20.test, share: 1.2, wide: true, cell: (row) => a(Test, { backup: row }) };
var actions = { id: "actions", name: text2.operations.actions, share: 2.6, cell: (row) => hasRole("operator") && a(Actions, { backup: row }) };
var OF_ONE_VM = [
  taken,
  state2,
  { id: "policy", name: t20.policy, wide: true, share: 0.8, cell: ({ policy }) => policy || t20.byHand },
  stores,
  { id: "added", name: t20.added, number: true, wide: true, share: 0.8, sortKey: ({ addedBytes = 0 }) => Number(addedBytes), cell: ({ addedBytes }) => addedBytes && bytes(addedBytes) },
  { id: "frozen", name: text2.snapshots.frozen, share: 1.2, wide: true, cell: ({ state: state3, frozen }) => state3 === "complete" && (frozen ? text2.snapshots.isFrozen : t20.notFrozen) },
  test,
  actions
];
var OF_MANY_VMS = [
  { id: "vm", name: t20.vm, share: 1.3, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
  { id: "project", name: text2.columns.project, wide: true, share: 0.8, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  taken,
  { ...state2, wide: true },
  stores,
  { id: "size", name: t20.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  test,
  actions
];
var BackupTable = ({ name, backups, manyVms, empty }) => a(
  Table,
  {
    secondary: true,
    name,
    columns: manyVms ? OF_MANY_VMS : OF_ONE_VM,
    rows: backups ?? [],
    id: ({ id: id2 = "" }) => id2,
    order: "-taken",
    rowLabel: ({ vm, takenAt = "" }) => `${vm} ${exactTime(takenAt)}`,
    empty: a("p", { children: backups ? empty : text2.vms.loading })
  }
);

// src/pages/backups/deleted.tsx
var t21 = text2.deletedVms;
var c2 = text2.columns;
var WITHOUT_VM = "vm_exists!=true";
var POLL_MS3 = 6e4;
var path3 = ({ project, id: id2 }) => urlPath`/v1/projects/${project}/deleted-vms/${id2}`;
function undelete(vm) {
  const { id: id2, project, name: old = "" } = vm;
  const free = freeName(project, old);
  const renamed = (name) => name === old ? void 0 : name;
  openDialog(
    a(
      ActionDialog,
      {
        title: t21.undeleteTitle(old),
        verb: t21.undelete,
        fields: [
          { name: "name", label: c2.name, required: true, value: free, hint: free === old ? void 0 : t21.nameTaken },
          { name: "stopped", label: text2.create.fields.stopped, kind: "check" }
        ],
        command: ({ name, stopped: stopped2 }) => novacron("vm undelete", [id2], { project: inProject(project), name: renamed(name), stopped: stopped2 === "true" }),
        run: ({ name, stopped: stopped2 }) => begin(t21.undelete, name, `${path3(vm)}:undelete`, { name: renamed(name), stopped: stopped2 === "true" }),
        children: a("p", { children: t21.undeleteEffect })
      }
    )
  );
}
function purge(vm) {
  const { id: id2, project, name = "", sizeMib } = vm;
  openDialog(
    a(ActionDialog, { title: t21.purgeTitle(name), verb: t21.purge, danger: true, confirm: name, command: () => novacron("vm purge", [id2], { project: inProject(project) }), run: () => change("DELETE", path3(vm)), children: a("p", { children: t21.purgeEffect(mib(sizeMib)) }) })
  );
}
var COLUMNS2 = [
  { id: "name", name: c2.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c2.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "deleted", name: t21.deleted, sortKey: ({ deletedAt = "" }) => deletedAt, cell: ({ deletedAt }) => a(Time, { at: deletedAt }) },
  { id: "kept", name: t21.keptFor, wide: true, cell: ({ onHold, expiresInSeconds = 0 }) => onHold ? t21.onHold : formatDuration(Number(expiresInSeconds) * 1e3) },
  { id: "size", name: text2.backups.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "snapshots", name: text2.snapshots.title, number: true, wide: true, share: 0.8, cell: ({ snapshots: snapshots2 = 0 }) => snapshots2 },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.4,
    cell: (row) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => undelete(row), children: t21.undelete }),
      a("button", { type: "button", class: "small danger-text", onClick: () => purge(row), children: t21.purge })
    ] })
  }
];
function Deleted() {
  const filter = useQuery("q");
  const parts = parse(filter);
  const matches2 = (vm, project) => matchesFilter(parts, { words: `${vm} ${project}`, fields: { vm, project } });
  const kept = useList(listPath("-", "deleted-vms"), "deletedVms", ["deleted vm"], POLL_MS3)?.filter(({ name, project }) => matches2(name, project));
  const all = useBackups("-", WITHOUT_VM);
  const backups = A(() => all?.filter(({ vm, project }) => matches2(vm, project)), [all, filter]);
  return a($, { children: [
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a("section", { children: [
      a("h2", { children: t21.kept }),
      a("p", { class: "hint", children: t21.keptHint }),
      a(Table, { secondary: true, name: t21.kept, columns: COLUMNS2, rows: kept ?? [], id: ({ id: id2 = "" }) => id2, order: "-deleted", empty: a("p", { children: !kept ? text2.vms.loading : filter ? text2.vms.none : t21.none }) }),
      !filter && a(Command, { line: novacron(allProjects("vm list"), [], { deleted: true }) })
    ] }),
    a("section", { children: [
      a("h2", { children: t21.backups }),
      a(BackupTable, { manyVms: true, name: t21.backups, backups, empty: filter ? text2.vms.none : t21.noBackups }),
      !filter && a(Command, { line: novacron(allProjects("backup list"), [], { selector: WITHOUT_VM }) })
    ] })
  ] });
}
var DeletedVmsPage = () => a($, { children: [
  a(Heading, { title: text2.vms.deleted, within: [text2.pages.vms ?? "", "/vms"] }),
  a(Deleted, {})
] });

// src/ui/tabs.tsx
var Tabs = ({ label: label2, base, tabs, current }) => a("nav", { class: "tabs", "aria-label": label2, children: tabs.map(([id2, name], index) => a("a", { href: index ? `${base}/${id2}` : base, "aria-current": id2 === current ? "page" : void 0, children: name }, id2)) });

// src/act/backup-policy.tsx
var t22 = text2.backupPolicies;
var DAY_S = 86400;
var path4 = (name) => urlPath`/v1/backup-policies/${name}`;
var KEEP = { last: "keep-last", hours: "keep-hourly", days: "keep-daily", weeks: "keep-weekly", months: "keep-monthly", years: "keep-yearly" };
var PERIODS = Object.keys(KEEP);
var interval = (seconds2 = 0) => seconds2 ? durationInput(seconds2 * 1e3) : "";
var toSeconds = (typed = "") => toMs(typed) / 1e3 || 0;
var intervalField = (name, label2, seconds2, hint) => ({ name, label: label2, hint, value: interval(seconds2), format: [/^\d+[smhd]$/, t22.noInterval] });
function ownMaxAge({ maxAgeSeconds, everySeconds = 0, hours }) {
  const [from = 0, until2 = 0] = (hours?.split("-") ?? []).map((time) => Date.parse(`1970-01-01T${time}Z`) / 1e3);
  return maxAgeSeconds === 2 * everySeconds + (from - until2 + DAY_S) % DAY_S ? void 0 : maxAgeSeconds;
}
var fields2 = (policy, stores2) => [
  ...policy.name ? [] : [{ name: "name", label: text2.columns.name, required: true, path: "backupPolicy" }],
  { name: "store", label: t22.target, kind: "select", options: [...stores2, ["", t22.snapshots]], value: policy.store },
  { ...intervalField("everySeconds", t22.every, policy.everySeconds), required: true },
  { name: "project", label: text2.columns.project, value: policy.project, hint: text2.policies.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: t22.labelsHint }
];
var groups2 = (policy, stores2) => [
  {
    id: "keep",
    title: t22.keepGroup,
    fields: PERIODS.map((period) => ({ name: KEEP[period], label: t22.keep[period], kind: "number", value: String(policy.keep?.[period] || ""), path: period === "last" ? "keep" : void 0 }))
  },
  {
    id: "schedule",
    title: t22.scheduleGroup,
    fields: [
      { name: "hours", label: t22.hours, hint: t22.hoursHint, value: policy.hours },
      { name: "timeZone", label: t22.timeZone, value: policy.timeZone },
      intervalField("testEverySeconds", t22.testEvery, policy.testEverySeconds, t22.testEveryHint),
      { name: "testConsoleText", label: text2.backupActions.consoleText, value: policy.testConsoleText, placeholder: "login:" },
      intervalField("maxAgeSeconds", t22.maxAge, ownMaxAge(policy), t22.maxAgeHint)
    ]
  },
  {
    id: "more",
    title: t22.more,
    fields: [
      { name: "copyTo", label: t22.copyTo, kind: "select", options: [["", t22.noCopy], ...stores2], value: policy.copyTo },
      { name: "bandwidthMibPerSecond", label: text2.policies.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), placeholder: text2.policies.unlimited },
      { name: "skipDisks", label: t22.skipDisks, hint: t22.skipDisksHint, value: policy.skipDisks?.join(" ") },
      { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check", value: policy.mustFreeze ? "true" : "" }
    ]
  }
];
var toPolicy = (before, v2) => ({
  project: v2.project,
  labels: fromLines(v2.labels),
  store: v2.store,
  copyTo: v2.copyTo,
  everySeconds: toSeconds(v2.everySeconds),
  hours: v2.hours,
  timeZone: v2.timeZone,
  keep: PERIODS.some((period) => v2[KEEP[period]]) ? Object.fromEntries(PERIODS.map((period) => [period, Number(v2[KEEP[period]])])) : void 0,
  skipDisks: words(v2.skipDisks),
  bandwidthMibPerSecond: Number(v2.bandwidthMibPerSecond),
  mustFreeze: v2.mustFreeze === "true",
  maxAgeSeconds: toSeconds(v2.maxAgeSeconds),
  testEverySeconds: toSeconds(v2.testEverySeconds),
  testConsoleText: v2.testConsoleText,
  testTimeoutSeconds: before.testTimeoutSeconds
});
var command3 = (before, v2) => novacron("backup-policy set", [before.name ?? v2.name], {
  store: v2.store,
  snapshots: !v2.store,
  every: v2.everySeconds,
  project: v2.project,
  label: (v2.labels ?? "").split("\n"),
  ...Object.fromEntries(Object.values(KEEP).map((option) => [option, v2[option]])),
  hours: v2.hours,
  "time-zone": v2.timeZone,
  "test-every": v2.testEverySeconds,
  "test-console-text": v2.testConsoleText,
  "test-timeout": interval(before.testTimeoutSeconds),
  "max-age": v2.maxAgeSeconds,
  "copy-to": v2.copyTo,
  bandwidth: v2.bandwidthMibPerSecond,
  "skip-disk": words(v2.skipDisks),
  "must-freeze": v2.mustFreeze === "true"
});
function setPolicy({ stores: stores2 = [], policies = [] }, existing) {
  const policy = existing ?? { store: stores2[0]?.name, everySeconds: DAY_S, timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  const options2 = stores2.map(({ name = "" }) => [name, name]);
  openDialog(
    a(
      ActionDialog,
      {
        title: policy.name ? t22.change(policy.name) : t22.add,
        verb: text2.form.save,
        fields: fields2(policy, options2),
        groups: groups2(policy, options2),
        command: (values) => command3(policy, values),
        run: async (values) => {
          if (policies.some(({ name }) => name === values.name)) throw ApiError.invalid("backupPolicy", t22.exists);
          await change("PUT", path4(policy.name ?? values.name), { policy: toPolicy(policy, values) });
        },
        children: a("p", { children: existing ? t22.changeEffect : t22.addEffect })
      }
    )
  );
}
function deletePolicy({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t22.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("backup-policy delete", [name]), run: () => change("DELETE", path4(name)), children: a("p", { children: t22.deleteEffect }) })
  );
}

// src/ui/admin-button.tsx
var AdminButton = ({ label: label2, act, danger }) => hasRole("admin", "cluster") ? a("button", { type: "button", class: `small ${danger ? "danger-text" : ""}`, onClick: act, children: label2 }) : null;

// src/pages/backups/policies.tsx
var t23 = text2.backupPolicies;
var TITLE = text2.backups.parts.policies;
var titled2 = (parts) => {
  const joined2 = parts.filter(Boolean).join(", ");
  return a("span", { title: joined2, children: joined2 });
};
var columns = (setup) => [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: text2.policies.applies, share: 1.6, wide: true, cell: ({ project, labels: labels2 }) => a($, { children: [
    project || !labels2 && text2.policies.all,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "vms", name: text2.backups.parts.vms, number: true, share: 0.5, wide: true, sortKey: ({ vms: vms3 = 0 }) => Number(vms3), cell: ({ vms: vms3 }) => count(vms3) },
  { id: "target", name: t23.target, share: 1.2, cell: ({ store, copyTo }) => titled2([store || text2.snapshots.title.toLowerCase(), copyTo]) },
  { id: "schedule", name: t23.schedule, share: 1.6, wide: true, cell: ({ everySeconds, hours }) => titled2([t23.everyShort(interval(everySeconds)), hours]) },
  { id: "keep", name: t23.keeps, share: 2, wide: true, cell: ({ keep = {} }) => titled2(PERIODS.map((period) => keep[period] && `${keep[period]} ${t23.keep[period].toLowerCase()}`)) },
  { id: "tested", name: t23.tested, share: 0.8, wide: true, cell: ({ store, testEverySeconds }) => testEverySeconds ? t23.everyShort(interval(testEverySeconds)) : store && text2.backups.never },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.3,
    cell: (policy) => a("span", { class: "actions", children: [
      a(AdminButton, { label: text2.vm.change, act: () => setPolicy(setup, policy) }),
      a(AdminButton, { label: text2.form.delete, danger: true, act: () => deletePolicy(policy) })
    ] })
  }
];
var Policies = ({ setup }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: TITLE }),
    a(ActionGroup, { children: setup.stores && setup.policies && a(AdminButton, { label: t23.add, act: () => setPolicy(setup) }) })
  ] }),
  a(Table, { name: TITLE, columns: columns(setup), rows: setup.policies ?? [], id: ({ name = "" }) => name, order: "name", empty: a("p", { children: setup.policies ? t23.none : text2.vms.loading }) }),
  a(Command, { line: novacron("backup-policy list") })
] });

// src/act/operation.tsx
var t24 = text.operations;
var send4 = (action, operation) => change("POST", urlPath`/v1/operations/${operation.id}` + `:${action}`);
async function retry(...operations2) {
  try {
    for (const operation of operations2) await send4("retry", operation);
    showNotice(t24.retried);
  } catch (error) {
    showNotice(error.message);
  }
}
var resume = (operation) => void send4("resume", operation).then(() => showNotice(t24.retried), (error) => showNotice(error.message));
function cancel(operation) {
  openDialog(
    a(ActionDialog, { title: t24.cancelTitle(operationName(operation)), verb: t24.cancelVerb, dismiss: t24.letRun, command: () => novacron("operation cancel", [operation.id]), run: () => send4("cancel", operation), children: a("p", { children: t24.cancelEffect }) })
  );
}
function abandon(operation) {
  openDialog(
    a(ActionDialog, { title: t24.abandonTitle(operationName(operation)), verb: t24.abandon, danger: true, command: () => novacron("operation abandon", [operation.id]), run: () => send4("abandon", operation), children: a("p", { children: t24.abandonEffect }) })
  );
}

// src/pages/operations/actions.tsx
var t25 = text.operations;
function OperationActions({ operation, small }) {
  const stuck = operation.status === "stuck";
  if (!hasRole("operator") || operation.done && !stuck) return null;
  const style = small ? "small" : "";
  return a("span", { class: "actions", children: [
    canRetry(operation) && a($, { children: [
      a("button", { type: "button", class: style, onClick: () => void retry(operation), children: t25.retry }),
      !small && a("button", { type: "button", class: style, onClick: () => resume(operation), children: t25.resume })
    ] }),
    stuck && a("button", { type: "button", class: `danger-text ${style}`, onClick: () => abandon(operation), children: t25.abandon }),
    !stuck && operation.status !== "unwinding" && a("button", { type: "button", class: style, onClick: () => cancel(operation), children: t25.cancel })
  ] });
}

// src/pages/operations/page.tsx
var t26 = text.operations;
var STATES = ["underway", "queued", "stuck", "unwinding", "done", "rolled_back"];
var took = ({ createdAt = "", endedAt }) => endedAt ? Date.parse(endedAt) - Date.parse(createdAt) : 0;
var COLUMNS3 = [
  { id: "kind", name: t26.kind, sortKey: ({ kind = "" }) => kind, cell: (row) => a("a", { href: urlPath`/operations/${row.id}`, children: kindName(row) }) },
  { id: "of", name: t26.of, share: 1.6, sortKey: ({ vm, host, store }) => vm || host || store || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, share: 1.2, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  {
    id: "message",
    name: t26.message,
    share: 2.4,
    wide: true,
    cell: (row) => a("span", { class: "reason", title: row.message, children: row.message || a(Progress, { operation: row }) })
  },
  { id: "created", name: t26.asked, share: 0.9, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => a(Time, { at: createdAt }) },
  { id: "took", name: t26.took, share: 0.7, number: true, wide: true, sortKey: took, cell: (row) => row.endedAt ? formatDuration(took(row)) : "" },
  { id: "actions", name: t26.actions, share: 1.4, wide: true, cell: (row) => a(OperationActions, { operation: row, small: true }) }
];
var NAMES2 = { state: (state3) => `status=${state3 === "underway" ? "running" : state3}`, vm: "vm", host: "host", kind: "kind", project: "project" };
function Operations() {
  const live = useRows(operations);
  const filter = useQuery("q");
  const older2 = useFetch("/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc").value?.operations;
  const all = A(() => {
    const known = new Set(live.map(({ id: id2 }) => id2));
    return [...live, ...(older2 ?? []).filter(({ id: id2 }) => !known.has(id2))];
  }, [live, older2]);
  const parts = parse(filter);
  const state3 = parts.find(({ field }) => field === "state")?.values[0] ?? "";
  const matching3 = all.filter(
    (row) => matchesFilter(parts.filter(({ field }) => field !== "state"), {
      words: [row.kind, text.kinds[row.kind ?? ""], text.states[operationState(row)], row.vm, row.host, row.store, row.project, row.message, row.id].join(" ").toLowerCase(),
      fields: { vm: row.vm, host: row.host, kind: row.kind, project: row.project }
    })
  );
  const states = parts.filter(({ field }) => field === "state");
  const rows = matching3.filter((row) => matchesFilter(states, { words: "", fields: { state: operationState(row) } }));
  const selected = selector(parts, NAMES2, all, rows);
  const choices = STATES.map((value) => ({ value, part: matching3.filter((row) => operationState(row) === value).length })).filter(({ part, value }) => part || value === state3).map(({ value, part }) => ({
    value,
    label: a($, { children: [
      text.states[value],
      " ",
      a("b", { children: count(part) })
    ] })
  }));
  return a($, { children: [
    a(Heading, { title: text.pages.operations ?? "" }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t26.filter }),
      a(Choices, { name: text.columns.state, current: state3, choices, choose: (value) => setQuery({ q: toggle(filter, "state", value) }) }),
      selected !== void 0 && a(Command, { line: novacron("operation list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text.pages.operations ?? "", columns: COLUMNS3, rows, id: ({ id: id2 = "" }) => id2, order: "-created", empty: a("p", { children: operations.complete ? t26.none : text.vms.loading }), rowLabel: operationName }),
    !session.get()?.project && a(Queues, {})
  ] });
}
function Queues() {
  const queues = useFetch("/v1/queues", { pollMs: 5e3 }).value?.queues ?? [];
  return a("section", { children: [
    a("h2", { children: t26.queues }),
    a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t26.class }),
        a("th", { class: "number", children: t26.running }),
        a("th", { class: "number", children: t26.waiting }),
        a("th", { class: "number", children: t26.workers })
      ] }) }),
      a("tbody", { children: queues.map((queue) => a("tr", { children: [
        a("td", { children: queue.class }),
        a("td", { class: "number", children: count(queue.running) }),
        a("td", { class: "number", children: count(queue.waiting) }),
        a("td", { class: "number", children: count(queue.workers) })
      ] }, queue.class)) })
    ] })
  ] });
}

// src/pages/backups/restores.tsx
var t27 = text2.backups;
var SELECTOR = "kind=restore_backup";
function Restores() {
  const { value } = useFetch(`/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc&page.filter=${encodeURIComponent(SELECTOR)}`, { kinds: ["operation"] });
  return a($, { children: [
    a(Table, { name: t27.parts.restores, columns: COLUMNS3, rows: value?.operations ?? [], id: ({ id: id2 = "" }) => id2, order: "-created", rowLabel: operationName, empty: a("p", { children: value ? t27.noRestores : text2.vms.loading }) }),
    a(Command, { line: novacron("operation list", [], { selector: SELECTOR }) })
  ] });
}

// src/act/store.tsx
var t28 = text2.stores;
var path5 = (name) => urlPath`/v1/stores/${name}`;
var FIELDS = [
  { name: "name", label: text2.columns.name, required: true },
  { name: "url", label: t28.url, hint: t28.urlHint, required: true },
  { name: "password", label: t28.password, hint: t28.passwordHint, kind: "secret", required: true },
  { name: "again", label: t28.again, kind: "secret", required: true }
];
var GROUPS = [
  {
    id: "s3",
    title: t28.s3,
    fields: [
      { name: "accessKeyId", label: t28.accessKeyId },
      { name: "secretAccessKey", label: t28.secretAccessKey, kind: "secret" },
      { name: "region", label: t28.region, placeholder: "us-east-1" },
      { name: "caPem", label: t28.caPem, kind: "file" }
    ]
  },
  {
    id: "sftp",
    title: t28.sftp,
    fields: [
      { name: "sshKey", label: t28.sshKey, kind: "file" },
      { name: "sshHostKeys", label: t28.sshHostKeys, hint: t28.sshHostKeysHint, kind: "file" }
    ]
  },
  {
    id: "more",
    title: t28.more,
    fields: [
      { name: "existing", label: t28.existing, kind: "check" },
      { name: "appendOnly", label: t28.appendOnly, hint: t28.appendOnlyHint, kind: "check" },
      { name: "clusterBackups", label: t28.clusterBackups, kind: "check", value: "true" },
      { name: "labels", label: text2.columns.labels, hint: t28.labelsHint, kind: "area" }
    ]
  }
];
var createCommand = (v2) => novacron("store create", [v2.name, v2.url || "URL"], {
  "s3-keys": v2.accessKeyId && "FILE",
  region: v2.region,
  "ca-file": v2.caPem && "FILE",
  "ssh-key": v2.sshKey && "FILE",
  "ssh-host-keys": v2.sshHostKeys && "FILE",
  existing: v2.existing === "true",
  "append-only": v2.appendOnly === "true",
  "no-cluster-backups": !v2.clusterBackups,
  label: (v2.labels ?? "").split("\n")
});
async function create2({ name, url, again, existing, appendOnly, clusterBackups, labels: labels2, ...secret }) {
  if (again !== secret.password) throw ApiError.invalid("again", t28.differs);
  const flags = { existing: existing === "true", appendOnly: appendOnly === "true", noClusterBackups: !clusterBackups };
  await change("POST", "/v1/stores", { name, url: url?.trim(), secret, labels: fromLines(labels2), ...flags });
}
function addStore() {
  openDialog(
    a(ActionDialog, { title: t28.add, verb: t28.add, fields: FIELDS, groups: GROUPS, command: createCommand, run: create2, children: a("p", { children: t28.addEffect }) })
  );
}
var needsConfirmation = ({ onHold, appendOnly }) => Boolean(onHold && !appendOnly);
function confirmStore({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t28.confirmTitle(name), verb: t28.confirm, danger: true, confirm: name, command: () => novacron("store confirm", [name]), run: () => change("POST", `${path5(name)}:confirm`), children: a("p", { children: t28.confirmEffect }) })
  );
}
var scanStore = ({ name }) => reportFailure(begin(t28.scan, name, `${path5(name)}:run`, { job: "scan" }));
function checkStore({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t28.checkTitle(name),
        verb: t28.check,
        fields: [{ name: "readPercent", label: t28.readPercent, kind: "number", required: true, value: "10" }],
        command: ({ readPercent }) => novacron("store check", [name], { read: `${readPercent}%` }),
        run: ({ readPercent }) => begin(t28.check, name, `${path5(name)}:run`, { job: "check", readPercent: Number(readPercent) }),
        children: a("p", { children: t28.checkEffect })
      }
    )
  );
}
function removeStore({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t28.removeTitle(name), verb: t28.remove, danger: true, confirm: name, command: () => novacron("store delete", [name]), run: () => change("DELETE", path5(name)), children: a("p", { children: t28.removeEffect }) })
  );
}

// src/pages/backups/tasks.tsx
var t29 = text2.backupTasks;
var a3 = text2.backupActions;
var SHOWN = 3;
var button = (label2, act) => a("button", { type: "button", onClick: act, children: label2 });
var link = (label2, address2) => a("a", { class: "button", href: address2, children: label2 });
var isAdmin = () => hasRole("admin", "cluster");
var backupsOf = ({ project, vm }) => urlPath`/vms/${project}/${vm}/backups`;
var canBackUp = ({ policy }, { stores: stores2 }) => hasRole("operator") && Boolean(policy || stores2?.length);
var noStore = (hasKey) => ({
  title: t29.noStore,
  level: "warning",
  effect: hasKey ? t29.noStoreEffect : `${t29.noStoreEffect} ${t29.noKey}`,
  actions: isAdmin() && (hasKey ? button(text2.stores.add, addStore) : link(t29.openSecrets, "/settings/secrets"))
});
var noPolicy = (setup) => ({
  title: t29.noPolicy,
  level: "warning",
  effect: t29.noPolicyEffect,
  actions: isAdmin() && button(text2.backupPolicies.add, () => setPolicy(setup))
});
var aboutStore = (store) => ({
  title: t29.store(store.name ?? ""),
  level: store.damagedBackups ? "critical" : "warning",
  effect: reason(store.problem),
  actions: a($, { children: [
    needsConfirmation(store) && isAdmin() && button(text2.stores.confirm, () => confirmStore(store)),
    link(t29.showStores, "/backups/stores")
  ] })
});
function aboutVm(status, setup, inTab = false) {
  const { project, vm: name = "", state: state3 = "", policy, message } = status;
  const vm = vms.list().find((vm2) => vm2.name === name && vm2.project === project);
  const isReadable = !vm?.rental;
  const policies = vm && isReadable && !policy ? adoptable(vm, setup.policies) : [];
  const remedies = a($, { children: [
    !inTab && isReadable && canBackUp(status, setup) && button(a3.backUpNow, () => backUp(status, setup.stores)),
    policies.length > 0 && button(policies.length === 1 ? a3.adopt(policies[0]?.name ?? "") : a3.adoptAny, () => adopt(status, policies)),
    button(a3.exempt, () => exempt(status))
  ] });
  return {
    title: t29.states[state3]?.(name) ?? name,
    level: state3 === "failed_test" || state3 === "missing" && policy ? "critical" : state3 === "missing" ? "warning" : "info",
    effect: reason(message),
    actions: state3 === "missing" ? hasRole("operator") && remedies : !inTab && link(t29.showBackups, backupsOf(status))
  };
}
function useTasks(statuses, setup) {
  const { stores: stores2, policies } = setup;
  useRows(vms);
  const key = useFetch(stores2?.length === 0 && isAdmin() ? "/v1/data-key" : void 0, { kinds: ["data key"] }).value;
  if (stores2?.length === 0) return [noStore(!key || Boolean(key.version))];
  const unsafe = statuses.filter(({ state: state3 }) => state3 === "missing" || state3 === "failed_test");
  unsafe.sort((first, second) => Number(!first.policy) - Number(!second.policy));
  return [
    ...(stores2 ?? []).filter(({ problem }) => problem).map(aboutStore),
    ...stores2 && policies?.every(({ store }) => !store) ? [noPolicy(setup)] : [],
    ...unsafe.slice(0, SHOWN).map((status) => aboutVm(status, setup))
  ].slice(0, SHOWN);
}
var Tasks = ({ tasks }) => tasks.length ? a("ul", { class: "problems", "aria-label": t29.label, children: tasks.map(({ title: title2, level, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
  a(StateIcon, { state: level }),
  a("div", { children: [
    a("h2", { children: title2 }),
    a("p", { children: effect })
  ] }),
  a(ActionGroup, { children: actions2 })
] }, title2)) }) : null;

// src/pages/backups/statuses.tsx
var t30 = text2.backups;
var SIGNS = { missing: "critical", failed_test: "failed", pending: "underway", exempt: "info" };
function Newest({ status: { state: state3 = "missing", newestAt, message } }) {
  const sign = SIGNS[state3];
  if (!sign) return a(Time, { at: newestAt });
  return a("span", { class: `state ${appearance(sign)[0]}`, title: reason(message), children: [
    a(StateIcon, { state: sign }),
    newestAt ? a(Time, { at: newestAt }) : t30.states[state3],
    newestAt && a("span", { class: "unseen", children: [
      ", ",
      t30.filters[state3]
    ] })
  ] });
}
function Marks({ days = [] }) {
  const label2 = [...groupBy(days, (mark) => mark)].map(([mark, same]) => t30.markCount(same.length, t30.marks[mark] ?? mark)).join(", ");
  return a("span", { class: "marks", role: "img", "aria-label": label2, title: label2, children: days.map((mark, day) => a("i", { class: mark }, day)) });
}
var columns2 = (setup) => [
  { id: "vm", name: t30.vm, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => a("a", { href: backupsOf(row), children: row.vm }) },
  { id: "project", name: text2.columns.project, wide: true, share: 0.9, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "newest", name: t30.newest, share: 1.2, sortKey: ({ newestAt = "" }) => newestAt, cell: (row) => a(Newest, { status: row }) },
  { id: "policy", name: t30.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy || "–" },
  { id: "days", name: t30.days, wide: true, share: 1.4, cell: ({ days }) => a(Marks, { days }) },
  { id: "tested", name: t30.lastTested, wide: true, sortKey: ({ testedAt = "" }) => testedAt, cell: (row) => row.testedAt ? a(Time, { at: row.testedAt }) : isUntested(row) ? t30.never : "–" },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.3,
    cell: (row) => a("span", { class: "actions", children: [
      row.newestBackup && hasRole("operator") && a("button", { type: "button", class: "small", onClick: () => restore({ project: row.project, id: row.newestBackup }), children: text2.restore.verb }),
      canBackUp(row, setup) && a("button", { type: "button", class: "small", onClick: () => backUp(row, setup.stores), children: text2.backupActions.backUp })
    ] })
  }
];
var isUntested = ({ newestBackup, testedAt }) => Boolean(newestBackup && !testedAt);
function matching(statuses, filter) {
  const parts = parse(filter);
  return statuses.filter((row) => {
    const { vm, project, policy, state: state3 } = row;
    return matchesFilter(parts, { words: [vm, project, policy].join(" "), fields: { vm, project, policy, state: state3, tested: isUntested(row) ? "never" : "" } });
  });
}
function FieldChoices({ statuses, name, field, labels: labels2 }) {
  const filter = useQuery("q");
  const current = parse(filter).find((part) => part.field === field && !part.not)?.values[0] ?? "";
  const choices = Object.entries(labels2).map(([value, label2]) => ({ value, label: label2, found: matching(statuses, `${toggle(filter, field, "")} ${field}:${value}`).length })).filter(({ value, found }) => found || value === current).map(({ value, label: label2, found }) => ({
    value,
    label: a($, { children: [
      SIGNS[value] ? a(State, { state: SIGNS[value], word: label2 }) : label2,
      " ",
      a("b", { children: count(found) })
    ] })
  }));
  return a(Choices, { name, choices, current, choose: (value) => setQuery({ q: toggle(filter, field, value) }) });
}
function Statuses({ statuses, setup }) {
  const filter = useQuery("q");
  const rows = A(() => matching(statuses, filter), [statuses, filter]);
  return a($, { children: [
    a("div", { class: "toolbar", children: [
      a(Filter, { label: text2.vms.filter }),
      a(FieldChoices, { statuses, name: text2.columns.state, field: "state", labels: t30.filters }),
      a(FieldChoices, { statuses, name: t30.lastTested, field: "tested", labels: { never: t30.untested } })
    ] }),
    a(Table, { name: t30.parts.vms, columns: columns2(setup), rows, id: ({ project, vm }) => `${project}/${vm}`, empty: a("p", { children: statuses.length ? text2.vms.none : t30.noVms }) }),
    rows.length > 0 && a("ul", { class: "marks key wide", children: Object.entries(t30.marks).map(([mark, label2]) => a("li", { children: [
      a("i", { class: mark }),
      " ",
      label2
    ] }, mark)) }),
    !filter && a(Command, { line: novacron(allProjects("backup status")) })
  ] });
}

// src/pages/backups/stores.tsx
var t31 = text2.stores;
var TITLE2 = text2.backups.parts.stores;
function StoreState({ store }) {
  if (needsConfirmation(store)) return a(State, { state: "on_hold" });
  if (store.problem) return a(State, { state: "warning", word: t31.problem });
  return store.job ? a(State, { state: "underway", word: t31.jobs[store.job] }) : a(State, { state: "ready", word: store.appendOnly ? t31.isAppendOnly : void 0 });
}
function LastCheck({ store: { results = [] } }) {
  const result = results.find(({ job }) => job === "check");
  return !result ? a($, { children: text2.backups.never }) : result.failure ? a(State, { state: "failed" }) : a(Time, { at: result.endedAt });
}
var size = (value) => value === void 0 ? "–" : bytes(value);
var COLUMNS4 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.2, cell: (row) => a(StoreState, { store: row }) },
  { id: "url", name: t31.url, share: 2.4, wide: true, cell: ({ url }) => a("span", { title: url, children: url }) },
  { id: "backups", name: text2.pages.backups ?? "", number: true, wide: true, share: 0.7, cell: ({ backups }) => count(backups) },
  { id: "used", name: t31.used, number: true, wide: true, share: 0.9, cell: ({ usedBytes }) => size(usedBytes) },
  { id: "free", name: t31.free, number: true, wide: true, share: 0.9, cell: ({ freeBytes }) => size(freeBytes) },
  { id: "checked", name: t31.checked, wide: true, share: 1.1, cell: (row) => a(LastCheck, { store: row }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 2.6,
    cell: (row) => a("span", { class: "actions", children: [
      needsConfirmation(row) && a(AdminButton, { label: t31.confirm, act: () => confirmStore(row) }),
      a(AdminButton, { label: t31.check, act: () => checkStore(row) }),
      a(AdminButton, { label: t31.scan, act: () => scanStore(row) }),
      a(AdminButton, { label: t31.remove, danger: true, act: () => removeStore(row) })
    ] })
  }
];
var Stores = ({ stores: stores2 }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: TITLE2 }),
    a(ActionGroup, { children: a(AdminButton, { label: t31.add, act: addStore }) })
  ] }),
  a(Table, { name: TITLE2, columns: COLUMNS4, rows: stores2 ?? [], id: ({ name = "" }) => name, order: "name", empty: a("p", { children: stores2 ? t31.none : text2.vms.loading }) }),
  stores2?.filter(({ problem }) => problem).slice(SHOWN).map(({ name, problem }) => a("p", { class: "message below", children: [
    name,
    ": ",
    reason(problem)
  ] }, name)),
  a(Command, { line: novacron("store list") })
] });

// src/pages/backups/page.tsx
var t32 = text2.backups;
var TITLE3 = text2.pages.backups ?? "";
function BackupsPage({ names: [part] }) {
  const tabs = session.get()?.project ? ["vms", "deleted", "restores"] : ["vms", "deleted", "policies", "stores", "restores"];
  const tab = tabs.find((id2) => id2 === part) ?? "vms";
  const statuses = useStatuses();
  const setup = useSetup();
  const [title2, sign] = statuses ? headline(statuses) : [TITLE3];
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign && a(StateIcon, { state: sign }),
      a(Heading, { title: title2, children: statuses ? a("p", { children: summary(statuses, setup) }) : text2.footer.connecting })
    ] }),
    a(Tasks, { tasks: useTasks(statuses ?? [], setup) }),
    a(Tabs, { label: TITLE3, base: "/backups", current: tab, tabs: tabs.map((id2) => [id2, t32.parts[id2]]) }),
    tab === "vms" && statuses && a(Statuses, { statuses, setup }),
    tab === "deleted" && a(Deleted, {}),
    tab === "policies" && a(Policies, { setup }),
    tab === "stores" && a(Stores, { stores: setup.stores }),
    tab === "restores" && a(Restores, {})
  ] });
}
var countIn = (statuses, ...states) => statuses.filter(({ state: state3 = "" }) => states.includes(state3)).length;
function headline(statuses) {
  const [missing, failed, pending, recent2] = ["missing", "failed_test", "pending", "recent"].map((state3) => countIn(statuses, state3));
  if (missing) return [t32.missing(missing), "critical"];
  if (failed) return [t32.failedTests(failed), "critical"];
  if (pending) return [t32.pending(pending), "underway"];
  return recent2 ? [t32.safe, "done"] : [t32.nothing];
}
function summary(statuses, { stores: stores2 = [] }) {
  const exempt2 = countIn(statuses, "exempt");
  const needed = statuses.length - exempt2;
  const parts = [
    needed && t32.recent(countIn(statuses, "recent", "failed_test"), needed),
    needed && t32.tested(statuses.filter(({ state: state3, testedAt }) => testedAt && state3 !== "exempt").length),
    exempt2 && t32.exempted(exempt2),
    stores2.length && t32.stored(bytes(stores2.reduce((sum2, { usedBytes = 0 }) => sum2 + Number(usedBytes), 0)), stores2.length),
    session.get()?.project && t32.managed
  ];
  return parts.filter(Boolean).join(" · ");
}

// src/pages/cost/money.ts
var moneyInput = (micros3) => micros3 === void 0 ? "" : String(Number(micros3) / 1e6);
var toMicros = (typed = "") => typed.trim() ? String(Math.round(Number(typed) * 1e6)) : void 0;
var moneyField = (message = text2.prices.format) => ({ kind: "price", format: [/^\d{1,12}(\.\d{1,6})?$/, message] });
var date = (month, day, options2) => new Date(Date.parse(`${month}-01`) + (day - 1) * 864e5).toLocaleDateString(void 0, { ...options2, timeZone: "UTC" });
var monthAndYear = (month) => date(month, 1, { month: "long", year: "numeric" });
var dayName = (month, day) => date(month, day, { month: "short", day: "numeric" });
var daysIn = (month) => new Date(Date.UTC(Number(month.slice(0, 4)), Number(month.slice(5)), 0)).getUTCDate();
var lastDay = (month = "") => dayName(month, daysIn(month));

// src/pages/cost/budget.tsx
var t33 = text2.budgets;
var ownerOf = ({ project, provider }) => project || provider || "";
var ownerPath = (budget) => budget.project ? urlPath`/projects/${budget.project}` : urlPath`/providers/${budget.provider}`;
var budgetField = (budget) => ({ name: "budget", label: t33.field, hint: t33.hint, value: moneyInput(budget?.budgetMicros), ...moneyField(t33.format) });
function changeBudget(budget) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t33.title(ownerOf(budget)),
        verb: text2.form.save,
        fields: [budgetField(budget)],
        command: (v2) => novacron(budget.project ? "project update" : "provider update", [ownerOf(budget)], { budget: v2.budget?.trim() || "none" }),
        run: (v2) => change("PATCH", `/v1${ownerPath(budget)}`, { budget: { budgetMicros: toMicros(v2.budget) } }),
        children: a("p", { children: [
          t33.taken,
          ": ",
          t33.until(money(budget.takenMicros), lastDay(budget.month)),
          ". ",
          t33.effect
        ] })
      }
    )
  );
}
var ChangeBudget = ({ budget }) => hasRole("admin", "cluster") ? a("button", { type: "button", onClick: () => changeBudget(budget), children: t33.change }) : null;
function BudgetBar({ budget }) {
  if (budget?.budgetMicros === void 0) return a("small", { children: t33.none });
  const [limit, spent2, taken2] = [Number(budget.budgetMicros), Number(budget.spentMicros ?? 0), Number(budget.takenMicros ?? 0)];
  const parts = { spent: Math.min(spent2, limit), taken: Math.min(taken2, limit) - Math.min(spent2, limit), over: taken2 - limit };
  const label2 = t33.bar(money(spent2), money(taken2), money(limit));
  return a("span", { class: "budget", role: "img", "aria-label": label2, title: label2, children: Object.entries(parts).map(([style, amount2]) => amount2 > 0 && a("span", { class: style, style: { width: `${100 * amount2 / Math.max(limit, taken2)}%` } }, style)) });
}
function BudgetSection({ budget, costLabel }) {
  if (!budget?.month) return null;
  const limited = budget.budgetMicros !== void 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t33.section }),
      a(ActionGroup, { children: a(AdminButton, { label: t33.change, act: () => changeBudget(budget) }) })
    ] }),
    a(
      Facts,
      {
        of: [
          [t33.field, limited ? money(budget.budgetMicros) : t33.none],
          [t33.share, limited && a(BudgetBar, { budget })],
          [t33.spent, money(budget.spentMicros)],
          [t33.taken, t33.until(money(budget.takenMicros), lastDay(budget.month))],
          [t33.next, money(budget.takenNextMonthMicros)],
          [t33.label, costLabel]
        ]
      }
    )
  ] });
}

// src/pages/cost/budgets.tsx
var t34 = text2.budgets;
var useProjects2 = () => useFetch("/v1/projects?page.pageSize=1000", REFRESH).value?.projects ?? [];
var useProviders = () => useFetch(session.get()?.project ? void 0 : "/v1/providers?page.pageSize=1000", REFRESH).value?.providers ?? [];
var budgetsOf = (owners) => owners.flatMap(({ budget }) => budget ?? []);
var amount = (id2, name) => ({
  id: id2,
  name,
  number: true,
  wide: id2 !== "takenMicros",
  sortKey: (row) => Number(row[id2] ?? 0),
  cell: (row) => money(row[id2])
});
var COLUMNS5 = [
  { id: "name", name: text2.columns.name, share: 1.2, sortKey: ownerOf, cell: (row) => a("a", { href: ownerPath(row), children: ownerOf(row) }) },
  amount("spentMicros", t34.spent),
  amount("takenMicros", t34.taken),
  amount("takenNextMonthMicros", t34.next),
  { id: "share", name: t34.share, share: 1.6, wide: true, cell: (row) => a(BudgetBar, { budget: row }) },
  { id: "budget", name: t34.budget, number: true, sortKey: ({ budgetMicros }) => Number(budgetMicros ?? -1), cell: ({ budgetMicros }) => budgetMicros && money(budgetMicros) },
  { id: "actions", name: text2.operations.actions, share: 0.7, cell: (row) => a(AdminButton, { label: text2.vm.change, act: () => changeBudget(row) }) }
];
function Budgets() {
  const owners = { projects: budgetsOf(useProjects2()), providers: budgetsOf(useProviders()) };
  return a($, { children: [
    a("p", { class: "hint lead", children: t34.what }),
    Object.entries(owners).map(
      ([id2, rows]) => rows.length > 0 && a("section", { children: [
        a("h2", { children: text2.pages[id2] }),
        a(Table, { secondary: true, name: text2.pages[id2] ?? "", columns: COLUMNS5, rows, id: ownerOf, order: "name" })
      ] }, id2)
    )
  ] });
}

// src/act/price.tsx
var t35 = text2.prices;
var number = (typed = "") => typed.trim() ? Number(typed) : void 0;
var hostFields = (price2) => [
  { name: "purchase", label: t35.purchase, ...moneyField(), value: moneyInput(price2.purchaseMicros), path: "purchaseMicros" },
  { name: "monthly", label: t35.monthly, ...moneyField(), hint: t35.monthlyHint, value: moneyInput(price2.monthlyMicros), path: "monthlyMicros" },
  { name: "years", label: t35.years, kind: "number", value: price2.years?.toString(), placeholder: "5" },
  { name: "watts", label: t35.watts, kind: "number", value: price2.watts?.toString() },
  { name: "bought", label: t35.bought, format: [/^\d{4}-\d\d-\d\d$/, t35.boughtFormat], value: price2.boughtAt?.slice(0, 10), path: "boughtAt" }
];
function setHostPrices(prices) {
  const hosts3 = prices.map(({ host }) => host);
  openDialog(
    a(
      ActionDialog,
      {
        title: t35.setTitle(hosts3),
        verb: text2.form.save,
        fields: hostFields(prices.length === 1 && prices[0] || {}),
        command: ({ purchase, years, bought, watts, monthly: monthly2 }) => novacron("price host", hosts3, { purchase, years, bought, watts, monthly: monthly2 }),
        run: (v2, typed) => change("POST", "/v1/prices/hosts", {
          hosts: hosts3,
          purchaseMicros: toMicros(v2.purchase),
          years: number(v2.years),
          // An unchanged date keeps its time of day.
          boughtAt: typed.bought?.trim() ? `${typed.bought.trim()}T00:00:00Z` : void 0,
          watts: number(v2.watts),
          monthlyMicros: toMicros(v2.monthly)
        }),
        children: a("p", { children: t35.setEffect })
      }
    )
  );
}
function removeHostPrice({ host }) {
  openDialog(
    a(ActionDialog, { title: t35.removeTitle(host), verb: t35.remove, danger: true, command: () => novacron("price host", [host], { remove: true }), run: () => change("POST", "/v1/prices/hosts", { hosts: [host], remove: true }), children: a("p", { children: t35.removeEffect }) })
  );
}
function setPowerPrice(microsPerKwh) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t35.powerTitle,
        verb: text2.form.save,
        fields: [{ name: "price", label: t35.kwh, ...moneyField(), hint: t35.kwhHint, value: moneyInput(microsPerKwh), path: "microsPerKwh" }],
        command: ({ price: price2 }) => novacron("price power", [price2 || "none"]),
        run: ({ price: price2 }) => change("POST", "/v1/prices/power", { microsPerKwh: toMicros(price2) })
      }
    )
  );
}
function setExtraPrice(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t35.correctTitle(provider),
        verb: text2.form.save,
        fields: [
          { name: "extra", label: t35.extra, kind: "select", options: [["disk", t35.disk], ["address", t35.address], ["egress", t35.egress]], value: "disk" },
          { name: "price", label: t35.amount, ...moneyField(), hint: text2.providers.priceHint, path: "micros" }
        ],
        command: ({ extra: extra2, price: price2 }) => novacron(`price ${extra2}`, [provider, price2 ? `${price2}${extra2 === "address" ? "/h" : ""}` : "none"]),
        run: ({ extra: extra2, price: price2 }) => change("POST", urlPath`/v1/providers/${provider}:setExtraPrice`, { extra: extra2, micros: toMicros(price2) }),
        children: a("p", { children: t35.correctEffect })
      }
    )
  );
}
var doubtsOf = ({ tariffs = [] }) => tariffs.flatMap(({ region, doubt }) => doubt ? `${region}: ${doubt}` : []);
function acceptPrices(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t35.acceptTitle(name), verb: t35.accept, command: () => novacron("provider update", [name]), run: () => change("PATCH", urlPath`/v1/providers/${name}`), children: [
      a("p", { children: [
        doubtsOf(provider).join("; "),
        "."
      ] }),
      a("p", { children: t35.acceptEffect })
    ] })
  );
}

// src/pages/cost/compare.tsx
var t36 = text2.prices;
var place = ({ provider, region, hosts: hosts3 = [] }) => provider ? `${provider}/${region}` : t36.ownHosts(hosts3);
var COLUMNS6 = [
  { id: "place", name: t36.place, share: 1.6, cell: (row) => a("span", { title: row.hosts?.join(", "), children: place(row) }) },
  { id: "country", name: text2.candidates.country, share: 0.6, wide: true, cell: ({ country }) => country },
  { id: "machine", name: text2.providers.machine, share: 1.2, cell: ({ machine }) => machine },
  { id: "cpus", name: text2.columns.cpus, share: 0.5, number: true, wide: true, cell: ({ vcpus }) => vcpus },
  { id: "memory", name: text2.columns.memory, share: 0.8, number: true, wide: true, cell: ({ memoryMib }) => mib(memoryMib) },
  { id: "hour", name: text2.providers.hourly, number: true, wide: true, cell: ({ microsPerHour }) => perHour(microsPerHour) },
  { id: "month", name: text2.columns.month, number: true, cell: ({ microsPerHour }) => monthly(microsPerHour) }
];
function Compare() {
  const [typed, setTyped] = s({ vcpus: "4", gib: "16", where: "" });
  const [vcpus, memoryMib, where] = [Math.floor(Number(typed.vcpus)) || 0, Math.round(Number(typed.gib) * 1024) || 0, words(typed.where)];
  const query = new URLSearchParams([["vcpus", `${vcpus}`], ["memoryMib", `${memoryMib}`], ...where.map((country) => ["countries", country])]);
  const { value, error } = useFetch(`/v1/prices:compare?${query}`, { kinds: ["host", "host price", "power price", "provider", "region"], showsError: true });
  const input = (name, label2, placeholder) => a("label", { children: [
    label2,
    " ",
    a("input", { class: "short", placeholder, value: typed[name], onInput: (event) => setTyped({ ...typed, [name]: event.currentTarget.value }) })
  ] });
  return a("section", { class: "compare", children: [
    a("header", { children: [
      a("h2", { children: t36.compare }),
      input("vcpus", text2.columns.cpus),
      input("gib", text2.providers.gib),
      input("where", t36.countries, text2.create.any)
    ] }),
    error !== void 0 && !value && a("p", { class: "wrong", children: errorMessage(error) }),
    value && a(Table, { secondary: true, name: t36.compare, columns: COLUMNS6, rows: value.quotes ?? [], id: (row) => `${place(row)} ${row.hosts?.[0]}`, empty: a("p", { children: t36.noQuotes }) }),
    value?.omitted && a("p", { class: "hint below", children: [
      t36.omitted,
      ": ",
      value.omitted.join("; ")
    ] }),
    a(Command, { line: novacron("price compare", [], { vcpus, memory: `${memoryMib}M`, where }) })
  ] });
}

// src/pages/cost/prices.tsx
var t37 = text2.prices;
var Prices = () => a($, { children: [
  a(OwnHosts, {}),
  a(Tariffs, {}),
  a(Compare, {})
] });
var HOSTS = [
  { id: "host", name: text2.columns.host, sortKey: ({ host }) => host, cell: ({ host }) => a("a", { href: urlPath`/hosts/${host}`, children: host }) },
  { id: "purchase", name: t37.purchase, share: 1.4, wide: true, cell: ({ purchaseMicros, years = 0 }) => purchaseMicros && t37.over(roundMoney(purchaseMicros), years) },
  { id: "watts", name: t37.watts, share: 0.5, number: true, wide: true, cell: ({ watts }) => watts },
  { id: "other", name: t37.monthly, share: 1.2, number: true, wide: true, cell: ({ monthlyMicros }) => monthlyMicros && money(monthlyMicros) },
  { id: "month", name: text2.columns.month, share: 0.9, number: true, sortKey: ({ microsPerHour }) => Number(microsPerHour ?? 0), cell: (row) => row.priced ? monthly(row.microsPerHour) : a("small", { children: t37.unpriced }) },
  { id: "example", name: t37.example, number: true, wide: true, cell: (row) => row.priced && perHour(row.exampleMicrosPerHour) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      row.priced && a(AdminButton, { danger: true, label: t37.remove, act: () => removeHostPrice(row) }),
      a(AdminButton, { label: t37.set, act: () => setHostPrices([row]) })
    ] })
  }
];
function OwnHosts() {
  const { value } = useFetch("/v1/prices/hosts", { kinds: ["host", "host price", "power price"] });
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const rows = value?.hosts ?? [];
  const picked = rows.filter(({ host }) => chosen.has(host));
  const power2 = value?.powerMicrosPerKwh;
  const admin = hasRole("admin", "cluster");
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t37.hosts }),
      a(ActionGroup, { children: [
        value && a(AdminButton, { label: t37.power(power2 ? unitPrice(power2) : ""), act: () => setPowerPrice(power2) }),
        picked.length > 0 && a(AdminButton, { label: t37.setMany(picked.length), act: () => setHostPrices(picked) })
      ] }),
      !admin && power2 && t37.power(unitPrice(power2))
    ] }),
    a("p", { class: "hint", children: t37.hostsHint }),
    a(Table, { secondary: true, name: t37.hosts, columns: HOSTS, rows, id: ({ host }) => host, order: "host", selection: admin ? { chosen, choose } : void 0, empty: value && a("p", { children: text2.hosts.none }) })
  ] });
}
var extra = (id2, field) => ({
  id: id2,
  name: t37[id2],
  number: true,
  wide: id2 !== "disk",
  share: 1.2,
  cell: (row) => row.corrected?.includes(id2) ? a("b", { title: t37.corrected, children: unitPrice(row[field]) }) : unitPrice(row[field])
});
var place2 = ({ provider, region }) => `${provider.name}/${region}`;
var TARIFFS = [
  { id: "region", name: text2.providers.region, share: 1.4, sortKey: place2, cell: (row) => a("a", { href: urlPath`/providers/${row.provider.name}`, children: place2(row) }) },
  { id: "percent", name: t37.adjusted, share: 0.7, number: true, wide: true, cell: ({ provider: { pricePercent = 0 } }) => pricePercent !== 0 && `${pricePercent > 0 ? "+" : ""}${pricePercent} %` },
  extra("disk", "diskMicrosPerGibMonth"),
  extra("address", "addressMicrosPerHour"),
  extra("egress", "egressMicrosPerGib"),
  { id: "stopped", name: t37.stopped, share: 1.2, wide: true, cell: ({ stopped: stopped2 = "" }) => t37.stoppedWords[stopped2] },
  { id: "actions", name: text2.operations.actions, share: 0.6, cell: ({ provider }) => a(AdminButton, { label: t37.correct, act: () => setExtraPrice(provider.name ?? "") }) }
];
function Tariffs() {
  const providers = useProviders();
  const rows = providers.flatMap((provider) => (provider.tariffs ?? []).map((tariff) => ({ ...tariff, provider })));
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: text2.pages.providers }),
    providers.filter((provider) => doubtsOf(provider).length).map((provider) => a(ActionGroup, { class: "message", children: [
      a("b", { children: [
        text2.decisions.doubted(provider.name ?? ""),
        "."
      ] }),
      " ",
      text2.decisions.doubts(doubtsOf(provider)),
      " ",
      a(AdminButton, { label: t37.accept, act: () => acceptPrices(provider) })
    ] }, provider.name)),
    a("p", { class: "hint", children: t37.tariffsHint }),
    a(Table, { secondary: true, name: text2.pages.providers ?? "", columns: TARIFFS, rows, id: place2, order: "region" })
  ] });
}

// src/pages/cost/rows.ts
var t38 = text2.cost;
var GROUPINGS = ["provider", "project", "label"];
var isCurrent = ({ month, months }) => month === (months?.at(-1) ?? month);
function rowName(row, by) {
  if (row.unused) return t38.unused;
  if (by === "provider") return row.provider || t38.own;
  if (by === "label") return row.labelKey ? `${row.labelKey}=${row.labelValue ?? ""}` : t38.unlabelled;
  return row.deleted ? t38.deleted(row.project ?? "") : row.project ?? "";
}
var spent = (row, day = 0) => Number((day ? row.dayMicros?.[day - 1] : row.totalMicros) ?? 0);
var expected = (row, day = 0) => day ? spent(row, day) + Number(row.expectedDayMicros?.[day - 1] ?? 0) : Number(row.expectedMicros ?? 0);
var sum = (rows, amount2) => rows.reduce((total, row) => total + amount2(row), 0);

// src/pages/cost/csv.ts
var HEAD = ["month", "project", "provider", "region", "label_key", "label_value", "own_hosts", "rented", "total", "expected", "currency"];
var quote = (value = "") => `"${value.replace(/(^|;)(?=[\t\r\n]|[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;
var decimal2 = (micros3 = "0") => micros3.padStart(7, "0").replace(/\d{6}$/, ".$&");
async function downloadCsv(month) {
  const { costs = [], currency } = await get(`/v1/costs?by=account&month=${month}`);
  const lines2 = costs.map((row) => [
    ...[month, row.unused ? "(unused)" : row.project, row.provider, row.region, row.labelKey, row.labelValue].map(quote),
    ...[row.ownMicros, row.rentedMicros, row.totalMicros, row.expectedMicros].map(decimal2),
    quote(currency)
  ]);
  const file = new Blob([HEAD, ...lines2].map((cells2) => `${cells2.join(",")}\r
`), { type: "text/csv" });
  const link4 = Object.assign(document.createElement("a"), { href: URL.createObjectURL(file), download: `cost-${month}.csv` });
  link4.click();
  setTimeout(() => URL.revokeObjectURL(link4.href), 6e4);
}

// src/pages/cost/days.tsx
var t39 = text2.cost;
var COLOURS = 5;
var LABEL_DAYS = 4;
function toSeries(rows, by) {
  const grey = (row) => row.unused || by === "provider" && !row.provider || by === "label" && !row.labelKey;
  const one2 = (row, colour) => ({ name: rowName(row, by), colour, rows: [row] });
  const all = rows.filter((row) => spent(row) || expected(row)).sort((a4, b) => Number(b.unused ?? 0) - Number(a4.unused ?? 0) || expected(b) - expected(a4));
  const coloured = all.filter((row) => !grey(row));
  const rest = coloured.length > COLOURS ? coloured.splice(COLOURS - 1) : [];
  return [
    ...all.filter(grey).map((row) => one2(row, row.unused ? "series-unused" : "series-own")),
    ...coloured.map((row, index) => one2(row, `series-${index + 1}`)),
    ...rest.length ? [{ name: t39.others(rest.length), colour: `series-${COLOURS}`, rows: rest }] : []
  ];
}
function moveFocus3(event) {
  const { previousElementSibling, nextElementSibling } = event.target;
  const next = { ArrowLeft: previousElementSibling, ArrowRight: nextElementSibling }[event.key];
  next?.focus();
}
function Days({ costs, rows, by, day: chosen }) {
  const { month } = costs;
  const series = toSeries(rows ?? [], by);
  const days = Array.from({ length: daysIn(month) }, (_2, index) => index + 1);
  const today = isCurrent(costs) ? new Date(costs.asOf).getUTCDate() : 0;
  const totals = days.map((day) => sum(rows ?? [], (row) => expected(row, day)));
  const highest = Math.max(1, ...totals);
  const segment = (style, { colour }, amount2) => amount2 > 0 && a("span", { class: style, style: { "--colour": `var(--${colour})`, height: `${100 * amount2 / highest}%` } }, style + colour);
  const bar = (day) => {
    const label2 = t39.dayAmount(dayName(month, day), money(totals[day - 1]), today > 0 && day >= today);
    return a("button", { type: "button", title: label2, "aria-label": label2, "aria-pressed": day === chosen, tabIndex: day === (chosen || today || 1) ? 0 : -1, onClick: () => setQuery({ day: day === chosen ? "" : String(day) }), children: series.flatMap((one2) => [segment("spent", one2, sum(one2.rows, (row) => spent(row, day))), segment("ahead", one2, sum(one2.rows, (row) => expected(row, day) - spent(row, day)))]) }, day);
  };
  const onAxis = (day) => day === today ? a("b", { children: t39.today }) : day % 7 === 1 && (!today || Math.abs(day - today) > LABEL_DAYS) && dayName(month, day);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t39.days }),
      a(Choices, { name: t39.stack, choices: GROUPINGS.map((value) => ({ value, label: t39.groupings[value] })), current: by, choose: (by2) => setQuery({ by: by2 }) }),
      a("ul", { class: "legend", children: series.map(({ name, colour, rows: rows2 }) => a("li", { style: { "--colour": `var(--${colour})` }, children: [
        name,
        " ",
        a("b", { children: roundMoney(sum(rows2, (row) => expected(row, chosen))) })
      ] }, colour)) })
    ] }),
    a("div", { class: "days", role: "group", "aria-label": t39.days, onKeyDown: moveFocus3, children: days.map(bar) }),
    a("div", { class: "dates", "aria-hidden": "true", children: days.map((day) => a("span", { children: onAxis(day) }, day)) }),
    by === "label" && rows?.every(({ labelKey }) => !labelKey) && a("p", { class: "hint", children: t39.labelHint })
  ] });
}

// src/pages/cost/decisions.tsx
var t40 = text2.decisions;
var SHOWN2 = 3;
var NEARLY = 0.8;
var link2 = (label2, address2) => a("a", { class: "button", href: address2, children: label2 });
var mostTaken = (budget) => Math.max(Number(budget.takenMicros ?? 0), Number(budget.takenNextMonthMicros ?? 0));
var share = (budget) => budget.budgetMicros === void 0 || !mostTaken(budget) ? 0 : mostTaken(budget) / Number(budget.budgetMicros);
function aboutBudget(budget) {
  const [name, taken2, limit, over] = [ownerOf(budget), money(mostTaken(budget)), money(budget.budgetMicros), share(budget) > 1];
  const use = mostTaken(budget) > Number(budget.takenMicros ?? 0) ? t40.useNext(taken2, limit) : t40.use(taken2, limit, lastDay(budget.month));
  return {
    id: ownerPath(budget),
    level: over ? "critical" : "warning",
    title: over ? t40.exceeded(name) : t40.taken(name, percent(Math.floor(100 * share(budget)), 100)),
    effect: `${use} ${over ? t40.over : t40.nearly}`,
    actions: a($, { children: [
      a(ChangeBudget, { budget }),
      budget.project ? link2(t40.showVms, `/vms?q=project:${budget.project}&order=-cost`) : link2(text2.problems.open, ownerPath(budget))
    ] })
  };
}
var aboutDoubts = (provider) => ({
  id: `prices ${provider.name}`,
  level: "warning",
  title: t40.doubted(provider.name ?? ""),
  effect: t40.doubts(doubtsOf(provider)),
  actions: hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => acceptPrices(provider), children: text2.prices.accept })
});
function Decisions({ unpriced }) {
  const providers = useProviders();
  const budgets = budgetsOf([...useProjects2(), ...providers]).filter((budget) => share(budget) >= NEARLY);
  const all = [...budgets.sort((a4, b) => share(b) - share(a4)).map(aboutBudget), ...providers.filter((provider) => doubtsOf(provider).length).map(aboutDoubts)];
  if (unpriced) all.push({ id: "hosts", level: "info", title: t40.unpriced(unpriced), effect: t40.unpricedEffect, actions: link2(t40.showPrices, "/cost/prices") });
  if (!all.length) return null;
  return a("ul", { class: "problems", "aria-label": t40.label, children: all.slice(0, SHOWN2).map(({ id: id2, level, title: title2, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
    a(StateIcon, { state: level }),
    a("div", { children: [
      a("h2", { children: title2 }),
      a("p", { children: effect })
    ] }),
    a(ActionGroup, { children: actions2 })
  ] }, id2)) });
}

// src/pages/vms/matching.ts
var NAMES3 = { name: "name", state: "phase", host: "host", project: "project", image: "spec.image" };
var USAGE_VMS_MAX = 2e3;
var BUSIEST = 500;
var RESOURCES = /* @__PURE__ */ new Map([["use", "cpus"], ["memoryUse", "memory"], ["diskUse", "disk"], ["networkUse", "network"]]);
var keyOf = ({ project, name }) => `${project}/${name}`;
var usageByVm = (uses = []) => new Map(uses.map((use) => [keyOf(use), use.sample ?? {}]));
function cpuShare(vm, uses) {
  const sample = vm.phase === "running" ? uses?.get(keyOf(vm)) : void 0;
  return sample && Math.min(1, (sample.cpus ?? 0) / (vm.spec.vcpus || 1));
}
var diskMib = ({ spec: { rootDiskMib = 0, disks: disks2 = [] } }) => disks2.reduce((sum2, { sizeMib = 0 }) => sum2 + sizeMib, rootDiskMib);
function usageQuery(filtered, columns5, order, selector2) {
  const small = vms.size <= USAGE_VMS_MAX;
  const orderBy = RESOURCES.get(order.replace("-", ""));
  if (filtered || small && columns5.some((id2) => RESOURCES.has(id2))) return "";
  if (!orderBy || small) return void 0;
  return order.startsWith("-") && selector2 !== void 0 ? `?${new URLSearchParams({ orderBy, limit: String(BUSIEST), filter: selector2 })}` : "";
}
var needsExtras = (parts) => parts.some(({ field }) => field === "cpu" || field === "has");
function useExtras(parts, columns5 = [], order = "", selector2) {
  const asksFor = (what) => parts.some(({ field, matches: matches2 }) => field === "has" && matches2(what));
  const [byUsage, byBackup, bySnapshot] = [parts.some(({ field }) => field === "cpu"), asksFor("backup"), asksFor("snapshot")];
  const query = vms.complete ? usageQuery(byUsage, columns5, order, selector2) : void 0;
  const use = useFetch(query === void 0 ? void 0 : `/v1/use/vms${query}`, { pollMs: vms.size > USAGE_VMS_MAX ? 3e4 : 1e4 }).value;
  const statuses = useList(byBackup || columns5.includes("backup") ? listPath("-", "backup-statuses") : void 0, "statuses", ["backup"]);
  const snapshots2 = useList(bySnapshot ? "/v1/projects/-/vms/-/snapshots?page.pageSize=1000" : void 0, "snapshots", ["snapshot"]);
  const pending = byUsage && !use || byBackup && !statuses || bySnapshot && !snapshots2;
  return A(
    () => ({
      uses: use && usageByVm(use.uses),
      backups: statuses && new Map(statuses.map(({ project, vm, newestAt }) => [keyOf({ project, name: vm }), newestAt])),
      snapshots: snapshots2 && new Set(snapshots2.map(({ project, vm }) => keyOf({ project, name: vm }))),
      pending
    }),
    [use, statuses, snapshots2, pending]
  );
}
var PROPERTIES = {
  snapshot: (vm, { snapshots: snapshots2 }) => snapshots2?.has(keyOf(vm)),
  backup: (vm, { backups }) => backups?.get(keyOf(vm)),
  notes: ({ spec }) => spec.description,
  address: ({ addresses }) => addresses?.length,
  protection: ({ spec }) => spec.deletionProtection
};
function compute(field, vm, extras) {
  switch (field) {
    case "cpus":
      return vm.spec.vcpus;
    case "memory":
      return vm.spec.memoryMib;
    case "disk":
      return diskMib(vm);
    case "age":
      return Date.now() - Date.parse(vm.createdAt);
    case "cpu":
      return 100 * (cpuShare(vm, extras.uses) ?? NaN);
    case "has":
      return Object.keys(PROPERTIES).filter((name) => PROPERTIES[name]?.(vm, extras));
    default:
      return void 0;
  }
}
var family = (image = "") => image.replace(/(-\d+)+$/, "");
var cache = /* @__PURE__ */ new WeakMap();
var memoryTexts = /* @__PURE__ */ new Map();
function searchData(vm) {
  const before = cache.get(vm);
  if (before) return before;
  const { labels: labels2, image, memoryMib, description, failover, pool, nics = [] } = vm.spec;
  const pairs3 = Object.entries(labels2 ?? {}).map(([key, value]) => `${key}=${value}`);
  const network = nics.map(({ network: network2 = "" }) => network2);
  if (!memoryTexts.has(memoryMib)) memoryTexts.set(memoryMib, mib(memoryMib).replace(" ", ""));
  const words2 = [vm.name, vm.phase, vm.host || vm.message, vm.project, image, memoryTexts.get(memoryMib), ...vm.addresses ?? [], ...network, ...pairs3, description].join(" ").toLowerCase();
  const fields6 = { name: vm.name, state: vm.phase, host: vm.host, project: vm.project, image: [image, family(image)], network, address: vm.addresses, pool, failover };
  const result = { words: words2, labels: labels2, fields: fields6, ids: [vm.id, ...vm.macs ?? []].join(" ") };
  cache.set(vm, result);
  return result;
}
function matching2(all, parts, extras = {}) {
  if (extras.pending) return [];
  return parts.length ? all.filter((vm) => matchesFilter(parts, searchData(vm), (field) => compute(field, vm, extras))) : all;
}

// src/pages/vms/columns.tsx
var t41 = text2.columns;
var f2 = text2.filters.columns;
var DEFAULT_COLUMNS = ["name", "state", "host", "project", "use", "cpus", "memory", "cost", "image", "address"];
var LABEL = "label.";
function HostCell({ vm }) {
  if (vm.host) return a(HostName, { name: vm.host });
  return a("span", { class: "reason", title: vm.message, children: vm.message });
}
var CpuUse = ({ share: share3 }) => share3 === void 0 ? null : a("span", { class: "full-of", children: [
  a(Bar, { neutral: true, share: share3 }),
  a("span", { children: percent(share3, 1) })
] });
var textColumn = (id2, name, value, share3 = 1) => ({
  id: id2,
  name,
  share: share3,
  wide: true,
  sortKey: (vm) => value(vm) ?? "",
  cell: (vm) => a("span", { title: value(vm), children: value(vm) })
});
function numberColumn(id2, name, value, format2, share3 = 1) {
  const cell = (vm) => {
    const number2 = value(vm);
    return number2 !== void 0 && format2(number2);
  };
  return { id: id2, name, share: share3, wide: true, number: true, descending: true, sortKey: (vm) => value(vm) ?? -1, cell };
}
var timeColumn = (id2, name, value) => ({ ...textColumn(id2, name, value, 1.2), cell: (vm) => a(Time, { at: value(vm) }) });
function allColumns({ uses, backups } = {}) {
  const measured = (value) => (vm) => {
    const sample = vm.phase === "running" ? uses?.get(keyOf(vm)) : void 0;
    return sample && Math.round(value(sample));
  };
  const rate2 = (value) => `${bytes(value)}/s`;
  const link4 = (vm) => a("a", { href: urlPath`/vms/${vm.project}/${vm.name}`, title: firstLine(vm.spec.description), children: vm.name });
  return [
    { id: "name", name: t41.name, share: 2.1, sortKey: ({ name }) => name, cell: link4 },
    { id: "state", name: t41.state, share: 1.3, sortKey: ({ phase }) => phase, cell: (vm) => a(State, { state: vm.phase }) },
    { id: "host", name: t41.host, share: 1.7, sortKey: ({ host = "" }) => host, cell: (vm) => a(HostCell, { vm }) },
    textColumn("project", t41.project, ({ project }) => project),
    { id: "use", name: t41.use, share: 1.2, wide: true, descending: true, sortKey: (vm) => cpuShare(vm, uses) ?? -1, cell: (vm) => a(CpuUse, { share: cpuShare(vm, uses) }) },
    numberColumn("memoryUse", f2.memoryUse, measured(({ memoryBytes = 0 }) => memoryBytes), bytes, 1.4),
    numberColumn("diskUse", f2.diskUse, measured(({ diskReadBytesPerSecond = 0, diskWrittenBytesPerSecond = 0 }) => diskReadBytesPerSecond + diskWrittenBytesPerSecond), rate2, 1.2),
    numberColumn("networkUse", f2.networkUse, measured(({ receivedBytesPerSecond = 0, sentBytesPerSecond = 0 }) => receivedBytesPerSecond + sentBytesPerSecond), rate2, 1.5),
    numberColumn("cpus", t41.cpus, ({ spec }) => spec.vcpus, String, 0.7),
    numberColumn("memory", t41.memory, ({ spec }) => spec.memoryMib, mib, 0.9),
    numberColumn("disk", f2.disks, (vm) => diskMib(vm) || void 0, mib),
    numberColumn("cost", t41.month, ({ costMicrosPerHour }) => costMicrosPerHour ? Number(costMicrosPerHour) : void 0, monthly, 1.1),
    textColumn("image", t41.image, ({ spec }) => spec.image, 1.7),
    textColumn("address", t41.address, ({ addresses }) => addresses?.join(", "), 1.4),
    textColumn("network", text2.create.fields.network, ({ spec }) => spec.nics?.map(({ network }) => network).join(" "), 1.2),
    timeColumn("created", t41.created, ({ createdAt }) => createdAt),
    timeColumn("backup", f2.backup, (vm) => backups?.get(keyOf(vm))),
    { id: "labels", name: t41.labels, share: 2, wide: true, cell: ({ spec }) => a(Labels, { labels: spec.labels }) },
    textColumn("notes", text2.notes.title, ({ spec }) => firstLine(spec.description), 2.2)
  ];
}
function columnsOf(ids, extras) {
  const keys = ids.filter((id2) => id2.startsWith(LABEL)).map((id2) => id2.slice(LABEL.length));
  const labels2 = keys.map((key) => textColumn(LABEL + key, key, ({ spec: { labels: labels3 = {} } }) => Object.hasOwn(labels3, key) ? labels3[key] : void 0));
  return [...allColumns(extras).filter(({ id: id2 }) => id2 === "name" || ids.includes(id2)), ...labels2];
}

// src/pages/cost/tables.tsx
var t42 = text2.cost;
var DEAREST = 6;
function CostTable({ costs, by, day }) {
  const rows = costs.costs ?? [];
  const title2 = day ? t42.on(t42.groups[by], dayName(costs.month, day)) : t42.groups[by];
  const current = isCurrent(costs);
  const showsBudgets = current && !day && by === "project";
  const name = (row) => by === "project" && !row.unused && !row.deleted ? a("a", { href: urlPath`/projects/${row.project}`, children: row.project }) : a("span", { title: rowName(row, by), children: rowName(row, by) });
  const amounts = (id2, name2, amount2) => ({ id: id2, name: name2, number: true, cell: (row) => money(amount2(row, day)), total: money(sum(rows, (row) => amount2(row, day))) });
  const budgets = [
    { id: "share", name: text2.budgets.share, share: 1.3, wide: true, cell: ({ unused, deleted, budget }) => !unused && !deleted && a(BudgetBar, { budget }) },
    { id: "budget", name: text2.budgets.budget, number: true, share: 0.8, wide: true, cell: ({ budget }) => budget?.budgetMicros && roundMoney(budget.budgetMicros) }
  ];
  const columns5 = [
    { id: "name", name: t42.groupings[by], share: 1.7, cell: name, total: t42.columns.total },
    amounts("spent", current ? t42.columns.soFar : t42.columns.cost, spent),
    ...current ? [amounts("expected", t42.columns.expected, expected)] : [],
    ...showsBudgets ? budgets : []
  ];
  return a("section", { children: [
    a("h2", { children: title2 }),
    a(Table, { secondary: true, name: title2, columns: columns5, rows, id: (row) => rowName(row, by) }),
    showsBudgets && a("p", { class: "hint wide", children: t42.rentedOnly })
  ] });
}
function DearestVms() {
  const rows = useCosts({ by: "vm", limit: String(DEAREST) }).value;
  const cached = useRows(vms);
  const uses = usageByVm(useFetch(vms.complete && cached.length <= USAGE_VMS_MAX ? "/v1/use/vms" : void 0, { pollMs: 6e4 }).value?.uses);
  const use = (row) => {
    const vm = cached.find(({ project, name }) => project === row.project && name === row.vm);
    return vm && uses.size > 0 && a(CpuUse, { share: cpuShare(vm, uses) });
  };
  const columns5 = [
    { id: "vm", name: text2.columns.name, share: 1.5, cell: ({ project, vm }) => a("a", { href: urlPath`/vms/${project}/${vm}`, title: text2.search.within("vm", project), children: vm }) },
    { id: "month", name: text2.columns.month, number: true, cell: ({ microsPerHour }) => monthly(microsPerHour) },
    { id: "use", name: text2.columns.use, share: 1.4, cell: use }
  ];
  return a("section", { children: [
    a("h2", { children: t42.dearest }),
    a(Table, { secondary: true, name: t42.dearest, columns: columns5, rows: rows?.costs ?? [], id: ({ project, vm }) => `${project}/${vm}`, empty: rows && a("p", { children: t42.noVms }) }),
    a("p", { class: "below", children: a("a", { href: "/vms?order=-cost", children: t42.allVms }) })
  ] });
}

// src/pages/cost/summary.tsx
var t43 = text2.cost;
function Summary({ costs }) {
  const { month } = costs;
  const [askedBy, askedDay] = [useQuery("by"), Number(useQuery("day"))];
  const by = GROUPINGS.find((id2) => id2 === askedBy) ?? "provider";
  const day = Number.isInteger(askedDay) && askedDay > 0 && askedDay <= daysIn(month) ? askedDay : 0;
  const other = by === "label" ? by : "provider";
  const groups3 = useCosts({ month, by: other, days: "true" }).value;
  const current = isCurrent(costs);
  return a($, { children: [
    current && a(Decisions, { unpriced: costs.unpricedHosts ?? 0 }),
    costs.costs?.some((row) => spent(row) || expected(row)) ? a($, { children: [
      a(Days, { costs, rows: (by === "project" ? costs : groups3)?.costs, by, day }),
      a("div", { class: "two", children: [
        a(CostTable, { costs, by: "project", day }),
        current && !day && by !== "label" ? a(DearestVms, {}) : groups3 && a(CostTable, { costs: groups3, by: other, day })
      ] }),
      a("div", { class: "actions", children: [
        day > 0 && a("button", { type: "button", onClick: () => setQuery({ day: "" }), children: t43.wholeMonth }),
        a("button", { type: "button", onClick: () => void downloadCsv(month).catch((error) => showNotice(errorMessage(error))), children: t43.download })
      ] })
    ] }) : a("p", { class: "hint", children: !current ? t43.emptyMonth : session.get()?.project ? t43.emptyMember : t43.emptyAdmin }),
    !day && a(Command, { line: novacron("cost list", [], { month }) })
  ] });
}

// src/pages/cost/page.tsx
var t44 = text2.cost;
var TITLE4 = text2.pages.cost ?? "";
function CostPage({ names: [part] }) {
  const tabs = session.get()?.project ? ["summary", "budgets"] : ["summary", "budgets", "prices"];
  const tab = tabs.find((id2) => id2 === part) ?? "summary";
  const month = useQuery("month");
  const { value: costs, error } = useCosts({ month, by: "project", days: String(tab === "summary") }, true);
  const { value: now3 } = useCosts({ by: "provider" }, true);
  const shown2 = month || now3?.month || "";
  const before = now3?.months?.[now3.months.indexOf(shown2) - 1];
  return a("div", { class: "cost", children: [
    a("div", { class: "verdict", children: [
      a(Heading, { title: costs ? headline2(costs) : TITLE4, children: [
        costs ? a(About, { costs, before }) : error === void 0 ? text2.footer.connecting : errorMessage(error),
        error !== void 0 && !costs && month && a("a", { href: "/cost", children: t44.current })
      ] }),
      tab === "summary" && now3?.months?.includes(shown2) && a(MonthSwitch, { month: shown2, months: now3.months })
    ] }),
    a(Tabs, { label: TITLE4, base: "/cost", current: tab, tabs: tabs.map((id2) => [id2, t44.parts[id2]]) }),
    tab === "budgets" ? a(Budgets, {}) : tab === "prices" ? a(Prices, {}) : costs && a(Summary, { costs })
  ] });
}
function headline2(costs) {
  const [amount2, month] = [isCurrent(costs) ? costs.expectedMicros : costs.totalMicros, monthName(costs.month)];
  if (!Number(amount2 ?? 0)) return t44.free(month);
  return isCurrent(costs) ? `${text2.overview.expected(roundMoney(amount2), month)}.` : t44.spent(roundMoney(amount2), month);
}
function About({ costs, before }) {
  const previous = useCosts(before ? { month: before, by: "provider" } : void 0).value;
  const project = session.get()?.project;
  const parts = [
    isCurrent(costs) && Number(costs.expectedMicros) && t44.soFar(roundMoney(costs.totalMicros)),
    previous && Number(previous.totalMicros) && t44.before(roundMoney(previous.totalMicros), monthName(previous.month)),
    project ? t44.countedIn(project) : t44.counted
  ];
  return a("p", { children: parts.filter(Boolean).join(" · ") });
}
function MonthSwitch({ month, months }) {
  const step = (label2, sign, to) => a("button", { type: "button", class: "quiet", "aria-label": label2, disabled: !to, onClick: () => setQuery({ month: to === months.at(-1) ? "" : to ?? "", day: "" }), children: sign });
  const at = months.indexOf(month);
  return a("div", { class: "month", children: [
    step(t44.earlier, "‹", months[at - 1]),
    a("b", { "aria-live": "polite", children: monthAndYear(month) }),
    step(t44.later, "›", months[at + 1])
  ] });
}

// src/pages/create/command.ts
var lines = (typed = "") => typed.split(/[\n,]/).map((line) => line.trim()).filter(Boolean);
var unless2 = (defaultValue, value = "") => value === defaultValue ? "" : value;
var createCommand2 = (v2, defaults) => novacron("vm create", [v2.name], {
  project: inProject(v2.project),
  image: v2.image,
  vcpus: v2.vcpus,
  memory: v2.memory,
  "root-disk": v2.rootDisk,
  disk: words(v2.disks),
  nic: v2.network === defaults.network ? void 0 : v2.network?.trim() ? toNics(v2.network).map(nicText) : "none",
  publish: words(v2.publish),
  firmware: unless2("bios", v2.firmware),
  "disk-bus": unless2("virtio", v2.diskBus),
  tpm: v2.tpm === "true",
  label: lines(v2.labels),
  "user-data": v2.userData && "user-data.yaml",
  "ssh-key": !v2.userData && v2.sshKeys && "keys.pub",
  "no-ssh-keys": !v2.userData && !v2.sshKeys,
  description: v2.description?.trim(),
  until: v2.until,
  "deletion-protection": v2.protected,
  failover: unless2(defaults.failover ?? "", v2.failover),
  "run-policy": unless2("on_failure", v2.runPolicy),
  "failover-priority": v2.priority,
  pool: v2.pool,
  host: v2.host,
  "host-label": lines(v2.hostLabels),
  where: words(v2.countries),
  attested: words(v2.attested),
  latency: words(v2.latency),
  near: lines(v2.near),
  "apart-from": lines(v2.apartFrom),
  "prefer-apart-from": lines(v2.preferApartFrom),
  domain: v2.domain,
  scoring: unless2("spread", v2.scoring),
  rent: v2.price && `${v2.price}/h`,
  provider: v2.price && v2.provider,
  region: v2.price && v2.region,
  stopped: v2.stopped === "true"
});

// src/ui/candidates.tsx
var t45 = text.candidates;
var zonesOf = (hosts3) => new Set(hosts3.filter(isZone).map(({ name }) => name));
function useCandidates(all, rents2) {
  const zones = zonesOf(useRows(hosts));
  return all.filter(({ host, here }) => rents2 || here || !zones.has(host));
}
function explainReason(reason2, host) {
  const [cpus, all] = [Number(host?.cpuMillicores ?? 0), Number(host?.memoryMib ?? 0)];
  const free = /^without enough cpu \(([^;)]+)/.exec(reason2)?.[1];
  if (free) return free;
  if (reason2 === "without enough cpu" && cpus) return t45.cpus(decimal((cpus - Number(host?.usedCpuMillicores ?? 0)) / 1e3), decimal(cpus / 1e3));
  if (reason2 === "without enough memory" && all) return t45.memory(mib(all - Number(host?.usedMemoryMib ?? 0)), mib(all));
  return reason2;
}
var DETAILS = [
  [t45.country, ({ country }) => country],
  [t45.latency, ({ latencyMs }) => roundTrips(latencyMs)],
  [text.columns.month, ({ costMicrosPerHour }) => costMicrosPerHour && monthly(costMicrosPerHour)]
];
function Candidates({ hosts: hosts3, chosen }) {
  const zones = zonesOf(useRows(hosts));
  if (!hosts3.length) return null;
  const details2 = DETAILS.filter(([, value]) => hosts3.some(value));
  return a("table", { class: "plain verdicts", children: [
    a("thead", { children: a("tr", { children: [
      a("th", { children: text.columns.host }),
      a("th", { children: t45.free }),
      details2.map(([name]) => a("th", { class: "wide", children: name }, name)),
      a("th", { children: t45.verdict })
    ] }) }),
    a("tbody", { children: hosts3.map((row) => a("tr", { class: row.here || row.host === chosen ? "chosen" : "", children: [
      a("td", { children: a("a", { href: urlPath`/hosts/${row.host}`, children: row.host }) }),
      a("td", { children: !zones.has(row.host) && a("span", { class: "full-of", children: [
        a(Bar, { share: 1 - (row.freePpm ?? 0) / 1e6 }),
        a("span", { children: percent(1e6 - (row.freePpm ?? 0), 1e6) })
      ] }) }),
      details2.map(([name, value]) => a("td", { class: "wide", children: value(row) }, name)),
      a("td", { children: [
        a(StateIcon, { state: row.here || row.host === chosen ? "done" : row.fits ? "ready" : "revoked" }),
        " ",
        row.here ? t45.here : row.host === chosen ? t45.chosen : row.fits ? t45.fits : formatMessage(row.reasons?.map((reason2) => explainReason(reason2, hostNamed(row.host))).join("; ")),
        row.rental && a("small", { children: [
          " ",
          t45.rent(row.rental.machine ?? "", perHour(row.rental.priceMicrosPerHour))
        ] })
      ] })
    ] }, row.host)) })
  ] });
}

// src/pages/create/plan.tsx
var t46 = text2.create;
var DEBOUNCE_MS2 = 300;
var SHOWN3 = 12;
function toPlan(vm) {
  return vm?.violations?.length ? { error: new ApiError(400, vm.message ?? "", [{ fieldViolations: vm.violations }]) } : { vm };
}
function usePlan(values) {
  const [plan2, setPlan] = s({});
  y(() => {
    if (!values.image) return setPlan({});
    const end = new AbortController();
    const timer = setTimeout(() => {
      post("/v1/vms:plan", { vms: [{ name: values.name || "new", project: values.project, spec: toSpec(values) }] }, end.signal).then(
        ({ vms: vms3 }) => setPlan(toPlan(vms3?.[0])),
        (error) => end.signal.aborted || setPlan({ error })
      );
    }, DEBOUNCE_MS2);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  }, [JSON.stringify(values)]);
  return plan2;
}
function PlanPanel({ plan: { vm, error }, image, rents: rents2, budget }) {
  const hosts3 = useCandidates(vm?.hosts ?? [], rents2);
  return a("aside", { class: "plan", "aria-label": t46.plan, "aria-live": "polite", children: [
    a("h2", { children: t46.plan }),
    !image && a("p", { class: "hint", children: t46.planHint }),
    error !== void 0 && a("p", { class: "wrong", children: error instanceof ApiError && Object.keys(error.fields).length ? t46.planFields : errorMessage(error) }),
    vm && a(PlanResult, { vm }),
    rents2 && budget?.budgetMicros && a("p", { class: "lead", children: text2.budgets.left(budget.project ?? "", money(Math.max(0, Number(budget.budgetMicros) - Number(budget.takenMicros ?? 0)))) }),
    a(LimitsLink, { message: [vm?.message ?? "", ...error instanceof ApiError ? Object.values(error.fields) : []].join(" ") }),
    a(Candidates, { hosts: hosts3.slice(0, SHOWN3), chosen: vm?.host }),
    hosts3.length > SHOWN3 && a("p", { class: "hint", children: t46.moreHosts(hosts3.length - SHOWN3) })
  ] });
}
function LimitsLink({ message }) {
  const project = /(?:not offered to|over the budget of) project ([a-z0-9-]+)/.exec(message)?.[1];
  if (!project || !hasRole("admin", "cluster")) return null;
  return a("p", { children: a("a", { href: urlPath`/projects/${project}`, children: t46.openProject(project) }) });
}
function PlanResult({ vm }) {
  if (vm.action === "refused") return a("p", { class: "wrong", children: formatMessage(vm.message) });
  if (vm.action !== "create") return a("p", { class: "wrong", children: t46.exists(vm.name ?? "") });
  const rental = vm.rental;
  return a("p", { class: "answer", children: [
    a(StateIcon, { state: vm.host || !vm.message ? "done" : "warning" }),
    a("span", { children: [
      vm.host ? t46.goesTo(vm.host) : formatMessage(vm.message) || t46.fine,
      vm.costMicrosPerHour && ` ${text2.budgets.price(monthly(vm.costMicrosPerHour))}`,
      rental && a("small", { children: text2.candidates.rent(rental.machine ?? "", perHour(rental.priceMicrosPerHour)) })
    ] })
  ] });
}

// src/pages/create/page.tsx
var t47 = text.create;
var ofProject = (images, project) => [...new Map(images.filter((image) => !image.project || image.project === project).map((image) => [image.name, image])).values()];
function CreateVm() {
  const scope = session.get()?.project;
  const requested = useQuery("project");
  const projects = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects;
  const images = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images ?? [];
  const providers = useFetch(scope ? void 0 : "/v1/providers").value?.providers ?? [];
  const machines = useRows(hosts);
  const network = useQuery("network");
  const { typed, set: set3, discard } = useDraft("create", network ? { network } : void 0);
  const first = requested || scope || "default";
  const project = typed.project ?? first;
  const own2 = ofProject(images, project);
  const [defaultImage, setDefaultImage] = s("");
  const defaults = useFetch(urlPath`/v1/projects/${project}/vmDefaults`, { kinds: ["project", "setting"] }).value;
  const sshKeys = stored2("ssh-keys", "");
  const initial = { project: first, image: defaultImage, sshKeys: sshKeys.get(), ...defaults && defaultValues(defaults, typed) };
  const chosen = projects?.find(({ name }) => name === project);
  const networks = useNetworks(project);
  const all = groups({ projects: projects ?? [{ name: first }], images: own2, hosts: machines, providers, networks, bridges: chosen?.offers?.bridges, initial });
  const fields6 = all.flatMap((group) => group.fields);
  const values = filled(fields6, typed);
  const mostUsed = own2.reduce((a4, b) => (a4?.vms ?? -1) >= (b.vms ?? 0) ? a4 : b, void 0)?.name;
  y(() => {
    if (!images.length || own2.some(({ name }) => name === values.image)) return;
    setDefaultImage(mostUsed ?? "");
    set3({ name: "image" }, "");
  }, [mostUsed, project]);
  const plan2 = usePlan(defaults ? values : {});
  const [submitError, setSubmitError] = s();
  const [busy2, setBusy] = s(false);
  const blocker = useBlocker();
  const error = submitError ?? plan2.error;
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields6, values)) return;
    setBusy(true);
    try {
      await change("POST", urlPath`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" });
      discard();
      sshKeys.set(values.sshKeys ?? "");
      navigate(urlPath`/vms/${values.project}/${values.name}`);
    } catch (reason2) {
      setSubmitError(reason2);
      setBusy(false);
    }
  };
  const update3 = (field, value) => {
    setSubmitError(void 0);
    set3(field, value);
  };
  const input = (field) => a(
    Field,
    {
      ...field,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => update3(field, value)
    },
    field.name
  );
  return a($, { children: [
    a(Heading, { title: t47.title, within: [text.pages.vms ?? "", "/vms"] }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: all, values, input }),
        submitError !== void 0 && a("p", { class: "wrong", role: "alert", children: errorMessage(submitError, fields6.map(({ name, path: path9 }) => path9 ?? name)) || t47.fixFields }),
        a("div", { class: "buttons", children: a("button", { class: "main", disabled: busy2 || !defaults || blocker !== void 0, title: blocker, children: busy2 ? text.form.busy : t47.verb }) }),
        a(Command, { line: createCommand2(values, initial) })
      ] }),
      a("div", { children: [
        a(PlanPanel, { plan: plan2, image: values.image, rents: Boolean(values.price), budget: chosen?.budget }),
        a("section", { class: "import", children: [
          a("h2", { children: t47.import }),
          a("p", { class: "hint", children: t47.importHint }),
          a(Command, { line: "novacron vm import web.ova --dry-run" })
        ] })
      ] })
    ] })
  ] });
}

// src/pages/events/entries.ts
var t48 = text2.history;
var SHOWN4 = 4;
var shown = (field) => field.kind === "size" && field.value ? mib(toMib(field.value)) : displayValue(field).replaceAll("\n", ", ");
var differing = (rows) => rows.filter(([, before = "", after = ""]) => before !== after).map(([label2, before, after]) => `${label2} ${t48.arrow(before || text2.merge.nothing, after || text2.merge.nothing)}`);
var edited = (rows) => rows.filter(([, before, after]) => before !== after).map(([label2]) => t48.edited(label2));
function vmDifferences(before, after) {
  const [a4, b] = [before.spec, after.spec];
  const now3 = JSON.stringify(a4) === JSON.stringify(b) ? [] : fieldsOf(b);
  const pairs3 = now3.length ? fieldsOf(a4).flatMap((old, index) => now3[index] && old.value !== now3[index].value ? [[old, now3[index]]] : []) : [];
  const f4 = text2.create.fields;
  const differences = [
    ...differing([[text2.columns.name, before.name, after.name], [f4.image, a4.image, b.image], [f4.pool, a4.pool, b.pool], ...pairs3.map(([old, field]) => [old.label, shown(old), shown(field)])]),
    ...edited([[text2.notes.title, a4.description, b.description], [f4.userData, a4.userData, b.userData]])
  ];
  const reversible = pairs3.filter(([{ name }]) => name !== "rootDisk");
  return { differences, undo: reversible.length ? Object.fromEntries(reversible.map(([{ name, value = "" }]) => [name, value])) : void 0 };
}
var labelsOf = ({ labels: labels2 }) => toLines(labels2).replaceAll("\n", ", ");
var hostDifferences = (a4, b) => [...differing([[text2.columns.labels, labelsOf(a4), labelsOf(b)]]), ...edited([[text2.notes.title, a4.description, b.description]])];
function compare2({ vm, vmBefore, host, hostBefore, kind, verb }, inOperation) {
  if (verb !== "changed" || kind !== "vm" && kind !== "host") return inOperation && verb === "created" ? void 0 : { differences: [] };
  const found = vm && vmBefore ? vmDifferences(vmBefore, vm) : { differences: host && hostBefore ? hostDifferences(hostBefore, host) : [] };
  if (found.differences.length) return found;
  if (host && hostBefore) return { ...found, detail: [[hostBefore.status, host.status], [hostBefore.schedule, host.schedule]].flatMap(([a4, b]) => a4 === b ? [] : t48.arrow(a4, b)).join(", ") };
  if (inOperation) return void 0;
  if (!vm || !vmBefore) return found;
  return vm.phase === vmBefore.phase && vm.message === vmBefore.message ? void 0 : { ...found, detail: [vm.phase, vm.message].filter(Boolean).join(": ") };
}
function entries(events = []) {
  const all = [];
  const operations2 = /* @__PURE__ */ new Map();
  for (const { revision, at, changes = [] } of events) {
    const added = /* @__PURE__ */ new Map();
    const add = (change2, rest = {}) => {
      const entry = { key: `${revision} ${change2.kind} ${change2.object} ${change2.verb}`, at, change: change2, by: change2.by, differences: [], ...rest };
      added.set(entry.key, entry);
      return entry;
    };
    const byVm = /* @__PURE__ */ new Map();
    for (const change2 of changes) {
      if (!change2.operation) continue;
      const entry = operations2.get(change2.object) ?? add(change2, { key: change2.object, at: change2.operation.createdAt });
      operations2.set(change2.object, Object.assign(entry, { change: change2 }));
      byVm.set(`${change2.project}/${change2.operation.vm}`, entry);
    }
    for (const change2 of changes.filter(({ kind }) => kind !== "operation")) {
      const { vm, vmBefore, kind, project, name } = change2;
      const operation = kind === "vm" ? byVm.get(`${project}/${name}`) ?? operations2.get(vm?.operation) : void 0;
      if (operation && vm?.host && vmBefore && vm.host !== vmBefore.host) operation.detail = vmBefore.host ? t48.arrow(vmBefore.host, vm.host) : t48.on(vm.host);
      const [only2] = byVm.values();
      if (kind === "snapshot" && byVm.size === 1 && only2?.change.operation?.kind === "snapshot") {
        only2.detail = change2.key;
        continue;
      }
      const found = compare2(change2, operation !== void 0 || Boolean(vm?.operation));
      if (found) add(change2, found);
    }
    all.push(...[...added.values()].slice(0, SHOWN4).map((entry, index) => index === SHOWN4 - 1 ? Object.assign(entry, { more: added.size - SHOWN4 }) : entry));
  }
  return all;
}
var isEdit = ({ differences }) => differences.length > 0;
function describe({ change: { operation, alert, verb }, differences, detail }) {
  if (operation) return [kindName(operation), detail].filter(Boolean).join(" ");
  if (alert) return t48.alert(alert.rule, alert.state);
  return differences.join("; ") || detail || verb;
}

// src/pages/operations/steps.tsx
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

// src/pages/events/list.tsx
var t49 = text2.history;
function HistoryList({ entries: entries2, ofOne }) {
  if (!entries2.length) return a("p", { class: "hint", children: t49.none });
  return a("ol", { class: "events", children: [...entries2].reverse().map((entry) => a("li", { children: [
    a(Time, { at: entry.at }),
    a("div", { children: [
      a(What, { entry, ofOne }),
      Boolean(entry.more) && t49.more(entry.more ?? 0),
      " ",
      hasRole("operator") && a(Undo, { entry })
    ] }),
    a("small", { children: entry.by })
  ] }, entry.key)) });
}
function What({ entry, ofOne }) {
  const { change: change2 } = entry;
  const { operation } = change2;
  if (operation)
    return a($, { children: [
      a("a", { class: "operation", href: urlPath`/operations/${operation.id}`, children: describe(entry) }),
      " ",
      !ofOne && a(Subject, { operation }),
      " ",
      a(OperationState, { operation }),
      ofOne ? a(StepList, { operation }) : operation.message && ` ${operation.message}`
    ] });
  if (ofOne && (change2.kind === "vm" || change2.alert)) return a($, { children: describe(entry) });
  return a($, { children: [
    !change2.alert && change2.kind,
    " ",
    a(ObjectLink, { change: change2 }),
    " ",
    describe(entry)
  ] });
}
function Undo({ entry: { change: change2, undo } }) {
  const [vm, last] = [vms.get(change2.object), change2.deleted && change2.vmBefore];
  const button2 = (label2, act) => a(ActionGroup, { class: "of-row", label: change2.name, children: a("button", { type: "button", class: "small", onClick: act, children: label2 }) });
  if (vm) return undo ? button2(t49.changeBack, () => changeVm(vm, undo)) : null;
  return last ? button2(t49.createAgain, () => createAgain(last)) : null;
}
var PAGES = {
  vm: ({ project, name, object }) => urlPath`/vms/${project}/${vms.get(object)?.name ?? name}`,
  host: (change2) => urlPath`/hosts/${change2.name}`,
  project: (change2) => urlPath`/projects/${change2.name}`,
  provider: (change2) => urlPath`/providers/${change2.name}`,
  "deleted vm": (change2) => urlPath`/vms/deleted?q=vm:${change2.name}`,
  store: () => "/backups/stores",
  "backup policy": () => "/backups/policies",
  "host price": () => "/cost/prices",
  network: ({ project, name }) => networkPage(project, name),
  firewall: ({ project, name }) => namedIn("firewalls", project, name),
  address: ({ project, name }) => namedIn("addresses", project, name),
  "address pool": () => "/networks/addresses",
  "host link": ({ name }) => urlPath`/hosts/${name}`,
  territory: () => "/settings/places",
  location: () => "/settings/places"
};
function ObjectLink({ change: change2 }) {
  const name = change2.name || (change2.kind === "host link" ? hosts.get(change2.object)?.name : void 0);
  const address2 = change2.deleted || !name ? void 0 : PAGES[change2.kind]?.({ ...change2, name });
  return address2 ? a("a", { href: address2, children: name }) : a("span", { children: name || change2.object });
}

// src/pages/events/page.tsx
var t50 = text2.history;
var KINDS = ["vm", "host", "node", "image", "project", "credential", "session", "setting", "alert", "backup", "store", "network", "firewall", "address", "provider", "territory", "location"];
var HIDDEN = ["session", "alert"];
var LIMIT = 300;
function EventsPage() {
  const [kind, name, by, requested, untilRevision] = [useQuery("kind"), useQuery("name"), useQuery("by"), useQuery("period"), useQuery("until")];
  const period = t50.periods.find(([value2]) => value2 === requested)?.[0] ?? "";
  const since = A(() => period && new Date(Date.now() - toMs(period)).toISOString(), [period]);
  const query = new URLSearchParams(Object.entries({ limit: String(LIMIT), before: "true", kinds: kind, name, by, since, untilRevision }).filter(([, value2]) => value2));
  const { value } = useFetch(`/v1/events?${query}`, { kinds: untilRevision ? [] : kind ? [kind, "operation"] : ["vm", "operation", "host", "network", "firewall", "address", "address pool"] });
  const events = value?.events ?? [];
  const rows = A(() => entries(events).filter(({ change: change2 }) => kind || !HIDDEN.includes(change2.kind)), [value]);
  const oldest = events.length === LIMIT && events[0]?.revision;
  const set3 = (values) => setQuery({ ...values, until: "" });
  const field = (id2, label2, value2) => a("input", { type: "search", "aria-label": label2, placeholder: label2, value: value2, onChange: (event) => set3({ [id2]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: text2.pages.events ?? "", children: value?.keptSince && t50.keptSince(exactTime(value.keptSince)) }),
    a("div", { class: "toolbar", children: [
      field("name", t50.name, name),
      field("by", t50.by, by),
      a(Choices, { name: text2.charts.period, current: period, choices: t50.periods.map(([value2, label2]) => ({ value: value2, label: label2 })), choose: (period2) => set3({ period: period2 }) }),
      a(Choices, { name: t50.kind, current: kind, choices: KINDS.map((value2) => ({ value: value2, label: value2 })), choose: (value2) => set3({ kind: value2 === kind ? "" : value2 }) }),
      kind && !untilRevision && a(Command, { line: novacron("event list", [], { selector: name && `${kind}=${name}`, kind: name ? "" : kind, by, since: period, limit: LIMIT }) })
    ] }),
    value && a(HistoryList, { entries: rows }),
    oldest && a("p", { class: "older", children: a("a", { href: `/events?${new URLSearchParams({ kind, name, by, period, until: String(BigInt(oldest) - 1n) })}`, children: t50.older }) })
  ] });
}

// src/chart/chart.tsx
var t51 = text2.charts;
var WIDTH = 600;
var HEIGHT = 64;
var shareOf = ({ from, until: until2 }, at) => (at - from) / Math.max(1, until2 - from);
var sumAt = (lines2, index) => lines2.reduce((sum2, { values }) => sum2 + (values[index] ?? 0), 0);
var reading = ({ lines: lines2, stacked, format: format2 }, index) => stacked ? format2(sumAt(lines2, index)) : lines2.map(({ name, values }) => `${format2(values[index] ?? 0)} ${name}`.trim()).join(" · ");
function roundUp(value, binary) {
  if (binary) return 2 ** Math.ceil(Math.log2(Math.max(value, 2048)));
  const power2 = 10 ** Math.floor(Math.log10(Math.max(value, 0.2)));
  return power2 * ([2, 4, 6, 8].find((factor) => factor * power2 >= value) ?? 10);
}
function runs({ times, step }) {
  const all = [];
  times.forEach((at, index) => index && at - (times[index - 1] ?? 0) <= 2.5 * step ? all.at(-1)?.push(index) : all.push([index]));
  return all;
}
function Caption({ chart, period, cursor }) {
  const { label: label2, lines: lines2, format: format2, limit } = chart;
  const totals = period.times.map((_2, index2) => sumAt(lines2, index2));
  const most = Math.max(0, ...totals);
  const last = period.until - (period.times.at(-1) ?? 0) <= 3 * period.step ? totals.length - 1 : void 0;
  const index = cursor ?? last;
  const value = (value2 = 0) => index === void 0 ? "–" : format2(value2);
  return a("figcaption", { children: [
    a("span", { class: "label", children: label2 }),
    a("b", { children: value(totals[index ?? 0]) }),
    limit ? a("small", { children: t51.of(format2(limit)) }) : null,
    lines2.map(({ name, style, values }) => name && a("small", { class: `line-name ${style}`, children: [
      name,
      " ",
      value(values[index ?? 0])
    ] }, name)),
    a("small", { class: "most", children: most ? t51.highest(format2(most), clockTime(1e3 * (period.times[totals.indexOf(most)] ?? 0))) : "" })
  ] });
}
function Chart({ chart, period, cursor }) {
  const { lines: lines2, stacked, format: format2, binary, limit = 0 } = chart;
  const heights = lines2.map((line, count2) => stacked ? line.values.map((_2, index) => sumAt(lines2.slice(0, count2 + 1), index)) : line.values);
  const most = Math.max(0, ...heights.flat());
  const top = limit && most <= 1.05 * limit ? limit : roundUp(most, binary);
  const x = (index = 0) => (WIDTH * shareOf(period, period.times[index] ?? 0)).toFixed(1);
  const path9 = (values = [], run) => `M${run.map((index) => `${x(index)} ${(HEIGHT * (1 - (values[index] ?? 0) / top)).toFixed(1)}`).join("L")}h0`;
  const parts = runs(period);
  const drawn = lines2.map(({ name, style }, count2) => a("g", { class: style, children: [
    (stacked || !count2) && a("path", { class: "area", d: parts.map((run) => `${path9(heights[count2], run)}V${HEIGHT}H${x(run[0])}Z`).join("") }),
    a("path", { class: "line", d: parts.map((run) => path9(heights[count2], run)).join("") })
  ] }, name));
  return a("figure", { class: `chart ${stacked ? "stacked" : ""}`, children: [
    a(Caption, { chart, period, cursor }),
    a("div", { class: "plot", "aria-hidden": "true", children: [
      a("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", children: [
        stacked ? drawn.reverse() : drawn,
        a("path", { class: "grid", d: `M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}` }),
        cursor !== void 0 && a("path", { class: "cursor", d: `M${x(cursor)} 0V${HEIGHT}` })
      ] }),
      a("small", { children: format2(top) }),
      a("small", { children: format2(top / 2) })
    ] })
  ] });
}

// src/chart/charts.tsx
var t52 = text2.charts;
var SPAN_MIN = 120;
var DRAG_MIN_PX = 8;
var TABLE_ROWS = 10;
var TICKS = [0, 0.25, 0.5, 0.75, 1];
var exact = (at = 0) => exactTime(new Date(at * 1e3).toISOString());
var percent2 = (share3) => `${100 * share3}%`;
function Charts({ charts, period, marks = [], zoom: zoom2 }) {
  const { from, until: until2, times } = period;
  const own2 = _(null);
  const [pointed, point] = s();
  const [drag, setDrag] = s();
  const cursor = pointed !== void 0 && times.includes(pointed) ? times.indexOf(pointed) : void 0;
  const timeAt = ({ clientX }) => {
    const { left = 0, width = 1 } = own2.current?.querySelector(".plot svg")?.getBoundingClientRect() ?? {};
    return from + (until2 - from) * Math.min(1, Math.max(0, (clientX - left) / width));
  };
  const zoomAround = (middle, span) => {
    const half = Math.max(span, SPAN_MIN) / 2;
    zoom2(Math.floor(middle - half), Math.ceil(Math.min(until2, middle + half)));
  };
  const move = (event) => {
    const at = timeAt(event);
    const nearest = times.reduce((a4, b) => Math.abs(b - at) < Math.abs(a4 - at) ? b : a4, -Infinity);
    point(Math.abs(nearest - at) <= Math.max(2 * period.step, (until2 - from) / 50) ? nearest : void 0);
    if (drag) setDrag({ ...drag, to: at });
  };
  const begin2 = (event) => {
    if (event.button) return;
    own2.current?.setPointerCapture(event.pointerId);
    setDrag({ x: event.clientX, from: timeAt(event), to: timeAt(event) });
  };
  const end = (event) => {
    if (drag && Math.abs(event.clientX - drag.x) >= DRAG_MIN_PX) zoomAround((drag.from + timeAt(event)) / 2, Math.abs(drag.from - timeAt(event)));
    setDrag(void 0);
  };
  const press = (event) => {
    const [now3, step] = [cursor ?? times.length, event.shiftKey ? 10 : 1];
    const next = { ArrowLeft: now3 - step, ArrowRight: now3 + step, Home: 0, End: times.length }[event.key];
    if (next !== void 0 && !event.altKey) point(times[Math.min(times.length - 1, Math.max(0, next))]);
    else if (event.key === "Enter" && pointed !== void 0) zoomAround(pointed, (until2 - from) / 4);
    else return;
    event.preventDefault();
  };
  const shown2 = cursor ?? times.length - 1;
  return a($, { children: [
    a(
      "div",
      {
        ref: own2,
        class: "charts",
        tabIndex: 0,
        role: "slider",
        "aria-label": t52.cursor,
        "aria-valuemin": 0,
        "aria-valuemax": times.length - 1,
        "aria-valuenow": shown2,
        "aria-valuetext": [exact(times[shown2]), ...charts.map((chart) => `${chart.label} ${reading(chart, shown2)}`)].join(", "),
        onPointerMove: move,
        onPointerDown: begin2,
        onPointerUp: end,
        onPointerCancel: () => setDrag(void 0),
        onPointerLeave: () => point(void 0),
        onBlur: () => point(void 0),
        onKeyDown: press,
        children: [
          charts.map((chart) => a(Chart, { chart, period, cursor }, chart.label)),
          a("div", { class: "overlay", children: drag && a("span", { style: { left: percent2(shareOf(period, Math.min(drag.from, drag.to))), width: percent2(Math.abs(drag.to - drag.from) / (until2 - from)) } }) })
        ]
      }
    ),
    a(Axis, { period, pointed: cursor === void 0 ? void 0 : pointed }),
    a(Marks2, { period, marks }),
    a(ValueTable, { charts, period })
  ] });
}
var Axis = ({ period, pointed }) => a("div", { class: "time-axis", "aria-hidden": "true", children: [
  TICKS.map((share3) => a("span", { children: clockTime(1e3 * (period.from + share3 * (period.until - period.from))) }, share3)),
  pointed !== void 0 && a("b", { style: { left: percent2(shareOf(period, pointed)), translate: percent2(-shareOf(period, pointed)) }, children: exact(pointed) })
] });
function Marks2({ period, marks }) {
  const shown2 = marks.filter(({ at }) => at >= period.from && at <= period.until);
  if (!shown2.length) return null;
  return a("ul", { class: "time-marks", "aria-label": t52.marks, children: shown2.map(({ at, label: label2, state: state3, address: address2 }, index) => a("li", { style: { left: percent2(shareOf(period, at)) }, children: a("a", { href: address2, "aria-label": t52.mark(label2, clockTime(at * 1e3)), title: t52.mark(label2, clockTime(at * 1e3)), children: a(StateIcon, { state: state3 }) }) }, index)) });
}
function ValueTable({ charts, period: { times } }) {
  const [open2, setOpen] = s(false);
  const rows = Math.min(TABLE_ROWS, times.length);
  const starts = Array.from({ length: open2 ? rows : 0 }, (_2, row) => Math.floor(row * times.length / rows));
  const means = (values) => starts.map((start, row) => values.slice(start, starts[row + 1])).map((part) => part.reduce((a4, b) => a4 + b) / part.length);
  const columns5 = charts.map((chart) => ({ ...chart, lines: chart.lines.map((line) => ({ ...line, values: means(line.values) })) }));
  return a("details", { class: "values", onToggle: (event) => setOpen(event.currentTarget.open), children: [
    a("summary", { children: t52.asTable }),
    a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t52.meanFrom }),
        charts.map(({ label: label2 }) => a("th", { children: label2 }, label2))
      ] }) }),
      a("tbody", { children: starts.map((start, row) => a("tr", { children: [
        a("td", { children: clockTime(1e3 * (times[start] ?? 0)) }),
        columns5.map((chart) => a("td", { children: reading(chart, row) }, chart.label))
      ] }, row)) })
    ] })
  ] });
}

// src/chart/usage.tsx
var t53 = text2.charts;
var HOUR = "3600";
var PERIODS2 = [
  [HOUR, t53.hour, 1e4],
  ["86400", t53.day, 6e4],
  ["2592000", t53.month, 6e5]
];
var SLOW_POLL_MS = 6e4;
var PARTS_MAX = 5;
var MARKS_MAX = 40;
var rate = (value) => `${bytes(Math.round(value))}/s`;
var RESOURCES2 = [
  { label: t53.cpus, format: decimal, fields: [["cpus", ""]] },
  { label: t53.memory, format: bytes, binary: true, fields: [["memoryBytes", ""]] },
  { label: t53.disk, format: rate, binary: true, fields: [["diskReadBytesPerSecond", t53.read], ["diskWrittenBytesPerSecond", t53.written]] },
  { label: t53.network, format: rate, binary: true, fields: [["receivedBytesPerSecond", t53.received], ["sentBytesPerSecond", t53.sent]] }
];
function useSpan() {
  const [from, until2, requested] = [Number(useQuery("from")), Number(useQuery("until")), useQuery("period")];
  if (from > 0 && until2 > from && Number.isSafeInteger(from) && until2 < 2 ** 32) return { seconds: until2 - from, fixed: { from: String(from), until: String(Math.round(until2)) }, pollMs: 0 };
  const [seconds2 = HOUR, , pollMs = 0] = PERIODS2.find(([seconds3]) => seconds3 === (requested || HOUR)) ?? [];
  return { seconds: Number(seconds2), fixed: void 0, pollMs };
}
var startOf = ({ fixed, seconds: seconds2 }) => Number(fixed?.from ?? Math.floor(Date.now() / 1e3) - seconds2);
var zoom = (from, until2) => navigate(`${location.pathname}?${new URLSearchParams({ ...Object.fromEntries(new URLSearchParams(location.search)), from: String(from), until: String(until2) })}`);
function Usage({ span: { seconds: seconds2, fixed }, series, error, charts, marks }) {
  const until2 = Number(series?.until ?? 0);
  const times = series?.samples?.map(({ at }) => Number(at)) ?? [];
  const period = { from: Math.min(Number(fixed?.from ?? until2 - seconds2), times[0] ?? Infinity), until: until2, step: series?.stepSeconds ?? 10, times };
  const zoomed = fixed ? [{ value: "", label: t53.between(clockTime(1e3 * Number(fixed.from)), clockTime(1e3 * Number(fixed.until))) }] : [];
  const choose = (period2) => setQuery({ period: period2 === HOUR ? "" : period2, from: "", until: "" });
  return a("section", { class: "use", children: [
    a("header", { children: [
      a("h2", { children: t53.title }),
      a(Choices, { name: t53.period, current: fixed ? "" : String(seconds2), choices: [...PERIODS2.map(([value, label2]) => ({ value, label: label2 })), ...zoomed], choose }),
      times.length > 0 && a("small", { class: "wide", children: t53.help })
    ] }),
    times.length ? a(Charts, { charts, period, marks, zoom }) : a("p", { class: "hint", children: series ? series.silent?.length ? "" : t53.nothing : error ? errorMessage(error) : text2.footer.connecting }),
    series?.silent?.length ? a("p", { class: "hint", children: t53.silent(series.silent) }) : null
  ] });
}
function useMarks(object, span) {
  const time = (seconds2) => new Date(1e3 * seconds2).toISOString();
  const query = new URLSearchParams({ object, before: "true", limit: "500", ...span.fixed && { until: time(Number(span.fixed.until)) } });
  const read2 = (_2, signal) => get(`/v1/events?${query}&since=${time(startOf(span))}`, signal);
  const events = useFetch(`/v1/events?${query}#${span.seconds}`, { read: read2, kinds: ["operation", "alert"], minIntervalMs: SLOW_POLL_MS, pollMs: span.fixed ? 0 : SLOW_POLL_MS }).value?.events;
  const marks = entries(events).flatMap((entry) => {
    const { operation, alert, kind, project, name } = entry.change;
    const mark = { at: Date.parse(entry.at) / 1e3, label: describe(entry) };
    if (operation) return [{ ...mark, state: operationState(operation), address: urlPath`/operations/${operation.id}` }];
    if (alert) return alert.state === "firing" ? [{ ...mark, state: alert.severity, address: urlPath`/alerts?q=${alert.rule}` }] : [];
    return kind === "vm" ? [{ ...mark, state: "info", address: urlPath`/vms/${project}/${name}/history` }] : [];
  });
  return marks.slice(-MARKS_MAX);
}
function UsageCharts({ path: path9, id: id2, cpus, memoryBytes }) {
  const span = useSpan();
  const { value, error } = useFetch(`${path9}/metrics?${new URLSearchParams(span.fixed ?? { sinceSeconds: String(span.seconds) })}`, { pollMs: span.pollMs, showsError: true });
  const charts = RESOURCES2.map(({ fields: fields6, ...resource }, index) => ({
    ...resource,
    limit: [cpus, memoryBytes][index],
    lines: fields6.map(([field, name], second) => ({ name, style: second ? "second" : "first", values: value?.samples?.map((sample) => Number(sample[field] ?? 0)) ?? [] }))
  }));
  return a(Usage, { span, series: value, error, charts, marks: useMarks(id2, span) });
}
function areas({ total, parts = [], partCount = 0 }, valueOf) {
  const samples = total?.samples ?? [];
  const largest = [...parts].sort((a4, b) => valueOf(b.mean) - valueOf(a4.mean)).slice(0, PARTS_MAX);
  const lines2 = largest.map(({ name, samples: own2 = [] }, index) => {
    const byTime = new Map(own2.map((sample) => [sample.at, sample]));
    return { name, style: `part-${index + 1}`, values: samples.map(({ at }) => valueOf(byTime.get(at))) };
  });
  const rest = samples.map((sample, index) => Math.max(0, lines2.reduce((left, { values }) => left - (values[index] ?? 0), valueOf(sample))));
  return partCount > lines2.length ? [...lines2, { name: t53.rest(partCount - lines2.length), style: "rest", values: rest }] : lines2;
}
function SharedUsage({ query }) {
  const span = useSpan();
  const path9 = `/v1/usage?${new URLSearchParams({ ...query, until: span.fixed?.until ?? "0" })}`;
  const read2 = (_2, signal) => get(`${path9}&from=${startOf(span)}`, signal);
  const { value = {}, error } = useFetch(`${path9}#${span.seconds}`, { read: read2, pollMs: span.pollMs && Math.max(span.pollMs, SLOW_POLL_MS), showsError: true });
  const charts = RESOURCES2.map(({ fields: fields6, ...resource }) => ({ ...resource, stacked: true, lines: areas(value, (sample) => fields6.reduce((sum2, [field]) => sum2 + (sample?.[field] ?? 0), 0)) }));
  return a(Usage, { span, series: value.total, error, charts });
}

// src/ui/notes.tsx
var t54 = text2.notes;
var ADDRESS = /(\bhttps?:\/\/[^\s<>"]*[^\s<>".,;:!?)\]'])/i;
function Notes({ notes, edit }) {
  if (!notes && !edit) return null;
  return a("section", { class: "notes", children: [
    a("header", { children: [
      a("h2", { children: t54.title }),
      edit && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: edit, children: notes ? t54.edit : t54.add }) })
    ] }),
    notes && a("p", { children: notes.split(ADDRESS).map(
      (part, index) => index % 2 ? a("a", { href: part, target: "_blank", rel: "noopener noreferrer", children: part }, index) : part
    ) })
  ] });
}

// src/pages/hosts/link.tsx
var t55 = text2.hostNetwork;
var PEERS_MAX = 10;
function Link({ host }) {
  const { link: link4, networkProblem, unheardPeers = [] } = useFetch(urlPath`/v1/hosts/${host.name}`, { kinds: ["host link"] }).value ?? host;
  const unheard = unheardPeers.slice(0, PEERS_MAX).map(({ host: host2, heardAt }) => a("p", { children: [
    a(HostName, { name: host2 }),
    " ",
    a("small", { children: heardAt ? [t55.lastHeard, " ", a(Time, { at: heardAt })] : t55.neverHeard })
  ] }, host2));
  return a("section", { children: [
    a("h2", { children: t55.title }),
    networkProblem && a("p", { class: "message", children: formatMessage(networkProblem) }),
    unheard.length > 0 && a("p", { class: "message", children: t55.unheard(unheardPeers.length) }),
    link4 ? a(
      Facts,
      {
        of: [
          [t55.silent, unheard.length > 0 && [unheard, unheardPeers.length > PEERS_MAX && text2.history.more(unheardPeers.length - PEERS_MAX)]],
          [t55.endpoint, link4.endpoint || t55.behindNat],
          [text2.networks.mtu, link4.mtu],
          [t55.key, a("code", { children: link4.key })]
        ]
      }
    ) : a("p", { class: "hint", children: t55.none })
  ] });
}

// src/pages/hosts/unmanaged.tsx
var t56 = text.hosts;
function remove(host, orphan, done) {
  const name = orphan.name || orphan.orphan || "";
  openDialog(
    a(
      ActionDialog,
      {
        title: t56.deleteOrphan(name),
        verb: text.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("host delete-orphan", [host, orphan.orphan], { "end-guest": orphan.running }),
        run: async () => {
          await send("DELETE", `${urlPath`/v1/hosts/${host}/orphans/${orphan.orphan}`}${orphan.running ? "?endGuest=true" : ""}`);
          done();
        },
        children: a("p", { children: t56.deleteOrphanEffect(bytes(orphan.sizeBytes)) })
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
      a("h2", { children: t56.orphans }),
      a("p", { class: "hint", children: t56.orphansHint }),
      a("table", { class: "plain", children: a("tbody", { children: orphans.map((orphan) => a("tr", { children: [
        a("td", { children: orphan.name || orphan.orphan }),
        a("td", { children: bytes(orphan.sizeBytes) }),
        a("td", { children: orphan.reason }),
        a("td", { children: hasRole("admin", "cluster") && a("button", { type: "button", class: "small danger-text", onClick: () => remove(host.name ?? "", orphan, refetch), children: text.form.delete }) })
      ] }, orphan.orphan)) }) })
    ] }),
    foreign.length > 0 && a("section", { children: [
      a("h2", { children: t56.foreign }),
      a("p", { class: "hint", children: t56.foreignHint }),
      a("table", { class: "plain", children: a("tbody", { children: foreign.map((vm) => a("tr", { children: [
        a("td", { children: vm.name }),
        a("td", { children: a(State, { state: vm.running ? "running" : "stopped" }) })
      ] }, vm.uuid)) }) }),
      a(Command, { line: `${novacron("vm adopt", [host.name, foreign[0]?.name])} --dry-run` })
    ] })
  ] });
}

// src/pages/hosts/detail.tsx
var t57 = text2.hosts;
var o = text2.overview;
var COLUMNS7 = columnsOf(DEFAULT_COLUMNS.filter((id2) => id2 !== "host" && id2 !== "use"));
var IN_MENU = ["maintain", "notes", "silence"];
var HINTS2 = { restore: t57.restoreHint, check: t57.probeHint };
function HostPage({ names: [name = ""] }) {
  const host = useHostsWithAllocation().find((row) => row.name === name);
  const guests = useRows(vms).filter((vm) => vm.host === name);
  const within = [text2.pages.hosts ?? "", "/hosts"];
  if (!host) return a(Heading, { title: name, within, children: hosts.complete ? t57.missing : text2.footer.connecting });
  const state3 = hostState(host);
  const cpus = [Number(host.usedCpuMillicores ?? 0) / 1e3, Number(host.cpuMillicores ?? 0) / 1e3];
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions2, { host }), children: [
      a(State, { state: state3 }),
      a("span", { children: t57.vms(guests.length) })
    ] }),
    t57.meaning[state3] && a("p", { class: `message ${state3 === "drained" ? "fine" : ""}`, children: t57.meaning[state3] }),
    a("div", { class: "two", children: [
      a("div", { children: [
        a(UsageCharts, { path: urlPath`/v1/hosts/${name}`, id: host.id, cpus: cpus[1], memoryBytes: Number(host.memoryMib ?? 0) * 1024 * 1024 }),
        !isZone(host) && a(Link, { host })
      ] }),
      a("div", { children: [
        a(Notes, { notes: host.description, edit: hasRole("admin", "cluster") ? () => editHostNotes(host) : void 0 }),
        a("section", { children: [
          a("h2", { children: t57.allocated }),
          a(Meter, { label: o.cpus, part: cpus[0], whole: cpus[1], caption: o.of(decimal(cpus[0]), decimal(cpus[1])) }),
          a(Meter, { label: o.memory, part: Number(host.usedMemoryMib ?? 0), whole: Number(host.memoryMib ?? 0), caption: o.of(mib(host.usedMemoryMib), mib(host.memoryMib)) }),
          a(Meter, { label: o.disk, part: Number(host.usedDiskMib ?? 0), whole: Number(host.diskMib ?? 0), caption: o.of(mib(host.usedDiskMib), mib(host.diskMib)) }),
          a(
            Facts,
            {
              of: [
                [t57.node, host.node],
                [t57.driver, host.driver],
                [t57.cpu, host.cpu],
                [t57.free, host.freeDiskMib && mib(host.freeDiskMib)],
                [text2.projects.bridges, host.bridges?.join(", ")],
                [t57.pools, host.pools?.join(", ")],
                [text2.columns.labels, Object.keys(host.labels ?? {}).length > 0 && a(Labels, { labels: host.labels })],
                [t57.fencing, t57.fencings[host.fencing ?? ""] ?? host.fencing],
                [t57.ended, host.ended && (host.ended === "guard" ? t57.guarded(guests.filter(({ spec }) => (spec?.failover || "stay") === "stay").length) : t57.endedBy[host.ended])],
                [t57.can, host.capabilities?.join(", ")]
              ]
            }
          ),
          a(Command, { line: novacron("host get", [name]) })
        ] })
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: text2.pages.vms }),
      a(Table, { name: text2.pages.vms ?? "", columns: COLUMNS7, menu: hasVmMenu() ? openVmMenu : void 0, rows: guests, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t57.empty }) })
    ] }),
    a(Unmanaged, { host })
  ] });
}
var Actions2 = ({ host }) => a($, { children: [
  HOST_VERBS.filter((verb) => !IN_MENU.includes(verb.id) && !whyNot(verb, [host])).map((verb) => a("button", { type: "button", class: verb.id === "confirm" ? "main" : verb.danger ? "danger-text" : "", title: HINTS2[verb.id], onClick: () => verb.run([host]), children: verb.label }, verb.id)),
  a(MenuButton, { name: host.name, open: (at) => openHostMenu([host], at) })
] });

// src/pages/hosts/page.tsx
var t58 = text2.hosts;
var c3 = text2.columns;
var share2 = (used2 = "0", all = "0") => Number(all) ? Number(used2) / Number(all) : 0;
var AllocationBar = ({ host, share: share3, of: of2 }) => isZone(host) ? a("span", { class: "reason", children: "–" }) : a("span", { class: "full-of", title: of2, children: [
  a(Bar, { share: share3 }),
  a("span", { children: percent(share3, 1) })
] });
var cpu = (host) => share2(host.usedCpuMillicores, host.cpuMillicores);
var memory = (host) => share2(host.usedMemoryMib, host.memoryMib);
var disk = (host) => share2(host.usedDiskMib, host.diskMib);
var COLUMNS8 = [
  { id: "name", name: c3.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => a(HostName, { name }) },
  { id: "state", name: c3.state, share: 1.2, sortKey: hostState, cell: (row) => a(State, { state: hostState(row) }) },
  { id: "cpu", name: c3.cpus, share: 1.2, sortKey: cpu, cell: (row) => a(AllocationBar, { host: row, share: cpu(row), of: t58.of(Number(row.usedCpuMillicores ?? 0) / 1e3, Number(row.cpuMillicores ?? 0) / 1e3) }) },
  { id: "memory", name: c3.memory, share: 1.2, wide: true, sortKey: memory, cell: (row) => a(AllocationBar, { host: row, share: memory(row), of: text2.overview.of(mib(row.usedMemoryMib), mib(row.memoryMib)) }) },
  { id: "disk", name: text2.overview.disk, share: 1.2, wide: true, sortKey: disk, cell: (row) => a(AllocationBar, { host: row, share: disk(row), of: text2.overview.of(mib(row.usedDiskMib), mib(row.diskMib)) }) },
  { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`host:${name}`)}`, children: vms3 }) },
  { id: "node", name: t58.node, share: 0.8, wide: true, sortKey: ({ node = "" }) => node, cell: ({ node }) => node },
  { id: "fencing", name: t58.fencing, share: 0.9, wide: true, sortKey: ({ fencing = "" }) => fencing, cell: ({ fencing }) => t58.fencings[fencing ?? ""] ?? fencing },
  { id: "labels", name: c3.labels, share: 1.6, wide: true, cell: ({ labels: labels2 }) => a(Labels, { labels: labels2 }) }
];
var STATES2 = (state3) => state3 === "lost" || state3 === "unattended" ? `status=${state3}` : `status=ready AND schedule=${state3 === "ready" ? "open" : state3}`;
var NAMES4 = { state: STATES2, node: "node", driver: "driver" };
function Hosts() {
  const all = useHostsWithAllocation();
  const parts = parse(useQuery("q"));
  const rows = all.filter(
    (host) => matchesFilter(parts, {
      words: [host.name, hostState(host), host.node, host.driver, host.description, t58.fencings[host.fencing ?? ""], ...Object.entries(host.labels ?? {}).map((pair) => pair.join("="))].join(" ").toLowerCase(),
      labels: host.labels,
      fields: { state: hostState(host), node: host.node, driver: host.driver }
    })
  );
  const selected = selector(parts, NAMES4, all, rows);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = rows.filter(({ id: id2 }) => chosen.has(id2));
  return a($, { children: [
    a(Heading, { title: text2.pages.hosts ?? "", children: hosts.complete && t58.count(rows.length, all.length) }),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t58.filter }),
      picked.length > 0 && a(Selected, { hosts: picked, clear: () => choose(/* @__PURE__ */ new Set()) }),
      selected !== void 0 && a(Command, { line: novacron("host list", [], { selector: selected }) })
    ] }),
    a(
      Table,
      {
        name: text2.pages.hosts ?? "",
        columns: COLUMNS8,
        rows,
        id: ({ id: id2 = "" }) => id2,
        order: "name",
        selection: hasRole("admin", "cluster") ? { chosen, choose } : void 0,
        menu: hasHostMenu() ? openHostMenu : void 0,
        empty: a("p", { children: all.length ? text2.vms.none : hosts.complete ? t58.none : text2.vms.loading })
      }
    )
  ] });
}
var Selected = ({ hosts: hosts3, clear }) => a(ActionGroup, { class: "selected", label: text2.vms.selected(hosts3.length), children: [
  a("b", { children: text2.vms.selected(hosts3.length) }),
  HOST_VERBS.filter((verb) => verb.many && !whyNot(verb, hosts3)).map((verb) => a("button", { type: "button", onClick: () => verb.run(hosts3), children: verb.label }, verb.id)),
  a("button", { type: "button", class: "quiet", onClick: clear, children: text2.vms.clear })
] });

// src/api/upload.ts
var CHUNK_BYTES = 256 * 1024;
var QCOW2 = "QFIû";
async function uploadDisk(disk2, onProgress, signal) {
  const sizeBytes = String(disk2.size);
  const upload = crypto.randomUUID();
  let holder;
  for (let offset = 0; ; offset += CHUNK_BYTES) {
    const data = await base64(disk2.slice(offset, offset + CHUNK_BYTES));
    const response = await post("/v1/image-files", { upload, sizeBytes, offset: String(offset), data, holder }, signal);
    onProgress(Math.min(offset + CHUNK_BYTES, disk2.size));
    holder = response.holder;
    if (response.sha256) {
      const part = await disk2.slice(0, 4).arrayBuffer().then((head) => String.fromCharCode(...new Uint8Array(head))) === QCOW2 ? "qcow2" : "raw";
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
var t59 = text2.images;
function AddImage() {
  const id2 = j();
  const [disk2, setDisk] = s();
  const [sent, setSent] = s();
  const end = _(new AbortController());
  y(() => () => end.current.abort(), []);
  return a(
    ActionDialog,
    {
      title: t59.add,
      verb: disk2 ? t59.upload : t59.addEmpty,
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "debian" },
        { name: "project", label: text2.columns.project, hint: t59.projectHint }
      ],
      command: ({ name, project }) => novacron("image create", [name], { ...disk2 ? { disk: disk2.name } : { from: "debian:13" }, project }),
      run: async ({ name, project }) => {
        await post("/v1/images", { name, project, mutation: { validateOnly: true } });
        const uploaded = disk2 && await uploadDisk(disk2, setSent, end.current.signal);
        await change("POST", "/v1/images", { name, project, origin: disk2?.name ?? t59.empty, ...uploaded });
      },
      children: [
        a("p", { children: t59.addHint }),
        a("div", { class: "field", children: [
          a("label", { for: id2, children: t59.disk }),
          a("input", { id: id2, type: "file", "aria-describedby": `${id2}-hint`, onChange: (event) => setDisk(event.currentTarget.files?.[0]) }),
          a("p", { class: "hint", id: `${id2}-hint`, children: t59.diskHint })
        ] }),
        disk2 && sent !== void 0 && a(Meter, { label: t59.sent, part: sent, whole: disk2.size, caption: text2.overview.of(bytes(sent), bytes(disk2.size)) })
      ]
    }
  );
}

// src/pages/images/page.tsx
var t60 = text2.images;
var c4 = text2.columns;
function remove2({ id: id2, name, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t60.deleteTitle(name),
        verb: text2.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("image delete", [name], { project }),
        run: () => change("DELETE", urlPath`/v1/images/${id2}`),
        children: a("p", { children: t60.deleteEffect })
      }
    )
  );
}
var COLUMNS9 = [
  { id: "name", name: c4.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c4.project, share: 1, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t60.all },
  { id: "size", name: t60.size, number: true, share: 0.8, sortKey: ({ diskMib: diskMib2 = 0 }) => diskMib2, cell: ({ diskMib: diskMib2 }) => diskMib2 ? mib(diskMib2) : "–" },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`image:${name}`)}`, children: vms3 }) },
  { id: "copies", name: t60.copies, share: 1.2, wide: true, cell: ({ holders }) => holders?.join(", ") },
  { id: "origin", name: t60.origin, share: 2.4, wide: true, cell: ({ origin }) => a("span", { class: "reason", title: origin, children: origin }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.9,
    cell: (image) => hasRole("operator", image.project ? "anywhere" : "cluster") && a("button", { type: "button", class: "small danger-text", disabled: Boolean(image.vms), title: image.vms ? t60.inUse : void 0, onClick: () => remove2(image), children: text2.form.delete })
  }
];
function Images() {
  const { value } = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image", "vm"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.images ?? []).filter((image) => matchesFilter(parts, { words: [image.name, image.project || t60.all, image.holders?.join(" "), image.origin, image.id].join(" ").toLowerCase(), fields: { project: image.project } }));
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.images ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => openDialog(a(AddImage, {})), children: t60.add })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t60.filter }),
      rows.length === value?.images?.length && a(Command, { line: novacron("image list") })
    ] }),
    a(Table, { name: text2.pages.images ?? "", columns: COLUMNS9, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: value && a("p", { children: value.images?.length ? text2.vms.none : t60.none }) })
  ] });
}

// src/act/network.tsx
var t61 = text2.networks;
var c5 = text2.conversion;
var PREVIEW_MAX = 50;
var networkPath = ({ project, name }) => urlPath`/v1/projects/${project}/networks/${name}`;
var nameField = { name: "name", label: text2.columns.name, required: true };
function projectField(projects) {
  const names = projects.map(({ name }) => name);
  return { name: "project", label: text2.columns.project, kind: "select", options: names.map((name) => [name, name]), value: names.includes("default") ? "default" : names[0] };
}
var routedField = (routed = []) => ({ name: "routed", label: t61.routed, hint: t61.routedHint, value: routed.join(" ") });
async function create3({ project, name }, spec) {
  await change("POST", urlPath`/v1/projects/${project}/networks`, { name, ...spec });
  navigate(networkPage(project, name));
}
function createNetwork(projects) {
  const spec = (v2) => ({ private: v2.private === "true", prefix: v2.prefix?.trim(), ipv6: v2.ipv6?.trim(), routed: words(v2.routed) });
  openDialog(
    a(
      ActionDialog,
      {
        title: t61.add,
        verb: t61.add,
        fields: [nameField, projectField(projects), { name: "prefix", label: t61.prefix, hint: t61.prefixHint }, { name: "private", label: t61.private, hint: t61.privateHint, kind: "check" }],
        groups: [{ id: "more", title: t61.more, fields: [{ name: "ipv6", label: t61.ipv6Prefix, hint: t61.ipv6Hint }, routedField()] }],
        command: (v2) => novacron("network create", [v2.name], { project: inProject(v2.project), ...spec(v2) }),
        run: (v2) => create3(v2, spec(v2))
      }
    )
  );
}
function addVlan(projects) {
  const bridges = [...new Set(hosts.list().flatMap((host) => host.bridges ?? []))].sort();
  openDialog(
    a(
      ActionDialog,
      {
        title: t61.addVlan,
        verb: t61.addVlan,
        fields: [
          nameField,
          projectField(projects),
          { name: "bridge", label: t61.bridge, hint: t61.bridgeHint, required: true, suggestions: bridges },
          { name: "id", label: t61.vlanId, kind: "number", required: true, path: "vlan" }
        ],
        command: (v2) => novacron("network create", [v2.name], { project: inProject(v2.project), vlan: v2.id, on: v2.bridge }),
        run: (v2) => create3(v2, { vlan: { bridge: v2.bridge?.trim(), id: Number(v2.id) } }),
        children: a("p", { children: t61.meanings.vlan })
      }
    )
  );
}
function changeNetwork(network) {
  const { name, project, routed: before = [] } = network;
  const without = (all, others) => all.filter((prefix) => !others.includes(prefix));
  const fields6 = ({ routed }) => [routedField(routed)];
  const path9 = networkPath(network);
  openDialog(
    a(
      ActionDialog,
      {
        title: t61.changeTitle(name),
        verb: text2.form.save,
        fields: fields6(network),
        command: ({ routed }) => novacron("network update", [name], { project: inProject(project), routed: without(words(routed), before), "remove-routed": without(before, words(routed)) }),
        run: saveWithMerge({ shown: network, read: () => get(path9), fields: fields6, send: ({ etag }, { routed }) => change("PATCH", path9, { routed: words(routed), etag }) })
      }
    )
  );
}
function deleteNetwork(network) {
  const { name, project } = network;
  const run = async () => {
    await change("DELETE", networkPath(network));
    navigate("/networks");
  };
  openDialog(
    a(ActionDialog, { title: t61.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("network delete", [name], { project: inProject(project) }), run, children: a("p", { children: t61.deleteEffect }) })
  );
}
function Join({ network }) {
  const { project, name, joined: joined2 = [] } = network;
  const all = useNetworks();
  const excluded = new Set([network, ...joined2].map(keyOf));
  const others = new Map(all?.filter((other) => other.kind === "routed" && !excluded.has(keyOf(other))).map((other) => [nameIn(project, other), { project: other.project, name: other.name }]));
  if (all && !others.size) return a(ActionDialog, { title: t61.joinTitle(name), verb: t61.join, children: a("p", { children: t61.noOther }) });
  return a(
    ActionDialog,
    {
      title: t61.joinTitle(name),
      verb: t61.join,
      fields: [{ name: "other", label: t61.other, kind: "select", required: true, options: [["", text2.create.choose], ...[...others.keys()].map((other) => [other, other])] }],
      command: ({ other }) => novacron("network join", [name, other], { project: inProject(project) }),
      run: ({ other = "" }) => change("POST", `${networkPath(network)}:join`, { other: others.get(other) }),
      children: a("p", { children: t61.joinEffect })
    }
  );
}
var join = (network) => openDialog(a(Join, { network }));
function leave(network, other) {
  const { project, name } = network;
  openDialog(
    a(
      ActionDialog,
      {
        title: t61.leaveTitle(name, nameIn(project, other)),
        verb: t61.leave,
        danger: true,
        command: () => novacron("network leave", [name, nameIn(project, other)], { project: inProject(project) }),
        run: () => change("POST", `${networkPath(network)}:leave`, { other }),
        children: a("p", { children: t61.leaveEffect })
      }
    )
  );
}
function Convert({ project }) {
  const path9 = urlPath`/v1/projects/${project}/natConversion`;
  const { value, error } = useFetch(path9, { kinds: ["vm", "host"], showsError: true });
  const run = async () => follow(`${c5.verb} nat`, await change("POST", path9));
  return a(ActionDialog, { title: c5.dialog(project), verb: c5.verb, large: true, danger: true, confirm: value && project, command: () => novacron("network convert", ["nat"], { project }), run: value && run, children: [
    a("p", { children: c5.what }),
    value ? a(Preview, { conversion: value }) : a("p", { class: error === void 0 ? "hint" : "wrong", children: error === void 0 ? text2.vms.loading : errorMessage(error) })
  ] });
}
var details = ({ effect, reason: reason2, addresses, hasNetworkConfig }) => (effect === "stays" ? [reason2] : [addresses && c5.loses(addresses), hasNetworkConfig && c5.ownConfig]).filter(Boolean).join("; ");
function Preview({ conversion: { vms: vms3 = [], separatedProjectCount = 0, separatedProjects = [] } }) {
  const sorted2 = [...vms3].sort((a4, b) => Number(!a4.hasNetworkConfig) - Number(!b.hasNetworkConfig));
  const groups3 = Object.entries(c5.effects).map(([effect, title2]) => ({ effect, title: title2, same: sorted2.filter((vm) => vm.effect === effect) }));
  return a($, { children: [
    separatedProjectCount > 0 && a("p", { class: "message", children: c5.separated(separatedProjectCount, separatedProjects) }),
    !vms3.length && a("p", { children: c5.noVms }),
    groups3.filter(({ same }) => same.length).map(({ effect, title: title2, same }) => a("section", { class: "converted", children: [
      a("h3", { children: title2(same.length) }),
      a("ul", { class: "scrolled", tabIndex: 0, "aria-label": title2(same.length), children: [
        same.slice(0, PREVIEW_MAX).map((vm) => a("li", { children: [
          vm.vm,
          " ",
          a("small", { children: details(vm) })
        ] }, vm.vm)),
        same.length > PREVIEW_MAX && a("li", { class: "hint", children: text2.history.more(same.length - PREVIEW_MAX) })
      ] })
    ] }, effect))
  ] });
}
var convertNat = (project) => openDialog(a(Convert, { project }));

// src/act/address.tsx
var t62 = text2.addresses;
var path6 = ({ project, name }) => urlPath`/v1/projects/${project}/addresses/${name}`;
var poolPath = (name) => urlPath`/v1/address-pools/${name}`;
var vmField = (project, value) => ({ name: "vm", label: t62.vm, hint: t62.vmHint, value, suggestions: connectedNames(vms.list(), project) });
function createAddress(projects, pools) {
  const pool = { name: "pool", label: t62.pool, kind: "select", options: pools.map(({ name }) => [name, name]), value: pools[0]?.name };
  openDialog(
    a(
      ActionDialog,
      {
        title: t62.add,
        verb: t62.add,
        fields: [nameField, projectField(projects), pool, vmField(), { name: "ip", label: t62.ip, hint: t62.ipHint }],
        command: ({ name, project, pool: pool2, vm, ip }) => novacron("address create", [name], { project: inProject(project), pool: pool2, vm, ip }),
        run: ({ name, project, pool: pool2, vm, ip }) => change("POST", urlPath`/v1/projects/${project}/addresses`, { name, pool: pool2, vm: vm?.trim(), ip: ip?.trim() })
      }
    )
  );
}
function moveAddress(address2) {
  const { name, project, ip } = address2;
  const fields6 = ({ vm }) => [vmField(project, vm)];
  openDialog(
    a(
      ActionDialog,
      {
        title: t62.moveTitle(name),
        verb: t62.move,
        fields: fields6(address2),
        command: ({ vm }) => novacron("address update", [name], { project: inProject(project), vm, "no-vm": !vm }),
        run: saveWithMerge({ shown: address2, read: () => get(path6(address2)), fields: fields6, send: ({ etag }, { vm }) => change("PATCH", path6(address2), { vm: vm?.trim(), etag }) }),
        children: a("p", { children: t62.moveEffect(ip) })
      }
    )
  );
}
function deleteAddress(address2) {
  const { name, project, ip } = address2;
  openDialog(
    a(ActionDialog, { title: t62.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("address delete", [name], { project: inProject(project) }), run: () => change("DELETE", path6(address2)), children: a("p", { children: t62.deleteEffect(ip) }) })
  );
}
var withdrawn = (pool, typed) => Object.keys(pool?.quotas ?? {}).flatMap((project) => Object.hasOwn(fromNumberPairs(typed), project) ? [] : `${project}-`);
function setPool(pools, pool) {
  openDialog(
    a(
      ActionDialog,
      {
        title: pool ? t62.changePool(pool.name) : t62.addPool,
        verb: text2.form.save,
        fields: [
          ...pool ? [] : [nameField],
          { name: "first", label: t62.first, required: true, value: pool?.first },
          { name: "last", label: t62.last, required: true, value: pool?.last },
          { name: "quotas", label: t62.quotas, hint: t62.quotasHint, kind: "area", value: toLines(pool?.quotas), format: [NUMBER_PAIRS, t62.noQuotas] }
        ],
        command: ({ name = pool?.name, first, last, quotas }) => novacron("address pool set", [name], { range: `${first || "FIRST"}-${last || "LAST"}`, quota: [...words(quotas), ...withdrawn(pool, quotas)] }),
        run: async ({ name = pool?.name, first, last, quotas }) => {
          if (!pool && pools.some((other) => other.name === name)) throw ApiError.invalid("name", t62.poolExists);
          await change("PUT", poolPath(name), { first: first?.trim(), last: last?.trim(), quotas: fromNumberPairs(quotas) });
        },
        children: a("p", { children: t62.poolEffect })
      }
    )
  );
}
function deletePool({ name, first, last }) {
  openDialog(
    a(ActionDialog, { title: t62.deletePool(name), verb: text2.form.delete, danger: true, command: () => novacron("address pool delete", [name]), run: () => change("DELETE", poolPath(name)), children: a("p", { children: t62.rangeOf(first, last) }) })
  );
}

// src/pages/networks/head.tsx
var t63 = text2.networks;
var TITLE5 = text2.pages.networks ?? "";
var Head = ({ tab, about, actions: actions2 }) => a($, { children: [
  a(Heading, { title: TITLE5, actions: actions2, children: about }),
  a(Tabs, { label: TITLE5, base: "/networks", current: tab, tabs: Object.entries(t63.parts) })
] });

// src/pages/networks/addresses.tsx
var t64 = text2.addresses;
var c6 = text2.columns;
var TITLE6 = text2.networks.parts.addresses;
var NAMES5 = { project: "project", name: "name", pool: "pool", vm: "vm" };
var COLUMNS10 = [
  { id: "name", name: c6.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "ip", name: t64.ip, share: 1.2, sortKey: ({ ip }) => ip, cell: ({ ip }) => ip },
  { id: "vm", name: t64.vm, share: 1.4, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ project, vm }) => vm && a("a", { href: urlPath`/vms/${project}/${vm}/network`, children: vm }) },
  { id: "project", name: c6.project, wide: true, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "pool", name: t64.pool, wide: true, sortKey: ({ pool }) => pool, cell: ({ pool }) => pool },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (address2) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => moveAddress(address2), children: t64.move }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteAddress(address2), children: text2.form.delete })
    ] })
  }
];
function Addresses() {
  const [all, pools, projects] = [useAddresses(), usePools(), useProjects()];
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(({ name, ip, vm, project, pool }) => matchesFilter(parts, { words: [name, ip, vm, project, pool].join(" "), fields: { project, name, pool, vm } }));
  const selected = selector(parts, NAMES5, all ?? [], rows);
  const actions2 = hasRole("operator") && projects && pools && a("button", { type: "button", class: "main", "data-key": "c", disabled: !pools.length, title: pools.length ? void 0 : t64.needsPool, onClick: () => createAddress(projects, pools), children: t64.add });
  return a($, { children: [
    a(Head, { tab: "addresses", about: t64.what, actions: actions2 }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t64.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("address list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: TITLE6, columns: COLUMNS10, rows, id: keyOf, order: "name", empty: a("p", { children: !all ? text2.vms.loading : all.length ? text2.vms.none : t64.none }) }),
    pools && a(Pools, { pools })
  ] });
}
var toNumber = (ipv4) => ipv4.split(".").reduce((sum2, byte) => sum2 * 256 + Number(byte), 0);
var quotaLabels = ({ quotas = {} }) => Object.fromEntries(Object.entries(quotas).map(([project, quota]) => [project, String(quota)]));
var poolColumns = (pools) => [
  { id: "name", name: c6.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "range", name: t64.range, share: 2, sortKey: ({ first }) => first, cell: ({ first, last }) => t64.rangeOf(first, last) },
  { id: "used", name: t64.used, share: 0.6, number: true, wide: true, cell: ({ used: used2, first, last }) => text2.overview.of(count(used2), count(toNumber(last) - toNumber(first) + 1)) },
  { id: "quotas", name: t64.quotas, share: 2, wide: true, cell: (pool) => a(Labels, { labels: quotaLabels(pool) }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (pool) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => setPool(pools, pool), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", disabled: Boolean(pool.used), title: pool.used ? t64.poolInUse : void 0, onClick: () => deletePool(pool), children: text2.form.delete })
    ] })
  }
];
var Pools = ({ pools }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: t64.pools }),
    a(ActionGroup, { children: a(AdminButton, { label: t64.addPool, act: () => setPool(pools) }) })
  ] }),
  a(Table, { secondary: true, name: t64.pools, columns: poolColumns(pools), rows: pools, id: ({ name }) => name, order: "name", empty: a("p", { children: t64.noPools }) }),
  a(Command, { line: novacron("address pool list") })
] });

// src/pages/networks/check.tsx
var t65 = text2.connection;
var STATES3 = { yes: "done", unknown: "warning", no: "refused" };
var KINDS2 = ["vm", "host", "host link", "network", "firewall", "address", "setting"];
var POLL_MS4 = 1e4;
function questionPath({ project, from = "", to, port = "", ipv6 }) {
  const [, fromProject = "", client = ""] = /^(?:([^/]*)\/)?(.*)$/.exec(from) ?? [];
  if (!project || !client || !to) return void 0;
  return `${urlPath`/v1/projects/${project}/vms/${to}`}:explainConnection?${new URLSearchParams({ from: client, fromProject, port, ipv6: String(ipv6 === "true") })}`;
}
function CheckConnection() {
  const asked = Object.fromEntries(useCell(route).query);
  const [typed, setTyped] = s({});
  const all = useRows(vms);
  const project = projectField(useProjects() ?? []);
  const chosen = typed.project ?? asked.project ?? project.value;
  const suggestions = A(() => connectedNames(all, chosen), [all, chosen]);
  const fields6 = [
    project,
    { name: "from", label: t65.from, hint: t65.fromHint, required: true, suggestions },
    { name: "to", label: t65.to, required: true, suggestions },
    { name: "port", label: t65.port, hint: t65.portHint },
    { name: "ipv6", label: t65.ipv6, kind: "check" }
  ];
  const values = filled(fields6, { ...asked, ...typed });
  const { value, error } = useFetch(questionPath(asked), { kinds: KINDS2, pollMs: POLL_MS4, showsError: true });
  const submit = (event) => {
    event.preventDefault();
    setQuery(Object.fromEntries(fields6.map(({ name }) => [name, values[name]?.trim() ?? ""])));
  };
  const input = (field) => a(Field, { ...field, current: values[field.name] ?? "", onChange: (value2) => setTyped((before) => ({ ...before, [field.name]: value2 })) }, field.name);
  return a($, { children: [
    a(Head, { tab: "check", about: t65.what }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: [{ id: "", title: "", fields: fields6 }], values, input }),
        a("div", { class: "buttons", children: a("button", { class: "main", children: t65.verb }) }),
        a(Command, { line: novacron("network why", [values.from, [values.to, values.port].filter(Boolean).join(":")], { project: inProject(values.project), ipv6: values.ipv6 === "true" }) })
      ] }),
      a("section", { "aria-label": t65.result, children: [
        a("div", { role: "status", children: value ? a(Sentence, { explanation: value }) : error !== void 0 && a("p", { class: "wrong", children: errorMessage(error) }) }),
        value && a(Checks, { explanation: value })
      ] })
    ] })
  ] });
}
var Sentence = ({ explanation: { answer, sentence, source, destination } }) => a("p", { class: "answer", children: [
  a(StateIcon, { state: STATES3[answer] }),
  a("span", { children: [
    t65.answers[answer],
    ": ",
    sentence,
    ".",
    source && a("small", { children: text2.history.arrow(source, destination) })
  ] })
] });
var Checks = ({ explanation: { checks = [] } }) => a("table", { class: "plain checks", "aria-label": t65.checks, children: [
  a("thead", { children: a("tr", { children: [
    a("th", { children: t65.condition }),
    a("th", { children: t65.holds }),
    a("th", { children: t65.reason })
  ] }) }),
  a("tbody", { children: checks.map(({ subject, answer, reason: reason2 }) => a("tr", { children: [
    a("td", { children: subject }),
    a("td", { children: a(State, { state: STATES3[answer], word: t65.answers[answer].toLowerCase() }) }),
    a("td", { children: reason2 })
  ] }, subject)) })
] });

// src/pages/networks/members.tsx
var t66 = text2.networks;
var c7 = text2.columns;
var membersOf = (vm) => (vm.nicAddresses ?? []).map((address2) => ({ vm, nic: address2.nic ?? 0, address: address2 }));
var link3 = ({ vm }) => a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/network`, children: vm.name });
var COLUMNS11 = [
  { id: "name", name: c7.name, share: 1.5, sortKey: ({ vm }) => vm.name, cell: link3 },
  { id: "state", name: c7.state, wide: true, sortKey: ({ vm }) => vm.phase, cell: ({ vm }) => a(State, { state: vm.phase }) },
  { id: "project", name: c7.project, wide: true, sortKey: ({ vm }) => vm.project, cell: ({ vm }) => vm.project },
  { id: "network", name: t66.network, sortKey: ({ address: address2 }) => address2?.network ?? "", cell: ({ vm, address: address2 }) => a("a", { href: networkPage(vm.project, address2?.network), children: address2?.network }) },
  { id: "ipv4", name: t66.ipv4, share: 1.2, sortKey: ({ address: address2 }) => address2?.ipv4 ?? "", cell: ({ address: address2 }) => address2?.ipv4 },
  { id: "ipv6", name: t66.ipv6, share: 2.4, wide: true, cell: ({ address: address2 }) => a("span", { title: address2?.ipv6, children: address2?.ipv6 }) },
  { id: "mac", name: t66.mac, share: 1.4, wide: true, cell: ({ vm, nic }) => vm.macs?.[nic] },
  { id: "host", name: c7.host, wide: true, sortKey: ({ vm }) => vm.host ?? "", cell: ({ vm }) => vm.host && a(HostName, { name: vm.host }) },
  { id: "labels", name: c7.labels, share: 2, wide: true, cell: ({ vm }) => a(Labels, { labels: vm.spec.labels }) }
];
var only = (ids) => COLUMNS11.filter(({ id: id2 }) => ids.split(" ").includes(id2));
var LAYOUTS = { network: only("name state ipv4 ipv6 mac host"), vlan: only("name state mac host labels"), open: only("name state project network ipv4 labels") };
var Members = ({ name, layout, rows, empty }) => a(Table, { name, columns: LAYOUTS[layout], rows, id: ({ vm, nic }) => `${vm.id} ${nic}`, order: "name", empty: a("p", { children: empty }) });

// src/pages/networks/detail.tsx
var t67 = text2.networks;
var TITLE7 = text2.pages.vms ?? "";
function NetworkPage({ names: [project = "", name = ""] }) {
  const { value: network, error } = useFetch(networkPath({ project, name }), { kinds: ["network", "vm", "setting"], showsError: true });
  const within = [text2.pages.networks ?? "", "/networks"];
  if (!network) return a(Heading, { title: name, within, children: placeholderText(error, t67.missing(project)) });
  const { kind, vlan, prefixes: prefixes2, ipv6, routed, mtu } = network;
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("operator") && a(Actions3, { network }), children: [
      a("span", { children: t67.meanings[kind] }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project}`, children: project })
      ] })
    ] }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: text2.vm.what }),
        a(Facts, { of: [[t67.kind, vlan ? t67.vlanOn(vlan.id, vlan.bridge) : t67.kinds[kind]], [t67.ipv4, prefixes2?.join(", ")], [t67.ipv6, ipv6], [t67.routed, routed?.join(", ")], [t67.mtu, mtu]] }),
        a(Command, { line: novacron("network get", [name], { project: inProject(project) }) })
      ] }),
      kind === "routed" && a(Joined, { network })
    ] }),
    a(NetworkVms, { network })
  ] });
}
var Actions3 = ({ network }) => a($, { children: [
  a("a", { class: "button", "data-key": "c", href: urlPath`/vms/new?project=${network.project}&network=${network.name}`, children: text2.create.title }),
  !network.vlan && a("button", { type: "button", onClick: () => changeNetwork(network), children: text2.vm.change }),
  a("button", { type: "button", class: "danger-text", disabled: Boolean(network.vms?.count), title: network.vms?.count ? t67.inUse : void 0, onClick: () => deleteNetwork(network), children: text2.form.delete })
] });
function Joined({ network }) {
  const scope = session.get()?.project;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t67.joined }),
      hasRole("admin") && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => join(network), children: t67.join }) })
    ] }),
    !network.joined && a("p", { class: "hint", children: t67.notJoined }),
    a("ul", { class: "joined", children: network.joined?.map((other) => {
      const name = nameIn(network.project, other);
      return a("li", { children: [
        scope && scope !== other.project ? name : a("a", { href: networkPage(other.project, other.name), children: name }),
        hasRole("admin") && a(ActionGroup, { label: name, children: a("button", { type: "button", class: "small", onClick: () => leave(network, other), children: t67.leave }) })
      ] }, keyOf(other));
    }) })
  ] });
}
function nicsOn({ name, vlan }, vm) {
  if (vlan) return (vm.spec.nics ?? []).flatMap(({ network }, nic) => network === name ? { vm, nic } : []);
  return membersOf(vm).filter(({ address: address2 }) => address2?.network === name);
}
function NetworkVms({ network }) {
  const [all, filter] = [useRows(vms), useQuery("q")];
  const parts = A(() => parse(filter), [filter]);
  const extras = useExtras(parts);
  const rows = A(() => matching2(all.filter(({ project }) => project === network.project), parts, extras).flatMap((vm) => nicsOn(network, vm)), [all, parts, extras]);
  const total = network.vms?.count ?? 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: TITLE7 }),
      a("span", { class: "hint", children: vms.truncated ? text2.vms.truncated(vms.size) : text2.vms.count(filter ? new Set(rows.map(({ vm }) => vm)).size : total, total) })
    ] }),
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a(Members, { name: TITLE7, layout: network.vlan ? "vlan" : "network", rows, empty: !vms.complete ? text2.vms.loading : total ? text2.vms.none : t67.noVms })
  ] });
}

// src/act/firewall.tsx
var t68 = text2.firewalls;
var path7 = ({ project, name }) => urlPath`/v1/projects/${project}/firewalls/${name}`;
var fields3 = ({ to, from, fromPrefixes, ports } = {}) => [
  { name: "to", label: t68.to, hint: t68.toHint, kind: "area", value: toLines(to), path: "spec.to" },
  { name: "ports", label: t68.ports, hint: t68.portsHint, value: ports?.join(" "), path: "spec.ports" },
  { name: "from", label: t68.from, kind: "area", value: toLines(from?.labels), path: "spec.from" },
  { name: "fromAll", label: t68.fromAll, kind: "check", value: from && !from.labels ? "true" : "" },
  { name: "fromPrefixes", label: t68.prefixes, hint: t68.prefixesHint, value: fromPrefixes?.join(" "), path: "spec.fromPrefixes" }
];
var toSpec2 = (v2) => ({
  to: fromLines(v2.to),
  from: v2.fromAll || v2.from?.trim() ? { labels: fromLines(v2.from) } : void 0,
  fromPrefixes: words(v2.fromPrefixes),
  ports: words(v2.ports)
});
function checkedSpec(v2) {
  if (v2.fromAll && v2.from?.trim()) throw ApiError.invalid("spec.from", t68.notBoth);
  return toSpec2(v2);
}
function options(v2) {
  const { to, from, fromPrefixes = [], ports = [] } = toSpec2(v2);
  const or = (values, all) => values.length ? values : [all];
  return { to: or(pairs(to), "project"), from: or([...from ? or(pairs(from.labels), "project") : [], ...fromPrefixes], "any"), port: or(ports, "all") };
}
function Preview2({ project, spec }) {
  const all = useRows(vms);
  const selected = (labels2) => all.filter((vm) => selects(project, labels2, vm)).length;
  return a("p", { class: "message fine", children: [
    ruleText(spec),
    " ",
    !vms.truncated && t68.preview(selected(spec.to), spec.from && selected(spec.from.labels))
  ] });
}
function createFirewall(projects) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t68.add,
        verb: t68.add,
        large: true,
        fields: [nameField, projectField(projects), ...fields3()],
        preview: (v2) => a(Preview2, { project: v2.project, spec: toSpec2(v2) }),
        command: (v2) => novacron("firewall create", [v2.name], { project: inProject(v2.project), ...options(v2) }),
        run: (v2) => change("POST", urlPath`/v1/projects/${v2.project}/firewalls`, { name: v2.name, spec: checkedSpec(v2) })
      }
    )
  );
}
function changeFirewall(firewall) {
  const { name, project, spec } = firewall;
  openDialog(
    a(
      ActionDialog,
      {
        title: t68.changeTitle(name),
        verb: text2.form.save,
        large: true,
        fields: fields3(spec),
        preview: (v2) => a(Preview2, { project, spec: toSpec2(v2) }),
        command: (v2) => novacron("firewall update", [name], { project: inProject(project), ...options(v2) }),
        run: saveWithMerge({ shown: firewall, read: () => get(path7(firewall)), fields: ({ spec: spec2 }) => fields3(spec2), send: ({ etag }, v2) => change("PATCH", path7(firewall), { spec: checkedSpec(v2), etag }) }),
        children: a("p", { children: t68.changeEffect })
      }
    )
  );
}
function deleteFirewall(firewall) {
  const { name, project, spec } = firewall;
  openDialog(
    a(ActionDialog, { title: t68.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("firewall delete", [name], { project: inProject(project) }), run: () => change("DELETE", path7(firewall)), children: [
      a("p", { children: ruleText(spec) }),
      a("p", { children: t68.deleteEffect })
    ] })
  );
}

// src/pages/networks/rules.tsx
var t69 = text2.firewalls;
var RULES_MAX = 50;
var NAMES_MAX = 6;
var Rules2 = ({ firewalls }) => a($, { children: [
  a("ul", { class: "rules", "aria-label": text2.networks.parts.firewalls, children: firewalls.slice(0, RULES_MAX).map((firewall) => a(Rule, { firewall }, keyOf(firewall))) }),
  firewalls.length > RULES_MAX && a("p", { class: "hint", children: t69.more(firewalls.length - RULES_MAX) })
] });
function Rule({ firewall }) {
  const { project, name, spec, protectedVms, sourceVms, unprotectedVms } = firewall;
  return a("li", { children: [
    a("div", { children: [
      a("h3", { children: [
        name,
        " ",
        a("small", { children: project })
      ] }),
      a("p", { children: ruleText(spec) }),
      a("p", { class: "hint", children: [
        t69.protects,
        " ",
        a(Selected2, { project, labels: spec.to, vms: protectedVms }),
        spec.from && a($, { children: [
          ` · ${t69.letsIn} `,
          a(Selected2, { project, labels: spec.from.labels, vms: sourceVms })
        ] })
      ] }),
      Boolean(unprotectedVms?.count) && a("p", { class: "hint", children: [
        a(StateIcon, { state: "warning" }),
        " ",
        t69.unprotected,
        " ",
        a(Selected2, { project, labels: spec.to, vms: unprotectedVms })
      ] })
    ] }),
    hasRole("operator") && a(ActionGroup, { label: name, children: [
      a("button", { type: "button", class: "small", onClick: () => changeFirewall(firewall), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteFirewall(firewall), children: text2.form.delete })
    ] })
  ] });
}
function Selected2({ project, labels: labels2, vms: { count: count2 = 0, names = [] } = {} }) {
  if (!count2) return a($, { children: t69.noVm });
  return a($, { children: [
    names.slice(0, NAMES_MAX).map((name, index) => [index > 0 && ", ", a("a", { href: urlPath`/vms/${project}/${name}/network`, children: name })]),
    count2 > NAMES_MAX && [` ${t69.and} `, a("a", { href: urlPath`/vms?q=${[`project:${project}`, ...pairs(labels2)].join(" ")}`, children: t69.moreVms(count2 - NAMES_MAX) })]
  ] });
}

// src/pages/networks/firewalls.tsx
var t70 = text2.firewalls;
function matches(parts, { name, project, spec, protectedVms, sourceVms }) {
  const words2 = [name, project, ruleText(spec), ...protectedVms?.names ?? [], ...sourceVms?.names ?? []];
  return matchesFilter(parts, { words: words2.join(" ").toLowerCase(), fields: { project, name }, labels: spec.to });
}
function Firewalls() {
  const [all, projects, filter] = [useFirewalls(), useProjects(), useQuery("q")];
  const parts = A(() => parse(filter), [filter]);
  const rows = (all ?? []).filter((firewall) => matches(parts, firewall));
  const selected = selector(parts, { project: "project", name: "name" }, all ?? [], rows);
  const actions2 = hasRole("operator") && projects && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createFirewall(projects), children: t70.add });
  return a($, { children: [
    a(Head, { tab: "firewalls", about: t70.what, actions: actions2 }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t70.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("firewall list"), [], { selector: selected }) })
    ] }),
    a("section", { children: [
      a("h2", { class: "unseen", children: text2.networks.parts.firewalls }),
      rows.length ? a(Rules2, { firewalls: rows }) : a("p", { class: "hint", children: !all ? text2.vms.loading : all.length ? text2.vms.none : t70.none })
    ] }),
    all && a(OpenVms, { firewalls: all, parts })
  ] });
}
function openTest(firewalls) {
  const [byProject, results] = [groupBy(firewalls, ({ project }) => project), /* @__PURE__ */ new WeakMap()];
  return (vm) => {
    if (!results.has(vm)) results.set(vm, !byProject.get(vm.project)?.some(({ project, spec }) => selects(project, spec.to, vm)));
    return Boolean(results.get(vm));
  };
}
function OpenVms({ firewalls, parts }) {
  const all = useRows(vms);
  const isOpen2 = A(() => openTest(firewalls), [firewalls]);
  const open2 = A(() => all.filter((vm) => vm.nicAddresses && isOpen2(vm)), [all, isOpen2]);
  const shown2 = A(() => matching2(open2, parts), [open2, parts]);
  const rows = A(() => shown2.flatMap(membersOf), [shown2]);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t70.open }),
      a("span", { class: "hint", children: vms.truncated ? text2.vms.truncated(vms.size) : vms.complete && text2.vms.count(shown2.length, open2.length) })
    ] }),
    a("p", { class: "hint", children: t70.openHint }),
    a(Members, { name: t70.open, layout: "open", rows, empty: !vms.complete ? text2.vms.loading : open2.length ? text2.vms.none : t70.noneOpen })
  ] });
}

// src/pages/networks/page.tsx
var t71 = text2.networks;
var c8 = text2.columns;
var NAMES6 = { project: "project", kind: "kind" };
var prefixes = ({ vlan, prefixes: prefixes2 = [] }) => vlan ? t71.vlanOn(vlan.id, vlan.bridge) : prefixes2.join(", ");
var joined = ({ project, joined: joined2 = [] }) => joined2.map((other) => nameIn(project, other)).join(", ");
var COLUMNS12 = [
  { id: "name", name: c8.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ project, name }) => a("a", { href: networkPage(project, name), children: name }) },
  { id: "project", name: c8.project, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "kind", name: t71.kind, share: 0.7, wide: true, sortKey: ({ kind }) => kind, cell: ({ kind }) => t71.kinds[kind] },
  { id: "prefixes", name: t71.prefixes, share: 2, sortKey: prefixes, cell: (row) => a("span", { title: prefixes(row), children: prefixes(row) }) },
  { id: "joined", name: t71.joined, share: 1.6, wide: true, cell: (row) => a("span", { title: joined(row), children: joined(row) }) },
  { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, descending: true, sortKey: ({ vms: vms3 }) => vms3?.count ?? 0, cell: ({ vms: vms3 }) => count(vms3?.count) }
];
function Networks() {
  const [all, projects] = [useNetworks(), useProjects()];
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(
    (row) => matchesFilter(parts, { words: [row.name, row.project, row.kind, prefixes(row), row.ipv6, ...row.routed ?? [], joined(row)].join(" ").toLowerCase(), fields: { project: row.project, kind: row.kind } })
  );
  const selected = selector(parts, NAMES6, all ?? [], rows);
  const actions2 = hasRole("operator") && projects && a($, { children: [
    hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => addVlan(projects), children: t71.addVlan }),
    a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createNetwork(projects), children: t71.add })
  ] });
  return a($, { children: [
    a(Head, { tab: "networks", about: t71.what, actions: actions2 }),
    a(Conversions, { projects: projects ?? [] }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t71.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("network list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: t71.parts.networks, columns: COLUMNS12, rows, id: keyOf, order: "name", empty: a("p", { children: !all ? text2.vms.loading : all.length ? text2.vms.none : t71.none }) })
  ] });
}
var isOnHostNat = ({ spec, nicAddresses = [] }) => !spec.rent && Boolean(spec.nics?.some(({ network }, position) => network === "nat" && !nicAddresses.some(({ nic = 0 }) => nic === position)));
function Conversions({ projects }) {
  const byProject = groupBy(useRows(vms).filter(isOnHostNat), ({ project }) => project);
  const isPossible = useRows(hosts).some(({ link: link4 }) => link4) || session.get()?.project;
  const found = projects.map(({ name, natSpansHosts }) => ({ name, natSpansHosts, left: byProject.get(name)?.length ?? 0 })).filter(({ natSpansHosts, left }) => isPossible && (left || !natSpansHosts));
  const tasks = found.sort((a4, b) => b.left - a4.left).slice(0, SHOWN).map(({ name, natSpansHosts, left }) => ({
    title: natSpansHosts ? text2.conversion.rest(name, left) : text2.conversion.title(name),
    level: "info",
    effect: text2.conversion.effect,
    actions: hasRole("admin") && a("button", { type: "button", onClick: () => convertNat(name), children: text2.conversion.verb })
  }));
  return a(Tasks, { tasks });
}

// src/pages/operations/detail.tsx
var t72 = text.operations;
function hostOf(project, name) {
  const vm = name && vms.list().find((vm2) => vm2.name === name && vm2.project === project);
  return vm && vm.host ? a(HostName, { name: vm.host }) : null;
}
var CHILD_COLUMNS = [
  { id: "of", name: t72.of, share: 2, sortKey: ({ vm, host }) => vm || host || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  { id: "took", name: t72.took, number: true, wide: true, cell: ({ createdAt = "", endedAt }) => endedAt && formatDuration(Date.parse(endedAt) - Date.parse(createdAt)) },
  { id: "host", name: t72.nowOn, wide: true, share: 1.5, cell: ({ project, vm }) => hostOf(project, vm) },
  { id: "message", name: t72.message, share: 3, cell: (row) => a("span", { class: "reason", children: row.message }) }
];
function OperationPage({ names: [id2 = ""] }) {
  const live = useRows(operations);
  const cached = live.find((row) => row.id === id2);
  const fetched = useFetch(cached ? void 0 : urlPath`/v1/operations/${id2}`, { showsError: true });
  const operation = cached ?? fetched.value;
  const earlier = useFetch(`/v1/operations?page.pageSize=1000&page.filter=parent%3D${encodeURIComponent(id2)}`).value?.operations ?? [];
  const within = [text.pages.operations ?? "", "/operations"];
  if (!operation) return a(Heading, { title: id2, within, children: placeholderText(fetched.error, t72.missing) });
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
          [t72.class, operation.class],
          [t72.priority, operation.priority],
          [t72.failures, operation.failures],
          [t72.policy, operation.migrationPolicy],
          [t72.partOf, operation.parent && a("a", { href: urlPath`/operations/${operation.parent}`, children: operation.parent })],
          [t72.asked, a(Time, { at: operation.createdAt })],
          [t72.ended, operation.endedAt && a(Time, { at: operation.endedAt })],
          [t72.trace, operation.traceId && a("code", { children: operation.traceId })]
        ]
      }
    ),
    latest.size > 0 && a("section", { children: [
      a("h2", { children: t72.parts(latest.size) }),
      a(Table, { secondary: true, name: t72.parts(latest.size), columns: CHILD_COLUMNS, rows: [...latest.values()], id: ({ id: id3 = "" }) => id3, order: "of" })
    ] }),
    a(Command, { line: novacron("operation get", [operation.id]) })
  ] });
}

// src/pages/policies/page.tsx
var t73 = text2.policies;
var fields4 = (policy) => [
  { name: "name", label: text2.columns.name, required: true, value: policy.name, path: "migrationPolicy" },
  { name: "project", label: text2.columns.project, value: policy.project, hint: t73.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: text2.create.fields.labelsHint },
  { name: "bandwidth", label: t73.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), hint: t73.bandwidthHint, path: "bandwidthMibPerSecond" },
  { name: "downtime", label: t73.downtime, kind: "number", value: String(policy.downtimeMs || ""), hint: t73.downtimeHint, path: "downtimeMs" },
  { name: "connections", label: t73.connections, kind: "number", value: String(policy.connections || "") },
  { name: "whenSilent", label: t73.whenUnresponsive, kind: "select", options: t73.unresponsiveOptions, value: policy.whenSilent || "stay" },
  { name: "neverSlowDown", label: t73.neverSlowDown, kind: "check", value: policy.neverSlowDown ? "true" : "" }
];
var seconds = (ms) => ms && Math.ceil(Number(ms) / 1e3);
function set(policy = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: policy.name ? t73.change(policy.name) : t73.add,
        verb: text2.form.save,
        fields: fields4(policy),
        command: (v2) => novacron("migration-policy set", [v2.name], {
          project: v2.project,
          label: (v2.labels ?? "").split("\n").filter(Boolean),
          bandwidth: v2.bandwidth,
          downtime: v2.downtime,
          connections: v2.connections,
          "when-silent": v2.whenSilent === "stay" ? "" : v2.whenSilent,
          "never-slow-down": v2.neverSlowDown === "true",
          // The command resets omitted options to their defaults, so pass them all.
          rounds: policy.roundsMax,
          "stalled-downtime": policy.stalledDowntimeMs || "",
          deadline: seconds(policy.deadlineMs),
          "deadline-per-gib": seconds(policy.deadlineMsPerGib)
        }),
        run: (v2) => change("PUT", urlPath`/v1/migration-policies/${v2.name}`, {
          // Keep the fields that the form does not show.
          policy: {
            ...policy,
            project: v2.project,
            labels: fromLines(v2.labels),
            bandwidthMibPerSecond: Number(v2.bandwidth),
            downtimeMs: Number(v2.downtime),
            connections: Number(v2.connections),
            whenSilent: v2.whenSilent,
            neverSlowDown: v2.neverSlowDown === "true"
          }
        })
      }
    )
  );
}
function remove3({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t73.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("migration-policy delete", [name]), run: () => change("DELETE", urlPath`/v1/migration-policies/${name}`), children: a("p", { children: t73.deleteEffect }) })
  );
}
var COLUMNS13 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: t73.applies, share: 1.8, cell: ({ project, labels: labels2 }) => a($, { children: [
    project || t73.all,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "bandwidth", name: t73.bandwidth, number: true, wide: true, cell: ({ bandwidthMibPerSecond }) => bandwidthMibPerSecond || t73.unlimited },
  { id: "downtime", name: t73.downtime, number: true, wide: true, cell: ({ downtimeMs }) => downtimeMs || 300 },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (policy) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => set(policy), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => remove3(policy), children: text2.form.delete })
    ] })
  }
];
function Policies2() {
  const { value } = useFetch("/v1/migration-policies?page.pageSize=1000", { kinds: ["migration policy"] });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.policies ?? "",
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => set(), children: t73.add }),
        children: t73.what
      }
    ),
    a(Table, { name: text2.pages.policies ?? "", columns: COLUMNS13, rows: value?.migrationPolicies ?? [], id: ({ name = "" }) => name, order: "name", empty: value && a("p", { children: t73.none }) }),
    a(Command, { line: novacron("migration-policy list") })
  ] });
}

// src/pages/pools/page.tsx
var t74 = text2.pools;
var used = ({ sizeMib = "0", freeMib }) => freeMib === void 0 || !Number(sizeMib) ? void 0 : 1 - Number(freeMib) / Number(sizeMib);
var Used = ({ share: share3 }) => share3 === void 0 ? a($, { children: "–" }) : a("span", { class: "full-of", children: [
  a(Bar, { share: share3 }),
  a("span", { children: percent(share3, 1) })
] });
var columns3 = (guests) => [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "used", name: t74.used, sortKey: (pool) => used(pool) ?? 0, cell: (pool) => a(Used, { share: used(pool) }) },
  { id: "free", name: t74.free, number: true, sortKey: ({ freeMib = "0" }) => Number(freeMib), cell: ({ freeMib }) => freeMib ? mib(freeMib) : "–" },
  { id: "size", name: t74.size, number: true, wide: true, sortKey: ({ sizeMib = "0" }) => Number(sizeMib), cell: ({ sizeMib }) => sizeMib ? mib(sizeMib) : "–" },
  { id: "booked", name: t74.allocated, number: true, wide: true, sortKey: ({ bookedMib = "0" }) => Number(bookedMib), cell: ({ bookedMib }) => a("span", { title: t74.allocatedHint, children: mib(bookedMib) }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ name }) => guests.get(name) ?? 0, cell: ({ name }) => guests.get(name) ?? 0 },
  {
    id: "hosts",
    name: t74.reached,
    share: 3,
    wide: true,
    sortKey: ({ hosts: hosts3 = [] }) => hosts3.length,
    cell: ({ hosts: hosts3 = [] }) => a("span", { class: "reason", title: hosts3.join(", "), children: [
      t74.hosts(hosts3.length),
      " ",
      hosts3.map((host) => a("a", { href: urlPath`/hosts/${host}`, children: [
        host,
        " "
      ] }, host))
    ] })
  }
];
function Pools2() {
  const { value } = useFetch("/v1/pools?page.pageSize=1000", { kinds: ["pool", "host", "volume", "vm"], minIntervalMs: 5e3 });
  const guests = /* @__PURE__ */ new Map();
  for (const { spec } of useRows(vms)) if (spec.pool) guests.set(spec.pool, (guests.get(spec.pool) ?? 0) + 1);
  return a($, { children: [
    a(Heading, { title: text2.pages.pools ?? "", children: t74.what }),
    a(Table, { name: text2.pages.pools ?? "", columns: columns3(guests), rows: value?.pools ?? [], id: ({ id: id2 }) => id2, order: "name", empty: value && a("p", { children: t74.none }) }),
    a(Command, { line: novacron("pool list") })
  ] });
}

// src/pages/projects/limits.tsx
var t75 = text2.projects;
var size2 = (typed = "") => typed.trim() ? String(toMib(typed)) : void 0;
var price = (micros3) => Number(micros3 ?? 0) ? String(Number(micros3) / 1e6) : "";
var micros = (price2 = "") => String(Math.round(Number(price2) * 1e6));
var fields5 = ({ quota = {}, offers: offers2 = {}, isolated, budget, costLabel }) => [
  { name: "vms", label: text2.pages.vms ?? "", kind: "number", value: quota.vms },
  { name: "vcpus", label: text2.columns.cpus, kind: "number", value: quota.vcpus },
  { name: "memory", label: text2.columns.memory, kind: "size", value: quota.memoryMib && sizeInput(quota.memoryMib), path: "memoryMib" },
  { name: "disk", label: text2.overview.disk, kind: "size", value: quota.diskMib && sizeInput(quota.diskMib), path: "diskMib" },
  { name: "operations", label: text2.pages.operations ?? "", kind: "number", value: quota.operations },
  budgetField(budget),
  { name: "costLabel", label: text2.budgets.label, value: costLabel, hint: text2.budgets.labelHint },
  { name: "bridges", label: t75.bridges, value: offers2.bridges?.join(" "), hint: t75.wordsHint },
  { name: "pools", label: text2.pages.pools ?? "", value: offers2.pools?.join(" ") },
  { name: "hostLabels", label: t75.hostLabels, value: offers2.hostLabels?.join(" ") },
  { name: "isolated", label: t75.isolated, kind: "check", value: isolated ? "true" : "" }
];
var rentFields = (providers, { offers: offers2 = {} }) => providers.flatMap((provider) => {
  const offer = offers2.providers?.find((offer2) => offer2.provider === provider);
  return [
    { name: `vm ${provider}`, label: t75.rentVm(provider), kind: "price", value: price(offer?.vmPriceMaxMicrosPerHour) },
    { name: `all ${provider}`, label: t75.rentAll(provider), kind: "price", value: price(offer?.priceMaxMicrosPerHour) }
  ];
});
var rents = (providers, v2) => providers.flatMap((provider) => {
  const [vm, all] = [v2[`vm ${provider}`], v2[`all ${provider}`]];
  return vm || all ? [{ provider, vmPriceMaxMicrosPerHour: micros(vm || all), priceMaxMicrosPerHour: micros(all || vm) }] : [];
});
var cli = ({ provider, vmPriceMaxMicrosPerHour, priceMaxMicrosPerHour }) => `${provider}=${price(vmPriceMaxMicrosPerHour)}/h,${price(priceMaxMicrosPerHour)}/h`;
var costChanges = ({ budget, costLabel = "" }, v2) => ({
  budget: toMicros(v2.budget) === budget?.budgetMicros ? void 0 : v2.budget?.trim(),
  costLabel: v2.costLabel === costLabel ? void 0 : v2.costLabel?.trim()
});
function costOptions(project, v2) {
  const { budget, costLabel } = costChanges(project, v2);
  return { budget: budget === "" ? "none" : budget, "cost-label": costLabel === "" ? "none" : costLabel };
}
function update2(providers, project, v2) {
  const { budget, costLabel } = costChanges(project, v2);
  return change("PATCH", urlPath`/v1/projects/${project.name}`, {
    budget: budget === void 0 ? void 0 : { budgetMicros: toMicros(budget) },
    costLabel,
    etag: project.etag,
    isolated: v2.isolated === "true",
    quota: { vms: v2.vms || void 0, vcpus: v2.vcpus || void 0, memoryMib: size2(v2.memory), diskMib: size2(v2.disk), operations: v2.operations || void 0 },
    offers: { bridges: words(v2.bridges), pools: words(v2.pools), hostLabels: words(v2.hostLabels), providers: rents(providers, v2) }
  });
}
function Limits({ project, providers }) {
  const name = project.name ?? "";
  const [save] = s(
    () => saveWithMerge({
      shown: project,
      read: () => get(urlPath`/v1/projects/${name}`),
      fields: (row) => [...fields5(row), ...rentFields(providers, row)],
      send: (row, values) => update2(providers, row, values)
    })
  );
  return a(
    ActionDialog,
    {
      title: t75.limitsTitle(name),
      verb: text2.form.save,
      fields: fields5(project),
      groups: providers.length ? [{ id: "rent", title: t75.renting, fields: rentFields(providers, project) }] : [],
      command: (v2) => novacron("project update", [name], {
        vms: v2.vms || "unlimited",
        vcpus: v2.vcpus || "unlimited",
        memory: v2.memory || "unlimited",
        disk: v2.disk || "unlimited",
        operations: v2.operations || "unlimited",
        bridge: v2.bridges ? words(v2.bridges) : "none",
        pool: v2.pools ? words(v2.pools) : "none",
        "host-label": v2.hostLabels ? words(v2.hostLabels) : "none",
        rent: rents(providers, v2).length ? rents(providers, v2).map(cli) : "none",
        ...costOptions(project, v2),
        isolated: String(v2.isolated === "true")
      }),
      run: save,
      children: a("p", { children: t75.emptyHint })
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
var t76 = text2.locks;
function release({ name = "", project, fence, owner = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t76.releaseTitle(name),
        verb: t76.release,
        danger: true,
        command: () => novacron("lock release", [name, fence], { project: inProject(project) }),
        run: () => change("POST", urlPath`/v1/projects/${project}/locks/${name}` + ":release", { fence }),
        children: a("p", { children: t76.releaseEffect(owner) })
      }
    )
  );
}
var COLUMNS14 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "owner", name: t76.owner, sortKey: ({ owner = "" }) => owner, cell: ({ owner }) => owner },
  { id: "left", name: t76.left, cell: ({ leftMs }) => formatDuration(Number(leftMs ?? 0)) },
  { id: "waiters", name: t76.waiters, wide: true, cell: ({ waiters }) => waiters?.join(", ") },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (lock) => hasRole("operator") && a("button", { type: "button", class: "small danger-text", onClick: () => release(lock), children: t76.release })
  }
];
function Locks({ project }) {
  const locks = useFetch(urlPath`/v1/projects/${project}/locks` + "?page.pageSize=1000", { kinds: ["lock"] }).value?.locks ?? [];
  if (!locks.length) return null;
  return a("section", { children: [
    a("h2", { children: t76.title }),
    a(Table, { secondary: true, name: t76.title, columns: COLUMNS14, rows: locks, id: ({ name = "" }) => name, order: "name" })
  ] });
}

// src/pages/projects/detail.tsx
var t77 = text2.projects;
var KINDS3 = [
  ["vms", text2.pages.vms ?? "", count],
  ["vcpus", text2.columns.cpus, count],
  ["memoryMib", text2.columns.memory, mib],
  ["diskMib", text2.overview.disk, mib],
  ["operations", text2.pages.operations ?? "", count]
];
function remove4(name) {
  const run = async () => {
    await change("DELETE", urlPath`/v1/projects/${name}`);
    navigate("/projects");
  };
  openDialog(
    a(ActionDialog, { title: t77.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("project delete", [name]), run, children: a("p", { children: t77.deleteEffect }) })
  );
}
function ProjectPage({ names: [name = ""] }) {
  const { value: project, error } = useFetch(urlPath`/v1/projects/${name}`, { kinds: ["project", "vm"], pollMs: 6e4, showsError: true });
  const members = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"] });
  const within = [text2.pages.projects ?? "", "/projects"];
  if (!project) return a(Heading, { title: name, within, children: placeholderText(error, t77.missing) });
  const { usage = {}, quota = {}, offers: offers2 = {} } = project;
  const own2 = (members.value?.credentials ?? []).filter((credential) => credential.project === name);
  const actions2 = hasRole("admin", "cluster") && a($, { children: [
    a("button", { type: "button", onClick: () => changeLimits(project), children: t77.limits }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(project.vms), title: project.vms ? t77.notEmpty : void 0, onClick: () => remove4(name), children: text2.form.delete })
  ] });
  return a($, { children: [
    a(Heading, { title: name, within, actions: actions2, children: a("a", { href: `/vms?q=${encodeURIComponent(`project:${name}`)}`, children: text2.hosts.vms(project.vms ?? 0) }) }),
    a(Notes, { notes: project.description, edit: hasRole("admin", "cluster") ? () => editProjectNotes(project) : void 0 }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t77.uses }),
        KINDS3.map(([field, label2, format2]) => a(Meter, { label: label2, part: Number(usage[field] ?? 0), whole: Number(quota[field] ?? 0), caption: quota[field] ? text2.overview.of(format2(usage[field]), format2(quota[field])) : t77.noLimit(format2(usage[field])) }, field))
      ] }),
      a("section", { children: [
        a("h2", { children: t77.offers }),
        a("p", { class: "hint", children: t77.offersHint }),
        a(
          Facts,
          {
            of: [
              [t77.isolated, project.isolated && text2.vm.yes],
              [t77.bridges, offers2.bridges?.join(", ")],
              [text2.pages.pools ?? "", offers2.pools?.join(", ")],
              [t77.hostLabels, offers2.hostLabels?.join(", ")],
              [text2.pages.providers ?? "", offers2.providers?.map((offer) => t77.rent(offer.provider ?? "", perHour(offer.priceMaxMicrosPerHour))).join(", ")]
            ]
          }
        )
      ] }),
      a(BudgetSection, { budget: project.budget, costLabel: project.costLabel })
    ] }),
    hasRole("admin") && a("section", { children: [
      a("header", { children: [
        a("h2", { children: t77.members }),
        a("button", { type: "button", class: "small", onClick: () => createCredential(name), children: text2.access.add })
      ] }),
      a(CredentialTable, { rows: own2 })
    ] }),
    a(SharedUsage, { query: { project: name } }),
    a(Locks, { project: name }),
    a(Command, { line: novacron("project get", [name]) })
  ] });
}

// src/pages/projects/page.tsx
var t78 = text2.projects;
var of = (used2, limit) => limit ? text2.overview.of(used2, limit) : used2;
var COLUMNS15 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name, description }) => a("a", { href: urlPath`/projects/${name}`, title: firstLine(description), children: name }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text2.columns.cpus, number: true, sortKey: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text2.columns.memory, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text2.overview.disk, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) }
];
function create4() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t78.add,
        verb: t78.add,
        fields: [{ name: "name", label: text2.columns.name, required: true }],
        command: ({ name }) => novacron("project create", [name]),
        run: ({ name }) => change("POST", "/v1/projects", { name }),
        children: a("p", { children: t78.what })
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
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: create4, children: t78.add })
      }
    ),
    a(Table, { name: text2.pages.projects ?? "", columns: COLUMNS15, rows: value?.projects ?? [], id: ({ name = "" }) => name, order: "name" }),
    a(Command, { line: novacron("project list") })
  ] });
}

// src/act/provider.tsx
var t79 = text2.providers;
var path8 = (provider) => urlPath`/v1/providers/${provider.name}`;
var micros2 = (dollars2 = "") => String(Math.round(Number(dollars2) * 1e6));
var bytes2 = (typed = "") => btoa(String.fromCharCode(...new TextEncoder().encode(typed)));
var dollars = (micros3 = "0") => String(Number(micros3) / 1e6);
var limits = ({ vcpusMax, priceMaxMicrosPerHour }) => [
  { name: "vcpusMax", label: t79.vcpusMax, kind: "number", required: true, value: vcpusMax === void 0 ? "" : String(vcpusMax) },
  { name: "priceMax", label: t79.priceMax, kind: "number", required: true, value: priceMaxMicrosPerHour && dollars(priceMaxMicrosPerHour), path: "priceMaxMicrosPerHour" }
];
var credentials = [
  { name: "credentials", label: t79.credentials, kind: "file", hint: t79.credentialsHint },
  { name: "profile", label: t79.profile, hint: t79.profileHint }
];
var command4 = (verb, name, v2, more = {}) => novacron(`provider ${verb}`, [name], { ...more, credentials: v2.credentials && "FILE", profile: v2.profile, "vcpus-max": v2.vcpusMax, "price-max": v2.priceMax && `${v2.priceMax}/h` });
function addProvider() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t79.add,
        verb: t79.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "kind", label: t79.kind, kind: "select", options: t79.kinds, value: "aws" },
          ...credentials,
          { name: "regions", label: t79.regions, hint: t79.regionsHint },
          { name: "endpoint", label: t79.endpoint, hint: t79.endpointHint },
          ...limits({})
        ],
        command: (v2) => command4("create", v2.name || "NAME", v2, { kind: v2.kind, region: v2.regions?.split(/[\s,]+/).filter(Boolean), endpoint: v2.endpoint }),
        run: (v2) => change("POST", "/v1/providers", {
          name: v2.name,
          kind: v2.kind,
          credentials: bytes2(v2.credentials),
          profile: v2.profile,
          regions: v2.regions?.split(/[\s,]+/).filter(Boolean),
          endpoint: v2.endpoint,
          vcpusMax: Number(v2.vcpusMax),
          priceMaxMicrosPerHour: micros2(v2.priceMax)
        }),
        children: a("p", { children: t79.addEffect })
      }
    )
  );
}
function changeProvider(provider) {
  const name = provider.name ?? "";
  const fields6 = (row) => [...limits(row), ...credentials];
  const read2 = () => get(path8(provider));
  openDialog(
    a(
      ActionDialog,
      {
        title: t79.changeTitle(name),
        verb: text2.form.save,
        fields: fields6(provider),
        command: (v2) => command4("update", name, v2),
        run: saveWithMerge({
          shown: provider,
          read: read2,
          fields: fields6,
          send: ({ etag }, v2) => change("PATCH", path8(provider), {
            etag,
            vcpusMax: Number(v2.vcpusMax),
            priceMaxMicrosPerHour: micros2(v2.priceMax),
            credentials: bytes2(v2.credentials),
            profile: v2.profile
          })
        }),
        children: a("p", { children: t79.changeEffect })
      }
    )
  );
}
function adjustPrices(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t79.adjustTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [{ name: "percent", label: t79.percent, kind: "number", required: true, value: String(provider.pricePercent ?? 0), hint: t79.percentHint }],
        command: ({ percent: percent3 }) => novacron("price adjust", [provider.name], { percent: percent3 }),
        run: ({ percent: percent3 }) => change("POST", `${path8(provider)}:adjustPrices`, { percent: Number(percent3) })
      }
    )
  );
}
function setCurrency({ code, dollarMicros }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t79.currency,
        verb: text2.form.save,
        fields: [
          { name: "code", label: t79.code, required: true, value: code, hint: t79.codeHint },
          { name: "dollar", label: t79.dollar, kind: "number", required: true, value: dollars(dollarMicros), hint: t79.dollarHint, path: "dollarMicros" }
        ],
        command: ({ code: code2, dollar }) => novacron("price currency", [code2], { dollar }),
        run: async ({ code: code2 = "", dollar }) => {
          await change("POST", "/v1/currency", { code: code2, dollarMicros: micros2(dollar) });
          setPriceCurrency(code2.toUpperCase());
        },
        children: a("p", { children: t79.currencyEffect })
      }
    )
  );
}
function setPrice(provider, { region = "", machine = "", priceMicrosPerHour }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t79.priceTitle(machine),
        verb: text2.form.save,
        fields: [{ name: "price", label: t79.price, kind: "number", value: priceMicrosPerHour && dollars(priceMicrosPerHour), hint: t79.priceHint, path: "priceMicrosPerHour" }],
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
        title: t79.mapTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [
          { name: "image", label: text2.columns.image, required: true },
          { name: "region", label: t79.region, required: true, value: provider.zones?.[0]?.region },
          { name: "called", label: t79.called, hint: t79.calledHint }
        ],
        command: ({ image, region, called }) => novacron("provider map-image", [provider.name, image], { region, id: called || "none" }),
        run: ({ image, region, called }) => change("POST", `${path8(provider)}:mapImage`, { image, region, called })
      }
    )
  );
}
function confirmProvider(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t79.confirmTitle(name), verb: t79.confirm, danger: true, confirm: name, command: () => novacron("provider confirm", [name]), run: () => change("POST", `${path8(provider)}:confirm`), children: a("p", { children: t79.confirmEffect }) })
  );
}
function removeProvider(provider) {
  const name = provider.name ?? "";
  const run = async () => {
    await change("DELETE", path8(provider));
    showNotice(t79.removed(name));
    navigate("/providers");
  };
  openDialog(
    a(ActionDialog, { title: t79.removeTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("provider delete", [name]), run, children: a("p", { children: t79.removeEffect }) })
  );
}

// src/pages/providers/detail.tsx
var t80 = text2.providers;
var ZONES = [
  { id: "zone", name: t80.zone, sortKey: ({ zone = "" }) => zone, cell: ({ zone, host }) => a("a", { href: urlPath`/hosts/${host}`, children: zone }) },
  { id: "region", name: t80.region, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "state", name: text2.columns.state, cell: ({ status }) => a(State, { state: status }) },
  { id: "types", name: t80.types, number: true, wide: true, cell: ({ machineTypes }) => count(machineTypes) },
  { id: "priced", name: t80.priced, wide: true, cell: ({ pricedAt }) => a(Time, { at: pricedAt }) }
];
var offers = (provider) => [
  { id: "machine", name: t80.machine, share: 1.5, sortKey: ({ machine = "" }) => machine, cell: ({ machine, arm, shared }) => a($, { children: [
    machine,
    " ",
    a("small", { children: [arm && "ARM", shared && t80.shared].filter(Boolean).join(", ") })
  ] }) },
  { id: "region", name: t80.region, wide: true, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "cpus", name: text2.columns.cpus, number: true, share: 0.7, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus }) => vcpus },
  { id: "memory", name: text2.columns.memory, number: true, sortKey: ({ memoryMib = 0 }) => memoryMib, cell: ({ memoryMib }) => mib(memoryMib) },
  { id: "cost", name: t80.hourly, number: true, share: 1.3, sortKey: ({ priceMicrosPerHour }) => Number(priceMicrosPerHour ?? 0), cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perHour(priceMicrosPerHour) : t80.unknown },
  { id: "month", name: t80.month, number: true, wide: true, cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perMonth(priceMicrosPerHour) : "" },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (offer) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setPrice(provider, offer), children: t80.setPrice })
  }
];
function ProviderPage({ names: [name = ""] }) {
  const { value: provider, error } = useFetch(urlPath`/v1/providers/${name}`, { kinds: ["provider", "region", "vm"], pollMs: 6e4, showsError: true });
  const within = [text2.pages.providers ?? "", "/providers"];
  if (!provider) return a(Heading, { title: name, within, children: placeholderText(error, t80.missing) });
  const cost2 = Number(provider.priceMicrosPerHour ?? 0);
  const limit = Number(provider.priceMaxMicrosPerHour ?? 0);
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions4, { provider }), children: [
      a(State, { state: provider.status }),
      a("span", { children: t80.total(perHour(cost2), perMonth(cost2)) })
    ] }),
    provider.message && a("p", { class: "message", children: provider.message }),
    a("div", { class: "two", children: [
      a("div", { children: [
        a("section", { children: [
          a("h2", { children: t80.limits }),
          a(Meter, { label: t80.cost, part: cost2, whole: limit, caption: text2.overview.of(perHour(cost2), perHour(limit)) }),
          a(Meter, { label: text2.columns.cpus, part: provider.vcpus ?? 0, whole: provider.vcpusMax ?? 0, caption: text2.overview.of(count(provider.vcpus), count(provider.vcpusMax)) })
        ] }),
        a(BudgetSection, { budget: provider.budget })
      ] }),
      a("section", { children: [
        a("h2", { children: t80.account }),
        a(
          Facts,
          {
            of: [
              [t80.kind, provider.kind],
              [text2.columns.name, provider.account],
              [t80.machines, count(provider.machines)],
              [t80.foreign, provider.foreign],
              [t80.endpoint, provider.endpoint],
              [t80.percent, provider.pricePercent && `${provider.pricePercent} %`],
              [t80.entered, a(Time, { at: provider.credentialsAt })],
              [text2.pages.images ?? "", provider.images?.map(({ image, called, region }) => `${image} = ${called} (${region})`).join(", ")]
            ]
          }
        )
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: t80.zones }),
      a(Table, { secondary: true, name: t80.zones, columns: ZONES, rows: provider.zones ?? [], id: ({ host = "" }) => host, order: "zone" })
    ] }),
    a(Offers, { name }),
    a(Command, { line: novacron("provider get", [name]) })
  ] });
}
function Actions4({ provider }) {
  return a($, { children: [
    provider.status === "on_hold" && a("button", { type: "button", class: "main", onClick: () => confirmProvider(provider), children: t80.confirm }),
    a("button", { type: "button", onClick: () => changeProvider(provider), children: t80.change }),
    a("button", { type: "button", onClick: () => adjustPrices(provider), children: t80.adjust }),
    a("button", { type: "button", onClick: () => mapImage(provider), children: t80.map }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(provider.machines), title: provider.machines ? t80.inUse : void 0, onClick: () => removeProvider(provider), children: text2.form.delete })
  ] });
}
function Offers({ name }) {
  const [vcpus, setVcpus] = s("2");
  const [gib, setGib] = s("4");
  const query = `vcpus=${Math.floor(Number(vcpus)) || 0}&memoryMib=${Math.round(Number(gib) * 1024) || 0}`;
  const columns5 = A(() => offers(name), [name]);
  const { value } = useFetch(`${urlPath`/v1/providers/${name}/offers`}?${query}`, { kinds: ["provider", "region"] });
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t80.offers }),
      a("label", { children: [
        text2.columns.cpus,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: vcpus, onInput: (event) => setVcpus(event.currentTarget.value) })
      ] }),
      a("label", { children: [
        t80.gib,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: gib, onInput: (event) => setGib(event.currentTarget.value) })
      ] })
    ] }),
    a(Table, { secondary: true, name: t80.offers, columns: columns5, rows: value?.offers ?? [], id: ({ region, machine }) => `${region}/${machine}`, empty: value && a("p", { children: t80.noOffers }) })
  ] });
}

// src/pages/providers/page.tsx
var t81 = text2.providers;
var cost = ({ priceMicrosPerHour = "0" }) => Number(priceMicrosPerHour);
var COLUMNS16 = [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/providers/${name}`, children: name }) },
  { id: "state", name: text2.columns.state, sortKey: ({ status = "" }) => status, cell: ({ status }) => a(State, { state: status }) },
  { id: "kind", name: t81.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind }) => kind },
  { id: "machines", name: t81.machines, number: true, share: 0.8, sortKey: ({ machines = 0 }) => machines, cell: ({ machines }) => count(machines) },
  { id: "cpus", name: text2.columns.cpus, number: true, wide: true, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus, vcpusMax }) => text2.overview.of(count(vcpus), count(vcpusMax)) },
  { id: "cost", name: t81.cost, number: true, share: 1.2, sortKey: cost, cell: (row) => perHour(cost(row)) },
  { id: "month", name: t81.month, number: true, wide: true, cell: (row) => perMonth(cost(row)) },
  { id: "most", name: t81.most, number: true, wide: true, cell: ({ priceMaxMicrosPerHour }) => perHour(priceMaxMicrosPerHour) }
];
function Providers() {
  const { value } = useFetch("/v1/providers?page.pageSize=1000", { kinds: ["provider", "vm"] });
  const key = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"] }).value;
  const currency = useFetch("/v1/currency", { kinds: ["provider", "currency"] }).value;
  const rows = value?.providers ?? [];
  const total = rows.reduce((sum2, row) => sum2 + cost(row), 0);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.providers ?? "",
        actions: hasRole("admin", "cluster") && a($, { children: [
          currency && a("button", { type: "button", onClick: () => setCurrency(currency), children: [
            t81.currency,
            ": ",
            currency.code
          ] }),
          a("button", { type: "button", class: "main", "data-key": "c", onClick: addProvider, children: t81.add })
        ] }),
        children: rows.length > 0 && t81.total(perHour(total), perMonth(total))
      }
    ),
    key && key.status !== "ready" && a("p", { class: "message", children: [
      t81.key[key.status ?? ""],
      " ",
      a("a", { href: "/settings/secrets", children: t81.keyLink })
    ] }),
    a(Table, { name: text2.pages.providers ?? "", columns: COLUMNS16, rows, id: ({ id: id2 = "" }) => id2, order: "-cost", empty: value && a("p", { children: t81.none }) }),
    a(Command, { line: novacron("provider list") })
  ] });
}

// src/pages/settings/nodes.tsx
var t82 = text2.nodes;
function transferLeader({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t82.leadTitle(name),
        verb: t82.lead,
        command: () => novacron("cluster transfer-leader", [name]),
        run: async () => {
          const { leader } = await post("/v1/cluster:transferLeader", { node: name });
          showNotice(t82.leads(leader ?? name));
        },
        children: a("p", { children: t82.leadEffect })
      }
    )
  );
}
function remove5({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t82.removeTitle(name), verb: t82.remove, danger: true, confirm: name, command: () => novacron("cluster remove", [name]), run: () => change("DELETE", urlPath`/v1/cluster/nodes/${name}`), children: a("p", { children: t82.removeEffect }) })
  );
}
var isUnreachable = (node) => unreachableNodes(cluster.get()).includes(node);
var COLUMNS17 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.3, cell: (row) => isUnreachable(row) ? a(State, { state: "silent", word: row.silentMs && t82.silent(formatDuration(Number(row.silentMs))) }) : a(State, { state: row.role }) },
  { id: "behind", name: t82.behind, number: true, wide: true, cell: ({ behind }) => behind === void 0 ? "–" : count(behind) },
  { id: "disk", name: text2.overview.disk, number: true, share: 0.7, wide: true, cell: ({ diskUsedPercent }) => percent(diskUsedPercent ?? 0, 100) },
  { id: "address", name: t82.address, share: 1.5, wide: true, cell: ({ apiAddress }) => apiAddress },
  { id: "version", name: t82.version, share: 0.7, wide: true, cell: ({ version }) => version },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.6,
    cell: (row) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      row.role === "voter" && !isUnreachable(row) && a("button", { type: "button", class: "small", onClick: () => transferLeader(row), children: t82.lead }),
      row.role !== "leader" && a("button", { type: "button", class: "small danger-text", onClick: () => remove5(row), children: t82.remove })
    ] })
  }
];
function Nodes() {
  const clusterInfo = useCell(cluster);
  const undrivenHosts = (clusterInfo?.nodes ?? []).flatMap((node) => Object.entries(node.hostsNotTakenUp ?? {}).map(([host, reason2]) => t82.undrivenHost(node.name ?? "", host, reason2)));
  return a($, { children: [
    a("p", { class: "hint", children: clusterInfo?.fromLeader ? t82.tolerance(clusterInfo.losable ?? 0) : t82.leaderless }),
    undrivenHosts.map((line) => a("p", { class: "message", children: line }, line)),
    a(Table, { name: text2.settings.parts.nodes, columns: COLUMNS17, rows: clusterInfo?.nodes ?? [], id: ({ id: id2 = "" }) => id2, order: "name" }),
    a(Command, { line: novacron("cluster status") }),
    a("p", { class: "hint", children: [
      t82.backup,
      " ",
      a("a", { href: "/access", children: t82.join })
    ] }),
    a(Command, { line: novacron("cluster backup", [], { out: "novacron.backup" }) })
  ] });
}

// src/pages/settings/places.tsx
var t83 = text2.places;
var PATHS = { territory: "/v1/territories", location: "/v1/locations" };
var pathOf = (kind, name) => PATHS[kind] + urlPath`/${name}`;
var nameField2 = (kind, name) => name ? [] : [{ name: "name", label: text2.columns.name, required: true, path: kind }];
function setTerritory({ name, countries = [] }) {
  const changes = (v2) => {
    const typed = words(v2.countries?.toUpperCase());
    return { add: typed.filter((code) => !countries.includes(code)), remove: countries.filter((code) => !typed.includes(code)) };
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: name ? t83.changeTerritory(name) : t83.newTerritory,
        verb: text2.form.save,
        fields: [...nameField2("territory", name), { name: "countries", label: t83.countries, kind: "area", required: true, hint: t83.countriesHint, value: countries.join(" "), path: "add" }],
        command: (v2) => novacron("territory set", [name ?? v2.name], changes(v2)),
        run: (v2) => change("POST", pathOf("territory", name ?? v2.name), changes(v2)),
        children: name && a("p", { children: t83.territoryEffect })
      }
    )
  );
}
function setLocation({ name, at = "", address: address2 = "", roundTrips: roundTrips2 = [] }) {
  const overrides = Object.fromEntries(roundTrips2.filter(({ source }) => source === "set").map(({ from, ms = 0 }) => [from, ms]));
  const changes = (v2) => {
    const ms = fromNumberPairs(v2.ms);
    return { at: v2.at === at ? void 0 : v2.at, address: v2.address === address2 ? void 0 : v2.address, ms, unset: Object.keys(overrides).filter((from) => !(from in ms)) };
  };
  const command5 = (v2) => {
    const { at: at2, address: address3, unset } = changes(v2);
    return novacron("location set", [name ?? v2.name], { at: at2 === "" ? "none" : at2, address: address3 === "" ? "none" : address3, ms: [...words(v2.ms), ...unset.map((from) => `${from}-`)] });
  };
  const fields6 = [
    ...nameField2("location", name),
    { name: "at", label: t83.at, hint: t83.atHint, value: at },
    { name: "address", label: text2.columns.address, hint: t83.addressHint, value: address2 },
    { name: "ms", label: t83.overrides, kind: "area", hint: t83.overridesHint, format: MILLISECONDS, value: toLines(overrides) }
  ];
  openDialog(a(ActionDialog, { title: name ? t83.changeLocation(name) : t83.newLocation, verb: text2.form.save, fields: fields6, command: command5, run: (v2) => change("POST", pathOf("location", name ?? v2.name), changes(v2)) }));
}
function remove6(kind, name) {
  openDialog(
    a(ActionDialog, { title: t83.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron(`${kind} delete`, [name]), run: () => change("DELETE", pathOf(kind, name)), children: a("p", { children: t83.deleteEffect }) })
  );
}
var columns4 = (kind, set3, own2) => [
  { id: "name", name: text2.columns.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  ...own2,
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      a(AdminButton, { label: text2.vm.change, act: () => set3(row) }),
      a(AdminButton, { danger: true, label: text2.form.delete, act: () => remove6(kind, row.name) })
    ] })
  }
];
var clipped = (all = "") => a("span", { title: all, children: all });
var TERRITORIES = columns4("territory", setTerritory, [{ id: "countries", name: t83.countries, share: 5, wide: true, cell: ({ countries }) => clipped(countries?.join(" ")) }]);
var LOCATIONS = columns4("location", setLocation, [
  { id: "at", name: t83.at, wide: true, cell: ({ at }) => at },
  { id: "address", name: text2.columns.address, share: 1.2, wide: true, cell: ({ address: address2 }) => address2 },
  { id: "trips", name: t83.roundTrips, share: 2.8, wide: true, cell: ({ roundTrips: roundTrips2 }) => clipped(roundTrips2?.map(({ from, ms = 0, source }) => t83.roundTrip(from, ms, source)).join(", ")) }
]);
function Places() {
  const territories = useFetch(PATHS.territory, { kinds: ["territory"] }).value;
  const locations = useFetch(PATHS.location, { kinds: ["location"], pollMs: 15e3 }).value;
  return a($, { children: [
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t83.territories }),
        a(ActionGroup, { children: a(AdminButton, { label: t83.newTerritory, act: () => setTerritory({}) }) })
      ] }),
      a("p", { class: "hint", children: t83.territoriesHint }),
      a(Table, { secondary: true, name: t83.territories, columns: TERRITORIES, rows: territories?.territories ?? [], id: ({ name }) => name, empty: territories && a("p", { children: t83.noTerritories }) }),
      a(Command, { line: novacron("territory list") })
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t83.locations }),
        a(ActionGroup, { children: a(AdminButton, { label: t83.newLocation, act: () => setLocation({}) }) })
      ] }),
      a("p", { class: "hint", children: t83.locationsHint }),
      a(Table, { secondary: true, name: t83.locations, columns: LOCATIONS, rows: locations?.locations ?? [], id: ({ name }) => name, empty: locations && a("p", { children: t83.noLocations }) }),
      a(Command, { line: novacron("location list") })
    ] })
  ] });
}

// src/pages/settings/secrets.tsx
var t84 = text2.secrets;
function create5(key) {
  const first = !key.version;
  openDialog(
    a(
      ActionDialog,
      {
        title: first ? t84.create : t84.rotate,
        verb: first ? t84.create : t84.rotate,
        command: () => novacron(first ? "secret init" : "secret rotate"),
        run: async () => {
          const created = await change("POST", "/v1/data-key", { replaces: key.version ?? 0 });
          return a(Secret, { title: t84.recovery, hint: t84.recoveryHint, secret: created.recoveryKey ?? "" });
        },
        children: a("p", { children: first ? t84.createEffect : t84.rotateEffect })
      }
    )
  );
}
function unlock() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t84.unlock,
        verb: t84.unlock,
        fields: [{ name: "recoveryKey", label: t84.recovery, kind: "secret", required: true }],
        command: () => novacron("secret unlock"),
        run: ({ recoveryKey }) => change("POST", "/v1/data-key:unlock", { recoveryKey }),
        children: a("p", { children: t84.unlockEffect })
      }
    )
  );
}
function Secrets() {
  const { value: key, error } = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"], showsError: true });
  if (!hasRole("admin", "cluster")) return a("p", { class: "hint", children: text2.access.adminsOnly });
  if (!key) return a("p", { class: "hint", children: error ? errorMessage(error) : text2.footer.connecting });
  return a("section", { children: [
    a("p", { class: "hint", children: t84.what }),
    a(
      Facts,
      {
        of: [
          [text2.columns.state, a(State, { state: key.status })],
          [t84.version, key.version],
          [t84.count, key.secrets],
          [text2.columns.created, a(Time, { at: key.createdAt })]
        ]
      }
    ),
    a("div", { class: "actions", children: [
      key.status === "locked" && a("button", { type: "button", class: "main", onClick: unlock, children: t84.unlock }),
      key.status !== "locked" && a("button", { type: "button", onClick: () => create5(key), children: key.version ? t84.rotate : t84.create })
    ] }),
    a(Command, { line: novacron("secret status") })
  ] });
}

// src/pages/settings/page.tsx
var t85 = text2.settings;
var TABS = { settings: SettingList, nodes: Nodes, secrets: Secrets, places: Places };
function Settings({ names: [part = "settings"] }) {
  const current = part in TABS ? part : "settings";
  const View = TABS[current];
  return a($, { children: [
    a(Heading, { title: text2.pages.settings ?? "" }),
    a(Tabs, { label: text2.pages.settings ?? "", base: "/settings", current, tabs: Object.keys(TABS).map((id2) => [id2, t85.parts[id2]]) }),
    a(View, {})
  ] });
}
var PLAIN = { field: { kind: "number" }, show: count, input: String, parse: Number };
var DURATION = { field: { kind: "duration" }, show: formatDuration, input: durationInput, parse: toMs };
var SIZE = { field: { kind: "size" }, show: mib, input: sizeInput, parse: toMib };
var PERCENT = { field: { format: [/^\d+ ?%?$/, t85.noPercent] }, show: (value) => percent(value, 100), input: (value) => `${value}%`, parse: parseFloat };
var SWITCH = { ...PLAIN, field: { kind: "select", options: [["1", text2.merge.on], ["0", text2.merge.off]] }, show: (value) => value ? text2.merge.on : text2.merge.off };
function unitOf({ name, max }) {
  if (/-ms(-|$)/.test(name)) return DURATION;
  return name.endsWith("-mib") ? SIZE : name.endsWith("-percent") ? PERCENT : max === "1" ? SWITCH : PLAIN;
}
var readable = (setting) => unitOf(setting).show(Number(setting.value ?? 0));
var changed2 = ({ value = "0", defaultValue = "0" }) => value !== defaultValue;
function set2(setting) {
  const { name, value, defaultValue, min, max } = setting;
  const unit = unitOf(setting);
  const shown2 = (value2 = "0") => unit.input(Number(value2));
  const sent = (typed = "") => typed.trim() && String(unit.parse(typed));
  const hint = unit === SWITCH ? t85.usual(readable({ ...setting, value: defaultValue })) : t85.bounds(shown2(min), shown2(max), shown2(defaultValue));
  openDialog(
    a(
      ActionDialog,
      {
        title: name,
        verb: text2.form.save,
        fields: [{ name: "value", label: t85.value, ...unit.field, value: shown2(value), hint }],
        command: ({ value: value2 }) => sent(value2) ? novacron("setting set", [name, sent(value2)]) : novacron("setting reset", [name]),
        run: ({ value: value2 }) => change("PUT", urlPath`/v1/settings/${name}`, sent(value2) ? { value: sent(value2) } : {}),
        children: a("p", { children: setting.meaning })
      }
    )
  );
}
var COLUMNS18 = [
  { id: "name", name: text2.columns.name, share: 1.8, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "value", name: t85.value, number: true, share: 0.9, cell: (row) => changed2(row) ? a("b", { title: t85.bounds(readable({ ...row, value: row.min }), readable({ ...row, value: row.max }), readable({ ...row, value: row.defaultValue })), children: readable(row) }) : readable(row) },
  { id: "meaning", name: t85.meaning, share: 4, wide: true, cell: ({ meaning }) => a("span", { class: "reason", title: meaning, children: meaning }) },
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
      a(Filter, { label: t85.filter }),
      rows.length === value?.settings?.length && a(Command, { line: novacron("setting list") })
    ] }),
    a(Table, { name: text2.pages.settings ?? "", columns: COLUMNS18, rows, id: ({ name = "" }) => name, empty: value && a("p", { children: text2.vms.none }) })
  ] });
}

// src/pages/vm/backups.tsx
var TITLE8 = text2.pages.backups ?? "";
function VmBackups({ vm }) {
  const setup = useSetup();
  const status = useStatuses(vm.project, `vm=${vm.name}`)?.[0];
  const selector2 = `vm_id=${vm.id}`;
  const backups = useBackups(vm.project ?? "", selector2);
  return a($, { children: [
    status && status.state !== "recent" && a(Tasks, { tasks: [aboutVm(status, setup, true)] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: TITLE8 }),
        status && !vm.rental && canBackUp(status, setup) && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => backUp(status, setup.stores), children: text2.backupActions.backUpNow }) }),
        setup.stores?.length === 0 && a("a", { href: "/backups", children: text2.backupTasks.noStore })
      ] }),
      a(BackupTable, { name: TITLE8, backups, empty: text2.backups.none }),
      a(Command, { line: novacron("backup list", [], { project: inProject(vm.project), selector: selector2 }) })
    ] })
  ] });
}

// src/pages/volumes/name.tsx
var VolumeName = ({ volume: { name, readOnly } }) => a($, { children: [
  name,
  " ",
  readOnly && a(Labels, { labels: { [text2.volumes.readOnly]: "" } })
] });

// src/pages/vm/disks.tsx
var t86 = text2.volumes;
var s3 = text2.snapshots;
function keptFor({ expiresInSeconds = "0", takenForBackup, takenForPolicy }) {
  if (Number(expiresInSeconds)) return formatDuration(Number(expiresInSeconds) * 1e3);
  return takenForBackup ? s3.untilNextBackup : takenForPolicy ? s3.byPolicy : s3.always;
}
var SNAPSHOTS = [
  { id: "name", name: text2.columns.name, share: 2, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "created", name: text2.columns.created, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => a(Time, { at: createdAt }) },
  { id: "purpose", name: s3.purpose, share: 1.2, wide: true, cell: ({ takenForBackup, takenForPolicy }) => takenForBackup ? s3.forBackup : takenForPolicy && s3.forPolicy(takenForPolicy) },
  { id: "frozen", name: s3.frozen, share: 1.7, wide: true, cell: ({ frozen }) => frozen ? s3.isFrozen : s3.notFrozen },
  { id: "kept", name: s3.kept, share: 1.5, wide: true, cell: keptFor },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.4,
    cell: (row) => hasRole("operator") && row.state === "ready" && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => rollBack(row), children: s3.rollBack }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteSnapshot(row), children: text2.form.delete })
    ] })
  }
];
var VOLUMES = [
  { id: "name", name: text2.columns.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: (row) => a(VolumeName, { volume: row }) },
  { id: "state", name: text2.columns.state, share: 1.2, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "size", name: t86.size, number: true, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator") && a("button", { type: "button", class: "small", onClick: () => detach(row), children: t86.detach })
  }
];
function Disks({ vm }) {
  const path9 = urlPath`/v1/projects/${vm.project}`;
  const taken2 = useFetch(`${path9}${urlPath`/vms/${vm.name}`}/snapshots?page.pageSize=1000`, { kinds: ["snapshot"] }).value?.snapshots ?? [];
  const volumes = useFetch(`${path9}/volumes?page.pageSize=1000`, { kinds: ["volume"] }).value?.volumes ?? [];
  const own2 = volumes.filter((volume) => volume.vm === vm.name);
  const free = volumes.filter((volume) => !volume.vm);
  return a($, { children: [
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: s3.title }),
        hasRole("operator") && a("button", { type: "button", class: "small", onClick: () => takeSnapshot(vm), children: s3.take })
      ] }),
      a(Table, { secondary: true, name: s3.title, columns: SNAPSHOTS, rows: taken2, id: ({ name = "" }) => name, order: "-created", empty: a("p", { children: s3.none }) }),
      a(Command, { line: novacron("snapshot list", [vm.name], { project: inProject(vm.project) }) })
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t86.title }),
        hasRole("operator") && free.length > 0 && a("button", { type: "button", class: "small", onClick: () => attach(free, [vm]), children: t86.attach })
      ] }),
      a(Table, { secondary: true, name: t86.title, columns: VOLUMES, rows: own2, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t86.noneHere }) })
    ] })
  ] });
}

// src/pages/vm/guest.tsx
var t87 = text.vm;
var Guest = ({ vm: { name = "", project = "" }, to }) => {
  const address2 = `/console?${new URLSearchParams({ project, vm: name, to })}`;
  return a("section", { children: [
    a("iframe", { class: "guest", src: address2, title: t87[to] }),
    a("p", { children: a("a", { href: address2, target: "_blank", children: t87.window }) }),
    a(Command, { line: novacron(`vm ${to}`, [name], { project: inProject(project) }) })
  ] });
};
var Console = ({ vm }) => a(Guest, { vm, to: "console" });
var Screen = ({ vm }) => a(Guest, { vm, to: "screen" });

// src/pages/vm/history.tsx
var t88 = text2.history;
var EVENTS_MAX = 1e3;
var toEntry = (operation) => ({ key: operation.id, at: operation.createdAt, differences: [], change: { kind: "operation", object: operation.id, verb: operation.status, operation } });
function History({ vm }) {
  const [show, by] = [useQuery("show"), useQuery("by")];
  const events = useFetch(`/v1/events?object=${vm.id}&before=true&limit=${EVENTS_MAX}`, { kinds: ["vm", "operation", "alert"] }).value;
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const operations2 = useFetch(`/v1/operations?page.pageSize=100&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] }).value;
  const recent2 = entries(events?.events).filter(({ change: { kind, alert } }) => kind !== "alert" || alert && alert.state !== "pending");
  const older2 = (operations2?.operations ?? []).filter(({ id: id2, createdAt }) => createdAt >= vm.createdAt && !recent2.some(({ key }) => key === id2)).map(toEntry);
  const all = [...older2, ...recent2].sort((a4, b) => Date.parse(a4.at) - Date.parse(b.at));
  const authors = [...new Set(all.flatMap(({ by: by2 }) => by2 || []))].sort();
  const shown2 = all.filter((entry) => (!show || isEdit(entry) === (show === "changed")) && (!by || entry.by === by));
  const cut = events?.events?.length === EVENTS_MAX ? events.events[0]?.at : events?.keptSince;
  return a("section", { children: [
    a("div", { class: "toolbar", children: [
      a(Choices, { name: t88.kind, current: show, choices: t88.kinds.map(([value, label2]) => ({ value, label: label2 })), choose: (show2) => setQuery({ show: show2 }) }),
      a("select", { "aria-label": t88.by, value: by, onChange: (event) => setQuery({ by: event.currentTarget.value }), children: [
        a("option", { value: "", children: t88.anybody }),
        authors.map((author) => a("option", { children: author }, author))
      ] }),
      a(Command, { line: novacron("operation list", [], { selector: decodeURIComponent(filter) }) })
    ] }),
    events && operations2 && a(HistoryList, { entries: shown2, ofOne: true }),
    cut && cut > vm.createdAt && a("p", { class: "hint older", children: t88.keptSince(exactTime(cut)) })
  ] });
}

// src/pages/vm/network.tsx
var t89 = text2.vmNetwork;
var n2 = text2.networks;
function VmNetwork({ vm }) {
  const { nics = [] } = vm.spec;
  return a("div", { class: "two", children: [
    a("div", { children: [
      nics.map((nic, position) => a(NicFacts, { vm, nic, position }, position)),
      !nics.length && a("p", { class: "hint", children: t89.none }),
      a(Command, { line: novacron("vm describe", [vm.name], { project: inProject(vm.project) }) })
    ] }),
    vm.nicAddresses && a(Access2, { vm })
  ] });
}
function NicFacts({ vm, nic: { network = "", allowed: allowed3, bandwidthMbit }, position }) {
  const address2 = vm.nicAddresses?.find(({ nic = 0 }) => nic === position);
  const isHostNat = network === "nat" && !address2;
  return a("section", { children: [
    a("h2", { children: t89.nic(position + 1) }),
    address2?.restartPending && a("p", { class: "message", children: t89.restartPending }),
    a(
      Facts,
      {
        of: [
          [n2.network, isHostNat ? t89.hostNat : network.startsWith("bridge:") ? network : a("a", { href: networkPage(vm.project, network), children: network })],
          [n2.ipv4, address2?.ipv4],
          [n2.ipv6, address2?.ipv6],
          [n2.prefix, address2?.prefix],
          [n2.gateway, address2?.gateway],
          [n2.mac, vm.macs?.[position]],
          [t89.allowed, allowed3?.join(", ")],
          [t89.bandwidth, bandwidthMbit && t89.mbit(bandwidthMbit)]
        ]
      }
    )
  ] });
}
function published(port) {
  const [, outer = "", inner = outer, protocol = ""] = /^(\d+)(?::(\d+))?(.*)$/.exec(port) ?? [];
  return t89.published(outer + protocol, inner + protocol);
}
function Access2({ vm }) {
  const addresses = useAddresses(vm.project);
  const external = addresses?.find((address2) => address2.vm === vm.name);
  const firewalls = useFirewalls(vm.project)?.filter(({ project, spec }) => selects(project, spec.to, vm));
  return a("div", { children: [
    a("section", { children: [
      a("h2", { children: t89.access }),
      a(
        Facts,
        {
          of: [
            [text2.vm.dnsName, vm.dnsName],
            [text2.addresses.address, external ? a("a", { href: namedIn("addresses", vm.project, external.name), children: external.ip }) : addresses && t89.nothing],
            [text2.create.fields.publish, vm.spec.publish?.map((port) => a("div", { children: published(port) }, port)) ?? t89.nothing]
          ]
        }
      )
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: n2.parts.firewalls }),
        a("a", { href: urlPath`/networks/check?project=${vm.project}&to=${vm.name}`, children: n2.parts.check })
      ] }),
      firewalls?.length ? a(Rules2, { firewalls }) : a("p", { class: "hint", children: firewalls ? text2.firewalls.vmOpen : text2.vms.loading })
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
    hasRole("operator") && a(ActionGroup, { children: a("button", { type: "button", onClick: () => changeVm(vm), children: text.vm.changeRules }) }),
    a(Command, { line: novacron("vm why", [vm.name], { project: inProject(vm.project) }) })
  ] });
}

// src/pages/vm/summary.tsx
var t90 = text.vm;
var f3 = text.create.fields;
var RECENT_MAX2 = 5;
function Summary2({ vm }) {
  const spec = vm.spec ?? {};
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const fetched = useFetch(`/v1/operations?page.pageSize=${RECENT_MAX2}&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] });
  const recent2 = fetched.value?.operations;
  const rules = [spec.placement?.hostLabels, spec.placement?.near, spec.placement?.apartFrom, spec.placement?.preferApartFrom].flatMap((labels2 = {}) => Object.entries(labels2));
  return a("div", { class: "two", children: [
    a(UsageCharts, { path: urlPath`/v1/projects/${vm.project}/vms/${vm.id}`, id: vm.id, cpus: spec.vcpus, memoryBytes: (spec.memoryMib ?? 0) * 1024 * 1024 }),
    a("div", { children: [
      a(Notes, { notes: spec.description, edit: hasRole("operator") ? () => editVmNotes(vm) : void 0 }),
      a("section", { children: [
        a("h2", { children: t90.what }),
        a(
          Facts,
          {
            of: [
              [f3.vcpus, spec.vcpus],
              [f3.memory, mib(spec.memoryMib)],
              [f3.image, spec.image],
              [f3.rootDisk, spec.rootDiskMib ? mib(spec.rootDiskMib) : ""],
              [f3.disks, spec.disks?.map(({ sizeMib }) => mib(sizeMib)).join(", ")],
              [f3.pool, spec.pool],
              [text.devices.firmware, text.devices.firmwares.find(([value]) => value === spec.firmware)?.[1]],
              [text.devices.diskBus, spec.diskBus],
              [text.devices.tpm, spec.tpm && t90.yes],
              [t90.addresses, vm.addresses?.join(", ")],
              [t90.dnsName, vm.dnsName],
              [f3.publish, spec.publish?.join(", ")],
              [f3.network, spec.nics?.map(({ network }, index) => `${network} ${vm.macs?.[index] ?? ""}`).join(", ")],
              [f3.labels, Object.keys(spec.labels ?? {}).length > 0 && a(Labels, { labels: spec.labels })],
              [t90.failover, text.create.failovers.find(([value]) => value === (spec.failover || "stay"))?.[1]],
              [t90.runPolicy, text.create.runPolicies.find(([value]) => value === (spec.runPolicy || "on_failure"))?.[1]],
              [t90.rules, rules.length > 0 && a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/placement`, children: rules.map(([key, value]) => `${key}=${value}`).join(", ") })],
              [f3.countries, spec.placement?.countries?.join(", ")],
              [f3.attested, spec.placement?.attested?.join(", ")],
              [f3.latency, roundTrips(spec.placement?.latencyMs)],
              [t90.protected, spec.deletionProtection && t90.yes],
              [t90.rented, vm.rental && `${vm.rental.machine}, ${perHour(vm.rental.priceMicrosPerHour)}`],
              [t90.price, vm.costMicrosPerHour && `${perHour(vm.costMicrosPerHour)}, ${text.overview.month(monthly(vm.costMicrosPerHour))}`],
              [t90.until, spec.until && a(Time, { at: spec.until })],
              [text.columns.created, a(Time, { at: vm.createdAt })],
              [t90.id, a("code", { children: vm.id })]
            ]
          }
        )
      ] }),
      a("section", { children: [
        a("h2", { children: a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/history`, children: t90.recent }) }),
        a("ul", { class: "lately", children: [
          recent2?.map((operation) => a("li", { children: a(OperationLine, { operation }) }, operation.id)),
          recent2?.length === 0 && a("li", { class: "hint", children: text.overview.nothing })
        ] })
      ] }),
      a(Command, { line: novacron("vm describe", [vm.name], { project: inProject(vm.project) }) })
    ] })
  ] });
}

// src/pages/vm/tabs.ts
var TABS2 = [
  { id: "summary", name: text.vm.summary, view: Summary2 },
  { id: "console", name: text.vm.console, view: Console, allowed: () => hasRole("operator") },
  { id: "screen", name: text.vm.screen, view: Screen, allowed: (vm) => hasRole("operator") && supports(vm, "screen") },
  { id: "disks", name: text.vm.disks, view: Disks },
  { id: "network", name: text.vm.network, view: VmNetwork },
  { id: "backups", name: text.pages.backups ?? "", view: VmBackups },
  { id: "placement", name: text.vm.placement, view: Placement, allowed: () => !session.get()?.project },
  { id: "history", name: text.vm.history, view: History }
];

// src/pages/vm/page.tsx
var t91 = text2.vm;
function VmPage({ names: [project = "", name = "", part = "summary"] }) {
  const named2 = useRows(vms).find((vm2) => vm2.name === name && vm2.project === project);
  const shownId = _("");
  const live = vms.get(shownId.current) ?? named2;
  shownId.current = live?.id ?? "";
  y(() => {
    if (live && live.name !== name) replacePath(urlPath`/vms/${project}/${live.name}` + (part === "summary" ? "" : urlPath`/${part}`));
  }, [live?.name]);
  const fetched = useFetch(live || !vms.complete ? void 0 : urlPath`/v1/projects/${project}/vms/${name}`, { showsError: true });
  const vm = live ?? fetched.value;
  const within = [text2.pages.vms ?? "", "/vms"];
  if (!vm) return a(Heading, { title: name, within, children: placeholderText(fetched.error, t91.missing(project)) });
  const parts = TABS2.filter(({ allowed: allowed3 }) => allowed3?.(vm) ?? true);
  const current = parts.find(({ id: id2 }) => id2 === part) ?? parts[0];
  const View = current?.view;
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("operator") && a(Actions5, { vm }), children: [
      a(State, { state: vm.phase }),
      vm.host && a("span", { children: [
        t91.on,
        " ",
        a(HostName, { name: vm.host })
      ] }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project}`, children: project })
      ] })
    ] }),
    vm.message && a("p", { class: "message", children: formatMessage(vm.message) }),
    vm.misplacement && a("p", { class: "message", children: t91.misplaced(vm.misplacement) }),
    vm.restartNeeded && a("p", { class: "message", children: vm.phase === "stopped" ? t91.startNeeded : t91.restartNeeded }),
    a(Tabs, { label: name, base: urlPath`/vms/${project}/${name}`, tabs: parts.map(({ id: id2, name: name2 }) => [id2, name2]), current: current?.id ?? "" }),
    View && a(View, { vm })
  ] });
}
function Actions5({ vm }) {
  return a($, { children: [
    VM_ACTIONS.filter((action) => action !== "delete" && isAvailable(action, vm)).map((action) => a("button", { type: "button", onClick: () => actOn(action, vm), children: text2.vmActions.verbs[action] }, action)),
    a("button", { type: "button", onClick: () => changeVm(vm), children: t91.change }),
    a("button", { type: "button", class: "danger-text", disabled: !isAvailable("delete", vm), onClick: () => actOn("delete", vm), children: text2.vmActions.verbs.delete }),
    a(MenuButton, { name: vm.name, open: (at) => openVmMenu([vm], at) })
  ] });
}

// src/pages/vms/suggest.ts
var SUGGESTIONS_MAX = 14;
function counted(vms3, valuesOf2, start, typed) {
  const counts = /* @__PURE__ */ new Map();
  for (const vm of vms3) for (const value of new Set(valuesOf2(vm))) if (value) counts.set(value, (counts.get(value) ?? 0) + 1);
  const found = [...counts].filter(([value]) => value.toLowerCase().startsWith(typed.toLowerCase()) && !/\s/.test(value));
  return found.sort(([, a4], [, b]) => b - a4).map(([value, rows]) => ({ term: start + value, rows }));
}
function labelKeys(vms3) {
  const keys = /* @__PURE__ */ new Set();
  for (const { spec } of vms3) for (const key in spec.labels) keys.add(key);
  return [...keys].sort();
}
function candidates(vms3, term2) {
  const [, name = "", sign, typed = ""] = /^([^:=]+)([:=])(.*)$/.exec(term2) ?? [];
  const field = name.toLowerCase();
  const starting = (terms2) => terms2.filter((other) => other.toLowerCase().startsWith(term2.toLowerCase())).map((term3) => ({ term: term3 }));
  if (!sign) return starting([...Object.keys(text2.filters.examples), ...labelKeys(vms3).map((key) => `${key}=`)]);
  if (field === "has" || field === "no") return starting(Object.keys(PROPERTIES).map((property) => `${field}:${property}`));
  const own2 = (values, key) => Object.entries(values ?? {}).flatMap(([other, value]) => other === key ? value : []);
  return counted(vms3, (vm) => sign === "=" ? own2(vm.spec.labels, name) : own2(searchData(vm).fields, field), name + sign, typed);
}
var suggest = (vms3, term2) => candidates(vms3, term2).slice(0, SUGGESTIONS_MAX);

// src/pages/vms/views.tsx
var t92 = text2.filters;
var VIEWS_MAX = 12;
var views = () => stored2("views", []);
var lastColumns = () => stored2("columns", "");
var viewAddress = ({ q, order, columns: columns5 }) => `/vms?${new URLSearchParams(Object.entries({ q, order, columns: columns5 }).filter(([, value]) => value))}`;
function useColumnIds() {
  const [requested, last] = [useQuery("columns"), useCell(lastColumns())];
  const ids = requested || last;
  return A(() => ids ? ids.split(",") : DEFAULT_COLUMNS, [ids]);
}
function useCurrent() {
  const now3 = { q: useQuery("q").trim(), order: useQuery("order"), columns: useColumnIds().join() };
  return [now3, useCell(views()).find(({ q, order, columns: columns5 }) => q === now3.q && order === now3.order && columns5 === now3.columns)];
}
function SaveView({ settings }) {
  const [name, setName] = s("");
  const others = views().get().filter((view) => view.name !== name.trim());
  const full = others.length >= VIEWS_MAX;
  const save = (event) => {
    event.preventDefault();
    views().set([...others, { ...settings, name: name.trim() }]);
    setQuery(settings);
    closeDialog();
  };
  return a(Dialog, { title: t92.save, onClose: closeDialog, children: a("form", { onSubmit: save, children: [
    a("p", { children: t92.saveEffect }),
    a(Field, { name: "name", label: text2.columns.name, required: true, current: name, onChange: setName, error: full ? t92.full(VIEWS_MAX) : void 0 }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: closeDialog, children: text2.form.cancel }),
      a("button", { class: "main", disabled: full || !name.trim(), children: text2.form.save })
    ] })
  ] }) });
}
function ViewButton() {
  const [settings, saved] = useCurrent();
  const label2 = saved ? t92.remove(saved.name) : t92.save;
  return a("button", { type: "button", class: "quiet star", "aria-label": label2, title: label2, onClick: () => saved ? views().set(views().get().filter((view) => view !== saved)) : openDialog(a(SaveView, { settings })), children: a("svg", { viewBox: "0 0 16 16", class: saved ? "on" : "", "aria-hidden": "true", children: a("path", { d: "m8 1.8 1.9 4 4.3.6-3.1 3 .7 4.4L8 11.7l-3.8 2.1.7-4.4-3.1-3 4.3-.6z" }) }) });
}
function ViewCount({ filter }) {
  const all = useRows(vms);
  const parts = A(() => parse(filter), [filter]);
  const extras = useExtras(parts);
  const rows = A(() => matching2(all, parts, extras), [all, parts, extras]);
  return vms.complete && !vms.truncated && !extras.pending ? a("small", { children: count(rows.length) }) : null;
}
function ViewLinks() {
  const [, current] = useCurrent();
  const all = views().get();
  if (!all.length) return null;
  return a("ul", { class: "views", "aria-label": t92.views, children: all.map((view) => a("li", { children: a("a", { href: viewAddress(view), "aria-current": view === current && route.get().path === "/vms" ? "true" : void 0, children: [
    a("span", { children: view.name }),
    " ",
    a(ViewCount, { filter: view.q })
  ] }) }, view.name)) });
}
function ColumnChoice({ at }) {
  const ids = useColumnIds();
  const [labels2] = s(() => /* @__PURE__ */ new Set([...labelKeys(vms.list()).map((key) => LABEL + key), ...ids.filter((id2) => id2.startsWith(LABEL))]));
  const options2 = [...allColumns().slice(1), ...[...labels2].map((id2) => ({ id: id2, name: t92.label(id2.slice(LABEL.length)) }))];
  const show = (columns5) => {
    lastColumns().set(columns5);
    setQuery({ columns: columns5 });
  };
  const toggle2 = (id2) => show(["name", ...options2.map(({ id: id3 }) => id3).filter((other) => ids.includes(other) !== (other === id2))].join());
  return a(Dialog, { title: t92.choose, at, onClose: closeDialog, children: a("div", { class: "column-choice", children: [
    options2.map(({ id: id2, name }) => a("label", { children: [
      a("input", { type: "checkbox", checked: ids.includes(id2), onChange: () => toggle2(id2) }),
      name
    ] }, id2)),
    a("button", { type: "button", class: "small", onClick: () => show(""), children: t92.reset })
  ] }) });
}
var ColumnsButton = () => a("button", { type: "button", class: "dots", "aria-haspopup": "dialog", "aria-label": t92.choose, title: t92.choose, onClick: (event) => openDialog(a(ColumnChoice, { at: below(event.currentTarget) })), children: a("svg", { viewBox: "0 0 16 16", "aria-hidden": "true", children: a("path", { d: "M2.5 3h11v10h-11zM6.2 3v10M9.8 3v10" }) }) });

// src/pages/vms/page.tsx
var t93 = text2.vms;
var id = ({ id: id2 = "" }) => id2;
function search(parts) {
  const words2 = parts.filter(({ field, label: label2, not }) => !field && !label2 && !not);
  const found = terms(parts.filter((part) => !words2.includes(part)), NAMES3).flatMap((term2) => term2 ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words2.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}
function Vms() {
  const cached = useRows(vms);
  const [filter, order, columnIds] = [useQuery("q"), useQuery("order"), useColumnIds()];
  const parts = A(() => parse(filter), [filter]);
  const onServer = vms.truncated && parts.length > 0;
  const searched = useFetch(onServer ? search(parts) : void 0, { pollMs: 1e4 }).value?.vms;
  const plain = A(() => matching2(searched ?? cached, parts), [cached, parts, searched]);
  const selected = A(() => onServer ? void 0 : selector(parts, NAMES3, cached, plain), [cached, parts, plain]);
  const extras = useExtras(parts, columnIds, order, selected);
  const rows = A(() => needsExtras(parts) ? matching2(searched ?? cached, parts, extras) : plain, [plain, parts, extras]);
  const columns5 = A(() => columnsOf(columnIds, extras), [columnIds, extras]);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  const suggestions = F((term2, before) => suggest(matching2(cached, parse(before), extras), term2), [cached, extras]);
  const ready = vms.complete && !extras.pending;
  return a($, { children: [
    a(Heading, { title: text2.pages.vms ?? "", actions: hasRole("operator") && a(NewVm, {}), children: [
      a("span", { children: vms.truncated ? t93.truncated(vms.size) : ready && t93.count(rows.length, cached.length) }),
      selected !== void 0 && a("a", { href: selected ? urlPath`/vms/usage?selector=${selected}` : "/vms/usage", children: text2.charts.title }),
      a("a", { href: "/vms/deleted", children: t93.deleted })
    ] }),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t93.filter, suggest: suggestions }),
      a(ViewButton, {}),
      picked.length ? a(Selected3, { vms: picked, selector: picked.length === rows.length ? selected : void 0, clear: () => choose(/* @__PURE__ */ new Set()) }) : a(States, { vms: cached, filter, extras }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("vm list"), [], { selector: selected }) })
    ] }),
    a(
      Table,
      {
        name: text2.pages.vms ?? "",
        columns: columns5,
        rows,
        id,
        order: "name",
        selection: hasRole("operator") ? { chosen, choose } : void 0,
        menu: hasVmMenu() ? openVmMenu : void 0,
        corner: a(ColumnsButton, {}),
        empty: ready ? a(EmptyState, { filtered: cached.length > 0 }) : a("p", { children: t93.loading })
      }
    )
  ] });
}
var NewVm = () => a("a", { class: "button main", href: "/vms/new", "data-key": "c", children: text2.create.title });
function EmptyState({ filtered }) {
  if (!filtered) return a("a", { href: "/vms/new", children: text2.create.first });
  return a("p", { children: [
    t93.none,
    " ",
    a("button", { type: "button", class: "quiet", onClick: () => setQuery({ q: "" }), children: t93.all })
  ] });
}
function States({ vms: vms3, filter, extras }) {
  const rest = toggle(filter, "state", "");
  const counts = A(() => {
    const counts2 = /* @__PURE__ */ new Map();
    for (const vm of matching2(vms3, parse(rest), extras)) counts2.set(vm.phase ?? "", (counts2.get(vm.phase ?? "") ?? 0) + 1);
    return [...counts2].sort(([, a4], [, b]) => b - a4);
  }, [vms3, rest, extras]);
  const current = /(?:^|\s)state:(\S+)/.exec(filter)?.[1] ?? "";
  const choices = counts.map(([phase, part]) => ({
    value: phase,
    label: a($, { children: [
      a(State, { state: phase }),
      " ",
      a("b", { children: count(part) })
    ] })
  }));
  return a(Choices, { name: text2.columns.state, choices, current, choose: (phase) => setQuery({ q: toggle(filter, "state", phase) }) });
}
function Selected3({ vms: vms3, selector: selector2, clear }) {
  return a(ActionGroup, { class: "selected", label: t93.selected(vms3.length), children: [
    a("b", { children: t93.selected(vms3.length) }),
    VM_ACTIONS.filter((action) => vms3.some((vm) => isAvailable(action, vm))).map((action) => a("button", { type: "button", class: action === "delete" ? "danger-text" : "", onClick: () => actOnMany(action, vms3, selector2), children: text2.vmActions.verbs[action] }, action)),
    a(MenuButton, { name: text2.verbs.vms(vms3), open: (at) => openVmMenu(vms3, at) }),
    a("button", { type: "button", class: "quiet", onClick: clear, children: t93.clear })
  ] });
}

// src/pages/vms/usage.tsx
function UsagePage() {
  const filter = useQuery("selector");
  const project = session.get()?.project;
  return a($, { children: [
    a(Heading, { title: text2.charts.ofVms, within: [text2.pages.vms ?? "", "/vms"], children: filter && a("code", { children: filter }) }),
    a(SharedUsage, { query: { project: project ?? "-", filter, groupBy: filter || project ? "vm" : "project" } })
  ] });
}

// src/pages/volumes/page.tsx
var t94 = text2.volumes;
var c9 = text2.columns;
var COLUMNS19 = [
  { id: "name", name: c9.name, share: 2, sortKey: ({ name = "" }) => name, cell: (row) => a(VolumeName, { volume: row }) },
  { id: "state", name: c9.state, share: 1.1, sortKey: ({ state: state3 = "" }) => state3, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "size", name: t94.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "vm", name: t94.vm, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ vm, project }) => vm && a("a", { href: urlPath`/vms/${project}/${vm}/disks`, children: vm }) },
  { id: "place", name: t94.place, wide: true, sortKey: ({ pool, host }) => pool || host || "", cell: ({ pool, host }) => pool || host },
  { id: "project", name: c9.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "actions", name: text2.operations.actions, share: 1.8, cell: (volume) => hasRole("operator") && a(Actions6, { volume }) }
];
function Actions6({ volume }) {
  const guests = vms.list().filter(({ project }) => project === volume.project);
  return a("span", { class: "actions", children: [
    volume.vm ? a("button", { type: "button", class: "small", onClick: () => detach(volume), children: t94.detach }) : a("button", { type: "button", class: "small", disabled: !guests.length, onClick: () => attach([volume], guests), children: t94.attach }),
    a("button", { type: "button", class: "small", disabled: volume.readOnly, onClick: () => grow(volume), children: t94.grow }),
    a("button", { type: "button", class: "small danger-text", disabled: Boolean(volume.vm), title: volume.vm ? t94.attached : void 0, onClick: () => deleteVolume(volume), children: text2.form.delete })
  ] });
}
var NAMES7 = { state: "state", vm: "vm", project: "project", host: "host", pool: "pool" };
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
  const selected = selector(parts, NAMES7, value?.volumes ?? [], rows);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.volumes ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createVolume(projects.map(({ name = "" }) => name), pools), children: t94.add }),
        children: t94.what
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t94.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("volume list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.volumes ?? "", columns: COLUMNS19, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: value && a("p", { children: value.volumes?.length ? text2.vms.none : t94.none }) })
  ] });
}

// src/nav/help.tsx
function Help() {
  return a(Dialog, { title: text.keys.title, onClose: closeDialog, children: [
    a("dl", { class: "keys", children: [...text.keys.all, ...navEntries().flat().flatMap(({ id: id2, key }) => key ? [[`g ${key}`, text.pages[id2] ?? id2]] : [])].map(([keys, what]) => a("div", { children: [
      a("dt", { children: keys.split(" ").map((key) => a("kbd", { children: key }, key)) }),
      a("dd", { children: what })
    ] }, keys)) }),
    a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text.form.close }) })
  ] });
}

// src/nav/hits.ts
var t95 = text2.search;
var BY_NAME_MAX = 8;
var page = (name, address2, about = t95.page) => ({ key: address2, name, about, address: address2 });
var vmHit = (vm) => ({ key: `vm ${vm.id}`, name: vm.name, about: t95.within("vm", vm.project), address: urlPath`/vms/${vm.project}/${vm.name}`, state: vm.phase, vm });
var hostHit = (host) => ({ key: `host ${host.id}`, name: host.name, about: t95.within("host"), address: urlPath`/hosts/${host.name}`, state: hostState(host), host });
function pages() {
  const tabs = ["/cost/budgets", ...session.get()?.project ? [] : ["/cost/prices", "/backups/stores", "/settings/nodes", "/settings/secrets", "/settings/places"]];
  return [
    ...navEntries().flat().map(({ id: id2, path: path9 }) => page(text2.pages[id2] ?? id2, path9)),
    page(text2.create.title, "/vms/new"),
    page(text2.vms.deleted, "/vms/deleted"),
    page(text2.charts.ofVms, "/vms/usage"),
    ...["firewalls", "check", "addresses"].map((tab) => page(text2.networks.parts[tab], `/networks/${tab}`)),
    ...tabs.map((path9) => page(text2.pages[path9.split("/")[2] ?? ""] ?? path9, path9)),
    ...views().get().map((view) => ({ ...page(view.name, viewAddress(view), t95.view), key: `view ${view.name}` }))
  ];
}
function byName(part, withPages) {
  const rank = ({ name }) => name.toLowerCase() === part ? 0 : name.toLowerCase().startsWith(part) ? 1 : 2;
  const best = (rows) => {
    const found = rows.filter(({ name }) => name.toLowerCase().includes(part));
    return [0, 1, 2].flatMap((wanted) => found.filter((row) => rank(row) === wanted)).slice(0, BY_NAME_MAX);
  };
  return best([...withPages ? pages() : [], ...best(hosts.list()).map(hostHit), ...best(vms.list()).map(vmHit)]);
}
function recent() {
  const hits = recentPaths().get().flatMap((path9) => {
    const [, list, first = "", second] = path9.split("/");
    const [vm, host] = [list === "vms" && vmNamed(first, second), list === "hosts" && hostNamed(first)];
    if (list === "projects" || list === "providers") return page(first, path9, list.slice(0, -1));
    return vm ? vmHit(vm) : host ? hostHit(host) : [];
  });
  return hits.length ? hits : pages().slice(0, BY_NAME_MAX);
}
var ADDRESSES = {
  vm: ({ project, name }) => urlPath`/vms/${project}/${name}`,
  host: ({ name }) => urlPath`/hosts/${name}`,
  snapshot: ({ project, vm }) => urlPath`/vms/${project}/${vm}/disks`,
  volume: ({ name }) => urlPath`/volumes?q=${name}`,
  image: ({ name }) => urlPath`/images?q=${name}`,
  setting: ({ name }) => urlPath`/settings?q=${name}`,
  project: ({ name }) => urlPath`/projects/${name}`,
  lock: ({ project }) => urlPath`/projects/${project}`,
  provider: ({ name }) => urlPath`/providers/${name}`,
  operation: ({ object }) => urlPath`/operations/${object}`,
  network: ({ project, name }) => networkPage(project, name),
  firewall: ({ project, name }) => namedIn("firewalls", project, name),
  address: ({ project, name }) => namedIn("addresses", project, name),
  "address pool": () => "/networks/addresses",
  credential: () => "/access",
  node: () => "/settings/nodes",
  store: () => "/backups/stores",
  "backup policy": () => "/backups/policies",
  "migration policy": () => "/policies",
  "alert rule": () => "/alerts"
};
function fromServer(found) {
  const { kind, object, name, project, state: state3, value } = found;
  const address2 = ADDRESSES[kind]?.(found);
  const [vm, host] = [kind === "vm" && vms.get(object), kind === "host" && hosts.get(object)];
  if (!address2) return [];
  const hit = vm ? vmHit(vm) : host ? hostHit(host) : { key: `${kind} ${address2} ${object}`, name: name || object, about: t95.within(kind, found.vm || project), address: address2, state: state3 };
  return [value ? { ...hit, about: `${value} · ${hit.about}` } : hit];
}
function splitVerb(typed) {
  const [, word = "", rest = ""] = /^(\S+)\s+(.*)$/.exec(typed.trimStart().toLowerCase()) ?? [];
  const id2 = t95.synonyms.get(word) ?? word;
  return [...VM_VERBS, ...HOST_VERBS].some((verb) => verb.id === id2) ? [id2, rest.trim()] : [void 0, typed.trim().toLowerCase()];
}
function withVerb(id2, hit, blocker) {
  const apply = (verbs, row) => {
    const verb = verbs.find((verb2) => verb2.id === id2);
    if (!verb?.allowed() || !row) return [];
    const reason2 = blocker ?? whyNot(verb, [row]);
    return [{ ...hit, name: `${verb.label} ${hit.name}`, about: reason2 ?? hit.about, disabled: reason2 !== void 0, run: () => verb.run([row]) }];
  };
  return [...apply(VM_VERBS, hit.vm), ...apply(HOST_VERBS, hit.host)];
}

// src/nav/search.tsx
var t96 = text2.search;
var HITS_MAX = 14;
var DEBOUNCE_MS3 = 150;
var QUERY_BYTES_MAX = 63;
function useServerSearch(q) {
  const [result, setResult] = s();
  const valid = q !== "" && new TextEncoder().encode(q).length <= QUERY_BYTES_MAX;
  y(() => {
    if (!valid) return;
    const end = new AbortController();
    const timer = setTimeout(() => {
      get(`/v1/search?${new URLSearchParams({ q, anywhere: "true" })}`, end.signal).then(
        ({ hits }) => setResult({ q, hits }),
        (error) => end.signal.aborted || setResult({ q, error })
      );
    }, DEBOUNCE_MS3);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  }, [q]);
  return !valid ? {} : result?.q === q ? result : void 0;
}
function useHits(typed) {
  useSources(vms, hosts);
  const blocker = useBlocker();
  const [verb, part] = splitVerb(typed);
  const server = useServerSearch(part);
  const local = part ? byName(part, !verb) : recent();
  const found = [...local, ...(server?.hits ?? []).flatMap(fromServer).filter((hit) => !local.some(({ key }) => key === hit.key))];
  const hits = verb ? found.flatMap((hit) => withVerb(verb, hit, blocker)) : found;
  const message = server?.error ? errorMessage(server.error) : hits.length || !part ? t96.help : server ? t96.none(typed.trim()) : text2.vms.loading;
  return [hits.slice(0, HITS_MAX), message];
}
function open(hit) {
  if (!hit || hit.disabled) return;
  closeDialog();
  hit.run ? hit.run() : navigate(hit.address);
}
function openMenu(hit) {
  const at = below(document.querySelector("#hits [aria-selected=true]"));
  if (hit?.vm) openVmMenu([hit.vm], at);
  else if (hit?.host) openHostMenu([hit.host], at);
}
function Search({ typed, setTyped }) {
  const [hits, message] = useHits(typed);
  const [chosen, choose] = s();
  const at = Math.max(0, hits.findIndex(({ key }) => key === chosen));
  const input = _(null);
  d(() => input.current?.focus(), []);
  const press = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) choose(hits.at((at + step) % hits.length)?.key);
    else if (event.key === "Enter") open(hits[at]);
    else if (event.key === "ArrowRight" && input.current?.selectionStart === typed.length) openMenu(hits[at]);
    else return;
    event.preventDefault();
  };
  return a($, { children: [
    a(
      "input",
      {
        ref: input,
        type: "text",
        role: "combobox",
        autoComplete: "off",
        spellcheck: false,
        "aria-label": text2.palette.label,
        "aria-expanded": hits.length > 0,
        "aria-controls": "hits",
        "aria-activedescendant": hits.length ? `hit-${at}` : void 0,
        placeholder: text2.palette.label,
        value: typed,
        onInput: (event) => {
          setTyped(event.currentTarget.value);
          choose(void 0);
        },
        onKeyDown: press
      }
    ),
    a("ul", { id: "hits", role: "listbox", "aria-label": text2.palette.title, class: "hits", children: hits.map((hit, index) => a("li", { id: `hit-${index}`, role: "option", "aria-selected": index === at, "aria-disabled": hit.disabled, onClick: () => open(hit), children: [
      hit.state ? a(StateIcon, { state: hit.state }) : a("span", { class: "sign" }),
      a("span", { children: hit.name }),
      a("small", { children: hit.about })
    ] }, hit.key)) }),
    a("p", { class: "hint", "aria-live": "polite", children: message })
  ] });
}

// src/pages/more.ts
var pages2 = {
  Access,
  Addresses,
  Alerts,
  BackupsPage,
  CheckConnection,
  CostPage,
  CreateVm,
  DeletedVmsPage,
  EventsPage,
  Firewalls,
  HostPage,
  Hosts,
  Images,
  NetworkPage,
  Networks,
  OperationPage,
  Operations,
  Policies: Policies2,
  Pools: Pools2,
  ProjectPage,
  Projects,
  ProviderPage,
  Providers,
  Settings,
  UsagePage,
  VmPage,
  Vms,
  Volumes
};
listenForMenus();
recordVisits();
export {
  Help,
  Search,
  ViewLinks,
  acknowledge,
  confirmDead,
  pages2 as pages,
  retry
};
