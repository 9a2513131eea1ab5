//! Rented machines on the cluster's networks.
//!
//! The NIC of such a machine is a WireGuard tunnel. An own host, its *gate*, dials the machine, and treats the tunnel like
//! a guest's tap. So routes, firewalls, names and published ports know nothing of clouds.
//!
//! ```text
//!  guest ─ tap ─ host ═ gate ─ tunnel ══ NAT ══► rented machine, UDP 4792
//! ```

mod dial;
mod explain;
mod rules;

pub use dial::{Dialled, KeyLabel, Reach};
pub(crate) use explain::tunnel_outage;
pub use explain::tunnel_problem;
pub(super) use explain::why_tunnel;
pub(crate) use rules::ensure_tunnel_stays;
pub(super) use rules::{network_violation, zone_refusal};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, State,
    host::{Host, Schedule},
    id::{HostId, InstanceId, VmId},
    instance::{Instance, Phase, Role},
    rejected::Rejected,
};

/// The UDP port on which a rented machine waits for its gate.
pub const TUNNEL_PORT: u16 = 4_792;

/// The MTU of a rented machine's NIC, bytes. Its packets then fit through every cloud's network, and through DSL.
pub const TUNNEL_MTU: u16 = 1_280;

/// The most that the script which creates the NIC adds to a machine's user data, bytes.
pub const NIC_SCRIPT_BYTES_MAX: usize = 7 << 10;

/// The tunnel to an instance's rented machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tunnel {
    /// The host on which it ends. `None`: no host can be a gate.
    pub gate: Option<HostId>,
    /// A gate's last report.
    pub status: TunnelStatus,
    /// The average traffic that leaves the cloud through it, bytes a second. 0 until it is measured.
    pub egress_bytes_per_s: u32,
}

/// What a gate receives from a machine.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, strum::IntoStaticStr,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TunnelStatus {
    /// Nothing. The machine may be off or booting.
    #[default]
    Down,
    /// Packets, but no responses of the guest's agent.
    NoAgent,
    /// Both.
    Up,
}

/// A gate's report about one tunnel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TunnelReport {
    /// The machine's instance.
    pub instance: InstanceId,
    /// See [`Tunnel::status`].
    pub status: TunnelStatus,
    /// See [`Tunnel::egress_bytes_per_s`].
    pub egress_bytes_per_s: u32,
}

impl Instance {
    /// The host through which its guest is reached: its gate, or else its own.
    #[must_use]
    pub fn network_host(&self) -> Option<HostId> {
        self.tunnel.map_or(Some(self.host), |tunnel| tunnel.gate)
    }
}

impl State {
    /// The instances whose tunnels end on a host.
    pub fn instances_behind(&self, gate: HostId) -> impl Iterator<Item = &Arc<Instance>> {
        self.indexes.networks.behind(gate).filter_map(|id| self.instances.get(&id))
    }

    /// The price of the traffic that leaves the cloud through an instance's tunnel, millionths of the currency an hour.
    #[must_use]
    pub fn egress_micros_per_hour(&self, instance: &Instance) -> Option<u64> {
        let bytes_per_hour = u64::from(instance.tunnel?.egress_bytes_per_s) * 3_600;
        let tariff = self.tariff_of(self.hosts.get(&instance.host)?.zone()?);
        let micros = (u128::from(bytes_per_hour) * u128::from(tariff.egress_micros_per_gib)) >> 30;
        u64::try_from(micros).ok()
    }

    /// Whether an instance is a rented machine that is on a network. That of a passive copy is on none.
    pub(crate) fn needs_tunnel(&self, instance: &Instance) -> bool {
        instance.role == Role::Active
            && instance.spec.is_tunnelled()
            && self.hosts.get(&instance.host).is_some_and(|host| host.zone().is_some())
            && self.vms.get(&instance.vm).is_none_or(|vm| vm.passive().is_none())
    }

    /// The instances that have a tunnel.
    pub(crate) fn tunnelled_instances(&self) -> impl Iterator<Item = &Arc<Instance>> {
        self.indexes.networks.tunnels().filter_map(|id| self.instances.get(&id))
    }

