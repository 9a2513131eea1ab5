//! Cuts the power of one node's disk, or of all at once. Unsynced data is lost.

use anyhow::Result;
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

pub(super) struct PowerCut {
    all: bool,
    victims: Vec<usize>,
    lost_bytes: u64,
}

impl PowerCut {
    pub(super) fn one_node() -> PowerCut {
        PowerCut { all: false, victims: Vec::new(), lost_bytes: 0 }
    }

    pub(super) fn all_nodes() -> PowerCut {
        PowerCut { all: true, ..PowerCut::one_node() }
    }
}

#[async_trait]
impl Fault for PowerCut {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        self.victims.extend(ctx.reserve_victim());
        if self.all && !self.victims.is_empty() {
            // Then take every other node that is not reserved.
            ctx.targets_leader = false;
            while let Some(other) = ctx.reserve_victim() {
                self.victims.push(other);
            }
        }
        for victim in &self.victims {
            ctx.cluster.kill(*victim)?;
        }
        for victim in &self.victims {
            self.lost_bytes += ctx.cluster.cut_power(*victim)?;
        }
        Ok(self.victims.clone())
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        for victim in self.victims.drain(..) {
            ctx.cluster.start_node(victim)?;
            ctx.release(victim);
        }
        Ok(Ok(format!("{} KiB that were not synced are lost", self.lost_bytes >> 10)))
    }
}
