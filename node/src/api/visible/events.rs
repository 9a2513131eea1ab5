//! Events. A project sees those about its own objects and about shared images.

mod wanted;

use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
};

use domain::{
    Revision, State,
    credential::Credential,
    event::{Change, Event, History, Past},
    image::Image,
    member::Member,
    principal::Role,
    session::Session,
    table::Resource,
    token::JoinToken,
};
use prost::Message as _;
use proto::{
    Shared,
    convert::{self, event::Names},
    v1,
};
use raft_store::ReadError;
use tonic::Status;

use super::Visible;
use crate::api::errors;
use wanted::Wanted;

const LIMIT_DEFAULT: u32 = 100;
const LIMIT_MAX: u32 = 1_000;

impl Visible {
    /// Whether the caller may see a change to an object of this project and kind. `project` is empty for the cluster's
    /// objects.
    fn sees_change(&self, at: Revision, project: &str, kind: &str) -> bool {
        // Only admins may list these kinds, so only they see the events.
        let is_access =
            [Credential::KIND, Member::KIND, Session::KIND, JoinToken::KIND].contains(&kind);
        if is_access && self.role() != Role::Admin {
            return false;
        }
        self.own().is_none_or(|own| {
            (project == own.as_str() && at >= self.since())
                || (kind == Image::KIND && project.is_empty())
        })
    }

    /// Whether nothing is redacted for the caller, so that [`Visible::show_event`] changes nothing.
    fn reads_all(&self) -> bool {
        self.own().is_none() && self.role() >= Role::Operator
    }

    /// An event as the caller may see it, with these changes.
    fn show_event(&self, event: &v1::Event, mut changes: Vec<v1::Change>) -> v1::Event {
        let is_stranger = self.is_stranger(&event.author);
        for change in &mut changes {
            if shown_author(is_stranger, change).is_empty() {
                change.by.clear();
            }
            change.vm.iter_mut().for_each(|vm| self.redact_vm(vm));
            change.operation.iter_mut().for_each(|operation| self.redact_operation(operation));
            change.image.iter_mut().for_each(|image| self.redact_image(image));
        }
        v1::Event {
            revision: event.revision,
            at: event.at.clone(),
            author: if is_stranger { String::new() } else { event.author.clone() },
            changes,
        }
    }

    /// Returns the newest matching events, oldest first.
    pub(in crate::api) fn events(
        &self,
        asked: &v1::ListEventsRequest,
    ) -> Result<Vec<v1::Event>, Status> {
        let state = self.state();
        let limit = match asked.limit {
            0 => LIMIT_DEFAULT,
            limit => limit.min(LIMIT_MAX),
        };
        let since = match asked.since_revision {
            0 => state.events.floor(),
            since => Revision::from_u64(since),
        };
        if asked.since_revision > 0 && since.epoch() != state.epoch {
            return Err(errors::read(ReadError::OtherEpoch(since)));
        }
        let wanted = Wanted::read(self, asked).map_err(errors::rejected)?;
        let events = state.events.after(since).map_err(errors::compacted)?;
        let events = wanted.newest(events.map(|event| &**event), limit);
        let names = Names::of(state, events.iter().copied());
        let history = History::of(state, &events);
        let events = events.into_iter().map(|event| {
            let is_wanted = |change: &Change| wanted.admits(&names, event, change);
            let past = history.after(event);
            let mut event = convert::event::event(&past.state, &names, event, is_wanted);
            let mut changes = std::mem::take(&mut event.changes);
            for change in &mut changes {
                change.vm.iter_mut().for_each(|vm| clear_unknown(&past, vm));
            }
            self.show_event(&event, changes)
        });
        Ok(events.collect())
    }

    /// Fails if the events after this revision were compacted.
    pub(in crate::api) fn expect_events(&self, since: Revision) -> Result<(), Status> {
        self.state().events.after(since).map(drop).map_err(errors::compacted)
    }

    /// Returns up to `most` events after a revision, each with the changes that match the predicate. The predicate also
    /// gets the name of the change's author, empty if the caller may not see it.
    pub(in crate::api) fn events_after(
        &self,
        since: Revision,
        most: usize,
        shown: &Shown,
        wanted: impl Fn(&v1::Change, &str) -> bool,
    ) -> Result<Vec<(Revision, Shared<v1::Event>)>, Status> {
        let events = self.state().events.after(since).map_err(errors::compacted)?;
        let events = events.take(most).map(|event| {
            let revision = event.revision;
            let event = shown.event(self.state(), event);
            let sees = |it: &&v1::Change| self.sees_change(revision, &it.project, &it.kind);
            let is_stranger = self.is_stranger(&event.author);
            let is_wanted = |it: &&v1::Change| wanted(it, shown_author(is_stranger, it));
            let changes = event.changes.iter().filter(sees).filter(is_wanted);
            let changes: Vec<&v1::Change> = changes.collect();
            if self.reads_all() && changes.len() == event.changes.len() {
                debug_assert_eq!(*event, self.show_event(&event, event.changes.clone()));
                return (revision, event);
            }
            (revision, self.show_event(&event, changes.into_iter().cloned().collect()).into())
        });
        Ok(events.collect())
    }
}

/// Clears the fields of a VM that depend on events which are no longer kept.
fn clear_unknown(past: &Past, vm: &mut v1::Vm) {
    let Ok(id) = vm.id.parse() else { return };
    if past.unknown_phase.contains(&id) {
        vm.phase.clear();
        vm.message.clear();
        vm.addresses.clear();
        vm.restart_needed = false;
    }
    if past.unknown_spec.contains(&id) {
        vm.spec = None;
    }
}

/// Returns the author to show for a change. It is hidden if another project's request triggered the change.
fn shown_author(is_stranger: bool, change: &v1::Change) -> &str {
    // An operation's change names the operation's own author.
    if is_stranger && change.kind != "operation" { "" } else { &change.by }
}

/// Cache of the newest events as API messages, shared by all watchers.
#[derive(Default)]
pub(crate) struct Shown(Mutex<Newest>);

#[derive(Default)]
struct Newest {
    events: BTreeMap<Revision, Shared<v1::Event>>,
    bytes: usize,
}

impl Shown {
    fn event(&self, state: &State, event: &Event) -> Shared<v1::Event> {
        /// Size of the cache, in encoded bytes.
        const BYTES_MAX: usize = 4 * 1024 * 1024;
        // Held during the conversion: other watchers need the same event.
        let mut newest = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(shown) = newest.events.get(&event.revision) {
            return shown.clone();
        }
        let names = Names::of(state, [event]);
        let shown = Shared::from(convert::event::event(state, &names, event, |_| true));
        newest.bytes += shown.encoded_len();
        newest.events.insert(event.revision, shown.clone());
        while newest.bytes > BYTES_MAX
            && let Some((_, oldest)) = newest.events.pop_first()
        {
            newest.bytes -= oldest.encoded_len();
        }
        shown
    }
}
