//! Finds out where guests are reached, and tells what has changed.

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

/// Who is not known to be reached is asked for in each turn, the others in each of so many.
const SELDOM: u64 = 6;

#[derive(Default)]
pub(super) struct Addresses {
    turns: u64,
    /// Questions to hosts: a provider that does not answer delays no other host.
    errands: Errands<HostId, ()>,
}

impl PeriodicTask for Addresses {
    const NAME: &str = "addresses";
    const EVERY: Duration = Duration::from_secs(10);

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        // Older nodes would stop at what is told here.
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
            tracing::debug!(%error, "where guests are reached was not told");
        }
    }
}

fn has_network(instance: &Instance) -> bool {
    instance.role == Role::Active
        && instance.phase == Phase::Running
        && !instance.spec.nics.is_empty()
}

/// Asks a host's driver; the answer is what is not known yet.
async fn find(host: &LocalHost, guests: Vec<Arc<Instance>>) -> Vec<Reached> {
    /// Questions at one time.
    const PARALLEL: usize = 8;
    /// How long a driver may take: an agent that hangs has five seconds.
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
