//! Writes, trims and completes the node's audit trail, and reports its head.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use anyhow::Result;
use domain::{
    audit::{AuditCommand, Chain, Head, Mark, Record},
    envelope::Command,
};
use raft_store::audit::Trail;

use super::{Upkeep, failure, next_second};
use crate::clock::wall_ms;

async fn with_trail<T: Send + 'static>(
    node: &Upkeep,
    work: impl FnOnce(&Trail) -> std::io::Result<T> + Send + 'static,
) -> Result<T> {
    let trail = node.store.trail().clone();
    Ok(tokio::task::spawn_blocking(move || work(&trail)).await??)
}

pub(super) async fn run(node: Arc<Upkeep>) {
    let mut is_checked = false;
    for second in 1..=u64::MAX {
        next_second().await;
        failure::report("write the audit trail", write(&node, second).await);
        failure::report("report the audit trail's head", report(&node, &mut is_checked).await);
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
        let chain = view.state.access_chain(node.store.node());
        if !with_trail(node, move |trail| trail.check_accesses(chain, reported, notice)).await? {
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

/// The last search for a chain's missing records.
#[derive(Default)]
struct Search {
    head: Head,
    /// The turn of the next one. A turn takes about a second.
    next_turn: u64,
    delay_turns: u64,
}

/// Fetches the records of the entries that this node has skipped, and the accesses of the peers that it copies.
pub(super) async fn fill_gaps(node: Arc<Upkeep>) {
    const DELAY_TURNS_MAX: u64 = 60;
    let mut searches = BTreeMap::<Chain, Search>::new();
    for turn in 0..=u64::MAX {
        next_second().await;
        for (chain, head) in node.store.copied_audit_chains() {
            let search = searches.entry(chain).or_default();
            // New changes come through the log, so only new accesses are a reason to look at once.
            if chain.node().is_some() && head != search.head {
                *search = Search { head, ..Search::default() };
            }
            if turn < search.next_turn {
                continue;
            }

            let has_more = fill_chain(&node, chain, head).await;
            search.delay_turns = match has_more {
                Ok(true) => 0,
                Ok(false) | Err(_) => (search.delay_turns * 2).clamp(1, DELAY_TURNS_MAX),
            };
            search.next_turn = turn + search.delay_turns;
            failure::report("complete the audit trail", has_more.map(drop));
        }
    }
}

/// Fetches a few files of a chain, so that the others get their turn. Returns whether peers may have more.
async fn fill_chain(node: &Upkeep, chain: Chain, head: Head) -> Result<bool> {
    const FILES_MAX: usize = 8;
    const INTERVAL: Duration = Duration::from_millis(100);
    for _ in 0..FILES_MAX {
        if !node.store.fill_audit_gap(chain, head).await.map_err(anyhow::Error::msg)? {
            return Ok(false);
        }
        tokio::time::sleep(INTERVAL).await;
    }
    Ok(true)
}
