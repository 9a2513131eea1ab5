//! VMs migrate with their snapshots, their volumes on the host, and the layers that they share with clones.
//!
//! Node index 0 has the host `h1`. A guest with `g.write=1` counts on each disk and prints each number once it is
//! flushed. A disk's count continues from the number stored on it, so it jumps back only after a rollback or a lost
//! write. Without KVM, QEMU sometimes corrupts a migrating guest, so that test tries up to `ATTEMPTS` guests.

use std::{
    collections::BTreeMap,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    process::Command,
};

use client::{Client, v1};
use eventually::{LIMIT, Wait, until};
use novacron_lab::{Cluster, Fencing, InjectedBug};

use crate::{
    consoles::Consoles,
    harness::{await_phase, console_log, get, guest, spec},
    ticking_guest::{ATTEMPTS, TickingGuest, can_run, get_operation, migrate, real_cluster},
};

/// The size of the parts in which a driver sends a layer.
const CHUNK_BYTES: u64 = 16 << 20;

/// The printed numbers, by disk.
type Numbers = BTreeMap<String, Vec<u32>>;
/// The numbers with which each disk may continue from a snapshot.
type SnapshotRanges = BTreeMap<String, RangeInclusive<u32>>;

struct Lab {
    cluster: Cluster,
    client: Client,
}

impl Lab {
    /// Starts three hosts, of which only `h1` gets new VMs.
    async fn start() -> Lab {
        let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
        let lab = Lab { client: cluster.client().unwrap(), cluster };
        lab.run("host cordon h2; host cordon h3");
        lab
    }

    /// Runs commands that are separated by semicolons. Returns the output of the last.
    fn run(&self, commands: &str) -> String {
        let mut output = String::new();
        for command in commands.split(';') {
            let words: Vec<&str> = command.split_whitespace().collect();
            output = self.cluster.novacron(0, &words).unwrap();
        }
        output
    }

    async fn migrate(&self, vm: &str, host: &str) {
        let operation = migrate(&self.client, vm, host, 0).await;
        let ended = self.client.wait(&operation, LIMIT, |_| ()).await.unwrap();
        assert_eq!(ended.status, "done", "{}", ended.message);
        assert_eq!(get(&self.client, vm).await.unwrap().host, host);
    }

    /// The entries of a directory in the state directory of a node's driver.
    fn list(&self, node: usize, directory: &str) -> Vec<PathBuf> {
        let instance = self.cluster.instance_directory(node, "any");
        list(&instance.ancestors().nth(2).unwrap().join(directory))
    }

    /// The top layer of a VM's first data disk.
    async fn data_disk(&self, vm: &str) -> PathBuf {
        let vm = get(&self.client, vm).await.unwrap();
        let node = vm.host[1..].parse::<usize>().unwrap() - 1;
        let layer = |path: &PathBuf| {
            let name = path.file_name()?.to_str()?.strip_prefix("disk-0")?;
            Some(name.strip_suffix(".qcow2")?.trim_start_matches('.').parse().unwrap_or(0_u64))
        };
        list(&self.cluster.instance_directory(node, &vm.id)).into_iter().max_by_key(layer).unwrap()
    }

    /// Creates a stopped VM with the snapshot `base`, in which its data disk has `mib` MiB of the byte 7.
    async fn create_with_snapshot(&self, vm: &str, image: &str, mib: u32) {
        self.run(&format!("vm create {vm} --image {image} --memory 128 --disk 128 --nic none"));
        self.run(&format!("vm stop {vm} --force"));
        qemu_io(&["-c", &format!("write -P 7 1M {mib}M")], &self.data_disk(vm).await);
        self.run(&format!("snapshot create {vm} base"));
    }

    async fn assert_has_snapshot_data(&self, vm: &str, mib: u32) {
        qemu_io(&["-r", "-U", "-c", &format!("read -P 7 1M {mib}M")], &self.data_disk(vm).await);
    }

    /// Waits until the guest has written more numbers to `disks` disks. Returns all numbers so far, or `None` if the
    /// guest has crashed.
    async fn await_writes(&self, guest: &mut TickingGuest, disks: usize) -> Option<Numbers> {
        let before = self.numbers(guest);
        let wait = Wait::start();
        while guest.consoles.crash_message().is_none() {
            let now = self.numbers(guest);
            let has_more = |(disk, all): &(&String, &Vec<u32>)| {
                all.len() > before.get(*disk).map_or(0, Vec::len) + 2
            };
            if now.iter().filter(has_more).count() >= disks {
                return Some(now);
            }
            wait.pause(format!("no writes:\n{}", guest.consoles.last_lines())).await;
        }
        None
    }

