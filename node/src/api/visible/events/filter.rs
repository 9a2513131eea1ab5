//! The filter for lists of events.

use std::{collections::BTreeSet, ops::RangeInclusive};

use domain::{
    backup::Backup,
    backup_store::BackupStore,
    event::{Change, Event},
    host::Host,
    name::Name,
    operation::{Operation, Subject},
    principal::{Principal, Role},
    rejected::Rejected,
    table::{Resource, Row},
    vm::Vm,
    volume::Volume,
};
use proto::{
    convert::event::{DeletedNames, author_name, author_of, is_bookkeeping, name_of, read_kinds},
    v1,
};

use crate::api::visible::CallerView;

/// A caller's filter, combined with its rights. An empty field matches everything.
pub(super) struct EventFilter<'a> {
    view: &'a CallerView,
    /// Unix milliseconds.
    period_ms: RangeInclusive<u64>,
    until_revision: u64,
    project: Option<Name>,
    object: String,
    kinds: Vec<String>,
    name: String,
    authors: Option<BTreeSet<Principal>>,
}

impl<'a> EventFilter<'a> {
    pub(super) fn read(
        view: &'a CallerView,
        request: &v1::ListEventsRequest,
    ) -> Result<EventFilter<'a>, Rejected> {
        let since_ms = read_time_ms("since", &request.since)?.unwrap_or(0);
        let until_ms = read_time_ms("until", &request.until)?.unwrap_or(u64::MAX);
        let project = match request.project.as_str() {
            "" | "-" => None,
            text => Some(view.project(text)?),
        };
        Ok(EventFilter {
            view,
            period_ms: since_ms..=until_ms,
            until_revision: request.until_revision,
            project,
            object: request.object.clone(),
            kinds: read_kinds(&request.kinds)?,
            name: request.name.clone(),
            authors: (!request.by.is_empty()).then(|| authors(view, &request.by)),
        })
    }

    /// Returns the newest `limit` events with a matching change, oldest first.
    pub(super) fn newest<'e>(
        &self,
        events: impl Iterator<Item = &'e Event>,
        limit: u32,
    ) -> Vec<&'e Event> {
        let limit = usize::try_from(limit).unwrap_or(usize::MAX);
        let events = events.filter(|event| {
            self.period_ms.contains(&event.wall_ms)
                && (self.until_revision == 0 || event.revision.as_u64() <= self.until_revision)
        });
        // A request that changed nothing has an event too.
        let is_shown = |change: &Change| !is_bookkeeping(change.kind());
        let events =
            events.filter(|event| event.changes.is_empty() || event.changes.iter().any(is_shown));
        let mut events: Vec<&'e Event> = events.collect();
        if !self.matches_all() {
            // Names of deleted objects are needed only to filter by name.
            let events_needing_names =
                if self.name.is_empty() { &events[..0] } else { &events[..] };
            let names = DeletedNames::of(self.view.state(), events_needing_names.iter().copied());
            let is_match = |event: &&Event| {
                event.changes.iter().any(|change| self.matches(&names, event, change))
            };
            let mut found: Vec<&Event> =
                events.into_iter().rev().filter(is_match).take(limit).collect();
            found.reverse();
            return found;
        }
        events.split_off(events.len().saturating_sub(limit))
    }

    fn matches_all(&self) -> bool {
        let sees_all = self.view.caller_project().is_none() && self.view.role() == Role::Admin;
        let is_any_object =
            self.project.is_none() && self.object.is_empty() && self.name.is_empty();
        sees_all && is_any_object && self.kinds.is_empty() && self.authors.is_none()
    }

    pub(super) fn matches(&self, names: &DeletedNames, event: &Event, change: &Change) -> bool {
        // An instance's deletion is not shown; its VM's change is.
        if matches!(change, Change::Instance(Row::Delete(_))) || is_bookkeeping(change.kind()) {
            return false;
        }
        let (project, name) = name_of(self.view.state(), names, event, change);
        let is_kind = |kind: &String| kinds(change).contains(&kind.as_str());
        self.view.sees_change(event.revision, project, change.kind())
            && self.view.is_change_granted(change)
            && (self.kinds.is_empty() || self.kinds.iter().any(is_kind))
            && self.authors.as_ref().is_none_or(|all| all.contains(author_of(event, change)))
            && (self.name.is_empty() || name == self.name)
            && self.project.as_ref().is_none_or(|wanted| wanted.as_str() == project)
            && (self.object.is_empty() || concerns(change, &self.object))
    }
}

