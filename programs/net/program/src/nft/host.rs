//! The table of the host's own namespace: NAT, and the protection of the host and its tunnels.

use std::collections::BTreeSet;

use domain::network::{HostNetwork, Prefix, PublishedPort};

use super::Table;

/// Returns the table for a plan. `port` is the UDP port of this host's tunnels.
pub fn table(plan: &HostNetwork, port: u16) -> Table {
    let mut table = Table { fixed: include_str!("host.nft"), ..Table::default() };
    let published = Vec::from_iter(plan.published.iter().copied());
    for guests in published.chunk_by(|a, b| (a.protocol, a.port) == (b.protocol, b.port)) {
        table.add_published(guests);
    }
    for (port, clients) in &plan.rented {
        table.add_rented(*port, clients.as_ref());
    }
    let mut translated = BTreeSet::new();
    for (address, external) in &plan.external {
        table.add("external_to_guest", format!("{address} : {}", external.to));
        // A guest with several external addresses opens connections from the lowest.
        if translated.insert(external.to) {
            table.add("guest_to_external", format!("{} : {address}", external.to));
        }
    }
    if !plan.encrypted && !plan.peers.is_empty() {
        let endpoints = || plan.peers.values().filter_map(|peer| peer.endpoint);
        for port in endpoints().map(|endpoint| endpoint.port()).chain([port]) {
            table.add("unencrypted_ports", port);
        }
        // A host with several addresses may send from any of them.
        let addresses = plan.host_addresses.iter().copied();
        for address in addresses.chain(endpoints().map(|endpoint| endpoint.ip())) {
            table.add(if address.is_ipv4() { "peers4" } else { "peers6" }, address);
        }
    }
    table
}

impl Table {
    /// Adds a port of a rented machine. The machine sees only this host's address, so the host checks the clients.
    fn add_rented(&mut self, port: PublishedPort, clients: Option<&BTreeSet<Prefix>>) {
        let PublishedPort { protocol, to, to_port, .. } = port;
        let key = format!("{to} . {protocol} . {to_port}");
        self.add("rented", &key);
        let Some(clients) = clients else { return };
        let chain = format!("rented_{}_{protocol}_{to_port}", to.to_bits());
        let list = Vec::from_iter(clients.iter().map(Prefix::to_string)).join(", ");
        let accept = (!list.is_empty()).then(|| format!("ip saddr {{ {list} }} accept"));
        self.add("rented_firewalls", format!("{key} : goto {chain}"));
        self.chains.insert(chain, accept.into_iter().chain(["counter drop".to_owned()]).collect());
    }

    /// Leads one port to its guests in turn. Conntrack keeps each connection with the guest that it began with.
    fn add_published(&mut self, guests: &[PublishedPort]) {
        let [others @ .., PublishedPort { protocol, port, to, to_port }] = guests else { return };
        if others.is_empty() {
            return self.add("published", format!("{protocol} . {port} : {to} . {to_port}"));
        }
        let turns = others
            .iter()
            .enumerate()
            .map(|(turn, it)| format!("{turn} : {} . {}", it.to, it.to_port));
        let (turns, count) = (Vec::from_iter(turns).join(", "), guests.len());
        // The last guest is the default, so a packet is translated even while the map is replaced.
        let rules = vec![
            format!("meta l4proto {protocol} dnat ip to numgen inc mod {count} map {{ {turns} }}"),
            format!("meta l4proto {protocol} dnat ip to {to}:{to_port}"),
        ];
        let chain = format!("spread_{protocol}_{port}");
        self.add("spread", format!("{protocol} . {port} : goto {chain}"));
        self.chains.insert(chain, rules);
    }
}
