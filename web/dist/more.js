import {
  $,
  A,
  ActionDialog,
  ActionGroup,
  ApiError,
  Bar,
  COLUMNS2 as COLUMNS,
  Candidates,
  Choices,
  Command,
  CpuUse,
  Dialog,
  Events,
  Facts,
  Field,
  Filter,
  Groups,
  Heading,
  Labels,
  MILLISECONDS,
  Meter,
  REFRESH,
  State,
  StateIcon,
  Table,
  Tabs,
  Time,
  USAGE_VMS_MAX,
  VMS_MAX,
  _,
  a,
  acknowledge,
  alertId,
  alertState,
  alerts,
  allProjects,
  allValid,
  appearance,
  bytes,
  change,
  closeDialog,
  cluster,
  count,
  durationInput,
  errorMessage,
  exactTime,
  fieldError,
  filled,
  formatDuration,
  formatMessage,
  fromLines,
  fromMilliseconds,
  get,
  groupBy,
  hasRole,
  hosts,
  inProject,
  j,
  listed,
  matchesFilter,
  mib,
  money,
  monthName,
  monthly,
  n,
  navigate,
  novacron,
  openDialog,
  operationName,
  parse,
  perHour,
  perMonth,
  percent,
  placeholderText,
  post,
  roundMoney,
  s,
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
  toggle,
  unitPrice,
  unreachableNodes,
  urlPath,
  usageByVm,
  useBlocker,
  useCandidates,
  useCell,
  useCosts,
  useDraft,
  useFetch,
  useQuery,
  useRows,
  validationError,
  vms,
  vms2,
  words,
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
    on: (title, day) => `${title} on ${day}`,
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
    taken: (name, share2) => `${share2} of the budget of ${name} is taken`,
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
var text2 = { ...text, ...own, ...costTexts, ...disks, ...backupTexts };

// src/ui/secret.tsx
var Secret = ({ title, hint, secret, command: command5, file }) => a(Dialog, { title, onClose: closeDialog, children: [
  a("p", { children: hint }),
  a(Command, { line: secret, plain: !command5 }),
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
var COLUMNS2 = [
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
var CredentialTable = ({ rows }) => a(Table, { secondary: true, name: t.credentials, columns: COLUMNS2, rows, id: ({ id = "" }) => id, order: "name", empty: a("p", { children: t.none }) });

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
var SIGNALS = "vm-down vm-running host-up silent-voters losable-voters stuck-operations queue-age-s disk-used-percent sync-ms certificate-days clock-skew-ms canary-failures provider-refused provider-on-hold zone-unattended pool-used-percent host-disk-used-percent emergency-access budget-used-percent prices-doubted vm-misplaced".split(" ");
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
  const pages = { project: urlPath`/projects/${name}`, vm: urlPath`/vms/${project}/${name}`, host: urlPath`/hosts/${name}`, node: "/settings/nodes", provider: urlPath`/providers/${name}` };
  const address2 = pages[of2 ?? ""];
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
  { id: "reason", name: t4.reason, share: 2, cell: ({ reason: reason2 }) => a("span", { class: "reason", children: reason2 }) },
  { id: "author", name: t4.author, wide: true, cell: ({ author }) => author },
  { id: "until", name: t4.until, cell: ({ until: until2 }) => a(Time, { at: until2 }) },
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
var condition = ({ signal, test: test2, value, withinMs }) => `${signal} ${t4.tests[test2 ?? ""]?.(value ?? "0", formatDuration(Number(withinMs ?? 0))) ?? test2}`;
var RULES = [
  { id: "name", name: t4.rule, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "condition", name: t4.condition, share: 2.6, wide: true, cell: (row) => a("span", { class: "reason", children: condition(row) }) },
  { id: "for", name: t4.lasts, share: 0.8, wide: true, cell: ({ forMs }) => Number(forMs ?? 0) ? formatDuration(Number(forMs)) : "" },
  { id: "labels", name: c.labels, wide: true, cell: ({ labels: labels2, project }) => a($, { children: [
    project,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "severity", name: t4.severity, share: 1, wide: true, sortKey: ({ severity }) => SEVERITY_ORDER[severity || "warning"], cell: ({ severity }) => a(State, { state: severity || "warning" }) },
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

// src/act/backup.tsx
var t5 = text2.backupActions;
var EXEMPT_LABEL = "no-backup";
var backupPath = ({ project, id }) => urlPath`/v1/projects/${project}/backups/${id}`;
async function begin(verb, name, path6, body) {
  showNotice(text2.vmActions.asked(verb, name ?? ""), (await change("POST", path6, body)).operation);
}
var reportFailure = (action) => void action.catch((error) => showNotice(errorMessage(error)));
function backUp({ project, vm = "", policy }, stores2 = []) {
  const options = [...policy ? [["", t5.policyStore]] : [], ...stores2.map(({ name }) => [name, name])];
  const choice = stores2.length > 1 ? [{ name: "store", label: t5.store, kind: "select", options, value: options[0]?.[0] }] : [];
  openDialog(
    a(
      ActionDialog,
      {
        title: t5.backUpTitle(vm),
        verb: t5.backUp,
        fields: [...choice, { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check" }],
        command: ({ store, mustFreeze }) => novacron("backup create", [vm], { project: inProject(project), store, "must-freeze": mustFreeze === "true" }),
        run: ({ store, mustFreeze }) => begin(t5.backUp, vm, urlPath`/v1/projects/${project}/backups`, { vm, store, mustFreeze: mustFreeze === "true" }),
        children: a("p", { children: t5.backUpEffect })
      }
    )
  );
}
var pairs = (labels2 = {}) => Object.entries(labels2).map(([key, value]) => `${key}=${value}`);
var labelCommand = ({ project, vm }, labels2) => novacron("vm update", [vm], { project: inProject(project), label: pairs(labels2) });
async function addLabels({ project, vm }, labels2) {
  const path6 = urlPath`/v1/projects/${project}/vms/${vm}`;
  const { spec, etag } = await get(path6);
  await change("PATCH", path6, { spec: { ...spec, labels: { ...spec?.labels, ...labels2 } }, etag });
}
function adoptable({ project, spec }, policies = []) {
  const fits = (labels2 = {}) => Object.entries(labels2).every(([key, value]) => (spec?.labels?.[key] ?? value) === value);
  return policies.filter((policy) => policy.store && (policy.project || project) === project && pairs(policy.labels).length && fits(policy.labels));
}
function adopt(status, policies) {
  const labelsOf = (chosen) => policies.find(({ name }) => name === chosen)?.labels;
  const options = policies.map(({ name = "", labels: labels2 }) => [name, `${name}: ${pairs(labels2).join(", ")}`]);
  openDialog(
    a(
      ActionDialog,
      {
        title: t5.adoptTitle(status.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "policy", label: text2.backups.policy, kind: "select", options, value: policies[0]?.name }],
        command: ({ policy }) => labelCommand(status, labelsOf(policy)),
        run: ({ policy }) => addLabels(status, labelsOf(policy)),
        children: a("p", { children: t5.adoptEffect })
      }
    )
  );
}
function exempt(status) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t5.exemptTitle(status.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "reason", label: t5.reason, required: true, path: EXEMPT_LABEL }],
        command: ({ reason: reason2 }) => labelCommand(status, { [EXEMPT_LABEL]: reason2 || "REASON" }),
        run: ({ reason: reason2 = "" }) => addLabels(status, { [EXEMPT_LABEL]: reason2 }),
        children: a("p", { children: t5.exemptEffect })
      }
    )
  );
}
var titled = (title, { vm = "", takenAt = "" }) => title(vm, exactTime(takenAt));
var command = (verb, { id, project }, options = {}) => novacron(`backup ${verb}`, [id], { project: inProject(project), ...options });
function testBackup(backup) {
  openDialog(
    a(
      ActionDialog,
      {
        title: titled(t5.testTitle, backup),
        verb: t5.test,
        fields: [{ name: "consoleText", label: t5.consoleText, hint: t5.consoleTextHint }],
        command: ({ consoleText }) => command("test", backup, { "console-text": consoleText }),
        run: ({ consoleText }) => begin(t5.test, backup.vm, `${backupPath(backup)}:test`, { consoleText }),
        children: a("p", { children: t5.testEffect })
      }
    )
  );
}
function toggleProtection(backup) {
  const send = () => change("POST", `${backupPath(backup)}:protect`, { protected: !backup.protected });
  if (!backup.protected) return reportFailure(send());
  openDialog(
    a(ActionDialog, { title: titled(t5.unprotectTitle, backup), verb: t5.unprotect, danger: true, command: () => command("unprotect", backup), run: send, children: a("p", { children: t5.unprotectEffect }) })
  );
}
function deleteBackup(backup) {
  openDialog(
    a(ActionDialog, { title: titled(t5.deleteTitle, backup), verb: text2.form.delete, danger: true, confirm: backup.vm, command: () => command("delete", backup), run: () => change("DELETE", backupPath(backup)), children: a("p", { children: t5.deleteEffect }) })
  );
}

// src/pages/backups/data.ts
var MIN_INTERVAL_MS = 3e3;
var STATUS_POLL_MS = 6e4;
async function readAll(path6, name, signal) {
  const rows = [];
  let token = "";
  do {
    const page = await get(`${path6}&page.pageToken=${encodeURIComponent(token)}`, signal);
    rows.push(...page[name] ?? []);
    token = page.nextPageToken ?? "";
  } while (token && rows.length < VMS_MAX);
  return rows;
}
var listPath = (project, list, filter = "") => urlPath`/v1/projects/${project}/${list}?page.pageSize=1000&page.filter=${filter}`;
var useList = (path6, name, kinds, pollMs = 0) => useFetch(path6, { kinds, pollMs, minIntervalMs: MIN_INTERVAL_MS, read: (path7, signal) => readAll(path7, name, signal) }).value;
var useStatuses = (project = "-", filter = "") => useList(listPath(project, "backup-statuses", filter), "statuses", ["backup", "backup policy", "store", "vm"], STATUS_POLL_MS);
var useBackups = (project, filter) => useList(listPath(project, "backups", filter), "backups", ["backup", "vm"]);
function useSetup() {
  const path6 = (list) => session.get()?.project ? void 0 : `/v1/${list}?page.pageSize=1000`;
  return {
    stores: useList(path6("stores"), "stores", ["store", "backup"]),
    policies: useList(path6("backup-policies"), "backupPolicies", ["backup policy", "vm"])
  };
}
var reason = (message = "") => message && `${formatMessage(message.replace(/; [^;`]*`novacron .*$/, ""))}.`;

// src/act/restore.tsx
var t6 = text2.restore;
function restore(which) {
  const open = async () => {
    const chosen = await get(backupPath(which));
    const all = await readAll(listPath(chosen.project ?? "", "backups", `vm_id=${chosen.vmId} AND state=complete`), "backups");
    const backups = [chosen, ...all.filter(({ id }) => id !== chosen.id)].sort((a4, b) => takenMs(a4) - takenMs(b));
    openDialog(a(Restore, { backups, first: chosen }));
  };
  reportFailure(open());
}
var takenMs = ({ takenAt = "" }) => Date.parse(takenAt);
var format = (backup, options) => new Date(takenMs(backup)).toLocaleString(void 0, options);
var dayOf = (backup) => format(backup, { dateStyle: "long" });
var namesIn = (project) => vms.list().filter((vm) => vm.project === project).map(({ name = "" }) => name).sort();
var asOptions = (names) => names.map((name = "") => [name, name]);
function freeName(project, name) {
  const taken2 = new Set(namesIn(project));
  let free = name;
  for (let attempt = 1; taken2.has(free); attempt++) free = `${name}-restored${attempt > 1 ? `-${attempt}` : ""}`;
  return free;
}
function fieldsOf(target, { project, disks: disks2 = [] }, vm, newName) {
  if (target === "inPlace") return [];
  if (target === "newVm")
    return [
      { name: "name", label: text2.columns.name, required: true, value: newName, path: "newVm.name" },
      { name: "network", label: t6.network, hint: t6.networkHint, kind: "check" }
    ];
  const names = namesIn(project);
  return [
    { name: "vm", label: t6.attachTo, kind: "select", options: asOptions(names), value: names.includes(vm) ? vm : names[0] },
    { name: "disk", label: t6.disks, kind: "select", options: [["", t6.allDisks], ...asOptions(disks2.map(({ name }) => name))], path: "disks" }
  ];
}
function encode(target, { name, network, vm, disk }) {
  if (target === "inPlace") return [{ inPlace: true }, { "in-place": true }];
  if (target === "attach") return [{ attach: { vm, disks: disk ? [disk] : [] } }, { "attach-to": vm, disk }];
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
      title: t6.title(vm),
      verb: t6.verb,
      large: true,
      danger: target === "inPlace",
      confirm: target === "inPlace" ? vm : void 0,
      fields: fieldsOf(target, backup, vm, newName),
      command: (values) => novacron("backup restore", [backup.id], { project: inProject(backup.project), from: store, ...encode(target, values)[1] }),
      run: (values) => begin(t6.verb, vm, `${backupPath(backup)}:restore`, { store, ...encode(target, values)[0] }),
      children: [
        a(When, { backups, chosen: backup, choose, children: a(Field, { name: "store", label: t6.from, kind: "select", options: stores2.length > 1 ? [["", t6.anyStore], ...asOptions(stores2)] : [["", stores2[0] ?? ""]], current: store, onChange: setStore }) }),
        a("fieldset", { class: "targets", children: [
          a("legend", { children: t6.to }),
          targets.map((id) => a(TargetOption, { target: id, checked: id === target, choose: setTarget }, id))
        ] })
      ]
    }
  );
}
function timeOption(backup) {
  const [time, result] = [format(backup, { timeStyle: "medium" }), backup.test?.result];
  return [backup.id ?? "", result === "passed" ? t6.booted(time) : result === "failed" ? t6.notBooted(time) : time];
}
function When({ backups, chosen, choose, children }) {
  const days = groupBy(backups, dayOf);
  const isThisYear = (backup) => new Date(takenMs(backup)).getFullYear() === (/* @__PURE__ */ new Date()).getFullYear();
  const newest = [...days].map(([day, same]) => ({ day, backup: same.at(-1) ?? chosen }));
  return a("fieldset", { class: "when", children: [
    a("legend", { children: t6.when }),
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
          label: t6.at(dayOf(chosen)),
          kind: "select",
          options: (days.get(dayOf(chosen)) ?? []).map(timeOption).reverse(),
          current: chosen.id ?? "",
          onChange: (id) => choose(backups.find((backup) => backup.id === id) ?? chosen)
        }
      ),
      children
    ] })
  ] });
}
function TargetOption({ target, checked, choose }) {
  const id = j();
  const [label, effect] = t6.targets[target];
  return a("div", { class: "field check", children: [
    a("input", { id, type: "radio", name: "target", checked, "aria-describedby": `${id}-hint`, onChange: () => choose(target) }),
    a("label", { for: id, children: label }),
    a("p", { class: "hint", id: `${id}-hint`, children: effect })
  ] });
}

