//! Policies for backups and scheduled snapshots.

use anyhow::Result;
use clap::{Args, Subcommand, builder::NonEmptyStringValueParser};
use client::v1::{self, backup_policies_client::BackupPoliciesClient};
use domain::backup_policy::Retention;
use serde_json::Value;
use tonic::Code;

use crate::{
    Session, all_pages, call,
    confirm::Confirm,
    output::{Column, at, column, labels, list, number, wide, yes_no},
    protocol,
    spec::read_labels,
    unit::parse_bandwidth,
    when,
};

/// Subcommands for backup policies.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create or replace a policy. Options that are not given get their defaults.
    ///
    /// Without a --keep option it keeps 7 daily, 4 weekly and 6 monthly backups, or the last 7 snapshots. That also
    /// applies to those that the policy has already made.
    #[command(after_help = "Examples:
  novacron backup-policy set nightly --store nas --hours 22:00-06:00 --time-zone Europe/Berlin --test-every 7d
  novacron backup-policy set gold -l tier=gold --store nas --copy-to offsite --every 1h --keep-hourly 24 --keep-daily 30
  novacron backup-policy set hourly -p shop --snapshots --every 1h --keep-last 12
  novacron backup-policy set mirror -l tier=gold --replica --every 1m --max-age 5m")]
    Set(Box<Policy>),
    /// Show one policy.
    #[command(visible_alias = "show")]
    Get {
        /// The name of the policy.
        name: String,
    },
    /// List policies.
    ///
    /// A VM has at most one policy each for backups, snapshots and a replica. If several match, the one with the most
    /// labels applies, then one with a project, then the first in the list.
    #[command(visible_alias = "ls")]
    List,
    /// Delete a policy. Its backups and snapshots stay until you delete them. Its replicas are removed.
    #[command(visible_alias = "rm")]
    Delete {
        /// The name of the policy.
        name: String,
    },
}

/// A policy's selector, schedule and retention.
#[derive(Args, Clone, Debug)]
pub struct Policy {
    /// The name of the policy.
    name: String,
    /// Apply the policy to the VMs of this project. Default: all projects.
    #[arg(short, long, value_name = "NAME")]
    project: Option<String>,
    /// Apply the policy to VMs with this label; repeat for VMs that have all of them.
    #[arg(short, long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// The store for the backups.
    #[arg(long, value_name = "STORE", required_unless_present_any = ["snapshots", "replica"], value_parser = NonEmptyStringValueParser::new())]
    store: Option<String>,
    /// Take snapshots instead of backups. They are lost with the VM's disks.
    #[arg(long, conflicts_with_all = ["store", "copy_to", "skip_disks", "bandwidth", "test_every"])]
    snapshots: bool,
    /// Keep a replica on another host instead. With `--failover restart` a VM restarts from it when its host is lost,
    /// unless it is older than --max-age. The default interval is then 1m.
    #[arg(long, conflicts_with_all = ["store", "snapshots"])]
    replica: bool,
    /// The interval, such as 1h or 7d.
    #[arg(long, value_name = "TIME", default_value = "1d", default_value_if("replica", "true", "1m"), value_parser = when::seconds, help_heading = "Schedule")]
    every: u32,
    /// The time of day in which backups may begin, such as 22:00-06:00. Default: any time.
    #[arg(long, value_name = "FROM-UNTIL", help_heading = "Schedule")]
    hours: Option<String>,
    /// The time zone of --hours and of the days that are kept, such as Europe/Berlin. Default: UTC.
    #[arg(long, value_name = "ZONE", help_heading = "Schedule")]
    time_zone: Option<String>,
    #[command(flatten)]
    keep: Keep,
    /// A second store, which gets a copy of each backup.
    #[arg(long, value_name = "STORE")]
    copy_to: Option<String>,
    /// Leave out this disk: `root`, `disk-0`, or the name of a volume; repeat for more.
    #[arg(long = "skip-disk", value_name = "NAME")]
    skip_disks: Vec<String>,
    /// The bandwidth limit of each backup per second: MiB, or with a unit as in 1G. Default: none.
    #[arg(long, value_name = "MIB", value_parser = parse_bandwidth)]
    bandwidth: Option<u32>,
    /// Fail if the guest agent cannot freeze the file systems.
    #[arg(long)]
    must_freeze: bool,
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
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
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
    /// Returns `None` if no option is given, for the default.
    fn retention(self) -> Option<v1::Retention> {
        let given = [self.last, self.hourly, self.daily, self.weekly, self.monthly, self.yearly];
        let [last, hours, days, weeks, months, years] = given.map(Option::unwrap_or_default);
        let retention = v1::Retention { last, hours, days, weeks, months, years };
        given.iter().any(Option::is_some).then_some(retention)
    }
}

