//! Rewrites a migrating guest's definition with the target's paths. Everything else stays as the source's libvirt has
//! it, including the machine version and device addresses.

use std::path::{Path, PathBuf};

use drivers::{DriverError, ErrorKind, LaunchSpec};
use quick_xml::{
    Reader, Writer,
    events::{BytesStart, BytesText, Event},
};
use serde::{Deserialize, Serialize};

use super::message::MAILBOX;
use crate::{
    disk::{
        self,
        definition::source_path,
        device::{DiskDevice, Source},
        layer, volume,
    },
    guest::{
        display::Graphics,
        xml::{self, InstanceFiles},
    },
    network::interface::{Attachment, Nic},
    store::path::DiskPath,
};

/// An instance's paths on one host, and the fence under which it was created there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TargetPaths {
    fence: u64,
    kernel: Option<PathBuf>,
    initrd: Option<PathBuf>,
    /// Disks by name, then the seed, the volumes, the CDs, the VNC socket and the mailbox for layers.
    disks: Vec<DiskPath>,
    console_socket: PathBuf,
    console_log: PathBuf,
    /// The UEFI variable store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    nvram: Option<PathBuf>,
    /// The bridges of the guest's VLANs that are Open vSwitch's on this host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    open_vswitch: Vec<String>,
}

impl TargetPaths {
    /// `sent` are the first files of the volumes and the firmware disk that the source sends, and the image.
    pub(crate) fn of(
        launch: &LaunchSpec,
        files: &InstanceFiles,
        sent: impl Iterator<Item = PathBuf>,
        mailbox: PathBuf,
        open_vswitch: Vec<String>,
    ) -> TargetPaths {
        let cdroms = launch.hardware.cdroms.iter().flatten().cloned();
        let others = cdroms.chain(sent).chain([xml::screen_socket(&files.directory), mailbox]);

        TargetPaths {
            fence: launch.fence.as_u64(),
            kernel: files.kernel.clone(),
            initrd: files.initrd.clone(),
            disks: (files.disks.iter().map(Source::path).cloned())
                .chain(files.seed.as_deref().map(DiskPath::from))
                .chain(files.volumes.iter().map(DiskDevice::file).cloned())
                .chain(others.map(DiskPath::from))
                .collect(),
            console_socket: xml::console_socket(&files.directory),
            console_log: xml::console_log(&files.directory),
            nvram: files.nvram.as_ref().map(|source| source.path().clone().into()),
            open_vswitch,
        }
    }

    /// Fails if a NIC's Linux bridge is Open vSwitch's on the target, where the guest could then not be resumed.
    pub(super) fn check_bridges(&self, nics: &[Nic]) -> Result<(), DriverError> {
        for nic in nics {
            if let Attachment::Vlan(vlan) = &nic.attachment
                && self.open_vswitch.contains(&vlan.bridge.to_string())
            {
                let message = format!(
                    "{} is a Linux bridge here, but not on the target; stop the VM to migrate it",
                    vlan.bridge
                );
                return Err(DriverError::new(ErrorKind::Conflict, message));
            }
        }
        Ok(())
    }

    pub(super) const fn fence(&self) -> u64 {
        self.fence
    }

    fn paths(&self) -> impl DoubleEndedIterator<Item = &Path> {
        self.disks.iter().filter_map(DiskPath::as_path)
    }

    pub(super) fn mailbox(&self) -> Result<&Path, DriverError> {
        let mailbox = self.paths().find(|path| path.ends_with(MAILBOX));
        mailbox.ok_or_else(|| protocol_error(&"the target host names no mailbox"))
    }

    /// The first file of each disk that is on the target's host, relative to its driver's state directory.
    pub(super) fn local_disks(&self) -> Vec<PathBuf> {
        // The mailbox is `STATE/incoming/VM/mailbox`.
        let state = self.mailbox().ok().and_then(|mailbox| mailbox.ancestors().nth(3));
        let local = self.paths().filter_map(|path| path.strip_prefix(state?).ok());
        local
            .filter(|path| disk::is_own_disk(path) || volume::is_volume(path))
            .map(|path| layer::split_path(path).0)
            .collect()
    }

