//! Facts about the current call, mostly for the audit trail. Its steps add them as they learn them.

use std::{collections::BTreeSet, net::IpAddr, sync::Arc, time::Duration};

use domain::{audit::Origin, id::CredentialId, name::Name, rejected::Reason};
use parking_lot::{Mutex, MutexGuard};
use proto::v1;

/// A call in progress.
pub(super) struct Call {
    /// `Service/Method`. Empty for other paths.
    pub(super) name: &'static str,
    pub(super) address: IpAddr,
    facts: Mutex<Facts>,
}

/// What is known about a call so far.
#[derive(Clone, Default)]
pub(super) struct Facts {
    /// The credential whose secret the caller has shown, even if it is no longer valid.
    pub(super) credential: Option<CredentialId>,
    pub(super) project: Option<Name>,
    /// The name or id of the object that the request names.
    pub(super) object: Option<Name>,
    /// The caller's `grpc-timeout`.
    pub(super) timeout: Option<Duration>,
    /// Whether it asks for a change.
    pub(super) is_change: bool,
    /// Whether the log has its command, so that the chain of changes records it.
    pub(super) is_in_log: bool,
    /// Why the dry run of its change was refused.
    pub(super) refusal: Option<Reason>,
    /// The projects whose user data its response shows. An empty name stands for the call's project, or any.
    pub(super) user_data_of: BTreeSet<String>,
}

tokio::task_local! {
    static CALL: Arc<Call>;
}

impl Call {
    pub(super) fn new(name: &'static str, address: IpAddr) -> Arc<Call> {
        Arc::new(Call { name, address: address.to_canonical(), facts: Mutex::default() })
    }

    pub(super) fn facts(&self) -> MutexGuard<'_, Facts> {
        self.facts.lock()
    }

    /// Runs a future as this call.
    pub(super) fn scope<F: Future>(
        self: &Arc<Call>,
        future: F,
    ) -> impl Future<Output = F::Output> + use<F> {
        CALL.scope(self.clone(), future)
    }
}

/// Runs one call of a plan. The audit trail learns nothing of it, and it does not wait, since the plan's copy of the
/// state would never change.
pub(super) fn within_plan<F: Future>(future: F) -> impl Future<Output = F::Output> {
    let call = Call::new("", IpAddr::from([0, 0, 0, 0]));
    call.facts().timeout = Some(Duration::ZERO);
    call.scope(future)
}

/// Returns the current call. A returned stream is polled outside of it.
pub(super) fn current() -> Option<Arc<Call>> {
    CALL.try_with(Arc::clone).ok()
}

/// Adds to the facts of the current call.
pub(super) fn note(change: impl FnOnce(&mut Facts)) {
    let _ = CALL.try_with(|call| change(&mut call.facts()));
}

/// Notes that the response shows a spec of a project.
pub(super) fn note_spec(project: &str, spec: Option<&v1::VmSpec>) {
    if spec.is_some_and(|spec| !spec.user_data.is_empty() || !spec.user_data_bytes.is_empty()) {
        note_user_data(project);
    }
}

pub(super) fn note_user_data(project: &str) {
    note(|facts| facts.user_data_of.extend([project.to_owned()]));
}

/// Notes a request's project and object. A text that is no name or id may be a secret in the wrong field.
pub(super) fn note_subject([project, object]: [&str; 2]) {
    note(|facts| (facts.project, facts.object) = (Name::new(project).ok(), Name::new(object).ok()));
}

/// Notes the VM that a call looks up, unless the call has an object.
pub(super) fn note_default_subject(project: &Name, vm: &str) {
    note(|facts| {
        facts.project.get_or_insert_with(|| project.clone());
        facts.object = facts.object.take().or_else(|| Name::new(vm).ok());
    });
}

/// Describes the current call for a log entry.
pub(super) fn origin() -> Option<Arc<Origin>> {
    let origin = CALL.try_with(|call| {
        let facts = call.facts();
        // A request without another object is about its project.
        let object = facts
            .object
            .as_ref()
            .or(facts.project.as_ref())
            .map(|it| it.as_str().to_owned())
            .unwrap_or_default();
        Origin { call: call.name.to_owned(), address: call.address.to_string(), object }
    });
    origin.ok().map(Arc::new)
}
