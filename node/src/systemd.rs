//! Runs `systemctl` and the other tools that control this machine's services.

use std::{path::Path, process::Stdio, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use tokio::process::Command;

/// Whether systemd runs on this machine.
#[must_use]
pub fn is_running() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Whether systemd runs on this machine and the unit is active.
pub async fn is_active(unit: &str) -> bool {
    is_running() && systemctl(&["is-active", unit]).await.is_ok()
}

/// Runs `systemctl`.
///
/// # Errors
/// If it fails or times out.
pub async fn systemctl(arguments: &[&str]) -> Result<()> {
    // systemd itself gives a service 90 s to start, unless its unit says otherwise.
    const TIMEOUT: Duration = Duration::from_secs(100);
    run("systemctl", &[&["--no-ask-password"], arguments].concat(), TIMEOUT).await
}

/// Whether `systemctl` reports that the machine is shutting down or rebooting. False without systemd.
pub async fn is_shutting_down(mut systemctl: Command) -> bool {
    // The timeout is long because systemd is slow during a shutdown, and without its response the node would not shut
    // its guests down. It must stay below the unit's stop timeout of 120 s.
    const TIMEOUT: Duration = Duration::from_secs(20);
    systemctl.arg("is-system-running").stdin(Stdio::null());
    let ended = plumbing::run_async(&mut systemctl, TIMEOUT).await;
    ended.is_ok_and(|output| output.stdout.trim_ascii() == b"stopping")
}

/// Whether this process runs in the packaged unit.
pub(crate) fn is_in_unit() -> bool {
    std::fs::read_to_string("/proc/self/cgroup")
        .is_ok_and(|groups| groups.contains("/novacron.service"))
}

/// Runs a program. The error has its command line and its standard error.
pub(crate) async fn run(program: &str, arguments: &[&str], timeout: Duration) -> Result<()> {
    output(program, arguments, timeout).await.map(drop)
}

/// Runs a program like [`run`], and returns its standard output.
pub(crate) async fn output(program: &str, arguments: &[&str], timeout: Duration) -> Result<String> {
    let command_line = format!("{program} {}", arguments.join(" "));
    let mut command = Command::new(program);
    // After `su`, root's PATH lacks the directories of `nft` and `iptables`.
    let mut path = std::env::var_os("PATH").unwrap_or_else(|| "/usr/bin:/bin".into());
    path.push(":/usr/sbin:/sbin");
    command.args(arguments).env("PATH", path).stdin(Stdio::null());

    let output = match plumbing::run_async(&mut command, timeout).await {
        Err(error) if error.kind() == std::io::ErrorKind::TimedOut => {
            bail!("`{command_line}` did not finish within {timeout:?}")
        }
        ended => ended.with_context(|| format!("cannot run `{command_line}`"))?,
    };

    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "`{command_line}` failed: {}", stderr.trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn machine_shutdown_is_detected_through_systemctl() {
        for (state, expected) in [("stopping", true), ("running", false), ("degraded", false)] {
            let mut systemctl = Command::new("sh");
            let script = format!("test $0 = is-system-running && echo {state}; exit 1");
            systemctl.args(["-c", &script]);
            assert_eq!(is_shutting_down(systemctl).await, expected, "{state}");
        }
        assert!(!is_shutting_down(Command::new("/nobody/has/this")).await);
    }
}
