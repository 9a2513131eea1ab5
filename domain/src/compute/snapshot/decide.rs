//! Handlers of snapshot commands.

use std::{collections::BTreeSet, sync::Arc};

use super::{Purpose, Snapshot, SnapshotCommand, automatic, memory, wake};
use crate::{
    Draft, Feature, Revision, State,
    conflicts::Act,
    disk::{Layer, OwnsDisks, Rollback},
    hooks,
    id::{OperationId, VmId, VolumeId},
    limit,
    name::Name,
    operation::{self, Kind},
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    table::Resource,
    vm::{self, Vm},
};

pub(super) fn decide(draft: &mut Draft, command: SnapshotCommand) -> Result<(), Rejected> {
    match command {
        SnapshotCommand::Create { vm, name, must_freeze, operation } => {
            create(draft, vm, name, must_freeze, operation)
        }
        SnapshotCommand::Delete { vm, name } => {
            delete(draft, vm, &name)?;
            draft.reply_object("snapshot", name);
            Ok(())
        }
        SnapshotCommand::RollBack { vm, name, operation } => {
            roll_back(draft, vm, name, operation, true)
        }
        SnapshotCommand::RollBackDisks { vm, name, operation } => {
            roll_back(draft, vm, name, operation, false)
        }
        SnapshotCommand::CreateWithMemory { vm, name, volume, operation } => {
            memory::save(draft, vm, Some(name), volume, operation)
        }
        SnapshotCommand::Suspend { vm, volume, operation } => {
            memory::save(draft, vm, None, volume, operation)
        }
        SnapshotCommand::DiscardMemory { vm } => wake::discard(draft, vm),
        SnapshotCommand::CreateByPolicy { vm, operation } => {
            automatic::take_by_policy(draft, vm, operation)
        }
        SnapshotCommand::Expire(snapshots) => automatic::expire_by_policy(draft, &snapshots),
    }
}

fn create(
    draft: &mut Draft,
    id: VmId,
    name: Name,
    must_freeze: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = modifiable_vm(draft, id)?;
    let state = draft.state();
    ensure_creatable(state, &vm, &name)?;
    project::check_snapshot_quota(state, &vm.project)?;
    take(draft, &vm, name.clone(), must_freeze, None, operation)?;
    draft.reply_operation(operation);
    draft.reply_object("snapshot", name);
    Ok(())
}

