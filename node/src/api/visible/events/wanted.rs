//! The filter for lists of events.

use std::collections::BTreeSet;

use domain::{
    event::{Change, Event, KINDS},
    host::Host,
    instance::Instance,
    operation::{Operation, Subject},
    principal::{Principal, Role},
    rejected::Rejected,
    table::{Resource, Row},
    vm::Vm,
    volume::Volume,
};
use proto::{
    convert::{
        event::{Names, author_of, name_of, named_author},
        invalid,
    },
    v1,
};

use crate::api::visible::Visible;

/// The kinds that callers can filter by. Changes to instances count as changes to their VM.
fn known_kinds() -> impl Iterator<Item = &'static str> {
    KINDS.iter().copied().filter(|kind| *kind != Instance::KIND)
}

/// A caller's filter, combined with its rights. An empty field matches everything.
pub(super) struct Wanted<'a> {
    seen: &'a Visible,
    since_wall_ms: u64,
    kinds: Vec<String>,
    name: String,
    authors: Option<BTreeSet<Principal>>,
}

impl<'a> Wanted<'a> {
    pub(super) fn read(
        seen: &'a Visible,
        request: &v1::ListEventsRequest,
    ) -> Result<Wanted<'a>, Rejected> {
        let since = match request.since.as_str() {
            "" => 0,
            text => {
                let instant = text.parse::<jiff::Timestamp>().map_err(|_| {
                    invalid("since", "is not a time; use the format 2026-12-19T14:00:00Z")
                })?;
                u64::try_from(instant.as_millisecond()).unwrap_or(0)
            }
        };
        let is_known = |kind: &str| known_kinds().any(|known| known == kind);
        if let Some(kind) = request.kinds.iter().find(|kind| !is_known(kind)) {
            let kind: String = kind.chars().take(64).collect();
            let known = known_kinds().collect::<Vec<_>>().join(", ");
            return Err(invalid("kinds", format!("{kind:?} is not a kind; use {known}")));
        }
        Ok(Wanted {
            seen,
            since_wall_ms: since,
            kinds: request.kinds.clone(),
            name: request.name.clone(),
            authors: (!request.by.is_empty()).then(|| authors(seen, &request.by)),
        })
    }

    /// Returns the newest `limit` events with a matching change, oldest first.
    pub(super) fn newest<'e>(
        &self,
        events: impl Iterator<Item = &'e Event>,
        limit: u32,
    ) -> Vec<&'e Event> {
        let limit = usize::try_from(limit).unwrap_or(usize::MAX);
        let events = events.filter(|event| event.wall_ms >= self.since_wall_ms);
        let mut events: Vec<&'e Event> = events.collect();
        if !self.admits_all() {
            // Names of deleted objects are needed only to filter by name.
            let asked = if self.name.is_empty() { &events[..0] } else { &events[..] };
            let names = Names::of(self.seen.state(), asked.iter().copied());
            let is_wanted = |event: &&Event| {
                event.changes.iter().any(|change| self.admits(&names, event, change))
            };
            let mut found: Vec<&Event> =
                events.into_iter().rev().filter(is_wanted).take(limit).collect();
            found.reverse();
            return found;
        }
        events.split_off(events.len().saturating_sub(limit))
    }

    fn admits_all(&self) -> bool {
        let sees_all = self.seen.own().is_none() && self.seen.role() == Role::Admin;
        sees_all && self.kinds.is_empty() && self.name.is_empty() && self.authors.is_none()
    }

    pub(super) fn admits(&self, names: &Names, event: &Event, change: &Change) -> bool {
        // An instance's deletion is not shown; its VM's change is.
        if matches!(change, Change::Instance(Row::Delete(_))) {
            return false;
        }
        let (project, name) = name_of(self.seen.state(), names, event, change);
        let is_kind = |kind: &String| kinds(change).contains(&kind.as_str());
        self.seen.sees_change(event.revision, project, change.kind())
            && (self.kinds.is_empty() || self.kinds.iter().any(is_kind))
            && self.authors.as_ref().is_none_or(|all| all.contains(author_of(event, change)))
            && (self.name.is_empty() || name == self.name)
    }
}

/// Returns a change's kind and, for an operation, also the kind of its subject.
fn kinds(change: &Change) -> [&'static str; 2] {
    if let Change::Operation(Row::Put(row)) = change {
        let of = match row.subject {
            Subject::Vm { .. } | Subject::Vms { .. } => Vm::KIND,
            Subject::Host { .. } => Host::KIND,
            Subject::Volume { .. } => Volume::KIND,
            Subject::Cluster | Subject::Alerts { .. } => Operation::KIND,
        };
        return [Operation::KIND, of];
    }
    let kind = if matches!(change, Change::Instance(_)) { Vm::KIND } else { change.kind() };
    [kind; 2]
}

impl Visible {
    /// Returns the author names that a watch for `by` matches. `by` itself is included, in case a credential gets that
    /// name later.
    pub(in crate::api) fn names_of(&self, by: &str) -> BTreeSet<String> {
        let known = authors(self, by).into_iter();
        let known = known.map(|author| named_author(self.state(), &author));
        known.chain([by.to_owned()]).collect()
    }
}

/// Returns all principals with this name or id that the caller may see. Credential names can be reused.
fn authors(seen: &Visible, by: &str) -> BTreeSet<Principal> {
    let state = seen.state();
    let credentials = state.credentials.keys().map(|id| Principal::Credential(*id));
    let nodes = state.nodes.keys().map(|id| Principal::Node(*id));
    let others = [Principal::Joiner, Principal::Founder];
    let all = credentials.chain(nodes).chain(others);
    let called = all.filter(|principal| named_author(state, principal) == by);
    // Deleted principals can be named only by id.
    let node = by.strip_prefix("node ").and_then(|id| id.parse().ok()).map(Principal::Node);
    let called = called.chain(by.parse().ok().map(Principal::Credential)).chain(node);
    let is_known = |principal: &Principal| match principal {
        Principal::Credential(id) => !seen.is_foreign(*id),
        Principal::Node(_) | Principal::Joiner | Principal::Founder => true,
    };
    called.filter(is_known).collect()
}
