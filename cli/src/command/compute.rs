//! VMs and their disks, and the hosts and providers that run them.

pub(crate) mod host;
pub(crate) mod image;
pub(crate) mod location;
pub(crate) mod migration_policy;
pub(crate) mod operation;
pub(crate) mod orphan;
pub(crate) mod pool;
pub(crate) mod project;
pub(crate) mod provider;
pub(crate) mod setting;
pub(crate) mod snapshot;
pub(crate) mod territory;
pub(crate) mod vm;
pub(crate) mod volume;
