//! Classifies Google's errors, from responses and from failed operations.

use drivers::{DriverError, ErrorKind};
use http::HeaderMap;

use super::{
    request::Call,
    response::{ApiError, ErrorResponse},
};
use crate::http::Response;

/// Codes whose HTTP status would be misleading. Those in capitals come from operations. The HTTP layer handles
/// `rateLimitExceeded`.
const ERROR_KINDS: [(&str, ErrorKind); 15] = [
    // The zone lacks this type, temporarily or permanently. Another zone or type may work.
    ("IP_SPACE_EXHAUSTED", ErrorKind::Capacity),
    ("IP_SPACE_EXHAUSTED_WITH_DETAILS", ErrorKind::Capacity),
    ("RESOURCE_POOL_EXHAUSTED", ErrorKind::Capacity),
    ("UNSUPPORTED_OPERATION", ErrorKind::Capacity),
    ("ZONE_RESOURCE_POOL_EXHAUSTED", ErrorKind::Capacity),
    ("ZONE_RESOURCE_POOL_EXHAUSTED_WITH_DETAILS", ErrorKind::Capacity),
    ("QUOTA_EXCEEDED", ErrorKind::Quota),
    ("quotaExceeded", ErrorKind::Quota),
    ("RATE_LIMIT_EXCEEDED", ErrorKind::Throttled),
    ("RESOURCE_OPERATION_RATE_EXCEEDED", ErrorKind::Throttled),
    ("RESOURCE_IN_USE_BY_ANOTHER_RESOURCE", ErrorKind::Conflict),
    ("RESOURCE_NOT_READY", ErrorKind::Conflict),
    // The labels have changed since they were read.
    ("conditionNotMet", ErrorKind::Conflict),
    ("resourceInUseByAnotherResource", ErrorKind::Conflict),
    ("resourceNotReady", ErrorKind::Conflict),
];

/// Converts an error response to `call` into a driver error.
pub(super) fn classify(call: &Call, response: &Response) -> DriverError {
    let ErrorResponse { error } = serde_json::from_slice(&response.body).unwrap_or_default();
    let code = error.errors.into_iter().next().unwrap_or_default().code;
    let api_error = ApiError { code, message: error.message };
    let error = to_driver_error(call.change_started.is_some(), response, &api_error);
    if response.status == 412 && !call.is_conditional() {
        // The request has no condition that could fail: an organization policy forbids it.
        return DriverError::new(ErrorKind::Permanent, error.message);
    }
    // A refused token says nothing about the image, and may be temporary.
    let is_forbidden = response.status == 403 && error.kind == ErrorKind::Auth;
    if call.name.starts_with("images.") && (is_forbidden || error.kind == ErrorKind::NotFound) {
        let message = format!("{}; map the image to one that the project may use", error.message);
        return DriverError::new(ErrorKind::Permanent, message);
    }
    error
}

/// Converts a failed operation's error into a driver error. It is never `Ambiguous`.
pub(super) fn operation_error((status, api_error): (u16, ApiError)) -> DriverError {
    let response = Response { status, headers: HeaderMap::new(), body: Vec::new() };
    let error = to_driver_error(false, &response, &api_error);
    if error.kind == ErrorKind::Auth {
        // Google had accepted the credentials.
        return DriverError::new(ErrorKind::Permanent, error.message);
    }
    error
}

