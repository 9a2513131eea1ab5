//! Boot tests: their results, and when they are due.

use std::assert_matches;

use novacron_domain::{backup::TestResult, limit, restore::RestoreTarget};

use super::{
    restores::{done, restore},
    *,
};
use crate::compute::disks::report;

fn result(world: &World, backup: BackupId) -> &TestResult {
    &world.state.backups[&backup].test.as_ref().unwrap().result
}

fn begin(world: &mut World, backup: BackupId) -> (VmId, OperationId) {
    let options = TestOptions { timeout_s: 60, ..TestOptions::default() };
    let outcome = send(world, restore(backup, RestoreTarget::Test(options))).unwrap();
    (outcome.object.parse().unwrap(), outcome.operation.unwrap())
}

fn boot(world: &mut World) {
    run_hosts(world);
    let done = done(world);
    send(world, done).unwrap();
    run_hosts(world);
}

fn report_passed(world: &mut World, backup: BackupId) {
    let vm = world.state.backups[&backup].test_vm().unwrap().0;
    send(world, Command::Backup(BackupCommand::TestPassed { backup, vm })).unwrap();
    run_hosts(world);
}

/// Runs a boot test that passes or fails. Leases must be current.
pub(super) fn test(world: &mut World, backup: BackupId, passes: bool) {
    begin(world, backup);
    boot(world);
    match passes {
        true => report_passed(world, backup),
        false => pass(world, 70_000),
    }
    run_hosts(world);
}

#[test]
fn test_ends_with_a_result_and_deletes_its_vm() {
    type Events = fn(&mut World, BackupId, VmId, OperationId);
    // The event, and the start of the result's debug text.
    let cases: [(Events, &str); 8] = [
        (|world, backup, _, _| (boot(world), report_passed(world, backup)).1, "Passed"),
        (|world, _, _, _| (boot(world), pass(world, 50_000)).1, "Running"),
        (|world, _, _, _| (boot(world), pass(world, 70_000)).1, "Failed(\"within 60 s"),
        (
            |world, _, vm, _| {
                boot(world);
                report(world, vm, ObservedState::Stopped(EndReason::Crashed), 0);
            },
            "Failed(\"the guest ended",
        ),
        (|world, _, _, it| (run_hosts(world), fail(world, it)).1, "Failed(\"the store is full"),
        (|world, _, _, _| pass(world, 11 * MINUTE_MS), "Inconclusive(\"the deadline passed"),
        (|world, _, vm, _| drop(send(world, delete_vm(vm))), "Inconclusive(\"its VM was deleted"),
        (|world, _, _, _| (run_hosts(world), world.tick(MINUTE_MS)).1, "Inconclusive(\"the host"),
    ];
    for (events, expected) in cases {
        let mut world = cluster();
        let backup = back_up(&mut world);
        let (vm, operation) = begin(&mut world, backup);
        assert_eq!(world.state.vms[&vm].spec.nics, []);
        events(&mut world, backup, vm, operation);
        world.tick(1);
        let found = format!("{:?}", result(&world, backup));
        assert!(found.starts_with(expected), "{found} instead of {expected}");
        let is_gone = world.state.vms.get(&vm).is_none_or(|vm| vm.deleting);
        assert_eq!(is_gone, expected != "Running", "{expected}");
    }
}

fn begin_due(world: &mut World, scheduler: &mut Scheduler) -> usize {
    run_scheduler(world, scheduler, |it| matches!(it, Command::Restore(_))).len()
}

#[test]
fn newest_backup_is_tested_once_in_each_interval() {
    let (mut world, mut scheduler) = (cluster(), Scheduler::default());
    set_policy(&mut world, Rules { test_every_s: 3 * 86_400, ..daily() });
    assert_eq!(begin_due(&mut world, &mut scheduler), 0);
    for (day, is_tested) in [true, false, false, true, false].into_iter().enumerate() {
        let backup = back_up(&mut world);
        assert_eq!(begin_due(&mut world, &mut scheduler), usize::from(is_tested), "day {day}");
        assert_eq!(begin_due(&mut world, &mut Scheduler::default()), 0);
        if is_tested {
            boot(&mut world);
            report_passed(&mut world, backup);
        }
        jump(&mut world, DAY_MS);
    }
}

#[test]
fn refused_test_is_recorded_and_retried_hours_later() {
    let mut world = cluster();
    crate::compute::disks::volume(&mut world, 1, None).unwrap();
    crate::compute::disks::attach(&mut world, 1, 1).unwrap();
    run_hosts(&mut world);
    set_policy(&mut world, Rules { test_every_s: 7 * 86_400, ..daily() });
    // The test's VM fits, but not its volume.
    update_project(&mut world, Some(Quota { disk_mib: Some(30), ..Quota::default() }), None);
    let backup = back_up(&mut world);
    for (ms, expected) in [(0, 1), (0, 0), (5 * HOUR_MS, 0), (HOUR_MS, 1)] {
        jump(&mut world, ms);
        assert_eq!(begin_due(&mut world, &mut Scheduler::default()), expected);
        let found = result(&world, backup);
        assert_matches!(found, TestResult::Inconclusive(it) if it.contains("quota"));
        assert_eq!((world.state.vms.len(), world.state.restores().count()), (1, 0));
    }
}

#[test]
fn scheduled_tests_leave_capacity_for_one_of_a_user() {
    let mut world = cluster_with(&[(1, 1), (2, 1), (3, 2), (4, 2), (5, 3)], &vm_spec());
    set_policy(&mut world, Rules { test_every_s: 86_400, ..daily() });
    for vm in 1..=5 {
        let backup = send(&mut world, create_backup(vm, None)).unwrap().object.parse().unwrap();
        run_hosts(&mut world);
        report_upload(&mut world, backup);
    }
    for expected in [limit::BOOT_TESTS_MAX - 1, 0] {
        assert_eq!(begin_due(&mut world, &mut Scheduler::default()), expected);
    }
}

#[test]
fn project_runs_only_its_share_of_the_tests() {
    let mut world = cluster_with(&[(1, 1), (2, 2)], &vm_spec());
    let isolate = ProjectCommand::Update {
        name: name("default"),
        quota: None,
        offers: None,
        isolated: Some(true),
        etag: None,
        budget_micros: Default::default(),
        cost_label: Default::default(),
        description: None,
        advice: None,
        requires_encryption: None,
        device_quota: Default::default(),
        disk_limits: None,
    };
    send(&mut world, Command::Project(isolate)).unwrap();
    let tests = [1, 2].map(|vm| {
        let backup = send(&mut world, create_backup(vm, None)).unwrap().object.parse().unwrap();
        run_hosts(&mut world);
        report_upload(&mut world, backup);
        restore(backup, RestoreTarget::Test(TestOptions::default()))
    });
    let replies = tests.clone().map(|test| send_as_member(&mut world, "default", test).map(drop));
    assert_eq!(replies, [Ok(()), Err(Reason::QuotaExceeded)]);
    send(&mut world, tests[1].clone()).unwrap();
}

#[test]
fn quota_counts_only_the_snapshots_of_users() {
    let mut world = cluster();
    update_project(&mut world, Some(Quota { snapshots: Some(1), ..Quota::default() }), None);
    set_policy(&mut world, daily());
    for (snapshot, expected) in [("a", None), ("b", Some(Reason::QuotaExceeded))] {
        back_up(&mut world);
        let refusal = crate::compute::disks::snapshot(&mut world, 1, snapshot).err();
        assert_eq!(refusal.map(|it| it.reason), expected);
        run_hosts(&mut world);
    }
    assert_eq!(world.state.usage_of(&name("default")).snapshots, 1);
}
