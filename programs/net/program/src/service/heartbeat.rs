//! Heartbeats between hosts. They take the same path as guests' packets and are as large as the MTU, so they prove that
//! the tunnel works.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};

use domain::network::HostNumber;
use parking_lot::Mutex;

use super::{View, Views, current, socket::Datagrams};
use crate::layout;

const INTERVAL: Duration = Duration::from_secs(5);
/// The headers of IPv6 and UDP.
const HEADER_BYTES: u16 = 48;

/// The time of each peer's latest heartbeat.
#[derive(Clone, Default)]
pub struct Heartbeats(Arc<Mutex<BTreeMap<HostNumber, Instant>>>);

impl Heartbeats {
    pub fn ages_ms(&self, view: &View) -> Vec<(HostNumber, u64)> {
        let mut heartbeats = self.0.lock();
        heartbeats.retain(|peer, _| view.plan.peers.contains_key(peer));
        let age = |time: &Instant| u64::try_from(time.elapsed().as_millis()).unwrap_or(u64::MAX);
        heartbeats.iter().map(|(peer, time)| (*peer, age(time))).collect()
    }
}

pub async fn serve(socket: Datagrams, views: Views, heartbeats: Heartbeats) {
    let mut interval = tokio::time::interval(INTERVAL);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = interval.tick() => {
                let view = current(&views);
                view.plan.peers.keys().for_each(|peer| send(&socket, &view, *peer));
            }
            packet = socket.receive() => {
                let Some(SocketAddr::V6(from)) = packet.from else { continue };
                let (view, peer) = (current(&views), from.ip().segments()[7]);
                let is_first = view.plan.peers.contains_key(&peer)
                    && heartbeats.0.lock().insert(peer, Instant::now()).is_none();
                if is_first {
                    send(&socket, &view, peer);
                }
            }
        }
    }
}

fn send(socket: &Datagrams, view: &View, number: HostNumber) {
    let (Some(tunnel), Some(peer)) = (view.tunnel, view.plan.peers.get(&number)) else { return };
    let bytes = peer.mtu.clamp(layout::MTU_MIN, layout::mtu(&view.plan)) - HEADER_BYTES;
    let to = layout::tunnel_ipv6(number);
    socket.send6(&vec![0; bytes.into()], tunnel, to, layout::HEARTBEAT_PORT);
}
