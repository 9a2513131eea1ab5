//! What it means that no node renews a host's lease.
//!
//! | | a machine | a zone |
//! |---|---|---|
//! | is then | lost | unattended |
//! | its guests | may have ended, or run on: that takes [`Evidence`](super::Evidence) | run on: they never ran on the node |
//! | its VMs | unknown; may be started elsewhere | as they were last seen |
//! | new VMs | none | may be placed there, and wait |
//! | who drives it next | its own node | any node |
//!
//! Whoever wants to know something of a host asks it here, and compares no status: so the compiler names every question
//! that a new status has to answer.

use serde::{Deserialize, Serialize};

use super::{Host, Kind, Schedule};
use crate::variants::variants;

/// Whether a node drives the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Status {
    /// A node holds its lease.
    Ready,
    /// A machine whose lease lapsed: its instances are unknown, not dead.
    Lost,
    /// A zone whose lease lapsed: its instances run on, and nobody looks after them.
    Unattended,
}

variants!(Status: as_str, ALL);

impl Kind {
    /// What a host of this kind is when its lease has lapsed.
    pub(super) const fn silent(&self) -> Status {
        match self {
            Kind::Machine(_) => Status::Lost,
            Kind::Rented(_) => Status::Unattended,
        }
    }
}

impl Host {
    /// Whether a node drives it, so that something can be done there now.
    #[must_use]
    pub const fn is_reachable(&self) -> bool {
        match self.status {
            Status::Ready => true,
            Status::Lost | Status::Unattended => false,
        }
    }

    /// Whether what was last seen of its guests still holds.
    #[must_use]
    pub const fn knows_its_guests(&self) -> bool {
        match self.status {
            Status::Ready | Status::Unattended => true,
            Status::Lost => false,
        }
    }

    /// Whether VMs may be placed there.
    #[must_use]
    pub fn takes_instances(&self) -> bool {
        match self.status {
            Status::Ready | Status::Unattended => self.schedule == Schedule::Open,
            Status::Lost => false,
        }
    }
}
