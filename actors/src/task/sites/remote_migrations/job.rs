//! One migration. Each attempt reads both clusters' state and takes the next step, so any node can continue it.

use std::{sync::Arc, time::Duration};

use cloud::{PeerCluster, PeerError};
use domain::{
    State,
    envelope::Command,
    id::{OperationId, VmId},
    limit,
    remote::{Order, Outgoing, RemoteCommand, SourceReport, Standing, Step},
    setting::Key,
    vm::{Phase, Vm},
};
use raft_store::{Consistency, Store};
use tokio::time::Instant;

use super::is_due;
use crate::{
    context::Clouds,
    jitter::with_jitter,
    remote::{self, Peers},
    transfer::{Copier, CopyState, Cursor, Round},
};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
pub(super) const RETRY_DELAY_MAX: Duration = Duration::from_secs(10);
/// A migration that has stopped its guest is rolled back after this time without progress.
const STOPPED_TIMEOUT: Duration = Duration::from_secs(60);
/// A cancellation is sent for this long, milliseconds. Afterwards a user must delete the target's copy.
const CANCEL_TIMEOUT_MS: u64 = 3_600_000;

pub(super) struct Job {
    pub(super) store: Store,
    pub(super) clouds: Arc<dyn Clouds>,
    pub(super) peers: Peers,
    /// `None` on the leader, which only sends orders.
    pub(super) copier: Option<Copier>,
    pub(super) vm: VmId,
    pub(super) operation: OperationId,
}

/// The result of an attempt that did not fail.
enum Attempt {
    /// The migration is not stalled.
    Advanced,
    /// It waits for a host, for this reason. The reason can be empty.
    Waiting(String),
    /// The step has ended.
    Ended(SourceReport),
}

/// The input of an attempt.
struct Input<'a> {
    state: &'a State,
    vm: &'a Vm,
    outgoing: &'a Outgoing,
    peer: &'a PeerCluster,
}

impl Input<'_> {
    async fn order(&self, order: Order) -> Result<Attempt, PeerError> {
        let vm = (self.vm.id, self.vm.remote_term());
        self.peer.order(vm, &order, false).await.map(|()| Attempt::Advanced)
    }
}

impl Job {
    /// Runs until nothing is due. Cancellation is safe at any point.
    pub(super) async fn run(self) -> Result<(), ()> {
        let (mut cursor, mut advanced_at) = (Cursor::default(), Instant::now());
        loop {
            // A node that lags could order an activation that a user has since overruled.
            let Ok(view) = self.store.read(Consistency::Linearizable).await else { return Err(()) };
            let state = &view.state;
            let Some(vm) = state.vms.get(&self.vm) else { return Ok(()) };
            let outgoing = vm.outgoing().filter(|it| it.operation == self.operation);
            let Some(outgoing) = outgoing.filter(|it| is_due(state, vm, it)) else { return Ok(()) };
            let result = match self.peers.connect(&*self.clouds, state, &outgoing.to).await {
                Ok(peer) => {
                    self.attempt(&Input { state, vm, outgoing, peer: &peer }, &mut cursor).await
                }
                Err(error) => Err(error),
            };
            advanced_at = advanced_at.max(cursor.advanced_at.unwrap_or(advanced_at));
            let (problem, is_final) = match result {
                Ok(Attempt::Advanced) => {
                    advanced_at = Instant::now();
                    (String::new(), false)
                }
                Ok(Attempt::Ended(report)) => {
                    self.report(report).await;
                    advanced_at = Instant::now();
                    continue;
                }
                Ok(Attempt::Waiting(reason)) if reason.is_empty() => (reason, false),
                Ok(Attempt::Waiting(reason)) => {
                    (remote::describe(state, &outgoing.to, &PeerError::Transient(reason)), false)
                }
                Err(error) => (
                    remote::describe(state, &outgoing.to, &error),
                    matches!(error, PeerError::Refused(_)),
                ),
            };
            let stalled = advanced_at.elapsed();
            if let Some(report) = setback(state, outgoing, &problem, is_final, stalled) {
                self.report(report).await;
            }
            let delay = (stalled / 8).clamp(POLL_INTERVAL, RETRY_DELAY_MAX);
            tokio::time::sleep(with_jitter(delay)).await;
        }
    }

    async fn attempt(&self, input: &Input<'_>, cursor: &mut Cursor) -> Result<Attempt, PeerError> {
        match input.outgoing.step {
            Step::Copy | Step::Final => self.copy(input, cursor).await,
            // The grace period limits this step.
            Step::Stop => Ok(Attempt::Advanced),
            Step::Stream => self.stream(input).await,
            Step::Activate => activate(input).await,
            // If the target has lost the VM, the copy here is all that is left.
            Step::Keep(_) => {
                let there = input.peer.vm(self.vm).await?;
                let there = there.filter(|it| it.phase != Some(Phase::Deleting));
                Ok(match there.filter(|it| it.has_taken_over(input.vm.remote_term())) {
                    Some(there) if there.has_disks() => Attempt::Ended(SourceReport::Expired),
                    Some(_) => Attempt::Waiting(String::new()),
                    None => Attempt::Ended(SourceReport::Finished),
                })
            }
            Step::Cancel => {
                input.order(Order::Cancel).await.map(|_| Attempt::Ended(SourceReport::Finished))
            }
        }
    }

