//! A store's missing and foreign backups, its backups of clusters, and its running job.

use std::time::{Duration, Instant};

use anyhow::Result;
use client::v1::{self, stores_client::StoresClient};

use super::get;
use crate::{
    Session, call, change,
    command::protection::backup::short_id,
    confirm::Confirm,
    exit::Exit,
    output::{Column, at, column, plain},
};

pub(super) const CLUSTER_BACKUP_COLUMNS: &[Column] = &[
    column("CLUSTER BACKUP", |row| short_id(&at(row, "id")).to_owned()),
    column("TAKEN", |row| at(row, "takenAt")),
    column("STATE", |row| at(row, "state")),
    column("CLUSTER", |row| if row["foreign"] == true { "another" } else { "this" }.to_owned()),
];

/// Waits until the store has no job, since it runs one at a time. With `--async`, the cluster refuses instead.
pub(super) async fn await_idle(session: &Session, name: &str) -> Result<()> {
    let (started, mut shown) = (Instant::now(), String::new());
    loop {
        let v1::Store { job, operation, .. } = get(session, name).await?;
        if job.is_empty() || session.no_wait {
            return Ok(());
        }
        let text = plain(&format!(
            "store {name} is busy with a {}, operation {operation}",
            job.replace('_', " ")
        ));
        if started.elapsed() > session.timeout {
            return Err(Exit::Timeout(text).into());
        }
        if std::mem::replace(&mut shown, operation) != shown {
            session.hint(&format!("{text}; waiting"));
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

pub(super) async fn accept_loss(session: &Session, name: &str, confirm: Confirm) -> Result<()> {
    let count = get(session, name).await?.missing_backups;
    confirm.ask(&format!("Give up the missing backups of store {name} ({count})?")).await?;
    let mut outcome = None;
    for _ in 0..batches(count) {
        let request = v1::AcceptStoreLossRequest {
            mutation: session.mutation(false).await?,
            store: name.to_owned(),
        };
        outcome = Some(call!(session, StoresClient, accept_store_loss, request).await?);
    }
    session.finish(&format!("missing backups of store {name} ({count}) forgotten"), outcome).await
}

pub(super) async fn assign(session: &Session, name: &str, project: &str) -> Result<()> {
    let count = get(session, name).await?.foreign_backups.get(project).copied().unwrap_or(0);
    let mut outcome = None;
    for _ in 0..batches(count) {
        let to_project = project.to_owned();
        let request =
            v1::AssignStoreBackupsRequest { mutation: None, store: name.to_owned(), to_project };
        outcome = Some(change!(session, StoresClient, assign_store_backups, request).await?);
    }
    session
        .finish(&format!("foreign backups of project {project} ({count}) assigned"), outcome)
        .await
}

fn batches(count: u64) -> u64 {
    count.div_ceil(domain::limit::BATCH_MAX as u64).max(1)
}
