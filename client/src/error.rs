//! The client's errors.

use std::{collections::BTreeMap, error::Error as _};

use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An option cannot be used.
    #[error("{0}")]
    InvalidOption(String),
    /// The cluster refused.
    #[error("{}", one_line(.0.message()))]
    Refused(Box<Status>),
    /// No node answered; a change may or may not have been made. Repeating it with the same request
    /// id is safe.
    #[error("{}: {}", heading(.0), one_line(.0.message()))]
    Unreachable(Box<Status>),
    /// The operation did not end in time; it continues.
    #[error("operation {0} has not finished yet; it keeps running")]
    Timeout(String),
}

/// A message may quote another user's text, whose control characters a terminal would obey.
fn one_line(message: &str) -> String {
    message.replace(['\n', '\t'], " ").replace(char::is_control, "\u{fffd}")
}

/// The prefix of rustls' errors about a server's certificate.
const CERTIFICATE_ERROR: &str = "invalid peer certificate";

fn heading(status: &Status) -> &'static str {
    match certificate_remedy(status) {
        Some(_) => "a node answered, but its certificate is not trusted",
        None => "no node answered",
    }
}

fn certificate_remedy(status: &Status) -> Option<&'static str> {
    // Details come from a node that was trusted.
    let (_, cause) =
        status.message().split_once(CERTIFICATE_ERROR).filter(|_| status.details().is_empty())?;
    Some(if cause.starts_with(": certificate not valid yet") {
        "the certificate is not valid yet: compare this machine's clock with the node's"
    } else if cause.starts_with(": certificate expired") {
        "the certificate has expired: check this machine's clock, then run `novacron doctor` on the node"
    } else {
        "the cluster at this address has another certificate authority or name than your access file, as after a \
         restore or a new `novacron init`: ask an admin for a new access file"
    })
}

impl Error {
    /// Builds the refusal that a client knows the cluster would give.
    #[must_use]
    pub fn refused(code: Code, reason: &str, message: String) -> Error {
        let details =
            ErrorDetails::with_error_info(reason, "novacron", std::collections::HashMap::new());
        Error::Refused(Box::new(Status::with_error_details(code, message, details)))
    }

    /// Returns what to do if the call failed because a node's certificate is not trusted.
    #[must_use]
    pub fn certificate_remedy(&self) -> Option<&'static str> {
        let Error::Unreachable(status) = self else { return None };
        certificate_remedy(status)
    }

    /// The stable reason, `UPPER_SNAKE_CASE`; empty when there is none.
    #[must_use]
    pub fn reason(&self) -> String {
        match self {
            Error::Refused(status) | Error::Unreachable(status) => {
                status.get_details_error_info().map(|info| info.reason).unwrap_or_default()
            }
            Error::InvalidOption(_) | Error::Timeout(_) => String::new(),
        }
    }

    /// The operation after whose end the same request may succeed.
    #[must_use]
    pub fn blocking_operation(&self) -> Option<String> {
        let Error::Refused(status) = self else { return None };
        status.get_details_error_info()?.metadata.remove("operation")
    }

    /// Whether the request was refused because of background work that ends by itself, such as a policy's backup.
    #[must_use]
    pub fn is_background(&self) -> bool {
        matches!(self, Error::Refused(status) if is_background(status))
    }

    /// Every invalid field, with its problem.
    #[must_use]
    pub fn violations(&self) -> Vec<(String, String)> {
        let Error::Refused(status) = self else { return Vec::new() };
        let request = status.get_details_bad_request();
        let fields = request.map(|request| request.field_violations).unwrap_or_default();
        fields.into_iter().map(|field| (field.field, one_line(&field.description))).collect()
    }

    /// The status code, if a node answered.
    #[must_use]
    pub fn code(&self) -> Option<Code> {
        match self {
            Error::Refused(status) => Some(status.code()),
            Error::InvalidOption(_) | Error::Unreachable(_) | Error::Timeout(_) => None,
        }
    }
}

pub(crate) fn is_background(status: &Status) -> bool {
    status.get_details_error_info().is_some_and(|info| info.metadata.contains_key("background"))
}

/// Whether a retry, on this node or another, may succeed.
pub(crate) fn is_retryable(status: &Status) -> bool {
    // A status sent by a node has no source. A transport error has one, and may have any code: a node that shuts down
    // gracefully resets its calls as INTERNAL.
    status.source().is_some()
        || matches!(status.code(), Code::Unavailable | Code::Cancelled | Code::DeadlineExceeded)
}

/// Builds [`Error::Unreachable`] from the error of each node, keyed by address.
pub(crate) fn all_unreachable(errors: BTreeMap<String, Status>) -> Error {
    /// Most nodes that the message lists.
    const LISTED_MAX: usize = 5;
    let mut parts: Vec<String> = errors
        .iter()
        .take(LISTED_MAX)
        .map(|(node, it)| format!("{node}: {}", message(it)))
        .collect();
    if errors.len() > LISTED_MAX {
        parts.push(format!("and {} more", errors.len() - LISTED_MAX));
    }
    // Prefer a status sent by a node to a transport error: it has details.
    let best = errors.into_values().max_by_key(|status| !status.details().is_empty());
    let best = best.unwrap_or_else(|| Status::unavailable(""));
    let details = best.details().to_vec().into();
    Error::Unreachable(Box::new(Status::with_details(best.code(), parts.join("; "), details)))
}

/// Returns a node's message, or the root cause of a transport error.
pub(crate) fn message(status: &Status) -> String {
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
    fn untrusted_certificate_is_not_reported_as_no_answer() {
        for (cause, remedy) in [
            ("invalid peer certificate: BadSignature", Some("new access file")),
            ("invalid peer certificate: UnknownIssuer", Some("new access file")),
            ("invalid peer certificate: certificate expired: verification time", Some("expired")),
            ("invalid peer certificate: certificate not valid yet: verification", Some("clock")),
            ("Connection refused", None),
        ] {
            let errors = [("n1:7400".to_owned(), Status::unavailable(cause))];
            let error = all_unreachable(errors.into());
            assert_eq!(error.to_string().starts_with("no node answered"), remedy.is_none());
            let found = error.certificate_remedy().unwrap_or_default();
            assert!(
                remedy.map_or(found.is_empty(), |part| found.contains(part)),
                "{cause}: {found}"
            );
        }
    }

    #[test]
    fn transport_errors_are_retried_and_refusals_are_not() {
        for code in (1..17).map(Code::from) {
            let status = Status::new(code, "sent by a node");
            let again =
                matches!(code, Code::Unavailable | Code::Cancelled | Code::DeadlineExceeded);
            assert_eq!(is_retryable(&status), again, "{code:?}");
        }
        for reason in (0..14).map(h2::Reason::from) {
            let broken = Status::from_error(Box::new(h2::Error::from(reason)));
            assert!(is_retryable(&broken), "{broken:?}");
        }
    }
}
