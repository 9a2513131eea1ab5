//! The network `nat`. It is either the NAT of each host, as before protocol 6, or a network of the project that spans
//! hosts. A VM's addresses say which of them it is on.

use std::{collections::BTreeSet, sync::Arc};

use super::{Network, NetworkSpec, ProjectKey, assign::Previous, connection::host_refusal, decide};
use crate::{
    Draft, State,
    host::Host,
    id::VmId,
    limit,
    name::Name,
    project::Project,
    rejected::{Reason, Rejected},
    table::{Resource, RowId},
    vm::{self, Mac, Vm},
};

/// The name of the network that a NIC on `nat` is on, if the project's `nat` spans hosts.
pub const NAT: &str = "nat";

pub(super) fn key(project: &Name) -> ProjectKey {
    (project.clone(), Name::new(NAT).expect("the literal is a name"))
}

fn nat_nics(vm: &Vm) -> impl Iterator<Item = usize> {
    let nics = vm.spec.nics.iter().enumerate();
    nics.filter(|(_, nic)| nic.network == vm::Network::Nat).map(|(position, _)| position)
}

pub(super) fn has_address(vm: &Vm, position: usize) -> bool {
    vm.addresses.iter().any(|address| usize::from(address.nic) == position)
}

fn is_on_host_nat(vm: &Vm) -> bool {
    nat_nics(vm).any(|position| !has_address(vm, position))
}

/// Whether the VM's NICs on `nat` are on the project's network. A VM stays where it is. A new one falls back to the
/// host's NAT if it could not run otherwise: drivers of earlier releases and rented machines have nothing else.
pub(super) fn uses_network(state: &State, vm: &Vm, previous: Previous) -> bool {
    if nat_nics(vm).next().is_none() {
        return false;
    }
    let host = state.host_of(vm);
    let may_be_rented = vm.spec.rent.is_some();
    match previous {
        Previous::HostNat(_) => return true,
        Previous::Row(old) if is_on_host_nat(old) => return false,
        Previous::Row(old) if nat_nics(old).next().is_some() => {
            return host.is_some() || !may_be_rented;
        }
        Previous::None | Previous::Row(_) | Previous::Backup(_) => {}
    }
    if may_be_rented || !state.projects.get(&vm.project).is_some_and(|it| it.nat_spans_hosts) {
        return false;
    }
    let needs_network = !vm.spec.publish.is_empty()
        || state.group_of(vm).is_some_and(|group| !group.rules.publish.is_empty())
        || vm.spec.nics.iter().any(|nic| nic.network == vm::Network::Nat && nic.needs_address());
    let pinned = vm.spec.host.as_ref().and_then(|name| state.host_named(name));
    needs_network
        || match host.or(pinned) {
            Some(host) => host_refusal(state, host).is_none(),
            None => has_capable_host(state),
        }
}

fn has_capable_host(state: &State) -> bool {
    let mut linked = state.host_links.keys().filter_map(|id| state.hosts.get(id));
    linked.any(|host| host_refusal(state, host).is_none())
}

/// Creates a project's network `nat` when its first NIC needs it, so that its prefix avoids what hosts have reported by
/// then.
pub(super) fn ensure_network(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let networks = &draft.state().networks;
    if networks.contains_key(&key(project)) {
        return Ok(());
    }
    draft.ensure_below_limit("networks", networks.len(), limit::NETWORKS_MAX)?;
    decide::add(draft, key(project), NetworkSpec::default())
}

/// The preview of converting a project's `nat`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conversion {
    /// The VMs that are on their host's NAT, by name. Each converted one gets new IP addresses.
    pub vms: Vec<(VmId, VmConversion)>,
    /// The other projects that share the hosts' NAT with this one. Their VMs and the converted ones no longer reach
    /// each other.
    pub separated_projects: Vec<Name>,
    /// The converted VMs with a network configuration of their own, which may name addresses that end.
    pub with_network_config: Vec<VmId>,
}

/// The effect of a conversion on one VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VmConversion {
    /// It has no guest, and starts on the network.
    AtOnce,
    /// Its guest stays on the host's NAT until it is stopped and started.
    AtRestart,
    /// It is left out, for this reason. It no longer reaches the converted VMs.
    Stays(String),
}

/// Lists what converting a project's `nat` would do now.
///
/// # Errors
/// If the project does not exist, or no host can connect networks.
pub fn conversion(state: &State, project: &Name) -> Result<Conversion, Rejected> {
    let row = state.projects.get(project);
    let row = row.ok_or_else(|| Rejected::not_found(Project::KIND, project))?;
    if !has_capable_host(state) {
        let message =
            "no host can connect networks that span hosts; run `novacron doctor` on the hosts";
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    let (mut vms, mut with_network_config, mut macs) = (Vec::new(), Vec::new(), BTreeSet::new());
    for vm in state.vms_in(project).filter(|vm| !vm.deleting && is_on_host_nat(vm)) {
        let outcome = vm_conversion(state, vm, &mut macs);
        if !vm.spec.network_config.is_empty() && !matches!(outcome, VmConversion::Stays(_)) {
            with_network_config.push(vm.id);
        }
        vms.push((vm.id, outcome));
    }
    let shares_nat = |other: &&Arc<Project>| {
        !row.isolated
            && !other.isolated
            && other.name != *project
            && state.vms_in(&other.name).any(|vm| is_on_host_nat(vm))
    };
    let separated = state.projects.values().filter(shares_nat).map(|other| other.name.clone());
    Ok(Conversion { vms, separated_projects: separated.collect(), with_network_config })
}

/// `macs` collects the addresses of the converted VMs. Those from before protocol 5 are in no index, and can be equal.
fn vm_conversion(state: &State, vm: &Vm, macs: &mut BTreeSet<Mac>) -> VmConversion {
    let pinned = vm.spec.host.as_ref().and_then(|name| state.host_named(name));
    let refusal = |host: &Arc<Host>| host_refusal(state, host);
    let is_taken = |mac: &Mac| state.is_mac_of_other_vm(*mac, vm.id) || macs.contains(mac);
    let reason = if vm.spec.rent.is_some() {
        "it may run on a rented machine".to_owned()
    } else if state.migration_of(vm.id).is_some() {
        "it is migrating".to_owned()
    } else if let Some(refusal) = state.host_of(vm).or(pinned).and_then(refusal) {
        format!("its host is {refusal}")
    } else if let Some(mac) = vm.nic_macs().into_iter().find(is_taken) {
        format!("another VM has its MAC address {mac}")
    } else {
        macs.extend(vm.nic_macs());
        let has_guest = state.instance_of(vm.id).is_some_and(|it| it.phase.is_in_memory());
        return if has_guest { VmConversion::AtRestart } else { VmConversion::AtOnce };
    };
    VmConversion::Stays(reason)
}

pub(super) fn convert(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let preview = conversion(draft.state(), project)?;
    ensure_network(draft, project)?;
    if let Some(row) = draft.state().projects.get(project).filter(|row| !row.nat_spans_hosts) {
        draft.put(Project { nat_spans_hosts: true, ..Project::clone(row) });
    }
    for (id, outcome) in preview.vms {
        if matches!(outcome, VmConversion::Stays(_)) {
            continue;
        }
        let old = vm::find_vm(draft, id, None)?;
        let mut vm = Vm { macs: old.nic_macs(), generation: old.generation + 1, ..old.clone() };
        super::assign(draft, &mut vm, Previous::HostNat(&old))?;
        draft.put(vm);
    }
    draft.reply_object(Network::KIND, key(project).text());
    Ok(())
}
