//! Refusals say whether their cause is background work, for which the API then waits.

use novacron_domain::{
    backup_store::{Job, PendingJob},
    operation::CopyOverrides,
    replica::ReplicaCommand,
    restore::{RestoreCommand, RestoreRequest, RestoreTarget},
    vm::{BatchAction, SpecPatch},
};

use super::{restores::restore, *};
use crate::compute::undelete::set_opt_ins;

fn users_snapshot(world: &mut World) {
    begin_backup(world);
}

fn users_upload(world: &mut World) {
    users_snapshot(world);
    run_hosts(world);
}

fn policys_snapshot(world: &mut World) {
    set_policy(world, daily());
    begin_backup(world);
}

fn policys_upload(world: &mut World) {
    policys_snapshot(world);
    run_hosts(world);
}

fn checkpoint(world: &mut World) {
    for host in [1, 2] {
        set_opt_ins(
            world,
            host,
            &[Capability::Backup, Capability::MigrateLayers, Capability::Replicas],
        );
    }
    set_policy(
        world,
        Rules {
            store: None,
            replica: true,
            every_s: 60,
            max_age_s: 120,
            keep: Retention::default(),
            ..daily()
        },
    );

    send(world, Command::Replica(ReplicaCommand::Update(id(1)))).unwrap();
    send(world, Command::Replica(ReplicaCommand::Begin { vm: id(1), host: id(2) })).unwrap();
}

/// The host has yet to drop the snapshot of a backup.
fn expired_snapshot(world: &mut World) {
    back_up(world);
    let delete = delete_snapshot(world);
    send(world, delete).unwrap();
}

fn former_policys_upload(world: &mut World) {
    policys_upload(world);
    send(world, Command::BackupPolicy(BackupPolicyCommand::Delete { name: name("all") })).unwrap();
}

fn check_job() -> PendingJob {
    PendingJob { job: Job::Check, read_percent: 0, operation: new_id() }
}

fn users_check(world: &mut World) {
    let check = check_store(world);
    send(world, check).unwrap();
}

fn due_check(world: &mut World) {
    let run = StoreCommand::RunDue { store: name("vault"), job: check_job() };
    send(world, Command::BackupStore(run)).unwrap();
}

fn users_boot_test(world: &mut World) {
    let backup = back_up(world);
    send(world, restore(backup, RestoreTarget::Test(TestOptions::default()))).unwrap();
}

fn due_boot_test(world: &mut World) {
    let target = RestoreTarget::Test(TestOptions::default());
    let request = RestoreRequest::new(back_up(world), None, target, new_uuid);
    send(world, Command::Restore(RestoreCommand::BeginDueTest(Box::new(request)))).unwrap();
}

fn only_backup(world: &World) -> BackupId {
    world.state.backups.values().next().unwrap().id()
}

fn migrate(_: &World) -> Command {
    Command::Vm(VmCommand::Migrate {
        vm: id(1),
        to: None,
        overrides: CopyOverrides::default(),
        priority: 0,
        operation: new_id(),
    })
}

fn restore_in_place(world: &World) -> Command {
    restore(only_backup(world), RestoreTarget::InPlace)
}

fn delete_backup(world: &World) -> Command {
    Command::Backup(BackupCommand::Delete { backup: only_backup(world) })
}

fn check_store(_: &World) -> Command {
    Command::BackupStore(StoreCommand::Run { store: name("vault"), job: check_job() })
}

fn delete_store(_: &World) -> Command {
    Command::BackupStore(StoreCommand::Delete { store: name("vault") })
}

fn stop(_: &World) -> Command {
    Command::Vm(VmCommand::Stop { vm: id(1), force: false, operation: new_id() })
}

fn backup(_: &World) -> Command {
    create_backup(1, Some("vault"))
}

fn delete_snapshot(world: &World) -> Command {
    let name = world.state.snapshots_of(id(1)).next().unwrap().name.clone();
    Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name })
}

#[track_caller]
fn check(
    begin: fn(&mut World),
    command: fn(&World) -> Command,
    reason: Reason,
    is_background: bool,
) {
    let mut world = cluster();
    begin(&mut world);

    let command = command(&world);
    let refusal = send(&mut world, command).unwrap_err();
    assert_eq!((refusal.reason, refusal.is_background), (reason, is_background), "{refusal}");
}

#[test]
fn only_the_clusters_own_work_is_background() {
    check(policys_snapshot, stop, Reason::VmBusy, true);
    check(policys_snapshot, backup, Reason::VmBusy, true);
    check(policys_upload, backup, Reason::VmBusy, true);
    check(policys_upload, delete_snapshot, Reason::VmBusy, true);
    check(checkpoint, backup, Reason::VmBusy, true);
    check(expired_snapshot, backup, Reason::VmBusy, true);
    check(expired_snapshot, migrate, Reason::VmState, true);
    check(expired_snapshot, restore_in_place, Reason::VmState, true);
    check(due_check, check_store, Reason::BackupState, true);
    check(due_boot_test, delete_backup, Reason::BackupState, true);
    check(due_boot_test, delete_store, Reason::BackupState, true);
    check(former_policys_upload, delete_store, Reason::BackupState, true);

    check(users_snapshot, stop, Reason::VmBusy, false);
    check(users_upload, backup, Reason::VmBusy, false);
    check(users_upload, delete_snapshot, Reason::VmBusy, false);
    check(users_upload, delete_store, Reason::BackupState, false);
    check(users_check, check_store, Reason::BackupState, false);
    check(users_boot_test, delete_backup, Reason::BackupState, false);
    check(policys_upload, delete_store, Reason::BackupState, false);
}

fn batch(action: BatchAction) -> VmCommand {
    VmCommand::Batch { operation: new_id(), project: None, action, vms: vec![(id(1), new_id())] }
}

fn update(patch: SpecPatch) -> VmCommand {
    VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None }
}

#[track_caller]
fn check_delay(begin: fn(&mut World), command: &VmCommand, should_delay: bool) {
    let mut world = cluster();
    begin(&mut world);

    assert_eq!(world.state.should_delay(command), should_delay);
}

#[test]
fn command_that_would_do_less_during_background_work_is_delayed() {
    let remove_nics = update(SpecPatch { nics: Some(Vec::new()), ..SpecPatch::default() });
    let add_vcpus = update(SpecPatch { vcpus: Some(2), ..SpecPatch::default() });

    check_delay(policys_snapshot, &batch(BatchAction::Stop), true);
    check_delay(policys_snapshot, &remove_nics, true);
    check_delay(expired_snapshot, &batch(BatchAction::Migrate), true);

    check_delay(policys_snapshot, &batch(BatchAction::Kill), false);
    check_delay(policys_snapshot, &add_vcpus, false);
    check_delay(expired_snapshot, &batch(BatchAction::Stop), false);
    check_delay(checkpoint, &batch(BatchAction::Migrate), false);
    check_delay(users_snapshot, &remove_nics, false);
}
