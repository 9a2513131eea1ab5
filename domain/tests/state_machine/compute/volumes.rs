//! Commands on volumes, disks and their VMs never lose data.
//!
//! A disk is a stack of layers. A snapshot starts a new layer, and each disk in it must keep that boundary, even a
//! volume that moves to another VM. Layers that no snapshot needs are merged. The cluster has hosts 1 to 3;
//! `with_running_vms` takes `(vm, host)` pairs. Volume n is named `data{n}`, operation 100 + n creates VM n, and the
//! last argument of `report` is the number of disk changes that the host has completed.

use novacron_domain::{
    disk::{CopyReport, DiskFiles, DiskOwner},
    envelope::Command,
    host::HostCommand,
    instance::{Action, Failure, InstanceCommand, ObservedState, Report},
    operation::{OperationCommand, Status},
    rejected::Reason,
    setting::{Key, SettingCommand},
    snapshot::{RollbackCoverage, SnapshotCommand},
    vm::{Failover, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::{
    compute::disks::{
        add_running_vms, attach, create, detach, next_action, place, report, snapshot, volume,
        with_running_vms,
    },
    world::{World, grant, id, name, spec},
};

/// The VM's host reports that all changes of its disks are done.
fn complete_changes(world: &mut World, vm: u128) {
    let changes = world.state.vms[&id(vm)].changes;
    report(world, id(vm), ObservedState::Running, changes);
}

/// The VM's host reports that an action has failed.
fn report_failure(
    world: &mut World,
    vm: u128,
    observed: ObservedState,
    permanent: bool,
    message: &str,
) {
    let row = world.state.instance_of(id(vm)).unwrap().clone();
    let failure = Some(Failure { permanent, message: message.into(), refused: false });
    let seen = Report::new(row.id, row.fence, observed);
    let report = Report { changes: row.changes, starts: row.starts, failure, ..seen };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// A step in the life of volume 1, which VM 1 and VM 2 can attach.
#[derive(Clone, Copy, Debug)]
enum Step {
    /// Attaches it to this VM.
    Attach(u128),
    /// Detaches it from this VM.
    Detach(u128),
    /// A detach that fails because the guest does not release the volume.
    TryToDetach,
    Snapshot,
    Delete,
}

#[test]
fn snapshot_reports_which_volumes_a_rollback_restores() {
    use Step::{Attach, Delete, Detach, Snapshot, TryToDetach};
    // The steps, and what a rollback to VM 1's snapshot `s` would then do with the volume: restore it, or skip it
    // because it was attached after the snapshot, is no longer attached to VM 1, or is deleted.
    let cases: [(&[Step], RollbackCoverage); 10] = [
        (&[Attach(1), Snapshot], RollbackCoverage::Restored),
        (&[Attach(1), Snapshot, Attach(1)], RollbackCoverage::Restored),
        (&[Attach(1), Snapshot, TryToDetach, Attach(1)], RollbackCoverage::Restored),
        (&[Attach(1), TryToDetach, Snapshot, Attach(1)], RollbackCoverage::AttachedLater),
        (&[Attach(1), Snapshot, Detach(1), Attach(1)], RollbackCoverage::Restored),
        (&[Attach(1), Snapshot, Detach(1)], RollbackCoverage::Detached),
        (&[Attach(1), Snapshot, Detach(1), Attach(2)], RollbackCoverage::Detached),
        (
            &[Attach(1), Snapshot, Detach(1), Attach(2), Detach(2), Attach(1)],
            RollbackCoverage::Restored,
        ),
        (&[Attach(1), Snapshot, Detach(1), Delete], RollbackCoverage::Deleted),
        (&[Snapshot, Attach(1)], RollbackCoverage::AttachedLater),
    ];
    for (steps, expected) in cases {
        let mut world = with_running_vms(&[(1, 1), (2, 1)]);
        // Without retries, the first failure makes an operation stuck.
        let (key, value) = (Key::OperationRetries, 0);
        world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
        volume(&mut world, 1, None).unwrap();
        for step in steps {
            match *step {
                Attach(vm) => {
                    attach(&mut world, 1, vm).map(|_| complete_changes(&mut world, vm)).unwrap()
                }
                Detach(vm) => {
                    detach(&mut world, 1).map(|_| complete_changes(&mut world, vm)).unwrap()
                }
                Snapshot => {
                    snapshot(&mut world, 1, "s").map(|_| complete_changes(&mut world, 1)).unwrap()
                }
                TryToDetach => {
                    detach(&mut world, 1).unwrap();
                    report_failure(&mut world, 1, ObservedState::Running, false, "it is mounted");
                }
                Delete => {
                    let delete = VolumeCommand::Delete { volume: id(1), etag: None };
                    world.apply_as_admin(Command::Volume(delete)).unwrap();
                }
            }
        }
        let row = &world.state.snapshots[&(id(1), name("s"))];
        assert_eq!(world.state.coverage(row), [(name("data1"), expected)], "{steps:?}");
        // Whether the snapshot includes the volume and the volume still exists. Exactly then a VM that has the volume
        // must tell its host to keep the snapshot's layer, in one of two ways.
        let is_named = matches!(expected, RollbackCoverage::Restored | RollbackCoverage::Detached);
        for vm in [1, 2] {
            let disks = world.state.disks_of(&world.state.vms[&id(vm)]);
            for volume in &disks.volumes {
                // Either the layer is among the VM's own snapshot layers and is newer than the attachment (`since`), or
                // the volume brings it along from an earlier attachment (`earlier_layers`).
                let is_own = disks.kept_layers.contains(&row.layer) && row.layer > volume.since;
                assert_eq!(is_own || volume.earlier_layers == [row.layer], is_named, "{steps:?}");
            }
        }
    }
}

/// Detaches volume 1, which is in snapshot `s` of VM 1, and attaches it to VM 2.
fn reattach_to_vm2(mut world: World) -> World {
    detach(&mut world, 1).unwrap();
    complete_changes(&mut world, 1);
    attach(&mut world, 1, 2).unwrap();
    complete_changes(&mut world, 2);
    world
}

/// Creates volume 1, attaches it to VM 1, and takes snapshot `s` of that VM.
fn with_snapshot(mut world: World) -> World {
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    complete_changes(&mut world, 1);
    snapshot(&mut world, 1, "s").unwrap();
    complete_changes(&mut world, 1);
    world
}

/// How many layers VM 2's volume keeps for snapshots that were taken before VM 2 attached it.
fn earlier_layers(world: &World) -> usize {
    world.state.disks_of(&world.state.vms[&id(2)]).volumes[0].earlier_layers.len()
}

#[test]
fn another_vm_merges_a_layer_once_its_snapshot_is_deleted() {
    let delete_vm =
        Command::Vm(VmCommand::Delete { vm: id(1), etag: None, operation: id(9), now: false });
    let delete_snapshot = Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name: name("s") });
    for command in [delete_snapshot, delete_vm] {
        let mut world = reattach_to_vm2(with_snapshot(with_running_vms(&[(1, 1), (2, 1)])));
        assert_eq!((earlier_layers(&world), next_action(&world, 2)), (1, Action::Idle));
        world.apply_as_admin(command).unwrap();
        report(&mut world, id(1), ObservedState::Absent, 0);
        // No snapshot needs the layer now, so VM 2's host is told to merge it.
        assert_eq!((earlier_layers(&world), next_action(&world, 2)), (0, Action::Reconfigure));
    }
}

#[test]
fn snapshots_of_protocol_5_get_their_volumes_with_protocol_6() {
    let mut world =
        with_snapshot(add_running_vms(World::at_protocol(5), &[(1, 1), (2, 1)], &spec()));
    volume(&mut world, 2, None).unwrap();
    attach(&mut world, 2, 1).unwrap();
    complete_changes(&mut world, 1);
    let row = |world: &World| world.state.snapshots[&(id(1), name("s"))].clone();
    let expected = [
        (name("data1"), RollbackCoverage::Restored),
        (name("data2"), RollbackCoverage::AttachedLater),
    ];
    // Protocol 5 stores no list of the snapshot's volumes. Raising the protocol fills it in.
    assert_eq!(row(&world).volumes, []);
    world.raise_protocol(6);
    assert_eq!(world.state.coverage(&row(&world)), expected);
    // Thanks to that list, the volume keeps the layer when it moves to VM 2.
    assert_eq!(earlier_layers(&reattach_to_vm2(world)), 1);
}

#[test]
fn no_volume_is_attached_while_a_rollback_is_unfinished() {
    let mut world = with_snapshot(with_running_vms(&[(1, 1)]));
    let (key, value) = (Key::OperationRetries, 0);
    world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
    detach(&mut world, 1).unwrap();
    complete_changes(&mut world, 1);
    let rollback = SnapshotCommand::RollBack { vm: id(1), name: name("s"), operation: id(9) };
    world.apply_as_admin(Command::Snapshot(rollback)).unwrap();
    report_failure(&mut world, 1, ObservedState::Ready, false, "the disk is full");
    assert_eq!(world.state.operations[&id(9)].status, Status::Stuck);
    assert_eq!(attach(&mut world, 1, 1).unwrap_err().reason, Reason::VmBusy);
}

#[test]
fn a_volume_that_is_being_detached_is_not_deleted_with_its_vm() {
    let mut world = with_running_vms(&[(1, 1)]);
    // The helper sets `delete_with_vm` on volumes with a number above 5.
    volume(&mut world, 6, None).unwrap();
    attach(&mut world, 6, 1).unwrap();
    complete_changes(&mut world, 1);
    detach(&mut world, 6).unwrap();
    let delete = VmCommand::Delete { vm: id(1), etag: None, operation: id(9), now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    report(&mut world, id(1), ObservedState::Absent, 1);
    assert!(world.state.vms.is_empty());
    let row = &world.state.volumes[&id(6)];
    assert_eq!((row.deleting, row.attached), (false, None));
}

#[test]
fn a_failed_vm_releases_volumes_once_its_host_sees_no_guest() {
    // What the host sees of the failed VM (`Ready`: disks, but no guest), and whether the detach then completes.
    for (observed, is_free) in [(ObservedState::Ready, true), (ObservedState::Running, false)] {
        let mut world = with_running_vms(&[(1, 1), (2, 1)]);
        volume(&mut world, 1, None).unwrap();
        attach(&mut world, 1, 1).unwrap();
        complete_changes(&mut world, 1);
        report_failure(&mut world, 1, observed, true, "the root disk is missing");
        let operation = detach(&mut world, 1).unwrap();
        assert_eq!(attach(&mut world, 1, 2).unwrap_err().reason, Reason::VolumeInUse);
        assert_eq!(next_action(&world, 1), Action::Reconfigure);
        report_failure(&mut world, 1, observed, true, "it fails again");
        assert_eq!(world.state.operations[&operation].status == Status::Done, is_free);
        assert_eq!(next_action(&world, 1) == Action::Idle, is_free);
        assert_eq!(attach(&mut world, 1, 2).is_ok(), is_free, "{observed:?}");
    }
}

/// A permanent failure does not end the attempts to stop a guest that its host still reports as running.
#[test]
fn a_guest_that_runs_on_after_a_permanent_failure_is_still_stopped() {
    let mut world = with_running_vms(&[(1, 1)]);
    let stop = VmCommand::Stop { vm: id(1), force: true, operation: id(9) };
    world.apply_as_admin(Command::Vm(stop)).unwrap();
    report_failure(&mut world, 1, ObservedState::Running, true, "it fails");
    // The host's periodic check of all its VMs finds the guest still running.
    report(&mut world, id(1), ObservedState::Running, 0);
    assert_eq!(next_action(&world, 1), Action::Kill);
}

#[test]
fn undoing_a_creation_does_not_delete_a_protected_or_cloned_vm() {
    let cancel = Command::Operation(OperationCommand::Cancel { operation: id(101) });
    let abandon = Command::Operation(OperationCommand::Abandon { operation: id(101) });
    // Cancelling or abandoning operation 101, the creation of VM 1, would delete the VM. Columns: the command, whether
    // the creation is stuck, whether a clone is pending (if not, the VM is protected), and the refusal.
    for (command, is_stuck, is_cloned, expected) in [
        (&cancel, false, false, Reason::DeletionProtected),
        (&abandon, true, false, Reason::DeletionProtected),
        (&abandon, true, true, Reason::VmBusy),
    ] {
        let mut world = World::new();
        let (key, value) = (Key::OperationRetries, 0);
        world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
        create(&mut world, 1, VmSpec { deletion_protection: !is_cloned, ..spec() });
        place(&mut world, id(1), 1);
        report(&mut world, id(1), ObservedState::Ready, 0);
        if is_stuck {
            report_failure(&mut world, 1, ObservedState::Ready, false, "it does not start");
        }
        if is_cloned {
            snapshot(&mut world, 1, "gold").unwrap();
            report(&mut world, id(1), ObservedState::Ready, 1);
            let clone = VmCommand::Clone {
                vm: id(2),
                snapshot: (id(1), name("gold")),
                project: name("default"),
                name: name("copy"),
                spec: spec().into(),
                start: true,
                operation: id(50),
            };
            world.apply_as_admin(Command::Vm(clone)).unwrap();
        }
        assert_eq!(
            world.apply_as_admin(command.clone()).unwrap_err().reason,
            expected,
            "{command:?}"
        );
    }
}

/// The unused copies of disks that this host should delete.
fn to_remove(world: &World, host: u128) -> Vec<DiskFiles> {
    world.state.files_to_remove(id(host)).collect()
}

/// VM 1 ran on host 1. Its disks went to a pool and back, and neither old copy is removed yet.
fn after_two_moves() -> World {
    let mut world = with_running_vms(&[(1, 1)]);
    for host in 1..=3 {
        let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
        let pools = HostCommand::Pools { host, fence, pools: [(name("a"), id(7))].into() };
        world.apply_as_node(Command::Host(pools)).unwrap();
    }
    // The operation's id and the destination: pool `a`, then the host's own disk.
    for (n, pool) in [(20, Some(name("a"))), (21, None)] {
        let moves = VmCommand::MoveDisks { vm: id(1), pool, operation: id(n), encrypt: false };
        world.apply_as_admin(Command::Vm(moves)).unwrap();
        let copy = world.state.files_to_copy(id(1)).next().unwrap().to.copy;
        let copied = VolumeCommand::Copied {
            owner: DiskOwner::Vm(id(1)),
            copy,
            copied: CopyReport::Complete,
        };
        world.apply_as_node(Command::Volume(copied)).unwrap();
        complete_changes(&mut world, 1);
    }
    world
}

#[test]
fn an_old_copy_in_a_pool_is_removed_after_its_vm_was_rebuilt() {
    let mut world = after_two_moves();
    let [_on_host, in_pool] = to_remove(&world, 1).try_into().unwrap();
    let patch = SpecPatch { failover: Some(Failover::Rebuild), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
    world.apply_as_admin(Command::Vm(update)).unwrap();
    // All leases expire. Hosts 2 and 3 get new ones, and VM 1 fails over from the dead host 1.
    world.tick(600_000);
    [2, 3].into_iter().for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
    world
        .apply_as_admin(Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) }))
        .unwrap();
    world
        .apply_as_node(Command::Instance(InstanceCommand::FailOver(vec![(id(1), id(30))])))
        .unwrap();
    // Exactly one host is asked to remove the copy in the pool. None is asked for the copy on the dead host.
    assert_eq!([1, 2, 3].map(|host| to_remove(&world, host)).concat(), [in_pool]);
}

#[test]
fn a_report_of_removed_files_counts_only_for_its_host_and_fence() {
    let mut world = after_two_moves();
    let [on_host, in_pool] = to_remove(&world, 1).try_into().unwrap();
    let [first, second] = [1, 2].map(|host| world.state.hosts[&id(host)].fence);
    // The reporting host, the fence (a lease's fencing token) that it sends, and how many old copies remain. Only host
    // 1 with its own fence can report the copy on its disk as removed.
    for (host, fence, remaining) in [(2, second, 2), (1, second, 2), (1, first, 1)] {
        let files = vec![on_host.clone()];
        let _ = world.apply_as_node(Command::Volume(VolumeCommand::FilesRemoved {
            host: id(host),
            fence,
            files,
        }));
        assert_eq!(to_remove(&world, 1).len(), remaining, "host {host}, fence {fence}");
    }
    assert_eq!(to_remove(&world, 1), [in_pool]);
}