    /// The hosts that can be gates now.
    fn gates(&self) -> impl Iterator<Item = &Host> {
        let hosts = self.host_links.keys().filter_map(|id| self.hosts.get(id));
        hosts.map(|host| &**host).filter(|host| self.can_be_gate(host))
    }

    fn can_be_gate(&self, host: &Host) -> bool {
        self.is_at_site(host)
            && self.current_link(host).is_some_and(|link| link.report.dials && !link.health.down)
    }

    /// Keeps the current gate if it is fit. Otherwise takes an open host with the fewest tunnels.
    fn choose_gate(&self, current: Option<HostId>) -> Option<HostId> {
        let current =
            current.and_then(|id| self.hosts.get(&id)).filter(|host| self.can_be_gate(host));
        if let Some(host) = current.filter(|host| host.schedule != Schedule::Draining) {
            return Some(host.id);
        }

        // A drained host stays the gate if no other can take over: the VM would be cut off.
        let others = self.gates().filter(|host| host.schedule != Schedule::Draining);
        let rank = |host: &&Host| {
            (!host.is_schedulable(), self.indexes.networks.tunnel_count(host.id), host.id)
        };
        let last_resort = || current.map(|host| &**host).or_else(|| self.gates().next());
        others.min_by_key(rank).or_else(last_resort).map(|host| host.id)
    }
}

/// Gives a VM's active instance in a zone a tunnel with a gate, and takes it from the other instance.
pub(crate) fn reconcile_tunnel(draft: &mut Draft, vm: VmId) {
    let state = draft.state();
    let instances = [state.instance_of(vm), state.secondary_of(vm)].map(Option::<&_>::cloned);

    for instance in instances.into_iter().flatten() {
        let tunnel = desired_tunnel(draft.state(), &instance);
        if tunnel != instance.tunnel {
            draft.put(Instance { tunnel, ..Instance::clone(&instance) });
        }
    }
}

fn desired_tunnel(state: &State, instance: &Instance) -> Option<Tunnel> {
    if !state.needs_tunnel(instance) {
        return None;
    }

    let old = instance.tunnel.unwrap_or_default();
    let gate = state.choose_gate(old.gate);
    let carries_packets = gate.is_some() && instance.phase == Phase::Running;
    Some(if carries_packets {
        Tunnel { gate, ..old }
    } else {
        Tunnel { gate, ..Tunnel::default() }
    })
}

/// Moves tunnels after a host has become fit or unfit as a gate.
pub(crate) fn reconcile_gates(draft: &mut Draft) {
    let vms: Vec<VmId> = draft.state().tunnelled_instances().map(|instance| instance.vm).collect();

    for vm in vms {
        reconcile_tunnel(draft, vm);
    }
}

/// Returns why a host must stay on for the sake of rented VMs.
pub(crate) fn gate_sleep_refusal(state: &State, host: &Host) -> Option<&'static str> {
    let is_needed = state.instances_behind(host.id).next().is_some()
        && state.gates().all(|other| other.id == host.id);
    is_needed.then_some("it is the only gate of rented VMs")
}

/// Stores a gate's reports. It ignores those about tunnels that have moved or ended.
pub(super) fn record(
    draft: &mut Draft,
    gate: HostId,
    reports: Vec<TunnelReport>,
) -> Result<(), Rejected> {
    Rejected::check_batch("reports", reports.len())?;

    for TunnelReport { instance, status, egress_bytes_per_s } in reports {
        let Some(instance) = draft.state().instances.get(&instance).cloned() else { continue };
        let tunnel = Some(Tunnel { gate: Some(gate), status, egress_bytes_per_s });

        let is_current = instance.tunnel.is_some_and(|old| old.gate == Some(gate))
            && instance.phase == Phase::Running;
        if is_current && tunnel != instance.tunnel {
            draft.put(Instance { tunnel, ..Instance::clone(&instance) });
        }
    }
    Ok(())
}
