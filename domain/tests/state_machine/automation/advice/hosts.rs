//! Advice about hosts: relief for busy ones, room for large VMs, and sleep.

use novacron_domain::{
    cluster::PROTOCOL_VERSION,
    cost::{CostCommand, HostPricePatch},
    host::{HostCommand, PowerCommand, Wakeability},
    label::Labels,
    operation::CopyOverrides,
    principal::Principal,
    rejected::Reason,
};

use super::{Step::*, *};
use crate::world::{World, grant};

fn moves(host: u128, goal: HostGoal, moves: &[(u128, u128)]) -> Proposal {
    let moves = moves.iter().map(|(vm, to)| (id(*vm), id(*to))).collect();
    proposal(AdviceChange::Host { host: id(host), goal, moves })
}

fn relieve(host: u128, vms: &[(u128, u128)]) -> Step {
    let proposal = Box::new(moves(host, HostGoal::Relieve, vms));
    Do(Command::Advice(AdviceCommand::Relieve { proposal, seed: id(0) }))
}

fn store(proposals: Vec<Proposal>) -> Step {
    Do(Command::Advice(AdviceCommand::Store { proposals, withdrawn: Vec::new() }))
}

#[test]
fn only_a_new_cluster_rebalances_by_itself() {
    assert_eq!(World::new().state.rebalance_mode(), AdviceMode::Apply);
    for protocol in [4, 5] {
        let mut world = World::at_protocol(protocol);
        world.raise_protocol(6);
        assert_eq!(world.state.rebalance_mode(), AdviceMode::Advise);
    }
}

#[test]
fn setting_decides_what_happens_to_a_busy_host() {
    for (mode, status, result) in [
        (0, "missing", "1: h1 #1 on"),
        (1, "proposed", "1: h1 #1 on"),
        (2, "applied", "1: h2 #2 on"),
    ] {
        let mut fleet =
            check([Do(setting(Key::Rebalance, mode)), Do(setting(Key::ConsolidatePercent, 100))]);
        fleet.check([
            Run(1, vm(1), 1),
            relieve(1, &[(1, 2)]),
            Plan(&[]),
            Due(&[]),
            Settle,
            Is(1, status),
            Has(1, result),
        ]);
    }
}

#[test]
fn vm_rests_for_four_hours_and_its_host_only_until_the_migration_ends() {
    let mut fleet = check([Run(1, vm(1), 1), Run(2, vm(1), 1), relieve(1, &[(1, 2)])]);
    fleet.check([relieve(1, &[(2, 3)]), Is(2, "missing"), Settle]);
    fleet.check([relieve(1, &[(2, 3)]), Is(2, "applying"), Settle]);
    fleet.check([Pass(225 * MINUTE_MS), relieve(2, &[(1, 3)]), Is(3, "missing")]);
    fleet.check([Pass(15 * MINUTE_MS), relieve(2, &[(1, 3)]), Is(3, "applying")]);
}

fn migrate(vm: u128, to: u128) -> Step {
    let overrides = CopyOverrides::default();
    Do(Command::Vm(VmCommand::Migrate {
        vm: id(vm),
        to: Some(id(to)),
        overrides,
        priority: 0,
        operation: id(9_000),
    }))
}

#[test]
fn vm_that_was_moved_on_neither_rests_nor_comes_back_by_an_undo() {
    let mut fleet = check([Run(1, vm(1), 1), relieve(1, &[(1, 2)]), Settle, migrate(1, 3), Settle]);
    fleet.check([
        Refused(undo(1), "VM vm1 has moved since"),
        relieve(3, &[(1, 2)]),
        Is(2, "applying"),
    ]);
}

#[test]
fn other_migrations_are_other_advice() {
    let mut fleet = check([Do(setting(Key::Rebalance, 1)), Run(1, vm(1), 1), Run(2, vm(1), 1)]);
    fleet.check([relieve(1, &[(1, 2)]), relieve(1, &[(1, 2)]), Is(1, "proposed")]);
    fleet.check([relieve(1, &[(1, 2), (2, 2)]), Is(1, "missing"), Is(2, "proposed")]);
}

#[test]
fn advice_is_refused_once_a_placement_rule_excludes_its_target() {
    let label: Labels = [(name("app").into(), "db".to_owned())].into();
    let selected = VmSpec { labels: label.clone(), ..vm(1) };
    let mut avoiding = vm(1);
    avoiding.placement.apart_from = label;

    let mut fleet =
        check([Do(setting(Key::Rebalance, 1)), Run(1, selected, 1), relieve(1, &[(1, 2)])]);
    fleet.check([Run(2, avoiding, 2), Refused(apply(1), "exclude its target now")]);
}

