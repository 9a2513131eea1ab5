//! Handlers of the instance commands.

use super::{InstanceCommand, address, placement, report, stray};
use crate::{
    Draft,
    follow::{Consequence, follow},
    limit,
    principal::Principal,
    rejected::{Reason, Rejected},
};

pub(super) fn decide(draft: &mut Draft, command: InstanceCommand) -> Result<(), Rejected> {
    let Principal::Node(node) = *draft.principal() else {
        return Err(Rejected::new(
            Reason::PermissionDenied,
            "only nodes can place VMs and report their state",
        ));
    };
    let rows = match &command {
        InstanceCommand::Place(rows) | InstanceCommand::Reserve(rows) => rows.len(),
        InstanceCommand::Evacuate(rows) | InstanceCommand::Relocate(rows) => rows.len(),
        InstanceCommand::Report(rows) => rows.len(),
        InstanceCommand::Reached(rows) => rows.len(),
        InstanceCommand::Found(rows) => rows.len(),
    };
    if rows > limit::BATCH_MAX {
        let message = format!("{rows} rows; at most {} fit in one command", limit::BATCH_MAX);
        return Err(Rejected::new(Reason::TooLarge, message));
    }
    match command {
        InstanceCommand::Place(rows) => each(draft, rows, placement::place),
        InstanceCommand::Reserve(rows) => each(draft, rows, placement::reserve),
        InstanceCommand::Evacuate(rows) => {
            each(draft, rows, |draft, (vm, operation)| {
                draft.then(Consequence::Evacuate(vm, operation));
            });
        }
        InstanceCommand::Relocate(rows) => {
            each(draft, rows, |draft, (vm, operation)| {
                draft.then(Consequence::Relocate(vm, operation));
            });
        }
        InstanceCommand::Report(rows) => {
            each(draft, rows, |draft, row| report::note(draft, node, row))
        }
        InstanceCommand::Reached(rows) => {
            each(draft, rows, |draft, row| address::note(draft, node, row));
        }
        InstanceCommand::Found(rows) => {
            each(draft, rows, |draft, row| stray::claim(draft, node, row))
        }
    }
    Ok(())
}

/// Applies the items one by one, each with all its effects and rechecks.
fn each<T>(draft: &mut Draft, rows: Vec<T>, mut take: impl FnMut(&mut Draft, T)) {
    for row in rows {
        take(draft, row);
        follow(draft);
    }
}
