//! Faults on clusters of real processes.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests fail by panicking")]
#![allow(clippy::print_stdout, reason = "figures for the reader of a test's output")]

mod fixture;
mod full_disk;
mod general;
mod growth;
mod power_cut;
mod renting;
mod simulator;
