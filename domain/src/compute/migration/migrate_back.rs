//! Migrating back. A guest that shows no sign of life on the target returns to the source, by the same operation and
//! the same steps.

use super::{advance_to_step, set_message, update_migration};
use crate::{
    Draft, State,
    id::{HostId, VmId},
    operation::{Migration, OnNoResponse, Operation, Status, Step},
    setting::Key,
};

const UNRESPONSIVE: &str = "the guest shows no sign of life on its new host";
const MIGRATING_BACK: &str = "the guest shows no sign of life on its new host, and is taken back";
const MIGRATED_BACK: &str =
    "the guest showed no sign of life on the host where it had come, and was taken back";
const MIGRATE_BACK_FAILED: &str =
    "the guest showed no sign of life on the host where it had come, and could not be taken back";

/// Handles a guest that shows no sign of life. If the policy says so, it migrates back, at most once. The old instance
/// on the source is removed first, because its disks are older than the target's.
pub(super) fn handle_unresponsive(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some((_, migration)) = state.migration_of(id) else { return };
    let Some(source) = state.secondary_of(id).map(|source| source.host) else { return };
    // A cordoned, draining or lost host cannot take the VM back.
    let is_schedulable = state.hosts.get(&source).is_some_and(|host| host.is_schedulable());
    let is_first_attempt = migration.back_to.is_none();
    if migration.options.on_no_response == OnNoResponse::Return
        && is_first_attempt
        && is_schedulable
    {
        update_migration(draft, id, |migration| migration.back_to = Some(source));
        set_message(draft, id, MIGRATING_BACK);
        advance_to_step(draft, id, Step::Retire);
    } else {
        set_message(draft, id, UNRESPONSIVE);
    }
}

/// Queues the migration back. It waits for a worker like any other, but keeps its age, so it is usually near the front.
pub(super) fn enqueue(draft: &mut Draft, operation: &Operation, home: HostId) {
    let Some(migration) = operation.migration.as_deref() else { return };
    let (to, step, progress, agent_responded) = (Some(home), Step::Reserve, None, false);
    let next = Operation {
        status: Status::Queued,
        ready: true,
        failures: 0,
        migration: Some(Box::new(Migration {
            to,
            step,
            progress,
            agent_responded,
            ..migration.clone()
        })),
        deadline_ms: draft.state().now_ms + draft.state().setting(Key::MigrationDeadlineMs),
        ..operation.clone()
    };
    draft.put(next.at_step(step.into(), draft.wall_ms()));
}

/// Adjusts the final status and message of a migration that was to migrate back. It is rolled back if the VM is back on
/// its source. Otherwise it is stuck and needs an admin.
pub(crate) fn final_outcome(
    state: &State,
    operation: &Operation,
    status: Status,
    message: String,
) -> (Status, String) {
    let back_to = operation.migration.as_ref().and_then(|migration| migration.back_to);
    let Some(home) = back_to else { return (status, message) };
    let instance = operation.vm().and_then(|vm| state.instance_of(vm));
    let is_back = instance.is_some_and(|instance| instance.host == home);
    match (is_back, status) {
        (true, Status::Done) => (Status::RolledBack, join_messages(MIGRATED_BACK, "; ", &message)),
        (true, status) => (status, join_messages(MIGRATED_BACK, "; ", &message)),
        (false, _) => (Status::Stuck, join_messages(MIGRATE_BACK_FAILED, ": ", &message)),
    }
}

fn join_messages(first: &str, separator: &str, second: &str) -> String {
    if second.is_empty() { first.to_owned() } else { format!("{first}{separator}{second}") }
}
