//! A group's next step: the one function that grows, shrinks, replaces, rolls out and rolls back.
//!
//! The desired count is a number of slots. The members that match the template fill them, the most useful first, and
//! new members are created for the rest. Any other member stays only as a stand-in, while a slot has no healthy member.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    GroupStatus, Health, Scale, Template, VmGroup, VmGroupCommand, health::Failure, member::Member,
    template::is_spot,
};
use crate::{
    Feature, State,
    envelope::Command,
    id::{OperationId, VmId},
    limit,
    rejected::{Reason, Rejected},
    resting::Automation,
    vm::Vm,
};

/// The changes that a group's next [`Scale`] makes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Step {
    /// The new desired count.
    pub desired: u32,
    /// The number of new members.
    pub create: usize,
    /// The members that leave.
    pub remove: Vec<VmId>,
    /// Whether the last healthy template returns.
    pub rolls_back: bool,
    /// The rented member that the next steps replace.
    pub(super) comes_home: Option<VmId>,
    /// The number of new members that must not be spot machines.
    pub(super) not_spot: usize,
    /// Those in `remove` whose failure counts against the template.
    pub(super) failed: Vec<VmId>,
    /// The reason why needed members are not created.
    pub(super) refusal: Option<Rejected>,
}

impl Step {
    /// Returns the step that only begins the replacement of a rented member.
    #[must_use]
    pub fn home(group: &VmGroup, member: VmId) -> Step {
        Step { desired: group.desired, comes_home: Some(member), ..Step::default() }
    }

    /// Builds the command that takes this step.
    pub fn command(
        &self,
        group: &VmGroup,
        new_ids: impl FnMut() -> (VmId, OperationId),
    ) -> Command {
        let ids = std::iter::repeat_with(new_ids).take(self.create).collect();
        let Step { desired, comes_home, .. } = *self;
        let scale = Scale { group: group.id, seen: group.scaled, desired, ids, comes_home };
        Command::VmGroup(VmGroupCommand::Scale(scale))
    }

    /// The number of members that are replaced at a time: a fifth, rounded up.
    fn batch(&self) -> usize {
        self.desired.div_ceil(5).max(1) as usize
    }
}

impl State {
    /// Returns a group's next step if load, forecast and schedule call for `needed` VMs. `None`: nothing to do now.
    #[must_use]
    pub fn next_step(&self, group: &VmGroup, needed: u32) -> Option<Step> {
        let step = plan(self, group, needed);
        let is_idle = step.desired == group.desired && step.create == 0 && step.remove.is_empty();
        (!is_idle || group.ends_manual_count()).then_some(step)
    }

    /// Returns the rented member to replace if an own host has room: the dearest one that is not protected. The group
    /// must be whole and at rest, so they come home one at a time.
    #[must_use]
    pub fn next_to_come_home(&self, group: &VmGroup) -> Option<&Arc<Vm>> {
        let rented = self.memberships(group.id).filter(|(_, member)| !member.protected);
        let rented =
            rented.filter_map(|(vm, _)| Some((vm, self.instance_of(vm.id)?.rental.as_ref()?)));
        let (vm, _) = rented.max_by_key(|(_, rental)| rental.price_micros_per_hour)?;

        let whole = GroupStatus { healthy: group.desired, ..GroupStatus::default() };
        let is_at_rest = self.group_status(group) == whole
            && group.failures == 0
            && self.memberships(group.id).all(|(_, member)| member.protected || !member.comes_home);
        let may_act = self.has(Feature::MembersComeHome)
            && !group.paused
            && !group.on_hold
            && !self.rests(Automation::VmGroups);
        (is_at_rest && may_act && self.member_refusal(group, &group.template).is_none())
            .then_some(vm)
    }
}

pub(super) fn plan(state: &State, group: &VmGroup, needed: u32) -> Step {
    let mut step = Step { desired: group.desired_for(needed), ..Step::default() };
    if group.on_hold || state.rests(Automation::VmGroups) {
        return step;
    }
    let members = ranked(state, remove_failed(state, group, &mut step));
    let template = group.fallback.as_ref().filter(|_| step.rolls_back).unwrap_or(&group.template);
    fill_slots(state, (group, template), &members, &mut step);
    if step.create > 0 {
        step.refusal = state.member_refusal(group, template);
    }
    if step.refusal.is_some() {
        step.create = 0;
    }
    // A kept member must not hold what a working one needs.
    let lacks_capacity = step.refusal.as_ref().is_some_and(|it| it.reason == Reason::QuotaExceeded)
        || members.iter().any(|(vm, _)| state.effective_placement_failure(vm).is_some());
    let kept = state.memberships(group.id).filter(|(_, member)| member.kept && lacks_capacity);
    step.remove.extend(kept.map(|(vm, _)| vm.id));
    step
}

