//! Changes to one VM: resizes, moves, their failures, and undoing them.

use novacron_domain::vm::PlacementRules;

use super::{Fault::*, Step::*, *};

/// Begins to give VM 1, which has 4 vCPUs on `from`, one vCPU on `to`. The advice has the id 1.
#[track_caller]
fn check_change(from: u128, to: u128, steps: impl IntoIterator<Item = Step>) -> Fleet {
    let mut fleet = check([Run(1, vm(4), from)]);
    fleet.plan(&[(1, to, 1)]);
    fleet.check([Do(apply(1)), Is(1, "applying")]);
    fleet.check(steps);
    fleet
}

#[test]
fn changes_are_applied_and_undone() {
    for (from, to, applied, undone) in [
        (1, 1, "1: h1 #1 on", "4: h1 #1 on"),
        (NORTH, NORTH, "1: z11 m1 #1 on", "4: z11 m4 #1 on"),
        (NORTH, SOUTH, "1: z12 m1 #2 on", "4: z11 m4 #3 on"),
        (NORTH, 1, "1: h1 #2 on", "4: z11 m4 #3 on"),
    ] {
        let mut fleet = check_change(from, to, [Refused(undo(1), "status is applying"), Settle]);
        assert_eq!(*fleet.state().vms[&id(1)].spec, vm(1), "the spec pins no type or zone");
        fleet.check([Is(1, "applied"), Has(1, applied), Refused(apply(1), "status is applied")]);
        fleet.check([Do(undo(1)), Settle, Is(1, "undone"), Has(1, undone)]);
    }
}

#[test]
fn failed_change_leaves_the_old_machine_running() {
    for (to, faults, status) in [
        (NORTH, &[SoldOut("m1")], "failed: the provider refused m1"),
        (NORTH, &[Broken("m1")], "failed: the restart did not finish"),
        (
            SOUTH,
            &[SoldOut("m1")],
            "failed: the VM keeps its old machine and disks: the provider refused",
        ),
        (
            SOUTH,
            &[Broken("m1")],
            "failed: the VM keeps its old machine and disks: the new machine did not",
        ),
    ] {
        let steps = [
            Act(1),
            Has(1, if to == NORTH { "1 pending: z11 m4 #1 off" } else { "1: z11 m4 #1 off" }),
        ];
        let mut fleet = check_change(NORTH, to, steps);
        fleet.check([Faults(faults), Settle, Is(1, status), Has(1, "4: z11 m4 #1 on")]);
        assert_eq!(fleet.state().provider_spend(id(1)).price_micros_per_hour, micros("4"));
        assert_eq!(fleet.state().savings[&1].end, Some(SavingEnd::Undone));
    }
}

#[test]
fn old_machine_stays_off_until_an_unreported_new_one_is_released() {
    let both = "4 pending: z11 m4 #1 off, z12 m1 #2 on";
    let mut fleet =
        check_change(NORTH, SOUTH, [Faults(&[Mute(SOUTH)]), Settle, Pass(HOUR_MS), Settle]);
    fleet.check([Has(1, both), Pass(HOUR_MS), Settle, Is(1, "failed"), Has(1, both)]);
    fleet.check([Faults(&[]), Settle, Has(1, "4: z11 m4 #1 on")]);
}

#[test]
fn change_that_times_out_is_rolled_back() {
    for to in [NORTH, SOUTH] {
        let mut fleet =
            check_change(NORTH, to, [Faults(&[Hangs(NORTH)]), Pass(HOUR_MS), Faults(&[])]);
        fleet.check([Settle, Is(1, "failed"), Has(1, "4: z11 m4 #1 on")]);
    }
}

#[test]
fn resize_completes_when_the_zone_passes_to_another_node() {
    let steps = [Act(1), Faults(&[NewDriver]), Settle, Is(1, "applied"), Has(1, "1: z11 m1 #1 on")];
    check_change(NORTH, NORTH, steps);
}

#[test]
fn users_change_in_the_middle_wins() {
    // The target, the hosts' actions before the command, the command, and the result.
    for (to, actions, command, status, result) in [
        (NORTH, 0, resize(1, 2), "failed: a user", "2: z11 m2 #1 on"),
        (NORTH, 1, resize(1, 2), "failed: a user", "2: z11 m2 #1 on"),
        (NORTH, 0, kill(1), "failed", "4 pending: z11 m4 #1 off"),
        (NORTH, 1, delete(1), "failed: the VM was deleted", "deleted: "),
        (SOUTH, 0, resize(1, 2), "failed: a user", "2: z11 m2 #1 on"),
        (SOUTH, 1, resize(1, 2), "applied", "2: z12 m2 #2 on"),
        (SOUTH, 0, protect(1), "failed: the VM has deletion protection", "4: z11 m4 #1 on"),
        (SOUTH, 1, protect(1), "failed", "4: z11 m4 #1 on"),
        (SOUTH, 0, kill(1), "failed: a user", "4: z11 m4 #1 off"),
        (SOUTH, 1, kill(1), "failed", "4 pending: z11 m4 #1 off"),
        (SOUTH, 1, delete(1), "failed", "deleted: "),
        (SOUTH, 0, cost_steps::budget("shop", "1"), "failed: the zone is over", "4: z11 m4 #1 on"),
    ] {
        let fleet = check_change(
            NORTH,
            to,
            [Act(actions), Do(command), Settle, Is(1, status), Has(1, result)],
        );
        assert!(fleet.state().savings[&1].end.is_some(), "{result}");
    }
}

