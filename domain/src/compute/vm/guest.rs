//! The restart policy: whether and when a guest that ended or was halted is started again.

use serde::{Deserialize, Serialize};

use super::{Desired, RunPolicy, Vm, host_shutdown};
use crate::{Draft, Feature, id::VmId, instance::EndReason, limit, operation, restore::Mode};

/// The restart backoff of a crashing guest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Restarts {
    /// Restarts in a row.
    pub count: u32,
    /// Lease time (the cluster's clock) before which the guest is not started again, milliseconds.
    pub not_before_ms: u64,
    /// Lease time of the last start, milliseconds.
    pub started_ms: u64,
    /// The change count whose report confirms that no cancelled start is in flight, or 0.
    #[serde(skip_serializing_if = "crate::state::is_zero")]
    pub confirming_change: u32,
}

impl Restarts {
    #[must_use]
    pub(crate) const fn reset_backoff(self) -> Restarts {
        Restarts { count: 0, not_before_ms: 0, ..self }
    }
}

/// Updates a VM whose guest has started or ended.
pub(crate) fn instance_ended(draft: &mut Draft, id: VmId, started: bool, ended: Option<EndReason>) {
    if !started && ended.is_none() {
        return;
    }
    let Some(old) = draft.state().vms.get(&id).cloned() else { return };
    let now = draft.state().now_ms;
    let mut vm = Vm::clone(&old);
    if started {
        vm.restarts.started_ms = now;
        vm.restarts.not_before_ms = 0;
        if vm.restart_if_shut_down_until_ms == host_shutdown::UNTIL_STARTED {
            vm.restart_if_shut_down_until_ms = 0;
        }
    }
    let should_run = match vm.desired {
        Desired::Running | Desired::Paused => true,
        Desired::Stopped | Desired::Killed => false,
    };
    // The guest ended for a reboot, a rollback to a snapshot or a restore of its disks.
    let is_restored = vm.restore.as_ref().is_some_and(|restore| restore.mode != Mode::Attach);
    let is_rebooting = || {
        let instance =
            draft.state().instance_of(id).filter(|_| draft.state().has(Feature::Reboots));
        instance.is_some_and(|instance| instance.reboots < vm.reboots)
    };
    if ended.is_some() && should_run && (vm.rollback.is_some() || is_restored || is_rebooting()) {
        vm.restarts = vm.restarts.reset_backoff();
        if vm != *old {
            draft.put(vm);
        }
        return;
    }
    if let Some(ended) = ended
        && should_run
    {
        // The guest shut down for a stop that was cancelled since, or with its host.
        let unintended = ended == EndReason::Shutdown && now < vm.restart_if_shut_down_until_ms;
        let restart = match (vm.spec.run_policy, ended) {
            _ if unintended => true,
            (RunPolicy::Always, _)
            | (_, EndReason::HandedOver)
            | (
                RunPolicy::OnFailure,
                EndReason::Crashed | EndReason::Killed | EndReason::Migrated,
            ) => true,
            (RunPolicy::OnFailure, EndReason::Shutdown) | (RunPolicy::Manual, _) => false,
        };
        if restart {
            schedule_restart(&mut vm.restarts, now);
        } else {
            vm.desired = Desired::Stopped;
            vm.desired_since_ms = now;
        }
        if vm != *old {
            draft.put(vm);
        }
        if !restart {
            operation::guest_ended(draft, id, ended);
        }
        return;
    }
    if vm != *old {
        draft.put(vm);
    }
}

/// Handles a guest that its hypervisor has paused, as when the host's disk is full. It is resumed with the same backoff
/// as after a crash.
pub(crate) fn guest_halted(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| state.has(Feature::ResumeHalted) && !vm.deleting)
    else {
        return;
    };
    let is_backing_off = vm.restarts.not_before_ms > state.now_ms;
    if is_backing_off || !matches!(vm.desired, Desired::Running | Desired::Stopped) {
        return;
    }
    let (mut vm, now_ms) = (Vm::clone(vm), state.now_ms);
    schedule_restart(&mut vm.restarts, now_ms);
    draft.put(vm);
}

/// Doubles the restart delay with each crash, and resets it if the guest ran long enough.
fn schedule_restart(restarts: &mut Restarts, now_ms: u64) {
    if now_ms.saturating_sub(restarts.started_ms) >= limit::RESTART_BACKOFF_RESET_MS {
        restarts.count = 0;
    }
    let delay_ms = (1000_u64 << restarts.count.min(16)).min(limit::RESTART_DELAY_MS_MAX);
    restarts.count = restarts.count.saturating_add(1);
    restarts.not_before_ms = now_ms + delay_ms;
}
