//! Mirrors the layers that a running guest writes, then pauses the guest briefly and pivots it to the copies.

use std::{
    path::{Path, PathBuf},
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use domain::{
    Fence,
    disk::{CopyTask, Layer},
    image::FileKind,
    operation::Progress,
};
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize};
use virt::domain::Domain;

use crate::{
    disk::{
        copy::{CopyJob, DiskCopy, GuestState},
        device::DiskDevice,
        layer::{self, Disk},
        qcow2, qemu_img,
        reconcile::sync,
        relocate::MoveStep,
        snapshot::{disk_not_attached, top_and_target},
    },
    host::CallContext,
    libvirt::{
        block_graph::BlockGraph,
        block_job,
        error::io,
        live::{self, AttachedDisk},
        observe,
    },
    record::{HoldReason, Record},
    store::rbd,
};

/// Time that QEMU gets to close a file after a pivot.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A pivot from a guest's top layer to its copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiskPivot {
    from: PathBuf,
    to: PathBuf,
    /// Whether to resume the guest afterwards. False if it was already paused.
    #[serde(rename = "goes_on")]
    resumes: bool,
}

impl DiskPivot {
    pub(crate) const fn resumes(&self) -> bool {
        self.resumes
    }
}

/// A guest whose disks move.
pub(crate) struct ActiveGuest<'a> {
    pub(crate) record: &'a mut Record,
    pub(crate) domain: &'a Domain,
    pub(crate) guest_state: GuestState,
}

