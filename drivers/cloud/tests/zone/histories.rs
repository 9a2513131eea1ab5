//! Short seeded histories with node takeovers, created and deleted VMs, and cloud faults. Once the faults stop, the
//! billed machines must be exactly the wanted ones.
//!
//! `revision` stands for the Raft log's index. A VM is numbered after the index that first placed it, and `lease` is
//! the index at which the current node took the zone over.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cloud::{Fault, Simulated, ZoneDriver};
use domain::instance::ObservedState;
use drivers::{Driver, ErrorKind};

use super::node::{driver, fence, id, launch_spec, region};

/// A `SplitMix64` random number generator.
struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % end
    }
}

/// A zone under test, with a model of the cluster's state.
struct History {
    random: Random,
    cloud: Arc<Simulated>,
    zone_driver: ZoneDriver,
    revision: u64,
    lease: u64,
    /// For each VM, the log entry that placed it, and whether it is wanted (false: deleting).
    vms: BTreeMap<u64, (u64, bool)>,
}

impl History {
    fn new(seed: u64) -> History {
        let mut random = Random(seed);
        let cloud = region();
        cloud.set_idempotent(random.below(2) == 0);
        cloud.delay_listing(Duration::from_secs(random.below(50)));
        let zone_driver = driver(&cloud);
        History { random, cloud, zone_driver, revision: 1, lease: 1, vms: BTreeMap::new() }
    }

    fn next_revision(&mut self) -> u64 {
        self.revision += 1;
        self.revision
    }

    fn fault(&mut self) -> Fault {
        match self.random.below(8) {
            0 | 1 => Fault::LoseResponse,
            2 => Fault::FailLaunch,
            3 => Fault::FailPage,
            4 => Fault::TruncateListing,
            _ => {
                let kinds = [ErrorKind::Transient, ErrorKind::Throttled, ErrorKind::Capacity];
                Fault::Refuse(kinds[usize::try_from(self.random.below(3)).unwrap()])
            }
        }
    }

    async fn step(&mut self) {
        // 0, 1: inject a fault. 2, 3: create a VM. 4: delete one. 5: another node takes over. 6: poll the zone.
        match self.random.below(10) {
            0 | 1 => {
                let fault = self.fault();
                self.cloud.inject(fault);
            }
            2 | 3 => {
                let since = self.next_revision();
                self.vms.insert(since, (since, true));
            }
            4 => {
                let chosen = self.random.below(self.vms.len() as u64 + 1);
                let chosen = self.vms.values_mut().nth(usize::try_from(chosen).unwrap());
                chosen.into_iter().for_each(|(_, wanted)| *wanted = false);
            }
            5 => {
                self.lease = self.next_revision();
                self.zone_driver = driver(&self.cloud);
            }
            6 => drop(self.zone_driver.observe_all().await),
            _ => self.reconcile().await,
        }
        let pause = self.random.below(15);
        tokio::time::sleep(Duration::from_secs(pause)).await;
    }

    /// Deletes orphans, as the node's actor for a host does. A silently truncated listing can cause them: a VM is
    /// placed again although its machine exists.
    async fn delete_orphans(&self) {
        let placed = self.vms.keys().map(|vm| id(*vm)).collect();
        for orphan in self.zone_driver.orphans(&placed).await.unwrap_or_default() {
            let _ = self.zone_driver.delete_orphan(&orphan.id).await;
        }
    }

    /// Reconciles each VM, as the host's actor does. Calls are cancelled after a random time.
    async fn reconcile(&mut self) {
        for (vm, (since, wanted)) in self.vms.clone() {
            let order = launch_spec(vm, since, self.lease);
            let timeout = Duration::from_millis(self.random.below(3_000) + 1);
            if !wanted {
                let released = self.zone_driver.release(order.vm, order.fence);
                if let Ok(Ok(())) = tokio::time::timeout(timeout, released).await {
                    self.vms.remove(&vm);
                }
                continue;
            }
            let rented = self.zone_driver.prepare(&order);
            if let Ok(Err(error)) = tokio::time::timeout(timeout, rented).await
                && matches!(error.kind, ErrorKind::Capacity | ErrorKind::Quota)
                && let Ok(seen) = self.zone_driver.observe(order.vm).await
                && seen.observed == ObservedState::Absent
            {
                // Place the VM again.
                let since = self.next_revision();
                self.vms.insert(vm, (since, true));
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn billed_machines_converge_to_the_wanted_ones() {
    for seed in 0..400 {
        let mut history = History::new(seed);
        for _ in 0..40 {
            history.step().await;
        }
        history.cloud.clear_faults();
        for _ in 0..40 {
            history.reconcile().await;
            let _ = history.zone_driver.observe_all().await;
            history.delete_orphans().await;
            tokio::time::sleep(Duration::from_secs(5)).await;
        }
        let wanted = history.vms.iter().map(|(vm, (since, _))| (id(*vm), fence(*since)));
        let wanted: Vec<_> = wanted.collect();
        let billed = history.cloud.billed_machines().into_iter().filter_map(|it| it.key);
        let mut billed: Vec<_> = billed.map(|key| (key.vm, key.since)).collect();
        billed.sort_unstable();
        assert_eq!(billed, wanted, "seed {seed}");
    }
}
