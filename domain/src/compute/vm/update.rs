//! Spec updates, and the checks that the VM's host can accommodate them.

use std::sync::Arc;

use super::{
    Failover, Growth, HardwareVersion, SpecPatch, Vm, VmSpec, bridge::bridge_refusal,
    cpu::model_refusal, decide::find_vm, mac, mutability, pin_machine_type, rate_limits,
};
use crate::{
    Draft, Feature, Revision, State,
    admission::{self, Admitted},
    conflicts::Act,
    cost,
    device::device_refusal,
    host::Capability,
    id::VmId,
    instance::next_rental,
    network::{self, Previous, network_refusal},
    pool::ensure_pool_capacity_for_vm,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    released,
};

pub(super) fn update(
    draft: &mut Draft,
    id: VmId,
    patch: SpecPatch,
    etag: Option<Revision>,
) -> Result<(), Rejected> {
    let old = find_vm(draft, id, etag)?;
    draft.state().ensure_allowed(&old, Act::Update)?;
    let mut vm = old.clone();
    let mut spec = patch.apply(&vm.spec);
    pin_machine_type(draft.state(), &vm, &mut spec);
    check_spec_change(draft.state(), &vm, &spec)?;
    let is_reconfigurable = can_reconfigure(draft.state(), &vm, &spec);
    let growth = Growth::of(draft.state(), &vm, &spec);
    let mut change =
        mutability::check(draft.state(), &growth.apply(&vm.spec), &spec, is_reconfigurable)?;
    change.reconfigure |= !growth.is_empty();
    if change.reconfigure {
        mutability::check_disks(&vm, &spec)?;
        draft.state().ensure_allowed(&vm, Act::Reconfigure)?;
    }
    if spec.placement.has_demands() && !spec.placement.has_same_demands(&vm.spec.placement) {
        draft.state().ensure_allowed(&vm, Act::ChangePlaces)?;
    }
    if spec.failover != vm.spec.failover {
        check_failover_mode(draft.state(), &vm, &spec)?;
    }
    let offers = project::offers_for_caller(draft, &vm.project)?;
    admission::admit(draft.state(), &vm.project, offers, &spec, Admitted::Vm(&vm))?;
    draft.state().check_not_retired(&vm.project, "spec", &spec, &[&vm.spec])?;
    if spec.host != vm.spec.host {
        check_pin(draft, &vm, &spec)?;
    }
    draft.reply_object("vm", id);
    if spec == *vm.spec {
        return Ok(());
    }
    check_hardware(draft.state(), &vm, &spec)?;
    // Saved memory fits any failover, and only another one starts a suspended VM of a dead host.
    let is_harmless = vm.wake.is_some()
        && draft.state().migration_of(id).is_none()
        && VmSpec { failover: vm.spec.failover, ..spec.clone() } == *vm.spec;
    if (change.next_start || !growth.is_empty()) && !is_harmless {
        draft.state().ensure_allowed(&vm, Act::Resize)?;
    }
    if change.next_start {
        vm.generation += 1;
    }
    if spec.root_disk_mib > 0 {
        vm.image_disk_mib = 0;
    }
    let has_new_end = spec.until_wall_ms != vm.spec.until_wall_ms;
    vm.spec = Arc::new(spec);
    crate::node::ensure_not_tied(draft.state(), &old, &vm)?;
    update_addresses(draft, &mut vm, &old)?;
    rate_limits::check_change(draft.state(), &vm, &old)?;
    if has_new_end {
        vm.expiry_on_hold = false;
        crate::hooks::changing_end(draft, &vm)?;
        check_new_end(draft.state(), &vm, change.next_start || change.reconfigure)?;
    }
    project::check_vm_quota(draft.state(), &vm)?;
    ensure_pool_capacity_for_vm(draft.state(), &vm)?;
    if change.next_start || change.reconfigure {
        ensure_fits(draft.state(), &vm)?;
        draft.add_effect(Effect::SpecChanged(id));
    }
    if !growth.is_empty() {
        draft.add_effect(Effect::GrowGuest(id, growth));
    }
    if change.reconfigure {
        draft.add_effect(Effect::Reconfigure(id, None));
    }
    if vm.spec.vcpus > old.spec.vcpus || vm.spec.memory_mib > old.spec.memory_mib {
        draft.add_effect(Effect::VmEnlarged(id));
    }
    draft.put(vm);
    released::protocol4::cancel_recheck(draft, id);
    Ok(())
}

impl VmSpec {
    /// Whether all but the labels and the description is as in `other`.
    pub(crate) fn differs_only_in_labels(&self, other: &VmSpec) -> bool {
        let (labels, description) = (other.labels.clone(), other.description.clone());
        *other == VmSpec { labels, description, ..self.clone() }
    }
}

