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
//!
//! The modules lie in ten areas. Each area may use `engine` and those before it in this order: `values`, `compute`,
//! `identity`, `networking`, `money`, `protection`, `sites`, `automation`, `monitoring`. Paths do not name the area.
//!
//! `released` has the rules of older protocols. Like `engine`, it may use all areas, and all may use it.

mod automation;
mod compute;
mod engine;
mod identity;
mod money;
mod monitoring;
mod networking;
mod protection;
mod released;
mod sites;
mod values;

pub use apply::{Applied, Applier};
pub use automation::*;
pub use compute::*;
pub use draft::Draft;
pub use engine::*;
pub use identity::*;
pub use money::*;
pub use monitoring::*;
pub use networking::*;
pub use protection::*;
pub(crate) use released::Feature;
pub use resource::{Registered, Tables};
pub use revision::{Fence, Revision};
pub use sites::*;
pub use state::State;
pub use values::*;
