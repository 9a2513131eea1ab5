//! Runs the guard, which kills a host's guests when its lease expires, as a real process with dummy guests.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

use std::{
    assert_matches,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use eventually::Wait;
use guard::{Error, Renewal, Request, deadline, send, since_boot, ttl_for};

struct Host {
    directory: tempfile::TempDir,
    guard: Child,
}

impl Host {
    fn start() -> Host {
        let directory = tempfile::tempdir().unwrap();
        let guard = spawn_guard(directory.path());
        Host { directory, guard }
    }

    fn socket(&self) -> PathBuf {
        self.directory.path().join("guard.sock")
    }

    /// Retries: on a busy machine the guard may miss the normal timeout.
    fn ask(&self, request: Request) -> Result<String, Error> {
        let wait = Wait::start();
        loop {
            match send(&self.socket(), &request) {
                Err(error @ Error::Unreachable(..)) => wait.block(error),
                response => return response,
            }
        }
    }

    /// Renews the lease so that guests may run for `time`.
    fn hold(&self, lease: u64, time: Duration) {
        // Add the margins: 2 s for killing, 10% for drift.
        let ttl = (time + Duration::from_secs(2)) * 10 / 9 + Duration::from_millis(1);
        let renewal = Renewal { lease, requested_at: since_boot(), ttl };
        assert!(deadline(renewal.requested_at, ttl) >= renewal.requested_at + time);
        self.ask(Request::Hold(renewal)).unwrap();
    }

    /// Starts a dummy guest.
    fn start_guest(&self, id: &str, smbios: &str) -> Child {
        let instance = self.directory.path().join("bodies").join(id);
        std::fs::create_dir_all(&instance).unwrap();
        let console = instance.join("console.sock");
        let _ = std::fs::remove_file(&console);
        let child = Command::new(env!("CARGO_BIN_EXE_novacron-guard"))
            .arg("victim")
            .arg(&console)
            .args(["-uuid", id, "-smbios", smbios])
            .spawn()
            .unwrap();
        await_file(&console);
        child
    }

    /// Kills the guard and starts it again.
    fn restart(&mut self) {
        self.guard.kill().unwrap();
        self.guard.wait().unwrap();
        self.guard = spawn_guard(self.directory.path());
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        let _ = self.guard.kill();
        let _ = self.guard.wait();
    }
}

fn spawn_guard(directory: &Path) -> Child {
    let socket = directory.join("guard.sock");
    let _ = std::fs::remove_file(&socket);
    let guard = Command::new(env!("CARGO_BIN_EXE_novacron-guard"))
        .arg("--socket")
        .arg(&socket)
        .arg("--bodies")
        .arg(directory.join("bodies"))
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    await_file(&socket);
    guard
}

fn await_file(path: &Path) {
    let wait = Wait::start();
    while !path.exists() {
        wait.block(format!("{} does not exist", path.display()));
    }
}

fn await_exit(child: &mut Child) {
    // The guard's deadline is the subject: a late kill is a failure.
    let wait = Wait::start().within(12 * SECOND);
    while child.try_wait().unwrap().is_none() {
        wait.block("the guest is still running");
    }
}

fn is_running(child: &mut Child) -> bool {
    child.try_wait().unwrap().is_none()
}

fn may_execute(lease: u64) -> Request {
    Request::MayExecute(lease, "b".to_owned())
}

const NORMAL_SMBIOS: &str = "type=1,manufacturer=NovaCron";
const SPARED_SMBIOS: &str = "type=1,manufacturer=NovaCron,family=failover-stay";
const SECOND: Duration = Duration::from_secs(1);

#[test]
fn guests_are_killed_only_when_the_lease_expires() {
    let (host, other) = (Host::start(), Host::start());
    host.ask(Request::Ready).unwrap();
    let mut guest = host.start_guest("a", NORMAL_SMBIOS);
    let mut spared = host.start_guest("b", SPARED_SMBIOS);
    let mut foreign = host.start_guest("c", "type=1,manufacturer=Somebody");
    let mut elsewhere = other.start_guest("a", NORMAL_SMBIOS);
    // Before the first lease no guest may start.
    assert_matches!(host.ask(may_execute(5)), Err(Error::Refused(_)));
    host.hold(5, 4 * SECOND);
    host.ask(may_execute(5)).unwrap();
    assert_matches!(host.ask(may_execute(4)), Err(Error::Refused(_)));
    // The guard refuses a guest that it cannot find, since it could not kill it.
    assert_matches!(host.ask(Request::MayExecute(5, "z".to_owned())), Err(Error::Refused(_)));
    std::thread::sleep(2 * SECOND);
    assert!(is_running(&mut guest), "ended while the lease held");
    host.hold(5, 5 * SECOND);
    // An older renewal that arrives late does not shorten the deadline.
    host.hold(5, Duration::ZERO);
    std::thread::sleep(5 * SECOND / 2);
    assert!(is_running(&mut guest), "ended while the lease held");
    await_exit(&mut guest);
    assert_matches!(host.ask(may_execute(5)), Err(Error::Refused(_)));
    // A guest started after the deadline is killed too, until a new lease is granted.
    await_exit(&mut host.start_guest("d", NORMAL_SMBIOS));
    host.hold(6, 30 * SECOND);
    assert_matches!(host.ask(may_execute(5)), Err(Error::Refused(_)));
    let stale = Request::Hold(Renewal { lease: 5, requested_at: since_boot(), ttl: 30 * SECOND });
    assert_matches!(host.ask(stale), Err(Error::Refused(_)));
    let mut again = host.start_guest("e", NORMAL_SMBIOS);
    std::thread::sleep(SECOND / 2);
    for kept in [&mut again, &mut spared, &mut foreign, &mut elsewhere] {
        assert!(is_running(kept), "the guard killed a guest that it must spare");
    }
    host.ask(Request::KillAll).unwrap();
    await_exit(&mut again);
    await_exit(&mut spared);
    for mut kept in [foreign, elsewhere] {
        assert!(is_running(&mut kept), "the guard killed a guest that it must spare");
        kept.kill().unwrap();
        kept.wait().unwrap();
    }
}

#[test]
fn restarted_guard_keeps_its_deadline() {
    let mut host = Host::start();
    host.hold(7, 60 * SECOND);
    let mut guest = host.start_guest("a", NORMAL_SMBIOS);
    host.restart();
    host.ask(Request::MayExecute(7, "a".to_owned())).unwrap();
    assert!(is_running(&mut guest), "ended while the lease held");
    host.hold(8, SECOND);
    host.restart();
    await_exit(&mut guest);
    assert_matches!(host.ask(may_execute(8)), Err(Error::Refused(_)));
}

#[test]
fn dismissed_guard_kills_no_guests() {
    let mut host = Host::start();
    host.hold(7, 4 * SECOND);
    let mut guest = host.start_guest("a", NORMAL_SMBIOS);
    // The holder of an earlier lease cannot dismiss the guard.
    assert_matches!(host.ask(Request::Dismiss(6)), Err(Error::Refused(_)));
    host.ask(Request::Dismiss(7)).unwrap();
    std::thread::sleep(9 * SECOND / 2);
    host.restart();
    std::thread::sleep(SECOND / 2);
    assert!(is_running(&mut guest), "a dismissed guard killed the guest");
    assert_matches!(host.ask(may_execute(7)), Err(Error::Refused(_)));
    // A renewal puts the guard back in use.
    host.hold(7, SECOND);
    await_exit(&mut guest);
}

/// Before a planned stop, a node sends a longer renewal. Shorter renewals, from before or after it, do not shorten the
/// deadline.
#[test]
fn extended_lease_is_not_shortened_by_renewals() {
    let host = Host::start();
    host.hold(7, 3 * SECOND);
    let mut guest = host.start_guest("a", NORMAL_SMBIOS);
    let ttl = ttl_for(6 * SECOND);
    host.ask(Request::Hold(Renewal { lease: 7, requested_at: since_boot(), ttl })).unwrap();
    host.hold(7, SECOND);
    std::thread::sleep(5 * SECOND);
    assert!(is_running(&mut guest), "ended while its node was away");
    await_exit(&mut guest);
}

#[test]
fn vm_deadline_ends_only_that_guest_and_survives_a_restart() {
    let mut host = Host::start();
    host.hold(1, 600 * SECOND);
    let [mut released, mut limited] = ["a", "b"].map(|id| host.start_guest(id, SPARED_SMBIOS));
    let ids = |text: &str| text.chars().map(String::from).collect();
    host.ask(Request::LimitVms(since_boot() + 5 * SECOND, ids("ab"))).unwrap();
    host.ask(Request::LimitVms(Duration::ZERO, ids("ab"))).unwrap();
    host.ask(may_execute(1)).unwrap();
    host.ask(Request::RetainLimits(ids("b"))).unwrap();
    host.restart();
    await_exit(&mut limited);
    assert!(host.ask(may_execute(1)).unwrap_err().to_string().contains("site lease"));
    assert!(is_running(&mut released));
    released.kill().unwrap();
    await_exit(&mut released);
}
