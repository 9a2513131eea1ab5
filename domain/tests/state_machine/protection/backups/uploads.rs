//! A backup from its snapshot to its upload, and the catalogue afterwards.

use novacron_domain::{
    backup::{BackupCommand, CopyState},
    backup_policy::Rules,
    disk::DiskId,
    envelope::Command,
    host::HostCommand,
    instance::{InstanceCommand, MigrationEndpoint, ObservedState, PlacementProposal, Report},
    limit,
    operation::{OperationCommand, Status},
    rejected::Reason,
    snapshot::SnapshotCommand,
    vm::VmCommand,
};

use super::*;
use crate::compute::{
    disks::{attach, volume},
    duplicate::after_restore,
};

/// The backups whose snapshots VM 1 has after the next tick.
fn snapshots(world: &mut World) -> Vec<BackupId> {
    run_hosts(world);
    pass(world, 1);
    run_hosts(world);
    world.state.snapshots_of(id(1)).filter_map(|row| row.backup()).collect()
}

/// Begins a backup, and returns the parent in its host's task.
fn parent_of_next(world: &mut World) -> Option<BackupId> {
    begin_backup(world);
    run_hosts(world);
    world.state.upload_tasks(id(1))[0].parent.map(|(backup, _)| backup)
}

#[test]
fn upload_follows_the_snapshot_and_only_the_newest_snapshot_stays() {
    let mut world = cluster();
    let (first, operation) = begin_backup(&mut world);
    assert_eq!(world.state.upload_tasks(id(1)), []);
    report_upload(&mut world, first);
    assert_eq!(copies(&world, first), [CopyState::Uploading], "there was nothing to upload yet");
    run_hosts(&mut world);
    assert_eq!(world.state.vms[&id(1)].operation, None, "the upload does not keep the VM busy");
    assert_eq!(world.state.upload_tasks(id(1))[0].parent, None);
    assert_eq!(world.state.upload_tasks(id(2)), []);
    assert_eq!(send(&mut world, create_backup(1, None)).unwrap_err().reason, Reason::VmBusy);
    let name = world.state.snapshots_of(id(1)).next().unwrap().name.clone();
    let delete = Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name });
    assert_eq!(send(&mut world, delete).unwrap_err().reason, Reason::VmBusy);
    pass(&mut world, 11 * MINUTE_MS);
    assert_eq!(status_of(&world, operation), Status::Running, "an upload has no deadline");
    report_upload(&mut world, first);
    assert_eq!(status_of(&world, operation), Status::Done);
    let row = &world.state.backups[&first];
    assert_eq!((row.is_complete(), row.added_bytes, row.read_bytes), (true, 5, 6));

    assert_eq!(parent_of_next(&mut world), Some(first));
    let second = world.state.upload_of(id(1)).unwrap().id();
    assert_eq!(snapshots(&mut world).len(), 2);
    report_upload(&mut world, second);
    assert_eq!(snapshots(&mut world), [second]);
    send(&mut world, Command::Backup(BackupCommand::Delete { backup: second })).unwrap();
    assert_eq!(snapshots(&mut world), []);
}

#[test]
fn backup_is_a_parent_only_if_its_snapshot_and_its_data_are_certain() {
    type Change = fn(World, BackupId) -> World;
    let cases: [(&str, Change, bool); 4] = [
        ("nothing", |world, _| world, true),
        ("damage", |mut world, backup| (mark_damaged(&mut world, backup), world).1, false),
        ("restore of the cluster", |world, _| after_restore(world), false),
        (
            "another store",
            |mut world, _| {
                add_store(&mut world, new_store("other"));
                set_policy(&mut world, Rules { store: Some(name("other")), ..daily() });
                world
            },
            false,
        ),
    ];
    for (case, change, is_parent) in cases {
        let mut world = cluster();
        let first = back_up(&mut world);
        let mut world = change(world, first);
        run_hosts(&mut world);
        assert_eq!(parent_of_next(&mut world), is_parent.then_some(first), "{case}");
    }
}

