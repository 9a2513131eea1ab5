//! VMs and their disks, and the hosts and providers that run them.

pub(crate) mod any_guest;
pub(crate) mod ceph;
pub(crate) mod debian;
pub(crate) mod driver;
pub(crate) mod encryption;
pub(crate) mod failover;
pub(crate) mod guest_access;
pub(crate) mod hardware;
pub(crate) mod injected_bugs;
pub(crate) mod migration;
pub(crate) mod migration_cases;
pub(crate) mod migration_faults;
pub(crate) mod migration_layers;
pub(crate) mod old_guest;
pub(crate) mod orphans;
pub(crate) mod passthrough;
pub(crate) mod policies;
pub(crate) mod pools;
pub(crate) mod real;
pub(crate) mod screens;
pub(crate) mod snapshots;
pub(crate) mod stores;
pub(crate) mod vanished_hosts;
pub(crate) mod vm_changes;
pub(crate) mod volumes;
pub(crate) mod watchdog;
