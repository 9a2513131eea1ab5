//! QEMU's block graph, read and changed through its monitor where libvirt has no call.
//!
//! libvirt gives each file an index N and two nodes: `libvirt-N-storage` for the file, and `libvirt-N-format` above it.

use std::path::{Path, PathBuf};

use backup_job::disk_key;
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
use virt::domain::Domain;

use crate::{
    libvirt::{error::from_libvirt, live::AttachedDisk},
    store::path::DiskPath,
};

/// A part of QEMU's block graph.
#[derive(Deserialize)]
struct BlockNode {
    #[serde(rename = "node-name")]
    name: String,
    file: PathBuf,
    #[serde(rename = "ro")]
    is_read_only: bool,
    cache: Cache,
}

#[derive(Deserialize)]
struct Cache {
    direct: bool,
    #[serde(rename = "no-flush")]
    no_flush: bool,
}

#[derive(Deserialize)]
struct QmpResponse<T> {
    #[serde(rename = "return")]
    result: T,
}

/// A disk as the guest sees it.
#[derive(Deserialize)]
struct Device {
    /// Its path in QEMU's object tree.
    qdev: Option<String>,
    inserted: Option<BlockNode>,
}

/// A file that QEMU has open.
pub(crate) struct OpenFile {
    pub(crate) path: DiskPath,
    index: u32,
    /// The device that has this file as its top layer.
    device: Option<String>,
}

impl OpenFile {
    pub(crate) const fn is_top(&self) -> bool {
        self.device.is_some()
    }
}

/// The graph of a running QEMU at one moment.
pub(crate) struct BlockGraph<'a> {
    domain: &'a Domain,
    nodes: Vec<BlockNode>,
    pub(crate) files: Vec<OpenFile>,
}

impl BlockGraph<'_> {
    /// Reads the graph. libvirt marks the domain as tainted, so callers first check that they need it.
    pub(crate) fn read(domain: &Domain) -> Result<BlockGraph<'_>, DriverError> {
        let nodes: Vec<BlockNode> =
            qmp(domain, "query-named-block-nodes", &json!({ "flat": true }))?;
        let devices: Vec<Device> = qmp(domain, "query-block", &json!({}))?;
        let open_file = |node: &BlockNode| {
            let index = node.name.strip_prefix("libvirt-")?.strip_suffix("-storage")?;
            let index = index.parse().ok()?;
            let is_top = |top: &BlockNode| node_names(index).contains(&top.name);
            let device = devices.iter().find(|it| it.inserted.as_ref().is_some_and(is_top));
            let device = device.and_then(|device| device.qdev.clone());
            let path = options_in(&node.file).as_ref().and_then(DiskPath::from_qemu_options);
            Some(OpenFile { path: path.unwrap_or_else(|| node.file.clone().into()), index, device })
        };
        let files = nodes.iter().filter_map(open_file).collect();
        Ok(BlockGraph { domain, nodes, files })
    }

    pub(crate) fn file(&self, path: &DiskPath) -> Option<&OpenFile> {
        self.files.iter().find(|file| file.path == *path)
    }

    /// QEMU's name for the content of a file.
    pub(crate) fn node_name(&self, path: &DiskPath) -> Option<String> {
        Some(self.nodes(self.file(path)?.index).next()?.name.clone())
    }

    /// Closes a file. QEMU refuses if a device or another layer uses it.
    pub(crate) fn close(&self, file: &OpenFile) -> Result<(), DriverError> {
        for node in self.nodes(file.index) {
            qmp::<Value>(self.domain, "blockdev-del", &json!({ "node-name": node.name }))?;
        }
        Ok(())
    }

    /// Moves the device that writes to `from`, if there is one, to the layer that libvirt lists as the top of `disk`.
    pub(crate) fn switch_device(
        &self,
        from: &OpenFile,
        disk: &AttachedDisk,
    ) -> Result<(), DriverError> {
        let Some(device) = &from.device else { return Ok(()) };
        let to = self.file(&disk.file).ok_or_else(|| {
            let message = format!("QEMU does not have {} open", disk.file);
            DriverError::new(ErrorKind::Protocol, message)
        })?;
        self.reopen(to.index, disk.backing_indexes.first(), false)?;
        let [node, _] = node_names(to.index);
        let arguments = json!({ "path": device, "property": "drive", "value": node });
        qmp::<Value>(self.domain, "qom-set", &arguments).map(drop)
    }

    /// The nodes of a file, upper one first. Raw files have no format node with libvirt 10 and later.
    fn nodes(&self, index: u32) -> impl Iterator<Item = &BlockNode> {
        let node = |name: String| self.nodes.iter().find(|node| node.name == name);
        node_names(index).into_iter().filter_map(node)
    }

    fn reopen(
        &self,
        index: u32,
        backing: Option<&u32>,
        read_only: bool,
    ) -> Result<(), DriverError> {
        let node = self.nodes(index).next().filter(|node| node.is_read_only != read_only);
        let Some(node) = node else { return Ok(()) };
        let backing = backing.and_then(|index| self.nodes(*index).next());
        let mut options = json!({
            "node-name": node.name,
            "driver": "qcow2",
            "read-only": read_only,
            "discard": "unmap",
            "cache": { "direct": node.cache.direct, "no-flush": node.cache.no_flush },
            "file": format!("libvirt-{index}-storage"),
            "backing": backing.map(|node| &node.name),
        });
        // QEMU refuses to drop an option. It shows this one in the node's name.
        if let Some(secret) =
            options_in(&node.file).as_ref().and_then(|it| it.get(disk_key::OPTION))
        {
            options["encrypt"] = json!({ "format": "luks", "key-secret": secret });
        }
        qmp::<Value>(self.domain, "blockdev-reopen", &json!({ "options": [options] })).map(drop)
    }
}

