//! Takes a group's steps, and does what is due at a tick.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use super::{
    Health, RolledBack, Scale, Step, VmGroup, budget, decide, member, status::describe_member,
    step, template,
};
use crate::{
    Draft, Feature, State,
    id::{Digest, OperationId, VmId},
    limit,
    reconcile::reconcile,
    rejected::Rejected,
    vm::{self, Phase},
};

/// The first delay between replacements of failed members. It doubles with each further failure.
const BACKOFF_MS_MIN: u64 = 30_000;
const BACKOFF_MS_MAX: u64 = 600_000;
/// The length of [`VmGroup::failed_hosts`].
const FAILED_HOSTS_MAX: usize = 8;

pub(super) fn scale(draft: &mut Draft, request: Scale) -> Result<(), Rejected> {
    Rejected::check_batch("ids", request.ids.len())?;
    let mut group = decide::find(draft, request.group, None)?;
    Rejected::check_etag("VM group", &group.name, group.scaled, Some(request.seen))?;
    let step = step::plan(draft.state(), &group, request.desired);
    let has_kept = draft.state().memberships(group.id).any(|(_, member)| member.kept);
    let keep = step.failed.first().filter(|_| group.fallback.is_some() && !has_kept);
    record_step(draft, &mut group, &step);
    if let Some(id) = request.comes_home {
        begin_return(draft, &mut group, id);
    }
    draft.put(group.clone());
    for id in &step.remove {
        if keep == Some(id) {
            let until = draft.state().now_ms + limit::FAILED_MEMBER_RETENTION_MS;
            member::change(draft, *id, |it| (it.kept, it.leaves_at_ms) = (true, Some(until)));
        } else {
            drain(draft, *id);
        }
    }
    let not_spot = group.template.without_spot();
    for (at, ids) in request.ids.into_iter().take(step.create).enumerate() {
        let template = if at < step.not_spot { &not_spot } else { &group.template };
        let is_used = draft.state().vms.contains_key(&ids.0);
        // A quota may allow only some of them. The next step finds the reason.
        if is_used || template::create_member(draft, &group, template, ids).is_err() {
            break;
        }
        reconcile(draft);
    }
    budget::assign(draft, &group);
    decide::reply(draft, group.id);
    Ok(())
}

fn begin_return(draft: &mut Draft, group: &mut VmGroup, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.next_to_come_home(group).filter(|vm| vm.id == id) else { return };

    let message = format!("began to replace rented VM {}, since an own host has room", vm.name);
    group.record(state, message, false);
    member::change(draft, id, |member| member.comes_home = true);
}

/// Updates the group's row: its count, its failures, and the rollback.
fn record_step(draft: &Draft, group: &mut VmGroup, step: &Step) {
    let state = draft.state();
    group.scaled = draft.revision();
    group.set_desired(state, step.desired);
    if group.ends_manual_count() {
        group.before_manual = None;
    }
    let mut removed = step.remove.iter().filter_map(|id| state.group_member(*id));
    if removed.any(|(_, member)| member.version != group.template.version) {
        group.extend_trial(state);
    }
    let Some(first) = step.failed.first().and_then(|id| state.group_member(*id)) else { return };
    let count = u32::try_from(step.failed.len()).unwrap_or(u32::MAX);
    group.failures = group.failures.saturating_add(count);
    let example = describe_member(first);
    if let Some(fallback) = group.fallback.take_if(|_| step.rolls_back) {
        let (failures, from, to) = (group.failures, group.template.version, fallback.version);
        let reason = format!("{failures} VMs of template {from} failed; {example}");
        group.record(state, format!("rolled back to template {to}: {reason}"), true);
        group.fallback = group.older_fallback.take();
        Arc::make_mut(&mut group.rules).health_check.clone_from(&fallback.health_check);
        let template = group.switch_to(state, fallback);
        group.rolled_back = Some(RolledBack { template, reason, wall_ms: draft.wall_ms() });
        group.etag = draft.revision();
        return;
    }
    let failed = step.failed.iter().filter_map(|id| state.group_member(*id));
    let never_healthy =
        failed.filter(|(vm, it)| it.health == Health::Starting || state.phase(vm) == Phase::Failed);
    let hosts = never_healthy.filter_map(|(vm, _)| Some(state.instance_of(vm.id)?.host));
    group.failed_hosts = hosts.chain(group.failed_hosts.clone()).take(FAILED_HOSTS_MAX).collect();
    let more = if count > 1 { format!(" (and {} more)", count - 1) } else { String::new() };
    group.record(state, format!("replaced {example}{more}"), true);
    group.extend_trial(state);
    if let Some(doublings) = group.failures.checked_sub(limit::TEMPLATE_FAILURES_MAX) {
        let delay_ms = (BACKOFF_MS_MIN << doublings.min(16)).min(BACKOFF_MS_MAX);
        group.backoff_until_ms = state.now_ms + delay_ms;
    }
}

