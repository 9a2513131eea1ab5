//! Alerts, alert rules and silences.

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use client::v1::{self, alerts_client::AlertsClient};
use domain::alert::Signal;
use proto::convert::WHOLE_CLUSTER;
use serde_json::Value;

use crate::{
    Session, all_pages, call, change,
    command::compute::vm::Project,
    existing,
    exit::Exit,
    output::{Column, Format, at, column, labels, number, wide},
    spec::{replace_selector, set},
    when,
};

/// Alerts; without a verb they are listed.
#[derive(Args, Clone, Debug)]
pub struct Alerts {
    #[command(subcommand)]
    verb: Option<AlertVerb>,
}

/// Subcommands for alerts.
#[derive(Clone, Debug, Subcommand)]
pub enum AlertVerb {
    /// List alerts: firing, pending, and resolved within the last hour.
    ///
    /// The table leaves out resolved ones, unless you give a filter or `-o wide`.
    List {
        /// A filter, such as `state=firing` or `severity=critical`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
    },
    /// Acknowledge an alert.
    Ack {
        /// The rule of the alert.
        rule: String,
        /// The name of the VM, host or node that it is about.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Send a test alert to the receivers, and show whether they accept it.
    Test {
        /// The name of a receiver. Default: all.
        receiver: Option<String>,
    },
}

/// Subcommands for alert rules.
#[derive(Clone, Debug, Subcommand)]
pub enum RuleVerb {
    /// Create a rule, or change the given options of an existing one.
    #[command(
        after_help = "Examples:\n  novacron alert-rule set db-down vm-running --below 1 --for 30s -l role=db --severity critical --summary \"a database does not run\"\n  novacron alert-rule set no-db vm-running --absent -l role=db\n  novacron alert-rule set disk-fills disk-used-percent --rises 10 --within 1h"
    )]
    Set(Box<Rule>),
    /// Show one rule.
    Get {
        /// The name of the rule.
        name: String,
    },
    /// List rules.
    List,
    /// Delete a rule and resolve its alerts.
    Delete {
        /// The name of the rule.
        name: String,
    },
}

/// Subcommands for silences.
#[derive(Clone, Debug, Subcommand)]
pub enum SilenceVerb {
    /// Mute the notifications of certain alerts for a while. An existing silence keeps the filters that are not given.
    #[command(
        after_help = "Example:\n  novacron silence set rack-b --rule host-lost --of h7 --hours 4 --reason \"new memory\""
    )]
    Set(Silence),
    /// List active silences.
    List,
    /// End a silence now.
    Delete {
        /// The name of the silence.
        name: String,
    },
}

/// A rule: a signal, and the condition that raises an alert.
#[derive(Args, Clone, Debug)]
pub struct Rule {
    /// The name of the rule.
    name: String,
    #[arg(help = signals())]
    signal: String,
    #[command(flatten)]
    test: Condition,
    /// The period for --rises: seconds, or with a unit as in 10m. Default: 1h.
    #[arg(long = "within", value_name = "TIME", value_parser = when::seconds_as_ms)]
    within_ms: Option<u64>,
    /// How long the condition must hold before the alert fires: seconds, or with a unit as in 5m. Default: 0.
    #[arg(long = "for", value_name = "TIME", value_parser = when::seconds_as_ms)]
    for_ms: Option<u64>,
    /// Watch the VMs of this project only; `-` for all. Default: NOVACRON_PROJECT, or all.
    #[arg(short, long, value_name = "NAME")]
    project: Option<String>,
    /// Watch only VMs or hosts with this label; repeat for those that have all of them. `KEY-` removes an old one.
    #[arg(short, long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// The severity of the alert. Default: warning.
    #[arg(long, value_parser = ["info", "warning", "critical"])]
    severity: Option<String>,
    /// The text of the notification, one sentence.
    #[arg(long, value_name = "TEXT")]
    summary: Option<String>,
}

/// Returns the help for a rule's signal, which lists all signals.
fn signals() -> String {
    let [most @ .., last] = Signal::ALL.map(Signal::as_str);
    format!("The signal to watch: {} or {last}", most.join(", "))
}

/// The condition that raises an alert.
#[derive(Args, Clone, Debug)]
#[group(required = true, multiple = false)]
struct Condition {
    /// The signal is above this value.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    above: Option<i64>,
    /// The signal is below this value.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    below: Option<i64>,
    /// Nothing matches, for example because no VM has the label.
    #[arg(long)]
    absent: bool,
    /// The signal rises by this value within --within.
    #[arg(long, value_name = "VALUE")]
    rises: Option<i64>,
}

