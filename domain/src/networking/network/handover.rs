//! Gives a VM's only NIC to the VM that replaces it.
//!
//! Both VMs have a NIC on the same network, and exchange them. So no address ever leads to two VMs.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Address, NicAddress, Publish, assign};
use crate::{
    Draft, State,
    id::VmId,
    name::Name,
    vm::{Network, Nic, Vm, VmSpec},
};

/// A NIC, with everything that leads to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MovableNic {
    nic: Nic,
    address: NicAddress,
    publish: BTreeSet<Publish>,
    /// The name of its external address.
    external: Option<Name>,
}

impl MovableNic {
    /// Names its published ports and its external address.
    #[must_use]
    pub fn ways_in(&self) -> BTreeSet<String> {
        let ports = self.publish.iter().map(|publish| format!("port {publish}"));
        ports.chain(self.external.iter().map(|name| format!("external address {name}"))).collect()
    }

    pub(crate) fn without_ways_in(self) -> MovableNic {
        MovableNic { publish: BTreeSet::new(), external: None, ..self }
    }
}

impl State {
    /// A VM's NIC, if it has just one, and that is on a routed network of its project.
    #[must_use]
    pub fn movable_nic(&self, vm: &Vm) -> Option<MovableNic> {
        let ([nic], [address]) = (&vm.spec.nics[..], &vm.addresses[..]) else { return None };

        matches!(nic.network, Network::Named(_)).then(|| MovableNic {
            nic: nic.clone(),
            address: *address,
            publish: vm.spec.publish.clone(),
            external: self.external_address_of(vm.id).map(|external| external.name.clone()),
        })
    }
}

/// Gives a NIC to the VM `to`. If `from` has it, the two exchange their NICs. Otherwise `to` gets the addresses if they are
/// free, with the ports and the external address that are free too.
///
/// # Errors
/// If another VM has one of the addresses. Nothing is changed then.
pub(crate) fn hand_over(
    draft: &mut Draft,
    wanted: &MovableNic,
    from: Option<VmId>,
    to: VmId,
) -> Result<(), String> {
    let state = draft.state();
    let with_nic = |id: VmId| {
        let vm = state.vms.get(&id)?;
        Some((vm.clone(), state.movable_nic(vm)?))
    };
    let Some((receiver, spare)) = with_nic(to) else { return Ok(()) };
    let giver = from.and_then(with_nic).filter(|(_, nic)| nic.address == wanted.address);

    if let Some((giver, nic)) = giver {
        // The giver keeps the ways in that it has got since, because the receiver may lack their firewalls.
        let (publish, later_ports) = nic.publish.iter().partition(|it| wanted.publish.contains(it));
        let external = nic.external.clone().filter(|_| nic.external == wanted.external);
        let later_external = nic.external.clone().filter(|_| external.is_none());

        // The index has room for one external address of each VM.
        attach(draft, &receiver, &spare, None);
        install(draft, &receiver, &MovableNic { publish, external, ..nic });
        install(
            draft,
            &giver,
            &MovableNic { publish: later_ports, external: later_external, ..spare },
        );
        return Ok(());
    }

    let free = free_part(state, &receiver, wanted)?;
    attach(draft, &receiver, &spare, None);
    install(draft, &receiver, &free);
    Ok(())
}

/// Returns the NIC without what other VMs have taken since.
fn free_part(state: &State, vm: &Vm, wanted: &MovableNic) -> Result<MovableNic, String> {
    let NicAddress { mac, ipv4, network, .. } = wanted.address;
    let network = state.network_numbered(network).ok_or("its network was deleted")?;
    if state.is_mac_of_other_vm(mac, vm.id) {
        return Err(format!("another VM has its MAC address {mac}"));
    }
    if !assign::is_unused(state, vm.id, network, ipv4) {
        return Err(format!("another VM has its address {ipv4}"));
    }

    let is_detached = |name: &Name| {
        let external = state.addresses.get(&(vm.project.clone(), name.clone()));
        external.is_some_and(|external| external.vm.is_none())
    };
    Ok(MovableNic {
        publish: wanted.publish.iter().copied().filter(|it| !state.is_port_taken(*it)).collect(),
        external: wanted.external.clone().filter(is_detached),
        ..wanted.clone()
    })
}

fn install(draft: &mut Draft, vm: &Vm, nic: &MovableNic) {
    let spec = VmSpec {
        nics: vec![nic.nic.clone()],
        publish: nic.publish.clone(),
        ..VmSpec::clone(&vm.spec)
    };
    // An own host gives the guest its NIC at the next start. A provider knows nothing of it.
    let is_rented = draft.state().host_of(vm).is_some_and(|host| host.zone().is_some());

    draft.put(Vm {
        spec: Arc::new(spec),
        generation: vm.generation + u32::from(!is_rented),
        macs: vec![nic.address.mac],
        addresses: vec![nic.address],
        ..vm.clone()
    });
    attach(draft, vm, nic, Some(vm.id));
}

/// Leads a NIC's external address to another VM of the project, or to none.
fn attach(draft: &mut Draft, of_project: &Vm, nic: &MovableNic, vm: Option<VmId>) {
    let key = nic.external.clone().map(|name| (of_project.project.clone(), name));
    if let Some(external) = key.and_then(|key| draft.state().addresses.get(&key)) {
        draft.put(Address { vm, ..Address::clone(external) });
    }
}
