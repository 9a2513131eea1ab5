//! Whether instances come to a host and stay, and what follows when that changes.

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    Draft,
    follow::{Consequence, follow},
    id::{HostId, OperationId, VmId},
    limit, operation,
    principal::Principal,
    rejected::{Reason, Rejected},
    variants::variants,
};

/// Whether instances may come to the host, and whether those on it are to leave.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Schedule {
    /// Instances come and stay.
    #[default]
    Open,
    /// None comes; those on it stay.
    Cordoned,
    /// None comes; those on it leave.
    Draining,
}

variants!(Schedule: as_str);

/// Lets instances come again, and has those come back that left when the host was drained.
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
    // What ends by that makes room.
    follow(draft);
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    let opened = operation::open_restore(draft, host, operation)?;
    draft.then(Consequence::ComeBack(id, Box::new(opened), moves));
    Ok(())
}

/// A drain that is called off lets those stay that have not begun to leave.
pub(super) fn set(
    draft: &mut Draft,
    id: HostId,
    schedule: Schedule,
    operation: Option<OperationId>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let host = state.hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    let mut host = Host { schedule, ..Host::clone(host) };
    draft.reply_object("host", id);
    if schedule == Schedule::Draining {
        let under_way = host.drain.filter(|drain| {
            draft.state().operations.get(drain).is_some_and(|drain| !drain.status.is_final())
        });
        match (under_way, operation) {
            // It is under way.
            (Some(drain), _) => draft.reply_operation(drain),
            (None, Some(operation)) => {
                let opened = operation::open_drain(draft, &host, operation)?;
                host.drain = Some(operation);
                draft.then(Consequence::Begin(Box::new(opened)));
                draft.reply_operation(operation);
            }
            (None, None) => {}
        }
    }
    draft.put(host);
    draft.then(Consequence::Scheduled(id));
    Ok(())
}

/// What follows for the operations of a host. A drain ends when the host is empty, or is not to be.
pub(crate) fn scheduled(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    if state.hosts.get(&id).is_some_and(|host| host.schedule == Schedule::Draining) {
        return operation::settle_drain(draft, id);
    }
    operation::end_drain(draft, id);
    let state = draft.state();
    let waiting: Vec<_> = state
        .instances_on(id)
        .filter_map(|instance| state.migration_of(instance.vm))
        .filter(|(operation, _)| operation.status == operation::Status::Queued)
        .filter(|(_, migration)| migration.way_back.is_none())
        .filter(|(operation, _)| matches!(operation.author, Principal::Node(_)))
        .map(|(operation, _)| operation.id)
        .collect();
    for operation in waiting {
        let why = "the host is not drained any more".to_owned();
        operation::end(draft, operation, operation::Status::RolledBack, why);
    }
}

/// Ends the drains of hosts that are empty; called as time passes.
pub(crate) fn settle_drains(draft: &mut Draft) {
    let draining = draft.state().hosts.values().filter(|host| host.drain.is_some());
    for id in draining.map(|host| host.id).collect::<Vec<_>>() {
        operation::settle_drain(draft, id);
    }
}
