//! The history: all operations of all clients in real-time order, as in Jepsen. The checkers read it, and it is saved
//! with one JSON object per line:
//!
//! `{"index":7,"time":1203394118,"process":3,"type":"ok","model":"register","f":"read","key":"r4","value":{…}}`
//!
//! | field | meaning |
//! |---|---|
//! | `index` | the line number, from 0 |
//! | `time` | nanoseconds since the run began, by a monotonic clock |
//! | `process` | a logical client with one operation at a time. After an `info` it gets a new number |
//! | `type` | `invoke`, written before the request is sent; then `ok`: it took effect; `fail`: it did not and never will; `info`: indeterminate |
//! | `model`, `f` | the workload and its function |
//! | `key` | the object |
//! | `value` | the arguments for `invoke`, the result for `ok` |
//! | `error` | the error for `fail` and `info` |

use std::{
    fs::File,
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::Path,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The error reason for a request so old that the cluster no longer remembers whether it has executed it. This attempt
/// had no effect, but an earlier one may have had. See `is_definite` for why it is recorded as `fail`.
pub(crate) const TOO_OLD: &str = "REQUEST_TOO_OLD";

/// The type of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EventKind {
    Invoke,
    Ok,
    Fail,
    Info,
}

/// One line of a history.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Event {
    pub index: u64,
    #[serde(rename = "time")]
    pub time_ns: u64,
    pub process: u64,
    #[serde(rename = "type")]
    pub kind: EventKind,
    pub model: String,
    pub f: String,
    pub key: String,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub value: Value,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// Records the history of a run.
pub(crate) struct History {
    now_ns: Box<dyn Fn() -> u64 + Send + Sync>,
    processes: AtomicU64,
    lines: Mutex<Lines>,
}

struct Lines {
    out: Box<dyn Write + Send>,
    events: Vec<Event>,
    /// The first write error. If there is one, the file is incomplete.
    write_error: Option<io::Error>,
}

impl History {
    /// Starts a history that is written to a file.
    pub(crate) fn begin(file: &Path) -> io::Result<Arc<History>> {
        let begun = Instant::now();
        let now_ns = move || u64::try_from(begun.elapsed().as_nanos()).unwrap_or(u64::MAX);
        Ok(History::with_clock(BufWriter::new(File::create(file)?), now_ns))
    }

    /// Starts a history with a custom clock.
    pub(crate) fn with_clock(
        out: impl Write + Send + 'static,
        now_ns: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> Arc<History> {
        let lines = Lines { out: Box::new(out), events: Vec::new(), write_error: None };
        Arc::new(History {
            now_ns: Box::new(now_ns),
            processes: AtomicU64::new(0),
            lines: Mutex::new(lines),
        })
    }

    /// Reads a saved history.
    pub(crate) fn read(file: &Path) -> io::Result<Vec<Event>> {
        let lines = BufReader::new(File::open(file)?).lines();
        lines.map(|line| Ok(serde_json::from_str(&line?)?)).collect()
    }

    /// Nanoseconds since the run began.
    pub(crate) fn now_ns(&self) -> u64 {
        (self.now_ns)()
    }

    /// Returns a new logical client, which Jepsen calls a process.
    pub(crate) fn process(self: &Arc<History>, model: &'static str) -> Process {
        Process { history: self.clone(), model, number: self.next_process() }
    }

    /// Returns a copy of the events so far.
    pub(crate) fn events(&self) -> Vec<Event> {
        self.lines().events.clone()
    }

    /// Flushes the file.
    ///
    /// # Errors
    /// If any line could not be written.
    pub(crate) fn flush(&self) -> io::Result<()> {
        let mut lines = self.lines();
        match lines.write_error.take() {
            Some(error) => Err(error),
            None => lines.out.flush(),
        }
    }

    fn next_process(&self) -> u64 {
        self.processes.fetch_add(1, Ordering::Relaxed)
    }

    fn lines(&self) -> MutexGuard<'_, Lines> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn record(&self, mut event: Event) {
        let mut lines = self.lines();
        // Read the time under the lock, so that lines are in time order.
        event.time_ns = self.now_ns();
        event.index = lines.events.len() as u64;
        let written = serde_json::to_writer(&mut lines.out, &event).map_err(io::Error::from);
        if let Err(error) = written.and_then(|()| lines.out.write_all(b"\n")) {
            lines.write_error.get_or_insert(error);
        }
        lines.events.push(event);
    }
}

/// A logical client with one operation at a time.
pub(crate) struct Process {
    history: Arc<History>,
    model: &'static str,
    number: u64,
}

