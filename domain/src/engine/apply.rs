//! Applies log entries to the state. Every node applies the same entries and gets the same result.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use crate::{
    Draft, Feature, State, access,
    audit::{self, Line},
    envelope::{Envelope, Outcome},
    event::{Change, Event},
    fingerprint::{self, Format},
    id::Digest,
    operation,
    reconcile::reconcile,
    rejected::{Reason, Rejected},
    released,
    request::CompletedRequest,
};

/// The result of applying one entry.
pub struct Applied {
    /// The state after the entry.
    pub state: State,
    /// The response to the proposer.
    pub reply: Result<Outcome, Rejected>,
}

impl State {
    /// Applies the log entry `index`, which carries `envelope`, to a copy of the state. For consecutive entries an
    /// [`Applier`] is cheaper.
    #[must_use]
    pub fn apply(&self, index: u64, envelope: Envelope) -> Applied {
        let mut applier = Applier::new(self.clone());
        let reply = applier.apply(index, envelope);
        Applied { state: applier.finish(), reply }
    }
}

/// Applies consecutive entries in place. The first entry copies the parts of tables that it shares with readers'
/// snapshots; later entries change those parts without copying.
pub struct Applier {
    state: State,
    /// A checkpoint. If a command is refused after it has changed the state, the state is rebuilt from this and
    /// `since_checkpoint`.
    checkpoint: State,
    since_checkpoint: Vec<(u64, Envelope)>,
    audit_lines: Vec<Line>,
}

/// Entries between checkpoints: at most this many are kept in memory and replayed.
const CHECKPOINT_INTERVAL: usize = 64;

impl Applier {
    /// Creates an applier that starts from `state`.
    #[must_use]
    pub fn new(state: State) -> Applier {
        Applier {
            checkpoint: state.clone(),
            state,
            since_checkpoint: Vec::new(),
            audit_lines: Vec::new(),
        }
    }

    /// The state after the newest entry.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Takes the audit records of the entries since the last call.
    pub fn take_audit_lines(&mut self) -> Vec<Line> {
        std::mem::take(&mut self.audit_lines)
    }

    /// The state after the last entry.
    #[must_use]
    pub fn finish(self) -> State {
        self.state
    }

    /// Advances past an entry without a command: a new leader's blank entry, or a membership change.
    pub fn skip(&mut self, index: u64) {
        self.state = self.state.skip(index);
        self.take_checkpoint();
    }

    /// Applies the log entry `index`, which carries `envelope`. A refused command only advances the index, the time and
    /// the history's hash.
    ///
    /// # Errors
    /// If the command is refused. A command whose handler panics is refused as a bug. That happens on every node,
    /// because all run the handler on the same state.
    pub fn apply(&mut self, index: u64, mut envelope: Envelope) -> Result<Outcome, Rejected> {
        let record = audit::begin(&self.state, &mut envelope);
        let head = self.state.audit_head;
        let mut replaced = Vec::new();
        let reply =
            self.apply_unrecorded(index, envelope, record.is_some().then_some(&mut replaced));

        // A replay does not rebuild the head.
        self.state.audit_head = head;
        if let Some(record) = record {
            audit::finish(&mut self.state, record, &reply, replaced, &mut self.audit_lines);
        }
        reply
    }

    fn apply_unrecorded(
        &mut self,
        index: u64,
        envelope: Envelope,
        replaced: Option<&mut Vec<Change>>,
    ) -> Result<Outcome, Rejected> {
        let chain = self.state.chain;
        let reply = match apply_entry(&mut self.state, index, &envelope, replaced) {
            Ok(reply) => {
                self.since_checkpoint.push((index, envelope));
                if self.since_checkpoint.len() >= CHECKPOINT_INTERVAL {
                    self.take_checkpoint();
                }
                return reply;
            }
            Err(PartiallyApplied(rejected)) => Err(rejected),
        };
        self.replay(chain);
        advance_index_and_time(&mut self.state, index, &envelope);
        hash_unchanged(&mut self.state, &reply);
        self.take_checkpoint();
        reply
    }

    fn take_checkpoint(&mut self) {
        self.checkpoint = self.state.clone();
        self.since_checkpoint.clear();
    }

    /// Rebuilds the state from the checkpoint, and asserts that its history has the hash `chain`.
    fn replay(&mut self, chain: Digest) {
        self.state = self.checkpoint.clone();
        for (index, envelope) in &self.since_checkpoint {
            let replayed = apply_entry(&mut self.state, *index, envelope, None);
            assert!(replayed.is_ok(), "entry {index} has a different result on replay");
        }
        assert_eq!(self.state.chain, chain, "replaying the same entries gave a different state");
    }
}

/// The command was refused after it had begun to change the state.
struct PartiallyApplied(Rejected);

