//! Runs instances on machines rented from clouds.
//!
//! ```text
//!  host's actor ─► ZoneDriver ─► Cloud: aws, azure, openstack, novacron, simulated ─► one HTTP layer ─► the provider
//! ```
//!
//! A [`Cloud`] only translates calls and classifies responses. The safety logic is in [`ZoneDriver`], shared by all
//! clouds: it looks a machine up by its [`Key`] before renting it, never infers absence from a single listing, and
//! never touches foreign machines.

mod adoption;
#[cfg(test)]
mod api_model;
mod authorities;
mod aws;
mod azure;
mod credentials;
mod google;
mod health;
mod hetzner;
mod http;
mod image_filter;
mod kind;
mod login;
mod machine;
mod monitoring;
mod novacron;
mod openstack;
mod options;
mod part;
mod price_list;
mod proxmox;
mod region;
mod simulated;
mod size;
mod user_data;
mod zone;

pub mod conformance;
pub mod geography;

pub use self::http::{Content, INVENTORY, check_endpoint, client_builder, error_chain};
pub use adoption::{Adoption, AdoptionInfo};
pub use credentials::{Credentials, InputError, Secret};
pub use image_filter::ImageFilter;
pub use kind::{Kind, node_role, open, read};
pub use machine::{Cause, Key, Machine, MachineRequest, Reason, State};
pub use monitoring::{MachineHistories, MachineUsage, Monitoring};
pub use novacron::{PeerCluster, PeerError, PeerVm, check_other_cluster};
pub use options::{Options, Proxy};
pub use region::RentedRegion;
pub use simulated::{Change, Fault, LogEntry, Simulated, SimulatedPrices};
pub use zone::ZoneDriver;

use std::collections::BTreeSet;

use async_trait::async_trait;
use domain::{cost::Tariff, host::Capability, image::File, region::Offer};
use drivers::{
    DriverError,
    health::{CheckResult, HealthCheck},
};

/// The account to which credentials give access.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// The cloud's account id; the same for all credentials of one account.
    pub id: String,
    /// The cloud's names of the region's usable zones, in order.
    pub zones: Vec<String>,
}

