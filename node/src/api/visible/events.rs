//! Events. A project sees those about its own objects and about shared images.

mod before;
mod filter;

use std::collections::BTreeMap;

use domain::{
    Revision, State,
    credential::Credential,
    event::{Change, Event, History, PastState},
    image::Image,
    member::Member,
    principal::Role,
    session::Session,
    table::Resource,
    token::JoinToken,
};
use parking_lot::Mutex;
use prost::Message as _;
use proto::{
    Shared,
    convert::{self, event::DeletedNames},
    v1,
};
use raft_store::ReadError;
use tonic::Status;

use super::CallerView;
use crate::api::errors;
use before::EarlierObjects;
use filter::EventFilter;

const LIMIT_DEFAULT: u32 = 100;
const LIMIT_MAX: u32 = 1_000;

impl CallerView {
    /// Whether the caller may see a change to an object of this project and kind. `project` is empty for the cluster's
    /// objects.
    fn sees_change(&self, at: Revision, project: &str, kind: &str) -> bool {
        // Only admins may list these kinds, so only they see the events.
        let is_access_kind =
            [Credential::KIND, Member::KIND, Session::KIND, JoinToken::KIND].contains(&kind);
        if is_access_kind && self.role() != Role::Admin {
            return false;
        }
        self.caller_project().is_none_or(|own| {
            (project == own.as_str() && at >= self.project_created_at())
                || (kind == Image::KIND && project.is_empty())
        })
    }

    /// Whether nothing is redacted for the caller, so that [`CallerView::show_event`] changes nothing.
    fn is_unredacted(&self) -> bool {
        self.caller_project().is_none() && self.role() >= Role::Operator
    }

    /// An event as the caller may see it, with these changes.
    fn show_event(&self, event: &v1::Event, mut changes: Vec<v1::Change>) -> v1::Event {
        let is_foreign = self.is_foreign_author(&event.author);
        for change in &mut changes {
            if visible_author(is_foreign, change).is_empty() {
                change.by.clear();
            }
            change.vm.iter_mut().chain(&mut change.vm_before).for_each(|vm| self.redact_vm(vm));
            change.operation.iter_mut().for_each(|operation| self.redact_operation(operation));
            change.image.iter_mut().for_each(|image| self.redact_image(image));
            change.alert.iter_mut().for_each(|alert| self.redact_message(&mut alert.summary));
        }
        v1::Event {
            revision: event.revision,
            at: event.at.clone(),
            author: if is_foreign { String::new() } else { event.author.clone() },
            changes,
        }
    }

    /// Returns the newest matching events, oldest first.
    pub(in crate::api) fn events(
        &self,
        request: &v1::ListEventsRequest,
    ) -> Result<Vec<v1::Event>, Status> {
        let state = self.state();
        let limit = match request.limit {
            0 => LIMIT_DEFAULT,
            limit => limit.min(LIMIT_MAX),
        };
        let since = match request.since_revision {
            0 => state.events.floor(),
            since => Revision::from_u64(since),
        };
        if request.since_revision > 0 && since.epoch() != state.epoch {
            return Err(errors::read_failed(ReadError::OtherEpoch(since)));
        }
        let filter = EventFilter::read(self, request).map_err(errors::rejected)?;
        let events = state.events.after(since).map_err(errors::compacted)?;
        let events = filter.newest(events.map(|event| &**event), limit);
        let names = DeletedNames::of(state, events.iter().copied());
        let history = History::of(state, &events);
        let earlier = request.before.then(|| {
            EarlierObjects::of(state, &events, |event, it| filter.matches(&names, event, it))
        });
        let events = events.into_iter().map(|event| {
            let matches = |change: &Change| filter.matches(&names, event, change);
            let past = history.after(event);
            let mut event = convert::event::event(&past.state, &names, event, matches);
            let mut changes = std::mem::take(&mut event.changes);
            for change in &mut changes {
                change.vm.iter_mut().for_each(|vm| clear_unknown(&past, vm));
                earlier.iter().for_each(|earlier| earlier.add_to(event.revision, change));
            }
            self.show_event(&event, changes)
        });
        Ok(events.collect())
    }

