//! Classifies HTTP responses and transport failures as driver errors.

use std::{error::Error, fmt, time::Duration};

use domain::limit;
use drivers::{DriverError, ErrorKind};
use http::{HeaderMap, header::RETRY_AFTER};
use serde_json::Value;

use super::clock;

/// Error codes for throttling. AWS sends them with 400 and 503, Google with 403.
const THROTTLING_CODES: [&str; 11] = [
    "BandwidthLimitExceeded",
    "EC2ThrottledException",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestThrottledException",
    "SlowDown",
    "ThrottledException",
    "Throttling",
    "ThrottlingException",
    "TooManyRequestsException",
    "rateLimitExceeded",
];
/// Prefix of AWS's codes for lack of capacity. They come with 500, but are definite refusals.
const CAPACITY_PREFIX: &str = "Insufficient";

/// An HTTP response from a cloud.
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

/// Omits headers and body, which may hold a token.
impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Response({})", self.status)
    }
}

impl Response {
    /// Classifies a refusal by the provider's `code` if that is in `codes`, else by the status. `message` is the
    /// provider's error text. If both are empty, the response did not come from the provider's API. Also used for a
    /// successful response that cannot be parsed.
    pub(crate) fn to_error(
        &self,
        mutates: bool,
        codes: &[(&str, ErrorKind)],
        code: &str,
        message: &str,
    ) -> DriverError {
        let known = codes.iter().find(|(known, _)| *known == code);
        let is_api_error = !code.is_empty() || !message.is_empty();
        let kind = known.map_or_else(|| self.kind(mutates, is_api_error), |(_, kind)| *kind);
        let text = match (code, message) {
            ("", "") if matches!(self.status, 404 | 410) => format!(
                "a proxy in front of the cloud's API returned {}; if that persists, check the provider's endpoint",
                self.status
            ),
            ("", "") => format!("the cloud returned {}", self.status),
            (text, "") | ("", text) => format!("the cloud returned {}: {text}", self.status),
            (code, message) => format!("the cloud returned {code}: {message}"),
        };
        if kind == ErrorKind::Auth {
            return DriverError::new(kind, format!("{text}; {}", self.auth_remedy(&text)));
        }
        DriverError::new(kind, text)
    }

    /// Classifies by status alone. `is_api_error`: the body has the error format of the provider's API.
    fn kind(&self, mutates: bool, is_api_error: bool) -> ErrorKind {
        match self.status {
            401 | 403 => ErrorKind::Auth,
            // A proxy without a route also returns these, so they do not prove that the object is missing.
            404 | 410 if !is_api_error => unknown_outcome_kind(mutates),
            404 | 410 => ErrorKind::NotFound,
            409 | 423 => ErrorKind::Conflict,
            429 => ErrorKind::Throttled,
            ..300 | 408 | 500.. => unknown_outcome_kind(mutates),
            300.. => ErrorKind::Permanent,
        }
    }

    /// Returns advice for refused credentials.
    fn auth_remedy(&self, text: &str) -> String {
        if let Some(skew) = clock::ahead_s(&self.headers).and_then(clock::skew_message) {
            return skew;
        }
        if text.to_ascii_lowercase().contains("expired") {
            return "give the provider new credentials".to_owned();
        }
        "check the provider's credentials, and what they permit".to_owned()
    }

    /// Turns throttling, server errors and HTML pages into errors, the same way for all providers.
    pub(super) fn check_common(self, mutates: bool) -> Result<Response, DriverError> {
        if self.status == 429 || self.has_code(|code| THROTTLING_CODES.contains(&code)) {
            let reason =
                format!("the cloud is throttling requests{}; retrying later", self.words());
            return Err(DriverError::new(ErrorKind::Throttled, reason));
        }
        if self.status >= 500 && !self.has_code(|code| code.starts_with(CAPACITY_PREFIX)) {
            let reason = format!("the cloud returned {}{}", self.status, self.words());
            return Err(unknown_outcome(mutates, reason));
        }
        if self.status < 300 && self.is_html() {
            let reason = "the endpoint returned a web page, not an API response; check the provider's endpoint";
            return Err(unknown_outcome(mutates, reason));
        }
        Ok(self)
    }

    /// Returns `: ` and the message in a JSON or XML error body; empty if it has none.
    fn words(&self) -> String {
        const BYTES_MAX: usize = 1_000;
        let from_xml = || {
            let (_, rest) = str::from_utf8(&self.body).ok()?.split_once("<Message>")?;
            Some(quick_xml::escape::unescape(rest.split_once("</Message>")?.0).ok()?.into_owned())
        };
        let json: Option<Value> = serde_json::from_slice(&self.body).ok();
        let message = json.as_ref().and_then(json_message).map(str::to_owned).or_else(from_xml);
        let message = message.map(|text| limit::truncate_to(text.trim(), BYTES_MAX));
        message.filter(|text| !text.is_empty()).map(|text| format!(": {text}")).unwrap_or_default()
    }

    /// Whether an XML or JSON error body has a matching code. Messages do not match, since quotes and brackets are
    /// escaped in them.
    fn has_code(&self, is_match: impl Fn(&str) -> bool) -> bool {
        let text = if self.status < 400 { "".into() } else { String::from_utf8_lossy(&self.body) };
        text.split(['<', '>', '"', '#']).any(is_match)
    }

    /// Detects HTML by the start of the body: OpenStack labels empty responses `text/html` too.
    fn is_html(&self) -> bool {
        let begin = self.body.trim_ascii_start();
        let begins = |with: &[u8]| {
            begin.get(..with.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(with))
        };
        begins(b"<!doctype html") || begins(b"<html")
    }

    /// Parses `Retry-After`, as seconds or as a date.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        let value = self.headers.get(RETRY_AFTER)?.to_str().ok()?;
        let seconds = value.parse().ok().or_else(|| {
            let date = clock::header_unix_s(&self.headers, &RETRY_AFTER)?;
            u64::try_from(date - clock::header_unix_s(&self.headers, &http::header::DATE)?).ok()
        });
        seconds.map(Duration::from_secs)
    }
}

/// Finds the field `message`, at the top or in an object such as `error`.
fn json_message(body: &Value) -> Option<&str> {
    body["message"].as_str().or_else(|| body.as_object()?.values().find_map(json_message))
}

const fn unknown_outcome_kind(mutates: bool) -> ErrorKind {
    if mutates { ErrorKind::Ambiguous } else { ErrorKind::Transient }
}

/// Builds the error for an unknown outcome: `Ambiguous` for a change, else `Transient`.
pub(super) fn unknown_outcome(mutates: bool, reason: impl Into<String>) -> DriverError {
    DriverError::new(unknown_outcome_kind(mutates), reason)
}

/// Builds the error for a missing or incomplete response.
pub(super) fn transport_error(error: reqwest::Error, mutates: bool) -> DriverError {
    // The URL may contain a signature.
    let error = error.without_url();
    let reason = error_chain(&error);
    if !error.is_connect() {
        return unknown_outcome(mutates, format!("no complete response from the cloud: {reason}"));
    }
    let remedy = if reason.contains("certificate") {
        "; if the cloud has its own CA, add it to this machine's trusted certificates, or for OpenStack and Proxmox VE append it to the credentials file"
    } else {
        ""
    };
    DriverError::new(ErrorKind::Transient, format!("cannot reach the cloud: {reason}{remedy}"))
}

/// Formats an error with its chain of causes.
#[must_use]
pub fn error_chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}
