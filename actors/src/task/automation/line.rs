//! Keeps this node's end of the line to rented hosts as the state describes it.

use std::{
    io::ErrorKind,
    path::Path,
    time::{Duration, Instant},
};

use domain::{node::Node, rented_host};
use plumbing::{Durability, Replacement};

use crate::{
    context::NodeContext,
    jitter::with_jitter,
    periodic::PeriodicTask,
    program,
    rented_host::{HostSecrets, LINE_FILE},
};

/// The time until the device is checked again, or a failed update is repeated.
const CHECK_AFTER: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(30);
const ACTIVITY: &str =
    "update the line to rented hosts, which needs root, iproute2 and wireguard-tools";

#[derive(Default)]
pub(crate) struct Line {
    last: Option<Attempt>,
}

/// The last update or check of the line.
struct Attempt {
    /// `None`: the node needs no line.
    line: Option<rented_host::Line>,
    has_succeeded: bool,
    repeat_at: Instant,
}

impl PeriodicTask for Line {
    const NAME: &str = "line";
    const EVERY: Duration = Duration::from_secs(1);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        // A node that has just joined has no state yet, and needs the line that it has to get one.
        let view = context.store.view();
        let Some(node) = view.state.nodes.get(&context.store.node()) else { return };

        let line = view.state.line_of(node);
        let file = context.directory.join(LINE_FILE);
        if let Some(last) = self.last.as_mut().filter(|last| last.line == line) {
            if Instant::now() < last.repeat_at {
                return;
            }
            if last.has_succeeded && (line.is_none() || call(&file, "check", node).await.is_ok()) {
                last.repeat_at = Instant::now() + with_jitter(CHECK_AFTER);
                return;
            }
        }

        let result = match &line {
            Some(line) => match HostSecrets::open(&view.state, &*context.secrets) {
                Ok(secrets) => bring_up(&file, secrets.line_script(line), node).await,
                Err(reason) => Err(reason),
            },
            None => take_down(&file, node).await,
        };
        let repeat_at = Instant::now() + with_jitter(CHECK_AFTER);
        self.last = Some(Attempt { line, has_succeeded: result.is_ok(), repeat_at });
        context.problems.task(Self::NAME, ACTIVITY).report(result);
    }
}

async fn call(file: &Path, verb: &str, node: &Node) -> Result<(), String> {
    let arguments = [file.display().to_string(), verb.to_owned()];
    program::run(Path::new("/bin/sh"), &arguments, ("NOVACRON_NODE", &node.name), b"", TIMEOUT)
        .await
}

/// A rented host runs the file when it boots, before its node starts.
async fn bring_up(file: &Path, script: String, node: &Node) -> Result<(), String> {
    let replacement = Replacement::new(file, Durability::Full).mode(0o700);
    let written = tokio::task::spawn_blocking(move || replacement.write(script.as_bytes())).await;
    let written = written.unwrap_or_else(|panic| Err(panic.into()));
    written.map_err(|error| format!("cannot write {}: {error}", file.display()))?;

    call(file, "up", node).await
}

async fn take_down(file: &Path, node: &Node) -> Result<(), String> {
    if tokio::fs::metadata(file).await.is_err_and(|error| error.kind() == ErrorKind::NotFound) {
        return Ok(());
    }

    call(file, "down", node).await?;
    let removed = tokio::fs::remove_file(file).await;
    removed.map_err(|error| format!("cannot remove {}: {error}", file.display()))
}
