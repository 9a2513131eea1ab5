//! Starts and stops all workloads of a run.

use std::{path::Path, sync::Arc, time::Duration};

use anyhow::{Context, Result};
use lab::Cluster;
use tokio::task::JoinSet;

use crate::{
    history::History,
    workload::{
        HostKind, Load, backups::Backups, lists::Lists, lives::Lives, locks, queue::Queue,
        registers::Registers, watches::Watchers,
    },
};

/// The numbers of clients for registers, locks and the lifecycles of simulated VMs.
const CLIENTS: u64 = 24;
const HOLDERS: u64 = 10;
const LEADERS: u64 = 10;
/// Clients for the lifecycles of real VMs.
const REAL_LEADERS: u64 = 5;
/// Clients that read lists and append to them.
const APPENDERS: u64 = 4;
/// Clients that probe hosts.
const ASKERS: u64 = 2;
/// How long clients may wait for their last responses.
const LAST_ANSWERS: Duration = Duration::from_secs(20);

/// The running workloads.
pub(crate) struct Users {
    pub load: Load,
    pub registers: Arc<Registers>,
    pub lives: Arc<Lives>,
    pub backups: Arc<Backups>,
    /// `None` after the final checks have stopped them.
    pub watchers: Option<Watchers>,
    busy: Vec<JoinSet<()>>,
}

impl Users {
    /// Starts all workloads with this seed. Backups are written to `directory`.
    ///
    /// # Errors
    /// If the registers or the first list cannot be set up.
    pub(crate) async fn begin(
        cluster: &Cluster,
        history: Arc<History>,
        directory: &Path,
        seed: u64,
    ) -> Result<Users> {
        let load = Load::new(cluster, history)?;
        let registers = Registers::make(&load).await.context("cannot create registers")?;
        let lists = Lists::make(&load).await.context("cannot create a list")?;
        let since = registers.write_one(&load).await.context("cannot write to a register")?;
        let watchers = Some(Watchers::begin(&load, since));
        let lives = Arc::new(Lives::default());
        let backups = Backups::in_directory(directory);
        let busy = vec![
            registers.use_them(&load, CLIENTS, seed),
            lists.use_them(&load, APPENDERS, seed),
            locks::take(&load, HOLDERS, seed),
            lives.lead(&load, HostKind::Simulated, LEADERS, seed),
            lives.lead(&load, HostKind::Real, REAL_LEADERS, seed),
            Arc::<Queue>::default().fill(&load, ASKERS, seed),
            backups.make_them(&load, seed),
        ];
        Ok(Users { load, registers, lives, backups, watchers, busy })
    }

    /// Stops all clients except the watchers.
    pub(crate) async fn rest(&mut self) {
        self.load.stop();
        for mut users in self.busy.drain(..) {
            // Operations that are still pending after the timeout become indeterminate.
            let all = async { while users.join_next().await.is_some() {} };
            let _ = tokio::time::timeout(LAST_ANSWERS, all).await;
            users.shutdown().await;
        }
    }
}
