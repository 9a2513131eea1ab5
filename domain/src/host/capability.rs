//! What a host's driver can do beyond the life of instances: not every hypervisor and provider can do all of it.
//!
//! The host's node reports what is lacking. A node of protocol 4 reports nothing, and all of it is expected.

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    rejected::{Reason, Rejected},
    variants::variants,
};

/// Something that not every driver can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Capability {
    /// Move VMs to other hosts with the same driver.
    Migrate,
    /// Pause guests.
    Pause,
    /// Connect people to a guest's serial console.
    Console,
    /// Attach volumes and take snapshots.
    Disks,
    /// Show a guest's screen.
    Screen,
    /// Start guests by UEFI.
    Uefi,
    /// Give guests a TPM.
    Tpm,
    /// Adopt VMs that were there before the cluster.
    Adopt,
}

variants!(Capability: as_str, ALL);

impl Capability {
    /// What a driver without it cannot do, and what to do instead.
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
        }
    }
}

impl Host {
    /// Whether its driver can do this.
    #[must_use]
    pub fn can(&self, capability: Capability) -> bool {
        !self.lacks.contains(&capability)
    }

    /// Refuses what its driver cannot do.
    ///
    /// # Errors
    /// [`Reason::HostUnfit`], with what to do instead.
    pub fn expect(&self, capability: Capability) -> Result<(), Rejected> {
        if self.can(capability) {
            return Ok(());
        }
        let (name, driver, refusal) = (&self.name, &self.driver, capability.refusal());
        let message = format!("the driver of host {name} ({driver}) {refusal}");
        Err(Rejected::new(Reason::HostUnfit, message))
    }
}

/// Why a VM cannot move from one host to another, worded to follow a count of hosts.
#[must_use]
pub fn missing_migration(from: &Host, to: &Host) -> Option<String> {
    if from.driver != to.driver {
        return Some(format!("with another hypervisor ({})", to.driver));
    }
    let both = from.can(Capability::Migrate) && to.can(Capability::Migrate);
    (!both).then(|| "unable to migrate VMs".to_owned())
}
