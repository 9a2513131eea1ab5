//! The kind `delete`: removes the VM.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | release | guest, disks and definition are removed | none: disks cannot be restored | every instance is removed |
//!
//! It supersedes the VM's current operation. It ends when the VM's row is deleted, not on an instance's report.

use super::{DEFAULTS, KindDefinition, StepName};

pub(super) const DEFINITION: KindDefinition =
    KindDefinition { name: "delete", priority: 80, steps: &[StepName::Release], ..DEFAULTS };
