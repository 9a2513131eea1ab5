//! The rules of snapshots.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use super::{Snapshot, SnapshotCommand};
use crate::{
    Draft, Feature, Revision, State,
    follow::Consequence,
    host::Capability,
    id::{OperationId, VmId},
    limit,
    name::Name,
    operation::{self, Kind, Operation, Status},
    project,
    rejected::{Reason, Rejected},
    table::Resource,
    vm::{self, Failover, Layer, Rollback, Vm},
    volume::Volume,
};

/// Decides about snapshots.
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
        SnapshotCommand::RollBack { vm, name, operation } => roll_back(draft, vm, name, operation),
    }
}

fn create(
    draft: &mut Draft,
    id: VmId,
    name: Name,
    must_freeze: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = reworkable(draft, id)?;
    let state = draft.state();
    if state.snapshots.contains_key(&(id, name.clone())) {
        let message = format!("VM {} has a snapshot {name} already; choose another name", vm.name);
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    if vm.spec.failover == Failover::Rebuild {
        let message = format!(
            "VM {} is recreated from its image when its host is lost, and its snapshots with it would be gone; set its \
             failover to stay, or to restart with its disks in a pool",
            vm.name
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    room(draft, &vm)?;
    let opened = operation::open(draft, operation, Kind::Snapshot, &vm)?;
    let layer = Layer::begun(draft.revision());
    draft.put(Snapshot { must_freeze, ..Snapshot::of(draft, &vm, name.clone(), layer) });
    draft.then(Consequence::Reconfigure(id, None));
    draft.then(Consequence::Begin(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("snapshot", name);
    Ok(())
}

fn delete(draft: &mut Draft, id: VmId, name: &Name) -> Result<(), Rejected> {
    let vm = vm::existing(draft, id, None)?;
    vm::idle(&vm)?;
    vm::settled(draft.state(), &vm)?;
    let snapshot = existing(draft.state(), &vm, name)?;
    if let Some(clone) = draft.state().clone_of(id, Some(snapshot.layer)) {
        let message = format!("VM {} is still being cloned from it; try again later", clone.name);
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    draft.delete::<Snapshot>((id, name.clone()));
    draft.then(Consequence::Reconfigure(id, None));
    Ok(())
}

fn roll_back(
    draft: &mut Draft,
    id: VmId,
    name: Name,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = reworkable(draft, id)?;
    let snapshot = existing(draft.state(), &vm, &name)?;
    if !snapshot.taken {
        let message = format!("snapshot {name} of VM {} has not been taken yet", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    room(draft, &vm)?;
    let opened = operation::open(draft, operation, Kind::Rollback, &vm)?;
    // What is there now stays for a while: it may have been the wrong snapshot.
    let replaced = Layer::begun(draft.revision());
    let until_ms = draft.state().now_ms + limit::REPLACED_KEPT_MS;
    let kept = Snapshot::of(draft, &vm, free_name(draft.state(), id), replaced);
    draft.put(Snapshot { until_ms, ..kept });
    let rollback = Rollback { layer: replaced.next(), to: snapshot.layer };
    draft.then(Consequence::Reconfigure(id, Some(rollback)));
    draft.then(Consequence::Begin(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("snapshot", name);
    Ok(())
}

impl Snapshot {
    /// One that is to be taken with the next change of the VM's disks.
    fn of(draft: &Draft, vm: &Vm, name: Name, layer: Layer) -> Snapshot {
        let state = draft.state();
        let stays = |row: &&Arc<Volume>| row.attached.is_some_and(|it| it.leaves.is_none());
        let volumes =
            state.volumes_of(vm.id).filter(stays).filter(|_| state.has(Feature::SnapshotVolumes));
        Snapshot {
            volumes: volumes.map(|row| (row.id, row.name.clone())).collect(),
            vm: vm.id,
            project: vm.project.clone(),
            name,
            layer,
            change: vm.changes + 1,
            taken: false,
            frozen: false,
            must_freeze: false,
            spec: vm.spec.clone(),
            until_ms: 0,
            created_wall_ms: draft.wall_ms(),
            revision: Revision::ZERO,
        }
    }
}

/// The VM, if the layers of its disks can change now.
fn reworkable(draft: &Draft, id: VmId) -> Result<Vm, Rejected> {
    let vm = vm::existing(draft, id, None)?;
    vm::idle(&vm)?;
    vm::settled(draft.state(), &vm)?;
    let Some(host) = draft.state().host_of(&vm) else {
        let message = format!("VM {} has no disks yet; wait until it has a host", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    };
    host.expect(Capability::Disks)?;
    if vm.rollback.is_some() {
        let message = format!(
            "VM {} is not back at its snapshot yet; retry that operation, or wait for it",
            vm.name
        );
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    Ok(vm)
}

fn room(draft: &Draft, vm: &Vm) -> Result<(), Rejected> {
    let state = draft.state();
    let project = state.has(Feature::ProjectShares).then_some(&vm.project);
    project::room_for::<Snapshot>(draft, project, "snapshots", limit::SNAPSHOTS_MAX)?;
    if state.snapshots_of(vm.id).count() < limit::SNAPSHOTS_OF_VM_MAX {
        return Ok(());
    }
    let message = format!(
        "VM {} has {} snapshots, which is the limit; delete some first",
        vm.name,
        limit::SNAPSHOTS_OF_VM_MAX
    );
    Err(Rejected::new(Reason::LimitReached, message))
}

fn existing(state: &State, vm: &Vm, name: &Name) -> Result<Arc<Snapshot>, Rejected> {
    let found = state.snapshots.get(&(vm.id, name.clone()));
    found.cloned().ok_or_else(|| Rejected::not_found("snapshot", name))
}

/// A name for what a way back replaces.
fn free_name(state: &State, vm: VmId) -> Name {
    let names = (1..).filter_map(|number: u32| Name::new(&format!("replaced-{number}")).ok());
    let mut free = names.filter(|name| !state.snapshots.contains_key(&(vm, name.clone())));
    free.next().unwrap_or_else(Name::first)
}

/// Notes which snapshots were taken: `done` changes of the VM's disks are, and `frozen` is the newest layer that began
/// with frozen file systems. What a way back has replaced stays for its time from now on, however late that was.
pub(crate) fn settle(draft: &mut Draft, vm: VmId, done: u32, frozen: Layer) {
    let is_new = |row: &&Arc<Snapshot>| !row.taken && row.change <= done;
    let taken: Vec<_> = draft.state().snapshots_of(vm).filter(is_new).cloned().collect();
    for row in taken {
        let (frozen, now_ms) = (row.layer == frozen, draft.state().now_ms);
        let until_ms = if row.until_ms > 0 { now_ms + limit::REPLACED_KEPT_MS } else { 0 };
        draft.put(Snapshot { taken: true, frozen, until_ms, ..Snapshot::clone(&row) });
    }
}

/// Gives up a snapshot that was not taken before its operation ended. Its host would go on trying, and do nothing else
/// with the VM's disks.
pub(crate) fn give_up(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| !vm.deleting) else { return };
    let operation = vm.operation.and_then(|operation| state.operations.get(&operation));
    if operation.is_some_and(|operation| operation.kind == Kind::Snapshot) {
        return;
    }
    // What a way back replaces is taken with it.
    let is_late = |row: &&Arc<Snapshot>| !row.taken && row.until_ms == 0;
    let Some(row) = state.snapshots_of(id).find(is_late).cloned() else { return };
    let from = (Some(id), OperationId::from_untyped_uuid(uuid::Uuid::nil()));
    let stuck = state.indexes.operations_stuck.range(from..).take_while(|(of, _)| *of == Some(id));
    let mut stuck = stuck.filter_map(|(_, stuck)| state.operations.get(stuck));
    let stuck = stuck.find(|it| it.kind == Kind::Snapshot && it.changes == row.change).cloned();
    if let Some(stuck) = stuck {
        // Nobody can take it up again.
        draft.put(Operation { status: Status::RolledBack, ..Operation::clone(&stuck) });
    }
    draft.delete::<Snapshot>(row.key());
    vm::reconfigure(draft, id, None);
}

/// Forgets the snapshots of a VM whose disks are gone.
pub(crate) fn lost(draft: &mut Draft, vm: VmId) {
    let keys: Vec<_> = draft.state().snapshots_of(vm).map(|row| (vm, row.name.clone())).collect();
    keys.into_iter().for_each(|key| draft.delete::<Snapshot>(key));
}

/// Deletes snapshots whose time is over, a bounded number each time. One of a VM that is busy waits.
pub(crate) fn expire(draft: &mut Draft) {
    for _ in 0..limit::BATCH_MAX {
        let state = draft.state();
        let Some((until_ms, key)) = state.indexes.snapshots_by_end.get_min().cloned() else {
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