    pub(crate) fn to_json(&self) -> Result<String, DriverError> {
        serde_json::to_string(self).map_err(|error| protocol_error(&error))
    }

    pub(crate) fn from_json(text: &str) -> Result<TargetPaths, DriverError> {
        serde_json::from_str(text).map_err(|error| protocol_error(&error))
    }

    /// Returns the live definition with these paths.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
    pub(crate) fn apply(&self, live: &str) -> Result<String, DriverError> {
        let mut reader = Reader::from_str(live);
        let mut writer = Writer::new(Vec::new());
        let mut path: Vec<String> = Vec::new();
        loop {
            let event = match reader.read_event().map_err(|error| protocol_error(&error))? {
                Event::Eof => break,
                // The target's libvirt detects the backing chain itself.
                Event::Start(element) if is_backing_store(&path, &element) => {
                    reader.read_to_end(element.name()).map_err(|error| protocol_error(&error))?;
                    continue;
                }
                Event::Empty(element) if is_backing_store(&path, &element) => continue,
                Event::Start(element) if is_screen(&path, &element) => {
                    reader.read_to_end(element.name()).map_err(|error| protocol_error(&error))?;
                    writer.get_mut().extend(self.screen()?.into_bytes());
                    continue;
                }
                Event::Empty(element) if is_screen(&path, &element) => {
                    writer.get_mut().extend(self.screen()?.into_bytes());
                    continue;
                }
                Event::Start(element) => {
                    path.push(name(&element));
                    Event::Start(self.with_target_path(&path, element)?)
                }
                Event::Empty(element) => {
                    path.push(name(&element));
                    let with_target_path = self.with_target_path(&path, element)?;
                    path.pop();
                    Event::Empty(with_target_path)
                }
                Event::End(end) => {
                    path.pop();
                    Event::End(end)
                }
                Event::Text(text) => match self.text(&path) {
                    Some(target) => Event::Text(BytesText::new(target).into_owned()),
                    None => Event::Text(text),
                },
                other => other,
            };
            writer.write_event(event).map_err(|error| protocol_error(&error))?;
        }
        String::from_utf8(writer.into_inner()).map_err(|error| protocol_error(&error))
    }

    /// A disk's path on the target. Keeps the source's file name, because only the source knows the top layer.
    pub(super) fn target_disk_path(&self, layer: &DiskPath) -> Option<DiskPath> {
        let Some(file) = layer.as_path() else {
            // A location without a path is the same on every host.
            let is_expected =
                self.disks.iter().any(|target| target.split_layer().0 == layer.split_layer().0);
            return is_expected.then(|| layer.clone());
        };

        let key = |path: &Path| {
            let (first, _) = layer::split_path(path);
            let volume = volume::is_volume(path).then(|| first.parent()?.file_name()).flatten();
            (volume.map(ToOwned::to_owned), first.file_name().map(ToOwned::to_owned))
        };
        let target = self.paths().find(|target| key(target) == key(file))?;
        Some(target.with_file_name(file.file_name()?).into())
    }

