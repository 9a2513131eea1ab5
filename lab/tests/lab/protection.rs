//! Backups, their stores, and replicas.

pub(crate) mod backups;
mod files;
pub(crate) mod replicas;
