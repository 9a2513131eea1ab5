//! The data key, which seals (encrypts) secrets. The state holds it only wrapped, that is, encrypted with other keys.
//! So the log or a backup alone reveals no secret: see [`Sealed`].

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Revision, State,
    id::ProviderId,
    name::Name,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
    table::{Resource, identify},
};

/// The data key. There is one at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DataKey {
    /// 1 for the first, and one more for each that replaces it.
    pub version: u32,
    /// The key, wrapped with a key derived from that of the cluster's certificate authority. Every node can unwrap it.
    #[serde(with = "serde_bytes")]
    pub by_authority: Vec<u8>,
    /// The key, wrapped with the recovery key, which admins keep outside the cluster. It unseals a backup that is
    /// restored under another certificate authority.
    #[serde(with = "serde_bytes")]
    pub by_recovery: Vec<u8>,
    /// When it was created, Unix milliseconds.
    #[serde(rename = "made_wall_ms")]
    pub created_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// All secrets, sealed with a new data key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Resealed {
    /// The revision of the state from which they were read.
    pub seen: Revision,
    /// Providers' credentials.
    pub providers: BTreeMap<ProviderId, Sealed>,
    /// Client secrets of issuers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub issuers: BTreeMap<Name, Sealed>,
    /// Passwords and credentials of backup stores. Since protocol 6.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stores: BTreeMap<Name, Sealed>,
}

/// A command for the data key. Since protocol 5.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum DataKeyCommand {
    /// Creates the first data key, or replaces the current one.
    Create {
        /// See [`DataKey::version`].
        version: u32,
        /// See [`DataKey::by_authority`].
        #[serde(with = "serde_bytes")]
        by_authority: Vec<u8>,
        /// See [`DataKey::by_recovery`].
        #[serde(with = "serde_bytes")]
        by_recovery: Vec<u8>,
        /// The existing secrets, sealed with the new key. `None` abandons them: they can never be unsealed again.
        resealed: Option<Resealed>,
    },
    /// Wraps the data key for the cluster's current certificate authority.
    Wrap {
        /// See [`DataKey::version`].
        version: u32,
        /// See [`DataKey::by_authority`].
        #[serde(with = "serde_bytes")]
        by_authority: Vec<u8>,
    },
}

impl Resource for DataKey {
    identify! { "data key", |row| key: u32 = row.version, name: "", project: None }

    fn text_bytes(&self) -> usize {
        self.by_authority.len() + self.by_recovery.len()
    }
}

impl State {
    /// The data key, once there is one.
    #[must_use]
    pub fn data_key(&self) -> Option<&Arc<DataKey>> {
        self.data_keys.get_max().map(|(_, key)| key)
    }
}

impl ResourceCommand for DataKeyCommand {
    fn facts(&self) -> Facts {
        let has_stores = match self {
            DataKeyCommand::Create { resealed, .. } => {
                resealed.as_ref().is_some_and(|it| !it.stores.is_empty())
            }
            DataKeyCommand::Wrap { .. } => false,
        };
        // Not marked with `grows`: a stolen key must be replaceable while a disk is full.
        Facts::ADMIN.needs_if(has_stores, Feature::Backups)
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            DataKeyCommand::Create { version, by_authority, by_recovery, resealed } => {
                let (created_wall_ms, revision) = (draft.wall_ms(), Revision::ZERO);
                let new = DataKey { version, by_authority, by_recovery, created_wall_ms, revision };
                create(draft, new, resealed)
            }
            DataKeyCommand::Wrap { version, by_authority } => {
                let key = draft.state().data_keys.get(&version);
                let key = key.ok_or_else(|| wrong_version_error(draft.state()))?;
                let new = DataKey { by_authority, ..DataKey::clone(key) };
                draft.reply_object(DataKey::KIND, version);
                draft.put(new);
                Ok(())
            }
        }
    }
}

fn create(draft: &mut Draft, new: DataKey, resealed: Option<Resealed>) -> Result<(), Rejected> {
    let state = draft.state();
    let old = state.data_key().map_or(0, |key| key.version);
    if new.version.checked_sub(1) != Some(old) {
        return Err(wrong_version_error(state));
    }
    if let Some(resealed) = resealed {
        if let Some(missed) = find_unresealed(state, &resealed, old) {
            let message = format!("{missed} has changed in the meantime; try again");
            return Err(Rejected::new(Reason::EtagMismatch, message));
        }
        draft.add_effect(Effect::Resealed(resealed));
    }
    if old > 0 {
        draft.delete::<DataKey>(old);
    }
    draft.reply_object(DataKey::KIND, new.version);
    draft.put(new);
    Ok(())
}

/// Names a provider, issuer or store whose current secret is not in `resealed`. Secrets sealed with a key older than `old`
/// were abandoned earlier and are ignored.
fn find_unresealed(state: &State, resealed: &Resealed, old: u32) -> Option<String> {
    let is_missed = |secret: &Sealed, is_resealed: bool, revision: Revision| {
        secret.key == old && !(is_resealed && revision <= resealed.seen)
    };
    let provider = state.providers.values().find(|row| {
        is_missed(&row.credentials, resealed.providers.contains_key(&row.id), row.revision)
    });
    let issuer = state.issuers.values().find(|row| {
        let secret = row.client_secret.as_ref();
        let is_resealed = resealed.issuers.contains_key(&row.name);
        secret.is_some_and(|secret| is_missed(secret, is_resealed, row.revision))
    });
    let provider = provider.map(|row| format!("provider {}", row.name));
    let mut stores = state.backup_stores.values();
    let store = stores
        .find(|row| is_missed(&row.secret, resealed.stores.contains_key(&row.name), row.revision));
    provider
        .or_else(|| issuer.map(|row| format!("issuer {}", row.name)))
        .or_else(|| store.map(|row| format!("store {}", row.name)))
}

/// Builds the error for a command that names the wrong key version.
fn wrong_version_error(state: &State) -> Rejected {
    let message = match state.data_key() {
        Some(key) => format!(
            "the cluster has data key {} already; `novacron secret rotate` replaces it",
            key.version
        ),
        None => "the cluster has no data key yet; `novacron secret init` creates it".to_owned(),
    };
    Rejected::new(Reason::EtagMismatch, message)
}
