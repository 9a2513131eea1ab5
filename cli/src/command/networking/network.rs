//! Networks that span hosts, with their firewalls and external addresses.

pub(crate) mod address;
mod convert;
pub(crate) mod firewall;
mod pool;
mod why;

use std::{collections::BTreeSet, slice};

use anyhow::Result;
use clap::{ArgGroup, Args, Subcommand};
use client::v1::{self, networks_client::NetworksClient};
use domain::network::Prefix;
use futures_util::future::join_all;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    Session, all_pages, call, change,
    command::{
        apply::Change,
        compute::vm::{self, Project},
    },
    confirm::{Confirm, Question},
    exit::{Exit, exit_code},
    manifest::dialect,
    output::{Column, Format, at, column, list, number, showing, showing_used, wide},
};

/// Subcommands for networks.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a network. Its VMs reach each other on any host, by address and by name.
    #[command(
        after_help = "Examples:\n  novacron network create lab\n  novacron vm create web --image debian-13 --nic lab\n  novacron network create office --vlan 20 --on br0"
    )]
    Create(Create),
    /// Show one network, and its VMs with their addresses.
    Get(Target),
    /// List networks.
    List(List),
    /// Add or remove routed prefixes of a network.
    #[command(after_help = "Example:\n  novacron network update lab --routed 10.201.0.0/16")]
    Update(Update),
    /// Delete a network that no VM uses.
    Delete(Delete),
    /// Let the VMs of two networks reach each other. Firewalls still apply.
    #[command(
        after_help = "Examples:\n  novacron network join lab tools\n  novacron network join lab red/tools"
    )]
    Join(Pair),
    /// Separate two joined networks. Open connections between them end.
    Leave(Pair),
    /// Move a project's VMs on `nat` from their hosts' NAT to a network that spans hosts.
    ///
    /// The command first lists what ends and which VMs must restart, and then asks. It cannot be undone.
    #[command(after_help = "Example:\n  novacron network convert nat --project red --dry-run")]
    Convert(convert::Convert),
    /// Explain whether a connection reaches a VM, and which rule decides.
    ///
    /// The exit code is 0 for yes, 3 for no, and 1 if the answer is unknown. No packet is sent, and the guests' own
    /// firewalls are not seen.
    #[command(
        after_help = "Examples:\n  novacron network why web db:5432\n  novacron network why red/api dns:53/udp\n  novacron network why 192.0.2.7 web:443"
    )]
    Why(why::Why),
}

/// The options of `network create`.
#[derive(Args, Clone, Debug)]
pub struct Create {
    /// The name of the network.
    name: String,
    #[command(flatten)]
    project: Project,
    /// Give it no way in or out. Its prefixes may then equal those of other networks.
    #[arg(long)]
    private: bool,
    /// Its first IPv4 prefix, /16 to /29. Default: a free /24.
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<Prefix>,
    /// The IPv6 prefix of a private network, a /64. Default: a free one.
    #[arg(long, value_name = "PREFIX")]
    ipv6: Option<Prefix>,
    /// A further prefix, of which NICs get parts with `allow=`; repeat for more.
    #[arg(long, value_name = "PREFIX", value_delimiter = ',')]
    routed: Vec<Prefix>,
    /// Make it this VLAN of the existing network, which then gives the addresses. For admins of the cluster.
    #[arg(long, value_name = "ID", requires = "on")]
    vlan: Option<u32>,
    /// The hosts' bridge that carries the VLAN.
    #[arg(long, value_name = "BRIDGE", requires = "vlan")]
    on: Option<String>,
}

/// The options of `network update`.
#[derive(Args, Clone, Debug)]
#[command(group = ArgGroup::new("change").args(["routed", "remove_routed"]).required(true).multiple(true))]
pub struct Update {
    #[command(flatten)]
    target: Target,
    /// Add a prefix, of which NICs get parts with `allow=`; repeat for more.
    #[arg(long, value_name = "PREFIX", value_delimiter = ',')]
    routed: Vec<Prefix>,
    /// Remove a routed prefix; repeat for more.
    #[arg(long, value_name = "PREFIX", value_delimiter = ',')]
    remove_routed: Vec<Prefix>,
}

/// The options of `network join` and `network leave`.
#[derive(Args, Clone, Debug)]
pub struct Pair {
    /// The name of a network.
    network: String,
    /// The other network: its name, or PROJECT/NAME in another project.
    other: String,
    #[command(flatten)]
    project: Project,
}

/// An existing network, firewall or address.
#[derive(Args, Clone, Debug)]
pub struct Target {
    /// Its name.
    name: String,
    #[command(flatten)]
    project: Project,
}

/// The options for deleting a network, a firewall or an address.
#[derive(Args, Clone, Debug)]
pub struct Delete {
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    confirm: Confirm,
}

