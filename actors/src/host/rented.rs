//! Runs one action on a rented machine (a cloud instance). Requests count against the provider's rate limits, so each
//! is made only once. Transient errors are waited out and never fail the VM.

use domain::{
    id::OperationId,
    instance::{Action, Failure, Instance, ObservedState, Report},
    limit,
    provider::Provider,
};
use drivers::{Driver, DriverError, ErrorKind};
use newtype_uuid::GenericUuid;

use super::instance::{InstanceTask, KNOWN_FAILURE, PENDING, ReportDetails, with_timeout};

/// Exit reason: a known failure that only an admin can fix, and no operation is waiting any more.
pub(super) const BLOCKED: &str = "blocked";

/// Whether the same request may succeed later without any change.
pub(super) const fn is_retryable(kind: ErrorKind) -> bool {
    match kind {
        ErrorKind::Transient
        | ErrorKind::NotFound
        | ErrorKind::Conflict
        | ErrorKind::Throttled
        | ErrorKind::Locked
        | ErrorKind::Ambiguous => true,
        ErrorKind::Permanent
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Auth
        | ErrorKind::Fenced
        | ErrorKind::Protocol => false,
    }
}

/// Converts a provider's error into the failure to report for the VM, if any.
fn vm_failure(error: DriverError) -> Option<DriverError> {
    match error.kind {
        // Only an observation shows what happened.
        ErrorKind::Ambiguous => None,
        // An invalid response or refused credentials say nothing about the VM.
        ErrorKind::Protocol | ErrorKind::Auth => {
            Some(DriverError::new(ErrorKind::Transient, error.message))
        }
        ErrorKind::Transient
        | ErrorKind::Permanent
        | ErrorKind::NotFound
        | ErrorKind::Conflict
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Throttled
        | ErrorKind::Locked
        | ErrorKind::Fenced => Some(error),
    }
}

/// Whether the provider is out of such machines, or the account's quota is used up.
const fn is_capacity_refusal(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::Capacity | ErrorKind::Quota)
}

/// Converts an error into a report's failure. Only providers set `refused`.
pub(super) fn to_failure(error: &DriverError, is_rented: bool) -> Failure {
    Failure {
        permanent: error.kind.is_permanent(),
        message: error.to_string(),
        refused: is_rented && is_capacity_refusal(error.kind),
    }
}

/// Whether a failure to release a machine is worth reporting, after the message `reported`. Words with digits are
/// ignored, since providers include times and ids. Transient errors do not replace an earlier message.
fn is_new_failure(reported: Option<&str>, cause: &DriverError) -> bool {
    let is_transient =
        matches!(cause.kind, ErrorKind::Transient | ErrorKind::Throttled | ErrorKind::NotFound);
    reported.is_none_or(|reported| !is_transient && !has_same_wording(reported, cause))
}

fn has_same_wording(reported: &str, cause: &DriverError) -> bool {
    fn wording(text: &str) -> impl Iterator<Item = &str> {
        text.split_whitespace().filter(|word| !word.contains(|it: char| it.is_ascii_digit()))
    }
    wording(reported).eq(wording(&limit::truncate(&cause.to_string())))
}

/// Returns the reason to show while a request is retried, unless `shown` says the same. Only a response of the cloud
/// counts: the driver's own delays, such as its rate limit, would hide their cause.
fn retry_reason(shown: Option<&str>, error: &DriverError) -> Option<DriverError> {
    /// How drivers introduce a cloud's response.
    const QUOTES: [&str; 3] =
        ["the cloud returned", "the cloud's action failed", "the cloud is throttling"];
    let cause = vm_failure(error.clone()).unwrap_or_else(|| error.clone());
    let is_quote = QUOTES.iter().any(|quote| cause.message.contains(quote));
    let is_new = shown.is_none_or(|shown| !has_same_wording(shown, &cause));
    (is_retryable(cause.kind) && is_quote && is_new).then_some(cause)
}

/// Returns an operation id for recreating the VM, if the provider has preempted its machine.
pub(super) fn operation_if_preempted(
    driver: &dyn Driver,
    row: &Instance,
    seen: ObservedState,
) -> Option<OperationId> {
    let is_spot = row.rental.as_ref().is_some_and(|rental| rental.spot.is_some());
    let market = driver.market().filter(|_| is_spot && seen == ObservedState::Absent)?;
    let new_id = || OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
    market.was_preempted(row.vm).then(new_id)
}

impl InstanceTask {
    /// Runs the action once, and reports the observed state.
    pub(super) async fn run_at_provider(&self, provider: &Provider) -> Result<(), String> {
        let done = with_timeout(self.call_driver()).await;
        let may_be_in_flight = done.as_ref().is_err_and(|error| error.kind != ErrorKind::Permanent);
        let rebooted = done.is_ok() && self.action == Some(Action::Reboot);
        let (details, failure) = match done {
            Ok(details) => (details, None),
            Err(error) => {
                if is_capacity_refusal(error.kind) {
                    tracing::info!(provider = %provider.name, %error, "the provider refuses the machine");
                } else {
                    tracing::debug!(instance = %self.row.id, action = ?self.action, %error, "a request to a provider failed");
                }
                self.context.auth_failures.record(provider, &error);
                if error.kind == ErrorKind::Fenced {
                    return Err(error.to_string());
                }
                self.show_retry_reason(&error).await;
                if self.vm_is_deleting {
                    return self.report_release_failure(error).await;
                }
                (ReportDetails::default(), vm_failure(error))
            }
        };
        let mut seen = match with_timeout(self.driver().observe(self.row.vm)).await {
            Ok(seen) => seen,
            Err(error) => {
                self.context.auth_failures.record(provider, &error);
                return Err(match failure {
                    _ if error.kind == ErrorKind::Auth => KNOWN_FAILURE.to_owned(),
                    Some(failure) => failure.to_string(),
                    // The machine is being created or changed, or may still appear.
                    None if is_retryable(error.kind) => PENDING.to_owned(),
                    None => format!("cannot observe the instance: {error}"),
                });
            }
        };
        if rebooted {
            // Clouds do not count reboots, and a driver counts only its own.
            seen.reboots = seen.reboots.max(self.row.reboots + 1);
            if !self.is_hard_reset && self.row.reboots_at_provider() {
                // The machine has the type that the VM wants, so no change is pending any more.
                seen.generation = Some(self.launch_spec.generation);
            }
        }
        let has_progressed = self.is_progress(&seen);
        // The action may have taken effect despite the error.
        let failure = failure.filter(|error| error.kind.is_permanent() || !has_progressed);
        if may_be_in_flight && self.only_looks_complete(seen.observed) {
            return Err(failure.map_or_else(|| PENDING.to_owned(), |failure| failure.to_string()));
        }
        let releases = matches!(self.action, Some(Action::Release | Action::ReleaseKeepingDisks));
        let released = releases && seen.observed == ObservedState::Absent;
        if failure.is_none() && !has_progressed && !released {
            return Err(PENDING.to_owned());
        }
        self.report(&seen, failure, details).await
    }

