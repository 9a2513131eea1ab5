//! Advice, VM groups, schedules, maintenance and rented hosts.

pub(crate) mod advice;
mod maintenance;
mod recoveries;
mod rented_hosts;
pub(crate) mod schedules;
pub(crate) mod vm_groups;
