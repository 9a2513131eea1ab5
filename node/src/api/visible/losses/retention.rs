//! Changes after which a policy deletes backups or snapshots that it has kept so far.

use domain::{
    State,
    backup_policy::{Retention, Rules},
    event::Change,
    table::Row,
};
use proto::v1;

use super::loss_of;
use crate::api::visible::CallerView;

impl CallerView {
    pub(super) fn retention_loss(&self, before: &State, change: &Change) -> Option<v1::Loss> {
        let Change::BackupPolicy(Row::Put(new)) = change else { return None };
        let old = before.backup_policies.get(&new.name).filter(|_| self.sees_row(&**new))?;

        let limits = lower_limits(&old.rules, &new.rules);
        if limits.is_empty() || old.rules.replica || new.rules.replica {
            return None;
        }

        let what = if old.rules.store.is_some() { "backups" } else { "snapshots" };
        let limits = limits.join(", ");
        let message = format!(
            "backup policy {} deletes the {what} that it no longer keeps: {limits}",
            new.name
        );
        Some(loss_of(&**new, what, message))
    }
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
