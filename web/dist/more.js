import {
  $,
  A,
  ActionGroup,
  ApiError,
  Bar,
  COMMANDS_MAX,
  Cell,
  Command,
  Declined,
  Dialog,
  ErrorText,
  F,
  Field,
  Heading,
  HostName,
  ManualLink,
  Meter,
  NavHeader,
  OperationLine,
  OperationState,
  Progress,
  REFRESH,
  SOON_DAYS,
  Secret,
  State,
  StateIcon,
  Subject,
  Time,
  UI_HEADER,
  VMS_MAX,
  WHOLE_CLUSTER,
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
  changesOf,
  clockTime,
  closeDialog,
  cluster,
  controlAt,
  count,
  counted,
  d,
  decimal,
  deleteUnused,
  diskRates,
  displayValue,
  dryRun,
  durationInput,
  errorMessage,
  exactTime,
  fieldError,
  firstFull,
  firstLine,
  formatDuration,
  formatMessage,
  get,
  getWithSecrets,
  groupBy,
  hadNoEffect,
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
  linkedMessage,
  listed,
  may,
  maySteer,
  messages,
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
  physicalSize,
  placeholderText,
  positionOf,
  post,
  postAndWait,
  r,
  removeNotice,
  renewal,
  replacePath,
  review,
  roundMoney,
  roundTrips,
  route,
  rowId,
  s,
  scopeOption,
  seesCluster,
  send,
  session,
  setNotice,
  setPriceCurrency,
  setQuery,
  showError,
  showNotice,
  signOut,
  sizeInput,
  stream,
  text,
  toApiError,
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
  vmState,
  vms,
  vms2,
  withLinks,
  y
} from "./chunk.js";

// src/text/admin.ts
var adminTexts = {
  editing: {
    changes: { LIVE: "", NEVER: "", NEXT_START: "Takes effect at the next start.", GROWS: "It can only grow." },
    withheld: "unchanged",
    others: "Other settings",
    nameTaken: "is taken; choose another name, or change the existing one",
    taken: {
      commitment: "has a commitment already; change that one",
      "mapped-image": "has a name for this image already; change that one",
      member: "has a role there already; change that one",
      standby: "has a standby already; change that one"
    }
  },
  issuers: {
    title: "Identity providers",
    what: "Users sign in with their accounts at an OpenID Connect provider.",
    none: "No identity providers.",
    url: "Issuer URL",
    clientId: "Client ID",
    add: "Add identity provider",
    addEffect: (redirect) => `Register the cluster as a client there first, with the redirect URI ${redirect}. Only members can sign in.`,
    changeTitle: (name2) => `Change the identity provider ${name2}`,
    deleteTitle: (name2) => `Delete the identity provider ${name2}?`,
    deleteEffect: "All its members lose their roles, and its users are signed out. If you signed in through it, so are you."
  },
  members: {
    title: "Members",
    what: "The users and groups of identity providers that have a role.",
    none: "No members.",
    issuer: "Identity provider",
    who: "User or group",
    group: (name2) => `group ${name2}`,
    add: "Add member",
    userOrGroup: "needs either a group or a user",
    changeTitle: (name2) => `Change the role of ${name2}`,
    changeEffect: "Users who signed in with the old role must sign in again.",
    remove: "Remove",
    removeTitle: (name2) => `Remove ${name2}?`,
    removeEffect: "Users who signed in with this role lose access within seconds."
  },
  moves: {
    disks: "Move disks",
    disksTitle: (vm) => `Move the disks of ${vm}`,
    disksEffect: "Its root disk and data disks are copied together, while the guest runs. If that fails, they stay where they are. Volumes are moved one by one.",
    volume: "Move",
    volumeTitle: (name2) => `Move the volume ${name2}`,
    volumeEffect: "It is copied, even while a guest uses it. If that fails, it stays where it is.",
    to: "To",
    host: "The VM's host",
    pool: (name2) => `Pool ${name2}`,
    now: (place3) => `${place3} (as now)`,
    poolHint: "A storage pool; empty for the VM's host.",
    encrypt: "Encrypt the copy",
    encryptHint: "This cannot be undone."
  },
  adoption: {
    verb: "Adopt",
    title: (name2) => `Adopt ${name2}?`,
    effect: "The cluster manages it from now on. Its guest keeps running, and nothing is copied.",
    size: (vcpus, memory2, disks2) => `It has ${counted(vcpus, "CPU")}, ${memory2} of memory and ${counted(disks2, "disk")}.`,
    obstacles: "It cannot be adopted as it is:",
    lost: "At its next start it loses:"
  },
  activation: {
    verb: "Activate",
    title: (name2) => `Does ${name2} run nowhere else?`,
    effect: "This passive copy becomes the VM, and stays stopped until you start it. If the VM still runs at another site or in a cloud, or starts there later, it runs twice, each with its own data."
  },
  rentedHosts: {
    title: "Rented hosts",
    machine: "Machine",
    machineIn: (type, zone) => `${type} in ${zone}`,
    cost: "Cost",
    end: "End",
    message: "Message",
    giveBack: "Return",
    returnTitle: (name2) => `Return ${name2}`,
    returnEffect: "Its VMs migrate to other hosts. Its machine is deleted once it has no disk left, and is billed until then.",
    keep: "Keep",
    keepTitle: (name2) => `Keep ${name2}`,
    keepEffect: "Its return is cancelled, and it takes VMs again. It then has no end, and is billed until it is returned."
  },
  hostDevices: {
    title: "Devices",
    description: "Device",
    kind: "Kind",
    free: "free",
    usedBy: (project2) => `last used by ${project2}`,
    cleaned: "Mark as erased",
    cleanedTitle: (address2) => `Is the device ${address2} erased?`,
    cleanedEffect: (project2) => `Any project may then get it, and read what ${project2} has left on it. The cluster erases nothing.`
  },
  imageUpload: {
    verb: "Upload an image",
    title: (provider) => `Upload an image to ${provider}`,
    effect: "The image's disk is copied to the region, so that VMs with it can be rented there. The provider may charge for storing it. Keep this tab open until it is done.",
    task: (image, provider) => `Upload ${image} to ${provider}`
  },
  standbyConfirmation: {
    verb: "Let guests start",
    title: (site) => `Are you sure that ${site} has not taken over?`,
    effect: (site) => `Guests that wait for a response from ${site} start here. If ${site} has failed over, they run twice, each with its own data.`
  },
  storeBackups: {
    missing: (store, count2) => `${counted(count2, "backup")} of ${store} ${count2 === 1 ? "is" : "are"} missing.`,
    accept: "Accept the loss",
    acceptTitle: (store) => `Give up the missing backups of ${store}?`,
    acceptEffect: "The cluster forgets them, up to 1,024 at a time, and the next prune removes what is left of their data. If you can put their files back, do that and scan the store instead.",
    foreign: (store, count2, project2) => `${store} has ${counted(count2, "backup")} that another cluster or a deleted project named ${project2} has made.`,
    assign: (project2) => `Assign to ${project2}`,
    assignTitle: (project2) => `Give these backups to the project ${project2}?`,
    assignEffect: (project2) => `The members of ${project2} can then restore them and read their data. Up to 1,024 are assigned at a time.`
  },
  authority: {
    title: "Certificate authority",
    what: "Nodes and clients recognise the cluster by it.",
    rotate: "Replace the CA",
    rotateTitle: "Replace the cluster's CA?",
    rotateEffect: "Guests keep running, and clients get the new CA when they next connect. A client that has not done so when the old CA is dropped is locked out. Browsers and proxies that trust the old CA need the new one too.",
    confirm: "replace",
    after: "Drop the old CA after",
    afterHint: "Such as 30d. Empty: when you finish the replacement.",
    underway: "A replacement is in progress.",
    theft: "A node was stolen, and the thief is not locked out yet. Finish with the command below. You must also:",
    uninformed: (names) => `No client has the new CA yet for ${names.join(", ")}.`,
    finishAt: (time) => `The old CA is dropped on ${time}.`,
    finish: "Drop the old CA",
    finishTitle: "Drop the old CA now?",
    finishEffect: "Clients that lack the new CA are locked out.",
    open: "Show the operation"
  },
  shutdown: {
    section: "Power",
    what: "For a power cut, or for work on the whole site.",
    verb: "Shut down the cluster",
    title: "Shut down the whole cluster?",
    effect: "All guests on the cluster's own machines are stopped, and machines with a program for it are powered off. This page then stops working. The guests start again when the machines have booted. Rented machines run on.",
    confirm: "shut down",
    within: "Cut the power of guests after",
    withinHint: "Guests that have not shut down by then lose what they have not written.",
    underway: "The cluster is shut down, or is shutting down.",
    start: "Start the cluster",
    startTitle: "Start the guests again?",
    startEffect: "The guests that the shutdown has stopped start now, without waiting for the machines to reboot."
  }
};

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
    policyHint: ["Apart from balancing, a VM is changed automatically only if its project allows that under ", "."],
    apply: "Apply",
    applyMany: "Apply…",
    dismiss: "Dismiss",
    undo: "Undo",
    why: "Why",
    subject: (name2) => `the advice for ${name2}`,
    whyTitle: (name2) => `Why change ${name2}?`,
    reason: "Reason",
    before: "Before",
    after: "After",
    size: (vcpus, memory2, machine) => `${counted(vcpus, "CPU")}, ${memory2}${machine ? ` on ${machine}` : ""}`,
    places: "Places for the VM as it is now",
    moves: "Migrations",
    when: "When",
    times: { "quiet-hour": "In each VM's quiet hour", now: "Now", window: "In its project's window" },
    at: (time) => `from ${time}`,
    inWindow: "in the window",
    now: "now",
    begin: "Begin",
    schedule: "Schedule",
    applyEffect: (saving, once) => `Expected saving: ${saving} a month${once && `, for ${once} once`}.`,
    skipped: (count2) => `Skipped, because out of date, begun or yours to do: ${changes(count2)}.`,
    relieveEffect: "VMs migrate live to hosts that have CPUs, memory and disk to spare.",
    addHost: "If no migration helps",
    addHostHelp: "Help with adding a host",
    losesDisks: (names) => `The data on the disks of ${listed(names)} will be lost. The VM starts from its image, and Undo does not bring the data back.`,
    loseDisks: "lose disks",
    dismissEffect: "It is not advised or applied automatically for 30 days. You can still apply it under Earlier advice.",
    dismissBalancingEffect: "For a day, this is not advised for the host again, even if it stays busy.",
    undoRelief: (host) => `Migrates the VMs back to ${host}, which then gives no VM away for a day.`,
    undoEffect: (change2) => `Reverts “${change2}”, and ends its saving.`,
    undoNow: (effect) => `It begins now. Guests may notice ${effect}.`
  },
  balancing: {
    vm: "VM",
    demand: "CPUs",
    to: "Moves to",
    stays: "stays",
    reason: "Reason",
    hint: "CPUs are the demand: used and waiting vCPUs, as a mean of five minutes. Updated once a minute.",
    ofHost: (host) => `Balancing of ${host}`,
    manual: "How balancing works",
    modes: ["off (0): nothing moves", "advise (1): migrations wait under Advice", "apply (2): the cluster migrates VMs by itself"]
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
    perCpuHour: "Cost per CPU hour"
  },
  advicePolicy: {
    section: "Advice",
    what: "Whether advice for a project's VMs is applied automatically, and when.",
    change: "Change policy",
    title: (project2) => `Advice for ${project2}`,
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
    pausedTitle: (project2) => `${project2} applies no more advice`,
    pausedEffect: "Two changes were undone. Resume the policy, or change it, to apply advice again.",
    resume: "Resume"
  },
  commitments: {
    title: "Commitments",
    what: "CPUs that you pay for whether or not they are used. Placement and advice prefer them.",
    add: "Add commitment",
    addEffect: "This only records the commitment. Nothing is bought.",
    changeTitle: (name2) => `Commitment ${name2}`,
    family: "Machine family",
    familyHint: "Such as m7i for m7i.large.",
    used: "CPUs in use",
    ends: "Ends",
    endsHint: "At the start of this day in UTC.",
    dateFormat: "Must be a date such as 2030-12-31",
    removeTitle: (name2) => `Remove the commitment ${name2}?`,
    removeEffect: "Advice may then move VMs off these machines. Your contract with the provider stays."
  },
  power: {
    sleep: "Sleep",
    sleepTitle: (name2) => `Let ${name2} sleep?`,
    sleepEffect: "Once it is empty, it is powered off. The cluster wakes it when it needs its capacity.",
    wake: "Wake",
    test: "Test waking",
    noProgram: "no program powers it off",
    reason: "Power"
  }
};

// src/text/backups.ts
var have = (count2) => `${vms(count2)} ${count2 === 1 ? "has" : "have"}`;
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
    stored: (size4, stores3) => `${size4} in ${stores3 === 1 ? "1 store" : `${n(stores3)} stores`}`,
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
    store: (name2) => `Store ${name2} needs attention`,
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
    at: (day2) => `On ${day2} at`,
    booted: (time) => `${time}, tested`,
    notBooted: (time) => `${time}, test failed`,
    from: "From",
    anyStore: "Any store that has it",
    to: "To",
    targets: {
      newVm: ["A new VM", "Without a network, it cannot disturb any other VM. Look at it, then take its data or give it a network."],
      inPlace: ["This VM", "Its disks are overwritten. A running guest is powered off and started again. What the disks have now is kept as a snapshot until you delete it."],
      attach: ["Single files", "Copies of the backup's disks are attached to a VM as volumes. Copy files in its guest, then detach and delete the volumes."]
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
    lost: (time) => `at most ${time} of writes lost`,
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
    change: (name2) => `Change the policy ${name2}`,
    changeEffect: "The numbers to keep also apply to what it has made so far. Older backups or snapshots are deleted.",
    target: "To",
    snapshots: "Snapshots, no store",
    schedule: "When",
    paused: "paused",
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
    deleteTitle: (name2) => `Delete the policy ${name2}?`,
    deleteEffect: "It makes no more backups or snapshots. Those that exist stay until you delete them."
  },
  stores: {
    none: "No stores yet.",
    add: "Add store",
    changeTitle: (name2) => `Change the store ${name2}`,
    changeEffect: "A new address must lead to the same repository, and a new password must be one that the repository already has. Both are tried first.",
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
    objectLock: "Renew the Object Lock of its files every week",
    objectLockHint: "Backups then survive stolen keys. The bucket needs a default retention of at least 14 days.",
    asOf: "Read it as of",
    asOfHint: "After an attack: a time such as 2027-01-12T03:00:00Z. The store is then read-only.",
    isReadOnly: "read-only",
    readOnlyAsOf: (name2, time) => `${name2} is read-only, with the files that it had at ${time}.`,
    lockedUntil: (name2, time) => `All files of ${name2} are locked until ${time} or later.`,
    notRenewed: (name2) => `The locks of ${name2} await their first renewal.`,
    governance: "Its bucket is in governance mode, in which privileged keys can remove locks.",
    renew: "Renew locks",
    clusterBackups: "Back up the cluster's state and images to it every day",
    labelsHint: "Its country and agreements, as on hosts: KEY=VALUE, one a line.",
    used: "Size",
    free: "Free",
    checked: "Last checked",
    problem: "problem",
    jobs: { scan: "scanning", check: "checking", prune: "pruning", cluster_backup: "backing up", renew: "renewing locks" },
    confirm: "Confirm",
    confirmTitle: (name2) => `Does only this cluster use ${name2}?`,
    confirmEffect: "This cluster then deletes the backups that its policies no longer keep, and frees their space. If another cluster still uses the store, that can destroy its backups.",
    check: "Check",
    checkTitle: (name2) => `Check ${name2}`,
    checkEffect: "Its structure is checked, and a random part of its data is read back. Damaged backups are marked.",
    readPercent: "Read back, %",
    scan: "Scan",
    remove: "Remove",
    removeTitle: (name2) => `Remove the store ${name2}?`,
    removeEffect: "The cluster forgets it, its password and its backups. The repository stays as it is; you need the password to add it again."
  },
  deletedVms: {
    kept: "Can be undeleted",
    keptHint: "A deleted VM's disks are kept for up to a day, unless their space is needed.",
    none: "No deleted VM is kept.",
    deleted: "Deleted",
    keptFor: "Kept for",
    onHold: "until purged",
    foundRunning: "found running",
    backups: "Backups of deleted VMs",
    noBackups: "No deleted VM has a backup.",
    undelete: "Undelete",
    undeleteTitle: (name2) => `Undelete ${name2}`,
    undeleteEffect: "It comes back with its disks, snapshots, volumes and MAC addresses. If it was running, it starts.",
    nameTaken: "Another VM has taken its name.",
    purge: "Purge",
    purgeTitle: (name2) => `Purge ${name2}?`,
    purgeEffect: (size4) => `Its disks of ${size4} and its snapshots are removed now. This cannot be undone. Its backups stay.`
  }
};

// src/text/cloud-migration.ts
var cloudMigrationTexts = {
  cloudMigration: {
    cloud: (name2) => `Cloud provider ${name2}`,
    ownHosts: "Any own host",
    limits: "Price, region and machine type",
    usualPrice: "the project's limit",
    machine: "Machine type",
    cheapest: "the cheapest that is large enough",
    check: "Health check",
    checkHint: "tcp:PORT or http:PORT/PATH. If the guest fails it, the VM returns. Without one, it stays even if it does not boot.",
    delay: "Delay the reboot by",
    atOnce: "no delay",
    noDelay: "must be a time such as 30m or 8h",
    keepNic: "Keep its NIC, with address, firewalls and ports",
    test: "Only test it",
    testHint: "A copy boots there, is checked and deleted. It has a network, and runs beside the VM. This needs a health check.",
    effect: "Its disk is copied while it runs. Then the guest reboots at the target. The old VM stays passive for 7 days, with its snapshots and backups.",
    estimating: "Estimating…",
    rents: (machine, region, hour2, month) => `It would run on ${machine} in ${region} for ${hour2}, about ${month} a month.`,
    sends: (disk2, price) => price ? `Sending its disk of ${disk2} costs up to ${price}.` : `Its disk of ${disk2} is sent.`,
    firmware: (name2) => `The guest needs a boot loader for ${name2} there.`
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
    countedIn: (project2) => `the rented machines of ${project2} and its share of own hosts`,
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
    deleted: (name2) => `${name2} (deleted)`,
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
    exceeded: (name2) => `The budget of ${name2} is exceeded`,
    committedShare: (name2, share3) => `${share3} of the budget of ${name2} is committed`,
    use: (taken2, budget2, day2) => `${taken2} of ${budget2} are spent or reserved for rented machines until ${day2}.`,
    useNext: (taken2, budget2) => `The rented machines would take ${taken2} of ${budget2} next month.`,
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
    committed: "Committed",
    next: "Next month",
    share: "Of the budget",
    bar: (spent2, taken2, budget2) => `${spent2} spent and ${taken2} committed of ${budget2}`,
    section: "Budget for rented machines",
    until: (taken2, day2) => `${taken2} until ${day2}`,
    change: "Change budget",
    title: (name2) => `The budget of ${name2}`,
    effect: "A budget below what is committed stops nothing: it keeps more from being rented.",
    field: "Monthly budget",
    hint: "For rented machines. Empty for no limit.",
    format: "must be an amount for a month, such as 4000",
    label: "Cost label",
    labelHint: "A label of VMs, such as team. Bills are split by it from now on.",
    left: (project2, amount4) => `${project2} has ${amount4} left in its budget.`,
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
    removeTitle: (name2) => `Remove the price of ${name2}?`,
    removeEffect: "From now on the host appears in no bill. Past costs stay.",
    power: (price) => price ? `Power: ${price} a kWh` : "Set the price of power",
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
    changeTerritory: (name2) => `Change the territory ${name2}`,
    territoryEffect: "VMs in a country that you remove stay there, and raise an alert.",
    countries: "Countries",
    countriesHint: "Codes such as DE, with spaces between them.",
    locations: "Locations",
    locationsHint: "Places, such as an office, to which a VM can require a short round trip.",
    noLocations: "No locations.",
    newLocation: "New location",
    changeLocation: (name2) => `Change the location ${name2}`,
    at: "Latitude, longitude",
    atHint: "Such as 50.1,8.7. Round trips from providers' regions are estimated from it.",
    addressHint: "HOST:PORT of a TCP server there. The nodes of own hosts measure their round trip to it.",
    roundTrips: "Round trips",
    roundTrip: (from, ms, source) => `${from} ${n(ms)} ms (${source})`,
    overrides: "Known round trips",
    overridesHint: "HOST=MS or PROVIDER/REGION=MS, one a line. They replace measurements and estimates.",
    deleteTitle: (name2) => `Delete ${name2}?`,
    deleteEffect: "This is refused while a VM names it."
  }
};

// src/text/disks.ts
var disks = {
  volumes: {
    what: "Disks that outlive VMs. One VM at a time can have each.",
    filter: "Filter volumes",
    none: "No volumes yet.",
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
    attachTitle: (name2) => `Attach ${name2}`,
    attachTo: (vm) => `Attach a volume to ${vm}`,
    volume: "Volume",
    attachEffect: "A running guest sees the disk at once.",
    detach: "Detach",
    detachTitle: (name2) => `Detach ${name2}?`,
    detachEffect: "Unmount its file systems in the guest first. The data stays on the volume.",
    changeTitle: (name2) => `Change the volume ${name2}`,
    growHint: "A running guest sees the new size at once.",
    deleteTitle: (name2) => `Delete the volume ${name2}?`,
    deleteEffect: (size4) => `Its data of ${size4} are kept for up to a day, unless their space is needed. Until then you can bring it back under Deleted volumes.`,
    now: "Delete the data at once",
    nowHint: "This cannot be undone.",
    renameTitle: (name2) => `Rename the volume ${name2}`,
    renameEffect: "Its VM keeps it, with the same serial number.",
    deleted: "Deleted volumes",
    undeleteEffect: "It comes back with its data, and is attached to no VM.",
    purgeEffect: (size4) => `Its data of ${size4} are removed now. This cannot be undone.`,
    attached: "Detach it first",
    showSnapshot: "Show its snapshot",
    memoryOf: (snapshot) => `Memory of ${snapshot}`,
    readOnly: "read-only"
  },
  snapshots: {
    title: "Snapshots",
    none: "No snapshots yet.",
    take: "Take snapshot",
    named: (name2 = "", vm) => `Snapshot ${name2} of ${vm}`,
    takeTitle: (vm) => `Take a snapshot of ${vm}`,
    takeEffect: "All disks are kept as they are now. The guest keeps running.",
    mustFreeze: "Fail if the guest cannot freeze its file systems",
    mustFreezeHint: "Otherwise the snapshot is only crash-consistent.",
    withMemory: "Include memory",
    withMemoryHint: "A rollback then continues the guest instead of booting it. The guest pauses briefly, and its memory counts about twice in the disk quota.",
    memory: "Memory",
    hasMemory: "included",
    unusableMemory: "not usable",
    memoryProblem: (snapshot = "", problem) => `The memory of ${snapshot} cannot be used now. ${problem}`,
    forSuspend: "suspend",
    untilStart: "until it runs again",
    discardMemory: "Boot instead, without the memory",
    discardMemoryHint: "The snapshot keeps its memory.",
    continues: "The guest continues from that moment, without a boot, even if it is stopped now. Its network connections are probably broken.",
    cannotContinue: "The guest cannot continue from that moment now.",
    boots: "A running guest is powered off, and boots from these disks. A stopped one stays stopped.",
    frozen: "File systems",
    isFrozen: "frozen",
    notFrozen: "crash-consistent",
    kept: "Kept for",
    purpose: "Taken for",
    forBackup: "a backup",
    forPolicy: (name2) => `policy ${name2}`,
    untilNextBackup: "until the next backup",
    byPolicy: "as its policy says",
    always: "until deleted",
    rollBack: "Roll back",
    rollBackTitle: (vm, name2) => `Roll ${vm} back to ${name2}?`,
    rollBackSkips: (volume, reason2) => `Volume ${volume} is not rolled back: ${reason2}.`,
    changed: "The snapshot has changed since you chose it. Close this dialog, and choose it again.",
    rollBackEffect: "Its disks return to that moment. What the disks have now is kept as a snapshot for a day.",
    deleteTitle: (name2) => `Delete the snapshot ${name2}?`,
    deleteEffect: "The VM keeps its data. It can no longer return to that moment."
  }
};

// src/text/everywhere.ts
var everywhere = {
  name: "All clusters",
  cluster: "Cluster",
  clusters: "Clusters",
  severity: "Severity",
  counts: { vms, hosts: (count2) => counted(count2, "host"), alerts: (count2) => counted(count2, "alert") },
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

// src/text/files.ts
var files = {
  browse: "Browse files",
  title: (vm) => `Files of ${vm}`,
  backupOf: (time) => `Backup of ${time}`,
  missing: "There is no such backup.",
  list: "Files",
  path: "Path",
  root: "Top",
  size: "Size",
  modified: "Modified",
  mode: "Mode",
  owner: "Owner",
  opening: "Opening the backup…",
  openingHint: "A host reads its disks. The first request can take a minute.",
  reading: "Reading…",
  empty: "This directory is empty.",
  more: (count2) => `${n(count2)} more entries are not listed. The download of this directory has them all.`,
  incomplete: "The listing is incomplete: the response has ended early. The command below may show why.",
  unreadableName: "Its name is not UTF-8. The download of this directory has it.",
  filesystems: "File systems",
  filesystem: "File system",
  filesystemHint: "If the backup has no single operating system, name one of its file systems.",
  open: "Open",
  mountedAt: (path15) => `at ${path15}`,
  notMounted: "not mounted",
  guestTree: "All, as the guest mounts them",
  download: "Download",
  downloadDirectory: "Download this directory",
  downloading: (name2) => `Download ${name2}`,
  broken: "it is incomplete, so nothing was saved",
  brokenHint: "This command copies it too, or says why it cannot:",
  tooLarge: "too large for the browser",
  tooLargeTitle: (name2) => `${name2} is too large for the browser`,
  tooLargeHint: (limit) => `The dashboard keeps a download in memory, and so stops at ${limit}. This command copies it at any size:`,
  showCommand: "Show command"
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
    manual: (typed) => `Search the manual for “${typed}”`,
    newTab: "new tab",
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
    remove: (name2) => `Remove the view ${name2}`,
    full: (most) => `there are ${most} views already; remove one first`,
    choose: "Choose columns",
    reset: "Usual columns",
    label: (key) => `Label ${key}`,
    columns: {
      waiting: "CPU waiting",
      waits: (share3) => `Its vCPUs wait for the host's CPUs ${share3} of the time`,
      memoryUse: "Memory usage",
      diskUse: "Disk traffic",
      networkUse: "Network traffic",
      disks: "Disks",
      backup: "Last backup"
    }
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
    limit: (size4) => `${size4}: all it has`,
    cpus: (number2) => `${number2} ${number2 === "1" ? "CPU" : "CPUs"}`,
    later: (day2) => `There will be a forecast on ${day2}.`,
    none: "There is no forecast.",
    held: (percent3) => `Yesterday’s forecast held ${percent3} of the time.`,
    missed: (value, time) => `Its worst miss was ${value} at ${time}.`,
    expect: "What to expect",
    within: "Within",
    hours: (count2) => counted2(count2, "hour"),
    expected: "Highest expected",
    high: "At most",
    has: "Has",
    highHint: "Averages of ten minutes. “At most” is the top of the band, and is meant to hold 95 of 100 times.",
    meaning: "What it means",
    enough: (size4) => `${size4} will be enough`,
    scarce: (size4) => `${size4} may not be enough`,
    peak: (percent3) => `It may use up to ${percent3} of that in the next 24 hours.`,
    quiet: (from, until2) => `Its quiet hour is ${from} to ${until2}`,
    quietEffect: "A reboot or a migration has the least impact then."
  },
  capacity: {
    resources: { memory: "Memory", cpus: "CPUs", disk: "Disk on hosts", pool: "Pool" },
    lasts: (resource, days) => days ? `${verb(resource, "lasts", "last")} for about ${span(days)}.` : `${verb(resource, "is", "are")} fully allocated.`,
    ample: "Nothing will be full within five years.",
    noHosts: "The cluster has no hosts of its own.",
    hosts: (count2, reserve) => `With ${counted2(count2, "host")}${reserve ? `, ${n(reserve)} of them in reserve` : ""}`,
    growing: (days) => `VMs growing as in the last ${counted2(days, "day")}`,
    chart: "Allocated to VMs",
    full: (size4) => `${size4}: full`,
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
    trial: (hosts3, added) => `A trial${hosts3 ? `, with ${counted2(Math.abs(hosts3), "host")} ${hosts3 > 0 ? "more" : "less"}` : ""}${added ? `, with ${vms(added)} more` : ""}`,
    unplaceable: (count2) => `${vms(count2)} would find no host.`,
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
    missing: (project2) => `There is no such group in the project ${project2}.`,
    count: (groups2, members) => `${groups2 === 1 ? "1 group" : `${n(groups2)} groups`} with ${vms(members)}`,
    filter: "Filter groups",
    views: { all: "all", changing: "changing", short: "short of VMs" },
    bounds: (min, max) => `${n(min)} to ${n(max)}`,
    desired: (count2) => `, ${n(count2)} desired`,
    between: (min, max) => `between ${n(min)} and ${n(max)}`,
    status: (count2, summary3) => `${vms(count2)}, ${summary3}`,
    follows: "Follows",
    cpuAt: (percent3) => `CPU at ${percent3}`,
    loadOf: (load) => `a load of ${load} each`,
    always: (count2) => `always ${n(count2)}`,
    now: "Now",
    parts: { summary: "Summary", vms: "VMs", template: "Template", history: "History" },
    rolledBack: (name2) => `${name2} was rolled back to its last healthy template`,
    showKept: "Show the first one",
    retry: "Try again",
    short: (name2) => `${name2} is short of VMs`,
    showVms: "Show VMs",
    healthyVms: "Healthy VMs",
    recent: "Latest changes",
    noChanges: "Nothing has changed yet.",
    week: "7 days",
    chart: "The number of VMs over time",
    healthy: "VMs that were healthy",
    needed: "needed for the load",
    expected: "expected",
    peak: (count2, time) => `Up to ${vms(count2)} expected, at ${time}.`,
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
    willReplace: (name2) => `The group ${name2} will replace it.`,
    willReplaceSome: (count2) => `${vms(count2)} will be replaced by ${count2 === 1 ? "its group" : "their groups"}.`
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
    change: (name2) => `Change ${name2}`,
    scale: "Set number",
    scaleTitle: (name2) => `Set the number of VMs in ${name2}`,
    count: "Number of VMs",
    countHint: (min, max) => `${n(min)} to ${n(max)}. Leave it empty to follow the load and the schedule again.`,
    duration: "For how long",
    manual: (count2, until2) => `set to ${n(count2)} until ${until2}`,
    template: "New template",
    templateTitle: (name2) => `New template for ${name2}`,
    replace: "Replace the VMs",
    rollout: "The VMs are replaced a fifth at a time, new ones first. The old ones are deleted with their disks. If three new VMs fail, the last healthy template returns.",
    inPlace: "If only labels or notes change, the VMs get them and stay.",
    unchanged: "Nothing differs from the current template.",
    changes: "What changes",
    retryTitle: (name2) => `Try the failed template of ${name2} again?`,
    dismiss: "Dismiss",
    dismissTitle: (name2) => `Dismiss the failed template of ${name2}?`,
    dismissEffect: (kept) => `The group keeps its current template.${kept ? ` The failed VM ${kept} is deleted.` : ""}`,
    pauseEffect: (count2) => `It stays at ${vms(count2)} until you resume it. Unhealthy VMs are still replaced.`,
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

// src/text/hardware.ts
var hardwareTexts = {
  hardware: {
    part: "Part",
    details: "Details",
    add: "Add",
    addTo: (vm) => `Add to ${vm}`,
    grow: "Grow",
    remove: "Remove",
    changeTitle: (part, vm) => `${part} of ${vm}`,
    growTitle: (part, vm) => `Grow ${part} of ${vm}`,
    removeTitle: (part, vm) => `Remove ${part} from ${vm}?`,
    missing: (part) => `${part} was changed or removed meanwhile. Close this dialog, and choose it again.`,
    ofGroup: "Its hardware comes from the template of its group.",
    needsReboot: "The running guest gets this change when you reboot the VM.",
    needsNoReboot: "This needs no reboot.",
    vcpus: "vCPUs",
    model: (name2) => `model ${name2}`,
    system: "System",
    version: (version) => `hardware version ${version}`,
    bus: (name2) => `${name2 === "sata" ? "SATA" : name2} disks`,
    limits: "Disk limits",
    noLimits: "none",
    projectLimits: (rates) => `With its project's limits: ${rates}`,
    dataDisk: (number2) => `Disk ${number2}`,
    volume: (name2) => `Volume ${name2}`,
    imageSize: "The size of its image",
    inPool: (pool) => `in pool ${pool}`,
    onHost: "on its host",
    encrypted: "encrypted",
    deletedWithVm: "Deleted with the VM",
    outlivesVm: "Kept when the VM is deleted",
    newSize: "New size",
    growEffect: "A running guest sees the new size at once. Grow its partition and file system afterwards. Disks never shrink.",
    addDisk: (vm) => `Add a disk to ${vm}`,
    addDiskEffect: "The disk is an empty volume, which you can detach later. A running guest sees it at once.",
    newDisk: "New disk",
    existingVolume: "Existing volume",
    noFreeVolume: "none is available",
    volumeLeft: (name2, reason2) => `The volume ${name2} was created, but not attached: ${reason2}`,
    nic: "NIC",
    addNic: (vm) => `Add a NIC to ${vm}`,
    removeNicEffect: "The guest loses the NIC and its connections at once.",
    bridge: (name2) => `Bridge ${name2}`,
    vlanOf: (id2, bridge) => `VLAN ${id2} on ${bridge}`,
    otherBridge: "Another bridge…",
    bridgeName: "Bridge",
    vlan: "VLAN tag",
    untagged: "untagged",
    noVlan: "must be a number from 1 to 4094",
    newVlan: (name2) => `This creates the network ${name2} for that VLAN.`,
    bandwidth: "Mbit/s, at most",
    unlimited: "unlimited",
    noBandwidth: "must be a whole number",
    limitedTo: (mbit) => `at most ${n(mbit)} Mbit/s`,
    address: "Fixed IPv4 address",
    automatic: "automatic",
    addresses: "MAC address and further addresses",
    macHint: "Empty: it keeps the one that it has, or gets a new one.",
    allowedHint: "Addresses and prefixes from which the guest may also send, with spaces between them.",
    via: (prefix, gateway) => `${prefix}, gateway ${gateway}`,
    firewall: (name2) => `Firewall ${name2}`,
    labelsChange: (set3, removed) => `The VM ${[set3.length && `gets ${set3.join(", ")}`, removed.length && `loses the label ${removed.join(", ")}`].filter(Boolean).join(", and ")}. Backup policies and placement rules use labels too.`,
    firewallConflict: (name2) => `No labels fit this choice of firewalls: see ${name2}.`,
    drive: "CD drive",
    numberedDrive: (number2) => `CD drive ${number2}`,
    emptyDrive: "empty",
    insert: "Insert",
    eject: "Eject",
    ejectTitle: (image, vm) => `Eject ${image} from ${vm}?`,
    addDrive: (vm) => `Add a CD drive to ${vm}`,
    twoDrives: "it has two",
    noIsos: "There are no ISO images yet. Add one under Images.",
    hostDevice: "PCI or USB device",
    namedDevice: (kind) => `Device ${kind}`,
    fromHost: (count2) => `${n(count2)} from its host`,
    addDevice: (vm) => `Add a device to ${vm}`,
    kind: "Kind",
    kindHint: "As the hosts offer it. The project needs a quota for it.",
    number: "Number",
    noNumber: "must be a whole number from 1",
    noKind: "must be a name such as l40s",
    hasKind: "is one of its devices already; change that one",
    deviceEffect: "USB devices change at once. A running guest gets or loses PCI devices when you reboot the VM."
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
    changes: "Changes",
    unset: "not set",
    incomplete: (chains) => `Records of removed nodes, or from before a restore, are missing: ${chains.join(", ")}.`,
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
    highest: (value, time) => `highest ${value} at ${time}`,
    of: (whole2) => `of ${whole2}`,
    cpus: "CPUs",
    memory: "Memory",
    disk: "Disk",
    network: "Network",
    pressure: "Pressure",
    pressureOf: { cpu: "CPU", memory: "memory", io: "I/O" },
    used: "used",
    waiting: "waiting",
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
    missing: (project2) => `There is no such network in the project ${project2}.`,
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
    changeTitle: (name2) => `Change the network ${name2}`,
    deleteTitle: (name2) => `Delete the network ${name2}?`,
    deleteEffect: "Its prefixes become free, and joined networks are separated from it.",
    inUse: "VMs use it",
    joined: "Joined to",
    notJoined: "No other network. Its VMs do not reach those of other networks.",
    join: "Join",
    joinTitle: (name2) => `Join ${name2} to another network`,
    joinEffect: "The VMs of both networks reach each other, where their firewalls allow it. They do not reach each other's other networks.",
    other: "Other network",
    noOther: "There is no other routed network that it could be joined to.",
    leave: "Leave",
    leaveTitle: (name2, other) => `Separate ${name2} from ${other}?`,
    leaveEffect: "Their VMs no longer reach each other. Open connections between them end.",
    noVms: "No VM has a NIC on it."
  },
  conversion: {
    title: (project2) => `The project ${project2} uses the NAT of each host`,
    rest: (project2, count2) => `${vms(count2)} of the project ${project2} ${count2 === 1 ? "is on its host's" : "are on their hosts'"} NAT`,
    effect: "There, VMs on different hosts do not reach each other, and firewalls do not apply.",
    verb: "Convert",
    dialog: (project2) => `Convert nat in the project ${project2}?`,
    what: "nat becomes a network that spans hosts. Each converted VM gets new IP addresses, and no longer reaches its host's own services. This cannot be undone.",
    noVms: "No VM changes. New VMs get the network.",
    separated: (count2, names) => `The converted VMs no longer reach those of ${names.length ? listed(names) : count2 === 1 ? "1 other project" : `${n(count2)} other projects`}.`,
    effects: {
      stays: (count2) => `${vms(count2)} cannot be converted now, and will not reach the others`,
      at_restart: (count2) => `${vms(count2)} must be stopped and started afterwards`,
      at_once: (count2) => `${vms(count2)} will start on the network`
    },
    loses: (addresses2) => `loses ${addresses2.join(", ")}`,
    ownConfig: "its own network configuration may name old addresses"
  },
  firewalls: {
    what: "A VM that a firewall protects accepts only what one of its firewalls lists.",
    filter: "Filter firewalls",
    none: "No firewalls yet.",
    more: (count2) => `${n(count2)} more. Filter to find them.`,
    add: "Create firewall",
    changeTitle: (name2) => `Change the firewall ${name2}`,
    changeEffect: "It applies to new connections. Open ones continue.",
    deleteTitle: (name2) => `Delete the firewall ${name2}?`,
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
      const sources2 = [...from ? [from.length ? `VMs with ${from.join(", ")}` : "all VMs of the project"] : [], ...prefixes2];
      const accepted = !ports.length ? "everything" : ports.join() === "icmp" ? "icmp" : `${ports.length === 1 ? "port" : "ports"} ${listed(ports)}`;
      return `${to.length ? `VMs with ${to.join(", ")}` : "All VMs of the project"} accept ${accepted} from ${listed(sources2) || "any source"}.`;
    },
    preview: (protectedVms, sources2) => `It protects ${vms(protectedVms)} now${sources2 === void 0 ? "" : `, and lets in ${vms(sources2)}`}.`,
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
    moveTitle: (name2) => `Move the address ${name2}`,
    moveEffect: (ip) => `${ip} then leads to this VM, which also sends from it. Connections to the previous VM end.`,
    deleteTitle: (name2) => `Delete the address ${name2}?`,
    deleteEffect: (ip) => `${ip} returns to its pool, and another project may get it.`,
    pools: "Address pools",
    noPools: "No address pools yet. An admin of the cluster creates them, and offers them to projects.",
    addPool: "Create pool",
    poolEffect: "Nothing else in the existing network may use this range.",
    changePool: (name2) => `Change the pool ${name2}`,
    deletePool: (name2) => `Delete the pool ${name2}?`,
    poolInUse: "Some of its addresses are allocated",
    range: "Range",
    rangeOf: (first, last) => `${first} to ${last}`,
    first: "First address",
    last: "Last address",
    used: "Allocated",
    quotas: "Offered to",
    quotasHint: "PROJECT=NUMBER, one a line: the most addresses that the project's members may take."
  },
  vmNetwork: {
    nic: (position) => `NIC ${position}`,
    hostNat: "nat of its host",
    restartPending: "The guest stays on its host's NAT until it is stopped and started.",
    gate: "Gate",
    tunnel: "Tunnel",
    tunnelStates: { up: "up", down: "down", no_agent: "up, but the guest's agent does not respond" },
    allowed: "Also allowed",
    access: "DNS and ports",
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

// src/text/receivers.ts
var receivers = {
  title: "Receivers",
  none: "No receivers: alerts are shown here, and nobody is notified.",
  kind: "Kind",
  kinds: { mail: "Mail", webhook: "Webhook", alertmanager: "Alertmanager" },
  target: "Sends to",
  minSeverity: "Lowest severity",
  configured: "Set in cluster.toml",
  add: "New receiver",
  create: "Create receiver",
  change: (name2) => `Change the receiver ${name2}`,
  server: (server) => `It sends to ${server}. For another server, type the password or token again.`,
  urlHints: {
    mail: "smtp://HOST (STARTTLS), smtps://HOST (TLS) or smtp+plain://HOST.",
    webhook: "The whole URL, such as a chat's incoming webhook. Only its server is shown again.",
    alertmanager: "Without /api/v2/alerts, such as http://10.0.0.5:9093."
  },
  token: "Bearer token",
  removeToken: "Remove its token, if it has one",
  test: "Test",
  testing: (name2) => `Test the receiver ${name2}`,
  delete: (name2) => `Delete the receiver ${name2}?`,
  deleteEffect: "It gets no more notifications. Its URL, password and token are deleted."
};

// src/text/recovery.ts
var recovery = {
  none: "No project has a standby.",
  what: "A standby keeps copies of a project's VMs in another cluster, and starts them there if this one is lost.",
  needsProvider: "To add a site, set up a second cluster there, and add it here as a provider of the kind novacron.",
  openProviders: "Open Providers",
  label: "What needs attention",
  promise: (site, up, all, time) => `If ${site} is lost, ${up === all ? vms(all) : `${up} of ${vms(all)}`} ${up === 1 && all === 1 ? "is" : "are"} back in ${time}.`,
  unproven: (project2) => `The recovery of ${project2} was never rehearsed.`,
  copied: (project2, site) => `${project2} is copied to ${site}.`,
  idle: (project2) => `${project2} has no VM to copy.`,
  overdue: (count2) => `${vms(count2)} ${count2 === 1 ? "has" : "have"} no recent copy.`,
  silent: (site, time) => `${site} has not responded for ${time}.`,
  underway: { rehearsal: "A rehearsal is under way.", failover: "The project is failing over.", switchover: "The project is switching over." },
  loss: (time) => `A failover now would lose up to ${time} of data`,
  objectives: (rpo, rto) => `RPO ${rpo}, RTO ${rto}`,
  rehearsed: (when) => `rehearsed ${when}`,
  reportsThere: (site) => `rehearsals and their reports are at ${site}`,
  finding: "The last rehearsal found a problem",
  degraded: "The project would not fail over by itself",
  witnessed: (witness, time) => `fails over by itself after ${time}, with ${witness} as the witness`,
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
  fromBackups: "Recovery from backups",
  neverRehearsed: "Nobody has rehearsed the loss of this site. A rehearsal restores copies of all VMs into private networks, and removes them again.",
  lastRehearsal: (when, back, all, time, store) => `The last rehearsal began ${when}. It brought ${back} of ${vms(all)} back from store ${store} in ${time}.`,
  lastRecovery: (when, back, all, isRunning2) => `A recovery began ${when}. ${isRunning2 ? "So far it has" : "It has"} brought ${back} of ${vms(all)} back.`,
  lastRun: "The VMs of the last run",
  onto: "Hosts",
  ownHosts: "own",
  vmsBack: "VMs back",
  remarks: "Remarks",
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
  changeTitle: (project2) => `Change the standby of ${project2}`,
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
  rehearseTitle: (project2) => `Rehearse the recovery of ${project2}?`,
  rehearseEffect: "The copies start in private networks and are checked. What they write is discarded, and they are not updated meanwhile.",
  switchOver: (site) => `Switch over to ${site}`,
  switchOverEffect: (count2, site) => `${vms(count2)} shut down, and start at ${site} with all their data.`,
  failOver: "Fail over",
  failOverTitle: (site) => `Are all hosts of ${site} off?`,
  failOverEffect: (site, loss) => `The VMs start here, without up to ${loss} of writes. If ${site} still runs them, they run twice.`,
  cancel: "Cancel run",
  cancelTitle: (project2) => `Cancel the run of ${project2}?`,
  dismiss: "Let it continue",
  deleteTitle: (project2) => `Delete the standby of ${project2}?`,
  deleteEffect: "Delete it at both sites. Copies stay until you delete them. Guests at the source then start without asking whether the standby site has taken over."
};

// src/text/verbs.ts
var verbTexts = {
  verbs: {
    vms: (rows) => rows.length === 1 && rows[0] ? rows[0].name : vms(rows.length),
    hosts: (rows) => rows.length === 1 && rows[0] ? rows[0].name : `${n(rows.length)} hosts`,
    menuOf: (name2) => `Actions for ${name2}`,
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
    of: (name2) => `Notes of ${name2}`,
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
    again: (name2) => `Create ${name2} again?`,
    forgotten: "Its user data can no longer be read. Create a new VM instead.",
    againEffect: "It gets its last configuration, and new disks from the image. To get its old disks back, look under Deleted VMs."
  },
  suspension: {
    suspended: "Its memory is saved: Start continues the guest where it was. Until then its disks and hardware cannot change.",
    notSuspended: "it is not suspended",
    discard: "Discard memory",
    discarding: (vm) => `Discard the memory of ${vm}`,
    discardEffect: "The next start is a boot, as after a power failure. Data that the guest has not written to disk is lost."
  },
  projectMove: {
    verb: "Move to project",
    title: (vm) => `Move ${vm} to another project`,
    effect: "Its volumes and snapshots go with it, and nothing is copied. Its backups stay here. It loses its start order and this project's firewalls and policies, and may get new addresses.",
    notStopped: "stop it first",
    noProject: "There is no other project yet.",
    project: "New project",
    name: "Name there",
    network: "Network there",
    networkHint: "For all its NICs that are not on a bridge.",
    sameNetworks: "The networks with the same names",
    moved: (project2 = "") => `moved to project ${project2}`
  },
  templates: {
    verb: "Make template",
    title: (vm) => `Make a template from ${vm}`,
    effect: (project2) => `Its root disk is copied to an image of project ${project2}, from which you can create VMs. The VM stays as it is.`,
    prepare: "Run “cloud-init clean --machine-id” in the guest and stop it first, so that new VMs get their own identities.",
    prepareWindows: "Run Sysprep in the guest and stop it first, so that new VMs get their own identities.",
    notStopped: (vm) => `${vm} is not shut down. The copy may then be like a disk after a power failure.`,
    unencrypted: "The VM's disks are encrypted, but the image is not.",
    anywhere: "Any node may store the image, also where this VM must not be.",
    name: "Name of the image",
    task: (image) => `Template ${image}`,
    snapshot: "Taking a snapshot…",
    copied: (done, all) => `${done} of ${all} copied`,
    continues: "The cluster continues if you close this dialog or the page.",
    broken: "The copy has failed, or the connection was lost. If the image does not appear under Images, try again.",
    ready: (image) => `The image ${image} is ready.`,
    create: "Create VM from it"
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
    moves: (count2, memory2) => count2 ? `${vms(count2)} to move, with ${memory2} of memory` : "No VMs to move",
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
    moved: (count2) => `${vms(count2)} moved`,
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
    retire: "Retire",
    retired: "retired",
    retireTitle: (name2) => `Retire the image ${name2}?`,
    retireEffect: "New VMs cannot use it. Its VMs, deleted VMs and groups keep working, and it is deleted after the last of them.",
    add: "Add image",
    upload: "Upload",
    addEmpty: "Add without a disk",
    addHint: "Upload a disk from this machine. To download a cloud image, run “novacron image create --from debian:13”. That command also converts disks of VMware and others.",
    disk: "Disk",
    diskHint: "qcow2, raw, or a CD whose name ends in .iso. Without a disk, the image serves simulated hosts only.",
    sent: "Uploaded",
    projectHint: "The only project that may use it; empty for all.",
    empty: "no files: for simulated hosts",
    deleteTitle: (name2) => `Delete the image ${name2}?`,
    deleteEffect: "Its files are deleted on all nodes. This cannot be undone."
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
    missing: (hosts3) => `Missing on ${hosts3.join(", ")}`,
    missingHint: "Where a pool is missing, check that its storage is mounted. “novacron doctor” on that host says what is wrong.",
    configured: "Set in cluster.toml",
    none: "No pools. An admin can add a directory that the hosts have mounted, a Ceph pool, or a volume group on a SAN.",
    add: "New pool",
    create: "Create pool",
    addEffect: "Mount the storage on its hosts first. One of them checks it, and marks it as a pool.",
    hostsEffect: "A host that gets or loses a pool restarts its driver: guests keep running, and open consoles must reconnect.",
    change: (name2) => `Change the hosts of the pool ${name2}`,
    delete: (name2) => `Delete the pool ${name2}?`,
    deleteEffect: "Its hosts lose it. It must have no disks, also none of deleted VMs or volumes. Nothing is deleted on its storage."
  },
  policies: {
    what: "Limits for live migrations. The most specific policy applies to a VM.",
    add: "New policy",
    change: (name2) => `Change the policy ${name2}`,
    none: "No policies: migrations use all bandwidth, with a downtime of 300 ms.",
    all: "all projects",
    applies: "Applies to",
    unlimited: "unlimited",
    bandwidth: "MiB/s",
    bandwidthHint: "The most a migration may use; empty for no limit.",
    downtime: "Downtime, ms",
    whenUnresponsive: "If the guest shows no sign of life afterwards",
    unresponsiveOptions: [["stay", "Leave it on the new host"], ["return", "Migrate it back"]],
    neverSlowDown: "Never slow the guest down",
    delete: (name2) => `Delete the policy ${name2}?`,
    deleteEffect: "Migrations that were requested under it still follow it."
  },
  projects: {
    what: "A project keeps the VMs, images and credentials of a team apart.",
    add: "New project",
    missing: "There is no such project.",
    uses: "Uses",
    noLimit: (used2) => `${used2}, no limit`,
    limits: "Change limits",
    limitsTitle: (name2) => `What ${name2} may use`,
    emptyHint: "Empty fields have no limit. A limit below the current usage stops nothing.",
    offers: "May use",
    offersHint: "What its own credentials may choose, besides nat and the disks of hosts.",
    requiresEncryption: "New disks must be encrypted",
    diskLimits: "Disk limits of each VM",
    isolated: "Cut off from other projects on nat",
    bridges: "Bridges",
    hostLabels: "Host labels",
    wordsHint: "Names, with spaces between them.",
    renting: "Renting machines",
    rentVm: (provider) => `${provider}: a VM's machine, at most an hour`,
    rentAll: (provider) => `${provider}: all together, at most an hour`,
    rent: (provider, price) => `${provider} up to ${price}`,
    notEmpty: "It still has VMs",
    delete: (name2) => `Delete the project ${name2}?`,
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
    labelsHint: "KEY=VALUE, one a line.",
    needsActions: "needs a list of actions",
    vmLabels: "Labels of its VMs",
    whole: "whole cluster",
    expires: "Expires",
    never: "never",
    created: (name2) => `The credential ${name2}`,
    createdHint: (address2) => `Copy it now: the cluster keeps only a hash and cannot show it again. Its user signs in at ${address2} with it, or runs “novacron context add NAME FILE” with the file.`,
    invite: "Invite by link",
    inviteHint: "You get a link instead of the secret. Only its user sees the secret.",
    invitation: (name2) => `The invitation for ${name2}`,
    invitationHint: "Copy the link now: it is not shown again. It works once, within 7 days, and signs in whoever opens it first. If its user finds it used, revoke the credential.",
    invited: "invited",
    invitationExpired: "not accepted",
    invitedUntil: "Invitation ends",
    own: "Your credential",
    revoke: "Revoke",
    revokeTitle: (name2) => `Revoke ${name2}?`,
    revokeEffect: "Its users lose access within seconds. This cannot be undone.",
    adminsOnly: "Only admins see this.",
    tokens: "Join tokens",
    noTokens: "No join tokens.",
    addToken: "Add a node",
    node: "Node",
    nodeHint: "The name that the new node must have; empty for any.",
    minutes: "Valid for, minutes",
    tokenEffect: "You get a command to run on the new machine. It then joins the cluster as a node, and its hypervisor becomes a host.",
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
    machinePrices: "Price",
    priceOfLimit: "Machine prices, of limit",
    limitHint: "The price limit counts only the machines, without their disks and addresses.",
    total: (hour2, month) => `${hour2} now with disks and addresses, about ${month} a month`,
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
    changeRegionsHint: "With spaces between them. A removed region loses its mapped images and its prices.",
    endpoint: "Endpoint",
    endpointHint: "Empty for the vendor's own.",
    vcpusMax: "CPUs, at most",
    priceMax: "Price an hour, at most",
    change: "Change",
    changeTitle: (name2) => `Change ${name2}`,
    changeEffect: "A limit below the current usage stops nothing: it keeps more from being rented.",
    adjust: "Adjust prices",
    adjustTitle: (name2) => `List prices of ${name2}`,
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
    mapTitle: (name2) => `Name an image at ${name2}`,
    called: "Its name or ID there",
    noImages: "No image has a name there yet.",
    remapTitle: (image, region) => `Change the name of ${image} in ${region}`,
    unmapTitle: (image, region) => `Remove the name of ${image} in ${region}?`,
    unmapEffect: "No more machines are rented there for VMs with this image. Those that exist run on.",
    confirm: "Release the hold",
    confirmTitle: (name2) => `Does only this cluster use ${name2}?`,
    confirmEffect: "The cluster was restored. If the old one still runs, both would rent and delete the same machines.",
    removed: (name2) => `${name2} was removed`,
    removeTitle: (name2) => `Remove ${name2}?`,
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
    releaseTitle: (name2) => `Release the lock ${name2}?`,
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
    far: (name2, projects2) => `${name2} is far: it never votes, and gets ${projects2.length > 0 ? `only the VMs of ${projects2.join(", ")}` : "no VMs"}.`,
    lead: "Make leader",
    leadTitle: (name2) => `Make ${name2} the leader?`,
    leadEffect: "Changes wait for a moment. VMs do not notice.",
    leads: (name2) => `${name2} leads`,
    remove: "Remove",
    removeTitle: (name2) => `Remove ${name2}?`,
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
var text2 = { ...text, ...own, everywhere, files, receivers, recovery, ...adminTexts, ...adviceTexts, ...cloudMigrationTexts, ...costTexts, ...disks, ...backupTexts, ...findTexts, ...forecastTexts, ...groupTexts, ...hardwareTexts, ...historyTexts, ...networkTexts, ...verbTexts };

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
var MenuButton = ({ name: name2, open: open3 }) => a("button", { type: "button", class: "dots", "aria-haspopup": "menu", "aria-label": text2.verbs.menuOf(name2), onClick: (event) => open3(below(event.currentTarget)), children: "⋯" });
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

// src/api/kinds.ts
var KINDS = {
  "project": {
    key: ["name"],
    list: { "path": "/v1/projects", "rows": "projects" },
    get: { "method": "GET", "path": "/v1/projects/{project}", "key": { "project": "name" } },
    create: { "method": "POST", "path": "/v1/projects", "key": { "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}", "key": { "project": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}", "key": { "project": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "quota.vms", "type": "number", "label": "optional", "change": "LIVE", "read": "quota.vms", "update": "quota.vms" },
      { "path": "quota.vcpus", "type": "number", "label": "optional", "change": "LIVE", "read": "quota.vcpus", "update": "quota.vcpus" },
      { "path": "quota.memoryMib", "type": "number", "label": "optional", "change": "LIVE", "read": "quota.memoryMib", "update": "quota.memoryMib" },
      { "path": "quota.diskMib", "type": "number", "label": "optional", "change": "LIVE", "read": "quota.diskMib", "update": "quota.diskMib" },
      { "path": "quota.operations", "type": "number", "label": "optional", "change": "LIVE", "read": "quota.operations", "update": "quota.operations" },
      { "path": "quota.snapshots", "type": "number", "label": "optional", "change": "LIVE", "read": "quota.snapshots", "update": "quota.snapshots" },
      { "path": "offers.bridges", "type": "text", "label": "repeated", "change": "LIVE", "read": "offers.bridges", "update": "offers.bridges" },
      { "path": "offers.pools", "type": "text", "label": "repeated", "change": "LIVE", "read": "offers.pools", "update": "offers.pools" },
      { "path": "offers.hostLabels", "type": "text", "label": "repeated", "change": "LIVE", "read": "offers.hostLabels", "update": "offers.hostLabels" },
      { "path": "offers.providers", "type": "object", "label": "repeated", "change": "LIVE", "read": "offers.providers", "update": "offers.providers" },
      { "path": "offers.ports", "type": "text", "change": "LIVE", "read": "offers.ports", "update": "offers.ports", "default": "any" },
      { "path": "isolated", "type": "bool", "change": "LIVE", "read": "isolated", "update": "isolated", "keptIfAbsent": true },
      { "path": "budget.budgetMicros", "type": "number", "label": "optional", "change": "LIVE", "read": "budget.budgetMicros", "update": "budget.budgetMicros" },
      { "path": "costLabel", "type": "text", "change": "LIVE", "read": "costLabel", "update": "costLabel", "keptIfAbsent": true },
      { "path": "description", "type": "text", "change": "LIVE", "read": "description", "update": "description", "keptIfAbsent": true },
      { "path": "advice.mode", "type": "text", "change": "LIVE", "read": "advice.mode", "update": "advice.mode", "default": "advise", "choices": ["off", "advise", "apply"] },
      { "path": "advice.window", "type": "text", "change": "LIVE", "read": "advice.window", "update": "advice.window" },
      { "path": "advice.timeZone", "type": "text", "change": "LIVE", "read": "advice.timeZone", "update": "advice.timeZone" },
      { "path": "advice.dailyPercent", "type": "number", "change": "LIVE", "read": "advice.dailyPercent", "update": "advice.dailyPercent", "default": 5 },
      { "path": "advice.metered", "type": "bool", "change": "LIVE", "read": "advice.metered", "update": "advice.metered" },
      { "path": "requiresEncryption", "type": "bool", "change": "LIVE", "read": "requiresEncryption", "update": "requiresEncryption", "keptIfAbsent": true },
      { "path": "deviceQuota.kinds", "type": "number", "label": "map", "change": "LIVE", "read": "deviceQuota.kinds", "update": "deviceQuota.kinds" },
      { "path": "diskLimits.iops", "type": "number", "change": "LIVE", "read": "diskLimits.iops", "update": "diskLimits.iops" },
      { "path": "diskLimits.bandwidthMibPerSecond", "type": "number", "change": "LIVE", "read": "diskLimits.bandwidthMibPerSecond", "update": "diskLimits.bandwidthMibPerSecond" }
    ]
  },
  "setting": {
    key: ["name"],
    list: { "path": "/v1/settings", "rows": "settings" },
    get: { "method": "GET", "path": "/v1/settings/{setting}", "key": { "setting": "name" } },
    create: { "method": "PUT", "path": "/v1/settings/{setting}", "key": { "setting": "name" } },
    update: { "method": "PUT", "path": "/v1/settings/{setting}", "key": { "setting": "name" } },
    delete: { "method": "PUT", "path": "/v1/settings/{setting}", "key": { "setting": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "value", "type": "number", "change": "LIVE", "read": "value", "create": "value", "update": "value", "keptIfAbsent": true, "required": true }
    ]
  },
  "credential": {
    key: ["project", "name"],
    list: { "path": "/v1/credentials", "rows": "credentials" },
    get: { "method": "GET", "path": "/v1/credentials/{credential}", "key": { "project": "project", "credential": "name" } },
    create: { "method": "POST", "path": "/v1/credentials", "key": { "project": "project", "name": "name" } },
    delete: { "method": "POST", "path": "/v1/credentials/{credential}:revoke", "key": { "project": "project", "credential": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "role", "type": "text", "change": "NEVER", "read": "role", "create": "role", "choices": ["viewer", "operator", "admin"] },
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "only", "type": "text", "change": "NEVER", "read": "only", "create": "only", "refers": "vm-group" },
      { "path": "labels", "type": "text", "label": "map", "change": "NEVER", "read": "labels", "create": "labels" },
      { "path": "ttlSeconds", "type": "number", "change": "NEVER", "create": "ttlSeconds" }
    ]
  },
  "commitment": {
    key: ["provider", "region", "family"],
    list: { "path": "/v1/commitments", "rows": "commitments" },
    get: { "method": "GET", "path": "/v1/commitments/{provider}/{region}/{family}", "key": { "provider": "provider", "region": "region", "family": "family" } },
    create: { "method": "PUT", "path": "/v1/commitments/{provider}/{region}/{family}", "key": { "provider": "provider", "region": "region", "family": "family" } },
    update: { "method": "PUT", "path": "/v1/commitments/{provider}/{region}/{family}", "key": { "provider": "provider", "region": "region", "family": "family" } },
    delete: { "method": "DELETE", "path": "/v1/commitments/{provider}/{region}/{family}", "key": { "provider": "provider", "region": "region", "family": "family" } },
    inputs: [
      { "path": "provider", "type": "text", "change": "NEVER", "read": "provider", "required": true, "refers": "provider" },
      { "path": "region", "type": "text", "change": "NEVER", "read": "region", "required": true },
      { "path": "family", "type": "text", "change": "NEVER", "read": "family", "required": true },
      { "path": "vcpus", "type": "number", "change": "LIVE", "read": "vcpus", "create": "vcpus", "update": "vcpus", "required": true },
      { "path": "until", "type": "text", "change": "LIVE", "read": "until", "create": "until", "update": "until", "required": true }
    ]
  },
  "alert-rule": {
    key: ["name"],
    list: { "path": "/v1/alert-rules", "rows": "alertRules" },
    get: { "method": "GET", "path": "/v1/alert-rules/{alertRule}", "key": { "alertRule": "name" } },
    create: { "method": "PUT", "path": "/v1/alert-rules/{alertRule}", "key": { "alertRule": "name" }, "hasEtag": true, "hasCreateOnly": true },
    update: { "method": "PUT", "path": "/v1/alert-rules/{alertRule}", "key": { "alertRule": "name" }, "hasEtag": true, "hasCreateOnly": true },
    delete: { "method": "DELETE", "path": "/v1/alert-rules/{alertRule}", "key": { "alertRule": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "signal", "type": "text", "change": "LIVE", "read": "signal", "create": "rule.signal", "update": "rule.signal", "required": true },
      { "path": "test", "type": "text", "change": "LIVE", "read": "test", "create": "rule.test", "update": "rule.test", "required": true, "choices": ["above", "below", "absent", "rises"] },
      { "path": "value", "type": "number", "change": "LIVE", "read": "value", "create": "rule.value", "update": "rule.value" },
      { "path": "withinMs", "type": "number", "change": "LIVE", "read": "withinMs", "create": "rule.withinMs", "update": "rule.withinMs" },
      { "path": "forMs", "type": "number", "change": "LIVE", "read": "forMs", "create": "rule.forMs", "update": "rule.forMs" },
      { "path": "project", "type": "text", "change": "LIVE", "read": "project", "create": "rule.project", "update": "rule.project", "refers": "project" },
      { "path": "labels", "type": "text", "label": "map", "change": "LIVE", "read": "labels", "create": "rule.labels", "update": "rule.labels" },
      { "path": "severity", "type": "text", "change": "LIVE", "read": "severity", "create": "rule.severity", "update": "rule.severity", "default": "warning", "choices": ["info", "warning", "critical"] },
      { "path": "summary", "type": "text", "change": "LIVE", "read": "summary", "create": "rule.summary", "update": "rule.summary" }
    ]
  },
  "silence": {
    key: ["name"],
    list: { "path": "/v1/silences", "rows": "silences" },
    get: { "method": "GET", "path": "/v1/silences/{silence}", "key": { "silence": "name" } },
    create: { "method": "PUT", "path": "/v1/silences/{silence}", "key": { "silence": "name" }, "hasEtag": true, "hasCreateOnly": true },
    update: { "method": "PUT", "path": "/v1/silences/{silence}", "key": { "silence": "name" }, "hasEtag": true, "hasCreateOnly": true },
    delete: { "method": "DELETE", "path": "/v1/silences/{silence}", "key": { "silence": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "rule", "type": "text", "change": "LIVE", "read": "rule", "create": "what.rule", "update": "what.rule", "refers": "alert-rule" },
      { "path": "project", "type": "text", "change": "LIVE", "read": "project", "create": "what.project", "update": "what.project", "refers": "project" },
      { "path": "of", "type": "text", "change": "LIVE", "read": "of", "create": "what.of", "update": "what.of" },
      { "path": "until", "type": "text", "change": "LIVE", "read": "until", "create": "what.until", "update": "what.until", "required": true },
      { "path": "reason", "type": "text", "change": "LIVE", "read": "reason", "create": "what.reason", "update": "what.reason", "required": true }
    ]
  },
  "backup-policy": {
    key: ["name"],
    list: { "path": "/v1/backup-policies", "rows": "backupPolicies" },
    get: { "method": "GET", "path": "/v1/backup-policies/{backupPolicy}", "key": { "backupPolicy": "name" } },
    create: { "method": "PUT", "path": "/v1/backup-policies/{backupPolicy}", "key": { "backupPolicy": "name" }, "hasEtag": true, "hasCreateOnly": true },
    update: { "method": "PUT", "path": "/v1/backup-policies/{backupPolicy}", "key": { "backupPolicy": "name" }, "hasEtag": true, "hasCreateOnly": true },
    delete: { "method": "DELETE", "path": "/v1/backup-policies/{backupPolicy}", "key": { "backupPolicy": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "project", "type": "text", "change": "LIVE", "read": "project", "create": "policy.project", "update": "policy.project", "refers": "project" },
      { "path": "labels", "type": "text", "label": "map", "change": "LIVE", "read": "labels", "create": "policy.labels", "update": "policy.labels" },
      { "path": "store", "type": "text", "change": "LIVE", "read": "store", "create": "policy.store", "update": "policy.store", "refers": "store" },
      { "path": "copyTo", "type": "text", "change": "LIVE", "read": "copyTo", "create": "policy.copyTo", "update": "policy.copyTo", "refers": "store" },
      { "path": "everySeconds", "type": "number", "change": "LIVE", "read": "everySeconds", "create": "policy.everySeconds", "update": "policy.everySeconds" },
      { "path": "hours", "type": "text", "change": "LIVE", "read": "hours", "create": "policy.hours", "update": "policy.hours" },
      { "path": "timeZone", "type": "text", "change": "LIVE", "read": "timeZone", "create": "policy.timeZone", "update": "policy.timeZone", "default": "UTC" },
      { "path": "keep.last", "type": "number", "change": "LIVE", "read": "keep.last", "create": "policy.keep.last", "update": "policy.keep.last", "within": "keep" },
      { "path": "keep.hours", "type": "number", "change": "LIVE", "read": "keep.hours", "create": "policy.keep.hours", "update": "policy.keep.hours", "within": "keep" },
      { "path": "keep.days", "type": "number", "change": "LIVE", "read": "keep.days", "create": "policy.keep.days", "update": "policy.keep.days", "within": "keep" },
      { "path": "keep.weeks", "type": "number", "change": "LIVE", "read": "keep.weeks", "create": "policy.keep.weeks", "update": "policy.keep.weeks", "within": "keep" },
      { "path": "keep.months", "type": "number", "change": "LIVE", "read": "keep.months", "create": "policy.keep.months", "update": "policy.keep.months", "within": "keep" },
      { "path": "keep.years", "type": "number", "change": "LIVE", "read": "keep.years", "create": "policy.keep.years", "update": "policy.keep.years", "within": "keep" },
      { "path": "skipDisks", "type": "text", "label": "repeated", "change": "LIVE", "read": "skipDisks", "create": "policy.skipDisks", "update": "policy.skipDisks" },
      { "path": "bandwidthMibPerSecond", "type": "number", "change": "LIVE", "read": "bandwidthMibPerSecond", "create": "policy.bandwidthMibPerSecond", "update": "policy.bandwidthMibPerSecond" },
      { "path": "mustFreeze", "type": "bool", "change": "LIVE", "read": "mustFreeze", "create": "policy.mustFreeze", "update": "policy.mustFreeze" },
      { "path": "maxAgeSeconds", "type": "number", "change": "LIVE", "read": "maxAgeSeconds", "create": "policy.maxAgeSeconds", "update": "policy.maxAgeSeconds" },
      { "path": "testEverySeconds", "type": "number", "change": "LIVE", "read": "testEverySeconds", "create": "policy.testEverySeconds", "update": "policy.testEverySeconds" },
      { "path": "testConsoleText", "type": "text", "change": "LIVE", "read": "testConsoleText", "create": "policy.testConsoleText", "update": "policy.testConsoleText", "default": "login:" },
      { "path": "testTimeoutSeconds", "type": "number", "change": "LIVE", "read": "testTimeoutSeconds", "create": "policy.testTimeoutSeconds", "update": "policy.testTimeoutSeconds", "default": 600 },
      { "path": "replica", "type": "bool", "change": "LIVE", "read": "replica", "create": "policy.replica", "update": "policy.replica" },
      { "path": "paused", "type": "bool", "change": "LIVE", "read": "paused", "create": "policy.paused", "update": "policy.paused" },
      { "path": "keepDeletedSeconds", "type": "number", "change": "LIVE", "read": "keepDeletedSeconds", "create": "policy.keepDeletedSeconds", "update": "policy.keepDeletedSeconds" }
    ]
  },
  "image": {
    key: ["project", "name"],
    list: { "path": "/v1/images", "rows": "images" },
    get: { "method": "GET", "path": "/v1/images/{image}", "key": { "project": "project", "image": "name" } },
    create: { "method": "POST", "path": "/v1/images", "key": { "project": "project", "name": "name" } },
    delete: { "method": "DELETE", "path": "/v1/images/{image}", "key": { "project": "project", "image": "name" }, "options": ["retire"] },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "origin", "type": "text", "change": "NEVER", "read": "origin", "create": "origin" },
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "os", "type": "text", "change": "NEVER", "read": "os", "create": "os", "default": "linux", "choices": ["linux", "windows"] }
    ]
  },
  "issuer": {
    key: ["name"],
    list: { "path": "/v1/issuers", "rows": "issuers" },
    get: { "method": "GET", "path": "/v1/issuers/{issuer}", "key": { "issuer": "name" } },
    create: { "method": "POST", "path": "/v1/issuers", "key": { "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/issuers/{issuer}", "key": { "issuer": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/issuers/{issuer}", "key": { "issuer": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "url", "type": "text", "change": "NEVER", "read": "url", "create": "url", "required": true },
      { "path": "clientId", "type": "text", "change": "LIVE", "read": "clientId", "create": "clientId", "update": "clientId", "keptIfAbsent": true, "required": true },
      { "path": "groupsClaim", "type": "text", "change": "LIVE", "read": "groupsClaim", "create": "groupsClaim", "update": "groupsClaim", "keptIfAbsent": true, "default": "groups" },
      { "path": "scopes", "type": "text", "change": "LIVE", "read": "scopes", "create": "scopes", "update": "scopes", "keptIfAbsent": true, "default": "profile" },
      { "path": "clientSecret", "type": "text", "change": "LIVE", "create": "clientSecret", "update": "clientSecret", "keptIfAbsent": true, "secret": true }
    ]
  },
  "member": {
    key: ["project", "issuer", "user", "group"],
    list: { "path": "/v1/members", "rows": "members" },
    get: { "method": "GET", "path": "/v1/members:get", "key": { "project": "project", "issuer": "issuer", "user": "user", "group": "group" } },
    create: { "method": "POST", "path": "/v1/members", "key": { "project": "project", "issuer": "issuer", "user": "user", "group": "group" } },
    update: { "method": "POST", "path": "/v1/members", "key": { "project": "project", "issuer": "issuer", "user": "user", "group": "group" } },
    delete: { "method": "POST", "path": "/v1/members:remove", "key": { "project": "project", "issuer": "issuer", "user": "user", "group": "group" } },
    inputs: [
      { "path": "issuer", "type": "text", "change": "NEVER", "read": "issuer", "required": true, "refers": "issuer" },
      { "path": "user", "type": "text", "change": "NEVER", "read": "user" },
      { "path": "group", "type": "text", "change": "NEVER", "read": "group" },
      { "path": "role", "type": "text", "change": "LIVE", "read": "role", "create": "role", "update": "role", "required": true, "choices": ["viewer", "operator", "admin"] },
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "only", "type": "text", "change": "LIVE", "read": "only", "create": "only", "update": "only" },
      { "path": "labels", "type": "text", "label": "map", "change": "LIVE", "read": "labels", "create": "labels", "update": "labels" }
    ]
  },
  "migration-policy": {
    key: ["name"],
    list: { "path": "/v1/migration-policies", "rows": "migrationPolicies" },
    get: { "method": "GET", "path": "/v1/migration-policies/{migrationPolicy}", "key": { "migrationPolicy": "name" } },
    create: { "method": "PUT", "path": "/v1/migration-policies/{migrationPolicy}", "key": { "migrationPolicy": "name" }, "hasEtag": true, "hasCreateOnly": true },
    update: { "method": "PUT", "path": "/v1/migration-policies/{migrationPolicy}", "key": { "migrationPolicy": "name" }, "hasEtag": true, "hasCreateOnly": true },
    delete: { "method": "DELETE", "path": "/v1/migration-policies/{migrationPolicy}", "key": { "migrationPolicy": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "project", "type": "text", "change": "LIVE", "read": "project", "create": "policy.project", "update": "policy.project", "refers": "project" },
      { "path": "labels", "type": "text", "label": "map", "change": "LIVE", "read": "labels", "create": "policy.labels", "update": "policy.labels" },
      { "path": "bandwidthMibPerSecond", "type": "number", "change": "LIVE", "read": "bandwidthMibPerSecond", "create": "policy.bandwidthMibPerSecond", "update": "policy.bandwidthMibPerSecond" },
      { "path": "downtimeMs", "type": "number", "change": "LIVE", "read": "downtimeMs", "create": "policy.downtimeMs", "update": "policy.downtimeMs", "default": 300 },
      { "path": "neverSlowDown", "type": "bool", "change": "LIVE", "read": "neverSlowDown", "create": "policy.neverSlowDown", "update": "policy.neverSlowDown" },
      { "path": "connections", "type": "number", "change": "LIVE", "read": "connections", "create": "policy.connections", "update": "policy.connections", "default": 1 },
      { "path": "roundsMax", "type": "number", "change": "LIVE", "read": "roundsMax", "create": "policy.roundsMax", "update": "policy.roundsMax", "default": 20 },
      { "path": "stalledDowntimeMs", "type": "number", "change": "LIVE", "read": "stalledDowntimeMs", "create": "policy.stalledDowntimeMs", "update": "policy.stalledDowntimeMs" },
      { "path": "deadlineMs", "type": "number", "label": "optional", "change": "LIVE", "read": "deadlineMs", "create": "policy.deadlineMs", "update": "policy.deadlineMs" },
      { "path": "deadlineMsPerGib", "type": "number", "label": "optional", "change": "LIVE", "read": "deadlineMsPerGib", "create": "policy.deadlineMsPerGib", "update": "policy.deadlineMsPerGib" },
      { "path": "whenSilent", "type": "text", "change": "LIVE", "read": "whenSilent", "create": "policy.whenSilent", "update": "policy.whenSilent", "default": "stay", "choices": ["stay", "return"] }
    ]
  },
  "network": {
    inProject: true,
    key: ["project", "name"],
    get: { "method": "GET", "path": "/v1/projects/{project}/networks/{network}", "key": { "project": "project", "network": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/networks", "key": { "project": "project", "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}/networks/{network}", "key": { "project": "project", "network": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/networks/{network}", "key": { "project": "project", "network": "name" }, "hasEtag": true },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "ipv6", "type": "text", "change": "NEVER", "read": "ipv6", "create": "ipv6" },
      { "path": "routed", "type": "text", "label": "repeated", "change": "LIVE", "read": "routed", "create": "routed", "update": "routed" },
      { "path": "joined", "type": "object", "label": "repeated", "change": "LIVE", "read": "joined", "by": "JoinNetworks" },
      { "path": "vlan.bridge", "type": "text", "change": "NEVER", "read": "vlan.bridge", "create": "vlan.bridge", "within": "vlan", "required": true },
      { "path": "vlan.id", "type": "number", "change": "NEVER", "read": "vlan.id", "create": "vlan.id", "within": "vlan", "required": true },
      { "path": "private", "type": "bool", "change": "NEVER", "read": "private", "create": "private" },
      { "path": "prefix", "type": "text", "change": "NEVER", "read": "prefix", "create": "prefix" }
    ]
  },
  "firewall": {
    inProject: true,
    key: ["project", "name"],
    spec: "spec",
    get: { "method": "GET", "path": "/v1/projects/{project}/firewalls/{firewall}", "key": { "project": "project", "firewall": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/firewalls", "key": { "project": "project", "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}/firewalls/{firewall}", "key": { "project": "project", "firewall": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/firewalls/{firewall}", "key": { "project": "project", "firewall": "name" }, "hasEtag": true },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "to", "type": "text", "label": "map", "change": "LIVE", "read": "spec.to", "create": "spec.to", "update": "spec.to" },
      { "path": "from.labels", "type": "text", "label": "map", "change": "LIVE", "read": "spec.from.labels", "create": "spec.from.labels", "update": "spec.from.labels", "within": "from" },
      { "path": "fromPrefixes", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.fromPrefixes", "create": "spec.fromPrefixes", "update": "spec.fromPrefixes" },
      { "path": "ports", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.ports", "create": "spec.ports", "update": "spec.ports" }
    ]
  },
  "address": {
    inProject: true,
    key: ["project", "name"],
    get: { "method": "GET", "path": "/v1/projects/{project}/addresses/{address}", "key": { "project": "project", "address": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/addresses", "key": { "project": "project", "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}/addresses/{address}", "key": { "project": "project", "address": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/addresses/{address}", "key": { "project": "project", "address": "name" }, "hasEtag": true },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "pool", "type": "text", "change": "NEVER", "read": "pool", "create": "pool", "required": true, "refers": "address-pool" },
      { "path": "ip", "type": "text", "change": "NEVER", "read": "ip", "create": "ip" },
      { "path": "vm", "type": "text", "change": "LIVE", "read": "vm", "create": "vm", "update": "vm", "refers": "vm" }
    ]
  },
  "address-pool": {
    key: ["name"],
    list: { "path": "/v1/address-pools", "rows": "pools" },
    get: { "method": "GET", "path": "/v1/address-pools/{name}", "key": { "name": "name" } },
    create: { "method": "PUT", "path": "/v1/address-pools/{name}", "key": { "name": "name" } },
    update: { "method": "PUT", "path": "/v1/address-pools/{name}", "key": { "name": "name" } },
    delete: { "method": "DELETE", "path": "/v1/address-pools/{name}", "key": { "name": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "first", "type": "text", "change": "LIVE", "read": "first", "create": "first", "update": "first", "required": true },
      { "path": "last", "type": "text", "change": "LIVE", "read": "last", "create": "last", "update": "last", "required": true },
      { "path": "quotas", "type": "number", "label": "map", "change": "LIVE", "read": "quotas", "create": "quotas", "update": "quotas", "refers": "project" }
    ]
  },
  "territory": {
    key: ["name"],
    list: { "path": "/v1/territories", "rows": "territories" },
    get: { "method": "GET", "path": "/v1/territories/{territory}", "key": { "territory": "name" } },
    create: { "method": "POST", "path": "/v1/territories/{territory}", "key": { "territory": "name" } },
    update: { "method": "POST", "path": "/v1/territories/{territory}", "key": { "territory": "name" } },
    delete: { "method": "DELETE", "path": "/v1/territories/{territory}", "key": { "territory": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "countries", "type": "text", "label": "repeated", "change": "LIVE", "read": "countries", "create": "add", "update": "add", "remove": "remove", "required": true }
    ]
  },
  "location": {
    key: ["name"],
    list: { "path": "/v1/locations", "rows": "locations" },
    get: { "method": "GET", "path": "/v1/locations/{location}", "key": { "location": "name" } },
    create: { "method": "POST", "path": "/v1/locations/{location}", "key": { "location": "name" } },
    update: { "method": "POST", "path": "/v1/locations/{location}", "key": { "location": "name" } },
    delete: { "method": "DELETE", "path": "/v1/locations/{location}", "key": { "location": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "at", "type": "text", "change": "LIVE", "read": "at", "create": "at", "update": "at", "keptIfAbsent": true },
      { "path": "address", "type": "text", "change": "LIVE", "read": "address", "create": "address", "update": "address", "keptIfAbsent": true },
      { "path": "ms", "type": "number", "label": "map", "change": "LIVE", "read": "ms", "create": "ms", "update": "ms", "remove": "unset", "refers": "provider" }
    ]
  },
  "pool": {
    key: ["name"],
    list: { "path": "/v1/pools", "rows": "pools" },
    get: { "method": "GET", "path": "/v1/pools/{pool}", "key": { "pool": "name" } },
    create: { "method": "POST", "path": "/v1/pools", "key": { "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/pools/{pool}", "key": { "pool": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/pools/{pool}", "key": { "pool": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "location", "type": "text", "change": "NEVER", "read": "location", "create": "location", "required": true },
      { "path": "onlyHosts", "type": "text", "label": "repeated", "change": "LIVE", "read": "onlyHosts", "create": "onlyHosts", "update": "onlyHosts" }
    ]
  },
  "provider": {
    key: ["name"],
    list: { "path": "/v1/providers", "rows": "providers" },
    get: { "method": "GET", "path": "/v1/providers/{provider}", "key": { "provider": "name" } },
    create: { "method": "POST", "path": "/v1/providers", "key": { "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/providers/{provider}", "key": { "provider": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/providers/{provider}", "key": { "provider": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "kind", "type": "text", "change": "NEVER", "read": "kind", "create": "kind", "required": true, "choices": ["aws", "azure", "google", "hetzner", "openstack", "proxmox", "novacron", "simulator"] },
      { "path": "endpoint", "type": "text", "change": "NEVER", "read": "endpoint", "create": "endpoint" },
      { "path": "vcpusMax", "type": "number", "change": "LIVE", "read": "vcpusMax", "create": "vcpusMax", "update": "vcpusMax", "keptIfAbsent": true, "required": true },
      { "path": "priceMaxMicrosPerHour", "type": "number", "change": "LIVE", "read": "priceMaxMicrosPerHour", "create": "priceMaxMicrosPerHour", "update": "priceMaxMicrosPerHour", "keptIfAbsent": true, "required": true },
      { "path": "pricePercent", "type": "number", "change": "LIVE", "read": "pricePercent", "by": "AdjustPrices" },
      { "path": "budget.budgetMicros", "type": "number", "label": "optional", "change": "LIVE", "read": "budget.budgetMicros", "update": "budget.budgetMicros" },
      { "path": "options", "type": "text", "label": "map", "change": "LIVE", "read": "options", "create": "options", "update": "options", "remove": "options" },
      { "path": "regions", "type": "text", "label": "repeated", "change": "LIVE", "read": "regions", "create": "regions", "update": "regions" },
      { "path": "credentials", "type": "bytes", "change": "LIVE", "create": "credentials", "update": "credentials", "secret": true },
      { "path": "profile", "type": "text", "change": "LIVE", "create": "profile", "update": "profile" },
      { "path": "proxyPassword", "type": "bytes", "change": "LIVE", "create": "proxyPassword", "update": "proxyPassword", "secret": true },
      { "path": "nodeRole", "type": "bool", "change": "LIVE", "create": "nodeRole", "update": "nodeRole" }
    ]
  },
  "mapped-image": {
    key: ["provider", "region", "image"],
    get: { "method": "GET", "path": "/v1/providers/{provider}/images/{region}/{image}", "key": { "provider": "provider", "region": "region", "image": "image" } },
    create: { "method": "POST", "path": "/v1/providers/{provider}:mapImage", "key": { "provider": "provider", "region": "region", "image": "image" } },
    update: { "method": "POST", "path": "/v1/providers/{provider}:mapImage", "key": { "provider": "provider", "region": "region", "image": "image" } },
    delete: { "method": "POST", "path": "/v1/providers/{provider}:mapImage", "key": { "provider": "provider", "region": "region", "image": "image" } },
    inputs: [
      { "path": "image", "type": "text", "change": "NEVER", "read": "image", "required": true, "refers": "image" },
      { "path": "region", "type": "text", "change": "NEVER", "read": "region", "required": true },
      { "path": "called", "type": "text", "change": "LIVE", "read": "called", "create": "called", "update": "called", "required": true },
      { "path": "provider", "type": "text", "change": "NEVER", "read": "provider", "required": true, "refers": "provider" }
    ]
  },
  "receiver": {
    key: ["name"],
    list: { "path": "/v1/receivers", "rows": "receivers" },
    get: { "method": "GET", "path": "/v1/receivers/{receiver}", "key": { "receiver": "name" } },
    create: { "method": "POST", "path": "/v1/receivers", "key": { "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/receivers/{receiver}", "key": { "receiver": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/receivers/{receiver}", "key": { "receiver": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "kind", "type": "text", "change": "NEVER", "read": "kind", "create": "kind", "required": true, "choices": ["mail", "webhook", "alertmanager"] },
      { "path": "from", "type": "text", "change": "LIVE", "read": "from", "create": "from", "update": "from", "keptIfAbsent": true },
      { "path": "to", "type": "text", "label": "repeated", "change": "LIVE", "read": "to", "create": "to", "update": "to" },
      { "path": "user", "type": "text", "change": "LIVE", "read": "user", "create": "user", "update": "user", "keptIfAbsent": true },
      { "path": "caPem", "type": "text", "change": "LIVE", "read": "caPem", "create": "caPem", "update": "caPem", "keptIfAbsent": true },
      { "path": "minSeverity", "type": "text", "change": "LIVE", "read": "minSeverity", "create": "minSeverity", "update": "minSeverity", "keptIfAbsent": true, "default": "info", "choices": ["info", "warning", "critical"] },
      { "path": "url", "type": "text", "change": "LIVE", "create": "url", "update": "url", "keptIfAbsent": true, "required": true, "secret": true },
      { "path": "password", "type": "text", "change": "LIVE", "create": "password", "update": "password", "keptIfAbsent": true, "secret": true },
      { "path": "bearerToken", "type": "text", "change": "LIVE", "create": "bearerToken", "update": "bearerToken", "keptIfAbsent": true, "secret": true }
    ]
  },
  "snapshot": {
    inProject: true,
    key: ["project", "vm", "name"],
    get: { "method": "GET", "path": "/v1/projects/{project}/vms/{vm}/snapshots/{snapshot}", "key": { "project": "project", "vm": "vm", "snapshot": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/vms/{vm}/snapshots", "key": { "project": "project", "vm": "vm", "name": "name" } },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/vms/{vm}/snapshots/{snapshot}", "key": { "project": "project", "vm": "vm", "snapshot": "name" } },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "vm", "type": "text", "change": "NEVER", "read": "vm", "required": true, "refers": "vm" },
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "mustFreeze", "type": "bool", "change": "NEVER", "create": "mustFreeze" },
      { "path": "withMemory", "type": "bool", "change": "NEVER", "create": "withMemory" }
    ]
  },
  "standby": {
    inProject: true,
    key: ["project"],
    spec: "outbound.spec",
    list: { "path": "/v1/standbys", "rows": "standbys" },
    get: { "method": "GET", "path": "/v1/projects/{project}/standby", "key": { "project": "project" } },
    create: { "method": "PUT", "path": "/v1/projects/{project}/standby", "key": { "project": "project" } },
    update: { "method": "PUT", "path": "/v1/projects/{project}/standby", "key": { "project": "project" } },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/standby", "key": { "project": "project" } },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "to", "type": "text", "change": "LIVE", "read": "outbound.spec.to", "create": "spec.to", "update": "spec.to", "required": true, "refers": "provider" },
      { "path": "remote.keepSeconds", "type": "number", "label": "optional", "change": "LIVE", "read": "outbound.spec.remote.keepSeconds", "create": "spec.remote.keepSeconds", "update": "spec.remote.keepSeconds", "default": 604800 },
      { "path": "remote.networks", "type": "text", "label": "map", "change": "LIVE", "read": "outbound.spec.remote.networks", "create": "spec.remote.networks", "update": "spec.remote.networks" },
      { "path": "remote.pools", "type": "text", "label": "map", "change": "LIVE", "read": "outbound.spec.remote.pools", "create": "spec.remote.pools", "update": "spec.remote.pools" },
      { "path": "bandwidthMibPerSecond", "type": "number", "change": "LIVE", "read": "outbound.spec.bandwidthMibPerSecond", "create": "spec.bandwidthMibPerSecond", "update": "spec.bandwidthMibPerSecond" },
      { "path": "rpoSeconds", "type": "number", "change": "LIVE", "read": "outbound.spec.rpoSeconds", "create": "spec.rpoSeconds", "update": "spec.rpoSeconds", "default": 900 },
      { "path": "rtoSeconds", "type": "number", "change": "LIVE", "read": "outbound.spec.rtoSeconds", "create": "spec.rtoSeconds", "update": "spec.rtoSeconds", "default": 1800 },
      { "path": "check", "type": "text", "change": "LIVE", "read": "outbound.spec.check", "create": "spec.check", "update": "spec.check" },
      { "path": "checks", "type": "text", "label": "map", "change": "LIVE", "read": "outbound.spec.checks", "create": "spec.checks", "update": "spec.checks", "refers": "vm" },
      { "path": "timeoutSeconds", "type": "number", "change": "LIVE", "read": "outbound.spec.timeoutSeconds", "create": "spec.timeoutSeconds", "update": "spec.timeoutSeconds", "default": 300 },
      { "path": "rehearsals", "type": "text", "change": "LIVE", "read": "outbound.spec.rehearsals", "create": "spec.rehearsals", "update": "spec.rehearsals" },
      { "path": "timeZone", "type": "text", "change": "LIVE", "read": "outbound.spec.timeZone", "create": "spec.timeZone", "update": "spec.timeZone" },
      { "path": "witness", "type": "text", "change": "LIVE", "read": "outbound.spec.witness", "create": "spec.witness", "update": "spec.witness" },
      { "path": "leaseSeconds", "type": "number", "change": "LIVE", "read": "outbound.spec.leaseSeconds", "create": "spec.leaseSeconds", "update": "spec.leaseSeconds" }
    ]
  },
  "store": {
    key: ["name"],
    list: { "path": "/v1/stores", "rows": "stores" },
    get: { "method": "GET", "path": "/v1/stores/{store}", "key": { "store": "name" } },
    create: { "method": "POST", "path": "/v1/stores", "key": { "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/stores/{store}", "key": { "store": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/stores/{store}", "key": { "store": "name" } },
    inputs: [
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "url", "type": "text", "change": "LIVE", "read": "url", "create": "url", "update": "url", "required": true },
      { "path": "appendOnly", "type": "bool", "change": "LIVE", "read": "appendOnly", "create": "appendOnly", "update": "appendOnly", "keptIfAbsent": true },
      { "path": "labels", "type": "text", "label": "map", "change": "LIVE", "read": "labels", "create": "labels", "update": "setLabels", "remove": "removeLabels" },
      { "path": "clusterBackups", "type": "bool", "change": "LIVE", "read": "clusterBackups", "update": "clusterBackups", "keptIfAbsent": true, "default": true },
      { "path": "maxUploads", "type": "number", "change": "LIVE", "read": "maxUploads", "create": "maxUploads", "update": "maxUploads", "keptIfAbsent": true },
      { "path": "objectLock", "type": "bool", "change": "LIVE", "read": "objectLock", "create": "objectLock", "update": "objectLock", "keptIfAbsent": true },
      { "path": "asOf", "type": "text", "change": "LIVE", "read": "asOf", "create": "asOf", "update": "asOf", "keptIfAbsent": true },
      { "path": "secret.password", "type": "text", "change": "LIVE", "create": "secret.password", "update": "secret.password", "within": "secret", "secret": true },
      { "path": "secret.accessKeyId", "type": "text", "change": "LIVE", "create": "secret.accessKeyId", "update": "secret.accessKeyId", "within": "secret", "secret": true },
      { "path": "secret.secretAccessKey", "type": "text", "change": "LIVE", "create": "secret.secretAccessKey", "update": "secret.secretAccessKey", "within": "secret", "secret": true },
      { "path": "secret.region", "type": "text", "change": "LIVE", "create": "secret.region", "update": "secret.region", "within": "secret", "secret": true },
      { "path": "secret.caPem", "type": "text", "change": "LIVE", "create": "secret.caPem", "update": "secret.caPem", "within": "secret", "secret": true },
      { "path": "secret.sshKey", "type": "text", "change": "LIVE", "create": "secret.sshKey", "update": "secret.sshKey", "within": "secret", "secret": true },
      { "path": "secret.sshHostKeys", "type": "text", "change": "LIVE", "create": "secret.sshHostKeys", "update": "secret.sshHostKeys", "within": "secret", "secret": true },
      { "path": "existing", "type": "bool", "change": "NEVER", "create": "existing" }
    ]
  },
  "vm": {
    inProject: true,
    key: ["project", "name"],
    spec: "spec",
    get: { "method": "GET", "path": "/v1/projects/{project}/vms/{vm}", "key": { "project": "project", "vm": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/vms", "key": { "project": "project", "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}/vms/{vm}", "key": { "project": "project", "vm": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/vms/{vm}", "key": { "project": "project", "vm": "name" }, "hasEtag": true },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "name", "type": "text", "change": "LIVE", "read": "name", "by": "RenameVm", "required": true },
      { "path": "schedule.times", "type": "text", "change": "LIVE", "read": "schedule.times", "by": "ScheduleVm", "within": "schedule", "required": true },
      { "path": "schedule.timeZone", "type": "text", "change": "LIVE", "read": "schedule.timeZone", "by": "ScheduleVm", "within": "schedule" },
      { "path": "power", "type": "text", "change": "LIVE", "read": "power", "by": "StartVm", "choices": ["running", "paused", "stopped"] },
      { "path": "vcpus", "type": "number", "change": "NEXT_START", "read": "spec.vcpus", "create": "spec.vcpus", "update": "spec.vcpus", "required": true },
      { "path": "memoryMib", "type": "number", "change": "NEXT_START", "read": "spec.memoryMib", "create": "spec.memoryMib", "update": "spec.memoryMib", "required": true },
      { "path": "image", "type": "text", "change": "NEVER", "read": "spec.image", "create": "spec.image", "required": true, "refers": "image" },
      { "path": "rootDiskMib", "type": "number", "change": "GROWS", "read": "spec.rootDiskMib", "create": "spec.rootDiskMib", "update": "spec.rootDiskMib" },
      { "path": "disks", "type": "object", "label": "repeated", "change": "GROWS", "read": "spec.disks", "create": "spec.disks", "update": "spec.disks" },
      { "path": "nics", "type": "object", "label": "repeated", "change": "LIVE", "read": "spec.nics", "create": "spec.nics", "update": "spec.nics" },
      { "path": "cmdline", "type": "text", "change": "NEXT_START", "read": "spec.cmdline", "create": "spec.cmdline", "update": "spec.cmdline", "secret": true },
      { "path": "userData", "type": "text", "change": "NEVER", "read": "spec.userData", "create": "spec.userData", "secret": true },
      { "path": "runPolicy", "type": "text", "change": "LIVE", "read": "spec.runPolicy", "create": "spec.runPolicy", "update": "spec.runPolicy", "default": "on_failure", "choices": ["always", "on_failure", "manual"] },
      { "path": "deletionProtection", "type": "bool", "change": "LIVE", "read": "spec.deletionProtection", "create": "spec.deletionProtection", "update": "spec.deletionProtection" },
      { "path": "host", "type": "text", "change": "LIVE", "read": "spec.host", "create": "spec.host", "update": "spec.host", "refers": "host" },
      { "path": "labels", "type": "text", "label": "map", "change": "LIVE", "read": "spec.labels", "create": "spec.labels", "update": "spec.labels" },
      { "path": "failover", "type": "text", "change": "NEXT_START", "read": "spec.failover", "create": "spec.failover", "update": "spec.failover", "choices": ["stay", "rebuild", "restart"] },
      { "path": "failoverPriority", "type": "number", "label": "optional", "change": "LIVE", "read": "spec.failoverPriority", "create": "spec.failoverPriority", "update": "spec.failoverPriority", "default": 50 },
      { "path": "failoverAfter", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.failoverAfter", "create": "spec.failoverAfter", "update": "spec.failoverAfter" },
      { "path": "placement.hostLabels", "type": "text", "label": "map", "change": "LIVE", "read": "spec.placement.hostLabels", "create": "spec.placement.hostLabels", "update": "spec.placement.hostLabels" },
      { "path": "placement.near", "type": "text", "label": "map", "change": "LIVE", "read": "spec.placement.near", "create": "spec.placement.near", "update": "spec.placement.near" },
      { "path": "placement.apartFrom", "type": "text", "label": "map", "change": "LIVE", "read": "spec.placement.apartFrom", "create": "spec.placement.apartFrom", "update": "spec.placement.apartFrom" },
      { "path": "placement.domain", "type": "text", "change": "LIVE", "read": "spec.placement.domain", "create": "spec.placement.domain", "update": "spec.placement.domain" },
      { "path": "placement.scoring", "type": "text", "change": "LIVE", "read": "spec.placement.scoring", "create": "spec.placement.scoring", "update": "spec.placement.scoring", "default": "spread", "choices": ["spread", "pack"] },
      { "path": "placement.countries", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.placement.countries", "create": "spec.placement.countries", "update": "spec.placement.countries", "refers": "territory" },
      { "path": "placement.attested", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.placement.attested", "create": "spec.placement.attested", "update": "spec.placement.attested" },
      { "path": "placement.latencyMs", "type": "number", "label": "map", "change": "LIVE", "read": "spec.placement.latencyMs", "create": "spec.placement.latencyMs", "update": "spec.placement.latencyMs", "refers": "location" },
      { "path": "placement.preferApartFrom", "type": "text", "label": "map", "change": "LIVE", "read": "spec.placement.preferApartFrom", "create": "spec.placement.preferApartFrom", "update": "spec.placement.preferApartFrom" },
      { "path": "pool", "type": "text", "change": "LIVE", "read": "spec.pool", "create": "spec.pool", "by": "MoveVmDisks" },
      { "path": "cpu", "type": "text", "change": "NEXT_START", "read": "spec.cpu", "create": "spec.cpu", "update": "spec.cpu" },
      { "path": "userDataBytes", "type": "bytes", "change": "NEVER", "read": "spec.userDataBytes", "create": "spec.userDataBytes", "secret": true },
      { "path": "networkConfig", "type": "text", "change": "NEVER", "read": "spec.networkConfig", "create": "spec.networkConfig", "secret": true },
      { "path": "rent.priceMaxMicrosPerHour", "type": "number", "change": "NEXT_START", "read": "spec.rent.priceMaxMicrosPerHour", "create": "spec.rent.priceMaxMicrosPerHour", "update": "spec.rent.priceMaxMicrosPerHour", "within": "rent", "required": true },
      { "path": "rent.provider", "type": "text", "change": "NEXT_START", "read": "spec.rent.provider", "create": "spec.rent.provider", "update": "spec.rent.provider", "within": "rent", "refers": "provider" },
      { "path": "rent.region", "type": "text", "change": "NEXT_START", "read": "spec.rent.region", "create": "spec.rent.region", "update": "spec.rent.region", "within": "rent" },
      { "path": "rent.zone", "type": "text", "change": "NEXT_START", "read": "spec.rent.zone", "create": "spec.rent.zone", "update": "spec.rent.zone", "within": "rent" },
      { "path": "rent.machine", "type": "text", "change": "NEXT_START", "read": "spec.rent.machine", "create": "spec.rent.machine", "update": "spec.rent.machine", "within": "rent" },
      { "path": "rent.sharedCpus", "type": "bool", "change": "NEXT_START", "read": "spec.rent.sharedCpus", "create": "spec.rent.sharedCpus", "update": "spec.rent.sharedCpus", "within": "rent" },
      { "path": "rent.spot", "type": "bool", "change": "NEXT_START", "read": "spec.rent.spot", "create": "spec.rent.spot", "update": "spec.rent.spot", "within": "rent" },
      { "path": "rent.nested", "type": "bool", "change": "NEXT_START", "read": "spec.rent.nested", "create": "spec.rent.nested", "update": "spec.rent.nested", "within": "rent" },
      { "path": "firmware", "type": "text", "change": "NEXT_START", "read": "spec.firmware", "create": "spec.firmware", "update": "spec.firmware", "default": "bios", "choices": ["bios", "uefi", "uefi-secure"] },
      { "path": "tpm", "type": "bool", "change": "NEXT_START", "read": "spec.tpm", "create": "spec.tpm", "update": "spec.tpm" },
      { "path": "diskBus", "type": "text", "change": "NEXT_START", "read": "spec.diskBus", "create": "spec.diskBus", "update": "spec.diskBus", "default": "virtio", "choices": ["virtio", "sata"] },
      { "path": "until", "type": "text", "change": "LIVE", "read": "spec.until", "create": "spec.until", "update": "spec.until" },
      { "path": "description", "type": "text", "change": "LIVE", "read": "spec.description", "create": "spec.description", "update": "spec.description" },
      { "path": "publish", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.publish", "create": "spec.publish", "update": "spec.publish" },
      { "path": "encrypt", "type": "bool", "change": "GROWS", "read": "spec.encrypt", "create": "spec.encrypt", "by": "MoveVmDisks" },
      { "path": "hardwareVersion", "type": "number", "change": "NEXT_START", "read": "spec.hardwareVersion", "create": "spec.hardwareVersion", "update": "spec.hardwareVersion" },
      { "path": "machineType", "type": "text", "change": "NEXT_START", "read": "spec.machineType", "create": "spec.machineType", "update": "spec.machineType" },
      { "path": "cdroms", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.cdroms", "create": "spec.cdroms", "update": "spec.cdroms", "refers": "image" },
      { "path": "os", "type": "text", "change": "NEXT_START", "read": "spec.os", "create": "spec.os", "update": "spec.os", "default": "linux", "choices": ["linux", "windows"] },
      { "path": "timeZone", "type": "text", "change": "NEXT_START", "read": "spec.timeZone", "create": "spec.timeZone", "update": "spec.timeZone" },
      { "path": "unattend", "type": "text", "change": "NEXT_START", "read": "spec.unattend", "create": "spec.unattend", "update": "spec.unattend", "secret": true },
      { "path": "devices", "type": "number", "label": "map", "change": "LIVE", "read": "spec.devices", "create": "spec.devices", "update": "spec.devices" },
      { "path": "diskLimits.iops", "type": "number", "change": "LIVE", "read": "spec.diskLimits.iops", "create": "spec.diskLimits.iops", "update": "spec.diskLimits.iops" },
      { "path": "diskLimits.bandwidthMibPerSecond", "type": "number", "change": "LIVE", "read": "spec.diskLimits.bandwidthMibPerSecond", "create": "spec.diskLimits.bandwidthMibPerSecond", "update": "spec.diskLimits.bandwidthMibPerSecond" },
      { "path": "startDelaySeconds", "type": "number", "label": "optional", "change": "LIVE", "read": "spec.startDelaySeconds", "create": "spec.startDelaySeconds", "update": "spec.startDelaySeconds", "default": 0 },
      { "path": "from.vm", "type": "text", "change": "NEVER", "create": "from.vm", "within": "from", "required": true },
      { "path": "from.snapshot", "type": "text", "change": "NEVER", "create": "from.snapshot", "within": "from", "required": true }
    ]
  },
  "vm-group": {
    inProject: true,
    key: ["project", "name"],
    spec: "spec",
    get: { "method": "GET", "path": "/v1/projects/{project}/vm-groups/{vmGroup}", "key": { "project": "project", "vmGroup": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/vm-groups", "key": { "project": "project", "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}/vm-groups/{vmGroup}", "key": { "project": "project", "vmGroup": "name" }, "options": ["relabel"], "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/vm-groups/{vmGroup}", "key": { "project": "project", "vmGroup": "name" }, "hasEtag": true },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "name", "type": "text", "change": "NEVER", "read": "name", "required": true },
      { "path": "template.vcpus", "type": "number", "change": "LIVE", "read": "spec.template.vcpus", "create": "spec.template.vcpus", "update": "spec.template.vcpus", "required": true },
      { "path": "template.memoryMib", "type": "number", "change": "LIVE", "read": "spec.template.memoryMib", "create": "spec.template.memoryMib", "update": "spec.template.memoryMib", "required": true },
      { "path": "template.image", "type": "text", "change": "LIVE", "read": "spec.template.image", "create": "spec.template.image", "update": "spec.template.image", "required": true, "refers": "image" },
      { "path": "template.rootDiskMib", "type": "number", "change": "LIVE", "read": "spec.template.rootDiskMib", "create": "spec.template.rootDiskMib", "update": "spec.template.rootDiskMib" },
      { "path": "template.disks", "type": "object", "label": "repeated", "change": "LIVE", "read": "spec.template.disks", "create": "spec.template.disks", "update": "spec.template.disks" },
      { "path": "template.nics", "type": "object", "label": "repeated", "change": "LIVE", "read": "spec.template.nics", "create": "spec.template.nics", "update": "spec.template.nics" },
      { "path": "template.cmdline", "type": "text", "change": "LIVE", "read": "spec.template.cmdline", "create": "spec.template.cmdline", "update": "spec.template.cmdline", "secret": true },
      { "path": "template.userData", "type": "text", "change": "LIVE", "read": "spec.template.userData", "create": "spec.template.userData", "update": "spec.template.userData", "secret": true },
      { "path": "template.runPolicy", "type": "text", "change": "LIVE", "read": "spec.template.runPolicy", "create": "spec.template.runPolicy", "update": "spec.template.runPolicy", "default": "on_failure", "choices": ["always", "on_failure", "manual"] },
      { "path": "template.deletionProtection", "type": "bool", "change": "LIVE", "read": "spec.template.deletionProtection", "create": "spec.template.deletionProtection", "update": "spec.template.deletionProtection" },
      { "path": "template.host", "type": "text", "change": "LIVE", "read": "spec.template.host", "create": "spec.template.host", "update": "spec.template.host", "refers": "host" },
      { "path": "template.labels", "type": "text", "label": "map", "change": "LIVE", "read": "spec.template.labels", "create": "spec.template.labels", "update": "spec.template.labels" },
      { "path": "template.failover", "type": "text", "change": "LIVE", "read": "spec.template.failover", "create": "spec.template.failover", "update": "spec.template.failover", "choices": ["stay", "rebuild", "restart"] },
      { "path": "template.failoverPriority", "type": "number", "label": "optional", "change": "LIVE", "read": "spec.template.failoverPriority", "create": "spec.template.failoverPriority", "update": "spec.template.failoverPriority", "default": 50 },
      { "path": "template.failoverAfter", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.template.failoverAfter", "create": "spec.template.failoverAfter", "update": "spec.template.failoverAfter" },
      { "path": "template.placement.hostLabels", "type": "text", "label": "map", "change": "LIVE", "read": "spec.template.placement.hostLabels", "create": "spec.template.placement.hostLabels", "update": "spec.template.placement.hostLabels" },
      { "path": "template.placement.near", "type": "text", "label": "map", "change": "LIVE", "read": "spec.template.placement.near", "create": "spec.template.placement.near", "update": "spec.template.placement.near" },
      { "path": "template.placement.apartFrom", "type": "text", "label": "map", "change": "LIVE", "read": "spec.template.placement.apartFrom", "create": "spec.template.placement.apartFrom", "update": "spec.template.placement.apartFrom" },
      { "path": "template.placement.domain", "type": "text", "change": "LIVE", "read": "spec.template.placement.domain", "create": "spec.template.placement.domain", "update": "spec.template.placement.domain" },
      { "path": "template.placement.scoring", "type": "text", "change": "LIVE", "read": "spec.template.placement.scoring", "create": "spec.template.placement.scoring", "update": "spec.template.placement.scoring", "default": "spread", "choices": ["spread", "pack"] },
      { "path": "template.placement.countries", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.template.placement.countries", "create": "spec.template.placement.countries", "update": "spec.template.placement.countries", "refers": "territory" },
      { "path": "template.placement.attested", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.template.placement.attested", "create": "spec.template.placement.attested", "update": "spec.template.placement.attested" },
      { "path": "template.placement.latencyMs", "type": "number", "label": "map", "change": "LIVE", "read": "spec.template.placement.latencyMs", "create": "spec.template.placement.latencyMs", "update": "spec.template.placement.latencyMs", "refers": "location" },
      { "path": "template.placement.preferApartFrom", "type": "text", "label": "map", "change": "LIVE", "read": "spec.template.placement.preferApartFrom", "create": "spec.template.placement.preferApartFrom", "update": "spec.template.placement.preferApartFrom" },
      { "path": "template.pool", "type": "text", "change": "LIVE", "read": "spec.template.pool", "create": "spec.template.pool", "update": "spec.template.pool" },
      { "path": "template.cpu", "type": "text", "change": "LIVE", "read": "spec.template.cpu", "create": "spec.template.cpu", "update": "spec.template.cpu" },
      { "path": "template.userDataBytes", "type": "bytes", "change": "LIVE", "read": "spec.template.userDataBytes", "create": "spec.template.userDataBytes", "update": "spec.template.userDataBytes", "secret": true },
      { "path": "template.networkConfig", "type": "text", "change": "LIVE", "read": "spec.template.networkConfig", "create": "spec.template.networkConfig", "update": "spec.template.networkConfig", "secret": true },
      { "path": "template.rent.priceMaxMicrosPerHour", "type": "number", "change": "LIVE", "read": "spec.template.rent.priceMaxMicrosPerHour", "create": "spec.template.rent.priceMaxMicrosPerHour", "update": "spec.template.rent.priceMaxMicrosPerHour", "within": "template.rent", "required": true },
      { "path": "template.rent.provider", "type": "text", "change": "LIVE", "read": "spec.template.rent.provider", "create": "spec.template.rent.provider", "update": "spec.template.rent.provider", "within": "template.rent", "refers": "provider" },
      { "path": "template.rent.region", "type": "text", "change": "LIVE", "read": "spec.template.rent.region", "create": "spec.template.rent.region", "update": "spec.template.rent.region", "within": "template.rent" },
      { "path": "template.rent.zone", "type": "text", "change": "LIVE", "read": "spec.template.rent.zone", "create": "spec.template.rent.zone", "update": "spec.template.rent.zone", "within": "template.rent" },
      { "path": "template.rent.machine", "type": "text", "change": "LIVE", "read": "spec.template.rent.machine", "create": "spec.template.rent.machine", "update": "spec.template.rent.machine", "within": "template.rent" },
      { "path": "template.rent.sharedCpus", "type": "bool", "change": "LIVE", "read": "spec.template.rent.sharedCpus", "create": "spec.template.rent.sharedCpus", "update": "spec.template.rent.sharedCpus", "within": "template.rent" },
      { "path": "template.rent.spot", "type": "bool", "change": "LIVE", "read": "spec.template.rent.spot", "create": "spec.template.rent.spot", "update": "spec.template.rent.spot", "within": "template.rent" },
      { "path": "template.rent.nested", "type": "bool", "change": "LIVE", "read": "spec.template.rent.nested", "create": "spec.template.rent.nested", "update": "spec.template.rent.nested", "within": "template.rent" },
      { "path": "template.firmware", "type": "text", "change": "LIVE", "read": "spec.template.firmware", "create": "spec.template.firmware", "update": "spec.template.firmware", "default": "bios", "choices": ["bios", "uefi", "uefi-secure"] },
      { "path": "template.tpm", "type": "bool", "change": "LIVE", "read": "spec.template.tpm", "create": "spec.template.tpm", "update": "spec.template.tpm" },
      { "path": "template.diskBus", "type": "text", "change": "LIVE", "read": "spec.template.diskBus", "create": "spec.template.diskBus", "update": "spec.template.diskBus", "default": "virtio", "choices": ["virtio", "sata"] },
      { "path": "template.until", "type": "text", "change": "LIVE", "read": "spec.template.until", "create": "spec.template.until", "update": "spec.template.until" },
      { "path": "template.description", "type": "text", "change": "LIVE", "read": "spec.template.description", "create": "spec.template.description", "update": "spec.template.description" },
      { "path": "template.publish", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.template.publish", "create": "spec.template.publish", "update": "spec.template.publish" },
      { "path": "template.encrypt", "type": "bool", "change": "LIVE", "read": "spec.template.encrypt", "create": "spec.template.encrypt", "update": "spec.template.encrypt" },
      { "path": "template.hardwareVersion", "type": "number", "change": "LIVE", "read": "spec.template.hardwareVersion", "create": "spec.template.hardwareVersion", "update": "spec.template.hardwareVersion" },
      { "path": "template.machineType", "type": "text", "change": "LIVE", "read": "spec.template.machineType", "create": "spec.template.machineType", "update": "spec.template.machineType" },
      { "path": "template.cdroms", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.template.cdroms", "create": "spec.template.cdroms", "update": "spec.template.cdroms", "refers": "image" },
      { "path": "template.os", "type": "text", "change": "LIVE", "read": "spec.template.os", "create": "spec.template.os", "update": "spec.template.os", "default": "linux", "choices": ["linux", "windows"] },
      { "path": "template.timeZone", "type": "text", "change": "LIVE", "read": "spec.template.timeZone", "create": "spec.template.timeZone", "update": "spec.template.timeZone" },
      { "path": "template.unattend", "type": "text", "change": "LIVE", "read": "spec.template.unattend", "create": "spec.template.unattend", "update": "spec.template.unattend", "secret": true },
      { "path": "template.devices", "type": "number", "label": "map", "change": "LIVE", "read": "spec.template.devices", "create": "spec.template.devices", "update": "spec.template.devices" },
      { "path": "template.diskLimits.iops", "type": "number", "change": "LIVE", "read": "spec.template.diskLimits.iops", "create": "spec.template.diskLimits.iops", "update": "spec.template.diskLimits.iops" },
      { "path": "template.diskLimits.bandwidthMibPerSecond", "type": "number", "change": "LIVE", "read": "spec.template.diskLimits.bandwidthMibPerSecond", "create": "spec.template.diskLimits.bandwidthMibPerSecond", "update": "spec.template.diskLimits.bandwidthMibPerSecond" },
      { "path": "template.startDelaySeconds", "type": "number", "label": "optional", "change": "LIVE", "read": "spec.template.startDelaySeconds", "create": "spec.template.startDelaySeconds", "update": "spec.template.startDelaySeconds", "default": 0 },
      { "path": "min", "type": "number", "change": "LIVE", "read": "spec.min", "create": "spec.min", "update": "spec.min" },
      { "path": "max", "type": "number", "change": "LIVE", "read": "spec.max", "create": "spec.max", "update": "spec.max", "required": true },
      { "path": "target", "type": "text", "change": "LIVE", "read": "spec.target", "create": "spec.target", "update": "spec.target" },
      { "path": "schedule", "type": "text", "label": "repeated", "change": "LIVE", "read": "spec.schedule", "create": "spec.schedule", "update": "spec.schedule" },
      { "path": "timeZone", "type": "text", "change": "LIVE", "read": "spec.timeZone", "create": "spec.timeZone", "update": "spec.timeZone" },
      { "path": "healthCheck", "type": "text", "change": "LIVE", "read": "spec.healthCheck", "create": "spec.healthCheck", "update": "spec.healthCheck" },
      { "path": "graceSeconds", "type": "number", "label": "optional", "change": "LIVE", "read": "spec.graceSeconds", "create": "spec.graceSeconds", "update": "spec.graceSeconds", "default": 300 },
      { "path": "drainSeconds", "type": "number", "label": "optional", "change": "LIVE", "read": "spec.drainSeconds", "create": "spec.drainSeconds", "update": "spec.drainSeconds", "default": 30 },
      { "path": "notSpot", "type": "number", "change": "LIVE", "read": "spec.notSpot", "create": "spec.notSpot", "update": "spec.notSpot" }
    ]
  },
  "volume": {
    inProject: true,
    key: ["project", "name"],
    get: { "method": "GET", "path": "/v1/projects/{project}/volumes/{volume}", "key": { "project": "project", "volume": "name" } },
    create: { "method": "POST", "path": "/v1/projects/{project}/volumes", "key": { "project": "project", "name": "name" } },
    update: { "method": "PATCH", "path": "/v1/projects/{project}/volumes/{volume}", "key": { "project": "project", "volume": "name" }, "hasMask": true, "hasEtag": true },
    delete: { "method": "DELETE", "path": "/v1/projects/{project}/volumes/{volume}", "key": { "project": "project", "volume": "name" }, "hasEtag": true },
    inputs: [
      { "path": "project", "type": "text", "change": "NEVER", "read": "project", "refers": "project" },
      { "path": "name", "type": "text", "change": "LIVE", "read": "name", "by": "RenameVolume", "required": true },
      { "path": "sizeMib", "type": "number", "change": "GROWS", "read": "sizeMib", "create": "sizeMib", "update": "sizeMib", "keptIfAbsent": true, "required": true },
      { "path": "pool", "type": "text", "change": "LIVE", "read": "pool", "create": "pool", "by": "MoveVolume" },
      { "path": "vm", "type": "text", "change": "LIVE", "read": "vm", "by": "AttachVolume", "refers": "vm" },
      { "path": "deleteWithVm", "type": "bool", "change": "LIVE", "read": "deleteWithVm", "create": "deleteWithVm", "update": "deleteWithVm", "keptIfAbsent": true },
      { "path": "encrypt", "type": "bool", "change": "GROWS", "read": "encrypt", "create": "encrypt", "by": "MoveVolume" }
    ]
  }
};
var SIGNALS = {
  "advice-undone": { "of": "project", "value": "number of changes that were undone since the project's policy was set; only for projects that apply advice" },
  "budget-used-percent": { "of": "project or provider", "value": "how much of the monthly budget is committed, in percent, in this month or the next, whichever is higher; only with a budget" },
  "canary-failures": { "of": "host", "value": "number of consecutive canaries that have failed on the host" },
  "certificate-days": { "of": "node", "value": "days until the node's certificate, one in its cluster.toml or the CA expires, whichever is first" },
  "clock-skew-ms": { "of": "node", "value": "how far the node's clock differs from the leader's, in milliseconds" },
  "cluster-shut-down": { "of": "cluster", "value": "1 from `novacron cluster shutdown` until the VMs have been started again, else 0" },
  "credential-days": { "of": "credential", "value": "days until the credential expires; only for valid ones that expire, without sign-ins and emergency access" },
  "disk-used-percent": { "of": "node", "value": "usage of the node's data disk, in percent" },
  "emergency-access": { "of": "cluster", "value": "number of credentials that are valid for an emergency" },
  "failing-audit-receivers": { "of": "node", "value": "number of receivers to which the node cannot send the audit trail" },
  "failing-tasks": { "of": "node", "value": "number of the node's background tasks that keep failing or crashing" },
  "host-cpu-demand-percent": { "of": "host", "value": "demand for the host's physical CPUs within the last minute, in percent; above 100 if guests wait for them" },
  "host-cpu-percent": { "of": "host", "value": "usage of the host's physical CPUs within the last minute, in percent" },
  "host-cpu-pressure-percent": { "of": "host", "value": "how much of the last minute some task on the host waited for a CPU, in percent" },
  "host-disk-used-percent": { "of": "host", "value": "usage of the disk that the host keeps VMs on, in percent" },
  "host-io-pressure-percent": { "of": "host", "value": "how much of the last minute some task on the host waited for a disk, in percent" },
  "host-memory-percent": { "of": "host", "value": "usage of the host's physical memory without caches, in percent" },
  "host-memory-pressure-percent": { "of": "host", "value": "how much of the last minute some task on the host waited for memory, in percent" },
  "host-network-problem": { "of": "host", "value": "1 for a host whose novacron-net is down or cannot apply its plan, else 0; only for reachable hosts with networks" },
  "host-power-failed": { "of": "host", "value": "1 for a host that did not power off or wake, or whose wake program failed its test, else 0; only for hosts with a power program" },
  "host-problems": { "of": "host", "value": "number of the host's background steps that keep failing" },
  "host-return-held-up": { "of": "VM", "value": "1 for the machine of a rented host that is being returned while none of its VMs migrates, else 0" },
  "host-up": { "of": "host", "value": "1 for a host of your own that holds its lease, 0 for one that is lost" },
  "losable-voters": { "of": "cluster", "value": "how many more voters can fail before the quorum is lost; only in clusters of three nodes or more" },
  "pool-silent-hosts": { "of": "pool", "value": "number of reachable hosts to which the storage pool does not respond" },
  "pool-used-percent": { "of": "pool", "value": "usage of the storage pool, in percent" },
  "prices-doubted": { "of": "provider", "value": "1 for a provider with new prices that wait for an admin's confirmation, else 0" },
  "provider-on-hold": { "of": "provider", "value": "1 for a provider that is on hold since the cluster was restored or recovered, else 0" },
  "provider-refused": { "of": "provider", "value": "1 for a provider that refuses its credentials, else 0" },
  "queue-age-s": { "of": "queue", "value": "how long the next operation of the queue has been waiting for a worker, in seconds" },
  "rehearsal-findings": { "of": "project", "value": "number of VMs and objectives that failed in the last rehearsal, plus 1 if it is 90 days old; only at the standby site" },
  "rotation-pending": { "of": "cluster", "value": "1 while a rotation of the CA waits for anything but clients, or follows a theft, else 0" },
  "silent-voters": { "of": "cluster", "value": "number of voters that the leader cannot reach" },
  "standby-overdue": { "of": "project", "value": "number of VMs whose copy at the standby site is missing or older than the RPO; at both sites" },
  "store-problem": { "of": "store", "value": "1 for a backup store that has damaged backups, whose jobs fail, or that waits for `novacron store confirm`, else 0" },
  "store-used-percent": { "of": "store", "value": "the backup store's share of its own and the free space, in percent; only if its free space is known" },
  "stuck-operations": { "of": "cluster", "value": "number of operations that are stuck" },
  "sync-ms": { "of": "node", "value": "the slowest sync of the node's log in the last 30 s, in milliseconds" },
  "undriven-hosts": { "of": "node", "value": "number of hosts in the node's configuration that it does not drive" },
  "unreachable-peers": { "of": "host", "value": "number of working hosts whose heartbeats have not arrived through the tunnel for 30 s; only for reachable hosts with networks" },
  "vm-backup-overdue": { "of": "VM", "value": "1 for a VM whose newest backup is older than its policy allows, else 0; only for VMs with a backup policy" },
  "vm-boot-test-failed": { "of": "VM", "value": "1 for a VM whose backup failed its last conclusive boot test, else 0; only for VMs with a backup policy" },
  "vm-cpu-percent": { "of": "VM", "value": "usage of the VM's vCPUs within the last minute, in percent" },
  "vm-cpu-waiting-percent": { "of": "VM", "value": "how much of the last minute the VM's vCPUs waited for a CPU of the host, in percent" },
  "vm-down": { "of": "VM", "value": "1 for a VM that should be running but is not, 0 for one that is" },
  "vm-file-system-percent": { "of": "VM", "value": "usage of the guest's fullest file system, in percent; only for guests with an agent" },
  "vm-group-rolled-back": { "of": "VM group", "value": "1 for a group whose template was rolled back, until a template is set, else 0" },
  "vm-group-short": { "of": "VM group", "value": "the group's desired count minus its healthy VMs; those on unreachable hosts count as healthy" },
  "vm-memory-percent": { "of": "VM", "value": "usage of the guest's memory without caches, in percent; only for guests with a balloon driver" },
  "vm-misplaced": { "of": "VM", "value": "1 for a VM whose host, or a place with a copy of its disks, breaks its `--where`, `--attested` or `--latency`, else 0; only for VMs with such rules" },
  "vm-problem": { "of": "VM", "value": "1 for a VM for which a background step keeps failing, such as the merge of its disk layers" },
  "vm-replica-overdue": { "of": "VM", "value": "1 for a VM whose replica is missing, unreachable or older than its policy allows, else 0; only for VMs that need one" },
  "vm-running": { "of": "VM", "value": "1 for a VM whose guest is running, 0 for any other" },
  "vm-tunnel-down": { "of": "VM", "value": "1 for a running rented VM that is cut off from its network, 0 for one that is on it" },
  "zone-unattended": { "of": "zone", "value": "1 for a zone that no node drives, else 0; only while its provider is neither refused nor on hold" }
};

// src/pages/backups/data.ts
var MIN_INTERVAL_MS = 3e3;
var STATUS_POLL_MS = 6e4;
async function readAll(path15, name2, signal) {
  const rows = [];
  let token = "";
  do {
    const page4 = await get(`${path15}&page.pageToken=${encodeURIComponent(token)}`, signal);
    rows.push(...page4[name2] ?? []);
    token = page4.nextPageToken ?? "";
  } while (token && rows.length < VMS_MAX);
  return rows;
}
var listPath = (project2, list2, filter = "") => urlPath`/v1/projects/${project2}/${list2}?page.pageSize=1000&page.filter=${filter}`;
var useList = (path15, name2, kinds, pollMs = 0) => useFetch(path15, { kinds, pollMs, minIntervalMs: MIN_INTERVAL_MS, read: (path16, signal) => readAll(path16, name2, signal) }).value;
var useStatuses = (project2 = "-", filter = "") => useList(listPath(project2, "backup-statuses", filter), "statuses", ["backup", "backup policy", "store", "vm"], STATUS_POLL_MS);
var useBackups = (project2, filter) => useList(listPath(project2, "backups", filter), "backups", ["backup", "vm"]);
function useSetup() {
  const path15 = (list2) => seesCluster() ? `/v1/${list2}?page.pageSize=1000` : void 0;
  return {
    stores: useList(path15("stores"), "stores", ["store", "backup"]),
    policies: useList(path15("backup-policies"), "backupPolicies", ["backup policy", "vm"])
  };
}
var reason = (message = "") => message && `${formatMessage(message.replace(/(; [^;`]*`|\. [^.:]*: )novacron .*$/, ""))}.`;

// src/text/inputs.ts
var { access, addresses, advicePolicy, alerts: alerts2, backupPolicies, budgets, columns, commitments, create, devices, firewalls, groupFields } = text2;
var { networks, places, policies, projects, providers, receivers: receivers2, recovery: recovery2, stores, volumes } = text2;
var vmFields = create.fields;
var name = [columns.name];
var project = [columns.project];
var anyProject = [columns.project, void 0, { placeholder: "All projects" }];
var timeZone = [backupPolicies.timeZone, void 0, { placeholder: "UTC" }];
var bandwidth = [policies.bandwidth, void 0, { placeholder: policies.unlimited }];
var budget = [budgets.field, budgets.hint];
var diskLimits = {
  "diskLimits.iops": [vmFields.diskIops, vmFields.diskLimitsHint, { placeholder: policies.unlimited }],
  "diskLimits.bandwidthMibPerSecond": [vmFields.diskBandwidth, void 0, { placeholder: policies.unlimited }]
};
var VM = [
  ["", { image: [vmFields.image], vcpus: [vmFields.vcpus], memoryMib: [vmFields.memory], rootDiskMib: [vmFields.rootDisk, void 0, { placeholder: vmFields.rootDiskHint }], until: [vmFields.until, vmFields.untilHint] }],
  [create.order, { failoverAfter: [vmFields.startAfter, vmFields.startAfterHint], startDelaySeconds: [vmFields.startDelay] }],
  [
    create.more,
    {
      nics: [vmFields.network],
      publish: [vmFields.publish, vmFields.publishHint],
      disks: [vmFields.disks, vmFields.disksHint],
      encrypt: [vmFields.encrypt],
      ...diskLimits,
      os: [devices.os, void 0, { options: devices.systems }],
      firmware: [devices.firmware, void 0, { options: devices.firmwares }],
      diskBus: [devices.diskBus, void 0, { options: devices.buses }],
      hardwareVersion: [devices.version, void 0, { options: devices.versions }],
      tpm: [devices.tpm],
      cpu: [devices.model],
      devices: [devices.passed, devices.passedHint],
      labels: [vmFields.labels, vmFields.labelsHint],
      deletionProtection: [vmFields.protected]
    }
  ],
  [
    "Booting, setup and notes",
    {
      cdroms: ["CDs", "The ISO image in each drive, with spaces between them; none for an empty drive."],
      machineType: ["QEMU machine type", "Such as pc-q35-7.2. Empty: the cluster chooses."],
      timeZone: ["Time zone of its clock", "Only for Windows, such as Europe/Berlin.", { placeholder: "UTC" }],
      userData: [vmFields.userData],
      networkConfig: ["cloud-init network configuration", "Empty: DHCP on all NICs."],
      cmdline: ["Kernel command line", "Only for an image that is a kernel."],
      unattend: ["Answer file for Windows Setup"],
      description: [text2.notes.title, text2.notes.hint]
    }
  ],
  [
    create.failing,
    {
      failover: [vmFields.failover, void 0, { options: create.failovers }],
      runPolicy: [vmFields.runPolicy, void 0, { options: create.runPolicies }],
      failoverPriority: [vmFields.priority, vmFields.priorityHint]
    }
  ],
  [
    create.where,
    {
      "placement.countries": [vmFields.countries, vmFields.countriesHint],
      "placement.attested": [vmFields.attested, vmFields.attestedHint],
      "placement.latencyMs": [vmFields.latency, vmFields.latencyHint],
      pool: [vmFields.pool],
      host: [vmFields.host],
      "placement.hostLabels": [vmFields.hostLabels, vmFields.labelsHint],
      "placement.near": [vmFields.near, vmFields.labelsHint],
      "placement.apartFrom": [vmFields.apartFrom, vmFields.labelsHint],
      "placement.preferApartFrom": [vmFields.preferApartFrom, vmFields.labelsHint],
      "placement.domain": [vmFields.domain, vmFields.domainHint],
      "placement.scoring": [vmFields.scoring, void 0, { options: create.scorings }]
    }
  ],
  [
    create.rent,
    {
      "rent.priceMaxMicrosPerHour": [vmFields.price, vmFields.priceHint],
      "rent.provider": [vmFields.provider],
      "rent.region": [vmFields.region],
      "rent.zone": [providers.zone],
      "rent.machine": [providers.machine, "Empty: the cheapest that is large enough."],
      "rent.sharedCpus": ["Allow shared cores, which are cheaper and slow under steady load"],
      "rent.spot": [groupFields.spot],
      "rent.nested": ["Rent only a machine in which KVM works"]
    }
  ]
];
var TEMPLATE = VM.map(([title3, { publish: _2, ...inputs }]) => [title3, Object.fromEntries(Object.entries(inputs).map(([path15, words2]) => [`template.${path15}`, words2]))]);
var INPUT_TEXTS = {
  vm: VM,
  "vm-group": [
    ["", { min: [groupFields.min], max: [groupFields.max], notSpot: [groupFields.notSpot, groupFields.notSpotHint, { placeholder: "0" }], target: [groupFields.target] }],
    [groupFields.schedule, { schedule: [groupFields.counts, groupFields.countsHint], timeZone }],
    [
      groupFields.traffic,
      {
        healthCheck: [groupFields.healthCheck, groupFields.healthCheckHint],
        graceSeconds: [groupFields.grace],
        drainSeconds: [groupFields.drain, groupFields.drainHint],
        "template.publish": [vmFields.publish, groupFields.publishHint]
      }
    ],
    ...TEMPLATE
  ],
  volume: [["", { name, project, pool: [volumes.pool], sizeMib: [volumes.size], encrypt: [volumes.encrypt], deleteWithVm: [volumes.deleteWithVm] }]],
  pool: [
    [
      "",
      {
        name,
        location: ["Location", "Its directory on each host, such as /mnt/fast; or rbd:POOL?user=NAME, or lvm:GROUP."],
        onlyHosts: ["Hosts", "Their names, with spaces between them. Empty: all that are not far, also future ones.", { placeholder: "All hosts" }]
      }
    ]
  ],
  project: [
    [
      "",
      {
        name,
        "quota.vms": [text2.pages.vms ?? ""],
        "quota.vcpus": [columns.cpus],
        "quota.memoryMib": [columns.memory],
        "quota.diskMib": [text2.overview.disk],
        "quota.operations": [text2.pages.operations ?? ""],
        "quota.snapshots": [text2.snapshots.title],
        "budget.budgetMicros": budget,
        costLabel: [budgets.label, budgets.labelHint],
        "offers.bridges": [projects.bridges, projects.wordsHint],
        "offers.pools": [text2.pages.pools ?? ""],
        "offers.hostLabels": [projects.hostLabels],
        isolated: [projects.isolated],
        requiresEncryption: [projects.requiresEncryption],
        description: [text2.notes.title, text2.notes.hint],
        "advice.mode": [advicePolicy.mode, void 0, { options: advicePolicy.modes }],
        "advice.dailyPercent": [advicePolicy.shareField],
        "advice.window": [advicePolicy.window, advicePolicy.windowHint, { placeholder: advicePolicy.quietHour }],
        "advice.timeZone": timeZone,
        "advice.metered": [advicePolicy.metered, advicePolicy.meteredHint]
      }
    ],
    [
      "Ports and devices",
      {
        "offers.ports": ["Ports that it may publish", "Such as 443,8000-8999,53/udp; or any, or none."],
        "deviceQuota.kinds": [devices.passed, "KIND=NUMBER, one a line. Its VMs get no devices of other kinds."]
      }
    ],
    [projects.diskLimits, diskLimits],
    [projects.renting, { "offers.providers": [projects.renting] }]
  ],
  "alert-rule": [
    [
      "",
      {
        name,
        signal: [alerts2.signal],
        test: [alerts2.test, void 0, { options: alerts2.testNames }],
        value: [alerts2.value, void 0, { placeholder: "0" }],
        withinMs: ["Within"],
        forMs: ["Lasts", "Such as 30s or 5m.", { placeholder: "0s" }],
        labels: [columns.labels, alerts2.labelsHint],
        project: anyProject,
        severity: [alerts2.severity],
        summary: [alerts2.summary, alerts2.summaryHint]
      }
    ]
  ],
  receiver: [
    [
      "",
      {
        name,
        kind: [receivers2.kind, void 0, { options: Object.entries(receivers2.kinds) }],
        url: ["URL"],
        minSeverity: [receivers2.minSeverity, "It gets no alerts below this."],
        from: ["Sender", "A mail address."],
        to: ["Recipients", "Mail addresses, with spaces between them."],
        user: ["User", "The login at the mail server."],
        password: ["Password"],
        bearerToken: [receivers2.token]
      }
    ],
    ["The server's certificate", { caPem: ["CA certificates", "In PEM. Only if the nodes' machines do not trust the server."] }]
  ],
  silence: [
    [
      "",
      {
        name,
        reason: [alerts2.reason, alerts2.reasonHint],
        until: [alerts2.until, "After a time such as 4h or 2d, or at one such as 2030-12-31T18:00:00Z."],
        rule: [alerts2.rule, void 0, { placeholder: "All rules" }],
        project: anyProject,
        of: [alerts2.of, alerts2.ofHint]
      }
    ]
  ],
  "migration-policy": [
    [
      "",
      {
        name,
        project: anyProject,
        labels: [columns.labels, backupPolicies.labelsHint],
        bandwidthMibPerSecond: [policies.bandwidth, policies.bandwidthHint],
        downtimeMs: ["Downtime", "The longest pause of the guest at the end."],
        connections: ["Connections", "In parallel, 1 to 16."],
        whenSilent: [policies.whenUnresponsive, void 0, { options: policies.unresponsiveOptions }],
        neverSlowDown: [policies.neverSlowDown]
      }
    ],
    [
      "When a migration stalls",
      {
        roundsMax: ["Rounds without progress", "After these it counts as stalled."],
        stalledDowntimeMs: ["Longer downtime", "Empty: it is undone instead."],
        deadlineMs: ["Deadline", "Empty: the setting migration-deadline-ms."],
        deadlineMsPerGib: ["Added for each GiB", "Empty: the setting migration-deadline-ms-per-gib."]
      }
    ]
  ],
  "backup-policy": [
    [
      "",
      {
        name,
        store: [backupPolicies.target, void 0, { placeholder: backupPolicies.snapshots }],
        project: anyProject,
        everySeconds: [backupPolicies.every],
        labels: [columns.labels, backupPolicies.labelsHint],
        paused: ["Paused", "It makes, tests and deletes nothing. Alerts about old backups still fire."]
      }
    ],
    [
      backupPolicies.keepGroup,
      {
        ...Object.fromEntries(Object.entries(backupPolicies.keep).map(([period, label3]) => [`keep.${period}`, [label3]])),
        keepDeletedSeconds: ["After a VM is deleted", "Its backups expire when the newest has this age, such as 90d. Empty: never."]
      }
    ],
    [
      backupPolicies.scheduleGroup,
      {
        hours: [backupPolicies.hours, backupPolicies.hoursHint],
        timeZone,
        testEverySeconds: [backupPolicies.testEvery, backupPolicies.testEveryHint],
        testTimeoutSeconds: ["Time for a test to boot"],
        testConsoleText: [text2.backupActions.consoleText],
        maxAgeSeconds: [backupPolicies.maxAge, backupPolicies.maxAgeHint]
      }
    ],
    [
      backupPolicies.more,
      {
        copyTo: [backupPolicies.copyTo, void 0, { placeholder: backupPolicies.noCopy }],
        bandwidthMibPerSecond: bandwidth,
        skipDisks: [backupPolicies.skipDisks, backupPolicies.skipDisksHint],
        mustFreeze: [text2.snapshots.mustFreeze]
      }
    ]
  ],
  store: [
    ["", { name, url: [stores.url, stores.urlHint], "secret.password": [stores.password, stores.passwordHint], again: [stores.again] }],
    [stores.s3, { "secret.accessKeyId": [stores.accessKeyId], "secret.secretAccessKey": [stores.secretAccessKey], "secret.region": [stores.region, void 0, { placeholder: "us-east-1" }], "secret.caPem": [stores.caPem] }],
    [stores.sftp, { "secret.sshKey": [stores.sshKey], "secret.sshHostKeys": [stores.sshHostKeys, stores.sshHostKeysHint] }],
    [
      stores.more,
      {
        existing: [stores.existing],
        appendOnly: [stores.appendOnly, stores.appendOnlyHint],
        objectLock: [stores.objectLock, stores.objectLockHint],
        asOf: [stores.asOf, stores.asOfHint],
        clusterBackups: [stores.clusterBackups],
        noClusterBackups: ["Do not back up the cluster's state and images to it every day"],
        maxUploads: ["Uploads at once", void 0, { placeholder: policies.unlimited }],
        labels: [columns.labels, stores.labelsHint]
      }
    ]
  ],
  standby: [
    [
      "",
      {
        project,
        to: [recovery2.to, recovery2.toHint],
        rpoSeconds: [recovery2.rpo, recovery2.rpoHint],
        rtoSeconds: [recovery2.rto, recovery2.rtoHint],
        check: [recovery2.allCheck, recovery2.checkHint],
        checks: [recovery2.checks, recovery2.checksHint],
        timeoutSeconds: [recovery2.timeout],
        rehearsals: [recovery2.rehearsals, recovery2.rehearsalsHint],
        timeZone
      }
    ],
    ["Automatic failover", { witness: [recovery2.witness, recovery2.witnessHint], leaseSeconds: ["Fail over after", "The time for which this site must be unreachable.", { placeholder: "1m" }] }],
    [
      "Networks, pools and limits",
      {
        "remote.networks": [recovery2.networks, recovery2.networksHint],
        "remote.pools": ["Pools with another name there", "One on each line: fast=ssd. Without a name, the disks are on the VM's host."],
        "remote.keepSeconds": ["Keep the copy of a deleted VM for"],
        bandwidthMibPerSecond: ["MiB/s for each VM", void 0, { placeholder: policies.unlimited }]
      }
    ]
  ],
  network: [
    ["", { name, project, prefix: [networks.prefix, networks.prefixHint], private: [networks.private, networks.privateHint], "vlan.bridge": [networks.bridge, networks.bridgeHint], "vlan.id": [networks.vlanId] }],
    [networks.more, { ipv6: [networks.ipv6Prefix, networks.ipv6Hint], routed: [networks.routed, networks.routedHint] }]
  ],
  firewall: [["", { name, project, to: [firewalls.to, firewalls.toHint], ports: [firewalls.ports, firewalls.portsHint], from: [firewalls.from], fromPrefixes: [firewalls.prefixes, firewalls.prefixesHint] }]],
  address: [["", { name, project, pool: [addresses.pool], vm: [addresses.vm, addresses.vmHint], ip: [addresses.ip, addresses.ipHint] }]],
  "address-pool": [["", { name, first: [addresses.first], last: [addresses.last], quotas: [addresses.quotas, addresses.quotasHint] }]],
  territory: [["", { name, countries: [places.countries, places.countriesHint] }]],
  location: [["", { name, at: [places.at, places.atHint], address: [columns.address, places.addressHint], ms: [places.overrides, places.overridesHint] }]],
  provider: [
    [
      "",
      {
        name,
        kind: [providers.kind, void 0, { options: providers.kinds }],
        vcpusMax: [providers.vcpusMax],
        priceMaxMicrosPerHour: [providers.priceMax],
        "budget.budgetMicros": budget,
        credentials: [providers.credentials, providers.credentialsHint],
        profile: [providers.profile, providers.profileHint],
        regions: [providers.regions, providers.regionsHint],
        endpoint: [providers.endpoint, providers.endpointHint]
      }
    ],
    [
      "Networks, proxy and roles",
      {
        options: ["Options", "NAME=VALUE or REGION/NAME=VALUE, one a line: network, subnet, security-groups, public-address, proxy and others."],
        proxyPassword: ["Password of the proxy", "For the user in the option proxy."],
        nodeRole: ["Use the role of each node's machine instead of credentials", "At AWS, Azure or Google."]
      }
    ]
  ],
  "mapped-image": [["", { provider: [vmFields.provider], image: [columns.image], region: [providers.region], called: [providers.called, "Such as ami-0abc, or a filter such as newest:name=debian-13-*."] }]],
  commitment: [
    [
      "",
      {
        provider: [vmFields.provider],
        region: [providers.region],
        family: [commitments.family, commitments.familyHint],
        vcpus: [columns.cpus],
        until: [commitments.ends, commitments.endsHint, { placeholder: "YYYY-MM-DD" }]
      }
    ]
  ],
  issuer: [
    [
      "",
      {
        name: [columns.name, "As users see it when they sign in."],
        url: ["Issuer URL", "The address below which /.well-known/openid-configuration is found. It cannot be changed later."],
        clientId: ["Client ID"],
        clientSecret: ["Client secret", "A public client has none."],
        groupsClaim: ["Claim with the groups", "Such as groups or realm_access.roles."],
        scopes: ["Scopes", "Those besides openid, with spaces between them."]
      }
    ]
  ],
  member: [
    [
      "",
      {
        issuer: [text2.members.issuer],
        project: [columns.project, void 0, { placeholder: access.whole }],
        group: ["Group", "As it appears in the identity provider's claim."],
        user: ["User", "Instead of a group: the subject (sub) of their tokens. A refused sign-in shows it."],
        role: [access.role, void 0, { options: access.roles }],
        only: [access.actions, "Any of view, power, console, exec, snapshot, backup and restore. They replace the role, and the member sees nothing but VMs."],
        labels: [access.labels, vmFields.labelsHint]
      }
    ]
  ]
};

// src/ui/validate.ts
var KEY = /(^|\s)(ssh-|ecdsa-|sk-)[\w.@-]+ [\w+/]{16,}={0,3}(\s|$)/;
function validationError({ kind, format: format2 }, value = "") {
  if (!value.trim()) return void 0;
  if (format2 && !format2[0].test(value.trim())) return format2[1];
  if ((kind === "number" || kind === "price") && !Number.isFinite(Number(value))) return text.form.noNumber;
  if (kind === "size" && Number.isNaN(toMib(value))) return text.form.noSize;
  if (kind === "sizes" && value.split(/[\s,]+/).some((size4) => size4 && Number.isNaN(toMib(size4)))) return text.form.noSize;
  if (kind === "duration" && Number.isNaN(toMs(value))) return text.form.noTime;
  if (kind === "keys" && value.split("\n").some((line) => line.trim() && !KEY.test(line.trim()))) return text.form.noKey;
  return void 0;
}
var allValid = (fields2, values) => fields2.every((field) => !validationError(field, values[field.name]));

// src/ui/draft.ts
var stored = (key) => JSON.parse(sessionStorage.getItem(key) ?? "{}");
var filled = (fields2, typed) => ({ ...Object.fromEntries(fields2.map(({ name: name2, value = "" }) => [name2, value])), ...typed });
function useDraft(form, preset) {
  const [key] = s(() => `draft:${location.pathname}${location.search} ${form}`);
  const [typed, setTyped] = s(() => preset ?? stored(key));
  const [isRestored] = s(!preset && Object.keys(typed).length > 0);
  const set3 = ({ name: name2, kind, value: first = "" }, value) => {
    const put = ({ [name2]: _2, ...others }) => value === first ? others : { ...others, [name2]: value };
    setTyped(put);
    if (form && kind !== "secret" && kind !== "file") sessionStorage.setItem(key, JSON.stringify(put(stored(key))));
  };
  return { typed, isRestored, set: set3, discard: () => sessionStorage.removeItem(key) };
}

// src/ui/groups.tsx
var isUsed = ({ name: name2, value = "" }, values) => (values[name2] ?? "") !== value;
var Groups = ({ groups: groups2, values, input }) => a($, { children: groups2.map(
  ({ id: id2, title: title3, fields: fields2 }) => title3 ? a("details", { open: fields2.some((field) => isUsed(field, values)) || void 0, children: [
    a("summary", { children: title3 }),
    a("div", { class: "fields", children: fields2.map(input) })
  ] }, id2) : a("div", { class: "fields", children: fields2.map(input) }, id2)
) });

// src/ui/action-dialog.tsx
function ActionDialog({ title: title3, verb: verb2, dismiss = text.form.cancel, danger, confirm, large, disabled, edits, fields: first = [], groups: groups2 = [], subject = "", preset, preview, command: command6, run, children }) {
  const { typed, isRestored, set: set3, discard } = useDraft(danger ? void 0 : `${title3} ${subject}`, preset);
  const all = [{ id: "", title: "", fields: first }, ...groups2];
  const values = filled(all.flatMap((group) => group.fields), typed);
  const visible = all.map((group) => ({ ...group, fields: group.fields.filter(({ when }) => when?.(values) ?? true) })).filter((group) => group.fields.length);
  const fields2 = visible.flatMap((group) => group.fields);
  const isUnchanged = edits && fields2.every(({ name: name2, value = "" }) => values[name2] === value);
  const line = isUnchanged ? void 0 : command6?.(values);
  const [confirmation, setConfirmation] = s("");
  const [busy2, setBusy] = s(false);
  const [error, setError] = s();
  const blocker = useBlocker();
  const open3 = _(true);
  y(() => () => void (open3.current = false), []);
  const cancel2 = () => {
    discard();
    closeDialog();
  };
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields2, values)) return;
    if (isUnchanged) return cancel2();
    setBusy(true);
    try {
      const next = await run?.(values, typed);
      discard();
      if (!open3.current) return;
      r(next) ? openDialog(next) : closeDialog();
    } catch (reason2) {
      setError(reason2 instanceof Declined ? void 0 : reason2);
      setBusy(false);
    }
  };
  const onlyChecks = fields2.every(({ kind }) => kind === "check");
  const direct = !danger && !confirm && onlyChecks;
  const paths = fields2.map(({ name: name2, path: path15 }) => path15 ?? name2);
  const input = (field) => a(
    Field,
    {
      ...field,
      hint: field.hintFor?.(values) ?? field.hint,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => set3(field, value)
    },
    field.name
  );
  return a(Dialog, { title: title3, large: large || visible.some((group) => group.id), onClose: cancel2, children: a("form", { onSubmit: submit, children: [
    children,
    isRestored && a("p", { class: "wrong", role: "status", children: text.form.restored }),
    a(Groups, { groups: visible, values, input }),
    preview?.(values),
    confirm && a(Field, { name: "confirm", label: text.form.confirm(confirm), required: true, autofocus: onlyChecks, current: confirmation, onChange: setConfirmation }),
    error !== void 0 && a("p", { class: "wrong", role: "alert", children: a(ErrorText, { error, shownFields: paths, otherwise: text.create.fixFields }) }),
    run && blocker && a("p", { class: "wrong", children: blocker }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: cancel2, children: run ? dismiss : text.form.close }),
      run && a("button", { class: danger ? "danger" : "main", autofocus: direct, disabled: disabled || busy2 || blocker !== void 0 || confirm !== void 0 && confirmation !== confirm, children: busy2 ? text.form.busy : verb2 })
    ] }),
    line && a(Command, { line })
  ] }) });
}

// src/pages/cost/money.ts
var moneyInput = (micros2) => micros2 === void 0 ? "" : String(Number(micros2) / 1e6);
var toMicros = (typed = "") => typed.trim() ? String(Math.round(Number(typed) * 1e6)) : void 0;
var moneyField = (message = text2.prices.format) => ({ kind: "price", format: [/^\d{1,12}(\.\d{1,6})?$/, message] });
var date = (month, day2, options) => new Date(Date.parse(`${month}-01`) + (day2 - 1) * 864e5).toLocaleDateString(void 0, { ...options, timeZone: "UTC" });
var monthAndYear = (month) => date(month, 1, { month: "long", year: "numeric" });
var dayName = (month, day2) => date(month, day2, { month: "short", day: "numeric" });
var daysIn = (month) => new Date(Date.UTC(Number(month.slice(0, 4)), Number(month.slice(5)), 0)).getUTCDate();
var lastDay = (month = "") => dayName(month, daysIn(month));

// src/pages/create/pairs.ts
var words = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);
var toPairs = (pairs2 = {}) => Object.entries(pairs2).map((pair) => pair.join("="));
var quote = (value) => /^[\s"]|\s$|[\n\r\u2028\u2029]/.test(value) ? JSON.stringify(value) : value;
function unquote(typed) {
  try {
    return typed.startsWith('"') ? JSON.parse(typed) : typed;
  } catch {
    return typed;
  }
}
var toLines = (pairs2 = {}) => Object.entries(pairs2).map(([key, value]) => `${key}=${quote(String(value))}`).join("\n");
function fromLines(typed = "") {
  const lines3 = typed.split("\n").filter((line) => line.trim());
  return Object.fromEntries(
    lines3.map((line) => {
      const [key = "", ...value] = line.split("=");
      return [key.trim(), unquote(value.join("=").trim())];
    })
  );
}
var PAIRS = [/^([^\s,=]+ *(=[^\n]*)?(\n\s*|$))+$/, text.form.noPairs];
var NUMBER_PAIRS = /^([^\s,=]+=\d{1,9}([\s,]+|$))+$/;
var MILLISECONDS = [NUMBER_PAIRS, text.form.noMs];
var fromNumberPairs = (typed = "") => Object.fromEntries(Object.entries(fromLines(words(typed).join("\n"))).map(([name2, number2]) => [name2, Number(number2) || 0]));

// src/pages/create/nics.ts
var NICS = [/^[^\s,=]+([\s,]+([^\s,=]+|(address|mac|allow)=[^\s,=]+|bandwidth=\d{1,6}[mg]bit))*[\s,]*$/, text.form.noNics];
var nicText = ({ network, address: address2, mac, allowed: allowed3 = [], bandwidthMbit }) => [network, address2 && `address=${address2}`, mac && `mac=${mac}`, ...allowed3.map((prefix) => `allow=${prefix}`), bandwidthMbit && `bandwidth=${bandwidthMbit}mbit`].filter(Boolean).join();
function toNics(typed) {
  const nics = [];
  for (const word of words(typed)) {
    const [[name2, value], nic] = [word.split("="), nics.at(-1)];
    if (value === void 0 || !nic) nics.push({ network: word });
    else if (name2 === "allow") nic.allowed = [...nic.allowed ?? [], value];
    else if (name2 === "bandwidth") nic.bandwidthMbit = (parseInt(value) || 0) * (value.endsWith("gbit") ? 1e3 : 1);
    else if (name2 === "address" || name2 === "mac") nic[name2] = value;
  }
  return nics;
}
var newNics = ({ network, address: address2, nics }) => [...network ? [{ network, address: address2?.trim() || void 0 }] : [], ...toNics(nics)];

// src/edit/codec.ts
var TEXT = { show: String, parse: (typed) => typed.trim() };
var SECRET = { field: { kind: "secret" }, show: String, parse: String };
var SWITCH = { field: { kind: "check" }, show: (isOn) => isOn ? "true" : "", parse: () => true };
var COUNT = { field: { kind: "number", format: [/^-?\d{1,15}$/, text2.groupFields.noCount] }, show: String, parse: Number };
var SIZE = { field: { kind: "size" }, show: sizeInput, parse: toMib };
var MONEY = { field: moneyField(), show: (micros2) => moneyInput(String(micros2)), parse: toMicros };
var WORDS = { show: (items) => items.join(" "), parse: words };
var LABELS = { field: { kind: "pairs", format: PAIRS }, show: toLines, parse: fromLines };
var COUNTS = { field: { kind: "area", format: [NUMBER_PAIRS, text2.form.noCounts] }, show: toLines, parse: fromNumberPairs };
var FILE = { ...SECRET, field: { kind: "file" } };
var LINES = {
  field: { kind: "area" },
  show: (items) => items.join("\n"),
  parse: (typed) => typed.split("\n").map((line) => line.trim()).filter(Boolean)
};
var BYTES = {
  field: { kind: "file" },
  show: () => "",
  parse: (typed) => btoa(Array.from(new TextEncoder().encode(typed), (byte) => String.fromCharCode(byte)).join(""))
};
var duration = (unitMs, format2) => ({
  field: { kind: "duration", format: format2 },
  show: (value) => Number(value) ? durationInput(Number(value) * unitMs) : "0s",
  parse: (typed) => toMs(typed) / unitMs
});
var SECONDS = duration(1e3, [/^(0|\d{1,9}[smhd])$/, text2.backupPolicies.noInterval]);
var MILLISECONDS2 = duration(1, [/^(0|\d{1,9}(ms|[smhd]))$/, text2.form.noTime]);
var END = {
  field: { format: [/^(\d{1,6}(\.\d+)?[smhd]|\d{4}-.+)$/, text2.form.noEnd] },
  show: String,
  parse(typed) {
    const end = new Date(Date.now() + toMs(typed));
    return Number.isNaN(end.getTime()) ? typed.trim() : end.toISOString();
  }
};
function numberCodec(path15) {
  if (/Mib$/.test(path15)) return SIZE;
  if (/Micros/.test(path15)) return MONEY;
  if (/Seconds$/.test(path15)) return SECONDS;
  return /Ms($|Per)/.test(path15) ? MILLISECONDS2 : COUNT;
}
function codecOf({ path: path15, type, label: label3, secret }) {
  if (type === "object") return void 0;
  if (label3 === "map") return type === "number" ? COUNTS : LABELS;
  if (label3 === "repeated") return WORDS;
  switch (type) {
    case "bool":
      return SWITCH;
    case "bytes":
      return BYTES;
    case "number":
      return numberCodec(path15);
    case "text":
      return secret ? SECRET : path15 === "until" ? END : TEXT;
  }
}

// src/pages/create/order.ts
var f = text.create.fields;
var DEFAULT_DELAY = "10s";
var delaySeconds = (typed = "") => toMs(typed.trim() || DEFAULT_DELAY) / 1e3 || void 0;
var delayField = (name2, after) => ({ ...SECONDS.field, name: name2, label: f.startDelay, hint: f.startDelayHint, placeholder: DEFAULT_DELAY, when: (values) => Boolean(values[after]?.trim()) });
var orderOption = (typedDelay) => delaySeconds(typedDelay) ? "start-after" : "failover-after";

// src/edit/commands.ts
var orNone = (name2, value, none) => value !== void 0 ? { [name2]: value } : none === void 0 ? void 0 : { [name2]: none };
var option = (name2, none) => ({ text: text3 }) => orNone(name2, text3 || void 0, none);
var list = (name2, none) => ({ value }) => orNone(name2, value, none);
var hourly = (name2, none) => ({ text: text3 }) => orNone(name2, text3 ? `${text3}/h` : void 0, none);
var file = (name2) => ({ value }) => orNone(name2, value === void 0 ? void 0 : "FILE");
var flag = (name2) => ({ value }) => value ? { [name2]: true } : void 0;
var toggle = (name2) => ({ value }) => ({ [`${name2}=${Boolean(value)}`]: true });
var pairs = (name2) => ({ value }) => ({ [name2]: toPairs(value) });
var entries = (name2, removal = "-") => ({ edits }) => ({ [name2]: edits.map(({ entry, after }) => after === void 0 ? entry + removal : `${entry}=${after}`) });
var term = (key, value) => `${key}=${/^[\w./:@+-]+$/.test(value) ? value : `"${value.replace(/["\\]/g, "\\$&")}"`}`;
var terms = ({ value }) => ({ label: Object.entries(value).map(([key, text3]) => term(key, text3 ?? "")) });
var changedTerms = ({ edits }) => ({ label: edits.map(({ entry = "", after }) => after === void 0 ? `${entry}-` : term(entry, String(after))) });
var selector = (typed) => (Object.keys(typed.value ?? {}).length ? terms : changedTerms)(typed);
var unlessCleared = (spelling) => (typed) => typed.value === void 0 ? void 0 : spelling(typed);
var ifNew = (spelling, otherwise) => (typed) => (typed.isNew ? spelling : otherwise)?.(typed);
var inStart = () => ({});
var difference = (add2, remove8) => ({ edits: [edit2] }) => {
  const before = edit2?.before ?? [];
  const after = edit2?.after ?? [];
  return { [add2]: after.filter((item) => !before.includes(item)), [remove8]: before.filter((item) => !after.includes(item)) };
};
var named = (create7, update4 = create7) => ({ name: name2 }, isNew) => [isNew ? create7 : update4, [name2]];
var ofProject = (create7, update4) => ({ name: name2, project: project2 }, isNew) => [isNew ? create7 : update4, [name2], { project: inProject(project2) }];
var DISK_LIMITS = {
  "diskLimits.iops": option("disk-iops", "unlimited"),
  "diskLimits.bandwidthMibPerSecond": option("disk-bandwidth", "unlimited")
};
var VM2 = {
  vcpus: option("vcpus"),
  memoryMib: option("memory"),
  rootDiskMib: option("root-disk"),
  nics: ({ value }) => ({ nic: value?.map(nicText) ?? "none" }),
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
  cmdline: ({ text: text3 }) => ({ cmdline: text3 ? "TEXT" : null }),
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
  startDelaySeconds: ({ path: path15, text: text3, value, values }) => value ? { "start-delay": text3 || `${String(value)}s` } : values[path15.replace("startDelaySeconds", "failoverAfter")]?.trim() ? void 0 : {},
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
  "rent.nested": toggle("nested")
};
var TEMPLATE2 = {
  ...VM2,
  image: option("image"),
  pool: option("pool", null),
  disks: ({ text: text3 }) => text3 ? { disk: words(text3) } : void 0,
  encrypt: toggle("encrypt"),
  userData: file("user-data"),
  networkConfig: file("network-config")
};
var offer = ({ provider, regions, vmPriceMaxMicrosPerHour = "0", priceMaxMicrosPerHour = "0" }) => `${provider}${regions?.names ? `/${regions.names.join()}` : ""}=${moneyInput(vmPriceMaxMicrosPerHour)}/h,${moneyInput(priceMaxMicrosPerHour)}/h`;
var sources = ({ values: { from, fromAll, fromPrefixes } }) => {
  if (from?.includes(",")) return void 0;
  const all = [...fromAll ? ["project"] : toPairs(fromLines(from)), ...words(fromPrefixes).filter((word) => word.toLowerCase() !== "any")];
  return { from: all.length ? all : "any" };
};
var checks = ({ values }) => ({ check: [values.check?.trim() ?? "", ...toPairs(fromLines(values.checks))] });
var range = ({ values: { first, last } }) => ({ range: `${first || "FIRST"}-${last || "LAST"}` });
var adviceWindow = ({ values }) => values["advice.window"] ? { window: values["advice.window"], "time-zone": values["advice.timeZone"] || "UTC" } : { window: "none" };
var SERVER_ONLY = /^[a-z+]+:\/\/[\w.-]+(:\d+)?\/?$/;
var URL_FILE = { "url-file": "URL_FILE" };
var COMMANDS = {
  vm: { start: ofProject("vm create", "vm update"), options: VM2 },
  "vm-group": {
    start: ofProject("vm-group create", "vm-group update"),
    options: {
      ...Object.fromEntries(Object.entries(TEMPLATE2).map(([path15, spelling]) => [`template.${path15}`, spelling])),
      min: option("min", "0"),
      max: option("max"),
      notSpot: option("not-spot", "0"),
      target: list("target", "none"),
      schedule: list("schedule", "none"),
      timeZone: option("time-zone", null),
      healthCheck: option("health", "none"),
      graceSeconds: option("grace"),
      drainSeconds: option("drain")
    }
  },
  volume: {
    start: ({ name: name2, project: project2 }, isNew, { sizeMib }) => [isNew ? "volume create" : "volume resize", isNew ? [name2] : [name2, sizeMib], { project: inProject(project2) }],
    options: { sizeMib: ifNew(option("size"), inStart), pool: option("pool"), encrypt: flag("encrypt"), deleteWithVm: ifNew(flag("delete-with-vm")) }
  },
  pool: {
    start: ({ name: name2 }, isNew, { location: location2 }) => isNew ? ["pool create", [name2, location2?.trim() || "LOCATION"]] : ["pool update", [name2]],
    options: { location: inStart, onlyHosts: ({ value }) => value ? { "only-hosts": value.join() } : { "all-hosts": true } }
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
      "offers.providers": ({ value }) => ({ rent: value?.map(offer) ?? "none" }),
      isolated: toggle("isolated"),
      requiresEncryption: toggle("require-encryption"),
      "budget.budgetMicros": option("budget", "none"),
      costLabel: option("cost-label", "none"),
      "advice.mode": option("advice"),
      "advice.window": adviceWindow,
      "advice.timeZone": adviceWindow,
      "advice.dailyPercent": option("advice-share", "5"),
      "advice.metered": toggle("metered")
    }
  },
  "alert-rule": {
    start: ({ name: name2 }, _2, { signal, test: test2 = "", value }) => ["alert-rule set", [name2, signal], { [test2]: test2 === "absent" || value || "0" }],
    restates: true,
    options: { signal: inStart, test: inStart, value: inStart, withinMs: option("within"), forMs: option("for"), project: option("project", WHOLE_CLUSTER), labels: selector, severity: option("severity"), summary: option("summary") }
  },
  receiver: {
    start: ({ name: name2 }, isNew) => isNew ? ["receiver create", [name2], URL_FILE] : ["receiver update", [name2]],
    options: {
      kind: option("kind"),
      url: ({ text: text3 }) => SERVER_ONLY.test(text3) ? { url: text3, "url-file": void 0 } : URL_FILE,
      from: option("from"),
      to: list("to"),
      user: option("user", null),
      password: file("password-file"),
      bearerToken: ({ value }) => ({ "bearer-token-file": value ? "FILE" : "/dev/null" }),
      caPem: ({ value }) => ({ "ca-file": value ? "FILE" : null }),
      minSeverity: option("min-severity")
    }
  },
  silence: {
    start: named("silence set"),
    restates: true,
    options: {
      rule: option("rule"),
      project: option("project", WHOLE_CLUSTER),
      of: option("of"),
      reason: option("reason"),
      until: ({ text: text3 }) => /^\d+[smhd]$/.test(text3) ? { for: text3 } : void 0
    }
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
      whenSilent: option("when-silent")
    }
  },
  "backup-policy": {
    start: ({ name: name2 }, isNew, { store }) => [isNew ? "backup-policy set" : "backup-policy update", [name2], isNew ? { snapshots: store === "", replica: store === void 0 } : {}],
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
      testTimeoutSeconds: option("test-timeout")
    }
  },
  store: {
    start: ({ name: name2 }, isNew, { url, noClusterBackups }) => isNew ? ["store create", [name2, url || "URL"], { "no-cluster-backups": Boolean(noClusterBackups) }] : ["store update", [name2]],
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
      labels: entries("label")
    }
  },
  standby: {
    start: ({ project: project2 }) => ["standby set", [project2]],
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
      "remote.pools": unlessCleared(pairs("map-pool"))
    }
  },
  network: {
    start: ofProject("network create", "network update"),
    options: { prefix: option("prefix"), private: flag("private"), ipv6: option("ipv6"), routed: difference("routed", "remove-routed"), "vlan.bridge": option("on"), "vlan.id": option("vlan") }
  },
  firewall: {
    start: ({ name: name2, project: project2 }, isNew, values) => [`firewall ${isNew ? "create" : "update"}`, [name2], { project: inProject(project2), ...isNew && { to: "project", ...sources({ values }), port: "all" } }],
    options: {
      to: ({ text: text3 }) => text3.includes(",") ? void 0 : { to: text3 ? toPairs(fromLines(text3)) : "project" },
      from: sources,
      fromPrefixes: sources,
      ports: ({ value }) => ({ port: value ?? "all" })
    }
  },
  address: {
    start: ofProject("address create", "address update"),
    options: { pool: option("pool"), ip: option("ip"), vm: ({ text: text3 }) => text3 ? { vm: text3 } : { "no-vm": true } }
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
      proxyPassword: file("proxy-password-file")
    }
  },
  "mapped-image": { start: ({ provider, image, region }) => ["provider map-image", [provider, image], { region }], options: { called: option("id") } },
  commitment: { start: ({ provider, region, family: family2 }) => ["commitment add", [`${provider}/${region}/${family2}`]], replaces: true, options: { vcpus: option("vcpus"), until: ({ value }) => ({ until: String(value) }) } },
  issuer: {
    start: named("issuer create", "issuer update"),
    options: { url: option("url"), clientId: option("client-id"), clientSecret: file("client-secret-file"), groupsClaim: option("groups-claim", "groups"), scopes: option("scopes", null) }
  },
  member: {
    start: ({ issuer, user, group, project: project2 }) => ["member add", [], { issuer, user, group, ...scopeOption(project2) }],
    replaces: true,
    options: { role: option("role"), only: list("only"), labels: terms }
  }
};

// src/edit/command.ts
function typedInputs({ form, values, edits }, { replaces = false, restates = false } = {}) {
  const typed = (path15, value) => ({ path: path15, text: values[path15]?.trim() ?? "", value, edits: edits.filter(({ input }) => input.path === path15), values, isNew: form.isNew });
  if (!replaces && !restates && !form.isNew) return [...new Map(edits.map(({ input, after }) => [input.path, typed(input.path, after)])).values()];
  return form.entries.flatMap(({ input, shown: shown2, read: read2, before }) => {
    const isEdited = form.isNew || edits.some((edit2) => edit2.input.path === input.path);
    const applies2 = shown2.every(({ when }) => when?.(values) ?? true);
    const value = !applies2 ? void 0 : isEdited ? read2(values, before) : before;
    const isReset = restates && isEdited && applies2 && !form.isNew;
    return !isReset && (value === void 0 || value === input.default) ? [] : typed(input.path, value);
  });
}
function commandOf(filled2) {
  const { kind, form, values, edits, key, request: request2 } = filled2;
  const command6 = COMMANDS[kind];
  const [verb2, names, base] = command6?.start(key, form.isNew, values) ?? [];
  const inputs = typedInputs(filled2, command6).filter(({ path: path15 }) => !KINDS[kind].key.includes(path15));
  const spelled = inputs.map((typed) => command6?.options[typed.path]?.(typed));
  if (verb2 && !spelled.includes(void 0)) return novacron(verb2, names, Object.assign({}, base, ...spelled));
  if (edits.some(({ input }) => input.secret)) return "";
  return novacron("api", [request2.path], { method: request2.method, json: JSON.stringify(request2.body, (field, value) => field === "etag" ? void 0 : value) });
}

// src/edit/kind.ts
var steps = (path15 = "") => path15 ? path15.split(".") : [];
var valueAt = (object, path15) => path15.reduce((outer, step) => outer && Object.hasOwn(outer, step) ? outer[step] : void 0, object);
function setAt(object, [step = "", ...rest], value) {
  if (rest.length) setAt(object[step] ??= {}, rest, value);
  else object[step] = value;
}
function parentOf({ path: path15, change: change2, read: read2, create: create7, update: update4, within = "" }) {
  const above = (place3) => place3?.slice(0, within.length - path15.length);
  return { path: within, type: "object", change: change2, read: above(read2), create: above(create7), update: above(update4) };
}

// src/edit/form.ts
var t = text2.editing;
var snake = (path15) => path15.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
var isWithheld = ({ read: read2, secret }, object) => read2 ? (object.hidden ?? []).includes(snake(read2)) : secret;
function optionsOf({ choices: choices3 }, named3) {
  const others = choices3?.filter((choice) => !named3?.some(([value]) => value === choice)) ?? [];
  return named3 || choices3 ? [...named3 ?? [], ...others.map((choice) => [choice, choice])] : void 0;
}
function singleField(input, codec, [label3, hint, more], { kind, object, initial }, adjusted) {
  const { path: path15, type, required, within, change: change2 } = input;
  const options = optionsOf(input, adjusted.options ?? more?.options);
  const show = (value) => value === void 0 ? "" : codec.show(value);
  const usual = type === "bool" ? "" : show(input.default);
  const isKey = KINDS[kind].key.includes(path15);
  const isRequired = Boolean(required && !within);
  const field = {
    name: path15,
    label: label3,
    hint: [hint, object && t.changes[change2]].filter(Boolean).join(" ") || void 0,
    required: isRequired,
    placeholder: object && isWithheld(input, object) && type !== "bool" ? t.withheld : more?.placeholder ?? (!input.keptIfAbsent && usual || void 0),
    // Errors name the field of the request.
    path: isKey ? Object.entries(KINDS[kind].create.key).find(([, attribute]) => attribute === path15)?.[0] : input.remove ? input.update : path15,
    ...codec.field,
    ...options && { kind: "select" },
    ...adjusted,
    options
  };
  const absent = options ? usual || (isRequired && !object && options[0]?.[0] || "") : object && isRequired && type === "number" ? show(0) : "";
  const isZero = (value) => value === 0 && !isRequired && input.label !== "optional";
  return {
    fields: (value) => [{ ...field, value: value === void 0 || isZero(value) ? (object ? void 0 : initial?.[path15]) ?? absent : show(value) }],
    read: ({ [path15]: typed = "" }) => typed.trim() ? codec.parse(typed) : void 0
  };
}
function entryOf(input, words2, spec) {
  const isOffered = spec.object ? input.update : input.create || KINDS[spec.kind].key.includes(input.path);
  if (!isOffered || !(spec.only?.(input.path) ?? true)) return void 0;
  const { codec = codecOf(input), control, ...adjusted } = spec.adjust?.[input.path] ?? {};
  const found = control ?? (codec && singleField(input, codec, words2, spec, adjusted));
  const before = spec.object && input.read ? valueAt(spec.object, steps(input.read)) : void 0;
  return found && { ...found, input, before, shown: found.fields(before) };
}
function inputAt(inputs, path15) {
  const inner = inputs.find(({ within }) => within === path15);
  return inner ? parentOf(inner) : inputs.find((input) => input.path === path15);
}
function formOf(spec) {
  const { inputs } = KINDS[spec.kind];
  const described = INPUT_TEXTS[spec.kind] ?? [];
  const paths = described.flatMap(([, texts]) => Object.keys(texts));
  const others = inputs.filter(({ path: path15, within = "" }) => !paths.includes(path15) && !paths.includes(within));
  const sections = [...described, [t.others, Object.fromEntries(others.map(({ path: path15 }) => [path15, [snake(path15)]]))]];
  const entries3 = [];
  const groups2 = [];
  for (const [title3, texts] of sections) {
    const fields2 = [];
    for (const [path15, words2] of Object.entries(texts)) {
      const input = inputAt(inputs, path15);
      const entry = input && entryOf(input, words2, spec);
      if (entry) entries3.push(entry);
      fields2.push(...entry?.shown ?? []);
      const extra2 = !input && spec.adjust?.[path15];
      if (extra2) fields2.push({ name: path15, label: words2[0], hint: words2[1], ...extra2 });
    }
    if (fields2.length) groups2.push({ id: `${groups2.length}`, title: groups2.length ? title3 : "", fields: fields2 });
  }
  return { isNew: !spec.object, entries: entries3, groups: groups2 };
}
var fieldsOf = ({ groups: groups2 }) => groups2.flatMap(({ fields: fields2 }) => fields2);
var applies = ({ shown: shown2 }, values) => shown2.every(({ when }) => when?.(values) ?? true);
var looksSame = ({ fields: fields2 }, one2, other) => fields2(one2).every(({ value }, index) => value === fields2(other)[index]?.value);
function entryEdits({ input, before = {} }, after = {}) {
  const keys = /* @__PURE__ */ new Set([...Object.keys(before), ...Object.keys(after)]);
  const edits = [...keys].map((entry) => ({ input, entry, before: valueAt(before, [entry]), after: valueAt(after, [entry]) }));
  return edits.filter((edit2) => edit2.before?.toString() !== edit2.after?.toString());
}
function editsOfEntry(entry, values, initial, isNew) {
  const { input, before, shown: shown2 } = entry;
  const isTouched = shown2.some(({ name: name2 }) => values[name2] !== initial[name2]) || applies(entry, values) !== applies(entry, initial);
  if (!isNew && !isTouched) return [];
  const after = applies(entry, values) ? entry.read(values, before) : void 0;
  if (input.label === "map") return entryEdits(entry, after);
  const isSame = isNew || input.type === "bytes" ? after === void 0 : looksSame(entry, before, after);
  return isSame ? [] : [{ input, before, after }];
}
function isRemoved({ entries: entries3 }, within, values) {
  const inner = entries3.filter(({ input }) => input.within === within);
  const emptied = inner.filter((entry) => !entry.read(values, entry.before));
  const existed = inner.some(({ before }) => before !== void 0);
  return existed && (emptied.length === inner.length || emptied.some(({ input, before }) => input.required && before !== void 0));
}
function editsOf(form, values) {
  const initial = filled(fieldsOf(form), {});
  const edits = form.entries.flatMap((entry) => editsOfEntry(entry, values, initial, form.isNew));
  const removed = /* @__PURE__ */ new Map();
  for (const { input } of edits) {
    if (input.within && isRemoved(form, input.within, values)) removed.set(input.within, { input: parentOf(input), after: void 0 });
  }
  return [...edits.filter(({ input }) => !removed.has(input.within)), ...removed.values()];
}

// src/edit/request.ts
var ZEROS = { text: "", bytes: "", number: 0 };
var pathOf = (place3, { entry }) => entry === void 0 ? steps(place3) : [...steps(place3), entry];
var valueIn = (object, edit2) => edit2.input.read ? valueAt(object, pathOf(edit2.input.read, edit2)) : void 0;
function address({ method, path: path15, key, options = [] }, object) {
  const body = Object.fromEntries(options.map((option2) => [option2, true]));
  for (const [field, attribute] of Object.entries(key)) {
    const value = attribute === "name" && object.id || object[attribute];
    if (path15.includes(`{${field}}`)) path15 = path15.replace(`{${field}}`, encodeURIComponent(String(value ?? "")));
    else body[field] = value;
  }
  return { method, path: path15, body };
}
function readObject(kind, object) {
  const { path: path15, body } = address(KINDS[kind].get, object);
  const query2 = new URLSearchParams(Object.entries(body).flatMap(([field, value]) => value ? [[field, String(value)]] : [])).toString();
  return get(query2 ? `${path15}?${query2}` : path15);
}
function creation(kind, key, edits) {
  const { create: create7 } = KINDS[kind];
  const request2 = address(create7, key);
  for (const edit2 of edits) {
    if (edit2.input.create) setAt(request2.body, pathOf(edit2.input.create, edit2), edit2.after);
  }
  if (create7.hasCreateOnly) request2.body.createOnly = true;
  return request2;
}
async function wouldReplace(kind, key) {
  const { create: create7, update: update4, spec } = KINDS[kind];
  if (create7.hasCreateOnly || create7.path !== update4?.path) return false;
  try {
    return valueAt(await readObject(kind, key), steps(spec)) !== void 0;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return false;
    throw error;
  }
}
function sentValue({ input, entry, after }) {
  if (after !== void 0 || entry !== void 0) return after;
  if (input.type === "bool") return false;
  return input.keptIfAbsent ? ZEROS[input.type] : input.type === "text" ? input.default : void 0;
}
function putDifference(body, edit2) {
  const { update: update4 = "", remove: remove8 = "" } = edit2.input;
  if (edit2.entry === void 0) {
    const before = edit2.before ?? [];
    const after = edit2.after ?? [];
    body[update4] = after.filter((item) => !before.includes(item));
    body[remove8] = before.filter((item) => !after.includes(item));
    return [update4, remove8];
  }
  if (edit2.after !== void 0 || update4 === remove8) {
    setAt(body, [update4, edit2.entry], edit2.after ?? "");
    return [update4];
  }
  body[remove8] = [...body[remove8] ?? [], edit2.entry];
  return [remove8];
}
function putUnchanged(body, inputs, object) {
  for (const { read: read2, update: update4, remove: remove8, keptIfAbsent } of inputs) {
    if (!read2 || !update4 || remove8 || keptIfAbsent) continue;
    const [field = "", ...inner] = steps(update4);
    body[field] ??= structuredClone(valueAt(object, steps(read2).slice(0, steps(read2).length - inner.length)));
  }
}
function update(kind, object, edits) {
  const { update: call, inputs } = KINDS[kind];
  if (!call || !edits.length) throw new Error(`there is nothing to change in this ${kind}`);
  const request2 = address(call, object);
  if (!call.hasMask) putUnchanged(request2.body, inputs, object);
  const mask = /* @__PURE__ */ new Set();
  for (const edit2 of edits) {
    if (edit2.input.remove) {
      putDifference(request2.body, edit2).forEach((field) => mask.add(field));
    } else {
      const path15 = pathOf(edit2.input.update, edit2);
      setAt(request2.body, path15, sentValue(edit2));
      mask.add(path15.join("."));
    }
  }
  if (call.hasMask) request2.body.updateMask = [...mask].join();
  if (call.hasEtag) request2.body.etag = object.etag;
  return request2;
}
function patch(kind, object, values) {
  const edits = KINDS[kind].inputs.flatMap((input) => {
    if (!(input.path in values)) return [];
    const after = values[input.path];
    return input.label === "map" ? Object.entries(after).map(([entry, value]) => ({ input, entry, after: value })) : [{ input, after }];
  });
  return update(kind, { ...object, etag: void 0 }, edits);
}
var sendChange = ({ method, path: path15, body }, accepted) => change(method, path15, body, accepted);

// src/edit/dialog.tsx
var t2 = text2.editing;
var ATTEMPTS_MAX = 5;
function useReferences({ kind, object, only: only3, adjust = {} }) {
  const isOffered = (path15) => (only3?.(path15) ?? true) && !adjust[path15]?.suggestions && !adjust[path15]?.options;
  const inputs = KINDS[kind].inputs.filter(({ path: path15, label: label3, refers, update: update4 }) => !label3 && KINDS[refers]?.list && (update4 || !object) && isOffered(path15));
  const [names, setNames] = s({});
  y(() => {
    for (const referred of new Set(inputs.map(({ refers }) => refers))) {
      const { path: path15 = "", rows = "" } = KINDS[referred].list ?? {};
      const found = readAll(`${path15}?page.pageSize=1000`, rows).then((all) => [...new Set(all.map(({ name: name2 }) => name2))], () => null);
      void found.then((all) => setNames((known) => ({ ...known, [referred]: all })));
    }
  }, []);
  const adjusted = { ...adjust };
  for (const { path: path15, refers = "", required } of inputs) {
    if (names[refers] === null) continue;
    const options = (names[refers] ?? []).map((name2) => [name2, name2]);
    const none = INPUT_TEXTS[kind]?.find(([, texts]) => path15 in texts)?.[1][path15]?.[2]?.placeholder ?? text2.create.any;
    const isNeeded = required || path15 === "project" && KINDS[kind].inProject;
    adjusted[path15] = { options: isNeeded ? options : [["", none], ...options, ...adjust[path15]?.moreOptions ?? []], ...adjust[path15] };
  }
  return adjusted;
}
var keyOf = (kind, values) => Object.fromEntries(KINDS[kind].key.map((attribute) => [attribute, values[attribute]?.trim()]));
function requestOf({ kind, fixed = {}, more }, object, values, edits) {
  const unseen = KINDS[kind].inputs.filter(({ path: path15 }) => path15 in fixed).map((input) => ({ input, after: fixed[input.path] }));
  const request2 = object ? update(kind, object, edits) : creation(kind, keyOf(kind, values), [...unseen, ...edits]);
  return { ...request2, body: { ...request2.body, ...more?.(values) } };
}
async function create2(props, form, values, edits) {
  const named3 = form.entries.findLast(({ input }) => KINDS[props.kind].key.includes(input.path) && input.path !== "project" && values[input.path]) ?? form.entries[0];
  const taken2 = ApiError.invalid(named3?.shown[0]?.path ?? "", t2.taken[props.kind] ?? t2.nameTaken);
  if (await wouldReplace(props.kind, keyOf(props.kind, values))) throw taken2;
  try {
    await sendChange(requestOf(props, void 0, values, edits));
  } catch (error) {
    throw error instanceof ApiError && error.reason === "NAME_TAKEN" && KINDS[props.kind].create.hasCreateOnly ? taken2 : error;
  }
}
function conflicts({ entries: entries3 }, edits, now3) {
  return edits.flatMap((edit2) => {
    const entry = entries3.find(({ input }) => input.path === edit2.input.path);
    if (!entry || entry.input.secret) return [];
    const whole2 = (value) => edit2.entry === void 0 || value === void 0 ? value : { [edit2.entry]: value };
    const current = whole2(valueIn(now3, edit2));
    if (looksSame(entry, current, whole2(edit2.before)) || looksSame(entry, current, whole2(edit2.after))) return [];
    const describe3 = (value) => entry.fields(value).map((field) => displayValue(field)).join(", ");
    return text2.merge.both(entry.shown[0]?.label ?? "", describe3(current), describe3(whole2(edit2.after)));
  });
}
async function save(props, form, object, values, edits, reported) {
  const accepted = /* @__PURE__ */ new Set();
  for (let attempt = 1; ; attempt++) {
    const now3 = await readObject(props.kind, object);
    const found = conflicts(form, edits, now3).filter((conflict) => !reported.has(conflict));
    found.forEach((conflict) => reported.add(conflict));
    if (found.length) throw new Error([...found, text2.merge.again].join(" "));
    try {
      return void await sendChange(requestOf(props, now3, values, edits), accepted);
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
    }
  }
}
function EditDialog(props) {
  const { kind, object, title: title3, verb: verb2 = text2.form.save, large, flat, preset, check: check2, explain, preview, done, children } = props;
  const project2 = KINDS[kind].inProject ? { project: session.get()?.project ?? "default" } : {};
  const form = formOf({ ...props, initial: { ...project2, ...props.initial }, adjust: useReferences(props) });
  const [first, ...groups2] = flat ? [{ id: "", title: "", fields: fieldsOf(form) }] : form.groups;
  const reported = _(/* @__PURE__ */ new Set());
  const run = async (values) => {
    const edits = editsOf(form, values);
    check2?.(values, edits);
    try {
      if (!object) await create2(props, form, values, edits);
      else if (edits.length) await save(props, form, object, values, edits, reported.current);
    } catch (error) {
      throw explain?.(error) ?? error;
    }
    done?.(values);
  };
  const command6 = (values) => {
    const edits = editsOf(form, values);
    if (object && !edits.length) return "";
    const named3 = object && { ...object, id: void 0 };
    return commandOf({ kind, form, values, edits, key: named3 ?? keyOf(kind, values), request: requestOf(props, named3, values, edits) });
  };
  const pendingChange = (values) => {
    const edits = object && allValid(fieldsOf(form), values) ? editsOf(form, values) : [];
    return edits.length ? requestOf(props, { ...object, etag: void 0 }, values, edits) : void 0;
  };
  const fields2 = object ?? {};
  const subject = JSON.stringify([fields2.project, fields2.id ?? fields2.name]);
  return a(ActionDialog, { title: title3, subject, verb: verb2, large, fields: first?.fields, groups: groups2, preset, preview: preview && ((values) => preview(values, pendingChange(values))), command: command6, run, children });
}
var edit = (props) => openDialog(a(EditDialog, { ...props }));

// src/act/task.ts
var t3 = text2.results;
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
    const ask = mayAsk ? [[t3.notify, () => void Notification.requestPermission()]] : [];
    this.show({ what: this.label, state: "underway", progress, address: address2, buttons: [...buttons, ...ask] });
  }
  succeed(result = t3.done, details2 = {}) {
    this.end({ what: `${this.label}: ${result}`, state: "done", ...details2 });
  }
  fail(result, { address: address2, error, buttons = [] } = {}) {
    this.end({ what: `${this.label}: ${result}`, state: "failed", address: address2, error, buttons: [...buttons, [t3.dismiss, () => removeNotice(this.id)]] });
  }
  failWith(error, details2 = {}) {
    this.fail(errorMessage(error), { ...details2, error });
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
        if (++failures >= READ_FAILURES_MAX || error instanceof ApiError && error.status === 404) throw new Error(t3.unknown);
      }
    }
    if (current?.done) return current;
    if (current) onProgress?.(current);
  }
  return void 0;
}
var failureOf = ({ status: status2, message }) => t3.failed(text2.states[status2] ?? status2, message);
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
    if (!total2) return [moved && t3.moved(moved), message].filter(Boolean).join(", ");
    first ??= { at: Date.now(), remaining };
    const copied = first.remaining - remaining;
    const left = copied > 0 && t3.left(formatDuration(Math.max(1e3, remaining * (Date.now() - first.at) / copied)));
    return [percent(total2 - remaining, total2), left].filter(Boolean).join(", ");
  };
}
var addressOf = (id2) => id2 ? urlPath`/operations/${id2}` : void 0;
var retried = async ({ id: id2 }) => ({ ...await change("POST", urlPath`/v1/operations/${id2}:retry`), operation: id2 });
function follow(label3, outcome, result, task = new Task(label3)) {
  const address2 = addressOf(outcome.operation);
  const describe3 = progressMeter();
  const fail = (error) => task.failWith(error, { address: address2 });
  const again = (stuck) => void retried(stuck).then((next) => follow(label3, next, result, task), fail);
  task.progress("", { address: address2 });
  untilEnded(outcome, (operation) => task.progress(describe3(operation), { address: address2 })).then((operation) => {
    if (!operation || operation.status === "done") task.succeed(result?.(), { address: address2 });
    else task.fail(failureOf(operation), { address: address2, buttons: canRetry(operation) && maySteer(operation) ? [[t3.again, () => again(operation)]] : [] });
  }, fail);
}
var OBJECT_POLL_MS = 1500;
var OBJECT_POLLS_MAX = 2400;
function followObject(label3, path15, address2, check2) {
  const task = new Task(label3);
  const poll = async () => {
    for (let polls = 0; polls < OBJECT_POLLS_MAX; polls++) {
      const { progress, failure } = check2(await get(path15));
      if (!progress) return failure;
      task.progress(progress, { address: address2 });
      await new Promise((wake2) => setTimeout(wake2, OBJECT_POLL_MS));
    }
    return t3.unknown;
  };
  task.progress("", { address: address2 });
  void poll().catch(() => t3.unknown).then((failure) => failure ? task.fail(failure, { address: address2 }) : task.succeed(void 0, { address: address2 }));
}
var failedParts = ({ id: id2 }) => readAll(urlPath`/v1/operations?page.pageSize=1000&page.filter=${`parent=${id2} AND status!=done`}`, "operations");
function followBatches(label3, outcomes, total2, repeat2) {
  const task = new Task(label3);
  const ids2 = outcomes.map(({ operation }) => operation);
  const address2 = addressOf(ids2[0]);
  const fail = (error) => task.failWith(error, { address: address2 });
  const report = () => ids2.every((id2 = "") => operations.get(id2)) && task.progress(t3.of(total2 - childrenOf(ids2).filter(({ done }) => !done).length, total2), { address: address2 });
  task.progress("", { address: address2 });
  Promise.all(outcomes.map((outcome) => untilEnded(outcome, report))).then((ended) => {
    const failed = ended.flatMap((batch) => batch && batch.status !== "done" ? batch : []);
    const [first] = failed;
    if (!first) return task.succeed(t3.done, { address: address2 });
    const parts = failed.reduce((sum2, { failures = 0 }) => sum2 + failures, 0);
    const stuck = failed.filter(({ status: status2 }) => status2 === "stuck");
    const again = () => {
      task.progress("", { address: address2 });
      Promise.all(stuck.map(failedParts)).then((parts2) => repeat2(parts2.flat(), task), fail);
    };
    task.fail(parts && stuck.length === failed.length ? t3.partly(total2 - parts, parts) : failureOf(first), { address: addressOf(first.id), buttons: stuck.length ? [[t3.again, again]] : [] });
  }, fail);
}

// src/act/alert.tsx
var t4 = text2.alerts;
var acknowledge = (alert) => void change("POST", urlPath`/v1/alerts/${alert.rule}/${alert.name}` + ":acknowledge", { project: alert.project }).then(
  () => showNotice(t4.acknowledged(alert.rule ?? "", alert.name ?? "")),
  (error) => showNotice(error.message)
);
function testReceivers(receiver) {
  const task = new Task(receiver ? text2.receivers.testing(receiver) : t4.testReceivers);
  task.progress();
  post("/v1/receivers:test", { receiver }).then(
    ({ accepted = [], failures = {} }) => {
      const reasons = Object.entries(failures).map((pair) => pair.join(": "));
      reasons.length ? task.fail(reasons.join("; ")) : task.succeed(t4.tested(accepted));
    },
    (error) => task.failWith(error)
  );
}
function silence({ rule = "", name: name2 = "", project: project2 = "" } = {}) {
  const initial = { name: [rule, name2].filter(Boolean).join("-").toLowerCase(), until: "4h", rule, of: name2, project: project2 };
  edit({ kind: "silence", title: t4.silenceTitle(name2), verb: t4.silence, initial, adjust: { project: { moreOptions: [[WHOLE_CLUSTER, t4.allAlerts]] } }, children: a("p", { children: t4.silenceEffect }) });
}
var changeSilence = (object) => edit({ kind: "silence", object, title: t4.changeSilence(object.name ?? "") });

// src/act/each.tsx
var t5 = text2.results;
var PARALLEL = 3;
var Failures = ({ title: title3, failures }) => a(Dialog, { title: title3, large: true, onClose: closeDialog, children: [
  a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": title3, children: a("table", { class: "plain", children: a("tbody", { children: failures.map(([name2, reason2], index) => a("tr", { children: [
    a("td", { children: name2 }),
    a("td", { children: withLinks(reason2) })
  ] }, index)) }) }) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text2.form.close }) })
] });
function forEach(label3, rows, act, task = new Task(label3)) {
  const waiting = [...rows];
  const failed = [];
  let ended = 0;
  const cancel2 = () => failed.push(...waiting.splice(0).map((row) => [row, t5.cancelled]));
  const work = async () => {
    for (let row = waiting.shift(); row; row = waiting.shift()) {
      task.progress(t5.of(ended, rows.length), { buttons: [[text2.form.cancel, cancel2]] });
      try {
        await act(row);
      } catch (error) {
        failed.push([row, errorMessage(error)]);
      }
      ended++;
    }
  };
  const show = () => openDialog(a(Failures, { title: label3, failures: failed.map(([{ name: name2 }, reason2]) => [name2, reason2]) }));
  const again = () => forEach(label3, failed.map(([row]) => row), act, task);
  void keepTabOpen(async () => {
    await Promise.all(Array.from({ length: PARALLEL }, work));
    if (failed.length) task.fail(t5.partly(rows.length - failed.length, failed.length), { buttons: [[text2.problems.show, show], [t5.again, again]] });
    else task.succeed();
  });
}
async function reviewAll(requests) {
  const waiting = [...requests];
  const outcomes = [];
  const work = async () => {
    for (let request2 = waiting.shift(); request2; request2 = waiting.shift()) {
      const outcome = await dryRun(request2).catch(() => void 0);
      if (outcome) outcomes.push(outcome);
    }
  };
  await Promise.all(Array.from({ length: PARALLEL }, work));
  const accepted = /* @__PURE__ */ new Set();
  await review(outcomes, accepted);
  return accepted;
}

// src/act/migrate-cloud.tsx
var t6 = text2.cloudMigration;
var f2 = text2.create.fields;
var CLOUD = "cloud:";
var OWN_HOSTS = "own:";
var rents = ({ host = "" }) => host.startsWith(CLOUD);
var crossesCloud = (values) => rents(values) || values.host === OWN_HOSTS;
var canKeepNic = (vm, values) => crossesCloud(values) && !values.test && vm.spec.nics?.length === 1 && Boolean(vm.nicAddresses);
var MACHINE_FIELDS = [
  { name: "price", label: f2.price, ...moneyField(), placeholder: t6.usualPrice, path: "priceMaxMicrosPerHour", when: rents },
  { name: "region", label: f2.region, placeholder: text2.create.any, when: rents },
  { name: "machine", label: t6.machine, placeholder: t6.cheapest, when: rents }
];
var cloudFields = (vm) => [
  { name: "check", label: t6.check, hint: t6.checkHint, when: crossesCloud },
  { name: "delay", label: t6.delay, kind: "duration", format: [/^\d{1,6}[smhd]$/, t6.noDelay], placeholder: t6.atOnce, path: "at", when: (values) => crossesCloud(values) && !values.test },
  { name: "keepNic", label: t6.keepNic, kind: "check", value: "true", when: (values) => canKeepNic(vm, values) },
  { name: "test", label: t6.test, hint: t6.testHint, kind: "check", when: crossesCloud }
];
function shownValues(vm, values) {
  const shown2 = [...MACHINE_FIELDS, ...cloudFields(vm)].filter(({ when }) => when?.(values));
  return Object.fromEntries(shown2.map(({ name: name2 }) => [name2, values[name2]?.trim() ?? ""]).filter(([, value]) => value));
}
function cloudRequest(vm, values) {
  const { price, region, machine, check: check2, delay, keepNic, test: test2 } = shownValues(vm, values);
  const cloud = {
    rent: price || region || machine ? { priceMaxMicrosPerHour: toMicros(price), region, machine } : void 0,
    check: check2,
    at: delay && new Date(Date.now() + toMs(delay)).toISOString(),
    keepNic: canKeepNic(vm, values) ? Boolean(keepNic) : void 0,
    test: Boolean(test2)
  };
  return { host: values.host, cloud };
}
function cloudFlags(vm, values) {
  const { price, region, machine, check: check2, delay, keepNic, test: test2 } = shownValues(vm, values);
  return {
    ...rents(values) ? { to: values.host } : { "to-own": true },
    rent: price && `${price}/h`,
    region,
    machine,
    check: check2,
    at: delay,
    [keepNic ? "keep-nic" : "drop-nic"]: canKeepNic(vm, values),
    test: Boolean(test2)
  };
}
function Estimate({ vm, values }) {
  const request2 = cloudRequest(vm, { ...values, check: "", delay: "", test: "", keepNic: values.test ? "" : values.keepNic ?? "" });
  const path15 = `${vmPath(vm)}:estimateMigration`;
  const read2 = (_2, signal) => post(path15, request2, signal);
  const { value, error } = useFetch(`${path15}#${JSON.stringify(request2)}`, { read: read2, showsError: true });
  if (!value) return a("p", { class: error === void 0 ? "message fine" : "message", children: error === void 0 ? t6.estimating : a(ErrorText, { error }) });
  const { machine, region = "", priceMicrosPerHour, diskMib: diskMib2, egressMicros, firmware } = value;
  const sentences = [
    machine && t6.rents(machine, region, perHour(priceMicrosPerHour), perMonth(priceMicrosPerHour)),
    t6.sends(mib(diskMib2), Number(egressMicros ?? 0) ? money(egressMicros) : void 0),
    firmware && t6.firmware(firmware.toUpperCase())
  ];
  return a("p", { class: "message fine", children: sentences.filter(Boolean).join(" ") });
}
var CloudEffect = ({ vm, values }) => a($, { children: [
  !values.test && a("p", { children: t6.effect }),
  allValid(MACHINE_FIELDS, shownValues(vm, values)) && a(Estimate, { vm, values })
] });

// src/act/migrate.tsx
var t7 = text2.vmActions;
var CLUSTER = "cluster:";
function useProviders(vm) {
  const all = useFetch(seesCluster() ? "/v1/providers" : void 0).value?.providers ?? [];
  const offers2 = useFetch(seesCluster() ? void 0 : urlPath`/v1/projects/${vm.project}`).value?.offers?.providers ?? [];
  const clusters = all.filter(({ kind }) => kind === "novacron" && !vm.rental).map(({ name: name2 = "" }) => name2);
  const clouds = vm.group ? [] : [...all.filter(({ kind }) => kind !== "novacron").map(({ name: name2 }) => name2), ...offers2.map(({ provider }) => provider)];
  return [...clusters.map((name2) => [CLUSTER + name2, t7.cluster(name2)]), ...clouds.map((name2 = "") => [CLOUD + name2, text2.cloudMigration.cloud(name2)])];
}
function Migrate({ vm }) {
  const explained = useFetch(seesCluster() && !vm.rental ? `${vmPath(vm)}:explain` : void 0).value;
  const fitting = explained?.hosts?.filter(({ fits, here, rental }) => fits && !here && !rental) ?? [];
  const hosts3 = fitting.map(({ host = "", freePpm = 0 }) => [host, t7.load(host, percent(1e6 - freePpm, 1e6))]);
  const usual = vm.rental ? [OWN_HOSTS, text2.cloudMigration.ownHosts] : ["", t7.best];
  const options = [usual, ...hosts3, ...useProviders(vm)];
  const target = { name: "host", label: t7.target, kind: "select", options, value: usual[0], when: () => seesCluster() || options.length > 1 };
  const effect = (values) => {
    if (crossesCloud(values)) return a(CloudEffect, { vm, values });
    if (values.host?.startsWith(CLUSTER)) return a("p", { children: t7.toCluster });
    return a($, { children: [
      a("p", { children: vm.phase === "stopped" ? t7.moveDisks : t7.effects.migrate }),
      explained && !hosts3.length && a("p", { class: "wrong", children: t7.noTarget })
    ] });
  };
  return a(
    ActionDialog,
    {
      title: t7.title(t7.verbs.migrate, vm.name),
      verb: t7.verbs.migrate,
      fields: [target, ...cloudFields(vm)],
      groups: [{ id: "machine", title: text2.cloudMigration.limits, fields: MACHINE_FIELDS }],
      command: (values) => novacron("vm migrate", [vm.name], { project: inProject(vm.project), ...crossesCloud(values) ? cloudFlags(vm, values) : { to: values.host } }),
      preview: effect,
      run: (values) => sendAction("migrate", vm, crossesCloud(values) ? cloudRequest(vm, values) : { host: values.host })
    }
  );
}
var migrate = (vm) => openDialog(a(Migrate, { vm }));

// src/act/vm.tsx
var VM_ACTIONS = ["start", "resume", "stop", "reboot", "pause", "suspend", "migrate", "delete"];
var t8 = text2.vmActions;
var isAllowed = (action2) => action2 === "migrate" || action2 === "delete" ? hasRole("operator") : may("power");
var ALLOWED_PHASES = {
  start: ["stopped", "failed"],
  resume: ["paused"],
  stop: ["running", "paused", "starting", "restarting", "unknown"],
  reboot: ["running"],
  pause: ["running"],
  suspend: ["running"],
  migrate: ["running", "paused", "stopped"],
  delete: ["running", "paused", "stopped", "pending", "failed", "creating", "starting", "restarting", "unknown", "migrating", "passive"]
};
var REQUIRED_CAPABILITY = { migrate: "migrate", pause: "pause", suspend: "saved_memory" };
function supports(vm, capability) {
  const host = hostNamed(vm.host);
  return host ? (host.capabilities ?? []).includes(capability) : !vm.rental;
}
function obstacle(action2, vm) {
  const needed = REQUIRED_CAPABILITY[action2];
  if (!ALLOWED_PHASES[action2].includes(vm.phase)) return text2.obstacles.state(vmState(vm));
  if ((action2 === "pause" || action2 === "suspend") && vm.membership && !vm.membership.protected) return text2.groups.inGroup;
  if (action2 === "migrate" && vm.rental && !vm.group) return void 0;
  return needed && !supports(vm, needed) ? text2.obstacles.unsupported(Boolean(vm.rental)) : void 0;
}
var isAvailable = (action2, vm) => !obstacle(action2, vm);
var vmPath = (vm) => urlPath`/v1/projects/${vm.project}/vms/${vm.id}`;
var force = { name: "force", label: t8.force, hint: t8.forceHint, kind: "check" };
var now2 = { name: "now", label: t8.now, hint: t8.nowHint, kind: "check" };
var isRetained = (vm) => Boolean(vm.host) && vm.phase !== "unknown" && supports(vm, "undelete");
function isReplaced(action2, { membership }) {
  if (!membership || membership.state === "draining" || membership.state === "kept") return false;
  return action2 === "delete" || !membership.protected && action2 === "stop";
}
var request = (action2, vm, body) => action2 === "delete" ? change("DELETE", `${vmPath(vm)}?etag=${vm.etag ?? 0}${body.now ? "&now=true" : ""}`) : change("POST", `${vmPath(vm)}:${action2}`, body);
async function sendAction(action2, vm, body = {}) {
  const moved = () => {
    const host = vms2.get(vm.id)?.host;
    return action2 === "migrate" && host !== vm.host ? text2.history.arrow(vm.host, host) : void 0;
  };
  follow(`${t8.verbs[action2]} ${vm.name}`, await request(action2, vm, body), moved);
}
var inFlight = /* @__PURE__ */ new Set();
var DEBOUNCE_MS = 1500;
function sendOnce(action2, vm) {
  if (inFlight.has(vm.id)) return;
  inFlight.add(vm.id);
  void sendAction(action2, vm).catch((error) => showNotice(error.message)).then(() => setTimeout(() => inFlight.delete(vm.id), DEBOUNCE_MS));
}
function actOn(action2, vm) {
  if (action2 === "migrate") return migrate(vm);
  const interrupts = action2 !== "start" && action2 !== "resume";
  if (!interrupts) return sendOnce(action2, vm);
  const name2 = vm.name ?? "";
  if (action2 === "delete" && vm.spec?.deletionProtection)
    return openDialog(
      a(ActionDialog, { title: t8.title(t8.verbs.delete, name2), verb: t8.verbs.delete, children: a("p", { children: t8.protected }) })
    );
  const forced = action2 === "stop" || action2 === "reboot";
  const retained = action2 === "delete" && isRetained(vm);
  const flags = (values) => forced ? { force: values.force === "true" } : action2 === "delete" ? { now: values.now === "true" } : {};
  openDialog(
    a(
      ActionDialog,
      {
        title: t8.title(t8.verbs[action2], name2),
        verb: t8.verbs[action2],
        danger: action2 === "delete",
        confirm: action2 === "delete" ? name2 : void 0,
        fields: forced ? [force] : retained ? [now2] : [],
        command: (values) => novacron(`vm ${action2}`, [name2], { project: inProject(vm.project), ...flags(values) }),
        run: async (values) => {
          await sendAction(action2, vm, flags(values));
          if (action2 === "delete" && `${route.get().path}/`.startsWith(urlPath`/vms/${vm.project}/${name2}/`)) navigate("/vms");
        },
        children: [
          a("p", { children: retained ? t8.retained : t8.effects[action2] }),
          isReplaced(action2, vm) && a("p", { children: text2.groups.willReplace(vm.group ?? "") })
        ]
      }
    )
  );
}
function discardMemory(vm) {
  const words2 = text2.suspension;
  const run = async () => {
    const path15 = `${vmPath(vm)}:discardMemory`;
    const { warnings = [] } = await dryRun({ method: "POST", path: path15 });
    const accepted = new Set(warnings.filter(({ what }) => what === "reboot").map(({ message = "" }) => message));
    follow(words2.discarding(vm.name), await change("POST", path15, {}, accepted));
  };
  openDialog(
    a(ActionDialog, { title: `${words2.discarding(vm.name)}?`, verb: words2.discard, danger: true, command: () => novacron("vm stop", [vm.name], { project: inProject(vm.project), "discard-memory": true }), run, children: a("p", { children: words2.discardEffect }) })
  );
}
function activate(vm) {
  const words2 = text2.activation;
  const run = async () => follow(`${words2.verb} ${vm.name}`, await change("POST", `${vmPath(vm)}:activate`));
  openDialog(
    a(ActionDialog, { title: words2.title(vm.name), verb: words2.verb, danger: true, confirm: vm.name, command: () => novacron("vm activate", [vm.name], { project: inProject(vm.project) }), run, children: a("p", { children: words2.effect }) })
  );
}
var NAMES_SHOWN = 12;
var TYPED_CONFIRM_ABOVE = 50;
var BATCH_MAX = 1024;
var confirmationFor = (rows) => rows.length > TYPED_CONFIRM_ABOVE ? String(rows.length) : void 0;
var Names = ({ rows }) => a("p", { class: "names", children: t8.names(rows.slice(0, NAMES_SHOWN).map(({ name: name2 }) => name2), rows.length - NAMES_SHOWN) });
var FORCED = { stop: "kill", reboot: "reset" };
function commands(action2, vms3, selector3) {
  const byName2 = vms3.length <= TYPED_CONFIRM_ABOVE;
  const projects2 = [...groupBy(vms3, ({ project: project2 }) => project2)];
  if (!byName2 && (!selector3 || projects2.length > COMMANDS_MAX)) return void 0;
  const options = (project2, { force: force2, now: now3 }) => ({ project: inProject(project2), selector: byName2 ? void 0 : selector3, force: force2 === "true", now: now3 === "true" });
  return (values) => projects2.map(([project2, own2]) => novacron(`vm ${action2}`, byName2 ? own2.map(({ name: name2 }) => name2) : [], options(project2, values))).join("\n");
}
async function sendBatches(action2, vms3, { force: force2, now: now3 }) {
  const outcomes = [];
  let sent = 0;
  try {
    while (sent < vms3.length) {
      const part = vms3.slice(sent, sent + BATCH_MAX).map(({ id: id2 }) => id2);
      outcomes.push(await change("POST", "/v1/projects/-/vms:act", { action: force2 === "true" ? FORCED[action2] : action2, vms: part, now: now3 === "true" || void 0 }));
      sent += part.length;
    }
  } catch (error) {
    if (!sent) throw error;
    new Task(`${t8.verbs[action2]} ${text2.verbs.vms(vms3.slice(sent))}`).failWith(error);
  }
  const options = { force: force2 === "true" || void 0, now: now3 === "true" || void 0 };
  followBatches(`${t8.verbs[action2]} ${text2.verbs.vms(vms3.slice(0, sent))}`, outcomes, sent, (parts, task) => repeat(action2, vms3, options, parts, task));
}
async function suspendAll(vms3) {
  const path15 = (vm) => `${vmPath(vm)}:suspend`;
  const accepted = await reviewAll(vms3.map((vm) => ({ method: "POST", path: path15(vm) })));
  forEach(`${t8.verbs.suspend} ${text2.verbs.vms(vms3)}`, vms3, async (vm) => completion(await change("POST", path15(vm), {}, accepted)));
}
function repeat(action2, vms3, options, parts, task) {
  const byName2 = new Map(parts.map((part) => [`${part.project}/${part.vm}`, part]));
  const partOf2 = ({ project: project2, name: name2 }) => byName2.get(`${project2}/${name2}`);
  const act = async (vm) => {
    const part = partOf2(vm);
    await completion(await (part?.status === "stuck" && !hasGrant() ? retried(part) : request(action2, vms2.get(vm.id) ?? vm, options)));
  };
  forEach(task.label, vms3.filter(partOf2), act, task);
}
function actOnMany(action2, chosen, selector3) {
  const vms3 = chosen.filter((vm) => isAvailable(action2, vm) && !(action2 === "migrate" && vm.rental));
  const replaced2 = vms3.filter((vm) => isReplaced(action2, vm)).length;
  const skipped = chosen.length - vms3.length;
  const retained = action2 === "delete" ? vms3.filter(isRetained).length : 0;
  openDialog(
    a(
      ActionDialog,
      {
        title: t8.title(t8.verbs[action2], text2.verbs.vms(vms3)),
        verb: t8.verbs[action2],
        danger: action2 === "delete",
        confirm: action2 === "delete" ? t8.many(vms3.length) : confirmationFor(vms3),
        fields: FORCED[action2] ? [force] : retained ? [now2] : [],
        command: commands(action2, vms3, skipped ? void 0 : selector3),
        run: (values) => action2 === "suspend" ? suspendAll(vms3) : sendBatches(action2, vms3, values),
        children: [
          a("p", { children: retained ? t8.retained : t8.effects[action2] }),
          retained > 0 && retained < vms3.length && a("p", { children: t8.notRetained(vms3.length - retained) }),
          replaced2 > 0 && a("p", { children: text2.groups.willReplaceSome(replaced2) }),
          a(Names, { rows: vms3 }),
          skipped > 0 && a("p", { class: "hint", children: t8.left(skipped) })
        ]
      }
    )
  );
}

// src/act/host.tsx
var t9 = text2.hosts;
var path = (host) => urlPath`/v1/hosts/${host.name}`;
async function send2(action2, hosts3) {
  const label3 = `${text2.hostVerbs[action2] ?? action2} ${text2.verbs.hosts(hosts3)}`;
  const request2 = (host) => change("POST", `${path(host)}:${action2}`);
  if (hosts3.length === 1 && hosts3[0]) follow(label3, await request2(hosts3[0]));
  else forEach(label3, hosts3, async (host) => completion(await request2(host)));
}
var reopen = (action2, hosts3) => void send2(action2, hosts3).catch((error) => showNotice(error.message));
var probe = (hosts3) => void change("POST", "/v1/operations:probe", { hosts: hosts3.map(({ name: name2 }) => name2) }).then(
  ({ operation }) => navigate(urlPath`/operations/${operation}`),
  (error) => showNotice(error.message)
);
function cordon(hosts3) {
  const command6 = () => hosts3.map(({ name: name2 }) => novacron("host cordon", [name2])).join("\n");
  openDialog(
    a(ActionDialog, { title: t9.cordonTitle(text2.verbs.hosts(hosts3)), verb: t9.cordon, command: hosts3.length > COMMANDS_MAX ? void 0 : command6, run: () => send2("cordon", hosts3), children: [
      a("p", { children: t9.cordonEffect }),
      hosts3.length > 1 && a(Names, { rows: hosts3 })
    ] })
  );
}
var drain = (host) => openDialog(
  a(ActionDialog, { title: t9.drainTitle(host.name ?? ""), verb: t9.drain, command: () => novacron("host drain", [host.name]), run: () => send2("drain", [host]), children: a(DrainPreview, { host }) })
);
function DrainPreview({ host }) {
  const { value } = useFetch(`${path(host)}:previewDrain`);
  const vms3 = value?.vms ?? [];
  const stay = vms3.filter(({ fate }) => fate === "stays");
  return a($, { children: [
    a("p", { children: value ? t9.drainEffect(vms3.length - stay.length, stay.length) : text2.footer.connecting }),
    vms3.length > 0 && a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t9.preview, children: a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: text2.columns.name }),
        a("th", { children: t9.goesTo })
      ] }) }),
      a("tbody", { children: [...stay, ...vms3.filter(({ fate }) => fate !== "stays")].map((row) => a("tr", { children: [
        a("td", { children: row.vm }),
        a("td", { class: row.fate === "stays" ? "wrong" : "", children: row.fate === "stays" ? `${t9.stays}: ${row.reason}` : row.host || row.reason })
      ] }, `${row.project}/${row.vm}`)) })
    ] }) })
  ] });
}
function confirmDead(host) {
  const name2 = host.name ?? "";
  openDialog(
    a(ActionDialog, { title: t9.confirmTitle(name2), verb: t9.confirm, danger: true, confirm: name2, command: () => novacron("host confirm-dead", [name2]), run: () => send2("confirmDead", [host]), children: a("p", { children: t9.confirmEffect }) })
  );
}
function removeHost(host) {
  const name2 = host.name ?? "";
  const run = async () => {
    await change("DELETE", path(host));
    navigate("/hosts");
  };
  openDialog(
    a(ActionDialog, { title: t9.removeTitle(name2), verb: t9.remove, danger: true, confirm: name2, command: () => novacron("host remove", [name2]), run, children: a("p", { children: t9.removeEffect }) })
  );
}
function labelHost(host) {
  const before = host.labels ?? {};
  const parts = (typed) => {
    const now3 = fromLines(typed);
    const set3 = Object.fromEntries(Object.entries(now3).filter(([key, value]) => before[key] !== value));
    return { set: set3, remove: Object.keys(before).filter((key) => !Object.hasOwn(now3, key)) };
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: t9.labelTitle(host.name ?? ""),
        verb: text2.form.save,
        edits: true,
        fields: [{ name: "labels", label: text2.columns.labels, hint: t9.labelHint, kind: "pairs", format: PAIRS, value: toLines(before), path: "set" }],
        command: ({ labels }) => {
          const { set: set3, remove: remove8 } = parts(labels);
          return novacron("host label", [host.name, ...Object.entries(set3).map(([key, value]) => `${key}=${value}`), ...remove8.map((key) => `${key}-`)]);
        },
        run: ({ labels }) => change("POST", `${path(host)}:label`, parts(labels))
      }
    )
  );
}

// src/act/maintain.tsx
var t10 = text2.maintenance;
var PLAN = "/v1/maintenance:plan";
var POLL_MS2 = 1e4;
var maintain = (hosts3) => openDialog(a(Maintain, { hosts: hosts3 }));
function Maintain({ hosts: hosts3 }) {
  const [isPossible, setPossible] = s(false);
  const names = hosts3.map(({ name: name2 }) => name2);
  const options = ({ manual, stopPinned }) => ({ hosts: names, manual: manual === "true", stopPinned: stopPinned === "true" });
  const run = async (values) => {
    const { operation } = await change("POST", "/v1/maintenance", { options: options(values) });
    navigate(urlPath`/operations/${operation}`);
  };
  return a(
    ActionDialog,
    {
      title: t10.title(hosts3.length ? text2.verbs.hosts(hosts3) : t10.allHosts),
      verb: t10.verb,
      large: true,
      disabled: !isPossible,
      fields: [
        { name: "manual", label: t10.manual, hint: t10.manualHint, kind: "check" },
        { name: "stopPinned", label: t10.stopPinned, hint: t10.stopPinnedHint, kind: "check" }
      ],
      preview: (values) => a(Plan, { options: options(values), setPossible }),
      command: ({ manual, stopPinned }) => novacron("cluster maintain", names, { manual: manual === "true", "stop-pinned": stopPinned === "true" }),
      run,
      children: a("p", { children: t10.effect })
    }
  );
}
function Plan({ options, setPossible }) {
  const read2 = (_2, signal) => post(PLAN, { options }, signal);
  const { value, error } = useFetch(`${PLAN}#${JSON.stringify(options)}`, { read: read2, pollMs: POLL_MS2, showsError: true });
  const turns = value?.turns ?? [];
  const isBlocked = turns.some(({ message }) => message);
  const isPossible = Boolean(value) && !isBlocked;
  d(() => setPossible(isPossible), [isPossible]);
  if (!value) return error === void 0 ? a("p", { class: "hint", children: t10.planning }) : a("p", { class: "wrong", children: a(ErrorText, { error }) });
  return a($, { children: [
    a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t10.plan, children: a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t10.machine }),
        a("th", { children: t10.plan })
      ] }) }),
      a("tbody", { children: turns.map((turn) => a(PlannedTurn, { turn }, turn.node)) })
    ] }) }),
    isBlocked && a("p", { class: "wrong", children: t10.blocked })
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
      message && a("div", { class: "wrong", children: withLinks(message) }),
      a("div", { children: t10.moves(vms3.length - stay.length, mib(memoryMib)) }),
      [...warnings, ...stay.map(({ project: project2, vm, reason: reason2 }) => t10.stays(`${project2}/${vm}`, reason2))].map((note) => a("div", { class: "hint", children: note }, note))
    ] })
  ] });
}

// src/act/notes.tsx
var t11 = text2.notes;
var editNotes = (kind, object) => edit({ kind, object, title: t11.of(object.name), large: true, only: (path15) => path15 === "description", adjust: { description: { kind: "prose" } } });
var editVmNotes = (vm) => editNotes("vm", vm);
var editProjectNotes = (project2) => editNotes("project", project2);
function editHostNotes({ name: name2, description: value }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t11.of(name2),
        verb: text2.form.save,
        large: true,
        edits: true,
        fields: [{ name: "description", label: t11.title, kind: "prose", hint: t11.hint, value }],
        command: ({ description = "" }) => novacron("host update", [name2], { description: description.trim() || null }),
        run: ({ description = "" }) => change("PATCH", urlPath`/v1/hosts/${name2}`, { description: description.trim(), updateMask: "description" })
      }
    )
  );
}

// src/act/power.tsx
var t12 = text2.power;
var page = ({ name: name2 }) => urlPath`/hosts/${name2}`;
var path2 = (host) => `/v1${page(host)}`;
var follow2 = (verb2, host, failure) => followObject(`${verb2} ${host.name}`, path2(host), page(host), (now3) => now3.power === "awake" || now3.power === "asleep" ? { failure: failure(now3) } : { progress: now3.power });
var unless = (goal) => ({ power: power2, powerFailure, powerReason }) => power2 === goal ? void 0 : powerFailure || powerReason || power2;
var sleep = (host) => openDialog(a(Sleep, { host }));
function Sleep({ host }) {
  const refusal = useFetch(path2(host)).value?.sleepRefusal;
  const run = async () => {
    await change("POST", `${path2(host)}:sleep`);
    follow2(t12.sleep, host, unless("asleep"));
  };
  return a(ActionDialog, { title: t12.sleepTitle(host.name), verb: t12.sleep, command: () => novacron("host sleep", [host.name]), run: refusal ? void 0 : run, children: [
    refusal ? a("p", { class: "message", children: linkedMessage(refusal) }) : a("p", { children: t12.sleepEffect }),
    !refusal && a(DrainPreview, { host })
  ] });
}
var wake = (host, test2 = false) => void change("POST", `${path2(host)}:wake`, { test: test2 }).then(
  () => test2 ? follow2(t12.test, host, ({ powerFailure }) => powerFailure) : follow2(t12.wake, host, unless("awake")),
  showError
);

// src/act/verb.ts
function whyNot({ obstacle: obstacle2 }, rows) {
  const reasons = rows.map((row) => obstacle2?.(row) || void 0);
  return reasons.includes(void 0) ? void 0 : reasons[0];
}
var one = (act) => ([row]) => row && act(row);

// src/act/host-verbs.ts
var t13 = text2.hosts;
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
  { id: "confirm", label: t13.confirm, allowed, obstacle: unless2(isUnfenced), run: one(confirmDead) },
  { id: "uncordon", label: t13.uncordon, allowed, many: true, obstacle: unless2(isClosed), run: (hosts3) => reopen("uncordon", hosts3.filter(isClosed)) },
  { id: "restore", label: t13.restore, allowed, obstacle: unless2(isDrained), run: (hosts3) => reopen("restore", hosts3) },
  { id: "cordon", label: t13.cordon, allowed, many: true, obstacle: unless2(isOpen), run: (hosts3) => cordon(hosts3.filter(isOpen)) },
  { id: "drain", label: t13.drain, allowed, obstacle: unless2((host) => isUp(host) && !isDrained(host)), run: one(drain) },
  { id: "maintain", label: text2.maintenance.verb, allowed, many: true, obstacle: (host) => isZone(host) && why.zone, run: (hosts3) => maintain(hosts3.filter((host) => !isZone(host))) },
  { id: "sleep", label: text2.power.sleep, allowed, obstacle: notSwitchable, run: one(sleep) },
  { id: "wake", label: text2.power.wake, allowed, obstacle: unless2(({ power: power2 }) => power2 === "asleep" || power2 === "emptying"), run: one(wake) },
  { id: "test-wake", label: text2.power.test, allowed, obstacle: notSwitchable, run: one((host) => wake(host, true)) },
  { id: "check", label: t13.probe, allowed, many: true, obstacle: unless2(isUp), run: (hosts3) => probe(hosts3.filter(isUp)) },
  { id: "label", label: text2.columns.labels, allowed, run: one(labelHost) },
  { id: "notes", label: text2.notes.title, allowed, run: one(editHostNotes) },
  { id: "silence", label: text2.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name: name2 }) => silence({ name: name2 })) },
  { id: "remove", label: t13.remove, allowed, danger: true, obstacle: (host) => unless2(isLost)(host) || Boolean(host.vms) && why.hasVms, run: one(removeHost) }
];

// src/act/hardware/nic-fields.ts
var t14 = text2.hardware;
var BRIDGE = "bridge:";
var OTHER_BRIDGE = BRIDGE;
var VLAN_ID = /^([1-9]\d{0,2}|[1-3]\d{3}|40[0-8]\d|409[0-4])$/;
var bridgeOf = (network = "") => network.startsWith(BRIDGE) ? network.slice(BRIDGE.length) : void 0;
var isManaged = ({ network }, networks2) => bridgeOf(network) === void 0 && !networks2.some(({ name: name2, vlan }) => name2 === network && vlan);
function networkOptions(networks2, bridges) {
  const named3 = networks2.map(({ name: name2, vlan }) => [name2, vlan ? `${name2} (${t14.vlanOf(vlan.id, vlan.bridge)})` : name2]);
  const nat = networks2.some(({ name: name2 }) => name2 === "nat") ? [] : [["nat", "nat"]];
  return [...named3, ...nat, ...bridges.map((bridge) => [BRIDGE + bridge, t14.bridge(bridge)])];
}
function mainFields(nic, networks2, bridges) {
  const own2 = bridgeOf(nic.network);
  const options = networkOptions(networks2, own2 && !bridges.includes(own2) ? [...bridges, own2] : bridges);
  return [
    { name: "network", label: text2.networks.network, kind: "select", options: [...options, [OTHER_BRIDGE, t14.otherBridge]], value: nic.network },
    { name: "bandwidthMbit", label: t14.bandwidth, kind: "number", format: [/^\d{1,7}$/, t14.noBandwidth], placeholder: t14.unlimited, value: String(nic.bandwidthMbit ?? "") },
    { name: "bridge", label: t14.bridgeName, required: true, when: ({ network }) => network === OTHER_BRIDGE },
    { name: "vlan", label: t14.vlan, kind: "number", format: [VLAN_ID, t14.noVlan], placeholder: t14.untagged, when: ({ network }) => bridgeOf(network) !== void 0 },
    { name: "address", label: t14.address, placeholder: t14.automatic, value: nic.address, when: (values) => isManaged(values, networks2) }
  ];
}
var furtherFields = (nic, networks2) => [
  { name: "mac", label: text2.networks.mac, hint: t14.macHint, value: nic.mac },
  { name: "allowed", label: text2.vmNetwork.allowed, hint: t14.allowedHint, value: nic.allowed?.join(" "), when: (values) => isManaged(values, networks2) }
];
function targetOf({ network = "", bridge: typed = "", vlan: tag = "" }, networks2) {
  const bridge = network === OTHER_BRIDGE ? typed.trim() : bridgeOf(network);
  if (bridge === void 0) return { network };
  if (!tag.trim()) return { network: BRIDGE + bridge };
  const id2 = Number(tag);
  const known = networks2.find(({ vlan }) => vlan?.bridge === bridge && vlan.id === id2);
  if (known) return { network: known.name };
  return { network: `${bridge.toLowerCase().replace(/[^a-z0-9]+/g, "-")}-vlan-${id2}`, newVlan: { bridge, id: id2 } };
}
function editsOf2(old, values, networks2) {
  const hasAddresses = isManaged(values, networks2);
  const allowed3 = hasAddresses ? words(values.allowed) : [];
  const typed = {
    network: targetOf(values, networks2).network,
    address: hasAddresses && values.address?.trim() || void 0,
    mac: values.mac?.trim() || void 0,
    allowed: allowed3.length ? allowed3 : void 0,
    bandwidthMbit: Number(values.bandwidthMbit) || void 0
  };
  return Object.fromEntries(Object.entries(typed).filter(([property, value]) => String(value) !== String(old[property])));
}

// src/pages/vm/devices.ts
var t15 = text.devices;
var deviceFields = ({ firmware, tpm, diskBus } = {}) => [
  { name: "firmware", label: t15.firmware, kind: "select", options: t15.firmwares, value: firmware || "bios" },
  { name: "diskBus", label: t15.diskBus, kind: "select", options: t15.buses, value: diskBus || "virtio" },
  { name: "tpm", label: t15.tpm, kind: "check", value: tpm ? "true" : "" }
];
var toDevices = ({ firmware, diskBus, tpm }) => ({ firmware, diskBus, tpm: tpm === "true" });

// src/pages/create/hardware.ts
var t16 = text.devices;
var EMPTY_IMAGE = "empty";
var CPU_MODELS = ["baseline", "host", "x86-64-v2-aes", "x86-64-v3-aes"];
var isIso = ({ files: files2 }) => files2?.[0]?.part === "iso";
function hardwareDefaults(defaults, typed, images) {
  const source = typed.image === EMPTY_IMAGE ? typed.cdrom : typed.image;
  const os = images.find(({ name: name2 }) => name2 === source)?.os || "linux";
  const windows = (typed.os ?? os) === "windows" ? defaults.windows : void 0;
  const { vcpus, memoryMib } = windows ?? defaults;
  return {
    hardwareVersion: String(defaults.hardwareVersion),
    cpu: defaults.cpu ?? "",
    os,
    vcpus: String(vcpus),
    memory: sizeInput(memoryMib),
    firmware: windows?.firmware ?? "bios",
    tpm: windows?.tpm ? "true" : ""
  };
}
var hardwareFields = (initial) => [
  { name: "os", label: t16.os, kind: "select", options: t16.systems, value: initial.os },
  ...deviceFields().map((field) => ({ ...field, value: initial[field.name] ?? field.value })),
  { name: "hardwareVersion", label: t16.version, kind: "select", options: t16.versions, value: initial.hardwareVersion },
  { name: "cpu", label: t16.model, suggestions: CPU_MODELS, value: initial.cpu, path: "spec.cpu" },
  { name: "devices", label: t16.passed, hint: t16.passedHint, format: [NUMBER_PAIRS, t16.noCounts] }
];
var toHardware = ({ os, hardwareVersion, cpu: cpu2, devices: devices2 }) => ({
  os: os === "windows" ? os : "linux",
  hardwareVersion: Number(hardwareVersion),
  cpu: cpu2?.trim(),
  devices: fromNumberPairs(devices2)
});

// src/pages/create/fields.ts
var f3 = text2.create.fields;
var HINTED_NETWORKS_MAX = 8;
var EMPTY_DISK_SIZE = "64G";
function defaultValues(defaults, typed, images) {
  const hardware = hardwareDefaults(defaults, typed, images);
  const { pool, host, tpm, hardwareVersion } = { ...hardware, ...typed };
  return {
    ...hardware,
    rootDisk: typed.image === EMPTY_IMAGE ? EMPTY_DISK_SIZE : "",
    network: defaults.nics?.[0]?.network ?? "",
    failover: pool && !host && (!tpm || hardwareVersion !== "1") ? defaults.failoverInPool : "stay"
  };
}
var named2 = (rows) => rows.map(({ name: name2 = "" }) => [name2, name2]);
var allBridges = (hosts3, offered) => [.../* @__PURE__ */ new Set([...offered, ...hosts3.flatMap((host) => host.bridges ?? [])])].sort();
var any = ["", text2.create.any];
function networkChoices({ hosts: hosts3 = [], networks: networks2 = [], bridges = [] }) {
  const names = [.../* @__PURE__ */ new Set(["nat", ...networks2.map(({ name: name2 }) => name2)])];
  return { hint: f3.networkHint(names.slice(0, HINTED_NETWORKS_MAX)), suggestions: [...names, ...allBridges(hosts3, bridges).map((bridge) => `bridge:${bridge}`)], format: NICS };
}
function groups({ projects: projects2 = [], images = [], hosts: hosts3 = [], providers: providers2 = [], networks: networks2 = [], bridges = [], pools: offeredPools = [], initial = {} }) {
  const pools = [.../* @__PURE__ */ new Set([...offeredPools, ...hosts3.flatMap((host) => host.pools ?? [])])].sort();
  const isos = named2(images.filter(isIso));
  const disks2 = named2(images.filter((image) => !isIso(image)));
  if (isos.length) disks2.push([EMPTY_IMAGE, text2.devices.emptyDisk]);
  const cdrom = { name: "cdrom", label: text2.devices.cdrom, kind: "select", options: [["", text2.devices.noCd], ...isos], path: "cdroms" };
  return [
    {
      id: "what",
      title: "",
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "web" },
        { name: "project", label: text2.columns.project, kind: "select", options: named2(projects2), value: initial.project },
        { name: "image", label: f3.image, kind: "select", options: [["", text2.create.choose], ...disks2], required: true, value: initial.image },
        ...isos.length ? [cdrom] : [],
        { name: "vcpus", label: f3.vcpus, kind: "number", required: true, value: initial.vcpus },
        { name: "memory", label: f3.memory, kind: "size", required: true, value: initial.memory, path: "memoryMib" },
        { name: "rootDisk", label: f3.rootDisk, kind: "size", placeholder: f3.rootDiskHint, value: initial.rootDisk, path: "rootDiskMib" },
        { name: "pool", label: f3.pool, kind: "select", options: [["", f3.noPool], ...pools.map((pool) => [pool, pool])] },
        { name: "network", label: f3.firstNetwork, kind: "select", options: [...networkOptions(networks2, allBridges(hosts3, bridges)), ["", f3.noNetwork]], value: initial.network, path: "nics[0].network" },
        { name: "sshKeys", label: f3.sshKeys, kind: "keys", hint: f3.sshKeysHint, value: initial.sshKeys, path: "userData" }
      ]
    },
    {
      id: "order",
      title: text2.create.order,
      fields: [
        { name: "startAfter", label: f3.startAfter, hint: f3.startAfterHint, path: "failoverAfter" },
        { ...delayField("startDelay", "startAfter"), path: "startDelaySeconds" }
      ]
    },
    {
      id: "more",
      title: text2.create.more,
      fields: [
        { name: "address", label: text2.hardware.address, placeholder: text2.hardware.automatic, path: "nics[0].address" },
        { name: "nics", label: f3.moreNics, ...networkChoices({ hosts: hosts3, networks: networks2, bridges }) },
        { name: "publish", label: f3.publish, hint: f3.publishHint },
        { name: "disks", label: f3.disks, kind: "sizes", hint: f3.disksHint, placeholder: "100G" },
        { name: "diskIops", label: f3.diskIops, kind: "number", hint: f3.diskLimitsHint, path: "diskLimits.iops" },
        { name: "diskBandwidth", label: f3.diskBandwidth, kind: "number", path: "diskLimits.bandwidthMibPerSecond" },
        { name: "encrypt", label: f3.encrypt, kind: "check", path: "spec.encrypt" },
        ...hardwareFields(initial),
        { name: "labels", label: f3.labels, kind: "pairs", hint: f3.labelsHint, path: "spec.labels" },
        { name: "description", label: text2.notes.title, kind: "prose" },
        { name: "userData", label: f3.userData, kind: "area", hint: f3.userDataHint },
        { name: "until", label: f3.until, hint: f3.untilHint, format: [/^(\d{1,6}(\.\d+)?[smhd]|\d{4}-.+)$/, text2.form.noEnd] },
        { name: "protected", label: f3.protected, kind: "check", path: "deletionProtection" },
        { name: "stopped", label: f3.stopped, kind: "check" }
      ]
    },
    {
      id: "failing",
      title: text2.create.failing,
      fields: [
        { name: "failover", label: f3.failover, kind: "select", options: text2.create.failovers, value: initial.failover },
        { name: "runPolicy", label: f3.runPolicy, kind: "select", options: text2.create.runPolicies, value: "on_failure" },
        { name: "priority", label: f3.priority, kind: "number", hint: f3.priorityHint, path: "failoverPriority" }
      ]
    },
    {
      id: "where",
      title: text2.create.where,
      fields: [
        { name: "countries", label: f3.countries, hint: f3.countriesHint },
        { name: "attested", label: f3.attested, hint: f3.attestedHint },
        { name: "latency", label: f3.latency, kind: "area", hint: f3.latencyHint, format: MILLISECONDS, path: "latencyMs" },
        { name: "host", label: f3.host, kind: "select", options: [any, ...named2(hosts3)], path: "spec.host" },
        { name: "hostLabels", label: f3.hostLabels, kind: "pairs", hint: f3.labelsHint },
        { name: "near", label: f3.near, kind: "pairs", hint: f3.labelsHint },
        { name: "apartFrom", label: f3.apartFrom, kind: "pairs", hint: f3.labelsHint },
        { name: "preferApartFrom", label: f3.preferApartFrom, kind: "pairs", hint: f3.labelsHint },
        { name: "domain", label: f3.domain, hint: f3.domainHint },
        { name: "scoring", label: f3.scoring, kind: "select", options: text2.create.scorings, value: "spread" }
      ]
    },
    {
      id: "rent",
      title: text2.create.rent,
      fields: [
        { name: "price", label: f3.price, kind: "number", hint: f3.priceHint, path: "spec.rent" },
        { name: "provider", label: f3.provider, kind: "select", options: [any, ...named2(providers2)] },
        { name: "region", label: f3.region },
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
function toSpec(v3) {
  const spec = {
    vcpus: Number(v3.vcpus) || 0,
    memoryMib: toMib(v3.memory ?? "") || 0,
    image: v3.image,
    rootDiskMib: ifFilled(toMib(v3.rootDisk ?? ""), v3.rootDisk),
    disks: ifFilled((v3.disks ?? "").split(/[\s,]+/).filter(Boolean).map((size4) => ({ sizeMib: toMib(size4) || 0 })), v3.disks),
    diskLimits: ifFilled({ iops: Number(v3.diskIops) || void 0, bandwidthMibPerSecond: Number(v3.diskBandwidth) || void 0 }, v3.diskIops || v3.diskBandwidth),
    nics: ifFilled(newNics(v3), v3.network || v3.nics),
    publish: ifFilled(words(v3.publish), v3.publish),
    ...toDevices(v3),
    ...toHardware(v3),
    cdroms: ifFilled([v3.cdrom], v3.cdrom),
    labels: fromLines(v3.labels),
    userData: userData(v3),
    description: v3.description?.trim() || void 0,
    deletionProtection: v3.protected === "true",
    failover: v3.failover,
    runPolicy: v3.runPolicy,
    failoverPriority: ifFilled(Number(v3.priority), v3.priority),
    failoverAfter: ifFilled(words(v3.startAfter), v3.startAfter),
    startDelaySeconds: ifFilled(delaySeconds(v3.startDelay), v3.startAfter),
    pool: v3.pool,
    encrypt: v3.encrypt === "true",
    host: v3.host,
    until: until(v3.until),
    placement: {
      hostLabels: fromLines(v3.hostLabels),
      near: fromLines(v3.near),
      apartFrom: fromLines(v3.apartFrom),
      domain: v3.domain,
      scoring: v3.scoring,
      countries: words(v3.countries),
      attested: words(v3.attested),
      preferApartFrom: fromLines(v3.preferApartFrom),
      latencyMs: fromNumberPairs(v3.latency)
    },
    rent: ifFilled({ priceMaxMicrosPerHour: String(Math.round(Number(v3.price) * 1e6)), provider: v3.provider, region: v3.region, spot: v3.spot === "true" }, v3.price)
  };
  return spec;
}

// src/pages/networks/data.ts
var useNetworks = (project2 = "-") => useList(hasGrant() ? void 0 : listPath(project2, "networks"), "networks", ["network", "vm"]);
var useFirewalls = (project2 = "-") => useList(listPath(project2, "firewalls"), "firewalls", ["firewall", "vm"]);
var useAddresses = (project2 = "-") => useList(listPath(project2, "addresses"), "addresses", ["address", "vm"]);
var usePools = () => useList("/v1/address-pools?page.pageSize=1000", "pools", ["address pool", "address"]);
var useProjects = () => useList("/v1/projects?page.pageSize=1000", "projects", ["project"]);
var networkPage = (project2, name2) => urlPath`/networks/${project2}/${name2}`;
var namedIn = (tab, project2 = "", name2 = "") => urlPath`/networks/${tab}?q=${`project:${project2} name:${name2}`}`;
var nameIn = (project2, other) => other.project === project2 ? other.name : `${other.project}/${other.name}`;
var selects = (project2, labels = {}, vm) => vm.project === project2 && Boolean(vm.nicAddresses) && Object.entries(labels).every(([key, value]) => vm.spec.labels?.[key] === value);
var ruleText = ({ to, ports = [], from, fromPrefixes = [] }) => text2.firewalls.rule(toPairs(to), ports, from && toPairs(from.labels), fromPrefixes);
var connectedNames = (vms3, project2) => [...new Set(vms3.filter((vm) => vm.nicAddresses && (!project2 || vm.project === project2)).map(({ name: name2 }) => name2))].sort();

// src/pages/create/options.ts
var ofProject2 = (images, project2) => [...new Map(images.filter((image) => !image.retired && (!image.project || image.project === project2)).map((image) => [image.name, image])).values()];
function useFormOptions(project2) {
  const images = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image"] }).value?.images;
  const providers2 = useFetch(session.get()?.project ? void 0 : "/v1/providers").value?.providers;
  return { images: images && ofProject2(images, project2), providers: providers2, hosts: useRows(hosts), networks: useNetworks(project2) };
}

// src/pages/vm/change.tsx
var NICS2 = { show: (nics) => nics.map(nicText).join(" "), parse: toNics };
var DISKS = {
  field: { kind: "sizes" },
  show: (disks2) => disks2.map(({ sizeMib }) => sizeInput(sizeMib)).join(" "),
  parse: (typed) => words(typed).map((size4) => ({ sizeMib: toMib(size4) }))
};
var startDelay = ({ failoverAfter }, prefix = "") => ({
  fields: (seconds4) => [{ ...delayField(`${prefix}startDelaySeconds`, `${prefix}failoverAfter`), value: seconds4 || failoverAfter?.length ? SECONDS.show(seconds4 ?? 0) : "" }],
  // An update without a value would keep the old delay.
  read: (values) => delaySeconds(values[`${prefix}startDelaySeconds`]) ?? 0
});
var specFields = (options = {}) => ({
  nics: { codec: NICS2, ...networkChoices(options) },
  disks: { codec: DISKS },
  host: { options: [["", text.create.any], ...(options.hosts ?? []).map(({ name: name2 }) => [name2, name2])] },
  cpu: { suggestions: CPU_MODELS },
  description: { kind: "prose" },
  unattend: { codec: FILE }
});
function formSpec(vm, options) {
  const shared = specFields(options);
  return {
    kind: "vm",
    object: vm,
    adjust: { ...shared, startDelaySeconds: { control: startDelay(vm.spec) }, host: { ...shared.host, hint: text.vm.pinHint }, vcpus: { hint: text.vm.sizeHint }, memoryMib: { hint: text.vm.sizeHint } },
    only: (path15) => path15 === "disks" ? Boolean(vm.spec.disks) : path15 !== "host" || seesCluster()
  };
}
var fieldsOfSpec = (spec) => fieldsOf(formOf(formSpec({ spec })));
var Change = ({ vm, preset }) => a(EditDialog, { ...formSpec(vm, useFormOptions(vm.project)), title: text.vm.changeTitle(vm.name), preset });
var changeVm = (vm, preset) => openDialog(a(Change, { vm, preset }));

// src/act/disk.tsx
var t17 = text2.volumes;
var s2 = text2.snapshots;
var label = (kind, name2 = "") => `${text2.kinds[kind] ?? kind} ${name2}`;
var path3 = ({ project: project2, id: id2 }) => urlPath`/v1/projects/${project2}/volumes/${id2}`;
var snapshots = ({ project: project2, name: name2 }) => urlPath`/v1/projects/${project2}/vms/${name2}/snapshots`;
async function snapshotPath({ project: project2 = "", vm = "", name: name2, etag }) {
  const named3 = snapshots({ project: project2, name: vm }) + urlPath`/${name2}`;
  if ((await get(named3)).etag !== etag) throw new Error(s2.changed);
  return named3;
}
function createVolume(pools) {
  const options = [["", t17.noPool], ...pools.map((name2) => [name2, name2])];
  edit({ kind: "volume", title: t17.add, verb: t17.add, adjust: { pool: { options } }, initial: { sizeMib: "10G" }, children: a("p", { children: t17.what }) });
}
function attach(volumes2, vms3) {
  const [volume, vm] = [volumes2[0]?.name ?? "", vms3[0]?.name ?? ""];
  const project2 = volumes2[0]?.project;
  openDialog(
    a(
      ActionDialog,
      {
        title: volumes2.length === 1 ? t17.attachTitle(volume) : t17.attachTo(vm),
        verb: t17.attach,
        fields: [
          { name: "volume", label: t17.volume, kind: "select", options: volumes2.map(({ name: name2 = "" }) => [name2, name2]), value: volume },
          { name: "vm", label: "VM", kind: "select", options: vms3.map(({ name: name2 = "" }) => [name2, name2]), value: vm }
        ],
        command: ({ vm: vm2, volume: volume2 }) => novacron("vm attach", [vm2, volume2], { project: inProject(project2) }),
        run: async ({ vm: vm2, volume: volume2 }) => follow(label("attach", volume2), await change("POST", urlPath`/v1/projects/${project2}/volumes/${volume2}` + ":attach", { vm: vm2 })),
        children: a("p", { children: t17.attachEffect })
      }
    )
  );
}
function detach(volume) {
  const { name: name2 = "", vm, project: project2 } = volume;
  openDialog(
    a(
      ActionDialog,
      {
        title: t17.detachTitle(name2),
        verb: t17.detach,
        command: () => novacron("vm detach", [vm, name2], { project: inProject(project2) }),
        run: async () => follow(label("detach", name2), await change("POST", `${path3(volume)}:detach`)),
        children: a("p", { children: t17.detachEffect })
      }
    )
  );
}
var changeVolume = (volume) => edit({ kind: "volume", object: volume, title: t17.changeTitle(volume.name ?? ""), adjust: { sizeMib: { hint: `${text2.editing.changes.GROWS} ${t17.growHint}` } } });
function renameVolume(volume) {
  const { name: name2 = "", project: project2 } = volume;
  openDialog(
    a(
      ActionDialog,
      {
        title: t17.renameTitle(name2),
        verb: text2.verbs.rename,
        edits: true,
        fields: [{ name: "newName", label: text2.copies.newName, required: true, value: name2 }],
        command: ({ newName }) => novacron("volume rename", [name2, newName], { project: inProject(project2) }),
        run: ({ newName }) => change("POST", `${path3(volume)}:rename`, { newName }),
        children: a("p", { children: t17.renameEffect })
      }
    )
  );
}
function deleteVolume(volume) {
  const { name: name2 = "", project: project2, sizeMib } = volume;
  openDialog(
    a(
      ActionDialog,
      {
        title: t17.deleteTitle(name2),
        verb: text2.form.delete,
        danger: true,
        confirm: name2,
        fields: [{ name: "now", label: t17.now, hint: t17.nowHint, kind: "check" }],
        command: ({ now: now3 }) => novacron("volume delete", [name2], { project: inProject(project2), now: now3 === "true" }),
        run: ({ now: now3 }) => change("DELETE", `${path3(volume)}${now3 ? "?now=true" : ""}`),
        children: a("p", { children: t17.deleteEffect(mib(sizeMib)) })
      }
    )
  );
}
var deletedPath = ({ project: project2, id: id2 }) => urlPath`/v1/projects/${project2}/deleted-volumes/${id2}`;
function undeleteVolume(volume) {
  const { id: id2, project: project2, name: old = "" } = volume;
  const renamed = (name2) => name2 === old ? void 0 : name2;
  openDialog(
    a(
      ActionDialog,
      {
        title: text2.deletedVms.undeleteTitle(old),
        verb: text2.deletedVms.undelete,
        fields: [{ name: "name", label: text2.columns.name, required: true, value: old }],
        command: ({ name: name2 }) => novacron("volume undelete", [id2], { project: inProject(project2), name: renamed(name2) }),
        run: ({ name: name2 }) => change("POST", `${deletedPath(volume)}:undelete`, { name: renamed(name2) }),
        children: a("p", { children: t17.undeleteEffect })
      }
    )
  );
}
function purgeVolume(volume) {
  const { id: id2, project: project2, name: name2 = "", sizeMib } = volume;
  openDialog(
    a(
      ActionDialog,
      {
        title: text2.deletedVms.purgeTitle(name2),
        verb: text2.deletedVms.purge,
        danger: true,
        confirm: name2,
        command: () => novacron("volume purge", [id2], { project: inProject(project2) }),
        run: () => change("DELETE", deletedPath(volume)),
        children: a("p", { children: t17.purgeEffect(mib(sizeMib)) })
      }
    )
  );
}
var defaultName = () => (/* @__PURE__ */ new Date()).toISOString().slice(0, 16).replace(/[T:]/g, "-");
var canSaveMemory = (vm) => vm.phase === "running" && supports(vm, "saved_memory");
var snapshotFields = (vms3) => [
  { name: "name", label: text2.columns.name, required: true, value: defaultName() },
  { name: "withMemory", label: s2.withMemory, hint: s2.withMemoryHint, kind: "check", when: () => vms3.every(canSaveMemory) },
  { name: "mustFreeze", label: s2.mustFreeze, hint: s2.mustFreezeHint, kind: "check", when: ({ withMemory }) => !withMemory || !vms3.every(canSaveMemory) }
];
function snapshotBody(vms3, values) {
  const withMemory = values.withMemory === "true" && vms3.every(canSaveMemory);
  return { name: values.name, withMemory, mustFreeze: !withMemory && values.mustFreeze === "true" };
}
var snapshotCommand = (vm, { name: name2, withMemory, mustFreeze }) => novacron("snapshot create", [vm.name, name2], { project: inProject(vm.project), memory: withMemory, "must-freeze": mustFreeze });
function takeSnapshot(vm) {
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.takeTitle(vm.name),
        verb: s2.take,
        fields: snapshotFields([vm]),
        command: (values) => snapshotCommand(vm, snapshotBody([vm], values)),
        run: async (values) => follow(s2.named(values.name, vm.name), await change("POST", snapshots(vm), snapshotBody([vm], values))),
        children: a("p", { children: s2.takeEffect })
      }
    )
  );
}
function rollBack(snapshot) {
  const { vm = "", name: name2 = "", project: project2 = "", skippedVolumes = [], hasMemory, memoryProblem } = snapshot;
  const discards = ({ discardMemory: discardMemory2 }) => discardMemory2 === "true" || void 0;
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.rollBackTitle(vm, name2),
        verb: s2.rollBack,
        danger: true,
        confirm: vm,
        fields: hasMemory ? [{ name: "discardMemory", label: s2.discardMemory, hint: s2.discardMemoryHint, kind: "check", value: memoryProblem ? "true" : "" }] : [],
        preview: (values) => a("p", { role: "status", children: !hasMemory || discards(values) ? s2.boots : memoryProblem ? s2.cannotContinue : s2.continues }),
        command: (values) => novacron("vm rollback", [vm, name2], { project: inProject(project2), "discard-memory": discards(values) }),
        run: async (values) => follow(label("rollback", vm), await change("POST", `${await snapshotPath(snapshot)}:rollBack`, { discardMemory: discards(values) })),
        children: [
          a("p", { children: s2.rollBackEffect }),
          memoryProblem && a("p", { class: "message", children: s2.memoryProblem(name2, formatMessage(memoryProblem)) }),
          skippedVolumes.map((volume) => a("p", { children: a("strong", { children: s2.rollBackSkips(volume.name ?? "", volume.message ?? "") }) }, volume.name))
        ]
      }
    )
  );
}
function deleteSnapshot(snapshot) {
  const { vm = "", name: name2 = "", project: project2 = "" } = snapshot;
  openDialog(
    a(
      ActionDialog,
      {
        title: s2.deleteTitle(name2),
        verb: text2.form.delete,
        danger: true,
        command: () => novacron("snapshot delete", [vm, name2], { project: inProject(project2) }),
        run: async () => change("DELETE", await snapshotPath(snapshot)),
        children: a("p", { children: s2.deleteEffect })
      }
    )
  );
}

// src/act/hardware/reboot.tsx
var t18 = text2.hardware;
var DEBOUNCE_MS2 = 300;
var hasGuest = ({ phase }) => phase !== "stopped" && phase !== "pending" && phase !== "failed" && phase !== "passive";
function RebootNote({ vm, isNeeded }) {
  if (!hasGuest(vm)) return null;
  return isNeeded ? a("p", { class: "message", children: t18.needsReboot }) : a("p", { children: t18.needsNoReboot });
}
function useDryRun(request2) {
  const key = JSON.stringify(request2);
  const [last, setLast] = s();
  y(() => {
    if (!request2) return;
    let isCurrent2 = true;
    const timer = setTimeout(() => dryRun(request2).then((outcome) => isCurrent2 && setLast({ key, outcome }), () => {
    }), DEBOUNCE_MS2);
    return () => {
      isCurrent2 = false;
      clearTimeout(timer);
    };
  }, [key]);
  return last?.key === key ? last?.outcome : void 0;
}
function RebootPreview({ vm, request: request2 }) {
  const outcome = useDryRun(hasGuest(vm) ? request2 : void 0);
  const warning = outcome?.warnings?.find(({ what }) => what === "restart_needed");
  return a("div", { role: "status", children: warning ? a("p", { class: "message", children: [
    linkedMessage(warning.message),
    "."
  ] }) : outcome && a("p", { children: t18.needsNoReboot }) });
}

// src/act/hardware/save.ts
var ATTEMPTS_MAX2 = 5;
async function saveSpec(vm, label3, edit2) {
  const accepted = /* @__PURE__ */ new Set();
  for (let attempt = 1; ; attempt++) {
    const now3 = await readObject("vm", vm);
    const request2 = patch("vm", now3, edit2(now3));
    try {
      return follow(label3, await sendChange({ ...request2, body: { ...request2.body, etag: now3.etag } }, accepted));
    } catch (error) {
      if (attempt === ATTEMPTS_MAX2 || !(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
    }
  }
}
var updateCommand = (vm, options) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...options });
var replaced = (list2, position, element) => list2.flatMap((old, index) => index !== position ? [old] : element === void 0 ? [] : [element]);

// src/act/hardware/cdrom.tsx
var t19 = text2.hardware;
var d2 = text2.devices;
var EMPTY_DRIVE = "none";
var DRIVES_MAX = 2;
var hasCd = ({ spec }) => (spec.cdroms?.[0] ?? EMPTY_DRIVE) !== EMPTY_DRIVE;
function drivesWith({ spec: { cdroms = [] } }, position, image) {
  return position < cdroms.length || !image ? replaced(cdroms, position, image) : [...cdroms, image];
}
function command(vm, position, image) {
  const drives = drivesWith(vm, position, image);
  return updateCommand(vm, { cdrom: drives.length ? drives : "off" });
}
function save2(vm, label3, position, image) {
  return saveSpec(vm, label3, (now3) => {
    if (now3.spec.cdroms?.[position] !== vm.spec.cdroms?.[position]) throw new Error(t19.missing(t19.numberedDrive(position + 1)));
    return { cdroms: drivesWith(now3, position, image) };
  });
}
function ChooseCd({ vm, position }) {
  const images = useFetch("/v1/images?page.pageSize=1000").value;
  const names = new Set(images?.images?.filter((image) => isIso(image) && !image.retired && (!image.project || image.project === vm.project)).map(({ name: name2 }) => name2));
  const current = vm.spec.cdroms?.[position];
  const title3 = current ? t19.changeTitle(t19.numberedDrive(position + 1), vm.name) : t19.addDrive(vm.name);
  return a(
    ActionDialog,
    {
      title: title3,
      verb: current ? d2.changeCd : t19.add,
      edits: Boolean(current),
      fields: [{ name: "cdrom", label: d2.cdrom, kind: "select", options: [EMPTY_DRIVE, ...names].map((name2) => [name2, name2]), value: current ?? EMPTY_DRIVE, path: "cdroms", hint: images && !names.size ? t19.noIsos : void 0 }],
      command: ({ cdrom }) => command(vm, position, cdrom),
      run: ({ cdrom }) => save2(vm, title3, position, cdrom),
      children: a(RebootNote, { vm, isNeeded: !current })
    }
  );
}
var changeCd = (vm, position = 0) => openDialog(a(ChooseCd, { vm, position }));
var addDrive = (vm) => changeCd(vm, vm.spec.cdroms?.length ?? 0);
function eject(vm, position) {
  const image = vm.spec.cdroms?.[position] ?? "";
  openDialog(
    a(ActionDialog, { title: t19.ejectTitle(image, vm.name), verb: t19.eject, command: () => command(vm, position, EMPTY_DRIVE), run: () => save2(vm, `${t19.eject} ${image}`, position, EMPTY_DRIVE), children: a(RebootNote, { vm, isNeeded: false }) })
  );
}
function removeDrive(vm, position) {
  const name2 = t19.numberedDrive(position + 1);
  openDialog(
    a(ActionDialog, { title: t19.removeTitle(name2, vm.name), verb: t19.remove, danger: true, command: () => command(vm, position), run: () => save2(vm, `${t19.remove} ${name2}`, position), children: a(RebootNote, { vm, isNeeded: true }) })
  );
}
var rescue = (vm) => openDialog(
  a(
    ActionDialog,
    {
      title: text2.vmActions.title(text2.vmActions.verbs.start, vm.name),
      verb: d2.rescue,
      command: () => novacron("vm start", [vm.name], { project: inProject(vm.project), boot: "cdrom" }),
      run: async () => follow(`${text2.vmActions.verbs.start} ${vm.name}`, await change("POST", `${vmPath(vm)}:rescue`, {})),
      children: a("p", { children: d2.rescueEffect })
    }
  )
);

// src/act/backup.tsx
var t20 = text2.backupActions;
var EXEMPT_LABEL = "no-backup";
var backupPath = ({ project: project2, id: id2 }) => urlPath`/v1/projects/${project2}/backups/${id2}`;
async function begin(verb2, name2, path15, body) {
  follow(`${verb2} ${name2}`, await change("POST", path15, body));
}
var reportFailure = (action2) => void action2.catch(showError);
function backUp({ project: project2, vm = "", policy }, stores3 = []) {
  const options = [...policy ? [["", t20.policyStore]] : [], ...stores3.map(({ name: name2 }) => [name2, name2])];
  const choice = stores3.length > 1 ? [{ name: "store", label: t20.store, kind: "select", options, value: options[0]?.[0] }] : [];
  openDialog(
    a(
      ActionDialog,
      {
        title: t20.backUpTitle(vm),
        verb: t20.backUp,
        fields: [...choice, { name: "mustFreeze", label: text2.snapshots.mustFreeze, kind: "check" }],
        command: ({ store, mustFreeze }) => novacron("backup create", [vm], { project: inProject(project2), store, "must-freeze": mustFreeze === "true" }),
        run: ({ store, mustFreeze }) => begin(t20.backUp, vm, urlPath`/v1/projects/${project2}/backups`, { vm, store, mustFreeze: mustFreeze === "true" }),
        children: a("p", { children: t20.backUpEffect })
      }
    )
  );
}
var labelCommand = ({ project: project2, vm }, labels) => novacron("vm update", [vm], { project: inProject(project2), label: toPairs(labels) });
var addLabels = ({ project: project2, vm }, labels = {}) => sendChange(patch("vm", { project: project2, name: vm }, { labels }));
function adoptable({ project: project2, spec }, policies2 = []) {
  const fits = (labels = {}) => Object.entries(labels).every(([key, value]) => (spec?.labels?.[key] ?? value) === value);
  return policies2.filter((policy) => policy.store && (policy.project || project2) === project2 && toPairs(policy.labels).length && fits(policy.labels));
}
function adopt(status2, policies2) {
  const labelsOf4 = (chosen) => policies2.find(({ name: name2 }) => name2 === chosen)?.labels;
  const options = policies2.map(({ name: name2 = "", labels }) => [name2, `${name2}: ${toPairs(labels).join(", ")}`]);
  openDialog(
    a(
      ActionDialog,
      {
        title: t20.adoptTitle(status2.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "policy", label: text2.backups.policy, kind: "select", options, value: policies2[0]?.name }],
        command: ({ policy }) => labelCommand(status2, labelsOf4(policy)),
        run: ({ policy }) => addLabels(status2, labelsOf4(policy)),
        children: a("p", { children: t20.adoptEffect })
      }
    )
  );
}
function exempt(status2) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t20.exemptTitle(status2.vm ?? ""),
        verb: text2.form.save,
        fields: [{ name: "reason", label: t20.reason, required: true, path: EXEMPT_LABEL }],
        command: ({ reason: reason2 }) => labelCommand(status2, { [EXEMPT_LABEL]: reason2 || "REASON" }),
        run: ({ reason: reason2 = "" }) => addLabels(status2, { [EXEMPT_LABEL]: reason2 }),
        children: a("p", { children: t20.exemptEffect })
      }
    )
  );
}
var titled = (title3, { vm = "", takenAt = "" }) => title3(vm, exactTime(takenAt));
var command2 = (verb2, { id: id2, project: project2 }, options = {}) => novacron(`backup ${verb2}`, [id2], { project: inProject(project2), ...options });
function testBackup(backup) {
  openDialog(
    a(
      ActionDialog,
      {
        title: titled(t20.testTitle, backup),
        verb: t20.test,
        fields: [{ name: "consoleText", label: t20.consoleText, hint: t20.consoleTextHint }],
        command: ({ consoleText }) => command2("test", backup, { "console-text": consoleText }),
        run: ({ consoleText }) => begin(t20.test, backup.vm, `${backupPath(backup)}:test`, { consoleText }),
        children: a("p", { children: t20.testEffect })
      }
    )
  );
}
function toggleProtection(backup) {
  const send5 = () => change("POST", `${backupPath(backup)}:protect`, { protected: !backup.protected });
  if (!backup.protected) return reportFailure(send5());
  openDialog(
    a(ActionDialog, { title: titled(t20.unprotectTitle, backup), verb: t20.unprotect, danger: true, command: () => command2("unprotect", backup), run: send5, children: a("p", { children: t20.unprotectEffect }) })
  );
}
function deleteBackup(backup) {
  openDialog(
    a(ActionDialog, { title: titled(t20.deleteTitle, backup), verb: text2.form.delete, danger: true, confirm: backup.vm, command: () => command2("delete", backup), run: () => change("DELETE", backupPath(backup)), children: a("p", { children: t20.deleteEffect }) })
  );
}

// src/act/move.tsx
var t21 = text2.moves;
function poolField(current) {
  if (!seesCluster()) return { name: "pool", label: t21.to, hint: t21.poolHint, value: current };
  const pools = [...new Set(hosts.list().flatMap((host) => host.pools ?? []))].sort();
  const options = ["", ...pools].map((pool) => [pool, pool ? t21.pool(pool) : t21.host]);
  return { name: "pool", label: t21.to, kind: "select", options: options.map(([pool, label3]) => [pool, pool === current ? t21.now(label3) : label3]), value: current };
}
function openMove({ title: title3, verb: verb2, effect, command: command6, path: path15, project: project2, name: name2, pool: current = "", encrypt: isEncrypted }) {
  const encrypt = { name: "encrypt", label: t21.encrypt, hint: t21.encryptHint, kind: "check" };
  const target = ({ pool }) => pool === current ? {} : pool ? { to: pool } : { "to-host": true };
  openDialog(
    a(
      ActionDialog,
      {
        title: title3,
        verb: verb2,
        edits: true,
        fields: [poolField(current), ...isEncrypted ? [] : [encrypt]],
        command: (values) => novacron(command6, [name2], { project: inProject(project2), ...target(values), encrypt: values.encrypt === "true" }),
        run: (values) => begin(verb2, name2, path15, { pool: values.pool?.trim(), encrypt: values.encrypt === "true" }),
        children: a("p", { children: effect })
      }
    )
  );
}
function moveDisks(vm) {
  const { project: project2, name: name2, spec } = vm;
  openMove({ title: t21.disksTitle(name2), verb: t21.disks, effect: t21.disksEffect, command: "vm move-disks", path: `${vmPath(vm)}:moveDisks`, project: project2, name: name2, pool: spec.pool, encrypt: spec.encrypt });
}
function moveVolume({ id: id2, project: project2, name: name2 = "", pool, encrypt }) {
  const path15 = urlPath`/v1/projects/${project2}/volumes/${id2}:move`;
  openMove({ title: t21.volumeTitle(name2), verb: t21.volume, effect: t21.volumeEffect, command: "volume move", path: path15, project: project2, name: name2, pool, encrypt });
}

// src/act/project-move.tsx
var t22 = text2.projectMove;
var choices = (names) => names.map((name2) => [name2, name2]);
function Move({ vm }) {
  const projects2 = useProjects();
  const others = (projects2 ?? []).map(({ name: name2 = "" }) => name2).filter((name2) => name2 !== vm.project);
  const networks2 = useNetworks() ?? [];
  const networkIn = (project2) => ({
    name: `network:${project2}`,
    path: "network",
    label: t22.network,
    hint: t22.networkHint,
    kind: "select",
    options: [["", t22.sameNetworks], ...choices([.../* @__PURE__ */ new Set(["nat", ...networks2.filter((network) => network.project === project2).map(({ name: name2 }) => name2)])])],
    when: ({ toProject }) => toProject === project2 && Boolean(vm.spec.nics?.length)
  });
  const body = ({ toProject, newName, ...values }) => ({ toProject, newName: newName === vm.name ? void 0 : newName, network: values[`network:${toProject}`] || void 0 });
  const command6 = (values) => {
    const { toProject, newName, network } = body(values);
    return novacron("vm move", [vm.name], { project: inProject(vm.project), "to-project": toProject || "PROJECT", name: newName, network });
  };
  const run = async (values) => {
    await change("POST", `${vmPath(vm)}:move`, body(values));
    new Task(vm.name).succeed(t22.moved(values.toProject));
    const page4 = urlPath`/vms/${values.toProject}/${values.newName}`;
    if (route.get().path !== page4) navigate(page4);
  };
  return a(
    ActionDialog,
    {
      title: t22.title(vm.name),
      verb: t22.verb,
      disabled: !others.length,
      fields: [
        { name: "toProject", label: t22.project, kind: "select", required: true, options: [["", text2.create.choose], ...choices(others)] },
        { name: "newName", label: t22.name, required: true, value: vm.name },
        ...others.map(networkIn)
      ],
      command: command6,
      run,
      children: [
        a("p", { children: t22.effect }),
        projects2 && !others.length && a("p", { class: "message", children: t22.noProject })
      ]
    }
  );
}
var moveToProject = (vm) => openDialog(a(Move, { vm }));

// src/api/streamed.ts
var IDLE_TIMEOUT_MS = 6e4;
async function* streamed({ method, path: path15, body }, signal) {
  const end = new AbortController();
  signal?.addEventListener("abort", () => end.abort(), { signal: end.signal });
  let idleTimer;
  const restartTimer = () => {
    clearTimeout(idleTimer);
    idleTimer = setTimeout(() => end.abort(), IDLE_TIMEOUT_MS);
  };
  const open3 = async () => {
    restartTimer();
    const headers = { ...UI_HEADER, accept: "text/event-stream", ...body && { "content-type": "application/json" } };
    const response = await fetch(path15, { method, headers, body: body && JSON.stringify(body), signal: end.signal }).catch(() => void 0);
    if (response?.ok && response.body) return response.body;
    if (response?.status !== 401) throw response ? await toApiError(response) : new ApiError(0, "");
    clearTimeout(idleTimer);
    await renewal.ask();
    return open3();
  };
  try {
    const all = messages(await open3());
    for (; ; ) {
      const next = await all.next().catch((error) => {
        if (error instanceof ApiError) throw error;
      });
      if (!next || next.done) return;
      restartTimer();
      yield next.value;
    }
  } finally {
    clearTimeout(idleTimer);
    end.abort();
  }
}

// src/act/template.tsx
var t23 = text2.templates;
function Progress2({ name: name2, capture, createVm }) {
  const { doneBytes = "0", totalBytes, image, failure } = useCell(capture);
  return a(Dialog, { title: t23.task(name2), onClose: closeDialog, children: [
    failure ? a("p", { class: "wrong", role: "alert", children: withLinks(failure) }) : image ? a("p", { role: "status", children: t23.ready(name2) }) : a($, { children: [
      a("p", { children: a(State, { state: "underway", word: totalBytes ? t23.copied(bytes(doneBytes), bytes(totalBytes)) : t23.snapshot }) }),
      a(Bar, { neutral: true, share: totalBytes ? Number(doneBytes) / Number(totalBytes) : 0 }),
      a("p", { class: "hint", children: t23.continues })
    ] }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: closeDialog, children: text2.form.close }),
      image && a("button", { type: "button", class: "main", onClick: createVm, children: t23.create })
    ] })
  ] });
}
function lossesOf({ spec: { encrypt, placement } }) {
  const hasRules = placement?.countries?.length || placement?.attested?.length;
  return { ...encrypt && { encryption: t23.unencrypted }, ...hasRules && { place: t23.anywhere } };
}
async function begin2(vm, name2) {
  const reports = streamed({ method: "POST", path: `${vmPath(vm)}:captureImage`, body: { name: name2, acceptLosses: Object.keys(lossesOf(vm)) } });
  let report = await reports.next();
  const [capture, task] = [new Cell({}), new Task(t23.task(name2))];
  const createVm = () => {
    closeDialog();
    navigate(urlPath`/vms/new?project=${vm.project}&image=${name2}`);
  };
  const follow4 = async () => {
    for (; !report.done; report = await reports.next()) {
      const { doneBytes = "0", totalBytes, image } = report.value;
      capture.set(report.value);
      if (image) task.succeed(void 0, { buttons: [[t23.create, createVm]] });
      else task.progress(totalBytes && percent(Number(doneBytes), Number(totalBytes)));
    }
    if (!capture.get().image) throw new Error(t23.broken);
  };
  follow4().catch((error) => {
    capture.set({ failure: errorMessage(error) });
    task.failWith(error, { address: "/images" });
  });
  return a(Progress2, { name: name2, capture, createVm });
}
function makeTemplate(vm) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t23.title(vm.name),
        verb: t23.verb,
        fields: [{ name: "name", label: t23.name, required: true, value: `${vm.name}-template` }],
        command: ({ name: name2 }) => novacron("image create", [name2], { "from-vm": vm.name, project: vm.project, "accept-loss": Object.keys(lossesOf(vm)) }),
        run: ({ name: name2 = "" }) => begin2(vm, name2),
        children: [
          a("p", { children: t23.effect(vm.project) }),
          a("p", { children: vm.spec.os === "windows" ? t23.prepareWindows : t23.prepare }),
          vmState(vm) !== "stopped" && a("p", { class: "message", children: t23.notStopped(vm.name) }),
          Object.values(lossesOf(vm)).map((loss) => a("p", { class: "message", children: loss }))
        ]
      }
    )
  );
}

// src/act/vm-copy.tsx
var t24 = text2.copies;
var v = text2.verbs;
var title = text2.vmActions.title;
var METRICS_ADDRESS = "metrics-address";
var create3 = (project2, body) => change("POST", urlPath`/v1/projects/${project2}/vms`, body);
var plan = async (wanted) => (await post("/v1/vms:plan", { vms: [wanted], omitSecrets: true })).vms?.[0];
var stopped = { name: "stopped", label: text2.create.fields.stopped, kind: "check" };
function nextName({ project: project2, name: name2 }) {
  const [, stem = `${name2}-`, digits = "1"] = /^(.*\D)(\d{1,9})$/.exec(name2) ?? [];
  for (let number2 = Number(digits) + 1; ; number2++) {
    const next = stem + String(number2).padStart(digits.length, "0");
    if (!vmNamed(project2, next)) return next;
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
        edits: true,
        fields: [{ name: "newName", label: t24.newName, required: true, value: vm.name }],
        command: ({ newName }) => novacron("vm rename", [vm.name, newName], { project: inProject(vm.project) }),
        run,
        children: a("p", { children: t24.renameEffect })
      }
    )
  );
}
var mayHaveAddresses = ({ networkConfig = "" }) => networkConfig.includes("address");
function cloneSpec(spec) {
  const { [METRICS_ADDRESS]: _2, ...labels } = spec.labels ?? {};
  const nics = spec.nics?.map(({ network, bandwidthMbit }) => ({ network, bandwidthMbit }));
  return { ...spec, labels, nics, publish: void 0, deletionProtection: false, until: void 0, networkConfig: mayHaveAddresses(spec) ? void 0 : spec.networkConfig };
}
async function finishClone(vm, name2, snapshot, taken2, isStopped) {
  const task = new Task(t24.cloning(vm.name, name2));
  const errors = [];
  try {
    task.progress(t24.takingSnapshot);
    await completion(taken2);
    task.progress(t24.creating);
    const wanted = { name: name2, spec: cloneSpec(vm.spec), from: { vm: vm.id, snapshot } };
    const planned = await plan({ ...wanted, project: vm.project });
    if (planned?.action === "create" && planned.message) errors.push(planned.message, vm.spec.pool ? t24.needsPool : t24.needsHost);
    else await completion(await create3(vm.project, { ...wanted, stopped: isStopped }));
  } catch (error) {
    errors.push(errorMessage(error));
  }
  try {
    await completion(await change("DELETE", `${vmPath(vm)}/snapshots/${snapshot}`));
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 404)) errors.push(t24.leftover(snapshot, errorMessage(error)));
  }
  if (errors.length) task.fail(errors.join(". "), { address: urlPath`/vms/${vm.project}/${vm.name}/snapshots` });
  else task.succeed(void 0, { address: urlPath`/vms/${vm.project}/${name2}` });
}
var clone = (vm) => vm.hidden ? reportFailure(getWithSecrets(vmPath(vm)).then(openClone)) : openClone(vm);
function openClone(vm) {
  const run = async ({ name: name2 = "", stopped: stopped2 = "" }) => {
    await checkPlan(vm.project, name2, cloneSpec(vm.spec));
    const snapshot = `clone-${Date.now()}`;
    const taken2 = await change("POST", `${vmPath(vm)}/snapshots`, { name: snapshot });
    void keepTabOpen(() => finishClone(vm, name2, snapshot, taken2, stopped2 === "true"));
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: `${v.clone} ${vm.name}`,
        verb: v.clone,
        fields: [{ name: "name", label: t24.newName, required: true, value: nextName(vm) }, stopped],
        command: ({ name: name2, stopped: stopped2 }) => novacron("vm clone", [vm.name, name2], { project: inProject(vm.project), stopped: stopped2 === "true" }),
        run,
        children: a("p", { children: [t24.cloneEffect, mayHaveAddresses(vm.spec) && t24.cloneNetwork, vm.spec.userData && t24.cloneUserData].filter(Boolean).join(" ") })
      }
    )
  );
}
async function checkPlan(project2, name2, spec) {
  if (vmNamed(project2, name2)) throw ApiError.invalid("name", t24.taken);
  const planned = await plan({ name: name2, project: project2, spec });
  if (planned?.action === "refused") throw new ApiError(400, planned.message ?? "");
}
function Rebuild({ vm }) {
  const images = useFetch("/v1/images?page.pageSize=1000").value?.images ?? [];
  const names = new Set(images.filter((image) => !isIso(image) && !image.retired && (!image.project || image.project === vm.project)).map(({ name: name2 }) => name2));
  return a(
    ActionDialog,
    {
      title: title(v.rebuild, vm.name),
      verb: v.rebuild,
      danger: true,
      confirm: vm.name,
      fields: [{ name: "image", label: text2.create.fields.image, kind: "select", options: [...names].map((name2) => [name2, name2]), value: vm.spec.image }],
      command: ({ image }) => novacron("vm rebuild", [vm.name], { project: inProject(vm.project), image }),
      run: async ({ image }) => follow(`${v.rebuild} ${vm.name}`, await change("POST", `${vmPath(vm)}:rebuild`, { image })),
      children: a("p", { children: t24.rebuildEffect })
    }
  );
}
var rebuild = (vm) => openDialog(a(Rebuild, { vm }));
async function wholeSpec({ id: id2, spec, hidden }) {
  if (!hidden) return spec;
  const { events = [] } = await getWithSecrets(urlPath`/v1/events?object=${id2}&before=true`);
  const whole2 = events.flatMap(({ changes: changes2 = [] }) => changes2).findLast(({ object, deleted, vmBefore }) => object === id2 && deleted && vmBefore)?.vmBefore;
  if (!whole2 || whole2.hidden) throw new Error(t24.forgotten);
  return whole2.spec;
}
function createAgain(last) {
  const run = async ({ name: name3 = "", stopped: stopped2 = "" }) => {
    const spec = { ...await wholeSpec(last), until: void 0 };
    follow(`${text2.create.verb} ${name3}`, await create3(last.project, { name: name3, spec, stopped: stopped2 === "true" }));
    navigate(urlPath`/vms/${last.project}/${name3}`);
  };
  const name2 = vmNamed(last.project, last.name) ? nextName(last) : last.name;
  openDialog(
    a(ActionDialog, { title: t24.again(last.name), verb: text2.create.verb, fields: [{ name: "name", label: text2.columns.name, required: true, value: name2 }, stopped], run, children: a("p", { children: t24.againEffect }) })
  );
}

// src/act/vm-edits.tsx
var t25 = text2.edits;
function openEdit(vms3, { title: title3, verb: verb2 = text2.form.save, fields: fields2, command: command6, request: request2, edits }) {
  const run = async (values) => {
    const apply = async (vm, accepted2) => completion(await sendChange(request2(vm, values), accepted2));
    if (vms3.length === 1 && vms3[0]) {
      await apply(vms3[0]);
      return new Task(title3).succeed();
    }
    const accepted = await reviewAll(vms3.map((vm) => request2(vm, values)));
    forEach(title3, vms3, (vm) => apply(vm, accepted));
  };
  openDialog(
    a(ActionDialog, { title: title3, verb: verb2, edits, fields: fields2, confirm: confirmationFor(vms3), command: vms3.length > COMMANDS_MAX ? void 0 : (values) => vms3.map((vm) => command6(vm, values)).join("\n"), run, children: vms3.length > 1 && a(Names, { rows: vms3 }) })
  );
}
var update2 = (vm, options) => novacron("vm update", [vm.name], { project: inProject(vm.project), ...options });
var editLabels = (vms3) => openEdit(vms3, {
  title: t25.labels(text2.verbs.vms(vms3)),
  fields: [
    { name: "set", label: t25.set, kind: "pairs", format: PAIRS, hint: text2.create.fields.labelsHint, path: "labels" },
    { name: "remove", label: t25.remove, hint: t25.removeHint([...new Set(vms3.flatMap(({ spec }) => Object.keys(spec.labels ?? {})))]) }
  ],
  command: (vm, { set: set3, remove: remove8 }) => update2(vm, { label: [...words(remove8).map((key) => `${key}-`), ...toPairs(fromLines(set3))] }),
  request: (vm, { set: set3, remove: remove8 }) => patch("vm", vm, { labels: { ...Object.fromEntries(words(remove8).map((key) => [key, void 0])), ...fromLines(set3) } }),
  edits: true
});
var editProtection = (vms3) => openEdit(vms3, {
  title: t25.protection(text2.verbs.vms(vms3)),
  fields: [{ name: "on", label: text2.vm.protected, kind: "select", options: [["true", text2.merge.on], ["false", text2.merge.off]], value: String(!vms3.every(({ spec }) => spec.deletionProtection)) }],
  command: (vm, { on }) => update2(vm, { "deletion-protection": on }),
  request: (vm, { on }) => patch("vm", vm, { deletionProtection: on === "true" })
});
var editFailover = (vms3) => openEdit(vms3, {
  title: t25.failover(text2.verbs.vms(vms3)),
  fields: [{ name: "failover", label: text2.create.fields.failover, kind: "select", options: text2.create.failovers, value: vms3[0]?.spec.failover || "stay" }],
  command: (vm, { failover }) => update2(vm, { failover }),
  request: (vm, { failover }) => patch("vm", vm, { failover }),
  edits: vms3.length === 1
});
var editSchedule = (vms3) => openEdit(vms3, {
  title: text2.vmSchedule.title(text2.verbs.vms(vms3)),
  fields: [
    { name: "times", label: text2.vmSchedule.times, hint: text2.vmSchedule.timesHint, value: vms3[0]?.schedule?.times, path: "schedule" },
    { name: "timeZone", label: text2.backupPolicies.timeZone, required: true, value: (vms3[0]?.schedule ?? Intl.DateTimeFormat().resolvedOptions()).timeZone ?? "UTC" }
  ],
  command: (vm, { times, timeZone: timeZone2 }) => novacron("vm schedule", [vm.name, times || "none"], { project: inProject(vm.project), "time-zone": times && timeZone2 }),
  request: (vm, { times, timeZone: timeZone2 }) => ({ method: "POST", path: `${vmPath(vm)}:schedule`, body: { schedule: times?.trim() ? { times, timeZone: timeZone2 } : void 0 } }),
  edits: vms3.length === 1
});
var takeSnapshots = (vms3) => openEdit(vms3, {
  title: t25.snapshot(text2.verbs.vms(vms3)),
  verb: text2.snapshots.take,
  fields: snapshotFields(vms3),
  command: (vm, values) => snapshotCommand(vm, snapshotBody(vms3, values)),
  request: (vm, values) => ({ method: "POST", path: `${vmPath(vm)}/snapshots`, body: snapshotBody(vms3, values) })
});

// src/act/vm-verbs.ts
var t26 = text2.verbs;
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
  { id: "discard-memory", label: text2.suspension.discard, allowed: () => may("power"), obstacle: ({ suspended }) => !suspended && text2.suspension.notSuspended, run: one(discardMemory) },
  { id: "console", label: text2.vm.console, allowed: () => may("console"), obstacle: ({ host }) => !host && why2.noHost, run: one((vm) => navigate(urlPath`/vms/${vm.project}/${vm.name}/console`)) },
  { id: "change", label: text2.vm.change, allowed: allowed2, run: one((vm) => changeVm(vm)) },
  { id: "cd", label: text2.devices.changeCd, allowed: allowed2, obstacle: (vm) => inGroup(vm) || needs("hardware")(vm), run: one((vm) => changeCd(vm)) },
  { id: "rescue", label: text2.devices.rescue, allowed: allowed2, obstacle: (vm) => obstacle("start", vm) || !hasCd(vm) && text2.devices.hasNoCd, run: one(rescue) },
  { id: "label", label: text2.columns.labels, allowed: allowed2, many: true, run: editLabels },
  { id: "notes", label: text2.notes.title, allowed: allowed2, run: one(editVmNotes) },
  { id: "protect", label: t26.protect, allowed: allowed2, many: true, obstacle: inGroup, run: editProtection },
  { id: "failover", label: text2.vm.failover, allowed: allowed2, many: true, obstacle: inGroup, run: editFailover },
  { id: "schedule", label: text2.vmSchedule.label, allowed: allowed2, many: true, obstacle: inGroup, run: editSchedule },
  { id: "snapshot", label: t26.snapshot, allowed: () => may("snapshot"), many: true, obstacle: noSnapshot, run: (vms3) => vms3.length === 1 && vms3[0] ? takeSnapshot(vms3[0]) : takeSnapshots(vms3) },
  { id: "silence", label: text2.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name: name2, project: project2 }) => silence({ name: name2, project: project2 })) },
  { id: "move-disks", label: text2.moves.disks, allowed: allowed2, obstacle: (vm) => inGroup(vm) || noSnapshot(vm), run: one(moveDisks) },
  {
    id: "move-to-project",
    label: text2.projectMove.verb,
    allowed: () => hasRole("operator", "cluster"),
    obstacle: (vm) => inGroup(vm) || vm.suspended && why2.state("suspended") || vm.phase !== "stopped" && text2.projectMove.notStopped || busy(vm),
    run: one(moveToProject)
  },
  { id: "rename", label: t26.rename, allowed: allowed2, obstacle: busy, run: one(rename) },
  { id: "clone", label: t26.clone, allowed: allowed2, obstacle: noSnapshot, run: one(clone) },
  { id: "template", label: text2.templates.verb, allowed: allowed2, obstacle: noSnapshot, run: one(makeTemplate) },
  {
    id: "rebuild",
    label: t26.rebuild,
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
  if (hasVmMenu()) openDialog(a(VerbMenu, { title: text2.verbs.vms(rows), verbs: VM_VERBS, rows, cache: vms2, at }));
}
function openHostMenu(rows, at) {
  if (hasHostMenu()) openDialog(a(VerbMenu, { title: text2.verbs.hosts(rows), verbs: HOST_VERBS, rows, cache: hosts, at }));
}
function listenForMenus() {
  const open3 = (event) => {
    const link4 = event.target.closest?.("a");
    const at = link4?.origin === location.origin && menuPoint(event);
    if (!link4 || !at) return;
    const [, list2, first, second, tab] = link4.pathname.split("/");
    const vm = list2 === "vms" && !tab && hasVmMenu() && vmNamed(first, second);
    const host = list2 === "hosts" && hasHostMenu() && hostNamed(first);
    if (vm) openVmMenu([vm], at);
    else if (host) openHostMenu([host], at);
    else return;
    event.preventDefault();
  };
  addEventListener("contextmenu", open3);
  addEventListener("keydown", open3);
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
function stored2(name2, initial) {
  const { issuer = "", project: project2 = "", credential = "" } = session.get() ?? {};
  const key = JSON.stringify(["novacron", issuer, project2, credential, name2]);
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
    const path15 = OBJECT.exec(route.get().path)?.[0];
    const recent2 = recentPaths();
    if (path15 && path15 !== recent2.get()[0]) recent2.set([path15, ...recent2.get().filter((other) => other !== path15)].slice(0, RECENT_MAX));
  };
  route.listen(record);
  record();
}

// src/ui/filter.tsx
function Filter({ label: label3, suggest: suggest2 }) {
  const filter = useQuery("q");
  const id2 = j();
  const [open3, setOpen] = s(false);
  const [chosen, choose] = s();
  const [, before = "", not = "", term3 = ""] = /^(.*\s|)([!-]?)(\S*)$/.exec(filter) ?? [];
  const options = A(() => open3 && suggest2?.(term3, before).filter((option2) => option2.term !== term3) || [], [open3, filter, suggest2]);
  const at = options.findIndex((option2) => option2.term === chosen);
  const type = (q, open4 = true) => {
    setQuery({ q });
    setOpen(open4);
    choose(void 0);
  };
  const accept2 = ({ term: term4, rows }) => type(`${before}${not}${term4}${rows === void 0 ? "" : " "}`, rows === void 0);
  const press = (event) => {
    const next = { ArrowDown: (at + 1) % options.length, ArrowUp: Math.max(0, at) - 1 }[event.key];
    if (next !== void 0) open3 ? choose(options.at(next)?.term) : setOpen(true);
    else if (event.key === "Enter") options[at] ? accept2(options[at]) : setOpen(false);
    else if (event.key === "Escape") options.length ? setOpen(false) : type("", false);
    else return;
    event.preventDefault();
  };
  const combobox = suggest2 && { role: "combobox", "aria-expanded": options.length > 0, "aria-controls": id2, "aria-activedescendant": at < 0 ? void 0 : `${id2}-${at}` };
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
    options.length > 0 && // A press must not take the focus from the field, which would close the list before the click.
    a("ul", { id: id2, role: "listbox", class: "hits", "aria-label": text2.filters.suggestions, onMouseDown: (event) => event.preventDefault(), children: options.map((option2, index) => a("li", { id: `${id2}-${index}`, role: "option", "aria-selected": index === at, onClick: () => accept2(option2), children: [
      a("span", { children: option2.term }),
      " ",
      a("small", { children: option2.rows === void 0 ? text2.filters.examples[option2.term] : count(option2.rows) })
    ] }, option2.term)) })
  ] });
}
function Choices({ name: name2, choices: choices3, current, choose }) {
  return a("div", { class: "choices", role: "group", "aria-label": name2, children: choices3.map(({ value, label: label3 }) => a("button", { type: "button", "aria-pressed": value === current, onClick: () => choose(value), children: label3 }, value)) });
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
    const cuts = !table.current?.classList.contains("wrapped");
    for (const cell of table.current?.querySelectorAll("td:not(.deeds)") ?? []) {
      const hasProse = cell.toggleAttribute("data-prose", cuts && isProse(cell));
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
    const size4 = new ResizeObserver(measure);
    size4.observe(scroller);
    return () => {
      scroller.removeEventListener("scroll", measure);
      size4.disconnect();
    };
  }, [rows > 0]);
  const start2 = Math.min(first, Math.max(0, rows - STEP));
  const most = Math.ceil(height / rowPx) + 3 * STEP;
  return [start2, Math.min(rows, start2 + most), most, rowPx];
}

// src/ui/table.tsx
var WRAPPED_ROWS_MAX = 200;
var natural = (key) => typeof key === "string" ? key.replace(/\d+/g, (digits) => digits.padStart(9, "0")) : key;
var compare = (a6, b) => a6 < b ? -1 : a6 > b ? 1 : 0;
var cellStyle = ({ number: number2, wide }) => `${number2 ? "number" : ""} ${wide ? "wide" : ""}`;
function sorted(rows, columns7, order) {
  const down = order.startsWith("-");
  const sortKey = columns7.find(({ id: id2 }) => id2 === order.replace("-", ""))?.sortKey;
  if (!sortKey) return rows;
  const keys = rows.map((row) => ({ row, key: natural(sortKey(row)) }));
  keys.sort((a6, b) => down ? compare(b.key, a6.key) : compare(a6.key, b.key));
  return keys.map(({ row }) => row);
}
function Table({ name: name2, columns: columns7, rows, id: id2, selection, order = "", empty, tall, wraps, secondary, menu, corner, rowLabel = (row) => String(columns7[0]?.sortKey?.(row) ?? "") }) {
  const [own2, setOwn] = s("");
  const urlOrder = useQuery("order");
  const requested = secondary ? own2 : urlOrder;
  const sort = (order2) => secondary ? setOwn(order2) : setQuery({ order: order2 });
  const current = columns7.some((column) => column.id === requested.replace("-", "")) ? requested : order;
  const ordered = A(() => sorted(rows, columns7, current), [rows, columns7, current]);
  const table = _(null);
  const isWrapped = Boolean(wraps) && rows.length <= WRAPPED_ROWS_MAX;
  const [firstVisible, endVisible, poolSize, rowPx] = useWindow(table, ordered.length);
  const first = isWrapped ? 0 : firstVisible;
  const end = isWrapped ? ordered.length : endVisible;
  const shown2 = ordered.slice(first, end);
  const guard = useRowGuard(shown2.map(id2), `${first} ${current} ${location.search}`);
  useWholeNames(table);
  const onFocusIn = useFocusedRow(table);
  const last = _(void 0);
  const toggle3 = (index, event) => {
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
  const openMenu3 = (row, at) => menu?.(selection?.chosen.has(id2(row)) ? ordered.filter((other) => selection.chosen.has(id2(other))) : [row], at);
  const onMenuEvent = (event) => {
    const [row, at] = [shown2.find((row2) => id2(row2) === rowId(event.target)), menuPoint(event)];
    if (!menu || !row || !at || isOtherLink(event.target)) return;
    event.preventDefault();
    openMenu3(row, at);
  };
  if (!rows.length && empty) return a("div", { class: "nothing", children: empty });
  const all = rows.length > 0 && rows.every((row) => selection?.chosen.has(id2(row)));
  const part = ({ id: id3, share: share3 = 1, wide }, narrow) => narrow && wide ? 0 : narrow && id3 === "actions" ? 1.4 * share3 : share3;
  const width = (column, narrow = false) => `${100 * part(column, narrow) / columns7.reduce((sum2, other) => sum2 + part(other, narrow), 0)}%`;
  const totals = columns7.some(({ total: total2 }) => total2);
  const space = (count2) => count2 > 0 && a("tr", { "aria-hidden": "true", style: { height: `${count2 * rowPx}px` } });
  return a("table", { ref: table, class: `rows ${isWrapped ? "wrapped" : tall ? "tall" : ""}`, tabIndex: -1, "aria-label": name2, "aria-rowcount": rows.length + (totals ? 2 : 1), onKeyDown: moveFocus2, onFocusIn, children: [
    a("colgroup", { children: [
      selection && a("col", { class: "pick" }),
      columns7.map((column) => a("col", { class: column.wide ? "wide" : "", style: { "--width": width(column), "--narrow": width(column, true) } }, column.id)),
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
      columns7.map((column) => a(Heading2, { column, order: current, sort }, column.id)),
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
            selection && a("td", { class: "pick", children: a("input", { type: "checkbox", "aria-label": text2.table.pick(rowLabel(row)), checked: chosen, onClick: (event) => toggle3(first + index, event) }) }),
            columns7.map((column) => a("td", { class: `${cellStyle(column)} ${column.id === "actions" ? "deeds" : ""}`, children: column.id === "actions" ? a(ActionGroup, { class: "of-row", label: rowLabel(row), children: column.cell(row) }) : column.cell(row) }, column.id)),
            (menu || corner) && a("td", { class: "corner", children: menu && a(MenuButton, { name: rowLabel(row), open: (at) => openMenu3(row, at) }) })
          ] }, isWrapped ? key : (first + index) % poolSize)
        );
      }),
      space(ordered.length - end)
    ] }),
    totals && a("tfoot", { children: a("tr", { "aria-rowindex": rows.length + 2, children: columns7.map((column) => a("td", { class: cellStyle(column), children: column.total }, column.id)) }) })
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
var Tabs = ({ label: label3, base, tabs, current }) => a("nav", { class: "tabs", "aria-label": label3, children: tabs.map(([id2, name2, address2], index) => a("a", { href: address2 ?? (index ? `${base}/${id2}` : base), "aria-current": id2 === current ? "page" : void 0, children: name2 }, id2)) });

// src/pages/access/tabs.tsx
var AccessTabs = ({ current }) => a(Tabs, { label: text2.pages.access ?? "", base: "/access", current, tabs: [["access", text2.access.credentials], ["sign-on", text2.pages["sign-on"] ?? ""], ["audit", text2.pages.audit ?? "", "/audit"]] });

// src/pages/access/audit.tsx
var t27 = text2.audit;
var TITLE = text2.pages.audit ?? "";
var LIMIT = 1e3;
var whole = (value) => a("span", { class: "wraps", title: value, children: value });
var isAccepted = ({ result }) => result === "OK" || result === "REPEATED";
function describe(field, action2) {
  const values = field.old && action2 === "updated" ? `${field.old} → ${field.new || t27.unset}` : field.old || field.new;
  return values ? `${field.name}: ${values}` : field.name;
}
var Changes = ({ record }) => a(Dialog, { title: record.call || t27.changes, onClose: closeDialog, children: [
  record.detail && a("p", { children: record.detail }),
  a("ul", { children: record.changes?.map(({ action: action2, kind, name: name2, fields: fields2 }) => a("li", { children: [
    action2,
    " ",
    kind,
    " ",
    name2,
    fields2?.length ? a("ul", { children: fields2.map((field) => a("li", { children: describe(field, action2) })) }) : null
  ] })) }),
  a("div", { class: "buttons", children: a("button", { type: "button", class: "main", onClick: closeDialog, children: text2.form.close }) })
] });
function detailCell(record) {
  const { detail, repeats, changes: changes2 } = record;
  if (!changes2?.length) return whole([repeats && t27.repeats(repeats), detail].filter(Boolean).join(": "));
  return a("button", { type: "button", onClick: () => openDialog(a(Changes, { record })), children: t27.changes });
}
var COLUMNS = [
  { id: "at", name: t27.at, cell: ({ at }) => a(Time, { at }) },
  { id: "by", name: t27.by, share: 1.4, cell: ({ person, credential }) => whole(person || credential) },
  { id: "address", name: t27.address, wide: true, cell: ({ address: address2 }) => whole(address2) },
  { id: "call", name: t27.call, share: 2.6, cell: ({ call }) => whole(call) },
  { id: "object", name: t27.object, share: 1.5, wide: true, cell: ({ project: project2, object, objectId }) => whole([project2, object || objectId].filter(Boolean).join("/")) },
  { id: "detail", name: t27.detail, share: 1.3, wide: true, cell: detailCell },
  { id: "result", name: t27.result, share: 2.3, cell: (row) => a(State, { state: isAccepted(row) ? "done" : "refused", word: row.result?.toLowerCase().replaceAll("_", " ") }) }
];
var Audit = () => hasRole("admin") ? a(Records, {}) : a(Heading, { title: TITLE, children: text2.access.adminsOnly });
function Records() {
  const [by, object, call, refused, requested] = [useQuery("by"), useQuery("object"), useQuery("call"), useQuery("refused") && "true", useQuery("period")];
  const { periods } = text2.history;
  const period = periods.find(([value2]) => value2 === requested)?.[0] ?? "";
  const since = A(() => period && new Date(Date.now() - toMs(period)).toISOString(), [period]);
  const query2 = new URLSearchParams(Object.entries({ limit: String(LIMIT), by, object, call, refused, since }).filter(([, value2]) => value2));
  const { value, error, refetch } = useFetch(`/v1/audit?${query2}`, { showsError: true });
  const rows = A(() => [...value?.records ?? []].reverse(), [value]);
  const field = (id2, value2) => a("input", { type: "search", "aria-label": t27[id2], placeholder: t27[id2], value: value2, onChange: (event) => setQuery({ [id2]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: TITLE, children: rows.length === LIMIT && t27.cut(LIMIT) }),
    a(AccessTabs, { current: "audit" }),
    a("div", { class: "toolbar", children: [
      field("by", by),
      field("object", object),
      field("call", call),
      a(Choices, { name: t27.result, current: refused, choices: t27.results.map(([value2, label3]) => ({ value: value2, label: label3 })), choose: (refused2) => setQuery({ refused: refused2 }) }),
      a(Choices, { name: text2.charts.period, current: period, choices: periods.map(([value2, label3]) => ({ value: value2, label: label3 })), choose: (period2) => setQuery({ period: period2 }) }),
      a("button", { type: "button", onClick: () => refetch(), children: t27.refresh }),
      a(Command, { line: novacron("audit list", [], { by, object, call, refused: Boolean(refused), since: period, limit: LIMIT }) })
    ] }),
    value?.silentNodes?.length ? a("p", { class: "message", children: t27.silent(value.silentNodes) }) : null,
    value?.incompleteChains?.length ? a("p", { class: "message", children: t27.incomplete(value.incompleteChains) }) : null,
    a(Table, { tall: true, name: TITLE, columns: COLUMNS, rows, id: ({ chain, number: number2 }) => `${chain} ${number2}`, rowLabel: ({ call: call2 = "" }) => call2, empty: value ? a("p", { children: t27.none }) : error === void 0 ? a("p", { children: text2.vms.loading }) : a("p", { class: "wrong", children: a(ErrorText, { error }) }) })
  ] });
}

// src/act/token.tsx
var t28 = text2.access;
function createToken(verb2) {
  openDialog(
    a(
      ActionDialog,
      {
        title: verb2,
        verb: verb2,
        fields: [
          { name: "node", label: t28.node, hint: t28.nodeHint },
          { name: "minutes", label: t28.minutes, kind: "number", value: "15", path: "ttlSeconds" }
        ],
        command: ({ node, minutes }) => novacron("token create", [], { node, ttl: `${minutes || 15}m` }),
        run: async ({ node, minutes }) => {
          const created = await change("POST", "/v1/tokens", { node, ttlSeconds: Number(minutes || 15) * 60 });
          return a(Secret, { title: t28.tokenCreated, hint: t28.tokenHint, secret: novacron("join", [created.token]), command: true });
        },
        children: a("p", { children: t28.tokenEffect })
      }
    )
  );
}

// src/ui/facts.tsx
function Facts({ of: of2 }) {
  return a("dl", { class: "facts", children: of2.filter(([, value]) => value !== void 0 && value !== null && value !== "" && value !== false).map(([name2, value]) => a("div", { children: [
    a("dt", { children: name2 }),
    a("dd", { children: value })
  ] }, name2)) });
}
function Labels({ labels = {} }) {
  const pairs2 = Object.entries(labels);
  if (!pairs2.length) return null;
  return a("span", { class: "labels", children: pairs2.map(([key, value]) => a("span", { children: value ? `${key}=${value}` : key }, key)) });
}

// src/pages/access/credentials.tsx
var t29 = text2.access;
var DAY = 86400;
async function accessFile(bearer = "", project2 = "") {
  const { authority, clusterId } = await get("/v1/version");
  const endpoints = (cluster.get()?.nodes ?? []).map(({ apiAddress }) => apiAddress);
  return `${JSON.stringify({ endpoints, authority, server_name: `${clusterId}.novacron`, bearer, project: ["", WHOLE_CLUSTER].includes(project2) ? void 0 : project2 }, null, 2)}
`;
}
function dashboardUrl() {
  const node = cluster.get()?.nodes?.[0]?.apiAddress;
  return /^(127\.|localhost$)/.test(location.hostname) && node ? `https://${node}/` : `${location.origin}/`;
}
function rights({ role, group = "", actions: actions2 }) {
  const only3 = group.trim() ? `load:${group.trim()}` : words(actions2).join();
  return only3 ? { only: only3 } : { role };
}
async function create4(values) {
  const { name: name2, project: project2, days, group = "", actions: actions2 } = values;
  const [labels, isGrant] = [fromLines(values.labels), words(actions2).length > 0];
  if (isGrant && group.trim()) throw ApiError.invalid("only", t29.actionsOrLoad);
  if (!isGrant && Object.keys(labels).length) throw ApiError.invalid("labels", t29.needsActions);
  const invite = values.invite === "true";
  const created = await change("POST", "/v1/credentials", { name: name2, ...rights(values), labels, project: project2, ttlSeconds: Number(days || 90) * DAY, invite });
  if (invite) return a(Secret, { title: t29.invitation(name2 ?? ""), hint: t29.invitationHint, secret: created.link ?? "" });
  const content = await accessFile(created.bearer, project2).catch(() => "");
  return a(Secret, { title: t29.created(name2 ?? ""), hint: group.trim() ? text2.groupActions.onlyCreated : t29.createdHint(dashboardUrl()), secret: created.bearer ?? "", file: content ? { name: `${name2}.json`, content } : void 0 });
}
function command3(values) {
  const { name: name2, project: project2, days, labels, invite } = values;
  const label3 = Object.entries(fromLines(labels)).map((pair) => pair.join("="));
  return novacron("credential create", [name2], { ...rights(values), label: label3, ...scopeOption(project2), ttl: `${days || 90}d`, invite: Boolean(invite), "access-out": !invite && `${name2 || "NAME"}.json` });
}
function NewCredential({ project: first }) {
  const { value } = useFetch("/v1/projects?page.pageSize=1000");
  const projects2 = (value?.projects ?? []).map(({ name: name2 = "" }) => [name2, name2]);
  const own2 = session.get()?.project;
  return a(
    ActionDialog,
    {
      title: t29.add,
      verb: t29.add,
      fields: [
        { name: "name", label: text2.columns.name, required: true },
        { name: "role", label: t29.role, kind: "select", options: t29.roles, value: "viewer" },
        { name: "project", label: text2.columns.project, kind: "select", options: own2 ? [[own2, own2]] : [[WHOLE_CLUSTER, t29.whole], ...projects2], value: first || own2 || WHOLE_CLUSTER },
        { name: "days", label: t29.days, kind: "number", value: "90", path: "ttlSeconds" },
        { name: "invite", label: t29.invite, hint: t29.inviteHint, kind: "check" },
        { name: "actions", label: t29.actions, hint: t29.actionsHint, path: "only" },
        { name: "labels", label: t29.labels, kind: "pairs", format: PAIRS, hint: t29.labelsHint },
        { name: "group", label: text2.groupActions.only, hint: text2.groupActions.onlyHint }
      ],
      command: command3,
      run: create4
    }
  );
}
var createCredential = (project2 = "") => openDialog(a(NewCredential, { project: project2 }));
function revoke({ name: name2 = "", id: id2, project: project2 }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t29.revokeTitle(name2),
        verb: t29.revoke,
        danger: true,
        confirm: name2,
        command: () => novacron("credential revoke", [name2], { project: project2 || WHOLE_CLUSTER }),
        run: () => change("POST", urlPath`/v1/credentials/${id2}` + ":revoke"),
        children: a("p", { children: t29.revokeEffect })
      }
    )
  );
}
var state = ({ revoked, expiresAt }) => revoked ? "revoked" : expiresAt && Date.parse(expiresAt) < Date.now() ? "expired" : "valid";
function CredentialState({ row }) {
  if (!row.invitedUntil || state(row) !== "valid") return a(State, { state: state(row) });
  return Date.parse(row.invitedUntil) < Date.now() ? a(State, { state: "expired", word: t29.invitationExpired }) : a(State, { state: "queued", word: t29.invited });
}
var COLUMNS2 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "state", name: text2.columns.state, share: 1.1, sortKey: state, cell: (row) => a(CredentialState, { row }) },
  { id: "role", name: t29.role, share: 1.5, sortKey: ({ role = "" }) => role, cell: ({ role, only: only3 }) => only3 ? a("span", { title: only3, children: text2.nav.only(only3) }) : role },
  { id: "labels", name: t29.vmLabels, wide: true, cell: ({ labels }) => a(Labels, { labels }) },
  { id: "project", name: text2.columns.project, share: 1.2, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 || t29.whole },
  { id: "invited", name: t29.invitedUntil, share: 1.2, wide: true, sortKey: ({ invitedUntil = "" }) => invitedUntil, cell: ({ invitedUntil, revoked }) => !revoked && a(Time, { at: invitedUntil }) },
  { id: "expires", name: t29.expires, wide: true, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => expiresAt ? a(Time, { at: expiresAt }) : t29.never },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => state(row) === "valid" && a("button", { type: "button", class: "small danger-text", onClick: () => revoke(row), children: t29.revoke })
  }
];
var CredentialTable = ({ rows }) => a(Table, { secondary: true, name: t29.credentials, columns: COLUMNS2, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t29.none }) });

// src/pages/access/page.tsx
var t30 = text2.access;
function Access() {
  const { value, error } = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"], showsError: true });
  if (!hasRole("admin")) return a(Heading, { title: text2.pages.access ?? "", children: a(OwnCredential, {}) });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.access ?? "",
        actions: a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createCredential(), children: t30.add })
      }
    ),
    a(AccessTabs, { current: "access" }),
    error !== void 0 && a("p", { class: "wrong", children: a(ErrorText, { error }) }),
    a("section", { children: [
      a("h2", { children: t30.credentials }),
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
        [t30.own, own2?.credential],
        [t30.role, own2?.only ? text2.nav.only(own2.only) : own2?.role],
        [t30.vmLabels, Object.keys(own2?.labels ?? {}).length > 0 && a(Labels, { labels: own2?.labels })],
        [text2.columns.project, own2?.project || t30.whole],
        [t30.expires, own2?.expiresAt ? a(Time, { at: own2.expiresAt }) : t30.never]
      ]
    }
  );
}
var TOKENS = [
  { id: "node", name: t30.node, sortKey: ({ node = "" }) => node, cell: ({ node }) => node || text2.create.any },
  { id: "state", name: text2.columns.state, sortKey: ({ status: status2 = "" }) => status2, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "expires", name: t30.expires, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => a(Time, { at: expiresAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: ({ id: id2, status: status2 }) => status2 === "open" && a("button", { type: "button", class: "small", onClick: () => void change("DELETE", urlPath`/v1/tokens/${id2}`).then(void 0, (error) => showNotice(error.message)), children: t30.revoke })
  }
];
function Tokens() {
  const tokens = useFetch("/v1/tokens?page.pageSize=1000", { kinds: ["token"] }).value?.tokens ?? [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t30.tokens }),
      a("button", { type: "button", class: "small", onClick: () => createToken(t30.addToken), children: t30.addToken })
    ] }),
    a(Table, { secondary: true, name: t30.tokens, columns: TOKENS, rows: tokens, id: ({ id: id2 = "" }) => id2, order: "-expires", empty: a("p", { children: t30.noTokens }) })
  ] });
}

// src/ui/admin-button.tsx
var AdminButton = ({ label: label3, act, danger }) => hasRole("admin", "cluster") ? a("button", { type: "button", class: `small ${danger ? "danger-text" : ""}`, onClick: act, children: label3 }) : null;

// src/pages/access/sign-on.tsx
var t31 = text2.issuers;
var m = text2.members;
var addIssuer = () => edit({ kind: "issuer", title: t31.add, verb: t31.add, adjust: { scopes: { placeholder: "profile" }, groupsClaim: { placeholder: "groups" } }, children: a("p", { children: t31.addEffect(`${dashboardUrl()}signed-in`) }) });
var changeIssuer = (issuer) => edit({ kind: "issuer", object: issuer, title: t31.changeTitle(issuer.name ?? "") });
function deleteIssuer({ name: name2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t31.deleteTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("issuer delete", [name2]), run: () => change("DELETE", urlPath`/v1/issuers/${name2}`), children: a("p", { children: t31.deleteEffect }) })
  );
}
var ACTIONS = { show: String, parse: (typed) => words(typed).join() };
var hasActions = ({ only: only3 }) => words(only3).length > 0;
var MEMBER_FIELDS = { only: { codec: ACTIONS }, role: { when: (values) => !hasActions(values) } };
function checkMember(values) {
  if (values.labels?.trim() && !hasActions(values)) throw ApiError.invalid("labels", text2.access.needsActions);
}
function checkNewMember(values) {
  if (Boolean(values.user?.trim()) === Boolean(values.group?.trim())) throw ApiError.invalid("group", m.userOrGroup);
  checkMember(values);
}
var nameOf = ({ user, group = "" }) => user || m.group(group);
var addMember = () => edit({ kind: "member", title: m.add, verb: m.add, adjust: MEMBER_FIELDS, check: checkNewMember, more: ({ project: project2 }) => ({ project: project2?.trim() || WHOLE_CLUSTER }) });
var changeMember = (member) => edit({ kind: "member", object: member, title: m.changeTitle(nameOf(member)), adjust: MEMBER_FIELDS, check: checkMember, children: a("p", { children: m.changeEffect }) });
function removeMember(member) {
  const key = { issuer: member.issuer, user: member.user, group: member.group, project: member.project };
  openDialog(
    a(ActionDialog, { title: m.removeTitle(nameOf(member)), verb: m.remove, danger: true, command: () => novacron("member remove", [], key), run: () => change("POST", "/v1/members:remove", key), children: a("p", { children: m.removeEffect }) })
  );
}
var ISSUERS = [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "url", name: t31.url, share: 2.5, wide: true, cell: ({ url }) => a("span", { title: url, children: url }) },
  { id: "client", name: t31.clientId, wide: true, cell: ({ clientId }) => clientId },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => a("span", { class: "actions", children: [
      a(AdminButton, { label: text2.vm.change, act: () => changeIssuer(row) }),
      a(AdminButton, { label: text2.form.delete, danger: true, act: () => deleteIssuer(row) })
    ] })
  }
];
var MEMBERS = [
  { id: "name", name: m.who, share: 1.5, sortKey: nameOf, cell: nameOf },
  { id: "issuer", name: m.issuer, wide: true, sortKey: ({ issuer = "" }) => issuer, cell: ({ issuer }) => issuer },
  { id: "role", name: text2.access.role, share: 1.5, wide: true, sortKey: ({ role = "" }) => role, cell: ({ role, only: only3 }) => only3 ? text2.nav.only(only3) : role },
  { id: "labels", name: text2.access.vmLabels, wide: true, cell: ({ labels }) => a(Labels, { labels }) },
  { id: "project", name: text2.columns.project, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 || text2.access.whole },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.3,
    cell: (row) => a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => changeMember(row), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => removeMember(row), children: m.remove })
    ] })
  }
];
function SignOn() {
  const isAdmin2 = hasRole("admin");
  const issuers = useList(isAdmin2 && seesCluster() ? "/v1/issuers?page.pageSize=1000" : void 0, "issuers", ["issuer"]);
  const members = useList(isAdmin2 ? "/v1/members?page.pageSize=1000" : void 0, "members", ["member", "issuer"]);
  if (!isAdmin2) return a(Heading, { title: text2.pages.access ?? "", children: text2.access.adminsOnly });
  return a($, { children: [
    a(Heading, { title: text2.pages.access ?? "" }),
    a(AccessTabs, { current: "sign-on" }),
    seesCluster() && a("section", { children: [
      a("header", { children: [
        a("h2", { children: t31.title }),
        a(ActionGroup, { children: a(AdminButton, { label: t31.add, act: addIssuer }) })
      ] }),
      a("p", { class: "hint", children: t31.what }),
      a(Table, { secondary: true, name: t31.title, columns: ISSUERS, rows: issuers ?? [], id: ({ name: name2 = "" }) => name2, order: "name", empty: issuers && a("p", { children: t31.none }) }),
      a(Command, { line: novacron("issuer list") })
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: m.title }),
        a(ActionGroup, { children: a("button", { type: "button", class: "small", disabled: issuers?.length === 0, onClick: addMember, children: m.add }) })
      ] }),
      a("p", { class: "hint", children: m.what }),
      a(Table, { secondary: true, name: m.title, columns: MEMBERS, rows: members ?? [], id: ({ project: project2, issuer, user, group }) => JSON.stringify([project2, issuer, user, group]), order: "name", empty: members && a("p", { children: m.none }) }),
      a(Command, { line: novacron("member list") })
    ] })
  ] });
}

// src/pages/advice/data.ts
var t32 = text2.advice;
var CENT_MICROS = 1e4;
var usePlan = () => useFetch("/v1/advice?page.pageSize=1", { kinds: ["advice", "advice plan"], pollMs: 6e4 }).value;
var planTitle = ({ changes: changes2 = 0, savesMicrosPerMonth }) => t32.title(changes2, Number(savesMicrosPerMonth) > 0 ? roundMoney(savesMicrosPerMonth) : "");
var planBound = ({ boundMicrosPerMonth }) => Number(boundMicrosPerMonth ?? 0) >= CENT_MICROS ? t32.bound(roundMoney(boundMicrosPerMonth)) : "";
var subjectOf = ({ vm, host }) => vm || host || "";
var total = (rows, field) => rows.reduce((sum2, row) => sum2 + Number(row[field] ?? 0), 0);
var isBalancing = ({ kind }) => kind === "rebalance" || kind === "add-host";
var balancingPage = ({ host }) => urlPath`/hosts/${host}/balancing`;
var ADD_HOST_TOPIC = "docs/operations/balancing.md#if-no-migration-helps";
var isRunning = ({ status: status2 }) => status2 === "applying" || status2 === "undoing";
var canDismiss = ({ status: status2 }) => status2 === "proposed" || status2 === "scheduled";
var isManual = ({ kind }) => kind === "migrate" || kind === "add-host";
var canApply = (row) => !row.outOfDate && !isManual(row) && (canDismiss(row) || row.status === "dismissed");

// src/pages/advice/cells.tsx
var t33 = text2.advice;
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
var Status = ({ of: of2 }) => of2.outOfDate && of2.status === "proposed" ? a(State, { state: "stale", word: t33.outOfDate }) : a(State, { state: ICONS[of2.status], word: of2.status });
var Disruption = ({ of: { disruption } }) => disruption === "new-disks" ? a(State, { state: "warning", word: t33.disruptions[disruption] }) : a($, { children: t33.disruptions[disruption] });
function Change2({ of: of2, details: details2, page: page4 }) {
  const below2 = [of2.project, ...details2].filter(Boolean).join(" · ");
  return a("div", { class: "two-lines", children: [
    a("div", { title: of2.change, children: [
      a("a", { href: page4 ?? (of2.vm ? urlPath`/vms/${of2.project}/${of2.vm}` : urlPath`/hosts/${of2.host}`), children: subjectOf(of2) }),
      " ",
      of2.change
    ] }),
    a("small", { title: below2, children: below2 })
  ] });
}

// src/pages/advice/policy.tsx
var t34 = text2.advicePolicy;
function atItsField(error) {
  const problem = error instanceof ApiError ? error.fields["advice.window"] : void 0;
  return problem?.includes("no time zone") ? ApiError.invalid("advice.timeZone", problem) : error;
}
function changePolicy(project2) {
  edit({
    kind: "project",
    object: project2,
    title: t34.title(project2.name),
    only: (path15) => path15.startsWith("advice."),
    adjust: { "advice.dailyPercent": { format: [/^([1-9]\d?|100)$/, t34.shareFormat] }, "advice.timeZone": { when: (values) => Boolean(values["advice.window"]?.trim()) } },
    explain: atItsField,
    preview: (values) => values["advice.mode"] === "apply" && a("p", { class: "message", children: t34.effect }),
    children: project2.advice?.paused && a("p", { children: t34.pausedEffect })
  });
}
var resume = (project2) => reportFailure(sendChange(patch("project", project2, { "advice.mode": project2.advice?.mode })));
var Actions = ({ project: project2 }) => a($, { children: [
  project2.advice?.paused && a(AdminButton, { label: t34.resume, act: () => resume(project2) }),
  a(AdminButton, { label: t34.change, act: () => changePolicy(project2) })
] });
var FACTS = [
  { id: "mode", name: t34.mode, cell: ({ advice }) => advice?.paused ? a(State, { state: "on_hold", word: t34.paused }) : t34.modes.find(([mode]) => mode === (advice?.mode ?? "advise"))?.[1] },
  { id: "window", name: t34.window, share: 2, wide: true, cell: ({ advice }) => advice?.window ? `${advice.window} (${advice.timeZone ?? "UTC"})` : advice?.mode === "apply" && t34.quietHour },
  { id: "share", name: t34.share, number: true, wide: true, cell: ({ advice }) => advice?.mode === "apply" && percent(advice.dailyPercent ?? 0, 100) }
];
var COLUMNS3 = [
  { id: "name", name: text2.columns.project, sortKey: ({ name: name2 }) => name2, cell: ({ name: name2 }) => a("a", { href: urlPath`/projects/${name2}`, children: name2 }) },
  ...FACTS,
  { id: "actions", name: text2.operations.actions, share: 1.2, cell: (row) => a(Actions, { project: row }) }
];
var Policies = ({ projects: projects2 }) => a("section", { children: [
  a("h2", { children: t34.section }),
  a("p", { class: "hint", children: t34.what }),
  a(Table, { secondary: true, name: t34.section, columns: COLUMNS3, rows: projects2, id: ({ name: name2 }) => name2, order: "name" })
] });
var PolicySection = ({ project: project2 }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: a("a", { href: urlPath`/cost/advice?q=project:${project2.name}`, children: t34.section }) }),
    a(ActionGroup, { children: a(Actions, { project: project2 }) })
  ] }),
  a(Facts, { of: FACTS.map(({ name: name2, cell }) => [name2, cell(project2)]) })
] });

// src/pages/cost/budget.tsx
var t35 = text2.budgets;
var ownerOf = ({ project: project2, provider }) => project2 || provider || "";
var ownerPath = (budget2) => budget2.project ? urlPath`/projects/${budget2.project}` : urlPath`/providers/${budget2.provider}`;
function changeBudget(budget2) {
  edit({
    kind: budget2.project ? "project" : "provider",
    object: { name: ownerOf(budget2), budget: budget2 },
    title: t35.title(ownerOf(budget2)),
    only: (path15) => path15 === "budget.budgetMicros",
    adjust: { "budget.budgetMicros": moneyField(t35.format) },
    children: a("p", { children: [
      t35.committed,
      ": ",
      t35.until(money(budget2.takenMicros), lastDay(budget2.month)),
      ". ",
      t35.effect
    ] })
  });
}
var ChangeBudget = ({ budget: budget2 }) => hasRole("admin", "cluster") ? a("button", { type: "button", onClick: () => changeBudget(budget2), children: t35.change }) : null;
function BudgetBar({ budget: budget2 }) {
  if (budget2?.budgetMicros === void 0) return a("small", { children: t35.none });
  const [limit, spent2, taken2] = [Number(budget2.budgetMicros), Number(budget2.spentMicros ?? 0), Number(budget2.takenMicros ?? 0)];
  const parts = { spent: Math.min(spent2, limit), taken: Math.min(taken2, limit) - Math.min(spent2, limit), over: taken2 - limit };
  const label3 = t35.bar(money(spent2), money(taken2), money(limit));
  return a("span", { class: "budget", role: "img", "aria-label": label3, title: label3, children: Object.entries(parts).map(([style, amount4]) => amount4 > 0 && a("span", { class: style, style: { width: `${100 * amount4 / Math.max(limit, taken2)}%` } }, style)) });
}
function BudgetSection({ budget: budget2, costLabel }) {
  if (!budget2?.month) return null;
  const limited = budget2.budgetMicros !== void 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t35.section }),
      a(ActionGroup, { children: a(AdminButton, { label: t35.change, act: () => changeBudget(budget2) }) })
    ] }),
    a(
      Facts,
      {
        of: [
          [t35.field, limited ? money(budget2.budgetMicros) : t35.none],
          [t35.share, limited && a(BudgetBar, { budget: budget2 })],
          [t35.spent, money(budget2.spentMicros)],
          [t35.committed, t35.until(money(budget2.takenMicros), lastDay(budget2.month))],
          [t35.next, money(budget2.takenNextMonthMicros)],
          [t35.label, costLabel]
        ]
      }
    )
  ] });
}

// src/pages/cost/budgets.tsx
var t36 = text2.budgets;
var useProjects2 = () => useFetch("/v1/projects?page.pageSize=1000", REFRESH).value?.projects ?? [];
var useProviders2 = () => useFetch(session.get()?.project ? void 0 : "/v1/providers?page.pageSize=1000", REFRESH).value?.providers ?? [];
var budgetsOf = (owners) => owners.flatMap(({ budget: budget2 }) => budget2 ?? []);
var amount = (id2, name2) => ({
  id: id2,
  name: name2,
  number: true,
  wide: id2 !== "takenMicros",
  sortKey: (row) => Number(row[id2] ?? 0),
  cell: (row) => money(row[id2])
});
var COLUMNS4 = [
  { id: "name", name: text2.columns.name, share: 1.2, sortKey: ownerOf, cell: (row) => a("a", { href: ownerPath(row), children: ownerOf(row) }) },
  amount("spentMicros", t36.spent),
  amount("takenMicros", t36.committed),
  amount("takenNextMonthMicros", t36.next),
  { id: "share", name: t36.share, share: 1.6, wide: true, cell: (row) => a(BudgetBar, { budget: row }) },
  { id: "budget", name: t36.budget, number: true, sortKey: ({ budgetMicros }) => Number(budgetMicros ?? -1), cell: ({ budgetMicros }) => budgetMicros && money(budgetMicros) },
  { id: "actions", name: text2.operations.actions, share: 0.7, cell: (row) => a(AdminButton, { label: text2.vm.change, act: () => changeBudget(row) }) }
];
function Budgets() {
  const projects2 = useProjects2();
  const owners = { projects: budgetsOf(projects2), providers: budgetsOf(useProviders2()) };
  return a($, { children: [
    a("p", { class: "hint lead", children: t36.what }),
    Object.entries(owners).map(
      ([id2, rows]) => rows.length > 0 && a("section", { children: [
        a("h2", { children: text2.pages[id2] }),
        a(Table, { secondary: true, name: text2.pages[id2] ?? "", columns: COLUMNS4, rows, id: ownerOf, order: "name" })
      ] }, id2)
    ),
    projects2.length > 0 && a(Policies, { projects: projects2 })
  ] });
}

// src/act/advice.tsx
var t37 = text2.advice;
var IDS_MAX = 50;
var path4 = ({ id: id2 }) => urlPath`/v1/advice/${id2}`;
var losesDisks = ({ disruption }) => disruption === "new-disks";
var only = (rows) => rows.length === 1 ? rows[0] : void 0;
var label2 = (verb2, rows) => `${verb2} ${rows.length === 1 ? t37.subject(rows.map(subjectOf).join()) : t37.changes(rows.length)}`;
var ids = (rows) => rows.map(({ id: id2 }) => id2);
async function send3(verb2, rows, request2) {
  const row = only(rows);
  if (!row) return forEach(label2(verb2, rows), rows.map((row2) => ({ ...row2, name: subjectOf(row2) })), request2);
  await request2(row);
  new Task(label2(verb2, rows)).succeed();
}
var follow3 = (verb2, row, goal) => followObject(label2(verb2, [row]), path4(row), "/cost/advice", (now3) => isRunning(now3) ? { progress: now3.status } : now3.status === goal ? {} : { failure: now3.message || now3.status });
function diskLoss(rows) {
  const names = rows.filter(losesDisks).map(subjectOf);
  const danger = names.length > 0;
  return { danger, confirm: names.length > 1 ? t37.loseDisks : names[0], children: danger && a("p", { class: "message", children: t37.losesDisks(names) }) };
}
function timeOf({ vm, quietHour = 0 }, when) {
  if (!vm || when === "now") return t37.now;
  return when === "window" ? t37.inWindow : t37.at(new Date((/* @__PURE__ */ new Date()).setUTCHours(quietHour, 0)).toLocaleTimeString(void 0, { timeStyle: "short" }));
}
var Timetable = ({ rows, when }) => a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t37.changes(rows.length), children: a("table", { class: "plain", children: [
  a("thead", { children: a("tr", { children: [text2.columns.name, t37.change, t37.notice, t37.when].map((name2) => a("th", { children: name2 }, name2)) }) }),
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
  const withWindow = new Set(useProjects2().flatMap(({ name: name2, advice }) => advice?.window ? name2 : []));
  const options = Object.entries(t37.times).filter(([when]) => when !== "window" || ofVms.every(({ project: project2 = "" }) => withWindow.has(project2)));
  const [loss, once] = [diskLoss(rows), total(rows, "oneTimeMicros")];
  const run = async ({ when = "now" }) => {
    const request2 = (row2) => change("POST", `${path4(row2)}:apply`, { when, loseDisks: losesDisks(row2) });
    const row = only(rows);
    if (!row || when !== "now") return send3(when === "now" ? t37.begin : t37.schedule, rows, request2);
    await request2(row);
    follow3(t37.apply, row, "applied");
  };
  return a(
    ActionDialog,
    {
      ...loss,
      large: true,
      title: `${label2(t37.apply, rows)}?`,
      verb: t37.apply,
      fields: ofVms.length ? [{ name: "when", label: t37.when, kind: "select", options, value: "quiet-hour" }] : [],
      preview: ({ when = "now" }) => a(Timetable, { rows, when }),
      command: rows.length > IDS_MAX ? void 0 : ({ when }) => novacron("advice apply", ids(rows), { when, "lose-disks": loss.danger }),
      run,
      children: [
        a("p", { children: [
          rows.every(isBalancing) ? t37.relieveEffect : t37.applyEffect(money(total(rows, "savesMicrosPerMonth")), once ? money(once) : ""),
          " ",
          selected.length > rows.length && t37.skipped(selected.length - rows.length)
        ] }),
        loss.children
      ]
    }
  );
}
function dismissAdvice(rows) {
  const run = () => send3(t37.dismiss, rows, (row) => change("POST", `${path4(row)}:dismiss`));
  openDialog(
    a(ActionDialog, { title: `${label2(t37.dismiss, rows)}?`, verb: t37.dismiss, command: rows.length > IDS_MAX ? void 0 : () => novacron("advice dismiss", ids(rows)), run, children: a("p", { children: rows.every(isBalancing) ? t37.dismissBalancingEffect : t37.dismissEffect }) })
  );
}
function undoAdvice(row) {
  const loss = diskLoss([row]);
  const run = async () => {
    await change("POST", `${path4(row)}:undo`, { loseDisks: loss.danger });
    follow3(t37.undo, row, "undone");
  };
  openDialog(
    a(ActionDialog, { ...loss, title: `${label2(t37.undo, [row])}?`, verb: t37.undo, command: () => novacron("advice undo", [row.id], { "lose-disks": loss.danger }), run, children: [
      a("p", { children: [
        isBalancing(row) ? t37.undoRelief(subjectOf(row)) : t37.undoEffect(row.change),
        " ",
        t37.undoNow(t37.disruptions[row.disruption])
      ] }),
      loss.children
    ] })
  );
}

// src/pages/cost/tabs.tsx
var costTabs = () => Object.entries(text2.cost.parts).filter(([id2]) => id2 !== "prices" || !session.get()?.project);
var CostTabs = ({ current, plan: plan2 }) => a(Tabs, { label: text2.pages.cost ?? "", base: "/cost", current, tabs: costTabs().map(([id2, name2]) => [id2, id2 === "advice" && plan2?.changes ? `${name2} ${count(plan2.changes)}` : name2]) });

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
    const [, name2 = "", sign2, rest = ""] = /^([^:=<>]+)([:=]|[<>]=?)(.+)$/.exec(part) ?? [];
    const values = sign2 === ":" ? rest.split(",") : [sign2 ? rest : part];
    const [term3, field] = [{ not, values, matches: matcher(values) }, name2.toLowerCase()];
    if (!sign2) return term3;
    if (sign2 === "=") return { ...term3, label: name2 };
    if (sign2 !== ":") return { ...term3, field, compare: comparison(field, sign2, rest) };
    return field === "no" ? { ...term3, field: "has", not: !not } : { ...term3, field };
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
function toggle2(filter, field, value) {
  const others = filter.split(/\s+/).filter((part) => part && !part.startsWith(`${field}:`));
  const present = filter.split(/\s+/).includes(`${field}:${value}`);
  return [...others, ...present || !value ? [] : [`${field}:${value}`]].join(" ");
}

// src/ui/candidates.tsx
var t38 = text.candidates;
var zonesOf = (hosts3) => new Set(hosts3.filter(isZone).map(({ name: name2 }) => name2));
function useCandidates(all, rents2) {
  const zones = zonesOf(useRows(hosts));
  return all.filter(({ host, here }) => rents2 || here || !zones.has(host));
}
function explainReason(reason2, verdict2) {
  const [cpus, all] = [Number(verdict2.bookableCpuMillicores ?? 0), Number(verdict2.bookableMemoryMib ?? 0)];
  const free = /^without enough cpu \(([^;)]+)/.exec(reason2)?.[1];
  if (free) return free;
  if (reason2 === "without enough cpu" && cpus) return t38.cpus(decimal(Number(verdict2.freeCpuMillicores ?? 0) / 1e3), decimal(cpus / 1e3));
  if (reason2 === "without enough memory" && all) return t38.memory(mib(verdict2.freeMemoryMib), mib(all));
  return reason2;
}
var DETAILS = [
  [t38.country, ({ country }) => country],
  [t38.latency, ({ latencyMs }) => roundTrips(latencyMs)],
  [text.columns.month, ({ costMicrosPerHour }) => costMicrosPerHour && monthly(costMicrosPerHour)]
];
function Candidates({ hosts: hosts3, chosen }) {
  const zones = zonesOf(useRows(hosts));
  if (!hosts3.length) return null;
  const details2 = DETAILS.filter(([, value]) => hosts3.some(value));
  return a("table", { class: "plain verdicts", children: [
    a("thead", { children: a("tr", { children: [
      a("th", { children: text.columns.host }),
      a("th", { children: t38.free }),
      details2.map(([name2]) => a("th", { class: "wide", children: name2 }, name2)),
      a("th", { children: t38.verdict })
    ] }) }),
    a("tbody", { children: hosts3.map((row) => a("tr", { class: row.here || row.host === chosen ? "chosen" : "", children: [
      a("td", { children: a("a", { href: urlPath`/hosts/${row.host}`, children: row.host }) }),
      a("td", { children: !zones.has(row.host) && a("span", { class: "full-of", children: [
        a(Bar, { share: 1 - (row.freePpm ?? 0) / 1e6 }),
        a("span", { children: percent(1e6 - (row.freePpm ?? 0), 1e6) })
      ] }) }),
      details2.map(([name2, value]) => a("td", { class: "wide", children: value(row) }, name2)),
      a("td", { children: [
        a(StateIcon, { state: row.here || row.host === chosen ? "done" : row.fits ? "ready" : "revoked" }),
        " ",
        row.here ? t38.here : row.host === chosen ? t38.chosen : row.fits ? t38.fits : formatMessage(row.reasons?.map((reason2) => explainReason(reason2, row)).join("; ")),
        row.rental && a("small", { children: [
          " ",
          t38.rent(row.rental.machine ?? "", perHour(row.rental.priceMicrosPerHour))
        ] })
      ] })
    ] }, row.host)) })
  ] });
}

// src/pages/advice/why.tsx
var t39 = text2.advice;
var size = (of2) => of2 && t39.size(of2.vcpus ?? 0, mib(of2.memoryMib), of2.machine);
function Places({ vm }) {
  const { value } = useFetch(urlPath`/v1/projects/${vm.project}/vms/${vm.name}:explain`);
  return a($, { children: [
    a("h3", { children: t39.places }),
    a("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": t39.places, children: a(Candidates, { hosts: useCandidates(value?.hosts ?? [], Boolean(vm.spec.rent)) }) })
  ] });
}
var BalancingLinks = ({ row }) => a("p", { children: [
  a("a", { href: balancingPage(row), onClick: closeDialog, children: text2.balancing.ofHost(subjectOf(row)) }),
  " · ",
  row.kind === "add-host" ? a(ManualLink, { to: ADD_HOST_TOPIC, children: t39.addHost }) : a(ManualLink, { to: "docs/operations/balancing.md#what-moves", children: text2.balancing.manual })
] });
function explainAdvice(row) {
  const vm = vmNamed(row.project, row.vm);
  openDialog(
    a(ActionDialog, { large: true, title: t39.whyTitle(subjectOf(row)), verb: t39.why, command: () => row.command || novacron("advice get", [row.id]), children: [
      a(
        Facts,
        {
          of: [
            [t39.change, row.change],
            [t39.reason, formatMessage(row.reason)],
            [t39.before, size(row.before)],
            [t39.after, size(row.after)],
            [t39.moves, row.moves?.map(({ project: project2, vm: vm2, to }) => text2.history.arrow(`${project2}/${vm2}`, to)).join(", ")],
            [t39.saves, !isBalancing(row) && money(row.savesMicrosPerMonth)],
            [t39.once, row.oneTimeMicros && money(row.oneTimeMicros)],
            [t39.notice, a(Disruption, { of: row })],
            [t39.runnerUp, row.runnerUp],
            [text2.columns.state, a($, { children: [
              a(Status, { of: row }),
              " ",
              linkedMessage(row.message)
            ] })],
            [t39.automatic, row.automatic && text2.vm.yes]
          ]
        }
      ),
      isBalancing(row) && a(BalancingLinks, { row }),
      vm && a(Places, { vm })
    ] })
  );
}

// src/pages/advice/page.tsx
var t40 = text2.advice;
var TITLE2 = text2.cost.parts.advice;
var mayAct = ({ kind }) => hasRole(kind === "empty-host" ? "admin" : "operator");
var isOpen2 = (row) => canDismiss(row) || isRunning(row);
var button = (label3, style, act) => a("button", { type: "button", class: style, onClick: act, children: label3 }, label3);
var amount2 = (id2, name2) => ({ id: id2, name: name2, number: true, descending: true, sortKey: (row) => Number(row[id2] ?? 0) });
var COLUMNS5 = [
  { id: "change", name: t40.change, share: 5, sortKey: subjectOf, cell: (row) => a(Change2, { of: row, page: isBalancing(row) ? balancingPage(row) : void 0, details: [row.message || row.reason, row.runnerUp && `${t40.runnerUp}: ${row.runnerUp}`] }) },
  { ...amount2("savesMicrosPerMonth", t40.saves), share: 1.3, cell: (row) => a("b", { children: row.savesMicrosPerMonth ? money(row.savesMicrosPerMonth) : "–" }) },
  { ...amount2("oneTimeMicros", t40.once), share: 0.9, wide: true, cell: ({ oneTimeMicros }) => oneTimeMicros ? money(oneTimeMicros) : "–" },
  { id: "notice", name: t40.notice, share: 1.6, wide: true, sortKey: ({ disruption }) => disruption, cell: (row) => a(Disruption, { of: row }) },
  { id: "state", name: text2.columns.state, share: 1.15, wide: true, sortKey: ({ status: status2 }) => status2, cell: (row) => a(Status, { of: row }) },
  { id: "since", name: t40.since, share: 0.8, wide: true, sortKey: ({ changedAt }) => changedAt, cell: ({ changedAt }) => a(Time, { at: changedAt }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.15,
    cell: (row) => [
      mayAct(row) && canApply(row) && button(t40.apply, "small", () => applyAdvice([row])),
      mayAct(row) && row.status === "applied" && button(t40.undo, "small", () => undoAdvice(row)),
      row.kind === "add-host" && a(ManualLink, { class: "help", to: ADD_HOST_TOPIC, "aria-label": t40.addHostHelp }, "help"),
      button(t40.why, "small", () => explainAdvice(row))
    ]
  }
];
var searchData = ({ project: project2, vm, host, change: change2, status: status2, kind }) => ({ words: [project2, vm, host, change2, status2].join(" ").toLowerCase(), fields: { project: project2, host, kind, state: status2 } });
function AdvicePage() {
  const plan2 = usePlan();
  const all = useList("/v1/advice?all=true&page.pageSize=1000", "advice", ["advice", "vm", "host"]) ?? [];
  const terms3 = parse(useQuery("q"));
  const rows = all.filter((row) => matchesFilter(terms3, searchData(row)));
  const [open3, earlier] = [rows.filter(isOpen2), rows.filter((row) => !isOpen2(row))];
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = open3.filter((row) => chosen.has(row.id) && mayAct(row));
  return a("div", { class: "cost", children: [
    a(PlanHeading, { plan: plan2 }),
    a(CostTabs, { current: "advice", plan: plan2 }),
    all.length > 0 && a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t40.filter }),
      picked.length > 0 && a(Selected, { rows: picked, clear: () => choose(/* @__PURE__ */ new Set()) }),
      !terms3.length && a(Command, { line: novacron("advice list", [], { all: earlier.length > 0 }) })
    ] }),
    open3.length > 0 && a(Table, { name: TITLE2, columns: COLUMNS5, rows: open3, id: ({ id: id2 }) => id2, order: "-savesMicrosPerMonth", selection: hasRole("operator") ? { chosen, choose } : void 0 }),
    all.length > 0 && !rows.length && a("p", { class: "nothing", children: text2.vms.none }),
    a("p", { class: "hint lead below", children: [
      plan2?.notes?.map((note) => `${formatMessage(note)}. `),
      t40.policyHint[0],
      a("a", { href: "/cost/budgets", children: text2.pages.budgets }),
      t40.policyHint[1]
    ] }),
    earlier.length > 0 && a("section", { children: [
      a("h2", { children: t40.earlier }),
      a(Table, { secondary: true, name: t40.earlier, columns: COLUMNS5, rows: earlier, id: ({ id: id2 }) => id2, order: "-since" })
    ] })
  ] });
}
function PlanHeading({ plan: plan2 }) {
  useSources(now);
  const calculate = hasRole("operator", "cluster") && a("button", { type: "button", disabled: plan2?.refreshing, onClick: () => void change("POST", "/v1/advice:refresh").catch(showError), children: plan2?.refreshing ? t40.calculating : t40.calculate });
  return a("div", { class: "verdict", children: [
    a(Heading, { title: plan2 ? planTitle(plan2) : TITLE2, children: !plan2 ? text2.footer.connecting : plan2.calculatedAt ? `${planBound(plan2)} ${t40.calculated(ago(plan2.calculatedAt))}` : t40.notCalculated }),
    a(ActionGroup, { children: calculate })
  ] });
}
var Selected = ({ rows, clear }) => a(ActionGroup, { class: "selected", label: text2.vms.selected(rows.length), children: [
  a("b", { children: t40.selected(rows.length, money(total(rows, "savesMicrosPerMonth"))) }),
  rows.some(canApply) && button(t40.applyMany, "main", () => applyAdvice(rows)),
  rows.some(canDismiss) && button(t40.dismiss, "", () => dismissAdvice(rows.filter(canDismiss))),
  button(text2.vms.clear, "quiet", clear)
] });

// src/pages/advice/savings.tsx
var t41 = text2.savings;
var TITLE3 = text2.cost.parts.savings;
var POLL_MS3 = 6e4;
var HALF_CENT_MICROS = 5e3;
var saved = ({ savedMicros = "0" }) => Math.abs(Number(savedMicros)) < HALF_CENT_MICROS ? 0 : Number(savedMicros);
var COLUMNS6 = [
  { id: "change", name: text2.advice.change, share: 3.4, sortKey: subjectOf, cell: (row) => a(Change2, { of: row, details: [row.provider, row.region] }) },
  { id: "since", name: text2.advice.since, wide: true, sortKey: ({ startedAt }) => startedAt, cell: ({ startedAt }) => a(Time, { at: startedAt }) },
  // The last prices of an ended saving may be those of a stopped machine.
  { id: "before", name: t41.before, number: true, wide: true, cell: ({ endedAt, beforeMicrosPerHour }) => !endedAt && perHour(beforeMicrosPerHour) },
  { id: "after", name: t41.after, number: true, wide: true, cell: ({ endedAt, afterMicrosPerHour }) => !endedAt && perHour(afterMicrosPerHour) },
  { id: "saved", name: t41.saved, number: true, descending: true, sortKey: saved, cell: (row) => a("b", { children: money(saved(row)) }) },
  { id: "ended", name: t41.ended, share: 1.6, wide: true, sortKey: ({ endedAt = "" }) => endedAt, cell: ({ endedAt, endReason }) => a($, { children: [
    endReason,
    " ",
    a(Time, { at: endedAt })
  ] }) }
];
var MONTHS = [
  { id: "month", name: t41.month, share: 1.5, cell: ({ month }) => monthAndYear(month) },
  { id: "saved", name: t41.saved, number: true, cell: (row) => money(saved(row)) },
  { id: "cost", name: t41.cost, number: true, cell: ({ costMicros }) => money(costMicros) },
  { id: "hours", name: t41.cpuHours, number: true, wide: true, cell: ({ usedCpuHours }) => count(usedCpuHours) },
  { id: "unit", name: t41.perCpuHour, number: true, wide: true, cell: ({ microsPerUsedCpuHour }) => microsPerUsedCpuHour ? unitPrice(microsPerUsedCpuHour) : "–" }
];
var headline = (micros2) => micros2 < 0 ? t41.loss(roundMoney(-micros2)) : t41.title(roundMoney(micros2));
function SavingsPage() {
  const sums = useFetch("/v1/savings?page.pageSize=1", { kinds: ["advice"], minIntervalMs: 3e3, pollMs: POLL_MS3 }).value;
  const rows = useList("/v1/savings?page.pageSize=1000", "savings", ["advice"], POLL_MS3);
  return a("div", { class: "cost", children: [
    a("div", { class: "verdict", children: a(Heading, { title: sums ? headline(saved(sums)) : TITLE3, children: t41.about }) }),
    a(CostTabs, { current: "savings", plan: usePlan() }),
    a(Table, { secondary: true, name: t41.months, columns: MONTHS, rows: sums?.months ?? [], id: ({ month }) => month }),
    a("section", { children: [
      a("h2", { children: TITLE3 }),
      a(Table, { name: TITLE3, columns: COLUMNS6, rows: rows ?? [], id: ({ advice }) => advice, order: "-since", empty: a("p", { children: rows ? t41.none : text2.vms.loading }) }),
      a(Command, { line: novacron("advice savings") })
    ] })
  ] });
}

// src/act/alert-rule.tsx
var t42 = text.alerts;
function meaningOf(signal = "") {
  const found = SIGNALS[signal];
  return found && formatMessage(t42.meaning(found.of, found.value));
}
var unitOf = (signal = "") => t42.units[signal.slice(signal.lastIndexOf("-") + 1)];
var FIELDS = {
  signal: { options: Object.keys(SIGNALS).map((signal) => [signal, signal]), hintFor: ({ signal }) => meaningOf(signal) },
  value: { when: ({ test: test2 }) => test2 !== "absent", hintFor: ({ signal }) => unitOf(signal) },
  withinMs: { required: true, when: ({ test: test2 }) => test2 === "rises" }
};
var setRule = (rule) => edit({ kind: "alert-rule", object: rule, title: rule ? t42.changeRule(rule.name ?? "") : t42.newRule, adjust: FIELDS, initial: { signal: "vm-down", withinMs: "1h" } });
function deleteRule({ name: name2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t42.deleteRule(name2), verb: text.form.delete, danger: true, confirm: name2, command: () => novacron("alert-rule delete", [name2]), run: () => change("DELETE", urlPath`/v1/alert-rules/${name2}`), children: a("p", { children: t42.deleteRuleEffect }) })
  );
}
var deleteSilence = ({ name: name2 }) => void change("DELETE", urlPath`/v1/silences/${name2}`).then(() => showNotice(t42.silenceEnded(name2 ?? "")), (error) => showNotice(error.message));

// src/ui/selector.ts
var compared = (key, sign2, value) => `${key}${sign2}${/^[\w.-]+$/.test(value) ? value : JSON.stringify(value)}`;
function term2({ not, field, label: label3, values, compare: compare3 }, names) {
  const [value = ""] = values;
  if (compare3 || values.length !== 1 || value.includes("*") || value.includes(" AND ")) return void 0;
  if (label3) return compared(`labels.${label3}`, not ? "!=" : "=", value);
  if (!field) return not ? void 0 : compared("name", ":", value);
  const name2 = names[field];
  const lower = value.toLowerCase();
  if (typeof name2 === "function") return not ? void 0 : name2(lower);
  if (name2 === "phase" && lower === "suspended") return `suspended${not ? "!=" : "="}true`;
  return name2 && compared(name2, not ? "!=" : "=", lower);
}
function textAt(row, path15) {
  const steps2 = path15.startsWith("labels.") ? [..."labels" in row || !("spec" in row) ? [] : ["spec"], "labels", path15.slice(7)] : path15.split(".");
  const found = steps2.reduce((at, step) => at?.[step], row);
  return found === void 0 || found === null ? "" : String(found);
}
function matchesTerm2(row, term3) {
  const [, path15 = "", sign2, written = ""] = /^([^=!:]+)(!=|=|:)(.*)$/.exec(term3) ?? [];
  const value = written.startsWith('"') ? JSON.parse(written) : written;
  const text3 = textAt(row, path15);
  return sign2 === ":" ? text3.includes(value) : text3 === value === (sign2 === "=");
}
var terms2 = (parts, names) => parts.map((part) => term2(part, names)?.split(" AND "));
function selector2(parts, names, all, shown2) {
  if (!parts.length) return "";
  const found = terms2(parts, names);
  if (found.includes(void 0)) return void 0;
  const flat = found.flatMap((term3) => term3 ?? []);
  const passes = (row) => flat.every((term3) => matchesTerm2(row, term3));
  return shown2.every(passes) && all.filter(passes).length === shown2.length ? flat.join(" AND ") : void 0;
}

// src/pages/alerts/topics.ts
var TOPICS = /* @__PURE__ */ new Map([
  ["advice-undone", "docs/clouds/advice.md#apply-it-automatically"],
  ["budget-used-percent", "docs/clouds/costs.md#set-a-budget"],
  ["canary-failures", "docs/operations/monitoring.md#canaries"],
  ["certificate-days", "docs/operations/certificates.md"],
  ["clock-skew-ms", "docs/start/install.md#requirements"],
  ["cluster-shut-down", "docs/operations/shutdown.md#start-again"],
  ["credential-days", "docs/operations/nodes.md#credentials"],
  ["disk-used-percent", "docs/operations/nodes.md#data-directory"],
  ["emergency-access", "docs/operations/sign-in.md#emergency-access"],
  ["failing-audit-receivers", "docs/operations/audit.md#when-something-fails"],
  ["failing-tasks", "docs/operations/alerts.md#failing-tasks"],
  ["host-cpu-demand-percent", "docs/operations/balancing.md#see-the-demand"],
  ["host-cpu-percent", "docs/operations/balancing.md"],
  ["host-cpu-pressure-percent", "docs/operations/balancing.md#see-the-demand"],
  ["host-disk-used-percent", "docs/vms/storage.md#free-space"],
  ["host-io-pressure-percent", "docs/operations/balancing.md#common-failures"],
  ["host-memory-percent", "docs/operations/busy-hosts.md"],
  ["host-memory-pressure-percent", "docs/operations/balancing.md#a-lack-of-memory-or-disk"],
  ["host-network-problem", "docs/operations/troubleshooting.md#networks"],
  ["host-power-failed", "docs/clouds/power.md#when-it-fails"],
  ["host-problems", "docs/operations/alerts.md#failing-tasks"],
  ["host-return-held-up", "docs/clouds/rented-hosts.md#return-it"],
  ["host-up", "docs/protection/high-availability.md#what-happens-when-a-host-is-lost"],
  ["losable-voters", "docs/operations/troubleshooting.md#commands-and-nodes"],
  ["pool-silent-hosts", "docs/vms/storage.md#pools"],
  ["pool-used-percent", "docs/vms/storage.md#free-space"],
  ["prices-doubted", "docs/clouds/costs.md#prices-of-rented-machines"],
  ["provider-on-hold", "docs/clouds/renting.md#after-a-restore"],
  ["provider-refused", "docs/clouds/renting.md#if-something-fails"],
  ["queue-age-s", "docs/operations/nodes.md#queues"],
  ["rehearsal-findings", "docs/protection/standby.md#rehearse"],
  ["rotation-pending", "docs/operations/certificates.md#replace-the-ca"],
  ["silent-voters", "docs/operations/troubleshooting.md#commands-and-nodes"],
  ["standby-overdue", "docs/protection/standby.md"],
  ["store-problem", "docs/protection/vm-backups.md#when-something-goes-wrong"],
  ["store-used-percent", "docs/protection/backup-stores.md#a-store-is-full"],
  ["stuck-operations", "docs/operations/troubleshooting.md#an-operation-is-stuck"],
  ["sync-ms", "docs/operations/busy-hosts.md#give-the-log-its-own-disk"],
  ["undriven-hosts", "docs/operations/troubleshooting.md#hosts"],
  ["unreachable-peers", "docs/operations/troubleshooting.md#networks"],
  ["vm-backup-overdue", "docs/operations/troubleshooting.md#backups"],
  ["vm-boot-test-failed", "docs/protection/vm-backups.md#boot-tests"],
  ["vm-cpu-percent", "docs/operations/monitoring.md"],
  ["vm-cpu-waiting-percent", "docs/operations/balancing.md#see-the-demand"],
  ["vm-down", "docs/operations/troubleshooting.md#vms"],
  ["vm-file-system-percent", "docs/operations/monitoring.md"],
  ["vm-group-rolled-back", "docs/vms/vm-groups.md#new-templates"],
  ["vm-group-short", "docs/vms/vm-groups.md#the-number-of-vms"],
  ["vm-memory-percent", "docs/operations/monitoring.md#memory-that-a-guest-needs"],
  ["vm-misplaced", "docs/clouds/places.md"],
  ["vm-problem", "docs/operations/alerts.md#failing-tasks"],
  ["vm-replica-overdue", "docs/protection/replicas.md"],
  ["vm-running", "docs/operations/troubleshooting.md#vms"],
  ["vm-tunnel-down", "docs/clouds/networks.md#if-the-nic-is-down"],
  ["zone-unattended", "docs/clouds/renting.md#if-something-fails"]
]);
var DEFAULT_SIGNALS = /* @__PURE__ */ new Map([
  ["backup-overdue", "vm-backup-overdue"],
  ["boot-test-failed", "vm-boot-test-failed"],
  ["budget-100", "budget-used-percent"],
  ["budget-50", "budget-used-percent"],
  ["budget-80", "budget-used-percent"],
  ["credential-expires", "credential-days"],
  ["rehearsal-failed", "rehearsal-findings"],
  ["vm-disk-filling", "vm-file-system-percent"]
]);
var alertTopic = (rule, signal = DEFAULT_SIGNALS.get(rule) ?? rule) => TOPICS.get(signal) ?? "docs/operations/alerts.md#signals";

// src/pages/alerts/help.tsx
function useSignals() {
  const { value } = useFetch(seesCluster() ? "/v1/alert-rules?page.pageSize=1000" : void 0, { kinds: ["alert rule"] });
  return A(() => new Map(value?.alertRules?.map(({ name: name2 = "", signal = "" }) => [name2, signal])), [value]);
}
var AlertHelp = ({ rule, signal, class: style = "help" }) => a(ManualLink, { class: style, to: alertTopic(rule, signal), "aria-label": text.help.about(rule) });
var AlertHelpButton = ({ rule }) => a(AlertHelp, { class: "button", rule, signal: useSignals().get(rule) });

// src/act/receiver.tsx
var t43 = text2.receivers;
var STORED_TOKEN = {
  fields: (token) => [
    { name: "bearerToken", label: t43.token, kind: "secret", placeholder: text2.editing.withheld, value: token ?? "" },
    { name: "removesToken", label: t43.removeToken, kind: "check", value: token === "" ? "true" : "" }
  ],
  read: ({ bearerToken, removesToken }) => bearerToken || (removesToken ? "" : void 0)
};
function fieldsFor(receiver) {
  const kindOf = (values) => receiver?.kind ?? values.kind ?? "";
  const isMail = (values) => kindOf(values) === "mail";
  return {
    url: { required: !receiver, hintFor: (values) => t43.urlHints[kindOf(values)] },
    from: { when: isMail, required: true },
    to: { when: isMail, required: true },
    user: { when: isMail },
    password: { when: isMail },
    bearerToken: receiver && receiver.kind !== "mail" ? { control: STORED_TOKEN } : { when: (values) => !isMail(values) },
    caPem: { codec: FILE }
  };
}
var createReceiver = () => edit({ kind: "receiver", title: t43.add, verb: t43.create, adjust: fieldsFor() });
var changeReceiver = (receiver) => edit({ kind: "receiver", object: receiver, title: t43.change(receiver.name), adjust: fieldsFor(receiver), children: a("p", { children: t43.server(receiver.server) }) });
function deleteReceiver({ name: name2 }) {
  openDialog(
    a(ActionDialog, { title: t43.delete(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("receiver delete", [name2]), run: () => change("DELETE", urlPath`/v1/receivers/${name2}`), children: a("p", { children: t43.deleteEffect }) })
  );
}

// src/pages/alerts/receivers.tsx
var t44 = text2.receivers;
var Actions2 = ({ receiver }) => a("span", { class: "actions", children: [
  hasRole("operator", "cluster") && a("button", { type: "button", class: "small", onClick: () => testReceivers(receiver.name), children: t44.test }),
  !receiver.configured && a(AdminButton, { label: text2.vm.change, act: () => changeReceiver(receiver) }),
  !receiver.configured && a(AdminButton, { label: text2.form.delete, act: () => deleteReceiver(receiver), danger: true })
] });
var COLUMNS7 = [
  { id: "name", name: text2.columns.name, share: 1.2, sortKey: ({ name: name2 }) => name2, cell: ({ name: name2, configured }) => a($, { children: [
    name2,
    " ",
    configured && a("small", { children: t44.configured })
  ] }) },
  { id: "kind", name: t44.kind, wide: true, sortKey: ({ kind }) => kind, cell: ({ kind }) => t44.kinds[kind] ?? kind },
  { id: "target", name: t44.target, share: 2.6, wide: true, cell: ({ to, server }) => to ? a($, { children: [
    to.join(", "),
    " ",
    a("small", { children: server })
  ] }) : server },
  { id: "severity", name: t44.minSeverity, share: 1.2, wide: true, cell: ({ minSeverity }) => a(State, { state: minSeverity }) },
  { id: "actions", name: text2.operations.actions, share: 1.8, cell: (receiver) => a(Actions2, { receiver }) }
];
function Receivers() {
  const { value } = useFetch("/v1/receivers?page.pageSize=1000", { kinds: ["receiver"] });
  const id2 = ({ name: name2, configured }) => configured ? `${name2} configured` : name2;
  return a("section", { class: "annotated", children: [
    a("header", { children: [
      a("h2", { children: t44.title }),
      a(AdminButton, { label: t44.add, act: createReceiver })
    ] }),
    a(Table, { secondary: true, wraps: true, name: t44.title, columns: COLUMNS7, rows: value?.receivers ?? [], id: id2, empty: value && a("p", { children: t44.none }) })
  ] });
}

// src/pages/alerts/page.tsx
var t45 = text2.alerts;
var c = text2.columns;
function AlertSubject({ alert }) {
  const { of: of2, name: name2, project: project2, severity: severity2 } = alert;
  const pages3 = { project: urlPath`/projects/${name2}`, vm: urlPath`/vms/${project2}/${name2}`, "vm-group": urlPath`/groups/${project2}/${name2}`, host: urlPath`/hosts/${name2}`, node: "/settings/nodes", provider: urlPath`/providers/${name2}` };
  const address2 = pages3[of2 ?? ""];
  return a($, { children: [
    a(StateIcon, { state: severity2 }),
    " ",
    a("span", { class: "unseen", children: text2.states[severity2] }),
    address2 ? a("a", { href: address2, children: name2 }) : name2,
    a("small", { class: "slim", children: text2.states[alertState(alert)] ?? alertState(alert) })
  ] });
}
var SEVERITY_ORDER = { critical: 0, warning: 1, info: 2 };
var urgency = (alert) => `${alertState(alert)} ${SEVERITY_ORDER[alert.severity]}`;
var alertColumns = (signals) => [
  { id: "about", name: t45.about, share: 1.2, sortKey: ({ name: name2 = "" }) => name2, cell: (row) => a(AlertSubject, { alert: row }) },
  { id: "summary", name: t45.summary, share: 4.5, cell: (row) => a("span", { class: "reason", title: row.summary, children: withLinks(row.summary || row.rule) }) },
  { id: "state", name: c.state, share: 1.2, wide: true, sortKey: urgency, cell: (row) => a(State, { state: alertState(row) }) },
  { id: "since", name: t45.since, share: 0.9, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => a(Time, { at: beganAt }) },
  { id: "help", name: text2.help.label, share: 0.6, cell: ({ rule }) => a(AlertHelp, { rule, signal: signals.get(rule) }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.5,
    cell: (row) => row.state !== "resolved" && hasRole("operator", "cluster") && a("span", { class: "actions", children: [
      !row.acknowledgedBy && row.state === "firing" && a("button", { type: "button", class: "small", onClick: () => acknowledge(row), children: t45.acknowledge }),
      !row.silence && a("button", { type: "button", class: "small wide", onClick: () => silence(row), children: t45.silence })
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
  const selected = selector2(parts, NAMES, all, rows);
  const clusterWide = seesCluster();
  const signals = useSignals();
  const columns7 = A(() => alertColumns(signals), [signals]);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.alerts ?? "",
        actions: hasRole("operator", "cluster") && a($, { children: [
          a("button", { type: "button", onClick: () => testReceivers(), children: t45.testReceivers }),
          a("button", { type: "button", onClick: () => silence(), children: t45.silence })
        ] })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t45.filter }),
      selected !== void 0 && a(Command, { line: novacron("alert list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.alerts ?? "", columns: columns7, rows, id: alertId, order: "state", tall: true, wraps: true, empty: a("p", { children: all.length ? text2.vms.none : alerts.complete ? t45.none : text2.vms.loading }) }),
    clusterWide && a(Silences, {}),
    clusterWide && a(Receivers, {}),
    clusterWide && a(Rules, {})
  ] });
}
var SILENCES = [
  { id: "name", name: c.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "of", name: t45.about, share: 1.5, cell: ({ rule, of: of2, project: project2 }) => [rule, of2, project2].filter(Boolean).join(" · ") || t45.everything },
  { id: "reason", name: t45.reason, share: 2, cell: ({ reason: reason2 }) => a("span", { class: "reason", children: reason2 }) },
  { id: "author", name: t45.author, wide: true, cell: ({ author }) => author },
  { id: "until", name: t45.until, cell: ({ until: until2 }) => a(Time, { at: until2 }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => hasRole("operator", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => changeSilence(row), children: text2.vm.change }),
      a("button", { type: "button", class: "small", onClick: () => deleteSilence(row), children: t45.endSilence })
    ] })
  }
];
function Silences() {
  const rows = useFetch("/v1/silences?page.pageSize=1000", { kinds: ["silence"] }).value?.silences ?? [];
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: t45.silences }),
    a(Table, { secondary: true, wraps: true, name: t45.silences, columns: SILENCES, rows, id: ({ name: name2 = "" }) => name2 })
  ] });
}
var condition = ({ signal, test: test2, value, withinMs }) => `${signal} ${t45.tests[test2 ?? ""]?.(value ?? "0", formatDuration(Number(withinMs ?? 0))) ?? test2}`;
var RULES = [
  { id: "name", name: t45.rule, share: 1.4, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "condition", name: t45.condition, share: 2.6, wide: true, cell: (row) => a("span", { class: "reason", children: condition(row) }) },
  { id: "for", name: t45.lasts, share: 0.8, wide: true, cell: ({ forMs }) => Number(forMs ?? 0) ? formatDuration(Number(forMs)) : "" },
  { id: "labels", name: c.labels, wide: true, cell: ({ labels, project: project2 }) => a($, { children: [
    project2,
    " ",
    a(Labels, { labels })
  ] }) },
  { id: "severity", name: t45.severity, share: 1, wide: true, sortKey: ({ severity: severity2 }) => SEVERITY_ORDER[severity2 || "warning"], cell: ({ severity: severity2 }) => a(State, { state: severity2 || "warning" }) },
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
      a("h2", { children: t45.rules }),
      hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setRule(), children: t45.newRule })
    ] }),
    a(Table, { secondary: true, wraps: true, name: t45.rules, columns: RULES, rows, id: ({ name: name2 = "" }) => name2 })
  ] });
}

// src/act/restore.tsx
var t46 = text2.restore;
var ORIGINAL = "*";
function restore(which) {
  const open3 = async () => {
    const chosen = await get(backupPath(which));
    const all = await readAll(listPath(chosen.project ?? "", "backups", `vm_id=${chosen.vmId} AND state=complete`), "backups");
    const backups = [chosen, ...all.filter(({ id: id2 }) => id2 !== chosen.id)].sort((a6, b) => takenMs(a6) - takenMs(b));
    openDialog(a(Restore, { backups, first: chosen }));
  };
  reportFailure(open3());
}
var takenMs = ({ takenAt = "" }) => Date.parse(takenAt);
var format = (backup, options) => new Date(takenMs(backup)).toLocaleString(void 0, options);
var dayOf = (backup) => format(backup, { dateStyle: "long" });
var namesIn = (project2) => vms2.list().filter((vm) => vm.project === project2).map(({ name: name2 = "" }) => name2).sort();
var asOptions = (names) => names.map((name2 = "") => [name2, name2]);
function freeName(project2, name2) {
  const taken2 = new Set(namesIn(project2));
  let free = name2;
  for (let attempt = 1; taken2.has(free); attempt++) free = `${name2}-restored${attempt > 1 ? `-${attempt}` : ""}`;
  return free;
}
function fieldsOf2(target, { project: project2, spec, disks: disks2 = [] }, vm, newName, networks2 = []) {
  if (target === "inPlace") return [];
  if (target === "newVm") {
    const options = [["", t46.noNetwork], [ORIGINAL, t46.originalNetworks], ...asOptions(networks2.map(({ name: name2 }) => name2))];
    const network = { name: "network", label: t46.network, hint: t46.networkHint, kind: "select", options, path: "onNetwork" };
    return [{ name: "name", label: text2.columns.name, required: true, value: newName, path: "newVm.name" }, ...spec?.nics ? [network] : []];
  }
  const names = namesIn(project2);
  return [
    { name: "vm", label: t46.attachTo, kind: "select", options: asOptions(names), value: names.includes(vm) ? vm : names[0] },
    { name: "disk", label: t46.disks, kind: "select", options: [["", t46.allDisks], ...asOptions(disks2.map(({ name: name2 }) => name2))], path: "disks" }
  ];
}
function encode(target, { name: name2, network, vm, disk: disk2 }, project2) {
  if (target === "inPlace") return [{ inPlace: true }, { "in-place": true }];
  if (target === "attach") return [{ attach: { vm, disks: disk2 ? [disk2] : [], preferWritable: true } }, { "attach-to": vm, disk: disk2 }];
  if (network && network !== ORIGINAL) return [{ newVm: { name: name2, project: project2, onNetwork: network } }, { name: name2, "to-project": project2, nic: network }];
  const newVm = { name: name2, network: network === ORIGINAL };
  return [{ newVm: { ...newVm, project: project2 } }, { ...newVm, "to-project": project2 }];
}
function Restore({ backups, first }) {
  const vm = vms2.get(first.vmId ?? "")?.name ?? first.vm ?? "";
  const [project2, setProject] = s(first.project ?? "");
  const otherProject = project2 === first.project ? void 0 : project2;
  const newName = A(() => freeName(project2, vm), [project2]);
  const [backup, choose] = s(first);
  const [wantedStore, setStore] = s("");
  const [target, setTarget] = s(hasGrant() ? "inPlace" : "newVm");
  const networks2 = useNetworks(project2);
  const stores3 = (backup.copies ?? []).filter(({ state: state3 }) => state3 === "complete").map(({ store: store2 }) => store2);
  const store = stores3.includes(wantedStore) ? wantedStore : "";
  const targets2 = hasGrant() ? ["inPlace"] : backup.vmExists ? ["newVm", "inPlace", "attach"] : namesIn(backup.project).length ? ["newVm", "attach"] : ["newVm"];
  return a(
    ActionDialog,
    {
      title: t46.title(vm),
      verb: t46.verb,
      large: true,
      danger: target === "inPlace",
      confirm: target === "inPlace" ? vm : void 0,
      fields: fieldsOf2(target, backup, vm, newName, networks2),
      command: (values) => novacron("backup restore", [backup.id], { project: inProject(backup.project), from: store, ...encode(target, values, otherProject)[1] }),
      run: (values) => begin(t46.verb, vm, `${backupPath(backup)}:restore`, { store, ...encode(target, values, otherProject)[0] }),
      children: [
        a(When, { backups, chosen: backup, choose, children: a(Field, { name: "store", label: t46.from, kind: "select", options: stores3.length > 1 ? [["", t46.anyStore], ...asOptions(stores3)] : [["", stores3[0] ?? ""]], current: store, onChange: setStore }) }),
        a("fieldset", { class: "targets", children: [
          a("legend", { children: t46.to }),
          targets2.map((id2) => a(TargetOption, { target: id2, checked: id2 === target, choose: setTarget }, id2))
        ] }),
        target === "newVm" && hasRole("operator", "cluster") && a(ProjectChoice, { current: project2, choose: setProject })
      ]
    }
  );
}
function ProjectChoice({ current, choose }) {
  const names = useProjects()?.map(({ name: name2 }) => name2) ?? [];
  return a("div", { class: "fields", children: a(Field, { name: "project", label: text2.columns.project, kind: "select", options: asOptions(names), current, onChange: choose }) });
}
function timeOption(backup) {
  const [time, result] = [format(backup, { timeStyle: "medium" }), backup.test?.result];
  return [backup.id ?? "", result === "passed" ? t46.booted(time) : result === "failed" ? t46.notBooted(time) : time];
}
function When({ backups, chosen, choose, children }) {
  const days = groupBy(backups, dayOf);
  const isThisYear = (backup) => new Date(takenMs(backup)).getFullYear() === (/* @__PURE__ */ new Date()).getFullYear();
  const newest = [...days].map(([day2, same]) => ({ day: day2, backup: same.at(-1) ?? chosen }));
  return a("fieldset", { class: "when", children: [
    a("legend", { children: t46.when }),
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
          label: t46.at(dayOf(chosen)),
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
  const [label3, effect] = t46.targets[target];
  return a("div", { class: "field check", children: [
    a("input", { id: id2, type: "radio", name: "target", checked, "aria-describedby": `${id2}-hint`, onChange: () => choose(target) }),
    a("label", { for: id2, children: label3 }),
    a("p", { class: "hint", id: `${id2}-hint`, children: effect })
  ] });
}

// src/pages/files/place.ts
var query = ({ path: path15, filesystem }) => `?path=${encodeURIComponent(path15)}${filesystem && `&filesystem=${encodeURIComponent(filesystem)}`}`;
var rootOf = (backup, filesystem = "") => ({ backup, path: "/", filesystem });
var partsOf = ({ path: path15 }) => path15.split("/").filter(Boolean);
var withParts = (place3, parts) => ({ ...place3, path: `/${parts.join("/")}` });
var pageOf = (place3) => urlPath`/backups/files/${place3.backup.project}/${place3.backup.id}` + query(place3);
var requestFor = (verb2, place3) => ({ method: "GET", path: urlPath`/v1/projects/${place3.backup.project}/backups/${place3.backup.id}:${verb2}` + query(place3) });
var commandFor = (verb2, { backup, path: path15, filesystem }, ...more) => novacron(`backup ${verb2}`, [`${backup.id}:${path15}`, ...more], { project: inProject(backup.project), filesystem });
var printable = (text3 = "") => text3.replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, "�");

// src/pages/backups/list.tsx
var t47 = text2.backups;
var a2 = text2.backupActions;
var STATE_SIGNS = { uploading: "underway", complete: "done", damaged: "critical", missing: "critical" };
var TEST_SIGNS = { running: "underway", passed: "done", failed: "failed", inconclusive: "warning" };
function BackupState({ backup: { state: state3 = "failed", protected: isProtected } }) {
  return state3 === "complete" && isProtected ? a(State, { state: "cordoned", word: t47.protected }) : a(State, { state: STATE_SIGNS[state3] ?? state3, word: state3 });
}
function Copies({ backup: { copies = [], failure } }) {
  const stores3 = copies.map(({ store, state: state3 }) => state3 === "complete" || copies.length === 1 ? store : `${store} (${state3})`).join(", ");
  const shown2 = failure ? formatMessage(failure) : stores3;
  return a("span", { title: shown2, children: shown2 });
}
var Test = ({ backup: { test: test2 } }) => test2 ? a("span", { title: formatMessage(test2.message), children: a(State, { state: TEST_SIGNS[test2.result ?? ""], word: test2.result }) }) : null;
function Actions3({ backup }) {
  const button3 = (label3, act, style = "") => a("button", { type: "button", class: `small ${style}`, onClick: () => act(backup), children: label3 });
  const isComplete = backup.state === "complete";
  if (!hasRole("operator")) return isComplete && backup.vmExists && may("restore") ? button3(text2.restore.verb, restore) : null;
  return a("span", { class: "actions", children: [
    isComplete && button3(text2.restore.verb, restore),
    isComplete && button3(text2.files.browse, () => navigate(pageOf(rootOf(backup)))),
    isComplete && button3(a2.test, testBackup, "wide"),
    (isComplete || backup.protected) && button3(backup.protected ? a2.unprotect : a2.protect, toggleProtection, "wide"),
    !backup.protected && backup.state !== "uploading" && backup.state !== "deleting" && button3(text2.form.delete, deleteBackup, "danger-text")
  ] });
}
var taken = { id: "taken", name: t47.taken, sortKey: ({ takenAt = "" }) => takenAt, cell: ({ takenAt }) => a(Time, { at: takenAt }) };
var state2 = { id: "state", name: text2.columns.state, share: 1.6, cell: (row) => a(BackupState, { backup: row }) };
var stores2 = { id: "stores", name: t47.parts.stores, wide: true, share: 1.2, cell: (row) => a(Copies, { backup: row }) };
var test = { id: "test", name: t47.test, share: 1.2, wide: true, cell: (row) => a(Test, { backup: row }) };
var actions = { id: "actions", name: text2.operations.actions, share: 3.8, cell: (row) => a(Actions3, { backup: row }) };
var OF_ONE_VM = [
  taken,
  state2,
  { id: "policy", name: t47.policy, wide: true, share: 0.8, cell: ({ policy }) => policy || t47.byHand },
  stores2,
  { id: "added", name: t47.added, number: true, wide: true, share: 0.8, sortKey: ({ addedBytes = 0 }) => Number(addedBytes), cell: ({ addedBytes }) => addedBytes && bytes(addedBytes) },
  { id: "frozen", name: text2.snapshots.frozen, share: 1.2, wide: true, cell: ({ state: state3, frozen }) => state3 === "complete" && (frozen ? text2.snapshots.isFrozen : t47.notFrozen) },
  test,
  actions
];
var OF_MANY_VMS = [
  { id: "vm", name: t47.vm, share: 1.3, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
  { id: "project", name: text2.columns.project, wide: true, share: 0.8, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 },
  taken,
  { ...state2, wide: true },
  stores2,
  { id: "size", name: t47.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  test,
  actions
];
var BackupTable = ({ name: name2, backups, manyVms, empty }) => a(
  Table,
  {
    secondary: true,
    name: name2,
    columns: manyVms ? OF_MANY_VMS : OF_ONE_VM,
    rows: backups ?? [],
    id: ({ id: id2 = "" }) => id2,
    order: "-taken",
    rowLabel: ({ vm, takenAt = "" }) => `${vm} ${exactTime(takenAt)}`,
    empty: a("p", { children: backups ? empty : text2.vms.loading })
  }
);

// src/pages/backups/deleted.tsx
var t48 = text2.deletedVms;
var c2 = text2.columns;
var WITHOUT_VM = "vm_exists!=true";
var POLL_MS4 = 6e4;
var path5 = ({ project: project2, id: id2 }) => urlPath`/v1/projects/${project2}/deleted-vms/${id2}`;
function undelete(vm) {
  const { id: id2, project: project2, name: old = "" } = vm;
  const free = freeName(project2, old);
  const renamed = (name2) => name2 === old ? void 0 : name2;
  openDialog(
    a(
      ActionDialog,
      {
        title: t48.undeleteTitle(old),
        verb: t48.undelete,
        fields: [
          { name: "name", label: c2.name, required: true, value: free, hint: free === old ? void 0 : t48.nameTaken },
          { name: "stopped", label: text2.create.fields.stopped, kind: "check" }
        ],
        command: ({ name: name2, stopped: stopped2 }) => novacron("vm undelete", [id2], { project: inProject(project2), name: renamed(name2), stopped: stopped2 === "true" }),
        run: ({ name: name2, stopped: stopped2 }) => begin(t48.undelete, name2, `${path5(vm)}:undelete`, { name: renamed(name2), stopped: stopped2 === "true" }),
        children: a("p", { children: t48.undeleteEffect })
      }
    )
  );
}
function purge(vm) {
  const { id: id2, project: project2, name: name2 = "", sizeMib } = vm;
  openDialog(
    a(ActionDialog, { title: t48.purgeTitle(name2), verb: t48.purge, danger: true, confirm: name2, command: () => novacron("vm purge", [id2], { project: inProject(project2) }), run: () => change("DELETE", path5(vm)), children: a("p", { children: t48.purgeEffect(mib(sizeMib)) }) })
  );
}
var COLUMNS8 = [
  { id: "name", name: c2.name, share: 1.4, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "project", name: c2.project, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "deleted", name: t48.deleted, sortKey: ({ deletedAt = "" }) => deletedAt, cell: ({ deletedAt }) => a(Time, { at: deletedAt }) },
  { id: "kept", name: t48.keptFor, wide: true, cell: ({ foundRunning, onHold, expiresInSeconds = 0 }) => foundRunning ? t48.foundRunning : onHold ? t48.onHold : formatDuration(Number(expiresInSeconds) * 1e3) },
  { id: "size", name: text2.backups.size, number: true, wide: true, share: 0.7, sortKey: ({ sizeMib = 0 }) => Number(sizeMib), cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "snapshots", name: text2.snapshots.title, number: true, wide: true, share: 0.8, cell: ({ snapshots: snapshots2 = 0 }) => snapshots2 },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.4,
    cell: (row) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => undelete(row), children: t48.undelete }),
      a("button", { type: "button", class: "small danger-text", onClick: () => purge(row), children: t48.purge })
    ] })
  }
];
function Deleted() {
  const filter = useQuery("q");
  const parts = parse(filter);
  const matches2 = (vm, project2) => matchesFilter(parts, { words: `${vm} ${project2}`, fields: { vm, project: project2 } });
  const kept = useList(listPath("-", "deleted-vms"), "deletedVms", ["deleted vm"], POLL_MS4)?.filter(({ name: name2, project: project2 }) => matches2(name2, project2));
  const all = useBackups("-", WITHOUT_VM);
  const backups = A(() => all?.filter(({ vm, project: project2 }) => matches2(vm, project2)), [all, filter]);
  return a($, { children: [
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a("section", { children: [
      a("h2", { children: t48.kept }),
      a("p", { class: "hint", children: t48.keptHint }),
      a(Table, { secondary: true, name: t48.kept, columns: COLUMNS8, rows: kept ?? [], id: ({ id: id2 = "" }) => id2, order: "-deleted", empty: a("p", { children: !kept ? text2.vms.loading : filter ? text2.vms.none : t48.none }) }),
      !filter && a(Command, { line: novacron(allProjects("vm list"), [], { deleted: true }) })
    ] }),
    a("section", { children: [
      a("h2", { children: t48.backups }),
      a(BackupTable, { manyVms: true, name: t48.backups, backups, empty: filter ? text2.vms.none : t48.noBackups }),
      !filter && a(Command, { line: novacron(allProjects("backup list"), [], { selector: WITHOUT_VM }) })
    ] })
  ] });
}
var DeletedVmsPage = () => a($, { children: [
  a(Heading, { title: text2.vms.deleted, within: [text2.pages.vms ?? "", "/vms"] }),
  a(Deleted, {})
] });

// src/act/backup-policy.tsx
var t49 = text2.backupPolicies;
var path6 = (name2) => urlPath`/v1/backup-policies/${name2}`;
var PERIODS = Object.keys(t49.keep);
var interval = (seconds4 = 0) => seconds4 ? durationInput(seconds4 * 1e3) : "";
var OF_REPLICAS = ["name", "project", "labels", "everySeconds", "paused", "maxAgeSeconds", "bandwidthMibPerSecond"];
function setReplicaPolicy(policy) {
  edit({
    kind: "backup-policy",
    object: policy,
    title: policy ? t49.change(policy.name ?? "") : text2.replicas.addPolicy,
    only: (path15) => OF_REPLICAS.includes(path15) && (path15 !== "paused" || policy !== void 0),
    adjust: { everySeconds: { required: true }, maxAgeSeconds: { label: text2.replicas.maxAge, hint: text2.replicas.maxAgeHint } },
    initial: { everySeconds: "1m" },
    fixed: { replica: true },
    children: a("p", { children: text2.replicas.policyEffect })
  });
}
function setPolicy({ stores: stores3 = [] }, policy) {
  if (policy?.replica) return setReplicaPolicy(policy);
  edit({
    kind: "backup-policy",
    object: policy,
    title: policy ? t49.change(policy.name ?? "") : t49.add,
    only: (path15) => path15 !== "replica" && (path15 !== "paused" || policy !== void 0),
    adjust: { everySeconds: { required: true } },
    initial: { store: stores3[0]?.name ?? "", everySeconds: "1d", timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone },
    children: a("p", { children: policy ? t49.changeEffect : t49.addEffect })
  });
}
function deletePolicy({ name: name2 = "", replica }) {
  openDialog(
    a(ActionDialog, { title: t49.deleteTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("backup-policy delete", [name2]), run: () => change("DELETE", path6(name2)), children: a("p", { children: replica ? text2.replicas.deleteEffect : t49.deleteEffect }) })
  );
}

// src/pages/backups/policies.tsx
var t50 = text2.backupPolicies;
var TITLE4 = text2.backups.parts.policies;
var titled2 = (parts) => {
  const joined2 = parts.filter(Boolean).join(", ");
  return a("span", { title: joined2, children: joined2 });
};
var columns2 = (setup) => [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "applies", name: text2.policies.applies, share: 1.6, wide: true, cell: ({ project: project2, labels }) => a($, { children: [
    project2 || !labels && text2.policies.all,
    " ",
    a(Labels, { labels })
  ] }) },
  { id: "vms", name: text2.backups.parts.vms, number: true, share: 0.5, wide: true, sortKey: ({ vms: vms3 = 0 }) => Number(vms3), cell: ({ vms: vms3 }) => count(vms3) },
  { id: "target", name: t50.target, share: 1.2, cell: ({ store, copyTo, replica }) => titled2([store || (replica ? text2.replicas.one : text2.snapshots.title).toLowerCase(), copyTo]) },
  { id: "schedule", name: t50.schedule, share: 1.6, wide: true, cell: ({ paused, everySeconds, hours }) => titled2([paused && t50.paused, t50.everyShort(interval(everySeconds)), hours]) },
  { id: "keep", name: t50.keeps, share: 2, wide: true, cell: ({ keep: keep2 = {}, replica }) => !replica && titled2(PERIODS.map((period) => keep2[period] && `${keep2[period]} ${t50.keep[period].toLowerCase()}`)) },
  { id: "tested", name: t50.tested, share: 0.8, wide: true, cell: ({ store, testEverySeconds }) => testEverySeconds ? t50.everyShort(interval(testEverySeconds)) : store && text2.backups.never },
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
      a(AdminButton, { label: t50.add, act: () => setPolicy(setup) }),
      a(AdminButton, { label: text2.replicas.addPolicy, act: () => setReplicaPolicy() })
    ] })
  ] }),
  a(Table, { name: TITLE4, columns: columns2(setup), rows: setup.policies ?? [], id: ({ name: name2 = "" }) => name2, order: "name", empty: a("p", { children: setup.policies ? t50.none : text2.vms.loading }) }),
  a(Command, { line: novacron("backup-policy list") })
] });

// src/pages/backups/replicas.tsx
var t51 = text2.replicas;
var c3 = text2.columns;
var POLL_MS5 = 1e4;
var ICONS2 = { ok: "done", copying: "underway", overdue: "warning", blocked: "warning", unsupported: "failed", waiting: "critical" };
var page2 = ({ project: project2, vm }) => urlPath`/vms/${project2}/${vm}`;
var path7 = ({ project: project2, vm }) => urlPath`/v1/projects/${project2}/vms/${vm}/replica`;
var seconds = (value = 0) => Number(value) < 60 ? `${value} s` : formatDuration(1e3 * Number(value));
var age = ({ ageSeconds }) => ageSeconds !== void 0 && seconds(ageSeconds);
var status = ({ state: state3 }) => a(State, { state: ICONS2[state3], word: state3 });
var useReplicas = (project2, filter) => useList(listPath(project2, "replicas", filter), "replicas", ["replica", "backup policy", "host"], POLL_MS5);
function update3(replica) {
  const follow4 = ({ revision }) => followObject(t51.updating(replica.vm ?? ""), path7(replica), page2(replica), ({ updatedRevision, state: state3, message }) => {
    if (Number(updatedRevision) > Number(revision)) return {};
    return state3 === "waiting" || state3 === "unsupported" ? { failure: message || state3 } : { progress: message || t51.copying };
  });
  change("POST", `${path7(replica)}:update`).then(follow4, showError);
}
function accept(replica) {
  const { project: project2, vm = "", host = "", ageSeconds } = replica;
  const id2 = vms2.list().find((row) => row.project === project2 && row.name === vm)?.id ?? vm;
  openDialog(
    a(ActionDialog, { title: t51.acceptTitle(vm), verb: t51.accept, danger: true, confirm: vm, command: () => novacron("replica accept", [vm], { project: inProject(project2) }), run: () => change("POST", `${path7({ ...replica, vm: id2 })}:accept`), children: [
      replica.message && a("p", { class: "message", children: withLinks(reason(replica.message)) }),
      a("p", { children: t51.acceptEffect(host, seconds(ageSeconds)) })
    ] })
  );
}
function Action({ of: of2 }) {
  const waits = of2.state === "waiting";
  if (!hasRole("operator") || of2.state === "unsupported" || !(waits ? of2.host : of2.policy)) return null;
  return a("button", { type: "button", class: "small", onClick: () => waits ? accept(of2) : update3(of2), children: waits ? t51.accept : t51.update });
}
function VmReplica({ vm }) {
  const replica = useReplicas(vm.project, `vm=${vm.name}`)?.[0];
  if (!replica) return null;
  const { message, host, updatingHost, policy, maxAgeSeconds, sentBytes, failedOverAt, lostSeconds, rescueHost } = replica;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t51.one }),
      a(ActionGroup, { children: a(Action, { of: replica }) })
    ] }),
    message && a("p", { class: replica.state === "copying" ? "hint" : "message", children: reason(message) }),
    a(
      Facts,
      {
        of: [
          [c3.state, status(replica)],
          [t51.age, age(replica)],
          [t51.maxAge, maxAgeSeconds && seconds(maxAgeSeconds)],
          [c3.host, host && a(HostName, { name: host })],
          [t51.copiedTo, updatingHost && updatingHost !== host && a(HostName, { name: updatingHost })],
          [text2.backups.policy, policy],
          [t51.sent, sentBytes && bytes(sentBytes)],
          [t51.failover, failedOverAt && a($, { children: [
            a(Time, { at: failedOverAt }),
            ", ",
            t51.lost(seconds(lostSeconds))
          ] })],
          [t51.newer, rescueHost && t51.rescue(rescueHost)]
        ]
      }
    )
  ] });
}
var COLUMNS9 = [
  { id: "name", name: c3.name, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => a("a", { href: page2(row), children: row.vm }) },
  { id: "project", name: c3.project, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "state", name: c3.state, share: 2, sortKey: ({ state: state3 }) => state3, cell: (row) => a("span", { title: row.message, children: [
    status(row),
    " ",
    a("span", { class: "reason wide", children: reason(row.message) })
  ] }) },
  { id: "age", name: t51.age, number: true, descending: true, sortKey: ({ ageSeconds }) => Number(ageSeconds ?? Infinity), cell: age },
  { id: "host", name: c3.host, share: 1.3, wide: true, sortKey: ({ host = "" }) => host, cell: ({ host }) => host && a(HostName, { name: host }) },
  { id: "policy", name: text2.backups.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy },
  { id: "actions", name: text2.operations.actions, share: 1.4, wide: true, cell: (row) => a(Action, { of: row }) }
];
function Replicas() {
  const rows = useReplicas("-");
  return a("section", { children: [
    a("p", { class: "hint lead", children: t51.what }),
    a(Table, { name: text2.backups.parts.replicas, columns: COLUMNS9, rows: rows ?? [], id: page2, order: "name", empty: a("p", { children: rows ? t51.none : text2.vms.loading }) }),
    a(Command, { line: novacron(allProjects("replica list")) })
  ] });
}

// src/act/operation.tsx
var t52 = text2.operations;
var send4 = (action2, operation) => change("POST", urlPath`/v1/operations/${operation.id}` + `:${action2}`);
async function retry(...operations2) {
  try {
    for (const operation of operations2) await send4("retry", operation);
    showNotice(t52.retried);
  } catch (error) {
    showNotice(error.message);
  }
}
var resume2 = (operation) => void send4("resume", operation).then(() => showNotice(t52.retried), (error) => showNotice(error.message));
function cancel(operation) {
  openDialog(
    a(ActionDialog, { title: t52.cancelTitle(operationName(operation)), verb: t52.cancelVerb, dismiss: t52.letRun, command: () => novacron("operation cancel", [operation.id]), run: () => send4("cancel", operation), children: a("p", { children: operation.kind === "maintain" ? text2.maintenance.cancelEffect : t52.cancelEffect }) })
  );
}
function abandon(operation) {
  openDialog(
    a(ActionDialog, { title: t52.abandonTitle(operationName(operation)), verb: t52.abandon, danger: true, command: () => novacron("operation abandon", [operation.id]), run: () => send4("abandon", operation), children: a("p", { children: t52.abandonEffect }) })
  );
}

// src/pages/operations/actions.tsx
var t53 = text.operations;
function OperationActions({ operation, small }) {
  const stuck = operation.status === "stuck";
  if (!maySteer(operation) || operation.done && !stuck) return null;
  const givesUp = stuck && !isClusterWide(operation);
  const style = small ? "small" : "";
  return a("span", { class: "actions", children: [
    canRetry(operation) && a($, { children: [
      a("button", { type: "button", class: style, onClick: () => void retry(operation), children: t53.retry }),
      !small && a("button", { type: "button", class: style, onClick: () => resume2(operation), children: t53.resume })
    ] }),
    givesUp && a("button", { type: "button", class: `danger-text ${style}`, onClick: () => abandon(operation), children: t53.abandon }),
    !givesUp && operation.status !== "unwinding" && a("button", { type: "button", class: style, onClick: () => cancel(operation), children: t53.cancel })
  ] });
}

// src/pages/operations/page.tsx
var t54 = text.operations;
var STATES = ["underway", "queued", "stuck", "unwinding", "done", "rolled_back"];
var took = ({ createdAt = "", endedAt }) => endedAt ? Date.parse(endedAt) - Date.parse(createdAt) : 0;
var COLUMNS10 = [
  { id: "kind", name: t54.kind, sortKey: ({ kind = "" }) => kind, cell: (row) => a("a", { href: urlPath`/operations/${row.id}`, children: kindName(row) }) },
  { id: "of", name: t54.of, share: 1.6, sortKey: ({ vm, host, store }) => vm || host || store || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, share: 1.2, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  {
    id: "message",
    name: t54.message,
    share: 2.4,
    wide: true,
    cell: (row) => a("span", { class: "reason", title: row.message, children: row.message || a(Progress, { operation: row }) })
  },
  { id: "created", name: t54.asked, share: 0.9, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => a(Time, { at: createdAt }) },
  { id: "took", name: t54.took, share: 0.7, number: true, wide: true, sortKey: took, cell: (row) => row.endedAt ? formatDuration(took(row)) : "" },
  { id: "actions", name: t54.actions, share: 1.4, wide: true, cell: (row) => a(OperationActions, { operation: row, small: true }) }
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
  const selected = selector2(parts, NAMES2, all, rows);
  const choices3 = STATES.map((value) => ({ value, part: matching4.filter((row) => operationState(row) === value).length })).filter(({ part, value }) => part || value === state3).map(({ value, part }) => ({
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
      a(Filter, { label: t54.filter }),
      a(Choices, { name: text.columns.state, current: state3, choices: choices3, choose: (value) => setQuery({ q: toggle2(filter, "state", value) }) }),
      selected !== void 0 && a(Command, { line: novacron("operation list", [], { selector: selected }) })
    ] }),
    a(Table, { name: text.pages.operations ?? "", columns: COLUMNS10, rows, id: ({ id: id2 = "" }) => id2, order: "-created", empty: a("p", { children: operations.complete ? t54.none : text.vms.loading }), rowLabel: operationName }),
    seesCluster() && a(Queues, {})
  ] });
}
function Queues() {
  const queues = useFetch("/v1/queues", { pollMs: 5e3 }).value?.queues ?? [];
  return a("section", { children: [
    a("h2", { children: t54.queues }),
    a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t54.class }),
        a("th", { class: "number", children: t54.running }),
        a("th", { class: "number", children: t54.waiting }),
        a("th", { class: "number", children: t54.workers })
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
var t55 = text2.backups;
var SELECTOR = "kind=restore_backup";
function Restores() {
  const { value } = useFetch(`/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc&page.filter=${encodeURIComponent(SELECTOR)}`, { kinds: ["operation"] });
  return a($, { children: [
    a(Table, { name: t55.parts.restores, columns: COLUMNS10, rows: value?.operations ?? [], id: ({ id: id2 = "" }) => id2, order: "-created", rowLabel: operationName, empty: a("p", { children: value ? t55.noRestores : text2.vms.loading }) }),
    a(Command, { line: novacron("operation list", [], { selector: SELECTOR }) })
  ] });
}

// src/act/store.tsx
var t56 = text2.stores;
var path8 = (name2) => urlPath`/v1/stores/${name2}`;
var FIELDS2 = {
  "secret.accessKeyId": { kind: "text" },
  "secret.region": { kind: "text" },
  "secret.caPem": { codec: FILE },
  "secret.sshKey": { codec: FILE },
  "secret.sshHostKeys": { codec: FILE }
};
function checkRepetition(values) {
  if (values.again !== values["secret.password"]) throw ApiError.invalid("again", t56.differs);
}
function addStore() {
  edit({
    kind: "store",
    title: t56.add,
    verb: t56.add,
    adjust: { ...FIELDS2, "secret.password": { required: true }, again: { kind: "secret", required: true }, noClusterBackups: { kind: "check" } },
    check: checkRepetition,
    more: ({ noClusterBackups }) => ({ noClusterBackups: Boolean(noClusterBackups) }),
    children: a("p", { children: t56.addEffect })
  });
}
var changeStore = (store) => edit({ kind: "store", object: store, title: t56.changeTitle(store.name ?? ""), adjust: FIELDS2, children: a("p", { children: t56.changeEffect }) });
function acceptLoss({ name: name2 = "" }) {
  const words2 = text2.storeBackups;
  openDialog(
    a(ActionDialog, { title: words2.acceptTitle(name2), verb: words2.accept, danger: true, confirm: name2, command: () => novacron("store accept-loss", [name2]), run: () => change("POST", `${path8(name2)}:accept-loss`), children: a("p", { children: words2.acceptEffect }) })
  );
}
function assignBackups({ name: name2 = "" }, project2) {
  const words2 = text2.storeBackups;
  openDialog(
    a(
      ActionDialog,
      {
        title: words2.assignTitle(project2),
        verb: words2.assign(project2),
        danger: true,
        confirm: project2,
        command: () => novacron("store assign", [name2, project2]),
        run: () => change("POST", `${path8(name2)}:assign`, { toProject: project2 }),
        children: a("p", { children: words2.assignEffect(project2) })
      }
    )
  );
}
var needsConfirmation = ({ onHold, appendOnly, asOf }) => Boolean(onHold && !appendOnly && !asOf);
function confirmStore({ name: name2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t56.confirmTitle(name2), verb: t56.confirm, danger: true, confirm: name2, command: () => novacron("store confirm", [name2]), run: () => change("POST", `${path8(name2)}:confirm`), children: a("p", { children: t56.confirmEffect }) })
  );
}
var scanStore = ({ name: name2 }) => reportFailure(begin(t56.scan, name2, `${path8(name2)}:run`, { job: "scan" }));
var renewLocks = ({ name: name2 }) => reportFailure(begin(t56.renew, name2, `${path8(name2)}:run`, { job: "renew" }));
function checkStore({ name: name2 = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t56.checkTitle(name2),
        verb: t56.check,
        fields: [{ name: "readPercent", label: t56.readPercent, kind: "number", required: true, value: "10" }],
        command: ({ readPercent }) => novacron("store check", [name2], { read: `${readPercent}%` }),
        run: ({ readPercent }) => begin(t56.check, name2, `${path8(name2)}:run`, { job: "check", readPercent: Number(readPercent) }),
        children: a("p", { children: t56.checkEffect })
      }
    )
  );
}
function removeStore({ name: name2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t56.removeTitle(name2), verb: t56.remove, danger: true, confirm: name2, command: () => novacron("store delete", [name2]), run: () => change("DELETE", path8(name2)), children: a("p", { children: t56.removeEffect }) })
  );
}

// src/pages/backups/tasks.tsx
var t57 = text2.backupTasks;
var a3 = text2.backupActions;
var SHOWN = 3;
var button2 = (label3, act) => a("button", { type: "button", onClick: act, children: label3 });
var link = (label3, address2) => a("a", { class: "button", href: address2, children: label3 });
var isAdmin = () => hasRole("admin", "cluster");
var backupsOf = ({ project: project2, vm }) => urlPath`/vms/${project2}/${vm}/backups`;
var canBackUp = ({ policy }, { stores: stores3 }) => may("backup") && Boolean(policy || stores3?.length);
var noStore = (hasKey) => ({
  title: t57.noStore,
  level: "warning",
  effect: hasKey ? t57.noStoreEffect : `${t57.noStoreEffect} ${t57.noKey}`,
  actions: isAdmin() && (hasKey ? button2(text2.stores.add, addStore) : link(t57.openSecrets, "/settings/secrets"))
});
var noPolicy = (setup) => ({
  title: t57.noPolicy,
  level: "warning",
  effect: t57.noPolicyEffect,
  actions: isAdmin() && button2(text2.backupPolicies.add, () => setPolicy(setup))
});
var aboutStore = (store) => ({
  title: t57.store(store.name ?? ""),
  level: store.damagedBackups ? "critical" : "warning",
  effect: reason(store.problem),
  actions: a($, { children: [
    needsConfirmation(store) && isAdmin() && button2(text2.stores.confirm, () => confirmStore(store)),
    link(t57.showStores, "/backups/stores")
  ] })
});
function aboutVm(status2, setup, inTab = false) {
  const { project: project2, vm: name2 = "", state: state3 = "", policy, message } = status2;
  const vm = vms2.list().find((vm2) => vm2.name === name2 && vm2.project === project2);
  const isReadable = !vm?.rental;
  const policies2 = vm && isReadable && !policy ? adoptable(vm, setup.policies) : [];
  const remedies = a($, { children: [
    !inTab && isReadable && canBackUp(status2, setup) && button2(a3.backUpNow, () => backUp(status2, setup.stores)),
    policies2.length > 0 && button2(policies2.length === 1 ? a3.adopt(policies2[0]?.name ?? "") : a3.adoptAny, () => adopt(status2, policies2)),
    hasRole("operator") && button2(a3.exempt, () => exempt(status2))
  ] });
  return {
    title: t57.states[state3]?.(name2) ?? name2,
    level: state3 === "failed_test" || state3 === "missing" && policy ? "critical" : state3 === "missing" ? "warning" : "info",
    effect: reason(message),
    actions: state3 === "missing" ? may("backup") && remedies : !inTab && link(t57.showBackups, backupsOf(status2))
  };
}
function useTasks(statuses, setup) {
  const { stores: stores3, policies: policies2 } = setup;
  useRows(vms2);
  const key = useFetch(stores3?.length === 0 && isAdmin() ? "/v1/data-key" : void 0, { kinds: ["data key"] }).value;
  if (stores3?.length === 0) return [noStore(!key || Boolean(key.version))];
  const unsafe = statuses.filter(({ state: state3 }) => state3 === "missing" || state3 === "failed_test");
  unsafe.sort((first, second) => Number(!first.policy) - Number(!second.policy));
  return [
    ...(stores3 ?? []).filter(({ problem }) => problem).map(aboutStore),
    ...stores3 && policies2?.every(({ store }) => !store) ? [noPolicy(setup)] : [],
    ...unsafe.slice(0, SHOWN).map((status2) => aboutVm(status2, setup))
  ].slice(0, SHOWN);
}
var Tasks = ({ tasks, label: label3 = t57.label }) => tasks.length ? a("ul", { class: "problems", "aria-label": label3, children: tasks.map(({ title: title3, level, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
  a(StateIcon, { state: level }),
  a("div", { children: [
    a("h2", { children: title3 }),
    a("p", { children: effect })
  ] }),
  a(ActionGroup, { children: actions2 })
] }, title3)) }) : null;

// src/pages/backups/statuses.tsx
var t58 = text2.backups;
var SIGNS = { missing: "critical", failed_test: "failed", pending: "underway", exempt: "info" };
function Newest({ status: { state: state3 = "missing", newestAt, message } }) {
  const sign2 = SIGNS[state3];
  if (!sign2) return a(Time, { at: newestAt });
  return a("span", { class: `state ${appearance(sign2)[0]}`, title: reason(message), children: [
    a(StateIcon, { state: sign2 }),
    newestAt ? a(Time, { at: newestAt }) : t58.states[state3],
    newestAt && a("span", { class: "unseen", children: [
      ", ",
      t58.filters[state3]
    ] })
  ] });
}
function Marks({ days = [] }) {
  const label3 = [...groupBy(days, (mark) => mark)].map(([mark, same]) => t58.markCount(same.length, t58.marks[mark] ?? mark)).join(", ");
  return a("span", { class: "marks", role: "img", "aria-label": label3, title: label3, children: days.map((mark, day2) => a("i", { class: mark }, day2)) });
}
var columns3 = (setup) => [
  { id: "vm", name: t58.vm, share: 1.4, sortKey: ({ vm = "" }) => vm, cell: (row) => a("a", { href: backupsOf(row), children: row.vm }) },
  { id: "project", name: text2.columns.project, wide: true, share: 0.9, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "newest", name: t58.newest, share: 1.2, sortKey: ({ newestAt = "" }) => newestAt, cell: (row) => a(Newest, { status: row }) },
  { id: "policy", name: t58.policy, wide: true, sortKey: ({ policy = "" }) => policy, cell: ({ policy }) => policy || "–" },
  { id: "days", name: t58.days, wide: true, share: 1.4, cell: ({ days }) => a(Marks, { days }) },
  { id: "tested", name: t58.lastTested, wide: true, sortKey: ({ testedAt = "" }) => testedAt, cell: (row) => row.testedAt ? a(Time, { at: row.testedAt }) : isUntested(row) ? t58.never : "–" },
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
    const { vm, project: project2, policy, state: state3 } = row;
    return matchesFilter(parts, { words: [vm, project2, policy].join(" "), fields: { vm, project: project2, policy, state: state3, tested: isUntested(row) ? "never" : "" } });
  });
}
function FieldChoices({ statuses, name: name2, field, labels }) {
  const filter = useQuery("q");
  const current = parse(filter).find((part) => part.field === field && !part.not)?.values[0] ?? "";
  const choices3 = Object.entries(labels).map(([value, label3]) => ({ value, label: label3, found: matching(statuses, `${toggle2(filter, field, "")} ${field}:${value}`).length })).filter(({ value, found }) => found || value === current).map(({ value, label: label3, found }) => ({
    value,
    label: a($, { children: [
      SIGNS[value] ? a(State, { state: SIGNS[value], word: label3 }) : label3,
      " ",
      a("b", { children: count(found) })
    ] })
  }));
  return a(Choices, { name: name2, choices: choices3, current, choose: (value) => setQuery({ q: toggle2(filter, field, value) }) });
}
function Statuses({ statuses, setup }) {
  const filter = useQuery("q");
  const rows = A(() => matching(statuses, filter), [statuses, filter]);
  return a($, { children: [
    a("div", { class: "toolbar", children: [
      a(Filter, { label: text2.vms.filter }),
      a(FieldChoices, { statuses, name: text2.columns.state, field: "state", labels: t58.filters }),
      a(FieldChoices, { statuses, name: t58.lastTested, field: "tested", labels: { never: t58.untested } })
    ] }),
    a(Table, { name: t58.parts.vms, columns: columns3(setup), rows, id: ({ project: project2, vm }) => `${project2}/${vm}`, empty: a("p", { children: statuses.length ? text2.vms.none : t58.noVms }) }),
    rows.length > 0 && a("ul", { class: "marks key wide", children: Object.entries(t58.marks).map(([mark, label3]) => a("li", { children: [
      a("i", { class: mark }),
      " ",
      label3
    ] }, mark)) }),
    !filter && a(Command, { line: novacron(allProjects("backup status")) })
  ] });
}

// src/pages/backups/stores.tsx
var t59 = text2.stores;
var TITLE5 = text2.backups.parts.stores;
function StoreState({ store }) {
  if (needsConfirmation(store)) return a(State, { state: "on_hold" });
  if (store.problem) return a(State, { state: "warning", word: t59.problem });
  return store.job ? a(State, { state: "underway", word: t59.jobs[store.job] }) : a(State, { state: "ready", word: store.asOf ? t59.isReadOnly : store.appendOnly ? t59.isAppendOnly : void 0 });
}
function LastCheck({ store: { results = [] } }) {
  const result = results.find(({ job }) => job === "check");
  return !result ? a($, { children: text2.backups.never }) : result.failure ? a(State, { state: "failed" }) : a(Time, { at: result.endedAt });
}
var size2 = (value) => value === void 0 ? "–" : bytes(value);
var COLUMNS11 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "state", name: text2.columns.state, share: 1.2, cell: (row) => a(StoreState, { store: row }) },
  { id: "url", name: t59.url, share: 2.4, wide: true, cell: ({ url }) => a("span", { title: url, children: url }) },
  { id: "backups", name: text2.pages.backups ?? "", number: true, wide: true, share: 0.7, cell: ({ backups }) => count(backups) },
  { id: "used", name: t59.used, number: true, wide: true, share: 0.9, cell: ({ usedBytes }) => size2(usedBytes) },
  { id: "free", name: t59.free, number: true, wide: true, share: 0.9, cell: ({ freeBytes }) => size2(freeBytes) },
  { id: "checked", name: t59.checked, wide: true, share: 1.1, cell: (row) => a(LastCheck, { store: row }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 3.2,
    cell: (row) => a("span", { class: "actions", children: [
      needsConfirmation(row) && a(AdminButton, { label: t59.confirm, act: () => confirmStore(row) }),
      a(AdminButton, { label: text2.vm.change, act: () => changeStore(row) }),
      a(AdminButton, { label: t59.check, act: () => checkStore(row) }),
      a(AdminButton, { label: t59.scan, act: () => scanStore(row) }),
      a(AdminButton, { label: t59.remove, danger: true, act: () => removeStore(row) })
    ] })
  }
];
function StrayBackups({ store }) {
  const { name: name2 = "", missingBackups = 0, foreignBackups = {} } = store;
  const words2 = text2.storeBackups;
  return a($, { children: [
    Number(missingBackups) > 0 && !store.asOf && a("p", { class: "message below", children: [
      words2.missing(name2, Number(missingBackups)),
      " ",
      a(AdminButton, { label: words2.accept, danger: true, act: () => acceptLoss(store) })
    ] }),
    Object.entries(foreignBackups).map(([project2, backups]) => a("p", { class: "message fine below", children: [
      words2.foreign(name2, Number(backups), project2),
      " ",
      a(AdminButton, { label: words2.assign(project2), act: () => assignBackups(store, project2) })
    ] }, project2))
  ] });
}
function Versions({ store }) {
  const { name: name2 = "", asOf, objectLock, lockedUntil, lockGovernance } = store;
  const local = (time) => new Date(time).toLocaleString();
  return a($, { children: [
    asOf && a("p", { class: "message fine below", children: t59.readOnlyAsOf(name2, local(asOf)) }),
    objectLock && a("p", { class: "message fine below", children: [
      lockedUntil ? t59.lockedUntil(name2, local(lockedUntil)) : t59.notRenewed(name2),
      " ",
      lockGovernance && t59.governance,
      " ",
      a(AdminButton, { label: t59.renew, act: () => renewLocks(store) })
    ] })
  ] });
}
var Stores = ({ stores: stores3 }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: TITLE5 }),
    a(ActionGroup, { children: a(AdminButton, { label: t59.add, act: addStore }) })
  ] }),
  a(Table, { name: TITLE5, columns: COLUMNS11, rows: stores3 ?? [], id: ({ name: name2 = "" }) => name2, order: "name", empty: a("p", { children: stores3 ? t59.none : text2.vms.loading }) }),
  stores3?.filter(({ problem }) => problem).slice(SHOWN).map(({ name: name2, problem }) => a("p", { class: "message below", children: [
    name2,
    ": ",
    reason(problem)
  ] }, name2)),
  stores3?.map((store) => a(StrayBackups, { store }, store.name)),
  stores3?.map((store) => a(Versions, { store }, store.name)),
  a(Command, { line: novacron("store list") })
] });

// src/pages/backups/page.tsx
var t60 = text2.backups;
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
    a(Tabs, { label: TITLE6, base: "/backups", current: tab, tabs: tabs.map((id2) => [id2, t60.parts[id2]]) }),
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
  if (missing) return [t60.missing(missing), "critical"];
  if (failed) return [t60.failedTests(failed), "critical"];
  if (pending) return [t60.pending(pending), "underway"];
  return recent2 ? [t60.safe, "done"] : [t60.nothing];
}
function summary(statuses, { stores: stores3 = [] }) {
  const exempt2 = countIn(statuses, "exempt");
  const needed = statuses.length - exempt2;
  const parts = [
    needed && t60.recent(countIn(statuses, "recent", "failed_test"), needed),
    needed && t60.tested(statuses.filter(({ state: state3, testedAt }) => testedAt && state3 !== "exempt").length),
    exempt2 && t60.exempted(exempt2),
    stores3.length && t60.stored(bytes(stores3.reduce((sum2, { usedBytes = 0 }) => sum2 + Number(usedBytes), 0)), stores3.length),
    !seesCluster() && t60.managed
  ];
  return parts.filter(Boolean).join(" · ");
}

// src/chart/chart.tsx
var t61 = text2.charts;
var WIDTH = 600;
var HEIGHT = 64;
var shareOf = ({ from, until: until2 }, at) => (at - from) / Math.max(1, until2 - from);
var sumAt = (lines3, index) => lines3.reduce((sum2, { values }) => sum2 + (values[index] ?? 0), 0);
var highestAt = (lines3, index) => Math.max(...lines3.map(({ values }) => values[index] ?? 0));
var reading = ({ lines: lines3, layout, format: format2 }, index) => layout === "stacked" ? format2(sumAt(lines3, index)) : lines3.map(({ name: name2, values }) => `${format2(values[index] ?? 0)} ${name2}`.trim()).join(" · ");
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
  const { label: label3, lines: lines3, layout, format: format2, limit } = chart;
  const totals = period.times.map((_2, index2) => (layout === "separate" ? highestAt : sumAt)(lines3, index2));
  const most = Math.max(0, ...totals);
  const last = period.until - (period.times.at(-1) ?? 0) <= 3 * period.step ? totals.length - 1 : void 0;
  const index = cursor ?? last;
  const value = (value2 = 0) => index === void 0 ? "–" : format2(value2);
  return a("figcaption", { children: [
    a("span", { class: "label", children: label3 }),
    layout !== "separate" && a("b", { children: value(totals[index ?? 0]) }),
    limit ? a("small", { children: t61.of(format2(limit)) }) : null,
    lines3.map(({ name: name2, style, values }) => name2 && a("small", { class: `line-name ${style}`, children: [
      name2,
      " ",
      value(values[index ?? 0])
    ] }, name2)),
    a("small", { class: "most", children: most ? t61.highest(format2(most), clockTime(1e3 * (period.times[totals.indexOf(most)] ?? 0))) : "" })
  ] });
}
function Chart({ chart, period, cursor }) {
  const { lines: lines3, layout, format: format2, binary, limit = 0, topMin = 0 } = chart;
  const stacked = layout === "stacked" || layout === "added";
  const heights = lines3.map((line, count2) => stacked ? line.values.map((_2, index) => sumAt(lines3.slice(0, count2 + 1), index)) : line.values);
  const most = Math.max(topMin, ...heights.flat());
  const top = limit && most <= 1.05 * limit ? limit : roundUp(most, binary);
  const x = (index = 0) => (WIDTH * shareOf(period, period.times[index] ?? 0)).toFixed(1);
  const y2 = (value = 0) => (HEIGHT * (1 - value / top)).toFixed(1);
  const path15 = (values = [], run) => `M${run.map((index) => `${x(index)} ${y2(values[index])}`).join("L")}h0`;
  const parts = runs(period);
  const drawn = lines3.map(({ name: name2, style }, count2) => a("g", { class: style, children: [
    (stacked || !layout && !count2) && a("path", { class: "area", d: parts.map((run) => `${path15(heights[count2], run)}V${HEIGHT}H${x(run[0])}Z`).join("") }),
    a("path", { class: "line", d: parts.map((run) => path15(heights[count2], run)).join("") })
  ] }, name2));
  return a("figure", { class: `chart ${layout ?? ""}`, children: [
    a(Caption, { chart, period, cursor }),
    a("div", { class: "plot", "aria-hidden": "true", children: [
      a("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", children: [
        stacked ? drawn.reverse() : drawn,
        a("path", { class: "grid", d: `M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}` }),
        limit > 0 && top > limit && a("path", { class: "limit", d: `M0 ${y2(limit)}H${WIDTH}` }),
        cursor !== void 0 && a("path", { class: "cursor", d: `M${x(cursor)} 0V${HEIGHT}` })
      ] }),
      a("small", { children: format2(top) }),
      a("small", { children: format2(top / 2) })
    ] })
  ] });
}

// src/chart/outlook.tsx
var t62 = text2.forecast;
var WIDTH2 = 1e3;
var HEIGHT2 = 200;
var HEADROOM = 1.15;
var expected = (points = []) => points.map(({ at, expected: expected3 }) => ({ at, value: expected3 }));
function levelsOf(limit, limitLabel, values, format2) {
  const top = limit || Math.max(0, ...values.map(({ value = 0 }) => value));
  return top ? [{ value: top, label: limit ? limitLabel : format2(top), isLimit: limit > 0 }, { value: top / 2, label: format2(top / 2) }] : [];
}
function nearest(points, time, reach) {
  const distance = ({ at }) => Math.abs(Number(at) - time);
  return points.filter((point) => distance(point) <= reach).sort((a6, b) => distance(a6) - distance(b))[0];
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
        levels.map(({ value, label: label4, isLimit: isLimit2 }) => a("path", { class: isLimit2 ? "limit" : "grid", d: `M0 ${y2(value)}H${WIDTH2}` }, label4)),
        a("path", { class: "cursor", d: `M${x(now3)} 0V${HEIGHT2}M${x(pointed ?? now3)} 0V${HEIGHT2}` })
      ] }),
      levels.map(({ value, label: label4, isLimit: isLimit2 }) => a("span", { class: isLimit2 ? "limit" : "", style: { bottom: `${100 * value / top}%` }, children: label4 }, label4))
    ] }),
    a("div", { class: "time-axis", "aria-hidden": "true", children: [
      a("span", { children: formatTime(1e3 * from) }),
      a("b", { style: { left: `${marked}%`, translate: `${-marked}%` }, children: pointed === void 0 ? t62.now : formatTime(1e3 * pointed) }),
      share3(now3) < 0.85 && a("span", { class: share3(now3) > 0.6 ? "wide" : "", children: formatTime(1e3 * until2) })
    ] })
  ] });
}

// src/chart/forecast.tsx
var t63 = text2.forecast;
var DAY_S = 86400;
var POLL_MS6 = 3e5;
var SCARCE = 0.9;
var FORMATS = {
  cpus: (value) => t63.cpus(decimal(value)),
  memory: bytes,
  network: (value) => `${bytes(Math.round(value))}/s`
};
var availableOn = (at) => t63.later(new Date(1e3 * Number(at)).toLocaleDateString(void 0, { weekday: "long" }));
var hour = (at) => new Date(1e3 * at).toLocaleTimeString(void 0, { timeStyle: "short" });
function UsageForecast({ path: path15, command: command6, periods }) {
  const { value: forecast, error } = useFetch(`${path15}/forecast`, { pollMs: POLL_MS6, showsError: true });
  const [requested, resources = []] = [useQuery("resource"), forecast?.resources];
  const shown2 = resources.find(({ resource }) => resource === requested) ?? resources[0];
  const choices3 = resources.map(({ resource }) => ({ value: resource, label: text2.charts[resource] }));
  return a("section", { class: "use", children: [
    a("header", { children: [
      a("h2", { children: text2.charts.title }),
      periods,
      shown2 && a(Choices, { name: t63.resource, current: shown2.resource, choices: choices3, choose: (resource) => setQuery({ resource }) })
    ] }),
    !forecast && a("p", { class: "hint", children: error ? a(ErrorText, { error }) : text2.footer.connecting }),
    forecast?.unavailable && a("p", { children: `${forecast.availableAt ? availableOn(forecast.availableAt) : t63.none} ${formatMessage(forecast.unavailable)}.` }),
    forecast && shown2?.points && a(Details, { forecast, shown: shown2 }),
    forecast?.silent && a("p", { class: "hint", children: text2.charts.silent(forecast.silent) }),
    a(Command, { line: command6 })
  ] });
}
function Details({ forecast, shown: shown2 }) {
  const { resource, limit = 0, measured = [], points, yesterday, horizons = [], heldPercent, worstMiss } = shown2;
  const [format2, now3] = [FORMATS[resource], Number(forecast.from)];
  const columns7 = [
    { id: "within", name: t63.within, cell: ({ hours }) => t63.hours(hours) },
    { id: "expected", name: t63.expected, share: 1.4, number: true, cell: ({ expected: expected3 = 0 }) => format2(expected3) },
    { id: "high", name: t63.high, number: true, cell: ({ high = 0 }) => format2(high) },
    ...limit ? [{ id: "has", name: t63.has, number: true, wide: true, cell: () => format2(limit) }] : []
  ];
  return a($, { children: [
    a(
      Outlook,
      {
        label: t63.chart(text2.charts[resource]),
        times: [now3 - DAY_S, now3, now3 + DAY_S],
        curves: [
          { name: t63.measured, style: "measured", points: measured, step: forecast.stepSeconds },
          { name: t63.yesterday, style: "compared", points: expected(yesterday) },
          { name: t63.ahead, style: "ahead", points: expected(points) }
        ],
        band: points,
        levels: levelsOf(limit, t63.limit(format2(limit)), [...measured, ...expected(points)], format2),
        format: format2
      }
    ),
    heldPercent !== void 0 && a("p", { children: [
      t63.held(percent(heldPercent, 100)),
      " ",
      worstMiss && t63.missed(format2(worstMiss.value ?? 0), clockTime(1e3 * Number(worstMiss.at)))
    ] }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t63.expect }),
        a(Table, { secondary: true, name: t63.expect, columns: columns7, rows: horizons, id: ({ hours }) => String(hours) }),
        a("p", { class: "hint older", children: t63.highHint })
      ] }),
      a("section", { children: [
        a("h2", { children: t63.meaning }),
        a(Tasks, { label: t63.meaning, tasks: conclusions(forecast, shown2) })
      ] })
    ] })
  ] });
}
function conclusions({ quietHour }, { resource, limit, horizons }) {
  const all = [];
  if (limit) {
    const [size4, high] = [FORMATS[resource](limit), Math.min(limit, horizons?.at(-1)?.high ?? 0)];
    const effect = t63.peak(percent(high, limit));
    all.push(high > SCARCE * limit ? { title: t63.scarce(size4), level: "warning", effect } : { title: t63.enough(size4), level: "done", effect });
  }
  if (quietHour) all.push({ title: t63.quiet(hour(Number(quietHour)), hour(Number(quietHour) + 3600)), level: "info", effect: t63.quietEffect });
  return all;
}

// src/pages/vms/matching.ts
var NAMES3 = { name: "name", state: "phase", host: "host", project: "project", group: "group", image: "spec.image" };
var USAGE_VMS_MAX = 2e3;
var BUSIEST = 500;
var RESOURCES = /* @__PURE__ */ new Map([["use", "cpus"], ["waiting", ""], ["memoryUse", "memory"], ["diskUse", "disk"], ["networkUse", "network"]]);
var keyOf2 = ({ project: project2, name: name2 }) => `${project2}/${name2}`;
var usageByVm = (uses = []) => new Map(uses.map((use) => [keyOf2(use), use.sample ?? {}]));
function cpuShare(vm, uses, field = "cpus") {
  const sample = vm.phase === "running" ? uses?.get(keyOf2(vm)) : void 0;
  return sample && Math.min(1, (sample[field] ?? 0) / (vm.spec.vcpus || 1));
}
var diskMib = ({ spec: { rootDiskMib = 0, disks: disks2 = [] } }) => disks2.reduce((sum2, { sizeMib = 0 }) => sum2 + sizeMib, rootDiskMib);
function usageQuery(filtered, columns7, order, selector3) {
  const small = vms2.size <= USAGE_VMS_MAX;
  const orderBy = RESOURCES.get(order.replace("-", ""));
  if (filtered || small && columns7.some((id2) => RESOURCES.has(id2))) return "";
  if (orderBy === void 0 || small) return void 0;
  return orderBy && order.startsWith("-") && selector3 !== void 0 ? `?${new URLSearchParams({ orderBy, limit: String(BUSIEST), filter: selector3 })}` : "";
}
var needsExtras = (parts) => parts.some(({ field }) => field === "cpu" || field === "has");
function useExtras(parts, columns7 = [], order = "", selector3) {
  const asksFor = (what) => parts.some(({ field, matches: matches2 }) => field === "has" && matches2(what));
  const [byUsage, byBackup, bySnapshot] = [parts.some(({ field }) => field === "cpu"), asksFor("backup"), asksFor("snapshot")];
  const query2 = vms2.complete ? usageQuery(byUsage, columns7, order, selector3) : void 0;
  const use = useFetch(query2 === void 0 ? void 0 : `/v1/use/vms${query2}`, { pollMs: vms2.size > USAGE_VMS_MAX ? 3e4 : 1e4 }).value;
  const statuses = useList(byBackup || columns7.includes("backup") ? listPath("-", "backup-statuses") : void 0, "statuses", ["backup"]);
  const snapshots2 = useList(bySnapshot ? "/v1/projects/-/vms/-/snapshots?page.pageSize=1000" : void 0, "snapshots", ["snapshot"]);
  const pending = byUsage && !use || byBackup && !statuses || bySnapshot && !snapshots2;
  return A(
    () => ({
      uses: use && usageByVm(use.uses),
      backups: statuses && new Map(statuses.map(({ project: project2, vm, newestAt }) => [keyOf2({ project: project2, name: vm }), newestAt])),
      snapshots: snapshots2 && new Set(snapshots2.map(({ project: project2, vm }) => keyOf2({ project: project2, name: vm }))),
      pending
    }),
    [use, statuses, snapshots2, pending]
  );
}
var PROPERTIES = {
  snapshot: (vm, { snapshots: snapshots2 }) => snapshots2?.has(keyOf2(vm)),
  backup: (vm, { backups }) => backups?.get(keyOf2(vm)),
  notes: ({ spec }) => spec.description,
  address: ({ addresses: addresses2 }) => addresses2?.length,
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
      return Object.keys(PROPERTIES).filter((name2) => PROPERTIES[name2]?.(vm, extras));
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
  const { labels, image, memoryMib, description, failover, pool, nics = [] } = vm.spec;
  const pairs2 = Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`);
  const network = nics.map(({ network: network2 = "" }) => network2);
  if (!memoryTexts.has(memoryMib)) memoryTexts.set(memoryMib, mib(memoryMib).replace(" ", ""));
  const words2 = [vm.name, vmState(vm), vm.host || vm.message, vm.project, image, memoryTexts.get(memoryMib), ...vm.addresses ?? [], ...network, ...pairs2, description].join(" ").toLowerCase();
  const fields2 = { name: vm.name, state: vmState(vm), host: vm.host, project: vm.project, group: vm.group, image: [image, family(image)], network, address: vm.addresses, pool, failover };
  const result = { words: words2, labels, fields: fields2, ids: [vm.id, ...vm.macs ?? []].join(" ") };
  cache.set(vm, result);
  return result;
}
function matching2(all, parts, extras = {}) {
  if (extras.pending) return [];
  return parts.length ? all.filter((vm) => matchesFilter(parts, searchData2(vm), (field) => compute(field, vm, extras))) : all;
}

// src/pages/vms/columns.tsx
var t64 = text2.columns;
var f4 = text2.filters.columns;
var DEFAULT_COLUMNS = ["name", "state", "host", "project", "use", "cpus", "memory", "cost", "image", "address"];
var LABEL = "label.";
function HostCell({ vm }) {
  if (vm.host) return a(HostName, { name: vm.host });
  return a("span", { class: "reason", title: vm.message, children: withLinks(vm.message) });
}
var WAITING_SHARE_MIN = 0.05;
function CpuUse({ share: share3, waiting = 0 }) {
  if (share3 === void 0) return null;
  const waits = waiting >= WAITING_SHARE_MIN;
  return a("span", { class: "full-of", title: waits ? f4.waits(percent(waiting, 1)) : void 0, children: [
    a(Bar, { neutral: true, share: share3, unserved: waits ? waiting : 0 }),
    a("span", { children: percent(share3, 1) })
  ] });
}
var textColumn = (id2, name2, value, share3 = 1) => ({
  id: id2,
  name: name2,
  share: share3,
  wide: true,
  sortKey: (vm) => value(vm) ?? "",
  cell: (vm) => a("span", { title: value(vm), children: value(vm) })
});
function numberColumn(id2, name2, value, format2, share3 = 1) {
  const cell = (vm) => {
    const number2 = value(vm);
    return number2 !== void 0 && format2(number2);
  };
  return { id: id2, name: name2, share: share3, wide: true, number: true, descending: true, sortKey: (vm) => value(vm) ?? -1, cell };
}
var timeColumn = (id2, name2, value) => ({ ...textColumn(id2, name2, value, 1.2), cell: (vm) => a(Time, { at: value(vm) }) });
function allColumns({ uses, backups } = {}) {
  const measured = (value) => (vm) => {
    const sample = vm.phase === "running" ? uses?.get(keyOf2(vm)) : void 0;
    return sample && Math.round(value(sample));
  };
  const waiting = (vm) => cpuShare(vm, uses, "waitingCpus");
  const rate2 = (value) => `${bytes(value)}/s`;
  const link4 = (vm) => a("a", { href: urlPath`/vms/${vm.project}/${vm.name}`, title: firstLine(vm.spec.description), children: vm.name });
  return [
    { id: "name", name: t64.name, share: 2.1, sortKey: ({ name: name2 }) => name2, cell: link4 },
    { id: "state", name: t64.state, share: 1.3, sortKey: vmState, cell: (vm) => a(State, { state: vmState(vm) }) },
    { id: "host", name: t64.host, share: 1.7, sortKey: ({ host = "" }) => host, cell: (vm) => a(HostCell, { vm }) },
    textColumn("project", t64.project, ({ project: project2 }) => project2),
    textColumn("group", text2.groups.group, ({ group }) => group),
    { id: "use", name: t64.use, share: 1.2, wide: true, descending: true, sortKey: (vm) => cpuShare(vm, uses) ?? -1, cell: (vm) => a(CpuUse, { share: cpuShare(vm, uses), waiting: waiting(vm) }) },
    numberColumn("waiting", f4.waiting, waiting, (share3) => percent(share3, 1), 1.3),
    numberColumn("memoryUse", f4.memoryUse, measured(({ memoryBytes = 0 }) => memoryBytes), bytes, 1.4),
    numberColumn("diskUse", f4.diskUse, measured(({ diskReadBytesPerSecond = 0, diskWrittenBytesPerSecond = 0 }) => diskReadBytesPerSecond + diskWrittenBytesPerSecond), rate2, 1.2),
    numberColumn("networkUse", f4.networkUse, measured(({ receivedBytesPerSecond = 0, sentBytesPerSecond = 0 }) => receivedBytesPerSecond + sentBytesPerSecond), rate2, 1.5),
    numberColumn("cpus", t64.cpus, ({ spec }) => spec.vcpus, String, 0.7),
    numberColumn("memory", t64.memory, ({ spec }) => spec.memoryMib, mib, 0.9),
    numberColumn("disk", f4.disks, (vm) => diskMib(vm) || void 0, mib),
    numberColumn("cost", t64.month, ({ costMicrosPerHour }) => costMicrosPerHour ? Number(costMicrosPerHour) : void 0, monthly, 1.1),
    textColumn("image", t64.image, ({ spec }) => spec.image, 1.7),
    { ...textColumn("address", t64.address, ({ addresses: addresses2 }) => addresses2?.join(", "), 1.4), cell: ({ addresses: addresses2 = [] }) => a("span", { title: addresses2.join(", "), children: addresses2[0] }) },
    textColumn("network", text2.create.fields.network, ({ spec }) => spec.nics?.map(({ network }) => network).join(" "), 1.2),
    timeColumn("created", t64.created, ({ createdAt }) => createdAt),
    timeColumn("backup", f4.backup, (vm) => backups?.get(keyOf2(vm))),
    { id: "labels", name: t64.labels, share: 2, wide: true, cell: ({ spec }) => a(Labels, { labels: spec.labels }) },
    textColumn("notes", text2.notes.title, ({ spec }) => firstLine(spec.description), 2.2)
  ];
}
function columnsOf(ids2, extras) {
  const keys = ids2.filter((id2) => id2.startsWith(LABEL)).map((id2) => id2.slice(LABEL.length));
  const labels = keys.map((key) => textColumn(LABEL + key, key, ({ spec: { labels: labels2 = {} } }) => Object.hasOwn(labels2, key) ? labels2[key] : void 0));
  return [...allColumns(extras).filter(({ id: id2 }) => id2 === "name" || ids2.includes(id2)), ...labels];
}

// src/pages/groups/fields.ts
var t65 = text2.groupFields;
var COUNT2 = { kind: "number", format: [/^\d{1,9}$/, t65.noCount] };
var DURATION = { format: [/^\d{1,4}[smhd]$/, text2.backupPolicies.noInterval] };
var toSeconds = (typed = "") => typed.trim() ? toMs(typed) / 1e3 : void 0;
var lines = (typed = "") => typed.split("\n").map((line) => line.trim()).filter(Boolean);
var targetOf2 = ({ follows: follows2, target = "" }) => follows2 && `${follows2}=${target.trim()}`;
var TARGET = {
  fields(value) {
    const [follows2, target] = value?.split("=") ?? [];
    return [
      { name: "follows", label: text2.groups.follows, kind: "select", options: t65.targets, value: follows2 },
      { name: "target", label: t65.target, kind: "price", hint: t65.targetHint, value: target }
    ];
  },
  read: (values) => targetOf2(values) || void 0
};
var isRule = (path15) => path15 === "template.publish" || !path15.startsWith("template.");
var rulesForm = (group) => ({ kind: "vm-group", object: group, only: isRule, adjust: { min: { placeholder: "0" }, target: { control: TARGET }, schedule: { codec: LINES } } });
var ruleGroups = (spec) => mapFields(formOf(rulesForm({ spec })).groups.map((group) => ({ ...group, id: `rules-${group.id}` })), ({ name: name2 }) => ({ name: name2.replace("template.", "") }));
var toGroupSpec = (template2, v3) => ({
  template: { ...template2, publish: words(v3.publish) },
  min: Number(v3.min),
  max: Number(v3.max),
  notSpot: Number(v3.notSpot),
  target: targetOf2(v3),
  schedule: lines(v3.schedule),
  timeZone: lines(v3.schedule).length ? v3.timeZone?.trim() : void 0,
  healthCheck: v3.healthCheck?.trim(),
  graceSeconds: toSeconds(v3.graceSeconds),
  drainSeconds: toSeconds(v3.drainSeconds)
});
var allRuleOptions = (v3) => ({
  min: v3.min || "0",
  max: v3.max,
  "not-spot": v3.notSpot || "0",
  target: targetOf2(v3) || "none",
  schedule: lines(v3.schedule).length ? lines(v3.schedule) : "none",
  "time-zone": lines(v3.schedule).length ? v3.timeZone || "UTC" : void 0,
  health: v3.healthCheck || "none",
  grace: v3.graceSeconds,
  publish: words(v3.publish).length ? words(v3.publish) : "none",
  drain: v3.drainSeconds
});
function ruleOptions(values) {
  const old = { ...allRuleOptions({}), min: void 0 };
  return Object.fromEntries(Object.entries(allRuleOptions(values)).filter(([option2, value]) => String(value) !== String(old[option2])));
}
var without = (all, names) => all.map((group) => ({ ...group, fields: group.fields.filter(({ name: name2 }) => !names.includes(name2)) }));
var mapFields = (all, map) => all.map((group) => ({ ...group, fields: group.fields.map((field) => ({ ...field, ...map(field) })) }));
var forTemplate = (vmGroups) => mapFields(without(vmGroups, ["until", "stopped", "protected", "publish", "address"]), ({ name: name2, path: path15, hint }) => ({ path: path15?.replace("spec.", "template."), hint: name2 === "nics" ? t65.networkHint : hint }));
var NOT_IN_TEMPLATE = ["template.until", "template.deletionProtection", "template.userDataBytes"];
function templateForm(group, options = {}) {
  const { images = [], hosts: hosts3 = [] } = options;
  const choices3 = (names) => [...new Set(names)].map((name2) => [name2, name2]);
  const shared = specFields(options);
  const fields2 = {
    ...shared,
    nics: { ...shared.nics, hint: t65.networkHint },
    image: { options: choices3(images.filter((image) => !isIso(image)).map(({ name: name2 }) => name2)) },
    pool: { options: [["", text2.create.fields.noPool], ...choices3(hosts3.flatMap((host) => host.pools ?? []))] },
    failover: { options: [["", t65.usualFailover], ...text2.create.failovers] },
    startDelaySeconds: { control: startDelay(group.spec?.template ?? {}, "template.") },
    userData: { codec: FILE },
    networkConfig: { codec: FILE }
  };
  const adjust = Object.fromEntries(Object.entries(fields2).map(([path15, field]) => [`template.${path15}`, field]));
  return { kind: "vm-group", object: group, only: (path15) => !isRule(path15) && !NOT_IN_TEMPLATE.includes(path15), adjust };
}

// src/pages/capacity/trial.tsx
var t66 = text2.capacity;
var fields = () => [
  { name: "addHosts", label: t66.addHosts, hint: t66.addHostsHint, placeholder: "0", format: [/^-?\d{1,9}$/, text2.groupFields.noCount] },
  { name: "likeHost", label: t66.like, kind: "select", options: [["", t66.largest], ...hosts.list().filter((host) => !isZone(host)).map(({ name: name2 }) => [name2, name2]).sort()] },
  { name: "reserveHosts", label: t66.reserve, ...COUNT2 },
  { name: "addVms", label: t66.addVms, ...COUNT2, kind: "text", placeholder: "0" },
  { name: "vmVcpus", label: t66.vcpus, ...COUNT2, placeholder: t66.average },
  { name: "vmMemoryMib", label: t66.memory, kind: "size", placeholder: t66.average },
  { name: "vmDiskMib", label: t66.disk, kind: "size", placeholder: t66.average }
];
var filledIn = (values) => Object.entries(values).map(([name2, value]) => [name2, value.trim()]).filter(([, value]) => value);
function useTrial() {
  const { query: query2 } = useCell(route);
  return Object.fromEntries(fields().flatMap(({ name: name2 }) => query2.get(name2) ? [[name2, query2.get(name2) ?? ""]] : []));
}
var capacityPath = (trial) => `/v1/capacity?${new URLSearchParams(filledIn(trial).map(([name2, value]) => [name2, name2.endsWith("Mib") ? String(toMib(value)) : value]))}`;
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
    a(ActionDialog, { title: t66.tryTitle, verb: t66.show, large: true, fields: fields(), preset, command: capacityCommand, run, children: a("p", { children: t66.tryEffect }) })
  );
}

// src/pages/capacity/page.tsx
var t67 = text2.capacity;
var DAY_S2 = 86400;
var ONE_MORE_HOST = { addHosts: "1" };
var idOf = ({ resource, pool }) => pool ? `pool-${pool}` : resource;
var nameOf2 = ({ resource, pool = "" }) => `${t67.resources[resource]} ${pool}`.trim();
var amount3 = ({ resource }, value = 0) => resource === "cpus" ? decimal(value) : `${value < 0 ? "-" : ""}${bytes(Math.abs(value))}`;
var severity = (days) => days === 0 ? "critical" : days <= SOON_DAYS ? "warning" : "done";
var day = (ms) => new Date(ms).toLocaleDateString(void 0, { month: "short", day: "numeric" });
var useCapacity = (trial) => useFetch(capacityPath(trial), { kinds: ["host", "setting"], minIntervalMs: 1e4, pollMs: 6e4, showsError: true });
function headline3(forecast) {
  const first = firstFull(forecast);
  if (!forecast.likeHost) return [t67.noHosts];
  if (first) return [t67.lasts(nameOf2(first), first.fullInDays ?? 0), severity(first.fullInDays ?? 0)];
  return forecast.availableAt ? [availableOn(forecast.availableAt)] : [t67.ample, "done"];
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
  if (days === void 0) return points ? t67.days() : "–";
  return days <= SOON_DAYS ? a(State, { state: severity(days), word: t67.days(days) }) : t67.days(days);
}
var COLUMNS12 = [
  { id: "what", name: t67.what, cell: nameOf2 },
  { id: "allocated", name: t67.allocated, share: 1.2, cell: (row) => a(Allocated, { row }) },
  { id: "busy", name: t67.busy, share: 1.2, wide: true, cell: ({ busyPercent }) => a(CpuUse, { share: busyPercent && busyPercent / 100 }) },
  { id: "growth", name: t67.growth, share: 1.1, number: true, wide: true, cell: (row) => row.growthPerMonth === void 0 ? "–" : amount3(row, row.growthPerMonth) },
  { id: "full", name: t67.fullIn, share: 1.1, cell: fullIn },
  { id: "range", name: t67.range, share: 1.6, wide: true, cell: ({ earliestDays, latestDays }) => earliestDays === void 0 ? "–" : t67.between(t67.days(earliestDays), t67.days(latestDays)) },
  { id: "then", name: t67.then, share: 2, wide: true, cell: ({ pool }) => pool ? t67.poolFull : t67.hostsFull }
];
function Capacity() {
  const trial = useTrial();
  const { value: forecast, error } = useCapacity(trial);
  if (!forecast) return a(Heading, { title: text2.pages.capacity ?? "", children: error ? a(ErrorText, { error }) : text2.footer.connecting });
  const [[title3, sign2], isTrial] = [headline3(forecast), Object.keys(trial).length > 0];
  const { hosts: hosts3 = 0, reserveHosts = 0, historyDays = 0, availableAt, likeHost, resources = [], silent } = forecast;
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign2 && a(StateIcon, { state: sign2 }),
      a(Heading, { title: title3, children: likeHost && a("p", { children: [t67.hosts(hosts3, reserveHosts), !availableAt && t67.growing(historyDays)].filter(Boolean).join(" · ") }) })
    ] }),
    isTrial && a(TrialNotice, { trial, unplaceable: forecast.unplaceableVms }),
    a(Growth, { forecast }),
    a("section", { children: [
      a("h2", { children: t67.table }),
      a(Table, { secondary: true, name: t67.table, columns: COLUMNS12, rows: resources, id: idOf }),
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
      a("h2", { children: t67.chart }),
      a(Choices, { name: text2.forecast.resource, current: idOf(shown2), choices: resources.map((row) => ({ value: idOf(row), label: nameOf2(row) })), choose: (resource) => setQuery({ resource }) })
    ] }),
    a(
      Outlook,
      {
        label: text2.forecast.chart(nameOf2(shown2)),
        times: [now3 - 30 * DAY_S2, now3, now3 + 60 * DAY_S2],
        curves: [
          { name: text2.forecast.measured, style: "measured", points: measured, step: DAY_S2 },
          { name: text2.forecast.ahead, style: "ahead", points: expected(points) }
        ],
        band: points,
        levels: levelsOf(capacity, t67.full(format2(capacity)), measured, format2),
        format: format2,
        formatTime: day
      }
    )
  ] });
}
function TrialNotice({ trial, unplaceable }) {
  const title3 = t67.trial(Number(trial.addHosts), Number(trial.addVms));
  const effect = unplaceable ? `${t67.unplaceable(unplaceable)} ${t67.tryEffect}` : t67.tryEffect;
  return a(Tasks, { label: t67.tryTitle, tasks: [{ title: title3, level: unplaceable ? "warning" : "info", effect, actions: [button2(t67.try, () => openTrial(trial)), link(t67.endTrial, "/capacity")] }] });
}
function OneMoreHost({ like }) {
  const larger = useCapacity(ONE_MORE_HOST).value;
  const effect = larger && !larger.availableAt ? `${t67.withIt(headline3(larger)[0])} ${t67.other}` : t67.other;
  return a("section", { children: [
    a("h2", { children: t67.help }),
    a(Tasks, { label: t67.help, tasks: [{ title: t67.addHost(like), level: "info", effect, actions: button2(t67.try, () => openTrial(ONE_MORE_HOST)) }] })
  ] });
}

// src/act/price.tsx
var t68 = text2.prices;
var number = (typed = "") => typed.trim() ? Number(typed) : void 0;
var hostFields = (price) => [
  { name: "purchase", label: t68.purchase, ...moneyField(), value: moneyInput(price.purchaseMicros), path: "purchaseMicros" },
  { name: "monthly", label: t68.monthly, ...moneyField(), hint: t68.monthlyHint, value: moneyInput(price.monthlyMicros), path: "monthlyMicros" },
  { name: "years", label: t68.years, kind: "number", value: price.years?.toString(), placeholder: "5" },
  { name: "watts", label: t68.watts, kind: "number", value: price.watts?.toString() },
  { name: "bought", label: t68.bought, format: [/^\d{4}-\d\d-\d\d$/, t68.boughtFormat], value: price.boughtAt?.slice(0, 10), path: "boughtAt" }
];
function setHostPrices(prices) {
  const hosts3 = prices.map(({ host }) => host);
  openDialog(
    a(
      ActionDialog,
      {
        title: t68.setTitle(hosts3),
        verb: text2.form.save,
        edits: true,
        fields: hostFields(prices.length === 1 && prices[0] || {}),
        command: ({ purchase, years, bought, watts, monthly: monthly2 }) => novacron("price host", hosts3, { purchase, years, bought, watts, monthly: monthly2 }),
        run: (v3, typed) => change("POST", "/v1/prices/hosts", {
          hosts: hosts3,
          purchaseMicros: toMicros(v3.purchase),
          years: number(v3.years),
          // An unchanged date keeps its time of day.
          boughtAt: typed.bought?.trim() ? `${typed.bought.trim()}T00:00:00Z` : void 0,
          watts: number(v3.watts),
          monthlyMicros: toMicros(v3.monthly)
        }),
        children: a("p", { children: t68.setEffect })
      }
    )
  );
}
function removeHostPrice({ host }) {
  openDialog(
    a(ActionDialog, { title: t68.removeTitle(host), verb: t68.remove, danger: true, command: () => novacron("price host", [host], { remove: true }), run: () => change("POST", "/v1/prices/hosts", { hosts: [host], remove: true }), children: a("p", { children: t68.removeEffect }) })
  );
}
function setPowerPrice(microsPerKwh) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t68.powerTitle,
        edits: true,
        verb: text2.form.save,
        fields: [{ name: "price", label: t68.kwh, ...moneyField(), hint: t68.kwhHint, value: moneyInput(microsPerKwh), path: "microsPerKwh" }],
        command: ({ price }) => novacron("price power", [price || "none"]),
        run: ({ price }) => change("POST", "/v1/prices/power", { microsPerKwh: toMicros(price) })
      }
    )
  );
}
function setExtraPrice(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t68.correctTitle(provider),
        verb: text2.form.save,
        fields: [
          { name: "extra", label: t68.extra, kind: "select", options: [["disk", t68.disk], ["address", t68.address], ["egress", t68.egress]], value: "disk" },
          { name: "price", label: t68.amount, ...moneyField(), hint: text2.providers.priceHint, path: "micros" }
        ],
        command: ({ extra: extra2, price }) => novacron(`price ${extra2}`, [provider, price ? `${price}${extra2 === "address" ? "/h" : ""}` : "none"]),
        run: ({ extra: extra2, price }) => change("POST", urlPath`/v1/providers/${provider}:setExtraPrice`, { extra: extra2, micros: toMicros(price) }),
        children: a("p", { children: t68.correctEffect })
      }
    )
  );
}
var doubtsOf = ({ tariffs = [] }) => tariffs.flatMap(({ region, doubt }) => doubt ? `${region}: ${doubt}` : []);
function acceptPrices(provider) {
  const name2 = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t68.acceptTitle(name2), verb: t68.accept, command: () => novacron("provider update", [name2]), run: () => change("PATCH", urlPath`/v1/providers/${name2}`), children: [
      a("p", { children: [
        doubtsOf(provider).join("; "),
        "."
      ] }),
      a("p", { children: t68.acceptEffect })
    ] })
  );
}

// src/pages/cost/commitments.tsx
var t69 = text2.commitments;
var nameOf3 = ({ provider, region, family: family2 }) => `${provider}/${region}/${family2}`;
var path9 = (name2) => `/v1/commitments/${name2.split("/").map(encodeURIComponent).join("/")}`;
var DAY2 = { field: { format: [/^\d{4}-\d\d-\d\d$/, t69.dateFormat] }, show: (time) => time.slice(0, 10), parse: (day2) => `${day2.trim()}T00:00:00Z` };
function add(providers2) {
  const regions = [...new Set(providers2.flatMap(({ tariffs = [] }) => tariffs.map(({ region = "" }) => region)))];
  edit({
    kind: "commitment",
    title: t69.add,
    adjust: { region: { suggestions: regions }, family: { format: [/^\w[\w.-]*$/, t69.familyHint] }, until: { codec: DAY2 } },
    initial: { provider: providers2[0]?.name ?? "", region: regions[0] ?? "" },
    children: a("p", { children: t69.addEffect })
  });
}
var changeTerms = (row) => edit({ kind: "commitment", object: row, title: t69.changeTitle(nameOf3(row)), adjust: { until: { codec: DAY2 } } });
var remove = (name2) => openDialog(
  a(ActionDialog, { title: t69.removeTitle(name2), verb: text2.prices.remove, danger: true, command: () => novacron("commitment remove", [name2]), run: () => change("DELETE", path9(name2)), children: a("p", { children: t69.removeEffect }) })
);
var COLUMNS13 = [
  { id: "name", name: t69.family, share: 2, sortKey: nameOf3, cell: (row) => a("a", { href: urlPath`/providers/${row.provider}`, children: nameOf3(row) }) },
  { id: "used", name: t69.used, number: true, cell: ({ usedVcpus, vcpus }) => text2.overview.of(count(usedVcpus), count(vcpus)) },
  { id: "ends", name: t69.ends, wide: true, sortKey: ({ until: until2 }) => until2, cell: ({ until: until2 }) => a(Time, { at: until2 }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      a(AdminButton, { danger: true, label: text2.prices.remove, act: () => remove(nameOf3(row)) }),
      a(AdminButton, { label: text2.vm.change, act: () => changeTerms(row) })
    ] })
  }
];
function Commitments({ providers: providers2 }) {
  const rows = useList("/v1/commitments?page.pageSize=1000", "commitments", ["commitment", "vm"]);
  if (!providers2.length || !rows) return null;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t69.title }),
      a(ActionGroup, { children: a(AdminButton, { label: t69.add, act: () => add(providers2) }) })
    ] }),
    a("p", { class: "hint", children: t69.what }),
    rows.length > 0 && a(Table, { secondary: true, name: t69.title, columns: COLUMNS13, rows, id: nameOf3, order: "name" })
  ] });
}

// src/pages/cost/compare.tsx
var t70 = text2.prices;
var place = ({ provider, region, hosts: hosts3 = [] }) => provider ? `${provider}/${region}` : t70.ownHosts(hosts3);
var COLUMNS14 = [
  { id: "place", name: t70.place, share: 1.6, cell: (row) => a("span", { title: row.hosts?.join(", "), children: place(row) }) },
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
  const query2 = new URLSearchParams([["vcpus", `${vcpus}`], ["memoryMib", `${memoryMib}`], ...where.map((country) => ["countries", country])]);
  const { value, error } = useFetch(`/v1/prices:compare?${query2}`, { kinds: ["host", "host price", "power price", "provider", "region"], showsError: true });
  const input = (name2, label3, placeholder) => a("label", { children: [
    label3,
    " ",
    a("input", { class: "short", placeholder, value: typed[name2], onInput: (event) => setTyped({ ...typed, [name2]: event.currentTarget.value }) })
  ] });
  return a("section", { class: "compare", children: [
    a("header", { children: [
      a("h2", { children: t70.compare }),
      input("vcpus", text2.columns.cpus),
      input("gib", text2.providers.gib),
      input("where", t70.countries, text2.create.any)
    ] }),
    error !== void 0 && !value && a("p", { class: "wrong", children: a(ErrorText, { error }) }),
    value && a(Table, { secondary: true, name: t70.compare, columns: COLUMNS14, rows: value.quotes ?? [], id: (row) => `${place(row)} ${row.hosts?.[0]}`, empty: a("p", { children: t70.noQuotes }) }),
    value?.omitted && a("p", { class: "hint below", children: [
      t70.omitted,
      ": ",
      value.omitted.join("; ")
    ] }),
    a(Command, { line: novacron("price compare", [], { vcpus, memory: `${memoryMib}M`, where }) })
  ] });
}

// src/pages/cost/prices.tsx
var t71 = text2.prices;
function Prices() {
  const providers2 = useProviders2();
  return a($, { children: [
    a(OwnHosts, {}),
    a(Tariffs, { providers: providers2 }),
    a(Commitments, { providers: providers2 }),
    a(Compare, {})
  ] });
}
var HOSTS = [
  { id: "host", name: text2.columns.host, sortKey: ({ host }) => host, cell: ({ host }) => a("a", { href: urlPath`/hosts/${host}`, children: host }) },
  { id: "purchase", name: t71.purchase, share: 1.4, wide: true, cell: ({ purchaseMicros, years = 0 }) => purchaseMicros && t71.over(roundMoney(purchaseMicros), years) },
  { id: "watts", name: t71.watts, share: 0.5, number: true, wide: true, cell: ({ watts }) => watts },
  { id: "other", name: t71.monthly, share: 1.2, number: true, wide: true, cell: ({ monthlyMicros }) => monthlyMicros && money(monthlyMicros) },
  { id: "month", name: text2.columns.month, share: 0.9, number: true, sortKey: ({ microsPerHour }) => Number(microsPerHour ?? 0), cell: (row) => row.priced ? monthly(row.microsPerHour) : a("small", { children: t71.unpriced }) },
  { id: "example", name: t71.example, number: true, wide: true, cell: (row) => row.priced && perHour(row.exampleMicrosPerHour) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.2,
    cell: (row) => a($, { children: [
      row.priced && a(AdminButton, { danger: true, label: t71.remove, act: () => removeHostPrice(row) }),
      a(AdminButton, { label: t71.set, act: () => setHostPrices([row]) })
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
      a("h2", { children: t71.hosts }),
      a(ActionGroup, { children: [
        value && a(AdminButton, { label: t71.power(power2 ? unitPrice(power2) : ""), act: () => setPowerPrice(power2) }),
        picked.length > 0 && a(AdminButton, { label: t71.setMany(picked.length), act: () => setHostPrices(picked) })
      ] }),
      !admin && power2 && t71.power(unitPrice(power2))
    ] }),
    a("p", { class: "hint", children: t71.hostsHint }),
    a(Table, { secondary: true, name: t71.hosts, columns: HOSTS, rows, id: ({ host }) => host, order: "host", selection: admin ? { chosen, choose } : void 0, empty: value && a("p", { children: text2.hosts.none }) })
  ] });
}
var extra = (id2, field) => ({
  id: id2,
  name: t71[id2],
  number: true,
  wide: id2 !== "disk",
  share: 1.2,
  cell: (row) => row.corrected?.includes(id2) ? a("b", { title: t71.corrected, children: unitPrice(row[field]) }) : unitPrice(row[field])
});
var place2 = ({ provider, region }) => `${provider.name}/${region}`;
var TARIFFS = [
  { id: "region", name: text2.providers.region, share: 1.4, sortKey: place2, cell: (row) => a("a", { href: urlPath`/providers/${row.provider.name}`, children: place2(row) }) },
  { id: "percent", name: t71.adjusted, share: 0.7, number: true, wide: true, cell: ({ provider: { pricePercent = 0 } }) => pricePercent !== 0 && `${pricePercent > 0 ? "+" : ""}${pricePercent} %` },
  extra("disk", "diskMicrosPerGibMonth"),
  extra("address", "addressMicrosPerHour"),
  extra("egress", "egressMicrosPerGib"),
  { id: "stopped", name: t71.stopped, share: 1.2, wide: true, cell: ({ stopped: stopped2 = "" }) => t71.stoppedWords[stopped2] },
  { id: "actions", name: text2.operations.actions, share: 0.6, cell: ({ provider }) => a(AdminButton, { label: t71.correct, act: () => setExtraPrice(provider.name ?? "") }) }
];
function Tariffs({ providers: providers2 }) {
  const rows = providers2.flatMap((provider) => (provider.tariffs ?? []).map((tariff) => ({ ...tariff, provider })));
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: text2.pages.providers }),
    providers2.filter((provider) => doubtsOf(provider).length).map((provider) => a(ActionGroup, { class: "message", children: [
      a("b", { children: [
        text2.decisions.doubted(provider.name ?? ""),
        "."
      ] }),
      " ",
      text2.decisions.doubts(doubtsOf(provider)),
      " ",
      a(AdminButton, { label: t71.accept, act: () => acceptPrices(provider) })
    ] }, provider.name)),
    a("p", { class: "hint", children: t71.tariffsHint }),
    a(Table, { secondary: true, name: text2.pages.providers ?? "", columns: TARIFFS, rows, id: place2, order: "region" })
  ] });
}

// src/pages/cost/rows.ts
var t72 = text2.cost;
var GROUPINGS = ["provider", "project", "label"];
var isCurrent = ({ month, months }) => month === (months?.at(-1) ?? month);
function rowName(row, by) {
  if (row.unused) return t72.unused;
  if (by === "provider") return row.provider || t72.own;
  if (by === "label") return row.labelKey ? `${row.labelKey}=${row.labelValue ?? ""}` : t72.unlabelled;
  return row.deleted ? t72.deleted(row.project ?? "") : row.project ?? "";
}
var spent = (row, day2 = 0) => Number((day2 ? row.dayMicros?.[day2 - 1] : row.totalMicros) ?? 0);
var expected2 = (row, day2 = 0) => day2 ? spent(row, day2) + Number(row.expectedDayMicros?.[day2 - 1] ?? 0) : Number(row.expectedMicros ?? 0);
var sum = (rows, amount4) => rows.reduce((total2, row) => total2 + amount4(row), 0);

// src/ui/save-file.ts
function saveFile(name2, content) {
  const link4 = Object.assign(document.createElement("a"), { href: URL.createObjectURL(content), download: name2 });
  link4.click();
  setTimeout(() => URL.revokeObjectURL(link4.href), 6e4);
}

// src/pages/cost/csv.ts
var HEAD = ["month", "project", "provider", "region", "label_key", "label_value", "own_hosts", "rented", "total", "expected", "currency"];
var quote2 = (value = "") => `"${value.replace(/(^|;)(?=[\t\r\n]|[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;
var decimal2 = (micros2 = "0") => micros2.padStart(7, "0").replace(/\d{6}$/, ".$&");
async function downloadCsv(month) {
  const { costs = [], currency } = await get(`/v1/costs?by=account&month=${month}`);
  const lines3 = costs.map((row) => [
    ...[month, row.unused ? "(unused)" : row.project, row.provider, row.region, row.labelKey, row.labelValue].map(quote2),
    ...[row.ownMicros, row.rentedMicros, row.totalMicros, row.expectedMicros].map(decimal2),
    quote2(currency)
  ]);
  const file2 = new Blob([HEAD, ...lines3].map((cells2) => `${cells2.join(",")}\r
`), { type: "text/csv" });
  saveFile(`cost-${month}.csv`, file2);
}

// src/pages/cost/days.tsx
var t73 = text2.cost;
var COLOURS = 5;
var LABEL_DAYS = 4;
function toSeries(rows, by) {
  const grey = (row) => row.unused || by === "provider" && !row.provider || by === "label" && !row.labelKey;
  const one2 = (row, colour) => ({ name: rowName(row, by), colour, rows: [row] });
  const all = rows.filter((row) => spent(row) || expected2(row)).sort((a6, b) => Number(b.unused ?? 0) - Number(a6.unused ?? 0) || expected2(b) - expected2(a6));
  const coloured = all.filter((row) => !grey(row));
  const rest = coloured.length > COLOURS ? coloured.splice(COLOURS - 1) : [];
  return [
    ...all.filter(grey).map((row) => one2(row, row.unused ? "series-unused" : "series-own")),
    ...coloured.map((row, index) => one2(row, `series-${index + 1}`)),
    ...rest.length ? [{ name: t73.others(rest.length), colour: `series-${COLOURS}`, rows: rest }] : []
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
    const label3 = t73.dayAmount(dayName(month, day2), money(totals[day2 - 1]), today > 0 && day2 >= today);
    return a("button", { type: "button", title: label3, "aria-label": label3, "aria-pressed": day2 === chosen, tabIndex: day2 === (chosen || today || 1) ? 0 : -1, onClick: () => setQuery({ day: day2 === chosen ? "" : String(day2) }), children: series.flatMap((one2) => [segment("spent", one2, sum(one2.rows, (row) => spent(row, day2))), segment("ahead", one2, sum(one2.rows, (row) => expected2(row, day2) - spent(row, day2)))]) }, day2);
  };
  const onAxis = (day2) => day2 === today ? a("b", { children: t73.today }) : day2 % 7 === 1 && (!today || Math.abs(day2 - today) > LABEL_DAYS) && dayName(month, day2);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t73.days }),
      a(Choices, { name: t73.stack, choices: GROUPINGS.map((value) => ({ value, label: t73.groupings[value] })), current: by, choose: (by2) => setQuery({ by: by2 }) }),
      a("ul", { class: "legend", children: series.map(({ name: name2, colour, rows: rows2 }) => a("li", { style: { "--colour": `var(--${colour})` }, children: [
        name2,
        " ",
        a("b", { children: roundMoney(sum(rows2, (row) => expected2(row, chosen))) })
      ] }, colour)) })
    ] }),
    a("div", { class: "days", role: "group", "aria-label": t73.days, onKeyDown: moveFocus3, children: days.map(bar) }),
    a("div", { class: "dates", "aria-hidden": "true", children: days.map((day2) => a("span", { children: onAxis(day2) }, day2)) }),
    by === "label" && rows?.every(({ labelKey }) => !labelKey) && a("p", { class: "hint", children: t73.labelHint })
  ] });
}

// src/pages/cost/decisions.tsx
var t74 = text2.decisions;
var SHOWN2 = 3;
var NEARLY = 0.8;
var link2 = (label3, address2) => a("a", { class: "button", href: address2, children: label3 });
var mostTaken = (budget2) => Math.max(Number(budget2.takenMicros ?? 0), Number(budget2.takenNextMonthMicros ?? 0));
var share = (budget2) => budget2.budgetMicros === void 0 || !mostTaken(budget2) ? 0 : mostTaken(budget2) / Number(budget2.budgetMicros);
function aboutBudget(budget2) {
  const [name2, taken2, limit, over] = [ownerOf(budget2), money(mostTaken(budget2)), money(budget2.budgetMicros), share(budget2) > 1];
  const use = mostTaken(budget2) > Number(budget2.takenMicros ?? 0) ? t74.useNext(taken2, limit) : t74.use(taken2, limit, lastDay(budget2.month));
  return {
    id: ownerPath(budget2),
    level: over ? "critical" : "warning",
    title: over ? t74.exceeded(name2) : t74.committedShare(name2, percent(Math.floor(100 * share(budget2)), 100)),
    effect: `${use} ${over ? t74.over : t74.nearly}`,
    actions: a($, { children: [
      a(ChangeBudget, { budget: budget2 }),
      budget2.project ? link2(t74.showVms, `/vms?q=project:${budget2.project}&order=-cost`) : link2(text2.problems.open, ownerPath(budget2))
    ] })
  };
}
var aboutDoubts = (provider) => ({
  id: `prices ${provider.name}`,
  level: "warning",
  title: t74.doubted(provider.name ?? ""),
  effect: t74.doubts(doubtsOf(provider)),
  actions: hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => acceptPrices(provider), children: text2.prices.accept })
});
var aboutPause = ({ name: name2 }) => ({
  id: `paused ${name2}`,
  level: "warning",
  title: text2.advicePolicy.pausedTitle(name2),
  effect: text2.advicePolicy.pausedEffect,
  actions: link2(text2.problems.open, `/projects/${name2}`)
});
function Decisions({ plan: plan2, unpriced }) {
  const [projects2, providers2] = [useProjects2(), useProviders2()];
  const budgets2 = budgetsOf([...projects2, ...providers2]).filter((budget2) => share(budget2) >= NEARLY);
  const all = [...budgets2.sort((a6, b) => share(b) - share(a6)).map(aboutBudget), ...providers2.filter((provider) => doubtsOf(provider).length).map(aboutDoubts)];
  all.push(...projects2.filter(({ advice }) => advice?.paused).map(aboutPause));
  if (plan2?.changes) all.push({ id: "advice", level: "info", title: planTitle(plan2), effect: planBound(plan2), actions: link2(text2.advice.show, "/cost/advice") });
  if (unpriced) all.push({ id: "hosts", level: "info", title: t74.unpriced(unpriced), effect: t74.unpricedEffect, actions: link2(t74.showPrices, "/cost/prices") });
  if (!all.length) return null;
  return a("ul", { class: "problems", "aria-label": t74.label, children: all.slice(0, SHOWN2).map(({ id: id2, level, title: title3, effect, actions: actions2 }) => a("li", { class: `problem ${level}`, children: [
    a(StateIcon, { state: level }),
    a("div", { children: [
      a("h2", { children: title3 }),
      a("p", { children: effect })
    ] }),
    a(ActionGroup, { children: actions2 })
  ] }, id2)) });
}

// src/pages/cost/tables.tsx
var t75 = text2.cost;
var DEAREST = 6;
function CostTable({ costs, by, day: day2 }) {
  const rows = costs.costs ?? [];
  const title3 = day2 ? t75.on(t75.groups[by], dayName(costs.month, day2)) : t75.groups[by];
  const current = isCurrent(costs);
  const showsBudgets = current && !day2 && by === "project";
  const name2 = (row) => by === "project" && !row.unused && !row.deleted ? a("a", { href: urlPath`/projects/${row.project}`, children: row.project }) : a("span", { title: rowName(row, by), children: rowName(row, by) });
  const amounts = (id2, name3, amount4) => ({ id: id2, name: name3, number: true, cell: (row) => money(amount4(row, day2)), total: money(sum(rows, (row) => amount4(row, day2))) });
  const budgets2 = [
    { id: "share", name: text2.budgets.share, share: 1.3, wide: true, cell: ({ unused, deleted, budget: budget2 }) => !unused && !deleted && a(BudgetBar, { budget: budget2 }) },
    { id: "budget", name: text2.budgets.budget, number: true, share: 0.8, wide: true, cell: ({ budget: budget2 }) => budget2?.budgetMicros && roundMoney(budget2.budgetMicros) }
  ];
  const columns7 = [
    { id: "name", name: t75.groupings[by], share: 1.7, cell: name2, total: t75.columns.total },
    amounts("spent", current ? t75.columns.soFar : t75.columns.cost, spent),
    ...current ? [amounts("expected", t75.columns.expected, expected2)] : [],
    ...showsBudgets ? budgets2 : []
  ];
  return a("section", { children: [
    a("h2", { children: title3 }),
    a(Table, { secondary: true, name: title3, columns: columns7, rows, id: (row) => rowName(row, by) }),
    showsBudgets && a("p", { class: "hint wide", children: t75.rentedOnly })
  ] });
}
function DearestVms() {
  const rows = useCosts({ by: "vm", limit: String(DEAREST) }).value;
  const cached = useRows(vms2);
  const uses = usageByVm(useFetch(vms2.complete && cached.length <= USAGE_VMS_MAX ? "/v1/use/vms" : void 0, { pollMs: 6e4 }).value?.uses);
  const use = (row) => {
    const vm = cached.find(({ project: project2, name: name2 }) => project2 === row.project && name2 === row.vm);
    return vm && uses.size > 0 && a(CpuUse, { share: cpuShare(vm, uses) });
  };
  const columns7 = [
    { id: "vm", name: text2.columns.name, share: 1.5, cell: ({ project: project2, vm }) => a("a", { href: urlPath`/vms/${project2}/${vm}`, title: text2.search.within("vm", project2), children: vm }) },
    { id: "month", name: text2.columns.month, number: true, cell: ({ microsPerHour }) => monthly(microsPerHour) },
    { id: "use", name: text2.columns.use, share: 1.4, cell: use }
  ];
  return a("section", { children: [
    a("h2", { children: t75.dearest }),
    a(Table, { secondary: true, name: t75.dearest, columns: columns7, rows: rows?.costs ?? [], id: ({ project: project2, vm }) => `${project2}/${vm}`, empty: rows && a("p", { children: t75.noVms }) }),
    a("p", { class: "below", children: a("a", { href: "/vms?order=-cost", children: t75.allVms }) })
  ] });
}

// src/pages/cost/summary.tsx
var t76 = text2.cost;
function Summary({ costs, plan: plan2 }) {
  const { month } = costs;
  const [askedBy, askedDay] = [useQuery("by"), Number(useQuery("day"))];
  const by = GROUPINGS.find((id2) => id2 === askedBy) ?? "provider";
  const day2 = Number.isInteger(askedDay) && askedDay > 0 && askedDay <= daysIn(month) ? askedDay : 0;
  const other = by === "label" ? by : "provider";
  const groups2 = useCosts({ month, by: other, days: "true" }).value;
  const current = isCurrent(costs);
  return a($, { children: [
    current && a(Decisions, { plan: plan2, unpriced: costs.unpricedHosts ?? 0 }),
    costs.costs?.some((row) => spent(row) || expected2(row)) ? a($, { children: [
      a(Days, { costs, rows: (by === "project" ? costs : groups2)?.costs, by, day: day2 }),
      a("div", { class: "two", children: [
        a(CostTable, { costs, by: "project", day: day2 }),
        current && !day2 && by !== "label" ? a(DearestVms, {}) : groups2 && a(CostTable, { costs: groups2, by: other, day: day2 })
      ] }),
      a("div", { class: "actions", children: [
        day2 > 0 && a("button", { type: "button", onClick: () => setQuery({ day: "" }), children: t76.wholeMonth }),
        a("button", { type: "button", onClick: () => void downloadCsv(month).catch(showError), children: t76.download })
      ] })
    ] }) : a("p", { class: "hint", children: !current ? t76.emptyMonth : session.get()?.project ? t76.emptyMember : t76.emptyAdmin }),
    !day2 && a(Command, { line: novacron("cost list", [], { month }) })
  ] });
}

// src/pages/cost/page.tsx
var t77 = text2.cost;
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
        costs ? a(About, { costs, before }) : error === void 0 ? text2.footer.connecting : a(ErrorText, { error }),
        error !== void 0 && !costs && month && a("a", { href: "/cost", children: t77.current })
      ] }),
      tab === "summary" && now3?.months?.includes(shown2) && a(MonthSwitch, { month: shown2, months: now3.months })
    ] }),
    a(CostTabs, { current: tab, plan: plan2 }),
    tab === "budgets" ? a(Budgets, {}) : tab === "prices" ? a(Prices, {}) : costs && a(Summary, { costs, plan: plan2 })
  ] });
}
function headline4(costs) {
  const [amount4, month] = [isCurrent(costs) ? costs.expectedMicros : costs.totalMicros, monthName(costs.month)];
  if (!Number(amount4 ?? 0)) return t77.free(month);
  return isCurrent(costs) ? `${text2.overview.expected(roundMoney(amount4), month)}.` : t77.spent(roundMoney(amount4), month);
}
function About({ costs, before }) {
  const previous = useCosts(before ? { month: before, by: "provider" } : void 0).value;
  const project2 = session.get()?.project;
  const parts = [
    isCurrent(costs) && Number(costs.expectedMicros) && t77.soFar(roundMoney(costs.totalMicros)),
    previous && Number(previous.totalMicros) && t77.before(roundMoney(previous.totalMicros), monthName(previous.month)),
    project2 ? t77.countedIn(project2) : t77.counted
  ];
  return a("p", { children: parts.filter(Boolean).join(" · ") });
}
function MonthSwitch({ month, months }) {
  const step = (label3, sign2, to) => a("button", { type: "button", class: "quiet", "aria-label": label3, disabled: !to, onClick: () => setQuery({ month: to === months.at(-1) ? "" : to ?? "", day: "" }), children: sign2 });
  const at = months.indexOf(month);
  return a("div", { class: "month", children: [
    step(t77.earlier, "‹", months[at - 1]),
    a("b", { "aria-live": "polite", children: monthAndYear(month) }),
    step(t77.later, "›", months[at + 1])
  ] });
}

// src/pages/create/command.ts
var lines2 = (typed) => toPairs(fromLines(typed));
var unless3 = (defaultValue, value = "") => value === defaultValue ? "" : value;
function nicOption(values, defaults) {
  const nics = newNics(values).map(nicText);
  if (nics.join(" ") === defaults.network) return void 0;
  return nics.length ? nics : ["none"];
}
var createOptions = (v3, defaults) => ({
  project: inProject(v3.project),
  image: v3.image,
  cdrom: v3.cdrom,
  vcpus: v3.vcpus,
  memory: v3.memory,
  "root-disk": v3.rootDisk,
  disk: words(v3.disks),
  "disk-iops": v3.diskIops,
  "disk-bandwidth": v3.diskBandwidth,
  nic: nicOption(v3, defaults),
  publish: words(v3.publish),
  os: unless3(defaults.os ?? "", v3.os),
  firmware: unless3(defaults.firmware ?? "", v3.firmware),
  "disk-bus": unless3("virtio", v3.diskBus),
  [`tpm=${v3.tpm === "true"}`]: v3.tpm !== defaults.tpm,
  "hardware-version": unless3(defaults.hardwareVersion ?? "", v3.hardwareVersion),
  cpu: v3.cpu === defaults.cpu ? void 0 : v3.cpu || null,
  device: words(v3.devices),
  label: lines2(v3.labels),
  "user-data": v3.userData && "user-data.yaml",
  "ssh-key": !v3.userData && v3.sshKeys && "keys.pub",
  "no-ssh-keys": !v3.userData && !v3.sshKeys,
  description: v3.description?.trim(),
  until: v3.until,
  "deletion-protection": v3.protected,
  failover: unless3(defaults.failover ?? "", v3.failover),
  "run-policy": unless3("on_failure", v3.runPolicy),
  "failover-priority": v3.priority,
  [orderOption(v3.startDelay)]: words(v3.startAfter),
  "start-delay": words(v3.startAfter).length > 0 && Boolean(delaySeconds(v3.startDelay)) && v3.startDelay,
  pool: v3.pool,
  encrypt: v3.encrypt === "true",
  host: v3.host,
  "host-label": lines2(v3.hostLabels),
  where: words(v3.countries),
  attested: words(v3.attested),
  latency: words(v3.latency),
  near: lines2(v3.near),
  "apart-from": lines2(v3.apartFrom),
  "prefer-apart-from": lines2(v3.preferApartFrom),
  domain: v3.domain,
  scoring: unless3("spread", v3.scoring),
  rent: v3.price && `${v3.price}/h`,
  provider: v3.price && v3.provider,
  region: v3.price && v3.region,
  spot: Boolean(v3.price && v3.spot),
  stopped: v3.stopped === "true"
});

// src/pages/create/plan.tsx
var t78 = text2.create;
var DEBOUNCE_MS3 = 300;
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
      post("/v1/vms:plan", { vms: [{ name: values.name || "new", project: values.project, spec: toSpec(values) }], omitSecrets: true }, end.signal).then(
        ({ vms: vms3 }) => setPlan(toPlan(vms3?.[0])),
        (error) => end.signal.aborted || setPlan({ error })
      );
    }, DEBOUNCE_MS3);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  }, [JSON.stringify(values)]);
  return plan2;
}
function PlanPanel({ plan: { vm, error }, image, rents: rents2, budget: budget2 }) {
  const hosts3 = useCandidates(vm?.hosts ?? [], rents2);
  return a("aside", { class: "plan", "aria-label": t78.plan, "aria-live": "polite", children: [
    a("h2", { children: t78.plan }),
    !image && a("p", { class: "hint", children: t78.planHint }),
    error !== void 0 && a("p", { class: "wrong", children: error instanceof ApiError && Object.keys(error.fields).length ? t78.planFields : a(ErrorText, { error }) }),
    vm && a(PlanResult, { vm }),
    rents2 && budget2?.budgetMicros && a("p", { class: "lead", children: text2.budgets.left(budget2.project ?? "", money(Math.max(0, Number(budget2.budgetMicros) - Number(budget2.takenMicros ?? 0)))) }),
    a(LimitsLink, { message: [vm?.message ?? "", ...error instanceof ApiError ? Object.values(error.fields) : []].join(" ") }),
    a(Candidates, { hosts: hosts3.slice(0, SHOWN3), chosen: vm?.host }),
    hosts3.length > SHOWN3 && a("p", { class: "hint", children: t78.moreHosts(hosts3.length - SHOWN3) })
  ] });
}
function LimitsLink({ message }) {
  const project2 = /(?:not offered to|over the budget of) project ([a-z0-9-]+)/.exec(message)?.[1];
  if (!project2 || !hasRole("admin", "cluster")) return null;
  return a("p", { children: a("a", { href: urlPath`/projects/${project2}`, children: t78.openProject(project2) }) });
}
function PlanResult({ vm }) {
  if (vm.action === "refused") return a("p", { class: "wrong", children: linkedMessage(vm.message) });
  if (vm.action !== "create") return a("p", { class: "wrong", children: t78.exists(vm.name ?? "") });
  const rental = vm.rental;
  return a("p", { class: "answer", children: [
    a(StateIcon, { state: vm.host || !vm.message ? "done" : "warning" }),
    a("span", { children: [
      vm.host ? t78.goesTo(vm.host) : formatMessage(vm.message) || t78.fine,
      vm.costMicrosPerHour && ` ${text2.budgets.price(monthly(vm.costMicrosPerHour))}`,
      rental && a("small", { children: text2.candidates.rent(rental.machine ?? "", perHour(rental.priceMicrosPerHour)) })
    ] })
  ] });
}

// src/pages/create/page.tsx
var t79 = text.create;
var VM3 = {
  list: "vms",
  title: t79.title,
  verb: t79.verb,
  arrange: (groups2) => groups2,
  planned: (values) => values,
  send: (values) => change("POST", urlPath`/v1/projects/${values.project}/vms`, { name: values.name, spec: toSpec(values), stopped: values.stopped === "true" }),
  command: (values, defaults) => novacron("vm create", [values.name], createOptions(values, defaults))
};
var CreateVm = () => a(CreateForm, { of: VM3, children: a("section", { class: "import", children: [
  a("h2", { children: t79.import }),
  a("p", { class: "hint", children: t79.importHint }),
  a(Command, { line: "novacron vm import web.ova --dry-run" })
] }) });
function useForm({ arrange }) {
  const scope = session.get()?.project;
  const requested = useQuery("project");
  const projects2 = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project"] }).value?.projects;
  const preset = Object.entries({ network: useQuery("network"), image: useQuery("image") }).filter(([, value]) => value);
  const { typed, set: set3, discard } = useDraft("create", preset.length ? Object.fromEntries(preset) : void 0);
  const first = requested || scope || "default";
  const project2 = typed.project ?? first;
  const options = useFormOptions(project2);
  const own2 = options.images ?? [];
  const [defaultImage, setDefaultImage] = s("");
  const defaults = useFetch(urlPath`/v1/projects/${project2}/vmDefaults`, { kinds: ["project", "setting"] }).value;
  const sshKeys = stored2("ssh-keys", "");
  const image = typed.cdrom ? EMPTY_IMAGE : defaultImage;
  const initial = { project: first, image, sshKeys: sshKeys.get(), ...defaults && defaultValues(defaults, { image, ...typed }, own2) };
  const chosen = projects2?.find(({ name: name2 }) => name2 === project2);
  const all = arrange(groups({ ...options, projects: projects2 ?? [{ name: first }], bridges: chosen?.offers?.bridges, pools: chosen?.offers?.pools, initial }));
  const fields2 = all.flatMap((group) => group.fields);
  const values = filled(fields2, typed);
  const mostUsed = own2.filter((it) => !isIso(it)).reduce((a6, b) => (a6?.vms ?? -1) >= (b.vms ?? 0) ? a6 : b, void 0)?.name;
  y(() => {
    if (!options.images || values.image === EMPTY_IMAGE || own2.some(({ name: name2 }) => name2 === values.image)) return;
    setDefaultImage(mostUsed ?? "");
    set3({ name: "image" }, "");
  }, [mostUsed, project2]);
  return { all, fields: fields2, values, initial, defaults, budget: chosen?.budget, sshKeys, set: set3, discard };
}
function CreateForm({ of: of2, children }) {
  const { all, fields: fields2, values, initial, defaults, budget: budget2, sshKeys, set: set3, discard } = useForm(of2);
  const plan2 = usePlan2(defaults ? of2.planned(values) : {});
  const [submitError, setSubmitError] = s();
  const [busy2, setBusy] = s(false);
  const blocker = useBlocker();
  const error = submitError ?? plan2.error;
  const submit = async (event) => {
    event.preventDefault();
    if (!allValid(fields2, values)) return;
    setBusy(true);
    try {
      await of2.send(values);
      discard();
      sshKeys.set(values.sshKeys ?? "");
      navigate(urlPath`/${of2.list}/${values.project}/${values.name}`);
    } catch (reason2) {
      setSubmitError(reason2 instanceof Declined ? void 0 : reason2);
      setBusy(false);
    }
  };
  const update4 = (field, value) => {
    setSubmitError(void 0);
    set3(field, value);
  };
  const input = (field) => a(
    Field,
    {
      ...field,
      current: values[field.name] ?? "",
      error: validationError(field, values[field.name]) ?? fieldError(error, field.path ?? field.name),
      onChange: (value) => update4(field, value)
    },
    field.name
  );
  return a($, { children: [
    a(Heading, { title: of2.title, within: [text.pages[of2.list] ?? "", `/${of2.list}`] }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: all, values, input }),
        submitError !== void 0 && a("p", { class: "wrong", role: "alert", children: a(ErrorText, { error: submitError, shownFields: fields2.map(({ name: name2, path: path15 }) => path15 ?? name2), otherwise: t79.fixFields }) }),
        a("div", { class: "buttons", children: a("button", { class: "main", disabled: busy2 || !defaults || blocker !== void 0, title: blocker, children: busy2 ? text.form.busy : of2.verb }) }),
        a(Command, { line: of2.command(values, initial) })
      ] }),
      a("div", { children: [
        a(PlanPanel, { plan: plan2, image: values.image, rents: Boolean(values.price), budget: budget2 }),
        children
      ] })
    ] })
  ] });
}

// src/pages/events/entries.ts
var t80 = text2.history;
var SHOWN4 = 4;
var shown = (field) => field.kind === "size" && field.value ? mib(toMib(field.value)) : displayValue(field).replaceAll("\n", ", ");
var differing = (rows) => rows.filter(([, before = "", after = ""]) => before !== after).map(([label3, before, after]) => `${label3} ${t80.arrow(before || text2.merge.nothing, after || text2.merge.nothing)}`);
var edited = (rows) => rows.filter(([, before, after]) => before !== after).map(([label3]) => t80.edited(label3));
function vmDifferences(before, after) {
  const [a6, b] = [before.spec, after.spec];
  const comparable = (spec) => fieldsOfSpec(spec).filter(({ kind }) => kind !== "prose" && kind !== "secret" && kind !== "file");
  const now3 = JSON.stringify(a6) === JSON.stringify(b) ? [] : comparable(b);
  const pairs2 = (now3.length ? comparable(a6) : []).flatMap((old) => now3.filter(({ name: name2, value }) => name2 === old.name && value !== old.value).map((field) => [old, field]));
  const f6 = text2.create.fields;
  const differences = [
    ...differing([[text2.columns.name, before.name, after.name], [f6.image, a6.image, b.image], [f6.pool, a6.pool, b.pool], [text2.vmSchedule.label, before.schedule?.times, after.schedule?.times], ...pairs2.map(([old, field]) => [old.label, shown(old), shown(field)])]),
    ...edited([[text2.notes.title, a6.description, b.description]])
  ];
  const reversible = pairs2.filter(([{ name: name2 }]) => name2 !== "rootDiskMib" && name2 !== "disks");
  return { differences, undo: reversible.length ? Object.fromEntries(reversible.map(([{ name: name2, value = "" }]) => [name2, value])) : void 0 };
}
var labelsOf = ({ labels }) => toLines(labels).replaceAll("\n", ", ");
var hostDifferences = (a6, b) => [...differing([[text2.columns.labels, labelsOf(a6), labelsOf(b)]]), ...edited([[text2.notes.title, a6.description, b.description]])];
function compare2({ vm, vmBefore, host, hostBefore, kind, verb: verb2 }, inOperation) {
  if (verb2 !== "changed" || kind !== "vm" && kind !== "host") return inOperation && verb2 === "created" ? void 0 : { differences: [] };
  const found = vm && vmBefore ? vmDifferences(vmBefore, vm) : { differences: host && hostBefore ? hostDifferences(hostBefore, host) : [] };
  if (found.differences.length) return found;
  if (host && hostBefore) return { ...found, detail: [[hostBefore.status, host.status], [hostBefore.schedule, host.schedule]].flatMap(([a6, b]) => a6 === b ? [] : t80.arrow(a6, b)).join(", ") };
  if (inOperation) return void 0;
  if (!vm || !vmBefore) return found;
  return vm.phase === vmBefore.phase && vm.message === vmBefore.message ? void 0 : { ...found, detail: [vm.phase, vm.message].filter(Boolean).join(": ") };
}
function entries2(events = []) {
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
      const { vm, vmBefore, kind, project: project2, name: name2 } = change2;
      const operation = kind === "vm" ? byVm.get(`${project2}/${name2}`) ?? operations2.get(vm?.operation) : void 0;
      if (operation && vm?.host && vmBefore && vm.host !== vmBefore.host) operation.detail = vmBefore.host ? t80.arrow(vmBefore.host, vm.host) : t80.on(vm.host);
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
function describe2({ change: { operation, alert, verb: verb2 }, differences, detail }) {
  if (operation) return [kindName(operation), detail].filter(Boolean).join(" ");
  if (alert) return t80.alert(alert.rule, alert.state);
  return differences.join("; ") || detail || verb2;
}

// src/pages/groups/data.ts
var LIVE = { kinds: ["vm group", "vm"], pollMs: 1e4 };
var groupPage = (project2, name2) => urlPath`/groups/${project2}/${name2}`;
var groupPath = ({ project: project2, name: name2 }) => urlPath`/v1/projects/${project2}/vm-groups/${name2}`;
var groupCommand = (verb2, { project: project2, name: name2 }, options) => novacron(`vm-group ${verb2}`, [name2], { project: inProject(project2), ...options });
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
  const time = useCell(now);
  const steps2 = operation.steps ?? [];
  const end = operation.endedAt ? Date.parse(operation.endedAt) : time;
  return a($, { children: [
    steps2.length > 0 && a("ol", { class: "steps", children: steps2.map((step, index) => a("li", { children: [
      a("span", { children: step.name?.replaceAll("_", " ") }),
      a("b", { children: formatDuration((steps2[index + 1] ? Date.parse(steps2[index + 1]?.begunAt ?? "") : end) - Date.parse(step.begunAt ?? "")) })
    ] }, index)) }),
    operation.message && a("p", { children: withLinks(operation.message) }),
    a(Progress, { operation })
  ] });
}

// src/pages/events/list.tsx
var t81 = text2.history;
function HistoryList({ entries: entries3, ofOne }) {
  if (!entries3.length) return a("p", { class: "hint", children: t81.none });
  return a("ol", { class: "events", children: [...entries3].reverse().map((entry) => a("li", { children: [
    a(Time, { at: entry.at }),
    a("div", { children: [
      a(What, { entry, ofOne }),
      Boolean(entry.more) && t81.more(entry.more ?? 0),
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
      a("a", { class: "operation", href: urlPath`/operations/${operation.id}`, children: describe2(entry) }),
      " ",
      !ofOne && a(Subject, { operation }),
      " ",
      a(OperationState, { operation }),
      ofOne ? a(StepList, { operation }) : operation.message && withLinks(` ${operation.message}`)
    ] });
  if (ofOne && (change2.kind === "vm" || change2.alert)) return a($, { children: describe2(entry) });
  return a($, { children: [
    !change2.alert && change2.kind,
    " ",
    a(ObjectLink, { change: change2 }),
    " ",
    describe2(entry)
  ] });
}
function Undo({ entry: { change: change2, undo } }) {
  const [vm, last] = [vms2.get(change2.object), change2.deleted && change2.vmBefore];
  const button3 = (label3, act) => a(ActionGroup, { class: "of-row", label: change2.name, children: a("button", { type: "button", class: "small", onClick: act, children: label3 }) });
  if (vm) return undo ? button3(t81.changeBack, () => changeVm(vm, undo)) : null;
  return last ? button3(t81.createAgain, () => createAgain(last)) : null;
}
var PAGES = {
  vm: ({ project: project2, name: name2, object }) => urlPath`/vms/${project2}/${vms2.get(object)?.name ?? name2}`,
  "vm group": ({ project: project2, name: name2 }) => groupPage(project2, name2),
  host: (change2) => urlPath`/hosts/${change2.name}`,
  project: (change2) => urlPath`/projects/${change2.name}`,
  provider: (change2) => urlPath`/providers/${change2.name}`,
  "deleted vm": (change2) => urlPath`/vms/deleted?q=vm:${change2.name}`,
  store: () => "/backups/stores",
  "backup policy": () => "/backups/policies",
  "host price": () => "/cost/prices",
  network: ({ project: project2, name: name2 }) => networkPage(project2, name2),
  firewall: ({ project: project2, name: name2 }) => namedIn("firewalls", project2, name2),
  address: ({ project: project2, name: name2 }) => namedIn("addresses", project2, name2),
  "address pool": () => "/networks/addresses",
  "host link": ({ name: name2 }) => urlPath`/hosts/${name2}`,
  territory: () => "/settings/places",
  location: () => "/settings/places"
};
function ObjectLink({ change: change2 }) {
  const name2 = change2.name || (change2.kind === "host link" ? hosts.get(change2.object)?.name : void 0);
  if (change2.kind === "advice plan") return null;
  const address2 = change2.deleted || !name2 ? void 0 : PAGES[change2.kind]?.({ ...change2, name: name2 });
  return address2 && isGranted(address2) ? a("a", { href: address2, children: name2 }) : a("span", { children: name2 || change2.object });
}

// src/pages/events/page.tsx
var t82 = text2.history;
var KINDS2 = ["vm", "vm group", "host", "node", "image", "project", "credential", "session", "setting", "alert", "backup", "store", "network", "firewall", "address", "provider", "territory", "location"];
var HIDDEN = ["session", "alert"];
var GRANTED = ["vm", "alert", "backup"];
var LIMIT2 = 300;
function EventsPage() {
  const [kind, name2, by, requested, untilRevision] = [useQuery("kind"), useQuery("name"), useQuery("by"), useQuery("period"), useQuery("until")];
  const period = t82.periods.find(([value2]) => value2 === requested)?.[0] ?? "";
  const since = A(() => period && new Date(Date.now() - toMs(period)).toISOString(), [period]);
  const query2 = new URLSearchParams(Object.entries({ limit: String(LIMIT2), before: "true", kinds: kind, name: name2, by, since, untilRevision }).filter(([, value2]) => value2));
  const { value } = useFetch(`/v1/events?${query2}`, { kinds: untilRevision ? [] : kind ? [kind, "operation"] : ["vm", "vm group", "operation", "host", "network", "firewall", "address", "address pool"] });
  const events = value?.events ?? [];
  const rows = A(() => entries2(events).filter(({ change: change2 }) => kind || !HIDDEN.includes(change2.kind)), [value]);
  const oldest2 = events.length === LIMIT2 && events[0]?.revision;
  const set3 = (values) => setQuery({ ...values, until: "" });
  const field = (id2, label3, value2) => a("input", { type: "search", "aria-label": label3, placeholder: label3, value: value2, onChange: (event) => set3({ [id2]: event.currentTarget.value.trim() }) });
  return a($, { children: [
    a(Heading, { title: text2.pages.events ?? "", children: value?.keptSince && t82.keptSince(exactTime(value.keptSince)) }),
    a("div", { class: "toolbar", children: [
      field("name", t82.name, name2),
      field("by", t82.by, by),
      a(Choices, { name: text2.charts.period, current: period, choices: t82.periods.map(([value2, label3]) => ({ value: value2, label: label3 })), choose: (period2) => set3({ period: period2 }) }),
      a(Choices, { name: t82.kind, current: kind, choices: (hasGrant() ? GRANTED : KINDS2).map((value2) => ({ value: value2, label: value2 })), choose: (value2) => set3({ kind: value2 === kind ? "" : value2 }) }),
      kind && !untilRevision && a(Command, { line: novacron("event list", [], { selector: name2 && `${kind}=${name2}`, kind: name2 ? "" : kind, by, since: period, limit: LIMIT2 }) })
    ] }),
    value && a(HistoryList, { entries: rows }),
    oldest2 && a("p", { class: "older", children: a("a", { href: `/events?${new URLSearchParams({ kind, name: name2, by, period, until: String(BigInt(oldest2) - 1n) })}`, children: t82.older }) })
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
  if (Array.isArray(line)) return line.map((name2) => parts.find((part) => part.name === name2) ?? { name: name2, state: "waiting" });
  return parts.map((part) => part.name === line.name ? { ...line, readAt: line.rows ? Date.now() : part.readAt } : part);
}
function useParts(list2) {
  const [state3, setState] = s({ parts: [] });
  y(() => {
    let [parts, ended] = [state3.parts, false];
    let request2 = new AbortController();
    const read2 = async () => {
      request2 = new AbortController();
      const timer = setTimeout(() => request2.abort(), TIMEOUT_MS);
      try {
        for await (const line of jsonLines(await stream(`/v1/everywhere/${list2}`, request2.signal))) setState({ parts: parts = merged(parts, line) });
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

// src/pages/hosts/rented.tsx
var t83 = text2.rentedHosts;
function giveBack({ id: id2, name: name2 }) {
  const run = async () => void await change("POST", `${urlPath`/v1/rented-hosts/${id2}`}:return`);
  openDialog(
    a(ActionDialog, { title: t83.returnTitle(name2), verb: t83.giveBack, command: () => novacron("host return", [name2]), run, children: a("p", { children: t83.returnEffect }) })
  );
}
function keep({ id: id2, name: name2 }) {
  const run = async () => void await change("POST", `${urlPath`/v1/rented-hosts/${id2}`}:keep`, { until: "" });
  openDialog(
    a(ActionDialog, { title: t83.keepTitle(name2), verb: t83.keep, command: () => novacron("host keep", [name2], { until: "none" }), run, children: a("p", { children: t83.keepEffect }) })
  );
}
var endOf = ({ endedAt, until: until2, idleUntil }) => endedAt || [until2, idleUntil].filter(Boolean).sort()[0];
function action(row) {
  if (row.status === "returning") return a(AdminButton, { label: t83.keep, act: () => keep(row) });
  return (row.status === "installing" || row.status === "ready") && a(AdminButton, { label: t83.giveBack, act: () => giveBack(row) });
}
var COLUMNS15 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "state", name: text2.columns.state, sortKey: ({ status: status2 }) => status2, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "machine", name: t83.machine, share: 1.4, wide: true, cell: ({ machine, zone }) => machine && t83.machineIn(machine, zone ?? "") },
  { id: "cost", name: t83.cost, number: true, cell: ({ priceMicrosPerHour }) => priceMicrosPerHour && perHour(priceMicrosPerHour) },
  { id: "end", name: t83.end, cell: (row) => a(Time, { at: endOf(row) }) },
  { id: "message", name: t83.message, share: 3, wide: true, cell: ({ message }) => a("span", { title: message, children: linkedMessage(message) }) },
  { id: "actions", name: text2.operations.actions, cell: action }
];
function RentedHosts() {
  const { value } = useFetch("/v1/rented-hosts", { kinds: ["rented host", "vm"], minIntervalMs: 3e3, showsError: true });
  const rows = value?.rentedHosts ?? [];
  if (!rows.length) return null;
  return a("section", { children: [
    a("h2", { children: t83.title }),
    a(Table, { secondary: true, name: t83.title, columns: COLUMNS15, rows, id: ({ id: id2 }) => id2, order: "name" }),
    a(Command, { line: novacron("host rentals", []) })
  ] });
}

// src/pages/hosts/page.tsx
var t84 = text2.hosts;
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
  { id: "name", name: c4.name, share: 1.6, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => a(HostName, { name: name2 }) },
  { id: "state", name: c4.state, share: 1.2, sortKey: hostState, cell: (row) => a(State, { state: hostState(row) }) },
  { id: "cpu", name: t84.allocatedOf.cpu, share: 1.2, sortKey: cpu, cell: (row) => a(AllocationBar, { host: row, share: cpu(row), of: t84.of(Number(row.usedCpuMillicores ?? 0) / 1e3, Number(row.cpuMillicores ?? 0) / 1e3) }) },
  { id: "memory", name: t84.allocatedOf.memory, share: 1.2, wide: true, sortKey: memory, cell: (row) => a(AllocationBar, { host: row, share: memory(row), of: text2.overview.of(mib(row.usedMemoryMib), mib(row.memoryMib)) }) },
  { id: "disk", name: t84.allocatedOf.disk, share: 1.2, wide: true, sortKey: disk, cell: (row) => a(AllocationBar, { host: row, share: disk(row), of: text2.overview.of(mib(row.usedDiskMib), mib(row.diskMib)) }) },
  { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name: name2 }) => a("a", { href: `/vms?q=${encodeURIComponent(`host:${name2}`)}`, children: vms3 }) },
  { id: "node", name: t84.node, share: 0.8, wide: true, sortKey: ({ node = "" }) => node, cell: ({ node }) => node },
  { id: "fencing", name: t84.fencing, share: 0.9, wide: true, sortKey: ({ fencing = "" }) => fencing, cell: ({ fencing, far }) => far ? t84.far : t84.fencings[fencing ?? ""] ?? fencing },
  { id: "labels", name: c4.labels, share: 2.4, wide: true, cell: ({ labels }) => a(Labels, { labels }) }
];
var ZONE_COLUMNS = HOST_COLUMNS.filter(({ id: id2 }) => !["cpu", "memory", "disk", "fencing"].includes(id2));
var STATES2 = (state3) => ["lost", "unattended", "asleep"].includes(state3) ? `status=${state3}` : `status=ready AND schedule=${state3 === "ready" ? "open" : state3}`;
var NAMES4 = { state: STATES2, node: "node", driver: "driver" };
var hostSearchData = (host) => ({
  words: [host.name, hostState(host), host.node, host.driver, host.description, t84.fencings[host.fencing ?? ""], ...Object.entries(host.labels ?? {}).map((pair) => pair.join("="))].join(" ").toLowerCase(),
  labels: host.labels,
  fields: { state: hostState(host), node: host.node, driver: host.driver }
});
function Hosts() {
  const listed3 = useHostsWithAllocation();
  const parts = parse(useQuery("q"));
  const found = listed3.filter((host) => matchesFilter(parts, hostSearchData(host)));
  const [all, rows, zones] = [listed3.filter((host) => !isZone(host)), found.filter((host) => !isZone(host)), found.filter(isZone)];
  const selected = selector2(parts, NAMES4, listed3, found);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = rows.filter(({ id: id2 }) => chosen.has(id2));
  return a($, { children: [
    a(Heading, { title: text2.pages.hosts ?? "", actions: hasRole("admin", "cluster") && a(Actions4, {}), children: hosts.complete && t84.count(rows.length, all.length) }),
    a(MaintenanceNote, {}),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t84.filter }),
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
        empty: a("p", { children: all.length ? text2.vms.none : hosts.complete ? t84.none : text2.vms.loading })
      }
    ),
    a(RentedHosts, {}),
    zones.length > 0 && a("section", { children: [
      a("h2", { children: t84.zones }),
      a(Table, { name: t84.zones, columns: ZONE_COLUMNS, rows: zones, id: ({ id: id2 = "" }) => id2, order: "name", secondary: true, menu: hasHostMenu() ? openHostMenu : void 0 })
    ] })
  ] });
}
var Actions4 = () => a($, { children: [
  a("button", { type: "button", onClick: () => maintain([]), children: text2.maintenance.all }),
  a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createToken(t84.add), children: t84.add })
] });
function MaintenanceNote() {
  const open3 = useRows(operations).find(({ kind, status: status2 }) => kind === "maintain" && (status2 === "running" || status2 === "stuck"));
  if (!open3) return null;
  return a("p", { class: "message", children: a("a", { href: urlPath`/operations/${open3.id}`, children: open3.status === "stuck" ? text2.maintenance.stopped : text2.maintenance.underway }) });
}
var Selected2 = ({ hosts: hosts3, clear }) => a(ActionGroup, { class: "selected", label: text2.vms.selected(hosts3.length), children: [
  a("b", { children: text2.vms.selected(hosts3.length) }),
  HOST_VERBS.filter((verb2) => verb2.many && !whyNot(verb2, hosts3)).map((verb2) => a("button", { type: "button", onClick: () => verb2.run(hosts3), children: verb2.label }, verb2.id)),
  a("button", { type: "button", class: "quiet", onClick: clear, children: text2.vms.clear })
] });

// src/pages/everywhere/lists.tsx
var c5 = text2.columns;
var ClusterLink = ({ cluster: cluster2, path: path15 = "/", children }) => a("a", { href: `/v1/open?${new URLSearchParams({ cluster: cluster2, path: path15 })}`, target: "_self", children });
var plain = (id2, name2, value, share3 = 1) => ({ id: id2, name: name2, share: share3, wide: true, sortKey: (row) => value(row) ?? "", cell: value });
function firstColumns(path15, state3) {
  const link4 = (row) => a(ClusterLink, { cluster: row.cluster, path: path15(row), children: row.name || row.cluster });
  return [
    { id: "name", name: c5.name, share: 1.6, sortKey: ({ name: name2 = "" }) => name2, cell: link4 },
    { id: "cluster", name: text2.everywhere.cluster, sortKey: ({ cluster: cluster2 }) => cluster2, cell: ({ cluster: cluster2 }) => cluster2 },
    { id: "state", name: c5.state, share: 1.2, sortKey: state3, cell: (row) => a(State, { state: state3(row) }) }
  ];
}
var VMS = {
  id: "vms",
  command: "vm list -A",
  search: searchData2,
  columns: [
    ...firstColumns(({ project: project2, name: name2 }) => urlPath`/vms/${project2}/${name2}`, vmState),
    plain("host", c5.host, ({ host }) => host, 1.4),
    plain("project", c5.project, ({ project: project2 }) => project2),
    { id: "cpus", name: c5.cpus, share: 0.6, wide: true, number: true, sortKey: ({ spec }) => spec.vcpus, cell: ({ spec }) => spec.vcpus },
    { id: "memory", name: c5.memory, share: 0.8, wide: true, number: true, sortKey: ({ spec }) => spec.memoryMib, cell: ({ spec }) => mib(spec.memoryMib) },
    plain("image", c5.image, ({ spec }) => spec.image, 1.3),
    plain("address", c5.address, ({ addresses: addresses2 }) => addresses2?.join(", "), 1.4)
  ]
};
var HOSTS2 = {
  id: "hosts",
  command: "host list",
  search: hostSearchData,
  columns: [
    ...firstColumns(({ name: name2 }) => urlPath`/hosts/${name2}`, hostState),
    ...HOST_COLUMNS.filter(({ id: id2 }) => ["cpu", "memory", "disk"].includes(id2)).map((column) => ({ ...column, wide: true })),
    { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0 }) => vms3 },
    { id: "labels", name: c5.labels, share: 1.6, wide: true, cell: ({ labels }) => a(Labels, { labels }) }
  ]
};
var ALERTS = {
  id: "alerts",
  command: "alert list",
  search: (alert) => ({
    words: [alert.name, alert.summary, alert.rule].join(" ").toLowerCase(),
    fields: { state: alertState(alert), severity: alert.severity, rule: alert.rule }
  }),
  columns: [
    ...firstColumns(({ name: name2 }) => urlPath`/alerts?q=${name2}`, alertState),
    plain("severity", text2.everywhere.severity, ({ severity: severity2 }) => severity2),
    plain("summary", text2.alerts.summary, ({ summary: summary3, rule }) => summary3 || rule, 4),
    { id: "since", name: text2.alerts.since, wide: true, sortKey: ({ beganAt = "" }) => beganAt, cell: ({ beganAt }) => a(Time, { at: beganAt }) }
  ]
};

// src/pages/everywhere/page.tsx
var t85 = text2.everywhere;
var HELP = "docs/vms/dashboard.md#several-clusters";
function Everywhere() {
  const { path: path15 } = useCell(route);
  if (useCell(signedOut)) return a(Ended, { title: t85.signedOut });
  return path15 === "/hosts" ? a(View, { list: HOSTS2 }, path15) : path15 === "/alerts" ? a(View, { list: ALERTS }, path15) : a(View, { list: VMS });
}
var Ended = ({ title: title3 }) => a("main", { children: [
  a(Heading, { help: HELP, title: title3, children: t85.again }),
  a(Command, { line: novacron("dashboard", [], { everywhere: true }) })
] });
function View({ list: list2 }) {
  const { parts, disconnected } = useParts(list2.id);
  const filter = useQuery("q");
  const all = A(() => parts.flatMap(({ name: name3, rows: rows2 = [] }) => rows2.map((row) => ({ ...row, cluster: name3 }))), [parts]);
  const rows = A(() => {
    const terms3 = parse(filter);
    return all.filter((row) => {
      const data = list2.search(row);
      return matchesFilter(terms3, { ...data, words: `${data.words} ${row.cluster.toLowerCase()}`, fields: { ...data.fields, cluster: row.cluster } });
    });
  }, [all, filter]);
  if (disconnected) return a(Ended, { title: t85.disconnected });
  const name2 = text2.pages[list2.id] ?? "";
  const waiting = parts.filter(({ state: state3 }) => state3 === "waiting").map(({ name: name3 }) => name3);
  const read2 = parts.filter(({ rows: rows2 }) => rows2).length;
  return a("div", { class: "frame", children: [
    a(Navigation, { parts, current: list2.id }),
    a("main", { children: [
      a(Heading, { help: HELP, title: read2 ? t85.title(t85.counts[list2.id](all.length), read2, parts.length) : name2, children: waiting.length ? t85.waiting(waiting) : t85.about }),
      a(Problems, { parts: parts.filter(({ state: state3, truncated }) => truncated || state3 !== "ready" && state3 !== "waiting") }),
      a("div", { class: "toolbar", children: [
        a(Filter, { label: t85.filter }),
        !filter && a(Command, { line: novacron(list2.command, [], { everywhere: true }) })
      ] }),
      a(Table, { name: name2, columns: list2.columns, rows, id: ({ cluster: cluster2, id: id2 }) => `${cluster2}/${id2}`, order: "name", empty: a("p", { children: all.length > 0 && text2.vms.none }) })
    ] })
  ] });
}
var Problems = ({ parts }) => parts.length ? a("ul", { class: "problems", "aria-label": t85.incomplete, children: parts.map(({ name: name2, state: state3, message, rows, truncated, readAt }) => a("li", { class: "problem", children: [
  a(StateIcon, { state: rows ? "warning" : state3 }),
  a("div", { children: [
    a("h2", { children: `${name2} ${t85.problems[state3]}` }),
    state3 === "stale" && a("p", { children: t85.stale }),
    truncated && a("p", { children: t85.truncated(rows?.length ?? 0) }),
    !rows && a("p", { children: t85.missing(readAt ? clockTime(readAt) : "") }),
    message && a("p", { children: withLinks(message) })
  ] })
] }, name2)) }) : null;
function Navigation({ parts, current }) {
  const [open3, setOpen] = s(false);
  return a("nav", { class: open3 ? "open" : "", "aria-label": text2.nav.label, children: [
    a(NavHeader, { open: open3, setOpen, children: a("span", { children: t85.name }) }),
    a("div", { class: "spots", children: [
      a("ul", { children: [VMS, HOSTS2, ALERTS].map(({ id: id2 }) => a("li", { children: a("a", { href: `/${id2}`, "aria-current": id2 === current ? "page" : void 0, children: text2.pages[id2] }) }, id2)) }),
      a("ul", { "aria-label": t85.clusters, children: parts.map(({ name: name2, state: state3, rows }) => a("li", { children: a(ClusterLink, { cluster: name2, children: [
        a(State, { state: state3, word: name2 }),
        " ",
        a("small", { children: rows ? count(rows.length) : text2.states[state3] ?? state3 })
      ] }) }, name2)) }),
      a("div", { class: "who", children: a("button", { type: "button", class: "quiet small", onClick: signOut, children: text2.nav.signOut }) })
    ] })
  ] });
}

// src/pages/files/download.tsx
var t86 = text2.files;
var BYTES_MAX = 256 * 1024 * 1024;
var isTooLarge = ({ kind, sizeBytes = "0" }) => kind === "file" && Number(sizeBytes) > BYTES_MAX;
var fileName = (place3, { kind }) => printable(partsOf(place3).at(-1) ?? place3.backup.vm) + (kind === "directory" ? ".tar" : "");
function decode(base642) {
  const binary = atob(base642);
  const decoded = new Uint8Array(binary.length);
  for (let index = 0; index < binary.length; index++) decoded[index] = binary.charCodeAt(index);
  return decoded;
}
function showCommand(place3, file2, isLarge = true) {
  const name2 = fileName(place3, file2);
  openDialog(
    a(ActionDialog, { title: isLarge ? t86.tooLargeTitle(name2) : t86.downloading(name2), verb: t86.download, command: () => commandFor("cp", place3, `./${name2}`), children: a("p", { children: isLarge ? t86.tooLargeHint(bytes(BYTES_MAX)) : t86.brokenHint }) })
  );
}
async function receive(place3, file2) {
  const task = new Task(t86.downloading(fileName(place3, file2)));
  const end = new AbortController();
  const buttons = [[text2.form.cancel, () => end.abort()]];
  const parts = [];
  let size4 = 0;
  task.progress("", { buttons });
  try {
    for await (const { found, data = "", complete } of streamed(requestFor("readFile", place3), end.signal)) {
      file2 = found ?? file2;
      const part = decode(data);
      size4 += part.length;
      if (size4 > BYTES_MAX || isTooLarge(file2)) return task.fail(t86.tooLarge, { buttons: [[t86.showCommand, () => showCommand(place3, file2)]] });
      parts.push(part);
      if (complete) {
        saveFile(fileName(place3, file2), new Blob(parts, { type: "application/octet-stream" }));
        return task.succeed(bytes(size4));
      }
      if (size4) task.progress(file2.kind === "file" ? text2.overview.of(bytes(size4), bytes(file2.sizeBytes)) : bytes(size4), { buttons });
    }
    throw new Error(t86.broken);
  } catch (error) {
    if (end.signal.aborted) task.succeed(text2.results.cancelled);
    else task.failWith(error, { buttons: [[t86.showCommand, () => showCommand(place3, file2, false)]] });
  }
}
var download = (place3, file2) => isTooLarge(file2) ? showCommand(place3, file2) : void keepTabOpen(() => receive(place3, file2));

// src/pages/files/listing.ts
var EMPTY = { files: [] };
function useListing(place3) {
  const request2 = requestFor("browse", place3);
  const [attempt, setAttempt] = s(0);
  const key = `${attempt} ${request2.path}`;
  const [state3, setState] = s({ key, listing: EMPTY });
  const [filesystems, setFilesystems] = s();
  y(() => {
    const end = new AbortController();
    let listing = EMPTY;
    const update4 = (changes2) => end.signal.aborted || setState({ key, listing: listing = { ...listing, ...changes2 } });
    const read2 = async () => {
      for await (const { found, filesystems: filesystems2, files: files2, complete, moreFiles = "0" } of streamed(request2, end.signal)) {
        if (found) update4({ found });
        if (filesystems2) setFilesystems(filesystems2);
        if (files2) update4({ files: [...listing.files, ...files2] });
        if (complete) return update4({ isComplete: true, moreFiles: Number(moreFiles) });
      }
      throw new Error(text2.files.incomplete);
    };
    update4({});
    read2().catch((error) => update4({ error }));
    return () => end.abort();
  }, [key]);
  return { listing: state3.key === key ? state3.listing : EMPTY, filesystems, retry: () => setAttempt(attempt + 1) };
}

// src/pages/files/page.tsx
var t87 = text2.files;
var isUnnamed = ({ name: name2 = "" }) => name2.includes("�");
function Name({ row }) {
  const name2 = printable(row.name) + (row.kind === "directory" ? "/" : "");
  const opens = (row.kind === "directory" || row.kind === "link") && !isUnnamed(row);
  return a("span", { title: isUnnamed(row) ? t87.unreadableName : name2, children: [
    a("bdi", { children: opens ? a("a", { href: pageOf(row.place), children: name2 }) : name2 }),
    row.target && a("small", { children: [
      " → ",
      printable(row.target)
    ] })
  ] });
}
var COLUMNS16 = [
  { id: "name", name: text2.columns.name, share: 2.4, sortKey: ({ kind, name: name2 }) => `${kind === "directory" ? 0 : 1} ${name2}`, cell: (row) => a(Name, { row }) },
  { id: "size", name: t87.size, number: true, descending: true, sortKey: ({ kind, sizeBytes = "0" }) => kind === "file" ? Number(sizeBytes) : -1, cell: ({ kind, sizeBytes }) => kind === "file" && bytes(sizeBytes) },
  { id: "modified", name: t87.modified, wide: true, descending: true, sortKey: ({ modifiedAt = "" }) => modifiedAt, cell: ({ modifiedAt }) => a(Time, { at: modifiedAt }) },
  { id: "mode", name: t87.mode, wide: true, share: 0.6, cell: ({ mode = 0 }) => mode.toString(8).padStart(4, "0") },
  { id: "owner", name: t87.owner, wide: true, share: 0.8, cell: ({ uid = 0, gid = 0 }) => `${uid}:${gid}` },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.3,
    cell: (row) => row.kind !== "other" && !isUnnamed(row) && a("button", { type: "button", class: "small", onClick: () => download(row.place, row), children: t87.download })
  }
];
function BackupFiles({ names: [project2 = "", id2 = ""] }) {
  const { value: backup, error } = useFetch(urlPath`/v1/projects/${project2}/backups/${id2}`, { showsError: true });
  const [path15, filesystem] = [useQuery("path") || "/", useQuery("filesystem")];
  const all = [text2.pages.backups ?? "", "/backups"];
  if (!backup) return a(Heading, { title: t87.list, within: all, children: placeholderText(error, t87.missing) });
  const { vm = "", vmExists, takenAt } = backup;
  return a($, { children: [
    a(Heading, { title: t87.title(vm), within: vmExists ? [all[0], urlPath`/vms/${project2}/${vm}/backups`] : all, children: takenAt && t87.backupOf(exactTime(takenAt)) }),
    a(Directory, { place: { backup, path: path15, filesystem } })
  ] });
}
function Directory({ place: place3 }) {
  const { listing, filesystems, retry: retry2 } = useListing(place3);
  const { found, files: files2, moreFiles = 0, isComplete, error } = listing;
  const problem = filesystems?.find(({ device }) => device === place3.filesystem)?.problem;
  const rows = A(() => {
    if (found && found.kind !== "directory") return [{ ...found, name: partsOf(place3).at(-1), id: "", place: place3 }];
    return files2.map((file2, index) => ({ ...file2, id: String(index), place: withParts(place3, [...partsOf(place3), file2.name ?? ""]) }));
  }, [found, files2]);
  return a("div", { class: "files", children: [
    a("section", { children: [
      a("div", { class: "toolbar", children: [
        a(Path, { place: place3 }),
        found?.kind === "directory" && a("button", { type: "button", onClick: () => download(place3, found), children: t87.downloadDirectory })
      ] }),
      error !== void 0 && a("p", { class: "message", role: "alert", children: [
        problem ? linkedMessage(problem) : a(ErrorText, { error }),
        " ",
        a("button", { type: "button", class: "small", onClick: retry2, children: text2.results.again })
      ] }),
      moreFiles > 0 && a("p", { class: "message", children: t87.more(moreFiles) }),
      (isComplete || rows.length > 0) && a(Table, { secondary: true, name: t87.list, columns: COLUMNS16, rows, id: ({ id: id2 }) => id2, order: "name", rowLabel: ({ name: name2 }) => printable(name2), empty: a("p", { children: t87.empty }) }, pageOf(place3)),
      !isComplete && error === void 0 && a("p", { role: "status", children: [
        a(State, { state: "underway", word: filesystems ? t87.reading : t87.opening }),
        " ",
        !filesystems && a("span", { class: "hint", children: t87.openingHint })
      ] }),
      a(Command, { line: commandFor("ls", place3) })
    ] }),
    filesystems && a(Filesystems, { all: filesystems, place: place3 }),
    !filesystems && error !== void 0 && a(DeviceForm, { place: place3 })
  ] });
}
function Path({ place: place3 }) {
  const parts = partsOf(place3);
  return a("nav", { class: "path", "aria-label": t87.path, children: [place3.filesystem || t87.root, ...parts].map((part, depth) => a("span", { children: [
    depth > 0 && " / ",
    a("bdi", { children: depth < parts.length ? a("a", { href: pageOf(withParts(place3, parts.slice(0, depth))), children: printable(part) }) : a("b", { children: printable(part) }) })
  ] }, depth)) });
}
function DeviceForm({ place: place3 }) {
  const [device, setDevice] = s(place3.filesystem);
  const submit = (event) => {
    event.preventDefault();
    navigate(pageOf(rootOf(place3.backup, device.trim())));
  };
  return a("form", { class: "filesystems", onSubmit: submit, children: [
    a(Field, { name: "filesystem", label: t87.filesystem, hint: t87.filesystemHint, placeholder: "/dev/sda1", current: device, onChange: setDevice }),
    a("button", { children: t87.open })
  ] });
}
function Filesystems({ all, place: place3 }) {
  const choice = (device, label3) => a("a", { href: pageOf(rootOf(place3.backup, device)), "aria-current": device === place3.filesystem || void 0, children: label3 });
  const where = (mountPoint) => !place3.filesystem && (mountPoint ? t87.mountedAt(printable(mountPoint)) : t87.notMounted);
  return a("section", { class: "filesystems", children: [
    a("h2", { children: t87.filesystems }),
    a("ul", { children: [
      a("li", { children: choice("", t87.guestTree) }),
      all.map(({ device = "", type, mountPoint, problem }) => a("li", { children: [
        choice(device, printable(device)),
        a("small", { children: [printable(type), where(mountPoint)].filter(Boolean).join(", ") }),
        problem && a("p", { class: "doubtful", children: linkedMessage(problem) })
      ] }, device))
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
    const template2 = mapFields(forTemplate(vmGroups), ({ name: name2, options = [] }) => name2 === "failover" ? { options: [["", text2.groupFields.usualFailover], ...options], value: "" } : {});
    return [...template2.slice(0, 1), ...ruleGroups(INITIAL), ...template2.slice(1)];
  },
  // The name and the published ports belong to the group, not to its first VM.
  planned: (values) => ({ ...values, name: "", publish: "" }),
  send: (values) => change("POST", urlPath`/v1/projects/${values.project}/vm-groups`, { name: values.name, spec: toGroupSpec(toSpec(values), values) }),
  command: (values, defaults) => novacron("vm-group create", [values.name], { ...createOptions(values, defaults), failover: values.failover, ...ruleOptions(values) })
};
var CreateGroup = () => a(CreateForm, { of: GROUP, children: a("p", { class: "hint older", children: text2.groupActions.planHint }) });

// src/act/group.tsx
var t88 = text2.groupActions;
var { title: title2, verbs } = text2.vmActions;
var changeGroup = (group) => edit({ ...rulesForm(group), title: t88.change(group.name) });
var templateFields = (template2) => fieldsOf(formOf(templateForm({ spec: { template: template2 } })));
function Differences({ template: template2, values }) {
  const differing2 = templateFields(template2).filter(({ name: name2, value = "" }) => value !== values[name2]);
  return a("ul", { class: "differences", "aria-label": t88.changes, children: differing2.map((field) => a("li", { children: field.kind === "file" || field.kind === "secret" ? text2.history.edited(field.label) : `${field.label} ${text2.history.arrow(shown(field), shown({ ...field, value: values[field.name] }))}` }, field.name)) });
}
function needsEdit(_2, edits) {
  if (!edits.length) throw new Error(t88.unchanged);
}
var NewTemplate = ({ group }) => a(
  EditDialog,
  {
    ...templateForm(group, useFormOptions(group.project)),
    title: t88.templateTitle(group.name),
    verb: t88.replace,
    preview: (values) => a(Differences, { template: group.spec.template, values }),
    check: needsEdit,
    children: a("p", { children: [
      t88.rollout,
      " ",
      t88.inPlace
    ] })
  }
);
var newTemplate = (group) => reportFailure(getWithSecrets(groupPath(group)).then((whole2) => openDialog(a(NewTemplate, { group: whole2 }))));
function retryTemplate(group, shown2) {
  const run = async () => {
    const { rollback } = await getWithSecrets(groupPath(group));
    const spec = { template: { diskLimits: {}, ...rollback?.template }, healthCheck: rollback?.healthCheck };
    await change("PATCH", groupPath(group), { spec, updateMask: "spec.template,spec.healthCheck", etag: group.etag });
  };
  openDialog(
    a(ActionDialog, { title: t88.retryTitle(group.name), verb: t88.replace, command: () => groupCommand("retry", group), run, children: [
      a("p", { children: t88.rollout }),
      a(Differences, { template: group.spec.template, values: filled(templateFields(shown2.template), {}) })
    ] })
  );
}
function dismissRollback(group) {
  const run = () => change("PATCH", groupPath(group), { dismissRollback: true, updateMask: "dismissRollback", etag: group.etag });
  openDialog(
    a(ActionDialog, { title: t88.dismissTitle(group.name), verb: t88.dismiss, command: () => groupCommand("dismiss", group), run, children: a("p", { children: t88.dismissEffect(group.rollback?.keptVm) }) })
  );
}
function setCount(group) {
  const { name: name2, project: project2, desired = 0, spec } = group;
  const request2 = ({ count: count2 = "", until: until2 = "" }) => count2.trim() ? { count: Number(count2), until: new Date(Date.now() + toMs(until2)).toISOString() } : {};
  openDialog(
    a(
      ActionDialog,
      {
        title: t88.scaleTitle(name2),
        verb: t88.scale,
        fields: [
          { name: "count", label: t88.count, format: COUNT2.format, hint: t88.countHint(spec.min ?? 0, spec.max ?? 0), value: String(group.manualCount ?? desired) },
          { name: "until", label: t88.duration, ...DURATION, required: true, value: "1h" }
        ],
        command: ({ count: count2, until: until2 }) => novacron("vm-group scale", [name2, count2 || "auto"], { project: inProject(project2), until: count2 && until2 }),
        run: (values) => change("POST", `${groupPath(group)}:scale`, request2(values))
      }
    )
  );
}
function togglePause(group) {
  const verb2 = group.paused ? "resume" : "pause";
  openDialog(
    a(ActionDialog, { title: title2(verbs[verb2], group.name), verb: verbs[verb2], command: () => groupCommand(verb2, group), run: () => change("POST", `${groupPath(group)}:${verb2}`), children: a("p", { children: group.paused ? t88.resumeEffect : t88.pauseEffect(group.counts.vms ?? 0) }) })
  );
}
function toggleProtection2(vm) {
  const verb2 = vm.membership?.protected ? "unprotect" : "protect";
  openDialog(
    a(ActionDialog, { title: title2(t88[verb2], vm.name), verb: t88[verb2], command: () => groupCommand(verb2, vm), run: () => change("POST", `${vmPath(vm)}:protect`, { protected: verb2 === "protect" }), children: a("p", { children: t88[`${verb2}Effect`] }) })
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
        fields: [{ name: "keepVms", label: t88.keepVms, kind: "check" }],
        command: ({ keepVms }) => groupCommand("delete", group, { "keep-vms": keepVms === "true" }),
        run: async ({ keepVms }) => {
          await change("DELETE", `${groupPath(group)}?etag=${group.etag}&keepVms=${keepVms === "true"}`);
          navigate("/groups");
        },
        children: a("p", { children: t88.deleteEffect })
      }
    )
  );
}

// src/pages/groups/members.tsx
var t89 = text2.groups;
var VM_COLUMNS = ["state", "host", "use", "address"];
var ICONS4 = { starting: "starting", healthy: "done", unhealthy: "failed", blocked: "warning", draining: "draining", kept: "rolled_back" };
var versionOf = ({ membership }) => membership?.templateVersion ?? 0;
var Health = ({ of: of2 }) => of2 ? a(State, { state: ICONS4[of2.state], word: of2.protected ? `${of2.state}, ${t89.protected}` : of2.state }) : null;
var PROTECT = {
  id: "actions",
  name: text2.operations.actions,
  share: 1.3,
  cell: (vm) => a("button", { type: "button", class: "small", disabled: vm.membership?.state === "draining", onClick: () => toggleProtection2(vm), children: vm.membership?.protected ? text2.groupActions.unprotect : text2.groupActions.protect })
};
function Members({ group: { project: project2, name: name2, templateVersion = 0 } }) {
  const rows = useList(listPath(project2, "vms", `group=${name2}`), "vms", LIVE.kinds);
  const columns7 = [
    ...columnsOf(VM_COLUMNS, useExtras([], VM_COLUMNS)).map((column) => ({ ...column, wide: column.id !== "name" })),
    { id: "health", name: t89.health, share: 2, sortKey: ({ membership }) => membership?.state ?? "", cell: ({ membership }) => a("span", { title: membership?.message, children: a(Health, { of: membership }) }) },
    { id: "template", name: t89.parts.template, share: 1.9, wide: true, sortKey: versionOf, cell: (vm) => t89.version(versionOf(vm), versionOf(vm) !== templateVersion) },
    ...hasRole("operator") ? [PROTECT] : []
  ];
  return a($, { children: [
    a(Table, { name: t89.parts.vms, columns: columns7, rows: rows ?? [], id: ({ id: id2 }) => id2, order: "name", menu: hasVmMenu() ? openVmMenu : void 0, empty: a("p", { children: rows ? t89.noVms : text2.vms.loading }) }),
    a(Command, { line: novacron("vm list", [], { project: inProject(project2), group: name2 }) })
  ] });
}

// src/pages/groups/problems.tsx
var t90 = text2.groups;
function problemsOf(group) {
  const { project: project2, name: name2, rollback, message } = group;
  const all = [];
  if (message) all.push({ title: t90.short(name2), level: "warning", effect: reason(message), actions: link(t90.showVms, `${groupPage(project2, name2)}/vms`) });
  if (rollback) {
    const kept = rollback.keptVm && link(t90.showKept, urlPath`/vms/${project2}/${rollback.keptVm}`);
    const buttons = hasRole("operator") && [button2(t90.retry, () => retryTemplate(group, rollback)), button2(text2.groupActions.dismiss, () => dismissRollback(group))];
    all.push({ title: t90.rolledBack(name2), level: "warning", effect: reason(rollback.message), actions: [kept, buttons] });
  }
  return all;
}
var Problems2 = ({ groups: groups2 }) => a(Tasks, { tasks: groups2.filter(({ message, rollback }) => message || rollback).slice(0, SHOWN).flatMap(problemsOf).slice(0, SHOWN) });

// src/pages/groups/summary.tsx
var t91 = text2.groups;
var [HOUR, DAY3] = ["3600", "86400"];
var PERIODS2 = [{ value: HOUR, label: text2.charts.hour }, { value: DAY3, label: text2.charts.day }, { value: "604800", label: t91.week }, { value: "2592000", label: text2.charts.month }];
var RECENT_MAX2 = 6;
var Summary2 = ({ group }) => a($, { children: [
  a(Counts, { group }),
  a("div", { class: "two", children: [
    a(Why, { group }),
    a("section", { children: [
      a("h2", { children: a("a", { href: `${groupPage(group.project, group.name)}/history`, children: t91.recent }) }),
      a(Activities, { group, most: RECENT_MAX2 })
    ] })
  ] }),
  a(Command, { line: groupCommand("why", group) })
] });
function Counts({ group }) {
  const requested = useQuery("period");
  const isNew = Date.now() - Date.parse(group.createdAt) < 1e3 * Number(HOUR);
  const period = PERIODS2.some(({ value }) => value === requested) ? requested : isNew ? HOUR : DAY3;
  const history2 = useFetch(`${groupPath(group)}/history?sinceSeconds=${period}`, { pollMs: 6e4 }).value;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t91.parts.vms }),
      a(Choices, { name: text2.charts.period, current: period, choices: PERIODS2, choose: (period2) => setQuery({ period: period2 }) })
    ] }),
    history2?.samples ? a(CountChart, { group, history: history2, seconds: Number(period) }) : a("p", { class: "hint", children: history2 ? text2.charts.nothing : text2.footer.connecting })
  ] });
}
function CountChart({ group: { spec }, history: history2, seconds: seconds4 }) {
  const [{ samples = [], forecast = [], stepSeconds: step }, { min = 0, max = 0 }, now3] = [history2, spec, Number(history2.until)];
  const ahead = forecast.filter(({ at }) => Number(at) <= now3 + seconds4 / 2);
  const peak = [...ahead].sort((a6, b) => (b.vms ?? 0) - (a6.vms ?? 0))[0];
  const counts = (all) => all.map(({ at, vms: vms3 }) => ({ at, value: vms3 }));
  const lower = min > 0 && min < 0.85 * max ? [{ value: min, label: t91.atLeast(min) }] : [];
  return a($, { children: [
    a(
      Outlook,
      {
        label: t91.chart,
        times: [now3 - seconds4, now3, Math.max(now3, Number(ahead.at(-1)?.at ?? 0))],
        curves: [
          { name: t91.healthy, style: "measured", points: counts(samples), step, stairs: true },
          { name: t91.needed, style: "compared", points: samples.flatMap(({ at, needed }) => needed === void 0 ? [] : { at, value: needed }), step },
          { name: t91.expected, style: "ahead", points: counts(ahead), stairs: true }
        ],
        levels: [{ value: max, label: t91.atMost(max) }, ...lower],
        format: decimal
      }
    ),
    peak && a("p", { children: t91.peak(Math.ceil(peak.vms ?? 0), clockTime(1e3 * Math.max(now3, Number(peak.at)))) })
  ] });
}
function Why({ group }) {
  const why3 = useFetch(`${groupPath(group)}:explain`, { kinds: ["vm group"], pollMs: LIVE.pollMs }).value;
  const title3 = t91.why((why3 ?? group).desired ?? 0);
  return a("section", { children: [
    a("h2", { children: title3 }),
    a("table", { class: "plain reasons", "aria-label": title3, children: [
      a("thead", { children: a("tr", { children: [
        a("th", { class: "number", children: t91.parts.vms }),
        a("th", { children: t91.source }),
        a("th", { children: t91.because })
      ] }) }),
      a("tbody", { children: why3?.reasons?.map(({ source, count: vms3, message, decisive }) => a("tr", { class: decisive ? "chosen" : "", children: [
        a("td", { class: "number", children: vms3 === void 0 ? "–" : count(vms3) }),
        a("td", { children: decisive ? a("b", { children: `${t91.sources[source]} ${t91.decides}` }) : t91.sources[source] }),
        a("td", { children: withLinks(message) })
      ] }, source)) })
    ] }),
    why3?.notes?.map((note) => a("p", { class: "older", children: `${formatMessage(note)}.` }, note)),
    a("p", { class: "hint older", children: t91.whyHint })
  ] });
}
function Activities({ group: { activities }, most }) {
  if (!activities) return a("p", { class: "hint", children: t91.noChanges });
  return a("ol", { class: "events", children: activities.slice(0, most).map(({ at, message, failure }, index) => a("li", { children: [
    a(Time, { at }),
    a("div", { children: [
      withLinks(message),
      " ",
      failure && a(State, { state: "rolled_back", word: t91.failure })
    ] })
  ] }, index)) });
}

// src/pages/groups/detail.tsx
var t92 = text2.groups;
var a4 = text2.groupActions;
var TABS = { summary: Summary2, vms: Members, template: Template, history: Activities };
var TAB_IDS = Object.keys(TABS);
function GroupPage({ names: [project2 = "", name2 = "", part] }) {
  const { value: group, error } = useFetch(groupPath({ project: project2, name: name2 }), { ...LIVE, showsError: true });
  const within = [text2.pages.groups ?? "", "/groups"];
  if (!group) return a(Heading, { title: name2, within, children: placeholderText(error, t92.missing(project2)) });
  const { state: state3, summary: summary3, counts, spec, manualCount, manualUntil = "", costMicrosPerHour } = group;
  const current = TAB_IDS.find((id2) => id2 === part) ?? "summary";
  const View2 = TABS[current];
  return a($, { children: [
    a(Heading, { title: name2, within, actions: hasRole("operator") && a(Actions5, { group }), children: [
      a(State, { state: ICONS3[state3], word: t92.status(counts.vms ?? 0, summary3) }),
      a("span", { children: manualCount === void 0 ? t92.between(spec.min ?? 0, spec.max ?? 0) : a4.manual(manualCount, clockTime(Date.parse(manualUntil))) }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project2}`, children: project2 })
      ] }),
      costMicrosPerHour && a("span", { children: text2.overview.month(perMonth(costMicrosPerHour)) })
    ] }),
    a(Problems2, { groups: [group] }),
    a(Tabs, { label: name2, base: groupPage(project2, name2), tabs: TAB_IDS.map((id2) => [id2, t92.parts[id2]]), current }),
    a(View2, { group })
  ] });
}
var Actions5 = ({ group }) => a($, { children: [
  button2(a4.scale, () => setCount(group)),
  button2(a4.template, () => newTemplate(group)),
  button2(text2.vmActions.verbs[group.paused ? "resume" : "pause"], () => togglePause(group)),
  button2(text2.vm.change, () => changeGroup(group)),
  a("button", { type: "button", class: "danger-text", onClick: () => deleteGroup(group), children: text2.form.delete })
] });
function factsOf(spec) {
  return fieldsOf(formOf(spec)).flatMap((field) => {
    const isSecret = field.kind === "file" || field.kind === "secret";
    if (isSecret) return field.value || field.placeholder ? [[field.label, text2.vm.yes]] : [];
    return field.value ? [[field.label, shown(field)]] : [];
  });
}
function Template({ group }) {
  return a("div", { class: "two", children: [
    a("section", { children: [
      a("h2", { children: `${t92.parts.template}, ${t92.version(group.templateVersion ?? 0)}` }),
      a(Facts, { of: factsOf(templateForm(group)) }),
      a(Command, { line: groupCommand("get", group) })
    ] }),
    a("section", { children: [
      a("h2", { children: t92.rules }),
      a(Facts, { of: [...factsOf(rulesForm(group)), [text2.vm.dnsName, group.dnsName]] })
    ] })
  ] });
}

// src/pages/groups/page.tsx
var t93 = text2.groups;
var c6 = text2.columns;
var TITLE8 = text2.pages.groups ?? "";
var NAMES5 = { project: "project", state: "state" };
var VIEWS = [["", t93.views.all], ["state:growing,shrinking,replacing", t93.views.changing], ["state:short", t93.views.short]];
function follows({ spec: { target = "", schedule = [], min = 0 } }) {
  const [kind, value = ""] = target.split("=");
  const load = kind && (kind === "cpu" ? t93.cpuAt(percent(Number(value), 100)) : t93.loadOf(value));
  return [load, ...schedule].filter(Boolean).join(", ") || t93.always(min);
}
var template = ({ spec: { template: template2 } }) => [template2.image, text2.forecast.cpus(count(template2.vcpus)), mib(template2.memoryMib)].join(", ");
var titled3 = (words2) => a("span", { title: words2, children: words2 });
var size3 = ({ counts: { healthy: vms3 = 0 }, desired = 0, spec: { min = 0, max = 0 } }) => a("span", { class: "group-size", children: [
  a("b", { children: count(vms3) }),
  a("span", { class: "wide", children: [
    a(Bar, { neutral: true, share: vms3 / (max || 1) }),
    a("i", { style: { left: `${100 * min / (max || 1)}%` } })
  ] }),
  a("small", { children: t93.bounds(min, max) + (desired === vms3 ? "" : t93.desired(desired)) })
] });
var COLUMNS17 = [
  { id: "name", name: c6.name, share: 1.1, sortKey: ({ name: name2 }) => name2, cell: ({ project: project2, name: name2 }) => a("a", { href: groupPage(project2, name2), children: name2 }) },
  { id: "project", name: c6.project, share: 0.8, wide: true, sortKey: ({ project: project2 }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "vms", name: t93.healthyVms, share: 2.1, descending: true, sortKey: ({ counts }) => counts.healthy ?? 0, cell: size3 },
  { id: "follows", name: t93.follows, share: 1.4, wide: true, cell: (row) => titled3(follows(row)) },
  { id: "now", name: t93.now, wide: true, cell: ({ load, spec }) => load !== void 0 && (spec.target?.startsWith("cpu") ? a(CpuUse, { share: load / 100 }) : decimal(load)) },
  { id: "template", name: t93.parts.template, share: 2.6, wide: true, sortKey: template, cell: (row) => titled3(template(row)) },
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
  const selected = selector2(parse(filter), NAMES5, all, rows);
  const choices3 = VIEWS.map(([value, name2]) => ({ value, label: a($, { children: [
    name2,
    " ",
    a("b", { children: count(matching3(all, value).length) })
  ] }) }));
  const create7 = hasRole("operator") && a("a", { class: "button main", "data-key": "c", href: "/groups/new", children: text2.groupActions.create });
  return a($, { children: [
    a(Heading, { title: TITLE8, actions: create7, children: fetched && t93.count(all.length, all.reduce((sum2, { counts }) => sum2 + (counts.vms ?? 0), 0)) }),
    a(Problems2, { groups: all }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t93.filter }),
      a(Choices, { name: c6.state, current: filter, choices: choices3, choose: (q) => setQuery({ q }) }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("vm-group list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: TITLE8, columns: COLUMNS17, rows, id: ({ id: id2 }) => id2, order: "name", empty: a("p", { children: !fetched ? text2.vms.loading : all.length ? text2.vms.none : t93.none }) })
  ] });
}

// src/chart/charts.tsx
var t94 = text2.charts;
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
    const nearest2 = times.reduce((a6, b) => Math.abs(b - at) < Math.abs(a6 - at) ? b : a6, -Infinity);
    point(Math.abs(nearest2 - at) <= Math.max(2 * period.step, (until2 - from) / 50) ? nearest2 : void 0);
    if (drag) setDrag({ ...drag, to: at });
  };
  const begin3 = (event) => {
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
        "aria-label": t94.cursor,
        "aria-valuemin": 0,
        "aria-valuemax": times.length - 1,
        "aria-valuenow": shown2,
        "aria-valuetext": [exact(times[shown2]), ...charts.map((chart) => `${chart.label} ${reading(chart, shown2)}`)].join(", "),
        onPointerMove: move,
        onPointerDown: begin3,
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
  return a("ul", { class: "time-marks", "aria-label": t94.marks, children: shown2.map(({ at, label: label3, state: state3, address: address2 }, index) => a("li", { style: { left: percent2(shareOf(period, at)) }, children: a("a", { href: address2, "aria-label": t94.mark(label3, clockTime(at * 1e3)), title: t94.mark(label3, clockTime(at * 1e3)), children: a(StateIcon, { state: state3 }) }) }, index)) });
}
function ValueTable({ charts, period: { times } }) {
  const [open3, setOpen] = s(false);
  const rows = Math.min(TABLE_ROWS, times.length);
  const starts = Array.from({ length: open3 ? rows : 0 }, (_2, row) => Math.floor(row * times.length / rows));
  const means = (values) => starts.map((start2, row) => values.slice(start2, starts[row + 1])).map((part) => part.reduce((a6, b) => a6 + b) / part.length);
  const columns7 = charts.map((chart) => ({ ...chart, lines: chart.lines.map((line) => ({ ...line, values: means(line.values) })) }));
  return a("details", { class: "values", onToggle: (event) => setOpen(event.currentTarget.open), children: [
    a("summary", { children: t94.asTable }),
    a("table", { class: "plain", children: [
      a("thead", { children: a("tr", { children: [
        a("th", { children: t94.meanFrom }),
        charts.map(({ label: label3 }) => a("th", { children: label3 }, label3))
      ] }) }),
      a("tbody", { children: starts.map((start2, row) => a("tr", { children: [
        a("td", { children: clockTime(1e3 * (times[start2] ?? 0)) }),
        columns7.map((chart) => a("td", { children: reading(chart, row) }, chart.label))
      ] }, row)) })
    ] })
  ] });
}

// src/chart/usage.tsx
var t95 = text2.charts;
var HOUR2 = "3600";
var FORECAST = { value: "forecast", label: text2.forecast.title };
var PERIODS3 = [
  [HOUR2, t95.hour, 1e4],
  ["86400", t95.day, 6e4],
  ["2592000", t95.month, 6e5]
];
var SLOW_POLL_MS = 6e4;
var PARTS_MAX = 5;
var MARKS_MAX = 40;
var rate = (value) => `${bytes(Math.round(value))}/s`;
var CPUS = { label: t95.cpus, format: decimal, fields: [["cpus", ""]] };
var MEMORY = { label: t95.memory, format: bytes, binary: true, fields: [["memoryBytes", ""]] };
var TRAFFIC = [
  { label: t95.disk, format: rate, binary: true, fields: [["diskReadBytesPerSecond", t95.read], ["diskWrittenBytesPerSecond", t95.written]] },
  { label: t95.network, format: rate, binary: true, fields: [["receivedBytesPerSecond", t95.received], ["sentBytesPerSecond", t95.sent]] }
];
var RESOURCES2 = [CPUS, MEMORY, ...TRAFFIC];
var DEMAND = { ...CPUS, layout: "added", fields: [["cpus", t95.used], ["waitingCpus", t95.waiting]] };
var PRESSURE = {
  label: t95.pressure,
  format: (value) => `${decimal(value)}%`,
  layout: "separate",
  topMin: 10,
  fields: [["cpuPressurePercent", t95.pressureOf.cpu], ["memoryPressurePercent", t95.pressureOf.memory], ["ioPressurePercent", t95.pressureOf.io]]
};
var LINE_STYLES = ["first", "second", "third"];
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
  return a(Choices, { name: t95.period, current, choices: [...PERIODS3.map(([value, label3]) => ({ value, label: label3 })), ...more], choose });
}
function Usage({ span: { seconds: seconds4, fixed }, series, error, charts, marks, hasForecast }) {
  const until2 = Number(series?.until ?? 0);
  const times = series?.samples?.map(({ at }) => Number(at)) ?? [];
  const period = { from: Math.min(Number(fixed?.from ?? until2 - seconds4), times[0] ?? Infinity), until: until2, step: series?.stepSeconds ?? 10, times };
  const zoomed = fixed ? [{ value: "", label: t95.between(clockTime(1e3 * Number(fixed.from)), clockTime(1e3 * Number(fixed.until))) }] : [];
  return a("section", { class: "use", children: [
    a("header", { children: [
      a("h2", { children: t95.title }),
      a(Periods, { current: fixed ? "" : String(seconds4), more: hasForecast ? [FORECAST, ...zoomed] : zoomed }),
      times.length > 0 && a("small", { class: "wide", children: t95.help })
    ] }),
    times.length ? a(Charts, { charts, period, marks, zoom }) : a("p", { class: "hint", children: series ? series.silent?.length ? "" : t95.nothing : error ? a(ErrorText, { error }) : text2.footer.connecting }),
    series?.silent?.length ? a("p", { class: "hint", children: t95.silent(series.silent) }) : null
  ] });
}
function useMarks(object, span2) {
  const time = (seconds4) => new Date(1e3 * seconds4).toISOString();
  const query2 = new URLSearchParams({ object, before: "true", limit: "500", ...span2.fixed && { until: time(Number(span2.fixed.until)) } });
  const read2 = (_2, signal) => get(`/v1/events?${query2}&since=${time(startOf(span2))}`, signal);
  const events = useFetch(`/v1/events?${query2}#${span2.seconds}`, { read: read2, kinds: ["operation", "alert"], minIntervalMs: SLOW_POLL_MS, pollMs: span2.fixed ? 0 : SLOW_POLL_MS }).value?.events;
  const marks = entries2(events).flatMap((entry) => {
    const { operation, alert, kind, project: project2, name: name2 } = entry.change;
    const mark = { at: Date.parse(entry.at) / 1e3, label: describe2(entry) };
    if (operation) return [{ ...mark, state: operationState(operation), address: urlPath`/operations/${operation.id}` }];
    if (alert) return alert.state === "firing" ? [{ ...mark, state: alert.severity, address: urlPath`/alerts?q=${alert.rule}` }] : [];
    return kind === "vm" ? [{ ...mark, state: "info", address: urlPath`/vms/${project2}/${name2}/history` }] : [];
  });
  return marks.slice(-MARKS_MAX);
}
var useShowsForecast = () => useQuery("period") === FORECAST.value;
function UsageCharts(subject) {
  if (!useShowsForecast()) return a(MeasuredUsage, { ...subject });
  return a(UsageForecast, { path: subject.path, command: subject.forecastCommand, periods: a(Periods, { current: FORECAST.value, more: [FORECAST] }) });
}
function MeasuredUsage({ path: path15, id: id2, cpus, memoryBytes, hasPressure }) {
  const span2 = useSpan();
  const { value, error } = useFetch(`${path15}/metrics?${new URLSearchParams(span2.fixed ?? { sinceSeconds: String(span2.seconds) })}`, { pollMs: span2.pollMs, showsError: true });
  const resources = [{ ...DEMAND, limit: cpus }, { ...MEMORY, limit: memoryBytes }, ...TRAFFIC, ...hasPressure ? [PRESSURE] : []];
  const charts = resources.map(({ fields: fields2, ...resource }) => ({
    ...resource,
    lines: fields2.map(([field, name2], index) => ({ name: name2, style: LINE_STYLES[index] ?? "", values: value?.samples?.map((sample) => Number(sample[field] ?? 0)) ?? [] }))
  }));
  return a(Usage, { span: span2, series: value, error, charts, marks: useMarks(id2, span2), hasForecast: true });
}
var sumOf = (fields2) => (sample) => fields2.reduce((sum2, [field]) => sum2 + (sample?.[field] ?? 0), 0);
function largestParts({ parts = [] }) {
  const measures = RESOURCES2.map(({ fields: fields2 }) => sumOf(fields2)).map((valueOf) => ({ valueOf, all: parts.reduce((sum2, { mean }) => sum2 + valueOf(mean), 0) }));
  const ranked = parts.map((part) => ({ part, share: Math.max(...measures.map(({ valueOf, all }) => all ? valueOf(part.mean) / all : 0)) }));
  const largest = ranked.sort((a6, b) => b.share - a6.share).slice(0, PARTS_MAX);
  return largest.map(({ part }) => part).sort((a6, b) => a6.name.localeCompare(b.name));
}
function areas({ total: total2, partCount = 0 }, largest, valueOf) {
  const samples = total2?.samples ?? [];
  const lines3 = largest.map(({ name: name2, samples: own2 = [] }, index) => {
    const byTime = new Map(own2.map((sample) => [sample.at, sample]));
    return { name: name2, style: `part-${index + 1}`, values: samples.map(({ at }) => valueOf(byTime.get(at))) };
  });
  const rest = samples.map((sample, index) => Math.max(0, lines3.reduce((left, { values }) => left - (values[index] ?? 0), valueOf(sample))));
  return partCount > lines3.length ? [...lines3, { name: t95.rest(partCount - lines3.length), style: "rest", values: rest }] : lines3;
}
function SharedUsage({ query: query2 }) {
  const span2 = useSpan();
  const path15 = `/v1/usage?${new URLSearchParams({ ...query2, until: span2.fixed?.until ?? "0" })}`;
  const read2 = (_2, signal) => get(`${path15}&from=${startOf(span2)}`, signal);
  const { value = {}, error } = useFetch(`${path15}#${span2.seconds}`, { read: read2, pollMs: span2.pollMs && Math.max(span2.pollMs, SLOW_POLL_MS), showsError: true });
  const largest = largestParts(value);
  const charts = RESOURCES2.map(({ fields: fields2, ...resource }) => ({ ...resource, layout: "stacked", lines: areas(value, largest, sumOf(fields2)) }));
  return a(Usage, { span: span2, series: value.total, error, charts });
}

// src/ui/notes.tsx
var t96 = text2.notes;
var ADDRESS = /(\bhttps?:\/\/[^\s<>"]*[^\s<>".,;:!?)\]'])/i;
function Notes({ notes, edit: edit2 }) {
  if (!notes && !edit2) return null;
  return a("section", { class: "notes", children: [
    a("header", { children: [
      a("h2", { children: t96.title }),
      edit2 && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: edit2, children: notes ? t96.edit : t96.add }) })
    ] }),
    notes && a("p", { children: notes.split(ADDRESS).map(
      (part, index) => index % 2 ? a("a", { href: part, target: "_blank", rel: "noopener noreferrer", children: part }, index) : part
    ) })
  ] });
}

// src/ui/problems.tsx
function Problems3({ path: path15 }) {
  const problems2 = useFetch(path15, { kinds: ["node", "alert"] }).value?.problems ?? [];
  return a($, { children: problems2.map((problem) => a("p", { class: "message", children: linkedMessage(problem) }, problem)) });
}

// src/pages/hosts/balancing.tsx
var t97 = text2.balancing;
var POLL_MS8 = 6e4;
var COLUMNS18 = [
  { id: "name", name: t97.vm, share: 1.6, sortKey: ({ vm }) => vm, cell: ({ project: project2, vm }) => a("a", { href: urlPath`/vms/${project2}/${vm}`, children: vm }) },
  { id: "project", name: text2.columns.project, wide: true, sortKey: ({ project: project2 }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "demand", name: t97.demand, share: 1.1, number: true, descending: true, sortKey: ({ demandCpus = 0 }) => demandCpus, cell: ({ demandCpus = 0 }) => decimal(demandCpus) },
  { id: "to", name: t97.to, share: 1.6, descending: true, sortKey: ({ to = "" }) => to, cell: ({ to }) => to ? a(HostName, { name: to }) : t97.stays },
  { id: "reason", name: t97.reason, share: 3, cell: ({ reason: reason2 }) => a("span", { class: "reason", title: reason2, children: withLinks(reason2) }) }
];
function useWasVisible() {
  const [wasVisible, setWasVisible] = s(!document.hidden);
  y(() => {
    const check2 = () => document.hidden || setWasVisible(true);
    check2();
    document.addEventListener("visibilitychange", check2);
    return () => document.removeEventListener("visibilitychange", check2);
  }, []);
  return wasVisible;
}
function Balancing({ host }) {
  const path15 = useWasVisible() ? urlPath`/v1/hosts/${host}:explain` : void 0;
  const { value, error } = useFetch(path15, { pollMs: POLL_MS8, retries: false, showsError: true });
  return a("section", { class: "balancing", children: [
    value ? a(Explanation, { ...value }) : a("p", { class: error ? "wrong" : "hint", children: error ? a(ErrorText, { error }) : text2.footer.connecting }),
    a("p", { class: "hint", children: t97.hint }),
    a(Command, { line: novacron("host why", [host]) })
  ] });
}
var Explanation = ({ summary: summary3, notes = [], vms: vms3 = [] }) => a($, { children: [
  a("h2", { children: summary3 }),
  notes.map((note) => a("p", { children: linkedMessage(note) }, note)),
  vms3.length > 0 && a(Table, { wraps: true, name: text2.hosts.parts.balancing, columns: COLUMNS18, rows: vms3, id: ({ project: project2, vm }) => `${project2}/${vm}` })
] });

// src/pages/hosts/devices.tsx
var t98 = text2.hostDevices;
var path10 = (host) => urlPath`/v1/hosts/${host}/devices`;
function markCleaned(host, { address: address2, usedBy = "" }, done) {
  const run = async () => {
    await post(`${path10(host)}:markCleaned`, { address: address2 });
    done();
  };
  openDialog(
    a(ActionDialog, { title: t98.cleanedTitle(address2), verb: t98.cleaned, danger: true, confirm: address2, command: () => novacron("host devices", [host], { cleaned: address2 }), run, children: a("p", { children: t98.cleanedEffect(usedBy) }) })
  );
}
var stateOf = ({ vm, problem, usedBy }) => vm || formatMessage(problem) || (usedBy ? t98.usedBy(usedBy) : t98.free);
var columns4 = (host, done) => [
  { id: "address", name: text2.columns.address, sortKey: ({ address: address2 }) => address2, cell: ({ address: address2 }) => address2 },
  { id: "kind", name: t98.kind, wide: true, cell: ({ kind }) => kind },
  { id: "description", name: t98.description, share: 2, wide: true, cell: ({ description, id: id2 }) => description || id2 },
  { id: "state", name: text2.columns.state, share: 2, cell: (row) => a("span", { title: stateOf(row), children: stateOf(row) }) },
  { id: "actions", name: text2.operations.actions, cell: (row) => row.usedBy && !row.vm && a(AdminButton, { label: t98.cleaned, act: () => markCleaned(host, row, done) }) }
];
function Devices({ host }) {
  const { value, refetch } = useFetch(host.status === "ready" ? path10(host.name) : void 0, { showsError: true });
  const offered = value?.devices?.filter(({ kind }) => kind) ?? [];
  if (!offered.length) return null;
  return a("section", { children: [
    a("h2", { children: t98.title }),
    a(Table, { secondary: true, name: t98.title, columns: columns4(host.name, refetch), rows: offered, id: ({ address: address2 }) => address2, order: "address" }),
    a(Command, { line: novacron("host devices", [host.name]) })
  ] });
}

// src/pages/hosts/link.tsx
var t99 = text2.hostNetwork;
var PEERS_MAX = 10;
function Link({ host }) {
  const { link: link4, networkProblem, unreachablePeers = [] } = useFetch(urlPath`/v1/hosts/${host.name}`, { kinds: ["host link"] }).value ?? host;
  const unreachable = unreachablePeers.slice(0, PEERS_MAX).map(({ host: host2, heardAt }) => a("p", { children: [
    a(HostName, { name: host2 }),
    " ",
    a("small", { children: heardAt ? [t99.lastHeard, " ", a(Time, { at: heardAt })] : t99.neverHeard })
  ] }, host2));
  return a("section", { children: [
    a("h2", { children: t99.title }),
    networkProblem && a("p", { class: "message", children: linkedMessage(networkProblem) }),
    unreachable.length > 0 && a("p", { class: "message", children: t99.unreachable(unreachablePeers.length) }),
    link4 ? a(
      Facts,
      {
        of: [
          [t99.silent, unreachable.length > 0 && [unreachable, unreachablePeers.length > PEERS_MAX && text2.history.more(unreachablePeers.length - PEERS_MAX)]],
          [t99.endpoint, link4.endpoint || t99.behindNat],
          [text2.networks.mtu, link4.mtu],
          [t99.key, a("code", { children: link4.key })]
        ]
      }
    ) : a("p", { class: "hint", children: t99.none })
  ] });
}

// src/act/network.tsx
var t100 = text2.networks;
var c7 = text2.conversion;
var PREVIEW_MAX = 50;
var networkPath = ({ project: project2, name: name2 }) => urlPath`/v1/projects/${project2}/networks/${name2}`;
function projectField(projects2) {
  const names = projects2.map(({ name: name2 }) => name2);
  return { name: "project", label: text2.columns.project, kind: "select", options: names.map((name2) => [name2, name2]), value: names.includes("default") ? "default" : names[0] };
}
var showCreated = ({ project: project2, name: name2 }) => navigate(networkPage(project2, name2));
var isOfVlan = (path15) => path15.startsWith("vlan.");
var createNetwork = () => edit({ kind: "network", title: t100.add, verb: t100.add, only: (path15) => !isOfVlan(path15), done: showCreated });
function addVlan() {
  const bridges = [...new Set(hosts.list().flatMap((host) => host.bridges ?? []))].sort();
  edit({
    kind: "network",
    title: t100.addVlan,
    verb: t100.addVlan,
    only: (path15) => path15 === "name" || path15 === "project" || isOfVlan(path15),
    adjust: { "vlan.bridge": { required: true, suggestions: bridges }, "vlan.id": { required: true, path: "vlan" } },
    done: showCreated,
    children: a("p", { children: t100.meanings.vlan })
  });
}
var changeNetwork = (network) => edit({ kind: "network", object: network, title: t100.changeTitle(network.name) });
function deleteNetwork(network) {
  const { name: name2, project: project2 } = network;
  const run = async () => {
    await change("DELETE", networkPath(network));
    navigate("/networks");
  };
  openDialog(
    a(ActionDialog, { title: t100.deleteTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("network delete", [name2], { project: inProject(project2) }), run, children: a("p", { children: t100.deleteEffect }) })
  );
}
function Join({ network }) {
  const { project: project2, name: name2, joined: joined2 = [] } = network;
  const all = useNetworks();
  const excluded = new Set([network, ...joined2].map(keyOf2));
  const others = new Map(all?.filter((other) => other.kind === "routed" && !excluded.has(keyOf2(other))).map((other) => [nameIn(project2, other), { project: other.project, name: other.name }]));
  if (all && !others.size) return a(ActionDialog, { title: t100.joinTitle(name2), verb: t100.join, children: a("p", { children: t100.noOther }) });
  return a(
    ActionDialog,
    {
      title: t100.joinTitle(name2),
      verb: t100.join,
      fields: [{ name: "other", label: t100.other, kind: "select", required: true, options: [["", text2.create.choose], ...[...others.keys()].map((other) => [other, other])] }],
      command: ({ other }) => novacron("network join", [name2, other], { project: inProject(project2) }),
      run: ({ other = "" }) => change("POST", `${networkPath(network)}:join`, { other: others.get(other) }),
      children: a("p", { children: t100.joinEffect })
    }
  );
}
var join = (network) => openDialog(a(Join, { network }));
function leave(network, other) {
  const { project: project2, name: name2 } = network;
  openDialog(
    a(
      ActionDialog,
      {
        title: t100.leaveTitle(name2, nameIn(project2, other)),
        verb: t100.leave,
        danger: true,
        command: () => novacron("network leave", [name2, nameIn(project2, other)], { project: inProject(project2) }),
        run: () => change("POST", `${networkPath(network)}:leave`, { other }),
        children: a("p", { children: t100.leaveEffect })
      }
    )
  );
}
function Convert({ project: project2 }) {
  const path15 = urlPath`/v1/projects/${project2}/natConversion`;
  const { value, error } = useFetch(path15, { kinds: ["vm", "host"], showsError: true });
  const run = async () => follow(`${c7.verb} nat`, await change("POST", path15));
  return a(ActionDialog, { title: c7.dialog(project2), verb: c7.verb, large: true, danger: true, confirm: value && project2, command: () => novacron("network convert", ["nat"], { project: project2 }), run: value && run, children: [
    a("p", { children: c7.what }),
    value ? a(Preview, { conversion: value }) : a("p", { class: error === void 0 ? "hint" : "wrong", children: error === void 0 ? text2.vms.loading : a(ErrorText, { error }) })
  ] });
}
var details = ({ effect, reason: reason2, addresses: addresses2, hasNetworkConfig }) => (effect === "stays" ? [reason2] : [addresses2 && c7.loses(addresses2), hasNetworkConfig && c7.ownConfig]).filter(Boolean).join("; ");
function Preview({ conversion: { vms: vms3 = [], separatedProjectCount = 0, separatedProjects = [] } }) {
  const sorted2 = [...vms3].sort((a6, b) => Number(!a6.hasNetworkConfig) - Number(!b.hasNetworkConfig));
  const groups2 = Object.entries(c7.effects).map(([effect, title3]) => ({ effect, title: title3, same: sorted2.filter((vm) => vm.effect === effect) }));
  return a($, { children: [
    separatedProjectCount > 0 && a("p", { class: "message", children: c7.separated(separatedProjectCount, separatedProjects) }),
    !vms3.length && a("p", { children: c7.noVms }),
    groups2.filter(({ same }) => same.length).map(({ effect, title: title3, same }) => a("section", { class: "converted", children: [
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
var convertNat = (project2) => openDialog(a(Convert, { project: project2 }));

// src/pages/hosts/adopt.tsx
var t101 = text2.adoption;
var Reasons = ({ title: title3, reasons = [] }) => reasons.length ? a($, { children: [
  a("p", { children: title3 }),
  a("ul", { class: "message consequences losses", tabIndex: 0, "aria-label": title3, children: reasons.map((reason2) => a("li", { children: linkedMessage(reason2) }, reason2)) })
] }) : null;
function Adopt({ host, vm: { uuid, name: foreignName = "" }, done }) {
  const path15 = urlPath`/v1/hosts/${host}/foreign/${uuid}`;
  const { value, error } = useFetch(path15, { showsError: true });
  const projects2 = useProjects() ?? [];
  const isLossy = Boolean(value?.lost);
  const isPossible = value && !value.obstacles;
  const run = async ({ name: name2, project: project2 }) => {
    follow(`${t101.verb} ${name2}`, await change("POST", `${path15}:adopt`, { name: name2, project: project2, acceptLosses: isLossy }));
    done();
  };
  return a(
    ActionDialog,
    {
      title: t101.title(foreignName),
      verb: t101.verb,
      danger: isLossy,
      confirm: isPossible && isLossy ? foreignName : void 0,
      fields: isPossible ? [{ name: "name", label: text2.columns.name, required: true, value: value.name }, projectField(projects2)] : [],
      command: ({ name: name2, project: project2 }) => novacron("vm adopt", name2 ? [host, uuid, name2] : [host, uuid], { project: inProject(project2), "dry-run": !isPossible }),
      run: isPossible ? run : void 0,
      children: [
        a("p", { children: t101.effect }),
        value?.spec && a("p", { children: t101.size(value.spec.vcpus ?? 0, mib(value.spec.memoryMib), value.disks?.length ?? 0) }),
        !value && a("p", { class: error === void 0 ? "hint" : "wrong", children: error === void 0 ? text2.vms.loading : a(ErrorText, { error }) }),
        a(Reasons, { title: t101.obstacles, reasons: value?.obstacles }),
        a(Reasons, { title: t101.lost, reasons: value?.lost })
      ]
    }
  );
}
var adopt2 = (props) => openDialog(a(Adopt, { ...props }));

// src/pages/hosts/unmanaged.tsx
var t102 = text2.hosts;
function remove2(host, orphan, done) {
  const name2 = orphan.name || orphan.orphan || "";
  openDialog(
    a(
      ActionDialog,
      {
        title: t102.deleteOrphan(name2),
        verb: text2.form.delete,
        danger: true,
        confirm: name2,
        command: () => novacron("host delete-orphan", [host, orphan.orphan], { "end-guest": orphan.running }),
        run: async () => {
          await send("DELETE", `${urlPath`/v1/hosts/${host}/orphans/${orphan.orphan}`}${orphan.running ? "?endGuest=true" : ""}`);
          done();
        },
        children: a("p", { children: t102.deleteOrphanEffect(bytes(orphan.sizeBytes)) })
      }
    )
  );
}
function Unmanaged({ host }) {
  const reached = host.status === "ready" ? host.name : void 0;
  const { value, refetch } = useFetch(reached && urlPath`/v1/hosts/${reached}/orphans`);
  const orphans = value?.orphans ?? [];
  const found = useFetch(reached && host.foreign ? urlPath`/v1/hosts/${reached}/foreign` : void 0);
  const foreign = found.value?.vms ?? [];
  return a($, { children: [
    orphans.length > 0 && a("section", { children: [
      a("h2", { children: t102.orphans }),
      a("p", { class: "hint", children: t102.orphansHint }),
      a("table", { class: "plain", children: a("tbody", { children: orphans.map((orphan) => a("tr", { children: [
        a("td", { children: orphan.name || orphan.orphan }),
        a("td", { children: bytes(orphan.sizeBytes) }),
        a("td", { children: orphan.reason }),
        a("td", { children: hasRole("admin", "cluster") && a("button", { type: "button", class: "small danger-text", onClick: () => remove2(host.name ?? "", orphan, refetch), children: text2.form.delete }) })
      ] }, orphan.orphan)) }) })
    ] }),
    foreign.length > 0 && a("section", { children: [
      a("h2", { children: t102.foreign }),
      a("p", { class: "hint", children: t102.foreignHint }),
      a("table", { class: "plain", children: a("tbody", { children: foreign.map((vm) => a("tr", { children: [
        a("td", { children: vm.name }),
        a("td", { children: a(State, { state: vm.running ? "running" : "stopped" }) }),
        a("td", { children: hasRole("operator", "cluster") && a("button", { type: "button", class: "small", onClick: () => adopt2({ host: host.name, vm, done: found.refetch }), children: text2.adoption.verb }) })
      ] }, vm.uuid)) }) }),
      a(Command, { line: novacron("host foreign", [host.name]) })
    ] })
  ] });
}

// src/pages/hosts/detail.tsx
var t103 = text2.hosts;
var o = text2.overview;
var COLUMNS19 = columnsOf(DEFAULT_COLUMNS.filter((id2) => id2 !== "host" && id2 !== "use"));
var IN_MENU = ["maintain", "test-wake", "notes", "silence"];
var HINTS = { restore: t103.restoreHint, check: t103.probeHint };
function HostPage({ names: [name2 = "", part] }) {
  const host = useHostsWithAllocation().find((row) => row.name === name2);
  const guests = useRows(vms2).filter((vm) => vm.host === name2);
  const within = [text2.pages.hosts ?? "", "/hosts"];
  if (!host) return a(Heading, { title: name2, within, children: hosts.complete ? t103.missing : text2.footer.connecting });
  const state3 = hostState(host);
  const tab = part === "balancing" && !isZone(host) ? part : "summary";
  return a($, { children: [
    a(Heading, { title: name2, within, actions: hasRole("admin", "cluster") && a(Actions6, { host }), children: [
      a(State, { state: state3 }),
      a("span", { children: t103.vms(guests.length) })
    ] }),
    t103.meaning[state3] && a("p", { class: `message ${state3 === "drained" || !isAwake(host) ? "fine" : ""}`, children: t103.meaning[state3] }),
    host.powerFailure && a("p", { class: "message", children: linkedMessage(host.powerFailure) }),
    a(Problems3, { path: urlPath`/v1/hosts/${name2}` }),
    !isZone(host) && a(Tabs, { label: name2, base: urlPath`/hosts/${name2}`, tabs: Object.entries(t103.parts), current: tab }),
    tab === "balancing" ? a(Balancing, { host: name2 }) : a(Summary3, { host, guests })
  ] });
}
function Summary3({ host, guests }) {
  const { name: name2 } = host;
  const showsForecast = useShowsForecast();
  const cpus = [Number(host.usedCpuMillicores ?? 0) / 1e3, Number(host.cpuMillicores ?? 0) / 1e3];
  return a($, { children: [
    a("div", { class: showsForecast ? "" : "two", children: [
      a("div", { children: [
        host.status !== "asleep" && a(UsageCharts, { path: urlPath`/v1/hosts/${name2}`, id: host.id, ...physicalSize(host), hasPressure: !isZone(host), forecastCommand: novacron("host forecast", [name2]) }),
        !isZone(host) && a(Link, { host })
      ] }),
      a("div", { children: [
        a(Notes, { notes: host.description, edit: hasRole("admin", "cluster") ? () => editHostNotes(host) : void 0 }),
        a("section", { children: [
          a("header", { children: [
            a("h2", { children: t103.allocated }),
            a("small", { children: t103.allocatedHint })
          ] }),
          a(Meter, { label: text2.hardware.vcpus, part: cpus[0], whole: cpus[1], caption: o.of(decimal(cpus[0]), decimal(cpus[1])) }),
          a(Meter, { label: o.memory, part: Number(host.usedMemoryMib ?? 0), whole: Number(host.memoryMib ?? 0), caption: o.of(mib(host.usedMemoryMib), mib(host.memoryMib)) }),
          a(Meter, { label: o.disk, part: Number(host.usedDiskMib ?? 0), whole: Number(host.diskMib ?? 0), caption: o.of(mib(host.usedDiskMib), mib(host.diskMib)) }),
          a(
            Facts,
            {
              of: [
                [t103.node, host.node],
                [t103.driver, host.driver],
                [t103.cpu, host.cpu],
                [t103.free, host.freeDiskMib && mib(host.freeDiskMib)],
                [text2.projects.bridges, host.bridges?.join(", ")],
                [t103.pools, host.pools?.join(", ")],
                [text2.columns.labels, Object.keys(host.labels ?? {}).length > 0 && a(Labels, { labels: host.labels })],
                [t103.fencing, host.far ? t103.farFencing : t103.fencings[host.fencing ?? ""] ?? host.fencing],
                [t103.ended, host.ended && (host.ended === "guard" ? t103.guarded(guests.filter(({ spec }) => (spec?.failover || "stay") === "stay").length) : t103.endedBy[host.ended])],
                [text2.power.reason, host.powerReason],
                [t103.can, host.capabilities?.join(", ")]
              ]
            }
          ),
          a(Command, { line: novacron("host get", [name2]) })
        ] })
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: text2.pages.vms }),
      a(Table, { name: text2.pages.vms ?? "", columns: COLUMNS19, menu: hasVmMenu() ? openVmMenu : void 0, rows: guests, id: ({ id: id2 = "" }) => id2, order: "name", empty: a("p", { children: t103.empty }) })
    ] }),
    !isZone(host) && a(Devices, { host }),
    host.status !== "asleep" && a(Unmanaged, { host })
  ] });
}
var Actions6 = ({ host }) => a($, { children: [
  HOST_VERBS.filter((verb2) => !IN_MENU.includes(verb2.id) && !whyNot(verb2, [host])).map((verb2) => a("button", { type: "button", class: verb2.id === "confirm" ? "main" : verb2.danger ? "danger-text" : "", title: HINTS[verb2.id], onClick: () => verb2.run([host]), children: verb2.label }, verb2.id)),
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
var isIsoFile = ({ name: name2 }) => /\.iso$/i.test(name2);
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
var t104 = text2.images;
function AddImage() {
  const id2 = j();
  const [disk2, setDisk] = s();
  const [sent, setSent] = s();
  const end = _(new AbortController());
  y(() => () => end.current.abort(), []);
  return a(
    ActionDialog,
    {
      title: t104.add,
      verb: disk2 ? t104.upload : t104.addEmpty,
      fields: [
        { name: "name", label: text2.columns.name, required: true, placeholder: "debian" },
        { name: "project", label: text2.columns.project, hint: t104.projectHint },
        { name: "os", label: text2.devices.os, kind: "select", options: text2.devices.systems, value: "linux" }
      ],
      command: ({ name: name2, project: project2, os }) => novacron("image create", [name2], { ...disk2 && { [isIsoFile(disk2) ? "iso" : "disk"]: disk2.name }, os: os === "windows" && os, project: project2 }),
      run: async ({ name: name2, project: project2, os }) => {
        await dryRun({ method: "POST", path: "/v1/images", body: { name: name2, project: project2 } });
        const uploaded = disk2 && await uploadDisk(disk2, setSent, end.current.signal);
        await change("POST", "/v1/images", { name: name2, project: project2, os: os === "windows" ? os : void 0, origin: disk2?.name ?? t104.empty, ...uploaded });
      },
      children: [
        a("p", { children: t104.addHint }),
        a("div", { class: "field", children: [
          a("label", { for: id2, children: t104.disk }),
          a("input", { id: id2, type: "file", "aria-describedby": `${id2}-hint`, onChange: (event) => setDisk(event.currentTarget.files?.[0]) }),
          a("p", { class: "hint", id: `${id2}-hint`, children: t104.diskHint })
        ] }),
        disk2 && sent !== void 0 && a(Meter, { label: t104.sent, part: sent, whole: disk2.size, caption: text2.overview.of(bytes(sent), bytes(disk2.size)) })
      ]
    }
  );
}

// src/pages/images/page.tsx
var t105 = text2.images;
var c8 = text2.columns;
function remove3({ id: id2, name: name2, project: project2 }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t105.deleteTitle(name2),
        verb: text2.form.delete,
        danger: true,
        confirm: name2,
        command: () => novacron("image delete", [name2], { project: project2 }),
        run: () => change("DELETE", urlPath`/v1/images/${id2}`),
        children: a("p", { children: t105.deleteEffect })
      }
    )
  );
}
function retire({ id: id2, name: name2, project: project2 }) {
  openDialog(
    a(ActionDialog, { title: t105.retireTitle(name2), verb: t105.retire, danger: true, confirm: name2, command: () => novacron("image retire", [name2], { project: project2 }), run: () => change("DELETE", urlPath`/v1/images/${id2}?retire=true`), children: a("p", { children: t105.retireEffect }) })
  );
}
var COLUMNS20 = [
  { id: "name", name: c8.name, share: 1.6, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2, retired }) => a($, { children: [
    name2,
    " ",
    retired && a("small", { children: t105.retired })
  ] }) },
  { id: "project", name: c8.project, share: 1, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 || t105.all },
  { id: "size", name: t105.size, number: true, share: 0.8, sortKey: ({ diskMib: diskMib2 = 0 }) => diskMib2, cell: ({ diskMib: diskMib2 }) => diskMib2 ? mib(diskMib2) : "–" },
  { id: "vms", name: text2.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ vms: vms3 = 0, name: name2 }) => a("a", { href: `/vms?q=${encodeURIComponent(`image:${name2}`)}`, children: vms3 }) },
  { id: "copies", name: t105.copies, share: 1.2, wide: true, cell: ({ holders }) => holders?.join(", ") },
  { id: "origin", name: t105.origin, share: 2.4, wide: true, cell: ({ origin }) => a("span", { class: "reason", title: origin, children: origin }) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 0.9,
    cell: (image) => hasRole("operator", image.project ? "anywhere" : "cluster") && !(image.retired && image.vms) && a("button", { type: "button", class: "small danger-text", onClick: () => image.vms ? retire(image) : remove3(image), children: image.vms ? t105.retire : text2.form.delete })
  }
];
function Images() {
  const { value } = useFetch("/v1/images?page.pageSize=1000", { kinds: ["image", "vm"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.images ?? []).filter((image) => matchesFilter(parts, { words: [image.name, image.project || t105.all, image.holders?.join(" "), image.origin, image.id].join(" ").toLowerCase(), fields: { project: image.project } }));
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.images ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => openDialog(a(AddImage, {})), children: t105.add })
      }
    ),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t105.filter }),
      rows.length === value?.images?.length && a(Command, { line: novacron("image list") })
    ] }),
    a(Table, { name: text2.pages.images ?? "", columns: COLUMNS20, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: value && a("p", { children: value.images?.length ? text2.vms.none : t105.none }) })
  ] });
}

// src/act/address.tsx
var t106 = text2.addresses;
var path11 = ({ project: project2, name: name2 }) => urlPath`/v1/projects/${project2}/addresses/${name2}`;
var poolPath = (name2) => urlPath`/v1/address-pools/${name2}`;
var vmField = (project2) => ({ vm: { suggestions: connectedNames(vms2.list(), project2) } });
var createAddress = () => edit({ kind: "address", title: t106.add, verb: t106.add, adjust: vmField() });
var moveAddress = (address2) => edit({ kind: "address", object: address2, title: t106.moveTitle(address2.name), verb: t106.move, adjust: vmField(address2.project), children: a("p", { children: t106.moveEffect(address2.ip) }) });
function deleteAddress(address2) {
  const { name: name2, project: project2, ip } = address2;
  openDialog(
    a(ActionDialog, { title: t106.deleteTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("address delete", [name2], { project: inProject(project2) }), run: () => change("DELETE", path11(address2)), children: a("p", { children: t106.deleteEffect(ip) }) })
  );
}
var setPool = (pool) => edit({ kind: "address-pool", object: pool, title: pool ? t106.changePool(pool.name) : t106.addPool, children: a("p", { children: t106.poolEffect }) });
function deletePool({ name: name2, first, last }) {
  openDialog(
    a(ActionDialog, { title: t106.deletePool(name2), verb: text2.form.delete, danger: true, command: () => novacron("address pool delete", [name2]), run: () => change("DELETE", poolPath(name2)), children: a("p", { children: t106.rangeOf(first, last) }) })
  );
}

// src/pages/networks/head.tsx
var t107 = text2.networks;
var TITLE9 = text2.pages.networks ?? "";
var Head = ({ tab, about, actions: actions2 }) => a($, { children: [
  a(Heading, { title: TITLE9, actions: actions2, children: about }),
  a(Tabs, { label: TITLE9, base: "/networks", current: tab, tabs: Object.entries(t107.parts) })
] });

// src/pages/networks/addresses.tsx
var t108 = text2.addresses;
var c9 = text2.columns;
var TITLE10 = text2.networks.parts.addresses;
var NAMES6 = { project: "project", name: "name", pool: "pool", vm: "vm" };
var COLUMNS21 = [
  { id: "name", name: c9.name, sortKey: ({ name: name2 }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "ip", name: t108.ip, share: 1.2, sortKey: ({ ip }) => ip, cell: ({ ip }) => ip },
  { id: "vm", name: t108.vm, share: 1.4, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ project: project2, vm }) => vm && a("a", { href: urlPath`/vms/${project2}/${vm}/network`, children: vm }) },
  { id: "project", name: c9.project, wide: true, sortKey: ({ project: project2 }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "pool", name: t108.pool, wide: true, sortKey: ({ pool }) => pool, cell: ({ pool }) => pool },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (address2) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => moveAddress(address2), children: t108.move }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteAddress(address2), children: text2.form.delete })
    ] })
  }
];
function Addresses() {
  const all = useAddresses();
  const pools = usePools();
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(({ name: name2, ip, vm, project: project2, pool }) => matchesFilter(parts, { words: [name2, ip, vm, project2, pool].join(" "), fields: { project: project2, name: name2, pool, vm } }));
  const selected = selector2(parts, NAMES6, all ?? [], rows);
  const actions2 = hasRole("operator") && pools && a("button", { type: "button", class: "main", "data-key": "c", disabled: !pools.length, title: pools.length ? void 0 : t108.needsPool, onClick: () => createAddress(), children: t108.add });
  return a($, { children: [
    a(Head, { tab: "addresses", about: t108.what, actions: actions2 }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t108.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("address list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: TITLE10, columns: COLUMNS21, rows, id: keyOf2, order: "name", empty: a("p", { children: !all ? text2.vms.loading : all.length ? text2.vms.none : t108.none }) }),
    pools && a(Pools, { pools })
  ] });
}
var toNumber = (ipv4) => ipv4.split(".").reduce((sum2, byte) => sum2 * 256 + Number(byte), 0);
var quotaLabels = ({ quotas = {} }) => Object.fromEntries(Object.entries(quotas).map(([project2, quota]) => [project2, String(quota)]));
var POOL_COLUMNS = [
  { id: "name", name: c9.name, sortKey: ({ name: name2 }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "range", name: t108.range, share: 2, sortKey: ({ first }) => first, cell: ({ first, last }) => t108.rangeOf(first, last) },
  { id: "used", name: t108.used, share: 0.6, number: true, wide: true, cell: ({ used: used2, first, last }) => text2.overview.of(count(used2), count(toNumber(last) - toNumber(first) + 1)) },
  { id: "quotas", name: t108.quotas, share: 2, wide: true, cell: (pool) => a(Labels, { labels: quotaLabels(pool) }) },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (pool) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => setPool(pool), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", disabled: Boolean(pool.used), title: pool.used ? t108.poolInUse : void 0, onClick: () => deletePool(pool), children: text2.form.delete })
    ] })
  }
];
var Pools = ({ pools }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: t108.pools }),
    a(ActionGroup, { children: a(AdminButton, { label: t108.addPool, act: () => setPool() }) })
  ] }),
  a(Table, { secondary: true, name: t108.pools, columns: POOL_COLUMNS, rows: pools, id: ({ name: name2 }) => name2, order: "name", empty: a("p", { children: t108.noPools }) }),
  a(Command, { line: novacron("address pool list") })
] });

// src/pages/networks/check.tsx
var t109 = text2.connection;
var STATES3 = { yes: "done", unknown: "warning", no: "refused" };
var KINDS3 = ["vm", "host", "host link", "network", "firewall", "address", "setting"];
var POLL_MS9 = 1e4;
function questionPath({ project: project2, from = "", to, port = "", ipv6 }) {
  const [, fromProject = "", client = ""] = /^(?:([^/]*)\/)?(.*)$/.exec(from) ?? [];
  if (!project2 || !client || !to) return void 0;
  return `${urlPath`/v1/projects/${project2}/vms/${to}`}:explainConnection?${new URLSearchParams({ from: client, fromProject, port, ipv6: String(ipv6 === "true") })}`;
}
function CheckConnection() {
  const asked = Object.fromEntries(useCell(route).query);
  const [typed, setTyped] = s({});
  const all = useRows(vms2);
  const project2 = projectField(useProjects() ?? []);
  const chosen = typed.project ?? asked.project ?? project2.value;
  const suggestions = A(() => connectedNames(all, chosen), [all, chosen]);
  const fields2 = [
    project2,
    { name: "from", label: t109.from, hint: t109.fromHint, required: true, suggestions },
    { name: "to", label: t109.to, required: true, suggestions },
    { name: "port", label: t109.port, hint: t109.portHint },
    { name: "ipv6", label: t109.ipv6, kind: "check" }
  ];
  const values = filled(fields2, { ...asked, ...typed });
  const { value, error } = useFetch(questionPath(asked), { kinds: KINDS3, pollMs: POLL_MS9, showsError: true });
  const submit = (event) => {
    event.preventDefault();
    setQuery(Object.fromEntries(fields2.map(({ name: name2 }) => [name2, values[name2]?.trim() ?? ""])));
  };
  const input = (field) => a(Field, { ...field, current: values[field.name] ?? "", onChange: (value2) => setTyped((before) => ({ ...before, [field.name]: value2 })) }, field.name);
  return a($, { children: [
    a(Head, { tab: "check", about: t109.what }),
    a("div", { class: "create", children: [
      a("form", { onSubmit: submit, children: [
        a(Groups, { groups: [{ id: "", title: "", fields: fields2 }], values, input }),
        a("div", { class: "buttons", children: a("button", { class: "main", children: t109.verb }) }),
        a(Command, { line: novacron("network why", [values.from, [values.to, values.port].filter(Boolean).join(":")], { project: inProject(values.project), ipv6: values.ipv6 === "true" }) })
      ] }),
      a("section", { "aria-label": t109.result, children: [
        a("div", { role: "status", children: value ? a(Sentence, { explanation: value }) : error !== void 0 && a("p", { class: "wrong", children: a(ErrorText, { error }) }) }),
        value && a(Checks, { explanation: value })
      ] })
    ] })
  ] });
}
var Sentence = ({ explanation: { answer, sentence, source, destination } }) => a("p", { class: "answer", children: [
  a(StateIcon, { state: STATES3[answer] }),
  a("span", { children: [
    t109.answers[answer],
    ": ",
    sentence,
    ".",
    source && a("small", { children: text2.history.arrow(source, destination) })
  ] })
] });
var Checks = ({ explanation: { checks: checks2 = [] } }) => a("table", { class: "plain checks", "aria-label": t109.checks, children: [
  a("thead", { children: a("tr", { children: [
    a("th", { children: t109.condition }),
    a("th", { children: t109.holds }),
    a("th", { children: t109.reason })
  ] }) }),
  a("tbody", { children: checks2.map(({ subject, answer, reason: reason2 }) => a("tr", { children: [
    a("td", { children: subject }),
    a("td", { children: a(State, { state: STATES3[answer], word: t109.answers[answer].toLowerCase() }) }),
    a("td", { children: reason2 })
  ] }, subject)) })
] });

// src/pages/networks/members.tsx
var t110 = text2.networks;
var c10 = text2.columns;
var membersOf = (vm) => (vm.nicAddresses ?? []).map((address2) => ({ vm, nic: address2.nic ?? 0, address: address2 }));
var link3 = ({ vm }) => a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/hardware`, children: vm.name });
var COLUMNS22 = [
  { id: "name", name: c10.name, share: 1.5, sortKey: ({ vm }) => vm.name, cell: link3 },
  { id: "state", name: c10.state, wide: true, sortKey: ({ vm }) => vmState(vm), cell: ({ vm }) => a(State, { state: vmState(vm) }) },
  { id: "project", name: c10.project, wide: true, sortKey: ({ vm }) => vm.project, cell: ({ vm }) => vm.project },
  { id: "network", name: t110.network, sortKey: ({ address: address2 }) => address2?.network ?? "", cell: ({ vm, address: address2 }) => a("a", { href: networkPage(vm.project, address2?.network), children: address2?.network }) },
  { id: "ipv4", name: t110.ipv4, share: 1.2, sortKey: ({ address: address2 }) => address2?.ipv4 ?? "", cell: ({ address: address2 }) => address2?.ipv4 },
  { id: "ipv6", name: t110.ipv6, share: 2.4, wide: true, cell: ({ address: address2 }) => a("span", { title: address2?.ipv6, children: address2?.ipv6 }) },
  { id: "mac", name: t110.mac, share: 1.4, wide: true, cell: ({ vm, nic }) => vm.macs?.[nic] },
  { id: "host", name: c10.host, wide: true, sortKey: ({ vm }) => vm.host ?? "", cell: ({ vm }) => vm.host && a(HostName, { name: vm.host }) },
  { id: "labels", name: c10.labels, share: 2, wide: true, cell: ({ vm }) => a(Labels, { labels: vm.spec.labels }) }
];
var only2 = (ids2) => COLUMNS22.filter(({ id: id2 }) => ids2.split(" ").includes(id2));
var LAYOUTS = { network: only2("name state ipv4 ipv6 mac host"), vlan: only2("name state mac host labels"), open: only2("name state project network ipv4 labels") };
var Members2 = ({ name: name2, layout, rows, empty }) => a(Table, { name: name2, columns: LAYOUTS[layout], rows, id: ({ vm, nic }) => `${vm.id} ${nic}`, order: "name", empty: a("p", { children: empty }) });

// src/pages/networks/detail.tsx
var t111 = text2.networks;
var TITLE11 = text2.pages.vms ?? "";
function NetworkPage({ names: [project2 = "", name2 = ""] }) {
  const { value: network, error } = useFetch(networkPath({ project: project2, name: name2 }), { kinds: ["network", "vm", "setting"], showsError: true });
  const within = [text2.pages.networks ?? "", "/networks"];
  if (!network) return a(Heading, { title: name2, within, children: placeholderText(error, t111.missing(project2)) });
  const { kind, vlan, prefixes: prefixes2, ipv6, routed, mtu } = network;
  return a($, { children: [
    a(Heading, { title: name2, within, actions: hasRole("operator") && a(Actions7, { network }), children: [
      a("span", { children: t111.meanings[kind] }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a("a", { href: urlPath`/projects/${project2}`, children: project2 })
      ] })
    ] }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: text2.vm.what }),
        a(Facts, { of: [[t111.kind, vlan ? t111.vlanOn(vlan.id, vlan.bridge) : t111.kinds[kind]], [t111.ipv4, prefixes2?.join(", ")], [t111.ipv6, ipv6], [t111.routed, routed?.join(", ")], [t111.mtu, mtu]] }),
        a(Command, { line: novacron("network get", [name2], { project: inProject(project2) }) })
      ] }),
      kind === "routed" && a(Joined, { network })
    ] }),
    a(NetworkVms, { network })
  ] });
}
var Actions7 = ({ network }) => a($, { children: [
  a("a", { class: "button", "data-key": "c", href: urlPath`/vms/new?project=${network.project}&network=${network.name}`, children: text2.create.title }),
  !network.vlan && a("button", { type: "button", onClick: () => changeNetwork(network), children: text2.vm.change }),
  a("button", { type: "button", class: "danger-text", disabled: Boolean(network.vms?.count), title: network.vms?.count ? t111.inUse : void 0, onClick: () => deleteNetwork(network), children: text2.form.delete })
] });
function Joined({ network }) {
  const scope = session.get()?.project;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t111.joined }),
      hasRole("admin") && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => join(network), children: t111.join }) })
    ] }),
    !network.joined && a("p", { class: "hint", children: t111.notJoined }),
    a("ul", { class: "joined", children: network.joined?.map((other) => {
      const name2 = nameIn(network.project, other);
      return a("li", { children: [
        scope && scope !== other.project ? name2 : a("a", { href: networkPage(other.project, other.name), children: name2 }),
        hasRole("admin") && a(ActionGroup, { label: name2, children: a("button", { type: "button", class: "small", onClick: () => leave(network, other), children: t111.leave }) })
      ] }, keyOf2(other));
    }) })
  ] });
}
function nicsOn({ name: name2, vlan }, vm) {
  if (vlan) return (vm.spec.nics ?? []).flatMap(({ network }, nic) => network === name2 ? { vm, nic } : []);
  return membersOf(vm).filter(({ address: address2 }) => address2?.network === name2);
}
function NetworkVms({ network }) {
  const [all, filter] = [useRows(vms2), useQuery("q")];
  const parts = A(() => parse(filter), [filter]);
  const extras = useExtras(parts);
  const rows = A(() => matching2(all.filter(({ project: project2 }) => project2 === network.project), parts, extras).flatMap((vm) => nicsOn(network, vm)), [all, parts, extras]);
  const total2 = network.vms?.count ?? 0;
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: TITLE11 }),
      a("span", { class: "hint", children: vms2.truncated ? text2.vms.truncated(vms2.size) : text2.vms.count(filter ? new Set(rows.map(({ vm }) => vm)).size : total2, total2) })
    ] }),
    a("div", { class: "toolbar", children: a(Filter, { label: text2.vms.filter }) }),
    a(Members2, { name: TITLE11, layout: network.vlan ? "vlan" : "network", rows, empty: !vms2.complete ? text2.vms.loading : total2 ? text2.vms.none : t111.noVms })
  ] });
}

// src/act/firewall.tsx
var t112 = text2.firewalls;
var path12 = ({ project: project2, name: name2 }) => urlPath`/v1/projects/${project2}/firewalls/${name2}`;
var SOURCE_VMS = {
  fields: (from) => [
    { name: "from", label: t112.from, kind: "pairs", format: PAIRS, value: toLines(from?.labels), path: "spec.from" },
    { name: "fromAll", label: t112.fromAll, kind: "check", value: from && !from.labels ? "true" : "" }
  ],
  read: ({ from, fromAll }) => from?.trim() ? { labels: fromLines(from) } : fromAll ? {} : void 0
};
var listOf = (typed, everything) => typed?.trim().toLowerCase() === everything ? void 0 : words(typed);
var listCodec = (everything) => ({ show: (items) => items.join(" "), parse: (typed) => listOf(typed, everything) });
var FIELDS3 = { from: { control: SOURCE_VMS }, ports: { codec: listCodec("all") }, fromPrefixes: { codec: listCodec("any") } };
var hasSources = ({ from, fromPrefixes }) => Boolean(from || fromPrefixes?.length);
var toSpec2 = (v3) => ({
  to: fromLines(v3.to),
  from: SOURCE_VMS.read(v3, void 0),
  fromPrefixes: listOf(v3.fromPrefixes, "any"),
  ports: listOf(v3.ports, "all")
});
function check(v3, old = {}) {
  if (v3.fromAll && v3.from?.trim()) throw ApiError.invalid("spec.from", t112.notBoth);
  if (old.ports?.length && !v3.ports?.trim()) throw ApiError.invalid("spec.ports", t112.emptiedPorts);
  if (hasSources(old) && !hasSources(toSpec2(v3)) && !v3.fromPrefixes?.trim()) throw ApiError.invalid("spec.from_prefixes", t112.emptiedSources);
}
function Preview2({ project: project2, spec }) {
  const all = useRows(vms2);
  const selected = (labels) => all.filter((vm) => selects(project2, labels, vm)).length;
  return a("p", { class: "message fine", children: [
    ruleText(spec),
    " ",
    !vms2.truncated && t112.preview(selected(spec.to), spec.from && selected(spec.from.labels))
  ] });
}
function setFirewall(firewall) {
  edit({
    kind: "firewall",
    object: firewall,
    title: firewall ? t112.changeTitle(firewall.name) : t112.add,
    verb: firewall ? text2.form.save : t112.add,
    large: true,
    adjust: FIELDS3,
    check: (values) => check(values, firewall?.spec),
    preview: (values) => a(Preview2, { project: firewall?.project ?? values.project, spec: toSpec2(values) }),
    children: firewall && a("p", { children: t112.changeEffect })
  });
}
function deleteFirewall(firewall) {
  const { name: name2, project: project2, spec } = firewall;
  openDialog(
    a(ActionDialog, { title: t112.deleteTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("firewall delete", [name2], { project: inProject(project2) }), run: () => change("DELETE", path12(firewall)), children: [
      a("p", { children: ruleText(spec) }),
      a("p", { children: t112.deleteEffect })
    ] })
  );
}

// src/pages/networks/rules.tsx
var t113 = text2.firewalls;
var RULES_MAX = 50;
var NAMES_MAX = 6;
var Rules2 = ({ firewalls: firewalls2 }) => a($, { children: [
  a("ul", { class: "rules", "aria-label": text2.networks.parts.firewalls, children: firewalls2.slice(0, RULES_MAX).map((firewall) => a(Rule, { firewall }, keyOf2(firewall))) }),
  firewalls2.length > RULES_MAX && a("p", { class: "hint", children: t113.more(firewalls2.length - RULES_MAX) })
] });
function Rule({ firewall }) {
  const { project: project2, name: name2, spec, protectedVms, sourceVms, unprotectedVms } = firewall;
  return a("li", { children: [
    a("div", { children: [
      a("h3", { children: [
        name2,
        " ",
        a("small", { children: project2 })
      ] }),
      a("p", { children: ruleText(spec) }),
      a("p", { class: "hint", children: [
        t113.protects,
        " ",
        a(Selected3, { project: project2, labels: spec.to, vms: protectedVms }),
        spec.from && a($, { children: [
          ` · ${t113.letsIn} `,
          a(Selected3, { project: project2, labels: spec.from.labels, vms: sourceVms })
        ] })
      ] }),
      Boolean(unprotectedVms?.count) && a("p", { class: "hint", children: [
        a(StateIcon, { state: "warning" }),
        " ",
        t113.unprotected,
        " ",
        a(Selected3, { project: project2, labels: spec.to, vms: unprotectedVms })
      ] })
    ] }),
    hasRole("operator") && a(ActionGroup, { label: name2, children: [
      a("button", { type: "button", class: "small", onClick: () => setFirewall(firewall), children: text2.vm.change }),
      a("button", { type: "button", class: "small danger-text", onClick: () => deleteFirewall(firewall), children: text2.form.delete })
    ] })
  ] });
}
function Selected3({ project: project2, labels, vms: { count: count2 = 0, names = [] } = {} }) {
  if (!count2) return a($, { children: t113.noVm });
  return a($, { children: [
    names.slice(0, NAMES_MAX).map((name2, index) => [index > 0 && ", ", a("a", { href: urlPath`/vms/${project2}/${name2}/network`, children: name2 })]),
    count2 > NAMES_MAX && [` ${t113.and} `, a("a", { href: urlPath`/vms?q=${[`project:${project2}`, ...toPairs(labels)].join(" ")}`, children: t113.moreVms(count2 - NAMES_MAX) })]
  ] });
}

// src/pages/networks/firewalls.tsx
var t114 = text2.firewalls;
function matches(parts, { name: name2, project: project2, spec, protectedVms, sourceVms }) {
  const words2 = [name2, project2, ruleText(spec), ...protectedVms?.names ?? [], ...sourceVms?.names ?? []];
  return matchesFilter(parts, { words: words2.join(" ").toLowerCase(), fields: { project: project2, name: name2 }, labels: spec.to });
}
function Firewalls() {
  const all = useFirewalls();
  const filter = useQuery("q");
  const parts = A(() => parse(filter), [filter]);
  const rows = (all ?? []).filter((firewall) => matches(parts, firewall));
  const selected = selector2(parts, { project: "project", name: "name" }, all ?? [], rows);
  const actions2 = hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => setFirewall(), children: t114.add });
  return a($, { children: [
    a(Head, { tab: "firewalls", about: t114.what, actions: actions2 }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t114.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("firewall list"), [], { selector: selected }) })
    ] }),
    a("section", { children: [
      a("h2", { class: "unseen", children: text2.networks.parts.firewalls }),
      rows.length ? a(Rules2, { firewalls: rows }) : a("p", { class: "hint", children: !all ? text2.vms.loading : all.length ? text2.vms.none : t114.none })
    ] }),
    all && a(OpenVms, { firewalls: all, parts })
  ] });
}
function openTest(firewalls2) {
  const [byProject, results] = [groupBy(firewalls2, ({ project: project2 }) => project2), /* @__PURE__ */ new WeakMap()];
  return (vm) => {
    if (!results.has(vm)) results.set(vm, !byProject.get(vm.project)?.some(({ project: project2, spec }) => selects(project2, spec.to, vm)));
    return Boolean(results.get(vm));
  };
}
function OpenVms({ firewalls: firewalls2, parts }) {
  const all = useRows(vms2);
  const isOpen3 = A(() => openTest(firewalls2), [firewalls2]);
  const open3 = A(() => all.filter((vm) => vm.nicAddresses && isOpen3(vm)), [all, isOpen3]);
  const shown2 = A(() => matching2(open3, parts), [open3, parts]);
  const rows = A(() => shown2.flatMap(membersOf), [shown2]);
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t114.open }),
      a("span", { class: "hint", children: vms2.truncated ? text2.vms.truncated(vms2.size) : vms2.complete && text2.vms.count(shown2.length, open3.length) })
    ] }),
    a("p", { class: "hint", children: t114.openHint }),
    a(Members2, { name: t114.open, layout: "open", rows, empty: !vms2.complete ? text2.vms.loading : open3.length ? text2.vms.none : t114.noneOpen })
  ] });
}

// src/pages/networks/page.tsx
var t115 = text2.networks;
var c11 = text2.columns;
var NAMES7 = { project: "project", kind: "kind" };
var prefixes = ({ vlan, prefixes: prefixes2 = [] }) => vlan ? t115.vlanOn(vlan.id, vlan.bridge) : prefixes2.join(", ");
var joined = ({ project: project2, joined: joined2 = [] }) => joined2.map((other) => nameIn(project2, other)).join(", ");
var COLUMNS23 = [
  { id: "name", name: c11.name, share: 1.4, sortKey: ({ name: name2 }) => name2, cell: ({ project: project2, name: name2 }) => a("a", { href: networkPage(project2, name2), children: name2 }) },
  { id: "project", name: c11.project, sortKey: ({ project: project2 }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "kind", name: t115.kind, share: 0.7, wide: true, sortKey: ({ kind }) => kind, cell: ({ kind }) => t115.kinds[kind] },
  { id: "prefixes", name: t115.prefixes, share: 2, sortKey: prefixes, cell: (row) => a("span", { title: prefixes(row), children: prefixes(row) }) },
  { id: "joined", name: t115.joined, share: 1.6, wide: true, cell: (row) => a("span", { title: joined(row), children: joined(row) }) },
  { id: "vms", name: text2.pages.vms ?? "", share: 0.6, number: true, descending: true, sortKey: ({ vms: vms3 }) => vms3?.count ?? 0, cell: ({ vms: vms3 }) => count(vms3?.count) }
];
function Networks() {
  const [all, projects2] = [useNetworks(), useProjects()];
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(
    (row) => matchesFilter(parts, { words: [row.name, row.project, row.kind, prefixes(row), row.ipv6, ...row.routed ?? [], joined(row)].join(" ").toLowerCase(), fields: { project: row.project, kind: row.kind } })
  );
  const selected = selector2(parts, NAMES7, all ?? [], rows);
  const actions2 = hasRole("operator") && a($, { children: [
    hasRole("admin", "cluster") && a("button", { type: "button", onClick: () => addVlan(), children: t115.addVlan }),
    a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createNetwork(), children: t115.add })
  ] });
  return a($, { children: [
    a(Head, { tab: "networks", about: t115.what, actions: actions2 }),
    a(Conversions, { projects: projects2 ?? [] }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t115.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("network list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: t115.parts.networks, columns: COLUMNS23, rows, id: keyOf2, order: "name", empty: a("p", { children: !all ? text2.vms.loading : all.length ? text2.vms.none : t115.none }) })
  ] });
}
var isOnHostNat = ({ spec, nicAddresses = [] }) => !spec.rent && Boolean(spec.nics?.some(({ network }, position) => network === "nat" && !nicAddresses.some(({ nic = 0 }) => nic === position)));
function Conversions({ projects: projects2 }) {
  const byProject = groupBy(useRows(vms2).filter(isOnHostNat), ({ project: project2 }) => project2);
  const isPossible = useRows(hosts).some(({ link: link4 }) => link4) || session.get()?.project;
  const found = projects2.map(({ name: name2, natSpansHosts }) => ({ name: name2, natSpansHosts, left: byProject.get(name2)?.length ?? 0 })).filter(({ natSpansHosts, left }) => isPossible && (left || !natSpansHosts));
  const tasks = found.sort((a6, b) => b.left - a6.left).slice(0, SHOWN).map(({ name: name2, natSpansHosts, left }) => ({
    title: natSpansHosts ? text2.conversion.rest(name2, left) : text2.conversion.title(name2),
    level: "info",
    effect: text2.conversion.effect,
    actions: hasRole("admin") && a("button", { type: "button", onClick: () => convertNat(name2), children: text2.conversion.verb })
  }));
  return a(Tasks, { tasks });
}

// src/pages/operations/turns.tsx
var t116 = text2.maintenance;
var sign = ({ step, failed }) => failed ? "failed" : step === "pending" ? "queued" : step === "done" ? "done" : "underway";
var COLUMNS24 = [
  { id: "node", name: t116.machine, cell: ({ node }) => node },
  { id: "hosts", name: text2.pages.hosts ?? "", share: 1.5, wide: true, cell: ({ hosts: hosts3 }) => hosts3?.join(", ") },
  { id: "step", name: t116.step, cell: (row) => a(State, { state: sign(row), word: row.step }) },
  { id: "message", name: text2.operations.message, share: 3, cell: ({ message }) => a("span", { class: "reason", title: message, children: withLinks(message) }) }
];
function Turns({ operation }) {
  const { value } = useFetch("/v1/maintenance", { kinds: ["maintenance"] });
  if (value?.operation !== operation.id) return null;
  const { turns = [], manual, status: status2 } = value;
  const drained = manual && status2 === "running" ? turns.filter(({ step }) => step === "running") : [];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t116.machines }),
      drained.length > 0 && a(ActionGroup, { children: a(AdminButton, { label: t116.skip, act: () => resume2(operation) }) })
    ] }),
    drained.map(({ node = "" }) => a("p", { class: "message", children: t116.reboot(node) }, node)),
    status2 === "stuck" && a("p", { class: "message", children: t116.stuck }),
    a(Table, { secondary: true, name: t116.machines, columns: COLUMNS24, rows: turns, id: ({ node = "" }) => node, rowLabel: ({ node = "" }) => node })
  ] });
}

// src/pages/operations/detail.tsx
var t117 = text.operations;
function hostOf(project2, name2) {
  const vm = name2 && vms2.list().find((vm2) => vm2.name === name2 && vm2.project === project2);
  return vm && vm.host ? a(HostName, { name: vm.host }) : null;
}
var CHILD_COLUMNS = [
  { id: "of", name: t117.of, share: 2, sortKey: ({ vm, host }) => vm || host || "", cell: (row) => a(Subject, { operation: row }) },
  { id: "state", name: text.columns.state, sortKey: operationState, cell: (row) => a(OperationState, { operation: row }) },
  { id: "took", name: t117.took, number: true, wide: true, cell: ({ createdAt = "", endedAt }) => endedAt && formatDuration(Date.parse(endedAt) - Date.parse(createdAt)) },
  { id: "host", name: t117.nowOn, wide: true, share: 1.5, cell: ({ project: project2, vm }) => hostOf(project2, vm) },
  { id: "message", name: t117.message, share: 3, cell: (row) => a("span", { class: "reason", children: withLinks(row.message) }) }
];
function OperationPage({ names: [id2 = ""] }) {
  const live = useRows(operations);
  const cached = live.find((row) => row.id === id2);
  const fetched = useFetch(cached ? void 0 : urlPath`/v1/operations/${id2}`, { showsError: true });
  const operation = cached ?? fetched.value;
  const earlier = useFetch(`/v1/operations?page.pageSize=1000&page.filter=parent%3D${encodeURIComponent(id2)}`).value?.operations ?? [];
  const within = [text.pages.operations ?? "", "/operations"];
  if (!operation) return a(Heading, { title: id2, within, children: placeholderText(fetched.error, t117.missing) });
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
          [t117.class, operation.class],
          [t117.priority, operation.priority],
          [t117.failures, operation.failures],
          [t117.policy, operation.migrationPolicy],
          [t117.partOf, operation.parent && a("a", { href: urlPath`/operations/${operation.parent}`, children: operation.parent })],
          [t117.asked, a(Time, { at: operation.createdAt })],
          [t117.ended, operation.endedAt && a(Time, { at: operation.endedAt })],
          [t117.trace, operation.traceId && a("code", { children: operation.traceId })]
        ]
      }
    ),
    latest.size > 0 && a("section", { children: [
      a("h2", { children: t117.parts(latest.size) }),
      a(Table, { secondary: true, name: t117.parts(latest.size), columns: CHILD_COLUMNS, rows: [...latest.values()], id: ({ id: id3 = "" }) => id3, order: "of" })
    ] }),
    a(Command, { line: novacron("operation get", [operation.id]) })
  ] });
}

// src/pages/settings/cluster.tsx
var a5 = text2.authority;
var s3 = text2.shutdown;
var POLL_MS10 = 5e3;
var seconds2 = (typed = "") => typed.trim() ? toMs(typed) / 1e3 : void 0;
function rotate() {
  openDialog(
    a(
      ActionDialog,
      {
        title: a5.rotateTitle,
        verb: a5.rotate,
        danger: true,
        confirm: a5.confirm,
        fields: [{ name: "after", label: a5.after, hint: a5.afterHint, ...DURATION, path: "afterSeconds" }],
        command: ({ after }) => novacron("cluster rotate-ca", [], { after }),
        run: ({ after }) => change("POST", "/v1/authority:rotate", { afterSeconds: seconds2(after) }),
        children: a("p", { children: a5.rotateEffect })
      }
    )
  );
}
function finish({ operation, uninformedCredentials }) {
  openDialog(
    a(ActionDialog, { title: a5.finishTitle, verb: a5.finish, danger: true, confirm: a5.confirm, command: () => novacron("cluster rotate-ca", [], { finish: true }), run: () => change("POST", urlPath`/v1/operations/${operation}:resume`), children: a("p", { children: [
      a5.finishEffect,
      " ",
      uninformedCredentials && a5.uninformed(uninformedCredentials)
    ] }) })
  );
}
function AuthoritySection() {
  const { value: authority } = useFetch("/v1/authority", { kinds: ["operation"], pollMs: POLL_MS10 });
  if (!authority) return null;
  const { operation, step, finishAt, uninformedCredentials, compromised, exposed } = authority;
  return a("section", { children: [
    a("h2", { children: a5.title }),
    a("p", { class: "hint", children: a5.what }),
    operation && a("p", { class: "message below", children: [
      a5.underway,
      " ",
      uninformedCredentials && a5.uninformed(uninformedCredentials),
      " ",
      finishAt && a5.finishAt(exactTime(finishAt)),
      " ",
      a("a", { href: urlPath`/operations/${operation}`, children: a5.open })
    ] }),
    compromised && a("div", { class: "message below", children: [
      a("p", { children: a5.theft }),
      a("ul", { children: exposed?.map((instruction) => a("li", { children: instruction }, instruction)) })
    ] }),
    a(ActionGroup, { class: "actions below", children: a("button", { type: "button", disabled: compromised || Boolean(operation) && step !== "wait", onClick: () => operation ? finish(authority) : rotate(), children: operation ? a5.finish : a5.rotate }) }),
    a(Command, { line: compromised ? novacron("cluster rotate-ca", [], { compromised }) : novacron("cluster ca") })
  ] });
}
function shutDown() {
  const run = async ({ within }) => {
    const { operation } = await change("POST", "/v1/cluster:shutDown", { withinSeconds: seconds2(within) });
    navigate(urlPath`/operations/${operation}`);
  };
  openDialog(
    a(
      ActionDialog,
      {
        title: s3.title,
        verb: s3.verb,
        danger: true,
        confirm: s3.confirm,
        fields: [{ name: "within", label: s3.within, hint: s3.withinHint, ...DURATION, required: true, value: "5m", path: "withinSeconds" }],
        command: ({ within }) => novacron("cluster shutdown", [], { within }),
        run,
        children: a("p", { children: s3.effect })
      }
    )
  );
}
function start() {
  openDialog(
    a(ActionDialog, { title: s3.startTitle, verb: s3.start, command: () => novacron("cluster start"), run: () => begin(s3.start, "", "/v1/cluster:start", {}), children: a("p", { children: s3.startEffect }) })
  );
}
function PowerSection() {
  const isShutDown = useRows(operations).some(({ kind, done }) => kind === "shut_down" && !done);
  if (!hasRole("admin", "cluster")) return null;
  return a("section", { class: "below", children: [
    a("h2", { children: s3.section }),
    a("p", { class: isShutDown ? "message" : "hint", children: isShutDown ? s3.underway : s3.what }),
    a(ActionGroup, { class: "actions below", children: a("button", { type: "button", class: isShutDown ? "main" : "danger-text", onClick: () => isShutDown ? start() : shutDown(), children: isShutDown ? s3.start : s3.verb }) })
  ] });
}

// src/pages/settings/nodes.tsx
var t118 = text2.nodes;
function transferLeader({ name: name2 = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t118.leadTitle(name2),
        verb: t118.lead,
        command: () => novacron("cluster transfer-leader", [name2]),
        run: async () => {
          const { leader } = await post("/v1/cluster:transferLeader", { node: name2 });
          showNotice(t118.leads(leader ?? name2));
        },
        children: a("p", { children: t118.leadEffect })
      }
    )
  );
}
function remove4({ name: name2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t118.removeTitle(name2), verb: t118.remove, danger: true, confirm: name2, command: () => novacron("cluster remove", [name2]), run: () => change("DELETE", urlPath`/v1/cluster/nodes/${name2}`), children: a("p", { children: t118.removeEffect }) })
  );
}
var isUnreachable = (node) => unreachableNodes(cluster.get()).includes(node);
var COLUMNS25 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "state", name: text2.columns.state, share: 1.3, cell: (row) => isUnreachable(row) ? a(State, { state: "silent", word: row.silentMs && t118.silent(formatDuration(Number(row.silentMs))) }) : a(State, { state: nodeState(row) }) },
  { id: "behind", name: t118.behind, number: true, wide: true, cell: ({ behind }) => behind === void 0 ? "–" : count(behind) },
  { id: "disk", name: text2.overview.disk, number: true, share: 0.7, wide: true, cell: ({ diskUsedPercent }) => percent(diskUsedPercent ?? 0, 100) },
  { id: "address", name: t118.address, share: 1.5, wide: true, cell: ({ apiAddress }) => apiAddress },
  { id: "version", name: t118.version, share: 0.7, wide: true, cell: ({ version }) => version },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.6,
    cell: (row) => hasRole("admin", "cluster") && a("span", { class: "actions", children: [
      row.role === "voter" && !isUnreachable(row) && a("button", { type: "button", class: "small", onClick: () => transferLeader(row), children: t118.lead }),
      row.role !== "leader" && a("button", { type: "button", class: "small danger-text", onClick: () => remove4(row), children: t118.remove })
    ] })
  }
];
function Nodes() {
  const clusterInfo = useCell(cluster);
  const undrivenHosts = (clusterInfo?.nodes ?? []).flatMap((node) => Object.entries(node.hostsNotTakenUp ?? {}).map(([host, reason2]) => t118.undrivenHost(node.name ?? "", host, reason2)));
  return a($, { children: [
    a("p", { class: "hint", children: clusterInfo?.fromLeader ? t118.tolerance(clusterInfo.losable ?? 0) : t118.leaderless }),
    undrivenHosts.map((line) => a("p", { class: "message", children: withLinks(line) }, line)),
    (clusterInfo?.nodes ?? []).map(
      ({ name: name2 = "", far }) => far && a("p", { class: "hint", children: t118.far(name2, far.projects ?? []) }, name2)
    ),
    a(Table, { name: text2.settings.parts.nodes, columns: COLUMNS25, rows: clusterInfo?.nodes ?? [], id: ({ id: id2 = "" }) => id2, order: "name" }),
    a(Command, { line: novacron("cluster status") }),
    a("p", { class: "hint", children: [
      t118.backup,
      " ",
      a("a", { href: "/access", children: t118.join })
    ] }),
    a(Command, { line: novacron("cluster backup", [], { out: "novacron.backup" }) }),
    a(PowerSection, {})
  ] });
}

// src/pages/settings/places.tsx
var t119 = text2.places;
var PATHS = { territory: "/v1/territories", location: "/v1/locations" };
var pathOf2 = (kind, name2) => PATHS[kind] + urlPath`/${name2}`;
var COUNTRIES = { field: { kind: "area" }, show: (codes) => codes.join(" "), parse: (typed) => words(typed.toUpperCase()) };
var setTerritory = (territory) => edit({
  kind: "territory",
  object: territory,
  title: territory ? t119.changeTerritory(territory.name) : t119.newTerritory,
  adjust: { countries: { codec: COUNTRIES } },
  children: territory && a("p", { children: t119.territoryEffect })
});
var setLocation = (location2) => edit({ kind: "location", object: location2, title: location2 ? t119.changeLocation(location2.name) : t119.newLocation, adjust: { ms: { format: MILLISECONDS } } });
function remove5(kind, name2) {
  openDialog(
    a(ActionDialog, { title: t119.deleteTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron(`${kind} delete`, [name2]), run: () => change("DELETE", pathOf2(kind, name2)), children: a("p", { children: t119.deleteEffect }) })
  );
}
var columns5 = (kind, set3, own2) => [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 }) => name2, cell: ({ name: name2 }) => name2 },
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
var TERRITORIES = columns5("territory", setTerritory, [{ id: "countries", name: t119.countries, share: 5, wide: true, cell: ({ countries }) => clipped(countries?.join(" ")) }]);
var LOCATIONS = columns5("location", setLocation, [
  { id: "at", name: t119.at, wide: true, cell: ({ at }) => at },
  { id: "address", name: text2.columns.address, share: 1.2, wide: true, cell: ({ address: address2 }) => address2 },
  { id: "trips", name: t119.roundTrips, share: 2.8, wide: true, cell: ({ roundTrips: roundTrips2 }) => clipped(roundTrips2?.map(({ from, ms = 0, source }) => t119.roundTrip(from, ms, source)).join(", ")) }
]);
function Places2() {
  const territories = useFetch(PATHS.territory, { kinds: ["territory"] }).value;
  const locations = useFetch(PATHS.location, { kinds: ["location"], pollMs: 15e3 }).value;
  return a($, { children: [
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t119.territories }),
        a(ActionGroup, { children: a(AdminButton, { label: t119.newTerritory, act: () => setTerritory() }) })
      ] }),
      a("p", { class: "hint", children: t119.territoriesHint }),
      a(Table, { secondary: true, name: t119.territories, columns: TERRITORIES, rows: territories?.territories ?? [], id: ({ name: name2 }) => name2, empty: territories && a("p", { children: t119.noTerritories }) }),
      a(Command, { line: novacron("territory list") })
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: t119.locations }),
        a(ActionGroup, { children: a(AdminButton, { label: t119.newLocation, act: () => setLocation() }) })
      ] }),
      a("p", { class: "hint", children: t119.locationsHint }),
      a(Table, { secondary: true, name: t119.locations, columns: LOCATIONS, rows: locations?.locations ?? [], id: ({ name: name2 }) => name2, empty: locations && a("p", { children: t119.noLocations }) }),
      a(Command, { line: novacron("location list") })
    ] })
  ] });
}

// src/pages/settings/secrets.tsx
var t120 = text2.secrets;
var Lost = () => a(ActionDialog, { title: t120.recovery, verb: "", children: a("p", { class: "wrong", children: t120.lost }) });
function create5(key) {
  const first = !key.version;
  openDialog(
    a(
      ActionDialog,
      {
        title: first ? t120.create : t120.rotate,
        verb: first ? t120.create : t120.rotate,
        command: () => novacron(first ? "secret init" : "secret rotate"),
        run: async () => {
          const created = await change("POST", "/v1/data-key", { replaces: key.version ?? 0 });
          if (!created.recoveryKey) return a(Lost, {});
          return a(Secret, { title: t120.recovery, hint: t120.recoveryHint, secret: created.recoveryKey });
        },
        children: a("p", { children: first ? t120.createEffect : t120.rotateEffect })
      }
    )
  );
}
function unlock() {
  openDialog(
    a(
      ActionDialog,
      {
        title: t120.unlock,
        verb: t120.unlock,
        fields: [{ name: "recoveryKey", label: t120.recovery, kind: "secret", required: true }],
        command: () => novacron("secret unlock"),
        run: ({ recoveryKey }) => change("POST", "/v1/data-key:unlock", { recoveryKey }),
        children: a("p", { children: t120.unlockEffect })
      }
    )
  );
}
var Secrets = () => a($, { children: [
  a(KeySection, {}),
  hasRole("admin", "cluster") && a(AuthoritySection, {})
] });
function KeySection() {
  const { value: key, error } = useFetch(hasRole("admin", "cluster") ? "/v1/data-key" : void 0, { kinds: ["data key"], showsError: true });
  if (!hasRole("admin", "cluster")) return a("p", { class: "hint", children: text2.access.adminsOnly });
  if (!key) return a("p", { class: "hint", children: error ? a(ErrorText, { error }) : text2.footer.connecting });
  return a("section", { children: [
    a("p", { class: "hint", children: t120.what }),
    a(
      Facts,
      {
        of: [
          [text2.columns.state, a(State, { state: key.status })],
          [t120.version, key.version],
          [t120.count, key.secrets],
          [text2.columns.created, a(Time, { at: key.createdAt })]
        ]
      }
    ),
    a("div", { class: "actions below", children: [
      key.status === "locked" && a("button", { type: "button", class: "main", onClick: unlock, children: t120.unlock }),
      key.status !== "locked" && a("button", { type: "button", onClick: () => create5(key), children: key.version ? t120.rotate : t120.create })
    ] }),
    a(Command, { line: novacron("secret status") })
  ] });
}

// src/pages/settings/page.tsx
var t121 = text2.settings;
var TABS2 = { settings: SettingList, nodes: Nodes, secrets: Secrets, places: Places2 };
var SettingsTabs = ({ current }) => a(Tabs, { label: text2.pages.settings ?? "", base: "/settings", current, tabs: [...Object.entries(t121.parts), ["policies", text2.pages.policies ?? "", "/policies"]] });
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
var SIZE2 = { field: { kind: "size" }, show: mib, input: sizeInput, parse: toMib };
var PERCENT = { field: { format: [/^\d+ ?%?$/, t121.noPercent] }, show: (value) => percent(value, 100), input: (value) => `${value}%`, parse: parseFloat };
var SWITCH2 = { ...PLAIN, field: { kind: "select", options: [["1", text2.merge.on], ["0", text2.merge.off]] }, show: (value) => value ? text2.merge.on : text2.merge.off };
var MODES = ["off", "advise", "apply"];
var MODE = { ...PLAIN, field: { kind: "select", options: text2.balancing.modes.map((mode, value) => [String(value), mode]) }, show: (value) => MODES[value] ?? "" };
function unitOf2({ name: name2, max }) {
  if (name2 === "rebalance") return MODE;
  if (/-ms(-|$)/.test(name2)) return DURATION2;
  return name2.endsWith("-mib") ? SIZE2 : name2.endsWith("-percent") ? PERCENT : max === "1" ? SWITCH2 : PLAIN;
}
var readable = (setting) => unitOf2(setting).show(Number(setting.value ?? 0));
var changed = ({ value = "0", defaultValue = "0" }) => value !== defaultValue;
function set(setting) {
  const { name: name2, value, defaultValue, min, max } = setting;
  const unit = unitOf2(setting);
  const shown2 = (value2 = "0") => unit.input(Number(value2));
  const sent = (typed = "") => typed.trim() && String(unit.parse(typed));
  const hint = unit.field.options ? t121.usual(readable({ ...setting, value: defaultValue })) : t121.bounds(shown2(min), shown2(max), shown2(defaultValue));
  openDialog(
    a(
      ActionDialog,
      {
        title: name2,
        verb: text2.form.save,
        edits: true,
        fields: [{ name: "value", label: t121.value, ...unit.field, value: shown2(value), hint }],
        command: ({ value: value2 }) => sent(value2) ? novacron("setting set", [name2, sent(value2)]) : novacron("setting reset", [name2]),
        run: ({ value: value2 }) => change("PUT", urlPath`/v1/settings/${name2}`, sent(value2) ? { value: sent(value2) } : {}),
        children: a("p", { children: [
          setting.meaning,
          " ",
          unit === MODE && a(ManualLink, { to: "docs/operations/balancing.md#switch-it-on", children: text2.balancing.manual })
        ] })
      }
    )
  );
}
var COLUMNS26 = [
  { id: "name", name: text2.columns.name, share: 1.8, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "value", name: t121.value, number: true, share: 0.9, cell: (row) => changed(row) ? a("b", { title: t121.bounds(readable({ ...row, value: row.min }), readable({ ...row, value: row.max }), readable({ ...row, value: row.defaultValue })), children: readable(row) }) : readable(row) },
  { id: "meaning", name: t121.meaning, share: 4, wide: true, cell: ({ meaning }) => a("span", { class: "reason", children: meaning }) },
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
      a(Filter, { label: t121.filter }),
      rows.length === value?.settings?.length && a(Command, { line: novacron("setting list") })
    ] }),
    a(Table, { wraps: true, name: text2.pages.settings ?? "", columns: COLUMNS26, rows, id: ({ name: name2 = "" }) => name2, empty: value && a("p", { children: text2.vms.none }) })
  ] });
}

// src/pages/policies/page.tsx
var t122 = text2.policies;
var set2 = (policy) => edit({ kind: "migration-policy", object: policy, title: policy ? t122.change(policy.name ?? "") : t122.add });
function remove6({ name: name2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t122.delete(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("migration-policy delete", [name2]), run: () => change("DELETE", urlPath`/v1/migration-policies/${name2}`), children: a("p", { children: t122.deleteEffect }) })
  );
}
var COLUMNS27 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "applies", name: t122.applies, share: 1.8, cell: ({ project: project2, labels }) => a($, { children: [
    project2 || t122.all,
    " ",
    a(Labels, { labels })
  ] }) },
  { id: "bandwidth", name: t122.bandwidth, number: true, wide: true, cell: ({ bandwidthMibPerSecond }) => bandwidthMibPerSecond || t122.unlimited },
  { id: "downtime", name: t122.downtime, number: true, wide: true, cell: ({ downtimeMs }) => downtimeMs || 300 },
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
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => set2(), children: t122.add }),
        children: t122.what
      }
    ),
    a(SettingsTabs, { current: "policies" }),
    a(Table, { name: text2.pages.policies ?? "", columns: COLUMNS27, rows: value?.migrationPolicies ?? [], id: ({ name: name2 = "" }) => name2, order: "name", empty: value && a("p", { children: t122.none }) }),
    a(Command, { line: novacron("migration-policy list") })
  ] });
}

// src/act/pool.tsx
var t123 = text2.pools;
var createPool = () => edit({ kind: "pool", title: t123.add, verb: t123.create, children: a("p", { children: `${t123.addEffect} ${t123.hostsEffect}` }) });
var changePool = (pool) => edit({ kind: "pool", object: pool, title: t123.change(pool.name), children: a("p", { children: t123.hostsEffect }) });
function deletePool2({ id: id2, name: name2 }) {
  openDialog(
    a(ActionDialog, { title: t123.delete(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("pool delete", [name2]), run: () => change("DELETE", urlPath`/v1/pools/${id2}`), children: a("p", { children: t123.deleteEffect }) })
  );
}

// src/pages/volumes/tabs.tsx
var StorageTabs = ({ current }) => session.get()?.project ? null : a(Tabs, { label: text.pages.storage ?? "", base: "/volumes", current, tabs: ["volumes", "pools"].map((id2) => [id2, text.pages[id2] ?? "", `/${id2}`]) });

// src/pages/pools/page.tsx
var t124 = text2.pools;
var used = ({ sizeMib = "0", freeMib }) => freeMib === void 0 || !Number(sizeMib) ? void 0 : 1 - Number(freeMib) / Number(sizeMib);
var Used = ({ share: share3 }) => share3 === void 0 ? a($, { children: "–" }) : a("span", { class: "full-of", children: [
  a(Bar, { share: share3 }),
  a("span", { children: percent(share3, 1) })
] });
var Name2 = ({ pool: { name: name2, location: location2, missingOn, silentFor } }) => a($, { children: [
  name2,
  a("small", { children: location2 || t124.configured }),
  missingOn && a("small", { class: "doubtful", children: t124.missing(missingOn) }),
  silentFor && a("small", { class: "doubtful", children: t124.silent(silentFor) })
] });
var ACTIONS2 = {
  id: "actions",
  name: text2.operations.actions,
  share: 1.7,
  cell: (pool) => pool.location && a("span", { class: "actions", children: [
    a(AdminButton, { label: text2.vm.change, act: () => changePool(pool) }),
    a(AdminButton, { label: text2.form.delete, act: () => deletePool2(pool), danger: true })
  ] })
};
var columns6 = (guests) => [
  { id: "name", name: text2.columns.name, share: 2.2, sortKey: ({ name: name2 }) => name2, cell: (pool) => a(Name2, { pool }) },
  { id: "kind", name: t124.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind = "" }) => t124.kinds[kind] ?? kind },
  { id: "used", name: t124.used, share: 1.3, sortKey: (pool) => used(pool) ?? 0, cell: (pool) => a(Used, { share: used(pool) }) },
  { id: "free", name: t124.free, number: true, wide: true, sortKey: ({ freeMib = "0" }) => Number(freeMib), cell: ({ freeMib }) => freeMib ? mib(freeMib) : "–" },
  { id: "size", name: t124.size, number: true, wide: true, sortKey: ({ sizeMib = "0" }) => Number(sizeMib), cell: ({ sizeMib }) => sizeMib ? mib(sizeMib) : "–" },
  { id: "booked", name: t124.allocated, number: true, wide: true, sortKey: ({ bookedMib = "0" }) => Number(bookedMib), cell: ({ bookedMib }) => a("span", { title: t124.allocatedHint, children: mib(bookedMib) }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, wide: true, share: 0.6, sortKey: ({ name: name2 }) => guests.get(name2) ?? 0, cell: ({ name: name2 }) => guests.get(name2) ?? 0 },
  {
    id: "hosts",
    name: t124.reached,
    share: 2.4,
    wide: true,
    sortKey: ({ hosts: hosts3 = [] }) => hosts3.length,
    cell: ({ hosts: hosts3 = [] }) => a("span", { class: "reason", title: hosts3.join(", "), children: [
      t124.hosts(hosts3.length),
      " ",
      hosts3.map((host) => a("a", { href: urlPath`/hosts/${host}`, children: [
        host,
        " "
      ] }, host))
    ] })
  }
];
function Pools2() {
  const { value, refetch } = useFetch("/v1/pools?page.pageSize=1000", { kinds: ["host", "volume", "vm"], minIntervalMs: 5e3 });
  y(() => changesOf("pool").listen(refetch), []);
  const guests = /* @__PURE__ */ new Map();
  for (const { spec } of useRows(vms2)) if (spec.pool) guests.set(spec.pool, (guests.get(spec.pool) ?? 0) + 1);
  const pools = value?.pools ?? [];
  const isAdmin2 = hasRole("admin", "cluster");
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.pools ?? "",
        actions: isAdmin2 && a("button", { type: "button", class: "main", "data-key": "c", onClick: createPool, children: t124.add }),
        children: t124.what
      }
    ),
    a(StorageTabs, { current: "pools" }),
    a("div", { class: "annotated", children: a(Table, { secondary: true, wraps: true, name: text2.pages.pools ?? "", columns: [...columns6(guests), ...isAdmin2 ? [ACTIONS2] : []], rows: pools, id: ({ id: id2 }) => id2, order: "name", empty: value && a("p", { children: t124.none }) }) }),
    pools.some(({ missingOn }) => missingOn) && a("p", { class: "hint", children: t124.missingHint }),
    a(Command, { line: novacron("pool list") })
  ] });
}

// src/pages/projects/limits.tsx
var t125 = text2.projects;
var rentOffers = (providers2) => ({
  fields: (offers2) => providers2.flatMap((provider) => {
    const offer2 = offers2?.find((offer3) => offer3.provider === provider);
    return [
      { name: `vm ${provider}`, label: t125.rentVm(provider), ...moneyField(), value: offer2 ? moneyInput(offer2.vmPriceMaxMicrosPerHour ?? "0") : "" },
      { name: `all ${provider}`, label: t125.rentAll(provider), ...moneyField(), value: offer2 ? moneyInput(offer2.priceMaxMicrosPerHour ?? "0") : "" }
    ];
  }),
  read(values, before) {
    const offers2 = providers2.flatMap((provider) => {
      const each = toMicros(values[`vm ${provider}`]);
      const all = toMicros(values[`all ${provider}`]);
      const old = before?.find((offer2) => offer2.provider === provider);
      return each || all ? [{ ...old, provider, vmPriceMaxMicrosPerHour: each ?? all, priceMaxMicrosPerHour: all ?? each }] : [];
    });
    return offers2.length ? offers2 : void 0;
  }
});
var isLimit = (path15) => path15 !== "description" && !path15.startsWith("advice.");
function Limits({ project: project2 }) {
  const { value, error } = useFetch("/v1/providers?page.pageSize=1000");
  if (!value && error === void 0) return null;
  const offered = project2.offers?.providers?.map(({ provider = "" }) => provider) ?? [];
  const providers2 = [.../* @__PURE__ */ new Set([...(value?.providers ?? []).map(({ name: name2 = "" }) => name2), ...offered])];
  return a(EditDialog, { kind: "project", object: project2, title: t125.limitsTitle(project2.name), only: isLimit, adjust: { "offers.providers": { control: rentOffers(providers2) } }, children: a("p", { children: t125.emptyHint }) });
}
var changeLimits = (project2) => openDialog(a(Limits, { project: project2 }));

// src/pages/projects/locks.tsx
var t126 = text2.locks;
function release({ name: name2 = "", project: project2, fence, owner = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t126.releaseTitle(name2),
        verb: t126.release,
        danger: true,
        command: () => novacron("lock release", [name2, fence], { project: inProject(project2) }),
        run: () => change("POST", urlPath`/v1/projects/${project2}/locks/${name2}` + ":release", { fence }),
        children: a("p", { children: t126.releaseEffect(owner) })
      }
    )
  );
}
var COLUMNS28 = [
  { id: "name", name: text2.columns.name, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "owner", name: t126.owner, sortKey: ({ owner = "" }) => owner, cell: ({ owner }) => owner },
  { id: "left", name: t126.left, cell: ({ leftMs }) => formatDuration(Number(leftMs ?? 0)) },
  { id: "waiters", name: t126.waiters, wide: true, cell: ({ waiters }) => waiters?.join(", ") },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (lock) => hasRole("operator") && a("button", { type: "button", class: "small danger-text", onClick: () => release(lock), children: t126.release })
  }
];
function Locks({ project: project2 }) {
  const locks = useFetch(urlPath`/v1/projects/${project2}/locks` + "?page.pageSize=1000", { kinds: ["lock"] }).value?.locks ?? [];
  if (!locks.length) return null;
  return a("section", { children: [
    a("h2", { children: t126.title }),
    a(Table, { secondary: true, name: t126.title, columns: COLUMNS28, rows: locks, id: ({ name: name2 = "" }) => name2, order: "name" })
  ] });
}

// src/pages/projects/detail.tsx
var t127 = text2.projects;
var KINDS4 = [
  ["vms", text2.pages.vms ?? "", count],
  ["vcpus", text2.columns.cpus, count],
  ["memoryMib", text2.columns.memory, mib],
  ["diskMib", text2.overview.disk, mib],
  ["operations", text2.pages.operations ?? "", count]
];
function remove7(name2) {
  const run = async () => {
    await change("DELETE", urlPath`/v1/projects/${name2}`);
    navigate("/projects");
  };
  openDialog(
    a(ActionDialog, { title: t127.delete(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("project delete", [name2]), run, children: a("p", { children: t127.deleteEffect }) })
  );
}
function ProjectPage({ names: [name2 = ""] }) {
  const { value: project2, error } = useFetch(urlPath`/v1/projects/${name2}`, { kinds: ["project", "vm"], pollMs: 6e4, showsError: true });
  const members = useFetch(hasRole("admin") ? "/v1/credentials?page.pageSize=1000" : void 0, { kinds: ["credential"] });
  const within = [text2.pages.projects ?? "", "/projects"];
  if (!project2) return a(Heading, { title: name2, within, children: placeholderText(error, t127.missing) });
  const { usage = {}, quota = {}, offers: offers2 = {} } = project2;
  const own2 = (members.value?.credentials ?? []).filter((credential) => credential.project === name2);
  const actions2 = hasRole("admin", "cluster") && a($, { children: [
    a("button", { type: "button", onClick: () => changeLimits(project2), children: t127.limits }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(project2.vms), title: project2.vms ? t127.notEmpty : void 0, onClick: () => remove7(name2), children: text2.form.delete })
  ] });
  return a($, { children: [
    a(Heading, { title: name2, within, actions: actions2, children: a("a", { href: `/vms?q=${encodeURIComponent(`project:${name2}`)}`, children: text2.hosts.vms(project2.vms ?? 0) }) }),
    a(Notes, { notes: project2.description, edit: hasRole("admin", "cluster") ? () => editProjectNotes(project2) : void 0 }),
    a("div", { class: "two", children: [
      a("section", { children: [
        a("h2", { children: t127.uses }),
        KINDS4.map(([field, label3, format2]) => a(Meter, { label: label3, part: Number(usage[field] ?? 0), whole: Number(quota[field] ?? 0), caption: quota[field] ? text2.overview.of(format2(usage[field]), format2(quota[field])) : t127.noLimit(format2(usage[field])) }, field))
      ] }),
      a("section", { children: [
        a("h2", { children: t127.offers }),
        a("p", { class: "hint", children: t127.offersHint }),
        a(
          Facts,
          {
            of: [
              [t127.isolated, project2.isolated && text2.vm.yes],
              [t127.requiresEncryption, project2.requiresEncryption && text2.vm.yes],
              [t127.diskLimits, diskRates(project2.diskLimits)],
              [t127.bridges, offers2.bridges?.join(", ")],
              [text2.pages.pools ?? "", offers2.pools?.join(", ")],
              [t127.hostLabels, offers2.hostLabels?.join(", ")],
              [text2.pages.providers ?? "", offers2.providers?.map((offer2) => t127.rent(offer2.provider ?? "", perHour(offer2.priceMaxMicrosPerHour))).join(", ")]
            ]
          }
        )
      ] }),
      a(BudgetSection, { budget: project2.budget, costLabel: project2.costLabel }),
      a(PolicySection, { project: project2 })
    ] }),
    hasRole("admin") && a("section", { children: [
      a("header", { children: [
        a("h2", { children: text2.access.credentials }),
        a("button", { type: "button", class: "small", onClick: () => createCredential(name2), children: text2.access.add })
      ] }),
      a(CredentialTable, { rows: own2 })
    ] }),
    a(SharedUsage, { query: { project: name2 } }),
    a(Locks, { project: name2 }),
    a(Command, { line: novacron("project get", [name2]) })
  ] });
}

// src/pages/projects/page.tsx
var t128 = text2.projects;
var of = (used2, limit) => limit ? text2.overview.of(used2, limit) : used2;
var COLUMNS29 = [
  { id: "name", name: text2.columns.name, share: 1.5, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2, description }) => a("a", { href: urlPath`/projects/${name2}`, title: firstLine(description), children: name2 }) },
  { id: "vms", name: text2.pages.vms ?? "", number: true, sortKey: ({ vms: vms3 = 0 }) => vms3, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text2.columns.cpus, number: true, sortKey: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text2.columns.memory, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text2.overview.disk, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) }
];
var create6 = () => edit({ kind: "project", title: t128.add, verb: t128.add, children: a("p", { children: t128.what }) });
function Projects() {
  const { value } = useFetch("/v1/projects?page.pageSize=1000", { kinds: ["project", "vm"] });
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.projects ?? "",
        actions: hasRole("admin", "cluster") && a("button", { type: "button", class: "main", "data-key": "c", onClick: create6, children: t128.add })
      }
    ),
    a(Table, { name: text2.pages.projects ?? "", columns: COLUMNS29, rows: value?.projects ?? [], id: ({ name: name2 = "" }) => name2, order: "name" }),
    a(Command, { line: novacron("project list") })
  ] });
}

// src/act/provider.tsx
var t129 = text2.providers;
var path13 = (provider) => urlPath`/v1/providers/${provider.name}`;
var micros = (dollars2 = "") => String(Math.round(Number(dollars2) * 1e6));
var dollars = (micros2 = "0") => String(Number(micros2) / 1e6);
var FIELDS4 = { proxyPassword: { kind: "secret" } };
var addProvider = () => edit({ kind: "provider", title: t129.add, verb: t129.add, adjust: FIELDS4, children: a("p", { children: t129.addEffect }) });
var changeProvider = (provider) => edit({ kind: "provider", object: provider, title: t129.changeTitle(provider.name ?? ""), adjust: { ...FIELDS4, regions: { hint: t129.changeRegionsHint } }, children: a("p", { children: t129.changeEffect }) });
function adjustPrices(provider) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t129.adjustTitle(provider.name ?? ""),
        verb: text2.form.save,
        edits: true,
        fields: [{ name: "percent", label: t129.percent, kind: "number", required: true, value: String(provider.pricePercent ?? 0), hint: t129.percentHint }],
        command: ({ percent: percent3 }) => novacron("price adjust", [provider.name], { percent: percent3 }),
        run: ({ percent: percent3 }) => change("POST", `${path13(provider)}:adjustPrices`, { percent: Number(percent3) })
      }
    )
  );
}
function setCurrency({ code, dollarMicros }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t129.currency,
        edits: true,
        verb: text2.form.save,
        fields: [
          { name: "code", label: t129.code, required: true, value: code, hint: t129.codeHint },
          { name: "dollar", label: t129.dollar, kind: "number", required: true, value: dollars(dollarMicros), hint: t129.dollarHint, path: "dollarMicros" }
        ],
        command: ({ code: code2, dollar }) => novacron("price currency", [code2], { dollar }),
        run: async ({ code: code2 = "", dollar }) => {
          await change("POST", "/v1/currency", { code: code2, dollarMicros: micros(dollar) });
          setPriceCurrency(code2.toUpperCase());
        },
        children: a("p", { children: t129.currencyEffect })
      }
    )
  );
}
function setPrice(provider, { region = "", machine = "", priceMicrosPerHour }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t129.priceTitle(machine),
        verb: text2.form.save,
        edits: true,
        fields: [{ name: "price", label: t129.price, kind: "number", value: priceMicrosPerHour && dollars(priceMicrosPerHour), hint: t129.priceHint, path: "priceMicrosPerHour" }],
        command: ({ price }) => novacron("price set", [`${provider}/${region}/${machine}`, price ? `${price}/h` : "none"]),
        run: ({ price }) => change("POST", urlPath`/v1/providers/${provider}` + ":setPrice", { region, machine, priceMicrosPerHour: micros(price) })
      }
    )
  );
}
var choices2 = (names) => [...new Set(names)].map((name2) => [name2, name2]);
var regionsOf = ({ zones = [] }) => choices2(zones.map(({ region = "" }) => region));
function mapImage(provider, mapped) {
  const name2 = provider.name ?? "";
  edit({
    kind: "mapped-image",
    object: mapped && { ...mapped, provider: name2 },
    title: mapped ? t129.remapTitle(mapped.image ?? "", mapped.region ?? "") : t129.mapTitle(name2),
    adjust: { provider: { options: [[name2, name2]] }, region: { options: regionsOf(provider) } }
  });
}
function unmapImage(provider, { image = "", region = "" }) {
  openDialog(
    a(
      ActionDialog,
      {
        title: t129.unmapTitle(image, region),
        verb: text2.prices.remove,
        danger: true,
        command: () => novacron("provider map-image", [provider.name, image], { region, id: "none" }),
        run: () => change("POST", `${path13(provider)}:mapImage`, { image, region }),
        children: a("p", { children: t129.unmapEffect })
      }
    )
  );
}
function UploadImage({ provider }) {
  const name2 = provider.name ?? "";
  const words2 = text2.imageUpload;
  const images = useFetch("/v1/images?page.pageSize=1000").value?.images?.filter(({ files: files2 }) => files2) ?? [];
  const regions = regionsOf(provider);
  const options = images.map(({ id: id2 = "", name: name3, project: project2 }) => [id2, project2 ? `${project2}/${name3}` : name3]);
  const run = async ({ image, region }) => {
    const task = new Task(words2.task(options.find(([id2]) => id2 === image)?.[1] ?? "", name2));
    task.progress();
    void keepTabOpen(() => postAndWait(`${path13(provider)}:uploadImage`, { image, region }).then(() => task.succeed(), (error) => task.failWith(error)));
  };
  return a(
    ActionDialog,
    {
      title: words2.title(name2),
      verb: text2.images.upload,
      fields: [
        { name: "image", label: text2.columns.image, kind: "select", required: true, options, value: options[0]?.[0] },
        { name: "region", label: t129.region, kind: "select", required: true, options: regions, value: regions[0]?.[0] }
      ],
      command: ({ image, region }) => novacron("provider upload-image", [name2, image], { region }),
      run,
      children: a("p", { children: words2.effect })
    }
  );
}
var uploadImage = (provider) => openDialog(a(UploadImage, { provider }));
function confirmProvider(provider) {
  const name2 = provider.name ?? "";
  openDialog(
    a(ActionDialog, { title: t129.confirmTitle(name2), verb: t129.confirm, danger: true, confirm: name2, command: () => novacron("provider confirm", [name2]), run: () => change("POST", `${path13(provider)}:confirm`), children: a("p", { children: t129.confirmEffect }) })
  );
}
function removeProvider(provider) {
  const name2 = provider.name ?? "";
  const run = async () => {
    await change("DELETE", path13(provider));
    showNotice(t129.removed(name2));
    navigate("/providers");
  };
  openDialog(
    a(ActionDialog, { title: t129.removeTitle(name2), verb: text2.form.delete, danger: true, confirm: name2, command: () => novacron("provider delete", [name2]), run, children: a("p", { children: t129.removeEffect }) })
  );
}

// src/pages/providers/detail.tsx
var t130 = text2.providers;
var ZONES = [
  { id: "zone", name: t130.zone, sortKey: ({ zone = "" }) => zone, cell: ({ zone, host }) => a("a", { href: urlPath`/hosts/${host}`, children: zone }) },
  { id: "region", name: t130.region, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "state", name: text2.columns.state, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "types", name: t130.types, number: true, wide: true, cell: ({ machineTypes }) => count(machineTypes) },
  { id: "priced", name: t130.priced, wide: true, cell: ({ pricedAt }) => a(Time, { at: pricedAt }) }
];
var offers = (provider) => [
  { id: "machine", name: t130.machine, share: 1.5, sortKey: ({ machine = "" }) => machine, cell: ({ machine, arm, shared }) => a($, { children: [
    machine,
    " ",
    a("small", { children: [arm && "ARM", shared && t130.shared].filter(Boolean).join(", ") })
  ] }) },
  { id: "region", name: t130.region, wide: true, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "cpus", name: text2.columns.cpus, number: true, share: 0.7, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus }) => vcpus },
  { id: "memory", name: text2.columns.memory, number: true, sortKey: ({ memoryMib = 0 }) => memoryMib, cell: ({ memoryMib }) => mib(memoryMib) },
  { id: "cost", name: t130.hourly, number: true, share: 1.3, sortKey: ({ priceMicrosPerHour }) => Number(priceMicrosPerHour ?? 0), cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perHour(priceMicrosPerHour) : t130.unknown },
  { id: "month", name: t130.month, number: true, wide: true, cell: ({ priceMicrosPerHour }) => priceMicrosPerHour ? perMonth(priceMicrosPerHour) : "" },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (offer2) => hasRole("admin", "cluster") && a("button", { type: "button", class: "small", onClick: () => setPrice(provider, offer2), children: t130.setPrice })
  }
];
function ProviderPage({ names: [name2 = ""] }) {
  const { value: provider, error } = useFetch(urlPath`/v1/providers/${name2}`, { kinds: ["provider", "region", "vm"], pollMs: 6e4, showsError: true });
  const within = [text2.pages.providers ?? "", "/providers"];
  if (!provider) return a(Heading, { title: name2, within, children: placeholderText(error, t130.missing) });
  const cost2 = Number(provider.costMicrosPerHour ?? 0);
  const price = Number(provider.priceMicrosPerHour ?? 0);
  const limit = Number(provider.priceMaxMicrosPerHour ?? 0);
  return a($, { children: [
    a(Heading, { title: name2, within, actions: hasRole("admin", "cluster") && a(Actions8, { provider }), children: [
      a(State, { state: provider.status }),
      a("span", { children: t130.total(perHour(cost2), perMonth(cost2)) })
    ] }),
    provider.message && a("p", { class: "message", children: withLinks(provider.message) }),
    a("div", { class: "two", children: [
      a("div", { children: [
        a("section", { children: [
          a("h2", { children: t130.limits }),
          a(Meter, { label: t130.machinePrices, part: price, whole: limit, caption: text2.overview.of(perHour(price), perHour(limit)) }),
          a(Meter, { label: text2.columns.cpus, part: provider.vcpus ?? 0, whole: provider.vcpusMax ?? 0, caption: text2.overview.of(count(provider.vcpus), count(provider.vcpusMax)) }),
          a("p", { class: "hint", children: t130.limitHint })
        ] }),
        a(BudgetSection, { budget: provider.budget })
      ] }),
      a("section", { children: [
        a("h2", { children: t130.account }),
        a(
          Facts,
          {
            of: [
              [t130.kind, provider.kind],
              [text2.columns.name, provider.account],
              [t130.machines, count(provider.machines)],
              [t130.foreign, provider.foreign],
              [t130.endpoint, provider.endpoint],
              [t130.percent, provider.pricePercent && `${provider.pricePercent} %`],
              [t130.entered, a(Time, { at: provider.credentialsAt })]
            ]
          }
        )
      ] })
    ] }),
    a("section", { children: [
      a("h2", { children: t130.zones }),
      a(Table, { secondary: true, name: t130.zones, columns: ZONES, rows: provider.zones ?? [], id: ({ host = "" }) => host, order: "zone" })
    ] }),
    a(Images2, { provider }),
    a(Offers, { name: name2 }),
    a(Command, { line: novacron("provider get", [name2]) })
  ] });
}
function Actions8({ provider }) {
  return a($, { children: [
    provider.status === "on_hold" && a("button", { type: "button", class: "main", onClick: () => confirmProvider(provider), children: t130.confirm }),
    a("button", { type: "button", onClick: () => changeProvider(provider), children: t130.change }),
    a("button", { type: "button", onClick: () => adjustPrices(provider), children: t130.adjust }),
    a("button", { type: "button", class: "danger-text", disabled: Boolean(provider.machines), title: provider.machines ? t130.inUse : void 0, onClick: () => removeProvider(provider), children: text2.form.delete })
  ] });
}
var imageColumns = (provider) => [
  { id: "image", name: text2.columns.image, sortKey: ({ image = "" }) => image, cell: ({ image }) => image },
  { id: "region", name: t130.region, sortKey: ({ region = "" }) => region, cell: ({ region }) => region },
  { id: "called", name: t130.called, share: 2, wide: true, cell: ({ called }) => called },
  {
    id: "actions",
    name: text2.operations.actions,
    cell: (row) => a("span", { class: "actions", children: [
      a(AdminButton, { label: text2.vm.change, act: () => mapImage(provider, row) }),
      a(AdminButton, { label: text2.prices.remove, danger: true, act: () => unmapImage(provider, row) })
    ] })
  }
];
var Images2 = ({ provider }) => a("section", { children: [
  a("header", { children: [
    a("h2", { children: text2.pages.images }),
    a(ActionGroup, { children: [
      a(AdminButton, { label: t130.map, act: () => mapImage(provider) }),
      a(AdminButton, { label: text2.imageUpload.verb, act: () => uploadImage(provider) })
    ] })
  ] }),
  a(Table, { secondary: true, name: text2.pages.images ?? "", columns: imageColumns(provider), rows: provider.images ?? [], id: ({ image, region }) => `${region}/${image}`, order: "image", empty: a("p", { children: t130.noImages }) })
] });
function Offers({ name: name2 }) {
  const [vcpus, setVcpus] = s("2");
  const [gib, setGib] = s("4");
  const query2 = `vcpus=${Math.floor(Number(vcpus)) || 0}&memoryMib=${Math.round(Number(gib) * 1024) || 0}`;
  const columns7 = A(() => offers(name2), [name2]);
  const { value } = useFetch(`${urlPath`/v1/providers/${name2}/offers`}?${query2}`, { kinds: ["provider", "region"] });
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: t130.offers }),
      a("label", { children: [
        text2.columns.cpus,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: vcpus, onInput: (event) => setVcpus(event.currentTarget.value) })
      ] }),
      a("label", { children: [
        t130.gib,
        " ",
        a("input", { class: "short", inputMode: "numeric", value: gib, onInput: (event) => setGib(event.currentTarget.value) })
      ] })
    ] }),
    a(Table, { secondary: true, name: t130.offers, columns: columns7, rows: value?.offers ?? [], id: ({ region, machine }) => `${region}/${machine}`, empty: value && a("p", { children: t130.noOffers }) })
  ] });
}

// src/pages/providers/page.tsx
var t131 = text2.providers;
var cost = ({ costMicrosPerHour = "0" }) => Number(costMicrosPerHour);
var COLUMNS30 = [
  { id: "name", name: text2.columns.name, share: 1.4, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => a("a", { href: urlPath`/providers/${name2}`, children: name2 }) },
  { id: "state", name: text2.columns.state, sortKey: ({ status: status2 = "" }) => status2, cell: ({ status: status2 }) => a(State, { state: status2 }) },
  { id: "kind", name: t131.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind }) => kind },
  { id: "machines", name: t131.machines, number: true, share: 0.8, sortKey: ({ machines = 0 }) => machines, cell: ({ machines }) => count(machines) },
  { id: "cpus", name: text2.columns.cpus, number: true, wide: true, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus, vcpusMax }) => text2.overview.of(count(vcpus), count(vcpusMax)) },
  { id: "cost", name: t131.cost, number: true, share: 1.2, sortKey: cost, cell: (row) => perHour(cost(row)) },
  { id: "month", name: t131.month, number: true, wide: true, cell: (row) => perMonth(cost(row)) },
  { id: "most", name: t131.priceOfLimit, number: true, wide: true, share: 1.8, cell: ({ priceMicrosPerHour, priceMaxMicrosPerHour }) => text2.overview.of(perHour(priceMicrosPerHour), perHour(priceMaxMicrosPerHour)) }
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
            t131.currency,
            ": ",
            currency.code
          ] }),
          a("button", { type: "button", class: "main", "data-key": "c", onClick: addProvider, children: t131.add })
        ] }),
        children: rows.length > 0 && t131.total(perHour(total2), perMonth(total2))
      }
    ),
    key && key.status !== "ready" && a("p", { class: "message", children: [
      t131.key[key.status ?? ""],
      " ",
      a("a", { href: "/settings/secrets", children: t131.keyLink })
    ] }),
    a(Table, { name: text2.pages.providers ?? "", columns: COLUMNS30, rows, id: ({ id: id2 = "" }) => id2, order: "-cost", empty: value && a("p", { children: t131.none }) }),
    a(Command, { line: novacron("provider list") })
  ] });
}

// src/act/standby.tsx
var t132 = text2.recovery;
var path14 = (project2) => urlPath`/v1/projects/${project2}/standby`;
function setStandby(standby) {
  edit({
    kind: "standby",
    object: standby,
    title: standby ? t132.changeTitle(standby.project ?? "") : t132.add,
    adjust: { to: { suggestions: [] }, leaseSeconds: { when: ({ witness }) => Boolean(witness?.trim()) } },
    children: a("p", { children: t132.setEffect })
  });
}
function confirmStandby({ project: project2 = "", outbound }) {
  const site = outbound?.cluster ?? "";
  const words2 = text2.standbyConfirmation;
  openDialog(
    a(ActionDialog, { title: words2.title(site), verb: words2.verb, danger: true, confirm: site, command: () => novacron("standby confirm", [project2]), run: () => change("POST", `${path14(project2)}:confirm`), children: a("p", { children: words2.effect(site) }) })
  );
}
function rehearse({ project: project2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t132.rehearseTitle(project2), verb: t132.rehearse, command: () => novacron("standby rehearse", [project2]), run: () => change("POST", `${path14(project2)}:rehearse`), children: a("p", { children: t132.rehearseEffect }) })
  );
}
function switchOver({ project: project2 = "", outbound }) {
  const site = outbound?.cluster ?? "";
  openDialog(
    a(ActionDialog, { title: `${t132.switchOver(site)}?`, verb: t132.switchOver(site), danger: true, confirm: site, command: () => novacron("standby switchover", [project2]), run: () => change("POST", `${path14(project2)}:switchOver`), children: a("p", { children: t132.switchOverEffect(outbound?.copies?.length ?? 0, site) }) })
  );
}
function failOver({ project: project2 = "", inbound }, loss) {
  const site = inbound?.cluster ?? "";
  openDialog(
    a(ActionDialog, { title: t132.failOverTitle(site), verb: t132.failOver, danger: true, confirm: site, command: () => novacron("standby failover", [project2], { "source-is-off": true }), run: () => change("POST", `${path14(project2)}:failOver`, { sourceIsOff: true }), children: a("p", { children: t132.failOverEffect(site, loss) }) })
  );
}
function cancelRun({ project: project2 = "" }) {
  openDialog(a(ActionDialog, { title: t132.cancelTitle(project2), verb: t132.cancel, dismiss: t132.dismiss, command: () => novacron("standby cancel", [project2]), run: () => change("POST", `${path14(project2)}:cancel`) }));
}
function deleteStandby({ project: project2 = "" }) {
  openDialog(
    a(ActionDialog, { title: t132.deleteTitle(project2), verb: text2.form.delete, danger: true, confirm: project2, command: () => novacron("standby delete", [project2]), run: () => change("DELETE", path14(project2)), children: a("p", { children: t132.deleteEffect }) })
  );
}

// src/pages/recovery/tables.tsx
var t133 = text2.recovery;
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
function Copies2({ name: name2, copies, run }) {
  const inRun = ({ vm }) => run?.vms?.find((other) => other.vm === vm);
  const upMs = (copy) => Number(inRun(copy)?.upMs ?? Infinity);
  const age2 = ({ ageSeconds, overdue, message }) => a("span", { title: message, children: [
    a(State, { state: overdue ? "warning" : "done", word: ageSeconds === void 0 ? t133.noCopy : seconds3(ageSeconds) }),
    " ",
    a("span", { class: "reason wide", children: reason(message) })
  ] });
  const columns7 = [
    { id: "name", name: c12.name, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
    { id: "age", name: t133.age, share: 2, descending: true, sortKey: ({ ageSeconds }) => Number(ageSeconds ?? Infinity), cell: age2 },
    { id: "after", name: t133.after, wide: true, cell: ({ after = [] }) => after.join(", ") },
    { id: "check", name: t133.check, share: 1.2, wide: true, cell: ({ check: check2 }) => check2 || t133.noCheck }
  ];
  const results = [
    { id: "timeline", name: t133.timeline, share: 1.5, wide: true, cell: (copy) => a(Timeline, { vm: inRun(copy), totalMs: Number(run?.recoveryMs ?? 0) }) },
    { id: "up", name: t133.up, number: true, sortKey: upMs, cell: (copy) => upMs(copy) < Infinity && formatDuration(upMs(copy)) }
  ];
  return a(Table, { name: name2, columns: run ? [...columns7, ...results] : columns7, rows: copies, id: ({ vm = "" }) => vm, order: run ? "up" : "name", empty: null, secondary: true });
}
var RUN_COLUMNS = [
  { id: "when", name: t133.when, cell: ({ begunAt }) => a(Time, { at: begunAt }) },
  { id: "kind", name: t133.kind, cell: ({ kind }) => kind },
  { id: "vms", name: t133.vmsUp, wide: true, cell: (run) => t133.of(...countUp(run)) },
  { id: "took", name: t133.took, wide: true, cell: ({ recoveryMs }) => recoveryMs && formatDuration(Number(recoveryMs)) },
  { id: "result", name: t133.result, share: 3, cell: ({ result, findings = [] }) => a("span", { title: findings.join("\n"), children: [
    a(State, { state: RESULT_ICONS[result], word: result }),
    " ",
    a("span", { class: "reason wide", children: result === "failed" && findings[0] })
  ] }) }
];
var Runs = ({ runs: runs2 }) => a(Table, { name: t133.runs, columns: RUN_COLUMNS, rows: runs2, id: ({ number: number2 }) => String(number2), empty: a("p", { children: t133.noRuns }), secondary: true });

// src/pages/recovery/backups.tsx
var t134 = text2.recovery;
var ICONS5 = {
  planned: "queued",
  running: "underway",
  passed: "done",
  cancelled: "stopped",
  waiting: "queued",
  restoring: "underway",
  booting: "underway",
  up: "done",
  stopped: "stopped",
  skipped: "stopped",
  failed: "failed"
};
function countBack({ vms: vms3 = [] }) {
  return [vms3.filter(({ state: state3 }) => state3 === "up" || state3 === "stopped").length, vms3.filter(({ state: state3 }) => state3 !== "skipped").length];
}
var took2 = ({ tookMs }) => tookMs && formatDuration(Number(tookMs));
var remarks = ({ message, changes: changes2 = [] }) => message || changes2.join("; ");
var RUN_COLUMNS2 = [
  { id: "when", name: t134.when, cell: ({ begunAt }) => a(Time, { at: begunAt }) },
  { id: "kind", name: t134.kind, cell: ({ kind }) => kind },
  { id: "hosts", name: t134.onto, wide: true, cell: ({ machines }) => machines?.provider ?? t134.ownHosts },
  { id: "vms", name: t134.vmsBack, wide: true, cell: (run) => t134.of(...countBack(run)) },
  { id: "took", name: t134.took, wide: true, cell: took2 },
  { id: "result", name: t134.result, cell: ({ result }) => a(State, { state: ICONS5[result], word: result }) }
];
var VM_COLUMNS2 = [
  { id: "name", name: text2.columns.name, sortKey: ({ project: project2, name: name2 }) => `${project2}/${name2}`, cell: ({ project: project2, name: name2 }) => `${project2}/${name2}` },
  { id: "state", name: text2.columns.state, sortKey: ({ state: state3 }) => state3, cell: ({ state: state3 }) => a(State, { state: ICONS5[state3], word: state3 }) },
  { id: "age", name: t134.age, wide: true, cell: ({ ageSeconds }) => ageSeconds !== void 0 && seconds3(ageSeconds) },
  { id: "remarks", name: t134.remarks, share: 3, wide: true, cell: (vm) => a("span", { title: remarks(vm), children: linkedMessage(remarks(vm)) }) }
];
function verdict(last) {
  if (!last) return t134.neverRehearsed;
  return t134.lastRehearsal(ago(last.begunAt ?? ""), ...countBack(last), took2(last) || "", last.store);
}
function FromBackups() {
  const { value } = useFetch("/v1/recoveries", { kinds: ["recovery"], minIntervalMs: 1e3, showsError: true });
  if (!value) return null;
  const runs2 = [...value.recoveries ?? []].reverse();
  const rehearsal = runs2.find(({ kind, result }) => kind === "rehearsal" && (result === "passed" || result === "failed"));
  return a("section", { children: [
    a("h2", { children: t134.fromBackups }),
    a("p", { children: runs2[0]?.kind === "recovery" ? t134.lastRecovery(ago(runs2[0].begunAt ?? ""), ...countBack(runs2[0]), runs2[0].result === "running") : verdict(rehearsal) }),
    runs2[0] && a(Table, { secondary: true, name: t134.lastRun, columns: VM_COLUMNS2, rows: runs2[0].vms ?? [], id: ({ id: id2 }) => id2, order: "state", empty: null }),
    runs2[0] && a(Table, { secondary: true, name: t134.fromBackups, columns: RUN_COLUMNS2, rows: runs2, id: ({ number: number2 }) => String(number2) }),
    a(Command, { line: novacron("recovery rehearse", [], { store: rehearsal?.store ?? "STORE" }) })
  ] });
}

// src/pages/recovery/page.tsx
var t135 = text2.recovery;
var TITLE12 = text2.pages.recovery ?? "";
var POLL_MS11 = 5e3;
var SILENT_MS = 45e3;
var copiesOf = (side) => side?.copies ?? [];
var oldest = (side) => seconds3(Math.max(0, ...copiesOf(side).map(({ ageSeconds = 0 }) => Number(ageSeconds))));
function Recovery({ names: [project2] }) {
  const all = useList("/v1/standbys?page.pageSize=1000", "standbys", ["standby"], POLL_MS11);
  const standby = all?.find((row) => row.project === project2) ?? all?.[0];
  const add2 = hasRole("operator") && a("button", { type: "button", onClick: () => setStandby(), children: t135.add });
  if (!all || !standby) {
    return a($, { children: [
      a(Heading, { title: all ? t135.none : TITLE12, actions: all && add2, children: all ? a("p", { children: [
        t135.what,
        " ",
        t135.needsProvider,
        " ",
        hasRole("admin", "cluster") && a("a", { href: "/providers", children: t135.openProviders })
      ] }) : text2.footer.connecting }),
      a(Command, { line: novacron("standby list") }),
      seesCluster() && a(FromBackups, {})
    ] });
  }
  const [title3, sign2] = headline5(standby);
  return a($, { children: [
    a("div", { class: "verdict", children: [
      sign2 && a(StateIcon, { state: sign2 }),
      a(Heading, { title: title3, actions: add2, children: a("p", { children: summary2(standby) }) })
    ] }),
    all.length > 1 && a(Tabs, { label: TITLE12, base: "/recovery", current: standby.project ?? "", tabs: all.map(({ project: project3 = "" }) => [project3, project3]) }),
    a(Tasks, { label: t135.label, tasks: problems(standby) }),
    a(Inbound, { of: standby }),
    a(Outbound, { of: standby }),
    standby.inbound && a("section", { children: [
      a("h2", { children: t135.runs }),
      a(Runs, { runs: standby.runs ?? [] })
    ] }),
    a(Command, { line: novacron("standby get", [standby.project]) }),
    seesCluster() && a(FromBackups, {})
  ] });
}
function headline5(standby) {
  const { project: project2 = "", state: state3, inbound, outbound } = standby;
  const [underway, rehearsal, source] = [t135.underway[state3], lastRehearsal(standby), inbound?.cluster ?? ""];
  const overdue = [...copiesOf(inbound), ...copiesOf(outbound)].filter(({ overdue: overdue2 }) => overdue2).length;
  const silentMs = Date.now() - Date.parse(inbound?.heardAt ?? "");
  if (underway) return [underway, "underway"];
  if (copiesOf(inbound).length && silentMs > SILENT_MS) return [t135.silent(source, formatDuration(silentMs)), "critical"];
  if (overdue) return [t135.overdue(overdue), "warning"];
  if (!copiesOf(inbound).length) return copiesOf(outbound).length ? [t135.copied(project2, outbound?.cluster ?? ""), "done"] : [t135.idle(project2)];
  if (!rehearsal) return [t135.unproven(project2), "warning"];
  return [t135.promise(source, ...countUp(rehearsal), formatDuration(Number(rehearsal.recoveryMs ?? 0))), state3 === "ok" ? "done" : "warning"];
}
function summary2(standby) {
  const isStandbySite = copiesOf(standby.inbound).length > 0;
  const side = isStandbySite ? standby.inbound : standby.outbound ?? standby.inbound;
  const rehearsedAt = lastRehearsal(standby)?.begunAt;
  const parts = [
    copiesOf(side).some(({ ageSeconds }) => ageSeconds) && t135.loss(oldest(side)),
    t135.objectives(seconds3(side?.spec.rpoSeconds), seconds3(side?.spec.rtoSeconds)),
    side?.spec.witness && standby.state !== "degraded" && t135.witnessed(side.spec.witness, seconds3(side.spec.leaseSeconds)),
    isStandbySite ? rehearsedAt && t135.rehearsed(ago(rehearsedAt)) : standby.outbound && t135.reportsThere(standby.outbound.cluster ?? "")
  ];
  return parts.filter(Boolean).join(" · ");
}
function problems({ state: state3, message, outbound }) {
  const all = [[t135.finding, state3 === "failing" && message], [t135.degraded, state3 === "degraded" && message], [t135.unreachable, outbound?.problem], [t135.rolledBack, outbound?.rolledBack]];
  return all.flatMap(([title3, why3]) => why3 ? [{ title: title3, level: "warning", effect: reason(why3), actions: null }] : []);
}
var Cancel = ({ of: of2 }) => a("button", { type: "button", onClick: () => cancelRun(of2), children: t135.cancel });
var Delete = ({ of: of2 }) => a("button", { type: "button", onClick: () => deleteStandby(of2), children: text2.form.delete });
function Inbound({ of: of2 }) {
  const { inbound, outbound, state: state3, runs: runs2 = [] } = of2;
  if (!inbound || outbound && !copiesOf(inbound).length) return null;
  const [title3, hasCopies] = [t135.here(inbound.cluster ?? ""), copiesOf(inbound).length > 0];
  return a("section", { children: [
    a("header", { children: [
      a("h2", { children: title3 }),
      hasRole("operator") && a(ActionGroup, { children: [
        hasCopies && (state3 === "rehearsal" ? a(Cancel, { of: of2 }) : a("button", { type: "button", class: "primary", onClick: () => rehearse(of2), children: t135.rehearse })),
        hasCopies && a("button", { type: "button", class: "danger", onClick: () => failOver(of2, oldest(inbound)), children: t135.failOver }),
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
      a("h2", { children: t135.there(site) }),
      hasRole("operator") && a(ActionGroup, { children: [
        a("button", { type: "button", onClick: () => setStandby(of2), children: t135.change }),
        a(Delete, { of: of2 }),
        a("button", { type: "button", onClick: () => confirmStandby(of2), children: text2.standbyConfirmation.verb }),
        copiesOf(outbound).length > 0 && (state3 === "switchover" ? a(Cancel, { of: of2 }) : a("button", { type: "button", class: "danger", onClick: () => switchOver(of2), children: t135.switchOver(site) }))
      ] })
    ] }),
    a(Copies2, { name: t135.there(site), copies: copiesOf(outbound) })
  ] });
}

// src/nav/link.tsx
var PageLink = ({ to, children }) => isGranted(to) ? a("a", { href: to, children }) : a($, { children });

// src/pages/vm/backups.tsx
var TITLE13 = text2.pages.backups ?? "";
function VmBackups({ vm }) {
  const setup = useSetup();
  const status2 = useStatuses(vm.project, `vm=${vm.name}`)?.[0];
  const selector3 = `vm_id=${vm.id}`;
  const backups = useBackups(vm.project ?? "", selector3);
  return a($, { children: [
    status2 && status2.state !== "recent" && a(Tasks, { tasks: [aboutVm(status2, setup, true)] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: TITLE13 }),
        status2 && !vm.rental && canBackUp(status2, setup) && a(ActionGroup, { children: a("button", { type: "button", class: "small", onClick: () => backUp(status2, setup.stores), children: text2.backupActions.backUpNow }) }),
        setup.stores?.length === 0 && a("a", { href: "/backups", children: text2.backupTasks.noStore })
      ] }),
      a(BackupTable, { name: TITLE13, backups, empty: text2.backups.none }),
      a(Command, { line: novacron("backup list", [], { project: inProject(vm.project), selector: selector3 }) })
    ] })
  ] });
}

// src/pages/vm/guest.tsx
var t136 = text.vm;
var Guest = ({ vm: { name: name2 = "", project: project2 = "" }, to }) => {
  const address2 = `/console?${new URLSearchParams({ project: project2, vm: name2, to })}`;
  return a("section", { children: [
    a("iframe", { class: "guest", src: address2, title: t136[to] }),
    a("p", { children: a("a", { href: address2, target: "_blank", children: t136.window }) }),
    a(Command, { line: novacron(`vm ${to}`, [name2], { project: inProject(project2) }) })
  ] });
};
var Console = ({ vm }) => a(Guest, { vm, to: "console" });
var Screen = ({ vm }) => a(Guest, { vm, to: "screen" });

// src/act/hardware/offers.ts
var merged2 = (...lists) => [...new Set(lists.flatMap((list2) => list2 ?? []))].sort();
function useOffered(projectName) {
  const project2 = useFetch(urlPath`/v1/projects/${projectName}`).value;
  const all = useRows(hosts);
  return {
    pools: merged2(project2?.offers?.pools, ...all.map((host) => host.pools)),
    bridges: merged2(project2?.offers?.bridges, ...all.map((host) => host.bridges)),
    deviceKinds: merged2(Object.keys(project2?.deviceQuota?.kinds ?? {}), ...all.map((host) => Object.keys(host.devices ?? {})))
  };
}

// src/act/hardware/devices.tsx
var t137 = text2.hardware;
var numberField = (count2) => ({ name: "count", label: t137.number, kind: "number", required: true, format: [/^[1-9]\d{0,3}$/, t137.noNumber], value: String(count2), path: "devices" });
var command4 = (vm, kind = "", count2 = "0") => updateCommand(vm, { device: `${kind.trim() || "KIND"}=${count2.trim()}` });
function AddDevice({ vm }) {
  const kinds = useOffered(vm.project).deviceKinds.filter((kind) => !vm.spec.devices?.[kind]);
  const format2 = [/^[\w-]+$/, t137.noKind];
  const kindField = { name: "kind", label: t137.kind, hint: t137.kindHint, required: true, format: format2, ...kinds.length && { kind: "select", options: kinds.map((kind) => [kind, kind]), value: kinds[0] } };
  const run = ({ kind = "", count: count2 }) => saveSpec(vm, t137.addDevice(vm.name), (now3) => {
    if (now3.spec.devices?.[kind.trim()]) throw ApiError.invalid("kind", t137.hasKind);
    return { devices: { [kind.trim()]: Number(count2) } };
  });
  return a(ActionDialog, { title: t137.addDevice(vm.name), verb: t137.add, fields: [kindField, numberField(1)], command: ({ kind, count: count2 }) => command4(vm, kind, count2), run, children: a("p", { children: t137.deviceEffect }) });
}
var addDevice = (vm) => openDialog(a(AddDevice, { vm }));
function changeDevice(vm, kind) {
  const title3 = t137.changeTitle(t137.namedDevice(kind), vm.name);
  openDialog(
    a(
      ActionDialog,
      {
        title: title3,
        verb: text2.form.save,
        edits: true,
        fields: [numberField(vm.spec.devices?.[kind] ?? 1)],
        command: ({ count: count2 }) => command4(vm, kind, count2),
        run: ({ count: count2 }) => saveSpec(vm, title3, () => ({ devices: { [kind]: Number(count2) } })),
        children: a("p", { children: t137.deviceEffect })
      }
    )
  );
}
function removeDevice(vm, kind) {
  const run = () => saveSpec(vm, `${t137.remove} ${kind}`, () => ({ devices: { [kind]: void 0 } }));
  openDialog(
    a(ActionDialog, { title: t137.removeTitle(kind, vm.name), verb: t137.remove, danger: true, command: () => command4(vm, kind), run, children: a("p", { children: t137.deviceEffect }) })
  );
}

// src/act/hardware/disks.tsx
var t138 = text2.hardware;
var v2 = text2.volumes;
var STEM_LENGTH_MAX = 50;
var sizeField = (sizeMib, path15) => ({ name: "size", label: t138.newSize, kind: "size", required: true, value: sizeMib ? sizeInput(sizeMib) : "", path: path15 });
function growRootDisk(vm) {
  const title3 = t138.growTitle(text2.create.fields.rootDisk.toLowerCase(), vm.name);
  openDialog(
    a(
      ActionDialog,
      {
        title: title3,
        verb: t138.grow,
        edits: true,
        fields: [sizeField(vm.spec.rootDiskMib, "rootDiskMib")],
        command: ({ size: size4 }) => updateCommand(vm, { "root-disk": size4 }),
        run: ({ size: size4 = "" }) => saveSpec(vm, title3, () => ({ rootDiskMib: toMib(size4) })),
        children: a("p", { children: t138.growEffect })
      }
    )
  );
}
function growDataDisk(vm, position) {
  const title3 = t138.growTitle(t138.dataDisk(position + 1).toLowerCase(), vm.name);
  const grown = ({ spec }, size4 = "") => replaced(spec.disks ?? [], position, { sizeMib: toMib(size4) || 0 });
  openDialog(
    a(
      ActionDialog,
      {
        title: title3,
        verb: t138.grow,
        edits: true,
        fields: [sizeField(vm.spec.disks?.[position]?.sizeMib, `disks[${position}].sizeMib`)],
        command: ({ size: size4 }) => updateCommand(vm, { disk: grown(vm, size4).map(({ sizeMib }) => sizeInput(sizeMib)) }),
        run: ({ size: size4 }) => saveSpec(vm, title3, (now3) => ({ disks: grown(now3, size4) })),
        children: a("p", { children: t138.growEffect })
      }
    )
  );
}
function freeName2(vm, volumes2) {
  const stem = vm.name.slice(0, STEM_LENGTH_MAX).replace(/-+$/, "");
  for (let number2 = 1; ; number2++) {
    const name2 = `${stem}-disk-${number2}`;
    if (!volumes2.some((volume) => volume.name === name2)) return name2;
  }
}
async function createAndAttach(vm, { name: name2 = "", size: size4 = "", pool, encrypt, deleteWithVm }) {
  const volumes2 = urlPath`/v1/projects/${vm.project}/volumes`;
  const { object } = await change("POST", volumes2, { name: name2, sizeMib: toMib(size4), pool, encrypt: Boolean(encrypt), deleteWithVm: Boolean(deleteWithVm) });
  const path15 = volumes2 + urlPath`/${object}`;
  try {
    follow(t138.addDisk(vm.name), await change("POST", `${path15}:attach`, { vm: vm.id }));
  } catch (error) {
    const isDeleted = hadNoEffect(error) && await deleteUnused(`${path15}?now=true`);
    throw isDeleted ? error : new Error(t138.volumeLeft(name2, errorMessage(error)));
  }
}
function AddDisk({ vm, volumes: volumes2 }) {
  const { pools } = useOffered(vm.project);
  const fields2 = [
    { name: "size", label: v2.size, kind: "size", required: true, value: "10G", path: "sizeMib" },
    { name: "pool", label: v2.pool, kind: "select", options: [["", text2.moves.host], ...pools.map((pool) => [pool, pool])], value: vm.spec.pool },
    { name: "name", label: text2.columns.name, required: true, value: freeName2(vm, volumes2) },
    { name: "deleteWithVm", label: v2.deleteWithVm, kind: "check", value: "true" },
    { name: "encrypt", label: v2.encrypt, kind: "check", value: vm.spec.encrypt ? "true" : "" }
  ];
  const command6 = (values) => {
    const { name: name2, size: size4, pool, encrypt, deleteWithVm } = values;
    if (fields2.every((field) => field.name === "size" || values[field.name] === (field.value ?? ""))) return updateCommand(vm, { "add-disk": size4 });
    const project2 = inProject(vm.project);
    const create7 = novacron("volume create", [name2], { project: project2, size: size4, pool, encrypt: Boolean(encrypt), "delete-with-vm": Boolean(deleteWithVm) });
    return `${create7} &&
${novacron("vm attach", [vm.name, name2], { project: project2 })}`;
  };
  return a(ActionDialog, { title: t138.addDisk(vm.name), verb: t138.add, fields: fields2, command: command6, run: (values) => createAndAttach(vm, values), children: a("p", { children: t138.addDiskEffect }) });
}
var addDisk = (vm, volumes2) => openDialog(a(AddDisk, { vm, volumes: volumes2 }));

// src/act/hardware/nic-firewalls.ts
var t139 = text2.hardware;
var fieldName = ({ name: name2 }) => `firewall ${name2}`;
var labelsOf2 = ({ spec }) => Object.entries(spec.to ?? {});
var selects2 = (firewall, labels = {}) => labelsOf2(firewall).every(([key, value]) => labels[key] === value);
var isOptional = (firewall) => labelsOf2(firewall).length > 0;
var firewallFields = ({ spec }, firewalls2) => firewalls2.map((firewall) => ({ name: fieldName(firewall), label: t139.firewall(firewall.name), hint: ruleText(firewall.spec), kind: "check", value: selects2(firewall, spec.labels) ? "true" : "" }));
function labelEdits({ spec: { labels = {} } }, firewalls2, values) {
  const chosen = firewalls2.filter((firewall) => values[fieldName(firewall)]);
  const dropped = firewalls2.filter((firewall) => !chosen.includes(firewall) && selects2(firewall, labels));
  const wanted = Object.fromEntries([...dropped.flatMap(labelsOf2).map(([key]) => [key, void 0]), ...chosen.flatMap(labelsOf2)]);
  const after = { ...labels, ...wanted };
  return {
    edits: Object.fromEntries(Object.entries(wanted).filter(([key, value]) => labels[key] !== value)),
    conflict: chosen.find((firewall) => !selects2(firewall, after)) ?? dropped.find((firewall) => selects2(firewall, after))
  };
}

// src/act/hardware/nic-list.ts
function withFixedMacs({ spec, macs = [] }, changed2, networks2) {
  return (spec.nics ?? []).map((nic, position) => position !== changed2 && networks2.includes(nic.network) ? { ...nic, mac: nic.mac || macs[position] } : nic);
}
var withNewNic = ({ spec }, nic) => [...spec.nics ?? [], nic];
function withChangedNic(vm, position, edits) {
  const old = vm.spec.nics?.[position];
  const nic = { ...old, ...edits };
  const keepsPlace = nic.network === old?.network && (nic.mac || void 0) === old?.mac;
  return replaced(withFixedMacs(vm, position, keepsPlace ? [] : [old?.network, nic.network]), position, nic);
}
function withoutNic(vm, position) {
  const { nics = [] } = vm.spec;
  const fixed = withFixedMacs(vm, position, [nics[position]?.network]);
  return [...nics.slice(0, position), ...fixed.slice(position + 1)];
}

// src/act/hardware/nic.tsx
var t140 = text2.hardware;
var OPEN_FIREWALLS_MAX = 3;
var nameOf4 = (position) => text2.vmNetwork.nic(position + 1);
var titleOf = ({ vm, position }) => position === void 0 ? t140.addNic(vm.name) : t140.changeTitle(nameOf4(position), vm.name);
function positionIn(now3, vm, position) {
  const found = now3.macs?.indexOf(vm.macs?.[position] ?? "") ?? -1;
  if (found < 0) throw new Error(t140.missing(nameOf4(position)));
  return found;
}
function nicsOf({ vm, position, networks: networks2 }, values, now3) {
  if (position === void 0) return withNewNic(now3, editsOf2({}, values, networks2));
  return withChangedNic(now3, positionIn(now3, vm, position), editsOf2(vm.spec.nics?.[position] ?? {}, values, networks2));
}
var labelsOf3 = ({ vm, networks: networks2, firewalls: firewalls2 }, values) => labelEdits(vm, isManaged(values, networks2) ? firewalls2 : [], values);
var setLabels = (edits) => Object.entries(edits).flatMap(([key, value]) => value === void 0 ? [] : `${key}=${value}`);
var removedLabels = (edits) => Object.keys(edits).filter((key) => edits[key] === void 0);
function command5(subject, values) {
  const { vm, networks: networks2 } = subject;
  const { edits } = labelsOf3(subject, values);
  const update4 = updateCommand(vm, { nic: nicsOf(subject, values, vm).map(nicText), label: [...removedLabels(edits).map((key) => `${key}-`), ...setLabels(edits)] });
  const { network, newVlan } = targetOf(values, networks2);
  if (!newVlan) return update4;
  return `${novacron("network create", [network], { project: inProject(vm.project), on: newVlan.bridge, vlan: newVlan.id })} &&
${update4}`;
}
function atField(error) {
  if (!(error instanceof ApiError)) return error;
  const fieldViolations = Object.entries(error.fields).map(([field, description]) => ({ field: field.replace(/^spec\.nics(\[\d+\])?\.(\w+).*/, "$2"), description }));
  return new ApiError(error.status, error.message, [{ reason: error.reason, fieldViolations }]);
}
async function save3(subject, values) {
  const { vm, networks: networks2 } = subject;
  const { edits: labels, conflict } = labelsOf3(subject, values);
  if (conflict) throw new Error(t140.firewallConflict(conflict.name));
  const { network, newVlan } = targetOf(values, networks2);
  if (newVlan) await change("POST", urlPath`/v1/projects/${vm.project}/networks`, { name: network, vlan: newVlan });
  try {
    await saveSpec(vm, titleOf(subject), (now3) => ({ nics: nicsOf(subject, values, now3), labels }));
  } catch (error) {
    if (newVlan && hadNoEffect(error)) await deleteUnused(networkPath({ project: vm.project, name: network }));
    throw atField(error);
  }
}
function SideEffects({ subject, values }) {
  const { network, newVlan } = targetOf(values, subject.networks);
  const { edits } = labelsOf3(subject, values);
  return a($, { children: [
    newVlan && newVlan.id > 0 && a("p", { class: "message fine", children: t140.newVlan(network) }),
    Object.keys(edits).length > 0 && a("p", { class: "message", children: t140.labelsChange(setLabels(edits), removedLabels(edits)) })
  ] });
}
function NicDialog({ vm, position }) {
  const networks2 = useNetworks(vm.project);
  const firewalls2 = useFirewalls(vm.project)?.filter(isOptional);
  const { bridges } = useOffered(vm.project);
  const subject = { vm, position, networks: networks2 ?? [], firewalls: firewalls2 ?? [] };
  const isNew = position === void 0;
  const nic = isNew ? { network: vm.spec.nics?.[0]?.network ?? "nat" } : vm.spec.nics?.[position] ?? {};
  const checkboxes = firewallFields(vm, subject.firewalls).map((field) => ({ ...field, when: (values) => isManaged(values, subject.networks) }));
  return a(
    ActionDialog,
    {
      title: titleOf(subject),
      verb: isNew ? t140.add : text2.form.save,
      edits: !isNew,
      disabled: !networks2 || !firewalls2,
      fields: mainFields(nic, subject.networks, bridges),
      groups: [
        { id: "firewalls", title: checkboxes.length > OPEN_FIREWALLS_MAX ? text2.networks.parts.firewalls : "", fields: checkboxes },
        { id: "addresses", title: t140.addresses, fields: furtherFields(nic, subject.networks) }
      ],
      preview: (values) => a(SideEffects, { subject, values }),
      command: (values) => command5(subject, values),
      run: (values) => save3(subject, values),
      children: a(RebootNote, { vm, isNeeded: false })
    }
  );
}
var addNic = (vm) => openDialog(a(NicDialog, { vm }));
var changeNic = (vm, position) => openDialog(a(NicDialog, { vm, position }));
function removeNic(vm, position) {
  const left = withoutNic(vm, position).map(nicText);
  const run = () => saveSpec(vm, `${t140.remove} ${nameOf4(position)}`, (now3) => ({ nics: withoutNic(now3, positionIn(now3, vm, position)) }));
  openDialog(
    a(ActionDialog, { title: t140.removeTitle(nameOf4(position), vm.name), verb: t140.remove, danger: true, command: () => updateCommand(vm, { nic: left.length ? left : "none" }), run, children: a("p", { children: t140.removeNicEffect }) })
  );
}

// src/pages/vm/hardware/add.tsx
var t141 = text2.hardware;
function itemsOf(vm, volumes2) {
  const lacks = (capability) => supports(vm, capability) ? void 0 : text2.obstacles.unsupported(Boolean(vm.rental));
  const available = volumes2.filter((volume) => !volume.vm && !volume.memoryOf);
  const hasAllDrives = (vm.spec.cdroms?.length ?? 0) >= DRIVES_MAX;
  return [
    { label: t141.newDisk, reason: lacks("disks"), act: () => addDisk(vm, volumes2) },
    { label: t141.existingVolume, reason: lacks("disks") ?? (available.length ? void 0 : t141.noFreeVolume), act: () => attach(available, [vm]) },
    { label: t141.nic, act: () => addNic(vm) },
    { label: t141.drive, reason: lacks("hardware") ?? (hasAllDrives ? t141.twoDrives : void 0), act: () => addDrive(vm) },
    { label: t141.hostDevice, reason: lacks("hardware"), act: () => addDevice(vm) }
  ];
}
function AddButton({ vm, volumes: volumes2 }) {
  const open3 = (button3) => openDialog(a(Menu, { title: t141.addTo(vm.name), items: itemsOf(vm, volumes2 ?? []), at: below(button3) }));
  return a("button", { type: "button", class: "main", "aria-haspopup": "menu", disabled: !volumes2, onClick: (event) => open3(event.currentTarget), children: [
    t141.add,
    " ",
    a("span", { "aria-hidden": "true", children: "▾" })
  ] });
}

// src/act/hardware/machine.tsx
var t142 = text2.hardware;
var FIELDS5 = {
  vcpus: { label: t142.vcpus, hint: void 0 },
  cpu: { suggestions: CPU_MODELS, hint: void 0 },
  ...Object.fromEntries(["memoryMib", "os", "firmware", "diskBus", "hardwareVersion", "tpm"].map((path15) => [path15, { hint: void 0 }]))
};
function changePart(vm, { name: name2, inputs, needsReboot }) {
  edit({
    kind: "vm",
    object: vm,
    title: t142.changeTitle(name2, vm.name),
    flat: true,
    only: (path15) => inputs.includes(path15),
    adjust: Object.fromEntries(Object.entries(FIELDS5).filter(([path15]) => inputs.includes(path15))),
    children: needsReboot !== void 0 && a(RebootNote, { vm, isNeeded: needsReboot }),
    preview: (_2, request2) => needsReboot === void 0 && a(RebootPreview, { vm, request: request2 })
  });
}
var changeCpus = (vm) => changePart(vm, { name: t142.vcpus, inputs: ["vcpus", "cpu"] });
var changeMemory = (vm) => changePart(vm, { name: text2.create.fields.memory, inputs: ["memoryMib"] });
var changeSystem = (vm) => changePart(vm, { name: t142.system, inputs: ["os", "firmware", "diskBus", "hardwareVersion", "tpm", "machineType"], needsReboot: true });
var changeDiskLimits = (vm) => changePart(vm, { name: t142.limits, inputs: ["diskLimits.iops", "diskLimits.bandwidthMibPerSecond"], needsReboot: false });

// src/pages/vm/hardware/part.ts
var listed2 = (...facts) => facts.filter(Boolean).join(", ");

// src/pages/vm/hardware/disks.tsx
var t143 = text2.hardware;
var storage = ({ pool, encrypt }) => listed2(pool ? t143.inPool(pool) : t143.onHost, encrypt && t143.encrypted);
function ownDisks(vm) {
  const { rootDiskMib, disks: disks2 = [] } = vm.spec;
  const move = vm.host && !vm.rental ? [{ label: text2.moves.volume, act: () => moveDisks(vm) }] : [];
  const root = {
    name: text2.create.fields.rootDisk,
    value: listed2(rootDiskMib ? mib(rootDiskMib) : t143.imageSize, storage(vm.spec)),
    actions: [{ label: t143.grow, act: () => growRootDisk(vm) }, ...move]
  };
  const further = disks2.map(({ sizeMib }, position) => ({
    name: t143.dataDisk(position + 1),
    value: listed2(mib(sizeMib), storage(vm.spec)),
    actions: [{ label: t143.grow, act: () => growDataDisk(vm, position) }, ...move]
  }));
  return [root, ...further];
}
var volumePart = (volume) => ({
  name: t143.volume(volume.name ?? ""),
  value: listed2(mib(volume.sizeMib), storage(volume), volume.readOnly && text2.volumes.readOnly),
  notes: [volume.state !== "attached" && a(State, { state: volume.state }), volume.deleteWithVm ? t143.deletedWithVm : t143.outlivesVm],
  actions: [
    { label: text2.vm.change, act: () => changeVolume(volume) },
    { label: text2.moves.volume, act: () => moveVolume(volume) },
    { label: text2.volumes.detach, danger: true, act: () => detach(volume) }
  ]
});
function limitsPart(vm) {
  const own2 = diskRates(vm.spec.diskLimits);
  const effective = diskRates(vm.effectiveDiskLimits);
  return {
    name: t143.limits,
    value: own2 || t143.noLimits,
    notes: [effective && effective !== own2 && t143.projectLimits(effective)],
    actions: [{ label: text2.vm.change, act: () => changeDiskLimits(vm) }]
  };
}
var diskParts = (vm, volumes2) => [...ownDisks(vm), ...volumes2.filter((volume) => volume.vmId === vm.id).map(volumePart), limitsPart(vm)];

// src/pages/vm/hardware/machine.ts
var t144 = text2.hardware;
var d3 = text2.devices;
function machineParts(vm) {
  const { vcpus, cpu: cpu2, memoryMib, firmware, tpm, os, diskBus, hardwareVersion, machineType } = vm.spec;
  const firmwareName = d3.firmwares.find(([value]) => value === (firmware || "bios"))?.[1];
  return [
    { name: t144.vcpus, value: listed2(count(vcpus), cpu2 && t144.model(cpu2)), actions: [{ label: text2.vm.change, act: () => changeCpus(vm) }] },
    { name: text2.create.fields.memory, value: mib(memoryMib), actions: [{ label: text2.vm.change, act: () => changeMemory(vm) }] },
    {
      name: t144.system,
      value: listed2(os === "windows" && "Windows", firmwareName, tpm && d3.tpm, t144.bus(diskBus || "virtio"), t144.version(hardwareVersion || 1), machineType),
      actions: [{ label: text2.vm.change, act: () => changeSystem(vm) }]
    }
  ];
}
function driveParts(vm) {
  return (vm.spec.cdroms ?? []).map((image, position) => {
    const isEmpty = image === EMPTY_DRIVE;
    return {
      name: t144.numberedDrive(position + 1),
      value: isEmpty ? t144.emptyDrive : image,
      actions: [
        { label: isEmpty ? t144.insert : text2.vm.change, act: () => changeCd(vm, position) },
        ...isEmpty ? [] : [{ label: t144.eject, act: () => eject(vm, position) }],
        { label: t144.remove, danger: true, act: () => removeDrive(vm, position) }
      ]
    };
  });
}
function deviceParts(vm) {
  const kinds = Object.keys(vm.spec.devices ?? {}).sort();
  return kinds.map((kind) => ({
    name: t144.namedDevice(kind),
    value: t144.fromHost(vm.spec.devices?.[kind] ?? 0),
    actions: [
      { label: text2.vm.change, act: () => changeDevice(vm, kind) },
      { label: t144.remove, danger: true, act: () => removeDevice(vm, kind) }
    ]
  }));
}

// src/pages/vm/hardware/nics.tsx
var t145 = text2.hardware;
var n2 = text2.vmNetwork;
function NetworkName({ vm, name: name2, hasAddress }) {
  const bridge = bridgeOf(name2);
  if (bridge) return a($, { children: t145.bridge(bridge) });
  if (name2 === "nat" && !hasAddress) return a($, { children: n2.hostNat });
  return a(PageLink, { to: networkPage(vm.project, name2), children: name2 });
}
var Tunnel = ({ tunnel: { status: status2, gate } }) => a($, { children: [
  n2.tunnel,
  ": ",
  n2.tunnelStates[status2] ?? status2,
  gate && [` · ${n2.gate}: `, a(HostName, { name: gate })]
] });
function nicPart(vm, { network = "", allowed: allowed3, bandwidthMbit }, position, networks2) {
  const address2 = vm.nicAddresses?.find(({ nic = 0 }) => nic === position);
  const vlan = networks2.find(({ name: name2 }) => name2 === network)?.vlan;
  const facts = listed2(vlan && t145.vlanOf(vlan.id, vlan.bridge), address2?.ipv4, bandwidthMbit && t145.limitedTo(bandwidthMbit));
  return {
    name: n2.nic(position + 1),
    value: [a(NetworkName, { vm, name: network, hasAddress: Boolean(address2) }), facts && `, ${facts}`],
    notes: [
      listed2(vm.macs?.[position] && `MAC ${vm.macs[position]}`, address2?.ipv6 && `IPv6 ${address2.ipv6}`),
      address2?.prefix && address2.gateway && t145.via(address2.prefix, address2.gateway),
      allowed3 && `${n2.allowed}: ${allowed3.join(", ")}`,
      vm.tunnel && a(Tunnel, { tunnel: vm.tunnel }),
      address2?.restartPending && a("span", { class: "doubtful", children: n2.restartPending })
    ],
    actions: [
      { label: text2.vm.change, act: () => changeNic(vm, position) },
      { label: t145.remove, danger: true, act: () => removeNic(vm, position) }
    ]
  };
}
var nicParts = (vm, networks2 = []) => (vm.spec.nics ?? []).map((nic, position) => nicPart(vm, nic, position, networks2));

// src/pages/vm/hardware/tab.tsx
var t146 = text2.hardware;
var Details2 = ({ part: { value, notes = [] } }) => a($, { children: [
  value,
  notes.filter(Boolean).map((note, index) => a("small", { children: note }, index))
] });
var Buttons = ({ part }) => a("span", { class: "actions", children: part.actions.map(({ label: label3, danger, act }) => a("button", { type: "button", class: `small ${danger ? "danger-text" : ""}`, onClick: act, children: label3 }, label3)) });
var FACTS2 = [
  { id: "name", name: t146.part, share: 1.3, cell: ({ name: name2 }) => a("b", { children: name2 }) },
  { id: "details", name: t146.details, share: 3.6, cell: (part) => a(Details2, { part }) }
];
var WITH_BUTTONS = [...FACTS2, { id: "actions", name: text2.operations.actions, share: 1.5, cell: (part) => a(Buttons, { part }) }];
function Hardware({ vm }) {
  const read2 = (path15, signal) => readAll(path15, "volumes", signal);
  const volumes2 = useFetch(hasGrant() ? void 0 : listPath(vm.project, "volumes"), { kinds: ["volume"], read: read2 }).value;
  const networks2 = useNetworks(vm.project);
  const parts = [...machineParts(vm), ...diskParts(vm, volumes2 ?? []), ...driveParts(vm), ...nicParts(vm, networks2), ...deviceParts(vm)];
  const mayChange = hasRole("operator") && !vm.group;
  return a("section", { class: "hardware", children: [
    a("div", { class: "toolbar", children: [
      mayChange && a(ActionGroup, { children: a(AddButton, { vm, volumes: volumes2 }) }),
      vm.group && a("p", { class: "hint", children: t146.ofGroup }),
      a(Command, { line: novacron("vm describe", [vm.name], { project: inProject(vm.project) }) })
    ] }),
    a(Table, { secondary: true, wraps: true, name: text2.vm.hardware, columns: mayChange ? WITH_BUTTONS : FACTS2, rows: parts, id: ({ name: name2 }) => name2, rowLabel: ({ name: name2 }) => name2 })
  ] });
}

// src/pages/vm/history.tsx
var t147 = text2.history;
var EVENTS_MAX = 1e3;
var KINDS5 = ["vm", "snapshot", "alert", "deleted vm", "rented host"].map((kind) => `kinds=${encodeURIComponent(kind)}`).join("&");
var toEntry = (operation) => ({ key: operation.id, at: operation.createdAt, differences: [], change: { kind: "operation", object: operation.id, verb: operation.status, operation } });
function History({ vm }) {
  const [show, by] = [useQuery("show"), useQuery("by")];
  const events = useFetch(`/v1/events?object=${vm.id}&${KINDS5}&before=true&limit=${EVENTS_MAX}`, { kinds: ["vm", "operation", "alert"] }).value;
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const operations2 = useFetch(`/v1/operations?page.pageSize=100&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] }).value;
  const recent2 = entries2(events?.events).filter(({ change: { kind, alert } }) => kind !== "alert" || alert && alert.state !== "pending");
  const older2 = (operations2?.operations ?? []).filter(({ id: id2, createdAt }) => createdAt >= vm.createdAt && !recent2.some(({ key }) => key === id2)).map(toEntry);
  const all = [...older2, ...recent2].sort((a6, b) => Date.parse(a6.at) - Date.parse(b.at));
  const authors = [...new Set(all.flatMap(({ by: by2 }) => by2 || []))].sort();
  const shown2 = all.filter((entry) => (!show || isEdit(entry) === (show === "changed")) && (!by || entry.by === by));
  const cut = events?.events?.length === EVENTS_MAX ? events.events[0]?.at : events?.keptSince;
  return a("section", { children: [
    a("div", { class: "toolbar", children: [
      a(Choices, { name: t147.kind, current: show, choices: t147.kinds.map(([value, label3]) => ({ value, label: label3 })), choose: (show2) => setQuery({ show: show2 }) }),
      a("select", { "aria-label": t147.by, value: by, onChange: (event) => setQuery({ by: event.currentTarget.value }), children: [
        a("option", { value: "", children: t147.anybody }),
        authors.map((author) => a("option", { children: author }, author))
      ] }),
      a(Command, { line: novacron("operation list", [], { selector: decodeURIComponent(filter) }) })
    ] }),
    events && operations2 && a(HistoryList, { entries: shown2, ofOne: true }),
    cut && cut > vm.createdAt && a("p", { class: "hint older", children: t147.keptSince(exactTime(cut)) })
  ] });
}

// src/pages/vm/network.tsx
var t148 = text2.vmNetwork;
var n3 = text2.networks;
function published(port) {
  const [, outer = "", inner = outer, protocol = ""] = /^(\d+)(?::(\d+))?(.*)$/.exec(port) ?? [];
  return t148.published(outer + protocol, inner + protocol);
}
function VmNetwork({ vm }) {
  const addresses2 = useAddresses(vm.project);
  const external = addresses2?.find((address2) => address2.vm === vm.name);
  const firewalls2 = useFirewalls(vm.project)?.filter(({ project: project2, spec }) => selects(project2, spec.to, vm));
  return a("div", { class: "two", children: [
    a("section", { children: [
      a("h2", { children: t148.access }),
      a(
        Facts,
        {
          of: [
            [text2.vm.dnsName, vm.dnsName],
            [text2.addresses.address, external ? a("a", { href: namedIn("addresses", vm.project, external.name), children: external.ip }) : addresses2 && t148.nothing],
            [text2.create.fields.publish, vm.spec.publish?.map((port) => a("div", { children: published(port) }, port)) ?? t148.nothing]
          ]
        }
      )
    ] }),
    a("section", { children: [
      a("header", { children: [
        a("h2", { children: n3.parts.firewalls }),
        a("a", { href: urlPath`/networks/check?project=${vm.project}&to=${vm.name}`, children: n3.parts.check })
      ] }),
      firewalls2?.length ? a(Rules2, { firewalls: firewalls2 }) : a("p", { class: "hint", children: firewalls2 ? text2.firewalls.vmOpen : text2.vms.loading })
    ] })
  ] });
}

// src/pages/vm/placement.tsx
function Placement({ vm }) {
  const { value, error } = useFetch(urlPath`/v1/projects/${vm.project}/vms/${vm.name}` + ":explain", { kinds: ["host"], pollMs: 15e3, showsError: true });
  return a("section", { children: [
    a("p", { class: "hint", children: text.vm.placementHint }),
    error !== void 0 && !value && a("p", { class: "wrong", children: a(ErrorText, { error }) }),
    a(Candidates, { hosts: useCandidates(value?.hosts ?? [], Boolean(vm.spec?.rent)) }),
    hasRole("operator") && a(ActionGroup, { children: a("button", { type: "button", onClick: () => changeVm(vm), children: text.vm.changeRules }) }),
    a(Command, { line: novacron("vm why", [vm.name], { project: inProject(vm.project) }) })
  ] });
}

// src/pages/vm/snapshots.tsx
var s4 = text2.snapshots;
function keptFor({ expiresInSeconds = "0", takenForBackup, takenForPolicy, takenForSuspend }) {
  if (takenForSuspend) return s4.untilStart;
  if (Number(expiresInSeconds)) return formatDuration(Number(expiresInSeconds) * 1e3);
  return takenForBackup ? s4.untilNextBackup : takenForPolicy ? s4.byPolicy : s4.always;
}
var purpose = ({ takenForBackup, takenForPolicy, takenForSuspend }) => takenForSuspend ? s4.forSuspend : takenForBackup ? s4.forBackup : takenForPolicy && s4.forPolicy(takenForPolicy);
var SNAPSHOTS = [
  { id: "name", name: text2.columns.name, share: 2, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "state", name: text2.columns.state, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "created", name: text2.columns.created, wide: true, sortKey: ({ createdAt = "" }) => createdAt, cell: ({ createdAt }) => a(Time, { at: createdAt }) },
  { id: "purpose", name: s4.purpose, share: 1.2, wide: true, cell: purpose },
  { id: "memory", name: s4.memory, share: 1.2, wide: true, cell: ({ hasMemory, memoryProblem }) => memoryProblem ? a(State, { state: "warning", word: s4.unusableMemory }) : hasMemory && s4.hasMemory },
  { id: "frozen", name: s4.frozen, share: 1.5, wide: true, cell: ({ frozen, hasMemory }) => !hasMemory && (frozen ? s4.isFrozen : s4.notFrozen) },
  { id: "kept", name: s4.kept, share: 1.5, wide: true, cell: keptFor },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.7,
    cell: (row) => (
      // Start and "Discard memory" act on the snapshot of a suspended guest.
      row.state === "ready" && !row.takenForSuspend && a("span", { class: "actions", children: [
        may("restore") && a("button", { type: "button", class: "small", onClick: () => rollBack(row), children: s4.rollBack }),
        may("snapshot") && a("button", { type: "button", class: "small danger-text", onClick: () => deleteSnapshot(row), children: text2.form.delete })
      ] })
    )
  }
];
function Snapshots({ vm }) {
  const taken2 = useFetch(urlPath`/v1/projects/${vm.project}/vms/${vm.name}/snapshots?page.pageSize=1000`, { kinds: ["snapshot", "vm", "volume"] }).value?.snapshots ?? [];
  return a("section", { children: [
    a("div", { class: "toolbar", children: [
      may("snapshot") && a(ActionGroup, { children: a("button", { type: "button", class: "main", onClick: () => takeSnapshot(vm), children: s4.take }) }),
      a(Command, { line: novacron("snapshot list", [vm.name], { project: inProject(vm.project) }) })
    ] }),
    taken2.map(({ name: name2, memoryProblem }) => memoryProblem && a("p", { class: "message", children: s4.memoryProblem(name2, formatMessage(memoryProblem)) }, name2)),
    a(Table, { secondary: true, name: s4.title, columns: SNAPSHOTS, rows: taken2, id: ({ name: name2 = "" }) => name2, order: "-created", empty: a("p", { children: s4.none }) })
  ] });
}

// src/pages/vm/summary.tsx
var t149 = text2.vm;
var f5 = text2.create.fields;
var RECENT_MAX3 = 5;
var StartOrder = ({ vm: { project: project2, spec } }) => a($, { children: [
  spec.startDelaySeconds ? t149.startsAfter(durationInput(spec.startDelaySeconds * 1e3)) : t149.after,
  " ",
  spec.failoverAfter?.map((name2, index) => [index > 0 && ", ", a("a", { href: urlPath`/vms/${project2}/${name2}`, children: name2 })]),
  !spec.startDelaySeconds && t149.onlyFailovers
] });
function Summary4({ vm }) {
  const spec = vm.spec ?? {};
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const fetched = useFetch(`/v1/operations?page.pageSize=${RECENT_MAX3}&page.orderBy=created_at%20desc&page.filter=${filter}`, { kinds: ["operation"] });
  const recent2 = fetched.value?.operations;
  const rules = [spec.placement?.hostLabels, spec.placement?.near, spec.placement?.apartFrom, spec.placement?.preferApartFrom].flatMap((labels = {}) => Object.entries(labels));
  const forecastCommand = novacron("vm forecast", [vm.name], { project: inProject(vm.project) });
  return a("div", { class: useShowsForecast() ? "" : "two", children: [
    a(UsageCharts, { path: urlPath`/v1/projects/${vm.project}/vms/${vm.id}`, id: vm.id, cpus: spec.vcpus, memoryBytes: (spec.memoryMib ?? 0) * 1024 * 1024, forecastCommand }),
    a("div", { children: [
      a(Notes, { notes: spec.description, edit: hasRole("operator") ? () => editVmNotes(vm) : void 0 }),
      !hasGrant() && a(VmReplica, { vm }),
      a("section", { children: [
        a("h2", { children: t149.what }),
        a(
          Facts,
          {
            of: [
              [t149.size, a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/hardware`, children: t149.cpusAndMemory(spec.vcpus, mib(spec.memoryMib)) })],
              [f5.image, spec.image],
              [t149.addresses, vm.addresses?.join(", ")],
              [f5.labels, Object.keys(spec.labels ?? {}).length > 0 && a(Labels, { labels: spec.labels })],
              [t149.failover, text2.create.failovers.find(([value]) => value === (spec.failover || "stay"))?.[1]],
              [t149.runPolicy, text2.create.runPolicies.find(([value]) => value === (spec.runPolicy || "on_failure"))?.[1]],
              [text2.create.order, spec.failoverAfter && a(StartOrder, { vm })],
              [t149.rules, rules.length > 0 && a(PageLink, { to: urlPath`/vms/${vm.project}/${vm.name}/placement`, children: rules.map(([key, value]) => `${key}=${value}`).join(", ") })],
              [f5.countries, spec.placement?.countries?.join(", ")],
              [f5.attested, spec.placement?.attested?.join(", ")],
              [f5.latency, roundTrips(spec.placement?.latencyMs)],
              [t149.protected, spec.deletionProtection && t149.yes],
              [t149.rented, vm.rental && `${vm.rental.machine}, ${perHour(vm.rental.priceMicrosPerHour)}`],
              [t149.price, vm.costMicrosPerHour && `${perHour(vm.costMicrosPerHour)}, ${text2.overview.month(monthly(vm.costMicrosPerHour))}`],
              [text2.groups.health, vm.membership && a(Health, { of: vm.membership })],
              [text2.vmSchedule.label, vm.schedule && `${vm.schedule.times} (${vm.schedule.timeZone ?? "UTC"})`],
              [t149.until, spec.until && a(Time, { at: spec.until })],
              [text2.columns.created, a(Time, { at: vm.createdAt })],
              [t149.id, a("code", { children: vm.id })]
            ]
          }
        )
      ] }),
      a("section", { children: [
        a("h2", { children: a("a", { href: urlPath`/vms/${vm.project}/${vm.name}/history`, children: t149.recent }) }),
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
  { id: "summary", name: text.vm.summary, view: Summary4 },
  { id: "console", name: text.vm.console, view: Console, allowed: () => may("console") },
  { id: "screen", name: text.vm.screen, view: Screen, allowed: (vm) => may("console") && supports(vm, "screen") },
  { id: "hardware", name: text.vm.hardware, view: Hardware, standsFor: "network" },
  { id: "network", name: text.vm.network, view: VmNetwork, allowed: (vm) => Boolean(vm.nicAddresses) && !hasGrant() },
  { id: "snapshots", name: text.vm.snapshots, view: Snapshots, standsFor: "disks" },
  { id: "backups", name: text.pages.backups ?? "", view: VmBackups },
  { id: "placement", name: text.vm.placement, view: Placement, allowed: seesCluster },
  { id: "history", name: text.vm.history, view: History }
];

// src/pages/vm/page.tsx
var t150 = text2.vm;
function VmPage({ names: [project2 = "", name2 = "", part = "summary"] }) {
  const named3 = useRows(vms2).find((vm2) => vm2.name === name2 && vm2.project === project2);
  const shownId = _("");
  const live = vms2.get(shownId.current) ?? named3;
  shownId.current = live?.id ?? "";
  y(() => {
    if (live && (live.name !== name2 || live.project !== project2)) replacePath(urlPath`/vms/${live.project}/${live.name}` + (part === "summary" ? "" : urlPath`/${part}`));
  }, [live?.name, live?.project]);
  const fetched = useFetch(live || !vms2.complete ? void 0 : urlPath`/v1/projects/${project2}/vms/${name2}`, { showsError: true });
  const vm = live ?? fetched.value;
  const within = [text2.pages.vms ?? "", "/vms"];
  if (!vm) return a(Heading, { title: name2, within, children: placeholderText(fetched.error, t150.missing(project2)) });
  const parts = TABS3.filter(({ allowed: allowed3 }) => allowed3?.(vm) ?? true);
  const current = parts.find(({ id: id2 }) => id2 === part) ?? parts.find(({ standsFor }) => standsFor === part) ?? parts[0];
  const View2 = current?.view;
  return a($, { children: [
    a(Heading, { title: name2, within, actions: hasVmMenu() && a(Actions9, { vm }), children: [
      a(State, { state: vmState(vm) }),
      vm.host && a("span", { children: [
        t150.on,
        " ",
        a(HostName, { name: vm.host })
      ] }),
      vm.group && a("span", { children: [
        text2.groups.group,
        " ",
        a(PageLink, { to: groupPage(project2, vm.group), children: vm.group })
      ] }),
      a("span", { children: [
        text2.columns.project,
        " ",
        a(PageLink, { to: urlPath`/projects/${project2}`, children: project2 })
      ] })
    ] }),
    vm.message && a("p", { class: "message", children: linkedMessage(vm.message) }),
    a(Problems3, { path: urlPath`/v1/projects/${vm.project}/vms/${vm.id}` }),
    vmState(vm) === "suspended" && a("p", { class: "message fine", children: text2.suspension.suspended }),
    vm.membership?.message && a("p", { class: "message", children: linkedMessage(vm.membership.message) }),
    vm.misplacement && a("p", { class: "message", children: t150.misplaced(vm.misplacement) }),
    vm.restartNeeded && a("p", { class: "message", children: vm.phase === "stopped" ? t150.startNeeded : t150.restartNeeded }),
    a(Tabs, { label: name2, base: urlPath`/vms/${project2}/${name2}`, tabs: parts.map(({ id: id2, name: name3 }) => [id2, name3]), current: current?.id ?? "" }),
    View2 && a(View2, { vm })
  ] });
}
function Actions9({ vm }) {
  return a($, { children: [
    VM_ACTIONS.filter((action2) => action2 !== "delete" && isAllowed(action2) && isAvailable(action2, vm)).map((action2) => a("button", { type: "button", onClick: () => actOn(action2, vm), children: text2.vmActions.verbs[action2] }, action2)),
    vmState(vm) === "suspended" && may("power") && a("button", { type: "button", onClick: () => discardMemory(vm), children: text2.suspension.discard }),
    hasRole("operator") && a($, { children: [
      vm.phase === "passive" && a("button", { type: "button", onClick: () => activate(vm), children: text2.activation.verb }),
      a("button", { type: "button", disabled: Boolean(noSnapshot(vm)), title: noSnapshot(vm) || void 0, onClick: () => makeTemplate(vm), children: text2.templates.verb }),
      a("button", { type: "button", onClick: () => changeVm(vm), children: t150.change }),
      a("button", { type: "button", class: "danger-text", disabled: !isAvailable("delete", vm), onClick: () => actOn("delete", vm), children: text2.vmActions.verbs.delete })
    ] }),
    a(MenuButton, { name: vm.name, open: (at) => openVmMenu([vm], at) })
  ] });
}

// src/pages/vms/suggest.ts
var SUGGESTIONS_MAX = 14;
function counted3(vms3, valuesOf, start2, typed) {
  const counts = /* @__PURE__ */ new Map();
  for (const vm of vms3) for (const value of new Set(valuesOf(vm))) if (value) counts.set(value, (counts.get(value) ?? 0) + 1);
  const found = [...counts].filter(([value]) => value.toLowerCase().startsWith(typed.toLowerCase()) && !/\s/.test(value));
  return found.sort(([, a6], [, b]) => b - a6).map(([value, rows]) => ({ term: start2 + value, rows }));
}
function labelKeys(vms3) {
  const keys = /* @__PURE__ */ new Set();
  for (const { spec } of vms3) for (const key in spec.labels) keys.add(key);
  return [...keys].sort();
}
function candidates(vms3, term3) {
  const [, name2 = "", sign2, typed = ""] = /^([^:=]+)([:=])(.*)$/.exec(term3) ?? [];
  const field = name2.toLowerCase();
  const starting = (terms3) => terms3.filter((other) => other.toLowerCase().startsWith(term3.toLowerCase())).map((term4) => ({ term: term4 }));
  if (!sign2) return starting([...Object.keys(text2.filters.examples), ...labelKeys(vms3).map((key) => `${key}=`)]);
  if (field === "has" || field === "no") return starting(Object.keys(PROPERTIES).map((property) => `${field}:${property}`));
  const own2 = (values, key) => Object.entries(values ?? {}).flatMap(([other, value]) => other === key ? value : []);
  return counted3(vms3, (vm) => sign2 === "=" ? own2(vm.spec.labels, name2) : own2(searchData2(vm).fields, field), name2 + sign2, typed);
}
var suggest = (vms3, term3) => candidates(vms3, term3).slice(0, SUGGESTIONS_MAX);

// src/pages/vms/views.tsx
var t151 = text2.filters;
var VIEWS_MAX = 12;
var views = () => stored2("views", []);
var lastColumns = () => stored2("columns", "");
var viewAddress = ({ q, order, columns: columns7 }) => `/vms?${new URLSearchParams(Object.entries({ q, order, columns: columns7 }).filter(([, value]) => value))}`;
function useColumnIds() {
  const [requested, last] = [useQuery("columns"), useCell(lastColumns())];
  const ids2 = requested || last;
  return A(() => ids2 ? ids2.split(",") : DEFAULT_COLUMNS, [ids2]);
}
function useCurrent() {
  const now3 = { q: useQuery("q").trim(), order: useQuery("order"), columns: useColumnIds().join() };
  return [now3, useCell(views()).find(({ q, order, columns: columns7 }) => q === now3.q && order === now3.order && columns7 === now3.columns)];
}
function SaveView({ settings }) {
  const [name2, setName] = s("");
  const others = views().get().filter((view) => view.name !== name2.trim());
  const full = others.length >= VIEWS_MAX;
  const save4 = (event) => {
    event.preventDefault();
    views().set([...others, { ...settings, name: name2.trim() }]);
    setQuery(settings);
    closeDialog();
  };
  return a(Dialog, { title: t151.save, onClose: closeDialog, children: a("form", { onSubmit: save4, children: [
    a("p", { children: t151.saveEffect }),
    a(Field, { name: "name", label: text2.columns.name, required: true, current: name2, onChange: setName, error: full ? t151.full(VIEWS_MAX) : void 0 }),
    a("div", { class: "buttons", children: [
      a("button", { type: "button", onClick: closeDialog, children: text2.form.cancel }),
      a("button", { class: "main", disabled: full || !name2.trim(), children: text2.form.save })
    ] })
  ] }) });
}
function ViewButton() {
  const [settings, saved2] = useCurrent();
  const label3 = saved2 ? t151.remove(saved2.name) : t151.save;
  return a("button", { type: "button", class: "quiet star", "aria-label": label3, title: label3, onClick: () => saved2 ? views().set(views().get().filter((view) => view !== saved2)) : openDialog(a(SaveView, { settings })), children: a("svg", { viewBox: "0 0 16 16", class: saved2 ? "on" : "", "aria-hidden": "true", children: a("path", { d: "m8 1.8 1.9 4 4.3.6-3.1 3 .7 4.4L8 11.7l-3.8 2.1.7-4.4-3.1-3 4.3-.6z" }) }) });
}
function ViewCount({ filter }) {
  const all = useRows(vms2);
  const parts = A(() => parse(filter), [filter]);
  const extras = useExtras(parts);
  const rows = A(() => matching2(all, parts, extras), [all, parts, extras]);
  return vms2.complete && !vms2.truncated && !extras.pending ? a("small", { children: count(rows.length) }) : null;
}
function ViewLinks() {
  const [, current] = useCurrent();
  const all = views().get();
  if (!all.length) return null;
  return a("ul", { class: "views", "aria-label": t151.views, children: all.map((view) => a("li", { children: a("a", { href: viewAddress(view), "aria-current": view === current && route.get().path === "/vms" ? "true" : void 0, children: [
    a("span", { children: view.name }),
    " ",
    a(ViewCount, { filter: view.q })
  ] }) }, view.name)) });
}
function ColumnChoice({ at }) {
  const ids2 = useColumnIds();
  const [labels] = s(() => /* @__PURE__ */ new Set([...labelKeys(vms2.list()).map((key) => LABEL + key), ...ids2.filter((id2) => id2.startsWith(LABEL))]));
  const options = [...allColumns().slice(1), ...[...labels].map((id2) => ({ id: id2, name: t151.label(id2.slice(LABEL.length)) }))];
  const show = (columns7) => {
    lastColumns().set(columns7);
    setQuery({ columns: columns7 });
  };
  const toggle3 = (id2) => show(["name", ...options.map(({ id: id3 }) => id3).filter((other) => ids2.includes(other) !== (other === id2))].join());
  return a(Dialog, { title: t151.choose, at, onClose: closeDialog, children: a("div", { class: "column-choice", children: [
    options.map(({ id: id2, name: name2 }) => a("label", { children: [
      a("input", { type: "checkbox", checked: ids2.includes(id2), onChange: () => toggle3(id2) }),
      name2
    ] }, id2)),
    a("button", { type: "button", class: "small", onClick: () => show(""), children: t151.reset })
  ] }) });
}
var ColumnsButton = () => a("button", { type: "button", class: "dots", "aria-haspopup": "dialog", "aria-label": t151.choose, title: t151.choose, onClick: (event) => openDialog(a(ColumnChoice, { at: below(event.currentTarget) })), children: a("svg", { viewBox: "0 0 16 16", "aria-hidden": "true", children: a("path", { d: "M2.5 3h11v10h-11zM6.2 3v10M9.8 3v10" }) }) });

// src/pages/vms/page.tsx
var t152 = text2.vms;
var id = ({ id: id2 = "" }) => id2;
function search(parts) {
  const words2 = parts.filter(({ field, label: label3, not }) => !field && !label3 && !not);
  const found = terms2(parts.filter((part) => !words2.includes(part)), NAMES3).flatMap((term3) => term3 ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words2.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}
function listOptions(selector3) {
  const all = selector3.split(" AND ");
  const groups2 = all.filter((term3) => term3.startsWith("group="));
  return { selector: all.filter((term3) => !groups2.includes(term3)).join(" AND "), group: groups2[0]?.replace("group=", "") };
}
function Vms() {
  const cached = useRows(vms2);
  const [filter, order, columnIds] = [useQuery("q"), useQuery("order"), useColumnIds()];
  const parts = A(() => parse(filter), [filter]);
  const onServer = vms2.truncated && parts.length > 0;
  const searched = useFetch(onServer ? search(parts) : void 0, { pollMs: 1e4 }).value?.vms;
  const plain2 = A(() => matching2(searched ?? cached, parts), [cached, parts, searched]);
  const selected = A(() => onServer ? void 0 : selector2(parts, NAMES3, cached, plain2), [cached, parts, plain2]);
  const extras = useExtras(parts, columnIds, order, selected);
  const rows = A(() => needsExtras(parts) ? matching2(searched ?? cached, parts, extras) : plain2, [plain2, parts, extras]);
  const columns7 = A(() => columnsOf(columnIds, extras), [columnIds, extras]);
  const [chosen, choose] = s(/* @__PURE__ */ new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  const suggestions = F((term3, before) => suggest(matching2(cached, parse(before), extras), term3), [cached, extras]);
  const ready = vms2.complete && !extras.pending;
  return a($, { children: [
    a(Heading, { title: text2.pages.vms ?? "", actions: hasRole("operator") && a(NewVm, {}), children: [
      a("span", { children: vms2.truncated ? t152.truncated(vms2.size) : ready && t152.count(rows.length, cached.length) }),
      selected !== void 0 && a("a", { href: selected ? urlPath`/vms/usage?selector=${selected}` : "/vms/usage", children: text2.charts.title }),
      !hasGrant() && a("a", { href: "/vms/deleted", children: t152.deleted })
    ] }),
    a("div", { class: `toolbar ${picked.length ? "selecting" : ""}`, children: [
      a(Filter, { label: t152.filter, suggest: suggestions }),
      a(ViewButton, {}),
      picked.length ? a(Selected4, { vms: picked, selector: picked.length === rows.length && !listOptions(selected ?? "").group ? selected : void 0, clear: () => choose(/* @__PURE__ */ new Set()) }) : a(States, { vms: cached, filter, extras }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("vm list"), [], listOptions(selected)) })
    ] }),
    a(
      Table,
      {
        name: text2.pages.vms ?? "",
        columns: columns7,
        rows,
        id,
        order: "name",
        selection: actsOnManyVms() ? { chosen, choose } : void 0,
        menu: hasVmMenu() ? openVmMenu : void 0,
        corner: a(ColumnsButton, {}),
        empty: ready ? a(EmptyState, { filtered: cached.length > 0 }) : a("p", { children: t152.loading })
      }
    )
  ] });
}
var NewVm = () => a("a", { class: "button main", href: "/vms/new", "data-key": "c", children: text2.create.title });
function EmptyState({ filtered }) {
  if (!filtered) return hasGrant() ? a("p", { children: t152.noneGranted }) : a("a", { href: "/vms/new", children: text2.create.first });
  return a("p", { children: [
    t152.none,
    " ",
    a("button", { type: "button", class: "quiet", onClick: () => setQuery({ q: "" }), children: t152.all })
  ] });
}
function States({ vms: vms3, filter, extras }) {
  const rest = toggle2(filter, "state", "");
  const counts = A(() => {
    const counts2 = /* @__PURE__ */ new Map();
    for (const vm of matching2(vms3, parse(rest), extras)) counts2.set(vmState(vm), (counts2.get(vmState(vm)) ?? 0) + 1);
    return [...counts2].sort(([, a6], [, b]) => b - a6);
  }, [vms3, rest, extras]);
  const current = /(?:^|\s)state:(\S+)/.exec(filter)?.[1] ?? "";
  const choices3 = counts.map(([phase, part]) => ({
    value: phase,
    label: a($, { children: [
      a(State, { state: phase }),
      " ",
      a("b", { children: count(part) })
    ] })
  }));
  return a(Choices, { name: text2.columns.state, choices: choices3, current, choose: (phase) => setQuery({ q: toggle2(filter, "state", phase) }) });
}
function Selected4({ vms: vms3, selector: selector3, clear }) {
  return a(ActionGroup, { class: "selected", label: t152.selected(vms3.length), children: [
    a("b", { children: t152.selected(vms3.length) }),
    VM_ACTIONS.filter((action2) => isAllowed(action2) && vms3.some((vm) => isAvailable(action2, vm))).map((action2) => a("button", { type: "button", class: action2 === "delete" ? "danger-text" : "", onClick: () => actOnMany(action2, vms3, selector3), children: text2.vmActions.verbs[action2] }, action2)),
    a(MenuButton, { name: text2.verbs.vms(vms3), open: (at) => openVmMenu(vms3, at) }),
    a("button", { type: "button", class: "quiet", onClick: clear, children: t152.clear })
  ] });
}

// src/pages/vms/usage.tsx
function UsagePage() {
  const filter = useQuery("selector");
  const project2 = session.get()?.project;
  return a($, { children: [
    a(Heading, { title: text2.charts.ofVms, within: [text2.pages.vms ?? "", "/vms"], children: filter && a("code", { children: filter }) }),
    a(SharedUsage, { query: { project: project2 ?? "-", filter, groupBy: filter || project2 ? "vm" : "project" } })
  ] });
}

// src/pages/volumes/deleted.tsx
var t153 = text2.deletedVms;
var TITLE14 = text2.volumes.deleted;
var POLL_MS12 = 6e4;
var COLUMNS31 = [
  { id: "name", name: text2.columns.name, share: 2, sortKey: ({ name: name2 = "" }) => name2, cell: ({ name: name2 }) => name2 },
  { id: "project", name: text2.columns.project, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "size", name: text2.volumes.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "deleted", name: t153.deleted, wide: true, sortKey: ({ deletedAt = "" }) => deletedAt, cell: ({ deletedAt }) => a(Time, { at: deletedAt }) },
  { id: "kept", name: t153.keptFor, wide: true, cell: ({ onHold, expiresInSeconds = 0 }) => onHold ? t153.onHold : formatDuration(Number(expiresInSeconds) * 1e3) },
  {
    id: "actions",
    name: text2.operations.actions,
    share: 1.8,
    cell: (row) => hasRole("operator") && a("span", { class: "actions", children: [
      a("button", { type: "button", class: "small", onClick: () => undeleteVolume(row), children: t153.undelete }),
      a("button", { type: "button", class: "small danger-text", onClick: () => purgeVolume(row), children: t153.purge })
    ] })
  }
];
function DeletedVolumes() {
  const rows = useList(listPath("-", "deleted-volumes"), "deletedVolumes", ["volume", "deleted volume"], POLL_MS12);
  if (!rows?.length) return null;
  return a("section", { class: "below", children: [
    a("h2", { children: TITLE14 }),
    a(Table, { secondary: true, name: TITLE14, columns: COLUMNS31, rows, id: ({ id: id2 = "" }) => id2, order: "-deleted" }),
    a(Command, { line: novacron(allProjects("volume list"), [], { deleted: true }) })
  ] });
}

// src/pages/volumes/name.tsx
var VolumeName = ({ volume: { name: name2, readOnly } }) => a($, { children: [
  name2,
  " ",
  readOnly && a(Labels, { labels: { [text2.volumes.readOnly]: "" } })
] });

// src/pages/volumes/page.tsx
var t154 = text2.volumes;
var c13 = text2.columns;
var COLUMNS32 = [
  { id: "name", name: c13.name, share: 2, sortKey: ({ name: name2 = "" }) => name2, cell: (row) => a(VolumeName, { volume: row }) },
  { id: "state", name: c13.state, share: 1.1, sortKey: ({ state: state3 = "" }) => state3, cell: ({ state: state3 }) => a(State, { state: state3 }) },
  { id: "size", name: t154.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "vm", name: t154.vm, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ vm, project: project2 }) => vm && a("a", { href: urlPath`/vms/${project2}/${vm}/hardware`, children: vm }) },
  { id: "place", name: t154.place, wide: true, sortKey: ({ pool, host }) => pool || host || "", cell: ({ pool, host }) => pool || host },
  { id: "project", name: c13.project, wide: true, sortKey: ({ project: project2 = "" }) => project2, cell: ({ project: project2 }) => project2 },
  { id: "actions", name: text2.operations.actions, share: 2.6, cell: (volume) => volume.memoryOf ? a(MemoryOf, { volume }) : hasRole("operator") && a(Actions10, { volume }) }
];
function openMenu(volume, at) {
  const items = [
    { label: text2.verbs.rename, act: () => renameVolume(volume) },
    { label: text2.moves.volume, act: () => moveVolume(volume) }
  ];
  openDialog(a(Menu, { title: volume.name ?? "", items, at }));
}
function MemoryOf({ volume: { project: project2, memoryOf = "" } }) {
  return a("a", { href: urlPath`/vms/${project2}/${memoryOf.split("/")[0]}/snapshots`, title: t154.memoryOf(memoryOf), children: t154.showSnapshot });
}
function Actions10({ volume }) {
  const guests = vms2.list().filter(({ project: project2 }) => project2 === volume.project);
  return a("span", { class: "actions", children: [
    volume.vm ? a("button", { type: "button", class: "small", onClick: () => detach(volume), children: t154.detach }) : a("button", { type: "button", class: "small", disabled: !guests.length, onClick: () => attach([volume], guests), children: t154.attach }),
    a("button", { type: "button", class: "small", onClick: () => changeVolume(volume), children: text2.vm.change }),
    a("button", { type: "button", class: "small danger-text", disabled: Boolean(volume.vm), title: volume.vm ? t154.attached : void 0, onClick: () => deleteVolume(volume), children: text2.form.delete }),
    a(MenuButton, { name: volume.name ?? "", open: (at) => openMenu(volume, at) })
  ] });
}
var NAMES8 = { state: "state", vm: "vm", project: "project", host: "host", pool: "pool" };
function Volumes() {
  const { value } = useFetch("/v1/projects/-/volumes?page.pageSize=1000", { kinds: ["volume"] });
  const pools = [...new Set(useRows(hosts).flatMap((host) => host.pools ?? []))].sort();
  const parts = parse(useQuery("q"));
  const rows = (value?.volumes ?? []).filter(
    (volume) => matchesFilter(parts, {
      words: [volume.name, volume.state, volume.vm, volume.pool || volume.host, volume.project, volume.id].join(" ").toLowerCase(),
      fields: { state: volume.state, vm: volume.vm, project: volume.project, host: volume.host, pool: volume.pool }
    })
  );
  const selected = selector2(parts, NAMES8, value?.volumes ?? [], rows);
  return a($, { children: [
    a(
      Heading,
      {
        title: text2.pages.volumes ?? "",
        actions: hasRole("operator") && a("button", { type: "button", class: "main", "data-key": "c", onClick: () => createVolume(pools), children: t154.add }),
        children: t154.what
      }
    ),
    a(StorageTabs, { current: "volumes" }),
    a("div", { class: "toolbar", children: [
      a(Filter, { label: t154.filter }),
      selected !== void 0 && a(Command, { line: novacron(allProjects("volume list"), [], { selector: selected }) })
    ] }),
    a(Table, { name: text2.pages.volumes ?? "", columns: COLUMNS32, rows, id: ({ id: id2 = "" }) => id2, order: "name", empty: value && a("p", { children: value.volumes?.length ? text2.vms.none : t154.none }) }),
    a(DeletedVolumes, {})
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
var t155 = text2.search;
var BY_NAME_MAX = 8;
var page3 = (name2, address2, about = t155.page) => ({ key: address2, name: name2, about, address: address2 });
var vmHit = (vm) => ({ key: `vm ${vm.id}`, name: vm.name, about: t155.within("vm", vm.project), address: urlPath`/vms/${vm.project}/${vm.name}`, state: vmState(vm), vm });
var hostHit = (host) => ({ key: `host ${host.id}`, name: host.name, about: t155.within("host"), address: urlPath`/hosts/${host.name}`, state: hostState(host), host });
function pages() {
  const tabs = ["/cost/advice", "/cost/savings", "/cost/budgets", ...hasRole("admin") ? ["/access/sign-on", "/audit"] : [], ...session.get()?.project ? [] : ["/cost/prices", "/backups/stores", "/pools", "/policies", "/settings/nodes", "/settings/secrets", "/settings/places"]];
  return [
    ...navEntries().flat().map(({ id: id2, path: path15 }) => page3(text2.pages[id2] ?? id2, path15)),
    page3(text2.create.title, "/vms/new"),
    page3(text2.groupActions.create, "/groups/new"),
    { ...page3(text2.pages.volumes ?? "", "/volumes"), key: "volumes" },
    page3(text2.vms.deleted, "/vms/deleted"),
    page3(text2.charts.ofVms, "/vms/usage"),
    ...["firewalls", "check", "addresses"].map((tab) => page3(text2.networks.parts[tab], `/networks/${tab}`)),
    ...tabs.map((path15) => page3(text2.pages[path15.split("/").at(-1) ?? ""] ?? path15, path15)),
    ...views().get().map((view) => ({ ...page3(view.name, viewAddress(view), t155.view), key: `view ${view.name}` }))
  ].filter(({ address: address2 }) => isGranted(address2));
}
function manualHit(typed) {
  const address2 = `/docs/?${new URLSearchParams({ q: typed })}`;
  return { key: "manual", name: t155.manual(typed), about: t155.newTab, address: address2, run: () => void open(address2, "_blank", "noopener") };
}
function byName(part, withPages) {
  const rank = ({ name: name2 }) => name2.toLowerCase() === part ? 0 : name2.toLowerCase().startsWith(part) ? 1 : 2;
  const best = (rows) => {
    const found = rows.filter(({ name: name2 }) => name2.toLowerCase().includes(part));
    return [0, 1, 2].flatMap((wanted) => found.filter((row) => rank(row) === wanted)).slice(0, BY_NAME_MAX);
  };
  return best([...withPages ? pages() : [], ...best(hosts.list()).map(hostHit), ...best(vms2.list()).map(vmHit)]);
}
function recent() {
  const hits = recentPaths().get().flatMap((path15) => {
    const [, list2, first = "", second] = path15.split("/");
    const [vm, host] = [list2 === "vms" && vmNamed(first, second), list2 === "hosts" && hostNamed(first)];
    if (list2 === "projects" || list2 === "providers") return page3(first, path15, list2.slice(0, -1));
    return vm ? vmHit(vm) : host ? hostHit(host) : [];
  });
  return hits.length ? hits : pages().slice(0, BY_NAME_MAX);
}
var ADDRESSES = {
  vm: ({ project: project2, name: name2 }) => urlPath`/vms/${project2}/${name2}`,
  "vm group": ({ project: project2, name: name2 }) => groupPage(project2, name2),
  host: ({ name: name2 }) => urlPath`/hosts/${name2}`,
  snapshot: ({ project: project2, vm }) => urlPath`/vms/${project2}/${vm}/snapshots`,
  volume: ({ name: name2 }) => urlPath`/volumes?q=${name2}`,
  image: ({ name: name2 }) => urlPath`/images?q=${name2}`,
  setting: ({ name: name2 }) => urlPath`/settings?q=${name2}`,
  project: ({ name: name2 }) => urlPath`/projects/${name2}`,
  lock: ({ project: project2 }) => urlPath`/projects/${project2}`,
  provider: ({ name: name2 }) => urlPath`/providers/${name2}`,
  operation: ({ object }) => urlPath`/operations/${object}`,
  network: ({ project: project2, name: name2 }) => networkPage(project2, name2),
  firewall: ({ project: project2, name: name2 }) => namedIn("firewalls", project2, name2),
  address: ({ project: project2, name: name2 }) => namedIn("addresses", project2, name2),
  "address pool": () => "/networks/addresses",
  credential: () => "/access",
  node: () => "/settings/nodes",
  store: () => "/backups/stores",
  "backup policy": () => "/backups/policies",
  "migration policy": () => "/policies",
  "alert rule": () => "/alerts"
};
function fromServer(found) {
  const { kind, object, name: name2, project: project2, state: state3, value } = found;
  const address2 = ADDRESSES[kind]?.(found);
  const [vm, host] = [kind === "vm" && vms2.get(object), kind === "host" && hosts.get(object)];
  if (!address2 || !isGranted(address2)) return [];
  const hit = vm ? vmHit(vm) : host ? hostHit(host) : { key: `${kind} ${address2} ${object}`, name: name2 || object, about: t155.within(kind, found.vm || project2), address: address2, state: state3 };
  return [value ? { ...hit, about: `${value} · ${hit.about}` } : hit];
}
function splitVerb(typed) {
  const [, word = "", rest = ""] = /^(\S+)\s+(.*)$/.exec(typed.trimStart().toLowerCase()) ?? [];
  const id2 = t155.synonyms.get(word) ?? word;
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
var t156 = text2.search;
var HITS_MAX = 14;
var DEBOUNCE_MS4 = 150;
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
    }, DEBOUNCE_MS4);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  }, [q]);
  return !valid ? {} : result?.q === q ? result : void 0;
}
function useHits(typed) {
  useSources(vms2, hosts);
  const blocker = useBlocker();
  const [verb2, part] = splitVerb(typed);
  const server = useServerSearch(part);
  const local = part ? byName(part, !verb2) : recent();
  const found = [...local, ...(server?.hits ?? []).flatMap(fromServer).filter((hit) => !local.some(({ key }) => key === hit.key))];
  const hits = verb2 ? found.flatMap((hit) => withVerb(verb2, hit, blocker)) : found;
  const message = server?.error ? errorMessage(server.error) : hits.length || !part ? t156.help : server ? t156.none(typed.trim()) : text2.vms.loading;
  const manual = part && (hits.length || server) ? [manualHit(typed.trim())] : [];
  return [[...hits.slice(0, HITS_MAX), ...manual], message];
}
function open2(hit) {
  if (!hit || hit.disabled) return;
  closeDialog();
  hit.run ? hit.run() : navigate(hit.address);
}
function openMenu2(hit) {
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
    else if (event.key === "Enter") open2(hits[at]);
    else if (event.key === "ArrowRight" && input.current?.selectionStart === typed.length) openMenu2(hits[at]);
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
    a("ul", { id: "hits", role: "listbox", "aria-label": text2.palette.title, class: "hits", children: hits.map((hit, index) => a("li", { id: `hit-${index}`, role: "option", "aria-selected": index === at, "aria-disabled": hit.disabled, onClick: () => open2(hit), children: [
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
  BackupFiles,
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
  SignOn,
  UsagePage,
  VmGroups,
  VmPage,
  Vms,
  Volumes
};
listenForMenus();
recordVisits();
export {
  AlertHelpButton,
  Help,
  Search,
  ViewLinks,
  acknowledge,
  confirmDead,
  pages2 as pages,
  retry
};
