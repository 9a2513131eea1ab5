//! The state machine of a NovaCron cluster: its resources, commands and their effects.
//!
//! It is pure: no I/O, clock, randomness, floating point or hash maps. Every node runs it on the same log and must get
//! a bit-identical state. Times and ids arrive with the command.
//!
//! A command's path: [`envelope::Envelope`] → [`Applier`] → check for a repeated request → authorization → the
//! resource's handler on a [`Draft`] → the next [`State`], an [`event::Event`] and a response.
//!
//! Terms that are used throughout (docs/start/glossary.md has the others):
//!
//! - An *entry* is a Raft log entry, and a *row* is a stored object, such as a VM.
//! - *Lease time* is the cluster's clock: see [`State::now_ms`]. Fields with `wall_ms` in their name hold Unix time
//!   instead.
//! - A *tick* is the leader's periodic command that lets leases and deadlines expire.
//! - A provider's zone is stored as a [`host::Host`], like the cluster's own machines.

// These resources make up the cluster, and say who may use it.
pub mod cloud_migration;
pub mod cluster;
pub mod credential;
pub mod data_key;
pub mod issuer;
pub mod member;
pub mod node;
pub mod project;
pub mod session;
pub mod setting;
pub mod token;

// These resources run VMs and store their disks.
pub mod disk;
pub mod host;
pub mod image;
pub mod instance;
mod migration;
pub mod migration_policy;
pub mod pool;
pub mod provider;
pub mod region;
pub mod rental;
pub mod schedule;
pub mod snapshot;
pub mod vm;
pub mod vm_group;
pub mod volume;

// These resources connect VMs.
pub mod network;

// These resources keep copies of disks, and bring them back.
pub mod backup;
pub mod backup_policy;
pub mod backup_store;
pub mod deleted_vm;
pub mod remote;
pub mod replica;
pub mod restore;
pub mod standby;

// These resources say what VMs cost, and where they may run.
pub mod advice;
pub mod cost;
pub mod location;
pub mod territory;

// These resources track work, watch the cluster and coordinate clients.
pub mod alert;
pub mod canary;
pub mod lock;
pub mod operation;

// A command passes through these modules.
mod access;
mod admission;
mod apply;
mod draft;
pub mod envelope;
pub mod event;
mod reconcile;
pub mod rejected;
pub mod request;

// These modules hold the state, encode it and check it.
pub mod codec;
#[doc(hidden)]
pub mod fingerprint;
pub mod invariant;
mod protocol;
mod resource;
pub mod state;
pub mod table;

// All other modules use these values.
pub mod id;
pub mod label;
pub mod limit;
pub mod name;
pub mod patch;
pub mod principal;
mod revision;
pub mod scope;
pub mod sealed;
pub mod trace;
mod variants;

pub use apply::{Applied, Applier};
pub use draft::Draft;
pub use protocol::Feature;
pub use resource::Tables;
pub use revision::{Fence, Revision};
pub use state::State;
