//! Where a VM may be beside others: rules about VMs of its project, by their labels.
//!
//! A rule names a domain: the label of hosts that tells which of them fail together, such as `rack`. Without
//! one each host is a domain of its own. To be apart goes both ways: a VM does not come to where one is that
//! is to be apart from it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Vm;
use crate::{
    State,
    host::Host,
    id::{HostId, VmId},
    instance::Role,
    label::{LabelKey, Labels, has_all},
    name::Name,
    variants::variants,
};

/// Which of the possible hosts is best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Scoring {
    /// The emptiest: the loss of a host costs the fewest VMs.
    #[default]
    Spread,
    /// The fullest: hosts that are not needed stay empty.
    Pack,
}

variants!(Scoring: as_str);

/// Where a VM is to be. It holds when the VM is placed or moves; what runs is not moved for it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PlacementRules {
    /// Labels that its host has.
    pub host_labels: Labels,
    /// It is where VMs with these labels are, when there are any.
    pub near: Labels,
    /// It is not where VMs with these labels are.
    pub apart_from: Labels,
    /// The label of hosts that `near` and `apart_from` speak of; the host itself when there is none.
    pub domain: Option<LabelKey>,
    /// Which of the possible hosts is best.
    pub scoring: Scoring,
}

impl PlacementRules {
    /// Whether it asks for nothing.
    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == PlacementRules::default()
    }

    /// Whether it speaks of other VMs.
    #[must_use]
    pub fn has_neighbours(&self) -> bool {
        !self.near.is_empty() || !self.apart_from.is_empty()
    }
}

/// A domain: the label and its value; without a label, one host.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Domain {
    Host(HostId),
    Labelled(LabelKey, String),
}

impl Domain {
    /// The one that a host is in; hosts without the label are in none.
    fn of(host: &Host, label: Option<&LabelKey>) -> Option<Domain> {
        match label {
            None => Some(Domain::Host(host.id)),
            Some(label) => {
                host.labels.get(label).map(|value| Domain::Labelled(label.clone(), value.clone()))
            }
        }
    }

    fn has(&self, host: &Host) -> bool {
        match self {
            Domain::Host(id) => *id == host.id,
            Domain::Labelled(label, value) => host.labels.get(label) == Some(value),
        }
    }

    fn words(&self) -> String {
        match self {
            Domain::Host(_) => "there".to_owned(),
            Domain::Labelled(label, value) => format!("in {label} {value}"),
        }
    }
}

/// Where a VM may be, as things are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Affinity {
    /// Domains where it may not be, each with the VM that is there.
    away: Vec<(Domain, Name)>,
    /// Domains of which one must be its; any, when there is no list.
    near: Option<Vec<(Domain, Name)>>,
    /// See [`Affinity::cost`].
    cost: usize,
}

impl Affinity {
    /// What the rules of a VM, and those of others about it, mean now. `planned` is where VMs are that a
    /// plan has placed.
    #[must_use]
    pub fn of(state: &State, vm: &Vm, planned: &[(VmId, HostId)]) -> Affinity {
        let (rules, index) = (&vm.spec.placement, &state.indexes.vm_labels);
        let mut cost = 0;
        let mut locate = |ids: Vec<VmId>, selector: Option<&Labels>| {
            cost += ids.len();
            let others = ids.iter().filter(|id| **id != vm.id).filter_map(|id| state.vms.get(id));
            let others = others.filter(|other| selector.is_none_or(|it| matches(it, other)));
            locations(state, others.map(|other| (other.id, &**other)).collect(), planned)
        };
        let avoiding = locate(index.avoiding(&vm.project, &vm.spec.labels), None);
        let [avoided, near] = [&rules.apart_from, &rules.near]
            .map(|selector| locate(index.candidates(&vm.project, selector), Some(selector)));

        let named = |other: &Vm, host: &Host, rules: &PlacementRules| {
            Some((Domain::of(host, rules.domain.as_ref())?, other.name.clone()))
        };
        let avoiding =
            avoiding.into_iter().map(|(other, host)| named(other, host, &other.spec.placement));
        let avoided = avoided.into_iter().map(|(other, host)| named(other, host, rules));
        // A VM on a host that takes no more VMs does not attract others.
        let near = near.into_iter().filter(|(_, host)| host.takes_instances());
        let near: Vec<_> = near.filter_map(|(other, host)| named(other, host, rules)).collect();
        let near = Some(near).filter(|near| !near.is_empty());
        Affinity { away: avoiding.chain(avoided).flatten().collect(), near, cost }
    }

    /// The number of VMs that were read to evaluate the rules.
    #[must_use]
    pub const fn cost(&self) -> usize {
        self.cost
    }

    /// Whether any host will do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.away.is_empty() && self.near.is_none()
    }

    /// Why the VM may not be on a host, worded to follow a count of hosts.
    #[must_use]
    pub fn refusal(&self, host: &Host) -> Option<String> {
        if let Some((domain, other)) = self.away.iter().find(|(domain, _)| domain.has(host)) {
            return Some(format!(
                "excluded by anti-affinity to VM {other}, which is {}",
                domain.words()
            ));
        }
        let near = self.near.as_ref()?;
        if near.iter().any(|(domain, _)| domain.has(host)) {
            return None;
        }
        let (domain, other) = near.first()?;
        let elsewhere = match domain {
            Domain::Host(_) => "elsewhere".to_owned(),
            Domain::Labelled(..) => domain.words(),
        };
        Some(format!("excluded by affinity to VM {other}, which is {elsewhere}"))
    }
}

/// Whether a VM has all of some labels. No labels are nobody's.
fn matches(labels: &Labels, vm: &Vm) -> bool {
    !labels.is_empty() && has_all(&vm.spec.labels, labels)
}

/// The hosts on which these VMs are or are about to be, sorted by the VMs' names.
fn locations<'a>(
    state: &'a State,
    vms: BTreeMap<VmId, &'a Vm>,
    planned: &[(VmId, HostId)],
) -> Vec<(&'a Vm, &'a Host)> {
    if vms.is_empty() {
        return Vec::new();
    }
    let instances = vms.keys().flat_map(|vm| [state.instance_of(*vm), state.spare_of(*vm)]);
    let instances = instances.flatten().filter(|instance| instance.role != Role::Retiring);
    let placed = instances.map(|instance| (instance.vm, instance.host));
    let rows = |(vm, host)| Some((*vms.get(&vm)?, &**state.hosts.get(&host)?));
    let mut found: Vec<_> = placed.chain(planned.iter().copied()).filter_map(rows).collect();
    found.sort_by_key(|(vm, _)| &vm.name);
    found
}

/// Why a host's labels are not those that a VM wants, worded to follow a count of hosts.
#[must_use]
pub fn missing_label(rules: &PlacementRules, host: &Host) -> Option<String> {
    let wanted = rules.host_labels.iter();
    let mut missing = wanted.filter(|(label, value)| host.labels.get(*label) != Some(*value));
    missing.next().map(|(label, value)| format!("without label {label}={value}"))
}
