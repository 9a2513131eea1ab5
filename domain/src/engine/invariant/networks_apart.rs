//! The prefixes of one namespace do not overlap, networks and hosts have numbers of their own, and two networks are
//! joined only if both say so.

use std::collections::BTreeSet;

use crate::{
    State,
    network::ProjectKey,
    table::{Resource, RowId},
};

pub(super) fn check(state: &State) -> Result<(), String> {
    let (mut numbers, mut prefixes) = (BTreeSet::new(), Vec::new());
    for network in state.networks.values() {
        let key = network.key();
        if !numbers.insert(network.number) || !state.projects.contains_key(&network.project) {
            return Err(format!("network {} has another's number, or no project", key.text()));
        }
        let is_mutual = |other: &ProjectKey| {
            state.networks.get(other).is_some_and(|it| it.joined.contains(&key))
        };
        if let Some(other) = network.joined.iter().find(|it| network.private || !is_mutual(it)) {
            return Err(format!("network {} must not be joined to {}", key.text(), other.text()));
        }
        prefixes.extend(network.all_prefixes().map(|prefix| (network.namespace(), prefix)));
    }
    prefixes.sort_unstable();
    for ((namespace, one), (next, other)) in prefixes.iter().zip(prefixes.iter().skip(1)) {
        if namespace == next && one.overlaps(*other) {
            return Err(format!("prefixes {one} and {other} overlap"));
        }
    }
    let mut numbers = BTreeSet::new();
    for link in state.host_links.values() {
        if !numbers.insert(link.number) || !state.hosts.contains_key(&link.host) {
            return Err(format!("the link of host {} has another's number, or no host", link.host));
        }
    }
    Ok(())
}
