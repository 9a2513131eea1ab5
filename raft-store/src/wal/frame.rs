//! A frame: the bytes of one group commit.
//!
//! ```text
//!  0        4        8                16             20          24
//!  magic    length   sequence number  previous crc   crc         payload, padded to 8 bytes
//! ```
//!
//! The sequence number and the previous frame's checksum distinguish a current frame from a stale one in a reused file.
//! Numbers are little-endian.
//!
//! The checksum of a sealed frame is seeded with the log's seal, a random number in the data directory's marker file.
//! So text that clients put into entries cannot pass for a frame.

use std::num::NonZeroU32;

use super::Record;

pub(super) const HEADER_BYTES: usize = 24;
const ALIGNMENT: usize = 8;
/// Magic of an unsealed frame, the only kind before protocol 5.
const UNSEALED: u32 = u32::from_le_bytes(*b"NCF1");
pub(super) const SEALED: u32 = u32::from_le_bytes(*b"NCF2");
/// Longest valid payload, for writing and reading.
pub(super) const PAYLOAD_BYTES_MAX: usize = 64 << 20;

/// Determines which frames are valid in this log.
#[derive(Clone, Copy, Debug)]
pub(super) struct FrameRules {
    pub(super) seal: Option<NonZeroU32>,
    /// Whether unsealed frames are valid. False after the first sealed one.
    pub(super) allows_unsealed: bool,
}

/// Chains a frame to the previous one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ChainLink {
    /// The number of the next frame.
    pub(super) sequence: u64,
    /// The checksum of the frame before.
    pub(super) crc: u32,
}

/// The result of decoding at some offset.
pub(super) enum Decoded {
    /// A valid frame. `bytes` includes header and padding; `next` is the link for the following frame.
    Valid {
        records: Vec<Record>,
        bytes: usize,
        next: ChainLink,
        previous_crc: u32,
        sequence: u64,
        sealed: bool,
    },
    /// A frame with a valid checksum and records that this release cannot decode.
    Unknown { sequence: u64 },
    /// No valid frame.
    Invalid,
}

/// Encodes `records` as a frame. Also returns the link for the next frame.
pub(super) fn encode(
    records: &[Record],
    link: ChainLink,
    seal: Option<NonZeroU32>,
) -> (Vec<u8>, ChainLink) {
    let weight_bytes = records.iter().map(Record::weight_bytes).sum::<usize>();
    let mut bytes = Vec::with_capacity(HEADER_BYTES + weight_bytes + ALIGNMENT);
    bytes.resize(HEADER_BYTES, 0);
    for record in records {
        let length_at = bytes.len();
        let begin = length_at + size_of::<u32>();
        bytes.resize(begin, 0);
        domain::codec::append(&mut bytes, record);
        let length = u32_of(bytes.len() - begin);
        bytes[length_at..begin].copy_from_slice(&length.to_le_bytes());
    }
    let length = bytes.len() - HEADER_BYTES;
    let magic = if seal.is_some() { SEALED } else { UNSEALED };
    bytes[0..4].copy_from_slice(&magic.to_le_bytes());
    bytes[4..8].copy_from_slice(&u32_of(length).to_le_bytes());
    bytes[8..16].copy_from_slice(&link.sequence.to_le_bytes());
    bytes[16..20].copy_from_slice(&link.crc.to_le_bytes());
    let crc = checksum(&bytes, seal);
    bytes[20..24].copy_from_slice(&crc.to_le_bytes());
    bytes.resize(bytes.len().next_multiple_of(ALIGNMENT), 0);
    (bytes, ChainLink { sequence: link.sequence + 1, crc })
}

/// Computes the checksum of an unpadded frame, skipping the checksum field.
fn checksum(frame: &[u8], seal: Option<NonZeroU32>) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(seal.map_or(0, NonZeroU32::get));
    hasher.update(&frame[..20]);
    hasher.update(&frame[HEADER_BYTES..]);
    hasher.finalize()
}

fn u32_of(length: usize) -> u32 {
    u32::try_from(length).expect("a group commit is far below 4 GiB")
}

