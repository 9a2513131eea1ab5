//! `vm adopt`: takes over a foreign VM on a host or at a provider.

use anyhow::Result;
use clap::Args;
use client::v1::{self, vms_client::VmsClient};

use super::{Project, import};
use crate::{
    Session, call, change,
    exit::Exit,
    output::{Column, at, column, list, number, plain},
    price,
};

/// The options of `vm adopt`.
#[derive(Clone, Debug, Args)]
pub struct Adopt {
    /// The name or id of the host, or of the provider's zone.
    host: String,
    /// The name or id of the VM there, as `novacron host foreign` lists it.
    domain: String,
    /// The name of the VM in the cluster. Default: the one that it has.
    name: Option<String>,
    #[command(flatten)]
    project: Project,
    /// Adopt the VM even if it loses devices or settings that NovaCron does not support.
    #[arg(short, long)]
    yes: bool,
    /// Show the VM and what it would lose, without adopting it.
    #[arg(long)]
    dry_run: bool,
}

const COLUMNS: &[Column] = &[
    column("DOMAIN", |row| at(row, "name")),
    column("PHASE", |row| at(row, "phase")),
    column("VCPUS", |row| number(row, "spec.vcpus")),
    column("MEMORY", |row| format!("{} MiB", number(row, "spec.memoryMib"))),
    column("DISKS", |row| list(row, "disks")),
    column("MACS", |row| list(row, "macs")),
    column("MACHINE", |row| at(row, "spec.rent.machine")),
    column("PRICE", |row| price::format_at(row, "spec.rent.priceMaxMicrosPerHour")),
];

pub(super) async fn run(session: &Session, adopt: Adopt) -> Result<()> {
    let Adopt { host, domain, name, project, yes, dry_run } = adopt;
    let request = v1::GetAdoptableVmRequest { host: host.clone(), domain };
    let found = call!(session, VmsClient, get_adoptable_vm, request).await?;
    if dry_run {
        session.output.row(&found, COLUMNS)?;
    }
    if !(dry_run && session.output.is_structured()) {
        for (what, rows) in [("cannot be adopted", &found.obstacles), ("lost", &found.lost)] {
            rows.iter().for_each(|row| eprintln!("{what}: {}", plain(row)));
        }
    }
    if dry_run {
        return Ok(());
    }
    let refuse = |text: String| Err(Exit::Usage(text).into());
    if !found.obstacles.is_empty() {
        return refuse(format!("{} cannot be adopted as it is; nothing was changed", found.name));
    }
    if !found.lost.is_empty() && !yes {
        return refuse(format!(
            "{} would lose devices or settings; add --yes to adopt it anyway",
            found.name
        ));
    }
    let name = name.unwrap_or_else(|| import::sanitize_name(&found.name));
    let request = v1::AdoptVmRequest {
        mutation: None,
        host,
        domain: found.uuid,
        project: project.resolve(session),
        name: name.clone(),
        accept_losses: yes,
    };
    let outcome = change!(session, VmsClient, adopt_vm, request).await?;
    session.finish_vm(&name, "adopted", &outcome).await
}
