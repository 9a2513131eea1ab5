//! Disk changes that a host completes late or never, or that it completed after the backup from which the cluster was
//! restored.
//!
//! Each requested disk change raises `vm.changes`, and is complete once the host reports that count (the last argument
//! of `report`). `with_running_vms` takes (VM, host) pairs; the hosts are 1 to 3. A rollback keeps the replaced data as
//! the snapshot `replaced-1`.

use novacron_domain::{
    Applier,
    credential::CredentialCommand,
    envelope::{Command, Envelope},
    host::HostCommand,
    id::{Digest, OperationId},
    instance::{Action, EndReason, Failure, InstanceCommand, ObservedState, Report},
    limit,
    operation::{OperationCommand, Status},
    principal::{Principal, Role},
    rejected::Reason,
    scope::Scope,
    state::NewEpoch,
    vm::VmCommand,
    volume::VolumeCommand,
};

use crate::{
    compute::disks::{
        attach, detach, next_action, report, roll_back, snapshot, volume, with_running_vms,
    },
    world::{World, grant, id, name},
};

const KILLED: ObservedState = ObservedState::Stopped(EndReason::Killed);

/// Recovers the cluster from its current state, and grants all hosts new leases.
fn recover(world: &mut World) {
    let node = (*world.state.nodes[&1]).clone();
    let recovery = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };
    world.state = world.state.with_single_member(recovery, 1);
    (1..=3).for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
}

fn status(world: &World, operation: OperationId) -> Status {
    world.state.operations[&operation].status
}

/// Reports that all requested disk changes of VM 1 are complete.
fn complete_changes(world: &mut World, observed: ObservedState) {
    let changes = world.state.vms[&id(1)].changes;
    report(world, id(1), observed, changes);
}

/// Reports failures until the operation has no retries left.
fn exhaust_retries(world: &mut World, observed: ObservedState) {
    // An operation survives 10 failures by default.
    for _ in 0..=10 {
        let row = world.state.instance_of(id(1)).unwrap().clone();
        let failure = Failure { permanent: false, message: "no agent".into(), refused: false };
        let (changes, starts, failure) = (row.changes, row.starts, Some(failure));
        let report =
            Report { changes, starts, failure, ..Report::new(row.id, row.fence, observed) };
        world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }
}

#[test]
fn disk_changes_made_after_the_backup_do_not_complete_new_ones() {
    // Whether the second attach was complete when the backup was taken.
    for was_complete in [true, false] {
        let mut world = with_running_vms(&[(1, 1)]);
        for n in [1, 2] {
            volume(&mut world, n, None).unwrap();
            attach(&mut world, n, 1).unwrap();
            if n == 1 || was_complete {
                complete_changes(&mut world, ObservedState::Running);
            }
        }
        recover(&mut world);
        // The host has completed 7 changes, but the backup knows only 2.
        report(&mut world, id(1), ObservedState::Running, 7);
        let next = if was_complete { Action::Idle } else { Action::Reconfigure };
        assert_eq!(next_action(&world, 1), next);
        if !was_complete {
            complete_changes(&mut world, ObservedState::Running);
        }
        let operation = detach(&mut world, 1).unwrap();
        // The old count does not complete the detach.
        report(&mut world, id(1), ObservedState::Running, 7);
        assert!(world.state.volumes[&id(1)].attached.is_some(), "the guest still uses the volume");
        assert!(!status(&world, operation).is_final());
        complete_changes(&mut world, ObservedState::Running);
        assert_eq!(status(&world, operation), Status::Done);
        assert_eq!(world.state.volumes[&id(1)].attached, None);
    }
}

#[test]
fn reboots_made_after_the_backup_do_not_complete_a_new_one() {
    let mut world = with_running_vms(&[(1, 1)]);
    let row = world.state.instance_of(id(1)).unwrap().clone();
    let report = Report::new(row.id, row.fence, ObservedState::Running);
    // The host has done 5 reboots that the state does not know of, so the next one must be number 6.
    let report = Report { reboots: 5, starts: row.starts, ..report };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    for (force, operation) in [(false, id(50)), (true, id(51))] {
        world
            .apply_as_admin(Command::Vm(VmCommand::Reboot { vm: id(1), force, operation }))
            .unwrap();
        assert!(!status(&world, operation).is_final(), "force: {force}");
        assert_eq!(world.state.vms[&id(1)].reboots, 6);
    }
}

#[test]
fn late_rollback_keeps_the_replaced_data_for_a_full_day() {
    let mut world = with_running_vms(&[(1, 1)]);
    snapshot(&mut world, 1, "before").unwrap();
    complete_changes(&mut world, ObservedState::Running);
    roll_back(&mut world, 1, "before").unwrap();
    // The host is unreachable for five days.
    (0..5).for_each(|_| world.tick(limit::REPLACED_DISKS_RETENTION_MS));
    world.apply_as_node(grant(1)).unwrap();
    complete_changes(&mut world, KILLED);
    let exists = |world: &World| world.state.snapshots.contains_key(&(id(1), name("replaced-1")));
    world.tick(limit::REPLACED_DISKS_RETENTION_MS / 2);
    assert!(exists(&world));
    (0..2).for_each(|_| world.tick(limit::REPLACED_DISKS_RETENTION_MS));
    assert!(!exists(&world));
}

