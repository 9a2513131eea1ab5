//! The rules that only the replay of an older release's log reaches.
//!
//! A log holds commands, not rows. So a data directory of any release opens only if each of its entries is decided as
//! that release did, with the same rows, stored messages, reason of a refusal and hash. Nothing here is ever changed or
//! deleted.
//!
//! To change a decision:
//!
//! - A new command or field needs no gate: no released log has it, and [`crate::proposal`] holds it back during an
//!   upgrade. Nor does a query that no handler calls, or the text of a refusal that no row stores.
//! - If a released log can have an entry that would now be decided differently, add a [`Feature`] of the next protocol.
//!   A step that is only added stands behind `if state.has(…)`.
//! - Code that the change replaces moves here whole, into the module of the last protocol that has it. Today's rule
//!   keeps one line that leads to it.
//! - A stored message that gets other words gets a row in [`wording()`]'s table.
//!
//! Code for stored data stays beside its rows, because today's state can still have such data: the flat form of a host,
//! images without a size, derived MAC addresses, and the instances that a failover of protocol 4 has left behind.

mod features;
pub(crate) mod protocol4;
pub(crate) mod protocol5;
pub(crate) mod protocol6;
pub(crate) mod protocol7;
pub(crate) mod protocol8;
mod upgrade;
mod wording;

pub(crate) use features::Feature;
pub(crate) use upgrade::{Conversion, convert_rows};
pub(crate) use wording::wording;
