//! `network convert nat`.

use anyhow::Result;
use clap::Args;
use client::v1::{self, networks_client::NetworksClient};
use serde_json::Value;

use super::Project;
use crate::{
    Session, call, change,
    confirm::{Confirm, Question},
    output::{Column, at, column, count, list},
};

/// The options of `network convert`.
#[derive(Args, Clone, Debug)]
pub struct Convert {
    /// The network to convert.
    #[arg(value_parser = ["nat"])]
    network: String,
    #[command(flatten)]
    project: Project,
    /// Only list what would happen.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
}

const COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "vm")),
    column("ADDRESSES NOW", |row| list(row, "addresses")),
    column("EFFECT", effect),
];

fn effect(row: &Value) -> String {
    match at(row, "effect").as_str() {
        "at_once" => "gets new addresses when it starts".to_owned(),
        "at_restart" => "must restart, and then gets new addresses".to_owned(),
        _ => format!("stays on its host's NAT: {}", at(row, "reason")),
    }
}

pub(super) async fn run(session: &Session, options: Convert) -> Result<()> {
    let Convert { network, project, dry_run, confirm } = options;
    let project = project.resolve(session);
    let request = v1::PreviewNatConversionRequest { project: project.clone(), freshness: None };
    let preview = call!(session, NetworksClient, preview_nat_conversion, request).await?;
    if session.output.is_structured() && dry_run {
        return session.output.row(&preview, &[]);
    }
    let subject = format!("network {network} of project {project}");
    if preview.nat_spans_hosts && preview.vms.is_empty() {
        return session.finish(&format!("{subject} spans hosts already"), None).await;
    }
    // With JSON, scripts read standard error as one object.
    if !session.output.is_structured() || confirm.is_interactive() {
        if !preview.vms.is_empty() {
            session.output.rows(&preview.vms, COLUMNS)?;
        }
        consequences(&preview).iter().for_each(|line| eprintln!("{line}"));
        if dry_run {
            return Ok(());
        }
        eprintln!("warning: the conversion of {subject} cannot be undone");
    }
    let request = v1::ConvertNatRequest { mutation: None, project: project.clone() };
    let outcome =
        change!(session, NetworksClient, convert_nat, request, Question::Continue).await?;
    session.finish(&format!("{subject} converted"), Some(outcome)).await?;
    session.add_to_result("vms", serde_json::to_value(&preview.vms)?);
    let running = names(&preview, |vm| vm.effect == "at_restart");
    if !running.is_empty() {
        let running = running.join(" ");
        session
            .hint(&format!("to move the running VMs: novacron vm reboot -p {project} {running}"));
    }
    Ok(())
}

fn names(preview: &v1::NatConversion, wanted: fn(&v1::ConvertedVm) -> bool) -> Vec<&str> {
    preview.vms.iter().filter(|vm| wanted(vm)).map(|vm| vm.vm.as_str()).collect()
}

/// Lists what the conversion ends.
fn consequences(preview: &v1::NatConversion) -> Vec<String> {
    let mut lines = vec![
        "Converted and new VMs reach each other on all hosts. They no longer reach:".to_owned(),
        "  the hosts' own services".to_owned(),
    ];
    if preview.vms.iter().any(|vm| vm.effect != "at_once") {
        lines.push("  the VMs above that have not restarted yet, or that stay".to_owned());
    }
    if preview.separated_project_count > 0 {
        let projects = count(preview.separated_project_count as usize, "other project");
        lines.push(match preview.separated_projects.join(", ").as_str() {
            "" => format!("  the VMs of {projects}"),
            names => format!("  the VMs of {projects}: {names}"),
        });
    }
    let configured = names(preview, |vm| vm.has_network_config);
    if !configured.is_empty() {
        lines.push(format!(
            "These VMs have their own network configuration, and lose their network unless it uses DHCP: {}",
            configured.join(", ")
        ));
    }
    lines
}
