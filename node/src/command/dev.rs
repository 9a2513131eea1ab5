//! `novacron dev`: a whole cluster in this process.

use std::{
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    time::Instant,
};

use anyhow::{Context, Result, ensure};
use domain::name::Name;
use drivers::simulator::{Options as SimulatorOptions, Workload, sample_devices};
use novacron::{
    dev::{DevCluster, DevOptions, PowerSwitches, RentedNodes, Sample},
    logs,
};
use raft_store::Timing;

use super::{dashboard, membership::write_secret, run::stop_signal};

#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct Dev {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Fill the cluster with a month of made-up use: VMs, networks, prices, a cloud and advice. It also serves the
    /// dashboard.
    #[arg(long, conflicts_with_all = ["nodes", "hosts", "seed_vms", "failures_per_mille"])]
    sample: bool,
    /// Number of nodes.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    nodes: u8,
    /// Number of simulated hosts in total.
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u16).range(0..=1000))]
    hosts: u16,
    /// Number of VMs to create at the start.
    #[arg(long, default_value_t = 0)]
    seed_vms: u32,
    /// Driver calls that fail, per thousand.
    #[arg(long, default_value_t = 0)]
    failures_per_mille: u64,
    /// Keep the data in this directory, and use it again next time. Default: a temporary directory.
    #[arg(long, value_name = "DIRECTORY")]
    directory: Option<PathBuf>,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Cut the power of a simulated host, to see a failover.
    ///
    /// Its guests end, and nothing renews its lease. When the lease has expired, after 20 s, the host is lost, and its
    /// VMs with `--failover` start on other hosts.
    Kill(Target),
    /// Switch a killed host on again.
    Revive(Target),
}

#[derive(clap::Args)]
struct Target {
    /// The host.
    host: String,
    /// The directory of the running `novacron dev`. Default: the one with the access file.
    #[arg(long, value_name = "DIRECTORY")]
    directory: Option<PathBuf>,
}

impl Target {
    fn switch(&self, is_on: bool, common: &cli::GlobalOptions) -> Result<()> {
        let access = common.access_file().ok();
        let directory = (self.directory.as_deref().or_else(|| access.as_deref()?.parent()))
            .context("set NOVACRON_ACCESS as `novacron dev` has printed it, or give --directory")?;
        PowerSwitches::of(directory).set(&Name::new(&self.host)?, is_on)
    }
}

pub(super) async fn run(options: Dev, common: &cli::GlobalOptions) -> Result<()> {
    match &options.verb {
        None => serve(&options, common).await?,
        Some(Verb::Kill(target)) => {
            target.switch(false, common)?;
            println!("host {} killed; VMs fail over when its lease has expired", target.host);
        }
        Some(Verb::Revive(target)) => {
            target.switch(true, common)?;
            println!("host {} revived", target.host);
        }
    }
    Ok(())
}

async fn serve(options: &Dev, common: &cli::GlobalOptions) -> Result<()> {
    logs::start(&novacron::config::LogSection { level: "warn".to_owned(), ..Default::default() });
    if let Some(directory) = &options.directory {
        ensure!(
            !(options.sample && DevCluster::exists_in(directory)),
            "--directory: {} has a cluster already, and --sample needs a new one; choose another directory",
            directory.display()
        );
        return serve_in(directory, options, common).await;
    }
    let temporary = std::env::temp_dir().join(format!("novacron-dev-{}", uuid::Uuid::now_v7()));
    // Fails if the directory exists, and keeps other users out.
    let created = std::fs::DirBuilder::new().mode(0o700).create(&temporary);
    created.with_context(|| format!("cannot create {}", temporary.display()))?;
    let served = serve_in(&temporary, options, common).await;
    let removed = std::fs::remove_dir_all(&temporary);
    served.and(removed.with_context(|| format!("cannot remove {}", temporary.display())))
}

