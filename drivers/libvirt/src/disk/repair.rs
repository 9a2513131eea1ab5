//! Repairs a snapshot during which libvirtd died.
//!
//! libvirt opens the new layers in QEMU, switches the guest to them, and only then saves its state. After a restart it
//! trusts that state and does not ask QEMU, so QEMU may have *untracked* layers. One that the guest does not write is
//! closed. If the guest writes one, the snapshot is repeated with the same file:
//!
//! ```text
//!                                    QEMU       libvirt
//!  1. pause the guest                0 ◄─ 4     0
//!  2. switch QEMU to 0, close 4      0          0          the guest must not run: 4 has its newest data
//!  3. snapshot onto the existing 4   0 ◄─ 4     0 ◄─ 4
//!  4. resume the guest
//! ```
//!
//! No file changes. The snapshot keeps its moment, and a guest that is started after a crash at any step has all its
//! data.

use domain::id::VmId;
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize};
use virt::domain::Domain;

use crate::{
    context::LiveDisks,
    disk::{
        encryption,
        layer::{self},
        snapshot::top_and_target,
    },
    libvirt::{
        block_graph::{BlockGraph, OpenFile},
        live::{self, AttachedDisk},
        observe,
    },
    record::{HoldReason, Record},
    store::{disk::Disk, path::DiskPath},
};

/// A repair in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Repair {
    /// The untracked layers that the guest wrote.
    files: Vec<DiskPath>,
    /// False if the guest was paused before.
    pub(crate) resumes: bool,
}

impl LiveDisks<'_> {
    /// Makes libvirt and QEMU agree on the layers of an active guest. Call it before relying on libvirt's list of
    /// layers.
    pub(crate) fn repair_layers(
        &self,
        vm: VmId,
        record: &mut Record,
        domain: &Domain,
    ) -> Result<(), DriverError> {
        // libvirt lists an adopted guest's disks by their original paths. Their layers are in another directory, so
        // `has_higher_layers` would miss them.
        if !record.runs_as_adopted() && !has_higher_layers(&live::disks(domain)?)? {
            return Ok(());
        }
        self.resume_held_guest(vm, record)?;
        let files = close_unused_layers(domain)?;
        if files.is_empty() {
            return Ok(());
        }
        // Do not overwrite `held`: it records that the guest is still frozen and must be thawed.
        if record.held.is_none() {
            tracing::warn!(%vm, ?files, "libvirt has lost track of a snapshot; repeating it");
            let resumes =
                !observe::is_paused(domain).map_err(|error| self.libvirt.failed(&error))?;
            record.held = Some(HoldReason::Repair(Repair { files, resumes }));
            self.records.write(vm, record)?;
            self.background.add(vm);
            self.resume_held_guest(vm, record)?;
        }
        if close_unused_layers(domain)?.is_empty() {
            return Ok(());
        }
        let message = "libvirt has lost track of a snapshot of the VM; if this persists, stop and start the VM";
        Err(DriverError::new(ErrorKind::Transient, message))
    }

    /// Continues a repair from any step. Whether or not it succeeds, the guest resumes only if QEMU writes its newest
    /// layers.
    pub(crate) fn finish_repair(
        &self,
        domain: &Domain,
        repair: &Repair,
    ) -> Result<(), DriverError> {
        let failed = |error| self.libvirt.failed(&error);
        if !observe::is_paused(domain).map_err(failed)? {
            domain.suspend().map_err(failed)?;
        }
        if let Err(error) = self.repeat_snapshot(domain, &repair.files) {
            tracing::warn!(%error, "cannot repeat the snapshot");
        }
        let graph = BlockGraph::read(domain)?;
        if !repair.files.iter().all(|file| graph.file(file).is_some_and(OpenFile::is_top)) {
            let message = "the guest is paused until libvirt has repeated a snapshot; if this persists, kill and \
                           start the VM";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        if repair.resumes {
            domain.resume().map_err(failed)?;
        }
        Ok(())
    }

    fn repeat_snapshot(&self, domain: &Domain, files: &[DiskPath]) -> Result<(), DriverError> {
        let (attached, graph) = (live::disks(domain)?, BlockGraph::read(domain)?);
        let mut layers = Vec::new();
        for file in files {
            let Some(disk) = disk_of_untracked(&attached, file) else { continue };
            if let Some(open) = graph.file(file) {
                graph.switch_device(open, disk)?;
                graph.close(open)?;
            }
            layers.push((disk.target.as_str(), file.clone()));
        }
        if layers.is_empty() {
            return Ok(());
        }
        self.take_snapshot(domain, &self.snapshot_xml(&attached, &layers)?)
    }
}

/// Whether any disk has a file for a higher layer than the one that libvirt lists.
fn has_higher_layers(attached: &[AttachedDisk]) -> Result<bool, DriverError> {
    let paths = attached.iter().filter_map(|disk| disk.file.as_path());
    for path in paths.filter(|path| encryption::is_layer(path)) {
        let (first, top) = layer::split_path(path);
        if Disk::from_first_file(first).stack()?.top() > Some(top) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Closes the untracked layers that the guest does not write, and returns the others.
fn close_unused_layers(domain: &Domain) -> Result<Vec<DiskPath>, DriverError> {
    let (attached, graph) = (live::disks(domain)?, BlockGraph::read(domain)?);
    let untracked =
        graph.files.iter().filter(|file| disk_of_untracked(&attached, &file.path).is_some());
    let (used, unused): (Vec<_>, Vec<_>) = untracked.partition(|file| file.is_top());
    unused.into_iter().try_for_each(|file| graph.close(file))?;
    Ok(used.into_iter().map(|file| file.path.clone()).collect())
}

/// Finds the disk of which `file` is a higher layer than the one that libvirt lists.
fn disk_of_untracked<'a>(
    attached: &'a [AttachedDisk],
    file: &DiskPath,
) -> Option<&'a AttachedDisk> {
    let (first, layer) = file.split_layer();
    let (top, target) = top_and_target(attached, &Disk::from_first_file(first))?;
    attached.iter().find(|disk| disk.target == target && layer > top)
}