/// The counts of a retention: each one's field in the API, and its option without `--keep-`.
const PERIODS: [(&str, &str); 6] = [
    ("last", "last"),
    ("hours", "hourly"),
    ("days", "daily"),
    ("weeks", "weekly"),
    ("months", "monthly"),
    ("years", "yearly"),
];

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("PROJECT", |row| at(row, "project")),
    column("LABELS", labels),
    column("VMS", |row| number(row, "vms")),
    column("TO", |row| match (at(row, "store").as_str(), at(row, "copyTo").as_str()) {
        _ if row["replica"] == true => "(replica)".to_owned(),
        ("-", _) => "(snapshots)".to_owned(),
        (store, "-") => store.to_owned(),
        (store, second) => format!("{store},{second}"),
    }),
    column("EVERY", |row| duration(row, "everySeconds")),
    column("HOURS", |row| at(row, "hours")),
    column("KEEP", |row| {
        let counts = PERIODS.map(|(field, option)| (number(&row["keep"], field), option));
        let used = counts.iter().filter(|(count, _)| count != "0");
        used.map(|(count, option)| format!("{count} {option}")).collect::<Vec<_>>().join(", ")
    }),
    column("TEST", |row| duration(row, "testEverySeconds")),
    wide("TIME ZONE", |row| at(row, "timeZone")),
    wide("MAX AGE", |row| duration(row, "maxAgeSeconds")),
    wide("SKIPPED DISKS", |row| list(row, "skipDisks")),
    wide("BANDWIDTH", |row| match number(row, "bandwidthMibPerSecond").as_str() {
        "0" => "all".to_owned(),
        mib => format!("{mib} MiB/s"),
    }),
    wide("MUST FREEZE", |row| yes_no(row, "mustFreeze")),
    wide("TEST TEXT", |row| at(row, "testConsoleText")),
    wide("TEST TIMEOUT", |row| duration(row, "testTimeoutSeconds")),
];

