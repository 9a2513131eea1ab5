//! Moves a volume, or all of a VM's own disks, to another pool or back to the host.
//!
//! ```text
//!  1. copy the read-only layers as files     0 ◄─ 4       0 ◄─ 4?      a marker says that the copy is behind
//!  2. QEMU mirrors the top layer             0 ◄─ 4 ════▶ 0 ◄─ 4?
//!  3. in sync; the log allows the pivot
//!  4. pause the guest                        both have the same content
//!  5. QEMU writes only to the copy           0    4       0 ◄─ 4?      a start now uses the old copy, which is equal
//!  6. remove the marker                      0    4       0 ◄─ 4       the new copy is current
//!  7. resume the guest, report to the log
//! ```
//!
//! With Ceph, a SAN or encryption, step 1 replays the snapshots block by block. For a stopped guest, step 1 copies all layers,
//! and steps 4 to 7 only remove the marker. Each disk pivots separately.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use domain::{
    disk::{CopyTask, DiskOwner},
    image::FileKind,
    instance::{EndReason, ObservedState},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use futures_util::future::OptionFuture;
use virt::domain::Domain;

use crate::{
    calls::CallKind,
    context::{Copies, Firmware},
    disk::{
        self,
        copy::{CopyJob, CopyKey, DiskCopy, GuestState},
        mirror::ActiveGuest,
        volume,
    },
    host::{CallContext, LibvirtHost},
    record::Record,
};

/// How long a call waits for file copies before it returns their progress. Most files are small.
const COPY_WAIT: Duration = Duration::from_secs(2);

/// The next step of a move.
pub(crate) enum MoveStep {
    /// All disks are at the destination.
    Done,
    /// The move is in progress.
    Wait(Progress),
    /// These files must be copied first.
    Copy(GuestState, Vec<DiskCopy>),
}

/// The VM whose disks move.
struct MovingVm<'a> {
    launch: &'a LaunchSpec,
    record: Record,
    /// The domain, if the guest is running or paused.
    guest: Option<Domain>,
}

impl MovingVm<'_> {
    fn guest_state(&self) -> GuestState {
        GuestState { is_running: self.guest.is_some(), starts: self.record.starts }
    }
}

impl LibvirtHost {
    /// Advances a move and returns its progress. `None` when all disks are complete and current at the destination.
    pub(crate) async fn relocate(
        &self,
        task: &CopyTask,
        launch: Option<&LaunchSpec>,
    ) -> Result<Option<Progress>, DriverError> {
        loop {
            let (task_copy, launch_copy) = (task.clone(), launch.cloned());
            let next_step =
                move |ctx: &CallContext| ctx.next_move_step(&task_copy, launch_copy.as_ref());
            let pools =
                [&task.from, &task.to].map(|files| files.pool.as_ref().map(|(name, _)| name));
            let lock = OptionFuture::from(task.vm.map(|vm| self.host.locks.take(vm))).await;
            let next =
                self.call(self.change_in(pools.into_iter().flatten()), lock, next_step).await?;
            let job = match next {
                MoveStep::Done => return Ok(None),
                MoveStep::Wait(progress) => return Ok(Some(progress)),
                MoveStep::Copy(guest_state, disk_copies) => {
                    self.start_copy(task, guest_state, disk_copies)
                }
            };
            if !job.wait_for_end(COPY_WAIT).await {
                return Ok(Some(job.progress()));
            }
        }
    }

    /// Starts a copy, or returns the one that a concurrent call has started.
    fn start_copy(
        &self,
        task: &CopyTask,
        guest_state: GuestState,
        disk_copies: Vec<DiskCopy>,
    ) -> Arc<CopyJob> {
        let key = key(task);
        let mut copies = self.host.copy_jobs.lock();
        if let Some(job) = copies.get(&key) {
            return job.clone();
        }
        let job = CopyJob::new(guest_state);
        copies.insert(key, job.clone());
        let (host, fence, shared) = (self.clone(), task.fence, job.clone());
        tokio::spawn(async move {
            let worker = shared.clone();
            let copy =
                move |ctx: &CallContext| ctx.copies().copy_disks(&disk_copies, fence, &worker);
            shared.end(host.call(CallKind::Transfer, None, copy).await);
        });
        job
    }
}

