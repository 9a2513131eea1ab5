//! Makes a cluster's objects match a description (docs/adr/0067).
//!
//! The options in `novacron/field.proto` declare each [`Kind`] and its attributes. This crate reads them when it runs,
//! so a new kind or field needs no code here. Manifests and the provider for [`terraform`] share it.

mod attribute;
mod calls;
mod cluster;
mod dry_run;
mod kind;
pub mod terraform;

pub use attribute::{Attribute, Change, Input, Role, Shape, Source};
pub use calls::Call;
pub use cluster::{Cluster, Connection, Sent};
pub use kind::Kind;

use serde_json::Value;

/// The attributes of an object, by their names in the .proto files.
pub type Values = serde_json::Map<String, Value>;

/// A description that no cluster would accept.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Invalid(pub String);

/// An accepted change that has failed, or has not ended in time.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Unfinished(pub String);

/// Returns an attribute; null if it is absent.
#[must_use]
pub fn get<'a>(values: &'a Values, name: &str) -> &'a Value {
    values.get(name).unwrap_or(&Value::Null)
}

/// Returns a text attribute; empty if it is absent.
#[must_use]
pub fn text<'a>(values: &'a Values, name: &str) -> &'a str {
    get(values, name).as_str().unwrap_or_default()
}

/// Whether a refusal has this name as a word.
#[must_use]
pub fn mentions(message: &str, name: &str) -> bool {
    !name.is_empty()
        && message
            .split(|it: char| !it.is_alphanumeric() && !"-_".contains(it))
            .any(|it| it == name)
}
