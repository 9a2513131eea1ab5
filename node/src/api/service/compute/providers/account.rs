//! Verifies credentials with the cloud before the cluster stores them, so that the caller sees problems at once.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use cloud::{Credentials, ImageFilter, Kind, Machine, Options, State};
use domain::{
    id::ClusterId,
    limit,
    rejected::{Reason, Rejected},
};
use drivers::{DriverError, ErrorKind};
use futures_util::future;
use proto::{
    convert::{self, invalid},
    v1,
};
use tonic::{Code, Status};

use super::find_provider;
use crate::{
    api::{Api, errors},
    clouds,
    sealing::Sealer,
};

/// Timeout for a request to the cloud, during which the API's caller waits.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The parameters for opening a cloud account.
pub(super) struct AccountParams<'a> {
    pub(super) kind: Kind,
    /// This cluster's id. A provider can be a NovaCron cluster, and a cluster must not rent from itself.
    pub(super) cluster: ClusterId,
    pub(super) credentials: Credentials,
    /// The cloud's API endpoint. Empty: the one in the credentials file, or else the vendor's default.
    pub(super) endpoint: &'a str,
    /// Empty: the region in the credentials file.
    pub(super) regions: BTreeSet<String>,
    pub(super) options: BTreeMap<String, String>,
    /// Whether to check the options at the cloud. A renamed network must not keep credentials from being replaced.
    pub(super) has_new_options: bool,
}

/// An account whose credentials were accepted.
pub(super) struct Account {
    /// The cloud's id for the account.
    pub(super) id: String,
    pub(super) endpoint: String,
    pub(super) credentials: Credentials,
    pub(super) options: BTreeMap<String, String>,
    /// Region and name of each zone.
    pub(super) zones: Vec<(String, String)>,
}

impl AccountParams<'_> {
    /// Fetches the account's id and zones from each region.
    pub(super) async fn verify(self) -> Result<Account, Status> {
        let (kind, credentials, options) = (self.kind, self.credentials, self.options);
        let endpoint = match self.endpoint {
            "" => credentials.endpoint.clone().unwrap_or_default(),
            endpoint => endpoint.to_owned(),
        };
        let mut regions = self.regions;
        if regions.is_empty() {
            regions.extend(credentials.region.clone());
        }
        if regions.is_empty() || regions.len() > limit::REGIONS_MAX {
            let message = format!("name 1 to {} regions", limit::REGIONS_MAX);
            return Err(errors::rejected(invalid("regions", message)));
        }
        if let Some(region) = options
            .keys()
            .filter_map(|key| Options::split(key).0)
            .find(|region| !regions.contains(*region))
        {
            let message = format!("the provider has no region {region}");
            return Err(errors::rejected(invalid("options", message)));
        }
        let parse = |region: &String| Options::parse(kind, &options, region, &credentials);
        let parsed: Result<Vec<_>, _> = regions.iter().map(parse).collect();
        let parsed = parsed.map_err(|problem| errors::rejected(invalid("options", problem)))?;
        let has_new_options = self.has_new_options;
        let calls = regions.iter().zip(&parsed).map(|(region, options)| {
            fetch_account(kind, &credentials, &endpoint, region, options, has_new_options)
        });
        let accounts = future::try_join_all(calls).await?;
        for account in &accounts {
            cloud::check_other_cluster(account, self.cluster)
                .map_err(|problem| errors::rejected(invalid("credentials", problem)))?;
        }
        let id = accounts.first().map(|account| account.id.clone()).unwrap_or_default();
        let zones = regions.iter().zip(accounts).flat_map(|(region, account)| {
            account.zones.into_iter().map(move |zone| (region.clone(), zone))
        });
        let zones = zones.collect();
        Ok(Account { id, endpoint, credentials, options, zones })
    }
}

async fn fetch_account(
    kind: Kind,
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
    options: &Options,
    has_new_options: bool,
) -> Result<cloud::Account, Status> {
    let call = async {
        let cloud = cloud::open(kind, credentials, endpoint, region, options)?;
        let account = cloud.account().await?;
        if has_new_options {
            cloud.check_options().await?;
        }
        Ok(account)
    };
    with_timeout(call).await.map_err(|error| to_status(kind, region, &error))
}

async fn with_timeout<T>(
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, DriverError> {
    let timed_out = |_| {
        let message = format!("no response within {} s", TIMEOUT.as_secs());
        Err(DriverError::new(ErrorKind::Transient, message))
    };
    tokio::time::timeout(TIMEOUT, call).await.unwrap_or_else(timed_out)
}

impl Api {
    /// Refuses a mapping whose filter is malformed, or finds no image at the cloud.
    pub(super) async fn check_image_filter(
        &self,
        message: &v1::MapImageRequest,
    ) -> Result<(), Status> {
        let refused = |reason: String| errors::rejected(invalid("called", reason));
        let filter = ImageFilter::parse(&message.called).map_err(|error| refused(error.message))?;
        let Some(filter) = filter else { return Ok(()) };
        let view = self.view(None).await?;
        let (state, row) = (view.full_state()?, find_provider(&view, &message.provider)?);
        // The state machine refuses an unknown region.
        if !convert::provider::regions(state, row.id).contains(&message.region) {
            return Ok(());
        }
        let sealer = Sealer::new(&self.files.authority);
        let cloud = clouds::open(&sealer, state, row, &message.region).map_err(refused)?;
        let newest = with_timeout(cloud.newest_image(&filter)).await;
        newest.map(drop).map_err(|error| refused(error.message))
    }

    /// Counts this cluster's remaining machines in regions of a provider. `None` if the cloud fails or does not respond.
    pub(super) async fn count_machines(
        &self,
        state: &domain::State,
        row: &domain::provider::Provider,
        regions: &BTreeSet<String>,
    ) -> Option<usize> {
        let sealer = Sealer::new(&self.files.authority);
        let open = |region: &String| clouds::open(&sealer, state, row, region).ok();
        let regions: Vec<_> = regions.iter().map(open).collect::<Option<_>>()?;
        let listings = future::try_join_all(regions.iter().map(|cloud| cloud.machines()));
        let listings = with_timeout(listings).await.ok()?;
        let is_ours = |it: &&Machine| {
            let is_ours = it.key.is_some_and(|key| key.cluster == self.files.node.cluster);
            is_ours && it.state != State::Ended && !it.is_copy()
        };
        Some(listings.iter().flatten().filter(is_ours).count())
    }
}

/// Converts a cloud's error to a status, with advice.
fn to_status(kind: Kind, region: &str, error: &DriverError) -> Status {
    let (kind, reason) = (kind.as_str(), &error.message);
    match error.kind {
        ErrorKind::Auth => {
            let message = format!("{kind} refuses them in region {region}: {reason}");
            errors::rejected(invalid("credentials", message))
        }
        ErrorKind::Permanent | ErrorKind::NotFound | ErrorKind::Conflict => {
            // If one field is at fault, the driver's message names it.
            let message = format!("{kind} cannot be used in region {region}: {reason}");
            errors::rejected(Rejected::new(Reason::Invalid, message))
        }
        ErrorKind::Transient
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Throttled
        | ErrorKind::Locked
        | ErrorKind::Fenced
        | ErrorKind::Protocol
        | ErrorKind::Ambiguous => {
            let message = format!(
                "the credentials could not be verified at {kind} in region {region}: {reason}; check the endpoint and \
                 whether this node can connect to it"
            );
            // Not `UNAVAILABLE`: a retry on another node would fail too.
            errors::status(Code::FailedPrecondition, &message, "PROVIDER_UNREACHABLE")
        }
    }
}
