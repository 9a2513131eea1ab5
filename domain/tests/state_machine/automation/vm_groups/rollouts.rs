//! New templates, and the return to the last healthy one.

use novacron_domain::{codec::encode, instance::EndReason};

use super::{Step::*, *};
use crate::encoding::hex;

#[test]
fn a_fifth_is_replaced_at_a_time_and_new_members_come_first() {
    check([
        Do(create(own("a"), rules(10, 10))),
        Do(roll_out(own("b"))),
        Has("2 v1 draining, 8 v1 healthy, 2 v2 healthy"),
        Wait(30),
        Has("2 v1 draining, 6 v1 healthy, 4 v2 healthy"),
        // A user who returns to the first template keeps its members.
        Do(roll_out(own("a"))),
        Wait(1_800),
        Has("10 v1 healthy"),
        With(|it| assert_eq!(it.created, 18)),
    ]);
}

fn rolled_back() -> Cluster {
    check([
        Do(create(own("a"), rules(3, 3))),
        Do(roll_out(own("broken"))),
        Wait(299),
        Has("3 v1 healthy, 1 v2 starting"),
        Wait(1),
        Wait(300),
        Has("3 v1 healthy, 1 v2 kept, 1 v2 starting"),
        Wait(300),
        Has("3 v1 healthy, 1 v2 kept"),
        Wait(10),
    ])
}

#[test]
fn broken_template_is_rolled_back_before_it_replaces_a_member() {
    let mut cluster = rolled_back();
    assert_eq!(cluster.serving(), [1, 2, 3]);
    let alert = cluster.alert("vm-group-rolled-back").unwrap();
    assert!(alert.contains("3 VMs of template 2 failed") && alert.contains("503"), "{alert}");
    cluster.run([Do(roll_out(own("broken"))), Has("3 v1 healthy, 1 v3 starting"), Wait(10)]);
    assert_eq!(cluster.alert("vm-group-rolled-back"), None);
    rolled_back().run([With(|it| it.tick(86_400)), Has("3 v1 healthy")]);
}

#[test]
fn golden_rows() {
    let cluster = rolled_back();
    let kept = &cluster.world.state.vms[&id(4)].group;
    let golden = format!("group {}\nmember {}", hex(&encode(&cluster.group())), hex(&encode(kept)));
    insta::assert_snapshot!(golden);
}

#[test]
fn members_that_fail_later_roll_back_only_during_the_trial() {
    let crash = With(|it| {
        let first = it.serving()[0];
        report(&mut it.world, first, ObservedState::Stopped(EndReason::Crashed), |_| ());
    });
    // The size of the group, the hours until the first failure, the failure of each hour, and the result.
    let cases = [
        (3, 1, Fail(1), "3 v1 healthy, 1 v2 kept"),
        (1, 1, Fail(1), "1 v1 healthy, 1 v2 kept"),
        (3, 1, crash, "3 v1 healthy, 1 v2 kept"),
        (3, 7, Fail(1), "3 v2 healthy"),
    ];
    for (size, hours, failure, expected) in cases {
        let template = Do(create(own("a"), rules(size, size)));
        let mut cluster = check([template, Do(roll_out(own("b"))), Wait(hours * 3_600)]);
        (0..3).for_each(|_| cluster.run([failure.clone(), Wait(3_600)]));
        cluster.run([Has(expected)]);
    }
}

#[test]
fn unfinished_rollout_does_not_become_the_last_healthy_template() {
    check([
        Do(create(own("a"), rules(5, 5))),
        Do(roll_out(own("b"))),
        Do(roll_out(own("broken"))),
        Wait(3_600),
        Has("5 v1 healthy, 1 v3 kept"),
    ]);
}

#[test]
fn group_that_was_never_healthy_backs_off_until_it_is_repaired() {
    let mut cluster = check([Do(create(own("broken"), Rules { grace_s: 1, ..rules(5, 5) }))]);
    cluster.run(std::iter::repeat_n(Wait(30), 120));
    // Three at once, then after 0.5, 1, 2, 4 and 8 minutes, then every 10.
    assert_eq!(cluster.created, 5 + 3 + 5 + 4);
    cluster.run([Problem("5 of 5 VMs missing"), Do(roll_out(own("a"))), Has("5 v2 healthy")]);
}

