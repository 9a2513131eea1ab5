//! The client's errors.

use std::{collections::BTreeMap, error::Error as _};

use tonic::{Code, Status};
use tonic_types::StatusExt;

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An option cannot be used.
    #[error("{0}")]
    Options(String),
    /// The cluster refused.
    #[error("{}", .0.message())]
    Refused(Box<Status>),
    /// No node answered; a change may or may not have been made. Repeating it with the same request
    /// id is safe.
    #[error("no node answered: {}", .0.message())]
    Unreachable(Box<Status>),
    /// The operation did not end in time; it continues.
    #[error("operation {0} has not finished yet; it keeps running")]
    Timeout(String),
}

impl Error {
    /// The stable reason, `UPPER_SNAKE_CASE`; empty when there is none.
    #[must_use]
    pub fn reason(&self) -> String {
        match self {
            Error::Refused(status) | Error::Unreachable(status) => {
                status.get_details_error_info().map(|info| info.reason).unwrap_or_default()
            }
            Error::Options(_) | Error::Timeout(_) => String::new(),
        }
    }

    /// Every invalid field, with its problem.
    #[must_use]
    pub fn violations(&self) -> Vec<(String, String)> {
        let Error::Refused(status) = self else { return Vec::new() };
        let request = status.get_details_bad_request();
        let fields = request.map(|request| request.field_violations).unwrap_or_default();
        fields.into_iter().map(|field| (field.field, field.description)).collect()
    }

    /// The status code, if a node answered.
    #[must_use]
    pub fn code(&self) -> Option<Code> {
        match self {
            Error::Refused(status) => Some(status.code()),
            Error::Options(_) | Error::Unreachable(_) | Error::Timeout(_) => None,
        }
    }
}

/// Whether a retry, on this node or another, may succeed.
pub(crate) fn is_worth_another_try(status: &Status) -> bool {
    // A status sent by a node has no source. A transport error has one, and may have any code: a node that shuts down
    // gracefully resets its calls as INTERNAL.
    status.source().is_some()
        || matches!(status.code(), Code::Unavailable | Code::Cancelled | Code::DeadlineExceeded)
}

/// Builds [`Error::Unreachable`] from the error of each node, keyed by address.
pub(crate) fn unanswered(said: BTreeMap<String, Status>) -> Error {
    /// Most nodes that the message lists.
    const TOLD_MAX: usize = 5;
    let mut words: Vec<String> =
        said.iter().take(TOLD_MAX).map(|(node, it)| format!("{node}: {}", words(it))).collect();
    if said.len() > TOLD_MAX {
        words.push(format!("and {} more", said.len() - TOLD_MAX));
    }
    // Prefer a status sent by a node to a transport error: it has details.
    let spoken = said.into_values().max_by_key(|status| !status.details().is_empty());
    let spoken = spoken.unwrap_or_else(|| Status::unavailable(""));
    let details = spoken.details().to_vec().into();
    Error::Unreachable(Box::new(Status::with_details(spoken.code(), words.join("; "), details)))
}

/// Returns a node's message, or the root cause of a transport error.
pub(crate) fn words(status: &Status) -> String {
    let mut cause = status.source();
    while let Some(deeper) = cause.and_then(|error| error.source()) {
        cause = Some(deeper);
    }
    cause.map_or_else(|| status.message().to_owned(), ToString::to_string)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transport_errors_are_retried_and_refusals_are_not() {
        for code in (1..17).map(Code::from) {
            let said = Status::new(code, "sent by a node");
            let again =
                matches!(code, Code::Unavailable | Code::Cancelled | Code::DeadlineExceeded);
            assert_eq!(is_worth_another_try(&said), again, "{code:?}");
        }
        for reason in (0..14).map(h2::Reason::from) {
            let broken = Status::from_error(Box::new(h2::Error::from(reason)));
            assert!(is_worth_another_try(&broken), "{broken:?}");
        }
    }
}
