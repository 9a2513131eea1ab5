//! Conformance cases for drivers that change the disks of existing instances.

use std::sync::Arc;

use domain::{
    Revision,
    disk::{Disks, Errand, Files, Layer, Plugged, Rollback, Whose},
    host::Capability,
    id::VolumeId,
    instance::Observed,
    operation::Progress,
    vm::{Disk, VmSpec},
};
use newtype_uuid::GenericUuid;

use super::{Fixture, await_instance, can, fence, ok, refused};
use crate::{Driver, DriverError, ErrorKind, Order};

/// An `Order` that the test changes step by step.
struct Wish<'a> {
    fixture: &'a dyn Fixture,
    order: Order,
}

impl Wish<'_> {
    async fn ask(&self, order: &Order) -> Result<(), DriverError> {
        self.fixture.driver().reconfiguring()?.reconfigure(order).await
    }

    /// Changes the desired disks and applies the change twice, with a driver restart in between.
    async fn change(&mut self, what: &str, change: impl FnOnce(&mut Order)) -> Result<(), String> {
        change(&mut self.order);
        self.order.disks.changes += 1;
        let wanted = self.order.disks.changes;
        for _ in 0..2 {
            self.done().await.map_err(|why| format!("{what}: {why}"))?;
            let seen = ok(self.fixture.driver().observe(self.order.vm).await)?;
            if seen.changes != wanted {
                return Err(format!("{what}: {} of {wanted} changes are done", seen.changes));
            }
            self.fixture.restart().await;
        }
        Ok(())
    }

    /// Moves disks that are attached to a VM.
    async fn relocate(&mut self, of: Whose, to: u64) -> Result<(), String> {
        let files = |copy| Files { of, copy, pool: None };
        let from = files(*place(&mut self.order.disks, of).0);
        let (vm, fence) = (Some(self.order.vm), self.order.fence);
        let errand =
            Errand { from: from.clone(), to: files(to), made: true, fence, vm, pivots: false };
        // The copy stays in sync, with nothing remaining, until the pivot is allowed.
        for _ in 0..2 {
            self.copied(&errand, |progress| progress.is_some_and(|it| it.remaining_bytes == 0))
                .await?;
        }
        *place(&mut self.order.disks, of).1 = Some(files(to));
        let errand = Errand { pivots: true, ..errand };
        for _ in 0..2 {
            self.copied(&errand, |progress| progress.is_none()).await?;
            self.fixture.restart().await;
        }
        self.change("use the copy", |order| {
            let (copy, may_count) = place(&mut order.disks, of);
            (*copy, *may_count) = (to, None);
        })
        .await?;
        ok(ok(self.fixture.driver().reconfiguring())?.remove_volume(&from).await)
    }

    async fn copied(
        &self,
        errand: &Errand,
        is_so: impl Fn(Option<Progress>) -> bool,
    ) -> Result<(), String> {
        let driver = ok(self.fixture.driver().reconfiguring())?;
        let deadline = tokio::time::Instant::now() + self.fixture.patience();
        loop {
            let answer = ok(driver.copy_volume(errand, Some(&self.order)).await)?;
            if is_so(answer) {
                return Ok(());
            }
            if tokio::time::Instant::now() > deadline {
                return Err(format!("{errand:?} is at {answer:?}"));
            }
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
    }

    /// Retries until the change succeeds: a booting guest does not release a disk.
    async fn done(&self) -> Result<(), String> {
        let deadline = tokio::time::Instant::now() + self.fixture.patience();
        loop {
            match self.ask(&self.order).await {
                Err(error)
                    if !error.kind.is_permanent() && tokio::time::Instant::now() < deadline =>
                {
                    tokio::time::sleep(std::time::Duration::from_millis(500)).await;
                }
                answer => return ok(answer),
            }
        }
    }
}

/// The fields for the current copy of the disks, and for the copy that may have become current.
fn place(disks: &mut Disks, of: Whose) -> (&mut u64, &mut Option<Files>) {
    match (of, disks.volumes.first_mut()) {
        (Whose::Volume(_), Some(plugged)) => (&mut plugged.copy, &mut plugged.may_count),
        (Whose::Vm(_) | Whose::Volume(_), _) => (&mut disks.copy, &mut disks.may_count),
    }
}

