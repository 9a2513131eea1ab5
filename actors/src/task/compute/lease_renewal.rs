//! Renews the leases of all of this node's hosts and zones in one log entry per second. Passes the renewals to the
//! hosts' guards, which kill the guests when a lease expires.

use std::time::Duration;

use domain::{
    envelope::Command,
    host::{HostCommand, is_extended},
    limit,
};
use guard::since_boot;

use crate::{context::NodeContext, host::host_guard, periodic::PeriodicTask};

#[derive(Default)]
pub(crate) struct LeaseRenewal;

impl PeriodicTask for LeaseRenewal {
    const NAME: &str = "beat";
    const EVERY: Duration = Duration::from_secs(1);
    // A hanging disk can use up the blocking threads, and renewals must not wait for one.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        for rows in
            host_guard::renewable_leases(store, &context.driven_hosts()).chunks(limit::BATCH_MAX)
        {
            // Take the time before proposing: the guards must not count the lease from a later time than the cluster
            // does.
            let requested_at = since_boot();
            let renew = HostCommand::Renew(rows.iter().map(|(_, row)| *row).collect());
            let outcome = match store.propose_as_node(Command::Host(renew)).await {
                Ok(outcome) => outcome,
                Err(error) => {
                    tracing::debug!(%error, "cannot renew the leases");
                    continue;
                }
            };

            // The outcome lists the renewed leases, so any view that includes their grants will do. Each fence belongs to
            // one grant, which alone sets the lease's TTL, and a lease renewed under a fence was held under it when the
            // renewal was applied. This node's view includes the grants, since it proposed their fences. So the guards
            // get renewals in time even if this node is slow to apply entries.
            let view = store.view();
            let renewed = rows.iter().filter(|(_, (host, _))| is_extended(&outcome, *host));
            let guards = renewed.map(|(local, (_, lease))| {
                let (store, local, view, lease) =
                    (store.clone(), local.clone(), view.clone(), *lease);
                async move {
                    host_guard::forward_renewal(&store, &view.state, &local, lease, requested_at)
                        .await
                }
            });
            guards.collect::<tokio::task::JoinSet<()>>().join_all().await;
        }
    }
}
