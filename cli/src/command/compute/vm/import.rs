//! `vm import`: creates a VM from the files of Proxmox VE, VMware, VirtualBox or libvirt.
//!
//! A [`Plan`] has all that follows from the files and the options. The dry run prints it, and the run then brings the
//! disks in one of three [ways](Way).

mod admission;
mod configuration;
mod copy;
mod files;
mod folder;
mod journal;
mod name;
mod nics;
mod plan;
mod stretch;
mod upload;
mod writes;

use std::{path::PathBuf, time::Duration};

use anyhow::{Result, anyhow};
use clap::Args;
use client::v1::{self, vms_client::VmsClient};
use foreign::Setting;
use serde::Serialize;

use super::Project;
use crate::{
    GlobalOptions, Session, change,
    command::compute::vm,
    exit::Exit,
    output::{Column, Output, at, column, plain},
    spec::{SpecFlags, help},
};
pub(crate) use name::sanitize_name;
use plan::Plan;

/// The time for which a dry run tries to reach the cluster.
const CONTACT_TIMEOUT: Duration = Duration::from_secs(5);

/// A VM of another system.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_import))]
pub struct Import {
    /// The VM's configuration: ID.conf of Proxmox VE, an .ova, .ovf or .vmx file, or the XML of a libvirt domain. For a
    /// folder, it imports all stopped VMs in it, and leaves them stopped.
    #[arg(value_name = "FILE")]
    configuration: PathBuf,
    /// The files or block devices of the disks, each alone or as in scsi1=FILE. Default: those that the configuration
    /// names. Files with other names are taken in the order of the dry run.
    #[arg(value_name = "DISK")]
    files: Vec<PathBuf>,
    /// The name of the VM and of its image. Default: the VM's name there, with '-' for what names cannot have.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    #[command(flatten)]
    project: Project,
    /// The directory with the disks of a storage or a datastore; repeat for more. For a directory that the configuration
    /// names, its path alone will do.
    #[arg(long = "storage", value_name = "NAME=DIRECTORY", value_parser = files::parse_storage, help_heading = "The original's disks")]
    storages: Vec<(String, PathBuf)>,
    /// Write the data into the VM's own disks, and make no image. If that is interrupted, the same command continues
    /// it. Default: true. With false, the disks are uploaded as images first.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", conflicts_with_all = ["in_pool", "image"])]
    direct: Option<bool>,
    /// The disk to boot from, as the dry run names it. Default: that of the configuration.
    #[arg(long, value_name = "DISK", help_heading = "The original's disks")]
    boot_disk: Option<String>,
    /// Leave the data of further disks behind.
    #[arg(long, help_heading = "The original's disks")]
    boot_disk_only: bool,
    /// Accept disks that are smaller than the configuration or their partition tables say, and a boot disk without
    /// such a table.
    #[arg(long, help_heading = "The original's disks")]
    ignore_sizes: bool,
    /// Put the NICs of a network there on one here, as in Servers=lan, vmbr0=bridge:br0 or vmbr0.20=dmz for a VLAN; repeat
    /// for more. `none` leaves them out.
    #[arg(long = "map-network", value_name = "THERE=HERE", value_parser = nics::parse_mapping, conflicts_with = "nics")]
    networks: Vec<(String, String)>,
    /// Keep the MAC addresses of the NICs. The original must then not run any more.
    #[arg(long)]
    keep_macs: bool,
    /// Keep NICs in their VLANs. The project gets a network for each VLAN that it lacks.
    #[arg(long, conflicts_with = "nics")]
    keep_vlans: bool,
    /// The disks are RBD images in --pool. Clone all of them there, which copies nothing. The VM must be stopped.
    #[arg(long, requires = "pool", conflicts_with_all = ["files", "boot_disk_only", "image", "disks"], help_heading = "The original's disks")]
    in_pool: bool,
    /// Do not start the VM.
    #[arg(long)]
    stopped: bool,
    /// Only check the disks, and show what becomes of each setting. Without a cluster, it skips that cluster's checks.
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    spec: Box<SpecFlags>,
}

/// The way in which the disks come into the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// Their data is written into the VM's own disks.
    Direct,
    /// They are uploaded as images, and that of the boot disk stays.
    Images,
    /// They are cloned on Ceph.
    InPool,
}

/// The options, with what the cluster adds to them.
#[derive(Clone)]
struct Context {
    import: Import,
    way: Way,
    project: String,
    defaults: v1::VmDefaults,
}

impl Context {
    async fn of(session: Option<&Session>, import: Import) -> Result<Context> {
        let Some(session) = session else {
            let defaults = v1::VmDefaults { hardware_version: 2, ..Default::default() };
            return Ok(Context { way: import.way(), import, project: String::new(), defaults });
        };

        let project = import.project.clone().resolve(session);
        let defaults = vm::create::defaults(session, &project).await?;
        Ok(Context { way: import.way(), import, project, defaults })
    }
}

