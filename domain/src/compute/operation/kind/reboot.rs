//! The kind `reboot`: shuts the guest down, by force after a grace period, and starts it with the VM's newest spec. A
//! reset restarts the guest within its instance, without a shutdown.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | reboot | the reboot count rises by one | none: the request was already sent | the instance has reached that count, and runs |

use super::{DEFAULTS, KindDefinition, StepName};
use crate::instance::Phase;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "reboot",
    steps: &[StepName::Reboot],
    is_goal_reached: |operation, _, instance| {
        matches!(instance.phase, Phase::Running) && instance.reboots >= operation.reboots
    },
    ..DEFAULTS
};
