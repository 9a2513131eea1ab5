//! UEFI and TPM: what the host must have installed, and where their state is stored.
//!
//! UEFI variables are stored with the VM's disks. libvirt keeps the TPM's state in its own directory until the domain
//! is undefined, and migrates it with the guest. With hardware version 2, the firmware disk has a copy.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use domain::{
    host::Capability,
    vm::{Firmware, VmSpec},
};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use serde::Serialize;
use serde_json::Value;

use crate::{context, store::path::DiskPath};

/// Directories of firmware descriptors, from packages and from admins.
const DESCRIPTOR_DIRS: [&str; 2] = ["/usr/share/qemu/firmware", "/etc/qemu/firmware"];
/// The programs that libvirt starts for a TPM.
const TPM_PROGRAMS: [&str; 2] = ["swtpm", "swtpm_setup"];

#[derive(Serialize)]
pub(crate) struct Tpm {
    #[serde(rename = "@model")]
    model: &'static str,
    backend: Backend,
}

#[derive(Serialize)]
struct Backend {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@version")]
    version: &'static str,
}

impl Tpm {
    pub(crate) const fn emulated() -> Tpm {
        Tpm { model: "tpm-crb", backend: Backend { kind: "emulator", version: "2.0" } }
    }
}

/// Capabilities that this host lacks. Checks the file system, because libvirt notices a new package only after a
/// restart.
pub(crate) fn missing_capabilities() -> BTreeSet<Capability> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let programs: Vec<PathBuf> = std::env::split_paths(&path).collect();
    missing_in(&DESCRIPTOR_DIRS.map(PathBuf::from), &programs)
}

fn missing_in(descriptors: &[PathBuf], programs: &[PathBuf]) -> BTreeSet<Capability> {
    let files = descriptors.iter().filter_map(|directory| directory.read_dir().ok()).flatten();
    // The directories also hold descriptors for other architectures.
    let mut texts = files.flatten().filter_map(|file| std::fs::read_to_string(file.path()).ok());
    let has_uefi = texts.any(|text| text.contains("\"x86_64\""));
    let is_installed = |name: &&str| programs.iter().any(|directory| directory.join(name).exists());
    let has_tpm = TPM_PROGRAMS.iter().all(is_installed);
    let present = [(Capability::Uefi, has_uefi), (Capability::Tpm, has_tpm)];
    present.into_iter().filter(|(_, has)| !has).map(|(capability, _)| capability).collect()
}

/// Fails if the spec needs UEFI or a TPM that this host lacks.
pub(crate) fn check_installed(spec: &VmSpec) -> Result<(), DriverError> {
    let needs = [
        (spec.firmware != Firmware::Bios, Capability::Uefi, "UEFI firmware", "ovmf"),
        (spec.tpm, Capability::Tpm, "TPM emulator", "swtpm-tools"),
    ];
    if needs.iter().all(|(is_needed, ..)| !is_needed) {
        return Ok(());
    }
    let missing_capabilities = missing_capabilities();
    for (is_needed, capability, what, package) in needs {
        if is_needed && missing_capabilities.contains(&capability) {
            let message = format!(
                "the host has no {what}: run `apt install {package}` there, then start the VM again"
            );
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
    }
    Ok(())
}

/// File name of the UEFI variable store. UEFI with Secure Boot has a separate file, because that holds the keys.
pub(crate) const fn nvram_name(firmware: Firmware) -> Option<&'static str> {
    match firmware {
        Firmware::Bios => None,
        Firmware::Uefi => Some("uefi.nvram"),
        Firmware::UefiSecure => Some("uefi-secure.nvram"),
    }
}

/// The file from which libvirt would create the variable store with this name. It creates only local ones itself.
pub(crate) fn nvram_template(name: &str) -> Option<PathBuf> {
    let files = DESCRIPTOR_DIRS
        .iter()
        .filter_map(|directory| Path::new(directory).read_dir().ok())
        .flatten();
    // An admin's descriptor replaces a package's of the same name, and the first that fits is taken.
    let files: BTreeMap<_, _> =
        files.flatten().map(|file| (file.file_name(), file.path())).collect();
    let mut descriptors =
        files.values().filter_map(|file| serde_json::from_slice(&std::fs::read(file).ok()?).ok());
    descriptors.find_map(|descriptor| {
        template_in(&descriptor, Some(name) == nvram_name(Firmware::UefiSecure))
    })
}

fn template_in(descriptor: &Value, is_secure: bool) -> Option<PathBuf> {
    let has = |feature: &str| {
        descriptor["features"].as_array().is_some_and(|all| all.contains(&feature.into()))
    };
    let template = &descriptor["mapping"]["nvram-template"];
    let fits = descriptor["targets"].as_array()?.iter().any(|it| it["architecture"] == "x86_64")
        && ["secure-boot", "enrolled-keys"].map(has) == [is_secure; 2]
        && template["format"] == "raw";
    template["filename"].as_str().filter(|_| fits).map(PathBuf::from)
}

impl context::Firmware<'_> {
    /// Path of the guest's UEFI variable store.
    pub(crate) fn nvram(
        &self,
        launch: &LaunchSpec,
        directory: &Path,
    ) -> Result<Option<DiskPath>, DriverError> {
        let Some(name) = nvram_name(launch.spec.firmware) else { return Ok(None) };
        let pool = self.pools.directory(launch)?;
        let path = pool.unwrap_or_else(|| directory.into()).join(name);
        if let Some(file) = path.as_file().filter(|file| file.exists()) {
            self.libvirt.chown_to_qemu(file)?;
        }
        Ok(Some(path))
    }
}

#[cfg(test)]
mod tests {
    use std::slice::from_ref;

    use super::*;

    #[test]
    fn missing_firmware_and_tpm_emulator_are_detected() {
        let directory = tempfile::tempdir().unwrap();
        let (descriptors, programs) =
            (directory.path().join("firmware"), directory.path().join("bin"));
        let missing_capabilities = || missing_in(from_ref(&descriptors), from_ref(&programs));
        let both = BTreeSet::from([Capability::Uefi, Capability::Tpm]);
        assert_eq!(missing_capabilities(), both);
        let files = [
            (&descriptors, "60-edk2-aarch64.json", r#"{"architecture": "aarch64"}"#, both.clone()),
            (&programs, "swtpm", "", both),
            (&programs, "swtpm_setup", "", BTreeSet::from([Capability::Uefi])),
            (&descriptors, "60-edk2-x86_64.json", r#"{"architecture": "x86_64"}"#, BTreeSet::new()),
        ];
        for (parent, name, text, expected) in files {
            std::fs::create_dir_all(parent).unwrap();
            std::fs::write(parent.join(name), text).unwrap();
            assert_eq!(missing_capabilities(), expected, "{name}");
        }
    }
}
