//! Backups of real guests, and deleted VMs that come back.
//!
//! The VM `db` writes consecutive numbers to its first disk, and prints each once it is flushed (`g.numbers=1`). At each
//! boot it prints how many the disk has. The stores are directories outside the lab, so they outlive a cluster.

mod day;
mod firmware;
mod worst_day;

use std::{
    fmt::Debug,
    path::{Path, PathBuf},
    process::Command,
};

use client::{Client, v1, v1::vm_backups_client::VmBackupsClient};
use eventually::eventually;
use novacron_lab::{Cluster, ClusterOptions, Hosts};
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    compute::real::type_at_console,
    harness::{await_phase, console_log, get, guest, options, programs, start},
    ticking_guest::can_run,
};

const WRITER: &str = "g.tick=0 g.noshell=1 g.numbers=1";

/// Repeats `look` until its result is as wanted, and returns that.
async fn until<T: Debug>(
    what: &str,
    look: impl AsyncFn() -> T,
    is_wanted: impl Fn(&T) -> bool,
) -> T {
    eventually(async || {
        let seen = look().await;
        if is_wanted(&seen) {
            return Ok(seen);
        }
        Err(format!("waited in vain for {what}: {seen:?}"))
    })
    .await
}

/// A directory for a repository, and a file with its password.
struct Store(tempfile::TempDir);

impl Store {
    fn new() -> Store {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("password"), "a password for this test\n").unwrap();
        Store(directory)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// The address and the password, as arguments of `store create`.
    fn arguments(&self) -> String {
        let [url, password] = ["repository", "password"].map(|name| self.path(name));
        format!("{} --password-file {}", url.display(), password.display())
    }

    fn assert_restic_accepts(&self) {
        let mut restic = Command::new("restic");
        restic.args(["check", "--read-data", "--no-cache", "--no-lock"]);
        restic.arg("--repo").arg(self.path("repository"));
        let output = restic.arg("--password-file").arg(self.path("password")).output();
        let output = output.expect("restic is installed");
        assert!(output.status.success(), "{output:?}");
    }
}

struct Lab {
    cluster: Cluster,
    client: Client,
    /// The node on whose machine commands are typed.
    terminal: usize,
}

impl Lab {
    async fn start(nodes: usize) -> Lab {
        Lab::start_with(ClusterOptions { nodes, ..options(Hosts::Real) }).await
    }

    async fn start_with(options: ClusterOptions) -> Lab {
        let program = programs().join("novacron-backup");
        assert!(program.exists(), "{} is not built: `scripts/cargo-all build`", program.display());
        let (nodes, cluster) = (options.nodes, start(options).await);
        cluster.await_voters(nodes).await.unwrap();
        let lab = Lab { client: cluster.client().unwrap(), cluster, terminal: 0 };
        lab.run("secret init");
        lab
    }

    fn try_run(&self, line: &str) -> anyhow::Result<String> {
        println!("novacron {line}");
        self.cluster.novacron(self.terminal, &line.split(' ').collect::<Vec<_>>())
    }

    fn run(&self, line: &str) -> String {
        self.try_run(line).unwrap()
    }

    /// Creates `db` with these further options, stopped.
    fn create_writer(&self, options: &[&str]) {
        guest().import(&self.cluster, "tiny").unwrap();
        let create = ["vm", "create", "db", "--image", "tiny", "--memory", "128", "--stopped"];
        let nic: &[&str] = if options.contains(&"--nic") { &[] } else { &["--nic", "none"] };
        let line = [&create[..], &["--cmdline", WRITER], nic, options].concat();
        self.cluster.novacron(0, &line).unwrap();
    }

    /// Starts `db` with a volume as its only disk.
    fn start_writer_with_volume(&self) {
        self.create_writer(&[]);
        for line in ["volume create data --size 32M", "vm attach db data", "vm start db"] {
            self.run(line);
        }
    }

