//! Classifies Hetzner's responses.

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};

use crate::http::Response;

/// Codes whose HTTP status would be misleading, or that come from an action and have no status.
const ERROR_KINDS: [(&str, ErrorKind); 12] = [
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
const TYPE_NOT_OFFERED: &str = "unsupported location for server type";

/// Why something was refused.
#[derive(Default, Deserialize)]
pub(super) struct ApiError {
    code: String,
    message: String,
}

#[derive(Deserialize)]
struct ErrorResponse {
    error: ApiError,
}

/// Passes a successful response through, and converts any other into an error.
pub(super) fn check_status(response: Response, mutates: bool) -> Result<Response, DriverError> {
    if response.status < 300 {
        return Ok(response);
    }
    let refused = serde_json::from_slice::<ErrorResponse>(&response.body);
    let ApiError { code, message } = refused.map(|it| it.error).unwrap_or_default();
    let error = response.to_error(mutates, &ERROR_KINDS, &code, &message);
    if message.contains(TYPE_NOT_OFFERED) {
        return Err(DriverError::new(ErrorKind::Capacity, error.message));
    }
    Err(error)
}

/// Converts a failed action's error into a driver error.
pub(super) fn action_error(error: Option<ApiError>) -> DriverError {
    let ApiError { code, message } = error.unwrap_or_default();
    let known = ERROR_KINDS.iter().find(|(known, _)| *known == code);
    let kind = known.map_or(ErrorKind::Transient, |(_, kind)| *kind);
    DriverError::new(kind, format!("the cloud's action failed with {code}: {message}"))
}

/// Parses a JSON response.
pub(super) fn parse<T: DeserializeOwned>(
    response: &Response,
    mutates: bool,
) -> Result<T, DriverError> {
    let malformed =
        |error| response.to_error(mutates, &[], "", &format!("invalid response ({error})"));
    serde_json::from_slice(&response.body).map_err(malformed)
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
            let response =
                Response { status, headers: HeaderMap::new(), body: body.to_string().into_bytes() };
            let error = check_status(response, true).unwrap_err();
            assert_eq!(error.kind, expected, "{status} {code}");
            assert!(error.message.contains(&format!("{code}: why")), "{}", error.message);
        }
        let body = json!({ "error": { "code": "invalid_input", "message": TYPE_NOT_OFFERED } })
            .to_string();
        let response = Response { status: 422, headers: HeaderMap::new(), body: body.into_bytes() };
        assert_eq!(check_status(response, true).unwrap_err().kind, ErrorKind::Capacity);
    }
}
