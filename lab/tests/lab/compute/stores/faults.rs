//! Running guests on stores that fail, a driver that dies between the steps of a snapshot or a move, and Ceph's costs.

use std::{
    process::Command,
    sync::Arc,
    time::{Duration, Instant},
};

use domain::{
    disk::{CloneSource, DiskId},
    vm::Disk,
};
use drivers::{HaltReason, LaunchSpec, conformance::Fixture};

use super::{Bench, Host, MIB, Place};
use crate::{compute::ceph::can_run, harness::programs, protection::replicas::last_number};

impl<H: Host> Bench<H> {
    /// Both disks of a counting guest must have one moment in the newest snapshot, and at least the `flushed` number.
    pub(super) async fn check_one_moment(&self, launch: &LaunchSpec, flushed: u64) {
        let (layer, mut counts) = (*launch.disks.kept_layers.last().unwrap(), [0; 2]);
        for (disk, count) in (0..).zip(&mut counts) {
            let mut content = vec![0; MIB];
            self.apply_changes(launch, DiskId::Data(disk), (layer, layer), &mut content).await;
            *count = String::from_utf8_lossy(&content[..512]).trim().parse().unwrap();
        }
        let [first, second] = counts;
        assert!(
            second >= flushed && (second..=second + 1).contains(&first),
            "{first} and {second} of {flushed}"
        );
    }
}

impl Bench {
    /// Starts a guest that counts on two disks in turn.
    async fn start_counter(&mut self, place: Place) -> LaunchSpec {
        let mut launch = self.launch(place).await;
        let spec = Arc::make_mut(&mut launch.spec);
        (spec.cmdline, spec.disks) =
            ("g.noshell=1 g.write=1 g.tick=0".to_owned(), vec![Disk { size_mib: 1 }; 2]);
        self.prepare(&mut launch).await;
        self.driver().start(&launch).await.unwrap();
        self.await_counts(&launch).await;
        launch
    }

    /// Waits until the guest has flushed more numbers, and returns one that both disks have.
    async fn await_counts(&self, launch: &LaunchSpec) -> u64 {
        let (log, _) = self.driver().console_log(launch.vm, 0, 1 << 20).await.unwrap();
        let count = last_number(&String::from_utf8_lossy(&log), "flushed own ").unwrap_or(0) + 3;
        self.libvirt.await_console(launch.vm, &format!("flushed own {count}."), 2).await;
        count
    }

