//! The protocol between `novacron-net` and its host's node and driver: one request and one response for each
//! connection to a Unix socket, both in MessagePack. A request ends when the client closes its side.
//!
//! The node sends plans and reads the status. The driver hands over a guest's device before the guest runs. All
//! requests are idempotent.

mod client;
pub mod tunnel;

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

pub use client::{Client, Error};
use domain::{
    id::VmId,
    network::{HostNetwork, HostNumber, Prefix, Protocol, PublicKey},
    vm::Mac,
};
use serde::{Deserialize, Serialize};
use tunnel::Dialling;

/// The largest request or response, bytes.
pub const MESSAGE_BYTES_MAX: u64 = 256 << 20;

/// The host's device that leads to the guests in the shared namespace.
pub const HOST_DEVICE: &str = "nvo";

/// A request. Each has a method of the same name in [`Client`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request<'a> {
    /// Replaces the plan.
    Apply(Cow<'a, HostNetwork>),
    /// Connects the device of this VM's NIC.
    Attach(VmId, Mac),
    /// Opens a TCP connection to this port of this VM's NIC. The socket comes with the response's first byte.
    Connect(VmId, Mac, u16),
    /// Replaces the tunnels to rented machines.
    Dial(Cow<'a, Dialling>),
    /// Opens a TCP connection to the agent of the rented machine that has this NIC. It responds like `Connect`.
    ConnectAgent(Mac),
    /// Asks for the [`Link`] that has this address.
    Link(IpAddr),
    /// Asks for the [`Status`].
    Status,
    /// Asks for the last plan.
    Plan,
    /// Removes the plan, and everything that was created for it.
    Clear,
}

/// The reason why a request failed. A response is a `Result` with this error.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// The plan does not have the NIC. A later one may.
    NotPlanned,
    /// Any other reason, as a message.
    Failed(String),
}

/// The facts about a host that the cluster needs before it makes a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The host's WireGuard key. It stays while the state directory does.
    pub key: PublicKey,
    /// The UDP port of its tunnels.
    pub port: u16,
    /// The MTU of the device that has the given address, or else of the default route's, bytes.
    pub mtu: u16,
    /// Its addresses, except loopback and link-local ones.
    pub addresses: BTreeSet<IpAddr>,
    /// The prefixes of its addresses and routes, except default routes and the routes of the plan.
    pub prefixes: BTreeSet<Prefix>,
    /// The ports on which it listens, except on loopback and, for UDP, in the ephemeral range.
    pub ports: BTreeSet<(Protocol, u16)>,
    /// Always true. A node of 0.2.0 sends [`Request::Dial`] only if it is set.
    pub dials: bool,
}

/// The observed state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// False after a reboot, until the node sends a plan.
    pub has_plan: bool,
    /// The parts of the plan that are not in effect, as messages. The process retries them.
    pub problems: Vec<String>,
    /// The age of each peer's latest heartbeat, ms. Peers send one every 5 s through the tunnel, as large as the MTU.
    /// A peer is missing if none has arrived since the process started.
    pub heard_ms: BTreeMap<HostNumber, u64>,
    /// The counters of the attached NICs.
    pub nics: BTreeMap<Mac, Counters>,
    /// The allowed addresses that a guest has announced in the last 30 s, although their routes lead elsewhere.
    pub claims: BTreeSet<(Mac, IpAddr)>,
    /// The age of each rented machine's latest response, ms. The process probes it every 2 s. A machine is missing if
    /// it has not responded since its tunnel was opened.
    pub machines_heard_ms: BTreeMap<Mac, u64>,
}

/// A NIC's traffic since its device was created, from the guest's side.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// With Ethernet headers.
    pub received_bytes: u64,
    /// With Ethernet headers, and with the packets that rules dropped.
    pub sent_bytes: u64,
    /// A packet that is not segmented yet counts once.
    pub received_packets: u64,
    /// A packet that is not segmented yet counts once.
    pub sent_packets: u64,
}
