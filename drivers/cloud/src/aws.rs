//! Amazon EC2.

mod adoption;
mod credentials;
mod error;
mod login;
mod monitoring;
mod network;
mod offers;
mod prices;
mod query;
mod region;
mod response;
mod session;
mod sign;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use base64::{Engine, prelude::BASE64_STANDARD};
use domain::{cost::Tariff, host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use serde::de::DeserializeOwned;
use tokio::{
    sync::{Mutex, OnceCell},
    time::Instant,
};

pub(crate) use self::credentials::read;
use self::{
    query::Query,
    response::{
        Console, Credits, Identity, Image, Images, Reservation, Reservations, Types, Zones,
    },
    session::Session,
};
use crate::{
    Account, Adoption, Cloud, Credentials, ImageFilter, Key, Machine, MachineRequest, Monitoring,
    Options, State, http::Response,
};

/// Limit on the pages of one listing, against endless pagination.
const PAGES_MAX: usize = 1_000;

/// The minimum delay between launches while AWS verifies the account.
const VERIFICATION_DELAY: Duration = Duration::from_secs(120);

/// One region of an account.
struct Aws {
    session: Session,
    region: String,
    options: Options,
    /// The subnet for each zone, if the options choose a network. Fetched on first use.
    subnets: OnceCell<BTreeMap<String, String>>,
    /// Whether the last offers had their prices from the pricing API.
    has_current_prices: AtomicBool,
    /// While AWS verifies the account: when the next launch may be tried, and the last refusal.
    verification_backoff: Mutex<Option<(Instant, DriverError)>>,
}

/// Opens a region. An endpoint serves EC2, STS and CloudWatch, as `AWS_ENDPOINT_URL` does.
pub(crate) fn open(
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
    options: &Options,
) -> Result<Arc<dyn Cloud>, DriverError> {
    let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if region.is_empty() || !region.chars().all(is_name) {
        let reason = "region: AWS has no such region; use a name such as eu-central-1";
        return Err(DriverError::new(ErrorKind::Permanent, reason));
    }
    Ok(Arc::new(Aws {
        session: Session::new(credentials, endpoint, region, options)?,
        region: region.to_owned(),
        options: options.clone(),
        subnets: OnceCell::new(),
        has_current_prices: AtomicBool::new(false),
        verification_backoff: Mutex::default(),
    }))
}

impl Aws {
    async fn send(&self, query: &Query) -> Result<Response, DriverError> {
        self.session.send(query).await
    }

    async fn call<T: DeserializeOwned>(&self, query: &Query) -> Result<T, DriverError> {
        let response = self.send(query).await?;
        let text = String::from_utf8_lossy(&response.body);
        quick_xml::de::from_str(&text).map_err(|error| {
            let reason = format!("cannot parse the response to {}: {error}", query.action);
            response.to_error(query.mutates, &[], "", &reason)
        })
    }

    /// Passes each page of a listing to `on_page`, which returns the next page's token.
    async fn for_each_page<T: DeserializeOwned>(
        &self,
        query: &Query,
        mut on_page: impl FnMut(T) -> Option<String> + Send,
    ) -> Result<(), DriverError> {
        let mut token = None;
        for _ in 0..PAGES_MAX {
            let page = self.call(&query.clone().page(token.as_deref())).await?;
            token = on_page(page).filter(|token| !token.is_empty());
            if token.is_none() {
                return Ok(());
            }
        }
        let reason = format!("{} has more than {PAGES_MAX} pages", query.action);
        Err(DriverError::new(ErrorKind::Protocol, reason))
    }

    async fn list(&self, query: &Query) -> Result<Vec<Machine>, DriverError> {
        let mut machines = Vec::new();
        let on_page = |page: Reservations| {
            let reservations = page.reservation_set.item.into_iter();
            machines
                .extend(reservations.flat_map(|item| item.instances_set.item).map(Machine::from));
            page.next_token
        };
        self.for_each_page(query, on_page).await?;
        Ok(machines)
    }

    async fn image(&self, id: &str) -> Result<Image, DriverError> {
        let images: Images = self.call(&query::image(id)).await?;
        images.images_set.item.into_iter().next().ok_or_else(|| {
            let reason = format!("the region has no image {id}; map the image to one that it has");
            DriverError::new(ErrorKind::Permanent, reason)
        })
    }
}

#[async_trait]
impl Cloud for Aws {
    async fn account(&self) -> Result<Account, DriverError> {
        let with_hint = |error| region::with_opt_in_hint(&self.region, error);
        let identity: Identity = self.call(&query::identity()).await.map_err(with_hint)?;
        let zones: Zones = self.call(&query::zones()).await.map_err(with_hint)?;
        let zones = zones.availability_zone_info.item.into_iter();
        let mut zones = self.usable_zones(zones.map(|zone| zone.zone_name).collect()).await?;
        zones.sort_unstable();
        Ok(Account { id: identity.get_caller_identity_result.account, zones })
    }

    async fn check_options(&self) -> Result<(), DriverError> {
        let zones: Zones = self.call(&query::zones()).await?;
        let zones = zones.availability_zone_info.item.into_iter();
        let zones: Vec<String> = zones.map(|zone| zone.zone_name).collect();
        self.check_network(&zones).await
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        self.list_offers().await
    }

    async fn tariff(&self) -> Result<Tariff, DriverError> {
        Ok(match self.options.public_address {
            true => prices::TARIFF,
            false => Tariff { address_micros_per_hour: 0, ..prices::TARIFF },
        })
    }

    fn prices_date_ms(&self) -> Option<u64> {
        let built_in = prices::for_region(&self.region).map(|prices| prices.date_ms);
        built_in.filter(|_| !self.has_current_prices.load(Ordering::Relaxed))
    }

    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        self.list(&query::instances()).await
    }

    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        let found = self.list(&query::instance(id)).await?;
        found.into_iter().next().ok_or_else(|| {
            DriverError::new(ErrorKind::NotFound, format!("the region has no machine {id}"))
        })
    }

    /// Demands an owner, since any account can publish an image under any name.
    async fn newest_image(&self, filter: &ImageFilter) -> Result<String, DriverError> {
        let (Some(owner), Some(name), 2) =
            (filter.terms.get("owner"), filter.terms.get("name"), filter.terms.len())
        else {
            return Err(filter.refusal("at AWS it has the keys owner and name, and no others"));
        };
        let is_account = owner.len() == 12 && owner.bytes().all(|byte| byte.is_ascii_digit());
        if !is_account && !["self", "amazon"].contains(&owner.as_str()) {
            return Err(filter.refusal("owner must be the id of an account, self or amazon"));
        }
        let mut newest: Option<(String, String)> = None;
        let on_page = |page: Images| {
            let images = page.images_set.item.into_iter();
            newest = images.map(|it| (it.creation_date, it.image_id)).chain(newest.take()).max();
            page.next_token
        };
        self.for_each_page(&query::images(owner, name), on_page).await?;
        newest.map(|(_, id)| id).ok_or_else(|| filter.no_match())
    }

    /// An image without a boot mode gets the type's default, which is BIOS on x86-64.
    async fn boots_by_uefi(
        &self,
        image: &str,
        machine_type: &str,
    ) -> Result<Option<bool>, DriverError> {
        let mode = self.image(image).await?.boot_mode;
        if mode != "uefi-preferred" {
            return Ok(Some(mode == "uefi"));
        }
        let types: Types = self.call(&query::instance_types(&[machine_type])).await?;
        let modes = types.instance_type_set.item.into_iter().find_map(|it| it.supported_boot_modes);
        Ok(modes.map(|modes| modes.item.iter().any(|mode| mode == "uefi")))
    }

    async fn create(&self, wanted: &MachineRequest) -> Result<Machine, DriverError> {
        let verification_backoff = self.verification_backoff.lock().await.clone();
        if let Some((_, refusal)) =
            verification_backoff.filter(|(until, _)| Instant::now() < *until)
        {
            return Err(refusal);
        }
        let (image, nic) = tokio::try_join!(self.image(&wanted.image), self.nic(&wanted.zone))?;
        let launched: Result<Reservation, _> =
            self.call(&query::run_instances(wanted, &image, nic)).await;
        // The first request had an older image, or other options. If its machine is not found, the outcome stays unknown.
        if launched.as_ref().is_err_and(error::is_parameter_mismatch) {
            let listed = self.list(&query::instances_with_key(&wanted.key)).await;
            if let Some(first) = listed.into_iter().flatten().find(|it| it.key == Some(wanted.key))
            {
                return Ok(first);
            }
        }
        if let Some(refusal) = launched.as_ref().err().filter(|error| error::is_unverified(error)) {
            let until = Instant::now() + VERIFICATION_DELAY.mul_f64(1.0 + fastrand::f64() / 4.0);
            *self.verification_backoff.lock().await = Some((until, refusal.clone()));
        }
        launched?.instances_set.item.into_iter().next().map(Machine::from).ok_or_else(|| {
            DriverError::new(
                ErrorKind::Ambiguous,
                "the response to RunInstances contains no machine",
            )
        })
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.send(&query::start(id)).await.map(drop)
    }

    async fn stop(&self, id: &str, force: bool) -> Result<(), DriverError> {
        self.send(&query::stop(id, force)).await.map(drop)
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.send(&query::reboot(id)).await.map(drop)
    }

    /// EC2 has one reboot: it asks the guest, and resets the machine after a few minutes.
    fn has_graceful_reboot(&self) -> bool {
        true
    }

    fn is_zone_full(&self, error: &DriverError) -> bool {
        error::is_subnet_full(error)
    }

    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        self.send(&query::set_type(id, machine_type)).await?;
        if !query::is_burstable(machine_type) {
            return Ok(());
        }
        let credits: Credits = self.call(&query::set_standard_credits(id)).await?;
        let refused = credits.unsuccessful_instance_credit_specification_set;
        match refused.and_then(|refused| refused.item.into_iter().next()) {
            None => Ok(()),
            Some(refused) => Err(DriverError::new(ErrorKind::Conflict, refused.error.message)),
        }
    }

    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        let ids = match id {
            Some(id) => vec![id.to_owned()],
            None => {
                let machines = self.list(&query::instances_with_key(key)).await?.into_iter();
                let has_key =
                    |item: &Machine| item.key.as_ref() == Some(key) && item.state != State::Ended;
                machines.filter(has_key).map(|item| item.id).collect()
            }
        };
        for id in ids {
            match self.send(&query::terminate(&id)).await {
                Err(error) if error.kind != ErrorKind::NotFound => return Err(error),
                Ok(_) | Err(_) => {}
            }
        }
        Ok(())
    }

    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        let query = query::console_output(id);
        let console: Console = self.call(&query).await?;
        let text: String = console.output.unwrap_or_default().split_whitespace().collect();
        BASE64_STANDARD.decode(text).map_err(|error| {
            DriverError::new(
                ErrorKind::Protocol,
                format!("{} returned invalid base64: {error}", query.action),
            )
        })
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    fn adoption(&self) -> Option<&dyn Adoption> {
        Some(self)
    }

    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }
}
