//! Guests' IP addresses, from the guest agent or else from the host's DHCP leases.
//!
//! A migrated guest keeps an address for which the target has no lease. So the source stores its leases in the
//! domain's metadata, which migrates with the guest.

use std::{
    collections::BTreeSet,
    ffi::CStr,
    net::{IpAddr, Ipv6Addr},
};

use domain::{id::VmId, limit::ADDRESSES_MAX, network::SHARED};
use drivers::DriverError;
use virt::{domain::Domain, error::Error, sys};

use crate::{
    host::CallContext,
    libvirt::live,
    network::interface::{Attachment, Interface},
};

/// Timeout of agent commands, seconds.
const TIMEOUT_S: i32 = 5;
/// The XML namespace of the stored leases.
const NAMESPACE: &str = "urn:novacron:leases";
const ELEMENT: i32 = sys::VIR_DOMAIN_METADATA_ELEMENT.cast_signed();

/// IP addresses, each with the MAC address of its NIC.
type NicAddresses = Vec<(String, IpAddr)>;

/// An address at which a guest may be reachable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Endpoint {
    /// The host's device that leads to the NIC.
    pub(crate) device: String,
    /// Set on a bridge, where only the MAC address can be trusted. A routed NIC can use no other NIC's address.
    pub(crate) mac: Option<[u8; 6]>,
    pub(crate) address: IpAddr,
}

impl Interface {
    fn has_mac(&self, mac: &str) -> bool {
        self.to_nic().is_some_and(|nic| nic.mac.to_string().eq_ignore_ascii_case(mac))
    }

    /// `None` if the NIC is on no bridge, or a packet to the address could leave the bridge's network.
    fn endpoint(&self, address: IpAddr) -> Option<Endpoint> {
        let is_on_link = match address {
            IpAddr::V4(v4) => {
                is_routable(&address)
                    && !(v4.is_unspecified() || v4.is_multicast() || v4.is_broadcast())
            }
            // Linux ignores SO_DONTROUTE for IPv6.
            IpAddr::V6(v6) => v6.is_unicast_link_local(),
        };
        let device = self.bridge().filter(|_| is_on_link)?.to_owned();
        Some(Endpoint { device, mac: Some(self.to_nic()?.mac.bytes()), address })
    }

    /// The assigned address of a routed NIC. `None` on a private network: for the host, that address may be another
    /// guest's.
    fn routed_endpoint(&self) -> Option<Endpoint> {
        let Attachment::Routed(nic) = self.to_nic()?.attachment else { return None };
        let (device, address) = (net_protocol::HOST_DEVICE.to_owned(), nic.ipv4.into());
        (nic.namespace == SHARED).then_some(Endpoint { device, mac: None, address })
    }

    /// The link-local address that many guests derive from the MAC address (EUI-64).
    fn link_local(&self) -> Option<(String, IpAddr)> {
        let mac = self.to_nic()?.mac;
        let [a, b, c, d, e, f] = mac.bytes();
        let octets = [0xfe, 0x80, 0, 0, 0, 0, 0, 0, a ^ 2, b, c, 0xff, 0xfe, d, e, f];
        Some((mac.to_string(), Ipv6Addr::from(octets).into()))
    }
}

impl CallContext {
    /// The addresses of a guest's NICs. Interfaces that exist only inside the guest are skipped, as they are not
    /// reachable.
    pub(crate) fn addresses(&self, id: VmId) -> Result<Vec<IpAddr>, DriverError> {
        let domain = self.libvirt().require_domain(id)?;
        let nics = live::interfaces(&domain)?;
        if nics.is_empty() || !domain.is_active().map_err(|error| self.libvirt().failed(&error))? {
            return Ok(Vec::new());
        }
        let of_nics = |found: NicAddresses| {
            let found = found.into_iter().filter(|(mac, _)| nics.iter().any(|it| it.has_mac(mac)));
            found.map(|(_, address)| address).filter(is_routable).collect::<BTreeSet<IpAddr>>()
        };
        let from_agent = of_nics(lookup(&domain, sys::VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_AGENT));
        let found = match from_agent.is_empty() {
            true => of_nics(leases(&domain)),
            false => from_agent,
        };
        Ok(found.into_iter().take(ADDRESSES_MAX).collect())
    }

