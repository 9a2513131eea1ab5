//! Advice and savings, restricted to the VMs of the caller's project.

use domain::{
    advice::{self, Advice, AdviceId, AdviceStatus},
    name::Name,
};
use proto::{convert, v1};
use tonic::Status;

use super::CallerView;
use crate::api::{
    errors::Refused,
    list::{LazyRow, page},
};

impl CallerView {
    pub(in crate::api) fn advice(&self, id: AdviceId) -> Result<&Advice, Refused> {
        let row = self.state().advice.get(&id).map(|row| &**row);
        Ok(row.filter(|row| self.sees_row(*row)).ok_or_else(|| advice::not_found(id))?)
    }

    pub(in crate::api) fn show_advice(&self, row: &Advice) -> v1::Advice {
        let mut shown = convert::advice::advice(self.state(), row);
        self.redact_message(&mut shown.message);
        shown
    }

    /// Resolves the project of a list. `None`: all projects and hosts.
    fn advice_scope(&self, project: &str) -> Result<Option<Name>, Refused> {
        match project {
            "" | "-" => Ok(self.caller_project().cloned()),
            name => self.existing_project(name).map(Some),
        }
    }

    /// A page of advice, with the plan's sums. It may visit every VM.
    pub(in crate::api) fn list_advice(
        &self,
        message: v1::ListAdviceRequest,
    ) -> Result<v1::ListAdviceResponse, Status> {
        let (state, project) = (self.state(), self.advice_scope(&message.project)?);
        let rows = state.advice.values().filter(|row| {
            let waits = matches!(row.status, AdviceStatus::Proposed | AdviceStatus::Scheduled);
            (message.all || waits || row.status.is_running())
                && (project.is_none() || row.project == project)
        });
        let rows = rows.map(|row| {
            let key = format!("{}{:016x}", descending(row.proposal.saves_micros_per_month), row.id);
            LazyRow::new(key, || self.show_advice(row))
        });
        let mut rows: Vec<_> = rows.collect();
        rows.sort_unstable_by(|a, b| a.key.cmp(&b.key));
        let scope = format!("{}/{}", message.project, message.all);
        let (advice, next_page_token) =
            page(message.page, "novacron.v1.Advice", &scope, rows.into_iter())?;
        let plan = convert::advice::plan(state, project.as_ref());
        Ok(v1::ListAdviceResponse { advice, next_page_token, revision: self.revision(), ..plan })
    }

    /// A page of savings, with their sums. It may visit every VM.
    pub(in crate::api) fn list_savings(
        &self,
        message: v1::ListSavingsRequest,
    ) -> Result<v1::ListSavingsResponse, Status> {
        let (state, project) = (self.state(), self.advice_scope(&message.project)?);
        let rows = state.savings.values().rev();
        let rows = rows.filter(|row| project.is_none() || row.project == project);
        let rows = rows.map(|row| {
            LazyRow::new(descending(row.advice), || convert::advice::saving(state, row))
        });
        let (savings, next_page_token) =
            page(message.page, "novacron.v1.Saving", &message.project, rows)?;
        let sums = convert::advice::ledger(state, project.as_ref());
        Ok(v1::ListSavingsResponse { savings, next_page_token, revision: self.revision(), ..sums })
    }
}

/// Returns a key that sorts the highest number first.
fn descending(number: u64) -> String {
    format!("{:016x}", u64::MAX - number)
}
