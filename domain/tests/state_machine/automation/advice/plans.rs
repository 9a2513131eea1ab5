//! Stored plans, advice that is out of date, and who may apply it.

use novacron_domain::{
    credential::CredentialCommand,
    id::Digest,
    principal::{Principal, Role},
    rejected::Reason,
    rental::RentalPolicy,
    scope::Scope,
};

use super::{Step::*, *};

#[test]
fn id_stays_with_its_change_and_is_never_reused() {
    let mut fleet = check([Run(1, vm(4), NORTH), Plan(&[(1, NORTH, 1)])]);
    assert_eq!(fleet.plan(&[(1, NORTH, 1)]), 0, "the same plan needs no entry");
    let repriced =
        Proposal { saves_micros_per_month: 2, ..fleet.state().advice[&1].proposal.clone() };
    let commands = fleet.state().plan_commands(vec![repriced.clone()], Bounds::default());
    fleet.check(commands.into_iter().map(|it| Do(Command::Advice(it))));
    assert_eq!(fleet.state().advice[&1].proposal, repriced);
    fleet.check([Plan(&[(1, NORTH, 2)]), Refused(apply(1), "out of date"), Is(2, "proposed")]);
    fleet.check([Plan(&[]), Is(2, "missing"), Plan(&[(1, NORTH, 1)]), Is(3, "proposed")]);
    fleet.check([Do(delete(1)), Settle, Is(3, "missing")]);
}

#[test]
fn only_a_plan_from_after_a_request_answers_it() {
    let request = || Do(Command::Advice(AdviceCommand::RequestPlan));
    let mut fleet = check([request()]);
    let earlier = fleet.state().plan_commands(Vec::new(), Bounds::default()).remove(0);
    fleet.check([request(), Do(Command::Advice(earlier))]);
    assert_eq!([fleet.plan(&[]), fleet.plan(&[])], [1, 0]);
}

#[test]
fn dismissed_change_returns_after_30_days_and_changed_vm_rests_for_7() {
    let (two, one) = (|| Plan(&[(1, NORTH, 2)]), || Plan(&[(1, NORTH, 1)]));
    let mut fleet =
        check([Run(1, vm(4), NORTH), two(), Do(dismiss(1)), Plan(&[]), Pass(29 * DAY_MS), two()]);
    fleet.check([Is(1, "dismissed"), Is(2, "missing"), Pass(DAY_MS), two(), Do(apply(2)), Settle]);
    fleet.check([
        Refused(dismiss(2), "status is applied"),
        Pass(6 * DAY_MS),
        one(),
        Is(3, "missing"),
    ]);
    fleet.check([Pass(DAY_MS), one(), Is(3, "proposed")]);
}

#[test]
fn advice_that_is_out_of_date_is_refused_with_the_rest_of_its_command() {
    let off = AdvicePolicy { mode: AdviceMode::Off, ..AdvicePolicy::default() };
    for (command, message) in [
        (resize(2, 2), "advice 2 is out of date: the VM has changed; see `novacron advice list`"),
        (
            patch(2, SpecPatch { failover: Some(Failover::Stay), ..SpecPatch::default() }),
            "waits for its next start",
        ),
        (kill(2), "is not running"),
        (protect(2), "deletion protection"),
        (needs(2, 1_001, 30), "may need its CPUs"),
        (needs(2, 500, 6), "may need its CPUs"),
        (reading("south", "4", Default::default()), "would save nothing"),
        // This budget covers both VMs, but not a third machine.
        (cost_steps::budget("shop", "6000"), "over the budget"),
        (set_policy(off), "switched advice off"),
    ] {
        let mut fleet = check([
            Run(1, vm(4), NORTH),
            Run(2, vm(4), NORTH),
            Plan(&[(1, NORTH, 1), (2, SOUTH, 1)]),
        ]);
        fleet.check([
            Do(command),
            Refused(apply_at(&[1, 2], When::Now), message),
            Is(1, "proposed"),
        ]);
    }
    check([Refused(apply_at(&[], When::Now), "ids"), Refused(undo(7), "advice 7 does not exist")]);
}

