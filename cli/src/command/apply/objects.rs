//! Plans the networks, firewalls, addresses, standbys and VMs' schedules of a manifest, and applies them around its VMs.

use anyhow::{Context, Result};
use client::v1;
use domain::patch::Patch;
use provision::text;
use serde_json::Value;

use super::{
    Change,
    joins::Joins,
    others::{self, new_row, settle},
};
use crate::{
    Session,
    command::{compute::vm, networking::network::if_exists},
    manifest::{Described, Manifest, VmManifest},
};

/// The planned result for one object.
pub(super) struct Step {
    pub(super) kind: &'static str,
    pub(super) row: v1::PlannedVm,
    /// The object to apply, if it is not left to `changes`.
    pub(super) object: Option<Described>,
    pub(super) changes: Vec<Change>,
}

impl Step {
    /// Returns a step that makes no change by itself.
    pub(super) const fn new(kind: &'static str, row: v1::PlannedVm) -> Step {
        Step { kind, row, object: None, changes: Vec::new() }
    }
}

/// The position of a change relative to the manifest's VMs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// Networks, which NICs need.
    Networks,
    /// Firewalls, so that no new VM is ever unprotected.
    Firewalls,
    /// Joins, once the firewalls are in place.
    Joins,
    /// Addresses, schedules and standbys, which need their VMs, and groups, whose VMs may need them.
    AfterVms,
}

/// Makes the changes of one stage, and stops at the first failure.
pub(super) async fn run(session: &Session, steps: &[Step], stage: Stage) -> Result<()> {
    for Step { kind, row, object, changes } in steps {
        let name = || format!("{kind} {}", row.name);
        let object_stage = match *kind {
            "network" => Stage::Networks,
            "firewall" => Stage::Firewalls,
            _ => Stage::AfterVms,
        };
        if let Some(object) = object.as_ref().filter(|_| stage == object_stage) {
            others::apply(session, object).await.with_context(name)?;
        }

        let changes_stage = if *kind == "network" { Stage::Joins } else { Stage::AfterVms };
        for change in changes.iter().filter(|_| stage == changes_stage) {
            change.clone().make(session).await.with_context(name)?;
            session.add_to_result("name", row.name.clone());
        }
    }
    Ok(())
}

/// Returns the new and changed networks, which the plan of the VMs must assume.
pub(super) fn assumed_networks(steps: &[Step]) -> Result<Vec<v1::CreateNetworkRequest>> {
    let mut networks = Vec::new();
    let accepted =
        steps.iter().filter(|step| step.kind == "network" && step.row.action != "refused");
    for network in accepted.filter_map(|step| step.object.as_ref()) {
        let mut fields = network.wanted(None);
        fields.retain(|_, value| !value.is_null());
        networks.push(serde_json::from_value(fields.into())?);
    }
    Ok(networks)
}

/// Compares each object with the cluster's, and asks whether the cluster would accept the changes.
pub(super) async fn plan(session: &Session, manifest: &mut Manifest) -> Result<Vec<Step>> {
    let mut objects = std::mem::take(&mut manifest.objects);
    let mut joins = Joins::take_from(&mut objects);
    let mut steps = Vec::new();
    for object in objects {
        let kind = object.kind.name.as_str();
        let mut step = Step::new(kind, new_row(object.project(), &object.name(), "create"));
        let mut checked = check(session, &object, &manifest.vms, &mut step.row).await;
        if step.row.action != "unchanged" {
            step.object = Some(object);
        }

        if checked.is_ok() && kind == "network" {
            checked = joins.plan(session, &mut step.row).await.map(|joins| step.changes = joins);
        }
        settle(kind, &mut step.row, checked)?;
        steps.push(step);
    }

    for vm in &manifest.vms {
        steps.extend(plan_schedule(session, vm).await?);
    }
    Ok(steps)
}

/// Checks an object as far as that is possible before the manifest's `vms` are applied.
async fn check(
    session: &Session,
    object: &Described,
    vms: &[VmManifest],
    row: &mut v1::PlannedVm,
) -> Result<()> {
    let checked = others::check(session, object, row).await;
    let is_named =
        |vm: &VmManifest| vm.project == object.project() && vm.name == text(&object.fields, "vm");
    if checked.is_ok() || !vms.iter().any(is_named) {
        return checked;
    }

    // The VM of an address, or its NIC, may not exist yet.
    let mut detached = object.clone();
    detached.fields.insert("vm".to_owned(), Value::Null);
    let mut planned = v1::PlannedVm::default();
    others::check(session, &detached, &mut planned).await?;

    row.losses = planned.losses;
    Ok(())
}

/// Returns the step that changes a VM's schedule; `None` if it stays.
async fn plan_schedule(session: &Session, wanted: &VmManifest) -> Result<Option<Step>> {
    let schedule = match &wanted.schedule {
        Patch::Keep => return Ok(None),
        Patch::Clear => None,
        Patch::Set(schedule) => Some(schedule.clone()),
    };
    let (project, name) = (wanted.project.clone(), wanted.name.clone());
    let vm = if_exists(vm::get(session, &project, &name).await)?;
    let [old, new] =
        [vm.as_ref().and_then(|vm| vm.schedule.as_ref()), schedule.as_ref()].map(|it| {
            it.map(|it| vm::schedule::with_zone(&it.times, &it.time_zone)).unwrap_or_default()
        });
    if old == new {
        return Ok(None);
    }
    let mut row = v1::PlannedVm {
        project: project.clone(),
        name: name.clone(),
        action: if old.is_empty() { "create" } else { "update" }.to_owned(),
        changes: vec![v1::FieldChange { field: "times".to_owned(), old, new }],
        ..Default::default()
    };
    let change =
        Change::ScheduleVm(v1::ScheduleVmRequest { mutation: None, project, vm: name, schedule });

    // The cluster can check only a VM that exists.
    if vm.is_some() {
        settle("schedule", &mut row, change.clone().check(session).await.map(drop))?;
    }
    Ok(Some(Step { changes: vec![change], ..Step::new("schedule", row) }))
}
