//! A restored state takes nothing away from the newer guests and disks, and invents no data.

use std::assert_matches;

use novacron_domain::{
    deleted_vm::DeletedVmCommand,
    instance::{EndReason, StrayAction},
    node::Node,
    operation::Status,
    state::NewEpoch,
    vm::Desired,
};

use super::*;
use crate::compute::{
    disks::roll_back,
    undelete::{complete_changes, delete, undelete},
};

/// Ends the comparison. Only host 1 has copies.
pub(super) fn compare_all(world: &mut World, copies: Vec<FoundCopy>) {
    compare_host(world, 1, copies);
    compare(world, 1, POOL(), Vec::new());
    for host in [2, 3] {
        compare_host(world, host, Vec::new());
    }
}

pub(super) fn volume_copy(n: u128) -> FoundCopy {
    found(DiskOwner::Volume(id(n)), 0)
}

fn stop(force: bool, operation: u128) -> Command {
    Command::Vm(VmCommand::Stop { vm: id(1), force, operation: id(operation) })
}

#[test]
fn layer_of_the_first_lost_entry_is_kept() {
    let mut world = world();
    let index = world.state.index + 1;
    let node = Node { id: index, ..Node::clone(&world.state.nodes[&1]) };
    let epoch = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };

    let saved = world.state.revision();
    world.state = world.state.skip(index).with_single_member(epoch, 1);
    assert_eq!(world.state.hosts[&id(1)].machine().unwrap().comparison.known_until, saved);
}

#[test]
fn request_from_before_the_restore_interrupts_no_guest() {
    let pause = Command::Vm(VmCommand::Pause { vm: id(1), operation: id(950) });
    let reboot = Command::Vm(VmCommand::Reboot { vm: id(1), force: true, operation: id(950) });

    for (request, result) in [
        (stop(true, 950), Some(ObservedState::Stopped(EndReason::Killed))),
        (stop(false, 950), Some(ObservedState::Stopped(EndReason::Shutdown))),
        (pause.clone(), Some(ObservedState::Paused)),
        (stop(true, 950), None),
        (stop(false, 950), None),
        (pause, None),
        (reboot, None),
    ] {
        let mut world = world();
        world.tick(1);
        world.apply_as_admin(request.clone()).unwrap();
        if let Some(observed) = result {
            report(&mut world, id(1), observed, 1);
        }

        let mut world = after_restore(world);
        assert!(matches!(next_action(&world, 1), Action::Wait(_) | Action::Idle), "{request:?}");
        report(&mut world, id(1), ObservedState::Running, 1);
        assert_eq!(next_action(&world, 1), Action::Idle, "{request:?}");
        assert_eq!(world.state.vms[&id(1)].desired, Desired::Running);

        let status = if result.is_some() { Status::Done } else { Status::RolledBack };
        assert_eq!(world.state.operations[&id(950)].status, status);
    }
}

#[test]
fn request_after_the_restore_is_obeyed() {
    let mut world = world();
    world.tick(1);
    let mut world = after_restore(world);

    world.apply_as_admin(stop(true, 950)).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    assert_eq!(next_action(&world, 1), Action::Kill);
}

#[test]
fn rollback_ends_the_guest_only_if_its_host_has_not_made_it() {
    for (changes, expected) in [(2, Action::Kill), (3, Action::Reconfigure)] {
        let mut world = world();
        world.tick(1);
        snapshot(&mut world, 1, "old").unwrap();
        complete_changes(&mut world, 1);
        roll_back(&mut world, 1, "old").unwrap();

        let mut world = after_restore(world);
        compare_all(&mut world, Vec::new());
        assert_matches!(next_action(&world, 1), Action::Wait(_));
        report(&mut world, id(1), ObservedState::Running, changes);
        assert_eq!(next_action(&world, 1), expected);
    }
}

#[test]
fn snapshot_is_lost_if_any_disk_lacks_its_layer() {
    for (in_vm, in_volume) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut world = world();
        snapshot(&mut world, 1, "old").unwrap();
        complete_changes(&mut world, 1);
        let layer = world.state.snapshots[&(id(1), name("old"))].layer;

        let mut world = after_restore(world);
        assert_eq!(roll_back(&mut world, 1, "old").unwrap_err().reason, Reason::VmBusy);
        let with =
            |copy, has: bool| FoundCopy { layers: Vec::from_iter(has.then_some(layer)), ..copy };
        compare_all(&mut world, vec![with(vm_copy(0), in_vm), with(volume_copy(1), in_volume)]);

        let kept = world.state.disks_of(&world.state.vms[&id(1)]).kept_layers;
        assert_eq!(kept.contains(&layer), in_vm || in_volume);
        assert_eq!(roll_back(&mut world, 1, "old").is_ok(), in_vm && in_volume);
    }
}

#[test]
fn pending_snapshot_without_a_layer_is_lost_whichever_report_comes_first() {
    for (has_layer, is_listed_first) in [(true, true), (true, false), (false, true), (false, false)]
    {
        let mut world = world();
        snapshot(&mut world, 1, "old").unwrap();
        let layer = world.state.snapshots[&(id(1), name("old"))].layer;
        let copy = FoundCopy { layers: Vec::from_iter(has_layer.then_some(layer)), ..vm_copy(0) };

        // The host has applied a later change, which may have been the cancellation.
        let mut world = after_restore(world);
        if !is_listed_first {
            report(&mut world, id(1), ObservedState::Running, 3);
        }
        compare_all(&mut world, vec![copy]);
        report(&mut world, id(1), ObservedState::Running, 3);

        assert_eq!(world.state.snapshots[&(id(1), name("old"))].is_lost(), !has_layer);
    }
}

