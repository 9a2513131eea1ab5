//! Commands for locations, from admins and from the nodes that report round trips.

use std::{collections::BTreeMap, net::SocketAddr};

use serde::{Deserialize, Serialize};

use super::{Location, Origin, Position, RoundTrip, RoundTripSource, all_origins};
use crate::{
    Draft, Revision, State, limit,
    name::Name,
    patch::Patch,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::Resource,
    vm,
};

/// A command for locations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum LocationCommand {
    /// Creates or changes a location. A new position drops the estimates, and a new address the measurements.
    Set {
        /// The location's name.
        name: Name,
        /// See [`Location::at`].
        at: Patch<Position>,
        /// See [`Location::address`].
        address: Patch<String>,
        /// Round trips that override the reported ones, milliseconds. `None` removes an override.
        ms: Vec<(Origin, Option<u32>)>,
    },
    /// Deletes a location that no VM names.
    Delete {
        /// The location's name.
        name: Name,
    },
    /// A node's measurements for hosts, and its estimates for regions. Overrides stay as they are.
    Report {
        /// The location's name.
        name: Name,
        /// [`Location::defined`] as the node read it. The report is ignored if that has changed.
        basis: Revision,
        /// Milliseconds, for at most [`limit::BATCH_MAX`] origins. `None`: no longer known.
        round_trips: Vec<(Origin, Option<u32>)>,
    },
}

impl ResourceCommand for LocationCommand {
    fn facts(&self) -> Facts {
        match self {
            LocationCommand::Set { .. } => Facts::ADMIN.grows(),
            LocationCommand::Delete { .. } => Facts::ADMIN,
            LocationCommand::Report { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            LocationCommand::Set { name, at, address, ms } => set(draft, name, at, address, ms),
            LocationCommand::Delete { name } => delete(draft, name),
            LocationCommand::Report { name, basis, round_trips } => {
                report(draft, &name, basis, round_trips)
            }
        }
    }
}

fn set(
    draft: &mut Draft,
    name: Name,
    at: Patch<Position>,
    address: Patch<String>,
    overrides: Vec<(Origin, Option<u32>)>,
) -> Result<(), Rejected> {
    Rejected::check_batch("round trips", overrides.len())?;
    let state = draft.state();
    check(state, &at, &address, &overrides)?;
    let old = state.locations.get(&name).map(|old| Location::clone(old));
    if old.is_none() {
        draft.ensure_below_limit("locations", state.locations.len(), limit::LOCATIONS_MAX)?;
    }
    let mut new = old.clone().unwrap_or_else(|| Location {
        name: name.clone(),
        at: None,
        address: None,
        defined: draft.revision(),
        round_trips: BTreeMap::new(),
        revision: Revision::ZERO,
    });
    let (at, address) = (at.apply(new.at), address.apply(new.address.clone()));
    new.round_trips.retain(|_, round_trip| match round_trip.source {
        RoundTripSource::Measured => address == new.address,
        RoundTripSource::Estimated => at == new.at,
        RoundTripSource::Set => true,
    });
    if at != new.at || address != new.address {
        (new.at, new.address, new.defined) = (at, address, draft.revision());
    }
    for (origin, ms) in overrides {
        if ms.is_some() || new.has_override(&origin) {
            new.store(origin, ms, RoundTripSource::Set);
        }
    }
    draft.reply_object(Location::KIND, name);
    if old.as_ref() != Some(&new) {
        draft.put(new);
    }
    Ok(())
}

fn check(
    state: &State,
    at: &Patch<Position>,
    address: &Patch<String>,
    overrides: &[(Origin, Option<u32>)],
) -> Result<(), Rejected> {
    let mut violations = Vec::new();
    if let Patch::Set(at) = at
        && (at.latitude_microdegrees.unsigned_abs() > 90_000_000
            || at.longitude_microdegrees.unsigned_abs() > 180_000_000)
    {
        let message =
            "must be a latitude of -90 to 90 and a longitude of -180 to 180, such as 50.1,8.7";
        violations.push(Violation::new("at", message));
    }
    if let Patch::Set(address) = address
        && !is_address(address)
    {
        violations.push(Violation::new("address", "must be HOST:PORT, such as 192.0.2.7:443"));
    }
    let origins = all_origins(state);
    for (origin, ms) in overrides.iter().filter_map(|(origin, ms)| Some((origin, (*ms)?))) {
        violations.extend(Violation::check_range("ms", ms, 0..=limit::ROUND_TRIP_MS_MAX));
        if !origins.contains(origin) {
            violations.push(Violation::new("ms", unknown_origin(state, origin)));
        }
    }
    Rejected::check_violations(violations)
}

/// Whether `text` is an IP address or a host name, with a port.
fn is_address(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else { return false };
    let is_safe = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_');
    let is_name = !host.is_empty() && host.bytes().all(is_safe);
    text.len() <= limit::EXTERNAL_NAME_BYTES_MAX
        && (is_name || text.parse::<SocketAddr>().is_ok())
        && port.bytes().all(|byte| byte.is_ascii_digit())
        && port.parse::<u16>().is_ok_and(|port| port > 0)
}

fn unknown_origin(state: &State, origin: &Origin) -> String {
    match origin {
        Origin::Host(id) => match state.hosts.get(id) {
            Some(zone) => format!("{} is a zone; name its region as PROVIDER/REGION", zone.name),
            None => format!("there is no host {id}"),
        },
        Origin::Region(_, region) => {
            format!("the provider has no region {region}; see `novacron provider get`")
        }
    }
}

fn delete(draft: &mut Draft, name: Name) -> Result<(), Rejected> {
    if !draft.state().locations.contains_key(&name) {
        return Err(Rejected::not_found(Location::KIND, name));
    }
    vm::ensure_not_demanded(draft.state(), Location::KIND, &name, |rules| {
        rules.latency_ms.contains_key(&name)
    })?;
    draft.reply_object(Location::KIND, &name);
    draft.delete::<Location>(name);
    Ok(())
}

fn report(
    draft: &mut Draft,
    name: &Name,
    basis: Revision,
    round_trips: Vec<(Origin, Option<u32>)>,
) -> Result<(), Rejected> {
    Rejected::check_batch("round trips", round_trips.len())?;
    let state = draft.state();
    let Some(old) = state.locations.get(name).filter(|old| old.defined == basis) else {
        return Ok(());
    };
    let (mut new, origins) = (Location::clone(old), all_origins(state));
    for (origin, ms) in round_trips {
        let source = match origin {
            Origin::Host(_) => RoundTripSource::Measured,
            Origin::Region(..) => RoundTripSource::Estimated,
        };
        if origins.contains(&origin) && !new.has_override(&origin) {
            new.store(origin, ms, source);
        }
    }
    if new != **old {
        draft.put(new);
    }
    Ok(())
}

impl Location {
    /// Whether an admin has set the round trip from `origin`.
    #[must_use]
    pub fn has_override(&self, origin: &Origin) -> bool {
        self.round_trips.get(origin).is_some_and(|it| it.source == RoundTripSource::Set)
    }

    fn store(&mut self, origin: Origin, ms: Option<u32>, source: RoundTripSource) {
        match ms {
            Some(ms) => self.round_trips.insert(origin, RoundTrip { ms, source }),
            None => self.round_trips.remove(&origin),
        };
    }
}
