//! Every limit of the cluster in one place. Anything without a limit is a way to take the cluster down. docs/reference/limits.md
//! shows them to users: a new one needs its row in node/tests/api/reference/limits.rs.

mod advice;
mod sites;

pub use advice::*;
pub use sites::*;

/// Time between two attempts to migrate a VM away from a host that is being drained, milliseconds.
pub const EVACUATION_RETRY_MS: u64 = 30_000;
/// Highest priority of an operation.
pub const PRIORITY_MAX: u8 = 100;
/// The waiting time that one point of priority is worth in a queue, milliseconds. An operation that has waited for five
/// minutes goes before every new one.
pub const PRIORITY_POINT_MS: u64 = 3_000;
/// How long the next operation of a queue waits before a worker is added for it, milliseconds.
pub const SCALE_UP_WAIT_MS: u64 = 10_000;
/// Time between two checks whether added workers are still needed, milliseconds.
pub const SCALE_DOWN_INTERVAL_MS: u64 = 60_000;
/// How long an invitation can be accepted, milliseconds.
pub const INVITATION_TTL_MS: u64 = 7 * 24 * 3_600 * 1_000;
/// The longest delay of a start after that of other VMs, seconds.
pub const START_DELAY_S_MAX: u32 = 3_600;
/// How long a start waits for other VMs that should run but do not, milliseconds.
pub const START_ORDER_WAIT_MS: u64 = 300_000;
/// How long a start waits for that of an earlier VM which is stopped.
pub const START_TOGETHER_MS: u64 = 5_000;
/// VMs that one VM may name in `failover_after`.
pub const FAILOVER_AFTER_MAX: usize = 16;
/// Storage pools of one host.
pub const HOST_POOLS_MAX: usize = 64;
/// Most pools in a cluster, besides those in `cluster.toml`.
pub const POOLS_MAX: usize = 32;
/// Bytes of a pool's location.
pub const POOL_LOCATION_BYTES_MAX: usize = 512;
/// Bridges that one host reports.
pub const HOST_BRIDGES_MAX: usize = 1_024;
/// CPU models that one host reports.
pub const HOST_CPUS_MAX: usize = 256;
/// CPU features that one host reports.
pub const HOST_CPU_FEATURES_MAX: usize = 1_024;
/// Kinds of devices that one host offers, one VM asks for, or one project has a quota for.
pub const DEVICE_KINDS_MAX: usize = 32;
/// Devices of one VM.
pub const DEVICES_MAX: u32 = 16;
/// CD drives of a VM that has any.
pub const CDROMS_MAX: usize = 2;
/// Bytes of an answer file for Windows Setup.
pub const UNATTEND_BYTES_MAX: usize = 64 * 1024;
/// IP addresses that are reported for one guest.
pub const ADDRESSES_MAX: usize = 16;
/// Longest time a driver call may take, milliseconds. After that its outcome is unknown: it may have taken effect, or
/// may do so later.
pub const DRIVER_CALL_MS_MAX: u64 = 120_000;
/// How long after a host's lease is granted all its VMs are assumed to have been inspected, milliseconds.
pub const HOST_INSPECTION_MS: u64 = 30_000;
/// Most locks held at one time.
pub const LOCKS_MAX: usize = 100_000;
/// Most callers that wait for one lock.
pub const LOCK_WAITERS_MAX: usize = 256;
/// Shortest time a lock can be granted for, milliseconds.
pub const LOCK_TTL_MS_MIN: u64 = 1_000;
/// Longest time a lock can be granted for, milliseconds.
pub const LOCK_TTL_MS_MAX: u64 = 86_400_000;
/// Longest time to wait for a lock, milliseconds.
pub const LOCK_WAIT_MS_MAX: u64 = 86_400_000;
/// Longest name of a lock's owner, bytes.
pub const LOCK_OWNER_BYTES_MAX: usize = 255;
/// Most VMs in a cluster.
pub const VMS_MAX: usize = 200_000;
/// How long a deleted VM can be undeleted, milliseconds.
pub const DELETED_VM_RETENTION_MS: u64 = 86_400_000;
/// Deleted VMs in a cluster, beyond which the disks of further ones are removed at once.
pub const DELETED_VMS_MAX: usize = 10_000;
/// Deleted VMs of one project, beyond which its oldest is purged.
pub const DELETED_VMS_PER_PROJECT_MAX: usize = 1_000;
/// Free space of a host or pool below which its deleted VMs are purged, percent.
pub const DELETED_VMS_FREE_PERCENT_MIN: u64 = 10;
/// Deleted volumes in a cluster, beyond which further ones are removed at once.
pub const DELETED_VOLUMES_MAX: usize = 10_000;
/// Deleted volumes of one project, beyond which its oldest is purged.
pub const DELETED_VOLUMES_PER_PROJECT_MAX: usize = 1_000;
/// Most volumes in a cluster.
pub const VOLUMES_MAX: usize = 200_000;
/// Volumes that one host copies to other pools at a time.
pub const COPIES_PER_HOST_MAX: usize = 2;
/// Volumes that one VM may have.
pub const VOLUMES_PER_VM_MAX: usize = 10;
/// Most snapshots in a cluster.
pub const SNAPSHOTS_MAX: usize = 200_000;
/// Snapshots of one VM.
pub const SNAPSHOTS_PER_VM_MAX: usize = 30;
/// How long the disks replaced by a rollback are kept, milliseconds.
pub const REPLACED_DISKS_RETENTION_MS: u64 = 86_400_000;
/// Delay before retrying the deletion of a snapshot whose VM was busy, milliseconds.
pub const SNAPSHOT_RETRY_MS: u64 = 60_000;
/// Snapshots of one VM that policies and backups may use. The rest of [`SNAPSHOTS_PER_VM_MAX`] is left for users.
pub const AUTOMATIC_SNAPSHOTS_MAX: usize = 20;
/// Snapshots that a policy may keep of one VM. Its newest one and two for backups come on top for a while.
pub const SCHEDULED_SNAPSHOTS_MAX: usize = AUTOMATIC_SNAPSHOTS_MAX - 3;
/// Most backup stores.
pub const BACKUP_STORES_MAX: usize = 16;
/// Most backup policies.
pub const BACKUP_POLICIES_MAX: usize = 100;
/// Most backups in a cluster.
pub const BACKUPS_MAX: usize = 200_000;
/// Backups that a policy may keep of one VM.
pub const BACKUPS_KEPT_MAX: usize = 1_000;
/// Backups of one VM that no policy made.
pub const MANUAL_BACKUPS_PER_VM_MAX: usize = 100;
/// Shortest interval of a backup policy, seconds.
pub const BACKUP_INTERVAL_S_MIN: u32 = 60;
/// Longest interval of a backup policy, seconds.
pub const BACKUP_INTERVAL_S_MAX: u32 = 366 * 86_400;
/// Backups that one host uploads at a time.
pub const UPLOADS_PER_HOST_MAX: usize = 2;
/// Backups that one host restores at a time.
pub const RESTORES_PER_HOST_MAX: usize = 2;
/// Most unfinished restores in a cluster.
pub const RESTORES_MAX: usize = 1_000;
/// The VMs in one recovery or rehearsal.
pub const RECOVERY_VMS_MAX: usize = 1_000;
/// The duration of a recovery or a rehearsal, seconds.
pub const RECOVERY_S_MAX: u32 = 7 * 24 * 3_600;
/// Boot tests that run at a time in a cluster.
pub const BOOT_TESTS_MAX: usize = 4;
/// Longest time that a guest can be given to respond in a boot test, seconds.
pub const BOOT_TEST_S_MAX: u32 = 3_600;
/// Most hosts in a cluster.
pub const HOSTS_MAX: usize = 10_000;
/// Most images in a cluster.
pub const IMAGES_MAX: usize = 10_000;
/// Most providers.
pub const PROVIDERS_MAX: usize = 64;
/// Most regions of all providers.
pub const REGIONS_MAX: usize = 64;
/// Machine types of one region.
pub const OFFERS_MAX: usize = 1_024;
/// Bytes of a secret. The secrets of all providers must fit into the one command that reseals them.
pub const SECRET_BYTES_MAX: usize = 8 * 1024;
/// Bytes of the names and values of all options of a provider.
pub const PROVIDER_OPTIONS_BYTES_MAX: usize = 32 * 1024;
/// Images that are mapped to a provider's image in one region.
pub const MAPPED_IMAGES_MAX: usize = 1_000;
/// Bytes of a provider's name for an account, a region, a zone, a machine type or an image.
pub const EXTERNAL_NAME_BYTES_MAX: usize = 255;
/// The largest discount on a provider's list prices, percent.
pub const PRICE_PERCENT_MIN: i32 = -99;
/// The largest surcharge on a provider's list prices, percent.
pub const PRICE_PERCENT_MAX: i32 = 900;
/// Highest exchange rate for one US dollar, in millionths of the cluster's currency.
pub const DOLLAR_MICROS_MAX: u64 = 1_000_000_000_000;
/// Months whose bills are kept, including the current one.
pub const BILL_MONTHS: u16 = 13;
/// Values of its cost label by which a project is billed in one month. Further ones are billed as `other`.
pub const COST_LABEL_VALUES_MAX: usize = 100;
/// Bills in a cluster, beyond which every new value of a cost label is billed as `other`.
pub const BILLS_MAX: usize = 200_000;
/// How long the machine of an expired VM may take to be released before budgets count it without an end, milliseconds.
pub const RELEASE_GRACE_MS: u64 = 600_000;
/// Highest price that can be entered for a kWh, an address for an hour, or a GiB of disk or egress, US dollars.
pub const UNIT_PRICE_DOLLARS_MAX: u64 = 4;
/// Highest purchase price of a host, US dollars.
pub const PURCHASE_DOLLARS_MAX: u64 = 900_000;
/// Highest monthly amount of a host, US dollars.
pub const HOST_MONTHLY_DOLLARS_MAX: u64 = 25_000;
/// Most years over which the purchase of a host is written off.
pub const WRITE_OFF_YEARS_MAX: u32 = 30;
/// Highest power draw of a host, watts.
pub const HOST_WATTS_MAX: u32 = 30_000;
/// Longest time until the end of a VM, milliseconds. An end is then always in this month or the next.
pub const EXPIRY_MS_MAX: u64 = 28 * 86_400_000;
/// Most territories in a cluster.
pub const TERRITORIES_MAX: usize = 100;
/// Most locations in a cluster. Each has at most one round trip for each host.
pub const LOCATIONS_MAX: usize = 100;
/// Countries, agreements or locations that one VM may name, each.
pub const DEMANDS_MAX: usize = 32;
/// Longest round trip that can be entered or demanded, milliseconds.
pub const ROUND_TRIP_MS_MAX: u32 = 10_000;
/// Lowest average speed of an image upload to a provider, bytes per second. A slower upload is abandoned.
pub const UPLOAD_BYTES_PER_S_MIN: u64 = 256 * 1024;
/// Back-off for a machine type after a provider ran out of it, milliseconds. It doubles with each consecutive refusal.
pub const TYPE_BACKOFF_MS_MIN: u64 = 600_000;
/// Longest back-off for a machine type, milliseconds.
pub const TYPE_BACKOFF_MS_MAX: u64 = 6 * 3_600_000;
/// First back-off if the account's quota or the zone's addresses were used up, milliseconds. It doubles too.
pub const QUOTA_BACKOFF_MS_MIN: u64 = 120_000;
/// Longest back-off for a quota or a zone, milliseconds.
pub const QUOTA_BACKOFF_MS_MAX: u64 = 900_000;
/// Nodes that keep a copy of each image, besides those whose hosts use it.
pub const IMAGE_COPIES: usize = 2;
/// How long a canary may take to run, and then to be deleted, milliseconds.
pub const CANARY_TIMEOUT_MS: u64 = 300_000;
/// Most alert rules.
pub const ALERT_RULES_MAX: usize = 100;
/// Most alerts at one time.
pub const ALERTS_MAX: usize = 10_000;
/// Most silences.
pub const SILENCES_MAX: usize = 1_000;
/// Longest silence, milliseconds.
pub const SILENCE_MS_MAX: u64 = 365 * 86_400_000;
/// Time between two evaluations of the alert rules, milliseconds of lease time (the cluster's clock).
pub const ALERT_EVALUATION_INTERVAL_MS: u64 = 5_000;
/// Longest time that a condition can be required to hold before its alert fires, milliseconds.
pub const ALERT_FOR_MS_MAX: u64 = 7 * 86_400_000;
/// Shortest period of a rule with `rises`, milliseconds.
pub const ALERT_WITHIN_MS_MIN: u64 = 60_000;
/// Longest period of a rule with `rises`, milliseconds.
pub const ALERT_WITHIN_MS_MAX: u64 = 7 * 86_400_000;
/// How long a resolved alert is kept, milliseconds.
pub const ALERT_RETENTION_MS: u64 = 3_600_000;
/// How long a resolved alert is kept while a receiver has not been notified of its end, milliseconds.
pub const ALERT_UNNOTIFIED_RETENTION_MS: u64 = 7 * 86_400_000;
/// The maximum number of alerts per rule, so that a rule that matches every VM leaves capacity for the others.
pub const ALERTS_PER_RULE_MAX: usize = 1_000;
/// How long a node's report about itself is valid, milliseconds of lease time.
pub const CONDITION_TTL_MS: u64 = 90_000;
/// Bytes of an alert rule's summary, and of a silence's reason.
pub const ALERT_SUMMARY_BYTES_MAX: usize = 500;
/// Most receivers of alerts, besides those in `cluster.toml`.
pub const RECEIVERS_MAX: usize = 16;
/// Mail addresses of one receiver.
pub const RECIPIENTS_MAX: usize = 20;
/// Bytes of the CA certificates of a receiver.
pub const RECEIVER_CA_BYTES_MAX: usize = 16 * 1024;
/// Measured values that one host reports for alert rules.
pub const HOST_READINGS_MAX: usize = 2_000;
/// Alerts in one notification.
pub const NOTIFICATION_ALERTS_MAX: usize = 100;
/// Delay before a new notification after one has failed permanently, milliseconds.
pub const NOTIFICATION_RETRY_MS: u64 = 300_000;
/// Largest difference between an entry's wall time and the clocks of most nodes, milliseconds. Their reported clocks
/// are advanced by lease time, which stops while there is no leader.
pub const CLOCK_SKEW_MS_MAX: u64 = 60_000;
/// Steps in which clock differences are reported, milliseconds.
pub const CLOCK_SKEW_STEP_MS: i64 = 250;
/// Most migration policies in a cluster.
pub const MIGRATION_POLICIES_MAX: usize = 100;
/// Longest downtime that a migration can be allowed, milliseconds.
pub const DOWNTIME_MS_MAX: u32 = 60_000;
/// Most parallel connections for one guest's memory.
pub const MIGRATION_CONNECTIONS_MAX: u8 = 16;
/// Most passes over a guest's memory that may make no progress.
pub const MIGRATION_ROUNDS_MAX: u32 = 1_000;
/// Most projects in a cluster.
pub const PROJECTS_MAX: usize = 1_000;
/// The percentage of each limit of the cluster that the users of one project can take, rounded up. A project can also
/// use this percentage of each queue while other projects have filled it.
pub const PROJECT_SHARE_PERCENT: usize = 10;
/// Most credentials in a cluster, including revoked ones until they are deleted.
pub const CREDENTIALS_MAX: usize = 10_000;
/// Sessions of one credential. A new one beyond this ends the least recently used.
pub const SESSIONS_PER_CREDENTIAL_MAX: usize = 100;
/// How long a session lasts without a request, milliseconds.
pub const SESSION_IDLE_MS: u64 = 12 * 3_600_000;
/// Interval at which a session's use is recorded, milliseconds. A session may expire that much too early.
pub const SESSION_RENEW_INTERVAL_MS: u64 = 3_600_000;
/// How long a code for signing in is valid, milliseconds.
pub const SESSION_CODE_TTL_MS: u64 = 120_000;
/// Most issuers in a cluster.
pub const ISSUERS_MAX: usize = 16;
/// Most members: users and groups that have a role.
pub const MEMBERS_MAX: usize = 10_000;
/// How long a login is valid, milliseconds.
pub const LOGIN_TTL_MS: u64 = 8 * 3_600_000;
/// How long a login is kept after it has ended, milliseconds.
pub const LOGIN_RETENTION_MS: u64 = 24 * 3_600_000;
/// Logins of one user, including ended ones that are still kept.
pub const LOGINS_PER_USER_MAX: usize = 100;
/// How long emergency access lasts, milliseconds.
pub const EMERGENCY_TTL_MS: u64 = 3_600_000;
/// Most join tokens in a cluster, including used and expired ones until they are deleted.
pub const TOKENS_MAX: usize = 1_000;
/// Most nodes that are members at one time.
pub const NODES_MAX: usize = 100;
/// Most finished operations kept; the oldest go first.
pub const OPERATIONS_KEPT_MAX: usize = 20_000;
/// Most unfinished operations.
pub const OPERATIONS_OPEN_MAX: usize = 200_000;

