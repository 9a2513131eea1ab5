//! Waits for operations and transfers, and shows their progress.

use std::{collections::BTreeMap, time::Duration};

use anyhow::Result;
use client::{Error, v1};
use indicatif::{ProgressBar, ProgressStyle};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use serde_json::Value;

use crate::{Session, command::compute::vm::Target, exit::Exit, output::plain};

/// The progress bar of a transfer.
pub(crate) struct TransferBar(ProgressBar);

impl TransferBar {
    /// Shows the bar. `bytes` is the total, if it is known.
    pub(crate) fn start(what: &str, bytes: Option<u64>) -> TransferBar {
        const KNOWN: &str = "{msg} {bar:30} {bytes} of {total_bytes}, {bytes_per_sec}, {eta}";
        const UNKNOWN: &str = "{msg} {bytes}, {bytes_per_sec}";
        let bar = bytes.map_or_else(ProgressBar::no_length, ProgressBar::new);
        let template = if bytes.is_some() { KNOWN } else { UNKNOWN };
        if let Ok(style) = ProgressStyle::with_template(template) {
            bar.set_style(style);
        }
        bar.set_message(what.to_owned());
        TransferBar(bar)
    }

    pub(crate) fn advance(&self, bytes: u64) {
        self.0.inc(bytes);
    }

    /// The bytes that have been transferred.
    pub(crate) fn bytes(&self) -> u64 {
        self.0.position()
    }
}

impl Drop for TransferBar {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// Shows that a step of unknown length is running, until it is dropped.
pub(crate) struct Spinner(ProgressBar);

impl Spinner {
    pub(crate) fn start(what: &str) -> Spinner {
        let spinner = ProgressBar::new_spinner().with_message(what.to_owned());
        spinner.enable_steady_tick(Duration::from_millis(100));
        Spinner(spinner)
    }
}

impl Drop for Spinner {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// This command's unfinished operations: a message for each, by id.
#[derive(Default)]
pub(crate) struct PendingOperations(Mutex<BTreeMap<String, String>>);

impl PendingOperations {
    fn lines(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.0.lock()
    }

    /// Records an operation that would outlive this command. `line` describes it, and how to follow or cancel it.
    pub(crate) fn add(&self, operation: &str, line: String) {
        if !operation.is_empty() {
            self.lines().insert(operation.to_owned(), line);
        }
    }

    pub(crate) fn remove(&self, operation: &str) {
        self.lines().remove(operation);
    }

    /// Lists the operations that continue after the command has ended early; empty if there are none.
    pub(crate) fn summary(&self) -> String {
        /// The most operations to list.
        const LINES_MAX: usize = 10;
        let lines = self.lines();
        let mut summary: Vec<String> = lines.values().take(LINES_MAX).cloned().collect();
        if let Some(more) = lines.len().checked_sub(LINES_MAX).filter(|more| *more > 0) {
            summary.push(format!("and {more} more: `novacron operation list`"));
        }
        summary.join("\n")
    }
}

/// The message of a success, in two parts, from which those of a wait and a failure are made too.
#[derive(Clone, Copy)]
pub(crate) struct Done<'a> {
    /// Such as `VM web`.
    pub(crate) object: &'a str,
    /// Such as `created` or `rolled back`.
    pub(crate) verb: &'a str,
}

impl Done<'_> {
    /// Takes a message whose verb is its last word.
    fn from_text(what: &str) -> Done<'_> {
        let (object, verb) = what.rsplit_once(' ').unwrap_or((what, ""));
        Done { object, verb }
    }

    fn text(self) -> String {
        format!("{} {}", self.object, self.verb).trim_end().to_owned()
    }

    fn still_running(self, status_text: &str, operation: &str) -> String {
        let Done { object, verb } = self;
        format!(
            "{object} is not {} yet: {status_text}\nThe operation continues: `novacron operation wait {operation}` follows \
             it, `novacron operation cancel {operation}` cancels it",
            if verb.is_empty() { "done" } else { verb }
        )
    }
}

/// Returns the message for an operation that continues after the command has ended.
pub(crate) fn still_running_text(what: &str, status_text: &str, operation: &str) -> String {
    Done::from_text(what).still_running(status_text, operation)
}

