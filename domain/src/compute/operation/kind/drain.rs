//! The kind `drain`: migrates all guests off a host.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | empty | a child operation migrates each guest that can move | waiting guests stay; migrated ones do not return | no instance is on the host |
//!
//! Uncordoning the host cancels it. A guest that cannot move keeps it from finishing, and is reported.

use super::{Class, DEFAULTS, KindDefinition, StepName};
use crate::setting::Key;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "drain",
    class: Class::Migrations,
    is_parent: true,
    deadline_key: Key::DrainDeadlineMs,
    steps: &[StepName::Empty],
    ..DEFAULTS
};
