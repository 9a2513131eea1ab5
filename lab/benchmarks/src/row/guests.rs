//! Row 11: boot time and live migration on real hypervisors. The baseline is `virsh` with the same guest on the same
//! hosts, in alternating rounds.

use std::{
    path::Path,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, Result, ensure};
use client::{
    Client,
    v1::{self, vms_client::VmsClient},
};
use lab::{Cluster, ClusterOptions, Guest, Hosts, step_start_us};

use crate::{
    baseline_guest::{BaselineGuest, DOMAIN_NAME, POLL_INTERVAL, TIMEOUT, await_up},
    novacron::NODES,
    results::{Results, Target},
    test_bed::RunConfig,
};

/// Name of the guests' image.
const IMAGE: &str = "tiny";
/// Kernel command line: the guest prints a tick every 100 ms.
const CMDLINE: &str = "g.tick=0.1 g.noshell=1";
/// Name of the VM that is migrated, and whose definition is copied for `virsh`.
const MODEL: &str = "model";

/// Measures the row, if this machine can run guests.
pub(crate) async fn measure(
    config: &RunConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    if let Err(reason) = lab::is_possible() {
        println!("11  is not measured: {reason}");
        return Ok(());
    }
    let guest = Guest::build(programs)?;
    let options = ClusterOptions::new(NODES, Hosts::Real, programs.to_owned());
    let cluster = Cluster::start(options, |_| ()).await?;
    cluster.await_voters(NODES).await?;
    guest.import(&cluster, IMAGE)?;
    let mut hosts = SharedHosts {
        client: cluster.client()?,
        cluster,
        model_host: 0,
        settle_time: config.settle_time,
    };
    // Do not pin it to a host, since it will be migrated.
    let model = hosts.create(MODEL, "").await?;
    hosts.model_host = hosts.host_of(MODEL).await?;
    hosts.measure_boots(config.guest_rounds, &model, results).await?;
    hosts.measure_migrations(config.guest_rounds, &model, results).await
}

/// Hosts that run both NovaCron's VMs and the baseline guest, which `virsh` manages.
struct SharedHosts {
    cluster: Cluster,
    client: Client,
    /// Index of the model VM's host, on which the other guests boot too.
    model_host: usize,
    settle_time: Duration,
}

/// The timings of a migration.
struct MigrationTimes {
    /// From the start of the copy to the switch. For `virsh`, the whole command.
    took_ms: f64,
    /// From the request until the guest runs on the target.
    total_ms: f64,
    /// Downtime: how long the guest ran on neither host.
    downtime_ms: f64,
}

impl SharedHosts {
    /// Measures the time from the request until the guest is up.
    async fn measure_boots(&self, rounds: usize, model: &str, results: &mut Results) -> Result<()> {
        let (mut ours, mut virsh) = (Vec::new(), Vec::new());
        for round in 0..rounds {
            let name = format!("boot-{round}");
            tokio::time::sleep(self.settle_time).await;
            ours.push(self.boot(&name).await?);
            self.delete(&name).await?;
            tokio::time::sleep(self.settle_time).await;
            let baseline = BaselineGuest::from_model(&self.cluster, self.model_host, model)?;
            virsh.push(baseline.boot(&self.cluster, self.model_host).await?);
            baseline.delete(&self.cluster, self.model_host)?;
        }
        let case = "asked for, until the guest is up";
        results.add_with_baseline(11, case, "s", (ours, virsh), "virsh", Target::TimesAtMost(1.15));
        Ok(())
    }

    /// Measures migrations back and forth between two hosts.
    async fn measure_migrations(
        &self,
        rounds: usize,
        model: &str,
        results: &mut Results,
    ) -> Result<()> {
        let baseline = BaselineGuest::from_model(&self.cluster, self.model_host, model)?;
        baseline.boot(&self.cluster, self.model_host).await?;
        let (mut ours, mut virsh) = (Vec::new(), Vec::new());
        let (mut source, mut destination) = (self.model_host, (self.model_host + 1) % NODES);
        for _ in 0..rounds {
            tokio::time::sleep(self.settle_time).await;
            ours.push(self.migrate(model, destination).await?);
            tokio::time::sleep(self.settle_time).await;
            virsh.push(baseline.migrate(&self.cluster, source, destination).await?);
            (source, destination) = (destination, source);
        }
        baseline.delete(&self.cluster, source)?;
        let both = |figure: fn(&MigrationTimes) -> f64| {
            (ours.iter().map(figure).collect(), virsh.iter().map(figure).collect())
        };
        let case = "moved while it runs";
        let limit = Target::TimesAtMost(1.1);
        results.add_with_baseline(
            11,
            case,
            "ms, copy to switch",
            both(|times| times.took_ms),
            "virsh",
            limit,
        );
        results.add_with_baseline(
            11,
            case,
            "ms, asked to there",
            both(|times| times.total_ms),
            "virsh",
            Target::None,
        );
        results.add_with_baseline(
            11,
            case,
            "ms, executed by nobody",
            both(|times| times.downtime_ms),
            "virsh",
            Target::TimesAtMost(1.15),
        );
        Ok(())
    }

