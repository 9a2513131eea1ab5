//! The records of log entries.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Chain, Line, Record};
use crate::{
    Feature, State,
    credential::Credential,
    envelope::{Command, Envelope, Outcome},
    host::Host,
    id::{CredentialId, HostId},
    principal::Principal,
    rejected::Rejected,
    scope::CommandScope,
    session::SessionCommand,
    table::Resource,
};

/// The call that has caused an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Origin {
    /// See [`Record::call`].
    pub call: String,
    /// See [`Record::address`].
    pub address: String,
    /// See [`Record::object`].
    pub object: String,
}

/// Begins the record of an entry before it is applied, and takes its origin. `None` for the cluster's own entries.
pub(crate) fn begin(state: &State, envelope: &mut Envelope) -> Option<Record> {
    let is_recorded = match (&envelope.principal, &envelope.command) {
        (Principal::Founder, _) => true,
        (_, Command::Session(SessionCommand::Renew { .. })) => false,
        (Principal::Node(_), _) => envelope.origin.is_some(),
        (Principal::Credential(_) | Principal::Joiner, _) => state.has(Feature::Audit),
    };
    if !is_recorded {
        return None;
    }
    let Origin { call, address, object } =
        envelope.origin.take().map(Arc::unwrap_or_clone).unwrap_or_default();
    let at = Record::time(envelope.wall_ms);
    let mut record = Record { at, call, address, object, ..Record::default() };
    state.credential_of(&envelope.principal).inspect(|it| record.set_caller(it));
    if record.project.is_empty()
        && let CommandScope::Object { project: Some(project), .. } = envelope.command.scope(state)
    {
        record.project = project.to_string();
    }
    Some(record)
}

/// Completes the record of the entry that was just applied, and advances the head.
pub(crate) fn finish(
    state: &mut State,
    mut record: Record,
    reply: &Result<Outcome, Rejected>,
) -> Option<Line> {
    if !state.has(Feature::Audit) {
        return None;
    }
    record.revision = state.revision().as_u64();
    let result = match reply {
        Ok(outcome) if outcome.revision == state.revision() => Record::OK,
        Ok(_) => Record::REPEATED,
        Err(rejected) => rejected.reason.code(),
    };
    result.clone_into(&mut record.result);
    if let Ok(outcome) = reply {
        add_object(state, &mut record, outcome);
    }
    let line = record.link(Chain::Changes, state.audit_head);
    state.audit_head = line.head;
    Some(line)
}

fn add_object(state: &State, record: &mut Record, Outcome { kind, object, .. }: &Outcome) {
    if *object != record.object {
        record.object_id.clone_from(object);
    }
    if kind == Host::KIND
        && let Some(host) = object.parse().ok().and_then(|id: HostId| state.hosts.get(&id))
    {
        record.object = host.name.to_string();
    }
    // A node proposes sign-ins and emergency access for a caller who has no credential yet.
    if kind == Credential::KIND
        && record.credential.is_empty()
        && let Some(new) =
            object.parse().ok().and_then(|id: CredentialId| state.credentials.get(&id))
    {
        record.set_caller(new);
        record.detail = new.emergency.clone().unwrap_or_default();
    }
}
