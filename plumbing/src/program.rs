//! Runs a program until it ends or its deadline passes.
//!
//! A program has ended when it has exited and its pipes are closed. At the deadline it is killed, with its process group
//! if it leads one. A process that waits for dead storage (state D) outlives the signal, so a program that has timed out
//! may still take effect.
//!
//! Standard input stays as the caller has set it, because it may carry a passphrase or a lock. Unset, it is inherited.

#[cfg(feature = "tokio")]
pub(crate) mod asynchronous;
mod pipes;
#[cfg(test)]
mod tests;

use std::{
    io::{Error, ErrorKind, Result},
    process::{Child, Command, ExitStatus, Output, Stdio},
    thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process, kill_process_group};

use pipes::Pipes;

/// The time limit of a program that copies a whole disk: 30 days, enough for 64 TiB at 26 MiB/s.
pub const COPY_TIMEOUT: Duration = Duration::from_secs(30 * 24 * 3_600);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The time that a killed program gets to release its files, before the caller continues.
const KILL_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs a program, and returns its exit status and both outputs.
///
/// # Errors
/// If it cannot be started, or with [`ErrorKind::TimedOut`] at the deadline. No exit status is an error.
pub fn run(command: &mut Command, timeout: Duration) -> Result<Output> {
    Running::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()), timeout)?.wait()
}

/// Returns a command that is killed with its children after a time, even if this process has died. Its standard input
/// is empty, and it exits with 127 if the program is missing.
///
/// Pass it to [`run`]: [`Command::output`] would wait for a process that outlives the signal.
#[must_use]
pub fn with_deadline(program: &str, timeout: Duration) -> Command {
    let mut command = Command::new("timeout");
    command.args(["--signal=KILL", &timeout.as_secs_f64().to_string(), program]);
    command.stdin(Stdio::null());
    command
}

/// A started program, for callers that choose its streams, show progress or cancel it. Dropping it kills the program.
pub struct Running {
    /// `None` once it is reaped, when another process may get its id.
    child: Option<Child>,
    pipes: Pipes,
    started: Instant,
    timeout: Duration,
}

impl Running {
    /// Starts a program from the calling thread. Only the outputs that the caller has set to pipes are collected.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn start(command: &mut Command, timeout: Duration) -> Result<Running> {
        let mut child = command.spawn()?;
        let pipes = Pipes::take(&mut child);
        Ok(Running { child: Some(child), pipes, started: Instant::now(), timeout })
    }

    /// Sets the bytes for a standard input that the caller has set to a pipe. The program need not read them.
    #[must_use]
    pub fn with_input(mut self, input: &[u8]) -> Running {
        self.pipes.input.extend(input);
        self
    }

    /// The process id; `None` after the program's end.
    #[must_use]
    pub fn id(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }

    /// Waits for the program's end.
    ///
    /// # Errors
    /// As [`Running::poll`].
    pub fn wait(&mut self) -> Result<Output> {
        loop {
            if let Some(output) = self.poll()? {
                return Ok(output);
            }
        }
    }

    /// Waits for about 50 ms at most. Returns `None` if the program has not ended.
    ///
    /// # Errors
    /// With [`ErrorKind::TimedOut`] after the deadline, or if the output was returned before.
    pub fn poll(&mut self) -> Result<Option<Output>> {
        let child = self.child.as_mut().ok_or_else(|| Error::other("it has ended already"))?;

        // The child is reaped last, so that its id names its group for as long as a member holds a pipe.
        if self.pipes.transfer(POLL_INTERVAL)?
            && let Some(status) = reap(child, POLL_INTERVAL)?
        {
            self.child = None;
            return Ok(Some(self.pipes.take_output(status)));
        }

        if self.started.elapsed() >= self.timeout {
            kill(child.id());
            return Err(timed_out(self.timeout));
        }
        Ok(None)
    }

    /// Kills the program unless it has ended, and waits for its end without a limit. This is for a caller that must keep
    /// others away from a disk while the program can still write to it.
    pub fn kill_and_wait(mut self) {
        let Some(mut child) = self.child.take() else { return };
        kill(child.id());

        while matches!(self.pipes.transfer(POLL_INTERVAL), Ok(false)) {}
        let _ = child.wait();
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let Some(mut child) = self.child.take() else { return };
        kill(child.id());

        if matches!(reap(&mut child, KILL_TIMEOUT), Ok(None)) {
            let _ = thread::Builder::new().name("reaper".to_owned()).spawn(move || child.wait());
        }
    }
}

/// Returns the exit status, if the child exits in time.
fn reap(child: &mut Child, timeout: Duration) -> Result<Option<ExitStatus>> {
    const PAUSE_MIN: Duration = Duration::from_micros(100);
    let started = Instant::now();

    loop {
        let status = child.try_wait()?;
        let waited = started.elapsed();
        if status.is_some() || waited >= timeout {
            return Ok(status);
        }
        // The pauses double: most programs exit just after their pipes have closed.
        thread::sleep(waited.max(PAUSE_MIN).min(timeout - waited));
    }
}

/// Kills a child that is not reaped yet, and its process group if it leads one.
fn kill(id: u32) {
    if let Some(pid) = id.try_into().ok().and_then(Pid::from_raw) {
        // The child comes first, or it could form its group between the two signals.
        let _ = kill_process(pid, Signal::KILL);
        let _ = kill_process_group(pid, Signal::KILL);
    }
}

fn timed_out(timeout: Duration) -> Error {
    Error::new(ErrorKind::TimedOut, format!("it did not finish within {timeout:?}"))
}
