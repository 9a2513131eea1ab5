//! A NIC and its `<interface>` element.
//!
//! The driver connects some taps itself. Their connection is in the NIC's alias, which libvirt changes atomically with
//! the NIC and migrates with the guest.

use std::net::Ipv4Addr;

use domain::{
    network::Vlan,
    vm::{DiskBus, Mac, Os, VmSpec},
};
use drivers::{DriverError, ErrorKind, RoutedNic};
use serde::{Deserialize, Serialize};

/// A NIC that a guest has, or should have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Nic {
    pub(crate) mac: Mac,
    pub(crate) attachment: Attachment,
    pub(crate) is_link_down: bool,
    pub(crate) model: Model,
}

/// The guest's side of a NIC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Model {
    #[default]
    Virtio,
    /// virtio with this number of queues.
    Multiqueue(u32),
    /// An Intel card, for a guest without virtio drivers.
    E1000e,
}

impl Model {
    /// Most queues of a NIC. Each takes a thread on the host.
    const QUEUES_MAX: u32 = 8;

    pub(crate) fn of(spec: &VmSpec, vcpus: u32, is_version_2: bool) -> Model {
        match spec.disk_bus {
            DiskBus::Sata if is_version_2 || spec.os == Os::Windows => Model::E1000e,
            DiskBus::Virtio if is_version_2 && vcpus > 1 => {
                Model::Multiqueue(vcpus.min(Model::QUEUES_MAX))
            }
            DiskBus::Sata | DiskBus::Virtio => Model::Virtio,
        }
    }
}

/// The host's side of a NIC.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Attachment {
    /// A libvirt network.
    Network(String),
    /// A Linux bridge, untagged.
    Bridge(String),
    OpenVswitch {
        bridge: String,
        vlan: Option<u16>,
    },
    /// A VLAN on a Linux bridge. The driver connects the tap, because libvirt 9.0 cannot tag such a port.
    Vlan(Vlan),
    /// `novacron-net` connects the tap.
    Routed(RoutedNic),
    /// Anything else that an adopted guest has.
    Other,
}

impl Attachment {
    /// Whether libvirt only creates the tap, and leaves it unconnected.
    pub(crate) const fn is_connected_by_driver(&self) -> bool {
        matches!(self, Attachment::Vlan(_) | Attachment::Routed(_))
    }
}

impl Nic {
    /// Whether two NICs are equivalent. A guest keeps the `nat` network and the MTU that it was started with.
    pub(crate) fn is_same(&self, other: &Nic) -> bool {
        self.mac == other.mac
            && match (&self.attachment, &other.attachment) {
                (Attachment::Network(_), Attachment::Network(_)) => true,
                (Attachment::Routed(one), Attachment::Routed(other)) => {
                    (one.namespace, one.ipv4) == (other.namespace, other.ipv4)
                }
                (one, other) => one == other,
            }
    }

    pub(crate) fn to_xml(&self) -> Result<String, DriverError> {
        quick_xml::se::to_string(&Interface::from(self))
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
    }
}

/// An `<interface>` element.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename = "interface", default)]
pub(crate) struct Interface {
    #[serde(rename = "@type")]
    kind: String,
    mac: Address,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<Source>,
    #[serde(skip_serializing_if = "Option::is_none")]
    vlan: Option<Tags>,
    #[serde(skip_serializing_if = "Option::is_none")]
    virtualport: Option<Kind>,
    #[serde(skip_serializing_if = "Option::is_none")]
    target: Option<Target>,
    model: Kind,
    #[serde(skip_serializing_if = "Option::is_none")]
    driver: Option<Queues>,
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<Link>,
    #[serde(skip_serializing_if = "Option::is_none")]
    mtu: Option<Mtu>,
    #[serde(skip_serializing_if = "Option::is_none")]
    alias: Option<Alias>,
}

#[derive(Default, Serialize, Deserialize)]
struct Address {
    #[serde(rename = "@address")]
    address: String,
}

