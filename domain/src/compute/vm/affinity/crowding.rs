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
    /// The number of members that never became healthy. `None` unless the VM is in a group whose template has no rule
    /// for spreading.
    failures: Option<BTreeMap<Domain, usize>>,
    vms_read: usize,
}

impl Crowding {
    /// Evaluates the VM's `prefer_apart_from`. Without one, a member of a VM group prefers to be apart from the others
    /// of its template. `planned` has the placements that the current plan has made so far.
    ///
    /// For a large group, counts only the [`limit::PREFER_APART_VMS_MAX`] VMs that were created last before this one,
    /// so the group still takes the domains in turn.
    #[must_use]
    pub fn of(state: &State, vm: &Vm, planned: &[(VmId, HostId)]) -> Crowding {
        let rules = &vm.spec.placement;
        let selector = &rules.prefer_apart_from;
        let max = limit::PREFER_APART_VMS_MAX;
        let member = vm.group.as_ref().filter(|_| selector.is_empty());
        let ids = match member {
            Some(it) => state.indexes.group_members.others(it.group, vm.id).take(max).collect(),
            None if selector.is_empty() => return Crowding::default(),
            None => state.indexes.vm_labels.neighbours(vm, selector, max),
        };
        let others = ids.iter().filter_map(|id| state.vms.get(id));
        let others = others.filter(|other| match member.zip(other.group.as_ref()) {
            Some((own, other)) => own.version == other.version && other.leaves_at_ms.is_none(),
            None => matches(selector, other),
        });
        let others = others.map(|other| (other.id, &**other)).collect();
        let mut counts: BTreeMap<Domain, usize> = BTreeMap::new();
        for (_, host) in locations(state, others, planned) {
            if let Some(domain) = Domain::of(host, rules.domain.as_ref()) {
                *counts.entry(domain).or_default() += 1;
            }
        }
        // A host on which members fail has few of them, and would otherwise get each replacement.
        let failed_hosts = state.group_of(vm).into_iter().flat_map(|group| &group.failed_hosts);
        let failed_hosts = failed_hosts.filter_map(|host| state.hosts.get(host));
        let mut failures: BTreeMap<Domain, usize> = BTreeMap::new();
        for domain in failed_hosts.filter_map(|host| Domain::of(host, rules.domain.as_ref())) {
            *failures.entry(domain.clone()).or_default() += 1;
            *counts.entry(domain).or_default() += max;
        }
        let failures = (member.is_some() && rules.domain.is_none()).then_some(failures);
        Crowding { label: rules.domain.clone(), counts, failures, vms_read: ids.len() }
    }

    /// The number of such VMs in the domain of `host`.
    #[must_use]
    pub fn at(&self, host: &Host) -> usize {
        let domain = Domain::of(host, self.label.as_ref());
        domain.and_then(|domain| self.counts.get(&domain).copied()).unwrap_or(0)
    }

    /// The crowding that outweighs a host's score. For a zone that score is the price, so the members of a group spread
    /// only over the cheapest zones, unless their template asks for more.
    #[must_use]
    pub fn before_score(&self, host: &Host) -> usize {
        match self.failures.as_ref().filter(|_| host.zone().is_some()) {
            Some(failures) => failures.get(&Domain::Host(host.id)).copied().unwrap_or(0),
            None => self.at(host),
        }
    }

    /// The number of VMs that were read to evaluate the rule.
    #[must_use]
    pub const fn vms_read(&self) -> usize {
        self.vms_read
    }
}
