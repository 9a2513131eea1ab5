//! Backups, their stores, and replicas.

pub(crate) mod backup;
pub(crate) mod backup_policy;
pub(crate) mod replica;
pub(crate) mod store;