    /// Takes a snapshot during which the driver is killed after this time, and checks it.
    async fn check_snapshot(
        &mut self,
        launch: &mut LaunchSpec,
        flushed: u64,
        kill_after: Option<Duration>,
    ) {
        launch.disks.kept_layers = vec![self.next(launch)];
        if let Some(delay) = kill_after {
            let reconfigure = self.driver().reconfiguring().unwrap().reconfigure(launch);
            let _ = tokio::time::timeout(delay, reconfigure).await;
            self.libvirt.restart().await;
            self.await_counts(launch).await;
        }
        self.reconfigure(launch).await;
        self.check_one_moment(launch, flushed).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_has_one_moment_whenever_the_driver_dies() {
    if !can_run("snapshots on Ceph") {
        return;
    }
    let mut bench = Bench::start().await;
    let mut launch = bench.start_counter(Place::Ceph).await;
    for after_ms in [250, 450, 650, 900] {
        let flushed = bench.await_counts(&launch).await;
        bench.check_snapshot(&mut launch, flushed, Some(Duration::from_millis(after_ms))).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn move_loses_no_write_whenever_the_driver_dies() {
    if !can_run("moves to and from Ceph") {
        return;
    }
    let mut bench = Bench::start().await;
    let mut launch = bench.start_counter(Place::Host).await;
    for (after_ms, place) in
        [(400, Place::Ceph), (400, Place::Directory), (900, Place::Ceph), (900, Place::Host)]
    {
        let mut task = bench.move_task(&mut launch, place).await;
        bench.copy_fully(&mut launch, &mut task).await;
        let driver = bench.driver().reconfiguring().unwrap();
        let _ = tokio::time::timeout(
            Duration::from_millis(after_ms),
            driver.copy_volume(&task, Some(&launch)),
        )
        .await;
        bench.libvirt.restart().await;
        bench.await_counts(&launch).await;
        bench.pivot(&launch, &task).await;
        bench.end_move(&mut launch, &task).await;
        let flushed = bench.await_counts(&launch).await;
        bench.check_snapshot(&mut launch, flushed, None).await;
    }
    // A new QEMU reads the files through their backing files.
    let flushed = bench.await_counts(&launch).await;
    bench.driver().kill(launch.vm, launch.fence).await.unwrap();
    bench.check_snapshot(&mut launch, flushed, None).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn writes_cost_as_many_operations_as_on_a_plain_image() {
    if !can_run("the cost of writes on Ceph") {
        return;
    }
    let mut bench = Bench::start().await;
    let mut launch = bench.launch(Place::Ceph).await;
    Arc::make_mut(&mut launch.spec).disks = vec![Disk { size_mib: 256 }];
    bench.prepare(&mut launch).await;
    let files =
        bench.driver().backup().unwrap().restore_files(&launch, &[DiskId::Data(0)]).await.unwrap();
    let disk = files.disks[&DiskId::Data(0)].to_string_lossy().into_owned();
    // 2,000 writes of 4 KiB, 128 KiB apart and eight at a time.
    let operations = |bench: &Bench, disk: &str| {
        let count = || {
            let counters = bench.ceph().run("ceph daemon osd.0 perf dump osd").unwrap();
            serde_json::from_str::<serde_json::Value>(&counters).unwrap()["osd"]["op"]
                .as_u64()
                .unwrap()
        };
        let (before, mut write) = (count(), bench.libvirt.host.command("qemu-img"));
        write.args(
            "bench -q -t none -f raw -c 2000 -d 8 -s 4k -S 128k -w --flush-interval=8 --pattern=7"
                .split(' '),
        );
        assert!(write.arg(disk).status().unwrap().success());
        count() - before
    };
    bench.ceph().run("rbd create vms/plain --size 256M").unwrap();
    let plain =
        operations(&bench, &disk.replace(&format!("novacron-vm-{}.0_disk-0", launch.vm), "plain"));
    let new = operations(&bench, &disk);
    for _ in 0..10 {
        let layer = bench.next(&mut launch);
        launch.disks.kept_layers.push(layer);
    }
    bench.reconfigure(&launch).await;
    let after_snapshots = operations(&bench, &disk);
    println!("OSD operations: {plain} plain, {new} new, {after_snapshots} after ten snapshots");
    assert!(plain >= 2_000 && new.max(after_snapshots) * 10 <= plain * 11);
}

#[tokio::test(flavor = "multi_thread")]
async fn disk_is_created_after_an_interrupted_rename() {
    if !can_run("an interrupted rename on Ceph") {
        return;
    }
    let mut bench = Bench::start().await;
    let mut launch = bench.launch(Place::Ceph).await;
    Arc::make_mut(&mut launch.spec).disks = vec![Disk { size_mib: 1 }];
    // A rename first copies the object with the image's id, and then enters the new name into the pool's list.
    let image = format!("novacron-vm-{}.0_disk-0", launch.vm);
    bench.ceph().run("rbd create vms/partial --size 2M").unwrap();
    bench.ceph().run(&format!("rados -p vms cp rbd_id.partial rbd_id.{image}")).unwrap();
    bench.prepare(&mut launch).await;
    assert!(bench.ceph().run(&format!("rbd info vms/{image}")).unwrap().contains("size 1 MiB"));
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_waits_while_its_pool_returns_errors() {
    if !can_run("errors of a pool") {
        return;
    }
    let mut bench = Bench::start().await;
    let launch = bench.start_counter(Place::Directory).await;
    let file =
        bench.libvirt.host.state().join(format!("../../pool/vms/{}/disk-0.qcow2", launch.vm));
    // Writes to an immutable file fail, even if it is open already.
    let chattr =
        |flag| assert!(Command::new("chattr").arg(flag).arg(&file).status().unwrap().success());
    chattr("+i");
    let halted = tokio::time::timeout(bench.libvirt.timeout(), async {
        while bench.driver().observe(launch.vm).await.map(|it| it.halt_reason)
            != Ok(Some(HaltReason::DiskError))
        {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    let halted = halted.await;
    chattr("-i");
    halted.unwrap();
    bench.driver().resume(launch.vm, launch.fence, launch.lease_fence).await.unwrap();
    bench.await_counts(&launch).await;
    let (log, _) = bench.driver().console_log(launch.vm, 0, 1 << 20).await.unwrap();
    assert!(!String::from_utf8_lossy(&log).contains("I/O error"));
}

#[tokio::test(flavor = "multi_thread")]
async fn mistakes_in_the_setup_of_ceph_name_their_remedy() {
    if !can_run("errors of Ceph") {
        return;
    }
    let bench = Bench::start().await;
    let (location, directory) = (bench.ceph().location().to_string(), bench.libvirt.host.state());
    let conf = location.split_once("conf=").unwrap().1;
    let with_conf = |name: &str, old: &str, new: &str| {
        std::fs::write(
            directory.join(name),
            std::fs::read_to_string(conf).unwrap().replace(old, new),
        )
        .unwrap();
        location.replace(conf, &directory.join(name).to_string_lossy())
    };
    let wrong_key = conf.replace("ceph.conf", "wrong");
    bench
        .ceph()
        .run(&format!("ceph-authtool --create-keyring {wrong_key} --gen-key -n client.novacron"))
        .unwrap();
    std::os::unix::fs::symlink("/usr/bin/timeout", directory.join("timeout")).unwrap();
    let (path, without_rbd) = ("/usr/bin", &*directory.to_string_lossy());
    for (location, path, remedy) in [
        (location.clone(), without_rbd, "apt install ceph-common"),
        (with_conf("key.conf", "/keyring", "/wrong"), path, "ceph auth get client.novacron"),
        (with_conf("none.conf", "/keyring", "/none"), path, "ceph auth get client.novacron"),
        (with_conf("port.conf", "254:", "254:1"), path, "reaches the monitors"),
        (location.replace("ceph.conf", "missing.conf"), path, "copy it from"),
        (location.replace("rbd:vms", "rbd:other"), path, "ceph osd pool ls"),
    ] {
        let mut make = bench.libvirt.host.command("env");
        make.arg(format!("PATH={path}")).arg(programs().join("novacron")).args([
            "node",
            "make-pool",
            &location,
        ]);
        let error = String::from_utf8(make.output().unwrap().stderr).unwrap();
        assert!(error.contains(remedy), "{location}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a measurement"]
async fn time_until_a_clone_of_10_gib_runs() {
    if !can_run("the time of clones") {
        return;
    }
    let mut bench = Bench::start().await;
    for place in [Place::Directory, Place::Ceph] {
        let mut origin = bench.launch(place).await;
        Arc::make_mut(&mut origin.spec).disks = vec![Disk { size_mib: 10 << 10 }];
        let to = bench.next(&mut origin);
        origin.disks.kept_layers.push(to);
        bench.prepare(&mut origin).await;
        for _ in 0..5 {
            let mut clone = LaunchSpec { spec: origin.spec.clone(), ..bench.launch(place).await };
            clone.disks.origin = Some(CloneSource {
                vm: origin.vm,
                to,
                layer: bench.next(&mut clone),
                copy: 0,
                key: None,
            });
            Arc::make_mut(&mut clone.spec).nics.clear();
            let begun = Instant::now();
            bench.prepare(&mut clone).await;
            bench.driver().start(&clone).await.unwrap();
            println!("{place:?}: {:.2?}", begun.elapsed());
            bench.delete(&clone).await;
        }
    }
}
