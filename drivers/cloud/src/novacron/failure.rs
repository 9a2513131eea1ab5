//! Classifies failed calls to another cluster.

use client::Error;
use drivers::{DriverError, ErrorKind};

/// Whether a call reads or changes something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallKind {
    Read,
    Write,
}

/// Error kinds for the API's reasons. All other reasons are `Permanent`.
const ERROR_KINDS: [(&str, ErrorKind); 23] = [
    ("QUOTA_EXCEEDED", ErrorKind::Quota),
    ("HOST_UNFIT", ErrorKind::Capacity),
    ("LIMIT_REACHED", ErrorKind::Capacity),
    ("DISK_FULL", ErrorKind::Capacity),
    ("RATE_LIMITED", ErrorKind::Throttled),
    ("QUEUE_FULL", ErrorKind::Throttled),
    ("UNAUTHENTICATED", ErrorKind::Auth),
    ("PERMISSION_DENIED", ErrorKind::Auth),
    ("NOT_FOUND", ErrorKind::NotFound),
    ("NAME_TAKEN", ErrorKind::Conflict),
    ("REQUEST_ID_REUSED", ErrorKind::Conflict),
    ("ETAG_MISMATCH", ErrorKind::Conflict),
    ("VM_BUSY", ErrorKind::Conflict),
    ("VM_DELETING", ErrorKind::Conflict),
    ("VM_STATE", ErrorKind::Conflict),
    ("NOT_RUNNING", ErrorKind::Conflict),
    ("HOST_UNREACHABLE", ErrorKind::Transient),
    ("HOST_SILENT", ErrorKind::Transient),
    ("NO_DECISION", ErrorKind::Transient),
    ("NOT_FRESH", ErrorKind::Transient),
    ("BUG", ErrorKind::Transient),
    ("OUTCOME_UNKNOWN", ErrorKind::Ambiguous),
    ("REQUEST_TOO_OLD", ErrorKind::Ambiguous),
];

/// The prefix of TLS certificate errors, and the messages that indicate clock skew.
const CERTIFICATE_ERROR: &str = "invalid peer certificate";
const CLOCK_SKEW: [&str; 2] = ["certificate not valid yet", "certificate expired"];

/// Converts a client error into a driver error.
pub(super) fn to_driver_error(error: &Error, call: CallKind) -> DriverError {
    let message = error.to_string();
    let kind = match error {
        Error::InvalidOption(_) => ErrorKind::Permanent,
        Error::Refused(_) => kind_of_reason(&error.reason()),
        Error::Unreachable(_) => kind_without_response(&message, call),
        Error::Timeout(_) => ErrorKind::Ambiguous,
    };
    DriverError::new(kind, format!("the other cluster: {message}{}", remedy(kind, &message)))
}

fn kind_of_reason(reason: &str) -> ErrorKind {
    let known = ERROR_KINDS.iter().find(|(known, _)| *known == reason);
    known.map_or(ErrorKind::Permanent, |(_, kind)| *kind)
}

fn kind_without_response(message: &str, call: CallKind) -> ErrorKind {
    match call {
        // The request was never sent.
        _ if message.contains(CERTIFICATE_ERROR) => ErrorKind::Auth,
        CallKind::Read => ErrorKind::Transient,
        CallKind::Write => ErrorKind::Ambiguous,
    }
}

/// Returns advice for refused credentials.
fn remedy(kind: ErrorKind, message: &str) -> &'static str {
    if kind != ErrorKind::Auth {
        ""
    } else if CLOCK_SKEW.iter().any(|time| message.contains(time)) {
        "; set the clock of this node and those of the other cluster's nodes"
    } else if message.contains(CERTIFICATE_ERROR) {
        "; the access file or the address belongs to another cluster"
    } else {
        "; use an access file that `novacron credential create NAME --role operator --project PROJECT --access-out FILE` \
         has written there"
    }
}

#[cfg(test)]
mod tests {
    use domain::rejected::Reason;

    use super::*;

    #[test]
    fn every_mapped_reason_exists_in_the_api() {
        // Reasons that come from the API layer, not the state machine.
        let api_layer_reasons = [
            "RATE_LIMITED",
            "NOT_RUNNING",
            "HOST_UNREACHABLE",
            "HOST_SILENT",
            "NO_DECISION",
            "NOT_FRESH",
            "OUTCOME_UNKNOWN",
        ];
        for (reason, kind) in ERROR_KINDS {
            let known = Reason::ALL.iter().any(|known| known.code() == reason);
            assert!(known || api_layer_reasons.contains(&reason), "{reason}");
            assert_eq!(kind_of_reason(reason), kind);
        }
        for reason in ["INVALID", "DELETION_PROTECTED", "", "OF_A_LATER_RELEASE"] {
            assert_eq!(kind_of_reason(reason), ErrorKind::Permanent, "{reason}");
        }
    }

    #[test]
    fn lost_response_is_not_treated_as_a_refusal() {
        let check = |message: &str, call: CallKind, expected: ErrorKind, remedy_has: &str| {
            let kind = kind_without_response(message, call);
            assert_eq!(kind, expected, "{message}");
            assert!(remedy(kind, message).contains(remedy_has), "{message}");
        };
        check("a:1: Connection refused", CallKind::Read, ErrorKind::Transient, "");
        check("a:1: Connection refused", CallKind::Write, ErrorKind::Ambiguous, "");
        let early = "a:1: invalid peer certificate: certificate not valid yet: verification time 7";
        check(early, CallKind::Write, ErrorKind::Auth, "clock");
        let other = "a:1: invalid peer certificate: UnknownIssuer";
        check(other, CallKind::Read, ErrorKind::Auth, "another cluster");
    }
}
