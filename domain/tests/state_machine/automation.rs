//! Advice, VM groups, schedules and maintenance.

pub(crate) mod advice;
mod maintenance;
pub(crate) mod schedules;
pub(crate) mod vm_groups;
