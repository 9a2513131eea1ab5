//! Classifies Azure errors by their documented codes.

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};

use crate::{Cause, http::Response};

pub(super) const REGISTRATION_REMEDY: &str = "as the subscription's owner, run `az provider register -n Microsoft.Compute` and \
    `az provider register -n Microsoft.Network`";

/// Codes whose HTTP status would be misleading, or that come from an operation and have no status.
const ERROR_KINDS: [(&str, ErrorKind); 31] = [
    // The zone lacks this type, temporarily or permanently. Another zone or type may work.
    ("AllocationFailed", ErrorKind::Capacity),
    ("OverconstrainedAllocationRequest", ErrorKind::Capacity),
    ("OverconstrainedZonalAllocationRequest", ErrorKind::Capacity),
    ("SkuNotAvailable", ErrorKind::Capacity),
    ("AzureSpotIsNotSupportedForThisVMSize", ErrorKind::Capacity),
    ("SpotPriceGreaterThanProvidedMaxPrice", ErrorKind::Capacity),
    ("ZonalAllocationFailed", ErrorKind::Capacity),
    ("QuotaExceeded", ErrorKind::Quota),
    ("ResourceQuotaExceeded", ErrorKind::Quota),
    // Another operation is in progress on the machine or its resources.
    ("AnotherOperationInProgress", ErrorKind::Conflict),
    ("InUsePublicIpAddressCannotBeDeleted", ErrorKind::Conflict),
    ("NicInUse", ErrorKind::Conflict),
    // Lasts three minutes after a failed creation.
    ("NicReservedForAnotherVm", ErrorKind::Conflict),
    ("OperationPreempted", ErrorKind::Conflict),
    ("PublicIPAddressCannotBeDeleted", ErrorKind::Conflict),
    ("ReferencedResourceNotProvisioned", ErrorKind::Conflict),
    ("RetryableError", ErrorKind::Conflict),
    ("InternalExecutionError", ErrorKind::Transient),
    ("InternalOperationError", ErrorKind::Transient),
    ("NetworkingInternalOperationError", ErrorKind::Transient),
    // The subscription itself is unusable.
    ("InvalidSubscriptionId", ErrorKind::Auth),
    ("ReadOnlyDisabledSubscription", ErrorKind::Auth),
    ("SubscriptionNotFound", ErrorKind::Auth),
    // The credentials are valid, so these are not `Auth`.
    ("InvalidParameter", ErrorKind::Permanent),
    ("MissingSubscriptionRegistration", ErrorKind::Permanent),
    ("AzureSpotFeatureNotEnabledForSubscription", ErrorKind::Permanent),
    ("RequestDisallowedByPolicy", ErrorKind::Permanent),
    ("ScopeLocked", ErrorKind::Permanent),
    ("SubscriptionNotRegisteredForFeature", ErrorKind::Permanent),
    ("ImageNotFound", ErrorKind::Permanent),
    ("PlatformImageNotFound", ErrorKind::Permanent),
];

#[derive(Default, Deserialize)]
struct ErrorResponse {
    #[serde(default)]
    error: ApiError,
}

/// Azure's error for a request or an asynchronous operation.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct ApiError {
    code: String,
    message: String,
}

impl ApiError {
    /// Normalizes the code: `OperationNotAllowed` has five meanings, and each kind of resource has its own code for its
    /// limit.
    fn normalized_code(&self) -> &str {
        let message = self.message.to_ascii_lowercase();
        match self.code.as_str() {
            "OperationNotAllowed" if message.contains("quota") => "QuotaExceeded",
            "OperationNotAllowed" if message.contains("max price") => {
                "SpotPriceGreaterThanProvidedMaxPrice"
            }
            // The disk would be smaller than the image's.
            "OperationNotAllowed" if message.contains("corresponding disk in the vm image") => {
                "InvalidParameter"
            }
            // Windows cannot change between types with and without a temporary disk.
            "OperationNotAllowed" if message.contains("non-resource disk") => "InvalidParameter",
            code if code.ends_with("CountLimitReached") => "QuotaExceeded",
            code => code,
        }
    }

    /// Returns Azure's message, or our own if that names no remedy.
    fn with_remedy(&self) -> String {
        let permission = self.message.split("perform action '").nth(1);
        match (self.code.as_str(), permission.and_then(|rest| rest.split('\'').next())) {
            ("AuthorizationFailed" | "LinkedAuthorizationFailed", Some(permission)) => {
                format!("the service principal lacks the permission {permission}")
            }
            ("MissingSubscriptionRegistration", _) => {
                format!("{}; {REGISTRATION_REMEDY}", self.message)
            }
            ("ImageNotFound" | "PlatformImageNotFound", _) => {
                format!("{}; map the image to one that the region has", self.message)
            }
            _ => self.message.clone(),
        }
    }

    /// Converts a failed operation's error into a driver error.
    pub(super) fn error(&self) -> DriverError {
        let known = ERROR_KINDS.iter().find(|(code, _)| *code == self.normalized_code());
        let kind = known.map_or(ErrorKind::Permanent, |(_, kind)| *kind);
        DriverError::new(kind, format!("the cloud returned {}: {}", self.code, self.with_remedy()))
    }
}

/// Classifies the code with which a machine's provisioning has failed.
pub(super) fn cause(code: &str, message: &str) -> Cause {
    let kind = ApiError { code: code.to_owned(), message: message.to_owned() }.error().kind;
    let causes = [(ErrorKind::Capacity, Cause::Capacity), (ErrorKind::Quota, Cause::Quota)];
    causes.into_iter().find(|(of, _)| *of == kind).map_or(Cause::Other, |(_, cause)| cause)
}