pub(super) async fn changed(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    if !can(driver, Capability::Disks).await? {
        return Ok(());
    }
    let order = fixture.order(fence(2));
    let sized = |size_mib| vec![Disk { size_mib }];
    let spec = VmSpec { disks: sized(1), ..VmSpec::clone(&order.spec) };
    let mut wish = Wish { fixture, order: Order { spec: Arc::new(spec), ..order } };
    let vm = wish.order.vm;
    refused(wish.ask(&wish.order).await, ErrorKind::NotFound)?;
    ok(driver.prepare(&wish.order).await)?;
    ok(driver.start(&wish.order).await)?;
    await_instance(fixture, vm, |seen| seen == Observed::Running).await?;

    let volume = VolumeId::from_untyped_uuid(uuid::Uuid::now_v7());
    let (since, pool) = (Layer::FIRST, None);
    let plugged = Plugged {
        volume,
        size_mib: 1,
        pool,
        copy: 0,
        may_count: None,
        made: false,
        since,
        earlier: Vec::new(),
    };
    let [first, second] = [5, 6].map(|entry| Layer::begun(Revision::from_u64(entry)));
    wish.change("attach", |order| order.disks.volumes.push(plugged)).await?;
    wish.change("grow", |order| {
        order.disks.volumes[0].made = true;
        order.disks.volumes[0].size_mib = 2;
        Arc::make_mut(&mut order.spec).disks = sized(2);
    })
    .await?;
    let files = Files { of: Whose::Volume(volume), copy: 0, pool: None };
    let removed = ok(driver.reconfiguring())?.remove_volume(&files).await;
    refused(removed, ErrorKind::Transient).map_err(|why| format!("a volume in use: {why}"))?;
    wish.relocate(Whose::Volume(volume), 9).await?;
    wish.change("take a snapshot", |order| order.disks.kept.push(first)).await?;
    wish.relocate(Whose::Vm(vm), 7).await?;
    wish.relocate(Whose::Volume(volume), 10).await?;
    wish.change("detach", |order| order.disks.volumes.clear()).await?;

    let mut back = wish.order.clone();
    back.disks.kept.push(second);
    back.disks.rollback = Some(Rollback { layer: second.next(), to: first });
    refused(wish.ask(&back).await, ErrorKind::Conflict)?;
    refused(wish.ask(&Order { fence: fence(1), ..back.clone() }).await, ErrorKind::Fenced)?;
    ok(driver.kill(vm, wish.order.fence).await)?;
    wish.relocate(Whose::Vm(vm), 8).await?;
    (back.disks.copy, back.disks.changes) = (8, wish.order.disks.changes);
    wish.change("roll back", |order| *order = back).await?;
    wish.order.disks.rollback = None;
    wish.change("delete a snapshot of a stopped guest", |order| {
        order.disks.kept.remove(0);
    })
    .await?;
    ok(driver.start(&wish.order).await)?;
    await_instance(fixture, vm, |seen| seen == Observed::Running).await?;
    wish.change("delete the last snapshot", |order| order.disks.kept.clear()).await?;
    ok(driver.release(vm, wish.order.fence).await)?;
    moved(driver, volume).await
}

/// Copies an unattached volume and removes the copies. Each call is made twice.
async fn moved(driver: &dyn Driver, volume: VolumeId) -> Result<(), String> {
    let files = |copy| Files { of: Whose::Volume(volume), copy, pool: None };
    let (from, to, fence) = (files(10), files(11), fence(9));
    let errand = Errand { from, to, made: true, fence, vm: None, pivots: false };
    let driver = ok(driver.reconfiguring())?;
    for _ in 0..2 {
        while ok(driver.copy_volume(&errand, None).await)?.is_some() {}
    }
    for copy in [10, 10, 11, 11] {
        ok(driver.remove_volume(&files(copy)).await)?;
    }
    Ok(())
}