/// Refuses to change more than the labels and the description, unless that is allowed.
fn check_spec_change(state: &State, vm: &Vm, spec: &VmSpec) -> Result<(), Rejected> {
    // Comparing the specs is slower than the check.
    let allowed = state.ensure_allowed(vm, Act::ChangeSpec);
    allowed.or_else(
        |refusal| if spec.differs_only_in_labels(&vm.spec) { Ok(()) } else { Err(refusal) },
    )
}

/// Refuses a changed pin that the VM would violate, or that the caller may not remove.
fn check_pin(draft: &Draft, vm: &Vm, spec: &VmSpec) -> Result<(), Rejected> {
    let refuse = |message: String| {
        let refused = Rejected::check_violations(vec![Violation::new("spec.host", message)]);
        refused.map_err(|invalid| Rejected { reason: Reason::FieldImmutable, ..invalid })
    };
    if project::is_project_scoped(draft) {
        return refuse(
            "changing it needs a role in the cluster; ask an admin of the cluster".to_owned(),
        );
    }
    let Some(wanted) = &spec.host else { return Ok(()) };

    let state = draft.state();
    state.ensure_allowed(vm, Act::ChangePlaces)?;
    let Some(host) = state.host_of(vm).filter(|host| host.name != *wanted) else { return Ok(()) };

    let name = &vm.name;
    let unpin = if vm.spec.host.is_some() { "remove its pin, " } else { "" };
    refuse(format!(
        "is {wanted}, but VM {name} is on host {}; {unpin}run `novacron vm migrate {name} --to {wanted}`, and then pin it",
        host.name
    ))
}

/// Gives the NICs of a VM that has its new spec their MAC and IP addresses, and checks that its host can connect them.
fn update_addresses(draft: &mut Draft, vm: &mut Vm, old: &Vm) -> Result<(), Rejected> {
    let spec = vm.spec.clone();
    if spec.nics != old.spec.nics && draft.state().has(Feature::StoredMacs) {
        let mut nics = spec.nics.clone();
        if draft.state().has(Feature::NicsMatchedByAddress) {
            nics = mac::recognise(old, &nics)?;
        }
        vm.macs = mac::allocate(draft.state(), vm.id, Some(old), &nics);
    } else if spec.publish == old.spec.publish && spec.rent == old.spec.rent {
        return Ok(());
    }
    network::assign(draft, vm, Previous::Row(old))?;
    let state = draft.state();
    if state.has(Feature::Gates) {
        network::ensure_tunnel_stays(state, old, vm)?;
    }

    let Some(host) = state.host_of(vm) else { return Ok(()) };
    match network_refusal(state, vm, host) {
        Some(missing) if network_refusal(state, old, host).as_ref() != Some(&missing) => {
            let message = format!("the VM is on host {}, which is {missing}", host.name);
            Err(Rejected::new(Reason::HostUnfit, message))
        }
        Some(_) | None => Ok(()),
    }
}

/// Refuses an end until which the budgets do not cover the VM's rented machine. `may_resize` is whether the same update
/// can choose another machine.
fn check_new_end(state: &State, vm: &Vm, may_resize: bool) -> Result<(), Rejected> {
    let Some(instance) = state.instance_of(vm.id) else { return Ok(()) };
    let resized = may_resize.then(|| next_rental(state, vm, instance).ok()).flatten();
    let rental = resized.unwrap_or_else(|| instance.rental.clone());
    rental.map_or(Ok(()), |rental| cost::check_extension(state, vm, &rental))
}

/// Whether the VM's host can change its disks, CDs and NICs at once. If the VM is busy, a change of only its NICs waits
/// for the next start.
fn can_reconfigure(state: &State, vm: &Vm, spec: &VmSpec) -> bool {
    let disks = |spec: &VmSpec| (spec.root_disk_mib, spec.disks.clone());
    let is_free = vm.operation.is_none()
        || disks(spec) != disks(&vm.spec)
        || (&spec.cdroms, &spec.devices) != (&vm.spec.cdroms, &vm.spec.devices);
    let is_supported = || state.host_of(vm).is_some_and(|host| host.supports(Capability::Disks));
    is_free && state.has(Feature::DiskChanges) && is_supported()
}

