//! Guests that continue from saved memory, after a suspend or a rollback.
//!
//! Old memory must never meet newer disks. So the table of conflicts keeps the disks of such a VM as they are, and the
//! wake ends with anything else that changes them. The driver also records each wake beside the memory, and never
//! repeats one.

use serde::{Deserialize, Serialize};

use super::{RollbackCoverage, Snapshot, release};
use crate::{
    Draft, State,
    conflicts::Act,
    disk::Layer,
    host::{Capability, Host},
    id::{VmId, VolumeId},
    instance::{Instance, Phase},
    reconcile::Effect,
    rejected::{Reason, Rejected},
    vm::{self, CPU_HOST, Desired, FIELDS, TakesEffect, Vm},
};

/// The memory from which a VM's next start continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Wake {
    /// The volume that has it.
    pub volume: VolumeId,
    /// The layer that the guest writes when it continues. It identifies the wake.
    pub layer: Layer,
}

/// Fields that can differ from those of the guest whose memory was saved. Disks only grow, and CDs can be changed.
const UNNOTICED_FIELDS: [&str; 5] = ["failover", "rent", "root_disk_mib", "disks", "cdroms"];

/// Makes the guest continue from a snapshot's memory after the rollback that begins `layer`.
pub(super) fn after_rollback(
    draft: &mut Draft,
    vm: &Vm,
    snapshot: &Snapshot,
    layer: Layer,
) -> Result<(), Rejected> {
    let Some(volume) = draft.state().memory_of(snapshot).map(|volume| volume.id) else {
        return Ok(());
    };

    if let Some(problem) = draft.state().wake_obstacle(vm, snapshot) {
        let message = format!(
            "VM {} cannot continue from the memory of snapshot {}: {problem}, or roll back only the disks with \
             --discard-memory",
            vm.name, snapshot.name
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    if vm.desired != Desired::Running {
        draft.state().ensure_allowed(vm, Act::Power)?;
        crate::shutdown::ensure_may_start(draft, vm.id)?;
    }

    draft.add_effect(Effect::SetWake(vm.id, Some(Wake { volume, layer })));
    Ok(())
}

/// Gives up the memory of a suspended VM, so that its next start boots.
pub(super) fn discard(draft: &mut Draft, id: VmId) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, id, None)?;
    draft.reply_object("vm", id);

    if vm.wake.is_some() {
        draft.add_effect(Effect::SetWake(id, None));
    }
    Ok(())
}

/// Sets or ends a VM's wake. With a new one, the guest is to run.
pub(crate) fn set_wake(draft: &mut Draft, id: VmId, wake: Option<Wake>) {
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
    let mut vm = Vm { wake: wake.map(Box::new), ..Vm::clone(&vm) };

    if wake.is_some() && vm.desired != Desired::Running {
        (vm.desired, vm.desired_since_ms) = (Desired::Running, draft.state().now_ms);
    }
    draft.put(vm);
}

/// Ends a wake that has happened or no longer fits the disks, and releases the snapshot of a suspend that is over.
pub(super) fn reconcile(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
    let mut wake = vm.wake.as_deref().copied();
    if wake.take_if(|wake| is_over(draft.state(), &vm, *wake)).is_some() {
        set_wake(draft, id, None);
    }

    let is_spent = |row: &Snapshot| {
        row.memory.is_some_and(|memory| memory.suspends)
            && wake.is_none_or(|wake| wake.layer != row.layer)
    };
    let spent: Vec<_> =
        draft.state().snapshots_of(id).filter(|row| is_spent(row)).cloned().collect();
    spent.iter().for_each(|row| release(draft, row));
}

/// Ends the wake of a VM whose guest has run, unless that was before its rollback.
pub(crate) fn guest_has_run(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| vm.wake.is_some()) else { return };

    let is_rolled_back =
        state.instance_of(id).is_some_and(|instance| instance.changes >= vm.changes);
    if vm.rollback.is_none() || is_rolled_back {
        set_wake(draft, id, None);
    }
}

