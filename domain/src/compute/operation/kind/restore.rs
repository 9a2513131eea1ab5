//! The kind `restore`: migrates VMs back to the host from which they were drained.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | return | a child operation migrates each guest to its home host | waiting guests stay; returned ones do not leave again | the last child has ended |
//!
//! A guest that a user has migrated since the drain has no home host, and stays where it is.

use super::{Class, DEFAULTS, KindDefinition, StepName};
use crate::setting::Key;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "restore",
    class: Class::Migrations,
    is_parent: true,
    deadline_key: Key::DrainDeadlineMs,
    steps: &[StepName::Return],
    ..DEFAULTS
};