#[test]
fn advice_is_refused_once_its_vms_exclude_each_other() {
    let label: Labels = [(name("app").into(), "db".to_owned())].into();
    let mut spec = VmSpec { labels: label.clone(), ..vm(1) };
    let mut fleet =
        check([Do(setting(Key::Rebalance, 1)), Run(1, spec.clone(), 1), Run(2, spec.clone(), 1)]);
    fleet.check([relieve(1, &[(1, 2), (2, 2)]), Is(1, "proposed")]);

    spec.placement.apart_from = label;
    let update = patch(2, SpecPatch { full_spec: Some(spec.into()), ..SpecPatch::default() });
    fleet.check([Do(update), Refused(apply(1), "rules of VM vm2 exclude its target now")]);
}

#[test]
fn host_and_vm_rest_for_an_hour_before_protocol_8() {
    let again = || [relieve(1, &[(2, 3)]), relieve(2, &[(1, 3)])];
    let mut fleet = check([Run(1, vm(1), 1), Run(2, vm(1), 1)]);
    fleet.world.state.protocol_version = 7;

    fleet.check([relieve(1, &[(1, 2)])]);
    fleet.check(again().into_iter().chain([Settle, Pass(55 * MINUTE_MS)]).chain(again()));
    fleet.check([Is(2, "missing"), Pass(5 * MINUTE_MS)].into_iter().chain(again()));
    fleet.check([Is(2, "applying"), Is(3, "applying")]);
}

#[test]
fn add_host_advice_cannot_be_applied_and_a_migration_replaces_it() {
    let proposal = Box::new(moves(1, HostGoal::AddHost, &[]));
    let add_host = Command::Advice(AdviceCommand::Relieve { proposal, seed: id(0) });

    let mut fleet =
        check([Do(setting(Key::ConsolidatePercent, 100)), Run(1, vm(1), 1), Do(add_host)]);
    fleet.check([Plan(&[]), Due(&[]), Is(1, "proposed"), Refused(apply(1), "novacron host rent")]);
    fleet.check([relieve(1, &[(1, 2)]), Is(1, "missing"), Is(2, "applying")]);
}

#[test]
fn reliefs_of_a_host_are_kept_for_a_week() {
    let mut fleet = check([Run(1, vm(1), 1), Run(2, vm(1), 1), Run(3, vm(1), 1)]);
    fleet.check([relieve(1, &[(1, 2)]), Settle, Pass(6 * DAY_MS)]);
    fleet.check([relieve(1, &[(2, 2)]), Settle, Is(1, "applied"), Pass(DAY_MS)]);
    fleet.check([relieve(1, &[(3, 3)]), Is(1, "missing"), Is(2, "applied")]);
}

#[test]
fn dismissed_relief_is_proposed_again_after_a_day() {
    let busy = || relieve(1, &[(1, 2)]);
    let mut fleet = check([Do(setting(Key::Rebalance, 1)), Run(1, vm(1), 1), busy()]);
    fleet.check([
        Do(dismiss(1)),
        busy(),
        Is(2, "missing"),
        Pass(DAY_MS),
        busy(),
        Is(2, "proposed"),
    ]);
}

#[test]
fn moves_that_no_longer_fit_are_refused_and_a_failed_one_is_reported() {
    let mut fleet = check([
        Run(1, vm(2), 1),
        Run(2, vm(2), 1),
        store(vec![moves(1, HostGoal::MakeRoom, &[(1, 2), (2, 2)])]),
    ]);
    fleet.check([
        Run(3, vm(1), 2),
        Refused(apply(1), "VM vm2 no longer fits"),
        Do(delete(3)),
        Settle,
    ]);
    fleet.check([
        Do(apply(1)),
        Do(kill(2)),
        Settle,
        Is(1, "failed: migration"),
        Has(1, "2: h2 #4 on"),
    ]);
}

#[test]
fn undo_is_refused_while_a_large_vm_has_the_host() {
    let mut fleet = check([Run(1, vm(1), 1), store(vec![moves(1, HostGoal::MakeRoom, &[(1, 2)])])]);
    fleet.check([Do(apply(1)), Settle, Run(2, vm(4), 1), Refused(undo(1), "no longer fit")]);
    fleet.check([Do(delete(2)), Settle, Do(undo(1)), Settle, Is(1, "undone")]);
}