fn advance_index_and_time(state: &mut State, index: u64, envelope: &Envelope) {
    debug_assert!(index > state.index || state.index == 0, "{index} after {}", state.index);
    state.index = index;
    state.now_ms = state.now_ms.max(envelope.at_ms);
    if state.has(Feature::Costs) {
        state.last_wall_ms = envelope.wall_ms;
    }
    state.requests.evict(state.now_ms);
    if state.has(Feature::ExpiringBursts) {
        state.events.evict(state.now_ms);
    }
}

/// Applies one entry. After the outer `Err` the state is unusable and must be rebuilt. If the entry is accepted,
/// `replaced` gets the earlier versions of its rows.
fn apply_entry(
    state: &mut State,
    index: u64,
    envelope: &Envelope,
    replaced: Option<&mut Vec<Change>>,
) -> Result<Result<Outcome, Rejected>, PartiallyApplied> {
    advance_index_and_time(state, index, envelope);
    let draft = Draft::new(std::mem::take(state), envelope.principal.clone(), envelope.wall_ms);
    let mut draft = draft.with_trace(envelope.trace);
    if replaced.is_some() {
        draft.keep_replaced_rows();
    }

    let decision = catch_unwind(AssertUnwindSafe(|| decide_entry(&mut draft, envelope)));
    let bug =
        "NovaCron failed while deciding about the request; nothing was changed; please report it";
    let decision = decision.unwrap_or_else(|_| Err(Rejected::new(Reason::Bug, bug)));
    let reply = match decision {
        Ok(Decision::Accepted) => {
            if let Some(replaced) = replaced {
                *replaced = draft.take_replaced_rows();
            }
            return Ok(Ok(accept(state, draft, envelope)));
        }
        Ok(Decision::Duplicate(outcome)) => Ok(outcome),
        Err(rejected) if draft.is_changed() => return Err(PartiallyApplied(rejected)),
        Err(rejected) => Err(rejected),
    };
    *state = draft.finish().0;
    hash_unchanged(state, &reply);
    Ok(reply)
}

enum Decision {
    Accepted,
    /// The same request was accepted before.
    Duplicate(Outcome),
}

/// Checks for a repeated request, then authorizes, then runs the handler. In this order a retry does not fail on an
/// etag that its own first attempt has changed.
fn decide_entry(draft: &mut Draft, envelope: &Envelope) -> Result<Decision, Rejected> {
    if let Some(request) = &envelope.request
        && let Some(outcome) = draft.state().earlier_response(&envelope.principal, request)?
    {
        return Ok(Decision::Duplicate(outcome));
    }
    access::authorize(draft.state(), &envelope.principal, &envelope.command, envelope.wall_ms)?;
    envelope.command.clone().decide(draft)?;
    reconcile(draft);
    operation::assign_workers(draft);
    Ok(Decision::Accepted)
}

fn accept(state: &mut State, mut draft: Draft, envelope: &Envelope) -> Outcome {
    let projects = draft.take_removed_row_projects();
    let (after, changes, outcome) = draft.finish();
    *state = after;
    let event = (!changes.is_empty() || envelope.request.is_some()).then(|| {
        Arc::new(Event {
            revision: state.revision(),
            at_ms: state.now_ms,
            wall_ms: envelope.wall_ms,
            principal: envelope.principal.clone(),
            request: envelope.request.clone(),
            outcome: outcome.clone(),
            changes,
            projects,
        })
    });
    if let Some(request) = &envelope.request {
        state.requests.insert(CompletedRequest {
            principal: envelope.principal.clone(),
            id: request.id,
            digest: request.digest,
            index: state.index,
            at_ms: state.now_ms,
            outcome: outcome.clone(),
        });
    }
    let mut effect = Vec::new();
    if let Some(event) = event {
        // Reserve first, so that an event with thousands of rows does not reallocate the buffer repeatedly.
        const ROW_BYTES: usize = 1024;
        effect.reserve(ROW_BYTES * (1 + event.changes.len()));
        if state.has(Feature::SparseFingerprints) {
            fingerprint::append(&mut effect, &*event, Format::Named);
        } else {
            released::protocol5::fingerprint::append_event(state, &mut effect, &event);
        }
        state.events.push(event);
    }
    state.chain = next_hash(state, &effect);
    outcome
}

fn hash_unchanged(state: &mut State, reply: &Result<Outcome, Rejected>) {
    let effect = match reply {
        Ok(_) => "answered",
        Err(rejected) => rejected.reason.code(),
    };
    state.chain = next_hash(state, effect.as_bytes());
}

/// Computes the next value of the history's chained hash.
fn next_hash(state: &State, effect: &[u8]) -> Digest {
    let (index, now) = (state.index.to_be_bytes(), state.now_ms.to_be_bytes());
    let parts: [&[u8]; 4] = [state.chain.as_bytes(), &index, &now, effect];
    // The hash only detects accidental divergence between nodes. It is not a defence against attackers, so a fast one
    // is enough.
    Digest::fast_hash(&parts)
}