/// Decodes the frame at the start of `bytes`.
pub(super) fn decode(bytes: &[u8], rules: FrameRules) -> Decoded {
    let word = |at: usize| -> Option<u32> {
        Some(u32::from_le_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
    };
    let parse = || -> Option<Decoded> {
        let seal = match word(0)? {
            UNSEALED if rules.allows_unsealed => None,
            SEALED => Some(rules.seal?),
            _ => return None,
        };
        let length = usize::try_from(word(4)?).ok()?;
        let sequence = u64::from_le_bytes(bytes.get(8..16)?.try_into().ok()?);
        let (previous_crc, crc) = (word(16)?, word(20)?);
        if length > PAYLOAD_BYTES_MAX {
            return None;
        }
        let frame = bytes.get(..HEADER_BYTES + length)?;
        if checksum(frame, seal) != crc {
            return None;
        }
        let Some(records) = records(&frame[HEADER_BYTES..]) else {
            return Some(Decoded::Unknown { sequence });
        };
        let bytes = (HEADER_BYTES + length).next_multiple_of(ALIGNMENT);
        let next = ChainLink { sequence: sequence + 1, crc };
        let sealed = seal.is_some();
        Some(Decoded::Valid { records, bytes, next, previous_crc, sequence, sealed })
    };
    parse().unwrap_or(Decoded::Invalid)
}

pub(crate) fn records(mut payload: &[u8]) -> Option<Vec<Record>> {
    let mut records = Vec::new();
    while !payload.is_empty() {
        let (length, rest) = payload.split_first_chunk::<4>()?;
        let length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
        let encoded = rest.get(..length)?;
        records.push(domain::codec::decode(encoded).ok()?);
        payload = &rest[length..];
    }
    Some(records)
}

/// Whether `bytes` contains a valid unsealed frame anywhere.
pub(crate) fn contains_frame(bytes: &[u8]) -> bool {
    find_later(bytes, 0, 0, FrameRules { seal: None, allows_unsealed: true }).is_some()
}

/// Returns the offset of the first valid frame at or after `from` whose sequence number is at least `sequence`.
pub(super) fn find_later(
    bytes: &[u8],
    from: usize,
    sequence: u64,
    rules: FrameRules,
) -> Option<usize> {
    const UNUSED: &[u8] = &[0; 512 * ALIGNMENT];

    let mut at = from.next_multiple_of(ALIGNMENT);
    while at + HEADER_BYTES <= bytes.len() {
        // Most of a new segment is zeros, and no frame begins with one.
        if bytes[at..].starts_with(UNUSED) {
            at += UNUSED.len();
            continue;
        }

        if let Decoded::Valid { sequence: found, .. } | Decoded::Unknown { sequence: found } =
            decode(&bytes[at..], rules)
            && found >= sequence
        {
            return Some(at);
        }
        at += ALIGNMENT;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Ballot;

    const SEAL: Option<NonZeroU32> = NonZeroU32::new(0x0009_1ce5);
    const RULES: FrameRules = FrameRules { seal: SEAL, allows_unsealed: true };

    fn ballot(term: u64) -> Record {
        Record::Ballot(Ballot { term, node: 1, committed: false })
    }

    #[test]
    fn a_frame_is_read_as_it_was_written() {
        let link = ChainLink { sequence: 5, crc: 77 };
        for seal in [None, SEAL] {
            let (bytes, after) = encode(&[ballot(1), ballot(2)], link, seal);
            let Decoded::Valid { records, bytes: length, next, previous_crc, sequence, sealed } =
                decode(&bytes, RULES)
            else {
                panic!("not whole")
            };
            assert_eq!(records, [ballot(1), ballot(2)]);
            let expected = (bytes.len(), after, 77, 5, seal.is_some());
            assert_eq!((length, next, previous_crc, sequence, sealed), expected);
        }
    }

    #[test]
    fn frame_is_found_after_any_run_of_zeros() {
        let (frame, _) = encode(&[ballot(1)], ChainLink::default(), SEAL);
        for zeros in [0, 8, 4088, 4096, 4104, 12_288] {
            let bytes = [&vec![0; zeros], &frame[..], &[0; 8192]].concat();
            assert_eq!(find_later(&bytes, 0, 0, RULES), Some(zeros));
        }
    }

    #[test]
    fn frame_of_another_log_is_invalid() {
        let (plain, _) = encode(&[ballot(1)], ChainLink::default(), None);
        let (sealed, _) = encode(&[ballot(1)], ChainLink::default(), SEAL);
        let reads = |bytes: &[u8], rules| matches!(decode(bytes, rules), Decoded::Valid { .. });
        let other = FrameRules { seal: NonZeroU32::new(1), ..RULES };
        assert!(!reads(&plain, FrameRules { allows_unsealed: false, ..RULES }));
        assert!(!reads(&sealed, other) && !reads(&sealed, FrameRules { seal: None, ..RULES }));
    }

    #[test]
    fn every_flipped_bit_and_every_missing_byte_is_noticed() {
        for seal in [None, SEAL] {
            let (bytes, _) = encode(&[ballot(1)], ChainLink::default(), seal);
            let Decoded::Valid { records, .. } = decode(&bytes, RULES) else { panic!("not whole") };
            let payload = 4 + domain::codec::encode(&records[0]).len();
            let end = HEADER_BYTES + payload;
            for bit in 0..end * 8 {
                let mut corrupted = bytes.clone();
                corrupted[bit / 8] ^= 1 << (bit % 8);
                assert!(matches!(decode(&corrupted, RULES), Decoded::Invalid), "bit {bit}");
            }
            for end in 0..end {
                assert!(matches!(decode(&bytes[..end], RULES), Decoded::Invalid), "cut at {end}");
            }
        }
    }
}
