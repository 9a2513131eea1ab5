//! Measures the round trip from this node to each location that has an address, and reports it for the node's hosts.

mod history;
mod measure;

use std::{collections::BTreeMap, io, time::Duration};

use domain::{
    Revision,
    envelope::Command,
    id::HostId,
    limit,
    location::{Location, LocationCommand, Origin},
    name::Name,
};
use raft_store::Store;
use tokio::time::Instant;

use self::history::History;
use crate::{context::NodeContext, periodic::PeriodicTask, task_set::TaskSet};

/// Interval between the measurements of a location.
const INTERVAL: Duration = Duration::from_secs(600);
/// Interval after a failure, or after a result that differs from the recorded one.
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// Concurrent measurements.
const PARALLEL: usize = 8;

#[derive(Default)]
pub(crate) struct Locations {
    targets: BTreeMap<Name, Target>,
    /// Measurements in progress. Each returns the location's `defined` at its start, and the milliseconds.
    tasks: TaskSet<Name, (Revision, io::Result<u32>)>,
}

/// A location that this node measures. It is replaced, and so measured at once, when its first two fields change.
struct Target {
    /// See [`Location::defined`].
    defined: Revision,
    /// This node's hosts, except those whose round trip an admin has set.
    origins: Vec<Origin>,
    history: History,
    next_at: Instant,
}

impl PeriodicTask for Locations {
    const NAME: &str = "locations";
    const EVERY: Duration = Duration::from_secs(1);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        let (locations, hosts) = {
            let view = store.view();
            let hosts = context.hosts.iter().filter_map(|host| view.state.hosts.get(&host.id));
            let hosts = hosts.filter(|host| host.node == store.node()).map(|host| host.id);
            (view.state.locations.clone(), hosts.collect::<Vec<_>>())
        };
        self.update_targets(locations.values().map(|location| &**location), &hosts);
        for (name, (defined, result)) in self.tasks.finished().await {
            let target = self.targets.get_mut(&name).filter(|target| target.defined == defined);
            if let Some((target, location)) = target.zip(locations.get(&name)) {
                target.record(store, location, result).await;
            }
        }
        for (name, target) in &self.targets {
            if target.next_at <= Instant::now()
                && self.tasks.len() < PARALLEL
                && let Some(address) = locations.get(name).and_then(|it| it.address.clone())
            {
                let defined = target.defined;
                let measurement = async move { (defined, measure::round_trip_ms(&address).await) };
                self.tasks.spawn(name.clone(), measurement);
            }
        }
    }
}

impl Locations {
    fn update_targets<'a>(&mut self, all: impl Iterator<Item = &'a Location>, hosts: &[HostId]) {
        let mut old = std::mem::take(&mut self.targets);
        for location in all.filter(|location| location.address.is_some()) {
            let is_measured = |origin: &Origin| !location.has_override(origin);
            let origins = hosts.iter().copied().map(Origin::Host).filter(is_measured);
            let (defined, origins) = (location.defined, origins.collect::<Vec<_>>());
            let target = match old.remove(&location.name) {
                Some(old) if old.defined == defined && old.origins == origins => old,
                _ if origins.is_empty() => continue,
                _ => Target {
                    defined,
                    origins,
                    history: History::default(),
                    next_at: Instant::now(),
                },
            };
            self.targets.insert(location.name.clone(), target);
        }
    }
}

impl Target {
    /// Reports a measurement for the hosts whose record it changes, and schedules the next one.
    async fn record(&mut self, store: &Store, location: &Location, result: io::Result<u32>) {
        if let Some(error) = result.as_ref().err().filter(|_| !self.history.is_failing()) {
            tracing::warn!(%error, location = %location.name, "cannot measure the round trip; check the address with `novacron location get`");
        }
        let ms = result.ok();
        let recorded = |origin: &Origin| location.round_trips.get(origin).map(|it| it.ms);
        self.history.add(ms, self.origins.iter().filter_map(recorded));
        let changed = self.origins.iter().filter(|it| self.history.replaces(recorded(it)));
        let changed: Vec<_> = changed.map(|origin| (origin.clone(), ms)).collect();
        let mut is_settled = self.history.is_steady();
        for rows in changed.chunks(limit::BATCH_MAX) {
            let (name, basis) = (location.name.clone(), self.defined);
            let report = LocationCommand::Report { name, basis, round_trips: rows.to_vec() };
            if let Err(error) = store.propose_as_node(Command::Location(report)).await {
                tracing::debug!(%error, location = %location.name, "cannot report a round trip");
                is_settled = false;
            }
        }
        self.next_at = Instant::now() + if is_settled { INTERVAL } else { RETRY_DELAY };
    }
}
