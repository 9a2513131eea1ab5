//! Results of diagnostic checks, and how they are printed.

use anyhow::Result;
use client::v1;
use serde::Serialize;

use crate::{
    GlobalOptions,
    output::{Column, Output, at, column},
};

/// The result of a check, from best to worst.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display, strum::EnumString,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum CheckStatus {
    /// The check passed.
    Good,
    /// The check could not run.
    Skipped,
    /// It works, but may fail soon.
    Warning,
    /// It does not work, or a guarantee does not hold.
    Bad,
}

/// The result of one check, with details.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The check's name, such as `disk.sync`.
    pub check: String,
    /// The result.
    pub verdict: CheckStatus,
    /// The observation, for the user.
    pub found: String,
    /// The suggested fix; empty if none is needed.
    pub remedy: String,
}

impl Finding {
    /// Returns a passed check.
    pub fn good(check: impl Into<String>, found: impl Into<String>) -> Finding {
        let (check, found) = (check.into(), found.into());
        Finding { check, verdict: CheckStatus::Good, found, remedy: String::new() }
    }

    /// Returns a check that could not run. `remedy` says how to enable it.
    pub fn skipped(check: &str, found: impl Into<String>, remedy: &str) -> Finding {
        Finding::make(check, CheckStatus::Skipped, found, remedy)
    }

    /// Returns a warning.
    pub fn warning(check: &str, found: impl Into<String>, remedy: impl Into<String>) -> Finding {
        Finding::make(check, CheckStatus::Warning, found, remedy)
    }

    /// Returns a failed check.
    pub fn bad(check: &str, found: impl Into<String>, remedy: impl Into<String>) -> Finding {
        Finding::make(check, CheckStatus::Bad, found, remedy)
    }

    fn make(
        check: &str,
        verdict: CheckStatus,
        found: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Finding {
        let (check, found, remedy) = (check.to_owned(), found.into(), remedy.into());
        Finding { check, verdict, found, remedy }
    }
}

impl From<Finding> for v1::Finding {
    fn from(Finding { check, verdict, found, remedy }: Finding) -> v1::Finding {
        v1::Finding { check, verdict: verdict.to_string(), found, remedy }
    }
}

impl From<v1::Finding> for Finding {
    /// A verdict of a later release is no pass.
    fn from(v1::Finding { check, verdict, found, remedy }: v1::Finding) -> Finding {
        Finding { check, verdict: verdict.parse().unwrap_or(CheckStatus::Bad), found, remedy }
    }
}

const COLUMNS: &[Column] = &[
    column("CHECK", |row| at(row, "check")),
    column("VERDICT", |row| at(row, "verdict")),
    column("FOUND", |row| row["found"].as_str().unwrap_or_default().to_owned()).multiline(),
    column("REMEDY", |row| row["remedy"].as_str().unwrap_or_default().to_owned()).multiline(),
];

/// Prints findings.
///
/// # Errors
/// If any check failed.
pub fn report(findings: &[Finding], common: &GlobalOptions) -> Result<()> {
    print(findings, &common.output)
}

pub(crate) fn print(findings: &[Finding], output: &Output) -> Result<()> {
    output.rows(findings, COLUMNS)?;
    let bad = findings.iter().filter(|finding| finding.verdict == CheckStatus::Bad).count();
    match bad {
        0 => Ok(()),
        1 => anyhow::bail!("1 check failed"),
        bad => anyhow::bail!("{bad} checks failed"),
    }
}
