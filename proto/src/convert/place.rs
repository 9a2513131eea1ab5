//! Territories and locations, and the placement rules that name them.

use std::collections::{BTreeMap, BTreeSet};

use domain::{
    State,
    location::{Location, Origin, Position},
    name::Name,
    patch::Patch,
    rejected::{Rejected, Violation},
    territory::Territory,
};

use super::{clip, invalid, name, read_patch};
use crate::v1;

const MICRODEGREES: f64 = 1e6;

/// A territory as the API shows it.
#[must_use]
pub fn territory(territory: &Territory) -> v1::Territory {
    v1::Territory {
        name: territory.name.to_string(),
        countries: territory.countries.iter().cloned().collect(),
        etag: territory.revision.as_u64(),
    }
}

/// A location as the API shows it, without its round trips.
#[must_use]
pub fn location(location: &Location) -> v1::Location {
    let at = location.at.as_ref().map(|at| {
        let degrees = |microdegrees| f64::from(microdegrees) / MICRODEGREES;
        format!("{},{}", degrees(at.latitude_microdegrees), degrees(at.longitude_microdegrees))
    });
    v1::Location {
        name: location.name.to_string(),
        at: at.unwrap_or_default(),
        address: location.address.clone().unwrap_or_default(),
        round_trips: Vec::new(),
        ms: BTreeMap::new(),
        etag: location.revision.as_u64(),
    }
}

/// A location's round trips, ordered by the name of their origin.
#[must_use]
pub fn round_trips(state: &State, location: &Location) -> Vec<v1::RoundTrip> {
    let known = location.round_trips.iter().filter_map(|(origin, round_trip)| {
        let from = match origin {
            Origin::Host(host) => state.hosts.get(host)?.name.to_string(),
            Origin::Region(provider, region) => {
                format!("{}/{region}", state.providers.get(provider)?.name)
            }
        };
        let source = round_trip.source.as_str().to_owned();
        Some(v1::RoundTrip { from, ms: round_trip.ms, source })
    });
    let mut known: Vec<_> = known.collect();
    known.sort_by(|a, b| a.from.cmp(&b.from));
    known
}

/// Reads a change of a location's position.
///
/// # Errors
/// If it is not a latitude and a longitude; reported for the field `at`.
pub fn read_position(text: Option<&str>) -> Result<Patch<Position>, Rejected> {
    #[expect(clippy::cast_possible_truncation, reason = "180 million fits")]
    let microdegrees = |text: &str, max: f64| {
        let degrees = text.trim().parse::<f64>().ok().filter(|degrees| degrees.abs() <= max)?;
        Some((degrees * MICRODEGREES).round() as i32)
    };
    read_patch(text, |text| {
        let position = text.split_once(',').and_then(|(latitude, longitude)| {
            Some(Position {
                latitude_microdegrees: microdegrees(latitude, 90.0)?,
                longitude_microdegrees: microdegrees(longitude, 180.0)?,
            })
        });
        let remedy = "use a latitude of -90 to 90 and a longitude of -180 to 180, such as 50.1,8.7";
        position.ok_or_else(|| invalid("at", remedy))
    })
}

/// Reads a change of a location's address. The command's handler checks its format.
#[must_use]
pub fn read_address(text: Option<&str>) -> Patch<String> {
    read_patch(text, |text| Ok(text.to_owned())).unwrap_or_default()
}

/// Reads the origin of a round trip: the name of a host, or `PROVIDER/REGION`.
///
/// # Errors
/// If there is no such host or provider; reported for `field`.
pub fn read_origin(state: &State, field: &str, text: &str) -> Result<Origin, Rejected> {
    let origin = match text.split_once('/') {
        Some((provider, region)) => {
            let provider = Name::new(provider).ok().and_then(|name| state.provider_named(&name));
            provider.map(|provider| Origin::Region(provider.id, region.to_owned()))
        }
        None => {
            let host = Name::new(text).ok().and_then(|name| state.host_named(&name));
            host.map(|host| Origin::Host(host.id))
        }
    };
    let remedy = "use the name of a host, or PROVIDER/REGION";
    origin.ok_or_else(|| invalid(field, format!("there is no {}; {remedy}", clip(text))))
}

/// Reads countries and territories, in any letter case.
///
/// # Errors
/// If some are unknown; each is reported for `field`.
pub fn read_countries(
    state: &State,
    field: &str,
    texts: &[String],
) -> Result<BTreeSet<String>, Rejected> {
    let (mut countries, mut violations) = (BTreeSet::new(), Vec::new());
    for text in texts {
        match state.resolve_country(text) {
            Ok(country) => drop(countries.insert(country)),
            Err(message) => violations.push(Violation::new(field, message)),
        }
    }
    Rejected::check_violations(violations).map(|()| countries)
}

/// Reads the names of agreements, in any letter case.
///
/// # Errors
/// If one is not a valid name; reported for `field`.
pub fn read_agreements(field: &str, texts: &[String]) -> Result<BTreeSet<Name>, Rejected> {
    texts.iter().map(|text| name(field, &text.to_ascii_lowercase())).collect()
}

/// Reads limits on round trips, each written `LOCATION=MILLISECONDS`.
///
/// # Errors
/// If one has another format; reported for `field`.
pub fn read_latencies(field: &str, texts: &[String]) -> Result<BTreeMap<Name, u32>, Rejected> {
    let read = |text: &String| {
        let parts = text.split_once('=').and_then(|(name, ms)| Some((name, ms.parse().ok()?)));
        let remedy = "use LOCATION=MILLISECONDS, such as frankfurt=30";
        let (location, ms) = parts.ok_or_else(|| invalid(field, remedy))?;
        Ok((name(field, location)?, ms))
    };
    texts.iter().map(read).collect()
}
