//! Microsoft Azure.
//!
//! One request creates a machine with its NIC, public address and disk, and all are deleted with it. A resource that is
//! left behind still has the key in its tags, so it is listed as a broken machine and deleted like one. Names derive
//! from the key and Azure refuses a duplicate name, so creation is idempotent.

mod account;
mod adoption;
mod attached;
mod credentials;
mod delete;
mod generation;
mod image;
mod login;
mod machine;
mod monitoring;
mod network;
mod operation;
mod prices;
mod request;
mod response;
mod session;
mod size;
mod spot;
#[cfg(test)]
mod tests;
mod vhd;
mod zones;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use domain::{cost::Tariff, host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::json;
use tokio::{
    sync::{Mutex, OnceCell},
    time::Instant,
};

pub(crate) use self::credentials::read;
use self::{
    attached::AttachedResources,
    delete::{api_version, is_machine},
    machine::{InstanceView, Resource, Vm},
    network::UserNetwork,
    request::{Placement, request},
    session::{Call, Session},
    size::Sku,
};
use crate::{
    Account, Adoption, Cloud, Credentials, Images, Key, Machine, MachineRequest, Monitoring,
    Options, State,
};

// API versions. `model.txt` has their descriptions.
const COMPUTE_API: &str = "2025-04-01";
const DISKS_API: &str = "2025-01-02";
const SKUS_API: &str = "2021-07-01";
const NETWORK_API: &str = "2024-07-01";
const GROUPS_API: &str = "2025-04-01";
const SUBSCRIPTIONS_API: &str = "2022-12-01";

/// A conflict on creation becomes permanent if it lasts this long while no machine has the name. Azure reserves a NIC
/// for three minutes.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(240);

/// The default resource group for machines.
const DEFAULT_GROUP: &str = "novacron";

/// One region of a subscription.
struct Azure {
    session: Session,
    region: String,
    network: UserNetwork,
    /// The subnet for new machines. Cached, since a create request must be sent before this node's lease on the zone
    /// expires.
    subnet: Mutex<Option<String>>,
    /// Fetched on first use.
    known_zones: OnceCell<Vec<String>>,
    /// The time of the first conflict on creation, by key.
    conflict_since: parking_lot::Mutex<BTreeMap<Key, Instant>>,
}

/// Opens a region.
pub(crate) fn open(
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
    options: &Options,
) -> Result<Arc<dyn Cloud>, DriverError> {
    if region.is_empty() || !region.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit()) {
        let reason = "region: Azure has no such region; use a name such as westeurope";
        return Err(DriverError::new(ErrorKind::Permanent, reason));
    }
    Ok(Arc::new(Azure {
        session: Session::new(credentials, endpoint, region, options)?,
        region: region.to_owned(),
        network: UserNetwork::new(credentials, options)?,
        subnet: Mutex::default(),
        known_zones: OnceCell::new(),
        conflict_since: Default::default(),
    }))
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Console {
    serial_console_log_blob_uri: Option<String>,
}

impl Azure {
    /// The path of the subscription.
    async fn subscription(&self) -> Result<String, DriverError> {
        let token = self.session.token().await?;
        Ok(format!("/subscriptions/{}", token.subscription))
    }

    /// The path of the resource group.
    async fn group(&self) -> Result<String, DriverError> {
        let configured = self.session.credentials.field(credentials::GROUP_FIELD);
        let group = if configured.is_empty() { DEFAULT_GROUP } else { configured };
        Ok(format!("{}/resourceGroups/{group}", self.subscription().await?))
    }

    async fn attached(&self) -> Result<AttachedResources, DriverError> {
        let network = "Microsoft.Network";
        let (nics, public, disks) = tokio::try_join!(
            self.all("list-network-interfaces", network, "networkInterfaces", NETWORK_API),
            self.all("list-public-addresses", network, "publicIPAddresses", NETWORK_API),
            self.all("list-disks", "Microsoft.Compute", "disks", DISKS_API),
        )?;
        Ok(AttachedResources { nics, public, disks })
    }

    /// Lists the resource group's resources of one kind in the region.
    async fn all<P: DeserializeOwned>(
        &self,
        name: &'static str,
        provider: &str,
        kind: &str,
        version: &str,
    ) -> Result<Vec<Resource<P>>, DriverError> {
        let group = self.group().await?;
        let path = format!("{group}/providers/{provider}/{kind}?api-version={version}");
        match self.session.list::<Resource<P>>(name, path).await {
            // There is no such group yet.
            Err(error) if error.kind == ErrorKind::NotFound => Ok(Vec::new()),
            response => Ok(response?.into_iter().filter(|it| it.location == self.region).collect()),
        }
    }