    async fn copy(&self, input: &Input<'_>, cursor: &mut Cursor) -> Result<Attempt, PeerError> {
        let Input { state, vm, outgoing: Outgoing { to, checkpoint, rounds, .. }, peer } = *input;
        let Some(copier) = &self.copier else { return Ok(Attempt::Waiting(String::new())) };
        let there = match peer.vm(vm.id).await? {
            Some(there) if there.standing(vm.remote_term()) == Standing::Replaced => {
                remote::yield_to(&self.store, state, vm, to, there).await;
                return Ok(Attempt::Advanced);
            }
            there => there,
        };
        let (checkpoint, operation) = (*checkpoint, Some((self.operation, *rounds)));
        let round = Round { state, vm, to, peer, checkpoint, operation };
        Ok(match copier.step(&round, there, cursor).await? {
            CopyState::Advanced => Attempt::Advanced,
            CopyState::Waiting(reason) => Attempt::Waiting(reason),
            CopyState::Complete => Attempt::Ended(SourceReport::Copied(checkpoint)),
        })
    }

    /// Sends the running guest. It is paused until the activation, so that follows the switch without another question.
    async fn stream(&self, input: &Input<'_>) -> Result<Attempt, PeerError> {
        let Input { state, vm, outgoing: Outgoing { to, checkpoint, rounds, .. }, peer } = *input;
        let Some((copier, live)) = self.copier.as_ref().zip(to.live) else {
            return Ok(Attempt::Waiting(String::new()));
        };
        let round = Round {
            state,
            vm,
            to,
            peer,
            checkpoint: *checkpoint,
            operation: Some((self.operation, *rounds)),
        };
        let send = async {
            if let Err(error) = copier.stream(&round, live).await? {
                return Ok(Attempt::Ended(SourceReport::StreamFailed(error.message)));
            }
            // The host reports the guest's end, which causes the switch.
            tokio::time::sleep(RETRY_DELAY_MAX).await;
            Ok(Attempt::Waiting(String::new()))
        };
        let outgoing = |state: &State| {
            state.vms.get(&vm.id)?.outgoing().filter(|it| it.operation == self.operation).cloned()
        };
        let mut views = self.store.views();
        let next_step = async {
            let view = views
                .wait_for(|view| outgoing(&view.state).is_none_or(|it| it.step != Step::Stream));
            outgoing(&view.await.ok()?.state)
        };
        let next = tokio::select! {
            result = send => return result,
            next = next_step => next.filter(|it| it.step == Step::Activate),
        };
        let Some(outgoing) = &next else { return Ok(Attempt::Advanced) };
        // The next attempt repeats a failed order.
        order_activation(&Input { outgoing, ..*input }).await.or(Ok(Attempt::Advanced))
    }

    async fn report(&self, report: SourceReport) {
        let command = RemoteCommand::Report { vm: self.vm, operation: self.operation, report };
        remote::propose(&self.store, Command::Remote(command)).await;
    }
}

/// Returns the report about an attempt that has not advanced, unless the log has it.
fn setback(
    state: &State,
    outgoing: &Outgoing,
    problem: &str,
    is_final: bool,
    stalled: Duration,
) -> Option<SourceReport> {
    let problem = limit::truncate(problem);
    let mut timeout = Duration::from_millis(state.setting(Key::OperationDeadlineMs));
    if outgoing.has_stopped_guest {
        timeout = timeout.min(STOPPED_TIMEOUT);
    }
    match outgoing.step {
        Step::Cancel => {
            let is_late = state.now_ms > outgoing.since_ms + CANCEL_TIMEOUT_MS;
            (is_final || is_late).then_some(SourceReport::Finished)
        }
        Step::Keep(_) => is_final.then_some(SourceReport::Finished),
        Step::Stream if is_final || stalled > STOPPED_TIMEOUT => {
            Some(SourceReport::StreamFailed(problem))
        }
        _ if is_final => Some(SourceReport::Failed(problem)),
        step if step.is_before_switch() && stalled > timeout => {
            let reason = if problem.is_empty() { "a host is not ready" } else { &problem };
            Some(SourceReport::Failed(format!("no progress for {} s: {reason}", timeout.as_secs())))
        }
        Step::Copy | Step::Stop | Step::Final | Step::Stream | Step::Activate => {
            let operation = state.operations.get(&outgoing.operation);
            let is_new = operation.is_some_and(|it| !it.status.is_final() && it.message != problem);
            (is_new && !problem.is_empty()).then_some(SourceReport::Progress(None, problem))
        }
    }
}

async fn order_activation(input: &Input<'_>) -> Result<Attempt, PeerError> {
    let Input { state, vm, outgoing, .. } = *input;
    let checkpoint = state.snapshots_of(vm.id).find(|row| row.layer == outgoing.checkpoint);
    let checkpoint =
        checkpoint.ok_or_else(|| PeerError::Refused("the checkpoint is lost".to_owned()))?;
    let (start, keep_s) = (outgoing.has_stopped_guest, outgoing.to.keep_s);
    input.order(Order::Activate { snapshot: state.snapshot_id(checkpoint), start, keep_s }).await
}

/// Orders the activation, and waits until the guest is in its desired state.
async fn activate(input: &Input<'_>) -> Result<Attempt, PeerError> {
    let Input { state, vm, outgoing, peer } = *input;
    let Some(there) = peer.vm(vm.id).await?.filter(|it| it.has_taken_over(vm.remote_term())) else {
        return order_activation(input).await;
    };
    let is_late = state.operations.get(&outgoing.operation).is_none_or(|it| it.status.is_final());
    let is_settled = matches!(there.phase, Some(Phase::Running | Phase::Stopped | Phase::Paused));
    Ok(if is_settled || there.term > vm.remote_term() {
        Attempt::Ended(SourceReport::Activated)
    } else if is_late || there.phase == Some(Phase::Failed) {
        let reason = format!("the guest does not start in the other cluster: {}", there.message);
        Attempt::Ended(SourceReport::Failed(reason))
    } else {
        Attempt::Waiting(there.message)
    })
}
