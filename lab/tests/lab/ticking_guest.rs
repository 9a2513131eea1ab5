//! A guest that migrates between real hypervisors, and the evidence of where it ran.
//!
//! `g.*` on the kernel command line configures the test guest (`lab/guest/build`). `g.tick=0.1` prints a counter ten
//! times a second, `g.witness=1` also writes it to the shared disk, and `g.noshell=1` starts no shell.
//! `execution_history` has the intervals in which each host's QEMU ran the guest.

use std::time::{Duration, Instant};

use client::{
    Client,
    v1::{self, operations_client::OperationsClient, vms_client::VmsClient},
};
use eventually::LIMIT;
use novacron_lab::{
    Cluster, ClusterOptions, Fencing, Hosts, InjectedBug, is_possible, step_start_us,
};

use crate::{
    consoles::Consoles,
    harness::{await_phase, create, get, guest, options, spec, start},
};

/// The timeout for one poll.
const POLL_TIMEOUT: Duration = Duration::from_secs(10);

/// Whether this process is to run a test with real VMs. It is not if the machine cannot, or if the test has just passed
/// in its own namespaces.
pub fn can_run(what: &str) -> bool {
    let Err(reason) = is_possible() else { return novacron_lab::isolate_test() };
    assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
    println!("SKIPPED {what}: {reason}");
    false
}

/// A cluster on real hypervisors with the tiny guest's image.
pub async fn real_cluster(fencing: Fencing, bug: InjectedBug) -> Cluster {
    real_cluster_of(ClusterOptions { fencing, bug, ..options(Hosts::Real) }).await
}

/// Like `real_cluster`, with any options.
pub async fn real_cluster_of(options: ClusterOptions) -> Cluster {
    let guest = guest();
    let cluster = start(options).await;
    guest.import(&cluster, "tiny").unwrap();
    cluster.await_voters(3).await.unwrap();
    cluster
}

/// Requests a migration and returns its operation. With an empty `host` the cluster chooses the target. A bandwidth
/// limit, MiB/s, makes it last longer; 0 requests none.
pub async fn migrate(client: &Client, vm: &str, host: &str, bandwidth: u32) -> String {
    let request = v1::MigrateVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: vm.to_owned(),
        host: host.to_owned(),
        bandwidth_mib_per_second: bandwidth,
        ..Default::default()
    };
    let call = client
        .call(request, async |channel, request| VmsClient::new(channel).migrate_vm(request).await);
    let outcome = call.await.unwrap();
    client.record_revision(outcome.revision);
    outcome.operation
}

pub async fn get_operation(client: &Client, operation: &str) -> Option<v1::Operation> {
    let request = v1::GetOperationRequest { operation: operation.to_owned(), ..Default::default() };
    let seen = client.call(request, async |channel, request| {
        OperationsClient::new(channel).get_operation(request).await
    });
    // A polling caller must not block on one response.
    tokio::time::timeout(POLL_TIMEOUT, seen).await.ok()?.ok()
}

/// How many guests to try. QEMU corrupts some during a migration, more often the longer the copy takes. See
/// `Failure::Corrupted`.
pub const ATTEMPTS: usize = 5;

/// A guest that counts up, and writes each count (a tick) to its console and to its ledger, a disk that all hosts
/// share.
pub struct TickingGuest {
    pub name: String,
    pub id: String,
    pub consoles: Consoles,
}

impl TickingGuest {
    /// Creates one. `arguments` are appended to its kernel command line.
    pub async fn create(
        client: &Client,
        name: &str,
        arguments: &str,
        disks: Vec<v1::Disk>,
    ) -> TickingGuest {
        let cmdline = format!("g.tick=0.1 g.noshell=1 g.witness=1 {arguments}");
        TickingGuest::create_from(client, name, v1::VmSpec { cmdline, disks, ..spec("tiny") }).await
    }

