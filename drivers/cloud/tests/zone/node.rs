//! Test helpers that call a zone driver and retry failures, as a node does.
//!
//! The cluster and the provider both have `id(1)`. A fence is a position in the Raft log (epoch, index), by which a
//! driver tells newer calls from older ones.

use std::{sync::Arc, time::Duration};

use cloud::{Machine, RentedRegion, Simulated, State, ZoneDriver};
use domain::{Fence, id::VmId, name::Name, rental::Rental};
use drivers::{Driver, DriverError, ErrorKind, LaunchSpec, conformance};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

pub const ZONE: &str = "x-1a";

pub fn id<K: TypedUuidKind>(n: u64) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(uuid::Uuid::from_u128(u128::from(n)))
}

pub fn fence(index: u64) -> Fence {
    Fence::new(1, index)
}

/// Creates a simulated region that no other test shares.
pub fn region() -> Arc<Simulated> {
    Arc::new(Simulated::new("test", "x-1"))
}

/// Creates a driver for `ZONE`. Its lease on the zone always has 20 s left.
pub fn driver(cloud: &Arc<Simulated>) -> ZoneDriver {
    driver_with_lease(ZONE, &Arc::new(RentedRegion::new(cloud.clone())), 20)
}

/// Creates a driver whose lease on the zone always has `left` seconds left.
pub fn driver_with_lease(zone: &str, region: &Arc<RentedRegion>, left: u64) -> ZoneDriver {
    let left = Arc::new(move || Duration::from_secs(left));
    ZoneDriver::new(region.clone(), zone.to_owned(), id(1), left)
}

/// Builds the launch spec for VM number `vm`. `since` is the Raft log index at which the VM was placed, and `lease` the
/// one at which the node got the zone's lease (0: none).
pub fn launch_spec(vm: u64, since: u64, lease: u64) -> LaunchSpec {
    let name = |text: &str| Name::new(text).unwrap();
    let rental = Rental {
        provider: id(1),
        project: name("default"),
        since: fence(since),
        machine_type: "small-1".to_owned(),
        image: "none".to_owned(),
        vcpus: 1,
        price_micros_per_hour: 12_000,
        spot: None,
        spend_until_start: None,
    };
    LaunchSpec {
        lease_fence: if lease == 0 { Fence::ZERO } else { fence(lease) },
        rental: Some(Arc::new(rental)),
        ..conformance::launch_spec(vm, fence(since))
    }
}

/// Returns the launch spec after the VM was resized to this machine type.
pub fn resized(launch: &LaunchSpec, machine_type: &str) -> LaunchSpec {
    let rental = Rental::clone(launch.rental.as_ref().unwrap());
    let rental = Some(Arc::new(Rental { machine_type: machine_type.to_owned(), ..rental }));
    LaunchSpec { rental, generation: launch.generation + 1, ..launch.clone() }
}

/// Builds a foreign machine in `ZONE`.
pub fn foreign_machine(id: &str) -> Machine {
    Machine {
        id: id.to_owned(),
        name: "legacy".to_owned(),
        key: None,
        zone: ZONE.to_owned(),
        machine_type: "medium-2".to_owned(),
        state: State::Running,
        fault: None,
        addresses: Vec::new(),
        preempted: false,
        client_token: None,
        disk_mib: 0,
    }
}

/// Whether the host's actor retries after this error, instead of placing the VM again or giving up.
fn is_retryable(kind: ErrorKind) -> bool {
    !kind.is_permanent() && !matches!(kind, ErrorKind::Capacity | ErrorKind::Quota)
}

/// Runs an action up to 20 times, until it succeeds or its error is not retryable.
pub async fn retry<F: Future<Output = Result<(), DriverError>>>(
    mut action: impl FnMut() -> F,
) -> Result<(), DriverError> {
    let mut last = Ok(());
    for _ in 0..20 {
        last = action().await;
        match &last {
            Err(error) if is_retryable(error.kind) => {
                tokio::time::sleep(Duration::from_secs(5)).await
            }
            Ok(()) | Err(_) => break,
        }
    }
    last
}

pub async fn rent(driver: &dyn Driver, launch: &LaunchSpec) -> Result<(), DriverError> {
    retry(|| driver.prepare(launch)).await
}

pub async fn release(driver: &dyn Driver, vm: VmId, fence: Fence) -> Result<(), DriverError> {
    retry(|| driver.release(vm, fence)).await
}
