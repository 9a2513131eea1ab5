//! Warnings about the beginning of a migration to or from a cloud, and about the return to the VM that it has left behind.

use domain::{
    State,
    cloud_migration::{CloudMigration, KEPT_FOR_EVER, Step},
    id::OperationId,
    rental::format_per_hour,
    table::Row,
    vm::Vm,
};
use proto::v1;

use super::{about, project_option};
use crate::api::visible::CallerView;

impl CallerView {
    pub(super) fn migration_warnings(
        &self,
        before: &State,
        row: &Row<CloudMigration>,
    ) -> Vec<v1::Warning> {
        let warnings = match row {
            Row::Put(new) => match before.cloud_migrations.get(&new.id) {
                Some(old) => vec![self.kept_for_ever(old, new)],
                None => self.beginning(new),
            },
            Row::Delete(id) => self.activation(before, *id).unwrap_or_default(),
        };
        warnings.into_iter().flatten().collect()
    }

    fn beginning(&self, row: &CloudMigration) -> Vec<Option<v1::Warning>> {
        let Some(vm) = self.vm_by_id(row.source) else { return Vec::new() };
        vec![left_networks(vm, row), raised_limit(vm, row)]
    }

    fn kept_for_ever(&self, old: &CloudMigration, new: &CloudMigration) -> Option<v1::Warning> {
        let Step::Keep(kept, KEPT_FOR_EVER) = new.step else { return None };
        let vm = self.vm_by_id(kept).filter(|_| old.step != new.step)?;

        let is_rented = self.state().host_of(vm).is_some_and(|host| host.zone().is_some());
        let fate = if is_rented { "kept and billed" } else { "kept" };
        let message = format!(
            "VM {} has a newer disk of the guest, so it is {fate} until you delete it",
            vm.name
        );
        Some(about(vm, "kept_disks", message))
    }

    /// The schedule and the NIC return to an activated VM, but the name and the successor's labels do not.
    fn activation(&self, before: &State, id: OperationId) -> Option<Vec<Option<v1::Warning>>> {
        let row = before.cloud_migrations.get(&id)?;
        let Step::Keep(kept, _) = row.step else { return None };
        let vm = self.vm_by_id(kept).filter(|vm| vm.passive().is_none())?;

        let scheduled =
            format!("VM {} takes over the schedule of its successor, which may start it", vm.name);
        let scheduled = vm.schedule.as_ref().map(|_| about(vm, "schedule", scheduled));
        let after = self.state();
        Some(vec![scheduled, lost_name(after, vm, row), lost_ways_in(after, vm, row)])
    }
}

fn lost_name(state: &State, vm: &Vm, row: &CloudMigration) -> Option<v1::Warning> {
    row.nic.as_ref()?;
    let name = &row.name;

    let rename = format!("`novacron vm rename {} {name}{}`", vm.name, project_option(vm));
    let remedy = match state.vm_named(&vm.project, name) {
        Some(_) => format!("rename or delete VM {name}, and run {rename}"),
        None => format!("run {rename}"),
    };
    let message =
        format!("{name}.{}.internal does not lead to VM {}; {remedy}", vm.project, vm.name);
    Some(about(vm, "network", message))
}

fn lost_ways_in(state: &State, vm: &Vm, row: &CloudMigration) -> Option<v1::Warning> {
    let present = state.movable_nic(vm)?.ways_in();
    let lost: Vec<_> = row.nic.as_ref()?.ways_in().difference(&present).cloned().collect();

    let message = format!(
        "VM {} does not get back {}; check its firewalls, and then open what it needs",
        vm.name,
        lost.join(" and ")
    );
    (!lost.is_empty()).then(|| about(vm, "network", message))
}

fn left_networks(vm: &Vm, row: &CloudMigration) -> Option<v1::Warning> {
    let networks = vm.spec.named_networks().collect::<Vec<_>>().join(" and ");
    let leaves = !networks.is_empty() && !row.options.keeps_nic && !row.options.is_test;

    let message = format!(
        "VM {} leaves network {networks}, and loses its address and published ports; --keep-nic keeps them",
        vm.name
    );
    leaves.then(|| about(vm, "network", message))
}

fn raised_limit(vm: &Vm, row: &CloudMigration) -> Option<v1::Warning> {
    let old = vm.spec.rent.as_ref()?.price_max_micros_per_hour;
    let new = row.options.to.rent()?.price_max_micros_per_hour;

    let [from, to] = [old, new].map(format_per_hour);
    let message = format!(
        "the price limit of VM {} rises from {from} to {to}; --rent {from} keeps it",
        vm.name
    );
    (new > old).then(|| about(vm, "price_limit", message))
}
