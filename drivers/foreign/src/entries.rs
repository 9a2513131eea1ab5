//! Keys with values, which remember whether a reader has taken them.

use std::{cell::Cell, collections::HashMap};

use crate::{Setting, Unreadable, vm::parse_switch};

struct Entry {
    key: String,
    value: String,
    is_taken: Cell<bool>,
}

/// Keys with values. Letter case does not matter in keys, and the last of several equal ones counts.
#[derive(Default)]
pub(crate) struct Entries {
    /// The key of the setting whose parts these are.
    owner: String,
    all: Vec<Entry>,
    /// The position of the last entry with each key, in lower case.
    last: HashMap<String, usize>,
}

impl Entries {
    /// No entries yet, for the parts of the setting `owner`.
    pub(crate) fn below(owner: &str) -> Entries {
        Entries { owner: format!("{owner} ").trim_start().to_owned(), ..Entries::default() }
    }

    /// Parses the parts of a setting: `first,one=1,two=2`. A part without a name gets `default`.
    pub(crate) fn parts(owner: &str, text: &str, default: &str) -> Entries {
        let mut parts = Entries::below(owner);
        for part in text.split(',').map(str::trim).filter(|it| !it.is_empty()) {
            let (key, value) = part.split_once('=').unwrap_or((default, part));
            parts.push(key, value);
        }
        parts
    }

    pub(crate) fn push(&mut self, key: &str, value: &str) {
        self.last.insert(key.trim().to_ascii_lowercase(), self.all.len());
        self.all.push(Entry {
            key: key.trim().to_owned(),
            value: value.trim().to_owned(),
            is_taken: Cell::new(false),
        });
    }

    /// The keys in lower case, each once.
    pub(crate) fn keys(&self) -> Vec<String> {
        let keys = self.all.iter().map(|it| it.key.to_lowercase());
        keys.collect::<std::collections::BTreeSet<_>>().into_iter().collect()
    }

    fn find(&self, key: &str) -> Option<&Entry> {
        self.all.get(*self.last.get(&key.to_ascii_lowercase())?)
    }

    /// Returns a value without taking it.
    pub(crate) fn peek(&self, key: &str) -> Option<&str> {
        self.find(key).map(|it| it.value.as_str())
    }

    pub(crate) fn take(&self, key: &str) -> Option<&str> {
        let entry = self.find(key)?;
        entry.is_taken.set(true);
        Some(&entry.value)
    }

    /// Takes an entry only if it has one of these values.
    pub(crate) fn take_if(&self, key: &str, values: &str) -> Option<&str> {
        self.peek(key)
            .filter(|value| values.split('|').any(|it| it.eq_ignore_ascii_case(value)))?;
        self.take(key)
    }

    pub(crate) fn number(&self, key: &str) -> Result<Option<u32>, Unreadable> {
        self.take(key)
            .map(|it| it.parse().map_err(|_| self.invalid(key, "a whole number")))
            .transpose()
    }

    pub(crate) fn switch(&self, key: &str) -> Result<Option<bool>, Unreadable> {
        self.take(key)
            .map(|it| parse_switch(it).ok_or_else(|| self.invalid(key, "on or off")))
            .transpose()
    }

    pub(crate) fn invalid(&self, key: &str, expected: &str) -> Unreadable {
        let value = self.peek(key).unwrap_or_default();
        Unreadable::Invalid(format!("has {}{key}: {value}, which is not {expected}", self.owner))
    }

    /// Takes the entries that change nothing for the guest. `is_ignored` gets the key in lower case.
    pub(crate) fn ignore(&self, is_ignored: impl Fn(&str, &str) -> bool) {
        let ignored = self.all.iter().filter(|it| is_ignored(&it.key.to_lowercase(), &it.value));
        ignored.for_each(|it| it.is_taken.set(true));
    }

    /// Lists all that was not taken.
    pub(crate) fn unread(&self, remedies: &[(&str, &str)]) -> Vec<Setting> {
        let is_repeated = |it: &Entry| {
            self.find(&it.key).is_some_and(|last| !std::ptr::eq(last, it) && last.value == it.value)
        };
        let rest = self.all.iter().filter(|it| !it.is_taken.get() && !is_repeated(it));
        let setting = |it: &Entry| {
            let is_replaced = self.find(&it.key).is_some_and(|last| !std::ptr::eq(last, it));
            let setting = match is_replaced {
                true => Setting::lost(&it.key, &it.value, "a later value replaces it"),
                false => Setting::unread(&it.key, &it.value, remedies),
            };
            Setting { key: format!("{}{}", self.owner, it.key), ..setting }
        };
        rest.map(setting).collect()
    }
}