/// Which alerts are muted, and for how long.
#[derive(Args, Clone, Debug)]
pub struct Silence {
    /// The name of the silence.
    name: String,
    /// Mute the alerts of this rule only.
    #[arg(long, value_name = "NAME")]
    rule: Option<String>,
    /// Mute alerts about VMs of this project only; `-` for all. Default: NOVACRON_PROJECT.
    #[arg(short, long, value_name = "NAME")]
    project: Option<String>,
    /// Mute alerts about this VM, host or node only.
    #[arg(long, value_name = "NAME")]
    of: Option<String>,
    /// Mute all alerts.
    #[arg(long, conflicts_with_all = ["rule", "project", "of"])]
    all: bool,
    /// How long the silence lasts: seconds, or with a unit as in 30m.
    #[arg(long = "for", value_name = "TIME", value_parser = when::seconds, conflicts_with = "hours")]
    seconds: Option<u32>,
    /// The same in hours.
    #[arg(long, value_name = "HOURS", default_value_t = 1)]
    hours: u32,
    /// The reason, for your colleagues.
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

const ALERTS: &[Column] = &[
    column("RULE", |row| at(row, "rule")),
    column("OF", |row| format!("{} {}", at(row, "of"), at(row, "name"))).titled("OBJECT"),
    column("STATE", |row| at(row, "state")),
    column("SEVERITY", |row| at(row, "severity")),
    column("SINCE", |row| at(row, "beganAt")),
    column("VALUE", |row| at(row, "value")),
    column("KNOWN BY", |row| at(row, "acknowledgedBy")).titled("ACKNOWLEDGED BY"),
    column("SUMMARY", |row| at(row, "summary")),
    wide("PROJECT", |row| at(row, "project")),
    wide("FIRED", |row| at(row, "firedAt")),
    wide("RESOLVED", |row| at(row, "resolvedAt")),
    wide("TOLD", |row| at(row, "told")),
    wide("SILENCE", |row| at(row, "silence")),
];

const RULES: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("SIGNAL", |row| at(row, "signal")),
    column("TEST", test),
    column("FOR", |row| seconds(row, "forMs")),
    column("SEVERITY", |row| at(row, "severity")),
    column("SUMMARY", |row| at(row, "summary")),
    wide("PROJECT", |row| at(row, "project")),
    wide("LABELS", labels),
];

const SILENCES: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("RULE", |row| at(row, "rule")),
    column("OF", |row| at(row, "of")).titled("OBJECT"),
    column("UNTIL", |row| at(row, "until")),
    column("BY", |row| at(row, "author")),
    column("REASON", |row| at(row, "reason")),
    wide("PROJECT", |row| at(row, "project")),
];

fn test(row: &Value) -> String {
    let value = number(row, "value");
    match at(row, "test").as_str() {
        "rises" => format!("rises by {value} in {}", seconds(row, "withinMs")),
        "absent" => "absent".to_owned(),
        test => format!("{test} {value}"),
    }
}

fn seconds(row: &Value, field: &str) -> String {
    let ms: u64 = at(row, field).parse().unwrap_or(0);
    format!("{} s", ms / 1_000)
}

