//! The table of a namespace with guests: source checks, isolation of networks, firewalls and bandwidth limits.

use std::collections::{BTreeMap, BTreeSet};

use domain::{
    network::{
        Allow, GroupId, HostNetwork, LocalNic, Namespace, NetworkNumber, Ports, Prefix, Protocol,
        PublishedPort, SHARED,
    },
    vm::Mac,
};

use super::Table;
use crate::{kernel::routes::arriving, layout::tunnel_mac};

/// Returns the table for one namespace of a plan.
pub fn table(plan: &HostNetwork, number: NetworkNumber, namespace: &Namespace) -> Table {
    let mut table = Table { fixed: include_str!("guests.nft"), ..Table::default() };
    let groups = namespace.groups.iter().map(|(id, members)| (*id, table.add_group(*id, members)));
    let groups = groups.collect();
    for (id, allows) in &namespace.firewalls {
        table.chains.insert(format!("allow_{id}"), accepting_rules(allows, &groups));
    }
    for (mac, nic) in &namespace.nics {
        table.add_addresses(*mac, nic);
        table.add_limit(*mac, nic);
        table.add_firewall(*mac, nic, &groups);
    }
    let mut arriving: Vec<_> =
        arriving(namespace).map(|(host, prefix, _)| (host, prefix)).collect();
    arriving.sort();
    arriving.dedup_by(|later, earlier| earlier.0 == later.0 && earlier.1.contains(later.1));
    for (host, prefix) in arriving {
        let set = if prefix.is_ipv4() { "arriving4" } else { "arriving6" };
        table.add(set, format!("{} . {prefix}", tunnel_mac(host)));
    }
    if number != SHARED {
        table.add("pairs4", "0.0.0.0/0 . 0.0.0.0/0");
        table.add("pairs6", "::/0 . ::/0");
        return table;
    }
    for (from, to) in namespace.pairs.iter().filter(|(from, to)| from.is_ipv4() == to.is_ipv4()) {
        table.add(if from.is_ipv4() { "pairs4" } else { "pairs6" }, format!("{from} . {to}"));
    }
    let mut came_from = namespace.came_from.clone();
    came_from.extend(namespace.nics.values().filter_map(|nic| Some((nic.ipv4, nic.came_from?))));
    for (address, host) in came_from {
        table.add("came_from", format!("{address} : {host}"));
    }
    for peer in plan.peers.keys() {
        table.add("peers", format!("{} : {peer}", tunnel_mac(*peer)));
    }
    if let Some(site) = &plan.site {
        site.prefixes
            .iter()
            .for_each(|prefix| table.add("site", format!("{prefix} : {}", site.gate)));
        site.except.iter().for_each(|prefix| table.add("own_subnets", prefix));
    }
    for address in plan.host_addresses.iter().filter(|address| address.is_ipv4()) {
        table.add("hosts", address);
    }
    for PublishedPort { protocol, port, to, to_port } in plan.published.iter().chain(&plan.admitted)
    {
        table.add("published_ports", format!("{protocol} . {port}"));
        table.add("published_guests", format!("{to} . {protocol} . {to_port}"));
    }
    for external in plan.external.values() {
        table.add("external_guests", external.to);
    }
    table
}

/// Returns the addresses and prefixes from which a NIC may send. None overlaps another, as nftables requires.
fn sources(nic: &LocalNic) -> Vec<Prefix> {
    let mut all = nic.allowed.clone();
    all.extend([Prefix::from(nic.ipv4), Prefix::from(nic.ipv6)]);
    let mut sources = Vec::from_iter(all);
    sources.dedup_by(|later, earlier| earlier.contains(*later));
    sources
}

