//! Reconstructs VMs and hosts as they were at an event.
//!
//! An event has only the rows that changed, but a VM's phase and host also depend on its instances, their hosts and its
//! migration. Earlier versions of those rows are in earlier events.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{Change, Event};
use crate::{
    Revision, State,
    device::DeviceIndex,
    host::Host,
    id::{HostId, InstanceId, OperationId, VmId},
    instance::{Instance, Role},
    operation::Operation,
    table::Row,
    vm::Vm,
};

/// The versions of one row, oldest first. `None`: the row was deleted.
struct Versions<R>(Vec<(Revision, Option<Arc<R>>)>);

impl<R> Default for Versions<R> {
    fn default() -> Versions<R> {
        Versions(Vec::new())
    }
}

impl<R> Versions<R> {
    fn push(&mut self, revision: Revision, row: Option<&Arc<R>>) {
        self.0.push((revision, row.cloned()));
    }

    /// Adds the current row, unless an event has it.
    fn push_if_empty(&mut self, revision: Revision, row: &Arc<R>) {
        if self.0.is_empty() {
            self.push(revision, Some(row));
        }
    }

    /// Counts the versions up to `revision`.
    fn count_until(&self, revision: Revision) -> usize {
        self.0.partition_point(|(since, _)| *since <= revision)
    }

    /// Whether the version at `revision` is still kept.
    fn covers(&self, revision: Revision) -> bool {
        self.count_until(revision) > 0
    }

    /// Returns the version at `revision`, or else the oldest one that is kept.
    fn nearest(&self, revision: Revision) -> Option<&Arc<R>> {
        self.0.get(self.count_until(revision).saturating_sub(1))?.1.as_ref()
    }
}

/// The versions of the rows that some events depend on.
pub struct History<'a> {
    state: &'a State,
    vms: BTreeMap<VmId, Versions<Vm>>,
    /// VMs whose creation is among the kept events, so that all their versions are.
    complete_vms: BTreeSet<VmId>,
    instances: BTreeMap<InstanceId, Versions<Instance>>,
    instances_by_vm: BTreeMap<VmId, BTreeSet<InstanceId>>,
    instances_by_host: BTreeMap<HostId, BTreeSet<InstanceId>>,
    hosts: BTreeMap<HostId, Versions<Host>>,
    migrations: BTreeMap<OperationId, Versions<Operation>>,
}

/// The cluster right after an event.
pub struct PastState {
    /// The current state, with the event's VMs and hosts as they were then. Only for display: other rows and indexes
    /// are current.
    pub state: State,
    /// VMs whose phase is unknown, because the events with their instance or its host are no longer kept.
    pub unknown_phase: BTreeSet<VmId>,
    /// VMs whose spec is unknown, for the same reason.
    pub unknown_spec: BTreeSet<VmId>,
}

fn vm_of(change: &Change) -> Option<VmId> {
    if let Change::Instance(Row::Put(instance)) = change {
        return Some(instance.vm);
    }
    let Change::Vm(Row::Put(vm)) = change else { return None };
    Some(vm.id)
}

fn host_of(change: &Change) -> Option<HostId> {
    let Change::Host(Row::Put(host)) = change else { return None };
    Some(host.id)
}