    /// Replaces an element's host-specific attribute, if it has one.
    fn with_target_path<'a>(
        &self,
        path: &[String],
        element: BytesStart<'a>,
    ) -> Result<BytesStart<'a>, DriverError> {
        let (key, value) = if is_at(path, &["domain", "devices", "disk", "source"]) {
            // An empty CD drive.
            if element.attributes().flatten().all(|it| it.key.as_ref() == "index") {
                return Ok(element);
            }
            let target = self.target_disk_path(&source_path(&element)?.unwrap_or_default());
            let target = target.ok_or_else(|| {
                protocol_error(&"the guest has more disks than the target host expects")
            })?;
            // Images and logical volumes have the same names on every host.
            let Some(file) = target.as_file() else { return Ok(element) };
            ("file", path_to_str(file)?.to_owned())
        } else if is_at(path, &["domain", "devices", "serial", "source"])
            || is_at(path, &["domain", "devices", "console", "source"])
        {
            ("path", path_to_str(&self.console_socket)?.to_owned())
        } else if is_at(path, &["domain", "devices", "serial", "log"])
            || is_at(path, &["domain", "devices", "console", "log"])
        {
            ("file", path_to_str(&self.console_log)?.to_owned())
        } else if is_at(path, &["domain", "os", "nvram", "source"]) {
            let nvram = self.nvram.as_deref();
            let nvram = nvram.ok_or_else(|| protocol_error(&"the target host expects no UEFI"))?;
            ("file", path_to_str(nvram)?.to_owned())
        } else if is_at(path, &["domain", "metadata", "novacron:body"]) {
            ("fence", self.fence.to_string())
        } else {
            return Ok(element);
        };
        let mut with_target_path = BytesStart::new(name(&element));
        for attribute in element.attributes() {
            let attribute = attribute.map_err(|error| protocol_error(&error))?;
            if attribute.key.as_ref() == key {
                with_target_path.push_attribute((key, value.as_str()));
            } else {
                with_target_path.push_attribute(attribute);
            }
        }
        Ok(with_target_path)
    }

    /// Builds a new `<graphics>` element, because libvirt writes it in several forms.
    fn screen(&self) -> Result<String, DriverError> {
        let socket = self.paths().rfind(|path| xml::is_screen_socket(path));
        let socket = socket.ok_or_else(|| protocol_error(&"the target host expects no screen"))?;
        let screen = Graphics::vnc(socket.to_owned());
        quick_xml::se::to_string(&screen).map_err(|error| protocol_error(&error))
    }

    /// The new text of the element at `path`, if that text is a host-specific path.
    fn text(&self, path: &[String]) -> Option<&str> {
        let target = if is_at(path, &["domain", "os", "kernel"]) {
            &self.kernel
        } else if is_at(path, &["domain", "os", "initrd"]) {
            &self.initrd
        } else {
            return None;
        };
        target.as_ref()?.to_str()
    }
}

fn is_at(path: &[String], wanted: &[&str]) -> bool {
    path.iter().map(String::as_str).eq(wanted.iter().copied())
}

fn name(element: &BytesStart) -> String {
    element.name().as_ref().to_owned()
}

fn is_backing_store(path: &[String], element: &BytesStart) -> bool {
    is_at(path, &["domain", "devices", "disk"]) && element.name().as_ref() == "backingStore"
}

fn is_screen(path: &[String], element: &BytesStart) -> bool {
    is_at(path, &["domain", "devices"]) && element.name().as_ref() == "graphics"
}

fn path_to_str(path: &Path) -> Result<&str, DriverError> {
    path.to_str().ok_or_else(|| protocol_error(&"a path is not valid UTF-8"))
}

