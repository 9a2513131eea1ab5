//! Changes of VMs and hosts that no user has to ask for.

pub mod advice;
pub mod maintenance;
pub mod recovery;
pub mod rented_host;
pub mod schedule;
pub mod vm_group;
