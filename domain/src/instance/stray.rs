//! Strays: instances that a host has although the state does not place their VM there.
//!
//! After a restore the state may be the one that is wrong: the VM was migrated or failed over after the backup. A row from
//! before the restore therefore proves nothing until its host has reported the instance.

use serde::{Deserialize, Serialize};

use super::{Ended, Instance, Observed, Phase, Proof};
use crate::{
    Draft, Feature, Fence, State,
    follow::Consequence,
    host::Capacity,
    id::{HostId, InstanceId, NodeId, VmId},
};

/// A host's action on a stray.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StrayAction {
    /// Leave it as it is: it may be all that is left of its VM.
    Keep,
    /// Propose [`Found`], which makes it the VM's instance.
    Claim,
    /// End its guest and keep its disks as orphaned disks.
    SetAside,
}

/// A host's report of a stray that is to become its VM's instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Found {
    /// The VM.
    pub vm: VmId,
    /// The new instance's id, minted by the proposer.
    pub instance: InstanceId,
    /// The host that has the stray.
    pub host: HostId,
    /// The host's fence when it saw the stray.
    pub fence: Fence,
    /// The state that the driver observed.
    pub observed: Observed,
    /// The number of starts that the driver has counted.
    pub starts: u32,
}

impl State {
    /// Decides what a host does with a stray of `vm`.
    #[must_use]
    pub fn stray_action(&self, vm: VmId, stray: Observed) -> StrayAction {
        let executes = match stray {
            Observed::Running | Observed::Paused | Observed::Incoming | Observed::Arrived => true,
            Observed::Absent | Observed::Ready | Observed::Stopped(_) => false,
        };
        match self.instance_of(vm) {
            Some(instance) if self.may_replace(instance, stray) => StrayAction::Claim,
            Some(instance) if self.outranks(instance, executes) => StrayAction::SetAside,
            Some(_) => StrayAction::Keep,
            None if executes => StrayAction::Keep,
            None => StrayAction::SetAside,
        }
    }

    /// Whether an instance is certainly the VM, so that another guest or other disks of it can be given up.
    pub(super) fn outranks(&self, instance: &Instance, other_executes: bool) -> bool {
        // An instance with disks is started soon, and no VM may run twice.
        let will_start = || other_executes || !self.may_have_a_twin(instance);
        self.is_known(instance)
            && (!instance.inherited || instance.phase.is_at_rest() && will_start())
    }

    /// Whether a stray is newer than the instance that a restored state has.
    fn may_replace(&self, instance: &Instance, stray: Observed) -> bool {
        let is_wanted = self.vms.get(&instance.vm).is_some_and(|vm| !vm.deleting);
        let is_rented = self.hosts.get(&instance.host).is_some_and(|host| host.zone().is_some());
        let is_migrating = self.spare_of(instance.vm).is_some();
        if !(self.has(Feature::Strays) && instance.inherited && is_wanted)
            || is_rented
            || is_migrating
        {
            return false;
        }
        let is_known = self.is_known(instance);
        match stray {
            // If the row says that its guest runs, its host confirms or corrects that soon.
            Observed::Running | Observed::Paused => !(is_known && instance.phase.executes()),
            Observed::Stopped(Ended::Shutdown | Ended::Killed | Ended::Crashed) if is_known => {
                matches!(instance.phase, Phase::Reserved | Phase::Failed)
            }
            Observed::Stopped(Ended::Shutdown | Ended::Killed | Ended::Crashed) => {
                self.hosts.get(&instance.host).is_some_and(|host| host.ended().is_some())
            }
            // An interrupted migration leaves these, and their disks may be incomplete or old.
            Observed::Absent
            | Observed::Ready
            | Observed::Incoming
            | Observed::Arrived
            | Observed::Stopped(Ended::Migrated) => false,
        }
    }
}

/// Makes a stray its VM's instance, unless the state has changed since the host decided so. The instance on the old host
/// becomes a stray.
pub(super) fn claim(draft: &mut Draft, node: NodeId, found: Found) {
    let state = draft.state();
    let Some(host) = state.hosts.get(&found.host) else { return };
    let Some(old) = state.instance_of(found.vm).cloned() else { return };
    let is_current = host.node == node && host.fence == found.fence && host.is_reachable();
    let is_new = old.host != host.id && !state.instances.contains_key(&found.instance);
    if !(is_current && is_new && host.zone().is_none() && state.may_replace(&old, found.observed)) {
        return;
    }
    // The guest is there whether it fits or not. Rows of VMs that have left the host may still take its capacity.
    let fits =
        state.used_on(host.id).plus(old.booked).fits(host.allocatable(), Capacity::default());
    if !fits {
        draft.then(Consequence::Overbooked(found.host));
    }
    super::remove(draft, old.id, Proof::FoundElsewhere);
    draft.put(Instance {
        id: found.instance,
        host: found.host,
        fence: draft.revision(),
        phase: Phase::Reserved.next(found.observed),
        starts: found.starts,
        ended: None,
        failure: None,
        // The host's next report shows whether its guard knows the guest.
        guarded: false,
        addresses: Vec::new(),
        ..Instance::clone(&old)
    });
}
