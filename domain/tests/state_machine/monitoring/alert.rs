//! Alerts: when they fire and resolve, and that each change is notified once.
//!
//! A rule's alert is pending while its condition has held for less than `for_ms`, then firing, and resolved when the
//! condition ends. A notification is an operation; the tests number them from 1. Rules are evaluated in `tick(ms)`,
//! which advances the time. `World::new()` is the cluster `test` with node 1 (`n1`), three hosts and an admin
//! (credential 1). `add_provider` adds provider 1 (`cloud`) with the zones `z11` and `z12`.

use novacron_domain::{
    Revision,
    alert::{
        Alert, AlertCommand, AlertKey, AlertState, NotifiedState, Rule, RuleCondition, Severity,
        Signal, Silence, Subject,
    },
    cluster::{PROTOCOL_OLDEST, PROTOCOL_VERSION},
    envelope::{Command, Outcome},
    id::OperationId,
    node::{HealthReport, NodeCommand, ReportedCondition},
    operation::{OperationCommand, Status},
    principal::Principal,
    project::ProjectCommand,
    provider::ProviderCommand,
    rejected::{Reason, Rejected},
    setting::{Key, SettingCommand},
    state::NewEpoch,
    vm::VmCommand,
};

use crate::world::{World, health, id, name, spec};

/// The fixture's wall time when `world.now_ms` is 0.
const WALL_MS: u64 = 1_700_000_000_000;
const SUBJECT: Subject = Subject::Node(1);

pub(crate) fn rule(rule_name: &str, signal: Signal, condition: RuleCondition, for_ms: u64) -> Rule {
    Rule {
        name: name(rule_name),
        signal,
        condition,
        for_ms,
        project: None,
        labels: Default::default(),
        severity: Severity::Warning,
        summary: String::new(),
        revision: Revision::ZERO,
    }
}

pub(crate) fn set(world: &mut World, rule: Rule) -> Result<Outcome, Rejected> {
    world.apply_as_admin(Command::Alert(AlertCommand::SetRule(Box::new(rule))))
}

/// Reports the node's disk usage.
fn report_disk(world: &mut World, percent: u8) {
    report(world, percent, 0);
}

/// Reports the node's disk usage, a clock `ahead_ms` ahead, a disk sync of 7 ms, and a certificate that expires now.
fn report(world: &mut World, percent: u8, ahead_ms: u64) {
    let wall_ms = WALL_MS + world.now_ms + ahead_ms;
    let condition =
        ReportedCondition { wall_ms, slowest_sync_ms: 7, certificate_until_wall_ms: wall_ms };
    let health = HealthReport { condition: Some(condition), ..health(percent) };
    world.apply_as_node(Command::Node(NodeCommand::Report(Box::new(health)))).unwrap();
}

/// A cluster with one rule: a disk is more than 80 % full for 10 s.
fn world() -> World {
    let mut world = World::new();
    let all: Vec<_> = world.state.alert_rules.keys().cloned().collect();
    for rule in all {
        world.apply_as_admin(Command::Alert(AlertCommand::DeleteRule { rule })).unwrap();
    }
    set(&mut world, rule("full", Signal::DiskUsedPercent, RuleCondition::Above(80), 10_000))
        .unwrap();
    world
}

fn alert(world: &World) -> Option<&Alert> {
    world.state.alerts.get(&(name("full"), SUBJECT)).map(|alert| &**alert)
}

/// The alert's state, and the state that receivers were last notified of.
fn states(world: &World) -> (Option<AlertState>, NotifiedState) {
    let alert = alert(world);
    (alert.map(|alert| alert.state), alert.map(|alert| alert.notified).unwrap_or_default())
}

fn start_notification(world: &mut World, n: u128) -> Result<Outcome, Rejected> {
    let alerts = world.state.alerts_to_notify(WALL_MS + world.now_ms);
    world.apply_as_node(Command::Alert(AlertCommand::Notify { operation: id(n), alerts }))
}

/// Reports the result of notification `n` about the state `state`. `accepted`: whether the receiver accepted it.
fn report_delivery(world: &mut World, n: u128, state: AlertState, accepted: bool) {
    let result = if accepted { Ok("told".to_owned()) } else { Err("refused".to_owned()) };
    let delivered = vec![((name("full"), SUBJECT), state)];
    world
        .apply_as_node(Command::Alert(AlertCommand::Notified {
            operation: id(n),
            result,
            sent: delivered,
        }))
        .unwrap();
}

fn status(world: &World, n: u128) -> Status {
    let operation: OperationId = id(n);
    world.state.operations[&operation].status
}