impl Process {
    /// Records an invocation. Call it before sending the request.
    pub(crate) fn invoke(&mut self, f: &'static str, key: &str, value: Value) -> Call<'_> {
        let call = Call { process: self, f, key: key.to_owned(), completed: false };
        call.record(EventKind::Invoke, value, None);
        call
    }
}

/// An invoked operation. Dropping it without a result records it as indeterminate.
#[must_use]
pub(crate) struct Call<'a> {
    process: &'a mut Process,
    f: &'static str,
    key: String,
    completed: bool,
}

impl Call<'_> {
    /// Records that it took effect.
    pub(crate) fn ok(mut self, value: Value) {
        self.completed = true;
        self.record(EventKind::Ok, value, None);
    }

    /// Records that it did not take effect, and never will.
    pub(crate) fn fail(mut self, reason: String) {
        self.completed = true;
        self.record(EventKind::Fail, Value::Null, Some(reason));
    }

    /// Records the result of a read. Any error is a `fail`, since a read has no effect.
    pub(crate) fn record_read<A>(
        self,
        response: &Result<A, client::Error>,
        value: impl Fn(&A) -> Value,
    ) {
        match response {
            Ok(response) => self.ok(value(response)),
            Err(error) => self.fail(reason_or_message(error)),
        }
    }

    /// Records the result of a write. A definite refusal is a `fail`, and any other error is indeterminate.
    pub(crate) fn record_write<A>(
        self,
        response: &Result<A, client::Error>,
        value: impl Fn(&A) -> Value,
    ) {
        match response {
            Ok(response) => self.ok(value(response)),
            Err(error @ client::Error::Refused(_)) if is_definite(error) => {
                self.fail(reason_or_message(error))
            }
            Err(error) => self.info(reason_or_message(error)),
        }
    }

    /// Records it as indeterminate.
    pub(crate) fn info(mut self, reason: String) {
        self.record_unknown(Some(reason));
    }

    fn record_unknown(&mut self, reason: Option<String>) {
        self.completed = true;
        self.record(EventKind::Info, Value::Null, reason);
        self.process.number = self.process.history.next_process();
    }

    fn record(&self, kind: EventKind, value: Value, error: Option<String>) {
        self.process.history.record(Event {
            index: 0,
            time_ns: 0,
            process: self.process.number,
            kind,
            model: self.process.model.to_owned(),
            f: self.f.to_owned(),
            key: self.key.clone(),
            value,
            error,
        });
    }
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        if !self.completed {
            self.record_unknown(None);
        }
    }
}

/// Whether a refusal is recorded as `fail` (no effect) instead of `info` (indeterminate).
///
/// The client may have retried after a lost response. But the state machine looks up the request id first, so if an
/// earlier attempt had taken effect, the retry would have got its response instead of a refusal. An attempt
/// that is still in flight is assumed to meet the same refusal.
///
/// `TOO_OLD` is the exception: it means that this lookup is no longer possible. It is listed for the `again`
/// operations, which repeat an acknowledged request on purpose, and whose checker (`check_repeats`) must see the
/// refusal. For other writes, `fail` is right only because clients give up within 30 s, and ids are kept for 10
/// minutes.
fn is_definite(error: &client::Error) -> bool {
    matches!(
        error.reason().as_str(),
        "ETAG_MISMATCH" | "LOCK_HELD" | "FENCED" | "NOT_FOUND" | TOO_OLD
    )
}

/// Returns an error's stable reason, or else its message.
fn reason_or_message(error: &client::Error) -> String {
    let reason = error.reason();
    if reason.is_empty() { error.to_string() } else { reason }
}

/// The completion of an operation.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Completion {
    /// The time in ns and the result.
    Ok(u64, Value),
    /// The time in ns and the error.
    Fail(u64, String),
    /// Indeterminate.
    Unknown,
}

/// An invocation paired with its completion.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub f: String,
    pub key: String,
    pub arguments: Value,
    pub invoked_ns: u64,
    pub end: Completion,
}

/// Returns a workload's operations in order of invocation. Those without a completion are indeterminate.
pub(crate) fn operations(events: &[Event], model: &str) -> Vec<Operation> {
    let mut all: Vec<Operation> = Vec::new();
    let mut open = std::collections::BTreeMap::new();
    for event in events.iter().filter(|event| event.model == model) {
        let end = match event.kind {
            EventKind::Invoke => {
                open.insert(event.process, all.len());
                all.push(Operation {
                    f: event.f.clone(),
                    key: event.key.clone(),
                    arguments: event.value.clone(),
                    invoked_ns: event.time_ns,
                    end: Completion::Unknown,
                });
                continue;
            }
            EventKind::Ok => Completion::Ok(event.time_ns, event.value.clone()),
            EventKind::Fail => {
                Completion::Fail(event.time_ns, event.error.clone().unwrap_or_default())
            }
            EventKind::Info => Completion::Unknown,
        };
        if let Some(at) = open.remove(&event.process) {
            all[at].end = end;
        }
    }
    all
}
