//! Each IP address, MAC address, published port and external address leads to one VM. A NIC's address is in a network of
//! its project, and is the one that its spec asks for.

use std::collections::BTreeSet;

use crate::{State, id::VmId, network::NicAddress, vm::Vm};

pub(super) fn check(state: &State) -> Result<(), String> {
    let (mut ips, mut macs, mut ports) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for vm in state.vms.values() {
        for address in &vm.addresses {
            if !matches_spec(state, vm, address) {
                return Err(format!("{address:?} does not match VM {} and its network", vm.id));
            }
            if !ips.insert((address.network, address.ipv4)) || !macs.insert(address.mac) {
                return Err(format!("{address:?} of VM {} is also another NIC's", vm.id));
            }
        }
        for publish in vm.spec.publish.iter().filter(|_| !vm.deleting) {
            if !ports.insert(publish.outer()) || state.outward_nic(vm).is_none() {
                return Err(format!("port {publish} of VM {} leads to two NICs or none", vm.id));
            }
        }
    }
    let (mut ips, mut vms) = (BTreeSet::new(), BTreeSet::new());
    for address in state.addresses.values() {
        let pool = state.address_pools.get(&address.pool);
        let is_target = |id: VmId| {
            let vm = state.vms.get(&id).filter(|vm| vm.project == address.project);
            vm.is_some_and(|vm| state.outward_nic(vm).is_some()) && vms.insert(id)
        };
        let is_valid = pool.is_some_and(|pool| pool.contains(address.ip))
            && ips.insert(address.ip)
            && address.vm.is_none_or(is_target);
        if !is_valid {
            return Err(format!("external address {} has no pool or VM of its own", address.ip));
        }
    }
    Ok(())
}

fn matches_spec(state: &State, vm: &Vm, address: &NicAddress) -> bool {
    let network = state.network_numbered(address.network);
    network.is_some_and(|it| it.project == vm.project && it.prefix_of(address.ipv4).is_some())
        && vm.macs.get(usize::from(address.nic)) == Some(&address.mac)
        && address.spec(vm).is_some_and(|nic| {
            nic.address.is_none_or(|fixed| fixed == address.ipv4)
                && nic.mac.is_none_or(|fixed| fixed == address.mac)
        })
}
