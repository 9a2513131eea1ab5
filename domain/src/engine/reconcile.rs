//! Effects and rechecks: the step that runs after a command's handler.
//!
//! A handler writes only rows of its own resource. It requests changes to other rows as effects (`Effect`). Each
//! written row queues rechecks, which run until the queue is empty. Rechecks have a fixed order, so every node gets the
//! same result.
//!
//! ```text
//!  command ─► handler ─► own rows, effects ─► rows ─► rechecks ─► rows ─► … ─► queue is empty ─► workers are assigned
//! ```
//!
//! A command with many items, such as a node's reports, acts like many small commands: this step runs after each item.

mod effect;

use std::collections::BTreeSet;

pub(crate) use effect::Effect;

use crate::{
    Draft,
    advice::{self, AdviceId, AdviceSubject},
    backup, cost, disk, host,
    id::{HostId, VmId},
    network, operation, released, remote, replica, restore, snapshot, vm, vm_group,
};

/// The key of something to evaluate again after a change. The lowest key runs first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Recheck {
    /// A host became reachable or unreachable, or its lease was granted again.
    HostReachability(HostId),
    /// There is new evidence that a host's guests have ended.
    GuestsEnded(HostId),
    /// The VM got an instance on another host, or a new operation: check whether the operation can begin.
    Readiness(VmId),
    /// The VM, its instances or its operation have changed.
    Vm(VmId),
    /// Hosts or pools were added or removed, so more disks may be removable.
    Pools,
    /// A host has become fit or unfit to be the gate of rented machines.
    Gates,
    /// A VM's rented machine, or something that its price depends on, has changed.
    Charges(VmId),
    /// Running advice may be able to take its next step.
    Advice(AdviceId),
    /// The prices in the saving of this VM or host may have changed. It follows the charges, which it reads.
    Saving(AdviceSubject),
}

/// The pending rechecks, in order.
pub type RecheckQueue = BTreeSet<Recheck>;

/// More rechecks than this in a row mean that two handlers undo each other.
const RECHECKS_MAX: usize = 10_000_000;

/// Applies the queued effects, then runs rechecks until none is left.
///
/// # Panics
/// If the rechecks never end. The command is then refused as a bug, on every node.
pub(crate) fn reconcile(draft: &mut Draft) {
    draft.step(|draft| {
        while let Some(next) = draft.next_effect() {
            next.apply(draft);
        }
        run_rechecks(draft);
    });
}

fn run_rechecks(draft: &mut Draft) {
    for _ in 0..RECHECKS_MAX {
        match draft.next_recheck() {
            Some(Recheck::HostReachability(host)) => {
                host::reachability_changed(draft, host);
                vm_group::host_changed(draft, host);
                cost::host_changed(draft, host);
                advice::subject_changed(draft, AdviceSubject::Host(host));
            }
            Some(Recheck::GuestsEnded(host)) => host::guests_ended(draft, host),
            Some(Recheck::Pools) => released::protocol5::disks::recheck_cleanups(draft),
            Some(Recheck::Gates) => network::reconcile_gates(draft),
            Some(Recheck::Charges(vm)) => {
                cost::reconcile_charges(draft, vm);
                advice::subject_changed(draft, AdviceSubject::Vm(vm));
            }
            Some(Recheck::Advice(id)) => advice::advance(draft, id),
            Some(Recheck::Saving(subject)) => advice::reconcile_saving(draft, subject),
            Some(Recheck::Readiness(vm)) => operation::update_readiness(draft, vm),
            Some(Recheck::Vm(vm)) => {
                reconcile_vm(draft, vm);
                advice::vm_changed(draft, vm);
                replica::reconcile(draft, vm);
                released::protocol4::cancel_recheck(draft, vm);
            }
            None => return,
        }
    }
    unreachable!("the rechecks do not terminate");
}

/// Reconciles a VM. Most VMs need only the last step, so the others are skipped to save table lookups.
fn reconcile_vm(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id) else { return };
    let (deleting, has_changes) = (vm.deleting, vm.has_disk_changes());
    let (is_member, is_remote) = (vm.group.is_some(), vm.remote.is_some());
    let is_tunnelled = vm.spec.is_tunnelled();
    if vm.restore.is_some() {
        restore::reconcile(draft, id);
    }
    if is_tunnelled {
        network::reconcile_tunnel(draft, id);
    }
    if is_remote {
        remote::reconcile(draft, id);
    }
    if has_changes {
        snapshot::reconcile_memory(draft, id);
        backup::reconcile(draft, id);
    }
    if deleting {
        vm::continue_deletion(draft, id);
    }
    if deleting || has_changes {
        disk::reconcile(draft, id);
    }
    if is_member {
        network::reconcile_member_address(draft, id);
        vm_group::reconcile_member(draft, id);
    }
    operation::reconcile(draft, id);
    crate::instance::end_obsolete_wait(draft, id);
}
