//! Optional driver capabilities. Not every hypervisor or provider supports more than the basic life cycle of instances.
//!
//! The host's node reports the capabilities that are missing. A node of protocol 4 reports none, so its hosts are
//! assumed to have all. Capabilities of protocol 6 are *opt-in*: older drivers and nodes cannot name them as missing,
//! so a host has them only once its node has reported that.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Host, HostCommand};
use crate::{
    rejected::{Reason, Rejected},
    variants::variants,
};

/// An optional feature of a driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Capability {
    /// Move VMs to other hosts with the same driver.
    Migrate,
    /// Pause guests.
    Pause,
    /// Connect users to a guest's serial console.
    Console,
    /// Attach volumes and take snapshots.
    Disks,
    /// Show a guest's screen.
    Screen,
    /// Boot guests with UEFI.
    Uefi,
    /// Give guests a TPM.
    Tpm,
    /// Adopt VMs that the cluster did not create.
    Adopt,
    /// Give access to disk files for backups and restores.
    Backup,
    /// Keep the disks of a deleted VM, so that it can be brought back.
    Undelete,
    /// Migrate a VM together with its snapshots and the volumes on its host.
    MigrateLayers,
    /// Fill a layer of a root disk with an image.
    Rebuild,
    /// Connect users to a guest's SSH server and agent.
    GuestAccess,
    /// Give a NIC a device for a network that spans hosts, or a VLAN.
    Networks,
    /// Send and store replicas of disks, and start a VM from one.
    Replicas,
    /// Replicate volumes, and take the blocks of a new replica from orphaned disks.
    ReplicaVolumes,
    /// Encrypt disks.
    Encryption,
    /// Give guests hardware version 2, the baseline CPU, CD drives, devices and what Windows needs, and fill their
    /// further disks from images.
    Hardware,
    /// List the disks on the host and in its pools.
    ListDisks,
    /// Limit the rates of disks, and of NICs on bridges and VLANs.
    RateLimits,
    /// Give guests hardware version 3, and add vCPUs and memory while they run.
    Hotplug,
    /// Save a guest's memory with a snapshot, and continue the guest from it.
    SavedMemory,
}

variants!(Capability: as_str, ALL);

impl Capability {
    /// Whether a driver has it only if it says so.
    #[must_use]
    pub const fn is_opt_in(self) -> bool {
        matches!(
            self,
            Capability::Backup
                | Capability::Undelete
                | Capability::MigrateLayers
                | Capability::Rebuild
                | Capability::GuestAccess
                | Capability::Networks
                | Capability::Replicas
                | Capability::ReplicaVolumes
                | Capability::Encryption
                | Capability::Hardware
                | Capability::ListDisks
                | Capability::RateLimits
                | Capability::Hotplug
                | Capability::SavedMemory
        )
    }

    /// The error text for a driver that lacks it, with an alternative.
    const fn refusal(self) -> &'static str {
        match self {
            Capability::Migrate => "cannot migrate VMs; recreate the VM on another host",
            Capability::Pause => "cannot pause VMs; stop the VM instead",
            Capability::Console => {
                "has no interactive console; `novacron vm logs` prints the guest's output"
            }
            Capability::Disks => "can neither attach volumes nor take snapshots",
            Capability::Screen => {
                "cannot show the VM's screen; `novacron vm logs` prints the guest's output"
            }
            Capability::Uefi => {
                "finds no UEFI firmware on the host; install the package ovmf there"
            }
            Capability::Tpm => {
                "finds no TPM emulator on the host; install the package swtpm-tools there"
            }
            Capability::Adopt => "cannot adopt VMs; create a new one, and copy the data",
            Capability::Backup => "cannot back up or restore disks; use a backup tool in the guest",
            Capability::GuestAccess => "reaches neither the agent nor the SSH server of guests",
            Capability::Networks => "has neither networks across hosts nor VLANs; use a bridge",
            Capability::Replicas => "cannot replicate disks; use a pool or backups",
            Capability::ReplicaVolumes => "cannot replicate volumes; upgrade it, or use a pool",
            Capability::Encryption => "cannot encrypt disks; upgrade it, or encrypt in the guest",
            Capability::Hardware => "has only hardware version 1; upgrade it",
            Capability::Hotplug => "lacks hardware version 3; upgrade it, or use version 2",
            Capability::SavedMemory => {
                "cannot save a guest's memory; take a snapshot of the disks, or stop the VM"
            }
            Capability::ListDisks => {
                "cannot list disks; upgrade it, or see `novacron host orphans`"
            }
            Capability::RateLimits => {
                "cannot limit the rates of disks and NICs; upgrade it, or move the VM to another host"
            }
            Capability::Rebuild => "cannot rebuild VMs; create a new one",
            Capability::Undelete => "cannot keep the disks of deleted VMs",
            Capability::MigrateLayers => {
                "cannot migrate snapshots or volumes that are on the host; use a pool"
            }
        }
    }
}

impl Host {
    /// Whether the host's driver has this capability.
    #[must_use]
    pub fn supports(&self, capability: Capability) -> bool {
        match capability.is_opt_in() {
            true => self.opt_ins.contains(&capability),
            false => !self.lacks.contains(&capability),
        }
    }

    /// Returns the reports that bring this row in line with a driver that lacks `missing`.
    #[must_use]
    pub fn capability_reports(&self, missing: &BTreeSet<Capability>) -> Vec<HostCommand> {
        let host = self.id;
        let fence = self.fence;
        let mut reports = Vec::new();

        let lacks: BTreeSet<_> =
            missing.iter().copied().filter(|capability| !capability.is_opt_in()).collect();
        if lacks != self.lacks {
            reports.push(HostCommand::Capabilities { host, fence, lacks });
        }

        let opt_ins = Capability::ALL.into_iter().filter(|capability| capability.is_opt_in());
        let has: BTreeSet<_> = opt_ins.filter(|capability| !missing.contains(capability)).collect();
        if has != self.opt_ins {
            reports.push(HostCommand::OptIns { host, fence, has });
        }
        reports
    }

    /// Checks that the host's driver has this capability.
    ///
    /// # Errors
    /// [`Reason::HostUnfit`] if it does not. The message suggests an alternative.
    pub fn require(&self, capability: Capability) -> Result<(), Rejected> {
        if self.supports(capability) {
            return Ok(());
        }
        let (name, driver, refusal) = (&self.name, &self.driver, capability.refusal());
        let message = format!("the driver of host {name} ({driver}) {refusal}");
        Err(Rejected::new(Reason::HostUnfit, message))
    }
}

/// Returns why a VM cannot migrate from one host to another, as a phrase for a placement summary such as "3 unable to
/// migrate VMs".
#[must_use]
pub fn migration_refusal(from: &Host, to: &Host) -> Option<String> {
    if from.driver != to.driver {
        return Some(format!("with another hypervisor ({})", to.driver));
    }
    let both_can_migrate = from.supports(Capability::Migrate) && to.supports(Capability::Migrate);
    (!both_can_migrate).then(|| "unable to migrate VMs".to_owned())
}
