//! Standbys: another cluster keeps passive copies of a project's VMs, and starts them in order if this one is lost.
//!
//! ```text
//!  source    every VM: checkpoint ─► sent ─► confirmed       the plan: rules and a list of VMs
//!                                     ▼                         ▼
//!  standby                      passive copies ──────────────► run: rehearsal, failover or switchover
//! ```
//!
//! Each cluster has its own row. Both can send, so that the copies go the other way after a failover. See
//! docs/adr/0055-a-standby-is-a-set-of-passive-copies.md.

mod command;
mod isolation;
mod lease;
mod plan;
mod replication;
mod response;
mod run;
mod start;
mod status;
mod switchover;
mod witness;

pub use command::StandbyCommand;
pub use isolation::Isolation;
pub(crate) use isolation::ensure_connected;
pub use lease::{LeaseReport, SiteLease};
pub use plan::{Plan, PlannedVm};
pub use replication::{CopyReport, Replication};
pub(crate) use replication::{ensure_not_needed, repair_references, undeleted};
pub use run::{Notification, Run, RunKind, RunVm, VmProgress};
pub(crate) use start::ensure_source_is_silent;
pub use status::CopyStatus;
pub use switchover::{Handover, Switchover};
pub use witness::{Claim, Grantor, Locks, Witness, WitnessReport};

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    health_check::HealthCheck,
    id::VmId,
    limit,
    name::Name,
    reference::{OnDelete, References, Target},
    rejected::{Rejected, Violation},
    remote::Destination,
    table::{Resource, identify},
    vm::Network,
    weekly::Schedule,
};

/// The label that leaves a VM out of its project's standby. Its value is the reason.
pub const EXEMPT_LABEL: &str = "no-standby";

/// A project's part in a standby.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Standby {
    /// The project in this cluster.
    pub project: Name,
    /// Set if its active VMs are copied to another cluster.
    pub outbound: Option<Outbound>,
    /// Set if another cluster sends copies here.
    pub inbound: Option<Arc<Inbound>>,
    /// The latest rehearsals and failovers here, oldest first. Only the last one can be unfinished.
    pub runs: Vec<Arc<Run>>,
    /// The private networks of rehearsals, each after the network that it replaces.
    pub twins: Vec<(Network, Name)>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The sending side of a standby.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outbound {
    /// The standby site.
    pub to: Destination,
    /// The user's objectives and checks.
    pub rules: Arc<Rules>,
    /// Set if it has a witness.
    pub lease: Option<Arc<SiteLease>>,
    /// The unfinished switchover.
    pub switchover: Option<Switchover>,
    /// Why the last switchover was rolled back.
    pub rolled_back: Option<String>,
    /// Why the standby site lacks the current plan.
    pub problem: Option<String>,
}

/// The receiving side of a standby.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Inbound {
    /// The source's latest plan.
    pub plan: Plan,
    /// When it arrived: lease time, milliseconds.
    pub received_ms: u64,
    /// The same in Unix milliseconds.
    pub received_wall_ms: u64,
    /// When the first plan arrived or the last rehearsal began, Unix milliseconds.
    pub rehearsed_wall_ms: u64,
    /// The copies that the plan no longer lists, each with the lease time since when, milliseconds.
    pub unlisted: BTreeMap<VmId, u64>,
    /// Why this cluster cannot read the source's lock at the witness.
    pub witness_problem: Option<String>,
}

/// The objectives and checks of a standby.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// The recovery point objective: the greatest age of a copy, seconds. Copies are updated twice as often.
    pub rpo_s: u32,
    /// The recovery time objective: the time from the beginning of a run to its last check, seconds.
    pub rto_s: u32,
    /// The check of each VM that has none in `checks`. `None`: it is up once its guest runs.
    pub check: Option<HealthCheck>,
    /// The checks of single VMs, by name.
    pub checks: BTreeMap<Name, HealthCheck>,
    /// The timeout for each VM to come up, seconds.
    pub timeout_s: u32,
    /// A rehearsal begins once in each of these windows.
    pub rehearsals: Option<Schedule>,
}

impl Rules {
    /// The default of `rpo_s`.
    pub const DEFAULT_RPO_S: u32 = 15 * 60;
    /// The default of `rto_s`.
    pub const DEFAULT_RTO_S: u32 = 30 * 60;
    /// The default of `timeout_s`.
    pub const DEFAULT_TIMEOUT_S: u32 = 5 * 60;

