//! The default alert rules about budgets, doubted prices and misplaced VMs.
//!
//! `with_provider` has provider 1, `cloud`, whose smallest machine costs 0.01/h. So a VM without an end takes 7.44 of
//! the next month. The fixture's date is 14 November 2023. Amounts are in micros.

use novacron_domain::{
    alert::{AlertCommand, AlertState, Rule, RuleCondition, Signal},
    envelope::Command,
    host::HostCommand,
    limit,
    patch::Patch,
    project::ProjectCommand,
    provider::ProviderCommand,
    vm::{PlacementRules, VmSpec},
};

use crate::{
    compute::rental::{create, grant_default_zone, place, run_rented_vm, with_provider},
    world::{World, id, name, rented_spec, spec},
};

const BUDGET_RULES: [&str; 3] = ["budget-50", "budget-80", "budget-100"];

fn set_project_budget(world: &mut World, project: &str, budget_micros: Patch<u64>) {
    let update = ProjectCommand::Update {
        name: name(project),
        quota: None,
        offers: None,
        isolated: None,
        etag: None,
        budget_micros,
        cost_label: Patch::Keep,
        description: None,
        advice: None,
        requires_encryption: None,
        device_quota: Default::default(),
        disk_limits: None,
    };
    world.apply_as_admin(Command::Project(update)).unwrap();
}

fn set_provider_budget(world: &mut World, budget_micros: Patch<u64>) {
    let (provider, credentials, limit, etag) = (id(1), None, None, None);
    let update = ProviderCommand::Update {
        provider,
        credentials,
        limit,
        etag,
        budget_micros,
        options: None,
        regions: None,
    };
    world.apply_as_admin(Command::Provider(update)).unwrap();
}

fn set_rule(world: &mut World, rule: Rule) -> bool {
    world.apply_as_admin(Command::Alert(AlertCommand::SetRule(Box::new(rule)))).is_ok()
}

/// A rule of a new cluster, under another name.
fn copy_of(world: &World, original: &str, copy: &str) -> Rule {
    Rule { name: name(copy), ..Rule::clone(&world.state.alert_rules[&name(original)]) }
}

/// Evaluates the rules. Lists a rule's firing alerts as `KIND NAME, seen by PROJECT`; `-` means that no project sees it.
fn firing(world: &mut World, rule: &str) -> Vec<String> {
    world.tick(5_000);
    let rule = name(rule);
    let alerts = world.state.alerts_of(&rule).filter(|it| it.state == AlertState::Firing);
    let alerts = alerts.map(|alert| {
        let project = alert.project.as_ref().map_or("-", |it| it.as_str());
        format!("{} {}, seen by {project}", alert.subject.kind(), alert.name)
    });
    alerts.collect()
}

#[track_caller]
fn assert_summary(world: &World, rule: &str, parts: &[&str]) {
    let rule = name(rule);
    let summary = world.state.alert_summary(world.state.alerts_of(&rule).next().unwrap());
    assert!(parts.iter().all(|part| summary.contains(part)), "{summary}");
}

fn with_rented_vm() -> World {
    let mut world = with_provider();
    grant_default_zone(&mut world);
    run_rented_vm(&mut world, 1, rented_spec(90_000));
    world
}

#[test]
fn budget_alerts_fire_at_or_above_their_share() {
    let mut world = with_rented_vm();
    // The budget of both the project and the provider, and how many of the three rules fire.
    for (budget, count) in [
        (Patch::Set(14_880_001), 0),
        (Patch::Set(14_880_000), 1),
        (Patch::Set(9_300_001), 1),
        (Patch::Set(9_300_000), 2),
        (Patch::Set(7_440_001), 2),
        (Patch::Set(7_440_000), 3),
        (Patch::Set(1_000_000), 3),
        (Patch::Clear, 0),
    ] {
        set_project_budget(&mut world, "default", budget.clone());
        set_provider_budget(&mut world, budget.clone());
        let both = ["provider cloud, seen by -", "project default, seen by default"];
        for (index, rule) in BUDGET_RULES.into_iter().enumerate() {
            let expected = if index < count { &both[..] } else { &[] };
            assert_eq!(firing(&mut world, rule), expected, "{rule} with {budget:?}");
        }
    }
}

#[test]
fn budget_alert_names_the_amounts_and_the_end_of_the_month() {
    let mut world = with_rented_vm();
    set_project_budget(&mut world, "default", Patch::Set(9_000_000));
    world.tick(5_000);
    // About 386 hours of November are left.
    let detail = "(project default: 3.86 of 9.00 USD are committed through 2023-11-30, 0.00 are spent; 7.44 are committed in December)";
    assert_summary(&world, "budget-80", &["at least 80 %", detail]);
}

