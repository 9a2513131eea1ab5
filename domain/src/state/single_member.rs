//! The state of a cluster that goes on with one node: after it lost its majority for good, or from a
//! backup.

use super::State;
use crate::{
    Draft, Feature,
    credential::Credential,
    disk,
    follow::follow,
    host::{self, Capability, Fencing},
    image,
    instance::{Instance, Role},
    node::Node,
    principal::Principal,
    token::JoinToken,
    vm::Vm,
};

/// More changes of a VM's disks than its host can have done since a state was written.
const CHANGES_SINCE: u32 = 1 << 20;

/// What the cluster goes on with.
#[derive(Clone, Debug)]
pub struct Anew {
    /// Its only member.
    pub node: Node,
    /// The epoch; later than any before.
    pub epoch: u16,
    /// Credentials beside those it has.
    pub credentials: Vec<Credential>,
    /// Join tokens.
    pub tokens: Vec<JoinToken>,
}

impl State {
    /// The same cluster in a later epoch, with one node as its only member. What the others may still
    /// do is refused from here on: every fence of this epoch is higher than any of theirs.
    ///
    /// Nobody is known to have ended: the leases of the hosts are no more and will never lapse, since
    /// those that are left behind may renew them among themselves. Join tokens are no more, since they
    /// may have been used there.
    #[must_use]
    pub fn alone(&self, anew: Anew, wall_ms: u64) -> State {
        let Anew { node, epoch, credentials, tokens } = anew;
        let mut state = self.clone();
        debug_assert!(epoch > state.epoch, "{epoch} after {}", state.epoch);
        state.epoch = epoch;
        let mut draft = Draft::new(state, Principal::Founder, wall_ms);
        let others: Vec<_> = self.nodes.keys().copied().filter(|id| *id != node.id).collect();
        for other in others {
            image::forget_holder(&mut draft, other);
            draft.delete::<Node>(other);
        }
        draft.put(node);
        for token in self.tokens.keys().copied() {
            draft.delete::<JoinToken>(token);
        }
        credentials.into_iter().for_each(|row| draft.put(row));
        tokens.into_iter().for_each(|row| draft.put(row));
        disk::assume_pivoted(&mut draft);
        for id in self.hosts.keys().copied() {
            host::lose(&mut draft, id);
            if let Some(host) = draft.state().hosts.get(&id) {
                // What was known is known of another history, in which the host may have booted since.
                let host = host.with(|machine| {
                    (machine.ended, machine.fencing) = (None, Fencing::None);
                });
                draft.put(host);
            }
        }
        let instances: Vec<Instance> =
            draft.state().instances.values().map(|instance| Instance::clone(instance)).collect();
        for instance in instances {
            let (fence, changes) = (draft.revision(), count_higher(&mut draft, &instance));
            draft.put(Instance { fence, inherited: true, changes, ..instance });
        }
        follow(&mut draft);
        draft.finish().0
    }
}

/// A host may have done more changes of a VM's disks than this state has asked for. What is asked for next gets a number
/// above all of them, or it would count as done. The answer is how many the instance has done by the new count.
fn count_higher(draft: &mut Draft, instance: &Instance) -> u32 {
    let state = draft.state();
    let host = state.hosts.get(&instance.host);
    let can_change = instance.role == Role::Active
        && state.has(Feature::DiskChanges)
        && host.is_some_and(|host| host.can(Capability::Disks));
    let Some(vm) = state.vms.get(&instance.vm).filter(|_| can_change) else {
        return instance.changes;
    };
    let (changes, is_done) = (vm.changes + CHANGES_SINCE, instance.changes >= vm.changes);
    let vm = Vm { changes, ..Vm::clone(vm) };
    draft.put(vm);
    // What was still to be done then is done once more: it changes nothing that is so already.
    if is_done { changes } else { instance.changes }
}
