//! Locations: places to which VMs can require a short round trip, with `vm create --latency`.

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, places_client::PlacesClient};

use crate::{
    Exit, Session, call, change,
    output::{Column, at, column, number},
    spec::place::RoundTrip,
};

/// Subcommands for locations.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// List locations.
    List,
    /// Show a location, and its round trips from own hosts and providers' regions.
    Get {
        /// The name of the location.
        name: String,
    },
    /// Create or change a location. Options that are not given keep their values.
    ///
    /// A host whose round trip is unknown satisfies no --latency rule for this location.
    #[command(
        after_help = "Examples:\n  novacron location set frankfurt --at 50.1,8.7 --address 192.0.2.7:443\n  novacron location set frankfurt --ms aws/eu-central-1=2 --ms h1=4"
    )]
    Set(SetFlags),
    /// Delete a location that no VM names.
    Delete {
        /// The name of the location.
        name: String,
    },
}

/// The options of `location set`.
#[derive(Args, Clone, Debug)]
pub struct SetFlags {
    /// The name of the location.
    name: String,
    /// Its latitude and longitude in degrees, from which round trips from providers' regions are estimated; `none` to
    /// remove them.
    #[arg(long, value_name = "LATITUDE,LONGITUDE", allow_hyphen_values = true)]
    at: Option<String>,
    /// A TCP server there, to which the nodes of own hosts measure their round trips; `none` to remove it.
    #[arg(long, value_name = "HOST:PORT")]
    address: Option<String>,
    /// Override the round trip from a host or from `PROVIDER/REGION`, in milliseconds; repeat for more. `ORIGIN-`
    /// removes an override.
    #[arg(long, value_name = "ORIGIN=MS", value_parser = RoundTrip::parse)]
    ms: Vec<RoundTrip>,
}

impl SetFlags {
    fn into_request(self) -> v1::SetLocationRequest {
        let value = |text: String| if text == "none" { String::new() } else { text };
        let mut request = v1::SetLocationRequest {
            location: self.name,
            at: self.at.map(value),
            address: self.address.map(value),
            ..Default::default()
        };
        for RoundTrip { name, ms } in self.ms {
            match ms {
                Some(ms) => request.ms.extend([(name, ms)]),
                None => request.unset.push(name),
            }
        }
        request
    }
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("AT", |row| at(row, "at")),
    column("ADDRESS", |row| at(row, "address")),
    column("ROUND TRIPS", |row| {
        row["roundTrips"].as_array().map_or("-".to_owned(), |all| all.len().to_string())
    }),
];

const ROUND_TRIP_COLUMNS: &[Column] = &[
    column("FROM", |row| at(row, "from")),
    column("MS", |row| number(row, "ms")),
    column("SOURCE", |row| at(row, "source")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let (what, outcome) = match verb {
        Verb::List => return session.output.rows(&list_all(session).await?, COLUMNS),
        Verb::Get { name } => return show(session, &name).await,
        Verb::Set(flags) => {
            let what = format!("location {} set", flags.name);
            session.track("location", &[("name", &flags.name)]).await;
            let request = flags.into_request();
            (what, change!(session, PlacesClient, set_location, request).await?)
        }
        Verb::Delete { name } => {
            let what = format!("location {name} deleted");
            let request = v1::DeleteLocationRequest { mutation: None, location: name };
            (what, change!(session, PlacesClient, delete_location, request).await?)
        }
    };
    session.finish(&what, Some(outcome)).await
}

async fn list_all(session: &Session) -> Result<Vec<v1::Location>> {
    let request = v1::ListLocationsRequest { freshness: session.freshness() };
    Ok(call!(session, PlacesClient, list_locations, request).await?.locations)
}

/// Prints a location. Tables have its round trips below it.
async fn show(session: &Session, name: &str) -> Result<()> {
    let found = list_all(session).await?.into_iter().find(|row| row.name == name);
    let location = found.ok_or_else(|| Exit::NotFound(format!("there is no location {name}")))?;
    session.output.row(&location, COLUMNS)?;
    if session.output.is_table() && !location.round_trips.is_empty() {
        println!();
        session.output.with_default_columns().rows(&location.round_trips, ROUND_TRIP_COLUMNS)?;
    }
    Ok(())
}
