//! Records hosts' reports about the two instances of a migration. [`migration`](crate::migration) then advances the
//! migration.

use super::{EndReason, Instance, ObservedState, Phase, RemovalProof, Report, Role};
use crate::{
    Draft,
    host::Evidence,
    id::VmId,
    limit,
    operation::{Status, Step},
    reconcile::Effect,
};

/// Handles a report about the source or target of a migration, current or past. Returns false if the report needs the
/// normal handling in `report.rs`.
pub(super) fn record(draft: &mut Draft, old: &Instance, report: &Report) -> bool {
    match old.role {
        Role::Incoming => record_target(draft, old, report),
        Role::Retiring => record_retiring(draft, old, report),
        Role::Active => {
            let migration = draft.state().migration_of(old.vm);
            let Some((_, migration)) = migration else { return false };
            match migration.step {
                Step::Copy if incoming_instance(draft, old.vm).is_some() => {
                    record_source(draft, old, report)
                }
                Step::Reserve | Step::Prepare | Step::Copy | Step::Retire => return false,
                Step::Validate => {
                    if let Some(liveness) = report.liveness.filter(|_| old.phase == Phase::Running)
                    {
                        draft.add_effect(Effect::GuestValidated(old.vm, liveness));
                    }
                    return false;
                }
            }
        }
    }
    true
}

fn record_source(draft: &mut Draft, old: &Instance, report: &Report) {
    let mut new = Instance::clone(old);
    match (old.phase, report.observed) {
        (_, ObservedState::Running) => new.phase = Phase::Running,
        // The guest arrived here paused in an earlier migration, and has not been resumed since.
        (_, ObservedState::Paused) | (Phase::Paused, ObservedState::Arrived) => {
            new.phase = Phase::Paused
        }
        (_, ObservedState::Stopped(EndReason::Migrated)) => new.phase = Phase::Yielded,
        (Phase::Ready | Phase::Stopped, ObservedState::Ready | ObservedState::Stopped(_)) => {}
        (_, ObservedState::Stopped(ended)) => {
            return draft.add_effect(Effect::CopyFailed(old.vm, ended));
        }
        (
            _,
            ObservedState::Absent
            | ObservedState::Ready
            | ObservedState::Incoming
            | ObservedState::Arrived,
        ) => {
            return draft.add_effect(Effect::CopyFailed(old.vm, EndReason::Crashed));
        }
    }
    new.starts = new.starts.max(report.starts);
    new.failure = failure(report);
    let vm = new.vm;
    let is_on_source = new.phase != Phase::Yielded;
    let just_left = !is_on_source && old.phase != Phase::Yielded;
    if new != *old {
        draft.put(new);
    }
    let agent = just_left && report.agent_responded;
    if report.progress.is_some() || agent {
        draft.add_effect(Effect::MigrationProgress(vm, report.progress, agent));
    }
    let Some(target) = incoming_instance(draft, vm) else { return };
    let rolling_back = draft
        .state()
        .migration_of(vm)
        .is_some_and(|(operation, _)| operation.status == Status::RollingBack);
    if rolling_back && is_on_source && report.send_aborted {
        return retire(draft, target);
    }
    // Earlier observations of the target were made before the source ended. A new fence discards those in flight, so
    // only a later observation counts.
    if just_left && target.phase != Phase::Arrived {
        draft.put(Instance { fence: draft.revision(), ..target });
    }
}

fn record_target(draft: &mut Draft, old: &Instance, report: &Report) {
    let source_ended = source_has_left(draft, old.vm);
    let mut new = Instance::clone(old);
    new.phase = match report.observed {
        ObservedState::Arrived => Phase::Arrived,
        // A guest that is still arriving after its source has ended may yet turn out to be complete.
        ObservedState::Incoming => old.phase,
        // The cluster did not start it, and the source has not ended: two guests may be running.
        ObservedState::Running if !source_ended => Phase::Failed,
        ObservedState::Running => Phase::Arrived,
        // The guest has not arrived, and the source can no longer send it.
        _ if source_ended => Phase::Failed,
        ObservedState::Absent if report.endpoint.is_none() => Phase::Reserved,
        ObservedState::Absent
        | ObservedState::Ready
        | ObservedState::Paused
        | ObservedState::Stopped(_) => Phase::Ready,
    };
    new.endpoint = report.endpoint.clone().or(new.endpoint);
    new.starts = new.starts.max(report.starts);
    new.failure = failure(report);
    if report.failure.as_ref().is_some_and(|failure| failure.permanent) {
        new.phase = Phase::Failed;
    }
    if new != *old {
        draft.put(new);
    }
}

fn record_retiring(draft: &mut Draft, old: &Instance, report: &Report) {
    if report.observed == ObservedState::Absent {
        super::remove(draft, old.id, RemovalProof::Absent);
    } else if failure(report) != old.failure {
        draft.put(Instance { failure: failure(report), ..Instance::clone(old) });
    }
}

fn failure(report: &Report) -> Option<String> {
    report.failure.as_ref().map(|failure| limit::truncate(&failure.message))
}

pub(crate) fn source_has_left(draft: &Draft, vm: VmId) -> bool {
    draft.state().instance_of(vm).is_some_and(|source| source.phase == Phase::Yielded)
}

pub(crate) fn incoming_instance(draft: &Draft, vm: VmId) -> Option<Instance> {
    let secondary = draft.state().secondary_of(vm)?;
    (secondary.role == Role::Incoming).then(|| Instance::clone(secondary))
}

/// Marks an instance for release. If its machine is known to be off, removes the row at once.
pub(crate) fn retire(draft: &mut Draft, target: Instance) {
    let ended = draft.state().hosts.get(&target.host).and_then(|host| host.fencing_evidence());
    if ended.is_some_and(|evidence| evidence > Evidence::Guard) {
        return super::remove(draft, target.id, RemovalProof::HostLost);
    }
    draft.put(Instance {
        role: Role::Retiring,
        fence: draft.revision(),
        endpoint: None,
        failure: None,
        ..target
    });
}
