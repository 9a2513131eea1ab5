//! Failovers from replicas, and rescues.

use novacron_domain::vm::why_unknown;

use super::*;
use crate::compute::duplicate::after_restore;

pub(super) fn failed_over(mut world: World) -> World {
    lose(&mut world, 1);
    assert!(!fail_over(&mut world), "there is no evidence yet");
    command(&mut world, ReplicaCommand::Accept(id(1))).unwrap_err();
    confirm_dead(&mut world, 1);
    assert!(fail_over(&mut world));
    world
}

#[test]
fn vm_restarts_on_the_replicas_host_and_the_operation_says_what_is_lost() {
    let mut world = replicated();
    take_snapshot(&mut world, "sent");
    let checkpoint = update(&mut world, 2);
    take_snapshot(&mut world, "unsent");
    let unfinished = begin(&mut world, 2);
    let mut world = failed_over(world);
    complete(&mut world, unfinished);

    let (disks, operation) = (world.state.disks_of(vm(&world)), vm(&world).operation.unwrap());
    assert_eq!((disks.rollback.unwrap().to, disks.replica.is_some()), (checkpoint, true));
    assert_eq!(world.state.instance_of(id(1)).unwrap().host, id(2));
    assert!(world.state.snapshots_of(id(1)).map(|it| it.name.as_str()).eq(["sent"]));
    assert_eq!(run_hosts(&mut world), [Action::Prepare, Action::Start]);
    let message = &world.state.operations[&operation].message;
    assert!(message.ends_with("lacks up to 60 s of writes, and 1 of its snapshots"), "{message}");
    assert_eq!((row(&world).promoted, row(&world).unused.len()), (None, 0));
    assert!(world.state.is_replica_due(vm(&world), id(3)));
}

#[test]
fn old_or_superseded_replica_waits_for_a_user() {
    type Change = fn(&mut World);
    let cases: [(Change, &str); 4] = [
        (|world| pass(world, 70_000), "130 s of writes, and its policy allows 120 s"),
        (delete_policy, "it has no replica policy"),
        (|world| drop(roll_back(world, 1, "s")), "rolled back"),
        (|world| drop((roll_back(world, 1, "s"), run_hosts(world))), "rolled back"),
    ];
    for (change, reason) in cases {
        let mut world = replicated();
        take_snapshot(&mut world, "s");
        update(&mut world, 2);
        change(&mut world);
        let unfinished = vm(&world).operation;
        lose(&mut world, 1);
        confirm_dead(&mut world, 1);
        assert!(!fail_over(&mut world), "{reason}");
        let message = why_unknown(&world.state, vm(&world)).unwrap();
        assert!(message.contains(reason) && message.contains("replica accept"), "{message}");
        assert_eq!(state_and_age(&world).0, ReplicaState::Waiting);
        set_failover(&mut world, Failover::Rebuild).unwrap_err();

        command(&mut world, ReplicaCommand::Accept(id(1))).unwrap();
        assert!(fail_over(&mut world), "{reason}");
        assert_eq!(run_hosts(&mut world), [Action::Prepare, Action::Start]);
        assert!(unfinished.is_none_or(|it| status_of(&world, it) == Status::RolledBack));
    }
}

#[test]
fn time_after_the_evidence_does_not_count_as_lost() {
    let mut world = replicated();
    lose(&mut world, 1);
    confirm_dead(&mut world, 1);
    (0..5).for_each(|_| lose(&mut world, 1));
    assert!(fail_over(&mut world));
    assert_eq!(row(&world).last_failover.unwrap().lost_s, 60);
}

#[test]
fn acceptance_ends_when_the_host_returns() {
    let mut world = replicated();
    pass(&mut world, 3 * MINUTE_MS);
    for _ in 0..2 {
        lose(&mut world, 1);
        confirm_dead(&mut world, 1);
        assert!(!fail_over(&mut world));
        command(&mut world, ReplicaCommand::Accept(id(1))).unwrap();
        reboot(&mut world, 1);
    }
}

#[test]
fn vm_without_a_complete_replica_never_starts_elsewhere() {
    let mut world = with_policy(Failover::Restart);
    begin(&mut world, 2);
    lose(&mut world, 1);
    confirm_dead(&mut world, 1);
    let refusal = command(&mut world, ReplicaCommand::Accept(id(1))).unwrap_err();
    assert!(refusal.contains("no complete replica") && !fail_over(&mut world), "{refusal}");
}

#[test]
fn rebuild_is_refused_until_the_lost_host_of_the_replica_is_removed() {
    let mut world = replicated();
    for host in [1, 2] {
        lose(&mut world, host);
        confirm_dead(&mut world, host);
        set_failover(&mut world, Failover::Rebuild).unwrap_err();
    }
    send(&mut world, Command::Host(HostCommand::Remove { host: id(2) })).unwrap();
    set_failover(&mut world, Failover::Rebuild).unwrap();
}

#[test]
fn restored_cluster_sends_no_differences_against_an_old_checkpoint() {
    let mut world = replicated();
    begin(&mut world, 2);
    let world = after_restore(world);
    assert!(row(&world).needs_full_copy(&world.state, id(2)));
    assert_eq!(
        (row(&world).transfers_to(&world.state, id(2)), row(&world).unused.len()),
        (vec![], 0)
    );
}

#[test]
fn newer_disks_of_the_lost_host_become_a_snapshot_that_does_not_expire() {
    let mut world = failed_over(replicated());
    assert_eq!(world.state.rescue_transfers(id(1)), None);
    run_hosts(&mut world);
    let (rescue, to) = world.state.rescue_transfers(id(1)).map(|(all, to)| (all[0], to)).unwrap();
    assert_eq!((kept(&world), to), (vec![rescue.since, rescue.until], id(2)));
    assert!(world.state.holds_replica(id(1)));
    reboot(&mut world, 1);
    fail_with(&mut world, rescue.goal, TransferFailure::ReceiverFull);
    (0..2).for_each(|_| complete(&mut world, rescue.goal));

    let snapshots: Vec<_> = world.state.snapshots_of(id(1)).cloned().collect();
    let [rescued] = &snapshots[..] else { panic!("{snapshots:?}") };
    assert_eq!((rescued.until_ms, &rescued.purpose, kept(&world)), (0, &None, vec![rescue.until]));
    assert!(!world.state.holds_replica(id(1)));
    roll_back(&mut world, 1, rescued.name.as_str()).unwrap();
}
