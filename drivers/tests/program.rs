//! Runs the conformance suite against an external driver in any language: drivers/examples/driver.py, or the program that
//! `DRIVER` names. docs/reference/drivers.md describes how to test your own.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

use std::{
    os::unix::net::UnixStream,
    path::PathBuf,
    process::{Child, Command, Stdio},
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use domain::{Fence, id::VmId};
use eventually::{LIMIT, Wait};
use novacron_drivers::{Driver, LaunchSpec, conformance, protocol::RemoteDriver};
use tempfile::TempDir;

/// Installs its dependencies on the first run.
const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/run");
/// The example's exit code if it cannot be installed: `EX_UNAVAILABLE` of sysexits.h.
const UNAVAILABLE: i32 = 69;

/// Shell commands, run in the driver's directory, that crash the guest of $VM, hide its disks and restore them.
const CRASH: (&str, &str) = ("CRASH", "kill -KILL $(cat instances/$VM/pid)");
const HIDE_DISKS: (&str, &str) = ("MISLAY", "[ ! -e instances/$VM ] || mv instances/$VM away");
const RESTORE: (&str, &str) = ("RESTORE", "[ ! -e away ] || mv away instances/$VM");

fn env_or_default((name, example): (&str, &str)) -> String {
    std::env::var(name).unwrap_or_else(|_| example.to_owned())
}

struct ExternalDriver {
    state: TempDir,
    process: Mutex<Child>,
    driver: RemoteDriver,
    next_vm: AtomicU64,
}

impl ExternalDriver {
    /// `None` if the driver cannot be installed.
    fn start() -> Option<ExternalDriver> {
        let state = tempfile::tempdir().unwrap();
        let process = Mutex::new(spawn_driver(&state)?);
        // Connect only once the driver listens, so that no change event is missed.
        let driver = RemoteDriver::new(&socket(&state));
        Some(ExternalDriver { state, process, driver, next_vm: AtomicU64::new(1) })
    }

    fn shell(&self, command: (&str, &str), vm: VmId) {
        let mut shell = Command::new("sh");
        shell
            .args(["-c", &env_or_default(command)])
            .env("VM", vm.to_string())
            .current_dir(&self.state);
        assert!(shell.status().unwrap().success(), "{command:?}");
    }
}

fn socket(state: &TempDir) -> PathBuf {
    state.path().join("driver.sock")
}

/// Starts the driver as a node does, and waits until it listens.
fn spawn_driver(state: &TempDir) -> Option<Child> {
    let mut driver = Command::new(env_or_default(("DRIVER", EXAMPLE)));
    driver.arg("--socket").arg(socket(state)).arg("--state").arg(state.path());
    let mut driver = driver.args(["--uri", "qemu:///system"]).stdin(Stdio::null()).spawn().unwrap();
    let wait = Wait::start();
    while UnixStream::connect(socket(state)).is_err() {
        match driver.try_wait().unwrap() {
            Some(status) if status.code() == Some(UNAVAILABLE) => return None,
            Some(status) => panic!("the driver ended with {status}"),
            None => {}
        }
        if let Err(error) = wait.try_block("the driver does not listen") {
            driver.kill().unwrap();
            panic!("{error}");
        }
    }
    Some(driver)
}

impl Drop for ExternalDriver {
    fn drop(&mut self) {
        let process = self.process.get_mut().unwrap();
        let _ = process.kill();
        let _ = process.wait();
    }
}

#[async_trait]
impl conformance::Fixture for ExternalDriver {
    fn driver(&self) -> &dyn Driver {
        &self.driver
    }

    fn launch_spec(&self, fence: Fence) -> LaunchSpec {
        conformance::launch_spec(self.next_vm.fetch_add(1, Ordering::Relaxed), fence)
    }

    async fn crash(&self, vm: VmId) {
        self.shell(CRASH, vm);
    }

    async fn hide_disks(&self, vm: VmId, hidden: bool) {
        self.shell(if hidden { HIDE_DISKS } else { RESTORE }, vm);
    }

    fn timeout(&self) -> Duration {
        LIMIT
    }

    async fn restart(&self) {
        let mut process = self.process.lock().unwrap();
        process.kill().unwrap();
        process.wait().unwrap();
        *process = spawn_driver(&self.state).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_driver_in_another_language_conforms() {
    let Some(program) = ExternalDriver::start() else {
        println!("SKIPPED: the driver in Python: it cannot be installed, see above");
        return;
    };
    let outcome = conformance::run(&program).await;
    // Release all guests, even if the suite failed.
    for seen in program.driver.observe_all().await.unwrap().instances {
        program.driver.release(seen.vm, Fence::new(u16::MAX, 0)).await.unwrap();
    }
    outcome.unwrap();
}
