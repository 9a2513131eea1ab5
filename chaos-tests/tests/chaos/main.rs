//! Faults on clusters of real processes.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests fail by panicking")]
#![allow(clippy::print_stdout, reason = "tests print their measurements")]

mod busy_hosts;
mod costs;
mod everything;
mod fixture;
mod full_disk;
mod general;
mod growth;
mod power_cut;
mod renting;
mod simulator;
mod vm_groups;
