//! VMs and their disks, and the hosts and providers that run them.

pub(crate) mod deleted_vms;
pub(crate) mod hosts;
pub(crate) mod images;
pub(crate) mod migration_policies;
pub(crate) mod operations;
pub(crate) mod orphans;
pub(crate) mod places;
pub(crate) mod pools;
pub(crate) mod projects;
pub(crate) mod providers;
pub(crate) mod rented_hosts;
pub(crate) mod settings;
pub(crate) mod snapshots;
pub(crate) mod vms;
pub(crate) mod volumes;
