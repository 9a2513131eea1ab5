//! Renews the leases of all of this node's hosts, zones too, in one entry per second, and tells the hosts' guards.

use std::{sync::Arc, time::Duration};

use domain::{
    Feature, Fence,
    envelope::{Command, Outcome},
    host::{HostCommand, is_extended},
    id::HostId,
    limit,
};
use guard::since_boot;
use raft_store::{Consistency, Store, View};

use crate::{
    host::{LocalHost, guarding},
    root::StaffOptions,
    routine::Turn,
};

#[derive(Default)]
pub(crate) struct LeaseRenewal;

impl Turn for LeaseRenewal {
    const NAME: &str = "beat";
    const EVERY: Duration = Duration::from_secs(1);

    async fn take(&mut self, options: &StaffOptions) {
        let store = &options.store;
        for rows in held(store, &options.driven()).chunks(limit::BATCH_MAX) {
            // Before anything is sent: what the guards count from must not lie later than what the
            // others count from.
            let (asked, answers) =
                (since_boot(), store.view().state.has(Feature::RenewalResponses));
            let renew = HostCommand::Renew(rows.iter().map(|(_, row)| *row).collect());
            let answer = match store.propose_as_node(Command::Host(renew)).await {
                Ok(answer) => answer,
                Err(error) => {
                    tracing::debug!(%error, "leases were not renewed");
                    continue;
                }
            };
            let Some(view) = after(store, &answer, answers).await else { continue };
            let renewed = rows.iter().filter(|(_, (host, _))| is_extended(&answer, *host));
            let guards = renewed.map(|(local, (_, lease))| {
                let (store, local, view, lease) =
                    (store.clone(), local.clone(), view.clone(), *lease);
                async move { guarding::renewed(&store, &view.state, &local, lease, asked).await }
            });
            guards.collect::<tokio::task::JoinSet<()>>().join_all().await;
        }
    }
}

/// A zone whose provider has not answered this node for so long is left to another node.
const SILENT: Duration = Duration::from_secs(120);

/// The hosts whose leases this node holds, as far as it knows, and is to keep.
pub(crate) fn held(
    store: &Store,
    hosts: &[Arc<LocalHost>],
) -> Vec<(Arc<LocalHost>, (HostId, Fence))> {
    let view = store.view();
    let held = hosts.iter().filter_map(|local| {
        let row = guarding::held(store, &view.state, local)?;
        if row.zone().is_some() && local.refused_for(SILENT).is_some() {
            return None;
        }
        Some((local.clone(), (row.id, row.fence)))
    });
    held.collect()
}

/// A state by which guards may be told what leases were extended.
///
/// That is any which knows the grants, if the `answer` says whose leases were extended, as it does from protocol 5 on. A
/// fence is given with one grant, which alone says how long the lease lasts; and a lease that was extended under a fence
/// was held under it when that was decided. This node knows the grants, since it named their fences. So the guards of a
/// node that is slow to apply entries are told in time.
///
/// Before that this node must have applied the entry, and see that it still holds the leases.
async fn after(store: &Store, answer: &Outcome, says_whose: bool) -> Option<Arc<View>> {
    if says_whose {
        return Some(store.view());
    }
    store.read(Consistency::AtLeast(answer.revision)).await.ok()
}
