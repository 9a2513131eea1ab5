//! Commands for backup policies.

use serde::{Deserialize, Serialize};

use super::{BackupPolicy, Rules};
use crate::{
    Draft, Revision, State, backup_store,
    disk::Layer,
    label::{self, Labels},
    limit,
    name::Name,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::Resource,
};

/// A command for backup policies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum BackupPolicyCommand {
    /// Creates or replaces a policy. Its retention also applies to the backups that it has already made.
    Set {
        /// The policy's name.
        name: Name,
        /// See [`BackupPolicy::project`].
        project: Option<Name>,
        /// See [`BackupPolicy::labels`].
        labels: Labels,
        /// See [`BackupPolicy::rules`].
        rules: Box<Rules>,
    },
    /// Deletes a policy. Its backups and snapshots stay until a user deletes them.
    Delete {
        /// The policy's name.
        name: Name,
    },
}

impl ResourceCommand for BackupPolicyCommand {
    fn facts(&self) -> Facts {
        match self {
            BackupPolicyCommand::Set { .. } => Facts::ADMIN.grows(),
            BackupPolicyCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            BackupPolicyCommand::Set { name, project, labels, rules } => {
                let (rules, changed_wall_ms, revision) = (*rules, draft.wall_ms(), Revision::ZERO);
                let old = draft.state().backup_policies.get(&name);
                let since = old.map_or(Layer::for_revision(draft.revision()), |old| old.since);
                let former = old.and_then(|old| old.former_after(draft.state(), &rules));
                set(
                    draft,
                    BackupPolicy {
                        name,
                        project,
                        labels,
                        rules,
                        since,
                        changed_wall_ms,
                        former,
                        revision,
                    },
                )
            }
            BackupPolicyCommand::Delete { name } => {
                if !draft.state().backup_policies.contains_key(&name) {
                    return Err(Rejected::not_found(BackupPolicy::KIND, name));
                }
                draft.reply_object(BackupPolicy::KIND, &name);
                draft.delete::<BackupPolicy>(name);
                Ok(())
            }
        }
    }
}

fn set(draft: &mut Draft, policy: BackupPolicy) -> Result<(), Rejected> {
    let state = draft.state();
    if let Some(project) = policy.project.as_ref().filter(|it| !state.projects.contains_key(*it)) {
        return Err(Rejected::not_found("project", project));
    }
    let mut violations = label::violations("policy.labels", &policy.labels);
    violations.extend(range_violations(&policy.rules));
    violations.extend(store_violations(state, &policy.rules));
    Rejected::check_violations(violations)?;
    if !state.backup_policies.contains_key(&policy.name) {
        let count = state.backup_policies.len();
        draft.ensure_below_limit("backup policies", count, limit::BACKUP_POLICIES_MAX)?;
    }
    draft.reply_object(BackupPolicy::KIND, &policy.name);
    draft.put(policy);
    Ok(())
}

fn range_violations(rules: &Rules) -> impl Iterator<Item = Violation> {
    let intervals = limit::BACKUP_INTERVAL_S_MIN..=limit::BACKUP_INTERVAL_S_MAX;
    let tests = Some(rules.test_every_s).filter(|every_s| *every_s > 0);
    let (what, kept_max) = match rules.store {
        Some(_) => ("backups", limit::BACKUPS_KEPT_MAX),
        None => ("snapshots", limit::SCHEDULED_SNAPSHOTS_MAX),
    };
    let kept = rules.keep.total();
    let found = [
        Violation::check_range("policy.every_seconds", rules.every_s, intervals.clone()),
        Violation::check_range("policy.max_age_seconds", rules.max_age_s, rules.every_s..=u32::MAX),
        tests.and_then(|it| Violation::check_range("policy.test_every_seconds", it, intervals)),
        (1..rules.max_age_s).contains(&rules.keep_deleted_s).then(|| {
            let message = format!(
                "must be at least {} s, which is the age that a newest backup may have",
                rules.max_age_s
            );
            Violation::new("policy.keep_deleted_seconds", message)
        }),
        (!rules.replica && !(1..=kept_max).contains(&kept)).then(|| {
            let message = format!("keeps up to {kept} {what} of a VM; it must be 1 to {kept_max}");
            Violation::new("policy.keep", message)
        }),
        rules.hours.is_some_and(|hours| !hours.is_valid()).then(|| {
            Violation::new(
                "policy.hours",
                "must be two different times of day, such as 22:00-06:00",
            )
        }),
        (rules.time_zone.len() > limit::LABEL_VALUE_BYTES_MAX).then(|| {
            Violation::new("policy.time_zone", "must be a time zone such as Europe/Berlin")
        }),
        (rules.skip_disks.len() > limit::LABELS_MAX).then(|| {
            let message = format!("names more than {} disks; name fewer", limit::LABELS_MAX);
            Violation::new("policy.skip_disks", message)
        }),
    ];
    found.into_iter().flatten().chain(rules.test.violations("policy.test_"))
}

fn replica_violations(rules: &Rules) -> Vec<Violation> {
    let used = [
        ("policy.store", rules.store.is_some()),
        ("policy.copy_to", rules.copy_to.is_some()),
        ("policy.hours", rules.hours.is_some()),
        ("policy.keep", rules.keep.total() > 0),
        ("policy.skip_disks", !rules.skip_disks.is_empty()),
        ("policy.must_freeze", rules.must_freeze),
        ("policy.paused", rules.paused),
        ("policy.keep_deleted_seconds", rules.keep_deleted_s > 0),
        ("policy.test_every_seconds", rules.test_every_s > 0),
    ];
    let used = used.into_iter().filter(|(_, is_used)| *is_used);
    used.map(|(field, _)| Violation::new(field, "does not apply to replicas; leave it out"))
        .collect()
}

fn store_violations(state: &State, rules: &Rules) -> Vec<Violation> {
    if rules.replica {
        return replica_violations(rules);
    }
    if rules.store.is_none() {
        let used = [
            ("policy.copy_to", rules.copy_to.is_some()),
            ("policy.skip_disks", !rules.skip_disks.is_empty()),
            ("policy.bandwidth_mib_per_second", rules.bandwidth_mib_s > 0),
            ("policy.keep_deleted_seconds", rules.keep_deleted_s > 0),
            ("policy.test_every_seconds", rules.test_every_s > 0),
        ];
        let message = "does not apply to snapshots; name a store, or leave it out";
        let used = used.into_iter().filter(|(_, is_used)| *is_used);
        return used.map(|(field, _)| Violation::new(field, message)).collect();
    }
    let missing = |(field, store): (&str, &Option<Name>)| {
        let store = store.as_ref().filter(|store| backup_store::find(state, store).is_err())?;
        Some(Violation::new(field, format!("there is no store {store}; see `novacron store list`")))
    };
    let stores = [("policy.store", &rules.store), ("policy.copy_to", &rules.copy_to)];
    let same = (rules.copy_to == rules.store)
        .then(|| Violation::new("policy.copy_to", "is the policy's own store; name another"));
    stores.into_iter().filter_map(missing).chain(same).collect()
}
