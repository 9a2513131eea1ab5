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
use lab::{Cluster, ClusterOptions, Guest, Hosts, begun_us};

use crate::{
    book::{Aim, Book},
    field::Extent,
    ours::NODES,
    twin::{FOREIGN, LOOK, PATIENCE, Twin, until_up},
};

/// Name of the guests' image.
const IMAGE: &str = "tiny";
/// Kernel command line: the guest prints a tick every 100 ms.
const WORDS: &str = "g.tick=0.1 g.noshell=1";
/// Name of the VM that is migrated, and whose definition is copied for `virsh`.
const MODEL: &str = "model";

/// Measures the row, if this machine can run guests.
pub(crate) async fn measure(extent: &Extent, programs: &Path, book: &mut Book) -> Result<()> {
    if let Err(why) = lab::is_possible() {
        println!("11  is not measured: {why}");
        return Ok(());
    }
    let guest = Guest::make(programs)?;
    let options = ClusterOptions::new(NODES, Hosts::Real, programs.to_owned());
    let cluster = Cluster::start(options, |_| ()).await?;
    cluster.await_voters(NODES).await?;
    guest.import(&cluster, IMAGE)?;
    let mut hosts = Beside { client: cluster.client()?, cluster, home: 0, settle: extent.settle };
    // Do not pin it to a host, since it will be migrated.
    let model = hosts.create(MODEL, "").await?;
    hosts.home = hosts.host_of(MODEL).await?;
    hosts.measure_boots(extent.guests, &model, book).await?;
    hosts.measure_moves(extent.guests, &model, book).await
}

/// Hosts that run both NovaCron's VMs and a foreign VM.
struct Beside {
    cluster: Cluster,
    client: Client,
    /// Index of the model VM's host, on which the other guests boot too.
    home: usize,
    settle: Duration,
}

/// The timings of a migration.
struct Move {
    /// From the start of the copy to the switch. For `virsh`, the whole command.
    took_ms: f64,
    /// From the request until the guest runs on the target.
    there_ms: f64,
    /// Downtime: how long the guest ran on neither host.
    down_ms: f64,
}

impl Beside {
    /// Measures the time from the request until the guest is up.
    async fn measure_boots(&self, rounds: usize, model: &str, book: &mut Book) -> Result<()> {
        let (mut ours, mut virsh) = (Vec::new(), Vec::new());
        for round in 0..rounds {
            let name = format!("boot-{round}");
            tokio::time::sleep(self.settle).await;
            ours.push(self.boot(&name).await?);
            self.delete(&name).await?;
            tokio::time::sleep(self.settle).await;
            let twin = Twin::of(&self.cluster, self.home, model)?;
            virsh.push(twin.boot(&self.cluster, self.home).await?);
            twin.delete(&self.cluster, self.home)?;
        }
        let case = "asked for, until the guest is up";
        book.beside(11, case, "s", (ours, virsh), "virsh", Aim::TimesAtMost(1.15));
        Ok(())
    }

    /// Measures migrations back and forth between two hosts.
    async fn measure_moves(&self, rounds: usize, model: &str, book: &mut Book) -> Result<()> {
        let twin = Twin::of(&self.cluster, self.home, model)?;
        twin.boot(&self.cluster, self.home).await?;
        let (mut ours, mut virsh) = (Vec::new(), Vec::new());
        let (mut here, mut there) = (self.home, (self.home + 1) % NODES);
        for _ in 0..rounds {
            tokio::time::sleep(self.settle).await;
            ours.push(self.migrate(model, there).await?);
            tokio::time::sleep(self.settle).await;
            virsh.push(twin.migrate(&self.cluster, here, there).await?);
            (here, there) = (there, here);
        }
        twin.delete(&self.cluster, here)?;
        let both = |figure: fn(&Move) -> f64| {
            (ours.iter().map(figure).collect(), virsh.iter().map(figure).collect())
        };
        let case = "moved while it runs";
        let aim = Aim::TimesAtMost(1.1);
        book.beside(11, case, "ms, copy to switch", both(|one| one.took_ms), "virsh", aim);
        book.beside(11, case, "ms, asked to there", both(|one| one.there_ms), "virsh", Aim::Told);
        book.beside(
            11,
            case,
            "ms, executed by nobody",
            both(|one| one.down_ms),
            "virsh",
            Aim::Told,
        );
        Ok(())
    }

