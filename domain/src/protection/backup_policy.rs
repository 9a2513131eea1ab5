//! Backup policies: when the VMs of a project, or VMs with certain labels, are backed up, and how long backups are kept.
//! A policy without a store takes snapshots instead, or keeps a replica.
//!
//! A VM has at most one policy of each of the three kinds. Each is chosen as a migration policy is.

mod calendar;
mod command;
mod due;
mod former;
mod retention;
mod scheduler;

pub use command::BackupPolicyCommand;
pub use former::FormerRetention;
pub use scheduler::Scheduler;

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    backup::{EXEMPT_LABEL, TestOptions},
    disk::Layer,
    label::{self, Labels},
    name::Name,
    project::canary_name,
    table::{Resource, identify},
    vm::{Selector, Vm, VmSpec},
};

/// A schedule of backups or snapshots for the VMs that match a project and labels.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupPolicy {
    /// Unique in the cluster.
    pub name: Name,
    /// Matches the VMs of this project. `None`: all projects.
    pub project: Option<Name>,
    /// Matches the VMs that have all these labels.
    pub labels: Labels,
    /// The schedule, store and retention for the matching VMs.
    pub rules: Rules,
    /// The newest layer when it was created. It expires only later backups and snapshots, and so not those of an earlier
    /// policy with its name.
    pub since: Layer,
    /// When it was last set, Unix milliseconds.
    pub changed_wall_ms: u64,
    /// The retention before it was last lowered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former: Option<FormerRetention>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The schedule, destination and retention of a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// The store for backups. `None`: the policy takes snapshots.
    pub store: Option<Name>,
    /// A second store, which gets a copy of each backup.
    pub copy_to: Option<Name>,
    /// The interval, seconds.
    pub every_s: u32,
    /// The time of day in which backups may begin. `None`: any time.
    pub hours: Option<Hours>,
    /// The IANA time zone of `hours`, and of the days in `keep`. Nodes' databases of zones differ, so no handler uses it.
    pub time_zone: String,
    /// The backups or snapshots to keep.
    pub keep: Retention,
    /// The disks to leave out of backups: `root`, `disk-0`, or names of volumes.
    pub skip_disks: BTreeSet<Name>,
    /// The limit for each backup's traffic with the store, MiB per second. 0: none.
    pub bandwidth_mib_s: u32,
    /// Whether to fail if the guest's file systems cannot be frozen.
    pub must_freeze: bool,
    /// The age of the newest backup at which a VM counts as not backed up, seconds.
    pub max_age_s: u32,
    /// The interval between boot tests of a VM's newest backup, seconds. 0: never.
    pub test_every_s: u32,
    /// The conditions of these tests.
    pub test: TestOptions,
    /// Whether it keeps a replica on another host instead. Only the interval, the age and the bandwidth apply then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replica: bool,
    /// Whether it makes, tests and expires nothing for now.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
    /// The age of a deleted VM's newest backup at which all its backups expire, seconds. 0: never.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub keep_deleted_s: u32,
}

/// A time of day, in minutes since midnight. It spans midnight unless `until` is after `from`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Hours {
    /// The start, inclusive.
    pub from: u16,
    /// The end, exclusive.
    pub until: u16,
    /// The days on which it begins, as bits. The lowest is Monday. 0: every day.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub days: u8,
}

/// The backups to keep, as restic counts them: the newest of each of the last hours, days and so on that have one. A
/// time without backups therefore expires nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Retention {
    /// The number of newest backups.
    pub last: u16,
    /// The number of hours.
    pub hours: u16,
    /// The number of days.
    pub days: u16,
    /// The number of ISO weeks.
    pub weeks: u16,
    /// The number of months.
    pub months: u16,
    /// The number of years.
    pub years: u16,
}

impl Retention {
    /// The most backups that it can keep.
    #[must_use]
    pub fn total(self) -> usize {
        let Retention { last, hours, days, weeks, months, years } = self;
        [last, hours, days, weeks, months, years].into_iter().map(usize::from).sum()
    }
}

impl Resource for BackupPolicy {
    identify! {
        "backup policy", |row| key: Name = row.name.clone(),
        name: row.name.as_str(), project: row.project.as_ref()
    }

