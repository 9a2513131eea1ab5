//! The fixed VHD format that Azure requires: the raw disk, followed by a footer.

/// Azure's disk size granularity and minimum, bytes.
const MIB: u64 = 1 << 20;
const SIZE_MIN: u64 = 20 * MIB;

/// The length of a footer, bytes.
pub(super) const FOOTER_BYTES: u64 = 512;

/// Returns the smallest valid disk size that holds `bytes`.
pub(super) fn size(bytes: u64) -> u64 {
    bytes.max(SIZE_MIN).next_multiple_of(MIB)
}

/// Builds the footer for a disk, as qemu-img does with the options that Microsoft recommends.
pub(super) fn footer(size: u64, id: [u8; 16]) -> [u8; 512] {
    let fields: [(usize, &[u8]); 10] = [
        (0, b"conectix"),
        // Features: none, encoded as 2. Version 1.0.
        (8, &[0, 0, 0, 2, 0, 1, 0, 0]),
        // Data offset: there is no further header.
        (16, &[0xff; 8]),
        // Creator: with this one, readers use the size and ignore the geometry.
        (28, b"qem2"),
        (32, &[0, 5, 0, 3]),
        (36, b"Wi2k"),
        // Original and current size.
        (40, &size.to_be_bytes()),
        (48, &size.to_be_bytes()),
        // Maximum geometry; type: fixed.
        (56, &[0xff, 0xff, 16, 255, 0, 0, 0, 2]),
        (68, &id),
    ];
    let mut footer = [0; 512];
    for (at, field) in fields {
        footer[at..at + field.len()].copy_from_slice(field);
    }
    let sum: u32 = footer.iter().copied().map(u32::from).sum();
    footer[64..68].copy_from_slice(&(!sum).to_be_bytes());
    footer
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected bytes are from `qemu-img convert -O vpc -o subformat=fixed,force_size=on`, except that the
    /// timestamp is 0.
    #[test]
    fn the_footer_is_that_of_qemu_img() {
        let id = *b"\x19\xc3\x8e\x69\x9d\xe2\x44\x30\x95\xa1\xe0\x78\xdf\x94\x2b\xaa";
        let expected = [
            b"conectix\x00\x00\x00\x02\x00\x01\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00qem2".as_slice(),
            b"\x00\x05\x00\x03Wi2k\x00\x00\x00\x00\x01\x40\x00\x00\x00\x00\x00\x00\x01\x40\x00\x00",
            b"\xff\xff\x10\xff\x00\x00\x00\x02\xff\xff\xe5\xa0",
            &id,
        ]
        .concat();
        let found = footer(SIZE_MIN, id);
        assert_eq!(found[..expected.len()], expected);
        assert!(found[expected.len()..].iter().all(|byte| *byte == 0));
    }

    #[test]
    fn disk_size_is_rounded_up_to_whole_mib() {
        for (bytes, expected) in [(1, 20), (20 * MIB, 20), (20 * MIB + 1, 21), (3 << 30, 3072)] {
            assert_eq!(size(bytes), expected * MIB, "{bytes}");
        }
    }
}
