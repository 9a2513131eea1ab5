//! Tests that the zone driver passes the conformance suite for hosts, and rents no unwanted machines.
//!
//! The cloud is simulated. `launch_spec(1, 2, 3)` orders a `small-1` machine for VM 1, placed at log index 2, by a node
//! whose lease on the zone dates from index 3. Each `driver(&cloud)` has an empty cache, like a node that has just
//! taken the zone over. `rent` and `release` retry as a node does.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cloud::{
    State,
    conformance::{self, Params},
};
use domain::{
    Fence,
    instance::{EndReason, ObservedState},
    rental::Rental,
};
use drivers::{Driver, ErrorKind, LaunchSpec, Market};

use super::node::{ZONE, driver, foreign_machine, launch_spec, region, release, rent};

#[tokio::test(start_paused = true)]
async fn zone_passes_the_conformance_suite() {
    // An idempotent cloud creates one machine per key, however often it is requested.
    for is_idempotent in [true, false] {
        let cloud = region();
        cloud.set_idempotent(is_idempotent);
        cloud.add_machine(foreign_machine("m-legacy"));
        let params = Params {
            zone: ZONE,
            // Machine type and image.
            bootable: ("small-1", "none"),
            unbootable: ("none", "none"),
            foreign_name: Some("legacy"),
            timeout: Duration::from_secs(120),
        };
        conformance::run(cloud.clone(), params).await.unwrap();
        conformance::run_spot(cloud.clone(), params).await.unwrap();
        assert_eq!(cloud.billed_machines(), [], "something is left");
    }
}

/// The driver waits because another node may have just requested the VM's machine, and listings lag.
#[tokio::test(start_paused = true)]
async fn unknown_vm_is_absent_after_a_minute() {
    let (driver, vm) = (driver(&region()), launch_spec(1, 2, 1).vm);
    assert_eq!(driver.observe(vm).await.unwrap_err().kind, ErrorKind::Ambiguous);
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(driver.observe(vm).await.unwrap().observed, ObservedState::Absent);
}

#[tokio::test(start_paused = true)]
async fn a_machine_gets_its_new_type_when_it_is_started() {
    let cloud = region();
    let driver = driver(&cloud);
    let order = launch_spec(1, 2, 1);
    rent(&driver, &order).await.unwrap();
    let rental = Rental {
        machine_type: "large-4".to_owned(),
        ..Rental::clone(order.rental.as_ref().unwrap())
    };
    let larger = LaunchSpec { rental: Some(Arc::new(rental)), generation: 8, ..order };
    // Columns: whether the guest is stopped first, so that `start` really starts it; the machine's type afterwards.
    for (starts, expected) in [(false, "small-1"), (true, "large-4")] {
        if starts {
            driver.kill(larger.vm, larger.fence).await.unwrap();
            let seen = driver.observe(larger.vm).await.unwrap();
            assert_eq!(seen.observed, ObservedState::Stopped(EndReason::Killed));
        }
        driver.start(&larger).await.unwrap();
        assert_eq!(cloud.billed_machines()[0].machine_type, expected);
    }
    let seen = driver.observe(larger.vm).await.unwrap();
    assert_eq!((seen.observed, seen.generation), (ObservedState::Running, Some(8)));
    assert_eq!(driver.addresses(larger.vm).await.unwrap(), cloud.billed_machines()[0].addresses);
    let (log, _) = driver.console_log(larger.vm, 0, 8).await.unwrap();
    assert_eq!(log, b"GUEST-UP");
}

/// A new driver with an empty cache sees the same, since the cloud reports the reason.
#[tokio::test(start_paused = true)]
async fn preempted_machine_is_distinguished_from_a_deleted_one() {
    for is_preempted in [true, false] {
        let cloud = region();
        let (node, order) = (driver(&cloud), launch_spec(1, 2, 1));
        rent(&node, &order).await.unwrap();
        let machine = cloud.billed_machines().remove(0).id;
        match is_preempted {
            true => cloud.preempt(&machine),
            false => cloud.set_state(&machine, State::Ended),
        }
        for node in [node, driver(&cloud)] {
            let all = node.observe_all().await.unwrap();
            assert_eq!((all.instances.len(), all.errors.len()), (0, 0));
            assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Absent);
            assert_eq!(node.was_preempted(order.vm), is_preempted);
            // No second machine is rented under its key.
            assert_eq!(node.prepare(&order).await.unwrap_err().kind, ErrorKind::Capacity);
            release(&node, order.vm, order.fence).await.unwrap();
        }
        assert_eq!(cloud.billed_machines(), []);
    }
}

/// A machine is orphaned when the cluster is restored from a backup that predates its VM's placement in the zone.
#[tokio::test(start_paused = true)]
async fn guest_of_an_orphaned_machine_can_be_shut_down() {
    let (cloud, old) = (region(), launch_spec(1, 2, 1));
    rent(&driver(&cloud), &old).await.unwrap();
    let restored = driver(&cloud);
    // The restore has begun epoch 2, so this fence is newer than the machine's.
    restored.shutdown(old.vm, Fence::new(2, 9)).await.unwrap();
    tokio::time::sleep(Duration::from_secs(60)).await;
    let orphans = restored.orphans(&BTreeSet::new()).await.unwrap();
    assert_eq!(orphans.iter().map(|orphan| orphan.running).collect::<Vec<_>>(), [false]);
    // If the VM is placed in the zone again, it gets a new machine.
    let fence = Fence::new(2, 10);
    let rental = Rental { since: fence, ..Rental::clone(old.rental.as_ref().unwrap()) };
    let order = LaunchSpec { fence, lease_fence: fence, rental: Some(Arc::new(rental)), ..old };
    rent(&restored, &order).await.unwrap();
    assert_eq!(cloud.billed_machines().len(), 2);
    assert_eq!(restored.orphans(&[order.vm].into()).await.unwrap(), orphans);
}
