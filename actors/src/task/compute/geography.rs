//! Records what this program knows about providers' regions: their countries, and their round trips to locations.

use std::{collections::BTreeSet, time::Duration};

use cloud::geography;
use domain::{
    State,
    envelope::Command,
    host::{COUNTRY_LABEL, Host, HostCommand},
    limit,
    location::{Location, LocationCommand, Origin},
    table::Table,
};

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct Geography {
    /// The tables of the last complete run. There is nothing to do until one of them changes.
    checked: Option<(Table<Host>, Table<Location>)>,
}

impl PeriodicTask for Geography {
    const NAME: &str = "geography";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, .. }: &NodeContext) {
        let (commands, tables) = {
            let view = store.view();
            let state = &view.state;
            let is_checked = self.checked.as_ref().is_some_and(|(hosts, locations)| {
                hosts.ptr_eq(&state.hosts) && locations.ptr_eq(&state.locations)
            });
            if is_checked {
                return;
            }
            let mut commands = missing_countries(state);
            commands.extend(changed_estimates(state));
            (commands, (state.hosts.clone(), state.locations.clone()))
        };
        for command in commands {
            if let Err(error) = store.propose_as_node(command).await {
                tracing::debug!(%error, "cannot record where providers' regions are");
                return;
            }
        }
        self.checked = Some(tables);
    }
}

/// Returns the commands that label the zones without a country.
fn missing_countries(state: &State) -> Vec<Command> {
    let missing = state.hosts.values().filter_map(|host| {
        let zone = host.zone().filter(|_| host.label(COUNTRY_LABEL).is_none())?;
        let kind = &state.providers.get(&zone.provider)?.kind;
        Some((host.id, geography::country(kind.as_str(), &zone.region, &zone.zone)?.to_owned()))
    });
    let missing: Vec<_> = missing.collect();
    let batches = missing.chunks(limit::BATCH_MAX);
    batches.map(|rows| Command::Host(HostCommand::ZoneCountries(rows.to_vec()))).collect()
}

/// Returns the commands that bring each location's estimates up to date. It skips the values that an admin has set.
fn changed_estimates(state: &State) -> Vec<Command> {
    let zones = state.hosts.values().filter_map(|host| host.zone());
    let regions: BTreeSet<_> = zones.map(|zone| (zone.provider, zone.region.as_str())).collect();
    let mut commands = Vec::new();
    for location in state.locations.values() {
        let changed = regions.iter().filter_map(|&(provider, region)| {
            let kind = state.providers.get(&provider)?.kind.as_str();
            let ms = location.at.and_then(|at| geography::round_trip_ms(kind, region, at));
            let origin = Origin::Region(provider, region.to_owned());
            let old = location.round_trips.get(&origin);
            (!location.has_override(&origin) && old.map(|old| old.ms) != ms).then_some((origin, ms))
        });
        let changed: Vec<_> = changed.collect();
        commands.extend(changed.chunks(limit::BATCH_MAX).map(|rows| {
            let (name, basis) = (location.name.clone(), location.defined);
            Command::Location(LocationCommand::Report { name, basis, round_trips: rows.to_vec() })
        }));
    }
    commands
}
