//! More than a day of hourly backups on a moved clock, with a fault in each hour: `make long NAME=backup-faults`.

use std::{
    collections::{BTreeMap, BTreeSet},
    ffi::OsString,
    process::Command,
    time::{Duration, Instant},
};

use client::v1;
use novacron_lab::{ClusterOptions, Hosts};
use rustix::process::{Pid, Signal, kill_process};

use super::{Lab, Store, until};
use crate::harness::options;

const HOUR_S: i64 = 3_600;
const HOURS: i64 = 35;
/// A prune deletes what another one has marked 23 hours earlier.
const PRUNE_HOURS: [i64; 2] = [8, 33];
const KEPT: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Program,
    Driver,
    Node,
    Qemu,
    Libvirtd,
    StoreAway,
    StoreFull,
}

const FAULTS: [Fault; 7] = [
    Fault::Program,
    Fault::Driver,
    Fault::Node,
    Fault::Qemu,
    Fault::Libvirtd,
    Fault::StoreAway,
    Fault::StoreFull,
];

/// A store on a file system of its own, which can be filled.
struct SmallStore(Store);

impl SmallStore {
    fn mount() -> SmallStore {
        let store = Store::new();
        let password = std::fs::read(store.path("password")).unwrap();
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", "size=256m,mode=700", "store"]).arg(store.0.path());
        assert!(mount.status().unwrap().success());
        std::fs::write(store.path("password"), password).unwrap();
        SmallStore(store)
    }

    fn fill(&self) {
        let mut ballast = std::fs::File::create(self.0.path("ballast")).unwrap();
        let error = std::io::copy(&mut std::io::repeat(1), &mut ballast).unwrap_err();
        assert_eq!(error.kind(), std::io::ErrorKind::StorageFull);
    }

    fn packs(&self) -> BTreeSet<OsString> {
        let folders = std::fs::read_dir(self.0.path("repository/data")).unwrap().flatten();
        let files = folders.flat_map(|it| std::fs::read_dir(it.path()).into_iter().flatten());
        files.flatten().map(|file| file.file_name()).filter(|name| name.len() == 64).collect()
    }
}

impl Drop for SmallStore {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(self.0.0.path()).status();
    }
}

impl Lab {
    /// Waits for an upload. It is short, so this polls more often than `until`.
    async fn catch_uploader(&self) -> Option<Pid> {
        let begun = Instant::now();
        while begun.elapsed() < Duration::from_secs(60) {
            if let Some(uploader) = self.uploader() {
                return Some(uploader);
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        None
    }

    /// Injects a fault, and heals it.
    async fn suffer(&mut self, fault: Fault, uploader: Option<Pid>, store: &SmallStore) {
        let outage = Duration::from_secs(3);
        match fault {
            Fault::Program => {
                // It may have ended meanwhile.
                let _ = uploader.map(|pid| kill_process(pid, Signal::KILL));
            }
            Fault::Driver => self.cluster.kill_driver(0).unwrap(),
            Fault::Libvirtd => self.cluster.kill_libvirtd(0).unwrap(),
            Fault::Qemu => assert_eq!(self.cluster.kill_guests(0).unwrap(), 1),
            Fault::Node => {
                self.cluster.kill(0).unwrap();
                self.cluster.start_node(0).unwrap();
                self.cluster.await_ready(0).await.unwrap();
            }
            Fault::StoreAway => {
                let [here, away] = ["repository", "away"].map(|name| store.0.path(name));
                std::fs::rename(&here, &away).unwrap();
                tokio::time::sleep(outage).await;
                std::fs::rename(away, here).unwrap();
            }
            Fault::StoreFull => {
                tokio::time::sleep(outage).await;
                std::fs::remove_file(store.0.path("ballast")).unwrap();
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes a quarter of an hour: make long NAME=backup-faults"]
async fn restic_accepts_what_a_day_of_faults_leaves() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let seed = novacron_lab::seed();
    println!("SEED={seed}");
    let mut random = fastrand::Rng::with_seed(seed);
    let store = SmallStore::mount();
    // The clock moves towards the real time, so that certificates are valid for this process too.
    let clock_offset_s = -HOURS * HOUR_S;
    let options =
        ClusterOptions { nodes: 1, movable_clocks: true, clock_offset_s, ..options(Hosts::Real) };
    let mut lab = Lab::start_with(options).await;
    lab.start_writer_with_volume();
    lab.await_writes().await;
    lab.run(&format!("store create nas {}", store.0.arguments()));
    lab.run(&format!("backup-policy set hourly --store nas --every 1h --keep-last {KEPT}"));
    lab.await_backup(&[]).await;

    let (mut faults, mut packs, mut acknowledged) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
    for hour in 1..=HOURS {
        if faults.is_empty() {
            faults.extend(FAULTS);
            random.shuffle(&mut faults);
        }
        let fault = faults.pop().unwrap();
        let (written, earlier) = (lab.await_writes().await, lab.backups().await);
        if fault == Fault::StoreFull {
            store.fill();
        }
        lab.cluster.wall_clock(0).unwrap().set(clock_offset_s + hour * HOUR_S).unwrap();
        let uploader = lab.catch_uploader().await;
        tokio::time::sleep(Duration::from_millis(random.u64(..50))).await;
        lab.suffer(fault, uploader, &store).await;
        let backup = lab.await_backup(&earlier).await;
        let (state, was_uploading) = (&backup.state, uploader.is_some());
        println!(
            "hour {hour}: {fault:?}, upload seen: {was_uploading}: {state} {}",
            backup.failure
        );
        let may_fail = matches!(fault, Fault::StoreAway | Fault::StoreFull);
        assert!(state == "complete" || may_fail, "{backup:?}");
        acknowledged.insert(backup.id, written);
        if PRUNE_HOURS.contains(&hour) {
            let prune = async || lab.try_run("store prune nas").map_err(|it| it.to_string());
            until("a prune", prune, Result::is_ok).await.unwrap();
        }
        packs.extend(store.packs());
    }

    let complete = async || {
        let backups = lab.backups().await.into_iter();
        backups.filter(|it| it.state == "complete").collect::<Vec<v1::Backup>>()
    };
    let kept = until("retention", complete, |backups| backups.len() == KEPT).await;
    for (number, backup) in kept.iter().enumerate() {
        let name = format!("restored-{number}");
        lab.run(&format!("backup restore {} --name {name}", backup.id));
        let (found, wanted) = (lab.await_found(&name, 0).await, acknowledged[&backup.id]);
        assert!(found >= wanted, "{found} of {wanted} numbers are in {backup:?}");
        lab.run(&format!("vm delete {name} --now"));
    }
    drop(lab);
    let pruned = packs.difference(&store.packs()).count();
    println!("{pruned} of {} packs were pruned", packs.len());
    assert!(pruned > 0);
    store.0.assert_restic_accepts();
}
