//! Computes the values of signals from the state.

use std::{collections::BTreeSet, sync::Arc};

use super::{Rule, Signal, Subject, reading};
use crate::{
    Feature, State,
    advice::AdviceMode,
    authority,
    backup_store::BackupStore,
    cost::Payer,
    host::{FileSystemUsage, Host, Schedule},
    id::{ProviderId, VmId},
    label::has_all,
    name::Name,
    network::tunnel_outage,
    node::{Node, NodeCondition, NodeProblemKind},
    operation::Class,
    provider::Provider,
    standby::Standby,
    vm::{Desired, Phase, Selector, Vm, is_down_with_host},
    vm_group::VmGroup,
};

/// A subject and the signal's value for it.
type Sample = (Subject, i64);

/// Returns the signal's value for each subject that the rule selects, each subject once.
pub(super) fn sample(state: &State, rule: &Rule, wall_ms: u64) -> Vec<Sample> {
    let cluster_wide = |value: i64| vec![(Subject::Cluster, value)];
    let sample_nodes = |value: &dyn Fn(&NodeCondition) -> i64| {
        let known = state.nodes.keys().filter_map(|node| Some((*node, state.condition_of(*node)?)));
        known.map(|(node, condition)| (Subject::Node(node), value(condition))).collect()
    };
    let selector = Selector { project: rule.project.as_ref(), labels: &rule.labels };
    match rule.signal {
        Signal::VmDown | Signal::VmRunning => {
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
            let should_run = |vm: &Vm| {
                vm.desired == Desired::Running
                    && vm.passive().is_none()
                    && !is_down_with_host(state, vm)
                    && !(state.has(Feature::WaitingIsNotDown) && state.starts_after(vm).is_some())
            };
            // A group replaces its members, and has a signal of its own.
            let is_replaced = |vm: &Vm| vm.group.as_ref().is_some_and(|member| !member.protected);
            let vms = vms.filter(|vm| !is_down || (should_run(vm) && !is_replaced(vm)));
            vms.map(|vm| (Subject::Vm(vm.id), i64::from(is_running(vm) != is_down))).collect()
        }
        Signal::HostUp => {
            // Providers' zones are stored as hosts too, but are never lost. They have a signal of their own.
            let is_own =
                |host: &&Arc<Host>| host.zone().is_none() && has_all(&host.labels, &rule.labels);
            let hosts = state.hosts.values().filter(is_own).filter(|host| !host.is_asleep());
            let is_up = |host: &Host| i64::from(host.is_reachable());
            hosts.map(|host| (Subject::Host(host.id), is_up(host))).collect()
        }
        Signal::SilentVoters => {
            state.voters.as_ref().map_or_else(Vec::new, |it| cluster_wide(it.unreachable.into()))
        }
        // With fewer than three nodes that can vote, the failure tolerance is always 0, so an alert would be noise.
        Signal::LosableVoters => {
            let voters = state.voters.as_ref().filter(|_| state.near_node_count() >= 3);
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
        Signal::CertificateDays => {
            sample_nodes(&|condition| days_until(condition.certificate_until_wall_ms, wall_ms))
        }
        Signal::CredentialDays => {
            let rows = state.credentials.values();
            let rows = rows.filter(|row| row.login.is_none() && row.emergency.is_none());
            let rows = rows.filter(|row| row.expires_wall_ms > 0 && row.is_valid(wall_ms));
            rows.map(|row| (Subject::Credential(row.id), days_until(row.expires_wall_ms, wall_ms)))
                .collect()
        }
        Signal::ClockSkewMs => sample_nodes(&|condition| condition.clock_skew_ms.saturating_abs()),
        Signal::CanaryFailures => {
            // Skip hosts that get no more canaries: their results are stale.
            let known = state.canaries.iter().filter(|(host, _)| {
                let host = state.hosts.get(*host);
                state.has_canaries()
                    && host.is_some_and(|it| it.schedule == Schedule::Open && !it.is_asleep())
            });
            known.map(|(host, it)| (Subject::Host(*host), it.failures.into())).collect()
        }
        Signal::VmGroupShort => sample_groups(state, |group| state.group_status(group).short),
        Signal::VmGroupRolledBack => sample_groups(state, |it| it.rolled_back.is_some().into()),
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
        Signal::PoolSilentHosts => {
            // A pool may have several names.
            let mut silent = std::collections::BTreeMap::new();
            for pool in state.pools() {
                *silent.entry(pool.id).or_insert(0) +=
                    i64::try_from(pool.silent_for.len()).unwrap_or(0);
            }
            silent.into_iter().map(|(pool, hosts)| (Subject::Pool(pool), hosts)).collect()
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
        Signal::StandbyOverdue => sample_standbys(state, State::standby_faults),
        Signal::RehearsalFindings => sample_standbys(state, State::rehearsal_faults),
        Signal::AdviceUndone => sample_undone_advice(state),
        Signal::BudgetUsedPercent => sample_budgets(state),
        Signal::PricesDoubted => {
            sample_providers(state, |provider| doubts(state, provider.id).next().is_some())
        }
        Signal::VmMisplaced => {
            let deleted = state.deleted_vms.keys().filter_map(|id| state.retained_vm(*id));
            let deleted = deleted.filter(|vm| vm.spec.placement.has_demands());
            let vms = state.vms_with_demands().chain(deleted).filter(|vm| selector.selects(vm));
            vms.map(|vm| (Subject::Vm(vm.id), state.misplacement(vm).is_some().into())).collect()
        }
        Signal::VmTunnelDown => {
            let vms = state.tunnelled_instances().filter_map(|it| state.vms.get(&it.vm));
            let vms = vms.filter(|vm| selector.selects(vm) && state.phase(vm) == Phase::Running);
            vms.map(|vm| (Subject::Vm(vm.id), tunnel_outage(state, vm).is_some().into())).collect()
        }
        Signal::HostReturnHeldUp => {
            let rows = state.rented_hosts.values().filter(|row| state.vms.contains_key(&row.vm));
            rows.map(|row| (Subject::Vm(row.vm), state.is_return_held_up(row).into())).collect()
        }
        Signal::VmReplicaOverdue => {
            let vms = state.replicas.keys().filter_map(|vm| state.vms.get(vm));
            let vms = vms.filter(|vm| selector.selects(vm));
            vms.filter_map(|vm| Some((Subject::Vm(vm.id), state.is_replica_overdue(vm)?.into())))
                .collect()
        }
        Signal::VmBackupOverdue => {
            sample_backups(state, &selector, |vm| state.is_backup_overdue(vm))
        }
        Signal::VmBootTestFailed => sample_backups(state, &selector, |vm| {
            state.backup_policy_of(vm).map(|_| state.failed_boot_test(vm.id).is_some())
        }),
        Signal::StoreProblem => {
            sample_stores(state, |it| Some(state.store_problem(it).is_some().into()))
        }
        Signal::StoreUsedPercent => sample_stores(state, |it| it.usage?.used_percent()),
        Signal::FailingAuditReceivers => sample_problems(state, NodeProblemKind::AuditReceiver),
        Signal::FailingTasks => sample_problems(state, NodeProblemKind::Task),
        Signal::HostProblems => {
            let hosts = state.hosts.values().filter(|host| has_all(&host.labels, &rule.labels));
            let count = |host: &Host| i64::try_from(state.host_problems(host).count());
            hosts.map(|host| (Subject::Host(host.id), count(host).unwrap_or(i64::MAX))).collect()
        }
        Signal::VmProblem => sample_vm_problems(state, &selector),
        Signal::UndrivenHosts => sample_reporting_nodes(state, |node| node.refused_hosts.len()),
        Signal::RotationPending => {
            let is_pending = state.rotation().is_some_and(|rotation| {
                rotation.theft.is_some()
                    || rotation.step != authority::Step::Wait
                    || rotation.awaited(state).next().is_some()
            });
            cluster_wide(is_pending.into())
        }
        Signal::ClusterShutDown => cluster_wide(state.shutdown().is_some().into()),
        Signal::HostCpuDemandPercent
        | Signal::HostCpuPressurePercent
        | Signal::HostMemoryPressurePercent
        | Signal::HostIoPressurePercent
        | Signal::VmCpuWaitingPercent
        | Signal::HostCpuPercent
        | Signal::HostMemoryPercent
        | Signal::VmCpuPercent
        | Signal::VmMemoryPercent
        | Signal::VmFileSystemPercent => reading::sample(state, rule),
        Signal::HostPowerFailed => sample_power(state),
        Signal::HostNetworkProblem => {
            sample_links(state, |host| state.network_problem(host).iter().count())
        }
        Signal::UnreachablePeers => {
            sample_links(state, |host| state.unreachable_peers(host).count())
        }
    }
}

fn sample_problems(state: &State, kind: NodeProblemKind) -> Vec<Sample> {
    sample_reporting_nodes(state, |node| {
        node.problems.iter().filter(|problem| problem.kind == kind).count()
    })
}

/// Begins at the problems, because few VMs have any.
fn sample_vm_problems(state: &State, selector: &Selector<'_>) -> Vec<Sample> {
    let problems = state.nodes.values().flat_map(|node| state.problems_of(node));
    let ids: BTreeSet<VmId> = problems
        .filter_map(|problem| match problem.kind {
            NodeProblemKind::Vm(id) => Some(id),
            NodeProblemKind::AuditReceiver | NodeProblemKind::Task | NodeProblemKind::Host(_) => {
                None
            }
        })
        .collect();

    let vms = ids.iter().filter_map(|id| state.vms.get(id)).filter(|vm| selector.selects(vm));
    vms.map(|vm| (Subject::Vm(vm.id), 1)).collect()
}

fn sample_reporting_nodes(state: &State, count: impl Fn(&Node) -> usize) -> Vec<Sample> {
    let nodes = state.nodes.values().filter(|node| state.condition_of(node.id).is_some());
    nodes
        .map(|node| (Subject::Node(node.id), i64::try_from(count(node)).unwrap_or(i64::MAX)))
        .collect()
}

fn sample_power(state: &State) -> Vec<Sample> {
    let hosts = state.hosts.values().map(|host| (host.id, host.power()));
    let hosts = hosts.filter(|(_, power)| power.has_off_program || power.failure.is_some());
    hosts.map(|(id, power)| (Subject::Host(id), power.failure.is_some().into())).collect()
}

fn sample_links(state: &State, count: impl Fn(&Host) -> usize) -> Vec<Sample> {
    let hosts = state.hosts.values().filter(|host| state.current_link(host).is_some());
    hosts.map(|it| (Subject::Host(it.id), i64::try_from(count(it)).unwrap_or(i64::MAX))).collect()
}

fn days_until(until_wall_ms: u64, wall_ms: u64) -> i64 {
    const DAY_MS: i64 = 86_400_000;
    let signed = |ms: u64| i64::try_from(ms).unwrap_or(i64::MAX);
    signed(until_wall_ms).saturating_sub(signed(wall_ms)).div_euclid(DAY_MS)
}

fn sample_backups(
    state: &State,
    selector: &Selector,
    value: impl Fn(&Vm) -> Option<bool>,
) -> Vec<Sample> {
    let vms = state.policy_candidates().into_iter().filter(|vm| selector.selects(vm));
    vms.filter_map(|vm| Some((Subject::Vm(vm.id), value(vm)?.into()))).collect()
}

fn sample_stores(state: &State, value: impl Fn(&BackupStore) -> Option<u8>) -> Vec<Sample> {
    let stores = state.backup_stores.values().filter(|store| !store.deleting);
    stores.filter_map(|it| Some((Subject::Store(it.name.clone()), value(it)?.into()))).collect()
}

fn sample_groups(state: &State, value: impl Fn(&VmGroup) -> u32) -> Vec<Sample> {
    state.vm_groups.values().map(|it| (Subject::VmGroup(it.id), value(it).into())).collect()
}

fn sample_standbys(state: &State, faults: fn(&State, &Standby) -> Vec<String>) -> Vec<Sample> {
    let count = |row| i64::try_from(faults(state, row).len()).unwrap_or(i64::MAX);
    state.standbys.values().map(|it| (Subject::Project(it.project.clone()), count(it))).collect()
}

fn sample_budgets(state: &State) -> Vec<Sample> {
    let projects = state.projects.values().filter(|it| it.budget_micros.is_some());
    let projects =
        projects.map(|it| (Subject::Project(it.name.clone()), Payer::Project(it.name.clone())));
    let providers = state.providers.values().filter(|it| it.budget_micros.is_some());
    let providers =
        providers.map(|it| (Subject::Provider(it.id), Payer::Provider(it.name.clone())));
    let sample = |(subject, payer): (Subject, Payer)| {
        let percent = state.budget_use(&payer).percent()?;
        Some((subject, i64::try_from(percent).unwrap_or(i64::MAX)))
    };
    projects.chain(providers).filter_map(sample).collect()
}

fn sample_undone_advice(state: &State) -> Vec<Sample> {
    let projects = state.projects.values().filter(|it| it.advice.mode == AdviceMode::Apply);
    let count = |name| i64::try_from(state.undone_count(name)).unwrap_or(i64::MAX);
    projects.map(|it| (Subject::Project(it.name.clone()), count(&it.name))).collect()
}

/// The provider's regions whose last reading is held back, each with the reason.
pub(super) fn doubts(state: &State, provider: ProviderId) -> impl Iterator<Item = (&str, &str)> {
    let regions = state.regions.range((provider, String::new())..);
    let regions = regions.take_while(move |((owner, _), _)| *owner == provider);
    regions.filter_map(|(_, region)| Some((region.name.as_str(), region.doubt.as_deref()?)))
}

fn used_percent(usage: FileSystemUsage) -> i64 {
    i64::try_from(usage.used_percent()).unwrap_or(i64::MAX)
}

fn sample_providers(state: &State, predicate: impl Fn(&Provider) -> bool) -> Vec<Sample> {
    let all = state.providers.values();
    all.map(|it| (Subject::Provider(it.id), i64::from(predicate(it)))).collect()
}

/// Returns a subject's project and display name.
pub(super) fn project_and_name(state: &State, subject: &Subject) -> (Option<Name>, String) {
    let name = |name: Option<&Name>| name.map(Name::to_string).unwrap_or_default();
    match *subject {
        Subject::Cluster => (None, name(state.cluster.as_ref().map(|it| &it.name))),
        Subject::Node(id) => (None, name(state.nodes.get(&id).map(|it| &it.name))),
        Subject::Host(id) => (None, name(state.hosts.get(&id).map(|it| &it.name))),
        Subject::Vm(id) => {
            let vm = state.vms.get(&id).or_else(|| state.retained_vm(id));
            (vm.map(|vm| vm.project.clone()), name(vm.map(|vm| &vm.name)))
        }
        Subject::VmGroup(id) => {
            let group = state.vm_groups.get(&id);
            (group.map(|it| it.project.clone()), name(group.map(|it| &it.name)))
        }
        Subject::Queue(class) => (None, class.as_str().to_owned()),
        Subject::Provider(id) => (None, name(state.providers.get(&id).map(|it| &it.name))),
        Subject::Pool(id) => (None, name(state.name_of_pool(id))),
        Subject::Project(ref project) => (Some(project.clone()), project.to_string()),
        Subject::Credential(id) => (None, name(state.credentials.get(&id).map(|it| &it.name))),
        Subject::Store(ref store) => (None, store.to_string()),
    }
}
