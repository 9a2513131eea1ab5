//! The handlers of the API: one file for each resource, which implements its gRPC service.

mod alerts;
mod backup_policies;
mod changes;
mod clusters;
mod costs;
mod credentials;
mod deleted_vms;
mod events;
mod hosts;
mod images;
mod issuers;
mod locks;
mod members;
mod migration_policies;
mod monitoring;
mod operations;
mod places;
mod pools;
mod projects;
mod providers;
mod searches;
mod secrets;
mod sessions;
mod settings;
mod snapshots;
mod stores;
mod tokens;
mod vm_backups;
mod vms;
mod volumes;

pub(super) use images::ChunkedUploads;