impl Table {
    /// Adds the sets of a group, and returns the conditions of which a member's packet meets one.
    ///
    /// Only single addresses go into sets, which can then be hashes. `nft` reads all elements of all interval sets
    /// before it changes any element.
    fn add_group(&mut self, id: GroupId, members: &BTreeSet<Prefix>) -> Vec<String> {
        let mut conditions = Vec::new();
        for (is_ipv4, family) in [(true, "ip"), (false, "ip6")] {
            let members = members.iter().filter(|member| member.is_ipv4() == is_ipv4);
            let (single, wide): (Vec<Prefix>, Vec<Prefix>) =
                members.partition(|member| member.is_single());
            if !single.is_empty() {
                let name = format!("group_{id}_{family}");
                conditions.push(format!("{family} saddr @{name}"));
                self.groups.insert(name, single.into_iter().collect());
            }
            if !wide.is_empty() {
                let wide: Vec<String> = wide.iter().map(Prefix::to_string).collect();
                conditions.push(format!("{family} saddr {{ {} }}", wide.join(", ")));
            }
        }
        conditions
    }

    fn add_addresses(&mut self, mac: Mac, nic: &LocalNic) {
        for source in sources(nic) {
            let set = match (source.is_single(), source.is_ipv4()) {
                (true, true) => "sources4",
                (true, false) => "sources6",
                (false, true) => "source_prefixes4",
                (false, false) => "source_prefixes6",
            };
            self.add(set, format!("\"{}\" . {source}", mac.tap_name()));
        }
    }

    fn add_limit(&mut self, mac: Mac, nic: &LocalNic) {
        let Some(mbit) = nic.bandwidth_mbit else { return };
        let tap = mac.tap_name();
        let bytes = u64::from(mbit.clamp(1, domain::limit::NFTABLES_MBIT_MAX)) * 125_000;
        let rules = ["iifname", "oifname"].map(|direction| {
            format!("{direction} \"{tap}\" limit rate over {bytes} bytes/second counter drop")
        });
        self.add("limits", format!("\"{tap}\" : jump limit_{tap}"));
        self.chains.insert(format!("limit_{tap}"), rules.into());
    }

    fn add_firewall(&mut self, mac: Mac, nic: &LocalNic, groups: &BTreeMap<GroupId, Vec<String>>) {
        let Some(allows) = &nic.firewall else { return };
        let mut rules = accepting_rules(allows, groups);
        rules.extend(nic.shared_firewalls.iter().map(|id| format!("jump allow_{id}")));
        rules.push("counter drop".to_owned());
        let tap = mac.tap_name();
        self.add("firewalls", format!("\"{tap}\" : goto firewall_{tap}"));
        self.chains.insert(format!("firewall_{tap}"), rules);
    }
}

/// Returns one rule for each kind of source and each protocol.
fn accepting_rules(
    allows: &BTreeSet<Allow>,
    groups: &BTreeMap<GroupId, Vec<String>>,
) -> Vec<String> {
    let (allows, any, mut rules) = (Vec::from_iter(allows), [String::new()], Vec::new());
    let kind = |allow: &Allow| (allow.from, allow.ports.map(|ports| ports.protocol));
    for alike in allows.chunk_by(|a, b| kind(a) == kind(b)) {
        let (from, protocol) = kind(alike[0]);
        let sources = match from {
            Some(group) => groups.get(&group).map(Vec::as_slice).unwrap_or_default(),
            None => &any,
        };
        let ports = match protocol {
            None => String::new(),
            Some(Protocol::Icmp) => "meta l4proto { icmp, ipv6-icmp }".to_owned(),
            Some(protocol) => {
                format!(
                    "{protocol} dport {{ {} }}",
                    port_set(alike.iter().filter_map(|it| it.ports))
                )
            }
        };
        rules.extend(sources.iter().map(|source| format!("{source} {ports} accept")));
    }
    rules
}

/// Lists sorted ranges as the elements of a set. Those that overlap are merged, as nftables requires.
fn port_set(ranges: impl Iterator<Item = Ports>) -> String {
    let mut merged: Vec<(u16, u16)> = Vec::new();
    for Ports { first, last, .. } in ranges {
        match merged.last_mut() {
            Some((_, end)) if first <= *end => *end = last.max(*end),
            Some(_) | None => merged.push((first, last)),
        }
    }
    let text =
        |(first, last)| if first == last { format!("{first}") } else { format!("{first}-{last}") };
    merged.into_iter().map(text).collect::<Vec<_>>().join(", ")
}
