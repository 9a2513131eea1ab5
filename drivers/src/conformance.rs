//! The conformance suite that every driver must pass. A driver's test implements [`Fixture`] and calls [`run`].

mod backup;
mod disks;
mod migration;
mod minimal;
mod renting;
mod storage;

pub use migration::run_migration;
pub use minimal::launch_spec;
pub use renting::{RentalFixture, run_renting, run_renting_spot};

use std::time::Duration;

use async_trait::async_trait;
use domain::{
    Fence,
    host::Capability,
    id::VmId,
    instance::{EndReason, ObservedState},
};

use crate::{Driver, DriverError, ErrorKind, LaunchSpec};

/// A driver under test, with hooks to inject faults.
#[async_trait]
pub trait Fixture: Send + Sync {
    /// The driver under test.
    fn driver(&self) -> &dyn Driver;
    /// Returns a `LaunchSpec` for a new VM, under this fence.
    fn launch_spec(&self, fence: Fence) -> LaunchSpec;
    /// Ends the guest without the driver's knowledge, like a crash.
    async fn crash(&self, vm: VmId);
    /// Hides a VM's disks from the driver, like an unmounted file system, or restores them.
    async fn hide_disks(&self, vm: VmId, hidden: bool);
    /// Timeout for a guest to reach a requested state.
    fn timeout(&self) -> Duration;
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
    let cases: [(&'static str, CaseFuture<'_>); 14] = [
        ("the full lifecycle", Box::pin(lifecycle(fixture))),
        ("every call may be repeated", Box::pin(calls_are_idempotent(fixture))),
        ("a lower fence is refused", Box::pin(stale_fence_is_refused(fixture))),
        ("a crash is observed", Box::pin(crash_is_observed(fixture))),
        ("calls on a missing instance", Box::pin(calls_on_missing_instance(fixture))),
        ("release from every state", Box::pin(release_in_every_state(fixture))),
        ("guests outlive their driver", Box::pin(survives_restart(fixture))),
        ("a host has one owner", Box::pin(storage::owner_is_stored(fixture))),
        ("disks are orphaned", Box::pin(storage::written_disks_are_orphaned(fixture))),
        (
            "missing disks are not recreated",
            Box::pin(storage::missing_disks_are_not_recreated(fixture)),
        ),
        ("disks change while the guest runs", Box::pin(disks::disks_change_live(fixture))),
        ("the files of a snapshot are named", Box::pin(backup::snapshots_are_readable(fixture))),
        (
            "a restore writes only unused disks",
            Box::pin(backup::unused_disks_are_writable(fixture)),
        ),
        ("a deleted VM comes back", Box::pin(backup::retained_vm_comes_back(fixture))),
    ];
    for (case, outcome) in cases {
        outcome.await.map_err(|problem| Failure { case, problem })?;
    }
    Ok(())
}

type CaseFuture<'a> = std::pin::Pin<Box<dyn Future<Output = Result<(), String>> + Send + 'a>>;

fn fence(index: u64) -> Fence {
    Fence::new(1, index)
}

/// Whether the host is a provider's zone. Rented machines run as soon as they are created, and include their disks.
fn is_cloud(driver: &dyn Driver) -> bool {
    driver.market().is_some()
}

/// The expected state after `prepare`.
fn prepared_state(driver: &dyn Driver) -> ObservedState {
    if is_cloud(driver) { ObservedState::Running } else { ObservedState::Ready }
}

async fn supports(driver: &dyn Driver, capability: Capability) -> Result<bool, String> {
    Ok(!ok(driver.lacks().await)?.contains(&capability))
}

