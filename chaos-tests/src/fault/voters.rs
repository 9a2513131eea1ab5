//! Membership changes under load: lowers the number of voters, then restores it.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use client::v1;

use super::{Fault, Proof, Site};
use crate::afterwards::{VOTERS, set_setting, votes_max};

/// The deadline for a request.
const DEADLINE: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct Voters {
    before: usize,
}

#[async_trait]
impl Fault for Voters {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        self.before = voters(site).await;
        let fewer = site.random.usize(3..site.nodes());
        match set_setting(&site.client(DEADLINE)?, VOTERS, fewer as u64).await {
            Ok(()) => Ok((0..site.nodes()).collect()),
            // The change may have taken effect anyway. The next attempt overwrites it.
            Err(_) => Ok(Vec::new()),
        }
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        let after = voters(site).await;
        // If this fails, the final checks restore the setting.
        let _ = set_setting(&site.client(DEADLINE)?, VOTERS, votes_max(site.nodes())).await;
        let told = format!("{} voters became {after}", self.before);
        Ok(if after == self.before || after == 0 { Err(told) } else { Ok(told) })
    }
}

/// Returns the number of voters according to the node with the highest term; 0 if no node responds.
async fn voters(site: &Site) -> usize {
    let views = site.views().await.into_iter().flatten();
    let votes = |node: &&v1::Node| matches!(node.role.as_str(), "leader" | "voter");
    let newest = views.max_by_key(|view| (view.term, view.revision));
    newest.map_or(0, |view| view.nodes.iter().filter(votes).count())
}
