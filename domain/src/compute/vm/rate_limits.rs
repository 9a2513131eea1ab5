//! The rate limits that a VM's driver enforces: those of its disks, and of its NICs on bridges and VLANs.
//!
//! They follow from the VM's spec and its project, and are stored nowhere else. So a project's maximum holds for each of
//! its VMs, however that was created.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Mac, Network, Vm};
use crate::{
    State, hooks,
    host::{Capability, Host},
    limit,
    name::Name,
    rejected::{Reason, Rejected, Violation},
    state::is_zero,
};

/// The limits that all disks and volumes of a VM share. Reads and writes count together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DiskLimits {
    /// Requests per second. 0: no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub iops: u32,
    /// MiB per second. 0: no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub bandwidth_mib_s: u32,
}

impl DiskLimits {
    /// Whether neither limit is set.
    #[must_use]
    pub const fn is_unlimited(&self) -> bool {
        self.iops == 0 && self.bandwidth_mib_s == 0
    }

    /// Returns the stricter of each limit.
    fn within(self, maximum: DiskLimits) -> DiskLimits {
        let stricter =
            |limits: [u32; 2]| limits.into_iter().filter(|limit| *limit > 0).min().unwrap_or(0);
        DiskLimits {
            iops: stricter([self.iops, maximum.iops]),
            bandwidth_mib_s: stricter([self.bandwidth_mib_s, maximum.bandwidth_mib_s]),
        }
    }

    /// Checks the ranges. `path` is the name of the field that has the limits.
    pub(crate) fn violations(self, path: &str) -> Vec<Violation> {
        if self.is_unlimited() {
            return Vec::new();
        }

        let fields = [
            (IOPS_FIELD, self.iops, limit::DISK_IOPS_MAX),
            (BANDWIDTH_FIELD, self.bandwidth_mib_s, limit::DISK_MIB_S_MAX),
        ];
        let mut violations = Vec::new();
        for (field, value, max) in fields {
            violations.extend(Violation::check_range(&format!("{path}.{field}"), value, 0..=max));
        }
        violations
    }
}

const IOPS_FIELD: &str = "iops";
const BANDWIDTH_FIELD: &str = "bandwidth_mib_per_second";

/// All limits that a driver enforces for one guest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RateLimits {
    /// The stricter of the VM's limits and its project's maximum.
    pub disks: DiskLimits,
    /// The limit in each direction of NICs on bridges and VLANs, Mbit/s. The network plan has those of other NICs.
    pub nics_mbit: BTreeMap<Mac, u32>,
}

impl RateLimits {
    /// Whether neither a disk nor a NIC has a limit.
    #[must_use]
    pub fn is_unlimited(&self) -> bool {
        self.disks.is_unlimited() && self.nics_mbit.is_empty()
    }
}

impl State {
    /// The limits of a VM on a host. The disks of a rented machine are its provider's, so it has none.
    #[must_use]
    pub fn rate_limits(&self, vm: &Vm, host: &Host) -> RateLimits {
        if host.zone().is_some() {
            return RateLimits::default();
        }

        let mut nics_mbit = BTreeMap::new();
        for (position, nic) in vm.spec.nics.iter().enumerate() {
            let Some(mbit) = nic.bandwidth_mbit else { continue };
            if !hooks::is_in_network_plan(vm, position) && nic.network != Network::Nat {
                nics_mbit.extend(vm.nic_macs().get(position).map(|mac| (*mac, mbit)));
            }
        }

        RateLimits { disks: vm.spec.disk_limits.within(self.disk_maximum(&vm.project)), nics_mbit }
    }

    /// Returns why a host cannot enforce a VM's limits, as a phrase for a placement summary.
    #[must_use]
    pub fn rate_limit_refusal(&self, vm: &Vm, host: &Host) -> Option<String> {
        let can_enforce =
            host.supports(Capability::RateLimits) || self.rate_limits(vm, host).is_unlimited();
        (!can_enforce).then(|| "unable to limit the rates of disks and NICs".to_owned())
    }

    fn disk_maximum(&self, project: &Name) -> DiskLimits {
        self.projects.get(project).map(|row| row.disk_limits).unwrap_or_default()
    }

    /// Refuses a limit that a user sets above the project's maximum, where it would have no effect. One that is as in
    /// `old` passes, so that a lowered maximum blocks no other change. `path` is the name of the spec's field.
    pub(crate) fn check_disk_maximum(
        &self,
        project: &Name,
        path: &str,
        new: DiskLimits,
        old: Option<DiskLimits>,
    ) -> Result<(), Rejected> {
        let maximum = self.disk_maximum(project);
        let old = old.unwrap_or_default();
        let fields = [
            (IOPS_FIELD, new.iops, old.iops, maximum.iops),
            (BANDWIDTH_FIELD, new.bandwidth_mib_s, old.bandwidth_mib_s, maximum.bandwidth_mib_s),
        ];

        let mut violations = Vec::new();
        for (field, new, old, maximum) in fields {
            if new != old && maximum > 0 && new > maximum {
                let message = format!(
                    "is {new}, but project {project} allows each VM {maximum}; lower it, or ask an admin of the cluster for more"
                );
                violations.push(Violation::new(format!("{path}.disk_limits.{field}"), message));
            }
        }
        Rejected::check_violations(violations)
    }

    /// Refuses a project's new maximum if it is out of range, or if the host of one of its VMs cannot enforce it.
    pub(crate) fn check_new_disk_maximum(
        &self,
        project: &Name,
        maximum: DiskLimits,
    ) -> Result<(), Rejected> {
        Rejected::check_violations(maximum.violations("disk_limits"))?;
        if maximum.is_unlimited() || maximum == self.disk_maximum(project) {
            return Ok(());
        }

        for vm in self.vms_in(project).filter(|vm| !vm.deleting) {
            let Some(host) = self.host_of(vm).filter(|host| host.zone().is_none()) else {
                continue;
            };
            if let Err(refusal) = host.require(Capability::RateLimits) {
                let message = format!("VM {} would have no limit: {}", vm.name, refusal.message);
                return Err(Rejected::new(Reason::HostUnfit, message));
            }
        }
        Ok(())
    }
}

/// Refuses changed limits that would have no effect.
pub(super) fn check_change(state: &State, vm: &Vm, old: &Vm) -> Result<(), Rejected> {
    state.check_disk_maximum(
        &vm.project,
        "spec",
        vm.spec.disk_limits,
        Some(old.spec.disk_limits),
    )?;

    let Some(host) = state.host_of(vm) else { return Ok(()) };
    let limits = state.rate_limits(vm, host);
    let is_changed = !limits.is_unlimited() && limits != state.rate_limits(old, host);
    let limits_rented_disk = host.zone().is_some() && !vm.spec.disk_limits.is_unlimited();
    if is_changed || limits_rented_disk { host.require(Capability::RateLimits) } else { Ok(()) }
}
