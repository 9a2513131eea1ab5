//! Confirms leadership for linearizable reads, in one round for all concurrent reads: a majority of the voters confirms
//! that it has cast no later vote. Why that suffices: docs/adr/0022-a-quorum-confirms-linearizable-reads.md.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use domain::id::NodeId;
use futures_util::{
    Stream, StreamExt, TryStreamExt, future,
    stream::{self, BoxStream, SelectAll},
};
use proto::peer::Frame;
use tokio::{
    sync::{mpsc, oneshot},
    time::Instant,
};
use tonic::Status;

use crate::{
    transport::{
        PeerPool,
        wire::{self, ConfirmRequest, ConfirmResponse},
    },
    types::Ballot,
    wal::Journal,
};

/// Longest wait for a majority. After it, the read falls back to openraft's ReadIndex.
const TIMEOUT: Duration = Duration::from_millis(250);
/// A round first asks only the majority that confirmed the last one. The other voters are asked after this delay.
const HEDGE_DELAY: Duration = Duration::from_millis(10);
/// One of this many rounds asks all voters at once, to find the fastest majority.
const ASK_ALL_EVERY: u64 = 64;
/// Delay before reconnecting to an unreachable peer.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);
/// Most queued checks. Further reads fall back to ReadIndex.
const QUEUED_MAX: usize = 4_096;
/// Most queued requests per peer. Rounds run one at a time, so few are outstanding.
const PEER_QUEUE_MAX: usize = 8;

/// Handle of the task that confirms leadership.
pub(crate) struct LeadershipCheck(mpsc::Sender<Check>);

/// A request to check that `ballot` (the leader's Raft vote) is still the vote of a majority of each voter set.
struct Check {
    ballot: Ballot,
    voter_sets: BTreeSet<BTreeSet<NodeId>>,
    reply: oneshot::Sender<bool>,
}

impl LeadershipCheck {
    /// Starts the task, which ends when the handle is dropped.
    pub(crate) fn start(me: NodeId, pool: Arc<PeerPool>, log: Arc<dyn Journal>) -> LeadershipCheck {
        let (sender, checks) = mpsc::channel(QUEUED_MAX);
        let (streams, responses, round_number) = (BTreeMap::new(), SelectAll::new(), 0);
        let fastest = BTreeSet::new();
        tokio::spawn(
            ConfirmationTask { me, pool, log, streams, responses, round_number, fastest }
                .run(checks),
        );
        LeadershipCheck(sender)
    }

    /// Returns true if none of these voter sets can have elected a leader after `ballot` before this call. False proves
    /// nothing.
    pub(crate) async fn holds(
        &self,
        ballot: Ballot,
        voter_sets: BTreeSet<BTreeSet<NodeId>>,
    ) -> bool {
        let (reply, result) = oneshot::channel();
        self.0.try_send(Check { ballot, voter_sets, reply }).is_ok()
            && result.await.unwrap_or(false)
    }
}

/// A peer's response.
type PeerResponse = (NodeId, Result<ConfirmResponse, Status>);

struct ConfirmationTask {
    me: NodeId,
    pool: Arc<PeerPool>,
    log: Arc<dyn Journal>,
    streams: BTreeMap<NodeId, PeerStream>,
    responses: SelectAll<BoxStream<'static, PeerResponse>>,
    /// Number of the current round.
    round_number: u64,
    /// The majority that confirmed the last round.
    fastest: BTreeSet<NodeId>,
}

/// The stream to a peer.
enum PeerStream {
    Open(mpsc::Sender<Frame>),
    /// Failed. Do not reconnect before this time.
    Broken(Instant),
}

