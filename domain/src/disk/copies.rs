//! The copies of a volume's files, or of a VM's own disks. One of them counts, and the row says which.
//!
//! ```text
//!  moved        a host copies the files to where they go, under a number that the log gave out
//!  no VM has them: they are there, whole and on disk ──▶ one entry: that copy counts, the old one is to be removed
//!  called off, or the host is lost                   ──▶ the old copy counts as ever, the new one is to be removed
//!
//!  a VM has them: nothing is left to be copied       ──▶ one entry: the copy may take the place of the old one
//!  the guest writes to the copy                      ──▶ one entry: that copy counts, the old one is to be removed
//! ```
//!
//! Between the last two entries the files themselves say which copy counts, disk by disk, so that a guest need not stand still
//! until the log has heard of it. Nobody can call the move off any more. If the host is lost then, and no VM has the files,
//! another host looks at the copy.
//!
//! No number comes twice, so what an attempt has left behind is never taken for the files.

use serde::{Deserialize, Serialize};

use super::{Copied, Files, Home, Place, Whose};
use crate::id::{HostId, OperationId};

/// That files are being moved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Moving {
    /// The operation.
    pub operation: OperationId,
    /// The host that copies the files.
    pub host: HostId,
    /// Where they go.
    pub to: Home,
    /// Whether the copy may have taken the place of the old one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pivots: bool,
}

/// Which copies there are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Copies {
    /// The number of the one that counts.
    #[serde(skip_serializing_if = "crate::state::is_zero")]
    pub counts: u64,
    /// The one that is to count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moving: Option<Moving>,
    /// Those that are to be removed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<Home>,
}

impl Copies {
    /// Whether there is nothing to tell of them.
    pub(crate) fn is_one(&self) -> bool {
        *self == Copies::default()
    }

    /// Whether hosts have something to do with them.
    pub(crate) fn has_errands(&self) -> bool {
        self.moving.is_some() || !self.left.is_empty()
    }

    /// With a move that begins.
    pub(crate) fn with(&self, moving: Moving) -> Copies {
        Copies { moving: Some(moving), ..self.clone() }
    }

    /// The move to this copy, if that is wanted still.
    pub(crate) fn move_to(&self, copy: u64) -> Option<&Moving> {
        self.moving.as_ref().filter(|moving| moving.to.copy == copy)
    }

    /// Where the copy lies that may have taken the place of the one that counts.
    pub(crate) fn pivots_to(&self) -> Option<&Home> {
        self.moving.as_ref().filter(|moving| moving.pivots).map(|moving| &moving.to)
    }

    /// The same, as a host finds it.
    pub(crate) fn may_count(&self, of: Whose) -> Option<Files> {
        self.pivots_to().map(|home| home.files(of))
    }

    /// After a host has told how far it is with files that a VM has: once nothing remains to be copied, the copy may take
    /// their place.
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

    /// With a move that may have come to its end, although nobody has told.
    pub(crate) fn past_recall(&self) -> Option<Copies> {
        let moving = Moving { pivots: true, ..self.moving.clone()? };
        Some(Copies { moving: Some(moving), ..self.clone() })
    }

    /// Without the move that this operation asked for, if it can still be called off.
    pub(crate) fn undone(&self, operation: OperationId) -> Option<Copies> {
        let moving = self.moving.as_ref()?;
        let can_be = moving.operation == operation && !moving.pivots;
        can_be.then(|| self.without_move())
    }

    /// With the copy that was to count among those that are to be removed.
    pub(crate) fn without_move(&self) -> Copies {
        let coming = self.moving.iter().map(|moving| moving.to.clone());
        let left = self.left.iter().cloned().chain(coming).collect();
        Copies { counts: self.counts, moving: None, left }
    }

    /// After the copy has come about: it counts, and the one from before is to be removed.
    pub(crate) fn arrived(&self, before: Option<Home>) -> Copies {
        let counts = self.moving.as_ref().map_or(self.counts, |moving| moving.to.copy);
        let left = self.left.iter().cloned().chain(before).collect();
        Copies { counts, moving: None, left }
    }

    /// After some are gone. If the one that was to count was lost with its host, the old one counts as ever.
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

    /// Whether they go to a host, from a pool.
    pub(crate) fn come_to_host(&self) -> bool {
        self.moving.as_ref().is_some_and(|moving| matches!(moving.to.place, Place::Host(_)))
    }
}