// src/pages/backups/list.tsx
var t7 = text2.backups;
var a2 = text2.backupActions;
var STATE_SIGNS = { uploading: "underway", complete: "done", damaged: "critical" };
var TEST_SIGNS = { running: "underway", passed: "done", failed: "failed", inconclusive: "warning" };
function BackupState({ backup: { state: state3 = "failed", protected: isProtected } }) {
  return state3 === "complete" && isProtected ? a(State, { state: "cordoned", word: t7.protected }) : a(State, { state: STATE_SIGNS[state3] ?? state3, word: state3 });
}
function Copies({ backup: { copies = [], failure } }) {
  const stores2 = copies.map(({ store, state: state3 }) => state3 === "complete" || copies.length === 1 ? store : `${store} (${state3})`).join(", ");
  const shown = failure ? formatMessage(failure) : stores2;
  return a("span", { title: shown, children: shown });
}
var Test = ({ backup: { test: test2 } }) => test2 ? a("span", { title: formatMessage(test2.message), children: a(State, { state: TEST_SIGNS[test2.result ?? ""], word: test2.result }) }) : null;
function Actions({ backup }) {
  const button2 = (label, act, style = "") => a("button", { type: "button", class: `small ${style}`, onClick: () => act(backup), children: label });
  const isComplete = backup.state === "complete";
  return a("span", { class: "actions", children: [
    isComplete && button2(text2.restore.verb, restore),
    isComplete && button2(a2.test, testBackup, "wide"),
    (isComplete || backup.protected) && button2(backup.protected ? a2.unprotect : a2.protect, toggleProtection, "wide"),
    !backup.protected && backup.state !== "uploading" && backup.state !== "deleting" && button2(text2.form.delete, deleteBackup, "danger-text")
  ] });
}
var taken = { id: "taken", name: t7.taken, sortKey: ({ takenAt = "" }) => takenAt, cell: ({ takenAt }) => a(Time, { at: takenAt }) };
var state2 = { id: "state", name: text2.columns.state, share: 1.6, cell: (row) => a(BackupState, { backup: row }) };
var stores = { id: "stores", name: t7.parts.stores, wide: true, share: 1.2, cell: (row) => a(Copies, { backup: row }) };
var test = { id: "test", name: t7.test, share: 1.2, wide: true, cell: (row) => a(Test, { backup: row }) };
var actions = { id: "actions", name: text2.operations.actions, share: 2.6, cell: (row) => hasRole("operator") && a(Actions, { backup: row }) };
var OF_ONE_VM = [
  taken,
  state2,
  { id: "policy", name: t7.policy, wide: true, share: 0.8, cell: ({ policy }) => policy || t7.byHand },
  stores,
  { id: "added", name: t7.added, number: true, wide: true, share: 0.8, sortKey: ({ addedBytes = 0 }) => Number(addedBytes), cell: ({ addedBytes }) => addedBytes && bytes(addedBytes) },
  { id: "frozen", name: text2.snapshots.frozen, share: 1.2, wide: true, cell: ({ state: state3, frozen }) => state3 === "complete" && (frozen ? text2.snapshots.isFrozen : t7.notFrozen) },
  test,
  actions
];
var OF_MANY_VMS = [
  { id: "vm", name: t7.vm, share: 1.3, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
  { id: "project", name: text2.columns.project, wide: true, share: 0.8, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  taken,
  { ...state2, wide: true },
  stores,
  { id: "size", name: t7.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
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
    id: ({ id = "" }) => id,
    order: "-taken",
    rowLabel: ({ vm, takenAt = "" }) => `${vm} ${exactTime(takenAt)}`,
    empty: a("p", { children: backups ? empty : text2.vms.loading })
  }
);

// src/pages/backups/deleted.tsx
var t8 = text2.deletedVms;
var c2 = text2.columns;
var WITHOUT_VM = "vm_exists!=true";
var POLL_MS = 6e4;
var path = ({ project, id }) => urlPath`/v1/projects/${project}/deleted-vms/${id}`;
function undelete(vm) {
  const { id, project, name: old = "" } = vm;
  const free = freeName(project, old);
  const renamed = (name) => name === old ? void 0 : name;
  openDialog(
    a(
      ActionDialog,
      {
        title: t8.undeleteTitle(old),
        verb: t8.undelete,
        fields: [
          { name: "name", label: c2.name, required: true, value: free, hint: free === old ? void 0 : t8.nameTaken },
          { name: "stopped", label: text2.create.fields.stopped, kind: "check" }
        ],
        command: ({ name, stopped }) => novacron("vm undelete", [id], { project: inProject(project), name: renamed(name), stopped: stopped === "true" }),
        run: ({ name, stopped }) => begin(t8.undelete, name, `${path(vm)}:undelete`, { name: renamed(name), stopped: stopped === "true" }),
        children: a("p", { children: t8.undeleteEffect })
      }
    )
  );
}
function purge(vm) {
  const { id, project, name = "", sizeMib } = vm;
  openDialog(
    a(ActionDialog, { title: t8.purgeTitle(name), verb: t8.purge, danger: true, confirm: name, command: () => novacron("vm purge", [id], { project: inProject(project) }), run: () => change("DELETE", path(vm)), children: a("p", { children: t8.purgeEffect(mib(sizeMib)) }) })
  );
}
var COLUMNS3 = [
  { id: "name", name: c2.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c2.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "deleted", name: t8.deleted, sortKey: ({ deletedAt = "" }) => deletedAt, cell: ({ deletedAt }) => a(Time, { at: deletedAt }) },
  { id: "kept", name: t8.keptFor, wide: true, cell: ({ onHold, expiresInSeconds = 0 }) => onHold ? t8.onHold : formatDuration(Number(expiresInSeconds) * 1e3) },
  { id: "size", name: text2.backups.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "snapshots", name: text2.snapshots.title, number: true, wide: true, share: 0.8, cell: ({ snapshots: snapshots2 = 0 }) => snapshots2 },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.4,
    cell: (row) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => undelete(row), children: t8.undelete }),
      a("button", { type: "button", class: "small danger-text", onClick: () => purge(row), children: t8.purge })
    ] })
  }
];
function Deleted() {
  const filter = useQuery("q");
  const parts = parse(filter);
  const matches = (vm, project) => matchesFilter(parts, { words: `${vm} ${project}`, fields: { vm, project } });
  const kept = useList(listPath("-", "deleted-vms"), "deletedVms", ["deleted vm"], POLL_MS)?.filter(({ name, project }) => matches(name, project));
  const all = useBackups("-", WITHOUT_VM);
  const backups = A(() => all?.filter(({ vm, project }) => matches(vm, project)), [all, filter]);
  return a($, { children: [
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a("section", { children: [
      a("h2", { children: t8.kept }),
      a("p", { class: "hint", children: t8.keptHint }),
      a(Table, { secondary: true, name: t8.kept, columns: COLUMNS3, rows: kept ?? [], id: ({ id = "" }) => id, order: "-deleted", empty: a("p", { children: !kept ? text2.vms.loading : filter ? text2.vms.none : t8.none }) }),
      !filter && a(Command, { line: novacron(allProjects("vm list"), [], { deleted: true }) })
    ] }),
    a("section", { children: [
      a("h2", { children: t8.backups }),
      a(BackupTable, { manyVms: true, name: t8.backups, backups, empty: filter ? text2.vms.none : t8.noBackups }),
      !filter && a(Command, { line: novacron(allProjects("backup list"), [], { selector: WITHOUT_VM }) })
    ] })
  ] });
}
var DeletedVmsPage = () => a($, { children: [
  a(Heading, { title: text2.vms.deleted, within: [text2.pages.vms ?? "", "/vms"] }),
  a(Deleted, {})
] });

// src/act/backup-policy.tsx
var t9 = text2.backupPolicies;
var DAY_S = 86400;
var path2 = (name) => urlPath`/v1/backup-policies/${name}`;
var KEEP = { last: "keep-last", hours: "keep-hourly", days: "keep-daily", weeks: "keep-weekly", months: "keep-monthly", years: "keep-yearly" };
var PERIODS = Object.keys(KEEP);
var interval = (seconds2 = 0) => seconds2 ? durationInput(seconds2 * 1e3) : "";
var toSeconds = (typed = "") => toMs(typed) / 1e3 || 0;
var intervalField = (name, label, seconds2, hint) => ({ name, label, hint, value: interval(seconds2), format: [/^\d+[smhd]$/, t9.noInterval] });
function ownMaxAge({ maxAgeSeconds, everySeconds = 0, hours }) {
  const [from = 0, until2 = 0] = (hours?.split("-") ?? []).map((time) => Date.parse(`1970-01-01T${time}Z`) / 1e3);
  return maxAgeSeconds === 2 * everySeconds + (from - until2 + DAY_S) % DAY_S ? void 0 : maxAgeSeconds;
}
var fields2 = (policy, stores2) => [
  ...policy.name ? [] : [{ name: "name", label: text2.columns.name, required: true, path: "backupPolicy" }],
  { name: "store", label: t9.target, kind: "select", options: [...stores2, ["", t9.snapshots]], value: policy.store },
  { ...intervalField("everySeconds", t9.every, policy.everySeconds), required: true },
  { name: "project", label: text2.columns.project, value: policy.project, hint: text2.policies.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: t9.labelsHint }
];
var groups = (policy, stores2) => [
  {
    id: "keep",
    title: t9.keepGroup,
    fields: PERIODS.map((period) => ({ name: KEEP[period], label: t9.keep[period], kind: "number", value: String(policy.keep?.[period] || ""), path: period === "last" ? "keep" : void 0 }))
  },
  {
    id: "schedule",
    title: t9.scheduleGroup,
    fields: [
      { name: "hours", label: t9.hours, hint: t9.hoursHint, value: policy.hours },
      { name: "timeZone", label: t9.timeZone, value: policy.timeZone },
      intervalField("testEverySeconds", t9.testEvery, policy.testEverySeconds, t9.testEveryHint),
      { name: "testConsoleText", label: text2.backupActions.consoleText, value: policy.testConsoleText, placeholder: "login:" },
      intervalField("maxAgeSeconds", t9.maxAge, ownMaxAge(policy), t9.maxAgeHint)
    ]
  },
  {
    id: "more",
    title: t9.more,
    fields: [
      { name: "copyTo", label: t9.copyTo, kind: "select", options: [["", t9.noCopy], ...stores2], value: policy.copyTo },
      { name: "bandwidthMibPerSecond", label: text2.policies.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), placeholder: text2.policies.unlimited },
      { name: "skipDisks", label: t9.skipDisks, hint: t9.skipDisksHint, value: policy.skipDisks?.join(" ") },
      { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check", value: policy.mustFreeze ? "true" : "" }
    ]
  }
];
var toPolicy = (before, v) => ({
  project: v.project,
  labels: fromLines(v.labels),
  store: v.store,
  copyTo: v.copyTo,
  everySeconds: toSeconds(v.everySeconds),
  hours: v.hours,
  timeZone: v.timeZone,
  keep: PERIODS.some((period) => v[KEEP[period]]) ? Object.fromEntries(PERIODS.map((period) => [period, Number(v[KEEP[period]])])) : void 0,
  skipDisks: words(v.skipDisks),
  bandwidthMibPerSecond: Number(v.bandwidthMibPerSecond),
  mustFreeze: v.mustFreeze === "true",
  maxAgeSeconds: toSeconds(v.maxAgeSeconds),
  testEverySeconds: toSeconds(v.testEverySeconds),
  testConsoleText: v.testConsoleText,
  testTimeoutSeconds: before.testTimeoutSeconds
});
var command2 = (before, v) => novacron("backup-policy set", [before.name ?? v.name], {
  store: v.store,
  snapshots: !v.store,
  every: v.everySeconds,
  project: v.project,
  label: (v.labels ?? "").split("\n"),
  ...Object.fromEntries(Object.values(KEEP).map((option) => [option, v[option]])),
  hours: v.hours,
  "time-zone": v.timeZone,
  "test-every": v.testEverySeconds,
  "test-console-text": v.testConsoleText,
  "test-timeout": interval(before.testTimeoutSeconds),
  "max-age": v.maxAgeSeconds,
  "copy-to": v.copyTo,
  bandwidth: v.bandwidthMibPerSecond,
  "skip-disk": words(v.skipDisks),
  "must-freeze": v.mustFreeze === "true"
});
function setPolicy({ stores: stores2 = [], policies = [] }, existing) {
  const policy = existing ?? { store: stores2[0]?.name, everySeconds: DAY_S, timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  const options = stores2.map(({ name = "" }) => [name, name]);
  openDialog(
    a(
      ActionDialog,
      {
        title: policy.name ? t9.change(policy.name) : t9.add,
        verb: text2.form.save,
        fields: fields2(policy, options),
        groups: groups(policy, options),
        command: (values) => command2(policy, values),
        run: async (values) => {
          if (policies.some(({ name }) => name === values.name)) throw ApiError.invalid("backupPolicy", t9.exists);
          await change("PUT", path2(policy.name ?? values.name), { policy: toPolicy(policy, values) });
        },
        children: a("p", { children: existing ? t9.changeEffect : t9.addEffect })
      }
    )
  );
}
function deletePolicy({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t9.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("backup-policy delete", [name]), run: () => change("DELETE", path2(name)), children: a("p", { children: t9.deleteEffect }) })
  );
}

// src/ui/admin-button.tsx
var AdminButton = ({ label, act, danger }) => hasRole("admin", "cluster") ? a("button", { type: "button", class: `small ${danger ? "danger-text" : ""}`, onClick: act, children: label }) : null;

// src/pages/backups/policies.tsx
var t10 = text2.backupPolicies;
var TITLE = text2.backups.parts.policies;
var titled2 = (parts) => {
  const joined = parts.filter(Boolean).join(", ");
  return a("span", { title: joined, children: joined });
};
var columns = (setup) => [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: text2.policies.applies, share: 1.6, wide: true, cell: ({ project, labels: labels2 }) => a($, { children: [
    project || !labels2 && text2.policies.all,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "vms", name: text2.backups.parts.vms, number: true, share: 0.5, wide: true, sortKey: ({ vms: vms3 = 0 }) => Number(vms3), cell: ({ vms: vms3 }) => count(vms3) },
  { id: "target", name: t10.target, share: 1.2, cell: ({ store, copyTo }) => titled2([store || text2.snapshots.title.toLowerCase(), copyTo]) },
  { id: "schedule", name: t10.schedule, share: 1.6, wide: true, cell: ({ everySeconds, hours }) => titled2([t10.everyShort(interval(everySeconds)), hours]) },
  { id: "keep", name: t10.keeps, share: 2, wide: true, cell: ({ keep = {} }) => titled2(PERIODS.map((period) => keep[period] && `${keep[period]} ${t10.keep[period].toLowerCase()}`)) },
  { id: "tested", name: t10.tested, share: 0.8, wide: true, cell: ({ store, testEverySeconds }) => testEverySeconds ? t10.everyShort(interval(testEverySeconds)) : store && text2.backups.never },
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
    a(ActionGroup, { children: setup.stores && setup.policies && a(AdminButton, { label: t10.add, act: () => setPolicy(setup) }) })
  ] }),
  a(Table, { name: TITLE, columns: columns(setup), rows: setup.policies ?? [], id: ({ name = "" }) => name, order: "name", empty: a("p", { children: setup.policies ? t10.none : text2.vms.loading }) }),
  a(Command, { line: novacron("backup-policy list") })
] });

// src/pages/backups/restores.tsx
var t11 = text2.backups;
var SELECTOR = "kind=restore_backup";
function Restores() {
  const { value } = useFetch(`/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc&page.filter=${encodeURIComponent(SELECTOR)}`, { kinds: ["operation"] });
  return a($, { children: [
    a(Table, { name: t11.parts.restores, columns: COLUMNS, rows: value?.operations ?? [], id: ({ id = "" }) => id, order: "-created", rowLabel: operationName, empty: a("p", { children: value ? t11.noRestores : text2.vms.loading }) }),
    a(Command, { line: novacron("operation list", [], { selector: SELECTOR }) })
  ] });
}

// src/act/store.tsx
var t12 = text2.stores;
var path3 = (name) => urlPath`/v1/stores/${name}`;
var FIELDS = [
  { name: "name", label: text2.columns.name, required: true },
  { name: "url", label: t12.url, hint: t12.urlHint, required: true },
  { name: "password", label: t12.password, hint: t12.passwordHint, kind: "secret", required: true },
  { name: "again", label: t12.again, kind: "secret", required: true }
];
var GROUPS = [
  {
    id: "s3",
    title: t12.s3,
    fields: [
      { name: "accessKeyId", label: t12.accessKeyId },
      { name: "secretAccessKey", label: t12.secretAccessKey, kind: "secret" },
      { name: "region", label: t12.region, placeholder: "us-east-1" },
      { name: "caPem", label: t12.caPem, kind: "file" }
    ]
  },
  {
    id: "sftp",
    title: t12.sftp,
    fields: [
      { name: "sshKey", label: t12.sshKey, kind: "file" },
      { name: "sshHostKeys", label: t12.sshHostKeys, hint: t12.sshHostKeysHint, kind: "file" }
    ]
  },
  {
    id: "more",
    title: t12.more,
    fields: [
      { name: "existing", label: t12.existing, kind: "check" },
      { name: "appendOnly", label: t12.appendOnly, hint: t12.appendOnlyHint, kind: "check" },
      { name: "clusterBackups", label: t12.clusterBackups, kind: "check", value: "true" },
      { name: "labels", label: text2.columns.labels, hint: t12.labelsHint, kind: "area" }
    ]
  }
];
var createCommand = (v) => novacron("store create", [v.name, v.url || "URL"], {
  "s3-keys": v.accessKeyId && "FILE",
  region: v.region,
  "ca-file": v.caPem && "FILE",
  "ssh-key": v.sshKey && "FILE",
  "ssh-host-keys": v.sshHostKeys && "FILE",
  existing: v.existing === "true",
  "append-only": v.appendOnly === "true",
  "no-cluster-backups": !v.clusterBackups,
  label: (v.labels ?? "").split("\n")
});
async function create({ name, url, again, existing, appendOnly, clusterBackups, labels: labels2, ...secret }) {
  if (again !== secret.password) throw ApiError.invalid("again", t12.differs);
  const flags = { existing: existing === "true", appendOnly: appendOnly === "true", noClusterBackups: !clusterBackups };
  await change("POST", "/v1/stores", { name, url: url?.trim(), secret, labels: fromLines(labels2), ...flags });
}
function addStore() {
  openDialog(
    a(ActionDialog, { title: t12.add, verb: t12.add, fields: FIELDS, groups: GROUPS, command: createCommand, run: create, children: a("p", { children: t12.addEffect }) })
  );
}
var needsConfirmation = ({ onHold, appendOnly }) => Boolean(onHold && !appendOnly);
function confirmStore({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t12.confirmTitle(name), verb: t12.confirm, danger: true, confirm: name, command: () => novacron("store confirm", [name]), run: () => change("POST", `${path3(name)}:confirm`), children: a("p", { children: t12.confirmEffect }) })
  );
}
var scanStore = ({ name }) => reportFailure(begin(t12.scan, name, `${path3(name)}:run`, { job: "scan" }));
function checkStore({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t12.checkTitle(name),
        verb: t12.check,
        fields: [{ name: "readPercent", label: t12.readPercent, kind: "number", required: true, value: "10" }],
        command: ({ readPercent }) => novacron("store check", [name], { read: `${readPercent}%` }),
        run: ({ readPercent }) => begin(t12.check, name, `${path3(name)}:run`, { job: "check", readPercent: Number(readPercent) }),
        children: a("p", { children: t12.checkEffect })
      }
    )
  );
}
function removeStore({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t12.removeTitle(name), verb: t12.remove, danger: true, confirm: name, command: () => novacron("store delete", [name]), run: () => change("DELETE", path3(name)), children: a("p", { children: t12.removeEffect }) })
  );
}

