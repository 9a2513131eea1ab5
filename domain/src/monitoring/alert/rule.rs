//! Alert rules: the conditions that raise alerts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Alert, AlertState, Signal};
use crate::{
    Draft, Revision, State,
    label::Labels,
    limit,
    name::Name,
    rejected::{Rejected, Violation},
    table::{Resource, identify},
    variants::variants,
};

/// An alert rule: a condition on a signal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    /// Unique in the cluster; also the rule's key.
    pub name: Name,
    /// The signal that the rule evaluates.
    pub signal: Signal,
    /// The condition that raises an alert.
    #[serde(rename = "test")]
    pub condition: RuleCondition,
    /// How long the condition must hold before the alert fires, milliseconds of lease time (the cluster's clock).
    pub for_ms: u64,
    /// Selects the VMs of this project. `None`: all projects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<Name>,
    /// Selects the VMs or hosts that have all these labels.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: Labels,
    /// The severity of its alerts.
    pub severity: Severity,
    /// One sentence for notifications.
    pub summary: String,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A condition on the value of a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RuleCondition {
    /// The value is greater than this.
    Above(i64),
    /// The value is less than this.
    Below(i64),
    /// The signal has no value: no subject matches the rule.
    Absent,
    /// The value rose by at least `by` within `within_ms`.
    Rises {
        /// The minimum rise, in the signal's unit.
        by: i64,
        /// The window, milliseconds of lease time.
        within_ms: u64,
    },
}

/// The urgency of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Severity {
    /// No action is needed.
    Info,
    /// An admin must act soon.
    Warning,
    /// An admin must act now.
    Critical,
}

variants!(Severity: as_str, ALL);

impl Resource for Rule {
    identify! {
        "alert rule", |row| key: Name = row.name.clone(),
        name: row.name.as_str(), project: row.project.as_ref()
    }

    fn text_bytes(&self) -> usize {
        let labels = self.labels.iter().map(|(label, value)| label.as_str().len() + value.len());
        self.summary.len() + labels.sum::<usize>()
    }
    fn deletion_refusal(&self, project: &Name, _: usize) -> String {
        format!("alert rule {} applies to project {project}; delete the rule first", self.name)
    }
}

pub(super) fn set(draft: &mut Draft, rule: Rule) -> Result<(), Rejected> {
    let state = draft.state();
    if let Some(project) = rule.project.as_ref().filter(|it| !state.projects.contains_key(*it)) {
        return Err(Rejected::not_found("project", project));
    }
    check(&rule)?;
    if !state.alert_rules.contains_key(&rule.name) {
        draft.ensure_below_limit("alert rules", state.alert_rules.len(), limit::ALERT_RULES_MAX)?;
    }
    let has_same_query = |old: &Rule| {
        (old.signal, old.condition, &old.project, &old.labels)
            == (rule.signal, rule.condition, &rule.project, &rule.labels)
    };
    let same_query = state.alert_rules.get(&rule.name).is_some_and(|old| has_same_query(old));
    draft.reply_object(Rule::KIND, &rule.name);
    if !same_query {
        draft.set_trends(&rule.name, BTreeMap::new());
    }
    draft.put(rule);
    Ok(())
}

fn check(rule: &Rule) -> Result<(), Rejected> {
    let mut violations = Vec::new();
    let mut refuse = |field: &str, message: String| violations.push(Violation::new(field, message));
    if rule.for_ms > limit::ALERT_FOR_MS_MAX {
        refuse("rule.for_ms", format!("must be 0 to {}", limit::ALERT_FOR_MS_MAX));
    }
    let signal = rule.signal.definition();
    if let RuleCondition::Rises { by, within_ms } = rule.condition {
        let (min, max) = (limit::ALERT_WITHIN_MS_MIN, limit::ALERT_WITHIN_MS_MAX);
        if !(min..=max).contains(&within_ms) {
            refuse("rule.within_ms", format!("must be {min} to {max}"));
        }
        if by <= 0 {
            refuse("rule.value", "must be at least 1, the rise that triggers the alert".to_owned());
        }
        if !signal.can_rise {
            refuse("rule.test", format!("{} is either 0 or 1; use above or below", signal.name));
        }
    }
    if rule.project.is_some() && !signal.applies_to_vms {
        refuse(
            "rule.project",
            format!("{} does not apply to VMs; leave the project out", signal.name),
        );
    }
    if !rule.labels.is_empty() && !signal.has_labels {
        refuse(
            "rule.labels",
            format!("{} applies to objects without labels; leave the labels out", signal.name),
        );
    }
    if rule.labels.len() > limit::LABELS_MAX {
        refuse(
            "rule.labels",
            format!("has {}; at most {} are allowed", rule.labels.len(), limit::LABELS_MAX),
        );
    }
    for (label, value) in &rule.labels {
        let max = limit::LABEL_VALUE_BYTES_MAX;
        if value.len() > max {
            refuse(
                &format!("rule.labels.{label}"),
                format!("has {} bytes; at most {max} are allowed", value.len()),
            );
        }
    }
    if rule.summary.len() > limit::ALERT_SUMMARY_BYTES_MAX {
        refuse(
            "rule.summary",
            format!(
                "has {} bytes; at most {} are allowed",
                rule.summary.len(),
                limit::ALERT_SUMMARY_BYTES_MAX
            ),
        );
    }
    Rejected::check_violations(violations)
}

pub(super) fn delete(draft: &mut Draft, name: Name) -> Result<(), Rejected> {
    if !draft.state().alert_rules.contains_key(&name) {
        return Err(Rejected::not_found(Rule::KIND, name));
    }
    let alerts: Vec<Alert> = draft.state().alerts_of(&name).map(Alert::clone).collect();
    for alert in alerts {
        match alert.state {
            AlertState::Pending | AlertState::Firing => super::evaluate::resolve(draft, alert),
            AlertState::Resolved => {}
        }
    }
    draft.reply_object(Rule::KIND, &name);
    draft.set_trends(&name, BTreeMap::new());
    draft.delete::<Rule>(name);
    Ok(())
}

impl State {
    /// The alerts of a rule.
    pub fn alerts_of(&self, rule: &Name) -> impl Iterator<Item = &Alert> {
        let from = (rule.clone(), super::Subject::Cluster);
        let name = rule.clone();
        let range = self.alerts.range(from..).take_while(move |((rule, _), _)| *rule == name);
        range.map(|(_, alert)| &**alert)
    }
}
