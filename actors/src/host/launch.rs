//! Describes an instance for its driver.

use std::collections::BTreeMap;

use domain::{
    State,
    instance::{Instance, Role},
};
use drivers::LaunchSpec;

/// Returns an instance's launch spec, without the paths of its image. `None` if the VM, its host or its image no longer
/// exists.
pub(crate) fn launch_spec(state: &State, instance: &Instance) -> Option<LaunchSpec> {
    let vm = state.vms.get(&instance.vm)?;
    let host = state.hosts.get(&instance.host)?;
    Some(LaunchSpec {
        vm: vm.id,
        fence: instance.fence,
        lease_fence: host.fence,
        project: vm.project.clone(),
        isolated: state.projects.get(&vm.project).is_some_and(|project| project.isolated),
        name: vm.name.clone(),
        spec: vm.spec.clone(),
        generation: vm.generation,
        reboots: instance.reboots,
        pool: vm.pool,
        disks_created: match &vm.spec.pool {
            Some(_) => vm.disks_created,
            // An undeleted VM has a new instance, but its disks must exist.
            None => instance.role == Role::Active && (instance.starts > 0 || vm.disks_created),
        },
        rental: instance.rental.clone(),
        disks: state.disks_of(vm),
        macs: vm.nic_macs(),
        always_seed: vm.seeded,
        image: state.images.get(&vm.image)?.clone(),
        image_paths: BTreeMap::new(),
    })
}
