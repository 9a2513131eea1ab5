//! Keeps advice in line with other rows and with time. Without running advice, a tick only reads the heads of indexes.

use super::{
    Advice, AdviceStatus, AdviceSubject, CpuUse, Saving, VmNeeds, commitment, decide, plan,
    saving_rates,
};
use crate::{
    Draft, State, id::VmId, limit, name::Name, reconcile::Recheck, table::Resource, time::HOUR_MS,
};

/// Crashes in a row after which a guest that was just made smaller gets its size back. It reports no usage then.
const CRASHES_MAX: u32 = 2;

/// Rechecks the running advice and the saving of a VM or host.
pub(crate) fn subject_changed(draft: &mut Draft, subject: AdviceSubject) {
    if let Some(id) = draft.state().running_advice_about(subject).map(|row| row.id) {
        draft.recheck(Recheck::Advice(id));
    }
    if draft.state().saving_of(subject).is_some() {
        draft.recheck(Recheck::Saving(subject));
    }
}

/// Handles a change of a VM or its instances, and its deletion.
pub(crate) fn vm_changed(draft: &mut Draft, id: VmId) {
    let (state, subject) = (draft.state(), AdviceSubject::Vm(id));
    if state.advice.is_empty() && state.savings.is_empty() && state.needs.is_empty() {
        return;
    }
    match state.vms.get(&id) {
        None => forget_vm(draft, id),
        Some(vm) if vm.restarts.count >= CRASHES_MAX => {
            let recent = state.advice_about(subject).filter(|row| row.age_ms(state) < HOUR_MS);
            let recent = recent.filter_map(|row| Some((row.id, *row.operations.last()?)));
            for (id, seed) in recent.collect::<Vec<_>>() {
                decide::restore_size(draft, id, "the guest kept crashing", seed);
            }
        }
        Some(_) => {}
    }
    subject_changed(draft, subject);
}

pub(crate) fn tick(draft: &mut Draft) {
    for id in draft.state().running_advice().map(|row| row.id).collect::<Vec<_>>() {
        draft.recheck(Recheck::Advice(id));
    }
    prune(draft);
    commitment::expire(draft);
    saving_rates::expire(draft);
}

/// Deletes old advice, a batch at a time. If the table is full, applied advice goes last, since it can still be undone.
fn prune(draft: &mut Draft) {
    use AdviceStatus::{Applied, Dismissed, Failed, Undone};
    for status in [Failed, Dismissed, Undone, Applied] {
        let state = draft.state();
        let excess = state.advice.len().saturating_sub(limit::ADVICE_MAX);
        let rows = state.advice_with(status).filter(|row| !pauses_policy(state, row)).enumerate();
        let old =
            rows.take_while(|(n, row)| *n < excess || row.age_ms(state) >= limit::ADVICE_KEPT_MS);
        for id in old.take(limit::BATCH_MAX).map(|(_, row)| row.id).collect::<Vec<_>>() {
            draft.delete::<Advice>(id);
        }
    }
}

fn pauses_policy(state: &State, row: &Advice) -> bool {
    row.counts_as_undone && row.project.as_ref().is_some_and(|name| state.is_policy_paused(name))
}

/// Removes all that a later project with the same name could see. Its savings stay in the cluster's sum.
pub(crate) fn project_deleted(draft: &mut Draft, project: &Name) {
    for id in Advice::rows_in(draft.state(), project).map(|row| row.id).collect::<Vec<_>>() {
        draft.delete::<Advice>(id);
    }
    for row in Saving::rows_in(draft.state(), project).cloned().collect::<Vec<_>>() {
        draft.put(Saving { project: None, ..Saving::clone(&row) });
    }
    draft.delete::<CpuUse>(project.clone());
    plan::update(draft, |plan| plan.bounds.projects.retain(|name, _| name != project));
}

/// Deletes the open advice about a VM, and its measured needs.
pub(crate) fn forget_vm(draft: &mut Draft, vm: VmId) {
    let open = draft.state().advice_about(AdviceSubject::Vm(vm)).filter(|row| row.status.is_open());
    for id in open.map(|row| row.id).collect::<Vec<_>>() {
        draft.delete::<Advice>(id);
    }
    draft.delete::<VmNeeds>(vm);
}