/// The API client for one region of an account. Implementations fetch all pages of a list, and never retry a change (a
/// request that mutates something).
///
/// The error kind decides what happens next:
/// - `Ambiguous`: the change may have happened.
/// - `Capacity`, `Quota`: the cloud is out of the machine type, or the account has reached a limit.
/// - `Auth`: the credentials are refused.
/// - `NotFound`: the machine certainly does not exist.
#[async_trait]
pub trait Cloud: Send + Sync + 'static {
    /// Returns the credentials' account and its zones. Errors name a missing permission or clock skew.
    async fn account(&self) -> Result<Account, DriverError>;

    /// Checks that what the options name exists, such as a network. Separate from [`Cloud::account`], so that a renamed
    /// network does not look like a problem with the credentials.
    async fn check_options(&self) -> Result<(), DriverError> {
        Ok(())
    }

    /// Lists the machine types that can be rented. Unknown prices are 0.
    async fn offers(&self) -> Result<Vec<Offer>, DriverError>;

    /// Returns the prices of what comes with a machine, and the rules for billing. Fails if a price cannot be read,
    /// because 0 means free. The default is for clouds that publish no prices.
    async fn tariff(&self) -> Result<Tariff, DriverError> {
        Ok(Tariff::default())
    }

    /// When the prices were read, Unix milliseconds, if they are from a list that ships with the program.
    fn prices_date_ms(&self) -> Option<u64> {
        None
    }

    /// Lists all machines of the account in the region, including foreign ones. Fails if any page fails. Unless
    /// [`Cloud::is_idempotent`], the oldest come first: of two machines with one key, the older is the one in use.
    async fn machines(&self) -> Result<Vec<Machine>, DriverError>;

    /// Gets a machine by the cloud's id.
    async fn machine(&self, id: &str) -> Result<Machine, DriverError>;

    /// Returns the cloud's id of the newest image for x86-64 that matches. Changes nothing.
    async fn newest_image(&self, filter: &ImageFilter) -> Result<String, DriverError> {
        Err(filter.refusal("this kind of cloud has no filters; map an image or a family"))
    }

    /// Returns whether a machine of this type boots this image by UEFI. `None`: unknown. Changes nothing.
    async fn boots_by_uefi(
        &self,
        _image: &str,
        _machine_type: &str,
    ) -> Result<Option<bool>, DriverError> {
        Ok(None)
    }

    /// Rents a machine. The API call depends only on the argument, so a retry is identical.
    async fn create(&self, request: &MachineRequest) -> Result<Machine, DriverError>;

    /// Whether `create` is idempotent by key. If not, a retry rents a second machine.
    fn is_idempotent(&self) -> bool;

    /// Starts a machine that is stopped.
    async fn start(&self, id: &str) -> Result<(), DriverError>;

    /// Stops a machine and keeps its disks: asks the guest to shut down, or with `force` cuts its power.
    async fn stop(&self, id: &str, force: bool) -> Result<(), DriverError>;

    /// Whether a machine whose guest has shut itself down is billed until [`Cloud::end_billing`].
    fn bills_after_shutdown(&self) -> bool {
        false
    }

    /// Ends the billing of such a machine. It leaves any other alone.
    async fn end_billing(&self, _id: &str) -> Result<(), DriverError> {
        Ok(())
    }

    /// Restarts a machine in place, even if its guest hangs.
    async fn reboot(&self, id: &str) -> Result<(), DriverError>;

    /// Whether [`Cloud::reboot_gracefully`] asks the guest first, and resets the machine if it does not respond.
    fn has_graceful_reboot(&self) -> bool {
        false
    }

    /// Whether its stock images run [`MachineRequest::startup_script`]. Elsewhere a script is a part of the user data.
    fn runs_startup_scripts(&self) -> bool {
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

    /// Changes the type of a stopped machine.
    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError>;

    /// Deletes a machine with its attached resources. If the key has no machine, still deletes any leftover resources.
    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError>;

    /// Deletes what can be deleted only after the machines of this key have ended.
    async fn finish_delete(&self, _key: &Key) -> Result<(), DriverError> {
        Ok(())
    }

    /// Deletes the ports and addresses that outlive a machine that was deleted at the cloud. Keeps the machine's disks,
    /// and any port or address that is attached to a machine other than `id`.
    async fn delete_addresses(&self, _key: &Key, _id: Option<&str>) -> Result<(), DriverError> {
        Ok(())
    }

    /// Returns as much of the guest's console output as the cloud keeps.
    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError>;

    /// Runs one health check from this node. A cloud that lists addresses which guests report must override this.
    async fn check_health(
        &self,
        machine: &Machine,
        check: &HealthCheck,
    ) -> Result<CheckResult, DriverError> {
        health::check(&machine.addresses, check).await
    }

    /// The capabilities that this cloud lacks.
    fn lacks(&self) -> BTreeSet<Capability>;

    /// The monitoring service, if supported.
    fn monitoring(&self) -> Option<&dyn Monitoring> {
        None
    }

    /// The adoption interface, if supported.
    fn adoption(&self) -> Option<&dyn Adoption> {
        None
    }

    /// The image upload interface, if supported. Otherwise the user supplies the cloud's name for each image.
    fn images(&self) -> Option<&dyn Images> {
        None
    }
}

/// Image upload to a cloud.
#[async_trait]
pub trait Images: Send + Sync {
    /// Returns the id of the image made from a disk, and creates it as `name` if it is missing. A retry, even after a
    /// crash, reuses what exists, so each disk is uploaded once.
    async fn upload(
        &self,
        name: &str,
        disk: &File,
        content: Content,
    ) -> Result<String, DriverError>;
}
