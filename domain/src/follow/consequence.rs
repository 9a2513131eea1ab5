//! What a rule wants of rows that are not its own noun's: each way in which one noun changes another.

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

/// Something that follows from what a rule has decided, with all that is needed to do it.
#[derive(Clone, Debug)]
pub(crate) enum Consequence {
    /// Lease time has passed.
    TimePassed,
    /// Protocol 6 has come into force.
    UpgradeDisks,
    /// A node joined with this token.
    TokenUsed(TokenId, NodeId),
    /// A node was removed: nobody drives its hosts, and its copies of images are gone.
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
    /// An issuer was deleted: nobody has a role through it any more.
    IssuerGone(Name),
    /// A member has another role, or none: whoever signed in as that does so again.
    MemberChanged(MemberKey),
    /// A provider refused a machine in this zone.
    OutOf(HostId, host::Refusal),
    /// An admin updated a provider, perhaps after a quota was raised.
    ProviderUpdated(ProviderId),
    /// An image's disk has this size, MiB, which its VMs book.
    DiskMeasured(ImageId, u32),
    /// It is a host's turn to have its canary made, deleted or judged; with ids for a new VM and an operation.
    CanaryTurn(HostId, VmId, OperationId),

    /// A guest becomes a VM on the host that it is on, with its machine if that is a provider's.
    Adopt(Place, Option<Arc<Rental>>),
    /// A guest that became a VM was taken over by its host, which sees it so.
    Adopted(VmId, Observed),
    /// A VM that had no host has one.
    Placed(VmId),
    /// A migration that waits has its target.
    Reserved(VmId),
    /// A guest is to leave a host that is being drained, by this operation.
    Evacuate(VmId, OperationId),
    /// A VM of a lost host is to start elsewhere, by this operation.
    Relocate(VmId, OperationId),
    /// The provider took a VM's machine back, and why it is made anew by this operation.
    MakeAnew(VmId, OperationId, String),
    /// A host has reported of a VM's instance.
    Seen(Seen),
    /// A VM's failed instance has no guest, so it holds no volume open.
    GuestAbsent(VmId),
    /// A host has more instances than it has capacity for.
    Overbooked(HostId),
    /// A VM's disks were made in its pool.
    DisksMade(VmId),
    /// The disks of a VM that is deleted were removed from its pool.
    DisksRemoved(VmId),
    /// What a VM's operation wants has failed, and why. It is tried again, unless it has failed too often.
    Failed(VmId, String),
    /// How far the copying of a guest is, and whether the guest has left with an agent that answered.
    Copied(VmId, Option<Progress>, bool),
    /// A guest ended while it was copied.
    CopyFailed(VmId, Ended),
    /// A guest shows whether it works where it has come.
    GuestShown(VmId, Life),

    /// A host was opened, cordoned or is to be drained.
    Scheduled(HostId),
    /// Guests come back to a host, by this operation; each with the id of its part.
    ComeBack(HostId, Box<Operation>, Vec<(VmId, OperationId)>),
    /// By this operation these VMs do the same, each by a part of its own.
    Each(Box<Operation>, vm::Action, Vec<(VmId, OperationId)>),
    /// A host's machine goes down, and its guests with it.
    GoDown(HostId),
    /// A host was removed, and with it what hosts were still to do with files of volumes there.
    VolumesGone(HostId),
    /// How far a host has copied the volume that this operation moves.
    VolumeCopied(OperationId, Copied),
    /// A host has reported its progress with this copy of disks.
    DisksCopied(Whose, u64, Copied),
    /// A host has removed this copy of disks. Reports of protocol 5 do not name the place.
    CopyRemoved(Whose, u64, Option<disk::Place>),
    /// A host was removed, which this operation drained.
    HostGone(HostId, Option<OperationId>),

    /// An operation begins, and takes the place of the one that its VM has.
    Begin(Box<Operation>),
    /// An operation that had ended goes on: its VM is busy with it.
    GoOn(OperationId),
    /// An operation has ended: what was busy with it is free.
    Free(Arc<Operation>),
    /// An operation was cancelled or abandoned: what was wanted of its VM before is wanted again. This is the operation
    /// as it was until then.
    TakeBack(Arc<Operation>),
    /// A migration is to be undone, and why.
    Unwind(VmId, String),
    /// Receivers of alerts were told, or why not.
    Notified(OperationId, Result<String, String>),

    /// The cause may be gone for which a VM's instance failed: it is made once more.
    TryInstanceAgain(VmId),
    /// Something was asked of a VM's disks, perhaps a way back.
    Reconfigure(VmId, Option<Rollback>),
    /// What a VM starts with next has changed.
    SpecChanged(VmId),
    /// A migration that waits finds no target, and why.
    NoTarget(VmId, String),
}

impl Consequence {
    /// Changes the rows that it is about.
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