impl Import {
    fn way(&self) -> Way {
        if self.in_pool {
            Way::InPool
        } else if self.direct == Some(false) || self.spec.sets_image() {
            Way::Images
        } else {
            Way::Direct
        }
    }
}

/// A setting as it is printed.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct SettingRow {
    key: String,
    value: String,
    taken_over: bool,
    becomes: String,
}

impl From<&Setting> for SettingRow {
    fn from(setting: &Setting) -> SettingRow {
        let Setting { key, value, is_kept, becomes, field: _ } = setting.clone();
        SettingRow { key, value, taken_over: is_kept, becomes }
    }
}

const COLUMNS: &[Column] = &[
    column("SETTING", |row| at(row, "key")),
    column("VALUE", |row| truncate(&at(row, "value"))),
    column("TAKEN OVER", |row| if row["takenOver"] == true { "yes" } else { "no" }.to_owned()),
    column("BECOMES", |row| at(row, "becomes")),
];

/// Truncates a text to 40 characters.
fn truncate(text: &str) -> String {
    const CHARS_MAX: usize = 40;
    match text.char_indices().nth(CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Makes all checks of an import, with a cluster if one responds.
pub(crate) async fn dry_run(
    import: &Import,
    common: GlobalOptions,
    timeout: Duration,
) -> Result<()> {
    let output = common.output.clone();
    common.access.ensure_typed_is_readable()?;

    let session = tokio::time::timeout(CONTACT_TIMEOUT, Session::connect(common, timeout)).await;
    let session = session.unwrap_or_else(|_| Err(anyhow!("it does not respond")));
    if let Err(error) = &session {
        eprintln!(
            "warning: the cluster's names, networks, quotas and room are not checked: {error:#}"
        );
    }
    let session = session.ok();

    let context = Context::of(session.as_ref(), import.clone()).await?;
    let check = async {
        if import.configuration.is_dir() {
            return folder::dry_run(session.as_ref(), &context, &output).await;
        }
        show(session.as_ref(), &context, &output).await
    };

    tokio::select! {
        done = check => done,
        Ok(()) = tokio::signal::ctrl_c() => Err(Exit::Interrupted(String::new()).into()),
    }
}

async fn show(session: Option<&Session>, context: &Context, output: &Output) -> Result<()> {
    let plan = Plan::verified(&context.import.configuration, context).await?;
    output.rows(&Vec::from_iter(plan.settings.iter().map(SettingRow::from)), COLUMNS)?;
    plan.ensure_possible()?;

    let Some(session) = session else { return Ok(()) };
    if let Some(host) = admission::ensure_admitted(session, context, &plan).await? {
        session.hint(&format!("It would run on host {host}."));
    }
    Ok(())
}

pub(crate) async fn run(session: &Session, import: Import) -> Result<()> {
    let context = Context::of(Some(session), import).await?;
    let Context { import, project, .. } = &context;
    if import.configuration.is_dir() {
        return folder::run(session, &context).await;
    }

    let mut plan = Plan::verified(&import.configuration, &context).await?;
    for setting in &plan.settings {
        let prefix = if setting.is_kept { "" } else { "not the same: " };
        eprintln!("{prefix}{}: {}", plain(&setting.key), plain(&setting.becomes));
    }
    plan.ensure_possible()?;
    admission::ensure_admitted(session, &context, &plan).await?;
    nics::create_networks(session, project, &mut plan).await?;

    let request = v1::CreateVmRequest {
        project: project.clone(),
        name: plan.name.clone(),
        stopped: import.stopped,
        ..Default::default()
    };
    match context.way {
        Way::Direct => import_directly(session, &context, &plan).await,
        Way::Images => upload::create(session, request, plan).await,
        Way::InPool => {
            let import_disks =
                plan.foreign.disks.iter().map(|disk| disk.file_name().to_owned()).collect();
            let spec = Some(v1::VmSpec { image: String::new(), ..plan.spec });
            vm::send_create(session, v1::CreateVmRequest { spec, import_disks, ..request }).await
        }
    }
}

async fn import_directly(session: &Session, context: &Context, plan: &Plan) -> Result<()> {
    let mut outcome = copy::import(session, &context.project, plan).await?;

    if !context.import.stopped {
        let vm = outcome.object.clone();
        let request = v1::VmActionRequest {
            project: context.project.clone(),
            vm: vm.clone(),
            ..Default::default()
        };
        outcome =
            v1::Outcome { object: vm, ..change!(session, VmsClient, start_vm, request).await? };
    }
    session.finish_vm(&plan.name, "imported", &outcome).await
}

#[cfg(test)]
mod tests;
