//! The numbers in docs/reference/limits.md are rendered from constants and settings. The text around them is written by hand.

use std::collections::BTreeSet;

use domain::{limit, setting::Key};

use super::{check, path};

/// Internal timing and batching constants, which the page omits.
const INTERNAL: [&str; 17] = [
    "ALERT_EVALUATION_INTERVAL_MS",
    "ALERT_UNNOTIFIED_RETENTION_MS",
    "CANARY_TIMEOUT_MS",
    "CLOCK_SKEW_STEP_MS",
    "CONDITION_TTL_MS",
    "EVACUATION_RETRY_MS",
    "HOST_INSPECTION_MS",
    "HOST_READINGS_MAX",
    "NOTIFICATION_ALERTS_MAX",
    "NOTIFICATION_RETRY_MS",
    "PLAN_RELATED_VMS_MAX",
    "PRIORITY_MAX",
    "PRIORITY_POINT_MS",
    "SNAPSHOT_RETRY_MS",
    "SESSION_RENEW_INTERVAL_MS",
    "SCALE_UP_WAIT_MS",
    "SCALE_DOWN_INTERVAL_MS",
];

/// The label and the limit of each row of the page.
fn rows() -> Vec<(&'static str, String)> {
    vec![
        ("VMs", format_count(limit::VMS_MAX)),
        ("volumes", format_count(limit::VOLUMES_MAX)),
        ("snapshots", format_count(limit::SNAPSHOTS_MAX)),
        ("hosts", format_count(limit::HOSTS_MAX)),
        ("nodes", format_count(limit::NODES_MAX)),
        ("images", format_count(limit::IMAGES_MAX)),
        ("nodes that keep a copy of an image", format_count(limit::IMAGE_COPIES)),
        ("projects", format_count(limit::PROJECTS_MAX)),
        ("credentials", format_count(limit::CREDENTIALS_MAX)),
        (
            "each limit that has a [share](#shares-of-projects), for one project's users",
            format!("{} % of each", limit::PROJECT_SHARE_PERCENT),
        ),
        ("size of a secret", format_size(limit::SECRET_BYTES_MAX)),
        (
            "browsers signed in with one credential",
            format_count(limit::SESSIONS_PER_CREDENTIAL_MAX),
        ),
        ("time until an unused session ends", format_time(limit::SESSION_IDLE_MS)),
        ("time to sign in with a code", format_time(limit::SESSION_CODE_TTL_MS)),
        ("time to accept an invitation", format_time(limit::INVITATION_TTL_MS)),
        ("issuers", format_count(limit::ISSUERS_MAX)),
        ("members, people and groups with a role", format_count(limit::MEMBERS_MAX)),
        ("time that people are signed in", format_time(limit::LOGIN_TTL_MS)),
        ("sign-ins of one person that are remembered", format_count(limit::LOGINS_PER_USER_MAX)),
        ("time that an ended sign-in is remembered", format_time(limit::LOGIN_RETENTION_MS)),
        ("time of emergency access", format_time(limit::EMERGENCY_TTL_MS)),
        (
            "receivers of alerts, besides those in `cluster.toml`",
            format_count(limit::RECEIVERS_MAX),
        ),
        ("mail addresses of a receiver", format_count(limit::RECIPIENTS_MAX)),
        ("pools, besides those in `cluster.toml`", format_count(limit::POOLS_MAX)),
        ("location of a pool", format_size(limit::POOL_LOCATION_BYTES_MAX)),
        ("CA certificates of a receiver", format_size(limit::RECEIVER_CA_BYTES_MAX)),
        ("join tokens", format_count(limit::TOKENS_MAX)),
        ("migration policies", format_count(limit::MIGRATION_POLICIES_MAX)),
        ("rows in one change", format_count(limit::BATCH_MAX)),
        ("size of one change", format_size(limit::COMMAND_BYTES_MAX)),
        ("remembered requests", format_count(limit::REQUESTS_MAX)),
        ("time a request is remembered", format_time(limit::REQUEST_WINDOW_MS)),
        ("events kept for watches and `event list`", format_count(limit::EVENTS_MAX)),
        ("their size", format_size(limit::EVENT_BYTES_MAX)),
        ("time that new events are kept beyond that size", format_time(limit::EVENT_GRACE_MS)),
        ("their size including those", format_size(limit::EVENT_BURST_BYTES_MAX)),
        // Networks.
        ("networks", format_count(limit::NETWORKS_MAX)),
        ("IPv4 prefixes to which a network grows", format_count(limit::NETWORK_PREFIXES_MAX)),
        ("routed prefixes of a network", format_count(limit::ROUTED_PREFIXES_MAX)),
        ("networks joined to one network", format_count(limit::JOINED_NETWORKS_MAX)),
        (
            "addresses in prefixes that one project's users choose",
            format_count(limit::PROJECT_IPV4_ADDRESSES_MAX),
        ),
        ("allowed addresses and prefixes of a NIC", format_count(limit::ALLOWED_PREFIXES_MAX)),
        ("bandwidth limit of a NIC", format!("{} Mbit/s", format_count(limit::BANDWIDTH_MBIT_MAX))),
        (
            "bandwidth that nftables can enforce",
            format!("{} Mbit/s", format_count(limit::NFTABLES_MBIT_MAX)),
        ),
        (
            "rate limits of a VM's disks",
            format!(
                "{} IOPS and {} MiB/s",
                format_count(limit::DISK_IOPS_MAX),
                format_count(limit::DISK_MIB_S_MAX)
            ),
        ),
        ("firewalls", format_count(limit::FIREWALLS_MAX)),
        ("port ranges of a firewall, and its prefixes", format_count(limit::FIREWALL_ITEMS_MAX)),
        ("published ports", format_count(limit::PUBLISHED_PORTS_MAX)),
        ("published ports of a VM", format_count(limit::VM_PUBLISHED_PORTS_MAX)),
        ("external addresses", format_count(limit::EXTERNAL_ADDRESSES_MAX)),
        ("address pools", format_count(limit::ADDRESS_POOLS_MAX)),
        ("addresses, prefixes and ports that a host reports", format_count(limit::LINK_ITEMS_MAX)),
        (
            "earlier hosts that forward a migrated guest's connections",
            format_count(limit::EARLIER_HOSTS_MAX),
        ),
        // VM groups.
        ("VM groups", format_count(limit::VM_GROUPS_MAX)),
        ("desired count of a group", format_count(limit::GROUP_VMS_MAX)),
        ("grace time and drain time", seconds(limit::GROUP_WAIT_S_MAX)),
        ("posted load, and load of a target", format_count(limit::LOAD_MAX)),
        ("periods of a schedule", format_count(limit::SCHEDULE_WINDOWS_MAX)),
        ("failed VMs of a new template", format_count(limit::TEMPLATE_FAILURES_MAX)),
        (
            "trial of a template after its rollout or last failure",
            format_time(limit::TEMPLATE_TRIAL_MS),
        ),
        ("first failed VM of a template is kept", format_time(limit::FAILED_MEMBER_RETENTION_MS)),
        // Operations.
        ("unfinished operations", format_count(limit::OPERATIONS_OPEN_MAX)),
        ("finished operations that are kept", format_count(limit::OPERATIONS_KEPT_MAX)),
        ("time for an operation", format_setting(Key::OperationDeadlineMs)),
        ("transient failures of an operation", format_setting(Key::OperationRetries)),
        ("VM operations that run at once", format_setting(Key::VmOperationsWorkers)),
        ("VM operations when many wait", format_setting(Key::VmOperationsWorkersMax)),
        ("VM operations that wait", format_setting(Key::VmOperationsQueuedMax)),
        ("probes that wait", format_setting(Key::ProbesQueuedMax)),
        ("time for a probe", format_setting(Key::ProbeDeadlineMs)),
        ("time for a drain or a restore", format_setting(Key::DrainDeadlineMs)),
        // Migrations.
        ("migrations that run at once", format_setting(Key::MigrationsWorkers)),
        ("migrations when many wait", format_setting(Key::MigrationsWorkersMax)),
        ("migrations to and from one host", format_setting(Key::MigrationsPerHost)),
        ("migrations that wait", format_setting(Key::MigrationsQueuedMax)),
        ("time for a migration", format_setting(Key::MigrationDeadlineMs)),
        ("more time for each GiB", format_setting(Key::MigrationDeadlineMsPerGib)),
        ("downtime that can be allowed", format_time(limit::DOWNTIME_MS_MAX)),
        (
            "passes without progress that a policy can allow",
            format_count(limit::MIGRATION_ROUNDS_MAX),
        ),
        ("connections for one guest's memory", format_count(limit::MIGRATION_CONNECTIONS_MAX)),
        // Locks.
        ("locks that are held", format_count(limit::LOCKS_MAX)),
        ("callers that wait for one lock", format_count(limit::LOCK_WAITERS_MAX)),
        (
            "time from a grant or renewal",
            range(format_time(limit::LOCK_TTL_MS_MIN), format_time(limit::LOCK_TTL_MS_MAX)),
        ),
        ("time to wait for a lock", format_time(limit::LOCK_WAIT_MS_MAX)),
        ("name of an owner", format_size(limit::LOCK_OWNER_BYTES_MAX)),
        // Alerts.
        ("alert rules", format_count(limit::ALERT_RULES_MAX)),
        ("alerts", format_count(limit::ALERTS_MAX)),
        ("alerts of one rule", format_count(limit::ALERTS_PER_RULE_MAX)),
        ("silences", format_count(limit::SILENCES_MAX)),
        ("time of a silence", format_time(limit::SILENCE_MS_MAX)),
        ("time until an alert fires", format_time(limit::ALERT_FOR_MS_MAX)),
        (
            "period of a rule with `--rises`",
            range(format_time(limit::ALERT_WITHIN_MS_MIN), format_time(limit::ALERT_WITHIN_MS_MAX)),
        ),
        ("time a resolved alert is kept", format_time(limit::ALERT_RETENTION_MS)),
        ("summary of a rule, reason of a silence", format_size(limit::ALERT_SUMMARY_BYTES_MAX)),
        // A VM.
        ("virtual CPUs", range(format_count(1), format_count(limit::VCPUS_MAX))),
        ("memory", range(mib(limit::MEMORY_MIB_MIN), mib(limit::MEMORY_MIB_MAX))),
        ("a disk", range(mib(1), mib(limit::DISK_MIB_MAX))),
        ("additional disks", format_count(limit::DISKS_MAX)),
        ("volumes of a VM", format_count(limit::VOLUMES_PER_VM_MAX)),
        ("volumes that a host copies at a time", format_count(limit::COPIES_PER_HOST_MAX)),
        ("snapshots of a VM", format_count(limit::SNAPSHOTS_PER_VM_MAX)),
        (
            "time that a rollback keeps what it replaces",
            format_time(limit::REPLACED_DISKS_RETENTION_MS),
        ),
        ("CD drives", format_count(limit::CDROMS_MAX)),
        ("devices", format_count(limit::DEVICES_MAX)),
        ("kinds of devices, also of a host", format_count(limit::DEVICE_KINDS_MAX)),
        ("answer file", format_size(limit::UNATTEND_BYTES_MAX)),
        ("network cards", format_count(limit::NICS_MAX)),
        ("labels", format_count(limit::LABELS_MAX)),
        ("a label's value", format_size(limit::LABEL_VALUE_BYTES_MAX)),
        ("cloud-init user data", format_size(limit::USER_DATA_BYTES_MAX)),
        ("cloud-init network configuration", format_size(limit::NETWORK_CONFIG_BYTES_MAX)),
        ("description of a VM, a host or a project", format_size(limit::DESCRIPTION_BYTES_MAX)),
        ("VMs that `--prefer-apart-from` counts", format_count(limit::PREFER_APART_VMS_MAX)),
        ("name of a CPU model", format_size(limit::CPU_MODEL_BYTES_MAX)),
        ("addition to the kernel command line", format_size(limit::CMDLINE_BYTES_MAX)),
        ("VMs in `failover_after`", format_count(limit::FAILOVER_AFTER_MAX)),
        ("delay of a guest's start", format_time(u64::from(limit::START_DELAY_S_MAX) * 1_000)),
        ("wait for an earlier VM that is stopped", format_time(limit::START_TOGETHER_MS)),
        ("wait for an earlier VM that does not come up", format_time(limit::START_ORDER_WAIT_MS)),
        ("pause before a crashed guest is restarted", format_time(limit::RESTART_DELAY_MS_MAX)),
        ("running time that resets the pause", format_time(limit::RESTART_BACKOFF_RESET_MS)),
        ("time to shut down", format_setting(Key::StopGraceMs)),
        ("the same for Windows", format_setting(Key::WindowsStopGraceMs)),
        // Backups.
        ("stores", format_count(limit::BACKUP_STORES_MAX)),
        ("backup policies", format_count(limit::BACKUP_POLICIES_MAX)),
        ("backups", format_count(limit::BACKUPS_MAX)),
        ("backups of a VM that a policy keeps", format_count(limit::BACKUPS_KEPT_MAX)),
        ("backups of a VM that no policy made", format_count(limit::MANUAL_BACKUPS_PER_VM_MAX)),
        ("snapshots of a VM that a policy keeps", format_count(limit::SCHEDULED_SNAPSHOTS_MAX)),
        (
            "snapshots of a VM for policies and backups",
            format_count(limit::AUTOMATIC_SNAPSHOTS_MAX),
        ),
        (
            "interval of a backup policy",
            range(seconds(limit::BACKUP_INTERVAL_S_MIN), seconds(limit::BACKUP_INTERVAL_S_MAX)),
        ),
        ("backups that a host uploads at a time", format_count(limit::UPLOADS_PER_HOST_MAX)),
        ("backups that a host restores at a time", format_count(limit::RESTORES_PER_HOST_MAX)),
        ("VMs in a recovery or a rehearsal", format_count(limit::RECOVERY_VMS_MAX)),
        ("time for a recovery or a rehearsal", seconds(limit::RECOVERY_S_MAX)),
        ("unfinished restores", format_count(limit::RESTORES_MAX)),
        ("VMs in the standby of a project", format_count(limit::STANDBY_VMS_MAX)),
        ("reports that a standby keeps", format_count(limit::STANDBY_RUNS_MAX)),
        ("shortest RPO of a standby", seconds(limit::RPO_S_MIN)),
        ("longest RPO or RTO of a standby", seconds(limit::OBJECTIVE_S_MAX)),
        (
            "site lease of a standby with a witness",
            range(seconds(limit::SITE_LEASE_S_MIN), seconds(limit::SITE_LEASE_S_MAX)),
        ),
        ("unfinished migrations to and from clouds", format_count(limit::CLOUD_MIGRATIONS_MAX)),
        (
            "longest wait for the cut-over of such a migration",
            format_time(limit::CUT_OVER_WAIT_MS_MAX),
        ),
        ("time that a passive copy is kept", seconds(limit::KEEP_S_MAX)),
        ("boot tests at a time", format_count(limit::BOOT_TESTS_MAX)),
        ("time for a guest to respond in a boot test", seconds(limit::BOOT_TEST_S_MAX)),
        ("time that a deleted VM is kept", format_time(limit::DELETED_VM_RETENTION_MS)),
        ("deleted VMs that are kept", format_count(limit::DELETED_VMS_MAX)),
        ("deleted VMs of one project", format_count(limit::DELETED_VMS_PER_PROJECT_MAX)),
        ("deleted volumes that are kept", format_count(limit::DELETED_VOLUMES_MAX)),
        ("deleted volumes of one project", format_count(limit::DELETED_VOLUMES_PER_PROJECT_MAX)),
        (
            "free space below which deleted VMs are purged",
            format!("{} %", limit::DELETED_VMS_FREE_PERCENT_MIN),
        ),
        // Rented machines.
        ("providers", format_count(limit::PROVIDERS_MAX)),
        ("regions of all providers", format_count(limit::REGIONS_MAX)),
        ("machine types of a region", format_count(limit::OFFERS_MAX)),
        ("images with a name of their own in a region", format_count(limit::MAPPED_IMAGES_MAX)),
        (
            "correction of a provider's list prices",
            format!("{} to {} %", limit::PRICE_PERCENT_MIN, limit::PRICE_PERCENT_MAX),
        ),
        (
            "price of a US dollar in the cluster's currency",
            format_count(limit::DOLLAR_MICROS_MAX / 1_000_000),
        ),
        (
            "name of an account, region, zone, machine type or image there",
            format_size(limit::EXTERNAL_NAME_BYTES_MAX),
        ),
        ("options of a provider", format_size(limit::PROVIDER_OPTIONS_BYTES_MAX)),
        (
            "slowest upload of an image",
            format!("{}/s on average", format_size(limit::UPLOAD_BYTES_PER_S_MIN)),
        ),
        (
            "pause after a cloud has run out of a machine type",
            range(format_time(limit::TYPE_BACKOFF_MS_MIN), format_time(limit::TYPE_BACKOFF_MS_MAX)),
        ),
        (
            "pause after a quota at a cloud, or a zone's addresses, are used up",
            range(
                format_time(limit::QUOTA_BACKOFF_MS_MIN),
                format_time(limit::QUOTA_BACKOFF_MS_MAX),
            ),
        ),
        // Costs and places.
        ("months whose bills are kept", format_count(limit::BILL_MONTHS)),
        ("bills", format_count(limit::BILLS_MAX)),
        ("values of a project's cost label in a month", format_count(limit::COST_LABEL_VALUES_MAX)),
        (
            "price of a kWh, an address, or a GiB of disk or egress",
            dollars(limit::UNIT_PRICE_DOLLARS_MAX),
        ),
        ("purchase price of a host", dollars(limit::PURCHASE_DOLLARS_MAX)),
        ("monthly amount of a host", dollars(limit::HOST_MONTHLY_DOLLARS_MAX)),
        ("years over which a host is written off", format_count(limit::WRITE_OFF_YEARS_MAX)),
        ("power draw of a host", format!("{} W", format_count(limit::HOST_WATTS_MAX))),
        ("time until a VM expires", format_time(limit::EXPIRY_MS_MAX)),
        ("time to release the machine of an expired VM", format_time(limit::RELEASE_GRACE_MS)),
        ("territories", format_count(limit::TERRITORIES_MAX)),
        ("locations", format_count(limit::LOCATIONS_MAX)),
        ("countries, agreements or locations that a VM names", format_count(limit::DEMANDS_MAX)),
        ("a round trip", format_time(limit::ROUND_TRIP_MS_MAX)),
        // Texts.
        ("problems in one error", format_count(limit::VIOLATIONS_MAX)),
        ("a problem's field, and its description", format_size(limit::VIOLATION_BYTES_MAX)),
        ("other free text", format_size(limit::TEXT_BYTES_MAX)),
        // The API.
        ("open streams of changes on one node", format_count(limit::CHANGE_STREAMS_MAX)),
        ("open watches on one node", format_count(limit::WATCHES_MAX)),
        ("uploads to one node at once", format_count(limit::UPLOADS_MAX)),
        (
            "of each of these three, with the credentials of one project",
            format!("1/{}", limit::NODE_SHARES),
        ),
        // Nodes and hosts.
        ("changes in one plan", format_count(limit::ADVICE_PROPOSED_MAX)),
        ("advice that is kept", format_count(limit::ADVICE_MAX)),
        ("time for which ended or dismissed advice is kept", format_time(limit::ADVICE_KEPT_MS)),
        ("changes that are applied at once", format_count(limit::ADVICE_RUNNING_MAX)),
        (
            "automatic and scheduled changes at once in a project",
            format_count(limit::ADVICE_PARALLEL_MAX),
        ),
        ("undone changes in a project", format_count(limit::ADVICE_UNDONE_MAX)),
        ("wait of a change for its first step", format_time(limit::ADVICE_WAIT_MS)),
        (
            "wait for a host to become empty, or for a short VM's old size",
            format_time(limit::ADVICE_LONG_WAIT_MS),
        ),
        ("time without advice after a change", format_time(limit::ADVICE_REST_MS)),
        ("rest of a VM after balancing has moved it", format_time(limit::REBALANCE_REST_MS)),
        ("days of usage before a VM is made smaller", format_count(limit::NEEDS_DAYS_MIN)),
        ("reason of advice", format_size(limit::ADVICE_TEXT_BYTES_MAX)),
        ("duration of a saving", format_time(limit::SAVING_MS)),
        ("ended savings", format_count(limit::SAVINGS_ENDED_MAX)),
        ("commitments", format_count(limit::COMMITMENTS_MAX)),
        ("vCPUs of a commitment", format_count(limit::COMMITMENT_VCPUS_MAX)),
        ("years until a commitment ends", format_count(limit::COMMITMENT_YEARS_MAX)),
        ("voters", format_setting(Key::VotersMax)),
        ("usage of a node's data disk", format_setting(Key::DiskFullPercent)),
        ("a host's lease", format_setting(Key::HostLeaseTtlMs)),
        ("absence that a node can announce", format_time(limit::ABSENCE_MS_MAX)),
        ("time until a host is fenced", format_setting(Key::FencingAfterMs)),
        ("time until a far host is fenced", format_setting(Key::FarFencingAfterMs)),
        ("time for a rented host to become ready", format_setting(Key::RentedHostSetupMs)),
        ("time until an empty rented host is returned", format_setting(Key::RentedHostIdleMs)),
        ("time for a sleeping host to wake", format_setting(Key::HostWakeMs)),
        ("VMs that fail over at once", format_setting(Key::FailoversParallel)),
        ("storage pools of a host", format_count(limit::HOST_POOLS_MAX)),
        ("bridges that a host reports", format_count(limit::HOST_BRIDGES_MAX)),
        ("vCPUs booked on a host, of its CPUs", format_setting(Key::CpuOvercommitPercent)),
        ("disk space booked in a storage pool", format_setting(Key::PoolOvercommitPercent)),
        ("CPU models of a host", format_count(limit::HOST_CPUS_MAX)),
        ("CPU features of a host", format_count(limit::HOST_CPU_FEATURES_MAX)),
        ("IP addresses of a guest", format_count(limit::ADDRESSES_MAX)),
        ("a call to a driver", format_time(limit::DRIVER_CALL_MS_MAX)),
        ("clock difference between leader and most nodes", format_time(limit::CLOCK_SKEW_MS_MAX)),
    ]
}

