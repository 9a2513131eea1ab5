//! Assigns zones to nodes. Any node that is not far can drive a zone. For each region, nodes claim in a fixed order with increasing
//! delays. So one node usually gets all zones of a region, and sees all requests to it.

use std::time::Duration;

use domain::{
    State,
    host::Host,
    id::{Digest, NodeId},
};
use newtype_uuid::GenericUuid;

/// A node's role for a zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ZoneRole {
    /// The node drives the zone.
    Drives,
    /// The node claims the zone once no node has driven it for this long.
    Standby(Duration),
    /// Another node drives the zone, or none may.
    None,
}

/// Returns the role of `node` for a host.
pub(super) fn role(state: &State, host: &Host, node: NodeId) -> ZoneRole {
    /// Delay per position in the order.
    const DELAY_STEP: Duration = Duration::from_secs(2);
    /// Caps the delay, so that nodes that are down or drive no zones cannot hold up the others for long.
    const STEPS_MAX: usize = 10;
    let provider = host.zone().and_then(|zone| state.providers.get(&zone.provider));
    let Some((zone, provider)) = host.zone().zip(provider) else { return ZoneRole::None };
    if provider.is_on_hold(state) || provider.refusal.is_some() || state.is_far(node) {
        return ZoneRole::None;
    }
    if host.is_reachable() {
        return if host.node == node { ZoneRole::Drives } else { ZoneRole::None };
    }
    let region: [&[u8]; 2] = [provider.id.as_untyped_uuid().as_bytes(), zone.region.as_bytes()];
    let before = position(region, state.awake_nodes().filter(|it| !state.is_far(*it)), node);
    ZoneRole::Standby(DELAY_STEP * u32::try_from(before.min(STEPS_MAX)).unwrap_or(u32::MAX))
}

/// Returns the position of `node` in the order in which `nodes` claim a region's zones.
fn position(
    [provider, region]: [&[u8]; 2],
    nodes: impl Iterator<Item = NodeId>,
    node: NodeId,
) -> usize {
    let rank = |node: NodeId| (Digest::of(&[provider, region, &node.to_be_bytes()]), node);
    let own = rank(node);
    nodes.filter(|other| rank(*other) < own).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the nodes in the order in which they claim a region's zones.
    fn order(region: &str, nodes: &[NodeId]) -> Vec<NodeId> {
        let mut order = nodes.to_vec();
        let rank = |node| position([b"provider", region.as_bytes()], nodes.iter().copied(), node);
        order.sort_by_key(|node| rank(*node));
        let ranks: Vec<_> = order.iter().map(|node| rank(*node)).collect();
        assert_eq!(ranks, (0..nodes.len()).collect::<Vec<_>>(), "two nodes claim {region} at once");
        order
    }

    #[test]
    fn claim_order_is_stable_and_differs_by_region() {
        let nodes = [1, 2, 3, 4, 5];
        let mut first = std::collections::BTreeSet::new();
        for region in ["eu-central-1", "eu-west-1", "us-east-1", "us-east-2", "RegionOne", "fsn1"] {
            let whole = order(region, &nodes);
            first.insert(whole[0]);
            // Without the first node the others keep their order, so a single one takes over.
            let mut rest = whole[1..].to_vec();
            rest.sort_unstable();
            assert_eq!(order(region, &rest), whole[1..], "{region}");
        }
        assert!(first.len() > 1, "one node drives everything");
    }
}
