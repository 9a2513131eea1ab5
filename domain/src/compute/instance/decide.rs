//! Handlers of the instance commands.

use super::{InstanceCommand, address, placement, report, stray};
use crate::{
    Draft,
    principal::Principal,
    reconcile::{Effect, reconcile},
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
        InstanceCommand::Evacuate(rows) | InstanceCommand::FailOver(rows) => rows.len(),
        InstanceCommand::Report(rows) => rows.len(),
        InstanceCommand::Addresses(rows) => rows.len(),
        InstanceCommand::ClaimStrays(rows) => rows.len(),
    };
    Rejected::check_batch("rows", rows)?;
    match command {
        InstanceCommand::Place(rows) => apply_each(draft, rows, placement::place),
        InstanceCommand::Reserve(rows) => apply_each(draft, rows, placement::reserve),
        InstanceCommand::Evacuate(rows) => {
            apply_each(draft, rows, |draft, (vm, operation)| {
                draft.add_effect(Effect::Evacuate(vm, operation));
            });
        }
        InstanceCommand::FailOver(rows) => {
            apply_each(draft, rows, |draft, (vm, operation)| {
                draft.add_effect(Effect::FailOver(vm, operation));
            });
        }
        InstanceCommand::Report(rows) => {
            apply_each(draft, rows, |draft, row| report::record(draft, node, row))
        }
        InstanceCommand::Addresses(rows) => {
            apply_each(draft, rows, |draft, row| address::record(draft, node, row));
        }
        InstanceCommand::ClaimStrays(rows) => {
            apply_each(draft, rows, |draft, row| stray::claim(draft, node, row))
        }
    }
    Ok(())
}

/// Applies the items one by one, each with all its effects and rechecks.
fn apply_each<T>(draft: &mut Draft, rows: Vec<T>, mut apply: impl FnMut(&mut Draft, T)) {
    for row in rows {
        apply(draft, row);
        reconcile(draft);
    }
}
