//! Writes, trims and completes the node's audit trail, and reports its head.

use std::{sync::Arc, time::Duration};

use anyhow::Result;
use domain::{
    Feature,
    audit::{AuditCommand, Mark, Record},
    envelope::Command,
};
use raft_store::audit::Trail;

use super::{LastFailure, Upkeep, next_second};
use crate::clock::wall_ms;

async fn with_trail<T: Send + 'static>(
    node: &Upkeep,
    work: impl FnOnce(&Trail) -> std::io::Result<T> + Send + 'static,
) -> Result<T> {
    let trail = node.store.trail().clone();
    Ok(tokio::task::spawn_blocking(move || work(&trail)).await??)
}

pub(super) async fn run(node: Arc<Upkeep>) {
    let [mut writing, mut reporting]: [LastFailure; 2] = Default::default();
    let mut is_checked = false;
    for second in 1.. {
        next_second().await;
        if node.store.view().state.has(Feature::Audit) {
            writing.report("write the audit trail", write(&node, second).await);
            reporting.report("report the audit trail's head", report(&node, &mut is_checked).await);
        }
    }
}

async fn write(node: &Upkeep, second: u64) -> Result<()> {
    if second.is_multiple_of(60) {
        // First, since it frees space.
        with_trail(node, |trail| trail.trim(wall_ms())).await?;
        node.recorder.record_repeats().await?;
    }
    if node.store.trail().has_pending() {
        with_trail(node, Trail::flush).await?;
    }
    Ok(())
}

/// Reports the head of the chain of accesses. The files are checked first: they may have changed while the node was down.
async fn report(node: &Upkeep, is_checked: &mut bool) -> Result<()> {
    let mark = Mark::Access(node.store.node());
    if !*is_checked {
        // A cluster without a quorum is no failure of this task.
        let Ok(view) = node.present().await else { return Ok(()) };
        let (reported, at) = (view.state.audit_mark(&mark), Record::time(wall_ms()));
        let detail = format!("record {} was changed or removed", reported.number);
        let notice = Record { at, detail, result: "DAMAGED".to_owned(), ..Record::default() };
        if !with_trail(node, move |trail| trail.check_accesses(reported, notice)).await? {
            tracing::error!(
                "this node's audit trail was changed or has lost records; run `novacron audit verify`"
            );
        }
        *is_checked = true;
    }
    let head = node.store.trail().access_head();
    if head.number > node.store.view().state.audit_mark(&mark).number {
        node.store.propose_as_node(Command::Audit(AuditCommand::Advance(mark, head))).await?;
    }
    Ok(())
}

/// Fetches the records of the entries that this node has skipped.
pub(super) async fn fill_gaps(node: Arc<Upkeep>) {
    const DELAY_MIN: Duration = Duration::from_millis(100);
    const DELAY_MAX: Duration = Duration::from_secs(60);
    let (mut failure, mut delay) = (LastFailure::default(), Duration::from_secs(1));
    loop {
        tokio::time::sleep(delay).await;
        let filled = node.store.fill_audit_gap().await.map_err(anyhow::Error::msg);
        delay = if matches!(filled, Ok(true)) { DELAY_MIN } else { (delay * 2).min(DELAY_MAX) };
        failure.report("complete the audit trail", filled.map(drop));
    }
}
