//! The data key, which seals (encrypts) secrets. The state holds it only wrapped, that is, encrypted with other keys.
//! So the log or a backup alone reveals no secret: see [`Sealed`].

use std::{collections::BTreeMap, fmt, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Revision, State,
    backup_store::BackupStore,
    event::Change,
    id::ProviderId,
    issuer::Issuer,
    name::Name,
    provider::Provider,
    receiver::Receiver,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
    table::{Resource, Row, identify},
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
    /// The secret from which the keys of disks are derived. It outlives data keys. `None`: it is derived from this data
    /// key, so every backup of the cluster has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_secret: Option<Sealed>,
    /// When it was created, Unix milliseconds.
    #[serde(rename = "made_wall_ms")]
    pub created_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// All secrets, sealed with a new data key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Resealed {
    /// The revision of the state from which they were read.
    pub seen: Revision,
    /// Providers' credentials.
    pub providers: BTreeMap<ProviderId, Sealed>,
    /// Client secrets of issuers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub issuers: BTreeMap<Name, Sealed>,
    /// Passwords and credentials of backup stores.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stores: BTreeMap<Name, Sealed>,
    /// See [`DataKey::disk_secret`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_secret: Option<Sealed>,
    /// URLs and passwords of receivers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub receivers: BTreeMap<Name, Sealed>,
}

impl Resealed {
    /// Adds the secret of `owner`.
    pub fn insert(&mut self, owner: Owner<'_>, secret: Sealed) {
        match owner {
            Owner::Provider(row) => self.providers.insert(row.id, secret),
            Owner::Issuer(row) => self.issuers.insert(row.name.clone(), secret),
            Owner::Store(row) => self.stores.insert(row.name.clone(), secret),
            Owner::Receiver(row) => self.receivers.insert(row.name.clone(), secret),
        };
    }

    /// Whether it has the secret that `owner` has now.
    fn is_current(&self, owner: Owner<'_>) -> bool {
        let (is_included, revision) = match owner {
            Owner::Provider(row) => (self.providers.contains_key(&row.id), row.revision),
            Owner::Issuer(row) => (self.issuers.contains_key(&row.name), row.revision),
            Owner::Store(row) => (self.stores.contains_key(&row.name), row.revision),
            Owner::Receiver(row) => (self.receivers.contains_key(&row.name), row.revision),
        };
        is_included && revision <= self.seen
    }
}

/// A row that has a secret. It is displayed with its kind and name.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "the rows' types are documented")]
pub enum Owner<'a> {
    Provider(&'a Provider),
    Issuer(&'a Issuer),
    Store(&'a BackupStore),
    Receiver(&'a Receiver),
}

impl Owner<'_> {
    /// The text to which its secret is bound.
    #[must_use]
    pub fn binding(self) -> String {
        match self {
            Owner::Provider(row) => row.id.to_string(),
            Owner::Issuer(row) => Issuer::secret_context(&row.name),
            Owner::Store(row) => BackupStore::secret_owner(&row.name),
            Owner::Receiver(row) => Receiver::secret_context(&row.name),
        }
    }
}

impl fmt::Display for Owner<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Owner::Provider(row) => write!(f, "{} {}", Provider::KIND, row.name),
            Owner::Issuer(row) => write!(f, "{} {}", Issuer::KIND, row.name),
            Owner::Store(row) => write!(f, "{} {}", BackupStore::KIND, row.name),
            Owner::Receiver(row) => write!(f, "{} {}", Receiver::KIND, row.name),
        }
    }
}

/// A command for the data key.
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

    /// All secrets. A secret that is sealed with an older key was discarded.
    pub fn secrets(&self) -> impl Iterator<Item = (Owner<'_>, &Sealed)> {
        let providers = self.providers.values().map(|row| (Owner::Provider(row), &row.credentials));
        let issuers = self.issuers.values();
        let issuers =
            issuers.filter_map(|row| Some((Owner::Issuer(row), row.client_secret.as_ref()?)));
        let stores = self.backup_stores.values().map(|row| (Owner::Store(row), &row.secret));
        let receivers = self.receivers.values();
        let receivers =
            receivers.filter_map(|row| Some((Owner::Receiver(row), row.secret.as_ref()?)));
        providers.chain(issuers).chain(stores).chain(receivers)
    }

    /// Returns the state for a backup: its events have neither keys nor secrets. Events keep old versions of rows, so a
    /// replaced recovery key would open the secrets in later backups.
    #[must_use]
    pub fn without_past_secrets(&self) -> State {
        let mut state = self.clone();
        state.events.replace_changes(without_secret);
        state
    }
}

/// Returns a changed row with its key or secret emptied. `None` if it has neither.
fn without_secret(change: &Change) -> Option<Change> {
    let empty = |secret: &Sealed| Sealed { key: secret.key, bytes: Vec::new() };
    if let Change::DataKey(Row::Put(row)) = change {
        let disk_secret = row.disk_secret.as_ref().map(empty);
        let row =
            DataKey { by_authority: Vec::new(), by_recovery: Vec::new(), disk_secret, ..**row };
        Some(Change::DataKey(Row::Put(row.into())))
    } else if let Change::Provider(Row::Put(row)) = change {
        let row = Provider { credentials: empty(&row.credentials), ..Provider::clone(row) };
        Some(Change::Provider(Row::Put(row.into())))
    } else if let Change::Issuer(Row::Put(row)) = change {
        let client_secret = row.client_secret.as_ref().map(empty);
        Some(Change::Issuer(Row::Put(Issuer { client_secret, ..Issuer::clone(row) }.into())))
    } else if let Change::BackupStore(Row::Put(row)) = change {
        let row = BackupStore { secret: empty(&row.secret), ..BackupStore::clone(row) };
        Some(Change::BackupStore(Row::Put(row.into())))
    } else if let Change::Receiver(Row::Put(row)) = change {
        let row = Receiver { secret: row.secret.as_ref().map(empty), ..Receiver::clone(row) };
        Some(Change::Receiver(Row::Put(row.into())))
    } else {
        None
    }
}

impl ResourceCommand for DataKeyCommand {
    fn facts(&self) -> Facts {
        // Not marked with `grows`: a stolen key must be replaceable while a disk is full.
        Facts::ADMIN
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            DataKeyCommand::Create { version, by_authority, by_recovery, resealed } => {
                let (created_wall_ms, revision) = (draft.wall_ms(), Revision::ZERO);
                let disk_secret = resealed.as_ref().and_then(|it| it.disk_secret.clone());
                let new = DataKey {
                    version,
                    by_authority,
                    by_recovery,
                    disk_secret,
                    created_wall_ms,
                    revision,
                };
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
    if new.disk_secret.is_none()
        && let Some(owner) = state.any_encrypted_disks()
    {
        let message = format!(
            "{owner} is encrypted, and could never be read again; run `novacron secret unlock`, or delete it first"
        );
        return Err(Rejected::new(Reason::SecretsLocked, message));
    }
    if let Some(mut resealed) = resealed {
        // Secrets under an older key were discarded earlier.
        let is_missed = |owner, secret: &Sealed| secret.key == old && !resealed.is_current(owner);
        if let Some((missed, _)) = state.secrets().find(|(owner, it)| is_missed(*owner, it)) {
            let message = format!("{missed} has changed in the meantime; try again");
            return Err(Rejected::new(Reason::EtagMismatch, message));
        }
        if state.has(Feature::RemovedSecrets) {
            let has_secret = |row: &Arc<Issuer>| row.client_secret.is_some();
            resealed.issuers.retain(|name, _| state.issuers.get(name).is_some_and(has_secret));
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
