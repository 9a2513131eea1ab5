//! Putting a VM on a host. The planner proposes; whether it fits is decided here.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Instance, Phase, Proof, Role, next_rental};
use crate::{
    Draft, Feature, State,
    disk::{Layer, missing_disks, missing_pool},
    follow::Consequence,
    host::{Capability, Host, Reserve, Share, missing_migration},
    id::{HostId, InstanceId, VmId},
    operation::{Class, Status},
    rental::Rental,
    setting::Key,
    vm::{Affinity, Vm, is_failing_over, missing_cpu, missing_label},
};

/// A proposal: this VM's instance on that host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Place {
    /// The VM.
    pub vm: VmId,
    /// The new instance's id, minted by the proposer.
    pub instance: InstanceId,
    /// The host.
    pub host: HostId,
}

/// Places one VM, unless the state has moved on since the plan; the next plan sees why.
pub(super) fn place(draft: &mut Draft, row: Place) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&row.vm).filter(|vm| !vm.deleting).cloned() else { return };
    let Some(host) = state.hosts.get(&row.host).cloned() else { return };
    if !fits(state, &vm, &host) {
        return;
    }
    let rental = match host.zone().map(|_| state.rental(&vm, &host)) {
        None => None,
        Some(Ok(rental)) => Some(Arc::new(rental)),
        Some(Err(_)) => return,
    };
    put(draft, &row, &vm, &host, rental);
}

/// Notes the instance of a VM that fits on the host, unless there is one.
fn put(draft: &mut Draft, row: &Place, vm: &Vm, host: &Host, rental: Option<Arc<Rental>>) {
    let state = draft.state();
    let is_left = |spare: &Arc<Instance>| spare.host == row.host;
    let taken = state.indexes.instances_by_vm.contains_key(&vm.id)
        || state.spare_of(vm.id).is_some_and(is_left);
    if taken || state.instances.contains_key(&row.instance) {
        return;
    }
    let fence = draft.revision();
    draft.put(Instance {
        id: row.instance,
        vm: vm.id,
        host: row.host,
        fence,
        phase: Phase::Reserved,
        role: Role::Active,
        spec: vm.spec.clone(),
        generation: vm.generation,
        booked: vm.needs(),
        // One that comes from a lost host has had its reboots there.
        reboots: vm.reboots,
        starts: 0,
        // Hosts that cannot change disks never tell of it.
        changes: if host.can(Capability::Disks) { 0 } else { vm.changes },
        frozen: Layer::FIRST,
        ended: None,
        failure: None,
        guarded: vm.spec.failover.goes_elsewhere(),
        inherited: false,
        keeps: false,
        landing: None,
        addresses: Vec::new(),
        rental,
        lost_rental: None,
        machine: None,
        revision: fence,
    });
    draft.then(Consequence::Placed(vm.id));
}

fn fits(state: &State, vm: &Vm, host: &Host) -> bool {
    let fits = host.takes_instances()
        && may_be_on(state, vm, host)
        && missing_cpu(&vm.spec, None, host).is_none()
        && vm.spec.host.as_ref().is_none_or(|name| *name == host.name)
        && vm.needs().fits(host.allocatable(), state.used_on(host.id));
    fits && keeps_reserve(state, vm, host)
}

/// Why a host that somebody has named does not take a VM.
pub(crate) fn refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    if fits(state, vm, host) {
        return None;
    }
    if !host.takes_instances() {
        return Some("not open for VMs".to_owned());
    }
    let short = vm.needs().shortage(host.allocatable(), state.used_on(host.id));
    let why = missing_label(&vm.spec.placement, host)
        .or_else(|| Affinity::of(state, vm, &[]).refusal(host))
        .or_else(|| missing_cpu(&vm.spec, None, host))
        .or_else(|| short.map(|short| format!("without enough {short}")));
    Some(why.unwrap_or_else(|| "with no free capacity beyond the failover reserve".to_owned()))
}

/// Notes the instance of a guest that was there before its VM, whose rule has seen that it fits.
pub(crate) fn adopt(draft: &mut Draft, row: Place, rental: Option<Arc<Rental>>) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&row.vm).cloned() else { return };
    let Some(host) = state.hosts.get(&row.host).cloned() else { return };
    put(draft, &row, &vm, &host, rental);
    if let Some(instance) = draft.state().instance_of(vm.id).cloned() {
        draft.put(Instance { generation: 0, ..Instance::clone(&instance) });
    }
}

