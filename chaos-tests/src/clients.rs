//! Starts and stops all workloads of a run.

use std::{path::Path, sync::Arc, time::Duration};

use anyhow::{Context, Result};
use lab::Cluster;
use tokio::task::JoinSet;

use crate::{
    history::History,
    workload::{
        HostKind, Load, backups::Backups, lifecycles::Lifecycles, lists::Lists, locks,
        queue::Queue, registers::Registers, watches::Watchers,
    },
};

/// The numbers of clients for registers, locks and the lifecycles of simulated VMs.
const REGISTER_CLIENTS: u64 = 24;
const LOCK_CLIENTS: u64 = 10;
const LIFECYCLE_CLIENTS: u64 = 10;
/// Clients for the lifecycles of real VMs.
const REAL_LIFECYCLE_CLIENTS: u64 = 5;
/// Clients that read lists and append to them.
const LIST_CLIENTS: u64 = 4;
/// Clients that probe hosts.
const PROBE_CLIENTS: u64 = 2;
/// How long clients may wait for their last responses.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(20);

/// The running workloads.
pub(crate) struct Clients {
    pub load: Load,
    pub registers: Arc<Registers>,
    pub lifecycles: Arc<Lifecycles>,
    pub backups: Arc<Backups>,
    /// `None` after the final checks have stopped them.
    pub watchers: Option<Watchers>,
    running: Vec<JoinSet<()>>,
}

impl Clients {
    /// Starts all workloads with this seed. Backups are written to `directory`.
    ///
    /// # Errors
    /// If the registers or the first list cannot be set up.
    pub(crate) async fn start(
        cluster: &Cluster,
        history: Arc<History>,
        directory: &Path,
        seed: u64,
    ) -> Result<Clients> {
        let load = Load::new(cluster, history)?;
        let registers = Registers::set_up(&load).await.context("cannot create registers")?;
        let lists = Lists::create(&load).await.context("cannot create a list")?;
        let since = registers.write_one(&load).await.context("cannot write to a register")?;
        let watchers = Some(Watchers::start(&load, since));
        let lifecycles = Arc::new(Lifecycles::default());
        let backups = Backups::in_directory(directory);
        let running = vec![
            registers.spawn_clients(&load, REGISTER_CLIENTS, seed),
            lists.spawn_clients(&load, LIST_CLIENTS, seed),
            locks::spawn_clients(&load, LOCK_CLIENTS, seed),
            lifecycles.spawn_clients(&load, HostKind::Simulated, LIFECYCLE_CLIENTS, seed),
            lifecycles.spawn_clients(&load, HostKind::Real, REAL_LIFECYCLE_CLIENTS, seed),
            Arc::<Queue>::default().spawn_clients(&load, PROBE_CLIENTS, seed),
            backups.spawn_client(&load, seed),
        ];
        Ok(Clients { load, registers, lifecycles, backups, watchers, running })
    }

    /// Stops all clients except the watchers.
    pub(crate) async fn stop(&mut self) {
        self.load.stop();
        for mut tasks in self.running.drain(..) {
            // Operations that are still pending after the timeout become indeterminate.
            let all = async { while tasks.join_next().await.is_some() {} };
            let _ = tokio::time::timeout(DRAIN_TIMEOUT, all).await;
            tasks.shutdown().await;
        }
    }
}