    /// The check of the VM with this name.
    #[must_use]
    pub fn check_of(&self, vm: &Name) -> Option<&HealthCheck> {
        self.checks.get(vm).or(self.check.as_ref())
    }

    fn validate(&self) -> Result<(), Rejected> {
        let max = limit::OBJECTIVE_S_MAX;
        let is_valid = self.check.iter().chain(self.checks.values()).all(HealthCheck::is_valid);
        let schedule = self.rehearsals.as_ref().and_then(|it| it.problem(false));
        let violations = [
            Violation::check_range("rpo_seconds", self.rpo_s, limit::RPO_S_MIN..=max),
            Violation::check_range("rto_seconds", self.rto_s, 1..=max),
            Violation::check_range("timeout_seconds", self.timeout_s, 1..=limit::BOOT_TEST_S_MAX),
            Violation::check_range("checks", self.checks.len(), 0..=limit::STANDBY_VMS_MAX),
            (!is_valid).then(|| Violation::new("checks", HealthCheck::EXPECTED)),
            schedule.map(|message| Violation::new("rehearsals", message)),
        ];
        Rejected::check_violations(violations.into_iter().flatten().collect())
    }
}

impl Resource for Standby {
    identify! {
        "standby", |row| key: Name = row.project.clone(),
        name: row.project.as_str(), project: Some(&row.project)
    }

    fn text_bytes(&self) -> usize {
        /// A VM's name and a short message.
        const VM_BYTES: usize = 128;
        let planned = self.inbound.as_ref().map_or(0, |it| it.plan.vms.len());
        VM_BYTES * (planned + self.runs.iter().map(|run| run.vms.len()).sum::<usize>())
    }
    fn deletion_refusal(&self, project: &Name, _: usize) -> String {
        format!("project {project} has a standby; delete it first")
    }

    fn references(&self) -> References {
        let site =
            self.outbound.as_ref().map(|it| (Target::Provider(it.to.provider), "standby site"));
        let witness = self.lease().map(|it| Target::Provider(it.provider));
        let claim = self.inbound.as_ref().and_then(|it| it.plan.claim.as_ref());
        let claimed = claim.map(|it| Target::Region(it.cluster.clone(), it.project.to_string()));
        let all =
            site.into_iter().chain(witness.into_iter().chain(claimed).map(|it| (it, "witness")));
        let user = |role| {
            format!(
                "is the {role} of project {}; change or delete that standby first",
                self.project
            )
        };
        all.map(|(target, role)| (target, OnDelete::Refuse(user(role)))).collect()
    }

    fn target(&self) -> Option<Target> {
        self.outbound.as_ref().map(|_| Target::Outbound(self.project.clone()))
    }
}

impl State {
    /// The sending side of a project's standby.
    #[must_use]
    pub fn outbound(&self, project: &Name) -> Option<&Outbound> {
        self.standbys.get(project)?.outbound.as_ref()
    }
}

fn find(state: &State, project: &Name) -> Result<Standby, Rejected> {
    let row = state.standbys.get(project).map(|row| Standby::clone(row));
    row.ok_or_else(|| Rejected::not_found("standby of project", project))
}

fn find_or_new(state: &State, project: &Name) -> Standby {
    find(state, project).unwrap_or_else(|_| Standby {
        project: project.clone(),
        outbound: None,
        inbound: None,
        runs: Vec::new(),
        twins: Vec::new(),
        revision: Revision::ZERO,
    })
}

/// Takes the steps that follow from a change of a VM or its instance.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    isolation::reconcile(draft, id);
    switchover::reconcile(draft, id);
    if let Some(project) = draft.state().vms.get(&id).map(|vm| vm.project.clone()) {
        run::advance(draft, &project);
    }
}

/// Takes the steps that follow from the time.
pub(crate) fn tick(draft: &mut Draft) {
    for project in draft.state().standbys.keys().cloned().collect::<Vec<_>>() {
        replication::begin_due_rounds(draft, &project);
        lease::shrink_claim(draft, &project);
        switchover::advance(draft, &project);
        run::advance(draft, &project);
        isolation::retry_failed(draft, &project);
        isolation::remove_unused_twins(draft, &project);
    }
}