/// VM groups in a cluster.
pub const VM_GROUPS_MAX: usize = 1_000;
/// Highest desired count of a VM group.
pub const GROUP_VMS_MAX: u32 = 1_000;
/// Longest grace time and drain time of a VM group, seconds.
pub const GROUP_WAIT_S_MAX: u32 = 3_600;
/// Highest load that can be posted, or be a group's target.
pub const LOAD_MAX: u64 = 1_000_000_000;
/// Entries of one schedule.
pub const SCHEDULE_WINDOWS_MAX: usize = 32;
/// Failed members at which a new template is rolled back.
pub const TEMPLATE_FAILURES_MAX: u32 = 3;
/// How long a template can be rolled back after its rollout or its last failure, milliseconds.
pub const TEMPLATE_TRIAL_MS: u64 = 6 * 3_600_000;
/// How long the first failed member of a new template is kept on an own host, milliseconds.
pub const FAILED_MEMBER_RETENTION_MS: u64 = 86_400_000;

/// Networks in a cluster.
pub const NETWORKS_MAX: usize = 10_000;
/// IPv4 prefixes to which one network can grow. Each has at least 253 addresses for NICs.
pub const NETWORK_PREFIXES_MAX: usize = 64;
/// Routed prefixes of one network.
pub const ROUTED_PREFIXES_MAX: usize = 16;
/// Networks that are joined to one network.
pub const JOINED_NETWORKS_MAX: usize = 64;
/// IPv4 addresses in a project's networks, beyond which its own credentials cannot choose further prefixes.
pub const PROJECT_IPV4_ADDRESSES_MAX: u64 = 262_144;
/// Allowed addresses and prefixes of one NIC.
pub const ALLOWED_PREFIXES_MAX: usize = 16;
/// Highest bandwidth limit of a NIC, Mbit/s.
pub const BANDWIDTH_MBIT_MAX: u32 = 400_000;
/// Highest rate that nftables can enforce, Mbit/s: bytes per second times 10⁹ must fit in 64 bits. A NIC with a higher
/// limit gets this one.
pub const NFTABLES_MBIT_MAX: u32 = 147_000;
/// Highest limit of a VM's disks, requests per second.
pub const DISK_IOPS_MAX: u32 = 10_000_000;
/// Highest limit of a VM's disks, MiB/s.
pub const DISK_MIB_S_MAX: u32 = 1_000_000;
/// Firewalls in a cluster.
pub const FIREWALLS_MAX: usize = 10_000;
/// Port ranges of one firewall, and its source prefixes.
pub const FIREWALL_ITEMS_MAX: usize = 64;
/// Published ports in a cluster.
pub const PUBLISHED_PORTS_MAX: usize = 10_000;
/// Published ports of one VM.
pub const VM_PUBLISHED_PORTS_MAX: usize = 64;
/// External addresses in a cluster.
pub const EXTERNAL_ADDRESSES_MAX: usize = 10_000;
/// Address pools in a cluster.
pub const ADDRESS_POOLS_MAX: usize = 100;
/// Addresses that one host reports as its own, and as many prefixes and ports.
pub const LINK_ITEMS_MAX: usize = 1_024;
/// Hosts that a guest has left live, and that keep forwarding its older connections to the outside.
pub const EARLIER_HOSTS_MAX: usize = 4;

