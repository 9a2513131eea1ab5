//! A guest's virtual hardware besides its size: firmware, disk bus and TPM.

use serde::{Deserialize, Serialize};

use super::VmSpec;
use crate::{
    host::{Capability, Host},
    variants::variants,
};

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

/// Default values are not serialized, because older nodes and drivers do not know these fields.
pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Returns the firmware, TPM or encryption that a host lacks for this spec, as a phrase for a placement summary such as "3 without
/// UEFI firmware".
pub(super) fn firmware_or_tpm_refusal(spec: &VmSpec, host: &Host) -> Option<String> {
    let needs = [
        (spec.firmware != Firmware::Bios, Capability::Uefi, "without UEFI firmware (package ovmf)"),
        (spec.tpm, Capability::Tpm, "without a TPM emulator (package swtpm-tools)"),
        (spec.encrypt, Capability::Encryption, "unable to encrypt disks"),
    ];
    let missing =
        needs.into_iter().find(|(is_used, needed, _)| *is_used && !host.supports(*needed));
    missing.map(|(_, _, reason)| reason.to_owned())
}