async fn serve_in(directory: &Path, options: &Dev, common: &cli::GlobalOptions) -> Result<()> {
    let started = Instant::now();
    let plain = DevOptions {
        upkeep: Default::default(),
        api: Default::default(),
        name: "dev",
        nodes: usize::from(options.nodes),
        hosts: usize::from(options.hosts),
        directory: directory.to_owned(),
        simulator: SimulatorOptions {
            failures_per_mille: options.failures_per_mille,
            default_workload: Some(Workload::Office),
            devices: sample_devices(),
            ..SimulatorOptions::default()
        },
        has_networks: true,
        timing: Timing::relaxed(),
        host_hook: None,
        receivers: std::sync::Arc::default(),
        fencing_agents: std::sync::Arc::default(),
        power_programs: std::sync::Arc::default(),
        standby_program: None,
    };
    let cluster = DevCluster::start(if options.sample { Sample::prepare(plain) } else { plain });
    let cluster = cluster.await?;
    let (switches, hosts) = (PowerSwitches::of(directory), cluster.hosts());
    switches.install(&hosts)?;
    let access = directory.join("access.json");
    let present = async {
        match options.sample {
            true => present_sample(&cluster, &access, started, common).await,
            false => present_empty(&cluster, &access, started, options.seed_vms).await,
        }
    };
    let mut rented = RentedNodes::default();
    let stopped = tokio::select! {
        // The signal's handler must be installed before `present` prints anything.
        biased;
        signal = stop_signal() => signal.map(drop),
        () = switches.follow(&hosts) => Ok(()),
        () = run_rented_hosts(&mut rented, &cluster) => Ok(()),
        Err(error) = present => Err(error),
    };
    switches.remove();
    rented.stop().await;
    cluster.stop().await;
    stopped
}

/// Never returns.
async fn run_rented_hosts(rented: &mut RentedNodes, cluster: &DevCluster) {
    loop {
        if let Err(error) = rented.reconcile(cluster).await {
            tracing::warn!("cannot start the node of a rented host; retrying: {error:#}");
        }
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    }
}

async fn present_empty(
    cluster: &DevCluster,
    access: &Path,
    started: Instant,
    seed_vms: u32,
) -> Result<()> {
    write_access(cluster, access)?;
    println!("The cluster is up after {:.1} s. Its nodes:", started.elapsed().as_secs_f64());
    for endpoint in &cluster.access.endpoints {
        println!("  https://{endpoint}");
    }
    print_commands(
        access,
        &[
            "cluster status",
            "image create tiny",
            "vm create web --image tiny --pool shared --failover restart",
            "vm list",
            "dev kill host-0001",
        ],
    );
    if seed_vms > 0 {
        let started = Instant::now();
        novacron::dev::seed(&cluster.access, seed_vms).await?;
        println!("\n{seed_vms} VMs requested in {:.1} s.", started.elapsed().as_secs_f64());
    }
    println!("\nCtrl-C ends it.");
    Ok(())
}

async fn present_sample(
    cluster: &DevCluster,
    access: &Path,
    started: Instant,
    common: &cli::GlobalOptions,
) -> Result<()> {
    println!("Simulating a month of use…");
    let sample = Sample::fill(cluster).await?;
    write_access(cluster, access)?;
    let (link, dashboard) = dashboard::with_lasting_link(&common.with_access(access)).await?;
    println!("The sample is ready after {:.1} s.", started.elapsed().as_secs_f64());
    println!("Its hosts and its cloud are simulated, and its usage and prices are made up.");
    println!("NovaCron has computed the bills, forecasts and advice from them.");
    print_commands(access, &["advice list", "cost list --by vm", "cluster capacity"]);
    println!("\nThe dashboard, signed in:\n  {link}\n\nCtrl-C ends it.");
    tokio::select! {
        served = dashboard => served,
        () = sample.follow() => Ok(()),
    }
}

/// Scripts wait for this file, so the cluster must be ready.
fn write_access(cluster: &DevCluster, access: &Path) -> Result<()> {
    if !access.exists() {
        write_secret(access, &serde_json::to_string_pretty(&cluster.access)?)?;
    }
    Ok(())
}

fn print_commands(access: &Path, commands: &[&str]) {
    println!("\nIn another terminal:");
    if let Some(directory) = directory_not_in_path() {
        println!("  export PATH={}:$PATH", directory.display());
    }
    println!("  export NOVACRON_ACCESS={}", access.display());
    commands.iter().for_each(|command| println!("  novacron {command}"));
}

/// Returns this program's directory if `novacron` is not in `PATH`.
fn directory_not_in_path() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_in_path = std::env::split_paths(&path).any(|it| it.join("novacron").is_file());
    let program = std::env::current_exe().ok()?;
    program.parent().filter(|_| !is_in_path).map(Path::to_owned)
}
