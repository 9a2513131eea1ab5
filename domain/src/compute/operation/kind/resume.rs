//! The kind `resume`: resumes a paused guest.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | resume | its vCPUs run | pause it again | it runs |

use super::{DEFAULTS, KindDefinition, StepName};
use crate::instance::Phase;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "resume",
    is_undoable: true,
    steps: &[StepName::Resume],
    is_goal_reached: |_, _, instance| matches!(instance.phase, Phase::Running),
    ..DEFAULTS
};
