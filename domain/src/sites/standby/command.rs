//! Commands for standbys.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    CopyReport, LeaseReport, Outbound, Plan, Rules, Standby, Witness, WitnessReport, find,
    find_or_new, lease, plan, replication, run, start, switchover, witness,
};
use crate::{
    Draft, Fence, State,
    id::VmId,
    name::Name,
    rejected::{Reason, Rejected},
    remote::{self, Destination, Term},
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about the standby of a project, which its first field names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum StandbyCommand {
    /// Begins to copy the project's VMs to another cluster, or changes the rules for that.
    Set(Name, Destination, Box<Rules>, Option<Witness>),
    /// Stops copying, and forgets the plan and the reports. Passive copies stay.
    Delete(Name),
    /// Records the user's confirmation that the standby site has not taken over. Waiting guests then start, and a
    /// site lease whose witness was removed ends.
    Confirm(Name),
    /// Stops all guests, sends their last writes, and lets the standby site start them.
    SwitchOver(Name),
    /// Starts the copies in private networks, checks them, and discards what they have written.
    Rehearse(Name),
    /// The same, because a window of the schedule has begun.
    RehearseBySchedule(Name),
    /// Activates and starts the copies. The user confirms that the source is off.
    FailOver {
        /// The project.
        project: Name,
        /// Whether to do so even if the source has just sent its plan.
        force: bool,
    },
    /// Ends a rehearsal, or rolls back a switchover.
    Cancel(Name),
    /// Stores the plan of the source cluster. An older one does nothing.
    Receive(Name, Box<Plan>),
    /// Reports that the standby site has a plan with these handed-over VMs, or why it has not.
    Sent(Name, Result<Vec<(VmId, Term)>, String>),
    /// Reports on the copy of a VM. An outdated report does nothing.
    Report {
        /// The VM.
        vm: VmId,
        /// Its term when the node began.
        term: Term,
        /// The lease of its host at that time.
        lease: Fence,
        /// The result.
        report: CopyReport,
    },
    /// Reports the result of a VM's check in a run.
    Checked {
        /// The VM.
        vm: VmId,
        /// The number of its instance's starts, which identifies the guest.
        starts: u32,
        /// `None`: it has passed.
        problem: Option<String>,
    },
    /// Reports the result of the program that follows the run with this number. `None`: no program is configured.
    Notified(Name, u32, Option<Result<(), String>>),
    /// Reports on the site lease of a source.
    Lease(Name, LeaseReport),
    /// Reports on the source's lock at the witness. Fails over if both of its locks have expired.
    Witnessed(Name, WitnessReport),
}

impl ResourceCommand for StandbyCommand {
    fn facts(&self) -> Facts {
        match self {
            StandbyCommand::Set(..) | StandbyCommand::Receive(..) | StandbyCommand::Rehearse(_) => {
                Facts::OPERATOR.grows()
            }
            StandbyCommand::Delete(_)
            | StandbyCommand::Confirm(_)
            | StandbyCommand::SwitchOver(_)
            | StandbyCommand::FailOver { .. }
            | StandbyCommand::Cancel(_) => Facts::OPERATOR,
            StandbyCommand::RehearseBySchedule(_)
            | StandbyCommand::Sent(..)
            | StandbyCommand::Lease(..)
            | StandbyCommand::Witnessed(..)
            | StandbyCommand::Report { .. }
            | StandbyCommand::Checked { .. }
            | StandbyCommand::Notified(..) => Facts::NODE,
        }
    }

    fn scope(&self, _: &State) -> CommandScope {
        self.project().map_or(CommandScope::Cluster, CommandScope::project)
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        if let Some(project) = self.project() {
            draft.reply_object(Standby::KIND, project);
        }
        match self {
            StandbyCommand::Set(project, to, rules, witness) => {
                set(draft, &project, to, *rules, witness)
            }
            StandbyCommand::Lease(project, report) => lease::record(draft, &project, report),
            StandbyCommand::Witnessed(project, report) => witness::record(draft, &project, report),
            StandbyCommand::Delete(project) => delete(draft, &project),
            StandbyCommand::Confirm(project) => replication::confirm_all(draft, &project),
            StandbyCommand::SwitchOver(project) => switchover::begin(draft, &project),
            StandbyCommand::Rehearse(project) | StandbyCommand::RehearseBySchedule(project) => {
                start::rehearsal(draft, &project)
            }
            StandbyCommand::FailOver { project, force } => start::failover(draft, &project, force),
            StandbyCommand::Cancel(project) => cancel(draft, &project),
            StandbyCommand::Receive(project, plan) => plan::receive(draft, &project, *plan),
            StandbyCommand::Sent(project, result) => plan::record_sent(draft, &project, result),
            StandbyCommand::Report { vm, term, lease, report } => {
                replication::record(draft, vm, (term, lease), report)
            }
            StandbyCommand::Checked { vm, starts, problem } => {
                run::record_check(draft, vm, starts, problem)
            }
            StandbyCommand::Notified(project, number, result) => {
                run::record_notification(draft, &project, number, result)
            }
        }
    }
}

impl StandbyCommand {
    const fn project(&self) -> Option<&Name> {
        match self {
            StandbyCommand::Set(project, ..)
            | StandbyCommand::Delete(project)
            | StandbyCommand::Confirm(project)
            | StandbyCommand::SwitchOver(project)
            | StandbyCommand::Rehearse(project)
            | StandbyCommand::RehearseBySchedule(project)
            | StandbyCommand::FailOver { project, .. }
            | StandbyCommand::Cancel(project)
            | StandbyCommand::Receive(project, _)
            | StandbyCommand::Sent(project, _)
            | StandbyCommand::Lease(project, _)
            | StandbyCommand::Witnessed(project, _)
            | StandbyCommand::Notified(project, ..) => Some(project),
            StandbyCommand::Report { .. } | StandbyCommand::Checked { .. } => None,
        }
    }
}

fn set(
    draft: &mut Draft,
    project: &Name,
    to: Destination,
    rules: Rules,
    witness: Option<Witness>,
) -> Result<(), Rejected> {
    remote::check_standby_site(draft, project, &to)?;
    rules.validate()?;
    let mut row = find_or_new(draft.state(), project);
    row.ensure_no_switchover(draft.state())?;
    let site = |it: &Destination| (it.provider, it.project.clone());
    if row.outbound.as_ref().is_some_and(|old| site(&old.to) != site(&to)) {
        let message = format!("project {project} has a standby at another site; delete that first");
        return Err(Rejected::new(Reason::FieldImmutable, message));
    }
    let (rules, lease) = (Arc::new(rules), lease::with_witness(draft, &row, &to, witness)?);
    row.outbound =
        Some(Outbound { to, rules, lease, switchover: None, rolled_back: None, problem: None });
    draft.put(row);
    Ok(())
}

fn delete(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let row = find(draft.state(), project)?;
    if row.lease().is_some() {
        let wait = draft.state().standby_wait(&row).map(|wait| wait.to_string());
        let message =
            wait.unwrap_or_else(|| "the standby has a witness; remove that first".to_owned());
        return Err(Rejected::new(Reason::VmState, message));
    }
    row.ensure_no_run(draft.state())?;
    row.ensure_no_switchover(draft.state())?;
    for vm in draft.state().vms_in(project).cloned().collect::<Vec<_>>() {
        replication::stop(draft, &vm);
    }
    super::isolation::remove_unused_twins(draft, project);
    draft.delete::<Standby>(project.clone());
    Ok(())
}

fn cancel(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let row = find(draft.state(), project)?;
    if switchover::roll_back(draft, &row, "a user has cancelled it") || run::cancel(draft, row) {
        return Ok(());
    }
    let message = format!("project {project} has no rehearsal or switchover that can be cancelled");
    Err(Rejected::new(Reason::VmState, message))
}
