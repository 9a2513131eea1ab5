//! Failover: starts a VM on another host after its own was lost, and explains why other VMs must wait.
//!
//! A VM never fails over on suspicion. The host's [`Evidence`] must cover the instance, which proves that its guest has
//! ended.

use std::sync::Arc;

use super::{Desired, Failover, Vm};
use crate::{
    Draft, Feature, State,
    disk::Copies,
    hooks,
    host::{Evidence, Fencing, Host},
    id::{OperationId, VmId},
    instance::{self, Instance, Phase, RemovalProof, Role},
    limit,
    name::Name,
    operation::{self, Kind, Operation, Status},
    reconcile::Recheck,
    released, replica, snapshot,
};

/// Whether the VM should fail over, and safely can now.
#[must_use]
pub fn awaits_failover(state: &State, vm: &Vm) -> bool {
    let should_run = match vm.desired {
        Desired::Running | Desired::Paused => !vm.deleting,
        Desired::Stopped | Desired::Killed => false,
    };
    let Some(instance) = state.instance_of(vm.id) else { return false };
    // A user who undeletes a VM wants its old disks, not new ones from its image.
    let awaits_old_disks = vm.undeleted_on.is_some() && vm.pool.is_none();
    should_run
        && vm.spec.failover.is_enabled()
        && !vm.is_spared_rebuild(state)
        && !awaits_old_disks
        && has_ended(state, instance)
        && !state.may_run_elsewhere(instance)
        && replica::failover_obstacle(state, vm).is_none()
        && hooks::failover_hold(state, vm).is_none()
        && match state.secondary_of(vm.id) {
            None => true,
            // A migration's old source does not block the failover if it ended with its host, or if its guest has left
            // it.
            Some(secondary) => {
                secondary.role == Role::Retiring
                    && (has_ended(state, secondary) || secondary.phase == Phase::Yielded)
            }
        }
}

/// Whether the instance's guest is known to have ended with its host.
pub(crate) fn has_ended(state: &State, instance: &Instance) -> bool {
    let host = state.hosts.get(&instance.host);
    host.and_then(|host| host.fencing_evidence()).is_some_and(|evidence| evidence.covers(instance))
}

/// Whether the VM's current operation is a failover.
#[must_use]
pub fn is_failing_over(state: &State, vm: &Vm) -> bool {
    let operation = vm.operation.and_then(|id| state.operations.get(&id));
    operation.is_some_and(|operation| operation.kind == Kind::Failover)
}

/// The unfinished failovers, then the most recently ended ones.
pub fn failovers(state: &State) -> impl Iterator<Item = &Arc<Operation>> {
    /// Bounds the search through ended operations, which only serves to order failovers fairly.
    const SCAN_MAX: usize = 1_000;
    let ended = state.indexes.operations_ended.iter().rev().take(SCAN_MAX);
    let ended = ended.filter_map(|(_, id)| state.operations.get(id));
    let operations = state.unfinished_operations().chain(ended);
    operations.filter(|operation| operation.kind == Kind::Failover)
}

