//! Keys and values of the on-disk copy of the state in sled. Each value is preceded by a checksum over key and value.

use domain::{Revision, codec, event::RowKey, id::Digest};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// The key of a row in sled.
pub(super) enum Key {
    /// The one summary.
    Summary,
    /// A row of the state.
    Row(RowKey),
    /// Consecutive completed requests, by the log index of the first.
    Requests(u64),
    /// Consecutive events: the revision of the first, and their number.
    Events(Revision, u32),
}

impl Key {
    pub(super) const ROWS: &[u8] = b"r";
    pub(super) const REQUESTS: &[u8] = b"q";
    pub(super) const EVENTS: &[u8] = b"e";
    pub(super) const EVENTS_END: &[u8] = b"f";

    pub(super) fn bytes(&self) -> Vec<u8> {
        match self {
            Key::Summary => b"s".to_vec(),
            Key::Row(key) => [Key::ROWS, &codec::encode(key)].concat(),
            Key::Requests(first) => [Key::REQUESTS, &first.to_be_bytes()].concat(),
            Key::Events(first, count) => {
                [Key::EVENTS, &first.as_u64().to_be_bytes(), &count.to_be_bytes()].concat()
            }
        }
    }

    /// Parses the first log index from an encoded `Requests` key.
    pub(super) fn first_request(bytes: &[u8]) -> Option<u64> {
        let index = bytes.strip_prefix(Key::REQUESTS)?.first_chunk::<8>()?;
        Some(u64::from_be_bytes(*index))
    }
}

/// Encodes a value and prefixes its checksum.
pub(super) fn encode_with_crc<T: Serialize>(key: &Key, value: &T) -> Vec<u8> {
    let encoded = codec::encode(value);
    [&checksum(&key.bytes(), &encoded), encoded.as_slice()].concat()
}

pub(super) fn decode_checked<T: DeserializeOwned>(key: &Key, stored: &[u8]) -> Result<T, String> {
    decode_checked_raw(&key.bytes(), stored)
}

pub(super) fn decode_checked_raw<T: DeserializeOwned>(
    key: &[u8],
    stored: &[u8],
) -> Result<T, String> {
    codec::decode(verify_crc(key, stored)?).map_err(|error| error.to_string())
}

fn verify_crc<'a>(key: &[u8], stored: &'a [u8]) -> Result<&'a [u8], String> {
    let (crc, value) = stored.split_first_chunk::<4>().ok_or("a value is truncated")?;
    if checksum(key, value) != *crc {
        return Err("a checksum does not match".to_owned());
    }
    Ok(value)
}

/// Compresses and checksums values. For repetitive values that are rarely read.
pub(super) struct RowCompressor(zstd::bulk::Compressor<'static>);

impl RowCompressor {
    pub(super) fn new() -> RowCompressor {
        // Creating a compressor and compressing fail only when out of memory.
        RowCompressor(
            zstd::bulk::Compressor::new(ZSTD_LEVEL).expect("creating a compressor succeeds"),
        )
    }

    pub(super) fn encode_with_crc<T: Serialize>(&mut self, key: &Key, value: &T) -> Vec<u8> {
        let encoded = codec::encode(value);
        let compressed = self.0.compress(&encoded).expect("compressing in memory succeeds");
        [&checksum(&key.bytes(), &compressed), compressed.as_slice()].concat()
    }
}

/// zstd level, chosen for speed.
const ZSTD_LEVEL: i32 = 1;

pub(super) fn decode_compressed<T: DeserializeOwned>(
    key: &[u8],
    stored: &[u8],
) -> Result<T, String> {
    let compressed = verify_crc(key, stored)?;
    let encoded = zstd::decode_all(compressed).map_err(|error| error.to_string())?;
    codec::decode(&encoded).map_err(|error| error.to_string())
}

fn checksum(key: &[u8], encoded: &[u8]) -> [u8; 4] {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(key);
    hasher.update(encoded);
    hasher.finalize().to_le_bytes()
}

/// An incremental hash of a set of rows: the XOR of their digests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Fingerprint(Digest);

impl Default for Fingerprint {
    fn default() -> Fingerprint {
        Fingerprint(Digest::ZERO)
    }
}

impl Fingerprint {
    /// Adds the row if it is not in the set, and removes it if it is.
    pub(super) fn toggle(&mut self, key: &[u8], value: &[u8]) {
        let digest = Digest::of(&[key, value]);
        let mut bytes = *self.0.as_bytes();
        bytes.iter_mut().zip(digest.as_bytes()).for_each(|(mine, theirs)| *mine ^= theirs);
        self.0 = Digest::from_bytes(bytes);
    }
}
