//! The lines of a check, on the terminal and in the file of `--report`.

use std::path::Path;

use anyhow::{Context, Result};
use client::v1;
use serde::Serialize;
use serde_json::Value;
use tokio::time::Instant;

use super::redact::Redactor;
use crate::{
    Session,
    output::{Column, at, column, plain, wide},
};

/// A line of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Login,
    Zones,
    Prices,
    Project,
    Image,
    Limits,
    Create,
    Tags,
    UserData,
    Tunnel,
    Kvm,
    Cpu,
    Reboot,
    Stop,
    Start,
    Resize,
    Delete,
    NoOrphan,
}

impl Step {
    const FREE: &[Step] =
        &[Step::Login, Step::Zones, Step::Prices, Step::Project, Step::Image, Step::Limits];
    /// The steps with the VM, in the order in which they run.
    pub(super) const WITH_VM: &[Step] = &[
        Step::Create,
        Step::Tags,
        Step::UserData,
        Step::Tunnel,
        Step::Kvm,
        Step::Cpu,
        Step::Reboot,
        Step::Stop,
        Step::Start,
        Step::Resize,
    ];
    /// The steps that run after a failure too.
    pub(super) const CLEANUP: &[Step] = &[Step::Delete, Step::NoOrphan];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Step::Login => "login",
            Step::Zones => "zones",
            Step::Prices => "prices",
            Step::Project => "project",
            Step::Image => "image",
            Step::Limits => "limits",
            Step::Create => "create",
            Step::Tags => "tags",
            Step::UserData => "user data",
            Step::Tunnel => "tunnel",
            Step::Kvm => "kvm",
            Step::Cpu => "cpu",
            Step::Reboot => "reboot",
            Step::Stop => "stop",
            Step::Start => "start",
            Step::Resize => "resize",
            Step::Delete => "delete",
            Step::NoOrphan => "no orphan",
        }
    }

    /// Whether the step only reads, so that the next one can run after its failure.
    pub(super) const fn only_reads(self) -> bool {
        matches!(self, Step::Tags | Step::UserData | Step::Tunnel | Step::Kvm | Step::Cpu)
    }

    /// Whether a check has the step, with or without `--host`.
    pub(super) const fn applies(self, is_for_host: bool) -> bool {
        is_for_host || !matches!(self, Step::Kvm | Step::Cpu)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Status {
    Passed,
    Failed,
    #[default]
    NotChecked,
}

/// The result of a step.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Observation {
    result: Status,
    /// The file gets it unchanged, so it must name no account, project, machine or address.
    found: String,
    /// The error's stable code, such as `TIMEOUT`.
    #[serde(skip_serializing_if = "String::is_empty")]
    reason: String,
    /// Text from the cloud or the cluster. The file gets it redacted.
    #[serde(skip_serializing_if = "String::is_empty")]
    message: String,
    /// The file lacks it.
    #[serde(skip_serializing_if = "String::is_empty")]
    remedy: String,
}

impl Observation {
    pub(super) fn passed(found: impl Into<String>) -> Observation {
        Observation { result: Status::Passed, found: found.into(), ..Default::default() }
    }

    pub(super) fn failed(found: impl Into<String>) -> Observation {
        Observation { result: Status::Failed, found: found.into(), ..Default::default() }
    }

    pub(super) fn not_checked(found: impl Into<String>) -> Observation {
        Observation { found: found.into(), ..Default::default() }
    }

    pub(super) fn with_reason(self, reason: impl Into<String>) -> Observation {
        Observation { reason: reason.into(), ..self }
    }

    pub(super) fn with_message(self, message: impl Into<String>) -> Observation {
        Observation { message: message.into(), ..self }
    }

    pub(super) fn with_remedy(self, remedy: impl Into<String>) -> Observation {
        Observation { remedy: remedy.into(), ..self }
    }

    pub(super) fn with_error(self, error: &client::Error) -> Observation {
        self.with_reason(error.reason()).with_message(error.to_string())
    }