/// Takes a VM off its lost host, so that it is placed again. When the host returns, the old instance is removed, and
/// its disks are kept as orphaned disks unless they are in a pool.
pub(crate) fn fail_over(draft: &mut Draft, id: VmId, operation: OperationId) {
    let state = draft.state();
    let Some(mut vm) = state.vms.get(&id).filter(|vm| awaits_failover(state, vm)).cloned() else {
        return;
    };
    let Some(instance) = state.instance_of(id).cloned() else { return };
    let Some(host) = state.hosts.get(&instance.host).cloned() else { return };
    if let Some(secondary) = state.secondary_of(id).map(|secondary| secondary.id) {
        instance::remove(draft, secondary, RemovalProof::HostLost);
    }
    if vm.spec.restarts_from_replica() {
        let Some(disks) = replica::take_over(draft, &vm) else { return };
        instance::retire(draft, Instance { keep_disks: true, ..Instance::clone(&instance) });
        let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
        let updated = Vm { restarts: vm.restarts.reset_backoff(), ..Vm::clone(&vm) };
        let message = format!("{}; {disks}", stored_loss_message(&host));
        return begin_operation(draft, &vm, updated, operation, message);
    }
    replica::discard(draft, id);
    // Keep the old disks: they may be the only copy of the guest's data.
    let keep_disks = vm.spec.pool.is_none() && draft.state().has(Feature::OrphanedDisks);
    if keep_disks
        && let Some(moving) =
            vm.copies.moving.as_ref().filter(|it| vm.operation == Some(it.operation))
    {
        // Only the lost host could have finished the move, and recreated disks have nothing to move.
        let message = format!(
            "host {} was lost while it moved the disks; they are {} from the image",
            host.name,
            recreated(draft.state())
        );
        operation::end(draft, moving.operation, Status::RolledBack, message);
        let Some(updated) = draft.state().vms.get(&id).cloned() else { return };
        vm = updated;
    }
    instance::retire(draft, Instance { keep_disks, ..Instance::clone(&instance) });
    // Ending with its host is not a crash, however often it happens.
    let restarts = vm.restarts.reset_backoff();
    // Recreated disks count as the first copy again.
    let copies = match keep_disks {
        true if draft.state().has(Feature::PoolCopiesSurviveFailover) => vm.copies.after_rebuild(),
        true => Copies::default(),
        false => vm.copies.clone(),
    };
    let updated =
        Vm { restarts, copies, disks_created: vm.disks_created && !keep_disks, ..Vm::clone(&vm) };
    let updated = forget_old_disks(draft, updated, keep_disks);
    let disks = match &vm.spec.pool {
        Some(pool) => format!("it finds its disks in pool {pool}"),
        None => format!("its disks are {} from the image", recreated(draft.state())),
    };
    let message = format!("{}; {disks}", stored_loss_message(&host));
    begin_operation(draft, &vm, updated, operation, message);
}

/// Writes the row of a VM that has left its lost host, and begins the failover's operation.
fn begin_operation(
    draft: &mut Draft,
    vm: &Vm,
    updated: Vm,
    operation: OperationId,
    message: String,
) {
    // An unfinished operation continues with the new instance.
    if vm.operation.is_some() {
        if updated != *vm {
            draft.put(updated);
        }
        return draft.recheck(Recheck::Readiness(vm.id));
    }
    if let Ok(opened) = operation::open(draft, operation, Kind::Failover, vm) {
        draft.put(updated);
        let priority = vm.spec.failover_priority;
        operation::accept(draft, Operation { message, priority, ..opened });
    }
}

/// Removes what a rebuild has left of a VM's disks, if they are recreated.
fn forget_old_disks(draft: &mut Draft, vm: Vm, are_recreated: bool) -> Vm {
    if !are_recreated || !draft.state().has(Feature::Rebuilds) {
        return vm;
    }
    snapshot::remove_all(draft, vm.id);
    vm.with_recreated_disks(draft.state())
}

/// Places a VM again after the provider preempted its machine, which also destroyed its disks.
pub(crate) fn recreate(draft: &mut Draft, id: VmId, operation: OperationId, reason: &str) {
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
    let should_run = match vm.desired {
        Desired::Running | Desired::Paused => true,
        Desired::Stopped | Desired::Killed => false,
    };
    // An unfinished operation continues with the new machine.
    if !should_run || vm.operation.is_some() {
        return draft.recheck(Recheck::Readiness(id));
    }
    if let Ok(opened) = operation::open(draft, operation, Kind::Failover, &vm) {
        let message =
            format!("{reason}; its disks are {} from the image", recreated(draft.state()));
        let priority = vm.spec.failover_priority;
        operation::accept(draft, Operation { message, priority, ..opened });
    }
}

/// The word for new disks in the messages of operations, which are stored.
fn recreated(state: &State) -> &'static str {
    released::wording(state.protocol_version, "recreated")
}

