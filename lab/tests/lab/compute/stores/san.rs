//! Disks on a SAN. The hosts are emulated machines, so each test does much after one boot.

mod contents;
mod crashes;
mod multipath;

use std::{path::PathBuf, sync::Arc, time::Duration};

use domain::{
    Fence,
    disk::{DiskId, Layer, Rollback},
    instance::ObservedState,
    operation::CopyPolicy,
    vm::{Disk, Firmware},
};
use drivers::{ErrorKind, HaltReason, LaunchSpec, OutgoingMigration};
use novacron_lab::SanHost;

use super::{Bench, Encrypted, MIB, Place};
use crate::{compute::ceph, harness::programs};

type SanBench = Bench<SanHost>;

/// `None` if this machine cannot run the test.
async fn start<const N: usize>(what: &str, has_ceph: bool) -> Option<[SanBench; N]> {
    start_hosts(what, || SanHost::start(N, &programs(), has_ceph).unwrap()).await
}

async fn start_hosts<const N: usize>(
    what: &str,
    hosts: impl FnOnce() -> Vec<SanHost>,
) -> Option<[SanBench; N]> {
    if let Err(reason) = novacron_lab::san_is_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        println!("SKIPPED {what}: {reason}");
        return None;
    }
    if !ceph::can_run(what) {
        return None;
    }
    let mut benches = Vec::new();
    for host in hosts() {
        benches.push(Bench::on(host).await);
    }
    benches.try_into().ok()
}

/// The number after `prefix` in the last complete line that has one.
fn last_number(console: &str, prefix: &str) -> Option<u64> {
    console.rsplit('\n').skip(1).find_map(|line| line.strip_prefix(prefix)?.trim().parse().ok())
}

impl SanBench {
    #[track_caller]
    fn run(&self, script: &str) -> String {
        self.libvirt.host.run(script).unwrap()
    }

    /// Waits until a script succeeds on the host.
    #[track_caller]
    fn until(&self, script: &str) {
        self.run(&format!("until {script}; do sleep 2; done"));
    }

    fn volumes(&self) -> String {
        self.run("lvs --readonly --noheadings --units m -o lv_name,lv_size san")
    }

    fn key(&self) -> String {
        self.run("cat /var/lib/novacron/d/scsi-key")
    }

    /// Describes a VM that writes consecutive numbers to its disk. At each boot it prints how many it finds.
    async fn counter(&mut self, place: Place) -> LaunchSpec {
        let mut launch = self.launch(place).await;
        let spec = Arc::make_mut(&mut launch.spec);
        spec.cmdline = "g.noshell=1 g.numbers=1 g.tick=0 no_timer_check quiet".to_owned();
        (spec.disks, spec.nics, spec.memory_mib) = (vec![Disk { size_mib: 64 }], Vec::new(), 128);
        launch
    }

    async fn console(&self, launch: &LaunchSpec) -> String {
        let log = self.driver().console_log(launch.vm, 0, 1 << 20).await.unwrap_or_default().0;
        String::from_utf8_lossy(&log).into_owned()
    }

    /// Waits until the guest has flushed more numbers, and returns the last. Like a node, it resumes a guest that its
    /// storage has paused.
    async fn await_writes(&self, launch: &LaunchSpec) -> u64 {
        let count = async || self.console(launch).await.matches("numbers written ").count();
        let before = count().await;
        self.eventually(async || {
            if self
                .driver()
                .observe(launch.vm)
                .await
                .is_ok_and(|it| it.halt_reason == Some(HaltReason::DiskError))
            {
                let _ = self.driver().resume(launch.vm, launch.fence, Fence::ZERO).await;
            }
            count().await > before + 2
        })
        .await;
        let console = self.console(launch).await;
        assert!(!console.contains("I/O error"), "{console}");
        last_number(&console, "numbers written ").unwrap()
    }

    /// Starts the guest, and returns how many numbers it finds.
    async fn boot(&self, launch: &mut LaunchSpec) -> u64 {
        self.prepare(launch).await;
        self.driver().start(launch).await.unwrap();
        self.await_writes(launch).await;
        last_number(&self.console(launch).await, "numbers found ").unwrap()
    }

