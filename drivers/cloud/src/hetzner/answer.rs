//! Classifies Hetzner's responses.

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};

use crate::http::Answer;

/// Codes whose HTTP status would be misleading, or that come from an action and have no status.
const CODES: [(&str, ErrorKind); 12] = [
    // The location is out of this type at present.
    ("resource_unavailable", ErrorKind::Capacity),
    ("placement_error", ErrorKind::Capacity),
    ("resource_limit_exceeded", ErrorKind::Quota),
    ("locked", ErrorKind::Conflict),
    ("server_not_stopped", ErrorKind::Conflict),
    ("maintenance", ErrorKind::Transient),
    ("service_error", ErrorKind::Ambiguous),
    // Protected by a user, or locked by Hetzner, whose support must unlock it.
    ("protected", ErrorKind::Permanent),
    ("resource_locked", ErrorKind::Permanent),
    ("invalid_server_type", ErrorKind::Permanent),
    // Comes with 410, which would suggest that the machine is missing.
    ("deprecated_api_endpoint", ErrorKind::Permanent),
    ("unsupported_error", ErrorKind::Permanent),
];
/// The message for a type that a location never offers. Its code is the generic one for an invalid field.
const NOT_HERE: &str = "unsupported location for server type";

/// Why something was refused.
#[derive(Default, Deserialize)]
pub(super) struct Refusal {
    code: String,
    message: String,
}

#[derive(Deserialize)]
struct Refused {
    error: Refusal,
}

/// Passes a successful response through, and converts any other into an error.
pub(super) fn accepted(answer: Answer, changes: bool) -> Result<Answer, DriverError> {
    if answer.status < 300 {
        return Ok(answer);
    }
    let refused = serde_json::from_slice::<Refused>(&answer.body);
    let Refusal { code, message } = refused.map(|it| it.error).unwrap_or_default();
    let error = answer.refusal(changes, &CODES, &code, &message);
    if message.contains(NOT_HERE) {
        return Err(DriverError::new(ErrorKind::Capacity, error.message));
    }
    Err(error)
}

/// Converts a failed action's error into a driver error.
pub(super) fn failed(error: Option<Refusal>) -> DriverError {
    let Refusal { code, message } = error.unwrap_or_default();
    let known = CODES.iter().find(|(known, _)| *known == code);
    let kind = known.map_or(ErrorKind::Transient, |(_, kind)| *kind);
    DriverError::new(kind, format!("the cloud's action failed with {code}: {message}"))
}

/// Parses a JSON response.
pub(super) fn parse<T: DeserializeOwned>(answer: &Answer, changes: bool) -> Result<T, DriverError> {
    let unclear =
        |error| answer.refusal(changes, &[], "", &format!("invalid response ({error})"));
    serde_json::from_slice(&answer.body).map_err(unclear)
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use serde_json::json;

    use super::*;

    #[test]
    fn error_codes_map_to_error_kinds() {
        for (status, code, expected) in [
            (400, "json_error", ErrorKind::Permanent),
            (401, "unauthorized", ErrorKind::Auth),
            (401, "token_readonly", ErrorKind::Auth),
            (403, "forbidden", ErrorKind::Auth),
            (403, "maintenance", ErrorKind::Transient),
            (403, "resource_limit_exceeded", ErrorKind::Quota),
            (404, "not_found", ErrorKind::NotFound),
            (409, "uniqueness_error", ErrorKind::Conflict),
            (409, "conflict", ErrorKind::Conflict),
            (410, "deprecated_api_endpoint", ErrorKind::Permanent),
            (412, "resource_unavailable", ErrorKind::Capacity),
            (422, "invalid_input", ErrorKind::Permanent),
            (422, "placement_error", ErrorKind::Capacity),
            (422, "server_not_stopped", ErrorKind::Conflict),
            (422, "service_error", ErrorKind::Ambiguous),
            (423, "locked", ErrorKind::Conflict),
            (423, "protected", ErrorKind::Permanent),
        ] {
            let body = json!({ "error": { "code": code, "message": "why", "details": null } });
            let answer =
                Answer { status, headers: HeaderMap::new(), body: body.to_string().into_bytes() };
            let error = accepted(answer, true).unwrap_err();
            assert_eq!(error.kind, expected, "{status} {code}");
            assert!(error.message.contains(&format!("{code}: why")), "{}", error.message);
        }
        let body = json!({ "error": { "code": "invalid_input", "message": NOT_HERE } }).to_string();
        let answer = Answer { status: 422, headers: HeaderMap::new(), body: body.into_bytes() };
        assert_eq!(accepted(answer, true).unwrap_err().kind, ErrorKind::Capacity);
    }
}
