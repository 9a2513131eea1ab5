//! What not every driver can do. One that can says so by handing out the trait; the others keep the refusal of
//! [`Driver`](crate::Driver). What a host reports to the cluster follows from that.

use std::{collections::BTreeMap, path::PathBuf};

use async_trait::async_trait;
use domain::{
    Fence,
    disk::{Errand, Files},
    host::{Capability, Shortage},
    id::VmId,
    operation::Progress,
    region::Offer,
    rental::MachineRecord,
};

use crate::{DriverError, ErrorKind, Order};

/// Pauses guests. [`Driver::resume`](crate::Driver::resume) lets them go on, as it does with those that have come.
#[async_trait]
pub trait Pause: Send + Sync {
    /// Lets the guest stand still in memory.
    async fn pause(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;
}

/// Connects people to guests.
#[async_trait]
pub trait Console: Send + Sync {
    /// A Unix socket on this machine that carries the guest's serial console both ways, for one
    /// connection at a time.
    async fn console_socket(&self, vm: VmId) -> Result<PathBuf, DriverError>;
}

/// Changes the disks and network cards of an instance while it is there.
#[async_trait]
pub trait Reconfigure: Send + Sync {
    /// Brings disks and cards in line with the order, whether the guest runs or not: takes snapshots, goes back to one,
    /// attaches, detaches and grows disks, plugs cards. Once all of it is so, [`Observation::changes`] says the order's
    /// number. Layers of which nobody needs the boundary are merged afterwards, without anybody waiting.
    ///
    /// A guest that does not give a disk back keeps it: that is a failure that may pass. A way back needs a guest that
    /// has ended.
    ///
    /// [`Observation::changes`]: crate::Observation::changes
    async fn reconfigure(&self, order: &Order) -> Result<(), DriverError>;

    /// Removes a copy of a volume's files, or of a VM's own disks, that nobody uses any more, for good. One that is gone
    /// already is a success. While a guest has it, that is a failure that may pass: a cluster that was restored from a
    /// backup may not know of it.
    async fn remove_volume(&self, files: &Files) -> Result<(), DriverError>;

    /// Copies the files of a volume, or a VM's own disks, or goes on with it. The answer is how far it is; nothing once the copy
    /// is whole, on disk, and used. It is given up when nobody asks for it any more.
    ///
    /// `order` is that of the VM that has them. Its guest may run, and writes to them meanwhile. When nothing remains to be
    /// copied, the answer says so, and goes on saying so until the errand lets the copy take their place. Then the guest goes
    /// over to it, and whoever starts it finds all that it has written, whatever dies at whatever moment: until an order names
    /// the copy, it says that it [may count](domain::disk::Disks::may_count).
    async fn copy_volume(
        &self,
        errand: &Errand,
        order: Option<&Order>,
    ) -> Result<Option<Progress>, DriverError>;
}

/// The largest picture of a screen, bytes.
pub const PICTURE_BYTES_MAX: usize = 32 << 20;

/// Shows the screens of guests.
#[async_trait]
pub trait Screen: Send + Sync {
    /// A Unix socket on this machine that speaks VNC (RFB) for a running guest, for several connections at a time.
    async fn screen_socket(&self, vm: VmId) -> Result<PathBuf, DriverError>;

    /// What a running guest's screen shows, as PNG of at most [`PICTURE_BYTES_MAX`].
    async fn picture(&self, vm: VmId) -> Result<Vec<u8>, DriverError>;
}

/// Rents machines, and knows what they cost.
#[async_trait]
pub trait Market: Send + Sync {
    /// The machine types of the zone's region, with their prices, and of when these are, Unix milliseconds.
    async fn offers(&self) -> Result<(Vec<Offer>, u64), DriverError>;

    /// Whether the VM was last seen without a machine because the provider had taken it back.
    fn has_taken_back(&self, vm: VmId) -> bool;

    /// Tells the driver which machines the cluster's state has in the zone. It replaces what was told before.
    fn expect_machines(&self, machines: BTreeMap<VmId, ExpectedMachine>);

    /// The VM's machine as it was observed last, unless it is missing.
    fn machine(&self, vm: VmId) -> Option<MachineRecord>;

    /// A message for users about the last observation: why the provider stopped the machine, or refused its new type.
    fn notice(&self, vm: VmId) -> Option<String>;

    /// The cause of this refusal, if it is not the machine type.
    fn shortage(&self, refusal: &DriverError) -> Option<Shortage>;

    /// Reboots a machine in place, and asks the guest first where the provider can.
    async fn reboot_gracefully(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;
}

/// A machine that the cluster's state has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectedMachine {
    /// The entry in its key.
    pub since: Fence,
    /// The provider's id, once a driver has reported it.
    pub id: Option<String>,
}

/// What a driver answers that cannot do this.
pub(crate) fn lacking(capability: Capability) -> DriverError {
    let message = format!("the host's driver does not support `{}`", capability.as_str());
    DriverError::new(ErrorKind::Permanent, message)
}
