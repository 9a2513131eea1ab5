//! Proposals. The leader appends them itself; other nodes forward them to it, with one hop at most.

use std::{sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBuilder};
use bytes::Bytes;
use domain::{
    audit::Origin,
    codec,
    envelope::{Command, Envelope, Outcome, Request},
    id::NodeId,
    limit,
    principal::Principal,
    proposal,
    rejected::{Reason, Rejected},
};
use openraft::{errors::ClientWriteError, impls::ProgressResponder};
use telemetry::trace::Span;
use tokio::time::Instant;

use super::Core;
use crate::{
    transport::wire::{self, ProposeRequest, ProposeResponse},
    types::{ApplyResult, Ballot, Proposal, Vote},
};

/// The outcome of a proposal that is not known to be accepted.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ProposeError {
    /// The command was refused. Nothing was changed.
    #[error(transparent)]
    Rejected(#[from] Rejected),
    /// The command was not executed: there is currently no leader with a quorum.
    #[error("the cluster cannot commit changes right now: {0}")]
    Unavailable(String),
    /// The command may have been executed. With a request id it is safe to retry.
    #[error("the outcome of the request is unknown: {0}")]
    Unknown(String),
}

/// Earlier attempts of a proposal whose outcome is unknown.
struct UnknownAttempts {
    cause: String,
    /// The newest leader to which an attempt was pinned, meaning that no other leader may append it. `None` if any
    /// leader may still append one.
    pinned_leader: Option<Ballot>,
}

impl UnknownAttempts {
    fn after(
        earlier: Option<UnknownAttempts>,
        cause: String,
        pinned_leader: Option<Ballot>,
    ) -> UnknownAttempts {
        let pinned_leader = match earlier {
            Some(earlier) => {
                earlier.pinned_leader.zip(pinned_leader).map(|(one, other)| one.max(other))
            }
            None => pinned_leader,
        };
        UnknownAttempts { cause, pinned_leader }
    }

    /// Returns the final outcome, given that the leader `by` refused a retry. `None` if an earlier attempt may still be
    /// accepted.
    fn outcome(&self, rejected: Rejected, by: Option<Ballot>) -> Option<ProposeError> {
        if rejected.reason == Reason::RequestTooOld {
            // The cluster no longer has a record of whether an attempt was accepted.
            return Some(ProposeError::Unknown(rejected.to_string()));
        }
        // In a later leader's log, these attempts either precede its own entries or never appear.
        let is_decided = self.pinned_leader.zip(by).is_some_and(|(unknown, by)| unknown < by);
        is_decided.then_some(rejected.into())
    }
}

impl Core {
    /// Proposes with retries until the outcome is known or the deadline passes.
    pub(super) async fn propose(
        &self,
        origin: Option<Arc<Origin>>,
        principal: Principal,
        request: Option<Request>,
        command: Command,
    ) -> Result<Outcome, ProposeError> {
        self.check_protocol(&command).await?;

        let deadline = Instant::now() + self.timing.request_timeout;
        let safe_to_repeat = request.is_some();
        let trace = telemetry::trace::current();
        let mut propose =
            ProposeRequest { principal, request, trace, origin, pinned_leader: None, command };
        let mut hint = None;
        let mut retry_delays = retry_delays();
        let mut unknown: Option<UnknownAttempts> = None;
        loop {
            let (leader, pinned_leader) = match hint.take() {
                // A peer's hint names the leader but not its ballot, so this attempt cannot be pinned.
                Some(leader) => (Some(leader), None),
                None => {
                    let ballot = self.ballot_of_leader();
                    (ballot.map(|ballot| ballot.node), ballot)
                }
            };
            propose.pinned_leader = pinned_leader;
            let attempt = self.propose_once(propose.clone(), leader);
            let proposed = match tokio::time::timeout_at(deadline, attempt).await {
                Ok(proposed) => proposed,
                Err(_) => ProposeResponse::Unknown("the proposal timed out".to_owned()),
            };
            let cause = match proposed {
                ProposeResponse::Accepted(outcome) => return Ok(outcome),
                ProposeResponse::Rejected(rejected) => {
                    let Some(unknown) = &mut unknown else { return Err(rejected.into()) };
                    let cause = rejected.to_string();
                    if let Some(outcome) = unknown.outcome(rejected, pinned_leader) {
                        return Err(outcome);
                    }
                    unknown.cause =
                        format!("an attempt got no response, and the retry was refused: {cause}");
                    cause
                }
                ProposeResponse::NotLeader(leader) => {
                    hint = leader;
                    "there is no leader".to_owned()
                }
                ProposeResponse::Unavailable(cause) => cause,
                ProposeResponse::Unknown(cause) if safe_to_repeat => {
                    unknown = Some(UnknownAttempts::after(unknown, cause.clone(), pinned_leader));
                    cause
                }
                ProposeResponse::Unknown(cause) => return Err(ProposeError::Unknown(cause)),
            };
            let next = Instant::now() + retry_delays.next().unwrap_or_default();
            if next >= deadline {
                return Err(match unknown {
                    Some(unknown) => ProposeError::Unknown(unknown.cause),
                    None => ProposeError::Unavailable(cause),
                });
            }
            tokio::time::sleep_until(next).await;
        }
    }