    /// The numbers that follow `prefix` in the complete lines of a console.
    async fn numbers(&self, vm: &str, prefix: &str) -> Vec<u32> {
        let log = console_log(&self.client, vm).await;
        let lines = log.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        lines.filter_map(|line| line.strip_prefix(prefix)?.trim().parse().ok()).collect()
    }

    /// Waits until `db` has flushed some more numbers, and returns the last.
    async fn await_writes(&self) -> u32 {
        let look = async || {
            let written = self.numbers("db", "numbers written ").await;
            written.last().copied().unwrap_or(0)
        };
        // Compare numbers, since the log keeps only its end. After a restore they begin lower.
        let before = look().await;
        until("writes", look, |last| last.abs_diff(before) > 10).await
    }

    /// Waits for a boot that finds another count than the boot before, and returns the count.
    async fn await_found(&self, vm: &str, before: u32) -> u32 {
        let look = async || self.numbers(vm, "numbers found ").await.pop().unwrap_or(before);
        until("a boot that finds other data", look, |found| *found != before).await
    }

    /// The backups of `db`, oldest first.
    async fn backups(&self) -> Vec<v1::Backup> {
        let request = v1::ListBackupsRequest { vm: "db".to_owned(), ..Default::default() };
        let list = self.client.call(request, async |channel, request| {
            VmBackupsClient::new(channel).list_backups(request).await
        });
        list.await.unwrap().backups
    }

    /// Waits until a backup that is not among `earlier` has ended, and returns it.
    async fn await_backup(&self, earlier: &[v1::Backup]) -> v1::Backup {
        let is_new = |backup: &v1::Backup| earlier.iter().all(|it| it.id != backup.id);
        let look = async || self.backups().await.into_iter().find(is_new);
        let has_ended =
            |it: &Option<v1::Backup>| it.as_ref().is_some_and(|it| it.state != "uploading");
        until("a backup", look, has_ended).await.unwrap()
    }

    /// Repeats a command in a guest until it prints what is expected.
    async fn shell(&self, vm: &str, command: &str, expected: &str) {
        let look = async || type_at_console(&self.cluster, vm, &format!("{command}\n"));
        until(command, look, |printed| printed.contains(expected)).await;
    }

