//! Tests of a guard and its watchdog, without a node. The guard kills guests when the host's lease expires, and the
//! watchdog resets the host if the guard hangs.
//!
//! The watchdog is a simulated device. `bodies` is the directory of the host's instances. `renew_lease(host, 1, 10)`
//! grants lease 1 for 10 s, and returns `watchdog` only if the guests would end even with a hanging guard.

mod lapses;

use std::{
    path::Path,
    process::{Child, Command, Stdio},
    time::Duration,
};

use eventually::blocking::until;
use guard::{Renewal, Request, send, since_boot};
use novacron_lab::Watchdog;
use rustix::process::{Pid, Signal, kill_process};

use crate::{harness::programs, ticking_guest::can_run};

/// Whether this machine can simulate a watchdog.
pub fn has_watchdog() -> bool {
    if !Watchdog::is_possible() {
        println!("SKIPPED watchdogs: there is no /dev/fuse");
    }
    Watchdog::is_possible()
}

fn spawn_guard(host: &Path, device: &Path) -> Child {
    Command::new(programs().join("novacron-guard"))
        .arg("--socket")
        .arg(host.join("guard.sock"))
        .arg("--bodies")
        .arg(host.join("bodies"))
        .arg("--watchdog")
        .arg(device)
        .stderr(Stdio::null())
        .spawn()
        .unwrap()
}

/// Starts a process that the guard takes for a guest.
fn guest(host: &Path) -> Child {
    let instance = host.join("bodies/a");
    std::fs::create_dir_all(&instance).unwrap();
    let console = instance.join("console.sock");
    let guest = Command::new(programs().join("novacron-guard"))
        .arg("victim")
        .arg(&console)
        .args(["-uuid", "a", "-smbios", "type=1,manufacturer=NovaCron"])
        .spawn()
        .unwrap();
    until("the guest is there", || console.exists());
    guest
}

/// Gives the guard a lease, and returns the fencing level that it guarantees.
fn renew_lease(host: &Path, lease: u64, ttl_s: u64) -> String {
    let renewal = Renewal { lease, requested_at: since_boot(), ttl: Duration::from_secs(ttl_s) };
    send(&host.join("guard.sock"), &Request::Hold(renewal)).unwrap()
}

fn stop(guard: &mut Child) {
    kill_process(Pid::from_child(guard), Signal::TERM).unwrap();
    assert!(guard.wait().unwrap().success());
}

#[test]
fn stopped_guard_keeps_its_watchdog_armed_only_if_guests_run() {
    if !can_run("a watchdog") || !has_watchdog() {
        return;
    }
    let host = tempfile::tempdir().unwrap();
    let watchdog = Watchdog::create(host.path()).unwrap();
    let (host, socket) = (host.path(), host.path().join("guard.sock"));
    assert!(!watchdog.is_armed());
    let mut guard = spawn_guard(host, watchdog.path());
    until("it listens", || socket.exists());
    assert!(watchdog.is_armed());
    // A short lease leaves the watchdog no time to wait for a renewal.
    assert_eq!(renew_lease(host, 1, 10), "guard");
    assert_eq!(renew_lease(host, 2, 20), "watchdog");
    stop(&mut guard);
    // The kernel reports a closed file asynchronously, possibly after the process has exited.
    until("it is disarmed, since no guest runs", || !watchdog.is_armed());
    assert_eq!(watchdog.resets(), 0, "its timer has expired instead");

    std::fs::remove_file(&socket).unwrap();
    let mut guard = spawn_guard(host, watchdog.path());
    until("it listens", || socket.exists());
    assert_eq!(renew_lease(host, 2, 20), "watchdog");
    let mut guest = guest(host);
    stop(&mut guard);
    assert!(watchdog.is_armed(), "the guest runs unguarded");
    guest.kill().unwrap();
    guest.wait().unwrap();
}

/// With magic close, a watchdog stays armed unless its user disarms it before closing the device. This one lacks it, so
/// it stops when its guard is killed, and then nothing would end the guests. So the guard must not report the fencing
/// level `watchdog`.
#[test]
fn watchdog_without_magic_close_is_not_relied_on() {
    if !can_run("a watchdog") || !has_watchdog() {
        return;
    }
    let host = tempfile::tempdir().unwrap();
    let watchdog = Watchdog::without_magic_close(host.path()).unwrap();
    let mut guard = spawn_guard(host.path(), watchdog.path());
    until("it listens", || host.path().join("guard.sock").exists());
    assert_eq!(renew_lease(host.path(), 1, 20), "guard");
    guard.kill().unwrap();
    guard.wait().unwrap();
    until("it is disarmed", || !watchdog.is_armed());
    assert_eq!(watchdog.resets(), 0, "its timer has expired instead");
}

/// Intel's watchdog reports the timeout that was set, and resets the machine only after twice that time.
#[test]
fn hardware_watchdog_is_fed_but_not_relied_on() {
    if !can_run("a watchdog") || !has_watchdog() {
        return;
    }
    let host = tempfile::tempdir().unwrap();
    let watchdog = Watchdog::itco(host.path()).unwrap();
    let mut guard = spawn_guard(host.path(), watchdog.path());
    until("it listens", || host.path().join("guard.sock").exists());

    assert_eq!(renew_lease(host.path(), 1, 20), "guard");
    assert!(watchdog.is_armed());
    stop(&mut guard);
}

#[test]
fn device_that_is_not_a_watchdog_is_refused() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let host = tempfile::tempdir().unwrap();
    let mut guard = spawn_guard(host.path(), Path::new("/dev/null"));
    assert!(!guard.wait().unwrap().success());
}