/// The message for a VM with failover `stay` whose guest has ended with its host, with the remedy if the host never
/// returns.
fn stay_message(state: &State, vm: &Vm) -> String {
    let (failover, disks) = match &vm.spec.pool {
        Some(pool) => ("restart", format!("with its disks in pool {pool}")),
        None if state.usable_checkpoint(vm).is_some() => ("restart", "from its replica".to_owned()),
        None => ("rebuild", "with disks recreated from its image".to_owned()),
    };
    let project = match &vm.project {
        project if *project == Name::default_project() => String::new(),
        project => format!(" --project {project}"),
    };
    if let Some(remedy) = hooks::remedy_for_loss(state, vm).filter(|_| failover == "rebuild") {
        return format!(
            "the VM waits for its host, since its failover is stay. If the host is gone for good, {remedy}"
        );
    }

    format!(
        "the VM waits for its host, since its failover is stay. If the host is gone for good, start the VM on \
         another host, {disks}: novacron vm update {}{project} --failover {failover}",
        vm.name
    )
}

/// The failover operation's message about the lost host. It is stored in the row, so changing it needs a new protocol.
fn stored_loss_message(host: &Host) -> String {
    let cause = match host.fencing_evidence() {
        Some(Evidence::Guard) if host.fencing() == Fencing::Watchdog => {
            "its guard has ended the guest, or its watchdog has reset it"
        }
        Some(Evidence::Guard) => "its guard has ended the guest",
        Some(Evidence::Agent) => "its power was cut by its fencing agent",
        Some(Evidence::Person) => "somebody has seen that it is off",
        None => "it is not known whether it runs",
    };
    format!("host {} was lost: {cause}", host.name)
}

/// Like [`stored_loss_message`], for messages that are shown but not stored.
fn loss_message(host: &Host) -> String {
    let cause = match host.fencing_evidence() {
        Some(Evidence::Agent) => "its fencing agent has powered it off",
        Some(Evidence::Person) => "an operator has confirmed that it is off",
        Some(Evidence::Guard) | None => return stored_loss_message(host),
    };
    format!("host {} was lost: {cause}", host.name)
}

/// The host of an instance, if the state of that host's guests is unknown.
fn lost_host<'a>(state: &'a State, instance: &Instance) -> Option<&'a Arc<Host>> {
    state.hosts.get(&instance.host).filter(|host| !host.is_guest_state_known())
}

/// Explains a deletion that is waiting for a host or a pool.
fn why_deleting(state: &State, vm: &Vm) -> Option<String> {
    let active = state.instance_of(vm.id);
    let mut remaining = [active, state.secondary_of(vm.id)].into_iter().flatten();
    if let Some(host) = remaining.find_map(|instance| lost_host(state, instance)) {
        return Some(format!(
            "host {0} is unreachable; the VM is deleted when the host is back, or for good, also in a pool, once you \
             have checked that the host is off: novacron host confirm-dead {0}",
            host.name
        ));
    }

    let pool = vm.spec.pool.as_ref().filter(|_| active.is_none())?;
    let can_remove = |host: &Arc<Host>| {
        host.is_reachable() && vm.copies.unused.iter().any(|copy| copy.is_accessible_from(host))
    };
    if !state.hosts.values().any(can_remove) {
        return Some(format!(
            "its disks are deleted once a host with its pool {pool} is reachable"
        ));
    }

    // A stuck deletion is no longer the VM's operation, but hosts keep trying.
    let deletion = vm.operation.and_then(|id| state.operations.get(&id)).or_else(|| {
        let deletions = state
            .operations
            .values()
            .filter(|row| row.kind == Kind::Delete && row.vm() == Some(vm.id));
        deletions.filter(|row| row.status == Status::Stuck).max_by_key(|row| row.ended_wall_ms)
    });
    Some(match deletion.filter(|deletion| !deletion.message.is_empty()) {
        Some(deletion) => deletion.message.clone(),
        None => format!("its disks are being deleted from pool {pool}"),
    })
}

/// Explains a VM whose guest has left for a migration target that is now unreachable.
fn why_migrating(state: &State, source: &Instance) -> Option<String> {
    let target = state.secondary_of(source.vm).filter(|_| source.phase == Phase::Yielded)?;
    let host = lost_host(state, target).filter(|_| !has_ended(state, target))?;
    Some(format!(
        "the guest has left for host {0}, which is unreachable; the VM continues when the host is back, or once you \
         have checked that the host is off: novacron host confirm-dead {0}",
        host.name
    ))
}

