//! VMs.

use actors::{LocalHost, gate::TunnelledGuest};
use domain::{
    host::{Capability, Host},
    id::{HostId, ImageId, NodeId, VmId},
    instance::Instance,
    name::Name,
    principal::Role,
    rejected::Rejected,
    vm::{Phase, Vm, VmSpec, redact_hosts},
};
use planner::place::Placement;
use proto::{convert, v1};

use super::CallerView;
use crate::api::{call, errors::Refused, find_by_id_or_name, search_terms::SearchTerms};

impl CallerView {
    /// Whether a VM's guest is being copied away from a host, or is on another one by now.
    pub(in crate::api) fn is_leaving(&self, vm: VmId, host: HostId) -> bool {
        let state = self.state();
        state.migration_of(vm).is_some_and(|(_, it)| it.step == domain::operation::Step::Copy)
            || state.instance_of(vm).is_some_and(|instance| instance.network_host() != Some(host))
    }

    /// A VM by its name in a project, or by its id.
    pub(in crate::api) fn vm(&self, project: &str, text: &str) -> Result<&Vm, Refused> {
        let project = self.project(project)?;
        call::note_default_subject(&project, text);
        let found = find_by_id_or_name(
            text,
            |id: VmId| self.vm_by_id(id).filter(|vm| vm.project == project),
            |name| self.vm_named(&project, &name),
        );
        found.ok_or_else(|| self.not_found_in(&project, "VM", text))
    }

    /// Resolves the projects of a list; `-` means all that the caller may see.
    pub(in crate::api) fn projects_of(&self, text: &str) -> Result<Vec<&Name>, Refused> {
        let one = self.project_or_all(text)?;
        let rows = self.projects().map(|project| &project.name);
        Ok(rows.filter(|name| one.as_ref().is_none_or(|one| one == *name)).collect())
    }

    /// Resolves a project name or `-`. `None` means all projects, for a cluster role.
    pub(in crate::api) fn project_or_all(&self, text: &str) -> Result<Option<Name>, Refused> {
        if text == "-" { Ok(self.caller_project().cloned()) } else { self.project(text).map(Some) }
    }

    pub(in crate::api) fn vm_by_id(&self, id: VmId) -> Option<&Vm> {
        self.state().vms.get(&id).map(|vm| &**vm).filter(|vm| self.sees_row(*vm))
    }

    pub(in crate::api) fn vm_named(&self, project: &Name, name: &Name) -> Option<&Vm> {
        let found = self.state().vm_named(project, name).map(|vm| &**vm);
        found.filter(|vm| self.sees_row(*vm))
    }

    /// See [`State::spec_after_growth`](domain::State::spec_after_growth).
    pub(in crate::api) fn spec_after_growth(
        &self,
        vm: &Vm,
        new: &domain::vm::VmSpec,
    ) -> std::sync::Arc<domain::vm::VmSpec> {
        self.state().spec_after_growth(vm, new)
    }

    /// A project's VMs, ordered by name, starting at `first` if given.
    pub(in crate::api) fn vms_from(
        &self,
        project: &Name,
        first: Option<Name>,
    ) -> impl Iterator<Item = &Vm> {
        let rows = self.state().vms_from(project, first).map(|vm| &**vm);
        rows.filter(|vm| self.sees_row(*vm))
    }

    /// The ids of the VMs whose guest this one continues.
    pub(in crate::api) fn predecessors(&self, vm: &Vm) -> Vec<String> {
        let migrations = self.state().cloud_migrations.values().filter(|row| row.target == vm.id);
        let ids = vm.first_id().into_iter().chain(migrations.map(|row| row.source));
        ids.map(|id| id.to_string()).collect()
    }

    /// The VM's current instance, if it has a host.
    pub(in crate::api) fn instance(&self, vm: &Vm) -> Option<&Instance> {
        self.state().instance_of(vm.id).map(|instance| &**instance)
    }

    pub(in crate::api) fn is_migrating(&self, vm: &Vm) -> bool {
        self.state().phase(vm) == Phase::Migrating
    }

    /// The name of a VM's host, and the node that drives it.
    pub(in crate::api) fn host(&self, vm: &Vm) -> Option<(&Name, NodeId)> {
        let host: &Host = self.state().hosts.get(&self.instance(vm)?.host)?;
        Some((&host.name, host.node))
    }

