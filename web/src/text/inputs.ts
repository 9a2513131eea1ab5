// The labels, hints and order of the inputs of each kind, by their paths in api/kinds.ts.
import type { KindName } from "../api/kinds";
import type { FieldSpec } from "../ui/field";
import { text } from "./more";

/** For an input that names another object, the placeholder is the label of the empty choice. */
export type InputText = [label: string, hint?: string, more?: Pick<FieldSpec, "options" | "placeholder">];

/** A form shows its first section open, and without the title. */
type Section = [title: string, inputs: Record<string, InputText>];

const { access, addresses, advicePolicy, alerts, backupPolicies, budgets, columns, commitments, create, devices, firewalls, groupFields } = text;
const { networks, places, policies, projects, providers, receivers, recovery, stores, volumes } = text;
const vmFields = create.fields;

const name: InputText = [columns.name];
const project: InputText = [columns.project];
const anyProject: InputText = [columns.project, undefined, { placeholder: "All projects" }];
const timeZone: InputText = [backupPolicies.timeZone, undefined, { placeholder: "UTC" }];
const bandwidth: InputText = [policies.bandwidth, undefined, { placeholder: policies.unlimited }];
const budget: InputText = [budgets.field, budgets.hint];
const diskLimits: Record<string, InputText> = {
  "diskLimits.iops": [vmFields.diskIops, vmFields.diskLimitsHint, { placeholder: policies.unlimited }],
  "diskLimits.bandwidthMibPerSecond": [vmFields.diskBandwidth, undefined, { placeholder: policies.unlimited }],
};

const VM: Section[] = [
  ["", { image: [vmFields.image], vcpus: [vmFields.vcpus], memoryMib: [vmFields.memory], rootDiskMib: [vmFields.rootDisk, undefined, { placeholder: vmFields.rootDiskHint }], until: [vmFields.until, vmFields.untilHint] }],
  [create.order, { failoverAfter: [vmFields.startAfter, vmFields.startAfterHint], startDelaySeconds: [vmFields.startDelay] }],
  [
    create.more,
    {
      nics: [vmFields.network],
      publish: [vmFields.publish, vmFields.publishHint],
      disks: [vmFields.disks, vmFields.disksHint],
      encrypt: [vmFields.encrypt],
      ...diskLimits,
      os: [devices.os, undefined, { options: devices.systems }],
      firmware: [devices.firmware, undefined, { options: devices.firmwares }],
      diskBus: [devices.diskBus, undefined, { options: devices.buses }],
      hardwareVersion: [devices.version, undefined, { options: devices.versions }],
      tpm: [devices.tpm],
      cpu: [devices.model],
      devices: [devices.passed, devices.passedHint],
      labels: [vmFields.labels, vmFields.labelsHint],
      deletionProtection: [vmFields.protected],
    },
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
      description: [text.notes.title, text.notes.hint],
    },
  ],
  [
    create.failing,
    {
      failover: [vmFields.failover, undefined, { options: create.failovers }],
      runPolicy: [vmFields.runPolicy, undefined, { options: create.runPolicies }],
      failoverPriority: [vmFields.priority, vmFields.priorityHint],
    },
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
      "placement.scoring": [vmFields.scoring, undefined, { options: create.scorings }],
    },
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
      "rent.nested": ["Rent only a machine in which KVM works"],
    },
  ],
];

/** A group's published ports are among its rules. */
const TEMPLATE = VM.map(([title, { publish: _, ...inputs }]): Section => [title, Object.fromEntries(Object.entries(inputs).map(([path, words]) => [`template.${path}`, words]))]);

