//! Snapshots that the cluster takes and deletes by itself, for backups, policies and other clusters.

use std::sync::Arc;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Snapshot, SnapshotKey, decide};
use crate::{
    Draft, State,
    host::Capability,
    id::{BackupId, OperationId, VmId},
    name::Name,
    rejected::Rejected,
    vm::{self, Vm},
};

/// The reason for an automatic snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Purpose {
    /// This backup is read from it. Afterwards it marks the start of the changes for the next backup.
    Backup(BackupId),
    /// This policy took it, and expires it.
    Policy(Name),
    /// It is sent to another cluster. The last one is the base for the next transfer, in either direction.
    Checkpoint,
    /// It has data that was left here when another cluster took over the VM. Only a user deletes it.
    Diverged,
}

impl Purpose {
    /// Whether such snapshots stay behind when their VM goes to another cluster.
    pub(crate) const fn is_local(&self) -> bool {
        matches!(self, Purpose::Backup(_) | Purpose::Diverged)
    }
}

impl Snapshot {
    /// The backup for which it was taken.
    #[must_use]
    pub const fn backup(&self) -> Option<BackupId> {
        match self.purpose {
            Some(Purpose::Backup(id)) => Some(id),
            Some(Purpose::Policy(_) | Purpose::Checkpoint | Purpose::Diverged) | None => None,
        }
    }

    /// See [`Purpose::is_local`].
    pub(crate) fn is_local(&self) -> bool {
        self.purpose.as_ref().is_some_and(Purpose::is_local)
    }

    /// Whether it is taken however long that takes, without an operation of its own.
    pub(crate) const fn has_no_deadline(&self) -> bool {
        matches!(self.purpose, Some(Purpose::Checkpoint | Purpose::Diverged))
    }
}

impl State {
    /// The snapshots with data that was left here when another cluster took over.
    pub fn diverged_snapshots(&self, vm: VmId) -> impl Iterator<Item = &Arc<Snapshot>> {
        self.snapshots_of(vm).filter(|row| row.purpose == Some(Purpose::Diverged))
    }
}

/// Returns an unused name with the time in UTC, such as `backup-20261226-0300`.
pub(crate) fn dated_name(draft: &Draft, vm: VmId, prefix: &str) -> Name {
    let now =
        i64::try_from(draft.wall_ms()).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let wanted = format!("{prefix}-{}", now.unwrap_or_default().strftime("%Y%m%d-%H%M"));
    Name::unused(&wanted, |name| draft.state().snapshots.contains_key(&(vm, name.clone())))
}

/// Takes the snapshot that the VM's policy wants.
pub(super) fn take_by_policy(
    draft: &mut Draft,
    vm: VmId,
    operation: OperationId,
) -> Result<(), Rejected> {
    let (vm, state) = (vm::find_vm(draft, vm, None)?, draft.state());
    let policy = state.snapshot_policy_of(&vm).cloned();
    let policy = policy.ok_or_else(|| Rejected::not_found("snapshot policy for VM", &vm.name))?;
    decide::ensure_can_take(state, &vm, true)?;
    let (name, purpose) = (dated_name(draft, vm.id, "auto"), Purpose::Policy(policy.name.clone()));
    decide::take(draft, &vm, name, policy.rules.must_freeze, Some(purpose), operation).map(drop)
}

/// Refuses an automatic snapshot that would keep the VM from leaving its host in a drain.
pub(super) fn ensure_stays_migratable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    match state.host_of(vm) {
        Some(host) if vm.spec.pool.is_none() && host.supports(Capability::Migrate) => {
            host.require(Capability::MigrateLayers)
        }
        Some(_) | None => Ok(()),
    }
}

/// Releases snapshots that their policies no longer keep. Any other snapshot is skipped.
pub(super) fn expire_by_policy(draft: &mut Draft, keys: &[SnapshotKey]) -> Result<(), Rejected> {
    Rejected::check_batch("snapshots", keys.len())?;
    for key in keys {
        let row = draft.state().snapshots.get(key).cloned();
        if let Some(row) = row.filter(|row| matches!(row.purpose, Some(Purpose::Policy(_)))) {
            release(draft, &row);
        }
    }
    Ok(())
}

/// Releases the VM's snapshots for backups, except those for which `is_needed` returns true.
pub(crate) fn release_for_backups(
    draft: &mut Draft,
    vm: VmId,
    is_needed: impl Fn(&State, BackupId) -> bool,
) {
    let state = draft.state();
    let is_spare = |row: &&Arc<Snapshot>| row.backup().is_some_and(|id| !is_needed(state, id));
    let spare: Vec<_> = state.snapshots_of(vm).filter(is_spare).cloned().collect();
    spare.iter().for_each(|row| release(draft, row));
}

/// Lets a snapshot expire now. The next tick in which its VM is idle deletes it.
pub(crate) fn release(draft: &mut Draft, row: &Snapshot) {
    if row.taken && row.until_ms == 0 {
        draft.put(Snapshot { until_ms: draft.state().now_ms.max(1), ..row.clone() });
    }
}
