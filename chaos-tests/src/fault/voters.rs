//! Membership changes under load: lowers the number of voters, then restores it.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use client::v1;

use super::{Evidence, Fault, FaultContext};
use crate::final_checks::{VOTERS_SETTING, set_setting, voters_max};

/// The deadline for a request.
const DEADLINE: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct FewerVoters {
    voters_before: usize,
}

#[async_trait]
impl Fault for FewerVoters {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        self.voters_before = count_voters(ctx).await;
        let fewer = ctx.random.usize(3..ctx.nodes());
        match set_setting(&ctx.client(DEADLINE)?, VOTERS_SETTING, fewer as u64).await {
            Ok(()) => Ok((0..ctx.nodes()).collect()),
            // The change may have taken effect anyway. The next attempt overwrites it.
            Err(_) => Ok(Vec::new()),
        }
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let after = count_voters(ctx).await;
        // If this fails, the final checks restore the setting.
        let _ = set_setting(&ctx.client(DEADLINE)?, VOTERS_SETTING, voters_max(ctx.nodes())).await;
        let evidence = format!("{} voters became {after}", self.voters_before);
        Ok(if after == self.voters_before || after == 0 { Err(evidence) } else { Ok(evidence) })
    }
}

/// Returns the number of voters according to the node with the highest term; 0 if no node responds.
async fn count_voters(ctx: &FaultContext) -> usize {
    let views = ctx.views().await.into_iter().flatten();
    let votes = |node: &&v1::Node| matches!(node.role.as_str(), "leader" | "voter");
    let newest = views.max_by_key(|view| (view.term, view.revision));
    newest.map_or(0, |view| view.nodes.iter().filter(votes).count())
}
