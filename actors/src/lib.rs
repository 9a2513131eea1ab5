//! The actors of a node. They read the desired state, do their part, and report by proposing a command. All
//! authoritative state is in the cluster's state, so any actor can be restarted.
//!
//! ```text
//!  root ─┬─ leader            on the leading node only: time, placement, failover, fencing, membership
//!        ├─ periodic …        one per task in task.rs
//!        ├─ node's tasks …    certificates, machine and audit trail; the node passes them in
//!        ├─ operation_log     logs the progress of operations
//!        ├─ zones             drives zones of providers
//!        │    └─ host …       one per zone
//!        ├─ backups           runs the uploads, restores and boot tests of this node's hosts
//!        ├─ reporter          gathers reports of instances into few entries
//!        ├─ link …            one per machine with networks: reports its key and endpoint
//!        ├─ network …         one per machine with `novacron-net`: sends its plans
//!        └─ host …            one per machine this node drives
//!             └─ instance …   one per running action on an instance
//! ```

mod absence;
mod background;
mod backup;
pub mod backup_program;
mod capture;
mod child;
mod cluster_loads;
mod context;
mod disk;
mod files;
pub mod gate;
mod group_loads;
mod guest_checks;
mod host;
pub mod injected_panic;
mod jitter;
mod leader;
pub mod metrics;
mod monitor;
mod network;
mod node_task;
mod operation_log;
mod periodic;
mod power_program;
mod problems;
mod program;
mod receivers;
mod remote;
pub mod rented_host;
mod reporter;
mod root;
mod series;
mod stepper;
mod supervision;
mod task;
mod task_set;
mod transfer;
mod zones;

pub use absence::{StopReason, announce_absence};
pub use background::compute_urgently;
pub use backup::{FileReplies, FileSessions, backup_revision};
pub use capture::Capture;
pub use child::spawn_unprotected;
pub use cluster_loads::cluster_loads;
pub use context::{
    Clouds, Connection, DiskAgents, FencingAgent, FormerGuard, LeaseRemaining, LocalHost,
    LocalNetwork, NetworkHandle, NetworkProcess, NodeContext, PoolAccess, PowerPrograms,
    ProgramCall, Zones,
};
pub use disk::{FsUsage, used_percent};
pub use files::{ImageFiles, IncomingFile};
pub use group_loads::{GroupForecast, GroupLoads};
pub use host::local_launch_spec;
pub use leader::membership;
pub use monitor::{Allocated, GroupSample, Monitor, SeriesSubject, allocations};
pub use node_task::NodeTask;
pub use periodic::{PeriodicTask, RunsOn, TaskEntry};
pub use problems::Problems;
pub use receivers::{AlertReceiver, MailServer, ReceiverKind, ReceiverSecret, Receivers};
pub use root::ActorSystem;
pub use series::{Sample, Statistic, Step};
pub use task::{TASKS, missing_watchdog};