/// The options for listing VM groups, networks, firewalls or addresses.
#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    project: Project,
    /// List those of all projects.
    #[arg(short = 'A', long)]
    all_projects: bool,
    /// A filter, such as `name:web`.
    #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
    selector: String,
}

impl List {
    /// Returns the project and the first page for a request.
    pub(crate) fn scope(&self, session: &Session) -> (String, Option<v1::Page>) {
        let project =
            if self.all_projects { "-".to_owned() } else { self.project.resolve(session) };
        let filter = self.selector.clone();
        (project, Some(v1::Page { filter, page_size: 1000, ..Default::default() }))
    }

    fn show<T: Serialize>(
        &self,
        session: &Session,
        kind: &str,
        rows: &[T],
        columns: &[Column],
    ) -> Result<()> {
        if session.output.format == Format::Manifest {
            return print_manifest(kind, rows);
        }
        session.output.rows(rows, &showing(columns, "PROJECT", self.all_projects))
    }
}

fn show<T: Serialize>(session: &Session, kind: &str, row: &T, columns: &[Column]) -> Result<()> {
    if session.output.format == Format::Manifest {
        return print_manifest(kind, slice::from_ref(row));
    }
    session.output.row(row, columns)
}

fn print_manifest(kind: &str, rows: &[impl Serialize]) -> Result<()> {
    print!("{}", dialect::export(kind, rows)?);
    Ok(())
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("KIND", |row| at(row, "kind")),
    column("PREFIXES", |row| list(row, "prefixes")),
    column("IPV6", |row| at(row, "ipv6")),
    column("VMS", |row| number(row, "vms.count")),
    wide("JOINED", joined),
    wide("ROUTED", |row| list(row, "routed")),
    wide("VLAN", |row| match at(row, "vlan.id").as_str() {
        "-" => "-".to_owned(),
        id => format!("{id} on {}", at(row, "vlan.bridge")),
    }),
    wide("MTU", |row| at(row, "mtu")),
];

/// The [`COLUMNS`] that are shown without `-o wide` if a network has them.
const OPTIONAL: &[&str] = &["JOINED", "ROUTED", "VLAN"];

const MEMBER_COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "vm")),
    column("PHASE", |row| at(row, "phase")),
    column("HOST", |row| at(row, "host")),
    column("IPV4", |row| at(row, "nic.ipv4")),
    column("IPV6", |row| at(row, "nic.ipv6")),
    column("MAC", |row| at(row, "mac")),
];

fn joined(row: &Value) -> String {
    let network = serde_json::from_value::<v1::Network>(row.clone()).unwrap_or_default();
    let shorten = |v1::NetworkName { project, name }: &v1::NetworkName| {
        if *project == network.project { name.clone() } else { format!("{project}/{name}") }
    };
    let names: BTreeSet<_> = network.joined.iter().map(shorten).collect();
    list(&json!({ "joined": names }), "joined")
}

/// Splits `PROJECT/NAME`. A bare name is in `project`.
pub(crate) fn split_name(text: &str, project: &str) -> (String, String) {
    let (project, name) = text.split_once('/').unwrap_or((project, text));
    (project.to_owned(), name.to_owned())
}

pub(crate) fn texts<T: ToString>(values: impl IntoIterator<Item = T>) -> Vec<String> {
    values.into_iter().map(|value| value.to_string()).collect()
}

