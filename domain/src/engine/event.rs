//! Events: the changes that each command made. They serve history, audit and watches.

mod history;

pub use history::{History, PastState};

use std::sync::Arc;

use imbl::Vector;
use serde::{Deserialize, Serialize};

pub use crate::resource::{Change, KINDS, RowKey};
use crate::{
    Revision,
    envelope::{Outcome, Request},
    limit,
    name::Name,
    principal::Principal,
    table::Row,
};

/// The changes that one entry made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Event {
    /// The entry's revision.
    pub revision: Revision,
    /// Lease time (the cluster's clock) of the entry, milliseconds.
    pub at_ms: u64,
    /// Wall time of the entry, Unix milliseconds.
    pub wall_ms: u64,
    /// The principal that proposed the command.
    pub principal: Principal,
    /// The idempotency key it came with.
    #[serde(default)]
    pub request: Option<Request>,
    /// The response to the command.
    pub outcome: Outcome,
    /// Each changed row once, as it is after the entry.
    pub changes: Vec<Change>,
    /// The projects of removed rows whose keys do not contain the project. Since protocol 5.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub projects: Vec<(RowKey, Name)>,
}

impl Event {
    /// Estimates the event's memory, bytes. The ring's limit depends on it and must be the same on every node, so it is
    /// computed from the content, not measured.
    #[must_use]
    pub fn weight_bytes(&self) -> usize {
        const EVENT_BYTES: usize = 512;
        EVENT_BYTES + self.changes.iter().map(Change::weight_bytes).sum::<usize>()
    }

    /// The project of a changed or removed row. `None` if the row belongs to the cluster.
    #[must_use]
    pub fn project_of<'a>(&'a self, change: &'a Change) -> Option<&'a Name> {
        let removed = || self.projects.iter().find(|(key, _)| *key == change.key());
        change.project().or_else(|| removed().map(|(_, project)| project))
    }
}

impl Change {
    pub(crate) fn weight_bytes(&self) -> usize {
        // A current row is shared with its table; this counts its cost after it has been replaced there. Long texts
        // dominate that cost.
        const ROW_BYTES: usize = 512;
        ROW_BYTES + self.row().text_bytes()
    }

    /// The row's kind; see [`Resource::KIND`](crate::table::Resource::KIND).
    #[must_use]
    pub fn kind(&self) -> &'static str {
        self.row().kind()
    }

    /// The row's project. For a removed row it is known only if the key contains it.
    #[must_use]
    pub fn project(&self) -> Option<&Name> {
        if let Change::Project(Row::Delete(name)) | Change::Lock(Row::Delete((name, _))) = self {
            return Some(name);
        }
        self.row().project()
    }

    /// The row's kind and key.
    #[must_use]
    pub fn key(&self) -> RowKey {
        self.row().key()
    }

    /// The row's id or, where the name is the identity, its name.
    #[must_use]
    pub fn id_text(&self) -> String {
        self.row().id_text()
    }

    /// The row's name. For a removed row it is known only if the key contains it.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.row().name()
    }

    /// Whether the row was removed.
    #[must_use]
    pub fn is_delete(&self) -> bool {
        self.row().is_delete()
    }
}

/// A bounded buffer of the newest events, the same on every node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EventRing {
    events: Vector<Arc<Event>>,
    weight_bytes: usize,
    floor: Revision,
}

impl EventRing {
    /// Appends an event and drops the oldest ones that exceed the limits.
    pub(crate) fn push(&mut self, event: Arc<Event>) {
        let now_ms = event.at_ms;
        self.weight_bytes += event.weight_bytes();
        self.events.push_back(event);
        self.evict(now_ms);
    }

    /// Drops the oldest events that exceed the limits at this lease time. The newest one always stays.
    pub(crate) fn evict(&mut self, now_ms: u64) {
        while self.events.len() > 1
            && self.must_drop_oldest(now_ms)
            && let Some(oldest) = self.events.pop_front()
        {
            self.weight_bytes -= oldest.weight_bytes();
            self.floor = oldest.revision;
        }
    }

    fn must_drop_oldest(&self, now_ms: u64) -> bool {
        let is_recent = |event: &Arc<Event>| now_ms < event.at_ms + limit::EVENT_GRACE_MS;
        let bytes_max = match self.events.front().is_some_and(is_recent) {
            true => limit::EVENT_BURST_BYTES_MAX,
            false => limit::EVENT_BYTES_MAX,
        };
        self.events.len() > limit::EVENTS_MAX || self.weight_bytes > bytes_max
    }

    /// Replaces each change for which `replace` returns another.
    pub(crate) fn replace_changes(&mut self, replace: fn(&Change) -> Option<Change>) {
        for event in self.events.iter_mut() {
            for index in 0..event.changes.len() {
                let Some(new) = replace(&event.changes[index]) else { continue };
                let old = &mut Arc::make_mut(event).changes[index];
                self.weight_bytes = self.weight_bytes - old.weight_bytes() + new.weight_bytes();
                *old = new;
            }
        }
    }

    /// Sets the revision of the newest dropped event, when a ring is restored.
    pub(crate) fn set_floor(&mut self, floor: Revision) {
        self.floor = floor;
    }

    /// The revision of the newest dropped event. A watch that starts before it has missed events.
    #[must_use]
    pub fn floor(&self) -> Revision {
        self.floor
    }

    /// The revision of the newest event, or the floor if the ring is empty.
    #[must_use]
    pub fn newest(&self) -> Revision {
        self.events.last().map_or(self.floor, |event| event.revision)
    }

    /// The newest event.
    pub(crate) fn last(&self) -> Option<&Arc<Event>> {
        self.events.last()
    }

    /// The events after `since`, oldest first.
    ///
    /// # Errors
    /// [`Compacted`] if some of them have been dropped.
    pub fn after(&self, since: Revision) -> Result<impl Iterator<Item = &Arc<Event>>, Compacted> {
        if since < self.floor {
            return Err(Compacted { floor: self.floor });
        }
        let from = self.events.binary_search_by(|event| event.revision.cmp(&since));
        let from = from.map_or_else(|before| before, |found| found + 1);
        Ok((from..self.events.len()).filter_map(|index| self.events.get(index)))
    }

    /// All events, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Arc<Event>> {
        self.events.iter()
    }

    /// How many events are kept.
    #[must_use]
    pub fn len(&self) -> usize {
        self.events.len()
    }

    /// Whether the ring has no events.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }
}

/// Events that a watcher requested have been dropped. It must list again and watch from that revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "events up to revision {floor} are no longer kept; list the objects again and watch from that list's revision"
)]
pub struct Compacted {
    /// The revision of the newest dropped event.
    pub floor: Revision,
}
