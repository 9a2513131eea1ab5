//! The changes that one run of Terraform has planned so far. It plans a resource after those that it depends on, but
//! tells the provider of each alone, while the cluster has none of their changes yet.

use std::collections::BTreeMap;

use client::Error;
use parking_lot::{Mutex, MutexGuard};

use crate::{Kind, Values, mentions, text};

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
pub(super) struct Run(Mutex<BTreeMap<Key, Fate>>);

fn key(kind: &'static Kind, object: &Values) -> Key {
    let last = kind.key.last().map_or("", |name| text(object, name));
    (&kind.name, last.to_owned(), text(object, "project").to_owned())
}

impl Run {
    fn objects(&self) -> MutexGuard<'_, BTreeMap<Key, Fate>> {
        self.0.lock()
    }

    pub(super) fn record(&self, kind: &'static Kind, object: &Values, fate: Fate) {
        let mut objects = self.objects();
        let key = key(kind, object);

        // Another resource may take the name of a deleted one.
        if !matches!(fate, Fate::Deleted(_)) || !objects.contains_key(&key) {
            objects.insert(key, fate);
        }
    }

    /// Returns what the run does with the VM that has this name, or gets it.
    pub(super) fn vm(&self, project: &str, name: &str) -> Option<Fate> {
        self.objects().get(&("vm", name.to_owned(), project.to_owned())).cloned()
    }

    /// Whether the run deletes or replaces the object with this id.
    pub(super) fn destroys(&self, id: &str) -> bool {
        let is_it =
            |fate: &Fate| matches!(fate, Fate::Deleted(old) | Fate::Replaced(old) if old == id);
        !id.is_empty() && self.objects().values().any(is_it)
    }

    /// Whether the refusal of a change to `object` names another object that the run changes first.
    pub(super) fn may_cure(&self, kind: &'static Kind, object: &Values, refusal: &Error) -> bool {
        let mut message = refusal.to_string();
        for (field, problem) in refusal.violations() {
            message += &format!(" {field} {problem}");
        }
        let message = message.to_lowercase();

        let own = key(kind, object);
        self.objects().keys().filter(|other| **other != own).any(|(kind, name, _)| {
            kind.split('-').any(|noun| message.contains(noun)) && mentions(&message, name)
        })
    }
}
