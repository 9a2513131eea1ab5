//! Machines at clouds as instances: one way to rent, whatever the cloud.
//!
//! ```text
//!  host's actor ─► ZoneDriver ─► Cloud: aws, azure, openstack, novacron, simulated ─► one HTTP layer ─► the provider
//! ```
//!
//! A [`Cloud`] only translates: it asks for one thing, and says what the answer means. What makes renting safe is in the
//! layer above it, once for all: a machine is looked for by its [`Key`] before it is rented, absence is proven and never
//! inferred from one listing, and what is not ours is not touched.

mod adopting;
mod aws;
mod azure;
mod credentials;
#[cfg(test)]
mod described;
mod google;
mod hetzner;
mod http;
mod kind;
mod machine;
mod novacron;
mod openstack;
mod part;
mod price_list;
mod proxmox;
mod region;
mod simulated;
mod size;
mod zone;

pub mod conformance;

pub use self::http::{Content, INVENTORY, causes, check_endpoint, client_builder};
pub use adopting::{Adopting, Examined};
pub use credentials::{Credentials, Problem, Secret};
pub use kind::{Kind, open, read};
pub use machine::{Cause, Key, Machine, Reason, State, Wanted};
pub use novacron::expect_other_cluster;
pub use region::RentedRegion;
pub use simulated::{Fault, Simulated};
pub use zone::ZoneDriver;

use std::collections::BTreeSet;

use async_trait::async_trait;
use domain::{host::Capability, image::File, region::Offer};
use drivers::DriverError;

/// What credentials open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// The account, as the cloud names it: the same for all credentials of one account.
    pub id: String,
    /// The zones of the region in which machines can be rented, as the cloud names them, in their order.
    pub zones: Vec<String>,
}

/// One region of an account. Each call asks the cloud once, or as often as a list has pages, and repeats nothing that
/// changes something.
///
/// The kind of an error decides what happens next: `Ambiguous` says that it may have happened, `Capacity` and `Quota` that
/// the cloud is out of the machine type or the account may have no more, `Auth` that the credentials are refused,
/// `NotFound` that the machine is certainly gone.
#[async_trait]
pub trait Cloud: Send + Sync + 'static {
    /// Whose the credentials are, and which zones there are. Names the missing right, or a clock that is off.
    async fn account(&self) -> Result<Account, DriverError>;

    /// The machine types that can be rented, with their prices where the cloud tells them and 0 where not.
    async fn offers(&self) -> Result<Vec<Offer>, DriverError>;

    /// When the prices were read, Unix milliseconds, if they are from a list that ships with the program.
    fn priced_wall_ms(&self) -> Option<u64> {
        None
    }

    /// All machines of the account in the region, ours or not. A page that fails fails the whole. Where the cloud keeps no keys
    /// the oldest come first: of two machines with one key that tells which one was used.
    async fn machines(&self) -> Result<Vec<Machine>, DriverError>;

    /// One machine by the cloud's id.
    async fn machine(&self, id: &str) -> Result<Machine, DriverError>;

    /// Rents a machine. The request follows from `wanted` alone, so that a second one is the same.
    async fn create(&self, wanted: &Wanted) -> Result<Machine, DriverError>;

    /// Whether a second request with one key is answered with the same machine. Where it is not, it rents a second one.
    fn keeps_keys(&self) -> bool;

    /// Starts a machine that is stopped.
    async fn start(&self, id: &str) -> Result<(), DriverError>;

    /// Stops a machine and keeps its disks: asks the guest to shut down, or with `force` cuts its power.
    async fn stop(&self, id: &str, force: bool) -> Result<(), DriverError>;

    /// Restarts a machine in place, even if its guest hangs.
    async fn reboot(&self, id: &str) -> Result<(), DriverError>;

    /// Whether [`Cloud::reboot_gracefully`] asks the guest first, and resets the machine if it does not respond.
    fn has_graceful_reboot(&self) -> bool {
        false
    }

    /// Restarts a machine in place, and asks its guest first if the cloud can.
    async fn reboot_gracefully(&self, id: &str) -> Result<(), DriverError> {
        self.reboot(id).await
    }

    /// Whether this refusal for lack of capacity applies to every machine type in the zone.
    fn is_zone_full(&self, _refusal: &DriverError) -> bool {
        false
    }

    /// Gives a machine that is stopped another type.
    async fn resize(&self, id: &str, machine: &str) -> Result<(), DriverError>;

    /// Ends a machine for good, with all that was rented along with it. Where there is no machine of the key, what may have
    /// been left of it goes all the same.
    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError>;

    /// What the guest wrote to its console, as far as the cloud keeps it.
    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError>;

    /// What it cannot do.
    fn lacks(&self) -> BTreeSet<Capability>;

    /// Makes machines ours that were there before, if that can be done here.
    fn adopting(&self) -> Option<&dyn Adopting> {
        None
    }

    /// Its images, if it takes them as files. Elsewhere a person says what an image is called there.
    fn images(&self) -> Option<&dyn Images> {
        None
    }
}

/// The images of a cloud that takes them as files.
#[async_trait]
pub trait Images: Send + Sync {
    /// The id of the image that was made of a disk. It is made now if there is none, and called `name`. Whoever asks again,
    /// after a crash too, goes on with what is there, so that each disk is uploaded once.
    async fn upload(
        &self,
        name: &str,
        disk: &File,
        content: Content,
    ) -> Result<String, DriverError>;
}
