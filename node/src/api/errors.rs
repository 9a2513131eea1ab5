//! Converts errors to gRPC statuses, with a code, a message, a stable reason and the invalid fields.

use domain::{
    event::Compacted,
    rejected::{Category, Reason, Rejected},
};
use raft_store::{ProposeError, ReadError};
use std::collections::HashMap;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

/// `ErrorInfo.domain` of all reasons.
pub(super) const DOMAIN: &str = "novacron";

/// The delay for clients that repeat a request instead of waiting for the operation that blocks it.
const BUSY_RETRY_DELAY: std::time::Duration = std::time::Duration::from_secs(1);

pub(super) fn status(code: Code, message: &str, reason: &str) -> Status {
    with_details(code, message, reason, ErrorDetails::new())
}

fn with_details(code: Code, message: &str, reason: &str, mut details: ErrorDetails) -> Status {
    if details.error_info().is_none() {
        details.set_error_info(reason, DOMAIN, HashMap::new());
    }
    Status::with_error_details(code, message.to_owned(), details)
}

/// Converts a rejection by the state machine to a status.
#[must_use]
pub fn rejected(rejected: Rejected) -> Status {
    let code = match (rejected.reason, rejected.reason.category()) {
        (Reason::Unauthenticated, _) => Code::Unauthenticated,
        (_, Category::Invalid) => Code::InvalidArgument,
        (_, Category::NotFound) => Code::NotFound,
        (_, Category::Exists) => Code::AlreadyExists,
        (_, Category::Conflict) => Code::Aborted,
        (_, Category::Precondition) => Code::FailedPrecondition,
        (_, Category::Exhausted) => Code::ResourceExhausted,
        (_, Category::Denied) => Code::PermissionDenied,
        (_, Category::Bug) => Code::Internal,
    };
    let mut details = ErrorDetails::new();
    for violation in &rejected.violations {
        details.add_bad_request_violation(&violation.field, &violation.message);
    }

    let mut metadata = HashMap::new();
    if let Some(operation) = rejected.operation {
        metadata.insert("operation".to_owned(), operation.to_string());
    }
    if rejected.is_background {
        metadata.insert("background".to_owned(), "true".to_owned());
    }
    if !metadata.is_empty() {
        details.set_error_info(rejected.reason.code(), DOMAIN, metadata);
        details.set_retry_info(Some(BUSY_RETRY_DELAY));
    }
    with_details(code, &rejected.message, rejected.reason.code(), details)
}

/// A wrapper that `?` converts to either `Rejected` or `Status`. Command builders return the first and gRPC handlers
/// the second, so helpers that both use return this.
#[derive(Debug)]
pub(super) struct Refused(Rejected);

impl From<Rejected> for Refused {
    fn from(rejected: Rejected) -> Refused {
        Refused(rejected)
    }
}

impl From<Refused> for Rejected {
    fn from(Refused(rejected): Refused) -> Rejected {
        rejected
    }
}

impl From<Refused> for Status {
    fn from(refused: Refused) -> Status {
        rejected(refused.0)
    }
}

/// Converts the error of a failed proposal to a status.
pub(crate) fn propose_failed(error: ProposeError) -> Status {
    match error {
        ProposeError::Rejected(rejection) => rejected(rejection),
        ProposeError::Unavailable(_) => {
            status(Code::Unavailable, &error.to_string(), "NO_DECISION")
        }
        ProposeError::Unknown(_) => {
            status(Code::DeadlineExceeded, &error.to_string(), "OUTCOME_UNKNOWN")
        }
    }
}

pub(super) fn has_reason(status: &Status, reason: Reason) -> bool {
    reason_of(status).is_some_and(|found| found == reason.code())
}

pub(super) fn reason_of(status: &Status) -> Option<String> {
    status.get_details_error_info().map(|info| info.reason)
}

/// The error for a read that could not be served.
pub(crate) fn read_failed(error: ReadError) -> Status {
    match error {
        ReadError::Unavailable(_) => status(Code::Unavailable, &error.to_string(), "NOT_FRESH"),
        ReadError::OtherEpoch(_) => status(Code::OutOfRange, &error.to_string(), "OTHER_HISTORY"),
    }
}

/// The error for a watch whose revision is older than the kept events.
pub(crate) fn compacted(error: Compacted) -> Status {
    status(Code::OutOfRange, &error.to_string(), "COMPACTED")
}

/// The error for a missing or invalid credential.
pub(crate) fn unauthenticated(message: &str) -> Status {
    status(Code::Unauthenticated, message, Reason::Unauthenticated.code())
}

/// The error for a caller without the needed role.
pub(crate) fn denied(message: &str) -> Status {
    status(Code::PermissionDenied, message, Reason::PermissionDenied.code())
}

/// The error for an exceeded rate limit. The first argument names the limit, such as "from this address".
pub(crate) fn rate_limited(limit: &str, wait: std::time::Duration) -> Status {
    let mut details = ErrorDetails::new();
    details.set_retry_info(Some(wait));
    let message = format!("too many requests {limit}; try again in {wait:?}");
    with_details(Code::ResourceExhausted, &message, "RATE_LIMITED", details)
}
