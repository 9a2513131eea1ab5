//! The state, and the path of a command through it. This area knows all others, and all may use it.

pub(crate) mod access;
pub(crate) mod apply;
pub(crate) mod audited;
mod background;
pub mod cluster;
pub mod conditional;
pub mod conflicts;
pub(crate) mod draft;
pub mod envelope;
pub mod event;
pub(crate) mod hooks;
pub mod invariant;
pub mod proposal;
pub(crate) mod reconcile;
pub mod reference;
pub mod request;
pub(crate) mod resource;
pub mod resting;
pub mod state;
mod thread_safe;
