//! Budgets for rented members.
//!
//! Protected members and the first `min` count like any VM: without an end. The others are *hourly*: their charge ends
//! within an hour, and the tick extends it while the budgets allow. Otherwise it deletes them before that end.
//!
//! Each of those leaves a part of its hour unused. That money must not rent a machine that would soon be deleted too, so
//! the next machine needs money for its own hour and for one more for each removed member.

use std::collections::BTreeSet;

use super::{Membership, VmGroup, member, scale};
use crate::{
    Draft, State,
    cost::{self, Payer},
    id::{VmGroupId, VmId},
    reconcile::{Effect, reconcile},
    rejected::Rejected,
    time::HOUR_MS,
    vm::Vm,
};

/// The paid time that is left when an hour is renewed, or the member begins to drain.
const RENEW_MS: u64 = 30 * 60_000;
/// The paid time that is left for releasing the machine. It cuts a longer drain short.
const RELEASE_MS: u64 = 15 * 60_000;
/// The drift between lease time and wall time for which a draining member gets no extension.
const DRIFT_MS: u64 = 60_000;

impl State {
    /// The time until which budgets must cover a VM's machine, Unix milliseconds. `None`: no end.
    pub(crate) fn budget_end(&self, vm: &Vm) -> Option<u64> {
        match vm.group.as_ref().filter(|member| member.hourly) {
            Some(_) if self.instance_of(vm.id).is_none() => {
                let removed = self.group_of(vm).map_or(0, |group| group.removed_for_money);
                Some(self.last_wall_ms + (1 + u64::from(removed)) * HOUR_MS)
            }
            Some(member) => Some(member.paid_until_wall_ms.unwrap_or(self.last_wall_ms + HOUR_MS)),
            None => vm.expires_wall_ms(),
        }
    }

    /// The number of VMs of a group's minimum that are neither on an own host nor paid for without an end.
    pub(crate) fn unfunded_minimum(&self, group: &VmGroup) -> usize {
        let is_funded = |vm: &Vm| {
            self.host_of(vm).is_some_and(|host| host.zone().is_none())
                || self.charge_of(vm.id).is_some_and(|charge| charge.until_wall_ms.is_none())
        };
        let funded = self.memberships(group.id).filter(|(vm, it)| it.stays() && is_funded(vm));
        let min = if group.template.spec.rent.is_some() { group.rules.min } else { 0 };
        (min as usize).saturating_sub(funded.count())
    }

    /// The number of rented VMs that a group's minimum needs, but that the budgets cover only by the hour. They are
    /// deleted when the money is used up.
    #[must_use]
    pub fn hourly_minimum(&self, group: &VmGroup) -> usize {
        let members = self.memberships(group.id);
        let hourly = members.filter(|(vm, it)| it.stays() && it.hourly && is_rented(self, vm));
        hourly.count().min(self.unfunded_minimum(group))
    }

    /// Estimates the count that the project's budget covers, up to the group's `max`: the minimum without an end, and
    /// further members for the next hour. It assumes that each is rented, at the newest one's price or else at the
    /// template's cap. `None` if the group does not rent or the project has no budget.
    #[must_use]
    pub fn budget_allows(&self, group: &VmGroup) -> Option<u32> {
        let cap = group.template.spec.rent.as_ref()?.price_max_micros_per_hour;
        let used = self.budget_use(&Payer::Project(group.project.clone()));
        let (budget, held) = (used.budget_micros?, self.holds_of(group.id).count() as u64);
        let charges = self.group_members(group.id).filter_map(|vm| self.charge_of(vm.id));
        let newest = self.holds_of(group.id).chain(charges).last();
        let price = newest.map_or(cap, |charge| charge.reserved_micros_per_hour).max(1);
        let members = self.memberships(group.id);
        let placed = members.filter(|(vm, it)| it.stays() && self.instance_of(vm.id).is_some());
        let paid = placed.count() as u64 + held;
        let [hours, next_hours] =
            [used.taken_micros, used.taken_next_micros].map(|it| budget.saturating_sub(it) / price);
        let [rest, next] = cost::budget_periods(self.last_wall_ms)
            .map(|period| (period.end - period.start).div_ceil(HOUR_MS).max(1));
        let missing = u64::from(group.rules.min).saturating_sub(paid);
        let lasting = (hours / rest).min(next_hours / next).min(missing);
        let hours = if lasting < missing { 0 } else { hours - lasting * rest };
        let hourly = if hours > u64::from(group.removed_for_money) { hours } else { 0 };
        let count = hourly.saturating_add(paid + lasting);
        Some(u32::try_from(count).unwrap_or(u32::MAX).min(group.rules.max))
    }
}

fn is_rented(state: &State, vm: &Vm) -> bool {
    state.instance_of(vm.id).is_some_and(|instance| instance.rental.is_some())
}

/// The value of [`Membership::paid_until_wall_ms`]. The first hour begins in the entry that rents the machine.
pub(super) fn paid_until(state: &State, vm: &Vm) -> Option<u64> {
    state.budget_end(vm).filter(|_| is_rented(state, vm))
}