impl ConfirmationTask {
    async fn run(mut self, mut checks: mpsc::Receiver<Check>) {
        loop {
            let first = tokio::select! {
                biased;
                check = checks.recv() => match check {
                    Some(check) => check,
                    None => return,
                },
                // Late responses only serve to detect broken streams.
                Some((node, response)) = self.responses.next() => {
                    self.mark_broken(node, response.err());
                    continue;
                }
            };
            let mut waiting = vec![first];
            while let Ok(check) = checks.try_recv() {
                waiting.push(check);
            }
            let ballot = waiting[0].ballot;
            let sets = waiting.iter_mut().flat_map(|check| std::mem::take(&mut check.voter_sets));
            let round = self.poll_voters(ballot, sets.collect());
            let is_confirmed = tokio::time::timeout(TIMEOUT, round).await.unwrap_or(false);
            for check in waiting {
                // The caller may have given up.
                let _ = check.reply.send(is_confirmed && check.ballot == ballot);
            }
        }
    }

    /// Asks the voters, and waits for a majority of each set.
    async fn poll_voters(&mut self, ballot: Ballot, voters: BTreeSet<BTreeSet<NodeId>>) -> bool {
        let mut unasked: BTreeSet<NodeId> =
            voters.iter().flatten().copied().filter(|node| *node != self.me).collect();
        self.round_number += 1;
        let frame = wire::encode(&ConfirmRequest { number: self.round_number, ballot });
        // Close the streams to nodes that are no longer voters.
        self.streams.retain(|node, _| unasked.contains(node));
        let mut asks_all = self.round_number.is_multiple_of(ASK_ALL_EVERY);
        let hedge_at = Instant::now() + HEDGE_DELAY;
        let (mut agree, mut failed) = (BTreeSet::from([self.me]), BTreeSet::new());
        loop {
            unasked.retain(|node| {
                let is_due = asks_all || self.fastest.contains(node);
                if is_due && !self.send_to(*node, frame.clone()) {
                    failed.insert(*node);
                }
                !is_due
            });
            if is_majority(&voters, |node| agree.contains(&node)) {
                self.fastest = agree;
                // This node counts towards the majority, so check its own vote too, after all the others.
                return holds(&*self.log, ballot);
            }
            if !is_majority(&voters, |node| !failed.contains(&node) && !unasked.contains(&node)) {
                if unasked.is_empty() {
                    return false;
                }
                asks_all = true;
                continue;
            }
            let next = tokio::select! {
                biased;
                next = self.responses.next() => next,
                () = tokio::time::sleep_until(hedge_at), if !unasked.is_empty() => {
                    asks_all = true;
                    continue;
                }
            };
            let Some((node, response)) = next else { return false };
            match response {
                Ok(ConfirmResponse { number: round_number, holds })
                    if round_number == self.round_number =>
                {
                    let side = if holds { &mut agree } else { &mut failed };
                    side.insert(node);
                }
                Ok(_) => {}
                Err(status) => {
                    failed.insert(node);
                    self.mark_broken(node, Some(status));
                }
            }
        }
    }

    /// Sends a request to a peer. Returns false if it cannot be sent.
    fn send_to(&mut self, node: NodeId, frame: Frame) -> bool {
        if let Some(PeerStream::Broken(until)) = self.streams.get(&node)
            && Instant::now() < *until
        {
            return false;
        }
        if let Some(PeerStream::Open(sender)) = self.streams.get(&node) {
            // If the queue is full, the peer would not respond to this request either.
            return sender.try_send(frame).is_ok();
        }
        let Some(address) = self.pool.address(node) else { return false };
        let (sender, frames) = mpsc::channel(PEER_QUEUE_MAX);
        let _ = sender.try_send(frame);
        self.streams.insert(node, PeerStream::Open(sender));
        self.responses.push(responses(&self.pool, node, &address, frames));
        true
    }

    /// Marks a peer's stream as broken, if there is an error.
    fn mark_broken(&mut self, node: NodeId, broken: Option<Status>) {
        if let Some(status) = broken {
            self.pool.inspect_refusal(&status);
            self.streams.insert(node, PeerStream::Broken(Instant::now() + RECONNECT_DELAY));
        }
    }
}