/// Virtual CPUs of one VM.
pub const VCPUS_MAX: u32 = 512;
/// Memory of one VM, MiB (4 TiB).
pub const MEMORY_MIB_MAX: u32 = 4 * 1024 * 1024;
/// Least memory of one VM, MiB.
pub const MEMORY_MIB_MIN: u32 = 16;
/// Size of one disk, MiB (64 TiB).
pub const DISK_MIB_MAX: u32 = 64 * 1024 * 1024;
/// Disks of one VM besides the one from its image.
pub const DISKS_MAX: usize = 16;
/// NICs of one VM.
pub const NICS_MAX: usize = 16;
/// Labels of one object.
pub const LABELS_MAX: usize = 64;
/// Bytes of a label's value.
pub const LABEL_VALUE_BYTES_MAX: usize = 255;
/// Bytes of cloud-init user data. Libvirt and every cloud take 16 KiB.
pub const USER_DATA_BYTES_MAX: usize = 16 * 1024;
/// Bytes of a cloud-init network configuration.
pub const NETWORK_CONFIG_BYTES_MAX: usize = 16 * 1024;
/// Bytes of the description of a VM, a host or a project.
pub const DESCRIPTION_BYTES_MAX: usize = 4 * 1024;
/// Bytes of a CPU model's name.
pub const CPU_MODEL_BYTES_MAX: usize = 64;
/// Bytes that can be appended to a guest's kernel command line.
pub const CMDLINE_BYTES_MAX: usize = 1024;
/// Problems that one error lists. They are sent in headers, whose size is limited too.
pub const VIOLATIONS_MAX: usize = 16;
/// Bytes of a problem's field, and of its description: they may quote the request.
pub const VIOLATION_BYTES_MAX: usize = 256;
/// Bytes of any free text (a failure's message, an image's URL).
pub const TEXT_BYTES_MAX: usize = 2048;

