//! Conformance cases for disk ownership, orphaned disks and missing disks.

use std::{collections::BTreeSet, sync::Arc};

use domain::{
    id::VmId,
    instance::ObservedState,
    rental::Rental,
    vm::{Disk, VmSpec},
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

use super::{Fixture, await_instance, expect_error, fence, is_cloud, ok};
use crate::{ErrorKind, LaunchSpec, Orphan, Owner, Ownership, ReleaseRequest};

/// A `LaunchSpec` for an instance with one data disk.
fn launch_with_disk(fixture: &dyn Fixture) -> LaunchSpec {
    let launch = fixture.launch_spec(fence(1));
    let spec = VmSpec { disks: vec![Disk { size_mib: 1 }], ..VmSpec::clone(&launch.spec) };
    LaunchSpec { spec: Arc::new(spec), ..launch }
}

fn release_request(launch: &LaunchSpec) -> ReleaseRequest {
    let (project, name) = (launch.project.to_string(), launch.name.to_string());
    ReleaseRequest { vm: launch.vm, project, name, reason: "a test".to_owned() }
}

/// The orphaned disks that belonged to a VM.
async fn orphans_of(
    fixture: &dyn Fixture,
    vm: VmId,
    placed: &BTreeSet<VmId>,
) -> Result<Vec<Orphan>, String> {
    let all = ok(fixture.driver().orphans(placed).await)?;
    Ok(all.into_iter().filter(|orphan| orphan.vm == vm.to_string()).collect())
}

pub(super) async fn owner_is_stored(fixture: &dyn Fixture) -> Result<(), String> {
    fn id<K: TypedUuidKind>() -> TypedUuid<K> {
        TypedUuid::from_untyped_uuid(uuid::Uuid::now_v7())
    }
    let driver = fixture.driver();
    for owner in [Owner { cluster: id(), host: id() }, Owner { cluster: id(), host: id() }] {
        ok(driver.set_owner(&owner).await)?;
        match ok(driver.inventory().await)?.ownership {
            Ownership::Marked(marked) if marked == owner => {}
            Ownership::Stateless => return Ok(()),
            other @ (Ownership::Unmarked | Ownership::Marked(_)) => {
                return Err(format!("{other:?} after it was marked as {owner:?}"));
            }
        }
    }
    Ok(())
}

/// The `LaunchSpec` for a second placement of the VM on the same host.
fn second_placement(launch: &LaunchSpec) -> LaunchSpec {
    let fence = fence(5);
    let rental = launch.rental.as_deref().cloned();
    let rental = rental.map(|rental| Arc::new(Rental { since: fence, ..rental }));
    LaunchSpec { fence, rental, ..launch.clone() }
}

/// Disks are kept only if a guest may have written to them.
pub(super) async fn written_disks_are_orphaned(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let none = BTreeSet::new();
    let is_cloud = is_cloud(driver);
    for started in [is_cloud, true] {
        let launch = launch_with_disk(fixture);
        let vm = launch.vm;
        ok(driver.prepare(&launch).await)?;
        if started {
            ok(driver.start(&launch).await)?;
            await_instance(fixture, vm, |seen| seen == ObservedState::Running).await?;
        }
        if !orphans_of(fixture, vm, &[vm].into()).await?.is_empty() {
            return Err("an instance that is placed here is an orphan".into());
        }
        match orphans_of(fixture, vm, &none).await?.as_slice() {
            [orphan] if (is_cloud || orphan.id == vm.to_string()) && orphan.running == started => {}
            other => {
                return Err(format!("wrong orphans for an unplaced instance: {other:?}"));
            }
        }
        expect_error(
            driver.release_keep_disks(&release_request(&launch), fence(0)).await,
            ErrorKind::Fenced,
        )?;
        for _ in 0..2 {
            ok(driver.release_keep_disks(&release_request(&launch), launch.fence).await)?;
        }
        await_instance(fixture, vm, |seen| seen == ObservedState::Absent).await?;
        if ok(driver.observe_all().await)?.instances.iter().any(|seen| seen.vm == vm) {
            return Err("observe_all shows an instance whose disks were orphaned".into());
        }
        expect_error(driver.prepare(&launch).await, ErrorKind::Fenced)?;
        let orphans = orphans_of(fixture, vm, &none).await?;
        if orphans.len() != usize::from(started) {
            return Err(format!("started: {started}, unexpected orphans: {orphans:?}"));
        }
        // The VM may be placed on this host again, and be orphaned a second time.
        let again = second_placement(&launch);
        ok(driver.prepare(&again).await)?;
        ok(driver.start(&again).await)?;
        ok(driver.release_keep_disks(&release_request(&again), again.fence).await)?;
        let orphans = orphans_of(fixture, vm, &[vm].into()).await?;
        if orphans.len() != 1 + usize::from(started) {
            return Err(format!("wrong orphans after the second placement: {orphans:?}"));
        }
        for orphan in orphans {
            let known = (orphan.name.as_str(), orphan.reason.as_str(), orphan.running);
            let is_described =
                known == (again.name.as_str(), "a test", false) && orphan.since_wall_ms > 0;
            // An orphaned rented machine has at most its VM's name, and must be stopped.
            let is_known = is_described || (is_cloud && !orphan.running);
            if !is_known {
                return Err(format!("the orphan's description is incomplete: {orphan:?}"));
            }
            for _ in 0..2 {
                ok(driver.delete_orphan(&orphan.id).await)?;
            }
        }
        if !orphans_of(fixture, vm, &none).await?.is_empty() {
            return Err("a deleted orphan is still there".into());
        }
    }
    Ok(())
}

/// A guest never starts with a blank disk in place of its own.
pub(super) async fn missing_disks_are_not_recreated(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    if is_cloud(driver) {
        return Ok(());
    }
    let launch = launch_with_disk(fixture);
    ok(driver.prepare(&launch).await)?;
    ok(driver.start(&launch).await)?;
    ok(driver.kill(launch.vm, launch.fence).await)?;
    fixture.hide_disks(launch.vm, true).await;
    expect_error(driver.start(&launch).await, ErrorKind::Permanent)?;
    expect_error(driver.prepare(&launch).await, ErrorKind::Permanent)?;
    fixture.hide_disks(launch.vm, false).await;
    ok(driver.prepare(&launch).await)?;
    ok(driver.start(&launch).await)?;
    await_instance(fixture, launch.vm, |seen| seen == ObservedState::Running).await?;
    ok(driver.release(launch.vm, launch.fence).await)?;
    // The cluster knows that the disks were written, but the driver has no record of them.
    let lost = LaunchSpec { disks_created: true, ..launch_with_disk(fixture) };
    fixture.hide_disks(lost.vm, true).await;
    expect_error(driver.prepare(&lost).await, ErrorKind::Permanent)?;
    fixture.hide_disks(lost.vm, false).await;
    ok(driver.release(lost.vm, lost.fence).await)
}
