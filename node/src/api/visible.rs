//! Restricts the state to what a caller may see. To a project's caller, objects of other projects look as if they did
//! not exist.

mod advice;
mod alerts;
mod audit;
mod backups;
mod cloud_migrations;
mod costs;
mod credentials;
mod disks;
mod effect;
mod events;
mod fingerprint;
mod grants;
mod guests;
mod images;
mod losses;
mod networks;
mod nodes;
mod operations;
mod places;
mod remote;
mod reports;
mod search;
mod vm_groups;
mod vms;
mod warnings;

pub(super) use backups::redact_store_failure;
pub(super) use effect::{Accepted, Consequence, Effect};
pub(super) use events::EventCache;
pub(super) use losses::{Run, add_consequences, losses_of_image};

use std::sync::Arc;

use domain::{
    Registered, Revision, State,
    envelope::{Command, Envelope, Outcome, Request},
    event::Change,
    id::VmId,
    lock::{Lock, LockKey},
    name::Name,
    principal::{Principal, Role},
    project::Project,
    proposal,
    rejected::{Reason, Rejected},
    scope::Scope,
    setting::Key,
    table::Row,
    vm::{VmCommand, redact_hosts},
};
use proto::{convert, v1};
use raft_store::View;

use super::{
    auth::{Caller, needs_cluster_role},
    change::not_found,
    errors::Refused,
};

/// A view of the state, restricted to one caller's rights.
#[derive(Clone)]
pub(super) struct CallerView {
    view: Arc<View>,
    caller: Caller,
    /// Whether the caller has asked for specs without their secrets.
    omits_secrets: bool,
}

impl CallerView {
    pub(super) fn new(view: Arc<View>, caller: Caller) -> CallerView {
        CallerView { view, caller, omits_secrets: false }
    }

    /// Applies a request's `omit_secrets`. A response without secrets is no access for the audit trail.
    pub(super) fn omitting_secrets(self, omits_secrets: bool) -> CallerView {
        CallerView { omits_secrets, ..self }
    }

    /// The revision of the view.
    pub(super) fn revision(&self) -> u64 {
        self.view.revision().as_u64()
    }

    /// Returns the whole state. Needs a cluster role.
    pub(super) fn full_state(&self) -> Result<&State, Refused> {
        self.grant().into_iter().try_for_each(|grant| grant.check(None))?;
        let Some(project) = self.caller_project() else { return Ok(&self.view.state) };
        Err(Rejected::new(Reason::PermissionDenied, needs_cluster_role(project)).into())
    }

    /// Returns the whole view, with the Raft membership, for a backup. Needs a cluster role.
    pub(super) fn into_full_view(self) -> Result<Arc<View>, Refused> {
        self.full_state()?;
        Ok(self.view)
    }

    fn state(&self) -> &State {
        &self.view.state
    }

    /// The role with which the caller reads. A grant shows no secrets.
    fn role(&self) -> Role {
        if self.grant().is_some() { Role::Viewer } else { self.caller.rights.role }
    }

    /// Whether the caller may see hosts, and what else belongs to the whole cluster.
    fn sees_cluster(&self) -> bool {
        self.caller_project().is_none() && self.grant().is_none()
    }

    /// The caller's project; `None` for a cluster role.
    fn caller_project(&self) -> Option<&Name> {
        match &self.caller.rights.scope {
            Scope::Cluster => None,
            Scope::Project(project) => Some(project),
        }
    }

    /// Whether the caller may see this project's objects.
    fn sees_project(&self, project: &Name) -> bool {
        self.caller_project().is_none_or(|own| own == project)
    }

    /// Whether the caller may see a row. Rows without a project need a cluster role.
    fn sees_row<R: Registered>(&self, row: &R) -> bool {
        self.caller_project().is_none_or(|own| row.project() == Some(own))
            && (self.grant().is_none() || self.is_granted(&R::row_key(row.key())))
    }

    /// The revision at which the caller's project was created. Older data belongs to a deleted project of the same
    /// name.
    fn project_created_at(&self) -> Revision {
        let row = self.caller_project().and_then(|own| self.state().projects.get(own));
        row.map_or(Revision::ZERO, |row| row.created_revision)
    }

    /// Removes details about hosts and stores from a message. A project must not learn how full hosts are, or where
    /// stores are.
    fn redact_message(&self, text: &mut String) {
        if !self.sees_cluster() {
            *text = redact_hosts(redact_store_failure(text).as_deref().unwrap_or(text));
        }
    }

    /// Resolves a request's project. Empty means the caller's project or, for a cluster role, the default project.
    pub(super) fn project(&self, text: &str) -> Result<Name, Refused> {
        let project = match (text, self.caller_project()) {
            ("", Some(own)) => own.clone(),
            ("", None) => Name::default_project(),
            (text, _) => convert::name("project", text)?,
        };
        if self.sees_project(&project) {
            return Ok(project);
        }
        Err(Rejected::not_found("project", project).into())
    }

    /// Like [`CallerView::project`], but the project must exist.
    pub(super) fn existing_project(&self, text: &str) -> Result<Name, Refused> {
        let project = self.project(text)?;
        if self.state().projects.contains_key(&project) {
            return Ok(project);
        }
        Err(Rejected::not_found("project", project).into())
    }

    /// Refuses a strict list of a project that does not exist.
    pub(super) fn check_list(&self, project: &str, page: Option<&v1::Page>) -> Result<(), Refused> {
        if project != "-" && page.is_some_and(|page| page.strict) {
            self.existing_project(project)?;
        }
        Ok(())
    }

