//! Changes of VMs that no user has to ask for.

pub mod advice;
pub mod maintenance;
pub mod schedule;
pub mod vm_group;
