//! Dry run of creating or updating VMs. The commands are applied to a copy of the state, and the planner places the
//! result. Nothing is proposed.

use std::collections::BTreeMap;

use domain::{
    envelope::Command,
    id::VmId,
    limit,
    rejected::{Reason, Rejected, Violation},
    vm::{FIELDS, Failover, TakesEffect, VmCommand, VmSpec, needs_restart},
};
use proto::{convert, field::camel_case, v1};
use tonic::Status;

use super::{create_command, explain::show_host_fit, update};
use crate::api::{
    Api, call,
    change::new_id,
    errors,
    visible::{CallerView, Consequence, Effect},
};

/// Most VMs in one plan, and most networks.
const VMS_MAX: usize = 1_000;

/// Longest value shown, bytes. User data can be long.
pub(crate) const VALUE_BYTES_MAX: usize = 200;

/// A private copy of the state, and the results so far.
struct Plan {
    view: CallerView,
    rows: Vec<v1::PlannedVm>,
    /// Each VM's index in `rows`.
    row_indexes: BTreeMap<VmId, usize>,
    has_clones: bool,
}

impl Api {
    pub(super) async fn plan(
        &self,
        message: v1::PlanVmsRequest,
    ) -> Result<v1::PlanVmsResponse, Status> {
        check_count("vms", message.vms.len()).map_err(errors::rejected)?;

        let view = self.view(message.freshness.as_ref()).await?;
        let revision = view.revision();
        let planned = tokio::task::spawn_blocking(move || Plan::new(view, &message)).await;
        let planned = planned.map_err(|_| Status::internal("planning failed unexpectedly"))?;
        let vms = planned.map_err(errors::rejected)?.rows;

        let is_shown = |it: &v1::FieldChange| it.field.contains("user_data") && !it.old.is_empty();
        if vms.iter().flat_map(|row| &row.changes).any(is_shown) {
            call::note_user_data("");
        }
        Ok(v1::PlanVmsResponse { vms, revision })
    }
}

fn check_count(field: &str, count: usize) -> Result<(), Rejected> {
    if count > VMS_MAX {
        return Err(convert::invalid(field, format!("must be at most {VMS_MAX}")));
    }
    Ok(())
}

/// Creates or updates the networks in the view.
pub(crate) fn plan_networks(
    view: &mut CallerView,
    networks: &[v1::CreateNetworkRequest],
) -> Result<(), Rejected> {
    check_count("networks", networks.len())?;
    for network in networks {
        view.plan_network(network).map_err(|rejected| {
            let name = limit::truncate_to(&network.name, VALUE_BYTES_MAX);
            Rejected { message: format!("network {name}: {}", rejected.message), ..rejected }
        })?;
    }
    Ok(())
}

/// Marks the row as refused, with the reason.
pub(crate) fn refuse(row: &mut v1::PlannedVm, rejected: Rejected) {
    "refused".clone_into(&mut row.action);
    row.takes = String::new();
    row.message = rejected.message;
    let violations = rejected.violations.into_iter();
    row.violations = violations
        .map(|it| v1::FieldViolation { field: it.field, description: it.message })
        .collect();
}

/// Copies the losses and warnings of a dry run into the row.
pub(crate) fn add_effects(row: &mut v1::PlannedVm, outcome: v1::Outcome) {
    row.losses = outcome.losses;
    row.warnings = outcome.warnings;
}

/// Counts it as a loss if an update makes a VM easier to lose. An unchanged file can do that, by undoing another user's
/// change.
fn add_lost_safeguards(row: &mut v1::PlannedVm, old: &VmSpec, new: &VmSpec) {
    let mut lost = Vec::new();
    for warning in std::mem::take(&mut row.warnings) {
        match warning.what.as_str() {
            "unprotected" => lost.push((Effect::Deletable, warning.message)),
            "expiry" => lost.push((Effect::DeletedVolume, warning.message)),
            _ => row.warnings.push(warning),
        }
    }
    if new.failover == Failover::Rebuild && old.failover != Failover::Rebuild {
        let message = format!("VM {} gets new disks from its image if its host fails", row.name);
        lost.push((Effect::NoFailover, message));
    }

    for (effect, message) in lost {
        let (project, name) = (row.project.clone(), row.name.clone());
        row.losses.push(Consequence { effect, kind: "vm", project, name, message }.into());
    }
}

