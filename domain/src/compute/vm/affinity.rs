//! Affinity and anti-affinity between the VMs of a project, selected by labels.
//!
//! A rule names a failure domain: a host label such as `rack`. Without one, each host is its own domain. Anti-affinity
//! is symmetric: a VM is not placed in the domain of another VM whose rule excludes it.

mod crowding;
mod near;

pub use crowding::Crowding;
pub(crate) use near::NearIndex;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Vm;
use crate::{
    State,
    host::Host,
    id::{HostId, VmId},
    instance::{Instance, Role},
    label::{LabelKey, Labels, has_all},
    name::Name,
    variants::variants,
};

/// How placement ranks the suitable hosts.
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

/// Placement constraints. They apply when the VM is placed or migrated; a running VM is not moved to satisfy them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PlacementRules {
    /// Labels that its host must have.
    pub host_labels: Labels,
    /// Affinity: it must share a domain with a VM that has these labels, if there is any.
    pub near: Labels,
    /// Anti-affinity: it must not share a domain with VMs that have these labels.
    pub apart_from: Labels,
    /// The host label that defines domains for the affinity rules. `None`: each host is a domain.
    pub domain: Option<LabelKey>,
    /// How the suitable hosts are ranked.
    pub scoring: Scoring,
    /// The countries (`DE`) and territories (`eu`) that it and its disks may be in. Empty: anywhere.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub countries: BTreeSet<String>,
    /// Agreements, such as `hipaa`: its host's label of each name must be a date that has not passed.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub attested: BTreeSet<Name>,
    /// The longest round trip from its host to each of these locations, milliseconds.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub latency_ms: BTreeMap<Name, u32>,
    /// Soft anti-affinity: suitable hosts whose domain has the fewest VMs with these labels come first.
    #[serde(skip_serializing_if = "Labels::is_empty")]
    pub prefer_apart_from: Labels,
}

impl PlacementRules {
    /// Whether no rule is set.
    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == PlacementRules::default()
    }

    /// Whether it has a rule for countries, agreements or round trips.
    #[must_use]
    pub fn has_demands(&self) -> bool {
        !(self.countries.is_empty() && self.attested.is_empty() && self.latency_ms.is_empty())
    }

    /// Whether these three rules are the same in `other`.
    pub(super) fn has_same_demands(&self, other: &PlacementRules) -> bool {
        self.countries == other.countries
            && self.attested == other.attested
            && self.latency_ms == other.latency_ms
    }

    /// Copies each of these three rules from `other`, unless it is set.
    pub fn inherit_demands(&mut self, other: &PlacementRules) {
        if self.countries.is_empty() {
            self.countries.clone_from(&other.countries);
        }
        if self.attested.is_empty() {
            self.attested.clone_from(&other.attested);
        }
        if self.latency_ms.is_empty() {
            self.latency_ms.clone_from(&other.latency_ms);
        }
    }

    /// The bytes of the names in these three rules.
    pub(super) fn demand_bytes(&self) -> usize {
        let names = self.attested.iter().chain(self.latency_ms.keys()).map(Name::as_str);
        names.chain(self.countries.iter().map(String::as_str)).map(str::len).sum()
    }

    /// Whether it has an affinity or anti-affinity rule.
    #[must_use]
    pub fn has_affinity(&self) -> bool {
        !(self.near.is_empty() && self.apart_from.is_empty() && self.prefer_apart_from.is_empty())
    }
}

/// A failure domain: one host, or all hosts with a label and value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Domain {
    Host(HostId),
    Labelled(LabelKey, String),
}

impl Domain {
    /// The domain of a host; `None` if the host lacks the label.
    fn of(host: &Host, label: Option<&LabelKey>) -> Option<Domain> {
        match label {
            None => Some(Domain::Host(host.id)),
            Some(label) => {
                host.labels.get(label).map(|value| Domain::Labelled(label.clone(), value.clone()))
            }
        }
    }

