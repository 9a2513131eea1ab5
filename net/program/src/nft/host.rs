//! The table of the host's own namespace: NAT, and the protection of the host and its tunnels.

use domain::network::{HostNetwork, PublishedPort};

use super::Table;

/// Returns the table for a plan. `port` is the UDP port of this host's tunnels.
pub fn table(plan: &HostNetwork, port: u16) -> Table {
    let mut table = Table { fixed: include_str!("host.nft"), ..Table::default() };
    for PublishedPort { protocol, port, to, to_port } in &plan.published {
        table.add("published", format!("{protocol} . {port} : {to} . {to_port}"));
    }
    let mut translated = std::collections::BTreeSet::new();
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
