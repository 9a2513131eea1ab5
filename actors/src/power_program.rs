//! Runs the programs that switch a host's power, and reports the results.

use std::{path::Path, time::Duration};

use domain::{
    envelope::Command,
    host::{HostCommand, PowerCommand},
    id::HostId,
    name::Name,
};
use raft_store::Store;

/// Runs a program for `host` until it exits or times out.
pub(crate) async fn run(
    host: &Name,
    program: &Path,
    arguments: &[String],
    timeout: Duration,
) -> Result<(), String> {
    crate::program::run(program, arguments, ("NOVACRON_HOST", host), b"", timeout).await
}

/// Proposes a command about a host's power. Returns whether it is known to be committed.
pub(crate) async fn propose(store: &Store, host: HostId, command: PowerCommand) -> bool {
    let result = store.propose_as_node(Command::Host(HostCommand::Power(host, command))).await;
    result
        .inspect_err(|error| tracing::debug!(%host, %error, "cannot record a host's power state"))
        .is_ok()
}
