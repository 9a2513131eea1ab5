//! The check's calls to the cluster, and how they fail.

use client::v1::{self, vms_client::VmsClient};
use tokio::sync::Mutex;

use crate::{CheckStatus, Finding, Session, call, output::plain};

/// The project of all that the check creates. Backup and replica policies leave it out.
pub(super) const PROJECT: &str = "canary";

/// Why a step has not passed.
pub(super) struct Failure {
    pub(super) verdict: CheckStatus,
    pub(super) found: String,
    pub(super) remedy: String,
}

/// `Ok` has the observation.
pub(super) type StepResult<T = String> = Result<T, Failure>;

impl Failure {
    pub(super) fn new(found: impl Into<String>) -> Failure {
        let remedy = "remove the cause, and check again; details are in the host's \
                      /var/lib/novacron/drivers/HOST/driver.log and `journalctl -u novacron`";
        Failure { verdict: CheckStatus::Bad, found: found.into(), remedy: remedy.to_owned() }
    }

    pub(super) fn with_remedy(self, remedy: impl Into<String>) -> Failure {
        Failure { remedy: remedy.into(), ..self }
    }

    pub(super) fn with_verdict(self, verdict: CheckStatus) -> Failure {
        Failure { verdict, ..self }
    }
}

impl From<client::Error> for Failure {
    fn from(error: client::Error) -> Failure {
        Failure::new(error.to_string())
    }
}

impl From<tonic::Status> for Failure {
    fn from(status: tonic::Status) -> Failure {
        Failure::new(status.message())
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Failure {
        Failure::new(format!("{error:#}"))
    }
}

pub(super) fn finding(check: &str, result: StepResult) -> Finding {
    match result {
        Ok(found) => Finding::good(check, found),
        Err(Failure { verdict, found, remedy }) => {
            Finding { check: check.to_owned(), verdict, found: plain(&found).to_string(), remedy }
        }
    }
}

pub(super) struct Calls<'a> {
    pub(super) session: &'a Session,
    /// Held while a change has no response yet.
    pub(super) in_flight: Mutex<()>,
}

/// Sends a change, without the questions and warnings of a user's own, and waits for its operation.
macro_rules! apply {
    ($calls:expr, $client:path, $method:ident, $request:expr) => {
        async {
            let calls = $calls;
            let mut request = $request;
            request.mutation = calls.session.client.new_mutation().await?;

            let in_flight = calls.in_flight.lock().await;
            let outcome = $crate::call!(calls.session, $client, $method, request).await?;
            drop(in_flight);

            calls.finish(outcome).await
        }
    };
}
pub(super) use apply;

impl<'a> Calls<'a> {
    pub(super) fn new(session: &'a Session) -> Calls<'a> {
        Calls { session, in_flight: Mutex::new(()) }
    }

    /// Waits until no request is in flight. An abandoned request could arrive after the cleanup.
    pub(super) async fn await_response(&self) {
        drop(self.in_flight.lock().await);
    }

    /// Waits for a change's operation, and fails unless that succeeds.
    pub(super) async fn finish(&self, outcome: v1::Outcome) -> StepResult<v1::Outcome> {
        let client = &self.session.client;
        client.record_revision(outcome.revision);
        if outcome.operation.is_empty() {
            return Ok(outcome);
        }

        let mut last = v1::Operation::default();
        let ended = client
            .wait(&outcome.operation, self.session.timeout, |operation| last.clone_from(operation))
            .await;
        let how = match ended {
            Ok(operation) if operation.status == "done" => return Ok(outcome),
            Ok(operation) => {
                last = operation;
                "has failed"
            }
            Err(client::Error::Timeout(_)) => "has not ended in time",
            Err(error) => return Err(error.into()),
        };

        // While a step is repeated, only the VM has its host's response.
        let of_vm = self.get_vm(&last.vm).await.map(|vm| vm.message).unwrap_or_default();
        let cause = if last.message.contains(&of_vm) { last.message } else { of_vm };
        Err(Failure::new(format!("the operation {} {how}: {cause}", last.kind)))
    }

    pub(super) async fn get_vm(&self, name: &str) -> Result<v1::Vm, client::Error> {
        let request = v1::GetVmRequest {
            project: PROJECT.to_owned(),
            vm: name.to_owned(),
            ..Default::default()
        };
        call!(self.session, VmsClient, get_vm, request).await
    }
}
