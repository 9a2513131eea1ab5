//! Runs a test or a program again, in network, mount and PID namespaces of its own. No address leads out of them, and
//! the kernel ends their processes and mounts together with the caller. It needs root; see docs/adr/0060.

use std::{
    fs::Permissions,
    io::{BufRead, BufReader},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, ExitStatus, Stdio},
    sync::LazyLock,
};

use anyhow::{Context, Result, ensure};

use crate::{kept_logs, programs, root::Root};

/// Set inside the namespaces, to the directory that their labs are in.
const DIRECTORY: &str = "NOVACRON_LAB_DIRECTORY";

/// The options of `unshare`.
const NAMESPACES: [&str; 6] =
    ["--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"];
/// The shell stays as PID 1, and reaps orphans.
const INIT: &str = r#"ip link set lo up || exit; "$@"; exit"#;

pub(crate) fn directory() -> Option<PathBuf> {
    std::env::var_os(DIRECTORY).map(PathBuf::from)
}

/// Whether this process could isolate itself, and has not.
#[must_use]
pub fn needs_isolation() -> bool {
    static IS_POSSIBLE: LazyLock<bool> = LazyLock::new(|| {
        let mut probe = Command::new("unshare");
        probe.args(NAMESPACES).args(["ip", "link"]).env("PATH", programs::path());
        probe.output().is_ok_and(|output| output.status.success())
    });
    directory().is_none() && *IS_POSSIBLE
}

/// Returns the command that runs this program in new namespaces, with its temporary files in `root`.
fn isolated_copy(root: &Root) -> Result<Command> {
    // Like /tmp, since libvirt runs some programs as other users.
    let temporary = root.path().join("t");
    std::fs::create_dir(&temporary)?;
    std::fs::set_permissions(&temporary, Permissions::from_mode(0o1777))?;
    let mut command = Command::new("setpriv");
    command
        .args(["--pdeathsig", "KILL", "unshare"])
        .args(NAMESPACES)
        .args(["bash", "-c", INIT, "lab"])
        .arg(std::env::current_exe()?)
        .env("PATH", programs::path())
        .envs([(DIRECTORY, root.path()), ("TMPDIR", &temporary)]);
    Ok(command)
}

/// Runs this program with the same arguments in new namespaces, and waits for it.
///
/// # Errors
/// If it cannot be started.
pub fn run_isolated(programs: &Path) -> Result<ExitStatus> {
    let root = Root::create(programs)?;
    let status = isolated_copy(&root)?.args(std::env::args_os().skip(1)).status();
    status.context("cannot run setpriv, which is part of util-linux")
}

/// Isolates the calling test. Returns `true` if the caller is to continue with the test, and `false` if the test has
/// passed in another process.
///
/// # Panics
/// If it has failed there.
#[must_use]
pub fn isolate_test() -> bool {
    let needs_copy = needs_isolation();
    if needs_copy {
        run_test().expect("the test passes in its namespaces");
    }
    !needs_copy
}

#[allow(clippy::print_stdout, reason = "the test harness captures only what `println!` writes")]
fn run_test() -> Result<()> {
    let (program, thread) = (std::env::current_exe()?, std::thread::current());
    // The harness names each thread after its test.
    let test = thread.name().context("this is not a test's thread")?;
    let programs = program.ancestors().nth(2).context("cargo has not built this test")?;
    let root = Root::create(programs)?;
    let logs = kept_logs::directory(programs).with_extension(std::process::id().to_string());

    let (output, writer) = std::io::pipe()?;
    let mut copy = isolated_copy(&root)?
        .args(["--exact", test, "--include-ignored", "--nocapture", "--quiet"])
        .env(kept_logs::VARIABLE, &logs)
        .stdin(Stdio::null())
        .stdout(writer.try_clone()?)
        .stderr(writer)
        .spawn()?;
    let mut has_passed = false;
    for line in BufReader::new(output).split(b'\n') {
        match &*String::from_utf8_lossy(&line?) {
            "" | "." | "running 1 test" => {}
            line if line.starts_with("test result: ") => has_passed = line.contains(" 1 passed;"),
            line => println!("{line}"),
        }
    }
    let status = copy.wait()?;
    ensure!(status.success() && has_passed, "{test} ended with {status}; see {}", logs.display());
    let _ = std::fs::remove_dir_all(logs);
    Ok(())
}
