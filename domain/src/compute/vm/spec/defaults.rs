//! The defaults of a new VM.

use crate::{
    State,
    host::Capability,
    name::Name,
    setting::Key,
    vm::{CPU_BASELINE, Failover, Firmware, HardwareVersion, Network, Nic},
};

/// The values for a new VM that its user has not chosen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VmDefaults {
    /// Virtual CPUs.
    pub vcpus: u32,
    /// Memory, MiB.
    pub memory_mib: u32,
    /// The NICs, on networks that every member of the project may use.
    pub nics: Vec<Nic>,
    /// The failover of a VM whose disks are in a pool, unless it is pinned to a host.
    pub failover_in_pool: Failover,
    /// The newest version that all own hosts support.
    pub hardware_version: HardwareVersion,
    /// The CPU model.
    pub cpu: &'static str,
}

/// The values that replace those of [`VmDefaults`] for Windows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WindowsDefaults {
    /// Virtual CPUs.
    pub vcpus: u32,
    /// Memory, MiB.
    pub memory_mib: u32,
    /// The firmware.
    pub firmware: Firmware,
    /// Whether it has a TPM.
    pub tpm: bool,
}

impl VmDefaults {
    /// The least on which Windows 11 installs.
    pub const WINDOWS: WindowsDefaults =
        WindowsDefaults { vcpus: 2, memory_mib: 4_096, firmware: Firmware::UefiSecure, tpm: true };
}

impl State {
    /// The defaults for a new VM. They are the same in all projects, since each may use `nat`.
    #[must_use]
    pub fn vm_defaults(&self, _project: &Name) -> VmDefaults {
        let fails_over = self.setting(Key::FailoverByDefault) == 1;
        let all_support = |capability| {
            self.hosts
                .values()
                .filter(|host| host.machine().is_some())
                .all(|host| host.supports(capability))
        };
        let is_new = all_support(Capability::Hardware);
        let has_room = all_support(Capability::Hotplug);

        VmDefaults {
            hardware_version: match (is_new, has_room) {
                (true, true) => HardwareVersion::V3,
                (true, false) => HardwareVersion::V2,
                (false, _) => HardwareVersion::V1,
            },
            cpu: if is_new { CPU_BASELINE } else { "" },
            vcpus: 1,
            memory_mib: 1_024,
            nics: vec![Nic::on(Network::Nat)],
            failover_in_pool: if fails_over { Failover::Restart } else { Failover::Stay },
        }
    }
}
