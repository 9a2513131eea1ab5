//! The actor of one host, a hypervisor or a provider's zone: acquires its lease and reconciles its instances. An
//! instance is what exists of a VM on one host.
//!
//! Each pass checks the instances that changed since the last one. All are checked at the start, after missed events,
//! and in periodic sweeps. Only `State::next_action` decides what to do.

mod act;
mod capabilities;
mod claim;
mod comparison;
pub(crate) mod host_guard;
mod instance;
mod launch;
mod long_call;
mod machine_record;
mod migration;
mod network_wait;
mod orphan;
mod owner;
mod probe;
mod regrant;
mod rented;
mod schedule;
mod shutdown_grace;
mod sweep;
mod timed_waits;
mod volumes;
mod waiting;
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
use drivers::Retry;
use ractor::{Actor, ActorCell, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use raft_store::Consistency;
use telemetry::CountGuard;
use tokio::{sync::watch, time::Instant};

pub(crate) use self::sweep::report_pools;
use crate::{
    context::{LocalHost, NodeContext},
    injected_panic,
    metrics::{self, Wake},
    reporter::Reporter,
    supervision::{self, child_exit},
};
use claim::Claim;
pub(crate) use instance::with_timeout;
use instance::{HostContext, InstanceActor, InstanceTask};
pub(crate) use launch::launch_spec;
pub use launch::local_launch_spec;
pub(crate) use long_call::while_advancing;
use probe::{Probe, ProbeActor};
use shutdown_grace::ShutdownGrace;
use timed_waits::TimedWaits;
use volumes::VolumeTasks;
use work_queue::WorkQueue;

/// Polling interval for work whose completion sends no event.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Least time between two passes, unless a single client waits. The first of many changes is handled at once, the rest
/// as a batch.
const MIN_PASS_INTERVAL: Duration = Duration::from_millis(25);
/// Interval between comparisons of all the driver's instances with the state.
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);
/// Delay after an action has failed repeatedly.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// Delay after a provider has permanently refused to release a machine. An admin must act first.
const BLOCKED_RETRY_DELAY: Duration = Duration::from_secs(60);
/// Interval between shutdown requests to a guest.
const SHUTDOWN_INTERVAL: Duration = Duration::from_secs(1);
/// Polling interval for a machine that a provider is creating, changing or deleting.
const PROVIDER_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Interval between checks of an action that waits for the host's network.
const NETWORK_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Least time between two probes for one operation.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) const NAME: &str = "host";

pub(crate) struct HostActor {
    _count: CountGuard,
}

