//! The start order: a guest with a delay starts only after the VMs in its `failover_after` have run that long.

use super::{Desired, Vm, is_down_with_host};
use crate::{State, instance::Phase, limit};

impl State {
    /// The VM for which the start of this VM's guest waits.
    #[must_use]
    pub fn starts_after(&self, vm: &Vm) -> Option<&Vm> {
        if vm.spec.start_delay_s == 0 || !should_run(vm) {
            return None;
        }
        self.instance_of(vm.id).filter(|instance| instance.phase.is_powered_off())?;

        let earlier =
            vm.spec.failover_after.iter().filter_map(|name| self.vm_named(&vm.project, name));
        let mut earlier =
            earlier.map(|other| &**other).filter(|other| other.id != vm.id && !other.deleting);
        earlier.find(|other| self.now_ms < self.wait_end_ms(vm, other))
    }

    /// The lease time until which `vm` waits for `other`. The wait for a VM that does not come up is limited, which also
    /// ends a cycle.
    fn wait_end_ms(&self, vm: &Vm, other: &Vm) -> u64 {
        let instance = self.instance_of(other.id).filter(|it| self.is_state_known(it));
        let runs = instance.is_some_and(|it| it.phase == Phase::Running)
            && !is_down_with_host(self, other);

        if !should_run(other) {
            // VMs that are started together are accepted one after the other.
            vm.desired_since_ms + limit::START_TOGETHER_MS
        } else if runs {
            other.restarts.started_ms + u64::from(vm.spec.start_delay_s) * 1_000
        } else if other.spec.start_delay_s > 0 && self.is_in_delay(other) {
            u64::MAX
        } else {
            vm.desired_since_ms.max(vm.restarts.not_before_ms) + limit::START_ORDER_WAIT_MS
        }
    }

    /// Whether a VM's own delay is running, which ends by itself.
    fn is_in_delay(&self, vm: &Vm) -> bool {
        let delay_ms = u64::from(vm.spec.start_delay_s) * 1_000 + limit::HOST_INSPECTION_MS;
        let mut earlier =
            vm.spec.failover_after.iter().filter_map(|name| self.vm_named(&vm.project, name));

        earlier.any(|other| {
            let runs = self.instance_of(other.id).is_some_and(|it| it.phase == Phase::Running);
            runs && self.now_ms < other.restarts.started_ms + delay_ms
        })
    }
}

const fn should_run(vm: &Vm) -> bool {
    matches!(vm.desired, Desired::Running | Desired::Paused) && !vm.deleting
}
