//! The options of `backup-policy set` and `update`.

use anyhow::Result;
use clap::{Arg, Args, builder::NonEmptyStringValueParser};
use client::v1;

use crate::{
    Session,
    exit::Exit,
    help::without_default,
    spec::{change_selector, place::replace_names, replace_selector, set},
    unit::parse_bandwidth,
    when,
};

/// A policy's selector, schedule and retention.
#[derive(Args, Clone, Debug)]
pub struct Policy {
    /// The name of the policy.
    pub(super) name: String,
    /// Apply the policy to the VMs of this project; `-` for all. Default: NOVACRON_PROJECT, or all.
    #[arg(short, long, value_name = "NAME")]
    project: Option<String>,
    /// Apply the policy to VMs with this label; repeat for VMs that have all of them. `KEY-` removes an old one.
    #[arg(short, long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// The store for the backups. A new policy needs this, --snapshots or --replica.
    #[arg(long, value_name = "STORE", value_parser = NonEmptyStringValueParser::new())]
    store: Option<String>,
    /// Take snapshots instead of backups. They are lost with the VM's disks.
    #[arg(long, conflicts_with_all = ["store", "copy_to", "skip_disks", "bandwidth", "test_every"])]
    snapshots: bool,
    /// Keep a replica on another host instead. With `--failover restart` a VM restarts from it when its host is lost,
    /// unless it is older than --max-age. The default interval is then 1m.
    #[arg(long, conflicts_with_all = ["store", "snapshots"])]
    replica: bool,
    /// The interval, such as 1h or 7d. Default: 1d.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Schedule")]
    every: Option<u32>,
    /// The times at which backups may begin, such as 22:00-06:00, "sat 2-5" or sun. Default: any time.
    #[arg(long, value_name = "FROM-UNTIL", help_heading = "Schedule")]
    hours: Option<String>,
    /// The time zone of --hours and of the days that are kept, such as Europe/Berlin. Default: UTC.
    #[arg(long, value_name = "ZONE", help_heading = "Schedule")]
    time_zone: Option<String>,
    #[command(flatten)]
    keep: Keep,
    /// Delete the backups of a deleted VM when its newest one has this age, such as 90d. Default: never.
    #[arg(long, value_name = "TIME", value_parser = keep_deleted, help_heading = "Retention", conflicts_with_all = ["snapshots", "replica"])]
    keep_deleted: Option<u32>,
    /// A second store, which gets a copy of each backup.
    #[arg(long, value_name = "STORE")]
    copy_to: Option<String>,
    /// Leave out this disk: `root`, `disk-0`, or the name of a volume; repeat for more. `none` for no disk.
    #[arg(long = "skip-disk", value_name = "NAME")]
    skip_disks: Vec<String>,
    /// The bandwidth limit of each backup per second: MiB, or with a unit as in 1G. Default: none.
    #[arg(long, value_name = "MIB", value_parser = parse_bandwidth)]
    bandwidth: Option<u32>,
    /// Fail if the guest agent cannot freeze the file systems.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    must_freeze: Option<bool>,
    /// Raise an alert when a VM's newest backup is older. Default: twice the interval, plus the time outside --hours.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Schedule")]
    max_age: Option<u32>,
    /// Boot each VM's newest backup as a test at this interval, such as 7d. Default: never.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Boot tests")]
    test_every: Option<u32>,
    /// The text on the serial console that proves a boot, for guests without an agent. Default: `login:`.
    #[arg(long, value_name = "TEXT", help_heading = "Boot tests")]
    test_console_text: Option<String>,
    /// The time from its start in which the guest of a test must respond. Default: 10m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Boot tests")]
    test_timeout: Option<u32>,
    /// Only check that the cluster would accept the policy.
    #[arg(long)]
    pub(super) dry_run: bool,
}

/// Adapts the options to `backup-policy update`, which needs none of them and cannot change a policy's kind.
pub(super) fn for_update(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "snapshots" | "replica" => option.hide(true),
        "project" => option.help("Apply the policy to the VMs of this project. `-` for all projects"),
        "labels" => option.help("Add a label that its VMs must have with `KEY=VALUE`, or remove one with `KEY-`; repeat for more"),
        _ => without_default(option),
    }
}

fn keep_deleted(text: &str) -> Result<u32, String> {
    if text == "never" { Ok(0) } else { when::seconds(text) }
}

