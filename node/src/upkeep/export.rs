//! Sends the audit trail to a receiver, at least once. Its position in each chain is in the state.

mod syslog;

use std::{collections::BTreeMap, time::Duration};

use actors::AlertReceiver;
use anyhow::{Result, anyhow};
use domain::{
    audit::{AuditCommand, Chain, Head, Mark, Record},
    envelope::Command,
};
use raft_store::Store;

use super::{failure, next_second};

/// The most records in one request.
const BATCH_MAX: usize = 1_000;
const SYSLOG_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(60);

pub(super) async fn run(store: Store, receiver: AlertReceiver) {
    let (mut delay, mut sent) = (Duration::ZERO, BTreeMap::new());
    let task = format!("send the audit trail to {}", receiver.name);
    loop {
        next_second().await;
        let mut result = Ok(());
        for chain in chains_to_send(&store) {
            result =
                result.and(export(&store, &receiver, chain, sent.entry(chain).or_default()).await);
        }
        delay = if result.is_ok() {
            Duration::ZERO
        } else {
            (delay * 2 + Duration::from_secs(1)).min(RETRY_DELAY_MAX)
        };
        failure::report(&task, result);
        tokio::time::sleep(delay.mul_f32(fastrand::f32())).await;
    }
}

/// A node sends its own accesses, and its copies of removed nodes' accesses. The leader sends the changes.
fn chains_to_send(store: &Store) -> Vec<Chain> {
    let view = store.view();
    let is_leader = store.status().is_leader;
    let copied = store.copied_audit_chains().into_iter().map(|(chain, _)| chain);
    let due =
        copied.filter(|chain| chain.node().map_or(is_leader, |node| view.state.is_removed(node)));
    due.chain([view.state.access_chain(store.node())]).collect()
}

/// Sends a chain's new records. `sent` is the last one that this process has sent.
async fn export(
    store: &Store,
    receiver: &AlertReceiver,
    chain: Chain,
    sent: &mut u64,
) -> Result<()> {
    let mark = Mark::Exported(receiver.name.clone(), chain);
    let view = store.view();
    let head = if chain == view.state.changes_chain() {
        view.state.audit_head
    } else {
        store.trail().head(chain)
    };
    *sent = view.state.audit_mark(&mark).number.max(*sent);
    let name = view.state.nodes.get(&store.node()).map(|node| node.name.clone());
    let hostname = name.as_ref().map_or("-", |name| name.as_str());
    drop(view);

    while *sent < head.number {
        let lines =
            store.read_audit(store.node(), chain, *sent).await.map_err(anyhow::Error::msg)?;
        let lines = &lines[..lines.len().min(BATCH_MAX)];
        let last =
            lines.iter().rev().find_map(|line| Some(Head::of(Record::parse(line)?.number, line)));
        let Some(last) = last.filter(|last| last.number > *sent) else { return Ok(()) };
        let delivered = deliver(receiver, hostname, lines).await;
        receiver.set_failure(delivered.as_ref().err().map(|error| format!("{error:#}")));
        delivered?;
        *sent = last.number;
        store.propose_as_node(Command::Audit(AuditCommand::Advance(mark.clone(), last))).await?;
    }
    Ok(())
}

async fn deliver(receiver: &AlertReceiver, hostname: &str, lines: &[String]) -> Result<()> {
    if !receiver.url.starts_with("syslog+tls://") {
        return receiver.post_lines(lines).await.map_err(anyhow::Error::msg);
    }
    let sent = tokio::time::timeout(SYSLOG_TIMEOUT, syslog::send(receiver, hostname, lines)).await;
    sent.map_err(|_| anyhow!("the server did not finish within {SYSLOG_TIMEOUT:?}"))?
}