#[test]
fn change_against_a_vms_rules_is_not_stored() {
    let rent = vm(4).rent.unwrap();
    let with = |rent| VmSpec { rent: Some(rent), ..vm(4) };
    for (spec, from, to, reason) in [
        (VmSpec { failover: Failover::Stay, ..vm(4) }, NORTH, SOUTH, "not rebuild"),
        (
            with(RentalPolicy { region: Some("north".into()), ..rent.clone() }),
            NORTH,
            SOUTH,
            "not the requested",
        ),
        (
            with(RentalPolicy { machine_type: Some("m4".into()), ..rent.clone() }),
            NORTH,
            NORTH,
            "another machine type",
        ),
        (with(RentalPolicy { spot: true, ..rent.clone() }), NORTH, NORTH, "spot"),
        (cost_steps::until("2026-12-09T00:00", vm(4)), NORTH, NORTH, "expires"),
        (vm(4), 1, 2, "not rented"),
        (vm(4), NORTH, 3, "in that region already"),
    ] {
        let mut fleet = check([With(|it| it.world.make_zone(3)), Run(1, spec, from)]);
        let change = fleet.change(1, to, 1).unwrap();
        let found = fleet.state().advice_refusal(&change).unwrap();
        assert!(found.contains(reason), "{found}");
        let store =
            AdviceCommand::Store { proposals: vec![proposal(change)], withdrawn: Vec::new() };
        fleet.check([Do(Command::Advice(store)), Is(1, "missing")]);
    }
}

#[test]
fn memory_shrinks_only_to_what_the_guest_has_reported() {
    for (memory_mib, is_allowed) in [(None, false), (Some(129), false), (Some(128), true)] {
        let mut fleet = check([Run(1, vm(1), 1)]);
        let before = fleet.state().vms[&id(1)].clone();
        let needs = Needs { memory_mib, days: 7, ..Needs::default() };
        fleet
            .send(Command::Advice(AdviceCommand::ReportNeeds(vec![(id(1), needs), (id(7), needs)])))
            .unwrap();
        assert_eq!(fleet.state().vms[&id(1)], before, "the etag stays");
        let from = fleet.state().shape_of(&before).unwrap();
        let change =
            AdviceChange::Vm { vm: id(1), to: Shape { memory_mib: 128, ..from.clone() }, from };
        assert_eq!(fleet.state().advice_refusal(&change).is_none(), is_allowed, "{memory_mib:?}");
    }
}

#[test]
fn member_of_a_project_changes_only_its_advice() {
    let credential = CredentialCommand::Create {
        credential: id(9),
        name: name("member"),
        role: Role::Operator,
        scope: Scope::Project(name("shop")),
        secret_sha256: Digest::ZERO,
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    let mut fleet = check([Do(Command::Credential(credential)), Run(1, vm(4), NORTH)]);
    fleet
        .check([With(|it| it.run(2, "blog", vm(4), NORTH)), Plan(&[(1, NORTH, 1), (2, NORTH, 1)])]);
    let mut send = |command| fleet.world.apply(Principal::Credential(id(9)), None, command).reply;
    let missing = send(apply(7)).unwrap_err().message.replace('7', "2");
    for command in [apply(2), apply_at(&[1, 2], When::Now), dismiss(2), undo(2)] {
        let refused = send(command).unwrap_err();
        assert_eq!((refused.reason, &refused.message), (Reason::NotFound, &missing));
    }
    let outcome = send(apply(1)).unwrap();
    assert_eq!((&*outcome.kind, &*outcome.object, outcome.operation), ("advice", "1", None));
}

#[test]
fn vm_that_a_user_made_larger_keeps_its_size_for_a_week() {
    check([
        Run(1, vm(2), NORTH),
        Do(resize(1, 4)),
        Do(kill(1)),
        Settle,
        Do(start(1)),
        Settle,
        Do(needs(1, 600, 30)),
        Pass(6 * DAY_MS),
        Plan(&[(1, NORTH, 1)]),
        Is(1, "missing"),
        Pass(DAY_MS),
        Plan(&[(1, NORTH, 1)]),
        Is(1, "proposed"),
    ]);
}
