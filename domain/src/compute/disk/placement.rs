//! The hosts on which a VM's disks allow it to run.
//!
//! A pool is known by the identity stored in it, not by its name alone: a host on which it is not mounted does not have
//! it, and neither does a host with another pool of the same name.

use std::sync::Arc;

use super::{Copies, DiskPlace};
use crate::{
    Draft, Feature, State, hooks,
    host::{Capability, Host},
    id::{HostId, VmId},
    instance::Role,
    vm::{Os, Vm, pin_machine_type},
    volume::Volume,
};

/// Returns why a host cannot access the VM's own disks, as a phrase for a placement summary such as "3 without pool
/// fast".
#[must_use]
pub fn pool_refusal(vm: &Vm, host: &Host) -> Option<String> {
    if vm.copies.pivot_location().is_some_and(|location| !location.is_accessible_from(host)) {
        return Some("without the place to which its disks were being moved".to_owned());
    }
    current_pool_refusal(vm, host)
}

pub(crate) fn current_pool_refusal(vm: &Vm, host: &Host) -> Option<String> {
    let wanted = vm.spec.pool.as_ref()?;
    match (host.pools().get(wanted), vm.pool) {
        (None, _) => Some(format!("without pool {wanted}")),
        (Some(pool_on_host), Some(expected)) if *pool_on_host != expected => {
            Some(format!("where pool {wanted} is a different one"))
        }
        (Some(_), _) => None,
    }
}

/// Returns why a host cannot access the VM's volumes or the snapshot that it is cloned from, as a phrase for a
/// placement summary such as "3 without volume data". Volumes on the VM's present host can migrate with it.
#[must_use]
pub fn disk_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let origin = vm.origin.filter(|_| !vm.cloned && vm.pool.is_none());
    if let Some(origin) = origin
        && state.instance_of(origin.vm).is_none_or(|source| source.host != host.id)
    {
        return Some("without the snapshot that the VM is cloned from".to_owned());
    }
    let awaits_rebuild = vm.pool.is_some() && vm.rollback.is_some_and(|it| it.image.is_some());
    if awaits_rebuild && !host.supports(Capability::Rebuild) {
        return Some("unable to rebuild VMs".to_owned());
    }
    if !vm.copies.fill_from.is_empty() && !host.supports(Capability::Hardware) {
        return Some("unable to import further disks".to_owned());
    }
    let is_leaving = |vm| state.secondary_of(vm).is_some_and(|it| it.role == Role::Incoming);
    if state.has(Feature::Backups) && origin.is_some_and(|origin| is_leaving(origin.vm)) {
        return Some("from which the VM that it is cloned from is migrating".to_owned());
    }
    let source = layer_source(state, vm).filter(|source| *source != host.id);
    let migrates =
        |volume: &Volume| source.is_some_and(|it| volume.place == Some(DiskPlace::Host(it)));
    let mut staying = state.volumes_of(vm.id).filter(|volume| !migrates(volume));
    // The layers come last: their reason may be a mere wait, which must not hide a lasting one.
    staying
        .find_map(|volume| volume.host_refusal(host))
        .or_else(|| hooks::host_refusal(state, vm, host))
        .or_else(|| layer_refusal(state, vm, source?, host))
}

/// The VM's host, if it can send snapshots and volumes along with the guest.
fn layer_source(state: &State, vm: &Vm) -> Option<HostId> {
    state.host_of(vm).filter(|host| host.supports(Capability::MigrateLayers)).map(|host| host.id)
}

/// Returns why a host cannot receive the snapshots and volumes that the VM has on `source`.
fn layer_refusal(state: &State, vm: &Vm, source: HostId, host: &Host) -> Option<String> {
    let volumes = || state.local_volumes(vm.id, source);
    let has_layers = vm.origin.is_some()
        || state.snapshots_of(vm.id).next().is_some()
        || state.replicas.get(&vm.id).is_some_and(|row| row.kept_layers().next().is_some());
    if !(has_layers && vm.pool.is_none()) && volumes().next().is_none() {
        return None;
    }
    if !host.supports(Capability::MigrateLayers) {
        return Some("unable to receive snapshots and volumes".to_owned());
    }
    disk_wait(state, vm, host)
}

/// Returns the [`disk_refusal`] that ends by itself: work on the VM's disks that must finish before they go to this host.
#[must_use]
pub fn disk_wait(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    if let Some(clone) = state.clone_in_progress(vm) {
        return Some(format!("waiting until VM {} is cloned", clone.name));
    }

    let mut volumes = state.local_volumes(vm.id, layer_source(state, vm)?);
    let volume = volumes.find(|it| it.second_copy.is_some() || it.has_old_copy_on(host.id))?;
    Some(format!("waiting until an old copy of volume {} is removed", volume.name))
}

/// Returns why the VM's disks prevent it from leaving its host.
pub(crate) fn migration_blocker(state: &State, vm: &Vm) -> Option<String> {
    if state.instance_of(vm.id).is_some_and(|instance| instance.is_freshly_adopted()) {
        return Some(
            "it was not started since it was adopted; start or reboot it first".to_owned(),
        );
    }
    let is_up_to_date =
        state.instance_of(vm.id).is_none_or(|instance| instance.changes >= vm.changes);
    if !is_up_to_date && !state.is_beginning_checkpoint(vm) {
        return Some("a change of its disks is not finished".to_owned());
    }
    if layer_source(state, vm).is_some() {
        return None;
    }
    if let Some(volume) = state.volumes_of(vm.id).find(|volume| volume.host_allocation().is_some())
    {
        return Some(format!(
            "its volume {} is on the host and not in a pool; detach it first",
            volume.name
        ));
    }
    let snapshots = state.snapshots_of(vm.id).count();
    (snapshots > 0 && vm.spec.pool.is_none()).then(|| {
        format!("it has {snapshots} snapshots on the host; delete them first, or use a pool")
    })
}

/// Updates a VM that was placed: clears its placement failure, and records the pool and the machine type that its host
/// has.
pub(crate) fn vm_placed(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id) else { return };
    let pool_on_host = |name| Some(*state.host_of(vm)?.pools().get(name)?);
    let pool = vm.pool.or_else(|| vm.spec.pool.as_ref().and_then(pool_on_host));
    let mut spec = vm.spec.clone();
    if spec.os == Os::Windows {
        pin_machine_type(state, vm, Arc::make_mut(&mut spec));
    }
    if vm.placement_failure.is_some()
        || pool != vm.pool
        || spec.machine_type != vm.spec.machine_type
    {
        let vm = Vm { placement_failure: None, pool, spec, ..Vm::clone(vm) };
        draft.put(vm);
    }
}

/// Records that the VM's disks exist in its pool, are filled from their images, or are back from its deletion, after an
/// instance was prepared.
pub(crate) fn record_created(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id).filter(|vm| vm.awaits_disks()) else { return };
    let disks_created = vm.disks_created || vm.pool.is_some() || vm.undeleted_on.is_some();
    let copies = Copies { fill_from: Vec::new(), ..vm.copies.clone() };
    let vm = Vm { disks_created, undeleted_on: None, copies, ..Vm::clone(vm) };
    draft.put(vm);
}

impl Vm {
    /// Whether the row changes once an instance is prepared.
    pub(crate) const fn awaits_disks(&self) -> bool {
        (self.pool.is_some() && !self.disks_created)
            || self.undeleted_on.is_some()
            || !self.copies.fill_from.is_empty()
    }
}
