//! VM groups. A caller with a project role reads only that project's groups.

use actors::GroupLoads;
use domain::{
    id::VmGroupId,
    name::Name,
    rejected::Rejected,
    vm::VmSpec,
    vm_group::{Rules, Target, VmGroup},
};
use planner::vm_group::measured_members;
use proto::{convert, v1};

use super::CallerView;
use crate::{
    api::{errors::Refused, find_by_id_or_name},
    clock::wall_ms,
};

impl CallerView {
    pub(in crate::api) fn vm_group(&self, project: &str, text: &str) -> Result<&VmGroup, Refused> {
        let project = self.project(project)?;
        let found = find_by_id_or_name(
            text,
            |id: VmGroupId| self.state().vm_groups.get(&id).filter(|row| row.project == project),
            |name| self.state().vm_group_named(&project, &name),
        );
        found.map(|row| &**row).ok_or_else(|| self.not_found_in(&project, "VM group", text))
    }

    /// The visible groups of one project or of all, ordered by project and name.
    pub(in crate::api) fn vm_groups(
        &self,
        project: Option<Name>,
    ) -> impl Iterator<Item = &VmGroup> {
        let projects =
            self.projects().filter(move |it| project.as_ref().is_none_or(|one| *one == it.name));
        projects.flat_map(|it| self.state().vm_groups_in(&it.name)).map(|row| &**row)
    }

    /// Finds the group if the caller may post its load. This is the only check of a credential with `only`.
    pub(in crate::api) fn vm_group_for_load(
        &self,
        project: &str,
        name: &str,
    ) -> Result<&VmGroup, Refused> {
        let (project, name) = (self.project(project)?, convert::name("vm_group", name)?);
        Ok(self.state().authorize_load(&self.caller.principal, wall_ms(), &project, &name)?)
    }

    /// Reads a group's template and rules. `old` is the template that it replaces.
    pub(in crate::api) fn read_group_spec(
        &self,
        spec: Option<&v1::VmGroupSpec>,
        old: Option<&VmSpec>,
    ) -> Result<(VmSpec, Rules), Rejected> {
        let mut spec = spec.cloned();
        spec.iter_mut().flat_map(|it| &mut it.template).for_each(|it| self.replace_ids(it));

        let (template, rules) =
            convert::vm_group::read_spec(self.state(), spec.as_ref(), wall_ms())?;
        crate::api::cloud_init::check(&template, old)?;
        Ok((template, rules))
    }

    pub(in crate::api) fn has_vm_group(&self, project: &Name, name: &Name) -> bool {
        self.state().vm_group_named(project, name).is_some()
    }

    /// A group as the caller may see it. Its templates are redacted like the spec of a VM.
    pub(in crate::api) fn show_vm_group(&self, row: &VmGroup, loads: &GroupLoads) -> v1::VmGroup {
        let mut group = convert::vm_group::vm_group(self.state(), row);
        group.load = loads.load(row).and_then(|load| match row.rules.target? {
            Target::LoadMillis(_) => Some(load),
            Target::CpuPercent(_) => {
                let vcpus: u32 = measured_members(self.state(), row).map(|vm| vm.spec.vcpus).sum();
                (vcpus > 0).then(|| (load * 100.0 / f64::from(vcpus)).min(100.0))
            }
        });
        self.redact_message(&mut group.message);
        let template = group.spec.as_mut().and_then(|spec| spec.template.as_mut());
        group.hidden = self.redact_spec(template, "spec.template");
        if let Some(rollback) = &mut group.rollback {
            self.redact_message(&mut rollback.message);
            group.hidden.extend(self.redact_spec(rollback.template.as_mut(), "rollback.template"));
        }
        group
    }

    /// The group's latest changes, newest first.
    pub(in crate::api) fn vm_group_activities(&self, row: &VmGroup) -> Vec<v1::VmGroupActivity> {
        let mut activities = convert::vm_group::activities(row);
        activities.iter_mut().for_each(|activity| self.redact_message(&mut activity.message));
        activities
    }

    /// Explains the group's number of VMs.
    pub(in crate::api) fn explain_vm_group(
        &self,
        row: &VmGroup,
        loads: &GroupLoads,
    ) -> v1::VmGroupExplanation {
        let explanation = loads.explain(self.state(), row);
        let reasons = explanation.reasons.iter().map(|reason| v1::VmGroupReason {
            source: reason.source.as_str().to_owned(),
            count: reason.count,
            message: reason.detail.clone(),
            decisive: reason.source == explanation.decided_by,
        });
        let mut notes = explanation.notes.clone();
        notes.extend(self.state().group_problem(row));
        notes.iter_mut().for_each(|note| self.redact_message(note));
        v1::VmGroupExplanation {
            desired: explanation.count,
            summary: explanation.summary(),
            reasons: reasons.collect(),
            notes,
        }
    }
}
