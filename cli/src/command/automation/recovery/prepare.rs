//! Makes a restored cluster able to read its store. Each step does nothing if it was done before.

use std::time::Instant;

use anyhow::{Result, anyhow};
use client::v1::{self, recoveries_client::RecoveriesClient, stores_client::StoresClient};
use domain::rejected::Reason;

use super::{POLL_INTERVAL, StartFlags};
use crate::{
    Session, all_pages, call,
    command::{identity::secret, protection::store::run_job},
    exit::Exit,
};

/// Returns the name of the store.
pub(super) async fn cluster(session: &Session, start: &StartFlags) -> Result<String> {
    if secret::data_key(session).await?.status == "locked" {
        session
            .client
            .record_revision(secret::unlock(session, start.recovery_key()?).await?.revision);
    }

    let store = find_store(session, &start.store).await?;
    let has_scanned = await_scan(session, &store).await?;

    // An earlier attempt may have been a drill, weeks ago.
    if store.on_hold && !has_scanned && super::running(session).await?.is_none() {
        scan_again(session, &store.name).await?;
    }
    Ok(store.name)
}

async fn scan_again(session: &Session, store: &str) -> Result<()> {
    let quiet = session.reconnect().await?;
    run_job(&quiet, store, "scan", 0, &format!("store {store} scanned")).await
}

/// Waits until the cluster has looked for backups that are newer than its own. It refuses every plan until then.
/// Returns whether it had to wait.
async fn await_scan(session: &Session, store: &v1::Store) -> Result<bool> {
    let name = &store.name;
    let last_scan = |store: &v1::Store| store.results.iter().find(|it| it.job == "scan").cloned();
    let options = v1::RecoveryOptions { store: name.clone(), ..Default::default() };
    let plan = v1::PlanRecoveryRequest { options: Some(options) };
    let started = Instant::now();

    let mut has_waited = false;
    while started.elapsed() < session.timeout {
        let planned = call!(session, RecoveriesClient, plan_recovery, plan.clone()).await;
        if !planned.is_err_and(|error| error.reason() == Reason::BackupState.code()) {
            return Ok(has_waited);
        }
        has_waited = true;

        let request = v1::GetStoreRequest { store: name.clone(), freshness: None };
        let scan = last_scan(&call!(session, StoresClient, get_store, request).await?);
        if scan.is_some_and(|it| !it.failure.is_empty() && Some(it) != last_scan(store)) {
            // That scan may have begun at the address from which the store has just moved.
            scan_again(session, name).await.map_err(|error| {
                anyhow!(
                    "the cluster cannot read store {name}: {error}. If its keys have changed, run \
                     `novacron store update {name}`; then run this command again"
                )
            })?;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Err(Exit::Timeout(format!("store {name} is still being scanned; run this command again"))
        .into())
}

async fn find_store(session: &Session, wanted: &str) -> Result<v1::Store> {
    let (stores, _) =
        all_pages!(session, StoresClient, list_stores, v1::ListStoresRequest::default(), stores);
    if let Some(store) = stores.iter().find(|it| it.name == wanted || it.url == wanted) {
        return Ok(store.clone());
    }

    // The node takes a new address only for the same repository.
    let is_address = wanted.contains(['/', ':']);
    for store in stores.iter().filter(|it| is_address && it.on_hold) {
        let request = v1::UpdateStoreRequest {
            mutation: session.mutation(false).await?,
            store: store.name.clone(),
            url: wanted.to_owned(),
            ..Default::default()
        };
        if call!(session, StoresClient, update_store, request).await.is_ok() {
            session.hint(&format!(
                "Store {} was at {}, and is at {wanted} now.",
                store.name, store.url
            ));
            return Ok(store.clone());
        }
    }

    let known: Vec<_> = stores.iter().map(|it| format!("{} at {}", it.name, it.url)).collect();
    let text = format!(
        "the cluster has no store {wanted}, only these: {}. If it has moved or has new keys, see `novacron store update`",
        if known.is_empty() { "none".to_owned() } else { known.join(", ") }
    );
    Err(Exit::NotFound(text).into())
}
