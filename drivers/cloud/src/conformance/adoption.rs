//! Checks that an existing machine is adopted unchanged, and by only one cluster.

use std::{collections::BTreeSet, sync::Arc};

use domain::{
    Fence, disk::DesiredDisks, host::Capability, instance::ObservedState, rental::Rental,
    vm::Desired,
};
use drivers::{Adoptable, Driver, DriverError, ErrorKind, LaunchSpec, conformance::RentalFixture};

use super::{ZoneFixture, build_launch_spec};

fn to_message(error: DriverError) -> String {
    error.to_string()
}

/// Adopts and deletes the foreign machine that the suite's parameters name. Without one, checks that the driver refuses
/// adoption if and only if it lacks the capability.
pub(super) async fn check_adoption(zone: &ZoneFixture<'_>) -> Result<(), String> {
    let driver = &zone.driver;
    let lacks_adoption = driver.lacks().await.map_err(to_message)?.contains(&Capability::Adopt);
    let Some(name) = zone.params.foreign_name else {
        return match driver.adoptable("none").await {
            Err(error) if lacks_adoption == (error.kind == ErrorKind::Permanent) => Ok(()),
            found => {
                Err(format!("capability missing: {lacks_adoption}, but the result is {found:?}"))
            }
        };
    };
    let found = driver.adoptable(name).await.map_err(to_message)?;
    let again = driver.adoptable(&found.vm.to_string()).await.map_err(to_message)?;
    if !found.obstacles.is_empty() || again != found {
        return Err(format!("it cannot be adopted: {found:?}; {again:?}"));
    }
    let before = zone.billed_machines().await.map_err(to_message)?;
    let launch = adoption_spec(zone, &found, Fence::new(1, 1));
    driver.prepare(&launch).await.map_err(to_message)?;
    // A second node repeats the call, as after a crash of the first.
    let other = zone.other_node_driver();
    other
        .prepare(&LaunchSpec { lease_fence: Fence::new(1, 2), ..launch.clone() })
        .await
        .map_err(to_message)?;
    let seen = other.observe(launch.vm).await.map_err(to_message)?.observed;
    if (found.desired == Desired::Running) != (seen == ObservedState::Running) {
        return Err(format!("it was {:?}, and is {seen:?}", found.desired));
    }
    if zone.billed_machines().await.map_err(to_message)? != before {
        return Err("adoption changed the set of billed machines".to_owned());
    }
    let orphans = other.orphans(&BTreeSet::new()).await.map_err(to_message)?;
    if orphans.iter().any(|orphan| drivers::owner::is_orphan_id(&orphan.id)) {
        return Err(format!("it would be deleted automatically: {orphans:?}"));
    }
    check_exclusive(zone, name, &found).await?;
    other.release(launch.vm, launch.fence).await.map_err(to_message)?;
    let left = zone.billed_machines().await.map_err(to_message)?.len();
    if left + 1 != before.len() {
        return Err(format!(
            "of {} machines {left} are left after its VM was deleted",
            before.len()
        ));
    }
    Ok(())
}

fn adoption_spec(zone: &ZoneFixture<'_>, found: &Adoptable, fence: Fence) -> LaunchSpec {
    let launch = build_launch_spec(fence, zone.params.bootable, None);
    let machine = found.spec.rent.as_ref().and_then(|rent| rent.machine_type.clone());
    let rental = launch
        .rental
        .as_deref()
        .cloned()
        .map(|rental| Arc::new(Rental { machine_type: machine.unwrap_or_default(), ..rental }));
    let disks = DesiredDisks { adopted: true, ..DesiredDisks::default() };
    LaunchSpec { vm: found.vm, spec: Arc::new(found.spec.clone()), rental, disks, ..launch }
}

/// Checks that another cluster cannot adopt the machine, even if it examined it before it was tagged.
async fn check_exclusive(
    zone: &ZoneFixture<'_>,
    name: &str,
    found: &Adoptable,
) -> Result<(), String> {
    let cluster = zone.cluster.to_string();
    let other_cluster = zone.other_cluster_driver();
    let obstacles = other_cluster.adoptable(name).await.map_err(to_message)?.obstacles;
    if !obstacles.iter().any(|obstacle| obstacle.contains(&cluster)) {
        return Err(format!(
            "the obstacles for another cluster do not name the owner: {obstacles:?}"
        ));
    }
    match other_cluster.prepare(&adoption_spec(zone, found, Fence::new(1, 3))).await {
        Err(error) if error.kind == ErrorKind::Permanent && error.message.contains(&cluster) => {
            Ok(())
        }
        response => Err(format!("another cluster was not refused: {response:?}")),
    }
}
