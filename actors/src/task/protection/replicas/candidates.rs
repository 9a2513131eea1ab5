//! Tracks the VMs that have or need a replica, so that a run does not read all the others.

use std::collections::BTreeSet;

use domain::{
    Revision, State,
    event::Change,
    id::{HostId, VmId},
    table::Row,
    vm::Vm,
};

#[derive(Default)]
pub(super) struct Candidates {
    vms: BTreeSet<VmId>,
    /// The last update's revision, protocol and hosts.
    seen: Option<(Revision, u32, Vec<HostId>)>,
}

impl Candidates {
    /// Returns the VMs on these hosts that have or need a replica, each with its host.
    pub(super) fn update<'a>(
        &mut self,
        state: &'a State,
        hosts: &[HostId],
    ) -> Vec<(HostId, &'a Vm)> {
        if self.add_changed(state, hosts).is_none() {
            let instances = hosts.iter().flat_map(|host| state.instances_on(*host));
            self.vms = instances.map(|instance| instance.vm).collect();
        }
        self.seen = Some((state.revision(), state.protocol_version, hosts.to_vec()));
        let mut found = Vec::new();
        for id in std::mem::take(&mut self.vms) {
            if let Some(vm) = state.vms.get(&id)
                && (state.replicas.contains_key(&id) || state.has_replica_policy_changed(vm))
                && let Some(instance) = state.instance_of(id).filter(|it| hosts.contains(&it.host))
            {
                self.vms.insert(id);
                found.push((instance.host, &**vm));
            }
        }
        found
    }

    /// Adds the VMs that have changed since the last update. `None` if any VM may be affected.
    fn add_changed(&mut self, state: &State, hosts: &[HostId]) -> Option<()> {
        let (revision, protocol, last_hosts) = self.seen.as_ref()?;
        if *protocol != state.protocol_version || last_hosts != hosts {
            return None;
        }
        for change in state.events.after(*revision).ok()?.flat_map(|event| &event.changes) {
            if let Change::BackupPolicy(_) = change {
                return None;
            } else if let Change::Vm(Row::Put(vm)) = change {
                self.vms.insert(vm.id);
            } else if let Change::Instance(Row::Put(instance)) = change {
                self.vms.insert(instance.vm);
            } else if let Change::Replica(Row::Put(replica)) = change {
                self.vms.insert(replica.vm);
            }
        }
        Some(())
    }
}
