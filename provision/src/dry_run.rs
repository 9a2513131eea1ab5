//! Asks the cluster what calls would do (docs/adr/0079-the-cluster-plans-and-tools-print.md).

use anyhow::{Context, Result};
use client::{Code, Error, v1, v1::plans_client::PlansClient};
use prost_reflect::DynamicMessage;
use serde_json::Value;
use tonic::Status;

use crate::{Call, Cluster, Kind, Values, attribute::to_json};

/// The most calls in one `PlanChanges`.
const CALLS_MAX: usize = 1_000;

/// The cluster's response to a list of calls.
#[derive(Debug, Default)]
pub(crate) struct DryRun {
    /// The losses and warnings of the accepted calls, and whether all would change nothing.
    pub(crate) outcome: v1::Outcome,
    pub(crate) refusals: Vec<Refusal>,
    /// The object after the calls, without its secrets. `None` if it is missing, or the calls were checked singly.
    pub(crate) object: Option<Values>,
}

/// A call that the cluster would refuse now.
#[derive(Debug)]
pub(crate) struct Refusal {
    /// The position of the call.
    pub(crate) call: usize,
    pub(crate) error: Error,
    /// False if the refusal may end with an operation, such as that of an earlier call.
    pub(crate) is_certain: bool,
}

impl Refusal {
    /// Whether a VM's `deletion_protection` causes it, which no other deletion lifts.
    pub(crate) fn is_protection(&self) -> bool {
        self.error.reason() == "DELETION_PROTECTED"
    }

    /// Whether the caller lacks the role. A viewer may plan all the same.
    pub(crate) fn is_denial(&self) -> bool {
        self.error.code() == Some(Code::PermissionDenied)
    }
}

impl DryRun {
    fn new() -> DryRun {
        DryRun {
            outcome: v1::Outcome { unchanged: true, ..Default::default() },
            ..Default::default()
        }
    }

    /// Adds the result of a call. `may_wait` is whether the effect of an earlier call is missing from it.
    fn add(&mut self, call: usize, result: Result<v1::Outcome, Error>, may_wait: bool) {
        match result {
            Ok(outcome) => {
                self.outcome.unchanged &= outcome.unchanged;
                self.outcome.fingerprint =
                    self.outcome.fingerprint.wrapping_add(outcome.fingerprint);
                self.outcome.losses.extend(outcome.losses);
                self.outcome.more_losses += outcome.more_losses;
                self.outcome.warnings.extend(outcome.warnings);
            }
            Err(error) => {
                let may_end =
                    may_wait || error.blocking_operation().is_some() || error.is_background();
                let mut refusal = Refusal { call, error, is_certain: !may_end };
                refusal.is_certain |= refusal.is_protection() || refusal.is_denial();

                self.outcome.unchanged = false;
                self.refusals.push(refusal);
            }
        }
    }
}

impl Cluster<'_> {
    /// Returns the losses and warnings of the calls, and whether they would change nothing.
    ///
    /// # Errors
    /// If a call would be refused, even after the operations that it has to wait for.
    pub async fn check(&self, calls: &[Call]) -> Result<v1::Outcome> {
        let DryRun { outcome, refusals, .. } = self.dry_run(calls, None).await?;
        match refusals.into_iter().find(|refusal| refusal.is_certain) {
            Some(refusal) => Err(refusal.error.into()),
            None => Ok(outcome),
        }
    }

    /// Returns an object as a request to update it would leave it, without its secrets. `None` if the cluster would
    /// refuse the request.
    ///
    /// # Errors
    /// If the cluster is unreachable.
    pub async fn preview(
        &self,
        kind: &Kind,
        key: &Values,
        request: Values,
    ) -> Result<Option<Values>> {
        let mut update = kind.call(kind.update.clone().context("this kind has no update")?, key);
        update.fields = request;

        let run = self.dry_run(&[update], Some((kind, key))).await?;
        Ok(run.object.filter(|_| run.refusals.is_empty()))
    }

    /// Plans the calls one after the other, and then the read of the object with this key.
    pub(crate) async fn dry_run(
        &self,
        calls: &[Call],
        then_read: Option<(&Kind, &Values)>,
    ) -> Result<DryRun> {
        if calls.len() >= CALLS_MAX {
            return self.dry_run_singly(calls).await;
        }

        let read = then_read.map(|(kind, key)| kind.call(kind.get.clone(), key));
        let request =
            v1::PlanChangesRequest { calls: calls.iter().chain(&read).map(encode).collect() };
        if request.calls.is_empty() {
            return Ok(DryRun::new());
        }

        let response = self.client().call(request, async |channel, request| {
            PlansClient::new(channel).plan_changes(request).await
        });
        let mut results = response.await?.results;

        let mut run = DryRun::new();
        if let Some((kind, _)) = then_read {
            run.object = decode(kind, &results.pop().context("the plan lacks a result")?.object)?;
        }

        let mut may_wait = false;
        for (index, result) in results.into_iter().enumerate() {
            let outcome = match result.refusal {
                Some(refusal) => Err(to_error(refusal)),
                None => Ok(result.outcome.unwrap_or_default()),
            };
            let is_refused = outcome.is_err();
            run.add(index, outcome, may_wait);
            may_wait |= is_refused || result.unfinished;
        }
        Ok(run)
    }

    /// Checks each call on the present state, for a list that is too long for one `PlanChanges`.
    async fn dry_run_singly(&self, calls: &[Call]) -> Result<DryRun> {
        let mut run = DryRun::new();
        for (index, call) in calls.iter().enumerate() {
            let result = match self.send(call, true).await {
                Ok(sent) => Ok(sent.outcome),
                Err(error) => match error.downcast()? {
                    refused @ Error::Refused(_) => Err(refused),
                    other @ (Error::InvalidOption(_)
                    | Error::Unreachable(_)
                    | Error::Timeout(_)) => {
                        return Err(other.into());
                    }
                },
            };
            run.add(index, result, index > 0);
        }
        Ok(run)
    }
}

fn encode(call: &Call) -> v1::PlannedCall {
    v1::PlannedCall {
        method: call.method.name().to_owned(),
        request: Value::Object(call.message()).to_string(),
    }
}

fn decode(kind: &Kind, json: &str) -> Result<Option<Values>> {
    if json.is_empty() {
        return Ok(None);
    }

    // A newer node may send more fields.
    let options = prost_reflect::DeserializeOptions::new().deny_unknown_fields(false);
    let mut json = serde_json::Deserializer::from_str(json);
    let object = DynamicMessage::deserialize_with_options(kind.get.output(), &mut json, &options)?;
    Ok(kind.flatten(to_json(&object)))
}

fn to_error(refusal: v1::PlannedRefusal) -> Error {
    let status = Status::with_details(refusal.code.into(), refusal.message, refusal.details.into());
    Error::Refused(status.into())
}
