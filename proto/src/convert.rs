//! Conversions between API messages and domain types, with a file for each resource. Converting to a message always
//! succeeds. Reading one may fail, and the error names the invalid fields.

pub mod advice;
pub mod alert;
pub mod backup;
pub mod backup_policy;
pub mod cost;
pub mod credential;
pub mod data_key;
pub mod deleted_vm;
pub mod event;
pub mod far;
pub mod host;
pub mod image;
pub mod issuer;
pub mod lock;
pub mod member;
pub mod migration_policy;
pub mod network;
pub mod operation;
pub mod place;
pub mod pool;
pub mod project;
pub mod provider;
pub mod receiver;
pub mod recovery;
pub mod rented_host;
pub mod session;
pub mod setting;
pub mod snapshot;
pub mod standby;
pub mod store;
pub mod token;
pub mod vm;
pub mod vm_group;
pub mod volume;

use std::collections::BTreeMap;

use domain::{
    device::Counts,
    envelope::Outcome,
    event::RowKey,
    label::{LabelKey, Labels},
    name::Name,
    patch::Patch,
    rejected::{Reason, Rejected, Violation},
};
use newtype_uuid::{TypedUuid, TypedUuidKind};

use crate::v1;

impl From<Outcome> for v1::Outcome {
    fn from(outcome: Outcome) -> v1::Outcome {
        v1::Outcome {
            kind: outcome.kind,
            key: outcome.object.clone(),
            object: outcome.object,
            operation: outcome.operation.map(|id| id.to_string()).unwrap_or_default(),
            revision: outcome.revision.as_u64(),
            ..v1::Outcome::default()
        }
    }
}

/// Returns the `key` of a change. Stored outcomes hold only one part of a compound row key, so that part is used.
#[expect(clippy::wildcard_enum_match_arm, reason = "other rows use the same key as events")]
fn change_key(row: &RowKey, object: &str) -> String {
    match row {
        RowKey::Snapshot((_, name)) | RowKey::Lock((_, name)) => name.to_string(),
        RowKey::Alert((rule, _)) => rule.to_string(),
        RowKey::Member((_, _, identity)) => identity.as_str().to_owned(),
        _ => object.to_owned(),
    }
}

/// Parses a name.
///
/// # Errors
/// If it is invalid; reported for `field`.
pub fn name(field: &str, text: &str) -> Result<Name, Rejected> {
    Name::new(text).map_err(|error| invalid(field, error))
}

/// Parses a name. An empty string gives `None`.
///
/// # Errors
/// If it is invalid; reported for `field`.
pub fn optional_name(field: &str, text: &str) -> Result<Option<Name>, Rejected> {
    if text.is_empty() { Ok(None) } else { name(field, text).map(Some) }
}

/// Returns the refusal of a change for these losses, each as its word and its sentence.
pub fn unaccepted_losses<'a>(losses: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    const NAMED_MAX: usize = 5;
    let (words, sentences): (std::collections::BTreeSet<_>, Vec<_>) = losses.unzip();

    let mut named = sentences[..sentences.len().min(NAMED_MAX)].join("; ");
    if sentences.len() > NAMED_MAX {
        named += &format!("; and {} more", sentences.len() - NAMED_MAX);
    }

    format!(
        "the change is refused: {named}. To accept that, add `--accept-loss {}`, or `accept_losses` in Terraform, Ansible \
         and the API",
        Vec::from_iter(words).join(",")
    )
}

/// In place of a project, it stands for the whole cluster.
pub const WHOLE_CLUSTER: &str = "-";

/// Parses the project of an object that may cover all. An empty string and [`WHOLE_CLUSTER`] give `None`.
///
/// # Errors
/// If it is invalid; reported for `field`.
pub fn optional_project(field: &str, text: &str) -> Result<Option<Name>, Rejected> {
    optional_name(field, if text == WHOLE_CLUSTER { "" } else { text })
}