    fn numbers(&self, guest: &mut TickingGuest) -> Numbers {
        guest.consoles.open_new(&self.cluster, &guest.id);
        let mut numbers = Numbers::new();
        for line in guest.consoles.lines_after("flushed ") {
            let (disk, number) = line.split_once(' ').unwrap();
            numbers.entry(disk.to_owned()).or_default().push(number.parse().unwrap());
        }
        numbers
    }

    async fn snapshot(&self, guest: &mut TickingGuest, name: &str) -> Option<SnapshotRanges> {
        let before = self.await_writes(guest, 2).await?;
        self.run(&format!("snapshot create {} {name}", guest.name));
        let after = self.await_writes(guest, 2).await?;
        let next = |numbers: &Numbers, disk: &String| numbers[disk].last().unwrap() + 1;
        Some(after.keys().map(|it| (it.clone(), next(&before, it)..=next(&after, it))).collect())
    }

    /// Rolls back, and checks that each disk continues from the snapshot.
    async fn roll_back(
        &self,
        guest: &mut TickingGuest,
        name: &str,
        ranges: &SnapshotRanges,
    ) -> Option<()> {
        // No number is printed while the VM is stopped, so the first one afterwards is known.
        self.run(&format!("vm stop {0} --force; vm rollback {0} {name}", guest.name));
        let before = self.numbers(guest);
        self.run(&format!("vm start {}", guest.name));
        let after = self.await_writes(guest, 2).await?;
        for (disk, range) in ranges {
            let first = after[disk][before[disk].len()];
            assert!(range.contains(&first), "{disk} continues with {first}, not in {range:?}");
        }
        Some(())
    }
}

