//! Restores of a VM that has a NIC on the network `lab`. The private network `rehearsal` has the same prefix.

use novacron_domain::{
    network::{NetworkCommand, NetworkSpec, Via, plan},
    restore::RestoreTarget,
};

use super::{
    restores::{done, restore},
    *,
};
use crate::{compute::undelete::set_opt_ins, sample::networks::link};

fn on(network: &str) -> VmSpec {
    VmSpec { nics: vec![Nic::on(Network::Named(name(network)))], ..vm_spec() }
}

fn with_backup() -> (World, BackupId) {
    let mut world = cluster_with(&[], &vm_spec());
    set_opt_ins(
        &mut world,
        1,
        &[Capability::Backup, Capability::MigrateLayers, Capability::Networks],
    );
    let report = world.state.link_report(&world.state.hosts[&id(1)], link(1)).unwrap();
    send(&mut world, Command::Link(report)).unwrap();
    for (network, prefix, private) in [
        ("lab", "10.200.0.0/24", false),
        ("rehearsal", "10.200.0.0/24", true),
        ("other", "10.201.0.0/24", false),
    ] {
        let spec = NetworkSpec { prefix: prefix.parse().ok(), private, ..NetworkSpec::default() };
        let network = (name("default"), name(network));
        send(&mut world, Command::Network(NetworkCommand::Create { network, spec })).unwrap();
    }
    let mut world = add_running_vms(world, &[(1, 1)], &on("lab"));
    let backup = back_up(&mut world);
    (world, backup)
}

#[test]
fn restored_vm_gets_the_addresses_of_its_original_where_they_are_free() {
    for (network, is_deleted, keeps_ip) in [
        ("lab", false, false),
        ("lab", true, true),
        ("rehearsal", false, true),
        ("other", true, false),
    ] {
        let (mut world, backup) = with_backup();
        let original = world.state.vms[&id(1)].addresses[0];
        if is_deleted {
            send(&mut world, delete_vm(id(1))).unwrap();
            run_hosts(&mut world);
        }
        let (project, spec) = (name("default"), on(network).into());
        let target = RestoreTarget::NewVm { project, name: name("copy"), spec, start: true };
        let vm: VmId = send(&mut world, restore(backup, target)).unwrap().object.parse().unwrap();
        run_hosts(&mut world);
        world.apply_as_node(done(&world)).unwrap();
        run_hosts(&mut world);

        let (state, copy) = (&world.state, world.state.vms[&vm].addresses[0]);
        assert_eq!(
            (copy.ipv4 == original.ipv4, copy.mac == original.mac),
            (keeps_ip, is_deleted),
            "{network}"
        );
        assert_eq!(state.network_numbered(copy.network).unwrap().name, name(network));
        let plan = plan(state, id(1)).unwrap();
        for nic in [copy].into_iter().chain((!is_deleted).then_some(original)) {
            let namespace = state.network_numbered(nic.network).unwrap().namespace();
            assert_eq!(plan.namespaces[&namespace].routes[&nic.ipv4.into()], Via::Nic(nic.mac));
        }
    }
}
