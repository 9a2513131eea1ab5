//! Layers. Only the highest layer of a disk is written. The lower ones never change, so they can be kept, cloned and copied.
//!
//! ```text
//!  snapshot 4 ─► layer 4 begins, and keeps all below it         image ◄─ 0 ◄─ 4 ◄─ 9   written
//!  snapshot 9 ─► layer 9 begins                                          ▲
//!  back to 4  ─► layer 13 begins on what 4 keeps                         └─ 13         written from now on
//! ```

use serde::{Deserialize, Serialize};

use crate::Revision;

/// The number of a layer. The log gives it out: it grows in the whole cluster and never repeats, so of all layers of a
/// disk the highest is the one that is written.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Layer(u64);

impl Layer {
    /// What a disk was made with.
    pub const FIRST: Layer = Layer(0);

    /// The layer that begins with an entry.
    #[must_use]
    pub const fn begun(by: Revision) -> Layer {
        // An entry may begin two.
        Layer(by.as_u64() << 1)
    }

    /// The one after it, which begins with the same entry.
    #[must_use]
    pub const fn next(self) -> Layer {
        Layer(self.0 | 1)
    }

    /// The number, as it is in names of files.
    #[must_use]
    pub const fn as_u64(self) -> u64 {
        self.0
    }

    /// Reads what [`Layer::as_u64`] gave.
    #[must_use]
    pub const fn from_u64(number: u64) -> Layer {
        Layer(number)
    }
}
