//! Compares what a VM accepts before and after a change. Firewalls add up and can be renamed, so no single row shows that.

use domain::{
    State, label,
    network::{Firewall, FirewallSpec, Ports},
    vm::{Network, Vm, VmSpec},
    vm_group::VmGroup,
};

use crate::api::visible::effect::Effect;

/// The kind of a loss, and the sentence without its subject.
type Loss = (Effect, String);

pub(super) fn accepts_every_source(spec: &FirewallSpec) -> bool {
    (spec.from.is_none() && spec.from_prefixes.is_empty())
        || spec.from_prefixes.iter().any(|prefix| prefix.length() == 0)
}

pub(super) fn has_bridge(spec: &VmSpec) -> bool {
    spec.nics.iter().any(|nic| matches!(nic.network, Network::Bridge(_)))
}

pub(super) fn vm_loss((before, old): (&State, &Vm), (after, new): (&State, &Vm)) -> Option<Loss> {
    if old.addresses.is_empty() || new.addresses.is_empty() {
        return None;
    }

    let [old, new]: [Vec<&Firewall>; 2] = [(before, old), (after, new)]
        .map(|(state, vm)| state.firewalls_of(vm).map(|row| &**row).collect());
    opened_port(&old, &new)
}

/// Compares a group's templates, which also covers a group without VMs.
pub(super) fn group_loss(old: (&State, &VmGroup), new: (&State, &VmGroup)) -> Option<Loss> {
    let is_reachable = !new.1.template.spec.nics.is_empty();
    let [old, new] = [old, new].map(|(state, group)| firewalls_of_template(state, group));

    if is_reachable && !old.is_empty() && new.is_empty() {
        let predicate = "loses its last firewall, so its new VMs accept every connection";
        return Some((Effect::Exposed, predicate.to_owned()));
    }
    opened_port(&old, &new)
}

fn firewalls_of_template<'a>(state: &'a State, group: &'a VmGroup) -> Vec<&'a Firewall> {
    let spec = &group.template.spec;
    let is_filtered = spec.nics.iter().any(|nic| !matches!(nic.network, Network::Bridge(_)));

    let firewalls = state.firewalls_in(&group.project).map(|row| &**row);
    firewalls.filter(|row| is_filtered && label::has_all(&spec.labels, &row.spec.to)).collect()
}

/// Describes a port that only some sources could reach, and that all can now.
fn opened_port(old: &[&Firewall], new: &[&Firewall]) -> Option<Loss> {
    let mut listed =
        old.iter().flat_map(|row| row.spec.ports.iter().map(move |ports| (row, *ports)));
    let (firewall, ports) =
        listed.find(|&(_, ports)| !is_public(old, ports) && is_public(new, ports))?;

    let predicate = format!(
        "accepts every source on port {ports}, which firewall {} has kept for some",
        firewall.name
    );
    Some((Effect::Widened, predicate))
}

/// Whether every source can reach any of these ports.
fn is_public(firewalls: &[&Firewall], ports: Ports) -> bool {
    let overlaps = |open: &Ports| {
        open.protocol == ports.protocol && open.first <= ports.last && ports.first <= open.last
    };
    firewalls.iter().any(|Firewall { spec, .. }| {
        accepts_every_source(spec) && (spec.ports.is_empty() || spec.ports.iter().any(overlaps))
    })
}