fn protocol_error(error: &dyn std::fmt::Display) -> DriverError {
    DriverError::new(
        ErrorKind::Protocol,
        format!("cannot adapt the definition to the target host: {error}"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_disks_are_those_in_the_targets_state_directory() {
        let check = |disks: &[&str], expected: &[&str]| {
            let json = serde_json::json!({
                "fence": 1, "disks": disks, "console_socket": "/a", "console_log": "/b"
            });
            let local = TargetPaths::from_json(&json.to_string()).unwrap().local_disks();
            assert_eq!(local, expected.iter().map(PathBuf::from).collect::<Vec<_>>());
        };
        let disks = [
            "/s/bodies/1/root.4.qcow2",
            "/s/bodies/1/seed.iso",
            "/pool/volumes/7/disk.qcow2",
            "/s/volumes/8.2/disk.qcow2",
            "/s/bodies/1/qemu/screen",
            "/s/incoming/1/mailbox",
        ];
        check(&disks, &["bodies/1/root.qcow2", "volumes/8.2/disk.qcow2"]);
    }

    /// In particular the CPU model stays, even if new guests get another one.
    #[test]
    fn only_host_paths_change() {
        let paths = TargetPaths {
            fence: 9,
            kernel: Some("/there/kernel".into()),
            initrd: None,
            disks: vec!["/there/a".into(), "/there/b".into(), "/there/qemu/screen".into()],
            console_socket: "/there/sock".into(),
            console_log: "/there/log".into(),
            nvram: Some("/there/nvram".into()),
            open_vswitch: Vec::new(),
        };
        let live = "<domain type='qemu' id='3'>\
            <metadata><novacron:body vm='v' fence='1'/></metadata>\
            <cpu mode='custom' match='exact'><model fallback='forbid'>qemu64</model></cpu>\
            <os><type machine='pc-q35-7.2'>hvm</type><loader secure='no'>/code</loader>\
            <nvram template='/vars'><source file='/here/nvram'/></nvram><kernel>/here/kernel</kernel>\
            <cmdline>a &amp; b machine=\"q35\"</cmdline></os><devices>\
            <disk><source file='/here/a' index='1'/><backingStore><source file='/here/base'/>\
            <backingStore/></backingStore><target dev='vda'/></disk>\
            <disk><source file='/here/b'/><backingStore/><target dev='vdb'/></disk>\
            <serial><source mode='bind' path='/here/sock'/><log file='/here/log' append='on'/></serial>\
            <console><source mode='bind' path='/here/sock'/></console>\
            <graphics type='vnc' socket='/here/qemu/screen'>\n</graphics><video/></devices></domain>";
        let expected = "<domain type='qemu' id='3'>\
            <metadata><novacron:body vm=\"v\" fence=\"9\"/></metadata>\
            <cpu mode='custom' match='exact'><model fallback='forbid'>qemu64</model></cpu>\
            <os><type machine='pc-q35-7.2'>hvm</type><loader secure='no'>/code</loader>\
            <nvram template='/vars'><source file=\"/there/nvram\"/></nvram><kernel>/there/kernel</kernel>\
            <cmdline>a &amp; b machine=\"q35\"</cmdline></os><devices>\
            <disk><source file=\"/there/a\" index=\"1\"/><target dev='vda'/></disk>\
            <disk><source file=\"/there/b\"/><target dev='vdb'/></disk>\
            <serial><source mode=\"bind\" path=\"/there/sock\"/>\
            <log file=\"/there/log\" append=\"on\"/></serial>\
            <console><source mode=\"bind\" path=\"/there/sock\"/></console>\
            <graphics type=\"vnc\" sharePolicy=\"ignore\">\
            <listen type=\"socket\" socket=\"/there/qemu/screen\"/></graphics>\
            <video/></devices></domain>";
        assert_eq!(paths.apply(live).unwrap(), expected);
        assert_eq!(TargetPaths::from_json(&paths.to_json().unwrap()).unwrap(), paths);
        // After a volume was detached, the next volume does not get its path.
        let disks = ["/p/vms/1/root.qcow2", "/p/volumes/7/disk.qcow2", "/p/volumes/8/disk.qcow2"];
        let pooled = TargetPaths { disks: disks.map(DiskPath::from).into(), ..paths.clone() };
        for (here, expected) in [
            ("/q/volumes/8/disk.4.qcow2", Some("/p/volumes/8/disk.4.qcow2")),
            ("/q/vms/1/root.9.qcow2", Some("/p/vms/1/root.9.qcow2")),
            ("/q/volumes/9/disk.qcow2", None),
        ] {
            assert_eq!(
                pooled.target_disk_path(&here.into()),
                expected.map(DiskPath::from),
                "{here}"
            );
        }
        let fewer = TargetPaths { disks: vec!["/there/a".into()], ..paths };
        assert_eq!(fewer.apply(live).unwrap_err().kind, ErrorKind::Protocol);
    }
}
