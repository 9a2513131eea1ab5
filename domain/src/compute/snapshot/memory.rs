//! Snapshots with their guest's memory (docs/adr/0103-saved-memory-is-a-volume.md).
//!
//! The memory is a volume that no guest can attach. So it is placed, encrypted, counted and removed like any other.

use serde::{Deserialize, Serialize};

use super::{Snapshot, Wake, dated_name, decide, wake};
use crate::{
    Draft, State,
    conflicts::Act,
    disk::{AttachedVolume, Layer, MemoryTask, MemoryUse},
    hooks,
    host::Capability,
    id::{HostId, OperationId, VmId, VolumeId},
    instance::{Instance, Phase},
    name::Name,
    operation::{self, Kind, Status},
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    vm::{self, Desired, Vm, needs_restart},
    volume::{self, Volume},
};

/// The memory of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Memory {
    /// The volume with the memory. An undelete does not bring this volume back.
    pub volume: VolumeId,
    /// The host on which the guest ran.
    pub host: HostId,
    /// Whether the guest ends at the snapshot. The snapshot is then deleted when the guest runs again.
    pub suspends: bool,
}

/// The size of the volume for a guest's memory, MiB. A guest that runs changes pages that are already written. It is
/// paused once its memory's size has been written, so the rest is at most that size again, with headers and devices.
const fn volume_mib(memory_mib: u32) -> u32 {
    2 * memory_mib + memory_mib / 64 + 128
}

/// Takes a snapshot with memory. Without a name, it suspends the guest.
pub(super) fn save(
    draft: &mut Draft,
    id: VmId,
    name: Option<Name>,
    volume: VolumeId,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, id, None)?;
    let suspends = name.is_none();
    if suspends && vm.wake.is_some() && vm.desired != Desired::Running && vm.operation.is_none() {
        draft.reply_object("vm", id);
        return Ok(());
    }

    draft.state().ensure_allowed(&vm, if suspends { Act::Suspend } else { Act::SaveMemory })?;
    let host = running_instance(draft.state(), &vm)?.host;

    let name = name.unwrap_or_else(|| dated_name(draft, id, "suspended"));
    decide::ensure_creatable(draft.state(), &vm, &name)?;
    if !suspends {
        project::check_snapshot_quota(draft.state(), &vm.project)?;
    }
    decide::check_limits(draft, &vm)?;
    let opened = operation::open(draft, operation, Kind::Snapshot, &vm)?;
    create_volume(draft, &vm, (volume, host), &name)?;

    let snapshot = Snapshot::new(draft, &vm, name.clone(), Layer::for_revision(draft.revision()));
    draft.put(Snapshot { memory: Some(Memory { volume, host, suspends }), ..snapshot });
    draft.add_effect(Effect::Reconfigure(id, None));
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));

    draft.reply_operation(operation);
    if suspends {
        draft.reply_object("vm", id);
    } else {
        draft.reply_object("snapshot", name);
    }
    Ok(())
}

/// The VM's instance, if its guest runs on the hardware that the spec describes.
fn running_instance<'a>(state: &'a State, vm: &Vm) -> Result<&'a Instance, Rejected> {
    let refusal =
        |problem: &str| Rejected::new(Reason::VmState, format!("VM {} {problem}", vm.name));
    state.host_of(vm).map_or(Ok(()), |host| host.require(Capability::SavedMemory))?;

    let instance = state.instance_of(vm.id);
    let instance =
        instance.filter(|it| it.phase == Phase::Running && vm.desired == Desired::Running);
    let instance = instance.ok_or_else(|| {
        refusal("is not running, so it has no memory to save; start or resume it first")
    })?;

    let is_outdated = instance.is_freshly_adopted()
        || needs_restart(&instance.spec, &vm.spec)
        || hooks::waits_for_reboot(state, vm);
    if is_outdated {
        return Err(refusal(
            "has changes that wait for a reboot, after which its memory would not fit; reboot it first",
        ));
    }
    Ok(instance)
}

fn create_volume(
    draft: &mut Draft,
    vm: &Vm,
    (id, host): (VolumeId, HostId),
    snapshot: &Name,
) -> Result<(), Rejected> {
    let state = draft.state();
    let host = state
        .hosts
        .get(&host)
        .cloned()
        .ok_or_else(|| Rejected::not_found("host of VM", &vm.name))?;
    let wanted = format!("{}-{snapshot}-memory", vm.name);
    let name = Name::unused(&wanted, |name| state.volume_named(&vm.project, name).is_some());

    // The memory has the plain text of every disk.
    let encrypt = vm.spec.encrypt
        || state.volumes_of(vm.id).any(|volume| volume.encrypt)
        || state.requires_encryption(&vm.project);

    let new = Volume::new(draft, id, vm.project.clone(), name, volume_mib(vm.spec.memory_mib));
    let new = Volume { pool: vm.spec.pool.clone(), encrypt, memory_of: Some(vm.id), ..new };
    volume::create(draft, new.clone())?;
    let placed = volume::placed_for(draft.state(), &new, vm, &host)?;
    draft.put(placed);
    Ok(())
}