// src/pages/backups/tasks.tsx
var t13 = text2.backupTasks;
var a3 = text2.backupActions;
var SHOWN = 3;
var button = (label, act) => a("button", { type: "button", onClick: act, children: label });
var link = (label, address2) => a("a", { class: "button", href: address2, children: label });
var isAdmin = () => hasRole("admin", "cluster");
var backupsOf = ({ project, vm }) => urlPath`/vms/${project}/${vm}/backups`;
var canBackUp = ({ policy }, { stores: stores2 }) => hasRole("operator") && Boolean(policy || stores2?.length);
var noStore = (hasKey) => ({
  title: t13.noStore,
  level: "warning",
  effect: hasKey ? t13.noStoreEffect : `${t13.noStoreEffect} ${t13.noKey}`,
  actions: isAdmin() && (hasKey ? button(text2.stores.add, addStore) : link(t13.openSecrets, "/settings/secrets"))
});
var noPolicy = (setup) => ({
  title: t13.noPolicy,
  level: "warning",
  effect: t13.noPolicyEffect,
  actions: isAdmin() && button(text2.backupPolicies.add, () => setPolicy(setup))
});
var aboutStore = (store) => ({
  title: t13.store(store.name ?? ""),
  level: store.damagedBackups ? "critical" : "warning",
  effect: reason(store.problem),
  actions: a($, { children: [
    needsConfirmation(store) && isAdmin() && button(text2.stores.confirm, () => confirmStore(store)),
    link(t13.showStores, "/backups/stores")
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
    title: t13.states[state3]?.(name) ?? name,
    level: state3 === "failed_test" || state3 === "missing" && policy ? "critical" : state3 === "missing" ? "warning" : "info",
    effect: reason(message),
    actions: state3 === "missing" ? hasRole("operator") && remedies : !inTab && link(t13.showBackups, backupsOf(status))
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
var Tasks = ({ tasks }) => tasks.length ? a("ul", { class: "problems", "aria-label": t13.label, children: tasks.map(({ title, level, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
  a(StateIcon, { state: level }),
  a("div", { children: [
    a("h2", { children: title }),
    a("p", { children: effect })
  ] }),
  a(ActionGroup, { children: actions2 })
] }, title)) }) : null;

// src/pages/backups/statuses.tsx
var t14 = text2.backups;
var SIGNS = { missing: "critical", failed_test: "failed", pending: "underway", exempt: "info" };
function Newest({ status: { state: state3 = "missing", newestAt, message } }) {
  const sign = SIGNS[state3];
  if (!sign) return a(Time, { at: newestAt });
  return a("span", { class: `state ${appearance(sign)[0]}`, title: reason(message), children: [
    a(StateIcon, { state: sign }),
    newestAt ? a(Time, { at: newestAt }) : t14.states[state3],
    newestAt && a("span", { class: "unseen", children: [
      ", ",
      t14.filters[state3]
    ] })
  ] });
}
function Marks({ days = [] }) {
  const label = [...groupBy(days, (mark) => mark)].map(([mark, same]) => t14.markCount(same.length, t14.marks[mark] ?? mark)).join(", ");
  return a("span", { class: "marks", role: "img", "aria-label": label, title: label, children: days.map((mark, day) => a("i", { class: mark }, day)) });
}
var columns2 = (setup) => [
  { id: "vm", name: t14.vm, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => a("a", { href: backupsOf(row), children: row.vm }) },
  { id: "project", name: text2.columns.project, wide: true, share: 0.9, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "newest", name: t14.newest, share: 1.2, sortKey: ({ newestAt = "" }) => newestAt, cell: (row) => a(Newest, { status: row }) },
  { id: "policy", name: t14.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy || "–" },
  { id: "days", name: t14.days, wide: true, share: 1.4, cell: ({ days }) => a(Marks, { days }) },
  { id: "tested", name: t14.lastTested, wide: true, sortKey: ({ testedAt = "" }) => testedAt, cell: (row) => row.testedAt ? a(Time, { at: row.testedAt }) : isUntested(row) ? t14.never : "–" },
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
  const choices = Object.entries(labels2).map(([value, label]) => ({ value, label, found: matching(statuses, `${toggle(filter, field, "")} ${field}:${value}`).length })).filter(({ value, found }) => found || value === current).map(({ value, label, found }) => ({
    value,
    label: a($, { children: [
      SIGNS[value] ? a(State, { state: SIGNS[value], word: label }) : label,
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
      a(FieldChoices, { statuses, name: text2.columns.state, field: "state", labels: t14.filters }),
      a(FieldChoices, { statuses, name: t14.lastTested, field: "tested", labels: { never: t14.untested } })
    ] }),
    a(Table, { name: t14.parts.vms, columns: columns2(setup), rows, id: ({ project, vm }) => `${project}/${vm}`, empty: a("p", { children: statuses.length ? text2.vms.none : t14.noVms }) }),
    rows.length > 0 && a("ul", { class: "marks key wide", children: Object.entries(t14.marks).map(([mark, label]) => a("li", { children: [
      a("i", { class: mark }),
      " ",
      label
    ] }, mark)) }),
    !filter && a(Command, { line: novacron(allProjects("backup status")) })
  ] });
}

// src/pages/backups/stores.tsx
var t15 = text2.stores;
var TITLE2 = text2.backups.parts.stores;
function StoreState({ store }) {
  if (needsConfirmation(store)) return a(State, { state: "on_hold" });
  if (store.problem) return a(State, { state: "warning", word: t15.problem });
  return store.job ? a(State, { state: "underway", word: t15.jobs[store.job] }) : a(State, { state: "ready", word: store.appendOnly ? t15.isAppendOnly : void 0 });
}
function LastCheck({ store: { results = [] } }) {
  const result = results.find(({ job }) => job === "check");
  return !result ? a($, { children: text2.backups.never }) : result.failure ? a(State, { state: "failed" }) : a(Time, { at: result.endedAt });
}
var size = (value) => value === void 0 ? "–" : bytes(value);
var COLUMNS4 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.2, cell: (row) => a(StoreState, { store: row }) },
  { id: "url", name: t15.url, share: 2.4, wide: true, cell: ({ url }) => a("span", { title: url, children: url }) },
  { id: "backups", name: text2.pages.backups ?? "", number: true, wide: true, share: 0.7, cell: ({ backups }) => count(backups) },
  { id: "used", name: t15.used, number: true, wide: true, share: 0.9, cell: ({ usedBytes }) => size(usedBytes) },
  { id: "free", name: t15.free, number: true, wide: true, share: 0.9, cell: ({ freeBytes }) => size(freeBytes) },
  { id: "checked", name: t15.checked, wide: true, share: 1.1, cell: (row) => a(LastCheck, { store: row }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 2.6,
    cell: (row) => a("span", { class: "actions", children: [
      needsConfirmation(row) && a(AdminButton, { label: t15.confirm, act: () => confirmStore(row) }),
      a(AdminButton, { label: t15.check, act: () => checkStore(row) }),
      a(AdminButton, { label: t15.scan, act: () => scanStore(row) }),
      a(AdminButton, { label: t15.remove, danger: true, act: () => removeStore(row) })
    ] })
  }
];
var Stores = ({ stores: stores2 }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: TITLE2 }),
    a(ActionGroup, { children: a(AdminButton, { label: t15.add, act: addStore }) })
  ] }),
  a(Table, { name: TITLE2, columns: COLUMNS4, rows: stores2 ?? [], id: ({ name = "" }) => name, order: "name", empty: a("p", { children: stores2 ? t15.none : text2.vms.loading }) }),
  stores2?.filter(({ problem }) => problem).slice(SHOWN).map(({ name, problem }) => a("p", { class: "message below", children: [
    name,
    ": ",
    reason(problem)
  ] }, name)),
  a(Command, { line: novacron("store list") })
] });

// src/pages/backups/page.tsx
var t16 = text2.backups;
var TITLE3 = text2.pages.backups ?? "";
function BackupsPage({ names: [part] }) {
  const tabs = session.get()?.project ? ["vms", "deleted", "restores"] : ["vms", "deleted", "policies", "stores", "restores"];
  const tab = tabs.find((id) => id === part) ?? "vms";
  const statuses = useStatuses();
  const setup = useSetup();
  const [title, sign] = statuses ? headline(statuses) : [TITLE3];
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign && a(StateIcon, { state: sign }),
      a(Heading, { title, children: statuses ? a("p", { children: summary(statuses, setup) }) : text2.footer.connecting })
    ] }),
    a(Tasks, { tasks: useTasks(statuses ?? [], setup) }),
    a(Tabs, { label: TITLE3, base: "/backups", current: tab, tabs: tabs.map((id) => [id, t16.parts[id]]) }),
    tab === "vms" && statuses && a(Statuses, { statuses, setup }),
    tab === "deleted" && a(Deleted, {}),
    tab === "policies" && a(Policies, { setup }),
    tab === "stores" && a(Stores, { stores: setup.stores }),
    tab === "restores" && a(Restores, {})
  ] });
}
var countIn = (statuses, ...states) => statuses.filter(({ state: state3 = "" }) => states.includes(state3)).length;
function headline(statuses) {
  const [missing, failed, pending, recent] = ["missing", "failed_test", "pending", "recent"].map((state3) => countIn(statuses, state3));
  if (missing) return [t16.missing(missing), "critical"];
  if (failed) return [t16.failedTests(failed), "critical"];
  if (pending) return [t16.pending(pending), "underway"];
  return recent ? [t16.safe, "done"] : [t16.nothing];
}
function summary(statuses, { stores: stores2 = [] }) {
  const exempt2 = countIn(statuses, "exempt");
  const needed = statuses.length - exempt2;
  const parts = [
    needed && t16.recent(countIn(statuses, "recent", "failed_test"), needed),
    needed && t16.tested(statuses.filter(({ state: state3, testedAt }) => testedAt && state3 !== "exempt").length),
    exempt2 && t16.exempted(exempt2),
    stores2.length && t16.stored(bytes(stores2.reduce((sum2, { usedBytes = 0 }) => sum2 + Number(usedBytes), 0)), stores2.length),
    session.get()?.project && t16.managed
  ];
  return parts.filter(Boolean).join(" · ");
}

// src/pages/cost/money.ts
var moneyInput = (micros3) => micros3 === void 0 ? "" : String(Number(micros3) / 1e6);
var toMicros = (typed = "") => typed.trim() ? String(Math.round(Number(typed) * 1e6)) : void 0;
var moneyField = (message = text2.prices.format) => ({ kind: "price", format: [/^\d{1,12}(\.\d{1,6})?$/, message] });
var date = (month, day, options) => new Date(Date.parse(`${month}-01`) + (day - 1) * 864e5).toLocaleDateString(void 0, { ...options, timeZone: "UTC" });
var monthAndYear = (month) => date(month, 1, { month: "long", year: "numeric" });
var dayName = (month, day) => date(month, day, { month: "short", day: "numeric" });
var daysIn = (month) => new Date(Date.UTC(Number(month.slice(0, 4)), Number(month.slice(5)), 0)).getUTCDate();
var lastDay = (month = "") => dayName(month, daysIn(month));

// src/pages/cost/budget.tsx
var t17 = text2.budgets;
var ownerOf = ({ project, provider }) => project || provider || "";
var ownerPath = (budget) => budget.project ? urlPath`/projects/${budget.project}` : urlPath`/providers/${budget.provider}`;
var budgetField = (budget) => ({ name: "budget", label: t17.field, hint: t17.hint, value: moneyInput(budget?.budgetMicros), ...moneyField(t17.format) });
function changeBudget(budget) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t17.title(ownerOf(budget)),
        verb: text2.form.save,
        fields: [budgetField(budget)],
        command: (v) => novacron(budget.project ? "project update" : "provider update", [ownerOf(budget)], { budget: v.budget?.trim() || "none" }),
        run: (v) => change("PATCH", `/v1${ownerPath(budget)}`, { budget: { budgetMicros: toMicros(v.budget) } }),
        children: a("p", { children: [
          t17.taken,
          ": ",
          t17.until(money(budget.takenMicros), lastDay(budget.month)),
          ". ",
          t17.effect
        ] })
      }
    )
  );
}
var ChangeBudget = ({ budget }) => hasRole("admin", "cluster") ? a("button", { type: "button", onClick: () => changeBudget(budget), children: t17.change }) : null;
function BudgetBar({ budget }) {
  if (budget?.budgetMicros === void 0) return a("small", { children: t17.none });
  const [limit, spent2, taken2] = [Number(budget.budgetMicros), Number(budget.spentMicros ?? 0), Number(budget.takenMicros ?? 0)];
  const parts = { spent: Math.min(spent2, limit), taken: Math.min(taken2, limit) - Math.min(spent2, limit), over: taken2 - limit };
  const label = t17.bar(money(spent2), money(taken2), money(limit));
  return a("span", { class: "budget", role: "img", "aria-label": label, title: label, children: Object.entries(parts).map(([style, amount2]) => amount2 > 0 && a("span", { class: style, style: { width: `${100 * amount2 / Math.max(limit, taken2)}%` } }, style)) });
}
function BudgetSection({ budget, costLabel }) {
  if (!budget?.month) return null;
  const limited = budget.budgetMicros !== void 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t17.section }),
      a(ActionGroup, { children: a(AdminButton, { label: t17.change, act: () => changeBudget(budget) }) })
    ] }),
    a(
      Facts,
      {
        of: [
          [t17.field, limited ? money(budget.budgetMicros) : t17.none],
          [t17.share, limited && a(BudgetBar, { budget })],
          [t17.spent, money(budget.spentMicros)],
          [t17.taken, t17.until(money(budget.takenMicros), lastDay(budget.month))],
          [t17.next, money(budget.takenNextMonthMicros)],
          [t17.label, costLabel]
        ]
      }
    )
  ] });
}

// src/pages/cost/budgets.tsx
var t18 = text2.budgets;
var useProjects = () => useFetch("/v1/projects?page.pageSize=1000", REFRESH).value?.projects ?? [];
var useProviders = () => useFetch(session.get()?.project ? void 0 : "/v1/providers?page.pageSize=1000", REFRESH).value?.providers ?? [];
var budgetsOf = (owners) => owners.flatMap(({ budget }) => budget ?? []);
var amount = (id, name) => ({
  id,
  name,
  number: true,
  wide: id !== "takenMicros",
  sortKey: (row) => Number(row[id] ?? 0),
  cell: (row) => money(row[id])
});
var COLUMNS5 = [
  { id: "name", name: text2.columns.name, share: 1.2, sortKey: ownerOf, cell: (row) => a("a", { href: ownerPath(row), children: ownerOf(row) }) },
  amount("spentMicros", t18.spent),
  amount("takenMicros", t18.taken),
  amount("takenNextMonthMicros", t18.next),
  { id: "share", name: t18.share, share: 1.6, wide: true, cell: (row) => a(BudgetBar, { budget: row }) },
  { id: "budget", name: t18.budget, number: true, sortKey: ({ budgetMicros }) => Number(budgetMicros ?? -1), cell: ({ budgetMicros }) => budgetMicros && money(budgetMicros) },
  { id: "actions", name: text2.operations.actions, share: 0.7, cell: (row) => a(AdminButton, { label: text2.vm.change, act: () => changeBudget(row) }) }
];
function Budgets() {
  const owners = { projects: budgetsOf(useProjects()), providers: budgetsOf(useProviders()) };
  return a($, { children: [
    a("p", { class: "hint lead", children: t18.what }),
    Object.entries(owners).map(
      ([id, rows]) => rows.length > 0 && a("section", { children: [
        a("h2", { children: text2.pages[id] }),
        a(Table, { secondary: true, name: text2.pages[id] ?? "", columns: COLUMNS5, rows, id: ownerOf, order: "name" })
      ] }, id)
    )
  ] });
}

// src/act/price.tsx
var t19 = text2.prices;
var number = (typed = "") => typed.trim() ? Number(typed) : void 0;
var hostFields = (price2) => [
  { name: "purchase", label: t19.purchase, ...moneyField(), value: moneyInput(price2.purchaseMicros), path: "purchaseMicros" },
  { name: "monthly", label: t19.monthly, ...moneyField(), hint: t19.monthlyHint, value: moneyInput(price2.monthlyMicros), path: "monthlyMicros" },
  { name: "years", label: t19.years, kind: "number", value: price2.years?.toString(), placeholder: "5" },
  { name: "watts", label: t19.watts, kind: "number", value: price2.watts?.toString() },
  { name: "bought", label: t19.bought, format: [/^\d{4}-\d\d-\d\d$/, t19.boughtFormat], value: price2.boughtAt?.slice(0, 10), path: "boughtAt" }
];
function setHostPrices(prices) {
  const hosts3 = prices.map(({ host }) => host);
  openDialog(
    a(
      ActionDialog,
      {
        title: t19.setTitle(hosts3),
        verb: text2.form.save,
        fields: hostFields(prices.length === 1 && prices[0] || {}),
        command: ({ purchase, years, bought, watts, monthly: monthly2 }) => novacron("price host", hosts3, { purchase, years, bought, watts, monthly: monthly2 }),
        run: (v, typed) => change("POST", "/v1/prices/hosts", {
          hosts: hosts3,
          purchaseMicros: toMicros(v.purchase),
          years: number(v.years),
          // An unchanged date keeps its time of day.
          boughtAt: typed.bought?.trim() ? `${typed.bought.trim()}T00:00:00Z` : void 0,
          watts: number(v.watts),
          monthlyMicros: toMicros(v.monthly)
        }),
        children: a("p", { children: t19.setEffect })
      }
    )
  );
}
function removeHostPrice({ host }) {
  openDialog(
    a(ActionDialog, { title: t19.removeTitle(host), verb: t19.remove, danger: true, command: () => novacron("price host", [host], { remove: true }), run: () => change("POST", "/v1/prices/hosts", { hosts: [host], remove: true }), children: a("p", { children: t19.removeEffect }) })
  );
}
function setPowerPrice(microsPerKwh) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t19.powerTitle,
        verb: text2.form.save,
        fields: [{ name: "price", label: t19.kwh, ...moneyField(), hint: t19.kwhHint, value: moneyInput(microsPerKwh), path: "microsPerKwh" }],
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
        title: t19.correctTitle(provider),
        verb: text2.form.save,
        fields: [
          { name: "extra", label: t19.extra, kind: "select", options: [["disk", t19.disk], ["address", t19.address], ["egress", t19.egress]], value: "disk" },
          { name: "price", label: t19.amount, ...moneyField(), hint: text2.providers.priceHint, path: "micros" }
        ],
        command: ({ extra: extra2, price: price2 }) => novacron(`price ${extra2}`, [provider, price2 ? `${price2}${extra2 === "address" ? "/h" : ""}` : "none"]),
        run: ({ extra: extra2, price: price2 }) => change("POST", urlPath`/v1/providers/${provider}:setExtraPrice`, { extra: extra2, micros: toMicros(price2) }),
        children: a("p", { children: t19.correctEffect })
      }
    )
  );
}
var doubtsOf = ({ tariffs = [] }) => tariffs.flatMap(({ region, doubt }) => doubt ? `${region}: ${doubt}` : []);
function acceptPrices(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t19.acceptTitle(name), verb: t19.accept, command: () => novacron("provider update", [name]), run: () => change("PATCH", urlPath`/v1/providers/${name}`), children: [
      a("p", { children: [
        doubtsOf(provider).join("; "),
        "."
      ] }),
      a("p", { children: t19.acceptEffect })
    ] })
  );
}

