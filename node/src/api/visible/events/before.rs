//! VMs and hosts as they were before a change. An event has only the new rows, so the old ones come from the object's
//! previous event.

use std::collections::BTreeMap;

use domain::{
    Revision, State,
    event::{Change, Event, History, RowKey},
    table::Row,
};
use proto::{
    convert::{self, event::DeletedNames},
    v1,
};

use super::clear_unknown;

/// The previous change of each object, by the revision of its later change and by its id.
pub(super) struct EarlierObjects(BTreeMap<(u64, String), v1::Change>);

/// Returns the key of the VM or host that a change is shown as.
fn key_of(change: &Change) -> Option<RowKey> {
    if let Change::Instance(Row::Put(instance)) = change {
        return Some(RowKey::Vm(instance.vm));
    }
    matches!(change, Change::Vm(_) | Change::Host(_)).then(|| change.key())
}

/// Like [`key_of`], with the object's id as in the API.
fn object_of(change: &Change) -> Option<(RowKey, String)> {
    let key = key_of(change)?;
    let id = if let RowKey::Vm(id) = &key { id.to_string() } else { change.id_text() };
    Some((key, id))
}

impl EarlierObjects {
    /// Looks up the objects of the changes in `events` that are listed.
    pub(super) fn of(
        state: &State,
        events: &[&Event],
        is_listed: impl Fn(&Event, &Change) -> bool,
    ) -> EarlierObjects {
        let mut wanted = BTreeMap::new();
        for event in events {
            let listed = event.changes.iter().filter(|change| is_listed(event, change));
            wanted
                .extend(listed.filter_map(object_of).map(|(key, id)| ((key, event.revision), id)));
        }
        let mut last_events: BTreeMap<RowKey, Option<&Event>> =
            wanted.keys().map(|(key, _)| (key.clone(), None)).collect();
        // By revision: a previous event, and the revision of each object's next change.
        let mut previous: BTreeMap<Revision, (&Event, BTreeMap<&str, Revision>)> = BTreeMap::new();
        for event in state.events.iter() {
            for key in event.changes.iter().filter_map(key_of) {
                let Some(last) = last_events.get_mut(&key) else { continue };
                let last = last.replace(event).filter(|last| last.revision != event.revision);
                if let Some((last, id)) = last.zip(wanted.get(&(key, event.revision))) {
                    let (_, next) =
                        previous.entry(last.revision).or_insert((last, BTreeMap::new()));
                    next.insert(id, event.revision);
                }
            }
        }
        let previous_events: Vec<&Event> = previous.values().map(|(event, _)| *event).collect();
        let history = History::of(state, &previous_events);
        let mut found = BTreeMap::new();
        for (event, next) in previous.values() {
            let past = history.after(event);
            let is_wanted = |change: &Change| {
                object_of(change).is_some_and(|(_, id)| next.contains_key(id.as_str()))
            };
            let shown =
                convert::event::event(&past.state, &DeletedNames::default(), event, is_wanted);
            for mut change in shown.changes {
                change.vm.iter_mut().for_each(|vm| clear_unknown(&past, vm));
                if let Some(revision) = next.get(change.object.as_str()) {
                    found.insert((revision.as_u64(), change.object.clone()), change);
                }
            }
        }
        EarlierObjects(found)
    }

    /// Sets the earlier VM or host of a change in the event at `revision`.
    pub(super) fn add_to(&self, revision: u64, change: &mut v1::Change) {
        let earlier = self.0.get(&(revision, change.object.clone()));
        // A deleted VM and a host's price have the id of their VM or host too.
        if let Some(earlier) = earlier.filter(|earlier| earlier.kind == change.kind) {
            change.vm_before.clone_from(&earlier.vm);
            change.host_before.clone_from(&earlier.host);
        }
    }
}
