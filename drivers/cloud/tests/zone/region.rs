//! One listing serves all zones of a region.
//!
//! A listing is a request for all machines of the simulated region. The zones' drivers share a `RentedRegion`, which
//! caches it for 60 s, or for 10 s after a change. Their leases always have 20 s left.

use std::{sync::Arc, time::Duration};

use cloud::{Cloud, Fault, RentedRegion, Simulated};
use drivers::Driver;

use super::node::{driver_with_lease, launch_spec, region, rent};

#[tokio::test(start_paused = true)]
async fn an_idle_region_is_listed_once_a_minute_and_a_busy_one_every_ten_seconds() {
    let cloud = region();
    let shared = Arc::new(RentedRegion::new(cloud.clone()));
    let zones = ["x-1a", "x-1b", "x-1c"].map(|zone| driver_with_lease(zone, &shared, 20));
    // Polls all zones every 10 s for this long, and returns how many listings reached the cloud.
    let count_listings = async |seconds: u64| {
        let before = cloud.listing_count();
        for _ in 0..seconds / 10 {
            let [a, b, c] = &zones;
            let all = tokio::join!(a.observe_all(), b.observe_all(), c.observe_all());
            assert!(all.0.is_ok() && all.1.is_ok() && all.2.is_ok());
            tokio::time::sleep(Duration::from_secs(10)).await;
        }
        cloud.listing_count() - before
    };
    // The region starts out busy, since other nodes may have rented something.
    count_listings(60).await;
    assert_eq!(count_listings(600).await, 10);
    rent(&zones[0], &launch_spec(1, 2, 1)).await.unwrap();
    assert_eq!(count_listings(60).await, 6);
    assert_eq!(count_listings(600).await, 10);
}

#[tokio::test(start_paused = true)]
async fn failed_listing_is_not_cached() {
    let cloud = region();
    let shared = Arc::new(RentedRegion::new(cloud.clone()));
    let zone = driver_with_lease("x-1a", &shared, 20);
    cloud.inject(Fault::FailPage);
    assert!(zone.observe_all().await.is_err());
    assert!(zone.observe_all().await.is_ok());
    assert_eq!(cloud.listing_count(), 2);
}

#[tokio::test]
async fn simulated_regions_are_shared_by_endpoint_and_name() {
    let account = async |endpoint| Simulated::shared(endpoint, "x-1").account().await.unwrap().id;
    assert!(Arc::ptr_eq(
        &Simulated::shared("sim://1", "x-1"),
        &Simulated::shared("sim://1", "x-1")
    ));
    assert!(!Arc::ptr_eq(
        &Simulated::shared("sim://1", "x-1"),
        &Simulated::shared("sim://1", "x-2")
    ));
    assert_ne!(account("sim://1").await, account("sim://2").await);
}
