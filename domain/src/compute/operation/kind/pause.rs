//! The kind `pause`: suspends the guest in memory.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | pause | no vCPU runs | resume the guest | it is paused |

use super::{DEFAULTS, KindDefinition, StepName};
use crate::instance::Phase;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "pause",
    is_undoable: true,
    steps: &[StepName::Pause],
    is_goal_reached: |_, _, instance| matches!(instance.phase, Phase::Paused),
    ..DEFAULTS
};
