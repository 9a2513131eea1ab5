//! Runs a program from a task of tokio. Dropping the future kills the program, and tokio reaps it later.

use std::{
    io::Result,
    process::{Output, Stdio},
    time::Duration,
};

use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt},
    process::{Child, Command},
};

use super::{kill, timed_out};

struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        if let Some(id) = self.0.id() {
            kill(id);
        }
    }
}

/// Runs a program like [`run`](crate::run), without blocking the thread.
///
/// # Errors
/// As [`run`](crate::run).
pub async fn run_async(command: &mut Command, timeout: Duration) -> Result<Output> {
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    wait_async(child, &[], timeout).await
}

/// Waits for a program whose streams the caller has chosen. It gets `input` if its standard input is a pipe.
///
/// # Errors
/// With [`std::io::ErrorKind::TimedOut`] at the deadline.
pub async fn wait_async(child: Child, input: &[u8], timeout: Duration) -> Result<Output> {
    let mut child = KillOnDrop(child);
    let ended = tokio::time::timeout(timeout, collect(&mut child.0, input)).await;
    ended.map_err(|_| timed_out(timeout))?
}

async fn collect(child: &mut Child, input: &[u8]) -> Result<Output> {
    let stdin = child.stdin.take();
    // A program need not read its input.
    let write = async { stdin?.write_all(input).await.ok() };
    let (_, stdout, stderr) =
        tokio::join!(write, read(child.stdout.take()), read(child.stderr.take()));

    // The child is reaped last, so that its group can be killed until then.
    Ok(Output { status: child.wait().await?, stdout: stdout?, stderr: stderr? })
}

async fn read(pipe: Option<impl AsyncRead + Unpin>) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(mut pipe) = pipe {
        pipe.read_to_end(&mut bytes).await?;
    }
    Ok(bytes)
}
