//! `vm import`: creates a VM from the files of Proxmox VE, VMware or VirtualBox. The configuration becomes the spec,
//! and the boot disk an image, and the other disks are copied. Disks on Ceph can be cloned there instead.

mod machine;
mod ovf;
mod proxmox;
mod upload;

use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use clap::Args;
use client::v1::{self, networks_client::NetworksClient};

use super::Project;
pub(crate) use machine::sanitize_name;
use machine::{Disk, ImportedVm};

use crate::{
    Session, all_pages, change,
    command::compute::vm,
    exit::Exit,
    output::{Column, Output, at, column, plain},
    source::{Source, foreign},
    spec::{SpecFlags, help},
    text,
};

/// The most bytes that are read of a configuration.
const CONFIGURATION_BYTES_MAX: u64 = 4 << 20;

/// A VM of another system.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_import))]
pub struct Import {
    /// The VM's configuration: ID.conf of Proxmox VE, an .ovf or an .ova file.
    #[arg(value_name = "FILE")]
    configuration: PathBuf,
    /// The files or block devices of the disks. Default: those that the configuration names, in the same folder or in
    /// the .ova file. Files with other names are taken in the order of the dry run.
    #[arg(value_name = "DISK")]
    files: Vec<PathBuf>,
    /// The name of the VM and of its image. Default: the VM's name there, with '-' for what names cannot have.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    #[command(flatten)]
    project: Project,
    /// Leave the data of further disks behind.
    #[arg(long)]
    boot_disk_only: bool,
    /// Keep the MAC addresses of the NICs. The original must then not run any more.
    #[arg(long, conflicts_with = "nics")]
    keep_macs: bool,
    /// Keep NICs in their VLANs. The project gets a network for each VLAN that it lacks.
    #[arg(long, conflicts_with = "nics")]
    keep_vlans: bool,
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

/// The parsed configuration and the sources of its disks.
struct ImportPlan {
    machine: ImportedVm,
    /// The boot disk, unless --image names it, and the further disks that are imported.
    sources: Result<Vec<Source>>,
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
        machine.keep_nics(import.keep_macs, import.keep_vlans);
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
                _ if import.boot_disk_only => {
                    machine.record_skipped(&disk.key, &disk.location, "the data stays where it is")
                }
                _ => machine.record_imported(
                    &disk.key,
                    &disk.location,
                    format!("a copy as further disk {number}"),
                ),
            }
        }
        machine.settings.sort_by_key(|setting| setting.taken_over);
        let sources = sources(&machine, import, is_archive);
        Ok(ImportPlan { machine, sources })
    }
}

fn sources(machine: &ImportedVm, import: &Import, is_archive: bool) -> Result<Vec<Source>> {
    let path = &import.configuration;
    let has_image = !machine.spec.image.is_empty();
    if machine.disks.is_empty() && !has_image {
        return Err(Exit::Usage(format!("{} has no disk with data", path.display())).into());
    }
    let disks = machine.disks.iter().take(if import.boot_disk_only { 1 } else { usize::MAX });
    // Files that match no disk by name go to the disks that have no file, if there are as many.
    let mut unnamed: Vec<_> = import
        .files
        .iter()
        .filter(|file| !machine.disks.iter().any(|disk| is_file_of(disk, file)))
        .collect();
    if unnamed.len()
        != disks
            .clone()
            .filter(|disk| !import.files.iter().any(|file| is_file_of(disk, file)))
            .count()
    {
        unnamed.clear();
    }
    let mut unnamed = unnamed.into_iter();
    let sources = disks.enumerate().map(|(number, disk)| {
        let given =
            import.files.iter().find(|file| is_file_of(disk, file)).or_else(|| unnamed.next());
        let source = |file: &Path| Source {
            is_data: number > 0,
            ..Source::new(None, file.display().to_string())
        };
        Ok(match given {
            Some(file) => Source { shrink: true, ..source(file) },
            None if is_archive && import.files.is_empty() => {
                Source { member: Some(disk.location.clone()), ..source(path) }
            }
            None => Source { shrink: true, ..source(&find_disk_file(disk, path, &import.files)?) },
        })
    });
    sources.collect::<Vec<_>>().into_iter().skip(has_image.into()).collect()
}

