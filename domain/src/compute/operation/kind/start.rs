//! The kind `start`: starts the guest.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | start | a running guest; a paused one is resumed | restore the previous desired state | it runs |

use super::{DEFAULTS, KindDefinition, StepName};
use crate::instance::Phase;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "start",
    is_undoable: true,
    steps: &[StepName::Start],
    is_goal_reached: |_, _, instance| matches!(instance.phase, Phase::Running),
    ..DEFAULTS
};
