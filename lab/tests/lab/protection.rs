//! Backups, their stores, and replicas.

pub(crate) mod backups;
pub(crate) mod replicas;
