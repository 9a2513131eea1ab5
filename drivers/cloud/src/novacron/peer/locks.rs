//! The locks of a site lease. To the witness they are ordinary locks.

use client::v1::{self, locks_client::LocksClient};
use domain::{Fence, Revision, name::Name};

use super::{PeerCluster, PeerError, found};

impl PeerCluster {
    async fn lock(&self, name: &Name) -> Result<Option<v1::Lock>, PeerError> {
        let request = v1::GetLockRequest {
            project: self.project.clone(),
            lock: name.to_string(),
            freshness: None,
        };
        let response = self.client.call(request, async |channel, request| {
            LocksClient::new(channel).get_lock(request).await
        });
        found(response.await)
    }

    /// Acquires a lock, unless `owner` holds it already. Returns its fence.
    pub async fn acquire_lock(
        &self,
        name: &Name,
        owner: &str,
        ttl_s: u32,
    ) -> Result<Fence, PeerError> {
        let ttl_ms = u64::from(ttl_s) * 1_000;
        if let Some(held) =
            self.lock(name).await?.filter(|it| it.owner == owner && it.ttl_ms == ttl_ms)
        {
            return Ok(Fence::from_u64(held.fence));
        }
        let (project, lock, owner) = (self.project.clone(), name.to_string(), owner.to_owned());
        let request =
            v1::AcquireLockRequest { mutation: None, project, lock, owner, ttl_ms, wait_ms: 0 };
        let response = self.client.call(request, async |channel, request| {
            LocksClient::new(channel).acquire_lock(request).await
        });
        Ok(Fence::from_u64(response.await?.fence))
    }

    /// Restarts a lock's TTL. Returns false if the lock has expired.
    pub async fn renew_lock(&self, name: &Name, fence: Fence) -> Result<bool, PeerError> {
        let (project, lock) = (self.project.clone(), name.to_string());
        let request = v1::HeldLockRequest { mutation: None, project, lock, fence: fence.as_u64() };
        let response = self.client.call(request, async |channel, request| {
            LocksClient::new(channel).renew_lock(request).await
        });
        match response.await {
            Err(error) if error.reason() == "FENCED" => Ok(false),
            response => Ok(response.map(|_| true)?),
        }
    }

    /// Whether the lock that was granted with this fence has expired.
    pub async fn has_lock_expired(&self, name: &Name, fence: Fence) -> Result<bool, PeerError> {
        if self.lock(name).await?.is_some_and(|held| held.fence == fence.as_u64()) {
            return Ok(false);
        }
        // The lock is missing too if the credential has lost the project, or the cluster has lost its log.
        let request = v1::ListLocksRequest { project: self.project.clone(), ..Default::default() };
        let response = self.client.call(request, async |channel, request| {
            LocksClient::new(channel).list_locks(request).await
        });
        let revision = Revision::from_u64(response.await?.revision);
        if revision.epoch() != fence.epoch() || revision < fence {
            return Err(PeerError::Transient("it was restored, and has lost the lock".to_owned()));
        }
        Ok(true)
    }
}