    fn text_bytes(&self) -> usize {
        self.labels.iter().map(|(label, value)| label.as_str().len() + value.len()).sum()
    }
    fn deletion_refusal(&self, project: &Name, _: usize) -> String {
        format!("backup policy {} applies to project {project}; delete the policy first", self.name)
    }
}

impl BackupPolicy {
    fn selector(&self) -> Selector<'_> {
        Selector { project: self.project.as_ref(), labels: &self.labels }
    }
}

impl Vm {
    /// The reason why it needs no backup, if it has [`EXEMPT_LABEL`] or is an unprotected member of a group.
    #[must_use]
    pub fn backup_exemption(&self, state: &State) -> Option<&str> {
        let member = self.group.as_ref().filter(|member| !member.protected);
        let member = member.map(|_| "its VM group can replace it at any time, so it keeps no data");
        let passive =
            self.is_passive().then_some("it is a passive copy of a VM in another cluster");
        label::flag(state, &self.spec.labels, EXEMPT_LABEL).or(member).or(passive)
    }
}

impl State {
    /// The policy that backs up a VM to a store.
    #[must_use]
    pub fn backup_policy_of(&self, vm: &Vm) -> Option<&Arc<BackupPolicy>> {
        self.most_specific_policy(vm, |rules| rules.store.is_some())
    }

    /// The policy that takes snapshots of a VM.
    #[must_use]
    pub fn snapshot_policy_of(&self, vm: &Vm) -> Option<&Arc<BackupPolicy>> {
        self.most_specific_policy(vm, |rules| rules.store.is_none() && !rules.replica)
    }

    /// Returns at least the VMs that a policy for backups or snapshots selects, by id, without those being deleted.
    pub(crate) fn policy_candidates(&self) -> Vec<&Arc<Vm>> {
        let mut ids = BTreeSet::new();
        for policy in self.backup_policies.values().filter(|policy| !policy.rules.replica) {
            if policy.labels.is_empty() {
                return self.vms.values().filter(|vm| !vm.deleting).collect();
            }
            let is_selected = |name: &&Name| policy.project.as_ref().is_none_or(|it| it == *name);
            for project in self.projects.keys().filter(is_selected) {
                ids.extend(self.indexes.vm_labels.candidates(project, &policy.labels));
            }
        }
        ids.iter().filter_map(|id| self.vms.get(id)).filter(|vm| !vm.deleting).collect()
    }

    /// The policy that keeps a replica of a VM.
    #[must_use]
    pub fn replica_policy_of(&self, vm: &Vm) -> Option<&Arc<BackupPolicy>> {
        // A VM whose failover needs a replica is never exempt.
        let is_exempt = || vm.backup_exemption(self).is_some() && !vm.spec.restarts_from_replica();
        let policy = self.replica_policy_for(&vm.project, &vm.spec);
        policy.filter(|_| !vm.keeps_no_data(self) && !is_exempt() && !vm.is_passive())
    }

    /// Whether a replica policy selects a VM with this project, this spec and failover `restart`.
    pub(crate) fn would_replicate(&self, project: &Name, spec: &VmSpec) -> bool {
        self.replica_policy_for(project, spec).is_some()
    }

    /// Whether any policy keeps replicas.
    #[must_use]
    pub fn has_replica_policy(&self) -> bool {
        self.backup_policies.values().any(|policy| policy.rules.replica)
    }

    fn replica_policy_for(&self, project: &Name, spec: &VmSpec) -> Option<&Arc<BackupPolicy>> {
        let policies = self.backup_policies.values().filter(|policy| policy.rules.replica);
        let matching = policies.filter(|policy| policy.selector().matches(project, &spec.labels));
        let best = matching.max_by_key(|policy| policy.selector().rank(&policy.name));
        let has_local_data = spec.pool.is_none() && spec.rent.is_none();
        best.filter(|_| has_local_data && *project != canary_name())
    }

    fn most_specific_policy(
        &self,
        vm: &Vm,
        is_wanted: impl Fn(&Rules) -> bool,
    ) -> Option<&Arc<BackupPolicy>> {
        let matching = self
            .backup_policies
            .values()
            .filter(|policy| is_wanted(&policy.rules) && policy.selector().selects(vm));
        let best = matching.max_by_key(|policy| policy.selector().rank(&policy.name));
        best.filter(|_| vm.backup_exemption(self).is_none() && vm.project != canary_name())
    }
}
