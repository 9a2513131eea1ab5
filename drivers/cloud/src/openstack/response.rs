//! Classifies the responses of OpenStack's services.

use std::collections::BTreeMap;

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};

use crate::http::Response;

/// nova's messages for errors that the status does not distinguish: both a full quota and a missing permission are 403.
const ERROR_KINDS: [(&str, ErrorKind); 7] = [
    ("Quota exceeded", ErrorKind::Quota),
    ("over a limit", ErrorKind::Quota),
    ("Maximum number of", ErrorKind::Quota),
    ("No valid host", ErrorKind::Capacity),
    ("No more IP addresses available", ErrorKind::Capacity),
    ("Multiple possible networks", ErrorKind::Permanent),
    // It was resized, but nova is still busy with the confirmation.
    ("has not been resized", ErrorKind::Conflict),
];

/// The error format that all services share: `{"badRequest": {"message": …}}`.
#[derive(Deserialize)]
struct ApiError {
    message: String,
}

/// Passes a successful response through, and converts any other into an error.
pub(super) fn check_status(response: Response, mutates: bool) -> Result<Response, DriverError> {
    if response.status < 300 {
        return Ok(response);
    }
    let refusal = serde_json::from_slice::<BTreeMap<String, ApiError>>(&response.body);
    let message = refusal.ok().and_then(|mut it| it.pop_first()).map(|(_, it)| it.message);
    let message = message.unwrap_or_default();
    let known = ERROR_KINDS.iter().find(|(text, _)| message.contains(text));
    let known = known.map(|(_, kind)| (message.as_str(), *kind));
    let error = response.to_error(mutates, known.as_slice(), &message, "");
    // A permission is missing. That is not `Auth`, which disables the provider: the credentials are valid, and other
    // VMs may not need it.
    if mutates && response.status == 403 && error.kind == ErrorKind::Auth {
        return Err(DriverError::new(ErrorKind::Permanent, error.message));
    }
    if response.status == 406 {
        let message = format!("{}; NovaCron needs OpenStack Train or newer", error.message);
        return Err(DriverError::new(error.kind, message));
    }
    Err(error)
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
    fn missing_permission_is_an_auth_error_only_for_reads() {
        let policy = "Policy doesn't allow os_compute_api:servers:stop to be performed.";
        for (status, message, mutates, expected) in [
            (403, policy, true, ErrorKind::Permanent),
            (403, policy, false, ErrorKind::Auth),
            (401, "The request you have made requires authentication.", true, ErrorKind::Auth),
            (
                403,
                "Quota exceeded for cores: Requested 4, but already used 8",
                true,
                ErrorKind::Quota,
            ),
            (406, "Version 2.79 is not supported by the API.", false, ErrorKind::Permanent),
            (409, "Cannot 'stop' instance while it is in task_state", true, ErrorKind::Conflict),
        ] {
            let body = json!({ "forbidden": { "code": status, "message": message } });
            let headers = HeaderMap::new();
            let response = Response { status, headers, body: body.to_string().into_bytes() };
            let error = check_status(response, mutates).unwrap_err();
            assert_eq!(error.kind, expected, "{status} {message}");
            assert!(error.message.contains(message), "{}", error.message);
            assert_eq!(error.message.contains("Train or newer"), status == 406);
        }
    }
}
