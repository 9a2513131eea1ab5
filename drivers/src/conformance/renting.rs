//! Conformance cases for drivers that rent machines.

use std::{collections::BTreeSet, time::Duration};

use async_trait::async_trait;
use domain::instance::Observed;
use tokio::time::Instant;

use super::{Failure, Fixture, Outcome, await_instance, fence, ok, run};
use crate::{Driver, DriverError, ErrorKind, Foreign, Order};

/// A zone under test, and other drivers that use the same account.
#[async_trait]
pub trait Renting: Fixture {
    /// The zone's driver on another node, without any cached state.
    fn another_node(&self) -> Box<dyn Driver>;
    /// Another cluster's driver of the same zone.
    fn another_cluster(&self) -> Box<dyn Driver>;
    /// An `Order` for a machine that the cloud refuses or fails to create.
    fn impossible(&self) -> Order;
    /// The cloud's names of all billed machines, whichever cluster rented them.
    async fn billed(&self) -> Result<BTreeSet<String>, DriverError>;
}

/// Runs every case of [`run`] and the renting cases, and checks that another cluster's machine is not touched.
///
/// # Errors
/// The first case that fails.
pub async fn run_renting(fixture: &dyn Renting) -> Result<(), Failure> {
    let cases: [(&'static str, Outcome<'_>); 3] = [
        ("a node dies during a request", Box::pin(rented_once(fixture, 1))),
        ("two nodes die during requests", Box::pin(rented_once(fixture, 2))),
        ("a refused request leaves nothing", Box::pin(refused_for_good(fixture))),
    ];
    let beside = |problem| Failure { case: "only its own machines are touched", problem };
    let (neighbour, its) = (fixture.another_cluster(), fixture.order(fence(1)));
    ok(insist(&*neighbour, &its, fixture.patience()).await).map_err(beside)?;
    let before = others(fixture).await.map_err(beside)?;
    if before.0.is_empty() {
        return Err(beside("the driver does not see another cluster's machine".to_owned()));
    }
    run(fixture).await?;
    for (case, outcome) in cases {
        outcome.await.map_err(|problem| Failure { case, problem })?;
    }
    let after = others(fixture).await.map_err(beside)?;
    if after != before {
        return Err(beside(format!("the machines changed from {before:?} to {after:?}")));
    }
    ok(neighbour.release(its.vm, its.fence).await).map_err(beside)
}

/// Runs the one renting case that applies to spot machines. The others stop guests, which may destroy a spot machine.
///
/// # Errors
/// If the case fails.
pub async fn run_renting_spot(fixture: &dyn Renting) -> Result<(), Failure> {
    let case = "two nodes die during requests for a spot machine";
    rented_once(fixture, 2).await.map_err(|problem| Failure { case, problem })
}

/// The foreign machines according to the driver, and the billed machines according to the cloud.
async fn others(fixture: &dyn Renting) -> Result<(Vec<Foreign>, BTreeSet<String>), String> {
    Ok((ok(fixture.driver().foreign().await)?, ok(fixture.billed().await)?))
}

/// Rents a machine, and retries transient errors.
async fn insist(driver: &dyn Driver, order: &Order, patience: Duration) -> Result<(), DriverError> {
    use ErrorKind::{Ambiguous, Conflict, Throttled, Transient};
    let deadline = Instant::now() + patience;
    loop {
        match driver.prepare(order).await {
            Err(DriverError { kind: Ambiguous | Conflict | Throttled | Transient, .. })
                if Instant::now() < deadline => {}
            answer => return answer,
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Waits until exactly `count` machines are billed.
async fn await_billed(fixture: &dyn Renting, count: usize) -> Result<(), String> {
    let deadline = Instant::now() + fixture.patience();
    loop {
        // `observe_all` is the call that deletes duplicate machines.
        ok(fixture.driver().observe_all().await)?;
        let billed = ok(fixture.billed().await)?;
        if billed.len() == count {
            return Ok(());
        }
        if Instant::now() > deadline {
            return Err(format!("expected {count} billed machines, found {billed:?}"));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Other nodes have requested a VM's machine, and the responses were lost. Exactly one machine must remain.
async fn rented_once(fixture: &dyn Renting, requests: u64) -> Result<(), String> {
    let driver = fixture.driver();
    let before = ok(fixture.billed().await)?.len();
    let order = fixture.order(fence(1));
    for _ in 0..requests {
        ok(insist(&*fixture.another_node(), &order, fixture.patience()).await)?;
    }
    // The zone was taken over since the VM was placed there.
    let order = Order { lease: fence(1 + requests), ..order };
    ok(insist(driver, &order, fixture.patience()).await)?;
    await_billed(fixture, before + 1).await?;
    await_instance(fixture, order.vm, |seen| seen == Observed::Running).await?;
    ok(driver.release(order.vm, order.fence).await)?;
    await_billed(fixture, before).await
}

async fn refused_for_good(fixture: &dyn Renting) -> Result<(), String> {
    let driver = fixture.driver();
    let before = ok(fixture.billed().await)?.len();
    let order = fixture.impossible();
    if insist(driver, &order, fixture.patience()).await.is_ok() {
        return Err("the impossible request was not refused".to_owned());
    }
    await_instance(fixture, order.vm, |seen| seen == Observed::Absent).await?;
    await_billed(fixture, before).await?;
    ok(driver.release(order.vm, order.fence).await)
}