    /// Converts a listed machine. Fetches it individually if the lists do not show whether it runs.
    async fn listed(&self, resource: Resource<Vm>, addresses: Vec<IpAddr>) -> Machine {
        let needs_fetch = resource.lacks_power_state();
        let listed = resource.machine(addresses);
        if !needs_fetch {
            return listed;
        }
        match self.machine(&listed.id).await {
            Ok(seen) => Machine { addresses: listed.addresses, ..seen },
            // The state is unknown for now.
            Err(_) => Machine { state: State::Changing, fault: None, ..listed },
        }
    }

    /// Classifies a conflict when no machine has the name: either another operation is in progress, or Azure refuses
    /// permanently with a code that the driver does not know.
    fn classify_conflict(&self, key: Key, error: DriverError) -> DriverError {
        let mut since = self.conflict_since.lock();
        since.retain(|_, first| first.elapsed() < 2 * CONFLICT_TIMEOUT);
        let is_persistent =
            since.entry(key).or_insert_with(Instant::now).elapsed() >= CONFLICT_TIMEOUT;
        let kind = if is_persistent { ErrorKind::Permanent } else { ErrorKind::Transient };
        DriverError::new(kind, error.message)
    }

    /// Runs an action on a machine and waits for the result, since Azure reports lack of capacity only at the end.
    async fn run_action(
        &self,
        name: &'static str,
        id: &str,
        action: &str,
    ) -> Result<(), DriverError> {
        let path = format!("{id}/{action}?api-version={COMPUTE_API}");
        let response = self.session.send(&Call::change(name, Method::POST, path)).await?;
        self.session.wait(response).await.map(drop)
    }
}

#[async_trait]
impl Cloud for Azure {
    async fn account(&self) -> Result<Account, DriverError> {
        self.check_account().await
    }

    async fn check_options(&self) -> Result<(), DriverError> {
        self.check_network().await
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        let Some(prices) = prices::for_region(&self.region) else { return Ok(Vec::new()) };
        let filter = format!("$filter=location%20eq%20%27{}%27", self.region);
        let skus = format!("{}/providers/Microsoft.Compute/skus", self.subscription().await?);
        let path = format!("{skus}?api-version={SKUS_API}&{filter}");
        let skus: Vec<Sku> = self.session.list("list-skus", path).await?;
        // Not every node can reach the public price list, and on-demand machines do not need it.
        let spot = spot::prices(&self.session, &self.region).await.unwrap_or_else(|error| {
            tracing::warn!(region = self.region, %error, "spot machines cannot be rented");
            BTreeMap::new()
        });
        let price = |sku: &Sku| prices.micros_per_hour.get(sku.name.as_str()).copied();
        let spot = |sku: &Sku| spot.get(&sku.name).copied().unwrap_or_default();
        let offer = |sku: &Sku| sku.offer(price(sku)?, spot(sku));
        let mut offers: Vec<Offer> = skus.iter().filter_map(offer).collect();
        offers.sort_unstable();
        offers.dedup();
        Ok(offers)
    }

    async fn tariff(&self) -> Result<Tariff, DriverError> {
        Ok(prices::tariff(self.network.has_public_address))
    }

    fn prices_date_ms(&self) -> Option<u64> {
        prices::for_region(&self.region).map(|prices| prices.date_ms)
    }

    /// Lists machines after their resources. Otherwise the NIC of a machine created in between would count as a
    /// leftover.
    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        let attached = self.attached().await?;
        let compute = format!("{}/providers/Microsoft.Compute", self.subscription().await?);
        let here = format!(
            "{compute}/locations/{}/virtualMachines?api-version={COMPUTE_API}",
            self.region
        );
        let states = format!("{compute}/virtualMachines?api-version={COMPUTE_API}&statusOnly=true");
        let machines: Vec<Resource<Vm>> = self.session.list("list-machines", here).await?;
        let states: Vec<Resource<Vm>> = self.session.list("list-machine-states", states).await?;
        let states: BTreeMap<String, InstanceView> =
            states.into_iter().map(Resource::into_view).collect();

        let mut keys: BTreeSet<Key> = machines.iter().filter_map(Resource::key).collect();
        let (mut addresses, first) = (attached.addresses(), self.first_zone().await?);
        let mut all = Vec::with_capacity(machines.len());
        for it in machines {
            let id = it.id();
            let current = addresses.remove(&id).unwrap_or_default();
            let current = self.listed(it.with_instance_view(states.get(&id)), current).await;
            let zone = if current.zone == self.region { first.to_owned() } else { current.zone };
            all.push(Machine { zone, ..current });
        }
        // One leftover per key, since several would look like duplicate machines. The others are deleted with it.
        let left = attached.leftovers();
        all.extend(left.filter(|it| it.key.is_some_and(|key| keys.insert(key))));
        Ok(all)
    }