/// Lists the names of a selection of VMs, and counts those that the cluster has left out.
fn vm_names(vms: &v1::VmSelection) -> String {
    match (vms.count as usize).saturating_sub(vms.names.len()) {
        _ if vms.count == 0 => "none".to_owned(),
        0 => vms.names.join(", "),
        more => format!("{} and {more} more", vms.names.join(", ")),
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create(options) => create(session, options).await,
        Verb::Get(Target { name, project }) => {
            let network = get(session, &project.resolve(session), &name).await?;
            show(
                session,
                "network",
                &network,
                &showing_used(COLUMNS, OPTIONAL, slice::from_ref(&network)),
            )?;
            if session.output.is_table() { show_members(session, network).await } else { Ok(()) }
        }
        Verb::List(options) => {
            let (project, page) = options.scope(session);
            let request = v1::ListNetworksRequest { project, page, freshness: None };
            let (networks, _) =
                all_pages!(session, NetworksClient, list_networks, request, networks);
            options.show(session, "network", &networks, &showing_used(COLUMNS, OPTIONAL, &networks))
        }
        Verb::Update(options) => update(session, options).await,
        Verb::Delete(Delete { target: Target { name, project }, .. }) => {
            let v1::Network { project, etag, .. } =
                get(session, &project.resolve(session), &name).await?;
            let text = format!("Delete network {name} of project {project}?");
            let question = Question::Ask(&text);
            let what = format!("network {name} deleted");
            let request = v1::DeleteNetworkRequest { mutation: None, project, network: name, etag };
            let outcome =
                change!(session, NetworksClient, delete_network, request, question).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Join(pair) => Change::Join(pair.request(session)).make(session).await,
        Verb::Leave(pair) => leave(session, pair).await,
        Verb::Convert(options) => convert::run(session, options).await,
        Verb::Why(options) => why::run(session, options).await,
    }
}

pub(crate) async fn get(session: &Session, project: &str, name: &str) -> Result<v1::Network> {
    let (project, network) = (project.to_owned(), name.to_owned());
    let request = v1::GetNetworkRequest { project, network, freshness: None };
    Ok(call!(session, NetworksClient, get_network, request).await?)
}

/// Turns the error for a missing object into `None`.
pub(crate) fn if_exists<T>(found: Result<T>) -> Result<Option<T>> {
    match found {
        Err(error) if exit_code(&error) == 4 => Ok(None),
        found => found.map(Some),
    }
}

async fn create(session: &Session, options: Create) -> Result<()> {
    let Create { name, project, private, prefix, ipv6, routed, vlan, on } = options;
    let project = project.resolve(session);
    let request = v1::CreateNetworkRequest {
        mutation: None,
        project: project.clone(),
        name: name.clone(),
        private,
        prefix: texts(prefix).concat(),
        ipv6: texts(ipv6).concat(),
        routed: texts(routed),
        vlan: vlan.zip(on).map(|(id, bridge)| v1::Vlan { bridge, id }),
    };
    Change::CreateNetwork(request).make(session).await?;
    let v1::Network { prefixes, ipv6, vlan, .. } = get(session, &project, &name).await?;
    if vlan.is_none() {
        let prefixes = prefixes.concat();
        session.hint(&format!("VMs with `--nic {name}` get addresses in {prefixes} and {ipv6}"));
    }
    Ok(())
}

async fn update(session: &Session, options: Update) -> Result<()> {
    let Update { target: Target { name, project }, routed: added, remove_routed } = options;
    let v1::Network { project, mut routed, etag, .. } =
        get(session, &project.resolve(session), &name).await?;
    for prefix in texts(remove_routed) {
        if !routed.contains(&prefix) {
            let text = format!(
                "network {name} has no routed prefix {prefix}; `novacron network get {name}` shows them"
            );
            return Err(Exit::Usage(text).into());
        }
        routed.retain(|kept| *kept != prefix);
    }
    routed.extend(texts(added));
    session.track("network", &[("project", &project), ("name", &name)]).await;
    let request =
        v1::UpdateNetworkRequest { project, network: name, routed, etag, ..Default::default() };
    Change::UpdateNetwork(request).make(session).await
}

impl Pair {
    fn request(&self, session: &Session) -> v1::NetworkPairRequest {
        let default = self.project.resolve(session);
        pair_request(split_name(&self.network, &default), split_name(&self.other, &default))
    }
}

pub(crate) fn pair_request(
    one: (String, String),
    other: (String, String),
) -> v1::NetworkPairRequest {
    let other = Some(v1::NetworkName { project: other.0, name: other.1 });
    v1::NetworkPairRequest { mutation: None, project: one.0, network: one.1, other }
}

/// Warns of networks that are not joined. The cluster accepts them, so a mistyped name would go unnoticed.
async fn leave(session: &Session, pair: Pair) -> Result<()> {
    let request = pair.request(session);
    let network = get(session, &request.project, &request.network).await?;
    if !network.joined.iter().any(|other| Some(other) == request.other.as_ref()) {
        let text = format!(
            "network {} is not joined to {}; nothing was changed",
            pair.network, pair.other
        );
        return session.finish(&text, None).await;
    }
    Change::Leave(request).make(session).await
}

/// Shows a row for each NIC on the network.
async fn show_members(session: &Session, network: v1::Network) -> Result<()> {
    let v1::VmSelection { count, names } = network.vms.unwrap_or_default();
    let mut rows = Vec::new();
    for found in
        join_all(names.iter().map(|name| vm::look_up(session, &network.project, name))).await
    {
        let Some(vm) = if_exists(found)? else { continue };
        let nics = vm.spec.iter().flat_map(|spec| &spec.nics).zip(&vm.macs);
        for (_, mac) in nics.filter(|(nic, _)| nic.network == network.name) {
            let nic = vm.nic_addresses.iter().find(|nic| nic.mac == *mac);
            rows.push(json!({
                "vm": vm.name, "phase": vm.phase, "host": vm.host, "mac": mac, "nic": nic,
            }));
        }
    }
    session.output.details(&rows, MEMBER_COLUMNS)?;
    if count as usize > names.len() {
        session.hint(&format!("these are the first {} VMs; `vm list` shows all", names.len()));
    }
    Ok(())
}
