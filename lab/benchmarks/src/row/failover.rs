//! Row 10: the time from killing the leader to the next acknowledged write.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use crate::{
    load::LoadClient,
    novacron::{NODES, NovaCron},
    results::{Results, Target},
    row::writes::{EtcdPut, LockToggle, Writer},
    test_bed::TestBed,
};

/// Interval between attempts.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(20);
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout of the whole failover.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(90);

pub(crate) async fn measure(bed: &mut TestBed, results: &mut Results) -> Result<()> {
    let (mut ours, mut etcd) = (Vec::new(), Vec::new());
    for kill in 0..bed.config.leader_kills {
        ours.push(kill_our_leader(bed, kill).await?);
        etcd.push(kill_etcd_leader(bed).await?);
    }
    let p95 = |times: &[f64]| {
        let mut sorted = times.to_vec();
        sorted.sort_by(f64::total_cmp);
        sorted[(sorted.len() * 95).div_ceil(100) - 1]
    };
    let (our_p95, etcd_p95) = (p95(&ours), p95(&etcd));
    let case = format!("{} leaders killed", bed.config.leader_kills);
    results.add_with_baseline(10, &case, "s", (ours, etcd), "etcd", Target::None);
    results.add_with_baseline(
        10,
        &case,
        "s, p95",
        (vec![our_p95], vec![etcd_p95]),
        "etcd",
        Target::AtMost(1.0),
    );
    Ok(())
}

async fn kill_our_leader(bed: &mut TestBed, kill: usize) -> Result<f64> {
    bed.etcd.pause()?;
    let took = kill_leader(&mut bed.ours, kill).await?;
    bed.etcd.resume(bed.config.settle_time).await?;
    Ok(took)
}

/// Kills the leader, and restarts it once the others accept a write. Returns the time until that write, seconds.
pub(crate) async fn kill_leader(ours: &mut NovaCron, kill: usize) -> Result<f64> {
    let (nodes, cluster) = (ours.nodes, &mut ours.cluster);
    let leader = cluster.leader().await?.context("there is no leader")?;
    let mut factories: Vec<ClientFactory> = Vec::new();
    for node in (0..nodes).filter(|node| *node != leader) {
        let client =
            cluster.client_with(vec![cluster.access.endpoints[node].clone()], ATTEMPT_TIMEOUT)?;
        // Warm up the connection, so that its setup is not measured.
        LockToggle::named(Writer::unary(client.clone()), &format!("failover-{kill}-{node}"))
            .request()
            .await?;
        // Use a new lock for each attempt: an earlier one may have been granted without a response.
        factories.push(Box::new(move |attempt| {
            let name = format!("failover-{kill}-{node}-{attempt}");
            Box::new(LockToggle::named(Writer::unary(client.clone()), &name))
        }));
    }
    let begun = Instant::now();
    cluster.kill(leader)?;
    let took = await_first_success(&factories, begun).await?;
    cluster.start_node(leader)?;
    cluster.await_ready(leader).await?;
    Ok(took)
}

async fn kill_etcd_leader(bed: &mut TestBed) -> Result<f64> {
    bed.ours.pause()?;
    let etcd = &mut bed.etcd;
    let leader = etcd.leader().await?;
    let mut factories: Vec<ClientFactory> = Vec::new();
    for member in (0..NODES).filter(|member| *member != leader) {
        let channel = etcd.channel(member)?;
        EtcdPut::new(channel.clone()).request().await?;
        factories.push(Box::new(move |_| Box::new(EtcdPut::new(channel.clone()))));
    }
    let begun = Instant::now();
    etcd.kill(leader)?;
    let took = await_first_success(&factories, begun).await?;
    etcd.restart(leader)?;
    etcd.await_ready().await?;
    bed.ours.resume(bed.config.settle_time).await?;
    Ok(took)
}

/// Creates the request to one surviving node, given the attempt's number.
type ClientFactory = Box<dyn Fn(usize) -> Box<dyn LoadClient>>;

/// Sends attempts to all survivors without waiting for earlier ones, which may never get a response. Returns the time
/// from `begun` to the first success, seconds.
async fn await_first_success(factories: &[ClientFactory], begun: Instant) -> Result<f64> {
    let mut attempts = tokio::task::JoinSet::new();
    let mut next = tokio::time::interval(ATTEMPT_INTERVAL);
    let mut count = 0;
    loop {
        tokio::select! {
            _ = next.tick() => {
                ensure!(begun.elapsed() < FAILOVER_TIMEOUT, "no write succeeded in {FAILOVER_TIMEOUT:?}");
                for factory in factories {
                    let mut client = factory(count);
                    attempts.spawn(tokio::time::timeout(ATTEMPT_TIMEOUT, async move { client.request().await }));
                }
                count += 1;
            }
            Some(Ok(Ok(Ok(())))) = attempts.join_next() => return Ok(begun.elapsed().as_secs_f64()),
        }
    }
}
