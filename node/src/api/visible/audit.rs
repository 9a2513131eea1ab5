//! The audit trail: who may read which records, and which reads it records.

use domain::principal::Role;
use raft_store::audit::Filter;

use super::CallerView;
use crate::api::{call, errors::Refused};

impl CallerView {
    /// Limits a search to the caller's project. An earlier project of the same name is not the caller's.
    pub(in crate::api) fn restrict_audit(&self, filter: Filter) -> Result<Filter, Refused> {
        let project = self.owner(&filter.project)?.map(|it| it.to_string()).unwrap_or_default();
        Ok(Filter { project, revision: self.project_created_at().as_u64(), ..filter })
    }

    /// Notes that a watch begins which may show user data.
    pub(in crate::api) fn note_watch_of_user_data(&self, project: &str) {
        if self.role() >= Role::Operator {
            let project = self.owner(project).ok().flatten();
            call::note_user_data(project.as_ref().map_or("", |it| it.as_str()));
        }
    }
}
