//! Resource usage by project. It is an index over the rows of VMs, instances and operations, so it cannot drift from
//! them.

use crate::{
    State,
    host::Capacity,
    id::VmId,
    instance::Instance,
    name::Name,
    operation::Operation,
    snapshot::Snapshot,
    table::{Amount, Resource},
    vm::Vm,
    volume::Volume,
};

/// The resources that count against a project's quota.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// VMs, until they are deleted.
    pub vms: u64,
    /// The total number of the VMs' virtual CPUs.
    pub vcpus: u64,
    /// The VMs' total memory, MiB.
    pub memory_mib: u64,
    /// Their disks and all volumes, MiB.
    pub disk_mib: u64,
    /// Unfinished operations.
    pub operations: u64,
    /// Snapshots that only a user deletes. The others have limits of their own.
    pub snapshots: u64,
}

impl Usage {
    /// The usage of a VM, given the capacity allocated to its instance. A VM that was made smaller keeps its old size
    /// until it restarts. Its disks are either all on its host or all in a pool, and count once during a move.
    pub(super) fn of_vm(vm: &Vm, allocated: Capacity) -> Usage {
        let needed = vm.required_capacity().max_each(allocated);
        Usage {
            vms: 1,
            vcpus: needed.cpu_millicores / 1000,
            memory_mib: needed.memory_mib,
            disk_mib: needed.disk_mib.max(vm.pooled_mib()),
            ..Usage::default()
        }
    }

    /// The usage of a volume, attached or not. A deleted volume whose files are kept uses nothing.
    pub(super) fn of_volume(volume: &Volume) -> Usage {
        let disk_mib = if volume.retention.is_some() { 0 } else { volume.size_mib.into() };
        Usage { disk_mib, ..Usage::default() }
    }

    fn combine(self, other: Usage, op: fn(u64, u64) -> u64) -> Usage {
        Usage {
            vms: op(self.vms, other.vms),
            vcpus: op(self.vcpus, other.vcpus),
            memory_mib: op(self.memory_mib, other.memory_mib),
            disk_mib: op(self.disk_mib, other.disk_mib),
            operations: op(self.operations, other.operations),
            snapshots: op(self.snapshots, other.snapshots),
        }
    }
}

impl Amount for Usage {
    fn plus(self, other: Usage) -> Usage {
        self.combine(other, u64::saturating_add)
    }
    fn minus(self, other: Usage) -> Usage {
        self.combine(other, u64::saturating_sub)
    }
}

impl State {
    /// The current usage of a project.
    #[must_use]
    pub fn usage_of(&self, project: &Name) -> Usage {
        self.indexes.usage.of(project)
    }

    /// The capacity allocated to the VM's instance.
    pub(super) fn allocated(&self, vm: VmId) -> Capacity {
        self.instance_of(vm).map(|instance| instance.allocated).unwrap_or_default()
    }
}

/// Counts a VM whose row has changed.
pub(crate) fn vm_changed(state: &mut State, old: Option<&Vm>, new: Option<&Vm>) {
    let needed = |vm: &Vm| (vm.required_capacity(), vm.pooled_mib());
    if old.map(needed) == new.map(needed) && old.map(|vm| &vm.project) == new.map(|vm| &vm.project)
    {
        return;
    }
    let allocated = new.or(old).map(|vm| state.allocated(vm.id)).unwrap_or_default();
    let usage_entry = |vm: &Vm| (vm.project.clone(), Usage::of_vm(vm, allocated));
    state.indexes.usage.shift(old.map(usage_entry), new.map(usage_entry));
}

/// Updates the usage of a VM whose instance had the allocation `old`.
pub(crate) fn allocation_changed(state: &mut State, vm: VmId, old: Capacity) {
    let new = state.allocated(vm);
    if old == new {
        return;
    }
    let Some(vm) = state.vms.get(&vm).cloned() else { return };
    let usage_entry = |allocated| Some((vm.project.clone(), Usage::of_vm(&vm, allocated)));
    state.indexes.usage.shift(usage_entry(old), usage_entry(new));
}

/// A VM's allocation before the row `old` changed. Call it before the instance index is updated.
pub(crate) fn allocation_before(state: &State, vm: VmId, old: Option<&Instance>) -> Capacity {
    let Some(active) = state.indexes.instances_by_vm.get(&vm) else { return Capacity::default() };
    let changed = old.filter(|old| *active == old.id);
    changed.map_or_else(|| state.allocated(vm), |old| old.allocated)
}

/// Counts a volume whose row has changed.
pub(crate) fn volume_changed(state: &mut State, old: Option<&Volume>, new: Option<&Volume>) {
    let usage_entry = |volume: &Volume| {
        let project = volume.project().filter(|_| volume.retention.is_none())?;
        Some((project.clone(), Usage::of_volume(volume)))
    };
    state.indexes.usage.shift(old.and_then(usage_entry), new.and_then(usage_entry));
}

/// Counts an operation that began, or ended.
pub(crate) fn operation_changed(
    state: &mut State,
    old: Option<&Operation>,
    new: Option<&Operation>,
) {
    let usage_entry = |operation: &Operation| {
        let is_counted = !operation.status.is_final() && !operation.is_parent();
        let project = operation.project().filter(|_| is_counted)?;
        Some((project.clone(), Usage { operations: 1, ..Usage::default() }))
    };
    state.indexes.usage.shift(old.and_then(usage_entry), new.and_then(usage_entry));
}

/// Counts a snapshot whose row has changed.
pub(crate) fn snapshot_changed(state: &mut State, old: Option<&Snapshot>, new: Option<&Snapshot>) {
    let usage_entry = |row: &Snapshot| {
        let is_counted =
            row.purpose.is_none() && row.until_ms == 0 && row.memory.is_none_or(|it| !it.suspends);
        is_counted.then(|| (row.project.clone(), Usage { snapshots: 1, ..Usage::default() }))
    };
    state.indexes.usage.shift(old.and_then(usage_entry), new.and_then(usage_entry));
}
