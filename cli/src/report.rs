//! Output for scripts. With `-o json`, the results of changes and errors are objects.

use anyhow::{Error, Result};
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    Session,
    exit::{Exit, exit_code},
    output::{Format, Output},
};

impl Output {
    /// Prints a line about a list to standard error.
    pub(crate) fn remark(&self, text: &str) {
        match &self.collector {
            Some(collector) => collector.listing().remarks.push(text.to_owned()),
            None => eprintln!("{text}"),
        }
    }

    /// Whether the format shows whole specs, with their secrets. The audit trail records each read of those.
    pub(crate) fn shows_secrets(&self) -> bool {
        self.is_structured() || self.format == Format::Manifest
    }

    /// Whether the format is meant for programs.
    pub(crate) fn is_structured(&self) -> bool {
        matches!(self.format, Format::Json | Format::Ndjson | Format::Yaml)
    }
}

impl Session {
    /// Reports a result: as text on standard error or, in structured formats, as an object when the command ends.
    pub(crate) fn report(&self, text: &str, result: impl Serialize) -> Result<()> {
        if self.output.is_structured() {
            let result = serde_json::to_value(result)?;
            self.results().push(result);
        } else if self.output.format != Format::Name {
            eprintln!("{text}");
        }
        Ok(())
    }

    /// Adds a field to the last result in structured formats.
    pub(crate) fn add_to_result(&self, field: &str, value: impl Into<Value>) {
        if let Some(Value::Object(result)) = self.results().last_mut() {
            result.insert(field.to_owned(), value.into());
        }
    }

    /// Prints an explanation on standard error, unless the format is meant for scripts.
    pub(crate) fn hint(&self, text: &str) {
        if self.output.is_table() {
            self.output.remark(text);
        }
    }

    /// Prints the collected results: always a list if the command accepts several objects, else one object.
    pub(crate) fn print_results(&self, takes_many: bool) -> Result<()> {
        let results = std::mem::take(&mut *self.results());
        match results.as_slice() {
            _ if !self.output.is_structured() => Ok(()),
            results if takes_many => self.output.rows(results, &[]),
            results => results.iter().try_for_each(|result| self.output.row(result, &[])),
        }
    }
}

/// Returns an error as JSON. Its fields are stable.
pub(crate) fn error_json(error: &Error) -> Value {
    let refused = error.downcast_ref::<client::Error>();
    let violations = refused.map(client::Error::violations).unwrap_or_default();
    let violations = violations.into_iter();
    let violations = violations
        .map(|(field, description)| json!({ "field": field, "description": description }))
        .collect::<Vec<_>>();
    json!({
        "reason": reason(error, refused),
        "message": format!("{error:#}"),
        "fieldViolations": violations,
        "exitCode": exit_code(error),
    })
}

/// The server's stable reason as the end of a message, such as ` (NAME_TAKEN)`: docs/reference/errors.md explains it. Empty when
/// there is none.
#[must_use]
pub fn reason_in_brackets(error: &Error) -> String {
    match error.downcast_ref::<client::Error>().map(client::Error::reason) {
        Some(reason) if !reason.is_empty() => format!(" ({reason})"),
        Some(_) | None => String::new(),
    }
}

/// Returns the API's reason if there is one, else the CLI's own.
fn reason(error: &Error, refused: Option<&client::Error>) -> String {
    let own = match (error.downcast_ref::<Exit>(), refused) {
        (Some(exit), _) => exit.reason(),
        (None, Some(refused)) if !refused.reason().is_empty() => return refused.reason(),
        (None, Some(client::Error::Unreachable(_))) => "UNREACHABLE",
        (None, Some(client::Error::Timeout(_))) => "TIMEOUT",
        (None, Some(client::Error::Refused(_) | client::Error::InvalidOption(_)) | None) => {
            "FAILED"
        }
    };
    own.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_become_json_with_reason_and_exit_code() {
        let check = |error: Error, reason: &str, message: &str, code: u8| {
            let expected = json!({
                "reason": reason, "message": message, "fieldViolations": [], "exitCode": code,
            });
            assert_eq!(error_json(&error), expected);
        };
        check(
            anyhow::anyhow!("no such file").context("cannot read x"),
            "FAILED",
            "cannot read x: no such file",
            1,
        );
        check(Exit::Stuck("VM web: stuck".to_owned()).into(), "STUCK", "VM web: stuck", 3);
        check(Exit::NotFound("none".to_owned()).into(), "NOT_FOUND", "none", 4);
        check(Exit::Timeout("not yet".to_owned()).into(), "TIMEOUT", "not yet", 7);
        check(Exit::Interrupted("not yet".to_owned()).into(), "INTERRUPTED", "not yet", 130);
        let options = client::Error::InvalidOption("there is no endpoint to ask".to_owned());
        check(options.into(), "FAILED", "there is no endpoint to ask", 1);
    }
}
