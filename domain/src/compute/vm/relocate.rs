//! Moves all of a VM's own disks to another pool, or to its host, or encrypts them. The guest can keep running.

use super::{Desired, Firmware, Vm, VmSpec, decide::find_vm, update::ensure_fits};
use crate::{
    Draft, State,
    admission::{self, Admitted},
    conflicts::Act,
    disk::{self, DiskMove, OwnsDisks},
    id::{OperationId, VmId},
    name::Name,
    operation, project,
    rejected::{Reason, Rejected, Violation},
};

/// Starts the move. The VM's host copies the disks.
pub(super) fn begin(
    draft: &mut Draft,
    id: VmId,
    pool: Option<Name>,
    encrypt: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = find_vm(draft, id, None)?;
    let state = draft.state();
    let encrypts = encrypt && !vm.spec.encrypt;
    if encrypts {
        state.check_encryption(&vm.project, "encrypt", true)?;
        state.ensure_allowed(&vm, Act::Encrypt)?;
    } else if pool == vm.spec.pool {
        let place = pool.map_or("on its host".to_owned(), |pool| format!("in pool {pool}"));
        let and = if encrypt { "encrypted and " } else { "" };
        return refuse_pool(format!("the disks of VM {} are {and}{place} already", vm.name));
    }
    let (host, to) = disk::move_destination(state, &vm, pool.clone(), draft.revision().as_u64())?;
    if !encrypts && vm.current_location(state).is_some_and(|location| location.place == to.place) {
        return refuse_pool(format!(
            "the disks of VM {} are there already: that pool has two names",
            vm.name
        ));
    }
    ensure_movable(state, &vm)?;
    let spec = VmSpec { pool, encrypt: encrypt || vm.spec.encrypt, ..VmSpec::clone(&vm.spec) };
    let offers = project::offers_for_caller(draft, &vm.project)?;
    admission::admit(state, &vm.project, offers, &spec, Admitted::Vm(&vm))?;
    let moving = DiskMove { operation, host, to, may_pivot: false, encrypts };
    let fits = |state: &State, copies| ensure_fits(state, &Vm { copies, ..vm.clone() });
    let open = |draft: &Draft| operation::open_vm_disk_move(draft, operation, &vm);
    disk::begin_move(draft, &vm, moving, fits, open)?;
    draft.reply_object("vm", id);
    Ok(())
}

fn refuse_pool(message: String) -> Result<(), Rejected> {
    Rejected::check_violations(vec![Violation::new("pool", message)])
}

/// Refuses the move if a clone or the UEFI firmware still uses the disks' current location.
fn ensure_movable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let in_memory = state.instance_of(vm.id).is_some_and(|instance| instance.phase.is_in_memory());
    // A guest that is stopped but should be running may start during the copy.
    let may_run = match vm.desired {
        Desired::Running | Desired::Paused => true,
        Desired::Stopped | Desired::Killed => in_memory,
    };
    let reason = if let Some(clone) = state.pending_clone_of(vm.id, None) {
        format!("VM {} is still being cloned from them; try again later", clone.name)
    } else if vm.spec.firmware != Firmware::Bios && may_run {
        "its UEFI firmware writes settings beside them while it runs; stop the VM first".to_owned()
    } else if vm.spec.has_firmware_disk() && may_run {
        "the state of its TPM is written beside them while it runs; stop the VM first".to_owned()
    } else {
        return Ok(());
    };
    let message = format!("the disks of VM {} cannot be moved: {reason}", vm.name);
    Err(Rejected::new(Reason::VmState, message))
}
