//! `novacron dev`: a whole cluster in this process.

use std::{
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result};
use domain::name::Name;
use novacron::{
    dev::{DevCluster, DevOptions, PowerSwitches},
    logs,
};
use raft_store::Timing;

use super::{membership::write_secret, run::stop_signal};

#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct Dev {
    #[command(subcommand)]
    verb: Option<Verb>,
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
    /// The directory of the running `novacron dev`. Default: the one with the file that NOVACRON_ACCESS names.
    #[arg(long, value_name = "DIRECTORY")]
    directory: Option<PathBuf>,
}

impl Target {
    fn switch(&self, is_on: bool) -> Result<()> {
        let access = std::env::var_os("NOVACRON_ACCESS").map(PathBuf::from);
        let directory = (self.directory.as_deref().or_else(|| access.as_deref()?.parent()))
            .context("set NOVACRON_ACCESS as `novacron dev` has printed it, or give --directory")?;
        PowerSwitches::of(directory).set(&Name::new(&self.host)?, is_on)
    }
}

pub(super) async fn run(options: Dev) -> Result<()> {
    match &options.verb {
        None => serve(options).await?,
        Some(Verb::Kill(target)) => {
            target.switch(false)?;
            println!("host {} killed; VMs fail over when its lease has expired", target.host);
        }
        Some(Verb::Revive(target)) => {
            target.switch(true)?;
            println!("host {} revived", target.host);
        }
    }
    Ok(())
}

async fn serve(options: Dev) -> Result<()> {
    logs::start(&novacron::config::LogSection { level: "warn".to_owned(), ..Default::default() });
    let temporary = std::env::temp_dir().join(format!("novacron-dev-{}", uuid::Uuid::now_v7()));
    let is_persistent = options.directory.is_some();
    let directory = match options.directory {
        Some(directory) => directory,
        None => {
            // Fails if the directory exists, and keeps other users out.
            let created = std::fs::DirBuilder::new().mode(0o700).create(&temporary);
            created.with_context(|| format!("cannot create {}", temporary.display()))?;
            temporary.clone()
        }
    };
    let started = std::time::Instant::now();
    let cluster = DevCluster::start(DevOptions {
        nodes: usize::from(options.nodes),
        hosts: usize::from(options.hosts),
        directory: directory.clone(),
        failures_per_mille: options.failures_per_mille,
        has_networks: true,
        timing: Timing::relaxed(),
        host_hook: None,
        receivers: std::sync::Arc::default(),
        fencing_agents: std::sync::Arc::default(),
        power_programs: std::sync::Arc::default(),
        standby_program: None,
    })
    .await?;
    let (switches, hosts) = (PowerSwitches::of(&directory), cluster.hosts());
    switches.install(&hosts)?;
    let access = directory.join("access.json");
    if !access.exists() {
        write_secret(&access, &serde_json::to_string_pretty(&cluster.access)?)?;
    }
    print_first_steps(&cluster, &access, started.elapsed());
    if options.seed_vms > 0 {
        let started = std::time::Instant::now();
        novacron::dev::seed(&cluster.access, options.seed_vms).await?;
        println!();
        println!("{} VMs requested in {:.1} s.", options.seed_vms, started.elapsed().as_secs_f64());
    }
    println!();
    println!("Ctrl-C ends it.");
    let stopped = tokio::select! {
        signal = stop_signal() => signal.map(drop),
        () = switches.follow(&hosts) => Ok(()),
    };
    switches.remove();
    stopped?;
    cluster.stop().await;
    if !is_persistent {
        std::fs::remove_dir_all(&temporary)
            .with_context(|| format!("cannot remove {}", temporary.display()))?;
    }
    Ok(())
}

fn print_first_steps(cluster: &DevCluster, access: &Path, startup: Duration) {
    println!("The cluster is up after {:.1} s. Its nodes:", startup.as_secs_f64());
    for endpoint in &cluster.access.endpoints {
        println!("  https://{endpoint}");
    }
    println!();
    println!("In another terminal:");
    if let Some(directory) = directory_not_in_path() {
        println!("  export PATH={}:$PATH", directory.display());
    }
    println!("  export NOVACRON_ACCESS={}", access.display());
    println!("  novacron cluster status");
    println!("  novacron image create tiny");
    println!("  novacron vm create web --image tiny --pool shared --failover restart");
    println!("  novacron vm list");
    println!("  novacron dev kill host-0001");
}

/// Returns this program's directory if `novacron` is not in `PATH`.
fn directory_not_in_path() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_in_path = std::env::split_paths(&path).any(|it| it.join("novacron").is_file());
    let program = std::env::current_exe().ok()?;
    program.parent().filter(|_| !is_in_path).map(Path::to_owned)
}
