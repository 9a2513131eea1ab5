//! The kind `batch`: starts, stops or otherwise changes many VMs at once.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | each | a child operation applies the action to each VM | cancel the children that allow it | the last child has ended |
//!
//! A VM that refuses the action gets an ended child with the reason. The others continue.

use super::{DEFAULTS, KindDefinition, StepName};

pub(super) const DEFINITION: KindDefinition =
    KindDefinition { name: "batch", is_parent: true, steps: &[StepName::Each], ..DEFAULTS };
