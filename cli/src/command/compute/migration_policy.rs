//! Migration policies.

use anyhow::Result;
use clap::{Args, Subcommand, value_parser};
use client::v1::{self, migration_policies_client::MigrationPoliciesClient};

use crate::{
    Session, all_pages, call, change, existing,
    output::{Column, at, column, labels, number, wide},
    spec::{replace_selector, set},
    unit::parse_bandwidth,
    when,
};

/// Subcommands for migration policies.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a policy, or change the given options of an existing one.
    #[command(
        after_help = "Example:\n  novacron migration-policy set careful -l tier=gold --bandwidth 200 --when-silent return"
    )]
    Set(Box<Policy>),
    /// Show one policy.
    Get {
        /// The name of the policy.
        name: String,
    },
    /// List policies.
    ///
    /// If several match a VM, the one with the most labels applies, then one with a project, then the first in the
    /// list.
    List,
    /// Delete a policy. Migrations that were requested before keep its limits.
    Delete {
        /// The name of the policy.
        name: String,
    },
}

/// A policy's selector and limits.
#[derive(Args, Clone, Debug)]
pub struct Policy {
    /// The name of the policy.
    name: String,
    /// Apply the policy to the VMs of this project. `-` for all. Default: NOVACRON_PROJECT, or all.
    #[arg(short, long, value_name = "NAME")]
    project: Option<String>,
    /// Apply the policy to VMs with this label; repeat for VMs that have all of them. `KEY-` removes an old one.
    #[arg(short, long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// The bandwidth limit per second: MiB, or with a unit as in 1G; 0, the default, for no limit.
    #[arg(long, value_name = "MIB", value_parser = parse_bandwidth)]
    bandwidth: Option<u32>,
    /// How long a guest may be paused for the switch: milliseconds, or with a unit as in 2s. Default: 300.
    #[arg(long, value_name = "MS", value_parser = downtime)]
    downtime: Option<u32>,
    /// Do not throttle a guest's CPUs when it writes memory faster than it can be copied.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    never_slow_down: Option<bool>,
    /// How many parallel connections copy a guest's memory, 1 to 16. Default: 1.
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..=16))]
    connections: Option<u32>,
    /// After how many rounds of copying without progress a migration counts as stalled. Default: 20.
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    rounds: Option<u32>,
    /// How long a guest may be paused once its migration has stalled: milliseconds, or with a unit; 0, the default, to undo
    /// the migration instead.
    #[arg(long, value_name = "MS", value_parser = when::milliseconds)]
    stalled_downtime: Option<u32>,
    /// How long a migration may take once it has started: seconds, or with a unit as in 10m. Default: the setting
    /// migration-deadline-ms.
    #[arg(long = "deadline", value_name = "TIME", value_parser = when::seconds_as_ms)]
    deadline_ms: Option<u64>,
    /// How much time to add for each GiB of memory and disks. Default: the setting migration-deadline-ms-per-gib.
    #[arg(long = "deadline-per-gib", value_name = "TIME", value_parser = when::seconds_as_ms)]
    deadline_ms_per_gib: Option<u64>,
    /// What to do with a guest that does not respond on its new host for 30 s: `stay` leaves it there and keeps
    /// checking until the migration is stuck; `return` moves it back to its old host. Default: stay.
    #[arg(long, value_name = "WHAT", value_parser = ["stay", "return"])]
    when_silent: Option<String>,
}

fn downtime(text: &str) -> Result<u32, String> {
    let ms = when::milliseconds(text)?;
    if ms == 0 { Err("must be at least 1ms".to_owned()) } else { Ok(ms) }
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("PROJECT", |row| at(row, "project")),
    column("LABELS", labels),
    column("BANDWIDTH", |row| match at(row, "bandwidthMibPerSecond").as_str() {
        "-" | "0" => "all".to_owned(),
        mib => format!("{mib} MiB/s"),
    }),
    column("DOWNTIME", |row| format!("{} ms", number(row, "downtimeMs"))),
    column("STALLED", |row| match at(row, "stalledDowntimeMs").as_str() {
        "-" | "0" => "undo".to_owned(),
        ms => format!("{ms} ms"),
    }),
    column("SILENT", |row| at(row, "whenSilent")),
    wide("CONNECTIONS", |row| number(row, "connections")),
    wide("ROUNDS", |row| number(row, "roundsMax")),
    wide("SLOWED", |row| {
        if at(row, "neverSlowDown") == "true" { "never" } else { "if need be" }.to_owned()
    }),
    wide("DEADLINE", |row| milliseconds(&at(row, "deadlineMs"))),
    wide("PER GIB", |row| milliseconds(&at(row, "deadlineMsPerGib"))),
];

fn milliseconds(text: &str) -> String {
    if text == "-" { text.to_owned() } else { format!("{text} ms") }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Set(policy) => {
            let what = format!("migration policy {} set", policy.name);
            session.ensure_in_chosen_project("migration-policy", &policy.name).await?;
            session.track("migration-policy", &[("name", &policy.name)]).await;
            let old = existing(get(session, policy.name.clone()).await)?;
            let request = policy.request(old)?;
            let outcome =
                change!(session, MigrationPoliciesClient, set_migration_policy, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Get { name } => session.output.row(&get(session, name).await?, COLUMNS),
        Verb::List => {
            let request = v1::ListMigrationPoliciesRequest::default();
            let (rows, _) = all_pages!(
                session,
                MigrationPoliciesClient,
                list_migration_policies,
                request,
                migration_policies
            );
            session.output.rows(&rows, COLUMNS)
        }
        Verb::Delete { name } => {
            session.ensure_in_chosen_project("migration-policy", &name).await?;
            let what = format!("migration policy {name} deleted");
            let request =
                v1::DeleteMigrationPolicyRequest { mutation: None, migration_policy: name };
            let outcome =
                change!(session, MigrationPoliciesClient, delete_migration_policy, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

async fn get(session: &Session, name: String) -> Result<v1::MigrationPolicy, client::Error> {
    let request = v1::GetMigrationPolicyRequest { migration_policy: name, freshness: None };
    call!(session, MigrationPoliciesClient, get_migration_policy, request).await
}

impl Policy {
    fn request(self, old: Option<v1::MigrationPolicy>) -> Result<v1::SetMigrationPolicyRequest> {
        let mut policy = old.unwrap_or_else(|| v1::MigrationPolicy {
            project: Session::project_of_new(),
            downtime_ms: 300,
            connections: 1,
            rounds_max: 20,
            when_silent: "stay".to_owned(),
            ..Default::default()
        });

        set(&mut policy.project, self.project);
        replace_selector(&self.labels, &mut policy.labels)?;
        set(&mut policy.bandwidth_mib_per_second, self.bandwidth);
        set(&mut policy.downtime_ms, self.downtime);
        set(&mut policy.never_slow_down, self.never_slow_down);
        set(&mut policy.connections, self.connections);
        set(&mut policy.rounds_max, self.rounds);
        set(&mut policy.stalled_downtime_ms, self.stalled_downtime);
        set(&mut policy.when_silent, self.when_silent);
        policy.deadline_ms = self.deadline_ms.or(policy.deadline_ms);
        policy.deadline_ms_per_gib = self.deadline_ms_per_gib.or(policy.deadline_ms_per_gib);

        let (migration_policy, etag, policy) = (self.name, policy.etag, Some(policy));
        Ok(v1::SetMigrationPolicyRequest { migration_policy, policy, etag, ..Default::default() })
    }
}
