//! The removal of an instance's row. The cluster then no longer manages its guest, its disks or its rented machine.

use super::Instance;
use crate::{Draft, id::InstanceId, reconcile::Effect};

/// The reason why an instance's row can be removed safely.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RemovalProof {
    /// Its driver has reported that it does not exist.
    Absent,
    /// No driver has created it.
    NeverCreated,
    /// The instance's host is lost. If the host returns, it finds the instance as a stray: one that the state does not
    /// place there.
    HostLost,
    /// The VM's guest was found on another host.
    FoundElsewhere,
    /// An admin has deleted its provider.
    ProviderDeleted,
}

/// Deletes the row. A rented machine costs money until it is released, so its row may be deleted only after its
/// driver's report or by an admin.
pub(crate) fn remove(draft: &mut Draft, id: InstanceId, proof: RemovalProof) {
    debug_assert!(
        matches!(proof, RemovalProof::Absent | RemovalProof::ProviderDeleted)
            || draft.state().instances.get(&id).is_none_or(|row| row.rental.is_none()),
        "{proof:?} does not show that the machine of instance {id} is released"
    );
    let row = draft.state().instances.get(&id).cloned();
    draft.delete::<Instance>(id);
    if let Some(row) = row {
        draft.add_effect(Effect::InstanceRemoved(row));
    }
}
