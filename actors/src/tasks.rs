//! The list of periodic tasks.
//!
//! To add one, write `task/log_rotation.rs` with a type `LogRotation` that implements
//! [`PeriodicTask`](crate::PeriodicTask), and add its `mod` line here.

pub use task::TASKS;

#[path = "task"]
mod task {
    mod addresses;
    mod advice;
    mod advice_policies;
    mod alerts;
    mod backup_policies;
    mod backup_stores;
    mod busy_hosts;
    mod canaries;
    mod cloud_migrations;
    mod cloud_usage;
    mod expiry;
    mod geography;
    mod health;
    mod health_checks;
    mod image_replicas;
    mod lease_renewal;
    mod locations;
    mod metering;
    mod monitor;
    mod needs;
    mod offers;
    mod peaks;
    mod power_off;
    mod protocol;
    mod remote_migrations;
    mod replicas;
    mod standby_copies;
    mod standbys;
    mod transfers;
    mod vm_groups;
    mod vm_schedules;
    mod wake;

    use crate::periodic::TaskEntry;

    /// All periodic tasks. `build.rs` generates one entry for each module above, such as
    /// `TaskEntry::of::<alerts::Alerts>()`.
    pub const TASKS: &[TaskEntry] = &include!(concat!(env!("OUT_DIR"), "/tasks.rs"));
}
