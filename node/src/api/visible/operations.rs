//! Operations. Only callers with a cluster role see operations on hosts or on the cluster.

use domain::{id::OperationId, operation::Operation};
use proto::{convert, v1};

use super::CallerView;
use crate::api::{change::not_found, errors::Refused};

impl CallerView {
    pub(in crate::api) fn operation(&self, text: &str) -> Result<&Operation, Refused> {
        let id: OperationId = convert::id("operation", text)?;
        let found = self.state().operations.get(&id).map(|row| &**row);
        let found = found.filter(|row| self.sees_operation(row));
        found.ok_or_else(|| not_found("operation", text).into())
    }

    pub(in crate::api) fn operations(&self) -> impl Iterator<Item = &Operation> {
        let rows = self.state().operations.values().map(|row| &**row);
        rows.filter(|row| self.sees_operation(row))
    }

    pub(super) fn sees_operation(&self, row: &Operation) -> bool {
        self.sees_row(row) && row.accepted_revision >= self.project_created_at()
    }

    /// Converts an operation. A project does not see the queue's length, which would reveal the cluster's load.
    pub(in crate::api) fn show_operation(&self, row: &Operation) -> v1::Operation {
        match self.sees_cluster() {
            true => convert::operation::operation_with_reason(self.state(), row),
            false => {
                let mut operation = convert::operation::operation_for_project(self.state(), row);
                self.redact_operation(&mut operation);
                operation
            }
        }
    }

    pub(super) fn redact_operation(&self, operation: &mut v1::Operation) {
        self.redact_message(&mut operation.message);
    }
}
