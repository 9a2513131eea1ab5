//! The kind `notify`: sends notifications about firing and resolved alerts.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | tell | every receiver has accepted the notification | nothing to undo | the leader reports success; it retries until its retries are used up |
//!
//! It never becomes stuck. If it fails, a later operation sends the alerts as they are by then.

use super::{Class, DEFAULTS, KindDefinition, StepName};
use crate::setting::Key;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "notify",
    class: Class::MonitoringAlerts,
    // Goes before probes, which can wait.
    priority: 80,
    deadline_key: Key::NoticeDeadlineMs,
    steps: &[StepName::Tell],
    ..DEFAULTS
};
