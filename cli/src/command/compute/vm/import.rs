//! `vm import`: creates a VM from the files of Proxmox VE, VMware or VirtualBox. The configuration becomes the spec,
//! and the boot disk an image. Disks on Ceph can be cloned there instead.

mod machine;
mod ovf;
mod proxmox;

use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use clap::Args;
use client::v1::{self, projects_client::ProjectsClient, vms_client::VmsClient};

use super::Project;
pub(crate) use machine::sanitize_name;
use machine::{Disk, ImportedVm};

use crate::{
    Session, call,
    command::compute::{image, vm},
    exit::Exit,
    output::{Column, Output, at, column, plain},
    source::{Source, foreign},
    spec::SpecFlags,
    text,
};

/// The most bytes that are read of a configuration.
const CONFIGURATION_BYTES_MAX: u64 = 4 << 20;

/// A VM of another system.
#[derive(Args, Clone, Debug)]
pub struct Import {
    /// The VM's configuration: ID.conf of Proxmox VE, an .ovf or an .ova file.
    #[arg(value_name = "FILE")]
    configuration: PathBuf,
    /// The file or block device of the boot disk. Default: the one that the configuration names, in the same folder or
    /// in the .ova file.
    #[arg(value_name = "DISK")]
    files: Vec<PathBuf>,
    /// The name of the VM and of its image. Default: the VM's name there, with '-' for what names cannot have.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    #[command(flatten)]
    project: Project,
    /// Leave the data of further disks behind. Without this, VMs with several disks are refused.
    #[arg(long)]
    boot_disk_only: bool,
    /// The disks are RBD images in --pool. Clone all of them there, which copies nothing. The VM must be stopped.
    #[arg(long, requires = "pool", conflicts_with_all = ["files", "boot_disk_only", "image", "disks"])]
    in_pool: bool,
    /// Do not start the VM.
    #[arg(long)]
    stopped: bool,
    /// Only show what becomes of each setting. This needs no cluster.
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    spec: Box<SpecFlags>,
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

/// The parsed configuration and the source of its boot disk.
struct ImportPlan {
    machine: ImportedVm,
    boot_disk: Result<Source>,
}

impl ImportPlan {
    fn of(import: &Import) -> Result<ImportPlan> {
        let path = &import.configuration;
        let (mut machine, is_archive) = read_configuration(path)?;
        if let Some(name) = &import.name {
            name.clone_into(&mut machine.name);
            machine.settings.retain(|setting| !setting.key.eq_ignore_ascii_case("name"));
        }
        if machine.name.is_empty() {
            let text = format!(
                "{} gives the VM no name that can be used; choose one with --name",
                path.display()
            );
            return Err(Exit::Usage(text).into());
        }
        let original = machine.spec.clone();
        import.spec.clone().apply_to(&mut machine.spec)?;
        machine.record_overrides(&original);
        if import.in_pool {
            clone_in_pool(&mut machine, path)?;
        }
        let image = format!("image {}, from which the VM boots", machine.name);
        for (number, disk) in machine.disks.clone().iter().enumerate() {
            match number {
                _ if import.in_pool => {
                    machine.record_imported(&disk.key, &disk.location, "a clone in the same pool")
                }
                0 => machine.record_imported(&disk.key, &disk.location, image.as_str()),
                _ => machine.record_skipped(
                    &disk.key,
                    &disk.location,
                    "not taken over yet: the data stays where it is",
                ),
            }
        }
        machine.settings.sort_by_key(|setting| setting.taken_over);
        let boot_disk = match machine.disks.first() {
            Some(disk) if is_archive && import.files.is_empty() => Ok(Source {
                member: Some(disk.location.clone()),
                ..Source::new(None, path.display().to_string())
            }),
            Some(disk) => find_disk_file(disk, path, &import.files).map(|path| Source {
                shrink: true,
                ..Source::new(None, path.display().to_string())
            }),
            None => Err(Exit::Usage(format!("{} has no disk with data", path.display())).into()),
        };
        Ok(ImportPlan { machine, boot_disk })
    }