/// Parses the name of a pool. An empty string gives `None`, which means the host's local storage.
///
/// # Errors
/// If it is invalid; reported for the field `pool`.
pub fn pool(text: &str) -> Result<Option<Name>, Rejected> {
    optional_name("pool", text)
}

/// Parses the key of a label.
///
/// # Errors
/// If it is invalid; reported for `field`.
pub fn label_key(field: &str, text: &str) -> Result<LabelKey, Rejected> {
    LabelKey::new(text).map_err(|error| invalid(field, error))
}

/// Checks a text that other users see in tables and messages.
///
/// # Errors
/// If it has a control character, which a terminal would obey; reported for `field`.
pub fn line(field: &str, text: String) -> Result<String, Rejected> {
    if text.contains(char::is_control) {
        return Err(invalid(field, "has a line break or another control character; remove it"));
    }
    Ok(text)
}

/// Parses labels.
///
/// # Errors
/// If a key or a value is invalid; reported for `field`.
pub fn labels(
    field: &str,
    labels: impl IntoIterator<Item = (String, String)>,
) -> Result<Labels, Rejected> {
    let read = |(key, value): (String, String)| {
        Ok((label_key(field, &key)?, line(&format!("{field}.{key}"), value)?))
    };
    labels.into_iter().map(read).collect()
}

/// Parses an id.
///
/// # Errors
/// If it is not a UUID; reported for `field`.
pub fn id<K: TypedUuidKind>(field: &str, text: &str) -> Result<TypedUuid<K>, Rejected> {
    text.parse().map_err(|_| invalid(field, format!("{} is not an id", clip(text))))
}

/// Reads a change of an optional text field: absent keeps its value, and empty removes it.
fn read_patch<T>(
    text: Option<&str>,
    read: impl FnOnce(&str) -> Result<T, Rejected>,
) -> Result<Patch<T>, Rejected> {
    match text {
        None => Ok(Patch::Keep),
        Some("") => Ok(Patch::Clear),
        Some(text) => read(text).map(Patch::Set),
    }
}

/// Builds the rejection for one invalid field.
pub fn invalid(field: &str, message: impl std::fmt::Display) -> Rejected {
    let violation = Violation::new(field, message.to_string());
    let message = format!("{field}: {message}");
    Rejected { violations: vec![violation], ..Rejected::new(Reason::Invalid, message) }
}

/// Formats a wall time as RFC 3339; empty for 0.
#[must_use]
pub fn format_time(wall_ms: u64) -> String {
    let instant = i64::try_from(wall_ms).ok().filter(|ms| *ms > 0);
    let instant = instant.and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    instant.map(|instant| format!("{instant:.3}")).unwrap_or_default()
}

/// Parses a time in RFC 3339 to Unix milliseconds. An empty string gives `None`.
///
/// # Errors
/// If it is not a time since 1970; reported for `field`.
pub fn read_time(field: &str, text: &str) -> Result<Option<u64>, Rejected> {
    if text.is_empty() {
        return Ok(None);
    }
    let instant = text.parse::<jiff::Timestamp>().ok();
    let wall_ms = instant.and_then(|instant| u64::try_from(instant.as_millisecond()).ok());
    let refusal = || invalid(field, "is not a time; use the format 2026-12-19T14:00:00Z");
    wall_ms.map(Some).ok_or_else(refusal)
}

fn text_or_empty(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

fn label_map<M: FromIterator<(String, String)>>(labels: &Labels) -> M {
    labels.iter().map(|(label, value)| (label.to_string(), value.clone())).collect()
}

/// Shortens a caller's input for an error message.
fn clip(text: &str) -> String {
    text.chars().take(64).collect()
}

fn write_counts(counts: &Counts) -> BTreeMap<String, u32> {
    counts.iter().map(|(kind, count)| (kind.to_string(), *count)).collect()
}

fn read_counts(field: &str, counts: &BTreeMap<String, u32>) -> Result<Counts, Rejected> {
    counts.iter().map(|(kind, count)| Ok((name(field, kind)?, *count))).collect()
}
