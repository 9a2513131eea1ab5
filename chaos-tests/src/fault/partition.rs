//! Network partitions.

use anyhow::Result;
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

/// The topology of a partition.
#[derive(Clone, Copy, Debug)]
pub(super) enum Shape {
    /// The leader is isolated in both directions.
    LeaderIsolated,
    /// The leader can send, but not receive.
    LeaderCannotReceive,
    /// The leader can receive, but not send.
    LeaderCannotSend,
    /// A majority and a minority that cannot reach each other.
    Halves,
    /// A majorities ring: each node reaches a majority, and no two reach the same one.
    Ring,
    /// Two sides, and one node that reaches both.
    Bridge,
}

struct Partition {
    shape: Shape,
    dropped: u64,
}

pub(super) fn make(shape: Shape) -> Box<dyn Fault> {
    Box::new(Partition { shape, dropped: 0 })
}

#[async_trait]
impl Fault for Partition {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let nodes = ctx.nodes();
        let mut order: Vec<usize> = (0..nodes).collect();
        ctx.random.shuffle(&mut order);
        if let Some(leader) = ctx.leader.filter(|_| ctx.targets_leader) {
            // Put the leader first, on the side that is reported as affected.
            order.retain(|node| *node != leader);
            order.insert(0, leader);
        }
        let links = match self.shape {
            Shape::LeaderIsolated | Shape::LeaderCannotReceive | Shape::LeaderCannotSend => {
                let Some(leader) = ctx.leader else { return Ok(Vec::new()) };
                order.retain(|node| *node == leader);
                let others = (0..nodes).filter(|node| *node != leader);
                let pairs = others.flat_map(|node| [(leader, node), (node, leader)]);
                let shape = self.shape;
                let cut = pairs.filter(|(from, to)| match shape {
                    Shape::LeaderCannotReceive => *to == leader,
                    Shape::LeaderCannotSend => *from == leader,
                    Shape::LeaderIsolated | Shape::Halves | Shape::Ring | Shape::Bridge => true,
                });
                cut.collect()
            }
            Shape::Halves => {
                let majority = order.split_off(nodes / 2);
                links_between(&order, &majority)
            }
            Shape::Bridge => {
                // The last node is the bridge.
                order.pop();
                links_between(&order[..nodes / 2], &order[nodes / 2..])
            }
            Shape::Ring => ring(&order),
        };
        self.dropped = ctx.cluster.dropped_packets()?;
        ctx.cluster.cut_links(&links)?;
        Ok(order)
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        ctx.cluster.heal_partitions()?;
        let dropped = ctx.cluster.dropped_packets()? - self.dropped;
        let evidence = format!("{dropped} packets dropped");
        Ok(if dropped > 0 { Ok(evidence) } else { Err(evidence) })
    }
}

/// Returns all links between two sides, in both directions.
fn links_between(one: &[usize], other: &[usize]) -> Vec<(usize, usize)> {
    let pairs = one.iter().flat_map(|a| other.iter().map(|b| (*a, *b)));
    pairs.flat_map(|(a, b)| [(a, b), (b, a)]).collect()
}

/// Returns the links to cut so that each node reaches only its nearest peers, which form a majority with it.
fn ring(order: &[usize]) -> Vec<(usize, usize)> {
    let count = order.len();
    let reach = (count / 2).div_ceil(2);
    let near = |a: usize, b: usize| {
        let distance = a.abs_diff(b);
        distance.min(count - distance) <= reach
    };
    let pairs = (0..count).flat_map(|a| (0..count).map(move |b| (a, b)));
    let far = pairs.filter(|(a, b)| !near(*a, *b));
    far.map(|(a, b)| (order[a], order[b])).collect()
}

#[cfg(test)]
mod tests {
    use super::ring;

    #[test]
    fn in_a_ring_each_node_reaches_a_majority_but_not_all() {
        for count in [5, 7, 9] {
            let order: Vec<usize> = (0..count).collect();
            let cut = ring(&order);
            for node in order {
                let reachable = count - cut.iter().filter(|(from, _)| *from == node).count();
                assert!(
                    reachable > count / 2 && reachable < count,
                    "{node} of {count} hears {reachable}"
                );
            }
        }
    }
}
