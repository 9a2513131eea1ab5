//! Keeps the node's certificates current: it renews them, reloads the admin's, and follows a rotation of the CA.

use std::sync::Arc;

use anyhow::{Result, bail};
use domain::{
    State,
    authority::{Rotation, RotationCommand, Step},
    envelope::Command,
    id::Digest,
};
use raft_store::identity::{CertAuthority, cluster_name};

use super::{Upkeep, failure, next_second};
use crate::{clock::wall_ms, sealing::Sealer};

pub(super) async fn run(node: Arc<Upkeep>) {
    /// Check often: a wrong clock may be corrected at any time.
    const RENEWAL_S: u64 = 60;
    const RELOAD_S: u64 = 5;
    for second in 0..=u64::MAX {
        if second.is_multiple_of(RENEWAL_S) {
            failure::report("renew the node's certificate", renew(&node));
        }
        if second.is_multiple_of(RELOAD_S) {
            failure::report("load api.certificate", node.certificates.reload());
        }
        if node.files.authority.keys().next.is_some()
            || node.store.view().state.rotation().is_some()
        {
            failure::report("follow the rotation of the CA", follow(&node).await);
        }
        next_second().await;
    }
}

fn renew(node: &Upkeep) -> Result<()> {
    let now_s = i64::try_from(wall_ms() / 1_000).unwrap_or(i64::MAX);
    if node.files.renew_if_due(node.addresses.clone(), now_s)? {
        tracing::info!("the node's certificate was renewed");
    }
    Ok(())
}

async fn propose(node: &Upkeep, command: RotationCommand) -> Result<()> {
    node.store.propose_as_node(Command::Rotation(command)).await?;
    Ok(())
}

/// Takes the rotation's current step on this node, and reports it.
async fn follow(node: &Upkeep) -> Result<()> {
    let (view, keys) = (node.present().await?, node.files.authority.keys());
    let Some(row) = view.state.rotation() else {
        // It was cancelled. After a later step, only a recovery from an old state gets here, and the new CA must stay.
        let kept = keys.next.clone().filter(|(_, step)| *step > Step::Trust);
        return set(node, kept.map(|(next, _)| (next, Step::Retire)));
    };
    let own = keys.all().find(|it| it.certificate_pem() == row.certificate).cloned();
    let next = match own {
        Some(next) => next,
        None if row.needs_key(&view.state) => return create(node).await,
        None => fetch(node, &view.state, row).await?,
    };
    node.store.offer_authority_key(next.key_pem());
    let reached =
        keys.next.as_ref().filter(|(it, _)| Arc::ptr_eq(it, &next)).map(|(_, step)| *step);
    let is_retired = keys.next.is_none() && Arc::ptr_eq(&keys.current, &next);
    // The data key must open without the old CA before that is gone.
    if let Some(rewrap) = Sealer::new(&node.files.authority).rewrap(&view.state) {
        return propose(node, rewrap).await;
    }
    if !is_retired && (reached < Some(row.step) || reached == Some(Step::Retire)) {
        set(node, Some((next, row.step)))?;
    }
    let is_reported = row.holders.get(&node.store.node()) == Some(&Some(row.step));
    if is_reported || !node.files.authority.is_in_libvirt() {
        return Ok(());
    }
    renew(node)?;

    // A failure must not keep the thief's key valid. The next step tries again.
    if let Some(theft) = &row.theft
        && let Err(error) = super::root_access::renew(node, &view.state, theft).await
    {
        let error = format!("{error:#}");
        tracing::warn!(%error, "cannot replace the revoked credential in this machine's access file");
    }

    propose(node, RotationCommand::Reached(row.step, Digest::sha256(row.certificate.as_bytes())))
        .await
}

fn set(node: &Upkeep, next: Option<(Arc<CertAuthority>, Step)>) -> Result<()> {
    node.files.rotate(next)?;
    let Some(config) = &node.options.config_file else { return Ok(()) };
    let (server_name, pem) =
        (cluster_name(node.files.node.cluster), node.files.authority.client_pem());
    if let Err(error) =
        cli::Access::set_authority(&config.with_file_name("access.json"), &server_name, &pem)
    {
        let error = format!("{error:#}");
        tracing::warn!(%error, "cannot store the new CA in this machine's access file");
    }
    Ok(())
}

/// Creates the new CA, if this node leads. The key is on disk before the state names it.
async fn create(node: &Upkeep) -> Result<()> {
    if !node.store.status().is_leader {
        return Ok(());
    }
    let keys = node.files.authority.keys();
    // An earlier proposal may still arrive, so its key is kept.
    let next = match &keys.next {
        Some((next, Step::Trust)) => next.clone(),
        Some(_) | None => {
            let name = format!("{} {:04x}", node.files.node.cluster_name, fastrand::u16(..));
            CertAuthority::create(&name)?.into()
        }
    };
    set(node, Some((next.clone(), Step::Trust)))?;
    node.store.offer_authority_key(next.key_pem());
    propose(node, RotationCommand::Publish(next.certificate_pem().to_owned())).await
}

/// Fetches the new CA's key from a member that has it.
async fn fetch(node: &Upkeep, state: &State, row: &Rotation) -> Result<Arc<CertAuthority>> {
    let mut failure = "no other node has it".to_owned();
    for holder in row.holders.keys().filter(|it| state.nodes.contains_key(*it)) {
        let key = node.store.fetch_authority_key(*holder).await;
        match key.and_then(|key| {
            CertAuthority::load(&row.certificate, &key).map_err(|it| it.to_string())
        }) {
            Ok(next) => return Ok(next.into()),
            Err(error) => failure = error,
        }
    }
    bail!("cannot fetch its key: {failure}")
}
