//! Commands about rented hosts.

use serde::{Deserialize, Serialize};

use super::{rent, steps};
use crate::{
    Draft, Fence, Revision,
    id::{Digest, OperationId, ProviderId, TokenId, VmId},
    name::Name,
    node::Far,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
};

/// The request for a rented host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewRentedHost {
    /// The id of the VM for its machine.
    pub vm: VmId,
    /// The operation that creates that VM.
    pub operation: OperationId,
    /// The id of its join token.
    pub token: TokenId,
    /// SHA-256 of the token's secret.
    pub secret_sha256: Digest,
    /// See [`RentedHost::name`](super::RentedHost::name).
    pub name: Name,
    /// The provider.
    pub provider: ProviderId,
    /// The region. `None`: the provider's only one.
    pub region: Option<String>,
    /// The only zone.
    pub zone: Option<String>,
    /// The only machine type. `None`: the cheapest that is large enough and can run guests.
    pub machine_type: Option<String>,
    /// An image of Debian, which is mapped at the provider.
    pub image: Name,
    /// The least number of virtual CPUs.
    pub vcpus: u32,
    /// The least memory, MiB.
    pub memory_mib: u32,
    /// The size of its disk, MiB.
    pub disk_mib: u32,
    /// The most that its machine may cost, millionths of the currency. `None`: a quarter more than the cheapest type.
    pub price_max_micros_per_hour: Option<u64>,
    /// The work that it takes.
    pub far: Far,
    /// See [`RentedHost::until_wall_ms`](super::RentedHost::until_wall_ms).
    pub until_wall_ms: Option<u64>,
    /// Whether it may be in a place that the rules of a VM exclude. Its node gets the user data of every VM.
    pub ignores_places: bool,
}

/// A command about a rented host, which it names by the VM of its machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RentedHostCommand {
    /// Rent a host.
    Rent(Box<NewRentedHost>),
    /// Empty it, and then delete its machine.
    Return {
        /// The rented host.
        vm: VmId,
        /// Whether to delete the machine at once, with all disks that no VM uses. It must have no VMs and no volumes.
        discards_disks: bool,
    },
    /// Give it another end, and cancel its return.
    Keep {
        /// The rented host.
        vm: VmId,
        /// See [`RentedHost::until_wall_ms`](super::RentedHost::until_wall_ms).
        until_wall_ms: Option<u64>,
    },
    /// Take the step that is due, if any.
    Advance {
        /// The rented host.
        vm: VmId,
        /// The id of a drain, should it begin one.
        operation: OperationId,
    },
    /// Stop the machine of a lost host, so that its VMs can fail over.
    PowerOff {
        /// The rented host.
        vm: VmId,
        /// The fence of the lease that the host has lost.
        fence: Fence,
    },
    /// The last message on the console of a machine whose setup has failed.
    SetupFailed {
        /// The rented host.
        vm: VmId,
        /// The message.
        message: String,
    },
    /// Its node's count of what would be deleted with the machine, and is unknown to the state.
    Inspected {
        /// The rented host.
        vm: VmId,
        /// The revision of its row before the count.
        etag: Revision,
        /// See [`RentedHost::leftovers`](super::RentedHost::leftovers).
        leftovers: u32,
    },
}

impl ResourceCommand for RentedHostCommand {
    fn facts(&self) -> Facts {
        match self {
            RentedHostCommand::Rent(_) => Facts::ADMIN.grows(),
            RentedHostCommand::Return { .. } | RentedHostCommand::Keep { .. } => Facts::ADMIN,
            RentedHostCommand::Advance { .. }
            | RentedHostCommand::PowerOff { .. }
            | RentedHostCommand::SetupFailed { .. }
            | RentedHostCommand::Inspected { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            RentedHostCommand::Rent(new) => rent::rent(draft, *new),
            RentedHostCommand::Return { vm, discards_disks } => {
                steps::request_return(draft, vm, discards_disks)
            }
            RentedHostCommand::Keep { vm, until_wall_ms } => steps::keep(draft, vm, until_wall_ms),
            RentedHostCommand::Advance { vm, operation } => steps::advance(draft, vm, operation),
            RentedHostCommand::PowerOff { vm, fence } => steps::power_off(draft, vm, fence),
            RentedHostCommand::SetupFailed { vm, message } => {
                steps::record_setup_failure(draft, vm, &message)
            }
            RentedHostCommand::Inspected { vm, etag, leftovers } => {
                steps::record_inspection(draft, vm, etag, leftovers)
            }
        }
    }
}
