//! Reads the configuration of a foreign VM from its file or its archive.

use std::path::Path;

use anyhow::{Context, Result};
use encoding_rs::UTF_8;
use foreign::{ForeignVm, System, Unreadable};

use crate::source::foreign::{DiskFile, Folder, Manifest, is_archive};

pub(super) struct Configuration {
    /// The file with its text. The disks are beside it.
    pub(super) file: DiskFile,
    pub(super) vm: ForeignVm,
    pub(super) manifests: Vec<Manifest>,
}

impl Configuration {
    /// The inner error says why a file that can be read gives no VM.
    pub(super) fn read(path: &Path) -> Result<Result<Configuration, Unreadable>> {
        let unreadable = || format!("cannot read {}", path.display());
        let mut file = DiskFile::at(path);
        let mut bytes = file.read_text_bytes().with_context(unreadable)?;

        if is_archive(&bytes) {
            let Some(descriptor) = Folder::descriptor_in(path).with_context(unreadable)? else {
                return Ok(Err(Unreadable::Invalid(
                    "has no .ovf file in it; export the VM again".to_owned(),
                )));
            };
            bytes = descriptor.read_text_bytes().with_context(unreadable)?;
            file = descriptor;
        }

        let stem = path.file_stem().unwrap_or_default().to_string_lossy();
        let vm = match decode(&bytes).and_then(|text| foreign::read(&text, &stem)) {
            Ok(vm) => vm,
            Err(reason) => return Ok(Err(reason)),
        };

        let manifests = if vm.system == System::Ovf { Manifest::of(&file)? } else { Vec::new() };
        Ok(Ok(Configuration { file, vm, manifests }))
    }

    /// A file that VMware has only while the VM runs.
    pub(super) fn sign_of_life(&self) -> Option<String> {
        let own_lock = format!("{}.lck", self.file.name);
        let is_sign = |name: &String| {
            *name == own_lock || name.ends_with(".vswp") || name.starts_with(".lck-")
        };
        (self.vm.system == System::Vmware)
            .then(|| self.file.folder.names().into_iter().find(is_sign))
            .flatten()
    }
}

fn decode(bytes: &[u8]) -> Result<String, Unreadable> {
    const PACKED: [(&[u8], &str); 5] = [
        (b"\x1f\x8b", "is compressed with gzip; unpack it first"),
        (b"\xfd7zXZ", "is compressed with xz; unpack it first"),
        (
            b"\x28\xb5\x2f\xfd",
            "is compressed with zstd; unpack it first, and a backup of Proxmox VE then with `vma extract`",
        ),
        (b"PK\x03\x04", "is a zip archive; unpack it first"),
        (
            b"VMA\0",
            "is a backup of Proxmox VE; unpack it with `vma extract`, and give its qemu-server.conf",
        ),
    ];

    if let Some((_, reason)) = PACKED.iter().find(|(mark, _)| bytes.starts_with(mark)) {
        return Err(Unreadable::Invalid((*reason).to_owned()));
    }

    let (text, _, has_errors) = UTF_8.decode(bytes);

    // Some programs pad the file in an archive. A disk has errors too, so it is recognized first.
    match text.trim_end_matches('\0') {
        "" => Err(Unreadable::Other(
            "is empty, or a disk; give the VM's configuration first".to_owned(),
        )),
        text if text.contains('\0') => Err(Unreadable::Other(
            "is not a VM configuration; give that first, and the disk after it".to_owned(),
        )),
        _ if has_errors => {
            Err(Unreadable::Invalid("is not UTF-8 text; save it as UTF-8".to_owned()))
        }
        text => Ok(text.to_owned()),
    }
}