/// Waits until the instance is in the expected state. Guests are slow, and proving absence may take time too.
async fn await_instance(
    fixture: &dyn Fixture,
    vm: VmId,
    expected: impl Fn(ObservedState) -> bool + Send,
) -> Result<(), String> {
    let deadline = tokio::time::Instant::now() + fixture.timeout();
    loop {
        let seen = match fixture.driver().observe(vm).await {
            Ok(seen) if expected(seen.observed) => return Ok(()),
            Err(error) if error.kind.is_permanent() => return Err(error.to_string()),
            seen => seen.map(|seen| seen.observed),
        };
        if tokio::time::Instant::now() > deadline {
            return Err(format!("the instance is {seen:?} after {:?}", fixture.timeout()));
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Repeats the shutdown request until the guest has ended. A booting guest misses the request, and a rebooting one
/// refuses it.
async fn shut_down(fixture: &dyn Fixture, launch: &LaunchSpec) -> Result<(), String> {
    let deadline = tokio::time::Instant::now() + fixture.timeout();
    while tokio::time::Instant::now() < deadline {
        match fixture.driver().shutdown(launch.vm, launch.fence).await {
            Err(error) if error.kind == ErrorKind::Conflict => {}
            result => ok(result)?,
        }
        for _ in 0..20 {
            let seen = ok(fixture.driver().observe(launch.vm).await)?.observed;
            if matches!(seen, ObservedState::Stopped(_)) {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
    let console = ok(fixture.driver().console_log(launch.vm, 0, 1 << 20).await)?.0;
    let console =
        String::from_utf8_lossy(&console[console.len().saturating_sub(500)..]).into_owned();
    Err(format!(
        "the guest did not shut down in {:?}; console output: {console}",
        fixture.timeout()
    ))
}

fn ok<T>(result: Result<T, DriverError>) -> Result<T, String> {
    result.map_err(|error| error.to_string())
}

fn expect_error<T>(result: Result<T, DriverError>, kind: ErrorKind) -> Result<(), String> {
    match result {
        Err(error) if error.kind == kind => Ok(()),
        Err(error) => Err(format!("refused as {:?}, not {kind:?}: {error}", error.kind)),
        Ok(_) => Err(format!("the call succeeded; expected {kind:?}")),
    }
}

async fn pause(driver: &dyn Driver, vm: VmId, fence: Fence) -> Result<(), DriverError> {
    driver.pausing()?.pause(vm, fence).await
}

async fn lifecycle(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let launch = fixture.launch_spec(fence(1));
    let (id, vm_fence) = (launch.vm, launch.fence);
    ok(driver.prepare(&launch).await)?;
    await_instance(fixture, id, |seen| seen == prepared_state(driver)).await?;
    ok(driver.start(&launch).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Running).await?;
    let seen = ok(driver.observe(id).await)?;
    if seen.generation != Some(launch.generation) || seen.fence != vm_fence {
        return Err(format!("generation or fence lost: {seen:?}"));
    }
    if supports(driver, Capability::Pause).await? {
        ok(pause(driver, id, vm_fence).await)?;
        await_instance(fixture, id, |seen| seen == ObservedState::Paused).await?;
    }
    ok(driver.resume(id, vm_fence, Fence::ZERO).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Running).await?;
    ok(driver.reboot(id, vm_fence).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Running).await?;
    if ok(driver.observe(id).await)?.reboots != 1 {
        return Err("the reboot was not counted".into());
    }
    shut_down(fixture, &launch).await?;
    await_instance(fixture, id, |seen| seen == ObservedState::Stopped(EndReason::Shutdown)).await?;
    ok(driver.start(&launch).await)?;
    ok(driver.kill(id, vm_fence).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Stopped(EndReason::Killed)).await?;
    if ok(driver.observe(id).await)?.starts != 2 {
        return Err("the starts were not counted".into());
    }
    if !ok(driver.observe_all().await)?.instances.iter().any(|seen| seen.vm == id) {
        return Err("observe_all misses the instance".into());
    }
    ok(driver.release(id, vm_fence).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Absent).await?;
    if ok(driver.observe_all().await)?.instances.iter().any(|seen| seen.vm == id) {
        return Err("observe_all shows a released instance".into());
    }
    Ok(())
}

async fn calls_are_idempotent(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let launch = fixture.launch_spec(fence(1));
    let (id, vm_fence) = (launch.vm, launch.fence);
    for _ in 0..2 {
        ok(driver.prepare(&launch).await)?;
    }
    for _ in 0..2 {
        ok(driver.start(&launch).await)?;
    }
    for _ in 0..2 {
        if supports(driver, Capability::Pause).await? {
            ok(pause(driver, id, vm_fence).await)?;
        }
    }
    for _ in 0..2 {
        ok(driver.resume(id, vm_fence, Fence::ZERO).await)?;
    }
    for _ in 0..2 {
        ok(driver.kill(id, vm_fence).await)?;
    }
    for _ in 0..2 {
        ok(driver.release(id, vm_fence).await)?;
    }
    Ok(())
}

async fn stale_fence_is_refused(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let new = fixture.launch_spec(fence(9));
    let old = LaunchSpec { fence: fence(8), ..new.clone() };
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
        expect_error(result, ErrorKind::Fenced)?;
    }
    if supports(driver, Capability::Pause).await? {
        expect_error(pause(driver, id, old.fence).await, ErrorKind::Fenced)?;
    }
    await_instance(fixture, id, |seen| seen == prepared_state(driver)).await?;
    ok(driver.release(id, new.fence).await)?;
    // The fence outlives the instance, so that a delayed call cannot recreate it.
    for late in [old, new] {
        expect_error(driver.prepare(&late).await, ErrorKind::Fenced)?;
    }
    Ok(())
}

async fn crash_is_observed(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let launch = fixture.launch_spec(fence(1));
    let mut changes = driver.changes();
    ok(driver.prepare(&launch).await)?;
    ok(driver.start(&launch).await)?;
    fixture.crash(launch.vm).await;
    if is_cloud(driver) {
        // Providers send no events, and do not report how a guest has ended.
        await_instance(fixture, launch.vm, |seen| matches!(seen, ObservedState::Stopped(_)))
            .await?;
        return ok(driver.release(launch.vm, launch.fence).await);
    }
    await_instance(fixture, launch.vm, |seen| seen == ObservedState::Stopped(EndReason::Crashed))
        .await?;
    let notified = tokio::time::timeout(fixture.timeout(), async {
        while let Ok(vm) = changes.recv().await {
            if vm == launch.vm {
                return true;
            }
        }
        false
    });
    if !notified.await.unwrap_or(false) {
        return Err("the driver sent no change event for the crash".into());
    }
    ok(driver.release(launch.vm, launch.fence).await)
}

async fn calls_on_missing_instance(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let launch = fixture.launch_spec(fence(1));
    // A zone reports an unknown VM as absent only after a minute. The zone's own tests cover that.
    if !is_cloud(driver) {
        await_instance(fixture, launch.vm, |seen| seen == ObservedState::Absent).await?;
    }
    expect_error(driver.start(&launch).await, ErrorKind::NotFound)?;
    await_instance(fixture, launch.vm, |seen| seen == ObservedState::Absent).await?;
    if supports(driver, Capability::Pause).await? {
        expect_error(pause(driver, launch.vm, launch.fence).await, ErrorKind::NotFound)?;
    }
    ok(driver.release(launch.vm, launch.fence).await)
}

async fn release_in_every_state(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    for stage in 0..4 {
        let launch = fixture.launch_spec(fence(1));
        let (id, vm_fence) = (launch.vm, launch.fence);
        ok(driver.prepare(&launch).await)?;
        if stage >= 1 {
            ok(driver.start(&launch).await)?;
        }
        if stage == 2 && supports(driver, Capability::Pause).await? {
            ok(pause(driver, id, vm_fence).await)?;
        }
        if stage == 3 {
            ok(driver.kill(id, vm_fence).await)?;
        }
        ok(driver.release(id, vm_fence).await)?;
        await_instance(fixture, id, |seen| seen == ObservedState::Absent).await?;
    }
    Ok(())
}

/// Guests and fences survive a restart of the driver.
async fn survives_restart(fixture: &dyn Fixture) -> Result<(), String> {
    let driver = fixture.driver();
    let launch = fixture.launch_spec(fence(9));
    let id = launch.vm;
    ok(driver.prepare(&launch).await)?;
    ok(driver.start(&launch).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Running).await?;
    let before = ok(driver.observe(id).await)?;
    fixture.restart().await;
    await_instance(fixture, id, |seen| seen == ObservedState::Running).await?;
    let after = ok(driver.observe(id).await)?;
    if after != before {
        return Err(format!("the observation changed from {before:?} to {after:?}"));
    }
    expect_error(driver.kill(id, fence(8)).await, ErrorKind::Fenced)?;
    ok(driver.kill(id, launch.fence).await)?;
    await_instance(fixture, id, |seen| seen == ObservedState::Stopped(EndReason::Killed)).await?;
    ok(driver.release(id, launch.fence).await)
}
