//! A machine that listings omit counts as missing only if a request by its id does not find it either.
//!
//! The simulated cloud has one VM's machine, which `hide_machines` omits from listings. Each `driver(&cloud)` has an
//! empty cache, like a node that has just taken the zone over. `expect_machines` gives it the machine ids that the
//! cluster has recorded.

use std::time::Duration;

use cloud::{State, ZoneDriver};
use domain::{id::VmId, instance::ObservedState};
use drivers::{Driver, ExpectedMachine, Market};

use super::node::{driver, foreign_machine, launch_spec, region, rent};

/// Returns what a driver observes after polling for five minutes.
async fn final_observation(node: &ZoneDriver, vm: VmId) -> ObservedState {
    for _ in 0..10 {
        let _ = (node.observe_all().await, node.observe(vm).await);
        tokio::time::sleep(Duration::from_secs(30)).await;
    }
    node.observe(vm).await.unwrap().observed
}

#[tokio::test(start_paused = true)]
async fn new_driver_fetches_an_unlisted_machine_by_its_recorded_id() {
    // Columns: the case, what the new driver observes in the end.
    for (case, expected) in [
        ("it runs", ObservedState::Running),
        ("it has ended", ObservedState::Absent),
        ("its id is unknown", ObservedState::Absent),
        ("its id belongs to a foreign machine", ObservedState::Absent),
    ] {
        let (cloud, order) = (region(), launch_spec(1, 2, 1));
        let first = driver(&cloud);
        rent(&first, &order).await.unwrap();
        first.observe(order.vm).await.unwrap();
        let record = first.machine(order.vm).unwrap();
        cloud.hide_machines(true);
        let id = if case.starts_with("its id") { "m-other".to_owned() } else { record.id };
        match case {
            "it has ended" => cloud.set_state(&id, State::Ended),
            "its id belongs to a foreign machine" => cloud.add_machine(foreign_machine(&id)),
            _ => {}
        }
        let second = driver(&cloud);
        let machine = ExpectedMachine { since: record.since, id: Some(id) };
        second.expect_machines([(order.vm, machine)].into());
        assert_eq!(final_observation(&second, order.vm).await, expected, "{case}");
    }
}

#[tokio::test(start_paused = true)]
async fn machine_that_reappears_in_listings_is_observed_again() {
    let (cloud, order) = (region(), launch_spec(1, 2, 1));
    rent(&driver(&cloud), &order).await.unwrap();
    let node = driver(&cloud);
    // Columns: whether listings omit the machine, what the driver observes. It has no recorded id to ask for.
    for (hides, expected) in [(true, ObservedState::Absent), (false, ObservedState::Running)] {
        cloud.hide_machines(hides);
        assert_eq!(final_observation(&node, order.vm).await, expected);
    }
    assert_eq!(node.machine(order.vm).unwrap().since, order.fence);
}
