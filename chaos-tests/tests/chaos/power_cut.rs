//! Cuts the power of nodes under full load, which loses all unsynced data. `POWER_CUTS` sets the number of cuts
//! (default 4), and `SEED` the seed.
//!
//! `Fixture` is a cluster of three node processes (index 0 is `n1`), with 32 writers that each increment a counter.
//! `recover` fails if any node lacks an acknowledged write.

use std::time::{Duration, Instant};

use lab::Storage;

use crate::fixture::{Fixture, NODES, is_possible};

/// A new cluster starts after this many cuts, so that they hit both brand-new clusters and those that have purged their
/// log.
const CUTS_PER_CLUSTER: u64 = 10;

fn env_u64(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_acknowledged_is_lost() {
    if !lab::isolate_test() {
        return;
    }
    if !is_possible() {
        return;
    }
    let cuts = env_u64("POWER_CUTS").unwrap_or(4);
    let seed = lab::seed();
    let mut random = fastrand::Rng::with_seed(seed);
    let (begun, mut acknowledged, mut lost) = (Instant::now(), 0, 0);
    let mut fixture = None;
    for cut in 0..cuts {
        if cut % CUTS_PER_CLUSTER == 0 {
            println!("after {cut} cuts {acknowledged} writes acknowledged, none lost");
            fixture = Some(Fixture::start(Storage::Disk).await.unwrap());
        }
        let fixture = fixture.as_mut().unwrap();
        // Half of the cuts hit all nodes, so that no peer can supply what a disk has lost.
        let victims = if cut % 2 == 0 { (0..NODES).collect() } else { vec![random.usize(..NODES)] };
        let load = Duration::from_millis(random.u64(200..2_000));
        let before = fixture.counters.acknowledged();
        let fail = |error| -> ! {
            panic!("SEED={seed}, cut {cut} of {victims:?} after {load:?}: {error:#}")
        };
        lost += fixture.cut_power(&victims, load).await.unwrap_or_else(|error| fail(error));
        fixture.recover(&victims).await.unwrap_or_else(|error| fail(error));
        acknowledged += fixture.counters.acknowledged() - before;
    }
    println!(
        "{cuts} power cuts in {:.0?}: {acknowledged} writes acknowledged and kept, {} KiB not \
         synced and lost; SEED={seed}",
        begun.elapsed(),
        lost >> 10
    );
}
