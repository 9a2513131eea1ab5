//! The features that are asked before a host acts on a VM, and those that are told when something ends.
//!
//! Each function is one list. Its order is part of the protocol, so a new feature goes at the end.

mod data_places;

use crate::{
    Draft, Feature, State,
    advice::{self, AdviceSubject},
    alert, authority, backup, backup_store, canary, cost, credential, deleted_vm, disk,
    host::Host,
    id::{HostId, NodeId, OperationId, TokenId, VmId},
    instance::{Action, Instance},
    location, maintenance, member,
    name::Name,
    network,
    node::Far,
    operation::{self, Kind, Operation, Steering, Subject},
    recovery,
    rejected::{Reason, Rejected},
    remote, rented_host, replica, restore, shutdown,
    snapshot::{self, Snapshot},
    standby,
    vm::{self, Vm},
    volume,
    weekly::Schedule,
};

/// A point in [`State::next_action`] at which a feature may take over.
#[derive(Clone, Copy)]
pub(crate) enum Stage {
    /// Before an instance is released. It is the only stage of an instance that is not active.
    Release,
    /// Before the VM's operation has to wait for a worker.
    Queue,
    /// Before the instance is brought to the VM's desired state.
    Desired,
}

/// Returns the action that a feature needs instead of the usual one.
pub(crate) fn next_action(
    state: &State,
    vm: &Vm,
    instance: &Instance,
    stage: Stage,
) -> Option<Action> {
    match stage {
        // This host gets no event when the other instance changes.
        Stage::Release => {
            (!vm.deleting && state.awaits_replacement(instance)).then(|| state.poll())
        }
        Stage::Queue => remote::next_action(vm, instance),
        Stage::Desired => state.next_for_restoring(instance, vm),
    }
}

/// A reason why a guest must not start yet.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StartHold {
    /// It ends with a change that the VM's host sees.
    UntilEvent,
    /// Its end causes no event for the VM's host.
    Polled,
}

/// Asks whether a guest that should run must wait.
pub(crate) fn start_hold(state: &State, vm: &Vm) -> Option<StartHold> {
    if !vm.may_start() || state.awaits_standby(vm) || state.is_cutting_over(vm) {
        return Some(StartHold::UntilEvent);
    }

    let is_held = state.possible_owner(vm).is_some()
        || state.is_held_by_shutdown(vm)
        || state.starts_after(vm).is_some();
    is_held.then_some(StartHold::Polled)
}

/// Tells the features that would start a VM again that it was asked to stop.
pub(crate) fn stop_requested(draft: &mut Draft, vm: VmId) {
    shutdown::keep_stopped(draft, vm);
    maintenance::keep_stopped(draft, vm);
}

/// Whether a feature has a change that the guest gets only at its next start.
pub(crate) fn waits_for_reboot(state: &State, vm: &Vm) -> bool {
    vm.addresses.iter().any(|nic| state.awaits_restart(vm, nic))
}

/// Whether a feature has created a VM from its template, and chosen its failover.
pub(crate) const fn is_from_template(vm: &Vm) -> bool {
    vm.group.is_some()
}

/// Whether a feature may replace a VM without asking its user.
pub(crate) fn is_replaceable(vm: &Vm) -> bool {
    vm.group.as_ref().is_some_and(|member| !member.protected)
}

/// Returns why a feature keeps a VM from failing over yet.
pub(crate) fn failover_hold(state: &State, vm: &Vm) -> Option<&'static str> {
    recovery::failover_obstacle(state, vm)
}

/// Returns how a feature can bring a lost VM back with its data, as the end of a sentence.
pub(crate) fn remedy_for_loss(state: &State, vm: &Vm) -> Option<&'static str> {
    let has_backup = state.backups_of(vm.id).next().is_some();
    has_backup.then_some("restore the VM from its last backup: novacron recovery start STORE")
}

/// The ids of the objects that create VMs by themselves.
pub(crate) fn creators_of_vms(state: &State) -> impl Iterator<Item = uuid::Uuid> {
    state.vm_groups.keys().map(|id| *newtype_uuid::GenericUuid::as_untyped_uuid(id))
}

/// Returns why a host cannot have a VM's disks, as a phrase for a placement summary.
pub(crate) fn host_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    remote::host_refusal(state, vm, host)
        .or_else(|| restore::host_refusal(state, vm, host))
        .or_else(|| replica::host_refusal(state, vm, host))
        .or_else(|| rented_host::host_refusal(state, vm, host))
        .or_else(|| recovery::placement_obstacle(state, vm))
        .or_else(|| snapshot::host_refusal(state, vm, host))
}

