//! Rented members and budgets. A member costs 1.00/h, so 744.00 for all of December.

use novacron_domain::{cost::BudgetUse, instance::EndReason};

use super::{Step::*, *};
use crate::money::cost_steps::{budget, micros, payer};

fn used(cluster: &Cluster) -> BudgetUse {
    cluster.world.state.budget_use(&payer("shop"))
}

#[test]
fn members_above_min_take_one_hour() {
    let mut cluster =
        check([Do(budget("shop", "750")), Do(create(rented("a"), rules(1, 20))), Needs(3)]);
    assert_eq!(used(&cluster).taken_micros, micros("746"));
    assert_eq!(cluster.world.state.budget_allows(&cluster.group()), Some(7));
    cluster.run([
        Needs(9),
        Has("7 v1 healthy, 2 v1 waiting"),
        Problem("over the budget of project shop"),
        // A protected member takes the money for min, which suffices for one.
        Do(protect(2, true)),
        Refused(protect(3, true), "cannot run that long"),
        Do(protect(2, false)),
        Refused(delete(true), "cannot run that long"),
        Do(set_rules(rules(0, 20))),
    ]);
    assert_eq!(used(&cluster).taken_micros, micros("9"));
}

#[test]
fn budget_holds_at_the_peak_even_without_the_task_of_the_leader() {
    // The holder of the budget, the drain time, and whether the task is down.
    for case in [("shop", 30, false), ("shop", 3_600, true), ("cloud", 30, true)] {
        let (holder, drain_s, task_is_down) = case;
        let group = create(rented("a"), Rules { drain_s, ..rules(1, 5) });
        let mut cluster = check([Do(budget(holder, "754")), Do(group), Needs(5)]);
        cluster.task_is_down = task_is_down;
        for _ in 0..36 {
            cluster.run([Wait(600)]);
            assert!(used(&cluster).taken_micros <= micros("754"), "{case:?}");
        }
        assert_eq!(cluster.serving(), [1], "{case:?}");
        // Each of the four leaves with less than half an hour unused.
        assert!(used(&cluster).taken_micros > micros("752"), "{case:?}: money is left");
    }
}

#[test]
fn hour_that_ended_without_a_leader_is_renewed_only_within_the_budget() {
    for (amount, expected) in [("100", "2 v1 healthy"), ("6", "2 v1 waiting")] {
        check([
            Do(budget("shop", amount)),
            Do(create(rented("a"), rules(0, 2))),
            Needs(2),
            With(|it| it.tick(3 * 3_600)),
            Has(expected),
        ]);
    }
}

#[test]
fn rollout_passes_the_money_for_min_to_the_new_member() {
    let cluster = check([
        Do(budget("shop", "746")),
        Do(create(rented("a"), rules(1, 1))),
        Do(roll_out(rented("b"))),
        Wait(30),
        Has("1 v2 healthy"),
    ]);
    assert_eq!(used(&cluster).taken_next_micros, micros("744"));
}

#[test]
fn members_that_leave_for_money_pay_for_others() {
    let group = create(rented("a"), rules(0, 8));
    check([
        Do(budget("shop", "8")),
        Do(group),
        Needs(8),
        Wait(1_800),
        Has("6 v1 draining, 2 v1 healthy, 6 v1 waiting"),
    ]);
}

#[test]
fn unused_parts_of_hours_rent_no_machine_but_a_higher_budget_does() {
    let mut cluster =
        check([Do(budget("shop", "8")), Do(create(rented("a"), rules(0, 8))), Needs(8)]);
    for _ in 0..36 {
        cluster.run([Wait(300)]);
        assert!(cluster.serving().iter().all(|n| *n <= 8), "{:?}", cluster.serving());
    }
    cluster.run([Has("8 v1 waiting"), Do(budget("shop", "100")), Has("8 v1 healthy")]);
    assert_eq!(cluster.group().removed_for_money, 0);
}

/// Creates VM 100 of project `blog` or `shop`, which needs an hour, and returns whether it gets a machine.
fn rents_an_hour(cluster: &mut Cluster, project: &str) -> bool {
    let until_wall_ms = Some(cluster.world.state.last_wall_ms + 3_600_000);
    cost_steps::place(
        &mut cluster.world,
        100,
        project,
        VmSpec { until_wall_ms, ..rented("") },
        NORTH,
    )
}

#[test]
fn minimum_keeps_its_money_however_a_member_ends() {
    let ends: [fn(&mut Cluster); 4] = [
        |it| report(&mut it.world, 1, ObservedState::Absent, |_| ()),
        |it| report(&mut it.world, 1, ObservedState::Stopped(EndReason::Shutdown), |_| ()),
        |it| it.apply(crate::protection::backups::delete_vm(id(1))),
        |it| _ = it.failing.insert(1),
    ];
    for (holder, rival) in [("shop", "shop"), ("cloud", "blog")] {
        for (number, end) in ends.into_iter().enumerate() {
            let group = create(rented("a"), rules(1, 1));
            let mut cluster = check([Do(budget(holder, "744")), Do(group), Has("1 v1 healthy")]);
            // The rival is placed before the successor exists.
            cluster.task_is_down = true;
            cluster.run([With(end)]);
            assert!(!rents_an_hour(&mut cluster, rival), "{holder}, end {number}");
            cluster.task_is_down = false;
            cluster.run([Wait(60), Wait(60), Has("1 v1 healthy")]);
            let state = &cluster.world.state;
            assert!(
                state.instance_of(id(100)).is_none() && state.charges.len() == 1,
                "{holder}, end {number}"
            );
        }
    }
}

#[test]
fn money_is_held_only_while_the_minimum_needs_it() {
    for release in [set_rules(rules(0, 1)), roll_out(own("b")), delete(false)] {
        let mut cluster = check([Do(budget("shop", "744")), Do(create(rented("a"), rules(1, 1)))]);
        cluster.task_is_down = true;
        cluster.run([Do(crate::protection::backups::delete_vm(id(1)))]);
        assert_eq!(used(&cluster).taken_micros, micros("744"));
        assert_eq!(cluster.world.state.budget_allows(&cluster.group()), Some(1));
        cluster.run([Do(release)]);
        assert!(rents_an_hour(&mut cluster, "shop"));
    }
}

#[test]
fn minimum_that_the_budget_does_not_cover_is_named() {
    let mut cluster = check([Do(budget("shop", "100")), Do(create(rented("a"), rules(1, 2)))]);
    assert_eq!(cluster.world.state.budget_allows(&cluster.group()), Some(0));
    cluster.run([
        Do(set_rules(rules(0, 2))),
        Needs(2),
        Has("2 v1 healthy"),
        Do(set_rules(rules(2, 2))),
        Problem("covers 2 VMs of the minimum only by the hour"),
        Do(budget("shop", "2000")),
        Wait(3_600),
    ]);
    assert_eq!(cluster.world.state.group_problem(&cluster.group()), None);
}