    /// Returns the backup program that has a disk of this lab open. It does so through a child process.
    fn uploader(&self) -> Option<Pid> {
        let root = self.cluster.access_file().parent().unwrap().display().to_string();
        let parent_of = |process: &Path| {
            let arguments = std::fs::read_to_string(process.join("cmdline")).ok()?;
            let status = std::fs::read_to_string(process.join("status")).ok()?;
            let parent = status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim();
            let name = std::fs::read_to_string(format!("/proc/{parent}/comm")).ok()?;
            let is_ours =
                arguments.contains(&format!("{root}/")) && name.trim() == "novacron-backup";
            Pid::from_raw(parent.parse().ok().filter(|_| is_ours)?)
        };
        std::fs::read_dir("/proc").unwrap().flatten().find_map(|entry| parent_of(&entry.path()))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_of_a_lost_host_is_restored_elsewhere_and_in_a_new_cluster() {
    if !can_run("a restore after the loss of a host") {
        return;
    }
    let (mut lab, store) = (Lab::start(3).await, Store::new());
    lab.start_writer_with_volume();
    lab.await_writes().await;
    lab.run(&format!("store create nas {}", store.arguments()));
    lab.run("backup-policy set often --store nas --every 1m --keep-last 5");
    let first = lab.await_backup(&[]).await;
    assert_eq!(first.state, "complete", "{first:?}");
    let acknowledged = lab.await_writes().await;
    let later = lab.await_backup(&lab.backups().await).await;
    assert_eq!(later.state, "complete", "{later:?}");
    assert!(later.added_bytes < first.added_bytes / 2, "the image was stored again: {later:?}");
    lab.run("backup-policy delete often --yes");

    let lost = get(&lab.client, "db").await.unwrap().host;
    let node = lost[1..].parse::<usize>().unwrap() - 1;
    lab.cluster.power_off_host(node).unwrap();
    lab.terminal = (node + 1) % 3;
    await_phase(&lab.client, "db", "unknown").await;
    // The commands of docs/protection/vm-backups.md, "A host is lost".
    lab.run(&format!("host confirm-dead {lost}"));
    lab.run("backup test db --console-text GUEST-UP");
    for line in ["vm delete db --now", "volume delete data --now", "backup restore db --network"] {
        lab.run(line);
    }
    let found = lab.await_found("db", 0).await;
    assert!(found >= acknowledged, "{found} of {acknowledged} numbers were restored");
    assert_ne!(get(&lab.client, "db").await.unwrap().host, lost);
    drop(lab);
    store.assert_restic_accepts();

    let lab = Lab::start(1).await;
    lab.run(&format!("store create nas {} --existing", store.arguments()));
    lab.run("backup restore db");
    let found = lab.await_found("db", 0).await;
    assert!(found >= acknowledged, "{found} of {acknowledged} numbers are in the new cluster");
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_in_place_can_be_rolled_back_and_a_backup_is_attached() {
    if !can_run("a restore in place") {
        return;
    }
    let (lab, store) = (Lab::start(1).await, Store::new());
    lab.start_writer_with_volume();
    lab.run(&format!("store create nas {}", store.arguments()));
    let before = lab.await_writes().await;
    lab.run("backup create db");
    let after = lab.await_writes().await;
    let newest = lab.await_writes().await;

    lab.run("backup restore db --in-place --yes");
    let restored = lab.await_found("db", 0).await;
    assert!((before..=after).contains(&restored), "{restored} is not in {before}..={after}");
    let snapshots = lab.run("snapshot list db");
    let kept = snapshots.split_whitespace().find(|word| word.starts_with("before-restore"));
    lab.run(&format!("vm rollback db {}", kept.expect(&snapshots)));
    let rolled_back = lab.await_found("db", restored).await;
    assert!(rolled_back >= newest, "the snapshot kept {rolled_back} of {newest} numbers");

    lab.run("vm create reader --image tiny --memory 128 --nic none");
    lab.run("backup restore db --attach-to reader --read-only");
    let count = "echo read-only=$(cat /sys/block/vda/ro) numbers=$(tr -d '\\0' </dev/vda | wc -l).";
    lab.shell("reader", count, &format!("read-only=1 numbers={restored}.")).await;

    lab.run("vm create writer --image tiny --memory 128 --nic none");
    lab.run("backup restore db --attach-to writer");
    lab.shell("writer", count, &format!("read-only=0 numbers={restored}.")).await;
    let write = "dd if=/dev/zero of=/dev/vda bs=512 count=1 conv=fsync && echo written-$((40 + 2))";
    lab.shell("writer", write, "written-42").await;
    lab.run("snapshot create writer with-copies");
}

#[tokio::test(flavor = "multi_thread")]
async fn boot_test_fails_once_the_boot_sector_is_overwritten() {
    const TEST: &str = "backup test db --console-text GUEST-UP --test-timeout 1m";
    if !can_run("boot tests") {
        return;
    }
    let (lab, store) = (Lab::start(1).await, Store::new());
    lab.run(&format!("image create disk --raw {}", guest().disk.display()));
    lab.run("vm create db --image disk --memory 128 --nic none");
    lab.run(&format!("store create nas {}", store.arguments()));
    lab.run("backup create db");
    lab.run(TEST);

    let destroy = "dd if=/dev/zero of=/dev/vda bs=512 count=1 && sync && echo broken-$((40 + 2))";
    lab.shell("db", destroy, "broken-42").await;
    lab.run("backup create db");
    let error = lab.try_run(TEST).unwrap_err().to_string();
    assert!(error.contains("did not show"), "{error}");
    let results: Vec<_> =
        lab.backups().await.into_iter().map(|it| it.test.unwrap().result).collect();
    assert_eq!(results, ["passed", "failed"]);
    let guests = async || lab.cluster.guest_pids(0).len();
    until("the end of the tests' guests", guests, |count| *count == 1).await;
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Program,
    Driver,
    Node,
    Store,
}

#[tokio::test(flavor = "multi_thread")]
async fn upload_survives_faults_and_the_guest_keeps_writing() {
    if !can_run("uploads under faults") {
        return;
    }
    let mut lab = Lab::start(1).await;
    lab.start_writer_with_volume();
    let mut stores = Vec::new();
    for fault in [Fault::Program, Fault::Driver, Fault::Node, Fault::Store] {
        // A new store lacks the image, so the upload takes some seconds at this bandwidth.
        let (store, name) = (Store::new(), format!("{fault:?}").to_lowercase());
        let (acknowledged, earlier) = (lab.await_writes().await, lab.backups().await);
        lab.run(&format!("store create {name} {} --no-cluster-backups", store.arguments()));
        lab.run(&format!("backup-policy set {name} --store {name} --bandwidth 2"));
        let uploader = until("an upload", async || lab.uploader(), Option::is_some).await.unwrap();
        match fault {
            Fault::Program => kill_process(uploader, Signal::KILL).unwrap(),
            Fault::Driver => lab.cluster.kill_driver(0).unwrap(),
            Fault::Node => {
                lab.cluster.kill(0).unwrap();
                until("the program's end", async || lab.uploader(), Option::is_none).await;
                lab.cluster.start_node(0).unwrap();
                lab.cluster.await_ready(0).await.unwrap();
            }
            Fault::Store => {
                std::fs::rename(store.path("repository"), store.path("away")).unwrap();
                until("the program's end", async || lab.uploader(), Option::is_none).await;
                lab.await_writes().await;
                std::fs::rename(store.path("away"), store.path("repository")).unwrap();
            }
        }
        let backup = lab.await_backup(&earlier).await;
        lab.run(&format!("backup-policy delete {name} --yes"));
        if fault == Fault::Store && backup.state == "failed" {
            assert!(backup.failure.contains(&format!("store {name}")), "{backup:?}");
            let is_idle = |all: &Vec<v1::Backup>| all.iter().all(|it| it.state != "uploading");
            until("the policy's last attempt", async || lab.backups().await, is_idle).await;
            lab.run(&format!("backup create db --store {name}"));
        } else {
            assert_eq!(backup.state, "complete", "{fault:?}: {backup:?}");
        }
        lab.run(&format!("backup restore db --from {name} --name {name}"));
        let found = lab.await_found(&name, 0).await;
        assert!(found >= acknowledged, "{fault:?}: {found} of {acknowledged} numbers");
        lab.run(&format!("vm delete {name} --now"));
        stores.push(store);
    }
    lab.await_writes().await;
    assert_eq!(lab.numbers("db", "numbers found ").await, [0], "the guest was restarted");
    drop(lab);
    stores.iter().for_each(Store::assert_restic_accepts);
}

#[tokio::test(flavor = "multi_thread")]
async fn undeleted_vm_has_its_data_snapshots_and_mac() {
    if !can_run("a deleted VM") {
        return;
    }
    let lab = Lab::start(1).await;
    lab.create_writer(&["--disk", "32M", "--nic", "nat"]);
    lab.run("vm start db");
    let before = lab.await_writes().await;
    lab.run("snapshot create db early");
    let after = lab.await_writes().await;
    let (newest, original) = (lab.await_writes().await, get(&lab.client, "db").await.unwrap());

    lab.run("vm delete db");
    assert!(get(&lab.client, "db").await.is_err() && lab.cluster.guest_pids(0).is_empty());
    lab.run("vm undelete db");
    let found = lab.await_found("db", 0).await;
    assert!(found >= newest, "{found} of {newest} numbers came back");
    let macs = get(&lab.client, "db").await.unwrap().macs;
    assert!(macs.len() == 1 && macs == original.macs, "{macs:?}, not {:?}", original.macs);
    lab.run("vm rollback db early");
    let rolled_back = lab.await_found("db", found).await;
    assert!((before..=after).contains(&rolled_back), "{rolled_back} is not in {before}..={after}");
}
