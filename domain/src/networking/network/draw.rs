//! Draws prefixes and numbers. A hash of the cluster's id and the entry's revision replaces randomness: clusters differ,
//! and a deleted network's values are rarely used again while a host may still have them.

use std::{
    collections::BTreeSet,
    net::{Ipv4Addr, Ipv6Addr},
};

use newtype_uuid::GenericUuid;

use super::{Network, NetworkNumber, Prefix, ProjectKey, SHARED};
use crate::{
    State,
    id::Digest,
    limit,
    prefix::outermost,
    rejected::{Reason, Rejected},
    table::RowId,
};

/// The length of a network's first prefix, and the longest that is drawn.
const FIRST_LENGTH: u8 = 24;

/// The ranges from which prefixes are drawn. Each is used only when those before it are full or in use by hosts.
pub(super) fn ranges() -> [Prefix; 3] {
    [([10, 192, 0, 0], 10), ([172, 16, 0, 0], 12), ([100, 64, 0, 0], 10)]
        .map(|(address, length)| Prefix::around(address, length))
}

/// Whether it has addresses that no guest can use: unspecified, loopback, link-local, multicast or reserved.
pub(super) fn is_special(prefix: Prefix) -> bool {
    let ipv4 = [([0, 0], 8), ([127, 0], 8), ([169, 254], 16), ([224, 0], 3)];
    let ipv4 = ipv4.map(|([a, b], length)| Prefix::around([a, b, 0, 0], length));
    let ipv6 = [(0, 8), (0xfe80, 10), (0xff00, 8)];
    let ipv6 =
        ipv6.map(|(a, length)| Prefix::around(Ipv6Addr::new(a, 0, 0, 0, 0, 0, 0, 0), length));
    ipv4.into_iter().chain(ipv6).any(|special| special.overlaps(prefix))
}

/// A number that depends on the cluster and on `parts`.
pub(super) fn hash(state: &State, parts: &[&[u8]]) -> u32 {
    let cluster = state.cluster.as_ref().map(|cluster| cluster.id.into_untyped_uuid());
    let cluster = cluster.unwrap_or_default();
    let [a, b, c, d, ..] = *Digest::of(&[&[&cluster.as_bytes()[..]], parts].concat()).as_bytes();
    u32::from_be_bytes([a, b, c, d])
}

fn hash_of_entry(state: &State, number: u32, text: &str) -> u32 {
    let (epoch, index) = (state.epoch.to_be_bytes(), state.index.to_be_bytes());
    hash(state, &[&epoch, &index, &number.to_be_bytes(), text.as_bytes()])
}

/// The addresses that a new prefix must avoid.
pub(super) struct Obstacles<'a> {
    state: &'a State,
    /// The prefixes that hosts use. They do not overlap.
    of_hosts: BTreeSet<Prefix>,
}

impl<'a> Obstacles<'a> {
    pub(super) fn of(state: &'a State) -> Obstacles<'a> {
        // Shorter prefixes are catch-all routes, such as those of a VPN, and would leave nothing to draw from.
        let is_specific =
            |prefix: &Prefix| prefix.length() >= if prefix.is_ipv4() { 8 } else { 32 };
        let in_use = state.host_links.values().flat_map(|link| {
            let addresses = link.report.addresses.iter().copied();
            let addresses =
                addresses.chain(link.report.endpoint.map(|it| it.ip())).map(Prefix::from);
            link.report.prefixes.iter().copied().filter(is_specific).chain(addresses)
        });
        Obstacles { state, of_hosts: outermost(in_use.collect()) }
    }

    /// Describes what keeps `network` from having this further prefix. It names nothing of another project.
    pub(super) fn find(&self, network: &Network, prefix: Prefix) -> Option<&'static str> {
        let tunnels = Prefix::around([10, 192, 0, 0], 20);
        if is_special(prefix) {
            Some("addresses with a special meaning")
        } else if prefix.overlaps(tunnels) {
            Some("10.192.0.0/20, which the tunnels between hosts use")
        } else if network.all_prefixes().any(|own| own.overlaps(prefix)) {
            Some("another prefix of this network")
        } else if network.private {
            None
        } else {
            self.find_shared(network.number, prefix)
        }
    }

    fn find_shared(&self, number: NetworkNumber, prefix: Prefix) -> Option<&'static str> {
        let before = self.of_hosts.range(..=prefix).next_back();
        let mut nearest = before.into_iter().chain(self.of_hosts.range(prefix..).next());
        if self.state.indexes.networks.overlapping(prefix).any(|other| other != number) {
            Some("another network")
        } else if nearest.any(|used| used.overlaps(prefix)) {
            Some("addresses that a host uses")
        } else if self.state.address_pools.values().any(|pool| pool.overlaps(prefix)) {
            Some("an address pool")
        } else {
            None
        }
    }
}

/// Draws a new network's number, and the /64 that follows from it in the cluster's /40.
pub(super) fn number(
    obstacles: &Obstacles,
    key: &ProjectKey,
) -> Result<(NetworkNumber, Prefix), Rejected> {
    const ATTEMPTS: u32 = 1_000;
    let state = obstacles.state;
    let cluster = (0xfd_u128 << 120) | (u128::from(hash(state, &[b"ipv6"])) << 88);
    let numbers = (0..ATTEMPTS).map(|attempt| hash_of_entry(state, attempt, &key.text()) >> 8);
    let is_unused = |number: &u32| *number > SHARED && state.network_numbered(*number).is_none();
    let mut candidates = numbers.filter(is_unused).map(|number| {
        (number, Prefix::around(Ipv6Addr::from_bits(cluster | (u128::from(number) << 64)), 64))
    });
    let found = candidates.find(|(number, ipv6)| obstacles.find_shared(*number, *ipv6).is_none());
    found.ok_or_else(|| {
        let range = Prefix::around(Ipv6Addr::from_bits(cluster), 40);
        let message =
            format!("the cluster's IPv6 range {range} is in use; remove its route from the hosts");
        Rejected::new(Reason::LimitReached, message)
    })
}

/// Draws a prefix that doubles the network's size if there is room for that, and else a smaller one.
pub(super) fn next_prefix(obstacles: &Obstacles, network: &Network) -> Result<Prefix, Rejected> {
    let size: u64 = network.prefixes.iter().map(|prefix| prefix.ipv4_count()).sum();
    let bits = u8::try_from(size.max(1).ilog2()).unwrap_or(u8::MAX);
    let wanted = 32_u8.saturating_sub(bits).clamp(16, FIRST_LENGTH);
    let start = hash_of_entry(obstacles.state, network.number, &size.to_string());
    let parts = |range: Prefix, length: u8| {
        let (first, count) = (*range.ipv4_bits().start(), 1_u32 << (length - range.length()));
        (0..count).map(move |step| {
            let offset = (start.wrapping_add(step) % count) << (32 - length);
            Prefix::around(Ipv4Addr::from_bits(first + offset), length)
        })
    };
    let mut candidates = ranges()
        .into_iter()
        .filter(|_| network.prefixes.len() < limit::NETWORK_PREFIXES_MAX)
        .flat_map(|range| (wanted..=FIRST_LENGTH).flat_map(move |length| parts(range, length)));
    candidates.find(|prefix| obstacles.find(network, *prefix).is_none()).ok_or_else(|| {
        let message = format!(
            "no further prefix is available for network {}; delete VMs or networks, or create a network with --prefix",
            network.name
        );
        Rejected::new(Reason::LimitReached, message)
    })
}
