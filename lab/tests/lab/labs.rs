//! Labs are apart: a killed one leaves nothing behind, and disturbs no other.

use std::{
    io::{BufRead, BufReader, ErrorKind, Lines},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
};

use eventually::Wait;

use crate::{harness::programs, ticking_guest::can_run};

/// A program that runs a lab.
struct Run {
    process: Child,
    output: Lines<BufReader<ChildStdout>>,
}

impl Run {
    /// Starts the program, and waits until it prints `step`.
    fn until(step: &str, command: &mut Command) -> Run {
        let command = command.env_remove("SIM").stdin(Stdio::null()).stdout(Stdio::piped());
        let mut process = command.spawn().unwrap();
        let mut output = BufReader::new(process.stdout.take().unwrap()).lines();
        assert!(output.any(|line| line.unwrap().contains(step)), "it ended before {step:?}");
        Run { process, output }
    }

    /// Kills the program, and waits until no process, mount or file of its lab is left.
    fn kill(mut self) {
        let files = std::fs::read_dir(format!("/proc/{}/fd", self.process.id())).unwrap();
        let mut labs = files.filter_map(|file| {
            // The lock is the only open file directly in the lab's directory.
            let directory = std::fs::read_link(file.ok()?.path()).ok()?.parent()?.to_owned();
            directory.join("lab.lock").exists().then_some(directory)
        });
        let lab: PathBuf = labs.next().unwrap();
        assert!(processes_with(&lab) > 1);
        self.process.kill().unwrap();
        self.process.wait().unwrap();
        let mounted = || std::fs::read_to_string("/proc/mounts").unwrap();
        let wait = Wait::start();
        while lab.exists() || processes_with(&lab) > 0 || mounted().contains(lab.to_str().unwrap())
        {
            wait.block(format!("{} is still there", lab.display()));
        }
    }
}

/// How many processes have a path in their arguments, or work in it.
fn processes_with(path: &Path) -> usize {
    let uses_path = |process: &PathBuf| {
        let arguments = std::fs::read(process.join("cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&arguments).contains(path.to_str().unwrap())
            || std::fs::read_link(process.join("cwd")).is_ok_and(|cwd| cwd.starts_with(path))
    };
    std::fs::read_dir("/proc")
        .unwrap()
        .flatten()
        .map(|entry| entry.path())
        .filter(uses_path)
        .count()
}

fn demo() -> PathBuf {
    programs().join("novacron-demo")
}

#[test]
fn a_killed_run_leaves_nothing_behind() {
    if !can_run("the end of a killed run") {
        return;
    }
    Run::until("node 2 joins", &mut Command::new(demo())).kill();
}

/// The second lab is in another PID namespace, where the first one's pid means nothing.
#[test]
fn killed_lab_and_a_sweep_disturb_no_other_lab() {
    if !can_run("two labs") {
        return;
    }
    // Without the variable, both labs are where the sweep looks for them.
    let apart = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts/apart");
    let simulated = |command: &mut Command| {
        Run::until("node 2 joins", command.arg("--simulated").env_remove("NOVACRON_LAB_DIRECTORY"))
    };
    let victim = simulated(&mut Command::new(demo()));
    let mut survivor = simulated(Command::new(apart).arg(demo()).arg("--once"));
    victim.kill();
    assert!(Command::new(demo()).arg("--down").status().unwrap().success());
    let rest: Vec<String> = survivor.output.map(Result::unwrap).collect();
    assert!(survivor.process.wait().unwrap().success(), "{rest:#?}");
}

#[test]
fn test_has_only_loopback_and_sees_only_its_own_processes() {
    if !can_run("a test's namespaces") {
        return;
    }
    let routes = std::fs::read_to_string("/proc/net/route").unwrap();
    assert_eq!(routes.lines().skip(1).collect::<Vec<_>>(), [""; 0], "there are routes");
    // An address that is reserved for documentation.
    assert_eq!(
        TcpStream::connect("192.0.2.1:9").unwrap_err().kind(),
        ErrorKind::NetworkUnreachable
    );
    assert_eq!(std::os::unix::process::parent_id(), 1);
}
