//! Stores for backups.

mod records;
mod versions;

use std::time::Duration;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use client::{
    Client,
    v1::{self, stores_client::StoresClient},
};
use serde_json::Value;

use crate::{
    Session, all_pages, call, change,
    confirm::{Confirm, Question},
    output::{Column, at, bytes, column, labels, number, plain, wide, yes_no},
    spec::read_labels,
    store_secret::SecretOptions,
};

/// Subcommands for stores.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Add a store: create a restic repository, or open one and find its backups.
    ///
    /// On a terminal it asks for the password. Keep that outside the cluster: without it no backup can be read. For an
    /// `s3:` address without --s3-keys, the keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    #[command(after_help = "Examples:
  novacron store create nas /mnt/backups/novacron
  novacron store create offsite s3:https://s3.example.com/backups --s3-keys keys.env --object-lock
  novacron store create box sftp:backup@box.example.com:/srv/novacron --ssh-key id_ed25519 --ssh-host-keys box.pub
  novacron store create nas /mnt/backups/novacron --existing --password-file password")]
    Create(Box<NewStore>),
    /// Show one store, the last result of each of its jobs, and its backups of clusters.
    Get(StoreName),
    /// List stores.
    List,
    /// Change a store. Options that are not given keep their values.
    ///
    /// --password-file does not change the repository's password. Add the new one with `restic key add` first.
    #[command(after_help = "Example:\n  novacron store update offsite --s3-keys new-keys.env")]
    Update(Box<StoreChange>),
    /// Find the backups that were added to or removed from a store outside this cluster.
    Scan(StoreName),
    /// Check a store's structure, and read data back. Damaged backups are marked.
    #[command(after_help = "Example:\n  novacron store check nas --read 100%")]
    Check {
        /// The name of the store.
        name: String,
        /// The part of the data to read, chosen at random.
        #[arg(long, value_name = "PERCENT", default_value = "0%", value_parser = percent)]
        read: u32,
    },
    /// Free the space of deleted backups now. New backups wait meanwhile.
    Prune(StoreName),
    /// Renew the Object Lock of a store's files now. The cluster does that every week.
    Renew(StoreName),
    /// End the hold of a store: confirm that no other cluster uses it, so that this one may delete backups in it.
    Confirm(RiskyChange),
    /// Forget the backups that are missing from a store. Prunes then remove their data for good.
    AcceptLoss(RiskyChange),
    /// Give a project the backups that another cluster or an earlier project has made under its name.
    ///
    /// Its members can then read, restore and delete them.
    Assign {
        /// The name of the store.
        name: String,
        /// The name of the project.
        #[arg(value_name = "PROJECT")]
        to_project: String,
    },
    /// Remove a store and its password from the cluster. The repository and its backups stay as they are.
    Delete(RiskyChange),
}

impl Verb {
    /// Whether the command waits for a job in the store.
    pub(crate) const fn runs_job(&self) -> bool {
        if let Verb::Update(change) = self {
            return change.as_of.is_some();
        }
        matches!(
            self,
            Verb::Create(_)
                | Verb::Scan(_)
                | Verb::Check { .. }
                | Verb::Prune(_)
                | Verb::Renew(_)
                | Verb::Confirm(_)
        )
    }
}

/// A store, by name.
#[derive(Args, Clone, Debug)]
pub struct StoreName {
    /// The name of the store.
    name: String,
}

/// The options of the commands that ask first.
#[derive(Args, Clone, Debug)]
pub struct RiskyChange {
    /// The name of the store.
    name: String,
    #[command(flatten)]
    confirm: Confirm,
}

