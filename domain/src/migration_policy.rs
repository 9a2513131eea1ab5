//! Migration policies: how the guests of a project, or those with certain labels, are migrated.
//!
//! The most particular policy that applies to a VM counts, as a whole: the one with the most labels, one
//! with a project before one without, and of equals the first by name. Where none applies the defaults do.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    label::{self, Labels},
    limit,
    name::Name,
    operation::Terms,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    setting::Key,
    table::Resource,
    vm::{Selector, Vm},
};

/// A migration policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MigrationPolicy {
    /// Its name and identity.
    pub name: Name,
    /// The project whose VMs it applies to; none for those of all.
    pub project: Option<Name>,
    /// The labels that a VM has, all of them, to which it applies.
    pub labels: Labels,
    /// How they are migrated.
    pub terms: Terms,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// What may be asked of migration policies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum MigrationPolicyCommand {
    /// Make one, or have one be like this. It counts for migrations that are asked for from then on.
    Set {
        /// Its name.
        name: Name,
        /// See [`MigrationPolicy::project`].
        project: Option<Name>,
        /// See [`MigrationPolicy::labels`].
        labels: Labels,
        /// See [`MigrationPolicy::terms`].
        terms: Terms,
    },
    /// Remove one.
    Delete {
        /// Its name.
        name: Name,
    },
}

impl Resource for MigrationPolicy {
    type Key = Name;
    const KIND: &'static str = "migration policy";

    fn key(&self) -> Name {
        self.name.clone()
    }
    fn name(&self) -> &str {
        self.name.as_str()
    }
    fn project(&self) -> Option<&Name> {
        self.project.as_ref()
    }
    fn text_bytes(&self) -> usize {
        self.labels.iter().map(|(label, value)| label.as_str().len() + value.len()).sum()
    }
    fn why_kept(&self, project: &Name, _: usize) -> String {
        let name = &self.name;
        format!("migration policy {name} applies to project {project}; delete the policy first")
    }
}

impl MigrationPolicy {
    fn applies_to(&self, vm: &Vm) -> bool {
        Selector { project: self.project.as_ref(), labels: &self.labels }.selects(vm)
    }

    /// The greatest of those that apply is the one that counts.
    fn rank(&self) -> (usize, bool, Reverse<&Name>) {
        (self.labels.len(), self.project.is_some(), Reverse(&self.name))
    }
}

impl State {
    /// The policy that counts for the VM's migrations, if there is one.
    #[must_use]
    pub fn migration_policy_of(&self, vm: &Vm) -> Option<&MigrationPolicy> {
        let apply = self.migration_policies.values().filter(|policy| policy.applies_to(vm));
        apply.map(|policy| &**policy).max_by_key(|policy| policy.rank())
    }
}

impl ResourceCommand for MigrationPolicyCommand {
    fn facts(&self) -> Facts {
        match self {
            MigrationPolicyCommand::Set { labels, .. } => {
                Facts::ADMIN.grows().needs(label::feature(labels.keys()))
            }
            MigrationPolicyCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let state = draft.state();
        match self {
            MigrationPolicyCommand::Set { name, project, labels, terms } => {
                check(state, project.as_ref(), &labels, &terms)?;
                if !state.migration_policies.contains_key(&name) {
                    let count = state.migration_policies.len();
                    draft.room_for("migration policies", count, limit::MIGRATION_POLICIES_MAX)?;
                }
                draft.reply_object(MigrationPolicy::KIND, &name);
                let revision = Revision::ZERO;
                draft.put(MigrationPolicy { name, project, labels, terms, revision });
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
    terms: &Terms,
) -> Result<(), Rejected> {
    if let Some(project) = project.filter(|project| !state.projects.contains_key(*project)) {
        return Err(Rejected::not_found("project", project));
    }
    let mut violations = Vec::new();
    let mut within = |field: &str, value: u64, min, max| {
        violations.extend(Violation::unless_within(field, value, min..=max));
    };
    let copy = &terms.copy;
    let most_ms = u64::from(limit::DOWNTIME_MS_MAX);
    within("policy.downtime_ms", copy.downtime_ms.into(), 1, most_ms);
    if copy.stalled_downtime_ms != 0 {
        let least_ms = u64::from(copy.downtime_ms);
        within("policy.stalled_downtime_ms", copy.stalled_downtime_ms.into(), least_ms, most_ms);
    }
    within(
        "policy.connections",
        copy.connections.into(),
        1,
        limit::MIGRATION_CONNECTIONS_MAX.into(),
    );
    within("policy.rounds_max", copy.rounds_max.into(), 1, limit::MIGRATION_ROUNDS_MAX.into());
    for (field, key, value) in [
        ("policy.deadline_ms", Key::MigrationDeadlineMs, terms.deadline_ms),
        ("policy.deadline_ms_per_gib", Key::MigrationDeadlineMsPerGib, terms.deadline_ms_per_gib),
    ] {
        let bounds = key.definition();
        if let Some(value) = value {
            within(field, value, bounds.min, bounds.max);
        }
    }
    within("policy.labels", labels.len() as u64, 0, limit::LABELS_MAX as u64);
    for (label, value) in labels {
        let (field, most) = (format!("policy.labels.{label}"), limit::LABEL_VALUE_BYTES_MAX);
        if value.len() > most {
            let message = format!("has {} bytes; at most {most} are allowed", value.len());
            violations.push(Violation::new(&field, message));
        }
    }
    Rejected::unless_empty(violations)
}
