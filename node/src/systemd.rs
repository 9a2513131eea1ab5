//! Runs `systemctl` and the other tools that control this machine's services.

use std::{path::Path, process::Stdio, time::Duration};

use anyhow::{Context, Result, ensure};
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
    command.args(arguments).env("PATH", path).stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(timeout, command.output())
        .await
        .with_context(|| format!("`{command_line}` did not finish within {timeout:?}"))?
        .with_context(|| format!("cannot run `{command_line}`"))?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "`{command_line}` failed: {}", stderr.trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
