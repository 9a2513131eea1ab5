//! The kinds of operation. Each has a file with its steps and its [`KindDefinition`], which the shared code reads.

mod backups;
mod batch;
mod cluster_wide;
mod create;
mod delete;
mod disks;
mod drain;
mod failover;
mod kill;
mod migrate;
mod notify;
mod pause;
mod probe;
mod reboot;
mod relocate;
mod remote_migrate;
mod restore;
mod resume;
mod start;
mod stop;

use serde::{Deserialize, Serialize};

use super::{Class, Operation, StepName};
use crate::{
    instance::{Instance, Phase},
    setting::Key,
    variants::variants,
    vm::{Desired, Vm},
};

pub use probe::RETRIES as PROBE_RETRIES;

/// The action that an operation performs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::VariantArray)]
pub enum Kind {
    /// Create a VM, and start it if requested.
    Create,
    /// Run the guest.
    Start,
    /// Shut the guest down, by force after a grace period.
    Stop,
    /// Cut the guest's power.
    Kill,
    /// Restart the guest.
    Reboot,
    /// Pause the guest in memory.
    Pause,
    /// Resume a paused guest.
    Resume,
    /// Remove the VM.
    Delete,
    /// Move the VM to another host.
    Migrate,
    /// Recreate the VM on another host, because its own was lost.
    Failover,
    /// Migrate all guests off a host.
    Drain,
    /// Check whether hosts' drivers respond.
    Probe,
    /// Migrate guests back to a host that was drained.
    Restore,
    /// Send notifications about alerts.
    Notify,
    /// Take a snapshot of the VM's disks.
    Snapshot,
    /// Roll the VM's disks back to a snapshot.
    Rollback,
    /// Attach a volume to the VM.
    Attach,
    /// Detach a volume from the VM.
    Detach,
    /// Apply one action to many VMs.
    Batch,
    /// Move a volume to another pool.
    Move,
    /// Upload a backup.
    Backup,
    /// Restore a backup to a VM.
    RestoreBackup,
    /// Scan, check or prune a backup store, or back up the cluster to it.
    StoreJob,
    /// Replace the content of the VM's root disk with an image.
    Rebuild,
    /// Migrate the VM to another cluster.
    RemoteMigrate,
    /// Patch and reboot the cluster's machines, one after the other.
    Maintain,
    /// Replace the cluster's CA.
    RotateCa,
    /// Shut the whole cluster down, and start it again.
    ShutDown,
}

variants!(Kind: ALL);

/// The properties of a kind of operation.
pub struct KindDefinition {
    /// The name in the API and the CLI.
    pub name: &'static str,
    /// The class whose workers it uses.
    pub class: Class,
    /// Its default priority within the class.
    pub priority: u8,
    /// Whether restoring the previous desired state undoes it.
    pub is_undoable: bool,
    /// Whether it runs without waiting for a worker, such as to free resources in an emergency.
    pub is_urgent: bool,
    /// Whether it only waits for its children.
    pub is_parent: bool,
    /// The setting that limits its time in the queue, and then its running time.
    pub deadline_key: Key,
    /// Its steps, in order.
    pub steps: &'static [StepName],
    /// Whether the VM's instance has reached the operation's goal.
    pub(super) is_goal_reached: fn(&Operation, &Vm, &Instance) -> bool,
}

/// Defaults for the definitions.
const DEFAULTS: KindDefinition = KindDefinition {
    name: "",
    class: Class::VmOperations,
    priority: 50,
    is_undoable: false,
    is_urgent: false,
    is_parent: false,
    deadline_key: Key::OperationDeadlineMs,
    steps: &[],
    is_goal_reached: |_, _, _| false,
};

impl Kind {
    /// The properties of this kind.
    #[must_use]
    pub const fn definition(self) -> &'static KindDefinition {
        match self {
            Kind::Create => &create::DEFINITION,
            Kind::Start => &start::DEFINITION,
            Kind::Stop => &stop::DEFINITION,
            Kind::Kill => &kill::DEFINITION,
            Kind::Reboot => &reboot::DEFINITION,
            Kind::Pause => &pause::DEFINITION,
            Kind::Resume => &resume::DEFINITION,
            Kind::Delete => &delete::DEFINITION,
            Kind::Migrate => &migrate::DEFINITION,
            Kind::Failover => &failover::DEFINITION,
            Kind::Drain => &drain::DEFINITION,
            Kind::Probe => &probe::DEFINITION,
            Kind::Restore => &restore::DEFINITION,
            Kind::Notify => &notify::DEFINITION,
            Kind::Snapshot => &disks::SNAPSHOT,
            Kind::Rollback => &disks::ROLLBACK,
            Kind::Rebuild => &disks::REBUILD,
            Kind::Attach => &disks::ATTACH,
            Kind::Detach => &disks::DETACH,
            Kind::Batch => &batch::DEFINITION,
            Kind::Move => &relocate::DEFINITION,
            Kind::Backup => &backups::BACKUP,
            Kind::RestoreBackup => &backups::RESTORE,
            Kind::StoreJob => &backups::STORE_JOB,
            Kind::RemoteMigrate => &remote_migrate::DEFINITION,
            Kind::Maintain => &cluster_wide::MAINTAIN,
            Kind::RotateCa => &cluster_wide::ROTATE_CA,
            Kind::ShutDown => &cluster_wide::SHUT_DOWN,
        }
    }

    /// Whether it acts on the whole cluster, and has its progress in a row of its own.
    #[must_use]
    pub const fn is_cluster_wide(self) -> bool {
        matches!(self, Kind::Maintain | Kind::RotateCa | Kind::ShutDown)
    }

    /// The name in the API and the CLI.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        self.definition().name
    }
}

/// Whether an instance in `phase` matches the desired state.
pub(super) const fn matches_desired(desired: Desired, phase: Phase) -> bool {
    match desired {
        Desired::Running => matches!(phase, Phase::Running),
        Desired::Paused => matches!(phase, Phase::Paused),
        Desired::Stopped | Desired::Killed => is_powered_off(phase),
    }
}

const fn is_powered_off(phase: Phase) -> bool {
    matches!(phase, Phase::Ready | Phase::Stopped)
}
