//! Deletes the conntrack entries that have an outdated translation. NAT rules apply only to a flow's first packet, and
//! a UDP flow lasts for as long as packets come.

use std::{collections::BTreeSet, net::Ipv4Addr, path::Path};

use anyhow::Result;
use domain::network::{HostNetwork, Protocol, PublishedPort, SHARED};
use serde::{Deserialize, Serialize};

use super::guests::namespace;
use crate::{program, write_atomically};

/// Each filter takes a pass over all flows. With more of them, wider ones are used. A flow that is deleted needlessly
/// starts again with its next packet.
const FILTERS_MAX: usize = 16;

#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Translations {
    udp: BTreeSet<PublishedPort>,
    #[serde(default)]
    draining_udp: BTreeSet<PublishedPort>,
    /// Each external address, and its guest's.
    external: BTreeSet<(Ipv4Addr, Ipv4Addr)>,
}

/// Compares the plan with `file`, which has the translations for which this was last done.
pub fn delete_outdated(plan: &HostNetwork, file: &Path) -> Result<()> {
    let old = std::fs::read(file).ok().and_then(|bytes| rmp_serde::from_slice(&bytes).ok());
    let old: Translations = old.unwrap_or_default();
    let is_udp = |port: &PublishedPort| port.protocol == Protocol::Udp;
    let new = Translations {
        udp: plan.published.iter().copied().filter(is_udp).collect(),
        draining_udp: plan.draining.iter().copied().filter(is_udp).collect(),
        external: plan.external.iter().map(|(address, found)| (*address, found.to)).collect(),
    };
    if old == new {
        return Ok(());
    }
    outdated_udp(&old, &new).iter().try_for_each(|filter| delete(filter))?;
    let nics = &namespace(plan, SHARED).nics;
    // The entries of a guest that has migrated stay: they forward the packets of clients with an old ARP entry.
    let changed = old.external.symmetric_difference(&new.external);
    for (address, _) in changed.filter(|(_, guest)| nics.values().any(|nic| nic.ipv4 == *guest)) {
        delete(&format!("--orig-dst {address}"))?;
        delete(&format!("--reply-dst {address}"))?;
    }
    write_atomically(file, &rmp_serde::to_vec_named(&new)?, false)
}

/// Returns filters for the flows to guests that have left a port, and for the untranslated flows of a port that has got
/// its first guest.
fn outdated_udp(old: &Translations, new: &Translations) -> BTreeSet<String> {
    let [old_ports, new_ports] =
        [old, new].map(|it| it.udp.iter().map(|one| one.port).collect::<BTreeSet<u16>>());
    let of_port = |port: u16| format!("--proto udp --orig-port-dst {port}");
    let opened = || new_ports.difference(&old_ports).copied().map(of_port);
    let left = &(&old.udp | &old.draining_udp) - &(&new.udp | &new.draining_udp);
    let by_guest = left.iter().map(|it| format!("{} --reply-src {}", of_port(it.port), it.to));
    let by_port = left.iter().map(|it| of_port(it.port));
    let choices: [BTreeSet<String>; 2] =
        [by_guest.chain(opened()).collect(), by_port.chain(opened()).collect()];
    let narrowest = choices.into_iter().find(|filters| filters.len() <= FILTERS_MAX);
    narrowest.unwrap_or_else(|| ["--proto udp".to_owned()].into())
}

fn delete(filter: &str) -> Result<()> {
    let arguments: Vec<&str> = ["--delete"].into_iter().chain(filter.split(' ')).collect();
    let is_empty = |failed: &program::Failed| failed.message.contains(" 0 flow entries");
    match program::run("conntrack", &arguments, "") {
        Err(error) if !error.downcast_ref().is_some_and(is_empty) => Err(error),
        _ => Ok(()),
    }
}
