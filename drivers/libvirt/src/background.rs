//! Background tasks: merging disk layers, and resuming guests that were paused or frozen when a driver process died.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use domain::id::VmId;
use drivers::Retry;
use parking_lot::Mutex;

use crate::{
    host::{CallContext, Host, LibvirtHost},
    problems::Step,
};

/// When to recheck a VM, soonest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Recheck {
    /// Work is in progress or can start now.
    Soon,
    /// Work remains but is not possible yet.
    Later,
    /// Not until its disks change again.
    Never,
}

/// Polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const RECHECK_DELAY: Duration = Duration::from_secs(15);
/// How long a hold keeps a VM's layers from being merged.
const HOLD: Duration = Duration::from_secs(60);
/// Most VMs that are processed at once. Merging takes disk bandwidth from guests.
const CONCURRENCY_MAX: usize = 4;
/// A merge that is begun this often is a problem. A snapshot or a migration can cancel it once or twice.
const MERGE_STARTS_MAX: u32 = 5;

/// The step that merges and removes a VM's layers.
pub(crate) fn merging(vm: VmId) -> Step {
    Step::of_vm(vm, "merge the layers of the VM's disks")
}

/// VMs that may have background work, and when it is due.
#[derive(Debug, Default)]
pub(crate) struct BackgroundTasks {
    due: Mutex<BTreeMap<VmId, Instant>>,
    /// VMs whose guests the driver has paused or frozen. Each is polled by its own task.
    held_guests: Mutex<BTreeSet<VmId>>,
    /// VMs whose layers must not be merged, and until when.
    merge_holds: Mutex<BTreeMap<VmId, Instant>>,
    /// The layer whose merge each VM has begun last, and how often.
    merge_starts: Mutex<BTreeMap<VmId, (PathBuf, u32)>>,
}

impl BackgroundTasks {
    pub(crate) fn add(&self, vm: VmId) {
        self.due.lock().insert(vm, Instant::now());
    }

    /// Keeps a VM's layers from being merged for a minute from now. Running merges continue: see
    /// `Merges::cancel_merges`.
    pub(crate) fn hold(&self, vm: VmId) {
        let (mut holds, now) = (self.merge_holds.lock(), Instant::now());
        holds.retain(|_, until| *until > now);
        holds.insert(vm, now + HOLD);
    }

    pub(crate) fn is_on_hold(&self, vm: VmId, now: Instant) -> bool {
        self.merge_holds.lock().get(&vm).is_some_and(|until| *until > now)
    }

    /// Records that a layer's merge has begun. libvirt reports a job that fails later only by no longer listing it, so
    /// the failure shows as another start of the same merge.
    pub(crate) fn record_merge_start(&self, vm: VmId, layer: &Path) {
        let mut starts = self.merge_starts.lock();
        let earlier =
            starts.get(&vm).filter(|(last, _)| last == layer).map_or(0, |(_, count)| *count);
        starts.insert(vm, (layer.to_owned(), earlier.saturating_add(1)));

        if earlier + 1 < MERGE_STARTS_MAX {
            return merging(vm).succeeded();
        }
        let error = format!(
            "the merge of {} begins again and again; it fails (see libvirt's log of the guest, and the free space), or \
             snapshots cancel it before it ends (take them less often)",
            layer.file_name().unwrap_or_default().display()
        );
        merging(vm).failed(&error, Retry::Never);
    }

    /// Returns up to `CONCURRENCY_MAX` VMs that are due, the longest overdue first.
    fn due(&self, now: Instant) -> Vec<VmId> {
        let tasks = self.due.lock();
        let mut due: Vec<(Instant, VmId)> =
            tasks.iter().filter(|(_, at)| **at <= now).map(|(vm, at)| (*at, *vm)).collect();
        due.sort_unstable();
        due.into_iter().map(|(_, vm)| vm).take(CONCURRENCY_MAX).collect()
    }

    /// Returns the VMs that are due, but wait behind those in `running`.
    fn waiting(&self, now: Instant, running: &[VmId]) -> Vec<VmId> {
        let tasks = self.due.lock();
        let waiting = tasks.iter().filter(|(vm, at)| **at <= now && !running.contains(*vm));
        waiting.map(|(vm, _)| *vm).collect()
    }

    /// Schedules the next check of a VM, unless the VM was added again after `checked_at`.
    fn reschedule(&self, vm: VmId, checked_at: Instant, next: Recheck) {
        let mut tasks = self.due.lock();
        if tasks.get(&vm).is_some_and(|at| *at > checked_at) {
            return;
        }
        match next {
            // The VM keeps its old due time and so stays ahead in the queue: work in progress finishes before more
            // starts.
            Recheck::Soon => {}
            Recheck::Later => drop(tasks.insert(vm, checked_at + RECHECK_DELAY)),
            Recheck::Never => drop(tasks.remove(&vm)),
        }
    }
}

