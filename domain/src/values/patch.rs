//! A change to an optional field.

use serde::{Deserialize, Serialize};

/// A change to an optional field. `Option<Option<T>>` would lose a case when it is encoded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Patch<T> {
    /// Leaves the field unchanged.
    #[default]
    Keep,
    /// Removes its value.
    Clear,
    /// Replaces its value.
    Set(T),
}

impl<T> Patch<T> {
    /// Whether it changes nothing.
    #[must_use]
    pub const fn is_keep(&self) -> bool {
        matches!(self, Patch::Keep)
    }

    /// Returns the field's value after the change.
    #[must_use]
    pub fn apply(self, old: Option<T>) -> Option<T> {
        match self {
            Patch::Keep => old,
            Patch::Clear => None,
            Patch::Set(value) => Some(value),
        }
    }
}