/// Returns the message for an operation that was rolled back or is stuck.
fn failure_text(Done { object, verb }: Done<'_>, ended: &v1::Operation) -> String {
    let done = if verb.is_empty() { "done" } else { verb };
    let status_text = match ended.message.as_str() {
        "" => ended.status.replace('_', " "),
        message => plain(message),
    };
    let text = format!("{object} was not {done}: {status_text}");
    if ended.status != "stuck" {
        return text;
    }
    let id = &ended.id;
    // A restore cannot be retried, only requested again.
    if ended.kind == "restore" {
        return format!(
            "{text}\nThe other VMs were not held up. `novacron operation list` shows why each migration failed; repeat \
             this command when that is resolved"
        );
    }
    // A deletion cannot be abandoned.
    if ended.kind == "delete" {
        return format!(
            "{text}\nThe operation is stuck: `novacron operation retry {id}` retries it"
        );
    }
    format!(
        "{text}\nThe operation is stuck: `novacron operation retry {id}` retries it, `novacron operation abandon {id}` \
         gives it up"
    )
}

impl Session {
    /// Waits for the outcome's operation and prints the result. With `--async`, prints the operation instead. `what` is
    /// the success message, with its verb last: `volume data created`.
    pub(crate) async fn finish(&self, what: &str, outcome: Option<v1::Outcome>) -> Result<()> {
        let outcome = outcome.unwrap_or_default();
        let result = serde_json::to_value(&outcome)?;
        self.finish_with(Done::from_text(what), &outcome, result).await
    }

    /// Like `finish`, for a verb of several words.
    pub(crate) async fn finish_as(&self, what: Done<'_>, outcome: &v1::Outcome) -> Result<()> {
        self.finish_with(what, outcome, serde_json::to_value(outcome)?).await
    }

    /// Like `finish`, but structured output also has the VM's name, since a command may change several.
    pub(crate) async fn finish_vm(
        &self,
        name: &str,
        done: &str,
        outcome: &v1::Outcome,
    ) -> Result<()> {
        let mut result = serde_json::to_value(outcome)?;
        result["name"] = name.into();
        self.finish_with(Done { object: &format!("VM {name}"), verb: done }, outcome, result).await
    }

    /// Like `finish_vm`, for one of the VMs that a command has selected.
    pub(crate) async fn finish_target(
        &self,
        vm: &Target,
        what: &str,
        outcome: &v1::Outcome,
    ) -> Result<()> {
        let mut result = serde_json::to_value(outcome)?;
        result["name"] = vm.name.clone().into();
        result["project"] = vm.project.clone().into();
        self.finish_with(Done::from_text(what), outcome, result).await
    }

    async fn finish_with(
        &self,
        what: Done<'_>,
        outcome: &v1::Outcome,
        result: Value,
    ) -> Result<()> {
        self.client.record_revision(outcome.revision);
        self.warn_of(outcome);

        let Some(differences) = Box::pin(self.differences()).await else {
            return self.await_outcome(what, outcome, result).await;
        };
        if differences.lines.is_empty() && outcome.operation.is_empty() {
            return self.report(&format!("{} unchanged", differences.object), result);
        }

        // The object has changed even if its operation fails.
        let ended = self.await_outcome(what, outcome, result).await;
        differences.print();
        ended
    }

    async fn await_outcome(
        &self,
        what: Done<'_>,
        outcome: &v1::Outcome,
        mut result: Value,
    ) -> Result<()> {
        if self.no_wait && !outcome.operation.is_empty() {
            return self.print_accepted(&outcome.operation, result);
        }
        result["status"] = "done".into();
        if outcome.operation.is_empty() {
            return self.report(&what.text(), result);
        }
        let (text, ended) = self.watch(what, &outcome.operation).await?;
        // Report the name even if the user gave an id.
        if !ended.vm.is_empty() {
            result["name"] = ended.vm.into();
        }
        if !ended.message.is_empty() {
            result["message"] = ended.message.into();
        }
        self.report(&text, result)
    }

    /// Prints the operation for `--async`.
    pub(crate) fn print_accepted(&self, operation: &str, result: impl Serialize) -> Result<()> {
        if self.output.is_structured() {
            return self.report("", result);
        }
        println!("{operation}");
        Ok(())
    }

