//! Effects: all the ways in which one resource's handler changes the rows of another.

use std::sync::Arc;

use crate::{
    Draft, alert, canary, cluster, credential,
    data_key::Resealed,
    disk::{self, Copied, Rollback, Whose},
    host,
    id::{HostId, ImageId, NodeId, OperationId, ProviderId, TokenId, VmId},
    image,
    instance::{self, Ended, Life, Observed, Place, Seen},
    issuer,
    member::{self, MemberKey},
    migration,
    name::Name,
    operation::{self, Operation, Progress},
    project,
    provider::{self, NewZone},
    rental::Rental,
    token, vm, volume,
};

/// A change that a handler requests in other rows, with the data needed to apply it.
#[derive(Clone, Debug)]
pub(crate) enum Consequence {
    /// Lease time has passed.
    TimePassed,
    /// Protocol 6 has come into force.
    UpgradeDisks,
    /// A node joined with this token.
    TokenUsed(TokenId, NodeId),
    /// A node was removed: no node drives its hosts, and its copies of images are lost.
    NodeGone(NodeId),
    /// A project was deleted.
    ProjectGone(Name),
    /// An image was deleted.
    ImageGone(ImageId),
    /// A provider was added, with its name and kind: each of its zones is a host.
    ZonesAdded(ProviderId, Name, Name, Vec<NewZone>),
    /// The provider of this name was deleted, and its zones with it.
    ProviderGone(Name, Vec<HostId>),
    /// There is a new data key, with which these secrets are sealed.
    Resealed(Resealed),
    /// An issuer was deleted, so it grants no more roles.
    IssuerGone(Name),
    /// A member's role was changed or removed, so its users must sign in again.
    MemberChanged(MemberKey),
    /// A provider refused a machine in this zone.
    OutOf(HostId, host::Refusal),
    /// An admin updated a provider, perhaps after a quota was raised.
    ProviderUpdated(ProviderId),
    /// An image's disk was measured: the size in MiB to allocate for its VMs.
    DiskMeasured(ImageId, u32),
    /// A host's canary needs its next step. Carries ids for a new VM and a new operation.
    CanaryTurn(HostId, VmId, OperationId),

    /// A foreign guest becomes a VM on its current host. Carries the rental if the machine is a provider's.
    Adopt(Place, Option<Arc<Rental>>),
    /// The host has taken over an adopted guest, and observed this state.
    Adopted(VmId, Observed),
    /// A VM without a host was placed.
    Placed(VmId),
    /// A waiting migration got its target.
    Reserved(VmId),
    /// This operation is to migrate a VM off a draining host.
    Evacuate(VmId, OperationId),
    /// This operation is to fail over a VM of a lost host.
    Relocate(VmId, OperationId),
    /// A VM's machine was preempted. This operation recreates the VM, with this reason.
    MakeAnew(VmId, OperationId, String),
    /// A host has reported on a VM's instance.
    Seen(Seen),
    /// A VM's failed instance has no guest, so it holds no volume open.
    GuestAbsent(VmId),
    /// A host has more instances than it has capacity for.
    Overbooked(HostId),
    /// A VM's disks were created in its pool.
    DisksMade(VmId),
    /// A deleted VM's disks were removed from its pool.
    DisksRemoved(VmId),
    /// A step of a VM's operation failed for this reason. It is retried, unless it has failed too often.
    Failed(VmId, String),
    /// The progress of a migration's copy, and whether the guest left the source with a responding agent.
    Copied(VmId, Option<Progress>, bool),
    /// A guest ended while it was copied.
    CopyFailed(VmId, Ended),
    /// The result of checking a migrated guest on its target.
    GuestShown(VmId, Life),

    /// A host was opened, cordoned or set to drain.
    Scheduled(HostId),
    /// This operation migrates VMs back to a host. Each VM comes with the id of its child operation.
    ComeBack(HostId, Box<Operation>, Vec<(VmId, OperationId)>),
    /// This operation applies one action to these VMs, with a child operation for each.
    Each(Box<Operation>, vm::Action, Vec<(VmId, OperationId)>),
    /// A host's machine is shutting down, and its guests with it.
    GoDown(HostId),
    /// A host was removed, so pending work on volume files there is dropped.
    VolumesGone(HostId),
    /// A host's progress with the volume that this operation moves.
    VolumeCopied(OperationId, Copied),
    /// A host has reported its progress with this copy of disks.
    DisksCopied(Whose, u64, Copied),
    /// A host has removed this copy of disks. Reports of protocol 5 do not name the place.
    CopyRemoved(Whose, u64, Option<disk::Place>),
    /// A host was removed. Carries the operation that was draining it, if any.
    HostGone(HostId, Option<OperationId>),

    /// An operation begins, and supersedes its VM's current one.
    Begin(Box<Operation>),
    /// An operation that had ended resumes, and becomes its VM's current operation again.
    GoOn(OperationId),
    /// An operation has ended, and releases the objects that were busy with it.
    Free(Arc<Operation>),
    /// An operation was cancelled or abandoned, so its VM's previous desired state is restored. Carries the operation
    /// as it was before it ended.
    TakeBack(Arc<Operation>),
    /// A migration is to be rolled back, for this reason.
    Unwind(VmId, String),
    /// The result of a notification: the receivers, or the error.
    Notified(OperationId, Result<String, String>),

