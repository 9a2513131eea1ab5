//! Layers. Only the highest layer of a disk is written. The lower ones never change, so they can be kept, cloned and
//! copied.
//!
//! ```text
//!  snapshot 4 ─► layer 4 begins, and keeps all below it         image ◄─ 0 ◄─ 4 ◄─ 9   written
//!  snapshot 9 ─► layer 9 begins                                          ▲
//!  back to 4  ─► layer 13 begins on what 4 keeps                         └─ 13         written from now on
//! ```

use serde::{Deserialize, Serialize};

use crate::Revision;

/// The number of a layer, derived from the log. Numbers increase across the cluster and never repeat, so a disk's
/// highest layer is the one that is written.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Layer(u64);

impl Layer {
    /// The layer that a disk is created with.
    pub const FIRST: Layer = Layer(0);

    /// Higher than every layer. No snapshot includes a volume that is attached since this one.
    pub const NEVER: Layer = Layer(u64::MAX);

    /// The first layer that the entry with this revision begins.
    #[must_use]
    pub const fn for_revision(revision: Revision) -> Layer {
        // An entry may begin two layers.
        Layer(revision.as_u64() << 1)
    }

    /// The entry that began it.
    #[must_use]
    pub const fn revision(self) -> Revision {
        Revision::from_u64(self.0 >> 1)
    }

    /// The second layer of the same entry.
    #[must_use]
    pub const fn next(self) -> Layer {
        Layer(self.0 | 1)
    }

    /// The number, as used in file names.
    #[must_use]
    pub const fn as_u64(self) -> u64 {
        self.0
    }

    /// The inverse of [`Layer::as_u64`].
    #[must_use]
    pub const fn from_u64(number: u64) -> Layer {
        Layer(number)
    }
}
