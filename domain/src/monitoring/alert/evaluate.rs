//! Evaluates all alert rules, at intervals of `ALERT_EVALUATION_INTERVAL_MS`.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    Alert, AlertKey, AlertState, NotifiedState, Rule, RuleCondition, Silence, Subject, sample,
};
use crate::{Draft, Feature, Revision, State, limit, name::Name};

/// Recent samples of a signal, oldest first: lease time (the cluster's clock) in milliseconds, and value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trend(Vec<(u64, i64)>);

impl Trend {
    /// Drops samples older than `within_ms` and adds `value`. Samples are at least a twelfth of `within_ms` apart.
    fn with_sample(mut self, now_ms: u64, value: i64, within_ms: u64) -> Trend {
        const SAMPLES: u64 = 12;
        self.0.retain(|(at_ms, _)| at_ms + within_ms >= now_ms);
        if self.0.last().is_none_or(|(at_ms, _)| at_ms + within_ms / SAMPLES <= now_ms) {
            self.0.push((now_ms, value));
        }
        self
    }

    /// Returns `value` minus the lowest sample.
    fn rise(&self, value: i64) -> i64 {
        let min = self.0.iter().map(|(_, value)| *value).min();
        min.map_or(0, |min| value.saturating_sub(min))
    }
}

/// Evaluates all rules, if an evaluation is due.
pub(crate) fn evaluate(draft: &mut Draft) {
    let now_ms = draft.state().now_ms;
    if now_ms < draft.state().next_alert_evaluation_ms {
        return;
    }
    draft.schedule_alert_evaluation(now_ms + limit::ALERT_EVALUATION_INTERVAL_MS);
    let rules: Vec<_> = draft.state().alert_rules.values().cloned().collect();
    for rule in rules {
        evaluate_rule(draft, &rule);
    }
    delete_expired(draft);
}

fn evaluate_rule(draft: &mut Draft, rule: &Rule) {
    let samples = sample::sample(draft.state(), rule, draft.wall_ms());
    let mut matching: BTreeMap<Subject, Option<i64>> = BTreeMap::new();
    if rule.condition == RuleCondition::Absent {
        if samples.is_empty() {
            matching.insert(Subject::Cluster, None);
        }
    } else {
        let mut trends = BTreeMap::new();
        for (subject, value) in samples {
            if meets_condition(draft.state(), rule, &subject, value, &mut trends) {
                matching.insert(subject, Some(value));
            }
        }
        draft.set_trends(&rule.name, trends);
    }
    let stale: Vec<Alert> = draft
        .state()
        .alerts_of(&rule.name)
        .filter(|alert| {
            !matching.contains_key(&alert.subject) && alert.state != AlertState::Resolved
        })
        .cloned()
        .collect();
    for alert in stale {
        resolve(draft, alert);
    }
    let mut count = evict_resolved(draft, rule, &matching);
    for (subject, value) in matching {
        count += usize::from(create_or_advance(draft, rule, subject, value, count));
    }
}

/// Deletes the rule's resolved alerts that need no notification, if new alerts would exceed its limit. Returns the
/// number of alerts that the rule has afterwards.
pub fn evict_resolved(
    draft: &mut Draft,
    rule: &Rule,
    matching: &BTreeMap<Subject, Option<i64>>,
) -> usize {
    let state = draft.state();
    let count = state.alerts_of(&rule.name).count();
    let is_new = |subject: &&Subject| {
        !state.alerts.contains_key(&(rule.name.clone(), Subject::clone(subject)))
    };
    let new = matching.keys().filter(is_new).count();
    if !state.has(Feature::AlertEviction) || count + new <= limit::ALERTS_PER_RULE_MAX {
        return count;
    }
    let is_evictable = |alert: &&Alert| {
        alert.state == AlertState::Resolved
            && alert.notified == NotifiedState::Nothing
            && alert.notification.is_none()
            && !matching.contains_key(&alert.subject)
    };
    let stale: Vec<_> =
        state.alerts_of(&rule.name).filter(is_evictable).map(|it| it.subject.clone()).collect();
    let remaining = count - stale.len();
    stale.into_iter().for_each(|subject| draft.delete::<Alert>((rule.name.clone(), subject)));
    remaining
}

fn meets_condition(
    state: &State,
    rule: &Rule,
    subject: &Subject,
    value: i64,
    trends: &mut BTreeMap<Subject, Trend>,
) -> bool {
    match rule.condition {
        RuleCondition::Above(max) => value > max,
        RuleCondition::Below(min) => value < min,
        RuleCondition::Absent => false,
        RuleCondition::Rises { by, within_ms } => {
            let before = state.trends.get(&(rule.name.clone(), subject.clone())).cloned();
            let trend = before.unwrap_or_default().with_sample(state.now_ms, value, within_ms);
            let rises = trend.rise(value) >= by;
            trends.insert(subject.clone(), trend);
            rises
        }
    }
}

