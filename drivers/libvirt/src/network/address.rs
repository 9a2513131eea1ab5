//! Guests' IP addresses, from the guest agent or else from the host's DHCP leases.

use std::{collections::BTreeSet, ffi::CStr, net::IpAddr};

use domain::{id::VmId, limit::ADDRESSES_MAX};
use drivers::{DriverError, ErrorKind};
use serde::Deserialize;
use virt::{domain::Domain, error::Error, sys};

use crate::host::CallContext;

/// Timeout of agent commands, seconds.
const TIMEOUT_S: i32 = 5;

/// The part of a live definition with the NICs' MAC addresses.
#[derive(Deserialize)]
struct LiveDomain {
    devices: Devices,
}

#[derive(Deserialize)]
struct Devices {
    #[serde(default)]
    interface: Vec<Nic>,
}

#[derive(Deserialize)]
struct Nic {
    mac: Mac,
}

#[derive(Deserialize)]
struct Mac {
    #[serde(rename = "@address")]
    address: String,
}

impl CallContext {
    /// The addresses of a guest's NICs. Interfaces that exist only inside the guest are skipped, as they are not
    /// reachable.
    pub(crate) fn addresses(&self, id: VmId) -> Result<Vec<IpAddr>, DriverError> {
        let domain = self.require_domain(id)?;
        let live = domain.xml_desc(0).map_err(|error| self.failed(&error))?;
        let live: LiveDomain = quick_xml::de::from_str(&live).map_err(|error| {
            let message = format!("the domain's definition cannot be read: {error}");
            DriverError::new(ErrorKind::Protocol, message)
        })?;
        let nics = live.devices.interface;
        if nics.is_empty() || !domain.is_active().map_err(|error| self.failed(&error))? {
            return Ok(Vec::new());
        }
        let is_nic = |mac: &str| nics.iter().any(|nic| nic.mac.address.eq_ignore_ascii_case(mac));
        let lookup = |source| {
            // This fails without an agent, or without a libvirt network.
            let found = interfaces(&domain, source).unwrap_or_default().into_iter();
            let found = found.filter(|(mac, _)| is_nic(mac)).map(|(_, address)| address);
            found.filter(is_routable).collect::<BTreeSet<IpAddr>>()
        };
        let from_agent = lookup(sys::VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_AGENT);
        let found = match from_agent.is_empty() {
            true => lookup(sys::VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_LEASE),
            false => from_agent,
        };
        Ok(found.into_iter().take(ADDRESSES_MAX).collect())
    }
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
