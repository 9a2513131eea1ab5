//! Migrations to other clusters and to clouds, and standbys.

pub(crate) mod cloud_migration;
pub(crate) mod remote;
pub(crate) mod standby;