/// Records that the budgets have covered a new machine of a group.
pub(super) fn record_rental(draft: &mut Draft, id: VmGroupId) {
    if let Some(group) = draft.state().vm_groups.get(&id).filter(|it| it.removed_for_money > 0) {
        draft.put(VmGroup { removed_for_money: 0, ..VmGroup::clone(group) });
    }
}

/// Moves the end of a member's charge, if the budgets allow. `None`: no end.
pub(super) fn extend(draft: &mut Draft, id: VmId, until: Option<u64>) -> Result<(), Rejected> {
    let state = draft.state();
    let Some((vm, old)) = state.group_member(id).filter(|(_, it)| it.hourly) else { return Ok(()) };
    let new = Membership { hourly: until.is_some(), paid_until_wall_ms: until, ..old.clone() };
    let vm = Vm { group: Some(Box::new(new)), ..Vm::clone(vm) };
    if let Some(rental) = state.instance_of(id).and_then(|instance| instance.rental.as_ref()) {
        cost::check_extension(state, &vm, rental)?;
    }
    draft.put(vm);
    reconcile(draft);
    Ok(())
}

/// Chooses the hourly members. Members on own hosts fill `min` first, because they need no money.
pub(super) fn assign(draft: &mut Draft, group: &VmGroup) {
    let state = draft.state();
    let mut members: Vec<_> = state.memberships(group.id).collect();
    members.sort_by_cached_key(|(vm, it)| {
        let is_waiting = state.instance_of(vm.id).is_none();
        (!it.stays(), !it.protected, is_waiting, is_rented(state, vm), it.hourly)
    });
    let (mut lasting, mut hourly) = (Vec::new(), Vec::new());
    for (at, (vm, member)) in (0..).zip(members).filter(|(_, (vm, _))| vm.spec.rent.is_some()) {
        match member.protected || (at < group.rules.min && member.stays()) {
            true => lasting.push(vm.id),
            false => hourly.push(vm.id),
        }
    }
    // In this order the money of a leaving member passes to its successor within one entry.
    hourly.into_iter().for_each(|id| member::change(draft, id, |it| it.hourly = true));
    reconcile(draft);
    for id in lasting {
        // If the budgets do not allow it, the member stays hourly, and each renewal tries again. See `hourly_minimum`.
        let _ = extend(draft, id, None);
    }
    draft.add_effect(Effect::ReleaseHolds);
}

/// The end of a member's next hour, or of its release if that is earlier.
fn needed_until(state: &State, id: VmId) -> u64 {
    let leaves_at_ms = state.group_member(id).and_then(|(_, member)| member.leaves_at_ms);
    let left_ms = leaves_at_ms.map_or(HOUR_MS, |at| at.saturating_sub(state.now_ms) + RELEASE_MS);
    state.last_wall_ms + left_ms.min(HOUR_MS)
}

/// Gives hourly members another hour, or removes them.
pub(super) fn renew(draft: &mut Draft) {
    let (state, now) = (draft.state(), draft.wall_ms());
    let due = state.indexes.group_members.paid.iter().take_while(|(end, _)| *end <= now + RENEW_MS);
    let is_active =
        |id| state.vms.get(id).and_then(|vm| state.group_of(vm)).is_some_and(|it| !it.on_hold);
    let due: Vec<(u64, VmId)> = due.filter(|(_, id)| is_active(id)).copied().collect();
    // After a time without a leader, charges are overdue. These count without an end, so any extension would pass.
    for (_, id) in due.iter().filter(|(end, _)| *end < now) {
        member::change(draft, *id, |it| it.paid_until_wall_ms = Some(now));
    }
    reconcile(draft);
    let mut renewed_groups = BTreeSet::new();
    for (end, id) in due {
        let Some((vm, member)) = draft.state().group_member(id) else { continue };
        let (name, member) = (vm.name.clone(), member.clone());
        let until = needed_until(draft.state(), id);
        if !member.kept && until > end + DRIFT_MS && extend(draft, id, Some(until)).is_ok() {
            renewed_groups.insert(member.group);
            continue;
        }
        if let Some(group) = draft.state().vm_groups.get(&member.group).filter(|_| member.stays()) {
            let mut group = VmGroup::clone(group);
            group.record(draft.state(), format!("removed VM {name}: the budget is used up"), true);
            group.removed_for_money = group.removed_for_money.saturating_add(1);
            draft.put(group);
        }
        scale::drain(draft, id);
        if end <= now + RELEASE_MS {
            scale::try_delete(draft, id);
        } else if member.stays() {
            // The rest of its hour may keep the next member running.
            let until = needed_until(draft.state(), id).min(end);
            member::change(draft, id, |it| it.paid_until_wall_ms = Some(until));
            reconcile(draft);
        }
    }
    let groups = draft.state().vm_groups.clone();
    renewed_groups.iter().filter_map(|id| groups.get(id)).for_each(|group| assign(draft, group));
}