    /// The cause of a VM's failed instance may have been fixed, so the instance is retried.
    TryInstanceAgain(VmId),
    /// A change to a VM's disks was requested, possibly a rollback.
    Reconfigure(VmId, Option<Rollback>),
    /// The spec for a VM's next start has changed.
    SpecChanged(VmId),
    /// A waiting migration has no target, for this reason.
    NoTarget(VmId, String),
}

impl Consequence {
    /// Applies the effect.
    pub(crate) fn carry_out(self, draft: &mut Draft) {
        match self {
            Consequence::TimePassed => cluster::pass_time(draft),
            Consequence::UpgradeDisks => disk::protocol5::upgrade(draft),
            Consequence::TokenUsed(id, by) => token::used(draft, id, by),
            Consequence::NodeGone(id) => {
                host::node_gone(draft, id);
                image::forget_holder(draft, id);
            }
            Consequence::ProjectGone(name) => {
                credential::forget(draft, &name);
                member::forget_project(draft, &name);
                alert::forget_project(draft, &name);
                volume::forget_project(draft, &name);
            }
            Consequence::ImageGone(id) => provider::forget_image(draft, id),
            Consequence::ZonesAdded(id, name, kind, zones) => {
                host::add_zones(draft, id, &name, &kind, zones)
            }
            Consequence::ProviderGone(name, zones) => {
                host::remove_zones(draft, zones);
                project::forget_provider(draft, &name);
            }
            Consequence::Resealed(resealed) => {
                provider::reseal(draft, resealed.providers);
                issuer::reseal(draft, resealed.issuers);
            }
            Consequence::IssuerGone(name) => {
                member::forget_issuer(draft, &name);
                credential::end_logins(draft, |login| *login.issuer() == name);
            }
            Consequence::MemberChanged(member) => {
                credential::end_logins(draft, |login| login.member == member);
            }
            Consequence::OutOf(host, refusal) => host::close(draft, host, refusal),
            Consequence::ProviderUpdated(provider) => host::reopen(draft, provider),
            Consequence::DiskMeasured(id, disk_mib) => image::count(draft, id, disk_mib),
            Consequence::CanaryTurn(host, vm, operation) => {
                canary::turn(draft, host, vm, operation)
            }
            Consequence::Adopt(place, rental) => instance::adopt(draft, place, rental),
            Consequence::Adopted(vm, observed) => vm::adopted(draft, vm, observed),
            Consequence::Placed(vm) => disk::placed(draft, vm),
            Consequence::Reserved(vm) => migration::prepare(draft, vm),
            Consequence::Evacuate(vm, operation) => vm::evacuate(draft, vm, operation),
            Consequence::Relocate(vm, operation) => vm::relocate(draft, vm, operation),
            Consequence::MakeAnew(vm, operation, why) => vm::make_anew(draft, vm, operation, &why),
            Consequence::Seen(seen) => instance::seen(draft, seen),
            Consequence::GuestAbsent(vm) => disk::release_volumes(draft, vm),
            Consequence::Overbooked(id) => host::mark_overbooked(draft, id),
            Consequence::DisksMade(vm) => disk::note_made(draft, vm),
            Consequence::DisksRemoved(vm) => disk::protocol5::cleared(draft, vm),
            Consequence::Failed(vm, why) => operation::failed(draft, vm, &why),
            Consequence::Copied(vm, progress, agent) => {
                migration::copied(draft, vm, progress, agent)
            }
            Consequence::CopyFailed(vm, ended) => migration::copy_failed(draft, vm, ended),
            Consequence::GuestShown(vm, life) => migration::shown(draft, vm, life),
            Consequence::Scheduled(id) => host::scheduled(draft, id),
            Consequence::ComeBack(host, whole, moves) => {
                operation::come_back(draft, host, *whole, moves)
            }
            Consequence::Each(whole, action, vms) => vm::each(draft, *whole, action, vms),
            Consequence::GoDown(host) => vm::go_down_with(draft, host),
            Consequence::VolumesGone(host) => disk::host_gone(draft, host),
            Consequence::VolumeCopied(id, copied) => operation::copied(draft, id, copied),
            Consequence::DisksCopied(of, copy, copied) => disk::copied(draft, of, copy, copied),
            Consequence::CopyRemoved(of, copy, place) => {
                disk::copy_removed(draft, of, |home| home.is(copy, place));
            }
            Consequence::HostGone(id, drain) => operation::host_gone(draft, id, drain),
            Consequence::Begin(operation) => operation::accept(draft, *operation),
            Consequence::GoOn(operation) => operation::occupy(draft, operation),
            Consequence::Free(operation) => operation::free(draft, &operation),
            Consequence::TakeBack(operation) => vm::take_back(draft, &operation),
            Consequence::Unwind(vm, why) => drop(migration::unwind(draft, vm, &why)),
            Consequence::Notified(operation, answer) => {
                operation::notified(draft, operation, answer)
            }
            Consequence::TryInstanceAgain(vm) => instance::try_again(draft, vm),
            Consequence::Reconfigure(vm, rollback) => disk::reconfigure(draft, vm, rollback),
            Consequence::SpecChanged(vm) => instance::book(draft, vm),
            Consequence::NoTarget(vm, why) => migration::no_target(draft, vm, &why),
        }
    }
}
