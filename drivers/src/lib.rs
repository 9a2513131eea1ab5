//! The hands of a NovaCron cluster: what a hypervisor must be able to do, a simulated one, and the
//! suite that every driver passes.
//!
//! A driver executes; it never decides. Each call carries the fence under which it is made, and a
//! driver refuses a fence lower than the highest it has seen for that instance, durably: that is what
//! keeps a stale owner's hands off.

mod adoption;
mod capability;
mod error;
mod guard;
mod measured;
mod migration;
mod observation;
mod order;

pub mod conformance;
pub mod metrics;
pub mod owner;
pub mod pool;
pub mod protocol;
pub mod simulator;

pub use adoption::{ADOPTED, Adoptable};
pub use capability::{
    Console, ExpectedMachine, Market, PICTURE_BYTES_MAX, Pause, Reconfigure, Screen,
};
pub use error::{DriverError, ErrorKind};
pub use guard::{Guard, GuardProcess};
pub use measured::Measured;
pub use migration::{Departure, Migration};
pub use observation::{FOREIGN_MAX, Foreign, Halt, Inventory, Observation, Overview, Usage};
pub use order::Order;
pub use owner::{Aside, ORPHANS_MAX, Orphan, Owner, Ownership};

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use async_trait::async_trait;
use capability::lacking;
use domain::{
    Fence,
    host::{Capability, Space},
    id::{PoolId, VmId},
    name::Name,
    vm::Cpus,
};
use tokio::sync::broadcast;

/// The life of instances on one host. Every call is idempotent: repeating it after a lost answer, or
/// finding the work done already, is a success.
#[async_trait]
pub trait Driver: Send + Sync + 'static {
    /// What the host is and has.
    async fn inventory(&self) -> Result<Inventory, DriverError>;

    /// What is there of one instance. [`domain::instance::Observed::Absent`] means certainly nothing.
    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError>;

    /// What is there of all instances of ours; one that is not in the answer is certainly absent. Domains that
    /// are not ours are only counted, in [`Inventory::foreign`].
    async fn observe_all(&self) -> Result<Overview, DriverError>;

    /// Makes the instance: disks and definition. It does not run afterwards.
    async fn prepare(&self, order: &Order) -> Result<(), DriverError>;

    /// Starts the guest with the order's spec, if the host's guard lets guests execute under the
    /// order's lease. That is seen after the guest is there and before its first instruction: a guard
    /// whose deadline passes in between ends it.
    async fn start(&self, order: &Order) -> Result<(), DriverError>;

    /// Asks the guest to shut down and returns at once. A guest may not listen: ask again.
    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Cuts the guest's power.
    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Restarts the guest within its instance.
    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Lets the guest go on, if the host's guard lets guests execute under `lease`. One that was halted because its disks lack
    /// space stays so until there is some.
    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError>;

    /// Ends the guest and removes instance and disks, but for those in a pool: afterwards it is certainly
    /// absent.
    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError>;

    /// Ends the guest and removes the instance, as `release` does, but keeps the disks that a guest may have written
    /// to: they are an orphan from then on.
    async fn set_aside(&self, aside: &Aside, fence: Fence) -> Result<(), DriverError>;

    /// The disks on the host that belong to no VM of these, at most [`ORPHANS_MAX`].
    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError>;

    /// Removes disks that were set aside, for good. Those that are gone already are a success.
    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError>;

    /// Makes this host the owner of all that the driver keeps, whoever it was before.
    async fn own(&self, owner: &Owner) -> Result<(), DriverError>;

    /// The pools of disks that the host sees, by the names that it has for them.
    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError>;

    /// How full the file systems are on which disks lie, as far as that is known.
    async fn space(&self) -> Result<Space, DriverError> {
        Ok(Space::default())
    }

    /// Removes all of a deleted VM's disks from the pool with this name and identity. Since protocol 6, only a driver that
    /// lacks [`Capability::Disks`] gets this call; the others get [`Reconfigure::remove_volume`].
    async fn discard(&self, _: VmId, _: Fence, pool: &Name, _: PoolId) -> Result<(), DriverError> {
        Err(DriverError::new(ErrorKind::Permanent, format!("the driver has no pool {pool}")))
    }

    /// Names instances that changed without being told to. A wake-up and no truth: whoever lags or
    /// misses some observes all.
    fn changes(&self) -> broadcast::Receiver<VmId>;

    /// What the guest wrote to its serial console, from byte `offset` of the log on, at most
    /// `bytes_max`; and the offset after it.
    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError>;

    /// What a running guest uses.
    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError>;

    /// The CPUs that the host can give its guests; nothing when that is not known.
    async fn cpus(&self) -> Result<Cpus, DriverError> {
        Ok(Cpus::default())
    }

    /// Where a running guest is reached: what its agent says, else what the host's DHCP server has given it.
    async fn addresses(&self, _vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        Ok(Vec::new())
    }

    /// The domains that are not ours, at most [`FOREIGN_MAX`]. They are never touched.
    async fn foreign(&self) -> Result<Vec<Foreign>, DriverError> {
        Ok(Vec::new())
    }

    /// One of them, by its name or id there, as it could become a VM. [`Driver::prepare`] takes it over, if the order's disks
    /// are to be taken over: its guest goes on as it is. Until that is done, no call of ours touches it.
    async fn adoptable(&self, _domain: &str) -> Result<Adoptable, DriverError> {
        let message = "the driver of this host cannot adopt VMs; use `novacron vm import`";
        Err(DriverError::new(ErrorKind::Permanent, message))
    }

    /// Moves instances, if this driver can.
    fn migration(&self) -> Result<&dyn Migration, DriverError> {
        Err(lacking(Capability::Migrate))
    }

    /// Pauses guests, if this driver can.
    fn pausing(&self) -> Result<&dyn Pause, DriverError> {
        Err(lacking(Capability::Pause))
    }

    /// Connects people to guests, if this driver can.
    fn console(&self) -> Result<&dyn Console, DriverError> {
        Err(lacking(Capability::Console))
    }

    /// Changes disks and cards of instances, if this driver can.
    fn reconfiguring(&self) -> Result<&dyn Reconfigure, DriverError> {
        Err(lacking(Capability::Disks))
    }

    /// Shows the screens of guests, if this driver can.
    fn screen(&self) -> Result<&dyn Screen, DriverError> {
        Err(lacking(Capability::Screen))
    }

    /// What can be rented, if its host is a zone of a provider.
    fn market(&self) -> Option<&dyn Market> {
        None
    }

    /// What it cannot do of all that.
    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        let lacks = |capability: &Capability| match capability {
            Capability::Migrate => self.migration().is_err(),
            Capability::Pause => self.pausing().is_err(),
            Capability::Console => self.console().is_err(),
            Capability::Disks => self.reconfiguring().is_err(),
            Capability::Screen => self.screen().is_err(),
            // What these need is on a host or not, whatever its driver.
            Capability::Uefi | Capability::Tpm => false,
            // Who cannot says so when it is asked for one.
            Capability::Adopt => false,
        };
        Ok(Capability::ALL.into_iter().filter(lacks).collect())
    }
}
