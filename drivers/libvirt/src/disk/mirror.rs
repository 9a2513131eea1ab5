//! Mirrors the layers that a running guest writes, then pauses the guest briefly and pivots it to the copies.

use std::{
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
    context::LiveDisks,
    disk::{
        copy::{CopyJob, DiskCopy, GuestState},
        device::DiskDevice,
        qcow2, qemu_img,
        reconcile::sync,
        relocate::MoveStep,
        snapshot::{disk_not_attached, top_and_target},
    },
    libvirt::{
        block_graph::BlockGraph,
        block_job,
        error::io,
        live::{self, AttachedDisk},
        observe,
    },
    record::{HoldReason, Record},
    store::{clients::Opened, disk::Disk, path::DiskPath},
};

/// Time that QEMU gets to close a file after a pivot.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A pivot from a guest's top layer to its copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiskPivot {
    from: DiskPath,
    to: DiskPath,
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

impl LiveDisks<'_> {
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
            disk.mirror.as_ref().is_some_and(|it| it.file.split_layer().0 == disk_copy.to.first)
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
        let stack = from.layered().map(|from| from.stack()).transpose()?;
        let is_shallow = stack.as_ref().is_some_and(|stack| stack.below(top).is_some());
        match disk_copy.copies_files() {
            true => self.create_top_layer(disk_copy, top)?,
            false => self.copies.prepare_mirror_target(disk_copy, fence)?,
        }
        let device =
            DiskDevice::new(disk.target.clone(), self.stores.source(self.stores.written(to)?)?);
        // From Ceph QEMU copies the whole disk, and then uses the file without its backing file.
        let device = device.without_backing(stack.is_none());
        block_job::start_copy(domain, &disk.target, &device.to_xml()?, is_shallow)?;
        self.stores.record_qemu(&[self.stores.written(to)?], Opened::Now)
    }

    fn create_top_layer(&self, disk_copy: &DiskCopy, top: Layer) -> Result<(), DriverError> {
        let original = disk_copy.from.require_layered()?;
        let copy = disk_copy.to.require_layered()?;
        let to = copy.file(top);

        let below = original.stack()?.below(top);
        let opened = std::fs::File::open(original.file(top)).map_err(io("the VM's disk"))?;
        let size_bytes = qcow2::size_bytes(&opened).map_err(io("the VM's disk"))?;
        let backing = below.map(|below| copy.name(below));
        let backing = backing.as_ref().map(|name| (name.as_ref(), FileKind::Qcow2));
        qemu_img::create(&to, backing, Some(size_bytes), None)?;
        self.stores.chown_if_pooled(&disk_copy.to.path(top))?;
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
            let resumes =
                !observe::is_paused(domain).map_err(|error| self.libvirt.failed(&error))?;
            let pivot = DiskPivot { from: from.path(top), to: self.stores.written(to)?, resumes };
            self.stores.record_qemu(std::slice::from_ref(&pivot.to), Opened::Earlier)?;
            record.held = Some(HoldReason::CopyPivot(pivot));
            self.records.write(vm, record)?;
            self.background.add(vm);
            self.resume_held_guest(vm, record)?;
            if !self.stores.store(to)?.is_current(to, record.fence)? {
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
        let failed = |error| self.libvirt.failed(&error);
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
            tracing::info!(file = %pivot.to, %error, "the pivot failed; restarting the disk copy");
            block_job::pivot_or_cancel(domain, &disk.target, false)?;
        }
        // QEMU's open files show which copy it writes. libvirt may not know yet.
        let is_open = |layer: &DiskPath| match layer.as_path() {
            Some(path) => Ok(record.process.is_some_and(|process| process.has_open(path))),
            None => BlockGraph::read(domain).map(|graph| graph.file(layer).is_some()),
        };
        let started = Instant::now();
        while is_open(&pivot.from)? && is_open(&pivot.to)? && started.elapsed() < CLOSE_TIMEOUT {
            std::thread::sleep(CLOSE_TIMEOUT / 200);
        }
        let copy = Disk::from_first_file(pivot.to.split_layer().0);
        let store = self.stores.store(&copy)?;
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
