//! Signals: the values that alert rules evaluate. All are computed from the state, which has the usage
//! that nodes measure as readings.

use serde::{Deserialize, Serialize};

use crate::variants::variants;

/// A value that rules can evaluate: one integer for each subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::VariantArray)]
pub enum Signal {
    /// Whether a VM should be running but is not.
    VmDown,
    /// Whether a VM's guest runs.
    VmRunning,
    /// Whether a host is reachable.
    HostUp,
    /// The number of unreachable voters.
    SilentVoters,
    /// How many more voters can fail before the quorum is lost.
    LosableVoters,
    /// The number of stuck operations.
    StuckOperations,
    /// How long the next operation of a queue has waited, seconds.
    QueueAgeS,
    /// Use of a node's disk, percent.
    DiskUsedPercent,
    /// The slowest sync of a node's log within the last half minute, milliseconds.
    SyncMs,
    /// Days until a node's certificate expires.
    CertificateDays,
    /// The difference between a node's clock and the leader's, milliseconds.
    ClockSkewMs,
    /// The number of consecutive failed canaries on a host.
    CanaryFailures,
    /// Whether a provider refuses its credentials.
    ProviderRefused,
    /// Whether a provider is on hold since the cluster was recovered or restored.
    ProviderOnHold,
    /// Whether a provider's zone is unmanaged: no node holds its lease.
    ZoneUnattended,
    /// Use of a storage pool, percent.
    PoolUsedPercent,
    /// Use of the disk on which a host keeps its VMs, percent.
    HostDiskUsedPercent,
    /// The number of valid emergency credentials.
    EmergencyAccess,
    /// The taken share of a project's or a provider's monthly budget, percent.
    BudgetUsedPercent,
    /// Whether a reading of a provider's prices is held back until an admin confirms it.
    PricesDoubted,
    /// Whether a VM's host breaks its rules for countries, agreements or latency.
    VmMisplaced,
    /// Whether a VM's newest backup is older than its policy allows.
    VmBackupOverdue,
    /// Whether the last conclusive boot test of a VM's backups failed.
    VmBootTestFailed,
    /// Whether a backup store has a problem.
    StoreProblem,
    /// Use of a backup store, percent.
    StoreUsedPercent,
    /// Days until a credential expires.
    CredentialDays,
    /// Whether a host cannot apply its network plan.
    HostNetworkProblem,
    /// The number of peers whose heartbeats a host does not receive.
    UnreachablePeers,
    /// The number of VMs that a group lacks.
    VmGroupShort,
    /// Whether a group's newest template was rolled back.
    VmGroupRolledBack,
    /// Whether a host could not be powered off or on.
    HostPowerFailed,
    /// Whether a VM's replica is missing, or older than its policy allows.
    VmReplicaOverdue,
    /// The number of changes that were undone since a project's policy for advice was set.
    AdviceUndone,
    /// The number of a project's VMs whose standby copy is missing or too old.
    StandbyOverdue,
    /// The number of findings in the last rehearsal of a project's standby.
    RehearsalFindings,
    /// The number of hosts to which a storage pool does not respond.
    PoolSilentHosts,
    /// The number of receivers to which a node cannot send the audit trail.
    FailingAuditReceivers,
    /// The number of a node's tasks that keep failing or crashing.
    FailingTasks,
    /// The number of configured hosts that a node does not drive.
    UndrivenHosts,
    /// Whether a rotation of the CA is in a step that should be short.
    RotationPending,
    /// Whether a shutdown of the cluster has begun, and its VMs have not all been started again.
    ClusterShutDown,
    /// Whether the tunnel of a running rented VM carries no packets.
    VmTunnelDown,
    /// Whether a rented host is still billed after its return has begun, and none of its VMs is migrating.
    HostReturnHeldUp,
    /// Use of a host's physical CPUs, percent.
    HostCpuPercent,
    /// Use of a host's physical memory, percent.
    HostMemoryPercent,
    /// Use of a VM's vCPUs, percent.
    VmCpuPercent,
    /// The share of a VM's memory that its guest cannot spare, percent.
    VmMemoryPercent,
    /// Use of a guest's fullest file system, percent.
    VmFileSystemPercent,
    /// The demand for a host's physical CPUs, percent. It can exceed 100.
    HostCpuDemandPercent,
    /// The share of time in which some of a host's tasks wait for a CPU, percent.
    HostCpuPressurePercent,
    /// The share of time in which some of a host's tasks wait for memory, percent.
    HostMemoryPressurePercent,
    /// The share of time in which some of a host's tasks wait for a disk, percent.
    HostIoPressurePercent,
    /// The share of time in which a VM's vCPUs wait for a CPU, percent.
    VmCpuWaitingPercent,
    /// The number of a host's background steps that keep failing.
    HostProblems,
    /// Whether a background step for a VM keeps failing.
    VmProblem,
}

