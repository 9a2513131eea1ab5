//! Storage pools.

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, pools_client::PoolsClient};
use serde_json::Value;

use crate::{
    Session, all_pages, call,
    output::{Column, at, column, list, mib, wide},
};

/// Subcommands for pools.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Show one pool.
    #[command(visible_alias = "show")]
    Get {
        /// The name or id of the pool.
        name: String,
    },
    /// List pools, with their free and allocated space.
    #[command(visible_alias = "ls")]
    List {
        /// A filter, such as `name:fast`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
    },
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("SIZE", |row| mib(row, "sizeMib")),
    column("FREE", |row| mib(row, "freeMib")),
    column("BOOKED", |row| mib(row, "bookedMib")),
    wide("BOOKABLE", |row| mib(row, "bookableMib")),
    column("HOSTS", |row| list(row, "hosts")),
    column("ID", |row| at(row, "id")),
    column("NOTE", note),
    column("KIND", |row| at(row, "kind")),
];

fn note(row: &Value) -> String {
    match list(row, "silentFor").as_str() {
        "-" if at(row, "freeMib") == "0" && at(row, "sizeMib") != "0" => {
            "full; free space there, or raise its size or quota".to_owned()
        }
        "-" => name_conflict_note(row),
        hosts => format!("does not respond to {hosts}; check the storage and its network"),
    }
}

/// Warns if other hosts use the pool's name for a different directory.
fn name_conflict_note(row: &Value) -> String {
    match list(row, "namesakes").as_str() {
        "-" => "-".to_owned(),
        _ => "other hosts have another pool of this name".to_owned(),
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Get { name } => {
            let request = v1::GetPoolRequest { pool: name, freshness: None };
            let pool = call!(session, PoolsClient, get_pool, request).await?;
            session.output.row(&pool, COLUMNS)
        }
        Verb::List { selector } => {
            let page = v1::Page { filter: selector, page_size: 1000, ..Default::default() };
            let request = v1::ListPoolsRequest { page: Some(page), freshness: None };
            let (pools, _) = all_pages!(session, PoolsClient, list_pools, request, pools);
            session.output.rows(&pools, COLUMNS)
        }
    }
}