    /// Creates a VM on the model's host and waits until its guest is up. Returns the time taken, seconds.
    async fn boot(&self, name: &str) -> Result<f64> {
        let begun = Instant::now();
        let host = format!("h{}", self.model_host + 1);
        let id = self.create(name, &host).await?;
        await_up(&self.cluster.console_file(&host, &id), begun).await?;
        Ok(begun.elapsed().as_secs_f64())
    }

    /// Creates a VM on `host`, or on any if that is empty. Returns its id.
    async fn create(&self, name: &str, host: &str) -> Result<String> {
        let spec = v1::VmSpec {
            vcpus: 1,
            memory_mib: 96,
            image: IMAGE.to_owned(),
            host: host.to_owned(),
            cmdline: CMDLINE.to_owned(),
            ..Default::default()
        };
        let asked = v1::CreateVmRequest {
            mutation: self.client.new_mutation().await?,
            name: name.to_owned(),
            spec: Some(spec),
            ..Default::default()
        };
        let call = async |channel, request| VmsClient::new(channel).create_vm(request).await;
        Ok(self.client.call(asked, call).await?.object)
    }

    /// Waits until a VM is running, and returns the index of its host.
    async fn host_of(&self, name: &str) -> Result<usize> {
        let begun = Instant::now();
        loop {
            let asked = v1::GetVmRequest { vm: name.to_owned(), ..Default::default() };
            let call = async |channel, request| VmsClient::new(channel).get_vm(request).await;
            let vm = self.client.call(asked, call).await?;
            if vm.phase == "running" {
                let number = vm.host.strip_prefix('h').context("unexpected host name")?;
                return Ok(number.parse::<usize>()? - 1);
            }
            ensure!(begun.elapsed() < TIMEOUT, "{name} is {}: {}", vm.phase, vm.message);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn delete(&self, name: &str) -> Result<()> {
        let mutation = self.client.new_mutation().await?;
        let vm = name.to_owned();
        let asked = v1::DeleteVmRequest { mutation, vm, ..Default::default() };
        let call = async |channel, request| VmsClient::new(channel).delete_vm(request).await;
        let outcome = self.client.call(asked, call).await?;
        self.ended(&outcome.operation).await.map(drop)
    }

    /// Waits for an operation, and fails unless it is `done`.
    async fn ended(&self, operation: &str) -> Result<v1::Operation> {
        let ended = self.client.wait(operation, TIMEOUT, |_| ()).await?;
        ensure!(ended.status == "done", "{} is {}: {}", ended.kind, ended.status, ended.message);
        Ok(ended)
    }

    /// Migrates the model VM, whose id is `id`, to the host `destination`.
    async fn migrate(&self, id: &str, destination: usize) -> Result<MigrationTimes> {
        let since_us = now_us()?;
        let asked = v1::MigrateVmRequest {
            mutation: self.client.new_mutation().await?,
            vm: MODEL.to_owned(),
            host: format!("h{}", destination + 1),
            ..Default::default()
        };
        let call = async |channel, request| VmsClient::new(channel).migrate_vm(request).await;
        let outcome = self.client.call(asked, call).await?;
        let ended = self.ended(&outcome.operation).await?;
        let begun = |step| {
            step_start_us(&ended, step).with_context(|| format!("the migration has no step {step}"))
        };
        let took_us = begun("validate")? - begun("copy")?;
        let (total_ms, downtime_ms) =
            await_resumed(&self.cluster, id, destination, since_us).await?;
        Ok(MigrationTimes { took_ms: took_us as f64 / 1_000.0, total_ms, downtime_ms })
    }
}

impl BaselineGuest {
    /// Migrates the guest with `virsh`.
    async fn migrate(
        &self,
        cluster: &Cluster,
        source: usize,
        destination: usize,
    ) -> Result<MigrationTimes> {
        let since_us = now_us()?;
        let daemon = cluster.migration_uri(destination).context("there is no hypervisor")?;
        let data = cluster.memory_uri(destination);
        let arguments = ["migrate", "--live", "--p2p", "--tls", "--persistent", "--undefinesource"];
        cluster.virsh(
            source,
            &[&arguments[..], &[DOMAIN_NAME, &daemon, "--migrateuri", &data]].concat(),
        )?;
        let took_ms = (now_us()? - since_us) as f64 / 1_000.0;
        let (total_ms, downtime_ms) =
            await_resumed(cluster, &self.id, destination, since_us).await?;
        Ok(MigrationTimes { took_ms, total_ms, downtime_ms })
    }
}

/// Waits until a guest runs on `host`. Returns the time since `since_us` and the downtime, ms.
async fn await_resumed(
    cluster: &Cluster,
    vm: &str,
    host: usize,
    since_us: u64,
) -> Result<(f64, f64)> {
    let begun = Instant::now();
    loop {
        let history = cluster.execution_history(vm)?;
        ensure!(history.overlaps().is_empty(), "two hosts execute a guest: {history:?}");
        if let Some(destination) = history.first_since(host, since_us) {
            let gap_us = history
                .gap_before_us(&destination)
                .context("the guest did not run on any host before")?;
            return Ok((
                (destination.begun_us - since_us) as f64 / 1_000.0,
                gap_us as f64 / 1_000.0,
            ));
        }
        ensure!(begun.elapsed() < TIMEOUT, "the guest did not resume: {history:?}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn now_us() -> Result<u64> {
    Ok(u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_micros())?)
}