    /// The endpoints of a running guest that the host knows without asking it, the likeliest first.
    pub(crate) fn known_endpoints(&self, id: VmId) -> Result<Vec<Endpoint>, DriverError> {
        self.check_running(id)?;
        let domain = self.libvirt().require_domain(id)?;
        let nics = live::interfaces(&domain)?;
        let mut found = lookup(&domain, sys::VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_LEASE);
        found.extend(stored_leases(&domain));
        // libvirt 9.0 can fail to read this table.
        found.extend(parse_neighbours(
            &std::fs::read_to_string("/proc/net/arp").unwrap_or_default(),
        ));
        found.extend(nics.iter().filter_map(Interface::link_local));
        let routed = nics.iter().filter_map(Interface::routed_endpoint);
        Ok(routed.chain(endpoints(&nics, found)).collect())
    }

    /// The endpoints that the guest's agent reports.
    pub(crate) fn reported_endpoints(&self, id: VmId) -> Result<Vec<Endpoint>, DriverError> {
        let domain = self.libvirt().require_domain(id)?;
        let found = lookup(&domain, sys::VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_AGENT);
        Ok(endpoints(&live::interfaces(&domain)?, found))
    }
}

fn endpoints(nics: &[Interface], found: NicAddresses) -> Vec<Endpoint> {
    let mut endpoints = Vec::new();
    for (mac, address) in found {
        let endpoint =
            nics.iter().find(|nic| nic.has_mac(&mac)).and_then(|nic| nic.endpoint(address));
        if endpoints.len() < ADDRESSES_MAX
            && let Some(endpoint) = endpoint.filter(|endpoint| !endpoints.contains(endpoint))
        {
            endpoints.push(endpoint);
        }
    }
    endpoints
}

/// Parses /proc/net/arp. Columns: IP address, hardware type, flags, MAC address, and others.
fn parse_neighbours(table: &str) -> NicAddresses {
    let parse = |line: &str| {
        let mut columns = line.split_whitespace();
        let address = columns.next()?.parse().ok()?;
        Some((columns.nth(2)?.to_owned(), address))
    };
    table.lines().filter_map(parse).collect()
}

/// Empty if the source is missing: the guest has no agent, or is on no libvirt network.
fn lookup(domain: &Domain, source: u32) -> NicAddresses {
    interfaces(domain, source).unwrap_or_default()
}

/// The leases of this host, and for NICs without one, those of the host from which the guest came.
fn leases(domain: &Domain) -> NicAddresses {
    let mut leases = lookup(domain, sys::VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_LEASE);
    let mut stored = stored_leases(domain);
    stored.retain(|(mac, _)| !leases.iter().any(|(leased, _)| leased == mac));
    leases.append(&mut stored);
    leases
}

/// Stores the leases of a guest that is about to migrate. They are dropped when the guest ends.
pub(crate) fn store_leases(domain: &Domain) {
    let leases = leases(domain).into_iter().take(ADDRESSES_MAX);
    let leases: Vec<_> = leases.map(|(mac, address)| format!("{mac}={address}")).collect();
    if leases.is_empty() {
        return;
    }
    let (text, live) =
        (format!("<leases>{}</leases>", leases.join(" ")), sys::VIR_DOMAIN_AFFECT_LIVE);
    if let Err(error) =
        domain.set_metadata(ELEMENT, Some(&text), Some("leases"), Some(NAMESPACE), live)
    {
        tracing::warn!(%error, "cannot store the guest's addresses; the target may not know them");
    }
}

fn stored_leases(domain: &Domain) -> NicAddresses {
    let stored = domain.metadata(ELEMENT, Some(NAMESPACE), sys::VIR_DOMAIN_AFFECT_LIVE);
    let stored = stored.unwrap_or_default();
    let Ok(document) = roxmltree::Document::parse(&stored) else { return Vec::new() };
    let parse = |lease: &str| {
        let (mac, address) = lease.split_once('=')?;
        Some((mac.to_owned(), address.parse().ok()?))
    };
    document.root_element().text().unwrap_or_default().split(' ').filter_map(parse).collect()
}

/// Whether an address is neither loopback nor link-local.
fn is_routable(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => !address.is_loopback() && !address.is_link_local(),
        IpAddr::V6(address) => !address.is_loopback() && !address.is_unicast_link_local(),
    }
}

