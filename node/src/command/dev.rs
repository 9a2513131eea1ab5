//! `novacron dev`: a whole cluster in this process.

use std::{
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use novacron::{
    dev::{DevCluster, DevOptions},
    logs,
};
use raft_store::Timing;

use super::{membership::write_secret, run::stop_signal};

#[derive(clap::Args)]
pub(super) struct Dev {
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

pub(super) async fn run(options: Dev) -> Result<()> {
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
        timing: Timing::relaxed(),
        host_hook: None,
        receivers: std::sync::Arc::default(),
        fencing_agents: std::sync::Arc::default(),
    })
    .await?;
    let access = directory.join("access.json");
    if !access.exists() {
        write_secret(&access, &serde_json::to_string_pretty(&cluster.access)?)?;
    }
    println!("The cluster is up after {:.1} s. Its nodes:", started.elapsed().as_secs_f64());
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
    println!("  novacron vm create web --image tiny");
    println!("  novacron vm list");
    if options.seed_vms > 0 {
        let started = std::time::Instant::now();
        novacron::dev::seed(&cluster.access, options.seed_vms).await?;
        println!();
        println!("{} VMs requested in {:.1} s.", options.seed_vms, started.elapsed().as_secs_f64());
    }
    println!();
    println!("Ctrl-C ends it.");
    stop_signal().await?;
    cluster.stop().await;
    if !is_persistent {
        std::fs::remove_dir_all(&temporary)
            .with_context(|| format!("cannot remove {}", temporary.display()))?;
    }
    Ok(())
}

/// Returns this program's directory if `novacron` is not in `PATH`.
fn directory_not_in_path() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_in_path = std::env::split_paths(&path).any(|it| it.join("novacron").is_file());
    let program = std::env::current_exe().ok()?;
    program.parent().filter(|_| !is_in_path).map(Path::to_owned)
}
