//! The alert rules that a cluster gets when it is created or upgraded.

use super::{Rule, RuleCondition, Severity, Signal};
use crate::{Draft, Feature, Revision, label::Labels, limit, name::Name};

/// A rule's name, signal, condition, `for_ms`, severity and summary.
type DefaultRule = (&'static str, Signal, RuleCondition, u64, Severity, &'static str);

#[rustfmt::skip]
const RULES_OF_PROTOCOL_6: [DefaultRule; 19] = [
    ("budget-50", Signal::BudgetUsedPercent, RuleCondition::Above(49), 0, Severity::Info,
        "at least half of the budget is taken"),
    ("budget-80", Signal::BudgetUsedPercent, RuleCondition::Above(79), 0, Severity::Warning,
        "at least 80 % of the budget is taken"),
    ("budget-100", Signal::BudgetUsedPercent, RuleCondition::Above(99), 0, Severity::Critical,
        "the whole budget is taken: VMs keep running, and new ones wait"),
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

/// Summaries of default rules: as they were stored before protocol 6, and since.
const REWORDED: [(&str, &str); 3] = [
    (
        "the host is not heard of: its VMs are unknown, or start elsewhere",
        "the host is unreachable: its VMs are unknown, or start elsewhere",
    ),
    ("a node that votes is not heard of", "a node that votes is unreachable"),
    (
        "a VM could not be made, run or deleted on the host, as a canary tried",
        "a canary VM could not be created, run or deleted on the host",
    ),
];

/// The same for protocol 8.
const REWORDED_IN_8: [(&str, &str); 3] = [
    ("at least half of the budget is taken", "at least half of the budget is committed"),
    ("at least 80 % of the budget is taken", "at least 80 % of the budget is committed"),
    (
        "the whole budget is taken: VMs keep running, and new ones wait",
        "the whole budget is committed: VMs keep running, and new ones wait",
    ),
];

/// Returns the rule with its newer summary, if it still has an older default one.
fn reworded(rule: &Rule, summaries: &[(&str, &str)]) -> Option<Rule> {
    let (_, summary) = summaries.iter().find(|(old, _)| *old == rule.summary)?;
    Some(Rule { summary: (*summary).to_owned(), ..rule.clone() })
}

fn reword_rules(draft: &mut Draft, summaries: &[(&str, &str)]) {
    let rules = draft.state().alert_rules.values();
    for rule in rules.filter_map(|rule| reworded(rule, summaries)).collect::<Vec<_>>() {
        draft.put(rule);
    }
}

/// Adds the rules of protocol 6 to an upgraded cluster. It skips a rule if its name is taken or the limit is reached.
pub(crate) fn add_rules_of_protocol_6(draft: &mut Draft) {
    reword_rules(draft, &REWORDED);
    add_rules(draft, &RULES_OF_PROTOCOL_6);
}

/// Like [`add_rules_of_protocol_6`].
pub(crate) fn add_rules_of_protocol_7(draft: &mut Draft) {
    add_rules(draft, &RULES_OF_PROTOCOL_7);
}

/// Like [`add_rules_of_protocol_6`].
pub(crate) fn add_rules_of_protocol_8(draft: &mut Draft) {
    reword_rules(draft, &REWORDED_IN_8);
    add_rules(draft, &RULES_OF_PROTOCOL_8);
}

fn add_rules(draft: &mut Draft, new: &[DefaultRule]) {
    for rule in new.iter().copied().map(to_rule) {
        let rules = &draft.state().alert_rules;
        if rules.len() < limit::ALERT_RULES_MAX && !rules.contains_key(&rule.name) {
            draft.put(rule);
        }
    }
}

fn to_rule((name, signal, condition, for_ms, severity, summary): DefaultRule) -> Rule {
    Rule {
        name: Name::new(name).expect("the literal is a name"),
        signal,
        condition,
        for_ms,
        project: None,
        labels: Labels::new(),
        severity,
        summary: summary.to_owned(),
        revision: Revision::ZERO,
    }
}

impl Rule {
    /// Returns the rules of a new cluster that starts with this protocol version.
    #[rustfmt::skip]
    pub(crate) fn defaults(protocol: u32) -> impl Iterator<Item = Rule> {
        use RuleCondition::{Above, Below, Rises};
        use Severity::{Critical, Warning};
        use Signal::{
            CanaryFailures, CertificateDays, ClockSkewMs, DiskUsedPercent, EmergencyAccess,
            HostDiskUsedPercent, HostUp, LosableVoters, PoolUsedPercent, ProviderOnHold,
            ProviderRefused, QueueAgeS, SilentVoters, StuckOperations, SyncMs, VmDown,
            ZoneUnattended,
        };
        const MINUTE: u64 = 60_000;
        const HOUR: u64 = 60 * MINUTE;
        [
            ("vm-down", VmDown, Above(0), 2 * MINUTE, Warning, "the VM should run and does not"),
            ("host-lost", HostUp, Below(1), 0, Critical,
                "the host is not heard of: its VMs are unknown, or start elsewhere"),
            ("node-silent", SilentVoters, Above(0), MINUTE / 2, Warning,
                "a node that votes is not heard of"),
            ("quorum-at-risk", LosableVoters, Below(1), MINUTE / 2, Critical,
                "if one more voter is lost, nothing can be decided"),
            ("operation-stuck", StuckOperations, Above(0), MINUTE, Warning,
                "operations are stuck: a person must retry, resume or abandon them"),
            ("queue-slow", QueueAgeS, Above(300), MINUTE, Warning,
                "operations wait for a worker for more than five minutes"),
            ("disk-filling", DiskUsedPercent, Above(80), 5 * MINUTE, Warning,
                "the node's disk is more than 80 % full; at 90 % growth is refused"),
            ("disk-filling-fast", DiskUsedPercent, Rises { by: 10, within_ms: HOUR }, 0, Warning,
                "the node's disk has filled by 10 % within an hour"),
            ("disk-slow", SyncMs, Above(500), 2 * MINUTE, Warning,
                "the disk under the node's log takes more than half a second to sync"),
            ("certificate-expires", CertificateDays, Below(25), 0, Warning,
                "the node's certificate expires within 25 days: it should have been renewed at 30"),
            ("clock-skew", ClockSkewMs, Above(2_000), MINUTE, Warning,
                "the node's clock differs from the leader's by more than 2 s"),
            ("canary-failing", CanaryFailures, Above(0), 0, Warning,
                "a VM could not be made, run or deleted on the host, as a canary tried"),
            ("provider-refused", ProviderRefused, Above(0), MINUTE, Warning,
                "the provider refuses its credentials: replace them with `novacron provider update`"),
            ("provider-on-hold", ProviderOnHold, Above(0), 0, Warning,
                "nothing is changed at the provider until `novacron provider confirm`"),
            ("zone-unattended", ZoneUnattended, Above(0), 5 * MINUTE, Warning,
                "no node drives the zone: its VMs run on, and none can be started or stopped there"),
            ("pool-filling", PoolUsedPercent, Above(80), 5 * MINUTE, Warning,
                "the storage pool is more than 80 % full; once it is full, VMs that write to it are paused"),
            ("host-disk-filling", HostDiskUsedPercent, Above(80), 5 * MINUTE, Warning,
                "the host's disk is more than 80 % full; once it is full, VMs that write to it are paused"),
            ("emergency-access", EmergencyAccess, Above(0), 0, Warning,
                "somebody got admin access as root on a node: `novacron credential list -o wide` says why"),
        ]
        .into_iter()
        .chain(RULES_OF_PROTOCOL_6)
        .chain(RULES_OF_PROTOCOL_7)
        .chain(RULES_OF_PROTOCOL_8.into_iter().filter(move |_| Feature::PoolProblems.protocol() <= protocol))
        .filter(move |(_, signal, ..)| signal.feature().is_none_or(|it| it.protocol() <= protocol))
        .map(to_rule)
        .map(move |rule| {
            let changes = [(Feature::CommonWords, REWORDED), (Feature::PlainWords, REWORDED_IN_8)];
            let mut changes = changes.into_iter().filter(|(feature, _)| feature.protocol() <= protocol);
            changes.find_map(|(_, summaries)| reworded(&rule, &summaries)).unwrap_or(rule)
        })
    }
}
