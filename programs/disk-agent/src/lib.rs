//! The disk agent, and its protocol. The agent runs in a rented machine, connects to a node's API port, and upgrades the
//! connection. It sends a [`Hello`], and then responds to one [`Request`] at a time.
//!
//! Each message is its length in four bytes, followed by MessagePack. A machine downloads the agent from the node,
//! which may be upgraded while the agent runs.

mod disk;
pub mod script;
mod session;

pub use session::{Agent, Exit};

use std::io;

use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// The program's name, which is also that of the protocol in the header `Upgrade`.
pub const PROGRAM: &str = "novacron-disk-agent";
/// The path that serves the program, and accepts its connections.
pub const PATH: &str = "/v1/disk-agent";
/// The header with the key of one side of one migration.
pub const KEY_HEADER: &str = "novacron-agent-key";
/// The unit in which a disk is compared.
pub const SEGMENT_BYTES: usize = 256 << 10;
/// A batch of blocks ends once it has this much data.
pub const BATCH_BYTES: usize = 4 << 20;

/// The most bytes in a message.
pub const MESSAGE_BYTES_MAX: usize = 4 * BATCH_BYTES;
/// The most bytes in a [`Hello`].
pub const HELLO_BYTES_MAX: usize = 256;

/// The hash of a segment. 0: unknown.
pub type Fingerprint = u128;

/// The agent's first message on each connection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// A random number that identifies the process.
    pub session: u64,
    /// The size of the disk.
    pub size_bytes: u64,
    /// Whether the machine has booted by UEFI.
    pub is_uefi: bool,
    /// Whether the machine's system has shut down, so that only the agent uses the disk.
    pub is_halted: bool,
    /// Whether the disk has boot loaders for BIOS and for UEFI.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_both_loaders: bool,
}

/// A range of a disk, with its content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Block {
    /// Its start, bytes.
    pub offset: u64,
    /// Its length, bytes.
    pub length: u32,
    /// Empty if it reads as zeros.
    #[serde(with = "serde_bytes")]
    pub data: Vec<u8>,
}

/// A node's request. All requests are idempotent.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    /// Keeps the connection open.
    Ping,
    /// Returns the segments from this offset on that differ from these fingerprints.
    Read(u64, Vec<Fingerprint>),
    /// Writes blocks durably. The disk cannot boot until [`Request::Commit`].
    Write(Vec<Block>),
    /// Makes the disk bootable.
    Commit,
    /// Ends the agent after its response.
    Exit(Exit),
}

/// The result of a request. Only that of a read has content.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Segments {
    /// The fingerprints of all segments that were read. A read ends early when its batch is full.
    pub fingerprints: Vec<Fingerprint>,
    /// The segments that differ.
    pub blocks: Vec<Block>,
}

/// The response to a request, or the reason of its failure.
pub type Response = Result<Segments, String>;

/// Returns a message with its length.
///
/// # Errors
/// If it is too large.
pub fn encode(message: &impl Serialize) -> io::Result<Vec<u8>> {
    let body = rmp_serde::to_vec(message).map_err(io::Error::other)?;
    let length = u32::try_from(body.len()).map_err(io::Error::other)?;
    Ok([&length.to_be_bytes()[..], &body].concat())
}

/// Returns the buffer for a message with this length.
///
/// # Errors
/// If the length is above `bytes_max`.
pub fn buffer_for(length: [u8; 4], bytes_max: usize) -> io::Result<Vec<u8>> {
    let length = u32::from_be_bytes(length) as usize;
    (length <= bytes_max)
        .then(|| vec![0; length])
        .ok_or_else(|| io::Error::other("a message is too large"))
}

/// Reads a message without its length.
///
/// # Errors
/// If it is malformed.
pub fn decode<T: DeserializeOwned>(body: &[u8]) -> io::Result<T> {
    rmp_serde::from_slice(body).map_err(io::Error::other)
}
