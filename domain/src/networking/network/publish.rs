//! Published ports: a port of every host that leads to one VM, or to the members of a VM group.

use std::collections::BTreeSet;

use super::{NicAddress, Publish};
use crate::{
    Draft, Feature, State, limit,
    name::Name,
    project,
    rejected::{Rejected, Violation},
    vm::Vm,
};

impl State {
    /// The NIC to which a VM's published ports and external address lead. It is the first one that is not on a private
    /// network, because the guest's responses follow its default route. `None` if that NIC has no address from the
    /// cluster.
    #[must_use]
    pub fn outward_nic<'a>(&self, vm: &'a Vm) -> Option<&'a NicAddress> {
        let position = self.default_route_nic(vm);
        let address = vm.addresses.iter().find(|address| usize::from(address.nic) == position)?;
        (!self.network_numbered(address.network)?.private).then_some(address)
    }

    /// The position of the first NIC that is not on a private network; 0 if all are.
    pub(super) fn default_route_nic(&self, vm: &Vm) -> usize {
        let is_private = |position: usize| {
            let address = vm.addresses.iter().find(|it| usize::from(it.nic) == position);
            address.and_then(|it| self.network_numbered(it.network)).is_some_and(|it| it.private)
        };
        (0..vm.spec.nics.len()).find(|position| !is_private(*position)).unwrap_or(0)
    }

    /// Whether a VM or a VM group publishes this port, or a host uses it.
    pub(super) fn is_port_taken(&self, publish: Publish) -> bool {
        self.indexes.networks.publisher(publish.protocol, publish.port).is_some()
            || self
                .indexes
                .networks
                .published_by_groups
                .contains_key(&(publish.protocol, publish.port))
            || self.host_links.values().any(|link| link.uses_port(publish.protocol, publish.port))
    }
}

/// Whether the command's author may publish this port in the project.
pub(super) fn is_offered(draft: &Draft, project: &Name, publish: Publish) -> bool {
    let offers = project::offers_for_caller(draft, project).ok().flatten();
    let offered = offers.and_then(|offers| offers.ports.as_ref());
    offered.is_none_or(|offered| offered.iter().any(|ports| ports.contains(publish.outer())))
}

/// Refuses further ports that are not offered to a project, or that exceed its share or the cluster's limit.
pub(crate) fn check_new_ports(
    draft: &Draft,
    project: &Name,
    field: &str,
    ports: &[Publish],
) -> Result<(), Rejected> {
    let state = draft.state();
    let is_checked = (1..=limit::VM_PUBLISHED_PORTS_MAX).contains(&ports.len());
    if !is_checked || !state.has(Feature::MoreShares) {
        return Ok(());
    }
    let refused = ports.iter().filter(|it| !is_offered(draft, project, **it)).map(|publish| {
        let message = format!(
            "port {} is not offered to project {project}; see `novacron project get`, or ask an admin of the cluster",
            publish.outer()
        );
        Violation::new(field, message)
    });
    Rejected::check_violations(refused.collect())?;
    let (index, what, max) =
        (&state.indexes.networks, "published ports", limit::PUBLISHED_PORTS_MAX);
    let (total, own) = (
        index.published.len() + index.published_by_groups.len(),
        usize::try_from(index.published_counts.of(project)).unwrap_or(max),
    );
    let others = ports.len() - 1;
    draft.ensure_below_limit(what, (total + others).min(max), max)?;
    project::check_count(draft, project, what, own.saturating_add(others), max)
}

/// Checks the ways in of a VM that has its new addresses. Ports that it has published before stay valid.
pub(super) fn violations(state: &State, vm: &Vm) -> Vec<Violation> {
    let (index, ports) = (&state.indexes.networks, &vm.spec.publish);
    let needs_outward = !ports.is_empty() || index.external_by_vm.contains_key(&vm.id);
    if needs_outward && state.outward_nic(vm).is_none() {
        let message = "published ports and external addresses need a first NIC on a network that spans hosts and is \
                       not private; choose such a network, or run `novacron network convert nat`";
        return vec![Violation::new("spec.nics", message)];
    }
    let is_own = |it: Publish| index.publisher(it.protocol, it.port) == Some(vm.id);
    port_violations(state, "spec.publish", ports, is_own)
}

/// Checks the ports of a VM or a VM group. `is_own` says whether it has the hosts' port already.
pub(super) fn port_violations(
    state: &State,
    field: &str,
    ports: &BTreeSet<Publish>,
    is_own: impl Fn(Publish) -> bool,
) -> Vec<Violation> {
    let index = &state.indexes.networks;
    let too_many = Violation::check_range(field, ports.len(), 0..=limit::VM_PUBLISHED_PORTS_MAX);
    if let Some(violation) = too_many {
        return vec![violation];
    }
    let (mut seen, mut total) =
        (BTreeSet::new(), index.published.len() + index.published_by_groups.len());
    let problems = ports.iter().filter_map(|publish| {
        let outer = publish.outer();
        let is_new = !is_own(*publish);
        total += usize::from(is_new);
        let message = if !publish.is_valid() {
            "needs TCP or UDP, and ports from 1 to 65535".to_owned()
        } else if !seen.insert(outer) {
            format!("has port {outer} twice; remove one")
        } else if is_new && state.is_port_taken(*publish) {
            format!("a host, a VM or a VM group uses port {outer}; choose another one, and write it before the guest's: PORT:{}", publish.to_port)
        } else if is_new && total > limit::PUBLISHED_PORTS_MAX {
            format!("the cluster has {} published ports, which is the limit; remove some first", limit::PUBLISHED_PORTS_MAX)
        } else {
            return None;
        };
        Some(Violation::new(field, message))
    });
    problems.collect()
}
