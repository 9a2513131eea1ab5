//! The actor of one host, a machine or a provider's zone: acquires its lease and reconciles its instances.
//!
//! Each pass checks the instances that changed since the last one. All are checked at the start, after missed events,
//! and periodically. Only `next_action` decides what to do.

mod act;
mod claim;
pub(crate) mod guarding;
mod instance;
mod machine_record;
mod migration;
mod owner;
mod probe;
mod regrant;
mod rented;
mod schedule;
mod shutdown_grace;
mod stray;
mod sweep;
mod timed_waits;
mod volumes;
mod work_queue;
mod zone;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use domain::{
    Revision, State,
    id::{InstanceId, OperationId, VmId},
    instance::{Action, Instance},
    provider::Provider,
};
use ractor::{Actor, ActorCell, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use raft_store::Consistency;
use telemetry::Present;
use tokio::{sync::watch, time::Instant};

use crate::{
    context::{LocalHost, NodeContext},
    injected_panic,
    metrics::{self, Wake},
    reporter::Reporter,
    supervision::{self, ended},
};
use claim::Claim;
pub(crate) use instance::within;
use instance::{InstanceActor, Task, Tools};
use probe::{ProbeActor, Question};
use shutdown_grace::ShutdownGrace;
use timed_waits::TimedWaits;
use volumes::VolumeErrands;
use work_queue::WorkQueue;

/// Polling interval for work whose completion sends no event.
const INTERVAL: Duration = Duration::from_millis(500);
/// Least time between two passes. The first of many changes is handled at once, the rest as a batch.
const PAUSE: Duration = Duration::from_millis(25);
/// Interval between comparisons of all the driver's instances with the state.
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);
/// Delay after an action has failed repeatedly.
const RETRY: Duration = Duration::from_secs(10);
/// Delay after a provider has permanently refused to release a machine. An admin must act first.
const RETRY_BLOCKED: Duration = Duration::from_secs(60);
/// Interval between shutdown requests to a guest.
const ASK_AGAIN: Duration = Duration::from_secs(1);
/// Polling interval for a machine that a provider is creating, changing or deleting.
const LOOK_AGAIN: Duration = Duration::from_secs(5);
/// Least time between two probes for one operation.
const REASK: Duration = Duration::from_secs(1);

pub(crate) const NAME: &str = "host";

pub(crate) struct HostActor {
    _present: Present,
}

pub(crate) struct HostState {
    tools: Tools,
    parallel: usize,
    /// The revision of the last pass. `None`: the next pass checks all instances.
    seen: Option<Revision>,
    /// Instances to recheck, by time.
    due: BTreeSet<(Instant, InstanceId)>,
    waits: TimedWaits,
    /// Instances to check as soon as fewer than `parallel` actions are running.
    ready: WorkQueue,
    /// The grace periods of guests that were asked to shut down.
    shutdown_grace: ShutdownGrace,
    working: BTreeMap<InstanceId, ActorId>,
    /// Running probes. `asked` has the time at which each was last started.
    asking: BTreeMap<OperationId, ActorId>,
    asked: BTreeMap<OperationId, Instant>,
    changes: tokio::sync::broadcast::Receiver<VmId>,
    stops: watch::Receiver<bool>,
    next_sweep: Instant,
    next_look: Instant,
    /// Earliest time for the next report of disk usage.
    next_word: Instant,
    /// Whether this actor has verified that the disks on the host belong to it.
    owned: bool,
    /// Number of orphans left untouched by the last sweep. An increase is logged.
    staying: usize,
    volumes: VolumeErrands,
    /// Rented machines without a VM, by orphan id, and since when every sweep has found them.
    unwanted: BTreeMap<String, Instant>,
    /// Machines from before a restore that were seen stopped. Users may restart them; they are not shut down again.
    ended: BTreeSet<String>,
    claim: Claim,
    regrant: Option<regrant::Regrant>,
}

impl HostActor {
    /// Starts the actor of a host. For a zone, `provider` is the row from which its driver was created.
    pub(crate) async fn start(
        context: Arc<NodeContext>,
        host: Arc<LocalHost>,
        provider: Option<Arc<Provider>>,
        reporter: Reporter,
        stops: watch::Receiver<bool>,
        supervisor: ActorCell,
    ) -> Result<ActorCell, String> {
        let changes = host.driver.changes();
        let (store, images) = (context.store.clone(), context.images.clone());
        let refusals = context.zones.refusals.clone();
        let state = HostState {
            tools: Tools { store, host, reporter, images, provider, refusals },
            changes,
            stops,
            parallel: context.parallel,
            seen: None,
            due: BTreeSet::new(),
            waits: TimedWaits::default(),
            ready: WorkQueue::default(),
            shutdown_grace: ShutdownGrace::default(),
            working: BTreeMap::new(),
            asking: BTreeMap::new(),
            asked: BTreeMap::new(),
            next_sweep: Instant::now(),
            next_look: Instant::now(),
            next_word: Instant::now(),
            owned: false,
            staying: 0,
            volumes: VolumeErrands::default(),
            unwanted: BTreeMap::new(),
            ended: BTreeSet::new(),
            claim: Claim::default(),
            regrant: None,
        };
        supervision::spawn(HostActor { _present: metrics::at_work(NAME) }, state, supervisor).await
    }
}

impl Actor for HostActor {
    type Msg = Wake;
    type State = HostState;
    type Arguments = HostState;

