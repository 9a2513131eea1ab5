//! Runs the migrations of VMs to other clusters. The node of the VM's host sends the disks. Without a reachable host,
//! the leader sends the remaining orders. `clouds` runs the migrations to and from rented machines.

mod clouds;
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
    remote::{Copier, Peers},
    task_set::TaskSet,
};

/// The migrations that one node copies at a time. The others wait, and their guests keep running.
const COPIES_MAX: usize = 4;

#[derive(Default)]
pub(super) struct RemoteMigrations {
    jobs: TaskSet<(VmId, OperationId), ()>,
    peers: Peers,
    clouds: clouds::CloudMigrations,
}

impl PeriodicTask for RemoteMigrations {
    const NAME: &str = "remote_migrations";
    const EVERY: Duration = Duration::from_secs(1);
    // It only starts tasks.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        self.jobs.finished().await;
        self.clouds.start(context).await;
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
            copies += usize::from(is_copy && host.is_some());
            let is_ours = match host {
                Some(_) => !is_copy || copies <= COPIES_MAX,
                None => !is_copy && instance.is_none() && context.store.status().is_leader,
            };
            if is_ours {
                let job = job::Job {
                    store: context.store.clone(),
                    clouds: clouds.clone(),
                    peers: self.peers.clone(),
                    copier: host.map(|host| Copier::new(context, host)),
                    vm: vm.id,
                    operation: outgoing.operation,
                };
                wanted.push((vm.id, outgoing.operation));
                self.jobs.spawn((vm.id, outgoing.operation), job.run());
            }
        }
        self.jobs.retain(|key| wanted.contains(key));
    }
}

/// Whether a migration has work for a node.
fn is_due(state: &State, vm: &Vm, outgoing: &Outgoing) -> bool {
    !matches!(outgoing.step, Step::Keep(_)) || state.is_copy_expired(vm)
}