#[test]
fn hosts_are_consolidated_only_within_the_share_of_the_setting() {
    let plan = [1, 2].map(|n| moves(n, HostGoal::MakeRoom, &[(n, 3)]));
    let mut fleet = check([Run(1, vm(1), 1), Run(2, vm(1), 2), store(plan.into()), Due(&[])]);
    fleet.check([
        Do(setting(Key::ConsolidatePercent, 5)),
        Due(&[1]),
        Settle,
        Due(&[]),
        Pass(DAY_MS),
        Due(&[2]),
    ]);
}

fn power(fleet: &mut Fleet, command: PowerCommand) {
    fleet.send_as_host(id(4), Command::Host(HostCommand::Power(id(4), command)));
}

/// Host 4 has VM 1, and draws power for 0.10/h. Advice 1 lets it sleep.
fn with_sleep_advice() -> Fleet {
    let mut fleet = Fleet::new();
    let node = crate::protocol::join_node(&mut fleet.world, 2, PROTOCOL_VERSION).unwrap();
    fleet.world.apply(Principal::Node(node), None, grant(4)).reply.unwrap();
    power(&mut fleet, PowerCommand::OffProgram(true));
    power(&mut fleet, PowerCommand::Wakeability(Wakeability::Wakeable));
    let patch = Some(HostPricePatch { watts: Some(500), ..HostPricePatch::default() });
    fleet.check([
        Do(Command::Cost(CostCommand::SetHostPrices { hosts: vec![id(4)], patch })),
        power_price("0.2"),
    ]);
    fleet.check([Run(1, vm(1), 4), store(vec![moves(4, HostGoal::Sleep, &[(1, 2)])])]);
    fleet
}

fn power_price(price: &str) -> Step {
    Do(Command::Cost(CostCommand::SetPowerPrice { micros_per_kwh: micros(price) }))
}

fn test_wake_program(fleet: &mut Fleet, failure: Option<String>) {
    let requested_ms = fleet.state().hosts[&id(4)].power().test_ms.unwrap();
    power(fleet, PowerCommand::Tested { requested_ms, failure });
}

#[test]
fn sleeping_host_saves_its_power_until_an_undo_wakes_it() {
    let mut fleet = with_sleep_advice();
    fleet.check([Do(apply(1)), With(|it| test_wake_program(it, None)), Settle, Is(1, "applying")]);
    let fence = fleet.state().hosts[&id(4)].fence;
    power(&mut fleet, PowerCommand::PoweringOff(fence));
    fleet.check([Is(1, "applied"), Has(1, "1: h2 #2 on"), Pass(10 * HOUR_MS), power_price("0.4")]);
    fleet.check([
        Do(undo(1)),
        Pass(5 * HOUR_MS),
        Is(1, "applied: it was not undone: the host did not wake"),
    ]);
    fleet.check([Do(undo(1)), Is(1, "undoing: waiting")]);
    let Command::Host(HostCommand::Grant(mut grant)) = grant(4) else { unreachable!() };
    grant.boot = id(5);
    fleet.send_as_host(id(4), Command::Host(HostCommand::Grant(grant)));
    fleet.check([Pass(1_000), Settle, Is(1, "undone"), Has(1, "1: h4 #3 on")]);
    let row = &fleet.state().savings[&1];
    assert_eq!((row.end, row.saved_micros(u64::MAX)), (Some(SavingEnd::Woken), 2_000_000));
}

#[test]
fn sleep_needs_an_admin_a_current_plan_and_a_working_wake_program() {
    let mut fleet = with_sleep_advice();
    let by_operator = fleet.world.apply(Principal::Credential(id(2)), None, apply(1)).reply;
    assert_eq!(by_operator.unwrap_err().reason, Reason::PermissionDenied);
    fleet.check([
        Run(2, vm(1), 4),
        Refused(apply(1), "the host has new VMs"),
        Do(delete(2)),
        Settle,
    ]);
    fleet.check([
        Do(apply(1)),
        With(|it| test_wake_program(it, Some("it hangs".to_owned()))),
        Pass(1_000),
    ]);
    fleet.check([Is(1, "failed: the host stays on: it hangs"), Settle, Has(1, "1: h4 #1 on")]);
    assert!(fleet.state().savings.is_empty());
}
