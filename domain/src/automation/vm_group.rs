//! VM groups: a number of VMs from one template.
//!
//! ```text
//!  load, forecast, schedule ─► leader ─► Scale{desired, new ids} ─► step ─► new members, draining members
//!                                                                   tick ─► deletes drained members, renews budgets
//! ```
//!
//! Members are ordinary VMs with a [`Membership`]. Loads never enter the log.

mod budget;
mod command;
mod decide;
mod health;
mod kept;
mod member;
mod rules;
mod scale;
mod status;
mod step;
mod template;

pub use command::{Rollout, Scale, VmGroupCommand};
pub use health::{Health, HealthReport};
pub(crate) use health::{host_changed, reconcile_member};
pub(crate) use kept::{keep, with_failover_stay};
pub use member::Membership;
pub(crate) use member::{MemberIndex, ensure_not_member, ensure_not_replaceable};
pub use rules::{Rules, Target};

pub use crate::health_check::HealthCheck;
pub(crate) use scale::{hold_all, tick};
pub use status::GroupStatus;
pub use step::Step;
pub(crate) use template::name_suffix;
pub use template::{RolledBack, Template};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    id::{HostId, VmGroupId},
    name::Name,
    table::{Resource, identify, replace_name},
};

/// The length of [`VmGroup::history`].
const HISTORY_MAX: usize = 10;

/// A group of VMs whose count follows a schedule, a load and its forecast.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VmGroup {
    /// Never changes.
    pub id: VmGroupId,
    /// The project of the group and its members.
    pub project: Name,
    /// Unique in its project.
    pub name: Name,
    /// The settings besides the template.
    pub rules: Arc<Rules>,
    /// The template of new members.
    pub template: Template,
    /// The last healthy template, while `template` is on trial.
    pub fallback: Option<Template>,
    /// The fallback of `fallback`, if that was replaced during its own trial.
    pub older_fallback: Option<Template>,
    /// The template that was rolled back, until a user sets a template.
    pub rolled_back: Option<RolledBack>,
    /// The highest version that a template has had.
    pub last_version: u32,
    /// The desired count, from `rules.min` to `rules.max`.
    pub desired: u32,
    /// The last change of `desired`, Unix milliseconds.
    pub desired_wall_ms: u64,
    /// The count that a user has set. The tick removes it when it has expired.
    pub manual: Option<ManualCount>,
    /// `desired` and `desired_wall_ms` from before the manual count, until the first step after its end. A leader
    /// without a load returns to that count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_manual: Option<(u32, u64)>,
    /// The number of members that were removed for lack of money since a machine was last rented.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub removed_for_money: u32,
    /// Whether scaling and rollouts are suspended. Failed members are still replaced.
    pub paused: bool,
    /// Whether the cluster was recovered or restored since it was last resumed. No member is then created or removed:
    /// the lost part of the log can contain a user's protection or release of members.
    pub on_hold: bool,
    /// The members of `template` that have failed in its trial.
    pub failures: u32,
    /// The latest hosts on which such members never became healthy. New members avoid them.
    pub failed_hosts: Vec<HostId>,
    /// The end of the trial, at which `failures` and `fallback` are dropped: lease time, ms. A failure begins a new trial.
    pub trial_until_ms: Option<u64>,
    /// The earliest replacement of further failed members: lease time, ms.
    pub backoff_until_ms: u64,
    /// The moving average of the time from a member's placement until it is healthy, ms. 0: not measured yet.
    pub ready_ms: u64,
    /// The last change of the kind of target, before which loads had another unit: Unix milliseconds. 0: none.
    pub load_since_wall_ms: u64,
    /// The latest changes, oldest first.
    pub history: Vec<HistoryEntry>,
    /// Wall time of creation, Unix milliseconds.
    pub created_wall_ms: u64,
    /// The entry of the last `Scale` or change by a user. A `Scale` that was computed before it is refused.
    pub scaled: Revision,
    /// The entry of the last change by a user, or of a rollback. It is the etag, so scaling causes no conflicts.
    pub etag: Revision,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A count that overrides load, forecast and schedule for a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ManualCount {
    /// The number of VMs.
    pub count: u32,
    /// The end, Unix milliseconds.
    pub until_wall_ms: u64,
}

/// A change of a group, for users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HistoryEntry {
    /// Unix milliseconds.
    pub wall_ms: u64,
    /// Such as `grew from 2 to 4`.
    pub message: String,
    /// Whether failed members or a lack of money caused it.
    pub is_failure: bool,
}

impl VmGroup {
    /// Returns the desired count if load, forecast and schedule call for `needed` VMs.
    #[must_use]
    pub fn desired_for(&self, needed: u32) -> u32 {
        let automatic = if self.paused { self.desired } else { needed };
        let count = self.manual.map_or(automatic, |manual| manual.count);
        count.min(self.rules.max).max(self.rules.min)
    }

    /// The templates from which it may create members without a user's command.
    pub fn templates(&self) -> impl Iterator<Item = &Template> {
        std::iter::once(&self.template).chain(&self.fallback).chain(&self.older_fallback)
    }

    /// Whether the next step is the first that follows the load again after a manual count.
    const fn ends_manual_count(&self) -> bool {
        self.before_manual.is_some() && self.manual.is_none() && !self.paused
    }

    fn set_desired(&mut self, state: &State, desired: u32) {
        if desired != self.desired {
            let verb = if desired > self.desired { "grew" } else { "shrank" };
            self.record(state, format!("{verb} from {} to {desired}", self.desired), false);
            (self.desired, self.desired_wall_ms) = (desired, state.last_wall_ms);
        }
    }

    fn record(&mut self, state: &State, message: String, is_failure: bool) {
        if self.history.len() >= HISTORY_MAX {
            self.history.remove(0);
        }
        self.history.push(HistoryEntry { wall_ms: state.last_wall_ms, message, is_failure });
    }
}

impl Resource for VmGroup {
    identify! { "vm group", |row| key: VmGroupId = row.id, name: row.name.as_str(), project: Some(&row.project) }

    fn text_bytes(&self) -> usize {
        let templates = self.templates().chain(self.rolled_back.iter().map(|it| &it.template));
        let messages = self.history.iter().map(|entry| entry.message.len());
        templates.map(|template| template.spec.text_bytes()).chain(messages).sum()
    }
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<VmGroup>> {
        state.vm_groups_in(project)
    }
    fn deletion_refusal(&self, project: &Name, count: usize) -> String {
        format!("project {project} has {count} VM groups; delete them first")
    }

    fn reindex(state: &mut State, old: Option<&VmGroup>, new: Option<&VmGroup>) {
        let entry = |group: &VmGroup| ((group.project.clone(), group.name.clone()), group.id);
        replace_name(&mut state.indexes.vm_group_names, old.map(entry), new.map(entry));
        state.indexes.networks.update_group(old, new);
    }
}

impl State {
    /// The VM groups of one project, by name.
    pub fn vm_groups_in(&self, project: &Name) -> impl Iterator<Item = &Arc<VmGroup>> {
        let names = self.indexes.vm_group_names.range((project.clone(), Name::first())..);
        let names = names.take_while(move |((owner, _), _)| owner == project);
        names.filter_map(|(_, id)| self.vm_groups.get(id))
    }

    /// The VM group called `name` in `project`.
    #[must_use]
    pub fn vm_group_named(&self, project: &Name, name: &Name) -> Option<&Arc<VmGroup>> {
        self.vm_groups.get(self.indexes.vm_group_names.get(&(project.clone(), name.clone()))?)
    }
}
