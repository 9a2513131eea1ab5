//! A real guest's disk moves to a pool and back while the guest writes numbers. No flushed number is lost, whichever
//! process is killed.
//!
//! A pool is storage that hosts share. QEMU mirrors the disk into a new copy, and the pivot then switches the guest to
//! it. Copies are numbered from 0, and each move goes to the next number.

use std::{sync::Arc, time::Duration};

use domain::{
    Fence,
    disk::{CopyTask, DiskFiles, DiskOwner},
    instance::ObservedState,
    operation::Progress,
    vm::{Disk, VmSpec},
};
use drivers::{Driver, DriverError, LaunchSpec, conformance::Fixture};
use eventually::eventually;
use novacron_lab::DriverHost;
use rustix::process::Signal;

use super::LibvirtFixture;
use crate::{harness::programs, ticking_guest::can_run};

/// A guest that writes consecutive numbers to its disk, and its launch spec, which stands in for the cluster's state.
pub(super) struct WritingGuest {
    pub(super) libvirt: LibvirtFixture,
    pub(super) launch: LaunchSpec,
    boots: usize,
}

impl WritingGuest {
    async fn start() -> WritingGuest {
        WritingGuest::with_disks(1).await
    }

    /// Starts a guest that writes to the first of its disks.
    pub(super) async fn with_disks(count: usize) -> WritingGuest {
        let libvirt = LibvirtFixture::connect(DriverHost::start(&programs()).unwrap()).await;
        let launch = libvirt.launch_spec(Fence::new(1, 1));
        let cmdline = "g.noshell=1 g.numbers=1 g.tick=0".to_owned();
        let disks = vec![Disk { size_mib: 16 }; count];
        let spec = Arc::new(VmSpec { cmdline, disks, ..VmSpec::clone(&launch.spec) });
        let mut writer = WritingGuest { libvirt, launch: LaunchSpec { spec, ..launch }, boots: 0 };
        writer.libvirt.driver.prepare(&writer.launch).await.unwrap();
        writer.boot().await;
        writer
    }

    /// Starts the guest. Returns how many numbers it finds on its disk.
    async fn boot(&mut self) -> usize {
        let driver = &self.libvirt.driver;
        driver.start(&self.launch).await.unwrap();
        self.boots += 1;
        self.libvirt.await_console(self.launch.vm, "numbers found ", self.boots).await;
        self.last_number("numbers found ").await
    }

    /// Returns the last number that the guest printed after this prefix.
    pub(super) async fn last_number(&self, prefix: &str) -> usize {
        let (output, _) =
            self.libvirt.driver.console_log(self.launch.vm, 0, 1 << 20).await.unwrap();
        let output = String::from_utf8_lossy(&output).into_owned();
        let last_number = output.lines().filter_map(|line| line.trim().strip_prefix(prefix));
        last_number.filter_map(|number| number.parse().ok()).next_back().unwrap_or(0)
    }

    /// Kills QEMU, restarts the guest, and checks that it finds every number that it had reported.
    pub(super) async fn crash_and_verify(&mut self) {
        let vm = self.launch.vm;
        self.libvirt.signal(vm, Signal::KILL);
        self.libvirt.await_instance(vm, |seen| matches!(seen, ObservedState::Stopped(_))).await;
        let last_number = self.last_number("numbers written ").await;
        let found = self.boot().await;
        assert!(
            last_number > 0 && found >= last_number,
            "of {last_number} numbers {found} are there"
        );
    }

    /// Returns the location of a copy of the disks. Copies with odd numbers are in the pool.
    fn files(&self, copy: u64) -> DiskFiles {
        let pool = (copy % 2 == 1).then(|| self.libvirt.host.pool().unwrap());
        DiskFiles { owner: DiskOwner::Vm(self.launch.vm), copy, pool }
    }

    /// Calls the driver once, and returns the progress of the copy.
    async fn copy_once(&self, may_pivot: bool) -> Result<Option<Progress>, DriverError> {
        let (from, to) = (self.launch.disks.copy, self.launch.disks.copy + 1);
        let task = CopyTask {
            from: self.files(from),
            to: self.files(to),
            created: true,
            fence: self.launch.fence,
            vm: Some(self.launch.vm),
            may_pivot,
            key: None,
        };
        self.libvirt.driver.reconfiguring()?.copy_volume(&task, Some(&self.launch)).await
    }

    async fn copy_until(&self, pivots: bool, condition: impl Fn(Option<Progress>) -> bool) {
        eventually(async || {
            let response = self.copy_once(pivots).await;
            if response.as_ref().is_ok_and(|progress| condition(*progress)) {
                return Ok(());
            }
            Err(format!("{response:?}"))
        })
        .await;
    }

    /// Copies the disk completely, and allows the pivot.
    pub(super) async fn copy_fully(&mut self) {
        self.copy_until(false, |progress| progress.is_some_and(|it| it.remaining_bytes == 0)).await;
        self.launch.disks.pivot_target = Some(self.files(self.launch.disks.copy + 1));
    }

    /// Pivots to the copy, and makes it the current one in the launch spec.
    pub(super) async fn pivot(&mut self) {
        self.copy_until(true, |progress| progress.is_none()).await;
        let (from, to) =
            (self.files(self.launch.disks.copy), self.files(self.launch.disks.copy + 1));
        let (name, id) = to.pool.unzip();
        Arc::make_mut(&mut self.launch.spec).pool = name;
        (self.launch.pool, self.launch.disks_created) = (id, id.is_some());
        let disks = &mut self.launch.disks;
        (disks.copy, disks.pivot_target, disks.changes) = (to.copy, None, disks.changes + 1);
        let driver = self.libvirt.driver.reconfiguring().unwrap();
        driver.reconfigure(&self.launch).await.unwrap();
        driver.remove_volume(&from).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_number_is_missing_when_a_disk_moves() {
    if !can_run("moves of the disks of a guest that writes") {
        return;
    }
    let mut writer = WritingGuest::start().await;
    for _ in 0..2 {
        writer.copy_fully().await;
        writer.pivot().await;
        writer.crash_and_verify().await;
    }
    // QEMU dies when the copy is complete except for the data in QEMU's memory.
    writer.copy_until(false, |progress| progress.is_some_and(|it| it.remaining_bytes == 0)).await;
    writer.crash_and_verify().await;
    // QEMU or the driver dies at some point of the pivot. Their successors must complete it.
    // The delay between the request to pivot and the kill.
    for after_ms in [0, 15, 30, 60, 90, 120, 180] {
        for kills_driver in [true, false] {
            writer.copy_fully().await;
            let after = Duration::from_millis(after_ms);
            // Do not wait for the response: the kill comes first.
            let _ = tokio::time::timeout(after, writer.copy_once(true)).await;
            if kills_driver {
                writer.libvirt.restart().await;
                let vm = writer.launch.vm;
                writer.libvirt.await_instance(vm, |seen| seen == ObservedState::Running).await;
                let last_number = writer.last_number("numbers written ").await;
                writer
                    .libvirt
                    .await_console(vm, &format!("numbers written {}", last_number + 5), 1)
                    .await;
            }
            writer.crash_and_verify().await;
            writer.pivot().await;
        }
    }
    writer.crash_and_verify().await;
    writer.libvirt.driver.release(writer.launch.vm, writer.launch.fence).await.unwrap();
}