// src/pages/cost/compare.tsx
var t20 = text2.prices;
var place = ({ provider, region, hosts: hosts3 = [] }) => provider ? `${provider}/${region}` : t20.ownHosts(hosts3);
var COLUMNS6 = [
  { id: "place", name: t20.place, share: 1.6, cell: (row) => a("span", { title: row.hosts?.join(", "), children: place(row) }) },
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
  const input = (name, label, placeholder) => a("label", { children: [
    label,
    " ",
    a("input", { class: "short", placeholder, value: typed[name], onInput: (event) => setTyped({ ...typed, [name]: event.currentTarget.value }) })
  ] });
  return a("section", { class: "compare", children: [
    a("header", { children: [
      a("h2", { children: t20.compare }),
      input("vcpus", text2.columns.cpus),
      input("gib", text2.providers.gib),
      input("where", t20.countries, text2.create.any)
    ] }),
    error !== void 0 && !value && a("p", { class: "wrong", children: errorMessage(error) }),
    value && a(Table, { secondary: true, name: t20.compare, columns: COLUMNS6, rows: value.quotes ?? [], id: (row) => `${place(row)} ${row.hosts?.[0]}`, empty: a("p", { children: t20.noQuotes }) }),
    value?.omitted && a("p", { class: "hint below", children: [
      t20.omitted,
      ": ",
      value.omitted.join("; ")
    ] }),
    a(Command, { line: novacron("price compare", [], { vcpus, memory: `${memoryMib}M`, where }) })
  ] });
}

// src/pages/cost/prices.tsx
var t21 = text2.prices;
var Prices = () => a($, { children: [
  a(OwnHosts, {}),
  a(Tariffs, {}),
  a(Compare, {})
] });
var HOSTS = [
  { id: "host", name: text2.columns.host, sortKey: ({ host }) => host, cell: ({ host }) => a("a", { href: urlPath`/hosts/${host}`, children: host }) },
  { id: "purchase", name: t21.purchase, share: 1.4, wide: true, cell: ({ purchaseMicros, years = 0 }) => purchaseMicros && t21.over(roundMoney(purchaseMicros), years) },
  { id: "watts", name: t21.watts, share: 0.5, number: true, wide: true, cell: ({ watts }) => watts },
  { id: "other", name: t21.monthly, share: 1.2, number: true, wide: true, cell: ({ monthlyMicros }) => monthlyMicros && money(monthlyMicros) },
  { id: "month", name: text2.columns.month, share: 0.9, number: true, sortKey: ({ microsPerHour }) => Number(microsPerHour ?? 0), cell: (row) => row.priced ? monthly(row.microsPerHour) : a("small", { children: t21.unpriced }) },
  { id: "example", name: t21.example, number: true, wide: true, cell: (row) => row.priced && perHour(row.exampleMicrosPerHour) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      row.priced && a(AdminButton, { danger: true, label: t21.remove, act: () => removeHostPrice(row) }),
      a(AdminButton, { label: t21.set, act: () => setHostPrices([row]) })
    ] })
  }
];
function OwnHosts() {
  const { value } = useFetch("/v1/prices/hosts", { kinds: ["host", "host price", "power price"] });
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const rows = value?.hosts ?? [];
  const picked = rows.filter(({ host }) => chosen.has(host));
  const power = value?.powerMicrosPerKwh;
  const admin = hasRole("admin", "cluster");
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t21.hosts }),
      a(ActionGroup, { children: [
        value && a(AdminButton, { label: t21.power(power ? unitPrice(power) : ""), act: () => setPowerPrice(power) }),
        picked.length > 0 && a(AdminButton, { label: t21.setMany(picked.length), act: () => setHostPrices(picked) })
      ] }),
      !admin && power && t21.power(unitPrice(power))
    ] }),
    a("p", { class: "hint", children: t21.hostsHint }),
    a(Table, { secondary: true, name: t21.hosts, columns: HOSTS, rows, id: ({ host }) => host, order: "host", selection: admin ? { chosen, choose } : void 0, empty: value && a("p", { children: text2.hosts.none }) })
  ] });
}
var extra = (id, field) => ({
  id,
  name: t21[id],
  number: true,
  wide: id !== "disk",
  share: 1.2,
  cell: (row) => row.corrected?.includes(id) ? a("b", { title: t21.corrected, children: unitPrice(row[field]) }) : unitPrice(row[field])
});
var place2 = ({ provider, region }) => `${provider.name}/${region}`;
var TARIFFS = [
  { id: "region", name: text2.providers.region, share: 1.4, sortKey: place2, cell: (row) => a("a", { href: urlPath`/providers/${row.provider.name}`, children: place2(row) }) },
  { id: "percent", name: t21.adjusted, share: 0.7, number: true, wide: true, cell: ({ provider: { pricePercent = 0 } }) => pricePercent !== 0 && `${pricePercent > 0 ? "+" : ""}${pricePercent} %` },
  extra("disk", "diskMicrosPerGibMonth"),
  extra("address", "addressMicrosPerHour"),
  extra("egress", "egressMicrosPerGib"),
  { id: "stopped", name: t21.stopped, share: 1.2, wide: true, cell: ({ stopped = "" }) => t21.stoppedWords[stopped] },
  { id: "actions", name: text2.operations.actions, share: 0.6, cell: ({ provider }) => a(AdminButton, { label: t21.correct, act: () => setExtraPrice(provider.name ?? "") }) }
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
      a(AdminButton, { label: t21.accept, act: () => acceptPrices(provider) })
    ] }, provider.name)),
    a("p", { class: "hint", children: t21.tariffsHint }),
    a(Table, { secondary: true, name: text2.pages.providers ?? "", columns: TARIFFS, rows, id: place2, order: "region" })
  ] });
}

// src/pages/cost/rows.ts
var t22 = text2.cost;
var GROUPINGS = ["provider", "project", "label"];
var isCurrent = ({ month, months }) => month === (months?.at(-1) ?? month);
function rowName(row, by) {
  if (row.unused) return t22.unused;
  if (by === "provider") return row.provider || t22.own;
  if (by === "label") return row.labelKey ? `${row.labelKey}=${row.labelValue ?? ""}` : t22.unlabelled;
  return row.deleted ? t22.deleted(row.project ?? "") : row.project ?? "";
}
var spent = (row, day = 0) => Number((day ? row.dayMicros?.[day - 1] : row.totalMicros) ?? 0);
var expected = (row, day = 0) => day ? spent(row, day) + Number(row.expectedDayMicros?.[day - 1] ?? 0) : Number(row.expectedMicros ?? 0);
var sum = (rows, amount2) => rows.reduce((total, row) => total + amount2(row), 0);

// src/pages/cost/csv.ts
var HEAD = ["month", "project", "provider", "region", "label_key", "label_value", "own_hosts", "rented", "total", "expected", "currency"];
var quote = (value = "") => `"${value.replace(/(^|;)(?=[\t\r\n]|[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;
var decimal = (micros3 = "0") => micros3.padStart(7, "0").replace(/\d{6}$/, ".$&");
async function downloadCsv(month) {
  const { costs = [], currency } = await get(`/v1/costs?by=account&month=${month}`);
  const lines2 = costs.map((row) => [
    ...[month, row.unused ? "(unused)" : row.project, row.provider, row.region, row.labelKey, row.labelValue].map(quote),
    ...[row.ownMicros, row.rentedMicros, row.totalMicros, row.expectedMicros].map(decimal),
    quote(currency)
  ]);
  const file = new Blob([HEAD, ...lines2].map((cells) => `${cells.join(",")}\r
