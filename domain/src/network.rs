//! Networks that span hosts.

mod host_network;
mod port;
mod prefix;

pub use host_network::{
    Allow, ExternalAddress, GATEWAY_IPV6, GATEWAY_MAC, GroupId, HostNetwork, HostNumber, LocalNic,
    Move, NameRecord, Namespace, NetworkNumber, Peer, PublicKey, PublishedPort, SHARED, Via,
};
pub use port::{InvalidPorts, Ports, Protocol};
pub use prefix::{InvalidPrefix, Prefix};
