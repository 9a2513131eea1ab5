//! Selects VMs by project and labels.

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
        self.project.is_none_or(|project| *project == vm.project)
            && label::has_all(&vm.spec.labels, self.labels)
    }
}
