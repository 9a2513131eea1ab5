//! Advice, VM groups and schedules.

pub(crate) mod vm_groups;
