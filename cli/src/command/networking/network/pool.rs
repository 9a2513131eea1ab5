//! Address pools.

use std::net::Ipv4Addr;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, addresses_client::AddressesClient};
use serde_json::{Value, json};

use crate::{
    Session, all_pages, change,
    confirm::{Confirm, Question},
    exit::Exit,
    output::{Column, at, column, list, number},
};

/// Subcommands for address pools.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create an address pool, or change its range or quotas.
    ///
    /// All hosts must be in the network of the range, and nothing else there may use it.
    #[command(
        after_help = "Example:\n  novacron address pool set office --range 192.0.2.100-192.0.2.119 --quota red=4"
    )]
    Set {
        /// The name of the pool.
        name: String,
        /// Its first and last IPv4 address. A new pool needs it.
        #[arg(long, value_name = "FIRST-LAST", value_parser = range)]
        range: Option<(Ipv4Addr, Ipv4Addr)>,
        /// Let the members of a project take this many addresses, or withdraw that with `PROJECT-`; repeat for more.
        /// Roles in the whole cluster need no quota.
        #[arg(long = "quota", value_name = "PROJECT=COUNT", value_parser = quota)]
        quotas: Vec<(String, Option<u32>)>,
    },
    /// List address pools.
    List,
    /// Delete an address pool of which no address is taken.
    Delete {
        /// The name of the pool.
        name: String,
        #[command(flatten)]
        confirm: Confirm,
    },
}

fn range(text: &str) -> Result<(Ipv4Addr, Ipv4Addr), String> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let both = first.parse().ok().zip(last.parse().ok());
    both.ok_or_else(|| "use two IPv4 addresses, as in 192.0.2.100-192.0.2.119".to_owned())
}

fn quota(text: &str) -> Result<(String, Option<u32>), String> {
    let parsed = match text.split_once('=') {
        Some((project, count)) => count.parse().ok().map(|count| (project, Some(count))),
        None => text.strip_suffix('-').map(|project| (project, None)),
    };
    let parsed = parsed.map(|(project, count)| (project.to_owned(), count));
    parsed.ok_or_else(|| "use PROJECT=COUNT as in red=4, or PROJECT- to remove it".to_owned())
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("RANGE", |row| format!("{}-{}", at(row, "first"), at(row, "last"))),
    column("USED", |row| number(row, "used")),
    column("QUOTAS", quotas),
];

fn quotas(row: &Value) -> String {
    let all = row["quotas"].as_object().into_iter().flatten();
    let all: Vec<_> = all.map(|(project, count)| format!("{project}={count}")).collect();
    list(&json!({ "quotas": all }), "quotas")
}

pub(super) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let (what, outcome) = match verb {
        Verb::List => return session.output.rows(&list_all(session).await?, COLUMNS),
        Verb::Set { name, range, quotas: changes } => {
            let old = list_all(session).await?.into_iter().find(|pool| pool.name == name);
            if old.is_none() && range.is_none() {
                let text = format!("address pool {name} is new; add --range FIRST-LAST");
                return Err(Exit::Usage(text).into());
            }
            let v1::AddressPool { first, last, mut quotas, .. } = old.unwrap_or_default();
            if range.is_some_and(|(first, last)| first.octets()[3] == 0 || last.octets()[3] == 255)
            {
                eprintln!(
                    "warning: VMs get every address of the range; leave out the network's own address, its broadcast \
                     address and its gateway"
                );
            }
            let (first, last) =
                range.map_or((first, last), |(first, last)| (first.to_string(), last.to_string()));
            for (project, count) in changes {
                quotas.remove(&project);
                quotas.extend(count.map(|count| (project, count)));
            }
            let what = format!("address pool {name} set");
            session.track("address-pool", &[("name", &name)]).await;
            let request = v1::SetAddressPoolRequest { mutation: None, name, first, last, quotas };
            (what, change!(session, AddressesClient, set_address_pool, request).await?)
        }
        Verb::Delete { name, .. } => {
            let text = format!("Delete address pool {name}?");
            let question = Question::Ask(&text);
            let what = format!("address pool {name} deleted");
            let request = v1::DeleteAddressPoolRequest { mutation: None, name };
            (what, change!(session, AddressesClient, delete_address_pool, request, question).await?)
        }
    };
    session.finish(&what, Some(outcome)).await
}

async fn list_all(session: &Session) -> Result<Vec<v1::AddressPool>> {
    let request = v1::ListAddressPoolsRequest::default();
    Ok(all_pages!(session, AddressesClient, list_address_pools, request, pools).0)
}
