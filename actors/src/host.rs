//! One host, a machine or a zone of a provider: keeps its lease, finds out what its instances need, and has it done.
//!
//! It looks at what changed since it looked last, and at everything when it starts, when it missed
//! something, and now and then. What is to be done comes from `next_action` alone.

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

/// Between two looks at what tells nobody when it is over.
const INTERVAL: Duration = Duration::from_millis(500);
/// Least time from one look to the next: the first of many changes is looked at at once, the others together.
const PAUSE: Duration = Duration::from_millis(25);
/// Between two looks at everything the driver has.
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);
/// After an action that keeps failing.
const RETRY: Duration = Duration::from_secs(10);
/// After a provider has refused for good to release a machine: an admin must act first.
const RETRY_BLOCKED: Duration = Duration::from_secs(60);
/// Between two requests to a guest that does not shut down.
const ASK_AGAIN: Duration = Duration::from_secs(1);
/// Between two looks at a machine that a provider makes, changes or ends.
const LOOK_AGAIN: Duration = Duration::from_secs(5);
/// Between two questions for one operation.
const REASK: Duration = Duration::from_secs(1);

pub(crate) const NAME: &str = "host";

pub(crate) struct HostActor {
    _present: Present,
}

pub(crate) struct HostState {
    tools: Tools,
    parallel: usize,
    /// What was looked at last; nothing before the first look.
    seen: Option<Revision>,
    /// Instances to look at again at a time.
    due: BTreeSet<(Instant, InstanceId)>,
    waits: TimedWaits,
    /// Instances to look at as soon as there is room.
    ready: WorkQueue,
    /// Guests that are asked to shut down.
    shutdown_grace: ShutdownGrace,
    working: BTreeMap<InstanceId, ActorId>,
    /// Questions that are under way; after a failure, when each may be asked again.
    asking: BTreeMap<OperationId, ActorId>,
    asked: BTreeMap<OperationId, Instant>,
    changes: tokio::sync::broadcast::Receiver<VmId>,
    stops: watch::Receiver<bool>,
    next_sweep: Instant,
    next_look: Instant,
    /// Before that nothing is told of how full disks are.
    next_word: Instant,
    /// Whether the disks on the host were seen to be its own since this actor was started.
    owned: bool,
    /// How many instances that are not placed here were left as they are, as was told last.
    staying: usize,
    volumes: VolumeErrands,
    /// Machines rented for no VM, by what they are deleted by, and since when each look has found them.
    unwanted: BTreeMap<String, Instant>,
    /// Those from before a restore that do not run, or did not once: people may start them.
    ended: BTreeSet<String>,
    claim: Claim,
    regrant: Option<regrant::Regrant>,
}

impl HostActor {
    /// Starts with a host. If that is a zone, `provider` is the row that its driver was made for.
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

    /// One look for each message; the next message comes from here.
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
            // After a restart this node's state may be behind, and what it wanted long over.
            match state.tools.store.read(Consistency::Linearizable).await {
                Ok(newest) => {
                    acts =
                        state.hold_lease(&newest.state).await && state.regrant(&newest.state).await;
                    view = newest;
                }
                Err(error) => {
                    tracing::debug!(%error, "the newest state cannot be read");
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
            // That is a message, and comes through after this one.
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
    /// Starts work on instances that need some, as far as there is room.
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
            // Of a twin only entries tell: while none come, as on a node that is cut off, waiting proves nothing.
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

    /// Has one thing done, or just seen, by an actor of its own.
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

    /// Has the driver asked what operations want to know; again after a while, while they want to.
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
