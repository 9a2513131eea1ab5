//! Opening, cordoning and draining hosts.

use serde::{Deserialize, Serialize};

use super::{Host, PowerPhase};
use crate::{
    Draft,
    id::{HostId, OperationId, VmId},
    limit, operation,
    principal::Principal,
    reconcile::{Effect, reconcile},
    rejected::{Reason, Rejected},
    variants::variants,
};

/// Whether a host accepts new instances, and whether its instances must leave.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Schedule {
    /// It accepts new instances.
    #[default]
    Open,
    /// It accepts no new instances; existing ones stay.
    Cordoned,
    /// It accepts no new instances; existing ones are migrated away.
    Draining,
}

variants!(Schedule: as_str);

/// Opens a host again, and migrates back the VMs that left when it was drained.
pub(super) fn restore(
    draft: &mut Draft,
    id: HostId,
    operation: OperationId,
    moves: Vec<(VmId, OperationId)>,
) -> Result<(), Rejected> {
    if moves.len() > limit::BATCH_MAX {
        return Err(Rejected::new(Reason::TooLarge, "too many rows in one command"));
    }
    set(draft, id, Schedule::Open, None)?;
    // Apply the effects first: they end the drain and its queued migrations, which frees their slots.
    reconcile(draft);
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    let opened = operation::open_restore(draft, host, operation)?;
    draft.add_effect(Effect::ReturnDrainedVms(id, Box::new(opened), moves));
    Ok(())
}

/// Sets a host's schedule. If that cancels a drain, the VMs that have not begun to migrate stay.
pub(super) fn set(
    draft: &mut Draft,
    id: HostId,
    schedule: Schedule,
    operation: Option<OperationId>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let host = state.hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    crate::hooks::ensure_host_free(draft, host)?;
    let mut host = Host { schedule, ..Host::clone(host) };
    if host.is_emptying() {
        let reason = "an admin changed its schedule";
        host = host.with_machine(|it| it.power.enter(PowerPhase::Awake, state.now_ms, reason));
    }
    draft.reply_object("host", id);
    if schedule == Schedule::Draining {
        let in_progress = host.drain.filter(|drain| {
            draft.state().operations.get(drain).is_some_and(|drain| !drain.status.is_final())
        });
        match (in_progress, operation) {
            // A drain is already in progress.
            (Some(drain), _) => draft.reply_operation(drain),
            (None, Some(operation)) => {
                let opened = operation::open_drain(draft, &host, operation)?;
                host.drain = Some(operation);
                draft.add_effect(Effect::BeginOperation(Box::new(opened)));
                draft.reply_operation(operation);
            }
            (None, None) => {}
        }
    }
    draft.put(host);
    draft.add_effect(Effect::ScheduleChanged(id));
    Ok(())
}

/// Updates a host's operations after its schedule has changed. A drain ends when the host is empty or no longer
/// draining.
pub(crate) fn schedule_changed(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    if state.hosts.get(&id).is_some_and(|host| host.schedule == Schedule::Draining) {
        return operation::finish_drain_if_empty(draft, id);
    }
    operation::cancel_drain(draft, id);
    let state = draft.state();
    let waiting: Vec<_> = state
        .instances_on(id)
        .filter_map(|instance| state.migration_of(instance.vm))
        .filter(|(operation, _)| operation.status == operation::Status::Queued)
        .filter(|(_, migration)| migration.back_to.is_none())
        .filter(|(operation, _)| matches!(operation.author, Principal::Node(_)))
        .map(|(operation, _)| operation.id)
        .collect();
    for operation in waiting {
        let reason = "the host is not drained any more".to_owned();
        operation::end(draft, operation, operation::Status::RolledBack, reason);
    }
}

/// Ends the drains of empty hosts. Called at each tick.
pub(crate) fn finish_drains(draft: &mut Draft) {
    let draining = draft.state().hosts.values().filter(|host| host.drain.is_some());
    for id in draining.map(|host| host.id).collect::<Vec<_>>() {
        operation::finish_drain_if_empty(draft, id);
    }
}