    /// The time of the oldest event, RFC 3339; empty if no event was dropped yet.
    pub(in crate::api) fn events_kept_since(&self) -> String {
        let events = &self.state().events;
        let oldest = events.iter().next().filter(|_| events.floor() != Revision::ZERO);
        oldest.map(|event| convert::format_time(event.wall_ms)).unwrap_or_default()
    }

    /// Fails if the events after this revision were compacted.
    pub(in crate::api) fn ensure_not_compacted(&self, since: Revision) -> Result<(), Status> {
        self.state().events.after(since).map(drop).map_err(errors::compacted)
    }

    /// Returns up to `max_events` events after a revision, each with the changes that match the predicate. The
    /// predicate also gets the name of the change's author, empty if the caller may not see it.
    pub(in crate::api) fn events_after(
        &self,
        since: Revision,
        max_events: usize,
        cache: &EventCache,
        filter: impl Fn(&v1::Change, &str) -> bool,
    ) -> Result<Vec<(Revision, Shared<v1::Event>)>, Status> {
        let events = self.state().events.after(since).map_err(errors::compacted)?;
        let events = events.take(max_events).map(|event| {
            let revision = event.revision;
            let event = match self.grant() {
                None => cache.event(self.state(), event),
                Some(_) => {
                    let names = DeletedNames::of(self.state(), [&**event]);
                    let is_shown =
                        |it: &Change| self.is_change_granted(it) || self.is_granted_deletion(it);
                    convert::event::event(self.state(), &names, event, is_shown).into()
                }
            };
            let sees = |it: &&v1::Change| self.sees_change(revision, &it.project, &it.kind);
            let is_foreign = self.is_foreign_author(&event.author);
            let matches = |it: &&v1::Change| filter(it, visible_author(is_foreign, it));
            let changes = event.changes.iter().filter(sees).filter(matches);
            let changes: Vec<&v1::Change> = changes.collect();
            if self.is_unredacted() && changes.len() == event.changes.len() {
                debug_assert_eq!(*event, self.show_event(&event, event.changes.clone()));
                return (revision, event);
            }
            (revision, self.show_event(&event, changes.into_iter().cloned().collect()).into())
        });
        Ok(events.collect())
    }
}

/// Clears the fields of a VM that depend on events which are no longer kept, and those whose history is never
/// kept: price, firewalls and external address.
fn clear_unknown(past: &PastState, vm: &mut v1::Vm) {
    vm.cost_micros_per_hour = None;
    vm.firewalls.clear();
    vm.external_address.clear();
    let Ok(id) = vm.id.parse() else { return };
    if past.unknown_phase.contains(&id) {
        vm.phase.clear();
        vm.message.clear();
        vm.addresses.clear();
        vm.restart_needed = false;
        vm.nic_addresses.iter_mut().for_each(|nic| nic.restart_pending = false);
    }
    if past.unknown_spec.contains(&id) {
        vm.spec = None;
    }
}

/// Returns the author to show for a change. It is hidden if another project's request triggered the change.
fn visible_author(is_foreign: bool, change: &v1::Change) -> &str {
    // An operation's change names the operation's own author.
    if is_foreign && change.kind != "operation" { "" } else { &change.by }
}

/// Cache of the newest events as API messages, shared by all watchers.
#[derive(Default)]
pub(crate) struct EventCache(Mutex<CachedEvents>);

#[derive(Default)]
struct CachedEvents {
    events: BTreeMap<Revision, Shared<v1::Event>>,
    bytes: usize,
}

impl EventCache {
    fn event(&self, state: &State, event: &Event) -> Shared<v1::Event> {
        /// Size of the cache, in encoded bytes.
        const BYTES_MAX: usize = 4 * 1024 * 1024;
        // Held during the conversion: other watchers need the same event.
        let mut cache = self.0.lock();
        if let Some(converted) = cache.events.get(&event.revision) {
            return converted.clone();
        }
        let names = DeletedNames::of(state, [event]);
        let converted = Shared::from(convert::event::event(state, &names, event, |_| true));
        cache.bytes += converted.encoded_len();
        cache.events.insert(event.revision, converted.clone());
        while cache.bytes > BYTES_MAX
            && let Some((_, oldest)) = cache.events.pop_first()
        {
            cache.bytes -= oldest.encoded_len();
        }
        converted
    }
}
