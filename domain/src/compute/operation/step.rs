//! The steps of all kinds of operation. An operation records when it began each.

use serde::{Deserialize, Serialize};

use super::{Kind, Operation, Status, migration};
use crate::{State, instance::Phase, variants::variants};

/// The name of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum StepName {
    /// A host is chosen.
    Place,
    /// Disks and a definition are created.
    Prepare,
    /// The guest is started.
    Start,
    /// The guest is asked to shut down.
    ShutDown,
    /// The guest's power is cut.
    Kill,
    /// The guest restarts.
    Reboot,
    /// The guest is paused.
    Pause,
    /// The guest is resumed.
    Resume,
    /// The instances are removed.
    Release,
    /// See [`migration::Step::Reserve`].
    Reserve,
    /// See [`migration::Step::Copy`].
    Copy,
    /// See [`migration::Step::Validate`].
    Validate,
    /// See [`migration::Step::Retire`].
    Retire,
    /// Guests leave a host.
    Empty,
    /// Guests come back to a host.
    Return,
    /// A driver is probed.
    Ask,
    /// Notifications are sent.
    Tell,
    /// The instance's disks and NICs are changed.
    Reconfigure,
    /// The action is applied to each VM of a batch.
    Each,
    /// The nodes get a new CA.
    Trust,
    /// The nodes get certificates from the new CA.
    Issue,
    /// The operation waits for clients, or for machines.
    Wait,
}

variants!(StepName: as_str);

impl From<migration::Step> for StepName {
    fn from(step: migration::Step) -> StepName {
        match step {
            migration::Step::Reserve => StepName::Reserve,
            migration::Step::Prepare => StepName::Prepare,
            migration::Step::Copy => StepName::Copy,
            migration::Step::Validate => StepName::Validate,
            migration::Step::Retire => StepName::Retire,
        }
    }
}

/// The current step of an operation, derived from the phase of its VM's instance.
fn current_step(operation: &Operation, phase: impl FnOnce() -> Option<Phase>) -> StepName {
    if let Some(migration) = &operation.migration {
        return migration.step.into();
    }
    match operation.kind {
        Kind::Create | Kind::Failover | Kind::RestoreBackup => match phase() {
            None => StepName::Place,
            Some(Phase::Reserved | Phase::Failed) => StepName::Prepare,
            Some(_) if operation.kind == Kind::RestoreBackup => StepName::Copy,
            Some(_) => StepName::Start,
        },
        Kind::RemoteMigrate => operation.steps.last().map_or(StepName::Copy, |(step, _)| *step),
        Kind::Start
        | Kind::Stop
        | Kind::Kill
        | Kind::Reboot
        | Kind::Pause
        | Kind::Resume
        | Kind::Delete
        | Kind::Migrate
        | Kind::Drain
        | Kind::Probe
        | Kind::Notify
        | Kind::Snapshot
        | Kind::Rollback
        | Kind::Rebuild
        | Kind::Attach
        | Kind::Detach
        | Kind::Batch
        | Kind::Move
        | Kind::Backup
        | Kind::StoreJob
        | Kind::Maintain
        | Kind::RotateCa
        | Kind::ShutDown
        | Kind::Restore => operation.kind.definition().steps[0],
    }
}

/// The current step, if it differs from the last recorded one. A queued operation is at no step, except for placement,
/// which needs no worker.
pub(super) fn unrecorded_step(
    operation: &Operation,
    phase: impl FnOnce() -> Option<Phase>,
) -> Option<StepName> {
    let step = current_step(operation, phase);
    let has_begun = operation.status == Status::Running || step == StepName::Place;
    (has_begun && operation.steps.last().is_none_or(|(last, _)| *last != step)).then_some(step)
}

/// Returns the operation with its current step recorded.
pub(super) fn with_current_step(state: &State, operation: Operation, wall_ms: u64) -> Operation {
    let instance = || state.instance_of(operation.vm()?);
    match unrecorded_step(&operation, || instance().map(|instance| instance.phase)) {
        Some(step) => operation.at_step(step, wall_ms),
        None => operation,
    }
}

impl Operation {
    /// Records `step`, unless it is already the last one.
    pub(crate) fn at_step(mut self, step: StepName, wall_ms: u64) -> Operation {
        if self.steps.last().is_none_or(|(last, _)| *last != step) {
            self.steps.push((step, wall_ms));
        }
        self
    }
}
