//! Effects: all the ways in which one resource's handler changes the rows of another.

use std::sync::Arc;

use crate::{
    Draft,
    advice::{self},
    alert, backup_store, canary, cluster, cost, credential,
    data_key::Resealed,
    deleted_vm,
    disk::{self, CopyReport, DiskOwner, Rollback},
    hooks, host,
    id::{BackupId, HostId, ImageId, NodeId, OperationId, ProviderId, TokenId, VmId, VolumeId},
    image,
    instance::{self, EndReason, Liveness, ObservedState, PlacementProposal, ReportSummary},
    issuer, location,
    member::{self, MemberKey},
    migration,
    name::Name,
    network, node,
    operation::{self, Operation, Progress},
    project,
    provider::{self, NewZone},
    receiver, released, remote,
    rental::Rental,
    snapshot, token, vm, volume,
};

/// A change that a handler requests in other rows, with the data needed to apply it.
#[derive(Clone, Debug)]
pub(crate) enum Effect {
    /// The leader's periodic tick: leases and deadlines may have expired.
    Tick,
    /// The protocol was raised, so rows of an older one are converted.
    Convert(released::Conversion),
    /// A VM group may need less of the money that is held for it.
    ReleaseHolds,
    /// A node joined with this token.
    TokenUsed(TokenId, NodeId),
    /// A node was removed: no node drives its hosts, and its copies of images are lost.
    NodeRemoved(NodeId),
    /// A node has become far or near.
    DistanceChanged(NodeId),
    /// A project was deleted.
    ProjectDeleted(Name),
    /// An image was deleted.
    ImageDeleted(ImageId),
    /// A provider, with this name and kind, has new zones. Each is a host.
    ZonesAdded(ProviderId, Name, Name, Vec<NewZone>),
    /// A provider has given up these zones.
    ZonesRemoved(Vec<HostId>),
    /// The provider of this name was deleted, and its zones with it.
    ProviderDeleted(Name, Vec<HostId>),
    /// There is a new data key, with which these secrets are sealed.
    Resealed(Resealed),
    /// An issuer was deleted, so it grants no more roles.
    IssuerDeleted(Name),
    /// A member's role was changed or removed, so its users must sign in again.
    MemberChanged(MemberKey),
    /// A provider refused a machine in this zone.
    MachineRefused(HostId, host::MachineRefusal),
    /// An admin updated a provider, perhaps after a quota was raised.
    ProviderUpdated(ProviderId),
    /// A provider's prices have changed, in this region or in all.
    PricesChanged(ProviderId, Option<String>),
    /// Another currency was chosen. Carries the price of a US dollar in the old and in the new one.
    CurrencyChanged(u64, u64),
    /// The setting `cpu-overcommit-percent` was set or reset.
    CpuOvercommitChanged,
    /// A project is billed by another label.
    CostLabelChanged(Name),
    /// An admin has set this project's policy for advice.
    AdvicePolicySet(Name),
    /// A user has given this VM more CPUs or memory.
    VmEnlarged(VmId),
    /// An image's disk was measured: the size in MiB to allocate for its VMs.
    DiskMeasured(ImageId, u32),
    /// A host's canary needs its next step. Carries ids for a new VM and a new operation.
    CanaryStep(HostId, VmId, OperationId),

