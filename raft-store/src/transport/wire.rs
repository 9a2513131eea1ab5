//! The bodies of the messages between nodes, in the encoding of [`domain::codec`].

use std::sync::Arc;

use bytes::Bytes;
use domain::{
    audit::Origin,
    codec,
    envelope::{Command, Outcome, Request},
    id::NodeId,
    principal::Principal,
    rejected::Rejected,
    trace::Trace,
};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, VoteRequest,
    VoteResponse,
};
use proto::peer::Frame;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tonic::Status;

use crate::{
    snapshot::Header,
    types::{Ballot, LogEntry, Position, TypeConfig},
};

pub(crate) fn encode<T: Serialize>(body: &T) -> Frame {
    Frame { body: Bytes::from(codec::encode(body)) }
}

pub(crate) fn decode<T: DeserializeOwned>(frame: &Frame) -> Result<T, Status> {
    codec::decode(&frame.body).map_err(|error| Status::invalid_argument(error.to_string()))
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AppendRequest {
    ballot: Ballot,
    previous: Option<Position>,
    entries: Vec<LogEntry>,
    committed: Option<Position>,
}

impl AppendRequest {
    pub(crate) fn of(request: AppendEntriesRequest<TypeConfig>) -> AppendRequest {
        AppendRequest {
            ballot: request.vote.into(),
            previous: request.prev_log_id.map(Into::into),
            entries: request.entries.into_iter().map(LogEntry::of).collect(),
            committed: request.leader_commit.map(Into::into),
        }
    }

    pub(crate) fn into_request(self) -> std::io::Result<AppendEntriesRequest<TypeConfig>> {
        let entries =
            self.entries.into_iter().map(LogEntry::into_entry).collect::<Result<_, _>>()?;
        Ok(AppendEntriesRequest {
            vote: self.ballot.into(),
            prev_log_id: self.previous.map(Into::into),
            entries,
            leader_commit: self.committed.map(Into::into),
        })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) enum AppendResponse {
    Upto(Option<Position>),
    Conflict(Position),
    HigherVote(Ballot),
}

impl AppendResponse {
    pub(crate) fn of(result: AppendResult<TypeConfig>) -> AppendResponse {
        match result {
            Ok(upto) => AppendResponse::Upto(upto.map(Into::into)),
            // Without the hint, the leader finds the last common entry by binary search.
            Err(AppendError::Conflict { log_id, hint: _ }) => {
                AppendResponse::Conflict(log_id.into())
            }
            Err(AppendError::HigherVote(vote)) => AppendResponse::HigherVote(vote.into()),
        }
    }

    pub(crate) fn into_result(self) -> AppendResult<TypeConfig> {
        match self {
            AppendResponse::Upto(upto) => Ok(upto.map(Into::into)),
            AppendResponse::Conflict(at) => {
                Err(AppendError::Conflict { log_id: at.into(), hint: None })
            }
            AppendResponse::HigherVote(ballot) => Err(AppendError::HigherVote(ballot.into())),
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct VoteRequestBody {
    pub(crate) pre: bool,
    ballot: Ballot,
    last: Option<Position>,
    transfer: bool,
}

impl VoteRequestBody {
    pub(crate) fn of(request: &VoteRequest<TypeConfig>, pre: bool) -> VoteRequestBody {
        VoteRequestBody {
            pre,
            ballot: request.vote.into(),
            last: request.last_log_id.map(Into::into),
            transfer: request.leadership_transfer_from.is_some(),
        }
    }

    /// The message does not say which leader has asked for a transfer, so the receiver assumes its own `leader`. That
    /// is safe only because no read relies on a leader's lease.
    pub(crate) fn into_request(self, leader: Option<Ballot>) -> VoteRequest<TypeConfig> {
        VoteRequest {
            vote: self.ballot.into(),
            last_log_id: self.last.map(Into::into),
            leadership_transfer_from: leader.filter(|_| self.transfer).map(Into::into),
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct VoteResponseBody {
    ballot: Ballot,
    granted: bool,
    last: Option<Position>,
}

impl VoteResponseBody {
    pub(crate) fn of(response: &VoteResponse<TypeConfig>) -> VoteResponseBody {
        VoteResponseBody {
            ballot: response.vote.into(),
            granted: response.vote_granted,
            last: response.last_log_id.map(Into::into),
        }
    }

    pub(crate) fn into_response(self) -> VoteResponse<TypeConfig> {
        VoteResponse {
            vote: self.ballot.into(),
            vote_granted: self.granted,
            last_log_id: self.last.map(Into::into),
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AnnounceSnapshot {
    pub(crate) ballot: Ballot,
    pub(crate) header: Header,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TransferLeader {
    from: Ballot,
    to: NodeId,
    last: Option<Position>,
}

impl TransferLeader {
    pub(crate) fn of(request: &TransferLeaderRequest<TypeConfig>) -> TransferLeader {
        TransferLeader {
            from: (*request.from_leader()).into(),
            to: *request.to_node_id(),
            last: request.last_log_id().copied().map(Into::into),
        }
    }

    pub(crate) fn into_request(self) -> TransferLeaderRequest<TypeConfig> {
        TransferLeaderRequest::new(self.from.into(), self.to, self.last.map(Into::into))
    }
}

/// A command forwarded to the leader, which adds the timestamps.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProposeRequest {
    pub(crate) principal: Principal,
    pub(crate) request: Option<Request>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) origin: Option<Arc<Origin>>,
    /// The ballot of the only leader that may append it, so that an attempt lost with one leader is not executed by a
    /// later one.
    #[serde(rename = "only_by", default, skip_serializing_if = "Option::is_none")]
    pub(crate) pinned_leader: Option<Ballot>,
    #[serde(with = "codec::shared")]
    pub(crate) command: Command,
}

/// The outcome of a proposal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum ProposeResponse {
    Accepted(Outcome),
    Rejected(Rejected),
    /// Not executed. Holds the leader to try instead, if known.
    NotLeader(Option<NodeId>),
    /// Not executed, and currently not possible.
    Unavailable(String),
    /// Possibly executed.
    Unknown(String),
}

/// Asks whether a node's vote is still `ballot`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConfirmRequest {
    pub(crate) number: u64,
    pub(crate) ballot: Ballot,
}

/// The response to `ConfirmRequest`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConfirmResponse {
    /// The number of the request.
    pub(crate) number: u64,
    pub(crate) holds: bool,
}

/// The response to a request for a read index.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum ReadIndexResponse {
    Entry(Option<Position>),
    NotLeader(Option<NodeId>),
    Unavailable(String),
}
