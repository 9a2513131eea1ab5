//! Two hosts with open-iscsi, multipathd and two LUNs.

use domain::Fence;
use drivers::{ErrorKind, LaunchSpec};
use novacron_lab::SanHost;

use super::{Place, SanBench, last_number, start_hosts};
use crate::harness::programs;

const CONFIG: &str = r#"
[cluster]
name = "lab"
[node]
name = "n1"
data_directory = "/var/lib/novacron/n"
peer_address = "127.0.0.1:7100"
api_address = "127.0.0.1:7101"
[[host]]
name = "h1"
driver = "libvirt"
state_directory = "/var/lib/novacron/d"
pools = { san = "lvm:san", shared = "/var/lib/novacron/pool" }
"#;

/// Replaces `sg_persist`. It runs `/run/hook` once, before the driver gives a key to a path of the LUN `san`. tgt refuses
/// the first attempt, which has `aptpl`.
const SG_PERSIST: &str = r#"#!/bin/bash
if [[ $* = *register-ignore* && $* != *aptpl* ]] && grep -qx san /sys/block/$(basename ${!#})/holders/*/dm/name; then
    mv /run/hook /run/hooked 2>/dev/null && . /run/hooked
fi
exec /usr/bin/sg_persist "$@""#;

const KEYS: &str = "sg_persist --readonly --read-keys /dev/mapper/san";

impl SanBench {
    fn count_in_log(&self, message: &str) -> usize {
        let log = std::fs::read_to_string(self.libvirt.host.directory().join("driver.log"));
        log.unwrap().matches(&format!("{message} directory=lvm:san")).count()
    }

    /// The target takes the new session for another path, which has no key.
    fn log_in_again(&self, path: usize) {
        self.libvirt.host.change_path(path, "--logout").unwrap();
        self.until("dmsetup deps san | grep -q ^1");
        self.libvirt.host.change_path(path, "--login").unwrap();
        self.until("dmsetup deps san | grep -q ^2");
    }

    /// Waits until the host has one key for each of its two paths, and no other.
    fn await_two_keys(&self) {
        let key = self.key();
        self.until(&format!(
            "[ \"$(flock /run/novacron/lvm/san/lock {KEYS} | grep {} | xargs)\" = '0x{key} 0x{key}' ]",
            &key[..12]
        ));
    }

    /// Unlike `await_writes`, fails if the guest was paused.
    async fn check_undisturbed(&self, launch: &LaunchSpec) {
        let written = async || last_number(&self.console(launch).await, "numbers written ");
        let before = written().await;
        self.eventually(async || {
            let observed = self.driver().observe(launch.vm).await;
            assert_eq!(observed.ok().and_then(|observed| observed.halt_reason), None);
            written().await > before
        })
        .await;
    }
}

async fn paths_return(host: &SanBench, launch: &LaunchSpec) {
    let disconnections = host.count_in_log("registering this host's key");
    for path in [1, 0] {
        println!("path {path} returns");
        let before = host.count_in_log("registering a new path");
        host.log_in_again(path);

        host.eventually(async || host.count_in_log("registering a new path") > before).await;
        host.await_two_keys();
        host.check_undisturbed(launch).await;
    }
    assert_eq!(host.count_in_log("registering this host's key"), disconnections);
}

async fn other_lun_hangs(host: &mut SanBench, launch: &mut LaunchSpec) {
    println!("the other LUN loses all paths");
    let set_paths = |state| format!("echo {state} | tee /sys/class/scsi_disk/*:2/device/state");
    host.run(&set_paths("offline"));
    host.snapshot(launch).await;

    println!("a new process finds its LUN meanwhile");
    host.run("novacron node make-pool lvm:san");
    host.libvirt.host.start_driver("").unwrap();
    host.pool(Place::San).await;
    host.snapshot(launch).await;
    host.run(&set_paths("running"));
}

fn copy_of_the_lun_is_ignored(host: &SanBench) {
    println!("the other LUN becomes a copy of the first");
    host.run("dd if=/dev/mapper/san of=/dev/mapper/other bs=1M count=1 iflag=direct oflag=direct");
    let output = host.run("! novacron node make-pool lvm:other; novacron node make-pool lvm:san");
    assert!(output.contains("sees no volume group other"), "{output}");
}

async fn lun_grows(admin: &SanBench, follower: &SanBench, launch: &LaunchSpec) {
    println!("the LUN grows");
    admin.run(&format!("cat >/run/cluster.toml <<'END'{CONFIG}END"));
    let grow = "novacron node grow-pool --config /run/cluster.toml";
    for (pool, remedy) in [("none", "on one of its hosts"), ("shared", "is not on a SAN")] {
        let output = admin.run(&format!("! {grow} {pool}"));
        assert!(output.contains(remedy), "{output}");
    }

    // tgt closes the LUN's file for a moment, which would fail a write that is under way.
    follower.run(&format!("virsh suspend {}", launch.vm));
    admin.libvirt.host.enlarge_lun(9).unwrap();
    follower.run(&format!("virsh resume {}", launch.vm));

    for (pool, result) in [("san", "from 8188 to 9212 MiB"), ("lvm:san", "already fills its LUN")] {
        let output = admin.run(&format!("{grow} {pool}"));
        assert!(output.contains(result), "{output}");
    }
    follower.until(&format!("[ $(blockdev --getsize64 /dev/mapper/san) = {} ]", 9_u64 << 30));
    follower.check_undisturbed(launch).await;
}

async fn driver_dies_while_it_adds_a_path(host: &SanBench, launch: &LaunchSpec) {
    println!("the driver dies while the volumes are suspended");
    host.run("echo 'kill -KILL $(cat /run/driver.pid); rm /run/driver.pid' >/run/hook");
    host.log_in_again(0);
    host.until("[ ! -e /run/driver.pid ]");

    host.libvirt.host.start_driver("").unwrap();
    host.pool(Place::San).await;
    host.await_writes(launch).await;
}

async fn host_is_preempted_while_it_adds_a_path(
    old: &SanBench,
    new: &mut SanBench,
    launch: &LaunchSpec,
) {
    println!("the host hangs between its check and its registration, and the VM fails over");
    old.run(
        "echo 'pids=\"$(cat /run/driver.pid) $PPID\"; echo $pids >/run/stopped; kill -STOP $pids
               until [ -e /run/continue ]; do sleep 2; done' >/run/hook",
    );
    old.log_in_again(0);
    old.until("[ -e /run/stopped ]");

    let mut moved = launch.clone();
    new.entry = old.entry;
    new.next(&mut moved);
    let found = new.boot(&mut moved).await;

    println!("the registration arrives, on the only path that is left");
    old.libvirt.host.change_path(1, "--logout").unwrap();
    old.run("touch /run/continue");
    new.until(&format!("{KEYS} | grep -q {}", &old.key()[..12]));
    old.run("kill -CONT $(cat /run/stopped)");

    old.await_halt(launch).await;
    old.until("! ls /run/novacron/lvm/san | grep -qE 'suspended|disconnected'");
    old.run("! dmsetup table | grep 'vms+.*linear'");
    let resumed = old.driver().resume(launch.vm, launch.fence, Fence::ZERO).await;
    assert_eq!(resumed.unwrap_err().kind, ErrorKind::Locked);

    let last = last_number(&old.console(launch).await, "numbers written ").unwrap();
    assert!(last <= found, "the old guest has written {last}, and the new one found {found}");
    new.check_undisturbed(&moved).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_survives_changes_of_paths_and_luns_and_stays_fenced() {
    let hosts = || SanHost::start_with_multipathd(2, &programs()).unwrap();
    let Some([mut a, mut b]) = start_hosts("a SAN with multipathd", hosts).await else { return };
    let mut launch = b.counter(Place::San).await;
    b.boot(&mut launch).await;

    paths_return(&b, &launch).await;
    other_lun_hangs(&mut b, &mut launch).await;
    lun_grows(&a, &b, &launch).await;

    b.run(&format!(
        "cat >/run/wrapper <<'END'\n{SG_PERSIST}\nEND\ninstall /run/wrapper /usr/local/sbin/sg_persist"
    ));
    driver_dies_while_it_adds_a_path(&b, &launch).await;
    host_is_preempted_while_it_adds_a_path(&b, &mut a, &launch).await;
    copy_of_the_lun_is_ignored(&a);
}
