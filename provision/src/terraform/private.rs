//! The private state of a resource: its identity, and what the state cannot show. It has digests of secrets, and never
//! the secrets.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::{
    value::{at, has_unknown},
    vm,
};
use crate::{Attribute, Change, Kind, Source, Values, get};

/// The version of the schemas and of the private state. 0.1.0 wrote none, which reads as 0.
pub(super) const VERSION: u32 = 2;

/// Identifies a cluster.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct ClusterName {
    pub(super) id: String,
    pub(super) name: String,
}

/// The keys of its maps are paths, such as `labels` or `template.user_data`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Private {
    version: u32,
    /// The cluster that has the object. A state of version 0 learns it at its next refresh.
    pub(super) cluster: Option<ClusterName>,
    /// The id of the VM from which the object was made.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) origin: Option<String>,
    /// The time at which a snapshot was taken, since it has no id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) taken_at: Option<String>,
    /// The ids of the VMs whose guest this one continues.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) predecessors: BTreeSet<String>,
    /// Random, so that equal secrets have different digests.
    salt: String,
    /// The values as the cluster has last returned them. While one holds, the state keeps the user's spelling.
    returned: BTreeMap<String, String>,
    /// The secrets as the user has last configured them. One that came with an import is missing.
    secrets: BTreeMap<String, String>,
    /// The attributes that the last apply has set, although the cluster could choose them. `None` before the first.
    #[serde(skip_serializing_if = "Option::is_none")]
    configured: Option<BTreeSet<String>>,
    /// The changes by others that the state leaves out, each as its value in words.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) drift: BTreeMap<String, String>,
    /// Only from version 1, whose state could have a value that the object never got: the object's; null for a secret.
    #[serde(skip_serializing_if = "Values::is_empty")]
    withheld: Values,
    /// Whether no apply has followed the import, so that unreadable attributes are not known.
    pub(super) is_imported: bool,
    /// Only in a plan: the key of the present object, for the second half of a replacement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) replaced: Option<Values>,
    /// Only in a plan: whether the replacement leaves the old object in the cluster.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_superseded: bool,
    /// The losses of data that the plan of a deletion shows. `None` without a dry run. The refresh records them too, since
    /// under `create_before_destroy` only its private state reaches the apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) shown_losses: Option<BTreeSet<String>>,
}

impl Private {
    pub(super) fn new() -> Private {
        Private { version: VERSION, salt: uuid::Uuid::new_v4().to_string(), ..Private::default() }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Private> {
        let private = serde_json::from_slice(bytes).unwrap_or_else(|_| Private::new());
        ensure_known(private.version.into())?;
        Ok(Private { version: VERSION, ..private })
    }

    /// Gives a state of version 1 the values that its object has kept, such as the project in which it is found.
    pub(super) fn restore_withheld(&mut self, state: &mut Values) {
        for (name, kept) in std::mem::take(&mut self.withheld) {
            if !kept.is_null() {
                state.insert(name, kept);
            }
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    fn digest(&self, value: &Value) -> String {
        short_digest(&format!("{}{value}", self.salt), 16)
    }

    /// Whether the cluster has last returned this value.
    pub(super) fn was_returned(&self, path: &str, value: &Value) -> bool {
        self.returned.get(path) == Some(&self.digest(value))
    }

    pub(super) fn record_returned(&mut self, path: &str, value: &Value) {
        self.returned.insert(path.to_owned(), self.digest(value));
    }

    /// Whether the configuration of the last apply has set an attribute that the cluster could choose.
    pub(super) fn sets(&self, name: &str) -> Option<bool> {
        self.configured.as_ref().map(|names| names.contains(name))
    }

    pub(super) fn record_configuration(&mut self, kind: &Kind, config: &Values) {
        let is_set = |row: &&Attribute| row.input.chosen && !get(config, &row.name).is_null();
        self.configured = Some(kind.inputs().filter(is_set).map(|row| row.name.clone()).collect());
    }

    /// Records the secrets of an object that was read. Returns the paths of those that others have changed, and that an
    /// update can change back. The others are [`Private::drift`].
    pub(super) fn observe_secrets<'a>(
        &mut self,
        kind: &'a Kind,
        object: &Values,
    ) -> Vec<Vec<&'a str>> {
        let complete = kind.complete(object);
        let hidden = get(object, "hidden").as_array().into_iter().flatten();
        let hidden: Vec<_> =
            hidden.filter_map(|path| path.as_str()?.strip_prefix("spec.")).collect();

        let mut changed = Vec::new();
        for attribute in kind.inputs().filter(|row| row.source == Source::Object) {
            for (path, _) in attribute.secrets() {
                let name = path.join(".");
                let value = at(&complete, &path);
                if hidden.contains(&name.as_str()) || self.was_returned(&name, value) {
                    continue;
                }

                let is_as_configured = self.secrets.get(&name) == Some(&self.digest(value));
                let has_drifted = !is_as_configured
                    && self.returned.contains_key(&name)
                    && self.secrets.contains_key(&name);
                if has_drifted
                    && (attribute.input.change == Change::Never || vm::rolls_out(attribute))
                {
                    self.drift
                        .entry(attribute.name.clone())
                        .or_insert(format!("changed in `{name}`"));
                    continue;
                }

                self.record_returned(&name, value);
                if has_drifted {
                    self.secrets.insert(name, self.digest(value));
                    changed.push(path);
                }
            }
        }
        changed
    }

    /// Whether the user has last configured a value for the secret at `path`.
    pub(super) fn has_secret(&self, path: &[&str]) -> bool {
        self.secrets.get(&path.join(".")).is_some_and(|digest| *digest != self.digest(&Value::Null))
    }

    /// Records a secret that was written.
    pub(super) fn record_secret(&mut self, path: &[&str], wanted: &Values) {
        let name = path.join(".");
        self.returned.remove(&name);
        self.secrets.insert(name, self.digest(at(wanted, path)));
    }

    /// Whether the secret at `path` in the attribute must be written.
    pub(super) fn is_new_secret(
        &self,
        attribute: &Attribute,
        path: &[&str],
        wanted: &Values,
    ) -> bool {
        let name = path.join(".");
        let value = at(wanted, path);

        match (self.secrets.get(&name), self.returned.get(&name)) {
            _ if has_unknown(value) => true,
            (Some(digest), _) => *digest != self.digest(value),
            (None, _) if value.is_null() => false,
            (None, Some(digest)) => *digest != self.digest(value),
            // Never replace an object for a secret that may be equal.
            (None, None) => attribute.input.change != Change::Never,
        }
    }
}

/// Refuses a state that a newer release has written. This one would drop what it does not know.
pub(super) fn ensure_known(version: i64) -> Result<()> {
    ensure!(
        version <= i64::from(VERSION),
        "the state has version {version}, and this `novacron` knows only {VERSION}; upgrade it"
    );
    Ok(())
}

/// Returns the first bytes of a text's SHA-256, in hexadecimal.
fn short_digest(text: &str, bytes: usize) -> String {
    hex::encode(&Sha256::digest(text)[..bytes])
}