/// Lists IP addresses with their NIC's MAC address. The virt crate's wrapper for this call leaks memory.
#[allow(unsafe_code, reason = "frees memory that libvirt allocates")]
fn interfaces(domain: &Domain, source: u32) -> Result<Vec<(String, IpAddr)>, Error> {
    let text = |text: *const std::ffi::c_char| {
        // SAFETY: libvirt's strings end with a NUL and live until they are freed below.
        (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned())
    };
    let mut found = std::ptr::null_mut();
    // SAFETY: the domain lives as long as the reference, and the pointer is to a local.
    let count = unsafe {
        // By default libvirt waits forever.
        sys::virDomainAgentSetResponseTimeout(domain.as_ptr(), TIMEOUT_S, 0);
        sys::virDomainInterfaceAddresses(domain.as_ptr(), &mut found, source, 0)
    };
    let count = usize::try_from(count).map_err(|_| Error::last_error())?;
    let mut addresses = Vec::new();
    for index in 0..count {
        // SAFETY: libvirt has allocated an array of `count` interfaces, each with `naddrs` addresses. Each interface is
        // freed once, after its strings were copied.
        unsafe {
            let interface = *found.add(index);
            let mac = text((*interface).hwaddr).unwrap_or_default();
            for number in 0..(*interface).naddrs as usize {
                let address = text((*(*interface).addrs.add(number)).addr);
                let address = address.and_then(|address| address.parse().ok());
                addresses.extend(address.map(|address| (mac.clone(), address)));
            }
            sys::virDomainInterfaceFree(interface);
        }
    }
    // SAFETY: the array is from malloc, as libvirt documents, and its elements have been freed.
    unsafe { libc::free(found.cast()) };
    Ok(addresses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoints_are_on_the_link_of_the_guests_own_nics() {
        let nics = [
            "<interface><mac address='52:54:00:aa:00:01'/><source network='n' bridge='br&amp;0'/></interface>",
            "<interface><mac address='52:54:00:aa:00:02'/><source dev='eth0'/></interface>",
        ];
        let nics = nics.map(|xml| quick_xml::de::from_str::<Interface>(xml).unwrap());
        let check = |nic: u8, address: &str, is_tried: bool| {
            let address = address.parse().unwrap();
            let found = endpoints(&nics, vec![(format!("52:54:00:AA:00:0{nic}"), address); 2]);
            let mac = Some([0x52, 0x54, 0, 0xaa, 0, 1]);
            let expected = Endpoint { device: "br&0".to_owned(), mac, address };
            assert_eq!(found, Vec::from_iter(is_tried.then_some(expected)), "{address}");
        };
        check(1, "192.168.222.10", true);
        check(1, "fe80::1", true);
        check(2, "192.168.222.10", false);
        check(3, "192.168.222.10", false);
        for address in ["127.0.0.1", "0.0.0.0", "169.254.0.1", "224.0.0.1", "::1", "2001:db8::1"] {
            check(1, address, false);
        }
        assert_eq!(nics[0].link_local().unwrap().1.to_string(), "fe80::5054:ff:feaa:1");
    }

    #[test]
    fn routed_nic_is_reached_only_at_its_assigned_address_in_the_shared_namespace() {
        let (mac, ipv4) = (domain::vm::Mac::from_bytes([2; 6]), [10, 200, 0, 5].into());
        for (namespace, expected) in [(SHARED, Some(IpAddr::V4(ipv4))), (7, None)] {
            let attachment = Attachment::Routed(drivers::RoutedNic { mtu: 1370, ipv4, namespace });
            let nic = crate::network::interface::Nic {
                mac,
                attachment,
                is_link_down: false,
                model: Default::default(),
            };
            let nic = Interface::from(&nic);
            assert_eq!(nic.routed_endpoint().map(|endpoint| endpoint.address), expected);
            assert_eq!(endpoints(&[nic], vec![(mac.to_string(), [10, 200, 0, 6].into())]), []);
        }
    }

    #[test]
    fn neighbour_table_gives_addresses_by_mac() {
        let table = "IP address  HW type  Flags  HW address         Mask  Device\n\
                     10.0.0.7    0x1      0x2    52:54:00:aa:00:01  *     br0\n";
        let expected = ("52:54:00:aa:00:01".to_owned(), IpAddr::from([10, 0, 0, 7]));
        assert_eq!(parse_neighbours(table), [expected]);
    }
}