/// The options of `store create`.
#[derive(Args, Clone, Debug)]
pub struct NewStore {
    /// The name of the store.
    name: String,
    /// Its address, as for restic: a directory that every node has mounted, `s3:https://HOST/BUCKET/PREFIX`, or
    /// `sftp:USER@HOST:/DIRECTORY`.
    url: String,
    #[command(flatten)]
    secret: SecretOptions,
    /// Fail if the address has no repository, instead of creating one.
    #[arg(long)]
    existing: bool,
    /// Never delete or overwrite anything in it, for credentials that can only add.
    #[arg(long, help_heading = "Protection")]
    append_only: bool,
    /// Renew the S3 Object Lock of its files every week, so that backups survive stolen keys. The bucket needs a default
    /// retention of at least 14 days.
    #[arg(long, help_heading = "Protection")]
    object_lock: bool,
    /// Add it read-only, with the files that its S3 bucket had at this time: `3d` ago, or "2027-01-12 03:00" in local
    /// time. Implies --existing.
    #[arg(long, value_name = "TIME", value_parser = versions::as_of, help_heading = "Protection")]
    as_of: Option<String>,
    /// Its country or an agreement, as on hosts, for VMs with --where or --attested; repeat for more.
    #[arg(long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// Do not back up the cluster's state and images to it every day.
    #[arg(long)]
    no_cluster_backups: bool,
    /// The most uploads that run at once, for a slow link or a server with few connections. 0: no limit.
    #[arg(long, value_name = "N")]
    max_uploads: Option<u32>,
}

/// The options of `store update`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(crate::help::without_default))]
pub struct StoreChange {
    /// The name of the store.
    name: String,
    /// A new address of the same repository.
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    #[command(flatten)]
    secret: SecretOptions,
    /// Whether the cluster never deletes or overwrites anything in it.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Protection")]
    append_only: Option<bool>,
    /// Whether the cluster renews the S3 Object Lock of its files every week.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Protection")]
    object_lock: Option<bool>,
    /// Make it read-only, with the files that its S3 bucket had at this time: `3d` ago, or "2027-01-12 03:00" in local
    /// time. `none` returns to the present.
    #[arg(long, value_name = "TIME", value_parser = versions::as_of, help_heading = "Protection")]
    as_of: Option<String>,
    /// Whether it gets a backup of the cluster's state and images every day, and after backups of VMs.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    cluster_backups: Option<bool>,
    /// The most uploads that run at once, for a slow link or a server with few connections. 0: no limit.
    #[arg(long, value_name = "N")]
    max_uploads: Option<u32>,
    /// Set a label with `KEY=VALUE`, or remove it with `KEY-`; repeat for more.
    #[arg(long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
}

fn percent(text: &str) -> Result<u32, String> {
    let number = text.strip_suffix('%').unwrap_or(text).parse::<u32>().ok();
    number.filter(|number| *number <= 100).ok_or_else(|| "use 0% to 100%".to_owned())
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("URL", |row| at(row, "url")),
    column("MODE", |row| match (row["appendOnly"] == true, row["onHold"] == true) {
        _ if row["asOf"].as_str().is_some_and(|time| !time.is_empty()) => "read-only".to_owned(),
        (true, _) => "append-only".to_owned(),
        (false, true) => "on hold".to_owned(),
        (false, false) if row["objectLock"] == true => "object lock".to_owned(),
        (false, false) => "normal".to_owned(),
    }),
    column("BACKUPS", |row| number(row, "backups")),
    wide("DAMAGED", |row| number(row, "damagedBackups")),
    column("USED", |row| known_bytes(row, "usedBytes")),
    column("FREE", |row| known_bytes(row, "freeBytes")),
    column("JOB", |row| at(row, "job").replace('_', " ")),
    wide("CLUSTER BACKUPS", |row| yes_no(row, "clusterBackups")),
    wide("LABELS", labels),
    wide("REPOSITORY", |row| at(row, "repository")),
    column("PROBLEM", |row| at(row, "problem")),
    wide("MISSING", |row| number(row, "missingBackups")),
    wide("MEASURED", |row| at(row, "measuredAt")),
    wide("MAX UPLOADS", |row| at(row, "maxUploads")),
    wide("LOCKED UNTIL", |row| at(row, "lockedUntil")),
    wide("AS OF", |row| at(row, "asOf")),
];

const RESULT_COLUMNS: &[Column] = &[
    column("JOB", |row| at(row, "job").replace('_', " ")),
    column("ENDED", |row| at(row, "endedAt")),
    column("FAILURE", |row| at(row, "failure")),
];