/// The backups to keep, as restic counts them.
#[derive(Args, Clone, Copy, Debug)]
struct Keep {
    /// Keep the newest N.
    #[arg(long = "keep-last", value_name = "N", help_heading = "Retention")]
    last: Option<u32>,
    /// Keep the newest of each of the last N hours that have one.
    #[arg(long = "keep-hourly", value_name = "N", help_heading = "Retention")]
    hourly: Option<u32>,
    /// Keep the newest of each of the last N days that have one.
    #[arg(long = "keep-daily", value_name = "N", help_heading = "Retention")]
    daily: Option<u32>,
    /// Keep the newest of each of the last N weeks that have one.
    #[arg(long = "keep-weekly", value_name = "N", help_heading = "Retention")]
    weekly: Option<u32>,
    /// Keep the newest of each of the last N months that have one.
    #[arg(long = "keep-monthly", value_name = "N", help_heading = "Retention")]
    monthly: Option<u32>,
    /// Keep the newest of each of the last N years that have one.
    #[arg(long = "keep-yearly", value_name = "N", help_heading = "Retention")]
    yearly: Option<u32>,
}

impl Keep {
    /// Changes the counts that are given. Without any, an absent retention stays absent, for the default.
    fn apply_to(self, keep: &mut Option<v1::Retention>) {
        let given = [self.last, self.hourly, self.daily, self.weekly, self.monthly, self.yearly];
        if given.iter().any(Option::is_some) {
            let v1::Retention { last, hours, days, weeks, months, years } =
                keep.get_or_insert_default();
            let counts = [last, hours, days, weeks, months, years];
            counts.into_iter().zip(given).for_each(|(count, given)| set(count, given));
        }
    }
}

impl Policy {
    /// Returns the policy after `set`. Its labels replace the old ones. A policy that gets another kind keeps only its VMs
    /// and its pause.
    pub(super) fn into_policy(self, old: Option<v1::BackupPolicy>) -> Result<v1::BackupPolicy> {
        let (replica, every_seconds) = (self.replica, if self.replica { 60 } else { 86_400 });
        let new = v1::BackupPolicy { replica, every_seconds, ..Default::default() };
        let mut policy = match old {
            Some(old) if !self.changes_kind(&old) => old,
            Some(v1::BackupPolicy { project, labels, paused, .. }) => {
                v1::BackupPolicy { project, labels, paused, ..new }
            }
            None if self.store.is_none() && !self.snapshots && !self.replica => {
                let text = "a new policy needs --store, --snapshots or --replica";
                return Err(Exit::Usage(text.to_owned()).into());
            }
            None => v1::BackupPolicy { project: Session::project_of_new(), ..new },
        };

        replace_selector(&self.labels, &mut policy.labels)?;
        Ok(self.apply_to(policy))
    }

    const fn changes_kind(&self, old: &v1::BackupPolicy) -> bool {
        (self.replica && !old.replica)
            || (self.snapshots && (old.replica || !old.store.is_empty()))
            || (self.store.is_some() && old.store.is_empty())
    }

    /// Returns `old` with the options that are given.
    pub(super) fn into_update(self, mut old: v1::BackupPolicy) -> Result<v1::BackupPolicy> {
        if self.changes_kind(&old) {
            let text = "a policy makes either backups, snapshots or replicas; add another one with `backup-policy set`";
            return Err(Exit::Usage(text.to_owned()).into());
        }
        change_selector(&self.labels, &mut old.labels)?;
        Ok(self.apply_to(old))
    }

    fn apply_to(self, mut policy: v1::BackupPolicy) -> v1::BackupPolicy {
        set(&mut policy.project, self.project);
        set(&mut policy.store, self.store);
        set(&mut policy.copy_to, self.copy_to);
        set(&mut policy.every_seconds, self.every);
        set(&mut policy.hours, self.hours);
        set(&mut policy.time_zone, self.time_zone);
        self.keep.apply_to(&mut policy.keep);
        policy.skip_disks = replace_names(self.skip_disks, policy.skip_disks);
        set(&mut policy.bandwidth_mib_per_second, self.bandwidth);
        set(&mut policy.must_freeze, self.must_freeze);
        set(&mut policy.keep_deleted_seconds, self.keep_deleted);
        set(&mut policy.max_age_seconds, self.max_age);
        set(&mut policy.test_every_seconds, self.test_every);
        set(&mut policy.test_console_text, self.test_console_text);
        set(&mut policy.test_timeout_seconds, self.test_timeout);
        policy
    }
}
