//! Dry run of creating or updating a VM group.

use std::collections::{BTreeMap, BTreeSet};

use domain::{envelope::Command, limit::truncate_to, rejected::Rejected, vm_group::VmGroupCommand};
use proto::{convert, v1};
use serde_json::Value;

use super::create_command;
use crate::api::{
    service::compute::vms::plan::{VALUE_BYTES_MAX, add_effects, plan_networks, refuse},
    visible::CallerView,
};

pub(super) fn plan(mut view: CallerView, message: &v1::PlanVmGroupRequest) -> v1::PlannedVm {
    let project =
        view.project(&message.project).map_or(message.project.clone(), |it| it.to_string());
    let mut row = v1::PlannedVm { project, name: message.name.clone(), ..Default::default() };
    if let Err(rejected) = create_or_update(&mut view, message, &mut row) {
        refuse(&mut row, rejected);
    }

    if message.omit_secrets {
        convert::vm::omit_planned_secrets(&mut row);
    }
    row
}

fn create_or_update(
    view: &mut CallerView,
    message: &v1::PlanVmGroupRequest,
    row: &mut v1::PlannedVm,
) -> Result<(), Rejected> {
    let v1::PlanVmGroupRequest { project, name, spec, networks, .. } = message;
    plan_networks(view, networks)?;
    let Ok(old) = view.vm_group(project, name) else {
        "create".clone_into(&mut row.action);
        let command = create_command(view, project, name, spec.as_ref())?;
        return view.preview(None, command).map(|outcome| add_effects(row, outcome));
    };
    let mut spec = spec.clone();
    if let Some(template) = spec.as_mut().and_then(|it| it.template.as_mut()) {
        convert::vm::keep_hardware(template, &old.template.spec);
    }
    let (template, rules) = view.read_group_spec(spec.as_ref(), Some(&old.template.spec))?;
    row.changes = changes(
        convert::vm_group::spec(&old.template.spec, &old.rules),
        convert::vm_group::spec(&template, &rules),
    );
    row.fields = row.changes.iter().map(|change| change.field.clone()).collect();
    let (action, takes) = match (template == *old.template.spec, rules == *old.rules) {
        (true, true) => ("unchanged", ""),
        (true, false) => ("update", "live"),
        (false, _) => ("update", "rollout"),
    };
    (row.action, row.takes) = (action.to_owned(), takes.to_owned());
    let (template, rules) = (Some(template.into()), Some(rules.into()));
    let command = VmGroupCommand::Update {
        group: old.id,
        template,
        rules,
        etag: None,
        rollout: Default::default(),
    };
    view.preview(None, Command::VmGroup(command)).map(|outcome| add_effects(row, outcome))
}

fn changes(old: v1::VmGroupSpec, new: v1::VmGroupSpec) -> Vec<v1::FieldChange> {
    let (old, new) = (fields(old), fields(new));
    let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    let changed = names.into_iter().filter(|name| old.get(*name) != new.get(*name));
    let changes = changed.map(|name| {
        let [old, new] = [&old, &new]
            .map(|it| truncate_to(it.get(name).map_or("", String::as_str), VALUE_BYTES_MAX));
        v1::FieldChange { field: name.clone(), old, new }
    });
    changes.collect()
}

/// Returns the JSON of each field that is set, by paths such as `max` and `template.memory_mib`.
fn fields(mut spec: v1::VmGroupSpec) -> BTreeMap<String, String> {
    let template = serde_json::to_value(spec.template.take());
    // JSON omits zeros.
    let mut fields = BTreeMap::from(["min", "max"].map(|name| (name.to_owned(), "0".to_owned())));
    for (prefix, json) in [("template.", template), ("", serde_json::to_value(spec))] {
        let Ok(Value::Object(values)) = json else { continue };
        for (name, value) in values {
            fields.insert(format!("{prefix}{}", snake_case(&name)), value.to_string());
        }
    }
    fields
}

fn snake_case(name: &str) -> String {
    let letters = name
        .chars()
        .flat_map(|it| [it.is_uppercase().then_some('_'), Some(it.to_ascii_lowercase())]);
    letters.flatten().collect()
}