`), { type: "text/csv" });
  const link3 = Object.assign(document.createElement("a"), { href: URL.createObjectURL(file), download: `cost-${month}.csv` });
  link3.click();
  setTimeout(() => URL.revokeObjectURL(link3.href), 6e4);
}

// src/pages/cost/days.tsx
var t23 = text2.cost;
var COLOURS = 5;
var LABEL_DAYS = 4;
function toSeries(rows, by) {
  const grey = (row) => row.unused || by === "provider" && !row.provider || by === "label" && !row.labelKey;
  const one = (row, colour) => ({ name: rowName(row, by), colour, rows: [row] });
  const all = rows.filter((row) => spent(row) || expected(row)).sort((a4, b) => Number(b.unused ?? 0) - Number(a4.unused ?? 0) || expected(b) - expected(a4));
  const coloured = all.filter((row) => !grey(row));
  const rest = coloured.length > COLOURS ? coloured.splice(COLOURS - 1) : [];
  return [
    ...all.filter(grey).map((row) => one(row, row.unused ? "series-unused" : "series-own")),
    ...coloured.map((row, index) => one(row, `series-${index + 1}`)),
    ...rest.length ? [{ name: t23.others(rest.length), colour: `series-${COLOURS}`, rows: rest }] : []
  ];
}
function moveFocus(event) {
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
    const label = t23.dayAmount(dayName(month, day), money(totals[day - 1]), today > 0 && day >= today);
    return a("button", { type: "button", title: label, "aria-label": label, "aria-pressed": day === chosen, tabIndex: day === (chosen || today || 1) ? 0 : -1, onClick: () => setQuery({ day: day === chosen ? "" : String(day) }), children: series.flatMap((one) => [segment("spent", one, sum(one.rows, (row) => spent(row, day))), segment("ahead", one, sum(one.rows, (row) => expected(row, day) - spent(row, day)))]) }, day);
  };
  const onAxis = (day) => day === today ? a("b", { children: t23.today }) : day % 7 === 1 && (!today || Math.abs(day - today) > LABEL_DAYS) && dayName(month, day);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t23.days }),
      a(Choices, { name: t23.stack, choices: GROUPINGS.map((value) => ({ value, label: t23.groupings[value] })), current: by, choose: (by2) => setQuery({ by: by2 }) }),
      a("ul", { class: "legend", children: series.map(({ name, colour, rows: rows2 }) => a("li", { style: { "--colour": `var(--${colour})` }, children: [
        name,
        " ",
        a("b", { children: roundMoney(sum(rows2, (row) => expected(row, chosen))) })
      ] }, colour)) })
    ] }),
    a("div", { class: "days", role: "group", "aria-label": t23.days, onKeyDown: moveFocus, children: days.map(bar) }),
    a("div", { class: "dates", "aria-hidden": "true", children: days.map((day) => a("span", { children: onAxis(day) }, day)) }),
    by === "label" && rows?.every(({ labelKey }) => !labelKey) && a("p", { class: "hint", children: t23.labelHint })
  ] });
}

// src/pages/cost/decisions.tsx
var t24 = text2.decisions;
var SHOWN2 = 3;
var NEARLY = 0.8;
var link2 = (label, address2) => a("a", { class: "button", href: address2, children: label });
var mostTaken = (budget) => Math.max(Number(budget.takenMicros ?? 0), Number(budget.takenNextMonthMicros ?? 0));
var share = (budget) => budget.budgetMicros === void 0 || !mostTaken(budget) ? 0 : mostTaken(budget) / Number(budget.budgetMicros);
function aboutBudget(budget) {
  const [name, taken2, limit, over] = [ownerOf(budget), money(mostTaken(budget)), money(budget.budgetMicros), share(budget) > 1];
  const use = mostTaken(budget) > Number(budget.takenMicros ?? 0) ? t24.useNext(taken2, limit) : t24.use(taken2, limit, lastDay(budget.month));
  return {
    id: ownerPath(budget),
    level: over ? "critical" : "warning",
    title: over ? t24.exceeded(name) : t24.taken(name, percent(Math.floor(100 * share(budget)), 100)),
    effect: `${use} ${over ? t24.over : t24.nearly}`,
    actions: a($, { children: [
      a(ChangeBudget, { budget }),
      budget.project ? link2(t24.showVms, `/vms?q=project:${budget.project}&order=-cost`) : link2(text2.problems.open, ownerPath(budget))
    ] })
  };
}
var aboutDoubts = (provider) => ({
  id: `prices ${provider.name}`,
  level: "warning",
  title: t24.doubted(provider.name ?? ""),
  effect: t24.doubts(doubtsOf(provider)),
  actions: hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => acceptPrices(provider), children: text2.prices.accept })
});
function Decisions({ unpriced }) {
  const providers = useProviders();
  const budgets = budgetsOf([...useProjects(), ...providers]).filter((budget) => share(budget) >= NEARLY);
  const all = [...budgets.sort((a4, b) => share(b) - share(a4)).map(aboutBudget), ...providers.filter((provider) => doubtsOf(provider).length).map(aboutDoubts)];
  if (unpriced) all.push({ id: "hosts", level: "info", title: t24.unpriced(unpriced), effect: t24.unpricedEffect, actions: link2(t24.showPrices, "/cost/prices") });
  if (!all.length) return null;
  return a("ul", { class: "problems", "aria-label": t24.label, children: all.slice(0, SHOWN2).map(({ id, level, title, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
    a(StateIcon, { state: level }),
    a("div", { children: [
      a("h2", { children: title }),
      a("p", { children: effect })
    ] }),
    a(ActionGroup, { children: actions2 })
  ] }, id)) });
}

// src/pages/cost/tables.tsx
var t25 = text2.cost;
var DEAREST = 6;
function CostTable({ costs, by, day }) {
  const rows = costs.costs ?? [];
  const title = day ? t25.on(t25.groups[by], dayName(costs.month, day)) : t25.groups[by];
  const current = isCurrent(costs);
  const showsBudgets = current && !day && by === "project";
  const name = (row) => by === "project" && !row.unused && !row.deleted ? a("a", { href: urlPath`/projects/${row.project}`, children: row.project }) : a("span", { title: rowName(row, by), children: rowName(row, by) });
  const amounts = (id, name2, amount2) => ({ id, name: name2, number: true, cell: (row) => money(amount2(row, day)), total: money(sum(rows, (row) => amount2(row, day))) });
  const budgets = [
    { id: "share", name: text2.budgets.share, share: 1.3, wide: true, cell: ({ unused, deleted, budget }) => !unused && !deleted && a(BudgetBar, { budget }) },
    { id: "budget", name: text2.budgets.budget, number: true, share: 0.8, wide: true, cell: ({ budget }) => budget?.budgetMicros && roundMoney(budget.budgetMicros) }
  ];
  const columns5 = [
    { id: "name", name: t25.groupings[by], share: 1.7, cell: name, total: t25.columns.total },
    amounts("spent", current ? t25.columns.soFar : t25.columns.cost, spent),
    ...current ? [amounts("expected", t25.columns.expected, expected)] : [],
    ...showsBudgets ? budgets : []
  ];
  return a("section", { children: [
    a("h2", { children: title }),
    a(Table, { secondary: true, name: title, columns: columns5, rows, id: (row) => rowName(row, by) }),
    showsBudgets && a("p", { class: "hint wide", children: t25.rentedOnly })
  ] });
}
function DearestVms() {
  const rows = useCosts({ by: "vm", limit: String(DEAREST) }).value;
  const cached = useRows(vms);
  const uses = usageByVm(useFetch(vms.complete && cached.length <= USAGE_VMS_MAX ? "/v1/use/vms" : void 0, { pollMs: 6e4 }).value?.uses);
  const use = (row) => {
    const vm = cached.find(({ project, name }) => project === row.project && name === row.vm);
    return vm && uses.size > 0 && a(CpuUse, { vm, uses });
  };
  const columns5 = [
    { id: "vm", name: text2.columns.name, share: 1.5, cell: ({ project, vm }) => a("a", { href: urlPath`/vms/${project}/${vm}`, title: text2.palette.vm(project), children: vm }) },
    { id: "month", name: text2.columns.month, number: true, cell: ({ microsPerHour }) => monthly(microsPerHour) },
    { id: "use", name: text2.columns.use, share: 1.4, cell: use }
  ];
  return a("section", { children: [
    a("h2", { children: t25.dearest }),
    a(Table, { secondary: true, name: t25.dearest, columns: columns5, rows: rows?.costs ?? [], id: ({ project, vm }) => `${project}/${vm}`, empty: rows && a("p", { children: t25.noVms }) }),
    a("p", { class: "below", children: a("a", { href: "/vms?order=-cost", children: t25.allVms }) })
  ] });
}

// src/pages/cost/summary.tsx
var t26 = text2.cost;
function Summary({ costs }) {
  const { month } = costs;
  const [askedBy, askedDay] = [useQuery("by"), Number(useQuery("day"))];
  const by = GROUPINGS.find((id) => id === askedBy) ?? "provider";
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
        day > 0 && a("button", { type: "button", onClick: () => setQuery({ day: "" }), children: t26.wholeMonth }),
        a("button", { type: "button", onClick: () => void downloadCsv(month).catch((error) => showNotice(errorMessage(error))), children: t26.download })
      ] })
    ] }) : a("p", { class: "hint", children: !current ? t26.emptyMonth : session.get()?.project ? t26.emptyMember : t26.emptyAdmin }),
    !day && a(Command, { line: novacron("cost list", [], { month }) })
  ] });
}

// src/pages/cost/page.tsx
var t27 = text2.cost;
var TITLE4 = text2.pages.cost ?? "";
function CostPage({ names: [part] }) {
  const tabs = session.get()?.project ? ["summary", "budgets"] : ["summary", "budgets", "prices"];
  const tab = tabs.find((id) => id === part) ?? "summary";
  const month = useQuery("month");
  const { value: costs, error } = useCosts({ month, by: "project", days: String(tab === "summary") }, true);
  const { value: now } = useCosts({ by: "provider" }, true);
  const shown = month || now?.month || "";
  const before = now?.months?.[now.months.indexOf(shown) - 1];
  return a("div", { class: "cost", children: [
    a("div", { class: "verdict", children: [
      a(Heading, { title: costs ? headline2(costs) : TITLE4, children: [
        costs ? a(About, { costs, before }) : error === void 0 ? text2.footer.connecting : errorMessage(error),
        error !== void 0 && !costs && month && a("a", { href: "/cost", children: t27.current })
      ] }),
      tab === "summary" && now?.months?.includes(shown) && a(MonthSwitch, { month: shown, months: now.months })
    ] }),
    a(Tabs, { label: TITLE4, base: "/cost", current: tab, tabs: tabs.map((id) => [id, t27.parts[id]]) }),
    tab === "budgets" ? a(Budgets, {}) : tab === "prices" ? a(Prices, {}) : costs && a(Summary, { costs })
  ] });
}
function headline2(costs) {
  const [amount2, month] = [isCurrent(costs) ? costs.expectedMicros : costs.totalMicros, monthName(costs.month)];
  if (!Number(amount2 ?? 0)) return t27.free(month);
  return isCurrent(costs) ? `${text2.overview.expected(roundMoney(amount2), month)}.` : t27.spent(roundMoney(amount2), month);
}
function About({ costs, before }) {
  const previous = useCosts(before ? { month: before, by: "provider" } : void 0).value;
  const project = session.get()?.project;
  const parts = [
    isCurrent(costs) && Number(costs.expectedMicros) && t27.soFar(roundMoney(costs.totalMicros)),
    previous && Number(previous.totalMicros) && t27.before(roundMoney(previous.totalMicros), monthName(previous.month)),
    project ? t27.countedIn(project) : t27.counted
  ];
  return a("p", { children: parts.filter(Boolean).join(" · ") });
}
function MonthSwitch({ month, months }) {
  const step = (label, sign, to) => a("button", { type: "button", class: "quiet", "aria-label": label, disabled: !to, onClick: () => setQuery({ month: to === months.at(-1) ? "" : to ?? "", day: "" }), children: sign });
  const at = months.indexOf(month);
  return a("div", { class: "month", children: [
    step(t27.earlier, "‹", months[at - 1]),
    a("b", { "aria-live": "polite", children: monthAndYear(month) }),
    step(t27.later, "›", months[at + 1])
  ] });
}

// src/pages/create/command.ts
var lines = (typed = "") => typed.split(/[\n,]/).map((line) => line.trim()).filter(Boolean);
var unless = (defaultValue, value = "") => value === defaultValue ? "" : value;
var createCommand2 = (v) => novacron("vm create", [v.name], {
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
  until: v.until,
  "deletion-protection": v.protected,
  failover: unless("stay", v.failover),
  "run-policy": unless("on_failure", v.runPolicy),
  "failover-priority": v.priority,
  pool: v.pool,
  host: v.host,
  "host-label": lines(v.hostLabels),
  where: words(v.countries),
  attested: words(v.attested),
  latency: words(v.latency),
  near: lines(v.near),
  "apart-from": lines(v.apartFrom),
  domain: v.domain,
  scoring: unless("spread", v.scoring),
  rent: v.price && `${v.price}/h`,
  provider: v.price && v.provider,
  region: v.price && v.region,
  stopped: v.stopped === "true"
});

// src/pages/vm/devices.ts
var t28 = text.devices;
var deviceFields = ({ firmware, tpm, diskBus } = {}) => [
  { name: "firmware", label: t28.firmware, kind: "select", options: t28.firmwares, value: firmware || "bios" },
  { name: "diskBus", label: t28.diskBus, kind: "select", options: t28.buses, value: diskBus || "virtio" },
  { name: "tpm", label: t28.tpm, kind: "check", value: tpm ? "true" : "" }
];
var toDevices = ({ firmware, diskBus, tpm }) => ({ firmware, diskBus, tpm: tpm === "true" });

// src/pages/create/fields.ts
var f = text.create.fields;
var named = (rows) => rows.map(({ name = "" }) => [name, name]);
var any = ["", text.create.any];
function groups2({ projects, images, hosts: hosts3, providers, project, image }) {
  const pools = [...new Set(hosts3.flatMap((host) => host.pools ?? []))].sort();
  return [
    {
      id: "what",
      title: "",
      fields: [
        { name: "name", label: text.columns.name, required: true, placeholder: "web" },
        { name: "project", label: text.columns.project, kind: "select", options: named(projects), value: project },
        { name: "image", label: f.image, kind: "select", options: [["", text.create.choose], ...named(images)], required: true, value: image },
        { name: "vcpus", label: f.vcpus, kind: "number", required: true, value: "2" },
        { name: "memory", label: f.memory, kind: "size", required: true, value: "2G", path: "memoryMib" },
        { name: "rootDisk", label: f.rootDisk, kind: "size", placeholder: f.rootDiskHint, path: "rootDiskMib" },
        { name: "sshKeys", label: f.sshKeys, kind: "keys", hint: f.sshKeysHint, path: "userData" },
        { name: "until", label: f.until, hint: f.untilHint, format: [/^(\d{1,6}(\.\d+)?[smhd]|\d{4}-.+)$/, text.form.noEnd] }
      ]
    },
    {
      id: "more",
      title: text.create.more,
      fields: [
        { name: "network", label: f.network, hint: f.networkHint, placeholder: "nat", path: "nics" },
        { name: "disks", label: f.disks, hint: f.disksHint, placeholder: "100G" },
        ...deviceFields(),
        { name: "labels", label: f.labels, kind: "area", hint: f.labelsHint, path: "spec.labels" },
        { name: "userData", label: f.userData, kind: "area", hint: f.userDataHint },
        { name: "protected", label: f.protected, kind: "check", path: "deletionProtection" },
        { name: "stopped", label: f.stopped, kind: "check" }
      ]
    },
    {
      id: "failing",
      title: text.create.failing,
      fields: [
        { name: "failover", label: f.failover, kind: "select", options: text.create.failovers, value: "stay" },
        { name: "runPolicy", label: f.runPolicy, kind: "select", options: text.create.runPolicies, value: "on_failure" },
        { name: "priority", label: f.priority, kind: "number", hint: f.priorityHint, path: "failoverPriority" }
      ]
    },
    {
      id: "where",
      title: text.create.where,
      fields: [
        { name: "countries", label: f.countries, hint: f.countriesHint },
        { name: "attested", label: f.attested, hint: f.attestedHint },
        { name: "latency", label: f.latency, kind: "area", hint: f.latencyHint, format: MILLISECONDS, path: "latencyMs" },
        { name: "pool", label: f.pool, kind: "select", options: [["", f.noPool], ...pools.map((pool) => [pool, pool])] },
        { name: "host", label: f.host, kind: "select", options: [any, ...named(hosts3)], path: "spec.host" },
        { name: "hostLabels", label: f.hostLabels, kind: "area", hint: f.labelsHint },
        { name: "near", label: f.near, kind: "area", hint: f.labelsHint },
        { name: "apartFrom", label: f.apartFrom, kind: "area", hint: f.labelsHint },
        { name: "domain", label: f.domain, hint: f.domainHint },
        { name: "scoring", label: f.scoring, kind: "select", options: text.create.scorings, value: "spread" }
      ]
    },
    {
      id: "rent",
      title: text.create.rent,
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
function toSpec(v) {
  const spec = {
    vcpus: Number(v.vcpus) || 0,
    memoryMib: toMib(v.memory ?? "") || 0,
    image: v.image,
    rootDiskMib: ifFilled(toMib(v.rootDisk ?? ""), v.rootDisk),
    disks: ifFilled((v.disks ?? "").split(/[\s,]+/).filter(Boolean).map((size3) => ({ sizeMib: toMib(size3) || 0 })), v.disks),
    nics: ifFilled((v.network ?? "").split(/[\s,]+/).filter(Boolean).map((network) => ({ network })), v.network),
    ...toDevices(v),
    labels: fromLines(v.labels),
    userData: userData(v),
    deletionProtection: v.protected === "true",
    failover: v.failover,
    runPolicy: v.runPolicy,
    failoverPriority: ifFilled(Number(v.priority), v.priority),
    pool: v.pool,
    host: v.host,
    until: until(v.until),
    placement: {
      hostLabels: fromLines(v.hostLabels),
      near: fromLines(v.near),
      apartFrom: fromLines(v.apartFrom),
      domain: v.domain,
      scoring: v.scoring,
      // During an upgrade, an older node refuses these fields even if they are empty.
      countries: ifFilled(words(v.countries), v.countries),
      attested: ifFilled(words(v.attested), v.attested),
      latencyMs: ifFilled(fromMilliseconds(v.latency), v.latency)
    },
    rent: ifFilled({ priceMaxMicrosPerHour: String(Math.round(Number(v.price) * 1e6)), provider: v.provider, region: v.region }, v.price)
  };
  return spec;
}

// src/pages/create/plan.tsx
var t29 = text2.create;
var DEBOUNCE_MS = 300;
var SHOWN3 = 12;
function toPlan(vm) {
  return vm?.violations?.length ? { error: new ApiError(400, vm.message ?? "", [{ fieldViolations: vm.violations }]) } : { vm };
}
function usePlan(values) {
  const [plan, setPlan] = s({});
  y(() => {
    if (!values.image) return setPlan({});
    const end = new AbortController();
    const timer = setTimeout(() => {
      post("/v1/vms:plan", { vms: [{ name: values.name || "new", project: values.project, spec: toSpec(values) }] }, end.signal).then(
        ({ vms: vms3 }) => setPlan(toPlan(vms3?.[0])),
        (error) => end.signal.aborted || setPlan({ error })
      );
    }, DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  }, [JSON.stringify(values)]);
  return plan;
}
function PlanPanel({ plan: { vm, error }, image, rents: rents2, budget }) {
  const hosts3 = useCandidates(vm?.hosts ?? [], rents2);
  return a("aside", { class: "plan", "aria-label": t29.plan, "aria-live": "polite", children: [
    a("h2", { children: t29.plan }),
    !image && a("p", { class: "hint", children: t29.planHint }),
    error !== void 0 && a("p", { class: "wrong", children: error instanceof ApiError && Object.keys(error.fields).length ? t29.planFields : errorMessage(error) }),
    vm && a(PlanResult, { vm }),
    rents2 && budget?.budgetMicros && a("p", { class: "lead", children: text2.budgets.left(budget.project ?? "", money(Math.max(0, Number(budget.budgetMicros) - Number(budget.takenMicros ?? 0)))) }),
    a(LimitsLink, { message: [vm?.message ?? "", ...error instanceof ApiError ? Object.values(error.fields) : []].join(" ") }),
    a(Candidates, { hosts: hosts3.slice(0, SHOWN3), chosen: vm?.host }),
    hosts3.length > SHOWN3 && a("p", { class: "hint", children: t29.moreHosts(hosts3.length - SHOWN3) })
  ] });
}
function LimitsLink({ message }) {
  const project = /(?:not offered to|over the budget of) project ([a-z0-9-]+)/.exec(message)?.[1];
  if (!project || !hasRole("admin", "cluster")) return null;
  return a("p", { children: a("a", { href: urlPath`/projects/${project}`, children: t29.openProject(project) }) });
}
function PlanResult({ vm }) {
  if (vm.action === "refused") return a("p", { class: "wrong", children: formatMessage(vm.message) });
  if (vm.action !== "create") return a("p", { class: "wrong", children: t29.exists(vm.name ?? "") });
  const rental = vm.rental;
  return a("p", { class: "answer", children: [
    a(StateIcon, { state: vm.host || !vm.message ? "done" : "warning" }),
    a("span", { children: [
      vm.host ? t29.goesTo(vm.host) : formatMessage(vm.message) || t29.fine,
      vm.costMicrosPerHour && ` ${text2.budgets.price(monthly(vm.costMicrosPerHour))}`,
      rental && a("small", { children: text2.candidates.rent(rental.machine ?? "", perHour(rental.priceMicrosPerHour)) })
    ] })
  ] });
}

// src/pages/create/page.tsx
var t30 = text.create;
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
  const all = groups2({ projects: projects ?? [{ name: first }], images: own2, hosts: machines, providers, project: first, image: defaultImage });
  const fields5 = all.flatMap((group) => group.fields);
  const values = filled(fields5, typed);
  const mostUsed = own2.reduce((a4, b) => (a4?.vms ?? -1) >= (b.vms ?? 0) ? a4 : b, void 0)?.name;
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
    if (!allValid(fields5, values)) return;
    setBusy(true);
    try {
      await change("POST", urlPath`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" });
      discard();
      navigate(urlPath`/vms/${values.project}/${values.name}`);
    } catch (reason2) {
      setSubmitError(reason2);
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
    a(Heading, { title: t30.title, within: [text.pages.vms ?? "", "/vms"] }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: all, values, input }),
        submitError !== void 0 && a("p", { class: "wrong", role: "alert", children: errorMessage(submitError, fields5.map(({ name, path: path6 }) => path6 ?? name)) || t30.fixFields }),
        a("div", { class: "buttons", children: a("button", { class: "main", disabled: busy || blocker !== void 0, title: blocker, children: busy ? text.form.busy : t30.verb }) }),
        a(Command, { line: createCommand2(values) })
      ] }),
      a("div", { children: [
        a(PlanPanel, { plan, image: values.image, rents: Boolean(values.price), budget: projects?.find(({ name }) => name === project)?.budget }),
        a("section", { class: "import", children: [
          a("h2", { children: t30.import }),
          a("p", { class: "hint", children: t30.importHint }),
          a(Command, { line: "novacron vm import web.ova --dry-run" })
        ] })
      ] })
    ] })
  ] });
}

