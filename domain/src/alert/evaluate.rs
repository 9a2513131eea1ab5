//! Evaluates all alert rules from time to time.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Alert, AlertKey, AlertState, Rule, Silence, Subject, Test, Told, signal};
use crate::{Draft, Feature, Revision, State, limit, name::Name};

/// Recent samples of a signal, oldest first: lease time in milliseconds, and value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trend(Vec<(u64, i64)>);

impl Trend {
    /// Drops samples older than `within_ms` and adds `value`. Samples are at least a twelfth of `within_ms` apart.
    fn with(mut self, now_ms: u64, value: i64, within_ms: u64) -> Trend {
        const PARTS: u64 = 12;
        self.0.retain(|(at_ms, _)| at_ms + within_ms >= now_ms);
        if self.0.last().is_none_or(|(at_ms, _)| at_ms + within_ms / PARTS <= now_ms) {
            self.0.push((now_ms, value));
        }
        self
    }

    /// Returns `value` minus the lowest sample.
    fn rise(&self, value: i64) -> i64 {
        let least = self.0.iter().map(|(_, value)| *value).min();
        least.map_or(0, |least| value.saturating_sub(least))
    }
}

/// Evaluates all rules, if an evaluation is due.
pub(crate) fn evaluate(draft: &mut Draft) {
    let now_ms = draft.state().now_ms;
    if now_ms < draft.state().alerts_look_ms {
        return;
    }
    draft.look_at_alerts(now_ms + limit::ALERTS_LOOK_MS);
    let rules: Vec<_> = draft.state().alert_rules.values().cloned().collect();
    for rule in rules {
        apply(draft, &rule);
    }
    sweep(draft);
}

fn apply(draft: &mut Draft, rule: &Rule) {
    let found = signal::find(draft.state(), rule, draft.wall_ms());
    let mut holds: BTreeMap<Subject, Option<i64>> = BTreeMap::new();
    if rule.test == Test::Absent {
        if found.is_empty() {
            holds.insert(Subject::Cluster, None);
        }
    } else {
        let mut trends = BTreeMap::new();
        for (of, value) in found {
            if is_so(draft.state(), rule, of, value, &mut trends) {
                holds.insert(of, Some(value));
            }
        }
        draft.set_trends(&rule.name, trends);
    }
    let over: Vec<Alert> = draft
        .state()
        .alerts_of(&rule.name)
        .filter(|alert| !holds.contains_key(&alert.of) && alert.state != AlertState::Resolved)
        .cloned()
        .collect();
    for alert in over {
        end(draft, alert);
    }
    let mut count = make_room(draft, rule, &holds);
    for (of, value) in holds {
        count += usize::from(hold(draft, rule, of, value, count));
    }
}

/// Deletes the rule's resolved alerts that need no notification, if new alerts would exceed its limit. Returns the
/// number of alerts that the rule has afterwards.
fn make_room(draft: &mut Draft, rule: &Rule, holds: &BTreeMap<Subject, Option<i64>>) -> usize {
    let state = draft.state();
    let count = state.alerts_of(&rule.name).count();
    let is_new = |of: &&Subject| !state.alerts.contains_key(&(rule.name.clone(), **of));
    let new = holds.keys().filter(is_new).count();
    if !state.has(Feature::AlertEviction) || count + new <= limit::ALERTS_OF_RULE_MAX {
        return count;
    }
    let is_over = |alert: &&Alert| {
        alert.state == AlertState::Resolved
            && alert.told == Told::Nothing
            && alert.notice.is_none()
            && !holds.contains_key(&alert.of)
    };
    let over: Vec<_> = state.alerts_of(&rule.name).filter(is_over).map(|it| it.of).collect();
    let left = count - over.len();
    over.into_iter().for_each(|of| draft.delete::<Alert>((rule.name.clone(), of)));
    left
}

fn is_so(
    state: &State,
    rule: &Rule,
    of: Subject,
    value: i64,
    trends: &mut BTreeMap<Subject, Trend>,
) -> bool {
    match rule.test {
        Test::Above(most) => value > most,
        Test::Below(least) => value < least,
        Test::Absent => false,
        Test::Rises { by, within_ms } => {
            let before = state.trends.get(&(rule.name.clone(), of)).cloned().unwrap_or_default();
            let trend = before.with(state.now_ms, value, within_ms);
            let rises = trend.rise(value) >= by;
            trends.insert(of, trend);
            rises
        }
    }
}

