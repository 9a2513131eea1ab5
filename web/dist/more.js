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
  NavHeader,
  OperationLine,
  OperationState,
  Progress,
  REFRESH,
  SOON_DAYS,
  State,
  StateIcon,
  Subject,
  Time,
  VMS_MAX,
  _,
  a,
  ago,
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
  counted,
  d,
  decimal,
  durationInput,
  errorMessage,
  exactTime,
  fieldError,
  firstFull,
  firstLine,
  formatDuration,
  formatMessage,
  get,
  groupBy,
  hasGrant,
  hasRole,
  hostNamed,
  hostState,
  hosts,
  inProject,
  isAwake,
  isClusterWide,
  isGranted,
  isUnfenced,
  isZone,
  j,
  kindName,
  lastRehearsal,
  listed,
  may,
  maySteer,
  mib,
  money,
  monthName,
  monthly,
  n,
  navEntries,
  navigate,
  newNoticeId,
  nodeState,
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
  seesCluster,
  send,
  session,
  setNotice,
  setPriceCurrency,
  setQuery,
  showNotice,
  signOut,
  sizeInput,
  stream,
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

// src/text/advice.ts
var changes = (count2) => counted(count2, "change");
var adviceTexts = {
  advice: {
    changes,
    title: (count2, saving) => !count2 ? "No change is advised" : saving ? `${changes(count2)} would save ${saving} a month` : `${changes(count2)} ${count2 === 1 ? "is" : "are"} advised`,
    bound: (amount4) => `No plan saves more than ${amount4} a month.`,
    calculated: (ago2) => `Calculated ${ago2}, and checked every hour.`,
    notCalculated: "No plan has been calculated yet.",
    calculate: "Calculate again",
    calculating: "Calculating…",
    show: "Show advice",
    filter: "Filter advice",
    selected: (count2, saving) => `${n(count2)} selected, ${saving} a month`,
    change: "Change",
    saves: "Saves a month",
    once: "Costs once",
    notice: "What guests notice",
    since: "Since",
    disruptions: { none: "nothing", migration: "a short pause", restart: "a restart", "new-disks": "new, empty disks" },
    runnerUp: "Second best",
    outOfDate: "out of date",
    automatic: "Applied automatically",
    earlier: "Earlier advice",
    policyHint: ["A VM is changed automatically only if its project allows that under ", "."],
    apply: "Apply",
    applyMany: "Apply…",
    dismiss: "Dismiss",
    undo: "Undo",
    why: "Why",
    subject: (name) => `the advice for ${name}`,
    whyTitle: (name) => `Why change ${name}?`,
    reason: "Reason",
    before: "Before",
    after: "After",
    size: (vcpus, memory2, machine) => `${counted(vcpus, "CPU")}, ${memory2}${machine ? ` on ${machine}` : ""}`,
    places: "Places for the VM as it is now",
    moves: "Migrations",
    when: "When",
    times: { "quiet-hour": "In each VM's quiet hour", now: "Now", window: "In its project's window" },
    at: (time2) => `from ${time2}`,
    inWindow: "in the window",
    now: "now",
    begin: "Begin",
    schedule: "Schedule",
    applyEffect: (saving, once) => `Expected saving: ${saving} a month${once && `, for ${once} once`}.`,
    skipped: (count2) => `Skipped, because out of date or begun: ${changes(count2)}.`,
    losesDisks: (names) => `The data on the disks of ${listed(names)} will be lost. The VM starts from its image, and Undo does not bring the data back.`,
    loseDisks: "lose disks",
    dismissEffect: "It is not advised or applied automatically for 30 days. You can still apply it under Earlier advice.",
    undoEffect: (change2) => `Reverts “${change2}”, and ends its saving.`,
    undoNow: (effect) => `It begins now. Guests may notice ${effect}.`
  },
  savings: {
    title: (amount4) => `Advice has saved ${amount4}`,
    loss: (amount4) => `Advice has cost ${amount4} more than it has saved so far`,
    about: "The difference between the prices with and without each change, less what the change cost.",
    none: "No advice has been applied yet.",
    before: "Before",
    after: "After",
    saved: "Saved",
    ended: "Ended",
    months: "Months",
    month: "Month",
    cost: "Cost",
    cpuHours: "Used CPU hours",
    perCpuHour: "Cost of one"
  },
  advicePolicy: {
    section: "Advice",
    what: "Whether advice for a project's VMs is applied automatically, and when.",
    change: "Change policy",
    title: (project) => `Advice for ${project}`,
    mode: "Policy",
    modes: [["off", "No advice"], ["advise", "Only advise"], ["apply", "Apply automatically"]],
    window: "Window",
    windowHint: "Such as sat 02:00-05:00.",
    quietHour: "each VM's quiet hour",
    share: "VMs a day",
    shareField: "VMs a day, %",
    shareFormat: "Must be 1 to 100",
    metered: "Read the CPU usage of rented VMs from their clouds",
    meteredHint: "A provider may charge for that.",
    effect: "VMs are restarted without a question. A rented VM whose failover is “new disks from the image” may be moved, and then loses the data on its disks.",
    paused: "paused",
    pausedTitle: (project) => `${project} applies no more advice`,
    pausedEffect: "Two changes were undone. Saving the policy resumes it."
  },
  commitments: {
    title: "Commitments",
    what: "CPUs that you pay for whether or not they are used. Placement and advice prefer them.",
    add: "Add commitment",
    addEffect: "This only records the commitment. Nothing is bought.",
    changeTitle: (name) => `Commitment ${name}`,
    family: "Machine family",
    familyHint: "Such as m7i for m7i.large.",
    exists: "Has a commitment already; change that one",
    used: "CPUs in use",
    ends: "Ends",
    endsHint: "At the start of this day in UTC.",
    dateFormat: "Must be a date such as 2030-12-31",
    removeTitle: (name) => `Remove the commitment ${name}?`,
    removeEffect: "Advice may then move VMs off these machines. Your contract with the provider stays."
  },
  power: {
    sleep: "Sleep",
    sleepTitle: (name) => `Let ${name} sleep?`,
    sleepEffect: "Once it is empty, it is powered off. The cluster wakes it when it needs its capacity.",
    wake: "Wake",
    test: "Test waking",
    noProgram: "no program powers it off",
    reason: "Power"
  }
};

// src/text/backups.ts
var have = (count2) => `${vms2(count2)} ${count2 === 1 ? "has" : "have"}`;
var backupTexts = {
  backups: {
    parts: { vms: "VMs", deleted: "Deleted VMs", replicas: "Replicas", policies: "Policies", stores: "Stores", restores: "Restores" },
    missing: (count2) => `${have(count2)} no recent backup.`,
    failedTests: (count2) => `${have(count2)} a backup that did not boot.`,
    pending: (count2) => count2 === 1 ? "1 VM waits for its first backup." : `${n(count2)} VMs wait for their first backup.`,
    safe: "Every VM that needs a backup has one.",
    nothing: "No VM needs a backup.",
    recent: (count2, all) => `${n(count2)} of ${n(all)} with a recent backup`,
    tested: (count2) => `${n(count2)} booted as a test`,
    exempted: (count2) => `${n(count2)} ${count2 === 1 ? "needs" : "need"} none`,
    stored: (size5, stores2) => `${size5} in ${stores2 === 1 ? "1 store" : `${n(stores2)} stores`}`,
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
    testTitle: (vm, time2) => `Test the backup of ${vm} from ${time2}`,
    testEffect: "A temporary VM without a network is restored from it. The test passes if its agent responds, or its console shows a text.",
    consoleText: "Text on the console",
    consoleTextHint: "Empty: that of the VM's policy, or “login:”.",
    protect: "Protect",
    unprotect: "Unprotect",
    unprotectTitle: (vm, time2) => `End the protection of the backup of ${vm} from ${time2}?`,
    unprotectEffect: "If a policy made it and no longer keeps it, it is deleted.",
    deleteTitle: (vm, time2) => `Delete the backup of ${vm} from ${time2}?`,
    deleteEffect: "It is removed from all stores that are not append-only. This cannot be undone."
  },
  restore: {
    verb: "Restore",
    title: (vm) => `Restore ${vm}`,
    when: "As it was",
    at: (day2) => `On ${day2} at`,
    booted: (time2) => `${time2}, tested`,
    notBooted: (time2) => `${time2}, test failed`,
    from: "From",
    anyStore: "Any store that has it",
    to: "To",
    targets: {
      newVm: ["A new VM", "Without a network, it cannot disturb any other VM. Look at it, then take its data or give it a network."],
      inPlace: ["This VM", "Its disks are overwritten. A running guest is powered off and started again. What the disks have now is kept as a snapshot for a day."],
      attach: ["Single files", "The backup's disks are attached to a VM as read-only volumes. Copy files in its guest, then detach and delete the volumes."]
    },
    network: "Network",
    noNetwork: "none",
    originalNetworks: "the original's, for a replacement",
    networkHint: "It gets the original's addresses where they are free. In a private network it cannot disturb the original.",
    attachTo: "Attach to",
    disks: "Disks",
    allDisks: "All"
  },
  replicas: {
    one: "Replica",
    what: "A replica is a copy of a VM's disks on another host. Its age is what a failover would lose at most.",
    none: "No VM has a replica. The cluster's admins can create a replica policy under Policies.",
    age: "Age",
    maxAge: "Oldest allowed",
    maxAgeHint: "An older replica raises an alert, and a VM restarts from it only with your consent. Empty: twice the interval.",
    copiedTo: "Being copied to",
    sent: "Sent",
    failover: "Last failover",
    lost: (time2) => `at most ${time2} of writes lost`,
    newer: "Newer disks",
    rescue: (host) => `become a snapshot when ${host} is back`,
    update: "Update now",
    updating: (vm) => `Update the replica of ${vm}`,
    copying: "copying",
    accept: "Restart from replica",
    acceptTitle: (vm) => `Restart ${vm} from its replica?`,
    acceptEffect: (host, age2) => `It starts on ${host}, without up to ${age2} of its last writes. If the lost host returns, its newer disks become a snapshot.`,
    addPolicy: "Create replica policy",
    policyEffect: "Each VM's disks are copied to another host, and take as much space there.",
    deleteEffect: "Unless another policy selects its VMs, their replicas are deleted, and they cannot restart elsewhere with their disks."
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
    purgeEffect: (size5) => `Its disks of ${size5} and its snapshots are removed now. This cannot be undone. Its backups stay.`
  }
};

// src/text/cost.ts
var hosts2 = (count2) => count2 === 1 ? "1 host" : `${n(count2)} hosts`;
var costTexts = {
  cost: {
    parts: { summary: "Summary", advice: "Advice", savings: "Savings", budgets: "Budgets", prices: "Prices" },
    spent: (amount4, month) => `${amount4} in ${month}.`,
    free: (month) => `No costs in ${month}.`,
    soFar: (amount4) => `${amount4} so far`,
    before: (amount4, month) => `${amount4} in ${month}`,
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
    dayAmount: (day2, amount4, ahead) => `${day2}: ${amount4}${ahead ? " expected" : ""}`,
    today: "today",
    on: (title3, day2) => `${title3} on ${day2}`,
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
    use: (taken2, budget, day2) => `${taken2} of ${budget} are spent or reserved for rented machines until ${day2}.`,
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
    until: (taken2, day2) => `${taken2} until ${day2}`,
    change: "Change budget",
    title: (name) => `The budget of ${name}`,
    effect: "A budget below what is taken stops nothing: it keeps more from being rented.",
    field: "Money a month",
    hint: "For rented machines. Empty for no limit.",
    format: "must be an amount for a month, such as 4000",
    label: "Cost label",
    labelHint: "A label of VMs, such as team. Bills are split by it from now on.",
    left: (project, amount4) => `${project} has ${amount4} left in its budget.`,
    price: (amount4) => `It costs about ${amount4} a month.`
  },
  prices: {
    format: "must be an amount such as 50 or 0.30",
    hosts: "Own hosts",
    hostsHint: "A host costs its purchase over the years, its power and the rest. VMs pay for their share: half by CPU, half by memory.",
    unpriced: "no price",
    purchase: "Purchase",
    over: (amount4, years) => `${amount4} over ${years === 1 ? "1 year" : `${years} years`}`,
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
    encrypt: "Encrypt it",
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
    deleteEffect: (size5) => `${size5} with all data on it are deleted. This cannot be undone.`,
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

// src/text/everywhere.ts
var everywhere = {
  name: "All clusters",
  cluster: "Cluster",
  clusters: "Clusters",
  severity: "Severity",
  counts: { vms: vms2, hosts: (count2) => counted(count2, "host"), alerts: (count2) => counted(count2, "alert") },
  title: (rows, read2, all) => `${rows} in ${read2 < all ? `${n(read2)} of ` : ""}${counted(all, "cluster")}`,
  about: "Each cluster shows what your credential there may see. A name leads to its cluster's dashboard.",
  waiting: (names) => `No answer yet from ${listed(names)}.`,
  filter: "Filter all clusters",
  incomplete: "Clusters that are missing or incomplete",
  problems: { silent: "does not answer", refused: "refuses this list", failed: "cannot be read", stale: "has no leader", ready: "has more than this list shows" },
  stale: "Its rows are those that one node knows, and may be outdated.",
  truncated: (count2) => `Only its first ${n(count2)} rows are listed.`,
  missing: (readAt) => `Its rows are missing below.${readAt && ` It was last read at ${readAt}.`}`,
  signedOut: "This browser is not signed in",
  disconnected: "The command that serves this page does not answer",
  again: "Run the command again, and open the address that it prints."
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
  "group:": "web",
  "pool:": "shared",
  "failover:": "stay, restart…"
};
var findTexts = {
  search: {
    page: "page",
    view: "view",
    within: (kind, owner) => `${kind.replace(/^vm/, "VM")}${owner ? ` ${kind === "snapshot" ? "of" : "in"} ${owner}` : ""}`,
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

// src/text/forecasts.ts
var counted2 = (count2, noun) => `${n(count2)} ${noun}${count2 === 1 ? "" : "s"}`;
var span = (days) => days < 90 ? counted2(days, "day") : days < 730 ? counted2(Math.round(days / 30), "month") : counted2(Math.round(days / 365), "year");
var verb = (subject, singular, plural) => `${subject} ${subject === "CPUs" ? plural : singular}`;
var forecastTexts = {
  forecast: {
    title: "Forecast",
    resource: "Resource",
    now: "now",
    measured: "measured",
    yesterday: "yesterday’s forecast",
    ahead: "forecast",
    chart: (resource) => `${resource}, measured and forecast. The table below has the numbers.`,
    limit: (size5) => `${size5}: all it has`,
    cpus: (number2) => `${number2} ${number2 === "1" ? "CPU" : "CPUs"}`,
    later: (day2) => `There will be a forecast on ${day2}.`,
    none: "There is no forecast.",
    held: (percent3) => `Yesterday’s forecast held ${percent3} of the time.`,
    missed: (value, time2) => `Its worst miss was ${value} at ${time2}.`,
    expect: "What to expect",
    within: "Within",
    hours: (count2) => counted2(count2, "hour"),
    expected: "Highest expected",
    high: "At most",
    has: "Has",
    highHint: "Averages of ten minutes. “At most” is the top of the band, and is meant to hold 95 of 100 times.",
    meaning: "What it means",
    enough: (size5) => `${size5} will be enough`,
    scarce: (size5) => `${size5} may not be enough`,
    peak: (percent3) => `It may use up to ${percent3} of that in the next 24 hours.`,
    quiet: (from, until2) => `Its quiet hour is ${from} to ${until2}`,
    quietEffect: "A reboot or a migration disturbs least then."
  },
  capacity: {
    resources: { memory: "Memory", cpus: "CPUs", disk: "Disk on hosts", pool: "Pool" },
    lasts: (resource, days) => days ? `${verb(resource, "lasts", "last")} for about ${span(days)}.` : `${verb(resource, "is", "are")} fully allocated.`,
    ample: "Nothing will be full within five years.",
    noHosts: "The cluster has no hosts of its own.",
    hosts: (count2, reserve) => `With ${counted2(count2, "host")}${reserve ? `, ${n(reserve)} of them in reserve` : ""}`,
    growing: (days) => `VMs growing as in the last ${counted2(days, "day")}`,
    chart: "Allocated to VMs",
    full: (size5) => `${size5}: full`,
    table: "How long it lasts",
    what: "What",
    allocated: "Allocated",
    busy: "Busy",
    growth: "Grows a month",
    fullIn: "Full in",
    days: (days) => days === void 0 ? "over 5 years" : days ? span(days) : "now",
    range: "Earliest, latest",
    between: (earliest, latest) => earliest === latest ? earliest : `${earliest} to ${latest}`,
    then: "What then",
    hostsFull: "new VMs are rented, or wait",
    poolFull: "writes of guests may fail",
    help: "What would help",
    addHost: (like) => `Add a host like ${like}`,
    withIt: (result) => `With it: ${result}`,
    other: "Try other numbers: a host less, or more VMs.",
    try: "Try…",
    tryTitle: "Try other numbers",
    tryEffect: "This changes nothing in the cluster.",
    show: "Show",
    trial: (hosts3, added) => `A trial${hosts3 ? `, with ${counted2(Math.abs(hosts3), "host")} ${hosts3 > 0 ? "more" : "less"}` : ""}${added ? `, with ${vms2(added)} more` : ""}`,
    unplaceable: (count2) => `${vms2(count2)} would find no host.`,
    endTrial: "End the trial",
    addHosts: "More hosts",
    addHostsHint: "-1 for a host less",
    like: "Hosts like",
    largest: "the largest",
    reserve: "Hosts in reserve",
    addVms: "More VMs",
    vcpus: "CPUs of each",
    memory: "Memory of each",
    disk: "Disk of each",
    average: "the average"
  }
};

// src/text/groups.ts
var targets = [["cpu", "CPU usage"], ["load", "a posted load"], ["", "only its schedule"]];
var groupTexts = {
  groups: {
    group: "Group",
    none: "No groups yet. A group keeps as many VMs of one template as its load or schedule needs.",
    missing: (project) => `There is no such group in the project ${project}.`,
    count: (groups3, members) => `${groups3 === 1 ? "1 group" : `${n(groups3)} groups`} with ${vms2(members)}`,
    filter: "Filter groups",
    views: { all: "all", changing: "changing", short: "short of VMs" },
    bounds: (min, max) => `${n(min)} to ${n(max)}`,
    desired: (count2) => `, ${n(count2)} desired`,
    between: (min, max) => `between ${n(min)} and ${n(max)}`,
    status: (count2, summary3) => `${vms2(count2)}, ${summary3}`,
    follows: "Follows",
    cpuAt: (percent3) => `CPU at ${percent3}`,
    loadOf: (load) => `a load of ${load} each`,
    always: (count2) => `always ${n(count2)}`,
    now: "Now",
    parts: { summary: "Summary", vms: "VMs", template: "Template", history: "History" },
    rolledBack: (name) => `${name} was rolled back to its last healthy template`,
    showKept: "Show the first one",
    retry: "Try again",
    short: (name) => `${name} is short of VMs`,
    showVms: "Show VMs",
    healthyVms: "Healthy VMs",
    recent: "Latest changes",
    noChanges: "Nothing has changed yet.",
    week: "7 days",
    chart: "The number of VMs over time",
    healthy: "VMs that were healthy",
    needed: "needed for the load",
    expected: "expected",
    peak: (count2, time2) => `Up to ${vms2(count2)} expected, at ${time2}.`,
    atMost: (count2) => `${n(count2)} at most`,
    atLeast: (count2) => `${n(count2)} at least`,
    why: (count2) => `Why ${n(count2)}`,
    source: "Source",
    because: "Because",
    decides: "decides",
    sources: { forecast: "Forecast", now: "Load now", schedule: "Schedule", min: "Lower bound", max: "Upper bound", budget: "Budget", manual: "Set number", paused: "Pause", delay: "Delay" },
    whyHint: "The highest number counts, within the upper bound and the budget. A group grows at once, and shrinks slowly.",
    health: "Health",
    protected: "protected",
    version: (number2, isOld) => `version ${number2}${isOld ? ", outdated" : ""}`,
    noVms: "The group has no VMs.",
    rules: "Rules",
    failure: "failure",
    inGroup: "it is in a group",
    willReplace: (name) => `The group ${name} will replace it.`,
    willReplaceSome: (count2) => `${vms2(count2)} will be replaced by ${count2 === 1 ? "its group" : "their groups"}.`
  },
  groupFields: {
    min: "Fewest VMs",
    max: "Most VMs",
    targets,
    target: "Target for each VM",
    targetHint: "Percent of its CPUs, or its part of the load",
    usualFailover: "Start elsewhere, if the template allows it",
    notSpot: "Never spot",
    notSpotHint: "A number of VMs",
    schedule: "Schedule",
    counts: "VMs at times of the week",
    countsHint: "The fewest VMs, a line for each period: mon-fri 7-20=6",
    traffic: "Health and traffic",
    healthCheck: "Health check",
    healthCheckHint: "tcp:PORT, http:PORT/PATH or agent. Without one, a running VM is healthy.",
    grace: "Time to become healthy",
    drain: "Time to drain",
    drainHint: "For so long a VM gets no new connections before it is deleted.",
    publishHint: "Such as 80 or 443:8443. Connections are spread over the healthy VMs.",
    networkHint: "nat, a network of the project, or bridge:NAME. Several with spaces; empty for none.",
    spot: "Only a spot machine, which can be preempted",
    noCount: "must be a whole number"
  },
  groupActions: {
    create: "Create group",
    planHint: "Place and price are those of the group’s first VM.",
    change: (name) => `Change ${name}`,
    scale: "Set number",
    scaleTitle: (name) => `Set the number of VMs in ${name}`,
    count: "Number of VMs",
    countHint: (min, max) => `${n(min)} to ${n(max)}. Leave it empty to follow the load and the schedule again.`,
    duration: "For how long",
    manual: (count2, until2) => `set to ${n(count2)} until ${until2}`,
    template: "New template",
    templateTitle: (name) => `New template for ${name}`,
    replace: "Replace the VMs",
    rollout: "The VMs are replaced a fifth at a time, new ones first. The old ones are deleted with their disks. If three new VMs fail, the last healthy template returns.",
    unchanged: "Nothing differs from the current template.",
    changes: "What changes",
    retryTitle: (name) => `Try the failed template of ${name} again?`,
    dismiss: "Dismiss",
    dismissTitle: (name) => `Dismiss the failed template of ${name}?`,
    dismissEffect: (kept) => `The group keeps its current template.${kept ? ` The failed VM ${kept} is deleted.` : ""}`,
    pauseEffect: (count2) => `It stays at ${vms2(count2)} until you resume it. Unhealthy VMs are still replaced.`,
    resumeEffect: "It follows its load, schedule and template again.",
    deleteEffect: "Its VMs are deleted with their disks. Its name and published ports lead nowhere afterwards.",
    keepVms: "Keep its VMs as single VMs",
    protect: "Protect",
    unprotect: "Unprotect",
    protectEffect: "The group will neither delete nor replace it.",
    unprotectEffect: "The group may delete or replace it at once.",
    only: "Only post the load of the group",
    onlyHint: "A VM group of the project. The credential can then do nothing else, whatever its role.",
    onlyCreated: "It is not shown again. It works only for “novacron vm-group load”, and for that call of the API."
  },
  vmSchedule: {
    label: "Schedule",
    title: (names) => `Schedule of ${names}`,
    times: "Runs at",
    timesHint: "Such as mon-fri 7-20; empty for no schedule. The VM is shut down outside these times. A manual start or stop holds until a period begins or ends."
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
    keptSince: (time2) => `Changes are known since ${time2}.`,
    arrow: (before = "", after = "") => `${before} → ${after}`,
    on: (host) => `on ${host}`,
    edited: (label3) => `${label3} edited`,
    alert: (rule, state3) => `Alert ${rule} ${state3}`,
    changeBack: "Change back",
    createAgain: "Create again"
  },
  audit: {
    by: "Credential or user",
    object: "Object",
    call: "Call",
    result: "Result",
    results: [["", "All results"], ["true", "Refused"]],
    at: "Time",
    address: "Client",
    detail: "Detail",
    refresh: "Refresh",
    none: "No records match.",
    repeats: (count2) => `${n(count2)} more`,
    cut: (count2) => `The newest ${n(count2)} records. Filter to find older ones.`,
    silent: (nodes) => `Accesses through ${nodes.join(", ")} are missing: no response.`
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
    highest: (value, time2) => `highest ${value} at ${time2}`,
    of: (whole2) => `of ${whole2}`,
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
    mark: (what, time2) => `${what}, ${time2}`,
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
    portsHint: "Such as 443, 53/udp, 8000-8100 or icmp, with spaces between them. The word all, or empty in a new firewall: everything.",
    emptiedPorts: "is empty, which would open everything. Write all if you mean that",
    emptiedSources: "is empty, which would let in every source. Write any if you mean that",
    from: "Let in VMs labelled",
    fromAll: "Let in all VMs of the project",
    notBoth: "must be empty to let in all VMs of the project",
    prefixes: "Let in addresses",
    prefixesHint: "Addresses and prefixes, of the outside or of other projects. The word any, or no VMs and addresses in a new firewall: every source.",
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
    unreachable: (count2) => `No heartbeats arrive from ${count2 === 1 ? "1 other host" : `${n(count2)} other hosts`}. Its VMs may not reach theirs.`,
    silent: "No heartbeats from",
    lastHeard: "last one",
    neverHeard: "none so far"
  }
};

// src/text/recovery.ts
var recovery = {
  none: "No project has a standby.",
  what: "A standby keeps copies of a project's VMs in another cluster, and starts them there if this one is lost.",
  needsProvider: "To add a site, set up a second cluster there, and add it here as a provider of the kind novacron.",
  openProviders: "Open Providers",
  label: "What needs attention",
  promise: (site, up, all, time2) => `If ${site} is lost, ${up === all ? vms2(all) : `${up} of ${vms2(all)}`} ${up === 1 && all === 1 ? "is" : "are"} back in ${time2}.`,
  unproven: (project) => `The recovery of ${project} was never rehearsed.`,
  copied: (project, site) => `${project} is copied to ${site}.`,
  idle: (project) => `${project} has no VM to copy.`,
  overdue: (count2) => `${vms2(count2)} ${count2 === 1 ? "has" : "have"} no recent copy.`,
  silent: (site, time2) => `${site} has not responded for ${time2}.`,
  underway: { rehearsal: "A rehearsal is under way.", failover: "The project is failing over.", switchover: "The project is switching over." },
  loss: (time2) => `A failover now would lose up to ${time2} of data`,
  objectives: (rpo, rto) => `RPO ${rpo}, RTO ${rto}`,
  rehearsed: (when) => `rehearsed ${when}`,
  reportsThere: (site) => `rehearsals and their reports are at ${site}`,
  finding: "The last rehearsal found a problem",
  degraded: "The project would not fail over by itself",
  witnessed: (witness, time2) => `fails over by itself after ${time2}, with ${witness} as the witness`,
  unreachable: "The standby site lacks the current plan",
  rolledBack: "The last switchover was rolled back",
  here: (site) => `Copies from ${site}`,
  there: (site) => `Copies at ${site}`,
  after: "Starts after",
  age: "Age of the data",
  noCopy: "no copy",
  check: "Counts as up when",
  noCheck: "its guest runs",
  timeline: "In the last run",
  up: "Up after",
  runs: "Rehearsals and failovers",
  noRuns: "None yet.",
  when: "When",
  kind: "Kind",
  vmsUp: "VMs up",
  took: "Took",
  result: "Result",
  of: (up, all) => `${up} of ${all}`,
  add: "Create standby",
  change: "Change",
  changeTitle: (project) => `Change the standby of ${project}`,
  setEffect: "VMs with the label no-standby are left out. The copies take their capacity and quota in the other cluster.",
  to: "Standby site",
  toHint: "A provider that is another cluster, and its project if it has several: muc/shop.",
  rpo: "RPO",
  rpoHint: "The greatest age of a copy. Copies are updated twice as often.",
  rto: "RTO",
  rtoHint: "The time from a failover until the last VM is up.",
  allCheck: "Check",
  checkHint: "tcp:PORT, http:PORT/PATH or agent. Without one, a guest only has to run.",
  checks: "Checks of single VMs",
  checksHint: "One on each line: db=tcp:5432.",
  timeout: "Time for each check",
  rehearsals: "Rehearse",
  rehearsalsHint: "Once in each of these windows: sun 3-5.",
  witness: "Witness",
  witnessHint: "A third cluster, for an automatic failover. This site then kills the guests if it reaches neither of the other two.",
  networks: "Networks with another name there",
  networksHint: "One on each line: lan=lan-muc.",
  rehearse: "Rehearse",
  rehearseTitle: (project) => `Rehearse the recovery of ${project}?`,
  rehearseEffect: "The copies start in private networks and are checked. What they write is discarded, and they are not updated meanwhile.",
  switchOver: (site) => `Switch over to ${site}`,
  switchOverEffect: (count2, site) => `${vms2(count2)} shut down, and start at ${site} with all their data.`,
  failOver: "Fail over",
  failOverTitle: (site) => `Are all hosts of ${site} off?`,
  failOverEffect: (site, loss) => `The VMs start here, without up to ${loss} of writes. If ${site} still runs them, they run twice.`,
  cancel: "Cancel run",
  cancelTitle: (project) => `Cancel the run of ${project}?`,
  dismiss: "Let it continue",
  deleteTitle: (project) => `Delete the standby of ${project}?`,
  deleteEffect: "Delete it at both sites. Copies stay until you delete them. Guests at the source then start without asking whether the standby site has taken over."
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
    all: "Maintain all",
    title: (hosts3) => `Maintain ${hosts3}?`,
    allHosts: "all hosts",
    effect: "The cluster takes one machine after the other, with all its hosts: it drains it, runs its maintenance program, checks it and brings its VMs back. The first failure stops everything.",
    manual: "I reboot each machine myself",
    manualHint: "No program runs. The cluster waits until the drained machine has booted again.",
    stopPinned: "Shut down VMs that cannot leave",
    stopPinnedHint: "They start again after their machine's turn.",
    plan: "Plan",
    planning: "Planning…",
    blocked: "The maintenance cannot start until the obstacles in the plan are gone.",
    machines: "Machines",
    machine: "Machine",
    step: "Step",
    moves: (count2, memory2) => count2 ? `${vms2(count2)} to move, with ${memory2} of memory` : "No VMs to move",
    stays: (vm, reason2 = "") => `${vm} cannot leave: ${reason2}`,
    reboot: (node) => `${node} is drained. The maintenance continues when you have rebooted it.`,
    skip: "Continue without a reboot",
    stuck: "“Resume step” repeats the failed step, but not the program. “Retry” begins the machine's turn again.",
    cancelEffect: "No further machine gets its turn, and the VMs that were shut down start again. The current machine's hosts stay cordoned, and a program that is running continues.",
    underway: "A maintenance is in progress.",
    stopped: "A maintenance has stopped after a failure."
  },
  results: {
    done: "done",
    of: (done, all) => `${n(done)} of ${n(all)}`,
    partly: (done, failed) => `${n(done)} done, ${n(failed)} failed`,
    failed: (state3, reason2) => reason2 ? `${state3}: ${reason2}` : state3,
    moved: (count2) => `${vms2(count2)} moved`,
    left: (time2) => `${time2} left`,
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
    diskHint: "qcow2, raw, or a CD whose name ends in .iso. Without a disk, the image serves simulated hosts only.",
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
    kind: "Kind",
    kinds: { directory: "Directory", ceph: "Ceph", lvm: "LVM" },
    silent: (hosts3) => `Does not respond to ${hosts3.join(", ")}`,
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
    requiresEncryption: "New disks must be encrypted",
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
    actions: "Only these actions",
    actionsHint: "Any of view, power, console, exec, snapshot, backup and restore. They replace the role, and the credential sees nothing but VMs.",
    actionsOrLoad: "cannot be combined with the load of a group",
    labels: "Only VMs with the labels",
    labelsHint: "Such as team=shop, tier=web.",
    needsActions: "needs a list of actions",
    vmLabels: "Labels of its VMs",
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
    total: (hour2, month) => `${hour2} now, about ${month} a month`,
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
    silent: (time2) => `unreachable for ${time2}`,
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
    lost: "The key was created, but its recovery key is lost. Replace the key to get another.",
    recoveryHint: "Keep it outside of the cluster: without it, the secrets in a backup cannot be used. It is not shown again."
  }
};
var text2 = { ...text, ...own, everywhere, recovery, ...adviceTexts, ...costTexts, ...disks, ...backupTexts, ...findTexts, ...forecastTexts, ...groupTexts, ...historyTexts, ...networkTexts, ...verbTexts };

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
function Menu({ title: title3, items, at }) {
  const first = items.find(({ reason: reason2 }) => !reason2) ?? items[0];
  const choose = ({ reason: reason2, act }) => {
    if (reason2) return;
    closeDialog();
    act();
  };
  return a(Dialog, { title: title3, at, onClose: closeDialog, children: a("div", { role: "menu", "aria-label": title3, onKeyDown: moveFocus, children: items.map((item) => a(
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
var allValid = (fields9, values) => fields9.every((field) => !validationError(field, values[field.name]));

// src/ui/draft.ts
var stored = (key) => JSON.parse(sessionStorage.getItem(key) ?? "{}");
var filled = (fields9, typed) => ({ ...Object.fromEntries(fields9.map(({ name, value = "" }) => [name, value])), ...typed });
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
  ({ id: id2, title: title3, fields: fields9 }) => title3 ? a("details", { open: fields9.some((field) => isUsed(field, values)) || void 0, children: [
    a("summary", { children: title3 }),
    a("div", { class: "fields", children: fields9.map(input) })
  ] }, id2) : a("div", { class: "fields", children: fields9.map(input) }, id2)
) });

// src/ui/action-dialog.tsx
function ActionDialog({ title: title3, verb: verb2, dismiss = text.form.cancel, danger, confirm, large, disabled, fields: first = [], groups: groups3 = [], preset, preview, command: command7, run, children }) {
  const fields9 = [...first, ...groups3.flatMap((group) => group.fields)];
  const { typed, set: set3, discard } = useDraft(title3, preset);
  const values = filled(fields9, typed);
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
    if (!allValid(fields9, values)) return;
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
  const onlyChecks = fields9.every(({ kind }) => kind === "check");
  const direct = !danger && !confirm && onlyChecks;
  const paths = fields9.map(({ name, path: path14 }) => path14 ?? name);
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
  return a(Dialog, { title: title3, large: large || groups3.length > 0, onClose: cancel2, children: a("form", { onSubmit: submit, children: [
    children,
    a(Groups, { groups: [{ id: "", title: "", fields: first }, ...groups3], values, input }),
    preview?.(values),
    confirm && a(Field, { name: "confirm", label: text.form.confirm(confirm), required: true, autofocus: onlyChecks, current: confirmation, onChange: setConfirmation }),
    error !== void 0 && a("p", { class: "wrong", role: "alert", children: errorMessage(error, paths) || text.create.fixFields }),
    run && blocker && a("p", { class: "wrong", children: blocker }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: cancel2, children: run ? dismiss : text.form.close }),
      run && a("button", { class: danger ? "danger" : "main", autofocus: direct, disabled: disabled || busy2 || blocker !== void 0 || confirm !== void 0 && confirmation !== confirm, children: busy2 ? text.form.busy : verb2 })
    ] }),
    command7 && a(Command, { line: command7(values) })
  ] }) });
}

// src/pages/backups/data.ts
var MIN_INTERVAL_MS = 3e3;
var STATUS_POLL_MS = 6e4;
async function readAll(path14, name, signal) {
  const rows = [];
  let token = "";
  do {
    const page4 = await get(`${path14}&page.pageToken=${encodeURIComponent(token)}`, signal);
    rows.push(...page4[name] ?? []);
    token = page4.nextPageToken ?? "";
  } while (token && rows.length < VMS_MAX);
  return rows;
}
var listPath = (project, list, filter = "") => urlPath`/v1/projects/${project}/${list}?page.pageSize=1000&page.filter=${filter}`;
var useList = (path14, name, kinds, pollMs = 0) => useFetch(path14, { kinds, pollMs, minIntervalMs: MIN_INTERVAL_MS, read: (path15, signal) => readAll(path15, name, signal) }).value;
var useStatuses = (project = "-", filter = "") => useList(listPath(project, "backup-statuses", filter), "statuses", ["backup", "backup policy", "store", "vm"], STATUS_POLL_MS);
var useBackups = (project, filter) => useList(listPath(project, "backups", filter), "backups", ["backup", "vm"]);
function useSetup() {
  const path14 = (list) => seesCluster() ? `/v1/${list}?page.pageSize=1000` : void 0;
  return {
    stores: useList(path14("stores"), "stores", ["store", "backup"]),
    policies: useList(path14("backup-policies"), "backupPolicies", ["backup policy", "vm"])
  };
}
var reason = (message = "") => message && `${formatMessage(message.replace(/(; [^;`]*`|\. [^.:]*: )novacron .*$/, ""))}.`;

// src/act/task.ts
var t = text2.results;
var POLL_MS = 2e3;
var READ_FAILURES_MAX = 30;
var LONG_MS = 6e4;
var OFFER_AFTER_MS = 1e4;
var Task = class {
  constructor(label3) {
    this.label = label3;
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
  const wake2 = () => {
    clearTimeout(timer);
    unsubscribe();
    resolve();
  };
  const [timer, unsubscribe] = [setTimeout(wake2, POLL_MS), operations.listen(wake2)];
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
var failureOf = ({ status: status2, message }) => t.failed(text2.states[status2] ?? status2, message);
async function completion(outcome) {
  const operation = await untilEnded(outcome);
  if (operation && operation.status !== "done") throw new Error(failureOf(operation));
}
var childrenOf = (ids2) => operations.list().filter(({ parent }) => parent && ids2.includes(parent));
function progressMeter() {
  let first;
  return ({ id: id2, progress, message = "" }) => {
    const [total2, remaining] = [Number(progress?.totalBytes ?? 0), Number(progress?.remainingBytes ?? 0)];
    const moved = childrenOf([id2]).filter(({ status: status2 }) => status2 === "done").length;
    if (!total2) return [moved && t.moved(moved), message].filter(Boolean).join(", ");
    first ??= { at: Date.now(), remaining };
    const copied = first.remaining - remaining;
    const left = copied > 0 && t.left(formatDuration(Math.max(1e3, remaining * (Date.now() - first.at) / copied)));
    return [percent(total2 - remaining, total2), left].filter(Boolean).join(", ");
  };
}
var addressOf = (id2) => id2 ? urlPath`/operations/${id2}` : void 0;
var retried = async ({ id: id2 }) => ({ ...await change("POST", urlPath`/v1/operations/${id2}:retry`), operation: id2 });
function follow(label3, outcome, result, task = new Task(label3)) {
  const address2 = addressOf(outcome.operation);
  const describe2 = progressMeter();
  const fail = (error) => task.fail(errorMessage(error), { address: address2 });
  const again = (stuck) => void retried(stuck).then((next) => follow(label3, next, result, task), fail);
  task.progress("", { address: address2 });
  untilEnded(outcome, (operation) => task.progress(describe2(operation), { address: address2 })).then((operation) => {
    if (!operation || operation.status === "done") task.succeed(result?.(), { address: address2 });
    else task.fail(failureOf(operation), { address: address2, buttons: canRetry(operation) && maySteer(operation) ? [[t.again, () => again(operation)]] : [] });
  }, fail);
}
var OBJECT_POLL_MS = 1500;
var OBJECT_POLLS_MAX = 2400;
function followObject(label3, path14, address2, check) {
  const task = new Task(label3);
  const poll = async () => {
    for (let polls = 0; polls < OBJECT_POLLS_MAX; polls++) {
      const { progress, failure } = check(await get(path14));
      if (!progress) return failure;
      task.progress(progress, { address: address2 });
      await new Promise((wake2) => setTimeout(wake2, OBJECT_POLL_MS));
    }
    return t.unknown;
  };
  task.progress("", { address: address2 });
  void poll().catch(() => t.unknown).then((failure) => failure ? task.fail(failure, { address: address2 }) : task.succeed(void 0, { address: address2 }));
}
var failedParts = ({ id: id2 }) => readAll(urlPath`/v1/operations?page.pageSize=1000&page.filter=${`parent=${id2} AND status!=done`}`, "operations");
function followBatches(label3, outcomes, total2, repeat2) {
  const task = new Task(label3);
  const ids2 = outcomes.map(({ operation }) => operation);
  const address2 = addressOf(ids2[0]);
  const fail = (error) => task.fail(errorMessage(error), { address: address2 });
  const report = () => ids2.every((id2 = "") => operations.get(id2)) && task.progress(t.of(total2 - childrenOf(ids2).filter(({ done }) => !done).length, total2), { address: address2 });
  task.progress("", { address: address2 });
  Promise.all(outcomes.map((outcome) => untilEnded(outcome, report))).then((ended) => {
    const failed = ended.flatMap((batch) => batch && batch.status !== "done" ? batch : []);
    const [first] = failed;
    if (!first) return task.succeed(t.done, { address: address2 });
    const parts = failed.reduce((sum2, { failures = 0 }) => sum2 + failures, 0);
    const stuck = failed.filter(({ status: status2 }) => status2 === "stuck");
    const again = () => {
      task.progress("", { address: address2 });
      Promise.all(stuck.map(failedParts)).then((parts2) => repeat2(parts2.flat(), task), fail);
    };
    task.fail(parts && stuck.length === failed.length ? t.partly(total2 - parts, parts) : failureOf(first), { address: addressOf(first.id), buttons: stuck.length ? [[t.again, again]] : [] });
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
  const lines4 = typed.split(/[\n,]/).filter((line) => line.trim());
  return Object.fromEntries(
    lines4.map((line) => {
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
var Failures = ({ title: title3, failures }) => a(Dialog, { title: title3, large: true, onClose: closeDialog, children: [
  a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": title3, children: a("table", { class: "plain", children: a("tbody", { children: failures.map(([name, reason2], index) => a("tr", { children: [
    a("td", { children: name }),
    a("td", { children: reason2 })
  ] }, index)) }) }) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text2.form.close }) })
] });
function forEach(label3, rows, act, task = new Task(label3)) {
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
  const show = () => openDialog(a(Failures, { title: label3, failures: failed.map(([{ name }, reason2]) => [name, reason2]) }));
  const again = () => forEach(label3, failed.map(([row]) => row), act, task);
  void keepTabOpen(async () => {
    await Promise.all(Array.from({ length: PARALLEL }, work));
    if (failed.length) task.fail(t3.partly(rows.length - failed.length, failed.length), { buttons: [[text2.problems.show, show], [t3.again, again]] });
    else task.succeed();
  });
}

// src/act/vm.tsx
var VM_ACTIONS = ["start", "resume", "stop", "reboot", "pause", "migrate", "delete"];
var t4 = text2.vmActions;
var isAllowed = (action) => action === "migrate" || action === "delete" ? hasRole("operator") : may("power");
var ALLOWED_PHASES = {
  start: ["stopped", "failed"],
  resume: ["paused"],
  stop: ["running", "paused", "starting", "restarting", "unknown"],
  reboot: ["running"],
  pause: ["running"],
  migrate: ["running", "paused", "stopped"],
  delete: ["running", "paused", "stopped", "pending", "failed", "creating", "starting", "restarting", "unknown", "migrating", "passive"]
};
var REQUIRED_CAPABILITY = { migrate: "migrate", pause: "pause" };
function supports(vm, capability) {
  const host = hostNamed(vm.host);
  return host ? (host.capabilities ?? []).includes(capability) : !vm.rental;
}
function obstacle(action, vm) {
  const needed = REQUIRED_CAPABILITY[action];
  if (!ALLOWED_PHASES[action].includes(vm.phase)) return text2.obstacles.state(vm.phase);
  if (action === "pause" && vm.membership && !vm.membership.protected) return text2.groups.inGroup;
  return needed && !supports(vm, needed) ? text2.obstacles.unsupported(Boolean(vm.rental)) : void 0;
}
var isAvailable = (action, vm) => !obstacle(action, vm);
var vmPath = (vm) => urlPath`/v1/projects/${vm.project}/vms/${vm.id}`;
var force = { name: "force", label: t4.force, hint: t4.forceHint, kind: "check" };
var now2 = { name: "now", label: t4.now, hint: t4.nowHint, kind: "check" };
var isRetained = (vm) => Boolean(vm.host) && vm.phase !== "unknown" && supports(vm, "undelete");
function isReplaced(action, { membership }) {
  if (!membership || membership.state === "draining" || membership.state === "kept") return false;
  return action === "delete" || !membership.protected && action === "stop";
}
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
        children: [
          a("p", { children: retained ? t4.retained : t4.effects[action] }),
          isReplaced(action, vm) && a("p", { children: text2.groups.willReplace(vm.group ?? "") })
        ]
      }
    )
  );
}
var CLUSTER = "cluster:";
function Migrate({ vm }) {
  const clusterWide = seesCluster();
  const { value } = useFetch(clusterWide ? `${vmPath(vm)}:explain` : void 0);
  const hosts3 = value?.hosts?.filter(({ fits, here }) => fits && !here) ?? [];
  const options2 = hosts3.map(({ host = "", freePpm = 0 }) => [host, t4.load(host, percent(1e6 - freePpm, 1e6))]);
  const providers = useFetch(clusterWide ? "/v1/providers" : void 0).value?.providers ?? [];
  const clusters = providers.filter(({ kind }) => kind === "novacron").map(({ name = "" }) => [CLUSTER + name, t4.cluster(name)]);
  const fields9 = clusterWide ? [{ name: "host", label: t4.target, kind: "select", options: [["", t4.best], ...options2, ...clusters] }] : [];
  const effect = ({ host = "" }) => host.startsWith(CLUSTER) ? a("p", { children: t4.toCluster }) : a($, { children: [
    a("p", { children: vm.phase === "stopped" ? t4.moveDisks : t4.effects.migrate }),
    value && !options2.length && a("p", { class: "wrong", children: t4.noTarget })
  ] });
  return a(
    ActionDialog,
    {
      title: t4.title(t4.verbs.migrate, vm.name ?? ""),
      verb: t4.verbs.migrate,
      fields: fields9,
      command: ({ host }) => novacron("vm migrate", [vm.name], { project: inProject(vm.project), to: host }),
      preview: effect,
      run: ({ host }) => send2("migrate", vm, { host })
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
  const partOf2 = ({ project, name }) => byName2.get(`${project}/${name}`);
  const act = async (vm) => {
    const part = partOf2(vm);
    await completion(await (part?.status === "stuck" && !hasGrant() ? retried(part) : request(action, vms.get(vm.id) ?? vm, options2)));
  };
  forEach(task.label, vms3.filter(partOf2), act, task);
}
function actOnMany(action, chosen, selector2) {
  const vms3 = chosen.filter((vm) => isAvailable(action, vm));
  const replaced = vms3.filter((vm) => isReplaced(action, vm)).length;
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
          replaced > 0 && a("p", { children: text2.groups.willReplaceSome(replaced) }),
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
  const label3 = `${text2.hostVerbs[action] ?? action} ${text2.verbs.hosts(hosts3)}`;
  const request2 = (host) => change("POST", `${path(host)}:${action}`);
  if (hosts3.length === 1 && hosts3[0]) follow(label3, await request2(hosts3[0]));
  else forEach(label3, hosts3, async (host) => completion(await request2(host)));
}
var reopen = (action, hosts3) => void send3(action, hosts3).catch((error) => showNotice(error.message));
var probe = (hosts3) => void change("POST", "/v1/operations:probe", { hosts: hosts3.map(({ name }) => name) }).then(
  ({ operation }) => navigate(urlPath`/operations/${operation}`),
  (error) => showNotice(error.message)
);
function cordon(hosts3) {
  const command7 = () => hosts3.map(({ name }) => novacron("host cordon", [name])).join("\n");
  openDialog(
    a(ActionDialog, { title: t5.cordonTitle(text2.verbs.hosts(hosts3)), verb: t5.cordon, command: hosts3.length > COMMANDS_MAX ? void 0 : command7, run: () => send3("cordon", hosts3), children: [
      a("p", { children: t5.cordonEffect }),
      hosts3.length > 1 && a(Names, { rows: hosts3 })
    ] })
  );
}
var drain = (host) => openDialog(
  a(ActionDialog, { title: t5.drainTitle(host.name ?? ""), verb: t5.drain, command: () => novacron("host drain", [host.name]), run: () => send3("drain", [host]), children: a(DrainPreview, { host }) })
);
function DrainPreview({ host }) {
  const { value } = useFetch(`${path(host)}:previewDrain`);
  const vms3 = value?.vms ?? [];
  const stay = vms3.filter(({ fate }) => fate === "stays");
  return a($, { children: [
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
          const { set: set3, remove: remove8 } = parts(labels2);
          return novacron("host label", [host.name, ...Object.entries(set3).map(([key, value]) => `${key}=${value}`), ...remove8.map((key) => `${key}-`)]);
        },
        run: ({ labels: labels2 }) => change("POST", `${path(host)}:label`, parts(labels2))
      }
    )
  );
}

// src/act/maintain.tsx
var t6 = text2.maintenance;
var PLAN = "/v1/maintenance:plan";
var POLL_MS2 = 1e4;
var maintain = (hosts3) => openDialog(a(Maintain, { hosts: hosts3 }));
function Maintain({ hosts: hosts3 }) {
  const [isPossible, setPossible] = s(false);
  const names = hosts3.map(({ name }) => name);
  const options2 = ({ manual, stopPinned }) => ({ hosts: names, manual: manual === "true", stopPinned: stopPinned === "true" });
  const run = async (values) => {
    const { operation } = await change("POST", "/v1/maintenance", { options: options2(values) });
    navigate(urlPath`/operations/${operation}`);
  };
  return a(
    ActionDialog,
    {
      title: t6.title(hosts3.length ? text2.verbs.hosts(hosts3) : t6.allHosts),
      verb: t6.verb,
      large: true,
      disabled: !isPossible,
      fields: [
        { name: "manual", label: t6.manual, hint: t6.manualHint, kind: "check" },
        { name: "stopPinned", label: t6.stopPinned, hint: t6.stopPinnedHint, kind: "check" }
      ],
      preview: (values) => a(Plan, { options: options2(values), setPossible }),
      command: ({ manual, stopPinned }) => novacron("cluster maintain", names, { manual: manual === "true", "stop-pinned": stopPinned === "true" }),
      run,
      children: a("p", { children: t6.effect })
    }
  );
}
function Plan({ options: options2, setPossible }) {
  const read2 = (_2, signal) => post(PLAN, { options: options2 }, signal);
  const { value, error } = useFetch(`${PLAN}#${JSON.stringify(options2)}`, { read: read2, pollMs: POLL_MS2, showsError: true });
  const turns = value?.turns ?? [];
  const isBlocked = turns.some(({ message }) => message);
  const isPossible = Boolean(value) && !isBlocked;
  d(() => setPossible(isPossible), [isPossible]);
  if (!value) return error === void 0 ? a("p", { class: "hint", children: t6.planning }) : a("p", { class: "wrong", children: errorMessage(error) });
  return a($, { children: [
    a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t6.plan, children: a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t6.machine }),
        a("th", { children: t6.plan })
      ] }) }),
      a("tbody", { children: turns.map((turn) => a(PlannedTurn, { turn }, turn.node)) })
    ] }) }),
    isBlocked && a("p", { class: "wrong", children: t6.blocked })
  ] });
}
function PlannedTurn({ turn: { node, hosts: hosts3 = [], message, vms: vms3 = [], warnings = [], memoryMib } }) {
  const stay = vms3.filter(({ fate }) => fate === "stays");
  return a("tr", { children: [
    a("td", { children: [
      node,
      " ",
      a("div", { class: "hint", children: hosts3.join(", ") })
    ] }),
    a("td", { children: [
      message && a("div", { class: "wrong", children: message }),
      a("div", { children: t6.moves(vms3.length - stay.length, mib(memoryMib)) }),
      [...warnings, ...stay.map(({ project, vm, reason: reason2 }) => t6.stays(`${project}/${vm}`, reason2))].map((note) => a("div", { class: "hint", children: note }, note))
    ] })
  ] });
}

// src/ui/merge.ts
var displayValue = ({ options: options2, kind, value = "" }, typed = value) => kind === "check" ? typed === "true" ? text.merge.on : text.merge.off : options2?.find(([option]) => option === typed)?.[1] ?? (typed || text.merge.nothing);
function saveWithMerge({ shown: shown2, read: read2, fields: fields9, send: send6 }) {
  let base = shown2;
  return async (_2, typed) => {
    for (; ; ) {
      try {
        return void await send6(base, filled(fields9(base), typed));
      } catch (error) {
        if (!(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
      }
      const now3 = await read2();
      const before = new Map(fields9(base).map(({ name, value = "" }) => [name, value]));
      const conflicts = fields9(now3).filter(({ name, value = "" }) => name in typed && value !== before.get(name) && value !== typed[name]);
      base = now3;
      if (conflicts.length) throw new Error([...conflicts.map((field) => text.merge.both(field.label, displayValue(field), displayValue(field, typed[field.name]))), text.merge.again].join(" "));
    }
  };
}

// src/act/notes.tsx
var t7 = text2.notes;
function editNotes(shown2, { path: path14, notes, body, verb: verb2, project }) {
  const fields9 = (row) => [{ name: "description", label: t7.title, kind: "prose", hint: t7.hint, value: notes(row) ?? "" }];
  const send6 = (row, { description = "" }) => change("PATCH", path14, body(row, description.trim()));
  openDialog(
    a(
      ActionDialog,
      {
        title: t7.of(shown2.name),
        verb: text2.form.save,
        large: true,
        fields: fields9(shown2),
        command: ({ description = "" }) => novacron(verb2, [shown2.name], { project, description: description.trim() || null }),
        run: saveWithMerge({ shown: shown2, read: () => get(path14), fields: fields9, send: send6 })
      }
    )
  );
}
var editVmNotes = (vm) => editNotes(vm, { path: vmPath(vm), notes: ({ spec }) => spec.description, body: ({ spec, etag }, description) => ({ spec: { ...spec, description }, etag, exact: true }), verb: "vm update", project: inProject(vm.project) });
var editHostNotes = (host) => editNotes(host, { path: urlPath`/v1/hosts/${host.name}`, notes: ({ description }) => description, body: (_2, description) => ({ description }), verb: "host update" });
var editProjectNotes = (project) => editNotes(project, { path: urlPath`/v1/projects/${project.name}`, notes: ({ description }) => description, body: ({ etag }, description) => ({ description, etag }), verb: "project update" });

// src/act/power.tsx
var t8 = text2.power;
var page = ({ name }) => urlPath`/hosts/${name}`;
var path2 = (host) => `/v1${page(host)}`;
var follow2 = (verb2, host, failure) => followObject(`${verb2} ${host.name}`, path2(host), page(host), (now3) => now3.power === "awake" || now3.power === "asleep" ? { failure: failure(now3) } : { progress: now3.power });
var unless = (goal) => ({ power: power2, powerFailure, powerReason }) => power2 === goal ? void 0 : powerFailure || powerReason || power2;
var sleep = (host) => openDialog(a(Sleep, { host }));
function Sleep({ host }) {
  const refusal = useFetch(path2(host)).value?.sleepRefusal;
  const run = async () => {
    await change("POST", `${path2(host)}:sleep`);
    follow2(t8.sleep, host, unless("asleep"));
  };
  return a(ActionDialog, { title: t8.sleepTitle(host.name), verb: t8.sleep, command: () => novacron("host sleep", [host.name]), run: refusal ? void 0 : run, children: [
    refusal ? a("p", { class: "message", children: formatMessage(refusal) }) : a("p", { children: t8.sleepEffect }),
    !refusal && a(DrainPreview, { host })
  ] });
}
var wake = (host, test2 = false) => void change("POST", `${path2(host)}:wake`, { test: test2 }).then(
  () => test2 ? follow2(t8.test, host, ({ powerFailure }) => powerFailure) : follow2(t8.wake, host, unless("awake")),
  (error) => showNotice(errorMessage(error))
);

// src/act/verb.ts
function whyNot({ obstacle: obstacle2 }, rows) {
  const reasons = rows.map((row) => obstacle2?.(row) || void 0);
  return reasons.includes(void 0) ? void 0 : reasons[0];
}
var one = (act) => ([row]) => row && act(row);

// src/act/host-verbs.ts
var t9 = text2.hosts;
var why = text2.obstacles;
var allowed = () => hasRole("admin", "cluster");
var unless2 = (test2) => (host) => !test2(host) && why.state(hostState(host));
var isOpen = (host) => isAwake(host) && host.schedule === "open";
var isClosed = (host) => isAwake(host) && host.schedule !== "open";
var isDrained = (host) => isAwake(host) && (host.schedule === "drained" || host.schedule === "draining");
var isLost = ({ status: status2 }) => status2 === "lost";
var isUp = (host) => isAwake(host) && !isLost(host);
var notSwitchable = (host) => host.hasOffProgram ? unless2(isUp)(host) : text2.power.noProgram;
var HOST_VERBS = [
  { id: "confirm", label: t9.confirm, allowed, obstacle: unless2(isUnfenced), run: one(confirmDead) },
  { id: "uncordon", label: t9.uncordon, allowed, many: true, obstacle: unless2(isClosed), run: (hosts3) => reopen("uncordon", hosts3.filter(isClosed)) },
  { id: "restore", label: t9.restore, allowed, obstacle: unless2(isDrained), run: (hosts3) => reopen("restore", hosts3) },
  { id: "cordon", label: t9.cordon, allowed, many: true, obstacle: unless2(isOpen), run: (hosts3) => cordon(hosts3.filter(isOpen)) },
  { id: "drain", label: t9.drain, allowed, obstacle: unless2((host) => isUp(host) && !isDrained(host)), run: one(drain) },
  { id: "maintain", label: text2.maintenance.verb, allowed, many: true, obstacle: (host) => isZone(host) && why.zone, run: (hosts3) => maintain(hosts3.filter((host) => !isZone(host))) },
  { id: "sleep", label: text2.power.sleep, allowed, obstacle: notSwitchable, run: one(sleep) },
  { id: "wake", label: text2.power.wake, allowed, obstacle: unless2(({ power: power2 }) => power2 === "asleep" || power2 === "emptying"), run: one(wake) },
  { id: "test-wake", label: text2.power.test, allowed, obstacle: notSwitchable, run: one((host) => wake(host, true)) },
  { id: "check", label: t9.probe, allowed, many: true, obstacle: unless2(isUp), run: (hosts3) => probe(hosts3.filter(isUp)) },
  { id: "label", label: text2.columns.labels, allowed, run: one(labelHost) },
  { id: "notes", label: text2.notes.title, allowed, run: one(editHostNotes) },
  { id: "silence", label: text2.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name }) => silence({ name })) },
  { id: "remove", label: t9.remove, allowed, danger: true, obstacle: (host) => unless2(isLost)(host) || Boolean(host.vms) && why.hasVms, run: one(removeHost) }
];

// src/pages/vm/devices.ts
var t10 = text.devices;
var deviceFields = ({ firmware, tpm, diskBus } = {}) => [
  { name: "firmware", label: t10.firmware, kind: "select", options: t10.firmwares, value: firmware || "bios" },
  { name: "diskBus", label: t10.diskBus, kind: "select", options: t10.buses, value: diskBus || "virtio" },
  { name: "tpm", label: t10.tpm, kind: "check", value: tpm ? "true" : "" }
];
var toDevices = ({ firmware, diskBus, tpm }) => ({ firmware, diskBus, tpm: tpm === "true" });

// src/pages/create/hardware.ts
var t11 = text.devices;
var EMPTY_IMAGE = "empty";
var isIso = ({ files }) => files?.[0]?.part === "iso";
function hardwareDefaults({ hardwareVersion, cpu: cpu2 = "" }, typed, images) {
  const source = typed.image === EMPTY_IMAGE ? typed.cdrom : typed.image;
  const os = images.find(({ name }) => name === source)?.os || "linux";
  const isWindows = (typed.os ?? os) === "windows";
  return { hardwareVersion: String(hardwareVersion), cpu: cpu2, os, firmware: isWindows ? "uefi-secure" : "bios", tpm: isWindows ? "true" : "" };
}
var hardwareFields = (initial) => [
  { name: "os", label: t11.os, kind: "select", options: t11.systems, value: initial.os },
  ...deviceFields().map((field) => ({ ...field, value: initial[field.name] ?? field.value })),
  { name: "hardwareVersion", label: t11.version, kind: "select", options: t11.versions, value: initial.hardwareVersion },
  { name: "cpu", label: t11.model, suggestions: ["baseline", "host", "x86-64-v2-aes", "x86-64-v3-aes"], value: initial.cpu, path: "spec.cpu" },
  { name: "devices", label: t11.passed, hint: t11.passedHint, format: [NUMBER_PAIRS, t11.noCounts] }
];
var hardwareValues = ({ os, hardwareVersion, cpu: cpu2, devices }) => ({
  os: os || "linux",
  hardwareVersion: String(hardwareVersion || 1),
  cpu: cpu2 ?? "",
  devices: toLines(devices).replaceAll("\n", " ")
});
var toHardware = ({ os, hardwareVersion, cpu: cpu2, devices }) => ({
  os: os === "windows" ? os : void 0,
  hardwareVersion: hardwareVersion === "2" ? 2 : void 0,
  cpu: cpu2?.trim(),
  devices: devices?.trim() ? fromNumberPairs(devices) : void 0
});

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
var EMPTY_DISK_SIZE = "64G";
function defaultValues(defaults, typed, images) {
  const hardware = hardwareDefaults(defaults, typed, images);
  const { pool, host, tpm, hardwareVersion } = { ...hardware, ...typed };
  return {
    ...hardware,
    vcpus: String(defaults.vcpus),
    memory: sizeInput(defaults.memoryMib),
    rootDisk: typed.image === EMPTY_IMAGE ? EMPTY_DISK_SIZE : "",
    network: defaults.nics?.map(({ network }) => network).join(" ") ?? "",
    failover: pool && !host && (!tpm || hardwareVersion !== "1") ? defaults.failoverInPool : "stay"
  };
}
var named = (rows) => rows.map(({ name = "" }) => [name, name]);
var any = ["", text2.create.any];
function groups({ projects = [], images = [], hosts: hosts3 = [], providers = [], networks = [], bridges = [], initial = {} }) {
  const pools = [...new Set(hosts3.flatMap((host) => host.pools ?? []))].sort();
  const names = [.../* @__PURE__ */ new Set(["nat", ...networks.map(({ name }) => name)])];
  const suggestions = [...names, ...[.../* @__PURE__ */ new Set([...bridges, ...hosts3.flatMap((host) => host.bridges ?? [])])].sort().map((bridge) => `bridge:${bridge}`)];
  const isos = named(images.filter(isIso));
  const disks2 = named(images.filter((image) => !isIso(image)));
  if (isos.length) disks2.push([EMPTY_IMAGE, text2.devices.emptyDisk]);
  const cdrom = { name: "cdrom", label: text2.devices.cdrom, kind: "select", options: [["", text2.devices.noCd], ...isos], path: "cdroms" };
  return [
    {
      id: "what",
      title: "",
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "web" },
        { name: "project", label: text2.columns.project, kind: "select", options: named(projects), value: initial.project },
        { name: "image", label: f.image, kind: "select", options: [["", text2.create.choose], ...disks2], required: true, value: initial.image },
        ...isos.length ? [cdrom] : [],
        { name: "vcpus", label: f.vcpus, kind: "number", required: true, value: initial.vcpus },
        { name: "memory", label: f.memory, kind: "size", required: true, value: initial.memory, path: "memoryMib" },
        { name: "rootDisk", label: f.rootDisk, kind: "size", placeholder: f.rootDiskHint, value: initial.rootDisk, path: "rootDiskMib" },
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
        { name: "encrypt", label: f.encrypt, kind: "check", path: "spec.encrypt" },
        ...hardwareFields(initial),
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
        { name: "region", label: f.region },
        { name: "spot", label: text2.groupFields.spot, kind: "check" }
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
    disks: ifFilled((v2.disks ?? "").split(/[\s,]+/).filter(Boolean).map((size5) => ({ sizeMib: toMib(size5) || 0 })), v2.disks),
    nics: ifFilled(toNics(v2.network), v2.network),
    publish: ifFilled(words(v2.publish), v2.publish),
    ...toDevices(v2),
    ...toHardware(v2),
    cdroms: ifFilled([v2.cdrom], v2.cdrom),
    labels: fromLines(v2.labels),
    userData: userData(v2),
    description: v2.description?.trim() || void 0,
    deletionProtection: v2.protected === "true",
    failover: v2.failover,
    runPolicy: v2.runPolicy,
    failoverPriority: ifFilled(Number(v2.priority), v2.priority),
    pool: v2.pool,
    encrypt: v2.encrypt === "true" || void 0,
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
    rent: ifFilled({ priceMaxMicrosPerHour: String(Math.round(Number(v2.price) * 1e6)), provider: v2.provider, region: v2.region, spot: v2.spot === "true" || void 0 }, v2.price)
  };
  return spec;
}

// src/pages/networks/data.ts
var useNetworks = (project = "-") => useList(hasGrant() ? void 0 : listPath(project, "networks"), "networks", ["network", "vm"]);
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
var FIXED = ["name", "project", "image", "cdrom", "sshKeys", "disks", "userData", "stopped", "pool", "encrypt", "description"];
var valuesOf = (spec) => ({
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
  spot: spec.rent?.spot ? "true" : ""
});
var HINTS = { vcpus: text.vm.nextStart, memory: text.vm.nextStart, rootDisk: text.vm.grows };
function groupsOf(options2, spec = {}) {
  const values = valuesOf(spec);
  const all = groups(options2).map((group) => ({
    ...group,
    fields: group.fields.filter(({ name }) => !FIXED.includes(name)).map((field) => ({ ...field, value: values[field.name], hint: HINTS[field.name] ?? field.hint }))
  }));
  return all.filter(({ fields: fields9 }) => fields9.length);
}
var fieldsOf = (spec) => groupsOf({}, spec).flatMap(({ fields: fields9 }) => fields9);
function changed(spec, values) {
  const { image: _2, pool: __, disks: ___, userData: ____, description: _____, encrypt: ______, cdroms: _______, nics, rent, ...own2 } = toSpec(values);
  const hardwareVersion = own2.hardwareVersion ?? (spec.hardwareVersion && 1);
  return { ...spec, ...own2, hardwareVersion, nics: nics ?? [], rent: rent && { ...spec.rent, ...rent } };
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
function updateOptions(spec, v2) {
  const before = valuesOf(spec);
  const option = (name, none = null, value = v2[name]) => v2[name] === before[name] ? void 0 : value || none;
  const list = (name, items = words(v2[name])) => v2[name] === before[name] ? void 0 : v2[name] ? items : "none";
  return {
    vcpus: option("vcpus"),
    memory: toMib(v2.memory ?? "") === spec.memoryMib ? void 0 : v2.memory,
    "root-disk": option("rootDisk", "0"),
    nic: list("network", toNics(v2.network).map(nicText)),
    publish: list("publish"),
    firmware: option("firmware"),
    "disk-bus": option("diskBus"),
    tpm: option("tpm", "false"),
    os: option("os"),
    "hardware-version": option("hardwareVersion"),
    cpu: option("cpu"),
    device: labels(fromLines(words(before.devices).join()), words(v2.devices).join()).map((change2) => change2.replace(/-$/, "=0")),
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
    region: v2.price ? option("region") : void 0,
    [`spot=${v2.spot === "true"}`]: Boolean(v2.price) && v2.spot !== before.spot
  };
}
var command = (vm, values) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...updateOptions(vm.spec, values) });
function Change({ vm, preset }) {
  const clusterWide = !session.get()?.project;
  const machines = useRows(hosts);
  const providers = useFetch(clusterWide ? "/v1/providers" : void 0).value?.providers ?? [];
  const options2 = { hosts: machines, providers, networks: useNetworks(vm.project) };
  const [first, ...more] = groupsOf(options2, vm.spec);
  const path14 = vmPath(vm);
  const [save2] = s(
    () => saveWithMerge({
      shown: vm,
      read: () => get(path14),
      fields: ({ spec }) => groupsOf(options2, spec).flatMap(({ fields: fields9 }) => fields9),
      send: ({ spec, etag }, values) => change("PATCH", path14, { spec: changed(spec ?? {}, values), etag, exact: needsExact(spec) })
    })
  );
  return a(ActionDialog, { title: text.vm.changeTitle(vm.name ?? ""), verb: text.form.save, fields: first?.fields, groups: more, preset, command: (values) => command(vm, values), run: save2 });
}
var changeVm = (vm, preset) => openDialog(a(Change, { vm, preset }));

// src/act/disk.tsx
var t12 = text2.volumes;
var s2 = text2.snapshots;
var label = (kind, name = "") => `${text2.kinds[kind] ?? kind} ${name}`;
var path3 = ({ project, name }) => urlPath`/v1/projects/${project}/volumes/${name}`;
var snapshots = ({ project, name }) => urlPath`/v1/projects/${project}/vms/${name}/snapshots`;
function createVolume(projects, pools) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t12.add,
        verb: t12.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "project", label: text2.columns.project, kind: "select", options: projects.map((name) => [name, name]), value: projects.includes("default") ? "default" : projects[0] },
          { name: "pool", label: t12.pool, kind: "select", options: [["", t12.noPool], ...pools.map((name) => [name, name])] },
          { name: "size", label: t12.size, kind: "size", required: true, value: "10G", path: "sizeMib" },
          { name: "encrypt", label: t12.encrypt, kind: "check" },
          { name: "deleteWithVm", label: t12.deleteWithVm, kind: "check" }
        ],
        command: (v2) => novacron("volume create", [v2.name], { project: inProject(v2.project), size: v2.size, pool: v2.pool, encrypt: v2.encrypt === "true", "delete-with-vm": v2.deleteWithVm === "true" }),
        run: (v2) => change("POST", urlPath`/v1/projects/${v2.project}/volumes`, { name: v2.name, sizeMib: toMib(v2.size ?? ""), pool: v2.pool, encrypt: v2.encrypt === "true" || void 0, deleteWithVm: v2.deleteWithVm === "true" }),
        children: a("p", { children: t12.what })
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
        title: volumes.length === 1 ? t12.attachTitle(volume) : t12.attachTo(vm),
        verb: t12.attach,
        fields: [
          { name: "volume", label: t12.volume, kind: "select", options: volumes.map(({ name = "" }) => [name, name]), value: volume },
          { name: "vm", label: "VM", kind: "select", options: vms3.map(({ name = "" }) => [name, name]), value: vm }
        ],
        command: ({ vm: vm2, volume: volume2 }) => novacron("vm attach", [vm2, volume2], { project: inProject(project) }),
        run: async ({ vm: vm2, volume: volume2 }) => follow(label("attach", volume2), await change("POST", urlPath`/v1/projects/${project}/volumes/${volume2}` + ":attach", { vm: vm2 })),
        children: a("p", { children: t12.attachEffect })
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
        title: t12.detachTitle(name),
        verb: t12.detach,
        command: () => novacron("vm detach", [vm, name], { project: inProject(project) }),
        run: async () => follow(label("detach", name), await change("POST", `${path3(volume)}:detach`)),
        children: a("p", { children: t12.detachEffect })
      }
    )
  );
}
function grow(volume) {
  const { name = "", project } = volume;
  const fields9 = ({ sizeMib }) => [{ name: "size", label: t12.size, kind: "size", required: true, value: sizeInput(sizeMib), path: "sizeMib" }];
  const read2 = () => get(path3(volume));
  openDialog(
    a(
      ActionDialog,
      {
        title: t12.growTitle(name),
        verb: t12.grow,
        fields: fields9(volume),
        command: ({ size: size5 }) => novacron("volume resize", [name, size5], { project: inProject(project) }),
        run: saveWithMerge({ shown: volume, read: read2, fields: fields9, send: ({ etag }, { size: size5 = "" }) => change("PATCH", path3(volume), { sizeMib: toMib(size5), etag }) }),
        children: a("p", { children: t12.growHint })
      }
    )
  );
}
function deleteVolume(volume) {
  const { name = "", project, sizeMib } = volume;
  openDialog(
    a(ActionDialog, { title: t12.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("volume delete", [name], { project: inProject(project) }), run: () => change("DELETE", path3(volume)), children: a("p", { children: t12.deleteEffect(mib(sizeMib)) }) })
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

// src/act/vm-edits.tsx
var t13 = text2.edits;
var ATTEMPTS_MAX = 3;
async function editSpec(shown2, edit2) {
  for (let vm = shown2, attempt = 1; ; vm = await get(vmPath(vm)), attempt++) {
    try {
      return void await change("PATCH", vmPath(vm), { spec: { ...vm.spec, ...edit2(vm.spec) }, etag: vm.etag });
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
    }
  }
}
function openEdit(vms3, { title: title3, verb: verb2 = text2.form.save, fields: fields9, command: command7, apply }) {
  const run = async (values) => {
    if (vms3.length > 1 || !vms3[0]) return forEach(title3, vms3, (vm) => apply(vm, values));
    await apply(vms3[0], values);
    new Task(title3).succeed();
  };
  openDialog(
    a(ActionDialog, { title: title3, verb: verb2, fields: fields9, confirm: confirmationFor(vms3), command: vms3.length > COMMANDS_MAX ? void 0 : (values) => vms3.map((vm) => command7(vm, values)).join("\n"), run, children: vms3.length > 1 && a(Names, { rows: vms3 }) })
  );
}
var update = (vm, options2) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...options2 });
var editLabels = (vms3) => openEdit(vms3, {
  title: t13.labels(text2.verbs.vms(vms3)),
  fields: [
    { name: "set", label: t13.set, kind: "area", hint: text2.create.fields.labelsHint, path: "labels" },
    { name: "remove", label: t13.remove, hint: t13.removeHint([...new Set(vms3.flatMap(({ spec }) => Object.keys(spec.labels ?? {})))]) }
  ],
  command: (vm, { set: set3, remove: remove8 }) => update(vm, { label: [...words(remove8).map((key) => `${key}-`), ...Object.entries(fromLines(set3)).map((pair) => pair.join("="))] }),
  apply: (vm, { set: set3, remove: remove8 }) => editSpec(vm, ({ labels: labels2 = {} }) => ({ labels: { ...Object.fromEntries(Object.entries(labels2).filter(([key]) => !words(remove8).includes(key))), ...fromLines(set3) } }))
});
var editProtection = (vms3) => openEdit(vms3, {
  title: t13.protection(text2.verbs.vms(vms3)),
  fields: [{ name: "on", label: text2.vm.protected, kind: "select", options: [["true", text2.merge.on], ["false", text2.merge.off]], value: String(!vms3.every(({ spec }) => spec.deletionProtection)) }],
  command: (vm, { on }) => update(vm, { "deletion-protection": on }),
  apply: (vm, { on }) => editSpec(vm, () => ({ deletionProtection: on === "true" }))
});
var editFailover = (vms3) => openEdit(vms3, {
  title: t13.failover(text2.verbs.vms(vms3)),
  fields: [{ name: "failover", label: text2.create.fields.failover, kind: "select", options: text2.create.failovers, value: vms3[0]?.spec.failover || "stay" }],
  command: (vm, { failover }) => update(vm, { failover }),
  apply: (vm, { failover }) => editSpec(vm, () => ({ failover }))
});
var editSchedule = (vms3) => openEdit(vms3, {
  title: text2.vmSchedule.title(text2.verbs.vms(vms3)),
  fields: [
    { name: "times", label: text2.vmSchedule.times, hint: text2.vmSchedule.timesHint, value: vms3[0]?.schedule?.times, path: "schedule" },
    { name: "timeZone", label: text2.backupPolicies.timeZone, required: true, value: (vms3[0]?.schedule ?? Intl.DateTimeFormat().resolvedOptions()).timeZone ?? "UTC" }
  ],
  command: (vm, { times, timeZone }) => novacron("vm schedule", [vm.name, times || "none"], { project: inProject(vm.project), "time-zone": times && timeZone }),
  apply: (vm, { times, timeZone }) => change("POST", `${vmPath(vm)}:schedule`, { schedule: times?.trim() ? { times, timeZone } : void 0 })
});
var takeSnapshots = (vms3) => openEdit(vms3, {
  title: t13.snapshot(text2.verbs.vms(vms3)),
  verb: text2.snapshots.take,
  fields: snapshotFields(),
  command: (vm, { name, mustFreeze }) => novacron("snapshot create", [vm.name, name], { project: inProject(vm.project), "must-freeze": mustFreeze === "true" }),
  apply: async (vm, { name, mustFreeze }) => completion(await change("POST", `${vmPath(vm)}/snapshots`, { name, mustFreeze: mustFreeze === "true" }))
});

// src/act/cdrom.tsx
var t14 = text2.devices;
var EMPTY_DRIVE = "none";
var hasCd = ({ spec }) => (spec.cdroms?.[0] ?? EMPTY_DRIVE) !== EMPTY_DRIVE;
function ChangeCd({ vm }) {
  const images = useFetch("/v1/images?page.pageSize=1000").value?.images ?? [];
  const names = new Set(images.filter((image) => isIso(image) && (!image.project || image.project === vm.project)).map(({ name }) => name));
  const [first = EMPTY_DRIVE, ...others] = vm.spec.cdroms ?? [];
  const cdroms = ({ cdrom = first }) => [cdrom, ...others];
  return a(
    ActionDialog,
    {
      title: text2.vmActions.title(t14.changeCd, `of ${vm.name}`),
      verb: t14.changeCd,
      fields: [{ name: "cdrom", label: t14.cdrom, kind: "select", options: [EMPTY_DRIVE, ...names].map((name) => [name, name]), value: first, path: "cdroms" }],
      command: (values) => novacron("vm update", [vm.name], { project: inProject(vm.project), cdrom: cdroms(values) }),
      run: (values) => editSpec(vm, () => ({ cdroms: cdroms(values) })),
      children: a("p", { children: t14.changeCdEffect })
    }
  );
}
var changeCd = (vm) => openDialog(a(ChangeCd, { vm }));
var rescue = (vm) => openDialog(
  a(
    ActionDialog,
    {
      title: text2.vmActions.title(text2.vmActions.verbs.start, vm.name),
      verb: t14.rescue,
      command: () => novacron("vm start", [vm.name], { project: inProject(vm.project), boot: "cdrom" }),
      run: async () => follow(`${text2.vmActions.verbs.start} ${vm.name}`, await change("POST", `${vmPath(vm)}:rescue`, {})),
      children: a("p", { children: t14.rescueEffect })
    }
  )
);

// src/act/vm-copy.tsx
var t15 = text2.copies;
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
        fields: [{ name: "newName", label: t15.newName, required: true, value: vm.name }],
        command: ({ newName }) => novacron("vm rename", [vm.name, newName], { project: inProject(vm.project) }),
        run,
        children: a("p", { children: t15.renameEffect })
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
  const task = new Task(t15.cloning(vm.name, name));
  const errors = [];
  try {
    task.progress(t15.takingSnapshot);
    await completion(taken2);
    task.progress(t15.creating);
    const wanted = { name, spec: cloneSpec(vm.spec), from: { vm: vm.id, snapshot } };
    const planned = await plan({ ...wanted, project: vm.project });
    if (planned?.action === "create" && planned.message) errors.push(planned.message, vm.spec.pool ? t15.needsPool : t15.needsHost);
    else await completion(await create(vm.project, { ...wanted, stopped: isStopped }));
  } catch (error) {
    errors.push(errorMessage(error));
  }
  try {
    await completion(await change("DELETE", `${vmPath(vm)}/snapshots/${snapshot}`));
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 404)) errors.push(t15.leftover(snapshot, errorMessage(error)));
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
        fields: [{ name: "name", label: t15.newName, required: true, value: nextName(vm) }, stopped],
        command: ({ name, stopped: stopped2 }) => novacron("vm clone", [vm.name, name], { project: inProject(vm.project), stopped: stopped2 === "true" }),
        run,
        children: a("p", { children: [t15.cloneEffect, mayHaveAddresses(vm.spec) && t15.cloneNetwork, vm.spec.userData && t15.cloneUserData].filter(Boolean).join(" ") })
      }
    )
  );
}
async function checkPlan(project, name, spec) {
  if (vmNamed(project, name)) throw ApiError.invalid("name", t15.taken);
  const planned = await plan({ name, project, spec });
  if (planned?.action === "refused") throw new ApiError(400, planned.message ?? "");
}
function Rebuild({ vm }) {
  const images = useFetch("/v1/images?page.pageSize=1000").value?.images ?? [];
  const names = new Set(images.filter((image) => !isIso(image) && (!image.project || image.project === vm.project)).map(({ name }) => name));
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
      children: a("p", { children: t15.rebuildEffect })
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
    a(ActionDialog, { title: t15.again(last.name), verb: text2.create.verb, fields: [{ name: "name", label: text2.columns.name, required: true, value: name }, stopped], run, children: a("p", { children: t15.againEffect }) })
  );
}

// src/act/vm-verbs.ts
var t16 = text2.verbs;
var why2 = text2.obstacles;
var allowed2 = () => hasRole("operator");
var power = (id2) => ({
  id: id2,
  label: text2.vmActions.verbs[id2],
  allowed: () => isAllowed(id2),
  many: true,
  danger: id2 === "delete",
  obstacle: (vm) => obstacle(id2, vm),
  run: (vms3) => vms3.length === 1 && vms3[0] ? actOn(id2, vms3[0]) : actOnMany(id2, vms3)
});
var needs = (capability) => (vm) => !vm.host ? why2.noHost : !supports(vm, capability) && why2.unsupported(Boolean(vm.rental));
var busy = ({ operation }) => Boolean(operation) && why2.busy;
var inGroup = ({ group }) => Boolean(group) && text2.groups.inGroup;
var noSnapshot = (vm) => needs("disks")(vm) || busy(vm);
var VM_VERBS = [
  ...VM_ACTIONS.filter((id2) => id2 !== "delete").map(power),
  { id: "console", label: text2.vm.console, allowed: () => may("console"), obstacle: ({ host }) => !host && why2.noHost, run: one((vm) => navigate(urlPath`/vms/${vm.project}/${vm.name}/console`)) },
  { id: "change", label: text2.vm.change, allowed: allowed2, run: one((vm) => changeVm(vm)) },
  { id: "cd", label: text2.devices.changeCd, allowed: allowed2, obstacle: (vm) => inGroup(vm) || needs("hardware")(vm), run: one(changeCd) },
  { id: "rescue", label: text2.devices.rescue, allowed: allowed2, obstacle: (vm) => obstacle("start", vm) || !hasCd(vm) && text2.devices.hasNoCd, run: one(rescue) },
  { id: "label", label: text2.columns.labels, allowed: allowed2, many: true, run: editLabels },
  { id: "notes", label: text2.notes.title, allowed: allowed2, run: one(editVmNotes) },
  { id: "protect", label: t16.protect, allowed: allowed2, many: true, obstacle: inGroup, run: editProtection },
  { id: "failover", label: text2.vm.failover, allowed: allowed2, many: true, obstacle: inGroup, run: editFailover },
  { id: "schedule", label: text2.vmSchedule.label, allowed: allowed2, many: true, obstacle: inGroup, run: editSchedule },
  { id: "snapshot", label: t16.snapshot, allowed: () => may("snapshot"), many: true, obstacle: noSnapshot, run: (vms3) => vms3.length === 1 && vms3[0] ? takeSnapshot(vms3[0]) : takeSnapshots(vms3) },
  { id: "silence", label: text2.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name, project }) => silence({ name, project })) },
  { id: "rename", label: t16.rename, allowed: allowed2, obstacle: busy, run: one(rename) },
  { id: "clone", label: t16.clone, allowed: allowed2, obstacle: noSnapshot, run: one(clone) },
  {
    id: "rebuild",
    label: t16.rebuild,
    allowed: allowed2,
    danger: true,
    obstacle: (vm) => vm.spec.deletionProtection && why2.protected || vm.adopted && why2.adopted || inGroup(vm) || needs("rebuild")(vm) || busy(vm),
    run: one(rebuild)
  },
  power("delete")
];

// src/act/menus.tsx
function VerbMenu({ title: title3, verbs: verbs2, rows: opened, cache: cache2, at }) {
  useSources(cache2);
  const blocker = useBlocker();
  const rows = opened.map((row) => cache2.get(row.id) ?? row);
  const offered = verbs2.filter(({ allowed: allowed3, many }) => allowed3() && (many || rows.length === 1));
  const items = offered.map((verb2) => ({ label: verb2.label, danger: verb2.danger, reason: blocker ? text2.obstacles.blocked : whyNot(verb2, rows), act: () => verb2.run(rows) }));
  return a(Menu, { title: title3, items, at });
}
var hasVmMenu = () => VM_VERBS.some(({ allowed: allowed3 }) => allowed3());
var actsOnManyVms = () => VM_VERBS.some(({ allowed: allowed3, many }) => many && allowed3());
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
    const path14 = OBJECT.exec(route.get().path)?.[0];
    const recent2 = recentPaths();
    if (path14 && path14 !== recent2.get()[0]) recent2.set([path14, ...recent2.get().filter((other) => other !== path14)].slice(0, RECENT_MAX));
  };
  route.listen(record);
  record();
}

// src/ui/filter.tsx
function Filter({ label: label3, suggest: suggest2 }) {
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
  const accept2 = ({ term: term3, rows }) => type(`${before}${not}${term3}${rows === void 0 ? "" : " "}`, rows === void 0);
  const press = (event) => {
    const next = { ArrowDown: (at + 1) % options2.length, ArrowUp: Math.max(0, at) - 1 }[event.key];
    if (next !== void 0) open2 ? choose(options2.at(next)?.term) : setOpen(true);
    else if (event.key === "Enter") options2[at] ? accept2(options2[at]) : setOpen(false);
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
        "aria-label": label3,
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
    a("ul", { id: id2, role: "listbox", class: "hits", "aria-label": text2.filters.suggestions, onMouseDown: (event) => event.preventDefault(), children: options2.map((option, index) => a("li", { id: `${id2}-${index}`, role: "option", "aria-selected": index === at, onClick: () => accept2(option), children: [
      a("span", { children: option.term }),
      " ",
      a("small", { children: option.rows === void 0 ? text2.filters.examples[option.term] : count(option.rows) })
    ] }, option.term)) })
  ] });
}
function Choices({ name, choices, current, choose }) {
  return a("div", { class: "choices", role: "group", "aria-label": name, children: choices.map(({ value, label: label3 }) => a("button", { type: "button", "aria-pressed": value === current, onClick: () => choose(value), children: label3 }, value)) });
}

// src/ui/row-guard.ts
var REACTION_MS = 250;
function useRowGuard(ids2, view) {
  const slots = _([]);
  const before = _(view);
  const pressed = _(void 0);
  d(() => {
    const moved = before.current === view ? performance.now() : -Infinity;
    slots.current = ids2.map((id2, index) => {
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

// src/ui/whole-names.ts
var PROSE_LENGTH_MIN = 24;
var isProse = (cell, content = cell.textContent ?? "") => cell.querySelector(".labels") !== null || content.length >= PROSE_LENGTH_MIN && content.includes(" ");
function useWholeNames(table) {
  d(() => {
    for (const cell of table.current?.querySelectorAll("td:not(.deeds)") ?? []) {
      const hasProse = cell.toggleAttribute("data-prose", isProse(cell));
      hasProse && !cell.querySelector(".labels") ? cell.setAttribute("title", cell.textContent ?? "") : cell.removeAttribute("title");
    }
  });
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
    const size5 = new ResizeObserver(measure);
    size5.observe(scroller);
    return () => {
      scroller.removeEventListener("scroll", measure);
      size5.disconnect();
    };
  }, [rows > 0]);
  const start = Math.min(first, Math.max(0, rows - STEP));
  const most = Math.ceil(height / rowPx) + 3 * STEP;
  return [start, Math.min(rows, start + most), most, rowPx];
}

// src/ui/table.tsx
var natural = (key) => typeof key === "string" ? key.replace(/\d+/g, (digits) => digits.padStart(9, "0")) : key;
var compare = (a5, b) => a5 < b ? -1 : a5 > b ? 1 : 0;
var cellStyle = ({ number: number2, wide }) => `${number2 ? "number" : ""} ${wide ? "wide" : ""}`;
function sorted(rows, columns5, order) {
  const down = order.startsWith("-");
  const sortKey = columns5.find(({ id: id2 }) => id2 === order.replace("-", ""))?.sortKey;
  if (!sortKey) return rows;
  const keys = rows.map((row) => ({ row, key: natural(sortKey(row)) }));
  keys.sort((a5, b) => down ? compare(b.key, a5.key) : compare(a5.key, b.key));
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
  useWholeNames(table);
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
  const totals = columns5.some(({ total: total2 }) => total2);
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

// src/ui/tabs.tsx
var Tabs = ({ label: label3, base, tabs, current }) => a("nav", { class: "tabs", "aria-label": label3, children: tabs.map(([id2, name, address2], index) => a("a", { href: address2 ?? (index ? `${base}/${id2}` : base), "aria-current": id2 === current ? "page" : void 0, children: name }, id2)) });

// src/pages/access/tabs.tsx
var AccessTabs = ({ current }) => a(Tabs, { label: text2.pages.access ?? "", base: "/access", current, tabs: [["access", text2.access.credentials], ["audit", text2.pages.audit ?? "", "/audit"]] });

// src/pages/access/audit.tsx
var t17 = text2.audit;
var TITLE = text2.pages.audit ?? "";
var LIMIT = 1e3;
var whole = (value) => a("span", { class: "wraps", title: value, children: value });
var isAccepted = ({ result }) => result === "OK" || result === "REPEATED";
var COLUMNS = [
  { id: "at", name: t17.at, cell: ({ at }) => a(Time, { at }) },
  { id: "by", name: t17.by, share: 1.4, cell: ({ person, credential }) => whole(person || credential) },
  { id: "address", name: t17.address, wide: true, cell: ({ address: address2 }) => whole(address2) },
  { id: "call", name: t17.call, share: 2.6, cell: ({ call }) => whole(call) },
  { id: "object", name: t17.object, share: 1.5, wide: true, cell: ({ project, object, objectId }) => whole([project, object || objectId].filter(Boolean).join("/")) },
  { id: "detail", name: t17.detail, share: 1.3, wide: true, cell: ({ detail, repeats }) => whole([repeats && t17.repeats(repeats), detail].filter(Boolean).join(": ")) },
  { id: "result", name: t17.result, share: 2.3, cell: (row) => a(State, { state: isAccepted(row) ? "done" : "refused", word: row.result?.toLowerCase().replaceAll("_", " ") }) }
];
var Audit = () => hasRole("admin") ? a(Records, {}) : a(Heading, { title: TITLE, children: text2.access.adminsOnly });
function Records() {
  const [by, object, call, refused, requested] = [useQuery("by"), useQuery("object"), useQuery("call"), useQuery("refused") && "true", useQuery("period")];
  const { periods } = text2.history;
  const period = periods.find(([value2]) => value2 === requested)?.[0] ?? "";
  const since = A(() => period && new Date(Date.now() - toMs(period)).toISOString(), [period]);
  const query = new URLSearchParams(Object.entries({ limit: String(LIMIT), by, object, call, refused, since }).filter(([, value2]) => value2));
  const { value, error, refetch } = useFetch(`/v1/audit?${query}`, { showsError: true });
  const rows = A(() => [...value?.records ?? []].reverse(), [value]);
  const field = (id2, value2) => a("input", { type: "search", "aria-label": t17[id2], placeholder: t17[id2], value: value2, onChange: (event) => setQuery({ [id2]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: TITLE, children: rows.length === LIMIT && t17.cut(LIMIT) }),
    a(AccessTabs, { current: "audit" }),
    a("div", { class: "toolbar", children: [
      field("by", by),
      field("object", object),
      field("call", call),
      a(Choices, { name: t17.result, current: refused, choices: t17.results.map(([value2, label3]) => ({ value: value2, label: label3 })), choose: (refused2) => setQuery({ refused: refused2 }) }),
      a(Choices, { name: text2.charts.period, current: period, choices: periods.map(([value2, label3]) => ({ value: value2, label: label3 })), choose: (period2) => setQuery({ period: period2 }) }),
      a("button", { type: "button", onClick: () => refetch(), children: t17.refresh }),
      a(Command, { line: novacron("audit list", [], { by, object, call, refused: Boolean(refused), since: period, limit: LIMIT }) })
    ] }),
    value?.silentNodes?.length ? a("p", { class: "message", children: t17.silent(value.silentNodes) }) : null,
    a(Table, { tall: true, name: TITLE, columns: COLUMNS, rows, id: ({ chain, number: number2 }) => `${chain} ${number2}`, rowLabel: ({ call: call2 = "" }) => call2, empty: value ? a("p", { children: t17.none }) : error === void 0 ? a("p", { children: text2.vms.loading }) : a("p", { class: "wrong", children: errorMessage(error) }) })
  ] });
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
var Secret = ({ title: title3, hint, secret, command: command7, file }) => a(Dialog, { title: title3, onClose: closeDialog, children: [
  a("p", { children: hint }),
  a(Command, { line: secret, plain: !command7 }),
  file && a("div", { class: "file", children: a("a", { class: "button", download: file.name, href: `data:application/json,${encodeURIComponent(file.content)}`, children: text.form.download(file.name) }) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text.form.kept }) })
] });

// src/pages/access/credentials.tsx
var t18 = text2.access;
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
function rights({ role, group = "", actions: actions2 }) {
  const only3 = group.trim() ? `load:${group.trim()}` : words(actions2).join();
  return only3 ? { only: only3 } : { role };
}
async function create2(values) {
  const { name, project, days, group = "", actions: actions2 } = values;
  const [labels2, isGrant] = [fromLines(values.labels), words(actions2).length > 0];
  if (isGrant && group.trim()) throw ApiError.invalid("only", t18.actionsOrLoad);
  if (!isGrant && Object.keys(labels2).length) throw ApiError.invalid("labels", t18.needsActions);
  const created = await change("POST", "/v1/credentials", { name, ...rights(values), labels: labels2, project, ttlSeconds: Number(days || 90) * DAY });
  const content = await accessFile(created.bearer, project).catch(() => "");
  return a(Secret, { title: t18.created(name ?? ""), hint: group.trim() ? text2.groupActions.onlyCreated : t18.createdHint(address()), secret: created.bearer ?? "", file: content ? { name: `${name}.json`, content } : void 0 });
}
function command2(values) {
  const { name, project, days, labels: labels2 } = values;
  const label3 = Object.entries(fromLines(labels2)).map((pair) => pair.join("="));
  return novacron("credential create", [name], { ...rights(values), label: label3, project, ttl: `${days || 90}d`, "access-out": `${name || "NAME"}.json` });
}
function NewCredential({ project: first }) {
  const { value } = useFetch("/v1/projects?page.pageSize=1000");
  const projects = (value?.projects ?? []).map(({ name = "" }) => [name, name]);
  const own2 = session.get()?.project;
  return a(
    ActionDialog,
    {
      title: t18.add,
      verb: t18.add,
      fields: [
        { name: "name", label: text2.columns.name, required: true },
        { name: "role", label: t18.role, kind: "select", options: t18.roles, value: "viewer" },
        { name: "project", label: text2.columns.project, kind: "select", options: own2 ? [[own2, own2]] : [["", t18.whole], ...projects], value: first || own2 || "" },
        { name: "days", label: t18.days, kind: "number", value: "90", path: "ttlSeconds" },
        { name: "actions", label: t18.actions, hint: t18.actionsHint, path: "only" },
        { name: "labels", label: t18.labels, hint: t18.labelsHint },
        { name: "group", label: text2.groupActions.only, hint: text2.groupActions.onlyHint }
      ],
      command: command2,
      run: create2
    }
  );
}
var createCredential = (project = "") => openDialog(a(NewCredential, { project }));
function revoke({ name = "", id: id2, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t18.revokeTitle(name),
        verb: t18.revoke,
        danger: true,
        confirm: name,
        command: () => novacron("credential revoke", [name], { project }),
        run: () => change("POST", urlPath`/v1/credentials/${id2}` + ":revoke"),
        children: a("p", { children: t18.revokeEffect })
      }
    )
  );
}
var state = ({ revoked, expiresAt }) => revoked ? "revoked" : expiresAt && Date.parse(expiresAt) < Date.now() ? "expired" : "valid";
var COLUMNS2 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, sortKey: state, cell: (row) => a(State, { state: state(row) }) },
  { id: "role", name: t18.role, share: 1.5, sortKey: ({ role = "" }) => role, cell: ({ role, only: only3 }) => only3 ? a("span", { title: only3, children: text2.nav.only(only3) }) : role },
  { id: "labels", name: t18.vmLabels, wide: true, cell: ({ labels: labels2 }) => a(Labels, { labels: labels2 }) },
  { id: "project", name: text2.columns.project, share: 1.2, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t18.whole },
  { id: "expires", name: t18.expires, wide: true, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => expiresAt ? a(Time, { at: expiresAt }) : t18.never },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => state(row) === "valid" && a("button", { type: "button", class: "small danger-text", onClick: () => revoke(row), children: t18.revoke })
  }
];
var CredentialTable = ({ rows }) => a(Table, { secondary: true, name: t18.credentials, columns: COLUMNS2, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t18.none }) });

// src/pages/access/page.tsx
var t19 = text2.access;
function Access() {
  const { value, error } = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"], showsError: true });
  if (!hasRole("admin")) return a(Heading, { title: text2.pages.access ?? "", children: a(OwnCredential, {}) });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.access ?? "",
        actions: a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createCredential(), children: t19.add })
      }
    ),
    a(AccessTabs, { current: "access" }),
    error !== void 0 && a("p", { class: "wrong", children: errorMessage(error) }),
    a("section", { children: [
      a("h2", { children: t19.credentials }),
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
        [t19.own, own2?.credential],
        [t19.role, own2?.only ? text2.nav.only(own2.only) : own2?.role],
        [t19.vmLabels, Object.keys(own2?.labels ?? {}).length > 0 && a(Labels, { labels: own2?.labels })],
        [text2.columns.project, own2?.project || t19.whole],
        [t19.expires, own2?.expiresAt ? a(Time, { at: own2.expiresAt }) : t19.never]
      ]
    }
  );
}
var TOKENS = [
  { id: "node", name: t19.node, sortKey: ({ node = "" }) => node, cell: ({ node }) => node || text2.create.any },
  { id: "state", name: text2.columns.state, sortKey: ({ status: status2 = "" }) => status2, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "expires", name: t19.expires, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => a(Time, { at: expiresAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: ({ id: id2, status: status2 }) => status2 === "open" && a("button", { type: "button", class: "small", onClick: () => void change("DELETE", urlPath`/v1/tokens/${id2}`).then(void 0, (error) => showNotice(error.message)), children: t19.revoke })
  }
];
function createToken() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t19.addToken,
        verb: t19.addToken,
        fields: [
          { name: "node", label: t19.node, hint: t19.nodeHint },
          { name: "minutes", label: t19.minutes, kind: "number", value: "15", path: "ttlSeconds" }
        ],
        command: ({ node, minutes }) => novacron("token create", [], { node, ttl: `${minutes || 15}m` }),
        run: async ({ node, minutes }) => {
          const created = await change("POST", "/v1/tokens", { node, ttlSeconds: Number(minutes || 15) * 60 });
          return a(Secret, { title: t19.tokenCreated, hint: t19.tokenHint, secret: novacron("join", [created.token]), command: true });
        }
      }
    )
  );
}
function Tokens() {
  const tokens = useFetch("/v1/tokens?page.pageSize=1000", { kinds: ["token"] }).value?.tokens ?? [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t19.tokens }),
      a("button", { type: "button", class: "small", onClick: createToken, children: t19.addToken })
    ] }),
    a(Table, { secondary: true, name: t19.tokens, columns: TOKENS, rows: tokens, id: ({ id: id2 = "" }) => id2, order: "-expires", empty: a("p", { children: t19.noTokens }) })
  ] });
}

// src/pages/advice/data.ts
var t20 = text2.advice;
var usePlan = () => useFetch("/v1/advice?page.pageSize=1", { kinds: ["advice", "advice plan"], pollMs: 6e4 }).value;
var planTitle = ({ changes: changes2 = 0, savesMicrosPerMonth }) => t20.title(changes2, Number(savesMicrosPerMonth) > 0 ? roundMoney(savesMicrosPerMonth) : "");
var planBound = ({ boundMicrosPerMonth }) => boundMicrosPerMonth === void 0 ? "" : t20.bound(roundMoney(boundMicrosPerMonth));
var subjectOf = ({ vm, host }) => vm || host || "";
var total = (rows, field) => rows.reduce((sum2, row) => sum2 + Number(row[field] ?? 0), 0);
var isRunning = ({ status: status2 }) => status2 === "applying" || status2 === "undoing";
var canDismiss = ({ status: status2 }) => status2 === "proposed" || status2 === "scheduled";
var canApply = (row) => !row.outOfDate && row.kind !== "migrate" && (canDismiss(row) || row.status === "dismissed");

// src/pages/advice/cells.tsx
var t21 = text2.advice;
var ICONS = {
  proposed: "info",
  scheduled: "queued",
  applying: "underway",
  applied: "done",
  undoing: "unwinding",
  undone: "rolled_back",
  dismissed: "silenced",
  failed: "failed"
};
var Status = ({ of: of2 }) => of2.outOfDate && of2.status === "proposed" ? a(State, { state: "stale", word: t21.outOfDate }) : a(State, { state: ICONS[of2.status], word: of2.status });
var Disruption = ({ of: { disruption } }) => disruption === "new-disks" ? a(State, { state: "warning", word: t21.disruptions[disruption] }) : a($, { children: t21.disruptions[disruption] });
function Change2({ of: of2, details: details2 }) {
  const below2 = [of2.project, ...details2].filter(Boolean).join(" · ");
  return a("div", { class: "two-lines", children: [
    a("div", { title: of2.change, children: [
      a("a", { href: of2.vm ? urlPath`/vms/${of2.project}/${of2.vm}` : urlPath`/hosts/${of2.host}`, children: subjectOf(of2) }),
      " ",
      of2.change
    ] }),
    a("small", { title: below2, children: below2 })
  ] });
}

// src/ui/admin-button.tsx
var AdminButton = ({ label: label3, act, danger }) => hasRole("admin", "cluster") ? a("button", { type: "button", class: `small ${danger ? "danger-text" : ""}`, onClick: act, children: label3 }) : null;

// src/pages/advice/policy.tsx
var t22 = text2.advicePolicy;
var fields = ({ mode = "advise", window, timeZone = "UTC", dailyPercent = 5, metered } = {}) => [
  { name: "mode", label: t22.mode, kind: "select", options: t22.modes, value: mode },
  { name: "dailyPercent", label: t22.shareField, required: true, format: [/^([1-9]\d?|100)$/, t22.shareFormat], value: String(dailyPercent) },
  { name: "window", label: t22.window, hint: t22.windowHint, placeholder: t22.quietHour, value: window },
  { name: "timeZone", label: text2.backupPolicies.timeZone, value: window ? timeZone : Intl.DateTimeFormat().resolvedOptions().timeZone },
  { name: "metered", label: t22.metered, hint: t22.meteredHint, kind: "check", value: metered ? "true" : "" }
];
var toPolicy = (v2) => ({ mode: v2.mode, window: v2.window?.trim(), timeZone: v2.window?.trim() && (v2.timeZone?.trim() || "UTC"), dailyPercent: Number(v2.dailyPercent), metered: v2.metered === "true" });
function atItsField(error) {
  const problem = error instanceof ApiError ? error.fields["advice.window"] : void 0;
  throw problem?.includes("no time zone") ? ApiError.invalid("timeZone", problem) : error;
}
function changePolicy({ name, advice }) {
  const path14 = urlPath`/v1/projects/${name}`;
  const command7 = (values) => {
    const { mode, window, timeZone, dailyPercent, metered } = toPolicy(values);
    return novacron("project update", [name], { advice: mode, window: window || "none", "time-zone": timeZone, "advice-share": dailyPercent, metered: String(metered) });
  };
  const run = async (_2, typed) => {
    const { etag, advice: advice2 } = await get(path14);
    await change("PATCH", path14, { etag, advice: toPolicy(filled(fields(advice2), typed)) }).catch(atItsField);
  };
  openDialog(
    a(ActionDialog, { title: t22.title(name), verb: text2.form.save, fields: fields(advice), preview: ({ mode }) => mode === "apply" && a("p", { class: "message", children: t22.effect }), command: command7, run, children: advice?.paused && a("p", { children: t22.pausedEffect }) })
  );
}
var FACTS = [
  { id: "mode", name: t22.mode, cell: ({ advice }) => advice?.paused ? a(State, { state: "on_hold", word: t22.paused }) : t22.modes.find(([mode]) => mode === (advice?.mode ?? "advise"))?.[1] },
  { id: "window", name: t22.window, share: 2, wide: true, cell: ({ advice }) => advice?.window ? `${advice.window} (${advice.timeZone ?? "UTC"})` : advice?.mode === "apply" && t22.quietHour },
  { id: "share", name: t22.share, number: true, wide: true, cell: ({ advice }) => advice?.mode === "apply" && percent(advice.dailyPercent ?? 0, 100) }
];
var COLUMNS3 = [
  { id: "name", name: text2.columns.project, sortKey: ({ name }) => name, cell: ({ name }) => a("a", { href: urlPath`/projects/${name}`, children: name }) },
  ...FACTS,
  { id: "actions", name: text2.operations.actions, share: 0.8, cell: (row) => a(AdminButton, { label: t22.change, act: () => changePolicy(row) }) }
];
var Policies = ({ projects }) => a("section", { children: [
  a("h2", { children: t22.section }),
  a("p", { class: "hint", children: t22.what }),
  a(Table, { secondary: true, name: t22.section, columns: COLUMNS3, rows: projects, id: ({ name }) => name, order: "name" })
] });
var PolicySection = ({ project }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: a("a", { href: urlPath`/cost/advice?q=project:${project.name}`, children: t22.section }) }),
    a(ActionGroup, { children: a(AdminButton, { label: t22.change, act: () => changePolicy(project) }) })
  ] }),
  a(Facts, { of: FACTS.map(({ name, cell }) => [name, cell(project)]) })
] });

// src/pages/cost/money.ts
var moneyInput = (micros3) => micros3 === void 0 ? "" : String(Number(micros3) / 1e6);
var toMicros = (typed = "") => typed.trim() ? String(Math.round(Number(typed) * 1e6)) : void 0;
var moneyField = (message = text2.prices.format) => ({ kind: "price", format: [/^\d{1,12}(\.\d{1,6})?$/, message] });
var date = (month, day2, options2) => new Date(Date.parse(`${month}-01`) + (day2 - 1) * 864e5).toLocaleDateString(void 0, { ...options2, timeZone: "UTC" });
var monthAndYear = (month) => date(month, 1, { month: "long", year: "numeric" });
var dayName = (month, day2) => date(month, day2, { month: "short", day: "numeric" });
var daysIn = (month) => new Date(Date.UTC(Number(month.slice(0, 4)), Number(month.slice(5)), 0)).getUTCDate();
var lastDay = (month = "") => dayName(month, daysIn(month));

// src/pages/cost/budget.tsx
var t23 = text2.budgets;
var ownerOf = ({ project, provider }) => project || provider || "";
var ownerPath = (budget) => budget.project ? urlPath`/projects/${budget.project}` : urlPath`/providers/${budget.provider}`;
var budgetField = (budget) => ({ name: "budget", label: t23.field, hint: t23.hint, value: moneyInput(budget?.budgetMicros), ...moneyField(t23.format) });
function changeBudget(budget) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t23.title(ownerOf(budget)),
        verb: text2.form.save,
        fields: [budgetField(budget)],
        command: (v2) => novacron(budget.project ? "project update" : "provider update", [ownerOf(budget)], { budget: v2.budget?.trim() || "none" }),
        run: (v2) => change("PATCH", `/v1${ownerPath(budget)}`, { budget: { budgetMicros: toMicros(v2.budget) } }),
        children: a("p", { children: [
          t23.taken,
          ": ",
          t23.until(money(budget.takenMicros), lastDay(budget.month)),
          ". ",
          t23.effect
        ] })
      }
    )
  );
}
var ChangeBudget = ({ budget }) => hasRole("admin", "cluster") ? a("button", { type: "button", onClick: () => changeBudget(budget), children: t23.change }) : null;
function BudgetBar({ budget }) {
  if (budget?.budgetMicros === void 0) return a("small", { children: t23.none });
  const [limit, spent2, taken2] = [Number(budget.budgetMicros), Number(budget.spentMicros ?? 0), Number(budget.takenMicros ?? 0)];
  const parts = { spent: Math.min(spent2, limit), taken: Math.min(taken2, limit) - Math.min(spent2, limit), over: taken2 - limit };
  const label3 = t23.bar(money(spent2), money(taken2), money(limit));
  return a("span", { class: "budget", role: "img", "aria-label": label3, title: label3, children: Object.entries(parts).map(([style, amount4]) => amount4 > 0 && a("span", { class: style, style: { width: `${100 * amount4 / Math.max(limit, taken2)}%` } }, style)) });
}
function BudgetSection({ budget, costLabel }) {
  if (!budget?.month) return null;
  const limited = budget.budgetMicros !== void 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t23.section }),
      a(ActionGroup, { children: a(AdminButton, { label: t23.change, act: () => changeBudget(budget) }) })
    ] }),
    a(
      Facts,
      {
        of: [
          [t23.field, limited ? money(budget.budgetMicros) : t23.none],
          [t23.share, limited && a(BudgetBar, { budget })],
          [t23.spent, money(budget.spentMicros)],
          [t23.taken, t23.until(money(budget.takenMicros), lastDay(budget.month))],
          [t23.next, money(budget.takenNextMonthMicros)],
          [t23.label, costLabel]
        ]
      }
    )
  ] });
}

// src/pages/cost/budgets.tsx
var t24 = text2.budgets;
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
var COLUMNS4 = [
  { id: "name", name: text2.columns.name, share: 1.2, sortKey: ownerOf, cell: (row) => a("a", { href: ownerPath(row), children: ownerOf(row) }) },
  amount("spentMicros", t24.spent),
  amount("takenMicros", t24.taken),
  amount("takenNextMonthMicros", t24.next),
  { id: "share", name: t24.share, share: 1.6, wide: true, cell: (row) => a(BudgetBar, { budget: row }) },
  { id: "budget", name: t24.budget, number: true, sortKey: ({ budgetMicros }) => Number(budgetMicros ?? -1), cell: ({ budgetMicros }) => budgetMicros && money(budgetMicros) },
  { id: "actions", name: text2.operations.actions, share: 0.7, cell: (row) => a(AdminButton, { label: text2.vm.change, act: () => changeBudget(row) }) }
];
function Budgets() {
  const projects = useProjects2();
  const owners = { projects: budgetsOf(projects), providers: budgetsOf(useProviders()) };
  return a($, { children: [
    a("p", { class: "hint lead", children: t24.what }),
    Object.entries(owners).map(
      ([id2, rows]) => rows.length > 0 && a("section", { children: [
        a("h2", { children: text2.pages[id2] }),
        a(Table, { secondary: true, name: text2.pages[id2] ?? "", columns: COLUMNS4, rows, id: ownerOf, order: "name" })
      ] }, id2)
    ),
    projects.length > 0 && a(Policies, { projects })
  ] });
}

// src/act/advice.tsx
var t25 = text2.advice;
var IDS_MAX = 50;
var path4 = ({ id: id2 }) => urlPath`/v1/advice/${id2}`;
var losesDisks = ({ disruption }) => disruption === "new-disks";
var only = (rows) => rows.length === 1 ? rows[0] : void 0;
var label2 = (verb2, rows) => `${verb2} ${rows.length === 1 ? t25.subject(rows.map(subjectOf).join()) : t25.changes(rows.length)}`;
var ids = (rows) => rows.map(({ id: id2 }) => id2);
async function send4(verb2, rows, request2) {
  const row = only(rows);
  if (!row) return forEach(label2(verb2, rows), rows.map((row2) => ({ ...row2, name: subjectOf(row2) })), request2);
  await request2(row);
  new Task(label2(verb2, rows)).succeed();
}
var follow3 = (verb2, row, goal) => followObject(label2(verb2, [row]), path4(row), "/cost/advice", (now3) => isRunning(now3) ? { progress: now3.status } : now3.status === goal ? {} : { failure: now3.message || now3.status });
function diskLoss(rows) {
  const names = rows.filter(losesDisks).map(subjectOf);
  const danger = names.length > 0;
  return { danger, confirm: names.length > 1 ? t25.loseDisks : names[0], children: danger && a("p", { class: "message", children: t25.losesDisks(names) }) };
}
function timeOf({ vm, quietHour = 0 }, when) {
  if (!vm || when === "now") return t25.now;
  return when === "window" ? t25.inWindow : t25.at(new Date((/* @__PURE__ */ new Date()).setUTCHours(quietHour, 0)).toLocaleTimeString(void 0, { timeStyle: "short" }));
}
var Timetable = ({ rows, when }) => a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t25.changes(rows.length), children: a("table", { class: "plain", children: [
  a("thead", { children: a("tr", { children: [text2.columns.name, t25.change, t25.notice, t25.when].map((name) => a("th", { children: name }, name)) }) }),
  a("tbody", { children: rows.map((row) => a("tr", { children: [
    a("td", { children: subjectOf(row) }),
    a("td", { children: row.change }),
    a("td", { children: a(Disruption, { of: row }) }),
    a("td", { children: timeOf(row, when) })
  ] }, row.id)) })
] }) });
var applyAdvice = (selected) => openDialog(a(Apply, { selected }));
function Apply({ selected }) {
  const rows = selected.filter(canApply);
  const ofVms = rows.filter(({ vm }) => vm);
  const withWindow = new Set(useProjects2().flatMap(({ name, advice }) => advice?.window ? name : []));
  const options2 = Object.entries(t25.times).filter(([when]) => when !== "window" || ofVms.every(({ project = "" }) => withWindow.has(project)));
  const [loss, once] = [diskLoss(rows), total(rows, "oneTimeMicros")];
  const run = async ({ when = "now" }) => {
    const request2 = (row2) => change("POST", `${path4(row2)}:apply`, { when, loseDisks: losesDisks(row2) });
    const row = only(rows);
    if (!row || when !== "now") return send4(when === "now" ? t25.begin : t25.schedule, rows, request2);
    await request2(row);
    follow3(t25.apply, row, "applied");
  };
  return a(
    ActionDialog,
    {
      ...loss,
      large: true,
      title: `${label2(t25.apply, rows)}?`,
      verb: t25.apply,
      fields: ofVms.length ? [{ name: "when", label: t25.when, kind: "select", options: options2, value: "quiet-hour" }] : [],
      preview: ({ when = "now" }) => a(Timetable, { rows, when }),
      command: rows.length > IDS_MAX ? void 0 : ({ when }) => novacron("advice apply", ids(rows), { when, "lose-disks": loss.danger }),
      run,
      children: [
        a("p", { children: [
          t25.applyEffect(money(total(rows, "savesMicrosPerMonth")), once ? money(once) : ""),
          " ",
          selected.length > rows.length && t25.skipped(selected.length - rows.length)
        ] }),
        loss.children
      ]
    }
  );
}
function dismissAdvice(rows) {
  const run = () => send4(t25.dismiss, rows, (row) => change("POST", `${path4(row)}:dismiss`));
  openDialog(
    a(ActionDialog, { title: `${label2(t25.dismiss, rows)}?`, verb: t25.dismiss, command: rows.length > IDS_MAX ? void 0 : () => novacron("advice dismiss", ids(rows)), run, children: a("p", { children: t25.dismissEffect }) })
  );
}
function undoAdvice(row) {
  const loss = diskLoss([row]);
  const run = async () => {
    await change("POST", `${path4(row)}:undo`, { loseDisks: loss.danger });
    follow3(t25.undo, row, "undone");
  };
  openDialog(
    a(ActionDialog, { ...loss, title: `${label2(t25.undo, [row])}?`, verb: t25.undo, command: () => novacron("advice undo", [row.id], { "lose-disks": loss.danger }), run, children: [
      a("p", { children: [
        t25.undoEffect(row.change),
        " ",
        t25.undoNow(t25.disruptions[row.disruption])
      ] }),
      loss.children
    ] })
  );
}

// src/pages/cost/tabs.tsx
var costTabs = () => Object.entries(text2.cost.parts).filter(([id2]) => id2 !== "prices" || !session.get()?.project);
var CostTabs = ({ current, plan: plan2 }) => a(Tabs, { label: text2.pages.cost ?? "", base: "/cost", current, tabs: costTabs().map(([id2, name]) => [id2, id2 === "advice" && plan2?.changes ? `${name} ${count(plan2.changes)}` : name]) });

// src/pages/vms/filter.ts
var ID_WORD_MIN = 8;
var LIMITS = /* @__PURE__ */ new Map([["memory", toMib], ["disk", toMib], ["age", toMs]]);
function comparison(field, sign2, typed) {
  const limit = (LIMITS.get(field) ?? parseFloat)(typed);
  return (value) => (sign2.startsWith(">") ? value > limit : value < limit) || sign2.endsWith("=") && value === limit;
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
    const [, name = "", sign2, rest = ""] = /^([^:=<>]+)([:=]|[<>]=?)(.+)$/.exec(part) ?? [];
    const values = sign2 === ":" ? rest.split(",") : [sign2 ? rest : part];
    const [term2, field] = [{ not, values, matches: matcher(values) }, name.toLowerCase()];
    if (!sign2) return term2;
    if (sign2 === "=") return { ...term2, label: name };
    if (sign2 !== ":") return { ...term2, field, compare: comparison(field, sign2, rest) };
    return field === "no" ? { ...term2, field: "has", not: !not } : { ...term2, field };
  });
}
function matchesTerm({ field, label: label3, values, matches: matches2, compare: compare3 }, data, computed) {
  if (label3 !== void 0) return Object.hasOwn(data.labels ?? {}, label3) && matches2(data.labels?.[label3] ?? "");
  const value = field === void 0 ? void 0 : Object.hasOwn(data.fields, field) ? data.fields[field] ?? "" : computed?.(field);
  if (compare3) return typeof value === "number" && compare3(value);
  if (value !== void 0) return [value].flat().map(String).some(matches2);
  const word = (field === void 0 ? values[0] ?? "" : `${field}:${values.join(",")}`).toLowerCase();
  return data.words.includes(word) || word.length >= ID_WORD_MIN && Boolean(data.ids?.includes(word));
}
var matchesFilter = (parts, data, computed) => parts.every((part) => matchesTerm(part, data, computed) !== part.not);
function toggle(filter, field, value) {
  const others = filter.split(/\s+/).filter((part) => part && !part.startsWith(`${field}:`));
  const present = filter.split(/\s+/).includes(`${field}:${value}`);
  return [...others, ...present || !value ? [] : [`${field}:${value}`]].join(" ");
}

// src/ui/candidates.tsx
var t26 = text.candidates;
var zonesOf = (hosts3) => new Set(hosts3.filter(isZone).map(({ name }) => name));
function useCandidates(all, rents2) {
  const zones = zonesOf(useRows(hosts));
  return all.filter(({ host, here }) => rents2 || here || !zones.has(host));
}
function explainReason(reason2, host) {
  const [cpus, all] = [Number(host?.cpuMillicores ?? 0), Number(host?.memoryMib ?? 0)];
  const free = /^without enough cpu \(([^;)]+)/.exec(reason2)?.[1];
  if (free) return free;
  if (reason2 === "without enough cpu" && cpus) return t26.cpus(decimal((cpus - Number(host?.usedCpuMillicores ?? 0)) / 1e3), decimal(cpus / 1e3));
  if (reason2 === "without enough memory" && all) return t26.memory(mib(all - Number(host?.usedMemoryMib ?? 0)), mib(all));
  return reason2;
}
var DETAILS = [
  [t26.country, ({ country }) => country],
  [t26.latency, ({ latencyMs }) => roundTrips(latencyMs)],
  [text.columns.month, ({ costMicrosPerHour }) => costMicrosPerHour && monthly(costMicrosPerHour)]
];
function Candidates({ hosts: hosts3, chosen }) {
  const zones = zonesOf(useRows(hosts));
  if (!hosts3.length) return null;
  const details2 = DETAILS.filter(([, value]) => hosts3.some(value));
  return a("table", { class: "plain verdicts", children: [
    a("thead", { children: a("tr", { children: [
      a("th", { children: text.columns.host }),
      a("th", { children: t26.free }),
      details2.map(([name]) => a("th", { class: "wide", children: name }, name)),
      a("th", { children: t26.verdict })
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
        row.here ? t26.here : row.host === chosen ? t26.chosen : row.fits ? t26.fits : formatMessage(row.reasons?.map((reason2) => explainReason(reason2, hostNamed(row.host))).join("; ")),
        row.rental && a("small", { children: [
          " ",
          t26.rent(row.rental.machine ?? "", perHour(row.rental.priceMicrosPerHour))
        ] })
      ] })
    ] }, row.host)) })
  ] });
}

// src/pages/advice/why.tsx
var t27 = text2.advice;
var size = (of2) => of2 && t27.size(of2.vcpus ?? 0, mib(of2.memoryMib), of2.machine);
function Places({ vm }) {
  const { value } = useFetch(urlPath`/v1/projects/${vm.project}/vms/${vm.name}:explain`);
  return a($, { children: [
    a("h3", { children: t27.places }),
    a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t27.places, children: a(Candidates, { hosts: useCandidates(value?.hosts ?? [], Boolean(vm.spec.rent)) }) })
  ] });
}
function explainAdvice(row) {
  const vm = vmNamed(row.project, row.vm);
  openDialog(
    a(ActionDialog, { large: true, title: t27.whyTitle(subjectOf(row)), verb: t27.why, command: () => row.command || novacron("advice get", [row.id]), children: [
      a(
        Facts,
        {
          of: [
            [t27.change, row.change],
            [t27.reason, formatMessage(row.reason)],
            [t27.before, size(row.before)],
            [t27.after, size(row.after)],
            [t27.moves, row.moves?.map(({ project, vm: vm2, to }) => text2.history.arrow(`${project}/${vm2}`, to)).join(", ")],
            [t27.saves, money(row.savesMicrosPerMonth)],
            [t27.once, row.oneTimeMicros && money(row.oneTimeMicros)],
            [t27.notice, a(Disruption, { of: row })],
            [t27.runnerUp, row.runnerUp],
            [text2.columns.state, a($, { children: [
              a(Status, { of: row }),
              " ",
              formatMessage(row.message)
            ] })],
            [t27.automatic, row.automatic && text2.vm.yes]
          ]
        }
      ),
      vm && a(Places, { vm })
    ] })
  );
}

// src/pages/advice/page.tsx
var t28 = text2.advice;
var TITLE2 = text2.cost.parts.advice;
var mayAct = ({ kind }) => hasRole(kind === "empty-host" ? "admin" : "operator");
var isOpen2 = (row) => canDismiss(row) || isRunning(row);
var button = (label3, style, act) => a("button", { type: "button", class: style, onClick: act, children: label3 }, label3);
var amount2 = (id2, name) => ({ id: id2, name, number: true, descending: true, sortKey: (row) => Number(row[id2] ?? 0) });
var COLUMNS5 = [
  { id: "change", name: t28.change, share: 5, sortKey: subjectOf, cell: (row) => a(Change2, { of: row, details: [row.message || row.reason, row.runnerUp && `${t28.runnerUp}: ${row.runnerUp}`] }) },
  { ...amount2("savesMicrosPerMonth", t28.saves), share: 1.3, cell: (row) => a("b", { children: row.savesMicrosPerMonth ? money(row.savesMicrosPerMonth) : "–" }) },
  { ...amount2("oneTimeMicros", t28.once), share: 0.9, wide: true, cell: ({ oneTimeMicros }) => oneTimeMicros ? money(oneTimeMicros) : "–" },
  { id: "notice", name: t28.notice, share: 1.6, wide: true, sortKey: ({ disruption }) => disruption, cell: (row) => a(Disruption, { of: row }) },
  { id: "state", name: text2.columns.state, share: 1.15, wide: true, sortKey: ({ status: status2 }) => status2, cell: (row) => a(Status, { of: row }) },
  { id: "since", name: t28.since, share: 0.8, wide: true, sortKey: ({ changedAt }) => changedAt, cell: ({ changedAt }) => a(Time, { at: changedAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.15,
    cell: (row) => [
      mayAct(row) && canApply(row) && button(t28.apply, "small", () => applyAdvice([row])),
      mayAct(row) && row.status === "applied" && button(t28.undo, "small", () => undoAdvice(row)),
      button(t28.why, "small", () => explainAdvice(row))
    ]
  }
];
var searchData = ({ project, vm, host, change: change2, status: status2, kind }) => ({ words: [project, vm, host, change2, status2].join(" ").toLowerCase(), fields: { project, host, kind, state: status2 } });
function AdvicePage() {
  const plan2 = usePlan();
  const all = useList("/v1/advice?all=true&page.pageSize=1000", "advice", ["advice", "vm", "host"]) ?? [];
  const terms3 = parse(useQuery("q"));
  const rows = all.filter((row) => matchesFilter(terms3, searchData(row)));
  const [open2, earlier] = [rows.filter(isOpen2), rows.filter((row) => !isOpen2(row))];
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = open2.filter((row) => chosen.has(row.id) && mayAct(row));
  return a("div", { class: "cost", children: [
    a(PlanHeading, { plan: plan2 }),
    a(CostTabs, { current: "advice", plan: plan2 }),
    all.length > 0 && a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t28.filter }),
      picked.length > 0 && a(Selected, { rows: picked, clear: () => choose(/* @__PURE__ */ new Set()) }),
      !terms3.length && a(Command, { line: novacron("advice list", [], { all: earlier.length > 0 }) })
    ] }),
    open2.length > 0 && a(Table, { name: TITLE2, columns: COLUMNS5, rows: open2, id: ({ id: id2 }) => id2, order: "-savesMicrosPerMonth", selection: hasRole("operator") ? { chosen, choose } : void 0 }),
    all.length > 0 && !rows.length && a("p", { class: "nothing", children: text2.vms.none }),
    a("p", { class: "hint lead below", children: [
      plan2?.notes?.map((note) => `${formatMessage(note)}. `),
      t28.policyHint[0],
      a("a", { href: "/cost/budgets", children: text2.pages.budgets }),
      t28.policyHint[1]
    ] }),
    earlier.length > 0 && a("section", { children: [
      a("h2", { children: t28.earlier }),
      a(Table, { secondary: true, name: t28.earlier, columns: COLUMNS5, rows: earlier, id: ({ id: id2 }) => id2, order: "-since" })
    ] })
  ] });
}
function PlanHeading({ plan: plan2 }) {
  useSources(now);
  const calculate = hasRole("operator", "cluster") && a("button", { type: "button", disabled: plan2?.refreshing, onClick: () => void change("POST", "/v1/advice:refresh").catch((error) => showNotice(errorMessage(error))), children: plan2?.refreshing ? t28.calculating : t28.calculate });
  return a("div", { class: "verdict", children: [
    a(Heading, { title: plan2 ? planTitle(plan2) : TITLE2, children: !plan2 ? text2.footer.connecting : plan2.calculatedAt ? `${planBound(plan2)} ${t28.calculated(ago(plan2.calculatedAt))}` : t28.notCalculated }),
    a(ActionGroup, { children: calculate })
  ] });
}
var Selected = ({ rows, clear }) => a(ActionGroup, { class: "selected", label: text2.vms.selected(rows.length), children: [
  a("b", { children: t28.selected(rows.length, money(total(rows, "savesMicrosPerMonth"))) }),
  rows.some(canApply) && button(t28.applyMany, "main", () => applyAdvice(rows)),
  rows.some(canDismiss) && button(t28.dismiss, "", () => dismissAdvice(rows.filter(canDismiss))),
  button(text2.vms.clear, "quiet", clear)
] });

// src/pages/advice/savings.tsx
var t29 = text2.savings;
var TITLE3 = text2.cost.parts.savings;
var POLL_MS3 = 6e4;
var HALF_CENT_MICROS = 5e3;
var saved = ({ savedMicros = "0" }) => Math.abs(Number(savedMicros)) < HALF_CENT_MICROS ? 0 : Number(savedMicros);
var COLUMNS6 = [
  { id: "change", name: text2.advice.change, share: 3.4, sortKey: subjectOf, cell: (row) => a(Change2, { of: row, details: [row.provider, row.region] }) },
  { id: "since", name: text2.advice.since, wide: true, sortKey: ({ startedAt }) => startedAt, cell: ({ startedAt }) => a(Time, { at: startedAt }) },
  // The last prices of an ended saving may be those of a stopped machine.
  { id: "before", name: t29.before, number: true, wide: true, cell: ({ endedAt, beforeMicrosPerHour }) => !endedAt && perHour(beforeMicrosPerHour) },
  { id: "after", name: t29.after, number: true, wide: true, cell: ({ endedAt, afterMicrosPerHour }) => !endedAt && perHour(afterMicrosPerHour) },
  { id: "saved", name: t29.saved, number: true, descending: true, sortKey: saved, cell: (row) => a("b", { children: money(saved(row)) }) },
  { id: "ended", name: t29.ended, share: 1.6, wide: true, sortKey: ({ endedAt = "" }) => endedAt, cell: ({ endedAt, endReason }) => a($, { children: [
    endReason,
    " ",
    a(Time, { at: endedAt })
  ] }) }
];
var MONTHS = [
  { id: "month", name: t29.month, share: 1.5, cell: ({ month }) => monthAndYear(month) },
  { id: "saved", name: t29.saved, number: true, cell: (row) => money(saved(row)) },
  { id: "cost", name: t29.cost, number: true, cell: ({ costMicros }) => money(costMicros) },
  { id: "hours", name: t29.cpuHours, number: true, wide: true, cell: ({ usedCpuHours }) => count(usedCpuHours) },
  { id: "unit", name: t29.perCpuHour, number: true, wide: true, cell: ({ microsPerUsedCpuHour }) => microsPerUsedCpuHour ? unitPrice(microsPerUsedCpuHour) : "–" }
];
var headline = (micros3) => micros3 < 0 ? t29.loss(roundMoney(-micros3)) : t29.title(roundMoney(micros3));
function SavingsPage() {
  const sums = useFetch("/v1/savings?page.pageSize=1", { kinds: ["advice"], minIntervalMs: 3e3, pollMs: POLL_MS3 }).value;
  const rows = useList("/v1/savings?page.pageSize=1000", "savings", ["advice"], POLL_MS3);
  return a("div", { class: "cost", children: [
    a("div", { class: "verdict", children: a(Heading, { title: sums ? headline(saved(sums)) : TITLE3, children: t29.about }) }),
    a(CostTabs, { current: "savings", plan: usePlan() }),
    a(Table, { secondary: true, name: t29.months, columns: MONTHS, rows: sums?.months ?? [], id: ({ month }) => month }),
    a("section", { children: [
      a("h2", { children: TITLE3 }),
      a(Table, { name: TITLE3, columns: COLUMNS6, rows: rows ?? [], id: ({ advice }) => advice, order: "-since", empty: a("p", { children: rows ? t29.none : text2.vms.loading }) }),
      a(Command, { line: novacron("advice savings") })
    ] })
  ] });
}

// src/act/alert-rule.tsx
var t30 = text.alerts;
var SIGNALS = "vm-down vm-running host-up silent-voters losable-voters stuck-operations queue-age-s disk-used-percent sync-ms certificate-days credential-days clock-skew-ms canary-failures provider-refused provider-on-hold zone-unattended pool-used-percent pool-silent-hosts host-disk-used-percent emergency-access budget-used-percent prices-doubted vm-misplaced host-network-problem unreachable-peers vm-group-short vm-group-rolled-back".split(" ");
var fields2 = (rule) => [
  { name: "name", label: text.columns.name, required: true, value: rule.name, path: "alertRule" },
  { name: "signal", label: t30.signal, kind: "select", options: SIGNALS.map((signal) => [signal, signal]), value: rule.signal ?? "vm-down" },
  { name: "test", label: t30.test, kind: "select", options: t30.testNames, value: rule.test ?? "above" },
  { name: "value", label: t30.value, kind: "number", value: rule.value ?? "0" },
  { name: "within", label: t30.within, kind: "number", hint: t30.withinHint, value: String(Number(rule.withinMs ?? 36e5) / 1e3), path: "withinMs" },
  { name: "for", label: t30.forSeconds, kind: "number", value: String(Number(rule.forMs ?? 0) / 1e3), path: "forMs" },
  { name: "labels", label: text.columns.labels, kind: "area", hint: t30.labelsHint, value: toLines(rule.labels) },
  { name: "project", label: text.columns.project, value: rule.project },
  { name: "severity", label: t30.severity, kind: "select", options: ["info", "warning", "critical"].map((name) => [name, text.states[name] ?? name]), value: rule.severity || "warning" },
  { name: "summary", label: t30.summary, hint: t30.summaryHint, value: rule.summary }
];
function setRule(rule = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: rule.name ? t30.changeRule(rule.name) : t30.newRule,
        verb: text.form.save,
        fields: fields2(rule),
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
    a(ActionDialog, { title: t30.deleteRule(name), verb: text.form.delete, danger: true, confirm: name, command: () => novacron("alert-rule delete", [name]), run: () => change("DELETE", urlPath`/v1/alert-rules/${name}`), children: a("p", { children: t30.deleteRuleEffect }) })
  );
}
var deleteSilence = ({ name }) => void change("DELETE", urlPath`/v1/silences/${name}`).then(() => showNotice(t30.silenceEnded(name ?? "")), (error) => showNotice(error.message));

// src/ui/selector.ts
function term({ not, field, label: label3, values, compare: compare3 }, names) {
  const [value = ""] = values;
  if (compare3 || values.length !== 1 || value.includes("*")) return void 0;
  if (label3) return `labels.${label3}${not ? "!=" : "="}${value}`;
  if (!field) return not ? void 0 : `name:${value}`;
  const name = names[field];
  const lower = value.toLowerCase();
  if (typeof name === "function") return not ? void 0 : name(lower);
  return name && `${name}${not ? "!=" : "="}${lower}`;
}
function textAt(row, path14) {
  const steps = path14.startsWith("labels.") ? [..."labels" in row || !("spec" in row) ? [] : ["spec"], "labels", path14.slice(7)] : path14.split(".");
  const found = steps.reduce((at, step) => at?.[step], row);
  return found === void 0 || found === null ? "" : String(found);
}
function matchesTerm2(row, term2) {
  const [, path14 = "", sign2, value = ""] = /^([^=!:]+)(!=|=|:)(.*)$/.exec(term2) ?? [];
  const text3 = textAt(row, path14);
  return sign2 === ":" ? text3.includes(value) : text3 === value === (sign2 === "=");
}
var terms = (parts, names) => parts.map((part) => term(part, names)?.split(" AND "));
function selector(parts, names, all, shown2) {
  if (!parts.length) return "";
  const found = terms(parts, names);
  if (found.includes(void 0)) return void 0;
  const flat2 = found.flatMap((term2) => term2 ?? []);
  const passes = (row) => flat2.every((term2) => matchesTerm2(row, term2));
  return shown2.every(passes) && all.filter(passes).length === shown2.length ? flat2.join(" AND ") : void 0;
}

// src/pages/alerts/page.tsx
var t31 = text2.alerts;
var c = text2.columns;
function AlertSubject({ alert }) {
  const { of: of2, name, project, severity: severity2 } = alert;
  const pages3 = { project: urlPath`/projects/${name}`, vm: urlPath`/vms/${project}/${name}`, "vm-group": urlPath`/groups/${project}/${name}`, host: urlPath`/hosts/${name}`, node: "/settings/nodes", provider: urlPath`/providers/${name}` };
  const address2 = pages3[of2 ?? ""];
  return a($, { children: [
    a(StateIcon, { state: severity2 }),
    " ",
    a("span", { class: "unseen", children: text2.states[severity2] }),
    address2 ? a("a", { href: address2, children: name }) : name,
    a("small", { class: "slim", children: text2.states[alertState(alert)] ?? alertState(alert) })
  ] });
}
var SEVERITY_ORDER = { critical: 0, warning: 1, info: 2 };
var urgency = (alert) => `${alertState(alert)} ${SEVERITY_ORDER[alert.severity]}`;
var ALERTS = [
  { id: "about", name: t31.about, share: 1.2, sortKey: ({ name = "" }) => name, cell: (row) => a(AlertSubject, { alert: row }) },
  { id: "summary", name: t31.summary, share: 4.5, cell: (row) => a("span", { class: "reason", title: row.summary, children: row.summary || row.rule }) },
  { id: "state", name: c.state, share: 1.2, wide: true, sortKey: urgency, cell: (row) => a(State, { state: alertState(row) }) },
  { id: "since", name: t31.since, share: 0.9, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => a(Time, { at: beganAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.5,
    cell: (row) => row.state !== "resolved" && hasRole("operator", "cluster") && a("span", { class: "actions", children: [
      !row.acknowledgedBy && row.state === "firing" && a("button", { type: "button", class: "small", onClick: () => acknowledge(row), children: t31.acknowledge }),
      !row.silence && a("button", { type: "button", class: "small wide", onClick: () => silence(row), children: t31.silence })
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
  const clusterWide = seesCluster();
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.alerts ?? "",
        actions: hasRole("operator", "cluster") && a($, { children: [
          a("button", { type: "button", onClick: testReceivers, children: t31.testReceivers }),
          a("button", { type: "button", onClick: () => silence(), children: t31.silence })
        ] })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t31.filter }),
      selected !== void 0 && a(Command, { line: novacron("alert list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.alerts ?? "", columns: ALERTS, rows, id: alertId, order: "state", tall: true, empty: a("p", { children: all.length ? text2.vms.none : alerts.complete ? t31.none : text2.vms.loading }) }),
    clusterWide && a(Silences, {}),
    clusterWide && a(Rules, {})
  ] });
}
var SILENCES = [
  { id: "name", name: c.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "of", name: t31.about, share: 1.5, cell: ({ rule, of: of2, project }) => [rule, of2, project].filter(Boolean).join(" · ") || t31.everything },
  { id: "reason", name: t31.reason, share: 2, cell: ({ reason: reason2 }) => a("span", { class: "reason", children: reason2 }) },
  { id: "author", name: t31.author, wide: true, cell: ({ author }) => author },
  { id: "until", name: t31.until, cell: ({ until: until2 }) => a(Time, { at: until2 }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator", "cluster") && a("button", { type: "button", class: "small", onClick: () => deleteSilence(row), children: t31.endSilence })
  }
];
function Silences() {
  const rows = useFetch("/v1/silences?page.pageSize=1000", { kinds: ["silence"] }).value?.silences ?? [];
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: t31.silences }),
    a(Table, { secondary: true, name: t31.silences, columns: SILENCES, rows, id: ({ name = "" }) => name })
  ] });
}
var condition = ({ signal, test: test2, value, withinMs }) => `${signal} ${t31.tests[test2 ?? ""]?.(value ?? "0", formatDuration(Number(withinMs ?? 0))) ?? test2}`;
var RULES = [
  { id: "name", name: t31.rule, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "condition", name: t31.condition, share: 2.6, wide: true, cell: (row) => a("span", { class: "reason", children: condition(row) }) },
  { id: "for", name: t31.lasts, share: 0.8, wide: true, cell: ({ forMs }) => Number(forMs ?? 0) ? formatDuration(Number(forMs)) : "" },
  { id: "labels", name: c.labels, wide: true, cell: ({ labels: labels2, project }) => a($, { children: [
    project,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "severity", name: t31.severity, share: 1, wide: true, sortKey: ({ severity: severity2 }) => SEVERITY_ORDER[severity2 || "warning"], cell: ({ severity: severity2 }) => a(State, { state: severity2 || "warning" }) },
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
      a("h2", { children: t31.rules }),
      hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setRule(), children: t31.newRule })
    ] }),
    a(Table, { secondary: true, name: t31.rules, columns: RULES, rows, id: ({ name = "" }) => name })
  ] });
}

// src/act/backup.tsx
var t32 = text2.backupActions;
var EXEMPT_LABEL = "no-backup";
var backupPath = ({ project, id: id2 }) => urlPath`/v1/projects/${project}/backups/${id2}`;
async function begin(verb2, name, path14, body) {
  follow(`${verb2} ${name}`, await change("POST", path14, body));
}
var reportFailure = (action) => void action.catch((error) => showNotice(errorMessage(error)));
function backUp({ project, vm = "", policy }, stores2 = []) {
  const options2 = [...policy ? [["", t32.policyStore]] : [], ...stores2.map(({ name }) => [name, name])];
  const choice = stores2.length > 1 ? [{ name: "store", label: t32.store, kind: "select", options: options2, value: options2[0]?.[0] }] : [];
  openDialog(
    a(
      ActionDialog,
      {
        title: t32.backUpTitle(vm),
        verb: t32.backUp,
        fields: [...choice, { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check" }],
        command: ({ store, mustFreeze }) => novacron("backup create", [vm], { project: inProject(project), store, "must-freeze": mustFreeze === "true" }),
        run: ({ store, mustFreeze }) => begin(t32.backUp, vm, urlPath`/v1/projects/${project}/backups`, { vm, store, mustFreeze: mustFreeze === "true" }),
        children: a("p", { children: t32.backUpEffect })
      }
    )
  );
}
var pairs2 = (labels2 = {}) => Object.entries(labels2).map(([key, value]) => `${key}=${value}`);
var labelCommand = ({ project, vm }, labels2) => novacron("vm update", [vm], { project: inProject(project), label: pairs2(labels2) });
async function addLabels({ project, vm }, labels2) {
  const path14 = urlPath`/v1/projects/${project}/vms/${vm}`;
  const { spec, etag } = await get(path14);
  await change("PATCH", path14, { spec: { ...spec, labels: { ...spec?.labels, ...labels2 } }, etag });
}
function adoptable({ project, spec }, policies = []) {
  const fits = (labels2 = {}) => Object.entries(labels2).every(([key, value]) => (spec?.labels?.[key] ?? value) === value);
  return policies.filter((policy) => policy.store && (policy.project || project) === project && pairs2(policy.labels).length && fits(policy.labels));
}
function adopt(status2, policies) {
  const labelsOf2 = (chosen) => policies.find(({ name }) => name === chosen)?.labels;
  const options2 = policies.map(({ name = "", labels: labels2 }) => [name, `${name}: ${pairs2(labels2).join(", ")}`]);
  openDialog(
    a(
      ActionDialog,
      {
        title: t32.adoptTitle(status2.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "policy", label: text2.backups.policy, kind: "select", options: options2, value: policies[0]?.name }],
        command: ({ policy }) => labelCommand(status2, labelsOf2(policy)),
        run: ({ policy }) => addLabels(status2, labelsOf2(policy)),
        children: a("p", { children: t32.adoptEffect })
      }
    )
  );
}
function exempt(status2) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t32.exemptTitle(status2.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "reason", label: t32.reason, required: true, path: EXEMPT_LABEL }],
        command: ({ reason: reason2 }) => labelCommand(status2, { [EXEMPT_LABEL]: reason2 || "REASON" }),
        run: ({ reason: reason2 = "" }) => addLabels(status2, { [EXEMPT_LABEL]: reason2 }),
        children: a("p", { children: t32.exemptEffect })
      }
    )
  );
}
var titled = (title3, { vm = "", takenAt = "" }) => title3(vm, exactTime(takenAt));
var command3 = (verb2, { id: id2, project }, options2 = {}) => novacron(`backup ${verb2}`, [id2], { project: inProject(project), ...options2 });
function testBackup(backup) {
  openDialog(
    a(
      ActionDialog,
      {
        title: titled(t32.testTitle, backup),
        verb: t32.test,
        fields: [{ name: "consoleText", label: t32.consoleText, hint: t32.consoleTextHint }],
        command: ({ consoleText }) => command3("test", backup, { "console-text": consoleText }),
        run: ({ consoleText }) => begin(t32.test, backup.vm, `${backupPath(backup)}:test`, { consoleText }),
        children: a("p", { children: t32.testEffect })
      }
    )
  );
}
function toggleProtection(backup) {
  const send6 = () => change("POST", `${backupPath(backup)}:protect`, { protected: !backup.protected });
  if (!backup.protected) return reportFailure(send6());
  openDialog(
    a(ActionDialog, { title: titled(t32.unprotectTitle, backup), verb: t32.unprotect, danger: true, command: () => command3("unprotect", backup), run: send6, children: a("p", { children: t32.unprotectEffect }) })
  );
}
function deleteBackup(backup) {
  openDialog(
    a(ActionDialog, { title: titled(t32.deleteTitle, backup), verb: text2.form.delete, danger: true, confirm: backup.vm, command: () => command3("delete", backup), run: () => change("DELETE", backupPath(backup)), children: a("p", { children: t32.deleteEffect }) })
  );
}

// src/act/restore.tsx
var t33 = text2.restore;
var ORIGINAL = "*";
function restore(which) {
  const open2 = async () => {
    const chosen = await get(backupPath(which));
    const all = await readAll(listPath(chosen.project ?? "", "backups", `vm_id=${chosen.vmId} AND state=complete`), "backups");
    const backups = [chosen, ...all.filter(({ id: id2 }) => id2 !== chosen.id)].sort((a5, b) => takenMs(a5) - takenMs(b));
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
function fieldsOf2(target, { project, spec, disks: disks2 = [] }, vm, newName, networks = []) {
  if (target === "inPlace") return [];
  if (target === "newVm") {
    const options2 = [["", t33.noNetwork], [ORIGINAL, t33.originalNetworks], ...asOptions(networks.map(({ name }) => name))];
    const network = { name: "network", label: t33.network, hint: t33.networkHint, kind: "select", options: options2, path: "onNetwork" };
    return [{ name: "name", label: text2.columns.name, required: true, value: newName, path: "newVm.name" }, ...spec?.nics ? [network] : []];
  }
  const names = namesIn(project);
  return [
    { name: "vm", label: t33.attachTo, kind: "select", options: asOptions(names), value: names.includes(vm) ? vm : names[0] },
    { name: "disk", label: t33.disks, kind: "select", options: [["", t33.allDisks], ...asOptions(disks2.map(({ name }) => name))], path: "disks" }
  ];
}
function encode(target, { name, network, vm, disk: disk2 }) {
  if (target === "inPlace") return [{ inPlace: true }, { "in-place": true }];
  if (target === "attach") return [{ attach: { vm, disks: disk2 ? [disk2] : [] } }, { "attach-to": vm, disk: disk2 }];
  if (network && network !== ORIGINAL) return [{ newVm: { name, onNetwork: network } }, { name, nic: network }];
  const newVm = { name, network: network === ORIGINAL };
  return [{ newVm }, newVm];
}
function Restore({ backups, first }) {
  const vm = vms.get(first.vmId ?? "")?.name ?? first.vm ?? "";
  const [newName] = s(() => freeName(first.project, vm));
  const [backup, choose] = s(first);
  const [wantedStore, setStore] = s("");
  const [target, setTarget] = s(hasGrant() ? "inPlace" : "newVm");
  const networks = useNetworks(first.project);
  const stores2 = (backup.copies ?? []).filter(({ state: state3 }) => state3 === "complete").map(({ store: store2 }) => store2);
  const store = stores2.includes(wantedStore) ? wantedStore : "";
  const targets2 = hasGrant() ? ["inPlace"] : backup.vmExists ? ["newVm", "inPlace", "attach"] : namesIn(backup.project).length ? ["newVm", "attach"] : ["newVm"];
  return a(
    ActionDialog,
    {
      title: t33.title(vm),
      verb: t33.verb,
      large: true,
      danger: target === "inPlace",
      confirm: target === "inPlace" ? vm : void 0,
      fields: fieldsOf2(target, backup, vm, newName, networks),
      command: (values) => novacron("backup restore", [backup.id], { project: inProject(backup.project), from: store, ...encode(target, values)[1] }),
      run: (values) => begin(t33.verb, vm, `${backupPath(backup)}:restore`, { store, ...encode(target, values)[0] }),
      children: [
        a(When, { backups, chosen: backup, choose, children: a(Field, { name: "store", label: t33.from, kind: "select", options: stores2.length > 1 ? [["", t33.anyStore], ...asOptions(stores2)] : [["", stores2[0] ?? ""]], current: store, onChange: setStore }) }),
        a("fieldset", { class: "targets", children: [
          a("legend", { children: t33.to }),
          targets2.map((id2) => a(TargetOption, { target: id2, checked: id2 === target, choose: setTarget }, id2))
        ] })
      ]
    }
  );
}
function timeOption(backup) {
  const [time2, result] = [format(backup, { timeStyle: "medium" }), backup.test?.result];
  return [backup.id ?? "", result === "passed" ? t33.booted(time2) : result === "failed" ? t33.notBooted(time2) : time2];
}
function When({ backups, chosen, choose, children }) {
  const days = groupBy(backups, dayOf);
  const isThisYear = (backup) => new Date(takenMs(backup)).getFullYear() === (/* @__PURE__ */ new Date()).getFullYear();
  const newest = [...days].map(([day2, same]) => ({ day: day2, backup: same.at(-1) ?? chosen }));
  return a("fieldset", { class: "when", children: [
    a("legend", { children: t33.when }),
    a("div", { class: "calendar", children: newest.map(({ day: day2, backup }) => a("button", { type: "button", title: day2, "aria-pressed": day2 === dayOf(chosen), autofocus: day2 === dayOf(chosen), onClick: () => choose(backup), children: [
      a("b", { children: format(backup, { day: "numeric" }) }),
      " ",
      format(backup, { month: "short" }),
      " ",
      isThisYear(backup) || a("span", { children: format(backup, { year: "numeric" }) })
    ] }, day2)) }),
    a("div", { class: "fields", children: [
      a(
        Field,
        {
          name: "backup",
          label: t33.at(dayOf(chosen)),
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
  const [label3, effect] = t33.targets[target];
  return a("div", { class: "field check", children: [
    a("input", { id: id2, type: "radio", name: "target", checked, "aria-describedby": `${id2}-hint`, onChange: () => choose(target) }),
    a("label", { for: id2, children: label3 }),
    a("p", { class: "hint", id: `${id2}-hint`, children: effect })
  ] });
}

// src/pages/backups/list.tsx
var t34 = text2.backups;
var a2 = text2.backupActions;
var STATE_SIGNS = { uploading: "underway", complete: "done", damaged: "critical", missing: "critical" };
var TEST_SIGNS = { running: "underway", passed: "done", failed: "failed", inconclusive: "warning" };
function BackupState({ backup: { state: state3 = "failed", protected: isProtected } }) {
  return state3 === "complete" && isProtected ? a(State, { state: "cordoned", word: t34.protected }) : a(State, { state: STATE_SIGNS[state3] ?? state3, word: state3 });
}
function Copies({ backup: { copies = [], failure } }) {
  const stores2 = copies.map(({ store, state: state3 }) => state3 === "complete" || copies.length === 1 ? store : `${store} (${state3})`).join(", ");
  const shown2 = failure ? formatMessage(failure) : stores2;
  return a("span", { title: shown2, children: shown2 });
}
var Test = ({ backup: { test: test2 } }) => test2 ? a("span", { title: formatMessage(test2.message), children: a(State, { state: TEST_SIGNS[test2.result ?? ""], word: test2.result }) }) : null;
function Actions({ backup }) {
  const button3 = (label3, act, style = "") => a("button", { type: "button", class: `small ${style}`, onClick: () => act(backup), children: label3 });
  const isComplete = backup.state === "complete";
  if (!hasRole("operator")) return isComplete && backup.vmExists && may("restore") ? button3(text2.restore.verb, restore) : null;
  return a("span", { class: "actions", children: [
    isComplete && button3(text2.restore.verb, restore),
    isComplete && button3(a2.test, testBackup, "wide"),
    (isComplete || backup.protected) && button3(backup.protected ? a2.unprotect : a2.protect, toggleProtection, "wide"),
    !backup.protected && backup.state !== "uploading" && backup.state !== "deleting" && button3(text2.form.delete, deleteBackup, "danger-text")
  ] });
}
var taken = { id: "taken", name: t34.taken, sortKey: ({ takenAt = "" }) => takenAt, cell: ({ takenAt }) => a(Time, { at: takenAt }) };
var state2 = { id: "state", name: text2.columns.state, share: 1.6, cell: (row) => a(BackupState, { backup: row }) };
var stores = { id: "stores", name: t34.parts.stores, wide: true, share: 1.2, cell: (row) => a(Copies, { backup: row }) };
var test = { id: "test", name: t34.test, share: 1.2, wide: true, cell: (row) => a(Test, { backup: row }) };
var actions = { id: "actions", name: text2.operations.actions, share: 2.6, cell: (row) => a(Actions, { backup: row }) };
var OF_ONE_VM = [
  taken,
  state2,
  { id: "policy", name: t34.policy, wide: true, share: 0.8, cell: ({ policy }) => policy || t34.byHand },
  stores,
  { id: "added", name: t34.added, number: true, wide: true, share: 0.8, sortKey: ({ addedBytes = 0 }) => Number(addedBytes), cell: ({ addedBytes }) => addedBytes && bytes(addedBytes) },
  { id: "frozen", name: text2.snapshots.frozen, share: 1.2, wide: true, cell: ({ state: state3, frozen }) => state3 === "complete" && (frozen ? text2.snapshots.isFrozen : t34.notFrozen) },
  test,
  actions
];
var OF_MANY_VMS = [
  { id: "vm", name: t34.vm, share: 1.3, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
  { id: "project", name: text2.columns.project, wide: true, share: 0.8, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  taken,
  { ...state2, wide: true },
  stores,
  { id: "size", name: t34.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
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
var t35 = text2.deletedVms;
var c2 = text2.columns;
var WITHOUT_VM = "vm_exists!=true";
var POLL_MS4 = 6e4;
var path5 = ({ project, id: id2 }) => urlPath`/v1/projects/${project}/deleted-vms/${id2}`;
function undelete(vm) {
  const { id: id2, project, name: old = "" } = vm;
  const free = freeName(project, old);
  const renamed = (name) => name === old ? void 0 : name;
  openDialog(
    a(
      ActionDialog,
      {
        title: t35.undeleteTitle(old),
        verb: t35.undelete,
        fields: [
          { name: "name", label: c2.name, required: true, value: free, hint: free === old ? void 0 : t35.nameTaken },
          { name: "stopped", label: text2.create.fields.stopped, kind: "check" }
        ],
        command: ({ name, stopped: stopped2 }) => novacron("vm undelete", [id2], { project: inProject(project), name: renamed(name), stopped: stopped2 === "true" }),
        run: ({ name, stopped: stopped2 }) => begin(t35.undelete, name, `${path5(vm)}:undelete`, { name: renamed(name), stopped: stopped2 === "true" }),
        children: a("p", { children: t35.undeleteEffect })
      }
    )
  );
}
function purge(vm) {
  const { id: id2, project, name = "", sizeMib } = vm;
  openDialog(
    a(ActionDialog, { title: t35.purgeTitle(name), verb: t35.purge, danger: true, confirm: name, command: () => novacron("vm purge", [id2], { project: inProject(project) }), run: () => change("DELETE", path5(vm)), children: a("p", { children: t35.purgeEffect(mib(sizeMib)) }) })
  );
}
var COLUMNS7 = [
  { id: "name", name: c2.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c2.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "deleted", name: t35.deleted, sortKey: ({ deletedAt = "" }) => deletedAt, cell: ({ deletedAt }) => a(Time, { at: deletedAt }) },
  { id: "kept", name: t35.keptFor, wide: true, cell: ({ onHold, expiresInSeconds = 0 }) => onHold ? t35.onHold : formatDuration(Number(expiresInSeconds) * 1e3) },
  { id: "size", name: text2.backups.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "snapshots", name: text2.snapshots.title, number: true, wide: true, share: 0.8, cell: ({ snapshots: snapshots2 = 0 }) => snapshots2 },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.4,
    cell: (row) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => undelete(row), children: t35.undelete }),
      a("button", { type: "button", class: "small danger-text", onClick: () => purge(row), children: t35.purge })
    ] })
  }
];
function Deleted() {
  const filter = useQuery("q");
  const parts = parse(filter);
  const matches2 = (vm, project) => matchesFilter(parts, { words: `${vm} ${project}`, fields: { vm, project } });
  const kept = useList(listPath("-", "deleted-vms"), "deletedVms", ["deleted vm"], POLL_MS4)?.filter(({ name, project }) => matches2(name, project));
  const all = useBackups("-", WITHOUT_VM);
  const backups = A(() => all?.filter(({ vm, project }) => matches2(vm, project)), [all, filter]);
  return a($, { children: [
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a("section", { children: [
      a("h2", { children: t35.kept }),
      a("p", { class: "hint", children: t35.keptHint }),
      a(Table, { secondary: true, name: t35.kept, columns: COLUMNS7, rows: kept ?? [], id: ({ id: id2 = "" }) => id2, order: "-deleted", empty: a("p", { children: !kept ? text2.vms.loading : filter ? text2.vms.none : t35.none }) }),
      !filter && a(Command, { line: novacron(allProjects("vm list"), [], { deleted: true }) })
    ] }),
    a("section", { children: [
      a("h2", { children: t35.backups }),
      a(BackupTable, { manyVms: true, name: t35.backups, backups, empty: filter ? text2.vms.none : t35.noBackups }),
      !filter && a(Command, { line: novacron(allProjects("backup list"), [], { selector: WITHOUT_VM }) })
    ] })
  ] });
}
var DeletedVmsPage = () => a($, { children: [
  a(Heading, { title: text2.vms.deleted, within: [text2.pages.vms ?? "", "/vms"] }),
  a(Deleted, {})
] });

// src/act/backup-policy.tsx
var t36 = text2.backupPolicies;
var DAY_S = 86400;
var path6 = (name) => urlPath`/v1/backup-policies/${name}`;
var KEEP = { last: "keep-last", hours: "keep-hourly", days: "keep-daily", weeks: "keep-weekly", months: "keep-monthly", years: "keep-yearly" };
var PERIODS = Object.keys(KEEP);
var interval = (seconds4 = 0) => seconds4 ? durationInput(seconds4 * 1e3) : "";
var toSeconds = (typed = "") => toMs(typed) / 1e3 || 0;
var intervalField = (name, label3, seconds4, hint) => ({ name, label: label3, hint, value: interval(seconds4), format: [/^\d+[smhd]$/, t36.noInterval] });
var fields3 = (policy, stores2) => [
  ...policy.name ? [] : [{ name: "name", label: text2.columns.name, required: true, path: "backupPolicy" }],
  { name: "store", label: t36.target, kind: "select", options: [...stores2, ["", t36.snapshots]], value: policy.store },
  { ...intervalField("everySeconds", t36.every, policy.everySeconds), required: true },
  { name: "project", label: text2.columns.project, value: policy.project, hint: text2.policies.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: t36.labelsHint }
];
var bandwidthField = (policy) => ({ name: "bandwidthMibPerSecond", label: text2.policies.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), placeholder: text2.policies.unlimited });
var replicaFields = (policy) => [
  ...fields3(policy, []).filter(({ name }) => name !== "store"),
  intervalField("maxAgeSeconds", text2.replicas.maxAge, policy.maxAgeSeconds, text2.replicas.maxAgeHint),
  bandwidthField(policy)
];
var groups2 = (policy, stores2) => [
  {
    id: "keep",
    title: t36.keepGroup,
    fields: PERIODS.map((period) => ({ name: KEEP[period], label: t36.keep[period], kind: "number", value: String(policy.keep?.[period] || ""), path: period === "last" ? "keep" : void 0 }))
  },
  {
    id: "schedule",
    title: t36.scheduleGroup,
    fields: [
      { name: "hours", label: t36.hours, hint: t36.hoursHint, value: policy.hours },
      { name: "timeZone", label: t36.timeZone, value: policy.timeZone },
      intervalField("testEverySeconds", t36.testEvery, policy.testEverySeconds, t36.testEveryHint),
      { name: "testConsoleText", label: text2.backupActions.consoleText, value: policy.testConsoleText, placeholder: "login:" },
      intervalField("maxAgeSeconds", t36.maxAge, policy.maxAgeSeconds, t36.maxAgeHint)
    ]
  },
  {
    id: "more",
    title: t36.more,
    fields: [
      { name: "copyTo", label: t36.copyTo, kind: "select", options: [["", t36.noCopy], ...stores2], value: policy.copyTo },
      bandwidthField(policy),
      { name: "skipDisks", label: t36.skipDisks, hint: t36.skipDisksHint, value: policy.skipDisks?.join(" ") },
      { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check", value: policy.mustFreeze ? "true" : "" }
    ]
  }
];
var toPolicy2 = (before, v2) => ({
  project: v2.project,
  labels: fromLines(v2.labels),
  store: v2.store,
  replica: before.replica,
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
var command4 = (before, v2) => novacron("backup-policy set", [before.name ?? v2.name], {
  store: v2.store,
  snapshots: !v2.store && !before.replica,
  replica: before.replica,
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
        title: policy.name ? t36.change(policy.name) : policy.replica ? text2.replicas.addPolicy : t36.add,
        verb: text2.form.save,
        fields: policy.replica ? replicaFields(policy) : fields3(policy, options2),
        groups: policy.replica ? [] : groups2(policy, options2),
        command: (values) => command4(policy, values),
        run: async (values) => {
          if (policies.some(({ name }) => name === values.name)) throw ApiError.invalid("backupPolicy", t36.exists);
          await change("PUT", path6(policy.name ?? values.name), { policy: toPolicy2(policy, values) });
        },
        children: a("p", { children: policy.replica ? text2.replicas.policyEffect : existing ? t36.changeEffect : t36.addEffect })
      }
    )
  );
}
function deletePolicy({ name = "", replica }) {
  openDialog(
    a(ActionDialog, { title: t36.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("backup-policy delete", [name]), run: () => change("DELETE", path6(name)), children: a("p", { children: replica ? text2.replicas.deleteEffect : t36.deleteEffect }) })
  );
}

// src/pages/backups/policies.tsx
var t37 = text2.backupPolicies;
var TITLE4 = text2.backups.parts.policies;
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
  { id: "target", name: t37.target, share: 1.2, cell: ({ store, copyTo, replica }) => titled2([store || (replica ? text2.replicas.one : text2.snapshots.title).toLowerCase(), copyTo]) },
  { id: "schedule", name: t37.schedule, share: 1.6, wide: true, cell: ({ everySeconds, hours }) => titled2([t37.everyShort(interval(everySeconds)), hours]) },
  { id: "keep", name: t37.keeps, share: 2, wide: true, cell: ({ keep = {}, replica }) => !replica && titled2(PERIODS.map((period) => keep[period] && `${keep[period]} ${t37.keep[period].toLowerCase()}`)) },
  { id: "tested", name: t37.tested, share: 0.8, wide: true, cell: ({ store, testEverySeconds }) => testEverySeconds ? t37.everyShort(interval(testEverySeconds)) : store && text2.backups.never },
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
var Policies2 = ({ setup }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: TITLE4 }),
    setup.stores && setup.policies && a(ActionGroup, { children: [
      a(AdminButton, { label: t37.add, act: () => setPolicy(setup) }),
      a(AdminButton, { label: text2.replicas.addPolicy, act: () => setPolicy(setup, { replica: true, everySeconds: 60 }) })
    ] })
  ] }),
  a(Table, { name: TITLE4, columns: columns(setup), rows: setup.policies ?? [], id: ({ name = "" }) => name, order: "name", empty: a("p", { children: setup.policies ? t37.none : text2.vms.loading }) }),
  a(Command, { line: novacron("backup-policy list") })
] });

// src/pages/backups/replicas.tsx
var t38 = text2.replicas;
var c3 = text2.columns;
var POLL_MS5 = 1e4;
var ICONS2 = { ok: "done", copying: "underway", overdue: "warning", blocked: "warning", unsupported: "failed", waiting: "critical" };
var page2 = ({ project, vm }) => urlPath`/vms/${project}/${vm}`;
var path7 = ({ project, vm }) => urlPath`/v1/projects/${project}/vms/${vm}/replica`;
var seconds = (value = 0) => Number(value) < 60 ? `${value} s` : formatDuration(1e3 * Number(value));
var age = ({ ageSeconds }) => ageSeconds !== void 0 && seconds(ageSeconds);
var status = ({ state: state3 }) => a(State, { state: ICONS2[state3], word: state3 });
var useReplicas = (project, filter) => useList(listPath(project, "replicas", filter), "replicas", ["replica", "backup policy", "host"], POLL_MS5);
function update2(replica) {
  const follow4 = ({ revision }) => followObject(t38.updating(replica.vm ?? ""), path7(replica), page2(replica), ({ updatedRevision, state: state3, message }) => {
    if (Number(updatedRevision) > Number(revision)) return {};
    return state3 === "waiting" || state3 === "unsupported" ? { failure: message || state3 } : { progress: message || t38.copying };
  });
  change("POST", `${path7(replica)}:update`).then(follow4, (error) => showNotice(errorMessage(error)));
}
function accept(replica) {
  const { project, vm = "", host = "", ageSeconds } = replica;
  openDialog(
    a(ActionDialog, { title: t38.acceptTitle(vm), verb: t38.accept, danger: true, confirm: vm, command: () => novacron("replica accept", [vm], { project: inProject(project) }), run: () => change("POST", `${path7(replica)}:accept`), children: [
      replica.message && a("p", { class: "message", children: reason(replica.message) }),
      a("p", { children: t38.acceptEffect(host, seconds(ageSeconds)) })
    ] })
  );
}
function Action({ of: of2 }) {
  const waits = of2.state === "waiting";
  if (!hasRole("operator") || of2.state === "unsupported" || !(waits ? of2.host : of2.policy)) return null;
  return a("button", { type: "button", class: "small", onClick: () => waits ? accept(of2) : update2(of2), children: waits ? t38.accept : t38.update });
}
function VmReplica({ vm }) {
  const replica = useReplicas(vm.project, `vm=${vm.name}`)?.[0];
  if (!replica) return null;
  const { message, host, updatingHost, policy, maxAgeSeconds, sentBytes, failedOverAt, lostSeconds, rescueHost } = replica;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t38.one }),
      a(ActionGroup, { children: a(Action, { of: replica }) })
    ] }),
    message && a("p", { class: replica.state === "copying" ? "hint" : "message", children: reason(message) }),
    a(
      Facts,
      {
        of: [
          [c3.state, status(replica)],
          [t38.age, age(replica)],
          [t38.maxAge, maxAgeSeconds && seconds(maxAgeSeconds)],
          [c3.host, host && a(HostName, { name: host })],
          [t38.copiedTo, updatingHost && updatingHost !== host && a(HostName, { name: updatingHost })],
          [text2.backups.policy, policy],
          [t38.sent, sentBytes && bytes(sentBytes)],
          [t38.failover, failedOverAt && a($, { children: [
            a(Time, { at: failedOverAt }),
            ", ",
            t38.lost(seconds(lostSeconds))
          ] })],
          [t38.newer, rescueHost && t38.rescue(rescueHost)]
        ]
      }
    )
  ] });
}
var COLUMNS8 = [
  { id: "name", name: c3.name, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => a("a", { href: page2(row), children: row.vm }) },
  { id: "project", name: c3.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "state", name: c3.state, share: 2, sortKey: ({ state: state3 }) => state3, cell: (row) => a("span", { title: row.message, children: [
    status(row),
    " ",
    a("span", { class: "reason wide", children: reason(row.message) })
  ] }) },
  { id: "age", name: t38.age, number: true, descending: true, sortKey: ({ ageSeconds }) => Number(ageSeconds ?? Infinity), cell: age },
  { id: "host", name: c3.host, share: 1.3, wide: true, sortKey: ({ host = "" }) => host, cell: ({ host }) => host && a(HostName, { name: host }) },
  { id: "policy", name: text2.backups.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy },
  { id: "actions", name: text2.operations.actions, share: 1.4, wide: true, cell: (row) => a(Action, { of: row }) }
];
function Replicas() {
  const rows = useReplicas("-");
  return a("section", { children: [
    a("p", { class: "hint lead", children: t38.what }),
    a(Table, { name: text2.backups.parts.replicas, columns: COLUMNS8, rows: rows ?? [], id: page2, order: "name", empty: a("p", { children: rows ? t38.none : text2.vms.loading }) }),
    a(Command, { line: novacron(allProjects("replica list")) })
  ] });
}

// src/act/operation.tsx
var t39 = text2.operations;
var send5 = (action, operation) => change("POST", urlPath`/v1/operations/${operation.id}` + `:${action}`);
async function retry(...operations2) {
  try {
    for (const operation of operations2) await send5("retry", operation);
    showNotice(t39.retried);
  } catch (error) {
    showNotice(error.message);
  }
}
var resume = (operation) => void send5("resume", operation).then(() => showNotice(t39.retried), (error) => showNotice(error.message));
function cancel(operation) {
  openDialog(
    a(ActionDialog, { title: t39.cancelTitle(operationName(operation)), verb: t39.cancelVerb, dismiss: t39.letRun, command: () => novacron("operation cancel", [operation.id]), run: () => send5("cancel", operation), children: a("p", { children: operation.kind === "maintain" ? text2.maintenance.cancelEffect : t39.cancelEffect }) })
  );
}
function abandon(operation) {
  openDialog(
    a(ActionDialog, { title: t39.abandonTitle(operationName(operation)), verb: t39.abandon, danger: true, command: () => novacron("operation abandon", [operation.id]), run: () => send5("abandon", operation), children: a("p", { children: t39.abandonEffect }) })
  );
}

// src/pages/operations/actions.tsx
var t40 = text.operations;
function OperationActions({ operation, small }) {
  const stuck = operation.status === "stuck";
  if (!maySteer(operation) || operation.done && !stuck) return null;
  const givesUp = stuck && !isClusterWide(operation);
  const style = small ? "small" : "";
  return a("span", { class: "actions", children: [
    canRetry(operation) && a($, { children: [
      a("button", { type: "button", class: style, onClick: () => void retry(operation), children: t40.retry }),
      !small && a("button", { type: "button", class: style, onClick: () => resume(operation), children: t40.resume })
    ] }),
    givesUp && a("button", { type: "button", class: `danger-text ${style}`, onClick: () => abandon(operation), children: t40.abandon }),
    !givesUp && operation.status !== "unwinding" && a("button", { type: "button", class: style, onClick: () => cancel(operation), children: t40.cancel })
  ] });
}

// src/pages/operations/page.tsx
var t41 = text.operations;
var STATES = ["underway", "queued", "stuck", "unwinding", "done", "rolled_back"];
var took = ({ createdAt = "", endedAt }) => endedAt ? Date.parse(endedAt) - Date.parse(createdAt) : 0;
var COLUMNS9 = [
  { id: "kind", name: t41.kind, sortKey: ({ kind = "" }) => kind, cell: (row) => a("a", { href: urlPath`/operations/${row.id}`, children: kindName(row) }) },
  { id: "of", name: t41.of, share: 1.6, sortKey: ({ vm, host, store }) => vm || host || store || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, share: 1.2, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  {
    id: "message",
    name: t41.message,
    share: 2.4,
    wide: true,
    cell: (row) => a("span", { class: "reason", title: row.message, children: row.message || a(Progress, { operation: row }) })
  },
  { id: "created", name: t41.asked, share: 0.9, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => a(Time, { at: createdAt }) },
  { id: "took", name: t41.took, share: 0.7, number: true, wide: true, sortKey: took, cell: (row) => row.endedAt ? formatDuration(took(row)) : "" },
  { id: "actions", name: t41.actions, share: 1.4, wide: true, cell: (row) => a(OperationActions, { operation: row, small: true }) }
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
  const matching4 = all.filter(
    (row) => matchesFilter(parts.filter(({ field }) => field !== "state"), {
      words: [row.kind, text.kinds[row.kind ?? ""], text.states[operationState(row)], row.vm, row.host, row.store, row.project, row.message, row.id].join(" ").toLowerCase(),
      fields: { vm: row.vm, host: row.host, kind: row.kind, project: row.project }
    })
  );
  const states = parts.filter(({ field }) => field === "state");
  const rows = matching4.filter((row) => matchesFilter(states, { words: "", fields: { state: operationState(row) } }));
  const selected = selector(parts, NAMES2, all, rows);
  const choices = STATES.map((value) => ({ value, part: matching4.filter((row) => operationState(row) === value).length })).filter(({ part, value }) => part || value === state3).map(({ value, part }) => ({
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
      a(Filter, { label: t41.filter }),
      a(Choices, { name: text.columns.state, current: state3, choices, choose: (value) => setQuery({ q: toggle(filter, "state", value) }) }),
      selected !== void 0 && a(Command, { line: novacron("operation list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text.pages.operations ?? "", columns: COLUMNS9, rows, id: ({ id: id2 = "" }) => id2, order: "-created", empty: a("p", { children: operations.complete ? t41.none : text.vms.loading }), rowLabel: operationName }),
    seesCluster() && a(Queues, {})
  ] });
}
function Queues() {
  const queues = useFetch("/v1/queues", { pollMs: 5e3 }).value?.queues ?? [];
  return a("section", { children: [
    a("h2", { children: t41.queues }),
    a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t41.class }),
        a("th", { class: "number", children: t41.running }),
        a("th", { class: "number", children: t41.waiting }),
        a("th", { class: "number", children: t41.workers })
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
var t42 = text2.backups;
var SELECTOR = "kind=restore_backup";
function Restores() {
  const { value } = useFetch(`/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc&page.filter=${encodeURIComponent(SELECTOR)}`, { kinds: ["operation"] });
  return a($, { children: [
    a(Table, { name: t42.parts.restores, columns: COLUMNS9, rows: value?.operations ?? [], id: ({ id: id2 = "" }) => id2, order: "-created", rowLabel: operationName, empty: a("p", { children: value ? t42.noRestores : text2.vms.loading }) }),
    a(Command, { line: novacron("operation list", [], { selector: SELECTOR }) })
  ] });
}

// src/act/store.tsx
var t43 = text2.stores;
var path8 = (name) => urlPath`/v1/stores/${name}`;
var FIELDS = [
  { name: "name", label: text2.columns.name, required: true },
  { name: "url", label: t43.url, hint: t43.urlHint, required: true },
  { name: "password", label: t43.password, hint: t43.passwordHint, kind: "secret", required: true },
  { name: "again", label: t43.again, kind: "secret", required: true }
];
var GROUPS = [
  {
    id: "s3",
    title: t43.s3,
    fields: [
      { name: "accessKeyId", label: t43.accessKeyId },
      { name: "secretAccessKey", label: t43.secretAccessKey, kind: "secret" },
      { name: "region", label: t43.region, placeholder: "us-east-1" },
      { name: "caPem", label: t43.caPem, kind: "file" }
    ]
  },
  {
    id: "sftp",
    title: t43.sftp,
    fields: [
      { name: "sshKey", label: t43.sshKey, kind: "file" },
      { name: "sshHostKeys", label: t43.sshHostKeys, hint: t43.sshHostKeysHint, kind: "file" }
    ]
  },
  {
    id: "more",
    title: t43.more,
    fields: [
      { name: "existing", label: t43.existing, kind: "check" },
      { name: "appendOnly", label: t43.appendOnly, hint: t43.appendOnlyHint, kind: "check" },
      { name: "clusterBackups", label: t43.clusterBackups, kind: "check", value: "true" },
      { name: "labels", label: text2.columns.labels, hint: t43.labelsHint, kind: "area" }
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
async function create3({ name, url, again, existing, appendOnly, clusterBackups, labels: labels2, ...secret }) {
  if (again !== secret.password) throw ApiError.invalid("again", t43.differs);
  const flags = { existing: existing === "true", appendOnly: appendOnly === "true", noClusterBackups: !clusterBackups };
  await change("POST", "/v1/stores", { name, url: url?.trim(), secret, labels: fromLines(labels2), ...flags });
}
function addStore() {
  openDialog(
    a(ActionDialog, { title: t43.add, verb: t43.add, fields: FIELDS, groups: GROUPS, command: createCommand, run: create3, children: a("p", { children: t43.addEffect }) })
  );
}
var needsConfirmation = ({ onHold, appendOnly }) => Boolean(onHold && !appendOnly);
function confirmStore({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t43.confirmTitle(name), verb: t43.confirm, danger: true, confirm: name, command: () => novacron("store confirm", [name]), run: () => change("POST", `${path8(name)}:confirm`), children: a("p", { children: t43.confirmEffect }) })
  );
}
var scanStore = ({ name }) => reportFailure(begin(t43.scan, name, `${path8(name)}:run`, { job: "scan" }));
function checkStore({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t43.checkTitle(name),
        verb: t43.check,
        fields: [{ name: "readPercent", label: t43.readPercent, kind: "number", required: true, value: "10" }],
        command: ({ readPercent }) => novacron("store check", [name], { read: `${readPercent}%` }),
        run: ({ readPercent }) => begin(t43.check, name, `${path8(name)}:run`, { job: "check", readPercent: Number(readPercent) }),
        children: a("p", { children: t43.checkEffect })
      }
    )
  );
}
function removeStore({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t43.removeTitle(name), verb: t43.remove, danger: true, confirm: name, command: () => novacron("store delete", [name]), run: () => change("DELETE", path8(name)), children: a("p", { children: t43.removeEffect }) })
  );
}

// src/pages/backups/tasks.tsx
var t44 = text2.backupTasks;
var a3 = text2.backupActions;
var SHOWN = 3;
var button2 = (label3, act) => a("button", { type: "button", onClick: act, children: label3 });
var link = (label3, address2) => a("a", { class: "button", href: address2, children: label3 });
var isAdmin = () => hasRole("admin", "cluster");
var backupsOf = ({ project, vm }) => urlPath`/vms/${project}/${vm}/backups`;
var canBackUp = ({ policy }, { stores: stores2 }) => may("backup") && Boolean(policy || stores2?.length);
var noStore = (hasKey) => ({
  title: t44.noStore,
  level: "warning",
  effect: hasKey ? t44.noStoreEffect : `${t44.noStoreEffect} ${t44.noKey}`,
  actions: isAdmin() && (hasKey ? button2(text2.stores.add, addStore) : link(t44.openSecrets, "/settings/secrets"))
});
var noPolicy = (setup) => ({
  title: t44.noPolicy,
  level: "warning",
  effect: t44.noPolicyEffect,
  actions: isAdmin() && button2(text2.backupPolicies.add, () => setPolicy(setup))
});
var aboutStore = (store) => ({
  title: t44.store(store.name ?? ""),
  level: store.damagedBackups ? "critical" : "warning",
  effect: reason(store.problem),
  actions: a($, { children: [
    needsConfirmation(store) && isAdmin() && button2(text2.stores.confirm, () => confirmStore(store)),
    link(t44.showStores, "/backups/stores")
  ] })
});
function aboutVm(status2, setup, inTab = false) {
  const { project, vm: name = "", state: state3 = "", policy, message } = status2;
  const vm = vms.list().find((vm2) => vm2.name === name && vm2.project === project);
  const isReadable = !vm?.rental;
  const policies = vm && isReadable && !policy ? adoptable(vm, setup.policies) : [];
  const remedies = a($, { children: [
    !inTab && isReadable && canBackUp(status2, setup) && button2(a3.backUpNow, () => backUp(status2, setup.stores)),
    policies.length > 0 && button2(policies.length === 1 ? a3.adopt(policies[0]?.name ?? "") : a3.adoptAny, () => adopt(status2, policies)),
    hasRole("operator") && button2(a3.exempt, () => exempt(status2))
  ] });
  return {
    title: t44.states[state3]?.(name) ?? name,
    level: state3 === "failed_test" || state3 === "missing" && policy ? "critical" : state3 === "missing" ? "warning" : "info",
    effect: reason(message),
    actions: state3 === "missing" ? may("backup") && remedies : !inTab && link(t44.showBackups, backupsOf(status2))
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
    ...unsafe.slice(0, SHOWN).map((status2) => aboutVm(status2, setup))
  ].slice(0, SHOWN);
}
var Tasks = ({ tasks, label: label3 = t44.label }) => tasks.length ? a("ul", { class: "problems", "aria-label": label3, children: tasks.map(({ title: title3, level, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
  a(StateIcon, { state: level }),
  a("div", { children: [
    a("h2", { children: title3 }),
    a("p", { children: effect })
  ] }),
  a(ActionGroup, { children: actions2 })
] }, title3)) }) : null;

// src/pages/backups/statuses.tsx
var t45 = text2.backups;
var SIGNS = { missing: "critical", failed_test: "failed", pending: "underway", exempt: "info" };
function Newest({ status: { state: state3 = "missing", newestAt, message } }) {
  const sign2 = SIGNS[state3];
  if (!sign2) return a(Time, { at: newestAt });
  return a("span", { class: `state ${appearance(sign2)[0]}`, title: reason(message), children: [
    a(StateIcon, { state: sign2 }),
    newestAt ? a(Time, { at: newestAt }) : t45.states[state3],
    newestAt && a("span", { class: "unseen", children: [
      ", ",
      t45.filters[state3]
    ] })
  ] });
}
function Marks({ days = [] }) {
  const label3 = [...groupBy(days, (mark) => mark)].map(([mark, same]) => t45.markCount(same.length, t45.marks[mark] ?? mark)).join(", ");
  return a("span", { class: "marks", role: "img", "aria-label": label3, title: label3, children: days.map((mark, day2) => a("i", { class: mark }, day2)) });
}
var columns2 = (setup) => [
  { id: "vm", name: t45.vm, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => a("a", { href: backupsOf(row), children: row.vm }) },
  { id: "project", name: text2.columns.project, wide: true, share: 0.9, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "newest", name: t45.newest, share: 1.2, sortKey: ({ newestAt = "" }) => newestAt, cell: (row) => a(Newest, { status: row }) },
  { id: "policy", name: t45.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy || "–" },
  { id: "days", name: t45.days, wide: true, share: 1.4, cell: ({ days }) => a(Marks, { days }) },
  { id: "tested", name: t45.lastTested, wide: true, sortKey: ({ testedAt = "" }) => testedAt, cell: (row) => row.testedAt ? a(Time, { at: row.testedAt }) : isUntested(row) ? t45.never : "–" },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.3,
    cell: (row) => a("span", { class: "actions", children: [
      row.newestBackup && may("restore") && a("button", { type: "button", class: "small", onClick: () => restore({ project: row.project, id: row.newestBackup }), children: text2.restore.verb }),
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
  const choices = Object.entries(labels2).map(([value, label3]) => ({ value, label: label3, found: matching(statuses, `${toggle(filter, field, "")} ${field}:${value}`).length })).filter(({ value, found }) => found || value === current).map(({ value, label: label3, found }) => ({
    value,
    label: a($, { children: [
      SIGNS[value] ? a(State, { state: SIGNS[value], word: label3 }) : label3,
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
      a(FieldChoices, { statuses, name: text2.columns.state, field: "state", labels: t45.filters }),
      a(FieldChoices, { statuses, name: t45.lastTested, field: "tested", labels: { never: t45.untested } })
    ] }),
    a(Table, { name: t45.parts.vms, columns: columns2(setup), rows, id: ({ project, vm }) => `${project}/${vm}`, empty: a("p", { children: statuses.length ? text2.vms.none : t45.noVms }) }),
    rows.length > 0 && a("ul", { class: "marks key wide", children: Object.entries(t45.marks).map(([mark, label3]) => a("li", { children: [
      a("i", { class: mark }),
      " ",
      label3
    ] }, mark)) }),
    !filter && a(Command, { line: novacron(allProjects("backup status")) })
  ] });
}

// src/pages/backups/stores.tsx
var t46 = text2.stores;
var TITLE5 = text2.backups.parts.stores;
function StoreState({ store }) {
  if (needsConfirmation(store)) return a(State, { state: "on_hold" });
  if (store.problem) return a(State, { state: "warning", word: t46.problem });
  return store.job ? a(State, { state: "underway", word: t46.jobs[store.job] }) : a(State, { state: "ready", word: store.appendOnly ? t46.isAppendOnly : void 0 });
}
function LastCheck({ store: { results = [] } }) {
  const result = results.find(({ job }) => job === "check");
  return !result ? a($, { children: text2.backups.never }) : result.failure ? a(State, { state: "failed" }) : a(Time, { at: result.endedAt });
}
var size2 = (value) => value === void 0 ? "–" : bytes(value);
var COLUMNS10 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.2, cell: (row) => a(StoreState, { store: row }) },
  { id: "url", name: t46.url, share: 2.4, wide: true, cell: ({ url }) => a("span", { title: url, children: url }) },
  { id: "backups", name: text2.pages.backups ?? "", number: true, wide: true, share: 0.7, cell: ({ backups }) => count(backups) },
  { id: "used", name: t46.used, number: true, wide: true, share: 0.9, cell: ({ usedBytes }) => size2(usedBytes) },
  { id: "free", name: t46.free, number: true, wide: true, share: 0.9, cell: ({ freeBytes }) => size2(freeBytes) },
  { id: "checked", name: t46.checked, wide: true, share: 1.1, cell: (row) => a(LastCheck, { store: row }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 2.6,
    cell: (row) => a("span", { class: "actions", children: [
      needsConfirmation(row) && a(AdminButton, { label: t46.confirm, act: () => confirmStore(row) }),
      a(AdminButton, { label: t46.check, act: () => checkStore(row) }),
      a(AdminButton, { label: t46.scan, act: () => scanStore(row) }),
      a(AdminButton, { label: t46.remove, danger: true, act: () => removeStore(row) })
    ] })
  }
];
var Stores = ({ stores: stores2 }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: TITLE5 }),
    a(ActionGroup, { children: a(AdminButton, { label: t46.add, act: addStore }) })
  ] }),
  a(Table, { name: TITLE5, columns: COLUMNS10, rows: stores2 ?? [], id: ({ name = "" }) => name, order: "name", empty: a("p", { children: stores2 ? t46.none : text2.vms.loading }) }),
  stores2?.filter(({ problem }) => problem).slice(SHOWN).map(({ name, problem }) => a("p", { class: "message below", children: [
    name,
    ": ",
    reason(problem)
  ] }, name)),
  a(Command, { line: novacron("store list") })
] });

// src/pages/backups/page.tsx
var t47 = text2.backups;
var TITLE6 = text2.pages.backups ?? "";
function BackupsPage({ names: [part] }) {
  const tabs = hasGrant() ? ["vms", "restores"] : session.get()?.project ? ["vms", "deleted", "replicas", "restores"] : ["vms", "deleted", "replicas", "policies", "stores", "restores"];
  const tab = tabs.find((id2) => id2 === part) ?? "vms";
  const statuses = useStatuses();
  const setup = useSetup();
  const [title3, sign2] = statuses ? headline2(statuses) : [TITLE6];
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign2 && a(StateIcon, { state: sign2 }),
      a(Heading, { title: title3, children: statuses ? a("p", { children: summary(statuses, setup) }) : text2.footer.connecting })
    ] }),
    a(Tasks, { tasks: useTasks(statuses ?? [], setup) }),
    a(Tabs, { label: TITLE6, base: "/backups", current: tab, tabs: tabs.map((id2) => [id2, t47.parts[id2]]) }),
    tab === "vms" && statuses && a(Statuses, { statuses, setup }),
    tab === "deleted" && a(Deleted, {}),
    tab === "replicas" && a(Replicas, {}),
    tab === "policies" && a(Policies2, { setup }),
    tab === "stores" && a(Stores, { stores: setup.stores }),
    tab === "restores" && a(Restores, {})
  ] });
}
var countIn = (statuses, ...states) => statuses.filter(({ state: state3 = "" }) => states.includes(state3)).length;
function headline2(statuses) {
  const [missing, failed, pending, recent2] = ["missing", "failed_test", "pending", "recent"].map((state3) => countIn(statuses, state3));
  if (missing) return [t47.missing(missing), "critical"];
  if (failed) return [t47.failedTests(failed), "critical"];
  if (pending) return [t47.pending(pending), "underway"];
  return recent2 ? [t47.safe, "done"] : [t47.nothing];
}
function summary(statuses, { stores: stores2 = [] }) {
  const exempt2 = countIn(statuses, "exempt");
  const needed = statuses.length - exempt2;
  const parts = [
    needed && t47.recent(countIn(statuses, "recent", "failed_test"), needed),
    needed && t47.tested(statuses.filter(({ state: state3, testedAt }) => testedAt && state3 !== "exempt").length),
    exempt2 && t47.exempted(exempt2),
    stores2.length && t47.stored(bytes(stores2.reduce((sum2, { usedBytes = 0 }) => sum2 + Number(usedBytes), 0)), stores2.length),
    !seesCluster() && t47.managed
  ];
  return parts.filter(Boolean).join(" · ");
}

// src/chart/chart.tsx
var t48 = text2.charts;
var WIDTH = 600;
var HEIGHT = 64;
var shareOf = ({ from, until: until2 }, at) => (at - from) / Math.max(1, until2 - from);
var sumAt = (lines4, index) => lines4.reduce((sum2, { values }) => sum2 + (values[index] ?? 0), 0);
var reading = ({ lines: lines4, stacked, format: format2 }, index) => stacked ? format2(sumAt(lines4, index)) : lines4.map(({ name, values }) => `${format2(values[index] ?? 0)} ${name}`.trim()).join(" · ");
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
  const { label: label3, lines: lines4, format: format2, limit } = chart;
  const totals = period.times.map((_2, index2) => sumAt(lines4, index2));
  const most = Math.max(0, ...totals);
  const last = period.until - (period.times.at(-1) ?? 0) <= 3 * period.step ? totals.length - 1 : void 0;
  const index = cursor ?? last;
  const value = (value2 = 0) => index === void 0 ? "–" : format2(value2);
  return a("figcaption", { children: [
    a("span", { class: "label", children: label3 }),
    a("b", { children: value(totals[index ?? 0]) }),
    limit ? a("small", { children: t48.of(format2(limit)) }) : null,
    lines4.map(({ name, style, values }) => name && a("small", { class: `line-name ${style}`, children: [
      name,
      " ",
      value(values[index ?? 0])
    ] }, name)),
    a("small", { class: "most", children: most ? t48.highest(format2(most), clockTime(1e3 * (period.times[totals.indexOf(most)] ?? 0))) : "" })
  ] });
}
function Chart({ chart, period, cursor }) {
  const { lines: lines4, stacked, format: format2, binary, limit = 0 } = chart;
  const heights = lines4.map((line, count2) => stacked ? line.values.map((_2, index) => sumAt(lines4.slice(0, count2 + 1), index)) : line.values);
  const most = Math.max(0, ...heights.flat());
  const top = limit && most <= 1.05 * limit ? limit : roundUp(most, binary);
  const x = (index = 0) => (WIDTH * shareOf(period, period.times[index] ?? 0)).toFixed(1);
  const path14 = (values = [], run) => `M${run.map((index) => `${x(index)} ${(HEIGHT * (1 - (values[index] ?? 0) / top)).toFixed(1)}`).join("L")}h0`;
  const parts = runs(period);
  const drawn = lines4.map(({ name, style }, count2) => a("g", { class: style, children: [
    (stacked || !count2) && a("path", { class: "area", d: parts.map((run) => `${path14(heights[count2], run)}V${HEIGHT}H${x(run[0])}Z`).join("") }),
    a("path", { class: "line", d: parts.map((run) => path14(heights[count2], run)).join("") })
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

// src/chart/outlook.tsx
var t49 = text2.forecast;
var WIDTH2 = 1e3;
var HEIGHT2 = 200;
var HEADROOM = 1.15;
var expected = (points = []) => points.map(({ at, expected: expected3 }) => ({ at, value: expected3 }));
function levelsOf(limit, limitLabel, values, format2) {
  const top = limit || Math.max(0, ...values.map(({ value = 0 }) => value));
  return top ? [{ value: top, label: limit ? limitLabel : format2(top), isLimit: limit > 0 }, { value: top / 2, label: format2(top / 2) }] : [];
}
function nearest(points, time2, reach) {
  const distance = ({ at }) => Math.abs(Number(at) - time2);
  return points.filter((point) => distance(point) <= reach).sort((a5, b) => distance(a5) - distance(b))[0];
}
function Outlook({ label: label3, times: [from, now3, until2], curves: all, band = [], levels, format: format2, formatTime = clockTime }) {
  const [pointed, point] = s();
  const curves = all.filter(({ points }) => points.length);
  const values = [...curves.flatMap(({ points }) => points), ...levels].map(({ value = 0 }) => value);
  const top = HEADROOM * Math.max(0, ...values, ...band.map(({ high = 0 }) => high)) || 1;
  const share3 = (at) => Math.min(1, Math.max(0, (Number(at) - from) / (until2 - from)));
  const x = (at) => (WIDTH2 * share3(at)).toFixed(1);
  const y2 = (value = 0) => (HEIGHT2 * (1 - value / top)).toFixed(1);
  const line = (points, stairs) => points.map(({ at, value }, index) => index && stairs ? `H${x(at)}V${y2(value)}` : `${index ? "L" : "M"}${x(at)} ${y2(value)}`).join("");
  const draw = ({ style, points, step = Infinity, stairs }) => {
    const parts = runs({ step, times: points.map(({ at }) => Number(at)) }).map((run) => run.flatMap((index) => points[index] ?? []));
    return a("g", { class: style, children: [
      style === "measured" && a("path", { class: "area", d: parts.map((part) => `${line(part, stairs)}V${HEIGHT2}H${x(part[0]?.at)}Z`).join("") }),
      a("path", { class: "line", d: parts.map((part) => `${line(part, stairs)}h0`).join("") })
    ] }, style);
  };
  const move = ({ clientX, currentTarget }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    point(from + (until2 - from) * (clientX - left) / width);
  };
  const reading2 = ({ points }) => {
    const found = pointed === void 0 ? void 0 : nearest(points, pointed, (until2 - from) / 150);
    return found && a("b", { children: [
      " ",
      format2(found.value ?? 0)
    ] });
  };
  const marked = 100 * share3(pointed ?? now3);
  return a("figure", { class: "chart outlook", children: [
    a("figcaption", { children: curves.map((curve) => a("small", { class: `line-name ${curve.style}`, children: [
      curve.name,
      reading2(curve)
    ] }, curve.style)) }),
    a("div", { class: "plot", role: "img", "aria-label": label3, onPointerMove: move, onPointerLeave: () => point(void 0), children: [
      a("svg", { viewBox: `0 0 ${WIDTH2} ${HEIGHT2}`, preserveAspectRatio: "none", children: [
        a("path", { class: "band", d: line([...band.map(({ at, high }) => ({ at, value: high })), ...band.map(({ at, low }) => ({ at, value: low })).reverse()]) }),
        curves.map(draw),
        levels.map(({ value, label: label4, isLimit }) => a("path", { class: isLimit ? "limit" : "grid", d: `M0 ${y2(value)}H${WIDTH2}` }, label4)),
        a("path", { class: "cursor", d: `M${x(now3)} 0V${HEIGHT2}M${x(pointed ?? now3)} 0V${HEIGHT2}` })
      ] }),
      levels.map(({ value, label: label4, isLimit }) => a("span", { class: isLimit ? "limit" : "", style: { bottom: `${100 * value / top}%` }, children: label4 }, label4))
    ] }),
    a("div", { class: "time-axis", "aria-hidden": "true", children: [
      a("span", { children: formatTime(1e3 * from) }),
      a("b", { style: { left: `${marked}%`, translate: `${-marked}%` }, children: pointed === void 0 ? t49.now : formatTime(1e3 * pointed) }),
      share3(now3) < 0.85 && a("span", { class: share3(now3) > 0.6 ? "wide" : "", children: formatTime(1e3 * until2) })
    ] })
  ] });
}

// src/chart/forecast.tsx
var t50 = text2.forecast;
var DAY_S2 = 86400;
var POLL_MS6 = 3e5;
var SCARCE = 0.9;
var FORMATS = {
  cpus: (value) => t50.cpus(decimal(value)),
  memory: bytes,
  network: (value) => `${bytes(Math.round(value))}/s`
};
var availableOn = (at) => t50.later(new Date(1e3 * Number(at)).toLocaleDateString(void 0, { weekday: "long" }));
var hour = (at) => new Date(1e3 * at).toLocaleTimeString(void 0, { timeStyle: "short" });
function UsageForecast({ path: path14, command: command7, periods }) {
  const { value: forecast, error } = useFetch(`${path14}/forecast`, { pollMs: POLL_MS6, showsError: true });
  const [requested, resources = []] = [useQuery("resource"), forecast?.resources];
  const shown2 = resources.find(({ resource }) => resource === requested) ?? resources[0];
  const choices = resources.map(({ resource }) => ({ value: resource, label: text2.charts[resource] }));
  return a("section", { class: "use", children: [
    a("header", { children: [
      a("h2", { children: text2.charts.title }),
      periods,
      shown2 && a(Choices, { name: t50.resource, current: shown2.resource, choices, choose: (resource) => setQuery({ resource }) })
    ] }),
    !forecast && a("p", { class: "hint", children: error ? errorMessage(error) : text2.footer.connecting }),
    forecast?.unavailable && a("p", { children: `${forecast.availableAt ? availableOn(forecast.availableAt) : t50.none} ${formatMessage(forecast.unavailable)}.` }),
    forecast && shown2?.points && a(Details, { forecast, shown: shown2 }),
    forecast?.silent && a("p", { class: "hint", children: text2.charts.silent(forecast.silent) }),
    a(Command, { line: command7 })
  ] });
}
function Details({ forecast, shown: shown2 }) {
  const { resource, limit = 0, measured = [], points, yesterday, horizons = [], heldPercent, worstMiss } = shown2;
  const [format2, now3] = [FORMATS[resource], Number(forecast.from)];
  const columns5 = [
    { id: "within", name: t50.within, cell: ({ hours }) => t50.hours(hours) },
    { id: "expected", name: t50.expected, share: 1.4, number: true, cell: ({ expected: expected3 = 0 }) => format2(expected3) },
    { id: "high", name: t50.high, number: true, cell: ({ high = 0 }) => format2(high) },
    ...limit ? [{ id: "has", name: t50.has, number: true, wide: true, cell: () => format2(limit) }] : []
  ];
  return a($, { children: [
    a(
      Outlook,
      {
        label: t50.chart(text2.charts[resource]),
        times: [now3 - DAY_S2, now3, now3 + DAY_S2],
        curves: [
          { name: t50.measured, style: "measured", points: measured, step: forecast.stepSeconds },
          { name: t50.yesterday, style: "compared", points: expected(yesterday) },
          { name: t50.ahead, style: "ahead", points: expected(points) }
        ],
        band: points,
        levels: levelsOf(limit, t50.limit(format2(limit)), [...measured, ...expected(points)], format2),
        format: format2
      }
    ),
    heldPercent !== void 0 && a("p", { children: [
      t50.held(percent(heldPercent, 100)),
      " ",
      worstMiss && t50.missed(format2(worstMiss.value ?? 0), clockTime(1e3 * Number(worstMiss.at)))
    ] }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t50.expect }),
        a(Table, { secondary: true, name: t50.expect, columns: columns5, rows: horizons, id: ({ hours }) => String(hours) }),
        a("p", { class: "hint older", children: t50.highHint })
      ] }),
      a("section", { children: [
        a("h2", { children: t50.meaning }),
        a(Tasks, { label: t50.meaning, tasks: conclusions(forecast, shown2) })
      ] })
    ] })
  ] });
}
function conclusions({ quietHour }, { resource, limit, horizons }) {
  const all = [];
  if (limit) {
    const [size5, high] = [FORMATS[resource](limit), Math.min(limit, horizons?.at(-1)?.high ?? 0)];
    const effect = t50.peak(percent(high, limit));
    all.push(high > SCARCE * limit ? { title: t50.scarce(size5), level: "warning", effect } : { title: t50.enough(size5), level: "done", effect });
  }
  if (quietHour) all.push({ title: t50.quiet(hour(Number(quietHour)), hour(Number(quietHour) + 3600)), level: "info", effect: t50.quietEffect });
  return all;
}

// src/pages/vms/matching.ts
var NAMES3 = { name: "name", state: "phase", host: "host", project: "project", group: "group", image: "spec.image" };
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
function searchData2(vm) {
  const before = cache.get(vm);
  if (before) return before;
  const { labels: labels2, image, memoryMib, description, failover, pool, nics = [] } = vm.spec;
  const pairs3 = Object.entries(labels2 ?? {}).map(([key, value]) => `${key}=${value}`);
  const network = nics.map(({ network: network2 = "" }) => network2);
  if (!memoryTexts.has(memoryMib)) memoryTexts.set(memoryMib, mib(memoryMib).replace(" ", ""));
  const words2 = [vm.name, vm.phase, vm.host || vm.message, vm.project, image, memoryTexts.get(memoryMib), ...vm.addresses ?? [], ...network, ...pairs3, description].join(" ").toLowerCase();
  const fields9 = { name: vm.name, state: vm.phase, host: vm.host, project: vm.project, group: vm.group, image: [image, family(image)], network, address: vm.addresses, pool, failover };
  const result = { words: words2, labels: labels2, fields: fields9, ids: [vm.id, ...vm.macs ?? []].join(" ") };
  cache.set(vm, result);
  return result;
}
function matching2(all, parts, extras = {}) {
  if (extras.pending) return [];
  return parts.length ? all.filter((vm) => matchesFilter(parts, searchData2(vm), (field) => compute(field, vm, extras))) : all;
}

// src/pages/vms/columns.tsx
var t51 = text2.columns;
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
    { id: "name", name: t51.name, share: 2.1, sortKey: ({ name }) => name, cell: link4 },
    { id: "state", name: t51.state, share: 1.3, sortKey: ({ phase }) => phase, cell: (vm) => a(State, { state: vm.phase }) },
    { id: "host", name: t51.host, share: 1.7, sortKey: ({ host = "" }) => host, cell: (vm) => a(HostCell, { vm }) },
    textColumn("project", t51.project, ({ project }) => project),
    textColumn("group", text2.groups.group, ({ group }) => group),
    { id: "use", name: t51.use, share: 1.2, wide: true, descending: true, sortKey: (vm) => cpuShare(vm, uses) ?? -1, cell: (vm) => a(CpuUse, { share: cpuShare(vm, uses) }) },
    numberColumn("memoryUse", f2.memoryUse, measured(({ memoryBytes = 0 }) => memoryBytes), bytes, 1.4),
    numberColumn("diskUse", f2.diskUse, measured(({ diskReadBytesPerSecond = 0, diskWrittenBytesPerSecond = 0 }) => diskReadBytesPerSecond + diskWrittenBytesPerSecond), rate2, 1.2),
    numberColumn("networkUse", f2.networkUse, measured(({ receivedBytesPerSecond = 0, sentBytesPerSecond = 0 }) => receivedBytesPerSecond + sentBytesPerSecond), rate2, 1.5),
    numberColumn("cpus", t51.cpus, ({ spec }) => spec.vcpus, String, 0.7),
    numberColumn("memory", t51.memory, ({ spec }) => spec.memoryMib, mib, 0.9),
    numberColumn("disk", f2.disks, (vm) => diskMib(vm) || void 0, mib),
    numberColumn("cost", t51.month, ({ costMicrosPerHour }) => costMicrosPerHour ? Number(costMicrosPerHour) : void 0, monthly, 1.1),
    textColumn("image", t51.image, ({ spec }) => spec.image, 1.7),
    { ...textColumn("address", t51.address, ({ addresses }) => addresses?.join(", "), 1.4), cell: ({ addresses = [] }) => a("span", { title: addresses.join(", "), children: addresses[0] }) },
    textColumn("network", text2.create.fields.network, ({ spec }) => spec.nics?.map(({ network }) => network).join(" "), 1.2),
    timeColumn("created", t51.created, ({ createdAt }) => createdAt),
    timeColumn("backup", f2.backup, (vm) => backups?.get(keyOf(vm))),
    { id: "labels", name: t51.labels, share: 2, wide: true, cell: ({ spec }) => a(Labels, { labels: spec.labels }) },
    textColumn("notes", text2.notes.title, ({ spec }) => firstLine(spec.description), 2.2)
  ];
}
function columnsOf(ids2, extras) {
  const keys = ids2.filter((id2) => id2.startsWith(LABEL)).map((id2) => id2.slice(LABEL.length));
  const labels2 = keys.map((key) => textColumn(LABEL + key, key, ({ spec: { labels: labels3 = {} } }) => Object.hasOwn(labels3, key) ? labels3[key] : void 0));
  return [...allColumns(extras).filter(({ id: id2 }) => id2 === "name" || ids2.includes(id2)), ...labels2];
}

// src/pages/groups/fields.ts
var t52 = text2.groupFields;
var COUNT = { kind: "number", format: [/^\d{1,9}$/, t52.noCount] };
var DURATION = { format: [/^\d{1,4}[smhd]$/, text2.backupPolicies.noInterval] };
var secondsInput = (seconds4) => seconds4 === void 0 ? "" : seconds4 ? durationInput(1e3 * seconds4) : "0s";
var toSeconds2 = (typed = "") => typed.trim() ? toMs(typed) / 1e3 : void 0;
var lines = (typed = "") => typed.split("\n").map((line) => line.trim()).filter(Boolean);
var targetOf = ({ follows: follows2, target = "" }) => follows2 && `${follows2}=${target.trim()}`;
var flat = (all) => all.flatMap(({ fields: fields9 }) => fields9);
function ruleGroups(spec) {
  const [follows2, target] = spec.target?.split("=") ?? [];
  const size5 = [
    { name: "min", label: t52.min, ...COUNT, required: true, value: String(spec.min ?? 0) },
    { name: "max", label: t52.max, ...COUNT, required: true, value: String(spec.max ?? 0) },
    { name: "notSpot", label: t52.notSpot, ...COUNT, hint: t52.notSpotHint, placeholder: "0", value: String(spec.notSpot ?? "") },
    { name: "follows", label: text2.groups.follows, kind: "select", options: t52.targets, value: follows2 },
    { name: "target", label: t52.target, kind: "price", hint: t52.targetHint, value: target }
  ];
  const schedule = [
    { name: "schedule", label: t52.counts, kind: "area", hint: t52.countsHint, value: spec.schedule?.join("\n") },
    { name: "timeZone", label: text2.backupPolicies.timeZone, placeholder: "UTC", value: spec.timeZone }
  ];
  const traffic = [
    { name: "healthCheck", label: t52.healthCheck, hint: t52.healthCheckHint, value: spec.healthCheck },
    { name: "graceSeconds", label: t52.grace, ...DURATION, value: secondsInput(spec.graceSeconds) },
    { name: "publish", label: text2.create.fields.publish, hint: t52.publishHint, value: spec.template?.publish?.join(" ") },
    { name: "drainSeconds", label: t52.drain, ...DURATION, hint: t52.drainHint, value: secondsInput(spec.drainSeconds) }
  ];
  return [{ id: "size", title: "", fields: size5 }, { id: "schedule", title: t52.schedule, fields: schedule }, { id: "traffic", title: t52.traffic, fields: traffic }];
}
var toGroupSpec = (template2, v2) => ({
  template: { ...template2, publish: words(v2.publish) },
  min: Number(v2.min),
  max: Number(v2.max),
  notSpot: Number(v2.notSpot),
  target: targetOf(v2),
  schedule: lines(v2.schedule),
  timeZone: lines(v2.schedule).length ? v2.timeZone?.trim() : void 0,
  healthCheck: v2.healthCheck?.trim(),
  graceSeconds: toSeconds2(v2.graceSeconds),
  drainSeconds: toSeconds2(v2.drainSeconds)
});
var allRuleOptions = (v2) => ({
  min: v2.min,
  max: v2.max,
  "not-spot": v2.notSpot || "0",
  target: targetOf(v2) || "none",
  schedule: lines(v2.schedule).length ? lines(v2.schedule) : "none",
  "time-zone": lines(v2.schedule).length ? v2.timeZone || "UTC" : void 0,
  health: v2.healthCheck || "none",
  grace: v2.graceSeconds,
  publish: words(v2.publish).length ? words(v2.publish) : "none",
  drain: v2.drainSeconds
});
function ruleOptions(values, before = {}) {
  const old = allRuleOptions(before);
  return Object.fromEntries(Object.entries(allRuleOptions(values)).filter(([option, value]) => String(value) !== String(old[option])));
}
var without = (all, names) => all.map((group) => ({ ...group, fields: group.fields.filter(({ name }) => !names.includes(name)) }));
var mapFields = (all, map) => all.map((group) => ({ ...group, fields: group.fields.map((field) => ({ ...field, ...map(field) })) }));
var forTemplate = (vmGroups) => mapFields(without(vmGroups, ["until", "stopped", "protected", "publish"]), ({ name, path: path14, hint }) => ({ path: path14?.replace("spec.", "template."), hint: name === "network" ? t52.networkHint : hint }));
var templateValues = (spec) => ({
  ...valuesOf(spec),
  image: spec.image ?? "",
  // Without a value, the cluster chooses.
  failover: spec.failover ?? "",
  pool: spec.pool ?? "",
  disks: spec.disks?.map(({ sizeMib }) => sizeInput(sizeMib)).join(" ") ?? "",
  userData: spec.userData ?? ""
});
function templateGroups(spec, options2 = {}) {
  const values = templateValues(spec);
  const fields9 = without(forTemplate(groups(options2)), ["name", "project", "cdrom", "sshKeys", "description"]);
  const chosenByCluster = ({ name, options: options3 = [] }) => name === "failover" && !spec.failover ? { options: [["", t52.usualFailover], ...options3] } : {};
  return mapFields(fields9, (field) => ({ ...chosenByCluster(field), value: values[field.name] }));
}
function toTemplate(spec, values) {
  const before = templateValues(spec);
  const { image, pool, disks: disks2, userData: userData2, failover } = toSpec(values);
  return { ...spec, ...changed(spec, { ...before, ...values }), failover: values.failover ? failover : spec.failover, image, pool, userData: userData2, disks: values.disks === before.disks ? spec.disks : disks2 };
}
function templateOptions(spec, values) {
  const before = templateValues(spec);
  const ifChanged = (name, option) => values[name] === before[name] ? void 0 : option;
  return {
    image: ifChanged("image", values.image),
    pool: ifChanged("pool", values.pool || null),
    disk: ifChanged("disks", words(values.disks)),
    "user-data": ifChanged("userData", "user-data.yaml"),
    ...updateOptions(spec, { ...before, ...values }),
    failover: ifChanged("failover", values.failover)
  };
}

// src/pages/capacity/trial.tsx
var t53 = text2.capacity;
var fields4 = () => [
  { name: "addHosts", label: t53.addHosts, hint: t53.addHostsHint, placeholder: "0", format: [/^-?\d{1,9}$/, text2.groupFields.noCount] },
  { name: "likeHost", label: t53.like, kind: "select", options: [["", t53.largest], ...hosts.list().filter((host) => !isZone(host)).map(({ name }) => [name, name]).sort()] },
  { name: "reserveHosts", label: t53.reserve, ...COUNT },
  { name: "addVms", label: t53.addVms, ...COUNT, kind: "text", placeholder: "0" },
  { name: "vmVcpus", label: t53.vcpus, ...COUNT, placeholder: t53.average },
  { name: "vmMemoryMib", label: t53.memory, kind: "size", placeholder: t53.average },
  { name: "vmDiskMib", label: t53.disk, kind: "size", placeholder: t53.average }
];
var filledIn = (values) => Object.entries(values).map(([name, value]) => [name, value.trim()]).filter(([, value]) => value);
function useTrial() {
  const { query } = useCell(route);
  return Object.fromEntries(fields4().flatMap(({ name }) => query.get(name) ? [[name, query.get(name) ?? ""]] : []));
}
var capacityPath = (trial) => `/v1/capacity?${new URLSearchParams(filledIn(trial).map(([name, value]) => [name, name.endsWith("Mib") ? String(toMib(value)) : value]))}`;
function capacityCommand(trial) {
  const added = Number(trial.addHosts);
  const hostOptions = added ? { [added > 0 ? "add-hosts" : "remove-hosts"]: Math.abs(added), like: trial.likeHost } : {};
  const vmOptions = Number(trial.addVms) ? { "add-vms": trial.addVms, vcpus: trial.vmVcpus, memory: trial.vmMemoryMib, disk: trial.vmDiskMib } : {};
  return novacron("cluster capacity", [], { ...hostOptions, ...vmOptions, reserve: trial.reserveHosts });
}
function openTrial(preset) {
  const run = async (values) => {
    await get(capacityPath(values));
    navigate(`/capacity?${new URLSearchParams(filledIn(values))}`);
  };
  openDialog(
    a(ActionDialog, { title: t53.tryTitle, verb: t53.show, large: true, fields: fields4(), preset, command: capacityCommand, run, children: a("p", { children: t53.tryEffect }) })
  );
}

// src/pages/capacity/page.tsx
var t54 = text2.capacity;
var DAY_S3 = 86400;
var ONE_MORE_HOST = { addHosts: "1" };
var idOf = ({ resource, pool }) => pool ? `pool-${pool}` : resource;
var nameOf = ({ resource, pool = "" }) => `${t54.resources[resource]} ${pool}`.trim();
var amount3 = ({ resource }, value = 0) => resource === "cpus" ? decimal(value) : `${value < 0 ? "-" : ""}${bytes(Math.abs(value))}`;
var severity = (days) => days === 0 ? "critical" : days <= SOON_DAYS ? "warning" : "done";
var day = (ms) => new Date(ms).toLocaleDateString(void 0, { month: "short", day: "numeric" });
var useCapacity = (trial) => useFetch(capacityPath(trial), { kinds: ["host", "setting"], minIntervalMs: 1e4, pollMs: 6e4, showsError: true });
function headline3(forecast) {
  const first = firstFull(forecast);
  if (!forecast.likeHost) return [t54.noHosts];
  if (first) return [t54.lasts(nameOf(first), first.fullInDays ?? 0), severity(first.fullInDays ?? 0)];
  return forecast.availableAt ? [availableOn(forecast.availableAt)] : [t54.ample, "done"];
}
function Allocated({ row }) {
  const { allocated = 0, capacity = 0 } = row;
  const caption = text2.overview.of(amount3(row, allocated), amount3(row, capacity));
  if (!capacity) return a($, { children: caption });
  return a("span", { class: "full-of", title: caption, children: [
    a(Bar, { share: allocated / capacity }),
    a("span", { children: percent(allocated, capacity) })
  ] });
}
function fullIn({ fullInDays: days, points }) {
  if (days === void 0) return points ? t54.days() : "–";
  return days <= SOON_DAYS ? a(State, { state: severity(days), word: t54.days(days) }) : t54.days(days);
}
var COLUMNS11 = [
  { id: "what", name: t54.what, cell: nameOf },
  { id: "allocated", name: t54.allocated, share: 1.2, cell: (row) => a(Allocated, { row }) },
  { id: "busy", name: t54.busy, share: 1.2, wide: true, cell: ({ busyPercent }) => a(CpuUse, { share: busyPercent && busyPercent / 100 }) },
  { id: "growth", name: t54.growth, share: 1.1, number: true, wide: true, cell: (row) => row.growthPerMonth === void 0 ? "–" : amount3(row, row.growthPerMonth) },
  { id: "full", name: t54.fullIn, share: 1.1, cell: fullIn },
  { id: "range", name: t54.range, share: 1.6, wide: true, cell: ({ earliestDays, latestDays }) => earliestDays === void 0 ? "–" : t54.between(t54.days(earliestDays), t54.days(latestDays)) },
  { id: "then", name: t54.then, share: 2, wide: true, cell: ({ pool }) => pool ? t54.poolFull : t54.hostsFull }
];
function Capacity() {
  const trial = useTrial();
  const { value: forecast, error } = useCapacity(trial);
  if (!forecast) return a(Heading, { title: text2.pages.capacity ?? "", children: error ? errorMessage(error) : text2.footer.connecting });
  const [[title3, sign2], isTrial] = [headline3(forecast), Object.keys(trial).length > 0];
  const { hosts: hosts3 = 0, reserveHosts = 0, historyDays = 0, availableAt, likeHost, resources = [], silent } = forecast;
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign2 && a(StateIcon, { state: sign2 }),
      a(Heading, { title: title3, children: likeHost && a("p", { children: [t54.hosts(hosts3, reserveHosts), !availableAt && t54.growing(historyDays)].filter(Boolean).join(" · ") }) })
    ] }),
    isTrial && a(TrialNotice, { trial, unplaceable: forecast.unplaceableVms }),
    a(Growth, { forecast }),
    a("section", { children: [
      a("h2", { children: t54.table }),
      a(Table, { secondary: true, name: t54.table, columns: COLUMNS11, rows: resources, id: idOf }),
      silent && a("p", { class: "hint", children: text2.charts.silent(silent) })
    ] }),
    !isTrial && likeHost && a(OneMoreHost, { like: likeHost }),
    a(Command, { line: capacityCommand(trial) })
  ] });
}
function Growth({ forecast }) {
  const [requested, { resources = [] }, now3] = [useQuery("resource"), forecast, Number(forecast.at)];
  const shown2 = resources.find((row) => idOf(row) === requested) ?? firstFull(forecast) ?? resources[0];
  if (!shown2 || !resources.some(({ points: points2 }) => points2)) return null;
  const { measured = [], points, capacity = 0 } = shown2;
  const format2 = (value) => amount3(shown2, value);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t54.chart }),
      a(Choices, { name: text2.forecast.resource, current: idOf(shown2), choices: resources.map((row) => ({ value: idOf(row), label: nameOf(row) })), choose: (resource) => setQuery({ resource }) })
    ] }),
    a(
      Outlook,
      {
        label: text2.forecast.chart(nameOf(shown2)),
        times: [now3 - 30 * DAY_S3, now3, now3 + 60 * DAY_S3],
        curves: [
          { name: text2.forecast.measured, style: "measured", points: measured, step: DAY_S3 },
          { name: text2.forecast.ahead, style: "ahead", points: expected(points) }
        ],
        band: points,
        levels: levelsOf(capacity, t54.full(format2(capacity)), measured, format2),
        format: format2,
        formatTime: day
      }
    )
  ] });
}
function TrialNotice({ trial, unplaceable }) {
  const title3 = t54.trial(Number(trial.addHosts), Number(trial.addVms));
  const effect = unplaceable ? `${t54.unplaceable(unplaceable)} ${t54.tryEffect}` : t54.tryEffect;
  return a(Tasks, { label: t54.tryTitle, tasks: [{ title: title3, level: unplaceable ? "warning" : "info", effect, actions: [button2(t54.try, () => openTrial(trial)), link(t54.endTrial, "/capacity")] }] });
}
function OneMoreHost({ like }) {
  const larger = useCapacity(ONE_MORE_HOST).value;
  const effect = larger && !larger.availableAt ? `${t54.withIt(headline3(larger)[0])} ${t54.other}` : t54.other;
  return a("section", { children: [
    a("h2", { children: t54.help }),
    a(Tasks, { label: t54.help, tasks: [{ title: t54.addHost(like), level: "info", effect, actions: button2(t54.try, () => openTrial(ONE_MORE_HOST)) }] })
  ] });
}

// src/act/price.tsx
var t55 = text2.prices;
var number = (typed = "") => typed.trim() ? Number(typed) : void 0;
var hostFields = (price2) => [
  { name: "purchase", label: t55.purchase, ...moneyField(), value: moneyInput(price2.purchaseMicros), path: "purchaseMicros" },
  { name: "monthly", label: t55.monthly, ...moneyField(), hint: t55.monthlyHint, value: moneyInput(price2.monthlyMicros), path: "monthlyMicros" },
  { name: "years", label: t55.years, kind: "number", value: price2.years?.toString(), placeholder: "5" },
  { name: "watts", label: t55.watts, kind: "number", value: price2.watts?.toString() },
  { name: "bought", label: t55.bought, format: [/^\d{4}-\d\d-\d\d$/, t55.boughtFormat], value: price2.boughtAt?.slice(0, 10), path: "boughtAt" }
];
function setHostPrices(prices) {
  const hosts3 = prices.map(({ host }) => host);
  openDialog(
    a(
      ActionDialog,
      {
        title: t55.setTitle(hosts3),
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
        children: a("p", { children: t55.setEffect })
      }
    )
  );
}
function removeHostPrice({ host }) {
  openDialog(
    a(ActionDialog, { title: t55.removeTitle(host), verb: t55.remove, danger: true, command: () => novacron("price host", [host], { remove: true }), run: () => change("POST", "/v1/prices/hosts", { hosts: [host], remove: true }), children: a("p", { children: t55.removeEffect }) })
  );
}
function setPowerPrice(microsPerKwh) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t55.powerTitle,
        verb: text2.form.save,
        fields: [{ name: "price", label: t55.kwh, ...moneyField(), hint: t55.kwhHint, value: moneyInput(microsPerKwh), path: "microsPerKwh" }],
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
        title: t55.correctTitle(provider),
        verb: text2.form.save,
        fields: [
          { name: "extra", label: t55.extra, kind: "select", options: [["disk", t55.disk], ["address", t55.address], ["egress", t55.egress]], value: "disk" },
          { name: "price", label: t55.amount, ...moneyField(), hint: text2.providers.priceHint, path: "micros" }
        ],
        command: ({ extra: extra2, price: price2 }) => novacron(`price ${extra2}`, [provider, price2 ? `${price2}${extra2 === "address" ? "/h" : ""}` : "none"]),
        run: ({ extra: extra2, price: price2 }) => change("POST", urlPath`/v1/providers/${provider}:setExtraPrice`, { extra: extra2, micros: toMicros(price2) }),
        children: a("p", { children: t55.correctEffect })
      }
    )
  );
}
var doubtsOf = ({ tariffs = [] }) => tariffs.flatMap(({ region, doubt }) => doubt ? `${region}: ${doubt}` : []);
function acceptPrices(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t55.acceptTitle(name), verb: t55.accept, command: () => novacron("provider update", [name]), run: () => change("PATCH", urlPath`/v1/providers/${name}`), children: [
      a("p", { children: [
        doubtsOf(provider).join("; "),
        "."
      ] }),
      a("p", { children: t55.acceptEffect })
    ] })
  );
}

// src/pages/cost/commitments.tsx
var t56 = text2.commitments;
var nameOf2 = ({ provider, region, family: family2 }) => `${provider}/${region}/${family2}`;
var path9 = (name) => `/v1/commitments/${name.split("/").map(encodeURIComponent).join("/")}`;
var dayOf2 = (row) => row?.until.slice(0, 10);
var terms2 = (row) => [
  { name: "vcpus", label: text2.columns.cpus, required: true, format: [/^\d{1,9}$/, text2.groupFields.noCount], value: String(row?.vcpus ?? "") },
  { name: "until", label: t56.ends, hint: t56.endsHint, required: true, placeholder: "YYYY-MM-DD", format: [/^\d{4}-\d\d-\d\d$/, t56.dateFormat], value: dayOf2(row) }
];
var endOf = ({ until: until2 }, row) => until2 === dayOf2(row) ? row?.until : until2 && `${until2.trim()}T00:00:00Z`;
var command5 = (name, v2, row) => novacron("commitment add", [name], { vcpus: v2.vcpus, until: endOf(v2, row) });
var save = (name, v2, row) => change("PUT", path9(name), { vcpus: Number(v2.vcpus), until: endOf(v2, row) });
function add(providers, existing) {
  const regions = providers.flatMap(({ name: name2, tariffs = [] }) => tariffs.map(({ region }) => `${name2}/${region}`));
  const name = ({ region, family: family2 = "" }) => `${region}/${family2.trim()}`;
  const fields9 = [
    { name: "region", label: text2.providers.region, kind: "select", options: regions.map((region) => [region, region]), value: regions[0] },
    { name: "family", label: t56.family, hint: t56.familyHint, required: true, format: [/^\w[\w.-]*$/, t56.familyHint] }
  ];
  const run = async (values) => {
    if (existing.some((row) => nameOf2(row) === name(values))) throw ApiError.invalid("family", t56.exists);
    await save(name(values), values);
  };
  openDialog(
    a(ActionDialog, { title: t56.add, verb: text2.form.save, fields: [...fields9, ...terms2()], command: (values) => command5(name(values), values), run, children: a("p", { children: t56.addEffect }) })
  );
}
var edit = (row) => openDialog(a(ActionDialog, { title: t56.changeTitle(nameOf2(row)), verb: text2.form.save, fields: terms2(row), command: (v2) => command5(nameOf2(row), v2, row), run: (v2) => save(nameOf2(row), v2, row) }));
var remove = (name) => openDialog(
  a(ActionDialog, { title: t56.removeTitle(name), verb: text2.prices.remove, danger: true, command: () => novacron("commitment remove", [name]), run: () => change("DELETE", path9(name)), children: a("p", { children: t56.removeEffect }) })
);
var COLUMNS12 = [
  { id: "name", name: t56.family, share: 2, sortKey: nameOf2, cell: (row) => a("a", { href: urlPath`/providers/${row.provider}`, children: nameOf2(row) }) },
  { id: "used", name: t56.used, number: true, cell: ({ usedVcpus, vcpus }) => text2.overview.of(count(usedVcpus), count(vcpus)) },
  { id: "ends", name: t56.ends, wide: true, sortKey: ({ until: until2 }) => until2, cell: ({ until: until2 }) => a(Time, { at: until2 }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      a(AdminButton, { danger: true, label: text2.prices.remove, act: () => remove(nameOf2(row)) }),
      a(AdminButton, { label: text2.vm.change, act: () => edit(row) })
    ] })
  }
];
function Commitments({ providers }) {
  const rows = useList("/v1/commitments?page.pageSize=1000", "commitments", ["commitment", "vm"]);
  if (!providers.length || !rows) return null;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t56.title }),
      a(ActionGroup, { children: a(AdminButton, { label: t56.add, act: () => add(providers, rows) }) })
    ] }),
    a("p", { class: "hint", children: t56.what }),
    rows.length > 0 && a(Table, { secondary: true, name: t56.title, columns: COLUMNS12, rows, id: nameOf2, order: "name" })
  ] });
}

// src/pages/cost/compare.tsx
var t57 = text2.prices;
var place = ({ provider, region, hosts: hosts3 = [] }) => provider ? `${provider}/${region}` : t57.ownHosts(hosts3);
var COLUMNS13 = [
  { id: "place", name: t57.place, share: 1.6, cell: (row) => a("span", { title: row.hosts?.join(", "), children: place(row) }) },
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
  const input = (name, label3, placeholder) => a("label", { children: [
    label3,
    " ",
    a("input", { class: "short", placeholder, value: typed[name], onInput: (event) => setTyped({ ...typed, [name]: event.currentTarget.value }) })
  ] });
  return a("section", { class: "compare", children: [
    a("header", { children: [
      a("h2", { children: t57.compare }),
      input("vcpus", text2.columns.cpus),
      input("gib", text2.providers.gib),
      input("where", t57.countries, text2.create.any)
    ] }),
    error !== void 0 && !value && a("p", { class: "wrong", children: errorMessage(error) }),
    value && a(Table, { secondary: true, name: t57.compare, columns: COLUMNS13, rows: value.quotes ?? [], id: (row) => `${place(row)} ${row.hosts?.[0]}`, empty: a("p", { children: t57.noQuotes }) }),
    value?.omitted && a("p", { class: "hint below", children: [
      t57.omitted,
      ": ",
      value.omitted.join("; ")
    ] }),
    a(Command, { line: novacron("price compare", [], { vcpus, memory: `${memoryMib}M`, where }) })
  ] });
}

// src/pages/cost/prices.tsx
var t58 = text2.prices;
function Prices() {
  const providers = useProviders();
  return a($, { children: [
    a(OwnHosts, {}),
    a(Tariffs, { providers }),
    a(Commitments, { providers }),
    a(Compare, {})
  ] });
}
var HOSTS = [
  { id: "host", name: text2.columns.host, sortKey: ({ host }) => host, cell: ({ host }) => a("a", { href: urlPath`/hosts/${host}`, children: host }) },
  { id: "purchase", name: t58.purchase, share: 1.4, wide: true, cell: ({ purchaseMicros, years = 0 }) => purchaseMicros && t58.over(roundMoney(purchaseMicros), years) },
  { id: "watts", name: t58.watts, share: 0.5, number: true, wide: true, cell: ({ watts }) => watts },
  { id: "other", name: t58.monthly, share: 1.2, number: true, wide: true, cell: ({ monthlyMicros }) => monthlyMicros && money(monthlyMicros) },
  { id: "month", name: text2.columns.month, share: 0.9, number: true, sortKey: ({ microsPerHour }) => Number(microsPerHour ?? 0), cell: (row) => row.priced ? monthly(row.microsPerHour) : a("small", { children: t58.unpriced }) },
  { id: "example", name: t58.example, number: true, wide: true, cell: (row) => row.priced && perHour(row.exampleMicrosPerHour) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      row.priced && a(AdminButton, { danger: true, label: t58.remove, act: () => removeHostPrice(row) }),
      a(AdminButton, { label: t58.set, act: () => setHostPrices([row]) })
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
      a("h2", { children: t58.hosts }),
      a(ActionGroup, { children: [
        value && a(AdminButton, { label: t58.power(power2 ? unitPrice(power2) : ""), act: () => setPowerPrice(power2) }),
        picked.length > 0 && a(AdminButton, { label: t58.setMany(picked.length), act: () => setHostPrices(picked) })
      ] }),
      !admin && power2 && t58.power(unitPrice(power2))
    ] }),
    a("p", { class: "hint", children: t58.hostsHint }),
    a(Table, { secondary: true, name: t58.hosts, columns: HOSTS, rows, id: ({ host }) => host, order: "host", selection: admin ? { chosen, choose } : void 0, empty: value && a("p", { children: text2.hosts.none }) })
  ] });
}
var extra = (id2, field) => ({
  id: id2,
  name: t58[id2],
  number: true,
  wide: id2 !== "disk",
  share: 1.2,
  cell: (row) => row.corrected?.includes(id2) ? a("b", { title: t58.corrected, children: unitPrice(row[field]) }) : unitPrice(row[field])
});
var place2 = ({ provider, region }) => `${provider.name}/${region}`;
var TARIFFS = [
  { id: "region", name: text2.providers.region, share: 1.4, sortKey: place2, cell: (row) => a("a", { href: urlPath`/providers/${row.provider.name}`, children: place2(row) }) },
  { id: "percent", name: t58.adjusted, share: 0.7, number: true, wide: true, cell: ({ provider: { pricePercent = 0 } }) => pricePercent !== 0 && `${pricePercent > 0 ? "+" : ""}${pricePercent} %` },
  extra("disk", "diskMicrosPerGibMonth"),
  extra("address", "addressMicrosPerHour"),
  extra("egress", "egressMicrosPerGib"),
  { id: "stopped", name: t58.stopped, share: 1.2, wide: true, cell: ({ stopped: stopped2 = "" }) => t58.stoppedWords[stopped2] },
  { id: "actions", name: text2.operations.actions, share: 0.6, cell: ({ provider }) => a(AdminButton, { label: t58.correct, act: () => setExtraPrice(provider.name ?? "") }) }
];
function Tariffs({ providers }) {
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
      a(AdminButton, { label: t58.accept, act: () => acceptPrices(provider) })
    ] }, provider.name)),
    a("p", { class: "hint", children: t58.tariffsHint }),
    a(Table, { secondary: true, name: text2.pages.providers ?? "", columns: TARIFFS, rows, id: place2, order: "region" })
  ] });
}

// src/pages/cost/rows.ts
var t59 = text2.cost;
var GROUPINGS = ["provider", "project", "label"];
var isCurrent = ({ month, months }) => month === (months?.at(-1) ?? month);
function rowName(row, by) {
  if (row.unused) return t59.unused;
  if (by === "provider") return row.provider || t59.own;
  if (by === "label") return row.labelKey ? `${row.labelKey}=${row.labelValue ?? ""}` : t59.unlabelled;
  return row.deleted ? t59.deleted(row.project ?? "") : row.project ?? "";
}
var spent = (row, day2 = 0) => Number((day2 ? row.dayMicros?.[day2 - 1] : row.totalMicros) ?? 0);
var expected2 = (row, day2 = 0) => day2 ? spent(row, day2) + Number(row.expectedDayMicros?.[day2 - 1] ?? 0) : Number(row.expectedMicros ?? 0);
var sum = (rows, amount4) => rows.reduce((total2, row) => total2 + amount4(row), 0);

// src/pages/cost/csv.ts
var HEAD = ["month", "project", "provider", "region", "label_key", "label_value", "own_hosts", "rented", "total", "expected", "currency"];
var quote = (value = "") => `"${value.replace(/(^|;)(?=[\t\r\n]|[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;
var decimal2 = (micros3 = "0") => micros3.padStart(7, "0").replace(/\d{6}$/, ".$&");
async function downloadCsv(month) {
  const { costs = [], currency } = await get(`/v1/costs?by=account&month=${month}`);
  const lines4 = costs.map((row) => [
    ...[month, row.unused ? "(unused)" : row.project, row.provider, row.region, row.labelKey, row.labelValue].map(quote),
    ...[row.ownMicros, row.rentedMicros, row.totalMicros, row.expectedMicros].map(decimal2),
    quote(currency)
  ]);
  const file = new Blob([HEAD, ...lines4].map((cells2) => `${cells2.join(",")}\r
`), { type: "text/csv" });
  const link4 = Object.assign(document.createElement("a"), { href: URL.createObjectURL(file), download: `cost-${month}.csv` });
  link4.click();
  setTimeout(() => URL.revokeObjectURL(link4.href), 6e4);
}

// src/pages/cost/days.tsx
var t60 = text2.cost;
var COLOURS = 5;
var LABEL_DAYS = 4;
function toSeries(rows, by) {
  const grey = (row) => row.unused || by === "provider" && !row.provider || by === "label" && !row.labelKey;
  const one2 = (row, colour) => ({ name: rowName(row, by), colour, rows: [row] });
  const all = rows.filter((row) => spent(row) || expected2(row)).sort((a5, b) => Number(b.unused ?? 0) - Number(a5.unused ?? 0) || expected2(b) - expected2(a5));
  const coloured = all.filter((row) => !grey(row));
  const rest = coloured.length > COLOURS ? coloured.splice(COLOURS - 1) : [];
  return [
    ...all.filter(grey).map((row) => one2(row, row.unused ? "series-unused" : "series-own")),
    ...coloured.map((row, index) => one2(row, `series-${index + 1}`)),
    ...rest.length ? [{ name: t60.others(rest.length), colour: `series-${COLOURS}`, rows: rest }] : []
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
  const totals = days.map((day2) => sum(rows ?? [], (row) => expected2(row, day2)));
  const highest = Math.max(1, ...totals);
  const segment = (style, { colour }, amount4) => amount4 > 0 && a("span", { class: style, style: { "--colour": `var(--${colour})`, height: `${100 * amount4 / highest}%` } }, style + colour);
  const bar = (day2) => {
    const label3 = t60.dayAmount(dayName(month, day2), money(totals[day2 - 1]), today > 0 && day2 >= today);
    return a("button", { type: "button", title: label3, "aria-label": label3, "aria-pressed": day2 === chosen, tabIndex: day2 === (chosen || today || 1) ? 0 : -1, onClick: () => setQuery({ day: day2 === chosen ? "" : String(day2) }), children: series.flatMap((one2) => [segment("spent", one2, sum(one2.rows, (row) => spent(row, day2))), segment("ahead", one2, sum(one2.rows, (row) => expected2(row, day2) - spent(row, day2)))]) }, day2);
  };
  const onAxis = (day2) => day2 === today ? a("b", { children: t60.today }) : day2 % 7 === 1 && (!today || Math.abs(day2 - today) > LABEL_DAYS) && dayName(month, day2);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t60.days }),
      a(Choices, { name: t60.stack, choices: GROUPINGS.map((value) => ({ value, label: t60.groupings[value] })), current: by, choose: (by2) => setQuery({ by: by2 }) }),
      a("ul", { class: "legend", children: series.map(({ name, colour, rows: rows2 }) => a("li", { style: { "--colour": `var(--${colour})` }, children: [
        name,
        " ",
        a("b", { children: roundMoney(sum(rows2, (row) => expected2(row, chosen))) })
      ] }, colour)) })
    ] }),
    a("div", { class: "days", role: "group", "aria-label": t60.days, onKeyDown: moveFocus3, children: days.map(bar) }),
    a("div", { class: "dates", "aria-hidden": "true", children: days.map((day2) => a("span", { children: onAxis(day2) }, day2)) }),
    by === "label" && rows?.every(({ labelKey }) => !labelKey) && a("p", { class: "hint", children: t60.labelHint })
  ] });
}

// src/pages/cost/decisions.tsx
var t61 = text2.decisions;
var SHOWN2 = 3;
var NEARLY = 0.8;
var link2 = (label3, address2) => a("a", { class: "button", href: address2, children: label3 });
var mostTaken = (budget) => Math.max(Number(budget.takenMicros ?? 0), Number(budget.takenNextMonthMicros ?? 0));
var share = (budget) => budget.budgetMicros === void 0 || !mostTaken(budget) ? 0 : mostTaken(budget) / Number(budget.budgetMicros);
function aboutBudget(budget) {
  const [name, taken2, limit, over] = [ownerOf(budget), money(mostTaken(budget)), money(budget.budgetMicros), share(budget) > 1];
  const use = mostTaken(budget) > Number(budget.takenMicros ?? 0) ? t61.useNext(taken2, limit) : t61.use(taken2, limit, lastDay(budget.month));
  return {
    id: ownerPath(budget),
    level: over ? "critical" : "warning",
    title: over ? t61.exceeded(name) : t61.taken(name, percent(Math.floor(100 * share(budget)), 100)),
    effect: `${use} ${over ? t61.over : t61.nearly}`,
    actions: a($, { children: [
      a(ChangeBudget, { budget }),
      budget.project ? link2(t61.showVms, `/vms?q=project:${budget.project}&order=-cost`) : link2(text2.problems.open, ownerPath(budget))
    ] })
  };
}
var aboutDoubts = (provider) => ({
  id: `prices ${provider.name}`,
  level: "warning",
  title: t61.doubted(provider.name ?? ""),
  effect: t61.doubts(doubtsOf(provider)),
  actions: hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => acceptPrices(provider), children: text2.prices.accept })
});
var aboutPause = ({ name }) => ({
  id: `paused ${name}`,
  level: "warning",
  title: text2.advicePolicy.pausedTitle(name),
  effect: text2.advicePolicy.pausedEffect,
  actions: link2(text2.problems.open, `/projects/${name}`)
});
function Decisions({ plan: plan2, unpriced }) {
  const [projects, providers] = [useProjects2(), useProviders()];
  const budgets = budgetsOf([...projects, ...providers]).filter((budget) => share(budget) >= NEARLY);
  const all = [...budgets.sort((a5, b) => share(b) - share(a5)).map(aboutBudget), ...providers.filter((provider) => doubtsOf(provider).length).map(aboutDoubts)];
  all.push(...projects.filter(({ advice }) => advice?.paused).map(aboutPause));
  if (plan2?.changes) all.push({ id: "advice", level: "info", title: planTitle(plan2), effect: planBound(plan2), actions: link2(text2.advice.show, "/cost/advice") });
  if (unpriced) all.push({ id: "hosts", level: "info", title: t61.unpriced(unpriced), effect: t61.unpricedEffect, actions: link2(t61.showPrices, "/cost/prices") });
  if (!all.length) return null;
  return a("ul", { class: "problems", "aria-label": t61.label, children: all.slice(0, SHOWN2).map(({ id: id2, level, title: title3, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
    a(StateIcon, { state: level }),
    a("div", { children: [
      a("h2", { children: title3 }),
      a("p", { children: effect })
    ] }),
    a(ActionGroup, { children: actions2 })
  ] }, id2)) });
}

// src/pages/cost/tables.tsx
var t62 = text2.cost;
var DEAREST = 6;
function CostTable({ costs, by, day: day2 }) {
  const rows = costs.costs ?? [];
  const title3 = day2 ? t62.on(t62.groups[by], dayName(costs.month, day2)) : t62.groups[by];
  const current = isCurrent(costs);
  const showsBudgets = current && !day2 && by === "project";
  const name = (row) => by === "project" && !row.unused && !row.deleted ? a("a", { href: urlPath`/projects/${row.project}`, children: row.project }) : a("span", { title: rowName(row, by), children: rowName(row, by) });
  const amounts = (id2, name2, amount4) => ({ id: id2, name: name2, number: true, cell: (row) => money(amount4(row, day2)), total: money(sum(rows, (row) => amount4(row, day2))) });
  const budgets = [
    { id: "share", name: text2.budgets.share, share: 1.3, wide: true, cell: ({ unused, deleted, budget }) => !unused && !deleted && a(BudgetBar, { budget }) },
    { id: "budget", name: text2.budgets.budget, number: true, share: 0.8, wide: true, cell: ({ budget }) => budget?.budgetMicros && roundMoney(budget.budgetMicros) }
  ];
  const columns5 = [
    { id: "name", name: t62.groupings[by], share: 1.7, cell: name, total: t62.columns.total },
    amounts("spent", current ? t62.columns.soFar : t62.columns.cost, spent),
    ...current ? [amounts("expected", t62.columns.expected, expected2)] : [],
    ...showsBudgets ? budgets : []
  ];
  return a("section", { children: [
    a("h2", { children: title3 }),
    a(Table, { secondary: true, name: title3, columns: columns5, rows, id: (row) => rowName(row, by) }),
    showsBudgets && a("p", { class: "hint wide", children: t62.rentedOnly })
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
    a("h2", { children: t62.dearest }),
    a(Table, { secondary: true, name: t62.dearest, columns: columns5, rows: rows?.costs ?? [], id: ({ project, vm }) => `${project}/${vm}`, empty: rows && a("p", { children: t62.noVms }) }),
    a("p", { class: "below", children: a("a", { href: "/vms?order=-cost", children: t62.allVms }) })
  ] });
}

// src/pages/cost/summary.tsx
var t63 = text2.cost;
function Summary({ costs, plan: plan2 }) {
  const { month } = costs;
  const [askedBy, askedDay] = [useQuery("by"), Number(useQuery("day"))];
  const by = GROUPINGS.find((id2) => id2 === askedBy) ?? "provider";
  const day2 = Number.isInteger(askedDay) && askedDay > 0 && askedDay <= daysIn(month) ? askedDay : 0;
  const other = by === "label" ? by : "provider";
  const groups3 = useCosts({ month, by: other, days: "true" }).value;
  const current = isCurrent(costs);
  return a($, { children: [
    current && a(Decisions, { plan: plan2, unpriced: costs.unpricedHosts ?? 0 }),
    costs.costs?.some((row) => spent(row) || expected2(row)) ? a($, { children: [
      a(Days, { costs, rows: (by === "project" ? costs : groups3)?.costs, by, day: day2 }),
      a("div", { class: "two", children: [
        a(CostTable, { costs, by: "project", day: day2 }),
        current && !day2 && by !== "label" ? a(DearestVms, {}) : groups3 && a(CostTable, { costs: groups3, by: other, day: day2 })
      ] }),
      a("div", { class: "actions", children: [
        day2 > 0 && a("button", { type: "button", onClick: () => setQuery({ day: "" }), children: t63.wholeMonth }),
        a("button", { type: "button", onClick: () => void downloadCsv(month).catch((error) => showNotice(errorMessage(error))), children: t63.download })
      ] })
    ] }) : a("p", { class: "hint", children: !current ? t63.emptyMonth : session.get()?.project ? t63.emptyMember : t63.emptyAdmin }),
    !day2 && a(Command, { line: novacron("cost list", [], { month }) })
  ] });
}

// src/pages/cost/page.tsx
var t64 = text2.cost;
var TITLE7 = text2.pages.cost ?? "";
function CostPage({ names: [part] }) {
  const tab = costTabs().find(([id2]) => id2 === part)?.[0] ?? "summary";
  const plan2 = usePlan();
  const month = useQuery("month");
  const { value: costs, error } = useCosts({ month, by: "project", days: String(tab === "summary") }, true);
  const { value: now3 } = useCosts({ by: "provider" }, true);
  const shown2 = month || now3?.month || "";
  const before = now3?.months?.[now3.months.indexOf(shown2) - 1];
  return a("div", { class: "cost", children: [
    a("div", { class: "verdict", children: [
      a(Heading, { title: costs ? headline4(costs) : TITLE7, children: [
        costs ? a(About, { costs, before }) : error === void 0 ? text2.footer.connecting : errorMessage(error),
        error !== void 0 && !costs && month && a("a", { href: "/cost", children: t64.current })
      ] }),
      tab === "summary" && now3?.months?.includes(shown2) && a(MonthSwitch, { month: shown2, months: now3.months })
    ] }),
    a(CostTabs, { current: tab, plan: plan2 }),
    tab === "budgets" ? a(Budgets, {}) : tab === "prices" ? a(Prices, {}) : costs && a(Summary, { costs, plan: plan2 })
  ] });
}
function headline4(costs) {
  const [amount4, month] = [isCurrent(costs) ? costs.expectedMicros : costs.totalMicros, monthName(costs.month)];
  if (!Number(amount4 ?? 0)) return t64.free(month);
  return isCurrent(costs) ? `${text2.overview.expected(roundMoney(amount4), month)}.` : t64.spent(roundMoney(amount4), month);
}
function About({ costs, before }) {
  const previous = useCosts(before ? { month: before, by: "provider" } : void 0).value;
  const project = session.get()?.project;
  const parts = [
    isCurrent(costs) && Number(costs.expectedMicros) && t64.soFar(roundMoney(costs.totalMicros)),
    previous && Number(previous.totalMicros) && t64.before(roundMoney(previous.totalMicros), monthName(previous.month)),
    project ? t64.countedIn(project) : t64.counted
  ];
  return a("p", { children: parts.filter(Boolean).join(" · ") });
}
function MonthSwitch({ month, months }) {
  const step = (label3, sign2, to) => a("button", { type: "button", class: "quiet", "aria-label": label3, disabled: !to, onClick: () => setQuery({ month: to === months.at(-1) ? "" : to ?? "", day: "" }), children: sign2 });
  const at = months.indexOf(month);
  return a("div", { class: "month", children: [
    step(t64.earlier, "‹", months[at - 1]),
    a("b", { "aria-live": "polite", children: monthAndYear(month) }),
    step(t64.later, "›", months[at + 1])
  ] });
}

// src/pages/create/command.ts
var lines2 = (typed = "") => typed.split(/[\n,]/).map((line) => line.trim()).filter(Boolean);
var unless3 = (defaultValue, value = "") => value === defaultValue ? "" : value;
var createOptions = (v2, defaults) => ({
  project: inProject(v2.project),
  image: v2.image,
  cdrom: v2.cdrom,
  vcpus: v2.vcpus,
  memory: v2.memory,
  "root-disk": v2.rootDisk,
  disk: words(v2.disks),
  nic: v2.network === defaults.network ? void 0 : v2.network?.trim() ? toNics(v2.network).map(nicText) : "none",
  publish: words(v2.publish),
  os: unless3(defaults.os ?? "", v2.os),
  firmware: unless3(defaults.firmware ?? "", v2.firmware),
  "disk-bus": unless3("virtio", v2.diskBus),
  tpm: v2.tpm !== defaults.tpm && (v2.tpm === "true" || "false"),
  "hardware-version": unless3(defaults.hardwareVersion ?? "", v2.hardwareVersion),
  cpu: v2.cpu === defaults.cpu ? void 0 : v2.cpu || null,
  device: words(v2.devices),
  label: lines2(v2.labels),
  "user-data": v2.userData && "user-data.yaml",
  "ssh-key": !v2.userData && v2.sshKeys && "keys.pub",
  "no-ssh-keys": !v2.userData && !v2.sshKeys,
  description: v2.description?.trim(),
  until: v2.until,
  "deletion-protection": v2.protected,
  failover: unless3(defaults.failover ?? "", v2.failover),
  "run-policy": unless3("on_failure", v2.runPolicy),
  "failover-priority": v2.priority,
  pool: v2.pool,
  encrypt: v2.encrypt === "true",
  host: v2.host,
  "host-label": lines2(v2.hostLabels),
  where: words(v2.countries),
  attested: words(v2.attested),
  latency: words(v2.latency),
  near: lines2(v2.near),
  "apart-from": lines2(v2.apartFrom),
  "prefer-apart-from": lines2(v2.preferApartFrom),
  domain: v2.domain,
  scoring: unless3("spread", v2.scoring),
  rent: v2.price && `${v2.price}/h`,
  provider: v2.price && v2.provider,
  region: v2.price && v2.region,
  spot: Boolean(v2.price && v2.spot),
  stopped: v2.stopped === "true"
});

// src/pages/create/options.ts
var ofProject = (images, project) => [...new Map(images.filter((image) => !image.project || image.project === project).map((image) => [image.name, image])).values()];
function useFormOptions(project) {
  const images = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images;
  const providers = useFetch(session.get()?.project ? void 0 : "/v1/providers").value?.providers;
  return { images: images && ofProject(images, project), providers, hosts: useRows(hosts), networks: useNetworks(project) };
}

// src/pages/create/plan.tsx
var t65 = text2.create;
var DEBOUNCE_MS2 = 300;
var SHOWN3 = 12;
function toPlan(vm) {
  return vm?.violations?.length ? { error: new ApiError(400, vm.message ?? "", [{ fieldViolations: vm.violations }]) } : { vm };
}
function usePlan2(values) {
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
  return a("aside", { class: "plan", "aria-label": t65.plan, "aria-live": "polite", children: [
    a("h2", { children: t65.plan }),
    !image && a("p", { class: "hint", children: t65.planHint }),
    error !== void 0 && a("p", { class: "wrong", children: error instanceof ApiError && Object.keys(error.fields).length ? t65.planFields : errorMessage(error) }),
    vm && a(PlanResult, { vm }),
    rents2 && budget?.budgetMicros && a("p", { class: "lead", children: text2.budgets.left(budget.project ?? "", money(Math.max(0, Number(budget.budgetMicros) - Number(budget.takenMicros ?? 0)))) }),
    a(LimitsLink, { message: [vm?.message ?? "", ...error instanceof ApiError ? Object.values(error.fields) : []].join(" ") }),
    a(Candidates, { hosts: hosts3.slice(0, SHOWN3), chosen: vm?.host }),
    hosts3.length > SHOWN3 && a("p", { class: "hint", children: t65.moreHosts(hosts3.length - SHOWN3) })
  ] });
}
function LimitsLink({ message }) {
  const project = /(?:not offered to|over the budget of) project ([a-z0-9-]+)/.exec(message)?.[1];
  if (!project || !hasRole("admin", "cluster")) return null;
  return a("p", { children: a("a", { href: urlPath`/projects/${project}`, children: t65.openProject(project) }) });
}
function PlanResult({ vm }) {
  if (vm.action === "refused") return a("p", { class: "wrong", children: formatMessage(vm.message) });
  if (vm.action !== "create") return a("p", { class: "wrong", children: t65.exists(vm.name ?? "") });
  const rental = vm.rental;
  return a("p", { class: "answer", children: [
    a(StateIcon, { state: vm.host || !vm.message ? "done" : "warning" }),
    a("span", { children: [
      vm.host ? t65.goesTo(vm.host) : formatMessage(vm.message) || t65.fine,
      vm.costMicrosPerHour && ` ${text2.budgets.price(monthly(vm.costMicrosPerHour))}`,
      rental && a("small", { children: text2.candidates.rent(rental.machine ?? "", perHour(rental.priceMicrosPerHour)) })
    ] })
  ] });
}

// src/pages/create/page.tsx
var t66 = text.create;
var VM = {
  list: "vms",
  title: t66.title,
  verb: t66.verb,
  arrange: (groups3) => groups3,
  planned: (values) => values,
  send: (values) => change("POST", urlPath`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" }),
  command: (values, defaults) => novacron("vm create", [values.name], createOptions(values, defaults))
};
var CreateVm = () => a(CreateForm, { of: VM, children: a("section", { class: "import", children: [
  a("h2", { children: t66.import }),
  a("p", { class: "hint", children: t66.importHint }),
  a(Command, { line: "novacron vm import web.ova --dry-run" })
] }) });
function useForm({ arrange }) {
  const scope = session.get()?.project;
  const requested = useQuery("project");
  const projects = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects;
  const network = useQuery("network");
  const { typed, set: set3, discard } = useDraft("create", network ? { network } : void 0);
  const first = requested || scope || "default";
  const project = typed.project ?? first;
  const options2 = useFormOptions(project);
  const own2 = options2.images ?? [];
  const [defaultImage, setDefaultImage] = s("");
  const defaults = useFetch(urlPath`/v1/projects/${project}/vmDefaults`, { kinds: ["project", "setting"] }).value;
  const sshKeys = stored2("ssh-keys", "");
  const image = typed.cdrom ? EMPTY_IMAGE : defaultImage;
  const initial = { project: first, image, sshKeys: sshKeys.get(), ...defaults && defaultValues(defaults, { image, ...typed }, own2) };
  const chosen = projects?.find(({ name }) => name === project);
  const all = arrange(groups({ ...options2, projects: projects ?? [{ name: first }], bridges: chosen?.offers?.bridges, initial }));
  const fields9 = all.flatMap((group) => group.fields);
  const values = filled(fields9, typed);
  const mostUsed = own2.filter((it) => !isIso(it)).reduce((a5, b) => (a5?.vms ?? -1) >= (b.vms ?? 0) ? a5 : b, void 0)?.name;
  y(() => {
    if (!options2.images || values.image === EMPTY_IMAGE || own2.some(({ name }) => name === values.image)) return;
    setDefaultImage(mostUsed ?? "");
    set3({ name: "image" }, "");
  }, [mostUsed, project]);
  return { all, fields: fields9, values, initial, defaults, budget: chosen?.budget, sshKeys, set: set3, discard };
}
function CreateForm({ of: of2, children }) {
  const { all, fields: fields9, values, initial, defaults, budget, sshKeys, set: set3, discard } = useForm(of2);
  const plan2 = usePlan2(defaults ? of2.planned(values) : {});
  const [submitError, setSubmitError] = s();
  const [busy2, setBusy] = s(false);
  const blocker = useBlocker();
  const error = submitError ?? plan2.error;
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields9, values)) return;
    setBusy(true);
    try {
      await of2.send(values);
      discard();
      sshKeys.set(values.sshKeys ?? "");
      navigate(urlPath`/${of2.list}/${values.project}/${values.name}`);
    } catch (reason2) {
      setSubmitError(reason2);
      setBusy(false);
    }
  };
  const update5 = (field, value) => {
    setSubmitError(void 0);
    set3(field, value);
  };
  const input = (field) => a(
    Field,
    {
      ...field,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => update5(field, value)
    },
    field.name
  );
  return a($, { children: [
    a(Heading, { title: of2.title, within: [text.pages[of2.list] ?? "", `/${of2.list}`] }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: all, values, input }),
        submitError !== void 0 && a("p", { class: "wrong", role: "alert", children: errorMessage(submitError, fields9.map(({ name, path: path14 }) => path14 ?? name)) || t66.fixFields }),
        a("div", { class: "buttons", children: a("button", { class: "main", disabled: busy2 || !defaults || blocker !== void 0, title: blocker, children: busy2 ? text.form.busy : of2.verb }) }),
        a(Command, { line: of2.command(values, initial) })
      ] }),
      a("div", { children: [
        a(PlanPanel, { plan: plan2, image: values.image, rents: Boolean(values.price), budget }),
        children
      ] })
    ] })
  ] });
}

// src/pages/events/entries.ts
var t67 = text2.history;
var SHOWN4 = 4;
var shown = (field) => field.kind === "size" && field.value ? mib(toMib(field.value)) : displayValue(field).replaceAll("\n", ", ");
var differing = (rows) => rows.filter(([, before = "", after = ""]) => before !== after).map(([label3, before, after]) => `${label3} ${t67.arrow(before || text2.merge.nothing, after || text2.merge.nothing)}`);
var edited = (rows) => rows.filter(([, before, after]) => before !== after).map(([label3]) => t67.edited(label3));
function vmDifferences(before, after) {
  const [a5, b] = [before.spec, after.spec];
  const now3 = JSON.stringify(a5) === JSON.stringify(b) ? [] : fieldsOf(b);
  const pairs3 = now3.length ? fieldsOf(a5).flatMap((old, index) => now3[index] && old.value !== now3[index].value ? [[old, now3[index]]] : []) : [];
  const f4 = text2.create.fields;
  const differences = [
    ...differing([[text2.columns.name, before.name, after.name], [f4.image, a5.image, b.image], [f4.pool, a5.pool, b.pool], [text2.vmSchedule.label, before.schedule?.times, after.schedule?.times], ...pairs3.map(([old, field]) => [old.label, shown(old), shown(field)])]),
    ...edited([[text2.notes.title, a5.description, b.description], [f4.userData, a5.userData, b.userData]])
  ];
  const reversible = pairs3.filter(([{ name }]) => name !== "rootDisk");
  return { differences, undo: reversible.length ? Object.fromEntries(reversible.map(([{ name, value = "" }]) => [name, value])) : void 0 };
}
var labelsOf = ({ labels: labels2 }) => toLines(labels2).replaceAll("\n", ", ");
var hostDifferences = (a5, b) => [...differing([[text2.columns.labels, labelsOf(a5), labelsOf(b)]]), ...edited([[text2.notes.title, a5.description, b.description]])];
function compare2({ vm, vmBefore, host, hostBefore, kind, verb: verb2 }, inOperation) {
  if (verb2 !== "changed" || kind !== "vm" && kind !== "host") return inOperation && verb2 === "created" ? void 0 : { differences: [] };
  const found = vm && vmBefore ? vmDifferences(vmBefore, vm) : { differences: host && hostBefore ? hostDifferences(hostBefore, host) : [] };
  if (found.differences.length) return found;
  if (host && hostBefore) return { ...found, detail: [[hostBefore.status, host.status], [hostBefore.schedule, host.schedule]].flatMap(([a5, b]) => a5 === b ? [] : t67.arrow(a5, b)).join(", ") };
  if (inOperation) return void 0;
  if (!vm || !vmBefore) return found;
  return vm.phase === vmBefore.phase && vm.message === vmBefore.message ? void 0 : { ...found, detail: [vm.phase, vm.message].filter(Boolean).join(": ") };
}
function entries(events = []) {
  const all = [];
  const operations2 = /* @__PURE__ */ new Map();
  for (const { revision, at, changes: changes2 = [] } of events) {
    const added = /* @__PURE__ */ new Map();
    const add2 = (change2, rest = {}) => {
      const entry = { key: `${revision} ${change2.kind} ${change2.object} ${change2.verb}`, at, change: change2, by: change2.by, differences: [], ...rest };
      added.set(entry.key, entry);
      return entry;
    };
    const byVm = /* @__PURE__ */ new Map();
    for (const change2 of changes2) {
      if (!change2.operation) continue;
      const entry = operations2.get(change2.object) ?? add2(change2, { key: change2.object, at: change2.operation.createdAt });
      operations2.set(change2.object, Object.assign(entry, { change: change2 }));
      byVm.set(`${change2.project}/${change2.operation.vm}`, entry);
    }
    for (const change2 of changes2.filter(({ kind }) => kind !== "operation")) {
      const { vm, vmBefore, kind, project, name } = change2;
      const operation = kind === "vm" ? byVm.get(`${project}/${name}`) ?? operations2.get(vm?.operation) : void 0;
      if (operation && vm?.host && vmBefore && vm.host !== vmBefore.host) operation.detail = vmBefore.host ? t67.arrow(vmBefore.host, vm.host) : t67.on(vm.host);
      const [only3] = byVm.values();
      if (kind === "snapshot" && byVm.size === 1 && only3?.change.operation?.kind === "snapshot") {
        only3.detail = change2.key;
        continue;
      }
      const found = compare2(change2, operation !== void 0 || Boolean(vm?.operation));
      if (found) add2(change2, found);
    }
    all.push(...[...added.values()].slice(0, SHOWN4).map((entry, index) => index === SHOWN4 - 1 ? Object.assign(entry, { more: added.size - SHOWN4 }) : entry));
  }
  return all;
}
var isEdit = ({ differences }) => differences.length > 0;
function describe({ change: { operation, alert, verb: verb2 }, differences, detail }) {
  if (operation) return [kindName(operation), detail].filter(Boolean).join(" ");
  if (alert) return t67.alert(alert.rule, alert.state);
  return differences.join("; ") || detail || verb2;
}

// src/pages/groups/data.ts
var LIVE = { kinds: ["vm group", "vm"], pollMs: 1e4 };
var groupPage = (project, name) => urlPath`/groups/${project}/${name}`;
var groupPath = ({ project, name }) => urlPath`/v1/projects/${project}/vm-groups/${name}`;
var groupCommand = (verb2, { project, name }, options2) => novacron(`vm-group ${verb2}`, [name], { project: inProject(project), ...options2 });
var ICONS3 = {
  complete: "running",
  growing: "underway",
  shrinking: "underway",
  replacing: "underway",
  short: "pending",
  rolled_back: "rolled_back",
  paused: "paused"
};

// src/pages/operations/steps.tsx
function StepList({ operation }) {
  const time2 = useCell(now);
  const steps = operation.steps ?? [];
  const end = operation.endedAt ? Date.parse(operation.endedAt) : time2;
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
var t68 = text2.history;
function HistoryList({ entries: entries2, ofOne }) {
  if (!entries2.length) return a("p", { class: "hint", children: t68.none });
  return a("ol", { class: "events", children: [...entries2].reverse().map((entry) => a("li", { children: [
    a(Time, { at: entry.at }),
    a("div", { children: [
      a(What, { entry, ofOne }),
      Boolean(entry.more) && t68.more(entry.more ?? 0),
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
  const button3 = (label3, act) => a(ActionGroup, { class: "of-row", label: change2.name, children: a("button", { type: "button", class: "small", onClick: act, children: label3 }) });
  if (vm) return undo ? button3(t68.changeBack, () => changeVm(vm, undo)) : null;
  return last ? button3(t68.createAgain, () => createAgain(last)) : null;
}
var PAGES = {
  vm: ({ project, name, object }) => urlPath`/vms/${project}/${vms.get(object)?.name ?? name}`,
  "vm group": ({ project, name }) => groupPage(project, name),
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
  if (change2.kind === "advice plan") return null;
  const address2 = change2.deleted || !name ? void 0 : PAGES[change2.kind]?.({ ...change2, name });
  return address2 && isGranted(address2) ? a("a", { href: address2, children: name }) : a("span", { children: name || change2.object });
}

// src/pages/events/page.tsx
var t69 = text2.history;
var KINDS = ["vm", "vm group", "host", "node", "image", "project", "credential", "session", "setting", "alert", "backup", "store", "network", "firewall", "address", "provider", "territory", "location"];
var HIDDEN = ["session", "alert"];
var GRANTED = ["vm", "alert", "backup"];
var LIMIT2 = 300;
function EventsPage() {
  const [kind, name, by, requested, untilRevision] = [useQuery("kind"), useQuery("name"), useQuery("by"), useQuery("period"), useQuery("until")];
  const period = t69.periods.find(([value2]) => value2 === requested)?.[0] ?? "";
  const since = A(() => period && new Date(Date.now() - toMs(period)).toISOString(), [period]);
  const query = new URLSearchParams(Object.entries({ limit: String(LIMIT2), before: "true", kinds: kind, name, by, since, untilRevision }).filter(([, value2]) => value2));
  const { value } = useFetch(`/v1/events?${query}`, { kinds: untilRevision ? [] : kind ? [kind, "operation"] : ["vm", "vm group", "operation", "host", "network", "firewall", "address", "address pool"] });
  const events = value?.events ?? [];
  const rows = A(() => entries(events).filter(({ change: change2 }) => kind || !HIDDEN.includes(change2.kind)), [value]);
  const oldest2 = events.length === LIMIT2 && events[0]?.revision;
  const set3 = (values) => setQuery({ ...values, until: "" });
  const field = (id2, label3, value2) => a("input", { type: "search", "aria-label": label3, placeholder: label3, value: value2, onChange: (event) => set3({ [id2]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: text2.pages.events ?? "", children: value?.keptSince && t69.keptSince(exactTime(value.keptSince)) }),
    a("div", { class: "toolbar", children: [
      field("name", t69.name, name),
      field("by", t69.by, by),
      a(Choices, { name: text2.charts.period, current: period, choices: t69.periods.map(([value2, label3]) => ({ value: value2, label: label3 })), choose: (period2) => set3({ period: period2 }) }),
      a(Choices, { name: t69.kind, current: kind, choices: (hasGrant() ? GRANTED : KINDS).map((value2) => ({ value: value2, label: value2 })), choose: (value2) => set3({ kind: value2 === kind ? "" : value2 }) }),
      kind && !untilRevision && a(Command, { line: novacron("event list", [], { selector: name && `${kind}=${name}`, kind: name ? "" : kind, by, since: period, limit: LIMIT2 }) })
    ] }),
    value && a(HistoryList, { entries: rows }),
    oldest2 && a("p", { class: "older", children: a("a", { href: `/events?${new URLSearchParams({ kind, name, by, period, until: String(BigInt(oldest2) - 1n) })}`, children: t69.older }) })
  ] });
}

// src/pages/everywhere/data.ts
var POLL_MS7 = 5e3;
var POLL_MS_PER_ROW = 5;
var TIMEOUT_MS = 3e4;
var signedOut = new Cell(false);
var signingIn;
async function signIn() {
  const secret = new URLSearchParams(location.hash.slice(1)).get("code");
  history.replaceState(history.state, "", location.pathname + location.search);
  if (secret) await send("POST", "/v1/session", { secret }).catch(() => void 0);
}
async function* jsonLines(body) {
  const [reader, decoder] = [body.getReader(), new TextDecoder()];
  let line = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const [first, ...others] = decoder.decode(chunk.value, { stream: true }).split("\n");
    line += first;
    for (const next of others) {
      yield JSON.parse(line);
      line = next;
    }
  }
}
function merged(parts, line) {
  if (Array.isArray(line)) return line.map((name) => parts.find((part) => part.name === name) ?? { name, state: "waiting" });
  return parts.map((part) => part.name === line.name ? { ...line, readAt: line.rows ? Date.now() : part.readAt } : part);
}
function useParts(list) {
  const [state3, setState] = s({ parts: [] });
  y(() => {
    let [parts, ended] = [state3.parts, false];
    let request2 = new AbortController();
    const read2 = async () => {
      request2 = new AbortController();
      const timer = setTimeout(() => request2.abort(), TIMEOUT_MS);
      try {
        for await (const line of jsonLines(await stream(`/v1/everywhere/${list}`, request2.signal))) setState({ parts: parts = merged(parts, line) });
      } catch (error) {
        if (error instanceof ApiError && error.status === 401) signedOut.set(true);
        setState({ parts: parts = [], disconnected: true });
      }
      clearTimeout(timer);
    };
    void (signingIn ??= signIn()).then(async () => {
      while (!ended) {
        if (!document.hidden || !parts.length) await read2();
        const rows = parts.reduce((sum2, { rows: rows2 = [] }) => sum2 + rows2.length, 0);
        await new Promise((wake2) => setTimeout(wake2, Math.max(POLL_MS7, rows * POLL_MS_PER_ROW)));
      }
    });
    return () => {
      ended = true;
      request2.abort();
    };
  }, []);
  return state3;
}

// src/pages/hosts/page.tsx
var t70 = text2.hosts;
var c4 = text2.columns;
var share2 = (used2 = "0", all = "0") => Number(all) ? Number(used2) / Number(all) : 0;
var AllocationBar = ({ host, share: share3, of: of2 }) => isZone(host) ? a("span", { class: "reason", children: "–" }) : a("span", { class: "full-of", title: of2, children: [
  a(Bar, { share: share3 }),
  a("span", { children: percent(share3, 1) })
] });
var cpu = (host) => share2(host.usedCpuMillicores, host.cpuMillicores);
var memory = (host) => share2(host.usedMemoryMib, host.memoryMib);
var disk = (host) => share2(host.usedDiskMib, host.diskMib);
var HOST_COLUMNS = [
  { id: "name", name: c4.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => a(HostName, { name }) },
  { id: "state", name: c4.state, share: 1.2, sortKey: hostState, cell: (row) => a(State, { state: hostState(row) }) },
  { id: "cpu", name: c4.cpus, share: 1.2, sortKey: cpu, cell: (row) => a(AllocationBar, { host: row, share: cpu(row), of: t70.of(Number(row.usedCpuMillicores ?? 0) / 1e3, Number(row.cpuMillicores ?? 0) / 1e3) }) },
  { id: "memory", name: c4.memory, share: 1.2, wide: true, sortKey: memory, cell: (row) => a(AllocationBar, { host: row, share: memory(row), of: text2.overview.of(mib(row.usedMemoryMib), mib(row.memoryMib)) }) },
  { id: "disk", name: text2.overview.disk, share: 1.2, wide: true, sortKey: disk, cell: (row) => a(AllocationBar, { host: row, share: disk(row), of: text2.overview.of(mib(row.usedDiskMib), mib(row.diskMib)) }) },
  { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`host:${name}`)}`, children: vms3 }) },
  { id: "node", name: t70.node, share: 0.8, wide: true, sortKey: ({ node = "" }) => node, cell: ({ node }) => node },
  { id: "fencing", name: t70.fencing, share: 0.9, wide: true, sortKey: ({ fencing = "" }) => fencing, cell: ({ fencing }) => t70.fencings[fencing ?? ""] ?? fencing },
  { id: "labels", name: c4.labels, share: 2.4, wide: true, cell: ({ labels: labels2 }) => a(Labels, { labels: labels2 }) }
];
var ZONE_COLUMNS = HOST_COLUMNS.filter(({ id: id2 }) => !["cpu", "memory", "disk", "fencing"].includes(id2));
var STATES2 = (state3) => ["lost", "unattended", "asleep"].includes(state3) ? `status=${state3}` : `status=ready AND schedule=${state3 === "ready" ? "open" : state3}`;
var NAMES4 = { state: STATES2, node: "node", driver: "driver" };
var hostSearchData = (host) => ({
  words: [host.name, hostState(host), host.node, host.driver, host.description, t70.fencings[host.fencing ?? ""], ...Object.entries(host.labels ?? {}).map((pair) => pair.join("="))].join(" ").toLowerCase(),
  labels: host.labels,
  fields: { state: hostState(host), node: host.node, driver: host.driver }
});
function Hosts() {
  const listed2 = useHostsWithAllocation();
  const parts = parse(useQuery("q"));
  const found = listed2.filter((host) => matchesFilter(parts, hostSearchData(host)));
  const [all, rows, zones] = [listed2.filter((host) => !isZone(host)), found.filter((host) => !isZone(host)), found.filter(isZone)];
  const selected = selector(parts, NAMES4, listed2, found);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = rows.filter(({ id: id2 }) => chosen.has(id2));
  return a($, { children: [
    a(Heading, { title: text2.pages.hosts ?? "", actions: hasRole("admin", "cluster") && a(MaintainAll, {}), children: hosts.complete && t70.count(rows.length, all.length) }),
    a(MaintenanceNote, {}),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t70.filter }),
      picked.length > 0 && a(Selected2, { hosts: picked, clear: () => choose(/* @__PURE__ */ new Set()) }),
      selected !== void 0 && a(Command, { line: novacron("host list", [], { selector: selected }) })
    ] }),
    a(
      Table,
      {
        name: text2.pages.hosts ?? "",
        columns: HOST_COLUMNS,
        rows,
        id: ({ id: id2 = "" }) => id2,
        order: "name",
        selection: hasRole("admin", "cluster") ? { chosen, choose } : void 0,
        menu: hasHostMenu() ? openHostMenu : void 0,
        empty: a("p", { children: all.length ? text2.vms.none : hosts.complete ? t70.none : text2.vms.loading })
      }
    ),
    zones.length > 0 && a("section", { children: [
      a("h2", { children: t70.zones }),
      a(Table, { name: t70.zones, columns: ZONE_COLUMNS, rows: zones, id: ({ id: id2 = "" }) => id2, order: "name", secondary: true, menu: hasHostMenu() ? openHostMenu : void 0 })
    ] })
  ] });
}
var MaintainAll = () => a("button", { type: "button", onClick: () => maintain([]), children: text2.maintenance.all });
function MaintenanceNote() {
  const open2 = useRows(operations).find(({ kind, status: status2 }) => kind === "maintain" && (status2 === "running" || status2 === "stuck"));
  if (!open2) return null;
  return a("p", { class: "message", children: a("a", { href: urlPath`/operations/${open2.id}`, children: open2.status === "stuck" ? text2.maintenance.stopped : text2.maintenance.underway }) });
}
var Selected2 = ({ hosts: hosts3, clear }) => a(ActionGroup, { class: "selected", label: text2.vms.selected(hosts3.length), children: [
  a("b", { children: text2.vms.selected(hosts3.length) }),
  HOST_VERBS.filter((verb2) => verb2.many && !whyNot(verb2, hosts3)).map((verb2) => a("button", { type: "button", onClick: () => verb2.run(hosts3), children: verb2.label }, verb2.id)),
  a("button", { type: "button", class: "quiet", onClick: clear, children: text2.vms.clear })
] });

// src/pages/everywhere/lists.tsx
var c5 = text2.columns;
var ClusterLink = ({ cluster: cluster2, path: path14 = "/", children }) => a("a", { href: `/v1/open?${new URLSearchParams({ cluster: cluster2, path: path14 })}`, target: "_self", children });
var plain = (id2, name, value, share3 = 1) => ({ id: id2, name, share: share3, wide: true, sortKey: (row) => value(row) ?? "", cell: value });
function firstColumns(path14, state3) {
  const link4 = (row) => a(ClusterLink, { cluster: row.cluster, path: path14(row), children: row.name || row.cluster });
  return [
    { id: "name", name: c5.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: link4 },
    { id: "cluster", name: text2.everywhere.cluster, sortKey: ({ cluster: cluster2 }) => cluster2, cell: ({ cluster: cluster2 }) => cluster2 },
    { id: "state", name: c5.state, share: 1.2, sortKey: state3, cell: (row) => a(State, { state: state3(row) }) }
  ];
}
var VMS = {
  id: "vms",
  command: "vm list -A",
  search: searchData2,
  columns: [
    ...firstColumns(({ project, name }) => urlPath`/vms/${project}/${name}`, ({ phase }) => phase),
    plain("host", c5.host, ({ host }) => host, 1.4),
    plain("project", c5.project, ({ project }) => project),
    { id: "cpus", name: c5.cpus, share: 0.6, wide: true, number: true, sortKey: ({ spec }) => spec.vcpus, cell: ({ spec }) => spec.vcpus },
    { id: "memory", name: c5.memory, share: 0.8, wide: true, number: true, sortKey: ({ spec }) => spec.memoryMib, cell: ({ spec }) => mib(spec.memoryMib) },
    plain("image", c5.image, ({ spec }) => spec.image, 1.3),
    plain("address", c5.address, ({ addresses }) => addresses?.join(", "), 1.4)
  ]
};
var HOSTS2 = {
  id: "hosts",
  command: "host list",
  search: hostSearchData,
  columns: [
    ...firstColumns(({ name }) => urlPath`/hosts/${name}`, hostState),
    ...HOST_COLUMNS.filter(({ id: id2 }) => ["cpu", "memory", "disk"].includes(id2)).map((column) => ({ ...column, wide: true })),
    { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0 }) => vms3 },
    { id: "labels", name: c5.labels, share: 1.6, wide: true, cell: ({ labels: labels2 }) => a(Labels, { labels: labels2 }) }
  ]
};
var ALERTS2 = {
  id: "alerts",
  command: "alert list",
  search: (alert) => ({
    words: [alert.name, alert.summary, alert.rule].join(" ").toLowerCase(),
    fields: { state: alertState(alert), severity: alert.severity, rule: alert.rule }
  }),
  columns: [
    ...firstColumns(({ name }) => urlPath`/alerts?q=${name}`, alertState),
    plain("severity", text2.everywhere.severity, ({ severity: severity2 }) => severity2),
    plain("summary", text2.alerts.summary, ({ summary: summary3, rule }) => summary3 || rule, 4),
    { id: "since", name: text2.alerts.since, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => a(Time, { at: beganAt }) }
  ]
};

// src/pages/everywhere/page.tsx
var t71 = text2.everywhere;
function Everywhere() {
  const { path: path14 } = useCell(route);
  if (useCell(signedOut)) return a(Ended, { title: t71.signedOut });
  return path14 === "/hosts" ? a(View, { list: HOSTS2 }, path14) : path14 === "/alerts" ? a(View, { list: ALERTS2 }, path14) : a(View, { list: VMS });
}
var Ended = ({ title: title3 }) => a("main", { children: [
  a(Heading, { title: title3, children: t71.again }),
  a(Command, { line: novacron("dashboard", [], { everywhere: true }) })
] });
function View({ list }) {
  const { parts, disconnected } = useParts(list.id);
  const filter = useQuery("q");
  const all = A(() => parts.flatMap(({ name: name2, rows: rows2 = [] }) => rows2.map((row) => ({ ...row, cluster: name2 }))), [parts]);
  const rows = A(() => {
    const terms3 = parse(filter);
    return all.filter((row) => {
      const data = list.search(row);
      return matchesFilter(terms3, { ...data, words: `${data.words} ${row.cluster.toLowerCase()}`, fields: { ...data.fields, cluster: row.cluster } });
    });
  }, [all, filter]);
  if (disconnected) return a(Ended, { title: t71.disconnected });
  const name = text2.pages[list.id] ?? "";
  const waiting = parts.filter(({ state: state3 }) => state3 === "waiting").map(({ name: name2 }) => name2);
  const read2 = parts.filter(({ rows: rows2 }) => rows2).length;
  return a("div", { class: "frame", children: [
    a(Navigation, { parts, current: list.id }),
    a("main", { children: [
      a(Heading, { title: read2 ? t71.title(t71.counts[list.id](all.length), read2, parts.length) : name, children: waiting.length ? t71.waiting(waiting) : t71.about }),
      a(Problems, { parts: parts.filter(({ state: state3, truncated }) => truncated || state3 !== "ready" && state3 !== "waiting") }),
      a("div", { class: "toolbar", children: [
        a(Filter, { label: t71.filter }),
        !filter && a(Command, { line: novacron(list.command, [], { everywhere: true }) })
      ] }),
      a(Table, { name, columns: list.columns, rows, id: ({ cluster: cluster2, id: id2 }) => `${cluster2}/${id2}`, order: "name", empty: a("p", { children: all.length > 0 && text2.vms.none }) })
    ] })
  ] });
}
var Problems = ({ parts }) => parts.length ? a("ul", { class: "problems", "aria-label": t71.incomplete, children: parts.map(({ name, state: state3, message, rows, truncated, readAt }) => a("li", { class: "problem", children: [
  a(StateIcon, { state: rows ? "warning" : state3 }),
  a("div", { children: [
    a("h2", { children: `${name} ${t71.problems[state3]}` }),
    state3 === "stale" && a("p", { children: t71.stale }),
    truncated && a("p", { children: t71.truncated(rows?.length ?? 0) }),
    !rows && a("p", { children: t71.missing(readAt ? clockTime(readAt) : "") }),
    message && a("p", { children: message })
  ] })
] }, name)) }) : null;
function Navigation({ parts, current }) {
  const [open2, setOpen] = s(false);
  return a("nav", { class: open2 ? "open" : "", "aria-label": text2.nav.label, children: [
    a(NavHeader, { open: open2, setOpen, children: a("span", { children: t71.name }) }),
    a("div", { class: "spots", children: [
      a("ul", { children: [VMS, HOSTS2, ALERTS2].map(({ id: id2 }) => a("li", { children: a("a", { href: `/${id2}`, "aria-current": id2 === current ? "page" : void 0, children: text2.pages[id2] }) }, id2)) }),
      a("ul", { "aria-label": t71.clusters, children: parts.map(({ name, state: state3, rows }) => a("li", { children: a(ClusterLink, { cluster: name, children: [
        a(State, { state: state3, word: name }),
        " ",
        a("small", { children: rows ? count(rows.length) : text2.states[state3] ?? state3 })
      ] }) }, name)) }),
      a("div", { class: "who", children: a("button", { type: "button", class: "quiet small", onClick: signOut, children: text2.nav.signOut }) })
    ] })
  ] });
}

// src/pages/groups/create.tsx
var INITIAL = { min: 1, max: 4, target: "cpu=90", timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone };
var GROUP = {
  list: "groups",
  title: text2.groupActions.create,
  verb: text2.groupActions.create,
  arrange(vmGroups) {
    const template2 = mapFields(forTemplate(vmGroups), ({ name, options: options2 = [] }) => name === "failover" ? { options: [["", text2.groupFields.usualFailover], ...options2], value: "" } : {});
    return [...template2.slice(0, 1), ...ruleGroups(INITIAL), ...template2.slice(1)];
  },
  // The name and the published ports belong to the group, not to its first VM.
  planned: (values) => ({ ...values, name: "", publish: "" }),
  send: (values) => change("POST", urlPath`/v1/projects/${values.project}/vm-groups`, { name: values.name, spec: toGroupSpec(toSpec(values), values) }),
  command: (values, defaults) => novacron("vm-group create", [values.name], { ...createOptions(values, defaults), failover: values.failover, ...ruleOptions(values) })
};
var CreateGroup = () => a(CreateForm, { of: GROUP, children: a("p", { class: "hint older", children: text2.groupActions.planHint }) });

// src/act/group.tsx
var t72 = text2.groupActions;
var { title: title2, verbs } = text2.vmActions;
var update3 = (group, spec, more = {}) => change("PATCH", groupPath(group), { spec, etag: group.etag, ...more });
var saver = (group, groups3, edit2) => saveWithMerge({ shown: group, read: () => get(groupPath(group)), fields: ({ spec }) => flat(groups3(spec)), send: (now3, values) => update3(now3, edit2(now3.spec, values)) });
function changeGroup(group) {
  const groups3 = ruleGroups(group.spec);
  const command7 = (values) => groupCommand("update", group, ruleOptions(values, filled(flat(groups3), {})));
  const save2 = saver(group, ruleGroups, ({ template: template2 }, values) => toGroupSpec(template2, values));
  openDialog(a(ActionDialog, { title: t72.change(group.name), verb: text2.form.save, fields: groups3[0]?.fields, groups: groups3.slice(1), command: command7, run: save2 }));
}
function Differences({ template: template2, values }) {
  const differing2 = flat(templateGroups(template2)).filter(({ name, value = "" }) => value !== values[name]);
  return a("ul", { class: "differences", "aria-label": t72.changes, children: differing2.map((field) => a("li", { children: field.name === "userData" ? text2.history.edited(field.label) : `${field.label} ${text2.history.arrow(shown(field), shown({ ...field, value: values[field.name] }))}` }, field.name)) });
}
function NewTemplate({ group }) {
  const { template: template2 } = group.spec;
  const [first, ...more] = templateGroups(template2, useFormOptions(group.project));
  const [save2] = s(() => saver(group, (spec) => templateGroups(spec.template), (spec, values) => ({ ...spec, template: toTemplate(spec.template, values) })));
  return a(
    ActionDialog,
    {
      title: t72.templateTitle(group.name),
      verb: t72.replace,
      fields: first?.fields,
      groups: more,
      preview: (values) => a(Differences, { template: template2, values }),
      command: (values) => groupCommand("update", group, templateOptions(template2, values)),
      run: async (values, typed) => {
        if (!Object.keys(typed).length) throw new Error(t72.unchanged);
        await save2(values, typed);
      },
      children: a("p", { children: t72.rollout })
    }
  );
}
var newTemplate = (group) => openDialog(a(NewTemplate, { group }));
function retryTemplate(group, { template: template2, healthCheck }) {
  openDialog(
    a(ActionDialog, { title: t72.retryTitle(group.name), verb: t72.replace, command: () => groupCommand("retry", group), run: () => update3(group, { ...group.spec, template: template2, healthCheck }), children: [
      a("p", { children: t72.rollout }),
      a(Differences, { template: group.spec.template, values: filled(flat(templateGroups(template2)), {}) })
    ] })
  );
}
function dismissRollback(group) {
  openDialog(
    a(ActionDialog, { title: t72.dismissTitle(group.name), verb: t72.dismiss, command: () => groupCommand("dismiss", group), run: () => update3(group, group.spec, { dismissRollback: true }), children: a("p", { children: t72.dismissEffect(group.rollback?.keptVm) }) })
  );
}
function setCount(group) {
  const { name, project, desired = 0, spec } = group;
  const request2 = ({ count: count2 = "", until: until2 = "" }) => count2.trim() ? { count: Number(count2), until: new Date(Date.now() + toMs(until2)).toISOString() } : {};
  openDialog(
    a(
      ActionDialog,
      {
        title: t72.scaleTitle(name),
        verb: t72.scale,
        fields: [
          { name: "count", label: t72.count, format: COUNT.format, hint: t72.countHint(spec.min ?? 0, spec.max ?? 0), value: String(group.manualCount ?? desired) },
          { name: "until", label: t72.duration, ...DURATION, required: true, value: "1h" }
        ],
        command: ({ count: count2, until: until2 }) => novacron("vm-group scale", [name, count2 || "auto"], { project: inProject(project), until: count2 && until2 }),
        run: (values) => change("POST", `${groupPath(group)}:scale`, request2(values))
      }
    )
  );
}
function togglePause(group) {
  const verb2 = group.paused ? "resume" : "pause";
  openDialog(
    a(ActionDialog, { title: title2(verbs[verb2], group.name), verb: verbs[verb2], command: () => groupCommand(verb2, group), run: () => change("POST", `${groupPath(group)}:${verb2}`), children: a("p", { children: group.paused ? t72.resumeEffect : t72.pauseEffect(group.counts.vms ?? 0) }) })
  );
}
function toggleProtection2(vm) {
  const verb2 = vm.membership?.protected ? "unprotect" : "protect";
  openDialog(
    a(ActionDialog, { title: title2(t72[verb2], vm.name), verb: t72[verb2], command: () => groupCommand(verb2, vm), run: () => change("POST", `${vmPath(vm)}:protect`, { protected: verb2 === "protect" }), children: a("p", { children: t72[`${verb2}Effect`] }) })
  );
}
function deleteGroup(group) {
  openDialog(
    a(
      ActionDialog,
      {
        title: title2(verbs.delete, group.name),
        verb: verbs.delete,
        danger: true,
        confirm: group.name,
        fields: [{ name: "keepVms", label: t72.keepVms, kind: "check" }],
        command: ({ keepVms }) => groupCommand("delete", group, { "keep-vms": keepVms === "true" }),
        run: async ({ keepVms }) => {
          await change("DELETE", `${groupPath(group)}?etag=${group.etag}&keepVms=${keepVms === "true"}`);
          navigate("/groups");
        },
        children: a("p", { children: t72.deleteEffect })
      }
    )
  );
}

// src/pages/groups/members.tsx
var t73 = text2.groups;
var VM_COLUMNS = ["state", "host", "use", "address"];
var ICONS4 = { starting: "starting", healthy: "done", unhealthy: "failed", blocked: "warning", draining: "draining", kept: "rolled_back" };
var versionOf = ({ membership }) => membership?.templateVersion ?? 0;
var Health = ({ of: of2 }) => of2 ? a(State, { state: ICONS4[of2.state], word: of2.protected ? `${of2.state}, ${t73.protected}` : of2.state }) : null;
var PROTECT = {
  id: "actions",
  name: text2.operations.actions,
  share: 1.3,
  cell: (vm) => a("button", { type: "button", class: "small", disabled: vm.membership?.state === "draining", onClick: () => toggleProtection2(vm), children: vm.membership?.protected ? text2.groupActions.unprotect : text2.groupActions.protect })
};
function Members({ group: { project, name, templateVersion = 0 } }) {
  const rows = useList(listPath(project, "vms", `group=${name}`), "vms", LIVE.kinds);
  const columns5 = [
    ...columnsOf(VM_COLUMNS, useExtras([], VM_COLUMNS)).map((column) => ({ ...column, wide: column.id !== "name" })),
    { id: "health", name: t73.health, share: 2, sortKey: ({ membership }) => membership?.state ?? "", cell: ({ membership }) => a("span", { title: membership?.message, children: a(Health, { of: membership }) }) },
    { id: "template", name: t73.parts.template, share: 1.9, wide: true, sortKey: versionOf, cell: (vm) => t73.version(versionOf(vm), versionOf(vm) !== templateVersion) },
    ...hasRole("operator") ? [PROTECT] : []
  ];
  return a($, { children: [
    a(Table, { name: t73.parts.vms, columns: columns5, rows: rows ?? [], id: ({ id: id2 }) => id2, order: "name", menu: hasVmMenu() ? openVmMenu : void 0, empty: a("p", { children: rows ? t73.noVms : text2.vms.loading }) }),
    a(Command, { line: novacron("vm list", [], { project: inProject(project), group: name }) })
  ] });
}

// src/pages/groups/problems.tsx
var t74 = text2.groups;
function problemsOf(group) {
  const { project, name, rollback, message } = group;
  const all = [];
  if (message) all.push({ title: t74.short(name), level: "warning", effect: reason(message), actions: link(t74.showVms, `${groupPage(project, name)}/vms`) });
  if (rollback) {
    const kept = rollback.keptVm && link(t74.showKept, urlPath`/vms/${project}/${rollback.keptVm}`);
    const buttons = hasRole("operator") && [button2(t74.retry, () => retryTemplate(group, rollback)), button2(text2.groupActions.dismiss, () => dismissRollback(group))];
    all.push({ title: t74.rolledBack(name), level: "warning", effect: reason(rollback.message), actions: [kept, buttons] });
  }
  return all;
}
var Problems2 = ({ groups: groups3 }) => a(Tasks, { tasks: groups3.filter(({ message, rollback }) => message || rollback).slice(0, SHOWN).flatMap(problemsOf).slice(0, SHOWN) });

// src/pages/groups/summary.tsx
var t75 = text2.groups;
var [HOUR, DAY2] = ["3600", "86400"];
var PERIODS2 = [{ value: HOUR, label: text2.charts.hour }, { value: DAY2, label: text2.charts.day }, { value: "604800", label: t75.week }, { value: "2592000", label: text2.charts.month }];
var RECENT_MAX2 = 6;
var Summary2 = ({ group }) => a($, { children: [
  a(Counts, { group }),
  a("div", { class: "two", children: [
    a(Why, { group }),
    a("section", { children: [
      a("h2", { children: a("a", { href: `${groupPage(group.project, group.name)}/history`, children: t75.recent }) }),
      a(Activities, { group, most: RECENT_MAX2 })
    ] })
  ] }),
  a(Command, { line: groupCommand("why", group) })
] });
function Counts({ group }) {
  const requested = useQuery("period");
  const isNew = Date.now() - Date.parse(group.createdAt) < 1e3 * Number(HOUR);
  const period = PERIODS2.some(({ value }) => value === requested) ? requested : isNew ? HOUR : DAY2;
  const history2 = useFetch(`${groupPath(group)}/history?sinceSeconds=${period}`, { pollMs: 6e4 }).value;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t75.parts.vms }),
      a(Choices, { name: text2.charts.period, current: period, choices: PERIODS2, choose: (period2) => setQuery({ period: period2 }) })
    ] }),
    history2?.samples ? a(CountChart, { group, history: history2, seconds: Number(period) }) : a("p", { class: "hint", children: history2 ? text2.charts.nothing : text2.footer.connecting })
  ] });
}
function CountChart({ group: { spec }, history: history2, seconds: seconds4 }) {
  const [{ samples = [], forecast = [], stepSeconds: step }, { min = 0, max = 0 }, now3] = [history2, spec, Number(history2.until)];
  const ahead = forecast.filter(({ at }) => Number(at) <= now3 + seconds4 / 2);
  const peak = [...ahead].sort((a5, b) => (b.vms ?? 0) - (a5.vms ?? 0))[0];
  const counts = (all) => all.map(({ at, vms: vms3 }) => ({ at, value: vms3 }));
  const lower = min > 0 && min < 0.85 * max ? [{ value: min, label: t75.atLeast(min) }] : [];
  return a($, { children: [
    a(
      Outlook,
      {
        label: t75.chart,
        times: [now3 - seconds4, now3, Math.max(now3, Number(ahead.at(-1)?.at ?? 0))],
        curves: [
          { name: t75.healthy, style: "measured", points: counts(samples), step, stairs: true },
          { name: t75.needed, style: "compared", points: samples.flatMap(({ at, needed }) => needed === void 0 ? [] : { at, value: needed }), step },
          { name: t75.expected, style: "ahead", points: counts(ahead), stairs: true }
        ],
        levels: [{ value: max, label: t75.atMost(max) }, ...lower],
        format: decimal
      }
    ),
    peak && a("p", { children: t75.peak(Math.ceil(peak.vms ?? 0), clockTime(1e3 * Math.max(now3, Number(peak.at)))) })
  ] });
}
function Why({ group }) {
  const why3 = useFetch(`${groupPath(group)}:explain`, { kinds: ["vm group"], pollMs: LIVE.pollMs }).value;
  const title3 = t75.why((why3 ?? group).desired ?? 0);
  return a("section", { children: [
    a("h2", { children: title3 }),
    a("table", { class: "plain reasons", "aria-label": title3, children: [
      a("thead", { children: a("tr", { children: [
        a("th", { class: "number", children: t75.parts.vms }),
        a("th", { children: t75.source }),
        a("th", { children: t75.because })
      ] }) }),
      a("tbody", { children: why3?.reasons?.map(({ source, count: vms3, message, decisive }) => a("tr", { class: decisive ? "chosen" : "", children: [
        a("td", { class: "number", children: vms3 === void 0 ? "–" : count(vms3) }),
        a("td", { children: decisive ? a("b", { children: `${t75.sources[source]} ${t75.decides}` }) : t75.sources[source] }),
        a("td", { children: message })
      ] }, source)) })
    ] }),
    why3?.notes?.map((note) => a("p", { class: "older", children: `${formatMessage(note)}.` }, note)),
    a("p", { class: "hint older", children: t75.whyHint })
  ] });
}
function Activities({ group: { activities }, most }) {
  if (!activities) return a("p", { class: "hint", children: t75.noChanges });
  return a("ol", { class: "events", children: activities.slice(0, most).map(({ at, message, failure }, index) => a("li", { children: [
    a(Time, { at }),
    a("div", { children: [
      message,
      " ",
      failure && a(State, { state: "rolled_back", word: t75.failure })
    ] })
  ] }, index)) });
}

// src/pages/groups/detail.tsx
var t76 = text2.groups;
var a4 = text2.groupActions;
var TABS = { summary: Summary2, vms: Members, template: Template, history: Activities };
var TAB_IDS = Object.keys(TABS);
function GroupPage({ names: [project = "", name = "", part] }) {
  const { value: group, error } = useFetch(groupPath({ project, name }), { ...LIVE, showsError: true });
  const within = [text2.pages.groups ?? "", "/groups"];
  if (!group) return a(Heading, { title: name, within, children: placeholderText(error, t76.missing(project)) });
  const { state: state3, summary: summary3, counts, spec, manualCount, manualUntil = "", costMicrosPerHour } = group;
  const current = TAB_IDS.find((id2) => id2 === part) ?? "summary";
  const View2 = TABS[current];
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("operator") && a(Actions2, { group }), children: [
      a(State, { state: ICONS3[state3], word: t76.status(counts.vms ?? 0, summary3) }),
      a("span", { children: manualCount === void 0 ? t76.between(spec.min ?? 0, spec.max ?? 0) : a4.manual(manualCount, clockTime(Date.parse(manualUntil))) }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project}`, children: project })
      ] }),
      costMicrosPerHour && a("span", { children: text2.overview.month(perMonth(costMicrosPerHour)) })
    ] }),
    a(Problems2, { groups: [group] }),
    a(Tabs, { label: name, base: groupPage(project, name), tabs: TAB_IDS.map((id2) => [id2, t76.parts[id2]]), current }),
    a(View2, { group })
  ] });
}
var Actions2 = ({ group }) => a($, { children: [
  button2(a4.scale, () => setCount(group)),
  button2(a4.template, () => newTemplate(group)),
  button2(text2.vmActions.verbs[group.paused ? "resume" : "pause"], () => togglePause(group)),
  button2(text2.vm.change, () => changeGroup(group)),
  a("button", { type: "button", class: "danger-text", onClick: () => deleteGroup(group), children: text2.form.delete })
] });
var factsOf = (groups3) => flat(groups3).filter(({ value }) => value).map((field) => [field.label, field.name === "userData" ? text2.vm.yes : shown(field)]);
function Template({ group }) {
  return a("div", { class: "two", children: [
    a("section", { children: [
      a("h2", { children: `${t76.parts.template}, ${t76.version(group.templateVersion ?? 0)}` }),
      a(Facts, { of: factsOf(templateGroups(group.spec.template)) }),
      a(Command, { line: groupCommand("get", group) })
    ] }),
    a("section", { children: [
      a("h2", { children: t76.rules }),
      a(Facts, { of: [...factsOf(ruleGroups(group.spec)), [text2.vm.dnsName, group.dnsName]] })
    ] })
  ] });
}

// src/pages/groups/page.tsx
var t77 = text2.groups;
var c6 = text2.columns;
var TITLE8 = text2.pages.groups ?? "";
var NAMES5 = { project: "project", state: "state" };
var VIEWS = [["", t77.views.all], ["state:growing,shrinking,replacing", t77.views.changing], ["state:short", t77.views.short]];
function follows({ spec: { target = "", schedule = [], min = 0 } }) {
  const [kind, value = ""] = target.split("=");
  const load = kind && (kind === "cpu" ? t77.cpuAt(percent(Number(value), 100)) : t77.loadOf(value));
  return [load, ...schedule].filter(Boolean).join(", ") || t77.always(min);
}
var template = ({ spec: { template: template2 } }) => [template2.image, text2.forecast.cpus(count(template2.vcpus)), mib(template2.memoryMib)].join(", ");
var titled3 = (words2) => a("span", { title: words2, children: words2 });
var size3 = ({ counts: { healthy: vms3 = 0 }, desired = 0, spec: { min = 0, max = 0 } }) => a("span", { class: "group-size", children: [
  a("b", { children: count(vms3) }),
  a("span", { class: "wide", children: [
    a(Bar, { neutral: true, share: vms3 / (max || 1) }),
    a("i", { style: { left: `${100 * min / (max || 1)}%` } })
  ] }),
  a("small", { children: t77.bounds(min, max) + (desired === vms3 ? "" : t77.desired(desired)) })
] });
var COLUMNS14 = [
  { id: "name", name: c6.name, share: 1.1, sortKey: ({ name }) => name, cell: ({ project, name }) => a("a", { href: groupPage(project, name), children: name }) },
  { id: "project", name: c6.project, share: 0.8, wide: true, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "vms", name: t77.healthyVms, share: 2.1, descending: true, sortKey: ({ counts }) => counts.healthy ?? 0, cell: size3 },
  { id: "follows", name: t77.follows, share: 1.4, wide: true, cell: (row) => titled3(follows(row)) },
  { id: "now", name: t77.now, wide: true, cell: ({ load, spec }) => load !== void 0 && (spec.target?.startsWith("cpu") ? a(CpuUse, { share: load / 100 }) : decimal(load)) },
  { id: "template", name: t77.parts.template, share: 2.6, wide: true, sortKey: template, cell: (row) => titled3(template(row)) },
  { id: "cost", name: c6.month, share: 0.9, wide: true, number: true, descending: true, sortKey: (row) => Number(row.costMicrosPerHour ?? -1), cell: (row) => row.costMicrosPerHour && perMonth(row.costMicrosPerHour) },
  { id: "state", name: c6.state, share: 1.6, sortKey: ({ state: state3 }) => state3, cell: ({ state: state3, summary: summary3 }) => a(State, { state: ICONS3[state3], word: summary3 }) }
];
function matching3(all, filter) {
  const parts = parse(filter);
  return all.filter((row) => matchesFilter(parts, { words: [row.name, row.project, row.summary, row.spec.template.image].join(" ").toLowerCase(), fields: { project: row.project, state: row.state } }));
}
function VmGroups() {
  const fetched = useList(listPath("-", "vm-groups"), "vmGroups", LIVE.kinds, LIVE.pollMs);
  const [all, filter] = [fetched ?? [], useQuery("q")];
  const rows = matching3(all, filter);
  const selected = selector(parse(filter), NAMES5, all, rows);
  const choices = VIEWS.map(([value, name]) => ({ value, label: a($, { children: [
    name,
    " ",
    a("b", { children: count(matching3(all, value).length) })
  ] }) }));
  const create7 = hasRole("operator") && a("a", { class: "button main", "data-key": "c", href: "/groups/new", children: text2.groupActions.create });
  return a($, { children: [
    a(Heading, { title: TITLE8, actions: create7, children: fetched && t77.count(all.length, all.reduce((sum2, { counts }) => sum2 + (counts.vms ?? 0), 0)) }),
    a(Problems2, { groups: all }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t77.filter }),
      a(Choices, { name: c6.state, current: filter, choices, choose: (q) => setQuery({ q }) }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("vm-group list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: TITLE8, columns: COLUMNS14, rows, id: ({ id: id2 }) => id2, order: "name", empty: a("p", { children: !fetched ? text2.vms.loading : all.length ? text2.vms.none : t77.none }) })
  ] });
}

// src/chart/charts.tsx
var t78 = text2.charts;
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
  const zoomAround = (middle, span2) => {
    const half = Math.max(span2, SPAN_MIN) / 2;
    zoom2(Math.floor(middle - half), Math.ceil(Math.min(until2, middle + half)));
  };
  const move = (event) => {
    const at = timeAt(event);
    const nearest2 = times.reduce((a5, b) => Math.abs(b - at) < Math.abs(a5 - at) ? b : a5, -Infinity);
    point(Math.abs(nearest2 - at) <= Math.max(2 * period.step, (until2 - from) / 50) ? nearest2 : void 0);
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
        "aria-label": t78.cursor,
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
  return a("ul", { class: "time-marks", "aria-label": t78.marks, children: shown2.map(({ at, label: label3, state: state3, address: address2 }, index) => a("li", { style: { left: percent2(shareOf(period, at)) }, children: a("a", { href: address2, "aria-label": t78.mark(label3, clockTime(at * 1e3)), title: t78.mark(label3, clockTime(at * 1e3)), children: a(StateIcon, { state: state3 }) }) }, index)) });
}
function ValueTable({ charts, period: { times } }) {
  const [open2, setOpen] = s(false);
  const rows = Math.min(TABLE_ROWS, times.length);
  const starts = Array.from({ length: open2 ? rows : 0 }, (_2, row) => Math.floor(row * times.length / rows));
  const means = (values) => starts.map((start, row) => values.slice(start, starts[row + 1])).map((part) => part.reduce((a5, b) => a5 + b) / part.length);
  const columns5 = charts.map((chart) => ({ ...chart, lines: chart.lines.map((line) => ({ ...line, values: means(line.values) })) }));
  return a("details", { class: "values", onToggle: (event) => setOpen(event.currentTarget.open), children: [
    a("summary", { children: t78.asTable }),
    a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t78.meanFrom }),
        charts.map(({ label: label3 }) => a("th", { children: label3 }, label3))
      ] }) }),
      a("tbody", { children: starts.map((start, row) => a("tr", { children: [
        a("td", { children: clockTime(1e3 * (times[start] ?? 0)) }),
        columns5.map((chart) => a("td", { children: reading(chart, row) }, chart.label))
      ] }, row)) })
    ] })
  ] });
}

// src/chart/usage.tsx
var t79 = text2.charts;
var HOUR2 = "3600";
var FORECAST = { value: "forecast", label: text2.forecast.title };
var PERIODS3 = [
  [HOUR2, t79.hour, 1e4],
  ["86400", t79.day, 6e4],
  ["2592000", t79.month, 6e5]
];
var SLOW_POLL_MS = 6e4;
var PARTS_MAX = 5;
var MARKS_MAX = 40;
var rate = (value) => `${bytes(Math.round(value))}/s`;
var RESOURCES2 = [
  { label: t79.cpus, format: decimal, fields: [["cpus", ""]] },
  { label: t79.memory, format: bytes, binary: true, fields: [["memoryBytes", ""]] },
  { label: t79.disk, format: rate, binary: true, fields: [["diskReadBytesPerSecond", t79.read], ["diskWrittenBytesPerSecond", t79.written]] },
  { label: t79.network, format: rate, binary: true, fields: [["receivedBytesPerSecond", t79.received], ["sentBytesPerSecond", t79.sent]] }
];
function useSpan() {
  const [from, until2, requested] = [Number(useQuery("from")), Number(useQuery("until")), useQuery("period")];
  if (from > 0 && until2 > from && Number.isSafeInteger(from) && until2 < 2 ** 32) return { seconds: until2 - from, fixed: { from: String(from), until: String(Math.round(until2)) }, pollMs: 0 };
  const [seconds4 = HOUR2, , pollMs = 0] = PERIODS3.find(([seconds5]) => seconds5 === (requested || HOUR2)) ?? [];
  return { seconds: Number(seconds4), fixed: void 0, pollMs };
}
var startOf = ({ fixed, seconds: seconds4 }) => Number(fixed?.from ?? Math.floor(Date.now() / 1e3) - seconds4);
var zoom = (from, until2) => navigate(`${location.pathname}?${new URLSearchParams({ ...Object.fromEntries(new URLSearchParams(location.search)), from: String(from), until: String(until2) })}`);
function Periods({ current, more }) {
  const choose = (period) => {
    setQuery({ period: period === HOUR2 ? "" : period, from: "", until: "", resource: "" });
    requestAnimationFrame(() => document.activeElement === document.body && document.querySelector(".use [aria-pressed=true]")?.focus());
  };
  return a(Choices, { name: t79.period, current, choices: [...PERIODS3.map(([value, label3]) => ({ value, label: label3 })), ...more], choose });
}
function Usage({ span: { seconds: seconds4, fixed }, series, error, charts, marks, hasForecast }) {
  const until2 = Number(series?.until ?? 0);
  const times = series?.samples?.map(({ at }) => Number(at)) ?? [];
  const period = { from: Math.min(Number(fixed?.from ?? until2 - seconds4), times[0] ?? Infinity), until: until2, step: series?.stepSeconds ?? 10, times };
  const zoomed = fixed ? [{ value: "", label: t79.between(clockTime(1e3 * Number(fixed.from)), clockTime(1e3 * Number(fixed.until))) }] : [];
  return a("section", { class: "use", children: [
    a("header", { children: [
      a("h2", { children: t79.title }),
      a(Periods, { current: fixed ? "" : String(seconds4), more: hasForecast ? [FORECAST, ...zoomed] : zoomed }),
      times.length > 0 && a("small", { class: "wide", children: t79.help })
    ] }),
    times.length ? a(Charts, { charts, period, marks, zoom }) : a("p", { class: "hint", children: series ? series.silent?.length ? "" : t79.nothing : error ? errorMessage(error) : text2.footer.connecting }),
    series?.silent?.length ? a("p", { class: "hint", children: t79.silent(series.silent) }) : null
  ] });
}
function useMarks(object, span2) {
  const time2 = (seconds4) => new Date(1e3 * seconds4).toISOString();
  const query = new URLSearchParams({ object, before: "true", limit: "500", ...span2.fixed && { until: time2(Number(span2.fixed.until)) } });
  const read2 = (_2, signal) => get(`/v1/events?${query}&since=${time2(startOf(span2))}`, signal);
  const events = useFetch(`/v1/events?${query}#${span2.seconds}`, { read: read2, kinds: ["operation", "alert"], minIntervalMs: SLOW_POLL_MS, pollMs: span2.fixed ? 0 : SLOW_POLL_MS }).value?.events;
  const marks = entries(events).flatMap((entry) => {
    const { operation, alert, kind, project, name } = entry.change;
    const mark = { at: Date.parse(entry.at) / 1e3, label: describe(entry) };
    if (operation) return [{ ...mark, state: operationState(operation), address: urlPath`/operations/${operation.id}` }];
    if (alert) return alert.state === "firing" ? [{ ...mark, state: alert.severity, address: urlPath`/alerts?q=${alert.rule}` }] : [];
    return kind === "vm" ? [{ ...mark, state: "info", address: urlPath`/vms/${project}/${name}/history` }] : [];
  });
  return marks.slice(-MARKS_MAX);
}
var useShowsForecast = () => useQuery("period") === FORECAST.value;
function UsageCharts(subject) {
  if (!useShowsForecast()) return a(MeasuredUsage, { ...subject });
  return a(UsageForecast, { path: subject.path, command: subject.forecastCommand, periods: a(Periods, { current: FORECAST.value, more: [FORECAST] }) });
}
function MeasuredUsage({ path: path14, id: id2, cpus, memoryBytes }) {
  const span2 = useSpan();
  const { value, error } = useFetch(`${path14}/metrics?${new URLSearchParams(span2.fixed ?? { sinceSeconds: String(span2.seconds) })}`, { pollMs: span2.pollMs, showsError: true });
  const charts = RESOURCES2.map(({ fields: fields9, ...resource }, index) => ({
    ...resource,
    limit: [cpus, memoryBytes][index],
    lines: fields9.map(([field, name], second) => ({ name, style: second ? "second" : "first", values: value?.samples?.map((sample) => Number(sample[field] ?? 0)) ?? [] }))
  }));
  return a(Usage, { span: span2, series: value, error, charts, marks: useMarks(id2, span2), hasForecast: true });
}
function areas({ total: total2, parts = [], partCount = 0 }, valueOf) {
  const samples = total2?.samples ?? [];
  const largest = [...parts].sort((a5, b) => valueOf(b.mean) - valueOf(a5.mean)).slice(0, PARTS_MAX);
  const lines4 = largest.map(({ name, samples: own2 = [] }, index) => {
    const byTime = new Map(own2.map((sample) => [sample.at, sample]));
    return { name, style: `part-${index + 1}`, values: samples.map(({ at }) => valueOf(byTime.get(at))) };
  });
  const rest = samples.map((sample, index) => Math.max(0, lines4.reduce((left, { values }) => left - (values[index] ?? 0), valueOf(sample))));
  return partCount > lines4.length ? [...lines4, { name: t79.rest(partCount - lines4.length), style: "rest", values: rest }] : lines4;
}
function SharedUsage({ query }) {
  const span2 = useSpan();
  const path14 = `/v1/usage?${new URLSearchParams({ ...query, until: span2.fixed?.until ?? "0" })}`;
  const read2 = (_2, signal) => get(`${path14}&from=${startOf(span2)}`, signal);
  const { value = {}, error } = useFetch(`${path14}#${span2.seconds}`, { read: read2, pollMs: span2.pollMs && Math.max(span2.pollMs, SLOW_POLL_MS), showsError: true });
  const charts = RESOURCES2.map(({ fields: fields9, ...resource }) => ({ ...resource, stacked: true, lines: areas(value, (sample) => fields9.reduce((sum2, [field]) => sum2 + (sample?.[field] ?? 0), 0)) }));
  return a(Usage, { span: span2, series: value.total, error, charts });
}

// src/ui/notes.tsx
var t80 = text2.notes;
var ADDRESS = /(\bhttps?:\/\/[^\s<>"]*[^\s<>".,;:!?)\]'])/i;
function Notes({ notes, edit: edit2 }) {
  if (!notes && !edit2) return null;
  return a("section", { class: "notes", children: [
    a("header", { children: [
      a("h2", { children: t80.title }),
      edit2 && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: edit2, children: notes ? t80.edit : t80.add }) })
    ] }),
    notes && a("p", { children: notes.split(ADDRESS).map(
      (part, index) => index % 2 ? a("a", { href: part, target: "_blank", rel: "noopener noreferrer", children: part }, index) : part
    ) })
  ] });
}

// src/pages/hosts/link.tsx
var t81 = text2.hostNetwork;
var PEERS_MAX = 10;
function Link({ host }) {
  const { link: link4, networkProblem, unreachablePeers = [] } = useFetch(urlPath`/v1/hosts/${host.name}`, { kinds: ["host link"] }).value ?? host;
  const unreachable = unreachablePeers.slice(0, PEERS_MAX).map(({ host: host2, heardAt }) => a("p", { children: [
    a(HostName, { name: host2 }),
    " ",
    a("small", { children: heardAt ? [t81.lastHeard, " ", a(Time, { at: heardAt })] : t81.neverHeard })
  ] }, host2));
  return a("section", { children: [
    a("h2", { children: t81.title }),
    networkProblem && a("p", { class: "message", children: formatMessage(networkProblem) }),
    unreachable.length > 0 && a("p", { class: "message", children: t81.unreachable(unreachablePeers.length) }),
    link4 ? a(
      Facts,
      {
        of: [
          [t81.silent, unreachable.length > 0 && [unreachable, unreachablePeers.length > PEERS_MAX && text2.history.more(unreachablePeers.length - PEERS_MAX)]],
          [t81.endpoint, link4.endpoint || t81.behindNat],
          [text2.networks.mtu, link4.mtu],
          [t81.key, a("code", { children: link4.key })]
        ]
      }
    ) : a("p", { class: "hint", children: t81.none })
  ] });
}

// src/pages/hosts/unmanaged.tsx
var t82 = text.hosts;
function remove2(host, orphan, done) {
  const name = orphan.name || orphan.orphan || "";
  openDialog(
    a(
      ActionDialog,
      {
        title: t82.deleteOrphan(name),
        verb: text.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("host delete-orphan", [host, orphan.orphan], { "end-guest": orphan.running }),
        run: async () => {
          await send("DELETE", `${urlPath`/v1/hosts/${host}/orphans/${orphan.orphan}`}${orphan.running ? "?endGuest=true" : ""}`);
          done();
        },
        children: a("p", { children: t82.deleteOrphanEffect(bytes(orphan.sizeBytes)) })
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
      a("h2", { children: t82.orphans }),
      a("p", { class: "hint", children: t82.orphansHint }),
      a("table", { class: "plain", children: a("tbody", { children: orphans.map((orphan) => a("tr", { children: [
        a("td", { children: orphan.name || orphan.orphan }),
        a("td", { children: bytes(orphan.sizeBytes) }),
        a("td", { children: orphan.reason }),
        a("td", { children: hasRole("admin", "cluster") && a("button", { type: "button", class: "small danger-text", onClick: () => remove2(host.name ?? "", orphan, refetch), children: text.form.delete }) })
      ] }, orphan.orphan)) }) })
    ] }),
    foreign.length > 0 && a("section", { children: [
      a("h2", { children: t82.foreign }),
      a("p", { class: "hint", children: t82.foreignHint }),
      a("table", { class: "plain", children: a("tbody", { children: foreign.map((vm) => a("tr", { children: [
        a("td", { children: vm.name }),
        a("td", { children: a(State, { state: vm.running ? "running" : "stopped" }) })
      ] }, vm.uuid)) }) }),
      a(Command, { line: `${novacron("vm adopt", [host.name, foreign[0]?.name])} --dry-run` })
    ] })
  ] });
}

// src/pages/hosts/detail.tsx
var t83 = text2.hosts;
var o = text2.overview;
var COLUMNS15 = columnsOf(DEFAULT_COLUMNS.filter((id2) => id2 !== "host" && id2 !== "use"));
var IN_MENU = ["maintain", "test-wake", "notes", "silence"];
var HINTS2 = { restore: t83.restoreHint, check: t83.probeHint };
function HostPage({ names: [name = ""] }) {
  const host = useHostsWithAllocation().find((row) => row.name === name);
  const guests = useRows(vms).filter((vm) => vm.host === name);
  const showsForecast = useShowsForecast();
  const within = [text2.pages.hosts ?? "", "/hosts"];
  if (!host) return a(Heading, { title: name, within, children: hosts.complete ? t83.missing : text2.footer.connecting });
  const state3 = hostState(host);
  const cpus = [Number(host.usedCpuMillicores ?? 0) / 1e3, Number(host.cpuMillicores ?? 0) / 1e3];
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions3, { host }), children: [
      a(State, { state: state3 }),
      a("span", { children: t83.vms(guests.length) })
    ] }),
    t83.meaning[state3] && a("p", { class: `message ${state3 === "drained" || !isAwake(host) ? "fine" : ""}`, children: t83.meaning[state3] }),
    host.powerFailure && a("p", { class: "message", children: formatMessage(host.powerFailure) }),
    a("div", { class: showsForecast ? "" : "two", children: [
      a("div", { children: [
        host.status !== "asleep" && a(UsageCharts, { path: urlPath`/v1/hosts/${name}`, id: host.id, cpus: cpus[1], memoryBytes: Number(host.memoryMib ?? 0) * 1024 * 1024, forecastCommand: novacron("host forecast", [name]) }),
        !isZone(host) && a(Link, { host })
      ] }),
      a("div", { children: [
        a(Notes, { notes: host.description, edit: hasRole("admin", "cluster") ? () => editHostNotes(host) : void 0 }),
        a("section", { children: [
          a("h2", { children: t83.allocated }),
          a(Meter, { label: o.cpus, part: cpus[0], whole: cpus[1], caption: o.of(decimal(cpus[0]), decimal(cpus[1])) }),
          a(Meter, { label: o.memory, part: Number(host.usedMemoryMib ?? 0), whole: Number(host.memoryMib ?? 0), caption: o.of(mib(host.usedMemoryMib), mib(host.memoryMib)) }),
          a(Meter, { label: o.disk, part: Number(host.usedDiskMib ?? 0), whole: Number(host.diskMib ?? 0), caption: o.of(mib(host.usedDiskMib), mib(host.diskMib)) }),
          a(
            Facts,
            {
              of: [
                [t83.node, host.node],
                [t83.driver, host.driver],
                [t83.cpu, host.cpu],
                [t83.free, host.freeDiskMib && mib(host.freeDiskMib)],
                [text2.projects.bridges, host.bridges?.join(", ")],
                [t83.pools, host.pools?.join(", ")],
                [text2.columns.labels, Object.keys(host.labels ?? {}).length > 0 && a(Labels, { labels: host.labels })],
                [t83.fencing, t83.fencings[host.fencing ?? ""] ?? host.fencing],
                [t83.ended, host.ended && (host.ended === "guard" ? t83.guarded(guests.filter(({ spec }) => (spec?.failover || "stay") === "stay").length) : t83.endedBy[host.ended])],
                [text2.power.reason, host.powerReason],
                [t83.can, host.capabilities?.join(", ")]
              ]
            }
          ),
          a(Command, { line: novacron("host get", [name]) })
        ] })
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: text2.pages.vms }),
      a(Table, { name: text2.pages.vms ?? "", columns: COLUMNS15, menu: hasVmMenu() ? openVmMenu : void 0, rows: guests, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t83.empty }) })
    ] }),
    host.status !== "asleep" && a(Unmanaged, { host })
  ] });
}
var Actions3 = ({ host }) => a($, { children: [
  HOST_VERBS.filter((verb2) => !IN_MENU.includes(verb2.id) && !whyNot(verb2, [host])).map((verb2) => a("button", { type: "button", class: verb2.id === "confirm" ? "main" : verb2.danger ? "danger-text" : "", title: HINTS2[verb2.id], onClick: () => verb2.run([host]), children: verb2.label }, verb2.id)),
  a(MenuButton, { name: host.name, open: (at) => openHostMenu([host], at) })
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
    if (response.sha256) return { holder, files: [{ part: await partOf(disk2), sha256: response.sha256, sizeBytes }] };
  }
}
var isIsoFile = ({ name }) => /\.iso$/i.test(name);
async function partOf(disk2) {
  if (isIsoFile(disk2)) return "iso";
  return String.fromCharCode(...new Uint8Array(await disk2.slice(0, 4).arrayBuffer())) === QCOW2 ? "qcow2" : "raw";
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
var t84 = text2.images;
function AddImage() {
  const id2 = j();
  const [disk2, setDisk] = s();
  const [sent, setSent] = s();
  const end = _(new AbortController());
  y(() => () => end.current.abort(), []);
  return a(
    ActionDialog,
    {
      title: t84.add,
      verb: disk2 ? t84.upload : t84.addEmpty,
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "debian" },
        { name: "project", label: text2.columns.project, hint: t84.projectHint },
        { name: "os", label: text2.devices.os, kind: "select", options: text2.devices.systems, value: "linux" }
      ],
      command: ({ name, project, os }) => novacron("image create", [name], { ...disk2 ? { [isIsoFile(disk2) ? "iso" : "disk"]: disk2.name, os: os === "windows" && os } : { from: "debian:13" }, project }),
      run: async ({ name, project, os }) => {
        await post("/v1/images", { name, project, mutation: { validateOnly: true } });
        const uploaded = disk2 && await uploadDisk(disk2, setSent, end.current.signal);
        await change("POST", "/v1/images", { name, project, os: os === "windows" ? os : void 0, origin: disk2?.name ?? t84.empty, ...uploaded });
      },
      children: [
        a("p", { children: t84.addHint }),
        a("div", { class: "field", children: [
          a("label", { for: id2, children: t84.disk }),
          a("input", { id: id2, type: "file", "aria-describedby": `${id2}-hint`, onChange: (event) => setDisk(event.currentTarget.files?.[0]) }),
          a("p", { class: "hint", id: `${id2}-hint`, children: t84.diskHint })
        ] }),
        disk2 && sent !== void 0 && a(Meter, { label: t84.sent, part: sent, whole: disk2.size, caption: text2.overview.of(bytes(sent), bytes(disk2.size)) })
      ]
    }
  );
}

// src/pages/images/page.tsx
var t85 = text2.images;
var c7 = text2.columns;
function remove3({ id: id2, name, project }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t85.deleteTitle(name),
        verb: text2.form.delete,
        danger: true,
        confirm: name,
        command: () => novacron("image delete", [name], { project }),
        run: () => change("DELETE", urlPath`/v1/images/${id2}`),
        children: a("p", { children: t85.deleteEffect })
      }
    )
  );
}
var COLUMNS16 = [
  { id: "name", name: c7.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "project", name: c7.project, share: 1, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t85.all },
  { id: "size", name: t85.size, number: true, share: 0.8, sortKey: ({ diskMib: diskMib2 = 0 }) => diskMib2, cell: ({ diskMib: diskMib2 }) => diskMib2 ? mib(diskMib2) : "–" },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name }) => a("a", { href: `/vms?q=${encodeURIComponent(`image:${name}`)}`, children: vms3 }) },
  { id: "copies", name: t85.copies, share: 1.2, wide: true, cell: ({ holders }) => holders?.join(", ") },
  { id: "origin", name: t85.origin, share: 2.4, wide: true, cell: ({ origin }) => a("span", { class: "reason", title: origin, children: origin }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.9,
    cell: (image) => hasRole("operator", image.project ? "anywhere" : "cluster") && a("button", { type: "button", class: "small danger-text", disabled: Boolean(image.vms), title: image.vms ? t85.inUse : void 0, onClick: () => remove3(image), children: text2.form.delete })
  }
];
function Images() {
  const { value } = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image", "vm"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.images ?? []).filter((image) => matchesFilter(parts, { words: [image.name, image.project || t85.all, image.holders?.join(" "), image.origin, image.id].join(" ").toLowerCase(), fields: { project: image.project } }));
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.images ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => openDialog(a(AddImage, {})), children: t85.add })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t85.filter }),
      rows.length === value?.images?.length && a(Command, { line: novacron("image list") })
    ] }),
    a(Table, { name: text2.pages.images ?? "", columns: COLUMNS16, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: value && a("p", { children: value.images?.length ? text2.vms.none : t85.none }) })
  ] });
}

// src/act/network.tsx
var t86 = text2.networks;
var c8 = text2.conversion;
var PREVIEW_MAX = 50;
var networkPath = ({ project, name }) => urlPath`/v1/projects/${project}/networks/${name}`;
var nameField = { name: "name", label: text2.columns.name, required: true };
function projectField(projects) {
  const names = projects.map(({ name }) => name);
  return { name: "project", label: text2.columns.project, kind: "select", options: names.map((name) => [name, name]), value: names.includes("default") ? "default" : names[0] };
}
var routedField = (routed = []) => ({ name: "routed", label: t86.routed, hint: t86.routedHint, value: routed.join(" ") });
async function create4({ project, name }, spec) {
  await change("POST", urlPath`/v1/projects/${project}/networks`, { name, ...spec });
  navigate(networkPage(project, name));
}
function createNetwork(projects) {
  const spec = (v2) => ({ private: v2.private === "true", prefix: v2.prefix?.trim(), ipv6: v2.ipv6?.trim(), routed: words(v2.routed) });
  openDialog(
    a(
      ActionDialog,
      {
        title: t86.add,
        verb: t86.add,
        fields: [nameField, projectField(projects), { name: "prefix", label: t86.prefix, hint: t86.prefixHint }, { name: "private", label: t86.private, hint: t86.privateHint, kind: "check" }],
        groups: [{ id: "more", title: t86.more, fields: [{ name: "ipv6", label: t86.ipv6Prefix, hint: t86.ipv6Hint }, routedField()] }],
        command: (v2) => novacron("network create", [v2.name], { project: inProject(v2.project), ...spec(v2) }),
        run: (v2) => create4(v2, spec(v2))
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
        title: t86.addVlan,
        verb: t86.addVlan,
        fields: [
          nameField,
          projectField(projects),
          { name: "bridge", label: t86.bridge, hint: t86.bridgeHint, required: true, suggestions: bridges },
          { name: "id", label: t86.vlanId, kind: "number", required: true, path: "vlan" }
        ],
        command: (v2) => novacron("network create", [v2.name], { project: inProject(v2.project), vlan: v2.id, on: v2.bridge }),
        run: (v2) => create4(v2, { vlan: { bridge: v2.bridge?.trim(), id: Number(v2.id) } }),
        children: a("p", { children: t86.meanings.vlan })
      }
    )
  );
}
function changeNetwork(network) {
  const { name, project, routed: before = [] } = network;
  const without2 = (all, others) => all.filter((prefix) => !others.includes(prefix));
  const fields9 = ({ routed }) => [routedField(routed)];
  const path14 = networkPath(network);
  openDialog(
    a(
      ActionDialog,
      {
        title: t86.changeTitle(name),
        verb: text2.form.save,
        fields: fields9(network),
        command: ({ routed }) => novacron("network update", [name], { project: inProject(project), routed: without2(words(routed), before), "remove-routed": without2(before, words(routed)) }),
        run: saveWithMerge({ shown: network, read: () => get(path14), fields: fields9, send: ({ etag }, { routed }) => change("PATCH", path14, { routed: words(routed), etag }) })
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
    a(ActionDialog, { title: t86.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("network delete", [name], { project: inProject(project) }), run, children: a("p", { children: t86.deleteEffect }) })
  );
}
function Join({ network }) {
  const { project, name, joined: joined2 = [] } = network;
  const all = useNetworks();
  const excluded = new Set([network, ...joined2].map(keyOf));
  const others = new Map(all?.filter((other) => other.kind === "routed" && !excluded.has(keyOf(other))).map((other) => [nameIn(project, other), { project: other.project, name: other.name }]));
  if (all && !others.size) return a(ActionDialog, { title: t86.joinTitle(name), verb: t86.join, children: a("p", { children: t86.noOther }) });
  return a(
    ActionDialog,
    {
      title: t86.joinTitle(name),
      verb: t86.join,
      fields: [{ name: "other", label: t86.other, kind: "select", required: true, options: [["", text2.create.choose], ...[...others.keys()].map((other) => [other, other])] }],
      command: ({ other }) => novacron("network join", [name, other], { project: inProject(project) }),
      run: ({ other = "" }) => change("POST", `${networkPath(network)}:join`, { other: others.get(other) }),
      children: a("p", { children: t86.joinEffect })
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
        title: t86.leaveTitle(name, nameIn(project, other)),
        verb: t86.leave,
        danger: true,
        command: () => novacron("network leave", [name, nameIn(project, other)], { project: inProject(project) }),
        run: () => change("POST", `${networkPath(network)}:leave`, { other }),
        children: a("p", { children: t86.leaveEffect })
      }
    )
  );
}
function Convert({ project }) {
  const path14 = urlPath`/v1/projects/${project}/natConversion`;
  const { value, error } = useFetch(path14, { kinds: ["vm", "host"], showsError: true });
  const run = async () => follow(`${c8.verb} nat`, await change("POST", path14));
  return a(ActionDialog, { title: c8.dialog(project), verb: c8.verb, large: true, danger: true, confirm: value && project, command: () => novacron("network convert", ["nat"], { project }), run: value && run, children: [
    a("p", { children: c8.what }),
    value ? a(Preview, { conversion: value }) : a("p", { class: error === void 0 ? "hint" : "wrong", children: error === void 0 ? text2.vms.loading : errorMessage(error) })
  ] });
}
var details = ({ effect, reason: reason2, addresses, hasNetworkConfig }) => (effect === "stays" ? [reason2] : [addresses && c8.loses(addresses), hasNetworkConfig && c8.ownConfig]).filter(Boolean).join("; ");
function Preview({ conversion: { vms: vms3 = [], separatedProjectCount = 0, separatedProjects = [] } }) {
  const sorted2 = [...vms3].sort((a5, b) => Number(!a5.hasNetworkConfig) - Number(!b.hasNetworkConfig));
  const groups3 = Object.entries(c8.effects).map(([effect, title3]) => ({ effect, title: title3, same: sorted2.filter((vm) => vm.effect === effect) }));
  return a($, { children: [
    separatedProjectCount > 0 && a("p", { class: "message", children: c8.separated(separatedProjectCount, separatedProjects) }),
    !vms3.length && a("p", { children: c8.noVms }),
    groups3.filter(({ same }) => same.length).map(({ effect, title: title3, same }) => a("section", { class: "converted", children: [
      a("h3", { children: title3(same.length) }),
      a("ul", { class: "scrolled", tabIndex: 0, "aria-label": title3(same.length), children: [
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
var t87 = text2.addresses;
var path10 = ({ project, name }) => urlPath`/v1/projects/${project}/addresses/${name}`;
var poolPath = (name) => urlPath`/v1/address-pools/${name}`;
var vmField = (project, value) => ({ name: "vm", label: t87.vm, hint: t87.vmHint, value, suggestions: connectedNames(vms.list(), project) });
function createAddress(projects, pools) {
  const pool = { name: "pool", label: t87.pool, kind: "select", options: pools.map(({ name }) => [name, name]), value: pools[0]?.name };
  openDialog(
    a(
      ActionDialog,
      {
        title: t87.add,
        verb: t87.add,
        fields: [nameField, projectField(projects), pool, vmField(), { name: "ip", label: t87.ip, hint: t87.ipHint }],
        command: ({ name, project, pool: pool2, vm, ip }) => novacron("address create", [name], { project: inProject(project), pool: pool2, vm, ip }),
        run: ({ name, project, pool: pool2, vm, ip }) => change("POST", urlPath`/v1/projects/${project}/addresses`, { name, pool: pool2, vm: vm?.trim(), ip: ip?.trim() })
      }
    )
  );
}
function moveAddress(address2) {
  const { name, project, ip } = address2;
  const fields9 = ({ vm }) => [vmField(project, vm)];
  openDialog(
    a(
      ActionDialog,
      {
        title: t87.moveTitle(name),
        verb: t87.move,
        fields: fields9(address2),
        command: ({ vm }) => novacron("address update", [name], { project: inProject(project), vm, "no-vm": !vm }),
        run: saveWithMerge({ shown: address2, read: () => get(path10(address2)), fields: fields9, send: ({ etag }, { vm }) => change("PATCH", path10(address2), { vm: vm?.trim(), etag }) }),
        children: a("p", { children: t87.moveEffect(ip) })
      }
    )
  );
}
function deleteAddress(address2) {
  const { name, project, ip } = address2;
  openDialog(
    a(ActionDialog, { title: t87.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("address delete", [name], { project: inProject(project) }), run: () => change("DELETE", path10(address2)), children: a("p", { children: t87.deleteEffect(ip) }) })
  );
}
var withdrawn = (pool, typed) => Object.keys(pool?.quotas ?? {}).flatMap((project) => Object.hasOwn(fromNumberPairs(typed), project) ? [] : `${project}-`);
function setPool(pools, pool) {
  openDialog(
    a(
      ActionDialog,
      {
        title: pool ? t87.changePool(pool.name) : t87.addPool,
        verb: text2.form.save,
        fields: [
          ...pool ? [] : [nameField],
          { name: "first", label: t87.first, required: true, value: pool?.first },
          { name: "last", label: t87.last, required: true, value: pool?.last },
          { name: "quotas", label: t87.quotas, hint: t87.quotasHint, kind: "area", value: toLines(pool?.quotas), format: [NUMBER_PAIRS, t87.noQuotas] }
        ],
        command: ({ name = pool?.name, first, last, quotas }) => novacron("address pool set", [name], { range: `${first || "FIRST"}-${last || "LAST"}`, quota: [...words(quotas), ...withdrawn(pool, quotas)] }),
        run: async ({ name = pool?.name, first, last, quotas }) => {
          if (!pool && pools.some((other) => other.name === name)) throw ApiError.invalid("name", t87.poolExists);
          await change("PUT", poolPath(name), { first: first?.trim(), last: last?.trim(), quotas: fromNumberPairs(quotas) });
        },
        children: a("p", { children: t87.poolEffect })
      }
    )
  );
}
function deletePool({ name, first, last }) {
  openDialog(
    a(ActionDialog, { title: t87.deletePool(name), verb: text2.form.delete, danger: true, command: () => novacron("address pool delete", [name]), run: () => change("DELETE", poolPath(name)), children: a("p", { children: t87.rangeOf(first, last) }) })
  );
}

// src/pages/networks/head.tsx
var t88 = text2.networks;
var TITLE9 = text2.pages.networks ?? "";
var Head = ({ tab, about, actions: actions2 }) => a($, { children: [
  a(Heading, { title: TITLE9, actions: actions2, children: about }),
  a(Tabs, { label: TITLE9, base: "/networks", current: tab, tabs: Object.entries(t88.parts) })
] });

// src/pages/networks/addresses.tsx
var t89 = text2.addresses;
var c9 = text2.columns;
var TITLE10 = text2.networks.parts.addresses;
var NAMES6 = { project: "project", name: "name", pool: "pool", vm: "vm" };
var COLUMNS17 = [
  { id: "name", name: c9.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "ip", name: t89.ip, share: 1.2, sortKey: ({ ip }) => ip, cell: ({ ip }) => ip },
  { id: "vm", name: t89.vm, share: 1.4, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ project, vm }) => vm && a("a", { href: urlPath`/vms/${project}/${vm}/network`, children: vm }) },
  { id: "project", name: c9.project, wide: true, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "pool", name: t89.pool, wide: true, sortKey: ({ pool }) => pool, cell: ({ pool }) => pool },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (address2) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => moveAddress(address2), children: t89.move }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteAddress(address2), children: text2.form.delete })
    ] })
  }
];
function Addresses() {
  const [all, pools, projects] = [useAddresses(), usePools(), useProjects()];
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(({ name, ip, vm, project, pool }) => matchesFilter(parts, { words: [name, ip, vm, project, pool].join(" "), fields: { project, name, pool, vm } }));
  const selected = selector(parts, NAMES6, all ?? [], rows);
  const actions2 = hasRole("operator") && projects && pools && a("button", { type: "button", class: "main", "data-key": "c", disabled: !pools.length, title: pools.length ? void 0 : t89.needsPool, onClick: () => createAddress(projects, pools), children: t89.add });
  return a($, { children: [
    a(Head, { tab: "addresses", about: t89.what, actions: actions2 }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t89.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("address list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: TITLE10, columns: COLUMNS17, rows, id: keyOf, order: "name", empty: a("p", { children: !all ? text2.vms.loading : all.length ? text2.vms.none : t89.none }) }),
    pools && a(Pools, { pools })
  ] });
}
var toNumber = (ipv4) => ipv4.split(".").reduce((sum2, byte) => sum2 * 256 + Number(byte), 0);
var quotaLabels = ({ quotas = {} }) => Object.fromEntries(Object.entries(quotas).map(([project, quota]) => [project, String(quota)]));
var poolColumns = (pools) => [
  { id: "name", name: c9.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "range", name: t89.range, share: 2, sortKey: ({ first }) => first, cell: ({ first, last }) => t89.rangeOf(first, last) },
  { id: "used", name: t89.used, share: 0.6, number: true, wide: true, cell: ({ used: used2, first, last }) => text2.overview.of(count(used2), count(toNumber(last) - toNumber(first) + 1)) },
  { id: "quotas", name: t89.quotas, share: 2, wide: true, cell: (pool) => a(Labels, { labels: quotaLabels(pool) }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (pool) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => setPool(pools, pool), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", disabled: Boolean(pool.used), title: pool.used ? t89.poolInUse : void 0, onClick: () => deletePool(pool), children: text2.form.delete })
    ] })
  }
];
var Pools = ({ pools }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: t89.pools }),
    a(ActionGroup, { children: a(AdminButton, { label: t89.addPool, act: () => setPool(pools) }) })
  ] }),
  a(Table, { secondary: true, name: t89.pools, columns: poolColumns(pools), rows: pools, id: ({ name }) => name, order: "name", empty: a("p", { children: t89.noPools }) }),
  a(Command, { line: novacron("address pool list") })
] });

// src/pages/networks/check.tsx
var t90 = text2.connection;
var STATES3 = { yes: "done", unknown: "warning", no: "refused" };
var KINDS2 = ["vm", "host", "host link", "network", "firewall", "address", "setting"];
var POLL_MS8 = 1e4;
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
  const fields9 = [
    project,
    { name: "from", label: t90.from, hint: t90.fromHint, required: true, suggestions },
    { name: "to", label: t90.to, required: true, suggestions },
    { name: "port", label: t90.port, hint: t90.portHint },
    { name: "ipv6", label: t90.ipv6, kind: "check" }
  ];
  const values = filled(fields9, { ...asked, ...typed });
  const { value, error } = useFetch(questionPath(asked), { kinds: KINDS2, pollMs: POLL_MS8, showsError: true });
  const submit = (event) => {
    event.preventDefault();
    setQuery(Object.fromEntries(fields9.map(({ name }) => [name, values[name]?.trim() ?? ""])));
  };
  const input = (field) => a(Field, { ...field, current: values[field.name] ?? "", onChange: (value2) => setTyped((before) => ({ ...before, [field.name]: value2 })) }, field.name);
  return a($, { children: [
    a(Head, { tab: "check", about: t90.what }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: [{ id: "", title: "", fields: fields9 }], values, input }),
        a("div", { class: "buttons", children: a("button", { class: "main", children: t90.verb }) }),
        a(Command, { line: novacron("network why", [values.from, [values.to, values.port].filter(Boolean).join(":")], { project: inProject(values.project), ipv6: values.ipv6 === "true" }) })
      ] }),
      a("section", { "aria-label": t90.result, children: [
        a("div", { role: "status", children: value ? a(Sentence, { explanation: value }) : error !== void 0 && a("p", { class: "wrong", children: errorMessage(error) }) }),
        value && a(Checks, { explanation: value })
      ] })
    ] })
  ] });
}
var Sentence = ({ explanation: { answer, sentence, source, destination } }) => a("p", { class: "answer", children: [
  a(StateIcon, { state: STATES3[answer] }),
  a("span", { children: [
    t90.answers[answer],
    ": ",
    sentence,
    ".",
    source && a("small", { children: text2.history.arrow(source, destination) })
  ] })
] });
var Checks = ({ explanation: { checks = [] } }) => a("table", { class: "plain checks", "aria-label": t90.checks, children: [
  a("thead", { children: a("tr", { children: [
    a("th", { children: t90.condition }),
    a("th", { children: t90.holds }),
    a("th", { children: t90.reason })
  ] }) }),
  a("tbody", { children: checks.map(({ subject, answer, reason: reason2 }) => a("tr", { children: [
    a("td", { children: subject }),
    a("td", { children: a(State, { state: STATES3[answer], word: t90.answers[answer].toLowerCase() }) }),
    a("td", { children: reason2 })
  ] }, subject)) })
] });

// src/pages/networks/members.tsx
var t91 = text2.networks;
var c10 = text2.columns;
var membersOf = (vm) => (vm.nicAddresses ?? []).map((address2) => ({ vm, nic: address2.nic ?? 0, address: address2 }));
var link3 = ({ vm }) => a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/network`, children: vm.name });
var COLUMNS18 = [
  { id: "name", name: c10.name, share: 1.5, sortKey: ({ vm }) => vm.name, cell: link3 },
  { id: "state", name: c10.state, wide: true, sortKey: ({ vm }) => vm.phase, cell: ({ vm }) => a(State, { state: vm.phase }) },
  { id: "project", name: c10.project, wide: true, sortKey: ({ vm }) => vm.project, cell: ({ vm }) => vm.project },
  { id: "network", name: t91.network, sortKey: ({ address: address2 }) => address2?.network ?? "", cell: ({ vm, address: address2 }) => a("a", { href: networkPage(vm.project, address2?.network), children: address2?.network }) },
  { id: "ipv4", name: t91.ipv4, share: 1.2, sortKey: ({ address: address2 }) => address2?.ipv4 ?? "", cell: ({ address: address2 }) => address2?.ipv4 },
  { id: "ipv6", name: t91.ipv6, share: 2.4, wide: true, cell: ({ address: address2 }) => a("span", { title: address2?.ipv6, children: address2?.ipv6 }) },
  { id: "mac", name: t91.mac, share: 1.4, wide: true, cell: ({ vm, nic }) => vm.macs?.[nic] },
  { id: "host", name: c10.host, wide: true, sortKey: ({ vm }) => vm.host ?? "", cell: ({ vm }) => vm.host && a(HostName, { name: vm.host }) },
  { id: "labels", name: c10.labels, share: 2, wide: true, cell: ({ vm }) => a(Labels, { labels: vm.spec.labels }) }
];
var only2 = (ids2) => COLUMNS18.filter(({ id: id2 }) => ids2.split(" ").includes(id2));
var LAYOUTS = { network: only2("name state ipv4 ipv6 mac host"), vlan: only2("name state mac host labels"), open: only2("name state project network ipv4 labels") };
var Members2 = ({ name, layout, rows, empty }) => a(Table, { name, columns: LAYOUTS[layout], rows, id: ({ vm, nic }) => `${vm.id} ${nic}`, order: "name", empty: a("p", { children: empty }) });

// src/pages/networks/detail.tsx
var t92 = text2.networks;
var TITLE11 = text2.pages.vms ?? "";
function NetworkPage({ names: [project = "", name = ""] }) {
  const { value: network, error } = useFetch(networkPath({ project, name }), { kinds: ["network", "vm", "setting"], showsError: true });
  const within = [text2.pages.networks ?? "", "/networks"];
  if (!network) return a(Heading, { title: name, within, children: placeholderText(error, t92.missing(project)) });
  const { kind, vlan, prefixes: prefixes2, ipv6, routed, mtu } = network;
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("operator") && a(Actions4, { network }), children: [
      a("span", { children: t92.meanings[kind] }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project}`, children: project })
      ] })
    ] }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: text2.vm.what }),
        a(Facts, { of: [[t92.kind, vlan ? t92.vlanOn(vlan.id, vlan.bridge) : t92.kinds[kind]], [t92.ipv4, prefixes2?.join(", ")], [t92.ipv6, ipv6], [t92.routed, routed?.join(", ")], [t92.mtu, mtu]] }),
        a(Command, { line: novacron("network get", [name], { project: inProject(project) }) })
      ] }),
      kind === "routed" && a(Joined, { network })
    ] }),
    a(NetworkVms, { network })
  ] });
}
var Actions4 = ({ network }) => a($, { children: [
  a("a", { class: "button", "data-key": "c", href: urlPath`/vms/new?project=${network.project}&network=${network.name}`, children: text2.create.title }),
  !network.vlan && a("button", { type: "button", onClick: () => changeNetwork(network), children: text2.vm.change }),
  a("button", { type: "button", class: "danger-text", disabled: Boolean(network.vms?.count), title: network.vms?.count ? t92.inUse : void 0, onClick: () => deleteNetwork(network), children: text2.form.delete })
] });
function Joined({ network }) {
  const scope = session.get()?.project;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t92.joined }),
      hasRole("admin") && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => join(network), children: t92.join }) })
    ] }),
    !network.joined && a("p", { class: "hint", children: t92.notJoined }),
    a("ul", { class: "joined", children: network.joined?.map((other) => {
      const name = nameIn(network.project, other);
      return a("li", { children: [
        scope && scope !== other.project ? name : a("a", { href: networkPage(other.project, other.name), children: name }),
        hasRole("admin") && a(ActionGroup, { label: name, children: a("button", { type: "button", class: "small", onClick: () => leave(network, other), children: t92.leave }) })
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
  const total2 = network.vms?.count ?? 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: TITLE11 }),
      a("span", { class: "hint", children: vms.truncated ? text2.vms.truncated(vms.size) : text2.vms.count(filter ? new Set(rows.map(({ vm }) => vm)).size : total2, total2) })
    ] }),
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a(Members2, { name: TITLE11, layout: network.vlan ? "vlan" : "network", rows, empty: !vms.complete ? text2.vms.loading : total2 ? text2.vms.none : t92.noVms })
  ] });
}

// src/act/firewall.tsx
var t93 = text2.firewalls;
var path11 = ({ project, name }) => urlPath`/v1/projects/${project}/firewalls/${name}`;
var fields5 = ({ to, from, fromPrefixes, ports } = {}) => [
  { name: "to", label: t93.to, hint: t93.toHint, kind: "area", value: toLines(to), path: "spec.to" },
  { name: "ports", label: t93.ports, hint: t93.portsHint, value: ports?.join(" "), path: "spec.ports" },
  { name: "from", label: t93.from, kind: "area", value: toLines(from?.labels), path: "spec.from" },
  { name: "fromAll", label: t93.fromAll, kind: "check", value: from && !from.labels ? "true" : "" },
  { name: "fromPrefixes", label: t93.prefixes, hint: t93.prefixesHint, value: fromPrefixes?.join(" "), path: "spec.fromPrefixes" }
];
var isWord = (typed, word) => typed?.trim().toLowerCase() === word;
var hasSources = ({ from, fromPrefixes }) => Boolean(from || fromPrefixes?.length);
var toSpec2 = (v2) => ({
  to: fromLines(v2.to),
  from: v2.fromAll || v2.from?.trim() ? { labels: fromLines(v2.from) } : void 0,
  fromPrefixes: isWord(v2.fromPrefixes, "any") ? [] : words(v2.fromPrefixes),
  ports: isWord(v2.ports, "all") ? [] : words(v2.ports)
});
function checkedSpec(v2, old = {}) {
  const spec = toSpec2(v2);
  if (v2.fromAll && v2.from?.trim()) throw ApiError.invalid("spec.from", t93.notBoth);
  if (old.ports?.length && !v2.ports?.trim()) throw ApiError.invalid("spec.ports", t93.emptiedPorts);
  if (hasSources(old) && !hasSources(spec) && !v2.fromPrefixes?.trim()) throw ApiError.invalid("spec.from_prefixes", t93.emptiedSources);
  return spec;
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
    !vms.truncated && t93.preview(selected(spec.to), spec.from && selected(spec.from.labels))
  ] });
}
function createFirewall(projects) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t93.add,
        verb: t93.add,
        large: true,
        fields: [nameField, projectField(projects), ...fields5()],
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
        title: t93.changeTitle(name),
        verb: text2.form.save,
        large: true,
        fields: fields5(spec),
        preview: (v2) => a(Preview2, { project, spec: toSpec2(v2) }),
        command: (v2) => novacron("firewall update", [name], { project: inProject(project), ...options(v2) }),
        run: saveWithMerge({ shown: firewall, read: () => get(path11(firewall)), fields: ({ spec: spec2 }) => fields5(spec2), send: ({ etag, spec: spec2 }, v2) => change("PATCH", path11(firewall), { spec: checkedSpec(v2, spec2), etag }) }),
        children: a("p", { children: t93.changeEffect })
      }
    )
  );
}
function deleteFirewall(firewall) {
  const { name, project, spec } = firewall;
  openDialog(
    a(ActionDialog, { title: t93.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("firewall delete", [name], { project: inProject(project) }), run: () => change("DELETE", path11(firewall)), children: [
      a("p", { children: ruleText(spec) }),
      a("p", { children: t93.deleteEffect })
    ] })
  );
}

// src/pages/networks/rules.tsx
var t94 = text2.firewalls;
var RULES_MAX = 50;
var NAMES_MAX = 6;
var Rules2 = ({ firewalls }) => a($, { children: [
  a("ul", { class: "rules", "aria-label": text2.networks.parts.firewalls, children: firewalls.slice(0, RULES_MAX).map((firewall) => a(Rule, { firewall }, keyOf(firewall))) }),
  firewalls.length > RULES_MAX && a("p", { class: "hint", children: t94.more(firewalls.length - RULES_MAX) })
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
        t94.protects,
        " ",
        a(Selected3, { project, labels: spec.to, vms: protectedVms }),
        spec.from && a($, { children: [
          ` · ${t94.letsIn} `,
          a(Selected3, { project, labels: spec.from.labels, vms: sourceVms })
        ] })
      ] }),
      Boolean(unprotectedVms?.count) && a("p", { class: "hint", children: [
        a(StateIcon, { state: "warning" }),
        " ",
        t94.unprotected,
        " ",
        a(Selected3, { project, labels: spec.to, vms: unprotectedVms })
      ] })
    ] }),
    hasRole("operator") && a(ActionGroup, { label: name, children: [
      a("button", { type: "button", class: "small", onClick: () => changeFirewall(firewall), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteFirewall(firewall), children: text2.form.delete })
    ] })
  ] });
}
function Selected3({ project, labels: labels2, vms: { count: count2 = 0, names = [] } = {} }) {
  if (!count2) return a($, { children: t94.noVm });
  return a($, { children: [
    names.slice(0, NAMES_MAX).map((name, index) => [index > 0 && ", ", a("a", { href: urlPath`/vms/${project}/${name}/network`, children: name })]),
    count2 > NAMES_MAX && [` ${t94.and} `, a("a", { href: urlPath`/vms?q=${[`project:${project}`, ...pairs(labels2)].join(" ")}`, children: t94.moreVms(count2 - NAMES_MAX) })]
  ] });
}

// src/pages/networks/firewalls.tsx
var t95 = text2.firewalls;
function matches(parts, { name, project, spec, protectedVms, sourceVms }) {
  const words2 = [name, project, ruleText(spec), ...protectedVms?.names ?? [], ...sourceVms?.names ?? []];
  return matchesFilter(parts, { words: words2.join(" ").toLowerCase(), fields: { project, name }, labels: spec.to });
}
function Firewalls() {
  const [all, projects, filter] = [useFirewalls(), useProjects(), useQuery("q")];
  const parts = A(() => parse(filter), [filter]);
  const rows = (all ?? []).filter((firewall) => matches(parts, firewall));
  const selected = selector(parts, { project: "project", name: "name" }, all ?? [], rows);
  const actions2 = hasRole("operator") && projects && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createFirewall(projects), children: t95.add });
  return a($, { children: [
    a(Head, { tab: "firewalls", about: t95.what, actions: actions2 }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t95.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("firewall list"), [], { selector: selected }) })
    ] }),
    a("section", { children: [
      a("h2", { class: "unseen", children: text2.networks.parts.firewalls }),
      rows.length ? a(Rules2, { firewalls: rows }) : a("p", { class: "hint", children: !all ? text2.vms.loading : all.length ? text2.vms.none : t95.none })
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
  const isOpen3 = A(() => openTest(firewalls), [firewalls]);
  const open2 = A(() => all.filter((vm) => vm.nicAddresses && isOpen3(vm)), [all, isOpen3]);
  const shown2 = A(() => matching2(open2, parts), [open2, parts]);
  const rows = A(() => shown2.flatMap(membersOf), [shown2]);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t95.open }),
      a("span", { class: "hint", children: vms.truncated ? text2.vms.truncated(vms.size) : vms.complete && text2.vms.count(shown2.length, open2.length) })
    ] }),
    a("p", { class: "hint", children: t95.openHint }),
    a(Members2, { name: t95.open, layout: "open", rows, empty: !vms.complete ? text2.vms.loading : open2.length ? text2.vms.none : t95.noneOpen })
  ] });
}

// src/pages/networks/page.tsx
var t96 = text2.networks;
var c11 = text2.columns;
var NAMES7 = { project: "project", kind: "kind" };
var prefixes = ({ vlan, prefixes: prefixes2 = [] }) => vlan ? t96.vlanOn(vlan.id, vlan.bridge) : prefixes2.join(", ");
var joined = ({ project, joined: joined2 = [] }) => joined2.map((other) => nameIn(project, other)).join(", ");
var COLUMNS19 = [
  { id: "name", name: c11.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ project, name }) => a("a", { href: networkPage(project, name), children: name }) },
  { id: "project", name: c11.project, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "kind", name: t96.kind, share: 0.7, wide: true, sortKey: ({ kind }) => kind, cell: ({ kind }) => t96.kinds[kind] },
  { id: "prefixes", name: t96.prefixes, share: 2, sortKey: prefixes, cell: (row) => a("span", { title: prefixes(row), children: prefixes(row) }) },
  { id: "joined", name: t96.joined, share: 1.6, wide: true, cell: (row) => a("span", { title: joined(row), children: joined(row) }) },
  { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, descending: true, sortKey: ({ vms: vms3 }) => vms3?.count ?? 0, cell: ({ vms: vms3 }) => count(vms3?.count) }
];
function Networks() {
  const [all, projects] = [useNetworks(), useProjects()];
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(
    (row) => matchesFilter(parts, { words: [row.name, row.project, row.kind, prefixes(row), row.ipv6, ...row.routed ?? [], joined(row)].join(" ").toLowerCase(), fields: { project: row.project, kind: row.kind } })
  );
  const selected = selector(parts, NAMES7, all ?? [], rows);
  const actions2 = hasRole("operator") && projects && a($, { children: [
    hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => addVlan(projects), children: t96.addVlan }),
    a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createNetwork(projects), children: t96.add })
  ] });
  return a($, { children: [
    a(Head, { tab: "networks", about: t96.what, actions: actions2 }),
    a(Conversions, { projects: projects ?? [] }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t96.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("network list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: t96.parts.networks, columns: COLUMNS19, rows, id: keyOf, order: "name", empty: a("p", { children: !all ? text2.vms.loading : all.length ? text2.vms.none : t96.none }) })
  ] });
}
var isOnHostNat = ({ spec, nicAddresses = [] }) => !spec.rent && Boolean(spec.nics?.some(({ network }, position) => network === "nat" && !nicAddresses.some(({ nic = 0 }) => nic === position)));
function Conversions({ projects }) {
  const byProject = groupBy(useRows(vms).filter(isOnHostNat), ({ project }) => project);
  const isPossible = useRows(hosts).some(({ link: link4 }) => link4) || session.get()?.project;
  const found = projects.map(({ name, natSpansHosts }) => ({ name, natSpansHosts, left: byProject.get(name)?.length ?? 0 })).filter(({ natSpansHosts, left }) => isPossible && (left || !natSpansHosts));
  const tasks = found.sort((a5, b) => b.left - a5.left).slice(0, SHOWN).map(({ name, natSpansHosts, left }) => ({
    title: natSpansHosts ? text2.conversion.rest(name, left) : text2.conversion.title(name),
    level: "info",
    effect: text2.conversion.effect,
    actions: hasRole("admin") && a("button", { type: "button", onClick: () => convertNat(name), children: text2.conversion.verb })
  }));
  return a(Tasks, { tasks });
}

// src/pages/operations/turns.tsx
var t97 = text2.maintenance;
var sign = ({ step, failed }) => failed ? "failed" : step === "pending" ? "queued" : step === "done" ? "done" : "underway";
var COLUMNS20 = [
  { id: "node", name: t97.machine, cell: ({ node }) => node },
  { id: "hosts", name: text2.pages.hosts ?? "", share: 1.5, wide: true, cell: ({ hosts: hosts3 }) => hosts3?.join(", ") },
  { id: "step", name: t97.step, cell: (row) => a(State, { state: sign(row), word: row.step }) },
  { id: "message", name: text2.operations.message, share: 3, cell: ({ message }) => a("span", { class: "reason", title: message, children: message }) }
];
function Turns({ operation }) {
  const { value } = useFetch("/v1/maintenance", { kinds: ["maintenance"] });
  if (value?.operation !== operation.id) return null;
  const { turns = [], manual, status: status2 } = value;
  const drained = manual && status2 === "running" ? turns.filter(({ step }) => step === "running") : [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t97.machines }),
      drained.length > 0 && a(ActionGroup, { children: a(AdminButton, { label: t97.skip, act: () => resume(operation) }) })
    ] }),
    drained.map(({ node = "" }) => a("p", { class: "message", children: t97.reboot(node) }, node)),
    status2 === "stuck" && a("p", { class: "message", children: t97.stuck }),
    a(Table, { secondary: true, name: t97.machines, columns: COLUMNS20, rows: turns, id: ({ node = "" }) => node, rowLabel: ({ node = "" }) => node })
  ] });
}

// src/pages/operations/detail.tsx
var t98 = text.operations;
function hostOf(project, name) {
  const vm = name && vms.list().find((vm2) => vm2.name === name && vm2.project === project);
  return vm && vm.host ? a(HostName, { name: vm.host }) : null;
}
var CHILD_COLUMNS = [
  { id: "of", name: t98.of, share: 2, sortKey: ({ vm, host }) => vm || host || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  { id: "took", name: t98.took, number: true, wide: true, cell: ({ createdAt = "", endedAt }) => endedAt && formatDuration(Date.parse(endedAt) - Date.parse(createdAt)) },
  { id: "host", name: t98.nowOn, wide: true, share: 1.5, cell: ({ project, vm }) => hostOf(project, vm) },
  { id: "message", name: t98.message, share: 3, cell: (row) => a("span", { class: "reason", children: row.message }) }
];
function OperationPage({ names: [id2 = ""] }) {
  const live = useRows(operations);
  const cached = live.find((row) => row.id === id2);
  const fetched = useFetch(cached ? void 0 : urlPath`/v1/operations/${id2}`, { showsError: true });
  const operation = cached ?? fetched.value;
  const earlier = useFetch(`/v1/operations?page.pageSize=1000&page.filter=parent%3D${encodeURIComponent(id2)}`).value?.operations ?? [];
  const within = [text.pages.operations ?? "", "/operations"];
  if (!operation) return a(Heading, { title: id2, within, children: placeholderText(fetched.error, t98.missing) });
  const latest = new Map([...earlier, ...live.filter(({ parent }) => parent === id2)].map((row) => [row.id, row]));
  return a($, { children: [
    a(Heading, { title: operationName(operation), within, actions: a(OperationActions, { operation }), children: [
      a(OperationState, { operation }),
      a(Subject, { operation })
    ] }),
    a("section", { children: a(StepList, { operation }) }),
    operation.kind === "maintain" && a(Turns, { operation }),
    a(
      Facts,
      {
        of: [
          [text.columns.project, operation.project],
          [t98.class, operation.class],
          [t98.priority, operation.priority],
          [t98.failures, operation.failures],
          [t98.policy, operation.migrationPolicy],
          [t98.partOf, operation.parent && a("a", { href: urlPath`/operations/${operation.parent}`, children: operation.parent })],
          [t98.asked, a(Time, { at: operation.createdAt })],
          [t98.ended, operation.endedAt && a(Time, { at: operation.endedAt })],
          [t98.trace, operation.traceId && a("code", { children: operation.traceId })]
        ]
      }
    ),
    latest.size > 0 && a("section", { children: [
      a("h2", { children: t98.parts(latest.size) }),
      a(Table, { secondary: true, name: t98.parts(latest.size), columns: CHILD_COLUMNS, rows: [...latest.values()], id: ({ id: id3 = "" }) => id3, order: "of" })
    ] }),
    a(Command, { line: novacron("operation get", [operation.id]) })
  ] });
}

// src/pages/settings/nodes.tsx
var t99 = text2.nodes;
function transferLeader({ name = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t99.leadTitle(name),
        verb: t99.lead,
        command: () => novacron("cluster transfer-leader", [name]),
        run: async () => {
          const { leader } = await post("/v1/cluster:transferLeader", { node: name });
          showNotice(t99.leads(leader ?? name));
        },
        children: a("p", { children: t99.leadEffect })
      }
    )
  );
}
function remove4({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t99.removeTitle(name), verb: t99.remove, danger: true, confirm: name, command: () => novacron("cluster remove", [name]), run: () => change("DELETE", urlPath`/v1/cluster/nodes/${name}`), children: a("p", { children: t99.removeEffect }) })
  );
}
var isUnreachable = (node) => unreachableNodes(cluster.get()).includes(node);
var COLUMNS21 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text2.columns.state, share: 1.3, cell: (row) => isUnreachable(row) ? a(State, { state: "silent", word: row.silentMs && t99.silent(formatDuration(Number(row.silentMs))) }) : a(State, { state: nodeState(row) }) },
  { id: "behind", name: t99.behind, number: true, wide: true, cell: ({ behind }) => behind === void 0 ? "–" : count(behind) },
  { id: "disk", name: text2.overview.disk, number: true, share: 0.7, wide: true, cell: ({ diskUsedPercent }) => percent(diskUsedPercent ?? 0, 100) },
  { id: "address", name: t99.address, share: 1.5, wide: true, cell: ({ apiAddress }) => apiAddress },
  { id: "version", name: t99.version, share: 0.7, wide: true, cell: ({ version }) => version },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.6,
    cell: (row) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      row.role === "voter" && !isUnreachable(row) && a("button", { type: "button", class: "small", onClick: () => transferLeader(row), children: t99.lead }),
      row.role !== "leader" && a("button", { type: "button", class: "small danger-text", onClick: () => remove4(row), children: t99.remove })
    ] })
  }
];
function Nodes() {
  const clusterInfo = useCell(cluster);
  const undrivenHosts = (clusterInfo?.nodes ?? []).flatMap((node) => Object.entries(node.hostsNotTakenUp ?? {}).map(([host, reason2]) => t99.undrivenHost(node.name ?? "", host, reason2)));
  return a($, { children: [
    a("p", { class: "hint", children: clusterInfo?.fromLeader ? t99.tolerance(clusterInfo.losable ?? 0) : t99.leaderless }),
    undrivenHosts.map((line) => a("p", { class: "message", children: line }, line)),
    a(Table, { name: text2.settings.parts.nodes, columns: COLUMNS21, rows: clusterInfo?.nodes ?? [], id: ({ id: id2 = "" }) => id2, order: "name" }),
    a(Command, { line: novacron("cluster status") }),
    a("p", { class: "hint", children: [
      t99.backup,
      " ",
      a("a", { href: "/access", children: t99.join })
    ] }),
    a(Command, { line: novacron("cluster backup", [], { out: "novacron.backup" }) })
  ] });
}

// src/pages/settings/places.tsx
var t100 = text2.places;
var PATHS = { territory: "/v1/territories", location: "/v1/locations" };
var pathOf = (kind, name) => PATHS[kind] + urlPath`/${name}`;
var nameField2 = (kind, name) => name ? [] : [{ name: "name", label: text2.columns.name, required: true, path: kind }];
function setTerritory({ name, countries = [] }) {
  const changes2 = (v2) => {
    const typed = words(v2.countries?.toUpperCase());
    return { add: typed.filter((code) => !countries.includes(code)), remove: countries.filter((code) => !typed.includes(code)) };
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: name ? t100.changeTerritory(name) : t100.newTerritory,
        verb: text2.form.save,
        fields: [...nameField2("territory", name), { name: "countries", label: t100.countries, kind: "area", required: true, hint: t100.countriesHint, value: countries.join(" "), path: "add" }],
        command: (v2) => novacron("territory set", [name ?? v2.name], changes2(v2)),
        run: (v2) => change("POST", pathOf("territory", name ?? v2.name), changes2(v2)),
        children: name && a("p", { children: t100.territoryEffect })
      }
    )
  );
}
function setLocation({ name, at = "", address: address2 = "", roundTrips: roundTrips2 = [] }) {
  const overrides = Object.fromEntries(roundTrips2.filter(({ source }) => source === "set").map(({ from, ms = 0 }) => [from, ms]));
  const changes2 = (v2) => {
    const ms = fromNumberPairs(v2.ms);
    return { at: v2.at === at ? void 0 : v2.at, address: v2.address === address2 ? void 0 : v2.address, ms, unset: Object.keys(overrides).filter((from) => !(from in ms)) };
  };
  const command7 = (v2) => {
    const { at: at2, address: address3, unset } = changes2(v2);
    return novacron("location set", [name ?? v2.name], { at: at2 === "" ? "none" : at2, address: address3 === "" ? "none" : address3, ms: [...words(v2.ms), ...unset.map((from) => `${from}-`)] });
  };
  const fields9 = [
    ...nameField2("location", name),
    { name: "at", label: t100.at, hint: t100.atHint, value: at },
    { name: "address", label: text2.columns.address, hint: t100.addressHint, value: address2 },
    { name: "ms", label: t100.overrides, kind: "area", hint: t100.overridesHint, format: MILLISECONDS, value: toLines(overrides) }
  ];
  openDialog(a(ActionDialog, { title: name ? t100.changeLocation(name) : t100.newLocation, verb: text2.form.save, fields: fields9, command: command7, run: (v2) => change("POST", pathOf("location", name ?? v2.name), changes2(v2)) }));
}
function remove5(kind, name) {
  openDialog(
    a(ActionDialog, { title: t100.deleteTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron(`${kind} delete`, [name]), run: () => change("DELETE", pathOf(kind, name)), children: a("p", { children: t100.deleteEffect }) })
  );
}
var columns3 = (kind, set3, own2) => [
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
var TERRITORIES = columns3("territory", setTerritory, [{ id: "countries", name: t100.countries, share: 5, wide: true, cell: ({ countries }) => clipped(countries?.join(" ")) }]);
var LOCATIONS = columns3("location", setLocation, [
  { id: "at", name: t100.at, wide: true, cell: ({ at }) => at },
  { id: "address", name: text2.columns.address, share: 1.2, wide: true, cell: ({ address: address2 }) => address2 },
  { id: "trips", name: t100.roundTrips, share: 2.8, wide: true, cell: ({ roundTrips: roundTrips2 }) => clipped(roundTrips2?.map(({ from, ms = 0, source }) => t100.roundTrip(from, ms, source)).join(", ")) }
]);
function Places2() {
  const territories = useFetch(PATHS.territory, { kinds: ["territory"] }).value;
  const locations = useFetch(PATHS.location, { kinds: ["location"], pollMs: 15e3 }).value;
  return a($, { children: [
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t100.territories }),
        a(ActionGroup, { children: a(AdminButton, { label: t100.newTerritory, act: () => setTerritory({}) }) })
      ] }),
      a("p", { class: "hint", children: t100.territoriesHint }),
      a(Table, { secondary: true, name: t100.territories, columns: TERRITORIES, rows: territories?.territories ?? [], id: ({ name }) => name, empty: territories && a("p", { children: t100.noTerritories }) }),
      a(Command, { line: novacron("territory list") })
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t100.locations }),
        a(ActionGroup, { children: a(AdminButton, { label: t100.newLocation, act: () => setLocation({}) }) })
      ] }),
      a("p", { class: "hint", children: t100.locationsHint }),
      a(Table, { secondary: true, name: t100.locations, columns: LOCATIONS, rows: locations?.locations ?? [], id: ({ name }) => name, empty: locations && a("p", { children: t100.noLocations }) }),
      a(Command, { line: novacron("location list") })
    ] })
  ] });
}

// src/pages/settings/secrets.tsx
var t101 = text2.secrets;
var Lost = () => a(ActionDialog, { title: t101.recovery, verb: "", children: a("p", { class: "wrong", children: t101.lost }) });
function create5(key) {
  const first = !key.version;
  openDialog(
    a(
      ActionDialog,
      {
        title: first ? t101.create : t101.rotate,
        verb: first ? t101.create : t101.rotate,
        command: () => novacron(first ? "secret init" : "secret rotate"),
        run: async () => {
          const created = await change("POST", "/v1/data-key", { replaces: key.version ?? 0 });
          if (!created.recoveryKey) return a(Lost, {});
          return a(Secret, { title: t101.recovery, hint: t101.recoveryHint, secret: created.recoveryKey });
        },
        children: a("p", { children: first ? t101.createEffect : t101.rotateEffect })
      }
    )
  );
}
function unlock() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t101.unlock,
        verb: t101.unlock,
        fields: [{ name: "recoveryKey", label: t101.recovery, kind: "secret", required: true }],
        command: () => novacron("secret unlock"),
        run: ({ recoveryKey }) => change("POST", "/v1/data-key:unlock", { recoveryKey }),
        children: a("p", { children: t101.unlockEffect })
      }
    )
  );
}
function Secrets() {
  const { value: key, error } = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"], showsError: true });
  if (!hasRole("admin", "cluster")) return a("p", { class: "hint", children: text2.access.adminsOnly });
  if (!key) return a("p", { class: "hint", children: error ? errorMessage(error) : text2.footer.connecting });
  return a("section", { children: [
    a("p", { class: "hint", children: t101.what }),
    a(
      Facts,
      {
        of: [
          [text2.columns.state, a(State, { state: key.status })],
          [t101.version, key.version],
          [t101.count, key.secrets],
          [text2.columns.created, a(Time, { at: key.createdAt })]
        ]
      }
    ),
    a("div", { class: "actions", children: [
      key.status === "locked" && a("button", { type: "button", class: "main", onClick: unlock, children: t101.unlock }),
      key.status !== "locked" && a("button", { type: "button", onClick: () => create5(key), children: key.version ? t101.rotate : t101.create })
    ] }),
    a(Command, { line: novacron("secret status") })
  ] });
}

// src/pages/settings/page.tsx
var t102 = text2.settings;
var TABS2 = { settings: SettingList, nodes: Nodes, secrets: Secrets, places: Places2 };
var SettingsTabs = ({ current }) => a(Tabs, { label: text2.pages.settings ?? "", base: "/settings", current, tabs: [...Object.entries(t102.parts), ["policies", text2.pages.policies ?? "", "/policies"]] });
function Settings({ names: [part = "settings"] }) {
  const current = part in TABS2 ? part : "settings";
  const View2 = TABS2[current];
  return a($, { children: [
    a(Heading, { title: text2.pages.settings ?? "" }),
    a(SettingsTabs, { current }),
    a(View2, {})
  ] });
}
var PLAIN = { field: { kind: "number" }, show: count, input: String, parse: Number };
var DURATION2 = { field: { kind: "duration" }, show: formatDuration, input: durationInput, parse: toMs };
var SIZE = { field: { kind: "size" }, show: mib, input: sizeInput, parse: toMib };
var PERCENT = { field: { format: [/^\d+ ?%?$/, t102.noPercent] }, show: (value) => percent(value, 100), input: (value) => `${value}%`, parse: parseFloat };
var SWITCH = { ...PLAIN, field: { kind: "select", options: [["1", text2.merge.on], ["0", text2.merge.off]] }, show: (value) => value ? text2.merge.on : text2.merge.off };
var MODES = ["off", "advise", "apply"];
var MODE = { ...PLAIN, field: { kind: "select", options: MODES.map((mode, value) => [String(value), mode]) }, show: (value) => MODES[value] ?? "" };
function unitOf({ name, max }) {
  if (name === "rebalance") return MODE;
  if (/-ms(-|$)/.test(name)) return DURATION2;
  return name.endsWith("-mib") ? SIZE : name.endsWith("-percent") ? PERCENT : max === "1" ? SWITCH : PLAIN;
}
var readable = (setting) => unitOf(setting).show(Number(setting.value ?? 0));
var changed2 = ({ value = "0", defaultValue = "0" }) => value !== defaultValue;
function set(setting) {
  const { name, value, defaultValue, min, max } = setting;
  const unit = unitOf(setting);
  const shown2 = (value2 = "0") => unit.input(Number(value2));
  const sent = (typed = "") => typed.trim() && String(unit.parse(typed));
  const hint = unit.field.options ? t102.usual(readable({ ...setting, value: defaultValue })) : t102.bounds(shown2(min), shown2(max), shown2(defaultValue));
  openDialog(
    a(
      ActionDialog,
      {
        title: name,
        verb: text2.form.save,
        fields: [{ name: "value", label: t102.value, ...unit.field, value: shown2(value), hint }],
        command: ({ value: value2 }) => sent(value2) ? novacron("setting set", [name, sent(value2)]) : novacron("setting reset", [name]),
        run: ({ value: value2 }) => change("PUT", urlPath`/v1/settings/${name}`, sent(value2) ? { value: sent(value2) } : {}),
        children: a("p", { children: setting.meaning })
      }
    )
  );
}
var COLUMNS22 = [
  { id: "name", name: text2.columns.name, share: 1.8, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "value", name: t102.value, number: true, share: 0.9, cell: (row) => changed2(row) ? a("b", { title: t102.bounds(readable({ ...row, value: row.min }), readable({ ...row, value: row.max }), readable({ ...row, value: row.defaultValue })), children: readable(row) }) : readable(row) },
  { id: "meaning", name: t102.meaning, share: 4, wide: true, cell: ({ meaning }) => a("span", { class: "reason", title: meaning, children: meaning }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.8,
    cell: (row) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => set(row), children: text2.vm.change })
  }
];
function SettingList() {
  const { value } = useFetch("/v1/settings", { kinds: ["setting"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.settings ?? []).filter((row) => matchesFilter(parts, { words: `${row.name} ${row.meaning}`.toLowerCase(), fields: {} }));
  return a($, { children: [
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t102.filter }),
      rows.length === value?.settings?.length && a(Command, { line: novacron("setting list") })
    ] }),
    a(Table, { name: text2.pages.settings ?? "", columns: COLUMNS22, rows, id: ({ name = "" }) => name, empty: value && a("p", { children: text2.vms.none }) })
  ] });
}

// src/pages/policies/page.tsx
var t103 = text2.policies;
var fields6 = (policy) => [
  { name: "name", label: text2.columns.name, required: true, value: policy.name, path: "migrationPolicy" },
  { name: "project", label: text2.columns.project, value: policy.project, hint: t103.projectHint },
  { name: "labels", label: text2.columns.labels, kind: "area", value: toLines(policy.labels), hint: text2.create.fields.labelsHint },
  { name: "bandwidth", label: t103.bandwidth, kind: "number", value: String(policy.bandwidthMibPerSecond || ""), hint: t103.bandwidthHint, path: "bandwidthMibPerSecond" },
  { name: "downtime", label: t103.downtime, kind: "number", value: String(policy.downtimeMs || ""), hint: t103.downtimeHint, path: "downtimeMs" },
  { name: "connections", label: t103.connections, kind: "number", value: String(policy.connections || "") },
  { name: "whenSilent", label: t103.whenUnresponsive, kind: "select", options: t103.unresponsiveOptions, value: policy.whenSilent || "stay" },
  { name: "neverSlowDown", label: t103.neverSlowDown, kind: "check", value: policy.neverSlowDown ? "true" : "" }
];
var seconds2 = (ms) => ms && Math.ceil(Number(ms) / 1e3);
function set2(policy = {}) {
  openDialog(
    a(
      ActionDialog,
      {
        title: policy.name ? t103.change(policy.name) : t103.add,
        verb: text2.form.save,
        fields: fields6(policy),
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
          deadline: seconds2(policy.deadlineMs),
          "deadline-per-gib": seconds2(policy.deadlineMsPerGib)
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
function remove6({ name = "" }) {
  openDialog(
    a(ActionDialog, { title: t103.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("migration-policy delete", [name]), run: () => change("DELETE", urlPath`/v1/migration-policies/${name}`), children: a("p", { children: t103.deleteEffect }) })
  );
}
var COLUMNS23 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: t103.applies, share: 1.8, cell: ({ project, labels: labels2 }) => a($, { children: [
    project || t103.all,
    " ",
    a(Labels, { labels: labels2 })
  ] }) },
  { id: "bandwidth", name: t103.bandwidth, number: true, wide: true, cell: ({ bandwidthMibPerSecond }) => bandwidthMibPerSecond || t103.unlimited },
  { id: "downtime", name: t103.downtime, number: true, wide: true, cell: ({ downtimeMs }) => downtimeMs || 300 },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (policy) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => set2(policy), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => remove6(policy), children: text2.form.delete })
    ] })
  }
];
function Policies3() {
  const { value } = useFetch("/v1/migration-policies?page.pageSize=1000", { kinds: ["migration policy"] });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.policies ?? "",
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => set2(), children: t103.add }),
        children: t103.what
      }
    ),
    a(SettingsTabs, { current: "policies" }),
    a(Table, { name: text2.pages.policies ?? "", columns: COLUMNS23, rows: value?.migrationPolicies ?? [], id: ({ name = "" }) => name, order: "name", empty: value && a("p", { children: t103.none }) }),
    a(Command, { line: novacron("migration-policy list") })
  ] });
}

// src/pages/volumes/tabs.tsx
var StorageTabs = ({ current }) => session.get()?.project ? null : a(Tabs, { label: text.pages.storage ?? "", base: "/volumes", current, tabs: ["volumes", "pools"].map((id2) => [id2, text.pages[id2] ?? "", `/${id2}`]) });

// src/pages/pools/page.tsx
var t104 = text2.pools;
var used = ({ sizeMib = "0", freeMib }) => freeMib === void 0 || !Number(sizeMib) ? void 0 : 1 - Number(freeMib) / Number(sizeMib);
var Used = ({ share: share3 }) => share3 === void 0 ? a($, { children: "–" }) : a("span", { class: "full-of", children: [
  a(Bar, { share: share3 }),
  a("span", { children: percent(share3, 1) })
] });
var columns4 = (guests) => [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "kind", name: t104.kind, sortKey: ({ kind = "" }) => kind, cell: ({ kind = "", silentFor }) => silentFor?.length ? a("span", { class: "reason", children: t104.silent(silentFor) }) : t104.kinds[kind] ?? kind },
  { id: "used", name: t104.used, sortKey: (pool) => used(pool) ?? 0, cell: (pool) => a(Used, { share: used(pool) }) },
  { id: "free", name: t104.free, number: true, sortKey: ({ freeMib = "0" }) => Number(freeMib), cell: ({ freeMib }) => freeMib ? mib(freeMib) : "–" },
  { id: "size", name: t104.size, number: true, wide: true, sortKey: ({ sizeMib = "0" }) => Number(sizeMib), cell: ({ sizeMib }) => sizeMib ? mib(sizeMib) : "–" },
  { id: "booked", name: t104.allocated, number: true, wide: true, sortKey: ({ bookedMib = "0" }) => Number(bookedMib), cell: ({ bookedMib }) => a("span", { title: t104.allocatedHint, children: mib(bookedMib) }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ name }) => guests.get(name) ?? 0, cell: ({ name }) => guests.get(name) ?? 0 },
  {
    id: "hosts",
    name: t104.reached,
    share: 3,
    wide: true,
    sortKey: ({ hosts: hosts3 = [] }) => hosts3.length,
    cell: ({ hosts: hosts3 = [] }) => a("span", { class: "reason", title: hosts3.join(", "), children: [
      t104.hosts(hosts3.length),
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
    a(Heading, { title: text2.pages.pools ?? "", children: t104.what }),
    a(StorageTabs, { current: "pools" }),
    a(Table, { name: text2.pages.pools ?? "", columns: columns4(guests), rows: value?.pools ?? [], id: ({ id: id2 }) => id2, order: "name", empty: value && a("p", { children: t104.none }) }),
    a(Command, { line: novacron("pool list") })
  ] });
}

// src/pages/projects/limits.tsx
var t105 = text2.projects;
var size4 = (typed = "") => typed.trim() ? String(toMib(typed)) : void 0;
var price = (micros3) => Number(micros3 ?? 0) ? String(Number(micros3) / 1e6) : "";
var micros = (price2 = "") => String(Math.round(Number(price2) * 1e6));
var fields7 = ({ quota = {}, offers: offers2 = {}, isolated, requiresEncryption, budget, costLabel }) => [
  { name: "vms", label: text2.pages.vms ?? "", kind: "number", value: quota.vms },
  { name: "vcpus", label: text2.columns.cpus, kind: "number", value: quota.vcpus },
  { name: "memory", label: text2.columns.memory, kind: "size", value: quota.memoryMib && sizeInput(quota.memoryMib), path: "memoryMib" },
  { name: "disk", label: text2.overview.disk, kind: "size", value: quota.diskMib && sizeInput(quota.diskMib), path: "diskMib" },
  { name: "operations", label: text2.pages.operations ?? "", kind: "number", value: quota.operations },
  budgetField(budget),
  { name: "costLabel", label: text2.budgets.label, value: costLabel, hint: text2.budgets.labelHint },
  { name: "bridges", label: t105.bridges, value: offers2.bridges?.join(" "), hint: t105.wordsHint },
  { name: "pools", label: text2.pages.pools ?? "", value: offers2.pools?.join(" ") },
  { name: "hostLabels", label: t105.hostLabels, value: offers2.hostLabels?.join(" ") },
  { name: "isolated", label: t105.isolated, kind: "check", value: isolated ? "true" : "" },
  { name: "requiresEncryption", label: t105.requiresEncryption, kind: "check", value: requiresEncryption ? "true" : "" }
];
var rentFields = (providers, { offers: offers2 = {} }) => providers.flatMap((provider) => {
  const offer = offers2.providers?.find((offer2) => offer2.provider === provider);
  return [
    { name: `vm ${provider}`, label: t105.rentVm(provider), kind: "price", value: price(offer?.vmPriceMaxMicrosPerHour) },
    { name: `all ${provider}`, label: t105.rentAll(provider), kind: "price", value: price(offer?.priceMaxMicrosPerHour) }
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
var encryptionChange = ({ requiresEncryption = false }, v2) => v2.requiresEncryption === "true" === requiresEncryption ? void 0 : !requiresEncryption;
function update4(providers, project, v2) {
  const { budget, costLabel } = costChanges(project, v2);
  return change("PATCH", urlPath`/v1/projects/${project.name}`, {
    budget: budget === void 0 ? void 0 : { budgetMicros: toMicros(budget) },
    costLabel,
    etag: project.etag,
    isolated: v2.isolated === "true",
    requiresEncryption: encryptionChange(project, v2),
    quota: { vms: v2.vms || void 0, vcpus: v2.vcpus || void 0, memoryMib: size4(v2.memory), diskMib: size4(v2.disk), operations: v2.operations || void 0 },
    offers: { bridges: words(v2.bridges), pools: words(v2.pools), hostLabels: words(v2.hostLabels), providers: rents(providers, v2) }
  });
}
function Limits({ project, providers }) {
  const name = project.name ?? "";
  const [save2] = s(
    () => saveWithMerge({
      shown: project,
      read: () => get(urlPath`/v1/projects/${name}`),
      fields: (row) => [...fields7(row), ...rentFields(providers, row)],
      send: (row, values) => update4(providers, row, values)
    })
  );
  return a(
    ActionDialog,
    {
      title: t105.limitsTitle(name),
      verb: text2.form.save,
      fields: fields7(project),
      groups: providers.length ? [{ id: "rent", title: t105.renting, fields: rentFields(providers, project) }] : [],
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
        isolated: String(v2.isolated === "true"),
        "require-encryption": encryptionChange(project, v2)?.toString()
      }),
      run: save2,
      children: a("p", { children: t105.emptyHint })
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
var t106 = text2.locks;
function release({ name = "", project, fence, owner = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t106.releaseTitle(name),
        verb: t106.release,
        danger: true,
        command: () => novacron("lock release", [name, fence], { project: inProject(project) }),
        run: () => change("POST", urlPath`/v1/projects/${project}/locks/${name}` + ":release", { fence }),
        children: a("p", { children: t106.releaseEffect(owner) })
      }
    )
  );
}
var COLUMNS24 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "owner", name: t106.owner, sortKey: ({ owner = "" }) => owner, cell: ({ owner }) => owner },
  { id: "left", name: t106.left, cell: ({ leftMs }) => formatDuration(Number(leftMs ?? 0)) },
  { id: "waiters", name: t106.waiters, wide: true, cell: ({ waiters }) => waiters?.join(", ") },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (lock) => hasRole("operator") && a("button", { type: "button", class: "small danger-text", onClick: () => release(lock), children: t106.release })
  }
];
function Locks({ project }) {
  const locks = useFetch(urlPath`/v1/projects/${project}/locks` + "?page.pageSize=1000", { kinds: ["lock"] }).value?.locks ?? [];
  if (!locks.length) return null;
  return a("section", { children: [
    a("h2", { children: t106.title }),
    a(Table, { secondary: true, name: t106.title, columns: COLUMNS24, rows: locks, id: ({ name = "" }) => name, order: "name" })
  ] });
}

// src/pages/projects/detail.tsx
var t107 = text2.projects;
var KINDS3 = [
  ["vms", text2.pages.vms ?? "", count],
  ["vcpus", text2.columns.cpus, count],
  ["memoryMib", text2.columns.memory, mib],
  ["diskMib", text2.overview.disk, mib],
  ["operations", text2.pages.operations ?? "", count]
];
function remove7(name) {
  const run = async () => {
    await change("DELETE", urlPath`/v1/projects/${name}`);
    navigate("/projects");
  };
  openDialog(
    a(ActionDialog, { title: t107.delete(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("project delete", [name]), run, children: a("p", { children: t107.deleteEffect }) })
  );
}
function ProjectPage({ names: [name = ""] }) {
  const { value: project, error } = useFetch(urlPath`/v1/projects/${name}`, { kinds: ["project", "vm"], pollMs: 6e4, showsError: true });
  const members = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"] });
  const within = [text2.pages.projects ?? "", "/projects"];
  if (!project) return a(Heading, { title: name, within, children: placeholderText(error, t107.missing) });
  const { usage = {}, quota = {}, offers: offers2 = {} } = project;
  const own2 = (members.value?.credentials ?? []).filter((credential) => credential.project === name);
  const actions2 = hasRole("admin", "cluster") && a($, { children: [
    a("button", { type: "button", onClick: () => changeLimits(project), children: t107.limits }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(project.vms), title: project.vms ? t107.notEmpty : void 0, onClick: () => remove7(name), children: text2.form.delete })
  ] });
  return a($, { children: [
    a(Heading, { title: name, within, actions: actions2, children: a("a", { href: `/vms?q=${encodeURIComponent(`project:${name}`)}`, children: text2.hosts.vms(project.vms ?? 0) }) }),
    a(Notes, { notes: project.description, edit: hasRole("admin", "cluster") ? () => editProjectNotes(project) : void 0 }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t107.uses }),
        KINDS3.map(([field, label3, format2]) => a(Meter, { label: label3, part: Number(usage[field] ?? 0), whole: Number(quota[field] ?? 0), caption: quota[field] ? text2.overview.of(format2(usage[field]), format2(quota[field])) : t107.noLimit(format2(usage[field])) }, field))
      ] }),
      a("section", { children: [
        a("h2", { children: t107.offers }),
        a("p", { class: "hint", children: t107.offersHint }),
        a(
          Facts,
          {
            of: [
              [t107.isolated, project.isolated && text2.vm.yes],
              [t107.requiresEncryption, project.requiresEncryption && text2.vm.yes],
              [t107.bridges, offers2.bridges?.join(", ")],
              [text2.pages.pools ?? "", offers2.pools?.join(", ")],
              [t107.hostLabels, offers2.hostLabels?.join(", ")],
              [text2.pages.providers ?? "", offers2.providers?.map((offer) => t107.rent(offer.provider ?? "", perHour(offer.priceMaxMicrosPerHour))).join(", ")]
            ]
          }
        )
      ] }),
      a(BudgetSection, { budget: project.budget, costLabel: project.costLabel }),
      a(PolicySection, { project })
    ] }),
    hasRole("admin") && a("section", { children: [
      a("header", { children: [
        a("h2", { children: t107.members }),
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
var t108 = text2.projects;
var of = (used2, limit) => limit ? text2.overview.of(used2, limit) : used2;
var COLUMNS25 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name, description }) => a("a", { href: urlPath`/projects/${name}`, title: firstLine(description), children: name }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text2.columns.cpus, number: true, sortKey: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text2.columns.memory, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text2.overview.disk, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) }
];
function create6() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t108.add,
        verb: t108.add,
        fields: [{ name: "name", label: text2.columns.name, required: true }],
        command: ({ name }) => novacron("project create", [name]),
        run: ({ name }) => change("POST", "/v1/projects", { name }),
        children: a("p", { children: t108.what })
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
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: create6, children: t108.add })
      }
    ),
    a(Table, { name: text2.pages.projects ?? "", columns: COLUMNS25, rows: value?.projects ?? [], id: ({ name = "" }) => name, order: "name" }),
    a(Command, { line: novacron("project list") })
  ] });
}

// src/act/provider.tsx
var t109 = text2.providers;
var path12 = (provider) => urlPath`/v1/providers/${provider.name}`;
var micros2 = (dollars2 = "") => String(Math.round(Number(dollars2) * 1e6));
var bytes2 = (typed = "") => btoa(String.fromCharCode(...new TextEncoder().encode(typed)));
var dollars = (micros3 = "0") => String(Number(micros3) / 1e6);
var limits = ({ vcpusMax, priceMaxMicrosPerHour }) => [
  { name: "vcpusMax", label: t109.vcpusMax, kind: "number", required: true, value: vcpusMax === void 0 ? "" : String(vcpusMax) },
  { name: "priceMax", label: t109.priceMax, kind: "number", required: true, value: priceMaxMicrosPerHour && dollars(priceMaxMicrosPerHour), path: "priceMaxMicrosPerHour" }
];
var credentials = [
  { name: "credentials", label: t109.credentials, kind: "file", hint: t109.credentialsHint },
  { name: "profile", label: t109.profile, hint: t109.profileHint }
];
var command6 = (verb2, name, v2, more = {}) => novacron(`provider ${verb2}`, [name], { ...more, credentials: v2.credentials && "FILE", profile: v2.profile, "vcpus-max": v2.vcpusMax, "price-max": v2.priceMax && `${v2.priceMax}/h` });
function addProvider() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t109.add,
        verb: t109.add,
        fields: [
          { name: "name", label: text2.columns.name, required: true },
          { name: "kind", label: t109.kind, kind: "select", options: t109.kinds, value: "aws" },
          ...credentials,
          { name: "regions", label: t109.regions, hint: t109.regionsHint },
          { name: "endpoint", label: t109.endpoint, hint: t109.endpointHint },
          ...limits({})
        ],
        command: (v2) => command6("create", v2.name || "NAME", v2, { kind: v2.kind, region: v2.regions?.split(/[\s,]+/).filter(Boolean), endpoint: v2.endpoint }),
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
        children: a("p", { children: t109.addEffect })
      }
    )
  );
}
function changeProvider(provider) {
  const name = provider.name ?? "";
  const fields9 = (row) => [...limits(row), ...credentials];
  const read2 = () => get(path12(provider));
  openDialog(
    a(
      ActionDialog,
      {
        title: t109.changeTitle(name),
        verb: text2.form.save,
        fields: fields9(provider),
        command: (v2) => command6("update", name, v2),
        run: saveWithMerge({
          shown: provider,
          read: read2,
          fields: fields9,
          send: ({ etag }, v2) => change("PATCH", path12(provider), {
            etag,
            vcpusMax: Number(v2.vcpusMax),
            priceMaxMicrosPerHour: micros2(v2.priceMax),
            credentials: bytes2(v2.credentials),
            profile: v2.profile
          })
        }),
        children: a("p", { children: t109.changeEffect })
      }
    )
  );
}
function adjustPrices(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t109.adjustTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [{ name: "percent", label: t109.percent, kind: "number", required: true, value: String(provider.pricePercent ?? 0), hint: t109.percentHint }],
        command: ({ percent: percent3 }) => novacron("price adjust", [provider.name], { percent: percent3 }),
        run: ({ percent: percent3 }) => change("POST", `${path12(provider)}:adjustPrices`, { percent: Number(percent3) })
      }
    )
  );
}
function setCurrency({ code, dollarMicros }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t109.currency,
        verb: text2.form.save,
        fields: [
          { name: "code", label: t109.code, required: true, value: code, hint: t109.codeHint },
          { name: "dollar", label: t109.dollar, kind: "number", required: true, value: dollars(dollarMicros), hint: t109.dollarHint, path: "dollarMicros" }
        ],
        command: ({ code: code2, dollar }) => novacron("price currency", [code2], { dollar }),
        run: async ({ code: code2 = "", dollar }) => {
          await change("POST", "/v1/currency", { code: code2, dollarMicros: micros2(dollar) });
          setPriceCurrency(code2.toUpperCase());
        },
        children: a("p", { children: t109.currencyEffect })
      }
    )
  );
}
function setPrice(provider, { region = "", machine = "", priceMicrosPerHour }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t109.priceTitle(machine),
        verb: text2.form.save,
        fields: [{ name: "price", label: t109.price, kind: "number", value: priceMicrosPerHour && dollars(priceMicrosPerHour), hint: t109.priceHint, path: "priceMicrosPerHour" }],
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
        title: t109.mapTitle(provider.name ?? ""),
        verb: text2.form.save,
        fields: [
          { name: "image", label: text2.columns.image, required: true },
          { name: "region", label: t109.region, required: true, value: provider.zones?.[0]?.region },
          { name: "called", label: t109.called, hint: t109.calledHint }
        ],
        command: ({ image, region, called }) => novacron("provider map-image", [provider.name, image], { region, id: called || "none" }),
        run: ({ image, region, called }) => change("POST", `${path12(provider)}:mapImage`, { image, region, called })
      }
    )
  );
}
function confirmProvider(provider) {
  const name = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t109.confirmTitle(name), verb: t109.confirm, danger: true, confirm: name, command: () => novacron("provider confirm", [name]), run: () => change("POST", `${path12(provider)}:confirm`), children: a("p", { children: t109.confirmEffect }) })
  );
}
function removeProvider(provider) {
  const name = provider.name ?? "";
  const run = async () => {
    await change("DELETE", path12(provider));
    showNotice(t109.removed(name));
    navigate("/providers");
  };
  openDialog(
    a(ActionDialog, { title: t109.removeTitle(name), verb: text2.form.delete, danger: true, confirm: name, command: () => novacron("provider delete", [name]), run, children: a("p", { children: t109.removeEffect }) })
  );
}

// src/pages/providers/detail.tsx
var t110 = text2.providers;
var ZONES = [
  { id: "zone", name: t110.zone, sortKey: ({ zone = "" }) => zone, cell: ({ zone, host }) => a("a", { href: urlPath`/hosts/${host}`, children: zone }) },
  { id: "region", name: t110.region, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "state", name: text2.columns.state, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "types", name: t110.types, number: true, wide: true, cell: ({ machineTypes }) => count(machineTypes) },
  { id: "priced", name: t110.priced, wide: true, cell: ({ pricedAt }) => a(Time, { at: pricedAt }) }
];
var offers = (provider) => [
  { id: "machine", name: t110.machine, share: 1.5, sortKey: ({ machine = "" }) => machine, cell: ({ machine, arm, shared }) => a($, { children: [
    machine,
    " ",
    a("small", { children: [arm && "ARM", shared && t110.shared].filter(Boolean).join(", ") })
  ] }) },
  { id: "region", name: t110.region, wide: true, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "cpus", name: text2.columns.cpus, number: true, share: 0.7, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus }) => vcpus },
  { id: "memory", name: text2.columns.memory, number: true, sortKey: ({ memoryMib = 0 }) => memoryMib, cell: ({ memoryMib }) => mib(memoryMib) },
  { id: "cost", name: t110.hourly, number: true, share: 1.3, sortKey: ({ priceMicrosPerHour }) => Number(priceMicrosPerHour ?? 0), cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perHour(priceMicrosPerHour) : t110.unknown },
  { id: "month", name: t110.month, number: true, wide: true, cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perMonth(priceMicrosPerHour) : "" },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (offer) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setPrice(provider, offer), children: t110.setPrice })
  }
];
function ProviderPage({ names: [name = ""] }) {
  const { value: provider, error } = useFetch(urlPath`/v1/providers/${name}`, { kinds: ["provider", "region", "vm"], pollMs: 6e4, showsError: true });
  const within = [text2.pages.providers ?? "", "/providers"];
  if (!provider) return a(Heading, { title: name, within, children: placeholderText(error, t110.missing) });
  const cost2 = Number(provider.priceMicrosPerHour ?? 0);
  const limit = Number(provider.priceMaxMicrosPerHour ?? 0);
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasRole("admin", "cluster") && a(Actions5, { provider }), children: [
      a(State, { state: provider.status }),
      a("span", { children: t110.total(perHour(cost2), perMonth(cost2)) })
    ] }),
    provider.message && a("p", { class: "message", children: provider.message }),
    a("div", { class: "two", children: [
      a("div", { children: [
        a("section", { children: [
          a("h2", { children: t110.limits }),
          a(Meter, { label: t110.cost, part: cost2, whole: limit, caption: text2.overview.of(perHour(cost2), perHour(limit)) }),
          a(Meter, { label: text2.columns.cpus, part: provider.vcpus ?? 0, whole: provider.vcpusMax ?? 0, caption: text2.overview.of(count(provider.vcpus), count(provider.vcpusMax)) })
        ] }),
        a(BudgetSection, { budget: provider.budget })
      ] }),
      a("section", { children: [
        a("h2", { children: t110.account }),
        a(
          Facts,
          {
            of: [
              [t110.kind, provider.kind],
              [text2.columns.name, provider.account],
              [t110.machines, count(provider.machines)],
              [t110.foreign, provider.foreign],
              [t110.endpoint, provider.endpoint],
              [t110.percent, provider.pricePercent && `${provider.pricePercent} %`],
              [t110.entered, a(Time, { at: provider.credentialsAt })],
              [text2.pages.images ?? "", provider.images?.map(({ image, called, region }) => `${image} = ${called} (${region})`).join(", ")]
            ]
          }
        )
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: t110.zones }),
      a(Table, { secondary: true, name: t110.zones, columns: ZONES, rows: provider.zones ?? [], id: ({ host = "" }) => host, order: "zone" })
    ] }),
    a(Offers, { name }),
    a(Command, { line: novacron("provider get", [name]) })
  ] });
}
function Actions5({ provider }) {
  return a($, { children: [
    provider.status === "on_hold" && a("button", { type: "button", class: "main", onClick: () => confirmProvider(provider), children: t110.confirm }),
    a("button", { type: "button", onClick: () => changeProvider(provider), children: t110.change }),
    a("button", { type: "button", onClick: () => adjustPrices(provider), children: t110.adjust }),
    a("button", { type: "button", onClick: () => mapImage(provider), children: t110.map }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(provider.machines), title: provider.machines ? t110.inUse : void 0, onClick: () => removeProvider(provider), children: text2.form.delete })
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
      a("h2", { children: t110.offers }),
      a("label", { children: [
        text2.columns.cpus,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: vcpus, onInput: (event) => setVcpus(event.currentTarget.value) })
      ] }),
      a("label", { children: [
        t110.gib,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: gib, onInput: (event) => setGib(event.currentTarget.value) })
      ] })
    ] }),
    a(Table, { secondary: true, name: t110.offers, columns: columns5, rows: value?.offers ?? [], id: ({ region, machine }) => `${region}/${machine}`, empty: value && a("p", { children: t110.noOffers }) })
  ] });
}

// src/pages/providers/page.tsx
var t111 = text2.providers;
var cost = ({ priceMicrosPerHour = "0" }) => Number(priceMicrosPerHour);
var COLUMNS26 = [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => a("a", { href: urlPath`/providers/${name}`, children: name }) },
  { id: "state", name: text2.columns.state, sortKey: ({ status: status2 = "" }) => status2, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "kind", name: t111.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind }) => kind },
  { id: "machines", name: t111.machines, number: true, share: 0.8, sortKey: ({ machines = 0 }) => machines, cell: ({ machines }) => count(machines) },
  { id: "cpus", name: text2.columns.cpus, number: true, wide: true, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus, vcpusMax }) => text2.overview.of(count(vcpus), count(vcpusMax)) },
  { id: "cost", name: t111.cost, number: true, share: 1.2, sortKey: cost, cell: (row) => perHour(cost(row)) },
  { id: "month", name: t111.month, number: true, wide: true, cell: (row) => perMonth(cost(row)) },
  { id: "most", name: t111.most, number: true, wide: true, cell: ({ priceMaxMicrosPerHour }) => perHour(priceMaxMicrosPerHour) }
];
function Providers() {
  const { value } = useFetch("/v1/providers?page.pageSize=1000", { kinds: ["provider", "vm"] });
  const key = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"] }).value;
  const currency = useFetch("/v1/currency", { kinds: ["provider", "currency"] }).value;
  const rows = value?.providers ?? [];
  const total2 = rows.reduce((sum2, row) => sum2 + cost(row), 0);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.providers ?? "",
        actions: hasRole("admin", "cluster") && a($, { children: [
          currency && a("button", { type: "button", onClick: () => setCurrency(currency), children: [
            t111.currency,
            ": ",
            currency.code
          ] }),
          a("button", { type: "button", class: "main", "data-key": "c", onClick: addProvider, children: t111.add })
        ] }),
        children: rows.length > 0 && t111.total(perHour(total2), perMonth(total2))
      }
    ),
    key && key.status !== "ready" && a("p", { class: "message", children: [
      t111.key[key.status ?? ""],
      " ",
      a("a", { href: "/settings/secrets", children: t111.keyLink })
    ] }),
    a(Table, { name: text2.pages.providers ?? "", columns: COLUMNS26, rows, id: ({ id: id2 = "" }) => id2, order: "-cost", empty: value && a("p", { children: t111.none }) }),
    a(Command, { line: novacron("provider list") })
  ] });
}

// src/act/standby.tsx
var t112 = text2.recovery;
var path13 = (project) => urlPath`/v1/projects/${project}/standby`;
var DEFAULTS = { rpoSeconds: 900, rtoSeconds: 1800, timeoutSeconds: 300 };
var lines3 = (typed = "") => toLines(fromLines(typed)).split("\n");
var time = (name, label3, seconds4, hint) => ({ name, label: label3, hint, required: true, value: interval(seconds4), format: [/^[1-9]\d*[smhd]$/, text2.backupPolicies.noInterval] });
var fields8 = (spec, project) => [
  ...project ? [] : [{ name: "project", label: text2.columns.project, required: true }],
  { name: "to", label: t112.to, hint: t112.toHint, value: spec.to, required: true },
  time("rpoSeconds", t112.rpo, spec.rpoSeconds, t112.rpoHint),
  time("rtoSeconds", t112.rto, spec.rtoSeconds, t112.rtoHint),
  { name: "check", label: t112.allCheck, hint: t112.checkHint, value: spec.check },
  { name: "checks", label: t112.checks, hint: t112.checksHint, kind: "area", value: toLines(spec.checks) },
  time("timeoutSeconds", t112.timeout, spec.timeoutSeconds),
  { name: "rehearsals", label: t112.rehearsals, hint: t112.rehearsalsHint, value: spec.rehearsals },
  { name: "timeZone", label: text2.backupPolicies.timeZone, value: spec.timeZone },
  { name: "witness", label: t112.witness, hint: t112.witnessHint, value: spec.witness },
  { name: "networks", label: t112.networks, hint: t112.networksHint, kind: "area", value: toLines(spec.remote?.networks), path: "remote.networks" }
];
var toSpec3 = (before, v2) => ({
  ...before,
  to: v2.to,
  remote: { ...before.remote, networks: fromLines(v2.networks) },
  rpoSeconds: toMs(v2.rpoSeconds ?? "") / 1e3,
  rtoSeconds: toMs(v2.rtoSeconds ?? "") / 1e3,
  timeoutSeconds: toMs(v2.timeoutSeconds ?? "") / 1e3,
  check: v2.check,
  checks: fromLines(v2.checks),
  rehearsals: v2.rehearsals,
  timeZone: v2.timeZone,
  witness: v2.witness,
  leaseSeconds: v2.witness ? before.leaseSeconds : void 0
});
var setCommand = (project, { remote, bandwidthMibPerSecond, leaseSeconds }, v2) => novacron("standby set", [project], {
  to: v2.to,
  rpo: v2.rpoSeconds,
  rto: v2.rtoSeconds,
  check: [v2.check ?? "", ...lines3(v2.checks)],
  "check-timeout": v2.timeoutSeconds,
  rehearse: v2.rehearsals,
  "time-zone": v2.rehearsals && v2.timeZone,
  witness: v2.witness,
  lease: v2.witness && interval(leaseSeconds),
  "map-network": lines3(v2.networks),
  "map-pool": toLines(remote?.pools).split("\n"),
  keep: remote?.keepSeconds === 0 ? 0 : interval(remote?.keepSeconds),
  bandwidth: bandwidthMibPerSecond || void 0
});
function setStandby({ project, outbound, inbound } = {}) {
  const spec = outbound?.spec ?? inbound?.spec ?? DEFAULTS;
  openDialog(
    a(
      ActionDialog,
      {
        title: project && outbound ? t112.changeTitle(project) : t112.add,
        verb: text2.form.save,
        large: true,
        fields: fields8(spec, project),
        command: (values) => setCommand(project ?? values.project, spec, values),
        run: (values) => change("PUT", path13(project ?? values.project), { spec: toSpec3(spec, values) }),
        children: a("p", { children: t112.setEffect })
      }
    )
  );
}
function rehearse({ project = "" }) {
  openDialog(
    a(ActionDialog, { title: t112.rehearseTitle(project), verb: t112.rehearse, command: () => novacron("standby rehearse", [project]), run: () => change("POST", `${path13(project)}:rehearse`), children: a("p", { children: t112.rehearseEffect }) })
  );
}
function switchOver({ project = "", outbound }) {
  const site = outbound?.cluster ?? "";
  openDialog(
    a(ActionDialog, { title: `${t112.switchOver(site)}?`, verb: t112.switchOver(site), danger: true, confirm: site, command: () => novacron("standby switchover", [project]), run: () => change("POST", `${path13(project)}:switchOver`), children: a("p", { children: t112.switchOverEffect(outbound?.copies?.length ?? 0, site) }) })
  );
}
function failOver({ project = "", inbound }, loss) {
  const site = inbound?.cluster ?? "";
  openDialog(
    a(ActionDialog, { title: t112.failOverTitle(site), verb: t112.failOver, danger: true, confirm: site, command: () => novacron("standby failover", [project], { "source-is-off": true }), run: () => change("POST", `${path13(project)}:failOver`, { sourceIsOff: true }), children: a("p", { children: t112.failOverEffect(site, loss) }) })
  );
}
function cancelRun({ project = "" }) {
  openDialog(a(ActionDialog, { title: t112.cancelTitle(project), verb: t112.cancel, dismiss: t112.dismiss, command: () => novacron("standby cancel", [project]), run: () => change("POST", `${path13(project)}:cancel`) }));
}
function deleteStandby({ project = "" }) {
  openDialog(
    a(ActionDialog, { title: t112.deleteTitle(project), verb: text2.form.delete, danger: true, confirm: project, command: () => novacron("standby delete", [project]), run: () => change("DELETE", path13(project)), children: a("p", { children: t112.deleteEffect }) })
  );
}

// src/pages/recovery/tables.tsx
var t113 = text2.recovery;
var c12 = text2.columns;
var RESULT_ICONS = { running: "underway", passed: "done", failed: "failed", cancelled: "stopped" };
var seconds3 = (value = 0) => Number(value) < 60 ? `${value} s` : formatDuration(1e3 * Number(value));
function countUp({ vms: vms3 = [] }) {
  return [vms3.filter(({ state: state3 }) => state3 === "up").length, vms3.filter(({ state: state3 }) => state3 !== "stopped").length];
}
function Timeline({ vm, totalMs }) {
  if (!vm) return null;
  if (vm.state !== "up") return a("span", { title: vm.message, children: a(State, { state: vm.state === "waiting" ? "queued" : vm.state, word: vm.state }) });
  const [from = 0, until2 = 0] = [vm.startedMs, vm.upMs].map((ms) => 100 * Number(ms) / (totalMs || 1));
  return a("span", { class: "timeline", "aria-hidden": "true", children: a("span", { style: { left: `${from}%`, width: `${until2 - from}%` } }) });
}
function Copies2({ name, copies, run }) {
  const inRun = ({ vm }) => run?.vms?.find((other) => other.vm === vm);
  const upMs = (copy) => Number(inRun(copy)?.upMs ?? Infinity);
  const age2 = ({ ageSeconds, overdue, message }) => a("span", { title: message, children: [
    a(State, { state: overdue ? "warning" : "done", word: ageSeconds === void 0 ? t113.noCopy : seconds3(ageSeconds) }),
    " ",
    a("span", { class: "reason wide", children: reason(message) })
  ] });
  const columns5 = [
    { id: "name", name: c12.name, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
    { id: "age", name: t113.age, share: 2, descending: true, sortKey: ({ ageSeconds }) => Number(ageSeconds ?? Infinity), cell: age2 },
    { id: "after", name: t113.after, wide: true, cell: ({ after = [] }) => after.join(", ") },
    { id: "check", name: t113.check, share: 1.2, wide: true, cell: ({ check }) => check || t113.noCheck }
  ];
  const results = [
    { id: "timeline", name: t113.timeline, share: 1.5, wide: true, cell: (copy) => a(Timeline, { vm: inRun(copy), totalMs: Number(run?.recoveryMs ?? 0) }) },
    { id: "up", name: t113.up, number: true, sortKey: upMs, cell: (copy) => upMs(copy) < Infinity && formatDuration(upMs(copy)) }
  ];
  return a(Table, { name, columns: run ? [...columns5, ...results] : columns5, rows: copies, id: ({ vm = "" }) => vm, order: run ? "up" : "name", empty: null, secondary: true });
}
var RUN_COLUMNS = [
  { id: "when", name: t113.when, cell: ({ begunAt }) => a(Time, { at: begunAt }) },
  { id: "kind", name: t113.kind, cell: ({ kind }) => kind },
  { id: "vms", name: t113.vmsUp, wide: true, cell: (run) => t113.of(...countUp(run)) },
  { id: "took", name: t113.took, wide: true, cell: ({ recoveryMs }) => recoveryMs && formatDuration(Number(recoveryMs)) },
  { id: "result", name: t113.result, share: 3, cell: ({ result, findings = [] }) => a("span", { title: findings.join("\n"), children: [
    a(State, { state: RESULT_ICONS[result], word: result }),
    " ",
    a("span", { class: "reason wide", children: result === "failed" && findings[0] })
  ] }) }
];
var Runs = ({ runs: runs2 }) => a(Table, { name: t113.runs, columns: RUN_COLUMNS, rows: runs2, id: ({ number: number2 }) => String(number2), empty: a("p", { children: t113.noRuns }), secondary: true });

// src/pages/recovery/page.tsx
var t114 = text2.recovery;
var TITLE12 = text2.pages.recovery ?? "";
var POLL_MS9 = 5e3;
var SILENT_MS = 45e3;
var copiesOf = (side) => side?.copies ?? [];
var oldest = (side) => seconds3(Math.max(0, ...copiesOf(side).map(({ ageSeconds = 0 }) => Number(ageSeconds))));
function Recovery({ names: [project] }) {
  const all = useList("/v1/standbys?page.pageSize=1000", "standbys", ["standby"], POLL_MS9);
  const standby = all?.find((row) => row.project === project) ?? all?.[0];
  const add2 = hasRole("operator") && a("button", { type: "button", onClick: () => setStandby(), children: t114.add });
  if (!all || !standby) {
    return a($, { children: [
      a(Heading, { title: all ? t114.none : TITLE12, actions: all && add2, children: all ? a("p", { children: [
        t114.what,
        " ",
        t114.needsProvider,
        " ",
        hasRole("admin", "cluster") && a("a", { href: "/providers", children: t114.openProviders })
      ] }) : text2.footer.connecting }),
      a(Command, { line: novacron("standby list") })
    ] });
  }
  const [title3, sign2] = headline5(standby);
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign2 && a(StateIcon, { state: sign2 }),
      a(Heading, { title: title3, actions: add2, children: a("p", { children: summary2(standby) }) })
    ] }),
    all.length > 1 && a(Tabs, { label: TITLE12, base: "/recovery", current: standby.project ?? "", tabs: all.map(({ project: project2 = "" }) => [project2, project2]) }),
    a(Tasks, { label: t114.label, tasks: problems(standby) }),
    a(Inbound, { of: standby }),
    a(Outbound, { of: standby }),
    standby.inbound && a("section", { children: [
      a("h2", { children: t114.runs }),
      a(Runs, { runs: standby.runs ?? [] })
    ] }),
    a(Command, { line: novacron("standby get", [standby.project]) })
  ] });
}
function headline5(standby) {
  const { project = "", state: state3, inbound, outbound } = standby;
  const [underway, rehearsal, source] = [t114.underway[state3], lastRehearsal(standby), inbound?.cluster ?? ""];
  const overdue = [...copiesOf(inbound), ...copiesOf(outbound)].filter(({ overdue: overdue2 }) => overdue2).length;
  const silentMs = Date.now() - Date.parse(inbound?.heardAt ?? "");
  if (underway) return [underway, "underway"];
  if (copiesOf(inbound).length && silentMs > SILENT_MS) return [t114.silent(source, formatDuration(silentMs)), "critical"];
  if (overdue) return [t114.overdue(overdue), "warning"];
  if (!copiesOf(inbound).length) return copiesOf(outbound).length ? [t114.copied(project, outbound?.cluster ?? ""), "done"] : [t114.idle(project)];
  if (!rehearsal) return [t114.unproven(project), "warning"];
  return [t114.promise(source, ...countUp(rehearsal), formatDuration(Number(rehearsal.recoveryMs ?? 0))), state3 === "ok" ? "done" : "warning"];
}
function summary2(standby) {
  const isStandbySite = copiesOf(standby.inbound).length > 0;
  const side = isStandbySite ? standby.inbound : standby.outbound ?? standby.inbound;
  const rehearsedAt = lastRehearsal(standby)?.begunAt;
  const parts = [
    copiesOf(side).some(({ ageSeconds }) => ageSeconds) && t114.loss(oldest(side)),
    t114.objectives(seconds3(side?.spec.rpoSeconds), seconds3(side?.spec.rtoSeconds)),
    side?.spec.witness && standby.state !== "degraded" && t114.witnessed(side.spec.witness, seconds3(side.spec.leaseSeconds)),
    isStandbySite ? rehearsedAt && t114.rehearsed(ago(rehearsedAt)) : standby.outbound && t114.reportsThere(standby.outbound.cluster ?? "")
  ];
  return parts.filter(Boolean).join(" · ");
}
function problems({ state: state3, message, outbound }) {
  const all = [[t114.finding, state3 === "failing" && message], [t114.degraded, state3 === "degraded" && message], [t114.unreachable, outbound?.problem], [t114.rolledBack, outbound?.rolledBack]];
  return all.flatMap(([title3, why3]) => why3 ? [{ title: title3, level: "warning", effect: reason(why3), actions: null }] : []);
}
var Cancel = ({ of: of2 }) => a("button", { type: "button", onClick: () => cancelRun(of2), children: t114.cancel });
var Delete = ({ of: of2 }) => a("button", { type: "button", onClick: () => deleteStandby(of2), children: text2.form.delete });
function Inbound({ of: of2 }) {
  const { inbound, outbound, state: state3, runs: runs2 = [] } = of2;
  if (!inbound || outbound && !copiesOf(inbound).length) return null;
  const [title3, hasCopies] = [t114.here(inbound.cluster ?? ""), copiesOf(inbound).length > 0];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: title3 }),
      hasRole("operator") && a(ActionGroup, { children: [
        hasCopies && (state3 === "rehearsal" ? a(Cancel, { of: of2 }) : a("button", { type: "button", class: "primary", onClick: () => rehearse(of2), children: t114.rehearse })),
        hasCopies && a("button", { type: "button", class: "danger", onClick: () => failOver(of2, oldest(inbound)), children: t114.failOver }),
        !outbound && a(Delete, { of: of2 })
      ] })
    ] }),
    a(Copies2, { name: title3, copies: copiesOf(inbound), run: runs2[0] })
  ] });
}
function Outbound({ of: of2 }) {
  const { outbound, state: state3 } = of2;
  if (!outbound) return null;
  const site = outbound.cluster ?? "";
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t114.there(site) }),
      hasRole("operator") && a(ActionGroup, { children: [
        a("button", { type: "button", onClick: () => setStandby(of2), children: t114.change }),
        a(Delete, { of: of2 }),
        copiesOf(outbound).length > 0 && (state3 === "switchover" ? a(Cancel, { of: of2 }) : a("button", { type: "button", class: "danger", onClick: () => switchOver(of2), children: t114.switchOver(site) }))
      ] })
    ] }),
    a(Copies2, { name: t114.there(site), copies: copiesOf(outbound) })
  ] });
}

// src/nav/link.tsx
var PageLink = ({ to, children }) => isGranted(to) ? a("a", { href: to, children }) : a($, { children });

// src/pages/vm/backups.tsx
var TITLE13 = text2.pages.backups ?? "";
function VmBackups({ vm }) {
  const setup = useSetup();
  const status2 = useStatuses(vm.project, `vm=${vm.name}`)?.[0];
  const selector2 = `vm_id=${vm.id}`;
  const backups = useBackups(vm.project ?? "", selector2);
  return a($, { children: [
    status2 && status2.state !== "recent" && a(Tasks, { tasks: [aboutVm(status2, setup, true)] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: TITLE13 }),
        status2 && !vm.rental && canBackUp(status2, setup) && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => backUp(status2, setup.stores), children: text2.backupActions.backUpNow }) }),
        setup.stores?.length === 0 && a("a", { href: "/backups", children: text2.backupTasks.noStore })
      ] }),
      a(BackupTable, { name: TITLE13, backups, empty: text2.backups.none }),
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
var t115 = text2.volumes;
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
    cell: (row) => row.state === "ready" && a("span", { class: "actions", children: [
      may("restore") && a("button", { type: "button", class: "small", onClick: () => rollBack(row), children: s3.rollBack }),
      may("snapshot") && a("button", { type: "button", class: "small danger-text", onClick: () => deleteSnapshot(row), children: text2.form.delete })
    ] })
  }
];
var VOLUMES = [
  { id: "name", name: text2.columns.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: (row) => a(VolumeName, { volume: row }) },
  { id: "state", name: text2.columns.state, share: 1.2, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "size", name: t115.size, number: true, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator") && a("button", { type: "button", class: "small", onClick: () => detach(row), children: t115.detach })
  }
];
function Disks({ vm }) {
  const taken2 = useFetch(urlPath`/v1/projects/${vm.project}/vms/${vm.name}/snapshots?page.pageSize=1000`, { kinds: ["snapshot"] }).value?.snapshots ?? [];
  return a($, { children: [
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: s3.title }),
        may("snapshot") && a("button", { type: "button", class: "small", onClick: () => takeSnapshot(vm), children: s3.take })
      ] }),
      a(Table, { secondary: true, name: s3.title, columns: SNAPSHOTS, rows: taken2, id: ({ name = "" }) => name, order: "-created", empty: a("p", { children: s3.none }) }),
      a(Command, { line: novacron("snapshot list", [vm.name], { project: inProject(vm.project) }) })
    ] }),
    !hasGrant() && a(Volumes, { vm })
  ] });
}
function Volumes({ vm }) {
  const volumes = useFetch(urlPath`/v1/projects/${vm.project}/volumes?page.pageSize=1000`, { kinds: ["volume"] }).value?.volumes ?? [];
  const own2 = volumes.filter((volume) => volume.vm === vm.name);
  const free = volumes.filter((volume) => !volume.vm);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t115.title }),
      hasRole("operator") && free.length > 0 && a("button", { type: "button", class: "small", onClick: () => attach(free, [vm]), children: t115.attach })
    ] }),
    a(Table, { secondary: true, name: t115.title, columns: VOLUMES, rows: own2, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t115.noneHere }) })
  ] });
}

// src/pages/vm/guest.tsx
var t116 = text.vm;
var Guest = ({ vm: { name = "", project = "" }, to }) => {
  const address2 = `/console?${new URLSearchParams({ project, vm: name, to })}`;
  return a("section", { children: [
    a("iframe", { class: "guest", src: address2, title: t116[to] }),
    a("p", { children: a("a", { href: address2, target: "_blank", children: t116.window }) }),
    a(Command, { line: novacron(`vm ${to}`, [name], { project: inProject(project) }) })
  ] });
};
var Console = ({ vm }) => a(Guest, { vm, to: "console" });
var Screen = ({ vm }) => a(Guest, { vm, to: "screen" });

// src/pages/vm/history.tsx
var t117 = text2.history;
var EVENTS_MAX = 1e3;
var toEntry = (operation) => ({ key: operation.id, at: operation.createdAt, differences: [], change: { kind: "operation", object: operation.id, verb: operation.status, operation } });
function History({ vm }) {
  const [show, by] = [useQuery("show"), useQuery("by")];
  const events = useFetch(`/v1/events?object=${vm.id}&before=true&limit=${EVENTS_MAX}`, { kinds: ["vm", "operation", "alert"] }).value;
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const operations2 = useFetch(`/v1/operations?page.pageSize=100&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] }).value;
  const recent2 = entries(events?.events).filter(({ change: { kind, alert } }) => kind !== "alert" || alert && alert.state !== "pending");
  const older2 = (operations2?.operations ?? []).filter(({ id: id2, createdAt }) => createdAt >= vm.createdAt && !recent2.some(({ key }) => key === id2)).map(toEntry);
  const all = [...older2, ...recent2].sort((a5, b) => Date.parse(a5.at) - Date.parse(b.at));
  const authors = [...new Set(all.flatMap(({ by: by2 }) => by2 || []))].sort();
  const shown2 = all.filter((entry) => (!show || isEdit(entry) === (show === "changed")) && (!by || entry.by === by));
  const cut = events?.events?.length === EVENTS_MAX ? events.events[0]?.at : events?.keptSince;
  return a("section", { children: [
    a("div", { class: "toolbar", children: [
      a(Choices, { name: t117.kind, current: show, choices: t117.kinds.map(([value, label3]) => ({ value, label: label3 })), choose: (show2) => setQuery({ show: show2 }) }),
      a("select", { "aria-label": t117.by, value: by, onChange: (event) => setQuery({ by: event.currentTarget.value }), children: [
        a("option", { value: "", children: t117.anybody }),
        authors.map((author) => a("option", { children: author }, author))
      ] }),
      a(Command, { line: novacron("operation list", [], { selector: decodeURIComponent(filter) }) })
    ] }),
    events && operations2 && a(HistoryList, { entries: shown2, ofOne: true }),
    cut && cut > vm.createdAt && a("p", { class: "hint older", children: t117.keptSince(exactTime(cut)) })
  ] });
}

// src/pages/vm/network.tsx
var t118 = text2.vmNetwork;
var n2 = text2.networks;
function VmNetwork({ vm }) {
  const { nics = [] } = vm.spec;
  return a("div", { class: "two", children: [
    a("div", { children: [
      nics.map((nic, position) => a(NicFacts, { vm, nic, position }, position)),
      !nics.length && a("p", { class: "hint", children: t118.none }),
      a(Command, { line: novacron("vm describe", [vm.name], { project: inProject(vm.project) }) })
    ] }),
    vm.nicAddresses && !hasGrant() && a(Access2, { vm })
  ] });
}
function NicFacts({ vm, nic: { network = "", allowed: allowed3, bandwidthMbit }, position }) {
  const address2 = vm.nicAddresses?.find(({ nic = 0 }) => nic === position);
  const isHostNat = network === "nat" && !address2;
  return a("section", { children: [
    a("h2", { children: t118.nic(position + 1) }),
    address2?.restartPending && a("p", { class: "message", children: t118.restartPending }),
    a(
      Facts,
      {
        of: [
          [n2.network, isHostNat ? t118.hostNat : network.startsWith("bridge:") ? network : a(PageLink, { to: networkPage(vm.project, network), children: network })],
          [n2.ipv4, address2?.ipv4],
          [n2.ipv6, address2?.ipv6],
          [n2.prefix, address2?.prefix],
          [n2.gateway, address2?.gateway],
          [n2.mac, vm.macs?.[position]],
          [t118.allowed, allowed3?.join(", ")],
          [t118.bandwidth, bandwidthMbit && t118.mbit(bandwidthMbit)]
        ]
      }
    )
  ] });
}
function published(port) {
  const [, outer = "", inner = outer, protocol = ""] = /^(\d+)(?::(\d+))?(.*)$/.exec(port) ?? [];
  return t118.published(outer + protocol, inner + protocol);
}
function Access2({ vm }) {
  const addresses = useAddresses(vm.project);
  const external = addresses?.find((address2) => address2.vm === vm.name);
  const firewalls = useFirewalls(vm.project)?.filter(({ project, spec }) => selects(project, spec.to, vm));
  return a("div", { children: [
    a("section", { children: [
      a("h2", { children: t118.access }),
      a(
        Facts,
        {
          of: [
            [text2.vm.dnsName, vm.dnsName],
            [text2.addresses.address, external ? a("a", { href: namedIn("addresses", vm.project, external.name), children: external.ip }) : addresses && t118.nothing],
            [text2.create.fields.publish, vm.spec.publish?.map((port) => a("div", { children: published(port) }, port)) ?? t118.nothing]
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
var t119 = text2.vm;
var f3 = text2.create.fields;
var RECENT_MAX3 = 5;
function Summary3({ vm }) {
  const spec = vm.spec ?? {};
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const fetched = useFetch(`/v1/operations?page.pageSize=${RECENT_MAX3}&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] });
  const recent2 = fetched.value?.operations;
  const rules = [spec.placement?.hostLabels, spec.placement?.near, spec.placement?.apartFrom, spec.placement?.preferApartFrom].flatMap((labels2 = {}) => Object.entries(labels2));
  const forecastCommand = novacron("vm forecast", [vm.name], { project: inProject(vm.project) });
  return a("div", { class: useShowsForecast() ? "" : "two", children: [
    a(UsageCharts, { path: urlPath`/v1/projects/${vm.project}/vms/${vm.id}`, id: vm.id, cpus: spec.vcpus, memoryBytes: (spec.memoryMib ?? 0) * 1024 * 1024, forecastCommand }),
    a("div", { children: [
      a(Notes, { notes: spec.description, edit: hasRole("operator") ? () => editVmNotes(vm) : void 0 }),
      !hasGrant() && a(VmReplica, { vm }),
      a("section", { children: [
        a("h2", { children: t119.what }),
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
              [f3.encrypt, spec.encrypt && t119.yes],
              [text2.devices.firmware, text2.devices.firmwares.find(([value]) => value === spec.firmware)?.[1]],
              [text2.devices.diskBus, spec.diskBus],
              [text2.devices.tpm, spec.tpm && t119.yes],
              [text2.devices.os, spec.os === "windows" && "Windows"],
              [text2.devices.version, spec.hardwareVersion],
              [text2.devices.model, spec.cpu],
              [text2.devices.cdrom, spec.cdroms?.join(", ")],
              [text2.devices.passed, hardwareValues(spec).devices],
              [t119.addresses, vm.addresses?.join(", ")],
              [t119.dnsName, vm.dnsName],
              [f3.publish, spec.publish?.join(", ")],
              [f3.network, spec.nics?.map(({ network }, index) => `${network} ${vm.macs?.[index] ?? ""}`).join(", ")],
              [f3.labels, Object.keys(spec.labels ?? {}).length > 0 && a(Labels, { labels: spec.labels })],
              [t119.failover, text2.create.failovers.find(([value]) => value === (spec.failover || "stay"))?.[1]],
              [t119.runPolicy, text2.create.runPolicies.find(([value]) => value === (spec.runPolicy || "on_failure"))?.[1]],
              [t119.rules, rules.length > 0 && a(PageLink, { to: urlPath`/vms/${vm.project}/${vm.name}/placement`, children: rules.map(([key, value]) => `${key}=${value}`).join(", ") })],
              [f3.countries, spec.placement?.countries?.join(", ")],
              [f3.attested, spec.placement?.attested?.join(", ")],
              [f3.latency, roundTrips(spec.placement?.latencyMs)],
              [t119.protected, spec.deletionProtection && t119.yes],
              [t119.rented, vm.rental && `${vm.rental.machine}, ${perHour(vm.rental.priceMicrosPerHour)}`],
              [t119.price, vm.costMicrosPerHour && `${perHour(vm.costMicrosPerHour)}, ${text2.overview.month(monthly(vm.costMicrosPerHour))}`],
              [text2.groups.health, vm.membership && a(Health, { of: vm.membership })],
              [text2.vmSchedule.label, vm.schedule && `${vm.schedule.times} (${vm.schedule.timeZone ?? "UTC"})`],
              [t119.until, spec.until && a(Time, { at: spec.until })],
              [text2.columns.created, a(Time, { at: vm.createdAt })],
              [t119.id, a("code", { children: vm.id })]
            ]
          }
        )
      ] }),
      a("section", { children: [
        a("h2", { children: a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/history`, children: t119.recent }) }),
        a("ul", { class: "lately", children: [
          recent2?.map((operation) => a("li", { children: a(OperationLine, { operation }) }, operation.id)),
          recent2?.length === 0 && a("li", { class: "hint", children: text2.overview.nothing })
        ] })
      ] }),
      a(Command, { line: novacron("vm describe", [vm.name], { project: inProject(vm.project) }) })
    ] })
  ] });
}

// src/pages/vm/tabs.ts
var TABS3 = [
  { id: "summary", name: text.vm.summary, view: Summary3 },
  { id: "console", name: text.vm.console, view: Console, allowed: () => may("console") },
  { id: "screen", name: text.vm.screen, view: Screen, allowed: (vm) => may("console") && supports(vm, "screen") },
  { id: "disks", name: text.vm.disks, view: Disks },
  { id: "network", name: text.vm.network, view: VmNetwork },
  { id: "backups", name: text.pages.backups ?? "", view: VmBackups },
  { id: "placement", name: text.vm.placement, view: Placement, allowed: seesCluster },
  { id: "history", name: text.vm.history, view: History }
];

// src/pages/vm/page.tsx
var t120 = text2.vm;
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
  if (!vm) return a(Heading, { title: name, within, children: placeholderText(fetched.error, t120.missing(project)) });
  const parts = TABS3.filter(({ allowed: allowed3 }) => allowed3?.(vm) ?? true);
  const current = parts.find(({ id: id2 }) => id2 === part) ?? parts[0];
  const View2 = current?.view;
  return a($, { children: [
    a(Heading, { title: name, within, actions: hasVmMenu() && a(Actions6, { vm }), children: [
      a(State, { state: vm.phase }),
      vm.host && a("span", { children: [
        t120.on,
        " ",
        a(HostName, { name: vm.host })
      ] }),
      vm.group && a("span", { children: [
        text2.groups.group,
        " ",
        a(PageLink, { to: groupPage(project, vm.group), children: vm.group })
      ] }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a(PageLink, { to: urlPath`/projects/${project}`, children: project })
      ] })
    ] }),
    vm.message && a("p", { class: "message", children: formatMessage(vm.message) }),
    vm.membership?.message && a("p", { class: "message", children: formatMessage(vm.membership.message) }),
    vm.misplacement && a("p", { class: "message", children: t120.misplaced(vm.misplacement) }),
    vm.restartNeeded && a("p", { class: "message", children: vm.phase === "stopped" ? t120.startNeeded : t120.restartNeeded }),
    a(Tabs, { label: name, base: urlPath`/vms/${project}/${name}`, tabs: parts.map(({ id: id2, name: name2 }) => [id2, name2]), current: current?.id ?? "" }),
    View2 && a(View2, { vm })
  ] });
}
function Actions6({ vm }) {
  return a($, { children: [
    VM_ACTIONS.filter((action) => action !== "delete" && isAllowed(action) && isAvailable(action, vm)).map((action) => a("button", { type: "button", onClick: () => actOn(action, vm), children: text2.vmActions.verbs[action] }, action)),
    hasRole("operator") && a($, { children: [
      a("button", { type: "button", onClick: () => changeVm(vm), children: t120.change }),
      a("button", { type: "button", class: "danger-text", disabled: !isAvailable("delete", vm), onClick: () => actOn("delete", vm), children: text2.vmActions.verbs.delete })
    ] }),
    a(MenuButton, { name: vm.name, open: (at) => openVmMenu([vm], at) })
  ] });
}

// src/pages/vms/suggest.ts
var SUGGESTIONS_MAX = 14;
function counted3(vms3, valuesOf2, start, typed) {
  const counts = /* @__PURE__ */ new Map();
  for (const vm of vms3) for (const value of new Set(valuesOf2(vm))) if (value) counts.set(value, (counts.get(value) ?? 0) + 1);
  const found = [...counts].filter(([value]) => value.toLowerCase().startsWith(typed.toLowerCase()) && !/\s/.test(value));
  return found.sort(([, a5], [, b]) => b - a5).map(([value, rows]) => ({ term: start + value, rows }));
}
function labelKeys(vms3) {
  const keys = /* @__PURE__ */ new Set();
  for (const { spec } of vms3) for (const key in spec.labels) keys.add(key);
  return [...keys].sort();
}
function candidates(vms3, term2) {
  const [, name = "", sign2, typed = ""] = /^([^:=]+)([:=])(.*)$/.exec(term2) ?? [];
  const field = name.toLowerCase();
  const starting = (terms3) => terms3.filter((other) => other.toLowerCase().startsWith(term2.toLowerCase())).map((term3) => ({ term: term3 }));
  if (!sign2) return starting([...Object.keys(text2.filters.examples), ...labelKeys(vms3).map((key) => `${key}=`)]);
  if (field === "has" || field === "no") return starting(Object.keys(PROPERTIES).map((property) => `${field}:${property}`));
  const own2 = (values, key) => Object.entries(values ?? {}).flatMap(([other, value]) => other === key ? value : []);
  return counted3(vms3, (vm) => sign2 === "=" ? own2(vm.spec.labels, name) : own2(searchData2(vm).fields, field), name + sign2, typed);
}
var suggest = (vms3, term2) => candidates(vms3, term2).slice(0, SUGGESTIONS_MAX);

// src/pages/vms/views.tsx
var t121 = text2.filters;
var VIEWS_MAX = 12;
var views = () => stored2("views", []);
var lastColumns = () => stored2("columns", "");
var viewAddress = ({ q, order, columns: columns5 }) => `/vms?${new URLSearchParams(Object.entries({ q, order, columns: columns5 }).filter(([, value]) => value))}`;
function useColumnIds() {
  const [requested, last] = [useQuery("columns"), useCell(lastColumns())];
  const ids2 = requested || last;
  return A(() => ids2 ? ids2.split(",") : DEFAULT_COLUMNS, [ids2]);
}
function useCurrent() {
  const now3 = { q: useQuery("q").trim(), order: useQuery("order"), columns: useColumnIds().join() };
  return [now3, useCell(views()).find(({ q, order, columns: columns5 }) => q === now3.q && order === now3.order && columns5 === now3.columns)];
}
function SaveView({ settings }) {
  const [name, setName] = s("");
  const others = views().get().filter((view) => view.name !== name.trim());
  const full = others.length >= VIEWS_MAX;
  const save2 = (event) => {
    event.preventDefault();
    views().set([...others, { ...settings, name: name.trim() }]);
    setQuery(settings);
    closeDialog();
  };
  return a(Dialog, { title: t121.save, onClose: closeDialog, children: a("form", { onSubmit: save2, children: [
    a("p", { children: t121.saveEffect }),
    a(Field, { name: "name", label: text2.columns.name, required: true, current: name, onChange: setName, error: full ? t121.full(VIEWS_MAX) : void 0 }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: closeDialog, children: text2.form.cancel }),
      a("button", { class: "main", disabled: full || !name.trim(), children: text2.form.save })
    ] })
  ] }) });
}
function ViewButton() {
  const [settings, saved2] = useCurrent();
  const label3 = saved2 ? t121.remove(saved2.name) : t121.save;
  return a("button", { type: "button", class: "quiet star", "aria-label": label3, title: label3, onClick: () => saved2 ? views().set(views().get().filter((view) => view !== saved2)) : openDialog(a(SaveView, { settings })), children: a("svg", { viewBox: "0 0 16 16", class: saved2 ? "on" : "", "aria-hidden": "true", children: a("path", { d: "m8 1.8 1.9 4 4.3.6-3.1 3 .7 4.4L8 11.7l-3.8 2.1.7-4.4-3.1-3 4.3-.6z" }) }) });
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
  return a("ul", { class: "views", "aria-label": t121.views, children: all.map((view) => a("li", { children: a("a", { href: viewAddress(view), "aria-current": view === current && route.get().path === "/vms" ? "true" : void 0, children: [
    a("span", { children: view.name }),
    " ",
    a(ViewCount, { filter: view.q })
  ] }) }, view.name)) });
}
function ColumnChoice({ at }) {
  const ids2 = useColumnIds();
  const [labels2] = s(() => /* @__PURE__ */ new Set([...labelKeys(vms.list()).map((key) => LABEL + key), ...ids2.filter((id2) => id2.startsWith(LABEL))]));
  const options2 = [...allColumns().slice(1), ...[...labels2].map((id2) => ({ id: id2, name: t121.label(id2.slice(LABEL.length)) }))];
  const show = (columns5) => {
    lastColumns().set(columns5);
    setQuery({ columns: columns5 });
  };
  const toggle2 = (id2) => show(["name", ...options2.map(({ id: id3 }) => id3).filter((other) => ids2.includes(other) !== (other === id2))].join());
  return a(Dialog, { title: t121.choose, at, onClose: closeDialog, children: a("div", { class: "column-choice", children: [
    options2.map(({ id: id2, name }) => a("label", { children: [
      a("input", { type: "checkbox", checked: ids2.includes(id2), onChange: () => toggle2(id2) }),
      name
    ] }, id2)),
    a("button", { type: "button", class: "small", onClick: () => show(""), children: t121.reset })
  ] }) });
}
var ColumnsButton = () => a("button", { type: "button", class: "dots", "aria-haspopup": "dialog", "aria-label": t121.choose, title: t121.choose, onClick: (event) => openDialog(a(ColumnChoice, { at: below(event.currentTarget) })), children: a("svg", { viewBox: "0 0 16 16", "aria-hidden": "true", children: a("path", { d: "M2.5 3h11v10h-11zM6.2 3v10M9.8 3v10" }) }) });

// src/pages/vms/page.tsx
var t122 = text2.vms;
var id = ({ id: id2 = "" }) => id2;
function search(parts) {
  const words2 = parts.filter(({ field, label: label3, not }) => !field && !label3 && !not);
  const found = terms(parts.filter((part) => !words2.includes(part)), NAMES3).flatMap((term2) => term2 ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words2.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}
function listOptions(selector2) {
  const all = selector2.split(" AND ");
  const groups3 = all.filter((term2) => term2.startsWith("group="));
  return { selector: all.filter((term2) => !groups3.includes(term2)).join(" AND "), group: groups3[0]?.replace("group=", "") };
}
function Vms() {
  const cached = useRows(vms);
  const [filter, order, columnIds] = [useQuery("q"), useQuery("order"), useColumnIds()];
  const parts = A(() => parse(filter), [filter]);
  const onServer = vms.truncated && parts.length > 0;
  const searched = useFetch(onServer ? search(parts) : void 0, { pollMs: 1e4 }).value?.vms;
  const plain2 = A(() => matching2(searched ?? cached, parts), [cached, parts, searched]);
  const selected = A(() => onServer ? void 0 : selector(parts, NAMES3, cached, plain2), [cached, parts, plain2]);
  const extras = useExtras(parts, columnIds, order, selected);
  const rows = A(() => needsExtras(parts) ? matching2(searched ?? cached, parts, extras) : plain2, [plain2, parts, extras]);
  const columns5 = A(() => columnsOf(columnIds, extras), [columnIds, extras]);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  const suggestions = F((term2, before) => suggest(matching2(cached, parse(before), extras), term2), [cached, extras]);
  const ready = vms.complete && !extras.pending;
  return a($, { children: [
    a(Heading, { title: text2.pages.vms ?? "", actions: hasRole("operator") && a(NewVm, {}), children: [
      a("span", { children: vms.truncated ? t122.truncated(vms.size) : ready && t122.count(rows.length, cached.length) }),
      selected !== void 0 && a("a", { href: selected ? urlPath`/vms/usage?selector=${selected}` : "/vms/usage", children: text2.charts.title }),
      !hasGrant() && a("a", { href: "/vms/deleted", children: t122.deleted })
    ] }),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t122.filter, suggest: suggestions }),
      a(ViewButton, {}),
      picked.length ? a(Selected4, { vms: picked, selector: picked.length === rows.length && !listOptions(selected ?? "").group ? selected : void 0, clear: () => choose(/* @__PURE__ */ new Set()) }) : a(States, { vms: cached, filter, extras }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("vm list"), [], listOptions(selected)) })
    ] }),
    a(
      Table,
      {
        name: text2.pages.vms ?? "",
        columns: columns5,
        rows,
        id,
        order: "name",
        selection: actsOnManyVms() ? { chosen, choose } : void 0,
        menu: hasVmMenu() ? openVmMenu : void 0,
        corner: a(ColumnsButton, {}),
        empty: ready ? a(EmptyState, { filtered: cached.length > 0 }) : a("p", { children: t122.loading })
      }
    )
  ] });
}
var NewVm = () => a("a", { class: "button main", href: "/vms/new", "data-key": "c", children: text2.create.title });
function EmptyState({ filtered }) {
  if (!filtered) return hasGrant() ? a("p", { children: t122.noneGranted }) : a("a", { href: "/vms/new", children: text2.create.first });
  return a("p", { children: [
    t122.none,
    " ",
    a("button", { type: "button", class: "quiet", onClick: () => setQuery({ q: "" }), children: t122.all })
  ] });
}
function States({ vms: vms3, filter, extras }) {
  const rest = toggle(filter, "state", "");
  const counts = A(() => {
    const counts2 = /* @__PURE__ */ new Map();
    for (const vm of matching2(vms3, parse(rest), extras)) counts2.set(vm.phase ?? "", (counts2.get(vm.phase ?? "") ?? 0) + 1);
    return [...counts2].sort(([, a5], [, b]) => b - a5);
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
function Selected4({ vms: vms3, selector: selector2, clear }) {
  return a(ActionGroup, { class: "selected", label: t122.selected(vms3.length), children: [
    a("b", { children: t122.selected(vms3.length) }),
    VM_ACTIONS.filter((action) => isAllowed(action) && vms3.some((vm) => isAvailable(action, vm))).map((action) => a("button", { type: "button", class: action === "delete" ? "danger-text" : "", onClick: () => actOnMany(action, vms3, selector2), children: text2.vmActions.verbs[action] }, action)),
    a(MenuButton, { name: text2.verbs.vms(vms3), open: (at) => openVmMenu(vms3, at) }),
    a("button", { type: "button", class: "quiet", onClick: clear, children: t122.clear })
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
var t123 = text2.volumes;
var c13 = text2.columns;
var COLUMNS27 = [
  { id: "name", name: c13.name, share: 2, sortKey: ({ name = "" }) => name, cell: (row) => a(VolumeName, { volume: row }) },
  { id: "state", name: c13.state, share: 1.1, sortKey: ({ state: state3 = "" }) => state3, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "size", name: t123.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "vm", name: t123.vm, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ vm, project }) => vm && a("a", { href: urlPath`/vms/${project}/${vm}/disks`, children: vm }) },
  { id: "place", name: t123.place, wide: true, sortKey: ({ pool, host }) => pool || host || "", cell: ({ pool, host }) => pool || host },
  { id: "project", name: c13.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "actions", name: text2.operations.actions, share: 1.8, cell: (volume) => hasRole("operator") && a(Actions7, { volume }) }
];
function Actions7({ volume }) {
  const guests = vms.list().filter(({ project }) => project === volume.project);
  return a("span", { class: "actions", children: [
    volume.vm ? a("button", { type: "button", class: "small", onClick: () => detach(volume), children: t123.detach }) : a("button", { type: "button", class: "small", disabled: !guests.length, onClick: () => attach([volume], guests), children: t123.attach }),
    a("button", { type: "button", class: "small", disabled: volume.readOnly, onClick: () => grow(volume), children: t123.grow }),
    a("button", { type: "button", class: "small danger-text", disabled: Boolean(volume.vm), title: volume.vm ? t123.attached : void 0, onClick: () => deleteVolume(volume), children: text2.form.delete })
  ] });
}
var NAMES8 = { state: "state", vm: "vm", project: "project", host: "host", pool: "pool" };
function Volumes2() {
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
  const selected = selector(parts, NAMES8, value?.volumes ?? [], rows);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.volumes ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createVolume(projects.map(({ name = "" }) => name), pools), children: t123.add }),
        children: t123.what
      }
    ),
    a(StorageTabs, { current: "volumes" }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t123.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("volume list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.volumes ?? "", columns: COLUMNS27, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: value && a("p", { children: value.volumes?.length ? text2.vms.none : t123.none }) })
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
var t124 = text2.search;
var BY_NAME_MAX = 8;
var page3 = (name, address2, about = t124.page) => ({ key: address2, name, about, address: address2 });
var vmHit = (vm) => ({ key: `vm ${vm.id}`, name: vm.name, about: t124.within("vm", vm.project), address: urlPath`/vms/${vm.project}/${vm.name}`, state: vm.phase, vm });
var hostHit = (host) => ({ key: `host ${host.id}`, name: host.name, about: t124.within("host"), address: urlPath`/hosts/${host.name}`, state: hostState(host), host });
function pages() {
  const tabs = ["/cost/advice", "/cost/savings", "/cost/budgets", ...hasRole("admin") ? ["/audit"] : [], ...session.get()?.project ? [] : ["/cost/prices", "/backups/stores", "/pools", "/policies", "/settings/nodes", "/settings/secrets", "/settings/places"]];
  return [
    ...navEntries().flat().map(({ id: id2, path: path14 }) => page3(text2.pages[id2] ?? id2, path14)),
    page3(text2.create.title, "/vms/new"),
    page3(text2.groupActions.create, "/groups/new"),
    { ...page3(text2.pages.volumes ?? "", "/volumes"), key: "volumes" },
    page3(text2.vms.deleted, "/vms/deleted"),
    page3(text2.charts.ofVms, "/vms/usage"),
    ...["firewalls", "check", "addresses"].map((tab) => page3(text2.networks.parts[tab], `/networks/${tab}`)),
    ...tabs.map((path14) => page3(text2.pages[path14.split("/").at(-1) ?? ""] ?? path14, path14)),
    ...views().get().map((view) => ({ ...page3(view.name, viewAddress(view), t124.view), key: `view ${view.name}` }))
  ].filter(({ address: address2 }) => isGranted(address2));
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
  const hits = recentPaths().get().flatMap((path14) => {
    const [, list, first = "", second] = path14.split("/");
    const [vm, host] = [list === "vms" && vmNamed(first, second), list === "hosts" && hostNamed(first)];
    if (list === "projects" || list === "providers") return page3(first, path14, list.slice(0, -1));
    return vm ? vmHit(vm) : host ? hostHit(host) : [];
  });
  return hits.length ? hits : pages().slice(0, BY_NAME_MAX);
}
var ADDRESSES = {
  vm: ({ project, name }) => urlPath`/vms/${project}/${name}`,
  "vm group": ({ project, name }) => groupPage(project, name),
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
  if (!address2 || !isGranted(address2)) return [];
  const hit = vm ? vmHit(vm) : host ? hostHit(host) : { key: `${kind} ${address2} ${object}`, name: name || object, about: t124.within(kind, found.vm || project), address: address2, state: state3 };
  return [value ? { ...hit, about: `${value} · ${hit.about}` } : hit];
}
function splitVerb(typed) {
  const [, word = "", rest = ""] = /^(\S+)\s+(.*)$/.exec(typed.trimStart().toLowerCase()) ?? [];
  const id2 = t124.synonyms.get(word) ?? word;
  return [...VM_VERBS, ...HOST_VERBS].some((verb2) => verb2.id === id2) ? [id2, rest.trim()] : [void 0, typed.trim().toLowerCase()];
}
function withVerb(id2, hit, blocker) {
  const apply = (verbs2, row) => {
    const verb2 = verbs2.find((verb3) => verb3.id === id2);
    if (!verb2?.allowed() || !row) return [];
    const reason2 = blocker ?? whyNot(verb2, [row]);
    return [{ ...hit, name: `${verb2.label} ${hit.name}`, about: reason2 ?? hit.about, disabled: reason2 !== void 0, run: () => verb2.run([row]) }];
  };
  return [...apply(VM_VERBS, hit.vm), ...apply(HOST_VERBS, hit.host)];
}

// src/nav/search.tsx
var t125 = text2.search;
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
  const [verb2, part] = splitVerb(typed);
  const server = useServerSearch(part);
  const local = part ? byName(part, !verb2) : recent();
  const found = [...local, ...(server?.hits ?? []).flatMap(fromServer).filter((hit) => !local.some(({ key }) => key === hit.key))];
  const hits = verb2 ? found.flatMap((hit) => withVerb(verb2, hit, blocker)) : found;
  const message = server?.error ? errorMessage(server.error) : hits.length || !part ? t125.help : server ? t125.none(typed.trim()) : text2.vms.loading;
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
  AdvicePage,
  Alerts,
  Audit,
  BackupsPage,
  Capacity,
  CheckConnection,
  CostPage,
  CreateGroup,
  CreateVm,
  DeletedVmsPage,
  EventsPage,
  Everywhere,
  Firewalls,
  GroupPage,
  HostPage,
  Hosts,
  Images,
  NetworkPage,
  Networks,
  OperationPage,
  Operations,
  Policies: Policies3,
  Pools: Pools2,
  ProjectPage,
  Projects,
  ProviderPage,
  Providers,
  Recovery,
  SavingsPage,
  Settings,
  UsagePage,
  VmGroups,
  VmPage,
  Vms,
  Volumes: Volumes2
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
