//! Hosts' reports about their part of the networks.

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
};

use serde::{Deserialize, Serialize};

use super::{HostNumber, LinkHealth, Prefix, Protocol, PublicKey, TunnelReport, gate};
use crate::{
    Draft, Fence, Revision, State,
    host::{Host, host_of_caller},
    id::HostId,
    instance::Instance,
    limit,
    reconcile::{Recheck, RecheckQueue},
    rejected::{Reason, Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::{Resource, identify},
    vm::Mac,
};

const HOST_NUMBER_MAX: HostNumber = 4_095;

/// A host's end of the tunnels. It exists from the host's first report until the host is removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostLink {
    /// Also its key.
    pub host: HostId,
    /// 1 to 4,095.
    pub number: HostNumber,
    /// The host's last report.
    pub report: LinkReport,
    /// The host's last report about its health.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub health: LinkHealth,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The facts about a host that other hosts and the allocation of prefixes and ports need.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkReport {
    /// Unique in the cluster.
    pub key: PublicKey,
    /// Its UDP port for tunnels. `None`: it is behind NAT.
    pub endpoint: Option<SocketAddr>,
    /// The MTU of the network below the tunnels, bytes; at least 1,280.
    pub mtu: u16,
    /// The host's addresses, except loopback and link-local ones.
    pub addresses: BTreeSet<IpAddr>,
    /// The prefixes of its addresses and routes, except those of the cluster's networks.
    pub prefixes: BTreeSet<Prefix>,
    /// The ports on which its own services listen.
    pub ports: BTreeSet<(Protocol, u16)>,
    /// Whether it can dial rented machines, and so be their gate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dials: bool,
}

impl HostLink {
    pub(super) fn uses_port(&self, protocol: Protocol, port: u16) -> bool {
        let tunnel = self.report.endpoint.map(|endpoint| (Protocol::Udp, endpoint.port()));
        tunnel == Some((protocol, port)) || self.report.ports.contains(&(protocol, port))
    }
}

impl Resource for HostLink {
    identify! { "host link", |row| key: HostId = row.host, name: "", project: None }

    fn text_bytes(&self) -> usize {
        let LinkReport { addresses, prefixes, ports, .. } = &self.report;
        let items = addresses.len() + prefixes.len() + ports.len() + self.health.unreachable.len();
        items * size_of::<Prefix>() + self.health.problem.as_ref().map_or(0, String::len)
    }

    fn rechecks(old: Option<&HostLink>, new: Option<&HostLink>, queue: &mut RecheckQueue) {
        let dials = |link: &HostLink| link.report.dials && !link.health.down;
        if old.is_some_and(dials) != new.is_some_and(dials) {
            queue.insert(Recheck::Gates);
        }
    }
}

/// A report of a host's node. `fence` is that of the host's lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum LinkCommand {
    /// Replaces the host's report.
    Report {
        /// The host.
        host: HostId,
        /// The lease.
        fence: Fence,
        /// The new report.
        report: Box<LinkReport>,
    },
    /// A guest has announced an address that its NIC is allowed, so the route leads there. Ignored if it is outdated.
    Claim {
        /// The guest's host.
        host: HostId,
        /// The lease.
        fence: Fence,
        /// The NIC.
        mac: Mac,
        /// The announced address.
        address: IpAddr,
    },
    /// Replaces the host's health. Ignored if the host has no link.
    Health {
        /// The host.
        host: HostId,
        /// The lease.
        fence: Fence,
        /// The new health.
        health: LinkHealth,
    },
    /// Replaces the status of tunnels to rented machines.
    Tunnels {
        /// Their gate.
        host: HostId,
        /// The lease.
        fence: Fence,
        /// The tunnels that have changed.
        reports: Vec<TunnelReport>,
    },
}

impl ResourceCommand for LinkCommand {
    fn facts(&self) -> Facts {
        Facts::NODE
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            LinkCommand::Report { host, fence, report } => {
                let host = host_of_caller(draft, host, fence)?;
                record(draft, &host, *report)
            }
            LinkCommand::Claim { host, fence, mac, address } => {
                host_of_caller(draft, host, fence)?;
                if let Some(instance) = with_claim(draft.state(), host, mac, address) {
                    draft.put(instance);
                }
                Ok(())
            }
            LinkCommand::Health { host, fence, health } => {
                host_of_caller(draft, host, fence)?;
                if let Some(link) = draft.state().host_links.get(&host).cloned() {
                    draft.put(HostLink { health: health.truncated(), ..HostLink::clone(&link) });
                }
                Ok(())
            }
            LinkCommand::Tunnels { host, fence, reports } => {
                host_of_caller(draft, host, fence)?;
                gate::record(draft, host, reports)
            }
        }
    }
}

