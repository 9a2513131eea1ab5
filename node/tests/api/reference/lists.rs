//! A comment in a .proto file that lists a field's values must list all of them, in order.

use domain::{
    advice::{AdviceMode, AdviceStatus, SavingEnd},
    alert::{AlertState, NotifiedState, RuleCondition, Severity, Subject},
    backup::{CopyState, Coverage},
    backup_store::Job,
    cost::{Extra, StoppedBilling},
    host::{self, Capability, Evidence, Fencing, Schedule},
    image::FileKind,
    location::RoundTripSource,
    operation::{Class, Kind, OnNoResponse, Status},
    principal::Role,
    vm::{Failover, Phase, RunPolicy, Scoring},
};
use proto::convert::event::kinds;
use serde::de::DeserializeOwned;
use serde_json::Value;

#[test]
fn comments_list_every_value() {
    let classes = Class::ALL.map(Class::as_str);
    let roles = Role::ALL.map(Role::as_str);
    let mut schedules = variant_names::<Schedule>();
    // A derived value: a draining host that has no VM left.
    schedules.push("drained".to_owned());
    // A field as `Message.field`, and the text that its comment must contain.
    let table = [
        ("Vm.phase", join_with_or(Phase::ALL.map(Phase::as_str))),
        ("VmSpec.runPolicy", join_with_or(variant_names::<RunPolicy>())),
        ("VmSpec.failover", join_with_or(variant_names::<Failover>())),
        ("PlacementRules.scoring", join_with_or(variant_names::<Scoring>())),
        ("Operation.kind", join_with_or(Kind::ALL.map(Kind::as_str))),
        ("Operation.status", join_with_or(Status::ALL.map(Status::as_str))),
        ("Operation.class", join_with_or(classes)),
        ("Queue.class", join_with_or(classes)),
        ("Queue.urgency", join_with_or(Class::ALL.map(Class::urgency))),
        ("MigrationPolicy.whenSilent", join_with_or(OnNoResponse::ALL.map(OnNoResponse::as_str))),
        ("Host.status", join_with_or(variant_names::<host::Status>())),
        ("Host.schedule", join_with_or(schedules)),
        ("Host.fencing", join_with_or(variant_names::<Fencing>())),
        ("Host.ended", join_with_or(variant_names::<Evidence>())),
        ("Host.capabilities", join_with_or(Capability::ALL.map(Capability::as_str))),
        ("ImageFile.part", join_with_or(variant_names::<FileKind>())),
        ("Credential.role", join_with_or(roles)),
        ("Session.role", join_with_or(roles)),
        ("Member.role", join_with_or(roles)),
        ("CreateCredentialRequest.role", join_with_or(roles)),
        ("AlertRule.severity", join_with_or(Severity::ALL.map(Severity::as_str))),
        ("AlertRule.test", join_with_or(variant_names::<RuleCondition>())),
        ("Alert.severity", join_with_or(Severity::ALL.map(Severity::as_str))),
        ("Alert.of", join_with_or(variant_names::<Subject>()).replace('_', "-")),
        ("Alert.state", join_with_or(variant_names::<AlertState>())),
        ("Alert.told", join_with_or(variant_names::<NotifiedState>())),
        ("Tariff.stopped", join_with_or(variant_names::<StoppedBilling>())),
        ("SetExtraPriceRequest.extra", join_with_or(Extra::ALL.map(Extra::as_str))),
        ("RoundTrip.source", join_with_or(RoundTripSource::ALL.map(RoundTripSource::as_str))),
        ("BackupCopy.state", join_with_or(CopyState::ALL.map(CopyState::as_str))),
        ("BackupStatus.state", join_with_or(Coverage::ALL.map(Coverage::as_str))),
        ("StoreJobResult.job", join_with_or(Job::ALL.map(Job::as_str))),
        ("RunStoreJobRequest.job", join_with_or(Job::ALL.map(Job::as_str))),
        ("Advice.status", join_with_or(AdviceStatus::ALL.map(AdviceStatus::as_str))),
        ("AdvicePolicy.mode", join_with_or(AdviceMode::ALL.map(AdviceMode::as_str))),
        ("Saving.endReason", join_with_or(variant_names::<SavingEnd>())),
        ("Change.kind", join_with_or(kinds())),
    ];
    let document: Value = serde_json::from_str(proto::OPENAPI).unwrap();
    let schemas = &document["components"]["schemas"];
    for (field, values) in table {
        let (message, property) = field.split_once('.').unwrap();
        let text = &schemas[format!("novacron.v1.{message}")]["properties"][property];
        let (words, text) = (
            text.get("enum").unwrap_or(&text["x-extensible-enum"]),
            text["description"].as_str().unwrap_or_default(),
        );
        assert!(text.contains(&values), "the comment of {field} must list: {values}\n{text}");
        if let Some(words) = words.as_array() {
            let words: Vec<&str> = words.iter().map(|word| word.as_str().unwrap()).collect();
            assert_eq!(join_with_or(words), values, "the enum values of {field}");
        }
    }
}

/// `a, b or c`.
fn join_with_or(values: impl IntoIterator<Item = impl Into<String>>) -> String {
    let mut values: Vec<String> = values.into_iter().map(Into::into).collect();
    let last = values.pop().unwrap();
    format!("{} or {last}", values.join(", "))
}

/// The names of an enum's variants, taken from serde's error about an unknown one.
fn variant_names<E: DeserializeOwned>() -> Vec<String> {
    let refusal = serde_json::from_str::<E>("\"?\"").err().unwrap().to_string();
    let (_, expected) = refusal.split_once("expected ").unwrap();
    expected.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}
