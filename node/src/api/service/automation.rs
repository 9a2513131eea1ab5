//! Advice, VM groups and schedules.

pub(crate) mod advice;
pub(crate) mod commitments;
mod recoveries;
pub(crate) mod vm_groups;
