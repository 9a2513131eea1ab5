//! The kind `probe`: checks whether hosts' drivers respond.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | ask | the driver describes its host | nothing to undo | it has responded, or failed three times |
//!
//! Each host gets a child operation. The parent ends with the last child.

use super::{Class, DEFAULTS, KindDefinition, StepName};
use crate::setting::Key;

/// Failures after which a driver counts as unreachable.
pub const RETRIES: u32 = 3;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "probe",
    class: Class::MonitoringAlerts,
    deadline_key: Key::ProbeDeadlineMs,
    steps: &[StepName::Ask],
    ..DEFAULTS
};
