//! Soft anti-affinity. Only the planner evaluates it, to rank the suitable hosts.

use std::collections::BTreeMap;

use super::{Domain, locations, matches};
use crate::{
    State,
    host::Host,
    id::{HostId, VmId},
    label::LabelKey,
    limit,
    vm::Vm,
};

/// The number of VMs in each domain from which a VM prefers to be apart.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Crowding {
    label: Option<LabelKey>,
    counts: BTreeMap<Domain, usize>,
    vms_read: usize,
}

impl Crowding {
    /// Evaluates the VM's `prefer_apart_from`. `planned` has the placements that the current plan has made so far.
    ///
    /// For a large group, counts only the [`limit::PREFER_APART_VMS_MAX`] VMs that were created last before this one,
    /// so the group still takes the domains in turn.
    #[must_use]
    pub fn of(state: &State, vm: &Vm, planned: &[(VmId, HostId)]) -> Crowding {
        let rules = &vm.spec.placement;
        let selector = &rules.prefer_apart_from;
        if selector.is_empty() {
            return Crowding::default();
        }
        let ids = state.indexes.vm_labels.neighbours(vm, selector, limit::PREFER_APART_VMS_MAX);
        let others = ids.iter().filter_map(|id| state.vms.get(id));
        let others = others.filter(|other| matches(selector, other));
        let others = others.map(|other| (other.id, &**other)).collect();
        let mut counts: BTreeMap<Domain, usize> = BTreeMap::new();
        for (_, host) in locations(state, others, planned) {
            if let Some(domain) = Domain::of(host, rules.domain.as_ref()) {
                *counts.entry(domain).or_default() += 1;
            }
        }
        Crowding { label: rules.domain.clone(), counts, vms_read: ids.len() }
    }

    /// The number of such VMs in the domain of `host`.
    #[must_use]
    pub fn at(&self, host: &Host) -> usize {
        let domain = Domain::of(host, self.label.as_ref());
        domain.and_then(|domain| self.counts.get(&domain).copied()).unwrap_or(0)
    }

    /// The number of VMs that were read to evaluate the rule.
    #[must_use]
    pub const fn vms_read(&self) -> usize {
        self.vms_read
    }
}
