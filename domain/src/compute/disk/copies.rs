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

use super::{CopyLocation, CopyReport, DiskFiles, DiskOwner, DiskPlace, Layer};
use crate::{
    id::{DiskKeyId, HostId, OperationId},
    name::Name,
};

/// A move of disk files that is in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Moving")]
pub struct DiskMove {
    /// The operation.
    pub operation: OperationId,
    /// The host that copies the files.
    pub host: HostId,
    /// The destination.
    pub to: CopyLocation,
    /// Whether the host may already have pivoted to the new copy.
    #[serde(rename = "pivots", default, skip_serializing_if = "std::ops::Not::not")]
    pub may_pivot: bool,
    /// Whether the copy is encrypted, while the original is not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encrypts: bool,
}

/// The user of disks that the state may be wrong about: after a restore, or the adoption of an orphan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Opener {
    /// They were found open, by any guest.
    Unknown,
    /// A host has proved that only the attached VM has the volume.
    Proved {
        /// The proof ends with this epoch.
        epoch: u16,
    },
}

/// The copies of one row's disk files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Copies {
    /// The number of the current copy.
    #[serde(rename = "counts", skip_serializing_if = "crate::state::is_zero")]
    pub current: u64,
    /// The move in progress, whose copy is to become current.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moving: Option<DiskMove>,
    /// Unused copies that await removal.
    #[serde(rename = "left", skip_serializing_if = "Vec::is_empty")]
    pub unused: Vec<CopyLocation>,
    /// Another system's images, of which the current copy's disks are clones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub imported: Vec<String>,
    /// The images that a VM's further disks are copied from, until these exist.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fill_from: Vec<Name>,
    /// The layer that the latest rollback began, if the VM has a generation id.
    #[serde(skip_serializing_if = "crate::state::is_zero")]
    pub rolled_back: Layer,
    /// The key of an adopted orphan, which may be that of an earlier owner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<DiskKeyId>,
    /// The layers of a volume that no snapshot is known for. They become snapshots of its next VM.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub found_layers: Vec<Layer>,
    /// The user of the disks, if they were found open or a host has proved it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub found_open: Option<Opener>,
}

impl Copies {
    /// Whether only the original copy exists, which is the default.
    pub(crate) fn is_default(&self) -> bool {
        *self == Copies::default()
    }

    /// Whether hosts have files to copy or remove.
    pub(crate) fn has_pending_work(&self) -> bool {
        self.moving.is_some() || !self.unused.is_empty()
    }

    /// Returns the copies with `moving` as the move in progress.
    pub(crate) fn with_move(&self, moving: DiskMove) -> Copies {
        Copies { moving: Some(moving), ..self.clone() }
    }

    /// Returns the move in progress, if its destination has this copy number.
    pub(crate) fn move_to(&self, copy: u64) -> Option<&DiskMove> {
        self.moving.as_ref().filter(|moving| moving.to.copy == copy)
    }

    /// Returns the move's destination, if the host may already have pivoted to it.
    pub(crate) fn pivot_location(&self) -> Option<&CopyLocation> {
        self.moving.as_ref().filter(|moving| moving.may_pivot).map(|moving| &moving.to)
    }

    /// Like `pivot_location`, in the form that drivers use.
    pub(crate) fn pivot_target(&self, owner: DiskOwner) -> Option<DiskFiles> {
        self.pivot_location().map(|location| location.files(owner))
    }

    /// Applies a host's progress report about files that a VM uses. Once nothing remains to be copied, the host may
    /// pivot.
    pub(crate) fn with_progress(&self, report: &CopyReport) -> Copies {
        let is_synced = match report {
            CopyReport::InProgress(progress) => progress.remaining_bytes == 0,
            CopyReport::Complete | CopyReport::Failed(_) => false,
        };
        let may_pivot = |moving: &DiskMove| moving.may_pivot || is_synced;
        let moving = self.moving.as_ref();
        let moving =
            moving.map(|moving| DiskMove { may_pivot: may_pivot(moving), ..moving.clone() });
        Copies { moving, ..self.clone() }
    }

    /// Marks the move as possibly pivoted, without a report from its host. `None` if there is no move.
    pub(crate) fn assume_pivoted(&self) -> Option<Copies> {
        let moving = DiskMove { may_pivot: true, ..self.moving.clone()? };
        Some(Copies { moving: Some(moving), ..self.clone() })
    }

    /// Cancels this operation's move. `None` if it has no move, or the host may have pivoted.
    pub(crate) fn after_cancel(&self, operation: OperationId) -> Option<Copies> {
        let moving = self.moving.as_ref()?;
        let can_cancel = moving.operation == operation && !moving.may_pivot;
        can_cancel.then(|| self.without_move())
    }

    /// Drops the move, and lists its copy for removal.
    pub(crate) fn without_move(&self) -> Copies {
        let destination = self.moving.iter().map(|moving| moving.to.clone());
        let unused = self.unused.iter().cloned().chain(destination).collect();
        Copies { moving: None, unused, ..self.clone() }
    }

    /// Completes the move: its copy becomes current, and `before` is listed for removal.
    pub(crate) fn after_move(&self, before: Option<CopyLocation>) -> Copies {
        let current = self.moving.as_ref().map_or(self.current, |moving| moving.to.copy);
        let unused = self.unused.iter().cloned().chain(before).collect();
        Copies {
            current,
            unused,
            rolled_back: self.rolled_back,
            key: self.key,
            found_layers: self.found_layers.clone(),
            found_open: self.found_open,
            ..Copies::default()
        }
    }

    /// Drops the copies that no longer exist. If the move's destination was lost with its host, the old copy stays
    /// current.
    pub(crate) fn after_removal(&self, is_removed: impl Fn(&CopyLocation) -> bool) -> Copies {
        let unused = self.unused.iter().filter(|location| !is_removed(location)).cloned().collect();
        let moving = self.moving.clone().filter(|moving| !is_removed(&moving.to));
        Copies { moving, unused, ..self.clone() }
    }

    /// The copies after the disks were recreated from their image. Those in pools are still to be removed.
    pub(crate) fn after_rebuild(&self) -> Copies {
        let unused =
            self.unused.iter().filter(|location| matches!(location.place, DiskPlace::Pool(_)));
        Copies { unused: unused.cloned().collect(), key: self.key, ..Copies::default() }
    }

    /// Whether the files are moving from a pool to a host.
    pub(crate) fn is_moving_to_host(&self) -> bool {
        self.moving.as_ref().is_some_and(|moving| matches!(moving.to.place, DiskPlace::Host(_)))
    }
}