    /// Refuses a command that would stop a node of an older release.
    async fn check_protocol(&self, command: &Command) -> Result<(), Rejected> {
        let check = || proposal::check(&self.views.borrow().state, command);
        if check().is_ok() {
            return Ok(());
        }

        // After a start on old data, the leader raises the protocol within seconds.
        let mut views = self.views.clone();
        let raised = views.wait_for(|view| !proposal::awaits_upgrade(&view.state));
        drop(tokio::time::timeout(self.timing.request_timeout, raised).await);
        check()
    }

    async fn propose_once(
        &self,
        propose: ProposeRequest,
        leader: Option<NodeId>,
    ) -> ProposeResponse {
        match leader {
            Some(leader) if leader == self.me.node => self.propose_as_leader(propose).await,
            Some(leader) => self.forward_to_leader(leader, &propose).await,
            None => ProposeResponse::NotLeader(None),
        }
    }

    /// Forwards a proposal to the leader.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
    async fn forward_to_leader(&self, leader: NodeId, propose: &ProposeRequest) -> ProposeResponse {
        let Some(address) = self.pool.address(leader) else {
            return ProposeResponse::NotLeader(None);
        };
        let mut request = self.pool.request(leader, wire::encode(propose));
        request.set_timeout(self.timing.request_timeout);
        match self.pool.client(leader, &address).propose(request).await {
            Ok(response) => wire::decode(response.get_ref())
                .unwrap_or_else(|status| ProposeResponse::Unknown(status.message().to_owned())),
            Err(status) => {
                self.pool.inspect_refusal(&status);
                let cause = format!("node {leader}: {}", status.message());
                // A refused request was not executed. But a connection may have broken after the command arrived.
                match status.code() {
                    tonic::Code::PermissionDenied | tonic::Code::InvalidArgument => {
                        ProposeResponse::Unavailable(cause)
                    }
                    _ => ProposeResponse::Unknown(cause),
                }
            }
        }
    }

    /// Proposes as the leader.
    pub(crate) async fn propose_as_leader(&self, propose: ProposeRequest) -> ProposeResponse {
        let begun = std::time::Instant::now();
        let mut span = propose.trace.and_then(|asked| Span::child_of(asked, "raft.commit"));
        let proposed = self.append_and_apply(propose).await;
        self.proposal_metrics.record(&proposed, begun.elapsed());
        if let Some(span) = &mut span {
            record_outcome(span, &proposed);
        }
        proposed
    }

