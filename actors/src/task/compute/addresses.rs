//! Polls the guests' IP addresses and reports changes.

use std::{sync::Arc, time::Duration};

use domain::{
    envelope::Command,
    id::HostId,
    instance::{AddressReport, Instance, InstanceCommand, Phase, Role},
    limit,
};
use futures_util::{StreamExt, stream};
use raft_store::Store;

use crate::{
    context::{LocalHost, NodeContext},
    host::host_guard,
    periodic::PeriodicTask,
    task_set::TaskSet,
};

/// Guests with known addresses are polled once in this many runs, the others in every run.
const FULL_POLL_EVERY: u64 = 6;

#[derive(Default)]
pub(crate) struct Addresses {
    runs: u64,
    /// One task per host, so that an unresponsive provider delays no other host.
    tasks: TaskSet<HostId, ()>,
}

impl PeriodicTask for Addresses {
    const NAME: &str = "addresses";
    const EVERY: Duration = Duration::from_secs(10);

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        let polls_all = self.runs.is_multiple_of(FULL_POLL_EVERY);
        self.runs += 1;
        self.tasks.finished().await;
        for host in context.driven_hosts() {
            if host_guard::host_if_leased(&context.store, &state, &host).is_none() {
                continue;
            }
            let here = state.instances_on(host.id).filter(|instance| has_network(instance));
            let wanted = here.filter(|instance| polls_all || instance.addresses.is_empty());
            let guests: Vec<_> = wanted.cloned().collect();
            if !guests.is_empty() {
                let store = context.store.clone();
                self.tasks.spawn(host.id, async move {
                    report(&store, poll_changed(&host, guests).await).await
                });
            }
        }
    }
}

async fn report(store: &Store, found: Vec<AddressReport>) {
    for rows in found.chunks(limit::BATCH_MAX) {
        let command = Command::Instance(InstanceCommand::Addresses(rows.to_vec()));
        if let Err(error) = store.propose_as_node(command).await {
            tracing::debug!(%error, "cannot report the guests' addresses");
        }
    }
}

fn has_network(instance: &Instance) -> bool {
    instance.role == Role::Active
        && instance.phase == Phase::Running
        && (instance.rental.is_some() || !instance.spec.nics.is_empty())
}

/// Polls a host's driver, and returns the addresses that have changed.
async fn poll_changed(host: &LocalHost, guests: Vec<Arc<Instance>>) -> Vec<AddressReport> {
    /// Concurrent driver calls.
    const PARALLEL: usize = 8;
    /// Timeout of a driver call. The driver itself waits 5 s for a hanging guest agent.
    const TIMEOUT: Duration = Duration::from_secs(15);
    let polls = stream::iter(guests).map(|instance| async move {
        let response = tokio::time::timeout(TIMEOUT, host.driver.addresses(instance.vm)).await;
        let mut addresses = response.ok()?.ok()?;
        addresses.truncate(limit::ADDRESSES_MAX);
        let row = AddressReport { instance: instance.id, fence: instance.fence, addresses };
        (row.addresses != instance.addresses).then_some(row)
    });
    polls.buffer_unordered(PARALLEL).filter_map(|row| async move { row }).collect().await
}
