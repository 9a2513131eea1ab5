//! VMs that look otherwise because their host is lost, or is heard of again.
//!
//! Nothing changes in their rows, so no event would have them. They are told as they are, with the ticks that follow: a
//! host may have thousands, and a watcher gets what one entry changed in one message.

use crate::{
    Draft, Feature,
    id::{HostId, VmId},
    instance::Role,
};

/// About how many bytes of VMs an entry tells.
const BYTES_MAX: usize = 512 * 1024;

/// The VMs of a host are to be told.
pub(super) fn note(draft: &mut Draft, host: HostId) {
    let state = draft.state();
    if !state.has(Feature::ReachabilityEvents) {
        return;
    }
    let instances = state.instances_on(host).filter(|instance| instance.role == Role::Active);
    let vms: Vec<VmId> = instances.map(|instance| instance.vm).collect();
    draft.will_tell(vms);
}

/// Tells as many as one message has room for.
pub(crate) fn tell(draft: &mut Draft) {
    let mut bytes = 0;
    while bytes < BYTES_MAX
        && let Some(vm) = draft.state().untold.get_min().copied()
    {
        bytes += draft.tell(vm);
    }
}
