//! A foreign guest on a simulated host, and its adoption.

use domain::{
    id::VmId,
    instance::ObservedState,
    name::Name,
    vm::{Desired, Mac, Network, Nic, VmSpec},
};

use super::{
    Simulator,
    world::{Domain, HostState},
};
use crate::{ADOPTED_IMAGE, Adoptable, DriverError, ErrorKind, ForeignVm, LaunchSpec};

const NAME: &str = "legacy";

impl Simulator {
    pub(super) fn foreign_domain(&self) -> Option<ForeignVm> {
        let uuid = self.shared.state.lock().foreign_vm?.to_string();
        Some(ForeignVm { name: NAME.to_owned(), uuid, running: true, ..ForeignVm::default() })
    }

    pub(super) fn adoptable_domain(&self, domain: &str) -> Result<Adoptable, DriverError> {
        let is_match = |vm: &VmId| domain == NAME || domain == vm.to_string();
        let vm = self.shared.state.lock().foreign_vm.filter(is_match);
        let missing =
            || DriverError::new(ErrorKind::NotFound, format!("there is no domain {domain}"));
        let vm = vm.ok_or_else(missing)?;
        let image = Name::new(ADOPTED_IMAGE).expect("the literal is a name");
        Ok(Adoptable {
            vm,
            name: NAME.to_owned(),
            desired: Desired::Running,
            spec: VmSpec {
                root_disk_mib: 1_024,
                nics: vec![Nic::on(Network::Nat)],
                ..VmSpec::new(image, 1, 256)
            },
            macs: vec![Mac::legacy(vm, 0)],
            disk_paths: vec![format!("/var/lib/libvirt/images/{NAME}.qcow2")],
            lost_settings: vec!["its sound card: the VM has none".to_owned()],
            obstacles: Vec::new(),
        })
    }
}

impl HostState {
    /// Adopts the foreign guest if `launch` says so and it is not adopted yet. The guest keeps running.
    pub(super) fn adopt(&mut self, launch: &LaunchSpec) -> Result<(), DriverError> {
        if !launch.disks.are_adopted_originals() || self.domains.contains_key(&launch.vm) {
            return Ok(());
        }
        if self.foreign_vm != Some(launch.vm) {
            let message = format!("the host has no domain {} to adopt; delete the VM", launch.vm);
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        let domain = Domain { state: ObservedState::Running, starts: 1, ..Domain::new(launch) };
        self.domains.insert(launch.vm, domain);
        self.foreign_vm = None;
        Ok(())
    }
}
