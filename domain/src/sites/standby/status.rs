//! The state of a standby's copies and the findings of its runs, for users and alerts.

use std::sync::Arc;

use super::{Notification, Run, RunKind, Standby, VmProgress};
use crate::{State, limit, name::Name, vm::Vm};

/// The age at which a rehearsal no longer counts, milliseconds.
const REHEARSAL_AGE_MS_MAX: u64 = 90 * 86_400_000;

/// The copy of one VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyStatus {
    /// The VM's name.
    pub name: Name,
    /// The VMs that start before it.
    pub after: Vec<Name>,
    /// The age of its data, seconds. `None`: it has no copy.
    pub age_s: Option<u64>,
    /// The greatest age that the rules allow, seconds.
    pub rpo_s: u32,
    /// Why it is not updated; can be empty.
    pub problem: String,
}

/// Formats a duration with one unit.
fn duration_text(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} hours", seconds / 3_600),
        _ => format!("{} days", seconds / 86_400),
    }
}

fn age_fault(age_s: u64, rpo_s: u32) -> Option<String> {
    let (age, rpo) = (duration_text(age_s), duration_text(rpo_s.into()));
    (age_s > rpo_s.into()).then(|| format!("its copy is {age} old, and the RPO is {rpo}"))
}

impl CopyStatus {
    /// Says why the copy misses the objective, if it does.
    #[must_use]
    pub fn fault(&self) -> Option<String> {
        let fault = match self.age_s {
            Some(age_s) => age_fault(age_s, self.rpo_s)?,
            None => "it has no copy".to_owned(),
        };
        Some(if self.problem.is_empty() { fault } else { format!("{fault}: {}", self.problem) })
    }
}

impl Run {
    /// The time until the last VM was up, milliseconds. VMs that failed count only if others waited for them.
    #[must_use]
    pub fn recovery_ms(&self) -> u64 {
        let up = self.vms.iter().filter_map(|vm| {
            let VmProgress::Up(_, up_ms) = vm.progress else { return None };
            Some(up_ms)
        });
        u64::from(self.detection_s) * 1_000 + up.max().unwrap_or(0)
    }

    /// Lists all that has missed an objective or failed.
    #[must_use]
    pub fn findings(&self) -> Vec<String> {
        let mut findings = Vec::new();
        for vm in &self.vms {
            if let VmProgress::Failed(reason) = &vm.progress {
                findings.push(format!("VM {}: {reason}", vm.name));
            }
            let age = vm.age_s.and_then(|age_s| age_fault(age_s, self.rules.rpo_s));
            findings.extend(age.map(|fault| format!("VM {}: {fault}", vm.name)));
        }
        let (took_s, rto_s) = (self.recovery_ms().div_ceil(1_000), self.rules.rto_s.into());
        if took_s > rto_s {
            let (took, rto) = (duration_text(took_s), duration_text(rto_s));
            findings.push(format!("the last VM was up after {took}, and the RTO is {rto}"));
        }
        if let Notification::Failed(reason) = &self.notification {
            findings.push(format!("the program for DNS failed: {reason}"));
        }
        findings
    }
}

impl Standby {
    /// The newest rehearsal that ran to its end.
    #[must_use]
    pub fn last_rehearsal(&self) -> Option<&Arc<Run>> {
        let is_complete = |run: &&Arc<Run>| run.took_ms.is_some() && !run.is_cancelled;
        self.runs.iter().filter(is_complete).rfind(|run| run.kind == RunKind::Rehearsal)
    }
}

impl State {
    fn age_s(&self, wall_ms: u64) -> u64 {
        self.last_wall_ms.saturating_sub(wall_ms) / 1_000
    }

    /// Says why an active VM's copy is not updated; can be empty.
    pub(super) fn copy_problem(&self, vm: &Vm) -> String {
        let problem = match vm.replication() {
            Some(it) if it.sending.is_some() || it.handover.is_some() => it.problem.clone(),
            it => self.round_obstacle(vm).or_else(|| it?.problem.clone()),
        };
        crate::vm::redact_hosts(&problem.unwrap_or_default())
    }

    /// The copies that this cluster sends.
    #[must_use]
    pub fn outbound_copies(&self, row: &Standby) -> Vec<CopyStatus> {
        let Some(outbound) = &row.outbound else { return Vec::new() };
        let status = |(position, vm): (usize, &Arc<Vm>)| {
            let (delivered, max) =
                (vm.replication().and_then(|it| it.delivered), limit::STANDBY_VMS_MAX);
            let (age_s, problem) = match position < max {
                true => (delivered.map(|(_, wall_ms)| self.age_s(wall_ms)), self.copy_problem(vm)),
                false => (None, format!("a standby has {max} VMs at most; split the project")),
            };
            CopyStatus {
                name: vm.name.clone(),
                after: vm.spec.failover_after.clone(),
                age_s,
                rpo_s: outbound.rules.rpo_s,
                problem,
            }
        };
        self.vms_in(&row.project)
            .filter(|vm| self.belongs_in_standby(vm))
            .enumerate()
            .map(status)
            .collect()
    }

    /// The copies that this cluster should have.
    #[must_use]
    pub fn inbound_copies(&self, row: &Standby) -> Vec<CopyStatus> {
        let Some(inbound) = &row.inbound else { return Vec::new() };
        let statuses = self.standby_vms(row, inbound).map(|(planned, copy)| CopyStatus {
            name: planned.name.clone(),
            after: copy.map(|vm| vm.spec.failover_after.clone()).unwrap_or_default(),
            age_s: copy
                .and_then(|vm| self.newest_checkpoint(vm.id))
                .map(|it| self.age_s(it.created_wall_ms)),
            rpo_s: inbound.plan.rules.rpo_s,
            problem: planned.problem.clone(),
        });
        statuses.collect()
    }

    /// Lists the copies that miss their objective, in either direction, and the fault of the witness.
    #[must_use]
    pub fn standby_faults(&self, row: &Standby) -> Vec<String> {
        let copies = self.outbound_copies(row).into_iter().chain(self.inbound_copies(row));
        let faults = copies.filter_map(|it| Some(format!("VM {}: {}", it.name, it.fault()?)));
        faults.chain(self.witness_fault(row)).collect()
    }

    /// Lists the findings of the last rehearsal. It is a finding too if none is recent.
    #[must_use]
    pub fn rehearsal_faults(&self, row: &Standby) -> Vec<String> {
        let Some(inbound) =
            row.inbound.as_ref().filter(|it| self.standby_vms(row, it).next().is_some())
        else {
            return Vec::new();
        };
        let last = row.last_rehearsal();
        let wall_ms = last.map_or(inbound.rehearsed_wall_ms, |run| run.begun_wall_ms);
        let is_old = self.last_wall_ms > wall_ms + REHEARSAL_AGE_MS_MAX;
        let old =
            is_old.then(|| format!("no rehearsal for {}", duration_text(self.age_s(wall_ms))));
        last.map(|run| run.findings()).into_iter().flatten().chain(old).collect()
    }
}
