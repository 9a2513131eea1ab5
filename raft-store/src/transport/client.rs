//! Outgoing Raft RPCs.

use std::{
    fs::File,
    io::Read as _,
    sync::{Arc, OnceLock},
    time::Duration,
};

use domain::id::NodeId;
use futures_util::{StreamExt, stream};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2,
    base::{BoxFuture, BoxStream},
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::RPCOption,
    raft::{
        AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult,
        TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
    },
};
use proto::peer::{Frame, peer_client::PeerClient};
use tokio_stream::Stream;
use tonic::{Request, Status, transport::Channel};

use super::{Pool, heartbeat::HeartbeatStream, notice, run_of, wire};
use crate::{
    state_machine::SnapshotContent,
    types::{Ballot, Peer, Position, TypeConfig, Vote},
    witness::Standing,
};

/// Size of a snapshot chunk.
const PIECE_BYTES: usize = 1 << 20;

type Rpc = RPCError<TypeConfig>;

/// Makes connections for openraft.
pub(crate) struct Network(pub(crate) Arc<Pool>);

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: NodeId, peer: &Peer) -> Connection {
        let (address, failures) = (peer.address.clone(), 0);
        let (pool, purpose) = (self.0.clone(), Purpose::Entries);
        Connection { pool, node: target, address, failures, purpose }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, peer: &Peer) -> Connection {
        let purpose = Purpose::Heartbeats(None);
        Connection { purpose, ..self.new_client(target, peer).await }
    }
}

/// The kind of requests that openraft sends over a connection.
enum Purpose {
    Entries,
    /// Holds the stream of the last heartbeat, for reuse.
    Heartbeats(Option<Box<HeartbeatStream>>),
}

/// openraft's connection to one peer.
pub(crate) struct Connection {
    pool: Arc<Pool>,
    node: NodeId,
    address: String,
    /// Consecutive failures to open a stream.
    failures: u32,
    purpose: Purpose,
}

impl Connection {
    fn client(&self) -> PeerClient<Channel> {
        // The peer's address may have changed since it joined.
        let address = self.pool.address(self.node).unwrap_or_else(|| self.address.clone());
        self.pool.client(self.node, &address)
    }

    /// Builds a Raft request. Fails if this node has lost acknowledged data, or may have.
    fn request<T>(&self, body: T) -> Result<Request<T>, Status> {
        let witness = &self.pool.witness;
        witness.takes_part().map_err(Status::failed_precondition)?;
        Ok(self.pool.greet(self.node, body))
    }

    /// Records that the peer's process `run` has acknowledged the log up to `last` under `ballot`.
    fn saw(&self, run: Option<u64>, ballot: Ballot, last: Option<Position>) {
        self.pool.witness.saw(self.node, run, Standing::new(ballot, last));
    }

    /// Sends a heartbeat over the stream `kept`, or over a new one if that is missing or broken.
    async fn send_heartbeat(
        &mut self,
        kept: Option<Box<HeartbeatStream>>,
        heartbeat: AppendEntriesRequest<TypeConfig>,
    ) -> Result<StreamAppendResult<TypeConfig>, Status> {
        self.pool.tells(&heartbeat);
        let ballot = Ballot::from(heartbeat.vote);
        let frame = wire::pack(&wire::Append::of(heartbeat));
        let answered = match kept {
            Some(mut kept) => kept.ask(frame.clone()).await.ok().map(|answer| (kept, answer)),
            None => None,
        };
        let (heartbeats, answer) = match answered {
            Some(answered) => answered,
            None => {
                let greets = |frames| self.request(frames);
                let begun = HeartbeatStream::begin(self.client(), greets, frame).await?;
                (Box::new(begun.0), begun.1)
            }
        };
        let answer: wire::Appended = wire::unpack(&answer)?;
        // After any other response the peer closes the stream.
        if let wire::Appended::Upto(last) = answer {
            self.saw(heartbeats.run, ballot, last);
            self.purpose = Purpose::Heartbeats(Some(heartbeats));
        }
        Ok(answer.into_result())
    }

    /// Reports a failed call as `Unreachable`, from which openraft backs off. It would retry a network error at once,
    /// many times.
    fn failed(&self, status: &Status) -> Rpc {
        self.pool.heed(status);
        RPCError::Unreachable(Unreachable::new(status))
    }

    /// Backs off after a stream failed to open. openraft's own backoff is part of the request stream, which is never
    /// polled if the connection is refused, so it would retry in a busy loop.
    async fn rest(&mut self) {
        const LEAST_MS: u64 = 10;
        const MOST_MS: u64 = 500;
        let most_ms = (LEAST_MS << self.failures.min(10)).min(MOST_MS);
        self.failures = self.failures.saturating_add(1);
        tokio::time::sleep(Duration::from_millis(fastrand::u64(most_ms / 2..=most_ms))).await;
    }

    async fn vote_as(
        &self,
        request: &VoteRequest<TypeConfig>,
        pre: bool,
        option: &RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, Rpc> {
        let frame = wire::pack(&wire::AskVote::of(request, pre));
        let mut asked = self.request(frame).map_err(|status| self.failed(&status))?;
        asked.set_timeout(option.hard_ttl());
        let answer = self.client().vote(asked).await.map_err(|status| self.failed(&status))?;
        let voted: wire::Voted =
            wire::unpack(answer.get_ref()).map_err(|status| self.failed(&status))?;
        let voted = voted.into_response();
        if voted.vote_granted && !pre {
            self.saw(run_of(answer.metadata()), request.vote.into(), None);
        }
        Ok(voted)
    }
}

impl RaftNetworkV2<TypeConfig> for Connection {
    type SnapshotData = SnapshotContent;

