//! Signals: the values that alert rules evaluate. All are computed from the state.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Rule, Subject};
use crate::{
    Feature, State,
    host::{FileSystemUsage, Host, Schedule},
    label::has_all,
    name::Name,
    node::NodeCondition,
    operation::Class,
    provider::Provider,
    variants::variants,
    vm::{Desired, Phase, Selector, Vm, is_down_with_host},
};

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

/// A subject and the signal's value for it.
pub(super) type Sample = (Subject, i64);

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
                "days until the node's certificate expires",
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
        }
    }

    /// The feature that introduced the signal. `None` if every protocol has it.
    pub(super) const fn feature(self) -> Option<Feature> {
        match self {
            Signal::VmDown
            | Signal::VmRunning
            | Signal::HostUp
            | Signal::SilentVoters
            | Signal::LosableVoters
            | Signal::StuckOperations
            | Signal::QueueAgeS
            | Signal::DiskUsedPercent
            | Signal::SyncMs
            | Signal::CertificateDays
            | Signal::ClockSkewMs
            | Signal::CanaryFailures => None,
            Signal::ProviderRefused
            | Signal::ProviderOnHold
            | Signal::ZoneUnattended
            | Signal::PoolUsedPercent
            | Signal::HostDiskUsedPercent
            | Signal::EmergencyAccess => Some(Feature::MoreSignals),
        }
    }

    /// The name in the API and the CLI.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        self.definition().name
    }
}

