//! The `<os>` element: firmware boot from a disk, or direct kernel boot.

use std::path::PathBuf;

use domain::vm::Firmware;
use drivers::LaunchSpec;
use serde::Serialize;

use crate::{
    disk::device::Source,
    guest::xml::{InstanceFiles, MACHINE},
};

#[derive(Serialize)]
pub(crate) struct Os {
    #[serde(rename = "@firmware", skip_serializing_if = "Option::is_none")]
    efi: Option<&'static str>,
    #[serde(rename = "type")]
    kind: OsType,
    #[serde(skip_serializing_if = "Option::is_none")]
    firmware: Option<Features>,
    #[serde(skip_serializing_if = "Option::is_none")]
    nvram: Option<Nvram>,
    smbios: Smbios,
    #[serde(skip_serializing_if = "Option::is_none")]
    kernel: Option<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    initrd: Option<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cmdline: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    boot: Option<Boot>,
}

#[derive(Serialize)]
struct OsType {
    #[serde(rename = "@arch")]
    arch: &'static str,
    #[serde(rename = "@machine")]
    machine: String,
    #[serde(rename = "$text")]
    kind: &'static str,
}

/// Features by which libvirt selects a UEFI firmware. Unless Secure Boot is disabled explicitly, it would select one
/// with it.
#[derive(Serialize)]
struct Features {
    feature: [Feature; 2],
}

#[derive(Serialize)]
struct Feature {
    #[serde(rename = "@enabled")]
    enabled: &'static str,
    #[serde(rename = "@name")]
    name: &'static str,
}

/// The UEFI variable store. If the file is missing, libvirt creates it from the firmware's template.
#[derive(Serialize)]
struct Nvram {
    #[serde(rename = "@type")]
    kind: &'static str,
    source: Source,
}

#[derive(Serialize)]
struct Smbios {
    #[serde(rename = "@mode")]
    mode: &'static str,
}

#[derive(Serialize)]
struct Boot {
    #[serde(rename = "@dev")]
    device: &'static str,
}

impl Os {
    pub(crate) fn of(launch: &LaunchSpec, files: &InstanceFiles, cmdline: Option<String>) -> Os {
        let secure = match launch.spec.firmware {
            Firmware::Bios => None,
            Firmware::Uefi => Some("no"),
            Firmware::UefiSecure => Some("yes"),
        };
        let nvram = files.nvram.clone().map(|source| Nvram { kind: source.kind(), source });
        let machine = Some(launch.hardware.machine_type.as_str()).filter(|it| !it.is_empty());
        // With CD drives, each device has its own place in the order.
        let boots_disk = files.kernel.is_none() && launch.spec.cdroms.is_empty();
        Os {
            efi: secure.map(|_| "efi"),
            kind: OsType {
                arch: "x86_64",
                machine: machine.unwrap_or(MACHINE).to_owned(),
                kind: "hvm",
            },
            firmware: secure.map(|enabled| Features {
                feature: ["enrolled-keys", "secure-boot"].map(|name| Feature { enabled, name }),
            }),
            nvram,
            smbios: Smbios { mode: "sysinfo" },
            kernel: files.kernel.clone(),
            initrd: files.initrd.clone(),
            cmdline,
            boot: boots_disk.then_some(Boot { device: "hd" }),
        }
    }
}
