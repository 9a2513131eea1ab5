//! Growing, shrinking and replacing.

use novacron_domain::{
    instance::{EndReason, Failure},
    vm_group::ManualCount,
};

use super::{Step::*, *};
use crate::{money::cost_steps::wall_ms, world::grant};

fn members_by_host(cluster: &Cluster) -> [usize; 3] {
    [1, 2, 3].map(|host| cluster.world.state.instances_on(id(host)).count())
}

#[test]
fn count_stays_within_bounds_and_members_are_spread_and_drained() {
    let cluster = check([
        Do(create(own("a"), rules(3, 9))),
        Has("3 v1 healthy"),
        Needs(100),
        With(|it| assert_eq!(members_by_host(it), [3, 3, 3])),
        Needs(0),
        With(|it| assert_eq!(it.serving(), [1, 2, 3])),
        Wait(29),
        Has("6 v1 draining, 3 v1 healthy"),
        Wait(1),
    ]);
    assert_eq!((members_by_host(&cluster), cluster.entries), ([1, 1, 1], 3));
}

#[test]
fn two_hundred_members_take_one_entry_that_cannot_be_repeated() {
    let mut cluster = check([Do(create(own("a"), rules(0, 200)))]);
    for needed in [200, 7] {
        cluster.needed = needed;
        // A leader and its successor compute the same step, each with ids of its own.
        let [first, second] = [(); 2].map(|()| cluster.next_scale().unwrap());
        cluster.apply(first.clone());
        for stale in [first, second] {
            assert!(apply(&mut cluster.world, stale).unwrap_err().message.contains("has changed"));
        }
        assert_eq!((cluster.world.state.vms.len(), cluster.next_scale()), (needed as usize, None));
    }
}

#[test]
fn manual_count_and_pause_override_the_load() {
    let set = |count, until| {
        let manual = Some(ManualCount { count, until_wall_ms: wall_ms(until) });
        Command::VmGroup(VmGroupCommand::SetCount { group: id(1), manual })
    };
    check([
        Do(create(own("a"), Rules { drain_s: 0, ..rules(1, 5) })),
        Refused(set(6, "2026-12-01T01:00"), "count: is 6; it must be 1 to 5"),
        Refused(set(4, "2026-11-30T01:00"), "until: must be in the next 28d"),
        Do(set(4, "2026-12-01T01:00")),
        Needs(2),
        Wait(3_599),
        Has("4 v1 healthy"),
        With(|it| it.task_is_down = true),
        Wait(1),
        With(|it| assert_eq!((it.group().manual, it.group().before_manual.unwrap().0), (None, 1))),
        With(|it| it.task_is_down = false),
        Has("2 v1 healthy"),
        With(|it| assert_eq!(it.group().before_manual, None)),
        Do(pause(true)),
        Needs(5),
        Do(roll_out(own("b"))),
        Has("2 v1 healthy"),
        Problem("the rollout of template 2 waits: the group is paused"),
        Do(pause(false)),
        Has("5 v2 healthy"),
    ]);
}

#[test]
fn members_on_a_lost_host_count_until_there_is_proof() {
    let dead = Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) });
    for (end, serving) in [(grant(1), [1, 2]), (dead, [2, 3])] {
        let cluster = check([
            Do(create(own("a"), rules(2, 2))),
            With(|it| it.cut_off = Some(1)),
            Wait(3_600),
            With(|it| {
                let status = it.world.state.group_status(&it.group());
                assert_eq!((status.healthy, status.unknown, status.short), (1, 1, 0));
                assert_eq!((it.serving(), it.created), (vec![2], 2));
            }),
            Problem("1 of 2 VMs unreachable"),
            Do(end),
        ]);
        assert_eq!((cluster.serving(), cluster.group().failures), (serving.into(), 0));
    }
}

#[test]
fn member_that_stops_working_is_replaced() {
    // An event for member 1, and the template's failures after it.
    let cases = [
        (Fail(1), 1),
        (
            With(|it| {
                report(&mut it.world, 1, ObservedState::Stopped(EndReason::Shutdown), |_| ())
            }),
            1,
        ),
        (With(|it| cost_steps::stop(&mut it.world, 1)), 0),
        (With(|it| cost_steps::delete(&mut it.world, 1)), 0),
        // The provider has ended its machine.
        (With(|it| report(&mut it.world, 1, ObservedState::Absent, |_| ())), 0),
    ];
    for (at, (event, failures)) in cases.into_iter().enumerate() {
        let cluster = check([
            Do(create(rented("a"), rules(2, 2))),
            Wait(10),
            event,
            With(|it| assert!(!it.serving().contains(&1))),
            Wait(60),
            Wait(30),
            Has("2 v1 healthy"),
        ]);
        assert_eq!((cluster.serving(), cluster.group().failures), (vec![2, 3], failures), "{at}");
    }
}

