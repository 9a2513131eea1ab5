//! Validates a requested VM, reporting the problems of its name and its spec together.

use domain::{
    envelope::Command,
    id::VmId,
    name::Name,
    rejected::Rejected,
    vm::{VmCommand, VmSpec},
};
use proto::{convert, v1};

use crate::api::{change::mint, visible::Visible};

impl Visible {
    /// Reads the name and spec of a VM for `project`.
    pub(in crate::api) fn read_wanted(
        &self,
        project: &Name,
        name: &str,
        spec: Option<v1::VmSpec>,
    ) -> Result<(Name, VmSpec), Rejected> {
        let mut wrong = match convert::name("name", name) {
            Ok(name) => return Ok((name, convert::vm::read_spec(spec)?)),
            Err(wrong) => wrong,
        };
        // Validate the spec with a dry run, using the id as a valid name.
        let spec = convert::vm::read_spec(spec).and_then(|spec| {
            let id: VmId = mint();
            let (project, name) = (project.clone(), convert::name("name", &id.to_string())?);
            let (spec, operation) = (spec.into(), mint());
            let create = VmCommand::Create { vm: id, project, name, spec, start: true, operation };
            self.clone().try_out(None, Command::Vm(create))
        });
        wrong.violations.extend(spec.err().into_iter().flat_map(|spec| spec.violations));
        Err(Rejected::unless_empty(wrong.violations.clone()).err().unwrap_or(wrong))
    }
}
