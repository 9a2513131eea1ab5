//! The facts that the two ends of a tunnel need.

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
};

use serde::{Deserialize, Serialize};

use super::TUNNEL_PORT;
use crate::{
    Fence, State,
    id::{HostId, InstanceId, VmId},
    instance::{Instance, Phase},
    name::Name,
    network::{Network, Prefix, rented},
    vm::{Mac, Vm},
};

/// The public input from which a tunnel's keys are derived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyLabel {
    /// The first VM whose guest had the keys.
    pub vm: VmId,
    /// The entry that rented its machine. Zero if the guest got the keys before that, for a migration.
    pub since: Fence,
}

/// A machine that a gate dials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dialled {
    /// Its instance.
    pub instance: InstanceId,
    /// The label of its keys.
    pub keys: KeyLabel,
    /// Its NIC.
    pub mac: Mac,
    /// Its address at the provider, and its port.
    pub endpoint: SocketAddr,
}

/// The destinations for which a rented machine uses its NIC.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// The prefixes of its network, and of the joined ones.
    pub prefixes: BTreeSet<Prefix>,
    /// The projects of those networks, whose names it resolves.
    pub projects: BTreeSet<Name>,
}

impl State {
    /// The running machines whose tunnels end on a host.
    pub fn dialled_by(&self, gate: HostId) -> impl Iterator<Item = Dialled> {
        let running = self.instances_behind(gate).filter(|it| it.phase == Phase::Running);
        running.filter_map(|instance| {
            Some(Dialled {
                instance: instance.id,
                keys: self.key_label(instance)?,
                mac: self.vms.get(&instance.vm)?.addresses.first()?.mac,
                endpoint: self.tunnel_endpoint(instance).ok()?,
            })
        })
    }

    /// The label of the keys of an instance's tunnel. Each machine has its own, unless its disk has brought some along.
    #[must_use]
    pub fn key_label(&self, instance: &Instance) -> Option<KeyLabel> {
        let rental = instance.tunnel.and(instance.rental.as_ref())?;
        let brought = self.vms.get(&instance.vm)?.tunnel_keys.as_deref().copied();
        Some(brought.unwrap_or(KeyLabel { vm: instance.vm, since: rental.since }))
    }

    /// Returns the address that a gate dials, or why it dials none.
    pub(crate) fn tunnel_endpoint(&self, instance: &Instance) -> Result<SocketAddr, String> {
        let host = self.hosts.get(&instance.host);
        let provider = host.and_then(|host| rented::provider_of(self, host));
        let provider = provider.ok_or("its machine has no provider")?;

        // The old cluster may still dial the machine, with the same keys.
        let name = &provider.name;
        if provider.is_on_hold(self) {
            return Err(format!(
                "provider {name} is on hold; run `novacron provider confirm {name}`"
            ));
        }

        // Providers list public addresses first. Many sites have no IPv6.
        let is_remote = |address: &&IpAddr| match address {
            IpAddr::V4(ipv4) => !rented::is_reserved(*ipv4),
            IpAddr::V6(ipv6) => !ipv6.is_loopback() && !ipv6.is_unicast_link_local(),
        };
        let address = instance.addresses.iter().filter(is_remote).min_by_key(|it| it.is_ipv6());
        let address = address
            .ok_or_else(|| format!("provider {name} has not reported its machine's address yet"))?;
        Ok(SocketAddr::new(*address, TUNNEL_PORT))
    }

    /// The destinations of a rented VM's NIC.
    #[must_use]
    pub fn reach_of(&self, vm: &Vm) -> Reach {
        let own = vm.addresses.iter().filter_map(|nic| self.network_numbered(nic.network));
        let networks: Vec<&Network> = own.flat_map(|own| self.networks_reached_by(own)).collect();

        Reach {
            prefixes: networks.iter().flat_map(|network| network.all_prefixes()).collect(),
            projects: networks.iter().map(|network| network.project.clone()).collect(),
        }
    }
}
