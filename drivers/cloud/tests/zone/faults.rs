//! Under any cloud fault, each wanted VM has exactly one machine, and other VMs have none.
//!
//! The cloud is simulated. `launch_spec(1, 2, 3)` orders a `small-1` machine for VM 1, placed at log index 2, by a node
//! whose lease on the zone dates from index 3. A machine's tags hold its key: cluster, VM and the log index of the
//! placement. Each `driver(&cloud)` has an empty cache, like a node that has just taken the zone over. A leftover is a
//! NIC or disk without a machine; it is listed as a machine without a type.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cloud::{Fault, Key, Machine, RentedRegion, State};
use domain::instance::ObservedState;
use drivers::{Driver, ErrorKind, LaunchSpec, Market, owner::orphan_id};

use super::node::{ZONE, driver, driver_with_lease, fence, id, launch_spec, region, release, rent};

/// A scenario for one VM. It must lead to one machine, and after the release to none.
struct Scenario {
    name: &'static str,
    faults: &'static [Fault],
    /// Delay before a new machine is listed, seconds.
    late: u64,
    /// Whether another node takes the zone over after the first request.
    taken_over: bool,
}

#[tokio::test(start_paused = true)]
async fn exactly_one_machine_is_rented_despite_faults_and_takeovers() {
    use Fault::{FailPage, LoseResponse, Refuse, TruncateListing};
    let scenario = |name, faults, late, taken_over| Scenario { name, faults, late, taken_over };
    // Columns: name, faults in order, listing delay in seconds, whether another node takes over.
    let scenarios = [
        scenario("nothing goes wrong", &[], 0, false),
        scenario("an answer is lost", &[LoseResponse], 0, false),
        scenario("two answers are lost", &[LoseResponse, LoseResponse], 0, false),
        scenario("an answer is lost, and listings are late", &[LoseResponse], 50, false),
        scenario("a node dies amid a create", &[LoseResponse], 0, true),
        scenario("a node dies amid a create, and listings are late", &[LoseResponse], 50, true),
        scenario("a node dies after a create", &[], 50, true),
        scenario("a node dies before a create", &[Refuse(ErrorKind::Transient)], 0, true),
        scenario(
            "a listing is cut after a lost answer",
            &[LoseResponse, TruncateListing, TruncateListing],
            5,
            false,
        ),
        scenario(
            "a listing fails after a lost answer",
            &[LoseResponse, FailPage, FailPage],
            5,
            true,
        ),
        scenario(
            "a throttled request after a lost one",
            &[LoseResponse, Refuse(ErrorKind::Throttled)],
            20,
            false,
        ),
    ];
    for Scenario { name, faults, late, taken_over } in scenarios {
        for is_idempotent in [true, false] {
            let case = format!("{name}; the cloud keeps keys: {is_idempotent}");
            let cloud = region();
            cloud.set_idempotent(is_idempotent);
            cloud.delay_listing(Duration::from_secs(late));
            faults.iter().for_each(|fault| cloud.inject(*fault));
            let mut node = driver(&cloud);
            let mut order = launch_spec(1, 2, 1);
            let _ = node.prepare(&order).await;
            if taken_over {
                (node, order.lease_fence) = (driver(&cloud), fence(3));
            }
            rent(&node, &order).await.expect(&case);
            // A silently truncated listing can cause a temporary duplicate.
            if !faults.contains(&TruncateListing) {
                assert_eq!(cloud.billed_machines().len(), 1, "{case}: it was rented twice");
            }
            assert_eq!(
                node.observe(order.vm).await.unwrap().observed,
                ObservedState::Running,
                "{case}"
            );
            cloud.clear_faults();
            tokio::time::sleep(Duration::from_secs(90)).await;
            let all = node.observe_all().await.unwrap();
            assert_eq!((all.instances.len(), all.errors.len()), (1, 0), "{case}");
            assert_eq!(cloud.billed_machines().len(), 1, "{case}");
            release(&node, order.vm, order.fence).await.expect(&case);
            assert_eq!(
                node.observe(order.vm).await.unwrap().observed,
                ObservedState::Absent,
                "{case}"
            );
            tokio::time::sleep(Duration::from_secs(90)).await;
            assert_eq!(cloud.billed_machines(), [], "{case}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn nothing_is_billed_after_a_deletion_that_was_repeated() {
    let cloud = region();
    cloud.leave_leftovers(true);
    let (node, launch) = (driver(&cloud), launch_spec(1, 2, 1));
    rent(&node, &launch).await.unwrap();
    cloud.inject(Fault::LoseResponse);
    node.release(launch.vm, launch.fence).await.unwrap_err();
    release(&node, launch.vm, launch.fence).await.unwrap();
    tokio::time::sleep(Duration::from_secs(90)).await;
    for orphan in node.orphans(&BTreeSet::new()).await.unwrap() {
        node.delete_orphan(&orphan.id).await.unwrap();
    }
    assert_eq!(cloud.billed_machines().len(), 0);
}

/// Some clouds leave a NIC or a disk behind when a launch fails.
#[tokio::test(start_paused = true)]
async fn leftover_is_not_mistaken_for_the_next_machine() {
    let cloud = region();
    cloud.leave_leftovers(true);
    cloud.inject(Fault::FailLaunch);
    let (node, first) = (driver(&cloud), launch_spec(1, 2, 1));
    assert_eq!(node.prepare(&first).await.unwrap_err().kind, ErrorKind::Capacity);
    assert!(cloud.billed_machines()[0].is_leftover());
    // The VM was placed again, and the node crashed before requesting the next machine.
    let (node, second) = (driver(&cloud), launch_spec(1, 3, 4));
    assert_eq!(node.observe(second.vm).await.unwrap().observed, ObservedState::Absent);
    rent(&node, &second).await.unwrap();
    assert_eq!(node.observe(second.vm).await.unwrap().observed, ObservedState::Running);
    for orphan in node.orphans(&[second.vm].into()).await.unwrap() {
        node.delete_orphan(&orphan.id).await.unwrap();
    }
    let keys: Vec<_> = cloud.billed_machines().iter().map(|it| it.key.unwrap().since).collect();
    // Only the second placement's machine is left.
    assert_eq!(keys, [fence(3)]);
    release(&node, second.vm, second.fence).await.unwrap();
    tokio::time::sleep(Duration::from_secs(90)).await;
    node.observe_all().await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(cloud.billed_machines(), []);
}

/// Clouds list machines, NICs and disks separately, so a NIC may be listed before its machine.
#[tokio::test(start_paused = true)]
async fn nic_of_an_unlisted_machine_is_not_mistaken_for_the_machine() {
    let cloud = region();
    cloud.delay_listing(Duration::from_secs(3));
    cloud.inject(Fault::LoseResponse);
    let (node, order) = (driver(&cloud), launch_spec(1, 2, 1));
    assert_eq!(node.prepare(&order).await.unwrap_err().kind, ErrorKind::Ambiguous);
    cloud.delay_listing(Duration::ZERO);
    let machine = cloud.billed_machines().remove(0);
    let nic = Machine {
        id: "card".to_owned(),
        machine_type: String::new(),
        state: State::Broken,
        ..machine.clone()
    };
    cloud.add_machine(nic);
    // It is in use, so the cloud does not delete it.
    cloud.inject(Fault::Refuse(ErrorKind::Conflict));
    assert_eq!(node.prepare(&order).await.unwrap_err().kind, ErrorKind::Conflict);
    tokio::time::sleep(Duration::from_secs(5)).await;
    node.prepare(&order).await.unwrap();
    assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Running);
    assert!(cloud.billed_machines().iter().any(|it| it.id == machine.id), "the machine was ended");
}

#[tokio::test(start_paused = true)]
async fn every_refusal_keeps_its_kind_and_leaves_no_machine() {
    let refusals = ErrorKind::ALL.map(|kind| (Fault::Refuse(kind), kind));
    for (fault, kind) in refusals.into_iter().chain([(Fault::FailLaunch, ErrorKind::Capacity)]) {
        let cloud = region();
        let node = driver(&cloud);
        let order = launch_spec(1, 2, 1);
        cloud.inject(fault);
        assert_eq!(node.prepare(&order).await.unwrap_err().kind, kind, "{fault:?}");
        assert_eq!(cloud.billed_machines(), [], "{fault:?}");
        let seen = node.observe(order.vm).await;
        let again = rent(&node, &order).await;
        match kind {
            // The request may have been applied.
            ErrorKind::Ambiguous | ErrorKind::Protocol | ErrorKind::Conflict => {
                assert_eq!(seen.unwrap_err().kind, ErrorKind::Ambiguous, "{fault:?}");
                again.unwrap();
            }
            // The driver does not retry a refused key: the cluster must place the VM again, which gives a new key.
            ErrorKind::Capacity | ErrorKind::Quota => {
                assert_eq!(seen.unwrap().observed, ObservedState::Absent, "{fault:?}");
                assert_eq!(again.unwrap_err().kind, kind, "{fault:?}");
            }
            ErrorKind::Transient
            | ErrorKind::Permanent
            | ErrorKind::NotFound
            | ErrorKind::Throttled
            | ErrorKind::Locked
            | ErrorKind::Auth
            | ErrorKind::Fenced => {
                assert_eq!(seen.unwrap().observed, ObservedState::Absent, "{fault:?}");
                again.unwrap();
            }
        }
        let refused = matches!(kind, ErrorKind::Capacity | ErrorKind::Quota);
        assert_eq!(cloud.billed_machines().len(), usize::from(!refused), "{fault:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn expired_credentials_change_nothing_and_valid_ones_resume_work() {
    let cloud = region();
    let node = driver(&cloud);
    let [first, second] = [launch_spec(1, 2, 1), launch_spec(2, 3, 1)];
    rent(&node, &first).await.unwrap();
    cloud.set_credentials_expired(true);
    tokio::time::sleep(Duration::from_secs(90)).await;
    let refusals = [
        node.prepare(&second).await.unwrap_err(),
        node.observe(first.vm).await.unwrap_err(),
        node.observe_all().await.unwrap_err(),
        node.inventory().await.unwrap_err(),
        node.offers().await.unwrap_err(),
        node.release(first.vm, first.fence).await.unwrap_err(),
    ];
    assert_eq!(refusals.map(|error| error.kind), [ErrorKind::Auth; 6]);
    cloud.set_credentials_expired(false);
    rent(&node, &second).await.unwrap();
    release(&node, first.vm, first.fence).await.unwrap();
    let left: Vec<_> = cloud.billed_machines().iter().map(|it| it.key.unwrap().vm).collect();
    assert_eq!(left, [second.vm]);
}

#[tokio::test(start_paused = true)]
async fn foreign_machines_are_counted_and_never_touched() {
    let cloud = region();
    let order = launch_spec(1, 2, 1);
    // The same VM and placement, but another cluster: this one is `id(1)`.
    let key = Key { cluster: id(9), vm: order.vm, since: fence(2) };
    for (name, key) in [("without a key", None), ("another cluster's", Some(key))] {
        cloud.add_machine(Machine {
            id: name.to_owned(),
            name: name.to_owned(),
            key,
            zone: ZONE.to_owned(),
            machine_type: "small-1".to_owned(),
            state: State::Running,
            fault: None,
            addresses: Vec::new(),
            preempted: false,
            client_token: None,
            disk_mib: 0,
        });
    }
    let foreign = cloud.billed_machines();
    let node = driver(&cloud);
    assert_eq!(node.inventory().await.unwrap().foreign_count, 2);
    let names: Vec<_> = node.foreign().await.unwrap().into_iter().map(|it| it.name).collect();
    assert_eq!(names, ["without a key", "another cluster's"]);
    assert_eq!(node.observe_all().await.unwrap(), Default::default());
    rent(&node, &order).await.unwrap();
    assert_eq!(node.orphans(&[order.vm].into()).await.unwrap(), []);
    assert_eq!(node.orphans(&BTreeSet::new()).await.unwrap().len(), 1);
    for id in [orphan_id(order.vm, fence(2)), "without a key".to_owned()] {
        node.delete_orphan(&id).await.unwrap();
    }
    assert_eq!(cloud.billed_machines(), foreign);
    release(&node, order.vm, order.fence).await.unwrap();
    assert_eq!(cloud.billed_machines(), foreign);
}

/// An incomplete listing makes no driver delete or rent anything.
#[tokio::test(start_paused = true)]
async fn truncated_listing_does_not_prove_absence() {
    let cloud = region();
    let node = driver(&cloud);
    let orders = [launch_spec(1, 2, 1), launch_spec(2, 3, 1), launch_spec(3, 4, 1)];
    for order in &orders {
        rent(&node, order).await.unwrap();
    }
    let rented = cloud.billed_machines();
    let other = driver(&cloud);
    for sweep in 0..30 {
        cloud.inject(if sweep % 3 == 0 { Fault::FailPage } else { Fault::TruncateListing });
        for node in [&node, &other] {
            let _ = node.observe_all().await;
            for order in &orders {
                let seen = node.observe(order.vm).await.map(|seen| seen.observed);
                let absent = seen == Ok(ObservedState::Absent);
                assert!(!absent, "sweep {sweep}: {} is taken for absent", order.name);
            }
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(cloud.billed_machines(), rented);
}

#[tokio::test(start_paused = true)]
async fn machine_deleted_by_a_user_is_not_rented_again_under_its_key() {
    let cloud = region();
    let node = driver(&cloud);
    let old = launch_spec(1, 2, 1);
    rent(&node, &old).await.unwrap();
    cloud.set_state(&cloud.billed_machines()[0].id, State::Ended);
    assert_eq!(node.observe(old.vm).await.unwrap().observed, ObservedState::Absent);
    for node in [node, driver(&cloud)] {
        assert_eq!(rent(&node, &launch_spec(1, 2, 3)).await.unwrap_err().kind, ErrorKind::Capacity);
        assert_eq!(cloud.billed_machines(), []);
    }
    let node = driver(&cloud);
    // A new placement, at index 5, has a new key and so gets a machine.
    rent(&node, &launch_spec(1, 5, 4)).await.unwrap();
    assert_eq!(cloud.billed_machines().len(), 1);
}

/// A leftover may be a disk that the cloud does not list. It is deleted only if no guest has written to it.
#[tokio::test(start_paused = true)]
async fn leftovers_of_a_machine_that_fails_late_are_deleted() {
    for disks_created in [false, true] {
        let cloud = region();
        let node = driver(&cloud);
        let order = LaunchSpec { disks_created, ..launch_spec(1, 2, 1) };
        rent(&node, &order).await.unwrap();
        let machine = cloud.billed_machines().remove(0);
        cloud.set_state(&machine.id, State::Ended);
        let id = "disk".to_owned();
        let disk = Machine { id, machine_type: String::new(), state: State::Broken, ..machine };
        cloud.add_machine(disk);
        if !disks_created {
            // The VM waits until the leftover can be deleted.
            cloud.inject(Fault::Refuse(ErrorKind::Permanent));
            assert_eq!(node.prepare(&order).await.unwrap_err().kind, ErrorKind::Transient);
        }
        for _ in 0..2 {
            assert_eq!(node.prepare(&order).await.unwrap_err().kind, ErrorKind::Capacity);
            tokio::time::sleep(Duration::from_secs(1)).await;
            assert_eq!(cloud.billed_machines().len(), usize::from(disks_created));
        }
    }
}

/// The machine's disks hold the only copy of the guest's data.
#[tokio::test(start_paused = true)]
async fn a_machine_that_breaks_after_it_ran_is_kept() {
    let cloud = region();
    let node = driver(&cloud);
    let order = launch_spec(1, 2, 1);
    rent(&node, &order).await.unwrap();
    cloud.set_state(&cloud.billed_machines()[0].id, State::Broken);
    let order = LaunchSpec { disks_created: true, ..order };
    // A repeated start recreates the instance, so `prepare` is checked too.
    for asked in [node.start(&order).await, node.prepare(&order).await] {
        assert_eq!(asked.unwrap_err().kind, ErrorKind::Permanent);
    }
    assert_eq!(cloud.billed_machines().len(), 1);
}

/// Only the older machine has the guest's data, however the ids sort.
#[tokio::test(start_paused = true)]
async fn older_of_two_machines_with_one_key_is_kept() {
    // Columns: the younger machine's id, whether a driver with an empty cache finds the two.
    for (id, is_new_driver) in [("m-99", true), ("m-0", true), ("m-99", false), ("m-0", false)] {
        let cloud = region();
        cloud.set_idempotent(false);
        let node = driver(&cloud);
        let order = launch_spec(1, 2, 1);
        rent(&node, &order).await.unwrap();
        let first = cloud.billed_machines();
        cloud.add_machine(Machine { id: id.to_owned(), ..first[0].clone() });
        tokio::time::sleep(Duration::from_secs(60)).await;
        let node = if is_new_driver { driver(&cloud) } else { node };
        assert_eq!(node.observe_all().await.unwrap().instances.len(), 1);
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(cloud.billed_machines(), first, "with {id}, by a new driver: {is_new_driver}");
    }
}

/// A cloud's operator may move a machine. It still belongs to its VM, also for a driver with an empty cache.
#[tokio::test(start_paused = true)]
async fn a_machine_that_was_moved_to_another_zone_is_kept() {
    const OTHER: &str = "x-1b";
    for is_new_driver in [true, false] {
        let cloud = region();
        let shared = Arc::new(RentedRegion::new(cloud.clone()));
        let zones = || [ZONE, OTHER].map(|zone| driver_with_lease(zone, &shared, 20));
        let mut nodes = zones();
        let (order, next) = (launch_spec(1, 2, 1), launch_spec(2, 3, 1));
        rent(&nodes[0], &order).await.unwrap();
        cloud.relocate(&cloud.billed_machines()[0].id, OTHER);
        let moved = cloud.billed_machines();
        if is_new_driver {
            nodes = zones();
        }
        let placed = [order.vm].into();
        for _ in 0..5 {
            for node in &nodes {
                assert_eq!(node.observe_all().await.unwrap().errors.len(), 0);
                assert_eq!(node.orphans(&placed).await.unwrap(), []);
            }
            let seen = nodes[0].observe(order.vm).await.unwrap();
            assert_eq!(seen.observed, ObservedState::Running, "by a new driver: {is_new_driver}");
            assert_eq!(nodes[0].addresses(order.vm).await.unwrap(), moved[0].addresses);
            tokio::time::sleep(Duration::from_secs(60)).await;
        }
        assert_eq!(cloud.billed_machines(), moved);
        // The other zone has machines of its own.
        rent(&nodes[1], &next).await.unwrap();
        release(&nodes[0], order.vm, order.fence).await.unwrap();
        let left: Vec<_> = cloud.billed_machines().iter().map(|it| it.key.unwrap().vm).collect();
        assert_eq!(left, [next.vm]);
    }
}

#[tokio::test(start_paused = true)]
async fn nothing_is_changed_when_the_lease_is_about_to_expire() {
    let cloud = region();
    let shared = Arc::new(RentedRegion::new(cloud.clone()));
    let order = launch_spec(1, 2, 1);
    // Columns: seconds left of the lease, machines rented. A change needs at least 5 s.
    for (left, expected) in [(4, 0), (5, 1)] {
        let node = driver_with_lease(ZONE, &shared, left);
        assert_eq!(node.prepare(&order).await.is_ok(), expected == 1, "{left} s are left");
        assert_eq!(cloud.billed_machines().len(), expected, "{left} s are left");
    }
    let late = driver_with_lease(ZONE, &shared, 4);
    assert!(late.kill(order.vm, order.fence).await.is_err());
    assert!(late.release(order.vm, order.fence).await.is_err());
    assert_eq!(cloud.billed_machines()[0].state, State::Running);
}
