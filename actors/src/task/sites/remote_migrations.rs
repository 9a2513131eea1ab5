//! Runs the migrations of VMs to other clusters. The node of the VM's host sends the disks. Without a reachable host,
//! the leader sends the remaining orders.

mod job;

use std::time::Duration;

use domain::{
    State,
    id::{OperationId, VmId},
    remote::{Outgoing, Step},
    vm::Vm,
};

use crate::{
    context::NodeContext,
    host::host_guard::host_if_leased,
    periodic::PeriodicTask,
    remote::Peers,
    transfer::{Copier, Jobs},
};

/// The migrations that one node copies at a time. The others wait, and their guests keep running.
const COPIES_MAX: usize = 4;

#[derive(Default)]
pub(crate) struct RemoteMigrations {
    jobs: Jobs<(VmId, OperationId)>,
    peers: Peers,
}

impl PeriodicTask for RemoteMigrations {
    const NAME: &str = "remote_migrations";
    const EVERY: Duration = Duration::from_secs(1);
    // It only starts tasks.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let Some(clouds) = &context.clouds else { return };
        let view = context.store.view();
        let state = &view.state;
        let mut due: Vec<_> = state.outgoing_vms().filter(|it| is_due(state, it.0, it.1)).collect();
        due.sort_by_key(|(_, outgoing)| outgoing.operation);
        let (mut wanted, mut copies) = (Vec::new(), 0);
        for (vm, outgoing) in due {
            let instance = state.instance_of(vm.id).filter(|it| state.is_reachable(it));
            let host = context.hosts.iter().find(|host| {
                instance.is_some_and(|it| it.host == host.id)
                    && host_if_leased(&context.store, state, host).is_some()
            });
            let is_copy = outgoing.step.is_before_switch();
            // The oldest migrations keep their places during a backoff, since their guests may be stopped.
            copies += usize::from(is_copy && host.is_some());
            let is_ours = match host {
                Some(_) => !is_copy || copies <= COPIES_MAX,
                None => !is_copy && instance.is_none() && context.store.status().is_leader,
            };
            wanted.extend(is_ours.then_some(((vm.id, outgoing.operation), host)));
        }
        self.jobs.retain(job::RETRY_DELAY_MAX, |key| wanted.iter().any(|it| it.0 == *key)).await;
        for (key @ (vm, operation), host) in wanted {
            self.jobs.start(key, (usize::MAX, |_: &_| true), |()| {
                let (store, peers) = (context.store.clone(), self.peers.clone());
                let copier = host.map(|host| Copier::new(context, host));
                job::Job { store, clouds: clouds.clone(), peers, copier, vm, operation }.run()
            });
        }
    }
}

/// Whether a migration has work for a node.
fn is_due(state: &State, vm: &Vm, outgoing: &Outgoing) -> bool {
    !matches!(outgoing.step, Step::Keep(_)) || state.is_copy_expired(vm)
}