variants!(Signal: ALL);

/// The name, description and properties of a signal.
pub struct SignalDefinition {
    /// The name in the API and the CLI; its last word is the unit, where there is one.
    pub name: &'static str,
    /// The kind of subject, such as `host`.
    pub subject_kind: &'static str,
    /// The description for users.
    pub description: &'static str,
    /// Whether rules may name a project.
    pub applies_to_vms: bool,
    /// Whether rules may name labels.
    pub has_labels: bool,
    /// Whether rules may use the condition `Rises`. False for a signal that is only 0 or 1.
    pub can_rise: bool,
}

const fn vm_signal(name: &'static str, description: &'static str) -> SignalDefinition {
    SignalDefinition {
        name,
        subject_kind: "VM",
        description,
        applies_to_vms: true,
        has_labels: true,
        can_rise: false,
    }
}

/// Defines a signal about the usage of a VM.
const fn vm_gauge(name: &'static str, description: &'static str) -> SignalDefinition {
    SignalDefinition { can_rise: true, ..vm_signal(name, description) }
}

/// Defines a signal about the usage of a host.
const fn host_gauge(name: &'static str, description: &'static str) -> SignalDefinition {
    SignalDefinition { has_labels: true, ..gauge_signal(name, "host", description) }
}

/// Defines a signal whose value is 0 or 1.
const fn boolean_signal(
    name: &'static str,
    subject_kind: &'static str,
    description: &'static str,
) -> SignalDefinition {
    SignalDefinition { can_rise: false, ..gauge_signal(name, subject_kind, description) }
}

const fn gauge_signal(
    name: &'static str,
    subject_kind: &'static str,
    description: &'static str,
) -> SignalDefinition {
    SignalDefinition {
        name,
        subject_kind,
        description,
        applies_to_vms: false,
        has_labels: false,
        can_rise: true,
    }
}