#[test]
fn interrupted_backup_fails_and_leaves_the_previous_one() {
    type Interrupt = fn(World, OperationId) -> World;
    let cases: [(&str, Interrupt); 4] = [
        ("the store is full", |mut world, operation| (fail(&mut world, operation), world).1),
        ("cancelled", |mut world, operation| {
            send(&mut world, Command::Operation(OperationCommand::Cancel { operation })).unwrap();
            world
        }),
        ("the cluster was restored", |world, _| after_restore(world)),
        ("the VM was deleted", |mut world, _| {
            send(&mut world, delete_vm(id(1))).unwrap();
            world
        }),
    ];
    for (reason, interrupt) in cases {
        for is_snapshot_taken in [false, true] {
            let mut world = cluster();
            let first = back_up(&mut world);
            let (backup, operation) = begin_backup(&mut world);
            if is_snapshot_taken {
                run_hosts(&mut world);
            }
            let mut world = interrupt(world, operation);
            report_upload(&mut world, backup);
            assert_eq!(world.state.backups[&backup].failure.as_deref(), Some(reason));
            assert_eq!(status_of(&world, operation), Status::RolledBack, "{reason}");
            assert_eq!(world.state.upload_tasks(id(1)), [], "{reason}");
            assert!(!snapshots(&mut world).contains(&backup), "{reason}, {is_snapshot_taken}");
            assert_eq!(world.state.newest_backup(id(1)).unwrap().id(), first, "{reason}");
        }
    }
}

#[test]
fn backup_fails_if_its_snapshot_is_not_taken_or_its_host_stays_lost() {
    for is_snapshot_taken in [false, true] {
        let mut world = cluster();
        let (backup, _) = begin_backup(&mut world);
        if is_snapshot_taken {
            run_hosts(&mut world);
            world.tick(11 * MINUTE_MS);
        } else {
            send(&mut world, kill_vm(id(1))).unwrap();
        }
        assert!(world.state.backups[&backup].failure.is_some(), "{is_snapshot_taken}");
    }
}

