//! The limits of migrations between clusters, and of standbys.

/// The longest time for which a cluster keeps a passive copy that is no longer updated, seconds.
pub const KEEP_S_MAX: u32 = 365 * 86_400;
/// VMs in the standby of one project.
pub const STANDBY_VMS_MAX: usize = 500;
/// The takeovers of deleted VMs that a project remembers.
pub const TAKEOVERS_PER_PROJECT_MAX: usize = 2 * STANDBY_VMS_MAX;
/// The rehearsals and failovers whose reports a standby keeps.
pub const STANDBY_RUNS_MAX: usize = 8;
/// The shortest recovery point objective, seconds.
pub const RPO_S_MIN: u32 = 10;
/// The longest recovery point or recovery time objective, seconds.
pub const OBJECTIVE_S_MAX: u32 = 30 * 86_400;
/// The shortest site lease of a standby with a witness, seconds.
pub const SITE_LEASE_S_MIN: u32 = 20;
/// The longest site lease, seconds.
pub const SITE_LEASE_S_MAX: u32 = 3_600;
/// The unfinished migrations to and from clouds.
pub const CLOUD_MIGRATIONS_MAX: usize = 32;
/// The longest wait for the cut-over of a cloud migration, milliseconds.
pub const CUT_OVER_WAIT_MS_MAX: u64 = 7 * 86_400_000;