// src/pages/events/page.tsx
var t31 = text.events;
var KINDS = ["vm", "host", "node", "image", "project", "credential", "setting", "alert", "backup", "store", "provider", "territory", "location"];
function EventsPage() {
  const [kind, name, by] = [useQuery("kind"), useQuery("name"), useQuery("by")];
  const field = (id, label, value) => a("input", { type: "search", "aria-label": label, placeholder: label, value, onChange: (event) => setQuery({ [id]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: text.pages.events ?? "" }),
    a("div", { class: "toolbar", children: [
      field("name", t31.name, name),
      field("by", t31.by, by),
      a(Choices, { name: t31.kind, current: kind, choices: KINDS.map((value) => ({ value, label: value })), choose: (value) => setQuery({ kind: value === kind ? "" : value }) }),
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
var t32 = text2.images;
function AddImage() {
  const id = j();
  const [disk, setDisk] = s();
  const [sent, setSent] = s();
  const end = _(new AbortController());
  y(() => () => end.current.abort(), []);
  return a(
    ActionDialog,
    {
      title: t32.add,
      verb: disk ? t32.upload : t32.addEmpty,
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "debian" },
        { name: "project", label: text2.columns.project, hint: t32.projectHint }
      ],
      command: ({ name, project }) => novacron("image create", [name], { ...disk ? { disk: disk.name } : { from: "debian:13" }, project }),
      run: async ({ name, project }) => {
        await post("/v1/images", { name, project, mutation: { validateOnly: true } });
        const uploaded = disk && await uploadDisk(disk, setSent, end.current.signal);
        await change("POST", "/v1/images", { name, project, origin: disk?.name ?? t32.empty, ...uploaded });
      },
      children: [
        a("p", { children: t32.addHint }),
        a("div", { class: "field", children: [
          a("label", { for: id, children: t32.disk }),
          a("input", { id, type: "file", "aria-describedby": `${id}-hint`, onChange: (event) => setDisk(event.currentTarget.files?.[0]) }),
          a("p", { class: "hint", id: `${id}-hint`, children: t32.diskHint })
        ] }),
        disk && sent !== void 0 && a(Meter, { label: t32.sent, part: sent, whole: disk.size, caption: text2.overview.of(bytes(sent), bytes(disk.size)) })
      ]
    }
  );
}

// src/pages/images/page.tsx
var t33 = text2.images;
var c3 = text2.columns;
function remove({ id, name, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t33.deleteTitle(name),
        verb: text2.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("image delete", [name], { project }),
        run: () => change("DELETE", urlPath`/v1/images/${id}`),
        children: a("p", { children: t33.deleteEffect })
      }
    )
  );
}
var COLUMNS7 = [
  { id: "name", name: c3.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c3.project, share: 1, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t33.all },
  { id: "size", name: t33.size, number: true, share: 0.8, sortKey: ({ diskMib = 0 }) => diskMib, cell: ({ diskMib }) => diskMib ? mib(diskMib) : "–" },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`image:${name}`)}`, children: vms3 }) },
  { id: "copies", name: t33.copies, share: 1.2, wide: true, cell: ({ holders }) => holders?.join(", ") },
  { id: "origin", name: t33.origin, share: 2.4, wide: true, cell: ({ origin }) => a("span", { class: "reason", title: origin, children: origin }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.9,
    cell: (image) => hasRole("operator", image.project ? "anywhere" : "cluster") && a("button", { type: "button", class: "small danger-text", disabled: Boolean(image.vms), title: image.vms ? t33.inUse : void 0, onClick: () => remove(image), children: text2.form.delete })
  }
];
function Images() {
  const { value } = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image", "vm"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.images ?? []).filter((image) => matchesFilter(parts, { words: [image.name, image.project || t33.all, image.holders?.join(" "), image.origin, image.id].join(" ").toLowerCase(), fields: { project: image.project } }));
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.images ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => openDialog(a(AddImage, {})), children: t33.add })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t33.filter }),
      rows.length === value?.images?.length && a(Command, { line: novacron("image list") })
    ] }),
    a(Table, { name: text2.pages.images ?? "", columns: COLUMNS7, rows, id: ({ id = "" }) => id, order: "name", empty: value && a("p", { children: value.images?.length ? text2.vms.none : t33.none }) })
  ] });
}

// src/pages/policies/page.tsx
var t34 = text2.policies;
var fields3 = (policy) => [
  { name: "name", label: text2.columns.name, required: true, value: policy.name, path: "migrationPolicy" },
  { name: "project", label: text2.columns.project, value: policy.project, hint: t34.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: text2.create.fields.labelsHint },
  { name: "bandwidth", label: t34.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), hint: t34.bandwidthHint, path: "bandwidthMibPerSecond" },
  { name: "downtime", label: t34.downtime, kind: "number", value: String(policy.downtimeMs || ""), hint: t34.downtimeHint, path: "downtimeMs" },
  { name: "connections", label: t34.connections, kind: "number", value: String(policy.connections || "") },
  { name: "whenSilent", label: t34.whenUnresponsive, kind: "select", options: t34.unresponsiveOptions, value: policy.whenSilent || "stay" },
  { name: "neverSlowDown", label: t34.neverSlowDown, kind: "check", value: policy.neverSlowDown ? "true" : "" }
];
var seconds = (ms) => ms && Math.ceil(Number(ms) / 1e3);
function set(policy = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: policy.name ? t34.change(policy.name) : t34.add,
        verb: text2.form.save,
        fields: fields3(policy),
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
    a(ActionDialog, { title: t34.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("migration-policy delete", [name]), run: () => change("DELETE", urlPath`/v1/migration-policies/${name}`), children: a("p", { children: t34.deleteEffect }) })
  );
}
var COLUMNS8 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: t34.applies, share: 1.8, cell: ({ project, labels: labels2 }) => a($, { children: [
    project || t34.all,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "bandwidth", name: t34.bandwidth, number: true, wide: true, cell: ({ bandwidthMibPerSecond }) => bandwidthMibPerSecond || t34.unlimited },
  { id: "downtime", name: t34.downtime, number: true, wide: true, cell: ({ downtimeMs }) => downtimeMs || 300 },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (policy) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => set(policy), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => remove2(policy), children: text2.form.delete })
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
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => set(), children: t34.add }),
        children: t34.what
      }
    ),
    a(Table, { name: text2.pages.policies ?? "", columns: COLUMNS8, rows: value?.migrationPolicies ?? [], id: ({ name = "" }) => name, order: "name", empty: value && a("p", { children: t34.none }) }),
    a(Command, { line: novacron("migration-policy list") })
  ] });
}

// src/pages/pools/page.tsx
var t35 = text2.pools;
var used = ({ sizeMib = "0", freeMib }) => freeMib === void 0 || !Number(sizeMib) ? void 0 : 1 - Number(freeMib) / Number(sizeMib);
var Used = ({ share: share2 }) => share2 === void 0 ? a($, { children: "–" }) : a("span", { class: "full-of", children: [
  a(Bar, { share: share2 }),
  a("span", { children: percent(share2, 1) })
] });
var columns3 = (guests) => [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "used", name: t35.used, sortKey: (pool) => used(pool) ?? 0, cell: (pool) => a(Used, { share: used(pool) }) },
  { id: "free", name: t35.free, number: true, sortKey: ({ freeMib = "0" }) => Number(freeMib), cell: ({ freeMib }) => freeMib ? mib(freeMib) : "–" },
  { id: "size", name: t35.size, number: true, wide: true, sortKey: ({ sizeMib = "0" }) => Number(sizeMib), cell: ({ sizeMib }) => sizeMib ? mib(sizeMib) : "–" },
  { id: "booked", name: t35.allocated, number: true, wide: true, sortKey: ({ bookedMib = "0" }) => Number(bookedMib), cell: ({ bookedMib }) => a("span", { title: t35.allocatedHint, children: mib(bookedMib) }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ name }) => guests.get(name) ?? 0, cell: ({ name }) => guests.get(name) ?? 0 },
  {
    id: "hosts",
    name: t35.reached,
    share: 3,
    wide: true,
    sortKey: ({ hosts: hosts3 = [] }) => hosts3.length,
    cell: ({ hosts: hosts3 = [] }) => a("span", { class: "reason", title: hosts3.join(", "), children: [
      t35.hosts(hosts3.length),
      " ",
      hosts3.map((host) => a("a", { href: urlPath`/hosts/${host}`, children: [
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
    a(Heading, { title: text2.pages.pools ?? "", children: t35.what }),
    a(Table, { name: text2.pages.pools ?? "", columns: columns3(guests), rows: value?.pools ?? [], id: ({ id }) => id, order: "name", empty: value && a("p", { children: t35.none }) }),
    a(Command, { line: novacron("pool list") })
  ] });
}

// src/ui/merge.ts
var displayValue = ({ options, kind, value = "" }, typed = value) => kind === "check" ? typed === "true" ? text.merge.on : text.merge.off : options?.find(([option]) => option === typed)?.[1] ?? (typed || text.merge.nothing);
function saveWithMerge({ shown, read, fields: fields5, send }) {
  let base = shown;
  return async (_2, typed) => {
    for (; ; ) {
      try {
        return void await send(base, filled(fields5(base), typed));
      } catch (error) {
        if (!(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
      }
      const now = await read();
      const before = new Map(fields5(base).map(({ name, value = "" }) => [name, value]));
      const conflicts = fields5(now).filter(({ name, value = "" }) => name in typed && value !== before.get(name) && value !== typed[name]);
      base = now;
      if (conflicts.length) throw new Error([...conflicts.map((field) => text.merge.both(field.label, displayValue(field), displayValue(field, typed[field.name]))), text.merge.again].join(" "));
    }
  };
}

// src/pages/projects/limits.tsx
var t36 = text2.projects;
var size2 = (typed = "") => typed.trim() ? String(toMib(typed)) : void 0;
var price = (micros3) => Number(micros3 ?? 0) ? String(Number(micros3) / 1e6) : "";
var micros = (price2 = "") => String(Math.round(Number(price2) * 1e6));
var fields4 = ({ quota = {}, offers: offers2 = {}, isolated, budget, costLabel }) => [
  { name: "vms", label: text2.pages.vms ?? "", kind: "number", value: quota.vms },
  { name: "vcpus", label: text2.columns.cpus, kind: "number", value: quota.vcpus },
  { name: "memory", label: text2.columns.memory, kind: "size", value: quota.memoryMib && sizeInput(quota.memoryMib), path: "memoryMib" },
  { name: "disk", label: text2.overview.disk, kind: "size", value: quota.diskMib && sizeInput(quota.diskMib), path: "diskMib" },
  { name: "operations", label: text2.pages.operations ?? "", kind: "number", value: quota.operations },
  budgetField(budget),
  { name: "costLabel", label: text2.budgets.label, value: costLabel, hint: text2.budgets.labelHint },
  { name: "bridges", label: t36.bridges, value: offers2.bridges?.join(" "), hint: t36.wordsHint },
  { name: "pools", label: text2.pages.pools ?? "", value: offers2.pools?.join(" ") },
  { name: "hostLabels", label: t36.hostLabels, value: offers2.hostLabels?.join(" ") },
  { name: "isolated", label: t36.isolated, kind: "check", value: isolated ? "true" : "" }
];
var rentFields = (providers, { offers: offers2 = {} }) => providers.flatMap((provider) => {
  const offer = offers2.providers?.find((offer2) => offer2.provider === provider);
  return [
    { name: `vm ${provider}`, label: t36.rentVm(provider), kind: "price", value: price(offer?.vmPriceMaxMicrosPerHour) },
    { name: `all ${provider}`, label: t36.rentAll(provider), kind: "price", value: price(offer?.priceMaxMicrosPerHour) }
  ];
});
var rents = (providers, v) => providers.flatMap((provider) => {
  const [vm, all] = [v[`vm ${provider}`], v[`all ${provider}`]];
  return vm || all ? [{ provider, vmPriceMaxMicrosPerHour: micros(vm || all), priceMaxMicrosPerHour: micros(all || vm) }] : [];
});
var cli = ({ provider, vmPriceMaxMicrosPerHour, priceMaxMicrosPerHour }) => `${provider}=${price(vmPriceMaxMicrosPerHour)}/h,${price(priceMaxMicrosPerHour)}/h`;
var costChanges = ({ budget, costLabel = "" }, v) => ({
  budget: toMicros(v.budget) === budget?.budgetMicros ? void 0 : v.budget?.trim(),
  costLabel: v.costLabel === costLabel ? void 0 : v.costLabel?.trim()
});
function costOptions(project, v) {
  const { budget, costLabel } = costChanges(project, v);
  return { budget: budget === "" ? "none" : budget, "cost-label": costLabel === "" ? "none" : costLabel };
}
function update(providers, project, v) {
  const { budget, costLabel } = costChanges(project, v);
  return change("PATCH", urlPath`/v1/projects/${project.name}`, {
    budget: budget === void 0 ? void 0 : { budgetMicros: toMicros(budget) },
    costLabel,
    etag: project.etag,
    isolated: v.isolated === "true",
    quota: { vms: v.vms || void 0, vcpus: v.vcpus || void 0, memoryMib: size2(v.memory), diskMib: size2(v.disk), operations: v.operations || void 0 },
    offers: { bridges: words(v.bridges), pools: words(v.pools), hostLabels: words(v.hostLabels), providers: rents(providers, v) }
  });
}
function Limits({ project, providers }) {
  const name = project.name ?? "";
  const [save] = s(
    () => saveWithMerge({
      shown: project,
      read: () => get(urlPath`/v1/projects/${name}`),
      fields: (row) => [...fields4(row), ...rentFields(providers, row)],
      send: (row, values) => update(providers, row, values)
    })
  );
  return a(
    ActionDialog,
    {
      title: t36.limitsTitle(name),
      verb: text2.form.save,
      fields: fields4(project),
      groups: providers.length ? [{ id: "rent", title: t36.renting, fields: rentFields(providers, project) }] : [],
      command: (v) => novacron("project update", [name], {
        vms: v.vms || "unlimited",
        vcpus: v.vcpus || "unlimited",
        memory: v.memory || "unlimited",
        disk: v.disk || "unlimited",
        operations: v.operations || "unlimited",
        bridge: v.bridges ? words(v.bridges) : "none",
        pool: v.pools ? words(v.pools) : "none",
        "host-label": v.hostLabels ? words(v.hostLabels) : "none",
        rent: rents(providers, v).length ? rents(providers, v).map(cli) : "none",
        ...costOptions(project, v),
        isolated: String(v.isolated === "true")
      }),
      run: save,
      children: a("p", { children: t36.emptyHint })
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
var t37 = text2.locks;
function release({ name = "", project, fence, owner = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t37.releaseTitle(name),
        verb: t37.release,
        danger: true,
        command: () => novacron("lock release", [name, fence], { project: inProject(project) }),
        run: () => change("POST", urlPath`/v1/projects/${project}/locks/${name}` + ":release", { fence }),
        children: a("p", { children: t37.releaseEffect(owner) })
      }
    )
  );
}
var COLUMNS9 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "owner", name: t37.owner, sortKey: ({ owner = "" }) => owner, cell: ({ owner }) => owner },
  { id: "left", name: t37.left, cell: ({ leftMs }) => formatDuration(Number(leftMs ?? 0)) },
  { id: "waiters", name: t37.waiters, wide: true, cell: ({ waiters }) => waiters?.join(", ") },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (lock) => hasRole("operator") && a("button", { type: "button", class: "small danger-text", onClick: () => release(lock), children: t37.release })
  }
];
function Locks({ project }) {
  const locks = useFetch(urlPath`/v1/projects/${project}/locks` + "?page.pageSize=1000", { kinds: ["lock"] }).value?.locks ?? [];
  if (!locks.length) return null;
  return a("section", { children: [
    a("h2", { children: t37.title }),
    a(Table, { secondary: true, name: t37.title, columns: COLUMNS9, rows: locks, id: ({ name = "" }) => name, order: "name" })
  ] });
}

// src/pages/projects/detail.tsx
var t38 = text2.projects;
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
    a(ActionDialog, { title: t38.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("project delete", [name]), run, children: a("p", { children: t38.deleteEffect }) })
  );
}
function ProjectPage({ names: [name = ""] }) {
  const { value: project, error } = useFetch(urlPath`/v1/projects/${name}`, { kinds: ["project", "vm"], pollMs: 6e4, showsError: true });
  const members = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"] });
  const within = [text2.pages.projects ?? "", "/projects"];
  if (!project) return a(Heading, { title: name, within, children: placeholderText(error, t38.missing) });
  const { usage = {}, quota = {}, offers: offers2 = {} } = project;
  const own2 = (members.value?.credentials ?? []).filter((credential) => credential.project === name);
  const actions2 = hasRole("admin", "cluster") && a($, { children: [
    a("button", { type: "button", onClick: () => changeLimits(project), children: t38.limits }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(project.vms), title: project.vms ? t38.notEmpty : void 0, onClick: () => remove3(name), children: text2.form.delete })
  ] });
  return a($, { children: [
    a(Heading, { title: name, within, actions: actions2, children: a("a", { href: `/vms?q=${encodeURIComponent(`project:${name}`)}`, children: text2.hosts.vms(project.vms ?? 0) }) }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t38.uses }),
        KINDS2.map(([field, label, format2]) => a(Meter, { label, part: Number(usage[field] ?? 0), whole: Number(quota[field] ?? 0), caption: quota[field] ? text2.overview.of(format2(usage[field]), format2(quota[field])) : t38.noLimit(format2(usage[field])) }, field))
      ] }),
      a("section", { children: [
        a("h2", { children: t38.offers }),
        a("p", { class: "hint", children: t38.offersHint }),
        a(
          Facts,
          {
            of: [
              [t38.isolated, project.isolated && text2.vm.yes],
              [t38.bridges, offers2.bridges?.join(", ")],
              [text2.pages.pools ?? "", offers2.pools?.join(", ")],
              [t38.hostLabels, offers2.hostLabels?.join(", ")],
              [text2.pages.providers ?? "", offers2.providers?.map((offer) => t38.rent(offer.provider ?? "", perHour(offer.priceMaxMicrosPerHour))).join(", ")]
            ]
          }
        )
      ] }),
      a(BudgetSection, { budget: project.budget, costLabel: project.costLabel })
    ] }),
    hasRole("admin") && a("section", { children: [
      a("header", { children: [
        a("h2", { children: t38.members }),
        a("button", { type: "button", class: "small", onClick: () => createCredential(name), children: text2.access.add })
      ] }),
      a(CredentialTable, { rows: own2 })
    ] }),
    a(Locks, { project: name }),
    a(Command, { line: novacron("project get", [name]) })
  ] });
}

// src/pages/projects/page.tsx
var t39 = text2.projects;
var of = (used2, limit) => limit ? text2.overview.of(used2, limit) : used2;
var COLUMNS10 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/projects/${name}`, children: name }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text2.columns.cpus, number: true, sortKey: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text2.columns.memory, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text2.overview.disk, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) }
];
function create2() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t39.add,
        verb: t39.add,
        fields: [{ name: "name", label: text2.columns.name, required: true }],
        command: ({ name }) => novacron("project create", [name]),
        run: ({ name }) => change("POST", "/v1/projects", { name }),
        children: a("p", { children: t39.what })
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
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: create2, children: t39.add })
      }
    ),
    a(Table, { name: text2.pages.projects ?? "", columns: COLUMNS10, rows: value?.projects ?? [], id: ({ name = "" }) => name, order: "name" }),
    a(Command, { line: novacron("project list") })
  ] });
}