    fn contains(&self, host: &Host) -> bool {
        match self {
            Domain::Host(id) => *id == host.id,
            Domain::Labelled(label, value) => host.labels.get(label) == Some(value),
        }
    }

    fn describe(&self) -> String {
        match self {
            Domain::Host(_) => "there".to_owned(),
            Domain::Labelled(label, value) => format!("in {label} {value}"),
        }
    }
}

/// The domains that a VM must use or avoid in the current state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Affinity {
    /// Forbidden domains, each with the VM that causes it.
    forbidden: Vec<(Domain, Name)>,
    /// The domains of those VMs' replicas.
    replicas: Vec<Domain>,
    /// The VM must be in one of these domains. `None`: any domain.
    near: Option<Vec<(Domain, Name)>>,
    /// See [`Affinity::vms_read`].
    vms_read: usize,
}

impl Affinity {
    /// Evaluates the VM's own rules and other VMs' anti-affinity to it. `planned` has the placements that the current
    /// plan has made so far.
    #[must_use]
    pub fn of(state: &State, vm: &Vm, planned: &[(VmId, HostId)]) -> Affinity {
        Affinity::evaluate(state, vm, near_candidates(state, vm, planned), planned)
    }

    /// Evaluates only anti-affinity, and so does not read the VMs that this one must be near.
    pub(crate) fn apart_only(state: &State, vm: &Vm) -> Affinity {
        Affinity::evaluate(state, vm, Vec::new(), &[])
    }

    fn evaluate(state: &State, vm: &Vm, near: Vec<VmId>, planned: &[(VmId, HostId)]) -> Affinity {
        let (rules, index) = (&vm.spec.placement, &state.indexes.vm_labels);
        let mut vms_read = 0;
        let mut locate = |ids: Vec<VmId>, selector: Option<&Labels>| {
            vms_read += ids.len();
            let others = ids.iter().filter(|id| **id != vm.id).filter_map(|id| state.vms.get(id));
            let others = others.filter(|other| selector.is_none_or(|it| matches(it, other)));
            locations(state, others.map(|other| (other.id, &**other)).collect(), planned)
        };
        let avoiding = locate(index.vms_avoiding(&vm.project, &vm.spec.labels), None);
        let avoided =
            locate(index.candidates(&vm.project, &rules.apart_from), Some(&rules.apart_from));
        let near = locate(near, Some(&rules.near));

        let domain_and_name = |other: &Vm, host: &Host, rules: &PlacementRules| {
            Some((Domain::of(host, rules.domain.as_ref())?, other.name.clone()))
        };
        let avoiding =
            avoiding.into_iter().map(|(other, host)| (other, host, &other.spec.placement));
        let apart = avoiding.chain(avoided.into_iter().map(|(other, host)| (other, host, rules)));
        let replicas = apart.clone().filter_map(|(other, _, rules)| {
            let host = state.hosts.get(&crate::hooks::failover_host(state, other)?)?;
            Domain::of(host, rules.domain.as_ref())
        });
        let forbidden =
            apart.filter_map(|(other, host, rules)| domain_and_name(other, host, rules));
        // A VM on a host that takes no more VMs does not attract others.
        let near = near.into_iter().filter(|(_, host)| host.is_schedulable());
        let near: Vec<_> =
            near.filter_map(|(other, host)| domain_and_name(other, host, rules)).collect();
        let near = Some(near).filter(|near| !near.is_empty());
        Affinity { forbidden: forbidden.collect(), replicas: replicas.collect(), near, vms_read }
    }

    /// The number of VMs that were read to evaluate the rules.
    #[must_use]
    pub const fn vms_read(&self) -> usize {
        self.vms_read
    }

