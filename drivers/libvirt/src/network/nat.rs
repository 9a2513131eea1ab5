//! The networks that `nat` means: private to the host, with address translation. Projects share one; each that is
//! isolated has its own.
//!
//! No rules of ours are between them: libvirt's reject every new connection from one of its networks to another.

use std::net::Ipv4Addr;

use domain::vm;
use drivers::{DriverError, ErrorKind, Order};
use serde::{Deserialize, Serialize};

use crate::network::subnet::{self, Subnet};

/// The one that projects share.
pub(crate) const SHARED: &str = "novacron-nat";
const SHARED_SUBNET: Subnet = Subnet::of(Ipv4Addr::new(192, 168, 222, 0), 24);

/// What the name of a project's own begins with. The project's follows, so that no two are alike, and it is the same on
/// all hosts: a guest that moves takes it along.
pub(crate) const OWN: &str = "novacron-nat-";

/// The network that a VM's cards on `nat` are attached to; none when it has no such card.
pub(crate) fn name(order: &Order) -> Option<String> {
    let has_card = order.spec.nics.iter().any(|nic| nic.network == vm::Network::Nat);
    has_card.then(|| match order.isolated {
        true => format!("{OWN}{}", order.project),
        false => SHARED.to_owned(),
    })
}

#[derive(Serialize)]
#[serde(rename = "network")]
struct Network<'a> {
    name: &'a str,
    forward: Mode,
    bridge: BridgeName,
    ip: Ip,
}

#[derive(Serialize)]
struct Mode {
    #[serde(rename = "@mode")]
    mode: &'static str,
}

#[derive(Serialize)]
struct BridgeName {
    #[serde(rename = "@name")]
    name: &'static str,
    #[serde(rename = "@stp")]
    stp: &'static str,
    #[serde(rename = "@delay")]
    delay: u8,
}

#[derive(Serialize)]
struct Ip {
    #[serde(rename = "@address")]
    address: Ipv4Addr,
    #[serde(rename = "@netmask")]
    netmask: &'static str,
    dhcp: Dhcp,
}

#[derive(Serialize)]
struct Dhcp {
    range: Range,
}

#[derive(Serialize)]
struct Range {
    #[serde(rename = "@start")]
    start: Ipv4Addr,
    #[serde(rename = "@end")]
    end: Ipv4Addr,
}

/// The definition of one of them, on a host where these addresses are taken.
pub(crate) fn definition(name: &str, taken: &[Subnet]) -> Result<String, DriverError> {
    let full =
        || DriverError::new(ErrorKind::Permanent, "no /24 of 10.192.0.0/10 is free on the host");
    let (bridge, subnet) = match name.strip_prefix(OWN) {
        None => ("novacron0", SHARED_SUBNET),
        // libvirt puts the first number there that is free, and keeps it: a project's name may be too long for a bridge.
        Some(project) => ("novacron-%d", subnet::free(project, taken).ok_or_else(full)?),
    };
    let network = Network {
        name,
        forward: Mode { mode: "nat" },
        bridge: BridgeName { name: bridge, stp: "off", delay: 0 },
        ip: Ip {
            address: subnet.address(1),
            netmask: "255.255.255.0",
            dhcp: Dhcp { range: Range { start: subnet.address(10), end: subnet.address(250) } },
        },
    };
    quick_xml::se::to_string(&network)
        .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
}

/// What libvirt says of a network, anybody's.
#[derive(Deserialize)]
pub(crate) struct Known {
    /// The cards of running guests that are attached to it.
    #[serde(rename = "@connections", default)]
    pub(crate) connections: u32,
    #[serde(default)]
    ip: Vec<KnownIp>,
}

#[derive(Deserialize)]
struct KnownIp {
    #[serde(rename = "@address")]
    address: String,
    #[serde(rename = "@netmask")]
    netmask: Option<String>,
    #[serde(rename = "@prefix")]
    prefix: Option<u32>,
}

impl Known {
    pub(crate) fn read(definition: &str) -> Result<Known, DriverError> {
        quick_xml::de::from_str(definition).map_err(|error| {
            let message = format!("the definition of a network cannot be read: {error}");
            DriverError::new(ErrorKind::Protocol, message)
        })
    }

    /// Its IPv4 addresses.
    pub(crate) fn subnets(&self) -> impl Iterator<Item = Subnet> {
        self.ip.iter().filter_map(|ip| {
            let netmask = ip.netmask.as_ref().and_then(|mask| mask.parse::<Ipv4Addr>().ok());
            let prefix = netmask.map(|mask| mask.to_bits().leading_ones()).or(ip.prefix);
            Some(Subnet::of(ip.address.parse().ok()?, prefix.unwrap_or(24).min(32)))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_project_has_a_network_of_its_own() {
        let xml = definition("novacron-nat-web", &[]).unwrap();
        assert_eq!(
            xml,
            "<network><name>novacron-nat-web</name><forward mode=\"nat\"/>\
             <bridge name=\"novacron-%d\" stp=\"off\" delay=\"0\"/>\
             <ip address=\"10.203.94.1\" netmask=\"255.255.255.0\">\
             <dhcp><range start=\"10.203.94.10\" end=\"10.203.94.250\"/></dhcp></ip></network>"
        );
        let taken: Vec<Subnet> = Known::read(&xml).unwrap().subnets().collect();
        let next = definition("novacron-nat-web", &taken).unwrap();
        assert!(next.contains("\"10.203.95.1\""), "{next}");
    }

    #[test]
    fn anybodys_network_is_read() {
        let rows = [
            (
                "<network><name>lan</name><forward mode='bridge'/><bridge name='br0'/></network>",
                0,
                vec![],
            ),
            (
                "<network connections='2'><name>default</name><ip address='10.1.2.3' prefix='16'/>\
                 <ip family='ipv6' address='fd00::1' prefix='64'/></network>",
                2,
                vec![Subnet::of(Ipv4Addr::new(10, 1, 0, 0), 16)],
            ),
        ];
        for (definition, connections, subnets) in rows {
            let known = Known::read(definition).unwrap();
            assert_eq!(known.connections, connections);
            assert_eq!(known.subnets().collect::<Vec<_>>(), subnets);
        }
    }
}
