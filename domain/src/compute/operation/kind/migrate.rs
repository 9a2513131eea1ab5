//! The kind `migrate`: moves a VM to another host. It involves two instances, so its steps and rollback are described
//! separately, in [`super::super::migration`].

use super::{Class, DEFAULTS, KindDefinition, StepName};
use crate::setting::Key;

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "migrate",
    class: Class::Migrations,
    priority: 0,
    deadline_key: Key::MigrationDeadlineMs,
    steps: &[
        StepName::Reserve,
        StepName::Prepare,
        StepName::Copy,
        StepName::Validate,
        StepName::Retire,
    ],
    ..DEFAULTS
};
