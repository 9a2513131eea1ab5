//! Policies, windows and scheduled advice. The fixture begins on a Tuesday, and VMs are quiet at 22:00.

use novacron_domain::{alert::Subject, label::Labels, vm::PlacementRules};

use super::{Step::*, *};

/// Runs the steps with four VMs, each of which has the advice with its number.
#[track_caller]
fn check_four(steps: impl IntoIterator<Item = Step>) -> Fleet {
    let mut fleet = check((1..=4).map(|n| Run(n, vm(4), NORTH)));
    fleet.plan(&[1, 2, 3, 4].map(|n| (n, NORTH, 1)));
    fleet.check(steps);
    fleet
}

#[test]
fn bad_policy_is_refused() {
    let never = |change: fn(&mut Schedule)| {
        let mut window = Schedule::parse("sat 2-5", "", 0).unwrap();
        change(&mut window);
        set_policy(AdvicePolicy { window: Some(window), ..AdvicePolicy::default() })
    };
    check([
        Refused(never(|it| it.windows.clear()), "advice.window"),
        Refused(never(|it| it.windows[0].days = 0), "advice.window"),
        Refused(never(|it| it.windows[0].until = 120), "advice.window"),
        Refused(never(|it| it.windows[0].from = u16::MAX), "advice.window"),
        Refused(automatic("sat 05:00-02:00", 5), "ends before it begins"),
        Refused(automatic("sat 2-2:09", 5), "at least 10 minutes"),
        Refused(automatic("sat 2-5=4", 5), "leave it out"),
        Refused(automatic("", 0), "1 to 100"),
        Refused(automatic("", 101), "1 to 100"),
        Do(automatic("fri 22-4; sun 8-0", 100)),
    ]);
}

#[test]
fn nothing_is_applied_or_metered_by_default() {
    let fleet = check_four([At("2026-12-01T22:00"), Due(&[]), Do(begin(&[1])), Is(1, "proposed")]);
    assert!(!fleet.state().is_metered(&fleet.state().vms[&id(1)]));
}

#[test]
fn policy_acts_only_in_its_window_or_the_quiet_hour() {
    for (window, time, due) in [
        ("sat 2-5", "2026-12-05T01:59", &[][..]),
        ("sat 2-5", "2026-12-05T02:00", &[1]),
        ("sat 2-5", "2026-12-05T05:00", &[]),
        ("sat 2-5", "2026-12-05T22:00", &[]),
        ("", "2026-12-01T21:59", &[]),
        ("", "2026-12-01T22:00", &[1]),
    ] {
        check_four([Do(automatic(window, 5)), At(time), Due(due)]);
    }
}

#[test]
fn share_of_a_day_holds_when_another_leader_proposes_more() {
    let mut fleet =
        check_four([Do(automatic("daily 0-24", 50)), Due(&[1, 2]), Do(begin(&[1, 2, 3, 4]))]);
    fleet.check([Settle, Is(2, "applied"), Is(3, "proposed"), Pass(23 * HOUR_MS), Due(&[])]);
    fleet.check([Do(dismiss(3)), Pass(HOUR_MS), Due(&[4])]);
}

#[test]
fn replicas_restart_one_after_the_other() {
    let labels: Labels = [(name("app").into(), "db".to_owned())].into();
    let placement = PlacementRules { apart_from: labels.clone(), ..PlacementRules::default() };
    let spec = VmSpec { labels, placement, ..vm(4) };
    let mut fleet =
        check([Run(1, spec.clone(), 1), Run(2, spec, 2), Plan(&[(1, 1, 1), (2, 2, 1)])]);
    fleet.check([Do(automatic("daily 0-24", 100)), Due(&[1]), Due(&[]), Settle, Due(&[2])]);
}

#[test]
fn policy_leaves_the_vms_of_terraform_alone() {
    let labels = [(name("managed-by").into(), "terraform".to_owned())].into();
    let managed = VmSpec { labels, ..vm(4) };
    let mut fleet = check([Run(1, managed, 1), Run(2, vm(4), 2), Plan(&[(1, 1, 1), (2, 2, 1)])]);
    fleet.check([Do(automatic("daily 0-24", 100)), Due(&[2]), Settle, Due(&[])]);
    fleet.check([Do(apply_at(&[1], When::Window)), Due(&[1])]);
}

#[test]
fn two_undone_changes_pause_the_policy_until_it_is_set_again() {
    let policy = || Do(automatic("daily 0-24", 25));
    let alerts = |fleet: &Fleet| {
        fleet.state().alerts.contains_key(&(name("advice-undone"), Subject::Project(name("shop"))))
    };
    let mut fleet =
        check_four([policy(), Faults(&[Fault::SoldOut("m1")]), Due(&[1]), Settle, Is(1, "failed")]);
    fleet.check([Faults(&[]), Pass(DAY_MS), Due(&[2]), Settle, Do(short(2)), Settle, Pass(DAY_MS)]);
    assert!(!alerts(&fleet));
    fleet.check([Due(&[3]), Settle, Do(undo(3)), Settle, Pass(40 * DAY_MS), Due(&[])]);
    assert!(alerts(&fleet));
    fleet.check([
        Do(cost_steps::budget("shop", "none")),
        Do(begin(&[4])),
        Is(4, "proposed"),
        policy(),
        Due(&[4]),
    ]);
}

#[test]
fn scheduled_advice_outlasts_plans_and_is_checked_when_it_begins() {
    let window = Schedule::parse("sat 2-5", "", 0).ok();
    check_four([
        Refused(apply_at(&[1], When::Window), "project shop has no window"),
        Do(set_policy(AdvicePolicy { window, ..AdvicePolicy::default() })),
        Do(apply_at(&[1], When::Window)),
        Do(apply_at(&[2, 3, 4], When::QuietHour)),
        Plan(&[(2, SOUTH, 1)]),
        Do(resize(3, 2)),
        Do(dismiss(4)),
        Due(&[]),
        At("2026-12-01T22:00"),
        Due(&[2, 3]),
        Settle,
        Has(2, "1: z11 m1 #2 on"),
        Is(3, "failed: it was out of date"),
        At("2026-12-05T02:00"),
        Due(&[1]),
    ]);
}
