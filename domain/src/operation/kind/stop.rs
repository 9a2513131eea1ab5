//! The kind `stop`: shuts the guest down, by force after a grace period.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | shut_down | the guest is off; it is asked every second, and killed after `stop-grace-ms` | restore the previous desired state | it has ended |

use super::{DEFAULTS, Definition, StepName, is_powered_off};

pub(super) const DEFINITION: Definition = Definition {
    name: "stop",
    priority: 70,
    is_undoable: true,
    steps: &[StepName::ShutDown],
    is_reached: |_, _, instance| is_powered_off(instance.phase),
    ..DEFAULTS
};
