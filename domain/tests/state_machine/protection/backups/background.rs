//! Refusals say whether their cause is background work, for which the API then waits.

use novacron_domain::replica::ReplicaCommand;

use super::*;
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
fn check(begin: fn(&mut World), command: fn(&World) -> Command, is_background: bool) {
    let mut world = cluster();
    begin(&mut world);

    let command = command(&world);
    let refusal = send(&mut world, command).unwrap_err();
    assert_eq!(
        (refusal.reason, refusal.is_background),
        (Reason::VmBusy, is_background),
        "{refusal}"
    );
}

#[test]
fn only_the_clusters_own_work_is_background() {
    check(policys_snapshot, stop, true);
    check(policys_snapshot, backup, true);
    check(policys_upload, backup, true);
    check(policys_upload, delete_snapshot, true);
    check(checkpoint, backup, true);

    check(users_snapshot, stop, false);
    check(users_upload, backup, false);
    check(users_upload, delete_snapshot, false);
}
