//! The conformance suite that every driver must pass. A driver's test implements [`Fixture`] and calls [`run`].

mod bare;
mod disks;
mod migration;
mod renting;
mod storage;

pub use bare::order;
pub use migration::run_migration;
pub use renting::{Renting, run_renting, run_renting_spot};

use std::time::Duration;

use async_trait::async_trait;
use domain::{
    Fence,
    host::Capability,
    id::VmId,
    instance::{Ended, Observed},
};

use crate::{Driver, DriverError, ErrorKind, Order};

/// A driver under test, with hooks to inject faults.
#[async_trait]
pub trait Fixture: Send + Sync {
    /// The driver under test.
    fn driver(&self) -> &dyn Driver;
    /// Returns an `Order` for a new VM, under this fence.
    fn order(&self, fence: Fence) -> Order;
    /// Ends the guest without the driver's knowledge, like a crash.
    async fn crash(&self, vm: VmId);
    /// Hides a VM's disks from the driver, like an unmounted file system, or restores them.
    async fn mislay(&self, vm: VmId, away: bool);
    /// Timeout for a guest to reach a requested state.
    fn patience(&self) -> Duration;
    /// Restarts the driver's process, if it has one. Guests keep running.
    async fn restart(&self) {}
}

/// A failed case.
#[derive(Debug, thiserror::Error)]
#[error("{case}: {problem}")]
pub struct Failure {
    /// The case's name.
    pub case: &'static str,
    /// The unexpected behaviour.
    pub problem: String,
}

/// Runs every case, one after the other.
///
/// # Errors
/// The first case that fails.
pub async fn run(fixture: &dyn Fixture) -> Result<(), Failure> {
    let cases: [(&'static str, Outcome<'_>); 11] = [
        ("the full lifecycle", Box::pin(whole_life(fixture))),
        ("every call may be repeated", Box::pin(repeated(fixture))),
        ("a lower fence is refused", Box::pin(fenced(fixture))),
        ("a crash is observed", Box::pin(crash_seen(fixture))),
        ("calls on a missing instance", Box::pin(absent(fixture))),
        ("release from every state", Box::pin(release_anywhere(fixture))),
        ("guests outlive their driver", Box::pin(outlived(fixture))),
        ("a host has one owner", Box::pin(storage::owned(fixture))),
        ("disks are orphaned", Box::pin(storage::set_aside(fixture))),
        ("missing disks are not recreated", Box::pin(storage::missing(fixture))),
        ("disks change while the guest runs", Box::pin(disks::changed(fixture))),
    ];
    for (case, outcome) in cases {
        outcome.await.map_err(|problem| Failure { case, problem })?;
    }
    Ok(())
}

type Outcome<'a> = std::pin::Pin<Box<dyn Future<Output = Result<(), String>> + Send + 'a>>;

fn fence(index: u64) -> Fence {
    Fence::new(1, index)
}

/// Whether the host is a provider's zone. Rented machines run as soon as they are created, and include their disks.
fn rents(driver: &dyn Driver) -> bool {
    driver.market().is_some()
}

/// The expected state after `prepare`.
fn made(driver: &dyn Driver) -> Observed {
    if rents(driver) { Observed::Running } else { Observed::Ready }
}

async fn can(driver: &dyn Driver, capability: Capability) -> Result<bool, String> {
    Ok(!ok(driver.lacks().await)?.contains(&capability))
}

