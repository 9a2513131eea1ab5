//! Adoption: a foreign guest becomes a VM on its current host, and keeps running.
//!
//! One log entry creates the VM and its instance and allocates their capacity. The host's later steps are idempotent.
//! Until its driver has taken the guest over, the guest belongs only to its previous owner.
//!
//! In a provider's zone, the guest's machine costs money, and counts as rented for the VM.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Desired, Failover, Mac, Vm, VmSpec,
    decide::{create, existing},
};
use crate::{
    Draft,
    host::{Capability, Host},
    id::{HostId, InstanceId, OperationId, VmId},
    instance::{Observed, Place, refusal},
    name::Name,
    operation::Kind,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    rental::Rent,
    table::Resource,
};

/// A guest that is to become a VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Adoption {
    /// The VM's id, by which its hypervisor knows the guest already.
    pub vm: VmId,
    /// The project that owns the new VM.
    pub project: Name,
    /// Its name, unique in the project.
    pub name: Name,
    /// Its spec, which applies from its next start. The image must have no files, since the disks exist. In a zone, the
    /// spec names the existing machine's type and a price cap.
    pub spec: Arc<VmSpec>,
    /// The MAC addresses of its NICs, in order. Empty in a zone, where they are unknown.
    pub macs: Vec<Mac>,
    /// Its power state when it was inspected.
    pub desired: Desired,
    /// The host on which it is.
    pub host: HostId,
    /// The new instance's id, minted by the proposer.
    pub instance: InstanceId,
    /// The operation's id.
    pub operation: OperationId,
}

pub(super) fn adopt(draft: &mut Draft, adoption: Adoption) -> Result<(), Rejected> {
    check(draft, &adoption)?;
    let Adoption { vm: id, project, name, spec, macs, desired, host, instance, operation } =
        adoption;
    let (spec, machine) = split(&spec);
    create(draft, id, project, name, spec, desired != Desired::Stopped, operation)?;
    let vm = existing(draft, id, None)?;
    let macs = if machine.is_some() { vm.macs.clone() } else { macs };
    // No seed: cloud-init would set the guest up again.
    let vm = Vm { macs, desired, adopted: true, seeded: false, ..vm };
    let state = draft.state();
    let target = state.hosts.get(&host).ok_or_else(|| Rejected::not_found(Host::KIND, host))?;
    let unfit = |reason: String| {
        let message = format!("host {} cannot adopt VM {}: it is {reason}", target.name, vm.name);
        Rejected::new(Reason::HostUnfit, message)
    };
    if let Some(reason) = refusal(state, &vm, target) {
        return Err(unfit(reason));
    }
    let rental =
        machine.map(|machine| state.rental_for_adoption(&vm, target, &machine).map_err(unfit));
    let rental = rental.transpose()?.map(Arc::new);
    draft.put(vm);
    draft.add_effect(Effect::Adopt(Place { vm: id, instance, host }, rental));
    Ok(())
}

/// Separates the machine type from a spec, so that a later resize can choose another type.
fn split(spec: &Arc<VmSpec>) -> (Arc<VmSpec>, Option<String>) {
    let Some(rent) = &spec.rent else { return (spec.clone(), None) };
    let rent = Some(Rent { machine: None, ..rent.clone() });
    let machine = spec.rent.as_ref().and_then(|rent| rent.machine.clone());
    (Arc::new(VmSpec { rent, ..VmSpec::clone(spec) }), machine)
}

/// Refuses an adoption that does not fit an existing guest.
fn check(draft: &Draft, adoption: &Adoption) -> Result<(), Rejected> {
    let (state, spec) = (draft.state(), &adoption.spec);
    if let Some(vm) = state.vms.get(&adoption.vm) {
        let message = format!("it is VM {} of project {} already", vm.name, vm.project);
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    let host = state.hosts.get(&adoption.host);
    let host = host.ok_or_else(|| Rejected::not_found(Host::KIND, adoption.host))?;
    let is_rented = host.zone().is_some();
    host.require(if is_rented { Capability::Adopt } else { Capability::Disks })?;
    let mut violations = Vec::new();
    let mut require = |holds: bool, field: &str, message: String| {
        if !holds {
            violations.push(Violation::new(field, message));
        }
    };
    let image = state.image_in(&adoption.project, &spec.image);
    let message = format!("{} has files, and the guest has disks of its own", spec.image);
    require(image.is_none_or(|image| image.files.is_empty()), "spec.image", message);
    // Some providers do not report the disk size.
    let message = "must be the size of its disk".to_owned();
    require(spec.root_disk_mib > 0 || is_rented, "spec.root_disk_mib", message);
    // The host's guard does not know the guest until its next start.
    let message = "must be stay: the guest and its disks are on this host".to_owned();
    require(spec.failover == Failover::Stay, "spec.failover", message);
    let message = "must be absent: its disks are on this host".to_owned();
    require(spec.pool.is_none(), "spec.pool", message);
    let machine = spec.rent.as_ref().and_then(|rent| rent.machine.as_ref());
    let message = match is_rented {
        true => "must name the type of its machine",
        false => "must be absent: its disks are on this host",
    };
    require(
        if is_rented { machine.is_some() } else { spec.rent.is_none() },
        "spec.rent",
        message.to_owned(),
    );
    require(
        is_rented || adoption.macs.len() == spec.nics.len(),
        "macs",
        "must be one for each network card".to_owned(),
    );
    if let Some(taken) = adoption.macs.iter().find(|mac| state.has_mac(**mac)) {
        require(false, "macs", format!("{taken} is the address of another VM's NIC; change one"));
    }
    Rejected::unless_empty(violations)
}

/// Handles a completed adoption. The guest may have stopped or started since it was inspected, so its observed state
/// becomes the desired state.
pub(crate) fn adopted(draft: &mut Draft, id: VmId, observed: Observed) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id) else { return };
    let operation = vm.operation.and_then(|operation| state.operations.get(&operation));
    // A user has requested another state in the meantime.
    if operation.is_some_and(|operation| operation.kind != Kind::Create) {
        return;
    }
    let desired = match observed {
        Observed::Running => Desired::Running,
        Observed::Paused => Desired::Paused,
        Observed::Ready | Observed::Stopped(_) => Desired::Stopped,
        Observed::Absent | Observed::Incoming | Observed::Arrived => return,
    };
    if vm.desired != desired {
        let vm = Vm { desired, ..Vm::clone(vm) };
        draft.put(vm);
    }
}
