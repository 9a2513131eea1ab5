//! Guests' announcements of allowed addresses, as keepalived sends them when it takes one over.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::Arc,
    time::{Duration, Instant},
};

use domain::{
    network::{Prefix, Via},
    vm::Mac,
};
use parking_lot::Mutex;

use super::{View, Views, current, socket::Datagrams};

/// An older claim may have been overtaken by one on another host.
const LIFETIME: Duration = Duration::from_secs(30);

/// The latest claim of each address.
#[derive(Clone, Default)]
pub struct Claims(Arc<Mutex<BTreeMap<IpAddr, (Mac, Instant)>>>);

impl Claims {
    /// Records an announcement, if the NIC is allowed exactly this address, which limits the number of claims.
    pub fn record(&self, view: &View, device: u32, address: IpAddr) {
        let Some((mac, nic)) = view.nic(device) else { return };
        if nic.allowed.contains(&Prefix::from(address)) {
            self.0.lock().insert(address, (mac, Instant::now()));
            self.pending(view);
        }
    }

    /// Drops the claims that have expired or whose route has followed, and returns the others.
    pub fn pending(&self, view: &View) -> Vec<(Mac, IpAddr)> {
        let route = |address: &IpAddr| view.namespace()?.routes.get(&Prefix::from(*address));
        let mut claims = self.0.lock();
        claims.retain(|address, (mac, time)| {
            time.elapsed() < LIFETIME && route(address) != Some(&Via::Nic(*mac))
        });
        claims.iter().map(|(address, (mac, _))| (*mac, *address)).collect()
    }
}

/// Records gratuitous ARP, in which sender and target have the same address.
pub async fn watch_arp(socket: Datagrams, views: Views, claims: Claims) {
    loop {
        let packet = socket.receive().await;
        let address = |offset: usize| packet.bytes.get(offset..)?.first_chunk::<4>().copied();
        if let Some(sender) = address(14).filter(|sender| Some(*sender) == address(24)) {
            claims.record(&current(&views), packet.device, sender.into());
        }
    }
}