fn is_file_of(disk: &Disk, path: &Path) -> bool {
    let stem = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    disk.files.iter().any(|file| stem(Path::new(file)) == stem(path))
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

/// Finds a disk's file beside the configuration, unless files were given. A configuration cannot name a file elsewhere.
fn find_disk_file(disk: &Disk, configuration: &Path, given: &[PathBuf]) -> Result<PathBuf> {
    const REMEDY: &str = "give one file for each disk, or add --boot-disk-only";
    if !given.is_empty() {
        let text =
            format!("none of the files is the disk {} ({}); {REMEDY}", disk.key, disk.location);
        return Err(Exit::Usage(text).into());
    }
    let folder = configuration.parent().unwrap_or(Path::new(""));
    let names = disk.files.iter().map(Path::new).filter(|file| file.components().count() == 1);
    let beside = names.filter_map(|file| Some(folder.join(file.file_name()?)));
    if let Some(path) = beside.into_iter().find(|path| path.exists()) {
        return Ok(path);
    }
    let Disk { key, location, .. } = disk;
    let configuration = configuration.display();
    let mut text = format!("the disk {key} ({location}) is not beside {configuration}; {REMEDY}");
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
    if import.in_pool { Ok(()) } else { plan.sources.map(drop) }
}

pub(crate) async fn run(session: &Session, import: Import) -> Result<()> {
    let plan = ImportPlan::of(&import)?;
    for setting in &plan.machine.settings {
        let prefix = if setting.taken_over { "" } else { "not the same: " };
        eprintln!("{prefix}{}: {}", plain(&setting.key), plain(&setting.becomes));
    }
    let sources = if import.in_pool { Vec::new() } else { plan.sources? };
    let project = import.project.resolve(session);
    let ImportedVm { name, mut spec, disks, nics, .. } = plan.machine;
    vm::ensure_name_free(session, &project, &name, " with --name").await?;
    let defaults = vm::create::defaults(session, &project).await?;
    if defaults.hardware_version < 2 {
        fit_old_hosts(&mut spec);
        import.spec.apply_hardware_to(&mut spec)?;
    }
    if spec.hardware_version == 0 {
        spec.hardware_version = defaults.hardware_version;
    }
    if spec.cpu.is_empty() {
        spec.cpu = defaults.cpu;
    }
    for (nic, old) in spec.nics.iter_mut().zip(nics).filter(|_| import.keep_vlans) {
        if let Some(vlan) = old.vlan {
            nic.network = vlan_network(session, &project, &nic.network, vlan).await?;
        }
    }
    let request =
        v1::CreateVmRequest { project, name, stopped: import.stopped, ..Default::default() };
    if !import.in_pool {
        return upload::create(session, request, spec, sources).await;
    }
    let import_disks = disks.into_iter().filter_map(|disk| disk.files.into_iter().next()).collect();
    vm::send_create(session, v1::CreateVmRequest { spec: Some(spec), import_disks, ..request })
        .await
}

/// Drops the settings of a configuration that hosts without hardware version 2 lack.
fn fit_old_hosts(spec: &mut v1::VmSpec) {
    if let Some(cpu) = spec.cpu.strip_suffix("-aes") {
        spec.cpu = cpu.to_owned();
        eprintln!("not the same: cpu {}, because a host is not upgraded", spec.cpu);
    }
    if !std::mem::take(&mut spec.os).is_empty() {
        eprintln!("not the same: os linux, because a host is not upgraded");
    }
}

/// Returns the name of the project's network on a VLAN. Creates it under `name` if there is none.
async fn vlan_network(
    session: &Session,
    project: &str,
    name: &str,
    vlan: v1::Vlan,
) -> Result<String> {
    let (project, name, vlan) = (project.to_owned(), name.to_owned(), Some(vlan));
    let request = v1::ListNetworksRequest { project: project.clone(), ..Default::default() };
    let (networks, _) = all_pages!(session, NetworksClient, list_networks, request, networks);
    if let Some(network) = networks.into_iter().find(|network| network.vlan == vlan) {
        return Ok(network.name);
    }
    let request =
        v1::CreateNetworkRequest { project, name: name.clone(), vlan, ..Default::default() };
    let outcome = change!(session, NetworksClient, create_network, request).await;
    session.client.record_revision(
        outcome.with_context(|| format!("cannot create network {name}"))?.revision,
    );
    Ok(name)
}

#[cfg(test)]
mod tests;
