//! The status of a host, and the consequences of an expired lease.
//!
//! | | a machine | a provider's zone, stored as a host |
//! |---|---|---|
//! | becomes | `Lost` | `Unattended` |
//! | its guests | may still run, until there is [`Evidence`](super::Evidence) | keep running: they never ran on the node |
//! | its VMs | are unknown; may fail over | keep their last observed state |
//! | new VMs | are not placed there | may be placed there, and wait |
//! | is driven next by | its own node | any node |
//!
//! Other code calls these methods and does not compare statuses, so the compiler finds every decision that a new status
//! affects.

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
    /// A machine whose lease has expired. Its instances are unknown, not dead.
    Lost,
    /// A zone whose lease has expired. Its instances keep running, but no node manages them.
    Unattended,
    /// An empty machine that has given up its lease in order to power off.
    Asleep,
}

variants!(Status: as_str, ALL);

impl Kind {
    /// The status of a host of this kind after its lease has expired.
    pub(super) const fn unreachable_status(&self) -> Status {
        match self {
            Kind::Machine(_) => Status::Lost,
            Kind::Zone(_) => Status::Unattended,
        }
    }
}

impl Host {
    /// Whether a node drives it, so that actions on it are possible now.
    #[must_use]
    pub const fn is_reachable(&self) -> bool {
        match self.status {
            Status::Ready => true,
            Status::Lost | Status::Unattended | Status::Asleep => false,
        }
    }

    /// Whether the last observed state of its guests can be relied on.
    #[must_use]
    pub const fn is_guest_state_known(&self) -> bool {
        match self.status {
            Status::Ready | Status::Unattended | Status::Asleep => true,
            Status::Lost => false,
        }
    }

    /// Whether VMs may be placed there.
    #[must_use]
    pub fn is_schedulable(&self) -> bool {
        match self.status {
            Status::Ready | Status::Unattended => self.schedule == Schedule::Open,
            Status::Lost | Status::Asleep => false,
        }
    }

    /// Whether it was powered off on purpose, and is not back yet.
    #[must_use]
    pub const fn is_asleep(&self) -> bool {
        matches!(self.status, Status::Asleep)
    }
}
