//! The objects that one run of Terraform has read and planned so far. It plans a resource after those that it depends on,
//! but tells the provider of each alone, while the cluster has none of their changes yet.

use std::collections::{BTreeMap, BTreeSet};

use client::Error;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;

use super::snapshots::Snapshots;
use crate::{Invalid, Kind, Role, Shape, Values, get, mentions, text};

/// What the run does with an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Created,
    /// It is new, and takes the place of the object with this id.
    Replaced(String),
    /// It keeps this id, even if it gets its name only in this run.
    Changed(String),
    /// The object with this id is deleted.
    Deleted(String),
}

/// An object's kind, name and project.
type Key = (&'static str, String, String);

#[derive(Default)]
pub(super) struct Run {
    memory: Mutex<Memory>,
    pub(super) snapshots: Snapshots,
}

#[derive(Default)]
struct Memory {
    objects: BTreeMap<Key, Fate>,
    refreshed: BTreeSet<Key>,
    /// The results of data sources, without their keys.
    looked_up: BTreeSet<String>,
    /// The values of resources that others have changed, and new names.
    new_values: BTreeSet<String>,
    /// The objects with data that are destroyed without a successor of their name.
    destroyed: BTreeSet<Key>,
    /// The objects with data that the configuration has.
    configured: BTreeSet<Key>,
    /// The encrypted objects that the apply has deleted.
    encrypted: BTreeSet<Key>,
}

/// Like [`key`], but a snapshot's name has that of its VM.
fn whole_key(kind: &'static Kind, object: &Values) -> Key {
    (&kind.name, kind.short_name(object), text(object, "project").to_owned())
}

pub(super) fn add_texts(texts: &mut BTreeSet<String>, value: &Value) {
    match value {
        Value::String(text) => drop(texts.insert(text.clone())),
        Value::Array(items) => items.iter().for_each(|item| add_texts(texts, item)),
        Value::Object(fields) => fields.values().for_each(|field| add_texts(texts, field)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Adds the values in which `new` differs from `old`. Numeric outputs are left out, since they match by chance.
fn add_new_values(values: &mut BTreeSet<String>, kind: &Kind, old: &Values, new: &Values) {
    let differing = kind.attributes.iter().filter(|row| get(old, &row.name) != get(new, &row.name));
    for attribute in differing.filter(|row| !row.input.secret) {
        let value = get(new, &attribute.name);
        add_texts(values, value);
        if let (Shape::Map(_), Value::Object(entries)) = (&attribute.shape, value) {
            values.extend(entries.keys().cloned());
        }

        // As `jsonencode` writes it.
        if value.is_array()
            || value.is_object()
            || (attribute.role == Role::Input && value.is_number())
        {
            let mut value = value.clone();
            value.sort_all_objects();
            values.insert(value.to_string());
        }
    }
}

fn key(kind: &'static Kind, object: &Values) -> Key {
    let last = kind.key.last().map_or("", |name| text(object, name));
    (&kind.name, last.to_owned(), text(object, "project").to_owned())
}

impl Run {
    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock()
    }

    pub(super) fn record_refresh(&self, kind: &'static Kind, old: &Values, new: &Values) {
        let mut memory = self.memory();
        memory.refreshed.insert(whole_key(kind, new));
        add_new_values(&mut memory.new_values, kind, old, new);
    }

    pub(super) fn has_refreshed(&self, kind: &'static Kind, state: &Values) -> bool {
        self.memory().refreshed.contains(&whole_key(kind, state))
    }

    pub(super) fn record_look_up(&self, kind: &Kind, key: &Values, object: &Values) {
        add_new_values(&mut self.memory().looked_up, kind, key, object);
    }

    /// Whether a data source has returned this value.
    pub(super) fn has_looked_up(&self, value: &str) -> bool {
        self.memory().looked_up.contains(value)
    }

    pub(super) fn record_new_name(&self, name: &str) {
        self.memory().new_values.insert(name.to_owned());
    }

    /// Returns the values that may have reached user data without an edit of them.
    pub(super) fn quotable(&self) -> BTreeSet<String> {
        let memory = self.memory();
        &memory.looked_up | &memory.new_values
    }

    pub(super) fn record_deleted(&self, kind: &'static Kind, object: &Values) {
        if *get(object, "encrypt") == true {
            self.memory().encrypted.insert(whole_key(kind, object));
        }
    }

    /// Whether the apply has deleted an encrypted object of this name.
    pub(super) fn was_encrypted(&self, kind: &'static Kind, object: &Values) -> bool {
        self.memory().encrypted.contains(&whole_key(kind, object))
    }

    /// Records the object that a resource destroys, and the one that it has afterwards. Refuses if one resource destroys
    /// the data of an object that another describes: only its address in the configuration has changed.
    pub(super) fn ensure_not_moved(
        &self,
        kind: &'static Kind,
        destroyed: Option<&Values>,
        configured: Option<&Values>,
    ) -> Result<(), Invalid> {
        let has_data = |object: &&Values| match kind.name.as_str() {
            "image" => !get(object, "from_vm").is_null(),
            name => ["vm", "vm-group", "volume", "snapshot", "store"].contains(&name),
        };
        let key = |object: &Values| whole_key(kind, object);
        let destroyed =
            destroyed.filter(|old| has_data(old) && configured.map(key) != Some(key(old)));

        let mut memory = self.memory();
        memory.destroyed.extend(destroyed.map(key));
        memory.configured.extend(configured.filter(has_data).map(key));

        let is_moved = |object: &&Values| {
            memory.destroyed.contains(&key(object)) && memory.configured.contains(&key(object))
        };
        let Some(object) = destroyed.into_iter().chain(configured).find(is_moved) else {
            return Ok(());
        };
        Err(Invalid(format!(
            "{} would be destroyed, while another resource has its name. If its address or index has changed, add a \
             `moved` block. If you want another object, destroy this one in a run of its own",
            kind.describe(object)
        )))
    }

    pub(super) fn record(&self, kind: &'static Kind, object: &Values, fate: Fate) {
        let objects = &mut self.memory().objects;
        let key = key(kind, object);

        // Another resource may take the name of a deleted one.
        if !matches!(fate, Fate::Deleted(_)) || !objects.contains_key(&key) {
            objects.insert(key, fate);
        }
    }

    /// Returns what the run does with the VM that has this name, or gets it.
    pub(super) fn vm(&self, project: &str, name: &str) -> Option<Fate> {
        self.memory().objects.get(&("vm", name.to_owned(), project.to_owned())).cloned()
    }

    /// Whether the run deletes or replaces the object with this id.
    pub(super) fn destroys(&self, id: &str) -> bool {
        let is_it =
            |fate: &Fate| matches!(fate, Fate::Deleted(old) | Fate::Replaced(old) if old == id);
        !id.is_empty() && self.memory().objects.values().any(is_it)
    }

    /// Whether the refusal of a change to `object` names another object that the run changes first.
    pub(super) fn may_cure(&self, kind: &'static Kind, object: &Values, refusal: &Error) -> bool {
        let mut message = refusal.to_string();
        for (field, problem) in refusal.violations() {
            message += &format!(" {field} {problem}");
        }
        let message = message.to_lowercase();

        let own = key(kind, object);
        self.memory().objects.keys().filter(|other| **other != own).any(|(kind, name, _)| {
            kind.split('-').any(|noun| message.contains(noun)) && mentions(&message, name)
        })
    }
}
