//! The volumes that a rollback restores, and those that it leaves as they are.

use super::Snapshot;
use crate::{State, name::Name, volume::Attachment};

/// The effect of a rollback on one volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coverage {
    /// The volume returns to the snapshot.
    Restored,
    /// The volume was attached after the snapshot.
    AttachedLater,
    /// The volume is detached. It is restored if it is attached to the VM first.
    Detached,
    /// Another VM has had the volume since, which ended the snapshot's part of it.
    UsedElsewhere,
    /// The volume was deleted.
    Deleted,
}

impl State {
    /// The volumes that a snapshot had or that its VM has, sorted by name, with what a rollback would do with each.
    #[must_use]
    pub fn coverage(&self, snapshot: &Snapshot) -> Vec<(Name, Coverage)> {
        let has_layer = |it: &Attachment| it.vm == snapshot.vm && it.since < snapshot.layer;
        let had = |id| snapshot.volumes.iter().any(|(volume, _)| *volume == id);
        let current = self.volumes_of(snapshot.vm).filter(|row| !had(row.id));
        let current = current.map(|row| (row.id, row.name.clone()));
        let coverage = |id| {
            let Some(row) = self.volumes.get(&id).filter(|row| !row.deleting) else {
                return Coverage::Deleted;
            };
            match row.attached.or(row.previous).filter(has_layer) {
                Some(attachment) if attachment.leaves.is_none() => Coverage::Restored,
                Some(_) => Coverage::Detached,
                None if had(id) => Coverage::UsedElsewhere,
                None => Coverage::AttachedLater,
            }
        };
        let all = snapshot.volumes.iter().cloned().chain(current);
        let mut all: Vec<_> = all.map(|(id, name)| (name, coverage(id))).collect();
        all.sort_by(|one, other| one.0.cmp(&other.0));
        all
    }
}
