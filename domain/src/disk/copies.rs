//! The copies of a volume's files, or of a VM's own disks. The row records which copy is current.
//!
//! ```text
//!  a move begins: a host copies the files to the destination, under a copy number assigned by the log
//!  not used by a VM: the copy is complete and synced ──▶ one entry: it is current, the old copy is to be removed
//!  cancelled, or the host is lost                    ──▶ the old copy stays current, the new one is to be removed
//!
//!  used by a VM: nothing is left to copy             ──▶ one entry: the host may pivot to the new copy
//!  the guest writes to the new copy                  ──▶ one entry: it is current, the old copy is to be removed
//! ```
//!
//! Between the last two entries the files themselves record which copy is current, disk by disk, so the guest need not
//! be paused until the pivot is in the log. The move can no longer be cancelled. If the host is lost at that point, and
//! no VM uses the files, another host inspects the copy.
//!
//! Each move gets a new number, so the leftovers of an attempt are never mistaken for the current files.

use serde::{Deserialize, Serialize};

use super::{Copied, Files, Home, Place, Whose};
use crate::id::{HostId, OperationId};

/// A move of disk files that is in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Moving {
    /// The operation.
    pub operation: OperationId,
    /// The host that copies the files.
    pub host: HostId,
    /// The destination.
    pub to: Home,
    /// Whether the host may already have pivoted to the new copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pivots: bool,
}

/// The copies of one row's disk files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Copies {
    /// The number of the current copy.
    #[serde(skip_serializing_if = "crate::state::is_zero")]
    pub counts: u64,
    /// The move in progress, whose copy is to become current.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moving: Option<Moving>,
    /// Unused copies that are to be removed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<Home>,
}

impl Copies {
    /// Whether only the original copy exists, which is the default.
    pub(crate) fn is_one(&self) -> bool {
        *self == Copies::default()
    }

    /// Whether hosts have files to copy or remove.
    pub(crate) fn has_errands(&self) -> bool {
        self.moving.is_some() || !self.left.is_empty()
    }

    /// Returns the copies with `moving` as the move in progress.
    pub(crate) fn with(&self, moving: Moving) -> Copies {
        Copies { moving: Some(moving), ..self.clone() }
    }

    /// Returns the move in progress, if its destination has this copy number.
    pub(crate) fn move_to(&self, copy: u64) -> Option<&Moving> {
        self.moving.as_ref().filter(|moving| moving.to.copy == copy)
    }

    /// Returns the move's destination, if the host may already have pivoted to it.
    pub(crate) fn pivots_to(&self) -> Option<&Home> {
        self.moving.as_ref().filter(|moving| moving.pivots).map(|moving| &moving.to)
    }

    /// Like `pivots_to`, in the form that drivers use.
    pub(crate) fn may_count(&self, of: Whose) -> Option<Files> {
        self.pivots_to().map(|home| home.files(of))
    }

    /// Applies a host's progress report about files that a VM uses. Once nothing remains to be copied, the host may
    /// pivot.
    pub(crate) fn told(&self, copied: &Copied) -> Copies {
        let is_in_step = match copied {
            Copied::Partly(progress) => progress.remaining_bytes == 0,
            Copied::Whole | Copied::Failed(_) => false,
        };
        let pivots = |moving: &Moving| moving.pivots || is_in_step;
        let moving = self.moving.as_ref();
        let moving = moving.map(|moving| Moving { pivots: pivots(moving), ..moving.clone() });
        Copies { moving, ..self.clone() }
    }

    /// Marks the move as possibly pivoted, without a report from its host. `None` if there is no move.
    pub(crate) fn past_recall(&self) -> Option<Copies> {
        let moving = Moving { pivots: true, ..self.moving.clone()? };
        Some(Copies { moving: Some(moving), ..self.clone() })
    }

    /// Cancels this operation's move. `None` if it has no move, or the host may have pivoted.
    pub(crate) fn undone(&self, operation: OperationId) -> Option<Copies> {
        let moving = self.moving.as_ref()?;
        let can_be = moving.operation == operation && !moving.pivots;
        can_be.then(|| self.without_move())
    }

    /// Drops the move, and lists its copy for removal.
    pub(crate) fn without_move(&self) -> Copies {
        let coming = self.moving.iter().map(|moving| moving.to.clone());
        let left = self.left.iter().cloned().chain(coming).collect();
        Copies { counts: self.counts, moving: None, left }
    }

    /// Completes the move: its copy becomes current, and `before` is listed for removal.
    pub(crate) fn arrived(&self, before: Option<Home>) -> Copies {
        let counts = self.moving.as_ref().map_or(self.counts, |moving| moving.to.copy);
        let left = self.left.iter().cloned().chain(before).collect();
        Copies { counts, moving: None, left }
    }

    /// Drops the copies that no longer exist. If the move's destination was lost with its host, the old copy stays
    /// current.
    pub(crate) fn after_removal(&self, is_gone: impl Fn(&Home) -> bool) -> Copies {
        let left = self.left.iter().filter(|home| !is_gone(home)).cloned().collect();
        let moving = self.moving.clone().filter(|moving| !is_gone(&moving.to));
        Copies { moving, left, ..self.clone() }
    }

    /// The copies after the disks were recreated from their image. Those in pools are still to be removed.
    pub(crate) fn recreated(&self) -> Copies {
        let left = self.left.iter().filter(|home| matches!(home.place, Place::Pool(_)));
        Copies { left: left.cloned().collect(), ..Copies::default() }
    }

    /// Whether the files are moving from a pool to a host.
    pub(crate) fn come_to_host(&self) -> bool {
        self.moving.as_ref().is_some_and(|moving| matches!(moving.to.place, Place::Host(_)))
    }
}
