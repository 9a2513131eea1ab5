//! Amazon EC2.

mod adopting;
mod answer;
mod credentials;
mod prices;
mod query;
mod refusal;
mod sign;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use base64::{Engine, prelude::BASE64_STANDARD};
use domain::{host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use jiff::Timestamp;
use reqwest::Url;
use serde::de::DeserializeOwned;
use tokio::{sync::Mutex, time::Instant};

pub(crate) use self::credentials::read;
use self::{
    answer::{
        Console, Credits, Identity, Image, Images, Reservation, Reservations, SpotPrices, Types,
        Zones,
    },
    query::Query,
    sign::Signer,
};
use crate::{
    Account, Adopting, Cloud, Credentials, Key, Kind, Machine, State, Wanted,
    http::{Answer, Http, Request},
    price_list::millionths,
};

/// Limit on the pages of one listing, against endless pagination.
const PAGES_MAX: usize = 1_000;

/// The least delay between launches while AWS verifies the account.
const VERIFICATION_DELAY: Duration = Duration::from_secs(120);

/// One region of an account.
struct Aws {
    credentials: Credentials,
    region: String,
    /// Replaces AWS's own URLs for all services.
    endpoint: Option<Url>,
    http: Http,
    /// While AWS verifies the account: when the next launch may be tried, and the last refusal.
    unverified: Mutex<Option<(Instant, DriverError)>>,
}

/// Opens a region. An endpoint serves EC2 and STS both, as `AWS_ENDPOINT_URL` does.
pub(crate) fn open(
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
) -> Result<Arc<dyn Cloud>, DriverError> {
    let refused = |why: &str| Err(DriverError::new(ErrorKind::Permanent, why));
    let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if region.is_empty() || !region.chars().all(is_name) {
        return refused("region: AWS has no such region; use a name such as eu-central-1");
    }
    let endpoint = match endpoint {
        "" => None,
        text => match text.parse() {
            Ok(url) => Some(url),
            Err(_) => return refused("endpoint: not a URL; omit it to use AWS's default"),
        },
    };
    let http = Http::new(Kind::Aws, region)?;
    Ok(Arc::new(Aws {
        credentials: credentials.clone(),
        region: region.to_owned(),
        endpoint,
        http,
        unverified: Mutex::default(),
    }))
}

impl Aws {
    async fn send(&self, query: &Query) -> Result<Answer, DriverError> {
        let url = match &self.endpoint {
            Some(url) => Ok(url.clone()),
            None => format!("https://{}.{}.amazonaws.com/", query.service, self.region).parse(),
        };
        let wrong = |why: &dyn std::fmt::Display| {
            DriverError::new(ErrorKind::Permanent, format!("cannot build the request: {why}"))
        };
        let url: Url = url.map_err(|error| wrong(&error))?;
        let at = Timestamp::try_from(self.http.now()).map_err(|error| wrong(&error))?;
        let (credentials, region) = (&self.credentials, self.region.as_str());
        let body = query.body();
        let headers =
            Signer { credentials, region, service: query.service }.headers(&url, &body, at);
        let request = Request {
            call: query.action,
            method: http::Method::POST,
            url: url.into(),
            headers,
            body: body.into_bytes(),
            changes: query.changes,
        };
        let answer = self.http.send(request).await?;
        if answer.status == 200 { Ok(answer) } else { Err(refusal::refused(query, &answer)) }
    }

    async fn ask<T: DeserializeOwned>(&self, query: &Query) -> Result<T, DriverError> {
        let answer = self.send(query).await?;
        let text = String::from_utf8_lossy(&answer.body);
        quick_xml::de::from_str(&text).map_err(|error| {
            let why = format!("cannot parse the response to {}: {error}", query.action);
            answer.refusal(query.changes, &[], "", &why)
        })
    }

    /// Passes each page of a listing to `take`, which returns the next page's token.
    async fn pages<T: DeserializeOwned>(
        &self,
        query: &Query,
        mut take: impl FnMut(T) -> Option<String> + Send,
    ) -> Result<(), DriverError> {
        let mut token = None;
        for _ in 0..PAGES_MAX {
            let page = self.ask(&query.clone().page(token.as_deref())).await?;
            token = take(page).filter(|token| !token.is_empty());
            if token.is_none() {
                return Ok(());
            }
        }
        let why = format!("{} has more than {PAGES_MAX} pages", query.action);
        Err(DriverError::new(ErrorKind::Protocol, why))
    }

    async fn list(&self, query: &Query) -> Result<Vec<Machine>, DriverError> {
        let mut machines = Vec::new();
        let take = |page: Reservations| {
            let reservations = page.reservation_set.item.into_iter();
            machines.extend(reservations.flat_map(|of| of.instances_set.item).map(Machine::from));
            page.next_token
        };
        self.pages(query, take).await?;
        Ok(machines)
    }

    /// Returns each type's highest spot price across the zones.
    async fn spot_prices(&self, names: &[&str]) -> Result<BTreeMap<String, u64>, DriverError> {
        let now = Timestamp::try_from(self.http.now()).map_err(|error| {
            DriverError::new(ErrorKind::Permanent, format!("the system time is invalid: {error}"))
        })?;
        let mut prices = BTreeMap::new();
        let take = |page: SpotPrices| {
            for of in page.spot_price_history_set.item {
                let price = millionths(&of.spot_price).unwrap_or_default();
                let highest = prices.entry(of.instance_type).or_default();
                *highest = price.max(*highest);
            }
            page.next_token
        };
        self.pages(&query::spot_prices(names, now), take).await?;
        Ok(prices)
    }

    async fn image(&self, id: &str) -> Result<Image, DriverError> {
        let images: Images = self.ask(&query::image(id)).await?;
        images.images_set.item.into_iter().next().ok_or_else(|| {
            let why = format!("the region has no image {id}; map the image to one that it has");
            DriverError::new(ErrorKind::Permanent, why)
        })
    }
}

#[async_trait]
impl Cloud for Aws {
    async fn account(&self) -> Result<Account, DriverError> {
        let identity: Identity = self.ask(&query::identity()).await?;
        let zones: Zones = self.ask(&query::zones()).await?;
        let zones = zones.availability_zone_info.item.into_iter();
        let mut zones: Vec<String> = zones.map(|zone| zone.zone_name).collect();
        zones.sort_unstable();
        Ok(Account { id: identity.get_caller_identity_result.account, zones })
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        let Some(prices) = prices::of(&self.region) else { return Ok(Vec::new()) };
        let prices = prices.micros_per_hour;
        let names: Vec<&str> = prices.keys().copied().collect();
        // On-demand machines do not need spot prices.
        let spot = self.spot_prices(&names).await.unwrap_or_else(|error| {
            tracing::warn!(region = self.region, %error, "cannot read spot prices; spot machines cannot be rented");
            BTreeMap::new()
        });
        let mut offers = Vec::new();
        let take = |page: Types| {
            offers.extend(page.instance_type_set.item.into_iter().filter_map(|of| {
                let price = *prices.get(of.instance_type.as_str())?;
                let spot = spot.get(&of.instance_type).copied().unwrap_or_default();
                Some(of.offer(price, spot))
            }));
            page.next_token
        };
        self.pages(&query::types(&names), take).await?;
        offers.sort_unstable();
        Ok(offers)
    }

    fn priced_wall_ms(&self) -> Option<u64> {
        prices::of(&self.region).map(|prices| prices.read_wall_ms)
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

    async fn create(&self, wanted: &Wanted) -> Result<Machine, DriverError> {
        let unverified = self.unverified.lock().await.clone();
        if let Some((_, refusal)) = unverified.filter(|(until, _)| Instant::now() < *until) {
            return Err(refusal);
        }
        let image = self.image(&wanted.image).await?;
        let made: Result<Reservation, _> = self.ask(&query::run(wanted, &image)).await;
        if let Some(refusal) = made.as_ref().err().filter(|error| refusal::is_unverified(error)) {
            let until = Instant::now() + VERIFICATION_DELAY.mul_f64(1.0 + fastrand::f64() / 4.0);
            *self.unverified.lock().await = Some((until, refusal.clone()));
        }
        made?.instances_set.item.into_iter().next().map(Machine::from).ok_or_else(|| {
            DriverError::new(ErrorKind::Ambiguous, "the response to RunInstances contains no machine")
        })
    }

    fn keeps_keys(&self) -> bool {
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
        refusal::is_subnet_full(error)
    }

    async fn resize(&self, id: &str, machine: &str) -> Result<(), DriverError> {
        self.send(&query::set_type(id, machine)).await?;
        if !query::is_burstable(machine) {
            return Ok(());
        }
        let credits: Credits = self.ask(&query::set_credits(id)).await?;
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
                let machines = self.list(&query::of(key)).await?.into_iter();
                let is_its =
                    |of: &Machine| of.key.as_ref() == Some(key) && of.state != State::Ended;
                machines.filter(is_its).map(|of| of.id).collect()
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
        let query = query::console(id);
        let console: Console = self.ask(&query).await?;
        let text: String = console.output.unwrap_or_default().split_whitespace().collect();
        BASE64_STANDARD.decode(text).map_err(|error| {
            DriverError::new(ErrorKind::Protocol, format!("{} returned invalid base64: {error}", query.action))
        })
    }

    fn adopting(&self) -> Option<&dyn Adopting> {
        Some(self)
    }

    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }
}