/// Returns the signal's value for each subject that the rule selects, each subject once.
pub(super) fn sample(state: &State, rule: &Rule, wall_ms: u64) -> Vec<Sample> {
    let cluster_wide = |value: i64| vec![(Subject::Cluster, value)];
    let sample_nodes = |value: &dyn Fn(&NodeCondition) -> i64| {
        let known = state.nodes.keys().filter_map(|node| Some((*node, state.condition_of(*node)?)));
        known.map(|(node, condition)| (Subject::Node(node), value(condition))).collect()
    };
    match rule.signal {
        Signal::VmDown | Signal::VmRunning => {
            let selector = Selector { project: rule.project.as_ref(), labels: &rule.labels };
            let vms = state.vms.values().filter(|vm| selector.selects(vm) && !vm.deleting);
            let is_running = |vm: &Vm| {
                let phase = state.phase(vm);
                matches!(
                    phase,
                    Phase::Running | Phase::Migrating | Phase::Pausing | Phase::Stopping
                )
            };
            let is_down = rule.signal == Signal::VmDown;
            // A VM that was shut down with its host is not expected to run until the host is back or lost.
            let should_run =
                |vm: &Vm| vm.desired == Desired::Running && !is_down_with_host(state, vm);
            let vms = vms.filter(|vm| !is_down || should_run(vm));
            vms.map(|vm| (Subject::Vm(vm.id), i64::from(is_running(vm) != is_down))).collect()
        }
        Signal::HostUp => {
            // Providers' zones are stored as hosts too, but are never lost. They have a signal of their own.
            let is_own =
                |host: &&Arc<Host>| host.zone().is_none() && has_all(&host.labels, &rule.labels);
            let hosts = state.hosts.values().filter(is_own);
            let is_up = |host: &Host| i64::from(host.is_reachable());
            hosts.map(|host| (Subject::Host(host.id), is_up(host))).collect()
        }
        Signal::SilentVoters => {
            state.voters.as_ref().map_or_else(Vec::new, |it| cluster_wide(it.unreachable.into()))
        }
        // With fewer than three nodes the failure tolerance is always 0, so an alert would be noise.
        Signal::LosableVoters => {
            let voters = state.voters.as_ref().filter(|_| state.nodes.len() >= 3);
            voters.map_or_else(Vec::new, |it| cluster_wide(it.failure_tolerance.into()))
        }
        Signal::StuckOperations => {
            cluster_wide(i64::try_from(state.stuck_operation_count()).unwrap_or(i64::MAX))
        }
        Signal::QueueAgeS => {
            let age_s = |class: Class| {
                let next = state.waiting(class).next();
                let age_ms = next.map_or(0, |it| state.now_ms.saturating_sub(it.accepted_ms));
                i64::try_from(age_ms / 1_000).unwrap_or(i64::MAX)
            };
            Class::ALL.into_iter().map(|class| (Subject::Queue(class), age_s(class))).collect()
        }
        // Skip a node until its first report, or its usage would seem to rise from 0. An unreachable node keeps its
        // last value.
        Signal::DiskUsedPercent => {
            let known = state.nodes.values().filter(|it| state.conditions.contains_key(&it.id));
            known.map(|it| (Subject::Node(it.id), it.disk_used_percent.into())).collect()
        }
        Signal::SyncMs => sample_nodes(&|condition| condition.slowest_sync_ms.into()),
        Signal::CertificateDays => sample_nodes(&|condition| {
            const DAY_MS: i64 = 86_400_000;
            let signed = |ms: u64| i64::try_from(ms).unwrap_or(i64::MAX);
            let until_ms = signed(condition.certificate_until_wall_ms);
            until_ms.saturating_sub(signed(wall_ms)).div_euclid(DAY_MS)
        }),
        Signal::ClockSkewMs => sample_nodes(&|condition| condition.clock_skew_ms.saturating_abs()),
        Signal::CanaryFailures => {
            // Skip hosts that get no more canaries: their results are stale.
            let known = state.canaries.iter().filter(|(host, _)| {
                let host = state.hosts.get(*host);
                state.has_canaries() && host.is_some_and(|it| it.schedule == Schedule::Open)
            });
            known.map(|(host, it)| (Subject::Host(*host), it.failures.into())).collect()
        }
        Signal::ProviderRefused => sample_providers(state, |provider| provider.refusal.is_some()),
        Signal::ProviderOnHold => sample_providers(state, |provider| provider.is_on_hold(state)),
        Signal::ZoneUnattended => {
            // Skip providers that cannot be used: no node drives their zones, and other signals report them.
            let is_usable = |it: &&Arc<Provider>| it.refusal.is_none() && !it.is_on_hold(state);
            let providers = state.providers.values().filter(is_usable);
            let zones = providers.flat_map(|provider| state.zones_of(provider.id));
            let is_unmanaged = |zone: &Host| i64::from(!zone.is_reachable());
            zones.map(|zone| (Subject::Host(zone.id), is_unmanaged(zone))).collect()
        }
        Signal::PoolUsedPercent => {
            let pools = state.hosts.values().filter_map(|host| host.space());
            let pools = pools.flat_map(|space| &space.pools);
            pools.map(|(pool, usage)| (Subject::Pool(*pool), used_percent(*usage))).collect()
        }
        Signal::HostDiskUsedPercent => {
            let disk = |host: &Arc<Host>| {
                Some((Subject::Host(host.id), used_percent(host.space()?.disk?)))
            };
            state.hosts.values().filter_map(disk).collect()
        }
        Signal::EmergencyAccess => {
            let rows = state.credentials.values().filter(|row| row.emergency.is_some());
            let valid = rows.filter(|row| row.is_valid(wall_ms)).count();
            cluster_wide(i64::try_from(valid).unwrap_or(i64::MAX))
        }
    }
}

fn used_percent(usage: FileSystemUsage) -> i64 {
    i64::try_from(usage.used_percent()).unwrap_or(i64::MAX)
}

fn sample_providers(state: &State, predicate: impl Fn(&Provider) -> bool) -> Vec<Sample> {
    let all = state.providers.values();
    all.map(|it| (Subject::Provider(it.id), i64::from(predicate(it)))).collect()
}

/// Returns a subject's project and display name.
pub(super) fn project_and_name(state: &State, subject: Subject) -> (Option<Name>, String) {
    let name = |name: Option<&Name>| name.map(Name::to_string).unwrap_or_default();
    match subject {
        Subject::Cluster => (None, name(state.cluster.as_ref().map(|it| &it.name))),
        Subject::Node(id) => (None, name(state.nodes.get(&id).map(|it| &it.name))),
        Subject::Host(id) => (None, name(state.hosts.get(&id).map(|it| &it.name))),
        Subject::Vm(id) => {
            let vm = state.vms.get(&id);
            (vm.map(|vm| vm.project.clone()), name(vm.map(|vm| &vm.name)))
        }
        Subject::Queue(class) => (None, class.as_str().to_owned()),
        Subject::Provider(id) => (None, name(state.providers.get(&id).map(|it| &it.name))),
        Subject::Pool(id) => (None, name(state.name_of_pool(id))),
    }
}