/// Names something at the site that a VM needs beside it, and would lack on this far host.
pub(crate) fn site_tie(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let witness = || state.has_witness(vm).then(|| "the site that its witness watches".to_owned());
    network::site_tie(state, vm, host).or_else(witness)
}

/// The stores that a VM's host must open. One that a restored cluster has not read yet may be lost with the site.
pub(crate) fn stores_of<'a>(state: &'a State, vm: &'a Vm) -> impl Iterator<Item = &'a Name> {
    let restore = vm.restore.iter().map(|restore| &restore.store);
    let of_policy = state.backup_policy_of(vm).and_then(|policy| policy.rules.store.as_ref());

    let is_read =
        |name: &&Name| state.backup_stores.get(*name).is_none_or(|it| !state.needs_scan(it));
    restore.chain(of_policy.filter(is_read))
}

/// Precedes a change of a VM's end, and may refuse it.
pub(crate) fn changing_end(draft: &mut Draft, vm: &Vm) -> Result<(), Rejected> {
    crate::cloud_migration::share_end(draft, vm)
}

/// Precedes a user's deletion of a VM that is to be retained.
pub(crate) fn retaining(draft: &mut Draft, vm: VmId) {
    crate::cloud_migration::make_retainable(draft, vm);
}

/// Whether a passive VM is all that is left of its guest.
pub(crate) fn is_last_copy(state: &State, vm: &Vm) -> bool {
    crate::cloud_migration::is_last_copy(state, vm)
}

/// Whether a node is working on an operation, or will. Such an operation has no deadline: the node ends a job that
/// stalls.
pub(crate) fn is_attended(state: &State, operation: &Operation) -> bool {
    let vm = operation.vm().and_then(|vm| state.vms.get(&vm)).filter(|_| operation.ready);
    operation.kind == Kind::StoreJob
        || operation.kind == Kind::RemoteMigrate && vm.is_some_and(|vm| vm.is_in_transit())
        || operation.kind == Kind::RestoreBackup && vm.is_some_and(|vm| vm.restore.is_some())
        || operation.is_upload_in_progress(state)
        || operation.kind.is_cluster_wide()
        || vm.is_some_and(|vm| state.starts_after(vm).is_some())
}

/// Handles a user's request about an unfinished operation on the whole cluster.
pub(crate) fn steer(draft: &mut Draft, kind: Kind, steering: Steering) -> Result<(), Rejected> {
    if kind == Kind::Maintain {
        maintenance::steer(draft, steering)
    } else if kind == Kind::RotateCa {
        authority::steer(draft, steering)
    } else {
        shutdown::steer(draft)
    }
}

/// Refuses a user's change to the schedule of a host that a feature is working on.
pub(crate) fn ensure_host_free(draft: &Draft, host: &Host) -> Result<(), Rejected> {
    maintenance::ensure_not_in_turn(draft, host)?;
    rented_host::ensure_not_returning(draft, host)
}

/// Returns why a host must stay on, apart from its own reasons.
pub(crate) fn sleep_refusal(state: &State, host: &Host) -> Option<&'static str> {
    let maintenance =
        state.awaits_maintenance(host.node).then_some("a maintenance has not finished with it");
    maintenance.or_else(|| crate::network::gate_sleep_refusal(state, host))
}

/// Refuses a node that wants to join.
pub(crate) fn ensure_joinable(state: &State) -> Result<(), Rejected> {
    authority::ensure_joinable(state)
}

/// The work of a node that joins with this token, if a feature has decided that it is far.
pub(crate) fn work_of_joiner(state: &State, token: TokenId) -> Option<Far> {
    rented_host::work_of_joiner(state, token)
}

/// Refuses the removal of a node that a feature must remove itself.
pub(crate) fn ensure_removable(state: &State, node: NodeId) -> Result<(), Rejected> {
    rented_host::ensure_removable(state, node)
}

/// Whether a node runs in a rented machine.
pub(crate) fn is_rented(state: &State, node: NodeId) -> bool {
    state.rented_host_of(node).is_some()
}

/// Names a VM whose migration would fail with a new CA, because a program in its guest knows only the present one.
pub(crate) fn authority_user(state: &State) -> Option<&Name> {
    state.cloud_migrations.values().find(|row| row.step.is_before_boot()).map(|row| &row.name)
}

/// Whether a host can get a canary now, out of turn.
pub(crate) fn may_test(state: &State, host: HostId) -> bool {
    canary::may_begin(state, host)
}

/// Whether an operation has given its VM to another site, so that it cannot be undone.
pub(crate) fn is_handed_over(state: &State, operation: &Operation) -> bool {
    let vm = operation.vm().and_then(|vm| state.vms.get(&vm));
    vm.is_some_and(|vm| vm.was_handed_over_by(operation.id))
}