impl Signal {
    /// Returns the signal's name, description and properties.
    #[must_use]
    pub const fn definition(self) -> SignalDefinition {
        match self {
            Signal::VmDown => vm_signal(
                "vm-down",
                "1 for a VM that should be running but is not, 0 for one that is",
            ),
            Signal::VmRunning => {
                vm_signal("vm-running", "1 for a VM whose guest is running, 0 for any other")
            }
            Signal::VmTunnelDown => vm_signal(
                "vm-tunnel-down",
                "1 for a running rented VM that is cut off from its network, 0 for one that is on it",
            ),
            Signal::HostReturnHeldUp => boolean_signal(
                "host-return-held-up",
                "VM",
                "1 for the machine of a rented host that is being returned while none of its VMs migrates, else 0",
            ),
            Signal::HostCpuPercent => host_gauge(
                "host-cpu-percent",
                "usage of the host's physical CPUs within the last minute, in percent",
            ),
            Signal::HostMemoryPercent => host_gauge(
                "host-memory-percent",
                "usage of the host's physical memory without caches, in percent",
            ),
            Signal::VmCpuPercent => vm_gauge(
                "vm-cpu-percent",
                "usage of the VM's vCPUs within the last minute, in percent",
            ),
            Signal::VmMemoryPercent => vm_gauge(
                "vm-memory-percent",
                "usage of the guest's memory without caches, in percent; only for guests with a balloon driver",
            ),
            Signal::VmFileSystemPercent => vm_gauge(
                "vm-file-system-percent",
                "usage of the guest's fullest file system, in percent; only for guests with an agent",
            ),
            Signal::HostCpuDemandPercent => host_gauge(
                "host-cpu-demand-percent",
                "demand for the host's physical CPUs within the last minute, in percent; above 100 if guests wait for them",
            ),
            Signal::HostCpuPressurePercent => host_gauge(
                "host-cpu-pressure-percent",
                "how much of the last minute some task on the host waited for a CPU, in percent",
            ),
            Signal::HostMemoryPressurePercent => host_gauge(
                "host-memory-pressure-percent",
                "how much of the last minute some task on the host waited for memory, in percent",
            ),
            Signal::HostIoPressurePercent => host_gauge(
                "host-io-pressure-percent",
                "how much of the last minute some task on the host waited for a disk, in percent",
            ),
            Signal::VmCpuWaitingPercent => vm_gauge(
                "vm-cpu-waiting-percent",
                "how much of the last minute the VM's vCPUs waited for a CPU of the host, in percent",
            ),
            Signal::HostUp => SignalDefinition {
                name: "host-up",
                subject_kind: "host",
                description: "1 for a host of your own that holds its lease, 0 for one that is lost",
                applies_to_vms: false,
                has_labels: true,
                can_rise: false,
            },
            Signal::SilentVoters => gauge_signal(
                "silent-voters",
                "cluster",
                "number of voters that the leader cannot reach",
            ),
            Signal::LosableVoters => gauge_signal(
                "losable-voters",
                "cluster",
                "how many more voters can fail before the quorum is lost; only in clusters of three nodes or more",
            ),
            Signal::StuckOperations => {
                gauge_signal("stuck-operations", "cluster", "number of operations that are stuck")
            }
            Signal::QueueAgeS => gauge_signal(
                "queue-age-s",
                "queue",
                "how long the next operation of the queue has been waiting for a worker, in seconds",
            ),
            Signal::DiskUsedPercent => gauge_signal(
                "disk-used-percent",
                "node",
                "usage of the node's data disk, in percent",
            ),
            Signal::SyncMs => gauge_signal(
                "sync-ms",
                "node",
                "the slowest sync of the node's log in the last 30 s, in milliseconds",
            ),
            Signal::CertificateDays => gauge_signal(
                "certificate-days",
                "node",
                "days until the node's certificate, one in its cluster.toml or the CA expires, whichever is first",
            ),
            Signal::ClockSkewMs => gauge_signal(
                "clock-skew-ms",
                "node",
                "how far the node's clock differs from the leader's, in milliseconds",
            ),
            Signal::CanaryFailures => gauge_signal(
                "canary-failures",
                "host",
                "number of consecutive canaries that have failed on the host",
            ),
            Signal::ProviderRefused => boolean_signal(
                "provider-refused",
                "provider",
                "1 for a provider that refuses its credentials, else 0",
            ),
            Signal::ProviderOnHold => boolean_signal(
                "provider-on-hold",
                "provider",
                "1 for a provider that is on hold since the cluster was restored or recovered, else 0",
            ),
            Signal::ZoneUnattended => boolean_signal(
                "zone-unattended",
                "zone",
                "1 for a zone that no node drives, else 0; only while its provider is neither refused nor on hold",
            ),
            Signal::PoolUsedPercent => {
                gauge_signal("pool-used-percent", "pool", "usage of the storage pool, in percent")
            }
            Signal::PoolSilentHosts => gauge_signal(
                "pool-silent-hosts",
                "pool",
                "number of reachable hosts to which the storage pool does not respond",
            ),
            Signal::FailingAuditReceivers => gauge_signal(
                "failing-audit-receivers",
                "node",
                "number of receivers to which the node cannot send the audit trail",
            ),
            Signal::FailingTasks => gauge_signal(
                "failing-tasks",
                "node",
                "number of the node's background tasks that keep failing or crashing",
            ),
            Signal::HostProblems => host_gauge(
                "host-problems",
                "number of the host's background steps that keep failing",
            ),
            Signal::VmProblem => vm_signal(
                "vm-problem",
                "1 for a VM for which a background step keeps failing, such as the merge of its disk layers",
            ),
            Signal::UndrivenHosts => gauge_signal(
                "undriven-hosts",
                "node",
                "number of hosts in the node's configuration that it does not drive",
            ),
            Signal::RotationPending => boolean_signal(
                "rotation-pending",
                "cluster",
                "1 while a rotation of the CA waits for anything but clients, or follows a theft, else 0",
            ),
            Signal::ClusterShutDown => boolean_signal(
                "cluster-shut-down",
                "cluster",
                "1 from `novacron cluster shutdown` until the VMs have been started again, else 0",
            ),
            Signal::HostDiskUsedPercent => gauge_signal(
                "host-disk-used-percent",
                "host",
                "usage of the disk that the host keeps VMs on, in percent",
            ),
            Signal::EmergencyAccess => gauge_signal(
                "emergency-access",
                "cluster",
                "number of credentials that are valid for an emergency",
            ),
            Signal::BudgetUsedPercent => gauge_signal(
                "budget-used-percent",
                "project or provider",
                "how much of the monthly budget is committed, in percent, in this month or the next, whichever is higher; only with a budget",
            ),
            Signal::PricesDoubted => boolean_signal(
                "prices-doubted",
                "provider",
                "1 for a provider with new prices that wait for an admin's confirmation, else 0",
            ),
            Signal::VmMisplaced => vm_signal(
                "vm-misplaced",
                "1 for a VM whose host, or a place with a copy of its disks, breaks its `--where`, `--attested` or `--latency`, else 0; only for VMs with such rules",
            ),
            Signal::VmBackupOverdue => vm_signal(
                "vm-backup-overdue",
                "1 for a VM whose newest backup is older than its policy allows, else 0; only for VMs with a backup policy",
            ),
            Signal::VmReplicaOverdue => vm_signal(
                "vm-replica-overdue",
                "1 for a VM whose replica is missing, unreachable or older than its policy allows, else 0; only for VMs that need one",
            ),
            Signal::VmBootTestFailed => vm_signal(
                "vm-boot-test-failed",
                "1 for a VM whose backup failed its last conclusive boot test, else 0; only for VMs with a backup policy",
            ),
            Signal::StoreProblem => boolean_signal(
                "store-problem",
                "store",
                "1 for a backup store that has damaged backups, whose jobs fail, or that waits for `novacron store confirm`, else 0",
            ),
            Signal::StoreUsedPercent => gauge_signal(
                "store-used-percent",
                "store",
                "the backup store's share of its own and the free space, in percent; only if its free space is known",
            ),
            Signal::CredentialDays => gauge_signal(
                "credential-days",
                "credential",
                "days until the credential expires; only for valid ones that expire, without sign-ins and emergency access",
            ),
            Signal::HostNetworkProblem => boolean_signal(
                "host-network-problem",
                "host",
                "1 for a host whose novacron-net is down or cannot apply its plan, else 0; only for reachable hosts with networks",
            ),
            Signal::HostPowerFailed => boolean_signal(
                "host-power-failed",
                "host",
                "1 for a host that did not power off or wake, or whose wake program failed its test, else 0; only for hosts with a power program",
            ),
            Signal::UnreachablePeers => gauge_signal(
                "unreachable-peers",
                "host",
                "number of working hosts whose heartbeats have not arrived through the tunnel for 30 s; only for reachable hosts with networks",
            ),
            Signal::AdviceUndone => gauge_signal(
                "advice-undone",
                "project",
                "number of changes that were undone since the project's policy was set; only for projects that apply advice",
            ),
            Signal::StandbyOverdue => gauge_signal(
                "standby-overdue",
                "project",
                "number of VMs whose copy at the standby site is missing or older than the RPO; at both sites",
            ),
            Signal::RehearsalFindings => gauge_signal(
                "rehearsal-findings",
                "project",
                "number of VMs and objectives that failed in the last rehearsal, plus 1 if it is 90 days old; only at the standby site",
            ),
            Signal::VmGroupShort => gauge_signal(
                "vm-group-short",
                "VM group",
                "the group's desired count minus its healthy VMs; those on unreachable hosts count as healthy",
            ),
            Signal::VmGroupRolledBack => boolean_signal(
                "vm-group-rolled-back",
                "VM group",
                "1 for a group whose template was rolled back, until a template is set, else 0",
            ),
        }
    }

    /// The name in the API and the CLI.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        self.definition().name
    }
}