#[test]
fn pending_rollback_still_keeps_the_data_that_it_replaces() {
    let mut world = world();
    snapshot(&mut world, 1, "old").unwrap();
    complete_changes(&mut world, 1);
    roll_back(&mut world, 1, "old").unwrap();
    let layers = vec![world.state.snapshots[&(id(1), name("old"))].layer];

    let mut world = after_restore(world);
    compare_all(&mut world, vec![FoundCopy { layers, ..vm_copy(0) }]);
    assert!(world.state.snapshots_of(id(1)).all(|snapshot| !snapshot.is_lost()));
}

#[test]
fn guest_that_may_have_taken_over_the_pool_is_not_ended() {
    use ObservedState::{Paused, Ready, Running};
    use StrayAction::{Keep, ReleaseKeepingDisks};

    // The placed guest, the stray, the stray's fence, and whether the disks are in a pool.
    for (placed, stray, fence, is_pooled, expected) in [
        (Running, Running, lost(2), true, Keep),
        (Running, Paused, lost(2), true, Keep),
        (Running, Ready, lost(2), true, ReleaseKeepingDisks),
        (Running, Running, Revision::new(1, 2), true, ReleaseKeepingDisks),
        (Running, Running, Revision::new(2, 20_000), true, ReleaseKeepingDisks),
        (Running, Running, lost(2), false, ReleaseKeepingDisks),
        (ObservedState::Stopped(EndReason::Killed), Running, lost(2), true, ReleaseKeepingDisks),
    ] {
        let mut world = after_restore(world());
        let copies = Vec::from_iter(is_pooled.then(|| in_pool(vm_copy(lost(1).as_u64()))));
        compare(&mut world, 1, POOL(), copies);
        report(&mut world, id(1), Running, 1);
        report(&mut world, id(1), placed, 1);

        let action = world.state.fenced_stray_action(id(1), stray, fence);
        assert_eq!(action, expected, "{placed:?}, {stray:?}, {fence:?}, {is_pooled}");
    }
}

#[test]
fn volume_without_files_waits_for_every_host() {
    let mut world = after_restore(world());
    compare_host(&mut world, 1, Vec::new());
    compare(&mut world, 1, POOL(), Vec::new());
    assert_eq!(attach(&mut world, 2, 1).unwrap_err().reason, Reason::VmBusy);

    compare_all(&mut world, Vec::new());
    attach(&mut world, 2, 1).unwrap();
}

#[test]
fn open_volume_is_not_deleted_or_taken_from_its_guest() {
    let mut world = after_restore(world());
    compare_all(&mut world, vec![FoundCopy { is_in_use: true, ..volume_copy(2) }]);
    let delete = Command::Volume(VolumeCommand::Delete { volume: id(2), etag: None });
    assert_eq!(world.apply_as_admin(delete).unwrap_err().reason, Reason::VolumeInUse);
    assert_eq!(world.state.disks_of(&world.state.vms[&id(1)]).unclaimed_volumes, [id(2)]);

    let may_be_open =
        |world: &World| world.state.disks_of(&world.state.vms[&id(1)]).volumes[1].may_be_open;
    attach(&mut world, 2, 1).unwrap();
    assert!(may_be_open(&world));
    complete_changes(&mut world, 1);
    assert!(!may_be_open(&world), "a failover must cut off the VM's own guest");
}

#[test]
fn deleted_vm_is_purged_only_if_no_guest_was_found() {
    for is_in_use in [false, true] {
        let mut world = world();
        set_opt_ins(&mut world, 1, &[Capability::ListDisks, Capability::Undelete]);
        delete(&mut world, 1, false);
        let purge = || Command::DeletedVm(DeletedVmCommand::Purge { vm: id(1) });

        let mut world = after_restore(world);
        assert_eq!(world.apply_as_admin(purge()).unwrap_err().reason, Reason::VmBusy);
        compare_all(&mut world, vec![FoundCopy { is_in_use, ..vm_copy(0) }]);
        assert_eq!(world.apply_as_admin(purge()).is_err(), is_in_use);
        assert_eq!(undelete(&mut world, None).is_ok(), is_in_use);
    }
}

#[test]
fn copy_with_a_date_for_its_number_is_not_followed() {
    let mut world = after_restore(world());
    compare_all(&mut world, vec![FoundCopy { is_in_use: true, ..vm_copy(20_270_102) }]);
    assert_eq!(world.state.vms[&id(1)].copies.current, 0);
}

#[test]
fn orphan_is_adopted_on_any_host_that_has_its_disks() {
    let owner = DiskOwner::Vm(id(9));
    for (copy, host) in [(in_pool(found(owner, 0)), Some(id(2))), (found(owner, 0), None)] {
        let mut world = after_restore(world());
        let mut command = adopt(copy, owner);
        let Command::Orphan(OrphanCommand::Adopt(adoption)) = &mut command else { panic!() };
        let spec = VmSpec { host: Some(world.state.hosts[&id(2)].name.clone()), ..spec() };
        adoption.vm.as_mut().unwrap().spec = spec.into();

        assert_eq!(world.apply_as_admin(command).is_ok(), host.is_some());
        assert_eq!(world.state.instance_of(id(9)).map(|instance| instance.host), host);
    }
}
