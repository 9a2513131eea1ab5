//! Recoveries: the VMs of lost hosts come back from their backups, on own hosts or on rented ones. A rehearsal does the
//! same with copies, and removes them again.
//!
//! The ticks take all steps, so neither a client nor a leader has to survive one. See
//! docs/adr/0099-a-recovery-is-a-row-that-restores-vms-under-their-ids.md.
//!
//! ```text
//!  begin ─► Hosts ─► Restoring ─► Cleaning (only a rehearsal) ─► Ended
//! ```

mod adapt;
mod command;
mod failover;
mod hosts;
mod names;
mod plan;
mod rehearsal;
mod selection;
mod source;
mod steps;

pub use command::{Checks, Cloud, HostIds, NewRecovery, RecoveryCommand, RecoveryRequest};
pub(crate) use failover::{failover_obstacle, placement_obstacle};
pub use hosts::Machines;
pub(crate) use steps::tick;

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    health_check::HealthCheck,
    id::{BackupId, VmId},
    name::Name,
    table::{Resource, identify},
    variants::variants,
};

/// A recovery or a rehearsal, and its report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recovery {
    /// It counts the cluster's recoveries and rehearsals from 1.
    pub number: u64,
    /// The request.
    pub request: Arc<RecoveryRequest>,
    /// The machines that it rents, if any.
    pub machines: Option<Machines>,
    /// The rented hosts, by the VMs of their machines.
    pub hosts: Vec<VmId>,
    /// Its VMs, by project and name.
    pub vms: Vec<RecoveryVm>,
    /// In a rehearsal: the temporary project for each project.
    pub projects: BTreeMap<Name, Name>,
    /// The work that it leaves to an admin.
    pub notes: Vec<String>,
    /// The current step.
    pub step: Step,
    /// When that step began: lease time, milliseconds.
    pub since_ms: u64,
    /// Its beginning: lease time, milliseconds.
    pub begun_ms: u64,
    /// The same in Unix milliseconds.
    pub begun_wall_ms: u64,
    /// The time until each VM was up or had failed, milliseconds. `None` until then.
    pub took_ms: Option<u64>,
    /// Whether a user has ended it early.
    pub is_cancelled: bool,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The steps of a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Step {
    /// It waits for its hosts.
    Hosts,
    /// Its VMs are restored, and boot.
    Restoring,
    /// A rehearsal deletes its copies, and returns its hosts.
    Cleaning,
    /// Only its report is left.
    Ended,
}

variants!(Step: as_str);

/// A VM in a recovery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecoveryVm {
    /// The VM's id.
    pub id: VmId,
    /// The VM's project.
    pub project: Name,
    /// The VM's name.
    pub name: Name,
    /// Its name before, if a newer VM has taken that.
    pub former_name: Option<Name>,
    /// The backup, and the time of its data in Unix milliseconds. `None` if the VM has none, or comes from its image.
    pub backup: Option<(BackupId, u64)>,
    /// In a rehearsal: its copy, once that exists.
    pub copy: Option<VmId>,
    /// See [`VmSpec::failover_priority`](crate::vm::VmSpec::failover_priority).
    pub priority: u8,
    /// See [`VmSpec::failover_after`](crate::vm::VmSpec::failover_after).
    pub after: Vec<Name>,
    /// The ways in which it differs from the VM that was lost.
    pub changes: Vec<String>,
    /// The VM's progress or result.
    pub progress: Progress,
}

/// The progress of a VM. Times are milliseconds since the recovery began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Progress {
    /// It waits for hosts, or for the VMs that go first.
    Waiting,
    /// Its turn came at this time, and it gets a host and its disks.
    Restoring(u64),
    /// It has had its disks since this time. The text is the last failure of its check.
    Booting(u64, String),
    /// The VM came up at this time.
    Up(u64),
    /// The VM's disks are restored. The VM was stopped before, and stays stopped.
    Stopped,
    /// It is left out on purpose, for this reason.
    Skipped(String),
    /// It did not come up, for this reason.
    Failed(String),
}

impl Progress {
    const fn is_active(&self) -> bool {
        matches!(self, Progress::Restoring(_) | Progress::Booting(..))
    }

    const fn is_pending(&self) -> bool {
        self.is_active() || matches!(self, Progress::Waiting)
    }
}

impl RecoveryVm {
    /// The VM whose guest is to come up: itself, or its copy.
    #[must_use]
    pub fn target(&self) -> VmId {
        self.copy.unwrap_or(self.id)
    }
}

impl Recovery {
    /// Returns the guests whose checks are due, each with its check and that check's last failure.
    pub fn due_checks(&self) -> impl Iterator<Item = (VmId, &HealthCheck, &str)> {
        self.vms.iter().filter_map(|vm| {
            let Progress::Booting(_, problem) = &vm.progress else { return None };
            Some((vm.target(), self.request.checks.of(&vm.name)?, problem.as_str()))
        })
    }
}

impl Resource for Recovery {
    identify! { "recovery", |row| key: u64 = row.number, name: "", project: None }

    fn text_bytes(&self) -> usize {
        /// A VM's names and a short message.
        const VM_BYTES: usize = 192;
        VM_BYTES * self.vms.len()
    }
}

impl State {
    /// The recovery or rehearsal whose VMs are not all up or failed yet.
    #[must_use]
    pub fn current_recovery(&self) -> Option<&Arc<Recovery>> {
        self.recoveries.values().next_back().filter(|row| row.step < Step::Cleaning)
    }
}
