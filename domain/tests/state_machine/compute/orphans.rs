//! The comparison of the storage with a restored state, and the adoption of orphans.
//!
//! The hosts 1 to 3 have the pool `fast`. VM 1 runs on host 1 with two disks and volume 1. Volume 2 was never attached.

mod stale;
mod users;

use std::assert_matches;

use novacron_domain::{
    Revision,
    disk::{CopyReport, DiskFiles, DiskId, DiskOwner, DiskPlace, Layer},
    envelope::Command,
    host::{Capability, HostCommand},
    instance::{Action, InstanceCommand, ObservedState, StrayReport},
    orphan::{FoundCopy, FoundDisk, OrphanCommand},
    rejected::Reason,
    vm::{Disk, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::{
    compute::{
        disks::{attach, detach, next_action, report, snapshot, volume, with_running_spec},
        duplicate::after_restore,
        undelete::set_opt_ins,
    },
    sample::orphans::{adopt, found},
    world::{World, id, name, spec},
};

const VM: fn() -> DiskOwner = || DiskOwner::Vm(id(1));
const POOL: fn() -> DiskPlace = || DiskPlace::Pool(id(7));

fn world() -> World {
    let spec = VmSpec { disks: vec![Disk { size_mib: 10 }; 2], ..spec() };
    let mut world = with_running_spec(&[(1, 1)], &spec);
    for n in 1..=3 {
        set_opt_ins(&mut world, n, &[Capability::ListDisks, Capability::MigrateLayers]);
        let pools = HostCommand::Pools {
            host: id(n),
            fence: world.state.hosts[&id(n)].fence,
            pools: [(name("fast"), id(7))].into(),
        };
        world.apply_as_node(Command::Host(pools)).unwrap();
    }

    volume(&mut world, 1, None).unwrap();
    volume(&mut world, 2, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    world
}

/// An entry in the lost part of the log.
fn lost(n: u64) -> Revision {
    Revision::new(1, 10_000 + n)
}

fn vm_copy(copy: u64) -> FoundCopy {
    let mut found = found(VM(), copy);
    found.disks.push(FoundDisk { id: DiskId::Data(1), ..found.disks[0] });
    found
}

fn in_pool(mut found: FoundCopy) -> FoundCopy {
    found.files.pool = Some((name("fast"), id(7)));
    found
}

fn compare(world: &mut World, host: u128, place: DiskPlace, copies: Vec<FoundCopy>) {
    let fence = world.state.hosts[&id(host)].fence;
    let command = OrphanCommand::Compare { host: id(host), fence, place, copies, is_last: true };
    world.apply_as_node(Command::Orphan(command)).unwrap();
}

fn compare_host(world: &mut World, host: u128, copies: Vec<FoundCopy>) {
    compare(world, host, DiskPlace::Host(id(host)), copies);
}

#[test]
fn disks_change_only_after_the_host_and_its_pools_are_compared() {
    assert!(!world().state.awaits_comparison(id(1)), "without a restore");

    let mut world = after_restore(world());
    snapshot(&mut world, 1, "new").unwrap();
    compare_host(&mut world, 1, Vec::new());
    assert_matches!(next_action(&world, 1), Action::Wait(_));

    compare(&mut world, 2, POOL(), Vec::new());
    assert_eq!(next_action(&world, 1), Action::Reconfigure);

    assert!(world.state.awaits_comparison(id(3)));
    set_opt_ins(&mut world, 3, &[]);
    assert!(!world.state.awaits_comparison(id(3)), "a driver that cannot list");
}

#[test]
fn vm_follows_its_newest_complete_copy() {
    let mut world = after_restore(world());
    let [older, mut newest, mut behind] = [1, 2, 3].map(|n| in_pool(vm_copy(lost(n).as_u64())));
    newest.key = Some(id(1));
    newest.disks[1].size_mib = 50;
    for disk in &mut behind.disks {
        disk.is_complete = false;
    }

    compare(&mut world, 2, POOL(), vec![newest.clone(), older.clone(), behind.clone()]);
    compare_host(&mut world, 1, vec![vm_copy(0)]);

    let vm = &world.state.vms[&id(1)];
    assert_eq!((vm.pool, vm.copies.current), (Some(id(7)), newest.files.copy));
    assert_eq!((vm.disk_key(), vm.spec.disks[1].size_mib), (Some(id(1)), 50));

    let needed =
        [vm_copy(0), older, newest, behind].map(|copy| world.state.needs_copy(id(1), &copy.files));
    assert_eq!(needed, [false, false, true, false]);
    assert_eq!((1..=3).flat_map(|host| world.state.files_to_remove(id(host))).count(), 0);
}

#[test]
fn move_in_which_only_one_disk_has_pivoted_is_finished() {
    let mut world = after_restore(world());
    let copy = lost(1).as_u64();
    let mut half = in_pool(vm_copy(copy));
    half.disks[1].is_complete = false;

    compare(&mut world, 1, POOL(), vec![half.clone()]);
    compare_host(&mut world, 1, vec![vm_copy(0)]);
    let task = world.state.files_to_copy(id(1)).next().unwrap();
    assert_eq!((task.from.copy, task.to, task.may_pivot), (0, half.files, true));

    let copied = VolumeCommand::Copied { owner: VM(), copy, copied: CopyReport::Complete };
    world.apply_as_node(Command::Volume(copied)).unwrap();
    assert_eq!(world.state.vms[&id(1)].copies.current, copy);
}

#[test]
fn copies_on_another_host_are_followed_only_once_the_vm_is_found_there() {
    let mut world = after_restore(world());
    let copy = lost(1).as_u64();
    let copies = vec![vm_copy(copy), found(DiskOwner::Volume(id(1)), copy)];
    let current = |world: &World| {
        [world.state.vms[&id(1)].copies.current, world.state.volumes[&id(1)].copies.current]
    };

    compare_host(&mut world, 2, copies.clone());
    assert_eq!(current(&world), [0, 0]);
    assert!(copies.iter().all(|copy| world.state.needs_copy(id(2), &copy.files)));

    report(&mut world, id(1), ObservedState::Absent, 0);
    let stray = StrayReport {
        vm: id(1),
        instance: id(900),
        host: id(2),
        fence: world.state.hosts[&id(2)].fence,
        observed: ObservedState::Running,
        starts: 1,
    };
    world.apply_as_node(Command::Instance(InstanceCommand::ClaimStrays(vec![stray]))).unwrap();
    compare_host(&mut world, 2, copies);
    assert_eq!(current(&world), [copy, copy]);
}

#[test]
fn unknown_layers_become_snapshots_even_if_their_volume_is_attached_later() {
    let mut world = after_restore(world());
    let [deleted, first, second] = [Revision::new(1, 2), lost(1), lost(2)].map(Layer::for_revision);
    let copies = vec![
        FoundCopy { layers: vec![deleted, first, first.next()], ..vm_copy(0) },
        FoundCopy { layers: vec![first], ..found(DiskOwner::Volume(id(1)), 0) },
        FoundCopy { layers: vec![second], ..found(DiskOwner::Volume(id(2)), 0) },
    ];

    compare_host(&mut world, 1, copies);
    assert_eq!(world.state.disks_of(&world.state.vms[&id(1)]).kept_layers, [first]);
    assert_eq!(world.state.snapshots[&(id(1), name("found-1"))].volumes, [(id(1), name("data1"))]);

    attach(&mut world, 2, 1).unwrap();
    let attached = &world.state.disks_of(&world.state.vms[&id(1)]).volumes[1];
    assert!(attached.created);
    assert_eq!(attached.earlier_layers, [second]);
    assert_eq!(world.state.snapshots[&(id(1), name("found-2"))].layer, second);
}

#[test]
fn copy_that_is_being_written_is_no_orphan() {
    let mut world = world();
    let command = VmCommand::MoveDisks {
        vm: id(1),
        pool: Some(name("fast")),
        encrypt: false,
        operation: id(950),
    };
    world.apply_as_admin(Command::Vm(command)).unwrap();

    let task = world.state.files_to_copy(id(1)).next().unwrap();
    assert!(world.state.needs_copy(id(1), &task.from) && world.state.needs_copy(id(2), &task.to));

    let unknown = DiskFiles { owner: DiskOwner::Vm(id(9)), ..task.to };
    assert!(!world.state.needs_copy(id(1), &unknown));
    assert_eq!(
        [true, false].map(|was_used| world.state.may_be_foreign(&unknown, was_used)),
        [false, true]
    );
}

#[test]
fn adopted_vm_keeps_its_disks_and_snapshots() {
    let mut world = after_restore(world());
    let owner = DiskOwner::Vm(id(9));
    let layers = vec![Layer::for_revision(lost(2))];
    let copy = FoundCopy { layers: layers.clone(), ..in_pool(found(owner, 77)) };

    for (found, owner, reason) in [
        (vm_copy(5), VM(), Reason::NameTaken),
        (FoundCopy::empty(copy.files.clone()), owner, Reason::Invalid),
        (
            FoundCopy { base: Some(novacron_domain::id::Digest::sha256(b"lost")), ..copy.clone() },
            owner,
            Reason::Invalid,
        ),
    ] {
        assert_eq!(world.apply_as_admin(adopt(found, owner)).unwrap_err().reason, reason);
    }

    world.apply_as_admin(adopt(copy.clone(), owner)).unwrap();
    let vm = &world.state.vms[&id(9)];
    assert!(vm.disks_created && world.state.needs_copy(id(1), &copy.files));
    assert_eq!(world.state.disks_of(vm).kept_layers, layers);
}

#[test]
fn admin_chooses_the_copy_if_the_vm_has_run_while_a_pool_was_missing() {
    let mut world = after_restore(world());
    let fence = world.state.hosts[&id(1)].fence;
    for pools in [[].into(), [(name("fast"), id(7))].into()] {
        world
            .apply_as_node(Command::Host(HostCommand::Pools { host: id(1), fence, pools }))
            .unwrap();
        report(&mut world, id(1), ObservedState::Running, 0);
    }

    let late = in_pool(vm_copy(lost(1).as_u64()));
    compare(&mut world, 1, POOL(), vec![late.clone()]);
    assert_eq!(world.state.vms[&id(1)].copies.current, 0);

    world
        .apply_as_admin(Command::Vm(VmCommand::Rename { vm: id(1), name: name("found") }))
        .unwrap();
    assert_eq!(
        world.apply_as_admin(adopt(late.clone(), VM())).unwrap_err().reason,
        Reason::VmState
    );
    report(&mut world, id(1), ObservedState::Ready, 0);
    world.apply_as_admin(adopt(late.clone(), VM())).unwrap();
    assert_eq!(world.state.vms[&id(1)].copies.current, late.files.copy);
}

#[test]
fn open_copy_from_a_failover_is_followed_although_its_number_is_lower() {
    let mut world = after_restore(world());
    compare(&mut world, 1, POOL(), vec![in_pool(vm_copy(lost(1).as_u64()))]);
    compare_host(&mut world, 1, vec![FoundCopy { is_in_use: true, ..vm_copy(0) }]);
    assert_eq!(world.state.vms[&id(1)].copies.current, 0);
}

#[test]
fn free_volume_follows_only_a_newer_copy_to_another_host() {
    for (copy, host) in [(lost(1).as_u64(), 2), (0, 1)] {
        let mut world = world();
        detach(&mut world, 1).unwrap();
        report(&mut world, id(1), ObservedState::Running, 2);

        let mut world = after_restore(world);
        let other = found(DiskOwner::Volume(id(1)), copy);
        compare_host(&mut world, 1, Vec::new());
        compare_host(&mut world, 2, vec![other.clone()]);

        assert_eq!(world.state.volumes[&id(1)].place, Some(DiskPlace::Host(id(host))));
        assert!(world.state.may_be_newest(&other.files));
    }
}