#[test]
fn member_that_recovers_in_time_stays() {
    let cluster = check([
        Do(create(own("a"), rules(2, 2))),
        Fail(1),
        Wait(59),
        Problem("its health check failed: status 503"),
        With(|it| it.failing.clear()),
        Wait(600),
    ]);
    assert_eq!(cluster.serving(), [1, 2]);
}

#[test]
fn member_without_a_valid_check_neither_serves_nor_fails() {
    let mut cluster = check([Do(create(own("a"), rules(1, 1)))]);
    report(&mut cluster.world, 1, ObservedState::Stopped(EndReason::Crashed), |_| ());
    report_started(&mut cluster.world, 1);
    let instance = cluster.world.state.instance_of(id(1)).unwrap().id;
    let before_crash = HealthReport { vm: id(1), instance, starts: 1, problem: None };
    cluster.apply(Command::VmGroup(VmGroupCommand::ReportHealth(vec![before_crash])));
    cluster.tick(3_600);
    assert_eq!((cluster.serving(), cluster.next_scale()), (vec![], None));
    assert_eq!(cluster.summary(), "1 v1 blocked");
    cluster.run([Problem("its node has not been able to check its health")]);
}

#[test]
fn protected_member_is_never_removed() {
    check([
        Do(create(own("a"), rules(0, 3))),
        Needs(3),
        Needs(0),
        Do(protect(3, true)),
        Do(roll_out(own("b"))),
        Wait(600),
        Has("1 v1 healthy"),
        Needs(1),
        Fail(1),
        Wait(600),
        Has("1 v1 unhealthy, 1 v2 healthy"),
        Refused(delete(false), "is protected; end its protection"),
        Do(protect(3, false)),
        Wait(30),
        Has("1 v2 healthy"),
    ]);
}

#[test]
fn group_at_its_quota_says_so_and_proposes_nothing() {
    let cluster = check([
        Do(vm_quota(2)),
        Do(create(own("a"), rules(4, 4))),
        Wait(1_200),
        With(|it| {
            let alert = it.alert("vm-group-short").unwrap();
            assert!(alert.contains("2 of 4 VMs missing: project shop would exceed its quota"));
        }),
        Do(vm_quota(4)),
        Wait(600),
        Has("4 v1 healthy"),
    ]);
    assert_eq!((cluster.entries, cluster.alert("vm-group-short")), (2, None));
}

#[test]
fn members_wait_while_the_cloud_is_sold_out() {
    let mut template = rented("a");
    template.rent.as_mut().unwrap().machine_type = Some("m1".to_owned());
    let mut cluster = check([Do(create(template, rules(0, 3)))]);
    cluster.needed = 3;
    let scale = cluster.next_scale().unwrap();
    cluster.apply(scale);
    cluster.place(&cluster.world.state.vms[&id(1)].clone());
    let failure = Failure { permanent: false, message: "sold out".to_owned(), refused: true };
    report(&mut cluster.world, 1, ObservedState::Absent, |it| it.failure = Some(failure));
    cluster.run([Has("3 v1 waiting"), Problem("type m1: sold out"), Wait(1_200)]);
    assert_eq!((cluster.serving(), cluster.group().failures), (vec![1, 2, 3], 0));
}

#[test]
fn some_members_are_never_spot_machines() {
    let mix = |not_spot| Rules { not_spot, drain_s: 0, ..rules(1, 9) };
    check([
        Do(create(spot("a"), mix(2))),
        Has("1 v1 healthy"),
        Needs(6),
        Has("2 v1 healthy, 4 v1 healthy spot"),
        Do(set_rules(mix(3))),
        Has("3 v1 healthy, 3 v1 healthy spot"),
        Do(roll_out(spot("b"))),
        Has("3 v2 healthy, 3 v2 healthy spot"),
        Needs(3),
        Has("3 v2 healthy"),
    ]);
}

#[test]
fn restored_group_removes_nothing_until_it_is_resumed() {
    let mut cluster = check([Do(create(own("a"), rules(1, 3))), Needs(3), Needs(1)]);
    cluster.world = crate::compute::duplicate::after_restore(cluster.world);
    cluster.run([Wait(600), Has("3 v1 healthy"), Problem("the cluster was recovered")]);
    cluster.run([Do(pause(false)), Wait(30), Has("1 v1 healthy")]);
}

#[test]
fn replacement_avoids_the_host_on_which_a_member_never_became_healthy() {
    let cluster =
        check([With(|it| it.failing = [1].into()), Do(create(own("a"), rules(3, 3))), Wait(300)]);
    assert_eq!(members_by_host(&cluster), [0, 2, 1]);
}