const PENDING: Option<AlertState> = Some(AlertState::Pending);
const FIRING: Option<AlertState> = Some(AlertState::Firing);
const RESOLVED: Option<AlertState> = Some(AlertState::Resolved);

#[test]
fn lasting_condition_fires_is_notified_and_resolves() {
    let mut world = world();
    report_disk(&mut world, 81);
    world.tick(5_000);
    assert_eq!(states(&world), (PENDING, NotifiedState::Nothing));
    world.tick(5_000);
    assert_eq!(states(&world), (PENDING, NotifiedState::Nothing));
    assert!(world.state.alerts_to_notify(WALL_MS).is_empty(), "a pending alert is not notified");
    world.tick(5_000);
    assert_eq!(states(&world), (FIRING, NotifiedState::Nothing));
    assert_eq!(alert(&world).unwrap().value, Some(81));

    start_notification(&mut world, 1).unwrap();
    assert_eq!(status(&world, 1), Status::Running, "a worker is free");
    assert_eq!(world.state.notifications().count(), 1);
    let twice = start_notification(&mut world, 2).unwrap_err();
    assert_eq!(twice.reason, Reason::Fenced, "only one notification runs at a time");
    report_delivery(&mut world, 1, AlertState::Firing, true);
    assert_eq!(
        (status(&world, 1), states(&world)),
        (Status::Done, (FIRING, NotifiedState::Firing))
    );
    world.tick(60_000);
    assert!(start_notification(&mut world, 2).is_err(), "an alert is notified only once");

    report_disk(&mut world, 50);
    world.tick(5_000);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Firing));
    start_notification(&mut world, 3).unwrap();
    report_delivery(&mut world, 3, AlertState::Resolved, true);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Nothing));
    // A resolved alert is deleted after a while.
    world.tick(3_600_000);
    assert_eq!(states(&world), (None, NotifiedState::Nothing));
}

#[test]
fn brief_condition_is_never_notified() {
    let mut world = world();
    for _ in 0..5 {
        report_disk(&mut world, 90);
        world.tick(5_000);
        assert_eq!(states(&world), (PENDING, NotifiedState::Nothing));
        report_disk(&mut world, 10);
        world.tick(5_000);
        assert_eq!(states(&world), (None, NotifiedState::Nothing));
    }
}

/// The alert resolves while its firing is being notified. A second notification reports the resolution.
#[test]
fn change_during_a_notification_is_sent_in_the_next_one() {
    let mut world = world();
    report_disk(&mut world, 90);
    world.tick(5_000);
    world.tick(10_000);
    start_notification(&mut world, 1).unwrap();
    report_disk(&mut world, 10);
    world.tick(5_000);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Nothing));
    report_delivery(&mut world, 1, AlertState::Firing, true);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Firing));
    start_notification(&mut world, 2).unwrap();
    report_delivery(&mut world, 2, AlertState::Resolved, true);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Nothing));

    // The alert fires again and resolves before a notification starts, so none is sent.
    report_disk(&mut world, 90);
    world.tick(5_000);
    assert_eq!(states(&world), (PENDING, NotifiedState::Nothing));
    world.tick(10_000);
    assert_eq!(states(&world), (FIRING, NotifiedState::Nothing));
    report_disk(&mut world, 10);
    world.tick(5_000);
    assert!(start_notification(&mut world, 3).is_err());
}

/// A notification that failed may still have been delivered.
#[test]
fn failed_notification_is_given_up_and_repeated_later() {
    let mut world = world();
    let one_retry = SettingCommand::Set { key: Key::OperationRetries, value: 1 };
    world.apply_as_admin(Command::Setting(one_retry)).unwrap();
    report_disk(&mut world, 90);
    world.tick(5_000);
    world.tick(10_000);
    start_notification(&mut world, 1).unwrap();
    report_delivery(&mut world, 1, AlertState::Firing, false);
    assert_eq!(
        (status(&world, 1), states(&world)),
        (Status::Running, (FIRING, NotifiedState::Uncertain))
    );
    report_delivery(&mut world, 1, AlertState::Firing, false);
    let rolled_back = (Status::RolledBack, (FIRING, NotifiedState::Uncertain));
    assert_eq!((status(&world, 1), states(&world)), rolled_back);
    assert!(start_notification(&mut world, 2).is_err(), "the next attempt is delayed");
    // The delay is 5 minutes.
    world.tick(300_000);
    start_notification(&mut world, 2).unwrap();
    // No result is reported before the deadline.
    world.tick(700_000);
    assert_eq!((status(&world, 2), states(&world)), rolled_back);
    report_disk(&mut world, 10);
    world.tick(300_000);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Uncertain));
    start_notification(&mut world, 3).unwrap();
    report_delivery(&mut world, 3, AlertState::Resolved, false);
    report_disk(&mut world, 90);
    world.tick(5_000);
    world.tick(10_000);
    // A receiver may have got the resolution, so the new firing must be notified.
    assert_eq!(states(&world), (FIRING, NotifiedState::Uncertain));
    report_delivery(&mut world, 3, AlertState::Resolved, false);
    assert_eq!(status(&world, 3), Status::RolledBack);
    world.tick(300_000);
    start_notification(&mut world, 4).unwrap();
    report_delivery(&mut world, 4, AlertState::Firing, true);
    assert_eq!(states(&world), (FIRING, NotifiedState::Firing));
    let retry = OperationCommand::Retry { operation: id(1) };
    let refused = world.apply_as_admin(Command::Operation(retry)).unwrap_err();
    assert_eq!(refused.reason, Reason::NotStuck);
}

