//! VMs and their disks, the hosts and providers that run them, and the operations on them.

pub(crate) mod admission;
pub mod deleted_vm;
pub mod device;
pub mod disk;
pub mod host;
pub mod image;
pub mod instance;
pub mod location;
pub(crate) mod migration;
pub mod migration_policy;
pub mod node;
pub mod operation;
pub mod orphan;
pub mod pool;
pub mod project;
pub mod provider;
pub mod region;
pub mod rental;
pub mod setting;
pub mod shutdown;
pub mod snapshot;
pub mod territory;
pub mod vm;
pub mod volume;
