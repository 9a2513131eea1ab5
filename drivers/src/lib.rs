//! Driver traits, the host simulator, and the conformance suite that every driver passes.
//!
//! A driver only executes the node's decisions. It manages *instances*: what exists of a VM on one host. Each call
//! carries a fence (a fencing token). The driver durably stores the highest fence for each instance and refuses lower
//! ones, so that a stale owner cannot change anything.
//!
//! The *guard* is a separate process that kills the host's guests when the host's lease expires.

mod adoption;
mod backup;
mod capability;
mod encryption;
mod error;
mod guard;
mod instrumented;
mod kernel;
mod launch_spec;
mod listing;
mod migration;
mod observation;
mod problem;
mod transfer;

pub mod cloud_init;
pub mod config_drive;
pub mod conformance;
pub mod device;
pub mod guest_access;
pub mod health;
pub mod metrics;
pub mod owner;
pub mod pool;
pub mod protocol;
pub mod simulator;
pub mod stream;

pub use adoption::{ADOPTED_IMAGE, Adoptable};
pub use backup::{Backup, RestoreFiles, SnapshotFile, SnapshotFiles};
pub use capability::{
    Console, CpuHistory, CpuReading, ExpectedMachine, Market, Pause, PriceReading, Reconfigure,
    SCREENSHOT_BYTES_MAX, Screen, Undelete,
};
pub use encryption::{DiskKey, Encryption, KeySource};
pub use error::{DriverError, ErrorKind};
pub use guard::{Guard, GuardProcess};
pub use instrumented::InstrumentedDriver;
pub use kernel::{AIO_LIMIT_FILE, AIO_REQUESTS_MIN, AIO_REQUESTS_PER_GUEST};
pub use launch_spec::{Connection, Hardware, LaunchSpec, RoutedNic};
pub use listing::{ListedCopy, Listing};
pub use migration::{Migration, OutgoingMigration, QEMU_WITHOUT_LOST_WRITES};
pub use observation::{
    FOREIGN_MAX, ForeignVm, HaltReason, HostObservation, Inventory, Observation, Usage,
};
pub use owner::{ORPHANS_MAX, Orphan, Owner, Ownership, ReleaseRequest};
pub use problem::{DriverProblem, Retry, Streaks};
pub use transfer::{Blocks, Extent, Part, Transfers, volume_orphan_id};

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use async_trait::async_trait;
use capability::unsupported;
use device::Device;
use domain::{
    Fence,
    host::{Capability, DiskUsage},
    id::{DiskKeyId, PoolId, VmId},
    instance::Awaited,
    name::Name,
    vm::{BridgeName, Cpus, RateLimits},
};
use guest_access::GuestAccess;
use health::{CheckResult, HealthCheck};
use tokio::sync::broadcast;

