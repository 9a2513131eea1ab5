//! The keys of rows, as events show them.

use newtype_uuid::{TypedUuid, TypedUuidKind};

use crate::name::Name;

/// The key of a row. Names, ids, numbers and pairs of them are keys.
pub trait RowId: Ord + Clone {
    /// The key as text.
    fn text(&self) -> String;
    /// The row's name, if the key contains it.
    fn name(&self) -> Option<&str> {
        None
    }
}

impl RowId for Name {
    fn text(&self) -> String {
        self.to_string()
    }
    fn name(&self) -> Option<&str> {
        Some(self.as_str())
    }
}

impl RowId for String {
    fn text(&self) -> String {
        self.clone()
    }
    fn name(&self) -> Option<&str> {
        Some(self)
    }
}

impl<K: TypedUuidKind> RowId for TypedUuid<K> {
    fn text(&self) -> String {
        self.to_string()
    }
}

impl RowId for u32 {
    fn text(&self) -> String {
        self.to_string()
    }
}

impl RowId for u64 {
    fn text(&self) -> String {
        self.to_string()
    }
}

impl<Owner: RowId, Own: RowId> RowId for (Owner, Own) {
    fn text(&self) -> String {
        format!("{}/{}", self.0.text(), self.1.text())
    }
    fn name(&self) -> Option<&str> {
        self.1.name()
    }
}