/// Creates or advances the alert of a subject that meets the rule's condition. `count` is the rule's number of alerts.
/// Returns whether an alert was created.
fn create_or_advance(
    draft: &mut Draft,
    rule: &Rule,
    subject: Subject,
    value: Option<i64>,
    count: usize,
) -> bool {
    let (now_ms, wall_ms) = (draft.state().now_ms, draft.wall_ms());
    let key = (rule.name.clone(), subject.clone());
    let existing = draft.state().alerts.get(&key).map(|it| Alert::clone(it));
    let is_new = existing.is_none();
    let is_full =
        count >= limit::ALERTS_PER_RULE_MAX || draft.state().alerts.len() >= limit::ALERTS_MAX;
    let alert = match existing {
        Some(alert) if alert.state != AlertState::Resolved => alert,
        // The condition holds again.
        Some(alert) => Alert {
            state: AlertState::Pending,
            since_ms: now_ms,
            began_wall_ms: wall_ms,
            fired_wall_ms: 0,
            resolved_wall_ms: 0,
            acknowledged: None,
            value,
            ..alert
        },
        None if is_full => return false,
        None => Alert {
            rule: rule.name.clone(),
            subject,
            project: None,
            name: String::new(),
            state: AlertState::Pending,
            severity: rule.severity,
            value,
            since_ms: now_ms,
            began_wall_ms: wall_ms,
            fired_wall_ms: 0,
            resolved_wall_ms: 0,
            acknowledged: None,
            notified: NotifiedState::Nothing,
            notification: None,
            notify_not_before_ms: 0,
            revision: Revision::ZERO,
        },
    };
    let (project, name) = project_and_name(draft.state(), rule, &alert, is_new);
    let alert = Alert { project, name, ..alert };
    let is_just_begun = alert.since_ms == now_ms;
    if alert.state == AlertState::Pending && alert.since_ms + rule.for_ms <= now_ms {
        let (state, severity) = (AlertState::Firing, rule.severity);
        let fired =
            Alert { state, severity, value, since_ms: now_ms, fired_wall_ms: wall_ms, ..alert };
        draft.put(fired);
    } else if is_just_begun && alert.state == AlertState::Pending {
        draft.put(alert);
    }
    is_new
}

/// Returns the project and the display name of an alert whose condition holds.
fn project_and_name(
    state: &State,
    rule: &Rule,
    alert: &Alert,
    is_new: bool,
) -> (Option<Name>, String) {
    match (is_new, &alert.subject, rule.condition) {
        (true, Subject::Cluster, RuleCondition::Absent) => {
            (rule.project.clone(), sample::project_and_name(state, &alert.subject).1)
        }
        // A new project reuses the resolved alert of a deleted one with the same name.
        (true, ..) | (false, Subject::Project(_), _) => {
            sample::project_and_name(state, &alert.subject)
        }
        (false, ..) => (alert.project.clone(), alert.name.clone()),
    }
}

/// Resolves an alert. A pending alert that no receiver can know of is deleted instead.
pub(super) fn resolve(draft: &mut Draft, alert: Alert) {
    let never_notified = alert.notified == NotifiedState::Nothing && alert.notification.is_none();
    if alert.state == AlertState::Pending && never_notified {
        return draft.delete::<Alert>((alert.rule, alert.subject));
    }
    let (since_ms, resolved_wall_ms) = (draft.state().now_ms, draft.wall_ms());
    draft.put(Alert { state: AlertState::Resolved, since_ms, resolved_wall_ms, ..alert });
}

/// Moves the alerts of a deleted project to the cluster until they resolve, so that a new project with the same name
/// does not see them. Those about the project itself are resolved at once.
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    if !draft.state().has(Feature::Tenants) {
        return;
    }
    let in_project = |alert: &&Arc<Alert>| alert.project.as_ref() == Some(project);
    let alerts: Vec<_> = draft.state().alerts.values().filter(in_project).cloned().collect();
    for alert in alerts {
        let alert = Alert { project: None, ..Alert::clone(&alert) };
        if matches!(alert.subject, Subject::Project(_)) && alert.state != AlertState::Resolved {
            resolve(draft, alert);
        } else {
            draft.put(alert);
        }
    }
}

/// Deletes old resolved alerts and expired silences.
fn delete_expired(draft: &mut Draft) {
    let (state, wall_ms) = (draft.state(), draft.wall_ms());
    let stale = state.alerts.iter().filter(|(_, alert)| alert.is_expired(state.now_ms));
    let stale: Vec<AlertKey> = stale.map(|(key, _)| key.clone()).collect();
    let ended = state.silences.values().filter(|silence| silence.until_wall_ms <= wall_ms);
    let ended: Vec<Name> = ended.map(|silence| silence.name.clone()).collect();
    stale.into_iter().for_each(|key| draft.delete::<Alert>(key));
    ended.into_iter().for_each(|name| draft.delete::<Silence>(name));
}