    /// Sends a stream of one request. openraft itself always uses `stream_append`.
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<TypeConfig>, Rpc> {
        let mut answers = self.stream_append(stream::iter([request]), option).await?;
        match answers.next().await {
            Some(Ok(Ok(upto))) => Ok(AppendEntriesResponse::PartialSuccess(upto)),
            Some(Ok(Err(openraft::raft::StreamAppendError::Conflict(_)))) => {
                Ok(AppendEntriesResponse::Conflict)
            }
            Some(Ok(Err(openraft::raft::StreamAppendError::HigherVote(vote)))) => {
                Ok(AppendEntriesResponse::HigherVote(vote))
            }
            Some(Err(error)) => Err(error),
            None => Err(RPCError::Network(NetworkError::from_string("no answer"))),
        }
    }

    fn stream_append<'s, S>(
        &'s mut self,
        mut input: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<StreamAppendResult<TypeConfig>, Rpc>>, Rpc>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            if let Purpose::Heartbeats(kept) = &mut self.purpose {
                // Take the stream, so that it is not reused if this future is dropped before the response.
                let kept = kept.take();
                let Some(heartbeat) = input.next().await else {
                    return Ok(stream::empty().boxed());
                };
                let answer = self.send_heartbeat(kept, heartbeat).await;
                let answer = answer.map_err(|status| self.failed(&status))?;
                return Ok(stream::iter([Ok(answer)]).boxed());
            }
            let pool = self.pool.clone();
            let awaited = pool.awaited(self.node);
            // A request without entries only carries the commit index.
            let requests =
                notice::with_entries(input, |request| request.entries.is_empty(), awaited);
            // All requests of a stream have the same ballot.
            let ballot = Arc::new(OnceLock::new());
            let of_stream = ballot.clone();
            let frames = requests.map(move |request| {
                pool.tells(&request);
                of_stream.get_or_init(|| Ballot::from(request.vote));
                wire::pack(&wire::Append::of(request))
            });
            let answers = match self.request(frames) {
                Ok(request) => self.client().append(request).await,
                Err(status) => Err(status),
            };
            let answers = match answers {
                Ok(answers) => answers,
                Err(status) => {
                    let error = self.failed(&status);
                    self.rest().await;
                    return Err(error);
                }
            };
            self.failures = 0;
            let this = &*self;
            let run = run_of(answers.metadata());
            let answers = answers.into_inner().map(move |answer| {
                let frame = answer.map_err(|status| this.failed(&status))?;
                let answer: wire::Appended =
                    wire::unpack(&frame).map_err(|status| this.failed(&status))?;
                if let (wire::Appended::Upto(last), Some(ballot)) = (&answer, ballot.get()) {
                    this.saw(run, *ballot, *last);
                }
                Ok(answer.into_result())
            });
            Ok(Box::pin(answers) as BoxStream<'s, _>)
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, Rpc> {
        self.vote_as(&request, false, &option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, Rpc> {
        self.vote_as(&request, true, &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: openraft::alias::SnapshotOf<TypeConfig, SnapshotContent>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let file = snapshot.snapshot.file;
        let first = wire::AnnounceSnapshot { ballot: vote.into(), header: file.header.clone() };
        let aside = self.pool.environment.aside;
        let opened = aside.run(move || File::open(&file.path)).await.and_then(|opened| opened);
        let reader = opened.map_err(|error| {
            // A newer snapshot may have replaced it. openraft then asks for the current one again.
            StreamingError::Network(NetworkError::new(&error))
        })?;
        let pieces = stream::unfold(reader, move |mut reader| async move {
            let read = aside.run(move || {
                let mut piece = Vec::with_capacity(PIECE_BYTES);
                let count = (&mut reader).take(PIECE_BYTES as u64).read_to_end(&mut piece)?;
                Ok::<_, std::io::Error>((count > 0).then_some((piece, reader)))
            });
            // A read error ends the stream early, and the receiver detects a truncated file.
            let (piece, reader) = read.await.ok()?.ok()??;
            Some((Frame { body: piece.into() }, reader))
        });
        let frames = stream::iter([wire::pack(&first)]).chain(pieces);
        let mut request = self.request(frames).map_err(|status| self.failed(&status))?;
        request.set_timeout(option.hard_ttl());
        let mut client = self.client();
        let answer = tokio::select! {
            closed = cancel => return Err(StreamingError::Closed(closed)),
            answer = client.snapshot(request) => answer.map_err(|status| self.failed(&status))?,
        };
        let ballot: Ballot =
            wire::unpack(answer.get_ref()).map_err(|status| self.failed(&status))?;
        if (ballot.term, ballot.node) == (first.ballot.term, first.ballot.node) {
            self.saw(run_of(answer.metadata()), ballot, first.header.at);
        }
        Ok(SnapshotResponse::new(ballot.into()))
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, Rpc> {
        let frame = wire::pack(&wire::TransferLeader::of(&request));
        let mut request = self.pool.request(self.node, frame);
        request.set_timeout(option.hard_ttl());
        let answer =
            self.client().transfer_leader(request).await.map_err(|status| self.failed(&status))?;
        let accepted: bool =
            wire::unpack(answer.get_ref()).map_err(|status| self.failed(&status))?;
        if accepted {
            return Ok(Ok(()));
        }
        Err(RPCError::Unreachable(Unreachable::from_string("the peer refused the leadership")))
    }
}
