//! VMs on a real Ceph, with the commands that a user types.
//!
//! `db` writes consecutive numbers to its disk, and prints each once it is flushed. At each boot it prints how many the
//! disk has, up to the first gap.

use std::{path::Path, process::Command};

use novacron_lab::{Ceph, Cluster, ClusterOptions, Guest, Hosts};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::sync::watch;

use crate::{
    harness::{guest, programs, start},
    protection::replicas::until,
    sites::remote::add_peer,
    ticking_guest,
};

/// Like `ticking_guest::can_run`, for a test that needs Ceph.
pub fn can_run(what: &str) -> bool {
    let Err(reason) = novacron_lab::ceph_is_possible() else { return ticking_guest::can_run(what) };
    assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
    println!("SKIPPED {what}: {reason}");
    false
}

struct Lab {
    cluster: Cluster,
    /// The node on whose machine commands are typed.
    terminal: usize,
}

impl Lab {
    async fn start(nodes: usize) -> Lab {
        let cluster = start(ClusterOptions {
            ceph: true,
            ..ClusterOptions::new(nodes, Hosts::Real, programs())
        })
        .await;
        cluster.await_voters(nodes).await.unwrap();
        let lab = Lab { cluster, terminal: 0 };
        until(|| {
            let hosts = lab.json("pool get ceph")?["hosts"].as_array().map(Vec::len);
            if hosts == Some(nodes) {
                Ok(())
            } else {
                Err(format!("{hosts:?} hosts have the pool"))
            }
        });
        lab
    }

    fn ceph(&self) -> &Ceph {
        self.cluster.ceph.as_ref().unwrap()
    }

    fn try_run(&self, line: &str) -> Result<String, String> {
        let words: Vec<String> = line.split(' ').map(|word| word.replace('~', " ")).collect();
        let output =
            self.cluster.novacron(self.terminal, &words.iter().map(|it| &**it).collect::<Vec<_>>());
        output.map_err(|error| format!("{error:#}"))
    }

    /// Runs commands, which `; ` separates. `~` is a space inside a word.
    #[track_caller]
    fn run(&self, lines: &str) {
        for line in lines.split("; ") {
            println!("novacron {line}");
            self.try_run(line).unwrap();
        }
    }

    fn json(&self, line: &str) -> Result<Value, String> {
        Ok(serde_json::from_str(&self.try_run(&format!("{line} -o json"))?).unwrap())
    }

    #[track_caller]
    fn await_output(&self, line: &str, expected: &str) {
        until(|| {
            self.try_run(line).and_then(|it| if it.contains(expected) { Ok(()) } else { Err(it) })
        });
    }

    fn field(&self, vm: &str, field: &str) -> String {
        until(|| self.json(&format!("vm get {vm}")))[field].as_str().unwrap().to_owned()
    }

    fn create_db(&self, options: &str) {
        guest().import(&self.cluster, "tiny").unwrap();
        // `g.unaligned` keeps QEMU from corrupting an emulated guest that migrates.
        let cmdline = "g.tick=0~g.noshell=1~g.numbers=1~g.unaligned=1";
        self.run(&format!("vm create db --image tiny --memory 128 --nic none --disk 64 --cmdline {cmdline} {options}"));
    }

    /// The numbers after `prefix` on a host's console of a VM.
    fn printed_on(&self, host: &str, vm: &str, prefix: &str) -> Vec<u64> {
        let log = std::fs::read(self.cluster.console_file(host, vm)).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let lines = log.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        lines.filter_map(|line| line.strip_prefix(prefix)?.trim().parse().ok()).collect()
    }

    fn printed(&self, vm: &str, prefix: &str) -> Vec<u64> {
        self.printed_on(&self.field(vm, "host"), &self.field(vm, "id"), prefix)
    }

    /// Waits until `db` has flushed more numbers, and returns the last.
    fn await_writes(&self) -> u64 {
        let before = self.printed("db", "numbers written ").len();
        until(|| {
            let written = self.printed("db", "numbers written ");
            written
                .last()
                .copied()
                .filter(|_| written.len() > before + 5)
                .ok_or("it does not write".to_owned())
        })
    }

    /// Runs commands that boot a VM on its host, and returns how many numbers it finds.
    fn found_after(&self, lines: &str, vm: &str) -> u64 {
        let exists = self.try_run(&format!("vm get {vm}")).is_ok();
        let boots = if exists { self.printed(vm, "numbers found ").len() } else { 0 };
        self.run(lines);
        until(|| {
            self.printed(vm, "numbers found ")
                .get(boots)
                .copied()
                .ok_or("it does not boot".to_owned())
        })
    }

    fn check_nothing_is_lost(&self) {
        let flushed = self.await_writes();
        let found = self.found_after("vm stop db --force; vm start db", "db");
        assert!(found >= flushed, "{found} of {flushed}");
    }

