//! Has an actor for each zone that this node drives, or is to ask for.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{id::HostId, provider::Provider};
use futures_util::future;
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, SupervisionEvent};
use raft_store::until_turn;
use telemetry::Present;
use tokio::{sync::watch, time::Instant};

use super::{
    credentials::CredentialChecks,
    part::{Part, part},
};
use crate::{
    health::wall_ms,
    host::{self, HostActor, LocalHost},
    injected_panic,
    metrics::{self, Wake},
    reporter::Reporter,
    root::StaffOptions,
    supervision::{Failures, ended},
};

/// Between two looks at whose the zones are.
const INTERVAL: Duration = Duration::from_secs(1);

pub(crate) const NAME: &str = "zones";

pub(crate) struct ZoneKeeper {
    _present: Present,
}

/// Who works on a zone.
struct Child {
    actor: ActorCell,
    /// The row for which the zone's driver was made.
    provider: Arc<Provider>,
}

pub(crate) struct ZonesState {
    options: Arc<StaffOptions>,
    reporter: Reporter,
    stops: watch::Receiver<bool>,
    children: BTreeMap<HostId, Child>,
    /// Since when nobody has driven a zone.
    unattended: BTreeMap<HostId, Instant>,
    /// What failed, and when it is begun again.
    failures: BTreeMap<HostId, (Failures, Instant)>,
    checks: CredentialChecks,
}

impl ZoneKeeper {
    pub(crate) async fn start(
        options: Arc<StaffOptions>,
        reporter: Reporter,
        stops: watch::Receiver<bool>,
        supervisor: ActorCell,
    ) -> Result<ActorCell, String> {
        let state = ZonesState {
            options,
            reporter,
            stops,
            children: BTreeMap::new(),
            unattended: BTreeMap::new(),
            failures: BTreeMap::new(),
            checks: CredentialChecks::default(),
        };
        let me = ZoneKeeper { _present: metrics::at_work(NAME) };
        let spawned = Actor::spawn_linked(None, me, state, supervisor).await;
        spawned.map(|(actor, _)| actor.get_cell()).map_err(|error| error.to_string())
    }
}

impl Actor for ZoneKeeper {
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
        wake.taken(NAME);
        injected_panic::may_panic();
        state.look(&me).await;
        me.send_after(until_turn(INTERVAL, wall_ms()), Wake::now);
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<Wake>,
        event: SupervisionEvent,
        state: &mut ZonesState,
    ) -> Result<(), ActorProcessingErr> {
        let Some((child, why)) = ended(event) else { return Ok(()) };
        let why = why.unwrap_or_else(|| "it ended".to_owned());
        let known = state.children.iter().find(|(_, known)| known.actor.get_id() == child.get_id());
        if let Some(zone) = known.map(|(zone, _)| *zone) {
            state.children.remove(&zone);
            metrics::failed(host::NAME);
            state.failed(zone, &why);
        }
        Ok(())
    }

    async fn post_stop(
        &self,
        _: ActorRef<Wake>,
        state: &mut ZonesState,
    ) -> Result<(), ActorProcessingErr> {
        const PATIENCE: Option<Duration> = Some(Duration::from_secs(4));
        let children = state.children.values();
        let ending = children.map(|child| child.actor.stop_and_wait(None, PATIENCE));
        future::join_all(ending).await;
        // Their drivers know them too.
        state.options.zones.hosts().clear();
        Ok(())
    }
}

impl ZonesState {
    /// Sees to it that those work whose zones are this node's, or are to be, and nobody else.
    async fn look(&mut self, me: &ActorRef<Wake>) {
        let (options, view) = (self.options.clone(), self.options.store.view());
        let Some(clouds) = &options.clouds else { return };
        let (state, node) = (&view.state, options.store.node());
        self.checks.run(&options.store, &**clouds, state, &options.zones.refusals).await;
        let mut wanted = BTreeMap::new();
        for host in state.hosts.values() {
            let is_wanted = match part(state, host, node) {
                Part::Drives => {
                    self.unattended.remove(&host.id);
                    true
                }
                Part::AsksAfter(pause) => {
                    self.unattended.entry(host.id).or_insert_with(Instant::now).elapsed() >= pause
                }
                Part::None => {
                    self.unattended.remove(&host.id);
                    false
                }
            };
            let provider = host.zone().and_then(|zone| state.providers.get(&zone.provider));
            if let (true, Some(provider)) = (is_wanted, provider) {
                wanted.insert(host.id, (host, provider));
            }
        }
        self.unattended.retain(|zone, _| state.hosts.contains_key(zone));
        self.failures.retain(|zone, _| wanted.contains_key(zone));
        self.end_others(|zone, child| {
            let provider = wanted.get(zone).map(|(_, provider)| provider);
            provider.is_some_and(|provider| provider.credentials == child.provider.credentials)
        })
        .await;
        // Whoever has no actor keeps no lease either: if this node cannot work on a zone, another may.
        options.zones.hosts().retain(|zone, _| self.children.contains_key(zone));
        for (zone, (host, provider)) in wanted {
            let rests = self.failures.get(&zone).is_some_and(|(_, until)| Instant::now() < *until);
            if rests || self.children.contains_key(&zone) {
                continue;
            }
            let begun = match options.zones.open(&**clouds, state, host) {
                Ok(local) => self.begin(me, local, provider.clone()).await,
                Err(why) => Err(why),
            };
            if let Err(why) = begun {
                self.failed(zone, &why);
            }
        }
    }

    async fn begin(
        &mut self,
        me: &ActorRef<Wake>,
        local: Arc<LocalHost>,
        provider: Arc<Provider>,
    ) -> Result<(), String> {
        let (options, zone, row) = (self.options.clone(), local.id, Some(provider.clone()));
        let (reporter, stops) = (self.reporter.clone(), self.stops.clone());
        let actor = HostActor::start(options, local, row, reporter, stops, me.get_cell()).await?;
        self.children.insert(zone, Child { actor, provider });
        Ok(())
    }

    /// Ends who is not to go on. What was under way is found again by who comes next.
    async fn end_others(&mut self, goes_on: impl Fn(&HostId, &Child) -> bool) {
        const PATIENCE: Option<Duration> = Some(Duration::from_secs(1));
        let all = std::mem::take(&mut self.children).into_iter();
        let (staying, ending): (BTreeMap<_, _>, BTreeMap<_, _>) =
            all.partition(|(zone, child)| goes_on(zone, child));
        self.children = staying;
        let ending = ending.values().map(|child| child.actor.kill_and_wait(PATIENCE));
        future::join_all(ending).await;
    }

    fn failed(&mut self, zone: HostId, why: &str) {
        let (failures, until) =
            self.failures.entry(zone).or_insert_with(|| (Failures::default(), Instant::now()));
        let pause = failures.note();
        *until = Instant::now() + pause;
        tracing::warn!(host = %zone, why, pause_ms = pause.as_millis(), "cannot drive a provider's zone; retrying");
    }
}
