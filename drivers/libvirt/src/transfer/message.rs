//! The messages of a transfer: a line of JSON, followed by data.

use std::collections::BTreeMap;

use domain::replica::Transfer;
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// The part that the receiver needs next.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Cursor {
    /// The position among the transfer's disks. The one after the last means the firmware's state.
    pub(super) disk: usize,
    pub(super) offset: u64,
    /// The checksum of the UEFI variables that the receiver has.
    pub(super) firmware: Option<u128>,
    /// Set if the receiver has orphaned disks: it wants the data of the extents at these offsets, and digests of the
    /// others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) wanted: Option<Vec<u64>>,
}

/// All differences in one range of a disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Chunk {
    pub(super) transfer: Transfer,
    pub(super) disk: usize,
    pub(super) offset: u64,
    pub(super) end: u64,
    /// The disk's size, bytes.
    pub(super) size: u64,
    pub(super) extents: Vec<Extent>,
    /// The SHA-256 of the extents whose data is not in the message, by offset.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) digests: BTreeMap<u64, String>,
}

/// Offset, length, and whether it is all zeros. Only other extents have data in the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Extent(pub(super) u64, pub(super) usize, pub(super) bool);

pub(super) fn checksum(data: &[u8]) -> u128 {
    twox_hash::XxHash3_128::oneshot(data)
}

pub(super) fn malformed(what: impl std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Protocol, format!("a message about a replica is invalid: {what}"))
}

pub(super) fn encode(header: &impl Serialize, data: &[u8]) -> Result<Vec<u8>, DriverError> {
    Ok([&serde_json::to_vec(header).map_err(malformed)?[..], b"\n", data].concat())
}

pub(super) fn decode<T: DeserializeOwned>(message: &[u8]) -> Result<(T, &[u8]), DriverError> {
    let end =
        message.iter().position(|byte| *byte == b'\n').ok_or_else(|| malformed("no header"))?;
    Ok((serde_json::from_slice(&message[..end]).map_err(malformed)?, &message[end + 1..]))
}
