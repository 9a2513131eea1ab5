//! An idle region costs one listing a minute, however often its zone drivers are called.
//!
//! A listing is a request for all machines of the region. Three zones of a simulated cloud, with five VMs each, share
//! one `RentedRegion`, which caches it. Their leases always have 20 s left.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cloud::{RentedRegion, Simulated, ZoneDriver};
use drivers::Driver;

use super::node::{driver_with_lease, id, launch_spec, region, rent};

/// VMs in each zone.
const VMS_PER_ZONE: u64 = 5;
const HOUR_S: u64 = 3_600;

/// Makes the read calls that a node and its users make on a zone.
async fn read_zone(zone: &ZoneDriver, vms: &BTreeSet<u64>) {
    let placed = vms.iter().map(|vm| id(*vm)).collect();
    assert_eq!(zone.observe_all().await.unwrap().instances.len(), vms.len());
    assert!(zone.orphans(&placed).await.unwrap().is_empty());
    assert_eq!(zone.inventory().await.unwrap().foreign_count, 0);
    assert!(zone.foreign().await.unwrap().is_empty());
    for vm in vms {
        assert_eq!(zone.addresses(id(*vm)).await.unwrap().len(), 1);
    }
}

/// Counts the listings in an hour in which each zone is read every `interval` seconds.
async fn count_listings(
    cloud: &Simulated,
    zones: &[(ZoneDriver, BTreeSet<u64>)],
    interval: u64,
) -> u64 {
    let before = cloud.listing_count();
    for _ in 0..HOUR_S / interval {
        for (zone, vms) in zones {
            read_zone(zone, vms).await;
        }
        tokio::time::sleep(Duration::from_secs(interval)).await;
    }
    cloud.listing_count() - before
}

#[tokio::test(start_paused = true)]
async fn idle_region_is_listed_once_a_minute_however_often_it_is_read() {
    let cloud = region();
    let shared = Arc::new(RentedRegion::new(cloud.clone()));
    let mut zones = Vec::new();
    for (name, number) in ["x-1a", "x-1b", "x-1c"].into_iter().zip(0..) {
        let zone = driver_with_lease(name, &shared, 20);
        let vms: BTreeSet<u64> = (1..=VMS_PER_ZONE).map(|vm| vm + number * VMS_PER_ZONE).collect();
        for vm in &vms {
            rent(&zone, &launch_spec(*vm, vm + 1, 1)).await.unwrap();
        }
        zones.push((zone, vms));
    }
    // The region counts as busy for a while after the last change.
    count_listings(&cloud, &zones, 10).await;
    for interval in [1, 10, 60] {
        let listing_count = count_listings(&cloud, &zones, interval).await;
        // 59 if the hour begins while the previous listing is still cached.
        assert!(
            (59..=60).contains(&listing_count),
            "each {interval} s: {listing_count} listings in an hour"
        );
    }
}
