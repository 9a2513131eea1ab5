//! Handlers of network commands.

use std::collections::BTreeSet;

use super::{
    NAT, Network, NetworkSpec, Prefix, ProjectKey,
    draw::{self, Obstacles},
};
use crate::{
    Draft, Revision, State, limit, project,
    rejected::{Reason, Rejected, Violation},
    table::{Resource, RowId},
    vm,
    vm_group::VmGroup,
};

fn find(state: &State, key: &ProjectKey, etag: Option<Revision>) -> Result<Network, Rejected> {
    super::find(&state.networks, key, |network| network.revision, etag)
}

pub(super) fn create(
    draft: &mut Draft,
    key: ProjectKey,
    spec: NetworkSpec,
) -> Result<(), Rejected> {
    let (project, name) = &key;
    project::offers_for_caller(draft, project)?;
    if draft.state().networks.contains_key(&key) {
        return Err(Rejected::name_taken_in(project, Network::KIND, name));
    }
    project::check_row_limit::<Network>(draft, Some(project), "networks", limit::NETWORKS_MAX)?;
    Rejected::check_violations(spec_violations(draft.state(), &key, &spec))?;
    draft.reply_object(Network::KIND, key.text());
    add(draft, key, spec)
}

/// Stores a network whose spec is well-formed, with drawn prefixes where the spec names none.
pub(super) fn add(draft: &mut Draft, key: ProjectKey, spec: NetworkSpec) -> Result<(), Rejected> {
    let state = draft.state();
    let obstacles = Obstacles::of(state);
    let (number, ipv6) = draw::number(&obstacles, &key)?;
    let mut network = Network {
        project: key.0,
        name: key.1,
        number,
        private: spec.private,
        prefixes: Vec::new(),
        ipv6: spec.vlan.is_none().then_some(spec.ipv6.unwrap_or(ipv6)),
        routed: BTreeSet::new(),
        joined: BTreeSet::new(),
        vlan: spec.vlan,
        revision: Revision::ZERO,
    };
    if let Some(prefix) = spec.prefix {
        check_named(draft, &obstacles, &network, "prefix", prefix)?;
        network.prefixes.push(prefix);
    }
    add_routed(draft, &obstacles, &mut network, spec.routed)?;
    if network.vlan.is_none() && network.prefixes.is_empty() {
        network.prefixes.push(draw::next_prefix(&obstacles, &network)?);
    }
    draft.put(network);
    Ok(())
}

/// Creates a private network with the prefixes of `original`, or with new ones if it has none.
pub(crate) fn add_private_copy(
    draft: &mut Draft,
    key: ProjectKey,
    original: Option<&Network>,
) -> Result<(), Rejected> {
    project::check_row_limit::<Network>(draft, Some(&key.0), "networks", limit::NETWORKS_MAX)?;
    add(draft, key.clone(), NetworkSpec { private: true, ..NetworkSpec::default() })?;
    if let Some(Network { prefixes, ipv6, routed, vlan: None, .. }) = original.cloned() {
        draft.put(Network { prefixes, ipv6, routed, ..find(draft.state(), &key, None)? });
    }
    Ok(())
}

fn spec_violations(state: &State, key: &ProjectKey, spec: &NetworkSpec) -> Vec<Violation> {
    let is_nat = key.1.as_str() == NAT;
    let spans_hosts = state.projects.get(&key.0).is_some_and(|project| project.nat_spans_hosts);
    let only_vlan = NetworkSpec { vlan: spec.vlan.clone(), ..NetworkSpec::default() };
    let problems = [
        (key.1.as_str() == "none", "name", "means a VM without a NIC; choose another name"),
        (
            is_nat && !spans_hosts,
            "name",
            "is the NAT of each host in this project; run `novacron network convert nat`, or choose another name",
        ),
        (
            is_nat && (spec.private || spec.vlan.is_some()),
            "name",
            "is reserved for the project's network with a way out; choose another name",
        ),
        (
            spec.vlan.is_some() && *spec != only_vlan,
            "vlan",
            "is a part of the existing network; leave out the prefixes and private",
        ),
        (
            spec.vlan.as_ref().is_some_and(|vlan| !(1..=4_094).contains(&vlan.id)),
            "vlan",
            "must be 1 to 4094",
        ),
        (
            spec.prefix.is_some_and(|it| !it.is_ipv4() || !(16..=29).contains(&it.length())),
            "prefix",
            "must be an IPv4 prefix of /16 to /29",
        ),
        (
            spec.ipv6.is_some_and(|it| it.is_ipv4() || it.length() != 64 || draw::is_special(it)),
            "ipv6",
            "must be an IPv6 prefix of /64 for unicast addresses, such as fd00:1::/64",
        ),
        (
            spec.ipv6.is_some() && !spec.private,
            "ipv6",
            "can be chosen only for a private network; leave it out",
        ),
    ];
    let found = problems.into_iter().filter(|(is_found, ..)| *is_found);
    found.map(|(_, field, message)| Violation::new(field, message)).collect()
}

fn add_routed(
    draft: &Draft,
    obstacles: &Obstacles,
    network: &mut Network,
    routed: BTreeSet<Prefix>,
) -> Result<(), Rejected> {
    let count = network.routed.len() + routed.len();
    let too_many = Violation::check_range("routed", count, 0..=limit::ROUTED_PREFIXES_MAX);
    Rejected::check_violations(too_many.into_iter().collect())?;
    for prefix in routed {
        check_named(draft, obstacles, network, "routed", prefix)?;
        network.routed.insert(prefix);
    }
    Ok(())
}

