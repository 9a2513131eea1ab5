//! Changes after which a policy deletes backups or snapshots that it has kept so far, or backs up less.

use std::collections::BTreeSet;

use domain::{
    State,
    backup_policy::{BackupPolicy, Retention, Rules},
    event::Change,
    table::{Resource, Row},
    vm::Vm,
};

use crate::api::visible::{
    CallerView,
    effect::{Consequence, Effect, about},
};

/// The effect of deleting them earlier, and their noun.
const BACKUPS: (Effect, &str) = (Effect::Expired, "backups");
const SNAPSHOTS: (Effect, &str) = (Effect::DeletedSnapshot, "snapshots");

impl CallerView {
    pub(super) fn retention_loss(&self, before: &State, change: &Change) -> Option<Consequence> {
        if let Change::BackupStore(Row::Put(new)) = change {
            let old = before.backup_stores.get(&new.name).filter(|_| self.sees_row(&**new))?;
            if !old.allows_deletions() && new.allows_deletions() {
                return newly_expired(before, self.state(), &**new);
            }
        }

        if let Change::Standby(Row::Put(new)) = change {
            let [old_rpo_s, new_rpo_s] = [before, self.state()]
                .map(|state| state.outbound(&new.project).map(|outbound| outbound.rules.rpo_s));
            let message =
                format!("project {} is copied to its standby site less often", new.project);
            return (new_rpo_s? > old_rpo_s?).then(|| about(&**new, Effect::NoStandby, message));
        }

        let Change::BackupPolicy(Row::Put(new)) = change else { return None };
        let old = before.backup_policies.get(&new.name).filter(|_| self.sees_row(&**new))?;

        let limits = lower_limits(&old.rules, &new.rules);
        // The end of a pause can delete at once, which matters more than a delayed limit.
        if new.former.is_some()
            && !limits.is_empty()
            && let Some(mut loss) = newly_expired(before, self.state(), &**new)
        {
            loss.message += &format!(", and more in a day: {}", limits.join(", "));
            return Some(loss);
        }
        if limits.is_empty() || old.rules.replica || new.rules.replica {
            return newly_expired(before, self.state(), &**new);
        }

        let (effect, what) = if old.rules.store.is_some() { BACKUPS } else { SNAPSHOTS };
        let limits = limits.join(", ");
        let delay = if new.former.is_some() { "; this begins in a day" } else { "" };
        let message = format!(
            "backup policy {} deletes the {what} that it no longer keeps: {limits}{delay}",
            new.name
        );
        Some(about(&**new, effect, message))
    }
}

/// Returns the losses of a VM that gets less from its policies, whether one has changed or another has taken over. Each
/// has its kind, and the sentence without its subject.
pub(super) fn weaker_policies(
    (before, old): (&State, &Vm),
    (after, new): (&State, &Vm),
) -> Vec<(Effect, String)> {
    if old.keeps_no_data(before) || new.keeps_no_data(after) {
        return Vec::new();
    }

    let policies = [
        (Effect::NoBackups, "backups", before.backup_policy_of(old), after.backup_policy_of(new)),
        (
            Effect::NoSnapshots,
            "snapshots",
            before.snapshot_policy_of(old),
            after.snapshot_policy_of(new),
        ),
        (
            Effect::NoReplica,
            "updates of its replica",
            before.replica_policy_of(old),
            after.replica_policy_of(new),
        ),
    ];
    let losses = policies
        .into_iter()
        .filter_map(|(effect, what, old, new)| Some((effect, weakening(old?, new?, what)?)));
    losses.collect()
}

fn weakening(old: &BackupPolicy, new: &BackupPolicy, what: &str) -> Option<String> {
    if new.rules.paused && !old.rules.paused {
        return Some(format!("gets no {what} while backup policy {} is paused", new.name));
    }

    let mut limits = lower_coverage(&old.rules, &new.rules);
    let change = if old.name == new.name {
        // Its own lower retention is the policy's loss, and can be undone for a day.
        format!("gets fewer {what} from backup policy {}", new.name)
    } else {
        limits.splice(..0, lower_limits(&old.rules, &new.rules));
        format!("changes from backup policy {} to {}, with fewer {what}", old.name, new.name)
    };
    (!limits.is_empty()).then(|| format!("{change}: {}", limits.join(", ")))
}

/// Describes what the new rules no longer copy.
fn lower_coverage(old: &Rules, new: &Rules) -> Vec<String> {
    let mut limits = Vec::new();
    if longest_gap_s(new) > longest_gap_s(old) {
        limits.push("a longer interval".to_owned());
    }
    if let (Some(store), None) = (&old.copy_to, &new.copy_to) {
        limits.push(format!("no copy in store {store}"));
    }

    let skipped = new.skip_disks.difference(&old.skip_disks);
    limits.extend(skipped.map(|disk| format!("none of disk {disk}")));
    limits
}

/// The longest time between two backups: the interval, or the time outside the policy's hours.
fn longest_gap_s(rules: &Rules) -> u32 {
    rules.every_s.max(Rules::default_max_age_s(0, rules.hours))
}

/// Describes a VM that leaves its backup policy for another cluster, whose policies this one does not know.
pub(super) fn left_behind((before, old): (&State, &Vm), new: &Vm) -> Option<(Effect, String)> {
    // A standby's copies use the same transfers.
    let leaves = old.outgoing().is_none()
        && new.outgoing().is_some()
        && before.outbound(&old.project).is_none();
    let policy = before.backup_policy_of(old).filter(|_| leaves && !old.keeps_no_data(before))?;

    let predicate =
        format!("leaves backup policy {} behind, and needs one in the other cluster", policy.name);
    Some((Effect::NoBackups, predicate))
}

/// Counts what expires only because `row` has changed, as after the end of a pause or in another time zone.
fn newly_expired<R: Resource>(before: &State, after: &State, row: &R) -> Option<Consequence> {
    let counts = [
        (BACKUPS, count_new(before.expired_backups(), &after.expired_backups())),
        (SNAPSHOTS, count_new(before.expired_snapshots(), &after.expired_snapshots())),
    ];
    let ((effect, what), count) = counts.into_iter().find(|(_, count)| *count > 0)?;

    let message =
        format!("{} {} deletes the {what} that are no longer kept ({count})", R::KIND, row.name());
    Some(about(row, effect, message))
}

fn count_new<K: Ord>(old: Vec<K>, new: &[K]) -> usize {
    let old = BTreeSet::from_iter(old);
    new.iter().filter(|key| !old.contains(*key)).count()
}

fn counts(keep: Retention) -> [(&'static str, u16); 6] {
    let Retention { last, hours, days, weeks, months, years } = keep;
    [
        ("last", last),
        ("hourly", hours),
        ("daily", days),
        ("weekly", weeks),
        ("monthly", months),
        ("yearly", years),
    ]
}

/// Describes each limit that the new rules lower.
fn lower_limits(old: &Rules, new: &Rules) -> Vec<String> {
    let mut limits = Vec::new();
    for ((period, before), (_, after)) in counts(old.keep).into_iter().zip(counts(new.keep)) {
        if after < before {
            limits.push(format!("{after} {period} instead of {before}"));
        }
    }

    // 0 keeps them for ever.
    if new.keep_deleted_s > 0
        && (old.keep_deleted_s == 0 || new.keep_deleted_s < old.keep_deleted_s)
    {
        limits.push("those of deleted VMs expire earlier".to_owned());
    }
    limits
}