pub(crate) async fn run(session: &Session, alerts: Alerts) -> Result<()> {
    match alerts.verb.unwrap_or(AlertVerb::List { selector: String::new() }) {
        AlertVerb::List { selector } => {
            let shows_all = !selector.is_empty() || session.output.format != Format::Table;
            let page = Some(v1::Page { filter: selector, ..Default::default() });
            let request = v1::ListAlertsRequest { page, freshness: None };
            let (mut rows, _) = all_pages!(session, AlertsClient, list_alerts, request, alerts);
            rows.retain(|alert| shows_all || alert.state != "resolved");
            session.output.rows(&rows, ALERTS)
        }
        AlertVerb::Test { receiver } => super::receiver::test(session, receiver).await,
        AlertVerb::Ack { rule, name, project } => {
            let what = format!("alert {rule} of {name} acknowledged");
            let project = project.resolve(session);
            let request = v1::AcknowledgeAlertRequest { mutation: None, rule, name, project };
            let outcome = change!(session, AlertsClient, acknowledge_alert, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

pub(crate) async fn run_rule(session: &Session, verb: RuleVerb) -> Result<()> {
    match verb {
        RuleVerb::Set(rule) => {
            let what = format!("alert rule {} set", rule.name);
            session.ensure_in_chosen_project("alert-rule", &rule.name).await?;
            session.track("alert-rule", &[("name", &rule.name)]).await;
            let old = existing(get_rule(session, rule.name.clone()).await)?;
            let request = rule.request(old)?;
            let outcome = change!(session, AlertsClient, set_alert_rule, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        RuleVerb::Get { name } => session.output.row(&get_rule(session, name).await?, RULES),
        RuleVerb::List => {
            let request = v1::ListAlertRulesRequest::default();
            let (rows, _) =
                all_pages!(session, AlertsClient, list_alert_rules, request, alert_rules);
            session.output.rows(&rows, RULES)
        }
        RuleVerb::Delete { name } => {
            session.ensure_in_chosen_project("alert-rule", &name).await?;
            let what = format!("alert rule {name} deleted");
            let request = v1::DeleteAlertRuleRequest { mutation: None, alert_rule: name };
            let outcome = change!(session, AlertsClient, delete_alert_rule, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

pub(crate) async fn run_silence(session: &Session, verb: SilenceVerb) -> Result<()> {
    match verb {
        SilenceVerb::Set(silence) => {
            let what = format!("silence {} set", silence.name);
            session.ensure_in_chosen_project("silence", &silence.name).await?;
            session.track("silence", &[("name", &silence.name)]).await;
            let request = v1::GetSilenceRequest { silence: silence.name.clone(), freshness: None };
            let old = existing(call!(session, AlertsClient, get_silence, request).await)?;
            let request = silence.request(old)?;
            let outcome = change!(session, AlertsClient, set_silence, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        SilenceVerb::List => {
            let request = v1::ListSilencesRequest::default();
            let (rows, _) = all_pages!(session, AlertsClient, list_silences, request, silences);
            session.output.rows(&rows, SILENCES)
        }
        SilenceVerb::Delete { name } => {
            session.ensure_in_chosen_project("silence", &name).await?;
            let what = format!("silence {name} deleted");
            let request = v1::DeleteSilenceRequest { mutation: None, silence: name };
            let outcome = change!(session, AlertsClient, delete_silence, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

async fn get_rule(session: &Session, name: String) -> Result<v1::AlertRule, client::Error> {
    let request = v1::GetAlertRuleRequest { alert_rule: name, freshness: None };
    call!(session, AlertsClient, get_alert_rule, request).await
}

impl Rule {
    fn request(self, old: Option<v1::AlertRule>) -> Result<v1::SetAlertRuleRequest> {
        let Condition { above, below, absent: _, rises } = self.test;
        if self.within_ms.is_some() && rises.is_none() {
            let text = "--within is the period of --rises; for the time that a condition must hold, use --for";
            return Err(Exit::Usage(text.to_owned()).into());
        }

        let (test, value) = match (above, below, rises) {
            (Some(value), ..) => ("above", value),
            (_, Some(value), _) => ("below", value),
            (.., Some(value)) => ("rises", value),
            (None, None, None) => ("absent", 0),
        };
        let old = old.unwrap_or_else(|| v1::AlertRule {
            project: Session::project_of_new(),
            severity: "warning".to_owned(),
            ..Default::default()
        });
        let within_ms = self.within_ms.or((old.within_ms > 0).then_some(old.within_ms));
        let mut rule = v1::AlertRule {
            signal: self.signal,
            test: test.to_owned(),
            value,
            within_ms: if test == "rises" { within_ms.unwrap_or(3_600_000) } else { 0 },
            ..old
        };

        set(&mut rule.for_ms, self.for_ms);
        set(&mut rule.project, self.project);
        set(&mut rule.severity, self.severity);
        set(&mut rule.summary, self.summary);
        replace_selector(&self.labels, &mut rule.labels)?;
        Ok(v1::SetAlertRuleRequest {
            alert_rule: self.name,
            etag: rule.etag,
            rule: Some(rule),
            ..Default::default()
        })
    }
}

impl Silence {
    fn request(self, old: Option<v1::Silence>) -> Result<v1::SetSilenceRequest> {
        let seconds = self.seconds.map_or(i64::from(self.hours) * 3_600, i64::from);
        let until = jiff::Timestamp::now().checked_add(jiff::SignedDuration::from_secs(seconds));
        let until = until.context("--hours is too large")?;

        let mut what = if self.all {
            v1::Silence { project: WHOLE_CLUSTER.to_owned(), ..Default::default() }
        } else {
            old.unwrap_or_else(|| v1::Silence {
                project: Session::project_of_new(),
                ..Default::default()
            })
        };
        set(&mut what.rule, self.rule);
        set(&mut what.project, self.project);
        set(&mut what.of, self.of);

        let what = v1::Silence { until: until.to_string(), reason: self.reason, ..what };
        Ok(v1::SetSilenceRequest { silence: self.name, what: Some(what), ..Default::default() })
    }
}
