//! Conformance cases for drivers that rent machines.

use std::{collections::BTreeSet, time::Duration};

use async_trait::async_trait;
use domain::instance::ObservedState;
use tokio::time::Instant;

use super::{CaseFuture, Failure, Fixture, await_instance, fence, ok, run};
use crate::{Driver, DriverError, ErrorKind, ForeignVm, LaunchSpec};

/// A cloud provider's zone under test, which the cluster treats as a host, and other drivers that use the same account.
#[async_trait]
pub trait RentalFixture: Fixture {
    /// The zone's driver on another node, without any cached state.
    fn other_node_driver(&self) -> Box<dyn Driver>;
    /// Another cluster's driver of the same zone.
    fn other_cluster_driver(&self) -> Box<dyn Driver>;
    /// A `LaunchSpec` for a machine that the cloud refuses or fails to create.
    fn impossible_launch(&self) -> LaunchSpec;
    /// The cloud's names of all billed machines, whichever cluster rented them.
    async fn billed_machines(&self) -> Result<BTreeSet<String>, DriverError>;
}

/// Runs every case of [`run`] and the renting cases, and checks that another cluster's machine is not touched.
///
/// # Errors
/// The first case that fails.
pub async fn run_renting(fixture: &dyn RentalFixture) -> Result<(), Failure> {
    let cases: [(&'static str, CaseFuture<'_>); 3] = [
        ("a node dies during a request", Box::pin(one_machine_remains(fixture, 1))),
        ("two nodes die during requests", Box::pin(one_machine_remains(fixture, 2))),
        ("a refused request leaves nothing", Box::pin(refusal_leaves_no_machine(fixture))),
    ];
    let failure = |problem| Failure { case: "only its own machines are touched", problem };
    let (other_cluster, other_launch) =
        (fixture.other_cluster_driver(), fixture.launch_spec(fence(1)));
    ok(prepare_with_retry(&*other_cluster, &other_launch, fixture.timeout()).await)
        .map_err(failure)?;
    let before = foreign_machines(fixture).await.map_err(failure)?;
    if before.0.is_empty() {
        return Err(failure("the driver does not see another cluster's machine".to_owned()));
    }
    run(fixture).await?;
    for (case, outcome) in cases {
        outcome.await.map_err(|problem| Failure { case, problem })?;
    }
    let after = foreign_machines(fixture).await.map_err(failure)?;
    if after != before {
        return Err(failure(format!("the machines changed from {before:?} to {after:?}")));
    }
    ok(other_cluster.release(other_launch.vm, other_launch.fence).await).map_err(failure)
}

/// Runs the one renting case that applies to spot machines. The others stop guests, which may destroy a spot machine.
///
/// # Errors
/// If the case fails.
pub async fn run_renting_spot(fixture: &dyn RentalFixture) -> Result<(), Failure> {
    let case = "two nodes die during requests for a spot machine";
    one_machine_remains(fixture, 2).await.map_err(|problem| Failure { case, problem })
}

/// The foreign machines according to the driver, and the billed machines according to the cloud.
async fn foreign_machines(
    fixture: &dyn RentalFixture,
) -> Result<(Vec<ForeignVm>, BTreeSet<String>), String> {
    Ok((ok(fixture.driver().foreign().await)?, ok(fixture.billed_machines().await)?))
}

/// Rents a machine, and retries transient errors.
async fn prepare_with_retry(
    driver: &dyn Driver,
    launch: &LaunchSpec,
    timeout: Duration,
) -> Result<(), DriverError> {
    use ErrorKind::{Ambiguous, Conflict, Throttled, Transient};
    let deadline = Instant::now() + timeout;
    loop {
        match driver.prepare(launch).await {
            Err(DriverError { kind: Ambiguous | Conflict | Throttled | Transient, .. })
                if Instant::now() < deadline => {}
            result => return result,
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Waits until exactly `count` machines are billed.
async fn await_billed(fixture: &dyn RentalFixture, count: usize) -> Result<(), String> {
    let deadline = Instant::now() + fixture.timeout();
    loop {
        // `observe_all` is the call that deletes duplicate machines.
        ok(fixture.driver().observe_all().await)?;
        let billed_machines = ok(fixture.billed_machines().await)?;
        if billed_machines.len() == count {
            return Ok(());
        }
        if Instant::now() > deadline {
            return Err(format!("expected {count} billed machines, found {billed_machines:?}"));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Other nodes have requested a VM's machine, and the responses were lost. Exactly one machine must remain.
async fn one_machine_remains(fixture: &dyn RentalFixture, requests: u64) -> Result<(), String> {
    let driver = fixture.driver();
    let before = ok(fixture.billed_machines().await)?.len();
    let launch = fixture.launch_spec(fence(1));
    for _ in 0..requests {
        ok(prepare_with_retry(&*fixture.other_node_driver(), &launch, fixture.timeout()).await)?;
    }
    // A newer lease: another node has taken over the zone since the VM was placed there.
    let launch = LaunchSpec { lease_fence: fence(1 + requests), ..launch };
    ok(prepare_with_retry(driver, &launch, fixture.timeout()).await)?;
    await_billed(fixture, before + 1).await?;
    await_instance(fixture, launch.vm, |seen| seen == ObservedState::Running).await?;
    ok(driver.release(launch.vm, launch.fence).await)?;
    await_billed(fixture, before).await
}

async fn refusal_leaves_no_machine(fixture: &dyn RentalFixture) -> Result<(), String> {
    let driver = fixture.driver();
    let before = ok(fixture.billed_machines().await)?.len();
    let launch = fixture.impossible_launch();
    if prepare_with_retry(driver, &launch, fixture.timeout()).await.is_ok() {
        return Err("the impossible request was not refused".to_owned());
    }
    await_instance(fixture, launch.vm, |seen| seen == ObservedState::Absent).await?;
    await_billed(fixture, before).await?;
    ok(driver.release(launch.vm, launch.fence).await)
}
