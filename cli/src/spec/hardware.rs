//! The options for a guest's hardware version, CD drives, devices, and Windows.

use std::{collections::BTreeMap, path::PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use client::v1;

use super::set;
use crate::{exit::Exit, text::read_text};

/// The value of `--cdrom` that removes the drives.
const OFF: &str = "off";

#[derive(Clone, Debug, Default, Args)]
pub(super) struct HardwareFlags {
    /// The generation of the virtual hardware. 2 is faster, and its TPM can fail over. With 3, a running guest can also
    /// grow. Takes effect at the next start.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=3), help_heading = "Hardware")]
    hardware_version: Option<u32>,
    /// QEMU's machine type, such as pc-q35-7.2. Default: the newest that all hosts have; Windows keeps its first one.
    #[arg(long = "qemu-machine", value_name = "TYPE", help_heading = "Hardware")]
    machine_type: Option<String>,
    /// Devices of the host, such as `l40s=2`; repeat for more kinds. 0 removes a kind. See `host devices`.
    #[arg(long = "device", value_name = "KIND=N", value_parser = parse_devices, help_heading = "Hardware")]
    devices: Vec<(String, u32)>,
    /// An ISO image for a CD drive; repeat for the second drive. `none` ejects at once, and `off` removes the drives.
    #[arg(long = "cdrom", value_name = "IMAGE", help_heading = "Disks")]
    cdroms: Vec<String>,
    /// The guest's operating system. A new VM with `windows` gets 2 vCPUs, 4G, Secure Boot and a TPM. Default: that of its image.
    #[arg(long, value_name = "FAMILY", value_parser = ["linux", "windows"], ignore_case = true, help_heading = "Guest")]
    os: Option<String>,
    /// The time zone of Windows, such as Europe/Berlin. The VM's clock shows that local time. Default: UTC.
    #[arg(long, value_name = "ZONE", help_heading = "Guest")]
    clock_zone: Option<String>,
    /// An answer file for Windows Setup. `none` removes it.
    #[arg(long, value_name = "FILE", help_heading = "Guest")]
    unattend: Option<PathBuf>,
}

/// Parses `KIND=N`, or `KIND` for one.
pub(crate) fn parse_devices(text: &str) -> Result<(String, u32), String> {
    let (kind, count) = text.split_once('=').unwrap_or((text, "1"));
    Ok((kind.to_owned(), count.parse().map_err(|_| "use a kind and a number, such as l40s=2")?))
}

/// Sets the numbers of these kinds, and removes those with 0.
pub(crate) fn change_devices(changes: Vec<(String, u32)>, devices: &mut BTreeMap<String, u32>) {
    devices.extend(changes);
    devices.retain(|_, count| *count > 0);
}

impl HardwareFlags {
    /// The options that adapt a VM to other hosts.
    pub(super) fn for_hosts(machine_type: Option<String>, devices: Vec<(String, u32)>) -> Self {
        HardwareFlags { machine_type, devices, ..HardwareFlags::default() }
    }

    pub(super) fn apply_to(self, spec: &mut v1::VmSpec) -> Result<()> {
        set(&mut spec.hardware_version, self.hardware_version);
        set(&mut spec.machine_type, self.machine_type);
        set(&mut spec.os, self.os.map(|os| os.to_lowercase()));
        set(&mut spec.time_zone, self.clock_zone);
        change_devices(self.devices, &mut spec.devices);
        if self.cdroms == [OFF] {
            spec.cdroms.clear();
        } else if self.cdroms.iter().any(|it| it == OFF) {
            return Err(Exit::Usage(
                "`--cdrom off` excludes other values; use `none` for an empty drive".to_owned(),
            )
            .into());
        } else if !self.cdroms.is_empty() {
            spec.cdroms = self.cdroms;
        }
        match self.unattend {
            Some(path) if path.as_os_str() == "none" => spec.unattend.clear(),
            Some(path) => {
                let text =
                    read_text(&path).with_context(|| format!("cannot read {}", path.display()))?;
                let problem = |error| {
                    Exit::Usage(format!("{} is not well-formed XML: {error}", path.display()))
                };
                spec.unattend = as_utf8(&text).map_err(problem)?;
            }
            None => {}
        }
        Ok(())
    }
}

/// Checks an XML file, and replaces its declaration, which may name the encoding that it had.
fn as_utf8(text: &str) -> Result<String, roxmltree::Error> {
    let document = roxmltree::Document::parse(text)?;
    Ok(format!(
        "<?xml version=\"1.0\" encoding=\"utf-8\"?>\r\n{}",
        &text[document.root_element().range().start..]
    ))
}