#[test]
fn silence_suppresses_notifications_until_it_expires() {
    let mut world = world();
    let silence = |until_ms: u64, of: Option<&str>| Silence {
        name: name("quiet"),
        rule: Some(name("full")),
        project: None,
        subject: of.map(name),
        until_wall_ms: WALL_MS + until_ms,
        reason: "a new disk comes".into(),
        author: Principal::Founder,
        revision: Revision::ZERO,
    };
    let set = |world: &mut World, silence: Silence| {
        world.apply_as_admin(Command::Alert(AlertCommand::SetSilence(Box::new(silence))))
    };
    // The first argument is the silence's end: `now_ms` 1 is in the past. The second is the node that it covers.
    let past = set(&mut world, silence(1, None)).unwrap_err();
    assert_eq!(past.violations[0].field, "what.until");
    set(&mut world, silence(100_000, Some("n1"))).unwrap();
    report_disk(&mut world, 90);
    world.tick(5_000);
    world.tick(10_000);
    assert_eq!(states(&world), (FIRING, NotifiedState::Nothing));
    assert!(start_notification(&mut world, 1).is_err());
    set(&mut world, silence(100_000, Some("n2"))).unwrap();
    assert_eq!(
        world.state.alerts_to_notify(WALL_MS + world.now_ms).len(),
        1,
        "the silence is for another node"
    );
    set(&mut world, silence(100_000, Some("n1"))).unwrap();
    world.tick(100_000);
    assert!(world.state.silences.is_empty());
    start_notification(&mut world, 1).unwrap();
}

#[test]
fn rules_are_validated_and_deleting_one_resolves_its_alerts() {
    let mut world = world();
    let rises = |by, within_ms| RuleCondition::Rises { by, within_ms };
    // An invalid rule, and the field that the refusal names.
    for (rule, field) in [
        (rule("a", Signal::SyncMs, RuleCondition::Above(1), u64::MAX), "rule.for_ms"),
        (rule("a", Signal::SyncMs, rises(1, 1), 0), "rule.within_ms"),
        (rule("a", Signal::SyncMs, rises(0, 60_000), 0), "rule.value"),
        (rule("a", Signal::HostUp, rises(1, 60_000), 0), "rule.test"),
        (
            Rule {
                project: Some(name("default")),
                ..rule("a", Signal::HostUp, RuleCondition::Absent, 0)
            },
            "rule.project",
        ),
        (
            Rule {
                labels: [(name("tier").into(), "gold".to_owned())].into(),
                ..rule("a", Signal::SyncMs, RuleCondition::Absent, 0)
            },
            "rule.labels",
        ),
        (
            Rule {
                summary: "x".repeat(501),
                ..rule("a", Signal::SyncMs, RuleCondition::Absent, 0)
            },
            "rule.summary",
        ),
    ] {
        let refused = set(&mut world, rule).unwrap_err();
        assert_eq!(refused.violations[0].field, field, "{refused:?}");
    }
    report_disk(&mut world, 90);
    world.tick(5_000);
    world.tick(10_000);
    assert_eq!(states(&world).0, FIRING);
    let key: AlertKey = (name("full"), SUBJECT);
    let acknowledge = Command::Alert(AlertCommand::Acknowledge { alert: key });
    world.apply_as_admin(acknowledge.clone()).unwrap();
    assert_eq!(alert(&world).unwrap().acknowledged, Some(Principal::Credential(id(1))));
    world.apply_as_admin(Command::Alert(AlertCommand::DeleteRule { rule: name("full") })).unwrap();
    assert_eq!(states(&world).0, RESOLVED);
    assert_eq!(world.apply_as_admin(acknowledge).unwrap_err().reason, Reason::AlertEnded);
}

