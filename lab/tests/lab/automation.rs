//! Advice, VM groups, schedules, and the tools that provision a cluster.

mod provision;
pub(crate) mod vm_groups;
