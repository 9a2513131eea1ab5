//! The alert rules that a cluster gets when it is created or upgraded.

use super::{Rule, RuleCondition, Severity, Signal};
use crate::{Draft, Revision, label::Labels, limit, name::Name, released, time::HOUR_MS};

/// A rule's name, signal, condition, `for_ms`, severity and summary.
type DefaultRule = (&'static str, Signal, RuleCondition, u64, Severity, &'static str);

const MINUTE_MS: u64 = 60_000;

#[rustfmt::skip]
const RULES_OF_PROTOCOL_4: [DefaultRule; 12] = [
    ("vm-down", Signal::VmDown, RuleCondition::Above(0), 2 * MINUTE_MS, Severity::Warning,
        "the VM should run and does not"),
    ("host-lost", Signal::HostUp, RuleCondition::Below(1), 0, Severity::Critical,
        "the host is unreachable: its VMs are unknown, or start elsewhere"),
    ("node-silent", Signal::SilentVoters, RuleCondition::Above(0), MINUTE_MS / 2, Severity::Warning,
        "a node that votes is unreachable"),
    ("quorum-at-risk", Signal::LosableVoters, RuleCondition::Below(1), MINUTE_MS / 2, Severity::Critical,
        "if one more voter is lost, nothing can be decided"),
    ("operation-stuck", Signal::StuckOperations, RuleCondition::Above(0), MINUTE_MS, Severity::Warning,
        "operations are stuck: a person must retry, resume or abandon them"),
    ("queue-slow", Signal::QueueAgeS, RuleCondition::Above(300), MINUTE_MS, Severity::Warning,
        "operations wait for a worker for more than five minutes"),
    ("disk-filling", Signal::DiskUsedPercent, RuleCondition::Above(80), 5 * MINUTE_MS, Severity::Warning,
        "the node's disk is more than 80 % full; at 90 % growth is refused"),
    ("disk-filling-fast", Signal::DiskUsedPercent, RuleCondition::Rises { by: 10, within_ms: HOUR_MS }, 0, Severity::Warning,
        "the node's disk has filled by 10 % within an hour"),
    ("disk-slow", Signal::SyncMs, RuleCondition::Above(500), 2 * MINUTE_MS, Severity::Warning,
        "the disk under the node's log takes more than half a second to sync"),
    ("certificate-expires", Signal::CertificateDays, RuleCondition::Below(25), 0, Severity::Warning,
        "the node's certificate expires within 25 days: it should have been renewed at 30"),
    ("clock-skew", Signal::ClockSkewMs, RuleCondition::Above(2_000), MINUTE_MS, Severity::Warning,
        "the node's clock differs from the leader's by more than 2 s"),
    ("canary-failing", Signal::CanaryFailures, RuleCondition::Above(0), 0, Severity::Warning,
        "a canary VM could not be created, run or deleted on the host"),
];

#[rustfmt::skip]
const RULES_OF_PROTOCOL_5: [DefaultRule; 6] = [
    ("provider-refused", Signal::ProviderRefused, RuleCondition::Above(0), MINUTE_MS, Severity::Warning,
        "the provider refuses its credentials: replace them with `novacron provider update`"),
    ("provider-on-hold", Signal::ProviderOnHold, RuleCondition::Above(0), 0, Severity::Warning,
        "nothing is changed at the provider until `novacron provider confirm`"),
    ("zone-unattended", Signal::ZoneUnattended, RuleCondition::Above(0), 5 * MINUTE_MS, Severity::Warning,
        "no node drives the zone: its VMs run on, and none can be started or stopped there"),
    ("pool-filling", Signal::PoolUsedPercent, RuleCondition::Above(80), 5 * MINUTE_MS, Severity::Warning,
        "the storage pool is more than 80 % full; once it is full, VMs that write to it are paused"),
    ("host-disk-filling", Signal::HostDiskUsedPercent, RuleCondition::Above(80), 5 * MINUTE_MS, Severity::Warning,
        "the host's disk is more than 80 % full; once it is full, VMs that write to it are paused"),
    ("emergency-access", Signal::EmergencyAccess, RuleCondition::Above(0), 0, Severity::Warning,
        "somebody got admin access as root on a node: `novacron credential list -o wide` says why"),
];

