//! Messages between the source's and the target's driver about a VM's layers.
//!
//! The source's driver cannot connect to the target's driver, only to its libvirt. So the two exchange messages through
//! a *mailbox*: three files on the target, which libvirt serves as the volumes of a storage pool. libvirt neither syncs
//! an upload nor reports every failed write, so only the target's driver writes layers, after it has checked the data.

use std::path::PathBuf;

use domain::{disk::Layer, id::VmId};
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use twox_hash::XxHash3_128;

/// The mailbox's directory name, and its files.
pub(super) const MAILBOX: &str = "mailbox";
pub(super) const REQUEST_FILE: &str = "request";
pub(super) const PAYLOAD_FILE: &str = "payload";
pub(super) const RESPONSE_FILE: &str = "response";

/// Where the data begins in its file. libvirt probes the start of each volume, and must not find a header that a guest
/// wrote.
pub(super) const PAYLOAD_OFFSET: u64 = 1 << 20;
/// The most data in one request.
pub(super) const CHUNK_BYTES: usize = 16 << 20;
/// Zeros are skipped in blocks of this size.
pub(super) static ZERO_BLOCK: [u8; 64 << 10] = [0; 64 << 10];

/// The name of the transient libvirt pool for a VM's mailbox.
pub(super) fn pool_name(vm: VmId) -> String {
    format!("novacron-incoming-{vm}")
}

/// Identifies a request and its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RequestId {
    /// Random for each attempt.
    pub(super) session: u64,
    pub(super) number: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) id: RequestId,
    /// The fence under which the target prepared for this migration.
    pub(super) fence: u64,
    pub(super) call: Call,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Call {
    /// Begins a session, and ends any other.
    Begin(Vec<DiskLayout>),
    /// Asks whether an earlier session has left this chunk on the target.
    Compare(Chunk),
    /// Stores a chunk. The payload lacks the chunk's trailing zeros.
    Write { chunk: Chunk, payload_bytes: usize },
    /// Puts the layers in place, durably, and creates the empty top layers.
    Finish,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Response {
    pub(super) id: RequestId,
    pub(super) result: Result<Reply, String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The length that each frozen layer has on the target, bytes. Its content is unverified.
    Begun(Vec<u64>),
    /// The target has other data than the compared chunk.
    Differs,
    Done,
}

/// The layers of one disk on the source.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DiskLayout {
    /// The disk's first file, relative to the driver's state directory.
    pub(super) first: PathBuf,
    /// The file name of the image that backs the first layer, if any does.
    pub(super) image: Option<PathBuf>,
    pub(super) frozen: Vec<FrozenLayer>,
    /// `None` if the guest does not write the disk.
    pub(super) top: Option<TopLayer>,
}

/// A layer that is sent as a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FrozenLayer {
    pub(super) layer: Layer,
    pub(super) file_bytes: u64,
    /// Without holes.
    pub(super) allocated_bytes: u64,
}

/// The layer that QEMU copies with the guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct TopLayer {
    pub(super) layer: Layer,
    pub(super) below: Option<Layer>,
    pub(super) virtual_bytes: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) key: Option<domain::id::DiskKeyId>,
}

/// A part of a frozen layer's file. The chunks of a file are sent in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Chunk {
    /// The index among the frozen layers of all disks.
    pub(super) file: usize,
    pub(super) offset: u64,
    pub(super) length: usize,
    pub(super) checksum: u128,
}

/// The session's id is the seed, so that a guest cannot prepare data with equal checksums.
pub(super) fn checksum(session: u64, data: &[u8]) -> u128 {
    XxHash3_128::oneshot_with_seed(session, data)
}

/// Encodes a message as one line: a checksum, then JSON.
pub(super) fn encode(message: &impl Serialize) -> Result<Vec<u8>, DriverError> {
    let json = serde_json::to_string(message)
        .map_err(|error| DriverError::new(ErrorKind::Protocol, error.to_string()))?;
    Ok(format!("{:x} {json}\n", checksum(0, json.as_bytes())).into_bytes())
}

/// Decodes the first line of a file. `None` while the line is being overwritten.
pub(super) fn decode<T: DeserializeOwned>(file: &[u8]) -> Option<T> {
    let line = file.split(|byte| *byte == b'\n').next()?;
    let (expected, json) = std::str::from_utf8(line).ok()?.split_once(' ')?;
    let is_intact = u128::from_str_radix(expected, 16) == Ok(checksum(0, json.as_bytes()));
    is_intact.then(|| serde_json::from_str(json).ok()).flatten()
}

pub(super) fn transient(message: impl Into<String>) -> DriverError {
    DriverError::new(ErrorKind::Transient, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_messages_are_decoded() {
        let chunk = Chunk { file: 1, offset: 2, length: 3, checksum: u128::MAX };
        let id = RequestId { session: 4, number: 5 };
        let request = Request { id, fence: 6, call: Call::Compare(chunk) };
        let line = String::from_utf8(encode(&request).unwrap()).unwrap();
        for (file, is_decoded) in [
            (line.clone(), true),
            (format!("{line}the end of a longer message\n"), true),
            (line[..line.len() - 2].to_owned(), false),
            (line.replace("\"offset\":2", "\"offset\":7"), false),
            (String::new(), false),
        ] {
            assert_eq!(decode(file.as_bytes()), is_decoded.then(|| request.clone()), "{file}");
        }
    }
}
