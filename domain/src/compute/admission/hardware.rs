//! Checks that the virtual hardware options of a spec are compatible.

use crate::{
    rejected::Violation,
    vm::{DiskBus, Failover, VmSpec},
};

/// Maximum number of additional disks on SATA. The controller has six ports; the root disk and the cloud-init seed take
/// two.
const SATA_DISKS_MAX: usize = 4;

pub(super) fn check(spec: &VmSpec, violations: &mut Vec<Violation>) {
    if spec.disk_bus == DiskBus::Sata && spec.disks.len() > SATA_DISKS_MAX {
        let message = format!(
            "sata supports {SATA_DISKS_MAX} disks besides the root disk; use virtio, or fewer disks"
        );
        violations.push(Violation::new("spec.disk_bus", message));
    }
    if spec.tpm && spec.failover == Failover::Restart {
        let message = "its state stays on the VM's host, so a restart elsewhere would lose its keys; use failover stay, or \
                       leave out the TPM";
        violations.push(Violation::new("spec.tpm", message));
    }
}
