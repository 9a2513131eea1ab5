//! Events for VMs whose status changed because their host became unreachable or reachable again.
//!
//! Their rows do not change, so no event would otherwise contain them. They are spread over the following ticks,
//! because a host may have thousands, and a watcher receives each entry's changes in one message.

use crate::{
    Draft, Feature,
    id::{HostId, VmId},
    instance::Role,
};

/// Approximate limit on the bytes of VMs that one entry's event carries.
const BYTES_MAX: usize = 512 * 1024;

/// Queues pending events for the VMs of a host.
pub(super) fn queue(draft: &mut Draft, host: HostId) {
    let state = draft.state();
    if !state.has(Feature::ReachabilityEvents) {
        return;
    }
    let instances = state.instances_on(host).filter(|instance| instance.role == Role::Active);
    let vms: Vec<VmId> = instances.map(|instance| instance.vm).collect();
    draft.queue_vm_events(vms);
}

/// Adds as many pending VMs to this entry's event as fit into one message.
pub(crate) fn emit_pending_events(draft: &mut Draft) {
    let mut bytes = 0;
    while bytes < BYTES_MAX
        && let Some(vm) = draft.state().pending_vm_events.get_min().copied()
    {
        bytes += draft.emit_vm_event(vm);
    }
}
