//! Proposing: here when this node leads, else through the leader, one hop and no further.

use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBuilder};
use bytes::Bytes;
use domain::{
    Feature, codec,
    envelope::{Command, Envelope, Outcome, Request},
    id::NodeId,
    limit,
    principal::Principal,
    rejected::{Reason, Rejected},
};
use openraft::{errors::ClientWriteError, impls::ProgressResponder};
use telemetry::trace::Span;
use tokio::time::Instant;

use super::Core;
use crate::{
    transport::wire::{self, Propose, Proposed},
    types::{Answer, Ballot, Proposal, Vote},
};

/// What became of a proposal that was not accepted.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ProposeError {
    /// It was decided against; nothing was changed.
    #[error(transparent)]
    Rejected(#[from] Rejected),
    /// It was not done: the cluster cannot decide at present.
    #[error("the cluster cannot decide at present: {0}")]
    Unavailable(String),
    /// It may have been done. With a request id it can be asked again safely.
    #[error("it is not known whether this was done: {0}")]
    Unknown(String),
}

/// Attempts to propose something of which nobody knows what became.
struct Lost {
    why: String,
    /// The newest leader that may still take one; none if any leader may.
    only_by: Option<Ballot>,
}

impl Lost {
    fn after(earlier: Option<Lost>, why: String, only_by: Option<Ballot>) -> Lost {
        let only_by = match earlier {
            Some(earlier) => earlier.only_by.zip(only_by).map(|(one, other)| one.max(other)),
            None => only_by,
        };
        Lost { why, only_by }
    }

    /// What became of them, as a later refusal by this leader tells; none if one may still be accepted.
    fn outcome(&self, rejected: Rejected, by: Option<Ballot>) -> Option<ProposeError> {
        if rejected.reason == Reason::RequestTooOld {
            // The cluster has forgotten whether one was accepted.
            return Some(ProposeError::Unknown(rejected.to_string()));
        }
        // A later leader's log has them before its own entries, or never.
        let is_decided = self.only_by.zip(by).is_some_and(|(lost, by)| lost < by);
        is_decided.then_some(rejected.into())
    }
}

impl Core {
    /// Proposes until it is known what became of it or the time is up.
    pub(super) async fn propose(
        &self,
        principal: Principal,
        request: Option<Request>,
        command: Command,
    ) -> Result<Outcome, ProposeError> {
        self.understood(&command)?;
        let deadline = Instant::now() + self.timing.deadline;
        let safe_to_repeat = request.is_some();
        let trace = telemetry::trace::current();
        let mut propose = Propose { principal, request, trace, only_by: None, command };
        let mut hint = None;
        let mut pauses = pauses();
        let mut lost: Option<Lost> = None;
        loop {
            let (leader, only_by) = match hint.take() {
                // Another node has named it, and not said by which ballot it leads.
                Some(leader) => (Some(leader), None),
                None => {
                    let leads = self.ballot_of_leader();
                    let is_pinned = self.views.borrow().state.has(Feature::PinnedProposals);
                    (leads.map(|leads| leads.node), leads.filter(|_| is_pinned))
                }
            };
            propose.only_by = only_by;
            let attempt = self.propose_once(propose.clone(), leader);
            let proposed = match tokio::time::timeout_at(deadline, attempt).await {
                Ok(proposed) => proposed,
                Err(_) => Proposed::Unknown("no answer in time".to_owned()),
            };
            let why = match proposed {
                Proposed::Accepted(outcome) => return Ok(outcome),
                Proposed::Rejected(rejected) => {
                    let Some(lost) = &mut lost else { return Err(rejected.into()) };
                    let why = rejected.to_string();
                    if let Some(outcome) = lost.outcome(rejected, only_by) {
                        return Err(outcome);
                    }
                    lost.why = format!("an attempt was lost, the next was refused: {why}");
                    why
                }
                Proposed::NotLeader(leader) => {
                    hint = leader;
                    "there is no leader".to_owned()
                }
                Proposed::Unavailable(why) => why,
                Proposed::Unknown(why) if safe_to_repeat => {
                    lost = Some(Lost::after(lost, why.clone(), only_by));
                    why
                }
                Proposed::Unknown(why) => return Err(ProposeError::Unknown(why)),
            };
            let next = Instant::now() + pauses.next().unwrap_or_default();
            if next >= deadline {
                return Err(match lost {
                    Some(lost) => ProposeError::Unknown(lost.why),
                    None => ProposeError::Unavailable(why),
                });
            }
            tokio::time::sleep_until(next).await;
        }
    }

    /// Refuses what a member with an older program would stop at.
    fn understood(&self, command: &Command) -> Result<(), Rejected> {
        let speaks = self.views.borrow().state.protocol_version;
        if command.protocol() <= speaks {
            return Ok(());
        }
        let message = format!(
            "this needs protocol {}, and the cluster speaks {speaks} until every node runs this version; upgrade \
             the others first",
            command.protocol()
        );
        Err(Rejected::new(Reason::UpgradeFirst, message))
    }

    async fn propose_once(&self, propose: Propose, leader: Option<NodeId>) -> Proposed {
        match leader {
            Some(leader) if leader == self.me.node => self.propose_here(propose).await,
            Some(leader) => self.propose_at(leader, &propose).await,
            None => Proposed::NotLeader(None),
        }
    }

