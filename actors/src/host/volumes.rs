//! Copies disks that are being moved, and removes disk files that are no longer needed.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use domain::{
    Fence, State,
    disk::{CopyReport, DiskFiles, DiskOwner},
    envelope::Command,
    host::Capability,
    id::VmId,
    operation::Progress,
    setting::Key,
    vm::Vm,
    volume::VolumeCommand,
};
use drivers::{Driver, DriverError, Retry};
use tokio::time::Instant;

use super::{
    HostState,
    instance::{InstanceTask, with_timeout},
    while_advancing,
};
use crate::task_set::TaskSet;

/// Identifies a copy by its owner and number.
type CopyKey = (DiskOwner, u64);

/// The running copies and removals of disk files.
#[derive(Default)]
pub(super) struct VolumeTasks {
    removing: TaskSet<DiskFiles, Result<(), DriverError>>,
    copying: TaskSet<CopyKey, Result<Option<Progress>, DriverError>>,
    /// No removal begins before this time, because one has failed.
    retry_at: Option<Instant>,
    /// The delays after further failures.
    retry_delays: Option<ExponentialBackoff>,
    /// Time of the last progress request for each copy.
    polled_at: BTreeMap<CopyKey, Instant>,
    /// The progress of each copy, and the time when it last changed.
    advanced_at: BTreeMap<CopyKey, (Progress, Instant)>,
}

impl VolumeTasks {
    /// The report of a copy's progress. A copy fails while its progress has been the same for longer than `deadline`.
    fn progress_report(
        &mut self,
        key: CopyKey,
        progress: Progress,
        deadline: Duration,
    ) -> CopyReport {
        let last = self.advanced_at.entry(key).or_insert((progress, Instant::now()));
        if last.0 != progress {
            *last = (progress, Instant::now());
        }

        // The report that nothing remains is needed for the pivot.
        if progress.remaining_bytes == 0 || last.1.elapsed() <= deadline {
            return CopyReport::InProgress(progress);
        }
        CopyReport::Failed(format!(
            "the copy has made no progress for {} s; check both pools with `novacron doctor`",
            deadline.as_secs()
        ))
    }

    /// Whether volumes are being copied.
    pub(super) fn is_copying(&self) -> bool {
        !self.polled_at.is_empty()
    }

    /// Whether files are being removed.
    pub(super) fn is_removing(&self) -> bool {
        !self.removing.is_empty()
    }

    /// Whether files of one of the VM's volumes are being removed from the host. A volume that migrates back gets the
    /// directory of its old copy, so a removal that is still running would delete the incoming files.
    pub(super) fn is_removing_volume_of(&self, state: &State, vm: VmId) -> bool {
        self.removing.keys().filter(|files| files.pool.is_none()).any(|files| {
            state.volumes_of(vm).any(|volume| files.owner == DiskOwner::Volume(volume.id))
        })
    }

    /// The time of the next attempt after a failed removal, if it is still to come.
    pub(super) fn retry_at(&self) -> Option<Instant> {
        self.retry_at.filter(|at| *at > Instant::now())
    }

    fn back_off(&mut self) {
        const DELAYS: ExponentialBuilder = ExponentialBuilder::new()
            .with_min_delay(Duration::from_millis(500))
            .with_max_delay(Duration::from_secs(10))
            .without_max_times()
            .with_jitter();
        let delay = self.retry_delays.get_or_insert_with(|| DELAYS.build()).next();
        self.retry_at = delay.map(|delay| Instant::now() + delay);
    }
}

/// The VM that owns these files, if it is deleted and only its files are left.
fn deleted_vm<'a>(state: &'a State, files: &DiskFiles) -> Option<&'a Arc<Vm>> {
    let DiskOwner::Vm(vm) = files.owner else { return None };
    // `discard` raises the VM's fence on the host, which would block the release of an instance there.
    let is_released = state.instance_of(vm).is_none() && state.secondary_of(vm).is_none();
    state.vms.get(&vm).filter(|row| row.deleting && is_released)
}

/// Removes one copy of a disk. A driver without volumes can only `discard`, which removes all copies of a VM in a pool.
async fn remove(
    driver: Arc<dyn Driver>,
    files: DiskFiles,
    uses_discard: bool,
    fence: Fence,
) -> Result<(), DriverError> {
    match (files.owner, &files.pool) {
        (DiskOwner::Vm(vm), Some((pool, id))) if uses_discard => {
            driver.discard(vm, fence, pool, *id).await
        }
        _ => driver.reconfiguring()?.remove_volume(&files).await,
    }
}

