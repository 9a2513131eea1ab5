//! Alerts, their rules, and silences.

use domain::{
    Revision, State,
    alert::{Alert, AlertCommand, Rule, RuleCondition, Severity, Signal, Silence},
    name::Name,
    principal::Principal,
    rejected::Rejected,
    table::{Resource, RowId},
};

use super::{format_time, invalid, name, optional_name};
use crate::v1;

/// A rule as the API shows it.
#[must_use]
pub fn rule(rule: &Rule) -> v1::AlertRule {
    let (test, value, within_ms) = match rule.condition {
        RuleCondition::Above(value) => ("above", value, 0),
        RuleCondition::Below(value) => ("below", value, 0),
        RuleCondition::Absent => ("absent", 0, 0),
        RuleCondition::Rises { by, within_ms } => ("rises", by, within_ms),
    };
    v1::AlertRule {
        name: rule.name.to_string(),
        signal: rule.signal.as_str().to_owned(),
        test: test.to_owned(),
        value,
        within_ms,
        for_ms: rule.for_ms,
        project: name_or_empty(rule.project.as_ref()),
        labels: rule
            .labels
            .iter()
            .map(|(label, value)| (label.to_string(), value.clone()))
            .collect(),
        severity: rule.severity.as_str().to_owned(),
        summary: rule.summary.clone(),
        etag: rule.revision.as_u64(),
    }
}

/// An alert as the API shows it at this wall time.
#[must_use]
pub fn alert(state: &State, alert: &Alert, wall_ms: u64) -> v1::Alert {
    // The VM may have been renamed since the alert began.
    let vm =
        if let domain::alert::Subject::Vm(id) = alert.subject { state.vms.get(&id) } else { None };
    let vm = vm.filter(|vm| alert.project.as_ref() == Some(&vm.project));

    v1::Alert {
        rule: alert.rule.to_string(),
        of: alert.subject.kind().to_owned(),
        name: vm.map_or_else(|| alert.name.clone(), |vm| vm.name.to_string()),
        project: name_or_empty(alert.project.as_ref()),
        state: alert.state.as_str().to_owned(),
        severity: alert.severity.as_str().to_owned(),
        value: alert.value,
        summary: state.alert_summary(alert),
        began_at: format_time(alert.began_wall_ms),
        fired_at: format_time(alert.fired_wall_ms),
        resolved_at: format_time(alert.resolved_wall_ms),
        acknowledged_by: alert
            .acknowledged
            .as_ref()
            .map(|it| author(state, it))
            .unwrap_or_default(),
        told: alert.notified.as_str().to_owned(),
        notice: alert.notification.map(|operation| operation.to_string()).unwrap_or_default(),
        silence: name_or_empty(state.silence_of(alert, wall_ms).map(|silence| &silence.name)),
        etag: alert.revision.as_u64(),
        id: alert.key().text(),
    }
}

/// A silence as the API shows it.
#[must_use]
pub fn silence(state: &State, silence: &Silence) -> v1::Silence {
    v1::Silence {
        name: silence.name.to_string(),
        rule: name_or_empty(silence.rule.as_ref()),
        project: name_or_empty(silence.project.as_ref()),
        of: name_or_empty(silence.subject.as_ref()),
        until: format_time(silence.until_wall_ms),
        reason: silence.reason.clone(),
        author: author(state, &silence.author),
        etag: silence.revision.as_u64(),
    }
}

fn name_or_empty(name: Option<&Name>) -> String {
    name.map(ToString::to_string).unwrap_or_default()
}

/// A principal's display name. A credential that no longer exists is shown by its id.
fn author(state: &State, principal: &Principal) -> String {
    match principal {
        Principal::Credential(id) => {
            let known = state.credentials.get(id);
            known.map_or_else(|| id.to_string(), |credential| credential.name.to_string())
        }
        Principal::Node(id) => format!("node {id}"),
        Principal::Joiner | Principal::Founder => "nobody".to_owned(),
    }
}

/// Builds the command that sets a rule. Its handler checks the numeric ranges.
///
/// # Errors
/// If a name, a label, the signal, the test or the severity is invalid.
pub fn read_rule(name_text: &str, rule: v1::AlertRule) -> Result<AlertCommand, Rejected> {
    let signal = Signal::ALL.into_iter().find(|signal| signal.as_str() == rule.signal);
    let signal = signal.ok_or_else(|| {
        let all: Vec<&str> = Signal::ALL.iter().map(|signal| signal.as_str()).collect();
        invalid("rule.signal", format!("is not a signal; use one of {}", all.join(", ")))
    })?;
    let condition = match rule.test.as_str() {
        "above" => RuleCondition::Above(rule.value),
        "below" => RuleCondition::Below(rule.value),
        "absent" => RuleCondition::Absent,
        "rises" => RuleCondition::Rises { by: rule.value, within_ms: rule.within_ms },
        _ => return Err(invalid("rule.test", "use above, below, absent or rises")),
    };
    let severity = match rule.severity.as_str() {
        "" => Severity::Warning,
        severity_text => Severity::ALL
            .into_iter()
            .find(|severity| severity.as_str() == severity_text)
            .ok_or_else(|| invalid("rule.severity", "use info, warning or critical"))?,
    };
    let labels = super::labels("rule.labels", rule.labels)?;
    Ok(AlertCommand::SetRule(Box::new(Rule {
        name: name("alert_rule", name_text)?,
        signal,
        condition,
        for_ms: rule.for_ms,
        project: super::optional_project("rule.project", &rule.project)?,
        labels,
        severity,
        summary: rule.summary,
        revision: Revision::ZERO,
    })))
}

/// Builds the command that sets a silence.
///
/// # Errors
/// If a name or the end time is invalid.
pub fn read_silence(name_text: &str, silence: v1::Silence) -> Result<AlertCommand, Rejected> {
    let until = silence.until.parse::<jiff::Timestamp>();
    let until =
        until.map_err(|_| invalid("what.until", "use a time such as 2026-01-31T18:00:00Z"))?;
    Ok(AlertCommand::SetSilence(Box::new(Silence {
        name: name("silence", name_text)?,
        rule: optional_name("what.rule", &silence.rule)?,
        project: super::optional_project("what.project", &silence.project)?,
        subject: optional_name("what.of", &silence.of)?,
        until_wall_ms: u64::try_from(until.as_millisecond()).unwrap_or(0),
        reason: silence.reason,
        author: Principal::Founder,
        revision: Revision::ZERO,
    })))
}
