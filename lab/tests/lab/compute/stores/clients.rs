//! Which clients of Ceph a start puts on the blocklist.

use std::sync::Arc;

use domain::{instance::ObservedState, operation::CopyPolicy, vm::Disk};
use drivers::{LaunchSpec, OutgoingMigration, conformance::Fixture};
use novacron_lab::DriverHost;
use rustix::process::{Pid, Signal, kill_process};

use super::{Bench, Place};
use crate::{compute::ceph::can_run, harness::programs};

impl Bench {
    fn is_blocklisted(&self, address: &str) -> bool {
        let list = self.ceph().run("ceph osd blocklist ls").unwrap();
        list.split_whitespace().any(|word| word == address)
    }

    /// Creates a VM whose guest never writes to its second disk. Returns that disk's image too.
    async fn create_with_idle_disk(&mut self) -> (LaunchSpec, String) {
        let mut launch = self.launch(Place::Ceph).await;
        let spec = Arc::make_mut(&mut launch.spec);
        spec.disks = vec![Disk { size_mib: 1 }];
        spec.nics.clear();
        self.prepare(&mut launch).await;

        let image = format!("novacron-vm-{}.0_disk-0", launch.vm);
        (launch, image)
    }

    /// Starts a guest, and returns the address under which its QEMU has opened an image.
    async fn start_qemu(&self, launch: &LaunchSpec, image: &str) -> String {
        let before = self.ceph().watchers(image).unwrap();
        self.retry(async || self.driver().start(launch).await).await;

        let after = self.ceph().watchers(image).unwrap();
        after.into_iter().find(|address| !before.contains(address)).unwrap()
    }

    /// Runs a command of `rados`, such as `rmomapkey`, on the ledger of an image.
    fn ledger(&self, image: &str, command: &str, arguments: &str) -> String {
        let line = format!("rados -p vms {command} {image}.clients {arguments}");
        self.ceph().run(line.trim_end()).unwrap()
    }

    fn is_complete(&self, image: &str) -> bool {
        self.ledger(image, "listomapkeys", "").contains("complete=")
    }

    /// Suspends a guest until Ceph has forgotten its watch. Returns its process.
    async fn suspend_qemu(&self, launch: &LaunchSpec, image: &str, address: &String) -> Pid {
        let pid = self.libvirt.host.guest_pid(&launch.vm.to_string()).unwrap();
        let qemu = Pid::from_raw(pid).unwrap();
        kill_process(qemu, Signal::STOP).unwrap();

        self.eventually(async || !self.ceph().watchers(image).unwrap().contains(address)).await;
        assert_eq!(self.ceph().run(&format!("rbd lock ls vms/{image}")).unwrap(), "");
        qemu
    }
}

async fn two_hosts() -> (Bench, Bench) {
    let mut hosts = DriverHost::start_with_ceph(2, &programs()).unwrap();
    let first = Bench::on(hosts.remove(0)).await;
    let second = Bench::on(hosts.remove(0)).await;
    (first, second)
}

#[tokio::test(flavor = "multi_thread")]
async fn start_cuts_off_earlier_guests_and_spares_other_programs() {
    if !can_run("the clients of Ceph") {
        return;
    }
    let (mut first, second) = two_hosts().await;
    let (mut launch, image) = first.create_with_idle_disk().await;

    // A restart spares a program that has opened the image since the last start.
    first.start_qemu(&launch, &image).await;
    let early = first.ceph().open(&image).unwrap();
    first.driver().kill(launch.vm, launch.fence).await.unwrap();
    first.libvirt.restart().await;
    let suspended = first.start_qemu(&launch, &image).await;

    // So does a failover, which cuts off a guest that Ceph no longer lists.
    let late = first.ceph().open(&image).unwrap();
    let qemu = first.suspend_qemu(&launch, &image, &suspended).await;
    first.next(&mut launch);
    second.prepare(&mut launch).await;
    let unrecorded = second.start_qemu(&launch, &image).await;
    assert!(first.is_blocklisted(&suspended));
    kill_process(qemu, Signal::CONT).unwrap();
    first.driver().kill(launch.vm, launch.fence).await.unwrap();

    // The ledger of a guest that 0.1.0 has started can name an earlier QEMU. Its host is lost before the upgrade, and
    // the first host returns with a new lease.
    first.ledger(&image, "rmomapkey", &format!("qemu={unrecorded}"));
    first.ledger(&image, "rmomapkey", &format!("complete={unrecorded}"));
    first.ledger(&image, "setomapval", &format!("qemu={suspended} 1"));
    first.next(&mut launch);
    launch.lease_fence = launch.fence;
    first.start_qemu(&launch, &image).await;
    assert!(first.is_blocklisted(&unrecorded));

    assert!(!first.is_blocklisted(&early.address));
    assert!(!first.is_blocklisted(&late.address));
}

