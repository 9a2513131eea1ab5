//! Networks, and the addresses of VMs on them.

mod address;
mod firewall;

pub use address::{address, pool, read_pool};
pub use firewall::{firewall, read_firewall};

use std::{collections::BTreeSet, fmt::Display, str::FromStr};

use domain::{
    State,
    network::{
        Conversion, Explanation, Network, NetworkSpec, NicAddress, Ports, Vlan, VmConversion,
    },
    rejected::Rejected,
    vm::{BridgeName, Vm},
};

use super::{clip, invalid, text_or_empty};
use crate::v1;

/// Most names in a selection of VMs, and in a VM's list of firewalls.
pub(super) const NAMES_MAX: usize = 50;

/// A network as the API shows it.
#[must_use]
pub fn network(state: &State, row: &Network) -> v1::Network {
    let mut vms = v1::VmSelection::default();
    state.vms_on_network(row).for_each(|vm| select(&mut vms, vm));
    let kind = match (&row.vlan, row.private) {
        (Some(_), _) => "vlan",
        (None, true) => "private",
        (None, false) => "routed",
    };
    let joined = row.joined.iter().map(|(project, name)| v1::NetworkName {
        project: project.to_string(),
        name: name.to_string(),
    });
    let vlan = |it: &Vlan| v1::Vlan { bridge: it.bridge.to_string(), id: it.id.into() };
    v1::Network {
        project: row.project.to_string(),
        name: row.name.to_string(),
        kind: kind.to_owned(),
        prefixes: texts(&row.prefixes),
        ipv6: text_or_empty(row.ipv6),
        routed: texts(&row.routed),
        joined: joined.collect(),
        vlan: row.vlan.as_ref().map(vlan),
        vms: Some(vms),
        mtu: if row.vlan.is_some() { 0 } else { state.guest_mtu().into() },
        etag: row.revision.as_u64(),
        private: row.private,
        prefix: text_or_empty(row.prefixes.first()),
    }
}

fn select(selection: &mut v1::VmSelection, vm: &Vm) {
    selection.count += 1;
    if selection.names.len() < NAMES_MAX {
        selection.names.push(vm.name.to_string());
    }
}

/// `None` if the network has been deleted, which happens to VMs in old events.
pub(super) fn nic_address(state: &State, vm: &Vm, nic: &NicAddress) -> Option<v1::NicAddress> {
    let network = state.network_numbered(nic.network)?;
    let prefix = network.prefix_of(nic.ipv4);
    Some(v1::NicAddress {
        nic: nic.nic.into(),
        network: network.name.to_string(),
        mac: nic.mac.to_string(),
        ipv4: nic.ipv4.to_string(),
        ipv6: network.ipv6_of(nic.ipv4).to_string(),
        prefix: text_or_empty(prefix),
        gateway: text_or_empty(prefix.map(|prefix| prefix.gateway())),
        private: network.private,
        restart_pending: state.awaits_restart(vm, nic),
    })
}

/// The preview of a conversion as the API shows it, without the names of other projects.
#[must_use]
pub fn conversion(state: &State, preview: &Conversion) -> v1::NatConversion {
    let with_config: BTreeSet<_> = preview.with_network_config.iter().collect();
    let vms = preview.vms.iter().filter_map(|(id, effect)| {
        let vm = state.vms.get(id)?;
        let (effect, reason) = match effect {
            VmConversion::AtOnce => ("at_once", ""),
            VmConversion::AtRestart => ("at_restart", ""),
            VmConversion::Stays(reason) => ("stays", reason.as_str()),
        };
        Some(v1::ConvertedVm {
            vm: vm.name.to_string(),
            effect: effect.to_owned(),
            reason: reason.to_owned(),
            addresses: super::vm::addresses(state, vm),
            has_network_config: with_config.contains(id),
        })
    });
    let separated = preview.separated_projects.len();
    v1::NatConversion {
        vms: vms.collect(),
        separated_project_count: u32::try_from(separated).unwrap_or(u32::MAX),
        ..Default::default()
    }
}

/// An explanation as the API shows it.
#[must_use]
pub fn explanation(explanation: Explanation) -> v1::ConnectionExplanation {
    let checks = explanation.checks.into_iter().map(|check| v1::ConnectionCheck {
        subject: check.subject,
        answer: <&str>::from(check.answer).to_owned(),
        reason: check.reason,
    });
    let (source, destination) = explanation.addresses.unzip();
    v1::ConnectionExplanation {
        answer: <&str>::from(explanation.answer).to_owned(),
        sentence: explanation.sentence,
        checks: checks.collect(),
        source: text_or_empty(source),
        destination: text_or_empty(destination),
    }
}

/// Reads the choices for a new network.
///
/// # Errors
/// If a prefix or the bridge's name is malformed.
pub fn read_spec(message: &v1::CreateNetworkRequest) -> Result<NetworkSpec, Rejected> {
    let vlan = message.vlan.as_ref().map(|vlan| {
        let bridge = BridgeName::new(&vlan.bridge).map_err(|it| invalid("vlan.bridge", it))?;
        // The state machine refuses this id with the valid range.
        Ok::<_, Rejected>(Vlan { bridge, id: u16::try_from(vlan.id).unwrap_or(u16::MAX) })
    });
    Ok(NetworkSpec {
        private: message.private,
        prefix: parse_optional("prefix", &message.prefix)?,
        ipv6: parse_optional("ipv6", &message.ipv6)?,
        routed: parse_all("routed", &message.routed)?,
        vlan: vlan.transpose()?,
    })
}

/// Reads the port of a connection. An empty string means ICMP.
///
/// # Errors
/// If it is malformed or a range; reported for the field `port`.
pub fn read_port(text: &str) -> Result<Ports, Rejected> {
    let port = parse_optional("port", text)?.unwrap_or(Ports::ICMP);
    if port.first == port.last {
        Ok(port)
    } else {
        Err(invalid("port", "is a range; name one port"))
    }
}

/// Reads an IPv4 address. An empty string gives `None`.
///
/// # Errors
/// If it is malformed; reported for `field`.
pub fn read_ipv4(field: &str, text: &str) -> Result<Option<std::net::Ipv4Addr>, Rejected> {
    parse_optional(field, text).map_err(|_| {
        invalid(field, format!("{:?} is not an IPv4 address such as 192.0.2.10", clip(text)))
    })
}

/// Parses prefixes or ports.
///
/// # Errors
/// If one is malformed; reported for `field`.
pub fn parse_all<T>(field: &str, texts: &[String]) -> Result<BTreeSet<T>, Rejected>
where
    T: FromStr<Err: Display> + Ord,
{
    texts.iter().map(|text| text.parse().map_err(|error| invalid(field, error))).collect()
}

pub(super) fn parse_optional<T>(field: &str, text: &str) -> Result<Option<T>, Rejected>
where
    T: FromStr<Err: Display>,
{
    (!text.is_empty()).then(|| text.parse().map_err(|error| invalid(field, error))).transpose()
}

pub(super) fn texts<T: ToString>(values: impl IntoIterator<Item = T>) -> Vec<String> {
    values.into_iter().map(|value| value.to_string()).collect()
}