/// Explains a VM that may have a duplicate guest after a recovery, and names the hosts that it waits for.
fn why_recovering(state: &State, instance: &Instance) -> String {
    const NAMES_MAX: usize = 8;
    let hosts = state.possible_duplicate_hosts(instance);
    let mut names: Vec<&str> = hosts.map(|host| host.name.as_str()).collect();
    names.sort_unstable();
    let others = match names.len().saturating_sub(NAMES_MAX) {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    names.truncate(NAMES_MAX);
    format!(
        "the cluster was recovered, and the guest may still be running on a host that is not back; the VM continues \
         once each of these hosts has been back for {} s or is confirmed dead: {}{others}",
        limit::HOST_INSPECTION_MS / 1_000,
        names.join(", ")
    )
}

/// Why it is not known whether the VM's guest runs, and what would help; `None` when it is known.
#[must_use]
pub fn why_unknown(state: &State, vm: &Vm) -> Option<String> {
    if vm.deleting {
        return why_deleting(state, vm);
    }
    let instance = state.instance_of(vm.id)?;
    let mut zones = state.possible_duplicate_hosts(instance).filter_map(|host| host.zone());
    let on_hold = zones.find_map(|zone| {
        state.providers.get(&zone.provider).filter(|provider| provider.is_on_hold(state))
    });
    if let Some(provider) = on_hold {
        return Some(format!(
            "the cluster was recovered, and the VM may still be running in a machine of provider {0}; once you have \
             checked that it is not, and that no other cluster uses the account: novacron provider confirm {0}",
            provider.name
        ));
    }
    if state.may_run_elsewhere(instance) {
        return Some(why_recovering(state, instance));
    }
    let Some(host) = lost_host(state, instance) else {
        return why_migrating(state, instance).or_else(|| state.why_comparing(instance.host));
    };
    if has_ended(state, instance) {
        if let Some(reason) = replica::failover_obstacle(state, vm) {
            return Some(format!("{}; the VM waits for its host: {reason}", loss_message(host)));
        }
        if let Some(reason) = hooks::failover_hold(state, vm) {
            return Some(format!("{}; {reason}", loss_message(host)));
        }
        let stay_message = match vm.spec.failover {
            Failover::Stay => stay_message(state, vm),
            Failover::Rebuild if vm.is_spared_rebuild(state) => format!(
                "the VM waits for its host, since it is protected. To give up its disks: novacron vm-group \
                 unprotect {} --project {}",
                vm.name, vm.project
            ),
            Failover::Rebuild | Failover::Restart => {
                "if the VM should be running, it starts on another host in its turn".to_owned()
            }
        };
        return Some(format!("{}; {stay_message}", loss_message(host)));
    }
    if vm.wake.is_some() && instance.phase.is_powered_off() && vm.desired != Desired::Running {
        return Some(format!("host {} is unreachable; the guest was suspended before", host.name));
    }

    let missing = match (host.fencing(), vm.spec.failover) {
        (_, Failover::Stay) => "the VM's failover is stay, so its guest may still be running there",
        _ if state.is_far(host.node) => "it is far, so its guests run on if only the line is cut",
        (Fencing::None, Failover::Rebuild | Failover::Restart) => {
            "it has no guard that ends the guest"
        }
        (Fencing::Guard | Fencing::Watchdog, _) if !instance.guarded => {
            "its guard spares the guest until the next start"
        }
        (Fencing::Guard, Failover::Rebuild | Failover::Restart) => {
            "its guard has no watchdog, so the guest still runs if that guard hangs"
        }
        (Fencing::Watchdog, Failover::Rebuild | Failover::Restart) => {
            "its watchdog is not accepted as proof (failover-by-watchdog)"
        }
    };
    Some(format!(
        "host {0} is unreachable, and {missing}; the VM continues when the host is back, or once you have checked \
         that the host is off: novacron host confirm-dead {0}",
        host.name
    ))
}