#[tokio::test(flavor = "multi_thread")]
async fn upgraded_driver_records_its_running_guests() {
    if !can_run("the clients of Ceph") {
        return;
    }
    let (mut first, second) = two_hosts().await;
    let (mut launch, image) = first.create_with_idle_disk().await;

    // A guest of 0.1.0 has no ledger.
    let guest = first.start_qemu(&launch, &image).await;
    first.ledger(&image, "rm", "");
    let early = first.ceph().open(&image).unwrap();

    first.libvirt.restart().await;
    let keys = format!("rados -p vms listomapkeys {image}.clients");
    first
        .eventually(async || first.ceph().run(&keys).is_ok_and(|keys| keys.contains("complete=")))
        .await;
    let late = first.ceph().open(&image).unwrap();

    let qemu = first.suspend_qemu(&launch, &image, &guest).await;
    first.next(&mut launch);
    second.prepare(&mut launch).await;
    second.start_qemu(&launch, &image).await;
    kill_process(qemu, Signal::CONT).unwrap();

    assert!(first.is_blocklisted(&guest));
    assert!(!first.is_blocklisted(&early.address));
    assert!(!first.is_blocklisted(&late.address));
}

#[tokio::test(flavor = "multi_thread")]
async fn failover_during_a_migration_cuts_off_the_target_and_spares_other_programs() {
    if !can_run("the clients of Ceph") {
        return;
    }
    let (mut first, second) = two_hosts().await;
    let (mut launch, image) = first.create_with_idle_disk().await;
    let source = first.start_qemu(&launch, &image).await;
    let program = first.ceph().open(&image).unwrap();

    first.next(&mut launch);
    let target = second.retry(async || second.driver().migration()?.receive(&launch).await).await;
    let outgoing = OutgoingMigration {
        vm: launch.vm,
        fence: launch.fence,
        target,
        policy: CopyPolicy::default(),
        offline: false,
        pooled: true,
        keys: Vec::new(),
    };
    let migration = first.driver().migration().unwrap();

    // The ledger is complete again after a migration that has failed.
    let mut failing = outgoing.clone();
    failing.target.definition = "damaged".to_owned();
    migration.send(&failing).await.unwrap_err();
    migration.abort(launch.vm, launch.fence).await.unwrap();
    assert!(first.is_complete(&image));

    // The target is lost before it resumes the guest, so its QEMU is not recorded.
    migration.send(&outgoing).await.unwrap();
    let observe = async || second.driver().observe(launch.vm).await.unwrap().observed;
    second.eventually(async || observe().await == ObservedState::Arrived).await;
    let mut watchers = first.ceph().watchers(&image).unwrap();
    watchers.retain(|address| ![&source, &program.address].contains(&address));
    assert_eq!(watchers.len(), 1);

    first.next(&mut launch);
    launch.lease_fence = launch.fence;
    first.prepare(&mut launch).await;
    first.start_qemu(&launch, &image).await;
    assert!(first.is_blocklisted(&watchers[0]));
    assert!(!first.is_blocklisted(&program.address));
}
