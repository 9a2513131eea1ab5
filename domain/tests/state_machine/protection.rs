//! Backups, their stores, and replicas.

pub(crate) mod backups;
mod data_places;
pub(crate) mod replicas;