/// The lifecycle of instances on one host. Every call is idempotent: it succeeds if it is repeated after a lost
/// response, or if the work is already done.
#[async_trait]
pub trait Driver: Send + Sync + 'static {
    /// Returns the host's kind, capacity, boot id and owner.
    async fn inventory(&self) -> Result<Inventory, DriverError>;

    /// Observes one instance. [`domain::instance::ObservedState::Absent`] guarantees that it does not exist.
    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError>;

    /// Observes all instances. One that the result does not mention is guaranteed to be absent. Foreign domains are
    /// only counted, in [`Inventory::foreign`].
    async fn observe_all(&self) -> Result<HostObservation, DriverError>;

    /// Creates the instance's disks and definition, without starting it.
    async fn prepare(&self, launch: &LaunchSpec) -> Result<(), DriverError>;

    /// Starts the guest with the spec in `launch`, if the host's guard allows guests to run under `launch.lease`.
    /// This is checked after the guest exists and before its first instruction, so a guard whose deadline passes in
    /// between ends the guest.
    async fn start(&self, launch: &LaunchSpec) -> Result<(), DriverError>;

    /// Returns the work that an unfinished call for the VM waits for, if that is known. It does not wait for that call.
    async fn awaited(&self, _vm: VmId) -> Result<Option<Awaited>, DriverError> {
        Ok(None)
    }

    /// Asks the guest to shut down and returns at once. The guest may ignore the request, so repeat it.
    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Cuts the guest's power.
    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Restarts the guest within its instance.
    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Resumes the guest, if the host's guard allows guests to run under `lease`. A guest that was paused by a full
    /// disk stays paused until there is free space.
    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError>;

    /// Ends the guest and removes the instance with its disks, except disks in a pool. Success guarantees that the
    /// instance is absent.
    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Like `release`, but keeps disks that a guest may have written to, as orphaned disks.
    async fn release_keep_disks(
        &self,
        request: &ReleaseRequest,
        fence: Fence,
    ) -> Result<(), DriverError>;

    /// Lists the disks on the host that belong to no VM in `placed`, at most [`ORPHANS_MAX`].
    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError>;

    /// Deletes orphaned disks. Succeeds if they are already missing.
    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError>;

    /// Makes `owner` the owner of everything that the driver stores, replacing any previous owner.
    async fn set_owner(&self, owner: &Owner) -> Result<(), DriverError>;

    /// Lists the pools that are mounted on the host, by their local names.
    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError>;

    /// Lists the bridges to which NICs can be connected. `None` if they are unknown.
    async fn bridges(&self) -> Result<Option<BTreeSet<BridgeName>>, DriverError> {
        Ok(None)
    }

    /// Returns the size and free space of the file systems that hold disks, where known.
    async fn space(&self) -> Result<DiskUsage, DriverError> {
        Ok(DiskUsage::default())
    }

    /// Removes all of a deleted VM's disks from the pool with this name and identity. Only a driver that lacks
    /// [`Capability::Disks`] gets this call; the others get [`Reconfigure::remove_volume`].
    async fn discard(&self, _: VmId, _: Fence, pool: &Name, _: PoolId) -> Result<(), DriverError> {
        Err(DriverError::new(ErrorKind::Permanent, format!("the driver has no pool {pool}")))
    }

    /// Subscribes to the ids of instances that changed on their own. These are only hints: a subscriber that lags must
    /// call `observe_all`.
    fn changes(&self) -> broadcast::Receiver<VmId>;

    /// Reads at most `bytes_max` bytes of the serial console's log from `offset`. Returns them and the next offset.
    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError>;

    /// Returns a running guest's resource usage.
    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError>;

    /// Lists the CPU models that the host can offer to guests; empty if unknown.
    async fn cpus(&self) -> Result<Cpus, DriverError> {
        Ok(Cpus::default())
    }

    /// Returns a running guest's IP addresses, from its agent or else from the host's DHCP leases.
    async fn addresses(&self, _vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        Ok(Vec::new())
    }

    /// Runs one health check of a running guest. It connects to no other machine, whatever addresses the guest claims.
    /// An error says nothing about the guest's health.
    async fn check_health(&self, _: VmId, _: &HealthCheck) -> Result<CheckResult, DriverError> {
        Err(DriverError::new(ErrorKind::Permanent, "the driver of this host has no health checks"))
    }

    /// Lists foreign domains, at most [`FOREIGN_MAX`]. The driver never changes them.
    async fn foreign(&self) -> Result<Vec<ForeignVm>, DriverError> {
        Ok(Vec::new())
    }

    /// Describes the VM that a foreign domain, given by name or id, would become. [`Driver::prepare`] adopts it if the
    /// `LaunchSpec` says so, without interrupting the guest. Until then no call changes the domain.
    async fn adoptable(&self, _domain: &str) -> Result<Adoptable, DriverError> {
        let message = "the driver of this host cannot adopt VMs; use `novacron vm import`";
        Err(DriverError::new(ErrorKind::Permanent, message))
    }

    /// Lists the devices that the host offers to guests; with `all`, also those that it could offer.
    async fn devices(&self, _all: bool) -> Result<Vec<Device>, DriverError> {
        Ok(Vec::new())
    }

    /// The largest number of layers that a disk of the instance has. Snapshots add layers, and merges remove them.
    async fn layers(&self, _vm: VmId) -> Result<u32, DriverError> {
        Err(DriverError::new(ErrorKind::Permanent, "the driver of this host does not count layers"))
    }

    /// Marks a free device as cleaned, so that any project can get it.
    async fn mark_cleaned(&self, _address: &str) -> Result<(), DriverError> {
        Err(unsupported(Capability::Hardware))
    }

    /// Replaces the rate limits of a running or paused guest, until it ends. A repeated call grants no new burst. It
    /// checks the fence, but does not raise it. [`ErrorKind::Conflict`] means that the guest has ended or is migrating.
    async fn set_rate_limits(&self, _: VmId, _: Fence, _: &RateLimits) -> Result<(), DriverError> {
        Err(unsupported(Capability::RateLimits))
    }

    /// Whether the driver has [`Capability::RateLimits`]. Only [`Driver::lacks`] reads it.
    fn has_rate_limits(&self) -> bool {
        false
    }

    /// Returns the interface for migration, or an error if the driver lacks it.
    fn migration(&self) -> Result<&dyn Migration, DriverError> {
        Err(unsupported(Capability::Migrate))
    }

    /// Returns the interface for pausing guests, or an error if the driver lacks it.
    fn pausing(&self) -> Result<&dyn Pause, DriverError> {
        Err(unsupported(Capability::Pause))
    }

    /// Returns the interface for serial consoles, or an error if the driver lacks it.
    fn console(&self) -> Result<&dyn Console, DriverError> {
        Err(unsupported(Capability::Console))
    }

    /// Returns the interface for changing disks and NICs, or an error if the driver lacks it.
    fn reconfiguring(&self) -> Result<&dyn Reconfigure, DriverError> {
        Err(unsupported(Capability::Disks))
    }

    /// Returns the interface for guests' screens, or an error if the driver lacks it.
    fn screen(&self) -> Result<&dyn Screen, DriverError> {
        Err(unsupported(Capability::Screen))
    }

    /// Returns the interface for backups and restores, or an error if the driver lacks it.
    fn backup(&self) -> Result<&dyn Backup, DriverError> {
        Err(unsupported(Capability::Backup))
    }

    /// Returns the interface for replicas, or an error if the driver lacks it.
    fn transfers(&self) -> Result<&dyn Transfers, DriverError> {
        Err(unsupported(Capability::Replicas))
    }

    /// Returns the interface for keeping deleted VMs, or an error if the driver lacks it.
    fn undelete(&self) -> Result<&dyn Undelete, DriverError> {
        Err(unsupported(Capability::Undelete))
    }

    /// Returns the interface for listing disks, or an error if the driver lacks it.
    fn listing(&self) -> Result<&dyn Listing, DriverError> {
        Err(unsupported(Capability::ListDisks))
    }

    /// Returns the interface for SSH, commands and files in guests, or an error if the driver lacks it.
    fn guest_access(&self) -> Result<&dyn GuestAccess, DriverError> {
        Err(unsupported(Capability::GuestAccess))
    }

    /// Returns the interface for encrypted disks, or an error if the driver lacks it.
    fn encryption(&self) -> Result<&dyn Encryption, DriverError> {
        Err(unsupported(Capability::Encryption))
    }

    /// Tells the client of a driver in another process where it gets the keys that it sends.
    fn set_key_source(&self, _: KeySource) {}

    /// Sends keys to a driver in another process that needs them between calls. It loses them when it restarts.
    async fn send_keys(&self, _: Vec<DiskKeyId>) -> Result<(), DriverError> {
        Ok(())
    }

    /// Whether the driver has [`Capability::SavedMemory`]. Only [`Driver::lacks`] reads it.
    fn saves_memory(&self) -> bool {
        false
    }

    /// Whether the driver has [`Capability::Hardware`]. Only [`Driver::lacks`] reads it.
    fn has_new_hardware(&self) -> bool {
        false
    }

    /// Whether the driver provides [`Connection::Vlan`] and [`Connection::Routed`]. Only [`Driver::lacks`] reads it.
    fn has_networks(&self) -> bool {
        false
    }

    /// Gives access to offers and prices, if the host is a provider's zone.
    fn market(&self) -> Option<&dyn Market> {
        None
    }

    /// Lists the capabilities that the driver lacks.
    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        let lacks = |capability: &Capability| match capability {
            Capability::Migrate => self.migration().is_err(),
            Capability::Pause => self.pausing().is_err(),
            Capability::Console => self.console().is_err(),
            Capability::Disks => self.reconfiguring().is_err(),
            Capability::Screen => self.screen().is_err(),
            Capability::Backup => self.backup().is_err(),
            Capability::Replicas | Capability::ReplicaVolumes => self.transfers().is_err(),
            Capability::Undelete => self.undelete().is_err(),
            Capability::MigrateLayers => !self.migration().is_ok_and(Migration::sends_layers),
            Capability::Rebuild => !self.reconfiguring().is_ok_and(Reconfigure::rebuilds),
            Capability::GuestAccess => self.guest_access().is_err(),
            Capability::Encryption => self.encryption().is_err(),
            Capability::ListDisks => self.listing().is_err(),
            Capability::RateLimits => !self.has_rate_limits(),
            Capability::SavedMemory => !self.saves_memory(),
            Capability::Networks => !self.has_networks(),
            Capability::Hardware | Capability::Hotplug => !self.has_new_hardware(),
            // These depend on the host's software, not on the driver.
            Capability::Uefi | Capability::Tpm => false,
            // A driver that cannot adopt refuses in `adoptable`.
            Capability::Adopt => false,
        };
        Ok(Capability::ALL.into_iter().filter(lacks).collect())
    }
}
