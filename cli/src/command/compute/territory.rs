//! Territories: named sets of countries, for `vm create --where`.

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, places_client::PlacesClient};

use crate::{
    Exit, Session, call, change,
    output::{Column, at, column, list},
};

/// Subcommands for territories.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// List territories with their countries.
    List,
    /// Show the countries of one territory.
    Get {
        /// The name of the territory.
        name: String,
    },
    /// Create a territory, or change its countries.
    ///
    /// VMs in a country that is removed stay there, and raise an alert.
    #[command(
        after_help = "Examples:\n  novacron territory set dach --add DE,AT,CH\n  novacron territory set adequate --remove GB"
    )]
    Set {
        /// The name of the territory.
        name: String,
        /// Countries to add, as codes by ISO 3166-1.
        #[arg(long, value_name = "COUNTRY,…", value_delimiter = ',')]
        add: Vec<String>,
        /// Countries to remove.
        #[arg(long, value_name = "COUNTRY,…", value_delimiter = ',')]
        remove: Vec<String>,
    },
    /// Delete a territory that no VM names.
    Delete {
        /// The name of the territory.
        name: String,
    },
}

const COLUMNS: &[Column] =
    &[column("NAME", |row| at(row, "name")), column("COUNTRIES", |row| list(row, "countries"))];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let (what, outcome) = match verb {
        Verb::List => return session.output.rows(&list_all(session).await?, COLUMNS),
        Verb::Get { name } => {
            let all = list_all(session).await?;
            let found = all.iter().find(|row| row.name.eq_ignore_ascii_case(&name));
            let missing = || Exit::NotFound(format!("there is no territory {name}"));
            return session.output.row(found.ok_or_else(missing)?, COLUMNS);
        }
        Verb::Set { name, add, remove } => {
            let what = format!("territory {name} set");
            session.track("territory", &[("name", &name)]).await;
            let request = v1::SetTerritoryRequest { mutation: None, territory: name, add, remove };
            (what, change!(session, PlacesClient, set_territory, request).await?)
        }
        Verb::Delete { name } => {
            let what = format!("territory {name} deleted");
            let request = v1::DeleteTerritoryRequest { mutation: None, territory: name };
            (what, change!(session, PlacesClient, delete_territory, request).await?)
        }
    };
    session.finish(&what, Some(outcome)).await
}

async fn list_all(session: &Session) -> Result<Vec<v1::Territory>> {
    let request = v1::ListTerritoriesRequest { freshness: session.freshness() };
    Ok(call!(session, PlacesClient, list_territories, request).await?.territories)
}
