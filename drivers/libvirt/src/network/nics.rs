//! NICs: their XML, and hotplug. A NIC is identified by its MAC address.

use domain::vm::Network;
use drivers::{DriverError, LaunchSpec};
use serde::Serialize;
use virt::domain::Domain;

use crate::{
    disk::volume::not_released_error,
    host::CallContext,
    libvirt::live::{self, AttachedNic},
    network::nat,
    record::Record,
};

/// An `<interface>` element, for a definition or for hotplug.
#[derive(Serialize)]
#[serde(rename = "interface")]
pub(crate) struct Interface {
    #[serde(rename = "@type")]
    kind: &'static str,
    mac: Mac,
    source: Source,
    model: Model,
}

#[derive(Serialize)]
struct Mac {
    #[serde(rename = "@address")]
    address: String,
}

#[derive(Serialize)]
struct Source {
    #[serde(rename = "@network", skip_serializing_if = "Option::is_none")]
    network: Option<String>,
    #[serde(rename = "@bridge", skip_serializing_if = "Option::is_none")]
    bridge: Option<String>,
}

#[derive(Serialize)]
struct Model {
    #[serde(rename = "@type")]
    kind: &'static str,
}

impl Interface {
    fn new(AttachedNic { mac, network, bridge }: AttachedNic) -> Interface {
        Interface {
            kind: if network.is_some() { "network" } else { "bridge" },
            mac: Mac { address: mac },
            source: Source { network, bridge },
            model: Model { kind: "virtio" },
        }
    }

    /// The NICs that a guest should have.
    pub(crate) fn all(launch: &LaunchSpec) -> Vec<Interface> {
        desired_nics(launch).into_iter().map(Interface::new).collect()
    }

    fn to_xml(nic: &AttachedNic) -> Result<String, DriverError> {
        quick_xml::se::to_string(&Interface::new(nic.clone()))
            .map_err(|error| DriverError::new(drivers::ErrorKind::Permanent, error.to_string()))
    }
}

fn desired_nics(launch: &LaunchSpec) -> Vec<AttachedNic> {
    let attached_nic = |(nic, number): (&domain::vm::Nic, u8)| {
        let (network, bridge) = match &nic.network {
            Network::Nat | Network::Named(_) => (nat::name(launch), None),
            Network::Bridge(name) => (None, Some(name.to_string())),
        };
        AttachedNic { mac: launch.mac(number).to_string(), network, bridge }
    };
    launch.spec.nics.iter().zip(0..).map(attached_nic).collect()
}

/// Whether two NICs are equivalent. All `nat` networks count as equal: a guest keeps the one that it was started with.
fn is_same(one: &AttachedNic, other: &AttachedNic) -> bool {
    one.mac.eq_ignore_ascii_case(&other.mac)
        && one.network.is_some() == other.network.is_some()
        && one.bridge == other.bridge
}

/// Whether a guest has exactly the NICs in `launch`.
pub(crate) fn are_as_desired(launch: &LaunchSpec, domain: &Domain) -> Result<bool, DriverError> {
    let (attached, wanted) = (live::nics(domain)?, desired_nics(launch));
    Ok(attached.len() == wanted.len()
        && wanted.iter().all(|nic| attached.iter().any(|has| is_same(has, nic))))
}

impl CallContext {
    /// Hotplugs and unplugs the NICs of a running guest.
    pub(crate) fn reconcile_nics(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
        domain: &Domain,
    ) -> Result<(), DriverError> {
        let (attached, wanted) = (live::nics(domain)?, desired_nics(launch));
        // An adopted guest keeps its networks until its next start.
        let is_adopted = record.runs_as_adopted();
        let is_same = |one: &AttachedNic, other: &AttachedNic| {
            is_same(one, other) || is_adopted && one.mac.eq_ignore_ascii_case(&other.mac)
        };
        for nic in &attached {
            if !wanted.iter().any(|wanted| is_same(wanted, nic)) {
                self.unplug(domain, &Interface::to_xml(nic)?, &format!("NIC {}", nic.mac), || {
                    Ok(live::nics(domain)?.contains(nic))
                })?;
            }
        }
        for nic in wanted.iter().filter(|nic| !attached.iter().any(|has| is_same(has, nic))) {
            if nic.network.is_some() {
                self.create_network(launch, record)?;
            }
            self.plug(domain, &Interface::to_xml(nic)?)?;
        }
        Ok(())
    }

    /// Hotplugs a device.
    pub(crate) fn plug(&self, domain: &Domain, device: &str) -> Result<(), DriverError> {
        let live = domain.attach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_LIVE);
        live.map_err(|error| self.failed(&error))?;
        log_config_error(domain.attach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_CONFIG));
        Ok(())
    }

    /// Unplugs a device. Fails unless the guest has released it, because until then a disk must not go to another VM.
    pub(crate) fn unplug(
        &self,
        domain: &Domain,
        device: &str,
        what: &str,
        is_attached: impl Fn() -> Result<bool, DriverError>,
    ) -> Result<(), DriverError> {
        // libvirt waits a few seconds itself, and may refuse to repeat an earlier request.
        let detached = domain.detach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_LIVE);
        if is_attached()? {
            if let Err(error) = detached {
                tracing::info!(what, %error, "the request to detach a device failed");
            }
            return Err(not_released_error(what));
        }
        log_config_error(domain.detach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_CONFIG));
        Ok(())
    }
}

/// Only logs a failure to update the persistent definition: it is informational until the next start rewrites it.
fn log_config_error(changed: Result<(), virt::error::Error>) {
    if let Err(error) = changed {
        tracing::debug!(%error, "cannot update the guest's persistent definition");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nics_are_compared_by_mac_and_attachment() {
        let nic = |mac: &str, network: Option<&str>, bridge: Option<&str>| AttachedNic {
            mac: mac.to_owned(),
            network: network.map(str::to_owned),
            bridge: bridge.map(str::to_owned),
        };
        let nat = nic("52:54:00:aa:00:01", Some("novacron-nat"), None);
        for (other, same) in [
            (nic("52:54:00:AA:00:01", Some("novacron-nat-web"), None), true),
            (nic("52:54:00:aa:00:02", Some("novacron-nat"), None), false),
            (nic("52:54:00:aa:00:01", None, Some("br0")), false),
        ] {
            assert_eq!(is_same(&nat, &other), same, "{other:?}");
        }
        assert_eq!(
            Interface::to_xml(&nat).unwrap(),
            "<interface type=\"network\"><mac address=\"52:54:00:aa:00:01\"/>\
             <source network=\"novacron-nat\"/><model type=\"virtio\"/></interface>"
        );
    }

    #[test]
    fn bridge_name_stays_text() {
        for name in ["br_lan", "vmbr0.100", "a\"b'<c>&d", "brücke"] {
            let (mac, bridge) = ("52:54:00:aa:00:01".to_owned(), Some(name.to_owned()));
            let xml = Interface::to_xml(&AttachedNic { mac, network: None, bridge }).unwrap();
            let document = roxmltree::Document::parse(&xml).unwrap();
            assert_eq!(document.descendants().find_map(|it| it.attribute("bridge")), Some(name));
        }
    }
}