impl<'a> History<'a> {
    /// Collects the versions that `events` depend on, in one pass over the events of `state`.
    #[must_use]
    pub fn of(state: &'a State, events: &[&Event]) -> History<'a> {
        let changes = || events.iter().flat_map(|event| &event.changes);
        let mut history = History {
            state,
            vms: changes().filter_map(vm_of).map(|id| (id, Versions::default())).collect(),
            complete_vms: BTreeSet::new(),
            instances: BTreeMap::new(),
            instances_by_vm: BTreeMap::new(),
            instances_by_host: changes()
                .filter_map(host_of)
                .map(|id| (id, BTreeSet::new()))
                .collect(),
            hosts: BTreeMap::new(),
            migrations: BTreeMap::new(),
        };
        if history.vms.is_empty() && history.instances_by_host.is_empty() {
            return history;
        }
        for event in state.events.iter() {
            event.changes.iter().for_each(|change| history.record(event, change));
        }
        history.add_current_rows();
        history
    }

    fn record(&mut self, event: &Event, change: &Change) {
        let revision = event.revision;
        if let Change::Vm(Row::Put(vm)) = change
            && let Some(versions) = self.vms.get_mut(&vm.id)
        {
            versions.push(revision, Some(vm));
            if vm.created_wall_ms == event.wall_ms {
                self.complete_vms.insert(vm.id);
            }
        } else if let Change::Instance(Row::Put(instance)) = change
            && let Some(versions) = self.track(instance)
        {
            versions.push(revision, Some(instance));
        } else if let Change::Instance(Row::Delete(id)) = change
            && let Some(versions) = self.instances.get_mut(id)
        {
            versions.push(revision, None);
        } else if let Change::Host(Row::Put(host)) = change {
            self.hosts.entry(host.id).or_default().push(revision, Some(host));
        } else if let Change::Operation(Row::Put(operation)) = change
            && operation.migration.is_some()
        {
            self.migrations.entry(operation.id).or_default().push(revision, Some(operation));
        }
    }

    /// Returns the versions of an instance, if the events concern its VM or its host.
    fn track(&mut self, instance: &Instance) -> Option<&mut Versions<Instance>> {
        let is_vm_tracked = self.vms.contains_key(&instance.vm);
        if is_vm_tracked {
            self.instances_by_vm.entry(instance.vm).or_default().insert(instance.id);
        }
        if let Some(on_host) = self.instances_by_host.get_mut(&instance.host) {
            on_host.insert(instance.id);
        } else if !is_vm_tracked {
            return None;
        }
        Some(self.instances.entry(instance.id).or_default())
    }

    /// Adds the rows that have not changed since before the oldest event.
    fn add_current_rows(&mut self) {
        let state = self.state;
        let mut instances = Vec::new();
        for (id, versions) in &mut self.vms {
            if let Some(vm) = state.vms.get(id) {
                versions.push_if_empty(vm.revision, vm);
            }
            instances.extend(state.instance_of(*id).into_iter().chain(state.secondary_of(*id)));
        }
        instances.extend(self.instances_by_host.keys().flat_map(|id| state.instances_on(*id)));
        for instance in instances {
            if let Some(versions) = self.track(instance) {
                versions.push_if_empty(instance.revision, instance);
            }
        }
        for host in state.hosts.values() {
            self.hosts.entry(host.id).or_default().push_if_empty(host.revision, host);
        }
    }

    /// Returns the cluster right after `event`, which must be one of those given to [`History::of`].
    #[must_use]
    pub fn after(&self, event: &Event) -> PastState {
        let mut state = self.state.clone();
        state.now_ms = event.at_ms;
        // Leases have no events.
        state.leases.clear();
        let mut past =
            PastState { state, unknown_phase: BTreeSet::new(), unknown_spec: BTreeSet::new() };
        for vm in event.changes.iter().filter_map(vm_of).collect::<BTreeSet<_>>() {
            self.restore_vm(&mut past, vm, event.revision);
        }
        for host in event.changes.iter().filter_map(host_of) {
            self.restore_usage(&mut past.state, host, event.revision);
        }
        past
    }

    /// Returns those of the instances that existed at `revision`.
    fn instances_at<'s>(
        &'s self,
        ids: Option<&'s BTreeSet<InstanceId>>,
        revision: Revision,
    ) -> impl Iterator<Item = &'s Arc<Instance>> {
        let versions = ids.into_iter().flatten().filter_map(|id| self.instances.get(id));
        let rows = versions.filter_map(move |versions| versions.nearest(revision));
        rows.filter(move |instance| instance.fence <= revision)
    }

    fn restore_vm(&self, past: &mut PastState, id: VmId, revision: Revision) {
        let Some(versions) = self.vms.get(&id) else { return };
        let Some(vm) = versions.nearest(revision) else { return };
        let state = &mut past.state;
        let current = state.vms.insert(id, vm.clone());
        DeviceIndex::update_vm(state, current.as_deref(), Some(vm));
        let migration = vm.operation.and_then(|id| self.migrations.get(&id)?.nearest(revision));
        if let Some(operation) = migration {
            state.operations.insert(operation.id, operation.clone());
        }
        state.indexes.instances_by_vm.remove(&id);
        state.indexes.secondaries_by_vm.remove(&id);
        let mut is_known = self.complete_vms.contains(&id);
        for instance in self.instances_at(self.instances_by_vm.get(&id), revision) {
            state.instances.insert(instance.id, instance.clone());
            let host = self.hosts.get(&instance.host);
            if let Some(host) = host.and_then(|host| host.nearest(revision)) {
                state.hosts.insert(host.id, host.clone());
            }
            if instance.role == Role::Active {
                state.indexes.instances_by_vm.insert(id, instance.id);
                is_known =
                    instance.revision <= revision && host.is_some_and(|host| host.covers(revision));
            } else {
                state.indexes.secondaries_by_vm.insert(id, instance.id);
            }
        }
        let has_row = versions.covers(revision);
        if !has_row {
            past.unknown_spec.insert(id);
        }
        if !(has_row && (is_known || vm.deleting)) {
            past.unknown_phase.insert(id);
        }
    }

    /// Restores a host's instances and allocated capacity as of `revision`.
    fn restore_usage(&self, state: &mut State, host: HostId, revision: Revision) {
        for instance in self.state.instances_on(host) {
            state.indexes.instances_by_host.remove(&(host, instance.id));
            state.indexes.instance_counts.shift(Some((host, 1)), None);
            state.indexes.devices.update_instance(Some(instance), None);
            state.indexes.allocated_by_host.shift(Some((host, instance.allocated)), None);
        }
        for instance in self.instances_at(self.instances_by_host.get(&host), revision) {
            state.instances.insert(instance.id, instance.clone());
            state.indexes.instances_by_host.insert((host, instance.id));
            state.indexes.instance_counts.shift(None, Some((host, 1)));
            state.indexes.devices.update_instance(None, Some(instance));
            state.indexes.allocated_by_host.shift(None, Some((host, instance.allocated)));
        }
    }
}
