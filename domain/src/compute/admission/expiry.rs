//! Checks the end of a VM.

use crate::{State, limit, rejected::Violation, time::DAY_MS, vm::VmSpec};

/// Checks a new end. One that `old` has already passes, so that it cannot block an unrelated change.
pub(super) fn check(state: &State, spec: &VmSpec, old: Option<&VmSpec>) -> Option<Violation> {
    let until = spec.until_wall_ms?;
    // The client has computed the end by its own clock, which may be ahead.
    let latest = state.last_wall_ms + limit::EXPIRY_MS_MAX + limit::CLOCK_SKEW_MS_MAX;
    let message = if spec.deletion_protection {
        "a VM with deletion protection cannot expire; leave out one of them".to_owned()
    } else if old.is_some_and(|old| old.until_wall_ms == Some(until)) {
        return None;
    } else if until <= state.last_wall_ms {
        "has passed; it must be in the future".to_owned()
    } else if until > latest {
        format!("must be at most {}d", limit::EXPIRY_MS_MAX / DAY_MS)
    } else {
        return None;
    };
    Some(Violation::new("spec.until", message))
}
