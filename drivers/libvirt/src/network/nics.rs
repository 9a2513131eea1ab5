//! NICs: their XML, and hotplug. A NIC is identified by its MAC address.

use domain::vm::Network;
use drivers::{DriverError, Order};
use serde::Serialize;
use virt::domain::Domain;

use crate::{
    disk::volume::not_released,
    host::Inner,
    libvirt::live::{self, Card},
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
    fn new(Card { mac, network, bridge }: Card) -> Interface {
        Interface {
            kind: if network.is_some() { "network" } else { "bridge" },
            mac: Mac { address: mac },
            source: Source { network, bridge },
            model: Model { kind: "virtio" },
        }
    }

    /// The NICs that a guest should have.
    pub(crate) fn all(order: &Order) -> Vec<Interface> {
        wanted(order).into_iter().map(Interface::new).collect()
    }

    fn text(card: &Card) -> Result<String, DriverError> {
        quick_xml::se::to_string(&Interface::new(card.clone()))
            .map_err(|error| DriverError::new(drivers::ErrorKind::Permanent, error.to_string()))
    }
}

fn wanted(order: &Order) -> Vec<Card> {
    let card = |(nic, number): (&domain::vm::Nic, u8)| {
        let (network, bridge) = match &nic.network {
            Network::Nat => (nat::name(order), None),
            Network::Bridge(name) => (None, Some(name.to_string())),
        };
        Card { mac: order.mac(number).to_string(), network, bridge }
    };
    order.spec.nics.iter().zip(0..).map(card).collect()
}

/// Whether two NICs are equivalent. All `nat` networks count as equal: a guest keeps the one that it was started with.
fn is_same(one: &Card, other: &Card) -> bool {
    one.mac.eq_ignore_ascii_case(&other.mac)
        && one.network.is_some() == other.network.is_some()
        && one.bridge == other.bridge
}

impl Inner {
    /// Hotplugs and unplugs the NICs of a running guest.
    pub(crate) fn change_cards(
        &self,
        order: &Order,
        record: &mut Record,
        domain: &Domain,
    ) -> Result<(), DriverError> {
        let (there, wanted) = (live::cards(domain)?, wanted(order));
        // An adopted guest keeps its networks until its next start.
        let is_adopted = record.runs_as_adopted();
        let is_same = |one: &Card, other: &Card| {
            is_same(one, other) || is_adopted && one.mac.eq_ignore_ascii_case(&other.mac)
        };
        for card in &there {
            if !wanted.iter().any(|wanted| is_same(wanted, card)) {
                self.unplug(
                    domain,
                    &Interface::text(card)?,
                    &format!("NIC {}", card.mac),
                    || Ok(live::cards(domain)?.contains(card)),
                )?;
            }
        }
        for card in wanted.iter().filter(|card| !there.iter().any(|has| is_same(has, card))) {
            if card.network.is_some() {
                self.make_network(order, record)?;
            }
            self.plug(domain, &Interface::text(card)?)?;
        }
        Ok(())
    }

    /// Hotplugs a device.
    pub(crate) fn plug(&self, domain: &Domain, device: &str) -> Result<(), DriverError> {
        let live = domain.attach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_LIVE);
        live.map_err(|error| self.failed(&error))?;
        note_change(domain.attach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_CONFIG));
        Ok(())
    }

    /// Unplugs a device. Fails unless the guest has released it, because until then a disk must not go to another VM.
    pub(crate) fn unplug(
        &self,
        domain: &Domain,
        device: &str,
        what: &str,
        is_there: impl Fn() -> Result<bool, DriverError>,
    ) -> Result<(), DriverError> {
        // libvirt waits a few seconds itself, and may refuse to repeat an earlier request.
        let asked = domain.detach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_LIVE);
        if is_there()? {
            if let Err(error) = asked {
                tracing::info!(what, %error, "the request to detach a device failed");
            }
            return Err(not_released(what));
        }
        note_change(domain.detach_device_flags(device, virt::sys::VIR_DOMAIN_AFFECT_CONFIG));
        Ok(())
    }
}

/// Only logs a failure to update the persistent definition: it is informational until the next start rewrites it.
fn note_change(changed: Result<(), virt::error::Error>) {
    if let Err(error) = changed {
        tracing::debug!(%error, "cannot update the guest's persistent definition");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nics_are_compared_by_mac_and_attachment() {
        let card = |mac: &str, network: Option<&str>, bridge: Option<&str>| Card {
            mac: mac.to_owned(),
            network: network.map(str::to_owned),
            bridge: bridge.map(str::to_owned),
        };
        let nat = card("52:54:00:aa:00:01", Some("novacron-nat"), None);
        for (other, same) in [
            (card("52:54:00:AA:00:01", Some("novacron-nat-web"), None), true),
            (card("52:54:00:aa:00:02", Some("novacron-nat"), None), false),
            (card("52:54:00:aa:00:01", None, Some("br0")), false),
        ] {
            assert_eq!(is_same(&nat, &other), same, "{other:?}");
        }
        assert_eq!(
            Interface::text(&nat).unwrap(),
            "<interface type=\"network\"><mac address=\"52:54:00:aa:00:01\"/>\
             <source network=\"novacron-nat\"/><model type=\"virtio\"/></interface>"
        );
    }
}