fn duration(row: &Value, field: &str) -> String {
    at(row, field).parse().map_or_else(|_| "-".to_owned(), when::format_seconds)
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    session.ensure_protocol("`backup-policy`", protocol::BACKUPS).await?;
    match verb {
        Verb::Set(policy) => set(session, *policy).await,
        Verb::Get { name } => session.output.row(&get(session, name).await?, COLUMNS),
        Verb::List => {
            let request = v1::ListBackupPoliciesRequest::default();
            let (rows, _) = all_pages!(
                session,
                BackupPoliciesClient,
                list_backup_policies,
                request,
                backup_policies
            );
            session.output.rows(&rows, COLUMNS)
        }
        Verb::Delete { name } => {
            let what = format!("backup policy {name} deleted");
            let mutation = session.client.new_mutation().await?;
            let request = v1::DeleteBackupPolicyRequest { mutation, backup_policy: name };
            let outcome =
                call!(session, BackupPoliciesClient, delete_backup_policy, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

async fn get(session: &Session, name: String) -> Result<v1::BackupPolicy, client::Error> {
    let request = v1::GetBackupPolicyRequest { backup_policy: name, freshness: None };
    call!(session, BackupPoliciesClient, get_backup_policy, request).await
}

async fn set(session: &Session, options: Policy) -> Result<()> {
    let (name, dry_run, confirm) = (options.name.clone(), options.dry_run, options.confirm);
    let policy = options.into_policy()?;
    let warning = match get(session, name.clone()).await {
        Ok(old) => loss_warning(&old, &policy),
        Err(error) if error.code() == Some(Code::NotFound) => None,
        Err(error) => return Err(error.into()),
    };
    match warning {
        Some(warning) if dry_run => eprintln!("warning: {warning}"),
        Some(warning) => confirm.warn(&warning).await?,
        None => {}
    }
    let request = v1::SetBackupPolicyRequest {
        mutation: session.mutation(dry_run).await?,
        backup_policy: name.clone(),
        policy: Some(policy),
    };
    let outcome = call!(session, BackupPoliciesClient, set_backup_policy, request).await?;
    if dry_run {
        return session.report(&format!("backup policy {name} would be accepted"), outcome);
    }
    session.finish(&format!("backup policy {name} set"), Some(outcome)).await?;
    // A mistyped label would otherwise go unnoticed until a backup is needed.
    session.hint(&match get(session, name).await?.vms {
        0 => "it applies to no VM yet".to_owned(),
        1 => "it applies to 1 VM".to_owned(),
        vms => format!("it applies to {vms} VMs"),
    });
    Ok(())
}

/// Returns a policy's counts in the order of [`PERIODS`].
fn counts(policy: &v1::BackupPolicy) -> [u32; 6] {
    if let Some(v1::Retention { last, hours, days, weeks, months, years }) = policy.keep {
        return [last, hours, days, weeks, months, years];
    }
    let Retention { last, hours, days, weeks, months, years } =
        if policy.store.is_empty() { Retention::SNAPSHOTS } else { Retention::BACKUPS };
    [last, hours, days, weeks, months, years].map(u32::from)
}

/// Describes the counts that the new policy lowers, if there are any.
fn loss_warning(old: &v1::BackupPolicy, new: &v1::BackupPolicy) -> Option<String> {
    if old.replica || new.replica {
        return (!new.replica)
            .then(|| format!("the replicas of policy {} will be removed", old.name));
    }
    let pairs = counts(old).into_iter().zip(counts(new)).zip(PERIODS);
    let lower: Vec<String> = pairs
        .filter(|((before, after), _)| after < before)
        .map(|((before, after), (_, option))| {
            format!("--keep-{option} {after} instead of {before}")
        })
        .collect();
    let what = if old.store.is_empty() { "snapshots" } else { "backups" };
    (!lower.is_empty()).then(|| {
        format!(
            "policy {} will keep less, and delete the {what} that it no longer keeps: {}",
            old.name,
            lower.join(", ")
        )
    })
}

impl Policy {
    fn into_policy(self) -> Result<v1::BackupPolicy> {
        let mut policy = v1::BackupPolicy {
            project: self.project.unwrap_or_default(),
            store: self.store.filter(|_| !self.snapshots).unwrap_or_default(),
            copy_to: self.copy_to.unwrap_or_default(),
            replica: self.replica,
            every_seconds: self.every,
            hours: self.hours.unwrap_or_default(),
            time_zone: self.time_zone.unwrap_or_default(),
            keep: self.keep.retention(),
            skip_disks: self.skip_disks,
            bandwidth_mib_per_second: self.bandwidth.unwrap_or_default(),
            must_freeze: self.must_freeze,
            max_age_seconds: self.max_age.unwrap_or_default(),
            test_every_seconds: self.test_every.unwrap_or_default(),
            test_console_text: self.test_console_text.unwrap_or_default(),
            test_timeout_seconds: self.test_timeout.unwrap_or_default(),
            ..Default::default()
        };
        read_labels(&self.labels, &mut policy.labels)?;
        Ok(policy)
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        policy: Policy,
    }

    fn parse(flags: &str) -> Option<v1::BackupPolicy> {
        let parsed = Flags::try_parse_from(["set", "nightly"].into_iter().chain(flags.split(' ')));
        parsed.ok()?.policy.into_policy().ok()
    }

    #[test]
    fn policy_needs_either_a_store_or_snapshots() {
        for (flags, expected) in [
            ("--store nas --copy-to s3", Some("nas")),
            ("--snapshots --every 1h", Some("")),
            ("--every 1h", None),
            // An unset shell variable must not turn backups into snapshots.
            ("--store=", None),
            ("--store nas --snapshots", None),
            ("--snapshots --test-every 7d", None),
        ] {
            assert_eq!(parse(flags).map(|it| it.store).as_deref(), expected, "{flags}");
        }
    }

    #[test]
    fn only_lower_counts_get_a_warning() {
        for (old, new, expected) in [
            ("--store a", "--store b --every 7d", None),
            ("--store a --keep-daily 7", "--store a", None),
            ("--store a --keep-daily 30", "--store a", Some("--keep-daily 7 instead of 30")),
            (
                "--store a",
                "--store a --keep-daily 30",
                Some("--keep-weekly 0 instead of 4, --keep-monthly 0 instead of 6"),
            ),
            ("--snapshots", "--snapshots --keep-last 3", Some("--keep-last 3 instead of 7")),
        ] {
            let warning = loss_warning(&parse(old).unwrap(), &parse(new).unwrap());
            let found = warning.as_ref().and_then(|it| it.split_once(": ")).map(|it| it.1);
            assert_eq!(found, expected, "{old} -> {new}");
        }
    }
}