impl HostState {
    /// Removes the files that this host is to remove, and reports the results.
    pub(super) async fn remove_files(&mut self, state: &State) {
        let host = &self.context.host;
        let Some(row) = state.hosts.get(&host.id) else { return };
        let is_due = self.volumes.retry_at().is_none();
        for files in is_due.then(|| state.files_to_remove(host.id)).into_iter().flatten() {
            let uses_discard =
                !row.supports(Capability::Disks) && deleted_vm(state, &files).is_some();
            let removal =
                remove(host.driver.clone(), files.clone(), uses_discard, state.revision());
            self.volumes.removing.spawn(files, with_timeout(removal));
        }
        let mut removed_files = Vec::new();
        for (files, removed) in self.volumes.removing.finished().await {
            let step = self.context.step("remove the files of a disk");
            let Err(error) = removed else {
                step.succeeded();
                removed_files.push(files);
                continue;
            };
            if step.record_failure(&error.to_string(), Retry::Soon) {
                tracing::warn!(?files, host = %host.name, %error, "cannot remove the files of a disk; retrying");
            }
            self.volumes.back_off();
            let waiting = deleted_vm(state, &files).filter(|vm| vm.operation.is_some());
            if let Some(vm) = waiting {
                let message = error.message;
                self.report_volumes(VolumeCommand::RemovalFailed { vm: vm.id, message }).await;
            }
        }
        if removed_files.is_empty() {
            return;
        }
        self.volumes.retry_delays = None;
        let command =
            VolumeCommand::FilesRemoved { host: row.id, fence: row.fence, files: removed_files };
        self.report_volumes(command).await;
    }

    /// Runs the copies assigned to this host and reports their progress. Failures are retried.
    pub(super) async fn copy_volumes(&mut self, state: &State) {
        /// Interval between progress requests, and so between reports.
        const POLL_INTERVAL: Duration = Duration::from_secs(3);
        let host = &self.context.host;
        let wanted: BTreeMap<CopyKey, _> =
            state.files_to_copy(host.id).map(|job| ((job.to.owner, job.to.copy), job)).collect();
        self.volumes.polled_at.retain(|key, _| wanted.contains_key(key));
        self.volumes.advanced_at.retain(|key, _| wanted.contains_key(key));
        for (key, job) in wanted {
            if self
                .volumes
                .polled_at
                .get(&key)
                .is_some_and(|polled_at| polled_at.elapsed() < POLL_INTERVAL)
            {
                continue;
            }
            let instance = job.vm.and_then(|vm| state.instance_of(vm));
            let task = instance.and_then(|row| InstanceTask::new(&self.context, state, row, None));
            let launch_spec = task.map(|task| task.launch_spec);
            if launch_spec.is_none() && job.vm.is_some() {
                continue;
            }
            self.volumes.polled_at.insert(key, Instant::now());
            let driver = host.driver.clone();
            self.volumes.copying.spawn(key, async move {
                let copy = driver.reconfiguring()?.copy_volume(&job, launch_spec.as_ref());
                match job.vm {
                    Some(vm) => while_advancing(&*driver, vm, copy, |_| ()).await,
                    None => with_timeout(copy).await,
                }
            });
        }

        let deadline = Duration::from_millis(state.setting(Key::OperationDeadlineMs));
        for ((owner, copy), result) in self.volumes.copying.finished().await {
            let copied = match result {
                Ok(None) => CopyReport::Complete,
                Ok(Some(progress)) => {
                    self.volumes.progress_report((owner, copy), progress, deadline)
                }
                Err(error) => {
                    tracing::warn!(of = ?owner, host = %self.context.host.name, %error, "cannot copy a disk; retrying");
                    CopyReport::Failed(error.message)
                }
            };
            self.report_volumes(VolumeCommand::Copied { owner, copy, copied }).await;
        }
    }

    async fn report_volumes(&self, command: VolumeCommand) {
        let result = self.context.store.propose_as_node(Command::Volume(command)).await;
        if let Err(error) = result {
            tracing::debug!(host = %self.context.host.name, %error, "cannot report a copy or removal of disks");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn copy_fails_only_while_it_stalls() {
        let mut tasks = VolumeTasks::default();
        let key = (DiskOwner::Vm(VmId::nil()), 1);

        for (remaining_bytes, fails) in [(9, false), (8, false), (8, true), (0, false), (0, false)]
        {
            let progress = Progress { remaining_bytes, ..Progress::default() };
            let report = tasks.progress_report(key, progress, Duration::from_secs(60));
            assert_eq!(matches!(report, CopyReport::Failed(_)), fails, "{remaining_bytes}");
            tokio::time::advance(Duration::from_secs(61)).await;
        }
    }
}