fn key(task: &CopyTask) -> CopyKey {
    (task.to.owner, task.to.copy)
}

impl CallContext {
    fn next_move_step(
        &self,
        task: &CopyTask,
        launch: Option<&LaunchSpec>,
    ) -> Result<MoveStep, DriverError> {
        let mut moving_vm = launch.map(|launch| self.moving_vm(launch)).transpose()?;
        let disk_copies = self.copies().pending_copies(task, launch)?;
        let guest_state = moving_vm.as_ref().map(MovingVm::guest_state).unwrap_or_default();
        let job = self.copies().current_copy_job(key(task), guest_state);
        let next = match (job, &mut moving_vm) {
            _ if disk_copies.is_empty() => Ok(MoveStep::Done),
            (Ok(Some(job)), _) if job.result().is_none() => {
                return Ok(MoveStep::Wait(job.progress()));
            }
            (Err(error), _) => Err(error),
            (Ok(_), Some(MovingVm { launch, guest: Some(_), .. }))
                if launch.spec.has_firmware_disk() && matches!(task.to.owner, DiskOwner::Vm(_)) =>
            {
                Err(DriverError::new(ErrorKind::Permanent, "the guest has started during the move"))
            }
            (Ok(job), Some(MovingVm { record, guest: Some(domain), .. })) => {
                let guest = ActiveGuest { record, domain, guest_state };
                self.live_disks().move_live(task, guest, disk_copies, job.as_deref())
            }
            (Ok(None), _) => Ok(MoveStep::Copy(guest_state, disk_copies)),
            (Ok(Some(job)), moving_vm) => {
                self.finish_offline_move(task, moving_vm.as_ref(), &disk_copies, &job)
            }
        };
        // After a failure, the next call starts over.
        if matches!(next, Ok(MoveStep::Done) | Err(_)) {
            self.copy_jobs.lock().remove(&key(task));
        }
        next
    }

    /// Claims the VM whose disks move, and stops merging its layers for the duration of the move.
    fn moving_vm<'a>(&self, launch: &'a LaunchSpec) -> Result<MovingVm<'a>, DriverError> {
        let conflict = |message: &str| Err(DriverError::new(ErrorKind::Conflict, message));
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let is_running = match self.inspect(launch.vm, &mut record)? {
            ObservedState::Running | ObservedState::Paused => true,
            ObservedState::Ready
            | ObservedState::Stopped(
                EndReason::Shutdown
                | EndReason::Killed
                | EndReason::Crashed
                | EndReason::HandedOver,
            ) => false,
            ObservedState::Absent
            | ObservedState::Incoming
            | ObservedState::Arrived
            | ObservedState::Stopped(EndReason::Migrated) => {
                return conflict("the VM's disks are not on this host, or are being migrated");
            }
        };
        if record.offline || is_running && record.sending {
            return conflict("the VM is being migrated");
        }
        if record.stacks.take().is_some() {
            self.records.write(launch.vm, &record)?;
        }
        self.merges().stop_merging(launch.vm)?;
        let guest = if is_running { Some(self.libvirt().require_domain(launch.vm)?) } else { None };
        if let Some(domain) = &guest {
            self.live_disks().repair_layers(launch.vm, &mut record, domain)?;
        }
        Ok(MovingVm { launch, record, guest })
    }

    /// Completes the move of disks that no guest writes, after all layers have been copied.
    fn finish_offline_move(
        &self,
        task: &CopyTask,
        moving_vm: Option<&MovingVm<'_>>,
        disk_copies: &[DiskCopy],
        job: &CopyJob,
    ) -> Result<MoveStep, DriverError> {
        if moving_vm.is_some() && !task.may_pivot {
            return Ok(MoveStep::Wait(job.progress()));
        }
        if let (Some(moving_vm), DiskOwner::Vm(_)) = (moving_vm, task.to.owner) {
            self.firmware().copy_nvram(moving_vm.launch, task)?;
            self.firmware().move_firmware_disk(moving_vm.launch, task)?;
        }
        disk_copies.iter().try_for_each(|DiskCopy { to, .. }| {
            self.stores().store(to)?.make_current(to, task.fence)
        })?;
        Ok(MoveStep::Done)
    }
}

