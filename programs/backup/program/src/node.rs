//! The protocol with the node: the job, its heartbeats, progress and the result.

use std::{
    cell::Cell,
    io::{StdoutLock, Write, stdin, stdout},
    panic,
    process::exit,
    sync::{
        atomic::{AtomicU64, Ordering::Relaxed},
        mpsc,
    },
    thread,
    time::Duration,
};

use backup_job::{HEARTBEAT_TIMEOUT, Job, Message, Observation, Output, PROGRAM};

use crate::failure::{Result, permanent, transient};

/// The exit code after the node has closed the input, or has gone silent.
const ABANDONED: i32 = 3;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

static DONE_BYTES: AtomicU64 = AtomicU64::new(0);
static TOTAL_BYTES: AtomicU64 = AtomicU64::new(0);
static ACTIVITY: AtomicU64 = AtomicU64::new(0);

thread_local!(static IS_MUTED: Cell<bool> = const { Cell::new(false) });

/// Reads the job, and starts the threads that watch the heartbeats and report progress. `None` if the input has no job.
pub fn receive_job() -> Option<Result<Job>> {
    panic::set_hook(Box::new(|panic| {
        finish(Err(transient(format!("{PROGRAM} has a bug, please report it: {panic}"))))
    }));
    let (sender, lines) = mpsc::sync_channel(1);
    thread::spawn(move || {
        stdin().lines().map_while(std::io::Result::ok).try_for_each(|line| sender.send(line))
    });
    let line = lines.recv_timeout(HEARTBEAT_TIMEOUT).ok()?;
    thread::spawn(move || {
        while lines.recv_timeout(HEARTBEAT_TIMEOUT).is_ok() {}
        exit(ABANDONED)
    });
    thread::spawn(report_progress);
    // The parser's own message could quote a secret.
    Some(serde_json::from_str(&line).map_err(|error| {
        permanent(format!(
            "{PROGRAM} does not understand its job (column {}): install it and novacron from the same release",
            error.column()
        ))
    }))
}

/// Sends the result and ends the process. The output stays locked, so no other message follows.
pub fn finish(result: Result<Output>) -> ! {
    let code = i32::from(result.is_err());
    let mut output = stdout().lock();
    send(&mut output, &result.map_or_else(Message::Failed, Message::Succeeded));
    exit(code)
}

/// Adds to the bytes of the whole job.
pub fn expect_bytes(bytes: u64) {
    TOTAL_BYTES.fetch_add(bytes, Relaxed);
}

/// Adds to the bytes that are done.
pub fn advance(bytes: u64) {
    DONE_BYTES.fetch_add(bytes, Relaxed);
    note_activity();
}

/// Causes a progress message for work that has no size, such as listing files. The node kills a silent job.
pub fn note_activity() {
    ACTIVITY.fetch_add(u64::from(!IS_MUTED.get()), Relaxed);
}

/// Ignores the activity of this thread. Its periodic work would hide that the job has stalled.
pub fn mute_thread() {
    IS_MUTED.set(true);
}

pub fn observe(observation: Observation) {
    send(&mut stdout().lock(), &Message::Observed(observation));
}

fn report_progress() {
    loop {
        thread::sleep(PROGRESS_INTERVAL);
        if ACTIVITY.swap(0, Relaxed) > 0 {
            let (done_bytes, total_bytes) = (DONE_BYTES.load(Relaxed), TOTAL_BYTES.load(Relaxed));
            send(&mut stdout().lock(), &Message::Progress { done_bytes, total_bytes });
        }
    }
}

fn send(output: &mut StdoutLock<'_>, message: &Message) {
    if serde_json::to_writer(&mut *output, message).is_err() || writeln!(output).is_err() {
        exit(ABANDONED);
    }
}