    /// Waits for an operation and prints its result.
    pub(crate) async fn await_operation(&self, what: &str, operation: &str) -> Result<()> {
        let (text, ended) = self.watch_operation(what, operation).await?;
        self.report(&text, ended)
    }

    /// Waits for an operation. Returns the message to print and the finished operation.
    pub(crate) async fn watch_operation(
        &self,
        what: &str,
        operation: &str,
    ) -> Result<(String, v1::Operation)> {
        self.watch(Done::from_text(what), operation).await
    }

    async fn watch(&self, what: Done<'_>, operation: &str) -> Result<(String, v1::Operation)> {
        /// Extra time after the timeout, for the last response.
        const GRACE: Duration = Duration::from_secs(2);
        /// The beginnings of messages about storage that may need an admin.
        const STORAGE_WAITS: [&str; 3] = ["store ", "pool ", "its disks cannot "];
        let started = std::time::Instant::now();
        let bar = ProgressBar::new_spinner();
        bar.enable_steady_tick(Duration::from_millis(100));
        let mut last = v1::Operation::default();
        self.pending.add(operation, what.still_running("accepted", operation));
        let (object, others) = (what.object, self.pending.lines().len().saturating_sub(1));
        let others = if others == 0 { String::new() } else { format!(" ({others} more to go)") };
        // Without a terminal there is no spinner that shows why the command waits.
        let mut must_explain = bar.is_hidden() && !self.output.is_structured();
        let ended = self.client.wait(operation, self.timeout, |current| {
            bar.set_message(format!("{object}: {}{others}", progress_text(current)));
            let is_delayed = current.status == "running"
                && (STORAGE_WAITS.iter().any(|start| current.message.starts_with(start))
                    || waits_on_host(current));
            if (waits_for_host(current) || is_delayed) && std::mem::take(&mut must_explain) {
                eprintln!("{object} waits: {}", plain(&current.message));
            }
            last = current.clone();
            last.message = plain(&last.message);
            self.pending.add(operation, what.still_running(status_text(&last), operation));
        });
        // A call to unreachable nodes would outlast the timeout.
        let ended = tokio::time::timeout(self.timeout.saturating_add(GRACE), ended)
            .await
            .unwrap_or_else(|_| Err(Error::Timeout(operation.to_owned())));
        bar.finish_and_clear();
        self.pending.remove(operation);
        let ended = match ended {
            Err(Error::Timeout(operation)) => {
                return Err(timeout_error(what, &operation, &last).into());
            }
            Err(error @ Error::Unreachable(_)) => {
                if !self.output.is_structured() {
                    eprintln!("{}", what.still_running(status_text(&last), operation));
                }
                return Err(error.into());
            }
            ended => ended?,
        };
        match ended.status.as_str() {
            "done" => {
                let note = match ended.message.as_str() {
                    "" => String::new(),
                    message => format!(" ({})", plain(message)),
                };
                let text =
                    format!("{} in {:.1} s{note}", what.text(), started.elapsed().as_secs_f64());
                Ok((text, ended))
            }
            _ => Err(Exit::Stuck(failure_text(what, &ended)).into()),
        }
    }
}

/// Describes an operation's progress in one line.
fn progress_text(current: &v1::Operation) -> String {
    let mut text = current.status.clone();
    if !current.step.is_empty() && current.status == "running" {
        text = current.step.clone();
    }
    let mib = |bytes: u64| bytes >> 20;
    let progress = current.progress.filter(|_| current.step == "copy");
    if matches!(current.kind.as_str(), "backup" | "restore_backup" | "store_job" | "remote_migrate")
    {
        if let Some(progress) = progress.filter(|progress| progress.total_bytes > 0) {
            let total = progress.total_bytes;
            let done = total.saturating_sub(progress.remaining_bytes);
            let percent = done.saturating_mul(100) / total;
            text = format!("{percent} %, {} of {} MiB", mib(done), mib(total));
        } else if text == "copy" {
            text.clone_from(&current.status);
        }
    } else if let Some(progress) = progress {
        text = format!(
            "{text}, {} of {} MiB left, round {}, {} MiB/s written",
            mib(progress.remaining_bytes),
            mib(progress.total_bytes),
            progress.rounds,
            mib(progress.dirty_bytes_per_second)
        );
        if (1..progress.expected_downtime_ms).contains(&progress.allowed_downtime_ms) {
            text.push_str(&format!(
                ", would be paused for {} ms, {} ms allowed",
                progress.expected_downtime_ms, progress.allowed_downtime_ms
            ));
        }
    }
    if current.message.is_empty() { text } else { format!("{text}: {}", plain(&current.message)) }
}

