//! Real processes, and real VMs where the machine can run them.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests fail by panicking")]
#![allow(clippy::print_stdout, reason = "tests print their measurements")]

mod backups;
mod consoles;
mod dashboard;
mod debian;
mod diagnosis;
mod driver;
mod failover;
mod guest_access;
mod hardware;
mod harness;
mod injected_bugs;
mod isolation;
mod labs;
mod logs;
mod migration;
mod migration_cases;
mod migration_faults;
mod migration_layers;
mod networks;
mod orphans;
mod partitions;
mod picture;
mod policies;
mod pools;
mod processes;
mod real;
mod recovery;
mod screens;
mod snapshots;
mod tally;
mod ticking_guest;
mod traces;
mod vm_changes;
mod vm_groups;
mod volumes;
mod watchdog;
