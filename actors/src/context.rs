//! The context that a node's actors and tasks share. It imports none of them.

mod disk_agents;
mod local_host;
mod local_network;
mod zones;

use std::{path::PathBuf, sync::Arc, time::Duration};

use domain::{advice::AdviceCommand, envelope::Command, id::OperationId, name::Name};
use newtype_uuid::GenericUuid;
use raft_store::Store;
pub(crate) use raft_store::wall_clock::wall_ms;

use crate::{
    backup_program::{BackupProgram, Secrets},
    files::ImageFiles,
    group_loads::GroupLoads,
    monitor::Monitor,
    problems::Problems,
    receivers::Receivers,
};
pub(crate) use disk_agents::{AgentError, DiskAgent};
pub use disk_agents::{Connection, DiskAgents};
pub use local_host::{FormerGuard, LocalHost, PoolAccess};
pub(crate) use local_network::PlanWait;
pub use local_network::{LocalNetwork, NetworkHandle, NetworkProcess};
pub(crate) use zones::AuthFailures;
pub use zones::{Clouds, LeaseRemaining, Zones};

/// The store, hosts and configuration of one node.
pub struct NodeContext {
    /// The cluster's state.
    pub store: Store,
    /// The hypervisors that this node drives. Provider zones, which are hosts too, are in `zones`.
    pub hosts: Vec<Arc<LocalHost>>,
    /// Creates the drivers of zones. Without it this node drives no zone.
    pub clouds: Option<Arc<dyn Clouds>>,
    /// The zones that this node drives.
    pub zones: Zones,
    /// Fencing agents for the hosts of any node.
    pub fencing_agents: Arc<[FencingAgent]>,
    /// The programs that let the hosts of any node sleep and wake them.
    pub power_programs: Arc<[PowerPrograms]>,
    /// The program that follows a failover to this cluster, and its timeout.
    pub standby_program: Option<(ProgramCall, Duration)>,
    /// The receivers that this node notifies while it leads.
    pub receivers: Arc<Receivers>,
    /// Returns the expiry of this node's certificate, Unix milliseconds. 0: unreadable.
    pub certificate_until_wall_ms: Arc<dyn Fn() -> u64 + Send + Sync>,
    /// The recent failures of this node's actors and tasks.
    pub problems: Arc<Problems>,
    /// The usage history of this node's hosts and their VMs.
    pub monitor: Arc<Monitor>,
    /// The loads of VM groups.
    pub group_loads: Arc<GroupLoads>,
    /// This node's copies of images.
    pub images: Arc<ImageFiles>,
    /// The program that reads and writes backup stores.
    pub backup_program: Arc<BackupProgram>,
    /// Decrypts the passwords of backup stores.
    pub secrets: Arc<dyn Secrets>,
    /// The connections of rented machines whose disks are migrating.
    pub disk_agents: Arc<DiskAgents>,
    /// The data directory. The node reports how full its disk is.
    pub directory: PathBuf,
    /// The address that this node advertises to peers.
    pub peer_address: String,
    /// The address that this node advertises to clients.
    pub api_address: String,
    /// The limit of concurrent actions on the instances of one host.
    pub max_parallel_actions: usize,
}

impl NodeContext {
    /// Proposes a command about advice, and logs a failure. Returns whether it was accepted.
    pub(crate) async fn propose_advice(&self, command: AdviceCommand) -> bool {
        let result = self.store.propose_as_node(Command::Advice(command)).await;
        self.problems.task("advice", "update the advice").report_proposal(result).is_some()
    }

    /// Returns the machines and zones that this node drives.
    pub(crate) fn driven_hosts(&self) -> Vec<Arc<LocalHost>> {
        self.hosts.iter().cloned().chain(self.zones.all()).collect()
    }

    pub(crate) fn power_programs_of(&self, host: &Name) -> Option<&PowerPrograms> {
        self.power_programs.iter().find(|programs| programs.host == *host)
    }
}

/// A program that cuts the power of a host. It exits with 0 only after it has verified that the power is off.
#[derive(Clone, Debug)]
pub struct FencingAgent {
    /// The host.
    pub host: Name,
    /// The program.
    pub program: PathBuf,
    /// The program's arguments.
    pub arguments: Vec<String>,
    /// The program is killed after this time.
    pub timeout: Duration,
}

/// The programs that let a host sleep and wake it.
#[derive(Clone, Debug)]
pub struct PowerPrograms {
    /// The host.
    pub host: Name,
    /// Powers off the machine on which it runs. Only the host's own node runs it.
    pub off: ProgramCall,
    /// Powers the host on, and does nothing if it is on. The leader runs it.
    pub wake: ProgramCall,
    /// Each program is killed after this time.
    pub timeout: Duration,
}

/// A program with its arguments.
#[derive(Clone, Debug)]
pub struct ProgramCall {
    /// An absolute path.
    pub program: PathBuf,
    /// They may contain secrets.
    pub arguments: Vec<String>,
}

/// Returns a new id, from which the state machine derives those of a change's operations.
pub(crate) fn new_seed() -> OperationId {
    OperationId::from_untyped_uuid(uuid::Uuid::now_v7())
}
