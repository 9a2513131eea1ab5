//! The kinds of secondary indexes. Each is updated with a row's entry before and after a change.

use std::ops::Deref;

use imbl::{OrdMap, OrdSet};

/// Replaces `old` with `new` in a set. Nothing is copied if they are equal.
pub(crate) fn shift<K: Ord + Clone>(index: &mut OrdSet<K>, old: Option<K>, new: Option<K>) {
    if old == new {
        return;
    }
    if let Some(old) = old {
        let was = index.remove(&old);
        debug_assert!(was.is_some(), "a row is missing from an index");
    }
    if let Some(new) = new {
        index.insert(new);
    }
}

/// The ids of rows by their names.
pub(crate) type ByName<K, Id> = OrdMap<K, Id>;

/// Replaces the name `old` with `new`. Nothing is copied if the index has `new` already.
pub(crate) fn replace_name<K: Ord + Clone, Id: Clone + PartialEq>(
    index: &mut ByName<K, Id>,
    old: Option<(K, Id)>,
    new: Option<(K, Id)>,
) {
    if let Some((name, _)) = old.as_ref().filter(|_| old != new) {
        index.remove(name);
    }
    if let Some((name, id)) = new.filter(|(name, id)| index.get(name) != Some(id)) {
        index.insert(name, id);
    }
}

/// A value that [`Sums`] can add up. The default is zero, and both operations saturate.
pub(crate) trait Amount: Copy + Default + PartialEq {
    fn plus(self, other: Self) -> Self;
    fn minus(self, other: Self) -> Self;
}

impl Amount for u64 {
    fn plus(self, other: u64) -> u64 {
        self.saturating_add(other)
    }
    fn minus(self, other: u64) -> u64 {
        self.saturating_sub(other)
    }
}

/// A sum for each key. A sum of zero has no entry, so that equal states compare equal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Sums<K: Ord, V>(OrdMap<K, V>);

impl<K: Ord + Clone, V: Amount> Sums<K, V> {
    /// Returns the key's sum.
    pub(crate) fn of(&self, key: &K) -> V {
        self.0.get(key).copied().unwrap_or_default()
    }

    /// Subtracts `old` and adds `new`.
    pub(crate) fn shift(&mut self, old: Option<(K, V)>, new: Option<(K, V)>) {
        if old != new {
            old.into_iter().for_each(|old| self.apply_delta(old, V::minus));
            new.into_iter().for_each(|new| self.apply_delta(new, V::plus));
        }
    }

    fn apply_delta(&mut self, (key, delta): (K, V), op: fn(V, V) -> V) {
        match op(self.of(&key), delta) {
            sum if sum == V::default() => self.0.remove(&key),
            sum => self.0.insert(key, sum),
        };
    }
}

impl<K: Ord, V> Default for Sums<K, V> {
    fn default() -> Self {
        Sums(OrdMap::new())
    }
}

impl<K: Ord, V> Deref for Sums<K, V> {
    type Target = OrdMap<K, V>;
    fn deref(&self) -> &OrdMap<K, V> {
        &self.0
    }
}