// src/act/provider.tsx
var t40 = text2.providers;
var path4 = (provider) => urlPath`/v1/providers/${provider.name}`;
var micros2 = (dollars2 = "") => String(Math.round(Number(dollars2) * 1e6));
var bytes2 = (typed = "") => btoa(String.fromCharCode(...new TextEncoder().encode(typed)));
var dollars = (micros3 = "0") => String(Number(micros3) / 1e6);
var limits = ({ vcpusMax, priceMaxMicrosPerHour }) => [
  { name: "vcpusMax", label: t40.vcpusMax, kind: "number", required: true, value: vcpusMax === void 0 ? "" : String(vcpusMax) },
  { name: "priceMax", label: t40.priceMax, kind: "number", required: true, value: priceMaxMicrosPerHour && dollars(priceMaxMicrosPerHour), path: "priceMaxMicrosPerHour" }
];
var credentials = [
  { name: "credentials", label: t40.credentials, kind: "file", hint: t40.credentialsHint },
  { name: "profile", label: t40.profile, hint: t40.profileHint }
];
var command3 = (verb, name, v, more = {}) => novacron(`provider ${verb}`, [name], { ...more, credentials: v.credentials && "FILE", profile: v.profile, "vcpus-max": v.vcpusMax, "price-max": v.priceMax && `${v.priceMax}/h` });
function addProvider() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t40.add,
        verb: t40.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "kind", label: t40.kind, kind: "select", options: t40.kinds, value: "aws" },
          ...credentials,
          { name: "regions", label: t40.regions, hint: t40.regionsHint },
          { name: "endpoint", label: t40.endpoint, hint: t40.endpointHint },
          ...limits({})
        ],
        command: (v) => command3("create", v.name || "NAME", v, { kind: v.kind, region: v.regions?.split(/[\s,]+/).filter(Boolean), endpoint: v.endpoint }),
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
        children: a("p", { children: t40.addEffect })
      }
    )
  );
}
function changeProvider(provider) {
  const name = provider.name ?? "";
  const fields5 = (row) => [...limits(row), ...credentials];
  const read = () => get(path4(provider));
  openDialog(
    a(
      ActionDialog,
      {
        title: t40.changeTitle(name),
        verb: text2.form.save,
        fields: fields5(provider),
        command: (v) => command3("update", name, v),
        run: saveWithMerge({
          shown: provider,
          read,
          fields: fields5,
          send: ({ etag }, v) => change("PATCH", path4(provider), {
            etag,
            vcpusMax: Number(v.vcpusMax),
            priceMaxMicrosPerHour: micros2(v.priceMax),
            credentials: bytes2(v.credentials),
            profile: v.profile
          })
        }),
        children: a("p", { children: t40.changeEffect })
      }
    )
  );
}
function adjustPrices(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t40.adjustTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [{ name: "percent", label: t40.percent, kind: "number", required: true, value: String(provider.pricePercent ?? 0), hint: t40.percentHint }],
        command: ({ percent: percent2 }) => novacron("price adjust", [provider.name], { percent: percent2 }),
        run: ({ percent: percent2 }) => change("POST", `${path4(provider)}:adjustPrices`, { percent: Number(percent2) })
      }
    )
  );
}
function setCurrency({ code, dollarMicros }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t40.currency,
        verb: text2.form.save,
        fields: [
          { name: "code", label: t40.code, required: true, value: code, hint: t40.codeHint },
          { name: "dollar", label: t40.dollar, kind: "number", required: true, value: dollars(dollarMicros), hint: t40.dollarHint, path: "dollarMicros" }
        ],
        command: ({ code: code2, dollar }) => novacron("price currency", [code2], { dollar }),
        run: async ({ code: code2 = "", dollar }) => {
          await change("POST", "/v1/currency", { code: code2, dollarMicros: micros2(dollar) });
          setPriceCurrency(code2.toUpperCase());
        },
        children: a("p", { children: t40.currencyEffect })
      }
    )
  );
}
function setPrice(provider, { region = "", machine = "", priceMicrosPerHour }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t40.priceTitle(machine),
        verb: text2.form.save,
        fields: [{ name: "price", label: t40.price, kind: "number", value: priceMicrosPerHour && dollars(priceMicrosPerHour), hint: t40.priceHint, path: "priceMicrosPerHour" }],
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
        title: t40.mapTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [
          { name: "image", label: text2.columns.image, required: true },
          { name: "region", label: t40.region, required: true, value: provider.zones?.[0]?.region },
          { name: "called", label: t40.called, hint: t40.calledHint }
        ],
        command: ({ image, region, called }) => novacron("provider map-image", [provider.name, image], { region, id: called || "none" }),
        run: ({ image, region, called }) => change("POST", `${path4(provider)}:mapImage`, { image, region, called })
      }
    )
  );
}
function confirmProvider(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t40.confirmTitle(name), verb: t40.confirm, danger: true, confirm: name, command: () => novacron("provider confirm", [name]), run: () => change("POST", `${path4(provider)}:confirm`), children: a("p", { children: t40.confirmEffect }) })
  );
}
function removeProvider(provider) {
  const name = provider.name ?? "";
  const run = async () => {
    await change("DELETE", path4(provider));
    showNotice(t40.removed(name));
    navigate("/providers");
  };
  openDialog(
    a(ActionDialog, { title: t40.removeTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("provider delete", [name]), run, children: a("p", { children: t40.removeEffect }) })
  );
}

// src/pages/providers/detail.tsx
var t41 = text2.providers;
var ZONES = [
  { id: "zone", name: t41.zone, sortKey: ({ zone = "" }) => zone, cell: ({ zone, host }) => a("a", { href: urlPath`/hosts/${host}`, children: zone }) },
  { id: "region", name: t41.region, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "state", name: text2.columns.state, cell: ({ status }) => a(State, { state: status }) },
  { id: "types", name: t41.types, number: true, wide: true, cell: ({ machineTypes }) => count(machineTypes) },
  { id: "priced", name: t41.priced, wide: true, cell: ({ pricedAt }) => a(Time, { at: pricedAt }) }
];
var offers = (provider) => [
  { id: "machine", name: t41.machine, share: 1.5, sortKey: ({ machine = "" }) => machine, cell: ({ machine, arm, shared }) => a($, { children: [
    machine,
    " ",
    a("small", { children: [arm && "ARM", shared && t41.shared].filter(Boolean).join(", ") })
  ] }) },
  { id: "region", name: t41.region, wide: true, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "cpus", name: text2.columns.cpus, number: true, share: 0.7, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus }) => vcpus },
  { id: "memory", name: text2.columns.memory, number: true, sortKey: ({ memoryMib = 0 }) => memoryMib, cell: ({ memoryMib }) => mib(memoryMib) },
  { id: "cost", name: t41.hourly, number: true, share: 1.3, sortKey: ({ priceMicrosPerHour }) => Number(priceMicrosPerHour ?? 0), cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perHour(priceMicrosPerHour) : t41.unknown },
  { id: "month", name: t41.month, number: true, wide: true, cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perMonth(priceMicrosPerHour) : "" },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (offer) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setPrice(provider, offer), children: t41.setPrice })
  }
];
function ProviderPage({ names: [name = ""] }) {
  const { value: provider, error } = useFetch(urlPath`/v1/providers/${name}`, { kinds: ["provider", "region", "vm"], pollMs: 6e4, showsError: true });
  const within = [text2.pages.providers ?? "", "/providers"];
  if (!provider) return a(Heading, { title: name, within, children: placeholderText(error, t41.missing) });
  const cost2 = Number(provider.priceMicrosPerHour ?? 0);
  const limit = Number(provider.priceMaxMicrosPerHour ?? 0);
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions2, { provider }), children: [
      a(State, { state: provider.status }),
      a("span", { children: t41.total(perHour(cost2), perMonth(cost2)) })
    ] }),
    provider.message && a("p", { class: "message", children: provider.message }),
    a("div", { class: "two", children: [
      a("div", { children: [
        a("section", { children: [
          a("h2", { children: t41.limits }),
          a(Meter, { label: t41.cost, part: cost2, whole: limit, caption: text2.overview.of(perHour(cost2), perHour(limit)) }),
          a(Meter, { label: text2.columns.cpus, part: provider.vcpus ?? 0, whole: provider.vcpusMax ?? 0, caption: text2.overview.of(count(provider.vcpus), count(provider.vcpusMax)) })
        ] }),
        a(BudgetSection, { budget: provider.budget })
      ] }),
      a("section", { children: [
        a("h2", { children: t41.account }),
        a(
          Facts,
          {
            of: [
              [t41.kind, provider.kind],
              [text2.columns.name, provider.account],
              [t41.machines, count(provider.machines)],
              [t41.foreign, provider.foreign],
              [t41.endpoint, provider.endpoint],
              [t41.percent, provider.pricePercent && `${provider.pricePercent} %`],
              [t41.entered, a(Time, { at: provider.credentialsAt })],
              [text2.pages.images ?? "", provider.images?.map(({ image, called, region }) => `${image} = ${called} (${region})`).join(", ")]
            ]
          }
        )
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: t41.zones }),
      a(Table, { secondary: true, name: t41.zones, columns: ZONES, rows: provider.zones ?? [], id: ({ host = "" }) => host, order: "zone" })
    ] }),
    a(Offers, { name }),
    a(Command, { line: novacron("provider get", [name]) })
  ] });
}
function Actions2({ provider }) {
  return a($, { children: [
    provider.status === "on_hold" && a("button", { type: "button", class: "main", onClick: () => confirmProvider(provider), children: t41.confirm }),
    a("button", { type: "button", onClick: () => changeProvider(provider), children: t41.change }),
    a("button", { type: "button", onClick: () => adjustPrices(provider), children: t41.adjust }),
    a("button", { type: "button", onClick: () => mapImage(provider), children: t41.map }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(provider.machines), title: provider.machines ? t41.inUse : void 0, onClick: () => removeProvider(provider), children: text2.form.delete })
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
      a("h2", { children: t41.offers }),
      a("label", { children: [
        text2.columns.cpus,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: vcpus, onInput: (event) => setVcpus(event.currentTarget.value) })
      ] }),
      a("label", { children: [
        t41.gib,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: gib, onInput: (event) => setGib(event.currentTarget.value) })
      ] })
    ] }),
    a(Table, { secondary: true, name: t41.offers, columns: columns5, rows: value?.offers ?? [], id: ({ region, machine }) => `${region}/${machine}`, empty: value && a("p", { children: t41.noOffers }) })
  ] });
}

