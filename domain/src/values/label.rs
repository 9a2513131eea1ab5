//! Label keys. Users bring them from other tools, so they allow more characters than names do.

mod selectors;

pub(crate) use selectors::Selectors;

use std::collections::BTreeMap;

use smol_str::SmolStr;

use crate::{
    Feature, State, limit,
    name::{Name, checked_text},
    rejected::Violation,
};

/// Labels: keys and their values.
pub type Labels = BTreeMap<LabelKey, String>;

/// `^[A-Za-z0-9._/-]{1,317}$`: this covers every Kubernetes label key, such as `app.kubernetes.io/name`. It excludes
/// the characters that are special in filters and in `KEY=VALUE`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LabelKey(SmolStr);

/// The text is not a valid [`LabelKey`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a valid label key: use 1 to {KEY_BYTES_MAX} of A-Z, a-z, 0-9, '.', '_', '-' and '/'"
)]
pub struct InvalidLabelKey(String);

/// A domain of 253 bytes, a slash and a name of 63.
const KEY_BYTES_MAX: usize = 317;

impl LabelKey {
    /// Checks `text`.
    ///
    /// # Errors
    /// [`InvalidLabelKey`] unless it matches `^[A-Za-z0-9._/-]{1,317}$`.
    pub fn new(text: &str) -> Result<LabelKey, InvalidLabelKey> {
        let is_safe = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-' | b'/');
        if (1..=KEY_BYTES_MAX).contains(&text.len()) && text.bytes().all(is_safe) {
            Ok(LabelKey(SmolStr::new(text)))
        } else {
            // A refused text may be long or hostile: the message carries only its beginning.
            Err(InvalidLabelKey(text.chars().take(64).collect()))
        }
    }

    /// The text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

checked_text!(LabelKey, InvalidLabelKey, "a label key");

impl From<Name> for LabelKey {
    fn from(name: Name) -> LabelKey {
        LabelKey(SmolStr::new(name.as_str()))
    }
}

/// Returns the problems of a set of labels in `field`: too many, or values that are too long.
pub(crate) fn violations(field: &str, labels: &Labels) -> Vec<Violation> {
    let most = limit::LABEL_VALUE_BYTES_MAX;
    let too_long = labels.iter().filter(|(_, value)| value.len() > most).map(|(label, value)| {
        let message = format!("has {} bytes; at most {most} are allowed", value.len());
        Violation::new(format!("{field}.{label}"), message)
    });
    let too_many = Violation::check_range(field, labels.len(), 0..=limit::LABELS_MAX);
    too_many.into_iter().chain(too_long).collect()
}

/// Whether `labels` has each of `wanted`, with the same value.
#[must_use]
pub fn has_all(labels: &Labels, wanted: &Labels) -> bool {
    wanted.iter().all(|(key, value)| labels.get(key) == Some(value))
}

/// Returns the value of a label that switches something off, such as `no-backup`. A value that means "no" counts as
/// absent, since templates write such labels for every VM.
#[must_use]
pub fn flag<'a>(state: &State, labels: &'a Labels, key: &str) -> Option<&'a str> {
    let (_, value) = labels.iter().find(|(it, _)| it.as_str() == key)?;
    let is_no = ["false", "no", "off", "0"].iter().any(|no| value.trim().eq_ignore_ascii_case(no));
    (!is_no || !state.has(Feature::FlagLabels)).then_some(value)
}

/// The label of the VMs that the provider for Terraform manages, with its value.
pub const MANAGED_BY: (&str, &str) = ("managed-by", "terraform");
