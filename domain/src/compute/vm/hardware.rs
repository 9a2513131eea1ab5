//! A guest's virtual hardware besides its size: version, firmware, disk bus, TPM, and what Windows needs.

mod media;
mod platform;

pub use media::EMPTY_IMAGE;
pub(crate) use media::{
    EMPTY_IMAGE_ID, eject_missing, ensure_rescuable, has_empty_root, medium_user,
};
pub(crate) use platform::pin_machine_type;
pub use platform::{Platform, platform_refusal};

use serde::{Deserialize, Serialize};

use super::{CPU_BASELINE, VmSpec};
use crate::{
    State,
    host::{Capability, Host},
    setting::Key,
    variants::variants,
};

/// A set of defaults for the virtual hardware. A guest keeps its version until it is started again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HardwareVersion {
    /// The hardware of protocols 4 to 6.
    #[default]
    V1 = 1,
    /// Cores instead of sockets, direct I/O on its own thread, a queue for each vCPU, and firmware state that follows
    /// the disks.
    V2 = 2,
    /// Room for more vCPUs and memory while the guest runs, and sockets again.
    V3 = 3,
}

impl HardwareVersion {
    /// Whether all vCPUs of a guest with this system are cores of one socket.
    ///
    /// Desktop editions of Windows use at most two sockets. Other guests avoid cores, with which they cannot migrate
    /// between Debian 12 and 13 (docs/adr/0102).
    #[must_use]
    pub fn has_one_socket(self, os: Os) -> bool {
        os == Os::Windows || self == HardwareVersion::V2
    }
}

/// The family of a guest's operating system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Os {
    /// Linux, and every other system that is not Windows.
    #[default]
    Linux,
    /// It gets Hyper-V's interfaces, a clock in local time, a fixed machine type, and longer to shut down.
    Windows,
}

variants!(Os: as_str);

/// The firmware that boots a guest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Firmware {
    /// BIOS.
    #[default]
    Bios,
    /// UEFI without Secure Boot.
    Uefi,
    /// UEFI with Secure Boot. It boots only systems signed with Microsoft's keys, such as Windows and Linux
    /// distributions.
    UefiSecure,
}

variants!(Firmware: as_str);

/// The bus on which a guest's disks are attached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum DiskBus {
    /// As virtio disks, which are fast, and for which Windows needs drivers.
    #[default]
    Virtio,
    /// As SATA disks, which every operating system supports.
    Sata,
}

variants!(DiskBus: as_str);

impl VmSpec {
    /// Whether only a host with [`Capability::Hardware`] can run it.
    #[must_use]
    pub fn needs_new_hardware(&self) -> bool {
        self.hardware_version > HardwareVersion::V1
            || self.cpu == CPU_BASELINE
            || self.os == Os::Windows
            || !(self.machine_type.is_empty() && self.cdroms.is_empty() && self.devices.is_empty())
            || !(self.time_zone.is_empty() && self.unattend.is_empty())
    }

    /// Whether it has a small disk with the state of its TPM, and with its firmware's state at each snapshot.
    #[must_use]
    pub fn has_firmware_disk(&self) -> bool {
        self.hardware_version > HardwareVersion::V1 && (self.tpm || self.firmware != Firmware::Bios)
    }

    /// Whether it has a TPM whose state is lost with its host.
    #[must_use]
    pub fn has_local_tpm(&self) -> bool {
        self.tpm && !self.has_firmware_disk()
    }

    /// Whether its guest has a generation id, which tells it that its disks went back in time.
    #[must_use]
    pub fn has_generation_id(&self) -> bool {
        self.hardware_version > HardwareVersion::V1 || self.os == Os::Windows
    }

    /// Whether its NICs are e1000e, for a guest that lacks virtio drivers.
    #[must_use]
    pub fn has_emulated_nics(&self) -> bool {
        self.disk_bus == DiskBus::Sata
            && (self.hardware_version > HardwareVersion::V1 || self.os == Os::Windows)
    }

    /// Whether all its vCPUs are cores of one socket. Otherwise each is a socket.
    #[must_use]
    pub fn has_one_socket(&self) -> bool {
        self.hardware_version.has_one_socket(self.os)
    }
}

impl State {
    /// How long a guest may take to shut down, milliseconds. Windows installs updates then.
    #[must_use]
    pub fn stop_grace_ms(&self, spec: &VmSpec) -> u64 {
        self.setting(match spec.os {
            Os::Linux => Key::StopGraceMs,
            Os::Windows => Key::WindowsStopGraceMs,
        })
    }
}

/// Default values are not serialized, so that a row keeps the bytes and the hash that it had without these fields.
pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Returns the capability that a host lacks for this spec, as a phrase for a placement summary such as "3 without UEFI
/// firmware". A rented machine has its provider's hardware, whatever the version.
pub(super) fn capability_refusal(spec: &VmSpec, host: &Host) -> Option<String> {
    let needs_hardware = spec.needs_new_hardware() && host.machine().is_some();
    let needs = [
        (spec.firmware != Firmware::Bios, Capability::Uefi, "without UEFI firmware (package ovmf)"),
        (spec.tpm, Capability::Tpm, "without a TPM emulator (package swtpm-tools)"),
        (spec.encrypt, Capability::Encryption, "unable to encrypt disks"),
        (needs_hardware, Capability::Hardware, "whose driver has only hardware version 1"),
        (
            needs_hardware && spec.hardware_version == HardwareVersion::V3,
            Capability::Hotplug,
            "without hardware version 3",
        ),
    ];
    let missing =
        needs.into_iter().find(|(is_used, needed, _)| *is_used && !host.supports(*needed));
    missing.map(|(_, _, reason)| reason.to_owned())
}
