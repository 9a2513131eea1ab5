//! Google Compute Engine.
//!
//! A machine's name derives from its key and is unique in a zone, so a key has one machine at a time. A change returns
//! an operation, which may still fail.
//!
//! Images are not uploaded: Compute Engine imports them only from Cloud Storage, a separate service with its own
//! permissions and costs.

mod adopting;
mod answer;
mod credentials;
mod prices;
mod refusal;
mod request;
mod session;
mod spot;
#[cfg(test)]
mod tests;
mod token;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use async_trait::async_trait;
use domain::{host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use tokio::{sync::Mutex, time::Instant};

pub(crate) use self::credentials::read;
use self::{
    answer::{Console, Everywhere, Image, Instance, MachineType, Operation, Page, Scope, Zone},
    request::Call,
    session::Session,
};
use crate::{Account, Adopting, Cloud, Credentials, Key, Machine, Wanted};

/// One region of a project.
struct Google {
    session: Session,
    region: String,
    /// The size of each image, GiB. Cached so that creation does not wait for it.
    images: Mutex<BTreeMap<String, u32>>,
}

/// Opens a region of the service account's project.
pub(crate) fn open(
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
) -> Result<Arc<dyn Cloud>, DriverError> {
    let session = Session::new(credentials, endpoint, region)?;
    Ok(Arc::new(Google { session, region: region.to_owned(), images: Mutex::default() }))
}

impl Google {
    async fn zones(&self) -> Result<Vec<String>, DriverError> {
        let mut zones = Vec::new();
        let take = |page: Page<Zone>| {
            let here = page.items.into_iter().filter(|zone| zone.is_for_all(&self.region));
            zones.extend(here.map(|zone| zone.name));
            Ok(page.next_page_token)
        };
        self.session.pages(&request::zones(), take).await?;
        zones.sort_unstable();
        if zones.is_empty() {
            let message = "region: Google has no such region; use a name such as europe-west3";
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        Ok(zones)
    }

    /// Fetches an aggregated list for the region's zones. Fails if one is unreachable.
    async fn everywhere(&self, call: &Call) -> Result<Vec<Scope>, DriverError> {
        let mut scopes = Vec::new();
        let take = |mut page: Everywhere| -> Result<Option<String>, DriverError> {
            let next = page.next_page_token.take();
            let here = page.of(&self.region).map_err(|zone| {
                let message = format!("Google cannot list the resources in {zone} right now");
                DriverError::new(ErrorKind::Transient, message)
            })?;
            scopes.extend(here);
            Ok(next)
        };
        self.session.pages(call, take).await?;
        Ok(scopes)
    }

    async fn image_gib(&self, id: &str, image: &Call) -> Result<u32, DriverError> {
        let mut kept = self.images.lock().await;
        if let Some(gib) = kept.get(id) {
            return Ok(*gib);
        }
        let found: Image = self.session.ask(image).await?;
        let gib = found.disk_size_gb.parse().unwrap_or_default();
        kept.insert(id.to_owned(), gib);
        Ok(gib)
    }

    /// Requests a machine. A missing prerequisite, such as a network, is a permanent error that the user must fix.
    async fn insert(&self, image: &str, call: &Call) -> Result<Operation, DriverError> {
        match self.session.ask(call).await {
            Err(error) if matches!(error.kind, ErrorKind::NotFound | ErrorKind::Permanent) => {
                // A family may have a larger image now.
                self.images.lock().await.remove(image);
                Err(DriverError::new(ErrorKind::Permanent, error.message))
            }
            answer => answer,
        }
    }

    /// Deletes a resource. Succeeds if it is already missing.
    async fn end(&self, call: &Call) -> Result<(), DriverError> {
        match self.session.ask::<Operation>(call).await {
            Err(error) if error.kind != ErrorKind::NotFound => Err(error),
            Ok(_) | Err(_) => Ok(()),
        }
    }
}

#[async_trait]
impl Cloud for Google {
    async fn account(&self) -> Result<Account, DriverError> {
        Ok(Account { id: self.session.project().to_owned(), zones: self.zones().await? })
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        let Some(prices) = prices::of(&self.region) else { return Ok(Vec::new()) };
        let mut offers = BTreeSet::new();
        for zone in self.zones().await? {
            let take = |page: Page<MachineType>| {
                offers.extend(page.items.into_iter().filter_map(|of| {
                    let price = *prices.micros_per_hour.get(of.name.as_str())?;
                    Some(of.offer(price))
                }));
                Ok(page.next_page_token)
            };
            self.session.pages(&request::machine_types(&zone), take).await?;
        }
        let names = offers.iter().map(|offer: &Offer| offer.machine.clone()).collect();
        let spot = spot::prices(&self.session, &self.region, names).await;
        let with_spot = |offer: Offer| Offer {
            spot_price_micros_per_hour: spot.get(&offer.machine).copied().unwrap_or_default(),
            ..offer
        };
        Ok(offers.into_iter().map(with_spot).collect())
    }

    fn priced_wall_ms(&self) -> Option<u64> {
        prices::of(&self.region).map(|prices| prices.read_wall_ms)
    }

    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        let scopes = self.everywhere(&request::instances()).await?;
        let instances = scopes.into_iter().flat_map(|scope| scope.instances);
        let mut machines: Vec<Machine> = instances.map(Machine::from).collect();
        self.confirm_taken_back(&mut machines).await?;
        Ok(machines)
    }

    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        let instance: Instance = self.session.ask(&request::instance(id)).await?;
        let mut machine = Machine::from(instance);
        self.confirm_taken_back(std::slice::from_mut(&mut machine)).await?;
        Ok(machine)
    }

    async fn create(&self, wanted: &Wanted) -> Result<Machine, DriverError> {
        let begun = Instant::now();
        let image = request::image(&wanted.image)?;
        // A disk is at least as large as its image.
        let disk_gib =
            self.image_gib(&wanted.image, &image).await?.max(wanted.disk_mib.div_ceil(1024));
        let mut call = request::insert(wanted, &image, disk_gib, begun);
        let mut made = self.insert(&wanted.image, &call).await?;
        if made.has_failed() {
            // Google is replaying the failure of an earlier request with this id, so retry without the id.
            call.query.clear();
            made = self.insert(&wanted.image, &call).await?;
        }
        let is_done = match self.session.finish(made).await {
            Ok(is_done) => is_done,
            Err(refused) => {
                // Google leaves the disk behind, and this key is not used again.
                self.delete(&wanted.key, None).await?;
                return Err(refused);
            }
        };
        let id = answer::instance_path(&wanted.zone, &request::name(wanted));
        self.machine(&id).await.map_err(|error| {
            if is_done && error.kind == ErrorKind::NotFound {
                // The request id's machine was deleted, so the VM needs a new key.
                let message = format!("machine {id} has ended at the cloud");
                return DriverError::new(ErrorKind::Capacity, message);
            }
            DriverError::new(ErrorKind::Ambiguous, error.message)
        })
    }

    fn keeps_keys(&self) -> bool {
        true
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.session.change(&request::start(id)).await
    }

    /// Does not wait for the operation: the guest may be slow, and the caller polls it.
    async fn stop(&self, id: &str, force: bool) -> Result<(), DriverError> {
        self.session.ask::<Operation>(&request::stop(id, force)).await.map(drop)
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.session.change(&request::reset(id)).await
    }

    async fn resize(&self, id: &str, machine: &str) -> Result<(), DriverError> {
        self.session.change(&request::set_machine_type(id, machine)).await
    }

    /// A machine's disk and address are deleted with it. A failed creation may have left a disk.
    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        if let Some(id) = id {
            return self.end(&request::delete(id)).await;
        }
        let machines = self.machines().await?.into_iter();
        for machine in machines.filter(|machine| machine.key.as_ref() == Some(key)) {
            self.end(&request::delete(&machine.id)).await?;
        }
        let scopes = self.everywhere(&request::disks(key)).await?;
        let left =
            scopes.iter().flat_map(|scope| &scope.disks).filter_map(|disk| disk.left_of(key));
        for path in left {
            self.end(&request::delete_disk(&path)).await?;
        }
        Ok(())
    }

    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        let console: Console = self.session.ask(&request::console(id)).await?;
        Ok(console.contents.into_bytes())
    }

    fn adopting(&self) -> Option<&dyn Adopting> {
        Some(self)
    }

    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }
}
