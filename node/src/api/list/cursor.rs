//! Remembers the order of a sorted list from one page to the next. A page whose cursor is gone sorts the list again.

use std::{
    collections::{BTreeMap, VecDeque},
    iter,
    sync::Arc,
    time::{Duration, Instant},
};

use domain::principal::Principal;
use parking_lot::Mutex;

/// In a page token, separates the position in the list from the id of its cursor.
pub(super) const ID_SEPARATOR: char = '.';

const CURSORS_MAX: usize = 4;
const LIFETIME: Duration = Duration::from_secs(60);
/// The memory for the keys of one cursor, bytes. It is enough for 200,000 short ones.
const BYTES_MAX: usize = if cfg!(test) { 200 << 10 } else { 32 << 20 };
/// The memory for a key besides its text, bytes.
const OVERHEAD_BYTES: usize = 64;

/// The sort keys of the rows that a list has not returned yet. If they are too large, it has only the first ones.
pub(super) struct SortedKeys {
    /// Each ends with the row's own key, and has the length of that part.
    keys: BTreeMap<String, usize>,
    descending: bool,
    count_min: usize,
    bytes: usize,
    /// The first key that was dropped for lack of room.
    dropped_from: Option<String>,
}

impl SortedKeys {
    /// It keeps `count_min` keys, whatever their size.
    pub(super) const fn new(descending: bool, count_min: usize) -> SortedKeys {
        SortedKeys { keys: BTreeMap::new(), descending, count_min, bytes: 0, dropped_from: None }
    }

    pub(super) fn insert(&mut self, key: String, row_key_bytes: usize) {
        if self.dropped_from.as_ref().is_some_and(|dropped| (key < *dropped) == self.descending) {
            return;
        }
        self.bytes += key.capacity() + OVERHEAD_BYTES;
        self.keys.insert(key, row_key_bytes);

        while self.bytes > BYTES_MAX
            && self.keys.len() > self.count_min
            && let Some((last, _)) =
                if self.descending { self.keys.pop_first() } else { self.keys.pop_last() }
        {
            self.bytes -= last.capacity() + OVERHEAD_BYTES;
            self.dropped_from = Some(last);
        }
    }

    /// The keys of the remaining rows, in the list's order.
    pub(super) fn row_keys(&self) -> impl Iterator<Item = &str> {
        let mut keys = self.keys.iter();
        let keys =
            iter::from_fn(move || if self.descending { keys.next_back() } else { keys.next() });
        keys.map(|(key, row_key_bytes)| &key[key.len() - row_key_bytes..])
    }

    /// Removes the next row, and returns its sort key.
    pub(super) fn pop_next(&mut self) -> Option<String> {
        let next = if self.descending { self.keys.pop_last() } else { self.keys.pop_first() };
        next.map(|(key, _)| key)
    }

    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    /// Whether the list has more rows.
    pub(super) fn has_more(&self) -> bool {
        !self.keys.is_empty() || self.dropped_from.is_some()
    }
}

struct Cursor {
    /// Another caller may see other rows.
    caller: Principal,
    /// The token of the next page, with the cursor's id.
    token: String,
    kept_at: Instant,
    keys: SortedKeys,
}

/// The cursors of a node, the oldest first.
#[derive(Clone, Default)]
pub(crate) struct Cursors(Arc<Mutex<VecDeque<Cursor>>>);

impl Cursors {
    /// Also frees the cursors of abandoned lists.
    pub(in crate::api) fn of(&self, caller: Principal) -> CallerCursors {
        self.0.lock().retain(|cursor| cursor.kept_at.elapsed() < LIFETIME);
        CallerCursors { all: self.clone(), caller }
    }
}

/// The cursors of one caller.
pub(in crate::api) struct CallerCursors {
    all: Cursors,
    caller: Principal,
}

impl CallerCursors {
    pub(super) fn take(&self, token: &str) -> Option<SortedKeys> {
        let mut all = self.all.0.lock();
        let position = all.iter().position(|it| it.caller == self.caller && it.token == token)?;
        all.remove(position).map(|cursor| cursor.keys)
    }

    /// Returns the token with an id for these keys. Two readers of a list may be at the same row, and the older one's
    /// keys lack the rows that were added before the other began.
    pub(super) fn keep(&self, token: String, keys: SortedKeys) -> String {
        // Keys that exceed the limit are only enough for the page that has just been read.
        if keys.len() == 0 || keys.bytes > BYTES_MAX {
            return token;
        }
        let token = format!("{token}{ID_SEPARATOR}{:x}", fastrand::u64(..));

        let mut all = self.all.0.lock();
        if all.len() == CURSORS_MAX {
            all.pop_front();
        }
        all.push_back(Cursor {
            caller: self.caller.clone(),
            token: token.clone(),
            kept_at: Instant::now(),
            keys,
        });
        token
    }
}