pub(crate) struct HostState {
    context: HostContext,
    max_parallel: usize,
    /// The revision of the last pass. `None`: the next pass checks all instances.
    last_revision: Option<Revision>,
    /// All VMs that have an instance here, and some that had one. Changes of the others need no look-up.
    own_vms: BTreeSet<VmId>,
    /// Instances to recheck, by time.
    recheck_at: BTreeSet<(Instant, InstanceId)>,
    waits: TimedWaits,
    /// Instances to check as soon as the limit of concurrent actions allows.
    ready: WorkQueue,
    /// The grace periods of guests that were asked to shut down.
    shutdown_grace: ShutdownGrace,
    running_actions: BTreeMap<InstanceId, ActorId>,
    /// Running probes. `probed_at` has the time at which each was last started.
    probes: BTreeMap<OperationId, ActorId>,
    probed_at: BTreeMap<OperationId, Instant>,
    driver_changes: tokio::sync::broadcast::Receiver<VmId>,
    stopping: watch::Receiver<bool>,
    next_sweep: Instant,
    next_driver_check: Instant,
    /// The protocol that was in force at the last check of the driver. A newer one may let the node report more.
    checked_protocol: u32,
    /// Earliest time for the next report of disk usage.
    next_space_report: Instant,
    /// Whether this actor has verified that the disks on the host belong to it.
    owner_verified: bool,
    /// Number of orphans left untouched by the last sweep. An increase is logged.
    orphans_kept: usize,
    volumes: VolumeTasks,
    listings: comparison::Listings,
    /// Rented machines without a VM, by orphan id, and since when every sweep has found them.
    orphaned_since: BTreeMap<String, Instant>,
    /// Machines from before a restore that were seen stopped. Users may restart them; they are not shut down again.
    stopped_orphans: BTreeSet<String>,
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
        stopping: watch::Receiver<bool>,
        supervisor: ActorCell,
    ) -> Result<ActorCell, String> {
        let driver_changes = host.driver.changes();
        let (store, images) = (context.store.clone(), context.images.clone());
        let (auth_failures, agents) =
            (context.zones.auth_failures.clone(), context.disk_agents.clone());
        let state = HostState {
            context: HostContext {
                store,
                host,
                reporter,
                images,
                provider,
                auth_failures,
                agents,
                secrets: context.secrets.clone(),
                problems: context.problems.clone(),
                long_calls: waiting::LongCalls::default(),
            },
            driver_changes,
            stopping,
            max_parallel: context.max_parallel_actions,
            last_revision: None,
            own_vms: BTreeSet::new(),
            recheck_at: BTreeSet::new(),
            waits: TimedWaits::default(),
            ready: WorkQueue::default(),
            shutdown_grace: ShutdownGrace::default(),
            running_actions: BTreeMap::new(),
            probes: BTreeMap::new(),
            probed_at: BTreeMap::new(),
            next_sweep: Instant::now(),
            next_driver_check: Instant::now(),
            checked_protocol: 0,
            next_space_report: Instant::now(),
            owner_verified: false,
            orphans_kept: 0,
            volumes: VolumeTasks::default(),
            listings: comparison::Listings::default(),
            orphaned_since: BTreeMap::new(),
            stopped_orphans: BTreeSet::new(),
            claim: Claim::default(),
            regrant: None,
        };
        supervision::spawn(HostActor { _count: metrics::count_running(NAME) }, state, supervisor)
            .await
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
        wake.record_age(NAME);
        let started = Instant::now();
        injected_panic::may_panic();
        let mut views = state.context.store.views();
        let mut view = views.borrow().clone();
        let marker = view.change_marker();
        let mut may_act = state.ensure_lease(&view.state).await;
        if may_act && state.last_revision.is_none() {
            // After a restart this node's state may be stale, with a desired state that is long obsolete.
            match state.context.store.read(Consistency::Linearizable).await {
                Ok(newest) => {
                    may_act = state.ensure_lease(&newest.state).await
                        && state.regrant(&newest.state).await;
                    view = newest;
                }
                Err(error) => {
                    tracing::debug!(%error, "cannot read the newest state");
                    may_act = false;
                }
            }
        }
        if may_act {
            state.queue_due(&view.state);
            state.sweep(&view.state).await;
            state.compare_disks(&view.state).await;
            state.remove_files(&view.state).await;
            state.copy_volumes(&view.state).await;
            state.dispatch(&me, &view.state).await;
            state.start_probes(&me, &view.state).await;
        }
        let wake = state.next_wake(may_act, view.is_interactive());
        let changed = tokio::select! {
            _ = tokio::time::timeout_at(wake, views.wait_for(|view| view.change_marker() != marker)) => None,
            changed = state.driver_changes.recv() => Some(changed),
            // Return, so that the actor can handle its stop message.
            _ = state.stopping.wait_for(|stopping| *stopping) => None,
        };
        if let Some(changed) = &changed {
            state.on_driver_change(changed);
        }
        // A change in the driver causes a sweep, which reads all instances.
        if changed.is_some() || !may_act || !views.borrow().is_interactive() {
            tokio::time::sleep_until(started + MIN_PASS_INTERVAL).await;
        }
        me.cast(Wake::now())?;
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<Wake>,
        event: SupervisionEvent,
        state: &mut HostState,
    ) -> Result<(), ActorProcessingErr> {
        let Some((child, failed)) = child_exit(event) else { return Ok(()) };
        state.probes.retain(|_, probe| *probe != child.get_id());
        let done = state.running_actions.iter().find(|(_, id)| **id == child.get_id());
        let Some(instance) = done.map(|(instance, _)| *instance) else { return Ok(()) };
        state.running_actions.remove(&instance);
        state.reschedule(instance, failed.as_deref());
        Ok(())
    }
}

