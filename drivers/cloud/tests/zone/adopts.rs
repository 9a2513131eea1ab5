//! Faults during adoption: the machine keeps running, and is either adopted or still foreign.
//!
//! A foreign machine is one that the cluster did not rent: here `m-legacy`, in a simulated cloud. Adoption tags it with
//! a key (cluster, VM, log index of the placement: 2 here). `rent` and `release` call the driver with retries.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cloud::{Cloud, Fault, Machine, Simulated, State, ZoneDriver};
use domain::{disk::DesiredDisks, instance::ObservedState, rental::Rental};
use drivers::{Driver, ErrorKind, LaunchSpec};

use super::node::{driver, fence, foreign_machine, launch_spec, region, release, rent};

const FOREIGN_ID: &str = "m-legacy";

/// Creates a region with one foreign machine.
fn region_with_foreign() -> (Arc<Simulated>, ZoneDriver) {
    let cloud = region();
    cloud.add_machine(foreign_machine(FOREIGN_ID));
    let driver = driver(&cloud);
    (cloud, driver)
}

/// Builds the launch spec that the cluster sends once it has accepted the adoption.
async fn adoption_spec(driver: &ZoneDriver, since: u64) -> LaunchSpec {
    let found = driver.adoptable(FOREIGN_ID).await.unwrap();
    // Nothing prevents the adoption, and its type `medium-2` has 2 vCPUs.
    assert_eq!((found.obstacles.len(), found.spec.vcpus), (0, 2), "{found:?}");
    let launch = launch_spec(1, since, 1);
    let machine_type = found.spec.rent.unwrap().machine_type.unwrap();
    let rental = Rental { machine_type, ..Rental::clone(launch.rental.as_ref().unwrap()) };
    let disks = DesiredDisks { adopted: true, ..DesiredDisks::default() };
    LaunchSpec { vm: found.vm, rental: Some(Arc::new(rental)), disks, ..launch }
}

/// Asserts that only the machine exists and that it runs. Returns whether it is tagged.
fn is_tagged(cloud: &Simulated) -> bool {
    let billed = cloud.billed_machines();
    let seen: Vec<_> = billed.iter().map(|it| (it.id.as_str(), it.state)).collect();
    assert_eq!(seen, [(FOREIGN_ID, State::Running)]);
    billed[0].key.is_some()
}

#[tokio::test(start_paused = true)]
async fn machine_keeps_running_through_any_fault_during_adoption() {
    for fault in [
        Fault::LoseResponse,
        Fault::FailPage,
        Fault::Refuse(ErrorKind::Transient),
        Fault::Refuse(ErrorKind::Throttled),
    ] {
        let (cloud, first) = region_with_foreign();
        let launch = adoption_spec(&first, 2).await;
        cloud.inject(fault);
        // Tagged or not, the machine must still run; `is_tagged` asserts that.
        let _ = first.prepare(&launch).await;
        is_tagged(&cloud);
        // The node crashes, and another one resumes.
        let next = driver(&cloud);
        rent(&next, &LaunchSpec { lease_fence: fence(3), ..launch.clone() }).await.unwrap();
        assert!(is_tagged(&cloud), "{fault:?}");
        assert_eq!(next.observe(launch.vm).await.unwrap().observed, ObservedState::Running);
        // Five minutes of polling must not make the driver delete it.
        for _ in 0..5 {
            next.observe_all().await.unwrap();
            tokio::time::sleep(Duration::from_secs(60)).await;
        }
        assert!(is_tagged(&cloud), "{fault:?}");
        release(&next, launch.vm, launch.fence).await.unwrap();
        assert_eq!(cloud.billed_machines(), [], "it goes with its VM");
    }
}

#[tokio::test(start_paused = true)]
async fn deleting_a_vm_before_its_machine_is_tagged_keeps_the_machine() {
    let (cloud, driver) = region_with_foreign();
    let launch = adoption_spec(&driver, 2).await;
    release(&driver, launch.vm, launch.fence).await.unwrap();
    assert!(driver.prepare(&launch).await.is_err(), "its VM is gone");
    assert!(!is_tagged(&cloud));
}

/// Users may copy machines with their tags, remove tags, and delete machines.
#[tokio::test(start_paused = true)]
async fn users_copy_of_an_adopted_machine_is_never_touched() {
    let (cloud, driver) = region_with_foreign();
    let launch = adoption_spec(&driver, 2).await;
    rent(&driver, &launch).await.unwrap();
    let key = cloud.billed_machines()[0].key;
    cloud.add_machine(Machine { key, ..foreign_machine("m-copy") });
    tokio::time::sleep(Duration::from_secs(120)).await;
    driver.observe_all().await.unwrap();
    let foreign = driver.foreign().await.unwrap();
    assert_eq!(foreign.iter().map(|it| it.uuid.as_str()).collect::<Vec<_>>(), ["m-copy"]);
    assert!(driver.adoptable("m-copy").await.unwrap().obstacles[0].contains("remove its tags"));
    assert_eq!(driver.orphans(&[launch.vm].into()).await.unwrap(), []);
    // Without a VM it is an orphan, kept until a user deletes it.
    let orphans = driver.orphans(&BTreeSet::new()).await.unwrap();
    assert_eq!(orphans.iter().map(|it| it.id.as_str()).collect::<Vec<_>>(), [FOREIGN_ID]);

    cloud.set_state(FOREIGN_ID, State::Ended);
    tokio::time::sleep(Duration::from_secs(120)).await;
    assert_eq!(driver.observe(launch.vm).await.unwrap().observed, ObservedState::Absent);
    let refused = driver.prepare(&launch).await.unwrap_err();
    assert_eq!(refused.kind, ErrorKind::Permanent, "no other machine has its disks: {refused}");
    assert_eq!(
        cloud.billed_machines().iter().map(|it| it.id.as_str()).collect::<Vec<_>>(),
        ["m-copy"]
    );
    release(&driver, launch.vm, launch.fence).await.unwrap();
    assert_eq!(cloud.machine("m-copy").await.unwrap().state, State::Running);
}
