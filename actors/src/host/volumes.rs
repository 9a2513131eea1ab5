//! Has the driver copy disks that are being moved, and remove files that nobody needs any more.

use std::{collections::BTreeMap, time::Duration};

use domain::{
    Feature, State,
    envelope::Command,
    operation::Progress,
    volume::{Copied, Files, VolumeCommand, Whose},
};
use drivers::DriverError;
use tokio::time::Instant;

use super::{
    HostState,
    instance::{Task, within},
};
use crate::errands::Errands;

/// A copy by whose it is, and its number.
type Key = (Whose, u64);

/// What is done with the files of volumes.
#[derive(Default)]
pub(super) struct VolumeErrands {
    removing: Errands<Files, Result<(), DriverError>>,
    copying: Errands<Key, Result<Option<Progress>, DriverError>>,
    /// When the driver was asked last how far it is with each copy.
    asked: BTreeMap<Key, Instant>,
}

impl VolumeErrands {
    /// Whether volumes are being copied.
    pub(super) fn copies(&self) -> bool {
        !self.asked.is_empty()
    }
}

impl HostState {
    /// Removes what this host is to remove, and tells what is gone. What fails is tried again at the next look.
    pub(super) async fn remove_volumes(&mut self, state: &State) {
        let host = &self.tools.host;
        for files in state.files_to_remove(host.id) {
            let (driver, wanted) = (host.driver.clone(), files.clone());
            self.volumes.removing.begin(files, async move {
                let driver = driver.reconfiguring()?;
                within(driver.remove_volume(&wanted)).await
            });
        }
        let mut gone = Vec::new();
        for (files, removed) in self.volumes.removing.ended().await {
            match removed {
                Ok(()) => gone.push(files),
                Err(error) => {
                    tracing::warn!(?files, host = %host.name, %error, "cannot remove the files of a disk; retrying");
                }
            }
        }
        let Some(row) = state.hosts.get(&host.id).filter(|_| !gone.is_empty()) else { return };
        let command = match state.has(Feature::FencedRemovals) {
            true => VolumeCommand::FilesRemoved { host: row.id, fence: row.fence, files: gone },
            false => VolumeCommand::Removed(gone.iter().map(|it| (it.of, it.copy)).collect()),
        };
        self.tell_of_volumes(command).await;
    }

    /// Has this host's share of volumes copied, and tells how far that is. What fails is tried again.
    pub(super) async fn copy_volumes(&mut self, state: &State) {
        /// Between two questions, and so between two reports.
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
            tracing::debug!(host = %self.tools.host.name, %error, "what was done with disks was not reported");
        }
    }
}