#[test]
fn unfinished_rollback_cannot_be_abandoned() {
    let mut world = with_running_vms(&[(1, 1)]);
    snapshot(&mut world, 1, "before").unwrap();
    complete_changes(&mut world, ObservedState::Running);
    let operation = roll_back(&mut world, 1, "before").unwrap();
    exhaust_retries(&mut world, KILLED);
    assert_eq!(status(&world, operation), Status::Stuck);
    let abandon = || Command::Operation(OperationCommand::Abandon { operation });
    let refused = world.apply_as_admin(abandon()).unwrap_err();
    assert_eq!(refused.reason, Reason::NotCancellable);
    assert!(refused.message.ends_with("retry it"), "{refused}");
    complete_changes(&mut world, ObservedState::Running);
    world.apply_as_admin(abandon()).unwrap();
    assert_eq!(status(&world, operation), Status::Done);
}

#[test]
fn failed_or_superseded_snapshot_blocks_nothing() {
    type Interruption = fn(&mut World);
    let fails: Interruption = |world| exhaust_retries(world, ObservedState::Running);
    let supersede: Interruption = |world| {
        let stop = VmCommand::Stop { vm: id(1), force: true, operation: id(50) };
        world.apply_as_admin(Command::Vm(stop)).unwrap();
    };
    // The interruption of the snapshot, and a part of its operation's message.
    for (end, expected_text) in [(fails, "no agent"), (supersede, "overtaken")] {
        let mut world = with_running_vms(&[(1, 1)]);
        let operation = snapshot(&mut world, 1, "first").unwrap();
        end(&mut world);
        let ended = &world.state.operations[&operation];
        assert_eq!(ended.status, Status::RolledBack);
        assert!(ended.message.contains(expected_text), "{}", ended.message);
        assert!(world.state.snapshots.is_empty());
        complete_changes(&mut world, KILLED);
        assert!(world.state.snapshots.is_empty());
        let operation = snapshot(&mut world, 1, "first").unwrap();
        complete_changes(&mut world, KILLED);
        assert!(world.state.snapshots[&(id(1), name("first"))].taken, "{operation}");
    }
}

/// A driver finds a pool by the name that the pool has on its own host.
#[test]
fn pool_under_another_name_counts_as_another_pool() {
    let mut world = with_running_vms(&[(1, 1), (2, 2)]);
    // Both hosts have pool 7, under different names.
    for (host, pool) in [(1, "quick"), (2, "fast")] {
        let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
        let pools = [(name(pool), id(7))].into();
        world.apply_as_node(Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
    }
    volume(&mut world, 1, Some("fast")).unwrap();
    attach(&mut world, 1, 2).unwrap();
    report(&mut world, id(2), ObservedState::Running, 1);
    detach(&mut world, 1).unwrap();
    report(&mut world, id(2), ObservedState::Running, 2);
    assert_eq!(attach(&mut world, 1, 1).unwrap_err().reason, Reason::HostUnfit);
    let delete = VolumeCommand::Delete { volume: id(1), etag: None };
    world.apply_as_admin(Command::Volume(delete)).unwrap();
    let removers = [1, 2].map(|host| world.state.files_to_remove(id(host)).count());
    // Only host 2, which knows the pool as `fast`, is asked to remove the files.
    assert_eq!(removers, [0, 1]);
}

#[test]
fn project_gets_only_its_share_of_volumes() {
    let mut world = World::new();
    let create = CredentialCommand::Create {
        credential: id(9),
        name: name("member"),
        role: Role::Operator,
        scope: Scope::Project(name("default")),
        secret_sha256: Digest::sha256(b"member"),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    world.apply_as_admin(Command::Credential(create)).unwrap();
    // Skips the invariant checks, which are slow.
    let (mut applier, at_ms) = (Applier::new(world.state.clone()), world.now_ms);
    let mut create = |author: u128, n: usize| {
        let (index, principal) = (applier.state().index + 1, Principal::Credential(id(author)));
        let (project, name) = (name("default"), name(&format!("v{n}")));
        let (volume, size_mib, pool, delete_with_vm) = (id(n as u128 + 1), 1, None, false);
        let create = VolumeCommand::Create {
            volume,
            project,
            name,
            size_mib,
            pool,
            delete_with_vm,
            encrypt: false,
        };
        let (request, trace, command) = (None, None, Command::Volume(create));
        let envelope =
            Envelope { at_ms, wall_ms: 1, principal, request, origin: None, trace, command };
        applier.apply(index, envelope)
    };
    let share = limit::VOLUMES_MAX * limit::PROJECT_SHARE_PERCENT / 100;
    // The admin (credential 1) fills all but one of the share. The member (9) is limited by it; the admin is not.
    (1..share).for_each(|n| drop(create(1, n).unwrap()));
    create(9, share).unwrap();
    assert_eq!(create(9, share + 1).unwrap_err().reason, Reason::QuotaExceeded);
    create(1, share + 1).unwrap();
}