/// Each signal fires when its condition holds, and not before.
#[test]
fn signals_fire_when_their_condition_holds() {
    // Lists a rule's firing alerts as (kind of subject, its name, the signal's value).
    let firing = |world: &World, rule_name: &str| {
        let rule = name(rule_name);
        let firing_alerts =
            world.state.alerts_of(&rule).filter(|it| it.state == AlertState::Firing);
        firing_alerts
            .map(|alert| (alert.subject.kind(), alert.name.clone(), alert.value))
            .collect::<Vec<_>>()
    };
    let mut world = world();
    let rises = RuleCondition::Rises { by: 10, within_ms: 60_000 };
    let labelled = |rule_name: &str, signal, test| Rule {
        labels: [(name("tier").into(), "gold".to_owned())].into(),
        ..rule(rule_name, signal, test, 0)
    };
    for rule in [
        rule("skew", Signal::ClockSkewMs, RuleCondition::Above(1_000), 0),
        rule("sync", Signal::SyncMs, RuleCondition::Above(5), 0),
        rule("expires", Signal::CertificateDays, RuleCondition::Below(1), 0),
        rule("fills", Signal::DiskUsedPercent, rises, 0),
        rule("lost", Signal::HostUp, RuleCondition::Below(1), 0),
        rule("silent", Signal::SilentVoters, RuleCondition::Above(0), 0),
        rule("risk", Signal::LosableVoters, RuleCondition::Below(1), 0),
        labelled("no-gold", Signal::VmRunning, RuleCondition::Absent),
    ] {
        set(&mut world, rule).unwrap();
    }
    world.tick(5_000);
    assert_eq!(firing(&world, "no-gold"), [("cluster", "test".to_owned(), None)]);
    for quiet in ["skew", "sync", "expires", "fills", "lost", "silent", "risk"] {
        assert_eq!(firing(&world, quiet), [], "{quiet}");
    }
    report(&mut world, 10, 0);
    world.tick(5_000);
    let node = |value: i64| vec![("node", "n1".to_owned(), Some(value))];
    assert_eq!((firing(&world, "skew"), firing(&world, "fills")), (vec![], vec![]));
    // The sync took 7 ms. The certificate has just expired, which counts as -1 days.
    assert_eq!((firing(&world, "sync"), firing(&world, "expires")), (node(7), node(-1)));
    report(&mut world, 20, 2_100);
    let voters =
        AlertCommand::Voters { unreachable: 1, failure_tolerance: 0, needed: Default::default() };
    world.apply_as_node(Command::Alert(voters)).unwrap();
    world.tick(5_000);
    // The skew of 2,100 ms is rounded to a step of 250 ms. Disk usage rose from 10 % to 20 %.
    assert_eq!((firing(&world, "skew"), firing(&world, "fills")), (node(2_000), node(20)));
    let cluster = |value: i64| vec![("cluster", "test".to_owned(), Some(value))];
    // A single node never tolerates a failure, so the rule about failure tolerance does not fire.
    assert_eq!((firing(&world, "silent"), firing(&world, "risk")), (cluster(1), vec![]));
    // Disk usage has stopped rising, the hosts are lost, and the node's report is stale.
    world.tick(120_000);
    assert_eq!(firing(&world, "fills"), []);
    assert_eq!(firing(&world, "lost").len(), 3);
    assert_eq!((firing(&world, "skew"), firing(&world, "sync")), (vec![], vec![]));
}

