//! The outgoing migrations of this process, as other calls see them.

use std::{
    collections::HashMap,
    sync::{Arc, atomic::AtomicBool},
};

use domain::{id::VmId, operation::Progress};
use drivers::Observation;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::SetOnce;

use crate::host::Host;

/// An outgoing migration that this process started.
#[derive(Debug, Default)]
pub(crate) struct MigrationJob {
    pub(super) aborted: AtomicBool,
    progress: Mutex<Option<Progress>>,
    /// The instance's state once its guest has left. libvirt may still be cleaning up.
    pub(super) departure: SetOnce<Observation>,
}

impl MigrationJob {
    pub(super) fn set_progress(&self, progress: Progress) {
        *self.progress.lock() = Some(progress);
    }

    pub(super) fn progress(&self) -> Option<Progress> {
        *self.progress.lock()
    }
}

/// Makes an outgoing migration visible to other calls until it is dropped.
pub(super) struct JobRegistration<'a> {
    pub(super) host: &'a Host,
    pub(super) vm: VmId,
}

impl Drop for JobRegistration<'_> {
    fn drop(&mut self) {
        self.host.migrations().remove(&self.vm);
    }
}

impl Host {
    pub(super) fn migrations(&self) -> MutexGuard<'_, HashMap<VmId, Arc<MigrationJob>>> {
        self.migrations.lock()
    }

    /// Returns the state of an instance whose guest has left, while libvirt still cleans up.
    pub(crate) fn departure(&self, vm: VmId) -> Option<Observation> {
        self.migrations().get(&vm)?.departure.get().cloned()
    }
}