/// Refuses a failover mode under which a failover would lose the VM's data.
fn check_failover_mode(state: &State, vm: &Vm, spec: &VmSpec) -> Result<(), Rejected> {
    let takes_volumes = spec.restarts_from_replica()
        && state.host_of(vm).is_some_and(|host| host.supports(Capability::ReplicaVolumes));
    let unreplicated =
        || state.volumes_of(vm.id).filter(|it| !(takes_volumes && state.can_replicate_volume(it)));
    let volume = unreplicated().find(|volume| volume.host_allocation().is_some());
    let message = match (spec.failover, volume) {
        (Failover::Stay, _) => return Ok(()),
        (Failover::Rebuild | Failover::Restart, Some(volume)) => {
            format!("its volume {} is on its host and not in a pool; detach it first", volume.name)
        }
        (Failover::Rebuild | Failover::Restart, None) if vm.copies.is_moving_to_host() => {
            "its disks are being moved to its host; cancel the move first".to_owned()
        }
        (Failover::Restart, None) if state.instance_of(vm.id).is_some_and(|it| it.spec.has_local_tpm()) => {
            "the state of its TPM is only on its host; start it with hardware version 2 first".to_owned()
        }
        // Allowed once the host is lost, since nothing else can bring the VM back.
        (Failover::Rebuild, None)
            if vm.copies.moving.is_some() && state.host_of(vm).is_some_and(|host| host.is_reachable()) =>
        {
            "its disks are being moved to a pool, and nothing recreates them there; cancel the move first, or use restart \
             after it"
                .to_owned()
        }
        (Failover::Rebuild, None) if state.snapshots_of(vm.id).next().is_some() => {
            "it has snapshots, which are lost when its disks are recreated; delete them first"
                .to_owned()
        }
        (Failover::Rebuild, None) if is_replica_last_copy(state, vm) => {
            "that would delete its replica, which may be the last copy of its disks; use restart, or remove the \
             replica's host if that is gone too".to_owned()
        }
        (Failover::Restart, None) if state.would_replicate(&vm.project, spec) && unreplicated().next().is_some() => {
            "it has volumes that are not replicated; detach them, or move its disks to a pool".to_owned()
        }
        (Failover::Rebuild, None) if vm.origin.is_some() => {
            "it is a clone, and its image does not have its data".to_owned()
        }
        (Failover::Rebuild, None) if !vm.disk_origin().has_image() => {
            "no image has the data of its disks".to_owned()
        }
        (Failover::Rebuild | Failover::Restart, None) => return Ok(()),
    };
    let message = format!("VM {} cannot start on another host: {message}", vm.name);
    Err(Rejected::new(Reason::VmState, message))
}

/// Whether the VM's replica may be all that is left of its disks.
fn is_replica_last_copy(state: &State, vm: &Vm) -> bool {
    let is_lost = state.host_of(vm).is_some_and(|host| !host.is_reachable());
    (is_lost && state.usable_checkpoint(vm).is_some())
        || state.replicas.get(&vm.id).is_some_and(|row| row.promoted.is_some())
}

/// Refuses hardware, a device or a bridge that the VM's host cannot give it. Only what changes is checked.
fn check_hardware(state: &State, vm: &Vm, spec: &VmSpec) -> Result<(), Rejected> {
    let Some(host) = state.host_of(vm) else { return Ok(()) };
    let old = &vm.spec;
    let is_new_model = (&spec.cpu, spec.firmware, spec.tpm) != (&old.cpu, old.firmware, old.tpm)
        || spec.machine_type != old.machine_type
        || (spec.hardware_version == HardwareVersion::V3
            && old.hardware_version != HardwareVersion::V3)
        || spec.needs_new_hardware() != old.needs_new_hardware();
    let with_devices = || Vm { spec: Arc::new(spec.clone()), ..vm.clone() };
    let needs_devices =
        spec.devices.iter().any(|(kind, count)| Some(count) > old.devices.get(kind));
    let new_nics = spec.nics.iter().filter(|nic| !old.nics.contains(nic));
    let missing = model_refusal(spec, None, host)
        .filter(|_| is_new_model)
        .or_else(|| host.vcpu_refusal(spec.vcpus).filter(|_| spec.vcpus > old.vcpus))
        .or_else(|| bridge_refusal(new_nics, host))
        .or_else(|| device_refusal(state, &needs_devices.then(with_devices)?, host, &[]));
    let Some(missing) = missing else { return Ok(()) };
    let message = format!("the VM is on host {}, which is {missing}", host.name);
    Err(Rejected::new(Reason::HostUnfit, message))
}

/// Refuses a change that does not fit on the instance's host, so that the next start cannot overcommit it.
pub(crate) fn ensure_fits(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let Some(instance) = state.instance_of(vm.id) else { return Ok(()) };
    let Some(host) = state.hosts.get(&instance.host) else { return Ok(()) };
    if host.zone().is_some() {
        let rental = next_rental(state, vm, instance);
        return rental.map(drop).map_err(|reason| {
            let message =
                format!("host {} cannot run the VM in this size: it is {reason}", host.name);
            Rejected::new(Reason::HostUnfit, message)
        });
    }
    let allocated = vm.required_capacity().max_each(instance.allocated);
    let used = state.allocated_on(host.id);
    let mut total = host.allocatable();
    if state.has(Feature::ResizeOnFullHost) {
        // On a host that is already overcommitted, the VM may keep or reduce its allocation.
        total = total.max_each(used);
    }
    let lacks_space = state.has(Feature::FreeSpaceChecks)
        && state.lacks_free_space(host, allocated.minus(instance.allocated).disk_mib);
    match allocated
        .shortage(total, used.minus(instance.allocated))
        .or(lacks_space.then_some("disk"))
    {
        Some(shortage) => {
            let message =
                format!("host {} does not have enough free {shortage} for this change", host.name);
            Err(Rejected::new(Reason::HostUnfit, message))
        }
        None => Ok(()),
    }
}
