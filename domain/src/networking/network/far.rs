//! Guests on far hosts.
//!
//! The site's other machines have no route to a far host. So a host at the site, the *gate*, translates the connections
//! that lead there, as it does for its own guests. Connections to the internet leave at the far host.

use std::{collections::BTreeSet, net::Ipv4Addr};

use super::{Connection, HostLink, HostNetwork, Prefix, SiteRoute};
use crate::{State, host::Host, prefix::outermost, vm::Vm};

/// The private ranges of RFC 1918. Hosts do not know the site's networks behind their default router.
const PRIVATE: [(Ipv4Addr, u8); 3] = [
    (Ipv4Addr::new(10, 0, 0, 0), 8),
    (Ipv4Addr::new(172, 16, 0, 0), 12),
    (Ipv4Addr::new(192, 168, 0, 0), 16),
];

/// Names a part of the site's network that a VM cannot take to a far host.
pub(crate) fn site_tie(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let bridge = state.connections(vm).into_iter().find_map(|connection| match connection {
        Connection::Bridge(bridge) => Some(bridge),
        Connection::Vlan(vlan) => Some(vlan.bridge),
        Connection::HostNat | Connection::Routed => None,
    });
    let bridge = bridge.filter(|_| !vm.is_pinned_to(host)).map(|name| format!("bridge {name}"));

    bridge.or_else(|| Some(format!("external address {}", state.external_address_of(vm.id)?.name)))
}

/// Adapts the plan of a far host. It runs last, since it takes the published ports of all features.
pub(super) fn add_to_plan(plan: &mut HostNetwork, state: &State, own: &HostLink) {
    let Some(far) = state.hosts.get(&own.host).and_then(|host| state.far_of(host)) else { return };

    plan.site = site_route(state, own).map(Box::new);
    if !far.publishes_ports {
        // Its guests still reach these ports on the other hosts.
        plan.admitted.append(&mut plan.published);
        plan.rented.clear();
    }
}

fn site_route(state: &State, own: &HostLink) -> Option<SiteRoute> {
    let at_site = || {
        let links = state.host_links.values();
        let links = links.filter_map(|link| Some((link, state.hosts.get(&link.host)?)));
        links.filter(|(_, host)| state.is_at_site(host))
    };

    // A connection keeps the gate that it began with, so another choice ends none.
    let working = at_site().filter(|(link, host)| host.is_reachable() && !link.health.down);
    let (gate, _) = working.min_by_key(|(link, host)| (!host.is_schedulable(), link.number))?;

    let known = at_site().flat_map(|(link, _)| link.report.prefixes.iter().copied());
    let known: BTreeSet<Prefix> = known.filter(|prefix| prefix.is_ipv4()).collect();
    let is_own_subnet = |prefix: &Prefix| {
        prefix.is_ipv4()
            && own.report.addresses.iter().any(|address| prefix.contains(*address))
            && !known.iter().any(|other| other.overlaps(*prefix))
    };
    let own_subnets = own.report.prefixes.iter().copied().filter(is_own_subnet).collect();

    let private = PRIVATE.map(|(address, length)| Prefix::around(address, length));
    Some(SiteRoute {
        gate: gate.number,
        prefixes: outermost(known.iter().copied().chain(private).collect()),
        except: outermost(own_subnets),
    })
}