    /// Shows the cloud's response beside the VM. Needs no observation, which often fails for the same reason.
    async fn show_retry_reason(&self, error: &DriverError) {
        let shown = self.row.failure.as_deref();
        // A release has its own rule for replacing a message.
        if self.vm_is_deleting && shown.is_some() {
            return;
        }
        let Some(cause) = retry_reason(shown, error) else { return };
        let report = Report {
            failure: Some(to_failure(&cause, true)),
            unobserved: true,
            ..Report::new(self.row.id, self.row.fence, ObservedState::Absent)
        };
        if let Err(error) = self.send_report(report).await {
            tracing::debug!(instance = %self.row.id, %error, "cannot report why a request is retried");
        }
    }

    /// Reports why the machine of a deleted VM was not released, once per reason. Needs no observation, since only a
    /// successful release removes the instance.
    async fn report_release_failure(&self, error: DriverError) -> Result<(), String> {
        let Some(cause) = vm_failure(error) else { return Err(PENDING.to_owned()) };
        let is_new_failure = is_new_failure(self.row.failure.as_deref(), &cause);
        let must_report = self.operation_waits && cause.kind.is_permanent();
        if is_new_failure || must_report {
            let failure = Some(to_failure(&cause, true));
            let seen = Report::new(self.row.id, self.row.fence, ObservedState::Absent);
            self.send_report(Report { failure, ..seen }).await?;
        }
        let exit_reason = if cause.kind.is_permanent() && !self.operation_waits {
            BLOCKED
        } else {
            KNOWN_FAILURE
        };
        Err(if is_new_failure { cause.to_string() } else { exit_reason.to_owned() })
    }

    /// Whether the observation makes a failed action look complete. A missing machine does not prove that its other
    /// resources or pending requests are gone. A machine that is stopped after `Prepare` may have failed to be created.
    const fn only_looks_complete(&self, seen: ObservedState) -> bool {
        matches!(
            (self.action, seen),
            (Some(Action::Release | Action::ReleaseKeepingDisks), ObservedState::Absent)
                | (Some(Action::Prepare), ObservedState::Stopped(_))
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn release_failure_is_reported_once_per_reason() {
        let locked = "VM 105 is locked, since 19:40 (conflict)";
        for (reported, kind, message, expected) in [
            (None, ErrorKind::Transient, "no answer", true),
            (
                Some("no answer (transient)"),
                ErrorKind::Conflict,
                "VM 105 is locked, since 19:40",
                true,
            ),
            (Some(locked), ErrorKind::Conflict, "VM 7 is locked, since 20:15", false),
            (Some(locked), ErrorKind::Permanent, "the account is closed", true),
            // A transient error does not replace the message about the lock.
            (Some(locked), ErrorKind::Transient, "no answer", false),
        ] {
            let found = is_new_failure(reported, &DriverError::new(kind, message));
            assert_eq!(found, expected, "{message} after {reported:?}");
        }
    }

    #[test]
    fn each_new_response_of_the_cloud_is_shown_during_retries() {
        use ErrorKind::{Ambiguous, Auth, Capacity, Permanent, Transient};
        let down = "the cloud returned 503: down until 19:40 (ambiguous)";
        for (shown, kind, message, expected) in [
            (None, Ambiguous, "the cloud returned 503: down", true),
            (Some("the login took too long"), Transient, "the cloud returned 409: busy", true),
            (Some(down), Auth, "the cloud returned 403: denied", true),
            (Some(down), Ambiguous, "the cloud returned 503: down until 20:15", false),
            (Some(down), Transient, "the cloud has not responded to 5 requests", false),
            // These are reported with their observation.
            (None, Permanent, "the cloud returned 400: no such image", false),
            (None, Capacity, "the cloud returned 412: sold out", false),
        ] {
            let found = retry_reason(shown, &DriverError::new(kind, message));
            assert_eq!(found.is_some(), expected, "{message} after {shown:?}");
        }
    }

    #[test]
    fn only_a_provider_refuses_a_machine() {
        for (kind, is_rented, refused) in [
            (ErrorKind::Capacity, true, true),
            (ErrorKind::Quota, true, true),
            (ErrorKind::Transient, true, false),
            (ErrorKind::Capacity, false, false),
        ] {
            let failure = to_failure(&DriverError::new(kind, "full"), is_rented);
            assert_eq!(failure.refused, refused, "{kind:?}, rented: {is_rented}");
        }
    }
}