#[test]
fn budget_alert_ends_with_its_project_and_a_successor_gets_its_own() {
    let mut world = World::new();
    let condition = RuleCondition::Below(1);
    let unused = Rule { condition, ..copy_of(&world, "budget-50", "unused") };
    assert!(set_rule(&mut world, unused));
    for _ in 0..2 {
        world
            .apply_as_admin(Command::Project(ProjectCommand::Create { name: name("red") }))
            .unwrap();
        set_project_budget(&mut world, "red", Patch::Set(1_000_000));
        assert_eq!(firing(&mut world, "unused"), ["project red, seen by red"]);
        world
            .apply_as_admin(Command::Project(ProjectCommand::Delete { name: name("red") }))
            .unwrap();
        let rule = name("unused");
        let alerts = world.state.alerts_of(&rule).map(|it| (it.state, it.project.clone()));
        assert_eq!(alerts.collect::<Vec<_>>(), [(AlertState::Resolved, None)]);
    }
}

#[test]
fn doubted_prices_alert_until_a_reading_is_accepted_or_the_provider_is_deleted() {
    let offers = with_provider().state.regions.values().next().unwrap().offers.clone();
    let (provider, region) = (id(1), "north".to_owned());
    let reading = ProviderCommand::Offers {
        provider,
        region: region.clone(),
        offers,
        priced_wall_ms: 2,
        tariff: Default::default(),
    };
    let deletion = ProviderCommand::Delete { provider, abandon: true };
    for (is_by_node, end) in [(true, reading), (false, deletion)] {
        let mut world = with_provider();
        assert_eq!(firing(&mut world, "prices-doubted"), [""; 0]);
        let reason = "m1 costs 9.00/h instead of 0.01/h".to_owned();
        let doubt = ProviderCommand::OffersDoubted { provider, region: region.clone(), reason };
        world.apply_as_node(Command::Provider(doubt)).unwrap();
        assert_eq!(firing(&mut world, "prices-doubted"), ["provider cloud, seen by -"]);
        let parts = ["north: m1 costs 9.00/h", "`novacron provider update cloud`"];
        assert_summary(&world, "prices-doubted", &parts);
        let apply = if is_by_node { World::apply_as_node } else { World::apply_as_admin };
        apply(&mut world, Command::Provider(end)).unwrap();
        assert_eq!(firing(&mut world, "prices-doubted"), [""; 0]);
    }
}

#[test]
fn vm_alerts_while_its_host_is_in_another_country() {
    let mut world = World::new();
    let label = |world: &mut World, country: &str| {
        let labels = [(name("country").into(), Some(country.to_owned()))].into();
        world.apply_as_admin(Command::Host(HostCommand::Label { host: id(1), labels })).unwrap();
    };
    label(&mut world, "DE");
    let placement = PlacementRules { countries: ["eu".to_owned()].into(), ..Default::default() };
    create(&mut world, 1, VmSpec { placement, ..spec() }).unwrap();
    place(&mut world, 1, 1);
    assert_eq!(firing(&mut world, "vm-misplaced"), [""; 0]);
    label(&mut world, "US");
    assert_eq!(firing(&mut world, "vm-misplaced"), ["vm vm1, seen by default"]);
    assert_summary(&world, "vm-misplaced", &["(its host is in US instead of eu)"]);
    label(&mut world, "FR");
    assert_eq!(firing(&mut world, "vm-misplaced"), [""; 0]);
}

#[test]
fn upgrade_adds_default_rules_unless_name_is_taken_or_limit_is_reached() {
    let new = World::new();
    let mut world = World::at_protocol(5);
    let mut untouched = World::at_protocol(5);
    untouched.raise_protocol(6);
    untouched.raise_protocol(7);
    untouched.raise_protocol(8);
    untouched.raise_protocol(9);
    assert!(untouched.state.alert_rules.keys().eq(new.state.alert_rules.keys()));

    // An admin has taken the first name, and left room for two more rules.
    assert!(set_rule(&mut world, copy_of(&new, "vm-down", "budget-50")));
    for number in world.state.alert_rules.len()..limit::ALERT_RULES_MAX - 2 {
        assert!(set_rule(&mut world, copy_of(&new, "vm-down", &format!("rule-{number}"))));
    }
    world.raise_protocol(6);
    let signals = BUDGET_RULES.map(|rule| world.state.alert_rules[&name(rule)].signal);
    assert_eq!(signals, [Signal::VmDown, Signal::BudgetUsedPercent, Signal::BudgetUsedPercent]);
    assert_eq!(world.state.alert_rules.len(), limit::ALERT_RULES_MAX);
}
