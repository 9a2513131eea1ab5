//! The QEMU guest agent, which distributions package as `qemu-guest-agent`.

use domain::id::VmId;
use drivers::{DriverError, ErrorKind};
use serde::Deserialize;
use virt::domain::Domain;

use crate::{context::Libvirt, disk::storage::VmMetadata};

/// The name of the port on which a guest's agent listens.
pub(crate) const PORT: &str = "org.qemu.guest_agent.0";
/// Timeout of agent commands, seconds.
const TIMEOUT_S: i32 = 5;
const PING: &str = r#"{"execute":"guest-ping"}"#;

/// The part of a live definition that shows which channels the guest has opened.
#[derive(Deserialize)]
struct LiveDomain {
    devices: Devices,
}

#[derive(Deserialize)]
struct Devices {
    #[serde(default)]
    channel: Vec<Channel>,
}

#[derive(Deserialize)]
struct Channel {
    target: Option<Target>,
}

#[derive(Deserialize)]
struct Target {
    #[serde(rename = "@name")]
    name: Option<String>,
    #[serde(rename = "@state")]
    state: Option<String>,
}

impl Libvirt<'_> {
    /// Whether the guest's agent responds to a ping. `None` if no agent is connected.
    pub(crate) fn ping_agent(&self, vm: VmId) -> Result<Option<bool>, DriverError> {
        let domain = self.require_domain(vm)?;
        if !self.has_agent(&domain)? {
            return Ok(None);
        }
        Ok(Some(domain.qemu_agent_command(PING, TIMEOUT_S, 0).is_ok()))
    }

    /// Asks the agent of a Windows guest to shut it down. Windows ignores the power button while its display is off.
    pub(crate) fn shut_down_windows(&self, domain: &Domain) {
        if VmMetadata::of(domain).is_some_and(|it| it.is_windows)
            && self.has_agent(domain) == Ok(true)
        {
            // The agent sends no response.
            let _ = domain.qemu_agent_command(r#"{"execute":"guest-shutdown"}"#, 1, 0);
        }
    }

    /// Whether the guest has opened the agent's channel.
    pub(crate) fn has_agent(&self, domain: &Domain) -> Result<bool, DriverError> {
        let live = domain.xml_desc(0).map_err(|error| self.failed(&error))?;
        let live: LiveDomain = quick_xml::de::from_str(&live).map_err(|error| {
            let message = format!("the domain's definition cannot be read: {error}");
            DriverError::new(ErrorKind::Protocol, message)
        })?;
        let targets = live.devices.channel.into_iter().filter_map(|channel| channel.target);
        let is_agent = |target: Target| {
            target.name.as_deref() == Some(PORT) && target.state.as_deref() == Some("connected")
        };
        Ok(targets.into_iter().any(is_agent))
    }
}
