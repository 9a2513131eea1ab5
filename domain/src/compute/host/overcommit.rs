//! CPU overcommit: each CPU of one of the cluster's own machines counts as several vCPUs.
//!
//! Each machine stores the setting's value, so that its row alone gives its capacity, also in an event.

use std::sync::Arc;

use super::{Capacity, Host, Machine};
use crate::{Draft, State, cost, setting::Key};

/// The value at which a vCPU is a whole CPU.
const WHOLE_PERCENT: u64 = 100;

impl State {
    /// The value for [`Machine::cpu_overcommit_percent`].
    pub(super) fn cpu_overcommit_percent(&self) -> Option<u64> {
        Some(self.setting(Key::CpuOvercommitPercent)).filter(|percent| *percent != WHOLE_PERCENT)
    }
}

impl Machine {
    /// The capacity available to VMs.
    pub(super) fn allocatable(&self) -> Capacity {
        let own = self.capacity.minus(self.reserved);
        let Some(percent) = self.cpu_overcommit_percent else { return own };
        let cpu_millicores = own.cpu_millicores.saturating_mul(percent) / WHOLE_PERCENT;
        Capacity { cpu_millicores, ..own }
    }

    /// Recomputes [`Machine::overcommitted`] for this allocated capacity.
    pub(super) fn check_allocation(&mut self, used: Capacity) {
        self.overcommitted = !used.fits(self.allocatable(), Capacity::default());
    }
}

impl Host {
    /// Returns why one VM cannot have this many vCPUs here, as a phrase for a placement summary. The hypervisor has a
    /// limit, or they would wait for each other even on an idle host. Without overcommit, the host's capacity already
    /// excludes the latter.
    #[must_use]
    pub fn vcpu_refusal(&self, vcpus: u32) -> Option<String> {
        let max = self.cpus().vcpus_max;
        if max > 0 && vcpus > max {
            return Some(format!("limited to {max} vCPUs in one VM"));
        }
        let machine = self.machine().filter(|it| it.cpu_overcommit_percent.is_some())?;
        let is_too_many = u64::from(vcpus) * 1_000 > machine.capacity.cpu_millicores;
        is_too_many.then(|| format!("too small for {vcpus} vCPUs in one VM"))
    }
}

/// Stores the setting in every machine. One that has too little capacity now keeps its VMs, and gets no more.
pub(crate) fn apply_cpu_overcommit(draft: &mut Draft) {
    let percent = draft.state().cpu_overcommit_percent();
    let is_outdated =
        |host: &&Arc<Host>| host.machine().is_some_and(|it| it.cpu_overcommit_percent != percent);
    let hosts: Vec<_> = draft.state().hosts.values().filter(is_outdated).cloned().collect();
    if !hosts.is_empty() && !draft.state().host_prices.is_empty() {
        // The VMs' shares of a host's price change with its capacity.
        cost::bill_hosts_until_now(draft);
    }
    for host in hosts {
        let used = draft.state().allocated_on(host.id);
        draft.put(host.with_machine(|machine| {
            machine.cpu_overcommit_percent = percent;
            machine.check_allocation(used);
        }));
    }
}
