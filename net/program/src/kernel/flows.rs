//! Deletes the conntrack entries that have an outdated translation. NAT rules apply only to a flow's first packet, and
//! a UDP flow lasts for as long as packets come.

use std::{collections::BTreeSet, net::Ipv4Addr, path::Path};

use anyhow::Result;
use domain::network::{HostNetwork, Protocol, PublishedPort, SHARED};
use serde::{Deserialize, Serialize};

use super::guests::namespace;
use crate::{program, write_atomically};

/// With more changed ports, one pass deletes all UDP flows. Each starts again with its next packet.
const SINGLE_PORTS_MAX: usize = 16;

#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Translations {
    udp: BTreeSet<PublishedPort>,
    /// Each external address, and its guest's.
    external: BTreeSet<(Ipv4Addr, Ipv4Addr)>,
}

/// Compares the plan with `file`, which has the translations for which this was last done.
pub fn delete_outdated(plan: &HostNetwork, file: &Path) -> Result<()> {
    let old = std::fs::read(file).ok().and_then(|bytes| rmp_serde::from_slice(&bytes).ok());
    let old: Translations = old.unwrap_or_default();
    let new = Translations {
        udp: plan.published.iter().filter(|port| port.protocol == Protocol::Udp).copied().collect(),
        external: plan.external.iter().map(|(address, found)| (*address, found.to)).collect(),
    };
    if old == new {
        return Ok(());
    }
    let ports: BTreeSet<u16> = old.udp.symmetric_difference(&new.udp).map(|one| one.port).collect();
    if ports.len() > SINGLE_PORTS_MAX {
        delete("--proto udp")?;
    } else {
        ports.iter().try_for_each(|port| delete(&format!("--proto udp --orig-port-dst {port}")))?;
    }
    let nics = &namespace(plan, SHARED).nics;
    // The entries of a guest that has migrated stay: they forward the packets of clients with an old ARP entry.
    let changed = old.external.symmetric_difference(&new.external);
    for (address, _) in changed.filter(|(_, guest)| nics.values().any(|nic| nic.ipv4 == *guest)) {
        delete(&format!("--orig-dst {address}"))?;
        delete(&format!("--reply-dst {address}"))?;
    }
    write_atomically(file, &rmp_serde::to_vec_named(&new)?, false)
}

fn delete(filter: &str) -> Result<()> {
    let arguments: Vec<&str> = ["--delete"].into_iter().chain(filter.split(' ')).collect();
    let is_empty = |failed: &program::Failed| failed.message.contains(" 0 flow entries");
    match program::run("conntrack", &arguments, "") {
        Err(error) if !error.downcast_ref().is_some_and(is_empty) => Err(error),
        _ => Ok(()),
    }
}
