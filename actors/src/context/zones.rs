//! The zones of providers that this node drives, and what opens the clouds that they are in.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError, atomic::AtomicU64},
    time::Duration,
};

use domain::{
    State,
    host::{Capacity, Host},
    id::{BootId, HostId, ProviderId},
    provider::Provider,
};
use drivers::{Driver, DriverError, ErrorKind};
use futures_util::future::BoxFuture;
use newtype_uuid::GenericUuid;
use tokio::time::Instant;

use super::LocalHost;

/// Returns how long a zone's lease is certainly still valid.
pub type LeaseRemaining = Arc<dyn Fn() -> Duration + Send + Sync>;

/// Opens clouds.
pub trait Clouds: Send + Sync {
    /// The driver of a zone. It changes nothing there once too little is `left`.
    ///
    /// # Errors
    /// Why there is none, for people.
    fn zone(
        &self,
        state: &State,
        host: &Host,
        left: LeaseRemaining,
    ) -> Result<Arc<dyn Driver>, String>;

    /// Asks each region of a provider whether it accepts the credentials, and lets them list machines.
    fn check_credentials(
        &self,
        state: &State,
        provider: &Provider,
    ) -> BoxFuture<'static, Result<(), DriverError>>;
}

/// The zones that this node drives or asks for, for all who need their drivers.
#[derive(Clone, Default)]
pub struct Zones {
    hosts: Arc<Mutex<BTreeMap<HostId, Arc<LocalHost>>>>,
    pub(crate) refusals: Refusals,
}

impl Zones {
    pub(crate) fn hosts(&self) -> MutexGuard<'_, BTreeMap<HostId, Arc<LocalHost>>> {
        self.hosts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// One of them.
    #[must_use]
    pub fn get(&self, zone: HostId) -> Option<Arc<LocalHost>> {
        self.hosts().get(&zone).cloned()
    }

    /// All of them.
    #[must_use]
    pub fn all(&self) -> Vec<Arc<LocalHost>> {
        self.hosts().values().cloned().collect()
    }

    /// Has a driver made for a zone.
    pub(crate) fn open(
        &self,
        clouds: &dyn Clouds,
        state: &State,
        host: &Host,
    ) -> Result<Arc<LocalHost>, String> {
        // Each driver gets a lease of its own: it does not know what the one before it was about to do.
        let boot = BootId::from_untyped_uuid(uuid::Uuid::now_v7());
        let (zones, id) = (self.clone(), host.id);
        let left = move || {
            // One that was replaced has nothing left.
            let own = zones.get(id).filter(|host| host.boot == boot);
            own.and_then(|host| host.held_for()).unwrap_or_default()
        };
        let driver = clouds.zone(state, host, Arc::new(left))?;
        let local = Arc::new(LocalHost {
            id,
            name: host.name.clone(),
            boot,
            reserved: Capacity::default(),
            // What is rented is limited by what it costs.
            offered: Box::new(|_| Capacity::default()),
            driver,
            guard: None,
            guard_socket: None,
            held_until_ns: AtomicU64::new(0),
            refusal: Mutex::default(),
            former_guard: None,
        });
        self.hosts().insert(id, local.clone());
        Ok(local)
    }
}

/// When each provider last refused the credentials in a request of this node.
#[derive(Clone, Default)]
pub(crate) struct Refusals(Arc<Mutex<BTreeMap<ProviderId, Instant>>>);

impl Refusals {
    pub(crate) fn lock(&self) -> MutexGuard<'_, BTreeMap<ProviderId, Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a failed request, if its credentials were refused.
    pub(crate) fn note(&self, provider: &Provider, error: &DriverError) {
        if error.kind == ErrorKind::Auth
            && self.lock().insert(provider.id, Instant::now()).is_none()
        {
            tracing::warn!(provider = %provider.name, %error, "the provider refused the credentials; retrying");
        }
    }
}