    /// A foreign guest becomes a VM on its current host. Carries the rental if the machine is a provider's.
    Adopt(PlacementProposal, Option<Arc<Rental>>),
    /// The host has taken over an adopted guest, and observed this state.
    Adopted(VmId, ObservedState),
    /// A deleted VM gets an instance on its old host. Carries whether it was on hold.
    Undeleted(PlacementProposal, bool),
    /// A VM on this host is back from a deletion before a restore. Its disks may have changed since.
    CompareDisks(HostId),
    /// A host has reported the guest of a VM whose instance is from before a restore.
    GuestFound(VmId),
    /// A host has proved that only the attached VM has this volume.
    UserProved(VolumeId),
    /// This instance was removed.
    InstanceRemoved(Arc<instance::Instance>),
    /// After a restore, a VM that this state had on the first host was found on the second.
    FoundElsewhere(VmId, HostId, HostId),
    /// A VM without a host was placed.
    Placed(VmId),
    /// A waiting migration got its target.
    TargetReserved(VmId),
    /// This operation is to migrate a VM off a draining host.
    Evacuate(VmId, OperationId),
    /// This operation is to fail over a VM of a lost host.
    FailOver(VmId, OperationId),
    /// This operation is to delete a VM whose end has come.
    Expire(VmId, OperationId),
    /// A VM's machine was preempted. This operation recreates the VM, with this reason.
    Recreate(VmId, OperationId, String),
    /// A host has reported on a VM's instance.
    InstanceReported(ReportSummary),
    /// A VM's failed instance has no guest, so it holds no volume open.
    GuestAbsent(VmId),
    /// A host has more instances than it has capacity for.
    Overcommitted(HostId),
    /// A VM's disks were created in its pool, or are back from its deletion.
    DisksCreated(VmId),
    /// A deleted VM's disks were removed from its pool, under protocol 4 or 5.
    DisksRemoved(VmId),
    /// A step of a VM's operation failed for this reason. It is retried, unless it has failed too often.
    StepFailed(VmId, String),
    /// The work that one of a VM's instances waits for has made progress.
    WaitAdvanced(VmId),
    /// The progress of a migration's copy, and whether the guest left the source with a responding agent.
    MigrationProgress(VmId, Option<Progress>, bool),
    /// A guest ended while it was copied.
    CopyFailed(VmId, EndReason),
    /// The result of checking a migrated guest on its target.
    GuestValidated(VmId, Liveness),

    /// A host was opened, cordoned or set to drain.
    ScheduleChanged(HostId),
    /// This operation migrates VMs back to a host. Each VM comes with the id of its child operation.
    ReturnDrainedVms(HostId, Box<Operation>, Vec<(VmId, OperationId)>),
    /// This operation applies one action to these VMs, with a child operation for each.
    RunBatch(Box<Operation>, vm::BatchAction, Vec<(VmId, OperationId)>),
    /// A host's machine is shutting down, and its guests with it.
    HostShutdown(HostId),
    /// A host was removed, so pending work on volume files there is dropped.
    DropHostFiles(HostId),
    /// A host's progress with the volume that this operation moves.
    VolumeCopied(OperationId, CopyReport),
    /// A host has reported its progress with this copy of disks.
    DisksCopied(DiskOwner, u64, CopyReport),
    /// A host has removed this copy of disks. Reports of protocol 5 do not name the place.
    CopyRemoved(DiskOwner, u64, Option<disk::DiskPlace>),
    /// A host was removed. Carries the operation that was draining it, if any.
    HostRemoved(HostId, Option<OperationId>),

    /// An operation begins, and supersedes its VM's current one.
    BeginOperation(Box<Operation>),
    /// An operation that had ended resumes, and becomes its VM's current operation again.
    ResumeOperation(OperationId),
    /// An operation has ended, and releases the objects that were busy with it.
    OperationEnded(Arc<Operation>),
    /// An operation was cancelled or abandoned, so its VM's previous desired state is restored. Carries the operation
    /// as it was before it ended.
    RestoreDesired(Arc<Operation>),
    /// Rolls back a VM's migration, for this reason.
    RollBackMigration(VmId, String),
    /// The result of a notification: the receivers, or the error.
    Notified(OperationId, Result<String, String>),

    /// The cause of a VM's failed instance may have been fixed, so the instance is retried.
    RetryInstance(VmId),
    /// Whether the next start of a VM's guest boots from its CD.
    BootFromCdrom(VmId, bool),
    /// A change to a VM's disks was requested, possibly a rollback.
    Reconfigure(VmId, Option<Rollback>),
    /// A VM's next start continues from this memory, or boots.
    SetWake(VmId, Option<snapshot::Wake>),
    /// A VM has moved to another project.
    ProjectChanged(VmId),
    /// The spec for a VM's next start has changed.
    SpecChanged(VmId),
    /// A VM's running guest gets more vCPUs or memory.
    GrowGuest(VmId, vm::Growth),
    /// A waiting migration has no target, for this reason.
    NoTarget(VmId, String),

    /// A node has reported the progress of this operation's job, and the error of its last attempt.
    JobProgress(OperationId, Progress, String),
    /// This operation's job has succeeded, with this summary.
    JobDone(OperationId, String),
    /// This operation's job has failed, for this reason.
    JobFailed(OperationId, String),
    /// An operation has finished a step without a deadline, and gets its full time for the next.
    ExtendDeadline(OperationId),
    /// This backup of a VM is complete, so the snapshots of earlier backups are no longer needed.
    ReleaseBackupSnapshots(VmId, BackupId),
    /// A temporary VM or a passive copy is no longer needed.
    DiscardVm(vm::Spare),
}