    /// Takes a snapshot of `db`, and returns the range of numbers that it must end in.
    fn snapshot(&self, name: &str) -> std::ops::RangeInclusive<u64> {
        let before = self.await_writes();
        self.run(&format!("snapshot create db {name}"));
        before..=self.await_writes()
    }

    fn await_images(&self, count: usize) {
        until(|| {
            let images = self.ceph().images().unwrap();
            if images.len() == count { Ok(()) } else { Err(format!("{images:?}")) }
        });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_moves_to_ceph_and_back_with_its_snapshots() {
    if !can_run("moves to and from Ceph") {
        return;
    }
    let lab = Lab::start(2).await;
    lab.create_db("--pool shared");
    let (first, second) = (lab.snapshot("first"), lab.snapshot("second"));
    lab.run(
        "vm move-disks db --to ceph; volume create data --size 8M --pool ceph; vm attach db data",
    );
    lab.run("volume resize data 16M; volume create local --size 8M; vm attach db local; snapshot create db mixed");
    lab.run("vm migrate db");
    let flushed = lab.await_writes();
    lab.run("vm stop db --force; vm migrate db");
    assert!(lab.found_after("vm start db", "db") >= flushed);
    assert!(first.contains(&lab.found_after("vm rollback db first", "db")));

    lab.run("vm move-disks db --to shared; volume move data --to shared");
    lab.await_images(0);
    let found = lab.found_after("vm rollback db second", "db");
    assert!(second.contains(&found), "{found} is not in {second:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_on_ceph_is_cloned_backed_up_restored_and_undeleted() {
    if !can_run("backups on Ceph") {
        return;
    }
    let (lab, store) = (Lab::start(1).await, tempfile::tempdir().unwrap());
    let [repository, password] =
        ["repository", "password"].map(|name| store.path().join(name).display().to_string());
    std::fs::write(&password, "a password for this test\n").unwrap();
    lab.run(&format!("secret init; store create nas {repository} --password-file {password}"));
    lab.await_output("pool list -o csv --columns name,size", "ceph,3");
    lab.create_db("--pool ceph");
    let early = lab.snapshot("early");
    lab.run("vm create copy --from db/early --stopped");
    let flushed = lab.await_writes();
    lab.run("vm stop db --force; vm delete db; vm undelete db --stopped");

    let image = format!("vms/novacron-vm-{}.0_disk-0", lab.field("db", "id"));
    let write = |command: &str| {
        let conf = lab.cluster.access_file().with_file_name("ceph/ceph.conf");
        let mut io = lab.cluster.host_command(0, "qemu-io");
        io.args(["-f", "raw", "-c", command])
            .arg(format!("rbd:{image}:id=novacron:conf={}", conf.display()));
        assert!(io.status().unwrap().success());
    };
    write("write -P 1 20M 24M");
    lab.run("backup create db");
    write("write -P 2 33M 4k");
    lab.run("backup create db");
    let backups = lab.json("backup list db").unwrap();
    let read_bytes =
        [0, 1].map(|at| backups[at]["readBytes"].as_str().unwrap().parse::<u64>().unwrap());
    assert_eq!(read_bytes.iter().min(), Some(&(4 << 20)), "{backups}");
    let (exported, restored) = (store.path().join("exported"), store.path().join("restored"));
    lab.ceph().run(&format!("rbd export --no-progress {image} {}", exported.display())).unwrap();
    let mut restic = Command::new("restic");
    restic.args([
        "restore",
        "latest",
        "-q",
        "--no-cache",
        "-r",
        &repository,
        "-p",
        &password,
        "--target",
    ]);
    assert!(restic.arg(&restored).status().unwrap().success());
    assert!(concatenated(&restored.join("disks/disk-0")) == std::fs::read(exported).unwrap());

    // The clone outlives its origin.
    assert!(early.contains(&lab.found_after("vm delete db --now; vm start copy", "copy")));
    lab.run("vm delete copy --now; backup restore db --stopped");
    assert!(lab.found_after("vm start db", "db") >= flushed);
    lab.await_images(1);
    lab.run("vm delete db --now");
    lab.await_images(0);
}

fn concatenated(directory: &Path) -> Vec<u8> {
    let mut files: Vec<_> =
        std::fs::read_dir(directory).unwrap().map(|file| file.unwrap().path()).collect();
    files.sort();
    files.iter().flat_map(|file| std::fs::read(file).unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn uefi_variables_are_kept_with_the_disks() {
    if !can_run("UEFI on Ceph") {
        return;
    }
    let lab = Lab::start(1).await;
    // UEFI cannot boot an ELF file.
    let kernel = guest().kernel.with_file_name("vmlinuz");
    Guest { kernel, ..guest().clone() }.import(&lab.cluster, "compressed").unwrap();
    lab.run("vm create efi --image compressed --memory 256 --disk 16 --firmware uefi --pool ceph");
    lab.await_output("vm logs efi", "efi: EFI v");
    lab.run("vm stop efi --force");
    let variables = || {
        let image =
            lab.ceph().images().unwrap().into_iter().find(|it| it.ends_with("uefi.nvram")).unwrap();
        let file = lab.cluster.access_file().with_file_name(&image);
        lab.ceph()
            .run(&format!("rbd export --no-progress vms/{image} {}", file.display()))
            .unwrap();
        std::fs::read(file).unwrap()
    };
    let written = variables();
    assert!(
        written != std::fs::read("/usr/share/OVMF/OVMF_VARS_4M.fd").unwrap(),
        "the firmware wrote none"
    );
    lab.run("vm move-disks efi --to-host");
    lab.await_images(0);
    lab.run("vm move-disks efi --to ceph");
    assert!(variables() == written);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_flushed_write_is_lost_when_hosts_and_ceph_fail() {
    if !can_run("faults on Ceph") {
        return;
    }
    let mut lab = Lab::start(3).await;
    lab.create_db("--pool ceph --failover restart");
    lab.await_writes();

    // The OSD hangs. The guest waits, and a VM in another pool starts on the same host.
    let (id, host) = (lab.field("db", "id"), lab.field("db", "host"));
    lab.ceph().set_hanging(true).unwrap();
    lab.run("snapshot create db stuck --async");
    lab.run(&format!(
        "vm create other --image tiny --memory 96 --nic none --disk 8 --pool shared --host {host}"
    ));
    lab.await_output("vm logs other", "GUEST-UP");
    lab.run("vm delete other --now");
    lab.ceph().set_hanging(false).unwrap();
    lab.await_output("snapshot list db", "ready");
    lab.await_writes();
    assert_eq!(lab.field("db", "host"), host);
    assert!(
        !std::fs::read_to_string(lab.cluster.console_file(&host, &id))
            .unwrap()
            .contains("I/O error")
    );

    for is_powered_off in [true, false] {
        let (flushed, lost) = (lab.await_writes(), lab.field("db", "host"));
        let node = lost[1..].parse::<usize>().unwrap() - 1;
        let qemu = Pid::from_raw(lab.cluster.guest_pids_of(node, &id)[0]).unwrap();
        lab.terminal = (node + 1) % 3;
        if is_powered_off {
            lab.cluster.power_off_host(node).unwrap();
        } else {
            // The host only seems dead.
            kill_process(qemu, Signal::STOP).unwrap();
            lab.cluster.kill(node).unwrap();
        }
        lab.await_output("vm get db", "unknown");
        lab.run(&format!("host confirm-dead {lost}"));
        let found = until(|| {
            let found = lab.printed("db", "numbers found ").pop();
            found
                .filter(|_| lab.field("db", "host") != lost)
                .ok_or("it does not fail over".to_owned())
        });
        assert!(found >= flushed, "{found} of {flushed}");
        if is_powered_off {
            lab.cluster.boot_host(node).unwrap();
            lab.cluster.await_ready(node).await.unwrap();
            until(|| {
                (!lab.cluster.instance_directory(node, &id).exists())
                    .then_some(())
                    .ok_or(lost.clone())
            });
            continue;
        }
        kill_process(qemu, Signal::CONT).unwrap();
        until(|| {
            let state = lab.cluster.virsh(node, &["domstate", "--reason", &id]).unwrap();
            if state.contains("I/O error") { Ok(()) } else { Err(state) }
        });
        let last = lab.printed_on(&lost, &id, "numbers written ").pop().unwrap();
        assert!(last <= found, "the old guest has written {last}, and the new one found {found}");
    }
    lab.check_nothing_is_lost();
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_on_ceph_migrates_to_another_cluster_and_back() {
    if !can_run("Ceph in a migration to another cluster") {
        return;
    }
    let (ber, muc) = (Lab::start(1).await, Lab::start(1).await);
    let (_link, is_up) = watch::channel(true);
    add_peer(&ber.cluster, "muc", &muc.cluster, is_up.clone());
    add_peer(&muc.cluster, "ber", &ber.cluster, is_up);
    for site in [&ber, &muc] {
        site.run("project update default --pool ceph; setting set live-from-clusters 1");
    }
    ber.create_db("--pool ceph");
    let flushed = ber.await_writes();
    ber.run("vm stop db --force; vm migrate db --to muc");
    muc.run("vm start db");
    muc.await_writes();
    assert!(muc.printed("db", "numbers found ")[0] >= flushed);
    muc.run("vm migrate db --to ber --live");
    ber.check_nothing_is_lost();
}
