//! Gives this node's hosts the pools that the cluster has for them.

use std::{collections::BTreeMap, time::Duration};

use domain::{State, host::Host, id::HostId, pool::PoolDefinition, vm::Phase};
use raft_store::Consistency;
use tokio::time::Instant;

use crate::{
    context::{LocalHost, NodeContext, PoolAccess},
    host::report_pools,
    periodic::PeriodicTask,
};

/// How long after a change the host's pools are reported at each run, besides by its sweeps.
const SETTLE_TIME: Duration = Duration::from_secs(20);

#[derive(Default)]
pub(crate) struct Pools {
    /// The pools that were last given to each host, and the time of that.
    given: BTreeMap<HostId, (Vec<PoolAccess>, Instant)>,
}

impl PeriodicTask for Pools {
    const NAME: &str = "pools";
    const EVERY: Duration = Duration::from_secs(1);

    async fn run(&mut self, context: &NodeContext) {
        for local in &context.hosts {
            let view = context.store.view();
            let Some(host) = view.state.hosts.get(&local.id) else { continue };
            let wanted = wanted_pools(&view.state, host);

            match self.given.get(&local.id) {
                Some((given, at)) if *given == wanted => {
                    let has_changed = !given.is_empty() || !host.pools().is_empty();
                    if has_changed && at.elapsed() < SETTLE_TIME {
                        // The call fails while the driver restarts. The host's sweep reports a lasting failure.
                        _ = report_pools(&context.store, local, &view.state).await;
                    }
                }
                _ => self.give(context, local).await,
            }
        }
    }
}

impl Pools {
    async fn give(&mut self, context: &NodeContext, local: &LocalHost) {
        // A node that has just started may have an old state, which would take pools from running guests.
        let Ok(view) = context.store.read(Consistency::Linearizable).await else { return };
        let state = &view.state;
        let Some(host) = state.hosts.get(&local.id) else { return };

        // A change restarts the driver, which would end a migration.
        let mut vms = state.instances_on(host.id).filter_map(|it| state.vms.get(&it.vm));
        if self.given.contains_key(&host.id) && vms.any(|vm| state.phase(vm) == Phase::Migrating) {
            return;
        }

        let wanted = wanted_pools(state, host);
        let stored = (local.set_pools)(&wanted);
        if context.problems.host(local, "store the host's pools").report(stored).is_some() {
            self.given.insert(host.id, (wanted, Instant::now()));
        }
    }
}

fn wanted_pools(state: &State, host: &Host) -> Vec<PoolAccess> {
    let access = |row: &PoolDefinition| PoolAccess {
        name: row.name.clone(),
        id: row.id,
        location: row.location.clone(),
    };
    let rows = state.pool_definitions.values().filter(|row| row.selects(state, host));
    rows.map(|row| access(row)).collect()
}