/// The values of fields before and after, as the API shows them.
fn field_changes(fields: &[String], old: &VmSpec, new: &VmSpec) -> Vec<v1::FieldChange> {
    let [old, new] = [old, new].map(|spec| serde_json::to_value(convert::vm::spec(spec)));
    let (Ok(old), Ok(new)) = (old, new) else { return Vec::new() };
    let value = |spec: &serde_json::Value, field: &str| {
        let value = spec.get(camel_case(field)).map(ToString::to_string).unwrap_or_default();
        limit::truncate_to(&value, VALUE_BYTES_MAX)
    };
    let change = |field: &String| v1::FieldChange {
        field: field.clone(),
        old: value(&old, field),
        new: value(&new, field),
    };
    fields.iter().map(change).collect()
}

/// Fills in the fields that an update changes, and when it takes effect.
/// `grown` is `old` with the vCPUs and the memory that the guest gets at once.
fn describe_update(row: &mut v1::PlannedVm, old: &VmSpec, grown: &VmSpec, new: &VmSpec) {
    // `FIELDS` compares only the parts of NICs that guests notice.
    let changed = FIELDS.iter().filter(|(field, _, differs)| {
        differs(old, new) || (*field == "nics" && old.nics != new.nics)
    });
    let changed: Vec<_> = changed.collect();
    // The API has times as text, and names them without a unit.
    let fields = changed.iter().map(|(field, ..)| field.trim_end_matches("_wall_ms").to_owned());
    row.fields = fields.collect();
    row.changes = field_changes(&row.fields, old, new);
    row.takes = match (changed.is_empty(), needs_restart(grown, new)) {
        (true, _) => String::new(),
        (false, true) => "next_start".to_owned(),
        (false, false) => "live".to_owned(),
    };
    let action = if changed.is_empty() { "unchanged" } else { "update" };
    action.clone_into(&mut row.action);
}

/// Adds every field that cannot change to a refusal, which names only the first.
fn with_immutable_fields(mut rejected: Rejected, old: &VmSpec, new: &VmSpec) -> Rejected {
    if rejected.reason == Reason::FieldImmutable {
        let changed = FIELDS.iter().filter(|(_, takes_effect, differs)| {
            *takes_effect == TakesEffect::Never && differs(old, new)
        });
        let paths = changed.map(|(field, ..)| format!("spec.{field}"));
        rejected.violations.extend(paths.map(|path| Violation::new(&path, "cannot be changed")));
    }
    rejected
}

impl Plan {
    fn new(mut view: CallerView, message: &v1::PlanVmsRequest) -> Result<Plan, Rejected> {
        // The VMs may use the new networks.
        plan_networks(&mut view, &message.networks)?;

        let mut plan =
            Plan { view, rows: Vec::new(), row_indexes: BTreeMap::new(), has_clones: false };
        for (index, desired) in message.vms.iter().enumerate() {
            plan.add_vm(index, desired.clone(), message.exact);
        }
        plan.place();

        if message.omit_secrets {
            plan.rows.iter_mut().for_each(convert::vm::omit_planned_secrets);
        }
        Ok(plan)
    }

    fn add_vm(&mut self, index: usize, desired: v1::WantedVm, is_exact: bool) {
        let v1::WantedVm { project, name, mut spec, from } = desired;
        if let (Ok(vm), Some(spec), None) = (self.view.vm(&project, &name), &mut spec, &from) {
            convert::vm::keep_hardware(spec, &vm.spec);
        }
        let mut row = v1::PlannedVm {
            project: self.view.project(&project).map_or(project.clone(), |it| it.to_string()),
            name: name.clone(),
            ..Default::default()
        };
        let request = v1::CreateVmRequest { project, name, spec, from, ..Default::default() };
        let decided = self.create_or_update(&request, &mut row, is_exact);
        match decided {
            Ok(vm) => drop(self.row_indexes.insert(vm, index)),
            Err(rejected) => refuse(&mut row, rejected),
        }
        self.rows.push(row);
    }