#[test]
fn undo_keeps_a_users_later_size() {
    let steps = [
        Settle,
        Do(resize(1, 2)),
        Refused(undo(1), "has changed since"),
        Do(short(1)),
        Is(1, "applied"),
    ];
    check_change(NORTH, NORTH, steps);
}

#[test]
fn undo_does_not_start_a_stopped_vm() {
    let mut fleet =
        check_change(NORTH, NORTH, [Settle, Do(kill(1)), Settle, Do(undo(1)), Is(1, "undone")]);
    fleet.check([
        Settle,
        Has(1, "4 pending: z11 m1 #1 off"),
        Do(start(1)),
        Settle,
        Has(1, "4: z11 m4 #1 on"),
    ]);
}

#[test]
fn short_vm_gets_its_size_back_with_its_disks_outside_the_window() {
    for (from, to, result) in [
        (1, 1, "4: h1 #1 on"),
        (NORTH, NORTH, "4: z11 m4 #1 on"),
        (NORTH, SOUTH, "4: z12 m4 #2 on"),
    ] {
        let mut fleet =
            check_change(from, to, [Settle, Do(automatic("sat 2-5", 5)), Pass(HOUR_MS)]);
        assert_eq!(fleet.state().watched_advice().count(), 1);
        fleet.check([
            Do(short(1)),
            Do(short(1)),
            Act(2),
            Is(1, "undone: short"),
            Has(1, result),
            Pass(8 * DAY_MS),
        ]);
        assert_eq!(fleet.plan(&[(1, to, 2)]), 0, "its needs were too low");
    }
}

#[test]
fn short_vm_takes_another_type_if_its_old_one_is_sold_out() {
    let mut fleet = check([Run(1, vm(2), NORTH), Plan(&[(1, NORTH, 1)]), Do(apply(1)), Settle]);
    fleet.check([
        Faults(&[SoldOut("m2")]),
        Do(short(1)),
        Settle,
        Is(1, "undone"),
        Has(1, "2: z11 m4 #1 on"),
    ]);
}

#[test]
fn failed_undo_is_repeated_only_after_an_hour() {
    let failed = || Is(1, "applied: it was not undone");
    let mut fleet =
        check_change(NORTH, NORTH, [Settle, Faults(&[Broken("m4")]), Do(short(1)), Settle]);
    fleet.check([failed(), Has(1, "1: z11 m1 #1 on"), Faults(&[]), Do(short(1)), failed()]);
    fleet.check([Pass(HOUR_MS), Do(short(1)), Settle, Is(1, "undone")]);
}

#[test]
fn short_vm_on_a_full_host_migrates_as_soon_as_another_has_capacity() {
    let mut fleet =
        check_change(1, 1, [Settle, Run(2, vm(3), 1), Run(3, vm(1), 2), Run(4, vm(1), 3)]);
    fleet.check([Do(short(1)), Pass(HOUR_MS), Is(1, "undoing: short; waiting: no host has")]);
    assert_eq!(fleet.state().vms_awaiting_size().map(|vm| vm.spec.vcpus).collect::<Vec<_>>(), [4]);
    fleet.check([Do(delete(4)), Settle, Is(1, "undone: short"), Has(1, "4: h3 #5 on")]);
}

#[test]
fn guest_that_keeps_crashing_gets_its_size_back() {
    let crash = || [With(|it| it.crash(1)), Pass(MINUTE_MS), Settle];
    let mut fleet = check_change(1, 1, [Settle]);
    fleet.check(crash().into_iter().chain([Is(1, "applied")]).chain(crash()));
    fleet.check([Is(1, "undone: the guest kept crashing"), Has(1, "4: h1 #1 on")]);
}

#[test]
fn failed_move_restores_the_size_after_an_unrelated_update() {
    let update = patch(1, SpecPatch { failover: Some(Failover::Stay), ..SpecPatch::default() });
    let steps = [Act(1), Do(update), Settle, Is(1, "failed"), Has(1, "4: z11 m4 #1 on")];
    check_change(NORTH, SOUTH, steps);
}

#[test]
fn new_rule_for_countries_is_refused_during_a_move() {
    let placement = PlacementRules { countries: ["DE".to_owned()].into(), ..Default::default() };
    let full_spec = Some(Box::new(VmSpec { placement, ..vm(1) }));
    let update = patch(1, SpecPatch { full_spec, ..SpecPatch::default() });
    check_change(NORTH, SOUTH, [Act(1), Refused(update, "is busy")]);
}