fn list(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

fn qemu_io(arguments: &[&str], file: &Path) {
    let output = Command::new("qemu-io").args(arguments).arg(file).output().unwrap();
    assert!(output.status.success(), "{}: {output:?}", file.display());
}

fn count_jumps_back(numbers: &Numbers) -> usize {
    numbers.values().flat_map(|all| all.windows(2)).filter(|pair| pair[1] <= pair[0]).count()
}

#[tokio::test(flavor = "multi_thread")]
async fn running_vm_migrates_with_its_snapshots_and_its_volume() {
    if !can_run("a migration with snapshots and a volume") {
        return;
    }
    for _ in 0..ATTEMPTS {
        if migrate_there_and_back(&Lab::start().await).await.is_some() {
            return;
        }
    }
    panic!("QEMU damaged them all");
}

/// `None` if QEMU corrupted the guest.
async fn migrate_there_and_back(lab: &Lab) -> Option<()> {
    let cmdline = "g.tick=0 g.noshell=1 g.write=1".to_owned();
    let wanted = v1::VmSpec { cmdline, disks: vec![v1::Disk { size_mib: 64 }], ..spec("tiny") };
    let db = &mut TickingGuest::create_from(&lab.client, "db", wanted).await;
    lab.run("volume create data --size 64M; vm attach db data; host uncordon h2");
    let one = lab.snapshot(db, "one").await?;
    let two = lab.snapshot(db, "two").await?;
    // From here on, `two` is on a side branch.
    lab.roll_back(db, "one", &one).await?;

    let jumps = count_jumps_back(&lab.numbers(db));
    for (source, target) in [(0, "h2"), (1, "h1")] {
        lab.migrate("db", target).await;
        let numbers = lab.await_writes(db, 2).await?;
        assert_eq!(count_jumps_back(&numbers), jumps, "a write was lost: {numbers:?}");
        until("the removal of the source's volume", async || {
            lab.list(source, "volumes").is_empty()
        })
        .await;
    }
    lab.roll_back(db, "two", &two).await?;

    lab.run("vm create copy --from db/one");
    let id = get(&lab.client, "copy").await.unwrap().id;
    let copy = &mut TickingGuest { name: "copy".to_owned(), id, consoles: Consoles::default() };
    let first = lab.await_writes(copy, 1).await?["own"][0];
    assert!(one["own"].contains(&first), "the clone begins with {first}, not in {one:?}");

    let jumps = count_jumps_back(&lab.numbers(db));
    let listed = lab.run("snapshot list db");
    let replaced = listed.split_whitespace().filter(|word| word.starts_with("replaced-"));
    for name in replaced.chain(["one", "two"]) {
        lab.run(&format!("snapshot delete db {name}"));
    }
    let volume = lab.list(0, "volumes").remove(0);
    until("the merge of the volume's layers", async || list(&volume).len() == 1).await;
    assert_eq!(count_jumps_back(&lab.await_writes(db, 2).await?), jumps);
    assert_eq!(lab.list(0, "incoming"), [""; 0].map(PathBuf::from));
    Some(())
}

#[tokio::test(flavor = "multi_thread")]
async fn paused_vm_with_earlier_changes_migrates_without_a_failure() {
    if !can_run("a migration of a paused VM with a snapshot") {
        return;
    }
    let lab = Lab::start().await;
    lab.create_with_snapshot("db", "tiny", 1).await;
    lab.run("volume create data --size 8M; vm attach db data; vm start db; vm pause db");
    lab.run("host uncordon h2");
    // The migration ends only after the target has reported the changes, or a failure.
    lab.migrate("db", "h2").await;
    let vm = get(&lab.client, "db").await.unwrap();
    assert_eq!((vm.phase.as_str(), vm.message.as_str()), ("paused", ""));
    lab.run("vm resume db; snapshot create db later");
    lab.assert_has_snapshot_data("db", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn transfer_resumes_after_a_cancellation_and_a_killed_driver() {
    if !can_run("an interrupted transfer of layers") {
        return;
    }
    let lab = Lab::start().await;
    lab.create_with_snapshot("db", "tiny", 96).await;
    lab.run("host uncordon h2");
    let layers = format!("incoming/{}/layers", get(&lab.client, "db").await.unwrap().id);
    let staged_bytes = || -> u64 {
        lab.list(1, &layers).iter().map(|file| file.metadata().map_or(0, |it| it.len())).sum()
    };

    let operation = migrate(&lab.client, "db", "h2", 4).await;
    // Poll often, to interrupt the copy before it ends.
    let wait = Wait::start().every(std::time::Duration::from_millis(50));
    while staged_bytes() < CHUNK_BYTES {
        wait.pause("the first chunk").await;
    }
    lab.run(&format!("operation cancel {operation} --async"));
    let ended = lab.client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "rolled_back", "{}", ended.message);

    let before = staged_bytes();
    let operation = migrate(&lab.client, "db", "h2", 8).await;
    while staged_bytes() < before + CHUNK_BYTES {
        wait.pause("another chunk").await;
    }
    lab.cluster.kill_driver(0).unwrap();
    assert_eq!(get_operation(&lab.client, &operation).await.unwrap().step, "copy");
    // The node may continue the same migration with its new driver process.
    if lab.client.wait(&operation, LIMIT, |_| ()).await.unwrap().status != "done" {
        lab.migrate("db", "h2").await;
    }
    assert_eq!(get(&lab.client, "db").await.unwrap().host, "h2");
    lab.assert_has_snapshot_data("db", 96).await;
    let log = lab.cluster.driver_log(0);
    let reused = log.rsplit_once("reused_bytes=").unwrap().1.split_whitespace().next().unwrap();
    assert!(reused.parse::<u64>().unwrap() >= before + CHUNK_BYTES, "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_clone_migrates_and_a_host_with_snapshots_is_drained() {
    if !can_run("a drain of VMs with snapshots") {
        return;
    }
    let lab = Lab::start().await;
    lab.run(&format!("image create disk --raw {}", guest().disk.display()));
    lab.create_with_snapshot("origin", "disk", 4).await;
    for clone in ["copy", "other"] {
        lab.run(&format!("vm create {clone} --from origin/base; vm stop {clone} --force"));
    }
    lab.create_with_snapshot("db", "tiny", 4).await;
    lab.run("volume create data --size 8M; vm attach db data; vm start db");
    lab.run("host uncordon h2; host uncordon h3");

    lab.migrate("copy", "h2").await;
    lab.assert_has_snapshot_data("copy", 4).await;
    let directory = lab.data_disk("copy").await.with_file_name("");
    let info =
        Command::new("qemu-img").args(["info", "-U"]).arg(directory.join("root.qcow2")).output();
    let info = String::from_utf8(info.unwrap().stdout).unwrap();
    let backing = info.lines().find_map(|line| line.strip_prefix("backing file: ")).unwrap();
    assert!(backing.contains("/n2/"), "the image is not the target's: {backing}");
    lab.run("vm start copy");
    let wait = Wait::start();
    while !console_log(&lab.client, "copy").await.contains("GUEST-UP") {
        wait.pause("the clone does not boot").await;
    }

    lab.run("backup-policy set often --snapshots --every 1m");
    let has_scheduled_snapshot = |vm: &str| {
        let list = lab.cluster.novacron(0, &["snapshot", "list", vm]).unwrap();
        list.lines().any(|line| line.contains("auto-") && line.contains("ready"))
    };
    until("scheduled snapshots", async || {
        ["origin", "other", "db"].into_iter().all(has_scheduled_snapshot)
    })
    .await;
    lab.run("host drain h1");
    for (vm, phase) in [("origin", "stopped"), ("other", "stopped"), ("db", "running")] {
        await_phase(&lab.client, vm, phase).await;
        assert_ne!(get(&lab.client, vm).await.unwrap().host, "h1");
        lab.assert_has_snapshot_data(vm, 4).await;
        assert!(has_scheduled_snapshot(vm), "{vm}");
    }
    let is_empty = || ["bodies", "volumes"].iter().all(|it| lab.list(0, it).is_empty());
    until("the removal of the files on h1", async || is_empty()).await;
}