fn is_over(state: &State, vm: &Vm, wake: Wake) -> bool {
    let Some(volume) = state.volumes.get(&wake.volume).filter(|it| !it.deleting) else {
        return true;
    };

    // The old guest is still in memory before a rollback, and until a suspend has ended it.
    let is_old_guest = vm.rollback.is_some() || vm.desired == Desired::Killed;
    // A host that was lost during a suspend has last reported a paused guest.
    let runs = |it: &Instance| it.phase.is_in_memory() && it.phase != Phase::Paused;
    let has_run = state.instance_of(vm.id).is_some_and(|it| runs(it)) && !is_old_guest;

    let has_other_disks = vm.rollback.is_some_and(|rollback| rollback.layer != wake.layer)
        || vm.is_passive()
        || vm.is_receiving_disks();
    let has_left = state.host_of(vm).is_some_and(|host| volume.host_refusal(host).is_some());
    has_run || has_other_disks || has_left
}

/// Refuses what would change the disks or the hardware of a suspended VM.
pub(crate) fn ensure_not_suspended(vm: &Vm) -> Result<(), Rejected> {
    if vm.wake.is_none() {
        return Ok(());
    }

    let message = format!(
        "VM {0} is suspended; start it first, or give its memory up with `novacron vm stop {0} --discard-memory`",
        vm.name
    );
    Err(Rejected::new(Reason::VmState, message))
}

/// Refuses to migrate a suspended VM, unless other hosts can continue its guest.
pub(crate) fn ensure_migratable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let volume = vm.wake.as_ref().and_then(|wake| state.volumes.get(&wake.volume));
    let is_portable = volume.is_some_and(|it| it.pool.is_some()) && vm.spec.cpu != CPU_HOST;
    if is_portable { Ok(()) } else { ensure_not_suspended(vm) }
}

/// Returns why a host cannot continue a suspended guest, as a phrase for a placement summary. Memory on a host is lost
/// with that host, and so holds no failover back.
pub(crate) fn host_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let volume = state.volumes.get(&vm.wake.as_ref()?.volume).filter(|it| it.pool.is_some())?;
    let is_unable = !host.supports(Capability::SavedMemory);
    volume
        .host_refusal(host)
        .or_else(|| is_unable.then(|| "unable to wake a suspended guest".to_owned()))
}

impl State {
    /// Returns why a VM's guest cannot continue from a snapshot's memory, with the remedy.
    #[must_use]
    pub fn wake_obstacle(&self, vm: &Vm, snapshot: &Snapshot) -> Option<String> {
        let (volume, host) = (self.memory_of(snapshot)?, self.host_of(vm)?);
        let name = &volume.name;

        let is_hardware = |field: &str, when: TakesEffect| {
            matches!(when, TakesEffect::NextStart | TakesEffect::Reconfigure)
                && !UNNOTICED_FIELDS.contains(&field)
        };
        let hardware = FIELDS.iter().filter(|(field, when, _)| is_hardware(field, *when));
        let changed = hardware.filter(|(.., differs)| differs(&snapshot.spec, &vm.spec));
        let mut changed: Vec<_> = changed.map(|(field, ..)| *field).collect();
        changed.extend((snapshot.spec.cdroms.len() != vm.spec.cdroms.len()).then_some("cdroms"));

        let mut volumes = self.coverage(snapshot).into_iter();
        let other_volume = volumes.find(|(_, coverage)| *coverage != RollbackCoverage::Restored);

        Some(if !changed.is_empty() {
            format!(
                "its {} changed since; change that back",
                changed.join(", ").replace("_mib", "").replace('_', " ")
            )
        } else if let Some((volume, _)) = other_volume {
            format!("volume {volume} was attached or detached since; undo that")
        } else if volume.copies.moving.is_some() {
            format!("volume {name}, which has the memory, is being moved; wait for that")
        } else if volume.host_refusal(host).is_some() || !host.supports(Capability::SavedMemory) {
            format!(
                "its host cannot read volume {name}, which has the memory; migrate the VM back to the host that `novacron volume get {name}` shows"
            )
        } else if vm.spec.cpu == CPU_HOST && snapshot.memory?.host != host.id {
            "its guest used the CPU of another host; migrate the VM back".to_owned()
        } else {
            return None;
        })
    }
}