/// Creates or advances the alert of a subject that meets the rule's condition. `count` is the rule's number of alerts.
/// Returns whether an alert was created.
fn hold(draft: &mut Draft, rule: &Rule, of: Subject, value: Option<i64>, count: usize) -> bool {
    let (now_ms, wall_ms) = (draft.state().now_ms, draft.wall_ms());
    let known = draft.state().alerts.get(&(rule.name.clone(), of)).map(|it| Alert::clone(it));
    let is_new = known.is_none();
    let full =
        count >= limit::ALERTS_OF_RULE_MAX || draft.state().alerts.len() >= limit::ALERTS_MAX;
    let alert = match known {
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
        None if full => return false,
        None => Alert {
            rule: rule.name.clone(),
            of,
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
            told: Told::Nothing,
            notice: None,
            untold_until_ms: 0,
            revision: Revision::ZERO,
        },
    };
    let (project, name) = match (is_new, of, rule.test) {
        (false, ..) => (alert.project.clone(), alert.name.clone()),
        (true, Subject::Cluster, Test::Absent) => {
            (rule.project.clone(), signal::named(draft.state(), of).1)
        }
        (true, ..) => signal::named(draft.state(), of),
    };
    let alert = Alert { project, name, ..alert };
    let begins = alert.since_ms == now_ms;
    if alert.state == AlertState::Pending && alert.since_ms + rule.for_ms <= now_ms {
        let (state, severity) = (AlertState::Firing, rule.severity);
        let fired =
            Alert { state, severity, value, since_ms: now_ms, fired_wall_ms: wall_ms, ..alert };
        draft.put(fired);
    } else if begins && alert.state == AlertState::Pending {
        draft.put(alert);
    }
    is_new
}

/// Resolves an alert. A pending alert that no receiver can know of is deleted instead.
pub(super) fn end(draft: &mut Draft, alert: Alert) {
    let unheard = alert.told == Told::Nothing && alert.notice.is_none();
    if alert.state == AlertState::Pending && unheard {
        return draft.delete::<Alert>((alert.rule, alert.of));
    }
    let (since_ms, resolved_wall_ms) = (draft.state().now_ms, draft.wall_ms());
    draft.put(Alert { state: AlertState::Resolved, since_ms, resolved_wall_ms, ..alert });
}

/// Moves the alerts of a deleted project to the cluster until they resolve, so that a new project with the same name
/// does not see them.
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    if !draft.state().has(Feature::Tenants) {
        return;
    }
    let is_its = |alert: &&Arc<Alert>| alert.project.as_ref() == Some(project);
    let alerts: Vec<_> = draft.state().alerts.values().filter(is_its).cloned().collect();
    for alert in alerts {
        draft.put(Alert { project: None, ..Alert::clone(&alert) });
    }
}

/// Deletes old resolved alerts and expired silences.
fn sweep(draft: &mut Draft) {
    let (state, wall_ms) = (draft.state(), draft.wall_ms());
    let over = state.alerts.iter().filter(|(_, alert)| alert.is_over(state.now_ms));
    let over: Vec<AlertKey> = over.map(|(key, _)| key.clone()).collect();
    let ended = state.silences.values().filter(|silence| silence.until_wall_ms <= wall_ms);
    let ended: Vec<Name> = ended.map(|silence| silence.name.clone()).collect();
    over.into_iter().for_each(|key| draft.delete::<Alert>(key));
    ended.into_iter().for_each(|name| draft.delete::<Silence>(name));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        alert::{Severity, Signal},
        principal::Principal,
    };

    #[test]
    fn resolved_alerts_are_evicted_for_new_ones() {
        const MOST: u64 = limit::ALERTS_OF_RULE_MAX as u64;
        let rule = Rule {
            name: Name::default_project(),
            signal: Signal::DiskUsedPercent,
            test: Test::Above(80),
            for_ms: 0,
            project: None,
            labels: Default::default(),
            severity: Severity::Warning,
            summary: String::new(),
            revision: Revision::ZERO,
        };
        let over = |node: u64, told: Told| Alert {
            rule: rule.name.clone(),
            of: Subject::Node(node),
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
            told,
            notice: None,
            untold_until_ms: 0,
            revision: Revision::ZERO,
        };
        // Alert 1 stays because its resolution has not been sent yet, and alert 2 because its condition holds again.
        for (protocol_version, new, left) in [
            (5, MOST + 1, 2),
            (5, 2, limit::ALERTS_OF_RULE_MAX),
            (4, MOST + 1, limit::ALERTS_OF_RULE_MAX),
        ] {
            let state = State { protocol_version, ..State::default() };
            let mut draft = Draft::new(state, Principal::Founder, 0);
            draft.put(over(1, Told::Firing));
            (2..=MOST).for_each(|node| draft.put(over(node, Told::Nothing)));
            let holds = [2, new].map(|node| (Subject::Node(node), None)).into();
            let found = make_room(&mut draft, &rule, &holds);
            assert_eq!(found, left, "protocol {protocol_version}, node {new}");
            assert_eq!(draft.state().alerts_of(&rule.name).count(), left);
        }
    }
}
