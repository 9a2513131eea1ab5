//! Describes how a row has changed. `engine/audited.rs` says which values may be shown.

use std::{fmt::Write as _, net::Ipv4Addr};

use newtype_uuid::GenericUuid;
use smol_str::SmolStr;
use uuid::Uuid;

use super::{
    ChangedField, ChangedObject,
    encoded::{Encoded, Items, Value},
};
use crate::{State, audited, codec, event::Change, id::VmId};

/// Longer values are cut.
const VALUE_BYTES_MAX: usize = 500;

/// Describes a row's change. A deletion stands for a row that does not exist. `None` if it existed at neither time.
pub(super) fn describe(state: &State, old: &Change, new: &Change) -> Option<ChangedObject> {
    let (action, row) = match (old.is_delete(), new.is_delete()) {
        (true, true) => return None,
        (true, false) => ("created", new),
        (false, true) => ("deleted", old),
        (false, false) => ("updated", new),
    };
    let mut comparison = Comparison {
        state,
        public_fields: audited::public_fields(row.kind()),
        is_update: !old.is_delete() && !new.is_delete(),
        path: String::with_capacity(128),
        fields: Vec::new(),
    };
    if comparison.is_update || !comparison.public_fields.is_empty() {
        comparison.compare_rows(old, new);
    }

    let id = row.id_text();
    // A row without a name, such as a replica, has the id of its owner.
    let owner = || Some(audited::find_by_id(state, id.parse().ok()?)?.0);
    let name = row.name().filter(|name| !name.is_empty()).or_else(owner).unwrap_or_default();
    Some(ChangedObject {
        action: SmolStr::new_static(action),
        kind: SmolStr::new_static(row.kind()),
        project: row.project().map(|project| project.as_str().into()).unwrap_or_default(),
        name: name.into(),
        id: if id == name { String::new() } else { id },
        fields: comparison.fields,
    })
}

struct Comparison<'a> {
    state: &'a State,
    public_fields: &'static [&'static str],
    /// For a new or deleted row, only the public fields are listed.
    is_update: bool,
    /// The current field, such as `spec.labels.team`.
    path: String,
    fields: Vec<ChangedField>,
}

impl Comparison<'_> {
    fn compare_rows(&mut self, old: &Change, new: &Change) {
        let mut bytes = Vec::with_capacity(if self.is_update { 1_536 } else { 768 });
        if !old.is_delete() {
            codec::append(&mut bytes, old);
        }
        let middle = bytes.len();
        if !new.is_delete() {
            codec::append(&mut bytes, new);
        }

        // The row is inside a `Change` and a `Row`.
        let fields =
            |bytes| Encoded(bytes).variant_data().variant_data().entries().unwrap_or_default();
        self.compare_maps(fields(&bytes[..middle]), fields(&bytes[middle..]), false);
    }

    /// Compares entry by entry. Both maps have their common keys in the same order.
    fn compare_maps(&mut self, mut old: Items<'_>, mut new: Items<'_>, is_public: bool) {
        let missing = Encoded::default();
        while let Some((key, new_value)) = new.next_entry() {
            if !old.clone().step_by(2).any(|old_key| old_key == key) {
                self.compare_entry(key, missing, new_value, is_public);
                continue;
            }
            while let Some((old_key, old_value)) = old.next_entry() {
                if old_key == key {
                    self.compare_entry(key, old_value, new_value, is_public);
                    break;
                }
                self.compare_entry(old_key, old_value, missing, is_public);
            }
        }

        while let Some((key, old_value)) = old.next_entry() {
            self.compare_entry(key, old_value, missing, is_public);
        }
    }

    fn compare_entry(
        &mut self,
        key: Encoded<'_>,
        old: Encoded<'_>,
        new: Encoded<'_>,
        is_public: bool,
    ) {
        if old == new || (!self.is_update && old.is_unset() && new.is_unset()) {
            return;
        }

        let parent = self.path.len();
        if parent > 0 {
            self.path.push('.');
        }
        write_value(self.state, &mut self.path, key);
        if !audited::is_bookkeeping(&self.path) {
            let is_listed = self.public_fields.contains(&self.path.as_str());
            let is_rename = self.is_update && self.path == "name";
            self.compare_values(old, new, is_public || is_listed || is_rename);
        }
        self.path.truncate(parent);
    }

    fn compare_values(&mut self, old: Encoded<'_>, new: Encoded<'_>, is_public: bool) {
        let is_below = |field: &&str| {
            field.strip_prefix(self.path.as_str()).is_some_and(|rest| rest.starts_with('.'))
        };
        // An empty map in place of none can grant something, and has no entry that would show it.
        let has_entries = !old.is_unset() || !new.is_unset();
        if (is_public || self.public_fields.iter().any(is_below))
            && has_entries
            && let Some((old, new)) = old.entries().zip(new.entries())
        {
            self.compare_maps(old, new, is_public);
        } else if is_public || self.is_update {
            let field = ChangedField {
                name: self.path.as_str().into(),
                old: self.show(old, is_public),
                new: self.show(new, is_public),
            };
            self.fields.push(field);
        }
    }

    fn show(&mut self, value: Encoded<'_>, is_public: bool) -> SmolStr {
        if !is_public && !matches!(value.value(), Value::Number(_) | Value::Flag(_)) {
            return SmolStr::default();
        }

        if audited::is_ipv4(&self.path)
            && let Ok(address) = codec::decode::<Ipv4Addr>(value.0)
        {
            return address.to_string().into();
        }

        // The path's buffer has room, which saves an allocation.
        let start = self.path.len();
        write_value(self.state, &mut self.path, value);
        let text = &self.path[start..];
        let shown = if text.len() > VALUE_BYTES_MAX {
            (crate::limit::truncate_to(text, VALUE_BYTES_MAX) + "...").into()
        } else {
            text.into()
        };
        self.path.truncate(start);
        shown
    }
}

/// Appends a value as text. Writing to a `String` never fails.
fn write_value(state: &State, text: &mut String, value: Encoded<'_>) {
    match value.value() {
        Value::Nothing => {}
        Value::Flag(flag) => text.push_str(if flag { "true" } else { "false" }),
        Value::Number(number) => {
            let _ = write!(text, "{number}");
        }
        Value::Text(own) => text.push_str(own),
        Value::Bytes(bytes) => match Uuid::from_slice(bytes) {
            Ok(id) => {
                let _ = match state.vms.get(&VmId::from_untyped_uuid(id)) {
                    Some(vm) => write!(text, "{}", vm.name),
                    None => write!(text, "{id}"),
                };
            }
            Err(_) => text.push_str(&hex::encode(bytes)),
        },
        Value::List(items) => {
            text.push('[');
            for (position, item) in items.enumerate() {
                if position > 0 {
                    text.push(' ');
                }
                write_value(state, text, item);
            }
            text.push(']');
        }
        Value::Map(mut items) => {
            text.push('{');
            let start = text.len();
            while let Some((key, value)) = items.next_entry() {
                if value.is_unset() {
                    continue;
                }
                if text.len() > start {
                    text.push(' ');
                }
                write_value(state, text, key);
                text.push('=');
                write_value(state, text, value);
            }
            text.push('}');
        }
    }
}
