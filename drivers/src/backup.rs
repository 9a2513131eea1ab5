//! Access to disk files for backups and restores. The driver only names the files. The node's backup program reads and
//! writes them, under QEMU's file locks.

use std::{collections::BTreeMap, ops::Range, path::PathBuf};

use async_trait::async_trait;
use domain::disk::{DiskId, Layer};

use crate::{DriverError, LaunchSpec};

/// Gives access to the files of an instance's disks.
#[async_trait]
pub trait Backup: Send + Sync {
    /// Returns the files that hold the snapshot with this layer, whether the guest runs or not. `since` is the layer of
    /// an earlier snapshot, against which changes are wanted.
    ///
    /// The driver cancels merges of these files, and begins none for a minute, nor while a process has them open.
    async fn snapshot_files(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFiles, DriverError>;

    /// Returns the top layers of these disks for writing. Creates those that are new volumes in `launch`, without
    /// attaching them. Fails with a conflict if a guest has one of the disks open. Merges wait as for `snapshot_files`.
    async fn restore_files(
        &self,
        launch: &LaunchSpec,
        disks: &[DiskId],
    ) -> Result<RestoreFiles, DriverError>;
}

/// The files of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SnapshotFiles {
    /// Each disk that the snapshot includes.
    pub disks: BTreeMap<DiskId, SnapshotFile>,
    /// Files with the state of the guest's firmware, such as UEFI variables and the TPM, by a relative path of the
    /// driver's choice. It is the present state, unless the driver has kept that of the snapshot.
    pub firmware: BTreeMap<String, PathBuf>,
}

/// One disk of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotFile {
    /// The qcow2 file that, with its backing chain, holds the content; or a raw disk that is no file, in QEMU's
    /// notation `json:{…}`.
    pub file: PathBuf,
    /// The lowest file of that chain that was written after the snapshot `since`. `None` if the content does not build
    /// on that snapshot, as after a rollback.
    pub changed_from: Option<PathBuf>,
    /// For a disk that is no file: every change since the snapshot `since`. `None` if they are unknown.
    pub changed: Option<Vec<Range<u64>>>,
}

/// The files that a restore writes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoreFiles {
    /// Each requested disk, as in [`SnapshotFile::file`].
    pub disks: BTreeMap<DiskId, PathBuf>,
    /// The directory for the files of [`SnapshotFiles::firmware`], which the guest's first start takes from there.
    /// `None` if the guest has run before, and so keeps the state that it has.
    pub firmware_directory: Option<PathBuf>,
}
