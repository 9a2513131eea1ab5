//! Devices of hosts that guests get for themselves, such as GPUs. They are counted by kind, as memory is by MiB; only
//! the driver knows their addresses. See docs/adr/0073.
//!
//! A reset does not erase a device. So a unit that a project has used counts against all other projects, until the host
//! reports it as clean.

mod index;
mod reserve;

pub(crate) use index::DeviceIndex;
pub use reserve::keeps_device_reserve;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{
    State,
    host::Host,
    id::{HostId, InstanceId, VmId},
    instance::Instance,
    name::Name,
    rejected::{Reason, Rejected},
    vm::{Vm, VmSpec},
};

/// Numbers of devices, by kind.
pub type Counts = BTreeMap<Name, u32>;
/// Placements that a plan has made, and that are not in the state yet.
type Planned<'a> = &'a [(VmId, HostId)];

/// A host's devices of one kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Stock {
    /// The number of usable units, free or not.
    pub units: u32,
    /// The number of units that a guest has or has had since they were cleaned, by [`State::device_owner`].
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub used_by: BTreeMap<String, u32>,
    /// Whether they are on USB, and so can be plugged into a running guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_usb: bool,
}

/// The units of a kind that an instance holds: enough for its guest, and for the VM's next start.
fn held(vm: &Vm, instance: Option<&Instance>, kind: &Name) -> u32 {
    let specs = [&vm.spec].into_iter().chain(instance.map(|instance| &instance.spec));
    specs.filter_map(|spec| spec.devices.get(kind).copied()).max().unwrap_or(0)
}

impl State {
    /// Names a project in the marks of devices. A later project with the same name is another owner.
    #[must_use]
    pub fn device_owner(&self, project: &Name) -> String {
        let created = self.projects.get(project).map_or(0, |it| it.created_revision.as_u64());
        format!("{project}@{created}")
    }

    /// The VMs that hold units of a kind on a host, each with their number.
    fn holders<'a>(
        &'a self,
        host: HostId,
        kind: &'a Name,
        planned: Planned<'a>,
    ) -> impl Iterator<Item = (&'a Vm, u32)> {
        let on_host = (host, InstanceId::nil())..=(host, InstanceId::max());
        let placed = self.indexes.devices.holders.range(on_host);
        let placed = placed
            .filter_map(|(_, id)| self.instances.get(id))
            .map(|instance| (instance.vm, Some(&**instance)));
        let planned = planned.iter().filter(move |(_, to)| *to == host).map(|(vm, _)| (*vm, None));
        placed.chain(planned).filter_map(|(vm, instance)| {
            let vm = &**self.vms.get(&vm)?;
            Some((vm, held(vm, instance, kind))).filter(|(_, count)| *count > 0)
        })
    }

    /// The number of units of a kind that are allocated on a host.
    #[must_use]
    pub fn devices_allocated(&self, host: HostId, kind: &Name) -> u32 {
        self.holders(host, kind, &[]).map(|(_, count)| count).sum()
    }

    /// Whether a host has a free PCI device, which only a VM that also finds memory there can use.
    #[must_use]
    pub fn has_free_devices(&self, host: &Host) -> bool {
        let mut kinds = host.devices().iter().filter(|(_, stock)| !stock.is_usb);
        kinds.any(|(kind, stock)| self.devices_allocated(host.id, kind) < stock.units)
    }

    /// The devices that a project's VMs hold or ask for.
    #[must_use]
    pub fn device_usage(&self, project: &Name) -> Counts {
        let kinds = self.projects.get(project).into_iter().flat_map(|it| it.device_quota.keys());
        kinds.map(|kind| (kind.clone(), self.devices_of_project(project, kind, None))).collect()
    }

    fn devices_of_project(&self, project: &Name, kind: &Name, except: Option<VmId>) -> u32 {
        let DeviceIndex { vms, holders } = &self.indexes.devices;
        let holders = holders.iter().filter_map(|(_, id)| Some(&self.instances.get(id)?.vm));
        let ids: BTreeSet<&VmId> = vms.iter().chain(holders).collect();
        let vms = ids.into_iter().filter_map(|id| self.vms.get(id));
        let vms = vms.filter(|vm| vm.project == *project && Some(vm.id) != except);
        vms.map(|vm| held(vm, self.instance_of(vm.id).map(|it| &**it), kind)).sum()
    }
}

