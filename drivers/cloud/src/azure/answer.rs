//! What it means when Azure refuses, by its documented error codes.

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};

use crate::{Cause, http::Answer};

/// Codes whose status says something else, or that come with an operation and have none.
const CODES: [(&str, ErrorKind); 31] = [
    // The zone has no such machine, now or ever: another zone or type may do.
    ("AllocationFailed", ErrorKind::Capacity),
    ("OverconstrainedAllocationRequest", ErrorKind::Capacity),
    ("OverconstrainedZonalAllocationRequest", ErrorKind::Capacity),
    ("SkuNotAvailable", ErrorKind::Capacity),
    ("AzureSpotIsNotSupportedForThisVMSize", ErrorKind::Capacity),
    ("SpotPriceGreaterThanProvidedMaxPrice", ErrorKind::Capacity),
    ("ZonalAllocationFailed", ErrorKind::Capacity),
    ("QuotaExceeded", ErrorKind::Quota),
    ("ResourceQuotaExceeded", ErrorKind::Quota),
    // Something else is under way with the machine, or with what belongs to it.
    ("AnotherOperationInProgress", ErrorKind::Conflict),
    ("InUsePublicIpAddressCannotBeDeleted", ErrorKind::Conflict),
    ("NicInUse", ErrorKind::Conflict),
    // For three minutes, if the machine could not be made.
    ("NicReservedForAnotherVm", ErrorKind::Conflict),
    ("OperationPreempted", ErrorKind::Conflict),
    ("PublicIPAddressCannotBeDeleted", ErrorKind::Conflict),
    ("ReferencedResourceNotProvisioned", ErrorKind::Conflict),
    ("RetryableError", ErrorKind::Conflict),
    ("InternalExecutionError", ErrorKind::Transient),
    ("InternalOperationError", ErrorKind::Transient),
    ("NetworkingInternalOperationError", ErrorKind::Transient),
    // The account itself is closed.
    ("InvalidSubscriptionId", ErrorKind::Auth),
    ("ReadOnlyDisabledSubscription", ErrorKind::Auth),
    ("SubscriptionNotFound", ErrorKind::Auth),
    // The credentials are good.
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
struct Refusal {
    #[serde(default)]
    error: Fault,
}

/// What Azure says of a failure: of a request, or of an operation that went on after the answer.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Fault {
    code: String,
    message: String,
}

impl Fault {
    /// The code that counts: `OperationNotAllowed` means four things, and each kind of resource has a limit with a code of its own.
    fn meant(&self) -> &str {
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
            code if code.ends_with("CountLimitReached") => "QuotaExceeded",
            code => code,
        }
    }

    /// Azure's words, or our own where these do not tell what to do.
    fn explained(&self) -> String {
        let right = self.message.split("perform action '").nth(1);
        match (self.code.as_str(), right.and_then(|rest| rest.split('\'').next())) {
            ("AuthorizationFailed" | "LinkedAuthorizationFailed", Some(right)) => {
                format!("the service principal lacks the right {right}")
            }
            ("ImageNotFound" | "PlatformImageNotFound", _) => {
                format!("{}; map the image to one that the region has", self.message)
            }
            _ => self.message.clone(),
        }
    }

    /// The error that an operation has ended with.
    pub(super) fn error(&self) -> DriverError {
        let known = CODES.iter().find(|(code, _)| *code == self.meant());
        let kind = known.map_or(ErrorKind::Permanent, |(_, kind)| *kind);
        DriverError::new(kind, format!("the cloud answers {}: {}", self.code, self.explained()))
    }
}

/// Classifies the code with which a machine's provisioning has failed.
pub(super) fn cause(code: &str, message: &str) -> Cause {
    let kind = Fault { code: code.to_owned(), message: message.to_owned() }.error().kind;
    let causes = [(ErrorKind::Capacity, Cause::Capacity), (ErrorKind::Quota, Cause::Quota)];
    causes.into_iter().find(|(of, _)| *of == kind).map_or(Cause::Other, |(_, cause)| cause)
}

/// Makes a refusal an error.
pub(super) fn accepted(answer: Answer, changes: bool) -> Result<Answer, DriverError> {
    if answer.status < 300 {
        return Ok(answer);
    }
    let fault = serde_json::from_slice::<Refusal>(&answer.body).unwrap_or_default().error;
    let error = answer.refusal(changes, &CODES, fault.meant(), &fault.explained());
    match answer.status {
        // There is one of this name already.
        412 => Err(DriverError::new(ErrorKind::Conflict, error.message)),
        // The credentials are good, and other VMs need other rights: the provider stays open.
        403 if changes && error.kind == ErrorKind::Auth => {
            Err(DriverError::new(ErrorKind::Permanent, error.message))
        }
        _ => Err(error),
    }
}

/// Reads what was asked for.
pub(super) fn parse<T: DeserializeOwned>(answer: &Answer) -> Result<T, DriverError> {
    let unclear = |error| answer.refusal(false, &[], "", &format!("what cannot be read ({error})"));
    serde_json::from_slice(&answer.body).map_err(unclear)
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use serde_json::json;

    use super::*;

    fn check(
        status: u16,
        changes: bool,
        (code, message): (&str, &str),
        kind: ErrorKind,
        part: &str,
    ) {
        let body = json!({ "error": { "code": code, "message": message } }).to_string();
        let answer = Answer { status, headers: HeaderMap::new(), body: body.into_bytes() };
        let error = accepted(answer, changes).unwrap_err();
        assert!(error.kind == kind && error.message.contains(part), "{code}: {error:?}");
    }

    #[test]
    fn tells_what_a_refusal_means() {
        let quota = "Operation could not be completed as it results in exceeding approved Total Regional Cores quota.";
        let right = "The client 'x' does not have authorization to perform action 'Microsoft.Compute/virtualMachines/write' over scope '/'";
        let denied = ("AuthorizationFailed", right);
        let named = "lacks the right Microsoft.Compute/virtualMachines/write";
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

    /// A proxy says that while it lacks a route.
    #[test]
    fn only_azure_itself_knows_that_something_is_gone() {
        let gateway = r#"{"message": "no Route matched with those values"}"#;
        for body in ["", "404 page not found\n", "{}", gateway] {
            for (changes, kind) in [(false, ErrorKind::Transient), (true, ErrorKind::Ambiguous)] {
                let answer = Answer { status: 404, headers: HeaderMap::new(), body: body.into() };
                assert_eq!(accepted(answer, changes).unwrap_err().kind, kind, "{body}");
            }
        }
    }

    #[test]
    fn tells_why_an_operation_has_failed() {
        for (code, kind) in [
            ("ZonalAllocationFailed", ErrorKind::Capacity),
            ("InternalOperationError", ErrorKind::Transient),
            ("VMExtensionProvisioningError", ErrorKind::Permanent),
        ] {
            let fault = Fault { code: code.to_owned(), message: "So it is.".to_owned() };
            let error = fault.error();
            assert!(error.kind == kind && error.message.contains("So it is"), "{error:?}");
        }
    }
}
