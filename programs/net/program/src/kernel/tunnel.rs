//! The VXLAN device of each namespace.
//!
//! A VXLAN device keeps its socket in the namespace that created it. Unencrypted, that is the host's. Encrypted, it is
//! the shared namespace, which also has the WireGuard device; only WireGuard's socket is in the host's.

use anyhow::{Context, Result};
use domain::network::{HostNetwork, SHARED};

use super::{Namespaces, wireguard::Wireguard};
use crate::{
    Options, layout,
    netlink::device::{Device, Vxlan},
    netns::Netns,
};

pub struct Tunnels {
    port: u16,
    pub wireguard: Wireguard,
}

impl Tunnels {
    pub fn new(options: &Options, host: &Netns) -> Result<Tunnels> {
        Ok(Tunnels { port: options.port, wireguard: Wireguard::new(options, host)? })
    }

    pub fn update(
        &mut self,
        plan: &HostNetwork,
        host: &Netns,
        namespaces: &mut Namespaces,
    ) -> Result<()> {
        let mut endpoints = plan.peers.values().filter_map(|peer| peer.endpoint);
        let is_ipv6 = !plan.encrypted && endpoints.next().is_some_and(|first| first.is_ipv6());
        let port = if plan.encrypted { layout::INNER_PORT } else { self.port };
        let alias = format!(
            "host {}, {}, IPv{}, port {port}",
            plan.number,
            if plan.encrypted { "encrypted" } else { "unencrypted" },
            if is_ipv6 { 6 } else { 4 },
        );
        // Removals come first, because both kinds of tunnel use the same port of the host.
        for guests in namespaces.values_mut() {
            if let Some(tunnel) = guests.devices.get(layout::TUNNEL)
                && (tunnel.alias != alias || plan.peers.is_empty())
            {
                guests.netns.netlink.delete_device(tunnel).context("cannot delete a tunnel")?;
                guests.read_devices()?;
            }
        }
        let Some(shared) = namespaces.get_mut(&SHARED) else { return Ok(()) };
        let encryption = self.wireguard.update(plan, host, shared);
        if plan.peers.is_empty() {
            return encryption;
        }
        for id in namespaces.keys().copied().collect::<Vec<_>>() {
            if !namespaces[&id].devices.contains_key(layout::TUNNEL) {
                let owner = if plan.encrypted { &namespaces[&SHARED].netns } else { host };
                let vxlan = Vxlan { id, port, is_ipv6, mac: layout::tunnel_mac(plan.number) };
                (owner.netlink.create_vxlan(vxlan, &namespaces[&id].netns))
                    .with_context(|| format!("cannot create the VXLAN device with id {id}"))?;
                namespaces.get_mut(&id).map(|guests| guests.read_devices()).transpose()?;
            }
        }
        for guests in namespaces.values_mut() {
            let wanted =
                |old: &Device| Device { alias: alias.clone(), ..old.up(layout::mtu(plan)) };
            guests.update_device(layout::TUNNEL, wanted).with_context(|| {
                format!(
                    "cannot open the tunnel on UDP port {port}; check that no other program uses it"
                )
            })?;
        }
        encryption
    }
}