#[rustfmt::skip]
const RULES_OF_PROTOCOL_6: [DefaultRule; 19] = [
    ("budget-50", Signal::BudgetUsedPercent, RuleCondition::Above(49), 0, Severity::Info,
        "at least half of the budget is committed"),
    ("budget-80", Signal::BudgetUsedPercent, RuleCondition::Above(79), 0, Severity::Warning,
        "at least 80 % of the budget is committed"),
    ("budget-100", Signal::BudgetUsedPercent, RuleCondition::Above(99), 0, Severity::Critical,
        "the whole budget is committed: VMs keep running, and new ones wait"),
    ("prices-doubted", Signal::PricesDoubted, RuleCondition::Above(0), 0, Severity::Warning,
        "the provider's prices have changed a lot, so the old ones are kept"),
    ("vm-misplaced", Signal::VmMisplaced, RuleCondition::Above(0), 0, Severity::Warning,
        "the VM's host no longer meets its rules; the VM stays there until it is moved"),
    ("backup-overdue", Signal::VmBackupOverdue, RuleCondition::Above(0), 0, Severity::Warning,
        "the VM has no backup that is as recent as its policy requires"),
    ("boot-test-failed", Signal::VmBootTestFailed, RuleCondition::Above(0), 0, Severity::Warning,
        "a backup of the VM did not boot"),
    ("store-problem", Signal::StoreProblem, RuleCondition::Above(0), 60_000, Severity::Warning,
        "the backup store needs attention"),
    ("store-filling", Signal::StoreUsedPercent, RuleCondition::Above(80), 0, Severity::Warning,
        "the backup store is more than 80 % full; once it is full, backups fail"),
    // It waits for a day, so that credentials that are meant to be short-lived raise no alert.
    ("credential-expires", Signal::CredentialDays, RuleCondition::Below(15), 86_400_000, Severity::Warning,
        "the credential expires within 14 days: create a new one for its users, and revoke it"),
    ("host-network-problem", Signal::HostNetworkProblem, RuleCondition::Above(0), 60_000, Severity::Warning,
        "the host cannot apply its network plan"),
    ("peer-unreachable", Signal::UnreachablePeers, RuleCondition::Above(0), 60_000, Severity::Warning,
        "heartbeats do not arrive through the host's tunnels: check that their UDP port is open, and the MTU"),
    ("vm-group-short", Signal::VmGroupShort, RuleCondition::Above(0), 600_000, Severity::Warning,
        "the group has had fewer healthy VMs than it needs for 10 minutes"),
    ("vm-group-rolled-back", Signal::VmGroupRolledBack, RuleCondition::Above(0), 0, Severity::Warning,
        "the group's new template failed, so the last healthy one is back"),
    ("host-power-failed", Signal::HostPowerFailed, RuleCondition::Above(0), 0, Severity::Warning,
        "the host could not be powered off or on"),
    ("vm-replica-overdue", Signal::VmReplicaOverdue, RuleCondition::Above(0), 60_000, Severity::Warning,
        "the VM has no replica that is as recent as its policy demands"),
    ("advice-undone", Signal::AdviceUndone, RuleCondition::Above(1), 0, Severity::Warning,
        "two changes were undone, so no more advice is applied until the project's policy is set again"),
    ("standby-overdue", Signal::StandbyOverdue, RuleCondition::Above(0), 600_000, Severity::Warning,
        "a failover to the standby site would lose more than the RPO allows"),
    ("rehearsal-failed", Signal::RehearsalFindings, RuleCondition::Above(0), 0, Severity::Warning,
        "the project may not recover as promised"),
];

#[rustfmt::skip]
const RULES_OF_PROTOCOL_7: [DefaultRule; 1] = [
    ("pool-silent", Signal::PoolSilentHosts, RuleCondition::Above(0), 60_000, Severity::Critical,
        "the storage pool does not respond; its VMs wait, and do not fail over"),
];

