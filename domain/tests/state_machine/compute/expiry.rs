//! Expiry: which ends a VM may have, and its deletion when the end has come. Ends are given in lease time here.

use novacron_domain::{
    cost::{DAY_MS, HOUR_MS},
    envelope::Command,
    instance::ObservedState,
    node::Node,
    operation::Kind,
    rejected::{Reason, Rejected},
    snapshot::SnapshotCommand,
    state::NewEpoch,
    vm::{SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::disks::{attach, create, place, report, volume, with_running_spec},
    world::{FIRST_WALL_MS, World, id, name, spec},
};

fn ending(at_ms: u64) -> VmSpec {
    VmSpec { until_wall_ms: Some(FIRST_WALL_MS + at_ms), ..spec() }
}

fn update(world: &mut World, vm: u128, spec: VmSpec) -> Result<(), Rejected> {
    let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
    world.apply_as_admin(Command::Vm(VmCommand::Update { vm: id(vm), patch, etag: None })).map(drop)
}

/// Moves the clock without a tick, so that the hosts keep their leases. Returns the names of the expired VMs.
fn expired_at(world: &mut World, now_ms: u64) -> Vec<String> {
    world.now_ms = now_ms;
    expire(world, &[]);
    world.state.expired_vms().map(|vm| vm.name.to_string()).collect()
}

fn expire(world: &mut World, vms: &[u128]) {
    let first = 1_000 * u128::from(world.state.index);
    let vms = vms.iter().map(|vm| (id(*vm), id(first + vm))).collect();
    world.apply_as_node(Command::Vm(VmCommand::Expire(vms))).unwrap();
}

/// Whether the VM exists and is not being deleted.
fn stays(world: &World, vm: u128) -> bool {
    world.state.vms.get(&id(vm)).is_some_and(|vm| !vm.deleting)
}

#[test]
fn end_is_within_the_next_28_days() {
    let now = World::new().now_ms;
    for (new, expected) in [
        (ending(now + 1), ""),
        (ending(now + 28 * DAY_MS + 60_000), ""),
        (ending(now + 28 * DAY_MS + 60_001), "spec.until: must be at most 28d"),
        (ending(now), "spec.until: has passed; it must be in the future"),
        (
            VmSpec { deletion_protection: true, ..ending(HOUR_MS) },
            "spec.until: a VM with deletion protection cannot expire; leave out one of them",
        ),
    ] {
        let mut world = World::new();
        create(&mut world, 1, spec());
        let updated = update(&mut world, 1, new.clone());
        let (vm, project, name, operation) = (id(2), name("default"), name("vm2"), id(2));
        let spec = new.into();
        let create = VmCommand::Create { vm, project, name, spec, start: true, operation };
        for result in [updated, world.apply_as_admin(Command::Vm(create)).map(drop)] {
            assert_eq!(result.err().map(|refused| refused.message).unwrap_or_default(), expected);
        }
    }
}

#[test]
fn unchanged_end_passes_an_update_but_protection_does_not() {
    let mut world = with_running_spec(&[(1, 1)], &ending(HOUR_MS));
    world.now_ms = 2 * HOUR_MS;
    update(&mut world, 1, VmSpec { failover_priority: 9, ..ending(HOUR_MS) }).unwrap();
    let protected = VmSpec { deletion_protection: true, ..ending(HOUR_MS) };
    assert_eq!(update(&mut world, 1, protected).unwrap_err().reason, Reason::Invalid);
}

#[test]
fn vm_is_deleted_at_its_end_and_its_volume_stays() {
    let mut world = with_running_spec(&[(1, 1)], &ending(HOUR_MS));
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    assert!(expired_at(&mut world, HOUR_MS - 1).is_empty());
    expire(&mut world, &[1]);
    assert!(stays(&world, 1));

    assert_eq!(expired_at(&mut world, HOUR_MS), ["vm1"]);
    expire(&mut world, &[1]);
    let operation = world.state.vms[&id(1)].operation.unwrap();
    assert_eq!(world.state.operations[&operation].kind, Kind::Delete);
    assert_eq!(world.state.expired_vms().count(), 0);
    report(&mut world, id(1), ObservedState::Absent, 1);
    assert!(world.state.vms.is_empty());
    let volume = &world.state.volumes[&id(1)];
    assert_eq!((volume.attached, volume.deleting), (None, false));
}

#[test]
fn end_that_was_changed_after_the_leader_read_it_holds() {
    let mut world = World::new();
    (1..=3).for_each(|vm| create(&mut world, vm, ending(HOUR_MS)));
    assert_eq!(expired_at(&mut world, HOUR_MS), ["vm1", "vm2", "vm3"]);
    update(&mut world, 1, ending(2 * HOUR_MS)).unwrap();
    update(&mut world, 2, spec()).unwrap();
    expire(&mut world, &[1, 2, 99, 3]);
    assert_eq!([1, 2, 3].map(|vm| stays(&world, vm)), [true, true, false]);
    assert_eq!(expired_at(&mut world, DAY_MS), ["vm1"]);
}

#[test]
fn source_of_a_clone_expires_only_after_the_copy() {
    let mut world = with_running_spec(&[(1, 1)], &ending(HOUR_MS));
    let snapshot = SnapshotCommand::Create {
        vm: id(1),
        name: name("gold"),
        must_freeze: false,
        operation: id(50),
    };
    world.apply_as_admin(Command::Snapshot(snapshot)).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    let clone = VmCommand::Clone {
        vm: id(2),
        snapshot: (id(1), name("gold")),
        project: name("default"),
        name: name("copy"),
        spec: spec().into(),
        start: true,
        operation: id(51),
    };
    world.apply_as_admin(Command::Vm(clone)).unwrap();
    assert!(expired_at(&mut world, HOUR_MS).is_empty());
    expire(&mut world, &[1]);
    assert!(stays(&world, 1));
    place(&mut world, id(2), 1);
    report(&mut world, id(2), ObservedState::Ready, 0);
    assert_eq!(expired_at(&mut world, HOUR_MS), ["vm1"]);
}

#[test]
fn restore_puts_an_end_on_hold_until_it_is_changed() {
    let mut world = with_running_spec(&[(1, 1)], &ending(HOUR_MS));
    let node = Node::clone(&world.state.nodes[&1]);
    let new_epoch = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };
    world.state = world.state.with_single_member(new_epoch, FIRST_WALL_MS + world.now_ms);
    assert!(expired_at(&mut world, DAY_MS).is_empty());
    update(&mut world, 1, VmSpec { failover_priority: 9, ..ending(HOUR_MS) }).unwrap();
    expire(&mut world, &[1]);
    assert!(stays(&world, 1) && world.state.vms[&id(1)].expiry_on_hold);

    update(&mut world, 1, ending(2 * DAY_MS)).unwrap();
    assert_eq!(expired_at(&mut world, 2 * DAY_MS), ["vm1"]);
}