impl Copies<'_> {
    /// Returns the running or finished copy. If the guest was started or stopped since, a running copy is cancelled and
    /// a finished one is discarded.
    fn current_copy_job(
        &self,
        key: CopyKey,
        guest_state: GuestState,
    ) -> Result<Option<Arc<CopyJob>>, DriverError> {
        let Some(job) = self.copy_jobs.lock().get(&key).cloned() else { return Ok(None) };
        match job.result() {
            Some(_) if job.guest_state != guest_state => {
                self.copy_jobs.lock().remove(&key);
                Ok(None)
            }
            Some(Err(error)) => Err(error),
            Some(Ok(())) => Ok(Some(job)),
            None => {
                if job.guest_state != guest_state {
                    job.cancel();
                }
                Ok(Some(job))
            }
        }
    }

    /// The disks that have not moved yet.
    fn pending_copies(
        &self,
        task: &CopyTask,
        launch: Option<&LaunchSpec>,
    ) -> Result<Vec<DiskCopy>, DriverError> {
        let (from, to) =
            (self.stores.files_directory(&task.from)?, self.stores.files_directory(&task.to)?);
        let disks = match (task.from.owner, launch) {
            (DiskOwner::Vm(_), Some(launch)) => disk::own_disks(launch, &from),
            (DiskOwner::Vm(_) | DiskOwner::Volume(_), _) => {
                vec![volume::disk_in(&from)]
            }
        };
        let image = launch.and_then(|it| it.image_file(&[FileKind::Qcow2, FileKind::Raw]).ok()?);
        let image = image.map(|(file, kind)| (file.to_owned(), kind));
        let mut disk_copies = Vec::new();
        for from in disks {
            let to = from.in_directory(&to);
            if self.stores.store(&to)?.is_current(&to, task.fence)? {
                continue;
            }
            if self.stores.store(&from)?.exists(&from)? {
                disk_copies.push(DiskCopy {
                    from,
                    to,
                    top_layer: None,
                    image: image.clone(),
                    key: task.key,
                });
            } else if task.created {
                return Err(from.first.missing_error());
            }
        }
        Ok(disk_copies)
    }

    /// Cancels the copies of a VM's disks and waits for them to end. QEMU cannot open a disk that is being copied.
    pub(crate) fn stop_copying(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        const CANCEL_TIMEOUT: Duration = Duration::from_secs(10);
        const POLL_INTERVAL: Duration = Duration::from_millis(20);
        let is_of_vm = |owner: DiskOwner| match owner {
            DiskOwner::Vm(vm) => vm == launch.vm,
            DiskOwner::Volume(id) => launch.disks.volumes.iter().any(|it| it.volume == id),
        };
        // Do not hold the lock while waiting.
        let copies: Vec<Arc<CopyJob>> = {
            let copies = self.copy_jobs.lock();
            copies.iter().filter(|(key, _)| is_of_vm(key.0)).map(|(_, it)| it.clone()).collect()
        };
        let started = Instant::now();
        while !copies.iter().all(|job| job.cancel()) {
            if started.elapsed() > CANCEL_TIMEOUT {
                let message = "timed out cancelling the copy of the VM's disks";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Cancels a copy before its files are removed. Fails until the copy has ended.
    pub(crate) fn cancel_copy(&self, key: CopyKey) -> Result<(), DriverError> {
        let Some(job) = self.copy_jobs.lock().get(&key).cloned() else { return Ok(()) };
        if !job.cancel() {
            let message = "the disk is still being copied";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        self.copy_jobs.lock().remove(&key);
        Ok(())
    }
}

impl Firmware<'_> {
    /// Copies the UEFI variable store, which is kept with the disks if they are in a pool.
    fn copy_nvram(&self, launch: &LaunchSpec, task: &CopyTask) -> Result<(), DriverError> {
        let directory = self.files.directory(launch.vm);
        let Some(nvram) = self.nvram(launch, &directory)? else { return Ok(()) };
        let to = match &task.to.pool {
            Some(_) => self.stores.files_directory(&task.to)?,
            None => directory.into(),
        };
        let to = to.join(nvram.name());
        if to == nvram {
            return Ok(());
        }
        let Some(from) = self.firmware_as_file(launch.vm, &nvram)? else { return Ok(()) };
        self.stores.write_blob(&from, &to)
    }
}
