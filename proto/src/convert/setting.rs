//! Settings of the cluster.

use domain::{State, setting::Definition};

use crate::v1;

/// A setting as the API shows it.
#[must_use]
pub fn setting(state: &State, definition: &Definition) -> v1::Setting {
    v1::Setting {
        name: definition.name.to_owned(),
        value: state.setting(definition.key),
        default_value: state.default_setting(definition.key),
        min: definition.min,
        max: definition.max,
        meaning: definition.meaning.to_owned(),
    }
}