    pub(super) fn is_failure(&self) -> bool {
        self.result == Status::Failed
    }
}

impl From<client::Error> for Observation {
    fn from(error: client::Error) -> Observation {
        Observation::failed("a call to the cluster failed").with_error(&error)
    }
}

#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    name: &'static str,
    #[serde(flatten)]
    observation: Observation,
    duration_ms: u64,
}

/// The place and the price of the machine that is rented.
#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Summary {
    pub(super) region: String,
    /// The provider's regions that this run does not check.
    pub(super) other_regions: Vec<String>,
    pub(super) machine_types: Vec<String>,
    pub(super) cost_max_micros: u64,
    pub(super) currency: String,
}

#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct Content {
    version: &'static str,
    kind: String,
    started_at: String,
    #[serde(flatten)]
    summary: Option<Summary>,
    checks: Vec<Line>,
}

/// The results so far. Each line is `not checked` until its step has recorded something else.
pub(super) struct Report {
    content: Content,
    redactor: Redactor,
}

const COLUMNS: &[Column] = &[
    column("CHECK", |row| at(row, "name")),
    column("RESULT", |row| at(row, "result").replace('_', " ")),
    column("TIME", |row| format!("{} s", row["durationMs"].as_u64().unwrap_or(0) / 1_000)),
    column("FOUND", found_text),
    column("REMEDY", |row| at(row, "remedy")),
    wide("REASON", |row| at(row, "reason")),
];

fn found_text(row: &Value) -> String {
    match row["message"].as_str() {
        Some(message) => format!("{}: {}", at(row, "found"), plain(message)),
        None => at(row, "found"),
    }
}

impl Report {
    pub(super) fn new(provider: &v1::Provider, is_for_host: bool) -> Report {
        let steps = [Step::FREE, Step::WITH_VM, Step::CLEANUP].concat();
        let lines = steps.into_iter().filter(|step| step.applies(is_for_host)).map(|step| Line {
            name: step.name(),
            observation: Observation::default(),
            duration_ms: 0,
        });

        let content = Content {
            version: env!("CARGO_PKG_VERSION"),
            kind: provider.kind.clone(),
            started_at: format!("{:.0}", jiff::Timestamp::now()),
            summary: None,
            checks: lines.collect(),
        };
        Report { content, redactor: Redactor::of(provider) }
    }

    pub(super) fn set_summary(&mut self, summary: Summary) {
        self.content.summary = Some(summary);
    }

    pub(super) fn record(&mut self, step: Step, started: Instant, observation: Observation) {
        if let Some(line) = self.content.checks.iter_mut().find(|line| line.name == step.name()) {
            line.observation = observation;
            line.duration_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        }
    }

    /// Says why the steps without a result did not run.
    pub(super) fn skip_rest(&mut self, why: &str) {
        for line in &mut self.content.checks {
            if line.observation.found.is_empty() {
                line.observation = Observation::not_checked(why);
            }
        }
    }

    pub(super) fn failure_count(&self) -> usize {
        self.content.checks.iter().filter(|line| line.observation.is_failure()).count()
    }

    pub(super) fn print(&self, session: &Session) -> Result<()> {
        if session.output.is_structured() {
            return session.output.row(&self.content, &[]);
        }
        session.output.rows(&self.content.checks, COLUMNS)?;

        let others = self.content.summary.as_ref().map(|summary| summary.other_regions.join(", "));
        if let Some(others) = others.filter(|others| !others.is_empty()) {
            session
                .hint(&format!("regions not checked: {}; name one with --region", plain(&others)));
        }
        Ok(())
    }

    /// Writes the file of `--report`, if there is one.
    pub(super) fn write(&self, path: Option<&Path>) -> Result<()> {
        let Some(path) = path else { return Ok(()) };

        let mut content = self.content.clone();
        for Line { observation, .. } in &mut content.checks {
            observation.message = self.redactor.redact(&observation.message);
            observation.remedy.clear();
        }

        let text = serde_json::to_string_pretty(&content)? + "\n";
        std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
    }
}
