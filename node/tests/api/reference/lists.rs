//! A comment in a .proto file that lists a field's values must list all of them, in order.

use domain::{
    alert::{AlertState, NotifiedState, RuleCondition, Severity, Subject},
    event::KINDS,
    host::{self, Capability, Evidence, Fencing, Schedule},
    image::FileKind,
    instance::Instance,
    operation::{Class, Kind, OnNoResponse, Status},
    principal::Role,
    table::Resource as _,
    vm::{Failover, Phase, RunPolicy, Scoring},
};
use serde::de::DeserializeOwned;
use serde_json::Value;

#[test]
fn comments_list_every_value() {
    let classes = Class::ALL.map(Class::as_str);
    let roles = Role::ALL.map(Role::as_str);
    let mut schedules = names::<Schedule>();
    // A derived value: a draining host that has no VM left.
    schedules.push("drained".to_owned());
    let table = [
        ("Vm.phase", listed(Phase::ALL.map(Phase::as_str))),
        ("VmSpec.runPolicy", listed(names::<RunPolicy>())),
        ("VmSpec.failover", listed(names::<Failover>())),
        ("PlacementRules.scoring", listed(names::<Scoring>())),
        ("Operation.kind", listed(Kind::ALL.map(Kind::as_str))),
        ("Operation.status", listed(Status::ALL.map(Status::as_str))),
        ("Operation.class", listed(classes)),
        ("Queue.class", listed(classes)),
        ("Queue.urgency", listed(Class::ALL.map(Class::urgency))),
        ("MigrationPolicy.whenSilent", listed(OnNoResponse::ALL.map(OnNoResponse::as_str))),
        ("Host.status", listed(names::<host::Status>())),
        ("Host.schedule", listed(schedules)),
        ("Host.fencing", listed(names::<Fencing>())),
        ("Host.ended", listed(names::<Evidence>())),
        ("Host.capabilities", listed(Capability::ALL.map(Capability::as_str))),
        ("ImageFile.part", listed(names::<FileKind>())),
        ("Credential.role", listed(roles)),
        ("Session.role", listed(roles)),
        ("Member.role", listed(roles)),
        ("CreateCredentialRequest.role", listed(roles)),
        ("AlertRule.severity", listed(Severity::ALL.map(Severity::as_str))),
        ("AlertRule.test", listed(names::<RuleCondition>())),
        ("Alert.severity", listed(Severity::ALL.map(Severity::as_str))),
        ("Alert.of", listed(names::<Subject>())),
        ("Alert.state", listed(names::<AlertState>())),
        ("Alert.told", listed(names::<NotifiedState>())),
        ("Change.kind", listed(kinds())),
    ];
    let document: Value = serde_json::from_str(proto::OPENAPI).unwrap();
    let schemas = &document["components"]["schemas"];
    for (field, values) in table {
        let (message, property) = field.split_once('.').unwrap();
        let text = &schemas[format!("novacron.v1.{message}")]["properties"][property];
        let (words, text) = (&text["enum"], text["description"].as_str().unwrap_or_default());
        assert!(text.contains(&values), "the comment of {field} must list: {values}\n{text}");
        if let Some(words) = words.as_array() {
            let words: Vec<&str> = words.iter().map(|word| word.as_str().unwrap()).collect();
            assert_eq!(listed(words), values, "the enum values of {field}");
        }
    }
}

/// `a, b or c`.
fn listed(values: impl IntoIterator<Item = impl Into<String>>) -> String {
    let mut values: Vec<String> = values.into_iter().map(Into::into).collect();
    let last = values.pop().unwrap();
    format!("{} or {last}", values.join(", "))
}

/// The names of an enum's variants, taken from serde's error about an unknown one.
fn names<E: DeserializeOwned>() -> Vec<String> {
    let refusal = serde_json::from_str::<E>("\"?\"").err().unwrap().to_string();
    let (_, expected) = refusal.split_once("expected ").unwrap();
    expected.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// The kinds of objects in events. A change of an instance is shown as a change of its VM.
fn kinds() -> impl Iterator<Item = &'static str> {
    KINDS.iter().copied().filter(|kind| *kind != Instance::KIND)
}
