//! Which node drives which zone. Any could: each has a place in the order in which nodes ask for the zones of a region, and
//! waits for its turn. So usually one gets them all, and knows all that is asked of the region.

use std::time::Duration;

use domain::{
    State,
    host::Host,
    id::{Digest, NodeId},
};
use newtype_uuid::GenericUuid;

/// What a node has to do with a zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ZoneRole {
    /// It drives it.
    Drives,
    /// It asks for it once nobody has driven it for so long.
    Standby(Duration),
    /// Another node drives it, or nobody may.
    None,
}

/// What `node` has to do with a host.
pub(super) fn role(state: &State, host: &Host, node: NodeId) -> ZoneRole {
    /// Between two nodes that ask.
    const TURN: Duration = Duration::from_secs(2);
    /// Nodes that are gone or rent nothing do not hold the others up for ever.
    const TURNS_MAX: usize = 10;
    let provider = host.zone().and_then(|zone| state.providers.get(&zone.provider));
    let Some((zone, provider)) = host.zone().zip(provider) else { return ZoneRole::None };
    if provider.is_on_hold(state) || provider.refusal.is_some() {
        return ZoneRole::None;
    }
    if host.is_reachable() {
        return if host.node == node { ZoneRole::Drives } else { ZoneRole::None };
    }
    let region: [&[u8]; 2] = [provider.id.as_untyped_uuid().as_bytes(), zone.region.as_bytes()];
    let before = turn(region, state.nodes.keys().copied(), node);
    ZoneRole::Standby(TURN * u32::try_from(before.min(TURNS_MAX)).unwrap_or(u32::MAX))
}

/// How many of `nodes` ask for the zones of a region before `node` does.
fn turn(
    [provider, region]: [&[u8]; 2],
    nodes: impl Iterator<Item = NodeId>,
    node: NodeId,
) -> usize {
    let place = |node: NodeId| (Digest::of(&[provider, region, &node.to_be_bytes()]), node);
    let own = place(node);
    nodes.filter(|other| place(*other) < own).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The nodes in the order in which they ask for the zones of a region.
    fn order(region: &str, nodes: &[NodeId]) -> Vec<NodeId> {
        let mut order = nodes.to_vec();
        let place = |node| turn([b"provider", region.as_bytes()], nodes.iter().copied(), node);
        order.sort_by_key(|node| place(*node));
        let places: Vec<_> = order.iter().map(|node| place(*node)).collect();
        assert_eq!(places, (0..nodes.len()).collect::<Vec<_>>(), "two ask for {region} at once");
        order
    }

    #[test]
    fn one_node_after_the_other_asks_and_not_always_the_same_first() {
        let nodes = [1, 2, 3, 4, 5];
        let mut first = std::collections::BTreeSet::new();
        for region in ["eu-central-1", "eu-west-1", "us-east-1", "us-east-2", "RegionOne", "fsn1"] {
            let whole = order(region, &nodes);
            first.insert(whole[0]);
            // Without the first the others keep their order: so one takes over.
            let mut rest = whole[1..].to_vec();
            rest.sort_unstable();
            assert_eq!(order(region, &rest), whole[1..], "{region}");
        }
        assert!(first.len() > 1, "one node drives everything");
    }
}