#[test]
fn limits_are_documented() {
    let mut page = std::fs::read_to_string(path("reference/limits.md")).unwrap();
    for (what, bound) in rows() {
        let row = format!("\n| {what} | ");
        let (before, rest) = page.split_once(&row).unwrap_or_else(|| panic!("no row: {what}"));
        let (_, after) = rest.split_once(" |").unwrap();
        page = format!("{before}{row}{bound} |{after}");
    }
    check("reference/limits.md", &page);

    // Every constant of limit.rs must be named somewhere in this file's source.
    let is_separator = |letter: char| !letter.is_alphanumeric() && letter != '_';
    let mentioned: BTreeSet<&str> = include_str!("limits.rs").split(is_separator).collect();
    let source = concat!(
        include_str!("../../../../domain/src/values/limit.rs"),
        include_str!("../../../../domain/src/values/limit/advice.rs")
    );
    let constants = source.lines().filter_map(|line| line.strip_prefix("pub const "));
    for constant in constants.filter_map(|line| line.split(':').next()) {
        assert!(mentioned.contains(constant), "{constant} needs a row here, or is one of INTERNAL");
    }
    assert!(
        INTERNAL.iter().all(|name| source.contains(name)),
        "a constant in INTERNAL no longer exists"
    );
}

/// A new limit of the cluster needs a share for each project, or a reason in the page why it has none.
#[test]
fn every_limit_of_the_cluster_has_a_share_or_a_reason() {
    let page = std::fs::read_to_string(path("reference/limits.md")).unwrap();
    let section =
        page.split("## Shares of projects").nth(1).unwrap().split("\n## ").next().unwrap();
    let (shared, unshared) = section.split_once("The others have none").unwrap();
    let sources = std::process::Command::new("grep")
        .args(["-rhzoP", CHECKS])
        .arg(path("../domain/src"))
        .output();
    let checks = String::from_utf8(sources.unwrap().stdout).unwrap();
    let checks: Vec<_> = checks.split_terminator('\0').collect();
    assert!(checks.len() > 25, "{checks:?}");
    for check in checks {
        let what = check.rsplit('"').nth(1).unwrap();
        let has_share = shared.contains(what);
        assert!(has_share || check.starts_with("ensure") && unshared.contains(what), "{check}");
    }
}