    /// Proposes through the leader.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the enum is another crate's")]
    async fn propose_at(&self, leader: NodeId, propose: &Propose) -> Proposed {
        let Some(address) = self.pool.address(leader) else { return Proposed::NotLeader(None) };
        let mut request = self.pool.request(leader, wire::pack(propose));
        request.set_timeout(self.timing.deadline);
        match self.pool.client(leader, &address).propose(request).await {
            Ok(answer) => wire::unpack(answer.get_ref())
                .unwrap_or_else(|status| Proposed::Unknown(status.message().to_owned())),
            Err(status) => {
                self.pool.heed(&status);
                let why = format!("node {leader}: {}", status.message());
                // A refusal was not done. A broken connection may have broken after the command
                // arrived.
                match status.code() {
                    tonic::Code::PermissionDenied | tonic::Code::InvalidArgument => {
                        Proposed::Unavailable(why)
                    }
                    _ => Proposed::Unknown(why),
                }
            }
        }
    }

    /// Proposes as the leader.
    pub(crate) async fn propose_here(&self, propose: Propose) -> Proposed {
        let begun = std::time::Instant::now();
        let mut span = propose.trace.and_then(|asked| Span::below(asked, "raft.commit"));
        let proposed = self.decide(propose).await;
        self.proposals.note(&proposed, begun.elapsed());
        if let Some(span) = &mut span {
            note(span, &proposed);
        }
        proposed
    }

    async fn decide(&self, propose: Propose) -> Proposed {
        let Some((leads, at_ms, wall_ms)) = self.stamp() else {
            return match self.leader() {
                Some(leader) if leader == self.me.node => {
                    Proposed::Unavailable("a new leader is taking over".to_owned())
                }
                leader => Proposed::NotLeader(leader),
            };
        };
        if propose.only_by.is_some_and(|asked| asked != leads) {
            return Proposed::NotLeader(Some(leads.node));
        }
        let envelope = Envelope {
            at_ms,
            wall_ms,
            principal: propose.principal,
            request: propose.request,
            trace: propose.trace,
            command: propose.command,
        };
        let bytes = codec::encode(&envelope);
        if bytes.len() > limit::COMMAND_BYTES_MAX {
            let message = format!(
                "the command takes {} bytes; at most {} are allowed",
                bytes.len(),
                limit::COMMAND_BYTES_MAX
            );
            return Proposed::Rejected(Rejected::new(Reason::TooLarge, message));
        }
        // Copied to its own size: it stays in memory for as long as the log does.
        let proposal = Proposal(Bytes::copy_from_slice(&bytes));
        let (responder, written) = ProgressResponder::complete_only();
        let write = self.raft.write(proposal).with_leader(Vote::from(leads).leader_id);
        if let Err(error) = write.responder(responder).await {
            return Proposed::Unknown(error.to_string());
        }
        let Ok(written) = written.await else {
            return Proposed::Unknown("the node stops".to_owned());
        };
        match written {
            Ok(response) => match response.data {
                Answer(Some(Ok(outcome))) => Proposed::Accepted(outcome),
                Answer(Some(Err(rejected))) => Proposed::Rejected(rejected),
                Answer(None) => Proposed::Unknown("the entry was answered by another".to_owned()),
            },
            Err(ClientWriteError::ForwardToLeader(forward)) => match forward.leader_id {
                Some(leader) => Proposed::NotLeader(Some(leader)),
                None => Proposed::Unavailable("the leader has no quorum".to_owned()),
            },
            Err(error) => Proposed::Unknown(error.to_string()),
        }
    }

    /// The ballot by which this node leads, lease time and wall time, if it leads and has applied an entry of its own: the
    /// term alone does not tell, since another one may have led in it before.
    fn stamp(&self) -> Option<(Ballot, u64, u64)> {
        let term = self.leading_term()?;
        let view = self.views.borrow().clone();
        let applied = view.at.is_some_and(|at| (at.term, at.node) == (term, self.me.node));
        applied.then(|| {
            let at_ms = self.clock.stamp(term, view.state.now_ms);
            let leads = Ballot { term, node: self.me.node, committed: true };
            (leads, at_ms, view.state.wall_ms(at_ms, (self.environment.clocks.wall_ms)()))
        })
    }
}

/// Says in a trace what came of a proposal.
fn note(span: &mut Span, proposed: &Proposed) {
    match proposed {
        Proposed::Accepted(outcome) => span.say("novacron.revision", outcome.revision.to_string()),
        Proposed::Rejected(rejected) => span.fail(rejected.reason.code()),
        Proposed::NotLeader(_) => span.fail("not_leader"),
        Proposed::Unavailable(_) => span.fail("unavailable"),
        Proposed::Unknown(_) => span.fail("unknown"),
    }
}

/// Pauses between attempts: longer each time, with jitter, so that many callers do not come at once.
/// The caller's deadline ends them.
pub(super) fn pauses() -> impl Iterator<Item = Duration> {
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

    /// Attempts were lost at leaders of terms 1 and 2; then comes a refusal.
    #[test]
    fn a_refusal_after_a_lost_attempt() {
        let led = |term| Some(Ballot { term, node: 1, committed: true });
        let lost = |by| Lost::after(None, String::new(), by);
        let (known, by_anyone) =
            (Lost::after(Some(lost(led(2))), String::new(), led(1)), lost(None));
        let check = |lost: &Lost, reason, by, expected: &str| {
            let outcome = match lost.outcome(Rejected::new(reason, "no"), by) {
                Some(ProposeError::Rejected(_)) => "refused",
                Some(ProposeError::Unknown(_)) => "unknown",
                Some(ProposeError::Unavailable(_)) => "not done",
                None => "ask again",
            };
            assert_eq!(outcome, expected, "{reason:?} by {by:?}");
        };
        check(&known, Reason::NotFound, led(3), "refused");
        check(&known, Reason::NotFound, led(2), "ask again");
        check(&known, Reason::NotFound, None, "ask again");
        check(&by_anyone, Reason::NotFound, led(3), "ask again");
        check(&known, Reason::RequestTooOld, led(3), "unknown");
        check(&by_anyone, Reason::RequestTooOld, None, "unknown");
    }
}