/// Returns the operation's message, or else its status.
fn status_text(last: &v1::Operation) -> &str {
    match (last.message.as_str(), last.status.as_str()) {
        ("", "") => "accepted",
        ("", status) => status,
        (message, _) => message,
    }
}

/// Whether an operation waits for a host that can take its VM. Its message says why none can.
fn waits_for_host(operation: &v1::Operation) -> bool {
    operation.status == "queued" && !operation.ready && !operation.message.is_empty()
}

/// Whether an operation is at a step that only has a message if it is delayed, as by an image or by disks.
fn waits_on_host(operation: &v1::Operation) -> bool {
    matches!(operation.step.as_str(), "prepare" | "reconfigure")
        && operation.failures == 0
        && !operation.message.is_empty()
}

/// Returns the error for an expired timeout. An operation that waits for a host counts as stuck.
fn timeout_error(what: Done<'_>, operation: &str, last: &v1::Operation) -> Exit {
    let text = what.still_running(status_text(last), operation);
    if waits_for_host(last) { Exit::Stuck(text) } else { Exit::Timeout(text) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verb_of_several_words_stays_whole() {
        let text = Done { object: "VM web", verb: "rolled back" }.still_running("queued", "7");
        assert!(text.starts_with("VM web is not rolled back yet: queued"), "{text}");
    }

    #[test]
    fn failed_operations_are_explained() {
        let check = |status: &str, message: &str, expected: &str| {
            let [id, status, message] = ["7", status, message].map(str::to_owned);
            let ended = v1::Operation { id, status, message, ..Default::default() };
            assert_eq!(failure_text(Done::from_text("VM web created"), &ended), expected);
        };
        check("rolled_back", "cancelled", "VM web was not created: cancelled");
        check("rolled_back", "", "VM web was not created: rolled back");
        check(
            "stuck",
            "no disk",
            "VM web was not created: no disk\nThe operation is stuck: `novacron operation retry 7` retries it, \
             `novacron operation abandon 7` gives it up",
        );
        let (kind, status) = ("delete".to_owned(), "stuck".to_owned());
        let text = failure_text(
            Done::from_text("VM web deleted"),
            &v1::Operation { kind, status, ..Default::default() },
        );
        assert!(text.contains("retry") && !text.contains("abandon"), "{text}");
    }

    #[test]
    fn backups_show_how_much_is_done() {
        // The kind, the step, the total and the remaining MiB, and the text.
        for (kind, step, total, remaining, expected) in [
            ("backup", "copy", 400_u64, 300_u64, "25 %, 100 of 400 MiB"),
            ("restore_backup", "prepare", 0, 0, "prepare"),
            ("store_job", "copy", 0, 0, "running"),
            ("migrate", "copy", 400, 300, "copy, 300 of 400 MiB left, round 0, 0 MiB/s written"),
        ] {
            let (total_bytes, remaining_bytes) = (total << 20, remaining << 20);
            let progress =
                Some(v1::CopyProgress { total_bytes, remaining_bytes, ..Default::default() });
            let [kind, step, status] = [kind, step, "running"].map(str::to_owned);
            let current = v1::Operation { kind, step, status, progress, ..Default::default() };
            assert_eq!(progress_text(&current), expected);
        }
    }

    #[test]
    fn at_most_ten_pending_operations_are_listed() {
        let check = |operations: usize, expected: usize| {
            let pending = PendingOperations::default();
            for number in 0..operations {
                let id = format!("id-{number:02}");
                pending.add(&id, format!("VM {number}: `novacron operation cancel {id}`"));
            }
            pending.add("", "nothing goes on without an operation".to_owned());
            pending.add("ended", "this has ended".to_owned());
            pending.remove("ended");
            let summary = pending.summary();
            assert_eq!(summary.lines().count(), expected, "{summary}");
            assert_eq!(summary.contains("more: `novacron operation list`"), operations > 10);
        };
        check(0, 0);
        check(1, 1);
        check(10, 10);
        check(11, 11);
        check(500, 11);
    }
}
