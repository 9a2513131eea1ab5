//! Migrations to other clusters and to clouds, and standbys.

pub(crate) mod standby;
