//! Runs the programs that `cluster.toml` names.

use std::{path::Path, process::Stdio, time::Duration};

use domain::name::Name;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::AsyncWriteExt;

/// Bytes of a failed program's stderr that are kept.
const STDERR_BYTES_MAX: usize = 500;

/// Kills a program with its children when it is dropped.
struct ProcessGroup(Option<Pid>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // This fails if the process has exited already.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// Runs a program with one more environment variable and this standard input, until it exits or times out.
pub(crate) async fn run(
    program: &Path,
    arguments: &[String],
    (variable, value): (&str, &Name),
    input: &[u8],
    timeout: Duration,
) -> Result<(), String> {
    let mut child = tokio::process::Command::new(program)
        .args(arguments)
        .env(variable, value.as_str())
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .process_group(0)
        .kill_on_drop(true)
        .spawn()
        .map_err(|error| format!("cannot start {}: {error}", program.display()))?;
    let mut group = ProcessGroup(child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)));
    let stdin = child.stdin.take();
    // A program need not read its input.
    let write = async { stdin?.write_all(input).await.ok() };
    let ended = async { tokio::join!(write, child.wait_with_output()).1 };
    let ended = tokio::time::timeout(timeout, ended).await;
    let output = ended
        .map_err(|_| format!("it did not finish within {timeout:?}"))?
        .map_err(|error| error.to_string())?;
    group.0.take();
    if output.status.success() {
        return Ok(());
    }
    let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    Err(format!("{}: {}", output.status, domain::limit::truncate_to(&stderr, STDERR_BYTES_MAX)))
}
