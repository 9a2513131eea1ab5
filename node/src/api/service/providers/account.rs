//! Verifies credentials with the cloud before the cluster stores them, so that the caller sees problems at once.

use std::{collections::BTreeSet, time::Duration};

use cloud::{Credentials, Kind, Machine, State};
use domain::{
    id::ClusterId,
    limit,
    rejected::{Reason, Rejected},
};
use drivers::{DriverError, ErrorKind};
use futures_util::future;
use proto::convert::invalid;
use tonic::{Code, Status};

use crate::api::errors;

/// Timeout for a request to the cloud, during which the API's caller waits.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The parameters for opening a cloud account.
pub(super) struct AccountParams<'a> {
    pub(super) kind: Kind,
    /// This cluster's id. A provider can be a NovaCron cluster, and a cluster must not rent from itself.
    pub(super) cluster: ClusterId,
    /// The credentials file, in the vendor's format.
    pub(super) file: &'a [u8],
    pub(super) profile: &'a str,
    /// The cloud's API endpoint. Empty: the one in the credentials file, or else the vendor's default.
    pub(super) endpoint: &'a str,
    /// Empty: the region in the credentials file.
    pub(super) regions: BTreeSet<String>,
}

/// An account whose credentials were accepted.
pub(super) struct Account {
    /// The cloud's id for the account.
    pub(super) id: String,
    pub(super) endpoint: String,
    pub(super) credentials: Credentials,
    /// Region and name of each zone.
    pub(super) zones: Vec<(String, String)>,
}

impl AccountParams<'_> {
    /// Fetches the account's id and zones from each region.
    pub(super) async fn verify(self) -> Result<Account, Status> {
        let credentials = cloud::read(self.kind, self.file, self.profile)
            .map_err(|problem| errors::rejected(invalid("credentials", problem)))?;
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
        let call =
            regions.iter().map(|region| fetch_account(self.kind, &credentials, &endpoint, region));
        let accounts = future::try_join_all(call).await?;
        for account in &accounts {
            cloud::check_other_cluster(account, self.cluster)
                .map_err(|problem| errors::rejected(invalid("credentials", problem)))?;
        }
        let id = accounts.first().map(|account| account.id.clone()).unwrap_or_default();
        let zones = regions.iter().zip(accounts).flat_map(|(region, account)| {
            account.zones.into_iter().map(move |zone| (region.clone(), zone))
        });
        let zones = zones.collect();
        Ok(Account { id, endpoint, credentials, zones })
    }
}

async fn fetch_account(
    kind: Kind,
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
) -> Result<cloud::Account, Status> {
    let call = async { cloud::open(kind, credentials, endpoint, region)?.account().await };
    let timed_out = |_| {
        let message = format!("no response within {} s", TIMEOUT.as_secs());
        Err(DriverError::new(ErrorKind::Transient, message))
    };
    let response = tokio::time::timeout(TIMEOUT, call).await.unwrap_or_else(timed_out);
    response.map_err(|error| to_status(kind, region, &error))
}

/// Counts a cluster's remaining machines in these regions. `None` if the cloud fails or does not respond.
pub(super) async fn count_machines(
    cluster: ClusterId,
    kind: Kind,
    credentials: &Credentials,
    endpoint: &str,
    regions: &BTreeSet<String>,
) -> Option<usize> {
    let region_machines =
        regions.iter().map(|region| list_machines(kind, credentials, endpoint, region));
    let region_machines =
        tokio::time::timeout(TIMEOUT, future::try_join_all(region_machines)).await.ok()?.ok()?;
    let is_ours = |it: &&Machine| {
        let is_ours = it.key.is_some_and(|key| key.cluster == cluster);
        is_ours && it.state != State::Ended && !it.is_copy()
    };
    Some(region_machines.iter().flatten().filter(is_ours).count())
}

async fn list_machines(
    kind: Kind,
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
) -> Result<Vec<Machine>, DriverError> {
    cloud::open(kind, credentials, endpoint, region)?.machines().await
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
