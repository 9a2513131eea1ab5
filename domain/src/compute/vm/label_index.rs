//! An index of VMs by their labels and by their anti-affinity rules. A query reads the VMs that it concerns, not the
//! project.

use imbl::OrdSet;
use newtype_uuid::GenericUuid;

use super::Vm;
use crate::{
    id::VmId,
    label::{Label, Labels, Selectors, label_pairs},
    name::Name,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LabelIndex {
    /// One entry for each label of a VM, by project.
    labels: OrdSet<(Name, Label, VmId)>,
    /// The `apart_from` of each VM that has one.
    selectors: Selectors<VmId>,
}

fn first_id() -> VmId {
    VmId::from_untyped_uuid(uuid::Uuid::nil())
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
        let labels = |vm: &Vm| -> Vec<_> {
            label_pairs(&vm.spec.labels).map(|label| (vm.project.clone(), label, vm.id)).collect()
        };
        for entry in old.into_iter().flat_map(labels) {
            self.labels.remove(&entry);
        }
        self.labels.extend(new.into_iter().flat_map(labels));
        let avoiding =
            [old, new].map(|vm| vm.filter(|vm| !vm.spec.placement.apart_from.is_empty()));
        self.selectors.shift(
            avoiding.map(|vm| vm.map(|vm| (&vm.project, &vm.spec.placement.apart_from, vm.id))),
        );
    }

    /// The VMs of a project that have the rarest label of a selector. They include all VMs that match it.
    pub(crate) fn candidates(&self, project: &Name, selector: &Labels) -> Vec<VmId> {
        let vms_with = |label: Label| {
            let found = self.labels.range((project.clone(), label.clone(), first_id())..);
            found
                .take_while(move |(owner, it, _)| owner == project && *it == label)
                .map(|entry| entry.2)
        };
        shortest(label_pairs(selector).map(vms_with))
    }

    /// Like [`LabelIndex::candidates`], but without `vm` and at most `max`: first the older VMs, newest first, then the
    /// newer ones.
    pub(super) fn neighbours(&self, vm: &Vm, selector: &Labels, max: usize) -> Vec<VmId> {
        let last_id = VmId::from_untyped_uuid(uuid::Uuid::max());
        let vms_with = |label: Label| {
            let key = |id| (vm.project.clone(), label.clone(), id);
            let older = self.labels.range(key(first_id())..=key(vm.id)).rev();
            let newer = self.labels.range(key(vm.id)..=key(last_id));
            older.chain(newer).map(|entry| entry.2).filter(|id| *id != vm.id).take(max)
        };
        shortest(label_pairs(selector).map(vms_with))
    }

    /// The VMs of a project whose `apart_from` matches these labels.
    pub(super) fn vms_avoiding(&self, project: &Name, labels: &Labels) -> Vec<VmId> {
        self.selectors.matching(project, labels)
    }
}
