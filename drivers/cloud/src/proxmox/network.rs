//! Connects a clone to the bridge and VLAN that the provider's options name.

use drivers::{DriverError, ErrorKind};

use crate::Options;

/// Refuses a name that would add other properties to a NIC.
pub(super) fn check_bridge(options: &Options) -> Result<(), DriverError> {
    let is_allowed = |ch: char| ch.is_ascii_alphanumeric() || "-_.".contains(ch);
    if options.network.iter().all(|bridge| bridge.chars().all(is_allowed)) {
        return Ok(());
    }
    let message = "option network: name a bridge or a VNet, such as vmbr1";
    Err(DriverError::new(ErrorKind::Permanent, message))
}

/// Returns the new value of `net0`, unless the options leave it alone. Model, MAC address and firewall stay. The
/// template's VLAN belongs to the template's bridge, so another bridge does not inherit it.
pub(super) fn first_nic(options: &Options, inherited: &str) -> Option<String> {
    let bridge = options.network.as_ref().map(|name| format!("bridge={name}"));
    let tag = options.vlan.map(|tag| format!("tag={tag}"));
    if bridge.is_none() && tag.is_none() {
        return None;
    }
    let is_replaced =
        |part: &str| part.starts_with("tag=") || (bridge.is_some() && part.starts_with("bridge="));
    let inherited = if inherited.is_empty() { "virtio" } else { inherited };
    let mut parts: Vec<&str> = inherited.split(',').filter(|part| !is_replaced(part)).collect();
    parts.extend(bridge.as_deref().into_iter().chain(tag.as_deref()));
    Some(parts.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_replace_only_bridge_and_vlan() {
        let nic = "virtio=AA:BB,bridge=vmbr0,tag=5,firewall=1";
        for (network, vlan, inherited, expected) in [
            (None, None, nic, None),
            (Some("vmbr1"), None, nic, Some("virtio=AA:BB,firewall=1,bridge=vmbr1")),
            (None, Some(7), nic, Some("virtio=AA:BB,bridge=vmbr0,firewall=1,tag=7")),
            (Some("vmbr1"), Some(7), "", Some("virtio,bridge=vmbr1,tag=7")),
        ] {
            let options =
                Options { network: network.map(str::to_owned), vlan, ..Options::default() };
            check_bridge(&options).unwrap();
            assert_eq!(first_nic(&options, inherited).as_deref(), expected);
        }
        let network = Some("vmbr0,firewall=0".to_owned());
        check_bridge(&Options { network, ..Options::default() }).unwrap_err();
    }
}
