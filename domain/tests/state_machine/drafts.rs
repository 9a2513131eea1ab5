//! Single handlers on a draft, in states that commands cannot reach quickly.

use newtype_uuid::GenericUuid;
use novacron_domain::{
    Draft, Revision, State,
    alert::{
        Alert, AlertState, NotifiedState, Rule, RuleCondition, Severity, Signal, Subject,
        evict_resolved,
    },
    host::{Capacity, Grant, HostCommand, decide as decide_host},
    id::{BootId, HostId},
    limit,
    name::Name,
    principal::Principal,
    project::Project,
};

use crate::world::World;

fn empty_state(protocol_version: u32) -> State {
    let mut state = State::default();
    state.protocol_version = protocol_version;
    state
}

#[test]
fn resolved_alerts_are_evicted_for_new_ones() {
    const MAX: u64 = limit::ALERTS_PER_RULE_MAX as u64;
    let rule = Rule {
        name: Name::default_project(),
        signal: Signal::DiskUsedPercent,
        condition: RuleCondition::Above(80),
        for_ms: 0,
        project: None,
        labels: Default::default(),
        severity: Severity::Warning,
        summary: String::new(),
        revision: Revision::ZERO,
    };
    let stale = |node: u64, notified: NotifiedState| Alert {
        rule: rule.name.clone(),
        subject: Subject::Node(node),
        project: None,
        name: String::new(),
        state: AlertState::Resolved,
        severity: rule.severity,
        value: None,
        since_ms: 0,
        began_wall_ms: 0,
        fired_wall_ms: 0,
        resolved_wall_ms: 0,
        acknowledged: None,
        notified,
        notification: None,
        notify_not_before_ms: 0,
        revision: Revision::ZERO,
    };
    // Alert 1 stays because its resolution has not been sent yet, and alert 2 because its condition holds again.
    for (protocol_version, new, remaining) in [
        (5, MAX + 1, 2),
        (5, 2, limit::ALERTS_PER_RULE_MAX),
        (4, MAX + 1, limit::ALERTS_PER_RULE_MAX),
    ] {
        let mut draft = Draft::new(empty_state(protocol_version), Principal::Founder, 0);
        draft.put(stale(1, NotifiedState::Firing));
        (2..=MAX).for_each(|node| draft.put(stale(node, NotifiedState::Nothing)));
        let matching = [2, new].map(|node| (Subject::Node(node), None)).into();
        let found = evict_resolved(&mut draft, &rule, &matching);
        assert_eq!(found, remaining, "protocol {protocol_version}, node {new}");
        assert_eq!(draft.state().alerts_of(&rule.name).count(), remaining);
    }
}

#[test]
fn deleted_zone_is_not_recreated_as_a_machine() {
    let check = |cpu_millicores, protocol_version, is_granted| {
        let mut draft = Draft::new(empty_state(protocol_version), Principal::Node(1), 0);
        let grant = Grant {
            host: HostId::from_untyped_uuid(uuid::Uuid::from_u128(1)),
            name: Name::default_project(),
            driver: Name::default_project(),
            capacity: Capacity { cpu_millicores, ..Capacity::default() },
            reserved: Capacity::default(),
            boot: BootId::from_untyped_uuid(uuid::Uuid::from_u128(2)),
            foreign: 0,
        };
        let granted = decide_host(&mut draft, HostCommand::Grant(Box::new(grant))).is_ok();
        assert_eq!(granted, is_granted, "{cpu_millicores} in protocol {protocol_version}");
    };
    check(1_000, 5, true);
    check(0, 5, false);
    // Protocol 4 has no zones, and accepts such a grant.
    check(0, 4, true);
}

#[test]
#[cfg(debug_assertions)]
#[should_panic(expected = "request it as an effect")]
fn handler_that_writes_another_resource_panics() {
    let mut draft = Draft::new(State::default(), Principal::Founder, 0);
    let project = Project::clone(&World::new().state.projects[&Name::default_project()]);
    draft.run_handler(&["vm"], |draft| draft.put(project));
}
