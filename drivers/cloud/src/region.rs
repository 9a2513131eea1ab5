//! A region of an account. Its zone drivers on this node share one cached listing of machines.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use domain::id::{ClusterId, VmId};
use drivers::DriverError;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use crate::{Cloud, Machine, State};

/// Lifetime of a cached listing while machines in the region are changing.
const BUSY_TTL: Duration = Duration::from_secs(10);
/// Lifetime of a cached listing while no machine is changing. Also how long the region counts as busy after a change by
/// this node.
const IDLE_TTL: Duration = Duration::from_secs(60);

/// A region in which machines are rented.
pub struct RentedRegion {
    cloud: Arc<dyn Cloud>,
    changes: Mutex<Changes>,
    /// The last result. Locked during a request, so concurrent callers share one.
    last_listing: tokio::sync::Mutex<Option<Result<Arc<Listing>, DriverError>>>,
    response_count: AtomicU64,
}

/// Counts this node's mutating requests. A listing that began before the last one is stale.
#[derive(Clone, Copy, Default)]
struct Changes {
    count: u64,
    last_at: Option<Instant>,
}

/// All machines of a region, ours or not.
pub(crate) struct Listing {
    /// When the request began. Newer machines may be missing.
    pub(crate) requested_at: Instant,
    /// Sorted by key, then oldest first.
    pub(crate) machines: Vec<Machine>,
    /// `Changes::count` when the request began.
    change_count: u64,
    /// Whether a machine of ours is changing.
    busy: bool,
}

impl Listing {
    /// Returns the machines that a cluster has rented for a VM, in any zone of the region.
    pub(crate) fn for_vm(&self, cluster: ClusterId, vm: VmId) -> &[Machine] {
        let owner = |machine: &Machine| machine.key.map(|key| (key.cluster, key.vm));
        let from = self.machines.partition_point(|it| owner(it) < Some((cluster, vm)));
        let upto = self.machines.partition_point(|it| owner(it) <= Some((cluster, vm)));
        &self.machines[from..upto]
    }
}

/// Guard for a change in progress. Dropping it invalidates the cached listing.
pub(crate) struct ChangeGuard<'a>(&'a RentedRegion);

impl Drop for ChangeGuard<'_> {
    fn drop(&mut self) {
        let mut changes = self.0.changes();
        changes.count += 1;
        changes.last_at = Some(Instant::now());
    }
}

impl RentedRegion {
    /// Wraps `cloud`, with an empty cache.
    #[must_use]
    pub fn new(cloud: Arc<dyn Cloud>) -> RentedRegion {
        let (changes, last_listing) = (Mutex::default(), tokio::sync::Mutex::default());
        RentedRegion { cloud, changes, last_listing, response_count: AtomicU64::new(0) }
    }

    /// The client for the region's API.
    #[must_use]
    pub fn cloud(&self) -> &dyn Cloud {
        &*self.cloud
    }

    /// Returns a guard to hold during a change.
    pub(crate) fn begin_change(&self) -> ChangeGuard<'_> {
        ChangeGuard(self)
    }

    /// Returns a complete listing that began after this node's last change. An error goes to all callers that waited
    /// for the request, and is not cached.
    pub(crate) async fn machines(&self) -> Result<Arc<Listing>, DriverError> {
        let response_count = self.response_count.load(Ordering::Relaxed);
        let mut last_listing = self.last_listing.lock().await;
        let waited = self.response_count.load(Ordering::Relaxed) != response_count;
        match &*last_listing {
            Some(Ok(listing)) if self.is_fresh(listing) => return Ok(listing.clone()),
            Some(Err(error)) if waited => return Err(error.clone()),
            Some(Ok(_) | Err(_)) | None => {}
        }
        let (requested_at, change_count) = (Instant::now(), self.changes().count);
        let response = self.cloud.machines().await.map(|mut machines| {
            // A user's copy of an adopted machine has its tags, but is foreign.
            machines.iter_mut().filter(|it| it.is_copy()).for_each(|it| it.key = None);
            machines.sort_by_key(|machine| machine.key);
            let changing = |it: &Machine| it.key.is_some() && it.state == State::Changing;
            let busy = machines.iter().any(changing);
            Arc::new(Listing { requested_at, machines, change_count, busy })
        });
        self.response_count.fetch_add(1, Ordering::Relaxed);
        *last_listing = Some(response.clone());
        response
    }

    /// Marks the region as busy, which shortens the lifetime of its listing.
    pub(crate) fn mark_busy(&self) {
        self.changes().last_at = Some(Instant::now());
    }

    fn is_fresh(&self, listing: &Listing) -> bool {
        let changes = *self.changes();
        let busy =
            listing.busy || changes.last_at.is_some_and(|last_at| last_at.elapsed() < IDLE_TTL);
        let age_max = if busy { BUSY_TTL } else { IDLE_TTL };
        listing.change_count == changes.count && listing.requested_at.elapsed() < age_max
    }

    fn changes(&self) -> MutexGuard<'_, Changes> {
        self.changes.lock()
    }
}

#[cfg(test)]
mod tests {
    use domain::Fence;
    use newtype_uuid::GenericUuid;
    use uuid::Uuid;

    use super::*;
    use crate::{Key, Simulated};

    fn machine(id: &str, key: Option<(u128, u128, u64)>) -> Machine {
        let key = key.map(|(cluster, vm, since)| Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(cluster)),
            vm: VmId::from_untyped_uuid(Uuid::from_u128(vm)),
            since: Fence::new(1, since),
        });
        Machine {
            id: id.to_owned(),
            name: String::new(),
            key,
            zone: String::new(),
            machine_type: String::new(),
            state: State::Running,
            fault: None,
            addresses: Vec::new(),
            preempted: false,
            client_token: None,
            disk_mib: 0,
        }
    }

    #[tokio::test]
    async fn the_machines_of_a_vm_are_found_among_all() {
        let cloud = Arc::new(Simulated::new("test", "x-1"));
        for (id, key) in [
            ("new", Some((1, 7, 5))),
            ("foreign", None),
            ("old", Some((1, 7, 2))),
            ("another VM's", Some((1, 8, 3))),
            ("its twin", Some((1, 7, 2))),
            ("another cluster's", Some((2, 7, 2))),
        ] {
            cloud.add_machine(machine(id, key));
        }
        let listing = RentedRegion::new(cloud).machines().await.unwrap();
        for (cluster, vm, expected) in [
            (1, 7, vec!["old", "its twin", "new"]),
            (1, 8, vec!["another VM's"]),
            (2, 7, vec!["another cluster's"]),
            (2, 8, vec![]),
            (0, 7, vec![]),
        ] {
            let cluster = ClusterId::from_untyped_uuid(Uuid::from_u128(cluster));
            let vm = VmId::from_untyped_uuid(Uuid::from_u128(vm));
            let found: Vec<_> =
                listing.for_vm(cluster, vm).iter().map(|it| it.id.as_str()).collect();
            assert_eq!(found, expected, "VM {vm} of {cluster}");
        }
    }
}