#[test]
fn upload_follows_its_vm_to_another_host() {
    let mut world = cluster();
    let (backup, _) = begin_backup(&mut world);
    run_hosts(&mut world);
    let (vm, overrides, operation) = (id(1), Default::default(), new_id());
    let migrate = VmCommand::Migrate { vm, to: Some(id(2)), overrides, priority: 0, operation };
    send(&mut world, Command::Vm(migrate)).unwrap();
    let target = PlacementProposal { vm, instance: new_id(), host: id(2) };
    send(&mut world, Command::Instance(InstanceCommand::Reserve(vec![target]))).unwrap();
    let (ready, left) = (ObservedState::Ready, ObservedState::Stopped(EndReason::Migrated));
    for (is_target, observed) in [(true, ready), (false, left), (true, ObservedState::Arrived)] {
        let row =
            if is_target { world.state.secondary_of(vm) } else { world.state.instance_of(vm) };
        let row = row.unwrap();
        let endpoint = MigrationEndpoint { address: "h2".to_owned(), definition: String::new() };
        let endpoint = (observed == ready).then_some(endpoint);
        let report = Report { endpoint, ..Report::new(row.id, row.fence, observed) };
        send(&mut world, Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }
    assert_eq!(world.state.upload_tasks(id(1)), []);
    assert_eq!(world.state.upload_tasks(id(2))[0].manifest.id, backup);
}

#[test]
fn host_runs_a_limited_number_of_uploads_oldest_first() {
    let mut world = cluster_with(&[(1, 1), (2, 1), (3, 1)], &vm_spec());
    for vm in [3, 1, 2] {
        send(&mut world, create_backup(vm, None)).unwrap();
    }
    run_hosts(&mut world);
    let vms: Vec<_> = world.state.upload_tasks(id(1)).iter().map(|it| it.manifest.vm).collect();
    assert_eq!(vms, [3, 1, 2].map(id)[..limit::UPLOADS_PER_HOST_MAX]);
}

#[test]
fn policy_leaves_disks_out_and_copies_to_a_second_store() {
    let mut world = cluster();
    for n in [1, 2] {
        volume(&mut world, n, None).unwrap();
        attach(&mut world, n, 1).unwrap();
        run_hosts(&mut world);
    }
    add_store(&mut world, new_store("offsite"));
    let (skip_disks, copy_to) = ([name("disk-0"), name("data1")].into(), Some(name("offsite")));
    set_policy(&mut world, Rules { skip_disks, copy_to, ..daily() });
    let backup = back_up(&mut world);
    assert_eq!(world.state.backups[&backup].manifest.disks(), [(DiskId::Volume(id(2)), 10)].into());
    assert_eq!(copies(&world, backup), [CopyState::Copying, CopyState::Complete]);
    let copied = BackupCommand::Copied { backup, store: name("offsite") };
    send(&mut world, Command::Backup(copied)).unwrap();
    assert_eq!(copies(&world, backup), [CopyState::Complete; 2]);
}

#[test]
fn backup_needs_a_capable_host_and_an_allowed_store() {
    let mut world = cluster();
    let (host, fence, has) = (id(1), world.state.hosts[&id(1)].fence, Default::default());
    send(&mut world, Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
    assert_eq!(send(&mut world, create_backup(1, None)).unwrap_err().reason, Reason::HostUnfit);

    let mut world = cluster();
    let labels = [(name("country").into(), Some("CH".to_owned()))].into();
    send(&mut world, Command::Host(HostCommand::Label { host, labels })).unwrap();
    let mut spec = vm_spec();
    spec.placement.countries = ["CH".to_owned()].into();
    let mut world = add_running_vms(world, &[(2, 1)], &spec);
    let labels = [(name("country").into(), "CH".to_owned())].into();
    add_store(&mut world, NewStore { labels, ..new_store("swiss") });
    for (store, expected) in [
        (Some("vault"), Some(Reason::HostUnfit)),
        (Some("missing"), Some(Reason::NotFound)),
        (None, Some(Reason::Invalid)),
        (Some("swiss"), None),
    ] {
        let reply = send(&mut world, create_backup(2, store));
        assert_eq!(reply.err().map(|it| it.reason), expected, "{store:?}");
    }
}

#[test]
fn members_use_only_their_own_backups_and_the_store_of_their_policy() {
    let mut world = cluster();
    add_store(&mut world, new_store("other"));
    let denied = Err(Reason::PermissionDenied);
    assert_eq!(send_as_member(&mut world, "default", create_backup(1, Some("vault"))), denied);
    set_policy(&mut world, daily());
    let backup = back_up(&mut world);
    assert_eq!(send_as_member(&mut world, "default", create_backup(1, Some("other"))), denied);
    let own = [
        Command::Backup(BackupCommand::Protect { backup, protected: false }),
        Command::Backup(BackupCommand::Delete { backup }),
        create_backup(1, None),
    ];
    for command in own {
        assert_eq!(send_as_member(&mut world, "red", command.clone()), Err(Reason::NotFound));
        send_as_member(&mut world, "default", command).unwrap();
    }
    let expire = Command::Backup(BackupCommand::Expire(vec![backup]));
    assert_eq!(send_as_member(&mut world, "default", expire), denied);
}

#[test]
fn policy_can_require_a_freeze_and_the_manifest_records_it() {
    for is_frozen in [false, true] {
        let mut world = cluster();
        set_policy(&mut world, Rules { must_freeze: is_frozen, ..daily() });
        let (backup, _) = begin_backup(&mut world);
        let (vm, row) = (&world.state.vms[&id(1)], world.state.instance_of(id(1)).unwrap());
        assert_eq!(world.state.disks_of(vm).must_freeze, is_frozen);
        assert_eq!(world.state.upload_tasks(id(1)), [], "the snapshot is not taken yet");

        let frozen =
            if is_frozen { world.state.backups[&backup].manifest.layer } else { row.frozen };
        let running = Report::new(row.id, row.fence, ObservedState::Running);
        let report = Report { frozen, changes: vm.changes, starts: row.starts, ..running };
        send(&mut world, Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
        assert_eq!(world.state.upload_tasks(id(1))[0].manifest.frozen, is_frozen);
        report_upload(&mut world, backup);
        assert_eq!(world.state.backups[&backup].manifest.frozen, is_frozen);
    }
}