/// Decides about failed members and the rollback. Returns the members that may fill slots.
fn remove_failed<'a>(state: &'a State, group: &VmGroup, step: &mut Step) -> Vec<Member<'a>> {
    let (mut others, mut failed) = (Vec::new(), Vec::new());
    for it @ (vm, member) in state.memberships(group.id).filter(|(_, member)| member.stays()) {
        match state.failure_of(it) {
            None => others.push(it),
            // It stays, and another member takes its slot.
            Some(_) if member.protected => {}
            Some(Failure::Guest) if member.version == group.template.version => failed.push(it),
            // It may recover, so the rollout replaces it in its turn.
            Some(Failure::Guest) if member.running && member.health == Health::Unhealthy => {
                others.push(it)
            }
            Some(Failure::Guest | Failure::External) => step.remove.push(vm.id),
        }
    }
    let tolerated = limit::TEMPLATE_FAILURES_MAX.saturating_sub(group.failures) as usize;
    step.rolls_back = group.fallback.is_some() && failed.len() >= tolerated.max(1);
    if !step.rolls_back {
        // If a service that all members need is down, most of them are still there when it returns.
        let count = if state.now_ms < group.backoff_until_ms { 0 } else { step.batch() };
        others.extend(failed.split_off(count.min(failed.len())));
    }
    step.failed = failed.iter().map(|(vm, _)| vm.id).collect();
    step.remove.extend(&step.failed);
    others
}

/// Sorts members, the most useful first: protected, working, cheap, on a host with few others, old.
fn ranked<'a>(state: &State, mut members: Vec<Member<'a>>) -> Vec<Member<'a>> {
    let usefulness = |(vm, member): &Member| {
        let instance = state.instance_of(vm.id);
        let rental = instance.and_then(|instance| instance.rental.as_ref());
        let condition = (
            instance.is_none(),
            member.crashed || !member.problem.is_empty(),
            state.is_on_lost_host(vm),
            !state.can_serve(vm, member),
        );
        (!member.protected, condition, rental.map(|rental| rental.price_micros_per_hour))
    };
    members.sort_by_cached_key(usefulness);
    let mut counts = BTreeMap::new();
    let keyed = members.into_iter().map(|it @ (vm, member)| {
        let host = state.instance_of(vm.id).map(|instance| instance.host);
        let count: &mut usize = counts.entry((host, member.version)).or_default();
        *count += 1;
        ((usefulness(&it), *count, vm.id), it)
    });
    keyed.collect::<BTreeMap<_, _>>().into_values().collect()
}

fn fill_slots(
    state: &State,
    (group, template): (&VmGroup, &Template),
    members: &[Member],
    step: &mut Step,
) {
    let slots = step.desired as usize;
    let not_spot = slots.min(group.rules.not_spot as usize);
    let (mut filled, mut spot, mut healthy, mut stand_ins) = (0, 0, 0, Vec::new());
    for it @ (vm, member) in members {
        let is_healthy = state.can_serve(vm, member)
            && !state.is_on_lost_host(vm)
            && state.failure_of(*it).is_none();
        let matches = member.version == template.version
            && !member.comes_home
            && (!is_spot(&vm.spec) || spot < slots - not_spot);
        let is_rolled_back = member.version > template.version;
        if member.protected || (filled < slots && (matches || group.paused)) {
            filled += 1;
            spot += usize::from(is_spot(&vm.spec));
            healthy += usize::from(is_healthy);
        } else if !is_healthy && (matches || is_rolled_back || state.instance_of(vm.id).is_none()) {
            step.remove.push(vm.id);
        } else {
            stand_ins.push(vm.id);
        }
    }
    let replaced = stand_ins.split_off(slots.saturating_sub(healthy).min(stand_ins.len()));
    let draining = state.memberships(group.id);
    let draining = draining.filter(|(_, it)| it.is_draining() && it.version != template.version);
    let surge = step.batch().saturating_sub(replaced.len() + draining.count());
    let allowed = (slots + surge).saturating_sub(filled + stand_ins.len());
    step.create = slots.saturating_sub(filled).min(allowed);
    if is_spot(&template.spec) {
        step.not_spot = not_spot.saturating_sub(filled - spot);
    }
    step.remove.extend(replaced);
}
