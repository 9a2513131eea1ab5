//! Background tasks: merging disk layers, and resuming guests that were paused or frozen when a driver process died.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
    time::{Duration, Instant},
};

use domain::id::VmId;

use crate::{
    calls::Kind,
    host::{Host, Inner, LibvirtHost, lock},
};

/// When to recheck a VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// Work is in progress or can start now.
    Soon,
    /// Work remains but is not possible yet.
    Later,
    /// Not until its disks change again.
    Never,
}

/// Polling interval.
const LOOK: Duration = Duration::from_secs(1);
const LATER: Duration = Duration::from_secs(15);
/// Most VMs that are processed at once. Merging takes disk bandwidth from guests.
const PLACES: usize = 4;

/// VMs that may have background work, and when it is due.
#[derive(Debug, Default)]
pub(crate) struct Chores {
    due: Mutex<BTreeMap<VmId, Instant>>,
    /// VMs whose guests the driver has paused or frozen. Each is polled by its own task.
    held: Mutex<BTreeSet<VmId>>,
}

impl Chores {
    pub(crate) fn add(&self, vm: VmId) {
        lock(&self.due).insert(vm, Instant::now());
    }

    /// Returns up to `PLACES` VMs that are due, the longest overdue first.
    fn due(&self, now: Instant) -> Vec<VmId> {
        let chores = lock(&self.due);
        let mut due: Vec<(Instant, VmId)> =
            chores.iter().filter(|(_, at)| **at <= now).map(|(vm, at)| (*at, *vm)).collect();
        due.sort_unstable();
        due.into_iter().map(|(_, vm)| vm).take(PLACES).collect()
    }

    /// Schedules the next check of a VM, unless the VM was added again after `looked`.
    fn put(&self, vm: VmId, looked: Instant, next: Next) {
        let mut chores = lock(&self.due);
        if chores.get(&vm).is_some_and(|at| *at > looked) {
            return;
        }
        match next {
            // The VM keeps its position, so that work in progress finishes before more starts.
            Next::Soon => {}
            Next::Later => drop(chores.insert(vm, looked + LATER)),
            Next::Never => drop(chores.remove(&vm)),
        }
    }
}

impl LibvirtHost {
    /// Runs background tasks until the process exits.
    pub(crate) async fn do_chores(self) {
        for vm in self.host.records.ids() {
            self.host.chores.add(vm);
            self.free(vm);
        }
        loop {
            let due = self.host.chores.due(Instant::now());
            futures_util::future::join_all(due.iter().map(|vm| self.tidy(*vm))).await;
            due.into_iter().for_each(|vm| self.free(vm));
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Resumes a guest that the driver has paused or frozen. Uses its own task, so that merges of other VMs cannot
    /// delay it.
    fn free(&self, vm: VmId) {
        let is_held = move |host: &Host| {
            host.records.read(vm).is_ok_and(|record| record.is_some_and(|it| it.held.is_some()))
        };
        if !is_held(&self.host) || !lock(&self.host.chores.held).insert(vm) {
            return;
        }
        let this = self.clone();
        tokio::spawn(async move {
            while is_held(&this.host) {
                this.tidy(vm).await;
                tokio::time::sleep(LOOK).await;
            }
            lock(&this.host.chores.held).remove(&vm);
        });
    }

    async fn tidy(&self, vm: VmId) {
        /// Keeps a hung QEMU from blocking the other VMs. Its own call continues.
        const PATIENCE: Duration = Duration::from_secs(30);
        let looked = Instant::now();
        // A call that holds the instance's lock has priority.
        let Some(turn) = self.host.turns.try_take(vm) else {
            return self.host.chores.put(vm, looked, Next::Later);
        };
        let call = self.call(Kind::Act, Some(turn), move |inner: &Inner| inner.tidy(vm));
        let next = match tokio::time::timeout(PATIENCE, call).await {
            Ok(Ok(next)) => next,
            Ok(Err(error)) => {
                tracing::info!(%vm, %error, "cannot merge the VM's disk layers yet");
                Next::Later
            }
            Err(_) => Next::Later,
        };
        self.host.chores.put(vm, looked, next);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_in_progress_keeps_its_position() {
        let (chores, now) = (Chores::default(), Instant::now());
        let vms: Vec<VmId> = (0..6).map(VmId::from_u128).collect();
        vms.iter().for_each(|vm| chores.add(*vm));
        let later = now + LOOK;
        assert_eq!(chores.due(later), vms[..PLACES]);
        chores.put(vms[0], later, Next::Soon);
        chores.put(vms[1], later, Next::Later);
        chores.put(vms[2], later, Next::Never);
        assert_eq!(chores.due(later), [vms[0], vms[3], vms[4], vms[5]]);
        assert!(chores.due(later + LATER).contains(&vms[3]));
        assert_eq!(lock(&chores.due).len(), 5);
        // A VM that changed during its check is checked again.
        chores.add(vms[3]);
        chores.put(vms[3], now, Next::Never);
        assert_eq!(lock(&chores.due).len(), 5);
    }
}