    /// The error for an object that a project lacks. The usual cause is the wrong project, so it is named.
    pub(super) fn not_found_in(&self, project: &Name, noun: &str, text: &str) -> Refused {
        self.existing_project(project.as_str()).err().unwrap_or_else(|| {
            let message = format!("{} in project {project}", not_found(noun, text).message);
            Rejected::new(Reason::NotFound, message).into()
        })
    }

    /// Resolves the owner of an object that may belong to a project or to the cluster. Returns `None` for the cluster,
    /// which is the owner if a caller with a cluster role names no project.
    fn owner(&self, text: &str) -> Result<Option<Name>, Refused> {
        if text.is_empty() || text == convert::WHOLE_CLUSTER {
            Ok(self.caller_project().cloned())
        } else {
            self.project(text).map(Some)
        }
    }

    /// The visible projects, ordered by name.
    pub(super) fn projects(&self) -> impl Iterator<Item = &Project> {
        let rows = self.state().projects.values().map(|row| &**row);
        rows.filter(|row| self.sees_row(*row))
    }

    pub(super) fn show_project(&self, row: &Project) -> v1::Project {
        match self.grant() {
            None => convert::project::project(self.state(), row),
            Some(_) => v1::Project {
                name: row.name.to_string(),
                etag: row.revision.as_u64(),
                ..Default::default()
            },
        }
    }

    /// Finds a held lock.
    pub(super) fn lock(&self, key: &LockKey) -> Option<&Lock> {
        self.state().locks.get(key).map(|row| &**row).filter(|row| self.sees_row(*row))
    }

    /// A project's locks, ordered by name.
    pub(super) fn locks(&self, project: &Name) -> impl Iterator<Item = &Lock> {
        let rows = self.state().locks_in(project).map(|row| &**row);
        rows.filter(|row| self.sees_row(*row))
    }

    pub(super) fn show_lock(&self, row: &Lock) -> v1::Lock {
        convert::lock::lock(self.state(), row)
    }

    pub(super) fn cluster_name(&self) -> &str {
        self.state().cluster.as_ref().map_or("", |cluster| cluster.name.as_str())
    }

    pub(super) fn setting(&self, key: Key) -> u64 {
        self.state().setting(key)
    }

    /// Returns the stored outcome if the caller has made this request before.
    pub(super) fn stored_outcome(&self, request: &Request) -> Result<Option<Outcome>, Refused> {
        Ok(self.state().earlier_response(&self.caller.principal, request)?)
    }

    /// See [`State::should_delay`].
    pub(super) fn should_delay(&self, command: &VmCommand) -> bool {
        self.state().should_delay(command)
    }

    /// Ends the VM's automatic snapshot in this copy of the state only, so that a plan need not wait for it.
    pub(super) fn skip_automatic_snapshot(&mut self, vm: VmId) {
        if let Some(state) = self.state().after_automatic_snapshot(vm) {
            Arc::make_mut(&mut self.view).state = state;
        }
    }

    /// Applies a command as the caller to this copy of the state only. Nothing is proposed.
    pub(super) fn dry_run(
        &mut self,
        request: Option<Request>,
        command: Command,
    ) -> Result<Outcome, Rejected> {
        self.apply(self.caller.principal.clone(), request, command)
    }

    fn apply(
        &mut self,
        principal: Principal,
        request: Option<Request>,
        command: Command,
    ) -> Result<Outcome, Rejected> {
        let state = self.state();

        // A dry run must be refused like the proposal, and must not show the losses under rules that are only replayed.
        proposal::check(state, &command)?;

        let envelope = Envelope {
            at_ms: state.now_ms,
            wall_ms: crate::clock::wall_ms(),
            principal,
            request,
            origin: None,
            trace: telemetry::trace::current(),
            command,
        };
        let applied = state.apply(state.index + 1, envelope);
        Arc::make_mut(&mut self.view).state = applied.state;
        applied.reply
    }

    /// Like [`CallerView::dry_run`], but the outcome says what the command takes away, and whether it changes anything.
    pub(super) fn preview(
        &mut self,
        request: Option<Request>,
        command: Command,
    ) -> Result<v1::Outcome, Rejected> {
        let before = self.clone();
        let mut outcome: v1::Outcome = self.dry_run(request, command)?.into();
        let found = self.consequences(&before, &outcome, Run::Dry);
        add_consequences(&mut outcome, found);

        let changes = || {
            let events = self.state().events.after(before.state().revision());
            events.into_iter().flatten().flat_map(|event| &event.changes)
        };
        let unchanged = changes().all(|change| is_known(before.state(), change));
        let fingerprint = fingerprint::fingerprint(before.state(), changes(), &outcome);
        Ok(v1::Outcome { operation: String::new(), unchanged, fingerprint, ..outcome })
    }

    /// Refuses a command that the cluster would refuse, or that has a loss which needs an acceptance and lacks it.
    pub(super) fn ensure_accepted(
        mut self,
        request: Option<Request>,
        command: Command,
        accepted: &Accepted,
    ) -> Result<(), Rejected> {
        let before = self.clone();
        let outcome = self.dry_run(request, command)?.into();
        accepted.ensure(&self.consequences(&before, &outcome, Run::Real))
    }

    /// Counts the writes of rows since an earlier view.
    pub(super) fn changes_since(&self, before: &CallerView) -> usize {
        let events = self.state().events.after(before.state().revision());
        events.into_iter().flatten().map(|event| event.changes.len()).sum()
    }
}

/// Whether a change writes a row that the state has already, apart from the time of the write.
fn is_known(state: &State, change: &Change) -> bool {
    let Change::BackupPolicy(Row::Put(new)) = change else { return state.has_row(change) };
    let old = state.backup_policies.get(&new.name);
    old.is_some_and(|it| {
        (&it.project, &it.labels, &it.rules) == (&new.project, &new.labels, &new.rules)
    })
}
