//! Migrating back. A guest that shows no sign of life on the target returns to the source, by the same operation and
//! the same steps.

use super::{advance, change, tell};
use crate::{
    Draft, State,
    id::{HostId, VmId},
    operation::{Migration, Operation, Status, Step, WhenSilent},
    setting::Key,
};

const SILENT: &str = "the guest shows no sign of life on its new host";
const GOES_BACK: &str = "the guest shows no sign of life on its new host, and is taken back";
const TAKEN_BACK: &str =
    "the guest showed no sign of life on the host where it had come, and was taken back";
const NOT_TAKEN_BACK: &str =
    "the guest showed no sign of life on the host where it had come, and could not be taken back";

/// Handles a guest that shows no sign of life. If the policy says so, it migrates back, at most once. The old instance
/// on the source is removed first, because its disks are older than the target's.
pub(super) fn turn_back(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some((_, migration)) = state.migration_of(id) else { return };
    let Some(source) = state.spare_of(id).map(|source| source.host) else { return };
    // A cordoned, draining or lost host cannot take the VM back.
    let takes = state.hosts.get(&source).is_some_and(|host| host.takes_instances());
    let first = migration.way_back.is_none();
    if migration.terms.when_silent == WhenSilent::Return && first && takes {
        change(draft, id, |migration| migration.way_back = Some(source));
        tell(draft, id, GOES_BACK);
        advance(draft, id, Step::Retire);
    } else {
        tell(draft, id, SILENT);
    }
}

/// Queues the migration back. It waits for a worker like any other, but keeps its age, so it is usually near the front.
pub(super) fn go_back(draft: &mut Draft, operation: &Operation, home: HostId) {
    let Some(migration) = operation.migration.as_deref() else { return };
    let (to, step, progress, agent) = (Some(home), Step::Reserve, None, false);
    let next = Operation {
        status: Status::Queued,
        ready: true,
        failures: 0,
        migration: Some(Box::new(Migration { to, step, progress, agent, ..migration.clone() })),
        deadline_ms: draft.state().now_ms + draft.state().setting(Key::MigrationDeadlineMs),
        ..operation.clone()
    };
    draft.put(next.at(step.into(), draft.wall_ms()));
}

/// Adjusts the final status and message of a migration that was to migrate back. It is rolled back if the VM is back on
/// its source. Otherwise it is stuck and needs an admin.
pub(crate) fn outcome(
    state: &State,
    operation: &Operation,
    status: Status,
    message: String,
) -> (Status, String) {
    let way_back = operation.migration.as_ref().and_then(|migration| migration.way_back);
    let Some(home) = way_back else { return (status, message) };
    let instance = operation.vm().and_then(|vm| state.instance_of(vm));
    let is_back = instance.is_some_and(|instance| instance.host == home);
    match (is_back, status) {
        (true, Status::Done) => (Status::RolledBack, joined(TAKEN_BACK, "; ", &message)),
        (true, status) => (status, joined(TAKEN_BACK, "; ", &message)),
        (false, _) => (Status::Stuck, joined(NOT_TAKEN_BACK, ": ", &message)),
    }
}

fn joined(first: &str, by: &str, second: &str) -> String {
    if second.is_empty() { first.to_owned() } else { format!("{first}{by}{second}") }
}