/// Refuses a prefix that a user chose. In the shared namespace it hides these addresses of the outside from all hosts
/// and guests, so only a caller with a role in the cluster may leave the cluster's first range.
fn check_named(
    draft: &Draft,
    obstacles: &Obstacles,
    network: &Network,
    field: &str,
    prefix: Prefix,
) -> Result<(), Rejected> {
    let is_limited = !network.private && project::is_project_scoped(draft);
    let others = draft.state().networks_in(&network.project);
    let others = others.filter(|other| !other.private && other.number != network.number);
    let held = others.flat_map(|other| other.all_prefixes()).chain(network.all_prefixes());
    let held: u64 = held.chain([prefix]).map(Prefix::ipv4_count).sum();
    let [range, ..] = draw::ranges();
    let message = if is_limited && !range.contains(prefix) {
        format!(
            "{prefix} is outside {range}; choose a part of that, or ask an admin of the cluster"
        )
    } else if is_limited && held > limit::PROJECT_IPV4_ADDRESSES_MAX {
        format!(
            "{prefix} would give the project more than {} addresses; choose a smaller one, or ask an admin of the cluster",
            limit::PROJECT_IPV4_ADDRESSES_MAX
        )
    } else if let Some(obstacle) = obstacles.find(network, prefix) {
        format!("{prefix} overlaps {obstacle}; choose another one")
    } else {
        return Ok(());
    };
    Rejected::check_violations(vec![Violation::new(field, message)])
}

pub(super) fn update(
    draft: &mut Draft,
    key: &ProjectKey,
    routed: BTreeSet<Prefix>,
    etag: Option<Revision>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let mut network = find(state, key, etag)?;
    if network.vlan.is_some() && !routed.is_empty() {
        let message = "is not for a VLAN, whose addresses the existing network manages";
        return Rejected::check_violations(vec![Violation::new("routed", message)]);
    }
    for prefix in network.routed.difference(&routed) {
        let mut allowed = state.indexes.networks.allowed_in(network.number, *prefix);
        if let Some(vm) = allowed.find_map(|(_, vm)| state.vms.get(&vm)) {
            let message = format!(
                "VM {} is allowed addresses in {prefix}; remove them from its NIC first",
                vm.name
            );
            return Err(Rejected::new(Reason::NetworkInUse, message));
        }
    }
    let added = &routed - &network.routed;
    network.routed.retain(|prefix| routed.contains(prefix));
    add_routed(draft, &Obstacles::of(state), &mut network, added)?;
    draft.reply_object(Network::KIND, key.text());
    draft.put(network);
    Ok(())
}

pub(super) fn delete(
    draft: &mut Draft,
    key: &ProjectKey,
    etag: Option<Revision>,
) -> Result<(), Rejected> {
    let network = find(draft.state(), key, etag)?;
    let named = vm::Network::Named(network.name.clone());
    let names_it = |group: &VmGroup| {
        group.templates().flat_map(|it| &it.spec.nics).any(|nic| nic.network == named)
    };
    if let Some(group) = draft.state().vm_groups_in(&network.project).find(|it| names_it(it)) {
        let message = format!(
            "a template of VM group {} has a NIC on network {}; change the template and wait for its trial to end, or delete the group first",
            group.name, network.name
        );
        return Err(Rejected::new(Reason::NetworkInUse, message));
    }
    if let Some(vm) = draft.state().vms_on_network(&network).next() {
        let message = format!(
            "VM {} has a NIC on network {}; remove the NIC, or delete the VM first",
            vm.name, network.name
        );
        return Err(Rejected::new(Reason::NetworkInUse, message));
    }
    draft.reply_object(Network::KIND, key.text());
    remove(draft, &network);
    Ok(())
}

/// Deletes the row, and separates the networks that are joined to it.
pub(super) fn remove(draft: &mut Draft, network: &Network) {
    network.joined.iter().for_each(|other| forget_joined(draft, other, &network.key()));
    draft.delete::<Network>(network.key());
}

fn forget_joined(draft: &mut Draft, key: &ProjectKey, other: &ProjectKey) {
    let Some(mut network) = draft.state().networks.get(key).map(|row| Network::clone(row)) else {
        return;
    };
    if network.joined.remove(other) {
        draft.put(network);
    }
}

pub(super) fn join(
    draft: &mut Draft,
    key: &ProjectKey,
    other: &ProjectKey,
) -> Result<(), Rejected> {
    let sides = [
        ("network", find(draft.state(), key, None)?, other),
        ("other", find(draft.state(), other, None)?, key),
    ];
    for (field, network, partner) in &sides {
        let name = &network.name;
        let message = if key == other {
            "is named twice; name two networks".to_owned()
        } else if network.private || network.vlan.is_some() {
            format!(
                "{name} is private or a VLAN, and cannot be joined; give a VM a NIC on each network instead"
            )
        } else if network.joined.len() >= limit::JOINED_NETWORKS_MAX
            && !network.joined.contains(*partner)
        {
            let count = network.joined.len();
            let message = format!(
                "network {name} is joined to {count} others, which is the limit; leave one first"
            );
            return Err(Rejected::new(Reason::LimitReached, message));
        } else {
            continue;
        };
        return Rejected::check_violations(vec![Violation::new(*field, message)]);
    }
    for (_, mut network, partner) in sides {
        if network.joined.insert(partner.clone()) {
            draft.put(network);
        }
    }
    draft.reply_object(Network::KIND, key.text());
    Ok(())
}

/// Succeeds if the networks are not joined, so that it does not reveal whether `other` exists.
pub(super) fn leave(
    draft: &mut Draft,
    key: &ProjectKey,
    other: &ProjectKey,
) -> Result<(), Rejected> {
    find(draft.state(), key, None)?;
    forget_joined(draft, key, other);
    forget_joined(draft, other, key);
    draft.reply_object(Network::KIND, key.text());
    Ok(())
}
