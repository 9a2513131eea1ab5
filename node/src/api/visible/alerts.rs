//! Alerts. A project sees those about itself and its VMs.

use domain::{
    alert::{Alert, AlertState, Subject},
    name::Name,
    rejected::{Reason, Rejected},
};
use proto::{convert, v1};

use super::CallerView;
use crate::{api::errors::Refused, clock::wall_ms};

impl CallerView {
    pub(in crate::api) fn alerts(&self) -> impl Iterator<Item = &Alert> {
        self.state().alerts.values().map(|row| &**row).filter(|row| self.sees_row(*row))
    }

    /// Finds a rule's alert for the named object. VMs are looked up in `project`.
    pub(in crate::api) fn alert(
        &self,
        rule: &Name,
        project: &Name,
        name: &str,
    ) -> Result<&Alert, Refused> {
        let is_match = |alert: &&Alert| {
            let is_in_project = alert.project.as_ref().is_none_or(|it| it == project);
            alert.name == name && (is_in_project || matches!(alert.subject, Subject::Project(_)))
        };
        let found = self.state().alerts_of(rule).filter(|row| self.sees_row(*row)).filter(is_match);
        // A deleted object of the same name may have left a resolved alert; prefer the unresolved one.
        let found = found.min_by_key(|alert| alert.state == AlertState::Resolved);
        let text: String = name.chars().take(64).collect();
        let missing = format!("rule {rule} has no alert for {text}");
        found.ok_or_else(|| Rejected::new(Reason::NotFound, missing).into())
    }

    pub(in crate::api) fn show_alert(&self, row: &Alert) -> v1::Alert {
        let mut alert = convert::alert::alert(self.state(), row, wall_ms());
        self.redact_message(&mut alert.summary);
        alert
    }
}
