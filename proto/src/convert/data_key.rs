//! The data key's status, without the key itself.

use domain::State;

use super::format_time;
use crate::v1;

/// The data key of the cluster, in this status.
#[must_use]
pub fn data_key(state: &State, status: &str) -> v1::DataKey {
    let status = status.to_owned();
    let Some(key) = state.data_key() else { return v1::DataKey { status, ..Default::default() } };
    let issuers = state.issuers.values().filter_map(|row| row.client_secret.as_ref());
    let secrets = state.providers.values().map(|row| &row.credentials).chain(issuers);
    let secrets = secrets.chain(state.backup_stores.values().map(|row| &row.secret));
    let secret_count = secrets.filter(|secret| secret.key == key.version).count();
    v1::DataKey {
        status,
        version: key.version,
        created_at: format_time(key.created_wall_ms),
        secrets: u32::try_from(secret_count).unwrap_or(u32::MAX),
    }
}
