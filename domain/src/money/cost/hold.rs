//! Holds: money that stays taken between a machine and its successor.
//!
//! A hold is a charge without a machine. It begins when a VM loses its machine, or a group loses a machine of its
//! minimum. The next such machine takes it over. So a hold never takes more than the budgets have granted.

use std::{collections::BTreeMap, sync::Arc};

use super::{Charge, ChargeKey};
use crate::{
    Draft, Feature, State,
    id::{InstanceId, VmGroupId, VmId},
    table::Resource,
    vm::Vm,
};

impl Charge {
    /// Whether it has no machine, and only reserves money for the next one.
    #[must_use]
    pub fn is_hold(&self) -> bool {
        self.instance == InstanceId::nil()
    }

    /// Whether the budgets have granted its machine for the VM's whole life, and not by the hour.
    pub(crate) fn is_lasting(&self) -> bool {
        self.group.is_none() || self.until_wall_ms.is_none()
    }
}

impl State {
    /// The holds for the minimum of a group.
    pub(crate) fn holds_of(&self, group: VmGroupId) -> impl Iterator<Item = &Arc<Charge>> {
        let all =
            self.indexes.ledger.holds.range((Some(group), (VmId::nil(), InstanceId::nil()))..);
        let all = all.take_while(move |(holder, _)| *holder == Some(group));
        all.filter_map(|(_, key)| self.charges.get(key))
    }

    /// The hold that a lasting machine of this VM would take over.
    pub(super) fn hold_for(&self, vm: &Vm) -> Option<&Arc<Charge>> {
        let own = self.charges.get(&(vm.id, InstanceId::nil()));
        own.or_else(|| self.holds_of(vm.group.as_ref()?.group).next())
    }

    /// The number of holds that the holder of this one needs.
    fn holds_needed(&self, hold: &Charge) -> usize {
        let is_waiting = |vm: &Arc<Vm>| {
            vm.spec.rent.is_some() && !vm.deleting && self.instance_of(vm.id).is_none()
        };
        match hold.group {
            Some(group) => self.vm_groups.get(&group).map_or(0, |it| self.unfunded_minimum(it)),
            None => self.vms.get(&hold.vm).is_some_and(is_waiting).into(),
        }
    }
}

/// Follows a change of a machine's charge: a lasting one leaves a hold when it ends, and takes one over when it begins.
pub(super) fn follow(draft: &mut Draft, old: Option<&Charge>, new: Option<&Charge>) {
    let state = draft.state();
    match [old, new].map(|it| it.filter(|it| it.is_lasting() && state.has(Feature::HeldMoney))) {
        [Some(old), None] => {
            let (instance, since_wall_ms) = (InstanceId::nil(), state.last_wall_ms);
            let hold = Charge { instance, micros_per_hour: 0, since_wall_ms, ..old.clone() };
            let held = hold.group.map_or(0, |group| state.holds_of(group).count());
            if held < state.holds_needed(&hold) {
                draft.put(hold);
            }
        }
        [None, Some(new)] => {
            let hold = state.vms.get(&new.vm).and_then(|vm| state.hold_for(vm));
            if let Some(key) = hold.map(|hold| hold.key()) {
                draft.delete::<Charge>(key);
            }
        }
        [Some(_), Some(_)] | [None, None] => {}
    }
}

/// Deletes the holds that no machine will take over.
pub(crate) fn release_holds(draft: &mut Draft) {
    let (state, mut needed) = (draft.state(), BTreeMap::new());
    let holds = state.indexes.ledger.holds.iter().filter_map(|(_, key)| state.charges.get(key));
    let surplus = holds.filter(|hold| {
        let holder = hold.group.ok_or(hold.vm);
        let left: &mut usize = needed.entry(holder).or_insert_with(|| state.holds_needed(hold));
        left.checked_sub(1).map(|fewer| *left = fewer).is_none()
    });
    let surplus: Vec<ChargeKey> = surplus.map(|hold| hold.key()).collect();
    surplus.into_iter().for_each(|key| draft.delete::<Charge>(key));
}
