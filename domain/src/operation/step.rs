//! The names of all steps of all kinds, as they are recorded with their times.

use serde::{Deserialize, Serialize};

use super::{Kind, Operation, Status, migration};
use crate::{State, instance::Phase, variants::variants};

/// Names a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum StepName {
    /// A host is looked for.
    Place,
    /// Disks and a definition are made.
    Prepare,
    /// The guest is started.
    Start,
    /// The guest is asked to end.
    ShutDown,
    /// The guest's power is cut.
    Kill,
    /// The guest restarts.
    Reboot,
    /// The guest is to stand still.
    Pause,
    /// The guest is to go on.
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
    /// A driver is asked.
    Ask,
    /// People are told.
    Tell,
    /// The disks and cards of the instance are changed.
    Reconfigure,
    /// Each VM does it.
    Each,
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

/// The step that an operation is at, by the phase of its VM's instance.
fn of(operation: &Operation, phase: impl FnOnce() -> Option<Phase>) -> StepName {
    if let Some(migration) = &operation.migration {
        return migration.step.into();
    }
    match operation.kind {
        Kind::Create | Kind::Failover => match phase() {
            None => StepName::Place,
            Some(Phase::Reserved | Phase::Failed) => StepName::Prepare,
            Some(_) => StepName::Start,
        },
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
        | Kind::Attach
        | Kind::Detach
        | Kind::Batch
        | Kind::Move
        | Kind::Restore => operation.kind.definition().steps[0],
    }
}

/// The step that an operation has come to since one was noted. One that waits for a worker is at none yet; a host is looked
/// for before.
pub(super) fn next(
    operation: &Operation,
    phase: impl FnOnce() -> Option<Phase>,
) -> Option<StepName> {
    let step = of(operation, phase);
    let begun = operation.status == Status::Running || step == StepName::Place;
    (begun && operation.steps.last().is_none_or(|(last, _)| *last != step)).then_some(step)
}

/// The same operation with the step noted that it is at.
pub(super) fn noted(state: &State, operation: Operation, wall_ms: u64) -> Operation {
    let instance = || state.instance_of(operation.vm()?);
    match next(&operation, || instance().map(|instance| instance.phase)) {
        Some(step) => operation.at(step, wall_ms),
        None => operation,
    }
}

impl Operation {
    /// The same, at a step; told once.
    pub(crate) fn at(mut self, step: StepName, wall_ms: u64) -> Operation {
        if self.steps.last().is_none_or(|(last, _)| *last != step) {
            self.steps.push((step, wall_ms));
        }
        self
    }
}
