//! An index of the disk files that hosts have to copy or remove. A host finds its own work without reading that of others.

use std::collections::BTreeSet;

use imbl::OrdSet;
use newtype_uuid::GenericUuid;

use super::{Home, Place, Volume, Whose};
use crate::{id::VolumeId, name::Name, table::shift, vm::Vm};

/// A copy to remove: its place, the name of its pool, its owner and its number.
type Removal = (Place, Option<Name>, Whose, u64);

/// The index.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FileWork {
    moves: OrdSet<Whose>,
    removals: OrdSet<Removal>,
}

/// One row's entries in the index.
#[derive(Default)]
pub(crate) struct Entries {
    moves: Option<Whose>,
    removals: BTreeSet<Removal>,
}

fn entries<'a>(of: Whose, is_moving: bool, unused: impl Iterator<Item = &'a Home>) -> Entries {
    let removal = |home: &Home| {
        let pool = home.files(of).pool.map(|(name, _)| name);
        (home.place, pool, of, home.copy)
    };
    Entries { moves: is_moving.then_some(of), removals: unused.map(removal).collect() }
}

impl Volume {
    pub(super) fn file_work(&self) -> Entries {
        let current = self.home().filter(|_| self.deleting);
        let unused = self.copies.left.iter().chain(&current);
        entries(Whose::Volume(self.id), self.copies.moving.is_some(), unused)
    }
}

impl Vm {
    pub(crate) fn file_work(&self) -> Entries {
        entries(Whose::Vm(self.id), self.copies.moving.is_some(), self.copies.left.iter())
    }
}

impl FileWork {
    /// Replaces the entries of a row that has changed.
    pub(crate) fn update(&mut self, old: Option<Entries>, new: Option<Entries>) {
        let (old, new) = (old.unwrap_or_default(), new.unwrap_or_default());
        shift(&mut self.moves, old.moves, new.moves);
        for removal in old.removals.difference(&new.removals) {
            self.removals.remove(removal);
        }
        self.removals.extend(new.removals.difference(&old.removals).cloned());
    }

    /// The volumes and VMs whose files are being moved.
    pub(super) fn moves(&self) -> impl Iterator<Item = Whose> {
        self.moves.iter().copied()
    }

    /// The copies to remove from one host, or from one pool under one of its names: owner and number.
    pub(super) fn removals_in(
        &self,
        place: Place,
        pool: Option<Name>,
    ) -> impl Iterator<Item = (Whose, u64)> {
        let first = Whose::Volume(VolumeId::from_untyped_uuid(uuid::Uuid::nil()));
        let found = self.removals.range((place, pool.clone(), first, 0)..);
        let found = found.take_while(move |(at, name, ..)| (*at, name) == (place, &pool));
        found.map(|(_, _, of, copy)| (*of, *copy))
    }

    /// The volumes and VMs that have a copy to remove anywhere.
    pub(super) fn removals(&self) -> impl Iterator<Item = Whose> {
        self.removals.iter().map(|(_, _, of, _)| *of)
    }
}
