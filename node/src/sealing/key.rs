//! Creates and rotates the data key. After a restore, which creates a new CA, unlocks it with the recovery key.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{
    State,
    authority::{RotationCommand, Step},
    data_key::{DataKeyCommand, Resealed},
    rejected::Rejected,
};
use proto::convert::{format_time, invalid};

use super::{
    DATA_KEY_LABEL, SECRET_LABEL, Sealer, derive_aead_key, disk_key::DISK_SECRET, locked_error,
    random, seal, unwrap_key, unwrap_with, wrap_key,
};

/// Prefix of recovery keys, which lets secret scanners recognise them.
const PREFIX: &str = "ncr.";

impl Sealer {
    /// Creates a data key and its recovery key, and reseals all secrets with it. `replaces` is the current key's
    /// version, 0 for none. With `discard`, secrets under a locked key are abandoned.
    ///
    /// # Errors
    /// If the current key is locked and `discard` is not set, or a secret is damaged.
    pub fn create_key(
        &self,
        state: &State,
        replaces: u32,
        discard: bool,
    ) -> Result<(DataKeyCommand, String), Rejected> {
        let version = replaces.saturating_add(1);
        let (data_key, recovery): ([u8; 32], [u8; 32]) = (random(), random());
        let resealed = match self.data_key(state) {
            Ok(_) => Some(self.reseal(state, version, &data_key)?),
            Err(_) if discard || state.data_key().is_none() => None,
            Err(reason) => return Err(locked_error(reason)),
        };
        let by_authority = wrap_key(&self.aead_key(DATA_KEY_LABEL), version, &data_key);
        let by_recovery = wrap_key(&derive_aead_key(&recovery, DATA_KEY_LABEL), version, &data_key);
        let create = DataKeyCommand::Create { version, by_authority, by_recovery, resealed };
        Ok((create, format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(recovery))))
    }

    /// All secrets, sealed with the next data key.
    fn reseal(&self, state: &State, version: u32, data_key: &[u8]) -> Result<Resealed, Rejected> {
        let new = derive_aead_key(data_key, SECRET_LABEL);
        let disk_secret = self.disk_secret(state).map_err(locked_error)?;
        let disk_secret = Some(seal(&new, version, &disk_secret, DISK_SECRET));
        let mut resealed = Resealed { seen: state.revision(), disk_secret, ..Resealed::default() };
        // Secrets under an older key were discarded earlier.
        let old = state.data_key().map(|key| key.version);
        for (owner, secret) in state.secrets().filter(|(_, secret)| Some(secret.key) == old) {
            let binding = owner.binding();
            let text = self.open(state, secret, &binding);
            let text = text.map_err(|reason| locked_error(format!("{owner}: {reason}")))?;
            resealed.insert(owner, seal(&new, version, &text, &binding));
        }
        Ok(resealed)
    }

    /// Wraps the data key for this node's authority, after a restore. If it is unlocked already, this only verifies the
    /// recovery key.
    ///
    /// # Errors
    /// If the recovery key is wrong, or there is no data key.
    pub fn unlock(&self, state: &State, recovery_key: &str) -> Result<DataKeyCommand, Rejected> {
        let invalid_key = |message: &str| invalid("recovery_key", message);
        let Some(row) = state.data_key() else {
            return Err(locked_error(
                "the cluster has no secrets, and so no recovery key".to_owned(),
            ));
        };
        let recovery = recovery_key.trim().strip_prefix(PREFIX);
        let recovery = recovery.and_then(|text| URL_SAFE_NO_PAD.decode(text).ok());
        let recovery = recovery
            .filter(|bytes| bytes.len() == 32)
            .ok_or_else(|| invalid_key("is not a recovery key: expected `ncr.…`, 47 characters"))?;
        let data_key =
            unwrap_key(&derive_aead_key(&recovery, DATA_KEY_LABEL), row.version, &row.by_recovery);
        let data_key = data_key.ok_or_else(|| {
            let (version, created) = (row.version, format_time(row.created_wall_ms));
            invalid_key(&format!(
                "does not match; use the one for data key {version}, created at {created}"
            ))
        })?;
        let by_authority = wrap_key(&self.aead_key(DATA_KEY_LABEL), row.version, &data_key);
        Ok(DataKeyCommand::Wrap { version: row.version, by_authority })
    }

    /// Wraps the data key for the new authority of a rotation. `None` if that is done, or the key is missing or locked.
    pub(crate) fn rewrap(&self, state: &State) -> Option<RotationCommand> {
        // A node that is a step behind must not undo it.
        if matches!(self.0.keys().next, Some((_, Step::Trust))) {
            return None;
        }
        let (row, data_key) = self.unwrap_data_key(state).ok()?;
        let by_authority = wrap_key(&self.aead_key(DATA_KEY_LABEL), row.version, &data_key);
        let is_due = unwrap_with(self.0.keys().issuing(), row).is_none();
        is_due.then_some(RotationCommand::Rewrap { version: row.version, by_authority })
    }

    /// Returns the data key's status: `missing`, `locked` or `ready`.
    #[must_use]
    pub fn status(&self, state: &State) -> &'static str {
        match self.data_key(state) {
            _ if state.data_key().is_none() => "missing",
            Ok(_) => "ready",
            Err(_) => "locked",
        }
    }
}
