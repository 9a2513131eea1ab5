//! The kinds that act on the whole cluster. A row of their own has their progress, and they have no deadline.
//!
//! | kind | steps | row |
//! |---|---|---|
//! | `maintain` | each | `Maintenance` |
//! | `rotate_ca` | trust, issue, wait, retire | `Rotation` |
//! | `shut_down` | shut_down, wait, start | `Shutdown` |

use super::{Class, DEFAULTS, KindDefinition, StepName};

const PARENT: KindDefinition =
    KindDefinition { class: Class::MonitoringAlerts, is_parent: true, ..DEFAULTS };

pub(super) const MAINTAIN: KindDefinition =
    KindDefinition { name: "maintain", steps: &[StepName::Each], ..PARENT };

pub(super) const ROTATE_CA: KindDefinition = KindDefinition {
    name: "rotate_ca",
    steps: &[StepName::Trust, StepName::Issue, StepName::Wait, StepName::Retire],
    ..PARENT
};

pub(super) const SHUT_DOWN: KindDefinition = KindDefinition {
    name: "shut_down",
    steps: &[StepName::ShutDown, StepName::Wait, StepName::Start],
    ..PARENT
};
