//! Recovery and restore: the state of a cluster that continues with one node, after losing its majority permanently or
//! from a backup.

use super::State;
use crate::{
    Draft, Feature, Revision,
    credential::{self, Credential},
    deleted_vm, disk,
    host::{self, Capability, Fencing},
    image,
    instance::{Instance, Role},
    node::Node,
    principal::Principal,
    reconcile::reconcile,
    remote, restore,
    token::JoinToken,
    vm::{self, Vm},
    vm_group, volume,
};

/// More disk changes than a host can have applied to one VM since the state was saved.
pub(crate) const CHANGE_COUNT_GAP: u32 = 1 << 20;

/// The most gaps that one restore adds, so that a count has room for many restores.
const EPOCH_GAPS_MAX: u16 = 64;

/// The node, epoch and credentials with which the cluster continues.
#[derive(Clone, Debug)]
pub struct NewEpoch {
    /// The only member of the cluster in the new epoch.
    pub node: Node,
    /// The epoch; later than any before.
    pub epoch: u16,
    /// Credentials to add to the existing ones.
    pub credentials: Vec<Credential>,
    /// Join tokens.
    pub tokens: Vec<JoinToken>,
}

impl State {
    /// Returns the state in a later epoch, with one node as its only member. Every fence of this epoch is higher than
    /// any that the former members hold, so their actions are refused from now on.
    ///
    /// No guest is known to have ended. The hosts' leases are dropped and never count as expired, because the former
    /// members may still renew them among themselves. Existing join tokens are deleted, because they may have been used
    /// there.
    #[must_use]
    pub fn with_single_member(&self, new_epoch: NewEpoch, wall_ms: u64) -> State {
        let NewEpoch { node, epoch, credentials, tokens } = new_epoch;
        let mut state = self.clone();
        debug_assert!(epoch > state.epoch, "{epoch} after {}", state.epoch);
        state.epoch = epoch;
        let mut draft = Draft::new(state, Principal::Founder, wall_ms);
        let other_nodes: Vec<_> = self.nodes.keys().copied().filter(|id| *id != node.id).collect();
        for other in other_nodes {
            image::forget_holder(&mut draft, other);
            credential::revoke_of_node(&mut draft, other);
            crate::authority::node_removed(&mut draft);
            draft.delete::<Node>(other);
        }
        let has_keys =
            self.nodes.get(&node.id).is_some_and(|old| old.key_sha256 == node.key_sha256);
        // The only member must vote.
        draft.put(Node { far: None, reached_stores: Default::default(), ..node });
        if !has_keys {
            crate::authority::abandon(&mut draft, "the restored cluster has a new CA");
        }
        crate::maintenance::hold(&mut draft);
        for token in self.tokens.keys().copied() {
            draft.delete::<JoinToken>(token);
        }
        credentials.into_iter().for_each(|row| draft.put(row));
        tokens.into_iter().for_each(|row| draft.put(row));
        disk::assume_pivoted(&mut draft);
        vm::hold_expiries(&mut draft);
        restore::hold_all(&mut draft);
        crate::cloud_migration::hold_all(&mut draft);
        remote::hold_all(&mut draft);
        deleted_vm::hold_all(&mut draft);
        volume::hold_all(&mut draft);
        vm_group::hold_all(&mut draft);
        volume::keep_old_copies(&mut draft);
        crate::orphan::begin_comparison(&mut draft, self);
        for id in self.hosts.keys().copied() {
            host::mark_unreachable(&mut draft, id);
            if let Some(host) = draft.state().hosts.get(&id) {
                // Discard the evidence and the fencing mode: they are from another history, and the host may have
                // booted since.
                let is_far = self.is_far(host.node);
                let host = host.with_machine(|machine| {
                    (machine.fencing_evidence, machine.fencing) = (None, Fencing::None);
                    machine.was_far |= is_far;
                });
                draft.put(host);
            }
        }
        let instances: Vec<Instance> =
            draft.state().instances.values().map(|instance| Instance::clone(instance)).collect();
        // An earlier restore of the same state has used the counts of the epochs in between.
        let gap =
            CHANGE_COUNT_GAP * u32::from(epoch.saturating_sub(self.epoch).clamp(1, EPOCH_GAPS_MAX));
        for instance in instances {
            let fence = draft.revision();
            let changes = raise_change_count(&mut draft, &instance, gap);
            draft.put(Instance { fence, inherited: true, changes, ..instance });
        }
        reconcile(&mut draft);
        crate::audit::begin_branch(self, draft.finish().0, wall_ms)
    }

    /// The last entry in the state from which this one was just made.
    pub(crate) fn last_entry_of(&self, saved: &State) -> Revision {
        // A restored node's id takes the index after the backup. In the lost log, another entry had that index.
        let has_joined =
            self.nodes.contains_key(&saved.index) && !saved.nodes.contains_key(&saved.index);
        Revision::new(saved.epoch, saved.index - u64::from(has_joined))
    }

    /// The last entry of each earlier epoch from which this state descends, oldest first. Protocol 7 did not record them.
    pub(crate) fn forks(&self) -> impl Iterator<Item = Revision> {
        self.audit_branches.values().map(|branch| branch.forked_at)
    }

    /// The last entry of the state from which this one was restored.
    pub(crate) fn restored_at(&self) -> Option<Revision> {
        Some(self.audit_branches.get(&self.epoch)?.forked_at)
    }

    /// Whether another run of this cluster has made an entry: an ancestor after its fork, or one that is no ancestor.
    pub(crate) fn is_outside_history(&self, entry: Revision) -> bool {
        let epoch = entry.epoch();
        match self.forks().find(|fork| fork.epoch() == epoch) {
            Some(fork) => fork < entry,
            None => {
                epoch != self.epoch
                    && epoch > self.forks().next().map_or(self.epoch, Revision::epoch)
            }
        }
    }
}

/// Raises the VM's disk change count. The host may have applied more changes than this state knows of, so the next
/// change needs a number above all of them, or it would count as done. Returns the instance's count in the new
/// numbering.
fn raise_change_count(draft: &mut Draft, instance: &Instance, gap: u32) -> u32 {
    let state = draft.state();
    let host = state.hosts.get(&instance.host);
    let can_change = instance.role == Role::Active
        && state.has(Feature::DiskChanges)
        && host.is_some_and(|host| host.supports(Capability::Disks));
    let Some(vm) = state.vms.get(&instance.vm).filter(|_| can_change) else {
        return instance.changes;
    };
    let changes = vm.changes + gap;
    let is_done = instance.changes >= vm.changes;
    let vm = Vm { changes, ..Vm::clone(vm) };
    draft.put(vm);
    // A change that was pending is applied again, which is idempotent.
    if is_done { changes } else { instance.changes }
}
