//! Keeps a replica's row in line with its policy, its VM and its hosts.

use super::{HostLoss, Moment, Replica, Rescue};
use crate::{
    Draft, Revision, State,
    disk::Layer,
    id::{HostId, VmId},
    instance::Phase,
    reconcile::Effect,
    vm::{self, Desired, Vm},
};

impl Replica {
    pub(super) fn new(state: &State, vm: &Vm) -> Replica {
        Replica {
            vm: vm.id,
            project: Some(vm.project.clone()),
            complete: None,
            update: None,
            superseded: Layer::FIRST,
            lacks_base: false,
            requested: false,
            missing_since: Moment::now(state),
            took_ms: 0,
            sent_bytes: 0,
            problem: None,
            full_host: None,
            host_loss: None,
            promoted: None,
            last_failover: None,
            rescue: None,
            unused: Vec::new(),
            revision: Revision::ZERO,
            unused_volumes: Vec::new(),
            old_host: None,
        }
    }
}

/// Changes a VM's row, if it has one. Lists the copies that it no longer uses for removal, and deletes the row once it
/// is neither wanted nor has files.
pub(super) fn change(draft: &mut Draft, vm: VmId, edit: impl FnOnce(&State, &mut Replica)) {
    let state = draft.state();
    let Some(old) = state.replicas.get(&vm).cloned() else { return };
    let mut row = Replica::clone(&old);
    edit(state, &mut row);
    row.project = state.vms.get(&vm).map(|vm| vm.project.clone());
    for copy in old.checkpoints().map(|it| it.copy) {
        let is_used = row.promoted == Some(copy) || row.checkpoints().any(|it| it.copy == copy);
        if !is_used && !row.unused.contains(&copy) {
            row.unused.push(copy);
        }
    }
    row.unused.retain(|copy| state.hosts.contains_key(&copy.host));
    row.list_unused_volumes(state, &old);
    row.old_host.take_if(|host| !state.hosts.contains_key(host));
    if old.complete.is_some() && row.complete.is_none() {
        row.missing_since = Moment::now(state);
    }
    let is_wanted = || state.vms.get(&vm).is_some_and(|vm| state.wants_replica(vm));
    if row.hosts().next().is_none() && !is_wanted() {
        draft.delete::<Replica>(vm);
    } else if row != *old {
        draft.put(row);
    }
}

impl State {
    /// Whether a policy replicates the VM, or its failover needs that.
    pub(super) fn wants_replica(&self, vm: &Vm) -> bool {
        vm.spec.restarts_from_replica() && !vm.is_passive() || self.replica_policy_of(vm).is_some()
    }

    /// Whether the VM needs [`ApplyPolicies`](super::ReplicaCommand::ApplyPolicies).
    #[must_use]
    pub fn has_replica_policy_changed(&self, vm: &Vm) -> bool {
        match self.replicas.get(&vm.id) {
            None => !vm.deleting && self.wants_replica(vm),
            // While the VM's host is lost, the replica may be the only copy.
            Some(row) if row.checkpoints().next().is_some() => {
                self.replica_policy_of(vm).is_none() && self.can_change_layers(vm)
            }
            Some(row) => row.hosts().next().is_none() && !self.wants_replica(vm),
        }
    }
}

pub(super) fn apply_policy(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| state.has_replica_policy_changed(vm)) else {
        return;
    };
    let Some(row) = state.replicas.get(&id) else {
        let row = Replica::new(state, vm);
        return draft.put(row);
    };
    if row.checkpoints().next().is_some() {
        draft.add_effect(Effect::Reconfigure(id, None));
    }
    change(draft, id, |_, row| (row.complete, row.update, row.problem) = (None, None, None));
}

/// Removes the replica of a VM that was deleted, or whose disks are recreated. Orphaned disks stay.
pub(crate) fn discard(draft: &mut Draft, vm: VmId) {
    change(draft, vm, |_, row| {
        (row.complete, row.update, row.rescue) = (None, None, None);
        row.unused.extend(row.promoted.take());
    });
}

/// Forgets the files on a removed host. `promoted` stays, so that the VM never starts elsewhere without its disks.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId) {
    for vm in draft.state().replicas_on(host).map(|row| row.vm).collect::<Vec<_>>() {
        change(draft, vm, |_, row| {
            row.complete.take_if(|it| it.copy.host == host);
            row.update.take_if(|it| it.copy.host == host);
            row.rescue.take_if(|it| it.host == host);
        });
    }
}

/// Whether no guest writes the VM's disks, and none is about to start.
pub(super) fn is_stopped(state: &State, vm: &Vm) -> bool {
    state.instance_of(vm.id).is_some_and(|instance| match vm.desired {
        Desired::Stopped | Desired::Killed => instance.phase.is_powered_off(),
        Desired::Paused => instance.phase == Phase::Paused,
        Desired::Running => false,
    })
}

/// Whether the VM's disks are getting other content or another place.
pub(super) fn is_replacing_disks(vm: &Vm) -> bool {
    vm.rollback.is_some() || vm.restore.is_some() || vm.copies.moving.is_some()
}

/// Updates the row after a change of its VM or of the VM's instance.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    if !draft.state().replicas.contains_key(&id) {
        return;
    }
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return discard(draft, id) };
    change(draft, id, |state, row| {
        let now = Moment::now(state);
        row.promoted.take_if(|_| vm.rollback.is_none());
        let is_pooled = |it: &Rescue| it.volumes(state, id).any(|volume| volume.pool.is_some());
        row.rescue.take_if(|it| vm.spec.pool.is_some() || is_pooled(it));
        if let Some(update) = &mut row.update {
            update.volumes.retain(|it| it.is_attached(state, id));
        }
        if is_replacing_disks(&vm) {
            row.superseded = row.checkpoints().map(|it| it.layer).fold(row.superseded, Layer::max);
        }
        for checkpoint in row.complete.iter_mut().chain(&mut row.update) {
            let is_unchanged = is_stopped(state, &vm) && checkpoint.change == vm.changes;
            if checkpoint.is_unchanged && !is_unchanged {
                (checkpoint.is_unchanged, checkpoint.taken) = (false, now);
            }
        }
        if let Some(host) = state.host_of(&vm)
            && state.instance_of(id).is_some_and(|instance| vm::has_ended(state, instance))
            && row.host_loss.is_none_or(|loss| loss.lease != host.fence)
        {
            row.host_loss = Some(HostLoss { lease: host.fence, at: now, accepted: false });
        }
    });
}

/// Follows a VM to another project.
pub(crate) fn project_changed(draft: &mut Draft, id: VmId) {
    // Every change sets the project.
    change(draft, id, |_, _| {});
}
