//! The kind `remote_migrate`: migrates a VM to another cluster. See [`crate::remote`]. A migration to or from a cloud
//! has this kind too, and the steps in [`crate::cloud_migration`].
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | copy | the target has all snapshots and the newest checkpoint | the target discards them | the VM's node reports that |
//! | shut_down | the guest is off; another copy follows | the guest starts again | it has ended |
//! | start | the VM is active at the target | none: only a user can activate it here again | its guest is in its desired state there |
//!
//! A live migration has no step shut_down. There is no deadline while a node copies.

use super::{DEFAULTS, KindDefinition, StepName};

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "remote_migrate",
    is_urgent: true,
    steps: &[StepName::Copy, StepName::ShutDown, StepName::Start],
    ..DEFAULTS
};
