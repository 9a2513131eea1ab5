//! No reference dangles. Those that refuse a deletion are left out: protocol 6 allowed it, and only a user can repair
//! them.

use crate::{Feature, State, reference::OnDelete};

pub(super) fn check(state: &State) -> Result<(), String> {
    let mut dangling = state.dangling_references().filter(|_| state.has(Feature::References));
    match dangling.find(|(.., on_delete)| matches!(on_delete, OnDelete::Recheck(_))) {
        Some((row, target, _)) => Err(format!("{row:?} refers to the missing {target:?}")),
        None => Ok(()),
    }
}
