//! The user that QEMU runs as, which permanently owns disks in pools.
//!
//! libvirt changes a disk's owner to QEMU when a guest starts, and restores it when the guest ends or migrates away. On
//! a shared file system that libvirt does not recognise as shared, the target host of a migration would lose access to
//! the disk.

use std::{
    os::unix::fs::{MetadataExt, chown},
    path::{Path, PathBuf},
};

use drivers::DriverError;
use serde::Deserialize;

use crate::{context::Libvirt, guest::xml, libvirt::error::io};

/// A user and its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct QemuUser {
    id: u32,
    group: u32,
}

/// The security models in libvirt's capabilities.
#[derive(Deserialize)]
struct Capabilities {
    host: Security,
}

#[derive(Deserialize)]
struct Security {
    #[serde(default)]
    secmodel: Vec<Model>,
}

#[derive(Deserialize)]
struct Model {
    model: String,
    #[serde(default)]
    baselabel: Vec<Label>,
}

#[derive(Deserialize)]
struct Label {
    #[serde(rename = "$text")]
    text: String,
}

impl QemuUser {
    /// Parses the DAC base label, such as `+64055:+64055`. The `+` marks a numeric id.
    fn from_capabilities(capabilities: &str) -> Option<QemuUser> {
        let xml: Capabilities = quick_xml::de::from_str(capabilities).ok()?;
        let dac = xml.host.secmodel.into_iter().find(|model| model.model == "dac")?;
        let (id, group) = dac.baselabel.first()?.text.split_once(':')?;
        let number = |text: &str| text.trim_start_matches('+').parse().ok();
        Some(QemuUser { id: number(id)?, group: number(group)? })
    }

    /// Makes this user the owner of the files.
    pub(crate) fn chown(self, files: &[PathBuf]) -> Result<(), DriverError> {
        for file in files {
            let metadata = file.metadata().map_err(io("the VM's files"))?;
            if (metadata.uid(), metadata.gid()) != (self.id, self.group) {
                chown(file, Some(self.id), Some(self.group)).map_err(io("the VM's files"))?;
            }
        }
        Ok(())
    }
}

impl Libvirt<'_> {
    /// Creates the directory in which QEMU creates its own files.
    pub(crate) fn create_qemu_directory(&self, directory: &Path) -> Result<(), DriverError> {
        let path = xml::qemu_directory(directory);
        std::fs::create_dir_all(&path).map_err(io("the VM's directory"))?;
        self.qemu_user()?.map_or(Ok(()), |user| user.chown(&[path]))
    }

    /// `None` if libvirt does not change the owners of files.
    pub(crate) fn qemu_user(&self) -> Result<Option<QemuUser>, DriverError> {
        if let Some(user) = self.qemu_user_cache.get() {
            return Ok(*user);
        }
        let xml = self.connect()?.capabilities().map_err(|error| self.failed(&error))?;
        Ok(*self.qemu_user_cache.get_or_init(|| QemuUser::from_capabilities(&xml)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_is_read_from_the_capabilities() {
        let dac = "<secmodel><model>dac</model><doi>0</doi><baselabel type='kvm'>+64055:+107</baselabel>\
                   <baselabel type='qemu'>+64055:+107</baselabel></secmodel>";
        let other = "<secmodel><model>apparmor</model><doi>0</doi></secmodel>";
        let user = Some(QemuUser { id: 64055, group: 107 });
        for (models, expected) in
            [(dac.to_owned(), user), (format!("{other}{dac}"), user), (other.to_owned(), None)]
        {
            let xml =
                format!("<capabilities><host><uuid>a</uuid>{models}</host><guest/></capabilities>");
            assert_eq!(QemuUser::from_capabilities(&xml), expected, "{xml}");
        }
    }
}