    /// Takes a snapshot. Returns its layer, and the range of numbers that it must end in.
    async fn snapshot(
        &mut self,
        launch: &mut LaunchSpec,
    ) -> (Layer, std::ops::RangeInclusive<u64>) {
        let (before, layer) = (self.await_writes(launch).await, self.next(launch));
        launch.disks.kept_layers.push(layer);
        self.reconfigure(launch).await;
        (layer, before..=self.await_writes(launch).await)
    }

    /// Writes to the guest's disk through its QEMU, or checks what it has.
    fn qemu_io(&self, launch: &LaunchSpec, command: &str) {
        let (vm, device) = (launch.vm, "/machine/peripheral/virtio-disk0/virtio-backend");
        self.run(&format!(
            "virsh qemu-monitor-command {vm} --hmp 'qemu-io -d {device} \"{command}\"'"
        ));
        let log = self.run("tail -n 3 /var/log/libvirt/qemu/*.log");
        assert!(log.contains("ops;") && !log.contains("failed"), "{command}: {log}");
    }

    async fn await_halt(&self, launch: &LaunchSpec) {
        let reason = async || self.driver().observe(launch.vm).await.map(|it| it.halt_reason);
        self.eventually(async || reason().await == Ok(Some(HaltReason::DiskError))).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn disks_on_a_san_match_the_model() {
    let Some([mut bench]) = start("the model on a SAN", false).await else { return };
    bench.check_model(&[Place::San], 10, Encrypted::Never).await;
    bench.check_model(&[Place::San, Place::Host, Place::San], 8, Encrypted::ByMoves).await;
    assert_eq!(bench.volumes(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_on_a_san_migrates_and_fails_over() {
    let Some([mut a, mut b]) = start("failover on a SAN", false).await else { return };
    let mut launch = a.counter(Place::San).await;
    a.boot(&mut launch).await;
    let (vm, (layer, _)) = (launch.vm, a.snapshot(&mut launch).await);

    println!("the layer grows, also after the target has its devices");
    let top = format!("/run/novacron/lvm/san/vms/{vm}/disk-0.{}.qcow2", layer.as_u64());
    let has_mib = |mib: u64| format!("[ $(blockdev --getsize64 {top}) -gt {} ]", mib << 20);
    assert!(a.libvirt.host.run(&has_mib(16)).is_err(), "{}", a.volumes());
    a.next(&mut launch);
    let target = b.driver().migration().unwrap().receive(&launch).await.unwrap();
    for (start, size) in [(20, 16), (32, 28)] {
        a.qemu_io(&launch, &format!("write -P 7 {start}M 12M"));
        a.until(&has_mib(size));
    }
    let (fence, policy, keys) = (launch.fence, CopyPolicy::default(), Vec::new());
    let outgoing =
        OutgoingMigration { vm, fence, target, policy, offline: false, pooled: true, keys };
    a.driver().migration().unwrap().send(&outgoing).await.unwrap();
    b.eventually(async || {
        b.driver().observe(vm).await.is_ok_and(|it| it.observed == ObservedState::Arrived)
    })
    .await;
    b.driver().resume(vm, fence, Fence::ZERO).await.unwrap();
    b.qemu_io(&launch, "read -P 7 20M 24M");
    a.driver().release(vm, fence).await.unwrap();
    a.until("! dmsetup ls | grep -q vms");

    println!("the layer is merged, by a new driver process");
    b.entry = a.entry;
    b.next(&mut launch);
    launch.disks.kept_layers.clear();
    b.reconfigure(&launch).await;
    b.libvirt.host.start_driver("").unwrap();
    b.until("[ $(lvs --readonly --noheadings san | wc -l) = 1 ]");
    b.qemu_io(&launch, "read -P 7 20M 24M");

    println!("the guest waits while all paths fail, and while its host is preempted by mistake");
    let paths = |verb| {
        format!("for path in sda sdb; do dmsetup message san 0 {verb}_path /dev/$path; done")
    };
    b.await_writes(&launch).await;
    b.run(&paths("fail"));
    b.await_halt(&launch).await;
    b.run(&paths("reinstate"));
    b.await_writes(&launch).await;
    a.run(&format!(
        "sg_persist --out --preempt --prout-type=7 --param-rk={} --param-sark={} /dev/sda",
        a.key(),
        b.key()
    ));
    b.await_halt(&launch).await;
    let flushed = b.await_writes(&launch).await;

    println!("its host hangs");
    let signal = |name| {
        format!("kill -{name} $(cat /run/driver.pid /run/libvirt/qemu/*-*.pid | tr -c 0-9 ' ') ")
    };
    b.run(&signal("STOP"));
    a.entry = b.entry;
    let old = launch.clone();
    a.next(&mut launch);
    let found = a.boot(&mut launch).await;
    assert!(found >= flushed, "{found} of {flushed}");

    println!("it continues, and registers again; its guest cannot write");
    b.run(&signal("CONT"));
    b.until(&format!("sg_persist --read-keys /dev/sda | grep -q {} && [ ! -e /run/novacron/lvm/san/disconnected ]", b.key()));
    b.await_halt(&old).await;
    assert_eq!(
        b.driver().resume(vm, old.fence, Fence::ZERO).await.unwrap_err().kind,
        ErrorKind::Locked
    );
    b.run(&format!("virsh resume {vm}"));
    b.await_halt(&old).await;
    let last = last_number(&b.console(&old).await, "numbers written ").unwrap();
    assert!(last <= found, "the old guest has written {last}, and the new one found {found}");
    b.driver().release(vm, launch.fence).await.unwrap();
    let flushed = a.await_writes(&launch).await;
    a.driver().kill(vm, launch.fence).await.unwrap();

    println!("a stopped VM is handed over without preemption");
    b.entry = a.entry;
    b.next(&mut launch);
    assert!(b.boot(&mut launch).await >= flushed);
    let log = std::fs::read_to_string(b.libvirt.host.directory().join("driver.log")).unwrap();
    assert!(!log.contains("preempting"), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn host_that_stops_in_a_change_is_preempted_before_another_writes() {
    let Some([mut a, mut b]) = start("the lock of a SAN", false).await else { return };
    // The first `lvcreate` reads the metadata, and waits before its first write for as long as `strace` lives.
    a.run(
        r#"printf '%s\n' '#!/bin/bash' '[ $1 = lvcreate ] && mkdir /run/once || exec /usr/sbin/lvm "$@"' \
               'kill -STOP $PPID; echo $PPID $$ >/run/once/pids' \
               'exec strace -D -o /run/once/trace -P $(realpath /dev/mapper/san) -e write \
                    -e inject=write:delay_enter=900s /usr/sbin/lvm "$@"' \
               >/usr/local/sbin/lvm
           chmod +x /usr/local/sbin/lvm
           echo 'global { use_aio = 0 }' >/etc/lvm/lvmlocal.conf"#,
    );
    let (mut first, _) = (a.counter(Place::San).await, b.counter(Place::San).await);
    let mut second = b.counter(Place::San).await;
    let (stopped, ()) = tokio::join!(a.driver().prepare(&first), async {
        a.eventually(async || a.libvirt.host.run("grep -q write /run/once/trace").is_ok()).await;
        b.prepare(&mut second).await;
        let keys = b.run("sg_persist --read-keys /dev/sda");
        assert!(!keys.contains(&a.key()[..12]), "{keys}");
        a.run(
            "read timeout lvm </run/once/pids; kill -KILL $(awk '/^TracerPid/ { print $2 }' /proc/$lvm/status)
             until grep -q zombie /proc/$lvm/status; do sleep 1; done; kill -CONT $timeout",
        );
    });
    stopped.unwrap_err();
    a.prepare(&mut first).await;
    b.run("vgck san");
    let volumes = b.volumes();
    assert!(
        [first, second].iter().all(|it| volumes.contains(&format!("{}+disk-0.qcow2", it.vm))),
        "{volumes}"
    );

    println!("mistakes in the setup name their remedy");
    a.run(
        "truncate -s 16M /run/other; vgcreate other $(modprobe loop; losetup -f --show /run/other)",
    );
    for (before, group, remedy) in [
        ("true", "none", "check `vgs`"),
        ("true", "other", "use an iSCSI or Fibre Channel LUN"),
        ("lvcreate -an -Zn -L 4M -n mine other", "other", "use an empty volume group"),
        ("rm /usr/local/sbin/lvm /usr/sbin/lvm", "san", "apt install lvm2"),
    ] {
        let output = a.run(&format!("{before}; ! novacron node make-pool lvm:{group}"));
        assert!(output.contains(remedy), "{output}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_moves_over_ceph_and_a_san_with_its_snapshots() {
    let Some([mut bench]) = start("moves to and from a SAN", true).await else { return };
    let mut launch = bench.counter(Place::Directory).await;
    bench.boot(&mut launch).await;
    let snapshots = [bench.snapshot(&mut launch).await, bench.snapshot(&mut launch).await];
    for place in [Place::Ceph, Place::San, Place::Directory] {
        println!("to {place:?}");
        let mut task = bench.move_task(&mut launch, place).await;
        bench.copy_fully(&mut launch, &mut task).await;
        bench.pivot(&launch, &task).await;
        bench.end_move(&mut launch, &task).await;
    }
    let flushed = bench.await_writes(&launch).await;
    bench.driver().kill(launch.vm, launch.fence).await.unwrap();
    assert_eq!(bench.volumes(), "");
    let rollbacks = snapshots.map(|(layer, numbers)| (Some(layer), numbers));
    for (to, numbers) in [(None, flushed..=u64::MAX)].into_iter().chain(rollbacks) {
        let layer = bench.next(&mut launch);
        launch.disks.rollback = to.map(|to| Rollback { layer, to, image: None });
        bench.reconfigure(&launch).await;
        let files = bench
            .driver()
            .backup()
            .unwrap()
            .restore_files(&launch, &[DiskId::Data(0)])
            .await
            .unwrap();
        let disk = bench.read(&files.disks[&DiskId::Data(0)]);
        let number = |sector: &[u8]| String::from_utf8_lossy(sector).trim().parse::<u64>().ok();
        let found = (1..)
            .zip(disk[..16 * MIB].chunks(512))
            .take_while(|(n, it)| number(it) == Some(*n))
            .count();
        assert!(numbers.contains(&(found as u64)), "{found} is not in {numbers:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn encrypted_guest_keeps_its_uefi_variables() {
    let Some([mut bench]) = start("UEFI on a SAN", false).await else { return };
    // Under KVM, this firmware crashes the QEMU that emulates the host.
    bench.libvirt.host.start_driver("--virt-type qemu").unwrap();
    bench.key = Some(super::KEY.parse().unwrap());
    let mut launch = bench.counter(Place::San).await;
    Arc::make_mut(&mut launch.spec).firmware = Firmware::Uefi;
    bench.prepare(&mut launch).await;
    bench.driver().start(&launch).await.unwrap();
    let (vm, template) = (launch.vm, "/usr/share/OVMF/OVMF_VARS_4M.fd");
    let variables = format!("/run/novacron/lvm/san/vms/{vm}/uefi.nvram");
    bench.run(&format!("[ $(blockdev --getsize64 {variables}) = $(stat -c %s {template}) ]"));
    bench.until(&format!("! cmp -s {variables} {template}"));
    let layer = bench.next(&mut launch);
    launch.disks.kept_layers.push(layer);
    bench.reconfigure(&launch).await;
    bench.qemu_io(&launch, "write -P 0x5a 20M 1M");
    bench.driver().kill(vm, launch.fence).await.unwrap();
    bench.run(&format!(
        "! cat /run/novacron/lvm/san/vms/{vm}/*.qcow2 | grep -qa {}",
        "Z".repeat(64)
    ));
    bench.run(&format!("cat {variables} >/run/written"));
    let mut task = bench.move_task(&mut launch, Place::Host).await;
    bench.copy_fully(&mut launch, &mut task).await;
    bench.pivot(&launch, &task).await;
    bench.run(&format!("cmp /run/written /var/lib/novacron/d/bodies/{vm}/uefi.nvram"));
}

impl super::bench::Host for SanHost {
    const TIMEOUT: Duration = Duration::from_secs(400);

    fn directory(&self) -> PathBuf {
        self.directory()
    }

    fn socket(&self) -> PathBuf {
        self.socket()
    }

    fn qemu_img(&self, arguments: &[String]) {
        self.run(&format!("qemu-img '{}'", arguments.join("' '"))).unwrap();
    }
}
