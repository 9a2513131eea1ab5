//! Credentials and members. A project sees its own.

use domain::{credential::Credential, id::CredentialId, member::Member, name::Name, scope::Scope};

use super::CallerView;
use crate::api::{change::not_found, errors::Refused, find_by_id_or_name};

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