    /// Omits the addresses, which need other requests.
    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        if is_machine(id) {
            let path = format!("{id}?api-version={COMPUTE_API}&$expand=instanceView");
            let found: Resource<Vm> = self.session.get("get-machine", path).await?;
            return Ok(found.machine(Vec::new()));
        }
        let path = format!("{id}?api-version={}", api_version(id));
        let found: Resource<IgnoredAny> = self.session.get("get-resource", path).await?;
        Ok(found.to_leftover())
    }

    async fn create(&self, wanted: &MachineRequest) -> Result<Machine, DriverError> {
        let begun = Instant::now();
        let subnet = self.subnet().await?;
        let place = Placement {
            region: &self.region,
            subnet: &subnet,
            security_group: self.network.security_group.as_deref(),
            is_public: self.network.has_public_address,
        };
        let body = request(wanted, &place)?;
        let name = wanted.machine_name();
        let id =
            format!("{}/providers/Microsoft.Compute/virtualMachines/{name}", self.group().await?);
        let call = Call {
            name: "create-machine",
            method: Method::PUT,
            path: format!("{id}?api-version={COMPUTE_API}"),
            body: Some(body),
            change_started: Some(begun),
            condition: Some(("if-none-match", "*".to_owned())),
        };
        let id = id.to_lowercase();
        match self.session.send(&call).await {
            Ok(_) => Ok(Machine::requested(wanted, id)),
            Err(error) if error.kind == ErrorKind::Conflict => match self.machine(&id).await {
                Ok(existing) if existing.key == Some(wanted.key) => Ok(existing),
                Ok(_) => Err(error),
                Err(lookup) if lookup.kind == ErrorKind::NotFound => {
                    Err(self.classify_conflict(wanted.key, error))
                }
                Err(lookup) => Err(lookup),
            },
            Err(error) => {
                if matches!(error.kind, ErrorKind::Permanent | ErrorKind::NotFound) {
                    // A user may have deleted the network or the whole resource group.
                    *self.subnet.lock().await = None;
                }
                Err(error)
            }
        }
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.run_action("start-machine", id, "start").await
    }

    /// Deallocates the machine: one that is only powered off costs as much as a running one.
    async fn stop(&self, id: &str, _force: bool) -> Result<(), DriverError> {
        let path = format!("{id}/deallocate?api-version={COMPUTE_API}");
        self.session.send(&Call::change("stop-machine", Method::POST, path)).await.map(drop)
    }

    fn bills_after_shutdown(&self) -> bool {
        true
    }

    async fn end_billing(&self, id: &str) -> Result<(), DriverError> {
        let path = format!("{id}?api-version={COMPUTE_API}&$expand=instanceView");
        let found: Resource<Vm> = self.session.get("get-machine", path).await?;
        if found.is_billed_while_off() { self.stop(id, true).await } else { Ok(()) }
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        let path = format!("{id}/restart?api-version={COMPUTE_API}");
        self.session.send(&Call::change("restart-machine", Method::POST, path)).await.map(drop)
    }

    fn has_graceful_reboot(&self) -> bool {
        true
    }

    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        let path = format!("{id}?api-version={COMPUTE_API}");
        let body = json!({ "properties": { "hardwareProfile": { "vmSize": machine_type } } });
        let call = Call::change("resize-machine", Method::PATCH, path);
        let response = self.session.send(&Call { body: Some(body), ..call }).await?;
        self.session.wait(response).await.map(drop)
    }

    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        self.delete_all(key, id).await
    }

    /// Azure stores the log as a blob, and returns a signed URL for it.
    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        let path = format!("{id}/retrieveBootDiagnosticsData?api-version={COMPUTE_API}");
        let call = Call { method: Method::POST, ..Call::get("get-console-log", path) };
        let console: Console = response::parse(&self.session.send(&call).await?)?;
        let Some(url) = console.serial_console_log_blob_uri else { return Ok(Vec::new()) };
        let response = self.session.read_signed(url).await?;
        match response.status {
            // The guest has written nothing yet.
            404 => Ok(Vec::new()),
            200 => Ok(response.body),
            _ => Err(response.to_error(false, &[], "", "the console log cannot be read")),
        }
    }

    async fn boots_by_uefi(&self, image: &str, _: &str) -> Result<Option<bool>, DriverError> {
        Ok(self.generation(image).await?.map(|generation| generation == "V2"))
    }

    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    fn adoption(&self) -> Option<&dyn Adoption> {
        Some(self)
    }

    fn images(&self) -> Option<&dyn Images> {
        Some(self)
    }
}
