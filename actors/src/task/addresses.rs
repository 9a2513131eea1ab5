//! Polls the guests' IP addresses and reports changes.

use std::{sync::Arc, time::Duration};

use domain::{
    Feature,
    envelope::Command,
    id::HostId,
    instance::{Instance, InstanceCommand, Phase, Reached, Role},
    limit,
};
use futures_util::{StreamExt, stream};
use raft_store::Store;

use crate::{
    context::{LocalHost, NodeContext},
    errands::Errands,
    host::guarding,
    periodic::PeriodicTask,
};

/// Guests with known addresses are polled once in this many runs, the others in every run.
const SELDOM: u64 = 6;

#[derive(Default)]
pub(super) struct Addresses {
    turns: u64,
    /// One task per host, so that an unresponsive provider delays no other host.
    errands: Errands<HostId, ()>,
}

impl PeriodicTask for Addresses {
    const NAME: &str = "addresses";
    const EVERY: Duration = Duration::from_secs(10);

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        // Older releases would stop at this command.
        if !state.has(Feature::GuestAddresses) {
            return;
        }
        let all = self.turns.is_multiple_of(SELDOM);
        self.turns += 1;
        self.errands.ended().await;
        for host in context.driven() {
            if guarding::held(&context.store, &state, &host).is_none() {
                continue;
            }
            let here = state.instances_on(host.id).filter(|instance| has_network(instance));
            let wanted = here.filter(|instance| all || instance.addresses.is_empty());
            let guests: Vec<_> = wanted.cloned().collect();
            if !guests.is_empty() {
                let store = context.store.clone();
                self.errands
                    .begin(host.id, async move { tell(&store, find(&host, guests).await).await });
            }
        }
    }
}

async fn tell(store: &Store, found: Vec<Reached>) {
    for rows in found.chunks(limit::BATCH_MAX) {
        let command = Command::Instance(InstanceCommand::Reached(rows.to_vec()));
        if let Err(error) = store.propose_as_node(command).await {
            tracing::debug!(%error, "cannot report the guests' addresses");
        }
    }
}

fn has_network(instance: &Instance) -> bool {
    instance.role == Role::Active
        && instance.phase == Phase::Running
        && !instance.spec.nics.is_empty()
}

/// Polls a host's driver, and returns the addresses that have changed.
async fn find(host: &LocalHost, guests: Vec<Arc<Instance>>) -> Vec<Reached> {
    /// Concurrent driver calls.
    const PARALLEL: usize = 8;
    /// Timeout of a driver call. The driver itself waits 5 s for a hanging guest agent.
    const TIMEOUT: Duration = Duration::from_secs(15);
    let asked = stream::iter(guests).map(|instance| async move {
        let answer = tokio::time::timeout(TIMEOUT, host.driver.addresses(instance.vm)).await;
        let mut addresses = answer.ok()?.ok()?;
        addresses.truncate(limit::ADDRESSES_MAX);
        let row = Reached { instance: instance.id, fence: instance.fence, addresses };
        (row.addresses != instance.addresses).then_some(row)
    });
    asked.buffer_unordered(PARALLEL).filter_map(|row| async move { row }).collect().await
}
