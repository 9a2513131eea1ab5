//! Charges: the running cost of each rented machine. They are derived from instances, so no handler writes them.

use std::sync::Arc;

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::{Account, Source, StoppedBilling, bill, hold};
use crate::{
    Draft, Feature, Revision, State,
    id::{InstanceId, VmGroupId, VmId},
    instance::Instance,
    limit,
    name::Name,
    reconcile::Recheck,
    table::{Resource, identify},
    vm::{Desired, Vm},
};

/// The key of a charge: the VM, and the instance that has the machine.
pub type ChargeKey = (VmId, InstanceId);

/// The cost of a rented machine with its disks and address, since its terms last changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Charge {
    /// The VM that the machine is rented for.
    pub vm: VmId,
    /// The instance that has the machine. Nil for a hold.
    pub instance: InstanceId,
    /// The account that pays.
    pub account: Account,
    /// The current price; 0 until a driver has reported the machine.
    pub micros_per_hour: u64,
    /// The price that budgets reserve. It is higher than the current one while the machine is stopped, not
    /// created yet, or about to be enlarged.
    pub reserved_micros_per_hour: u64,
    /// When these terms began, Unix milliseconds. Everything earlier is in bills.
    pub since_wall_ms: u64,
    /// When the VM expires, or the paid hour of a group's member ends: Unix milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until_wall_ms: Option<u64>,
    /// For a stopped machine: whether only its disks and address are billed. The value depends on how the machine
    /// stopped, so it is decided once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped_is_free: Option<bool>,
    /// The entry that changed it last.
    pub revision: Revision,
    /// The VM's group, which gets the money when the machine ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<VmGroupId>,
}

impl Charge {
    /// Whether its VM expired so long ago that the machine evidently cannot be released. It still costs money, so
    /// budgets count it like one without an end.
    pub(super) fn is_overdue(&self, now: u64) -> bool {
        self.until_wall_ms.is_some_and(|end| now.saturating_sub(end) > limit::RELEASE_GRACE_MS)
    }
}

impl Resource for Charge {
    identify! { "charge", |row| key: ChargeKey = (row.vm, row.instance), name: "", project: row.account.project() }

    // Its VM blocks the deletion of the project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.account.text_bytes()
    }

    fn reindex(state: &mut State, old: Option<&Charge>, new: Option<&Charge>) {
        state.indexes.ledger.shift_charge(old, new);
    }
}

impl State {
    /// The charge for the machine of a VM's active instance.
    #[must_use]
    pub fn charge_of(&self, vm: VmId) -> Option<&Arc<Charge>> {
        self.charges.get(&(vm, self.instance_of(vm)?.id))
    }

    fn charges_of(&self, vm: VmId) -> impl Iterator<Item = &Arc<Charge>> {
        let key = |uuid| (vm, InstanceId::from_untyped_uuid(uuid));
        let all = self.charges.range(key(uuid::Uuid::nil())..=key(uuid::Uuid::max()));
        all.map(|(_, row)| row).filter(|row| !row.is_hold())
    }
}

/// Queues a recheck for each VM that has a rented machine, in `project` or else in all.
pub(crate) fn recheck_charges(draft: &mut Draft, project: Option<&Name>) {
    for instance in draft.state().instances.clone().values() {
        let Some(rental) = &instance.rental else { continue };
        if project.is_none_or(|project| *project == rental.project) {
            draft.recheck(Recheck::Charges(instance.vm));
        }
    }
}

/// Makes a VM's charges match its rented machines. A charge whose terms have changed is billed, and begins again.
pub(crate) fn reconcile_charges(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    if !state.has(Feature::Costs) {
        return;
    }
    let instances = [state.instance_of(id), state.secondary_of(id)].into_iter().flatten();
    let mut wanted: Vec<_> = instances.filter_map(|instance| new_charge(state, instance)).collect();
    let (open, now): (Vec<_>, _) = (state.charges_of(id).cloned().collect(), state.last_wall_ms);
    for old in open {
        let index = wanted.iter().position(|new| new.instance == old.instance);
        let (since_wall_ms, revision) = (old.since_wall_ms, old.revision);
        let new =
            index.map(|index| Charge { since_wall_ms, revision, ..wanted.swap_remove(index) });
        if new.as_ref() == Some(&*old) {
            continue;
        }
        bill::add(draft, &old.account, old.micros_per_hour, since_wall_ms..now);
        match new.clone() {
            // If the clock went back, the time in between must not be billed twice.
            Some(new) => draft.put(Charge { since_wall_ms: since_wall_ms.max(now), ..new }),
            None => draft.delete::<Charge>(old.key()),
        }
        hold::follow(draft, Some(&old), new.as_ref());
    }
    for new in wanted {
        hold::follow(draft, None, Some(&new));
        draft.put(new);
    }
}

/// Builds a charge that begins now, if the instance has a rented machine.
fn new_charge(state: &State, instance: &Instance) -> Option<Charge> {
    let (rental, vm) = (instance.rental.as_ref()?, state.vms.get(&instance.vm)?);
    let zone = state.hosts.get(&instance.host)?.zone()?;
    let source = Source::Provider(state.providers.get(&zone.provider)?.name.clone());
    let extras = state.extra_prices(vm, zone).total();
    let stopped_is_free = instance.phase.is_powered_off().then(|| {
        let decided = state.charges.get(&(vm.id, instance.id)).and_then(|old| old.stopped_is_free);
        match state.tariff_of(zone).stopped {
            StoppedBilling::Billed => false,
            StoppedBilling::Free => true,
            StoppedBilling::FreeAfterStop => decided.unwrap_or_else(|| was_stopped_by_cluster(vm)),
        }
    });
    let micros_per_hour = if !instance.phase.has_disks() && instance.machine.is_none() {
        0
    } else if stopped_is_free == Some(true) {
        extras
    } else {
        instance.current_rental()?.price_micros_per_hour.saturating_add(extras)
    };
    Some(Charge {
        vm: vm.id,
        instance: instance.id,
        account: Account::of(state, vm, source, zone.region.clone()),
        micros_per_hour,
        reserved_micros_per_hour: rental.spend().price_micros_per_hour.saturating_add(extras),
        since_wall_ms: state.last_wall_ms,
        until_wall_ms: state.budget_end(vm),
        stopped_is_free,
        revision: Revision::ZERO,
        group: vm.group.as_ref().map(|it| it.group).filter(|_| state.has(Feature::HeldMoney)),
    })
}

/// Whether the cluster has stopped the VM. A guest's own shutdown sets the desired state too, but begins no stop.
pub(crate) fn was_stopped_by_cluster(vm: &Vm) -> bool {
    vm.deleting || vm.desired == Desired::Killed || vm.stopping_since_ms >= vm.desired_since_ms
}