/// Follows the saving and the waking of a VM's memory. It must run before the VM's operation is reconciled.
pub(crate) fn reconcile_memory(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| vm.has_disk_changes() && !vm.deleting).cloned()
    else {
        return;
    };

    if let Some(instance) = state.instance_of(id).cloned()
        && let Some((row, memory)) = state.unsaved_memory(&vm)
        && row.change <= instance.changes
    {
        finish_saving(draft, &vm, &instance, (&row.clone(), memory));
    }
    wake::reconcile(draft, id);
}

fn finish_saving(
    draft: &mut Draft,
    vm: &Vm,
    instance: &Instance,
    (row, memory): (&Snapshot, Memory),
) {
    // A suspend is valid only if the guest has stayed paused since the save.
    let is_saved =
        instance.frozen == row.layer && (!memory.suspends || instance.phase == Phase::Paused);
    let volume = draft.state().volumes.get(&memory.volume).filter(|_| is_saved).cloned();
    let Some(volume) = volume else { return fail(draft, vm, row) };

    draft.put(Volume { created: true, ..Volume::clone(&volume) });
    draft.put(Snapshot { taken: true, ..row.clone() });

    if memory.suspends {
        let wake = Some(Box::new(Wake { volume: memory.volume, layer: row.layer }));
        let desired_since_ms = draft.state().now_ms;
        draft.put(Vm { wake, desired: Desired::Killed, desired_since_ms, ..vm.clone() });
    }
}

/// Gives up a snapshot that has only the disks.
fn fail(draft: &mut Draft, vm: &Vm, row: &Snapshot) {
    let operation = vm.operation.and_then(|id| draft.state().operations.get(&id));
    let operation = operation.filter(|it| it.kind == Kind::Snapshot && it.changes == row.change);
    let operation = operation.map(|it| it.id);

    decide::remove(draft, row);
    if let Some(operation) = operation {
        let message = "the memory was not saved, because the guest or its host's driver was interrupted; try again";
        operation::end(draft, operation, Status::RolledBack, message.to_owned());
    }
    draft.add_effect(Effect::Reconfigure(vm.id, None));
}

/// Deletes the volume of a snapshot that is removed.
pub(super) fn release(draft: &mut Draft, row: &Snapshot) {
    let volume = row.memory.and_then(|memory| draft.state().volumes.get(&memory.volume));
    if let Some(volume) = volume.filter(|volume| !volume.deleting).cloned() {
        draft.step(|draft| volume::mark_deleting(draft, &volume));
    }
}

/// Refuses to encrypt a VM whose saved memory would keep the plain text of its disks.
pub(crate) fn ensure_no_plain_memory(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let mut volumes =
        state.snapshots_of(vm.id).filter_map(|row| Some((row, state.memory_of(row)?)));
    let Some((row, _)) = volumes.find(|(_, volume)| !volume.encrypt) else { return Ok(()) };

    let message = format!(
        "the memory in snapshot {} of VM {} would stay unencrypted; delete that snapshot first",
        row.name, vm.name
    );
    Err(Rejected::new(Reason::VmState, message))
}

impl State {
    /// The volume with a snapshot's memory, once that is saved.
    #[must_use]
    pub fn memory_of(&self, snapshot: &Snapshot) -> Option<&Volume> {
        let volume = self.volumes.get(&snapshot.memory?.volume)?;
        (volume.created && !volume.deleting).then_some(&**volume)
    }

    /// The snapshot whose memory a volume holds, with its VM.
    #[must_use]
    pub fn snapshot_with_memory_in(&self, volume: &Volume) -> Option<(&Vm, &Snapshot)> {
        let vm = self.vms.get(&volume.memory_of?)?;
        let mut snapshots = self.snapshots_of(vm.id);
        let snapshot = snapshots.find(|row| row.memory.is_some_and(|it| it.volume == volume.id))?;
        Some((vm, snapshot))
    }

    /// Whether a guest's memory is being written to the volume, or waits to be read from it.
    pub(crate) fn is_memory_in_use(&self, volume: &Volume) -> bool {
        self.snapshot_with_memory_in(volume).is_some_and(|(vm, snapshot)| {
            !snapshot.taken || vm.wake.as_ref().is_some_and(|wake| wake.volume == volume.id)
        })
    }

    fn unsaved_memory(&self, vm: &Vm) -> Option<(&Snapshot, Memory)> {
        let mut pending = self.snapshots_of(vm.id).filter(|row| !row.taken);
        pending.find_map(|row| Some((&**row, row.memory?)))
    }

    /// The work that a VM's driver has to do with its memory.
    pub(crate) fn memory_task(&self, vm: &Vm) -> Option<MemoryTask> {
        let (volume, layer, purpose) = match (self.unsaved_memory(vm), &vm.wake) {
            (Some((row, memory)), _) => {
                let purpose = if memory.suspends { MemoryUse::Suspend } else { MemoryUse::Save };
                (memory.volume, row.layer, purpose)
            }
            (None, Some(wake)) => (wake.volume, wake.layer, MemoryUse::Wake),
            (None, None) => return None,
        };

        let volume = AttachedVolume::of(self.volumes.get(&volume)?, Layer::NEVER);
        Some(MemoryTask { volume, layer, purpose })
    }
}
