//! VLANs on bridges. libvirt tags the ports of Open vSwitch, and the driver those of Linux bridges.

use std::process::Command;

use domain::{network::Vlan, vm::BridgeName};
use drivers::{DriverError, ErrorKind};
use serde::Deserialize;

use crate::network::interface::Attachment;

/// A device, as `ip -json -details link show` prints it.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Link {
    flags: Vec<String>,
    mtu: u32,
    master: Option<String>,
    linkinfo: LinkInfo,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct LinkInfo {
    info_kind: String,
    info_data: BridgeOptions,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct BridgeOptions {
    vlan_filtering: u8,
    /// The VLAN that the kernel gives each new port. 0: none.
    vlan_default_pvid: u16,
}

impl Link {
    fn read(name: &str) -> Result<Link, DriverError> {
        let json = run("ip", &["-json", "-details", "link", "show", "dev", name])?;
        let [link] = serde_json::from_slice(&json)
            .map_err(|error| transient(format!("cannot read the device {name}: {error}")))?;
        Ok(link)
    }

    fn is_open_vswitch(&self) -> bool {
        self.linkinfo.info_kind == "openvswitch"
    }

    /// Without VLAN filtering, a bridge ignores its ports' VLANs and forwards their frames untagged.
    fn check_filters_vlans(&self, Vlan { bridge, id }: &Vlan) -> Result<(), DriverError> {
        let reason = match (self.linkinfo.info_kind.as_str(), &self.linkinfo.info_data) {
            ("bridge", BridgeOptions { vlan_filtering: 1, .. }) => return Ok(()),
            ("bridge", _) => format!(
                "does not filter VLANs; set vlan_filtering in the host's network configuration, and add VLAN {id} to \
                 the bridge's uplink"
            ),
            _ => "is not a Linux bridge; use the same kind of bridge on all hosts".to_owned(),
        };
        Err(transient(format!("cannot connect a NIC to VLAN {id}: {bridge} {reason}")))
    }
}

/// The attachment of an untagged NIC. libvirt reports a missing bridge when the guest starts.
pub(super) fn untagged(bridge: &BridgeName) -> Attachment {
    let bridge = bridge.to_string();
    match Link::read(&bridge) {
        Ok(link) if link.is_open_vswitch() => Attachment::OpenVswitch { bridge, vlan: None },
        Ok(_) | Err(_) => Attachment::Bridge(bridge),
    }
}

/// The attachment of a NIC on a VLAN. Fails if the bridge cannot keep the VLAN apart.
pub(crate) fn tagged(vlan: &Vlan) -> Result<Attachment, DriverError> {
    let bridge = vlan.bridge.to_string();
    let link = Link::read(&bridge)?;
    if link.is_open_vswitch() {
        return Ok(Attachment::OpenVswitch { bridge, vlan: Some(vlan.id) });
    }
    link.check_filters_vlans(vlan).map(|()| Attachment::Vlan(vlan.clone()))
}

/// Makes a tap an access port of a Linux bridge. The tap is down until it is in no other VLAN, so a port that is up is
/// complete.
pub(super) fn connect(tap: &str, vlan: &Vlan) -> Result<(), DriverError> {
    let (name, id) = (vlan.bridge.to_string(), vlan.id.to_string());
    let (port, bridge) = (Link::read(tap)?, Link::read(&name)?);
    bridge.check_filters_vlans(vlan)?;
    if port.master.as_ref() == Some(&name) && port.flags.iter().any(|flag| flag == "UP") {
        return Ok(());
    }
    // Leaving the bridge undoes an interrupted attempt. A port with a lower MTU would lower the bridge's.
    run("ip", &["link", "set", "dev", tap, "down", "nomaster", "mtu", &bridge.mtu.to_string()])?;
    run("ip", &["link", "set", "dev", tap, "master", &name])?;
    let default = bridge.linkinfo.info_data.vlan_default_pvid;
    if default != 0 {
        run("bridge", &["vlan", "delete", "dev", tap, "vid", &default.to_string()])?;
    }
    run("bridge", &["vlan", "add", "dev", tap, "vid", &id, "pvid", "untagged"])?;
    run("ip", &["link", "set", "dev", tap, "up"]).map(drop)
}

/// Runs a program of iproute2, and returns its output.
pub(super) fn run(program: &str, arguments: &[&str]) -> Result<Vec<u8>, DriverError> {
    const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);
    let output =
        plumbing::run(Command::new(program).args(arguments), TIMEOUT).map_err(|error| {
            let is_stuck = error.kind() == std::io::ErrorKind::TimedOut;
            let remedy = if is_stuck { "check the kernel's log" } else { "install iproute2" };
            transient(format!("cannot run {program}: {error}; {remedy}"))
        })?;

    if !output.status.success() {
        let (arguments, reason) = (arguments.join(" "), String::from_utf8_lossy(&output.stderr));
        return Err(transient(format!("`{program} {arguments}` failed: {}", reason.trim())));
    }
    Ok(output.stdout)
}

/// An admin can repair the bridge, and the next attempt succeeds.
fn transient(message: String) -> DriverError {
    DriverError::new(ErrorKind::Transient, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_linux_bridge_with_vlan_filtering_gets_a_tagged_port() {
        let vlan = Vlan { bridge: "br0".parse().unwrap(), id: 20 };
        let check = |linkinfo: &str, refusal: Option<&str>| {
            let link: Link = serde_json::from_str(&format!(r#"{{"mtu":1500{linkinfo}}}"#)).unwrap();
            match (link.check_filters_vlans(&vlan), refusal) {
                (Ok(()), None) => {}
                (Err(error), Some(refusal)) if error.message.contains(refusal) => {}
                (result, _) => panic!("{linkinfo}: {result:?}"),
            }
        };
        check(r#","linkinfo":{"info_kind":"bridge","info_data":{"vlan_filtering":1}}"#, None);
        check(
            r#","linkinfo":{"info_kind":"bridge","info_data":{"vlan_filtering":0}}"#,
            Some("set vlan_filtering"),
        );
        check(r#","linkinfo":{"info_kind":"openvswitch"}"#, Some("not a Linux bridge"));
        check("", Some("not a Linux bridge"));
    }
}
