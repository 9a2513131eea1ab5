//! Sends the checkpoints of this node's VMs to their standby sites.

use std::{sync::Arc, time::Duration};

use cloud::PeerError;
use domain::{
    State,
    envelope::Command,
    id::VmId,
    remote::{Destination, Right},
    standby::{CopyReport, StandbyCommand},
    vm::Vm,
};
use raft_store::{Consistency, Store};
use tokio::time::Instant;

use crate::{
    context::{Clouds, LocalHost, NodeContext},
    host::host_guard::host_if_leased,
    periodic::PeriodicTask,
    remote::{self, Peers},
    transfer::{Copier, CopyState, Cursor, Jobs, Round},
};

/// The VMs that one node copies at a time. They take turns, so that a large one does not delay the others.
const COPIES_MAX: usize = 8;
const TURN: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(crate) struct StandbyCopies {
    jobs: Jobs<VmId, Cursor>,
    peers: Peers,
}

impl PeriodicTask for StandbyCopies {
    const NAME: &str = "standby_copies";
    const EVERY: Duration = Duration::from_millis(500);
    // It only starts tasks.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let (Some(clouds), view) = (&context.clouds, context.store.view()) else { return };
        let mut due = due_vms(context, &view.state);
        self.jobs.retain(RETRY_DELAY_MAX, |id| due.iter().any(|(vm, _)| vm.id == *id)).await;
        due.sort_by_key(|(vm, _)| {
            (self.jobs.ready_at(&vm.id), vm.replication().map(|it| it.begun_ms))
        });
        for (vm, host) in due {
            self.jobs.start(vm.id, (COPIES_MAX, |_: &VmId| true), |cursor| {
                let job = Job {
                    store: context.store.clone(),
                    clouds: clouds.clone(),
                    peers: self.peers.clone(),
                    copier: Copier::new(context, host),
                    host: host.clone(),
                    vm: vm.id,
                };
                job.run(cursor)
            });
        }
    }
}

fn due_vms<'a>(
    context: &'a NodeContext,
    state: &'a State,
) -> Vec<(&'a Arc<Vm>, &'a Arc<LocalHost>)> {
    let projects = state.standbys.values().filter(|row| row.outbound.is_some());
    let vms = projects.flat_map(|row| state.vms_in(&row.project)).filter(|vm| is_due(state, vm));
    let on_host = |vm: &'a Arc<Vm>| {
        let host = context
            .hosts
            .iter()
            .find(|host| state.host_of(vm).is_some_and(|it| it.id == host.id))?;
        host_if_leased(&context.store, state, host).map(|_| (vm, host))
    };
    vms.filter_map(on_host).collect()
}

/// Whether a VM has a checkpoint to send. The leader asks the other site about VMs that await their standby.
fn is_due(state: &State, vm: &Vm) -> bool {
    let is_sending = vm.replication().is_some_and(|replication| replication.sending.is_some());
    is_sending && !vm.deleting && !state.awaits_standby(vm)
}

struct Job {
    store: Store,
    clouds: Arc<dyn Clouds>,
    peers: Peers,
    copier: Copier,
    host: Arc<LocalHost>,
    vm: VmId,
}

/// The result of one step.
enum Step {
    /// The next one follows at once.
    Advanced,
    /// A host is not ready, or the VM was taken over.
    Waiting,
    /// It has something to report.
    Report(CopyReport),
}

impl Job {
    /// Takes steps until the turn is over, nothing is due, or one fails.
    async fn run(self, mut cursor: Cursor) -> Result<Cursor, Cursor> {
        let (begun, mut has_failed) = (Instant::now(), false);
        while begun.elapsed() < TURN && !has_failed {
            // The lease must be read before the standby site is asked.
            let Ok(view) = self.store.read(Consistency::Linearizable).await else { break };
            let state = &view.state;
            let Some(vm) = state.vms.get(&self.vm).filter(|vm| is_due(state, vm)) else { break };
            let host = state.host_of(vm).filter(|host| host.id == self.host.id);
            let (Some(host), Some(outbound)) = (host, state.outbound(&vm.project)) else { break };
            let step = self.step(state, vm, &outbound.to, &mut cursor).await;
            let report = match step {
                Ok(Step::Advanced) => continue,
                Ok(Step::Waiting) => {
                    tokio::time::sleep((begun.elapsed() / 8).max(POLL_INTERVAL)).await;
                    continue;
                }
                Ok(Step::Report(report)) => report,
                Err(error) => CopyReport::Stalled(remote::describe(state, &outbound.to, &error)),
            };
            has_failed = matches!(report, CopyReport::Stalled(_) | CopyReport::Refused(..));
            let known = vm.replication().and_then(|it| it.problem.as_ref());
            if !matches!(&report, CopyReport::Stalled(problem) if Some(problem) == known) {
                let (term, lease) = (vm.remote_term(), host.fence);
                let command = StandbyCommand::Report { vm: vm.id, term, lease, report };
                remote::propose(&self.store, Command::Standby(command)).await;
            }
        }
        if has_failed { Err(cursor) } else { Ok(cursor) }
    }

    async fn step(
        &self,
        state: &State,
        vm: &Vm,
        to: &Destination,
        cursor: &mut Cursor,
    ) -> Result<Step, PeerError> {
        let peer = &self.peers.connect(&*self.clouds, state, to).await?;
        let there = peer.vm(vm.id).await?;
        match state.right_to_run(vm, to, there.as_ref()) {
            Right::Kept => {}
            // The leader follows the response to its next plan.
            Right::Lost | Right::Returned | Right::Disputed(_) => return Ok(Step::Waiting),
        }
        let sending =
            vm.replication().and_then(|it| it.sending).filter(|_| !state.awaits_standby(vm));
        let Some(checkpoint) = sending else { return Ok(Step::Report(CopyReport::Confirmed)) };
        if state.providers.get(&to.provider).is_some_and(|it| it.is_on_hold(state)) {
            return Err(PeerError::Transient(
                "it is on hold; see `novacron provider confirm`".to_owned(),
            ));
        }
        let (round, term_there) = (
            Round { state, vm, to, peer, checkpoint, operation: None },
            there.as_ref().map(|it| it.term),
        );
        Ok(match self.copier.step(&round, there, cursor).await {
            Ok(CopyState::Advanced) => Step::Advanced,
            Ok(CopyState::Waiting(reason)) if reason.is_empty() => Step::Waiting,
            Ok(CopyState::Waiting(reason)) => return Err(PeerError::Transient(reason)),
            Ok(CopyState::Complete) => Step::Report(CopyReport::Copied),
            Err(error @ PeerError::Refused(_)) => {
                let reason = remote::describe(state, to, &error);
                Step::Report(CopyReport::Refused(term_there.unwrap_or_default(), reason))
            }
            Err(error @ PeerError::Transient(_)) => return Err(error),
        })
    }
}