export const INPUT_TEXTS: Partial<Record<KindName, Section[]>> = {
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
        "template.publish": [vmFields.publish, groupFields.publishHint],
      },
    ],
    ...TEMPLATE,
  ],
  volume: [["", { name, project, pool: [volumes.pool], sizeMib: [volumes.size], encrypt: [volumes.encrypt], deleteWithVm: [volumes.deleteWithVm] }]],
  pool: [
    [
      "",
      {
        name,
        location: ["Location", "Its directory on each host, such as /mnt/fast; or rbd:POOL?user=NAME, or lvm:GROUP."],
        onlyHosts: ["Hosts", "Their names, with spaces between them. Empty: all that are not far, also future ones.", { placeholder: "All hosts" }],
      },
    ],
  ],
  project: [
    [
      "",
      {
        name,
        "quota.vms": [text.pages.vms ?? ""],
        "quota.vcpus": [columns.cpus],
        "quota.memoryMib": [columns.memory],
        "quota.diskMib": [text.overview.disk],
        "quota.operations": [text.pages.operations ?? ""],
        "quota.snapshots": [text.snapshots.title],
        "budget.budgetMicros": budget,
        costLabel: [budgets.label, budgets.labelHint],
        "offers.bridges": [projects.bridges, projects.wordsHint],
        "offers.pools": [text.pages.pools ?? ""],
        "offers.hostLabels": [projects.hostLabels],
        isolated: [projects.isolated],
        requiresEncryption: [projects.requiresEncryption],
        description: [text.notes.title, text.notes.hint],
        "advice.mode": [advicePolicy.mode, undefined, { options: advicePolicy.modes }],
        "advice.dailyPercent": [advicePolicy.shareField],
        "advice.window": [advicePolicy.window, advicePolicy.windowHint, { placeholder: advicePolicy.quietHour }],
        "advice.timeZone": timeZone,
        "advice.metered": [advicePolicy.metered, advicePolicy.meteredHint],
      },
    ],
    [
      "Ports and devices",
      {
        "offers.ports": ["Ports that it may publish", "Such as 443,8000-8999,53/udp; or any, or none."],
        "deviceQuota.kinds": [devices.passed, "KIND=NUMBER, one a line. Its VMs get no devices of other kinds."],
      },
    ],
    [projects.diskLimits, diskLimits],
    [projects.renting, { "offers.providers": [projects.renting] }],
  ],
  "alert-rule": [
    [
      "",
      {
        name,
        signal: [alerts.signal],
        test: [alerts.test, undefined, { options: alerts.testNames }],
        value: [alerts.value, undefined, { placeholder: "0" }],
        withinMs: ["Within"],
        forMs: ["Lasts", "Such as 30s or 5m.", { placeholder: "0s" }],
        labels: [columns.labels, alerts.labelsHint],
        project: anyProject,
        severity: [alerts.severity],
        summary: [alerts.summary, alerts.summaryHint],
      },
    ],
  ],
  receiver: [
    [
      "",
      {
        name,
        kind: [receivers.kind, undefined, { options: Object.entries(receivers.kinds) }],
        url: ["URL"],
        minSeverity: [receivers.minSeverity, "It gets no alerts below this."],
        from: ["Sender", "A mail address."],
        to: ["Recipients", "Mail addresses, with spaces between them."],
        user: ["User", "The login at the mail server."],
        password: ["Password"],
        bearerToken: [receivers.token],
      },
    ],
    ["The server's certificate", { caPem: ["CA certificates", "In PEM. Only if the nodes' machines do not trust the server."] }],
  ],
  silence: [
    [
      "",
      {
        name,
        reason: [alerts.reason, alerts.reasonHint],
        until: [alerts.until, "After a time such as 4h or 2d, or at one such as 2030-12-31T18:00:00Z."],
        rule: [alerts.rule, undefined, { placeholder: "All rules" }],
        project: anyProject,
        of: [alerts.of, alerts.ofHint],
      },
    ],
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
        whenSilent: [policies.whenUnresponsive, undefined, { options: policies.unresponsiveOptions }],
        neverSlowDown: [policies.neverSlowDown],
      },
    ],
    [
      "When a migration stalls",
      {
        roundsMax: ["Rounds without progress", "After these it counts as stalled."],
        stalledDowntimeMs: ["Longer downtime", "Empty: it is undone instead."],
        deadlineMs: ["Deadline", "Empty: the setting migration-deadline-ms."],
        deadlineMsPerGib: ["Added for each GiB", "Empty: the setting migration-deadline-ms-per-gib."],
      },
    ],
  ],
  "backup-policy": [
    [
      "",
      {
        name,
        store: [backupPolicies.target, undefined, { placeholder: backupPolicies.snapshots }],
        project: anyProject,
        everySeconds: [backupPolicies.every],
        labels: [columns.labels, backupPolicies.labelsHint],
        paused: ["Paused", "It makes, tests and deletes nothing. Alerts about old backups still fire."],
      },
    ],
    [
      backupPolicies.keepGroup,
      {
        ...Object.fromEntries(Object.entries(backupPolicies.keep).map(([period, label]) => [`keep.${period}`, [label]])),
        keepDeletedSeconds: ["After a VM is deleted", "Its backups expire when the newest has this age, such as 90d. Empty: never."],
      },
    ],
    [
      backupPolicies.scheduleGroup,
      {
        hours: [backupPolicies.hours, backupPolicies.hoursHint],
        timeZone,
        testEverySeconds: [backupPolicies.testEvery, backupPolicies.testEveryHint],
        testTimeoutSeconds: ["Time for a test to boot"],
        testConsoleText: [text.backupActions.consoleText],
        maxAgeSeconds: [backupPolicies.maxAge, backupPolicies.maxAgeHint],
      },
    ],
    [
      backupPolicies.more,
      {
        copyTo: [backupPolicies.copyTo, undefined, { placeholder: backupPolicies.noCopy }],
        bandwidthMibPerSecond: bandwidth,
        skipDisks: [backupPolicies.skipDisks, backupPolicies.skipDisksHint],
        mustFreeze: [text.snapshots.mustFreeze],
      },
    ],
  ],
  store: [
    ["", { name, url: [stores.url, stores.urlHint], "secret.password": [stores.password, stores.passwordHint], again: [stores.again] }],
    [stores.s3, { "secret.accessKeyId": [stores.accessKeyId], "secret.secretAccessKey": [stores.secretAccessKey], "secret.region": [stores.region, undefined, { placeholder: "us-east-1" }], "secret.caPem": [stores.caPem] }],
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
        maxUploads: ["Uploads at once", undefined, { placeholder: policies.unlimited }],
        labels: [columns.labels, stores.labelsHint],
      },
    ],
  ],
  standby: [
    [
      "",
      {
        project,
        to: [recovery.to, recovery.toHint],
        rpoSeconds: [recovery.rpo, recovery.rpoHint],
        rtoSeconds: [recovery.rto, recovery.rtoHint],
        check: [recovery.allCheck, recovery.checkHint],
        checks: [recovery.checks, recovery.checksHint],
        timeoutSeconds: [recovery.timeout],
        rehearsals: [recovery.rehearsals, recovery.rehearsalsHint],
        timeZone,
      },
    ],
    ["Automatic failover", { witness: [recovery.witness, recovery.witnessHint], leaseSeconds: ["Fail over after", "The time for which this site must be unreachable.", { placeholder: "1m" }] }],
    [
      "Networks, pools and limits",
      {
        "remote.networks": [recovery.networks, recovery.networksHint],
        "remote.pools": ["Pools with another name there", "One on each line: fast=ssd. Without a name, the disks are on the VM's host."],
        "remote.keepSeconds": ["Keep the copy of a deleted VM for"],
        bandwidthMibPerSecond: ["MiB/s for each VM", undefined, { placeholder: policies.unlimited }],
      },
    ],
  ],
  network: [
    ["", { name, project, prefix: [networks.prefix, networks.prefixHint], private: [networks.private, networks.privateHint], "vlan.bridge": [networks.bridge, networks.bridgeHint], "vlan.id": [networks.vlanId] }],
    [networks.more, { ipv6: [networks.ipv6Prefix, networks.ipv6Hint], routed: [networks.routed, networks.routedHint] }],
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
        kind: [providers.kind, undefined, { options: providers.kinds }],
        vcpusMax: [providers.vcpusMax],
        priceMaxMicrosPerHour: [providers.priceMax],
        "budget.budgetMicros": budget,
        credentials: [providers.credentials, providers.credentialsHint],
        profile: [providers.profile, providers.profileHint],
        regions: [providers.regions, providers.regionsHint],
        endpoint: [providers.endpoint, providers.endpointHint],
      },
    ],
    [
      "Networks, proxy and roles",
      {
        options: ["Options", "NAME=VALUE or REGION/NAME=VALUE, one a line: network, subnet, security-groups, public-address, proxy and others."],
        proxyPassword: ["Password of the proxy", "For the user in the option proxy."],
        nodeRole: ["Use the role of each node's machine instead of credentials", "At AWS, Azure or Google."],
      },
    ],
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
        until: [commitments.ends, commitments.endsHint, { placeholder: "YYYY-MM-DD" }],
      },
    ],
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
        scopes: ["Scopes", "Those besides openid, with spaces between them."],
      },
    ],
  ],
  member: [
    [
      "",
      {
        issuer: [text.members.issuer],
        project: [columns.project, undefined, { placeholder: access.whole }],
        group: ["Group", "As it appears in the identity provider's claim."],
        user: ["User", "Instead of a group: the subject (sub) of their tokens. A refused sign-in shows it."],
        role: [access.role, undefined, { options: access.roles }],
        only: [access.actions, "Any of view, power, console, exec, snapshot, backup and restore. They replace the role, and the member sees nothing but VMs."],
        labels: [access.labels, vmFields.labelsHint],
      },
    ],
  ],
};