    async fn pre_start(
        &self,
        me: ActorRef<Wake>,
        state: HostState,
    ) -> Result<HostState, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(state)
    }

    /// Runs one pass, and sends itself the message for the next.
    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        state: &mut HostState,
    ) -> Result<(), ActorProcessingErr> {
        wake.taken(NAME);
        let begun = Instant::now();
        injected_panic::may_panic();
        let mut views = state.tools.store.views();
        let mut view = views.borrow().clone();
        let seen = view.happened();
        let mut acts = state.hold_lease(&view.state).await;
        if acts && state.seen.is_none() {
            // After a restart this node's state may be stale, with a desired state that is long obsolete.
            match state.tools.store.read(Consistency::Linearizable).await {
                Ok(newest) => {
                    acts =
                        state.hold_lease(&newest.state).await && state.regrant(&newest.state).await;
                    view = newest;
                }
                Err(error) => {
                    tracing::debug!(%error, "cannot read the newest state");
                    acts = false;
                }
            }
        }
        if acts {
            state.gather(&view.state);
            state.sweep(&view.state).await;
            state.remove_files(&view.state).await;
            state.copy_volumes(&view.state).await;
            state.dispatch(&me, &view.state).await;
            state.ask(&me, &view.state).await;
        }
        let wake = state.next_wake(acts);
        let changed = tokio::select! {
            _ = tokio::time::timeout_at(wake, views.wait_for(|view| view.happened() != seen)) => None,
            changed = state.changes.recv() => Some(changed),
            // Return, so that the actor can handle its stop message.
            _ = state.stops.wait_for(|stops| *stops) => None,
        };
        if let Some(changed) = changed {
            state.note(&changed);
        }
        tokio::time::sleep_until(begun + PAUSE).await;
        me.cast(Wake::now())?;
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<Wake>,
        event: SupervisionEvent,
        state: &mut HostState,
    ) -> Result<(), ActorProcessingErr> {
        let Some((child, failed)) = ended(event) else { return Ok(()) };
        state.asking.retain(|_, asker| *asker != child.get_id());
        let done = state.working.iter().find(|(_, id)| **id == child.get_id());
        let Some(instance) = done.map(|(instance, _)| *instance) else { return Ok(()) };
        state.working.remove(&instance);
        state.reschedule(instance, failed.as_deref());
        Ok(())
    }
}

impl HostState {
    /// Starts actions on the instances that need one, up to the `parallel` limit.
    async fn dispatch(&mut self, me: &ActorRef<Wake>, state: &State) {
        let mut later = state.clone();
        while self.working.len() < self.parallel {
            let Some(id) = self.ready.pop() else { break };
            if self.working.contains_key(&id) {
                continue;
            }
            let Some(instance) = state.instances.get(&id) else {
                self.shutdown_grace.forget(id);
                self.waits.end(id, state.now_ms);
                continue;
            };
            let waited_ms = self.waits.end(id, state.now_ms);
            // Only log entries reveal a duplicate guest. Without them, as on a partitioned node, waiting proves
            // nothing.
            later.now_ms = if state.may_have_a_twin(instance) { state.now_ms } else { waited_ms };
            let action = self.shutdown_grace.judge(id, later.next_action(instance));
            match action {
                Action::Rest => continue,
                Action::Wait(until_ms) => {
                    self.due.insert((self.waits.begin(id, later.now_ms, until_ms), id));
                    continue;
                }
                Action::Prepare
                | Action::Start
                | Action::Shutdown { .. }
                | Action::Kill
                | Action::Reboot
                | Action::Pause
                | Action::Resume
                | Action::Release
                | Action::SetAside
                | Action::Receive
                | Action::Observe
                | Action::Send
                | Action::Abort
                | Action::Reconfigure
                | Action::Validate => {}
            }
            self.work(me, state, instance, Some(action)).await;
        }
    }

    /// Spawns an actor that runs `action` on the instance, or only observes it if there is none.
    async fn work(
        &mut self,
        me: &ActorRef<Wake>,
        state: &State,
        instance: &Instance,
        action: Option<Action>,
    ) {
        let Some(task) = Task::new(&self.tools, state, instance, action) else { return };
        match Actor::spawn_linked(None, InstanceActor::new(), Box::new(task), me.get_cell()).await {
            Ok((actor, _)) => drop(self.working.insert(instance.id, actor.get_id())),
            Err(error) => {
                tracing::warn!(instance = %instance.id, %error, "cannot start an action on an instance; retrying");
                self.due.insert((Instant::now() + RETRY, instance.id));
            }
        }
    }

    /// Starts the probes that operations are waiting for, and repeats them while they wait.
    async fn ask(&mut self, me: &ActorRef<Wake>, state: &State) {
        let wanted: Vec<_> = state.asked_of(self.tools.host.id).take(self.parallel).collect();
        self.asked.retain(|operation, _| wanted.contains(operation));
        for operation in wanted {
            let rests = self.asked.get(&operation).is_some_and(|at| at.elapsed() < REASK);
            if rests || self.asking.contains_key(&operation) {
                continue;
            }
            self.asked.insert(operation, Instant::now());
            let question = Question { tools: self.tools.clone(), operation };
            if let Ok((actor, _)) =
                Actor::spawn_linked(None, ProbeActor::new(), question, me.get_cell()).await
            {
                self.asking.insert(operation, actor.get_id());
            }
        }
    }
}