fn to_driver_error(
    mutates: bool,
    response: &Response,
    ApiError { code, message }: &ApiError,
) -> DriverError {
    // Another zone may work: a new machine series is not in every zone of a region.
    if message.contains("Machine type with name") {
        return DriverError::new(ErrorKind::Capacity, message.clone());
    }
    let error = response.to_error(mutates, &ERROR_KINDS, code, message);
    // A permission is missing. That is not `Auth`, which disables the provider: the credentials are valid, and other
    // VMs may not need it.
    if mutates && response.status == 403 && error.kind == ErrorKind::Auth {
        return DriverError::new(ErrorKind::Permanent, error.message);
    }
    error
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use http::Method;
    use serde_json::json;

    use super::*;
    use crate::google::request::{image, set_labels};

    fn call(mutates: bool) -> Call {
        if mutates { Call::change("x", Method::POST, "x") } else { Call::get("x", "x") }
    }

    #[track_caller]
    fn check(mutates: bool, status: u16, api_error: (&str, &str), expected: ErrorKind) {
        check_call(&call(mutates), status, api_error, expected);
    }

    #[track_caller]
    fn check_call(call: &Call, status: u16, (code, message): (&str, &str), expected: ErrorKind) {
        let errors = json!([{ "domain": "global", "reason": code, "message": message }]);
        let body = json!({ "error": { "code": status, "message": message, "errors": errors } });
        let headers = HeaderMap::new();
        let response = Response { status, headers, body: body.to_string().into_bytes() };
        let error = classify(call, &response);
        assert_eq!(error.kind, expected, "{code}: {error}");
        assert!(error.message.contains(message), "{error}");
    }

    #[test]
    fn refusals_map_to_error_kinds() {
        let permission = ("forbidden", "Required 'compute.instances.create' permission for 'x'");
        check(true, 403, permission, ErrorKind::Permanent);
        check(false, 403, permission, ErrorKind::Auth);
        check(true, 403, ("quotaExceeded", "Quota 'CPUS' exceeded."), ErrorKind::Quota);
        check(true, 409, ("alreadyExists", "The resource 'x' already exists"), ErrorKind::Conflict);
        check(true, 404, ("notFound", "The resource 'x' was not found"), ErrorKind::NotFound);
        check(true, 400, ("resourceNotReady", "'x' is not ready"), ErrorKind::Conflict);
        check(true, 400, ("invalid", "Invalid value for field 'x'"), ErrorKind::Permanent);
        let lacks = "Machine type with name 'n4-standard-2' does not exist in zone 'x'.";
        check(true, 400, ("invalid", lacks), ErrorKind::Capacity);
        let policy = "Constraint constraints/compute.vmExternalIpAccess violated for project 1.";
        check(true, 412, ("conditionNotMet", policy), ErrorKind::Permanent);
        let changed = "Labels fingerprint either invalid or resource labels have changed";
        let labels = set_labels("x", &BTreeMap::new(), "old");
        check_call(&labels, 412, ("conditionNotMet", changed), ErrorKind::Conflict);
    }

    #[test]
    fn only_a_missing_or_forbidden_image_fails_the_vm() {
        for id in ["mine", "family/mine"] {
            for (status, code, expected) in [
                (404, "notFound", ErrorKind::Permanent),
                (403, "forbidden", ErrorKind::Permanent),
                (401, "authError", ErrorKind::Auth),
            ] {
                check_call(&image(id).unwrap(), status, (code, "No."), expected);
            }
        }
    }

    /// A proxy without a route also returns 404.
    #[test]
    fn a_404_without_a_google_error_is_not_treated_as_missing() {
        for body in ["", "404 page not found\n", "{}", r#"{"error": "no route"}"#] {
            let response = Response { status: 404, headers: HeaderMap::new(), body: body.into() };
            assert_eq!(classify(&call(false), &response).kind, ErrorKind::Transient, "{body}");
        }
    }

    #[test]
    fn failed_operations_map_to_error_kinds() {
        for (status, code, expected) in [
            (503, "ZONE_RESOURCE_POOL_EXHAUSTED_WITH_DETAILS", ErrorKind::Capacity),
            (403, "QUOTA_EXCEEDED", ErrorKind::Quota),
            (403, "PERMISSIONS_ERROR", ErrorKind::Permanent),
            (400, "INVALID_USAGE", ErrorKind::Permanent),
            // It certainly failed, so a retry is safe.
            (500, "INTERNAL_ERROR", ErrorKind::Transient),
        ] {
            let api_error = ApiError { code: code.to_owned(), message: "why".to_owned() };
            let error = operation_error((status, api_error));
            assert_eq!(error.kind, expected, "{code}");
            assert!(error.message.contains("why"), "{error}");
        }
    }
}
