//! Chooses targets for migrations and drains.

use std::sync::Arc;

use domain::{
    State,
    host::{Host, Schedule},
    id::{HostId, VmId},
    limit,
    operation::Class,
    rejected::Reason,
    vm::ensure_migratable,
};

use super::{
    Candidate, Placement, PlacementRequest, explain, filter,
    score::{self, Tier},
    wake,
};

/// Plans targets for the queued migrations in queue order, at most one for each free worker. Unplaceable VMs do not
/// block others.
#[must_use]
pub fn plan_migration_targets(state: &State) -> Placement {
    let mut hosts: Vec<Candidate> =
        state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    let mut placement = Placement::default();
    let in_progress = state.migrating_instances().count() as u64;
    let free = state.workers(Class::Migrations).saturating_sub(in_progress);
    for operation in state.waiting(Class::Migrations) {
        if placement.placed.len() as u64 >= free {
            break;
        }
        let (Some(vm), Some(migration)) = (operation.vm(), operation.migration.as_ref()) else {
            continue;
        };
        let Some(instance) = state.instance_of(vm) else { continue };
        let requested_host = migration.to.map(|to| state.hosts.get(&to));
        if requested_host == Some(None) {
            placement.unplaceable.insert(vm, "the target host no longer exists".into());
            continue;
        }
        if !state.is_reachable(instance) {
            placement.unplaceable.insert(vm, "its host is unreachable".into());
            continue;
        }
        let pinned_host = requested_host.flatten().map(|host| &host.name);
        let Some(row) = state.vms.get(&vm) else { continue };
        let request =
            PlacementRequest::of(state, row, &placement.placed).for_migration(state, instance);
        let request = PlacementRequest { pinned_host, ..request };
        let fits = |candidate: &&Candidate| filter::refusal(candidate, &request).is_none();
        if !hosts.iter().any(|host| fits(&host)) {
            let reason: Arc<str> = explain(&hosts, &request).into();
            placement.unplaceable.insert(vm, reason);
            continue;
        }
        // If all suitable hosts are busy with other migrations, the VM waits and is not reported as unplaceable.
        let free = |host: &Candidate| state.has_migration_slot(instance.host, host.host.id);
        if let Some(best) = best(&hosts, &request, free) {
            hosts[best].allocate(&request);
            placement.placed.push((vm, hosts[best].host.id));
        }
    }
    placement
}

/// The planned outcome for a VM on a draining host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DrainOutcome {
    /// It is already leaving the host.
    Leaving,
    /// It must wait for another operation to finish.
    Waits,
    /// It would migrate to this host, in the current state.
    MigratesTo(HostId),
    /// It stays, for this reason.
    Stays(String),
}

/// Plans the drain of `host`. Previews and the real drain both use this plan.
#[must_use]
pub fn plan_drain(state: &State, host: HostId) -> Vec<(VmId, DrainOutcome)> {
    drain_outcomes(state, host).collect()
}

/// Plans lazily, so that callers can stop early.
fn drain_outcomes(state: &State, host: HostId) -> impl Iterator<Item = (VmId, DrainOutcome)> {
    let mut hosts: Vec<Candidate> =
        state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    let mut planned = Vec::new();
    state.instances_on(host).filter_map(move |instance| {
        let vm = state.vms.get(&instance.vm)?;
        let leaving = state.migration_of(vm.id).is_some()
            || state.instance_of(vm.id).is_none_or(|active| active.host != host);
        let outcome = match ensure_migratable(state, vm) {
            _ if leaving => DrainOutcome::Leaving,
            Err(refused) if refused.reason == Reason::VmBusy => DrainOutcome::Waits,
            Err(refused) => DrainOutcome::Stays(refused.message),
            Ok(()) => {
                let request =
                    PlacementRequest::of(state, vm, &planned).for_migration(state, instance);
                let request = PlacementRequest { pinned_host: None, ..request };
                match best(&hosts, &request, |_| true) {
                    Some(best) => {
                        hosts[best].allocate(&request);
                        planned.push((vm.id, hosts[best].host.id));
                        DrainOutcome::MigratesTo(hosts[best].host.id)
                    }
                    None => DrainOutcome::Stays(explain(&hosts, &request)),
                }
            }
        };
        Some((vm.id, outcome))
    })
}

/// Returns the VMs that were drained from `host`, can migrate now, and fit there.
#[must_use]
pub fn plan_return(state: &State, host: &Host) -> Vec<VmId> {
    let (mut home, mut planned) = (Candidate::of(state, host), Vec::new());
    for vm in state.vms.values().filter(|vm| vm.home == Some(host.id)) {
        let Some(instance) = state.instance_of(vm.id) else { continue };
        let request = PlacementRequest::of(state, vm, &planned).for_migration(state, instance);
        if ensure_migratable(state, vm).is_ok() && filter::refusal(&home, &request).is_none() {
            home.allocate(&request);
            planned.push((vm.id, host.id));
        }
    }
    planned.into_iter().map(|(vm, _)| vm).collect()
}

/// Returns at most `limit` VMs that should now begin to migrate off draining hosts. A VM whose last attempt failed is
/// skipped for [`EVACUATION_RETRY_MS`](limit::EVACUATION_RETRY_MS).
#[must_use]
pub fn next_evacuations(state: &State, limit: usize) -> Vec<VmId> {
    let draining = state.hosts.values().filter(|host| host.schedule == Schedule::Draining);
    let outcomes = draining.flat_map(|host| drain_outcomes(state, host.id));
    let may_retry = |vm: &VmId| {
        state.vms.get(vm).is_some_and(|vm| {
            vm.migration_failed_ms == 0
                || state.now_ms >= vm.migration_failed_ms + limit::EVACUATION_RETRY_MS
        })
    };
    outcomes
        .filter(|(_, outcome)| matches!(outcome, DrainOutcome::MigratesTo(_)))
        .map(|(vm, _)| vm)
        .filter(may_retry)
        .take(limit)
        .collect()
}

/// Returns the best host that passes all filters and the caller's extra one.
pub(super) fn best(
    hosts: &[Candidate],
    request: &PlacementRequest,
    extra_filter: impl Fn(&Candidate) -> bool,
) -> Option<usize> {
    let pick = |tier: Tier| {
        let hosts = hosts.iter().enumerate();
        let fits = hosts.filter(|(_, host)| {
            score::tier(host) == tier && filter::refusal(host, request).is_none()
        });
        fits.filter(|(_, host)| extra_filter(host))
            .max_by_key(|(index, host)| (score::rank(host, request), std::cmp::Reverse(*index)))
            .map(|(index, _)| index)
    };
    // Leave the site only if none of its machines fits, not even a sleeping one.
    let can_wake = || hosts.iter().any(|it| wake::fits_once_awake(it, request) && extra_filter(it));
    let elsewhere = || pick(Tier::Far).or_else(|| pick(Tier::Rented));
    pick(Tier::Site).or_else(|| if can_wake() { None } else { elsewhere() })
}
