//! How a VM leaves its host: which VMs can be migrated, and who asks for it, a person or a drain.

use super::{
    Desired, Vm,
    decide::{existing, idle, settled},
};
use crate::{
    Draft, Feature, State,
    disk::stays_with_disks,
    follow::Consequence,
    host::{Capability, Schedule, missing_migration},
    id::{HostId, OperationId, VmId},
    instance::Phase as InstancePhase,
    operation::{self, CopyWish, Kind, Migration, Operation, StepName},
    rejected::{Reason, Rejected},
};

/// Before what people ask for one by one, unless they say otherwise.
const EVACUATION_PRIORITY: u8 = 50;

pub(super) fn migrate(
    draft: &mut Draft,
    id: VmId,
    to: Option<HostId>,
    wish: CopyWish,
    priority: u8,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = existing(draft, id, None)?;
    may_migrate(draft.state(), &vm)?;
    let state = draft.state();
    if to.is_some() && to == state.instance_of(id).map(|instance| instance.host) {
        let message = format!("VM {} is already on that host", vm.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    if let (Some(from), Some(to)) = (state.host_of(&vm), to.and_then(|to| state.hosts.get(&to)))
        && state.has(Feature::Capabilities)
        && let Some(why) = missing_migration(from, to)
    {
        let message = format!("host {} cannot run VM {}: {why}", to.name, vm.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    let policy = state.migration_policy_of(&vm);
    let mut terms = policy.map(|policy| policy.terms).unwrap_or_default();
    terms.copy = wish.over(terms.copy);
    let migration =
        Some(Box::new(Migration::new(to, terms, policy.map(|policy| policy.name.clone()))));
    let opened = operation::open(draft, operation, Kind::Migrate, &vm)?;
    let opened = opened.at(StepName::Reserve, draft.wall_ms());
    draft.then(Consequence::Begin(Box::new(Operation { priority, migration, ..opened })));
    draft.reply_operation(operation);
    draft.reply_object("vm", id);
    Ok(())
}

/// Whether the VM could be migrated now, with its guest if that executes.
///
/// # Errors
/// Why it cannot.
pub fn may_migrate(state: &State, vm: &Vm) -> Result<(), Rejected> {
    idle(vm)?;
    settled(state, vm)?;
    if !state.instance_of(vm.id).is_some_and(|instance| can_migrate(instance.phase, vm.desired)) {
        let message = format!(
            "VM {} is {}; only a running, paused or stopped VM can be migrated",
            vm.name,
            state.phase(vm).as_str()
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    if !state.instance_of(vm.id).is_some_and(|instance| state.is_reachable(instance)) {
        let message = format!("the host of VM {} is unreachable", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    if let Some(host) = state.host_of(vm) {
        host.expect(Capability::Migrate)?;
    }
    if let Some(pinned) = &vm.spec.host {
        let message = format!("VM {} is pinned to host {pinned} and cannot be migrated", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    if let Some(why) = stays_with_disks(state, vm) {
        let message = format!("VM {} cannot be migrated: {why}", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    if state.spare_of(vm.id).is_some() {
        let message = format!(
            "an old instance of VM {} is still being removed from another host; try again later",
            vm.name
        );
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    Ok(())
}

/// Whether an instance is as its VM is to be: nothing is under way that would change while it moves.
pub(crate) const fn can_migrate(instance: InstancePhase, desired: Desired) -> bool {
    match desired {
        Desired::Running => matches!(instance, InstancePhase::Running),
        Desired::Paused => matches!(instance, InstancePhase::Paused),
        Desired::Stopped | Desired::Killed => instance.is_at_rest(),
    }
}

/// Has a guest leave a host that is being drained, unless it has left or cannot.
pub(crate) fn evacuate(draft: &mut Draft, id: VmId, operation: OperationId) {
    let state = draft.state();
    let host = state.instance_of(id).and_then(|instance| state.hosts.get(&instance.host));
    if host.is_some_and(|host| host.schedule == Schedule::Draining) {
        let drain = host.and_then(|host| host.drain);
        // What refuses it now is looked at again in the next round.
        let _ = migrate(draft, id, None, CopyWish::default(), EVACUATION_PRIORITY, operation);
        if let Some(drain) = drain {
            belongs(draft, operation, drain);
        }
    }
}

/// Makes an operation that was opened a part of `whole`.
pub(super) fn belongs(draft: &mut Draft, operation: OperationId, whole: OperationId) {
    let operations = &draft.state().operations;
    if let (Some(opened), Some(whole)) = (operations.get(&operation), operations.get(&whole)) {
        let part = Operation::clone(opened).part_of(whole);
        draft.put(part);
    }
}

/// Has a guest come back to the host that it left because that was drained, as a part of `whole`.
pub(crate) fn send_home(
    draft: &mut Draft,
    id: VmId,
    host: HostId,
    operation: OperationId,
    whole: OperationId,
) {
    let home = draft.state().vms.get(&id).and_then(|vm| vm.home);
    if home != Some(host) {
        return;
    }
    // What is busy, or neither runs nor rests, stays where it is.
    let wish = CopyWish::default();
    let _ = migrate(draft, id, Some(host), wish, EVACUATION_PRIORITY, operation);
    belongs(draft, operation, whole);
}
