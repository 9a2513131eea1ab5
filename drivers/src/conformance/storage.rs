//! Conformance cases for disk ownership, orphaned disks and missing disks.

use std::{collections::BTreeSet, sync::Arc};

use domain::{
    id::VmId,
    instance::Observed,
    rental::Rental,
    vm::{Disk, VmSpec},
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

use super::{Fixture, await_instance, fence, ok, refused, rents};
use crate::{Aside, ErrorKind, Order, Orphan, Owner, Ownership};

/// An order for an instance with a disk of its own.
fn with_disk(fixture: &dyn Fixture) -> Order {
    let order = fixture.order(fence(1));
    let spec = VmSpec { disks: vec![Disk { size_mib: 1 }], ..VmSpec::clone(&order.spec) };
    Order { spec: Arc::new(spec), ..order }
}

fn aside(order: &Order) -> Aside {
    let (project, name) = (order.project.to_string(), order.name.to_string());
    Aside { vm: order.vm, project, name, why: "a test".to_owned() }
}

/// The orphans that a VM has left.
async fn left(
    fixture: &dyn Fixture,
    vm: VmId,
    placed: &BTreeSet<VmId>,
) -> Result<Vec<Orphan>, String> {
    let all = ok(fixture.driver().orphans(placed).await)?;
    Ok(all.into_iter().filter(|orphan| orphan.vm == vm.to_string()).collect())
}

pub(super) async fn owned(fixture: &dyn Fixture) -> Result<(), String> {
    fn id<K: TypedUuidKind>() -> TypedUuid<K> {
        TypedUuid::from_untyped_uuid(uuid::Uuid::now_v7())
    }
    let driver = fixture.driver();
    for owner in [Owner { cluster: id(), host: id() }, Owner { cluster: id(), host: id() }] {
        ok(driver.own(&owner).await)?;
        match ok(driver.inventory().await)?.ownership {
            Ownership::Marked(marked) if marked == owner => {}
            Ownership::Nothing => return Ok(()),
            other @ (Ownership::Unmarked | Ownership::Marked(_)) => {
                return Err(format!("{other:?} after it was marked as {owner:?}"));
            }
        }
    }
    Ok(())
}

/// The `Order` for a second placement of the VM on the same host.
fn placed_again(order: &Order) -> Order {
    let fence = fence(5);
    let rental = order.rental.as_deref().cloned();
    let rental = rental.map(|rental| Arc::new(Rental { since: fence, ..rental }));
    Order { fence, rental, ..order.clone() }
}

/// Disks are kept only if a guest may have written to them.
pub(super) async fn set_aside(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let none = BTreeSet::new();
    let rents = rents(driver);
    for started in [rents, true] {
        let order = with_disk(fixture);
        let vm = order.vm;
        ok(driver.prepare(&order).await)?;
        if started {
            ok(driver.start(&order).await)?;
            await_instance(fixture, vm, |seen| seen == Observed::Running).await?;
        }
        if !left(fixture, vm, &[vm].into()).await?.is_empty() {
            return Err("an instance that is placed here is an orphan".into());
        }
        match left(fixture, vm, &none).await?.as_slice() {
            [orphan] if (rents || orphan.id == vm.to_string()) && orphan.running == started => {}
            other => {
                return Err(format!(
                    "wrong orphans for an unplaced instance: {other:?}"
                ));
            }
        }
        refused(driver.set_aside(&aside(&order), fence(0)).await, ErrorKind::Fenced)?;
        for _ in 0..2 {
            ok(driver.set_aside(&aside(&order), order.fence).await)?;
        }
        await_instance(fixture, vm, |seen| seen == Observed::Absent).await?;
        if ok(driver.observe_all().await)?.instances.iter().any(|seen| seen.vm == vm) {
            return Err("observe_all shows an instance whose disks were orphaned".into());
        }
        refused(driver.prepare(&order).await, ErrorKind::Fenced)?;
        let orphans = left(fixture, vm, &none).await?;
        if orphans.len() != usize::from(started) {
            return Err(format!("started: {started}, unexpected orphans: {orphans:?}"));
        }
        // The VM may come back, and leave again.
        let again = placed_again(&order);
        ok(driver.prepare(&again).await)?;
        ok(driver.start(&again).await)?;
        ok(driver.set_aside(&aside(&again), again.fence).await)?;
        let orphans = left(fixture, vm, &[vm].into()).await?;
        if orphans.len() != 1 + usize::from(started) {
            return Err(format!("wrong orphans after the second placement: {orphans:?}"));
        }
        for orphan in orphans {
            let known = (orphan.name.as_str(), orphan.why.as_str(), orphan.running);
            let is_told =
                known == (again.name.as_str(), "a test", false) && orphan.since_wall_ms > 0;
            // An orphaned rented machine has at most its VM's name, and must be stopped.
            let is_known = is_told || (rents && !orphan.running);
            if !is_known {
                return Err(format!("the orphan's description is incomplete: {orphan:?}"));
            }
            for _ in 0..2 {
                ok(driver.delete_orphan(&orphan.id).await)?;
            }
        }
        if !left(fixture, vm, &none).await?.is_empty() {
            return Err("a deleted orphan is still there".into());
        }
    }
    Ok(())
}

/// A guest never starts with a blank disk in place of its own.
pub(super) async fn missing(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    if rents(driver) {
        return Ok(());
    }
    let order = with_disk(fixture);
    ok(driver.prepare(&order).await)?;
    ok(driver.start(&order).await)?;
    ok(driver.kill(order.vm, order.fence).await)?;
    fixture.mislay(order.vm, true).await;
    refused(driver.start(&order).await, ErrorKind::Permanent)?;
    refused(driver.prepare(&order).await, ErrorKind::Permanent)?;
    fixture.mislay(order.vm, false).await;
    ok(driver.prepare(&order).await)?;
    ok(driver.start(&order).await)?;
    await_instance(fixture, order.vm, |seen| seen == Observed::Running).await?;
    ok(driver.release(order.vm, order.fence).await)?;
    // The cluster knows that the disks were written, but the driver has no record of them.
    let lost = Order { disks_made: true, ..with_disk(fixture) };
    fixture.mislay(lost.vm, true).await;
    refused(driver.prepare(&lost).await, ErrorKind::Permanent)?;
    fixture.mislay(lost.vm, false).await;
    ok(driver.release(lost.vm, lost.fence).await)
}