/// Opens a stream to a peer and returns its responses. The last item is always an error.
fn responses(
    pool: &PeerPool,
    node: NodeId,
    address: &str,
    frames: mpsc::Receiver<Frame>,
) -> BoxStream<'static, PeerResponse> {
    let frames = stream::unfold(frames, async |mut frames| Some((frames.recv().await?, frames)));
    let request = pool.request(node, frames);
    let mut client = pool.client(node, address);
    let opened = async move { client.confirm(request).await.map(tonic::Response::into_inner) };
    let responses = stream::once(opened).try_flatten();
    let responses = responses.map(|frame| wire::decode(&frame?));
    let ended = stream::once(future::ready(Err(Status::unavailable("the peer closed the stream"))));
    until_broken(responses.chain(ended)).map(move |response| (node, response)).boxed()
}

/// Ends a stream after its first error, which is included.
fn until_broken(
    responses: impl Stream<Item = Result<ConfirmResponse, Status>> + Send,
) -> impl Stream<Item = Result<ConfirmResponse, Status>> + Send {
    responses.scan(false, |broken, response| {
        let before = std::mem::replace(broken, response.is_err());
        future::ready((!before).then_some(response))
    })
}

/// Whether this node's vote is still for the term and candidate of `ballot`. A new vote is in the log before any peer
/// learns of it.
pub(crate) fn holds(log: &dyn Journal, ballot: Ballot) -> bool {
    let vote = log.index().ballot;
    vote.is_some_and(|it| (it.term, it.node) == (ballot.term, ballot.node))
}

/// Whether the nodes for which `count` is true are a majority of each set.
fn is_majority(sets: &BTreeSet<BTreeSet<NodeId>>, count: impl Fn(NodeId) -> bool) -> bool {
    let majority = |set: &BTreeSet<NodeId>| {
        let counted = set.iter().filter(|node| count(**node)).count();
        counted * 2 > set.len()
    };
    !sets.is_empty() && sets.iter().all(majority)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{holds, is_majority};
    use crate::{
        types::Ballot,
        wal::{Journal, LogInfo, Record, Wal, WalOptions},
    };

    /// A new vote counts even before it is on disk.
    #[tokio::test]
    async fn vote_for_another_candidate_counts_at_once() {
        let directory = tempfile::tempdir().unwrap();
        let log = Wal::open(directory.path(), WalOptions::default(), LogInfo::default()).unwrap();
        let ballot = |term, node, committed| Ballot { term, node, committed };
        let leads = ballot(3, 2, true);
        assert!(!holds(&log, leads));
        // Successive votes, and whether the leader's ballot holds after each.
        let steps = [
            (ballot(3, 2, false), true),
            (leads, true),
            (ballot(3, 4, false), false),
            (ballot(3, 2, true), true),
            (ballot(4, 2, false), false),
            (ballot(5, 1, true), false),
        ];
        for (vote, still) in steps {
            log.write(vec![Record::Ballot(vote)], Box::new(|_| ()));
            assert_eq!(holds(&log, leads), still, "{vote:?}");
        }
        log.close();
    }

    #[test]
    fn each_set_of_voters_must_agree() {
        let sets = |all: &[&[u64]]| -> BTreeSet<_> {
            all.iter().map(|set| set.iter().copied().collect()).collect()
        };
        // The voter sets, the nodes that agree, and whether they are a quorum.
        type Row<'a> = (&'a [&'a [u64]], &'a [u64], bool);
        let table: &[Row] = &[
            (&[], &[1], false),
            (&[&[]], &[1], false),
            (&[&[1]], &[1], true),
            (&[&[2]], &[1], false),
            (&[&[1, 2, 3]], &[1], false),
            (&[&[1, 2, 3]], &[1, 3], true),
            (&[&[1, 2, 3]], &[1, 4, 5], false),
            (&[&[1, 2, 3, 4]], &[1, 2], false),
            (&[&[1, 2, 3, 4]], &[1, 2, 4], true),
            (&[&[1, 2, 3], &[3, 4, 5]], &[1, 2], false),
            (&[&[1, 2, 3], &[3, 4, 5]], &[1, 3, 5], true),
        ];
        for (all, agree, enough) in table {
            assert_eq!(
                is_majority(&sets(all), |node| agree.contains(&node)),
                *enough,
                "{all:?} {agree:?}"
            );
        }
    }
}
