//! The data key's status, without the key itself.

use domain::State;

use super::format_time;
use crate::v1;

/// The data key of the cluster, in this status.
#[must_use]
pub fn data_key(state: &State, status: &str) -> v1::DataKey {
    let status = status.to_owned();
    let Some(key) = state.data_key() else { return v1::DataKey { status, ..Default::default() } };
    let (current, discarded): (Vec<_>, Vec<_>) =
        state.secrets().partition(|(_, secret)| secret.key == key.version);
    v1::DataKey {
        status,
        version: key.version,
        created_at: format_time(key.created_wall_ms),
        secrets: u32::try_from(current.len()).unwrap_or(u32::MAX),
        discarded: discarded.iter().map(|(owner, _)| owner.to_string()).collect(),
    }
}