#[derive(Default, Serialize, Deserialize)]
struct Source {
    #[serde(rename = "@network", skip_serializing_if = "Option::is_none")]
    network: Option<String>,
    /// libvirt also sets it for a NIC on one of its networks.
    #[serde(rename = "@bridge", skip_serializing_if = "Option::is_none")]
    bridge: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Tags {
    #[serde(default)]
    tag: Vec<Tag>,
}

#[derive(Serialize, Deserialize)]
struct Tag {
    #[serde(rename = "@id")]
    id: u16,
}

#[derive(Default, Serialize, Deserialize)]
struct Kind {
    #[serde(rename = "@type", default)]
    kind: String,
}

#[derive(Serialize, Deserialize)]
struct Target {
    #[serde(rename = "@dev", default)]
    device: String,
}

#[derive(Serialize, Deserialize)]
struct Queues {
    #[serde(rename = "@queues")]
    count: Option<u32>,
}

#[derive(Serialize, Deserialize)]
struct Link {
    #[serde(rename = "@state")]
    state: String,
}

#[derive(Serialize, Deserialize)]
struct Mtu {
    #[serde(rename = "@size")]
    bytes: u32,
}

#[derive(Serialize, Deserialize)]
struct Alias {
    #[serde(rename = "@name")]
    name: String,
}

const OPEN_VSWITCH: &str = "openvswitch";
const E1000E: &str = "e1000e";

impl From<&Nic> for Interface {
    fn from(nic: &Nic) -> Interface {
        let of_kind = |kind: &str| Interface {
            kind: kind.to_owned(),
            mac: Address { address: nic.mac.to_string() },
            model: Kind {
                kind: if nic.model == Model::E1000e { E1000E } else { "virtio" }.to_owned(),
            },
            driver: match nic.model {
                Model::Multiqueue(count) => Some(Queues { count: Some(count) }),
                Model::Virtio | Model::E1000e => None,
            },
            link: nic.is_link_down.then(|| Link { state: "down".to_owned() }),
            ..Interface::default()
        };
        let on_bridge = |bridge: &String| Interface {
            source: Some(Source { network: None, bridge: Some(bridge.clone()) }),
            ..of_kind("bridge")
        };
        // An alias has only letters, digits, `_` and `-`.
        let tap = |connection: String| Interface {
            target: Some(Target { device: nic.mac.tap_name() }),
            alias: Some(Alias { name: format!("{}{connection}", alias_prefix(nic.mac)) }),
            ..of_kind("ethernet")
        };
        match &nic.attachment {
            Attachment::Network(name) => Interface {
                source: Some(Source { network: Some(name.clone()), bridge: None }),
                ..of_kind("network")
            },
            Attachment::Bridge(bridge) => on_bridge(bridge),
            Attachment::OpenVswitch { bridge, vlan } => Interface {
                vlan: vlan.map(|id| Tags { tag: vec![Tag { id }] }),
                virtualport: Some(Kind { kind: OPEN_VSWITCH.to_owned() }),
                ..on_bridge(bridge)
            },
            Attachment::Vlan(Vlan { bridge, id }) => {
                let bytes = bridge.to_string().into_bytes();
                let bytes: Vec<String> = bytes.iter().map(u8::to_string).collect();
                tap(format!("vlan-{id}-{}", bytes.join("_")))
            }
            Attachment::Routed(RoutedNic { mtu, ipv4, namespace }) => Interface {
                mtu: Some(Mtu { bytes: u32::from(*mtu) }),
                ..tap(format!("routed-{namespace}-{}", ipv4.to_string().replace('.', "_")))
            },
            // Enough to unplug it: libvirt looks only at the MAC address.
            Attachment::Other => of_kind("ethernet"),
        }
    }
}

/// libvirt keeps only aliases that begin with `ua-`.
fn alias_prefix(mac: Mac) -> String {
    format!("ua-{}-", mac.tap_name())
}

impl Interface {
    /// `None` if its MAC address is invalid, which libvirt does not allow.
    pub(crate) fn to_nic(&self) -> Option<Nic> {
        let octets = self.mac.address.split(':').map(|octet| u8::from_str_radix(octet, 16).ok());
        let mac = Mac::from_bytes(octets.collect::<Option<Vec<u8>>>()?.try_into().ok()?);
        let is_open_vswitch = self.virtualport.as_ref().is_some_and(|it| it.kind == OPEN_VSWITCH);
        let network = self.source.as_ref().and_then(|source| source.network.clone());
        let attachment = match (network, self.bridge().map(str::to_owned)) {
            (Some(network), _) => Attachment::Network(network),
            (None, Some(bridge)) if is_open_vswitch => {
                let vlan = self.vlan.as_ref().and_then(|it| it.tag.first()).map(|tag| tag.id);
                Attachment::OpenVswitch { bridge, vlan }
            }
            (None, Some(bridge)) => Attachment::Bridge(bridge),
            (None, None) => self.parse_alias(mac).unwrap_or(Attachment::Other),
        };
        let is_link_down = self.link.as_ref().is_some_and(|link| link.state == "down");
        let model = match self.driver.as_ref().and_then(|queues| queues.count) {
            _ if self.model.kind == E1000E => Model::E1000e,
            queues => queues.map_or(Model::Virtio, Model::Multiqueue),
        };
        Some(Nic { mac, attachment, is_link_down, model })
    }

    /// Whether it is a virtual function of the host's NIC, and so none of the spec's NICs.
    pub(crate) fn is_host_device(&self) -> bool {
        self.kind == "hostdev"
    }

