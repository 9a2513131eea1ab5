//! Providers: cloud accounts in whose zones machines are rented. Each zone is a [`Host`].
//!
//! After a recovery or a restore, two clusters may have the same machines in their rows, and no cloud refuses a stale
//! fence. So a provider is on hold until an admin has confirmed that the other cluster no longer exists.

mod command;
mod currency;
mod decide;
mod prices;

pub use command::{NewZone, ProviderCommand};
pub use currency::Currency;
pub use prices::Prices;

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    host::Host,
    id::{ImageId, ProviderId},
    image::Image,
    name::Name,
    rejected::{Reason, Rejected},
    rental::Spend,
    sealed::Sealed,
    table::{Resource, rename},
};

/// An account at a cloud.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Provider {
    /// Minted by the proposer.
    pub id: ProviderId,
    /// Its name, unique in the cluster.
    pub name: Name,
    /// The kind of cloud, such as `aws`.
    pub kind: Name,
    /// The URL of its API; empty for the vendor's default.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub endpoint: String,
    /// The account, as the cloud names it. No two providers have the same regions of one account.
    pub account: String,
    /// The credentials for the cloud's API.
    pub credentials: Sealed,
    /// When an admin entered them, Unix milliseconds.
    pub credentials_wall_ms: u64,
    /// The most that may be rented at one time.
    pub limit: Spend,
    /// The provider's names for the cluster's images, by region.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub images: BTreeMap<String, BTreeMap<ImageId, String>>,
    /// Overrides of its list prices.
    #[serde(default, skip_serializing_if = "Prices::is_empty")]
    pub prices: Prices,
    /// The epoch in which an admin added or confirmed it. In a later epoch it is on hold.
    pub epoch: u16,
    /// Why the cloud refuses the credentials, while it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// The entry in which an admin last created or updated it. Doing so accepts the cloud's prices, however much they
    /// changed.
    pub updated: Revision,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Provider {
    /// The provider's name for an image in a region. Other clusters and the simulator default to the image's own name.
    #[must_use]
    pub fn image_in(&self, region: &str, image: &Image) -> Option<String> {
        let mapped = self.images.get(region).and_then(|images| images.get(&image.id));
        let same = matches!(self.kind.as_str(), "novacron" | "simulator");
        mapped.cloned().or_else(|| same.then(|| image.name.to_string()))
    }

    /// Whether it is on hold: nothing may be done at the cloud until an admin confirms that no other cluster uses the
    /// account.
    #[must_use]
    pub fn is_on_hold(&self, state: &State) -> bool {
        self.epoch != state.epoch
    }
}

impl Resource for Provider {
    type Key = ProviderId;
    const KIND: &'static str = "provider";

    fn key(&self) -> ProviderId {
        self.id
    }
    fn name(&self) -> &str {
        self.name.as_str()
    }
    fn project(&self) -> Option<&Name> {
        None
    }
    fn text_bytes(&self) -> usize {
        let images = self.images.values().flat_map(BTreeMap::values).map(String::len);
        let machines = self.prices.set.values().flat_map(BTreeMap::keys).map(String::len);
        let (images, machines) = (images.sum::<usize>(), machines.sum::<usize>());
        self.endpoint.len() + self.credentials.bytes.len() + images + machines
    }

    fn reindex(state: &mut State, old: Option<&Provider>, new: Option<&Provider>) {
        let name = |row: &Provider| (row.name.clone(), row.id);
        rename(&mut state.indexes.provider_names, old.map(name), new.map(name));
    }
}

impl State {
    /// The provider called `name`.
    #[must_use]
    pub fn provider_named(&self, name: &Name) -> Option<&Arc<Provider>> {
        self.providers.get(self.indexes.provider_names.get(name)?)
    }

    /// All providers in the order of their names.
    pub fn providers_by_name(&self) -> impl Iterator<Item = &Arc<Provider>> {
        self.indexes.provider_names.values().filter_map(|id| self.providers.get(id))
    }

    /// The zones of a provider.
    pub fn zones_of(&self, provider: ProviderId) -> impl Iterator<Item = &Arc<Host>> {
        let belongs =
            move |host: &&Arc<Host>| host.zone().is_some_and(|zone| zone.provider == provider);
        self.hosts.values().filter(belongs)
    }

    /// How many VMs have machines at a provider, without those that are being deleted.
    #[must_use]
    pub fn vms_at(&self, provider: ProviderId) -> usize {
        let instances = self.zones_of(provider).flat_map(|zone| self.instances_on(zone.id));
        let vms = instances.filter_map(|instance| self.vms.get(&instance.vm));
        vms.filter(|vm| !vm.deleting).count()
    }

    /// The VMs that are being deleted at a provider, as `PROJECT/NAME in ZONE`. Their machines may exist, or still be
    /// created.
    #[must_use]
    pub fn unreleased_at(&self, provider: ProviderId) -> Vec<String> {
        let zones = self.zones_of(provider);
        let instances = zones.flat_map(|zone| self.instances_on(zone.id).map(move |it| (zone, it)));
        let named = instances.filter_map(|(zone, instance)| {
            let vm = self.vms.get(&instance.vm).filter(|vm| vm.deleting)?;
            Some(format!("{}/{} in {}", vm.project, vm.name, zone.name))
        });
        named.collect()
    }

    /// Checks that the machines of all deleted VMs at a provider are released.
    ///
    /// # Errors
    /// If one is not. The message names the first VMs.
    pub fn ensure_released(&self, provider: &Provider) -> Result<(), Rejected> {
        const NAMED_MAX: usize = 5;
        let mut vms = self.unreleased_at(provider.id);
        if vms.is_empty() {
            return Ok(());
        }
        if vms.len() > NAMED_MAX {
            let more = vms.split_off(NAMED_MAX).len();
            vms.push(format!("and {more} more"));
        }
        let (name, vms) = (&provider.name, vms.join(", "));
        let message = format!(
            "provider {name} has not released the machines of these VMs yet: {vms}. Wait until they are deleted. If the \
             account is closed, run `novacron provider delete {name} --abandon`"
        );
        Err(Rejected::new(Reason::ProviderInUse, message))
    }
}

/// Replaces the credentials with ones sealed under a new data key.
pub(crate) fn reseal(draft: &mut Draft, sealed: BTreeMap<ProviderId, Sealed>) {
    for (id, credentials) in sealed {
        if let Some(provider) = draft.state().providers.get(&id) {
            let provider = Provider { credentials, ..Provider::clone(provider) };
            draft.put(provider);
        }
    }
}

/// Removes a deleted image from the providers' image mappings.
pub(crate) fn forget_image(draft: &mut Draft, image: ImageId) {
    let maps_image = |provider: &&Arc<Provider>| {
        provider.images.values().any(|images| images.contains_key(&image))
    };
    let providers: Vec<_> = draft.state().providers.values().filter(maps_image).cloned().collect();
    for provider in providers {
        let mut provider = Provider::clone(&provider);
        provider.images.values_mut().for_each(|images| drop(images.remove(&image)));
        provider.images.retain(|_, images| !images.is_empty());
        draft.put(provider);
    }
}
