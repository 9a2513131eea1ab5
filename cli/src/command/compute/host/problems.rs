//! Warnings below the tables of hosts.

use client::v1;

use crate::{Session, output::plain};

/// Warns of the problems that a host has with its power, its networks or its background work.
pub(super) fn warn(session: &Session, host: &v1::Host) {
    let name = &host.name;
    if !host.power_failure.is_empty() {
        session.hint(&format!("warning: host {name}: {}", plain(&host.power_failure)));
    }
    if !host.network_problem.is_empty() {
        session.hint(&format!("warning: host {name}: {}", plain(&host.network_problem)));
    }
    for problem in &host.problems {
        session.hint(&format!("warning: host {name}: {}", plain(problem)));
    }
    if !host.unreachable_peers.is_empty() {
        let peers: Vec<_> = host.unreachable_peers.iter().map(|peer| peer.host.as_str()).collect();
        session.hint(&format!(
            "warning: host {name} receives nothing through its tunnels from {}; run `novacron doctor` on both ends",
            peers.join(", ")
        ));
    }
}
