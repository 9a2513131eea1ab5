//! Policies for backups and scheduled snapshots.

mod options;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, backup_policies_client::BackupPoliciesClient};
use serde_json::Value;
use tonic::Code;

use self::options::Policy;
use crate::{
    Session, all_pages, call, change,
    output::{Column, at, column, labels, list, number, wide, yes_no},
    when,
};

/// Subcommands for backup policies.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a policy, or change the given options of an existing one.
    ///
    /// Without a --keep option, a new policy keeps 7 daily, 4 weekly and 6 monthly backups, or the last 7 snapshots.
    #[command(after_help = "Examples:
  novacron backup-policy set nightly --store nas --hours 22:00-06:00 --time-zone Europe/Berlin --test-every 7d
  novacron backup-policy set gold -l tier=gold --store nas --copy-to offsite --every 1h --keep-hourly 24 --keep-daily 30
  novacron backup-policy set hourly -p shop --snapshots --every 1h --keep-last 12
  novacron backup-policy set mirror -l tier=gold --replica --every 1m --max-age 5m")]
    Set(Box<Policy>),
    /// Change some options of a policy, and keep the others. `--label KEY-` removes a label.
    #[command(mut_args(options::for_update))]
    Update(Box<Policy>),
    /// Let a policy make, test and expire nothing for now, as while its store is serviced.
    Pause {
        /// The name of the policy.
        name: String,
    },
    /// End the pause of a policy.
    Resume {
        /// The name of the policy.
        name: String,
    },
    /// Show one policy.
    Get {
        /// The name of the policy.
        name: String,
    },
    /// List policies.
    ///
    /// A VM has at most one policy each for backups, snapshots and a replica. If several match, the one with the most
    /// labels applies, then one with a project, then the first in the list.
    List,
    /// Delete a policy. Its backups and snapshots stay until you delete them. Its replicas are removed.
    Delete {
        /// The name of the policy.
        name: String,
    },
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
    column("EVERY", |row| {
        duration(row, "everySeconds") + if row["paused"] == true { " (paused)" } else { "" }
    }),
    column("HOURS", |row| at(row, "hours")),
    column("KEEP", |row| {
        let counts = PERIODS.map(|(field, option)| (number(&row["keep"], field), option));
        let used = counts.iter().filter(|(count, _)| count != "0");
        used.map(|(count, option)| format!("{count} {option}")).collect::<Vec<_>>().join(", ")
    }),
    column("TEST", |row| duration(row, "testEverySeconds")),
    wide("TIME ZONE", |row| at(row, "timeZone")),
    wide("MAX AGE", |row| duration(row, "effectiveMaxAgeSeconds")),
    wide("KEEP DELETED", |row| duration(row, "keepDeletedSeconds")),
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
    match verb {
        Verb::Set(options) => write(session, *options, false).await,
        Verb::Update(options) => write(session, *options, true).await,
        Verb::Pause { name } => set_paused(session, name, true).await,
        Verb::Resume { name } => set_paused(session, name, false).await,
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
            session.ensure_in_chosen_project("backup-policy", &name).await?;
            let what = format!("backup policy {name} deleted");
            let request = v1::DeleteBackupPolicyRequest { mutation: None, backup_policy: name };
            let outcome =
                change!(session, BackupPoliciesClient, delete_backup_policy, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

async fn get(session: &Session, name: String) -> Result<v1::BackupPolicy, client::Error> {
    let request = v1::GetBackupPolicyRequest { backup_policy: name, freshness: None };
    call!(session, BackupPoliciesClient, get_backup_policy, request).await
}

async fn set_paused(session: &Session, name: String, paused: bool) -> Result<()> {
    session.ensure_in_chosen_project("backup-policy", &name).await?;
    let old = get(session, name.clone()).await?;
    let done = format!("backup policy {name} {}", if paused { "paused" } else { "resumed" });
    let request = v1::SetBackupPolicyRequest {
        mutation: None,
        backup_policy: name,
        etag: old.etag,
        policy: Some(v1::BackupPolicy { paused, ..old }),
        create_only: false,
    };
    let outcome = change!(session, BackupPoliciesClient, set_backup_policy, request).await?;
    session.finish(&done, Some(outcome)).await
}

async fn write(session: &Session, options: Policy, is_update: bool) -> Result<()> {
    let (name, dry_run) = (options.name.clone(), options.dry_run);
    session.ensure_in_chosen_project("backup-policy", &name).await?;

    let old = match get(session, name.clone()).await {
        Err(error) if error.code() == Some(Code::NotFound) && !is_update => None,
        old => Some(old?),
    };
    // It must not undo a concurrent change.
    let etag = old.as_ref().map_or(0, |old| old.etag);
    let policy = match old {
        Some(old) if is_update => options.into_update(old)?,
        old => options.into_policy(old)?,
    };

    let mut request = v1::SetBackupPolicyRequest {
        mutation: None,
        backup_policy: name.clone(),
        policy: Some(policy),
        etag,
        create_only: false,
    };
    session.track("backup-policy", &[("name", &name)]).await;
    if dry_run {
        request.mutation = session.mutation(true).await?;
        let outcome =
            call!(session, BackupPoliciesClient, set_backup_policy, request.clone()).await?;
        session.warn_of(&outcome);
        session.report(&format!("backup policy {name} would be accepted"), outcome)?;
        session.print_planned_differences(&request).await;
        return Ok(());
    }

    let outcome = change!(session, BackupPoliciesClient, set_backup_policy, request).await?;
    let done = if is_update { "updated" } else { "set" };
    session.finish(&format!("backup policy {name} {done}"), Some(outcome)).await?;

    let new = get(session, name).await?;
    // A mistyped label would otherwise go unnoticed until a backup is needed.
    session.hint(&match new.vms {
        0 => "it applies to no VM yet".to_owned(),
        1 => "it applies to 1 VM".to_owned(),
        vms => format!("it applies to {vms} VMs"),
    });
    Ok(())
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
        parsed.ok()?.policy.into_policy(None).ok()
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
}
