//! Creates the cloud clients and drivers for the provider zones that this node drives. Each zone is stored as a host.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use actors::{DiskAgents, LeaseRemaining};
use cloud::{Cloud, Credentials, Kind, Options, PeerCluster, RentedRegion, ZoneDriver};
use domain::{
    State,
    host::Host,
    id::{ClusterId, ProviderId},
    name::Name,
    provider::Provider,
};
use drivers::{Driver, DriverError, ErrorKind, InstrumentedDriver};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use crate::{files::IdentityFiles, sealing::Sealer};

fn kind(provider: &Provider) -> Result<Kind, String> {
    let kind = Kind::parse(provider.kind.as_str());
    kind.ok_or_else(|| format!("this version has no driver for {}", provider.kind))
}

/// Decrypts a provider's credentials.
pub(crate) fn credentials(
    sealer: &Sealer,
    state: &State,
    provider: &Provider,
) -> Result<Credentials, String> {
    let text = sealer.open(state, &provider.credentials, &provider.id.to_string())?;
    Credentials::from_bytes(&text).map_err(|problem| problem.to_string())
}

/// Opens a region with the provider's credentials and options.
pub(crate) fn open(
    sealer: &Sealer,
    state: &State,
    provider: &Provider,
    region: &str,
) -> Result<Arc<dyn Cloud>, String> {
    let (kind, credentials) = (kind(provider)?, credentials(sealer, state, provider)?);
    let options = Options::parse(kind, &provider.options, region, &credentials);
    let options = options.map_err(|problem| problem.to_string())?;
    let cloud = cloud::open(kind, &credentials, &provider.endpoint, region, &options);
    cloud.map_err(|error| error.to_string())
}

/// Opens a project of a provider that is another cluster.
pub(crate) fn open_peer(
    sealer: &Sealer,
    state: &State,
    provider: &Provider,
    project: &Name,
    timeout: Duration,
) -> Result<PeerCluster, String> {
    let credentials = credentials(sealer, state, provider)?;
    PeerCluster::open(&credentials, &provider.endpoint, project, timeout).map_err(|it| it.message)
}

/// Creates the registry of disk agents. Their keys follow from the cluster's CA, so every node accepts them.
pub(crate) fn disk_agents(files: &IdentityFiles) -> DiskAgents {
    let (sealer, keyring) = (Sealer::new(&files.authority), files.authority.clone());
    let ca_pem = Box::new(move || keyring.client_pem());
    let server_name = raft_store::identity::cluster_name(files.node.cluster);
    DiskAgents::new(server_name, ca_pem, Box::new(move |text| sealer.sign_agent_key(text)))
}

/// Creates the drivers of zones, and caches their regions.
pub(crate) struct Clouds {
    sealer: Sealer,
    cluster: ClusterId,
    /// The zones of a region share one machine listing and one rate limit.
    regions: Mutex<BTreeMap<(ProviderId, String), CachedRegion>>,
}

struct CachedRegion {
    /// The region is reopened when its credentials or options change.
    provider: Provider,
    region: Arc<RentedRegion>,
}

impl Clouds {
    pub(crate) fn new(sealer: Sealer, cluster: ClusterId) -> Clouds {
        Clouds { sealer, cluster, regions: Mutex::default() }
    }

    fn region(
        &self,
        state: &State,
        provider: &Provider,
        name: &str,
    ) -> Result<Arc<RentedRegion>, String> {
        let mut regions = self.regions.lock();
        regions.retain(|(provider, _), _| state.providers.contains_key(provider));
        let key = (provider.id, name.to_owned());
        let cached = regions.get(&key).filter(|it| it.provider.has_same_access(provider));
        if let Some(cached) = cached {
            return Ok(cached.region.clone());
        }
        let cloud = open(&self.sealer, state, provider, name)?;
        let region = Arc::new(RentedRegion::new(cloud));
        regions.insert(key, CachedRegion { provider: provider.clone(), region: region.clone() });
        Ok(region)
    }
}

impl actors::Clouds for Clouds {
    fn zone_driver(
        &self,
        state: &State,
        host: &Host,
        lease_remaining: LeaseRemaining,
    ) -> Result<Arc<dyn Driver>, String> {
        let zone = host.zone().ok_or("the host is not a provider's zone")?;
        let provider = state.providers.get(&zone.provider).ok_or("its provider was deleted")?;
        let kind = kind(provider)?;
        let region = self.region(state, provider, &zone.region)?;
        let driver = ZoneDriver::new(region, zone.zone.clone(), self.cluster, lease_remaining);
        Ok(Arc::new(InstrumentedDriver::new(kind.as_str(), Arc::new(driver))))
    }

    fn peer_cluster(
        &self,
        state: &State,
        provider: &Provider,
        project: &Name,
        timeout: Duration,
    ) -> Result<PeerCluster, String> {
        open_peer(&self.sealer, state, provider, project, timeout)
    }

    fn check_credentials(
        &self,
        state: &State,
        provider: &Provider,
    ) -> BoxFuture<'static, Result<(), DriverError>> {
        let zones = state.zones_of(provider.id).filter_map(|host| host.zone());
        let names: BTreeSet<&str> = zones.map(|zone| zone.region.as_str()).collect();
        let regions: Result<Vec<_>, _> =
            names.into_iter().map(|name| self.region(state, provider, name)).collect();
        Box::pin(async move {
            for region in
                regions.map_err(|reason| DriverError::new(ErrorKind::Permanent, reason))?
            {
                region.cloud().account().await?;
                region.cloud().machines().await?;
            }
            Ok(())
        })
    }
}