#[test]
fn rollout_waits_for_quota_and_takes_that_of_a_kept_member() {
    check([
        Do(vm_quota(2)),
        Do(create(own("a"), rules(2, 2))),
        Do(roll_out(own("broken"))),
        Problem("the rollout of template 2 waits: project shop would exceed its quota"),
        Do(vm_quota(3)),
        Wait(300),
        Has("2 v1 healthy, 1 v2 starting"),
    ]);
}

#[test]
fn health_check_is_rolled_out_and_back_with_its_template() {
    let template = Some(own("broken").into());
    let new = Some(Rules { health_check: Some(HealthCheck::Agent), ..rules(1, 1) }.into());
    let both = VmGroupCommand::Update {
        rollout: Default::default(),
        group: id(1),
        template,
        rules: new,
        etag: None,
    };
    let mut cluster = check([Do(create(own("a"), rules(1, 1))), Do(Command::VmGroup(both))]);
    let state = &cluster.world.state;
    let checks = [1, 2].map(|n| state.health_check_of(&state.vms[&id(n)]).unwrap().to_string());
    assert_eq!(checks, ["tcp:80", "agent"]);
    cluster.run([Wait(1_800)]);
    assert_eq!(*cluster.group().rules, rules(1, 1));
}

#[test]
fn old_members_outlast_an_outage_during_a_rollout() {
    check([
        Do(create(own("a"), rules(5, 5))),
        Do(roll_out(own("broken"))),
        Fail(5),
        Wait(120),
        With(|it| it.failing.clear()),
        Has("5 v1 healthy, 1 v2 starting"),
    ]);
}

#[test]
fn template_that_was_replaced_during_its_trial_can_still_be_rolled_back() {
    check([
        Do(create(own("a"), Rules { drain_s: 0, ..rules(3, 3) })),
        Do(roll_out(own("b"))),
        Do(roll_out(own("broken"))),
        Wait(1_800),
        Has("3 v2 healthy, 1 v3 kept"),
        Fail(3),
        Wait(60),
        Has("3 v1 healthy, 1 v3 kept"),
    ]);
}

#[test]
fn labels_change_in_place_and_members_are_replaced_on_request() {
    use novacron_domain::vm_group::Rollout;
    let labelled =
        |text| VmSpec { labels: crate::networking::networks::commands::labels(text), ..own("a") };
    let update = |template: Option<VmSpec>, rollout| {
        let template = template.map(Into::into);
        Command::VmGroup(VmGroupCommand::Update {
            group: id(1),
            template,
            rules: None,
            etag: None,
            rollout,
        })
    };
    let mut cluster = check([
        Do(create(labelled("old=1"), rules(2, 2))),
        Do(cost_steps::update(1, labelled("old=1,own=1"))),
        Do(update(Some(labelled("team=shop")), Rollout::IfNeeded)),
        Has("2 v1 healthy"),
    ]);
    for (n, expected) in [(1, "own=1,team=shop"), (2, "team=shop")] {
        assert_eq!(cluster.world.state.vms[&id(n)].spec.labels, labelled(expected).labels);
    }
    for (command, expected) in [
        (update(None, Rollout::Always), "2 v2 healthy"),
        (update(None, Rollout::Always), "2 v3 healthy"),
        (update(Some(labelled("team=blog")), Rollout::IfChanged), "2 v4 healthy"),
        (update(Some(own("b")), Rollout::IfNeeded), "2 v5 healthy"),
    ] {
        cluster.run([Do(command), Wait(30), Wait(30), Wait(30), Has(expected)]);
    }
}

#[test]
fn member_is_replaced_only_when_the_download_of_its_image_stalls() {
    let mut cluster = check([]);
    cluster.apply(create(own(""), rules(1, 1)));
    let scale = cluster.next_scale().unwrap();
    cluster.apply(scale);
    cluster.place(&cluster.world.state.vms[&id(1)].clone());

    for done_mib in 1..=12 {
        cluster.apply(crate::compute::slow_work::wait(&cluster.world, done_mib));
        cluster.tick(300);
        assert_eq!(cluster.next_scale(), None, "{done_mib}");
    }

    cluster.tick(1_800);
    assert!(cluster.next_scale().is_some());
}
