//! Commands about providers, and nodes' reports about them.

use serde::{Deserialize, Serialize};

use super::decide;
use crate::{
    Draft, Feature, Revision,
    id::{HostId, ImageId, ProviderId},
    name::Name,
    region::Offer,
    rejected::Rejected,
    rental::Spend,
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
};

/// A zone of a new provider, which becomes a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewZone {
    /// The host's id, minted by the proposer.
    pub host: HostId,
    /// The host's name.
    pub name: Name,
    /// The region that it is in, as the provider names it.
    pub region: String,
    /// The provider's name for the zone.
    pub zone: String,
}

/// A command about a provider. Since protocol 5, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ProviderCommand {
    /// Add an account. The proposing node has checked its credentials and listed its zones.
    Create {
        /// The new provider's id, minted by the proposer.
        provider: ProviderId,
        /// See [`Provider::name`](super::Provider::name).
        name: Name,
        /// See [`Provider::kind`](super::Provider::kind).
        kind: Name,
        /// See [`Provider::endpoint`](super::Provider::endpoint).
        endpoint: String,
        /// See [`Provider::account`](super::Provider::account).
        account: String,
        /// See [`Provider::credentials`](super::Provider::credentials).
        credentials: Sealed,
        /// See [`Provider::limit`](super::Provider::limit).
        limit: Spend,
        /// The provider's zones. Each becomes a host.
        zones: Vec<NewZone>,
    },
    /// Change its limit or credentials. Fields that are `None` stay unchanged.
    Update {
        /// The provider.
        provider: ProviderId,
        /// See [`Provider::credentials`](super::Provider::credentials).
        credentials: Option<Sealed>,
        /// See [`Provider::limit`](super::Provider::limit).
        limit: Option<Spend>,
        /// The revision that the change is based on.
        etag: Option<Revision>,
    },
    /// Set or remove the provider's name for an image in a region.
    MapImage {
        /// The provider.
        provider: ProviderId,
        /// The region.
        region: String,
        /// The image.
        image: ImageId,
        /// The provider's name for it. `None` removes the mapping.
        called: Option<String>,
    },
    /// Adjust all list prices by a percentage; 0 removes the adjustment.
    AdjustPrices {
        /// The provider.
        provider: ProviderId,
        /// See [`Prices::percent`](super::Prices::percent).
        percent: i32,
    },
    /// Override the price of a machine type. Without a price, the list price applies again.
    SetPrice {
        /// The provider.
        provider: ProviderId,
        /// The region.
        region: String,
        /// The machine type.
        machine: String,
        /// See [`Prices::set`](super::Prices::set).
        price_micros_per_hour: Option<u64>,
    },
    /// Set the currency of all prices and limits, or update its exchange rate to the US dollar.
    SetCurrency {
        /// See [`Currency::code`](super::Currency::code).
        code: String,
        /// See [`Currency::dollar_micros`](super::Currency::dollar_micros).
        dollar_micros: u64,
    },
    /// An admin confirms that no other cluster uses the account.
    Confirm {
        /// The provider.
        provider: ProviderId,
    },
    /// Remove an account. Only VMs that are being deleted may still have machines in it.
    Delete {
        /// The provider.
        provider: ProviderId,
        /// Whether to forget machines that are not released yet. Since protocol 6; before it they are always forgotten.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        abandon: bool,
    },
    /// The machine types of a region, as its driver has read them.
    Offers {
        /// The provider.
        provider: ProviderId,
        /// The region.
        region: String,
        /// See [`Region::offers`](crate::region::Region::offers).
        offers: Vec<Offer>,
        /// See [`Region::priced_wall_ms`](crate::region::Region::priced_wall_ms).
        priced_wall_ms: u64,
    },
    /// A node's report that the cloud refuses the credentials, or accepts them again.
    Refused {
        /// The provider.
        provider: ProviderId,
        /// The cloud's reason. `None`: it accepts them again.
        why: Option<String>,
    },
    /// The machine types of a region cannot be read. Since protocol 6.
    OffersFailed {
        /// The provider.
        provider: ProviderId,
        /// The region.
        region: String,
        /// See [`Region::failure`](crate::region::Region::failure).
        why: String,
    },
}

impl ResourceCommand for ProviderCommand {
    fn facts(&self) -> Facts {
        match self {
            ProviderCommand::Create { .. }
            | ProviderCommand::MapImage { .. }
            | ProviderCommand::SetPrice { .. } => Facts::ADMIN.grows(),
            ProviderCommand::Update { .. }
            | ProviderCommand::AdjustPrices { .. }
            | ProviderCommand::SetCurrency { .. }
            | ProviderCommand::Confirm { .. } => Facts::ADMIN,
            ProviderCommand::Delete { abandon, .. } => {
                Facts::ADMIN.needs_if(*abandon, Feature::CheckedProviderDeletion)
            }
            ProviderCommand::Offers { offers, .. } => {
                Facts::NODE.needs_if(offers.iter().any(|it| it.disk_mib > 0), Feature::OfferDisks)
            }
            ProviderCommand::OffersFailed { .. } => Facts::NODE.needs(Feature::OfferFailures),
            ProviderCommand::Refused { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