impl Effect {
    /// Applies the effect.
    pub(crate) fn apply(self, draft: &mut Draft) {
        match self {
            Effect::Tick => cluster::tick(draft),
            Effect::Convert(conversion) => conversion.apply(draft),
            Effect::ReleaseHolds => cost::release_holds(draft),
            Effect::TokenUsed(id, by) => {
                token::mark_used(draft, id, by);
                crate::rented_host::record_join(draft, id, by);
            }
            Effect::NodeRemoved(id) => {
                host::node_removed(draft, id);
                image::forget_holder(draft, id);
                credential::revoke_of_node(draft, id);
                crate::authority::node_removed(draft);
            }
            Effect::DistanceChanged(id) => node::distance_changed(draft, id),
            Effect::ProjectDeleted(name) => {
                credential::forget_project(draft, &name);
                member::forget_project(draft, &name);
                alert::forget_project(draft, &name);
                volume::forget_project(draft, &name);
                cost::forget_project(draft, &name);
                advice::project_deleted(draft, &name);
                deleted_vm::project_deleted(draft, &name);
                image::project_deleted(draft, &name);
                network::project_deleted(draft, &name);
                remote::project_deleted(draft, &name);
                node::project_deleted(draft, &name);
            }
            Effect::ImageDeleted(id) => {
                provider::forget_image(draft, id);
                deleted_vm::image_deleted(draft, id);
            }
            Effect::ZonesAdded(id, name, kind, zones) => {
                host::add_zones(draft, id, &name, &kind, zones)
            }
            Effect::ZonesRemoved(zones) => {
                host::remove_zones(draft, zones);
                location::forget_removed_origins(draft);
                advice::recheck_savings(draft);
            }
            Effect::ProviderDeleted(name, zones) => {
                host::remove_zones(draft, zones);
                location::forget_removed_origins(draft);
                project::forget_provider(draft, &name);
                advice::provider_deleted(draft);
            }
            Effect::Resealed(resealed) => {
                provider::reseal(draft, resealed.providers);
                issuer::reseal(draft, resealed.issuers);
                backup_store::reseal(draft, resealed.stores);
                receiver::reseal(draft, resealed.receivers);
            }
            Effect::IssuerDeleted(name) => {
                member::forget_issuer(draft, &name);
                credential::revoke_logins(draft, |login| *login.issuer() == name);
            }
            Effect::MemberChanged(member) => {
                credential::revoke_logins(draft, |login| login.member == member);
            }
            Effect::MachineRefused(host, refusal) => host::back_off(draft, host, refusal),
            Effect::ProviderUpdated(provider) => host::clear_backoffs(draft, provider),
            Effect::PricesChanged(id, region) => {
                cost::reprice(draft, id, region.as_deref());
                advice::reprice_savings(draft, id, region.as_deref());
            }
            Effect::CurrencyChanged(old, new) => {
                cost::convert_bills(draft, old, new);
                advice::convert_savings(draft, old, new);
            }
            Effect::CpuOvercommitChanged => host::apply_cpu_overcommit(draft),
            Effect::CostLabelChanged(project) => cost::recheck_charges(draft, Some(&project)),
            Effect::VmEnlarged(vm) => advice::vm_enlarged(draft, vm),
            Effect::AdvicePolicySet(project) => advice::resume_policy(draft, &project),
            Effect::DiskMeasured(id, disk_mib) => image::allocate_image_disks(draft, id, disk_mib),
            Effect::CanaryStep(host, vm, operation) => {
                canary::take_step(draft, host, vm, operation)
            }
            Effect::Adopt(place, rental) => instance::adopt(draft, place, rental),
            Effect::Adopted(vm, observed) => vm::finish_adoption(draft, vm, observed),
            Effect::Undeleted(place, was_on_hold) => deleted_vm::resume(draft, &place, was_on_hold),
            Effect::GuestFound(vm) => crate::orphan::follow_guest(draft, vm),
            Effect::UserProved(volume) => crate::orphan::record_proof(draft, volume),
            Effect::CompareDisks(host) => crate::orphan::compare_again(draft, host, true),
            Effect::InstanceRemoved(instance) => volume::instance_removed(draft, &instance),
            Effect::FoundElsewhere(vm, from, to) => {
                volume::follow_vm(draft, vm, from, to);
                crate::orphan::compare_again(draft, to, false);
            }
            Effect::Placed(vm) => disk::vm_placed(draft, vm),
            Effect::TargetReserved(vm) => migration::prepare(draft, vm),
            Effect::Evacuate(vm, operation) => vm::evacuate(draft, vm, operation),
            Effect::FailOver(vm, operation) => vm::fail_over(draft, vm, operation),
            Effect::Expire(vm, operation) => vm::expire(draft, vm, operation),
            Effect::Recreate(vm, operation, reason) => vm::recreate(draft, vm, operation, &reason),
            Effect::InstanceReported(summary) => instance::reported(draft, summary),
            Effect::GuestAbsent(vm) => disk::release_volumes(draft, vm),
            Effect::Overcommitted(id) => host::mark_overcommitted(draft, id),
            Effect::DisksCreated(vm) => disk::record_created(draft, vm),
            Effect::DisksRemoved(vm) => released::protocol5::disks::record_disks_removed(draft, vm),
            Effect::WaitAdvanced(vm) => operation::restart_deadline(draft, vm),
            Effect::StepFailed(vm, reason) => operation::record_failure(draft, vm, &reason),
            Effect::MigrationProgress(vm, progress, agent) => {
                migration::record_progress(draft, vm, progress, agent)
            }
            Effect::CopyFailed(vm, ended) => migration::copy_failed(draft, vm, ended),
            Effect::GuestValidated(vm, liveness) => migration::guest_validated(draft, vm, liveness),
            Effect::ScheduleChanged(id) => host::schedule_changed(draft, id),
            Effect::ReturnDrainedVms(host, parent, moves) => {
                operation::return_drained_vms(draft, host, *parent, moves)
            }
            Effect::RunBatch(parent, action, vms) => vm::run_batch(draft, *parent, action, vms),
            Effect::HostShutdown(host) => vm::shut_down_with_host(draft, host),
            Effect::DropHostFiles(host) => disk::host_removed(draft, host),
            Effect::VolumeCopied(id, copied) => operation::copy_progress(draft, id, copied),
            Effect::DisksCopied(owner, copy, copied) => {
                disk::copy_progress(draft, owner, copy, copied)
            }
            Effect::CopyRemoved(owner, copy, place) => {
                disk::copy_removed(draft, owner, |location| location.matches(copy, place));
            }
            Effect::HostRemoved(id, drain) => hooks::host_removed(draft, id, drain),
            Effect::BeginOperation(operation) => operation::accept(draft, *operation),
            Effect::ResumeOperation(operation) => operation::occupy_vm(draft, operation),
            Effect::OperationEnded(operation) => hooks::operation_ended(draft, &operation),
            Effect::RestoreDesired(operation) => vm::restore_desired(draft, &operation),
            Effect::RollBackMigration(vm, reason) => {
                migration::mark_rolling_back(draft, vm, &reason);
            }
            Effect::Notified(operation, result) => {
                operation::record_notification(draft, operation, result)
            }
            Effect::RetryInstance(vm) => instance::retry_failed(draft, vm),
            Effect::BootFromCdrom(vm, is_set) => instance::set_boot_device(draft, vm, is_set),
            Effect::Reconfigure(vm, rollback) => disk::request_change(draft, vm, rollback),
            Effect::SetWake(vm, wake) => snapshot::set_wake(draft, vm, wake),
            Effect::ProjectChanged(vm) => hooks::project_changed(draft, vm),
            Effect::GrowGuest(vm, growth) => vm::grow_guest(draft, vm, growth),
            Effect::SpecChanged(vm) => instance::allocate(draft, vm),
            Effect::NoTarget(vm, reason) => migration::record_no_target(draft, vm, &reason),
            Effect::JobProgress(id, progress, message) => {
                operation::job_progress(draft, id, progress, &message)
            }
            Effect::JobDone(id, message) => operation::job_done(draft, id, &message),
            Effect::JobFailed(id, message) => operation::job_failed(draft, id, &message),
            Effect::ExtendDeadline(id) => operation::extend_deadline(draft, id),
            Effect::ReleaseBackupSnapshots(vm, newest) => {
                snapshot::release_for_backups(draft, vm, |_, backup| backup == newest)
            }
            Effect::DiscardVm(vm) => vm::discard(draft, vm),
        }
    }
}
