//! The messages of [`Task::Browse`](crate::Task::Browse).
//!
//! The node connects to [`SOCKET`] and sends one [`Request`]. The program sends [`Reply`]s until one ends the request.
//! Each is a line of JSON. It serves one connection at a time, and ends if the node leaves in the middle of a download.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The program that reads guests' file systems.
pub const GUESTFISH: &str = "guestfish";
/// The name of the socket in the task's directory.
pub const SOCKET: &str = "files";
/// The program ends after this time without a request.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(300);
/// The memory of guestfish's VM, MiB.
pub const MEMORY_MIB: u64 = 1_024;
/// The most entries in a listing.
pub const ENTRIES_MAX: usize = 10_000;

/// A listing or a download.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// An absolute path.
    pub path: String,
    /// The device of the only file system to mount. Empty: the guest's own tree.
    pub filesystem: String,
    /// Whether to send the content, and not a listing.
    pub is_download: bool,
}

/// A part of the result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Reply {
    /// The file at the path, after links, and all file systems. It comes first.
    Found(File, Vec<Filesystem>),
    /// The next entries of a directory.
    Entries(Vec<File>),
    /// This many bytes of content follow the line.
    Data(usize),
    /// The request is complete. A listing has left this many entries out.
    Done(u64),
    /// The path does not exist.
    Missing(String),
    /// The request has failed, for this reason.
    Refused(String),
}

/// A file, as the guest's file system describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// Its name in its directory.
    pub name: String,
    /// Its type and permissions, as in `st_mode`.
    pub mode: u32,
    /// Its length.
    pub size_bytes: u64,
    /// Its owner.
    pub uid: u32,
    /// Its group.
    pub gid: u32,
    /// Its last change, Unix seconds.
    pub modified_s: i64,
    /// The target of a link.
    pub target: String,
}

impl File {
    /// `file`, `directory`, `link` or `other`.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self.mode & 0o170_000 {
            0o100_000 => "file",
            0o040_000 => "directory",
            0o120_000 => "link",
            _ => "other",
        }
    }
}

/// A file system on the backup's disks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Filesystem {
    /// Its device, such as `/dev/sda2`.
    pub device: String,
    /// Its type, such as `ext4`.
    pub kind: String,
    /// Its place in the request's tree. Empty if it has none.
    pub mount_point: String,
    /// Why it cannot be read. Empty if it can.
    pub problem: String,
}