/// Returns why a host cannot give a VM its devices, as a phrase for a placement summary such as "3 without a free
/// device l40s". What the VM itself holds there counts as free.
#[must_use]
pub fn device_refusal(state: &State, vm: &Vm, host: &Host, planned: Planned) -> Option<String> {
    vm.spec.devices.iter().find_map(|(kind, wanted)| {
        let Some(stock) = host.devices().get(kind).filter(|stock| stock.units > 0) else {
            return Some(format!("without device {kind}"));
        };
        let mut taken = BTreeMap::<String, u32>::new();
        for (other, count) in state.holders(host.id, kind, planned).filter(|it| it.0.id != vm.id) {
            *taken.entry(state.device_owner(&other.project)).or_default() += count;
        }
        let fits = |taken: &BTreeMap<_, u32>| taken.values().sum::<u32>() + wanted <= stock.units;
        if !fits(&taken) {
            return Some(format!("without a free device {kind}"));
        }
        let own = state.device_owner(&vm.project);
        for (owner, used) in stock.used_by.iter().filter(|(owner, _)| **owner != own) {
            let count = taken.entry(owner.clone()).or_default();
            *count = (*count).max(*used);
        }
        (!fits(&taken)).then(|| format!("where a device {kind} must be cleaned first"))
    })
}

/// Refuses a new or changed VM that asks for more devices than its project may have. Every quota starts at 0.
pub(crate) fn check_quota(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let project = &vm.project;
    let old = state.vms.get(&vm.id).filter(|old| old.project == *project);
    for (kind, count) in &vm.spec.devices {
        let instance = state.instance_of(vm.id).map(|it| &**it);
        if old.is_some_and(|old| *count <= held(old, instance, kind)) {
            continue;
        }
        let quota = state.projects.get(project).and_then(|it| it.device_quota.get(kind));
        let quota = quota.copied().unwrap_or(0);
        let needed = state.devices_of_project(project, kind, Some(vm.id)) + count;
        if needed > quota {
            let message = format!(
                "project {project} would have {needed} of device {kind}, and may have {quota}; an admin of the cluster \
                 allows more with `novacron project update {project} --device {kind}={needed}`"
            );
            return Err(Rejected::new(Reason::QuotaExceeded, message));
        }
    }
    Ok(())
}

/// The devices that an instance has once its host has applied `desired`. A running guest keeps its PCI devices.
pub(crate) fn after_change(state: &State, instance: &Instance, desired: &VmSpec) -> Counts {
    let stock = |kind: &Name| state.hosts.get(&instance.host)?.devices().get(kind);
    let changes =
        |kind: &Name| instance.phase.is_powered_off() || stock(kind).is_some_and(|it| it.is_usb);
    let kept = instance.spec.devices.iter().filter(|(kind, _)| !changes(kind));
    let changed = desired.devices.iter().filter(|(kind, _)| changes(kind));
    kept.chain(changed).map(|(kind, count)| (kind.clone(), *count)).collect()
}

/// Refuses a VM whose guest has a device: the device's state cannot be copied.
pub(crate) fn ensure_none_in_use(state: &State, vm: &Vm, effect: &str) -> Result<(), Rejected> {
    let guest = state.instance_of(vm.id).filter(|instance| instance.phase.is_in_memory());
    let Some(kind) = guest.and_then(|guest| guest.spec.devices.keys().next()) else {
        return Ok(());
    };
    let message = format!("VM {} has device {kind} of its host, and {effect}", vm.name);
    Err(Rejected::new(Reason::VmState, message))
}
