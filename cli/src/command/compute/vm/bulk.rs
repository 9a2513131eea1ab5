//! One change for many VMs. A VM that refuses it does not stop the others, and the last error is the command's.

use anyhow::Result;
use client::v1;
use futures_util::{StreamExt, stream};

use super::Target;
use crate::{Session, confirm::Question, exit::Exit, progress::still_running_text, report};

/// The most requests that a command has in flight.
const IN_FLIGHT_MAX: usize = 32;

/// The cluster's response for one VM.
pub(crate) type Response = Result<v1::Outcome, client::Error>;

/// A change that is one request for each VM.
pub(crate) trait Change {
    async fn send(
        &self,
        session: &Session,
        vm: &Target,
        mutation: Option<v1::Mutation>,
    ) -> Response;

    /// The message of its success, with the verb last.
    fn done(&self, vm: &Target, outcome: &v1::Outcome) -> String;
}

/// Makes the change for all VMs at once, and then waits for each. On a terminal it first asks the question, once.
pub(crate) async fn change_all(
    session: &Session,
    vms: &[Target],
    change: &impl Change,
    question: Question<'_>,
) -> Result<()> {
    let mut confirmed = Vec::from_iter(vms.iter().map(|_| Ok(0)));

    if session.confirm.is_interactive() {
        let dry_runs = check_all(session, vms, change).await;
        let is_possible = dry_runs.iter().any(Result::is_ok);

        // Only what the user has seen is done.
        if !is_possible || session.confirm_change(&joined(&dry_runs), question).await? != 0 {
            let fingerprint = |dry_run: Response| dry_run.map(|outcome| outcome.fingerprint);
            confirmed = dry_runs.into_iter().map(fingerprint).collect();
        }
    }

    let send = async |(vm, fingerprint): (&Target, Result<u64, client::Error>)| {
        send(session, vm, change, fingerprint?).await
    };
    let responses = stream::iter(vms.iter().zip(confirmed)).map(send).buffered(IN_FLIGHT_MAX);
    finish_all(session, vms, change, responses.collect().await).await
}

/// Sends the change for one VM. Its operation is then listed if the user interrupts the command.
pub(super) async fn send(
    session: &Session,
    vm: &Target,
    change: &impl Change,
    fingerprint: u64,
) -> Response {
    let mutation = session.client.new_mutation().await?;
    let mutation = mutation.map(|mutation| v1::Mutation { fingerprint, ..mutation });
    let outcome = change.send(session, vm, mutation).await?;

    note_accepted(session, &change.done(vm, &outcome), &outcome);
    Ok(outcome)
}

pub(super) fn note_accepted(session: &Session, done: &str, outcome: &v1::Outcome) {
    let operation = &outcome.operation;
    session.pending.add(operation, still_running_text(done, "accepted", operation));
}

/// Returns the dry run for each VM.
pub(super) async fn check_all(
    session: &Session,
    vms: &[Target],
    change: &impl Change,
) -> Vec<Response> {
    let check = async |vm: &Target| {
        let mutation = session.client.new_mutation().await?;
        let mutation = mutation.map(|mutation| v1::Mutation { validate_only: true, ..mutation });
        change.send(session, vm, mutation).await
    };
    stream::iter(vms).map(check).buffered(IN_FLIGHT_MAX).collect().await
}

/// Returns the losses and warnings of all dry runs as one.
pub(super) fn joined(dry_runs: &[Response]) -> v1::Outcome {
    let mut all = v1::Outcome::default();
    for outcome in dry_runs.iter().flatten() {
        all.losses.extend_from_slice(&outcome.losses);
        all.more_losses += outcome.more_losses;
        all.warnings.extend_from_slice(&outcome.warnings);
        all.fingerprint = outcome.fingerprint;
    }
    all
}

/// Reports the refusals, and waits for the other VMs.
pub(super) async fn finish_all(
    session: &Session,
    vms: &[Target],
    change: &impl Change,
    responses: Vec<Response>,
) -> Result<()> {
    let mut errors = Errors::new(session);
    let mut accepted = Vec::new();
    for (vm, response) in vms.iter().zip(responses) {
        match response {
            Ok(outcome) => accepted.push((vm, outcome)),
            Err(error) => errors.add(with_name(error.into(), vm)),
        }
    }

    accepted.sort_by_key(|(vm, _)| (&vm.project, &vm.name));
    for (vm, outcome) in accepted {
        let finished = session.finish_target(vm, &change.done(vm, &outcome), &outcome).await;
        if let Err(error) = finished {
            errors.add(error);
            break;
        }
    }
    errors.into_result()
}

/// Changes one VM after the other, for a change of several steps.
pub(crate) async fn for_each(
    session: &Session,
    vms: &[Target],
    change: impl AsyncFn(&Target) -> Result<()>,
) -> Result<()> {
    let mut errors = Errors::new(session);

    for vm in vms {
        let Err(error) = change(vm).await else { continue };
        let is_refusal = matches!(error.downcast_ref(), Some(client::Error::Refused(_)))
            || matches!(error.downcast_ref(), Some(Exit::Usage(_)));

        errors.add(if vms.len() > 1 { with_name(error, vm) } else { error });
        if !is_refusal {
            break;
        }
    }
    errors.into_result()
}

pub(super) fn with_name(error: anyhow::Error, vm: &Target) -> anyhow::Error {
    let vm = format!("VM {}", vm.label);

    // Most errors name the VM already.
    if error.to_string().contains(&vm) { error } else { error.context(vm) }
}

/// Keeps the last error for the command's result, and prints the earlier ones.
pub(super) struct Errors<'a> {
    session: &'a Session,
    last: Option<anyhow::Error>,
}

impl Errors<'_> {
    pub(super) const fn new(session: &Session) -> Errors<'_> {
        Errors { session, last: None }
    }

    pub(super) fn add(&mut self, error: anyhow::Error) {
        let Some(earlier) = self.last.replace(error) else { return };

        if self.session.output.is_structured() {
            eprintln!("{}", report::error_json(&earlier));
        } else {
            eprintln!("error: {earlier:#}{}", report::reason_in_brackets(&earlier));
        }
    }

    pub(super) fn into_result(self) -> Result<()> {
        self.last.map_or(Ok(()), Err)
    }
}
