//! Runs one host actor for each zone that this node drives or should claim.

mod assignment;
mod credentials;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{id::HostId, provider::Provider};
use futures_util::future;
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, SupervisionEvent};
use raft_store::until_next_interval;
use telemetry::CountGuard;
use tokio::{sync::watch, time::Instant};

use crate::{
    context::{LocalHost, NodeContext, wall_ms},
    host::{self, HostActor},
    injected_panic,
    metrics::{self, Wake},
    reporter::Reporter,
    supervision::{self, Failures, child_exit},
};
use assignment::{ZoneRole, role};
use credentials::CredentialChecks;

/// Interval between checks of the zones' assignment.
const INTERVAL: Duration = Duration::from_secs(1);

pub(crate) const NAME: &str = "zones";

pub(crate) struct ZoneSupervisor {
    _count: CountGuard,
}

/// The host actor of a zone.
struct Child {
    actor: ActorCell,
    /// The provider row from which the zone's driver was created.
    provider: Arc<Provider>,
}

pub(crate) struct ZonesState {
    context: Arc<NodeContext>,
    reporter: Reporter,
    stopping: watch::Receiver<bool>,
    children: BTreeMap<HostId, Child>,
    /// Since when each zone has had no node driving it.
    undriven_since: BTreeMap<HostId, Instant>,
    /// By zone: its recent failures, and the time of the next attempt.
    failures: BTreeMap<HostId, (Failures, Instant)>,
    checks: CredentialChecks,
}

impl ZoneSupervisor {
    pub(crate) async fn start(
        context: Arc<NodeContext>,
        reporter: Reporter,
        stopping: watch::Receiver<bool>,
        supervisor: ActorCell,
    ) -> Result<ActorCell, String> {
        let state = ZonesState {
            context,
            reporter,
            stopping,
            children: BTreeMap::new(),
            undriven_since: BTreeMap::new(),
            failures: BTreeMap::new(),
            checks: CredentialChecks::default(),
        };
        supervision::spawn(
            ZoneSupervisor { _count: metrics::count_running(NAME) },
            state,
            supervisor,
        )
        .await
    }
}

impl Actor for ZoneSupervisor {
    type Msg = Wake;
    type State = ZonesState;
    type Arguments = ZonesState;

    async fn pre_start(
        &self,
        me: ActorRef<Wake>,
        state: ZonesState,
    ) -> Result<ZonesState, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(state)
    }

    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        state: &mut ZonesState,
    ) -> Result<(), ActorProcessingErr> {
        wake.record_age(NAME);
        injected_panic::may_panic();
        state.reconcile(&me).await;
        me.send_after(until_next_interval(INTERVAL, wall_ms()), Wake::now);
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<Wake>,
        event: SupervisionEvent,
        state: &mut ZonesState,
    ) -> Result<(), ActorProcessingErr> {
        let Some((child, reason)) = child_exit(event) else { return Ok(()) };
        let reason = reason.unwrap_or_else(|| "it ended".to_owned());
        let known = state.children.iter().find(|(_, known)| known.actor.get_id() == child.get_id());
        if let Some(zone) = known.map(|(zone, _)| *zone) {
            state.children.remove(&zone);
            metrics::count_failure(host::NAME);
            state.record_failure(zone, &reason);
        }
        Ok(())
    }

    async fn post_stop(
        &self,
        _: ActorRef<Wake>,
        state: &mut ZonesState,
    ) -> Result<(), ActorProcessingErr> {
        const TIMEOUT: Option<Duration> = Some(Duration::from_secs(4));
        let children = state.children.values();
        let ending = children.map(|child| child.actor.stop_and_wait(None, TIMEOUT));
        future::join_all(ending).await;
        // Break the reference cycle: the drivers refer to this map.
        state.context.zones.hosts().clear();
        Ok(())
    }
}

impl ZonesState {
    /// Starts actors for the zones that this node drives or should claim, and stops all others.
    async fn reconcile(&mut self, me: &ActorRef<Wake>) {
        let (context, view) = (self.context.clone(), self.context.store.view());
        let Some(clouds) = &context.clouds else { return };
        let (state, node) = (&view.state, context.store.node());
        self.checks.run(&context.store, &**clouds, state, &context.zones.auth_failures).await;
        let mut wanted = BTreeMap::new();
        for host in state.hosts.values() {
            let is_wanted = match role(state, host, node) {
                ZoneRole::Drives => {
                    self.undriven_since.remove(&host.id);
                    true
                }
                ZoneRole::Standby(delay) => {
                    self.undriven_since.entry(host.id).or_insert_with(Instant::now).elapsed()
                        >= delay
                }
                ZoneRole::None => {
                    self.undriven_since.remove(&host.id);
                    false
                }
            };
            let provider = host.zone().and_then(|zone| state.providers.get(&zone.provider));
            if let (true, Some(provider)) = (is_wanted, provider) {
                wanted.insert(host.id, (host, provider));
            }
        }
        self.undriven_since.retain(|zone, _| state.hosts.contains_key(zone));
        self.failures.retain(|zone, _| wanted.contains_key(zone));
        self.kill_others(|zone, child| {
            let provider = wanted.get(zone).map(|(_, provider)| provider);
            provider.is_some_and(|provider| provider.has_same_access(&child.provider))
        })
        .await;
        // Stop renewing the leases of zones without an actor, so that another node can take them over.
        context.zones.hosts().retain(|zone, _| self.children.contains_key(zone));
        for (zone, (host, provider)) in wanted {
            let is_backing_off =
                self.failures.get(&zone).is_some_and(|(_, until)| Instant::now() < *until);
            if is_backing_off || self.children.contains_key(&zone) {
                continue;
            }
            let started = match context.zones.open(&**clouds, state, host) {
                Ok(local) => self.start_actor(me, local, provider.clone()).await,
                Err(reason) => Err(reason),
            };
            if let Err(reason) = started {
                self.record_failure(zone, &reason);
            }
        }
    }

    async fn start_actor(
        &mut self,
        me: &ActorRef<Wake>,
        local: Arc<LocalHost>,
        provider: Arc<Provider>,
    ) -> Result<(), String> {
        let (context, zone, row) = (self.context.clone(), local.id, Some(provider.clone()));
        let (reporter, stopping) = (self.reporter.clone(), self.stopping.clone());
        let actor =
            HostActor::start(context, local, row, reporter, stopping, me.get_cell()).await?;
        self.children.insert(zone, Child { actor, provider });
        Ok(())
    }

    /// Kills the actors for which `keep` is false. Their successors find unfinished work in the state.
    async fn kill_others(&mut self, keep: impl Fn(&HostId, &Child) -> bool) {
        const TIMEOUT: Option<Duration> = Some(Duration::from_secs(1));
        let all = std::mem::take(&mut self.children).into_iter();
        let (kept, ending): (BTreeMap<_, _>, BTreeMap<_, _>) =
            all.partition(|(zone, child)| keep(zone, child));
        self.children = kept;
        let ending = ending.values().map(|child| child.actor.kill_and_wait(TIMEOUT));
        future::join_all(ending).await;
    }

    fn record_failure(&mut self, zone: HostId, reason: &str) {
        let (failures, until) =
            self.failures.entry(zone).or_insert_with(|| (Failures::default(), Instant::now()));
        let delay = failures.record();
        *until = Instant::now() + delay;
        tracing::warn!(host = %zone, why = reason, pause_ms = delay.as_millis(), "cannot drive a provider's zone; retrying");
    }
}
