//! The private state of a resource. It has digests of values, and never the values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::value::{at, has_unknown};
use crate::{Attribute, Change, Kind, Source, Values, get};

/// Its keys are paths, such as `labels` or `template.user_data`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Private {
    /// Random, so that equal secrets have different digests.
    salt: String,
    /// The values as the cluster has last returned them. While one holds, the state keeps the user's spelling.
    returned: BTreeMap<String, String>,
    /// The secrets as the user has last configured them. One that came with an import is missing.
    secrets: BTreeMap<String, String>,
    /// Whether no apply has followed the import, so that unreadable attributes are not known.
    pub(super) is_imported: bool,
}

impl Private {
    pub(super) fn decode(bytes: &[u8]) -> Private {
        let new = || Private { salt: uuid::Uuid::new_v4().to_string(), ..Private::default() };
        serde_json::from_slice(bytes).unwrap_or_else(|_| new())
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    fn digest(&self, value: &Value) -> String {
        format!("{:.32x}", Sha256::digest(format!("{}{value}", self.salt)))
    }

    /// Records a value that the cluster has returned. Returns whether it has returned the same before.
    pub(super) fn record_returned(&mut self, path: &str, value: &Value) -> bool {
        let digest = self.digest(value);
        self.returned.insert(path.to_owned(), digest.clone()) == Some(digest)
    }

    /// Records the secrets of an object that was read. One that has changed no longer counts as the user's.
    pub(super) fn observe_secrets(&mut self, kind: &Kind, object: &Values) {
        let (complete, hidden) = (kind.complete(object), get(object, "hidden"));
        for (path, _) in
            kind.inputs().filter(|it| it.source == Source::Object).flat_map(Attribute::secrets)
        {
            let (name, value) = (path.join("."), at(&complete, &path));
            let is_hidden =
                hidden.as_array().is_some_and(|all| all.contains(&format!("spec.{name}").into()));
            let was_read = self.returned.contains_key(&name);
            if !is_hidden
                && !self.record_returned(&name, value)
                && was_read
                && self.secrets.contains_key(&name)
            {
                self.secrets.insert(name, self.digest(value));
            }
        }
    }

    /// Records the secrets in an attribute that was written.
    pub(super) fn record_secrets(&mut self, attribute: &Attribute, wanted: &Values, is_new: bool) {
        for (path, _) in attribute.secrets() {
            let (name, value) = (path.join("."), at(wanted, &path));
            if is_new || !value.is_null() || self.secrets.contains_key(&name) {
                self.returned.remove(&name);
                self.secrets.insert(name, self.digest(value));
            }
        }
    }

    /// Whether the secret at `path` came with an import, and the user has never configured it.
    pub(super) fn is_foreign(&self, path: &[&str]) -> bool {
        !self.secrets.contains_key(&path.join("."))
    }

    /// Whether a secret in the attribute must be written.
    pub(super) fn has_new_secret(&self, attribute: &Attribute, wanted: &Values) -> bool {
        attribute.secrets().into_iter().any(|(path, _)| {
            let (name, value) = (path.join("."), at(wanted, &path));
            match (self.secrets.get(&name), self.returned.get(&name)) {
                _ if has_unknown(value) => true,
                (Some(digest), _) => *digest != self.digest(value),
                (None, _) if value.is_null() => false,
                (None, Some(digest)) => *digest != self.digest(value),
                // Never replace an object for a secret that may be equal.
                (None, None) => attribute.input.change != Change::Never,
            }
        })
    }
}
