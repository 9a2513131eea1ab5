//! Guests that are shut down because their host shuts down or reboots.

use std::sync::Arc;

use super::{Desired, RunPolicy, Vm};
use crate::{
    Draft, State,
    host::Host,
    id::HostId,
    instance::{Instance, Role},
    limit,
};

/// In [`Vm::restart_if_shut_down_until_ms`]: until the guest is started again.
pub(super) const UNTIL_STARTED: u64 = u64::MAX;

/// Records that a host's guests are shut down with it. No user asked for that, so they are restarted when the host is
/// back, unless their run policy is `manual`.
pub(crate) fn shut_down_with_host(draft: &mut Draft, host: HostId) {
    let state = draft.state();
    let instances = state.instances_on(host).filter(|instance| instance.role == Role::Active);
    let vms = instances.filter_map(|instance| state.vms.get(&instance.vm));
    let vms: Vec<Arc<Vm>> = vms.filter(|vm| wants_guest(vm)).cloned().collect();
    let desired_since_ms = state.now_ms;
    for vm in vms {
        let vm = Vm::clone(&vm);
        match vm.spec.run_policy {
            RunPolicy::Always | RunPolicy::OnFailure => {
                draft.put(Vm { restart_if_shut_down_until_ms: UNTIL_STARTED, ..vm });
            }
            RunPolicy::Manual if vm.operation.is_none() => {
                draft.put(Vm { desired: Desired::Stopped, desired_since_ms, ..vm });
            }
            // It has an operation: decide once its guest is reported as ended.
            RunPolicy::Manual => {}
        }
    }
}

fn wants_guest(vm: &Vm) -> bool {
    match vm.desired {
        Desired::Running | Desired::Paused => true,
        Desired::Stopped | Desired::Killed => false,
    }
}

/// Whether the guest of `instance` was shut down with its host, and the host has had no time to report on it since.
/// This needs a time limit, because a guest that kept running is not reported again.
pub(super) fn was_shut_down(state: &State, vm: &Vm, instance: &Instance) -> bool {
    let not_inspected = |host: &Arc<Host>| {
        let inspected_ms = host.granted_ms + limit::HOST_INSPECTION_MS;
        state.absence_left_ms(host.id).is_some() || state.now_ms < inspected_ms
    };
    vm.restart_if_shut_down_until_ms == UNTIL_STARTED
        && instance.phase.is_in_memory()
        && wants_guest(vm)
        && state.hosts.get(&instance.host).is_some_and(not_inspected)
}

/// Whether the VM's guest was shut down with its host, and that host is expected back.
#[must_use]
pub fn is_down_with_host(state: &State, vm: &Vm) -> bool {
    // Check the VM's row first: alert rules call this for every VM.
    vm.restart_if_shut_down_until_ms == UNTIL_STARTED
        && state.instance_of(vm.id).is_some_and(|instance| {
            state.is_state_known(instance) && was_shut_down(state, vm, instance)
        })
}