    /// Refuses to leave data disks behind without `--boot-disk-only`.
    fn ensure_no_disk_skipped(&self, import: &Import) -> Result<()> {
        let other_disks = self.machine.disks.iter().skip(1).map(|disk| disk.key.as_str());
        let other_disks = other_disks.collect::<Vec<_>>().join(", ");
        if other_disks.is_empty() || import.boot_disk_only || import.in_pool {
            return Ok(());
        }
        let text = format!(
            "only the boot disk can be imported, and the VM has data on others too: {other_disks}; add --boot-disk-only to \
             leave them behind, and --disk SIZE for an empty disk to copy the data to"
        );
        Err(Exit::Usage(text).into())
    }
}

/// Gives the spec all disks of the configuration, with their sizes.
fn clone_in_pool(machine: &mut ImportedVm, path: &Path) -> Result<()> {
    let sizes: Option<Vec<u32>> = machine.disks.iter().map(|disk| disk.size_mib).collect();
    let Some([root, others @ ..]) = sizes.as_deref() else {
        let text = format!(
            "{} lacks the sizes of its disks; use `novacron vm create --import-disk`",
            path.display()
        );
        return Err(Exit::Usage(text).into());
    };
    machine.spec.root_disk_mib = machine.spec.root_disk_mib.max(*root);
    machine.spec.disks = others.iter().map(|size_mib| v1::Disk { size_mib: *size_mib }).collect();
    Ok(())
}

/// Reads a configuration. Also returns whether it was in an archive with its disks.
fn read_configuration(path: &Path) -> Result<(ImportedVm, bool)> {
    let name = path.display();
    let unreadable = || format!("cannot read {name}");
    let file = File::open(path).with_context(unreadable)?;
    let mut bytes = Vec::new();
    file.take(CONFIGURATION_BYTES_MAX).read_to_end(&mut bytes).with_context(unreadable)?;
    let is_archive = foreign::is_archive(&bytes);
    if is_archive {
        let descriptor = foreign::read_ovf(path).with_context(unreadable)?;
        bytes = descriptor
            .with_context(|| format!("{name} has no .ovf file in it; export the VM again"))?;
    }
    let id = path.file_stem().unwrap_or_default().to_string_lossy();
    let machine = match text::decode(&bytes) {
        Some(text) if text.trim_start().starts_with('<') => ovf::read(&text),
        Some(text) => proxmox::read(&text, &id),
        None => Err("is not a VM configuration; give that first, and the disk after it".to_owned()),
    };
    let machine = machine.map_err(|reason| Exit::Usage(format!("{name} {reason}")))?;
    Ok((machine, is_archive))
}

/// Finds a disk's file among those given, or beside the configuration. A configuration cannot name a file elsewhere.
fn find_disk_file(disk: &Disk, configuration: &Path, given: &[PathBuf]) -> Result<PathBuf> {
    let stem = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    let is_match =
        |path: &&PathBuf| disk.files.iter().any(|file| stem(Path::new(file)) == stem(path));
    match (given, given.iter().find(is_match)) {
        (_, Some(path)) | ([path], None) => return Ok(path.clone()),
        ([], None) => {}
        (_, None) => {
            let text = format!(
                "none of the files is the boot disk {} ({}); give that one alone",
                disk.key, disk.location
            );
            return Err(Exit::Usage(text).into());
        }
    }
    let folder = configuration.parent().unwrap_or(Path::new(""));
    let names = disk.files.iter().map(Path::new).filter(|file| file.components().count() == 1);
    let beside = names.filter_map(|file| Some(folder.join(file.file_name()?)));
    if let Some(path) = beside.into_iter().find(|path| path.exists()) {
        return Ok(path);
    }
    let Disk { key, location, .. } = disk;
    let configuration = configuration.display();
    let mut text = format!(
        "the boot disk {key} ({location}) is not beside {configuration}; give its file too"
    );
    // A Proxmox VE volume, such as local-lvm:vm-100-disk-0.
    if location.contains(':') {
        text.push_str(&format!(
            ". On the machine with Proxmox VE, `pvesm path {location}` shows where it is"
        ));
    }
    Err(Exit::Usage(text).into())
}

/// Shows what would become of each setting.
pub(crate) fn show_dry_run(import: &Import, output: &Output) -> Result<()> {
    let plan = ImportPlan::of(import)?;
    output.rows(&plan.machine.settings, COLUMNS)?;
    plan.ensure_no_disk_skipped(import)?;
    if import.in_pool { Ok(()) } else { plan.boot_disk.map(drop) }
}

pub(crate) async fn run(session: &Session, import: Import) -> Result<()> {
    let plan = ImportPlan::of(&import)?;
    for setting in &plan.machine.settings {
        let prefix = if setting.taken_over { "" } else { "not the same: " };
        eprintln!("{prefix}{}: {}", plain(&setting.key), plain(&setting.becomes));
    }
    plan.ensure_no_disk_skipped(&import)?;
    let project = import.project.resolve(session);
    let ImportedVm { name, mut spec, disks, .. } = plan.machine;
    vm::ensure_name_free(session, &project, &name, " with --name").await?;
    if import.in_pool {
        let import_disks =
            disks.into_iter().filter_map(|disk| disk.files.into_iter().next()).collect();
        let request = v1::CreateVmRequest {
            project,
            name,
            spec: Some(spec),
            stopped: import.stopped,
            import_disks,
            ..Default::default()
        };
        return vm::send_create(session, request).await;
    }
    if spec.image.is_empty() {
        ensure_admitted(session, &project, &name, &spec).await?;
        add_image(session, &project, &name, plan.boot_disk?).await?;
        name.clone_into(&mut spec.image);
    }
    let image = spec.image.clone();
    let created = vm::create(session, name, project, spec, None, import.stopped).await;
    created.map_err(|error| match error.is::<client::Error>() {
        true => error.context(format!(
            "image {image} is in the cluster; add --image {image} to try again without the upload"
        )),
        false => error,
    })
}

/// Refuses what the cluster would refuse after the upload. The plan stops at the missing image, so it checks no quota.
async fn ensure_admitted(
    session: &Session,
    project: &str,
    name: &str,
    spec: &v1::VmSpec,
) -> Result<()> {
    session.ensure_spec_options(&[spec]).await?;
    let (project, name) = (project.to_owned(), name.to_owned());
    let spec = v1::VmSpec { image: name.clone(), ..spec.clone() };
    let needed = [1, spec.vcpus, spec.memory_mib].map(u64::from);
    let vms = vec![v1::WantedVm { project: project.clone(), name, spec: Some(spec), from: None }];
    let request = v1::PlanVmsRequest { vms, exact: true, ..Default::default() };
    let planned = call!(session, VmsClient, plan_vms, request).await?.vms;
    let violations = planned.iter().flat_map(|row| &row.violations);
    let violations = violations.filter(|it| it.field != "spec.image");
    let mut problems: Vec<String> =
        violations.map(|it| plain(&format!("{}: {}", it.field, it.description))).collect();
    let request = v1::GetProjectRequest { project, freshness: None };
    let found = call!(session, ProjectsClient, get_project, request).await?;
    let (quota, used) = (found.quota.unwrap_or_default(), found.usage.unwrap_or_default());
    let limits = [
        ("VMs", quota.vms, used.vms),
        ("vCPUs", quota.vcpus, used.vcpus),
        ("memory", quota.memory_mib, used.memory_mib),
    ];
    for ((what, limit, used), needed) in limits.into_iter().zip(needed) {
        if limit.is_some_and(|limit| used.saturating_add(needed) > limit) {
            let name = &found.name;
            problems.push(format!(
                "the VM exceeds the quota of {what}; see `novacron project get {name}`"
            ));
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(Exit::Usage(format!("nothing was uploaded: {}", problems.join("\n       "))).into())
}

/// Creates an image from a disk. Only the VM's project may use it, since it has all the VM's data.
async fn add_image(session: &Session, project: &str, name: &str, disk: Source) -> Result<()> {
    session.ensure_project_option(project).await?;
    image::ensure_name_free(session, project, name).await?;
    let origin = disk.from.clone();
    let files = [disk.fetch(None).await?];
    let outcome =
        image::upload_and_create(session, project.to_owned(), name.to_owned(), &files, origin)
            .await?;
    session.client.record_revision(outcome.revision);
    Ok(())
}

#[cfg(test)]
mod tests;