impl CallContext {
    /// Performs the next step of moving a running guest's disks.
    pub(crate) fn move_live(
        &self,
        task: &CopyTask,
        guest: ActiveGuest<'_>,
        mut disk_copies: Vec<DiskCopy>,
        job: Option<&CopyJob>,
    ) -> Result<MoveStep, DriverError> {
        let attached = live::disks(guest.domain)?;
        let mut disks = Vec::new();
        for disk_copy in &mut disk_copies {
            let found = top_and_target(&attached, &disk_copy.from);
            let (top, target) = found.ok_or_else(|| disk_not_attached(&disk_copy.from))?;
            disk_copy.top_layer = Some(top);
            let disk = attached.iter().find(|disk| disk.target == target);
            disks.extend(disk.map(|disk| (disk, top)));
        }
        let is_mirrored = |(disk_copy, (disk, _)): (&DiskCopy, &(&AttachedDisk, Layer))| {
            disk.mirror
                .as_ref()
                .is_some_and(|it| layer::split_path(&it.file).0 == disk_copy.to.first)
        };
        if disk_copies.iter().zip(&disks).all(is_mirrored) {
            let progress = mirror_progress(guest.domain, &disks, job)?;
            if progress.remaining_bytes > 0 || !task.may_pivot {
                return Ok(MoveStep::Wait(progress));
            }
            return self.pivot_disks(task, guest, &disk_copies);
        }
        for (disk, _) in &disks {
            block_job::cancel_merge(guest.domain, &disk.target)?;
            block_job::cancel_any(guest.domain, &disk.target)?;
        }
        let Some(job) = job else { return Ok(MoveStep::Copy(guest.guest_state, disk_copies)) };
        if job.is_mirrored.swap(true, Ordering::Relaxed) {
            let message = "QEMU aborted the disk copy; check the free space at the destination";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        for (disk_copy, (disk, top)) in disk_copies.iter().zip(&disks) {
            self.mirror(guest.domain, disk_copy, (disk, *top), task.fence)?;
        }
        let copied = job.progress();
        Ok(MoveStep::Wait(Progress { remaining_bytes: 1, ..copied }))
    }

    /// Starts a block copy job: QEMU copies the layer, and then writes to both files.
    fn mirror(
        &self,
        domain: &Domain,
        disk_copy: &DiskCopy,
        (disk, top): (&AttachedDisk, Layer),
        fence: Fence,
    ) -> Result<(), DriverError> {
        let DiskCopy { from, to, .. } = disk_copy;
        let is_shallow = from.is_layered() && from.stack()?.below(top).is_some();
        match disk_copy.copies_files() {
            true => self.create_top_layer(disk_copy, top)?,
            false => self.prepare_mirror_target(disk_copy, fence)?,
        }
        let device = DiskDevice::new(disk.target.clone(), self.source(self.written(to)?)?);
        // From Ceph QEMU copies the whole disk, and then uses the file without its backing file.
        let device = device.without_backing(!from.is_layered());
        block_job::start_copy(domain, &disk.target, &device.to_xml()?, is_shallow)
    }

    fn create_top_layer(&self, disk_copy: &DiskCopy, top: Layer) -> Result<(), DriverError> {
        let (from, to) = (disk_copy.from.file(top), disk_copy.to.file(top));
        let below = disk_copy.from.stack()?.below(top);
        let opened = std::fs::File::open(&from).map_err(io("the VM's disk"))?;
        let size_bytes = qcow2::size_bytes(&opened).map_err(io("the VM's disk"))?;
        let backing = below.map(|below| disk_copy.to.name(below));
        let backing = backing.as_ref().map(|name| (name.as_ref(), FileKind::Qcow2));
        qemu_img::create(&to, backing, Some(size_bytes), None)?;
        self.chown_if_pooled(&to)?;
        sync(to.parent().unwrap_or(&to))
    }

    /// Switches the guest to the copied disks one by one, pausing it for each.
    fn pivot_disks(
        &self,
        task: &CopyTask,
        guest: ActiveGuest<'_>,
        disk_copies: &[DiskCopy],
    ) -> Result<MoveStep, DriverError> {
        let ActiveGuest { record, domain, .. } = guest;
        let Some(vm) = task.vm else { return Ok(MoveStep::Done) };
        for DiskCopy { from, to, top_layer, .. } in disk_copies {
            let top = top_layer.unwrap_or_default();
            let resumes = !observe::is_paused(domain).map_err(|error| self.failed(&error))?;
            let pivot = DiskPivot { from: from.file(top), to: self.written(to)?, resumes };
            record.held = Some(HoldReason::CopyPivot(pivot));
            self.records.write(vm, record)?;
            self.background.add(vm);
            self.resume_held_guest(vm, record)?;
            if !self.store(to)?.is_current(to, record.fence)? {
                let message = "QEMU did not switch to the copy of the disk";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
        }
        Ok(MoveStep::Done)
    }

    /// Pivots the guest to the copy if that is in sync. Wherever an earlier attempt stopped, the guest stays paused
    /// until it is certain which copy is current.
    pub(crate) fn finish_copy_pivot(
        &self,
        record: &Record,
        domain: &Domain,
        pivot: &DiskPivot,
    ) -> Result<(), DriverError> {
        let failed = |error| self.failed(&error);
        let is_running = !observe::is_paused(domain).map_err(failed)?;
        if is_running {
            domain.suspend().map_err(failed)?;
        }
        let is_mirrored = |disk: &AttachedDisk| {
            disk.mirror.as_ref().is_some_and(|mirror| mirror.file == pivot.to)
        };
        if let Some(disk) = live::disks(domain)?.into_iter().find(is_mirrored)
            && let Err(error) = block_job::pivot_or_cancel(domain, &disk.target, true)
        {
            tracing::info!(file = %pivot.to.display(), %error, "the pivot failed; restarting the disk copy");
            block_job::pivot_or_cancel(domain, &disk.target, false)?;
        }
        // QEMU's open files show which copy it writes. libvirt may not know yet.
        let is_open = |file: &Path| match rbd::is_rbd(file) {
            true => Ok(BlockGraph::read(domain)?.file(file).is_some()),
            false => {
                Ok::<_, DriverError>(record.process.is_some_and(|process| process.has_open(file)))
            }
        };
        let started = Instant::now();
        while is_open(&pivot.from)? && is_open(&pivot.to)? && started.elapsed() < CLOSE_TIMEOUT {
            std::thread::sleep(CLOSE_TIMEOUT / 200);
        }
        let copy = Disk::from_first_file(layer::split_path(&pivot.to).0);
        let store = self.store(&copy)?;
        match (is_open(&pivot.from)?, is_open(&pivot.to)?) {
            (true, false) => {}
            (false, true) if store.is_current(&copy, record.fence)? => {}
            (false, true) => store.make_current(&copy, record.fence)?,
            (true, true) | (false, false) => {
                let message = "QEMU is still switching to the copy of a disk";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
        }
        if is_running || pivot.resumes {
            domain.resume().map_err(failed)?;
        }
        Ok(())
    }

    /// Cancels the mirror jobs of a guest's disks.
    pub(crate) fn stop_mirrors(&self, domain: &Domain) -> Result<(), DriverError> {
        for disk in live::disks(domain)?.iter().filter(|disk| disk.mirror.is_some()) {
            block_job::pivot_or_cancel(domain, &disk.target, false)?;
        }
        Ok(())
    }
}

/// Combined progress of all mirror jobs. No bytes remain once every mirror is in sync.
fn mirror_progress(
    domain: &Domain,
    disks: &[(&AttachedDisk, Layer)],
    job: Option<&CopyJob>,
) -> Result<Progress, DriverError> {
    let (mut total_bytes, mut remaining_bytes) = (0, 0);
    for (disk, _) in disks {
        let (done, all) = block_job::progress(domain, &disk.target)?;
        total_bytes += all;
        if !disk.mirror.as_ref().is_some_and(|mirror| mirror.is_ready) {
            remaining_bytes += all.saturating_sub(done).max(1);
        }
    }
    let copied = job.map(CopyJob::progress).unwrap_or_default();
    let total_bytes = total_bytes + copied.total_bytes;
    Ok(Progress { total_bytes, remaining_bytes, ..copied })
}
