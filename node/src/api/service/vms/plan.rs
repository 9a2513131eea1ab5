//! Dry run of creating or updating VMs. The commands are applied to a copy of the state, and the planner places the
//! result. Nothing is proposed.

use std::collections::BTreeMap;

use domain::{
    envelope::Command,
    id::VmId,
    limit,
    name::Name,
    rejected::Rejected,
    vm::{FIELDS, SpecPatch, Takes, VmCommand, VmSpec},
};
use proto::{convert, v1};
use tonic::Status;

use super::show_verdict;
use crate::api::{Api, change::mint, errors, filter::camel, visible::Visible};

/// Most VMs in one plan.
const VMS_MAX: usize = 1_000;

/// Longest value shown, bytes. User data can be long.
const VALUE_BYTES_MAX: usize = 200;

/// A private copy of the state, and the results so far.
struct Plan {
    seen: Visible,
    rows: Vec<v1::PlannedVm>,
    /// Each VM's index in `rows`.
    places: BTreeMap<VmId, usize>,
}

impl Api {
    pub(super) async fn plan(
        &self,
        message: v1::PlanVmsRequest,
    ) -> Result<v1::PlanVmsResponse, Status> {
        if message.vms.len() > VMS_MAX {
            let rejected = convert::invalid("vms", format!("must be at most {VMS_MAX}"));
            return Err(errors::rejected(rejected));
        }
        let seen = self.view(message.freshness.as_ref()).await?;
        let revision = seen.revision();
        let planned = tokio::task::spawn_blocking(move || {
            let mut plan = Plan { seen, rows: Vec::new(), places: BTreeMap::new() };
            for (index, wanted) in message.vms.into_iter().enumerate() {
                plan.decide(index, wanted);
            }
            plan.place();
            plan.rows
        });
        let vms = planned.await.map_err(|_| Status::internal("planning failed unexpectedly"))?;
        Ok(v1::PlanVmsResponse { vms, revision })
    }
}

/// The values of fields before and after, as the API shows them.
fn changes(fields: &[String], old: &VmSpec, new: &VmSpec) -> Vec<v1::FieldChange> {
    let [old, new] = [old, new].map(|spec| serde_json::to_value(convert::vm::spec(spec)));
    let (Ok(old), Ok(new)) = (old, new) else { return Vec::new() };
    let value = |spec: &serde_json::Value, field: &str| {
        let value = spec.get(camel(field)).map(ToString::to_string).unwrap_or_default();
        limit::clip_to(&value, VALUE_BYTES_MAX)
    };
    let change = |field: &String| v1::FieldChange {
        field: field.clone(),
        old: value(&old, field),
        new: value(&new, field),
    };
    fields.iter().map(change).collect()
}

impl Plan {
    fn decide(&mut self, index: usize, wanted: v1::WantedVm) {
        let project = self.seen.project(&wanted.project);
        let mut row = v1::PlannedVm {
            project: project.as_ref().map_or(wanted.project, ToString::to_string),
            name: wanted.name,
            ..Default::default()
        };
        let read = || -> Result<(Name, Name, VmSpec), Rejected> {
            let project = project?;
            let (name, spec) = self.seen.read_wanted(&project, &row.name, wanted.spec)?;
            Ok((project, name, spec))
        };
        let decided = read().and_then(|(project, name, spec)| {
            let Some(vm) = self.seen.vm_named(&project, &name).cloned() else {
                let (vm, operation) = (mint(), mint());
                let create = VmCommand::Create {
                    vm,
                    project,
                    name,
                    spec: spec.into(),
                    start: true,
                    operation,
                };
                self.apply(create)?;
                "create".clone_into(&mut row.action);
                return Ok(vm);
            };
            let changed: Vec<_> =
                FIELDS.iter().filter(|(_, _, differs)| differs(&vm.spec, &spec)).collect();
            row.fields = changed.iter().map(|(field, ..)| (*field).to_owned()).collect();
            row.changes = changes(&row.fields, &vm.spec, &spec);
            let waits = changed.iter().any(|(_, takes, _)| *takes == Takes::NextStart);
            row.takes = match (changed.is_empty(), waits) {
                (true, _) => String::new(),
                (false, true) => "next_start".to_owned(),
                (false, false) => "live".to_owned(),
            };
            let action = if changed.is_empty() { "unchanged" } else { "update" };
            action.clone_into(&mut row.action);
            let patch = SpecPatch { whole: Some(Box::new(spec)), ..SpecPatch::default() };
            self.apply(VmCommand::Update { vm: vm.id, patch: Box::new(patch), etag: None })?;
            Ok(vm.id)
        });
        match decided {
            Ok(vm) => drop(self.places.insert(vm, index)),
            Err(rejected) => {
                "refused".clone_into(&mut row.action);
                row.takes = String::new();
                row.message = rejected.message;
                let violations = rejected.violations.into_iter();
                row.violations = violations
                    .map(|it| v1::FieldViolation { field: it.field, description: it.message })
                    .collect();
            }
        }
        self.rows.push(row);
    }

    fn apply(&mut self, command: VmCommand) -> Result<(), Rejected> {
        self.seen.try_out(None, Command::Vm(command)).map(drop)
    }

    /// Fills in each VM's current or planned host. Only callers with a cluster role see planned hosts and why a VM is
    /// unplaceable.
    fn place(&mut self) {
        let state = self.seen.whole().ok();
        let placement = state.map(|state| planner::place::place(state, usize::MAX));
        let placement = placement.unwrap_or_default();
        let planned: BTreeMap<_, _> = placement.placed.into_iter().collect();
        for (vm, index) in &self.places {
            let row = &mut self.rows[*index];
            let here = self.seen.vm_of(*vm).and_then(|vm| self.seen.host(vm));
            let there = || Some(&state?.hosts.get(planned.get(vm)?)?.name);
            let host = here.map(|(name, _)| name).or_else(there);
            row.host = host.map(ToString::to_string).unwrap_or_default();
            if let Some(reason) = placement.unplaceable.get(vm) {
                row.message = reason.to_string();
            }
            let Some((state, vm)) = state.zip(self.seen.vm_of(*vm)) else { continue };
            let own = state.instance_of(vm.id).map(|instance| instance.rental.as_deref().cloned());
            let rental = own.unwrap_or_else(|| {
                let host = state.hosts.get(planned.get(&vm.id)?)?;
                state.rental(vm, host).ok()
            });
            row.rental = rental.map(|rental| convert::vm::rental(state, &rental));
            if self.places.len() == 1 {
                let verdicts = planner::place::verdicts(state, vm).into_iter();
                row.hosts = verdicts.filter_map(|it| show_verdict(state, it)).collect();
            }
        }
    }
}