// src/pages/providers/page.tsx
var t42 = text2.providers;
var cost = ({ priceMicrosPerHour = "0" }) => Number(priceMicrosPerHour);
var COLUMNS11 = [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/providers/${name}`, children: name }) },
  { id: "state", name: text2.columns.state, sortKey: ({ status = "" }) => status, cell: ({ status }) => a(State, { state: status }) },
  { id: "kind", name: t42.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind }) => kind },
  { id: "machines", name: t42.machines, number: true, share: 0.8, sortKey: ({ machines = 0 }) => machines, cell: ({ machines }) => count(machines) },
  { id: "cpus", name: text2.columns.cpus, number: true, wide: true, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus, vcpusMax }) => text2.overview.of(count(vcpus), count(vcpusMax)) },
  { id: "cost", name: t42.cost, number: true, share: 1.2, sortKey: cost, cell: (row) => perHour(cost(row)) },
  { id: "month", name: t42.month, number: true, wide: true, cell: (row) => perMonth(cost(row)) },
  { id: "most", name: t42.most, number: true, wide: true, cell: ({ priceMaxMicrosPerHour }) => perHour(priceMaxMicrosPerHour) }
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
            t42.currency,
            ": ",
            currency.code
          ] }),
          a("button", { type: "button", class: "main", "data-key": "c", onClick: addProvider, children: t42.add })
        ] }),
        children: rows.length > 0 && t42.total(perHour(total), perMonth(total))
      }
    ),
    key && key.status !== "ready" && a("p", { class: "message", children: [
      t42.key[key.status ?? ""],
      " ",
      a("a", { href: "/settings/secrets", children: t42.keyLink })
    ] }),
    a(Table, { name: text2.pages.providers ?? "", columns: COLUMNS11, rows, id: ({ id = "" }) => id, order: "-cost", empty: value && a("p", { children: t42.none }) }),
    a(Command, { line: novacron("provider list") })
  ] });
}

// src/pages/settings/nodes.tsx
var t43 = text2.nodes;
function transferLeader({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t43.leadTitle(name),
        verb: t43.lead,
        command: () => novacron("cluster transfer-leader", [name]),
        run: async () => {
          const { leader } = await post("/v1/cluster:transferLeader", { node: name });
          showNotice(t43.leads(leader ?? name));
        },
        children: a("p", { children: t43.leadEffect })
      }
    )
  );
}
function remove4({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t43.removeTitle(name), verb: t43.remove, danger: true, confirm: name, command: () => novacron("cluster remove", [name]), run: () => change("DELETE", urlPath`/v1/cluster/nodes/${name}`), children: a("p", { children: t43.removeEffect }) })
  );
}
var isUnreachable = (node) => unreachableNodes(cluster.get()).includes(node);
var COLUMNS12 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.3, cell: (row) => isUnreachable(row) ? a(State, { state: "silent", word: row.silentMs && t43.silent(formatDuration(Number(row.silentMs))) }) : a(State, { state: row.role }) },
  { id: "behind", name: t43.behind, number: true, wide: true, cell: ({ behind }) => behind === void 0 ? "–" : count(behind) },
  { id: "disk", name: text2.overview.disk, number: true, share: 0.7, wide: true, cell: ({ diskUsedPercent }) => percent(diskUsedPercent ?? 0, 100) },
  { id: "address", name: t43.address, share: 1.5, wide: true, cell: ({ apiAddress }) => apiAddress },
  { id: "version", name: t43.version, share: 0.7, wide: true, cell: ({ version }) => version },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.6,
    cell: (row) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      row.role === "voter" && !isUnreachable(row) && a("button", { type: "button", class: "small", onClick: () => transferLeader(row), children: t43.lead }),
      row.role !== "leader" && a("button", { type: "button", class: "small danger-text", onClick: () => remove4(row), children: t43.remove })
    ] })
  }
];
function Nodes() {
  const clusterInfo = useCell(cluster);
  const undrivenHosts = (clusterInfo?.nodes ?? []).flatMap((node) => Object.entries(node.hostsNotTakenUp ?? {}).map(([host, reason2]) => t43.undrivenHost(node.name ?? "", host, reason2)));
  return a($, { children: [
    a("p", { class: "hint", children: clusterInfo?.fromLeader ? t43.tolerance(clusterInfo.losable ?? 0) : t43.leaderless }),
    undrivenHosts.map((line) => a("p", { class: "message", children: line }, line)),
    a(Table, { name: text2.settings.parts.nodes, columns: COLUMNS12, rows: clusterInfo?.nodes ?? [], id: ({ id = "" }) => id, order: "name" }),
    a(Command, { line: novacron("cluster status") }),
    a("p", { class: "hint", children: [
      t43.backup,
      " ",
      a("a", { href: "/access", children: t43.join })
    ] }),
    a(Command, { line: novacron("cluster backup", [], { out: "novacron.backup" }) })
  ] });
}

// src/pages/settings/places.tsx
var t44 = text2.places;
var PATHS = { territory: "/v1/territories", location: "/v1/locations" };
var pathOf = (kind, name) => PATHS[kind] + urlPath`/${name}`;
var nameField = (kind, name) => name ? [] : [{ name: "name", label: text2.columns.name, required: true, path: kind }];
function setTerritory({ name, countries = [] }) {
  const changes = (v) => {
    const typed = words(v.countries?.toUpperCase());
    return { add: typed.filter((code) => !countries.includes(code)), remove: countries.filter((code) => !typed.includes(code)) };
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: name ? t44.changeTerritory(name) : t44.newTerritory,
        verb: text2.form.save,
        fields: [...nameField("territory", name), { name: "countries", label: t44.countries, kind: "area", required: true, hint: t44.countriesHint, value: countries.join(" "), path: "add" }],
        command: (v) => novacron("territory set", [name ?? v.name], changes(v)),
        run: (v) => change("POST", pathOf("territory", name ?? v.name), changes(v)),
        children: name && a("p", { children: t44.territoryEffect })
      }
    )
  );
}
function setLocation({ name, at = "", address: address2 = "", roundTrips = [] }) {
  const overrides = Object.fromEntries(roundTrips.filter(({ source }) => source === "set").map(({ from, ms = 0 }) => [from, ms]));
  const changes = (v) => {
    const ms = fromMilliseconds(v.ms);
    return { at: v.at === at ? void 0 : v.at, address: v.address === address2 ? void 0 : v.address, ms, unset: Object.keys(overrides).filter((from) => !(from in ms)) };
  };
  const command5 = (v) => {
    const { at: at2, address: address3, unset } = changes(v);
    return novacron("location set", [name ?? v.name], { at: at2 === "" ? "none" : at2, address: address3 === "" ? "none" : address3, ms: [...words(v.ms), ...unset.map((from) => `${from}-`)] });
  };
  const fields5 = [
    ...nameField("location", name),
    { name: "at", label: t44.at, hint: t44.atHint, value: at },
    { name: "address", label: text2.columns.address, hint: t44.addressHint, value: address2 },
    { name: "ms", label: t44.overrides, kind: "area", hint: t44.overridesHint, format: MILLISECONDS, value: toLines(overrides) }
  ];
  openDialog(a(ActionDialog, { title: name ? t44.changeLocation(name) : t44.newLocation, verb: text2.form.save, fields: fields5, command: command5, run: (v) => change("POST", pathOf("location", name ?? v.name), changes(v)) }));
}
function remove5(kind, name) {
  openDialog(
    a(ActionDialog, { title: t44.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron(`${kind} delete`, [name]), run: () => change("DELETE", pathOf(kind, name)), children: a("p", { children: t44.deleteEffect }) })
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
      a(AdminButton, { danger: true, label: text2.form.delete, act: () => remove5(kind, row.name) })
    ] })
  }
];
var clipped = (all = "") => a("span", { title: all, children: all });
var TERRITORIES = columns4("territory", setTerritory, [{ id: "countries", name: t44.countries, share: 5, wide: true, cell: ({ countries }) => clipped(countries?.join(" ")) }]);
var LOCATIONS = columns4("location", setLocation, [
  { id: "at", name: t44.at, wide: true, cell: ({ at }) => at },
  { id: "address", name: text2.columns.address, share: 1.2, wide: true, cell: ({ address: address2 }) => address2 },
  { id: "trips", name: t44.roundTrips, share: 2.8, wide: true, cell: ({ roundTrips }) => clipped(roundTrips?.map(({ from, ms = 0, source }) => t44.roundTrip(from, ms, source)).join(", ")) }
]);
function Places() {
  const territories = useFetch(PATHS.territory, { kinds: ["territory"] }).value;
  const locations = useFetch(PATHS.location, { kinds: ["location"], pollMs: 15e3 }).value;
  return a($, { children: [
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t44.territories }),
        a(ActionGroup, { children: a(AdminButton, { label: t44.newTerritory, act: () => setTerritory({}) }) })
      ] }),
      a("p", { class: "hint", children: t44.territoriesHint }),
      a(Table, { secondary: true, name: t44.territories, columns: TERRITORIES, rows: territories?.territories ?? [], id: ({ name }) => name, empty: territories && a("p", { children: t44.noTerritories }) }),
      a(Command, { line: novacron("territory list") })
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t44.locations }),
        a(ActionGroup, { children: a(AdminButton, { label: t44.newLocation, act: () => setLocation({}) }) })
      ] }),
      a("p", { class: "hint", children: t44.locationsHint }),
      a(Table, { secondary: true, name: t44.locations, columns: LOCATIONS, rows: locations?.locations ?? [], id: ({ name }) => name, empty: locations && a("p", { children: t44.noLocations }) }),
      a(Command, { line: novacron("location list") })
    ] })
  ] });
}

// src/pages/settings/secrets.tsx
var t45 = text2.secrets;
function create3(key) {
  const first = !key.version;
  openDialog(
    a(
      ActionDialog,
      {
        title: first ? t45.create : t45.rotate,
        verb: first ? t45.create : t45.rotate,
        command: () => novacron(first ? "secret init" : "secret rotate"),
        run: async () => {
          const created = await change("POST", "/v1/data-key", { replaces: key.version ?? 0 });
          return a(Secret, { title: t45.recovery, hint: t45.recoveryHint, secret: created.recoveryKey ?? "" });
        },
        children: a("p", { children: first ? t45.createEffect : t45.rotateEffect })
      }
    )
  );
}
function unlock() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t45.unlock,
        verb: t45.unlock,
        fields: [{ name: "recoveryKey", label: t45.recovery, kind: "secret", required: true }],
        command: () => novacron("secret unlock"),
        run: ({ recoveryKey }) => change("POST", "/v1/data-key:unlock", { recoveryKey }),
        children: a("p", { children: t45.unlockEffect })
      }
    )
  );
}
function Secrets() {
  const { value: key, error } = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"], showsError: true });
  if (!hasRole("admin", "cluster")) return a("p", { class: "hint", children: text2.access.adminsOnly });
  if (!key) return a("p", { class: "hint", children: error ? errorMessage(error) : text2.footer.connecting });
  return a("section", { children: [
    a("p", { class: "hint", children: t45.what }),
    a(
      Facts,
      {
        of: [
          [text2.columns.state, a(State, { state: key.status })],
          [t45.version, key.version],
          [t45.count, key.secrets],
          [text2.columns.created, a(Time, { at: key.createdAt })]
        ]
      }
    ),
    a("div", { class: "actions", children: [
      key.status === "locked" && a("button", { type: "button", class: "main", onClick: unlock, children: t45.unlock }),
      key.status !== "locked" && a("button", { type: "button", onClick: () => create3(key), children: key.version ? t45.rotate : t45.create })
    ] }),
    a(Command, { line: novacron("secret status") })
  ] });
}

// src/pages/settings/page.tsx
var t46 = text2.settings;
var TABS = { settings: SettingList, nodes: Nodes, secrets: Secrets, places: Places };
function Settings({ names: [part = "settings"] }) {
  const current = part in TABS ? part : "settings";
  const View = TABS[current];
  return a($, { children: [
    a(Heading, { title: text2.pages.settings ?? "" }),
    a(Tabs, { label: text2.pages.settings ?? "", base: "/settings", current, tabs: Object.keys(TABS).map((id) => [id, t46.parts[id]]) }),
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
  const command5 = (typed = "") => typed ? novacron("setting set", [name, typed]) : novacron("setting reset", [name]);
  openDialog(
    a(
      ActionDialog,
      {
        title: name,
        verb: text2.form.save,
        fields: [{ name: "value", label: t46.value, kind: isTime ? "duration" : "number", value: shown(value), hint: t46.bounds(shown(min), shown(max), shown(defaultValue)) }],
        command: ({ value: value2 }) => command5(sent(value2)),
        run: ({ value: value2 }) => change("PUT", urlPath`/v1/settings/${name}`, value2 ? { value: sent(value2) } : {}),
        children: a("p", { children: setting.meaning })
      }
    )
  );
}
var COLUMNS13 = [
  { id: "name", name: text2.columns.name, share: 1.8, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "value", name: t46.value, number: true, share: 0.9, cell: (row) => changed(row) ? a("b", { title: t46.bounds(readable({ ...row, value: row.min }), readable({ ...row, value: row.max }), readable({ ...row, value: row.defaultValue })), children: readable(row) }) : readable(row) },
  { id: "meaning", name: t46.meaning, share: 4, wide: true, cell: ({ meaning }) => a("span", { class: "reason", title: meaning, children: meaning }) },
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
      a(Filter, { label: t46.filter }),
      rows.length === value?.settings?.length && a(Command, { line: novacron("setting list") })
    ] }),
    a(Table, { name: text2.pages.settings ?? "", columns: COLUMNS13, rows, id: ({ name = "" }) => name, empty: value && a("p", { children: text2.vms.none }) })
  ] });
}

// src/act/disk.tsx
var t47 = text2.volumes;
var s2 = text2.snapshots;
var accepted = (kind, name = "") => text2.vmActions.asked(text2.kinds[kind] ?? kind, name);
var path5 = ({ project, name }) => urlPath`/v1/projects/${project}/volumes/${name}`;
var snapshots = ({ project, name }) => urlPath`/v1/projects/${project}/vms/${name}/snapshots`;
function createVolume(projects, pools) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t47.add,
        verb: t47.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "project", label: text2.columns.project, kind: "select", options: projects.map((name) => [name, name]), value: projects.includes("default") ? "default" : projects[0] },
          { name: "pool", label: t47.pool, kind: "select", options: [["", t47.noPool], ...pools.map((name) => [name, name])] },
          { name: "size", label: t47.size, kind: "size", required: true, value: "10G", path: "sizeMib" },
          { name: "deleteWithVm", label: t47.deleteWithVm, kind: "check" }
        ],
        command: (v) => novacron("volume create", [v.name], { project: inProject(v.project), size: v.size, pool: v.pool, "delete-with-vm": v.deleteWithVm === "true" }),
        run: (v) => change("POST", urlPath`/v1/projects/${v.project}/volumes`, { name: v.name, sizeMib: toMib(v.size ?? ""), pool: v.pool, deleteWithVm: v.deleteWithVm === "true" }),
        children: a("p", { children: t47.what })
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
        title: volumes.length === 1 ? t47.attachTitle(volume) : t47.attachTo(vm),
        verb: t47.attach,
        fields: [
          { name: "volume", label: t47.volume, kind: "select", options: volumes.map(({ name = "" }) => [name, name]), value: volume },
          { name: "vm", label: "VM", kind: "select", options: vms3.map(({ name = "" }) => [name, name]), value: vm }
        ],
        command: ({ vm: vm2, volume: volume2 }) => novacron("vm attach", [vm2, volume2], { project: inProject(project) }),
        run: async ({ vm: vm2, volume: volume2 }) => showNotice(accepted("attach", volume2), (await change("POST", urlPath`/v1/projects/${project}/volumes/${volume2}` + ":attach", { vm: vm2 })).operation),
        children: a("p", { children: t47.attachEffect })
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
        title: t47.detachTitle(name),
        verb: t47.detach,
        command: () => novacron("vm detach", [vm, name], { project: inProject(project) }),
        run: async () => showNotice(accepted("detach", name), (await change("POST", `${path5(volume)}:detach`)).operation),
        children: a("p", { children: t47.detachEffect })
      }
    )
  );
}
function grow(volume) {
  const { name = "", project } = volume;
  const fields5 = ({ sizeMib }) => [{ name: "size", label: t47.size, kind: "size", required: true, value: sizeInput(sizeMib), path: "sizeMib" }];
  const read = () => get(path5(volume));
  openDialog(
    a(
      ActionDialog,
      {
        title: t47.growTitle(name),
        verb: t47.grow,
        fields: fields5(volume),
        command: ({ size: size3 }) => novacron("volume resize", [name, size3], { project: inProject(project) }),
        run: saveWithMerge({ shown: volume, read, fields: fields5, send: ({ etag }, { size: size3 = "" }) => change("PATCH", path5(volume), { sizeMib: toMib(size3), etag }) }),
        children: a("p", { children: t47.growHint })
      }
    )
  );
}
function deleteVolume(volume) {
  const { name = "", project, sizeMib } = volume;
  openDialog(
    a(ActionDialog, { title: t47.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("volume delete", [name], { project: inProject(project) }), run: () => change("DELETE", path5(volume)), children: a("p", { children: t47.deleteEffect(mib(sizeMib)) }) })
  );
}
var defaultName = () => (/* @__PURE__ */ new Date()).toISOString().slice(0, 16).replace(/[T:]/g, "-");
function takeSnapshot(vm) {
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.takeTitle(vm.name),
        verb: s2.take,
        fields: [
          { name: "name", label: text2.columns.name, required: true, value: defaultName() },
          { name: "mustFreeze", label: s2.mustFreeze, hint: s2.mustFreezeHint, kind: "check" }
        ],
        command: ({ name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" }),
        run: async ({ name, mustFreeze }) => showNotice(accepted("snapshot", vm.name), (await change("POST", snapshots(vm), { name, mustFreeze: mustFreeze === "true" })).operation),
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
        run: async () => showNotice(accepted("rollback", vm), (await change("POST", `${snapshots({ project, name: vm })}${urlPath`/${name}`}:rollBack`)).operation),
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

// src/pages/volumes/name.tsx
var VolumeName = ({ volume: { name, readOnly } }) => a($, { children: [
  name,
  " ",
  readOnly && a(Labels, { labels: { [text2.volumes.readOnly]: "" } })
] });

// src/pages/volumes/page.tsx
var t48 = text2.volumes;
var c4 = text2.columns;
var COLUMNS14 = [
  { id: "name", name: c4.name, share: 2, sortKey: ({ name = "" }) => name, cell: (row) => a(VolumeName, { volume: row }) },
  { id: "state", name: c4.state, share: 1.1, sortKey: ({ state: state3 = "" }) => state3, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "size", name: t48.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "vm", name: t48.vm, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ vm, project }) => vm && a("a", { href: urlPath`/vms/${project}/${vm}/disks`, children: vm }) },
  { id: "place", name: t48.place, wide: true, sortKey: ({ pool, host }) => pool || host || "", cell: ({ pool, host }) => pool || host },
  { id: "project", name: c4.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "actions", name: text2.operations.actions, share: 1.8, cell: (volume) => hasRole("operator") && a(Actions3, { volume }) }
];
function Actions3({ volume }) {
  const guests = vms.list().filter(({ project }) => project === volume.project);
  return a("span", { class: "actions", children: [
    volume.vm ? a("button", { type: "button", class: "small", onClick: () => detach(volume), children: t48.detach }) : a("button", { type: "button", class: "small", disabled: !guests.length, onClick: () => attach([volume], guests), children: t48.attach }),
    a("button", { type: "button", class: "small", disabled: volume.readOnly, onClick: () => grow(volume), children: t48.grow }),
    a("button", { type: "button", class: "small danger-text", disabled: Boolean(volume.vm), title: volume.vm ? t48.attached : void 0, onClick: () => deleteVolume(volume), children: text2.form.delete })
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
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createVolume(projects.map(({ name = "" }) => name), pools), children: t48.add }),
        children: t48.what
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t48.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("volume list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.volumes ?? "", columns: COLUMNS14, rows, id: ({ id = "" }) => id, order: "name", empty: value && a("p", { children: value.volumes?.length ? text2.vms.none : t48.none }) })
  ] });
}

// src/pages/vm/backups.tsx
var TITLE5 = text2.pages.backups ?? "";
function VmBackups({ vm }) {
  const setup = useSetup();
  const status = useStatuses(vm.project, `vm=${vm.name}`)?.[0];
  const selector2 = `vm_id=${vm.id}`;
  const backups = useBackups(vm.project ?? "", selector2);
  return a($, { children: [
    status && status.state !== "recent" && a(Tasks, { tasks: [aboutVm(status, setup, true)] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: TITLE5 }),
        status && !vm.rental && canBackUp(status, setup) && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => backUp(status, setup.stores), children: text2.backupActions.backUpNow }) }),
        setup.stores?.length === 0 && a("a", { href: "/backups", children: text2.backupTasks.noStore })
      ] }),
      a(BackupTable, { name: TITLE5, backups, empty: text2.backups.none }),
      a(Command, { line: novacron("backup list", [], { project: inProject(vm.project), selector: selector2 }) })
    ] })
  ] });
}

// src/pages/vm/disks.tsx
var t49 = text2.volumes;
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
  { id: "size", name: t49.size, number: true, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator") && a("button", { type: "button", class: "small", onClick: () => detach(row), children: t49.detach })
  }
];
function Disks({ vm }) {
  const path6 = urlPath`/v1/projects/${vm.project}`;
  const taken2 = useFetch(`${path6}${urlPath`/vms/${vm.name}`}/snapshots?page.pageSize=1000`, { kinds: ["snapshot"] }).value?.snapshots ?? [];
  const volumes = useFetch(`${path6}/volumes?page.pageSize=1000`, { kinds: ["volume"] }).value?.volumes ?? [];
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
        a("h2", { children: t49.title }),
        hasRole("operator") && free.length > 0 && a("button", { type: "button", class: "small", onClick: () => attach(free, [vm]), children: t49.attach })
      ] }),
      a(Table, { secondary: true, name: t49.title, columns: VOLUMES, rows: own2, id: ({ id = "" }) => id, order: "name", empty: a("p", { children: t49.noneHere }) })
    ] })
  ] });
}

// src/pages/vm/change.tsx
var FIXED = ["name", "project", "image", "sshKeys", "disks", "userData", "stopped", "pool"];
var valuesOf = (spec) => ({
  vcpus: String(spec.vcpus ?? 1),
  memory: sizeInput(spec.memoryMib),
  rootDisk: spec.rootDiskMib ? sizeInput(spec.rootDiskMib) : "",
  network: spec.nics?.map(({ network }) => network).join(" ") ?? "",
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
var HINTS = { vcpus: text.vm.nextStart, memory: text.vm.nextStart, rootDisk: text.vm.grows, network: text.create.fields.networkHint };
function groupsOf(options, spec = {}) {
  const values = valuesOf(spec);
  const all = groups2(options).map((group) => ({
    ...group,
    fields: group.fields.filter(({ name }) => !FIXED.includes(name)).map((field) => ({ ...field, value: values[field.name], hint: HINTS[field.name] ?? field.hint }))
  }));
  return all.filter(({ fields: fields5 }) => fields5.length);
}
function changed2(spec, values) {
  const { image: _2, pool: __, disks: ___, userData: ____, nics, rent, ...own2 } = toSpec(values);
  return { ...spec, ...own2, nics: nics ?? [], rent: rent && { ...spec.rent, ...rent } };
}
var needsExact = ({ until: until2, placement } = {}) => until2 || placement?.countries || placement?.attested || placement?.latencyMs ? true : void 0;
function labels(before = {}, typed) {
  const now = fromLines(typed);
  const set3 = Object.entries(now).filter(([key, value]) => before[key] !== value);
  return [...set3.map(([key, value]) => `${key}=${value}`), ...Object.keys(before).filter((key) => !(key in now)).map((key) => `${key}-`)];
}
function command4(vm, v) {
  const spec = vm.spec ?? {};
  const before = valuesOf(spec);
  const option = (name, none = null, value = v[name]) => v[name] === before[name] ? void 0 : value || none;
  const list = (name) => v[name] === before[name] ? void 0 : v[name] ? words(v[name]) : "none";
  return novacron("vm update", [vm.name], {
    project: inProject(vm.project),
    vcpus: option("vcpus"),
    memory: toMib(v.memory ?? "") === spec.memoryMib ? void 0 : v.memory,
    "root-disk": option("rootDisk", "0"),
    nic: list("network"),
    firmware: option("firmware"),
    "disk-bus": option("diskBus"),
    tpm: option("tpm", "false"),
    label: labels(spec.labels, v.labels),
    "deletion-protection": option("protected", "false"),
    failover: option("failover"),
    "run-policy": option("runPolicy"),
    "failover-priority": option("priority", "50"),
    host: option("host"),
    "host-label": labels(spec.placement?.hostLabels, v.hostLabels),
    near: labels(spec.placement?.near, v.near),
    "apart-from": labels(spec.placement?.apartFrom, v.apartFrom),
    where: list("countries"),
    attested: list("attested"),
    latency: labels(fromLines(before.latency), words(v.latency).join()),
    until: option("until", "none"),
    domain: option("domain"),
    scoring: option("scoring"),
    rent: option("price", "none", `${v.price}/h`.replace(/^\/h$/, "")),
    provider: v.price ? option("provider") : void 0,
    region: v.price ? option("region") : void 0
  });
}
function Change({ vm }) {
  const clusterWide = !session.get()?.project;
  const machines = useRows(hosts);
  const providers = useFetch(clusterWide ? "/v1/providers" : void 0).value?.providers ?? [];
  const options = { projects: [], images: [], hosts: machines, providers, project: "", image: "" };
  const [first, ...more] = groupsOf(options, vm.spec);
  const path6 = urlPath`/v1/projects/${vm.project}/vms/${vm.name}`;
  const [save] = s(
    () => saveWithMerge({
      shown: vm,
      read: () => get(path6),
      fields: ({ spec }) => groupsOf(options, spec).flatMap(({ fields: fields5 }) => fields5),
      send: ({ spec, etag }, values) => change("PATCH", path6, { spec: changed2(spec ?? {}, values), etag, exact: needsExact(spec) })
    })
  );
  return a(ActionDialog, { title: text.vm.changeTitle(vm.name ?? ""), verb: text.form.save, fields: first?.fields, groups: more, command: (values) => command4(vm, values), run: save });
}
var changeVm = (vm) => openDialog(a(Change, { vm }));
export {
  Access,
  Alerts,
  BackupsPage,
  CostPage,
  CreateVm,
  DeletedVmsPage,
  Disks,
  EventsPage,
  Images,
  Policies2 as Policies,
  Pools,
  ProjectPage,
  Projects,
  ProviderPage,
  Providers,
  Settings,
  VmBackups,
  Volumes,
  changeVm
};