/// Checks that a user can take a snapshot with this name.
pub(super) fn ensure_creatable(state: &State, vm: &Vm, name: &Name) -> Result<(), Rejected> {
    if state.snapshots.contains_key(&(vm.id, name.clone())) {
        let message = format!("VM {} has a snapshot {name} already; choose another name", vm.name);
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    ensure_not_rebuilt(state, vm)
}

fn ensure_not_rebuilt(state: &State, vm: &Vm) -> Result<(), Rejected> {
    if vm.keeps_no_data(state) {
        let message = format!(
            "VM {} is recreated from its image when its host is lost, which would lose its snapshots; set its \
             failover to stay, or to restart with its disks in a pool",
            vm.name
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    Ok(())
}

/// Checks whether a snapshot of the VM can be taken now. `is_automatic`: for a backup or a policy.
///
/// # Errors
/// If the VM is busy, has too many snapshots, or would lose them in a failover, or if its host cannot take any.
pub fn ensure_can_take(state: &State, vm: &Vm, is_automatic: bool) -> Result<(), Rejected> {
    ensure_not_rebuilt(state, vm)?;
    check_vm_limits(state, vm)?;
    if is_automatic {
        automatic::ensure_stays_migratable(state, vm)?;
        let max = limit::AUTOMATIC_SNAPSHOTS_MAX;
        if state.snapshots_of(vm.id).filter(|row| row.purpose.is_some()).count() >= max {
            let message = format!(
                "VM {} has {max} automatic snapshots, which is the limit; delete those of former policies",
                vm.name
            );
            return Err(Rejected::new(Reason::LimitReached, message));
        }
    }
    state.ensure_allowed(vm, Act::Snapshot)
}

/// Takes a snapshot in a new operation, and returns its layer.
pub(crate) fn take(
    draft: &mut Draft,
    vm: &Vm,
    name: Name,
    must_freeze: bool,
    purpose: Option<Purpose>,
    operation: OperationId,
) -> Result<Layer, Rejected> {
    check_limits(draft, vm)?;
    let opened = operation::open(draft, operation, Kind::Snapshot, vm)?;
    let layer = put_for_next_change(draft, vm, name, must_freeze, purpose);
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    Ok(layer)
}

/// Stores a snapshot, and requests the change of the VM's disks that takes it. Returns its layer.
pub(crate) fn put_for_next_change(
    draft: &mut Draft,
    vm: &Vm,
    name: Name,
    must_freeze: bool,
    purpose: Option<Purpose>,
) -> Layer {
    let layer = Layer::for_revision(draft.revision());
    draft.put(Snapshot { must_freeze, purpose, ..Snapshot::new(draft, vm, name, layer) });
    draft.add_effect(Effect::Reconfigure(vm.id, None));
    layer
}

fn delete(draft: &mut Draft, id: VmId, name: &Name) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, id, None)?;
    // The source decides about a copy's other snapshots.
    let is_diverged = draft.state().diverged_snapshots(id).any(|row| row.name == *name);
    let act = if is_diverged { Act::DeleteDivergedSnapshot } else { Act::DeleteSnapshot };
    draft.state().ensure_allowed(&vm, act)?;
    let snapshot = find_snapshot(draft.state(), &vm, name)?;
    hooks::ensure_snapshot_unused(draft.state(), &vm, &snapshot)?;
    if vm.wake.as_ref().zip(snapshot.memory).is_some_and(|(wake, it)| wake.volume == it.volume) {
        wake::ensure_not_suspended(&vm)?;
    }
    remove(draft, &snapshot);
    draft.add_effect(Effect::Reconfigure(id, None));
    Ok(())
}

fn roll_back(
    draft: &mut Draft,
    id: VmId,
    name: Name,
    operation: OperationId,
    wakes: bool,
) -> Result<(), Rejected> {
    let vm = modifiable_vm(draft, id)?;
    draft.state().ensure_allowed(&vm, Act::RollBack)?;
    let snapshot = find_snapshot(draft.state(), &vm, &name)?;
    if !snapshot.taken {
        let message = format!("snapshot {name} of VM {} has not been taken yet", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    draft.state().ensure_intact(&snapshot)?;
    check_limits(draft, &vm)?;
    let opened = operation::open(draft, operation, Kind::Rollback, &vm)?;
    let replaced = keep_replaced(draft, &vm);
    let rollback = Rollback { layer: replaced.next(), to: snapshot.layer, image: None };
    draft.add_effect(Effect::Reconfigure(id, Some(rollback)));
    if wakes {
        wake::after_rollback(draft, &vm, &snapshot, rollback.layer)?;
    }
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("snapshot", name);
    Ok(())
}

/// Keeps the data that a rollback or a rebuild replaces for a while, in case the user was wrong. Returns the layer of
/// that snapshot.
pub(crate) fn keep_replaced(draft: &mut Draft, vm: &Vm) -> Layer {
    let replaced = Layer::for_revision(draft.revision());
    let until_ms = draft.state().now_ms + limit::REPLACED_DISKS_RETENTION_MS;
    let kept = Snapshot::new(draft, vm, unused_name(draft.state(), vm.id), replaced);
    draft.put(Snapshot { until_ms, ..kept });
    replaced
}

impl Snapshot {
    /// Builds a snapshot that the VM's next disk change will take.
    pub(crate) fn new(draft: &Draft, vm: &Vm, name: Name, layer: Layer) -> Snapshot {
        let state = draft.state();
        let volumes =
            state.has(Feature::SnapshotVolumes).then(|| state.volumes_not_detaching(vm.id));
        Snapshot {
            volumes: volumes.unwrap_or_default(),
            vm: vm.id,
            project: vm.project.clone(),
            name,
            layer,
            change: vm.changes + 1,
            taken: false,
            frozen: false,
            must_freeze: false,
            purpose: None,
            origin: None,
            is_found: false,
            missing_from: Vec::new(),
            memory: None,
            spec: vm.spec_for_copy(draft.state()),
            until_ms: 0,
            created_wall_ms: draft.wall_ms(),
            revision: Revision::ZERO,
        }
    }
}

/// The VM, if the layers of its disks can change now.
fn modifiable_vm(draft: &Draft, id: VmId) -> Result<Vm, Rejected> {
    let vm = vm::find_vm(draft, id, None)?;
    draft.state().ensure_allowed(&vm, Act::Snapshot)?;
    Ok(vm)
}

pub(crate) fn check_limits(draft: &Draft, vm: &Vm) -> Result<(), Rejected> {
    let state = draft.state();
    let project = state.has(Feature::ProjectShares).then_some(&vm.project);
    project::check_row_limit::<Snapshot>(draft, project, "snapshots", limit::SNAPSHOTS_MAX)?;
    check_vm_limits(state, vm)
}

fn check_vm_limits(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let max = limit::SNAPSHOTS_PER_VM_MAX;
    let message = if state.snapshots_of(vm.id).count() >= max {
        format!("VM {} has {max} snapshots, which is the limit; delete some first", vm.name)
    } else if let Some(volume) =
        state.volumes_of(vm.id).find(|it| state.kept_layers_of(it.id).count() >= max)
    {
        format!(
            "volume {} is in {max} snapshots, which is the limit; delete some first, also of VMs that had it before",
            volume.name
        )
    } else {
        return Ok(());
    };
    Err(Rejected::new(Reason::LimitReached, message))
}

fn find_snapshot(state: &State, vm: &Vm, name: &Name) -> Result<Arc<Snapshot>, Rejected> {
    let found = state.snapshots.get(&(vm.id, name.clone()));
    found.cloned().ok_or_else(|| Rejected::not_found("snapshot", name))
}

/// An unused name for the snapshot of the data that a rollback replaces.
fn unused_name(state: &State, vm: VmId) -> Name {
    let names = (1..).filter_map(|number: u32| Name::new(&format!("replaced-{number}")).ok());
    let mut free = names.filter(|name| !state.snapshots.contains_key(&(vm, name.clone())));
    free.next().unwrap_or_else(Name::first)
}

/// Deletes the snapshots of a VM whose disks are removed.
pub(crate) fn remove_all(draft: &mut Draft, vm: VmId) {
    let all: Vec<_> = draft.state().snapshots_of(vm).cloned().collect();
    all.iter().for_each(|row| remove(draft, row));
}

/// Deletes the row, which frees its layers. Other VMs that have its volumes now merge them: at once if they are idle,
/// otherwise with their next start or change of disks.
pub(crate) fn remove(draft: &mut Draft, snapshot: &Snapshot) {
    draft.delete::<Snapshot>(snapshot.key());
    memory::release(draft, snapshot);
    let state = draft.state();
    let user = |(id, _): &(VolumeId, Name)| state.volumes.get(id)?.used_by();
    let mut users: BTreeSet<VmId> = snapshot.volumes.iter().filter_map(user).collect();
    users.retain(|vm| *vm != snapshot.vm && modifiable_vm(draft, *vm).is_ok());
    users.into_iter().for_each(|vm| draft.add_effect(Effect::Reconfigure(vm, None)));
}

/// Deletes expired snapshots, a bounded number per call. If the VM is busy, the deletion is retried later.
pub(crate) fn expire(draft: &mut Draft) {
    for _ in 0..limit::BATCH_MAX {
        let state = draft.state();
        let Some((until_ms, key)) = state.indexes.snapshots_by_expiry.get_min().cloned() else {
            return;
        };
        if until_ms > state.now_ms {
            return;
        }
        let (vm, name) = key.clone();
        if delete(draft, vm, &name).is_err()
            && let Some(row) = draft.state().snapshots.get(&key).cloned()
        {
            let until_ms = draft.state().now_ms + limit::SNAPSHOT_RETRY_MS;
            draft.put(Snapshot { until_ms, ..Snapshot::clone(&row) });
        }
    }
}

/// Refuses while a rollback is not finished. It can outlast its operation.
pub(crate) fn ensure_no_rollback(vm: &Vm) -> Result<(), Rejected> {
    if vm.rollback.is_none() {
        return Ok(());
    }
    let message = format!(
        "VM {} is not back at its snapshot yet; retry that operation, or wait for it",
        vm.name
    );
    Err(Rejected::new(Reason::VmBusy, message))
}