/// Reads an RFC 3339 time as Unix milliseconds. An empty text gives `None`.
fn read_time_ms(field: &str, text: &str) -> Result<Option<u64>, Rejected> {
    if text.is_empty() {
        return Ok(None);
    }
    let instant = text.parse::<jiff::Timestamp>().map_err(|_| {
        proto::convert::invalid(field, "is not a time; use the format 2026-12-19T14:00:00Z")
    })?;
    Ok(Some(u64::try_from(instant.as_millisecond()).unwrap_or(0)))
}

/// Whether a change is about the object with this id, or about something that belongs to it.
fn concerns(change: &Change, object: &str) -> bool {
    if let Change::Instance(Row::Put(instance)) = change {
        return object.parse().ok() == Some(instance.vm);
    }
    if let Change::Operation(Row::Put(row)) = change {
        let subject = match &row.subject {
            Subject::Vm { id, .. } => id.to_string(),
            Subject::Host { id, .. } => id.to_string(),
            Subject::Volume { id, .. } => id.to_string(),
            Subject::Backup { id, .. } => id.to_string(),
            Subject::Store { name } => name.to_string(),
            Subject::Vms { .. } | Subject::Cluster | Subject::Alerts { .. } => String::new(),
        };
        if subject == object {
            return true;
        }
    }
    // The ids of snapshots and alerts contain that of their subject.
    let id = change.id_text();
    let is_compound = matches!(change, Change::Snapshot(_) | Change::Alert(_));
    id == object || (is_compound && id.split('/').any(|part| part == object))
}

/// Returns a change's kind and, for an operation, also the kind of its subject.
fn kinds(change: &Change) -> [&'static str; 2] {
    if let Change::Operation(Row::Put(row)) = change {
        let subject_kind = match row.subject {
            Subject::Vm { .. } | Subject::Vms { .. } => Vm::KIND,
            Subject::Host { .. } => Host::KIND,
            Subject::Volume { .. } => Volume::KIND,
            Subject::Backup { .. } => Backup::KIND,
            Subject::Store { .. } => BackupStore::KIND,
            Subject::Cluster | Subject::Alerts { .. } => Operation::KIND,
        };
        return [Operation::KIND, subject_kind];
    }
    let kind = if matches!(change, Change::Instance(_)) { Vm::KIND } else { change.kind() };
    [kind; 2]
}

impl CallerView {
    /// Returns the author names that a watch for `by` matches. `by` itself is included, in case a credential gets that
    /// name later.
    pub(in crate::api) fn author_names(&self, by: &str) -> BTreeSet<String> {
        let known = authors(self, by).into_iter();
        let known = known.map(|author| author_name(self.state(), &author));
        known.chain([by.to_owned()]).collect()
    }
}

/// Returns all principals with this name or id that the caller may see. Credential names can be reused.
fn authors(view: &CallerView, by: &str) -> BTreeSet<Principal> {
    let state = view.state();
    let credentials = state.credentials.keys().map(|id| Principal::Credential(*id));
    let nodes = state.nodes.keys().map(|id| Principal::Node(*id));
    let others = [Principal::Joiner, Principal::Founder];
    let all = credentials.chain(nodes).chain(others);
    let named = all.filter(|principal| author_name(state, principal) == by);
    // Deleted principals can be named only by id.
    let node = by.strip_prefix("node ").and_then(|id| id.parse().ok()).map(Principal::Node);
    let named = named.chain(by.parse().ok().map(Principal::Credential)).chain(node);
    let is_known = |principal: &Principal| match principal {
        Principal::Credential(id) => !view.is_foreign_credential(*id),
        Principal::Node(_) | Principal::Joiner | Principal::Founder => true,
    };
    named.filter(is_known).collect()
}
