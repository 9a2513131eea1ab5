//! Storage pools.

use std::time::Duration;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, pools_client::PoolsClient};
use serde_json::Value;

use crate::{
    Session, all_pages, call, change,
    output::{Column, at, column, figure, list, mib, number, wide},
};

/// Subcommands for pools.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Add storage that several hosts share: a mounted directory, a Ceph pool, or a volume group on a SAN.
    ///
    /// Mount the directory, or install Ceph's keyring, on the hosts first. One of them checks the location and marks it
    /// as a pool. No node restarts, and guests keep running.
    #[command(
        after_help = "Examples:\n  novacron pool create fast /mnt/fast\n  novacron pool create ceph 'rbd:vms?user=novacron'\n  novacron pool create san lvm:san1 --only-hosts h1,h2"
    )]
    Create {
        /// The name of the pool.
        name: String,
        /// Its directory on each host, `rbd:POOL?user=NAME` or `lvm:GROUP`.
        location: String,
        /// The hosts that get it, separated by commas. The default is all that are not far, also future ones.
        #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
        only_hosts: Vec<String>,
    },
    /// Change the hosts of a pool.
    #[command(group = clap::ArgGroup::new("hosts").required(true))]
    Update {
        /// The name of the pool.
        name: String,
        /// The hosts that have it from now on, separated by commas.
        #[arg(long, value_name = "HOSTS", value_delimiter = ',', group = "hosts")]
        only_hosts: Vec<String>,
        /// Give it to all hosts that are not far, also future ones.
        #[arg(long, group = "hosts")]
        all_hosts: bool,
    },
    /// Take a pool without disks from its hosts. Nothing is deleted on its storage.
    Delete {
        /// The name of the pool.
        name: String,
    },
    /// Show one pool.
    Get {
        /// The name or id of the pool.
        name: String,
    },
    /// List pools, with their free and allocated space.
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
    column("BOOKED", |row| mib(row, "bookedMib")).titled("ALLOCATED"),
    wide("BOOKABLE", |row| mib(row, "bookableMib")),
    column("HOSTS", |row| list(row, "hosts")),
    column("ID", |row| at(row, "id")),
    column("NOTE", note),
    column("KIND", |row| at(row, "kind")),
    wide("LOCATION", |row| at(row, "location")),
    figure("SIZE MIB", |row| at(row, "sizeMib")),
    figure("FREE MIB", |row| at(row, "freeMib")),
    figure("ALLOCATED MIB", |row| number(row, "bookedMib")),
];

fn note(row: &Value) -> String {
    match list(row, "silentFor").as_str() {
        "-" if at(row, "freeMib") == "0" && at(row, "sizeMib") != "0" => {
            "full; free space there, or raise its size or quota".to_owned()
        }
        "-" if list(row, "missingOn") != "-" => missing_note(&list(row, "missingOn")),
        "-" => name_conflict_note(row),
        hosts => format!("does not respond to {hosts}; check the storage and its network"),
    }
}

fn missing_note(hosts: &str) -> String {
    format!("missing on {hosts}; `novacron doctor` there says why")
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
        Verb::Create { name, location, only_hosts } => {
            let request =
                v1::CreatePoolRequest { mutation: None, name: name.clone(), location, only_hosts };
            let outcome = change!(session, PoolsClient, create_pool, request).await?;
            session.finish(&format!("pool {name} created"), Some(outcome)).await?;
            await_hosts(session, name).await
        }
        Verb::Update { name, only_hosts, all_hosts: _ } => {
            session.track("pool", &[("name", &name)]).await;
            let request =
                v1::UpdatePoolRequest { pool: name.clone(), only_hosts, ..Default::default() };
            let outcome = change!(session, PoolsClient, update_pool, request).await?;
            session.finish(&format!("pool {name} updated"), Some(outcome)).await?;
            await_hosts(session, name).await
        }
        Verb::Delete { name } => {
            let what = format!("pool {name} deleted; its storage is unchanged");
            let request = v1::DeletePoolRequest { mutation: None, pool: name };
            let outcome = change!(session, PoolsClient, delete_pool, request).await?;
            session.finish(&what, Some(outcome)).await
        }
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

/// Waits until the hosts have a pool, so that the next command can use it. Names those that do not get it.
async fn await_hosts(session: &Session, name: String) -> Result<()> {
    const POLL_INTERVAL: Duration = Duration::from_millis(500);
    const POLLS_MAX: u32 = 30;
    if session.no_wait {
        return Ok(());
    }

    let request = v1::GetPoolRequest { pool: name, freshness: None };
    for polls in 1.. {
        let pool = call!(session, PoolsClient, get_pool, request.clone()).await?;
        if pool.missing_on.is_empty() {
            break;
        }
        if polls == POLLS_MAX {
            session.output.remark(&format!(
                "warning: the pool is {}",
                missing_note(&pool.missing_on.join(", "))
            ));
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
