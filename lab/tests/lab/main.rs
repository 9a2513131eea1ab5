//! Real processes, and real VMs where the machine can run them.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests fail by panicking")]
#![allow(clippy::print_stdout, reason = "figures for the reader of a test's output")]

mod consoles;
mod dashboard;
mod debian;
mod driver;
mod failover;
mod hardware;
mod harness;
mod logs;
mod migration;
mod orphans;
mod partitions;
mod picture;
mod planted;
mod policies;
mod pools;
mod processes;
mod question;
mod real;
mod rescue;
mod screens;
mod snapshots;
mod strike;
mod tally;
mod traces;
mod traveller;
mod trial;
mod volumes;
mod walls;
mod watchdog;
