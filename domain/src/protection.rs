//! Copies of disks within a cluster and in its stores, and the way back from them.

pub mod backup;
pub mod backup_policy;
pub mod backup_store;
pub mod replica;
pub mod restore;
