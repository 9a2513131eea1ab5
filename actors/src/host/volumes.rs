//! Copies disks that are being moved, and removes disk files that are no longer needed.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use domain::{
    Feature, Fence, State,
    disk::{Copied, Files, Whose},
    envelope::Command,
    host::Capability,
    operation::Progress,
    vm::Vm,
    volume::VolumeCommand,
};
use drivers::{Driver, DriverError};
use tokio::time::Instant;

use super::{
    HostState,
    instance::{Task, within},
};
use crate::errands::Errands;

/// Identifies a copy by its owner and number.
type Key = (Whose, u64);

/// The running copies and removals of disk files.
#[derive(Default)]
pub(super) struct VolumeErrands {
    removing: Errands<Files, Result<(), DriverError>>,
    copying: Errands<Key, Result<Option<Progress>, DriverError>>,
    /// No removal begins before this time, because one has failed.
    retry_at: Option<Instant>,
    /// The delays after further failures.
    retry_delays: Option<ExponentialBackoff>,
    /// Time of the last progress request for each copy.
    asked: BTreeMap<Key, Instant>,
}

impl VolumeErrands {
    /// Whether volumes are being copied.
    pub(super) fn copies(&self) -> bool {
        !self.asked.is_empty()
    }

    /// Whether files are being removed.
    pub(super) fn removes(&self) -> bool {
        !self.removing.is_empty()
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
fn deleted_vm<'a>(state: &'a State, files: &Files) -> Option<&'a Arc<Vm>> {
    let Whose::Vm(vm) = files.of else { return None };
    // `discard` raises the VM's fence on the host, which would block the release of an instance there.
    let is_released = state.instance_of(vm).is_none() && state.spare_of(vm).is_none();
    state.vms.get(&vm).filter(|row| row.deleting && is_released)
}

/// Removes one copy. With `discards`, it uses the only call that a driver without volumes has, which removes all copies
/// of a VM in a pool.
async fn remove(
    driver: Arc<dyn Driver>,
    files: Files,
    discards: bool,
    fence: Fence,
) -> Result<(), DriverError> {
    match (files.of, &files.pool) {
        (Whose::Vm(vm), Some((pool, id))) if discards => driver.discard(vm, fence, pool, *id).await,
        _ => driver.reconfiguring()?.remove_volume(&files).await,
    }
}

impl HostState {
    /// Removes the files that this host is to remove, and reports the results.
    pub(super) async fn remove_files(&mut self, state: &State) {
        let host = &self.tools.host;
        let Some(row) = state.hosts.get(&host.id) else { return };
        let is_due = self.volumes.retry_at().is_none();
        for files in is_due.then(|| state.files_to_remove(host.id)).into_iter().flatten() {
            let discards = !row.can(Capability::Disks) && deleted_vm(state, &files).is_some();
            let removal = remove(host.driver.clone(), files.clone(), discards, state.revision());
            self.volumes.removing.begin(files, within(removal));
        }
        let mut gone = Vec::new();
        for (files, removed) in self.volumes.removing.ended().await {
            let Err(error) = removed else {
                gone.push(files);
                continue;
            };
            tracing::warn!(?files, host = %host.name, %error, "cannot remove the files of a disk; retrying");
            self.volumes.back_off();
            let waiting = deleted_vm(state, &files).filter(|vm| vm.operation.is_some());
            if let Some(vm) = waiting.filter(|_| state.has(Feature::UnifiedRemoval)) {
                let message = error.message;
                self.tell_of_volumes(VolumeCommand::RemovalFailed { vm: vm.id, message }).await;
            }
        }
        if gone.is_empty() {
            return;
        }
        self.volumes.retry_delays = None;
        let command = match state.has(Feature::FencedRemovals) {
            true => VolumeCommand::FilesRemoved { host: row.id, fence: row.fence, files: gone },
            false => VolumeCommand::Removed(gone.iter().map(|it| (it.of, it.copy)).collect()),
        };
        self.tell_of_volumes(command).await;
    }

    /// Runs the copies assigned to this host and reports their progress. Failures are retried.
    pub(super) async fn copy_volumes(&mut self, state: &State) {
        /// Interval between progress requests, and so between reports.
        const PAUSE: Duration = Duration::from_secs(3);
        let host = &self.tools.host;
        let wanted: BTreeMap<Key, _> = state
            .files_to_copy(host.id)
            .map(|errand| ((errand.to.of, errand.to.copy), errand))
            .collect();
        self.volumes.asked.retain(|key, _| wanted.contains_key(key));
        for (key, errand) in wanted {
            if self.volumes.asked.get(&key).is_some_and(|asked| asked.elapsed() < PAUSE) {
                continue;
            }
            let instance = errand.vm.and_then(|vm| state.instance_of(vm));
            let task = instance.and_then(|row| Task::new(&self.tools, state, row, None));
            let order = task.map(|task| task.order);
            if order.is_none() && errand.vm.is_some() {
                continue;
            }
            self.volumes.asked.insert(key, Instant::now());
            let driver = host.driver.clone();
            self.volumes.copying.begin(key, async move {
                let driver = driver.reconfiguring()?;
                within(driver.copy_volume(&errand, order.as_ref())).await
            });
        }
        for ((of, copy), answer) in self.volumes.copying.ended().await {
            let copied = match answer {
                Ok(None) => Copied::Whole,
                Ok(Some(progress)) => Copied::Partly(progress),
                Err(error) => {
                    tracing::warn!(?of, host = %self.tools.host.name, %error, "cannot copy a disk; retrying");
                    Copied::Failed(error.message)
                }
            };
            self.tell_of_volumes(VolumeCommand::Copied { of, copy, copied }).await;
        }
    }

    async fn tell_of_volumes(&self, command: VolumeCommand) {
        let told = self.tools.store.propose_as_node(Command::Volume(command)).await;
        if let Err(error) = told {
            tracing::debug!(host = %self.tools.host.name, %error, "cannot report a copy or removal of disks");
        }
    }
}
