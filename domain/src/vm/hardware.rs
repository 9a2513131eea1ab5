//! What a guest's machine has beside what is counted: its firmware, the bus of its disks, and a TPM.

use serde::{Deserialize, Serialize};

use super::VmSpec;
use crate::{
    host::{Capability, Host},
    variants::variants,
};

/// What starts a guest's operating system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Firmware {
    /// BIOS.
    #[default]
    Bios,
    /// UEFI, which starts any system.
    Uefi,
    /// UEFI with Secure Boot: it starts what is signed with Microsoft's keys, as Windows and Linux distributions are.
    UefiSecure,
}

variants!(Firmware: as_str);

/// How a guest sees its disks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum DiskBus {
    /// As virtio disks, which are fast, and for which Windows needs drivers.
    #[default]
    Virtio,
    /// As SATA disks, which every system knows.
    Sata,
}

variants!(DiskBus: as_str);

/// What nobody asked for is not stored: older nodes and drivers do not know it.
pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Why a host cannot make the machine of this spec, worded to follow a count of hosts.
pub(super) fn missing_hardware(spec: &VmSpec, host: &Host) -> Option<String> {
    let needs = [
        (spec.firmware != Firmware::Bios, Capability::Uefi, "without UEFI firmware (package ovmf)"),
        (spec.tpm, Capability::Tpm, "without a TPM emulator (package swtpm-tools)"),
    ];
    let missing = needs.into_iter().find(|(is_so, needed, _)| *is_so && !host.can(*needed));
    missing.map(|(_, _, why)| why.to_owned())
}