    /// The bridge to which libvirt has connected the tap.
    pub(crate) fn bridge(&self) -> Option<&str> {
        self.source.as_ref()?.bridge.as_deref()
    }

    /// The name of the tap of a running guest.
    pub(crate) fn device(&self) -> Option<&str> {
        self.target.as_ref().map(|target| target.device.as_str()).filter(|it| !it.is_empty())
    }

    fn parse_alias(&self, mac: Mac) -> Option<Attachment> {
        let mut parts = self.alias.as_ref()?.name.strip_prefix(&alias_prefix(mac))?.split('-');
        let (kind, number) = (parts.next()?, parts.next()?);
        let bytes = parts.next()?.split('_').map(|byte| byte.parse().ok());
        let bytes = bytes.collect::<Option<Vec<u8>>>()?;
        match kind {
            "vlan" => Some(Attachment::Vlan(Vlan {
                bridge: String::from_utf8(bytes).ok()?.parse().ok()?,
                id: number.parse().ok()?,
            })),
            "routed" => Some(Attachment::Routed(RoutedNic {
                mtu: self.mtu.as_ref()?.bytes.try_into().ok()?,
                ipv4: Ipv4Addr::from(<[u8; 4]>::try_from(bytes).ok()?),
                namespace: number.parse().ok()?,
            })),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nic(attachment: Attachment) -> Nic {
        Nic {
            mac: Mac::from_bytes([0x52, 0x54, 0, 0xaa, 0, 1]),
            attachment,
            is_link_down: false,
            model: Model::Virtio,
        }
    }

    fn routed(mtu: u16, last: u8, namespace: u32) -> Attachment {
        Attachment::Routed(RoutedNic { mtu, ipv4: Ipv4Addr::new(10, 200, 0, last), namespace })
    }

    fn vlan(bridge: &str, id: u16) -> Attachment {
        Attachment::Vlan(Vlan { bridge: bridge.parse().unwrap(), id })
    }

    #[test]
    fn every_attachment_is_read_back_from_its_xml() {
        let check = |attachment: Attachment, parts: &[&str]| {
            for (is_link_down, model) in
                [(false, Model::Virtio), (true, Model::Multiqueue(4)), (true, Model::E1000e)]
            {
                let nic = Nic { is_link_down, model, ..nic(attachment.clone()) };
                let xml = nic.to_xml().unwrap();
                assert!(parts.iter().all(|part| xml.contains(part)), "{xml}");
                let read = quick_xml::de::from_str::<Interface>(&xml).unwrap();
                assert_eq!(read.to_nic(), Some(nic));
                let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
                assert!(read.alias.is_none_or(|alias| alias.name.chars().all(is_allowed)), "{xml}");
            }
        };
        check(
            Attachment::Network("novacron-nat".to_owned()),
            &[r#"<interface type="network">"#, r#"<source network="novacron-nat"/>"#],
        );
        check(
            routed(1370, 5, 1),
            &[r#"type="ethernet""#, r#"<target dev="nvt525400aa0001"/>"#, r#"<mtu size="1370"/>"#],
        );
        check(
            Attachment::OpenVswitch { bridge: "br0".to_owned(), vlan: Some(20) },
            &[r#"<vlan><tag id="20"/></vlan><virtualport type="openvswitch"/>"#],
        );
        for name in ["br_lan", "vmbr0.100", "br-0", "a\"b'<c>&d", "brücke"] {
            check(Attachment::Bridge(name.to_owned()), &[r#"type="bridge""#]);
            check(vlan(name, 4094), &[r#"type="ethernet""#]);
        }
    }

    #[test]
    fn nic_is_replugged_only_for_another_network_or_address() {
        let network = |name: &str| Attachment::Network(name.to_owned());
        for (one, other, is_same) in [
            (network("novacron-nat"), network("novacron-nat-web"), true),
            (network("novacron-nat"), Attachment::Bridge("br0".to_owned()), false),
            (network("novacron-nat"), routed(1370, 5, 1), false),
            (routed(1370, 5, 1), routed(1450, 5, 1), true),
            (routed(1370, 5, 1), routed(1370, 6, 1), false),
            (routed(1370, 5, 1), routed(1370, 5, 7), false),
            (vlan("br0", 20), vlan("br0", 21), false),
            (vlan("br0", 20), Attachment::Bridge("br0".to_owned()), false),
        ] {
            assert_eq!(nic(one.clone()).is_same(&nic(other.clone())), is_same, "{one:?} {other:?}");
        }
        let first = nic(network("novacron-nat"));
        assert!(!first.is_same(&Nic { mac: Mac::from_bytes([2; 6]), ..first.clone() }));
    }
}