/// Books on its host what a VM will start with next, and has its guard spare a guest that is to stay: its host need not
/// have told the next start yet.
pub(crate) fn book(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let (Some(vm), Some(instance)) = (state.vms.get(&id), state.instance_of(id)) else { return };
    let booked = vm.needs().at_least(instance.booked);
    let guarded = instance.guarded && vm.spec.failover.goes_elsewhere();
    // The VM's rule has refused a change for which there is no machine. The one there is stays known whatever happens:
    // what is in no row is deleted.
    let rental = next_rental(state, vm, instance).unwrap_or_else(|_| instance.rental.clone());
    let mut instance = Instance { booked, guarded, rental, ..Instance::clone(instance) };
    if instance.machine.is_some() && instance.phase == Phase::Running {
        // The message was about the size that the provider refused.
        instance.failure = None;
    }
    draft.put(instance);
}

/// The cause may be gone for which a VM's instance failed, so it is made once more.
pub(crate) fn try_again(draft: &mut Draft, vm: VmId) {
    let state = draft.state();
    let failed = state.instance_of(vm).filter(|instance| instance.phase == Phase::Failed);
    let Some(instance) = failed else { return };
    let is_zone = state.hosts.get(&instance.host).is_some_and(|host| host.zone().is_some());
    if is_zone && instance.rental.is_none() {
        // The VM is placed anew: what it may cost, and what its image is called there, may have changed.
        let id = instance.id;
        return super::remove(draft, id, Proof::NeverCreated);
    }
    let instance = Instance { phase: Phase::Reserved, failure: None, ..Instance::clone(instance) };
    draft.put(instance);
}

/// Whether there is room for a lost host's VMs afterwards. What comes from a lost host is what the room was
/// kept for.
fn keeps_reserve(state: &State, vm: &Vm, host: &Host) -> bool {
    if is_failing_over(state, vm) {
        return true;
    }
    let hosts = state.hosts.values();
    let shares = hosts.filter_map(|host| Share::of(state, host, state.used_on(host.id)));
    let movable = vm.spec.failover.goes_elsewhere();
    Reserve::of(state, shares).is_none_or(|reserve| reserve.allows(host.id, vm.needs(), movable))
}

/// Whether the VM's rules, and those of others about it, let it be on the host.
fn may_be_on(state: &State, vm: &Vm, host: &Host) -> bool {
    missing_label(&vm.spec.placement, host).is_none()
        && missing_pool(vm, host).is_none()
        && missing_disks(state, vm, host).is_none()
        && Affinity::of(state, vm, &[]).refusal(host).is_none()
}

/// Gives the VM's migration its target, unless the state has moved on since the plan.
pub(super) fn reserve(draft: &mut Draft, row: Place) {
    let state = draft.state();
    let Some((waits, migration)) = state.migration_of(row.vm) else { return };
    let Some(vm) = state.vms.get(&row.vm) else { return };
    let (Some(source), Some(host)) = (state.instance_of(row.vm), state.hosts.get(&row.host)) else {
        return;
    };
    let Some(from) = state.hosts.get(&source.host) else { return };
    let fits = host.takes_instances()
        && state.is_reachable(source)
        && source.host != host.id
        && may_be_on(state, vm, host)
        && missing_cpu(&source.spec, Some(from), host).is_none()
        && (!state.has(Feature::Capabilities) || missing_migration(from, host).is_none())
        && migration.to.is_none_or(|to| to == host.id)
        && source.booked.fits(host.allocatable(), state.used_on(host.id));
    let turn = waits.status == Status::Queued && state.has_slot(source.host, host.id);
    let taken = state.spare_of(row.vm).is_some() || state.instances.contains_key(&row.instance);
    if !fits || !turn || taken {
        return;
    }
    let (source, fence) = (source.clone(), draft.revision());
    draft.put(Instance {
        id: row.instance,
        host: row.host,
        role: Role::Incoming,
        fence,
        phase: Phase::Reserved,
        starts: 0,
        ended: None,
        failure: None,
        landing: None,
        ..Instance::clone(&source)
    });
    draft.then(Consequence::Reserved(row.vm));
}

impl State {
    /// The other instances of migrations that are under way. What waits for a lost host takes no slot.
    pub fn migrating(&self) -> impl Iterator<Item = &Arc<Instance>> {
        self.spares().filter(|spare| {
            let other = self.instance_of(spare.vm);
            self.migration_of(spare.vm).is_some()
                && self.is_reachable(spare)
                && other.is_some_and(|other| self.is_reachable(other))
        })
    }

    /// Whether one more migration between these hosts may be under way.
    #[must_use]
    pub fn has_slot(&self, from: HostId, to: HostId) -> bool {
        let within = |count: usize, most: u64| (count as u64) < most;
        let per_host = self.setting(Key::MigrationsPerHost);
        let touches = |spare: &Instance, host: HostId| {
            spare.host == host
                || self.instance_of(spare.vm).is_some_and(|instance| instance.host == host)
        };
        let at = |host| self.migrating().filter(|spare| touches(spare, host)).count();
        within(self.migrating().count(), self.workers(Class::Migrations))
            && within(at(from), per_host)
            && within(at(to), per_host)
    }
}
