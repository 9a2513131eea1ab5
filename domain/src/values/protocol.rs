//! Protocol versions.
//!
//! Nodes of two releases apply the same log during an upgrade, so new behaviour waits until its protocol is in force.
//! `released.rs` says how.

/// The newest protocol version that this program understands. Nothing newer than the protocol in force is
/// proposed. A released protocol must not change.
pub const PROTOCOL_VERSION: u32 = 9;

/// The protocol of the previous release, 0.2.0. It is the oldest one at which a cluster serves.
pub const PROTOCOL_PREVIOUS: u32 = 8;

/// The oldest protocol version that was released.
pub const PROTOCOL_OLDEST: u32 = 4;
