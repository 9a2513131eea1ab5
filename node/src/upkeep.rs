//! A node's own part in keeping the cluster for years: its certificates, its machine, and its audit trail.
//!
//! These tasks need the node's keys and configuration file, which the actors do not have. They run under the actors'
//! supervisor.

mod audit;
mod certificate;
mod export;
mod failure;
mod key_pair;
mod machine;
mod program;
mod root_access;
mod rotation;
mod shutdown;

pub(crate) use certificate::ApiCertificates;
pub(crate) use key_pair::{read_certificate, read_expiry_s, read_key_pair};

use std::{path::PathBuf, sync::Arc, time::Duration};

use actors::{AlertReceiver, LocalHost, NodeTask, Problems};
use domain::node::NodeProblemKind;
use raft_store::{Consistency, Store, View, until_next_interval};

use crate::{api::Recorder, clock::wall_ms, config::MaintenanceSection, files::IdentityFiles};
use failure::Source;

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
    pub(crate) problems: Arc<Problems>,
}

impl Upkeep {
    /// Lists the tasks for the supervisor.
    pub(crate) fn tasks(self) -> Vec<NodeTask> {
        let node = Arc::new(self);

        // With an expired certificate, the node could not reach the others to raise the protocol.
        let certificates =
            NodeTask { starts_early: true, ..node.task("certificates", rotation::run) };
        let mut tasks = vec![
            certificates,
            node.task("machine", machine::run),
            node.task("audit_trail", audit::run),
            node.task("audit_gaps", audit::fill_gaps),
        ];

        for receiver in node.options.audit_receivers.iter().cloned() {
            let name = format!("audit_export-{}", receiver.name);
            let source = node.source(NodeProblemKind::AuditReceiver, receiver.name.as_str());
            let store = node.store.clone();
            let run = move || source.watch(export::run(store.clone(), receiver.clone()));
            tasks.push(NodeTask {
                kind: "audit_export",
                name,
                starts_early: false,
                run: Arc::new(run),
            });
        }
        tasks
    }

    fn task<F>(self: &Arc<Self>, name: &'static str, run: fn(Arc<Upkeep>) -> F) -> NodeTask
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let source = self.source(NodeProblemKind::Task, name);
        let node = self.clone();
        let run = move || source.watch(run(node.clone()));
        NodeTask { kind: name, name: name.to_owned(), starts_early: false, run: Arc::new(run) }
    }

    fn source(&self, kind: NodeProblemKind, name: &str) -> Source {
        Source { problems: self.problems.clone(), kind, name: name.to_owned() }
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