/// Refuses to delete a snapshot that a feature reads.
pub(crate) fn ensure_snapshot_unused(
    state: &State,
    vm: &Vm,
    row: &Snapshot,
) -> Result<(), Rejected> {
    standby::ensure_not_needed(vm, row)?;
    vm::ensure_not_cloned(state, row)?;
    backup::ensure_not_uploaded(state, row)
}

/// Whether the keys of disks can be derived, at least once the cluster's secrets are unlocked.
pub(crate) fn can_encrypt(state: &State) -> bool {
    state.data_key().is_some()
}

/// Refuses a role in a project that a feature has reserved.
pub(crate) fn ensure_open_to_roles(state: &State, project: &Name) -> Result<(), Rejected> {
    rented_host::ensure_open_to_roles(state, project)
}

/// Refuses if anybody has a role in a project.
pub(crate) fn ensure_no_roles(draft: &Draft, project: &Name) -> Result<(), Rejected> {
    credential::ensure_none_in_project(draft, project)?;
    member::ensure_none_in_project(draft, project)
}

/// Releases the VM, alerts or disks that an ended operation held.
pub(crate) fn operation_ended(draft: &mut Draft, ended: &Operation) {
    operation::release_vm(draft, ended);
    if ended.kind == Kind::Rebuild {
        vm::rebuild_ended(draft, ended);
    }
    if ended.kind == Kind::Notify {
        alert::notification_ended(draft, ended.id, ended.status);
    }
    if ended.kind == Kind::Move {
        disk::move_ended(draft, ended);
    }
    if let Subject::Backup { id, .. } = &ended.subject {
        backup::operation_ended(draft, *id, &ended.message);
    }
    if let Subject::Store { name } = &ended.subject {
        backup_store::operation_ended(draft, name, ended);
    }
}

/// Returns a VM that is being undeleted, without the knowledge that its deletion has outdated.
pub(crate) fn undeleted(state: &State, mut vm: Vm, is_stopped: bool) -> Vm {
    // It would start the VM at its next period.
    vm.schedule.take_if(|_| is_stopped && state.has(Feature::StoppedUndelete));
    standby::undeleted(state, vm)
}

/// Follows the deletion of a VM's row.
pub(crate) fn vm_deleted(draft: &mut Draft, vm: &Vm) {
    deleted_vm::record(draft, vm);
    snapshot::remove_all(draft, vm.id);
    volume::vm_deleted(draft, vm.id);
    network::vm_deleted(draft, vm.id);
    operation::vm_deleted(draft, vm.id, vm.operation);
    remote::vm_deleted(draft, vm);
}

/// Refuses a move to another project that would take a VM away from something of its present one.
pub(crate) fn ensure_free_of_project(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let problem = if let Some(address) = state.external_address_of(vm.id) {
        format!("has the external address {}; detach it first", address.name)
    } else if vm.replication().is_some() {
        format!("has a standby copy; give it the label {} first", standby::EXEMPT_LABEL)
    } else {
        return Ok(());
    };
    Err(Rejected::new(Reason::VmState, format!("VM {} {problem}", vm.name)))
}

/// Follows a VM's move to another project.
pub(crate) fn project_changed(draft: &mut Draft, vm: VmId) {
    advice::forget_vm(draft, vm);
    replica::project_changed(draft, vm);
}

/// Precedes a change of the prices of own hosts or of power.
pub(crate) fn changing_prices(draft: &mut Draft) {
    advice::recheck_savings(draft);
}

/// Precedes the deletion of a host's row.
pub(crate) fn removing_host(draft: &mut Draft, host: HostId) {
    canary::host_removed(draft, host);
}

/// Follows the deletion of a host's row. `drain` is its last drain.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId, drain: Option<OperationId>) {
    operation::host_removed(draft, host, drain);
    cost::host_removed(draft, host);
    advice::subject_changed(draft, AdviceSubject::Host(host));
    replica::host_removed(draft, host);
    draft.delete::<network::HostLink>(host);
    location::forget_removed_origins(draft);
}

/// The other host on which a VM would start if its own were lost.
pub(crate) fn failover_host(state: &State, vm: &Vm) -> Option<HostId> {
    Some(state.usable_checkpoint(vm)?.copy.host)
}

/// The times at which a VM runs, if a feature starts and stops it.
pub(crate) fn running_times(vm: &Vm) -> Option<Schedule> {
    vm.schedule.as_ref().map(|it| it.schedule.clone())
}

/// Whether the network plan connects a VM's NIC at this position, and so enforces its bandwidth.
pub(crate) fn is_in_network_plan(vm: &Vm, position: usize) -> bool {
    vm.addresses.iter().any(|address| usize::from(address.nic) == position)
}
