//! Firewalls.

use std::collections::BTreeMap;

use anyhow::Result;
use clap::{ArgGroup, Args, Subcommand};
use client::v1::{self, firewalls_client::FirewallsClient};
use domain::network::{Ports, Prefix};
use serde_json::{Value, json};

use super::{Change, Delete, List, Project, Target, show, vm_names};
use crate::{
    Session, all_pages, call, change,
    confirm::Question,
    exit::Exit,
    output::{Column, at, column, labels, list, number, wide},
};

/// The value of `--to` and `--from` for all VMs of the project.
const PROJECT: &str = "project";
/// The value of `--from` for every source.
const ANY: &str = "any";
/// The value of `--port` for all ports and protocols.
const ALL: &str = "all";

/// Subcommands for firewalls.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a firewall.
    ///
    /// The VMs that it selects then accept only what one of their firewalls lists, also at published ports and external
    /// addresses. Without --to it selects all VMs of the project, without --from it accepts every source, and without
    /// --port all ports.
    #[command(
        group = ArgGroup::new("accepted").args(["from", "ports"]).required(true).multiple(true),
        after_help = "Examples:\n  novacron firewall create postgres --to app=db --from app=web --port 5432\n  novacron firewall create ssh --from 192.0.2.0/24 --port 22 --port icmp"
    )]
    Create {
        /// The name of the firewall.
        name: String,
        #[command(flatten)]
        project: Project,
        #[command(flatten)]
        rule: Rule,
    },
    /// Show one firewall, and the VMs that it selects.
    Get(Target),
    /// List firewalls.
    List(List),
    /// Change a firewall. Each option replaces all of its old values. Open connections continue.
    #[command(
        group = ArgGroup::new("change").args(["to", "from", "ports"]).required(true).multiple(true),
        after_help = "Example:\n  novacron firewall update postgres --port 5432 --port 6432"
    )]
    Update {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        rule: Rule,
    },
    /// Delete a firewall. VMs that no other firewall selects then accept everything.
    Delete(Delete),
}

/// The options that set a firewall's spec.
#[derive(Args, Clone, Debug)]
pub struct Rule {
    /// Protect the VMs with this label; repeat to ask for several labels. `project` for all VMs of the project.
    #[arg(long, value_name = "KEY=VALUE", value_delimiter = ',')]
    to: Vec<String>,
    /// Accept the project's VMs with the label KEY=VALUE; repeat to ask for several labels. Or accept an address or a
    /// prefix; repeat for more. `project` for all VMs of the project, `any` for every source.
    #[arg(long, value_name = "SOURCE", value_delimiter = ',')]
    from: Vec<String>,
    /// Open a port of the guest: `443`, `53/udp`, `8000-8100`, `icmp` or `all`; repeat for more.
    #[arg(long = "port", value_name = "PORT", value_delimiter = ',')]
    ports: Vec<String>,
}

impl Rule {
    fn apply_to(&self, spec: &mut v1::FirewallSpec) -> Result<(), String> {
        if !self.to.is_empty() {
            spec.to = selector("--to", &self.to)?;
        }
        if !self.from.is_empty() {
            let sources = if self.from == [ANY] { &[][..] } else { &self.from[..] };
            let (vms, prefixes): (Vec<_>, Vec<_>) =
                sources.iter().cloned().partition(|text| text == PROJECT || text.contains('='));
            let labels = if vms.is_empty() { None } else { Some(selector("--from", &vms)?) };
            spec.from = labels.map(|labels| v1::LabelSelector { labels });
            spec.from_prefixes = prefixes.iter().map(|it| prefix(it)).collect::<Result<_, _>>()?;
        }
        if !self.ports.is_empty() {
            let ports = if self.ports == [ALL] { &[][..] } else { &self.ports[..] };
            let ports = ports.iter().map(|text| text.parse::<Ports>().map(|it| it.to_string()));
            spec.ports =
                ports.collect::<Result<_, _>>().map_err(|error| format!("--port: {error}"))?;
        }
        Ok(())
    }
}

/// Parses labels that a VM must all have.
fn selector(option: &str, texts: &[String]) -> Result<BTreeMap<String, String>, String> {
    let mut labels = BTreeMap::new();
    for text in texts.iter().filter(|_| texts != [PROJECT]) {
        let Some((key, value)) = text.split_once('=') else {
            return Err(format!(
                "{option}: {text:?} is not a label; use KEY=VALUE, TAG=true, or `{PROJECT}` alone for all VMs"
            ));
        };
        if value.is_empty() {
            return Err(format!("{option}: the label {key} has no value, so no VM would match"));
        }
        if labels.insert(key.to_owned(), value.to_owned()).is_some_and(|other| other != value) {
            return Err(format!(
                "{option}: no VM has two values of the label {key}; create a firewall for each"
            ));
        }
    }
    Ok(labels)
}

