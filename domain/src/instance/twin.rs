//! Where a VM may run without this epoch knowing: after a recovery or a restore its guest may still be where it went later.

use std::sync::Arc;

use super::Instance;
use crate::{
    State,
    host::{Host, Zone},
    id::{HostId, VmId},
    limit,
};

impl State {
    /// Whether an instance from an epoch before may have a twin of which this epoch does not know.
    #[must_use]
    pub fn may_have_a_twin(&self, instance: &Instance) -> bool {
        self.hosts_of_a_twin(instance).next().is_some()
    }

    /// Whether a machine of a VM that no row has is its twin, when it is found in a zone: the VM is certainly on another
    /// host, and not in that region.
    #[must_use]
    pub fn is_twin(&self, vm: VmId, zone: HostId) -> bool {
        let is_elsewhere = self.instance_of(vm).is_some_and(|it| self.outranks(it, true));
        is_elsewhere && !self.vms_around(zone).contains(&vm)
    }

    /// The hosts that such a twin may be on: those of that epoch, until they have been taken up, for long enough to be looked
    /// over, or are known to be off.
    pub(crate) fn hosts_of_a_twin(&self, instance: &Instance) -> impl Iterator<Item = &Arc<Host>> {
        let hosts = instance.inherited.then(|| self.hosts.values()).into_iter().flatten();
        hosts.filter(move |host| {
            if host.zone().is_some_and(|zone| !self.may_have_rented(instance, zone)) {
                return false;
            }
            let unheard = host.fence.epoch() < self.epoch;
            let new = self.now_ms < host.granted_ms + limit::LOOK_OVER_MS;
            if unheard { host.ended().is_none() } else { new }
        })
    }

    /// Whether a machine may have been rented for the VM in a zone. What the VM allows does not tell: that may have changed
    /// after the backup was made. What its project may rent changes seldom.
    fn may_have_rented(&self, instance: &Instance, zone: &Zone) -> bool {
        let project = self.vms.get(&instance.vm).and_then(|vm| self.projects.get(&vm.project));
        let provider = self.providers.get(&zone.provider);
        let is_offered = project.zip(provider).is_some_and(|(project, provider)| {
            project.offers.providers.contains_key(&provider.name)
        });
        is_offered || instance.spec.rent.is_some()
    }
}
