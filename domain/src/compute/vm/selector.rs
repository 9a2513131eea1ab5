//! Selects VMs by project and labels.

use std::cmp::Reverse;

use super::Vm;
use crate::{
    label::{self, Labels},
    name::Name,
};

/// The VMs of a project that have certain labels.
pub(crate) struct Selector<'a> {
    /// `None` selects the VMs of all projects.
    pub(crate) project: Option<&'a Name>,
    /// A VM must have all of them.
    pub(crate) labels: &'a Labels,
}

impl Selector<'_> {
    pub(crate) fn selects(&self, vm: &Vm) -> bool {
        self.matches(&vm.project, &vm.spec.labels)
    }

    pub(crate) fn matches(&self, project: &Name, labels: &Labels) -> bool {
        self.project.is_none_or(|own| own == project) && label::has_all(labels, self.labels)
    }

    /// Orders the policies that select a VM. The highest applies: most labels, then a project, then the first `name`.
    pub(crate) fn rank<'a>(&self, name: &'a Name) -> (usize, bool, Reverse<&'a Name>) {
        (self.labels.len(), self.project.is_some(), Reverse(name))
    }
}
