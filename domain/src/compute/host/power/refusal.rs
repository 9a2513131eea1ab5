//! The reasons why a host must stay on.

use super::Wakeability;
use crate::{
    State,
    host::{Capacity, FailoverReserve, Host, ReserveShare},
    id::{VmId, VolumeId},
    name::Name,
};

pub(super) const NO_WAKE_PROGRAM: &str =
    "the leader has no wake program for it; add a section [[power]] to cluster.toml on every node";

/// How long after a host was woken, or stayed awake, no advice lets it sleep, ms.
const ADVICE_DELAY_MS: u64 = 86_400_000;

impl State {
    /// Returns why a host could not sleep even if its VMs left.
    #[must_use]
    pub fn sleep_refusal(&self, host: &Host) -> Option<String> {
        let power = host.power();
        let has_sibling = || {
            let mut machines = self.hosts.values().filter(|other| other.machine().is_some());
            machines.any(|other| other.node == host.node && other.id != host.id)
        };
        if let Some(reason) = crate::hooks::sleep_refusal(self, host) {
            return Some(reason.to_owned());
        }
        let reason = match power.wakeability {
            _ if host.zone().is_some() => "it is a zone of a provider",
            _ if self.is_far(host.node) => "it is far",
            _ if host.is_waking() => "it is being woken",
            _ if host.is_asleep() => "it is asleep",
            _ if !host.is_reachable() => "it is lost",
            Wakeability::NoProgram => NO_WAKE_PROGRAM,
            Wakeability::Voter => {
                "its node votes; choose another host, or lower the setting voters-max"
            }
            Wakeability::Wakeable if has_sibling() => "its node drives other hosts too",
            Wakeability::Wakeable if !power.has_off_program => {
                "its node has no off program; add a section [[power]] to its cluster.toml"
            }
            Wakeability::Wakeable if self.holds_replica(host.id) => {
                "it has the only replica of a VM; cordon it, and wait until its replicas have moved"
            }
            Wakeability::Wakeable if !self.keeps_reserve_without(host) => {
                "the failover reserve needs it"
            }
            Wakeability::Wakeable => return self.only_copy_on(host),
        };
        Some(reason.to_owned())
    }

    /// Whether advice may propose that a host sleeps, if its VMs fit elsewhere.
    #[must_use]
    pub fn may_advise_sleep(&self, host: &Host) -> bool {
        let power = host.power();
        host.is_schedulable()
            && host.machine().is_some_and(|machine| machine.foreign_vms == 0)
            && power.failure.is_none()
            && (power.since_ms == 0 || self.now_ms >= power.since_ms + ADVICE_DELAY_MS)
            && self.sleep_refusal(host).is_none()
    }

    /// Returns why a host's node must not power it off yet.
    #[must_use]
    pub fn power_off_refusal(&self, host: &Host) -> Option<String> {
        let reason = if !host.is_emptying() {
            "it is not being emptied for sleep"
        } else if self.instances_on(host.id).next().is_some() {
            "it still has VMs"
        } else if host.power().test_ms.is_some() {
            "its wake program is being tested"
        } else if self.has_file_work(host.id) {
            "it still has disks to copy or remove"
        } else {
            // Other nodes copy its images while it is being emptied, so they are checked only here.
            let image =
                || Some(format!("it has the only copy of image {}", self.only_image_on(host)?));
            return self.sleep_refusal(host).or_else(image);
        };
        Some(reason.to_owned())
    }

    pub(crate) fn only_image_on(&self, host: &Host) -> Option<&Name> {
        let mut held = self.images.values().filter(|image| image.holders.contains(&host.node));
        Some(&held.find(|image| !image.holders.iter().any(|node| self.is_dependable(*node)))?.name)
    }

    /// Names data that only this host has, and that does not leave with its VMs.
    pub(crate) fn only_copy_on(&self, host: &Host) -> Option<String> {
        let is_here = |vm: VmId| self.instance_of(vm).is_some_and(|it| it.host == host.id);
        let volumes = self.indexes.volumes_by_host.range((host.id, VolumeId::nil())..);
        let volumes = volumes.take_while(|(other, _)| *other == host.id);
        let mut volumes = volumes.filter_map(|(_, id)| self.volumes.get(id));
        if let Some(volume) = volumes.find(|it| !it.attached.is_some_and(|to| is_here(to.vm))) {
            let (project, name) = (&volume.project, &volume.name);
            return Some(format!(
                "it has volume {project}/{name}; move it to a pool, or delete it"
            ));
        }
        let retained = self.indexes.retained_by_host.range((host.id, VmId::nil())..).next();
        let retained = retained.filter(|(other, _)| *other == host.id);
        if let Some(row) = retained.and_then(|(_, id)| self.deleted_vms.get(id)) {
            let (project, name) = (&row.vm.project, &row.vm.name);
            return Some(format!(
                "it keeps the disks of the deleted VM {project}/{name}; purge them, or wait until they expire"
            ));
        }
        let (pool, _) = host.pools().iter().find(|(_, pool)| {
            let mut others = self.hosts.values().filter(|it| it.id != host.id && it.is_reachable());
            !others.any(|it| !it.is_emptying() && it.pools().values().any(|id| id == *pool))
        })?;
        Some(format!("no other host that stays on reaches its pool {pool}"))
    }

    /// Whether the failover reserve is kept once the other hosts have taken this one's VMs. It is not known yet where
    /// they go, so their failover demand counts only in the last check, before the power-off.
    #[must_use]
    pub fn keeps_reserve_without(&self, host: &Host) -> bool {
        let others = self.hosts.values().filter(|other| other.id != host.id);
        let shares = others.filter_map(|it| ReserveShare::of(self, it, self.allocated_on(it.id)));
        FailoverReserve::of(self, shares).is_none_or(|it| it.holds_with(self.allocated_on(host.id)))
            && !self.reserve_needs_devices_of(host)
    }

    /// Whether the failover reserve is enabled, and the hosts that are on cannot provide it.
    #[must_use]
    pub fn lacks_failover_reserve(&self) -> bool {
        let hosts = self.hosts.values();
        let shares = hosts.filter_map(|it| ReserveShare::of(self, it, self.allocated_on(it.id)));
        FailoverReserve::of(self, shares).is_some_and(|it| !it.holds_with(Capacity::default()))
    }
}
