//! Duplicate guests. After a recovery or restore, a guest may still run on a host to which it moved after this state
//! was saved.

use std::sync::Arc;

use super::Instance;
use crate::{
    State,
    host::{Host, Zone},
    id::{HostId, VmId},
    limit,
};

impl State {
    /// Whether an instance from an earlier epoch may have a duplicate guest that the state does not know of.
    #[must_use]
    pub fn may_run_elsewhere(&self, instance: &Instance) -> bool {
        self.possible_duplicate_hosts(instance).next().is_some()
    }

    /// Whether a VM's machine that was found in `zone`, and that no row records, is a duplicate: the VM is certainly on
    /// another host, outside that region.
    #[must_use]
    pub fn is_duplicate(&self, vm: VmId, zone: HostId) -> bool {
        let is_elsewhere = self.instance_of(vm).is_some_and(|it| self.is_authoritative(it, true));
        is_elsewhere && !self.vms_in_region(zone).contains(&vm)
    }

    /// Returns the hosts that may run such a duplicate. A host with a lease from this epoch is ruled out after enough
    /// time to inspect its guests. Any other host is ruled out only when its guests are known to have ended.
    pub(crate) fn possible_duplicate_hosts(
        &self,
        instance: &Instance,
    ) -> impl Iterator<Item = &Arc<Host>> {
        let hosts = instance.inherited.then(|| self.hosts.values()).into_iter().flatten();
        hosts.filter(move |host| {
            if host.zone().is_some_and(|zone| !self.may_have_rented(instance, zone)) {
                return false;
            }
            let has_old_lease = host.fence.epoch() < self.epoch;
            let is_uninspected = self.now_ms < host.granted_ms + limit::HOST_INSPECTION_MS;
            if has_old_lease { host.fencing_evidence().is_none() } else { is_uninspected }
        })
    }

    /// Whether a machine may have been rented for the VM in a zone. The VM's spec is not enough to decide that, because
    /// it may have changed after the backup. The providers offered to its project rarely change.
    fn may_have_rented(&self, instance: &Instance, zone: &Zone) -> bool {
        let project = self.vms.get(&instance.vm).and_then(|vm| self.projects.get(&vm.project));
        let provider = self.providers.get(&zone.provider);
        let is_offered = project.zip(provider).is_some_and(|(project, provider)| {
            project.offers.providers.contains_key(&provider.name)
        });
        is_offered || instance.spec.rent.is_some()
    }
}
