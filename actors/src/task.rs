//! The list of periodic tasks, by area.
//!
//! To add one, write `task/monitoring/log_rotation.rs` with a type `LogRotation` that implements
//! [`PeriodicTask`], and add its `mod` line here.

mod compute {
    pub(super) mod addresses;
    pub(super) mod expiry;
    pub(super) mod failover_proof;
    pub(super) mod geography;
    pub(super) mod health;
    pub(super) mod image_replicas;
    pub(super) mod lease_renewal;
    pub(super) mod locations;
    pub(super) mod offers;
    pub(super) mod pools;
    pub(super) mod power_off;
    pub(super) mod protocol;
    pub(super) mod rate_limits;
    pub(super) mod transfers;
    pub(super) mod wake;
}

mod protection {
    pub(super) mod backup_policies;
    pub(super) mod backup_stores;
    pub(super) mod replicas;
    pub(super) mod store_access;
}

mod sites {
    pub(super) mod cloud_migrations;
    pub(super) mod remote_migrations;
    pub(super) mod standby_copies;
    pub(super) mod standbys;
}

mod automation {
    pub(super) mod advice;
    pub(super) mod advice_policies;
    pub(super) mod busy_hosts;
    pub(super) mod cloud_usage;
    pub(super) mod health_checks;
    pub(super) mod line;
    pub(super) mod maintenance;
    pub(super) mod metering;
    pub(super) mod needs;
    pub(super) mod peaks;
    pub(super) mod recovery_checks;
    pub(super) mod rented_host_reports;
    pub(super) mod rented_host_upgrade;
    pub(super) mod rented_hosts;
    pub(super) mod vm_groups;
    pub(super) mod vm_schedules;
}

mod monitoring {
    pub(super) mod alerts;
    pub(super) mod canaries;
    pub(super) mod monitor;
    pub(super) mod readings;
}

pub use compute::failover_proof::missing_watchdog;

use crate::periodic::{PeriodicTask, TaskEntry};

/// The tasks that raise the protocol: each node reports the newest one that it supports, and the leader proposes it.
pub(crate) const UPGRADE_TASKS: [&str; 2] =
    [compute::health::Health::NAME, compute::protocol::Protocol::NAME];

/// All periodic tasks. `build.rs` generates one entry for each module above, such as
/// `TaskEntry::of::<monitoring::alerts::Alerts>()`.
pub const TASKS: &[TaskEntry] = &include!(concat!(env!("OUT_DIR"), "/tasks.rs"));