fn known_bytes(row: &Value, field: &str) -> String {
    if row[field].is_null() { "-".to_owned() } else { bytes(row, field) }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create(new) => create(session, *new).await,
        Verb::Get(StoreName { name }) => {
            let store = get(session, &name).await?;
            session.output.row(&store, COLUMNS)?;
            session.output.details(&store.results, RESULT_COLUMNS)?;
            session.output.details(&store.backups_of_clusters, records::CLUSTER_BACKUP_COLUMNS)?;
            versions::show(session, &store);
            Ok(())
        }
        Verb::List => {
            let request = v1::ListStoresRequest::default();
            let (stores, _) = all_pages!(session, StoresClient, list_stores, request, stores);
            session.output.rows(&stores, COLUMNS)
        }
        Verb::Update(change) => update(session, *change).await,
        Verb::Scan(StoreName { name }) => {
            run_job(session, &name, "scan", 0, &format!("store {name} scanned")).await?;
            show_scan(session, &name).await
        }
        Verb::Check { name, read } => {
            run_job(session, &name, "check", read, &format!("store {name} checked")).await
        }
        Verb::Prune(StoreName { name }) => {
            run_job(session, &name, "prune", 0, &format!("store {name} pruned")).await
        }
        Verb::Renew(StoreName { name }) => {
            run_job(session, &name, "renew", 0, &format!("locks of store {name} renewed")).await
        }
        Verb::Confirm(RiskyChange { name, confirm }) => {
            if confirm.is_interactive() {
                eprintln!(
                    "warning: this cluster will delete backups in store {name} and prune it. That destroys data if another \
                     cluster or restic still writes there."
                );
            }
            records::await_idle(session, &name).await?;
            let request = v1::ConfirmStoreRequest { mutation: None, store: name.clone() };
            let outcome =
                change!(session, StoresClient, confirm_store, request, Question::Continue).await?;
            session.finish(&format!("store {name} confirmed"), Some(outcome)).await
        }
        Verb::AcceptLoss(RiskyChange { name, confirm }) => {
            records::accept_loss(session, &name, confirm).await
        }
        Verb::Assign { name, to_project } => records::assign(session, &name, &to_project).await,
        Verb::Delete(RiskyChange { name, .. }) => {
            let question = format!(
                "Remove store {name}? Its backups stay in the repository, but you need its password to add it again."
            );
            let question = Question::Ask(&question);
            let request = v1::DeleteStoreRequest { mutation: None, store: name.clone() };
            let outcome = change!(session, StoresClient, delete_store, request, question).await?;
            session.finish(&format!("store {name} removed"), Some(outcome)).await
        }
    }
}

async fn get(session: &Session, name: &str) -> Result<v1::Store> {
    let request = v1::GetStoreRequest { store: name.to_owned(), freshness: None };
    Ok(call!(session, StoresClient, get_store, request).await?)
}

/// Returns a client for calls in which the node opens the repository before it responds.
fn slow_client(session: &Session) -> Client {
    const TIMEOUT: Duration = Duration::from_secs(120);
    session.client.clone().with_timeout(TIMEOUT)
}

async fn create(session: &Session, new: NewStore) -> Result<()> {
    let mut request = v1::CreateStoreRequest {
        name: new.name.clone(),
        existing: new.existing,
        append_only: new.append_only,
        object_lock: new.object_lock.then_some(true),
        as_of: new.as_of.unwrap_or_default(),
        no_cluster_backups: new.no_cluster_backups,
        max_uploads: new.max_uploads.unwrap_or(0),
        ..Default::default()
    };
    read_labels(&new.labels, &mut request.labels)?;
    // An existing repository checks the password itself.
    request.secret =
        Some(new.secret.read_for(&new.url, !new.existing && request.as_of.is_empty())?);
    request.url = new.url;
    let client = slow_client(session);
    let response = session.change_with(|mutation| {
        let request = v1::CreateStoreRequest { mutation, ..request.clone() };
        client.call(request, async |channel, request| {
            StoresClient::new(channel).create_store(request).await
        })
    });
    session.finish(&format!("store {} scanned", new.name), Some(response.await?)).await?;
    show_scan(session, &new.name).await
}