/// Waits until the instance is in the expected state. Guests are slow, and proving absence may take time too.
async fn await_instance(
    fixture: &dyn Fixture,
    vm: VmId,
    expected: impl Fn(Observed) -> bool + Send,
) -> Result<(), String> {
    let deadline = tokio::time::Instant::now() + fixture.patience();
    loop {
        let seen = match fixture.driver().observe(vm).await {
            Ok(seen) if expected(seen.observed) => return Ok(()),
            Err(error) if error.kind.is_permanent() => return Err(error.to_string()),
            seen => seen.map(|seen| seen.observed),
        };
        if tokio::time::Instant::now() > deadline {
            return Err(format!("the instance is {seen:?} after {:?}", fixture.patience()));
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Repeats the shutdown request until the guest has ended. A booting guest misses the request, and a rebooting one
/// refuses it.
async fn shut_down(fixture: &dyn Fixture, order: &Order) -> Result<(), String> {
    let deadline = tokio::time::Instant::now() + fixture.patience();
    while tokio::time::Instant::now() < deadline {
        match fixture.driver().shutdown(order.vm, order.fence).await {
            Err(error) if error.kind == ErrorKind::Conflict => {}
            answer => ok(answer)?,
        }
        for _ in 0..20 {
            let seen = ok(fixture.driver().observe(order.vm).await)?.observed;
            if matches!(seen, Observed::Stopped(_)) {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
    let said = ok(fixture.driver().console_log(order.vm, 0, 1 << 20).await)?.0;
    let said = String::from_utf8_lossy(&said[said.len().saturating_sub(500)..]).into_owned();
    Err(format!("the guest did not shut down in {:?}; console output: {said}", fixture.patience()))
}

fn ok<T>(result: Result<T, DriverError>) -> Result<T, String> {
    result.map_err(|error| error.to_string())
}

fn refused<T>(result: Result<T, DriverError>, kind: ErrorKind) -> Result<(), String> {
    match result {
        Err(error) if error.kind == kind => Ok(()),
        Err(error) => Err(format!("refused as {:?}, not {kind:?}: {error}", error.kind)),
        Ok(_) => Err(format!("the call succeeded; expected {kind:?}")),
    }
}

async fn pause(driver: &dyn Driver, vm: VmId, fence: Fence) -> Result<(), DriverError> {
    driver.pausing()?.pause(vm, fence).await
}

async fn whole_life(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let order = fixture.order(fence(1));
    let (id, under) = (order.vm, order.fence);
    ok(driver.prepare(&order).await)?;
    await_instance(fixture, id, |seen| seen == made(driver)).await?;
    ok(driver.start(&order).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Running).await?;
    let seen = ok(driver.observe(id).await)?;
    if seen.generation != Some(order.generation) || seen.fence != under {
        return Err(format!("generation or fence lost: {seen:?}"));
    }
    if can(driver, Capability::Pause).await? {
        ok(pause(driver, id, under).await)?;
        await_instance(fixture, id, |seen| seen == Observed::Paused).await?;
    }
    ok(driver.resume(id, under, Fence::ZERO).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Running).await?;
    ok(driver.reboot(id, under).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Running).await?;
    if ok(driver.observe(id).await)?.reboots != 1 {
        return Err("the reboot was not counted".into());
    }
    shut_down(fixture, &order).await?;
    await_instance(fixture, id, |seen| seen == Observed::Stopped(Ended::Shutdown)).await?;
    ok(driver.start(&order).await)?;
    ok(driver.kill(id, under).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Stopped(Ended::Killed)).await?;
    if ok(driver.observe(id).await)?.starts != 2 {
        return Err("the starts were not counted".into());
    }
    if !ok(driver.observe_all().await)?.instances.iter().any(|seen| seen.vm == id) {
        return Err("observe_all misses the instance".into());
    }
    ok(driver.release(id, under).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Absent).await?;
    if ok(driver.observe_all().await)?.instances.iter().any(|seen| seen.vm == id) {
        return Err("observe_all shows a released instance".into());
    }
    Ok(())
}

async fn repeated(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let order = fixture.order(fence(1));
    let (id, under) = (order.vm, order.fence);
    for _ in 0..2 {
        ok(driver.prepare(&order).await)?;
    }
    for _ in 0..2 {
        ok(driver.start(&order).await)?;
    }
    for _ in 0..2 {
        if can(driver, Capability::Pause).await? {
            ok(pause(driver, id, under).await)?;
        }
    }
    for _ in 0..2 {
        ok(driver.resume(id, under, Fence::ZERO).await)?;
    }
    for _ in 0..2 {
        ok(driver.kill(id, under).await)?;
    }
    for _ in 0..2 {
        ok(driver.release(id, under).await)?;
    }
    Ok(())
}

async fn fenced(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let new = fixture.order(fence(9));
    let old = Order { fence: fence(8), ..new.clone() };
    let id = new.vm;
    ok(driver.prepare(&new).await)?;
    let stale = [
        driver.prepare(&old).await,
        driver.start(&old).await,
        driver.shutdown(id, old.fence).await,
        driver.kill(id, old.fence).await,
        driver.reboot(id, old.fence).await,
        driver.resume(id, old.fence, Fence::ZERO).await,
        driver.release(id, old.fence).await,
    ];
    for result in stale {
        refused(result, ErrorKind::Fenced)?;
    }
    if can(driver, Capability::Pause).await? {
        refused(pause(driver, id, old.fence).await, ErrorKind::Fenced)?;
    }
    await_instance(fixture, id, |seen| seen == made(driver)).await?;
    ok(driver.release(id, new.fence).await)?;
    // The fence outlives the instance, so that a delayed call cannot recreate it.
    for late in [old, new] {
        refused(driver.prepare(&late).await, ErrorKind::Fenced)?;
    }
    Ok(())
}

async fn crash_seen(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let order = fixture.order(fence(1));
    let mut changes = driver.changes();
    ok(driver.prepare(&order).await)?;
    ok(driver.start(&order).await)?;
    fixture.crash(order.vm).await;
    if rents(driver) {
        // Providers send no events, and do not report how a guest has ended.
        await_instance(fixture, order.vm, |seen| matches!(seen, Observed::Stopped(_))).await?;
        return ok(driver.release(order.vm, order.fence).await);
    }
    await_instance(fixture, order.vm, |seen| seen == Observed::Stopped(Ended::Crashed)).await?;
    let told = tokio::time::timeout(fixture.patience(), async {
        while let Ok(vm) = changes.recv().await {
            if vm == order.vm {
                return true;
            }
        }
        false
    });
    if !told.await.unwrap_or(false) {
        return Err("the driver sent no change event for the crash".into());
    }
    ok(driver.release(order.vm, order.fence).await)
}

async fn absent(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let order = fixture.order(fence(1));
    // A zone reports an unknown VM as absent only after a minute. The zone's own tests cover that.
    if !rents(driver) {
        await_instance(fixture, order.vm, |seen| seen == Observed::Absent).await?;
    }
    refused(driver.start(&order).await, ErrorKind::NotFound)?;
    await_instance(fixture, order.vm, |seen| seen == Observed::Absent).await?;
    if can(driver, Capability::Pause).await? {
        refused(pause(driver, order.vm, order.fence).await, ErrorKind::NotFound)?;
    }
    ok(driver.release(order.vm, order.fence).await)
}

async fn release_anywhere(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    for stage in 0..4 {
        let order = fixture.order(fence(1));
        let (id, under) = (order.vm, order.fence);
        ok(driver.prepare(&order).await)?;
        if stage >= 1 {
            ok(driver.start(&order).await)?;
        }
        if stage == 2 && can(driver, Capability::Pause).await? {
            ok(pause(driver, id, under).await)?;
        }
        if stage == 3 {
            ok(driver.kill(id, under).await)?;
        }
        ok(driver.release(id, under).await)?;
        await_instance(fixture, id, |seen| seen == Observed::Absent).await?;
    }
    Ok(())
}

/// Guests and fences survive a restart of the driver.
async fn outlived(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let order = fixture.order(fence(9));
    let id = order.vm;
    ok(driver.prepare(&order).await)?;
    ok(driver.start(&order).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Running).await?;
    let before = ok(driver.observe(id).await)?;
    fixture.restart().await;
    await_instance(fixture, id, |seen| seen == Observed::Running).await?;
    let after = ok(driver.observe(id).await)?;
    if after != before {
        return Err(format!("the observation changed from {before:?} to {after:?}"));
    }
    refused(driver.kill(id, fence(8)).await, ErrorKind::Fenced)?;
    ok(driver.kill(id, order.fence).await)?;
    await_instance(fixture, id, |seen| seen == Observed::Stopped(Ended::Killed)).await?;
    ok(driver.release(id, order.fence).await)
}