    async fn append_and_apply(&self, propose: ProposeRequest) -> ProposeResponse {
        let Some((ballot, at_ms, wall_ms)) = self.stamp() else {
            return match self.leader() {
                Some(leader) if leader == self.me.node => {
                    ProposeResponse::Unavailable("a new leader is taking over".to_owned())
                }
                leader => ProposeResponse::NotLeader(leader),
            };
        };
        if propose.pinned_leader.is_some_and(|asked| asked != ballot) {
            return ProposeResponse::NotLeader(Some(ballot.node));
        }
        let envelope = Envelope {
            at_ms,
            wall_ms,
            principal: propose.principal,
            request: propose.request,
            trace: propose.trace,
            origin: propose.origin,
            command: propose.command,
        };
        let bytes = codec::encode(&envelope);
        if bytes.len() > limit::COMMAND_BYTES_MAX {
            let message = format!(
                "the command takes {} bytes; at most {} are allowed",
                bytes.len(),
                limit::COMMAND_BYTES_MAX
            );
            return ProposeResponse::Rejected(Rejected::new(Reason::TooLarge, message));
        }
        // Copy without spare capacity: the entry stays in memory until it is purged.
        let proposal = Proposal(Bytes::copy_from_slice(&bytes));
        let (responder, written) = ProgressResponder::complete_only();
        let write = self.raft.write(proposal).with_leader(Vote::from(ballot).leader_id);
        if let Err(error) = write.responder(responder).await {
            return ProposeResponse::Unknown(error.to_string());
        }
        let Ok(written) = written.await else {
            return ProposeResponse::Unknown("the node is stopping".to_owned());
        };
        match written {
            Ok(response) => match response.data {
                ApplyResult(Some(Ok(outcome))) => ProposeResponse::Accepted(outcome),
                ApplyResult(Some(Err(rejected))) => ProposeResponse::Rejected(rejected),
                ApplyResult(None) => {
                    ProposeResponse::Unknown("the log has another entry in its place".to_owned())
                }
            },
            Err(ClientWriteError::ForwardToLeader(forward)) => match forward.leader_id {
                Some(leader) => ProposeResponse::NotLeader(Some(leader)),
                None => ProposeResponse::Unavailable("the leader has no quorum".to_owned()),
            },
            Err(error) => ProposeResponse::Unknown(error.to_string()),
        }
    }

    /// Returns this leader's ballot, lease time (the cluster's clock) and wall time. `None` unless this node is the
    /// leader and has applied an entry of its own. The term alone does not show that: in openraft, another node may
    /// have led earlier in the same term.
    fn stamp(&self) -> Option<(Ballot, u64, u64)> {
        let term = self.leading_term()?;
        let view = self.views.borrow().clone();
        let applied =
            view.last_applied.is_some_and(|at| (at.term, at.node) == (term, self.me.node));
        applied.then(|| {
            let at_ms = self.clock.stamp(term, view.state.now_ms);
            let ballot = Ballot { term, node: self.me.node, committed: true };
            (ballot, at_ms, view.state.wall_ms(at_ms, (self.environment.clocks.wall_ms)()))
        })
    }
}

/// Records a proposal's outcome in a span.
fn record_outcome(span: &mut Span, proposed: &ProposeResponse) {
    match proposed {
        ProposeResponse::Accepted(outcome) => {
            span.set_attribute("novacron.revision", outcome.revision.to_string())
        }
        ProposeResponse::Rejected(rejected) => span.fail(rejected.reason.code()),
        ProposeResponse::NotLeader(_) => span.fail("not_leader"),
        ProposeResponse::Unavailable(_) => span.fail("unavailable"),
        ProposeResponse::Unknown(_) => span.fail("unknown"),
    }
}

/// Returns the delays between attempts: exponential backoff with jitter, so that callers do not retry all at once.
/// Endless; the caller's deadline limits it.
pub(super) fn retry_delays() -> impl Iterator<Item = Duration> {
    ExponentialBuilder::default()
        .with_min_delay(Duration::from_millis(10))
        .with_max_delay(Duration::from_millis(500))
        .without_max_times()
        .with_jitter()
        .build()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Attempts at the leaders of terms 1 and 2 have unknown outcomes. Then a retry is refused.
    #[test]
    fn refusal_after_an_unknown_attempt_is_final_only_from_a_later_leader() {
        let ballot_in = |term| Some(Ballot { term, node: 1, committed: true });
        let unknown = |by| UnknownAttempts::after(None, String::new(), by);
        let (known, by_anyone) = (
            UnknownAttempts::after(Some(unknown(ballot_in(2))), String::new(), ballot_in(1)),
            unknown(None),
        );
        let check = |unknown: &UnknownAttempts, reason, by, expected: &str| {
            let outcome = match unknown.outcome(Rejected::new(reason, "no"), by) {
                Some(ProposeError::Rejected(_)) => "refused",
                Some(ProposeError::Unknown(_)) => "unknown",
                Some(ProposeError::Unavailable(_)) => "not done",
                None => "ask again",
            };
            assert_eq!(outcome, expected, "{reason:?} by {by:?}");
        };
        check(&known, Reason::NotFound, ballot_in(3), "refused");
        check(&known, Reason::NotFound, ballot_in(2), "ask again");
        check(&known, Reason::NotFound, None, "ask again");
        check(&by_anyone, Reason::NotFound, ballot_in(3), "ask again");
        check(&known, Reason::RequestTooOld, ballot_in(3), "unknown");
        check(&by_anyone, Reason::RequestTooOld, None, "unknown");
    }
}