    /// Creates a VM on the model's host and waits until its guest is up. Returns the time taken, seconds.
    async fn boot(&self, name: &str) -> Result<f64> {
        let begun = Instant::now();
        let host = format!("h{}", self.home + 1);
        let id = self.create(name, &host).await?;
        until_up(&self.cluster.console_file(&host, &id), begun).await?;
        Ok(begun.elapsed().as_secs_f64())
    }

    /// Creates a VM on `host`, or on any if that is empty. Returns its id.
    async fn create(&self, name: &str, host: &str) -> Result<String> {
        let spec = v1::VmSpec {
            vcpus: 1,
            memory_mib: 96,
            image: IMAGE.to_owned(),
            host: host.to_owned(),
            cmdline: WORDS.to_owned(),
            ..Default::default()
        };
        let asked = v1::CreateVmRequest {
            mutation: self.client.mutation().await?,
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
            ensure!(begun.elapsed() < PATIENCE, "{name} is {}: {}", vm.phase, vm.message);
            tokio::time::sleep(LOOK).await;
        }
    }

    async fn delete(&self, name: &str) -> Result<()> {
        let mutation = self.client.mutation().await?;
        let vm = name.to_owned();
        let asked = v1::DeleteVmRequest { mutation, vm, ..Default::default() };
        let call = async |channel, request| VmsClient::new(channel).delete_vm(request).await;
        let outcome = self.client.call(asked, call).await?;
        self.ended(&outcome.operation).await.map(drop)
    }

    /// Waits for an operation, and fails unless it is `done`.
    async fn ended(&self, operation: &str) -> Result<v1::Operation> {
        let ended = self.client.wait(operation, PATIENCE, |_| ()).await?;
        ensure!(ended.status == "done", "{} is {}: {}", ended.kind, ended.status, ended.message);
        Ok(ended)
    }

    /// Migrates the model VM, whose id is `id`, to the host `there`.
    async fn migrate(&self, id: &str, there: usize) -> Result<Move> {
        let since_us = now_us()?;
        let asked = v1::MigrateVmRequest {
            mutation: self.client.mutation().await?,
            vm: MODEL.to_owned(),
            host: format!("h{}", there + 1),
            ..Default::default()
        };
        let call = async |channel, request| VmsClient::new(channel).migrate_vm(request).await;
        let outcome = self.client.call(asked, call).await?;
        let ended = self.ended(&outcome.operation).await?;
        let begun = |step| begun_us(&ended, step).with_context(|| format!("the migration has no step {step}"));
        let took_us = begun("validate")? - begun("copy")?;
        let (there_ms, down_ms) = went_on(&self.cluster, id, there, since_us).await?;
        Ok(Move { took_ms: took_us as f64 / 1_000.0, there_ms, down_ms })
    }
}

impl Twin {
    /// Migrates the guest with `virsh`.
    async fn migrate(&self, cluster: &Cluster, here: usize, there: usize) -> Result<Move> {
        let since_us = now_us()?;
        let daemon = cluster.migration_uri(there).context("there is no hypervisor")?;
        let data = cluster.memory_uri(there);
        let words = ["migrate", "--live", "--p2p", "--tls", "--persistent", "--undefinesource"];
        cluster.virsh(here, &[&words[..], &[FOREIGN, &daemon, "--migrateuri", &data]].concat())?;
        let took_ms = (now_us()? - since_us) as f64 / 1_000.0;
        let (there_ms, down_ms) = went_on(cluster, &self.id, there, since_us).await?;
        Ok(Move { took_ms, there_ms, down_ms })
    }
}

/// Waits until a guest runs on `host`. Returns the time since `since_us` and the downtime, ms.
async fn went_on(cluster: &Cluster, vm: &str, host: usize, since_us: u64) -> Result<(f64, f64)> {
    let begun = Instant::now();
    loop {
        let witness = cluster.witness(vm)?;
        ensure!(witness.overlaps().is_empty(), "two hosts execute a guest: {witness:?}");
        if let Some(there) = witness.begun_since(host, since_us) {
            let gap_us = witness.gap_before_us(&there).context("the guest did not run on any host before")?;
            return Ok(((there.begun_us - since_us) as f64 / 1_000.0, gap_us as f64 / 1_000.0));
        }
        ensure!(begun.elapsed() < PATIENCE, "the guest did not resume: {witness:?}");
        tokio::time::sleep(LOOK).await;
    }
}

fn now_us() -> Result<u64> {
    Ok(u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_micros())?)
}
