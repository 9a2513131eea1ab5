//! External addresses.

use std::net::Ipv4Addr;

use anyhow::Result;
use clap::{ArgGroup, Subcommand};
use client::v1::{self, addresses_client::AddressesClient};

use super::{Change, Delete, List, Project, Target, pool, show, texts};
use crate::{
    Session, all_pages, call, change,
    confirm::Question,
    output::{Column, at, column, wide},
};

/// Subcommands for external addresses.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Take an external address from a pool.
    ///
    /// All its ports lead to its VM, wherever that runs, and the VM sends from it.
    #[command(after_help = "Example:\n  novacron address create www --pool office --vm web")]
    Create {
        /// The name of the address.
        name: String,
        #[command(flatten)]
        project: Project,
        /// The address pool. `address pool list` shows them.
        #[arg(long, value_name = "NAME")]
        pool: String,
        /// The VM that it leads to. Default: none yet.
        #[arg(long, value_name = "VM")]
        vm: Option<String>,
        /// The IPv4 address. Default: the pool's lowest free one.
        #[arg(long, value_name = "IP")]
        ip: Option<Ipv4Addr>,
    },
    /// Show one external address.
    Get(Target),
    /// List external addresses.
    List(List),
    /// Lead an external address to another VM, or to none.
    #[command(
        group = ArgGroup::new("change").args(["vm", "no_vm"]).required(true),
        after_help = "Example:\n  novacron address update www --vm web2"
    )]
    Update {
        #[command(flatten)]
        target: Target,
        /// The VM that it leads to from now on.
        #[arg(long, value_name = "VM")]
        vm: Option<String>,
        /// Detach it from its VM. The project keeps the address.
        #[arg(long)]
        no_vm: bool,
    },
    /// Return an external address to its pool.
    Delete(Delete),
    /// Manage address pools, the ranges of the existing network from which projects take addresses.
    #[command(subcommand)]
    Pool(pool::Verb),
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("IP", |row| at(row, "ip")),
    column("VM", |row| at(row, "vm")),
    column("POOL", |row| at(row, "pool")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { name, project, pool, vm, ip } => {
            let project = project.resolve(session);
            let request = v1::CreateAddressRequest {
                mutation: None,
                project: project.clone(),
                name: name.clone(),
                pool,
                ip: texts(ip).concat(),
                vm: vm.unwrap_or_default(),
            };
            Change::CreateAddress(request).make(session).await?;
            report(session, &project, &name).await
        }
        Verb::Get(Target { name, project }) => show(
            session,
            "address",
            &get(session, &project.resolve(session), &name).await?,
            COLUMNS,
        ),
        Verb::List(options) => {
            let (project, page) = options.scope(session);
            let request = v1::ListAddressesRequest { project, page, freshness: None };
            let (addresses, _) =
                all_pages!(session, AddressesClient, list_addresses, request, addresses);
            options.show(session, "address", &addresses, COLUMNS)
        }
        Verb::Update { target: Target { name, project }, vm, .. } => {
            let project = project.resolve(session);
            session.track("address", &[("project", &project), ("name", &name)]).await;
            let request = v1::UpdateAddressRequest {
                project: project.clone(),
                address: name.clone(),
                vm: vm.unwrap_or_default(),
                ..Default::default()
            };
            Change::UpdateAddress(request).make(session).await?;
            report(session, &project, &name).await
        }
        Verb::Delete(Delete { target: Target { name, project }, .. }) => {
            let address = get(session, &project.resolve(session), &name).await?;
            let (state, v1::Address { project, etag, .. }) = (describe(&address), address);
            let text = format!("{state}.\nDelete address {name} of project {project}?");
            let question = Question::Ask(&text);
            let what = format!("address {name} deleted");
            let request = v1::DeleteAddressRequest { mutation: None, project, address: name, etag };
            let outcome =
                change!(session, AddressesClient, delete_address, request, question).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Pool(verb) => pool::run(session, verb).await,
    }
}

pub(crate) async fn get(session: &Session, project: &str, name: &str) -> Result<v1::Address> {
    let (project, address) = (project.to_owned(), name.to_owned());
    let request = v1::GetAddressRequest { project, address, freshness: None };
    Ok(call!(session, AddressesClient, get_address, request).await?)
}

/// Adds the IP address to the result of a change.
async fn report(session: &Session, project: &str, name: &str) -> Result<()> {
    let address = get(session, project, name).await?;
    session.hint(&describe(&address));
    session.add_to_result("ip", address.ip);
    Ok(())
}

fn describe(v1::Address { ip, vm, .. }: &v1::Address) -> String {
    if vm.is_empty() { format!("{ip} leads to no VM") } else { format!("{ip} leads to VM {vm}") }
}
