//! Backups, their stores, and replicas.

pub(crate) mod backup_policies;
pub(crate) mod replicas;
pub(crate) mod stores;
pub(crate) mod vm_backups;
