//! `vm export`: a snapshot of a VM as files that other hypervisors import.

mod package;

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Args;
use client::v1;
use domain::disk::DiskId;
use foreign::Appliance;
use proto::convert::vm::has_one_socket;
use serde_json::json;

use super::{Project, look_up};
use crate::{
    Session,
    command::compute::{
        snapshot::{self, Temporary},
        volume,
    },
    exit::Exit,
    manifest,
    output::count,
    progress::TransferBar,
};
use package::Package;

/// The options of `vm export`.
#[derive(Clone, Debug, Args)]
pub struct Export {
    /// The name or id of the VM.
    vm: String,
    /// A new or empty directory, or a new file whose name ends in .ova.
    #[arg(value_name = "DIRECTORY|FILE.ova")]
    target: PathBuf,
    #[command(flatten)]
    project: Project,
    /// Export this snapshot instead of the present disks.
    #[arg(long, value_name = "NAME")]
    snapshot: Option<String>,
}

pub(super) async fn run(session: &Session, export: Export) -> Result<()> {
    let vm = look_up(session, &export.project.resolve(session), &export.vm).await?;
    let mut package = Package::begin(&export.target, &vm.name)?;

    let mut volumes = volume::list_all(session, &vm.project).await?;
    volumes.retain(|volume| volume.vm == vm.name);
    confirm(session, &vm, &volumes).await?;

    let temporary = Temporary::new(&vm.project, &vm.name, "export");
    let name = export.snapshot.as_ref().unwrap_or(&temporary.name);
    let work = download(session, (&vm, &volumes), name, &mut package);
    let spec = match export.snapshot {
        Some(_) => work.await?,
        None => temporary.with(session, work).await?,
    };

    let appliance = appliance(&vm, &spec, &package);
    let disks = count(appliance.disks.len(), "disk");
    let left_out = left_out(&vm, &spec, package.is_archive()).join(", ");
    let files = package.finish(appliance.descriptor(), settings(&vm, spec)?).await?;

    let text = format!("VM {} exported to {}, with {disks}", vm.name, export.target.display());
    session.report(&text, json!({ "vm": vm.name, "files": files }))?;
    session.hint(&format!("left out: {left_out}"));
    Ok(())
}

/// Says which protections the data loses. On a terminal it asks.
async fn confirm(session: &Session, vm: &v1::Vm, volumes: &[v1::Volume]) -> Result<()> {
    let spec = vm.spec.clone().unwrap_or_default();
    let is_encrypted = spec.encrypt || volumes.iter().any(|volume| volume.encrypt);
    let is_confined =
        spec.placement.is_some_and(|it| !it.countries.is_empty() || !it.attested.is_empty());

    if is_encrypted {
        eprintln!(
            "warning: the disks of VM {} are encrypted, and the exported files are not",
            vm.name
        );
    }
    if is_confined {
        eprintln!(
            "warning: VM {} may be only in certain places, and nothing checks where this machine is",
            vm.name
        );
    }
    if is_encrypted || is_confined {
        session.confirm.ask_to_continue().await?;
    }
    Ok(())
}

/// Adds all disks of a snapshot to the package. Returns the spec that the VM had with them.
async fn download(
    session: &Session,
    (vm, volumes): (&v1::Vm, &[v1::Volume]),
    name: &str,
    package: &mut Package,
) -> Result<v1::VmSpec> {
    let found =
        snapshot::get(session, vm.project.clone(), vm.id.clone(), name.to_owned(), true).await?;
    let unready = format!("snapshot {name} is {}, so it cannot be exported", found.state);
    ensure!(found.state == "ready", Exit::Usage(unready));
    for volume in &found.skipped_volumes {
        eprintln!(
            "warning: volume {} is left out, since it is not both in the snapshot and attached now",
            volume.name
        );
    }

    let spec = found.spec.unwrap_or_default();
    let own = [DiskId::Root].into_iter().chain((0..).take(spec.disks.len()).map(DiskId::Data));
    let mut disks: Vec<_> = own.map(|disk| (disk, disk.to_string())).collect();
    for name in &found.volumes {
        let volume = volumes.iter().find(|volume| volume.name == *name);
        let volume = volume.with_context(|| {
            format!("volume {name} was attached or renamed just now; try again")
        })?;
        disks.push((DiskId::Volume(volume.id.parse()?), format!("volume {name}")));
    }

    for (disk, label) in disks {
        let request = v1::ReadSnapshotRequest {
            project: vm.project.clone(),
            vm: vm.id.clone(),
            snapshot: name.to_owned(),
            offset: 0,
            disk: disk.to_string(),
        };

        let raw = package.temporary_file()?;
        let bar = TransferBar::start(&format!("reading {label}"), None);
        let unwritable = "cannot store the disk; check that the target has free space";
        let size_bytes =
            snapshot::download(session, request, raw.as_file(), &bar, unwritable).await?;
        drop(bar);

        ensure!(size_bytes > 0, Exit::Usage(format!("VM {} has no disk to export", vm.name)));
        package.add_disk(label, raw, size_bytes).await?;
    }
    Ok(spec)
}

fn appliance(vm: &v1::Vm, spec: &v1::VmSpec, package: &Package) -> Appliance {
    let nic = |(at, nic): (usize, &v1::Nic)| {
        (nic.network.clone(), vm.macs.get(at).cloned().unwrap_or_default())
    };

    Appliance {
        name: vm.name.clone(),
        description: spec.description.clone(),
        vcpus: spec.vcpus,
        cores_per_socket: if has_one_socket(spec) { spec.vcpus } else { 1 },
        memory_mib: spec.memory_mib,
        firmware: spec.firmware.clone(),
        is_windows: spec.os == "windows",
        has_sata: spec.disk_bus == "sata",
        disks: package.disks().to_vec(),
        nics: spec.nics.iter().enumerate().map(nic).collect(),
    }
}

fn left_out(vm: &v1::Vm, spec: &v1::VmSpec, is_archive: bool) -> Vec<&'static str> {
    let all = [
        ("snapshots", true),
        ("the suspended guest's memory", vm.suspended),
        ("cloud-init data", true),
        ("UEFI variables", spec.firmware.starts_with("uefi")),
        ("the TPM and its keys", spec.tpm),
        ("CDs", !spec.cdroms.is_empty()),
        ("devices of the host", !spec.devices.is_empty()),
        (
            "and the settings that only a directory keeps, such as the CPU model, labels and rules",
            is_archive,
        ),
    ];
    all.into_iter().filter_map(|(what, has_it)| has_it.then_some(what)).collect()
}

/// A manifest with the settings that OVF cannot express. It lacks those that an imported VM could not take.
fn settings(vm: &v1::Vm, spec: v1::VmSpec) -> Result<String> {
    let spec = v1::VmSpec {
        image: String::new(),
        root_disk_mib: 0,
        disks: Vec::new(),
        pool: String::new(),
        encrypt: false,
        host: String::new(),
        until: String::new(),
        cdroms: Vec::new(),
        ..spec
    };

    let heading =
        "# After `novacron vm import`, `novacron apply -f` gives the VM these settings again.";
    Ok(format!("{heading}\n{}", manifest::write(&[v1::Vm { spec: Some(spec), ..vm.clone() }])?))
}