/// Takes a member out of service. A member that cannot have open connections is deleted at once.
pub(super) fn drain(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some((vm, member)) = state.group_member(id).filter(|(_, it)| !it.is_draining()) else {
        return;
    };
    let has_served = member.running && member.health != Health::Starting && !member.kept;
    let drain_s = state.group_of(vm).filter(|_| has_served).map_or(0, |it| it.rules.drain_s);
    let leaves_at_ms = state.now_ms + u64::from(drain_s) * 1_000;
    member::change(draft, id, |it| (it.kept, it.leaves_at_ms) = (false, Some(leaves_at_ms)));
    if drain_s == 0 {
        try_delete(draft, id);
    }
}

/// Deletes a member. With `now` it cannot be undeleted.
pub(super) fn delete(draft: &mut Draft, id: VmId, now: bool) -> Result<(), Rejected> {
    // A tick carries no ids. A VM is deleted only once as a member, so an id derived from its own is unique.
    let hash = Digest::fast_hash(&[id.as_untyped_uuid().as_bytes()]);
    let bytes = std::array::from_fn(|at| hash.as_bytes()[at]);
    let uuid = uuid::Builder::from_unix_timestamp_millis(draft.wall_ms(), &bytes).into_uuid();
    vm::delete(draft, id, None, OperationId::from_untyped_uuid(uuid), now)?;
    reconcile(draft);
    Ok(())
}

/// Deletes a member that is due. If it is being cloned or the queue is full, the next tick tries again.
pub(super) fn try_delete(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let now = !state.has(Feature::LastingUndelete) || is_scaled_in(state, id);
    let _ = delete(draft, id, now);
}

/// Whether a member leaves only because the load or the schedule needs fewer. A group may shrink daily, and kept disks
/// would keep hosts from sleeping. Any other cause may be a user's mistake, even a failed health check.
fn is_scaled_in(state: &State, id: VmId) -> bool {
    let Some((vm, member)) = state.group_member(id) else { return false };
    let Some(group) = state.group_of(vm) else { return false };

    group.rules.scales_automatically()
        && group.manual.is_none()
        && member.version == group.template.version
        && member.health == Health::Healthy
        && state.group_members(group.id).count() <= group.rules.max as usize
}

/// Deletes drained members, renews budgets, and ends manual counts and trials.
pub(crate) fn tick(draft: &mut Draft) {
    let (now_ms, wall_ms) = (draft.state().now_ms, draft.wall_ms());
    let leaving = draft.state().indexes.group_members.leaving.clone();
    for (_, id) in leaving.iter().take_while(|(at, _)| *at <= now_ms).take(limit::BATCH_MAX) {
        try_delete(draft, *id);
    }
    budget::renew(draft);
    for old in draft.state().vm_groups.clone().values() {
        let manual = old.manual.filter(|manual| manual.until_wall_ms > wall_ms);
        let trial_ends = old.trial_until_ms.is_some_and(|end| end <= now_ms);
        if manual == old.manual && !trial_ends {
            continue;
        }
        let (state, mut group) = (draft.state(), VmGroup { manual, ..VmGroup::clone(old) });
        if trial_ends {
            group.failures = 0;
            group.failed_hosts.clear();
            if state.is_rolled_out(old) {
                (group.fallback, group.older_fallback) = (None, None);
            }
            group.extend_trial(state);
        }
        draft.put(group);
    }
}

/// Pauses all groups and puts them on hold, after a recovery or restore.
pub(crate) fn hold_all(draft: &mut Draft) {
    for (_, id) in draft.state().indexes.group_members.leaving.clone() {
        member::change(draft, id, |it| (it.kept, it.leaves_at_ms) = (false, None));
    }
    for group in draft.state().vm_groups.clone().values() {
        draft.put(VmGroup { paused: true, on_hold: true, ..VmGroup::clone(group) });
    }
}