#[test]
fn provider_problems_raise_alerts() {
    let mut world = world();
    world.add_provider();
    let above = RuleCondition::Above(0);
    for rule in [
        rule("refused", Signal::ProviderRefused, above, 0),
        rule("held", Signal::ProviderOnHold, above, 0),
        rule("unattended", Signal::ZoneUnattended, above, 0),
        rule("lost", Signal::HostUp, RuleCondition::Below(1), 0),
    ] {
        set(&mut world, rule).unwrap();
    }
    // Advances 5 s and checks the subjects' names of the rule's firing alerts.
    let check = |world: &mut World, rule_name: &str, expected: &[&str]| {
        world.tick(5_000);
        let rule = name(rule_name);
        let firing_alerts =
            world.state.alerts_of(&rule).filter(|it| it.state == AlertState::Firing);
        let firing_alerts: Vec<_> = firing_alerts.map(|alert| alert.name.clone()).collect();
        assert_eq!(firing_alerts, expected, "{rule_name}");
    };
    // A provider's zone is stored as a host, but is not reported as lost when no node manages it.
    check(&mut world, "lost", &[]);
    check(&mut world, "unattended", &["z11", "z12"]);
    check(&mut world, "refused", &[]);
    let reason = Some("expired".to_owned());
    world
        .apply_as_node(Command::Provider(ProviderCommand::Refused { provider: id(1), reason }))
        .unwrap();
    check(&mut world, "refused", &["cloud"]);
    // No node can drive the zones now. Only the provider's alert reports that.
    check(&mut world, "unattended", &[]);
    check(&mut world, "held", &[]);
    // A recovery, which continues the cluster with one node, puts the provider on hold.
    let recovery = NewEpoch {
        node: (*world.state.nodes[&1]).clone(),
        epoch: 2,
        credentials: Vec::new(),
        tokens: Vec::new(),
    };
    world.state = world.state.with_single_member(recovery, 1);
    check(&mut world, "held", &["cloud"]);
    check(&mut world, "unattended", &[]);
}

/// A new project may reuse the name and must not inherit the alerts. In protocol 4 it does.
#[test]
fn alerts_of_a_deleted_project_belong_to_the_cluster() {
    // The protocol, and the alert's project after the project is deleted.
    for (protocol, expected) in [(4, Some(name("red"))), (5, None)] {
        let mut world = World::at_protocol(protocol);
        let red = name("red");
        world
            .apply_as_admin(Command::Project(ProjectCommand::Create { name: red.clone() }))
            .unwrap();
        set(&mut world, rule("down", Signal::VmDown, RuleCondition::Above(0), 0)).unwrap();
        world
            .apply_as_admin(Command::Vm(VmCommand::Create {
                vm: id(1),
                project: red.clone(),
                name: name("web"),
                spec: spec().into(),
                start: true,
                operation: id(2),
            }))
            .unwrap();
        world.tick(5_000);
        let delete = VmCommand::Delete { vm: id(1), etag: None, operation: id(3), now: false };
        world.apply_as_admin(Command::Vm(delete)).unwrap();
        let project = |world: &World| {
            let rule = name("down");
            world.state.alerts_of(&rule).map(|alert| alert.project.clone()).collect::<Vec<_>>()
        };
        assert_eq!(project(&world), [Some(red.clone())]);
        world.apply_as_admin(Command::Project(ProjectCommand::Delete { name: red })).unwrap();
        assert_eq!(project(&world), [expected], "protocol {protocol}");
    }
}

/// A cluster created at an older protocol has the same default rules in every release.
#[test]
fn default_rules_depend_on_the_protocol() {
    for (protocol, count) in
        [(PROTOCOL_OLDEST, 12), (5, 18), (6, 37), (7, 38), (8, 48), (PROTOCOL_VERSION, 50)]
    {
        assert_eq!(World::at_protocol(protocol).state.alert_rules.len(), count, "{protocol}");
    }
}

/// The rule is deleted after receivers were notified of the firing. They must still get the resolution.
#[test]
fn resolution_is_notified_before_the_alert_is_deleted() {
    let mut world = world();
    report_disk(&mut world, 90);
    world.tick(5_000);
    world.tick(10_000);
    start_notification(&mut world, 1).unwrap();
    // During the notification the alert resolves, becomes pending and resolves again.
    report_disk(&mut world, 10);
    world.tick(5_000);
    report_disk(&mut world, 90);
    world.tick(5_000);
    assert_eq!(states(&world), (PENDING, NotifiedState::Nothing));
    report_disk(&mut world, 10);
    world.tick(5_000);
    assert_eq!(
        states(&world),
        (RESOLVED, NotifiedState::Nothing),
        "the alert is kept during a notification"
    );
    report_delivery(&mut world, 1, AlertState::Firing, true);
    assert_eq!(states(&world), (RESOLVED, NotifiedState::Firing));
    report_disk(&mut world, 90);
    world.tick(5_000);
    assert_eq!(states(&world), (PENDING, NotifiedState::Firing));
    world.apply_as_admin(Command::Alert(AlertCommand::DeleteRule { rule: name("full") })).unwrap();
    world.tick(2 * 3_600_000);
    assert_eq!(
        states(&world),
        (RESOLVED, NotifiedState::Firing),
        "the resolution is not notified yet"
    );
    start_notification(&mut world, 2).unwrap();
    report_delivery(&mut world, 2, AlertState::Resolved, true);
    world.tick(5_000);
    assert_eq!(states(&world), (None, NotifiedState::Nothing));
}