/// The calls that check a limit of the cluster, up to the plural that names it.
const CHECKS: &str = r#"(ensure_below_limit|check_row_limit::<\w+>|check_count)\([^";{]*"[^"]+""#;

fn format_count(number: impl TryInto<u64>) -> String {
    let number = number.try_into().ok().unwrap();
    match number {
        0..1_000 => number.to_string(),
        _ => format!("{},{:03}", format_count(number / 1_000), number % 1_000),
    }
}

/// Formats a number in the largest unit that divides it.
fn in_largest_unit(number: u64, units: &[(u64, &str)]) -> String {
    let unit = units.iter().find(|(unit, _)| number >= *unit && number.is_multiple_of(*unit));
    let (unit, name) = unit.unwrap_or(&(1, ""));
    let plural = if *name == "day" && number > *unit { "s" } else { "" };
    format!("{} {name}{plural}", format_count(number / unit))
}

fn format_time(ms: impl TryInto<u64>) -> String {
    const UNITS: [(u64, &str); 5] =
        [(86_400_000, "day"), (3_600_000, "h"), (60_000, "min"), (1_000, "s"), (1, "ms")];
    match ms.try_into().ok().unwrap() {
        0 => "0".to_owned(),
        ms => in_largest_unit(ms, &UNITS),
    }
}

fn seconds(seconds: u32) -> String {
    format_time(u64::from(seconds) * 1_000)
}

fn format_size(bytes: impl TryInto<u64>) -> String {
    const UNITS: [(u64, &str); 5] =
        [(1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")];
    in_largest_unit(bytes.try_into().ok().unwrap(), &UNITS)
}

fn dollars(amount: u64) -> String {
    format!("{} US dollars", format_count(amount))
}

fn mib(mib: u32) -> String {
    format_size(u64::from(mib) << 20)
}

fn range(min: String, max: String) -> String {
    format!("{min} to {max}")
}

/// Formats a setting's default, name and bounds.
fn format_setting(key: Key) -> String {
    let setting = key.definition();
    let value = |value: u64| match setting.name {
        name if name.contains("-ms") => format_time(value),
        name if name.ends_with("-percent") => format!("{value} %"),
        _ => format_count(value),
    };
    let (default, min, max) = (value(setting.default), value(setting.min), value(setting.max));
    format!("{default}; `{}`, {min} to {max}", setting.name)
}