impl HostState {
    /// Starts actions on the instances that need one, up to the `parallel` limit.
    async fn dispatch(&mut self, me: &ActorRef<Wake>, state: &State) {
        let mut state_after_wait = state.clone();
        while self.running_actions.len() < self.max_parallel + self.context.long_calls.count() {
            let Some(id) = self.ready.pop() else { break };
            if self.running_actions.contains_key(&id) {
                continue;
            }
            let Some(instance) = state.instances.get(&id) else {
                self.shutdown_grace.forget(id);
                self.waits.end(id, state.now_ms);
                continue;
            };
            let lease_time_ms = self.waits.end(id, state.now_ms);
            // A local timer may end a wait early, but not one for a guest that may still run on another host. Only log
            // entries reveal such a duplicate, so a partitioned node must not stop waiting by its own clock.
            state_after_wait.now_ms =
                if state.may_run_elsewhere(instance) { state.now_ms } else { lease_time_ms };
            let action = self.shutdown_grace.escalate(id, state_after_wait.next_action(instance));
            match action {
                Action::Idle => continue,
                Action::Wait(until_ms) => {
                    self.recheck_at
                        .insert((self.waits.begin(id, state_after_wait.now_ms, until_ms), id));
                    continue;
                }
                Action::Receive if self.volumes.is_removing_volume_of(state, instance.vm) => {
                    self.recheck_at.insert((Instant::now() + POLL_INTERVAL, id));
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
                | Action::ReleaseKeepingDisks
                | Action::ReleaseRetaining
                | Action::Receive
                | Action::Observe
                | Action::Send
                | Action::Abort
                | Action::Reconfigure
                | Action::FetchImage
                | Action::Validate => {}
            }
            self.spawn_action(me, state, instance, Some(action)).await;
        }
    }

    /// Spawns an actor that runs `action` on the instance, or only observes it if there is none.
    async fn spawn_action(
        &mut self,
        me: &ActorRef<Wake>,
        state: &State,
        instance: &Instance,
        action: Option<Action>,
    ) {
        let Some(task) = InstanceTask::new(&self.context, state, instance, action) else { return };
        match Actor::spawn_linked(None, InstanceActor::new(), Box::new(task), me.get_cell()).await {
            Ok((actor, _)) => drop(self.running_actions.insert(instance.id, actor.get_id())),
            Err(error) => {
                self.context
                    .problems
                    .vm(instance.vm, "start an action")
                    .failed(&error, Retry::Soon);
                self.recheck_at.insert((Instant::now() + RETRY_DELAY, instance.id));
            }
        }
    }

    /// Starts the probes that operations are waiting for, and repeats them while they wait.
    async fn start_probes(&mut self, me: &ActorRef<Wake>, state: &State) {
        let wanted: Vec<_> =
            state.running_probes(self.context.host.id).take(self.max_parallel).collect();
        self.probed_at.retain(|operation, _| wanted.contains(operation));
        for operation in wanted {
            let too_soon =
                self.probed_at.get(&operation).is_some_and(|at| at.elapsed() < PROBE_INTERVAL);
            if too_soon || self.probes.contains_key(&operation) {
                continue;
            }
            self.probed_at.insert(operation, Instant::now());
            let probe = Probe { context: self.context.clone(), operation };
            if let Ok((actor, _)) =
                Actor::spawn_linked(None, ProbeActor::new(), probe, me.get_cell()).await
            {
                self.probes.insert(operation, actor.get_id());
            }
        }
    }
}