impl LibvirtHost {
    /// Runs background tasks until the process exits.
    pub(crate) async fn run_background_tasks(self) {
        for vm in self.host.records.ids() {
            self.host.background.add(vm);
            self.spawn_resume_task(vm);
        }
        loop {
            self.host.transfers.close_idle();
            let due = self.host.background.due(Instant::now());
            // Long merges stay first in the queue, and a frozen guest cannot wait for them.
            for vm in self.host.background.waiting(Instant::now(), &due) {
                self.spawn_resume_task(vm);
            }
            futures_util::future::join_all(due.iter().map(|vm| self.run_cleanup(*vm))).await;
            due.into_iter().for_each(|vm| self.spawn_resume_task(vm));
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Resumes a guest that the driver has paused or frozen. Uses its own task, so that merges of other VMs cannot
    /// delay it.
    fn spawn_resume_task(&self, vm: VmId) {
        let is_held = move |host: &Host| {
            host.records.read(vm).is_ok_and(|record| record.is_some_and(|it| it.held.is_some()))
        };
        if !is_held(&self.host) || !self.host.background.held_guests.lock().insert(vm) {
            return;
        }
        let this = self.clone();
        tokio::spawn(async move {
            while is_held(&this.host) {
                this.run_cleanup(vm).await;
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            this.host.background.held_guests.lock().remove(&vm);
        });
    }

    async fn run_cleanup(&self, vm: VmId) {
        /// Keeps a hung QEMU from blocking the other VMs. The call to that QEMU continues.
        const TIMEOUT: Duration = Duration::from_secs(30);
        let checked_at = Instant::now();
        // A call that holds the instance's lock has priority.
        let Some(instance_lock) = self.host.locks.try_take(vm) else {
            return self.host.background.reschedule(vm, checked_at, Recheck::Later);
        };
        let work = self.host.records.read(vm).ok().flatten().and_then(|record| record.stacks);
        let disks = work.iter().flat_map(|work| &work.disks);
        let kind = self.change_in(disks.filter_map(|disk| self.host.pools.name_of(&disk.first)));
        let call = self
            .call(kind, Some(instance_lock), move |inner: &CallContext| inner.clean_up_layers(vm));

        // A call that hangs keeps the instance's lock, so there is no further attempt until it returns.
        let ending = Step::of_vm(vm, "finish a step of a merge");
        let Ok(result) = tokio::time::timeout(TIMEOUT, call).await else {
            ending.failed(
                &format!("QEMU or the disk has not responded for {TIMEOUT:?}"),
                Retry::Never,
            );
            return self.host.background.reschedule(vm, checked_at, Recheck::Later);
        };
        ending.succeeded();

        // Another result proves nothing yet: the job that it has begun may fail.
        let next = result.unwrap_or_else(|error| {
            merging(vm).failed(&error, Retry::Soon);
            Recheck::Later
        });

        if next == Recheck::Never {
            self.host.background.merge_starts.lock().remove(&vm);
            merging(vm).succeeded();
        }
        self.host.background.reschedule(vm, checked_at, next);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hold_covers_one_vm_and_expires() {
        let (tasks, before) = (BackgroundTasks::default(), Instant::now());
        let [held, other] = [1, 2].map(VmId::from_u128);
        tasks.hold(held);
        assert!(tasks.is_on_hold(held, before + HOLD / 2));
        assert!(!tasks.is_on_hold(other, before));
        assert!(!tasks.is_on_hold(held, Instant::now() + HOLD));
    }

    #[test]
    fn merge_that_keeps_starting_over_is_a_problem_until_another_begins() {
        let (tasks, vm) = (BackgroundTasks::default(), VmId::from_u128(77));
        for _ in 0..MERGE_STARTS_MAX {
            assert_eq!(merging(vm).problem(), None);
            tasks.record_merge_start(vm, Path::new("/vm/root.4.qcow2"));
        }
        assert!(merging(vm).problem().unwrap().starts_with("the merge of root.4.qcow2 begins"));

        tasks.record_merge_start(vm, Path::new("/vm/root.9.qcow2"));
        assert_eq!(merging(vm).problem(), None);
    }

    #[test]
    fn vm_with_work_in_progress_stays_first_in_the_queue() {
        let (tasks, now) = (BackgroundTasks::default(), Instant::now());
        let vms: Vec<VmId> = (0..6).map(VmId::from_u128).collect();
        vms.iter().for_each(|vm| tasks.add(*vm));
        let later = now + POLL_INTERVAL;
        assert_eq!(tasks.due(later), vms[..CONCURRENCY_MAX]);
        tasks.reschedule(vms[0], later, Recheck::Soon);
        tasks.reschedule(vms[1], later, Recheck::Later);
        tasks.reschedule(vms[2], later, Recheck::Never);
        assert_eq!(tasks.due(later), [vms[0], vms[3], vms[4], vms[5]]);
        assert_eq!(tasks.waiting(later, &[vms[0], vms[3]]), [vms[4], vms[5]]);
        assert!(tasks.due(later + RECHECK_DELAY).contains(&vms[3]));
        assert_eq!(tasks.due.lock().len(), 5);
        // A VM that changed during its check is checked again.
        tasks.add(vms[3]);
        tasks.reschedule(vms[3], now, Recheck::Never);
        assert_eq!(tasks.due.lock().len(), 5);
    }
}
