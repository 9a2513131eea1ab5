//! Validates a requested VM, reporting the problems of its name and its spec together.

use domain::{
    envelope::Command,
    id::VmId,
    name::Name,
    rejected::Rejected,
    vm::{VmCommand, VmSpec},
};
use proto::{convert, v1};

use crate::api::{change::new_id, visible::CallerView};

impl CallerView {
    /// Reads the name and spec of a VM for `project`.
    pub(in crate::api) fn read_name_and_spec(
        &self,
        project: &Name,
        name: &str,
        spec: Option<v1::VmSpec>,
    ) -> Result<(Name, VmSpec), Rejected> {
        let mut rejected = match convert::name("name", name) {
            Ok(name) => return Ok((name, self.read_spec(spec)?)),
            Err(rejected) => rejected,
        };
        // Validate the spec with a dry run, using the id as a valid name.
        let spec = self.read_spec(spec).and_then(|spec| {
            let id: VmId = new_id();
            let (project, name) = (project.clone(), convert::name("name", &id.to_string())?);
            let (spec, operation) = (spec.into(), new_id());
            let create = VmCommand::Create { vm: id, project, name, spec, start: true, operation };
            self.clone().dry_run(None, Command::Vm(create))
        });
        rejected.violations.extend(spec.err().into_iter().flat_map(|spec| spec.violations));
        Err(Rejected::check_violations(rejected.violations.clone()).err().unwrap_or(rejected))
    }
}
