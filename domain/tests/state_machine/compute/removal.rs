//! The disks of a deleted VM are removed from their pool like all other files.
//!
//! A pool is storage that several hosts share; here it is `fast`, id 7. First the VM's host releases the instance. Then
//! one host that has the pool removes the files. Only then is the VM's row deleted. The cluster has hosts 1 to 3.

use novacron_domain::{
    disk::{DiskFiles, DiskOwner},
    envelope::Command,
    host::{Capability, HostCommand},
    instance::{InstanceCommand, ObservedState, Report},
    operation::Status,
    setting::{Key, SettingCommand},
    vm::{VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::{
    compute::disks::{create, place, report},
    world::{World, id, name, spec},
};

/// These hosts report that they have the pool, or that they have none.
fn set_pool(world: &mut World, hosts: &[u128], is_mounted: bool) {
    for host in hosts {
        let (host, fence) = (id(*host), world.state.hosts[&id(*host)].fence);
        let pools = is_mounted.then(|| (name("fast"), id(7))).into_iter().collect();
        world.apply_as_node(Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
    }
}

/// VM 1 on host 1 is being deleted by operation 9. Hosts 1 and 2 have its pool.
fn with_deleting_vm(protocol: u32, has_disks: bool) -> World {
    let mut world = World::at_protocol(protocol);
    set_pool(&mut world, &[1, 2], true);
    create(&mut world, 1, VmSpec { pool: Some(name("fast")), ..spec() });
    place(&mut world, id(1), 1);
    if has_disks {
        report(&mut world, id(1), ObservedState::Ready, 0);
    }
    world
        .apply_as_admin(Command::Vm(VmCommand::Delete {
            vm: id(1),
            etag: None,
            operation: id(9),
            now: false,
        }))
        .unwrap();
    world
}

fn report_released(world: &mut World) {
    let row = world.state.instance_of(id(1)).unwrap();
    let report = Report { released: true, ..Report::new(row.id, row.fence, ObservedState::Absent) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

fn files() -> DiskFiles {
    DiskFiles { owner: DiskOwner::Vm(id(1)), copy: 0, pool: Some((name("fast"), id(7))) }
}

/// The hosts that should remove the disks now.
fn removing_hosts(world: &World) -> Vec<u128> {
    (1..=3).filter(|host| world.state.files_to_remove(id(*host)).eq([files()])).collect()
}

/// The one host that was asked reports the files as removed. Checks that this completes the deletion.
fn report_removed(world: &mut World) {
    let [host] = removing_hosts(world)[..] else { panic!("{:?}", removing_hosts(world)) };
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    let removed = VolumeCommand::FilesRemoved { host, fence, files: vec![files()] };
    world.apply_as_node(Command::Volume(removed)).unwrap();
    assert!(world.state.vms.is_empty());
    assert_eq!(world.state.operations[&id(9)].status, Status::Done);
}

/// The hosts that are asked to remove the disks within 100 s, while all renew their leases.
fn removers_over_time(world: &mut World) -> Vec<u128> {
    let mut all = Vec::new();
    for _ in 0..20 {
        world.tick(5_000);
        let leases = world.state.hosts.values().map(|host| (host.id, host.fence)).collect();
        world.apply_as_node(Command::Host(HostCommand::Renew(leases))).unwrap();
        all.extend(removing_hosts(world));
    }
    all.sort_unstable();
    all.dedup();
    all
}

#[test]
fn disks_are_removed_only_after_the_instance_is_released() {
    let mut world = with_deleting_vm(6, true);
    report(&mut world, id(1), ObservedState::Absent, 0);
    assert!(removing_hosts(&world).is_empty());
    report_released(&mut world);
    assert!(world.state.instances.is_empty());
    report_removed(&mut world);
}

#[test]
fn removal_rotates_between_hosts_and_prefers_those_with_volume_support() {
    // The hosts without volume support, and the hosts that are asked in turn.
    for (lacking, expected) in [(&[][..], &[1, 2][..]), (&[1], &[2]), (&[1, 2], &[1, 2])] {
        let mut world = with_deleting_vm(6, true);
        for host in lacking {
            let (host, fence) = (id(*host), world.state.hosts[&id(*host)].fence);
            let lacks = [Capability::Disks].into();
            world
                .apply_as_node(Command::Host(HostCommand::Capabilities { host, fence, lacks }))
                .unwrap();
        }
        report_released(&mut world);
        assert_eq!(removers_over_time(&mut world), expected, "{lacking:?}");
    }
}

#[test]
fn a_failing_removal_makes_the_deletion_stuck_until_it_succeeds() {
    let mut world = with_deleting_vm(6, true);
    let (key, value) = (Key::OperationRetries, 0);
    world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
    report_released(&mut world);
    let failed = VolumeCommand::RemovalFailed { vm: id(1), message: "it is read-only".into() };
    world.apply_as_node(Command::Volume(failed)).unwrap();
    let operation = &world.state.operations[&id(9)];
    assert_eq!(operation.status, Status::Stuck);
    assert!(operation.message.ends_with("it is read-only"), "{}", operation.message);
    report_removed(&mut world);
}

#[test]
fn a_waiting_deletion_shows_why_the_removal_fails() {
    let why = |world: &World| {
        novacron_domain::vm::why_unknown(&world.state, &world.state.vms[&id(1)]).unwrap()
    };
    let mut world = with_deleting_vm(8, true);
    report_released(&mut world);
    assert!(why(&world).contains("are being deleted"), "{}", why(&world));

    // The last failure makes the deletion stuck.
    for _ in 0..=world.state.setting(Key::OperationRetries) {
        let failed = VolumeCommand::RemovalFailed { vm: id(1), message: "a client has it".into() };
        world.apply_as_node(Command::Volume(failed)).unwrap();
        assert!(why(&world).ends_with("a client has it"), "{}", why(&world));
    }
    report_removed(&mut world);
}

#[test]
fn a_deletion_waits_for_a_missing_pool_only_if_the_disks_were_created() {
    for has_disks in [true, false] {
        let mut world = with_deleting_vm(6, has_disks);
        set_pool(&mut world, &[1, 2], false);
        report_released(&mut world);
        // The VM remains only if it has files to remove.
        assert_eq!(world.state.vms.len(), usize::from(has_disks));
        if has_disks {
            set_pool(&mut world, &[3], true);
            report_removed(&mut world);
        }
    }
}

#[test]
fn a_deletion_that_began_in_protocol_5_ends_in_protocol_6() {
    let mut world = with_deleting_vm(5, true);
    // All leases expire, and only host 2 gets a new one.
    world.tick(600_000);
    world.apply_as_node(crate::world::grant(2)).unwrap();
    set_pool(&mut world, &[2], true);
    world
        .apply_as_admin(Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) }))
        .unwrap();
    // Protocol 5 removes the files through an instance on another host. Protocol 6 needs no instance for that.
    assert_eq!(world.state.instance_of(id(1)).unwrap().host, id(2));
    world.raise_protocol(6);
    assert!(world.state.instances.is_empty());
    report_removed(&mut world);
}