    /// Creates one that fails over with `rebuild`, and has a NIC on `nat`.
    pub async fn create_with_failover(client: &Client, name: &str) -> TickingGuest {
        let (cmdline, failover) =
            ("g.tick=0.1 g.noshell=1 g.witness=1 g.unaligned=1".to_owned(), "rebuild".to_owned());
        let nics = vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }];
        let spec = v1::VmSpec { cmdline, failover, nics, ..spec("tiny") };
        TickingGuest::create_from(client, name, spec).await
    }

    pub async fn create_from(client: &Client, name: &str, spec: v1::VmSpec) -> TickingGuest {
        create(client, name, spec).await.unwrap();
        await_phase(client, name, "running").await;
        let id = get(client, name).await.unwrap().id;
        TickingGuest { name: name.to_owned(), id, consoles: Consoles::default() }
    }

    /// The index of its host: 0 for `h1`.
    pub async fn host(&self, client: &Client) -> usize {
        get(client, &self.name).await.unwrap().host[1..].parse::<usize>().unwrap() - 1
    }

    /// Waits for `count` more ticks. If they do not come, prints diagnostics and returns false.
    pub async fn keeps_ticking(&mut self, cluster: &Cluster, count: usize) -> bool {
        let begun = Instant::now();
        self.consoles.open_new(cluster, &self.id);
        let before = self.consoles.ticks();
        while self.consoles.ticks() < before + count {
            let waited = begun.elapsed();
            // A crashed guest will not tick again.
            if waited > LIMIT
                || (waited > Duration::from_secs(20) && self.consoles.crash_message().is_some())
            {
                let message = self.consoles.crash_message();
                println!("the guest has stalled; kernel message: {message:?}; executions:");
                println!(
                    "{:?}",
                    cluster.execution_history(&self.id).map(|history| history.intervals)
                );
                return false;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
            self.consoles.open_new(cluster, &self.id);
        }
        true
    }

    /// Checks that a guest ticks after a migration. Returns false if QEMU corrupted it.
    pub async fn arrived_intact(&mut self, cluster: &Cluster) -> bool {
        let keeps_ticking = self.keeps_ticking(cluster, 5).await;
        if keeps_ticking && self.consoles.crash_message().is_none() {
            return true;
        }
        match self.diagnose(cluster) {
            Ok(message) => println!("QEMU damaged it: {message}"),
            Err(reason) => panic!("it stalled on the target: {reason}"),
        }
        // Rule out a duplicate guest, which would corrupt it too.
        assert_eq!(cluster.execution_history(&self.id).unwrap().overlaps(), []);
        false
    }

    /// Returns any evidence of a duplicate guest: from its consoles, from QEMU's records, and from its ledger on the
    /// shared disk.
    pub fn duplicate_evidence(&mut self, cluster: &Cluster) -> Vec<String> {
        let history = cluster.execution_history(&self.id).unwrap();
        let overlaps = history.overlaps();
        let overlaps = overlaps.iter().map(|pair| format!("overlapping executions: {pair:?}"));
        let ledger = cluster.ledger(&self.id).and_then(|ledger| ledger.assert_one_instance());
        let ledger = ledger.err().map(|error| format!("on its disk: {error:#}"));
        overlaps.chain(ledger).chain(self.consoles.migrations().err()).collect()
    }

    /// Returns evidence that a migration's target ran the guest before the switch to it was in the Raft log, if there
    /// is any.
    pub fn ran_before_switch(
        &self,
        cluster: &Cluster,
        migration: &v1::Operation,
        target: usize,
    ) -> Option<String> {
        let on_target = cluster.execution_history(&self.id).unwrap();
        let on_target =
            on_target.first_since(target, step_start_us(migration, "reserve").unwrap())?;
        // The step `validate` begins with the switch.
        let switched = step_start_us(migration, "validate");
        let after_switch = switched.is_some_and(|at| at <= on_target.begun_us);
        (!after_switch).then(|| format!("{on_target:?}, and the switch was at {switched:?}"))
    }
}