fn record(draft: &mut Draft, host: &Host, report: LinkReport) -> Result<(), Rejected> {
    let links = &draft.state().host_links;
    let lists = 0..=limit::LINK_ITEMS_MAX;
    let mut others = links.values().filter(|link| link.host != host.id);
    let same_key = others.any(|link| link.report.key == report.key).then(|| {
        let message =
            "is that of another host; delete the copied key, and the host creates its own";
        Violation::new("key", message)
    });
    let violations = [
        host.zone().map(|_| Violation::new("host", "is a provider's zone, which has no tunnels")),
        same_key,
        Violation::check_range("mtu", report.mtu, 1_280..=u16::MAX),
        Violation::check_range("addresses", report.addresses.len(), lists.clone()),
        Violation::check_range("prefixes", report.prefixes.len(), lists.clone()),
        Violation::check_range("ports", report.ports.len(), lists),
    ];
    Rejected::check_violations(violations.into_iter().flatten().collect())?;
    let number = links.get(&host.id).map(|old| old.number).or_else(|| {
        // A gap is filled last, since a lagging host may still know the number as that of a removed one.
        let taken: BTreeSet<HostNumber> = links.values().map(|link| link.number).collect();
        let next = taken.last().map_or(1, |last| last + 1);
        (next..=HOST_NUMBER_MAX).chain(1..next).find(|number| !taken.contains(number))
    });
    let number = number.ok_or_else(|| {
        let message =
            format!("networks connect at most {HOST_NUMBER_MAX} hosts; remove some first");
        Rejected::new(Reason::LimitReached, message)
    })?;
    let health = links.get(&host.id).map(|old| old.health.clone()).unwrap_or_default();
    draft.put(HostLink { host: host.id, number, report, health, revision: Revision::ZERO });
    Ok(())
}

/// Returns the instance with the claim recorded, if its guest may claim the address.
fn with_claim(state: &State, host: HostId, mac: Mac, address: IpAddr) -> Option<Instance> {
    let (vm, nic) = state.vms_with_mac(mac).find_map(|vm| {
        let vm = state.vms.get(&vm)?;
        Some((vm, vm.addresses.iter().find(|nic| nic.mac == mac)?))
    })?;
    let instance =
        state.instance_of(vm.id).filter(|it| it.host == host && it.phase.is_in_memory())?;
    let prefix = nic.allowed(vm).filter(|it| it.contains(address)).max_by_key(|it| it.length())?;
    let mut instance = Instance::clone(instance);
    let is_allowed = |old: &Prefix| vm.spec.nics.iter().any(|nic| nic.allowed.contains(old));
    instance.claims.retain(|(_, old)| *old != prefix && is_allowed(old));
    instance.claims.push((state.revision(), prefix));
    Some(instance)
}

impl State {
    /// Returns the command that stores a host's report, if it differs from the stored one.
    #[must_use]
    pub fn link_report(&self, host: &Host, report: LinkReport) -> Option<LinkCommand> {
        if self.host_links.get(&host.id).is_some_and(|link| link.report == report) {
            return None;
        }
        Some(LinkCommand::Report { host: host.id, fence: host.fence, report: Box::new(report) })
    }

    /// The largest packet of a guest that fits through the tunnel between two hosts, bytes.
    pub(super) fn tunnel_mtu(&self, ends: [&HostLink; 2]) -> u16 {
        let [one, other] = ends.map(|link| &link.report);
        let is_ipv6 = one.endpoint.iter().chain(&other.endpoint).any(SocketAddr::is_ipv6);
        // VXLAN takes 50 bytes over IPv4 and 70 over IPv6. WireGuard takes up to 80 more, and carries IPv4.
        let overhead = match (self.encrypts_networks(), is_ipv6) {
            (true, _) => 130,
            (false, true) => 70,
            (false, false) => 50,
        };
        one.mtu.min(other.mtu).saturating_sub(overhead).min(self.guest_mtu())
    }
}
