//! Migration of an instance, running or stopped, between hosts of the same kind.

use async_trait::async_trait;
use domain::{
    Fence,
    id::VmId,
    instance::MigrationEndpoint,
    operation::{CopyPolicy, Progress},
};

use crate::{DriverError, LaunchSpec};

/// The capability to migrate instances.
///
/// A migrated guest stays paused, and is observed as [`domain::instance::ObservedState::Arrived`], until
/// [`crate::Driver::resume`] is called. Neither host runs it on its own initiative, whichever response is lost.
#[async_trait]
pub trait Migration: Send + Sync {
    /// Whether a migration also carries the VM's snapshots, and its volumes that are on the host. The source keeps its
    /// files of these volumes until [`crate::Reconfigure::remove_volume`] is called.
    fn sends_layers(&self) -> bool {
        false
    }

    /// Prepares the target for an incoming guest: creates everything in `launch` except the guest.
    async fn receive(&self, launch: &LaunchSpec) -> Result<MigrationEndpoint, DriverError>;

    /// Migrates the guest, and returns when it has left or the migration has failed. Joins a migration that is already
    /// running. A stopped instance's disks are sent by a guest that never runs, and the instance is observed as
    /// stopped meanwhile.
    ///
    /// After success the instance is observed as [`domain::instance::Ended::Migrated`], which guarantees that the guest
    /// has not run here since the copy was complete. A guest that has arrived must be resumed before it can be
    /// sent again.
    async fn send(&self, outgoing: &OutgoingMigration) -> Result<(), DriverError>;

    /// Aborts an outgoing migration. When it returns, nothing is being sent, and no [`Migration::send`] can start under
    /// a lower fence.
    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Returns the progress of an outgoing migration; `None` if none is running.
    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError>;

    /// Whether the guest's agent responds; `None` if no agent is connected.
    async fn ping_agent(&self, vm: VmId) -> Result<Option<bool>, DriverError>;
}

/// Parameters of an outgoing migration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutgoingMigration {
    /// The VM.
    pub vm: VmId,
    /// The fence of this call.
    pub fence: Fence,
    /// The target, as returned by [`Migration::receive`].
    pub target: MigrationEndpoint,
    /// Limits on bandwidth, downtime and rounds.
    pub policy: CopyPolicy,
    /// Whether the instance is expected to be stopped. The call fails if its state differs.
    pub offline: bool,
    /// Whether the disks are in a pool that the target shares, and so are not copied.
    pub pooled: bool,
    /// The keys of the encrypted disks. They reach a driver in another process as [`Encryption`](crate::Encryption) says.
    pub keys: Vec<domain::id::DiskKeyId>,
}

/// The first major version of QEMU that sees all writes of an emulated guest during a migration: its commit 03bfc2188f.
pub const QEMU_WITHOUT_LOST_WRITES: u32 = 9;
