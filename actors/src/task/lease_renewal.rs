//! Renews the leases of all of this node's hosts, zones too, in one entry per second, and tells the hosts' guards.

use std::{sync::Arc, time::Duration};

use domain::{
    Feature,
    envelope::{Command, Outcome},
    host::{HostCommand, is_extended},
    limit,
};
use guard::since_boot;
use raft_store::{Consistency, Store, View};

use crate::{context::NodeContext, host::guarding, periodic::PeriodicTask};

#[derive(Default)]
pub(super) struct LeaseRenewal;

impl PeriodicTask for LeaseRenewal {
    const NAME: &str = "beat";
    const EVERY: Duration = Duration::from_secs(1);
    // A hanging disk can use up the blocking threads, and renewals must not wait for one.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        for rows in guarding::renewable(store, &context.driven()).chunks(limit::BATCH_MAX) {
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
