//! Credentials and members. A project sees its own.

use domain::{
    credential::{Credential, Only},
    id::CredentialId,
    member::Member,
    name::Name,
    principal::Principal,
    scope::Scope,
    vm::Vm,
};
use proto::Method;

use super::CallerView;
use crate::{
    api::{
        auth::{Caller, POST_LOAD},
        change::not_found,
        errors::Refused,
        find_by_id_or_name,
    },
    clock::wall_ms,
};

impl CallerView {
    pub(in crate::api) fn credentials(&self) -> impl Iterator<Item = &Credential> {
        let rows = self.state().credentials.values().map(|row| &**row);
        rows.filter(|row| self.sees_row(*row))
    }

    pub(in crate::api) fn members(&self) -> impl Iterator<Item = &Member> {
        let rows = self.state().members.values().map(|row| &**row);
        rows.filter(|row| self.sees_row(*row))
    }

    /// Resolves a request's scope. Empty means the caller's own.
    pub(in crate::api) fn scope(&self, project: &str) -> Result<Scope, Refused> {
        Ok(self.owner(project)?.map_or(Scope::Cluster, Scope::Project))
    }

    /// Like [`CallerView::scope`], for new rights. An unset variable must not give them in the whole cluster.
    pub(in crate::api) fn chosen_scope(&self, project: &str) -> Result<Scope, Refused> {
        if project.is_empty() && self.caller_project().is_none() {
            let remedy = "is required: name one, or write `-` for the whole cluster (on the command line, --cluster)";
            return Err(proto::convert::invalid("project", remedy).into());
        }
        self.scope(project)
    }

    /// Whether an event's author is a credential of another project.
    pub(super) fn is_foreign_author(&self, author: &str) -> bool {
        let id = author.strip_prefix("credential:").and_then(|id| id.parse().ok());
        id.is_some_and(|id| self.is_foreign_credential(id))
    }

    /// Whether a credential belongs to another project than the caller's. A deleted credential counts as foreign, since
    /// its project is unknown.
    pub(super) fn is_foreign_credential(&self, id: CredentialId) -> bool {
        let Some(own) = self.caller_project() else { return false };
        let row = self.state().credentials.get(&id);
        row.is_none_or(|row| row.scope.project().is_some_and(|project| project != own))
    }

    /// Tells why a credential may make a call about a VM, or why not. It asks the same checks as the call.
    pub(in crate::api) fn check_credential(
        &self,
        row: &Credential,
        method: &Method,
        vm: Option<&Vm>,
    ) -> Result<String, String> {
        let (principal, now) = (Principal::Credential(row.id), wall_ms());
        if let Some(Only::Load(group)) =
            row.only.as_ref().filter(|_| method.name == POST_LOAD && row.is_valid(now))
        {
            return Ok(format!("it may post the load of VM group {group}"));
        }
        let rights = self.state().rights_of(&principal, now).map_err(|error| error.message)?;
        let holder =
            CallerView::new(self.view.clone(), Caller { principal, rights, session: None });
        let allowed = holder.caller.authorize(method.needs, method.action);
        allowed.map_err(|status| status.message().to_owned())?;
        let labels = holder.grant().into_iter().flat_map(|grant| &grant.labels);
        let labels =
            labels.map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(",");
        let scope =
            row.scope.project().map_or("the cluster".to_owned(), |it| format!("project {it}"));
        match (vm.filter(|vm| !holder.sees_row(*vm)), holder.grant()) {
            (Some(vm), _) if !holder.sees_project(&vm.project) => Err(format!(
                "VM {} is in project {}; the credential has a role in {scope} only",
                vm.name, vm.project
            )),
            (Some(vm), _) => Err(format!(
                "the credential sees only VMs with {labels}, and VM {} is not one",
                vm.name
            )),
            (None, None) => Ok(format!("it has the role {} in {scope}", row.role)),
            (None, Some(grant)) if labels.is_empty() => {
                Ok(format!("it has {grant} for all VMs in {scope}"))
            }
            (None, Some(grant)) => {
                Ok(format!("it has {grant} for the VMs with {labels} in {scope}"))
            }
        }
    }

    /// A credential by its id, or by its name in a scope.
    pub(in crate::api) fn credential(
        &self,
        project: &str,
        text: &str,
    ) -> Result<&Credential, Refused> {
        let scope = self.scope(project)?;
        let is_valid = |row: &&Credential, name: &Name| {
            !row.revoked && row.scope == scope && row.name == *name
        };
        let found = find_by_id_or_name(
            text,
            |id: CredentialId| self.credentials().find(|row| row.id == id),
            |name| self.credentials().find(|row| is_valid(row, &name)),
        );
        found.ok_or_else(|| not_found("credential", text).into())
    }
}
