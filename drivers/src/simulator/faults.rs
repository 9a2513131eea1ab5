//! Fault injection: failures that a test plans for specific calls.

use std::collections::VecDeque;

use crate::ErrorKind;

/// A call that can be made to fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Call {
    /// See [`crate::Driver::observe`].
    Observe,
    /// See [`crate::Driver::prepare`].
    Prepare,
    /// See [`crate::Driver::start`].
    Start,
    /// See [`crate::Driver::shutdown`].
    Shutdown,
    /// See [`crate::Driver::kill`].
    Kill,
    /// See [`crate::Driver::reboot`].
    Reboot,
    /// See [`crate::Pause::pause`].
    Pause,
    /// See [`crate::Driver::resume`].
    Resume,
    /// See [`crate::Driver::release`].
    Release,
    /// See [`crate::Driver::release_keep_disks`].
    ReleaseKeepDisks,
    /// See [`crate::Driver::discard`].
    Discard,
    /// See [`crate::Reconfigure::reconfigure`].
    Reconfigure,
    /// See [`crate::Reconfigure::remove_volume`].
    RemoveVolume,
    /// See [`crate::Migration::receive`].
    Receive,
    /// See [`crate::Migration::send`].
    Send,
    /// See [`crate::Migration::abort`].
    Abort,
    /// See [`crate::Backup::snapshot_files`].
    SnapshotFiles,
    /// See [`crate::Backup::restore_files`].
    RestoreFiles,
    /// See [`crate::Undelete::release_retaining`].
    ReleaseRetaining,
    /// See [`crate::Transfers::read_changes`].
    ReadChanges,
    /// See [`crate::Transfers::write_changes`].
    WriteChanges,
}

/// Planned failures, in order. [`ErrorKind::Ambiguous`] loses the response after the effect; every other kind fails
/// before it.
#[derive(Debug, Default)]
pub struct Faults {
    planned: VecDeque<(Call, ErrorKind)>,
}

impl Faults {
    /// The next `call` that has no failure planned yet fails this way.
    pub fn plan(&mut self, call: Call, kind: ErrorKind) {
        self.planned.push_back((call, kind));
    }

    /// The number of planned failures that have not happened yet.
    #[must_use]
    pub fn remaining(&self) -> usize {
        self.planned.len()
    }

    pub(super) fn take(&mut self, call: Call) -> Option<ErrorKind> {
        let index = self.planned.iter().position(|(planned, _)| *planned == call)?;
        self.planned.remove(index).map(|(_, kind)| kind)
    }
}