/// Reopens the layer below the top one read-only. QEMU before 9.1 leaves it writable when a merge of the top layer is
/// cancelled, and its lock then keeps out the QEMU of a clone or of a migration's target.
pub(crate) fn reopen_read_only(domain: &Domain, disk: &AttachedDisk) -> Result<(), DriverError> {
    let [layer, below @ ..] = disk.backing_indexes.as_slice() else { return Ok(()) };
    BlockGraph::read(domain)?.reopen(*layer, below.first(), true)
}

/// The options by which QEMU names a node that a path does not describe.
fn options_in(name: &Path) -> Option<Value> {
    serde_json::from_str(name.to_str()?.strip_prefix("json:")?).ok()
}

fn node_names(index: u32) -> [String; 2] {
    ["format", "storage"].map(|kind| format!("libvirt-{index}-{kind}"))
}

pub(crate) fn qmp<T: DeserializeOwned>(
    domain: &Domain,
    name: &str,
    arguments: &Value,
) -> Result<T, DriverError> {
    let command = json!({ "execute": name, "arguments": arguments }).to_string();
    let response =
        domain.qemu_monitor_command(&command, 0).map_err(|error| from_libvirt(&error))?;
    let response: QmpResponse<T> = serde_json::from_str(&response).map_err(|_| {
        DriverError::new(ErrorKind::Protocol, format!("QEMU refuses {name}: {response}"))
    })?;
    Ok(response.result)
}

/// Gives QEMU a socket under this name. Unlike a path, it needs no rule in the guest's AppArmor profile.
#[allow(unsafe_code, reason = "the virt crate lacks a wrapper for this call")]
pub(crate) fn pass_socket(
    domain: &Domain,
    name: &str,
    socket: &impl std::os::fd::AsRawFd,
) -> Result<(), DriverError> {
    use std::ptr::null_mut;
    let command = format!("{}\0", json!({ "execute": "getfd", "arguments": { "fdname": name } }));
    let (mut descriptor, mut response) = (socket.as_raw_fd(), null_mut());
    // SAFETY: the command ends with a zero, and libvirt duplicates the descriptor. The response is null or libvirt's
    // allocation, and is freed once.
    let result = unsafe {
        let result = virt::sys::virDomainQemuMonitorCommandWithFiles(
            domain.as_ptr(),
            command.as_ptr().cast(),
            1,
            &mut descriptor,
            null_mut(),
            null_mut(),
            &mut response,
            0,
        );
        libc::free(response.cast());
        result
    };
    if result < 0 { Err(from_libvirt(&virt::error::Error::last_error())) } else { Ok(()) }
}