fn prefix(text: &str) -> Result<String, String> {
    match text.parse::<Prefix>() {
        Ok(prefix) => Ok(prefix.to_string()),
        Err(error) if text.contains(['.', ':']) => Err(format!("--from: {error}")),
        Err(_) => Err(format!(
            "--from: {text:?} is not a source; use a label such as app=web, a prefix, `{PROJECT}`, or `{ANY}` alone"
        )),
    }
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("TO", |row| or(labels(&json!({ "labels": row["spec"]["to"] })), PROJECT)),
    column("FROM", |row| sources(&row["spec"])),
    column("PORTS", |row| or(list(&row["spec"], "ports"), ALL)),
    column("VMS", |row| number(row, "protectedVms.count")),
];

fn or(cell: String, otherwise: &str) -> String {
    if cell == "-" { otherwise.to_owned() } else { cell }
}

/// Formats the sources as `--from` takes them.
fn sources(spec: &Value) -> String {
    let vms = spec.get("from").map(|from| or(labels(from), PROJECT));
    match (vms, list(spec, "fromPrefixes")) {
        (None, prefixes) => or(prefixes, ANY),
        (Some(vms), prefixes) if prefixes == "-" => vms,
        (Some(vms), prefixes) => format!("{vms},{prefixes}"),
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { name, project, rule } => {
            let (project, mut spec) = (project.resolve(session), v1::FirewallSpec::default());
            rule.apply_to(&mut spec).map_err(Exit::Usage)?;
            let request = v1::CreateFirewallRequest {
                mutation: None,
                project: project.clone(),
                name: name.clone(),
                spec: Some(spec),
            };
            Change::CreateFirewall(request).make(session).await?;
            session.hint(&describe(&get(session, &project, &name).await?));
            Ok(())
        }
        Verb::Get(Target { name, project }) => {
            let firewall = get(session, &project.resolve(session), &name).await?;
            show(session, "firewall", &firewall, COLUMNS)?;
            session.output.note(&describe(&firewall));
            Ok(())
        }
        Verb::List(options) => {
            let (project, page) = options.scope(session);
            let request = v1::ListFirewallsRequest { project, page, freshness: None };
            let (firewalls, _) =
                all_pages!(session, FirewallsClient, list_firewalls, request, firewalls);
            options.show(session, "firewall", &firewalls, COLUMNS)
        }
        Verb::Update { target: Target { name, project }, rule } => {
            let v1::Firewall { project, spec, etag, .. } =
                get(session, &project.resolve(session), &name).await?;
            let mut spec = spec.unwrap_or_default();
            rule.apply_to(&mut spec).map_err(Exit::Usage)?;
            session.track("firewall", &[("project", &project), ("name", &name)]).await;
            let request = v1::UpdateFirewallRequest {
                project: project.clone(),
                firewall: name.clone(),
                spec: Some(spec),
                etag,
                ..Default::default()
            };
            Change::UpdateFirewall(request).make(session).await?;
            session.hint(&describe(&get(session, &project, &name).await?));
            Ok(())
        }
        Verb::Delete(options) => delete(session, options).await,
    }
}

pub(crate) async fn get(session: &Session, project: &str, name: &str) -> Result<v1::Firewall> {
    let (project, firewall) = (project.to_owned(), name.to_owned());
    let request = v1::GetFirewallRequest { project, firewall, freshness: None };
    Ok(call!(session, FirewallsClient, get_firewall, request).await?)
}

/// Names the VMs that the labels select now, which reveals a mistyped label.
fn describe(firewall: &v1::Firewall) -> String {
    let protected = firewall.protected_vms.clone().unwrap_or_default();
    let mut text = format!("Protected VMs: {}", vm_names(&protected));
    if let Some(sources) = &firewall.source_vms {
        text.push_str(&format!("\nAccepted VMs: {}", vm_names(sources)));
    }
    if let Some(vms) = firewall.unprotected_vms.as_ref().filter(|vms| vms.count > 0) {
        text.push_str(&format!(
            "\nVMs with an unprotected NIC on a bridge, a VLAN or their host's NAT: {}",
            vm_names(vms)
        ));
    }
    text
}

async fn delete(session: &Session, options: Delete) -> Result<()> {
    let Delete { target: Target { name, project }, .. } = options;
    let v1::Firewall { project, etag, protected_vms, .. } =
        get(session, &project.resolve(session), &name).await?;
    let mut question = format!("Delete firewall {name} of project {project}?");
    if let Some(vms) = protected_vms.filter(|vms| vms.count > 0) {
        question = format!(
            "Protected VMs: {}\nThose without another firewall will accept everything.\n{question}",
            vm_names(&vms)
        );
    }
    let question = Question::Ask(&question);
    let what = format!("firewall {name} deleted");
    let request = v1::DeleteFirewallRequest { mutation: None, project, firewall: name, etag };
    let outcome = change!(session, FirewallsClient, delete_firewall, request, question).await?;
    session.finish(&what, Some(outcome)).await
}