    /// See [`domain::State::phase`].
    pub(in crate::api) fn phase(&self, vm: &Vm) -> &'static str {
        self.state().phase(vm).as_str()
    }

    /// Whether each of the words is in the VM's name, id, host or one of its labels.
    pub(in crate::api) fn matches_terms(&self, vm: &Vm, terms: &SearchTerms) -> bool {
        terms.all(|term| {
            vm.name.as_str().contains(term)
                || vm.id.to_string().contains(term)
                || self.host(vm).is_some_and(|(host, _)| host.as_str().contains(term))
                || vm
                    .spec
                    .labels
                    .iter()
                    .any(|(key, value)| format!("{key}={value}").to_lowercase().contains(term))
        })
    }

    /// Fails if the driver of the instance's host lacks this capability.
    pub(in crate::api) fn ensure_capability(
        &self,
        instance: &Instance,
        capability: Capability,
    ) -> Result<(), Refused> {
        let host = self.state().hosts.get(&instance.host);
        Ok(host.map_or(Ok(()), |host| host.require(capability))?)
    }

    /// A rented VM's guest, if `host` is its gate.
    pub(in crate::api) fn tunnelled_guest(
        &self,
        vm: VmId,
        host: &LocalHost,
    ) -> Option<TunnelledGuest> {
        TunnelledGuest::of(self.state(), host, self.state().instance_of(vm)?)
    }

    /// The node that drives a host.
    pub(in crate::api) fn node_of_host(&self, host: HostId) -> Option<NodeId> {
        self.state().hosts.get(&host).map(|host| host.node)
    }

    pub(in crate::api) fn vm_defaults(&self, project: &str) -> Result<v1::VmDefaults, Refused> {
        Ok(convert::vm::defaults(&self.state().vm_defaults(&self.existing_project(project)?)))
    }

    /// Plans the pending VMs. Returns only the unplaceable ones, with the messages that a project's members get.
    pub(in crate::api) fn redacted_placement(&self) -> Placement {
        let all = planner::place::place(self.state(), usize::MAX).unplaceable.into_iter();
        let visible = all.filter(|(vm, _)| self.vm_by_id(*vm).is_some());
        let unplaceable = visible.map(|(vm, reason)| (vm, redact_hosts(&reason).into())).collect();
        Placement { placed: Vec::new(), unplaceable }
    }

    /// Reads the spec in a request. Every caller may name the territories.
    pub(in crate::api) fn read_spec(
        &self,
        mut spec: Option<v1::VmSpec>,
    ) -> Result<VmSpec, Rejected> {
        spec.iter_mut().for_each(|spec| self.replace_ids(spec));
        convert::vm::read_spec(self.state(), spec)
    }

    /// Gives the spec of a new VM, or a new group's template, the defaults that it leaves open.
    pub(in crate::api) fn apply_defaults(&self, project: &Name, spec: Option<&mut v1::VmSpec>) {
        if let Some(spec) = spec {
            let defaults = convert::vm::defaults(&self.state().vm_defaults(project));
            convert::vm::apply_defaults(spec, &defaults);
        }
    }

    /// Replaces the id of an image or a host with its name, if the caller sees that object. An image keeps its id if
    /// another one has the same name, since the name could lead to either.
    pub(super) fn replace_ids(&self, spec: &mut v1::VmSpec) {
        let state = self.state();
        let image = spec.image.parse().ok().and_then(|id: ImageId| state.images.get(&id));
        if let Some(image) = image.filter(|it| it.project.is_none() || self.sees_row(&***it)) {
            let mut others = state.images.values().filter(|it| it.id != image.id);
            if !others
                .any(|it| it.name == image.name && (it.project.is_none() || self.sees_row(&**it)))
            {
                spec.image = image.name.to_string();
            }
        }
        let host = spec.host.parse().ok().and_then(|id: HostId| state.hosts.get(&id));
        if let Some(host) = host.filter(|_| self.full_state().is_ok()) {
            spec.host = host.name.to_string();
        }
    }

    /// See [`domain::State::vm_micros_per_hour`].
    pub(in crate::api) fn micros_per_hour(&self, vm: &Vm) -> Option<u64> {
        self.state().vm_micros_per_hour(vm)
    }

    /// A VM as the caller may see it.
    pub(in crate::api) fn show_vm(&self, row: &Vm) -> v1::Vm {
        let mut vm = convert::vm::vm(self.state(), row);
        self.redact_vm(&mut vm);
        vm
    }

    /// A VM for a response that does not contain its spec.
    pub(in crate::api) fn show_vm_without_secrets(&self, row: &Vm) -> v1::Vm {
        self.clone().omitting_secrets(true).show_vm(row)
    }

    /// Redacts the message and, for viewers, the cloud-init data and kernel arguments, which may hold secrets.
    pub(super) fn redact_vm(&self, vm: &mut v1::Vm) {
        self.redact_message(&mut vm.message);
        vm.membership.iter_mut().for_each(|member| self.redact_message(&mut member.message));
        if self.role() < Role::Operator {
            convert::vm::omit_secrets(vm);
            vm.user_data_sha256.clear();
        } else if self.omits_secrets {
            convert::vm::omit_secrets(vm);
        }
        call::note_spec(&vm.project, vm.spec.as_ref());
    }

    /// Clears the secrets of the spec at `path` for viewers. Returns the paths of those that had a value.
    pub(super) fn redact_spec(&self, spec: Option<&mut v1::VmSpec>, path: &str) -> Vec<String> {
        if self.role() >= Role::Operator && !self.omits_secrets {
            call::note_spec("", spec.as_deref());
            return Vec::new();
        }
        spec.map(|spec| convert::vm::hide_secrets(spec, path)).unwrap_or_default()
    }
}
