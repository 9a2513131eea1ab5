//! VMs that move or are copied to other clusters and to clouds.

pub mod cloud_migration;
pub mod remote;
pub mod standby;
pub mod wait;
