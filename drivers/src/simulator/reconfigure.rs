//! Changes to simulated disks.

use async_trait::async_trait;
use domain::{
    disk::{CopyTask, DiskFiles, DiskOwner, MemoryUse},
    instance::ObservedState,
    operation::Progress,
};

use super::{Call, Simulator, conflict};
use crate::{DriverError, ErrorKind, LaunchSpec, Reconfigure};

/// Simulated disks have no content, so changes are only recorded.
#[async_trait]
impl Reconfigure for Simulator {
    fn rebuilds(&self) -> bool {
        true
    }

    async fn reconfigure(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let (launch, offers) = (launch.clone(), self.options.devices.clone());
        self.call(Call::Reconfigure, launch.vm, launch.fence, move |state| {
            let domain = state.domain(launch.vm)?;
            domain.check_no_handover("change the disks of")?;
            let executes = domain.is_executing();
            if launch.disks.rollback.is_some() && executes {
                return Err(conflict(domain.state, "roll back"));
            }
            let newest = launch.disks.kept_layers.last().copied().unwrap_or_default();
            if executes && newest > domain.frozen {
                domain.frozen = newest;
            }
            if let Some(task) =
                launch.disks.memory.as_ref().filter(|it| it.purpose != MemoryUse::Wake && executes)
            {
                domain.frozen = task.layer;
                if task.purpose == MemoryUse::Suspend {
                    domain.state = ObservedState::Paused;
                }
            }
            domain.apply_disks(&launch);
            domain.apply_nics(&launch);
            if executes { Ok(()) } else { state.assign_devices(&launch, &offers) }
        })
        .await
    }

    async fn remove_volume(&self, files: &DiskFiles) -> Result<(), DriverError> {
        if let Some(kind) = self.faults().take(Call::RemoveVolume) {
            return Err(DriverError::new(kind, "injected into RemoveVolume"));
        }
        let mut state = self.shared.state.lock();
        state.enforce_deadline();
        let mut guests = state.domains.values().filter(|domain| domain.is_executing());
        match guests.find(|domain| domain.volumes.contains(files)) {
            Some(domain) => {
                let message = format!("guest {} still has the volume", domain.name);
                Err(DriverError::new(ErrorKind::Transient, message))
            }
            None => {
                state.forget_copy(files);
                if let (DiskOwner::Vm(vm), None) = (files.owner, &files.pool) {
                    state.remove_retained(vm, files.copy);
                }
                Ok(())
            }
        }
    }

    async fn copy_volume(
        &self,
        task: &CopyTask,
        launch: Option<&LaunchSpec>,
    ) -> Result<Option<Progress>, DriverError> {
        let Some(launch) = launch else { return Ok(None) };
        let (vm, awaits_pivot) = (launch.vm, !task.may_pivot);
        self.call(Call::Reconfigure, vm, launch.fence, move |state| {
            state.domain(vm)?.check_no_handover("move the disks of")?;
            // Nothing remains to be copied.
            Ok(awaits_pivot.then(Progress::default))
        })
        .await
    }
}