async fn show_scan(session: &Session, name: &str) -> Result<()> {
    if !session.no_wait && session.output.is_table() {
        let store = get(session, name).await?;
        session.hint(&scan_summary(&store));
        versions::show(session, &store);
    }
    Ok(())
}

fn scan_summary(store: &v1::Store) -> String {
    let name = &store.name;
    let is_read_only = !store.as_of.is_empty();
    let has_problem = !store.problem.is_empty()
        && (store.missing_backups > 0 || store.object_lock || is_read_only);

    let mut found = match store.backups {
        _ if has_problem => format!("store {name}: {}", plain(&store.problem)),
        0 if is_read_only => format!("store {name} had no backups of VMs at that time"),
        0 => format!("store {name} is ready, and has no backups of VMs yet"),
        1 => format!("store {name} has 1 backup; `novacron backup list -A` shows it"),
        count => format!("store {name} has {count} backups; `novacron backup list -A` shows them"),
    };
    for (project, count) in &store.foreign_backups {
        found += &format!(
            "\nBackups that another cluster or an earlier project {project} has made: {count}. Members see them after \
             `novacron store assign {name} {project}`"
        );
    }
    if !store.on_hold || store.append_only || is_read_only {
        return found;
    }
    format!(
        "{found}\nIt is on hold: backups and restores work, but nothing in it is deleted. Once no other cluster uses it, \
         run `novacron store confirm {name}`"
    )
}

async fn update(session: &Session, change: StoreChange) -> Result<()> {
    let secret = change.secret.read_files()?;
    let mut request = v1::UpdateStoreRequest {
        store: change.name.clone(),
        url: change.url.unwrap_or_default(),
        secret: Some(secret).filter(|secret| *secret != v1::StoreSecret::default()),
        append_only: change.append_only,
        object_lock: change.object_lock,
        as_of: change.as_of,
        cluster_backups: change.cluster_backups,
        max_uploads: change.max_uploads,
        ..Default::default()
    };
    for label in &change.labels {
        if let Some((key, value)) = label.split_once('=') {
            request.set_labels.insert(key.to_owned(), value.to_owned());
        } else {
            let key =
                label.strip_suffix('-').context("a label is KEY=VALUE, or KEY- to remove it")?;
            request.remove_labels.push(key.to_owned());
        }
    }

    session.track("store", &[("name", &change.name)]).await;
    if request.secret.is_some() {
        session.note_difference("password or credentials: replaced");
    }

    let client = slow_client(session);
    let response = session.change_with(|mutation| {
        let request = v1::UpdateStoreRequest { mutation, ..request.clone() };
        client.call(request, async |channel, request| {
            StoresClient::new(channel).update_store(request).await
        })
    });
    session.finish(&format!("store {} updated", change.name), Some(response.await?)).await?;

    if request.as_of.is_some() {
        show_scan(session, &change.name).await?;
    }
    Ok(())
}

/// Runs a job in a store, and prints `done` when it has succeeded.
pub(crate) async fn run_job(
    session: &Session,
    store: &str,
    job: &str,
    read_percent: u32,
    done: &str,
) -> Result<()> {
    records::await_idle(session, store).await?;
    let (store, job) = (store.to_owned(), job.to_owned());
    let request = v1::RunStoreJobRequest { mutation: None, store, job, read_percent };
    let outcome = change!(session, StoresClient, run_store_job, request).await?;
    session.finish(done, Some(outcome)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentages_are_whole_numbers_up_to_100() {
        for (text, expected) in
            [("100%", Some(100)), ("5", Some(5)), ("101%", None), ("0.5%", None), ("%", None)]
        {
            assert_eq!(percent(text).ok(), expected, "{text}");
        }
    }

    #[test]
    fn summary_of_a_scan_mentions_a_hold_that_matters() {
        for (backups, on_hold, append_only, end) in [
            (0, false, false, "no backups of VMs yet"),
            (1, true, true, "shows it"),
            (12, true, false, "`novacron store confirm nas`"),
        ] {
            let name = "nas".to_owned();
            let store = v1::Store { name, backups, on_hold, append_only, ..Default::default() };
            assert!(scan_summary(&store).ends_with(end), "{}", scan_summary(&store));
        }
    }
}