    /// Creates the VM, or updates the one that has its name. A clone is always new.
    fn create_or_update(
        &mut self,
        request: &v1::CreateVmRequest,
        row: &mut v1::PlannedVm,
        is_exact: bool,
    ) -> Result<VmId, Rejected> {
        let id = new_id();
        let command = create_command(request, &self.view, id, new_id())?;
        if let VmCommand::Create { project, name, spec, .. } = &command
            && let Some(vm) = self.view.vm_named(project, name).cloned()
        {
            let patch = update::patch(VmSpec::clone(spec), is_exact);
            let new = patch.clone().apply(&vm.spec);
            describe_update(row, &vm.spec, &self.view.spec_after_growth(&vm, &new), &new);

            self.view.skip_automatic_snapshot(vm.id);
            let update = VmCommand::Update { vm: vm.id, patch: Box::new(patch), etag: None };
            let previewed = self.view.preview(None, Command::Vm(update));
            let outcome =
                previewed.map_err(|rejected| with_immutable_fields(rejected, &vm.spec, &new))?;
            add_effects(row, outcome);
            add_lost_safeguards(row, &vm.spec, &new);
            return Ok(vm.id);
        }
        let mut outcome = self.view.preview(None, Command::Vm(command))?;

        // The other warnings depend on VMs that the plan may create later.
        outcome.warnings.retain(|warning| warning.what == "cloud_init");
        add_effects(row, outcome);
        "create".clone_into(&mut row.action);
        self.has_clones |= request.from.is_some();
        Ok(id)
    }

    /// Fills in each VM's current or planned host. Only callers with a cluster role see planned hosts, their prices,
    /// and why a VM is unplaceable. A project's members learn only that a VM is, and only in a plan with clones.
    fn place(&mut self) {
        let state = self.view.full_state().ok();
        let placement = state.map(|state| planner::place::place(state, usize::MAX));
        let redacted = || self.has_clones.then(|| self.view.redacted_placement());
        let placement = placement.or_else(redacted).unwrap_or_default();
        let planned: BTreeMap<_, _> = placement.placed.into_iter().collect();
        for (vm, index) in &self.row_indexes {
            let row = &mut self.rows[*index];
            let current = self.view.vm_by_id(*vm).and_then(|vm| self.view.host(vm));
            let planned_host = || Some(&state?.hosts.get(planned.get(vm)?)?.name);
            let host = current.map(|(name, _)| name).or_else(planned_host);
            row.host = host.map(ToString::to_string).unwrap_or_default();
            if let Some(reason) = placement.unplaceable.get(vm) {
                row.message = reason.to_string();
            }
            let Some(vm) = self.view.vm_by_id(*vm) else { continue };
            row.cost_micros_per_hour = self.view.micros_per_hour(vm);
            let Some(state) = state else { continue };
            let current_rental =
                state.instance_of(vm.id).map(|instance| instance.rental.as_deref().cloned());
            let rental = current_rental.unwrap_or_else(|| {
                let host = state.hosts.get(planned.get(&vm.id)?)?;
                state.rental(vm, host).ok()
            });
            if let Some(host) = planned.get(&vm.id).and_then(|host| state.hosts.get(host)) {
                row.cost_micros_per_hour = state.planned_micros_per_hour(vm, host);
            }
            row.rental = rental.map(|rental| convert::vm::rental(state, &rental));
            if self.row_indexes.len() == 1 {
                let results = planner::place::host_fits(state, vm).into_iter();
                row.hosts = results.filter_map(|it| show_host_fit(state, vm, it)).collect();
            }
        }
    }
}
