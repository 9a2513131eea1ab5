//! An index of VMs by their labels and by their anti-affinity rules. A query reads the VMs that it concerns, not the
//! project.

use imbl::OrdSet;
use newtype_uuid::GenericUuid;

use super::Vm;
use crate::{
    id::{Digest, VmId},
    label::{LabelKey, Labels, Selectors},
    name::Name,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LabelIndex {
    /// One entry for each label of a VM. A change copies dozens of entries, so they are small and plain.
    labels: OrdSet<(LabelHash, VmId)>,
    /// The `apart_from` of each VM that has one.
    selectors: Selectors<VmId>,
}

/// The hash of a project, a key and a value. It is cryptographic, so a crafted label cannot collide with another.
type LabelHash = u128;

fn hash(project: &Name, (key, value): (&LabelKey, &String)) -> LabelHash {
    // Neither a name nor a key has a `=`.
    let digest = Digest::sha256([project.as_str(), key.as_str(), value].join("=").as_bytes());
    digest.as_bytes().first_chunk().copied().map_or(0, u128::from_be_bytes)
}

/// The entries that one version of a VM has and the other has not.
fn entries_only_in(vm: Option<&Vm>, other: Option<&Vm>) -> impl Iterator<Item = (LabelHash, VmId)> {
    vm.into_iter().flat_map(move |vm| {
        let shared = other.filter(|other| other.project == vm.project).map(|it| &it.spec.labels);
        let labels = vm.spec.labels.iter();
        let own =
            labels.filter(move |(key, value)| shared.is_none_or(|it| it.get(*key) != Some(*value)));
        own.map(|label| (hash(&vm.project, label), vm.id))
    })
}

fn first_id() -> VmId {
    VmId::from_untyped_uuid(uuid::Uuid::nil())
}

fn last_id() -> VmId {
    VmId::from_untyped_uuid(uuid::Uuid::max())
}

/// Collects the shortest list. All advance together, so a common label is read only as far as the rarest one.
fn shortest<L: Iterator<Item = VmId>>(lists: impl Iterator<Item = L>) -> Vec<VmId> {
    let mut lists: Vec<_> = lists.map(|list| (list, Vec::new())).collect();
    while !lists.is_empty() {
        for (rest, found) in &mut lists {
            match rest.next() {
                Some(vm) => found.push(vm),
                None => return std::mem::take(found),
            }
        }
    }
    Vec::new()
}

impl LabelIndex {
    /// Replaces the entries of a VM whose row has changed.
    pub(crate) fn update(&mut self, old: Option<&Vm>, new: Option<&Vm>) {
        fn indexed(vm: &Vm) -> (&Name, &Labels, &Labels) {
            (&vm.project, &vm.spec.labels, &vm.spec.placement.apart_from)
        }
        if old.map(indexed) == new.map(indexed) {
            return;
        }
        for entry in entries_only_in(old, new) {
            self.labels.remove(&entry);
        }
        self.labels.extend(entries_only_in(new, old));
        let avoiding =
            [old, new].map(|vm| vm.filter(|vm| !vm.spec.placement.apart_from.is_empty()));
        self.selectors.shift(
            avoiding.map(|vm| vm.map(|vm| (&vm.project, &vm.spec.placement.apart_from, vm.id))),
        );
    }

    /// The VMs of a project that have the rarest label of a selector. They include all VMs that match it.
    pub(crate) fn candidates(&self, project: &Name, selector: &Labels) -> Vec<VmId> {
        let vms_with = |label| {
            let label = hash(project, label);
            self.labels.range((label, first_id())..=(label, last_id())).map(|entry| entry.1)
        };
        shortest(selector.iter().map(vms_with))
    }

    /// Like [`LabelIndex::candidates`], but without `vm` and at most `max`: first the older VMs, newest first, then the
    /// newer ones.
    pub(super) fn neighbours(&self, vm: &Vm, selector: &Labels, max: usize) -> Vec<VmId> {
        let vms_with = |label| {
            let label = hash(&vm.project, label);
            let older = self.labels.range((label, first_id())..=(label, vm.id)).rev();
            let newer = self.labels.range((label, vm.id)..=(label, last_id()));
            older.chain(newer).map(|entry| entry.1).filter(|id| *id != vm.id).take(max)
        };
        shortest(selector.iter().map(vms_with))
    }

    /// The VMs of a project whose `apart_from` matches these labels.
    pub(super) fn vms_avoiding(&self, project: &Name, labels: &Labels) -> Vec<VmId> {
        self.selectors.matching(project, labels)
    }
}
