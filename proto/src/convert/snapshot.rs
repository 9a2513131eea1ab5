//! Snapshots.

use domain::{
    State,
    snapshot::{Purpose, RollbackCoverage, Snapshot},
};

use super::{format_time, text_or_empty, vm};
use crate::v1;

/// A snapshot as the API shows it.
#[must_use]
pub fn snapshot(state: &State, snapshot: &Snapshot) -> v1::Snapshot {
    let vm = state.vms.get(&snapshot.vm);
    let left_ms = snapshot.until_ms.saturating_sub(state.now_ms);
    let (mut volumes, mut skipped_volumes) = (Vec::new(), Vec::new());
    for (name, coverage) in state.coverage(snapshot) {
        let name = name.to_string();
        match skip_reason(coverage) {
            None => volumes.push(name),
            Some((reason, message)) => {
                let (reason, message) = (reason.to_owned(), message.to_owned());
                skipped_volumes.push(v1::SkippedVolume { name, reason, message });
            }
        }
    }
    let policy = match &snapshot.purpose {
        Some(Purpose::Policy(name)) => Some(name),
        Some(Purpose::Backup(_) | Purpose::Checkpoint | Purpose::Diverged) | None => None,
    };
    v1::Snapshot {
        hidden: Vec::new(),
        taken_for_backup: text_or_empty(snapshot.backup()),
        taken_for_policy: text_or_empty(policy),
        volumes,
        skipped_volumes,
        project: snapshot.project.to_string(),
        vm: vm.map(|vm| vm.name.to_string()).unwrap_or_default(),
        name: snapshot.name.to_string(),
        state: match snapshot.taken {
            _ if snapshot.is_lost() => "lost",
            true => "ready",
            false => "taking",
        }
        .to_owned(),
        frozen: snapshot.frozen,
        has_memory: state.memory_of(snapshot).is_some(),
        memory_problem: vm.and_then(|vm| state.wake_obstacle(vm, snapshot)).unwrap_or_default(),
        taken_for_suspend: snapshot.memory.is_some_and(|memory| memory.suspends),
        spec: Some(vm::spec(&snapshot.spec)),
        created_at: format_time(snapshot.created_wall_ms),
        expires_in_seconds: if snapshot.until_ms > 0 { left_ms.div_ceil(1_000).max(1) } else { 0 },
        etag: snapshot.revision.as_u64(),
    }
}

/// Returns why a rollback skips a volume: a stable reason code, and a message for users.
const fn skip_reason(coverage: RollbackCoverage) -> Option<(&'static str, &'static str)> {
    Some(match coverage {
        RollbackCoverage::Restored => return None,
        RollbackCoverage::AttachedLater => ("attached_later", "it was attached after the snapshot"),
        RollbackCoverage::Detached => {
            ("detached", "the VM does not have it; attach it before the rollback")
        }
        RollbackCoverage::Deleted => ("deleted", "it was deleted"),
    })
}
