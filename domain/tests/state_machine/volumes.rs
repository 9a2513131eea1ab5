//! Commands on volumes, disks and their VMs never lose data.

use novacron_domain::{
    disk::{CopyReport, DiskOwner, Files},
    envelope::Command,
    host::HostCommand,
    instance::{Action, Failure, InstanceCommand, Observed, Report},
    operation::{OperationCommand, Status},
    rejected::Reason,
    setting::{Key, SettingCommand},
    snapshot::{Coverage, SnapshotCommand},
    vm::{Failover, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::{
    disks::{action, attach, create, detach, place, report, running, running_in, snapshot, volume},
    world::{World, grant, id, name, spec},
};

/// The VM's host reports that all changes of its disks are done.
fn finish(world: &mut World, vm: u128) {
    let changes = world.state.vms[&id(vm)].changes;
    report(world, id(vm), Observed::Running, changes);
}

/// The VM's host reports that an action has failed.
fn fail(world: &mut World, vm: u128, observed: Observed, permanent: bool, message: &str) {
    let row = world.state.instance_of(id(vm)).unwrap().clone();
    let failure = Some(Failure { permanent, message: message.into(), refused: false });
    let seen = Report::new(row.id, row.fence, observed);
    let report = Report { changes: row.changes, starts: row.starts, failure, ..seen };
    world.node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// A step in the life of volume 1, which VM 1 and VM 2 can attach.
#[derive(Clone, Copy, Debug)]
enum Step {
    Attach(u128),
    Detach(u128),
    /// A detach that fails because the guest does not release the volume.
    TryToDetach,
    Snapshot,
    Delete,
}

#[test]
fn snapshot_reports_which_volumes_a_rollback_restores() {
    use Step::{Attach, Delete, Detach, Snapshot, TryToDetach};
    let cases: [(&[Step], Coverage); 10] = [
        (&[Attach(1), Snapshot], Coverage::Restored),
        (&[Attach(1), Snapshot, Attach(1)], Coverage::Restored),
        (&[Attach(1), Snapshot, TryToDetach, Attach(1)], Coverage::Restored),
        (&[Attach(1), TryToDetach, Snapshot, Attach(1)], Coverage::AttachedLater),
        (&[Attach(1), Snapshot, Detach(1), Attach(1)], Coverage::Restored),
        (&[Attach(1), Snapshot, Detach(1)], Coverage::Detached),
        (&[Attach(1), Snapshot, Detach(1), Attach(2)], Coverage::Detached),
        (&[Attach(1), Snapshot, Detach(1), Attach(2), Detach(2), Attach(1)], Coverage::Restored),
        (&[Attach(1), Snapshot, Detach(1), Delete], Coverage::Deleted),
        (&[Snapshot, Attach(1)], Coverage::AttachedLater),
    ];
    for (steps, expected) in cases {
        let mut world = running(&[(1, 1), (2, 1)]);
        let (key, value) = (Key::OperationRetries, 0);
        world.admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
        volume(&mut world, 1, None).unwrap();
        for step in steps {
            match *step {
                Attach(vm) => attach(&mut world, 1, vm).map(|_| finish(&mut world, vm)).unwrap(),
                Detach(vm) => detach(&mut world, 1).map(|_| finish(&mut world, vm)).unwrap(),
                Snapshot => snapshot(&mut world, 1, "s").map(|_| finish(&mut world, 1)).unwrap(),
                TryToDetach => {
                    detach(&mut world, 1).unwrap();
                    fail(&mut world, 1, Observed::Running, false, "it is mounted");
                }
                Delete => {
                    let delete = VolumeCommand::Delete { volume: id(1), etag: None };
                    world.admin(Command::Volume(delete)).unwrap();
                }
            }
        }
        let row = &world.state.snapshots[&(id(1), name("s"))];
        assert_eq!(world.state.coverage(row), [(name("data1"), expected)], "{steps:?}");
        let is_named = matches!(expected, Coverage::Restored | Coverage::Detached);
        for vm in [1, 2] {
            let disks = world.state.disks_of(&world.state.vms[&id(vm)]);
            for volume in &disks.volumes {
                let is_own = disks.kept.contains(&row.layer) && row.layer > volume.since;
                assert_eq!(is_own || volume.earlier == [row.layer], is_named, "{steps:?}");
            }
        }
    }
}

/// Detaches volume 1, which is in snapshot `s` of VM 1, and attaches it to VM 2.
fn handed_over(mut world: World) -> World {
    detach(&mut world, 1).unwrap();
    finish(&mut world, 1);
    attach(&mut world, 1, 2).unwrap();
    finish(&mut world, 2);
    world
}

fn with_snapshot(mut world: World) -> World {
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    finish(&mut world, 1);
    snapshot(&mut world, 1, "s").unwrap();
    finish(&mut world, 1);
    world
}

fn earlier_layers(world: &World) -> usize {
    world.state.disks_of(&world.state.vms[&id(2)]).volumes[0].earlier.len()
}

#[test]
fn another_vm_merges_a_layer_once_its_snapshot_is_deleted() {
    let delete_vm = Command::Vm(VmCommand::Delete { vm: id(1), etag: None, operation: id(9) });
    let delete_snapshot = Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name: name("s") });
    for command in [delete_snapshot, delete_vm] {
        let mut world = handed_over(with_snapshot(running(&[(1, 1), (2, 1)])));
        assert_eq!((earlier_layers(&world), action(&world, 2)), (1, Action::Idle));
        world.admin(command).unwrap();
        report(&mut world, id(1), Observed::Absent, 0);
        assert_eq!((earlier_layers(&world), action(&world, 2)), (0, Action::Reconfigure));
    }
}

#[test]
fn snapshots_of_protocol_5_get_their_volumes_with_protocol_6() {
    let mut world = with_snapshot(running_in(World::at_protocol(5), &[(1, 1), (2, 1)], &spec()));
    volume(&mut world, 2, None).unwrap();
    attach(&mut world, 2, 1).unwrap();
    finish(&mut world, 1);
    let row = |world: &World| world.state.snapshots[&(id(1), name("s"))].clone();
    let expected = [(name("data1"), Coverage::Restored), (name("data2"), Coverage::AttachedLater)];
    assert_eq!(world.state.coverage(&row(&world)), expected);
    assert_eq!(row(&world).volumes, []);
    world.raise(6);
    assert_eq!(world.state.coverage(&row(&world)), expected);
    assert_eq!(earlier_layers(&handed_over(world)), 1);
}

#[test]
fn no_volume_is_attached_while_a_rollback_is_unfinished() {
    let mut world = with_snapshot(running(&[(1, 1)]));
    let (key, value) = (Key::OperationRetries, 0);
    world.admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
    detach(&mut world, 1).unwrap();
    finish(&mut world, 1);
    let back = SnapshotCommand::RollBack { vm: id(1), name: name("s"), operation: id(9) };
    world.admin(Command::Snapshot(back)).unwrap();
    fail(&mut world, 1, Observed::Ready, false, "the disk is full");
    assert_eq!(world.state.operations[&id(9)].status, Status::Stuck);
    assert_eq!(attach(&mut world, 1, 1).unwrap_err().reason, Reason::VmBusy);
}

#[test]
fn a_volume_that_is_being_detached_is_not_deleted_with_its_vm() {
    let mut world = running(&[(1, 1)]);
    // This one is created with `delete_with_vm`.
    volume(&mut world, 6, None).unwrap();
    attach(&mut world, 6, 1).unwrap();
    finish(&mut world, 1);
    detach(&mut world, 6).unwrap();
    let delete = VmCommand::Delete { vm: id(1), etag: None, operation: id(9) };
    world.admin(Command::Vm(delete)).unwrap();
    report(&mut world, id(1), Observed::Absent, 1);
    assert!(world.state.vms.is_empty());
    let row = &world.state.volumes[&id(6)];
    assert_eq!((row.deleting, row.attached), (false, None));
}

#[test]
fn a_failed_vm_releases_volumes_once_its_host_sees_no_guest() {
    for (observed, is_free) in [(Observed::Ready, true), (Observed::Running, false)] {
        let mut world = running(&[(1, 1), (2, 1)]);
        volume(&mut world, 1, None).unwrap();
        attach(&mut world, 1, 1).unwrap();
        finish(&mut world, 1);
        fail(&mut world, 1, observed, true, "the root disk is missing");
        let operation = detach(&mut world, 1).unwrap();
        assert_eq!(attach(&mut world, 1, 2).unwrap_err().reason, Reason::VolumeInUse);
        assert_eq!(action(&world, 1), Action::Reconfigure);
        fail(&mut world, 1, observed, true, "it fails again");
        assert_eq!(world.state.operations[&operation].status == Status::Done, is_free);
        assert_eq!(action(&world, 1) == Action::Idle, is_free);
        assert_eq!(attach(&mut world, 1, 2).is_ok(), is_free, "{observed:?}");
    }
}

/// The host's periodic sweep reports the guest.
#[test]
fn a_guest_that_runs_on_after_a_permanent_failure_is_still_stopped() {
    let mut world = running(&[(1, 1)]);
    let stop = VmCommand::Stop { vm: id(1), force: true, operation: id(9) };
    world.admin(Command::Vm(stop)).unwrap();
    fail(&mut world, 1, Observed::Running, true, "it fails");
    report(&mut world, id(1), Observed::Running, 0);
    assert_eq!(action(&world, 1), Action::Kill);
}

#[test]
fn undoing_a_creation_does_not_delete_a_protected_or_cloned_vm() {
    let cancel = Command::Operation(OperationCommand::Cancel { operation: id(101) });
    let abandon = Command::Operation(OperationCommand::Abandon { operation: id(101) });
    for (command, is_stuck, is_cloned, expected) in [
        (&cancel, false, false, Reason::DeletionProtected),
        (&abandon, true, false, Reason::DeletionProtected),
        (&abandon, true, true, Reason::VmBusy),
    ] {
        let mut world = World::new();
        let (key, value) = (Key::OperationRetries, 0);
        world.admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
        create(&mut world, 1, VmSpec { deletion_protection: !is_cloned, ..spec() });
        place(&mut world, id(1), 1);
        report(&mut world, id(1), Observed::Ready, 0);
        if is_stuck {
            fail(&mut world, 1, Observed::Ready, false, "it does not start");
        }
        if is_cloned {
            snapshot(&mut world, 1, "gold").unwrap();
            report(&mut world, id(1), Observed::Ready, 1);
            let clone = VmCommand::Clone {
                vm: id(2),
                snapshot: (id(1), name("gold")),
                project: name("default"),
                name: name("copy"),
                spec: spec().into(),
                start: true,
                operation: id(50),
            };
            world.admin(Command::Vm(clone)).unwrap();
        }
        assert_eq!(world.admin(command.clone()).unwrap_err().reason, expected, "{command:?}");
    }
}

fn to_remove(world: &World, host: u128) -> Vec<Files> {
    world.state.files_to_remove(id(host)).collect()
}

/// VM 1 ran on host 1. Its disks went to a pool and back, and neither old copy is removed yet.
fn moved_twice() -> World {
    let mut world = running(&[(1, 1)]);
    for host in 1..=3 {
        let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
        let pools = HostCommand::Pools { host, fence, pools: [(name("a"), id(7))].into() };
        world.node(Command::Host(pools)).unwrap();
    }
    for (n, pool) in [(20, Some(name("a"))), (21, None)] {
        let moves = VmCommand::MoveDisks { vm: id(1), pool, operation: id(n) };
        world.admin(Command::Vm(moves)).unwrap();
        let copy = world.state.files_to_copy(id(1)).next().unwrap().to.copy;
        let copied = VolumeCommand::Copied {
            owner: DiskOwner::Vm(id(1)),
            copy,
            copied: CopyReport::Complete,
        };
        world.node(Command::Volume(copied)).unwrap();
        finish(&mut world, 1);
    }
    world
}

#[test]
fn an_old_copy_in_a_pool_is_removed_after_its_vm_was_rebuilt() {
    let mut world = moved_twice();
    let [_on_host, in_pool] = to_remove(&world, 1).try_into().unwrap();
    let patch = SpecPatch { failover: Some(Failover::Rebuild), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
    world.admin(Command::Vm(update)).unwrap();
    world.tick(600_000);
    [2, 3].into_iter().for_each(|host| drop(world.node(grant(host)).unwrap()));
    world.admin(Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) })).unwrap();
    world.node(Command::Instance(InstanceCommand::FailOver(vec![(id(1), id(30))]))).unwrap();
    assert_eq!([1, 2, 3].map(|host| to_remove(&world, host)).concat(), [in_pool]);
}

#[test]
fn a_report_of_removed_files_counts_only_for_its_host_and_fence() {
    let mut world = moved_twice();
    let [on_host, in_pool] = to_remove(&world, 1).try_into().unwrap();
    let [first, second] = [1, 2].map(|host| world.state.hosts[&id(host)].fence);
    for (host, fence, left) in [(2, second, 2), (1, second, 2), (1, first, 1)] {
        let files = vec![on_host.clone()];
        let _ = world.node(Command::Volume(VolumeCommand::FilesRemoved {
            host: id(host),
            fence,
            files,
        }));
        assert_eq!(to_remove(&world, 1).len(), left, "host {host}, fence {fence}");
    }
    assert_eq!(to_remove(&world, 1), [in_pool]);
}