/// Passes a successful response through, and converts any other into an error.
pub(super) fn check_status(response: Response, mutates: bool) -> Result<Response, DriverError> {
    if response.status < 300 {
        return Ok(response);
    }
    let fault = serde_json::from_slice::<ErrorResponse>(&response.body).unwrap_or_default().error;
    let error =
        response.to_error(mutates, &ERROR_KINDS, fault.normalized_code(), &fault.with_remedy());
    match response.status {
        // The name exists already, or the etag is stale.
        412 => Err(DriverError::new(ErrorKind::Conflict, error.message)),
        // Not `Auth`, which disables the provider: the credentials are valid, and other VMs may not need this
        // permission.
        403 if mutates && error.kind == ErrorKind::Auth => {
            Err(DriverError::new(ErrorKind::Permanent, error.message))
        }
        _ => Err(error),
    }
}

/// Parses a JSON response.
pub(super) fn parse<T: DeserializeOwned>(response: &Response) -> Result<T, DriverError> {
    let malformed =
        |error| response.to_error(false, &[], "", &format!("invalid response ({error})"));
    serde_json::from_slice(&response.body).map_err(malformed)
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use serde_json::json;

    use super::*;

    fn check(
        status: u16,
        mutates: bool,
        (code, message): (&str, &str),
        kind: ErrorKind,
        part: &str,
    ) {
        let body = json!({ "error": { "code": code, "message": message } }).to_string();
        let response = Response { status, headers: HeaderMap::new(), body: body.into_bytes() };
        let error = check_status(response, mutates).unwrap_err();
        assert!(error.kind == kind && error.message.contains(part), "{code}: {error:?}");
    }

    #[test]
    fn refusals_map_to_error_kinds() {
        let quota = "Operation could not be completed as it results in exceeding approved Total Regional Cores quota.";
        let permission = "The client 'x' does not have authorization to perform action 'Microsoft.Compute/virtualMachines/write' over scope '/'";
        let denied = ("AuthorizationFailed", permission);
        let named = "lacks the permission Microsoft.Compute/virtualMachines/write";
        check(409, true, ("SkuNotAvailable", "Try another."), ErrorKind::Capacity, "Try another");
        check(409, true, ("AllocationFailed", "Full."), ErrorKind::Capacity, "Full");
        check(409, true, ("OperationNotAllowed", quota), ErrorKind::Quota, "quota");
        check(
            409,
            true,
            ("OperationNotAllowed", "It is stopping."),
            ErrorKind::Conflict,
            "stopping",
        );
        for code in ["PublicIPCountLimitReached", "StaticPublicIPCountLimitReached"] {
            check(400, true, (code, "Up to 10."), ErrorKind::Quota, "Up to 10");
        }
        let resize = "changing from resource disk to non-resource disk VM size and vice-versa is not allowed";
        check(409, true, ("OperationNotAllowed", resize), ErrorKind::Permanent, "non-resource");
        let unregistered = ("MissingSubscriptionRegistration", "Not registered.");
        check(409, true, unregistered, ErrorKind::Permanent, "az provider register");
        let feature = ("SubscriptionNotRegisteredForFeature", "Not registered.");
        check(409, true, feature, ErrorKind::Permanent, "Not registered");
        let price =
            "the provided max price '0.03 USD' is lower than the current spot price '0.04 USD'";
        check(409, true, ("OperationNotAllowed", price), ErrorKind::Capacity, "0.04 USD");
        let small = "The specified disk size 40 GB is smaller than the size of the corresponding disk in the VM image: 64 GB.";
        check(409, true, ("OperationNotAllowed", small), ErrorKind::Permanent, "image: 64 GB");
        check(
            412,
            true,
            ("PreconditionFailed", "It is there."),
            ErrorKind::Conflict,
            "It is there",
        );
        check(404, true, ("PlatformImageNotFound", "None."), ErrorKind::Permanent, "map the image");
        check(400, true, ("InvalidParameter", "Odd."), ErrorKind::Permanent, "Odd");
        check(404, false, ("ResourceNotFound", "None."), ErrorKind::NotFound, "None");
        check(404, false, ("SubscriptionNotFound", "None."), ErrorKind::Auth, "None");
        check(401, true, ("InvalidAuthenticationToken", "Odd."), ErrorKind::Auth, "credentials");
        check(403, true, denied, ErrorKind::Permanent, named);
        check(403, false, denied, ErrorKind::Auth, named);
    }

    /// A proxy without a route also returns 404.
    #[test]
    fn a_404_without_an_azure_error_is_not_treated_as_missing() {
        let gateway = r#"{"message": "no Route matched with those values"}"#;
        for body in ["", "404 page not found\n", "{}", gateway] {
            for (mutates, kind) in [(false, ErrorKind::Transient), (true, ErrorKind::Ambiguous)] {
                let response =
                    Response { status: 404, headers: HeaderMap::new(), body: body.into() };
                assert_eq!(check_status(response, mutates).unwrap_err().kind, kind, "{body}");
            }
        }
    }

    #[test]
    fn failed_operations_map_to_error_kinds() {
        for (code, kind) in [
            ("ZonalAllocationFailed", ErrorKind::Capacity),
            ("InternalOperationError", ErrorKind::Transient),
            ("VMExtensionProvisioningError", ErrorKind::Permanent),
        ] {
            let fault = ApiError { code: code.to_owned(), message: "So it is.".to_owned() };
            let error = fault.error();
            assert!(error.kind == kind && error.message.contains("So it is"), "{error:?}");
        }
    }
}