#[rustfmt::skip]
const RULES_OF_PROTOCOL_8: [DefaultRule; 10] = [
    ("pool-full", Signal::PoolUsedPercent, RuleCondition::Above(99), 0, Severity::Critical,
        "the storage pool is full, and VMs that need more space in it wait: free space there, or enlarge it"),
    ("audit-receiver-failing", Signal::FailingAuditReceivers, RuleCondition::Above(0), 60_000, Severity::Warning,
        "a receiver does not get the node's audit trail"),
    ("task-failing", Signal::FailingTasks, RuleCondition::Above(0), 60_000, Severity::Warning,
        "a background task of the node keeps failing"),
    ("host-undriven", Signal::UndrivenHosts, RuleCondition::Above(0), 300_000, Severity::Warning,
        "the node does not drive a host of its configuration"),
    ("rotation-stalled", Signal::RotationPending, RuleCondition::Above(0), 600_000, Severity::Warning,
        "the rotation of the CA has been held up for 10 minutes"),
    // It waits for a new machine to boot and to install its packages.
    ("vm-tunnel-down", Signal::VmTunnelDown, RuleCondition::Above(0), 600_000, Severity::Warning,
        "the rented VM has been cut off from its network for 10 minutes"),
    ("host-not-returned", Signal::HostReturnHeldUp, RuleCondition::Above(0), 600_000, Severity::Warning,
        "the return of the rented host has been held up for 10 minutes, and its machine is still billed"),
    ("shutdown-unfinished", Signal::ClusterShutDown, RuleCondition::Above(0), 1_800_000, Severity::Warning,
        "the nodes have run for 30 minutes since a shutdown, which has not ended: see `novacron cluster status`"),
    ("host-memory-full", Signal::HostMemoryPercent, RuleCondition::Above(97), 600_000, Severity::Warning,
        "the host has had almost no free memory for 10 minutes, and its kernel may end a guest"),
    ("vm-disk-filling", Signal::VmFileSystemPercent, RuleCondition::Above(90), 300_000, Severity::Warning,
        "a file system of the guest is more than 90 % full"),
];

#[rustfmt::skip]
const RULES_OF_PROTOCOL_9: [DefaultRule; 2] = [
    ("host-problem", Signal::HostProblems, RuleCondition::Above(0), MINUTE_MS, Severity::Warning,
        "the host has a lasting problem"),
    ("vm-problem", Signal::VmProblem, RuleCondition::Above(0), MINUTE_MS, Severity::Warning,
        "a background step for the VM keeps failing"),
];

/// Each list with the protocol that has added it. A released list never changes: new rules begin another one.
const LISTS: [(u32, &[DefaultRule]); 6] = [
    (4, &RULES_OF_PROTOCOL_4),
    (5, &RULES_OF_PROTOCOL_5),
    (6, &RULES_OF_PROTOCOL_6),
    (7, &RULES_OF_PROTOCOL_7),
    (8, &RULES_OF_PROTOCOL_8),
    (9, &RULES_OF_PROTOCOL_9),
];

/// Adds the rules that a protocol has brought to an upgraded cluster. It skips a rule if its name is taken or the limit
/// is reached.
pub(crate) fn add_default_rules(draft: &mut Draft, protocol: u32) {
    let lists = LISTS.into_iter().filter(|(first, _)| *first == protocol);
    for default in lists.flat_map(|(_, rules)| rules) {
        let rule = to_rule(*default, protocol);
        let rules = &draft.state().alert_rules;
        if rules.len() < limit::ALERT_RULES_MAX && !rules.contains_key(&rule.name) {
            draft.put(rule);
        }
    }
}

fn to_rule(default: DefaultRule, protocol: u32) -> Rule {
    let (name, signal, condition, for_ms, severity, summary) = default;
    Rule {
        name: Name::new(name).expect("the literal is a name"),
        signal,
        condition,
        for_ms,
        project: None,
        labels: Labels::new(),
        severity,
        summary: released::wording(protocol, summary).to_owned(),
        revision: Revision::ZERO,
    }
}

impl Rule {
    /// Returns the rules of a new cluster that starts with this protocol version.
    pub(crate) fn defaults(protocol: u32) -> impl Iterator<Item = Rule> {
        let lists = LISTS.into_iter().filter(move |(first, _)| *first <= protocol);
        lists.flat_map(|(_, rules)| rules).map(move |default| to_rule(*default, protocol))
    }
}
