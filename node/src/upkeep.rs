//! A node's own part in keeping the cluster for years: its certificates, its machine, and its audit trail.
//!
//! These tasks need the node's keys and configuration file, which the actors do not have.

mod audit;
mod certificate;
mod export;
mod machine;
mod program;
mod rotation;

pub(crate) use certificate::{ApiCertificates, read_certificate};

use std::{path::PathBuf, sync::Arc, time::Duration};

use actors::{AlertReceiver, LocalHost};
use raft_store::{Consistency, Store, View, until_next_interval};
use tokio::task::JoinSet;

use crate::{api::Recorder, clock::wall_ms, config::MaintenanceSection, files::IdentityFiles};

/// The parts of a node's configuration that the tasks use.
#[derive(Clone, Default)]
pub struct UpkeepOptions {
    /// The machine's programs.
    pub programs: MaintenanceSection,
    /// The receivers of the audit trail.
    pub audit_receivers: Arc<[AlertReceiver]>,
    /// The configuration file. Without one, the machine is not checked, and has no access file.
    pub config_file: Option<PathBuf>,
}

/// What the tasks share.
pub(crate) struct Upkeep {
    pub(crate) store: Store,
    pub(crate) files: Arc<IdentityFiles>,
    pub(crate) options: UpkeepOptions,
    /// The data directory.
    pub(crate) directory: PathBuf,
    /// The addresses in the node's certificate.
    pub(crate) addresses: Vec<String>,
    pub(crate) hosts: Vec<Arc<LocalHost>>,
    pub(crate) certificates: Arc<ApiCertificates>,
    pub(crate) recorder: Arc<Recorder>,
}

impl Upkeep {
    /// Starts the tasks. They end when the set is dropped.
    pub(crate) fn start(self) -> JoinSet<()> {
        let (node, mut tasks) = (Arc::new(self), JoinSet::new());
        tasks.spawn(rotation::run(node.clone()));
        tasks.spawn(machine::run(node.clone()));
        tasks.spawn(audit::run(node.clone()));
        tasks.spawn(audit::fill_gaps(node.clone()));
        for receiver in node.options.audit_receivers.iter() {
            tasks.spawn(export::run(node.store.clone(), receiver.clone()));
        }
        tasks
    }

    /// Returns the cluster's present state. After a restart, the local one repeats the past.
    async fn present(&self) -> anyhow::Result<Arc<View>> {
        Ok(self.store.read(Consistency::Linearizable).await?)
    }
}

/// Waits for the next second, at which the node's other tasks wake too.
async fn next_second() {
    tokio::time::sleep(until_next_interval(Duration::from_secs(1), wall_ms())).await;
}

/// Logs a task's failure when it differs from the last one.
#[derive(Default)]
struct LastFailure(String);

impl LastFailure {
    fn report(&mut self, task: &str, result: anyhow::Result<()>) {
        let error = result.err().map(|error| format!("{error:#}")).unwrap_or_default();
        if !error.is_empty() && error != self.0 {
            tracing::warn!(%error, "cannot {task}; retrying");
        }
        self.0 = error;
    }
}