    /// Whether any host will do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.forbidden.is_empty() && self.near.is_none()
    }

    /// Like [`Affinity::refusal`] for anti-affinity, but it names the rule's labels instead of a VM, so that it is the
    /// same for many hosts.
    #[must_use]
    pub fn rule_refusal(&self, state: &State, vm: &Vm, host: &Host) -> Option<String> {
        let (_, other) = self.forbidden.iter().find(|(domain, _)| domain.contains(host))?;
        let other = state.vm_named(&vm.project, other)?;
        let text = |labels: &Labels| {
            let pairs = labels.iter().map(|(key, value)| format!("{key}={value}"));
            pairs.collect::<Vec<_>>().join(" and ")
        };
        let own = &vm.spec.placement.apart_from;
        Some(match matches(own, other) {
            true => format!("excluded by anti-affinity to VMs with {}", text(own)),
            false => {
                let labels = text(&other.spec.placement.apart_from);
                format!("excluded by the anti-affinity of other VMs to {labels}")
            }
        })
    }

    /// Returns why the VM may not be on a host, as a phrase for a placement summary such as "3 excluded by affinity to
    /// …".
    #[must_use]
    pub fn refusal(&self, host: &Host) -> Option<String> {
        self.anti_affinity_refusal(host).or_else(|| self.affinity_refusal(host))
    }

    pub(crate) fn anti_affinity_refusal(&self, host: &Host) -> Option<String> {
        let (domain, other) = self.forbidden.iter().find(|(domain, _)| domain.contains(host))?;
        Some(format!("excluded by anti-affinity to VM {other}, which is {}", domain.describe()))
    }

    /// Whether the VM on `host` would keep another VM from starting from its replica.
    #[must_use]
    pub fn blocks_replica(&self, host: &Host) -> bool {
        self.replicas.iter().any(|domain| domain.contains(host))
    }

    fn affinity_refusal(&self, host: &Host) -> Option<String> {
        let near = self.near.as_ref()?;
        if near.iter().any(|(domain, _)| domain.contains(host)) {
            return None;
        }
        let (domain, other) = near.first()?;
        let elsewhere = match domain {
            Domain::Host(_) => "elsewhere".to_owned(),
            Domain::Labelled(..) => domain.describe(),
        };
        Some(format!("excluded by affinity to VM {other}, which is {elsewhere}"))
    }
}

/// Returns enough VMs to find every host that satisfies the `near` rule of `vm`.
fn near_candidates(state: &State, vm: &Vm, planned: &[(VmId, HostId)]) -> Vec<VmId> {
    let selector = &vm.spec.placement.near;
    if selector.is_empty() {
        return Vec::new();
    }

    match state.indexes.near.one_per_host(state, vm) {
        Some(placed) => placed.into_iter().chain(planned.iter().map(|(other, _)| *other)).collect(),
        None => state.indexes.vm_labels.candidates(&vm.project, selector),
    }
}

/// The instances of a VM that count for affinity.
fn placed_instances(state: &State, vm: VmId) -> impl Iterator<Item = &Instance> {
    let instances = [state.instance_of(vm), state.secondary_of(vm)].into_iter().flatten();
    instances.map(|instance| &**instance).filter(|instance| instance.role != Role::Retiring)
}

/// Whether a VM has all the labels. An empty selector matches no VM.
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
    let instances = vms.keys().flat_map(|vm| placed_instances(state, *vm));
    let placed = instances.map(|instance| (instance.vm, instance.host));
    let rows = |(vm, host)| Some((*vms.get(&vm)?, &**state.hosts.get(&host)?));
    let mut found: Vec<_> = placed.chain(planned.iter().copied()).filter_map(rows).collect();
    found.sort_by_key(|(vm, _)| &vm.name);
    found
}

/// Returns the label that a host lacks, as a phrase for a placement summary such as "3 without label rack=a".
#[must_use]
pub fn label_refusal(rules: &PlacementRules, host: &Host) -> Option<String> {
    let wanted = rules.host_labels.iter();
    let mut missing = wanted.filter(|(label, value)| host.labels.get(*label) != Some(*value));
    missing.next().map(|(label, value)| format!("without label {label}={value}"))
}
