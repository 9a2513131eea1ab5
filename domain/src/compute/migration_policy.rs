//! Migration policies: the parameters for migrating the VMs of a project, or VMs with certain labels.
//!
//! Only the most specific matching policy applies; policies are not merged. The one with the most labels wins, then one
//! with a project, then the first by name. If none matches, the defaults apply.

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    label::{self, Labels},
    limit,
    name::Name,
    operation::MigrationOptions,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    setting::Key,
    table::{Resource, identify},
    vm::{Selector, Vm},
};

/// Migration parameters for the VMs that match a project and labels.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MigrationPolicy {
    /// Unique in the cluster; also the policy's key.
    pub name: Name,
    /// Matches the VMs of this project. `None`: all projects.
    pub project: Option<Name>,
    /// Matches the VMs that have all these labels.
    pub labels: Labels,
    /// The parameters of their migrations.
    #[serde(rename = "terms")]
    pub options: MigrationOptions,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A command for migration policies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum MigrationPolicyCommand {
    /// Creates or replaces a policy. It applies to migrations that are requested afterwards.
    Set {
        /// The policy's name. An existing policy with this name is replaced.
        name: Name,
        /// See [`MigrationPolicy::project`].
        project: Option<Name>,
        /// See [`MigrationPolicy::labels`].
        labels: Labels,
        /// See [`MigrationPolicy::options`].
        #[serde(rename = "terms")]
        options: MigrationOptions,
    },
    /// Deletes a policy.
    Delete {
        /// The policy's name.
        name: Name,
    },
}

impl Resource for MigrationPolicy {
    identify! {
        "migration policy", |row| key: Name = row.name.clone(),
        name: row.name.as_str(), project: row.project.as_ref()
    }

    fn text_bytes(&self) -> usize {
        self.labels.iter().map(|(label, value)| label.as_str().len() + value.len()).sum()
    }
    fn deletion_refusal(&self, project: &Name, _: usize) -> String {
        let name = &self.name;
        format!("migration policy {name} applies to project {project}; delete the policy first")
    }
}

impl MigrationPolicy {
    fn selector(&self) -> Selector<'_> {
        Selector { project: self.project.as_ref(), labels: &self.labels }
    }
}

impl State {
    /// Returns the policy that applies to the VM's migrations, if any.
    #[must_use]
    pub fn migration_policy_of(&self, vm: &Vm) -> Option<&MigrationPolicy> {
        let matching =
            self.migration_policies.values().filter(|policy| policy.selector().selects(vm));
        matching.map(|policy| &**policy).max_by_key(|policy| policy.selector().rank(&policy.name))
    }
}

impl ResourceCommand for MigrationPolicyCommand {
    fn facts(&self) -> Facts {
        match self {
            MigrationPolicyCommand::Set { .. } => Facts::ADMIN.grows(),
            MigrationPolicyCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let state = draft.state();
        match self {
            MigrationPolicyCommand::Set { name, project, labels, options } => {
                check(state, project.as_ref(), &labels, &options)?;
                if !state.migration_policies.contains_key(&name) {
                    let count = state.migration_policies.len();
                    draft.ensure_below_limit(
                        "migration policies",
                        count,
                        limit::MIGRATION_POLICIES_MAX,
                    )?;
                }
                draft.reply_object(MigrationPolicy::KIND, &name);
                let revision = Revision::ZERO;
                draft.put(MigrationPolicy { name, project, labels, options, revision });
            }
            MigrationPolicyCommand::Delete { name } => {
                if !state.migration_policies.contains_key(&name) {
                    return Err(Rejected::not_found(MigrationPolicy::KIND, name));
                }
                draft.reply_object(MigrationPolicy::KIND, &name);
                draft.delete::<MigrationPolicy>(name);
            }
        }
        Ok(())
    }
}

fn check(
    state: &State,
    project: Option<&Name>,
    labels: &Labels,
    options: &MigrationOptions,
) -> Result<(), Rejected> {
    if let Some(project) = project.filter(|project| !state.projects.contains_key(*project)) {
        return Err(Rejected::not_found("project", project));
    }
    let mut violations = Vec::new();
    let mut within = |field: &str, value: u64, min, max| {
        violations.extend(Violation::check_range(field, value, min..=max));
    };
    let copy = &options.copy;
    let max_ms = u64::from(limit::DOWNTIME_MS_MAX);
    within("policy.downtime_ms", copy.downtime_ms.into(), 1, max_ms);
    if copy.stalled_downtime_ms != 0 {
        let min_ms = u64::from(copy.downtime_ms);
        within("policy.stalled_downtime_ms", copy.stalled_downtime_ms.into(), min_ms, max_ms);
    }
    within(
        "policy.connections",
        copy.connections.into(),
        1,
        limit::MIGRATION_CONNECTIONS_MAX.into(),
    );
    within("policy.rounds_max", copy.rounds_max.into(), 1, limit::MIGRATION_ROUNDS_MAX.into());
    for (field, key, value) in [
        ("policy.deadline_ms", Key::MigrationDeadlineMs, options.deadline_ms),
        ("policy.deadline_ms_per_gib", Key::MigrationDeadlineMsPerGib, options.deadline_ms_per_gib),
    ] {
        let bounds = key.definition();
        if let Some(value) = value {
            within(field, value, bounds.min, bounds.max);
        }
    }
    violations.extend(label::violations("policy.labels", labels));
    Rejected::check_violations(violations)
}