/// Longest absence that a node can announce before it stops, milliseconds of lease time.
pub const ABSENCE_MS_MAX: u64 = 2 * 3_600_000;

/// Rows (reports, placements, renewals) that one command may carry.
pub const BATCH_MAX: usize = 1024;
/// Related VMs that the affinity rules of one plan's placements may cover. Every node checks them again in one entry.
pub const PLAN_RELATED_VMS_MAX: usize = 50_000;
/// VMs that `prefer_apart_from` counts for one placement.
pub const PREFER_APART_VMS_MAX: usize = 256;
/// Encoded bytes of one command, and so of one log entry.
pub const COMMAND_BYTES_MAX: usize = 1024 * 1024;

/// Uploads that one node takes at a time.
pub const UPLOADS_MAX: u32 = 8;
/// Streams of changes that are open at one node at a time.
pub const CHANGE_STREAMS_MAX: u32 = 64;
/// Watches that are open at one node at a time.
pub const WATCHES_MAX: u32 = 10_000;
/// The credentials of one project may use 1/N of a node's uploads, streams, watches and requests per second.
pub const NODE_SHARES: u32 = 4;

/// Requests that are remembered, so that a retry is not executed twice.
pub const REQUESTS_MAX: usize = 262_144;
/// How long a request is remembered, milliseconds of lease time.
pub const REQUEST_WINDOW_MS: u64 = 10 * 60 * 1000;
/// Events in the ring.
pub const EVENTS_MAX: usize = 100_000;
/// Approximate bytes of the events in the ring.
pub const EVENT_BYTES_MAX: usize = 32 * 1024 * 1024;
/// How long an event stays in the ring although that exceeds [`EVENT_BYTES_MAX`], milliseconds of lease time. Watchers
/// need that time to read it.
pub const EVENT_GRACE_MS: u64 = 10_000;
/// Approximate bytes of the events in the ring, including those in their grace period.
pub const EVENT_BURST_BYTES_MAX: usize = 128 * 1024 * 1024;

/// Restarts of a crashing guest wait 1 s, 2 s, 4 s … up to this, milliseconds.
pub const RESTART_DELAY_MS_MAX: u64 = 5 * 60 * 1000;
/// A guest that ran this long starts again with a fresh restart delay, milliseconds.
pub const RESTART_BACKOFF_RESET_MS: u64 = 10 * 60 * 1000;

/// Cuts `text` to [`TEXT_BYTES_MAX`] at a character boundary: text from outside, such as a hypervisor's error, may be
/// of any length.
#[must_use]
pub fn truncate(text: &str) -> String {
    truncate_to(text, TEXT_BYTES_MAX)
}

/// Cuts `text` to `bytes_max` bytes at a character boundary.
#[must_use]
pub fn truncate_to(text: &str, bytes_max: usize) -> String {
    let mut end = text.len().min(bytes_max);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text[..end].to_owned()
}
