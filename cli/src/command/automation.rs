//! Advice, VM groups and schedules.

pub(crate) mod advice;
pub(crate) mod commitment;
pub(crate) mod recovery;
pub(crate) mod vm_group;
