//! The `nat` networks: private to the host, with address translation. Projects share one, except that each isolated
//! project has its own.
//!
//! The driver adds no firewall rules: libvirt's own rules reject new connections from one of its networks to another.

use std::net::Ipv4Addr;

use drivers::{Connection, DriverError, ErrorKind, LaunchSpec};
use serde::{Deserialize, Serialize};

use crate::network::subnet::{self, Subnet};

/// Name of the shared network.
pub(crate) const SHARED: &str = "novacron-nat";
const SHARED_SUBNET: Subnet = Subnet::of(Ipv4Addr::new(192, 168, 222, 0), 24);

/// Prefix of an isolated project's network, followed by the project's name. The name is the same on all hosts, because
/// a migrating guest keeps it.
pub(crate) const PROJECT_PREFIX: &str = "novacron-nat-";

/// The network for a VM's NICs on its host's NAT; `None` if it has none.
pub(crate) fn name(launch: &LaunchSpec) -> Option<String> {
    let is_on_nat = |(position, _)| launch.connection(position) == Ok(Connection::HostNat);
    (0..).zip(&launch.spec.nics).any(is_on_nat).then(|| network_of(launch))
}

/// The network that a VM's NIC on its host's NAT gets now.
pub(crate) fn network_of(launch: &LaunchSpec) -> String {
    match launch.isolated {
        true => format!("{PROJECT_PREFIX}{}", launch.project),
        false => SHARED.to_owned(),
    }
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

/// The definition of a `nat` network. A project's network avoids the subnets in `taken`.
pub(crate) fn definition(name: &str, taken: &[Subnet]) -> Result<String, DriverError> {
    let full =
        || DriverError::new(ErrorKind::Permanent, "no /24 of 10.192.0.0/10 is free on the host");
    let (bridge, subnet) = match name.strip_prefix(PROJECT_PREFIX) {
        None => ("novacron0", SHARED_SUBNET),
        // libvirt replaces `%d` with the first free number and keeps it. A project's name may be too long for a bridge.
        Some(project) => ("novacron-%d", subnet::find_free(project, taken).ok_or_else(full)?),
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

/// Makes a definition's DHCP server identify guests by MAC address. Clones share their client identifier, which
/// many guests derive from /etc/machine-id. `None` if the definition has options for dnsmasq already.
pub(crate) fn ignoring_client_ids(definition: &str) -> Option<String> {
    const NAMESPACE: &str = "http://libvirt.org/schemas/network/dnsmasq/1.0";
    let body = definition.trim_end().strip_prefix("<network")?.strip_suffix("</network>")?;
    let options =
        r#"<dnsmasq:options><dnsmasq:option value="dhcp-ignore-clid"/></dnsmasq:options>"#;
    (!body.contains(NAMESPACE))
        .then(|| format!(r#"<network xmlns:dnsmasq="{NAMESPACE}"{body}{options}</network>"#))
}

/// The definition of any libvirt network.
#[derive(Deserialize)]
pub(crate) struct NetworkInfo {
    /// The number of running guests' NICs on the network.
    #[serde(rename = "@connections", default)]
    pub(crate) connections: u32,
    #[serde(default)]
    ip: Vec<IpInfo>,
}

#[derive(Deserialize)]
struct IpInfo {
    #[serde(rename = "@address")]
    address: String,
    #[serde(rename = "@netmask")]
    netmask: Option<String>,
    #[serde(rename = "@prefix")]
    prefix: Option<u32>,
}

impl NetworkInfo {
    pub(crate) fn read(definition: &str) -> Result<NetworkInfo, DriverError> {
        quick_xml::de::from_str(definition).map_err(|error| {
            let message = format!("the definition of a network cannot be read: {error}");
            DriverError::new(ErrorKind::Protocol, message)
        })
    }

    /// The network's IPv4 subnets.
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
    fn project_network_gets_its_own_subnet() {
        let xml = definition("novacron-nat-web", &[]).unwrap();
        assert_eq!(
            xml,
            "<network><name>novacron-nat-web</name><forward mode=\"nat\"/>\
             <bridge name=\"novacron-%d\" stp=\"off\" delay=\"0\"/>\
             <ip address=\"10.203.94.1\" netmask=\"255.255.255.0\">\
             <dhcp><range start=\"10.203.94.10\" end=\"10.203.94.250\"/></dhcp></ip></network>"
        );
        let taken: Vec<Subnet> = NetworkInfo::read(&xml).unwrap().subnets().collect();
        let next = definition("novacron-nat-web", &taken).unwrap();
        assert!(next.contains("\"10.203.95.1\""), "{next}");
    }

    #[test]
    fn option_to_ignore_client_ids_is_added_once() {
        let changed = ignoring_client_ids(&definition(SHARED, &[]).unwrap()).unwrap();
        let document = roxmltree::Document::parse(&changed).unwrap();
        let option = document.descendants().find(|node| node.has_tag_name("option")).unwrap();
        assert_eq!(option.attribute("value"), Some("dhcp-ignore-clid"));
        assert_eq!(
            NetworkInfo::read(&changed).unwrap().subnets().collect::<Vec<_>>(),
            [SHARED_SUBNET]
        );
        assert_eq!(ignoring_client_ids(&changed), None);
    }

    #[test]
    fn foreign_networks_are_parsed() {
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
            let info = NetworkInfo::read(definition).unwrap();
            assert_eq!(info.connections, connections);
            assert_eq!(info.subnets().collect::<Vec<_>>(), subnets);
        }
    }
}
