//! Locations: places to which VMs can require a short round trip.
//!
//! Nodes measure or estimate the round trips and report them, so placement only compares stored numbers.

mod command;

pub use command::LocationCommand;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    host::Host,
    id::{HostId, ProviderId},
    name::Name,
    table::{Resource, identify},
    variants::variants,
};

/// A place such as an office or a customer's data centre.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Location {
    /// Unique in the cluster.
    pub name: Name,
    /// The position from which the round trips of providers' regions are estimated.
    pub at: Option<Position>,
    /// `HOST:PORT` of a TCP server there, to which the round trips of own hosts are measured.
    pub address: Option<String>,
    /// The entry that created it, or changed `at` or `address` last.
    pub defined: Revision,
    /// The known round trips.
    pub round_trips: BTreeMap<Origin, RoundTrip>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A point on the earth.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Position {
    /// Millionths of a degree north of the equator.
    pub latitude_microdegrees: i32,
    /// Millionths of a degree east of Greenwich.
    pub longitude_microdegrees: i32,
}

/// The other end of a round trip to a location.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Origin {
    /// One of the cluster's own hosts.
    Host(HostId),
    /// All zones of a provider's region.
    Region(ProviderId, String),
}

impl Origin {
    /// The origin whose round trips apply to a host.
    #[must_use]
    pub fn of(host: &Host) -> Origin {
        match host.zone() {
            Some(zone) => Origin::Region(zone.provider, zone.region.clone()),
            None => Origin::Host(host.id),
        }
    }
}

/// The round trip between a location and an origin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RoundTrip {
    /// Its duration, milliseconds.
    pub ms: u32,
    /// How the number was obtained.
    pub source: RoundTripSource,
}

/// How a round trip was obtained.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum RoundTripSource {
    /// The host's node connected to the location's address.
    Measured,
    /// It follows from the positions of the region and the location.
    Estimated,
    /// An admin entered it. Nodes never replace it.
    Set,
}

variants!(RoundTripSource: ALL, as_str);

impl Resource for Location {
    identify! { "location", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        self.address.as_ref().map_or(0, String::len)
            + self.round_trips.len() * size_of::<(Origin, RoundTrip)>()
    }
}

impl State {
    /// The round trip between a location and a host, milliseconds. `None` if it is unknown.
    #[must_use]
    pub fn round_trip_ms(&self, location: &Name, host: &Host) -> Option<u32> {
        Some(self.locations.get(location)?.round_trips.get(&Origin::of(host))?.ms)
    }
}

/// Deletes the round trips of hosts and regions that no longer exist.
pub(crate) fn forget_removed_origins(draft: &mut Draft) {
    if draft.state().locations.is_empty() {
        return;
    }
    let origins = all_origins(draft.state());
    for old in draft.state().locations.clone().values() {
        let mut new = Location::clone(old);
        new.round_trips.retain(|origin, _| origins.contains(origin));
        if new != **old {
            draft.put(new);
        }
    }
}

fn all_origins(state: &State) -> BTreeSet<Origin> {
    state.hosts.values().map(|host| Origin::of(host)).collect()
}
