//! Backups, their stores, and replicas.

pub(crate) mod backups;
mod replicas;
